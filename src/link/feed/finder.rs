//! Finds the rows that a topic deletes without showing their keys.
//!
//! Such a deletion has some fields of its row, so a scan finds the row. Most of them concern rows that the table never had,
//! as when a new link reads a compacted topic. A filter of the stored fields answers those after the first scan.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use trivet_base::types::ScanBounds;

use super::servers::fields;
use super::writer::{FeedWriter, StoredValues};
use super::written::WrittenKeys;
use crate::context::Failure;
use crate::progress::to_json;
use crate::source::{Event, EventKind, FieldTexts, SourceKey, VagueDeletion};

/// The finder begins again after it has met more lists of names than this.
const NAME_LISTS_MAX: usize = 16;
/// A deletion that matches this many rows is unclear, whatever happens to them.
const MATCHES_MAX: usize = 4;

/// What one start knows about the fields of the stored rows.
pub struct DeletionFinder {
    /// The names of the fields that deletions have had.
    name_lists: BTreeSet<Vec<String>>,
    /// These fields of all stored rows.
    filter: WrittenKeys,
    /// Whether a document has lacked them.
    has_other_rows: bool,
    /// For the deletions among the present events: the keys that have had their fields.
    matches: BTreeMap<FieldTexts, BTreeSet<Bytes>>,
}

/// The result of a search.
pub enum DeletedRow {
    /// The table lacks the deleted row.
    Nothing,
    /// The row has this key.
    Row(SourceKey),
    /// The table may have the row.
    Unclear,
}

impl DeletionFinder {
    fn new() -> DeletionFinder {
        DeletionFinder {
            name_lists: BTreeSet::new(),
            filter: WrittenKeys::none(),
            has_other_rows: false,
            matches: BTreeMap::new(),
        }
    }

    /// Notes a stored or written row.
    pub fn note(&mut self, key: &[u8], document: &[u8]) {
        let all: Vec<FieldTexts> = self.name_lists.iter().filter_map(|names| texts(document, names)).collect();
        self.has_other_rows |= all.is_empty();
        for fields in all {
            self.filter.add(&to_json(&fields));
            if let Some(keys) = self.matches.get_mut(&fields).filter(|keys| keys.len() < MATCHES_MAX) {
                keys.insert(Bytes::copy_from_slice(key));
            }
        }
    }

    /// Begins to collect the rows with these fields. Returns whether the table may have any.
    fn begin_search(&mut self, deleted_fields: Vec<&FieldTexts>) -> bool {
        self.matches.clear();
        let mut may_be_stored = false;
        for fields in deleted_fields {
            may_be_stored |= self.name_lists.insert(names(fields)) || !self.filter.lacks(&to_json(fields));
            self.matches.insert(fields.clone(), BTreeSet::new());
        }
        may_be_stored
    }
}

impl FeedWriter<'_> {
    /// Adds the rows that match the vague deletions among these events to `stored`.
    pub async fn search_deleted_rows(
        &mut self,
        events: &[(usize, Event)],
        stored: &mut StoredValues,
    ) -> Result<(), Failure> {
        let deleted_fields = events.iter().filter_map(|(_, event)| match &event.kind {
            EventKind::VaguelyDeleted(deletion) if self.known_key(deletion, stored).is_none() => Some(&deletion.fields),
            _ => None,
        });
        let deleted_fields: Vec<&FieldTexts> = deleted_fields.collect();
        if deleted_fields.is_empty() {
            return Ok(());
        }

        self.finder.take_if(|finder| finder.name_lists.len() > NAME_LISTS_MAX);
        let finder = self.finder.get_or_insert_with(DeletionFinder::new);
        if !finder.begin_search(deleted_fields) {
            return Ok(());
        }

        finder.has_other_rows = false;
        let mut scan = self.table.scan(ScanBounds::All);
        while let Some(page) = scan.next_page().await? {
            page.body.rows.into_iter().for_each(|row| finder.note(&row.key, &row.value.unwrap_or_default()));
        }

        // The scan lacks the rows of the open batch.
        for (key, value) in &self.batch.rows {
            value.iter().for_each(|document| finder.note(key, document));
        }

        let keys: Vec<Bytes> = finder.matches.values().flatten().cloned().collect();
        for slice in keys.chunks(self.slice_rows()) {
            stored.extend(self.read(slice.to_vec()).await?);
        }
        Ok(())
    }

    /// The row of a deletion. `lacks_event` excludes the ranges that are ahead, because their rows may be newer.
    pub fn deleted_row(
        &self,
        deletion: &VagueDeletion,
        stored: &StoredValues,
        lacks_event: impl Fn(&SourceKey) -> bool,
    ) -> DeletedRow {
        if let Some(key) = self.known_key(deletion, stored) {
            return DeletedRow::Row(key.clone());
        }
        // Without a search, an earlier event has just deleted the probable key.
        let Some(finder) = &self.finder else { return DeletedRow::Nothing };
        let Some(keys) = finder.matches.get(&deletion.fields) else { return DeletedRow::Nothing };

        let names = names(&deletion.fields);
        let still_matches = |key: &&Bytes| {
            self.value(stored, key).and_then(|document| texts(document, &names)).as_ref() == Some(&deletion.fields)
        };
        let rows: Vec<_> =
            keys.iter().filter(still_matches).cloned().map(SourceKey::Valid).filter(lacks_event).collect();

        match &rows[..] {
            _ if keys.len() == MATCHES_MAX || self.has_letter(deletion.letter.key.as_bytes()) => DeletedRow::Unclear,
            [] if !finder.has_other_rows => DeletedRow::Nothing,
            [key] if deletion.deletes_match => DeletedRow::Row(key.clone()),
            _ => DeletedRow::Unclear,
        }
    }

    /// The probable key of a deletion, if it has a row or a dead letter.
    fn known_key<'d>(&self, deletion: &'d VagueDeletion, stored: &StoredValues) -> Option<&'d SourceKey> {
        let key = deletion.probable_key.as_ref()?;
        let is_stored = key.valid().is_some_and(|key| self.value(stored, key).is_some());
        (is_stored || self.has_letter(key.as_bytes())).then_some(key)
    }
}

fn names(fields: &FieldTexts) -> Vec<String> {
    fields.keys().cloned().collect()
}

/// These fields of a document. `None` if one is absent.
fn texts(document: &[u8], names: &[String]) -> Option<FieldTexts> {
    let texts = fields(document, names)?.into_iter().map(|json| serde_json::from_str(&json).unwrap_or(json));
    Some(names.iter().cloned().zip(texts).collect())
}
