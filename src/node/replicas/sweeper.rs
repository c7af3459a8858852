//! Removes deleted data from the disk.
//!
//! Deleted and replaced versions stay on disk until storage compacts their files, which it does only where much is
//! *written*. A table that was emptied and then left idle would keep its deletions, and the data that they hide, until
//! the daily `rewrite`. So this task scans the shards of the node slowly, one after the other, and compacts those that
//! contain a large share of garbage. Garbage is what a compaction may drop: versions that were replaced or deleted
//! before the shard's horizon. A shard is scanned again only when its horizon has moved. After a compaction the task
//! pauses for a multiple of the time that the compaction took.
//!
//! The horizon of an idle shard stops at its last write, so values that expire later would never become garbage. A scan
//! therefore notes when enough of them will have expired for a compaction. Only then does the leader move the horizon.
//!
//! Out of scope: dropped tables and replicas that have moved away. Their ranges are deleted as a whole (`reclaim`).

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use trivet_base::limits::FreeSpace;
use trivet_base::runtime::{sleep, spawn_blocking};
use trivet_base::types::{Error, Result, ShardId, Timestamp};
use trivet_shard::Shard;
use trivet_storage::{ExpiringBytes, Survey};

use super::hosting::Host;
use super::{history, metrics};

/// Interval between checks for shards whose horizon has moved.
const CHECK_INTERVAL: Duration = Duration::from_secs(10);
/// A shard that is still written to is scanned again when its horizon has moved by this much.
const HORIZON_MOVED_MS: u64 = 10 * 60 * 1_000;
/// Versions scanned in one step, and the pause after each step. This gives about 20,000 versions per second and uses a
/// few percent of one core.
const STEP_VERSIONS: usize = 2_000;
const STEP_PAUSE: Duration = Duration::from_millis(100);
/// A shard is compacted only if at least one byte in this many is garbage.
const GARBAGE_PART: u64 = 4;
/// A shard is compacted only if it contains at least this much garbage, in bytes.
const GARBAGE_BYTES_MIN: u64 = 1 << 20;
/// Pause after a compaction, as a multiple of the time it took.
pub(super) const PAUSE_FACTOR: u32 = 9;
/// Time limit for the two log entries that move the horizon of an idle shard.
const TRIM_TIMEOUT: Duration = Duration::from_secs(4);

/// The result of the last scan of a shard.
#[derive(Clone, Copy)]
struct GarbageScan {
    /// The horizon that the shard had.
    horizon: Timestamp,
    /// When enough values will have expired for a compaction, in milliseconds since 1970.
    expiry_ms: Option<u64>,
}

/// Scans the shards of this node, one after the other, until the node stops.
pub async fn run(host: Arc<Host>) {
    let sweep = async {
        let mut seen: HashMap<ShardId, GarbageScan> = HashMap::new();
        loop {
            sleep(CHECK_INTERVAL).await;
            let replicas = host.replicas().of_tables();
            seen.retain(|id, _| replicas.iter().any(|shard| shard.id() == *id));

            for shard in replicas {
                sweep_if_due(&host, &shard, &mut seen).await;
                let last = seen.get(&shard.id()).copied();
                if trim_expired(&host, &shard, last).await {
                    sweep_if_due(&host, &shard, &mut seen).await;
                }
            }
        }
    };
    host.member.life().run_until_stopping(sweep).await;
}

async fn sweep_if_due(host: &Arc<Host>, shard: &Shard, seen: &mut HashMap<ShardId, GarbageScan>) {
    if !is_due(shard, seen.get(&shard.id()).map(|scan| scan.horizon)) {
        return;
    }

    match scan_and_compact(host, shard).await {
        Ok(scan) => seen.extend(scan.map(|scan| (shard.id(), scan))),
        Err(error) => tracing::warn!(shard = %shard.id(), %error, "cannot scan a shard for deleted data; trying again"),
    }
}

/// Moves the horizon of an idle shard beyond the expiry that its last scan has found. Returns false if that is not due.
async fn trim_expired(host: &Host, shard: &Shard, last: Option<GarbageScan>) -> bool {
    let Some(GarbageScan { horizon, expiry_ms: Some(expiry_ms) }) = last else { return false };
    let deadline = host.member.clock().now() + TRIM_TIMEOUT;
    if shard.state().horizon != horizon || !shard.pass_expiry(expiry_ms, deadline).await {
        return false;
    }

    let directory = host.member.directory();
    history::maintain(host, &directory, shard, deadline).await;
    true
}

/// Whether there may be new garbage since the last scan of the shard. Versions after the horizon are never garbage.
fn is_due(shard: &Shard, seen: Option<Timestamp>) -> bool {
    let state = shard.state();
    if state.written.began_after(state.horizon) {
        return false;
    }

    let Some(seen) = seen else { return state.horizon > Timestamp::ZERO };
    // No more garbage appears once the horizon has reached the last write.
    let at_rest = state.horizon >= state.last_timestamp;
    state.horizon > seen && (at_rest || state.horizon.millis() >= seen.millis() + HORIZON_MOVED_MS)
}

/// The garbage that makes a shard of this size worth a compaction, in bytes.
fn garbage_needed(bytes: u64) -> u64 {
    GARBAGE_BYTES_MIN.max(bytes / GARBAGE_PART)
}

/// Returns `None` if the compaction must wait for free disk space. The shard then stays due.
async fn scan_and_compact(host: &Arc<Host>, shard: &Shard) -> Result<Option<GarbageScan>> {
    let state = shard.state();
    let horizon = state.horizon;
    let mut bytes: u64 = 0;
    let mut garbage: u64 = 0;
    let mut expiring = ExpiringBytes::default();
    let mut from = Some(state.start.clone());
    while let Some(start) = from {
        let engine = host.member.engine().clone();
        let end = state.end.clone();
        let step = move || {
            let part = Survey::with_expiring(&*engine, &start, &end, horizon, STEP_VERSIONS, &mut expiring);
            part.map(|part| (part, expiring))
        };
        let (part, extended) =
            spawn_blocking(step).await.map_err(|_| Error::internal("looking for garbage was cancelled"))??;
        expiring = extended;
        bytes += part.bytes;
        garbage += part.garbage_bytes;
        from = part.next;
        sleep(STEP_PAUSE).await;
    }

    if garbage < garbage_needed(bytes) {
        return Ok(Some(GarbageScan { horizon, expiry_ms: expiring.reached_ms(garbage_needed(bytes) - garbage) }));
    }
    let scan = GarbageScan { horizon, expiry_ms: expiring.reached_ms(garbage_needed(bytes - garbage)) };

    // A compaction writes new files before it removes old ones, so it needs free disk space.
    let space = host.fitness.space();
    let (free, reserve) = space.free_and_reserve();
    if space.level() != FreeSpace::Enough && free < (bytes - garbage).saturating_add(reserve / 4) {
        return Ok(None);
    }

    tracing::info!(shard = %shard.id(), bytes, garbage, "compacting");
    let began = host.member.clock().now();
    let engine = host.member.engine().clone();
    let start = state.start.clone();
    let end = state.end.clone();
    spawn_blocking(move || engine.compact(&start, &end))
        .await
        .map_err(|_| Error::internal("a compaction was cancelled"))??;
    ::metrics::counter!(metrics::SHARDS_COMPACTED).increment(1);

    sleep((host.member.clock().now() - began) * PAUSE_FACTOR).await;
    Ok(Some(scan))
}
