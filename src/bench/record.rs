//! Records the outcome and latency of each operation in a histogram and a few counters. The caller passes in the
//! latency, so recording does not read the clock.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use hdrhistogram::Histogram;

use super::workload::Kind;

/// Maximum latency that is recorded, in microseconds. Longer ones count as this value; no deadline is that long.
pub(super) const LATENCY_US_MAX: u64 = 3_600_000_000;
/// Significant digits of a recorded latency: an error of 0.1 %.
const LATENCY_DIGITS: u8 = 3;
/// The reason under which the report lists the operations that the benchmark could not start in time.
const NOT_STARTED: &str = "NOT_STARTED";

/// Outcome of an operation that was answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Done {
    /// The operation took effect, or the read returned.
    Effect,
    /// The condition did not hold, because another client had changed the key.
    Conflict,
}

/// Reason why an operation failed.
pub type FailureReason = Cow<'static, str>;

/// Which ends of an operation lie inside the measured window.
#[derive(Clone, Copy, Debug)]
pub struct InWindow {
    /// The operation started, or was due to start, inside the window. Only then is its latency recorded.
    pub begun: bool,
    /// The operation was answered inside the window. Only then does it count towards the rate.
    pub ended: bool,
}

impl InWindow {
    /// The whole operation lies inside the window.
    pub const WHOLE: InWindow = InWindow { begun: true, ended: true };
}

/// Figures recorded by the workers of one thread.
#[derive(Debug, Default)]
pub struct Recorder {
    kinds: BTreeMap<Kind, OperationTally>,
    errors: BTreeMap<FailureReason, u64>,
}

#[derive(Debug)]
struct OperationTally {
    latency_us: Histogram<u64>,
    /// Operations answered inside the measured window.
    in_window: u64,
    conflicts: u64,
}

impl Default for OperationTally {
    fn default() -> OperationTally {
        let latency_us = Histogram::new_with_bounds(1, LATENCY_US_MAX, LATENCY_DIGITS).expect("the bounds are valid");
        OperationTally { latency_us, in_window: 0, conflicts: 0 }
    }
}

impl Recorder {
    /// Records an operation.
    pub fn note(&mut self, kind: Kind, latency: Duration, result: Result<Done, FailureReason>, in_window: InWindow) {
        let InWindow { begun, ended } = in_window;
        match result {
            Ok(done) => {
                let notes = self.kinds.entry(kind).or_default();
                if begun {
                    notes.latency_us.saturating_record(latency.as_micros() as u64);
                }
                notes.in_window += u64::from(ended);
                notes.conflicts += u64::from(ended && done == Done::Conflict);
            }
            Err(reason) if begun || ended => *self.errors.entry(reason).or_default() += 1,
            Err(_) => {}
        }
    }

    /// Records operations that were due in the window, but were never started. They count as failed.
    pub fn note_not_started(&mut self, count: u64) {
        if count > 0 {
            *self.errors.entry(NOT_STARTED.into()).or_default() += count;
        }
    }

    /// Adds the figures of another recorder.
    pub fn merge(&mut self, other: &Recorder) {
        for (kind, notes) in &other.kinds {
            let own = self.kinds.entry(*kind).or_default();
            own.latency_us.add(&notes.latency_us).expect("all histograms have the same bounds");
            own.in_window += notes.in_window;
            own.conflicts += notes.conflicts;
        }

        for (reason, count) in &other.errors {
            *self.errors.entry(reason.clone()).or_default() += count;
        }
    }

    /// The figures for a window of this length: for each kind of operation, and for all operations together.
    pub fn figures(&self, window: Duration) -> (BTreeMap<&'static str, OperationFigures>, OperationFigures) {
        let mut all = OperationTally::default();
        let mut by_kind = BTreeMap::new();
        for (kind, notes) in &self.kinds {
            by_kind.insert(kind.name(), notes.figures(window));
            all.latency_us.add(&notes.latency_us).expect("all histograms have the same bounds");
            all.in_window += notes.in_window;
            all.conflicts += notes.conflicts;
        }

        (by_kind, all.figures(window))
    }

    /// Number of failed operations by reason.
    pub fn errors(&self) -> BTreeMap<String, u64> {
        self.errors.iter().map(|(reason, count)| (reason.to_string(), *count)).collect()
    }
}

/// Figures of one kind of operation.
#[derive(Clone, Copy, Debug, Default, PartialEq, serde::Serialize)]
pub struct OperationFigures {
    /// Operations answered inside the window.
    pub ops: u64,
    /// Operations per second.
    pub ops_per_s: f64,
    /// Operations whose condition did not hold; they are included in `ops`.
    pub conflicts: u64,
    /// Mean latency in microseconds.
    pub mean_us: f64,
    /// Median latency in microseconds.
    pub p50_us: u64,
    /// 90th percentile in microseconds.
    pub p90_us: u64,
    /// 99th percentile in microseconds.
    pub p99_us: u64,
    /// 99.9th percentile in microseconds.
    pub p99_9_us: u64,
    /// Maximum latency in microseconds.
    pub max_us: u64,
}

impl OperationTally {
    fn figures(&self, window: Duration) -> OperationFigures {
        let at = |quantile: f64| self.latency_us.value_at_quantile(quantile);
        let seconds = window.as_secs_f64().max(f64::MIN_POSITIVE);
        OperationFigures {
            ops: self.in_window,
            ops_per_s: (self.in_window as f64 / seconds * 10.0).round() / 10.0,
            conflicts: self.conflicts,
            mean_us: (self.latency_us.mean() * 10.0).round() / 10.0,
            p50_us: at(0.5),
            p90_us: at(0.9),
            p99_us: at(0.99),
            p99_9_us: at(0.999),
            max_us: self.latency_us.max(),
        }
    }
}

/// Tracks the longest time in which no worker got an acknowledgement. It is lock-free and costs one atomic exchange per
/// operation.
#[derive(Debug, Default)]
pub struct Stall {
    /// Time of the last acknowledgement, in microseconds since the start of the run.
    last_us: AtomicU64,
    longest_us: AtomicU64,
}

impl Stall {
    /// Starts measuring stalls, and discards earlier ones. `since_start` is the current time, counted from the start of
    /// the run.
    pub fn begin(&self, since_start: Duration) {
        self.last_us.store(since_start.as_micros() as u64, Ordering::Relaxed);
        self.longest_us.store(0, Ordering::Relaxed);
    }

    /// Records an acknowledgement. `since_start` is its time, counted from the start of the run. Call this at the end
    /// of the run too, so that the time since the last acknowledgement is included.
    pub fn acknowledged(&self, since_start: Duration) {
        let now = since_start.as_micros() as u64;
        let gap = now.saturating_sub(self.last_us.fetch_max(now, Ordering::Relaxed));
        if gap > self.longest_us.load(Ordering::Relaxed) {
            self.longest_us.fetch_max(gap, Ordering::Relaxed);
        }
    }

    /// The longest time without an acknowledgement so far.
    pub fn longest(&self) -> Duration {
        Duration::from_micros(self.longest_us.load(Ordering::Relaxed))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bench_latencies_include_calls_that_end_after_the_window_but_throughput_does_not() {
        let mut recorder = Recorder::default();
        let ms = Duration::from_millis;
        for latency in 1..=100 {
            recorder.note(Kind::Read, ms(latency), Ok(Done::Effect), InWindow { begun: true, ended: latency <= 50 });
        }
        recorder.note(Kind::Read, ms(9_999), Ok(Done::Effect), InWindow { begun: false, ended: false });
        recorder.note(Kind::Write, ms(1), Ok(Done::Conflict), InWindow::WHOLE);
        recorder.note(Kind::Write, ms(1), Ok(Done::Conflict), InWindow { begun: false, ended: false });
        recorder.note(Kind::Write, ms(1), Err("NO_QUORUM".into()), InWindow::WHOLE);
        let mut merged = Recorder::default();
        merged.merge(&recorder);
        let (by_kind, all) = merged.figures(ms(2_000));
        let read = by_kind["read"];
        assert_eq!((read.ops, read.ops_per_s, read.p50_us / 1_000, read.max_us / 1_000), (50, 25.0, 50, 100));
        assert_eq!((all.ops, all.conflicts), (51, 1));
        assert_eq!(merged.errors(), BTreeMap::from([("NO_QUORUM".to_owned(), 1)]));
    }

    #[test]
    fn a_bench_stall_ends_when_any_worker_gets_an_acknowledgement() {
        let stall = Stall::default();
        let ms = Duration::from_millis;
        stall.acknowledged(ms(900));
        stall.begin(ms(1_000));
        for at in [1_010, 1_015, 1_400, 1_390, 1_410] {
            stall.acknowledged(ms(at));
        }
        assert_eq!(stall.longest(), ms(385));
        stall.acknowledged(ms(2_000));
        assert_eq!(stall.longest(), ms(590));
    }
}
