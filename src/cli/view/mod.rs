//! The subcommands of `trivet view`: create, list, describe, verify, rebuild, pause, resume, drop.
//!
//! `create` builds views, with `preview` for a dry run. `verify` compares them with their sources. `replacement`
//! compares a new definition with the one that is `serving`. `warnings` prints each finding once, and `sampling`
//! reads the rows of samples. `across_links` finds the views whose tables come through different links.

pub mod across_links;
mod create;
mod preview;
mod progress;
pub mod replacement;
mod sampling;
pub mod serving;
mod verify;
mod warnings;

use clap::Subcommand;
use trivet_base::types::{Error, Reason};
use trivet_client::Client;
use trivet_wire::admin::TableDetails;

use self::create::{Create, Rebuild, create, rebuild};
use self::verify::{Verify, verify};
use self::warnings::PrintedWarnings;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::replicas::hide_expected_shortage;
use crate::locality;
use crate::render::{self, PauseAction};

/// Creates, lists, describes, verifies, rebuilds, pauses, resumes and drops views.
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
    /// Accepted as in `table drop`; a view needs no confirmation
    #[arg(long = "yes")]
    _yes: bool,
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
            let client = global.connect().await?;
            let mut view = client.admin().view(&args.name).await?;
            let locality = client.admin().locality(&args.name).await?;
            if global.json() {
                let mut output = render::view_json(&view);
                output["local"] = (!locality.local_views.is_empty()).into();
                say!("{output}");
            } else {
                hide_expected_shortage(&client, &mut view.table.table).await;
                say_text!("{}", locality::below_heading(&render::view(&view), &locality::view_line(&locality)));
                let mut printed = PrintedWarnings::default();
                printed.print_remarks(&view);
                printed.print_links(&client, &view.definition).await;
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

async fn set_paused(name: &str, action: PauseAction, dry_run: bool, global: &Global) -> Ended {
    let client = global.connect().await?;
    let view = match dry_run {
        true => client.admin().view(name).await?,
        false => client.admin().pause_view(name, action == PauseAction::Pause).await?,
    };

    if global.json() {
        let mut output = render::view_json(&view);
        output["dry_run"] = dry_run.into();
        say!("{output}");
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
