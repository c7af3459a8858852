//! Rewrites the whole store once a day, so that its files keep no replaced or deleted value for longer.
//!
//! RocksDB's periodic compaction gives no such bound. It neither flushes the memtables nor clears the write-ahead log,
//! and it keeps an old version until the newer one has reached the same level. This task takes its place, and so
//! rewrites about the same number of bytes. It compacts a few shards at a time, and pauses as `sweeper` does.
//!
//! A rewrite that a restart interrupts begins again.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use trivet_base::limits::FreeSpace;
use trivet_base::runtime::{sleep, spawn_blocking};
use trivet_base::types::{Error, Result, TableId};
use trivet_storage::{self as storage, Batch, Engine};

use super::hosting::Host;
use super::metrics;
use super::sweeper::PAUSE_FACTOR;
use crate::membership::records;

const HOUR_MS: u64 = 3_600_000;
/// Time between the starts of two rewrites.
const EVERY_MS: u64 = 24 * HOUR_MS;
/// The node's id selects one of this many hours for its first rewrite, so that the nodes do not all work at once.
const FIRST_HOURS: u64 = 8;
/// Interval between two looks at the clock, or at the free disk space.
const CHECK_INTERVAL: Duration = Duration::from_secs(10);
/// Pause after a rewrite has failed.
const RETRY_PAUSE: Duration = Duration::from_secs(600);
/// A compaction takes further shards until it has this many bytes. Small shards share files, and each compaction
/// rewrites all files that it touches.
const PIECE_BYTES: u64 = 256 << 20;
/// The name of the node's record with the [`Schedule`].
const RECORD: &str = "rewrite";

/// The times of this node's rewrites, in milliseconds since 1970.
#[derive(Clone, Copy, Serialize, Deserialize)]
struct Schedule {
    /// The start of the last complete rewrite; 0 if there was none.
    last_ms: u64,
    next_ms: u64,
}

impl Schedule {
    fn is_due(&self, now_ms: u64) -> bool {
        // After a correction of the clock, the next rewrite may lie far in the future.
        now_ms >= self.next_ms || self.next_ms - now_ms > EVERY_MS + HOUR_MS
    }
}

/// Rewrites the store every day, until the node stops.
pub async fn run(host: Arc<Host>) {
    let work = async {
        loop {
            sleep(CHECK_INTERVAL).await;
            if let Err(error) = rewrite_when_due(&host).await {
                tracing::warn!(%error, "cannot rewrite the store, so its files keep deleted data; trying again");
                sleep(RETRY_PAUSE).await;
            }
        }
    };
    host.member.life().run_until_stopping(work).await;
}

async fn rewrite_when_due(host: &Host) -> Result<()> {
    let clock = host.member.clock();
    let schedule = match records::load(&**host.member.engine(), RECORD)? {
        Some(schedule) => schedule,
        None => {
            let next_ms = clock.wall_ms() + EVERY_MS - host.member.id().0 % FIRST_HOURS * HOUR_MS;
            store(host, Schedule { last_ms: 0, next_ms })?
        }
    };
    ::metrics::gauge!(metrics::STORE_REWRITTEN).set((schedule.last_ms / 1_000) as f64);

    while !schedule.is_due(clock.wall_ms()) {
        sleep(CHECK_INTERVAL).await;
    }

    let last_ms = clock.wall_ms();
    tracing::info!("rewriting the store to remove deleted data from its files");
    rewrite_data(host).await?;
    while !blocking(host, |engine| engine.rewrite_logs()).await? {
        sleep(RETRY_PAUSE).await;
    }
    store(host, Schedule { last_ms, next_ms: last_ms + EVERY_MS }).map(drop)
}

fn store(host: &Host, schedule: Schedule) -> Result<Schedule> {
    let mut batch = Batch::new();
    records::put(&mut batch, RECORD, &schedule);
    host.member.engine().write(batch)?;
    Ok(schedule)
}

/// Compacts the keys of all tables, also those that belong to no replica any more.
async fn rewrite_data(host: &Host) -> Result<()> {
    let mut ends: Vec<Bytes> = host.replicas().of_tables().iter().map(|shard| shard.state().end.clone()).collect();
    let last = Bytes::copy_from_slice(&TableId::RESERVED.to_be_bytes());
    ends.push(last.clone());
    ends.sort();
    ends.dedup();

    let mut start = Bytes::new();
    for end in ends {
        let (from, to) = (start.clone(), end.clone());
        let bytes = blocking(host, move |engine| engine.bytes_in(&from, &to)).await?;
        if bytes >= PIECE_BYTES || end == last {
            compact(host, std::mem::replace(&mut start, end.clone()), end, bytes).await?;
        }
    }
    Ok(())
}

/// Compacts a range of this size, as soon as the disk has space for the new files.
async fn compact(host: &Host, start: Bytes, end: Bytes, bytes: u64) -> Result<()> {
    let space = host.fitness.space();
    let has_space = || {
        let (free, reserve) = space.free_and_reserve();
        space.level() == FreeSpace::Enough && free >= bytes.saturating_add(reserve)
    };
    while !has_space() {
        sleep(CHECK_INTERVAL).await;
    }

    let began = host.member.clock().now();
    blocking(host, move |engine| engine.compact(&start, &end)).await?;
    sleep((host.member.clock().now() - began) * PAUSE_FACTOR).await;
    Ok(())
}

async fn blocking<T: Send + 'static>(
    host: &Host,
    work: impl FnOnce(&dyn Engine) -> storage::Result<T> + Send + 'static,
) -> Result<T> {
    let engine = host.member.engine().clone();
    let done = spawn_blocking(move || work(&*engine)).await;
    Ok(done.map_err(|_| Error::internal("rewriting the store was cancelled"))??)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rewrite_is_due_at_its_time_and_after_the_clock_went_far_back() {
        let last_ms = 100 * EVERY_MS;
        let schedule = Schedule { last_ms, next_ms: last_ms + EVERY_MS };
        let times = [last_ms - 2 * HOUR_MS, last_ms - 1_000, schedule.next_ms - 1, schedule.next_ms];
        assert_eq!(times.map(|now_ms| schedule.is_due(now_ms)), [true, false, false, true]);
    }
}
