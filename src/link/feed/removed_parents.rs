//! Follows a cascade from the children of a deleted row to their own children.
//!
//! The log shows only the deleted order. The link finds its items in Trivet, and only their documents say which options
//! have gone with them. So from the start of that transaction until its doubts are resolved, the table of the items notes
//! each document that it replaces or deletes. The table of the options then looks up the children of the noted rows.
//!
//! Noting too many rows only costs look-ups. If the table may never have had a deleted row, its children are compared
//! whole.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;

use super::references::References;
use super::servers::fields;
use super::writer::{FeedWriter, StoredValues};
use crate::source::{ParentKey, Point, Reference, Span};

/// Maximum number of rows that a table notes for one foreign key.
const ROWS_MAX: usize = 32_768;

/// The rows that cascades may have deleted from one table.
#[derive(Default)]
pub struct RemovedParents {
    /// The noted rows for each foreign key that a cascade has passed.
    by_key: BTreeMap<Arc<ParentKey>, NotedRows>,
    /// For each server, its last transaction with such a cascade. That transaction can insert a deleted row again.
    transactions: BTreeMap<usize, Span>,
}

impl RemovedParents {
    /// Removes the noted rows of a foreign key. `None` if any row may be gone.
    pub fn take(&mut self, key: &ParentKey) -> Option<References> {
        let rows = std::mem::take(self.by_key.get_mut(key)?);
        (!rows.is_incomplete).then_some(rows.references)
    }
}

#[derive(Default)]
struct NotedRows {
    references: References,
    count: usize,
    /// Whether further rows may be gone.
    is_incomplete: bool,
}

impl NotedRows {
    fn add(&mut self, key: &ParentKey, document: &[u8], is_deleted: bool) {
        if self.is_incomplete {
            return;
        }

        self.count += 1;
        let deletes_children = is_deleted && key.deletes_children;
        let reference =
            |values| Reference { columns: key.columns.clone(), values, is_exact: key.is_exact, deletes_children };
        let parent = fields(document, &key.referenced).map(reference);
        if self.count > ROWS_MAX || !parent.is_some_and(|parent| self.references.add(&parent)) {
            *self = NotedRows { is_incomplete: true, ..NotedRows::default() };
        }
    }
}

impl FeedWriter<'_> {
    /// Notes that a cascade passes a foreign key from or to this table, in the transaction that begins at `span`.
    pub fn note_descent(&mut self, server: usize, key: &Arc<ParentKey>, span: &Span) {
        let tables = self.sources.part().tables.clone();
        if tables.contains(&key.child) {
            let table = server * self.sources.names + key.child - tables.start;
            self.doubts.raise_descendants(table, key);
            self.position.plan.doubted.set(table, true);
            self.doubts.ahead_of_cursor.insert(server);
            return;
        }

        // An earlier start may already have deleted the rows of this transaction.
        let first_row = Span { end: Point(span.start.0, 1), ..span.clone() };
        let is_repeated = self.ahead[server].contains(&first_row);
        let has_letters = self.saver.progress.lock().letters.all().any(|letter| letter.table == self.letter_table);
        let may_lack_rows = !self.position.plan.is_complete() || self.doubts.may_hide_rows() || has_letters;
        self.removed_parents.by_key.entry(key.clone()).or_default().is_incomplete |= is_repeated || may_lack_rows;
        self.removed_parents.transactions.insert(server, Span { end: Point(span.start.0 + 1, 0), ..span.clone() });
    }

    /// Whether the table must read each document before it replaces it.
    pub fn notes_removed_parents(&self) -> bool {
        let RemovedParents { by_key, transactions } = &self.removed_parents;
        let is_unfinished = |(server, span): (&usize, &Span)| !self.position.cursors[*server].contains(span);
        !by_key.is_empty() && (self.doubts.are_open() || transactions.iter().any(is_unfinished))
    }

    /// Notes the present document of a key, which the next edit replaces or deletes. `is_deleted` says that the source
    /// has deleted the row.
    pub fn note_replaced(&mut self, stored: &StoredValues, key: &Bytes, is_deleted: bool) {
        let Some(document) = self.value(stored, key).filter(|_| self.notes_removed_parents()).cloned() else { return };
        self.removed_parents.by_key.iter_mut().for_each(|(key, rows)| rows.add(key, &document, is_deleted));
    }
}
