//! Enforces the quotas whose tables store too much.
//!
//! Such a quota refuses new data, but lets existing orders and jobs continue. That *begun work* has an allowance of its
//! own, because a client could otherwise disguise any data as begun work.
//!
//! The bytes of a write say little about growth: a payment rewrites a whole order. And the measured use also grows for
//! other reasons, such as a view, or a shard that is measured late. So each node charges begun work with the measured
//! growth, up to the bytes that the node has admitted for it.

use std::sync::Arc;

use ::metrics::Counter;
use parking_lot::Mutex;
use trivet_base::types::{Growth, Request, Result, Rule};

use super::metrics;

/// Begun work may add one part in this many of the quota, and at least [`ALLOWANCE_BYTES_MIN`].
const ALLOWANCE_PART: u64 = 4;
const ALLOWANCE_BYTES_MIN: u64 = 1 << 20;

/// The exceeded quotas that are on.
#[derive(Default)]
pub struct ExceededQuotas(Vec<ExceededQuota>);

struct ExceededQuota {
    name: String,
    rule: Rule,
    refused: Counter,
    /// Lasts until the tables fit into the quota again.
    overdraft: Arc<Mutex<Overdraft>>,
}

/// The bytes that begun work has added above a quota, as far as this node has admitted them.
#[derive(Debug, Default)]
struct Overdraft {
    /// The last measured use of the quota.
    used: u64,
    /// The admitted bytes that no measured growth has accounted for.
    unmeasured: u64,
    charged: u64,
}

impl Overdraft {
    fn note_use(&mut self, used: u64) {
        let grown = used.saturating_sub(self.used).min(self.unmeasured);
        let shrunk = self.used.saturating_sub(used);
        self.unmeasured -= grown;
        self.charged = self.charged.saturating_add(grown).saturating_sub(shrunk);
        self.used = used;
    }

    /// Counts a write, unless the allowance is spent.
    fn admit(&mut self, bytes: u64, allowance: u64) -> bool {
        let is_admitted = self.charged <= allowance;
        if is_admitted {
            self.unmeasured = self.unmeasured.saturating_add(bytes);
        }
        is_admitted
    }
}

impl ExceededQuotas {
    /// The exceeded quotas among the rules that are on. Those that were exceeded already keep their overdraft.
    pub fn updated<'a>(&self, rules: impl Iterator<Item = (&'a String, &'a Rule)>) -> ExceededQuotas {
        let exceeded = rules.filter(|(_, rule)| rule.exceeds_quota()).map(|(name, rule)| {
            let known = self.0.iter().find(|known| known.name == *name);
            let overdraft = known.map(|known| known.overdraft.clone()).unwrap_or_default();
            overdraft.lock().note_use(rule.used_bytes.unwrap_or_default());

            let [_, refused] = metrics::hits(name);
            ExceededQuota { name: name.clone(), rule: rule.clone(), refused, overdraft }
        });
        ExceededQuotas(exceeded.collect())
    }

    /// Refuses a write that would grow the tables of one of the quotas.
    pub fn check(&self, table: &str, request: &Request, is_begun: bool) -> Result<()> {
        self.0.iter().try_for_each(|quota| quota.check(table, request, is_begun))
    }
}

impl ExceededQuota {
    fn check(&self, table: &str, request: &Request, is_begun: bool) -> Result<()> {
        let allowance = (self.rule.quota_bytes.unwrap_or_default() / ALLOWANCE_PART).max(ALLOWANCE_BYTES_MIN);
        let is_admitted = match self.rule.growth_by(table, request, is_begun) {
            Growth::Nothing => true,
            Growth::BegunWork { bytes } => self.overdraft.lock().admit(bytes, allowance),
            _ => false,
        };
        if is_admitted {
            return Ok(());
        }

        self.refused.increment(1);
        self.rule.refusal_of_growth(&self.name).map_or(Ok(()), Err)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rules::hash_of;

    const ALLOWANCE: u64 = 1_000;
    const WRITE_BYTES_MAX: u64 = 100;
    const WRITES_PER_MEASUREMENT: u64 = 5;

    #[test]
    fn begun_work_is_refused_when_it_has_added_the_allowance_and_not_before() {
        for seed in 0..100_u64 {
            let mut state = seed;
            let mut up_to = |most: u64| {
                state = hash_of(&state);
                state % (most + 1)
            };

            let start = 10_000 + up_to(1_000_000);
            let mut overdraft = Overdraft::default();
            overdraft.note_use(start);
            // A shard that is measured late adds bytes that no begun work has written.
            let start = start * 2;
            overdraft.note_use(start);

            let mut added = 0;
            let mut refusals = 0;
            for _ in 0..200 {
                let is_spent = added > ALLOWANCE;
                for _ in 0..WRITES_PER_MEASUREMENT {
                    let bytes = up_to(WRITE_BYTES_MAX);
                    assert_eq!(overdraft.admit(bytes, ALLOWANCE), !is_spent, "seed {seed}: {overdraft:?}");
                    // A write may replace a row, and add only a part of its bytes.
                    added += if is_spent { 0 } else { up_to(bytes) };
                }
                refusals += u32::from(is_spent);

                if up_to(9) == 0 {
                    added -= up_to(added);
                }
                overdraft.note_use(start + added);
                assert!(added <= ALLOWANCE + WRITES_PER_MEASUREMENT * WRITE_BYTES_MAX, "seed {seed}");
            }
            assert!(refusals > 0, "seed {seed}");
        }
    }
}
