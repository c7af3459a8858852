//! Growing pauses with jitter, so that waiting callers do not all retry at the same time.

use std::time::Duration;

use super::random_u64;

/// Computes the pauses. The step doubles after each pause, up to a limit. A pause lasts between half a step and a whole
/// one.
#[derive(Clone, Debug)]
pub struct Backoff {
    first: Duration,
    longest: Duration,
    step: Duration,
}

impl Backoff {
    /// Pauses whose step grows from `first` to `longest`.
    pub fn new(first: Duration, longest: Duration) -> Backoff {
        Backoff { first, longest, step: first }
    }

    /// Returns the next pause, and doubles the step.
    #[allow(clippy::should_implement_trait, reason = "the pauses never end")]
    pub fn next(&mut self) -> Duration {
        let pause = jitter(self.step);
        self.step = (self.step * 2).min(self.longest);
        pause
    }

    /// Starts again with the first step.
    pub fn reset(&mut self) {
        self.step = self.first;
    }
}

/// A random duration between half of `span` and all of it.
pub fn jitter(span: Duration) -> Duration {
    let half = span / 2;
    let micros = u64::try_from(half.as_micros()).unwrap_or(u64::MAX);
    half + Duration::from_micros(random_u64() % micros.saturating_add(1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retry_pauses_grow_up_to_a_limit_and_are_randomized() {
        let millis = Duration::from_millis;
        let mut backoff = Backoff::new(millis(20), millis(100));
        for step in [20, 40, 80, 100, 100] {
            let pause = backoff.next();
            assert!(millis(step) / 2 <= pause && pause <= millis(step), "{pause:?} of {step} ms");
        }
        backoff.reset();
        assert!(backoff.next() <= millis(20));
        let pauses: std::collections::HashSet<_> = (0..20).map(|_| jitter(millis(100))).collect();
        assert!(pauses.len() > 10);
        assert_eq!(jitter(Duration::ZERO), Duration::ZERO);
    }
}
