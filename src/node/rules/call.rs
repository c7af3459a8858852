//! What rules know about a call while they decide.

use std::collections::HashSet;
use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::runtime::Instant;
use trivet_base::types::{Facts, Request};

/// The keys of a call. They are listed only if a limit per key needs them.
#[derive(Clone, Copy, Debug)]
pub enum CallKeys<'a> {
    /// The call names no key.
    None,
    /// The key of an action.
    One(&'a [u8]),
    /// The keys of a request.
    Of(&'a Request),
}

/// The limits that have counted a call with several attempts, each for one user, address or key.
#[derive(Debug, Default)]
pub struct CountedLimits(Mutex<HashSet<u64>>);

impl CountedLimits {
    /// Whether no limit has counted the call.
    pub fn is_empty(&self) -> bool {
        self.0.lock().is_empty()
    }

    /// Notes that the limit with this hash has counted the call.
    pub fn insert(&self, limit: u64) {
        self.0.lock().insert(limit);
    }

    pub(super) fn contains(&self, limit: u64) -> bool {
        self.0.lock().contains(&limit)
    }
}

/// The node checks this call against the rules. A transaction has one `RuleCall` for each table.
#[derive(Clone, Copy, Debug)]
pub struct RuleCall<'a> {
    /// What the conditions of rules test.
    pub facts: Facts<'a>,
    /// The keys by which a limit per key counts the call.
    pub keys: CallKeys<'a>,
    /// The number of calls that this one counts as; at least 1.
    pub cost: u32,
    /// Decide, but count nothing.
    pub dry_run: bool,
    /// The limits that must not count the call again.
    pub counted: Option<&'a CountedLimits>,
    /// How long its caller still waits.
    pub timeout: Duration,
    /// The current time.
    pub now: Instant,
}

impl<'a> RuleCall<'a> {
    /// A call without keys that counts once.
    pub fn new(facts: Facts<'a>, timeout: Duration, now: Instant) -> RuleCall<'a> {
        RuleCall { facts, keys: CallKeys::None, cost: 1, dry_run: false, counted: None, timeout, now }
    }

    /// The keys that the call names in its table, each once. Scans and requests for changes name none.
    pub fn distinct_keys(&self) -> Vec<&'a [u8]> {
        let mut keys: Vec<&[u8]> = match self.keys {
            CallKeys::None | CallKeys::Of(Request::Scan(_) | Request::Changes(_) | Request::Claim(_)) => Vec::new(),
            CallKeys::One(key) => vec![key],
            CallKeys::Of(Request::History { key, .. }) => vec![&key[..]],
            CallKeys::Of(Request::Read(read)) => read.keys.iter().map(|key| &key[..]).collect(),
            CallKeys::Of(Request::Write(write)) => write.keys().map(|key| &key[..]).collect(),
            CallKeys::Of(Request::Feed(feed)) => feed.rows.iter().map(|(key, _)| &key[..]).collect(),
            CallKeys::Of(Request::Transact(transaction)) => {
                transaction.keys().filter(|(table, _)| *table == self.facts.table).map(|(_, key)| &key[..]).collect()
            }
        };

        keys.sort_unstable();
        keys.dedup();
        keys
    }
}
