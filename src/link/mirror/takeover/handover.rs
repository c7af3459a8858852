//! The runner's part of a switch.
//!
//! ```text
//! 1. check the primary, and make a round that shows how long the last one will take
//! 2. primary: HandOver                 writes pause
//! 3. claim the primary's shards        all its transactions have ended
//! 4. the last round
//! 5. primary: Yield                    the decision
//! 6. mirror: TakeOver                  writes continue
//! ```
//!
//! `Yield` and `Cancel` change the same row on the same condition, so only one of them takes effect. Any process may
//! therefore cancel at any time. After `Yield`, the runner of either cluster takes the last step.

use std::time::Duration;

use chrono::DateTime;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Clock, SEEN_AHEAD_MAX_MS, sleep, timeout};
use trivet_base::types::{MirrorChange, MirrorReport, MirrorRole, MirrorRow, Result};
use trivet_client::Client;

use super::fence::{supersede, supersedes};
use super::steps::{claim_all, read_peer_row, read_report, refused};
use crate::mirror::review::primary_obstacle;

/// A request expires unless the handover begins within this time.
const START_MAX: Duration = Duration::from_secs(10);
/// The handover begins only after a round that took at most this long.
const ROUND_MAX: Duration = Duration::from_secs(2);
/// How long the pause may last longer because the clock of a client is ahead.
const REQUESTS_WAIT_MAX: Duration = Duration::from_secs(3);
/// The primary gets its writes back if the switch is not decided after this pause.
pub const PAUSE_MAX: Duration = Duration::from_secs(8);
/// No runner decides for a switch whose request is older.
pub const END_MAX: Duration = START_MAX.saturating_add(PAUSE_MAX);

const CANCELLED: &str = "it was cancelled on the primary";
const EXPIRED: &str = "the request has expired or was withdrawn: check that the runner works, and request it again";

/// Lets a switch run rounds of the mirror, before and during the pause of writes.
pub trait Rounds: Send {
    /// Stores a cut at a new snapshot of the primary, checks that the mirror serves all its tables and views, and carries
    /// its leases and daily counts. The future may be dropped at any point.
    fn round(&mut self) -> impl Future<Output = Result<()>> + Send;
}

/// Makes, completes or gives up a switch. The runner of a mirror calls this before each round, with the rows that it
/// has last read. Returns true if a row may have changed.
pub async fn advance_switch(
    local: &Client,
    peer: &Client,
    clock: &Clock,
    ours: &MirrorRow,
    theirs: &MirrorRow,
    rounds: &mut impl Rounds,
) -> Result<bool> {
    if theirs.pair != ours.pair {
        return Ok(false);
    }

    // A switch that is decided comes first, because neither cluster accepts writes until its last step.
    if has_yielded(theirs, ours) {
        take_over(local, ours, theirs.clone()).await?;
    } else if has_yielded(ours, theirs) {
        take_over(peer, theirs, ours.clone()).await?;
    } else if supersedes(theirs, ours) {
        supersede(local, ours, theirs).await?;
    } else if ours.switch_requested_ms.is_some() || theirs.role == MirrorRole::HandingOver {
        let switch = Switch { local, peer, clock, ours };
        match Box::pin(switch.run(rounds)).await {
            Ok(is_done) => return Ok(is_done),
            Err(error) => switch.give_up(error.message).await?,
        }
    } else {
        return Ok(false);
    }
    Ok(true)
}

/// The age of a mirror's open request.
pub fn request_age(report: &MirrorReport) -> Option<Duration> {
    report.row.switch_requested_ms.map(|requested_ms| Duration::from_millis(report.now_ms.abs_diff(requested_ms)))
}

/// The change that ends the request of this row. The cause stays in the status, so it gets a time.
pub fn end_switch(row: &MirrorRow, why: &str) -> MirrorChange {
    let time = row.switch_requested_ms.and_then(|ms| DateTime::from_timestamp_millis(ms.try_into().ok()?));
    let time = time.map(|time| format!(" (requested at {time:?})")).unwrap_or_default();
    MirrorChange::EndSwitch { number: row.switches, error: format!("{why}{time}") }
}

/// Whether a switch lacks only its last step.
fn has_yielded(old: &MirrorRow, new: &MirrorRow) -> bool {
    (old.role, new.role) == (MirrorRole::Mirror, MirrorRole::Mirror) && old.term == new.term + 1
}

async fn take_over(client: &Client, row: &MirrorRow, yielded: MirrorRow) -> Result<()> {
    client.admin().change_mirror(row, MirrorChange::TakeOver(Box::new(yielded))).await.map(drop)
}

/// The last switch that the row `ours` has requested.
struct Switch<'a> {
    local: &'a Client,
    peer: &'a Client,
    clock: &'a Clock,
    ours: &'a MirrorRow,
}

impl Switch<'_> {
    /// Returns false if the switch cannot begin yet.
    async fn run(&self, rounds: &mut impl Rounds) -> Result<bool> {
        self.read_request().await?;
        let primary = read_report(self.peer).await?;
        if primary.row.role != MirrorRole::HandingOver && !self.is_ready(&primary, rounds).await? {
            return Ok(false);
        }

        let began = self.clock.now();
        let yielded = timeout(PAUSE_MAX, self.decide(&primary.row, rounds)).await.ok_or_else(|| {
            let seconds = PAUSE_MAX.as_secs();
            refused(format!(
                "the last writes were not copied within {seconds} s: check `trivet status` on both clusters"
            ))
        })??;

        take_over(self.local, self.ours, yielded).await?;
        tracing::info!(pause = ?(self.clock.now() - began), "this cluster has become the primary by a switch");
        Ok(true)
    }

    /// Step 1. An obstacle that can pass becomes an error when the request expires.
    async fn is_ready(&self, primary: &MirrorReport, rounds: &mut impl Rounds) -> Result<bool> {
        if !primary.row.is_primary() {
            let role = primary.row.role.in_words();
            return Err(refused(format!("the other cluster is {role}: run `trivet mirror status` there")));
        }
        if primary.row.switches >= self.ours.switches {
            return Err(refused(CANCELLED));
        }

        let obstacle = self.find_obstacle(primary, rounds).await;
        let report = self.read_request().await?;
        if request_age(&report) > Some(START_MAX) {
            return Err(refused(obstacle.unwrap_or_else(|| EXPIRED.to_owned())));
        }
        clock_wait(&report)?;
        Ok(obstacle.is_none())
    }

    async fn find_obstacle(&self, primary: &MirrorReport, rounds: &mut impl Rounds) -> Option<String> {
        if let Some(obstacle) = primary_obstacle(primary) {
            return Some(obstacle);
        }

        let began = self.clock.now();
        if let Err(error) = rounds.round().await {
            return Some(error.message);
        }
        let text = "the mirror follows too slowly for a short pause: repeat the switch under less load";
        (self.clock.now() > began + ROUND_MAX).then(|| text.to_owned())
    }

    /// Steps 2 to 5. Returns the primary's row after them.
    async fn decide(&self, primary: &MirrorRow, rounds: &mut impl Rounds) -> Result<MirrorRow> {
        let admin = self.peer.admin();
        let handing_over = admin.change_mirror(primary, MirrorChange::HandOver(Box::new(self.ours.clone()))).await?;
        claim_all(self.peer, &handing_over).await?;

        // The claims have stopped all writes, so this round copies the last ones.
        if !planted::is(Bug::SwitchWithoutLastRound) {
            rounds.round().await?;
        }

        let report = self.read_request().await?;
        sleep(clock_wait(&report)?.max(requests_wait(&report)?)).await;
        let cut = report.cut.ok_or_else(|| refused("the mirror has no cut: wait with `trivet mirror wait`"))?;
        admin.change_mirror(&handing_over, MirrorChange::Yield(cut)).await
    }

    /// Reads the mirror's report, and checks that the request is still open.
    async fn read_request(&self) -> Result<MirrorReport> {
        let report = read_report(self.local).await?;
        let is_same = (report.row.link, report.row.switches) == (self.ours.link, self.ours.switches);
        if is_same && request_age(&report).is_some_and(|age| age <= END_MAX) {
            Ok(report)
        } else {
            Err(refused(EXPIRED))
        }
    }

    /// Gives the primary its writes back and ends the request, unless the switch is decided.
    async fn give_up(&self, mut error: String) -> Result<()> {
        let theirs = read_peer_row(self.peer, self.ours).await?;
        let number = self.ours.switches;
        if has_yielded(&theirs, self.ours) {
            return take_over(self.local, self.ours, theirs).await;
        }

        if theirs.role == MirrorRole::HandingOver && (theirs.term, theirs.switches) <= (self.ours.term, number) {
            // Writes that the primary accepts after a promotion would be lost. An unreachable mirror must not delay
            // them.
            let report = timeout(ROUND_MAX, read_report(self.local)).await;
            if matches!(report, Some(Ok(report)) if report.row.link != self.ours.link) {
                return Ok(());
            }
            self.peer.admin().change_mirror(&theirs, MirrorChange::Cancel).await?;
        } else if theirs.is_primary() && theirs.switches == number {
            error = CANCELLED.to_owned();
        }

        tracing::warn!("the switch did not happen: {error}");
        self.local.admin().change_mirror(self.ours, end_switch(self.ours, &error)).await.map(drop)
    }
}

/// The time until the mirror's clock passes the primary's version of the cut. New versions must be later than that.
fn clock_wait(report: &MirrorReport) -> Result<Duration> {
    let behind_ms = report.cut.as_ref().map_or(0, |cut| cut.source.millis().saturating_sub(report.now_ms));
    if behind_ms > SEEN_AHEAD_MAX_MS {
        return Err(refused(format!(
            "the mirror's clocks are {behind_ms} ms behind the primary's: correct the clocks"
        )));
    }
    Ok(Duration::from_millis(behind_ms))
}

/// The time until the mirror's clock passes the dates of the requests that the cut does not list. Only then can it tell
/// their repeats from new requests.
fn requests_wait(report: &MirrorReport) -> Result<Duration> {
    let ahead_ms = report.cut.as_ref().map_or(0, |cut| cut.requests.before_ms().saturating_sub(report.now_ms));
    let wait = Duration::from_millis(ahead_ms);
    if wait > REQUESTS_WAIT_MAX {
        return Err(refused(format!(
            "the primary cannot list the clients whose clocks are up to {ahead_ms} ms ahead, so the mirror would refuse \
             all writes for that long: correct these clocks, and wait for as long as they were ahead"
        )));
    }
    Ok(wait)
}
