//! Applies the memory budget to the caches of this process, and shows their sizes as metrics.

use metrics::{Unit, describe_gauge, gauge};
use trivet_storage::budget;

use super::config::Config;
use super::config::memory::{self, SHARES};

/// The value of `memory_mb`, in bytes.
pub const BUDGET_BYTES: &str = "trivet_memory_budget_bytes";
/// The limit of each share.
pub const LIMIT_BYTES: &str = "trivet_memory_limit_bytes";
/// The used part of each share.
pub const USED_BYTES: &str = "trivet_memory_used_bytes";

/// Registers the metrics with their descriptions.
pub fn describe() {
    describe_gauge!(BUDGET_BYTES, Unit::Bytes, "The memory budget of the node, memory_mb");
    describe_gauge!(LIMIT_BYTES, Unit::Bytes, "Memory that all caches of one kind may hold together");
    describe_gauge!(USED_BYTES, Unit::Bytes, "Memory that all caches of one kind hold together");
    show();
}

/// Sets the limits. Call it before the node starts.
pub fn apply(config: &Config) {
    let budget_mb = memory::budget_mb(config, memory::available());
    for ((share, _), size_mb) in SHARES.iter().zip(memory::shares_mb(config, budget_mb)) {
        share.set_limit((size_mb as usize) << 20);
    }
    budget::set_calls_percent(memory::calls_percent(budget_mb));

    gauge!(BUDGET_BYTES).set((budget_mb << 20) as f64);
    show();
}

/// Shrinks the caches that were locked during the last eviction, and updates the metrics.
pub fn maintain() {
    SHARES.iter().for_each(|(share, _)| share.evict());
    show();
}

fn show() {
    for (share, _) in &SHARES {
        gauge!(LIMIT_BYTES, "share" => share.name()).set(share.limit() as f64);
        gauge!(USED_BYTES, "share" => share.name()).set(share.used() as f64);
    }
}
