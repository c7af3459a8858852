//! The subcommands of `trivet view`: create, list, describe, verify, rebuild, pause, resume, drop.
//!
//! `verify` makes a separate call for each shard of the view. So it can show progress, and an error names the shard. A
//! split or merge during the comparison gives a shard a new range and epoch. So `verify` continues until it has
//! compared every shard at its current epoch.

mod preview;

use std::io::IsTerminal;
use std::path::Path;
use std::time::Duration;

use clap::Subcommand;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use trivet_base::runtime::{Clock, sleep};
use trivet_base::types::{Epoch, Error, Kind, Reason, ShardId};
use trivet_client::Client;
use trivet_projection::Definition;
use trivet_wire::admin::{DEFINITION_BYTES_MAX, NewView, TableDetails, ViewDetails, ViewState};

use self::preview::Sample;
use super::render;
use super::render::{Finding, PauseAction};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::{files, text, time};

/// Poll interval while waiting for a view. It is long because each poll queries all shards of the view and of its
/// sources.
const WAIT_STEP: Duration = Duration::from_millis(500);
/// Time between two frames of a spinner.
const SPIN_STEP: Duration = Duration::from_millis(120);
/// Deadline for comparing one shard. It is the longest that nodes accept.
const VERIFY_TIME: Duration = Duration::from_secs(600);
/// Maximum number of rounds in which `verify` compares shards. Each round compares only the shards that were split or
/// merged during the previous one, so a few rounds are enough.
const ROUNDS_MAX: usize = 10;

/// Create, list, describe, verify, rebuild, pause, resume and drop views.
///
/// A view is a table that the cluster derives from other tables (its sources) and keeps up to date: for example orders
/// sorted by user, totals per user, or documents joined from several tables. Read it like a table (`get`, `scan`,
/// `history`, `watch`); clients cannot write to it. docs/build/views.md is an introduction.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    Create(Create),
    List(List),
    Describe(Describe),
    Verify(Verify),
    Rebuild(Rebuild),
    Pause(Pause),
    Resume(Resume),
    Drop(Drop),
}

/// Creates a view from a definition file in TOML or JSON.
///
/// The definition gives the view's name, its kind (rekeyed, aggregate or merged), its sources and how its rows are
/// derived. The sources must exist. The cluster fills the view from them, compares it with them, and then sets it to
/// READY. Until then, reads fail with VIEW_BEHIND unless they accept data of any age (--level any). Writes to the
/// sources continue normally.
///
/// To change the definition of an existing view, use --replace. Reads get the old rows until the new ones are complete
/// and verified; then the view switches over at once. To abort the change, drop NAME.next.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet view create orders_by_user.toml --wait\n  trivet view create orders_by_user.toml --dry-run\n  trivet view create orders_by_user.toml --replace --wait\n  trivet view create - --history 7d < user_stats.toml\n\nA definition:\n  name = \"orders_by_user\"\n  kind = \"rekeyed\"\n  [[sources]]\n  table = \"orders\"\n  partition_by = \"user_id\"\n  order_by = [\"-created_ms\"]"
)]
pub struct Create {
    /// File with the definition; '-' reads the standard input
    file: String,
    /// Voters per shard [default: as in the replaced view, otherwise as for a table]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    replication: Option<u32>,
    /// How long replaced versions of rows stay readable [default: as in the replaced view, otherwise 1h]
    #[arg(long, value_name = "DURATION", value_parser = time::parse_duration)]
    history: Option<Duration>,
    /// Wait until the view is READY, for up to a day or the given time; exits with 4 if it takes longer
    #[arg(long, value_name = "DURATION", num_args = 0..=1, require_equals = true, default_missing_value = "1d",
          value_parser = time::parse_duration, conflicts_with = "dry_run")]
    wait: Option<Duration>,
    /// Replace the existing view of this name: the new one is built as NAME.next and takes over when it is READY
    #[arg(long)]
    replace: bool,
    /// Check the definition, and show the view's first rows and bad documents in a sample; create nothing
    #[arg(long)]
    dry_run: bool,
    /// With --dry-run: how many rows of each source to read
    #[arg(long, value_name = "N", default_value_t = 1_000, requires = "dry_run",
          value_parser = clap::value_parser!(u64).range(1..))]
    sample: u64,
}

/// Lists the views with their states and sources.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet view list")]
pub struct List {}

/// Shows a view: its state, how far it lags its sources, any document that stops it, its definition and its shards.
///
/// The definition is printed in the format that `view create` reads.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet view describe orders_by_user")]
pub struct Describe {
    /// Name of the view
    name: String,
}

/// Compares every row of a view with its sources, at one consistent point in time, while writes continue.
///
/// Exits with 6 if rows differ. With --repair it repairs them and compares their shards again; it then exits with 0 if
/// nothing differs any more, and with 6 otherwise. The cluster runs the same comparison automatically before a new view
/// becomes READY.
///
/// The output counts three kinds of differences. Missing: the sources give a row that the view lacks. Invented: the
/// view has a row that the sources do not give. Other: the row has different content. The row counts include internal
/// rows that reads do not show. Bad documents, which the view cannot use, are listed too, but they are not differences.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet view verify orders_by_user\n  trivet view verify orders_by_user --repair")]
pub struct Verify {
    /// Name of the view
    name: String,
    /// Repair the rows that differ
    #[arg(long)]
    repair: bool,
}

/// Rebuilds a view from its sources while the existing view keeps serving.
///
/// Reads get the old rows until the new ones are complete and verified; then the view switches over at once. You do not
/// need a rebuild to fix rows that differ: the cluster repairs them automatically, and so does `view verify --repair`.
/// A view that an older release has created follows the current rules after a rebuild. To abort the rebuild, drop
/// NAME.next.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet view rebuild orders_by_user --wait\n  trivet view rebuild orders_by_user --dry-run"
)]
pub struct Rebuild {
    /// Name of the view
    name: String,
    /// Wait until the view is READY, for up to a day or the given time; exits with 4 if it takes longer
    #[arg(long, value_name = "DURATION", num_args = 0..=1, require_equals = true, default_missing_value = "1d",
          value_parser = time::parse_duration, conflicts_with = "dry_run")]
    wait: Option<Duration>,
    /// Show what would be created and where; create nothing
    #[arg(long)]
    dry_run: bool,
}

/// Pauses the maintenance of a view until `view resume`: the view no longer follows its sources.
///
/// Its rows stay readable, but reads that need fresher data, such as linearizable ones, fail with VIEW_BEHIND. If the
/// pause is longer than the history of a source, the view must be rebuilt.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet view pause orders_by_user\n  trivet view pause orders_by_user --dry-run")]
pub struct Pause {
    /// Name of the view
    name: String,
    /// Show what would change; change nothing
    #[arg(long)]
    dry_run: bool,
}

/// Resumes the maintenance of a paused view.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet view resume orders_by_user")]
pub struct Resume {
    /// Name of the view
    name: String,
    /// Show what would change; change nothing
    #[arg(long)]
    dry_run: bool,
}

/// Drops a view. Its sources are not changed, so `view create` can create it again.
///
/// Fails if the name is a table and not a view; use `table drop` for tables.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet view drop orders_by_user --dry-run\n  trivet view drop orders_by_user")]
pub struct Drop {
    /// Name of the view
    name: String,
    /// Show what would be dropped; drop nothing
    #[arg(long)]
    dry_run: bool,
}

/// Runs a `view` subcommand.
pub async fn run(verb: Verb, global: &Global) -> Ended {
    match verb {
        Verb::Create(args) => create(&args, global).await,
        Verb::List(List {}) => {
            let list = global.connect().await?.admin().views().await?;
            if global.json() {
                global.say_rows(list.iter().map(render::view_json).collect())?;
            } else {
                say_text!("{}", render::views(&list));
            }
            Ok(Exit::Ok)
        }
        Verb::Describe(args) => {
            let view = global.connect().await?.admin().view(&args.name).await?;
            if global.json() {
                say!("{}", render::view_json(&view));
            } else {
                say_text!("{}", render::view(&view));
            }
            Ok(Exit::Ok)
        }
        Verb::Verify(args) => verify(&args, global).await,
        Verb::Rebuild(args) => rebuild(&args, global).await,
        Verb::Pause(args) => set_paused(&args.name, PauseAction::Pause, args.dry_run, global).await,
        Verb::Resume(args) => set_paused(&args.name, PauseAction::Resume, args.dry_run, global).await,
        Verb::Drop(args) => drop(&args, global).await,
    }
}

async fn create(args: &Create, global: &Global) -> Ended {
    let definition = files::read_text(Path::new(&args.file), DEFINITION_BYTES_MAX)?;
    // The cluster reports the errors of an invalid definition.
    if let Ok(parsed) = Definition::parse_without_expressions(&definition) {
        for warning in parsed.warnings() {
            eprintln!("warning: {}", text::show(warning.as_bytes()));
        }
    }
    let history_ms = args.history.map(|history| u64::try_from(history.as_millis()).unwrap_or(u64::MAX));
    let client = global.connect().await?;
    let request = NewView {
        replication: args.replication,
        history_ms,
        dry_run: args.dry_run,
        replace: args.replace,
        ..NewView::of(&definition)
    };
    if args.dry_run {
        return dry_run(&client, request, args.sample, global).await;
    }
    build(&client, request, args.wait, global).await
}

/// Shows what would be created and where, and what the view would make of a sample of documents. A caller who may read
/// the sources but not create the view gets only the sample.
async fn dry_run(client: &Client, request: NewView, rows_max: u64, global: &Global) -> Ended {
    let definition = request.definition.clone();
    let planned = match client.admin().create_view(request).await {
        Err(error) if error.reason != Reason::PermissionDenied => return Err(error.into()),
        planned => planned,
    };
    let sample = Sample::read(client, &definition, rows_max).await;
    match (&planned, &sample) {
        (Ok(_), Ok(_)) => {}
        (Ok(_), Err(error)) => eprintln!("warning: the definition is valid, but there is no preview: {error}"),
        (Err(error), Ok(_)) => eprintln!("warning: you can preview this view, but not create it: {error}"),
        (Err(_), Err(error)) => return Err(error.clone().into()),
    }
    if global.json() {
        let mut said = planned.as_ref().map_or_else(|_| serde_json::json!({}), render::view_json);
        said["preview"] = sample.as_ref().map_or(serde_json::Value::Null, Sample::json);
        say!("{said}");
        return Ok(Exit::Ok);
    }
    let plan = planned.map(|view| format!("would create (--dry-run; nothing done) {}", render::view(&view)));
    let texts: Vec<String> = plan.into_iter().chain(sample.map(|sample| sample.text())).collect();
    say_text!("{}", texts.join("\n"));
    Ok(Exit::Ok)
}

/// Builds a new view from the current definition and replaces the existing view with it.
async fn rebuild(args: &Rebuild, global: &Global) -> Ended {
    let client = global.connect().await?;
    // Settings that are not given here are copied from the existing view.
    let definition = client.admin().view(&args.name).await?.definition;
    let request = NewView { dry_run: args.dry_run, replace: true, ..NewView::of(&definition) };
    build(&client, request, args.wait, global).await
}

/// Requests the view, waits until it is ready if `wait` is given, and prints the result.
async fn build(client: &Client, request: NewView, wait: Option<Duration>, global: &Global) -> Ended {
    let dry_run = request.dry_run;
    let mut view = client.admin().create_view(request).await?;
    if let Some(timeout) = wait {
        view = wait_until_ready(client, view, timeout, global.deadline).await?;
    }
    if global.json() {
        say!("{}", render::view_json(&view));
    } else {
        let said = if dry_run { "would create (--dry-run; nothing done)" } else { "created" };
        say_text!("{said} {}", render::view(&view));
        if wait.is_none() && !dry_run {
            let name = &view.table.table.name;
            say!("\nthe view is being built; `trivet view describe {name}` shows the progress");
        }
    }
    let waited_in_vain = wait.is_some() && view.state != ViewState::Ready;
    Ok(if waited_in_vain { Exit::Unavailable } else { Exit::Ok })
}

/// Polls until the view is ready or `timeout` expires, and returns the last state seen. `deadline` limits
/// each call.
pub async fn wait_until_ready(
    client: &Client,
    mut view: ViewDetails,
    timeout: Duration,
    deadline: Duration,
) -> Ended<ViewDetails> {
    let clock = Clock::system();
    let until = clock.now() + timeout;
    let spinner = spinner();
    while view.state != ViewState::Ready && clock.now() < until {
        spinner.set_message(render::view_progress(&view));
        sleep(WAIT_STEP).await;
        match current_state(client, &view, deadline).await {
            Ok(seen) => view = seen,
            // The error is temporary, for example because a leadership is being transferred.
            Err(error) if is_temporary(&error) => {}
            Err(error) => {
                spinner.finish_and_clear();
                return Err(error.into());
            }
        }
    }
    spinner.finish_and_clear();
    Ok(view)
}

/// Reads the state of a view again. A view that replaces an existing one is built as `NAME.next`, and renamed to `NAME`
/// when it is ready. So if the name is unknown, this function searches for the view's id. If the id is unknown too, the
/// view was dropped.
async fn current_state(client: &Client, view: &ViewDetails, deadline: Duration) -> Result<ViewDetails, Error> {
    let admin = client.admin().within(deadline);
    match admin.view(&view.table.table.name).await {
        Err(error) if error.reason == Reason::UnknownTable => {
            let same = |other: &ViewDetails| other.table.table.id == view.table.table.id;
            admin.views().await?.into_iter().find(same).ok_or(error)
        }
        seen => seen,
    }
}

fn is_temporary(error: &Error) -> bool {
    !matches!(error.kind(), Kind::Invalid | Kind::NotFound | Kind::Corrupt | Kind::Internal)
}

/// Looks up a view. A table that is not a view is an error.
async fn table_of_view(client: &Client, name: &str) -> Ended<TableDetails> {
    let details = client.admin().table(name).await.map_err(|error| match error.reason {
        Reason::UnknownTable => {
            Error::new(error.reason, format!("there is no view '{name}'; `trivet view list` shows them"))
        }
        _ => error,
    })?;
    if details.table.view.is_none() {
        return Err(Stop::error(format!("{name} is a table, not a view; use `trivet table` for it")));
    }
    Ok(details)
}

async fn verify(args: &Verify, global: &Global) -> Ended {
    let client = global.connect().await?;
    let bar = bar();
    let findings = compare(&client, args, &bar).await;
    let findings = match findings {
        Ok(findings) => findings,
        Err(stop) => {
            bar.finish_and_clear();
            return Err(stop);
        }
    };
    let left = match args.repair {
        true => Some(look_again(&client, args, &findings, &bar).await),
        false => None,
    };
    bar.finish_and_clear();
    let left = left.transpose()?;
    if global.json() {
        say!("{}", render::verification_json(&args.name, &findings, left.as_deref()));
    } else {
        say_text!("{}", render::verification(&args.name, &findings, left.as_deref()));
    }
    // The result of the comparison is valid without the state, so an error here does not fail the command.
    if client.admin().view(&args.name).await.is_ok_and(|view| view.state == ViewState::Paused) {
        eprintln!(
            "warning: view {0} is paused and was compared at the versions that it has applied; its sources may have \
             newer changes, which `trivet view resume {0}` applies",
            args.name
        );
    }
    let differ = left.as_ref().unwrap_or(&findings).iter().any(|finding| finding.check.differing() > 0);
    Ok(if differ { Exit::Mismatch } else { Exit::Ok })
}

/// Compares every shard of a view with the view's sources.
async fn compare(client: &Client, args: &Verify, bar: &ProgressBar) -> Ended<Vec<Finding>> {
    let admin = client.admin().within(VERIFY_TIME);
    let mut seen: Vec<(ShardId, Epoch)> = Vec::new();
    let mut findings: Vec<Finding> = Vec::new();
    for _ in 0..ROUNDS_MAX {
        let shards = table_of_view(client, &args.name).await?.shards;
        let new: Vec<_> = shards.iter().filter(|shard| !seen.contains(&(shard.id, shard.epoch))).collect();
        if new.is_empty() {
            return Ok(findings);
        }
        bar.set_length((seen.len() + new.len()) as u64);
        for shard in new {
            bar.set_message(format!("shard {}", shard.id.0));
            seen.push((shard.id, shard.epoch));
            match admin.verify_view(&args.name, Some(shard.id), args.repair).await {
                Ok(check) => {
                    // A shard is compared again after a split or merge. If the first comparison found differences, the
                    // report keeps them.
                    findings.retain(|before| before.shard != shard.id || before.check.differing() > 0);
                    findings.push(Finding { shard: shard.id, check });
                }
                // The shard was merged into the adjacent one. That one has a new epoch now, so the next round compares
                // it.
                Err(error) if error.reason == Reason::UnknownShard => {}
                Err(error) => return Err(Stop::from(error).about(format!("shard {}", shard.id.0))),
            }
            bar.inc(1);
        }
    }
    let text = format!("the shards of {} kept changing during the comparison; try again", args.name);
    Err(Error::new(Reason::Conflict, text).into())
}

/// After a repair, compares again the shards that had differing rows.
async fn look_again(client: &Client, args: &Verify, findings: &[Finding], bar: &ProgressBar) -> Ended<Vec<Finding>> {
    let admin = client.admin().within(VERIFY_TIME);
    let mut shards: Vec<ShardId> = findings.iter().filter(|f| f.check.differing() > 0).map(|f| f.shard).collect();
    shards.sort_unstable();
    shards.dedup();
    bar.set_length(bar.position() + shards.len() as u64);
    let mut left = Vec::with_capacity(shards.len());
    for shard in shards {
        bar.set_message(format!("shard {} again", shard.0));
        match admin.verify_view(&args.name, Some(shard), false).await {
            Ok(check) => left.push(Finding { shard, check }),
            // Another shard has absorbed this one, so the list of shards has changed.
            Err(error) if error.reason == Reason::UnknownShard => {
                return compare(client, &Verify { repair: false, ..args.clone() }, bar).await;
            }
            Err(error) => {
                let text = format!("shard {} was repaired, but could not be compared again", shard.0);
                return Err(Stop::from(error).about(text));
            }
        }
        bar.inc(1);
    }
    Ok(left)
}

async fn set_paused(name: &str, action: PauseAction, dry_run: bool, global: &Global) -> Ended {
    let client = global.connect().await?;
    let view = match dry_run {
        true => client.admin().view(name).await?,
        false => client.admin().pause_view(name, action == PauseAction::Pause).await?,
    };
    if global.json() {
        let mut said = render::view_json(&view);
        said["dry_run"] = dry_run.into();
        say!("{said}");
    } else {
        say_text!("{}", render::view_pausing(&view, action, dry_run));
    }
    Ok(Exit::Ok)
}

async fn drop(args: &Drop, global: &Global) -> Ended {
    let client = global.connect().await?;
    let details = table_of_view(&client, &args.name).await?;
    client.admin().drop_table(&args.name, args.dry_run).await?;
    if global.json() {
        say!("{}", serde_json::json!({"dropped": args.name, "id": details.table.id.0, "dry_run": args.dry_run}));
    } else if args.dry_run {
        say!("would drop view {}; nothing done (--dry-run)", args.name);
    } else {
        say!("dropped view {}; its sources are unchanged", args.name);
    }
    Ok(Exit::Ok)
}

/// A spinner; hidden if the standard error is not a terminal.
fn spinner() -> ProgressBar {
    if !std::io::stderr().is_terminal() {
        return ProgressBar::hidden();
    }
    let spinner = ProgressBar::with_draw_target(None, ProgressDrawTarget::stderr());
    let style = ProgressStyle::with_template("{spinner} {msg}  {elapsed}").expect("the template is valid");
    spinner.enable_steady_tick(SPIN_STEP);
    spinner.with_style(style)
}

/// A progress bar that counts shards; hidden if the standard error is not a terminal.
fn bar() -> ProgressBar {
    if !std::io::stderr().is_terminal() {
        return ProgressBar::hidden();
    }
    let bar = ProgressBar::with_draw_target(Some(1), ProgressDrawTarget::stderr());
    let style = ProgressStyle::with_template("{bar:40} {pos} of {len} shards  {msg}  {elapsed}");
    bar.enable_steady_tick(SPIN_STEP);
    bar.with_style(style.expect("the template is valid"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waiting_for_a_view_ignores_only_temporary_errors() {
        for (reason, passing) in [
            (Reason::NoQuorum, true),
            (Reason::ViewBehind, true),
            (Reason::DeadlineExceeded, true),
            (Reason::UnknownTable, false),
            (Reason::InvalidRequest, false),
        ] {
            assert_eq!(is_temporary(&Error::new(reason, "")), passing, "{reason:?}");
        }
    }
}
