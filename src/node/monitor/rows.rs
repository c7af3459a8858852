//! Estimates the number of rows in the shards that this node leads, only while operators ask for it.
//!
//! A small shard is counted completely. In a larger one, the first rows are counted, and their number is scaled by
//! their share of the shard's bytes.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::runtime::{Instant, sleep, spawn, spawn_blocking, timeout};
use trivet_base::types::{Epoch, ShardId, Timestamp};
use trivet_projection as projection;
use trivet_shard::Shard;
use trivet_storage::mvcc::{self, ScanLimits};

use crate::membership::Member;

/// Counting ends when the counted rows fill this many bytes of sorted files.
const SAMPLE_BYTES: u64 = 1 << 20;
/// Maximum number of pages counted in one shard. It matters for rows that are not in a sorted file yet.
const PAGES_MAX: usize = 256;
/// Number of rows from which the mean length of a row is taken.
const WEIGHED_MAX: usize = 128;
/// How long a request waits for new counts. Then it gets the old ones, and counting continues.
const WAIT_MAX: Duration = Duration::from_millis(500);
/// Pause after counting, as a multiple of the time it took. So counting uses at most 2 % of a thread.
const PAUSE_FACTOR: u32 = 49;
/// A shard without writes is counted again after this time, because values expire.
const COUNT_KEPT: Duration = Duration::from_secs(60);

/// The size of a shard, as its leader knows it.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct ShardSize {
    /// The bytes in sorted files. While the shard has none, the estimated bytes of its keys and values.
    pub bytes: u64,
    /// The estimated number of rows; `None` until they are counted.
    pub rows: Option<u64>,
}

#[derive(Clone, Copy)]
struct RowCount {
    rows: u64,
    /// Mean length of a key with its value.
    row_bytes: u64,
    epoch: Epoch,
    version: Timestamp,
    at: Instant,
}

#[derive(Default)]
pub(super) struct RowEstimates {
    counts: Mutex<BTreeMap<ShardId, RowCount>>,
    /// Held while a task counts, and during its pause.
    counting: Arc<tokio::sync::Mutex<()>>,
}

impl RowEstimates {
    /// The sizes of the shards that this node leads.
    pub(super) async fn sizes(self: &Arc<Self>, member: &Arc<Member>) -> BTreeMap<ShardId, ShardSize> {
        // One task counts at a time. It keeps the lock during its pause, so that more requests cause no more work.
        if let Ok(turn) = self.counting.clone().try_lock_owned() {
            let rows = self.clone();
            let member = member.clone();
            let (done, counted) = tokio::sync::oneshot::channel::<()>();
            spawn(async move {
                let began = member.clock().now();
                member.life().run_until_stopping(rows.update(&member)).await;
                drop(done);
                member.life().run_until_stopping(sleep((member.clock().now() - began) * PAUSE_FACTOR)).await;
                drop(turn);
            });
            timeout(WAIT_MAX, counted).await;
        }

        let size = |shard: &Shard| {
            let count = self.last_count(shard);
            let in_files = shard.load().bytes();
            let bytes =
                count.filter(|_| in_files == 0).map_or(in_files, |count| count.rows.saturating_mul(count.row_bytes));
            ShardSize { bytes, rows: count.map(|count| count.rows) }
        };
        led_shards(member).map(|shard| (shard.id(), size(&shard))).collect()
    }

    /// The last count of a shard's current range.
    fn last_count(&self, shard: &Shard) -> Option<RowCount> {
        self.counts.lock().get(&shard.id()).copied().filter(|count| count.epoch == shard.state().epoch)
    }

    async fn update(&self, member: &Member) {
        self.counts.lock().retain(|shard, _| member.replicas().get(*shard).is_some());
        for shard in led_shards(member) {
            let state = shard.state();
            let at = member.clock().now();
            let epoch = state.epoch;
            let version = state.last_timestamp;
            if self.last_count(&shard).is_none_or(|count| count.version != version || at - count.at >= COUNT_KEPT)
                && let Some(rows) = estimate(&shard, member).await
            {
                let row_bytes = row_bytes(&shard, member.clock().wall_ms()).await.unwrap_or(0);
                self.counts.lock().insert(shard.id(), RowCount { rows, row_bytes, epoch, version, at });
            }
        }
    }
}

fn led_shards(member: &Member) -> impl Iterator<Item = Arc<Shard>> + use<> {
    member.replicas().of_tables().into_iter().filter(|shard| shard.is_leader() && shard.id() != ShardId::SYSTEM)
}

/// The mean length of the first rows. `None` if there are none, or if the shard cannot be read.
async fn row_bytes(shard: &Shard, now_ms: u64) -> Option<u64> {
    let engine = shard.engine().clone();
    let state = shard.state();
    let limits = ScanLimits { rows_max: WEIGHED_MAX, bytes_max: SAMPLE_BYTES as usize, count_only: false };
    let scan = move || mvcc::scan_ascending(&*engine, &state.start, &state.end, state.last_timestamp, now_ms, limits);
    let rows = spawn_blocking(scan).await.ok()?.ok()?.rows;
    let bytes: usize =
        rows.iter().map(|(key, row)| key.len() + row.value.as_ref().map_or(0, |value| value.len())).sum();
    Some(bytes.checked_div(rows.len())? as u64)
}

/// `None` if the shard cannot be read, or if [`PAGES_MAX`] pages allow no estimate.
async fn estimate(shard: &Shard, member: &Member) -> Option<u64> {
    let state = shard.state();
    let now_ms = member.clock().wall_ms();
    let table = member.directory().table(state.table)?.clone();
    // A view also stores rows for its own use, which only their keys reveal.
    let count_only = table.descriptor.view.is_none();
    let is_shown = |key: &[u8]| table.layout.decode(key).is_ok_and(|key| !projection::hides(&key));

    let mut rows = 0;
    let mut from = state.start.clone();
    for _ in 0..PAGES_MAX {
        let engine = shard.engine().clone();
        let state = state.clone();
        let step = move || {
            let limits = ScanLimits { rows_max: usize::MAX, bytes_max: SAMPLE_BYTES as usize, count_only };
            let page = mvcc::scan_ascending(&*engine, &from, &state.end, state.last_timestamp, now_ms, limits).ok()?;
            let sampled = engine.bytes_in(&state.start, page.next.as_ref().unwrap_or(&state.end)).ok()?;
            Some((page, sampled, engine.bytes_in(&state.start, &state.end).ok()?))
        };
        let (page, sampled, all) = spawn_blocking(step).await.ok()??;

        rows += if count_only { page.count } else { page.rows.iter().filter(|(key, _)| is_shown(key)).count() as u64 };
        match page.next {
            None => return Some(rows),
            // Deleted rows at the start of a shard say nothing about the rest.
            Some(_) if sampled >= SAMPLE_BYTES && rows > 0 => return Some(rows.saturating_mul(all) / sampled),
            Some(next) => from = next,
        }
    }
    None
}
