//! Judges each answer of a view: its header must name a cut, the cut must be fresh enough, and the rows must be those
//! that the model derives from the tables at this cut.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use serde_json::Value;
use trivet_base::keyspace::{Layout, ScanCursor};
use trivet_base::types::ViewCut;
use trivet_base::types::{ReadLevel, Role, ScanBounds, ScanRequest, TableId, Timestamp};

use super::journal::{Commit, Journal, Selection, ViewAnswer};
use super::naive::{Documents, Tables};
use super::stores::{TableHistories, document};
use super::{CutPlan, ShopView, ViewChore};
use crate::run::Report;

/// Rows in the order of an answer.
type Rows = Vec<(String, Value)>;

/// Judges all answers of a run.
pub fn judge(plan: &CutPlan, journal: &Journal, histories: &TableHistories, report: &Report) -> Result<(), String> {
    let mut judge = CutJudge { journal, histories, report, models: BTreeMap::new() };
    for answer in &journal.answers {
        judge.judge(answer).map_err(|why| format!("{why}: {answer:?}"))?;
    }
    journal.cuts.keys().try_for_each(|&table| judge_rounds(plan, journal, table, report))
}

/// Cuts must move forward. A rebuild needs a cause, because it would otherwise hide a wrong round.
fn judge_rounds(plan: &CutPlan, journal: &Journal, table: TableId, report: &Report) -> Result<(), String> {
    let cuts = journal.cuts[&table].values();
    for (previous, cut) in cuts.clone().zip(cuts.skip(1)) {
        if cut.number <= previous.number || snapshot_of(cut)? < snapshot_of(previous)? {
            return Err(format!("{table} moves back from {previous:?} to {cut:?}"));
        }
        if cut.base == 0 {
            report.count("views that derived all rows again");
            if !plan.chores.contains(&ViewChore::TrimHistory) {
                return Err(format!("{table} has derived all rows again, although no history was lost: {cut:?}"));
            }
        }
    }
    Ok(())
}

struct CutJudge<'a> {
    journal: &'a Journal,
    histories: &'a TableHistories,
    report: &'a Report,
    /// The rows of each view at each snapshot.
    models: BTreeMap<(&'static str, Timestamp), Documents>,
}

impl CutJudge<'_> {
    fn judge(&mut self, answer: &ViewAnswer) -> Result<(), String> {
        if answer.rows.iter().any(|(key, _)| key.contains(&1)) {
            return Err("a view shows a hidden row".to_owned());
        }

        let (table, layout) =
            self.journal.shards.get(&answer.header.shard).ok_or("an answer names no shard of a view")?;
        let snapshot = shown_snapshot(answer, &self.journal.cuts[table])?;
        if let Some(missing) = self.newest_due(answer).filter(|&due| due > snapshot) {
            return Err(format!("a view shows the tables at {snapshot:?}, without the transaction {missing:?}"));
        }
        if self
            .journal
            .damaged
            .iter()
            .any(|(damaged, during)| damaged == table && during.contains(&answer.header.as_of))
        {
            self.report.count("answers of damaged views");
            return Ok(());
        }

        let compute = || tables_at(self.histories, snapshot).rows(answer.view);
        let model = self.models.entry((answer.view.name(), snapshot)).or_insert_with(compute);
        let expected = select(model, answer, layout)?;
        let shown = answer.rows.iter().map(|(key, value)| (String::from_utf8_lossy(key).into_owned(), document(value)));
        if shown.collect::<Rows>() != expected {
            let expected = Value::from_iter(expected);
            return Err(format!("a view differs from the tables at its cut {snapshot:?}, which give {expected}"));
        }

        self.count(answer);
        Ok(())
    }

    /// The newest transaction that the level of a read, or the age in its answer, demands.
    fn newest_due(&self, answer: &ViewAnswer) -> Option<Timestamp> {
        let is_due = |commit: &&Commit| {
            let Commit { acknowledged, version, .. } = **commit;
            let is_older = |age| Duration::from_micros(acknowledged) + age < Duration::from_micros(answer.sent);
            let is_demanded = match answer.level {
                ReadLevel::Linearizable => is_older(Duration::ZERO),
                ReadLevel::MaxAge(age) => is_older(age),
                ReadLevel::AtLeast(token) => version <= token.timestamp && acknowledged <= answer.sent,
                ReadLevel::Any | ReadLevel::AsOf(_) => false,
            };
            (is_demanded || answer.header.age.is_some_and(is_older)) && self.concerns(answer.view, commit)
        };
        self.journal.commits.iter().filter(is_due).map(|commit| commit.version).max()
    }

    fn concerns(&self, view: ShopView, commit: &Commit) -> bool {
        let rows = commit.rows.iter().filter(|(table, _)| view.tables().contains(table));
        rows.filter_map(|(table, key)| self.histories[table].get(key)).any(|row| row.contains_key(&commit.version))
    }

    fn count(&self, answer: &ViewAnswer) {
        self.report.count("answers judged at their cuts");
        self.report.count(match answer.level {
            ReadLevel::Linearizable => "linearizable answers",
            ReadLevel::AtLeast(_) => "answers for a token",
            ReadLevel::MaxAge(_) => "answers with a maximum age",
            ReadLevel::Any => "answers of any age",
            ReadLevel::AsOf(_) => "answers about the past",
        });
        if answer.header.role != Role::Leader {
            self.report.count("answers of non-leaders");
        }
        if !answer.rows.is_empty() {
            self.report.count(&format!("answers with rows of {}", answer.view.name()));
        }
    }
}

/// The version of the tables in a cut. Transactions are whole only if all tables have the same one.
fn snapshot_of(cut: &ViewCut) -> Result<Timestamp, String> {
    match (cut.tables.values().min(), cut.tables.values().max()) {
        (Some(oldest), Some(newest)) if oldest == newest => Ok(*newest),
        _ => Err(format!("a cut is no snapshot of the tables: {cut:?}")),
    }
}

/// The version of the tables that an answer claims to show. Zero before the first cut.
fn shown_snapshot(answer: &ViewAnswer, cuts: &BTreeMap<Timestamp, ViewCut>) -> Result<Timestamp, String> {
    let last_until = |version: Timestamp| cuts.range(..=version).next_back().map(|(_, cut)| cut);
    let shown = last_until(answer.header.as_of);
    if let ReadLevel::AsOf(version) = answer.level
        && last_until(version) != shown
    {
        return Err(format!("a read of the past shows {shown:?} instead of {:?}", last_until(version)));
    }

    match shown {
        Some(cut) if cut.local != answer.header.as_of => Err(format!("an answer names a version after {cut:?}")),
        Some(cut) => snapshot_of(cut),
        None => Ok(Timestamp::ZERO),
    }
}

fn tables_at(histories: &TableHistories, snapshot: Timestamp) -> Tables {
    let mut tables = Tables::default();
    for (&table, rows) in histories {
        let documents = rows.iter().filter_map(|(key, versions)| {
            let (_, version) = versions.range(..=snapshot).next_back()?;
            if version.expires_ms.is_some_and(|expires_ms| expires_ms <= snapshot.millis()) {
                tables.expired.insert(key.clone());
            }
            Some((key.clone(), document(version.value.as_ref()?)))
        });
        tables.stored.insert(table, documents.collect());
    }
    tables
}

/// The rows of the model that an answer must have.
fn select(model: &Documents, answer: &ViewAnswer, layout: &Layout) -> Result<Rows, String> {
    let mut rows: Rows = model.clone().into_iter().collect();
    match &answer.selection {
        Selection::Key(wanted) => rows.retain(|(key, _)| key == wanted),
        Selection::Page(request) => select_page(&mut rows, request, answer, layout)?,
        Selection::Lookup { tag, least, reverse } => {
            let number = |row: &Value| row[answer.view.ordered_by()?].as_u64();
            rows.retain(|(key, row)| has_tag(key, tag.as_bytes()) && number(row) >= *least);
            if *reverse {
                rows.reverse();
            }
            if answer.cursor.is_some() {
                rows.truncate(answer.rows.len());
            }
        }
    }
    Ok(rows)
}

/// Keeps the rows between the cursors of the request and the answer.
fn select_page(rows: &mut Rows, request: &ScanRequest, answer: &ViewAnswer, layout: &Layout) -> Result<(), String> {
    let position = |cursor: &Option<Bytes>| {
        let decoded =
            cursor.as_ref().map(|cursor| ScanCursor::decode(cursor, layout, &request.bounds, request.reverse));
        decoded.transpose().map(|cursor| cursor.map(|cursor| cursor.next)).map_err(|error| error.to_string())
    };
    let (first, last) = (position(&request.cursor)?, position(&answer.cursor)?);
    let (start, end) = if request.reverse { (last, first) } else { (first, last) };

    let encoded = |key: &str| Some(layout.encode(key.as_bytes()));
    rows.retain(|(key, _)| start <= encoded(key) && (end.is_none() || encoded(key) < end));
    rows.sort_by_key(|(key, _)| encoded(key));
    if request.reverse {
        rows.reverse();
    }

    if let ScanBounds::Tag(tag) = &request.bounds {
        rows.retain(|(key, _)| has_tag(key, tag));
    }
    Ok(())
}

fn has_tag(key: &str, tag: &[u8]) -> bool {
    key.as_bytes().starts_with(&[b"{", tag, b"}"].concat())
}
