//! Finds the *partners* among tables: those that often share a transaction. The balancer places them as a family.
//!
//! A table is its own partner if its transactions span several of its shards.

use std::collections::BTreeMap;
use std::time::Duration;

use trivet_base::runtime::Instant;
use trivet_base::types::TableId;

use crate::peers::ask::Question;

/// Two tables are partners if one node coordinates this many of their transactions within [`COUNTING_TIME`].
const TRANSACTIONS_MIN: u32 = 120;
const COUNTING_TIME: Duration = Duration::from_secs(60);
/// Partners stay so over a quiet weekend, because each change moves their replicas.
const PARTNERSHIP_TIME: Duration = Duration::from_secs(3 * 86_400);
/// Maximum number of pairs that a node counts, and of those that it knows as partners.
const PAIRS_MAX: usize = 1_024;

/// Two tables; the first one has the lower or the same id.
pub type TablePair = (TableId, TableId);

/// Tells a node the partners that others have found, and requests all that it knows. So the partners outlast the
/// restart of any node. Each pair has the time for which it remains one.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct PartnersAsk(pub Vec<(TablePair, Duration)>);

impl Question for PartnersAsk {
    const KIND: &'static str = "partners";
    type Answer = Vec<(TablePair, Duration)>;
}

/// The partners that one node knows.
#[derive(Default)]
pub(super) struct Partners {
    counts: BTreeMap<TablePair, u32>,
    counts_until: Option<Instant>,
    /// The end of each partnership.
    known: BTreeMap<TablePair, Instant>,
}

impl Partners {
    /// Counts a transaction. `others` has the table of each shard besides the coordinator.
    pub fn count(&mut self, coordinator: TableId, others: impl Iterator<Item = TableId>, now: Instant) {
        if self.counts_until.is_none_or(|until| now >= until) {
            self.counts.clear();
            self.counts_until = Some(now + COUNTING_TIME);
        }

        let mut pairs: Vec<TablePair> = others.map(|other| (coordinator.min(other), coordinator.max(other))).collect();
        pairs.sort_unstable();
        pairs.dedup();
        for pair in pairs {
            if self.counts.len() >= PAIRS_MAX && !self.counts.contains_key(&pair) {
                continue;
            }
            let count = self.counts.entry(pair).or_default();
            *count = count.saturating_add(1);
            if *count == TRANSACTIONS_MIN {
                self.keep(pair, now + PARTNERSHIP_TIME);
            }
        }
    }

    /// Answers a [`PartnersAsk`]. Forgets the pairs with a table that no longer `exists`.
    pub fn exchange(
        &mut self,
        PartnersAsk(received): PartnersAsk,
        exists: impl Fn(TableId) -> bool,
        now: Instant,
    ) -> Vec<(TablePair, Duration)> {
        for (pair, left) in received {
            // Each exchange would otherwise prolong a partnership by the time that its messages take.
            self.keep(pair, now + left.min(PARTNERSHIP_TIME).saturating_sub(COUNTING_TIME));
        }

        self.known.retain(|(one, other), until| now < *until && exists(*one) && exists(*other));
        self.known.iter().map(|(pair, until)| (*pair, *until - now)).collect()
    }

    fn keep(&mut self, pair: TablePair, until: Instant) {
        if let Some(known) = self.known.get_mut(&pair) {
            *known = until.max(*known);
        } else if self.known.len() < PAIRS_MAX {
            self.known.insert(pair, until);
        }
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    #[test]
    fn frequent_transactions_make_partners_that_other_nodes_keep_until_they_expire() {
        let began = Clock::system().now();
        let ask = |node: &mut Partners, received, now| node.exchange(PartnersAsk(received), |_| true, now);
        let mut first = Partners::default();
        for second in 0..600 {
            first.count(TableId(3), [TableId(4); 8].into_iter(), began + Duration::from_secs(second));
        }
        let now = began + Duration::from_secs(600);
        (0..TRANSACTIONS_MIN).for_each(|_| first.count(TableId(2), [TableId(1)].into_iter(), now));

        let found = ask(&mut first, Vec::new(), now);
        assert_eq!(found, [((TableId(1), TableId(2)), PARTNERSHIP_TIME)]);

        let mut second = Partners::default();
        assert_eq!(ask(&mut second, found, now + Duration::from_secs(1)).len(), 1);
        assert_eq!(ask(&mut second, Vec::new(), now + PARTNERSHIP_TIME), []);
        assert_eq!(first.exchange(PartnersAsk(Vec::new()), |table| table != TableId(1), now), []);
    }
}
