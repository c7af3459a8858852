//! Refuses unary calls while the node's processor is overloaded.
//!
//! Each unary call has a task. If tasks wait too long for a turn on the processor, the node refuses the least important
//! calls ([`Admission`]). Pipelined calls have a window instead (`pipeline`).

use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

use tokio::sync::Notify;
use trivet_base::limits::Admission;
use trivet_base::runtime::{self, Clock, Instant};
use trivet_base::types::{Class, Error, Rank, Reason, Result};
use trivet_shard::metrics::QUEUE_WAIT;

/// Longest time that all tasks may wait for a turn. A call needs a few turns.
const WAIT_MAX: Duration = Duration::from_millis(100);
/// Interval between two measurements.
const PROBE_INTERVAL: Duration = Duration::from_millis(10);
/// After this long without a unary call, the measurement rests until the next one.
const QUIET_AFTER: Duration = Duration::from_secs(1);
/// How long the node waits before it refuses a unary call. Refusing such a call costs nearly as much as answering it, and
/// the wait slows down callers that repeat it at once.
const REFUSAL_HELD: Duration = Duration::from_millis(500);
/// Maximum number of refusals that wait. Further ones are sent at once.
const REFUSALS_HELD_MAX: usize = 16_384;
/// Suggested wait before a retry.
const RETRY_AFTER: Duration = Duration::from_millis(200);

/// Measures the load of the processor, and admits unary calls by their rank.
pub struct Processor {
    clock: Clock,
    admission: Admission,
    /// Whether no unary call has arrived for some time, so that the measurement may rest.
    quiet: AtomicBool,
    /// Wakes the measurement.
    busy: Notify,
    /// Number of calls without a user.
    drawn: AtomicU64,
    refusals_held: AtomicUsize,
}

/// A call that was admitted. Dropping it counts the call as completed.
pub struct Admitted<'a>(&'a Processor);

impl Drop for Admitted<'_> {
    fn drop(&mut self) {
        self.0.admission.complete(1);
    }
}

impl Processor {
    /// Admits all calls until [`Processor::watch`] finds that tasks wait too long.
    pub fn new(clock: Clock) -> Processor {
        Processor {
            admission: Admission::new(WAIT_MAX, clock.now()),
            clock,
            quiet: AtomicBool::new(true),
            busy: Notify::new(),
            drawn: AtomicU64::new(0),
            refusals_held: AtomicUsize::new(0),
        }
    }

    /// A rank for a call without a user.
    pub fn any_rank(&self, class: Class) -> Rank {
        Rank::drawn(class, &self.drawn)
    }

    /// Admits a unary call or refuses it with `OVERLOADED`.
    pub fn admit(&self, rank: Rank) -> Result<Admitted<'_>> {
        if self.quiet.load(Ordering::Relaxed) && self.quiet.swap(false, Ordering::Relaxed) {
            self.busy.notify_one();
        }

        if self.admission.admits(rank, || self.clock.now()) {
            return Ok(Admitted(self));
        }
        let text = "this node is overloaded and serves more important calls first: retry later";
        Err(Error::new(Reason::Overloaded, text).with_retry_after(RETRY_AFTER))
    }

    /// Waits before a refusal is sent, at most for half of the time that the call has left, so that the caller receives the
    /// refusal.
    pub async fn hold_refusal(&self, deadline: Instant) {
        struct Held<'a>(&'a AtomicUsize);
        impl Drop for Held<'_> {
            fn drop(&mut self) {
                self.0.fetch_sub(1, Ordering::Relaxed);
            }
        }

        let before = self.refusals_held.fetch_add(1, Ordering::Relaxed);
        let _held = Held(&self.refusals_held);
        if before < REFUSALS_HELD_MAX {
            let left = deadline.saturating_duration_since(self.clock.now());
            runtime::sleep(REFUSAL_HELD.min(left / 2)).await;
        }
    }

    /// Measures how long tasks wait for a turn. Rests while no unary calls arrive. Calls `report` with the shortest
    /// wait of each interval.
    pub async fn watch(&self, report: impl Fn(Duration)) {
        let waits = ::metrics::histogram!(QUEUE_WAIT, "queue" => "task");
        let mut since = self.clock.now();
        loop {
            let due = self.clock.now() + PROBE_INTERVAL;
            runtime::sleep_until(due).await;
            let now = self.clock.now();
            if let Some(shortest) = self.admission.note_wait(now.saturating_duration_since(due), now) {
                waits.record(shortest);
                report(shortest);
            }

            if now.saturating_duration_since(since) >= QUIET_AFTER {
                since = now;
                // The next call sets this to false.
                if self.quiet.swap(true, Ordering::Relaxed) {
                    self.busy.notified().await;
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn an_overloaded_processor_refuses_unimportant_unary_calls_and_recovers() {
        let processor = Processor::new(Clock::system());
        // Returns how many normal and critical calls of 250 each were admitted in the last of ten windows.
        let admitted = async |wait| {
            let mut admitted = [0; 2];
            for _ in 0..10 {
                runtime::sleep(Duration::from_millis(100)).await;
                processor.admission.note_wait(wait, processor.clock.now());
                admitted = [Class::Normal, Class::Critical]
                    .map(|class| (0..250).filter(|_| processor.admit(processor.any_rank(class)).is_ok()).count());
            }
            admitted
        };
        let short = Duration::from_millis(1);
        let long = Duration::from_millis(150);
        assert_eq!(admitted(short).await, [250, 250]);
        let [normal, critical] = admitted(long).await;
        assert!(normal < 200 && critical > normal, "{normal} normal and {critical} critical calls");
        assert_eq!(admitted(short).await, [250, 250]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_refusal_reaches_the_caller_before_its_deadline() {
        let processor = Processor::new(Clock::system());
        let held = async |millis| {
            let start = processor.clock.now();
            processor.hold_refusal(start + Duration::from_millis(millis)).await;
            processor.clock.now() - start
        };
        assert!(held(5_000).await >= REFUSAL_HELD);
        assert!(held(200).await < Duration::from_millis(110));
    }
}
