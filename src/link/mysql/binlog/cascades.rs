//! Collects what the foreign keys may have changed in one transaction.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::source::{EventKind, ParentKey, Reference};

/// The size of the deleted parents of one transaction. Beyond that, all rows of their children count as changed.
const PARENT_BYTES_MAX: usize = 2 << 20;

/// The linked rows that may have changed without events.
#[derive(Default)]
pub struct Cascades {
    tables: BTreeSet<usize>,
    /// The deleted parents, each with the table of its children.
    parents: Vec<(usize, Reference)>,
    /// The foreign keys through which the deletions of children continue.
    pub descents: BTreeSet<Arc<ParentKey>>,
    /// The size of `parents`.
    pub bytes: usize,
}

impl Cascades {
    /// Adds all rows of these tables.
    pub fn add_tables<'a>(&mut self, tables: impl IntoIterator<Item = &'a usize>) {
        self.tables.extend(tables);
    }

    /// Adds the rows of a table that refer to a parent.
    pub fn add_children(&mut self, table: usize, parent: Reference) {
        if self.tables.contains(&table) {
            return;
        }
        let value_bytes: usize = parent.values.iter().map(|value| size_of::<String>() + value.len()).sum();
        self.bytes += size_of::<(usize, Reference)>() + value_bytes;
        self.parents.push((table, parent));
        if self.bytes > PARENT_BYTES_MAX {
            self.forget_parents();
        }
    }

    /// Replaces each parent by the whole table of its children.
    pub fn forget_parents(&mut self) {
        self.tables.extend(std::mem::take(&mut self.parents).into_iter().map(|(table, _)| table));
        self.bytes = 0;
    }

    /// Replaces each descent by the whole table of its children.
    pub fn forget_descents(&mut self) {
        self.tables.extend(std::mem::take(&mut self.descents).iter().map(|key| key.child));
    }

    /// The events for all tables but those that are copied anyway.
    pub fn into_events(mut self, copied: &BTreeSet<usize>) -> Vec<EventKind> {
        // A table that is copied does not name the rows that it loses.
        if self.descents.iter().any(|key| copied.contains(&key.parent)) {
            self.forget_descents();
        }

        let parents = self.parents.into_iter().filter(|(table, _)| !self.tables.contains(table));
        let all = self.tables.iter().map(|table| (*table, None)).chain(parents.map(|(table, it)| (table, Some(it))));
        all.filter(|(table, _)| !copied.contains(table))
            .map(|(table, parent)| EventKind::Cascaded { table, parent })
            .chain(self.descents.into_iter().map(EventKind::Descended))
            .collect()
    }
}
