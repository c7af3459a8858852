//! A token bucket for retries: first attempts earn retries, retries spend them, and each second adds a small allowance.

use std::time::Instant;

/// Limits how many retries a client may make.
///
/// Every first attempt earns a fraction of a retry, so a failing cluster gets little more load than a healthy one. In
/// addition, the budget grows by `burst` retries a second, so that even a client with few calls can retry while a shard
/// elects a leader. At most `burst` retries are saved.
#[derive(Clone, Debug)]
pub struct RetryBudget {
    /// Retries earned by one call.
    ratio: f64,
    /// Maximum number of saved retries.
    burst: f64,
    /// Retries added per second, however many calls are made.
    gain: f64,
    /// Retries that can be spent now; between 0 and `burst`.
    saved: f64,
    /// Time of the last refill.
    paid: Instant,
}

impl RetryBudget {
    /// A full budget. `ratio` is the number of retries earned per call. `burst` is the maximum number of saved retries,
    /// and the number added per second. Negative numbers and NaN count as 0.
    pub fn new(ratio: f64, burst: f64, now: impl Into<Instant>) -> RetryBudget {
        // This also turns NaN into 0: `max` returns the other operand if one operand is NaN.
        let ratio = ratio.max(0.0);
        let burst = burst.max(0.0);
        RetryBudget { ratio, burst, gain: burst, saved: burst, paid: now.into() }
    }

    /// The same budget, but with this many retries added per second.
    pub fn with_gain(self, per_second: f64) -> RetryBudget {
        RetryBudget { gain: per_second.max(0.0), ..self }
    }

    /// Records the first attempt of a call.
    pub fn earn(&mut self, now: impl Into<Instant>) {
        // The budget is nearly always full.
        if self.saved < self.burst {
            self.refill(now.into());
            self.saved = (self.saved + self.ratio).min(self.burst);
        }
    }

    /// Spends one retry. Returns false if the budget is empty.
    pub fn try_spend(&mut self, now: impl Into<Instant>) -> bool {
        self.refill(now.into());
        let affordable = self.saved >= 1.0;
        if affordable {
            self.saved -= 1.0;
        }
        affordable
    }

    /// Returns a retry that has succeeded, so that another call can use it.
    pub fn refund(&mut self) {
        self.saved = (self.saved + 1.0).min(self.burst);
    }

    fn refill(&mut self, now: Instant) {
        // Threads may pass times slightly out of order. The time up to `paid` has already been counted.
        if let Some(passed) = now.checked_duration_since(self.paid) {
            self.saved = (self.saved + passed.as_secs_f64() * self.gain).min(self.burst);
            self.paid = now;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    /// Any start time will do; the tests add to it.
    #[allow(clippy::disallowed_methods)]
    fn now() -> Instant {
        Instant::now()
    }

    fn spend_all(budget: &mut RetryBudget, at: Instant) -> usize {
        (0..10_000).take_while(|_| budget.try_spend(at)).count()
    }

    #[test]
    fn the_retry_budget_allows_a_burst_and_is_full_again_after_a_second() {
        let start = now();
        let mut budget = RetryBudget::new(0.1, 20.0, start);
        assert_eq!(spend_all(&mut budget, start), 20);
        assert_eq!(spend_all(&mut budget, start + Duration::from_millis(250)), 5);
        assert_eq!(spend_all(&mut budget, start + Duration::from_secs(60)), 20);
    }

    #[test]
    fn calls_refill_the_retry_budget_up_to_its_maximum() {
        let start = now();
        let mut budget = RetryBudget::new(0.25, 10.0, start);
        spend_all(&mut budget, start);
        for _ in 0..3 {
            budget.earn(start);
        }
        assert!(!budget.try_spend(start), "three calls earn less than one retry");
        budget.earn(start);
        assert!(budget.try_spend(start));
        for _ in 0..1_000 {
            budget.earn(start);
        }
        assert_eq!(spend_all(&mut budget, start), 10, "no more than a burst is saved up");
    }

    #[test]
    fn a_retry_budget_with_a_small_gain_recovers_through_retries_that_succeed() {
        let start = now();
        let mut budget = RetryBudget::new(0.0, 300.0, start).with_gain(5.0);
        spend_all(&mut budget, start);
        let later = start + Duration::from_secs(1);
        for _ in 0..100 {
            assert!(budget.try_spend(later));
            budget.refund();
        }
        assert_eq!(spend_all(&mut budget, later), 5);
    }

    #[test]
    fn clock_readings_out_of_order_add_nothing_to_the_retry_budget() {
        let start = now();
        let later = start + Duration::from_secs(1);
        let mut budget = RetryBudget::new(0.0, 8.0, start);
        spend_all(&mut budget, start);
        assert_eq!(spend_all(&mut budget, later), 8);
        assert_eq!(spend_all(&mut budget, start), 0);
        assert_eq!(spend_all(&mut budget, later), 0);
    }

    #[test]
    fn a_retry_budget_with_invalid_settings_allows_no_retries() {
        let start = now();
        for (ratio, burst) in [(f64::NAN, f64::NAN), (-1.0, -1.0), (1.0, 0.0)] {
            let mut budget = RetryBudget::new(ratio, burst, start);
            budget.earn(start);
            assert!(!budget.try_spend(start + Duration::from_secs(9)));
        }
    }

    proptest! {
        #[test]
        fn the_number_of_retries_never_exceeds_the_retry_budget(steps in vec((0u64..200, 0u32..20, 0u32..40), 1..50)) {
            let (start, ratio, burst) = (now(), 0.1, 5.0);
            let mut budget = RetryBudget::new(ratio, burst, start);
            let (mut at, mut calls, mut retries) = (start, 0u32, 0u32);
            for (pause_ms, new_calls, attempts) in steps {
                at += Duration::from_millis(pause_ms);
                calls += new_calls;
                (0..new_calls).for_each(|_| budget.earn(at));
                retries += (0..attempts).filter(|_| budget.try_spend(at)).count() as u32;
                let allowed = burst + ratio * f64::from(calls) + burst * (at - start).as_secs_f64();
                prop_assert!(f64::from(retries) <= allowed + 1e-6, "{} > {}", retries, allowed);
            }
        }
    }
}
