//! The pauses between the runs of a closure whose reads other clients keep changing.

use std::time::Duration;

use trivet_base::runtime::{self, Backoff, Clock, Instant};
use trivet_base::types::{Error, Reason, Result};

/// First and longest pause before the closure runs again.
const PAUSE_FIRST: Duration = Duration::from_millis(1);
const PAUSE_LONGEST: Duration = Duration::from_millis(100);
/// No run begins in the last part of the timeout, which is one divided by this number. Its commit would probably get no
/// response in time, and a definite failure would become an undetermined one.
const LAST_PART: u32 = 10;

/// The conflicts of one call.
pub(super) struct Contention<'a> {
    clock: &'a Clock,
    pub(super) deadline: Instant,
    reserve: Duration,
    pauses: Backoff,
    runs: u32,
}

impl Contention<'_> {
    pub(super) fn new(clock: &Clock, timeout: Duration) -> Contention<'_> {
        let pauses = Backoff::new(PAUSE_FIRST, PAUSE_LONGEST);
        Contention { clock, deadline: clock.now() + timeout, reserve: timeout / LAST_PART, pauses, runs: 0 }
    }

    /// The time until the deadline.
    pub(super) fn left(&self) -> Duration {
        self.deadline.saturating_duration_since(self.clock.now())
    }

    /// Waits before the next run. Fails with `CONFLICT` if it is too late for one.
    pub(super) async fn pause(&mut self) -> Result<()> {
        self.runs += 1;
        let pause = self.pauses.next();
        if pause + self.reserve >= self.left() {
            let text = format!(
                "other clients changed the keys that the transaction had read, in each of {} runs: retry it, or use \
                 increments and patches, which need no read",
                self.runs
            );
            return Err(Error::new(Reason::Conflict, text));
        }

        runtime::sleep(pause).await;
        Ok(())
    }
}
