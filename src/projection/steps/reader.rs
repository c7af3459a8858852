//! Finds the documents that differ between two snapshots of a table or a step, in the order of their encoded keys.
//!
//! Each document belongs to one stored row. So the documents of a key range are the same wherever a reader begins or
//! ends, also among the many documents that one changed match affects.
//!
//! A change must lie before all documents that it affects, because the reader of an earlier range cannot know of it.
//! `pieces` belong to the rows of matches, and also change with the documents behind these rows. So a fan-out reads the
//! matches a second time, under keys behind the documents that no stored row has.

use std::collections::VecDeque;

use bytes::Bytes;
use trivet_base::keyspace::{Layout, prefix_end};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{Result, RowPair, RowPairs};

use super::labels::GroupLabels;
use super::matches::{JoinForm, Matches};
use super::pieces::{PieceOwners, pieces_of};
use super::plan::ViewPlan;
use super::step::{StepInput, StepKind};
use crate::join_side::{DOCUMENT, MATCH};
use crate::key::{has_hidden_tag, step_prefix};

/// The bytes of an encoded key of a view before its tag: the table, the slot and a brace. Tags need no escaping.
const TAG_OFFSET: usize = 7;
/// The byte after the tag of a match that a fan-out reads a second time.
const MATCH_AGAIN: u8 = b'm';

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
    /// All documents of a join value whose matches have changed, and all its matches if their pieces have changed.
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
    old: JoinedRows,
    new: JoinedRows,
}

/// The side of a join value that the reader holds in memory, as one snapshot has it.
#[derive(PartialEq, Eq)]
enum JoinedRows {
    Matches(Matches),
    /// The matches fit into no list, so they give pieces.
    Documents(PieceOwners),
}

impl JoinedRows {
    fn join(&self, document: Option<Bytes>) -> Option<Bytes> {
        if let JoinedRows::Matches(matches) = self { Some(matches.join(&document?)) } else { None }
    }

    fn piece_owners(&self) -> Option<&PieceOwners> {
        if let JoinedRows::Documents(owners) = self { Some(owners) } else { None }
    }
}

impl JoinValue {
    fn has_pieces(&self) -> bool {
        self.old.piece_owners().or(self.new.piece_owners()).is_some()
    }

    /// The first key of one side.
    fn first_key(&self, side: u8) -> Bytes {
        [&self.tagged[..], &[side]].concat().into()
    }

    /// The first rows of `[start, end)` for a fan-out: the documents, and then the matches again if they have pieces.
    fn fan_out_rows(&self, snapshots: &impl Snapshots, start: &Bytes, end: &Bytes) -> Result<RowPairs> {
        let again = self.first_key(MATCH_AGAIN);
        if !self.has_pieces() || *end <= again {
            return snapshots.rows(start, end);
        }
        if *start < again {
            let batch = snapshots.rows(start, &again)?;
            return Ok(RowPairs { next: batch.next.or(Some(again)), rows: batch.rows });
        }

        let moved = |key: &[u8], from: u8, to: u8| {
            let rest = key.strip_prefix(&self.first_key(from)[..])?;
            Some(Bytes::from([&self.first_key(to)[..], rest].concat()))
        };
        let stored = |key: &Bytes| moved(key, MATCH_AGAIN, MATCH).unwrap_or_else(|| self.first_key(DOCUMENT));
        let batch = snapshots.rows(&stored(start), &stored(end))?;
        let rows =
            batch.rows.into_iter().filter_map(|row| Some(RowPair { key: moved(&row.key, MATCH, MATCH_AGAIN)?, ..row }));
        Ok(RowPairs { rows: rows.collect(), next: batch.next.and_then(|next| moved(&next, MATCH, MATCH_AGAIN)) })
    }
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

    /// Moves the [position](Self::position) forward. Returns the changed documents of the row that it has passed.
    pub fn advance(&mut self) -> Result<Vec<RowPair>> {
        // The range may begin after a changed match, among the documents that it affects.
        if !std::mem::replace(&mut self.has_begun, true) && !planted::is(Bug::CutDuringFanOut) {
            self.enter_tag(&self.changed.unloaded.clone())?;
        }

        let fan_out = self.fan_out.as_mut().filter(|rows| rows.position().is_some());
        let row = match fan_out.zip(self.join_value.as_ref()) {
            Some((fan_out, value)) => fan_out.pop(|start, end| value.fan_out_rows(&self.snapshots, start, end))?,
            None => self.next_changed_row()?,
        };
        let mut documents = row.map(|row| self.documents_of(row)).transpose()?.unwrap_or_default();
        documents.retain(|document| document.old != document.new);
        Ok(documents)
    }

    fn next_changed_row(&mut self) -> Result<Option<RowPair>> {
        let is_wanted = |key: &[u8]| self.step.as_ref().is_none_or(|(_, prefix)| has_prefix(key, prefix));
        let Some(row) = self.changed.pop(|start, end| self.snapshots.changed(start, end, &is_wanted))? else {
            return Ok(None);
        };

        self.enter_tag(&row.key)?;
        let is_in_fan_out = self.fan_out.as_ref().and_then(RowQueue::position).is_some();
        Ok((!is_in_fan_out).then_some(row))
    }

    /// If a key is the first of a join value: reads the matches, and begins a fan-out if they have changed.
    fn enter_tag(&mut self, key: &Bytes) -> Result<()> {
        let Some((StepKind::Join { name, form, keeps_bad }, prefix)) = &self.step else { return Ok(()) };
        let Some(tagged) = up_to_tag_end(key).filter(|_| has_prefix(key, prefix)) else { return Ok(()) };
        if self.join_value.as_ref().is_some_and(|known| known.tagged == tagged) {
            return Ok(());
        }
        let tag_end = prefix_end(&tagged).expect("a tag ends with a brace");
        let value = self.read_join_value(tagged, &tag_end, name, form, *keeps_bad)?;
        let documents = value.first_key(DOCUMENT);

        // While the documents stay the same, a changed match changes only its own pieces.
        if !value.has_pieces() || value.old != value.new {
            self.changed.skip_to(&documents);
        }
        // Other changes affect all documents of the tag. The fan-out reads them, so `changed` must skip them.
        if value.old != value.new && (value.has_pieces() || !self.snapshots.begins_empty()) {
            let end = tag_end.min(self.changed.end.clone());
            self.changed.skip_to(&end);
            self.fan_out = Some(RowQueue::new(documents.max(key.clone()), end));
        }
        self.join_value = Some(value);
        Ok(())
    }

    fn read_join_value(
        &self,
        tagged: Bytes,
        tag_end: &Bytes,
        name: &str,
        form: &JoinForm,
        keeps_bad: bool,
    ) -> Result<JoinValue> {
        let first_key = |side: u8| Bytes::from([&tagged[..], &[side]].concat());
        let documents = first_key(DOCUMENT);

        let mut old = Matches::new(name, form, keeps_bad);
        let mut new = old.clone();
        let mut unread = Some(first_key(MATCH));
        while let Some(start) = unread {
            let batch = self.snapshots.rows(&start, &documents)?;
            batch.rows.iter().flat_map(|row| &row.old).for_each(|value| old.add(value));
            batch.rows.iter().flat_map(|row| &row.new).for_each(|value| new.add(value));
            let is_decided = new.is_full() && (old.is_full() || self.snapshots.begins_empty());
            unread = batch.next.filter(|_| !is_decided);
        }

        let owners = |matches: &Matches| {
            (*form == JoinForm::Unlimited && matches.is_bad()).then(|| PieceOwners::new(name, keeps_bad))
        };
        let mut owners = [owners(&old), owners(&new)];
        let mut unread = Some(documents);
        while let Some(start) = unread.filter(|_| owners.iter().flatten().any(|owners| !owners.is_full())) {
            let batch = self.snapshots.rows(&start, tag_end)?;
            for row in &batch.rows {
                let key = self.layout.decode_shared(&row.key)?;
                let key = key.slice(tag_end_in(&key).map_or(0, |close| close + 2)..);
                for (owners, stored) in owners.iter_mut().zip([&row.old, &row.new]) {
                    owners.iter_mut().zip(stored).for_each(|(owners, stored)| owners.add(&key, stored));
                }
            }
            unread = batch.next;
        }

        let [old_owners, new_owners] = owners;
        let old = old_owners.map_or(JoinedRows::Matches(old), JoinedRows::Documents);
        let new = new_owners.map_or(JoinedRows::Matches(new), JoinedRows::Documents);
        Ok(JoinValue { tagged, old, new })
    }

    /// The documents that a stored row gives to later steps. Totals, members, and matches in a list give none.
    fn documents_of(&self, row: RowPair) -> Result<Vec<RowPair>> {
        let key = self.layout.decode_shared(&row.key)?;
        let Some((kind, prefix)) = &self.step else { return Ok(vec![RowPair { key, ..row }]) };
        let Some(close) = tag_end_in(&key) else { return Ok(Vec::new()) };
        let tag = key.slice(1 + prefix.len()..close);

        Ok(match (kind, key.get(close + 1)) {
            (StepKind::Join { .. }, Some(&side)) => {
                let JoinValue { old, new, .. } = self.join_value.as_ref().expect("the reader has entered the tag");
                let rest = key.slice(close + 2..);
                match side {
                    DOCUMENT => {
                        let old = if planted::is(Bug::OldChildNewParent) && row.old != row.new { new } else { old };
                        vec![RowPair { key: rest, old: old.join(row.old), new: new.join(row.new) }]
                    }
                    MATCH if old != new => Vec::new(),
                    _ => pieces_of(&row, &rest, old.piece_owners(), new.piece_owners()),
                }
            }
            (StepKind::DistinctValues | StepKind::Totals { .. }, None) => vec![RowPair { key: tag, ..row }],
            (StepKind::Groups { labels, partition_values, counts_numbers }, None) => {
                GroupLabels::new(&tag, labels, *partition_values, *counts_numbers).documents_of(row)
            }
            _ => Vec::new(),
        })
    }
}

/// The position of the brace that ends the tag of a key.
fn tag_end_in(key: &[u8]) -> Option<usize> {
    key.iter().position(|&byte| byte == b'}')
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
