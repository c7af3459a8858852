//! `trivet mirror create` and `drop`, which begin and end a pair.

use std::time::Duration;

use serde_json::json;
use trivet_base::types::{MirrorCause, MirrorReport, MirrorRole, MirrorState, no_mirror};

use super::show;
use super::watch::{MirrorWatch, has_stopped, later_cut, peer_has_left, refusal};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::losses;
use crate::common::time;
use crate::common::wait::{WaitArgs, describe_wait};

/// How long `drop --discard` looks for signs of the primary.
const PROBE_MAX: Duration = Duration::from_secs(5);

/// Makes this cluster, which must have no tables, the mirror of another one.
///
/// The command returns when the primary has accepted the mirror, and `trivet mirror wait` waits for the copy. After a
/// refusal (exit code 1) or the timeout (4), this cluster is as before. If the primary needs an approval (7), the
/// mirror starts once it has one.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet mirror create east")]
#[command(mut_arg("wait", describe_wait("How long to wait for the primary", Some("1m"))))]
pub struct Create {
    /// Name of the connection to the primary, in the connections file of this cluster's runners
    connection: String,
    /// How long the primary keeps changes for a mirror that does not follow; after that, the mirror compares all rows
    #[arg(long, value_name = "DURATION", default_value = "24h", value_parser = time::parse_duration)]
    hold: Duration,
    #[command(flatten)]
    wait: WaitArgs,
}

/// Ends the pair on this cluster. Run it on both.
///
/// A primary keeps its tables. A mirror deletes them with --discard. To keep them, drop the pair on the primary, promote
/// the mirror, and then drop it there with --force.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet mirror drop --yes\n  trivet mirror drop --discard --yes")]
pub struct Drop {
    /// Delete all mirrored tables and views of this cluster, which must not be the primary
    #[arg(long)]
    discard: bool,
    /// Also if both clusters may accept writes afterwards or, with --discard, if this may be the only copy of some rows
    #[arg(long)]
    force: bool,
    /// Confirm that no more writes are to be copied
    #[arg(long)]
    yes: bool,
}

/// Runs `mirror create`.
pub async fn create(Create { connection, hold, wait }: Create, global: &Global) -> Ended {
    let timeout = wait.limit_or_zero();
    let client = global.connect().await?;
    let was_paired = client.admin().mirror().await?.is_some_and(|report| report.row.peer.is_some());
    client.admin().create_mirror(&connection, show::millis(hold)).await.map_err(refusal)?;
    let watch = MirrorWatch::new(client).await?;

    // An existing pair proves nothing about the connection. Only new rows or cuts show that it works.
    if was_paired {
        let mut advances = later_cut(&watch.first);
        let copies = |it: &MirrorReport| it.state() == MirrorState::Copying && it.status.rows > watch.first.status.rows;
        let works =
            watch.while_running("reached the primary", watch.deadline(timeout), |it| copies(it) || advances(it));
        works.await.map_err(|stop| stop.about("this cluster is a mirror already"))?;
    }

    let has_answer = |report: &MirrorReport| report.row.peer.is_some() || has_stopped(report) || needs_approval(report);
    let report = match watch.until("reached the primary", watch.deadline(timeout), has_answer).await {
        Ok(report) if report.row.peer.is_some() => report,
        Ok(report) if needs_approval(&report) => {
            let why = report.status.error.unwrap_or_default();
            let message = format!("the mirror starts after an approval on the primary: {why}");
            return Err(Stop { exit: Exit::Denied, message });
        }
        Ok(report) => undo(&watch, Stop::error(report.status.error.unwrap_or_default())).await?,
        Err(stop) => undo(&watch, stop).await?,
    };

    let text = format!("this cluster is now the mirror of {connection}; `trivet mirror wait` waits for the copy");
    show::print(&report, &text, &[], global)
}

/// Whether the primary has stored the pairing as a plan.
fn needs_approval(report: &MirrorReport) -> bool {
    report.status.cause() == Some(MirrorCause::ApprovalRequired)
}

/// Removes the row of an unpaired mirror, and fails with `stop`. Succeeds if the runner has paired it at the last moment.
async fn undo(watch: &MirrorWatch, stop: Stop) -> Ended<MirrorReport> {
    let Err(error) = watch.client.admin().drop_mirror(&watch.first.row, false).await else {
        return Err(stop.about("no mirror was created"));
    };
    match watch.read().await {
        Ok(report) if report.row.pair == watch.first.row.pair && report.row.peer.is_some() => Ok(report),
        _ => {
            eprintln!("trivet: this cluster keeps trying until you run `trivet mirror drop --yes`: {}", error.message);
            Err(stop)
        }
    }
}

/// Fails if this cluster may have rows that no reachable cluster has.
async fn require_other_copy(watch: &MirrorWatch) -> Ended<()> {
    let MirrorReport { row, cut, .. } = &watch.first;
    let (cause, command) = if row.superseded && !row.rejoining && !row.discarding {
        ("the writes that the promotion has lost are not saved", "rejoin")
    } else if cut.is_some() && !watch.follows_within(PROBE_MAX).await && !peer_has_left(&watch.read().await?) {
        ("the mirror does not follow its primary", "promote")
    } else {
        return Ok(());
    };
    Err(Stop::error(format!(
        "{cause}, so this may be the only copy of some rows: keep them with `trivet mirror {command}`, or add --force \
         to delete them"
    )))
}

/// Runs `mirror drop`.
pub async fn drop(Drop { discard, force, yes }: Drop, global: &Global) -> Ended {
    let client = global.connect().await?;
    if client.admin().mirror().await?.is_none() {
        let message = "this cluster has no mirror and is none, so there is nothing to drop".into();
        return Err(Stop { message, ..no_mirror().into() });
    }

    let watch = MirrorWatch::new(client).await?;
    let admin = watch.client.admin();
    let row = &watch.first.row;
    if discard {
        watch.require(&[MirrorRole::Mirror, MirrorRole::Promoting, MirrorRole::Fenced], "the mirror")?;
    } else if row.role == MirrorRole::Mirror && row.peer.is_some() {
        return Err(Stop::error(
            "this cluster is a mirror: add --discard to delete its tables. To keep them, first drop the pair on the \
             primary, because a promotion fences a primary that is still paired; then run `trivet mirror promote` and \
             `trivet mirror drop --force` here",
        ));
    }

    let effect = if discard { "all mirrored tables of this cluster are deleted" } else { "no more writes are copied" };
    losses::confirm([format!("{effect}, and a new mirror must start empty")], yes)?;
    if discard && !force {
        require_other_copy(&watch).await?;
    }

    let dropped = if discard { admin.discard_mirror(row).await } else { admin.drop_mirror(row, force).await };
    dropped.map_err(refusal)?;

    if global.json() {
        say!("{}", json!({"dropped": true, "discarded": discard}));
    } else {
        let tables = if discard { "deleted its copy" } else { "keeps its tables" };
        say!("this cluster has left the pair and {tables}; if the other one has not, run `trivet mirror drop` there");
    }
    Ok(Exit::Ok)
}
