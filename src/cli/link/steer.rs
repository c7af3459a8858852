//! The commands that change a link or wait for it. A command succeeds only when the runner's status shows its effect.

use std::time::Duration;

use serde_json::json;
use trivet_base::types::{ConnectionKind, LinkAction, LinkCause, LinkReport, LinkRow, LinkState, Timestamp};

use super::watch::{LinkWatch, delivered, refuse_dead_letters, refuse_stop};
use super::{find, show};
use crate::common::exit::{Ended, Exit};
use crate::common::global::Global;
use crate::common::losses;
use crate::common::wait::{WaitArgs, describe_wait};

/// How long `link create` waits for the start of a link.
const START_MAX: Duration = Duration::from_secs(5);
/// How long `link bad --dismiss` waits for the runner.
const DISMISS_MAX: Duration = Duration::from_secs(30);

#[derive(Clone, Debug, clap::Args)]
#[command(mut_arg("wait", describe_wait("How long to wait for the link's runner", Some("5m"))))]
pub struct Args {
    /// Name of the link
    name: String,
    #[command(flatten)]
    wait: WaitArgs,
}

/// Drops a link with its position and its dead letters. The table and the other system keep their rows.
///
/// A table that the link has fed accepts writes again. For PostgreSQL as a source, the runner removes the replication
/// slots, and the command prints the statements for the case that it cannot.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet link drop orders-out --yes")]
pub struct Drop {
    /// Name of the link
    name: String,
    /// Confirm that pending changes are never to be copied
    #[arg(long)]
    yes: bool,
}

/// Lists the dead letters of a link: the keys whose newest row it could not copy, with the reason.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet link bad orders-out\n  trivet link bad orders-in --dismiss")]
pub struct Bad {
    /// Name of the link
    name: String,
    /// List the dead letters, and then forget them; their rows stay uncopied until they change
    #[arg(long)]
    dismiss: bool,
}

/// Runs `link bad`.
pub async fn bad(Bad { name, dismiss }: Bad, global: &Global) -> Ended {
    show::dead_letters(&name, global).await?;
    if dismiss {
        LinkWatch::new(name.clone(), DISMISS_MAX, global).await?.dismiss().await?;
        eprintln!("trivet: link {name} has dismissed its dead letters");
    }
    Ok(Exit::Ok)
}

/// Runs `link drop`.
pub async fn drop(Drop { name, yes }: Drop, global: &Global) -> Ended {
    losses::confirm([format!("the link {name} loses its position and its dead letters")], yes)?;

    let client = global.connect().await?;
    // An operator must be able to drop a link whose status is unavailable.
    let found = find(&client, &name).await;
    client.admin().change_link(&name, LinkAction::Drop).await?;
    if found.is_err() {
        eprintln!("trivet: the link could not be read; if PostgreSQL was its source, check `pg_replication_slots`");
    }

    let slots = found.map(|link| slots(&link.row)).unwrap_or_default();
    if global.json() {
        let slots: Vec<_> = slots.iter().map(|(server, slot)| json!({"connection": server, "slot": slot})).collect();
        say!("{}", json!({"dropped": name, "slots": slots}));
        return Ok(Exit::Ok);
    }

    say!("dropped link {name}");
    if !slots.is_empty() {
        say!("its runner removes the replication slots; if no runner is running or reaches a server, run there:");
    }
    for (connection, slot) in slots {
        say!("  SELECT pg_drop_replication_slot('{slot}');  -- on {connection}");
    }
    Ok(Exit::Ok)
}

/// The connections on which the link has a replication slot, each with the name of the slot.
fn slots(row: &LinkRow) -> Vec<(String, String)> {
    let servers = row.link.from.connections.iter().filter(|_| row.kind == Some(ConnectionKind::Postgres));
    servers.enumerate().map(|(index, connection)| (connection.clone(), row.id.slot(index))).collect()
}

/// Waits briefly for the start of a link, and prints its error. Fails if it stops before its first row, as in the
/// folder of another link, or at the definition that it has just got by an alteration.
pub async fn check_start(name: &str, is_altered: bool, global: &Global) -> Ended<()> {
    let watch = LinkWatch::new(name.to_owned(), START_MAX, global).await?;
    let has_started = |link: &LinkReport| {
        let has_definition = link.status.handled.alterations == link.row.requests.alterations;
        has_definition && (link.state() != LinkState::Starting || link.status.error.is_some())
    };
    let Ok(link) = watch.until("started", has_started).await else { return Ok(()) };

    for warning in &link.status.warnings {
        eprintln!("warning: link {name}: {warning}");
    }
    match (link.state(), &link.status.error) {
        (LinkState::Stopped, _) if is_altered || link.status.keep_from == Timestamp::ZERO => return refuse_stop(&link),
        (LinkState::Stopped, Some(error)) => eprintln!("trivet: link {name} has stopped: {error}"),
        (_, Some(error)) => eprintln!("trivet: link {name} keeps trying: {error}"),
        (_, None) => {}
    }
    Ok(())
}

/// Runs `link wait`.
pub async fn wait(args: Args, global: &Global) -> Ended {
    let watch = LinkWatch::new(args.name, args.wait.limit_or_zero(), global).await?;
    let link = watch.until_retried(watch.until_delivered().await?).await;
    refuse_stop(&link)?;
    refuse_dead_letters(&link)?;
    print(&link, &format!("has {}", delivered(&link)), global)
}

/// Runs `link pause`, `resume`, `sweep` and `retry`.
pub async fn request(args: Args, action: LinkAction, global: &Global) -> Ended {
    let watch = LinkWatch::new(args.name.clone(), args.wait.limit_or_zero(), global).await?;

    // A link that has lost its position may stop again right after it has resumed. Wait briefly to report that.
    let may_stop = action == LinkAction::Resume && watch.read().await?.status.cause() == Some(LinkCause::PositionLost);
    let mut link = watch.perform(action).await?;
    if may_stop {
        let brief = LinkWatch::new(args.name, START_MAX, global).await?;
        link = brief.until("started", |link| link.state() == LinkState::Stopped).await.unwrap_or(link);
    }

    if action == LinkAction::Retry {
        if link.status.bad_rows > 0 {
            // A corrected row arrives as a change.
            link = watch.until_delivered().await?;
        }
        refuse_dead_letters(&link)?;
    }
    if action != LinkAction::Pause {
        refuse_stop(&link)?;
    }

    let result = match action {
        LinkAction::Pause => "is paused",
        LinkAction::Sweep if link.row.link.is_source() => "copies all rows again",
        LinkAction::Sweep => "sends all rows again",
        LinkAction::Retry => "has no dead letters",
        _ => "continues",
    };
    print(&link, result, global)
}

fn print(link: &LinkReport, result: &str, global: &Global) -> Ended {
    say!("{}", if global.json() { show::to_json(link).to_string() } else { format!("link {} {result}", link.name) });
    Ok(Exit::Ok)
}
