//! Measures the current rows of the shards that quotas count and this node leads.
//!
//! The size of a shard's files lacks new rows, and keeps deleted ones for the history. So the node scans the shard. It
//! scans only while the leader of the catalog asks, and answers with the last results.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::runtime::{Instant, sleep, spawn, spawn_blocking};
use trivet_base::types::{Epoch, Error, Result, ShardId, TableId, Timestamp};
use trivet_shard::Shard;
use trivet_storage::Survey;

use crate::membership::Member;
use crate::peers::ask::Question;

/// Number of versions in one step of a scan.
const STEP_VERSIONS: usize = 10_000;
/// The pause after a step is this many times as long as the step, up to the maximum.
const PAUSE_FACTOR: u32 = 9;
const PAUSE_MAX: Duration = Duration::from_millis(200);
/// The next scan of a shard follows after one second for each this many bytes.
const BYTES_PER_SECOND: u64 = 1 << 20;
/// The next scan follows at once if the shard's files have grown by one part in this many.
const GROWTH_PART: u64 = 20;

/// Asks a node for the bytes of the rows in the shards that it leads.
#[derive(Clone, Debug, Default, serde::Serialize, serde::Deserialize)]
pub struct RowBytesAsk {
    /// The tables that quotas count.
    pub tables: BTreeSet<TableId>,
    /// The tables that refuse writes because of a quota. Their deletions should count soon.
    pub full: BTreeSet<TableId>,
}

impl Question for RowBytesAsk {
    const KIND: &'static str = "row_bytes";
    type Answer = Vec<(ShardId, Epoch, u64)>;
}

/// The result of a scan, and the state of the shard before it.
#[derive(Clone, Copy)]
struct ShardMeasurement {
    row_bytes: u64,
    epoch: Epoch,
    version: Timestamp,
    file_bytes: u64,
    /// Rows also expire without a write.
    valid_until: Instant,
}

/// The measurements of this node.
#[derive(Default)]
pub struct RowBytes {
    measured: Mutex<BTreeMap<ShardId, ShardMeasurement>>,
    scanning: Arc<tokio::sync::Mutex<()>>,
}

impl RowBytes {
    /// Returns the last results, and starts the scans that are due.
    pub fn answer(self: &Arc<Self>, member: &Arc<Member>, question: RowBytesAsk) -> Vec<(ShardId, Epoch, u64)> {
        let is_counted = |shard: &Arc<Shard>| shard.is_leader() && question.tables.contains(&shard.state().table);
        let counted = member.replicas().of_tables().into_iter().filter(is_counted);
        let shards: BTreeMap<ShardId, Arc<Shard>> = counted.map(|shard| (shard.id(), shard)).collect();
        self.measured.lock().retain(|id, _| shards.contains_key(id));

        if let Ok(turn) = self.scanning.clone().try_lock_owned() {
            let sizes = self.clone();
            let member = member.clone();
            spawn(async move {
                member.life().run_until_stopping(sizes.scan_due_shards(&member, shards, &question.full)).await;
                drop(turn);
            });
        }
        self.measured.lock().iter().map(|(shard, last)| (*shard, last.epoch, last.row_bytes)).collect()
    }

    async fn scan_due_shards(&self, member: &Member, shards: BTreeMap<ShardId, Arc<Shard>>, full: &BTreeSet<TableId>) {
        for (id, shard) in shards {
            let last = self.measured.lock().get(&id).copied();
            if last.is_some_and(|last| last.holds_for(&shard, full, member.clock().now())) {
                continue;
            }
            match scan(member, &shard).await {
                Ok(measurement) => {
                    self.measured.lock().insert(id, measurement);
                }
                Err(error) => tracing::warn!(shard = %id, %error, "cannot measure a shard for its quota; trying again"),
            }
        }
    }
}

impl ShardMeasurement {
    fn holds_for(&self, shard: &Shard, full: &BTreeSet<TableId>, now: Instant) -> bool {
        let state = shard.state();
        let has_grown = shard.load().bytes() > self.file_bytes + self.file_bytes / GROWTH_PART;
        let may_have_shrunk = full.contains(&state.table) && state.written.any_between(self.version, Timestamp::MAX);
        state.epoch == self.epoch && now < self.valid_until && !has_grown && !may_have_shrunk
    }
}

async fn scan(member: &Member, shard: &Shard) -> Result<ShardMeasurement> {
    let clock = member.clock();
    let state = shard.state();
    let file_bytes = shard.load().bytes();

    let mut all_bytes = 0;
    let mut row_bytes = 0;
    let mut next = Some(state.start.clone());
    while let Some(start) = next {
        let began = clock.now();
        let present = shard.state().last_timestamp.max(Timestamp::from_millis(clock.wall_ms()));
        let engine = member.engine().clone();
        let end = state.end.clone();
        let step = spawn_blocking(move || Survey::of(&*engine, &start, &end, present, STEP_VERSIONS));
        let part = step.await.map_err(|_| Error::internal("the scan was cancelled"))??;

        all_bytes += part.bytes;
        row_bytes += part.bytes - part.garbage_bytes;
        next = part.next;
        sleep(PAUSE_MAX.min((clock.now() - began) * PAUSE_FACTOR)).await;
    }

    let valid_until = clock.now() + Duration::from_secs(all_bytes / BYTES_PER_SECOND);
    Ok(ShardMeasurement { row_bytes, epoch: state.epoch, version: state.last_timestamp, file_bytes, valid_until })
}
