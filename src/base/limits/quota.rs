//! Limits the number of events in each period, on several nodes together.
//!
//! Each node counts its own events with [`Sliding`]. If all nodes together could exceed the limit, they compare their
//! counts, and [`part`] says how many events each of them may allow.

use std::time::{Duration, Instant};

/// Counts events in a window of constant length that ends now.
///
/// It stores only the numbers of the current and of the previous period, and assumes that the events of the previous
/// one were distributed evenly.
#[derive(Clone, Copy, Debug)]
pub struct Sliding {
    /// When the current period began.
    since: Instant,
    before: u32,
    now: u32,
}

impl Sliding {
    /// No event has happened so far.
    pub fn new(now: impl Into<Instant>) -> Sliding {
        Sliding { since: now.into(), before: 0, now: 0 }
    }

    /// Counts an event.
    pub fn add(&mut self) {
        self.add_many(1);
    }

    /// Counts several events.
    pub fn add_many(&mut self, events: u32) {
        self.now = self.now.saturating_add(events);
    }

    /// The number of events within the last `period`.
    pub fn count(&mut self, period: Duration, now: impl Into<Instant>) -> f64 {
        let passed = self.advance_period(period, now.into());
        f64::from(self.before) * (1.0 - passed) + f64::from(self.now)
    }

    /// How long it takes until the number of events is below `allowed`, if no further event happens.
    pub fn wait(&mut self, allowed: f64, period: Duration, now: impl Into<Instant>) -> Duration {
        let passed = self.advance_period(period, now.into());
        // The part of a period after which a number of events has shrunk to `wanted`.
        let shrinks = |events: u32, wanted: f64| 1.0 - (wanted / f64::from(events.max(1))).clamp(0.0, 1.0);
        let rest = allowed - f64::from(self.now);
        let parts = if rest > 0.0 { shrinks(self.before, rest) } else { 1.0 + shrinks(self.now, allowed) };
        period.mul_f64((parts - passed).max(0.0))
    }

    /// Begins a new period if the current one is over. Returns the part of the current period that has passed.
    fn advance_period(&mut self, period: Duration, now: Instant) -> f64 {
        let mut passed = now.saturating_duration_since(self.since);
        if passed >= 2 * period {
            *self = Sliding::new(now);
            return 0.0;
        }

        if passed >= period {
            self.since += period;
            self.before = self.now;
            self.now = 0;
            passed -= period;
        }
        passed.as_secs_f64() / period.as_secs_f64()
    }
}

/// How many of the `allowed` events this node may allow, if the other nodes receive these numbers of events.
///
/// The division is max-min fair: a node that receives few events may allow all of them, and the rest is divided
/// equally. So a node that receives less than its equal part need not know the others.
pub fn part(allowed: f64, others: &mut [f64]) -> f64 {
    others.sort_by(f64::total_cmp);

    let mut left = allowed;
    let mut nodes = others.len() + 1;
    for wanted in others {
        let equal = left / nodes as f64;
        if *wanted > equal {
            return equal;
        }
        left -= *wanted;
        nodes -= 1;
    }
    left
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    #[allow(clippy::disallowed_methods)]
    fn start() -> Instant {
        Instant::now()
    }

    #[test]
    fn a_limit_allows_its_number_of_events_at_once_and_then_as_many_in_each_period() {
        let mut now = start();
        let mut events = Sliding::new(now);
        let mut allowed = Vec::new();
        for _ in 0..10_000 {
            if events.count(SECOND, now) < 20.0 {
                events.add();
                allowed.push(now);
            }
            now += Duration::from_millis(1);
        }
        let within = |from: u64, to: u64| {
            let at = |seconds| allowed[0] + Duration::from_secs(seconds);
            allowed.iter().filter(|event| (at(from)..at(to)).contains(*event)).count()
        };
        assert_eq!(within(0, 1), 20);
        assert!((198..=201).contains(&within(0, 10)), "{}", within(0, 10));
    }

    #[test]
    fn nodes_share_a_limit_so_that_small_demands_are_met() {
        assert_eq!(part(100.0, &mut []), 100.0);
        assert_eq!(part(100.0, &mut [0.0, 0.0]), 100.0);
        assert_eq!(part(100.0, &mut [15.0, 45.0]), 42.5);
        assert_eq!(part(100.0, &mut [1e9, 1e9]), 100.0 / 3.0);
        assert_eq!(part(100.0, &mut [10.0, 20.0]), 70.0);
    }

    proptest! {
        #[test]
        fn nodes_together_allow_what_they_want_or_the_whole_limit(wanted in proptest::collection::vec(0.0..500.0_f64, 1..9)) {
            let allowed: f64 = (0..wanted.len()).map(|node| {
                let mut others = wanted.clone();
                let own = others.remove(node);
                own.min(part(100.0, &mut others))
            }).sum();
            let all: f64 = wanted.iter().sum();
            prop_assert!((allowed - all.min(100.0)).abs() < 1e-6, "{allowed} of {all}");
        }

        #[test]
        fn an_event_is_allowed_after_the_wait_that_a_refusal_names(
            allowed in 1..30_u32,
            gaps_ms in proptest::collection::vec(0..200_u64, 1..200),
        ) {
            let (mut now, allowed) = (start(), f64::from(allowed));
            let mut events = Sliding::new(now);
            for gap in gaps_ms {
                now += Duration::from_millis(gap);
                if events.count(SECOND, now) < allowed {
                    events.add();
                } else {
                    let wait = events.wait(allowed, SECOND, now);
                    prop_assert!(wait <= 2 * SECOND);
                    let mut later = events;
                    prop_assert!(later.count(SECOND, now + wait + Duration::from_millis(1)) < allowed, "{wait:?}");
                }
            }
        }
    }
}
