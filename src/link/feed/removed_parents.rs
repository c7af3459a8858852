//! Follows a cascade from the children of a deleted row to their own children.
//!
//! The log shows only the deleted order. The link finds its items in Trivet, and only their documents say which options
//! have gone with them. So while a table has doubts, it notes each document that it replaces or deletes. The table of the
//! options waits until those doubts are resolved, and then looks up the children of the noted rows.
//!
//! Noting too many rows only costs look-ups. If the table may never have had a deleted row, its children are compared
//! whole.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::runtime::sleep;

use super::feeder::StartedLink;
use super::references::References;
use super::servers::fields;
use super::writer::{FeedWriter, StoredValues};
use crate::source::{ParentKey, Point, Reference, Span};

/// Maximum number of rows that a table notes for one foreign key.
const ROWS_MAX: usize = 32_768;
/// How often a table checks whether the table of its parents has resolved its doubts.
const PARENT_POLL: Duration = Duration::from_millis(5);

/// The noted rows of one table, for each foreign key that a cascade has passed.
#[derive(Default)]
pub struct RemovedParents(BTreeMap<Arc<ParentKey>, NotedRows>);

#[derive(Default)]
struct NotedRows {
    references: References,
    count: usize,
    /// Whether further rows may be gone.
    is_incomplete: bool,
}

impl NotedRows {
    fn add(&mut self, key: &ParentKey, document: &[u8]) {
        if self.is_incomplete {
            return;
        }

        self.count += 1;
        let reference = |values| Reference { columns: key.columns.clone(), values, is_exact: key.is_exact };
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
        self.removed_parents.0.entry(key.clone()).or_default().is_incomplete |= is_repeated || may_lack_rows;
    }

    /// Whether the table must read each document before it replaces it.
    pub fn notes_removed_parents(&self) -> bool {
        !self.removed_parents.0.is_empty() && self.doubts.are_open()
    }

    /// Notes the present document of a key, which the next edit replaces or deletes.
    pub fn note_replaced(&mut self, stored: &StoredValues, key: &Bytes) {
        let Some(document) = self.value(stored, key).filter(|_| self.notes_removed_parents()).cloned() else { return };
        self.removed_parents.0.iter_mut().for_each(|(key, rows)| rows.add(key, &document));
    }
}

/// Waits for the parent rows that cascades have deleted so far. `None` if any row may be gone.
pub async fn take_removed_parents(link: &StartedLink<'_>, key: &Arc<ParentKey>) -> Option<References> {
    let parent = &link.feeders[link.servers.scopes[0].part_of(key.parent)];
    let mut awaited = None;
    loop {
        // Between two batches, both tables have the same events.
        let no_events = link.cutter.suspend().await;
        let mut writer = parent.writer.lock().await;
        let doubts = *awaited.get_or_insert(writer.doubts.raised());
        if !writer.position.plan.is_complete() || writer.delay.is_some() {
            return None;
        }

        if writer.doubts.have_resolved(doubts) {
            let rows = std::mem::take(writer.removed_parents.0.get_mut(key)?);
            return (!rows.is_incomplete).then_some(rows.references);
        }
        drop((writer, no_events));
        sleep(PARENT_POLL).await;
    }
}
