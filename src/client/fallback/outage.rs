//! Remembers that a shard has failed, so that reads with a fallback need not wait for it (a circuit breaker).

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::runtime::Instant;
use trivet_base::types::{Error, ReadLevel, Reason};

/// While a shard fails, one read in this time tries it again.
const TRY_EVERY: Duration = Duration::from_secs(1);
/// A read that waited for less time than this says nothing about the shard if it fails.
const WAITED_MIN: Duration = Duration::from_millis(100);

/// The outages of a shard, one for each [`Freshness`]: reads that need the leader can fail while others succeed.
#[derive(Debug, Default)]
pub(crate) struct Outages {
    /// When a read may try the shard again.
    next_try: Mutex<BTreeMap<Freshness, Instant>>,
}

/// The freshness that a read needs from a shard. Reads with nearly the same maximum age share one value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Freshness {
    Leader,
    /// The number of binary digits of the age in milliseconds.
    Age(u32),
    Any,
}

impl Freshness {
    pub(crate) fn for_level(level: ReadLevel) -> Freshness {
        match level {
            ReadLevel::MaxAge(age) => Freshness::Age(u128::BITS - age.as_millis().leading_zeros()),
            ReadLevel::Any => Freshness::Any,
            ReadLevel::Linearizable | ReadLevel::AtLeast(_) | ReadLevel::AsOf(_) => Freshness::Leader,
        }
    }
}

impl Outages {
    /// Whether a read should try the shard. During an outage, this is true for one caller at a time.
    pub(crate) fn may_try(&self, need: Freshness, now: Instant) -> bool {
        match self.next_try.lock().get_mut(&need) {
            None => true,
            Some(next) if now >= *next => {
                *next = now + TRY_EVERY;
                true
            }
            Some(_) => false,
        }
    }

    /// Notes the result of a read that has waited for this time.
    pub(crate) fn note<T>(&self, need: Freshness, result: &Result<T, Error>, waited: Duration, now: Instant) {
        match result {
            Ok(_) => {
                self.next_try.lock().remove(&need);
            }
            Err(error) => {
                let shows_outage = match error.reason {
                    Reason::NoQuorum | Reason::NotReady | Reason::NotLeader | Reason::TooStale => true,
                    Reason::DeadlineExceeded => waited >= WAITED_MIN,
                    _ => false,
                };
                if shows_outage {
                    self.next_try.lock().insert(need, now + TRY_EVERY);
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    #[test]
    fn one_read_per_second_tries_a_failed_shard() {
        let outages = Outages::default();
        let now = Clock::system().now();
        let may_try = |after| outages.may_try(Freshness::Leader, now + after);
        let note = |reason| {
            let result = Err::<(), _>(Error::new(reason, "for a test"));
            outages.note(Freshness::Leader, &result, WAITED_MIN / 2, now);
        };
        for harmless in [Reason::Overloaded, Reason::DeadlineExceeded, Reason::UnknownTable] {
            note(harmless);
            assert!(may_try(Duration::ZERO) && may_try(Duration::ZERO), "{harmless:?}");
        }
        note(Reason::NoQuorum);
        assert!(!may_try(TRY_EVERY / 2));
        assert!(may_try(TRY_EVERY) && !may_try(TRY_EVERY));
        assert!(outages.may_try(Freshness::for_level(ReadLevel::MaxAge(TRY_EVERY)), now), "another replica may answer");
        outages.note(Freshness::Leader, &Ok(()), Duration::ZERO, now);
        assert!(may_try(TRY_EVERY) && may_try(TRY_EVERY));
    }
}
