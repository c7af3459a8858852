//! Counts the calls that get more expensive when their tables spread over several Raft groups.
//!
//! It counts slots, not groups, so the balancer can tell what spreading would cost before it moves anything.

use std::collections::BTreeMap;

use bytes::Bytes;
use trivet_base::catalog::Directory;
use trivet_base::keyspace::{self, SlotRange};
use trivet_base::types::{Partitioning, ReadLevel, TableId, Write};

use super::{Transactions, parts};

/// Numbers of calls to one table or view. Each attempt of a transaction counts, for the table of its first key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[non_exhaustive]
pub struct CallCounts<N> {
    /// All transactions.
    pub transactions: N,
    /// Their shards beyond the first one of each.
    pub further_shards: N,
    /// Their slots beyond the first one of each.
    pub further_slots: N,
    /// The transactions over several slots.
    pub crossing: N,
    /// The crossing transactions that share a slot with the one before.
    pub contended: N,
    /// The reads of a view that need a new proof from its sources.
    pub fresh_reads: N,
}

impl<N> CallCounts<N> {
    /// Applies a function to each pair of corresponding numbers.
    pub fn combine<M>(self, other: CallCounts<N>, with: impl Fn(N, N) -> M) -> CallCounts<M> {
        CallCounts {
            transactions: with(self.transactions, other.transactions),
            further_shards: with(self.further_shards, other.further_shards),
            further_slots: with(self.further_slots, other.further_slots),
            crossing: with(self.crossing, other.crossing),
            contended: with(self.contended, other.contended),
            fresh_reads: with(self.fresh_reads, other.fresh_reads),
        }
    }
}

/// The counts of one node since its start. Each report removes the dropped tables.
#[derive(Default)]
pub(super) struct CallCounter {
    tables: BTreeMap<TableId, CallCounts<u64>>,
    /// The sorted slots of the last crossing transaction of each table.
    previous: BTreeMap<TableId, Vec<u16>>,
}

impl CallCounter {
    fn count(&mut self, table: TableId, mut slots: Vec<u16>, further_shards: usize) {
        slots.sort_unstable();
        slots.dedup();

        let counts = self.tables.entry(table).or_default();
        counts.transactions += 1;
        counts.further_shards += further_shards as u64;
        if slots.len() > 1 {
            let previous = self.previous.entry(table).or_default();
            counts.crossing += 1;
            counts.further_slots += slots.len() as u64 - 1;
            counts.contended += u64::from(slots.iter().any(|slot| previous.binary_search(slot).is_ok()));
            *previous = slots;
        }
    }
}

impl Transactions {
    /// Counts an attempt that a shard of `table` coordinates.
    pub(super) fn count_attempt(&self, table: TableId, write: &Write, further_shards: usize) {
        let directory = self.member.directory();
        let slots = write.keys().map(|key| slot_of(&directory, key)).collect();
        self.calls.lock().count(table, slots, further_shards);
    }

    /// Counts a read of a view.
    pub(crate) fn count_view_read(&self, view: TableId, level: ReadLevel) {
        if matches!(level, ReadLevel::Linearizable | ReadLevel::AtLeast(_)) {
            self.calls.lock().tables.entry(view).or_default().fresh_reads += 1;
        }
    }

    /// The counts of the tables that exist.
    pub(crate) fn call_counts(&self) -> Vec<(TableId, CallCounts<u64>)> {
        let directory = self.member.directory();
        let mut counter = self.calls.lock();
        counter.tables.retain(|table, _| directory.table(*table).is_some());
        counter.previous.retain(|table, _| directory.table(*table).is_some());
        counter.tables.iter().map(|(table, counts)| (*table, *counts)).collect()
    }
}

/// The slot of an encoded key. A key of a range table lies beside no other, so a hash of it stands in.
fn slot_of(directory: &Directory, encoded: &Bytes) -> u16 {
    match directory.descriptor(parts::table_of(encoded)).map(|table| &table.partitioning) {
        Some(Partitioning::Hash) => SlotRange::slot_of(encoded).0,
        _ => keyspace::slot(encoded).0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_transaction_crosses_with_two_slots_and_is_contended_if_the_crossing_one_before_had_one_of_them() {
        let mut counter = CallCounter::default();
        for slots in [vec![7, 1, 7], vec![7, 7], vec![2, 3, 7], vec![1, 4]] {
            counter.count(TableId(1), slots, 1);
        }

        let expected = CallCounts {
            transactions: 4,
            further_shards: 4,
            further_slots: 4,
            crossing: 3,
            contended: 1,
            fresh_reads: 0,
        };
        assert_eq!(counter.tables[&TableId(1)], expected);
    }
}
