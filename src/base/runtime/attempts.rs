//! Repeats an attempt until it succeeds or a deadline passes.

use std::time::Duration;

use super::{Backoff, Clock, Instant, sleep};

/// The longest timeout. A longer one is shortened, because its deadline could overflow.
const TIMEOUT_MAX: Duration = Duration::from_secs(100 * 365 * 24 * 3_600);

/// The pauses between attempts.
#[derive(Clone, Debug)]
pub enum Pauses {
    /// All pauses have this length.
    Equal(Duration),
    /// The pauses grow.
    Growing(Backoff),
}

impl From<Duration> for Pauses {
    fn from(pause: Duration) -> Pauses {
        Pauses::Equal(pause)
    }
}

impl From<Backoff> for Pauses {
    fn from(backoff: Backoff) -> Pauses {
        Pauses::Growing(backoff)
    }
}

/// A series of attempts. The first one always runs, and no pause lasts beyond the deadline. The deadline interrupts no
/// attempt, so each needs a timeout of its own.
#[derive(Debug)]
pub struct Attempts {
    clock: Clock,
    deadline: Instant,
    pauses: Pauses,
}

impl Attempts {
    /// Attempts up to a deadline of this clock.
    pub fn until(clock: &Clock, deadline: Instant, pauses: impl Into<Pauses>) -> Attempts {
        Attempts { clock: clock.clone(), deadline, pauses: pauses.into() }
    }

    /// Attempts for this long from now.
    pub fn within(clock: &Clock, timeout: Duration, pauses: impl Into<Pauses>) -> Attempts {
        Attempts::until(clock, clock.now() + timeout.min(TIMEOUT_MAX), pauses)
    }

    /// The time until the deadline; zero after it.
    pub fn time_left(&self) -> Duration {
        self.deadline.saturating_duration_since(self.clock.now())
    }

    /// Waits until the next attempt is due. Returns false at once if the deadline has passed.
    ///
    /// This serves loops that keep a state. [`Self::poll`] and [`Self::retry`] serve the others.
    #[must_use = "false means that the time is up"]
    pub async fn wait_for_next(&mut self) -> bool {
        let time_left = self.time_left();
        if time_left.is_zero() {
            return false;
        }

        let pause = match &mut self.pauses {
            Pauses::Equal(pause) => *pause,
            Pauses::Growing(backoff) => backoff.next(),
        };
        sleep(pause.min(time_left)).await;
        true
    }

    /// Returns the first result that `is_final` accepts, or the last result if the time is up.
    pub async fn poll<F: Future>(
        mut self,
        mut attempt: impl FnMut() -> F,
        is_final: impl Fn(&F::Output) -> bool,
    ) -> F::Output {
        loop {
            let result = attempt().await;
            if is_final(&result) || !self.wait_for_next().await {
                return result;
            }
        }
    }

    /// Repeats an attempt after each error that `is_transient` accepts. Returns the last error if the time is up.
    pub async fn retry<T, E, F: Future<Output = Result<T, E>>>(
        self,
        attempt: impl FnMut() -> F,
        is_transient: impl Fn(&E) -> bool,
    ) -> Result<T, E> {
        self.poll(attempt, move |result| !result.as_ref().is_err_and(&is_transient)).await
    }
}

#[cfg(test)]
mod tests {
    use std::future::ready;

    use super::*;

    const PAUSE: Duration = Duration::from_secs(4);

    /// Retries an attempt that fails with its own number, until that reaches `final_error`.
    async fn last_error(timeout: Duration, final_error: u32) -> Result<(), u32> {
        let mut count = 0;
        let attempt = || {
            count += 1;
            ready(Err(count))
        };
        Attempts::within(&Clock::system(), timeout, PAUSE).retry(attempt, |&error| error < final_error).await
    }

    #[tokio::test(start_paused = true)]
    async fn a_timeout_returns_the_error_of_an_attempt_at_the_deadline() {
        // The attempts begin after 0, 4, 8 and 10 seconds.
        assert_eq!(last_error(Duration::from_secs(10), u32::MAX).await, Err(4));
    }

    #[tokio::test(start_paused = true)]
    async fn a_timeout_of_zero_allows_one_attempt() {
        assert_eq!(last_error(Duration::ZERO, u32::MAX).await, Err(1));
    }

    #[tokio::test(start_paused = true)]
    async fn a_final_error_ends_attempts_with_the_longest_timeout() {
        assert_eq!(last_error(Duration::MAX, 2).await, Err(2));
    }
}
