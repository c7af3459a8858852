//! `trivet restore`: creates tables, views, rules, users, settings and links from backups.

use serde_json::json;
use trivet_backup::{BackupReader, Backups, Names, Restore, RestorePlan, RestoreRequest, Restored};
use trivet_base::runtime::Clock;
use trivet_base::types::{SHARDS_MAX, check_table_name};

use super::{KeyArgs, PlaceArgs, spinner};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::{text, time};

/// Restores a backup, into this or another cluster.
///
/// Tables get the settings and rows that they had, and rows keep their expiry times. Views are built again. Without
/// --table, rules, users, settings and links come back too; the links are paused. The command
/// checks the whole backup before it changes anything. Run it again after an interruption: it continues where it
/// stopped. Existing tables stay as they are, unless --replace is given. Exits with 5 if all rows are restored, but a
/// view has stopped at a bad document, or a view or link cannot be created.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet restore /backups/shop --dry-run\n  trivet restore /backups/shop --table orders=orders_noon --as-of 2026-12-18T12:00:00Z\n  trivet restore /backups/shop --table orders --replace\n  trivet restore s3://backups/shop --endpoints new-1:7401"
)]
pub struct Args {
    #[command(flatten)]
    at: PlaceArgs,
    #[command(flatten)]
    keys: KeyArgs,
    /// Restore only this table or view, under another name if given; may be repeated. Under its own name, a table of a set, such as orders, brings the whole set
    #[arg(long = "table", value_name = "NAME[=NEW_NAME]", value_parser = parse_name)]
    tables: Vec<(String, String)>,
    /// Leave out this table or view; may be repeated
    #[arg(long, value_name = "NAME", conflicts_with = "tables")]
    without: Vec<String>,
    /// Restore the state at this version or time [default: that of the newest backup]
    #[arg(long, value_name = "VERSION|TIME", value_parser = time::parse_as_of)]
    as_of: Option<time::AsOf>,
    /// Number of shards to start with; range tables get at most as many as they had [default: as in the backup]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=i64::from(SHARDS_MAX)))]
    shards: Option<u32>,
    /// Replace existing tables together with all their views, and existing rules and settings. The former tables and views stay as
    /// NAME.replaced-ID
    #[arg(long)]
    replace: bool,
    /// Restore the rules and switches also with --table
    #[arg(long, conflicts_with = "no_rules")]
    rules: bool,
    /// Leave out the rules and switches
    #[arg(long)]
    no_rules: bool,
    /// Restore the roles, users and tokens also with --table, and with --yes those that may have been revoked since
    #[arg(long)]
    users: bool,
    /// Restore although a part of the cluster will be missing, such as its users
    #[arg(long)]
    yes: bool,
    /// Make all checks and show what would be restored; change nothing
    #[arg(long)]
    dry_run: bool,
}

impl Args {
    fn request(&self, global: &Global) -> RestoreRequest {
        RestoreRequest {
            tables: self.tables.clone(),
            without: self.without.clone(),
            as_of: self.as_of.map(|as_of| as_of.version),
            as_of_is_version: self.as_of.is_some_and(|as_of| !as_of.is_time),
            shards: self.shards,
            replace: self.replace,
            rules: self.rules,
            no_rules: self.no_rules,
            users: self.users,
            data_only: false,
            accepts_gaps: self.yes,
            call_class: global.class,
            end_user: global.on_behalf_of.clone(),
        }
    }
}

fn parse_name(text: &str) -> Result<(String, String), String> {
    let (name, new) = text.split_once('=').unwrap_or((text, text));
    check_table_name(new).map_err(|error| error.message)?;
    Ok((name.to_owned(), new.to_owned()))
}

/// Runs `restore`.
pub async fn run(args: &Args, global: &Global) -> Ended {
    let reader = BackupReader { place: args.at.open()?, keys: args.keys.read()? };
    let backups = Backups::load(&reader.place).await?;
    let client = global.connect_for_bulk().await?;
    let clock = Clock::system();
    let started = clock.now();

    let meter = spinner::meter();
    let job = Restore { client: &client, reader: &reader, meter: &meter };
    let request = args.request(global);
    let plan = job.prepare(&backups, &request).await?;
    plan.notes.iter().for_each(|note| meter.note(note));
    if args.yes {
        plan.gaps.iter().for_each(|gap| meter.note(gap));
    } else if args.dry_run {
        plan.gaps.iter().for_each(|gap| meter.note(&format!("the restore needs --yes, because {gap}")));
    }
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
    exit(&[restored.failed_views, restored.failed_links].concat())
}

/// The exit code of a restore that has written all rows: success, unless a view or link has failed.
pub fn exit(failures: &[String]) -> Ended {
    match failures {
        [] => Ok(Exit::Ok),
        failed => Err(Stop { exit: Exit::Unhealthy, message: failed.join("\n") }),
    }
}

/// The plan as JSON, with its result unless the restore is a dry run.
fn summary(plan: &RestorePlan<'_>, restored: Option<&Restored>) -> serde_json::Value {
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
        "settings": plan.extras.settings.keys().collect::<Vec<_>>(),
        "links": plan.extras.links.keys().collect::<Vec<_>>(),
        "gaps": plan.gaps,
        "replaced": replaced.collect::<serde_json::Map<_, _>>(),
        "notes": plan.notes,
        "dry_run": restored.is_none(),
    })
}

fn say_plan(plan: &RestorePlan<'_>) -> Ended<()> {
    say!("would restore as of {}; nothing done (--dry-run)", time::show_time_ms(plan.time_ms));
    let instead = |names: &Names| if names.former.is_some() { ", in place of the existing one" } else { "" };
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
    for key in plan.extras.settings.keys() {
        say!("  setting {key}");
    }
    for name in plan.extras.links.keys() {
        say!("  link {name}, paused");
    }
    Ok(())
}

fn say_result(plan: &RestorePlan<'_>, restored: &Restored, seconds: f64) -> Ended<()> {
    let views = match plan.views.len() {
        0 => String::new(),
        views => format!(" and {}", text::count(views, "view")),
    };
    let tables = text::count(plan.tables.len(), "table");
    let rows = text::count(restored.rows, "row");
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
    if !plan.extras.settings.is_empty() {
        say!("restored {}", text::count(plan.extras.settings.len(), "setting"));
    }
    let links = plan.extras.links.len() - restored.failed_links.len();
    if links > 0 {
        say!("restored {}, paused: `trivet link resume NAME` starts a link", text::count(links, "link"));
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
