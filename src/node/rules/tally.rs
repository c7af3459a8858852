//! Remembers when each call of a small limit was admitted, so that the limit holds in every window of its period.

use std::time::Duration;

use parking_lot::Mutex;
use quick_cache::Weighter;
use quick_cache::unsync::Cache;
use trivet_base::runtime::Instant;

/// The largest limit that is counted exactly.
pub const EXACT_CALLS_MAX: u32 = 100;
/// Maximum number of calls that a node remembers for all limits. The least used limits are forgotten first.
const CALLS_MAX: u64 = 1 << 20;
/// The memory of one limit without its calls, as a number of calls.
const LIMIT_WEIGHT: u64 = 4;

/// A call that needs a place within a small limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct ExactClaim {
    /// Identifies the rule, its period, and the user or address.
    pub key: u64,
    /// A random number that identifies the call.
    pub call: u64,
    /// Number of calls that are allowed in a period.
    pub allowed: u32,
    /// The length of the sliding window in which the calls are counted.
    pub period: Duration,
    /// The longest delay that the call accepts. The limit then spaces the calls evenly. With `None`, it refuses the
    /// calls that exceed it.
    pub wait_max: Option<Duration>,
    /// The number of calls that this one counts as: at least 1, and at most `allowed`.
    pub cost: u32,
    /// Decide, but count nothing.
    pub dry_run: bool,
}

/// How long an admitted call must wait, or if the call is refused, when to try again.
pub type Decision = Result<Duration, Duration>;

/// What a limit says about a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Counted {
    /// Whether the call is admitted.
    pub decision: Decision,
    /// How many more calls the limit allows now.
    pub remaining: u32,
}

impl Counted {
    /// No limit counts the call.
    pub const FREE: Counted = Counted { decision: Ok(Duration::ZERO), remaining: u32::MAX };

    /// The result for a call that both counts must admit.
    pub fn and(self, other: Counted) -> Counted {
        let decision = match (self.decision, other.decision) {
            (Ok(one), Ok(other)) => Ok(one.max(other)),
            (one, other) => Err(one.err().max(other.err()).unwrap_or_default()),
        };
        Counted { decision, remaining: self.remaining.min(other.remaining) }
    }
}

/// The admitted calls of one limit with the times of their execution, oldest first.
type AdmittedCalls = Vec<(u64, Instant)>;

#[derive(Clone)]
struct ByCalls;

impl Weighter<u64, AdmittedCalls> for ByCalls {
    fn weight(&self, _: &u64, calls: &AdmittedCalls) -> u64 {
        LIMIT_WEIGHT + calls.capacity() as u64
    }
}

/// The calls that this node has admitted, for itself and for other nodes.
pub struct Tally(Mutex<Cache<u64, AdmittedCalls, ByCalls>>);

impl Default for Tally {
    fn default() -> Tally {
        Tally(Mutex::new(Cache::with_weighter(CALLS_MAX, ByCalls)))
    }
}

impl Tally {
    /// Decides about a call, and remembers it if it is admitted.
    pub fn count(&self, claim: &ExactClaim, now: Instant) -> Counted {
        let mut limits = self.0.lock();
        let none = AdmittedCalls::new();
        let calls = limits.get(&claim.key).unwrap_or(&none);

        let allowed = claim.allowed.clamp(1, EXACT_CALLS_MAX);
        let cost = claim.cost.clamp(1, allowed);
        let is_recent = |(_, at): &&(u64, Instant)| *at + claim.period > now;
        let remaining = allowed.saturating_sub(calls.iter().filter(is_recent).count() as u32);

        // The call is due when the window has space for it, or one interval after the last call.
        let (back, distance) = match claim.wait_max {
            None => ((allowed - cost + 1) as usize, claim.period),
            Some(_) => (1, claim.period / allowed),
        };
        let earlier = calls.len().checked_sub(back).map(|at| calls[at].1);
        let wait = earlier.map_or(Duration::ZERO, |earlier| (earlier + distance).saturating_duration_since(now));

        let wait_max = claim.wait_max.unwrap_or_default();
        if wait > wait_max {
            return Counted { decision: Err(wait - wait_max), remaining };
        }
        if claim.dry_run {
            return Counted { decision: Ok(wait), remaining };
        }

        let recent = calls.iter().skip(calls.len().saturating_sub((EXACT_CALLS_MAX - cost) as usize));
        let new = std::iter::repeat_n((claim.call, now + wait), cost as usize);
        let calls: AdmittedCalls = recent.filter(is_recent).copied().chain(new).collect();
        // Only an insertion makes the cache check its size.
        limits.insert(claim.key, calls);
        Counted { decision: Ok(wait), remaining: remaining.saturating_sub(cost) }
    }

    /// Forgets a call that another node has refused.
    pub fn release(&self, claim: &ExactClaim) {
        if let Some(mut calls) = self.0.lock().peek_mut(&claim.key) {
            calls.retain(|(call, _)| *call != claim.call);
        }
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;
    use crate::rules::hash_of;

    const MINUTE: Duration = Duration::from_secs(60);

    fn claim(call: u64, allowed: u32) -> ExactClaim {
        ExactClaim { key: 7, call, allowed, period: MINUTE, wait_max: None, cost: 1, dry_run: false }
    }

    impl Tally {
        fn take(&self, claim: &ExactClaim, now: Instant) -> Decision {
            self.count(claim, now).decision
        }
    }

    /// The limit changes between the calls, too.
    #[test]
    fn a_call_is_admitted_exactly_if_the_last_period_has_fewer_calls_than_the_limit() {
        for seed in 0..20_u64 {
            let tally = Tally::default();
            let mut now = Clock::system().now();
            let mut admitted: Vec<Instant> = Vec::new();
            for call in 0..200 {
                let drawn = hash_of(&(seed, call));
                let allowed = 1 + (drawn >> 32) as u32 % 7;
                now += Duration::from_secs(drawn % 20);
                let within = |then: Instant| admitted.iter().filter(|at| **at + MINUTE > then).count();
                let cost = 1 + (drawn >> 16) as u32 % allowed.min(3);
                let dry_run = (drawn >> 8) % 4 == 0;
                let is_free = |then: Instant| within(then) + cost as usize <= allowed as usize;
                let counted = tally.count(&ExactClaim { cost, dry_run, ..claim(call, allowed) }, now);
                let taken = match counted.decision {
                    Ok(wait) => {
                        assert!(is_free(now) && wait.is_zero(), "seed {seed}, call {call}");
                        if dry_run { 0 } else { cost as usize }
                    }
                    Err(wait) => {
                        let is_first = is_free(now + wait) && !is_free(now + wait - Duration::from_millis(1));
                        assert!(is_first, "seed {seed}, call {call}");
                        0
                    }
                };
                assert_eq!(counted.remaining, allowed.saturating_sub((within(now) + taken) as u32), "seed {seed}");
                admitted.extend(std::iter::repeat_n(now, taken));
            }
        }
    }

    #[test]
    fn a_released_call_does_not_count() {
        let tally = Tally::default();
        let now = Clock::system().now();
        assert!(tally.take(&claim(1, 1), now).is_ok());
        tally.release(&claim(2, 1));
        assert_eq!(tally.take(&claim(3, 1), now), Err(MINUTE));
        tally.release(&claim(1, 1));
        assert!(tally.take(&claim(4, 1), now).is_ok());
    }

    #[test]
    fn delayed_calls_keep_the_interval_of_the_current_limit() {
        let tally = Tally::default();
        let now = Clock::system().now();
        let ms = Duration::from_millis;
        let take = |allowed, at| tally.take(&ExactClaim { wait_max: Some(ms(500)), ..claim(0, allowed) }, now + ms(at));
        assert_eq!([take(1, 0), take(1, 700)], [Ok(ms(0)), Err(ms(58_800))]);
        assert_eq!([take(60, 700), take(60, 700)], [Ok(ms(300)), Err(ms(800))]);
    }

    #[test]
    fn the_number_of_remembered_calls_is_limited() {
        let tally = Tally::default();
        let now = Clock::system().now();
        for key in 0..CALLS_MAX / LIMIT_WEIGHT {
            assert!(tally.take(&ExactClaim { key, ..claim(0, 1) }, now).is_ok());
        }
        let limits = tally.0.lock();
        assert!(limits.len() as u64 <= CALLS_MAX / (LIMIT_WEIGHT + 1), "{} limits", limits.len());
    }
}
