//! Tries a new definition and the serving one on the same documents, to find the rows that a replacement loses.
//!
//! A replacement takes over by itself, also if a misspelt field leaves it without rows. A narrower `where` is an ordinary
//! change, so only an empty result or a majority of bad documents counts as a loss.

use std::collections::BTreeMap;

use trivet_base::text::count;
use trivet_base::types::{Edition, Level, Result, Row};

use super::definition::{BadDocuments, Definition};
use super::projector::Projector;

/// Number of rows of a table that a comparison reads.
const SAMPLE_ROWS: u64 = 1_000;

/// What a replacement would do to the rows of a view.
#[derive(Default)]
#[non_exhaustive]
pub struct ReplacementRisks {
    /// The effects that the operator must confirm.
    pub losses: Vec<String>,
    /// The other effects that may be unintended.
    pub warnings: Vec<String>,
}

/// A compiled definition.
struct Derivation {
    tables: Vec<String>,
    projector: Projector,
    has_expiring_rows: bool,
}

/// The counts of the sampled documents of one table.
#[derive(Default)]
struct SampleCounts {
    read: u64,
    in_old: u64,
    in_new: u64,
    /// Documents of the old view that are bad for the new one.
    turned_bad: u64,
    /// Why the first of these is bad.
    why_bad: String,
}

/// Counts what two definitions make of the first rows of their sources.
pub struct ReplacementSample {
    name: String,
    on_bad_document: BadDocuments,
    old: Derivation,
    new: Derivation,
    counts: BTreeMap<String, SampleCounts>,
}

impl ReplacementSample {
    /// Maximum number of rows that it needs of a table, while one of the definitions has accepted none.
    pub const ROWS_MAX: u64 = 20_000;

    /// Starts without rows. `edition` is that of the old view, and `level` that of the cluster.
    pub fn new(old: &Definition, edition: Edition, new: &Definition, level: Level) -> Result<ReplacementSample> {
        let is_changed = edition != Edition::of_level(level) || old.difference(new).is_some();
        let sources = old.sources.iter().chain(&new.sources).filter(|_| is_changed);
        Ok(ReplacementSample {
            name: new.name.clone(),
            on_bad_document: new.on_bad_document,
            old: Derivation::new(old, edition, level)?,
            new: Derivation::new(new, Edition::of_level(level), level)?,
            counts: sources.map(|source| (source.table.clone(), SampleCounts::default())).collect(),
        })
    }

    /// The tables whose rows it needs.
    pub fn tables(&self) -> Vec<String> {
        self.counts.keys().cloned().collect()
    }

    /// Counts a row, and returns whether it needs further rows of this table.
    pub fn add(&mut self, table: &str, row: &Row) -> bool {
        let Some(counts) = self.counts.get_mut(table) else { return false };
        let Some(value) = &row.value else { return true };
        let expires = row.expires_ms.is_some();
        let is_in_old = self.old.accepts(table, &row.key, value, expires) == Ok(true);
        counts.read += 1;
        counts.in_old += u64::from(is_in_old);

        match self.new.accepts(table, &row.key, value, expires) {
            Ok(belongs) => counts.in_new += u64::from(belongs),
            Err(why) if is_in_old => {
                counts.turned_bad += 1;
                if counts.turned_bad == 1 {
                    counts.why_bad = why;
                }
            }
            Err(_) => {}
        }

        let is_known = |view: &Derivation, accepted: u64| accepted > 0 || view.tables.iter().all(|own| own != table);
        let are_known = is_known(&self.old, counts.in_old) && is_known(&self.new, counts.in_new);
        counts.read < if are_known { SAMPLE_ROWS } else { ReplacementSample::ROWS_MAX }
    }

    /// Judges the counted rows.
    pub fn risks(&self) -> ReplacementRisks {
        let ReplacementSample { name, counts, .. } = self;
        let old_tables = &self.old.tables;
        let new_tables = &self.new.tables;
        let drops_used_table = counts.iter().any(|(table, it)| it.in_old > 0 && !new_tables.contains(table));
        let is_empty = counts.values().all(|it| it.in_new == 0);

        let mut risks = ReplacementRisks::default();
        for (table, counts) in counts.iter().filter(|(table, _)| new_tables.contains(table)) {
            let SampleCounts { read, in_old, in_new, turned_bad, ref why_bad } = *counts;
            let is_successor = drops_used_table && (is_empty || !old_tables.contains(table));
            let is_emptied = in_new == 0 && (in_old > 0 || is_successor);
            let bad =
                format!("{turned_bad} of its {} of {table} would be bad: {why_bad}", count(in_old, "sampled document"));
            let none = format!("the new definition accepts 0 of {} of {table}", count(read, "sampled document"));

            if turned_bad > 0 && self.on_bad_document == BadDocuments::Stop {
                risks.warnings.push(format!("the replacement of the view {name} will stop, because {bad}"));
            } else if turned_bad > 0 {
                let list = if is_emptied || 2 * turned_bad > in_old { &mut risks.losses } else { &mut risks.warnings };
                list.push(format!("the view {name} loses rows, because {bad}"));
            } else if is_emptied {
                risks.losses.push(format!("the view {name} loses rows, because {none}"));
            } else if in_new == 0 && read >= ReplacementSample::ROWS_MAX {
                risks.warnings.push(format!("the view {name} may lose rows, because {none}"));
            }
        }
        risks
    }
}

impl Derivation {
    fn new(definition: &Definition, edition: Edition, level: Level) -> Result<Derivation> {
        Ok(Derivation {
            tables: definition.sources.iter().map(|source| source.table.clone()).collect(),
            projector: Projector::compile(definition, edition)?,
            has_expiring_rows: edition.has_expiring_rows() && level >= Level::TRANSACTIONS,
        })
    }

    /// Whether a document belongs to the view. An error says why it is bad.
    fn accepts(&self, table: &str, key: &[u8], value: &[u8], expires: bool) -> Result<bool, String> {
        if expires && !self.has_expiring_rows {
            return Ok(false);
        }

        let mut belongs = false;
        for (source, _) in self.tables.iter().enumerate().filter(|(_, own)| **own == table) {
            belongs |= self.projector.tag_of(source, key, value)?.is_some();
        }
        Ok(belongs)
    }
}
