//! Decides when each operation starts: right after the previous one (closed loop), or at a fixed rate (open loop).
//!
//! In an open loop, latency is measured from the scheduled start. So if a server stalls, the delay counts for every
//! operation that was due meanwhile (no coordinated omission). Timers fire at whole milliseconds, so up to 1 ms of the
//! latency in an open loop is caused by the benchmark itself.
//!
//! A rate that the workers cannot reach leaves a backlog, which grows with the length of the run. They work on it for a
//! limited time after the window. The rest is reported as [`LoadSchedule::not_started`].

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use trivet_base::runtime::{Clock, Instant, sleep_until};

/// How long a run lasts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Length {
    /// Until this much time has passed after the warm-up.
    Time(Duration),
    /// Until this many operations have started after the warm-up.
    Ops(u64),
}

/// Schedules the operations of all workers.
#[derive(Debug)]
pub struct LoadSchedule {
    clock: Clock,
    start: Instant,
    measured_from: Instant,
    end: Option<Instant>,
    /// How long after `end` an open loop still starts the operations that were due in the window.
    overrun_max: Duration,
    ops_max: u64,
    /// Nanoseconds between two starts; `None` in a closed loop.
    interval_ns: Option<f64>,
    /// Number of operations started. A closed loop counts only operations after the warm-up, and only for
    /// [`Length::Ops`].
    begun: AtomicU64,
}

/// The start of an operation.
#[derive(Clone, Copy, Debug)]
pub struct Begin {
    /// When the operation started, or was scheduled to start.
    pub at: Instant,
    /// Whether `at` is inside the measured window.
    pub measured: bool,
}

impl LoadSchedule {
    /// Starts a run now: an open loop with `rate` operations per second, or a closed loop if `rate` is `None`. An
    /// open loop starts no operation later than `overrun_max` after its window.
    pub fn new(
        clock: Clock,
        warm_up: Duration,
        length: Length,
        rate: Option<f64>,
        overrun_max: Duration,
    ) -> LoadSchedule {
        let start = clock.now();
        let measured_from = start + warm_up;
        let (end, ops_max) = match length {
            Length::Time(time) => (Some(measured_from + time), u64::MAX),
            Length::Ops(ops) => (None, ops),
        };

        LoadSchedule {
            clock,
            start,
            measured_from,
            end,
            overrun_max,
            ops_max,
            interval_ns: rate.map(|rate| 1e9 / rate),
            begun: AtomicU64::new(0),
        }
    }

    /// When the run started.
    pub fn start(&self) -> Instant {
        self.start
    }

    /// When the measured window starts.
    pub fn measured_from(&self) -> Instant {
        self.measured_from
    }

    /// When the measured window ends; `None` if it ends after a number of operations.
    pub fn end(&self) -> Option<Instant> {
        self.end
    }

    /// Whether the measured window has ended.
    pub fn is_over(&self) -> bool {
        self.end.is_some_and(|end| self.now() >= end)
    }

    /// Whether a time is inside the measured window.
    pub fn measures(&self, at: Instant) -> bool {
        at >= self.measured_from && self.end.is_none_or(|end| at < end)
    }

    /// Returns the start of a worker's next operation; `None` if the run is over. `now` is the current time. In an open
    /// loop this waits until the operation is due.
    pub async fn next(&self, now: Instant) -> Option<Begin> {
        let Some(interval_ns) = self.interval_ns else {
            if self.end.is_some_and(|end| now >= end) {
                return None;
            }

            let measured = now >= self.measured_from;
            if self.ops_max < u64::MAX && measured && self.begun.fetch_add(1, Ordering::Relaxed) >= self.ops_max {
                return None;
            }
            return Some(Begin { at: now, measured });
        };

        if self.end.is_some_and(|end| now.saturating_duration_since(end) > self.overrun_max) {
            return None;
        }

        // The ticket alone determines the start, so a slow answer does not shift the schedule.
        let ticket = self.begun.fetch_add(1, Ordering::Relaxed);
        let at = self.start + Duration::from_nanos((ticket as f64 * interval_ns) as u64);
        let warm_up_ops = (self.measured_from - self.start).as_nanos() as f64 / interval_ns;
        if self.end.is_some_and(|end| at >= end) || ticket as f64 >= warm_up_ops + self.ops_max as f64 {
            return None;
        }

        if at > now {
            sleep_until(at).await;
        }
        Some(Begin { at, measured: at >= self.measured_from })
    }

    /// Number of operations that were due in the window, but were never started. Call this when all workers have ended.
    pub fn not_started(&self) -> u64 {
        let Some((interval_ns, end)) = self.interval_ns.zip(self.end) else { return 0 };
        let due_before = |at: Instant| ((at - self.start).as_nanos() as f64 / interval_ns).ceil() as u64;
        due_before(end).saturating_sub(self.begun.load(Ordering::Relaxed).max(due_before(self.measured_from)))
    }

    /// The current time of the run's clock.
    pub fn now(&self) -> Instant {
        self.clock.now()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    #[tokio::test(start_paused = true)]
    async fn an_open_loop_benchmark_keeps_its_rate_when_responses_are_slow() {
        let pace = LoadSchedule::new(Clock::system(), 10 * MS, Length::Time(20 * MS), Some(500.0), MS);
        let mut begun = Vec::new();
        let mut now = pace.now();
        while let Some(begin) = pace.next(now).await {
            begun.push(((begin.at - pace.start()).as_millis(), begin.measured));
            // After one slow answer, the operations that were due meanwhile start late. Their latency still counts from
            // the time when they were due.
            if begun.len() == 2 {
                trivet_base::runtime::sleep(7 * MS).await;
            }
            now = pace.now();
        }
        let at: Vec<u128> = begun.iter().map(|(at, _)| *at).collect();
        assert_eq!(at, (0..15).map(|n| n * 2).collect::<Vec<u128>>());
        assert_eq!(begun.iter().filter(|(_, measured)| *measured).count(), 10);
        assert_eq!(pace.not_started(), 0);
    }

    #[tokio::test(start_paused = true)]
    async fn an_open_loop_benchmark_with_a_backlog_ends_soon_after_its_window_and_counts_the_rest() {
        // One operation is due every millisecond, and each takes ten.
        let run = async |warm_up: u32| {
            let pace = LoadSchedule::new(Clock::system(), warm_up * MS, Length::Time(100 * MS), Some(1_000.0), 25 * MS);
            let mut measured = 0;
            while let Some(begin) = pace.next(pace.now()).await {
                measured += u64::from(begin.measured);
                trivet_base::runtime::sleep(10 * MS).await;
            }
            (pace.now() - pace.start(), measured, pace.not_started())
        };
        assert_eq!(run(0).await, (130 * MS, 13, 87));
        // The backlog of the warm-up does not count.
        assert_eq!(run(100).await, (230 * MS, 0, 100));
    }

    #[tokio::test(start_paused = true)]
    async fn a_closed_loop_benchmark_ends_after_a_given_time_or_number_of_operations() {
        let run = async |length| {
            let pace = LoadSchedule::new(Clock::system(), 3 * MS, length, None, MS);
            let mut warm = 0;
            let mut measured = 0;
            while let Some(begin) = pace.next(pace.now()).await {
                *(if begin.measured { &mut measured } else { &mut warm }) += 1;
                trivet_base::runtime::sleep(MS).await;
            }
            (warm, measured)
        };
        assert_eq!(run(Length::Time(5 * MS)).await, (3, 5));
        assert_eq!(run(Length::Ops(7)).await, (3, 7));
    }

    #[tokio::test(start_paused = true)]
    async fn an_open_loop_benchmark_can_end_after_a_number_of_operations() {
        let pace = LoadSchedule::new(Clock::system(), 4 * MS, Length::Ops(5), Some(1_000.0), MS);
        let mut measured = 0;
        while let Some(begin) = pace.next(pace.now()).await {
            measured += u32::from(begin.measured);
        }
        assert_eq!(measured, 5);
    }
}
