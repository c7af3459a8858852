//! Finds the documents that differ between two snapshots of a table or a step, in the order of their encoded keys.
//!
//! Each document belongs to one stored row. So the documents of a key range are the same wherever a reader begins or
//! ends, also among the many documents that one changed match affects.

use std::collections::VecDeque;

use bytes::Bytes;
use trivet_base::keyspace::{Layout, prefix_end};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{Result, RowPair, RowPairs};

use super::matches::Matches;
use super::plan::{StepInput, StepKind, ViewPlan};
use crate::document::push_text;
use crate::join_side::{DOCUMENT, MATCH};
use crate::key::{has_hidden_tag, step_prefix, values_of_tag};

/// The bytes of an encoded key of a view before its tag: the table, the slot and a brace. Tags need no escaping.
const TAG_OFFSET: usize = 7;

/// An old and a new snapshot of some rows. All keys are encoded, and each call does a bounded amount of work.
pub trait Snapshots {
    /// The first wanted rows of `[start, end)` that differ.
    fn changed(&self, start: &Bytes, end: &Bytes, is_wanted: &dyn Fn(&[u8]) -> bool) -> Result<RowPairs>;

    /// The first rows of `[start, end)`, changed or not.
    fn rows(&self, start: &Bytes, end: &Bytes) -> Result<RowPairs>;

    /// Whether the old snapshot is known to have no rows.
    fn begins_empty(&self) -> bool;
}

/// Reads the changed documents in a key range of one input.
pub struct InputReader<S> {
    snapshots: S,
    layout: Layout,
    /// For a step: its kind, and the beginning of its tags.
    step: Option<(StepKind, String)>,
    changed: RowQueue,
    join_value: Option<JoinValue>,
    /// All documents of a join value whose matches have changed.
    fan_out: Option<RowQueue>,
    has_begun: bool,
}

/// The rows of a key range, of which some are loaded.
struct RowQueue {
    loaded: VecDeque<RowPair>,
    unloaded: Bytes,
    end: Bytes,
}

impl RowQueue {
    fn new(start: Bytes, end: Bytes) -> RowQueue {
        RowQueue { loaded: VecDeque::new(), unloaded: start, end }
    }

    fn position(&self) -> Option<&Bytes> {
        Some(self.loaded.front().map_or(&self.unloaded, |row| &row.key)).filter(|key| **key < self.end)
    }

    /// The next row. Loads at most one batch, so `None` need not mean that the range has ended.
    fn pop(&mut self, load: impl FnOnce(&Bytes, &Bytes) -> Result<RowPairs>) -> Result<Option<RowPair>> {
        if self.loaded.is_empty() && self.unloaded < self.end {
            let batch = load(&self.unloaded, &self.end)?;
            self.loaded = batch.rows.into();
            self.unloaded = batch.next.unwrap_or_else(|| self.end.clone());
        }
        Ok(self.loaded.pop_front())
    }

    fn skip_to(&mut self, key: &Bytes) {
        self.loaded.drain(..self.loaded.partition_point(|row| row.key < *key));
        self.unloaded = key.max(&self.unloaded).clone();
    }
}

/// The matches under one tag of a join.
struct JoinValue {
    /// The beginning of the encoded keys with this tag.
    tagged: Bytes,
    old: Matches,
    new: Matches,
}

impl<S: Snapshots> InputReader<S> {
    /// Begins at the start of a range. `layout` is that of the table, or of the view if the input is a step.
    pub fn new(plan: &ViewPlan, input: StepInput, layout: Layout, range: (Bytes, Bytes), snapshots: S) -> Self {
        let step = match input {
            StepInput::Table(_) => None,
            StepInput::Step(number) => Some((plan.steps[number].kind.clone(), step_prefix(number))),
        };
        InputReader { step, ..InputReader::of_rows(layout, range, snapshots) }
    }

    /// A reader whose documents are the stored rows themselves.
    pub fn of_rows(layout: Layout, (start, end): (Bytes, Bytes), snapshots: S) -> Self {
        let changed = RowQueue::new(start, end);
        InputReader { snapshots, layout, step: None, changed, join_value: None, fan_out: None, has_begun: false }
    }

    /// The encoded key at which another reader would continue. `None` at the end of the range.
    pub fn position(&self) -> Option<&Bytes> {
        self.fan_out.as_ref().and_then(RowQueue::position).or(self.changed.position())
    }

    /// Moves the [position](Self::position) forward. Returns a changed document with its key, if it has passed one.
    pub fn advance(&mut self) -> Result<Option<RowPair>> {
        // The range may begin after a changed match, among the documents that it affects.
        if !std::mem::replace(&mut self.has_begun, true) && !planted::is(Bug::CutDuringFanOut) {
            self.enter_tag(&self.changed.unloaded.clone())?;
        }

        let row = match self.fan_out.as_mut().filter(|rows| rows.position().is_some()) {
            Some(fan_out) => fan_out.pop(|start, end| self.snapshots.rows(start, end))?,
            None => self.next_changed_row()?,
        };
        let document = row.map(|row| self.document_of(row)).transpose()?.flatten();
        Ok(document.filter(|document| document.old != document.new))
    }

    fn next_changed_row(&mut self) -> Result<Option<RowPair>> {
        let is_wanted = |key: &[u8]| self.step.as_ref().is_none_or(|(_, prefix)| has_prefix(key, prefix));
        let Some(row) = self.changed.pop(|start, end| self.snapshots.changed(start, end, &is_wanted))? else {
            return Ok(None);
        };

        self.enter_tag(&row.key)?;
        let is_in_fan_out = self.fan_out.as_ref().and_then(RowQueue::position).is_some();
        Ok(Some(row).filter(|_| !is_in_fan_out))
    }

    /// If a key is the first of a join value: reads the matches, and begins a fan-out if they have changed.
    fn enter_tag(&mut self, key: &Bytes) -> Result<()> {
        let Some((StepKind::Join { name, many }, prefix)) = &self.step else { return Ok(()) };
        let Some(tagged) = up_to_tag_end(key).filter(|_| has_prefix(key, prefix)) else { return Ok(()) };
        if self.join_value.as_ref().is_some_and(|known| known.tagged == tagged) {
            return Ok(());
        }
        let first_key = |side: u8| Bytes::from([&tagged[..], &[side]].concat());
        let documents = first_key(DOCUMENT);

        let mut old = Matches::new(name, *many);
        let mut new = old.clone();
        let mut unread = Some(first_key(MATCH));
        while let Some(start) = unread {
            let batch = self.snapshots.rows(&start, &documents)?;
            batch.rows.iter().flat_map(|row| &row.old).for_each(|value| old.add(value));
            batch.rows.iter().flat_map(|row| &row.new).for_each(|value| new.add(value));
            let is_decided = new.is_bad() && (old.is_bad() || self.snapshots.begins_empty());
            unread = batch.next.filter(|_| !is_decided);
        }

        // Changed matches affect all documents of the tag. The fan-out reads them, so `changed` must skip them.
        self.changed.skip_to(&documents);
        if old != new && !self.snapshots.begins_empty() {
            let end = prefix_end(&tagged).expect("a tag ends with a brace").min(self.changed.end.clone());
            self.changed.skip_to(&end);
            self.fan_out = Some(RowQueue::new(documents.max(key.clone()), end));
        }
        self.join_value = Some(JoinValue { tagged, old, new });
        Ok(())
    }

    /// The document that a stored row gives to later steps. `None` for matches, totals and members.
    fn document_of(&self, row: RowPair) -> Result<Option<RowPair>> {
        let key = self.layout.decode_shared(&row.key)?;
        let Some((kind, prefix)) = &self.step else { return Ok(Some(RowPair { key, ..row })) };
        let Some(close) = key.iter().position(|&byte| byte == b'}') else { return Ok(None) };
        let tag = key.slice(1 + prefix.len()..close);

        Ok(match (kind, key.get(close + 1)) {
            (StepKind::Join { .. }, Some(&DOCUMENT)) => {
                let JoinValue { old, new, .. } = self.join_value.as_ref().expect("the reader has entered the tag");
                let old = if planted::is(Bug::OldChildNewParent) && row.old != row.new { new } else { old };
                Some(RowPair {
                    key: key.slice(close + 2..),
                    old: row.old.map(|document| old.join(&document)),
                    new: row.new.map(|document| new.join(&document)),
                })
            }
            (StepKind::DistinctValues, None) => Some(RowPair { key: tag, ..row }),
            (StepKind::Groups { labels, partition_values }, None) => {
                Some(labelled(row, &tag, labels, *partition_values))
            }
            _ => None,
        })
    }
}

/// Adds the values in the tag of a group to its aggregates. Its key is the list of its `group_by` values.
fn labelled(row: RowPair, tag: &[u8], labels: &[String], partition_values: usize) -> RowPair {
    let values = values_of_tag(tag, labels.len());
    let mut fields = String::from("{");
    for (place, (label, value)) in labels.iter().zip(&values).enumerate() {
        push_text(&mut fields, label);
        fields.push(':');
        if place < partition_values {
            push_text(&mut fields, value);
        } else {
            fields.push_str(value);
        }
        fields.push(',');
    }

    let whole = |aggregates: Bytes| Bytes::from([fields.as_bytes(), aggregates.get(1..).unwrap_or_default()].concat());
    let key = values.get(partition_values..).unwrap_or_default().join(",");
    RowPair { key: key.into(), old: row.old.map(whole), new: row.new.map(whole) }
}

/// If an encoded key of a view has a hidden tag: the range of all such keys in its slot. Cursors skip this range, because
/// its keys have values that readers of the view may not see.
pub fn hidden_range_around(encoded: &[u8]) -> Option<(Bytes, Bytes)> {
    let start = encoded.get(..=TAG_OFFSET).filter(|start| has_hidden_tag(&start[TAG_OFFSET - 1..]))?;
    Some((Bytes::copy_from_slice(&start[..TAG_OFFSET]), prefix_end(start)?))
}

fn has_prefix(encoded: &[u8], tag_prefix: &str) -> bool {
    encoded.get(TAG_OFFSET..).is_some_and(|tag| tag.starts_with(tag_prefix.as_bytes()))
}

fn up_to_tag_end(encoded: &Bytes) -> Option<Bytes> {
    let length = encoded.get(TAG_OFFSET..)?.iter().position(|&byte| byte == b'}')?;
    Some(encoded.slice(..=TAG_OFFSET + length))
}
