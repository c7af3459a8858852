//! Merges the changes of several tables into groups of one version, in the order of versions.
//!
//! A change waits until all tables are complete up to its version. A table that catches up sends its changes in the
//! order of keys, so any number of them could wait. If they exceed the limit, the merger drops the newest versions and
//! ignores all later ones. After it has returned the rest, the tables must be followed again from there.

use std::collections::BTreeMap;
use std::sync::Arc;

use trivet_base::types::{Change, Timestamp};

use super::ChangeGroup;

/// Estimated bytes of a waiting change, besides its key and values.
const CHANGE_BYTES: usize = 256;

/// The changes that wait for other tables.
pub(super) struct Merger {
    tables: Vec<Arc<str>>,
    /// For each table, the version up to which all changes have arrived.
    complete: Vec<Timestamp>,
    /// All changes up to this version were returned.
    pub(super) position: Timestamp,
    waiting: BTreeMap<Timestamp, Vec<(Arc<str>, Change)>>,
    bytes: usize,
    bytes_max: usize,
    /// Changes after this version were dropped.
    ceiling: Option<Timestamp>,
}

impl Merger {
    /// Starts after `position`. At most `bytes_max` of changes wait, or all changes of one version if they are more.
    pub(super) fn new(tables: Vec<Arc<str>>, position: Timestamp, bytes_max: usize) -> Merger {
        let complete = vec![position; tables.len()];
        Merger { tables, complete, position, waiting: BTreeMap::new(), bytes: 0, bytes_max, ceiling: None }
    }

    pub(super) fn tables(&self) -> &[Arc<str>] {
        &self.tables
    }

    /// The newest version that waits.
    pub(super) fn newest(&self) -> Option<Timestamp> {
        self.waiting.keys().next_back().copied()
    }

    /// Adds a page of the table with this index.
    pub(super) fn add(&mut self, table: usize, changes: Vec<Change>, complete_until: Option<Timestamp>) {
        for change in changes {
            if change.timestamp > self.position && self.ceiling.is_none_or(|ceiling| change.timestamp <= ceiling) {
                self.bytes += size(&change);
                self.waiting.entry(change.timestamp).or_default().push((self.tables[table].clone(), change));
            }
        }
        self.complete[table] = self.complete[table].max(complete_until.unwrap_or_default());
    }

    /// Removes the groups that are complete, and applies the limit to the rest. Also returns whether all tables must be
    /// followed again after [`Merger::position`].
    pub(super) fn take(&mut self) -> (Vec<ChangeGroup>, bool) {
        self.position = self.complete.iter().copied().chain(self.ceiling).min().unwrap_or(self.position);
        let mut groups = Vec::new();
        while let Some(entry) = self.waiting.first_entry().filter(|entry| *entry.key() <= self.position) {
            let (version, mut changes) = entry.remove_entry();
            self.bytes -= changes.iter().map(|(_, change)| size(change)).sum::<usize>();
            changes.sort_by(|(one, first), (other, second)| (one, &first.key).cmp(&(other, &second.key)));
            groups.push(ChangeGroup { version, changes });
        }

        // Everything before the dropped changes is returned, so the tables can send those again.
        if self.ceiling == Some(self.position) {
            self.ceiling = None;
            self.complete.fill(self.position);
            return (groups, true);
        }

        while self.bytes > self.bytes_max
            && self.waiting.len() > 1
            && let Some((version, changes)) = self.waiting.pop_last()
        {
            self.bytes -= changes.iter().map(|(_, change)| size(change)).sum::<usize>();
            self.ceiling = Some(version.previous());
        }
        (groups, false)
    }
}

fn size(change: &Change) -> usize {
    let previous = change.previous.as_ref().map_or(0, |previous| previous.value.len());
    CHANGE_BYTES + change.key.len() + change.value.as_ref().map_or(0, |value| value.len()) + previous
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const LAST: u64 = 20;

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..Default::default() })]

        /// Each table sends its changes in any order, one on each page.
        #[test]
        fn every_version_is_returned_whole_once_and_in_order_within_the_memory_limit(
            written in prop::collection::vec((0..3_usize, 1..=LAST), 0..40),
            turns in prop::collection::vec(0..3_usize, 1..8),
            changes_max in 0..12_usize,
        ) {
            let change = |number: usize| Change {
                key: format!("{number:02}").into(),
                timestamp: Timestamp(written[number].1),
                value: None,
                expires_ms: None,
                previous: None,
            };
            let after = |position: Timestamp| -> Vec<Vec<Change>> {
                let of = |table| (0..written.len()).filter(|&at| written[at].0 == table && written[at].1 > position.0).map(change).collect();
                (0..3_usize).map(of).collect()
            };
            let tables: Vec<Arc<str>> = vec!["a".into(), "b".into(), "c".into()];
            let mut merger = Merger::new(tables.clone(), Timestamp::ZERO, changes_max * (CHANGE_BYTES + 2));
            let (mut unsent, mut got) = (after(Timestamp::ZERO), Vec::new());
            for table in turns.into_iter().chain(0..3).cycle().take(20_000) {
                let page = Vec::from_iter(unsent[table].pop());
                let complete = unsent[table].iter().map(|change| change.timestamp.0 - 1).min().unwrap_or(LAST);
                merger.add(table, page, Some(Timestamp(complete)));
                let (groups, restarts) = merger.take();
                got.extend(groups);
                prop_assert!(merger.bytes <= merger.bytes_max || merger.waiting.len() == 1);
                if merger.position == Timestamp(LAST) {
                    break;
                } else if restarts {
                    unsent = after(merger.position);
                }
            }
            let mut expected = Vec::new();
            for version in 1..=LAST {
                let mut numbers: Vec<usize> = (0..written.len()).filter(|&at| written[at].1 == version).collect();
                numbers.sort_by_key(|&at| written[at].0);
                let changes: Vec<_> = numbers.into_iter().map(|at| (tables[written[at].0].clone(), change(at))).collect();
                if !changes.is_empty() {
                    expected.push(ChangeGroup { version: Timestamp(version), changes });
                }
            }
            prop_assert_eq!(got, expected);
        }
    }
}
