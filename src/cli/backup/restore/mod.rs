//! Creates tables, views, rules and users from backups.
//!
//! A restore first plans and checks, and changes nothing. Then it fills tables under staging names. At the end, one
//! change of the catalog gives all tables and views their names. So no program sees an incomplete table, and the same
//! command finds the staging tables after an interruption and continues.
//!
//! | file | job |
//! |---|---|
//! | `state` | which tables and views existed at a moment, and which backups contain them |
//! | `between` | refuses a moment whose rows are not known, and notes what else has changed between two backups |
//! | `plan` | selects from them, and chooses names |
//! | `check` | checks a plan against the files and the cluster |
//! | `rows` | reads the rows of a table from a chain of backups, writes them, and compares them |
//! | `extras` | restores rules and users |
//! | `rules` | decides in which state rules are restored |
//! | `apply` | executes a plan |

mod apply;
mod between;
mod check;
mod extras;
mod plan;
mod rows;
mod rules;
mod state;
#[cfg(test)]
mod tests;

use serde_json::json;
use trivet_base::runtime::Clock;
use trivet_base::types::{Class, SHARDS_MAX, Timestamp, check_table_name};
use trivet_client::Client;

pub use self::apply::Restored;
use self::extras::Extras;
use self::plan::Plan;
use super::damage::Survey;
use super::extras::{RULES, USERS};
use super::manifest::{Backup, Backups};
use super::meter::Meter;
use super::rows::Reader;
use super::{At, Keys};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
pub use crate::common::leftovers::is_staging;
use crate::common::{text, time};

/// Restores tables, views and rules from a backup, into this or another cluster.
///
/// Tables get the settings and rows that they had, and rows keep their expiry times. Views are built again. The command
/// checks the whole backup before it changes anything. Run it again after an interruption: it continues where it
/// stopped. Existing tables stay as they are, unless --replace is given. Exits with 5 if all rows are restored, but a
/// view has stopped at a bad document or cannot be created.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet restore /backups/shop --dry-run\n  trivet restore /backups/shop --table orders=orders_noon --as-of 2026-12-18T12:00:00Z\n  trivet restore /backups/shop --table orders --replace\n  trivet restore s3://backups/shop --endpoints new-1:7401"
)]
pub struct Args {
    #[command(flatten)]
    at: At,
    #[command(flatten)]
    keys: Keys,
    #[command(flatten)]
    request: Request,
    /// Make all checks and show what would be restored; change nothing
    #[arg(long)]
    dry_run: bool,
}

/// What to restore.
#[derive(Clone, Debug, Default, clap::Args)]
pub struct Request {
    /// Restore only this table or view, under another name if given; may be repeated
    #[arg(long = "table", value_name = "NAME[=NEW_NAME]", value_parser = parse_name)]
    pub tables: Vec<(String, String)>,
    /// Leave out this table or view; may be repeated
    #[arg(long, value_name = "NAME", conflicts_with = "tables")]
    pub without: Vec<String>,
    /// Restore the state at this version or time [default: that of the newest backup]
    #[arg(long, value_name = "VERSION|TIME", value_parser = time::parse_version_or_time)]
    pub as_of: Option<Timestamp>,
    /// Number of shards to start with; range tables get at most as many as they had [default: as in the backup]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=i64::from(SHARDS_MAX)))]
    pub shards: Option<u32>,
    /// Replace existing tables together with all their views, and existing rules. The former tables and views stay as
    /// NAME.replaced-ID
    #[arg(long)]
    pub replace: bool,
    /// Restore the rules and switches also with --table
    #[arg(long, conflicts_with = "no_rules")]
    pub rules: bool,
    /// Leave out the rules and switches
    #[arg(long)]
    pub no_rules: bool,
    /// Also restore the roles, users and tokens of `backup --users`; needs the right 'users'
    #[arg(long)]
    pub users: bool,
    /// The class of the client's calls, if it is not `bulk`. Rules can depend on it.
    #[arg(skip)]
    pub call_class: Option<Class>,
    /// The end user of the client's calls. Rules can depend on it.
    #[arg(skip)]
    pub end_user: Option<String>,
}

impl Request {
    /// Whether the rules are restored.
    fn has_rules(&self) -> bool {
        self.rules || (self.tables.is_empty() && !self.no_rules)
    }
}

fn parse_name(text: &str) -> Result<(String, String), String> {
    let (name, new) = text.split_once('=').unwrap_or((text, text));
    check_table_name(new).map_err(|error| error.message)?;
    Ok((name.to_owned(), new.to_owned()))
}

/// Runs `restore`.
pub async fn run(args: &Args, global: &Global) -> Ended {
    let reader = Reader { place: args.at.open()?, keys: args.keys.read()? };
    let backups = Backups::load(&reader.place).await?;
    let client = global.connect_for_bulk().await?;
    let clock = Clock::system();
    let (started, meter) = (clock.now(), Meter::start());
    let job = Job { client: &client, reader: &reader, meter: &meter };
    let request = Request { call_class: global.class, end_user: global.on_behalf_of.clone(), ..args.request.clone() };
    let plan = job.prepare(&backups, &request).await?;
    plan.notes.iter().for_each(|note| meter.note(note));
    let restored = if args.dry_run { None } else { Some(job.apply(&plan).await?) };
    drop(meter);
    let Some(restored) = restored else {
        if global.json() {
            say!("{}", summary(&plan, None));
        } else {
            say_plan(&plan)?;
        }
        return exit(&plan.failed_views);
    };
    if global.json() {
        say!("{}", summary(&plan, Some(&restored)));
    } else {
        say_result(&plan, &restored, (clock.now() - started).as_secs_f64())?;
    }
    exit(&restored.failed_views)
}

/// How a restore ends that has restored all rows, but not these views.
pub fn exit(failed_views: &[String]) -> Ended {
    match failed_views {
        [] => Ok(Exit::Ok),
        failed => Err(Stop { exit: Exit::Unhealthy, message: failed.join("\n") }),
    }
}

/// A restore from one place into one cluster.
pub struct Job<'a> {
    /// The cluster.
    pub client: &'a Client,
    /// The backups.
    pub reader: &'a Reader,
    /// Shows the progress.
    pub meter: &'a Meter,
}

impl Job<'_> {
    /// Plans a restore and makes all checks. Changes nothing.
    async fn prepare<'b>(&self, backups: &'b Backups, request: &Request) -> Ended<Plan<'b>> {
        match self.plan_and_check(backups, request).await {
            Err(stop)
                if stop.exit == Exit::Mismatch || backups.damaged().iter().any(|it| it.message == stop.message) =>
            {
                let advice = match self.last_undamaged(backups, request).await {
                    Ok(Some(backup)) => {
                        format!("to restore the last undamaged backup, add --as-of {}", state::time_of(backup))
                    }
                    Ok(None) => "no earlier backup has all of this undamaged".to_owned(),
                    Err(_) => return Err(stop),
                };
                Err(Stop { message: format!("{}\n{advice}", stop.message), ..stop })
            }
            prepared => prepared,
        }
    }

    /// The last backup up to the requested moment in which all that the request selects is undamaged.
    async fn last_undamaged<'b>(&self, backups: &'b Backups, request: &Request) -> Ended<Option<&'b Backup>> {
        let has_table = |name: &str| {
            let is_named = request.tables.is_empty() || request.tables.iter().any(|(named, _)| named == name);
            is_named && request.without.iter().all(|left_out| left_out != name)
        };
        let has_extra = |kind: &str| (kind == RULES && request.has_rules()) || (kind == USERS && request.users);
        let mut survey = Survey::new(self.reader, backups, self.meter);
        for backup in backups.iter().rev() {
            let has =
                |name: &str| backup.table(name).is_some() || backup.manifest.views.iter().any(|it| it.name == name);
            let is_candidate = request.as_of.is_none_or(|moment| backup.version <= moment)
                && request.tables.iter().all(|(name, _)| has(name));
            if is_candidate && survey.is_restorable(backup, has_table, has_extra).await? {
                return Ok(Some(backup));
            }
        }
        Ok(None)
    }

    async fn plan_and_check<'b>(&self, backups: &'b Backups, request: &Request) -> Ended<Plan<'b>> {
        self.meter.set("planning the restore".to_owned());
        let mut state = state::State::at(backups, &self.reader.place, request.as_of)?;
        request.tables.iter().for_each(|(name, _)| state.include_later_view(name));
        let mut plan = Plan::new(self, backups, &state, request).await?;
        plan.extras = Extras::plan(self, state.base, request, &mut plan.notes).await?;
        if request.has_rules() {
            plan.notes.extend(between::rules_note(self, &state).await);
        }
        self.check(&mut plan, request).await?;
        Ok(plan)
    }

    /// Restores without any output. Returns the result and the notes.
    #[cfg(test)]
    pub async fn restore(&self, request: &Request) -> Ended<(Restored, String)> {
        let backups = Backups::load(&self.reader.place).await?;
        let plan = self.prepare(&backups, request).await?;
        Ok((self.apply(&plan).await?, plan.notes.join("\n")))
    }

    /// Restores the newest backup into an empty cluster, and compares all rows and rules with the backup.
    pub async fn drill(&self, backups: &Backups) -> Ended<Restored> {
        let mut plan = self.prepare(backups, &Request::default()).await?;
        // A rule could refuse the reads of the comparison, so the rules come last.
        let extras = std::mem::take(&mut plan.extras);
        let restored = self.apply(&plan).await?;
        for table in &plan.tables {
            self.compare(table).await?;
        }
        extras.apply(self.client).await?;
        let (found, now_ms) = (super::extras::rules_of(self.client).await?, Clock::system().wall_ms());
        if rules::as_decided(found, now_ms)? != rules::as_decided(extras.rules, now_ms)? {
            return Err(Stop { exit: Exit::Mismatch, message: "the rules differ after the restore".to_owned() });
        }
        Ok(restored)
    }
}

/// The plan as JSON, with its result unless the restore is a dry run.
fn summary(plan: &Plan<'_>, restored: Option<&Restored>) -> serde_json::Value {
    let tables: Vec<&str> = plan.tables.iter().map(|table| table.names.name.as_str()).collect();
    let views: Vec<&str> = plan.views.iter().map(|view| view.names.name.as_str()).collect();
    let replaced = plan.names().filter_map(|names| Some((names.name.clone(), json!(names.aside()?.new_name))));
    json!({
        "as_of": time::show_time_ms(plan.time_ms),
        "tables": tables,
        "views": views,
        "rows": restored.map_or_else(|| plan.rows(), |restored| restored.rows),
        "expired_rows": restored.map(|restored| restored.expired),
        "rules": plan.extras.rules.keys().collect::<Vec<_>>(),
        "access": plan.extras.access_names().collect::<Vec<_>>(),
        "replaced": replaced.collect::<serde_json::Map<_, _>>(),
        "notes": plan.notes,
        "dry_run": restored.is_none(),
    })
}

fn say_plan(plan: &Plan<'_>) -> Ended<()> {
    say!("would restore as of {}; nothing done (--dry-run)", time::show_time_ms(plan.time_ms));
    let instead = |names: &plan::Names| if names.former.is_some() { ", in place of the existing one" } else { "" };
    for table in &plan.tables {
        say!("  table {} with {}{}", table.names.name, text::count(table.rows, "row"), instead(&table.names));
    }
    for view in &plan.views {
        say!("  view {}{}", view.names.name, instead(&view.names));
    }
    for name in plan.extras.rules.keys() {
        say!("  rule {name}");
    }
    for name in plan.extras.access_names() {
        say!("  {name}");
    }
    Ok(())
}

fn say_result(plan: &Plan<'_>, restored: &Restored, seconds: f64) -> Ended<()> {
    let views = match plan.views.len() {
        0 => String::new(),
        views => format!(" and {}", text::count(views, "view")),
    };
    let (tables, rows) = (text::count(plan.tables.len(), "table"), text::count(restored.rows, "row"));
    say!("restored {tables}{views} as of {}: {rows} in {seconds:.1} s", time::show_time_ms(plan.time_ms));
    if restored.expired > 0 {
        say!("left out {} whose time to live has ended", text::count(restored.expired, "row"));
    }
    if !plan.extras.rules.is_empty() {
        say!("restored {}", text::count(plan.extras.rules.len(), "rule"));
    }
    if let Some(access) = plan.extras.access_summary() {
        say!("restored {access}");
    }
    if plan.names().any(|names| names.former.is_some()) {
        say!("the former data is still there, and backups contain it until you remove it with:");
    }
    for former in plan.views.iter().filter_map(|view| view.names.aside()) {
        say!("  trivet view drop {}", former.new_name);
    }
    for former in plan.tables.iter().filter_map(|table| table.names.aside()) {
        say!("  trivet table drop {} --yes", former.new_name);
    }
    Ok(())
}
