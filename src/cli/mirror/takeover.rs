//! `trivet mirror switch` and `promote`, which make the mirror the primary. The steps are in
//! `trivet_link::mirror::takeover`; the commands check the role, and say what will happen and what has happened.

use std::time::Duration;

use serde_json::json;
use trivet_base::runtime::{Instant, timeout_at};
use trivet_base::types::{MirrorChange, MirrorReport, MirrorRole};
use trivet_link::mirror::takeover::{self, Undone};

use super::show::{self, TWO_PRIMARIES};
use super::watch::{MirrorWatch, later_cut, refusal};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::text;
use crate::common::wait::{WaitArgs, describe_wait};
use crate::orders::held_timeouts_note;

/// How long the preview of a promotion looks for signs of the primary.
const PROBE_MAX: Duration = Duration::from_secs(3);
/// How long the preview of a switch waits for new cuts. The request for a real switch expires after this time.
const CHECK_MAX: Duration = Duration::from_secs(10);
/// How long a switch waits for a new list of differences, before it takes the last one.
const REVIEW_WAIT_MAX: Duration = Duration::from_secs(3);
/// The advice if a switch gets no answer.
const IF_LOST: &str = "if the primary is lost, run `trivet mirror promote`";
/// The advice in the preview of a promotion if the primary still answers.
const WITHOUT_LOSS: &str = "`trivet mirror switch` would lose nothing; if you have fenced the primary, run `trivet mirror \
                            wait`, and a promotion loses nothing either";
/// The operator's work after a takeover.
const AFTERWARDS: &str = "send the clients here, and resume the links that `trivet link list` shows";

/// Exchanges the roles of the mirror and its primary, without the loss of a write.
///
/// Run it on the mirror. Both clusters need a runner, and refuse writes for a moment. The exit code is 1 if the switch
/// was refused. After 4, it may still happen: see `trivet mirror status`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet mirror switch --dry-run\n  trivet mirror switch")]
#[command(mut_arg("wait", describe_wait("How long to wait for the runner", Some("1m"))))]
pub struct Switch {
    /// Check the mirror and show what would happen; change nothing
    #[arg(long)]
    dry_run: bool,
    /// On a primary that is handing over: accept writes again. On the mirror: withdraw the request
    #[arg(long, conflicts_with = "dry_run")]
    cancel: bool,
    #[command(flatten)]
    wait: WaitArgs,
}

/// Makes the mirror the primary without the other cluster. The writes after its last cut are lost.
///
/// Run it on the mirror. It needs no runner, and a repetition finishes an interrupted promotion. Without --accept-loss,
/// it shows what would be lost and exits with 2.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet mirror promote --dry-run\n  trivet mirror promote --accept-loss")]
pub struct Promote {
    /// Accept the loss, and that both clusters may accept writes until the old primary is fenced
    #[arg(long)]
    accept_loss: bool,
    /// Show what would be lost; change nothing
    #[arg(long)]
    dry_run: bool,
}

/// Runs `mirror switch`.
pub async fn switch(Switch { dry_run, cancel, wait }: Switch, global: &Global) -> Ended {
    let watch = MirrorWatch::connect(global).await?;
    if cancel {
        return cancel_switch(&watch, global).await;
    }

    watch.require(&[MirrorRole::Mirror], "the mirror")?;
    watch.require_rights(MirrorChange::RequestSwitch(0)).await?;
    let deadline = watch.deadline(wait.limit_or_zero());
    let reviewed =
        if dry_run { rehearse_switch(&watch, deadline).await? } else { await_review(&watch, deadline).await };

    let mut text = if dry_run {
        format!(
            "the mirror follows with a lag of {}\n\
             a switch would pause the writes, copy the last ones, and make this cluster the primary\n\
             the other cluster would become the mirror",
            show::lag(reviewed.lag().unwrap_or_default())
        )
    } else {
        let Some(switched) = timeout_at(deadline, takeover::switch(&watch.client)).await else {
            let message =
                format!("the switch has not ended yet, and may still happen: check `trivet mirror status`; {IF_LOST}");
            return Err(Stop { exit: Exit::Unavailable, message });
        };
        let switched = switched.map_err(refusal)?;
        if switched.already {
            return Err(Stop::error("another command has made this cluster the primary: check `trivet mirror status`"));
        }
        format!("this cluster is now the primary, in term {}; no write was lost\n{AFTERWARDS}", switched.term)
    };

    let differences = reviewed.status.review.unwrap_or_default().differences;
    if !differences.is_empty() {
        text += &format!("\na switch does not carry over:\n  {}", differences.join("\n  "));
    }
    show::print(
        &watch.read().await?,
        &text,
        &[("dry_run", dry_run.into()), ("differences", differences.into())],
        global,
    )
}

/// Fails as a switch would. Like the runner, it gives an obstacle some time to pass.
async fn rehearse_switch(watch: &MirrorWatch, deadline: Instant) -> Ended<MirrorReport> {
    takeover::check_switch(&watch.first).map_err(refusal)?;
    let obstacle = |report: &MirrorReport| report.status.review.as_ref()?.obstacle.clone();

    let mut advances = later_cut(&watch.first);
    let is_ready = |report: &MirrorReport| advances(report) && is_reviewed(watch, report) && obstacle(report).is_none();
    match watch.while_running("reached the primary", deadline.min(watch.deadline(CHECK_MAX)), is_ready).await {
        Err(Stop { exit: Exit::Unavailable, .. }) => {}
        ended => return ended,
    }

    let report = watch.read().await?;
    let message = match obstacle(&report) {
        _ if !advances(&report) => format!("the mirror gets no new cuts: check its runner and the primary; {IF_LOST}"),
        Some(obstacle) => return Err(Stop::error(format!("a switch would be refused: {obstacle}"))),
        None => "the runner is still copying leases and daily counts: repeat the command".to_owned(),
    };
    Err(Stop { exit: Exit::Unavailable, message })
}

/// The report with the differences of both clusters. The runner itself refuses a switch that meets an obstacle.
async fn await_review(watch: &MirrorWatch, deadline: Instant) -> MirrorReport {
    let is_settled = |report: &MirrorReport| is_reviewed(watch, report) || takeover::check_switch(report).is_err();
    let reviewed = watch.until("compared the clusters", deadline.min(watch.deadline(REVIEW_WAIT_MAX)), is_settled);
    reviewed.await.unwrap_or_else(|_| watch.first.clone())
}

/// Whether the runner has looked at both clusters since the command began, or has no review at all.
fn is_reviewed(watch: &MirrorWatch, report: &MirrorReport) -> bool {
    report.status.review.as_ref().is_none_or(|review| review.began_ms >= watch.first.now_ms)
}

async fn cancel_switch(watch: &MirrorWatch, global: &Global) -> Ended {
    let cancelled = takeover::cancel_switch(&watch.client).await.map_err(refusal)?;
    let report = watch.read().await?;
    let text = match (cancelled, report.row.is_primary()) {
        (true, true) => "the switch is cancelled; this cluster accepts writes again",
        (true, false) => "the request is withdrawn; if the primary is still handing over, run the command there too",
        (false, true) => "no switch has begun; this cluster accepts writes",
        (false, false) => {
            return Err(Stop::error(format!(
                "this cluster is {}, and has no switch to cancel: check `trivet mirror status` on both clusters",
                report.row.role.in_words()
            )));
        }
    };
    show::print(&report, text, &[("cancelled", cancelled.into())], global)
}

/// Runs `mirror promote`.
pub async fn promote(Promote { accept_loss, dry_run }: Promote, global: &Global) -> Ended {
    let watch = MirrorWatch::connect(global).await?;
    let row = &watch.first.row;
    let is_preview = dry_run || !accept_loss;
    // A runner may have finished the promotion that this command repeats.
    if is_preview || !(row.is_primary() && row.peer_may_write) {
        watch.require(&[MirrorRole::Mirror, MirrorRole::Promoting], "the mirror")?;
    }
    watch.require_rights(MirrorChange::Promote).await?;

    if is_preview {
        preview(&watch, global).await?;
        return if dry_run {
            Ok(Exit::Ok)
        } else {
            Err(Stop::usage("nothing was changed; add --accept-loss to confirm"))
        };
    }

    if watch.first.cut.is_some() || row.peer_may_write {
        eprintln!("trivet: after a promotion, {TWO_PRIMARIES}");
    }
    let promoted = takeover::promote(&watch.client, &watch.clock).await.map_err(refusal)?;
    for warning in &promoted.warnings {
        eprintln!("trivet: {warning}");
    }

    let held = held_timeouts_note(&watch.client).await.map(|note| format!("\n{note}")).unwrap_or_default();
    let text = format!(
        "{}this cluster is now the primary, in term {}, with all writes up to {}\n{AFTERWARDS}{held}",
        undone(&promoted.undone),
        promoted.term,
        show::moment(promoted.source)
    );
    let fields =
        [("dry_run", false.into()), ("undone", json!(promoted.undone)), ("warnings", promoted.warnings.into())];
    show::print(&watch.read().await?, &text, &fields, global)
}

async fn preview(watch: &MirrorWatch, global: &Global) -> Ended {
    let answers = watch.follows_within(PROBE_MAX).await;
    let report = watch.read().await?;
    let Some(cut) = &report.cut else {
        return Err(Stop::error(
            "the mirror has no cut yet, so its tables are incomplete: wait with `trivet mirror wait`",
        ));
    };

    let advice = if answers { format!("\nthe primary answers: {WITHOUT_LOSS}") } else { String::new() };
    let text = format!(
        "the last cut has all writes up to {}, {} ago\n\
         a promotion loses the primary's later writes; if it returns, `trivet mirror rejoin` saves them to a file\n\
         {TWO_PRIMARIES}{advice}",
        show::moment(cut.source),
        show::lag(report.lag().unwrap_or_default())
    );
    show::print(&report, &text, &[("dry_run", true.into()), ("primary_answers", answers.into())], global)
}

/// A line for each kind of change that a rollback has undone.
pub fn undone(Undone { rows, dropped, renamed }: &Undone) -> String {
    let rows = (*rows > 0).then(|| format!("rolled back {} to the cut\n", text::count(*rows, "row")));
    let dropped = dropped.iter().map(|name| format!("dropped {name}, which the cut does not have\n"));
    let renamed = renamed.iter().map(|(from, to)| format!("renamed {from} back to {to}\n"));
    rows.into_iter().chain(dropped).chain(renamed).collect()
}
