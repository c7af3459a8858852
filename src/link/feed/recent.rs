//! The rows that the logs have changed recently.
//!
//! Versions show a sweep which keys have changed since its snapshot. But they do not name the source table that has caused
//! them, and a bad row may have no key.

use std::collections::{HashSet, VecDeque};
use std::hash::{DefaultHasher, Hash, Hasher};

/// Maximum number of changes that are remembered.
const CHANGES_MAX: usize = 1 << 17;

/// The hashes of the last changed rows, the newest first.
#[derive(Default)]
pub struct RecentChanges {
    hashes: VecDeque<u64>,
    count: u64,
}

/// The rows that have changed after some moment.
pub struct ChangedRows {
    hashes: HashSet<u64>,
    /// False if the oldest of these changes are forgotten.
    pub is_complete: bool,
}

impl RecentChanges {
    /// Notes a change of the row with this key or name.
    pub fn note(&mut self, table: usize, key: &[u8]) {
        self.hashes.truncate(CHANGES_MAX - 1);
        self.hashes.push_front(hash(table, key));
        self.count += 1;
    }

    /// The number of changes so far.
    pub fn count(&self) -> u64 {
        self.count
    }

    /// The changes after an earlier [`RecentChanges::count`].
    pub fn since(&self, count: u64) -> ChangedRows {
        let later = usize::try_from(self.count - count).unwrap_or(usize::MAX);
        ChangedRows { hashes: self.hashes.iter().take(later).copied().collect(), is_complete: later <= CHANGES_MAX }
    }
}

impl ChangedRows {
    /// Whether a row is known to have changed.
    pub fn contains(&self, table: usize, key: &[u8]) -> bool {
        self.hashes.contains(&hash(table, key))
    }
}

fn hash(table: usize, key: &[u8]) -> u64 {
    let mut hasher = DefaultHasher::new();
    (table, key).hash(&mut hasher);
    hasher.finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_that_has_forgotten_changes_says_so() {
        let mut recent = RecentChanges::default();
        (0..=CHANGES_MAX).for_each(|table| recent.note(table, b"key"));
        let shown = |since: ChangedRows| (since.is_complete, [0, 1, 2].map(|table| since.contains(table, b"key")));
        assert_eq!(shown(recent.since(0)), (false, [false, true, true]));
        assert_eq!(shown(recent.since(1)), (true, [false, true, true]));
        assert_eq!(shown(recent.since(2)), (true, [false, false, true]));
    }
}
