//! Collects the rows of a batch, and writes them after their dead letters.

use std::collections::HashMap;
use std::sync::Arc;

use bytes::Bytes;
use trivet_base::runtime::Instant;
use trivet_base::types::{FEED_BYTES_MAX, FEED_ROWS_MAX, LinkCause, LinkCopy, OnBadRow, Versioned};
use trivet_client::Table;

use super::budget;
use super::child_index::ChildIndex;
use super::doubts::Doubts;
use super::finder::DeletionFinder;
use super::origins::{KeyEdit, Origins};
use super::position::{CopyCause, FeedCounts, FeedPosition, Sweep, SweepTally};
use super::ranges::{ClaimedRanges, FeedBatch};
use super::recent::RecentChanges;
use super::removed_parents::RemovedParents;
use super::servers::{PartSources, Schemas};
use super::shared_keys::AmbiguousTemplate;
use super::suspects::Suspects;
use super::views::TableViews;
use super::written::WrittenKeys;
use crate::context::{Context, Failure};
use crate::letters::{DeadLetter, LETTERS_MAX, letter_id};
use crate::progress::{FeedReport, Saver};
use crate::source::{Cursor, SourceKey, SourceRow};

/// A message shows at most this many characters of a key.
pub const KEY_CHARS_SHOWN: usize = 100;

/// Stored values, by key.
pub type StoredValues = HashMap<Bytes, Versioned>;

/// The only writer of a table. After a failure, the link starts again with a new one.
pub struct FeedWriter<'a> {
    /// The link, with only this table.
    pub context: Context,
    /// Stores the dead letters and the status of the link.
    pub saver: &'a Saver,
    /// The table of Trivet that gets the rows.
    pub table: Table,
    /// The ranges of the table.
    pub ranges: ClaimedRanges,
    /// The source tables whose rows this table gets.
    pub sources: PartSources,
    /// The schemas that the plan knows.
    pub schemas: Arc<Schemas>,
    /// The names of the source tables, as documents show them in `_from`.
    pub origins: Origins,
    /// The keys that several of them may have.
    pub suspects: Suspects,
    /// The template of the keys, if it can give two rows of a database one key.
    pub ambiguous_template: Option<AmbiguousTemplate>,
    /// The position after the open batch. Between batches, each range has all its rows up to there.
    pub position: FeedPosition,
    /// For each server, the part of its log that some range had at the start.
    pub ahead: Vec<Cursor>,
    /// During the first copy, if this start has found the table empty: the keys that may have a version.
    pub written: Option<WrittenKeys>,
    /// Exists once a topic has deleted a row without showing its key.
    pub finder: Option<DeletionFinder>,
    /// The rows that the next flush writes.
    pub batch: FeedBatch,
    /// Whether the open batch has a new dead letter.
    pub has_bad_row: bool,
    /// The rows that the logs have changed.
    pub recent: RecentChanges,
    /// The rows that may have changed without events.
    pub doubts: Doubts,
    /// Finds the rows that refer to a deleted parent.
    pub child_index: ChildIndex,
    /// The rows that cascades may have deleted, for the tables that refer to them.
    pub removed_parents: RemovedParents,
    /// How the views use the table.
    pub views: TableViews,
    /// The columns that the table gets only because a view uses them.
    pub kept_columns: Vec<String>,
    /// Why the source tables do not fit the definition or the views, with the next step.
    pub misfit: Option<String>,
    /// Why the last read of a source table has failed, while the link repeats it.
    pub delay: Option<String>,
    /// The progress of an inquiry that compares whole tables.
    pub inquiry: Option<SweepTally>,
    /// Since when a source table is missing.
    pub missing_since: Option<Instant>,
    /// The table that the dead letters name. `None` unless the definition has a list of tables.
    pub letter_table: Option<String>,
}

impl<'a> FeedWriter<'a> {
    /// A writer at a position that all ranges have.
    pub fn new(
        context: Context,
        saver: &'a Saver,
        table: Table,
        ranges: ClaimedRanges,
        sources: PartSources,
        schemas: Arc<Schemas>,
        position: FeedPosition,
    ) -> FeedWriter<'a> {
        let mut doubts = Doubts::default();
        position.plan.doubted.iter().for_each(|table| doubts.raise_table(table));

        let is_one_of_several = !sources.servers.context().link.tables.is_empty();
        let template = context.link.to.key.as_deref().filter(|_| sources.servers.have_tables());
        FeedWriter {
            ambiguous_template: template.and_then(AmbiguousTemplate::new),
            letter_table: is_one_of_several.then(|| table.name().to_owned()),
            origins: Origins::new(sources.origins(), ranges.value_bytes_max),
            suspects: Suspects::at_start(position.plan.has_suspects()),
            ahead: position.cursors.clone(),
            context,
            saver,
            table,
            ranges,
            sources,
            schemas,
            position,
            written: None,
            finder: None,
            batch: FeedBatch::default(),
            has_bad_row: false,
            recent: RecentChanges::default(),
            doubts,
            child_index: ChildIndex::default(),
            removed_parents: RemovedParents::default(),
            views: TableViews::default(),
            kept_columns: Vec::new(),
            misfit: None,
            delay: None,
            inquiry: None,
            missing_since: None,
        }
    }

    /// How many rows to handle at once, so that the stored values of their old and new keys need little memory.
    pub fn slice_rows(&self) -> usize {
        budget::slice_rows(self.position.plan.largest)
    }

    /// Reads the values of these keys before the open batch.
    pub async fn read(&self, keys: Vec<Bytes>) -> Result<StoredValues, Failure> {
        let answers = self.table.batch_get(&keys).await?;
        Ok(keys.into_iter().zip(answers).filter_map(|(key, answer)| Some((key, answer.body?))).collect())
    }

    /// The value of a key after the open batch.
    pub fn value<'s>(&'s self, stored: &'s StoredValues, key: &Bytes) -> Option<&'s Bytes> {
        self.batch.rows.get(key).map_or_else(|| stored.get(key).map(|it| &it.value), Option::as_ref)
    }

    /// Replaces a key that the cluster would refuse by its description, and returns the reason.
    pub fn screen_key(&self, key: &mut SourceKey) -> Option<String> {
        let length = key.as_bytes().len();
        let bytes_max = self.ranges.key_bytes_max;
        if matches!(key, SourceKey::Missing(_)) || (1..=bytes_max).contains(&length) {
            return None;
        }

        let text = String::from_utf8_lossy(key.as_bytes());
        let checksum = crc32fast::hash(key.as_bytes());
        *key = SourceKey::Missing(format!("{text:.KEY_CHARS_SHOWN$}… ({checksum:08x})"));
        Some(format!("the key has {length} bytes; 1 to {bytes_max} are allowed"))
    }

    /// Turns a row that the cluster would refuse into a bad one.
    pub fn screen(&self, row: &mut SourceRow) {
        let length = row.value.as_ref().map_or(0, Bytes::len);
        let bytes_max = self.ranges.value_bytes_max;
        if let Some(why) = self.screen_key(&mut row.key) {
            row.value = Err(why);
        } else if length > bytes_max {
            row.value = Err(format!("the document has {length} bytes; at most {bytes_max} are allowed"));
        }
    }

    /// Records the dead letter of a row. Returns whether its key had none.
    pub fn add_letter(&self, table: usize, key: &SourceKey, reason: &str) -> Result<bool, Failure> {
        let is_new = !self.has_letter(key.as_bytes());
        let letter = DeadLetter {
            key: key.as_bytes().to_vec(),
            version: self.ranges.newest,
            reason: reason.to_owned(),
            from: self.origins.name(table).map(String::from),
            table: self.letter_table.clone(),
            is_retried: false,
        };

        match self.saver.progress.lock().letters.add(letter) {
            true => Ok(is_new),
            false if !self.sources.servers.have_tables() => {
                let name = &self.context.name;
                let text = format!(
                    "the link has {LETTERS_MAX} dead letters: see `trivet link bad {name}`, and run `trivet link bad \
                     {name} --dismiss` to continue after them"
                );
                Err(Failure::stop(text).because(LinkCause::TooManyBadRows))
            }
            false => {
                let why = format!("the link has {LETTERS_MAX} dead letters");
                Err(self.stop_at_letters(LinkCause::TooManyBadRows, &why, "sweep"))
            }
        }
    }

    /// Whether a key has a dead letter.
    pub fn has_letter(&self, key: &[u8]) -> bool {
        self.saver.progress.lock().letters.contains(&letter_id(self.letter_table.as_deref(), key))
    }

    /// Removes the dead letter of a key, unless it is about another source table.
    pub fn remove_letter(&self, table: usize, key: &[u8]) {
        let letters = &mut self.saver.progress.lock().letters;
        if letters.all().len() > 0 {
            letters.remove(&letter_id(self.letter_table.as_deref(), key), self.origins.name(table));
        }
    }

    fn stop_at_letters(&self, cause: LinkCause, why: &str, command: &str) -> Failure {
        let name = &self.context.name;
        let text =
            format!("{why}: see `trivet link bad {name}`, correct the rows, and run `trivet link {command} {name}`");
        Failure::stop(text).because(cause)
    }

    /// Adds the new state of a key to the open batch.
    pub fn push(&mut self, key: Bytes, edit: KeyEdit) {
        let plan = &mut self.position.plan;
        let length = edit.value.as_ref().map_or(0, Bytes::len);
        plan.largest = plan.largest.max(length);
        if edit.is_collision {
            plan.counts.collisions += 1;
            self.suspects.add(&key);
        }

        for (table, document) in edit.orphans {
            self.batch.bytes += document.len();
            self.batch.orphans.entry(table).or_default().insert(key.clone(), document);
        }
        if let Some(written) = &mut self.written {
            written.add(&key);
        }
        if let (Some(finder), Some(document)) = (&mut self.finder, &edit.value) {
            finder.note(&key, document);
        }
        if let Some(document) = &edit.value {
            self.child_index.add(&key, document);
        }

        self.batch.bytes += key.len() + length;
        self.batch.rows.insert(key, edit.value);
    }

    /// Whether the open batch may lack the space for one more change, which can have two keys.
    pub fn is_full(&self) -> bool {
        let change_bytes_max = 2 * (self.ranges.key_bytes_max + self.ranges.value_bytes_max);
        self.batch.rows.len() + 2 > FEED_ROWS_MAX || self.batch.bytes + change_bytes_max > FEED_BYTES_MAX
    }

    /// Writes the open batch. Returns false if a shard may have skipped a row.
    pub async fn flush(&mut self) -> Result<bool, Failure> {
        self.look_up_orphans().await?;
        let mut batch = std::mem::take(&mut self.batch);
        let stops = std::mem::take(&mut self.has_bad_row) && self.context.link.on_bad_row == OnBadRow::Stop;
        batch.is_for_all |= stops;
        if batch.rows.is_empty() && !batch.is_for_all {
            return Ok(true);
        }

        // Save the dead letters first: once the position has passed a bad row, no start reads it again.
        if self.saver.progress.lock().letters.are_unsaved() {
            self.saver.save().await?;
        }

        self.position.plan.sequence += 1;
        let is_whole = self.ranges.write(&batch, &self.position).await?;
        let plan = &mut self.position.plan;
        if batch.is_for_all {
            plan.floor = plan.sequence;
        }

        self.saver.progress.lock().note_feed(self.sources.index, self.report());
        if stops {
            Err(self.stop_at_letters(LinkCause::BadRow, "a source has a bad row", "resume"))
        } else {
            Ok(is_whole)
        }
    }

    fn report(&self) -> FeedReport {
        let plan = &self.position.plan;
        let FeedCounts { rows, mismatches, collisions } = plan.counts;
        let tally_of = |sweep: &Option<Sweep>| sweep.as_ref().map(|sweep| sweep.tally).unwrap_or_default();
        let copying = match self.inquiry {
            _ if !plan.is_complete() => Some((plan.cause.unwrap_or_default(), tally_of(&plan.copy))),
            Some(tally) => Some((CopyCause::Doubt, tally)),
            None if plan.is_updating() => Some((CopyCause::Fields, tally_of(&plan.repair))),
            None => self.delay.as_ref().map(|_| (CopyCause::Other, SweepTally::default())),
        };

        let copy = copying.map(|(cause, tally)| {
            let mut copy = LinkCopy::default();
            copy.table = self.table.name().to_owned();
            copy.reason = cause.in_words().to_owned();
            copy.rows_read = tally.read;
            copy.rows_estimate = tally.estimate;
            copy.rows_checked = tally.checked;
            copy.error = self.obstacle().or_else(|| self.delay.clone());
            copy
        });
        FeedReport { rows, mismatches, collisions, is_complete: plan.is_complete(), copy }
    }

    /// Gives all ranges the position and their marks.
    pub async fn flush_all(&mut self) -> Result<(), Failure> {
        self.batch.is_for_all = true;
        self.flush().await.map(drop)
    }
}
