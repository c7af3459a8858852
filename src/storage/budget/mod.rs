//! The shares of a node's memory budget for copies of stored data.
//!
//! Each shard and each Raft group has caches of its own. All caches of one kind count against one [`Share`], so their
//! sum does not grow with the number of shards. The disk has everything that a cache may evict. So an eviction costs
//! reads, but never changes a result.
//!
//! The server sets the limits before it starts a node. Several nodes in one process use the same shares.

mod share;

use std::sync::atomic::{AtomicUsize, Ordering};

pub use share::{Budgeted, BudgetedGuard, Evict, Reserved, Share};

/// The recent changes of the shards that consumers follow.
pub static CHANGES: Share = Share::new("changes", 1_024 << 20);
/// The pages that searches for older changes have found.
pub static SEARCHES: Share = Share::new("searches", 64 << 20);
/// The versions that recent changes have replaced.
pub static REPLACED: Share = Share::new("replaced", 12 << 20);
/// The newest entries of the Raft logs.
pub static LOGS: Share = Share::new("logs", 256 << 20);
/// The outcomes of recent requests.
pub static OUTCOMES: Share = Share::new("outcomes", 256 << 20);
/// The groups of aggregates.
pub static GROUPS: Share = Share::new("groups", 256 << 20);
/// The next expiries in the sources of views.
pub static EXPIRIES: Share = Share::new("expiries", 128 << 20);
/// The live keys of the ranges in which scans have met many dead ones.
pub static LIVE_KEYS: Share = Share::new("live_keys", 64 << 20);
/// The rows that comparisons of views have computed.
pub static COMPARISONS: Share = Share::new("comparisons", 320 << 20);

static CALLS_PERCENT: AtomicUsize = AtomicUsize::new(100);

/// The percentage of their full size that the limits on requests and answers have.
pub fn calls_percent() -> usize {
    CALLS_PERCENT.load(Ordering::Relaxed)
}

/// Sets [`calls_percent`] for the services that start later.
pub fn set_calls_percent(percent: usize) {
    CALLS_PERCENT.store(percent, Ordering::Relaxed);
}

/// The memory that an allocation of this length takes. jemalloc rounds up to one of four sizes for each power of two.
pub fn allocated(length: usize) -> usize {
    let step = (length.next_power_of_two() / 8).max(16);
    length.next_multiple_of(step)
}
