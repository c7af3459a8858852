//! Makes a mirror the primary without the other cluster.
//!
//! 1. Take the role `Promoting`. From now on, the runner cannot change tables and views.
//! 2. Freeze the cut, and only then read it. So no reader has seen a later cut, and no switch can complete with one.
//! 3. Claim all shards, which voids the feeds that are under way, and roll back to the cut. Hold the timeouts of
//!    checkouts.
//! 4. Wait until the clock has passed the primary's version of the cut and the dates of its requests.
//! 5. Take the role `Primary`.

use std::time::Duration;

use futures::FutureExt;
use serde::Serialize;
use trivet_base::runtime::{Clock, sleep_until};
use trivet_base::types::{MirrorChange, MirrorCut, MirrorRow, QUEUE_TABLE_PREFIX, Result, Timestamp};
use trivet_client::{Client, queue};

use super::rollback::{Rollback, Undone, to_row};
use super::steps::{as_conflict, claim_all, read_report, read_row, refused, repeat_on_conflict, role_changed};
use super::timeouts;
use crate::mirror::store::freeze;

/// How long a promotion waits for a clock that is behind that of the old primary, or of one of its clients.
const CLOCK_WAIT_MAX: Duration = Duration::from_secs(60);

/// The outcome of a promotion.
#[derive(Clone, Debug, Serialize)]
pub struct Promoted {
    /// The term in which the cluster is the primary.
    pub term: u64,
    /// The old primary's version at the cut. Its later writes are lost.
    pub source: Timestamp,
    /// This cluster's version at the cut.
    pub local: Timestamp,
    /// Whether another command or a runner has completed the takeover.
    pub already: bool,
    /// Whether the old primary is known to accept no writes.
    pub peer_fenced: bool,
    /// What was rolled back.
    pub undone: Undone,
    /// What the operator must check or correct.
    pub warnings: Vec<String>,
}

/// Makes a mirror the primary at its newest cut, or completes a promotion that was interrupted.
///
/// Errors: `PRECONDITION_FAILED` before the first cut, and in a role that cannot be promoted.
pub async fn promote(local: &Client, clock: &Clock) -> Result<Promoted> {
    let row = read_row(local).await?;
    match local.admin().change_mirror(&row, MirrorChange::Promote).await {
        Ok(promoting) => finish(local, clock, &promoting).await,
        Err(error) => outcome(&read_row(local).await?).map_err(|_| error),
    }
}

/// Completes the promotion that has begun with this row.
pub async fn finish(local: &Client, clock: &Clock, row: &MirrorRow) -> Result<Promoted> {
    match repeat_on_conflict(|| attempt(local, clock, row).boxed()).await {
        Err(error) => read_row(local).await.and_then(|row| outcome(&row)).map_err(|_| error),
        promoted => promoted,
    }
}

async fn attempt(local: &Client, clock: &Clock, row: &MirrorRow) -> Result<Promoted> {
    // Freeze the cut before reading it, so that no reader sees a later one.
    freeze(local, row).await?;
    let report = read_report(local).await?;
    if report.row.link != row.link {
        return outcome(&report.row);
    }

    let cut = report.cut.ok_or_else(|| refused("the mirror has lost its cut: run `trivet mirror drop --discard`"))?;
    let read_at = clock.now();
    let behind = Duration::from_millis(cut.source.millis().saturating_sub(report.now_ms));

    let mut claimed = claim_all(local, row).await?;
    let mut rollback = Rollback { client: local, row, cut: &cut, holds_timeouts: true, undone: Undone::default() };
    let mut warnings = Vec::new();
    if claimed.schema.recovered_ms > cut.local.millis() {
        let text = "this cluster was recovered from a lost quorum after the cut, and may lack rows of it: check its \
                    tables, and back up the old primary before it rejoins";
        warnings.push(text.to_owned());
    }

    for name in rollback.restore_rows(&mut claimed).await? {
        warnings
            .push(format!("{name} lacks the history of the cut, and may have parts of later writes: check its rows"));
    }
    for (table, writer) in &mut claimed.tables {
        if table.name.starts_with(QUEUE_TABLE_PREFIX) {
            writer.write(queue::head_keys().into_iter().map(|key| to_row(key, None)).collect()).await?;
        }
        if timeouts::has_timeouts(&cut, table) {
            timeouts::hold_all(local, table, writer).await.map_err(as_conflict)?;
        }
    }

    warnings.extend(rollback.restore_schema(&claimed.schema).await?);
    let undone = rollback.undone;
    claimed.schema.refresh(local).await?;
    let restored = Some(claimed.schema.snapshot(local).await.map_err(as_conflict)?.max(cut.local));

    if behind <= CLOCK_WAIT_MAX {
        sleep_until(read_at + behind).await;
    } else {
        warnings.push(format!(
            "the clocks of this cluster are {} s behind the cut, so new versions are smaller than the last ones of the \
             old primary: correct the clocks, and do not compare versions of the two clusters",
            behind.as_secs()
        ));
    }

    let ahead = Duration::from_millis(cut.requests.before_ms().saturating_sub(report.now_ms));
    if ahead <= CLOCK_WAIT_MAX {
        sleep_until(read_at + ahead).await;
    } else {
        warnings.push(format!(
            "writes fail with REQUEST_EXPIRED for {} s, because the old primary could not list the clients whose clocks \
             are that far ahead, and a repeated write must not take effect twice: correct these clocks",
            ahead.as_secs()
        ));
    }

    // This change commits the promotion.
    let cut = MirrorCut { restored, ..cut };
    let primary = local.admin().change_mirror(row, MirrorChange::FinishPromotion(cut)).await?;
    Ok(Promoted { already: false, undone, warnings, ..outcome(&primary)? })
}

/// The takeover that this row shows.
fn outcome(row: &MirrorRow) -> Result<Promoted> {
    let cut = row.cut.as_ref().filter(|_| row.is_primary()).ok_or_else(role_changed)?;
    Ok(Promoted {
        term: row.term,
        source: cut.source,
        local: cut.local,
        already: true,
        peer_fenced: !row.peer_may_write,
        undone: Undone::default(),
        warnings: Vec::new(),
    })
}
