//! Measures the current rows, or the history, of the shards that quotas count and this node leads.
//!
//! The size of a shard's files lacks new rows, and keeps deleted ones for the history. So the node scans the shard. It
//! scans only while the leader of the catalog asks, and answers with the last results.
//!
//! Only the history within the table's own window counts. The owner of a table has no control over the versions that
//! wait for a compaction, or that a backup holds.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::runtime::{Instant, sleep, spawn, spawn_blocking};
use trivet_base::types::{Epoch, Error, Result, ShardId, TableId, Timestamp};
use trivet_shard::Shard;
use trivet_storage::{Reader, Survey};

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
    /// Asks for the bytes of the old versions instead.
    #[serde(default)]
    pub of_history: bool,
}

impl Question for RowBytesAsk {
    const KIND: &'static str = "row_bytes";
    type Answer = Vec<(ShardId, Epoch, u64)>;
}

/// The result of a scan, and the state of the shard before it.
#[derive(Clone, Copy)]
struct ShardMeasurement {
    bytes: u64,
    /// The window of the history, if that was measured.
    history_ms: Option<u64>,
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
                member.life().run_until_stopping(sizes.scan_due_shards(&member, shards, &question)).await;
                drop(turn);
            });
        }
        self.measured.lock().iter().map(|(shard, last)| (*shard, last.epoch, last.bytes)).collect()
    }

    async fn scan_due_shards(&self, member: &Member, shards: BTreeMap<ShardId, Arc<Shard>>, question: &RowBytesAsk) {
        for (id, shard) in shards {
            let Some(window_ms) = member.directory().descriptor(shard.state().table).map(|table| table.history_ms)
            else {
                continue;
            };
            let history_ms = question.of_history.then_some(window_ms);

            let last = self.measured.lock().get(&id).copied().filter(|last| last.history_ms == history_ms);
            if last.is_some_and(|last| last.holds_for(&shard, &question.full, member.clock().now())) {
                continue;
            }
            match scan(member, &shard, history_ms).await {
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

/// Measures the old versions within the window `history_ms`, or else the current rows.
async fn scan(member: &Member, shard: &Shard, history_ms: Option<u64>) -> Result<ShardMeasurement> {
    let clock = member.clock();
    let state = shard.state();
    let file_bytes = shard.load().bytes();

    let mut all_bytes = 0;
    let mut bytes = 0;
    let mut next = Some(state.start.clone());
    while let Some(start) = next {
        let began = clock.now();
        let present = shard.state().last_timestamp.max(Timestamp::from_millis(clock.wall_ms()));
        let engine = member.engine().clone();
        let end = state.end.clone();
        let window_start = history_ms.map(|ms| Timestamp::from_millis(present.millis().saturating_sub(ms)));
        let horizon = window_start.map(|window_start| window_start.max(shard.state().horizon).min(present));
        let step = spawn_blocking(move || measure_step(&*engine, &start, &end, present, horizon));
        let (part, counted) = step.await.map_err(|_| Error::internal("the scan was cancelled"))??;

        all_bytes += part.bytes;
        bytes += counted;
        next = part.next;
        sleep(PAUSE_MAX.min((clock.now() - began) * PAUSE_FACTOR)).await;
    }

    let valid_until = clock.now() + Duration::from_secs(all_bytes / BYTES_PER_SECOND);
    let version = state.last_timestamp;
    Ok(ShardMeasurement { bytes, history_ms, epoch: state.epoch, version, file_bytes, valid_until })
}

/// Surveys the next versions from `start`. Also returns the bytes that the quota counts. Without a `horizon`,
/// it counts the current rows. With one, it counts the old versions that are still readable at or after the horizon.
fn measure_step(
    reader: &dyn Reader,
    start: &[u8],
    end: &[u8],
    present: Timestamp,
    horizon: Option<Timestamp>,
) -> Result<(Survey, u64)> {
    let Some(horizon) = horizon else {
        let part = Survey::of(reader, start, end, present, STEP_VERSIONS)?;
        let row_bytes = part.bytes - part.garbage_bytes;
        return Ok((part, row_bytes));
    };

    // In this order, a compaction between the two surveys cannot raise the result.
    let part = Survey::of(reader, start, end, horizon, STEP_VERSIONS)?;
    let old = Survey::of(reader, start, part.next.as_deref().unwrap_or(end), present, usize::MAX)?;
    let history_bytes = old.garbage_bytes.saturating_sub(part.garbage_bytes);
    Ok((part, history_bytes))
}
