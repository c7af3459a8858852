//! Removes deleted data from the disk.
//!
//! Deleted and replaced versions stay on disk until storage compacts their files, which it does only where much is
//! *written*. A table that was emptied and then left idle would keep its deletions, and the data that they hide,
//! forever. So this task scans the shards of the node slowly, one after the other, and compacts those that contain a
//! large share of garbage. Garbage is what a compaction may drop: versions that were replaced or deleted before the
//! shard's horizon. A shard is scanned again only when its horizon has moved. After a compaction the task pauses for a
//! multiple of the time that the compaction took.
//!
//! Out of scope: dropped tables and replicas that have moved away. Their ranges are deleted as a whole (`reclaim`).

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use trivet_base::limits::FreeSpace;
use trivet_base::runtime::{sleep, spawn_blocking};
use trivet_base::types::{Error, Result, ShardId, Timestamp};
use trivet_shard::Shard;
use trivet_storage::Survey;

use super::hosting::Host;
use super::metrics;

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
const PAUSE_FACTOR: u32 = 9;

/// Scans the shards of this node, one after the other, until the node stops.
pub async fn run(host: Arc<Host>) {
    let sweep = async {
        // The horizon that each shard had at its last scan.
        let mut seen: HashMap<ShardId, Timestamp> = HashMap::new();
        loop {
            sleep(CHECK_INTERVAL).await;
            let replicas = host.replicas().of_tables();
            seen.retain(|id, _| replicas.iter().any(|shard| shard.id() == *id));

            for shard in replicas {
                if !is_due(&shard, seen.get(&shard.id()).copied()) {
                    continue;
                }
                let horizon = shard.state().horizon;
                match scan_and_compact(&host, &shard, horizon).await {
                    Ok(()) => {
                        seen.insert(shard.id(), horizon);
                    }
                    Err(error) => {
                        tracing::warn!(shard = %shard.id(), %error, "cannot scan a shard for deleted data; trying again")
                    }
                }
            }
        }
    };
    host.member.life().run_until_stopping(sweep).await;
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

async fn scan_and_compact(host: &Arc<Host>, shard: &Shard, horizon: Timestamp) -> Result<()> {
    let state = shard.state();
    let mut bytes = 0;
    let mut garbage = 0;
    let mut from = Some(state.start.clone());
    while let Some(start) = from {
        let engine = host.member.engine().clone();
        let end = state.end.clone();
        let step = move || Survey::of(&*engine, &start, &end, horizon, STEP_VERSIONS);
        let part = spawn_blocking(step).await.map_err(|_| Error::internal("looking for garbage was cancelled"))??;
        bytes += part.bytes;
        garbage += part.garbage_bytes;
        from = part.next;
        sleep(STEP_PAUSE).await;
    }

    // A compaction writes new files before it removes old ones, so it needs free disk space.
    if garbage < GARBAGE_BYTES_MIN.max(bytes / GARBAGE_PART) || host.fitness.space().level() == FreeSpace::None {
        return Ok(());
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
    Ok(())
}
