//! What rules know about a call while they decide.

use std::time::Duration;

use trivet_base::runtime::Instant;
use trivet_base::types::{Facts, Request};

/// The keys of a call. They are listed only if a limit per key needs them.
#[derive(Clone, Copy, Debug)]
pub enum Keys<'a> {
    /// The call names no key.
    None,
    /// The key of an action.
    One(&'a [u8]),
    /// The keys of a request.
    Of(&'a Request),
}

/// The node checks this call against the rules. A transaction has one `Call` for each table.
#[derive(Clone, Copy, Debug)]
pub struct Call<'a> {
    /// What the conditions of rules test.
    pub facts: Facts<'a>,
    /// Its keys.
    pub keys: Keys<'a>,
    /// As how many calls it counts; at least 1.
    pub cost: u32,
    /// Decide, but count nothing.
    pub dry_run: bool,
    /// How long its caller still waits.
    pub timeout: Duration,
    /// The current time.
    pub now: Instant,
}

impl<'a> Call<'a> {
    /// A call without keys that counts once.
    pub fn new(facts: Facts<'a>, timeout: Duration, now: Instant) -> Call<'a> {
        Call { facts, keys: Keys::None, cost: 1, dry_run: false, timeout, now }
    }

    /// The keys that the call names in its table, each once. Scans and requests for changes name none.
    pub fn distinct_keys(&self) -> Vec<&'a [u8]> {
        let mut keys: Vec<&[u8]> = match self.keys {
            Keys::None | Keys::Of(Request::Scan(_) | Request::Changes(_) | Request::Claim(_)) => Vec::new(),
            Keys::One(key) => vec![key],
            Keys::Of(Request::History { key, .. }) => vec![&key[..]],
            Keys::Of(Request::Read(read)) => read.keys.iter().map(|key| &key[..]).collect(),
            Keys::Of(Request::Write(write)) => write.keys().map(|key| &key[..]).collect(),
            Keys::Of(Request::Feed(feed)) => feed.rows.iter().map(|(key, _)| &key[..]).collect(),
            Keys::Of(Request::Transact(transaction)) => {
                transaction.keys().filter(|(table, _)| *table == self.facts.table).map(|(_, key)| &key[..]).collect()
            }
        };
        keys.sort_unstable();
        keys.dedup();
        keys
    }
}
