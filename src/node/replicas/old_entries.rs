//! Removes old entries from the Raft logs.
//!
//! A group trims its log only when the log has grown, so a quiet group would keep replaced and deleted values forever.
//! Every [`KEPT_MS`], this task notes how far each group has applied its log, and removes the entries up to its previous
//! note. A replica that was away for longer may therefore need a snapshot. The note is stored, so restarts do not delay
//! the removal. `rewrite` then removes the entries from the files.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use trivet_base::runtime::sleep;
use trivet_base::types::Result;
use trivet_storage::Batch;

use super::hosting::Host;
use crate::membership::records;

/// This task removes an entry after it was applied for at least this long, and at most twice as long.
const KEPT_MS: u64 = 6 * 3_600_000;
/// Interval between two looks at the clock.
const CHECK_INTERVAL: Duration = Duration::from_secs(10);
/// The name of the node's record with the [`LogPositions`].
const RECORD: &str = "log_positions";

/// How far the groups of this node had applied their logs at one time.
#[derive(Default, Serialize, Deserialize)]
struct LogPositions {
    noted_ms: u64,
    /// The applied index, by shard id.
    applied: BTreeMap<u64, u64>,
}

/// Removes old entries until the node stops.
pub async fn run(host: Arc<Host>) {
    let work = async {
        let mut last = None;
        loop {
            sleep(CHECK_INTERVAL).await;
            if let Err(error) = remove_if_due(&host, &mut last).await {
                tracing::warn!(%error, "cannot remove old log entries; trying again");
            }
        }
    };
    host.member.life().run_until_stopping(work).await;
}

/// `last` caches the stored record.
async fn remove_if_due(host: &Host, last: &mut Option<LogPositions>) -> Result<()> {
    let engine = host.member.engine();
    let last = match last {
        Some(last) => last,
        None => last.insert(records::load(&**engine, RECORD)?.unwrap_or_default()),
    };

    // The note may lie in the future if the clock was corrected.
    let noted_ms = host.member.clock().wall_ms();
    if noted_ms.abs_diff(last.noted_ms) < KEPT_MS {
        return Ok(());
    }

    let groups = host.replicas().groups();
    let applied = groups.iter().map(|shard| (shard.id().0, shard.group().applied())).collect();
    for shard in &groups {
        // A shard that has left a carrier has a new log, which may be shorter than the note says.
        let status = shard.group().status();
        let upto = last.applied.get(&shard.id().0).map_or(0, |&index| index.min(status.applied));
        if upto > status.purged.unwrap_or(0) {
            shard.group().purge_through(upto).await;
        }
    }

    *last = LogPositions { noted_ms, applied };
    let mut batch = Batch::new();
    records::put(&mut batch, RECORD, last);
    Ok(engine.write(batch)?)
}
