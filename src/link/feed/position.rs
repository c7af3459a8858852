//! The position that each range of a fed table stores.
//!
//! A table of a source has the number `server * names + name`, by the order of `from.connections` and `from.tables`.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use trivet_base::types::{Timestamp, hex_bytes};

use crate::source::{COMMIT_STREAM, Cursor, Point, Span};

/// The position of one range.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "StoredPosition", into = "StoredPosition")]
pub struct FeedPosition {
    /// For each server, the part of its log that the range has.
    pub cursors: Vec<Cursor>,
    /// The plan at the last feed of the range.
    pub plan: FeedPlan,
}

/// The stored form of a position.
#[derive(Serialize, Deserialize)]
struct StoredPosition {
    cursors: Vec<Cursor>,
    /// For each server, the end of its [`COMMIT_STREAM`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    commits: Vec<Option<Point>>,
    plan: FeedPlan,
}

impl From<FeedPosition> for StoredPosition {
    fn from(FeedPosition { mut cursors, plan }: FeedPosition) -> StoredPosition {
        let mut commits: Vec<_> = cursors.iter_mut().map(|cursor| cursor.remove(COMMIT_STREAM)).collect();
        if commits.iter().all(Option::is_none) {
            commits.clear();
        }
        StoredPosition { cursors, commits, plan }
    }
}

impl From<StoredPosition> for FeedPosition {
    fn from(StoredPosition { mut cursors, commits, plan }: StoredPosition) -> FeedPosition {
        for (cursor, commit) in cursors.iter_mut().zip(commits) {
            cursor.add(&Span::until(&COMMIT_STREAM.into(), commit.unwrap_or_default()));
        }
        FeedPosition { cursors, plan }
    }
}

/// The state of the whole table. Every feed contains it, so it is never older than the rows of any range.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct FeedPlan {
    /// The token with which the link has begun, or has begun again. Cursors of different generations are unrelated.
    pub generation: u64,
    /// The number of requests to begin again that this generation serves.
    pub sweeps: u64,
    /// The number of the batch within the generation.
    pub sequence: u64,
    /// The number of the last batch that all ranges have.
    pub floor: u64,
    /// The tables that exist.
    pub present: TableSet,
    /// For each server, a checksum of the schemas of its tables.
    pub schemas: Vec<u32>,
    /// The tables that wait for a copy.
    pub stale: TableSet,
    /// Whether Trivet's table was empty at the start, and no table has become stale since. Then it has no extra rows.
    pub was_empty: bool,
    /// The sweep over the tables that were stale when it began.
    pub copy: Option<Sweep>,
    /// The sweep that corrects a complete table.
    pub repair: Option<Sweep>,
    /// When the first copy or the last repair has ended.
    pub swept: Timestamp,
    /// The size of the largest document so far.
    pub largest: usize,
    /// The totals that the status shows.
    pub counts: FeedCounts,
    /// The definition that the rows and the numbers of the tables follow. Runners of 0.4.0 have stored none.
    #[serde(skip_serializing_if = "is_default")]
    pub definition: Option<FedDefinition>,
    /// Why the last table has become stale.
    #[serde(skip_serializing_if = "is_default")]
    pub cause: Option<CopyCause>,
    /// The tables with unresolved doubts.
    #[serde(skip_serializing_if = "TableSet::is_empty")]
    pub doubted: TableSet,
    /// Whether the link has stopped before deleting most rows.
    #[serde(skip_serializing_if = "is_default")]
    pub has_asked: bool,
    /// Whether an operator has allowed that for the running copy.
    #[serde(skip_serializing_if = "is_default")]
    pub may_delete_bad_rows: bool,
    /// For a topic: whether stored documents may have fields that the link excludes now.
    #[serde(skip_serializing_if = "is_default")]
    pub may_have_excluded_fields: bool,
    /// Whether the names in the definition of a new table have yet to match its source.
    #[serde(skip_serializing_if = "is_default")]
    pub is_unchecked: bool,
    /// Whether the documents have other fields than their source, and no repair has begun since.
    #[serde(skip_serializing_if = "is_default")]
    pub needs_update: bool,
    /// The fields that documents may lack until that repair has ended.
    #[serde(skip_serializing_if = "is_default")]
    pub new_fields: BTreeSet<String>,
    /// The last cut of the table. Zero if it gets none.
    #[serde(skip_serializing_if = "is_default")]
    pub cut: Timestamp,
    /// The table has been whole at all cuts of the link from this one on. Zero if it was not whole at the last one.
    #[serde(skip_serializing_if = "is_default")]
    pub whole_since: Timestamp,
    /// The number of collisions that are known to have ended.
    #[serde(skip_serializing_if = "is_default")]
    pub checked_collisions: u64,
    /// Why the table has stopped, with the next step, while two source tables have one key.
    #[serde(skip_serializing_if = "is_default")]
    pub duplicate: Option<String>,
    /// Whether this start is the first one for the table.
    #[serde(skip)]
    pub is_first: bool,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// The definition with which a table has been fed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FedDefinition {
    /// Its `from.tables`, which gives the tables their numbers.
    pub tables: String,
    /// A checksum of the key and the excluded columns.
    pub mapping: u32,
    /// A checksum of the source tables of the whole link. A log numbers only their rows.
    pub stream: u32,
}

/// Why a link reads all rows of a table.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CopyCause {
    /// The table is new in the link.
    First,
    /// An operator has requested a sweep.
    Requested,
    /// A range has no usable position.
    LostPosition,
    /// An operator has altered the link.
    Definition,
    /// The schema of a source table has changed.
    Schema,
    /// A source table has appeared.
    NewTable,
    /// A source table is gone.
    DroppedTable,
    /// The log has a statement without its rows, or has lost transactions.
    Statement,
    /// Doubts cover a whole table.
    Doubt,
    /// The documents have other fields than their source.
    Fields,
    /// Any other cause, or one that only another release knows.
    #[default]
    #[serde(other)]
    Other,
}

impl CopyCause {
    /// The cause, for people.
    pub fn in_words(self) -> &'static str {
        match self {
            CopyCause::First => "the table is new in the link",
            CopyCause::Requested => "a sweep was requested",
            CopyCause::LostPosition => "a shard has no usable position",
            CopyCause::Definition => "the definition has changed",
            CopyCause::Schema => "the schema of a source table has changed",
            CopyCause::NewTable => "a source table has appeared",
            CopyCause::DroppedTable => "a source table was dropped",
            CopyCause::Statement => "the log lacks changes, as after TRUNCATE, ALTER TABLE or a crash",
            CopyCause::Doubt => "the log lacks rows or values, such as those that a foreign key has changed",
            CopyCause::Fields => "its documents get other fields, while it stays up to date",
            CopyCause::Other => "the table may differ from its source",
        }
    }
}

/// How far a sweep has come.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SweepTally {
    /// About how many rows the source tables have. Zero if that is unknown.
    pub estimate: u64,
    /// The rows that it has read from the sources.
    pub read: u64,
    /// How many of them were bad, and have lost their documents.
    pub spoiled: u64,
    /// The keys of Trivet that it has looked up.
    pub checked: u64,
}

/// The totals of a link.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct FeedCounts {
    /// The changes and copied rows.
    pub rows: u64,
    /// The rows that repairs have corrected.
    pub mismatches: u64,
    /// How often a further table had the key of a row.
    pub collisions: u64,
}

/// The stored state of a running sweep, from which the next start continues.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sweep {
    /// The source tables that the sweep reads.
    pub tables: TableSet,
    /// Dead letters with an earlier version are from before the sweep.
    pub began: Timestamp,
    /// The number of requests for a repair that it serves.
    pub retries: u64,
    /// Where the next round begins.
    pub step: SweepStep,
    /// The progress that the status shows.
    #[serde(default, skip_serializing_if = "is_default")]
    pub tally: SweepTally,
    /// Whether it gives the documents their present fields.
    #[serde(default, skip_serializing_if = "is_default")]
    pub is_update: bool,
}

/// Where a sweep continues. It first reads the rows of the sources, and then looks up Trivet's keys.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SweepStep {
    /// Read the next chunk of this table, or else the first chunk of a later one.
    Rows(usize, Option<String>),
    /// Look up the page of Trivet's rows after this cursor.
    Keys(#[serde(with = "hex_bytes")] Vec<u8>),
    /// End the sweep.
    End,
}

impl FeedPlan {
    /// Whether the table has all rows, as far as the logs are applied.
    pub fn is_complete(&self) -> bool {
        self.stale.is_empty() && self.copy.is_none()
    }

    /// Whether two source tables may have one key.
    pub fn has_suspects(&self) -> bool {
        self.counts.collisions > self.checked_collisions
    }

    /// Whether documents may have other fields than their source, although their values are right.
    pub fn is_updating(&self) -> bool {
        self.needs_update || self.repair.as_ref().is_some_and(|repair| repair.is_update)
    }

    /// Notes that a table needs a new copy. Running sweeps skip it.
    pub fn make_stale(&mut self, table: usize, cause: CopyCause) {
        self.cause = Some(cause);
        self.stale.set(table, true);
        self.was_empty = false;
        self.copy.iter_mut().chain(&mut self.repair).for_each(|sweep| sweep.tables.set(table, false));
    }

    /// Orders the plans of one link by age.
    pub fn order(&self) -> (u64, u64) {
        (self.generation, self.sequence)
    }
}

/// A set of tables, with one bit for each.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TableSet(#[serde(with = "hex_bytes")] Vec<u8>);

impl TableSet {
    /// Whether the set has this table.
    pub fn contains(&self, table: usize) -> bool {
        self.0.get(table / 8).is_some_and(|byte| byte >> (table % 8) & 1 == 1)
    }

    /// Whether the set has no table.
    pub fn is_empty(&self) -> bool {
        self.0.iter().all(|byte| *byte == 0)
    }

    /// The tables in order.
    pub fn iter(&self) -> impl Iterator<Item = usize> {
        (0..8 * self.0.len()).filter(|table| self.contains(*table))
    }

    /// Adds or removes a table.
    pub fn set(&mut self, table: usize, is_member: bool) {
        self.0.resize(self.0.len().max(table / 8 + 1), 0);
        let byte = &mut self.0[table / 8];
        let bit = 1 << (table % 8);
        *byte = if is_member { *byte | bit } else { *byte & !bit };
    }
}

impl FromIterator<usize> for TableSet {
    fn from_iter<I: IntoIterator<Item = usize>>(tables: I) -> TableSet {
        let mut set = TableSet::default();
        tables.into_iter().for_each(|table| set.set(table, true));
        set
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_commit_is_stored_outside_the_cursors() {
        let cursor = |stream: &str| Cursor::from_iter([Span::until(&stream.into(), Point(9, 2))]);
        let cursors = vec![cursor("log"), cursor("log").union(&cursor(COMMIT_STREAM))];
        let position = FeedPosition { cursors, plan: FeedPlan::default() };

        let stored = serde_json::to_string(&position).unwrap();
        assert!(!stored.contains(COMMIT_STREAM), "{stored}");
        assert_eq!(serde_json::from_str::<FeedPosition>(&stored).unwrap(), position);
    }

    #[test]
    fn a_stored_position_keeps_its_meaning() {
        let stored = r#"{"cursors":[{"0-1":[[[0,0],[9,2]]]}],"plan":{"generation":7,"sweeps":1,"sequence":5,"floor":4,
            "present":"0302","schemas":[8],"stale":"","was_empty":true,
            "copy":{"tables":"0302","began":6,"retries":0,"step":{"rows":[1,"[3]"]}},
            "repair":{"tables":"02","began":2,"retries":1,"step":{"keys":"ff"}},
            "swept":1,"largest":256,"counts":{"rows":3,"mismatches":2,"collisions":1}}}"#;
        let mut position: FeedPosition = serde_json::from_str(stored).unwrap();
        assert_eq!(serde_json::to_string(&position).unwrap(), stored.replace([' ', '\n'], ""));

        position.plan.make_stale(1, CopyCause::Schema);
        let FeedPlan { stale, copy, repair, .. } = position.plan;
        let sets = [stale, copy.unwrap().tables, repair.unwrap().tables];
        assert_eq!(sets.map(|set| set.iter().collect::<Vec<_>>()), [vec![1], vec![0, 9], vec![]]);
    }
}
