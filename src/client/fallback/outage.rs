//! Remembers that a shard has failed, so that reads with a fallback need not wait for it (a circuit breaker).

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::types::{Error, ReadLevel, Reason, Request};

use crate::ReadFrom;
use crate::origin::CallOrigin;

/// A read that waited for less time than this says nothing about the shard if it fails.
const WAITED_MIN: Duration = Duration::from_millis(100);

/// The outages of a shard, one for each [`Freshness`]: reads that need the leader can fail while others succeed.
#[derive(Default)]
pub(crate) struct Outages {
    open: Mutex<BTreeMap<Freshness, Arc<Outage>>>,
}

/// One outage. Its probe ends when this is dropped.
#[derive(Default)]
pub(super) struct Outage {
    /// A read that has skipped the shard since the last probe. The next probe repeats it, so that one read that can
    /// never succeed does not prolong the outage of all others.
    pub skipped: Mutex<Option<ProbeRead>>,
}

/// A read that a probe repeats.
pub(super) struct ProbeRead {
    pub table: Arc<str>,
    pub request: Request,
    pub read_from: ReadFrom,
    pub origin: CallOrigin,
}

/// The freshness that a read needs from a shard. Reads with nearly the same maximum age share one value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Freshness {
    Leader,
    /// The number of binary digits of the age in milliseconds.
    Age(u32),
    Any,
}

impl Freshness {
    pub(super) fn for_level(level: ReadLevel) -> Freshness {
        match level {
            ReadLevel::MaxAge(age) => Freshness::Age(u128::BITS - age.as_millis().leading_zeros()),
            ReadLevel::Any => Freshness::Any,
            ReadLevel::Linearizable | ReadLevel::AtLeast(_) | ReadLevel::AsOf(_) => Freshness::Leader,
        }
    }
}

/// Whether the error of a read that has waited for this time shows that its shard fails.
pub(super) fn shows_outage(error: &Error, waited: Duration) -> bool {
    match error.reason {
        Reason::NoQuorum | Reason::NotReady | Reason::NotLeader | Reason::TooStale => true,
        Reason::DeadlineExceeded | Reason::WrongEpoch | Reason::ShardNotHere => waited >= WAITED_MIN,
        _ => false,
    }
}

impl Outages {
    /// The outage that keeps such reads away from the shard.
    pub(super) fn get(&self, need: Freshness) -> Option<Arc<Outage>> {
        self.open.lock().get(&need).cloned()
    }

    /// Notes an outage. Returns it if it is new, and so needs a probe.
    pub(super) fn begin(&self, need: Freshness) -> Option<Arc<Outage>> {
        match self.open.lock().entry(need) {
            Entry::Vacant(entry) => Some(entry.insert(Arc::default()).clone()),
            Entry::Occupied(_) => None,
        }
    }

    /// Lets such reads try the shard again.
    pub(super) fn end(&self, need: Freshness) {
        self.open.lock().remove(&need);
    }
}
