//! Lets the driver of an idle view wait for the next write, without a log entry or a quorum.

use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use trivet_base::runtime::{sleep, timeout};
use trivet_base::types::{Result, ShardId, Timestamp, ViewCut};

use crate::membership::Member;
use crate::peers::ask::Question;

/// How long a leader waits for a write. Shorter than the timeout of the request.
const WRITE_WAIT: Duration = Duration::from_secs(2);
/// Pause after a shard has not answered.
const RETRY_WAIT: Duration = Duration::from_millis(100);

/// Asks the leader of a source shard to answer when it has a later version than this, or after [`WRITE_WAIT`].
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct AwaitWriteAsk {
    shard: ShardId,
    after: Timestamp,
}

impl Question for AwaitWriteAsk {
    const KIND: &'static str = "await_write";
    type Answer = ();
}

impl AwaitWriteAsk {
    /// Waits for a write or a new range. A timeout is no error.
    pub async fn answer(&self, member: &Member) -> Result<()> {
        let shard = member.hosted(self.shard)?;
        if !shard.is_leader() {
            return Err(shard.not_leader());
        }
        shard.hold_recent_changes(self.after);

        let epoch = shard.epoch();
        let mut applied = shard.applied();
        let has_changed = applied.wait_for(|_| shard.state().written.last() > self.after || shard.epoch() != epoch);
        timeout(WRITE_WAIT, has_changed).await;
        Ok(())
    }
}

/// Returns when a table may have a write that the cut lacks, and at least every few seconds.
pub async fn await_write(member: &Member, cut: &ViewCut) {
    let directory = member.directory();
    let mut waiting = FuturesUnordered::new();
    for (&table, &after) in &cut.tables {
        for shard in directory.table(table).into_iter().flat_map(|table| table.shards.iter()) {
            waiting
                .push(async move { member.ask_shard_leader(shard, &AwaitWriteAsk { shard: shard.id, after }).await });
        }
    }

    if !matches!(waiting.next().await, Some(Ok(()))) {
        sleep(RETRY_WAIT).await;
    }
}
