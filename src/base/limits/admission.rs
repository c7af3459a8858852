//! Refuses the least important calls while a queue is too long.
//!
//! The measure is the time that calls wait in the queue, not their number, because only the time matters to callers.
//! Every [`WINDOW`], the shortest wait of the window is compared with a maximum. The shortest wait ignores bursts: it
//! is long only if the queue never became short.
//!
//! If it was too long in two windows in a row, the queue admits less than it has just completed, and drains. Otherwise
//! it admits more in the next window. The queue counts recent calls by rank, and derives from the counts the rank below
//! which it refuses calls.

use std::sync::atomic::{AtomicU16, AtomicU32, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use crate::types::Rank;

/// Interval between two decisions.
const WINDOW: Duration = Duration::from_millis(100);
/// A queue that is too long shrinks to the maximum within about this many times the maximum wait.
const DRAIN: f64 = 5.0;
/// Least and greatest part of its capacity that an overloaded queue admits. The least part keeps critical calls alive
/// while a long queue drains.
const ADMITTED: (f64, f64) = (0.6, 0.95);
/// Growth of the admitted load in each window without overload, and while the queue is nearly empty.
const GROWTH: f64 = 1.05;
const GROWTH_IDLE: f64 = 2.0;
/// Part of the maximum wait below which the queue counts as nearly empty.
const IDLE: f64 = 0.25;
/// Calls that are admitted in each window in any case. So a machine that is slow for another reason still serves a
/// small load.
const ADMITTED_MIN: f64 = 8.0;
/// Factor for the capacity estimate after a window in which fewer calls were completed.
const MEMORY: f64 = 0.95;
/// If no wait was measured for this long, nothing waits.
const UNMEASURED: Duration = Duration::from_millis(300);
/// After this long without a measurement, everything is admitted again.
const FORGOTTEN_AFTER: Duration = Duration::from_secs(1);
/// Number of different ranks, plus one because they begin with 1.
const RANKS: usize = Rank::TOP.number() as usize + 1;

/// Decides which calls may enter one queue. Threads can share it without a lock.
pub struct Admission {
    /// Longest wait, in seconds, that the queue may impose on all calls.
    wait_max: f64,
    /// Calls with a lower rank are refused. 0 if all are admitted.
    refused_below: AtomicU16,
    /// Calls that arrived in this window, by rank.
    arrived: Box<[AtomicU32]>,
    /// Calls that were completed in this window.
    completed: AtomicU32,
    /// The shortest wait in this window, in microseconds. `u64::MAX` if none was measured.
    shortest_us: AtomicU64,
    state: Mutex<AdmissionState>,
}

struct AdmissionState {
    /// When this window began.
    since: Instant,
    /// Calls per window, by rank, smoothed over the last windows.
    demand: Box<[f64]>,
    /// Calls that the queue can complete in a window.
    capacity: f64,
    /// Calls to admit in a window. `None`: all.
    admitted: Option<f64>,
    /// Whether calls waited too long in the previous window.
    strained: bool,
}

impl Admission {
    /// Guards a queue in which calls may wait for `wait_max`. Admits everything at first.
    pub fn new(wait_max: Duration, now: impl Into<Instant>) -> Admission {
        Admission {
            wait_max: wait_max.as_secs_f64(),
            refused_below: AtomicU16::new(0),
            arrived: (0..RANKS).map(|_| AtomicU32::new(0)).collect(),
            completed: AtomicU32::new(0),
            shortest_us: AtomicU64::new(u64::MAX),
            state: Mutex::new(AdmissionState {
                since: now.into(),
                demand: vec![0.0; RANKS].into(),
                capacity: 0.0,
                admitted: None,
                strained: false,
            }),
        }
    }

    /// Whether to admit a call that arrives. `now` is read only if the call may be refused.
    pub fn admits<T: Into<Instant>>(&self, rank: Rank, now: impl FnOnce() -> T) -> bool {
        self.arrived[usize::from(rank.number())].fetch_add(1, Ordering::Relaxed);
        if self.still_admits(rank) {
            return true;
        }

        // If all calls are refused, nothing waits in the queue, and no wait is measured.
        self.end_window_after(now().into(), UNMEASURED);
        self.still_admits(rank)
    }

    /// Whether to keep a call that was admitted and still waits in the queue.
    pub fn still_admits(&self, rank: Rank) -> bool {
        rank.number() >= self.refused_below.load(Ordering::Relaxed) || rank == Rank::TOP
    }

    /// Counts calls that were admitted and have been completed.
    pub fn complete(&self, calls: u32) {
        self.completed.fetch_add(calls, Ordering::Relaxed);
    }

    /// Notes how long a call has waited in the queue. At the end of a window, returns its shortest wait.
    pub fn note_wait(&self, wait: Duration, now: impl Into<Instant>) -> Option<Duration> {
        self.shortest_us.fetch_min(u64::try_from(wait.as_micros()).unwrap_or(u64::MAX), Ordering::Relaxed);
        self.end_window_after(now.into(), WINDOW)
    }

    /// Ends the window if it has lasted for `least`.
    fn end_window_after(&self, now: Instant, least: Duration) -> Option<Duration> {
        // If another thread holds the lock, it ends the window.
        let mut state = self.state.try_lock()?;
        let passed = now.saturating_duration_since(state.since);
        if passed < least {
            return None;
        }

        state.since = now;
        let shortest = match self.shortest_us.swap(u64::MAX, Ordering::Relaxed) {
            u64::MAX => Duration::ZERO,
            micros => Duration::from_micros(micros),
        };

        // A window ends only when a call passes, so its length varies. Scale the counts to one `WINDOW`.
        let per_window = WINDOW.as_secs_f64() / passed.as_secs_f64();
        let completed = f64::from(self.completed.swap(0, Ordering::Relaxed)) * per_window;
        let arrived = self.arrived.iter().map(|count| f64::from(count.swap(0, Ordering::Relaxed)) * per_window);

        let refused_below = if passed >= FORGOTTEN_AFTER {
            state.forget()
        } else {
            state.decide(shortest.as_secs_f64() / self.wait_max, completed, arrived)
        };
        self.refused_below.store(refused_below, Ordering::Relaxed);
        Some(shortest)
    }
}

impl AdmissionState {
    fn forget(&mut self) -> u16 {
        self.demand.fill(0.0);
        self.capacity = 0.0;
        self.admitted = None;
        self.strained = false;
        0
    }

    /// Returns the rank below which calls are refused in the next window. `shortest` is the shortest wait, as a
    /// multiple of the longest that is allowed.
    fn decide(&mut self, shortest: f64, completed: f64, arrived: impl Iterator<Item = f64>) -> u16 {
        for (demand, arrived) in self.demand.iter_mut().zip(arrived) {
            *demand = if *demand == 0.0 { arrived } else { (*demand + arrived) / 2.0 };
        }
        self.capacity = completed.max(self.capacity * MEMORY);

        // One window with long waits may be a burst. Only the second in a row lowers the admitted load.
        let strained = std::mem::replace(&mut self.strained, shortest > 1.0);
        if shortest <= 1.0 {
            let growth = if shortest < IDLE { GROWTH_IDLE } else { GROWTH };
            self.admitted = self.admitted.map(|admitted| admitted * growth);
        } else if strained {
            let part = 1.0 - (shortest - 0.5) / DRAIN;
            self.admitted = Some(self.capacity * part.clamp(ADMITTED.0, ADMITTED.1));
        }

        let Some(admitted) = &mut self.admitted else { return 0 };
        *admitted = admitted.max(ADMITTED_MIN);

        // Admit the ranks from the highest one down, until their demand exceeds the admitted load.
        let mut sum = 0.0;
        for (rank, demand) in self.demand.iter().enumerate().rev() {
            sum += demand;
            if sum > *admitted {
                return rank as u16 + 1;
            }
        }

        self.admitted = None;
        0
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::Class;

    const WAIT_MAX: Duration = Duration::from_millis(100);

    /// A queue that completes `capacity` calls per second, in steps of a millisecond.
    struct Queue {
        admission: Admission,
        now: Instant,
        capacity: f64,
        /// Calls in the queue.
        waiting: f64,
        /// Calls still to arrive because of rounding.
        due: f64,
        lot: u64,
    }

    #[derive(Default)]
    struct Seen {
        completed: f64,
        /// Calls that arrived and that were refused, by class.
        arrived: [f64; 3],
        refused: [f64; 3],
        longest: f64,
    }

    impl Queue {
        #[allow(clippy::disallowed_methods)]
        fn new(capacity: f64) -> Queue {
            let now = Instant::now();
            Queue { admission: Admission::new(WAIT_MAX, now), now, capacity, waiting: 0.0, due: 0.0, lot: 0 }
        }

        /// Lets `load` times the capacity arrive for some time. A tenth of the calls is critical, a tenth is bulk work.
        fn run(&mut self, millis: u64, load: f64) -> Seen {
            let mut seen = Seen::default();
            for step in 0..millis {
                self.now += Duration::from_millis(1);
                self.due += load * self.capacity / 1e3;
                while self.due >= 1.0 {
                    self.due -= 1.0;
                    self.lot += 1;
                    let class = match self.lot % 10 {
                        0 => Class::Critical,
                        1 => Class::Bulk,
                        _ => Class::Normal,
                    };
                    // A step that shares no factor with the number of ranks spreads the calls over all of them.
                    let rank = Rank::new(class, self.lot * 7_919 / 10);
                    seen.arrived[class as usize] += 1.0;
                    if self.admission.admits(rank, || self.now) {
                        self.waiting += 1.0;
                    } else {
                        seen.refused[class as usize] += 1.0;
                    }
                }
                let done = self.waiting.min(self.capacity / 1e3).floor();
                self.waiting -= done;
                self.admission.complete(done as u32);
                seen.completed += done;
                let wait = self.waiting / self.capacity;
                seen.longest = seen.longest.max(wait);
                if step % 10 == 0 {
                    self.admission.note_wait(Duration::from_secs_f64(wait), self.now);
                }
            }
            seen
        }
    }

    #[test]
    fn an_overloaded_queue_stays_busy_and_short_and_refuses_the_least_important_calls() {
        for load in [1.3, 2.0, 5.0] {
            let mut queue = Queue::new(20_000.0);
            assert_eq!(queue.run(1_000, 0.9).refused, [0.0; 3], "no overload");
            queue.run(3_000, load);
            let seen = queue.run(5_000, load);
            let goodput = seen.completed / (5.0 * queue.capacity);
            assert!(goodput > 0.95, "load {load}: {goodput}");
            assert!(seen.longest < 0.2, "load {load}: calls wait {} s", seen.longest);
            assert_eq!(seen.refused[Class::Critical as usize], 0.0, "load {load}");
            let refused = |class: Class| seen.refused[class as usize] / seen.arrived[class as usize];
            assert!(refused(Class::Bulk) > refused(Class::Normal), "load {load}");
        }
    }

    #[test]
    fn everything_is_admitted_again_soon_after_an_overload() {
        let mut queue = Queue::new(20_000.0);
        queue.run(5_000, 5.0);
        assert!(!queue.admission.still_admits(Rank::new(Class::Bulk, 0)));
        queue.run(1_000, 0.5);
        assert!(queue.admission.still_admits(Rank::new(Class::Bulk, 0)));
        queue.run(5_000, 5.0);
        queue.now += Duration::from_secs(5);
        assert!(queue.admission.admits(Rank::new(Class::Bulk, 0), || queue.now), "the overload is forgotten");
    }

    #[test]
    fn a_small_load_is_served_even_if_a_machine_is_slow_for_another_reason() {
        let mut queue = Queue::new(100.0);
        for _ in 0..100 {
            queue.now += Duration::from_millis(50);
            queue.admission.note_wait(Duration::from_secs(3), queue.now);
            assert!(queue.admission.admits(Rank::new(Class::Bulk, 0), || queue.now));
            queue.admission.complete(1);
        }
    }

    #[test]
    fn calls_of_the_cluster_itself_are_never_refused() {
        let mut queue = Queue::new(20_000.0);
        queue.run(200, 50.0);
        for _ in 0..100_000 {
            queue.admission.admits(Rank::TOP, || queue.now);
        }
        queue.run(300, 50.0);
        assert!(queue.admission.admits(Rank::TOP, || queue.now));
    }
}
