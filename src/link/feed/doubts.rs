//! The rows that may differ from their source, although the log has been applied.
//!
//! A log can say that rows have changed without showing them: a foreign key has deleted them, or an update omits a large
//! value that the table lacks. Each such event raises a *doubt*, and `inquiry` reads the rows from the source. A mark flows
//! only when all doubts before it are resolved. So the source age grows by the time of the inquiry, and no further.
//!
//! The plan stores only which tables have doubts. After a restart, or with too many doubts, the link compares them whole.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;

use super::position::TableSet;
use super::references::References;
use crate::source::{ParentKey, Reference};

/// Maximum size of the doubts of one table of Trivet that wait for an inquiry.
const DOUBT_BYTES_MAX: usize = 2 << 20;
/// What one doubt takes besides its texts.
const DOUBT_OVERHEAD_BYTES: usize = 96;

/// The doubts that one inquiry resolves.
#[derive(Clone, Default)]
pub struct DoubtList {
    /// The tables of which any row may differ.
    pub tables: TableSet,
    /// For each table, the parent rows whose children may differ.
    pub references: BTreeMap<usize, References>,
    /// The foreign keys whose deleted parents another table of the link will name, each with the table of the children.
    pub ancestors: BTreeMap<Arc<ParentKey>, usize>,
    /// Single rows by table and key.
    pub rows: BTreeMap<(usize, Bytes), DoubtedRow>,
    /// The number of rows that the logs had changed before the first of these cascades.
    pub changes_before: Option<u64>,
    /// The number of doubts so far, including these.
    raised: u64,
    bytes: usize,
}

/// A row whose last changes the table lacks.
#[derive(Clone)]
pub struct DoubtedRow {
    /// A document that has its primary key.
    pub primary_key: Bytes,
    /// The fields that no change has touched since the previous inquiry began. After that inquiry, their stored values
    /// are right, so the link can use them for a change that omits them. Otherwise a hot row would stay in doubt.
    valid_fields: Vec<String>,
}

/// The doubts about one table of Trivet.
#[derive(Default)]
pub struct Doubts {
    waiting: DoubtList,
    running: Arc<DoubtList>,
    resolved: u64,
    /// The servers whose last cascade belongs to a transaction of which the cursor has no part yet.
    pub ahead_of_cursor: BTreeSet<usize>,
}

impl DoubtList {
    fn doubted_tables(&self) -> impl Iterator<Item = usize> {
        let children = self.references.keys().chain(self.ancestors.values()).copied();
        self.tables.iter().chain(children).chain(self.rows.keys().map(|(table, _)| *table))
    }
}

impl Doubts {
    /// Notes that a cascade follows this many changes of rows.
    pub fn note_cascade(&mut self, changes: u64) {
        self.waiting.changes_before.get_or_insert(changes);
    }

    /// Doubts all rows of a table.
    pub fn raise_table(&mut self, table: usize) {
        self.waiting.raised += 1;
        self.waiting.tables.set(table, true);
    }

    /// Doubts the rows of a table that refer to a parent row.
    pub fn raise_children(&mut self, table: usize, parent: &Reference) {
        if self.admit(table, parent.values.iter().map(String::len).sum())
            && !self.waiting.references.entry(table).or_default().add(parent)
        {
            self.raise_table(table);
        }
    }

    /// Doubts the rows of a table that refer to the parents that a cascade has deleted in another one.
    pub fn raise_descendants(&mut self, table: usize, key: &Arc<ParentKey>) {
        self.waiting.raised += 1;
        self.waiting.ancestors.insert(key.clone(), table);
    }

    /// Tells the running inquiry the deleted parents of one of its keys. `None` means any.
    pub fn name_parents(&mut self, key: &ParentKey, parents: Option<References>) {
        let running = Arc::make_mut(&mut self.running);
        let Some(table) = running.ancestors.remove(key) else { return };
        match parents {
            Some(parents) => running.references.entry(table).or_default().extend(parents),
            None => running.tables.set(table, true),
        }
    }

    /// Doubts one row, because the table skips a change that has left these fields unchanged.
    pub fn raise_row(&mut self, table: usize, key: &Bytes, primary_key: Bytes, unchanged: &[String]) {
        let row = (table, key.clone());
        let is_valid = |field: &&String| match self.waiting.rows.get(&row) {
            Some(earlier) => earlier.valid_fields.contains(field),
            None => self.running.rows.contains_key(&row),
        };
        let valid_fields = Vec::from_iter(unchanged.iter().filter(is_valid).cloned());

        let field_bytes: usize = valid_fields.iter().map(String::len).sum();
        if self.admit(table, key.len() + primary_key.len() + field_bytes) {
            self.waiting.rows.insert(row, DoubtedRow { primary_key, valid_fields });
        }
    }

    /// Counts a doubt. Returns false if one about its whole table covers it.
    fn admit(&mut self, table: usize, bytes: usize) -> bool {
        if self.waiting.tables.contains(table) || self.waiting.bytes + bytes > DOUBT_BYTES_MAX {
            self.raise_table(table);
            return false;
        }
        self.waiting.raised += 1;
        self.waiting.bytes += bytes + DOUBT_OVERHEAD_BYTES;
        true
    }

    /// Forgets the single rows of tables whose copy begins. Their primary keys may have another form by now, so a look-up
    /// would take the rows for deleted.
    pub fn forget_rows(&mut self, copied: &TableSet) {
        for list in [&mut self.waiting, Arc::make_mut(&mut self.running)] {
            list.rows.retain(|(table, _), _| !copied.contains(*table));
        }
    }

    /// Whether the stored document of a key may lack an earlier change of these fields.
    pub fn cover(&self, table: usize, key: &Bytes, fields: &[String]) -> bool {
        let lacks_field = |row: &DoubtedRow| !fields.iter().all(|field| row.valid_fields.contains(field));
        let covers = |list: &DoubtList| {
            list.tables.contains(table) || list.rows.get(&(table, key.clone())).is_some_and(lacks_field)
        };
        self.are_open() && (covers(&self.waiting) || covers(&self.running))
    }

    /// Whether any row of a table is in doubt.
    pub fn cover_a_table(&self) -> bool {
        !self.waiting.tables.is_empty() || !self.running.tables.is_empty()
    }

    /// Whether the source may have had rows that the table lacks.
    pub fn may_hide_rows(&self) -> bool {
        self.cover_a_table() || !self.waiting.rows.is_empty() || !self.running.rows.is_empty()
    }

    /// The number of doubts so far.
    pub fn raised(&self) -> u64 {
        self.waiting.raised
    }

    /// Whether the first `count` doubts are resolved.
    pub fn have_resolved(&self, count: u64) -> bool {
        self.resolved >= count
    }

    /// Whether any doubt is unresolved.
    pub fn are_open(&self) -> bool {
        !self.have_resolved(self.raised())
    }

    /// The tables with unresolved doubts.
    pub fn tables(&self) -> TableSet {
        self.waiting.doubted_tables().chain(self.running.doubted_tables()).collect()
    }

    /// The doubts for the next inquiry. They are those of the last one if that has not ended.
    pub fn begin(&mut self) -> Arc<DoubtList> {
        if self.running.raised <= self.resolved {
            let next = DoubtList { raised: self.waiting.raised, ..DoubtList::default() };
            self.running = Arc::new(std::mem::replace(&mut self.waiting, next));
        }
        self.running.clone()
    }

    /// Notes that the inquiry has ended.
    pub fn end(&mut self) {
        self.resolved = self.resolved.max(std::mem::take(&mut self.running).raised);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_inquiry_resolves_only_the_doubts_before_it_and_an_interrupted_one_none() {
        let key = Bytes::from_static(b"k");
        let text = ["text".to_owned()];
        let mut doubts = Doubts::default();
        doubts.raise_row(0, &key, Bytes::new(), &[]);
        doubts.begin();
        doubts.raise_table(1);
        assert_eq!(doubts.begin().rows.len(), 1);
        assert!(doubts.cover(0, &key, &text) && !doubts.have_resolved(1));

        doubts.end();
        assert!(doubts.have_resolved(1) && doubts.are_open() && !doubts.cover(0, &key, &text));
        assert_eq!(doubts.tables().iter().collect::<Vec<_>>(), [1]);
    }

    #[test]
    fn a_row_that_changes_during_its_inquiry_gets_its_untouched_fields_from_it() {
        let key = Bytes::from_static(b"k");
        let both = ["text", "photo"].map(String::from);
        let text = &both[..1];
        let mut doubts = Doubts::default();
        doubts.raise_row(0, &key, Bytes::new(), &both);
        doubts.begin();
        doubts.raise_row(0, &key, Bytes::new(), text);
        doubts.raise_row(0, &key, Bytes::new(), &both);
        assert!(doubts.cover(0, &key, text));

        doubts.end();
        doubts.begin();
        assert!(!doubts.cover(0, &key, text) && doubts.cover(0, &key, &both));
    }

    #[test]
    fn too_many_doubts_become_one_about_their_table() {
        let mut doubts = Doubts::default();
        (0..100_000).for_each(|number| doubts.raise_row(3, &number.to_string().into(), Bytes::new(), &[]));
        let list = doubts.begin();
        assert!(list.tables.contains(3) && list.rows.len() <= DOUBT_BYTES_MAX / DOUBT_OVERHEAD_BYTES + 1);
    }
}
