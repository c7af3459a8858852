//! Decides when the log writer writes a batch: at once, or after a short delay that lets other groups join the batch.
//!
//! A sync costs about as much for eight groups as for one, and so do the messages between the nodes before and after
//! it. Under load, the groups of a node append at different times, so that nearly every sync would carry one group
//! alone. If a batch waits for the other groups instead, all of them are acknowledged together. Their clients then send
//! their next writes together, and the groups stay in step without further waiting.
//!
//! The delay must not slow down a lone writer. So it depends on the average number of writes per append
//! ([`WritesPerAppend`]). If appends contain several writes, these writes have waited for the previous sync anyway, so
//! the delay may grow with their number. With one write per append there is no delay, and a lone writer waits for the
//! sync only. The delay also ends as soon as every group of the last two batches has queued an operation, so a single
//! busy group never waits.
//!
//! Measured on two cores with 8 groups and 64 writers, compared with no delay: one sixth more writes per second, a
//! little more than half the p99 latency, and two fifths more writes per CPU-second.

use std::collections::HashSet;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use trivet_base::runtime::Instant;
use trivet_base::types::ShardId;

/// Upper limit of the delay. The delay is counted from the start of the previous batch.
const INTERVAL_MAX: Duration = Duration::from_micros(2_500);
/// Delay for each write beyond the first in an average append, also counted from the start of the previous batch.
const INTERVAL_PER_WRITE: Duration = Duration::from_micros(400);
/// The value 1 in the fixed-point representation of the average number of writes per append.
const UNIT: u32 = 256;
/// Weight of one append in the average: 1 / 2^`WEIGHT`.
const WEIGHT: u32 = 4;
/// Each batch lowers the average by 1 / 2^`FADING`, so that the delay ends when this node leads no busy group any more.
const FADING: u32 = 7;

/// Moving average of the writes per append, over the appends of this node's leaders.
#[derive(Debug, Default)]
pub(super) struct WritesPerAppend(AtomicU32);

impl WritesPerAppend {
    /// Adds an append with this number of writes to the average. If two calls are concurrent, one may be lost, which
    /// does no harm to an average.
    pub(super) fn note(&self, writes: usize) {
        let writes = u32::try_from(writes).unwrap_or(u32::MAX / UNIT).min(u32::MAX / UNIT / 2) * UNIT;
        let average = self.0.load(Ordering::Relaxed);
        self.0.store(average - (average >> WEIGHT) + (writes >> WEIGHT), Ordering::Relaxed);
    }

    fn fade(&self) {
        let average = self.0.load(Ordering::Relaxed);
        self.0.store(average - (average >> FADING), Ordering::Relaxed);
    }

    fn interval(&self) -> Duration {
        let beyond_one = self.0.load(Ordering::Relaxed).saturating_sub(UNIT);
        (INTERVAL_PER_WRITE * beyond_one / UNIT).min(INTERVAL_MAX)
    }
}

/// Decides how long the next batch waits.
#[derive(Debug)]
pub(super) struct BatchPacer {
    /// Time at which the last batch was taken.
    last: Instant,
    /// Groups with operations in the last two batches.
    groups: [HashSet<ShardId>; 2],
}

impl BatchPacer {
    /// The state before the first batch.
    pub(super) fn new(now: Instant) -> BatchPacer {
        BatchPacer { last: now, groups: Default::default() }
    }

    /// Latest time at which the next batch must be written. `None` if it must not wait at all.
    pub(super) fn due(&self, writes_per_append: &WritesPerAppend) -> Option<Instant> {
        let interval = writes_per_append.interval();
        (!interval.is_zero()).then(|| self.last + interval)
    }

    /// The groups that will probably append soon: those of the last two batches, without those already `present`.
    pub(super) fn expected(&self, present: impl Iterator<Item = ShardId>) -> HashSet<ShardId> {
        let mut expected: HashSet<ShardId> = self.groups.iter().flatten().copied().collect();
        for group in present {
            expected.remove(&group);
        }
        expected
    }

    /// Records that the log writer has taken a batch with operations of these groups.
    pub(super) fn took(
        &mut self,
        groups: impl Iterator<Item = ShardId>,
        now: Instant,
        writes_per_append: &WritesPerAppend,
    ) {
        self.last = now;
        self.groups.swap(0, 1);
        self.groups[0].clear();
        self.groups[0].extend(groups);
        writes_per_append.fade();
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    fn groups(ids: &[u64]) -> impl Iterator<Item = ShardId> {
        ids.iter().copied().map(ShardId)
    }

    #[test]
    fn a_single_writer_is_never_delayed_for_batching() {
        let writes_per_append = WritesPerAppend::default();
        let now = Clock::system().now();
        assert_eq!(BatchPacer::new(now).due(&writes_per_append), None);
        for _ in 0..1_000 {
            writes_per_append.note(1);
        }
        assert_eq!(BatchPacer::new(now).due(&writes_per_append), None);
    }

    #[test]
    fn the_log_writer_delays_batches_only_under_load_and_up_to_a_limit() {
        let writes_per_append = WritesPerAppend::default();
        let now = Clock::system().now();
        let mut pace = BatchPacer::new(now);
        let mut before = Duration::ZERO;
        for writes in [2, 4, 6] {
            (0..200).for_each(|_| writes_per_append.note(writes));
            let wait = pace.due(&writes_per_append).expect("a wait") - now;
            assert!(wait > before, "{writes} writes: {wait:?} is no longer than {before:?}");
            before = wait;
        }
        (0..200).for_each(|_| writes_per_append.note(usize::MAX));
        assert_eq!(pace.due(&writes_per_append), Some(now + INTERVAL_MAX));
        (0..3_000).for_each(|_| pace.took(groups(&[1]), now, &writes_per_append));
        assert_eq!(pace.due(&writes_per_append), None);
    }

    #[test]
    fn a_log_batch_waits_for_the_raft_groups_of_the_last_two_batches() {
        let writes_per_append = WritesPerAppend::default();
        let now = Clock::system().now();
        let mut pace = BatchPacer::new(now);
        assert!(pace.expected(groups(&[1])).is_empty());
        pace.took(groups(&[1, 2]), now, &writes_per_append);
        pace.took(groups(&[3, 3]), now, &writes_per_append);
        assert_eq!(pace.expected(groups(&[3])), groups(&[1, 2]).collect());
        pace.took(groups(&[4]), now, &writes_per_append);
        assert_eq!(pace.expected(groups(&[4])), groups(&[3]).collect());
    }
}
