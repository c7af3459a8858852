//! Sums up the progress of the tables that a link feeds.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use trivet_base::runtime::Instant;
use trivet_base::types::{Link, LinkCopy, Timestamp, Verification};

use super::LinkProgress;
use crate::position::Phase;
use crate::source::{ColumnChoice, Exclusions, KnownColumns, LinkPart};

/// What one table reports with each feed.
#[derive(Clone, Default)]
pub struct FeedReport {
    /// The changes and copied rows.
    pub rows: u64,
    /// The rows that repairs have corrected.
    pub mismatches: u64,
    /// How often a further source table had the key of a row.
    pub collisions: u64,
    /// Whether the table needs no copy.
    pub is_complete: bool,
    /// Its copy or comparison, if one is due or running, with what it waits for.
    pub copy: Option<LinkCopy>,
}

/// What a link saves about the columns of one table.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct SavedTable {
    /// The columns that it omits.
    #[serde(flatten)]
    pub exclusions: Exclusions,
    /// The columns that it copies.
    #[serde(default)]
    pub columns: KnownColumns,
    /// The columns that it may copy.
    #[serde(default = "ColumnChoice::inherited")]
    pub choice: ColumnChoice,
}

/// The progress of one table.
#[derive(Clone, Default)]
struct FedTable {
    /// The name that its examples of differences begin with.
    label: String,
    report: Option<FeedReport>,
    /// The table has all that its sources had committed at this version and time.
    mark: Option<(Timestamp, Instant)>,
    /// The number of requests for a retry that it has served.
    retries: u64,
    /// Its part of a verification.
    verification: Option<Verification>,
    /// Whether that part is empty, because the table waits for its source.
    is_skipped: bool,
}

/// The tables of a link from a source.
#[derive(Default)]
pub struct FedTables {
    /// The tables that the link has fed, with what it knows about their columns. Empty before its first start.
    saved: BTreeMap<String, SavedTable>,
    is_unsaved: bool,
    tables: Vec<FedTable>,
}

impl FedTables {
    /// Continues with the saved tables.
    pub(super) fn new(saved: BTreeMap<String, SavedTable>) -> FedTables {
        FedTables { saved, ..FedTables::default() }
    }

    /// The tables, if they have changed since the last call.
    pub(super) fn take_unsaved(&mut self) -> Option<BTreeMap<String, SavedTable>> {
        std::mem::take(&mut self.is_unsaved).then(|| self.saved.clone())
    }

    /// What the link knows about the columns of a table. `None` if the table has not been a part of the link until now.
    pub fn saved(&self, table: &str) -> Option<SavedTable> {
        // Runners of 0.4.0 have saved no names.
        if self.saved.is_empty() { Some(SavedTable::default()) } else { self.saved.get(table).cloned() }
    }

    /// Whether the link has ever fed a table.
    pub(super) fn has_begun(&self) -> bool {
        !self.saved.is_empty()
    }

    fn reports(&self) -> impl Iterator<Item = &FeedReport> {
        self.tables.iter().filter_map(|table| table.report.as_ref())
    }

    pub(super) fn copies(&self) -> Vec<LinkCopy> {
        self.reports().filter_map(|report| report.copy.clone()).collect()
    }

    pub(super) fn obstacle(&self) -> Option<String> {
        self.reports().find_map(|report| report.copy.as_ref()?.error.clone())
    }
}

impl LinkProgress {
    /// Prepares for the reports of the tables of this link, and forgets the dead letters of all others.
    pub fn begin_feeding(&mut self, link: &Link) {
        let is_schema = !link.tables.is_empty();
        if self.fed.tables.is_empty() {
            let label = |name: &str| if is_schema { format!("{name} ") } else { String::new() };
            self.fed.tables =
                link.table_names().map(|name| FedTable { label: label(name), ..FedTable::default() }).collect();
        }
        self.fed.tables.iter_mut().for_each(|table| table.report = None);

        // Only the letters of a link with `tables` name their table.
        let only_table = self.fed.saved.keys().next().map_or(link.table(), String::as_str).to_owned();
        self.letters.reassign(|table| {
            let name = table.unwrap_or(&only_table);
            link.table_names().any(|it| it == name).then(|| is_schema.then(|| name.to_owned()))
        });
    }

    /// Notes the tables of the link, and what it knows about their columns. Returns whether that has changed.
    pub fn note_columns(&mut self, parts: &[LinkPart]) -> bool {
        let is_saved = |part: &LinkPart| {
            let Some(saved) = self.fed.saved.get(part.link.table()) else { return false };
            saved.exclusions == *part.exclusions.lock()
                && saved.columns == *part.columns.lock()
                && saved.choice == *part.choice.lock()
        };
        if self.fed.saved.len() == parts.len() && parts.iter().all(is_saved) {
            return false;
        }

        let saved = |part: &LinkPart| {
            let exclusions = part.exclusions.lock().clone();
            let columns = part.columns.lock().clone();
            (part.link.table().to_owned(), SavedTable { exclusions, columns, choice: part.choice.lock().clone() })
        };
        self.fed.saved = parts.iter().map(saved).collect();
        self.fed.is_unsaved = true;
        true
    }

    /// Notes the state of the table with this index after a feed.
    pub fn note_feed(&mut self, index: usize, report: FeedReport) {
        self.fed.tables[index].report = Some(report);
        if self.fed.reports().count() < self.fed.tables.len() {
            return;
        }

        let total = |count: fn(&FeedReport) -> u64| self.fed.reports().map(count).sum();
        let position = &mut self.position;
        position.phase = if self.fed.reports().all(|report| report.is_complete) { Phase::Changes } else { Phase::Rows };
        position.records += 1;
        position.rows = total(|report| report.rows);
        position.sweeps = self.handled.sweeps;
        self.mismatches = total(|report| report.mismatches);
        self.collisions = total(|report| report.collisions);
        self.is_new = false;
    }

    /// Notes that a table has all that its sources had committed at this time, and at one of its versions. It has no
    /// such version while its documents lack a new field.
    pub fn note_mark(&mut self, index: usize, version: Option<Timestamp>, complete_at: Instant) {
        let mark = &mut self.fed.tables[index].mark;
        let former = mark.map_or(self.position.version, |(version, _)| version);
        *mark = Some((version.unwrap_or(former), complete_at));

        let marks = || self.fed.tables.iter().map(|table| table.mark);
        let version = marks().map(|mark| mark.map(|(version, _)| version)).min().flatten();
        let complete_at = marks().map(|mark| mark.map(|(_, time)| time)).min().flatten();
        if let Some((version, complete_at)) = version.zip(complete_at) {
            self.position.version = version;
            self.lag = Duration::ZERO;
            self.lag_at = complete_at;
        }
    }

    /// The number of requests for a retry, if the table has not served them all.
    pub fn table_needs_retry(&self, index: usize) -> Option<u64> {
        self.needs_retry().filter(|retries| *retries != self.fed.tables[index].retries)
    }

    /// Notes that a table has served this number of requests for a retry.
    pub fn table_retried(&mut self, index: usize, retries: u64) {
        self.fed.tables[index].retries = retries;
        if self.fed.tables.iter().all(|table| table.retries == retries) {
            self.handled.retries = retries;
        }
    }

    /// Whether an operator waits for the verification of a table.
    pub fn table_needs_verification(&self, index: usize) -> bool {
        let result = self.fed.tables[index].verification.as_ref();
        self.needs_verification() && result.is_none_or(|result| result.request != self.requested.verifies)
    }

    /// Lets the requests of operators end without a table that waits for its source. A copy follows that wait anyway.
    pub fn skip_table(&mut self, index: usize) {
        if let Some(retries) = self.table_needs_retry(index) {
            self.table_retried(index, retries);
        }
        if self.table_needs_verification(index) {
            self.fed.tables[index].is_skipped = true;
            self.table_verified(index, Verification { examples: vec!["not compared".into()], ..Default::default() });
        }
    }

    /// Makes a running verification wait for a skipped table again.
    pub fn stop_skipping_table(&mut self, index: usize) {
        let table = &mut self.fed.tables[index];
        if std::mem::take(&mut table.is_skipped) {
            table.verification = None;
        }
    }

    /// Notes the result of one table. The last one completes the verification.
    pub fn table_verified(&mut self, index: usize, result: Verification) {
        self.fed.tables[index].verification = Some(Verification { request: self.requested.verifies, ..result });
        if (0..self.fed.tables.len()).any(|index| self.table_needs_verification(index)) {
            return;
        }

        let mut total = Verification::default();
        for table in &mut self.fed.tables {
            let result = table.verification.take().unwrap_or_default();
            total.rows += result.rows;
            total.missing += result.missing;
            total.extra += result.extra;
            total.different += result.different;
            total.examples.extend(result.examples.iter().map(|example| format!("{}{example}", table.label)));
        }
        total.examples.truncate(Verification::EXAMPLES_MAX);
        self.verified(total);
    }
}
