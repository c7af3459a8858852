//! Frees the disk space of dropped tables and of replicas that have moved away.
//!
//! When the reconciler removes a replica, storage deletes the files that contain only this replica's data. The rest of
//! the data shares files with other replicas, or is still in the write-ahead log. It takes up disk space until storage
//! rewrites these files, which never happens on an idle node. So this task makes storage rewrite them soon after a
//! replica was removed. It also does this when the node starts, because a crash may have interrupted the work. If
//! storage cannot rewrite the files yet, because the disk is too full or a reader still uses the data, the task
//! retries.
//!
//! Low disk space does not start this task. At that time only the write-ahead log could be freed. New writes would use
//! up its space, and too little would be left for the next compaction.

use std::sync::Arc;
use std::time::Duration;

use trivet_base::limits::FreeSpace;
use trivet_base::runtime::{Backoff, sleep, spawn_blocking, timeout};
use trivet_base::types::{Error, Result};
use trivet_shard::unowned;

use super::hosting::Host;

/// Delay between the removal of a replica and the rewriting of files. The shards of a dropped table are removed within
/// this time, so one rewrite handles all of them.
const GATHER: Duration = Duration::from_secs(1);
/// Longest wait before the first retry; it doubles each time.
const RETRY_MIN: Duration = Duration::from_secs(2);
/// Longest wait between retries.
const RETRY_MAX: Duration = Duration::from_secs(300);

/// Reclaims disk space after replicas were removed, until the node stops.
pub async fn run(host: Arc<Host>) {
    let work = async {
        loop {
            sleep(GATHER).await;
            let mut backoff = Backoff::new(RETRY_MIN, RETRY_MAX);
            while !is_done(&host).await {
                // Another removed replica ends the wait early.
                let _ = timeout(backoff.next(), host.garbage.notified()).await;
            }
            host.garbage.notified().await;
        }
    };
    host.member.life().run_until_stopping(work).await;
}

/// Reclaims disk space. Returns whether nothing is left to reclaim at present.
async fn is_done(host: &Arc<Host>) -> bool {
    match reclaim(host).await {
        Ok(done) => done,
        Err(error) => {
            tracing::warn!(%error, "cannot reclaim the disk space of deleted data yet");
            false
        }
    }
}

async fn reclaim(host: &Arc<Host>) -> Result<bool> {
    let engine = host.member.engine().clone();
    let urgent = host.fitness.space().level() != FreeSpace::Enough;
    let work = move || engine.reclaim(&unowned(&*engine)?, urgent);
    Ok(spawn_blocking(work).await.map_err(|_| Error::internal("reclaiming disk space was cancelled"))??)
}
