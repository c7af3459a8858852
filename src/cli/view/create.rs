//! `view create` and `view rebuild`: request a view, and wait until it is ready.

use std::path::Path;
use std::time::Duration;

use trivet_base::runtime::{Attempts, Clock};
use trivet_base::types::{Edition, Error, Kind, Reason};
use trivet_client::Client;
use trivet_projection::{Definition, ReplacementRisks};
use trivet_wire::admin::{DEFINITION_BYTES_MAX, NewView, ViewDetails, ViewState};

use super::preview::PreviewSample;
use super::progress::spinner;
use super::replacement::assess_replacement;
use super::serving::ServingView;
use super::warnings::PrintedWarnings;
use crate::common::exit::{Ended, Exit};
use crate::common::global::Global;
use crate::common::losses::confirm;
use crate::common::replicas::hide_expected_shortage;
use crate::common::wait::{WaitArgs, describe_wait};
use crate::common::{files, output, time};
use crate::render;

/// Poll interval while waiting for a view. It is long because each poll queries all shards of the view and of its
/// sources.
const POLL_EVERY: Duration = Duration::from_millis(500);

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
#[command(mut_arg(
    "wait",
    describe_wait("Wait up to this long until the view is READY; exits with 4 if it takes longer", None)
))]
pub struct Create {
    /// File with the definition; '-' reads the standard input
    file: String,
    /// Voters per shard [default: as in the replaced view, otherwise as for a table]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    replication: Option<u32>,
    /// How long replaced versions of rows stay readable [default: as in the replaced view, otherwise 1h]
    #[arg(long, value_name = "DURATION", value_parser = time::parse_duration)]
    history: Option<Duration>,
    #[command(flatten)]
    wait: WaitArgs,
    /// Replace the existing view of this name: the new one is built as NAME.next and takes over when it is READY
    #[arg(long)]
    replace: bool,
    /// Confirm a replacement that loses the view's rows
    #[arg(long)]
    yes: bool,
    /// Check the definition, and show the view's first rows and bad documents in a sample; create nothing
    #[arg(long, conflicts_with_all = ["wait", "timeout"])]
    dry_run: bool,
    /// With --dry-run: how many rows of each source to read
    #[arg(long, value_name = "N", default_value_t = 1_000, requires = "dry_run",
          value_parser = clap::value_parser!(u64).range(1..))]
    sample: u64,
}

/// Rebuilds a view from its sources while the existing view keeps serving.
///
/// Reads get the old rows until the new ones are complete and verified; then the view switches over at once. You do not
/// need a rebuild to fix rows that differ: the cluster repairs them automatically, and so does `view verify --repair`.
/// To abort the rebuild, drop NAME.next.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet view rebuild orders_by_user --wait\n  trivet view rebuild orders_by_user --dry-run"
)]
#[command(mut_arg(
    "wait",
    describe_wait("Wait up to this long until the view is READY; exits with 4 if it takes longer", None)
))]
pub struct Rebuild {
    /// Name of the view
    name: String,
    #[command(flatten)]
    wait: WaitArgs,
    /// Confirm a replacement that loses the view's rows
    #[arg(long)]
    yes: bool,
    /// Show what would be created and where; create nothing
    #[arg(long, conflicts_with_all = ["wait", "timeout"])]
    dry_run: bool,
}

/// Runs `view create`.
pub async fn create(args: &Create, global: &Global) -> Ended {
    let definition = files::read_text(Path::new(&args.file), DEFINITION_BYTES_MAX)?;
    let history_ms = args.history.map(|history| u64::try_from(history.as_millis()).unwrap_or(u64::MAX));
    let client = global.connect().await?;
    let request = NewView {
        replication: args.replication,
        history_ms,
        dry_run: args.dry_run,
        replace: args.replace,
        ..NewView::of(&definition)
    };

    let mut printed = PrintedWarnings::default();
    if args.replace {
        check_replacement(&client, &request, args.yes, &mut printed).await?;
    }
    if args.dry_run {
        return dry_run(&client, request, args.sample, printed, global).await;
    }
    build(&client, request, args.wait.limit(), printed, global).await
}

/// Shows what would be created and where, and what the view would make of a sample of documents. A caller who may read
/// the sources but not create the view gets only the sample.
async fn dry_run(
    client: &Client,
    request: NewView,
    rows_max: u64,
    mut printed: PrintedWarnings,
    global: &Global,
) -> Ended {
    let definition = request.definition.clone();
    let planned = match client.admin().create_view(request).await {
        Err(error) if error.reason != Reason::PermissionDenied => return Err(error.into()),
        planned => planned,
    };
    if let Ok(view) = &planned {
        printed.print_remarks(view);
    }
    printed.print_links(client, &definition).await;

    let sample = PreviewSample::read(client, &definition, rows_max).await;
    printed.print(sample.as_ref().map(PreviewSample::remarks).unwrap_or_default());
    match (&planned, &sample) {
        (Ok(_), Ok(_)) => {}
        (Ok(_), Err(error)) => eprintln!("warning: the definition is valid, but there is no preview: {error}"),
        (Err(error), Ok(_)) => eprintln!("warning: you can preview this view, but not create it: {error}"),
        (Err(_), Err(error)) => return Err(error.clone().into()),
    }

    if global.json() {
        let mut object = planned.as_ref().map_or_else(|_| serde_json::json!({}), render::view_json);
        object["preview"] = sample.as_ref().map_or(serde_json::Value::Null, PreviewSample::json);
        say!("{object}");
        return Ok(Exit::Ok);
    }

    // The sample reports on the documents.
    let mut planned = planned.map(|view| ViewDetails { documents: None, ..view });
    if let Ok(view) = &mut planned {
        hide_expected_shortage(client, &mut view.table.table).await;
    }

    let plan = planned.map(|view| format!("would create (--dry-run; nothing done) {}", render::view(&view)));
    let texts: Vec<String> = plan.into_iter().chain(sample.map(|sample| sample.text())).collect();
    say_text!("{}", texts.join("\n"));
    Ok(Exit::Ok)
}

/// Builds a new view from the current definition and replaces the existing view with it.
pub async fn rebuild(args: &Rebuild, global: &Global) -> Ended {
    let client = global.connect().await?;
    // Settings that are not given here are copied from the existing view.
    let mut definition = client.admin().view(&args.name).await?.definition;
    // The node adds the offsets that its build knows.
    if let Ok(mut parsed) = Definition::parse_without_expressions(&definition) {
        parsed.time_zones.clear();
        definition = parsed.to_json();
    }

    let request = NewView { dry_run: args.dry_run, replace: true, ..NewView::of(&definition) };
    let mut printed = PrintedWarnings::default();
    check_replacement(&client, &request, args.yes, &mut printed).await?;
    build(&client, request, args.wait.limit(), printed, global).await
}

/// Refuses a replacement that loses the rows of the view, unless it is confirmed or a dry run.
async fn check_replacement(
    client: &Client,
    request: &NewView,
    is_confirmed: bool,
    printed: &mut PrintedWarnings,
) -> Ended<()> {
    // The cluster reports an invalid definition, and a view that does not exist.
    let Ok(new) = Definition::parse_without_expressions(&request.definition) else { return Ok(()) };
    let views = ServingView::list(client).await?;
    let Some(old) = views.into_iter().find(|view| view.definition.name == new.name) else { return Ok(()) };
    let ReplacementRisks { losses, warnings, .. } = assess_replacement(client, &old, &new).await;

    if !losses.is_empty() && !is_confirmed && !request.dry_run {
        // A confirmation would not help with a request that the cluster refuses.
        client.admin().create_view(NewView { dry_run: true, ..request.clone() }).await?;
    }
    confirm(&losses, is_confirmed || request.dry_run)?;
    printed.print(&[losses, warnings].concat());
    Ok(())
}

/// Requests the view, waits until it is ready if `wait` is given, and prints the result.
async fn build(
    client: &Client,
    request: NewView,
    wait: Option<Duration>,
    mut printed: PrintedWarnings,
    global: &Global,
) -> Ended {
    let dry_run = request.dry_run;
    let mut view = client.admin().create_view(request).await?;
    printed.print_remarks(&view);
    printed.print_links(client, &view.definition).await;
    // A node sends no findings if its sample is late.
    if let (None, Ok(parsed)) = (&view.documents, Definition::parse_without_expressions(&view.definition)) {
        printed.print(&parsed.remarks(&[], Edition::of_level(client.level())));
    }

    if let Some(timeout) = wait {
        view = wait_until_ready(client, view, timeout, global.deadline).await?;
        printed.print_remarks(&view);
    }

    if global.json() {
        say!("{}", render::view_json(&view));
    } else {
        hide_expected_shortage(client, &mut view.table.table).await;
        let label = if dry_run { "would create (--dry-run; nothing done)" } else { "created" };
        say_text!("{label} {}", render::view(&view));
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
async fn wait_until_ready(
    client: &Client,
    mut view: ViewDetails,
    timeout: Duration,
    deadline: Duration,
) -> Ended<ViewDetails> {
    let mut attempts = Attempts::within(&Clock::system(), timeout, POLL_EVERY);
    let spinner = spinner();
    while view.state != ViewState::Ready {
        spinner.set_message(output::escaped(&render::view_progress(&view)).into_owned());
        if !attempts.wait_for_next().await {
            break;
        }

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
