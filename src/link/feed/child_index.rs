//! Finds the rows that refer to a parent row, without a scan of the table.
//!
//! The first cascade after a start scans the table, and builds the index on its way. Each write then adds its row. The
//! index never forgets a row, and knows only hashes of the values, so it may name too many keys. It misses none.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

use bytes::Bytes;

use super::references::{ForeignKey, References, values_of};

/// Maximum size of all indexes of a link. A row takes about 30 bytes. Cascades scan a table whose index does not fit.
const INDEX_BYTES_MAX: usize = 64 << 20;
/// A row is not added again if it is among this many newest children of its parent.
const SIBLINGS_CHECKED_MAX: usize = 32;
/// The size of the offset of the previous entry, and of the length of the key, which precede each key.
const HEADER_BYTES: usize = 8;
/// The hash of the rows that may refer to any parent.
const ANY_PARENT: u32 = 0;

/// The bytes that the indexes of one link use.
#[derive(Clone, Default)]
pub struct IndexBudget(Arc<AtomicUsize>);

/// The indexes of one table. The default keeps none.
#[derive(Default)]
pub struct ChildIndex {
    budget: Option<IndexBudget>,
    by_key: BTreeMap<ForeignKey, KeysByParent>,
    /// Whether a scan is adding the stored rows.
    is_building: bool,
    /// The table's share of the budget.
    bytes: usize,
}

/// For each hash of a parent, a linked list of keys.
#[derive(Default)]
struct KeysByParent {
    /// The offset of the newest entry of each list.
    newest: HashMap<u32, u32>,
    entries: Vec<u8>,
}

impl ChildIndex {
    /// An empty index that shares this budget.
    pub fn within(budget: IndexBudget) -> ChildIndex {
        ChildIndex { budget: Some(budget), ..ChildIndex::default() }
    }

    /// The keys of all rows that may refer to these parents. `None` if the table needs a scan.
    pub fn children(&self, parents: &References) -> Option<BTreeSet<Bytes>> {
        let mut keys = BTreeSet::new();
        for (foreign_key, parents) in parents.by_key() {
            let index = self.by_key.get(foreign_key).filter(|_| !self.is_building)?;
            let hashes = parents.keys().map(|values| hash_of(values)).chain([ANY_PARENT]);
            keys.extend(hashes.flat_map(|hash| index.list(hash)).map(Bytes::copy_from_slice));
        }
        Some(keys)
    }

    /// Begins again, also with the foreign keys of these parents. The caller then adds all stored rows.
    pub fn begin_scan(&mut self, parents: &References) {
        if self.budget.is_some() {
            let known = std::mem::take(&mut self.by_key).into_keys();
            let all = known.chain(parents.by_key().map(|(foreign_key, _)| foreign_key.clone()));
            self.by_key = all.map(|foreign_key| (foreign_key, KeysByParent::default())).collect();
            self.is_building = true;
        }
    }

    /// Notes that all stored rows are added.
    pub fn end_scan(&mut self) {
        self.is_building = false;
    }

    /// Adds a stored or written row.
    pub fn add(&mut self, key: &[u8], document: &[u8]) {
        let Some(IndexBudget(used)) = self.budget.as_ref().filter(|_| !self.by_key.is_empty()) else { return };
        for (foreign_key, index) in &mut self.by_key {
            match values_of(document, foreign_key) {
                Some(values) if values.iter().any(|value| value == "null") => {}
                values => index.add(values.map_or(ANY_PARENT, |values| hash_of(&values)), key),
            }
        }

        let bytes = self.by_key.values().map(KeysByParent::bytes).sum();
        let of_others = used.fetch_sub(self.bytes, Relaxed) - self.bytes;
        if of_others + bytes <= INDEX_BYTES_MAX {
            used.fetch_add(bytes, Relaxed);
            self.bytes = bytes;
            return;
        }

        // A table that is too large for its first scan stays so. Otherwise the next scan drops the outdated entries.
        self.budget.take_if(|_| self.is_building);
        self.by_key.clear();
        self.bytes = 0;
    }
}

impl KeysByParent {
    fn add(&mut self, hash: u32, key: &[u8]) {
        if self.list(hash).take(SIBLINGS_CHECKED_MAX).any(|known| known == key) {
            return;
        }

        let offset = self.entries.len() as u32;
        let previous = self.newest.insert(hash, offset).unwrap_or(u32::MAX);
        self.entries.extend(previous.to_le_bytes());
        self.entries.extend((key.len() as u32).to_le_bytes());
        self.entries.extend(key);
    }

    fn list(&self, hash: u32) -> impl Iterator<Item = &[u8]> {
        let number = |at: usize| u32::from_le_bytes(*self.entries[at..].first_chunk().expect("an entry has a header"));
        let previous = move |&offset: &u32| Some(number(offset as usize)).filter(|previous| *previous != u32::MAX);
        std::iter::successors(self.newest.get(&hash).copied(), previous).map(move |offset| {
            let offset = offset as usize;
            &self.entries[offset + HEADER_BYTES..][..number(offset + HEADER_BYTES / 2) as usize]
        })
    }

    fn bytes(&self) -> usize {
        self.entries.len() + self.newest.capacity() * (size_of::<(u32, u32)>() + 1)
    }
}

fn hash_of(values: &[String]) -> u32 {
    let mut hasher = DefaultHasher::new();
    values.hash(&mut hasher);
    hasher.finish() as u32
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::source::Reference;

    fn order(id: u32) -> References {
        let mut references = References::default();
        references.add(&Reference {
            columns: ["order".to_owned()].into(),
            values: vec![id.to_string()],
            is_exact: true,
            deletes_children: true,
        });
        references
    }

    #[test]
    fn a_complete_index_names_every_row_that_may_refer_to_a_parent() {
        let mut index = ChildIndex::within(IndexBudget::default());
        index.begin_scan(&order(7));
        for (key, document) in
            [("a", r#"{"order":7}"#), ("b", r#"{"order":8}"#), ("c", r#"{"order":null}"#), ("d", "{}")]
        {
            index.add(key.as_bytes(), document.as_bytes());
        }
        assert_eq!(index.children(&order(7)), None);

        index.end_scan();
        index.add(b"b", br#"{"order":7}"#);
        assert_eq!(index.children(&order(7)), Some(["a", "b", "d"].map(Bytes::from).into()));
        assert_eq!(index.children(&order(9)), Some(["d"].map(Bytes::from).into()));
    }

    #[test]
    fn an_index_beyond_the_budget_returns_its_memory_and_is_not_built_again() {
        let budget = IndexBudget(Arc::new(AtomicUsize::new(INDEX_BYTES_MAX - 1_000)));
        let mut index = ChildIndex::within(budget.clone());
        for _ in 0..2 {
            index.begin_scan(&order(7));
            (0..100).for_each(|id: u32| index.add(&id.to_le_bytes(), format!(r#"{{"order":{id}}}"#).as_bytes()));
            index.end_scan();
            assert_eq!((index.children(&order(7)), budget.0.load(Relaxed)), (None, INDEX_BYTES_MAX - 1_000));
        }
    }
}
