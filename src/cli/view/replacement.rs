//! Tries a new definition and the serving one on the same documents, before a command replaces a view.
//!
//! A replacement takes over by itself, also if a misspelt field leaves it without rows. A narrower `where` is an ordinary
//! change, so only an empty result or a majority of bad documents counts as a loss.

use std::collections::{BTreeMap, BTreeSet};

use trivet_base::types::{Edition, Level, Reason, Result, ScanBounds};
use trivet_client::Client;
use trivet_projection::{BadDocuments, Definition, Projector};

use super::serving::ServingView;
use crate::common::text::count;

/// Number of rows of a table that a comparison reads.
const SAMPLE_ROWS: u64 = 1_000;
/// Maximum number of rows that it reads while one of the definitions has accepted none.
const SAMPLE_ROWS_MAX: u64 = 20_000;

/// What a replacement would do to the rows of a view.
#[derive(Default)]
pub struct ReplacementRisks {
    /// The effects that the operator must confirm.
    pub losses: Vec<String>,
    /// The other effects that may be unintended.
    pub warnings: Vec<String>,
}

/// A compiled definition.
struct Derivation<'a> {
    tables: Vec<&'a str>,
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

impl ReplacementRisks {
    /// Compares the two definitions on the first rows of their sources.
    pub async fn assess(client: &Client, old: &ServingView, new: &Definition) -> ReplacementRisks {
        let unchanged = Definition { shards: new.shards, ..old.definition.clone() };
        if old.edition == Edition::of_level(client.level()) && unchanged == *new {
            return ReplacementRisks::default();
        }

        let error = match sample(client, old, new).await {
            Ok(counts) => return ReplacementRisks::judge(&counts, &old.definition, new),
            Err(error) => error,
        };
        let unknown = vec![format!("cannot check whether the view {} keeps its rows ({error})", new.name)];
        match error.reason {
            // A rule against scans must not block every change of a view. The cluster refuses an invalid definition.
            Reason::RefusedByRule | Reason::RateLimited | Reason::PermissionDenied | Reason::InvalidRequest => {
                ReplacementRisks { warnings: unknown, losses: Vec::new() }
            }
            _ => ReplacementRisks { losses: unknown, warnings: Vec::new() },
        }
    }

    fn judge(counts: &BTreeMap<&str, SampleCounts>, old: &Definition, new: &Definition) -> ReplacementRisks {
        let name = &new.name;
        let old_tables = old.source_tables();
        let new_tables = new.source_tables();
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

            if turned_bad > 0 && new.on_bad_document == BadDocuments::Stop {
                risks.warnings.push(format!("the replacement of the view {name} will stop, because {bad}"));
            } else if turned_bad > 0 {
                let list = if is_emptied || 2 * turned_bad > in_old { &mut risks.losses } else { &mut risks.warnings };
                list.push(format!("the view {name} loses rows, because {bad}"));
            } else if is_emptied {
                risks.losses.push(format!("the view {name} loses rows, because {none}"));
            } else if in_new == 0 && read >= SAMPLE_ROWS_MAX {
                risks.warnings.push(format!("the view {name} may lose rows, because {none}"));
            }
        }
        risks
    }
}

impl<'a> Derivation<'a> {
    fn new(definition: &'a Definition, edition: Edition, level: Level) -> Result<Derivation<'a>> {
        Ok(Derivation {
            tables: definition.source_tables(),
            projector: Projector::new(definition, edition)?,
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

/// Samples each table that one of the definitions reads.
async fn sample<'a>(
    client: &Client,
    old: &'a ServingView,
    new: &'a Definition,
) -> Result<BTreeMap<&'a str, SampleCounts>> {
    let old = Derivation::new(&old.definition, old.edition, client.level())?;
    let new = Derivation::new(new, Edition::of_level(client.level()), client.level())?;
    let tables: BTreeSet<&str> = old.tables.iter().chain(&new.tables).copied().collect();

    let mut counts = BTreeMap::new();
    for table in tables {
        counts.insert(table, sample_table(client, table, &old, &new).await?);
    }
    Ok(counts)
}

async fn sample_table(
    client: &Client,
    table: &str,
    old: &Derivation<'_>,
    new: &Derivation<'_>,
) -> Result<SampleCounts> {
    let mut counts = SampleCounts::default();
    let mut scan = client.table(table).scan(ScanBounds::All).limit(SAMPLE_ROWS_MAX);
    while let Some(page) = scan.next_page().await? {
        for row in page.body.rows {
            let Some(value) = &row.value else { continue };
            let expires = row.expires_ms.is_some();
            let is_in_old = old.accepts(table, &row.key, value, expires) == Ok(true);
            counts.read += 1;
            counts.in_old += u64::from(is_in_old);

            match new.accepts(table, &row.key, value, expires) {
                Ok(belongs) => counts.in_new += u64::from(belongs),
                Err(why) if is_in_old => {
                    counts.turned_bad += 1;
                    if counts.turned_bad == 1 {
                        counts.why_bad = why;
                    }
                }
                Err(_) => {}
            }
        }

        let is_known = |view: &Derivation<'_>, accepted: u64| accepted > 0 || !view.tables.contains(&table);
        if counts.read >= SAMPLE_ROWS && is_known(old, counts.in_old) && is_known(new, counts.in_new) {
            break;
        }
    }
    Ok(counts)
}
