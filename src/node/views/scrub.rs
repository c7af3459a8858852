//! Compares views with their sources automatically, slowly and continuously, and repairs the rows that differ.
//!
//! Guarantee: a row of a view that does not match the sources, for whatever reason, is found, reported (an error in the
//! log and a counter) and repaired within [`ScrubOptions::every`] plus the duration of a comparison. A node compares
//! the view shards that it leads: one view at a time, and all shards of the view together, so that it reads the sources
//! once for all of them. Comparisons use at most [`ScrubOptions::percent`] of one thread's time, and less on a busy
//! machine.
//!
//! A comparison must end before the sources trim the history that it reads. If it is too slow for that, the next
//! comparison gets twice the share of the time, up to [`SHARE_MAX`]. Successful comparisons lower the share again.
//!
//! Views that are paused or being built are not compared. If a comparison could not repair a row because the row has
//! changed meanwhile, the next comparison starts soon ([`AGAIN_AFTER`]).

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use trivet_base::catalog::TableEntry;
use trivet_base::runtime::{Instant, Live, random_u64, sleep};
use trivet_base::types::{Reason, Result, ShardId, TableId};
use trivet_shard::Shard;

use super::metrics;
use super::time_share::TimeShare;
use super::verify::{Comparison, OnDifference, ViewCheck};
use crate::membership::Member;

/// Interval at which the node checks which comparisons are due.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Pause after a comparison that failed or left rows unrepaired.
const AGAIN_AFTER: Duration = Duration::from_secs(5);
/// Maximum share of one thread's time, in percent.
const SHARE_MAX: u32 = 50;

/// Options of automatic comparisons.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ScrubOptions {
    /// Share of one thread's time, in percent; 0 turns comparisons off.
    pub percent: u32,
    /// Time from the end of a comparison to the start of the next one.
    pub every: Duration,
}

impl Default for ScrubOptions {
    fn default() -> ScrubOptions {
        ScrubOptions { percent: 5, every: Duration::from_secs(600) }
    }
}

/// Compares views until the node stops. New options cancel the current comparison and begin a new schedule.
pub async fn run(comparison: Arc<Comparison>, options: Live<ScrubOptions>) {
    let rounds = options.restart_on_change(|options| scrub_views(&comparison, options));
    comparison.member.life().run_until_stopping(rounds).await;
}

async fn scrub_views(comparison: &Comparison, options: ScrubOptions) {
    if options.percent == 0 {
        return;
    }

    let member = &comparison.member;
    let mut due: HashMap<ShardId, Instant> = HashMap::new();
    let mut shares: HashMap<TableId, u32> = HashMap::new();
    loop {
        sleep(CHECK_INTERVAL).await;
        let directory = member.directory();
        let views: Vec<(Arc<TableEntry>, Vec<Arc<Shard>>)> =
            directory.tables().filter_map(|entry| led_shards(member, entry)).collect();
        due.retain(|id, _| views.iter().any(|(_, shards)| shards.iter().any(|shard| shard.id() == *id)));
        shares.retain(|id, _| views.iter().any(|(entry, _)| entry.descriptor.id == *id));

        for (entry, shards) in views {
            let now = member.clock().now();
            let mut first = |shard: &Arc<Shard>| *due.entry(shard.id()).or_insert_with(|| now + part_of(options.every));
            // If one shard is due, compare all of them, because they share one reading of the sources.
            if !shards.iter().map(&mut first).any(|due| due <= now) {
                continue;
            }

            let percent = shares.get(&entry.descriptor.id).copied().unwrap_or(options.percent);
            let share = TimeShare::background(member.clock(), percent);
            let compared = comparison.verify_shards(&entry, &shards, OnDifference::Repair, share).await;
            let compared = compared.map(|checks| checks.all);

            let now = member.clock().now();
            let next = now + time_until_next(&entry, &compared, options.every);
            shares.insert(entry.descriptor.id, next_share(percent, options.percent, &compared));
            due.extend(shards.iter().map(|shard| (shard.id(), next)));
        }
    }
}

/// The shards of a view that this node has to compare; `None` if there are none.
fn led_shards(member: &Member, entry: &Arc<TableEntry>) -> Option<(Arc<TableEntry>, Vec<Arc<Shard>>)> {
    entry.descriptor.view.as_ref().filter(|view| view.ready && view.is_maintained())?;
    let replicas = entry.shards.iter().filter_map(|shard| member.replicas().get(shard.id));
    let shards: Vec<Arc<Shard>> = replicas.filter(|replica| replica.is_leader()).collect();
    (!shards.is_empty()).then(|| (entry.clone(), shards))
}

/// Returns the percentage for the next comparison of a view. `percent` is that of the last comparison. The percentage
/// doubles if the sources trimmed their history before the comparison was done, and returns to `configured` in small
/// steps while comparisons succeed.
fn next_share(percent: u32, configured: u32, compared: &Result<ViewCheck>) -> u32 {
    match compared {
        Ok(_) => (percent - percent.div_ceil(10)).max(configured),
        Err(error) if error.reason == Reason::HistoryTrimmed => (percent * 2).clamp(1, SHARE_MAX.max(configured)),
        Err(_) => percent,
    }
}

/// Returns `every`, capped at `AGAIN_AFTER` if the comparison failed or differences may remain.
fn time_until_next(entry: &TableEntry, compared: &Result<ViewCheck>, every: Duration) -> Duration {
    let view = &entry.descriptor.name;
    match compared {
        Ok(check) => {
            ::metrics::counter!(metrics::VIEW_SCRUBS).increment(1);
            // The repair of a step changes the inputs of later steps.
            let may_spread = check.repaired > 0 && entry.descriptor.has_cuts();
            if may_spread || check.repaired < check.differing() { AGAIN_AFTER.min(every) } else { every }
        }
        Err(error) => {
            // Shards may have been split, moved or led by another node meanwhile. The next comparison uses the current
            // ones.
            tracing::debug!(view, %error, "a view could not be compared; trying again soon");
            AGAIN_AFTER.min(every)
        }
    }
}

/// A random part of a duration, so that not all nodes compare all views at once.
fn part_of(time: Duration) -> Duration {
    time * u32::try_from(random_u64() % 1_000).unwrap_or(0) / 1_000
}

#[cfg(test)]
mod tests {
    use trivet_base::types::Error;

    use super::*;

    #[test]
    fn after_a_view_comparison_was_too_slow_the_next_one_gets_more_processor_time() {
        let late = Err(Error::new(Reason::HistoryTrimmed, "too late"));
        assert_eq!(next_share(5, 5, &late), 10);
        assert_eq!(next_share(SHARE_MAX, 5, &late), SHARE_MAX);
        assert_eq!(next_share(10, 5, &Err(Error::new(Reason::NotReady, "an election"))), 10);
        let done = Ok(ViewCheck::default());
        let mut share = SHARE_MAX;
        for _ in 0..30 {
            share = next_share(share, 5, &done);
        }
        assert_eq!(share, 5);
    }
}
