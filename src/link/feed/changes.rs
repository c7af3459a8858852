//! Applies the events of the logs.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde_json::value::RawValue;

use super::finder::DeletedRow;
use super::position::CopyCause;
use super::servers::fields;
use super::writer::{FeedWriter, StoredValues};
use crate::context::Failure;
use crate::source::{Event, EventKind, SourceKey, SourceRow};

impl FeedWriter<'_> {
    /// Applies events, each with the number of its server.
    pub async fn apply(&mut self, mut events: Vec<(usize, Event)>) -> Result<(), Failure> {
        let has_descendants = events.iter().any(|(_, event)| matches!(event.kind, EventKind::Descended(_)));
        let reads_all = has_descendants || self.notes_removed_parents();

        let mut rest = &mut events[..];
        while !rest.is_empty() {
            // A slice bounds the stored documents that are in memory at once.
            let length = rest.len().min(self.slice_rows());
            let mut keys = Vec::new();
            rest[..length].iter_mut().for_each(|(_, event)| self.prepare(event, reads_all, &mut keys));
            let mut stored = self.read(keys).await?;

            let mut done = 0;
            self.search_deleted_rows(&rest[..length], &mut stored).await?;
            while done < length && !self.is_full() {
                let (server, event) = &mut rest[done];
                // If some range has the event, all ranges have its deletions.
                if event.kind == EventKind::Emptied && !self.ahead[*server].contains(&event.span) {
                    self.delete_all_rows().await?;
                    stored.clear();
                }

                if let Err(failure) = self.add_event(*server, *server * self.sources.names, event, &stored) {
                    // After a dismissal of the dead letters, the link must continue here, not before them.
                    self.flush_all().await?;
                    return Err(failure);
                }
                // The row may have grown by its stored values, which must not stay in memory until the last event.
                event.kind = EventKind::Passed;
                done += 1;
            }

            rest = &mut rest[done..];
            if rest.is_empty() || self.is_full() {
                self.flush().await?;
            }
        }
        Ok(())
    }

    /// Screens the row of an event, and lists the keys whose stored values it needs.
    fn prepare(&self, event: &mut Event, reads_all: bool, keys: &mut Vec<Bytes>) {
        if let EventKind::VaguelyDeleted(deletion) = &mut event.kind
            && let Some(key) = &mut deletion.probable_key
        {
            self.screen_key(key);
            keys.extend(key.valid().cloned());
        }

        let EventKind::Changed { old, new, .. } = &mut event.kind else { return };
        if let Some(key) = old {
            self.screen_key(key);
        }
        if let Some(row) = new {
            self.screen(row);
        }
        old.take_if(|old| new.as_ref().is_some_and(|row| row.key == *old));

        let needs_stored = |row: &SourceRow| !row.kept.is_empty();
        let may_be_shared = new.as_ref().is_some_and(|row| self.may_be_shared(row.key.as_bytes()));
        if reads_all || self.origins.are_several() || may_be_shared || new.as_ref().is_some_and(needs_stored) {
            keys.extend(old.iter().chain(new.iter().map(|row| &row.key)).filter_map(SourceKey::valid).cloned());
        }
    }

    /// Adds an event to the open batch. `first` is the number of the server's first table.
    fn add_event(
        &mut self,
        server: usize,
        first: usize,
        event: &mut Event,
        stored: &StoredValues,
    ) -> Result<(), Failure> {
        let Event { span, kind } = event;
        if kind.is_cascade() {
            self.doubts.note_cascade(self.recent.count());
        }
        match kind {
            EventKind::Cascaded { table, parent } => {
                match parent {
                    Some(parent) => self.doubts.raise_children(first + *table, parent),
                    None => self.doubts.raise_table(first + *table),
                }
                self.position.plan.doubted.set(first + *table, true);
                self.doubts.ahead_of_cursor.insert(server);
            }
            EventKind::Descended(key) => self.note_descent(server, key, span),
            EventKind::Reshaped(_) => self.position.plan.needs_update = true,
            _ if span.start < span.end => _ = self.doubts.ahead_of_cursor.remove(&server),
            _ => {}
        }

        if self.position.cursors[server].contains(span) {
            return Ok(());
        }

        // If some range has the event, the plan and the dead letters have it too.
        let is_new = !self.ahead[server].contains(span);
        let is_needed = |writer: &FeedWriter<'_>, key: &SourceKey| {
            is_new || key.valid().is_some_and(|key| !writer.ranges.position_of(key).cursors[server].contains(span))
        };

        match kind {
            EventKind::Changed { table, .. } if self.skips_rows(first + *table) => {}
            EventKind::Changed { table, old, new } => {
                self.position.plan.counts.rows += u64::from(is_new);
                let table = first + *table;
                let mut new = new.as_mut().filter(|row| is_needed(self, &row.key));
                new.take_if(|row| !self.fill(table, old.as_ref(), row, stored));
                if let Some(key) = old.as_ref().filter(|key| is_needed(self, key)) {
                    self.add_change(table, key, Ok(None), stored)?;
                }
                if let Some(row) = new {
                    self.add_change(table, &row.key, row.value.as_ref().map(Some), stored)?;
                }
            }
            EventKind::VaguelyDeleted(deletion) => {
                self.position.plan.counts.rows += u64::from(is_new);
                match self.deleted_row(deletion, stored, |key| is_needed(self, key)) {
                    DeletedRow::Row(key) if is_needed(self, &key) => self.add_change(first, &key, Ok(None), stored)?,
                    DeletedRow::Unclear if is_new => {
                        self.add_change(first, &deletion.letter.key, deletion.letter.value.as_ref().map(Some), stored)?;
                    }
                    DeletedRow::Row(_) | DeletedRow::Unclear | DeletedRow::Nothing => {}
                }
            }
            // Also if some range has the event: an earlier runner may have read the transaction as rows.
            EventKind::Altered(tables) => {
                tables.iter().for_each(|table| self.position.plan.make_stale(first + table, CopyCause::Statement));
            }
            EventKind::Emptied | EventKind::Passed => {}
            EventKind::Cascaded { .. } | EventKind::Descended(_) | EventKind::Reshaped(_) => {}
        }

        self.position.cursors[server].add(span);
        Ok(())
    }

    /// A bad row loses its old value, so that no outdated document gets a fresh age.
    fn add_change(
        &mut self,
        table: usize,
        key: &SourceKey,
        document: Result<Option<&Bytes>, &String>,
        stored: &StoredValues,
    ) -> Result<(), Failure> {
        if let Err(reason) = document {
            self.add_letter(table, key, reason)?;
            self.has_bad_row = true;
        } else {
            self.remove_letter(table, key.as_bytes());
        }

        self.recent.note(table, key.as_bytes());
        let Some(key) = key.valid() else { return Ok(()) };
        let value = self.value(stored, key);
        let document = document.unwrap_or_default();
        self.check_same_row(key, value, document)?;

        let edit = self.origins.edit(value, table, document, true);
        let is_of_another_table = document.is_none() && value.is_some() && edit.value.as_ref() == value;
        if !is_of_another_table {
            // This may be only a change of the key. If the row is deleted, a separate event announces its cascade.
            self.note_replaced(stored, key, false);
            self.push(key.clone(), edit);
        }
        Ok(())
    }

    /// Fills the fields that the log lacks from the stored document. Returns false if the row must be looked up instead.
    fn fill(&mut self, table: usize, old: Option<&SourceKey>, row: &mut SourceRow, stored: &StoredValues) -> bool {
        let (Some(key), Ok(document)) = (row.key.valid(), &row.value) else { return true };
        if row.kept.is_empty() {
            return true;
        }
        if !self.sources.servers.have_tables() {
            row.value = with_kept(document, &row.kept, self.value(stored, key).map_or(&[], |value| value));
            self.screen(row);
            return true;
        }

        // A changed key needs a look-up: after a restart, the document under its former key may be newer than this event.
        let is_same_key = old.is_none();
        let is_current = is_same_key && self.position.plan.is_complete() && !self.doubts.cover(table, key, &row.kept);
        let earlier = self.value(stored, key).filter(|value| self.origins.holders(Some(value)).first() == Some(&table));
        if let Some(Ok(filled)) = earlier.filter(|_| is_current).map(|earlier| with_kept(document, &row.kept, earlier))
        {
            row.value = Ok(filled);
            self.screen(row);
            return true;
        }

        let unchanged = if is_same_key { &row.kept[..] } else { &[] };
        match self.schemas[table].as_ref().and_then(|schema| only_fields(document, &schema.primary)) {
            Some(primary_key) => self.doubts.raise_row(table, key, primary_key, unchanged),
            None => self.doubts.raise_table(table),
        }
        self.position.plan.doubted.set(table, true);
        false
    }
}

/// A document with only these fields. `None` if one is absent.
fn only_fields(document: &[u8], names: &[String]) -> Option<Bytes> {
    let values = fields(document, names)?.into_iter().map(RawValue::from_string).collect::<Result<Vec<_>, _>>().ok()?;
    Some(crate::progress::to_json(&names.iter().zip(values).collect::<BTreeMap<_, _>>()))
}

/// Replaces the values of some fields by those of the stored document. All other bytes stay.
fn with_kept(document: &[u8], kept: &[String], stored: &[u8]) -> Result<Bytes, String> {
    let fields = |json| serde_json::from_slice::<BTreeMap<String, &RawValue>>(json).unwrap_or_default();
    let new = fields(document);
    let old = fields(stored);

    let mut replacements = BTreeMap::new();
    for name in kept {
        let (Some(placeholder), Some(value)) = (new.get(name), old.get(name)) else {
            return Err(format!("the change omits the field '{name}', and the table has no earlier value of it"));
        };
        let start = placeholder.get().as_ptr().addr() - document.as_ptr().addr();
        replacements.insert(start, (start + placeholder.get().len(), value.get()));
    }

    // Replace from the end, so that the earlier offsets stay valid.
    let mut filled = document.to_vec();
    for (start, (end, value)) in replacements.into_iter().rev() {
        filled.splice(start..end, value.bytes());
    }
    Ok(filled.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kept_fields_get_their_stored_values_with_all_digits() {
        let document = br#"{"z":"?", "m":1.10,"a":null}"#;
        let kept = ["a", "z"].map(String::from);
        let filled = with_kept(document, &kept, br#"{"a":[0.10],"m":2,"z":123456789012345678901234567890}"#);
        assert_eq!(filled.unwrap(), r#"{"z":123456789012345678901234567890, "m":1.10,"a":[0.10]}"#);
        assert!(with_kept(document, &kept, br#"{"a":1}"#).unwrap_err().contains("'z'"));
        assert!(with_kept(document, &kept, b"").is_err());
    }
}
