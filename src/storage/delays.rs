//! Remembers when the disk was slow, to report a slow disk and to explain slow writes. Also measures its usual speed.

use std::collections::VecDeque;
use std::time::Duration;

use trivet_base::runtime::Instant;

/// A batch of the log writer is slow if writing and syncing it takes this long. A rotating disk needs a tenth of it.
const SLOW_BATCH: Duration = Duration::from_millis(100);
/// The disk is slow if it had [`SLOW_BATCHES_MIN`] slow batches within this time.
const WINDOW: Duration = Duration::from_secs(30);
const SLOW_BATCHES_MIN: usize = 5;
/// Number of slow batches kept. They cover at least a minute, the longest deadline of a call.
const KEPT_MAX: usize = 600;
/// Number of syncs that give the usual speed, and how many of the longest among them do not count.
const SYNCS_KEPT: usize = 8;
const SYNC_OUTLIERS: usize = 2;

/// Start and end of the latest slow batches, oldest first.
#[derive(Debug, Default)]
pub(super) struct Delays(VecDeque<(Instant, Instant)>);

impl Delays {
    /// Records a completed batch.
    pub(super) fn note(&mut self, began: Instant, ended: Instant) {
        if ended - began >= SLOW_BATCH {
            if self.0.len() == KEPT_MAX {
                self.0.pop_front();
            }
            self.0.push_back((began, ended));
        }
    }

    /// The part of the `last` time before `now` that slow batches took. `outstanding` is the start of the current
    /// batch.
    pub(super) fn within(&self, last: Duration, now: Instant, outstanding: Option<Instant>) -> Duration {
        let current = outstanding.filter(|began| now - *began >= SLOW_BATCH).map(|began| (began, now));
        let batches = self.recent(last, now).chain(current);
        batches.map(|(began, ended)| (now - began).min(last).saturating_sub(now - ended)).sum::<Duration>().min(last)
    }

    /// A sentence if the disk is slow.
    pub(super) fn problem(&self, now: Instant) -> Option<String> {
        let count = self.recent(WINDOW, now).count();
        let longest = self.recent(WINDOW, now).map(|(began, ended)| ended - began).max()?.as_millis();
        let window = WINDOW.as_secs();
        let slow = SLOW_BATCH.as_millis();
        (count >= SLOW_BATCHES_MIN).then(|| {
            format!("the disk is slow: {count} writes in the last {window} s took over {slow} ms, up to {longest} ms")
        })
    }

    fn recent(&self, last: Duration, now: Instant) -> impl Iterator<Item = (Instant, Instant)> {
        self.0.iter().rev().copied().take_while(move |(_, ended)| now - *ended < last)
    }
}

/// The ends and durations of the latest syncs, oldest first.
#[derive(Debug, Default)]
pub(super) struct SyncTimes(VecDeque<(Instant, Duration)>);

impl SyncTimes {
    /// Records a completed sync.
    pub(super) fn note(&mut self, ended: Instant, took: Duration) {
        if self.0.len() == SYNCS_KEPT {
            self.0.pop_front();
        }
        self.0.push_back((ended, took));
    }

    /// The mean duration of the syncs within [`WINDOW`], without the outliers. `None` if there are too few.
    pub(super) fn usual(&self, now: Instant) -> Option<Duration> {
        let recent = self.0.iter().filter(|(ended, _)| now - *ended < WINDOW);
        let mut times: Vec<Duration> = recent.map(|&(_, took)| took).collect();
        times.sort_unstable();
        times.truncate(times.len().saturating_sub(SYNC_OUTLIERS));
        times.iter().sum::<Duration>().checked_div(times.len() as u32)
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    #[test]
    fn the_usual_sync_time_ignores_two_outliers_and_old_syncs() {
        let now = Clock::system().now();
        let ms = Duration::from_millis;
        let mut times = SyncTimes::default();
        let mut after = |syncs: &[u64]| {
            syncs.iter().for_each(|&took| times.note(now, ms(took)));
            times.usual(now)
        };
        assert_eq!(after(&[4, 4]), None);
        assert_eq!(after(&[4, 4, 4, 4, 400, 400]), Some(ms(4)));
        assert_eq!(after(&[400]), Some(ms(70)));
        assert_eq!(after(&[4; 6]), Some(ms(4)));
        assert_eq!(times.usual(now + WINDOW), None);
    }

    #[test]
    fn only_recent_slow_batches_count() {
        let start = Clock::system().now();
        let ms = Duration::from_millis;
        let at = |time| start + ms(time);
        let mut delays = Delays::default();
        for second in [0, 1_000, 2_000, 3_000, 4_000] {
            assert_eq!(delays.problem(at(second)), None);
            delays.note(at(second), at(second + 200));
            delays.note(at(second + 500), at(second + 599));
        }
        let sentence = "the disk is slow: 5 writes in the last 30 s took over 100 ms, up to 200 ms";
        assert_eq!(delays.problem(at(30_199)).as_deref(), Some(sentence));
        assert_eq!(delays.problem(at(30_200)), None);
        assert_eq!(delays.within(ms(1_850), at(5_000), Some(at(4_950))), ms(250));
        assert_eq!(delays.within(ms(500), at(5_000), Some(at(4_700))), ms(300));
    }
}
