//! Passes the values of the live keys to the parts of the node.
//!
//! The log belongs to the process, so the parent module sets its level. A stopping node reads its two timers itself.

use std::sync::atomic::Ordering;
use std::time::Duration;

use trivet_node::views::ScrubOptions;
use trivet_node::{Node, Sizes};

use crate::config::{Config, Split};

/// Makes the node use a configuration. A part whose values stay the same is not disturbed. The configuration is
/// not final until the node has read the settings of the cluster.
pub fn apply(config: &Config, is_final: bool, node: &Node) {
    let tuning = node.tuning();
    tuning.replace_lost_after.set(Duration::from_millis(config.timers.replace_lost_ms));
    tuning.sizes.set(sizes(config));

    // The configuration limits the next three values, so they fit.
    tuning.moves_max.set(Some(config.balance.moves_max as usize));
    tuning.calls_max.store(config.overload.calls_max as usize, Ordering::Relaxed);
    node.member().peers().snapshot_rate.set(config.balance.snapshot_mb_per_second << 20);

    node.views().scrub.set(scrub(config));
    // Turning the checks off erases the record of damage, which the settings of the cluster may still need.
    if is_final || config.checks.replicas_percent > 0 {
        node.checks().set_options(config.checks.replicas());
    }

    node.canaries().set_interval(Duration::from_millis(config.checks.canary_every_ms));
    node.monitor().set_slow_ms(config.log.slow_ms);
    node.monitor().set_sample_one_in(config.trace.sample_one_in);
}

/// The limits for splits, merges and carriers.
pub fn sizes(config: &Config) -> Sizes {
    let split = &config.split;
    // The configuration limits `split.mb`, so the shift cannot overflow.
    Sizes {
        split_bytes: split.mb << 20,
        split_load: split.requests_per_second,
        // By default, a shard is also split if it needs much processor time. If the operator has set a limit of
        // requests per second, only that limit counts.
        split_for_work: split.requests_per_second == Split::default().requests_per_second,
        merge_after: Duration::from_millis(split.merge_after_ms),
        gather_after: Some(Duration::from_millis(config.carriers.gather_after_ms)).filter(|after| !after.is_zero()),
        ..Sizes::default()
    }
}

/// The options of the automatic verification of views.
pub fn scrub(config: &Config) -> ScrubOptions {
    ScrubOptions {
        // The configuration limits this value, so it fits.
        percent: u32::try_from(config.views.scrub_percent).unwrap_or(u32::MAX),
        every: Duration::from_millis(config.views.scrub_every_ms),
    }
}
