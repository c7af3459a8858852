//! Tries a new definition and the serving one on the same documents, to find the rows that a replacement loses.
//!
//! A replacement takes over by itself, also if a misspelt field leaves it without rows. A narrower `where` is an
//! ordinary change, so only an empty result or a majority of bad documents counts as a loss. So does a changed join or
//! fetch that no longer finds anything.

use std::collections::BTreeMap;

use trivet_base::text::count;
use trivet_base::types::{Edition, Level, Result, Row};

use super::definition::{BadDocuments, Definition};
use super::projector::Projector;
use super::sample::{Acceptance, SampleLimits, SampleRead, Sampler, ViewSample};

/// What a replacement would do to the rows of a view.
#[derive(Default)]
#[non_exhaustive]
pub struct ReplacementRisks {
    /// The effects that the operator must confirm.
    pub losses: Vec<String>,
    /// The other effects that may be unintended.
    pub warnings: Vec<String>,
    /// The losses that the sample can neither show nor rule out.
    pub unchecked: Vec<String>,
}

/// The old or the new definition, compiled to test which documents it accepts.
struct Derivation {
    tables: Vec<String>,
    projector: Projector,
    /// For a view with joins or fetches. It is filled before the rows are counted.
    related: Option<ViewSample>,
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
    /// Documents that a definition may accept, depending on matches that were not read.
    unknown_to_old: u64,
    unknown_to_new: u64,
}

/// Counts what two definitions make of the first rows of their sources.
pub struct ReplacementSample {
    name: String,
    on_bad_document: BadDocuments,
    old: Derivation,
    new: Derivation,
    counts: BTreeMap<String, SampleCounts>,
    /// The number of tables whose rows were counted.
    counted: usize,
}

impl ReplacementSample {
    /// Number of rows that a sample usually needs of a table.
    pub const ROWS: u64 = 1_000;
    /// Maximum number of rows that a sample needs of a table, while one of the definitions has accepted none.
    const ROWS_MAX: u64 = 20_000;

    /// Starts without rows. `edition` is that of the old view, and `level` that of the cluster. The `limits` apply to
    /// views with joins or fetches.
    pub fn new(
        old: &Definition,
        edition: Edition,
        new: &Definition,
        level: Level,
        limits: SampleLimits,
    ) -> Result<ReplacementSample> {
        // A retired view has no rows that this build can compute or serve, so it counts as unchanged.
        let new_edition = Edition::of_level(level);
        let (old, edition) = if edition.is_retired() { (new, new_edition) } else { (old, edition) };

        // An unchanged view can lose nothing, so its sample reads no table.
        let is_changed = edition != new_edition || old.difference(new).is_some();
        let sources = old.sources.iter().chain(&new.sources).filter(|_| is_changed);
        let limits = is_changed.then_some(limits);
        Ok(ReplacementSample {
            name: new.name.clone(),
            on_bad_document: new.on_bad_document,
            old: Derivation::new(old, edition, limits)?,
            new: Derivation::new(new, new_edition, limits)?,
            counts: sources.map(|source| (source.table.clone(), SampleCounts::default())).collect(),
            counted: 0,
        })
    }

    /// The sample of joined documents that still needs rows.
    fn unfinished(&mut self) -> Option<&mut ViewSample> {
        self.old.related.iter_mut().chain(&mut self.new.related).find(|sample| !sample.is_finished())
    }

    /// Counts a row of the current table, and returns whether it needs further ones.
    fn count_row(&mut self, row: &Row) -> bool {
        let Some((table, counts)) = self.counts.iter_mut().nth(self.counted) else { return false };
        let old = self.old.acceptance(table, row);
        counts.read += 1;
        counts.unknown_to_old += u64::from(old == Acceptance::Unknown);
        counts.in_old += u64::from(old == Acceptance::Accepted);

        match (old, self.new.acceptance(table, row)) {
            (_, Acceptance::Accepted) => counts.in_new += 1,
            (_, Acceptance::Unknown) => counts.unknown_to_new += 1,
            (Acceptance::Accepted, Acceptance::Bad(why)) => {
                counts.turned_bad += 1;
                if counts.turned_bad == 1 {
                    counts.why_bad = why;
                }
            }
            _ => {}
        }

        let is_known = |view: &Derivation, accepted: u64| accepted > 0 || view.tables.iter().all(|own| own != table);
        let are_known = is_known(&self.old, counts.in_old) && is_known(&self.new, counts.in_new);
        counts.read < if are_known { ReplacementSample::ROWS } else { ReplacementSample::ROWS_MAX }
    }

    /// Judges the counted rows.
    pub fn risks(&self) -> ReplacementRisks {
        let ReplacementSample { name, counts, .. } = self;
        let old_tables = &self.old.tables;
        let new_tables = &self.new.tables;
        let drops_used_table = counts.iter().any(|(table, it)| it.in_old > 0 && !new_tables.contains(table));
        let is_old_unknown = counts.values().any(|it| it.unknown_to_old > 0 && it.in_old == 0);
        let is_empty = counts.values().all(|it| it.in_new == 0);

        let mut risks = ReplacementRisks::default();
        for (table, counts) in counts.iter().filter(|(table, _)| new_tables.contains(table)) {
            let SampleCounts { read, in_old, in_new, turned_bad, ref why_bad, unknown_to_new, .. } = *counts;

            // A table that takes the place of a dropped source must supply rows, although the old view had none from
            // it.
            let is_successor = drops_used_table && (is_empty || !old_tables.contains(table));
            let had_rows = in_old > 0 || is_successor;
            let is_emptied = in_new + unknown_to_new == 0 && had_rows;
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
            } else if in_new == 0 && (had_rows || is_old_unknown) {
                risks.unchecked.push(format!(
                    "cannot check whether the view {name} keeps its rows: {none}, but not all their matches were read"
                ));
            } else if in_new == 0 && read >= ReplacementSample::ROWS_MAX {
                risks.warnings.push(format!("the view {name} may lose rows, because {none}"));
            }
        }

        risks.losses.extend(self.lost_fields());
        risks
    }

    /// A sentence for each changed join or fetch that finds nothing, unlike the old one of its name.
    fn lost_fields(&self) -> Vec<String> {
        let Some((old, new)) = self.old.related.as_ref().zip(self.new.related.as_ref()) else { return Vec::new() };
        let has_rows = !new.rows().is_empty();
        let mut losses = Vec::new();

        for found in new.matches() {
            let is_unmatched = found.finds_nothing() && (has_rows || found.unmatched > 0);
            if !is_unmatched && !found.lacks_on() {
                continue;
            }

            let mut former = old.matches().filter(|former| former.name == found.name);
            if former.any(|former| former.condition != found.condition && !former.finds_nothing()) {
                losses.push(format!(
                    "the view {} loses the fields of {}, which finds no row of {} for the sample",
                    self.name, found.name, found.table
                ));
            }
        }
        losses
    }
}

impl Sampler for ReplacementSample {
    fn next_read(&self) -> Option<SampleRead> {
        let related = self.old.related.iter().chain(&self.new.related).find_map(ViewSample::next_read);
        related.or_else(|| self.counts.keys().nth(self.counted).map(|table| SampleRead::scan(table)))
    }

    fn add_row(&mut self, row: &Row) -> bool {
        match self.unfinished() {
            Some(sample) => sample.add_row(row),
            None => self.count_row(row),
        }
    }

    fn end_read(&mut self, is_complete: bool, is_late: &dyn Fn() -> bool) -> Result<()> {
        let Some(sample) = self.unfinished() else {
            self.counted += 1;
            return Ok(());
        };
        sample.end_read(is_complete, is_late)?;
        sample.widen_if_empty(ReplacementSample::ROWS_MAX)
    }
}

impl Derivation {
    fn new(definition: &Definition, edition: Edition, limits: Option<SampleLimits>) -> Result<Derivation> {
        let limits = limits.filter(|_| definition.has_joins() || definition.has_fetches());
        Ok(Derivation {
            tables: definition.sources.iter().map(|source| source.table.clone()).collect(),
            projector: Projector::compile(definition, edition)?,
            related: limits.map(|limits| ViewSample::compile(definition, edition, limits)).transpose()?,
        })
    }

    fn acceptance(&self, table: &str, row: &Row) -> Acceptance {
        let source = self.tables.iter().position(|own| own == table);
        let Some((source, value)) = source.zip(row.value.as_ref()) else { return Acceptance::Excluded };
        if let Some(joined) = self.related.as_ref().and_then(|sample| sample.acceptance(source, &row.key)) {
            return joined;
        }

        match self.projector.tag_of(source, &row.key, value) {
            Ok(Some(_)) => Acceptance::Accepted,
            Ok(None) => Acceptance::Excluded,
            Err(why) => Acceptance::Bad(why),
        }
    }
}
