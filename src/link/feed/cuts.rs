//! Takes the cuts of a link: snapshots of its tables that have only whole transactions of each server.
//!
//! The answers to feeds say which tables a view with cuts reads. Only these tables get cuts, so other links take no
//! snapshots. The next feeds carry the cut to the shards, and the views advance to it.
//!
//! A table that is being copied, or whose rows are in doubt, keeps its last cut while the others advance. A view reads
//! the oldest cut of its tables. So when such a table continues, that oldest cut must not be one that the table has missed.
//!
//! If a log omits DDL, a snapshot can have rows from after a migration that the link has not noticed. So the link reads the
//! schemas between the snapshot and its use.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::sync::{Mutex, MutexGuard};
use trivet_base::runtime::Instant;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::Timestamp;
use trivet_client::Client;

use super::feeder::Feeder;
use super::position::FeedPosition;
use super::ranges::TableCut;
use super::servers::Schemas;
use super::writer::FeedWriter;
use crate::context::Failure;
use crate::source::Cursor;

/// How long all cuts wait for a moment without doubts. Afterwards, the tables without doubts advance alone.
const DOUBT_WAIT_MAX: Duration = Duration::from_secs(1);
/// How often unchanged tables get a new cut. Their shards keep all history since the last one.
const IDLE_CUT_EVERY: Duration = Duration::from_secs(30);

/// The times that decide whether a cut is due.
#[derive(Default)]
pub struct CutSchedule {
    last_cut: Option<Instant>,
    doubted_since: Option<Instant>,
    /// The number of cuts that the tables have got.
    given: u64,
}

/// Takes the cuts of one link.
#[derive(Default)]
pub struct Cutter {
    is_active: AtomicBool,
    /// Locked during a snapshot, and while the tables apply events. Lock it before a writer.
    schedule: Mutex<CutSchedule>,
}

impl Cutter {
    /// Whether a table of the link gets cuts.
    pub fn is_active(&self) -> bool {
        self.is_active.load(Ordering::Relaxed)
    }

    /// Notes whether a table of the link gets cuts.
    pub fn set_active(&self, is_active: bool) {
        self.is_active.store(is_active, Ordering::Relaxed);
    }

    /// Prevents cuts until the guard is dropped.
    pub async fn suspend(&self) -> MutexGuard<'_, CutSchedule> {
        self.schedule.lock().await
    }

    /// Whether the last attempt at a cut has met a table with doubts.
    pub async fn awaits_inquiry(&self) -> bool {
        self.schedule.lock().await.doubted_since.is_some()
    }

    /// Takes a snapshot if the tables have changed, and have the same whole transactions. `None` if the cut must wait.
    pub async fn prepare(&self, feeders: &[Feeder<'_>]) -> Result<Option<PreparedCut>, Failure> {
        let mut schedule = self.schedule.lock().await;
        let survey = TableSurvey::collect(feeders).await;
        if survey.tables.is_empty() {
            return Ok(None);
        }

        let now = feeders[0].context.clock.now();
        let version = match schedule.decide(&survey, now) {
            CutDecision::Wait => return Ok(None),
            CutDecision::Keep => None,
            CutDecision::Take => {
                let names: Vec<&str> = survey.tables.iter().map(|table| table.name.as_str()).collect();
                schedule.last_cut = Some(now);
                Some(feeders[0].client.snapshot(&names).await?)
            }
        };
        Ok(Some(PreparedCut { survey, version, given: schedule.given }))
    }

    /// Gives the tables a prepared cut, unless they have got another cut or another schema since.
    pub async fn give(&self, PreparedCut { survey, version, given }: PreparedCut, feeders: &[Feeder<'_>]) {
        let mut schedule = self.schedule.lock().await;
        if schedule.given != given {
            return;
        }
        for table in &survey.tables {
            if !Arc::ptr_eq(&feeders[table.feeder].writer.lock().await.schemas, &table.schemas) {
                return;
            }
        }

        schedule.given += 1;
        for table in &survey.tables {
            let writer = &mut *feeders[table.feeder].writer.lock().await;
            let Some(cut) = &mut writer.ranges.cut else { continue };
            if let Some(version) = version {
                let plan = &mut writer.position.plan;
                plan.whole_since = table.whole_since_after(version);
                cut.batches = survey.may_advance(table, version).then_some(table.batches);
                if cut.batches.is_some() {
                    cut.version = version;
                    plan.cut = version;
                }
            }
            cut.renewals += u64::from(table.is_whole && cut.batches.is_some());
        }
    }
}

/// Gives the new tables of a link a cut before their first rows, so that existing views show no part of the copy.
pub async fn cut_before_first_copy(client: &Client, writers: &mut [FeedWriter<'_>]) -> Result<(), Failure> {
    let is_new = |FeedWriter { position: FeedPosition { plan, .. }, sources, .. }: &FeedWriter<'_>| {
        sources.servers.have_tables() && plan.is_first && plan.counts.rows == 0 && plan.cut == Timestamp::ZERO
    };
    let viewed = Vec::from_iter(writers.iter_mut().filter(|writer| writer.ranges.needs_cuts));
    let (new, running): (Vec<_>, Vec<_>) = viewed.into_iter().partition(|writer| is_new(writer));

    // The views also read the running tables at this cut.
    let cursors = Vec::from_iter(running.iter().flat_map(|writer| cursors_of(writer)));
    if new.is_empty() || !are_whole(&cursors) {
        return Ok(());
    }

    let names = Vec::from_iter(new.iter().chain(&running).map(|writer| writer.table.name()));
    let version = client.snapshot(&names).await?;
    for writer in new {
        writer.position.plan.cut = version;
        writer.ranges.cut = Some(TableCut { version, ..TableCut::default() });
        writer.flush_all().await?;
    }
    Ok(())
}

/// A cut that no table has yet.
pub struct PreparedCut {
    survey: TableSurvey,
    /// The timestamp of its snapshot. `None` if the last cut has all changes.
    version: Option<Timestamp>,
    /// The [`CutSchedule::given`] at that snapshot.
    given: u64,
}

/// What to do about the cut now.
#[derive(Debug, PartialEq, Eq)]
enum CutDecision {
    Wait,
    /// The last cut has all changes.
    Keep,
    Take,
}

impl CutSchedule {
    fn decide(&mut self, survey: &TableSurvey, now: Instant) -> CutDecision {
        self.doubted_since = survey.has_doubts.then(|| self.doubted_since.unwrap_or(now));
        let awaits_inquiry = self.doubted_since.is_some_and(|since| now < since + DOUBT_WAIT_MAX);
        let is_possible = are_whole(&survey.cursors) || planted::is(Bug::CutInsideTransaction);
        let is_old = self.last_cut.is_none_or(|last| now >= last + IDLE_CUT_EVERY);

        if is_possible && !awaits_inquiry && (survey.has_changed || is_old) {
            CutDecision::Take
        } else if survey.has_changed || awaits_inquiry {
            CutDecision::Wait
        } else {
            CutDecision::Keep
        }
    }
}

/// The state of the tables that get cuts.
#[derive(Default)]
struct TableSurvey {
    tables: Vec<SurveyedTable>,
    /// The [`cursors_of`] each table.
    cursors: Vec<Vec<Cursor>>,
    /// Whether a table needs a new cut, or must learn that it misses one.
    has_changed: bool,
    has_doubts: bool,
}

#[derive(Default)]
struct SurveyedTable {
    name: String,
    /// The index of its feeder.
    feeder: usize,
    schemas: Arc<Schemas>,
    /// The tables that views read together with it.
    partners: BTreeSet<String>,
    /// The number of its batches with rows.
    batches: u64,
    /// Whether views may read its present rows.
    is_whole: bool,
    /// Its last cut, and the last one that its shards are known to have.
    cut: Timestamp,
    stored_cut: Timestamp,
    whole_since: Timestamp,
}

impl TableSurvey {
    async fn collect(feeders: &[Feeder<'_>]) -> TableSurvey {
        let mut survey = TableSurvey::default();
        for feeder in feeders {
            let writer = feeder.writer.lock().await;
            let Some(cut) = writer.ranges.cut else { continue };
            let table = SurveyedTable::of(&writer);
            let position = &writer.position;

            survey.cursors.extend(cursors_of(&writer));
            survey.has_changed |= cut.batches != table.is_whole.then_some(table.batches);
            survey.has_doubts |= position.plan.is_complete() && !position.plan.doubted.is_empty();
            survey.tables.push(table);
        }
        survey
    }

    /// Whether a table gets a new cut. Its views then read the cuts of its partners, so it must have been whole at these.
    fn may_advance(&self, table: &SurveyedTable, version: Timestamp) -> bool {
        let whole_since = table.whole_since_after(version);
        let is_valid = |partner: &SurveyedTable| partner.cut <= table.cut || partner.stored_cut >= whole_since;
        let mut partners = self.tables.iter().filter(|other| table.partners.contains(&other.name));
        table.is_whole && (table.cut == Timestamp::ZERO || partners.all(is_valid))
    }
}

impl SurveyedTable {
    fn of(writer: &FeedWriter<'_>) -> SurveyedTable {
        SurveyedTable {
            name: writer.table.name().to_owned(),
            feeder: writer.sources.index,
            schemas: writer.schemas.clone(),
            partners: writer.views.partners.clone(),
            batches: writer.ranges.batches,
            is_whole: writer.is_whole() && writer.position.plan.doubted.is_empty(),
            cut: writer.position.plan.cut,
            stored_cut: writer.ranges.stored_cut,
            whole_since: writer.position.plan.whole_since,
        }
    }

    /// Since which cut the table has been whole, once the link has taken this one.
    fn whole_since_after(&self, version: Timestamp) -> Timestamp {
        match self.whole_since {
            _ if !self.is_whole => Timestamp::ZERO,
            Timestamp::ZERO => version,
            earlier => earlier,
        }
    }
}

/// The cursors that all ranges of a table have, and those that some range has. They differ after a restart.
fn cursors_of(writer: &FeedWriter<'_>) -> [Vec<Cursor>; 2] {
    let in_all = &writer.position.cursors;
    [in_all.clone(), in_all.iter().zip(&writer.ahead).map(|(all, some)| all.union(some)).collect()]
}

/// Whether all lists have the same transactions of each server, and no part of another one.
fn are_whole(lists: &[Vec<Cursor>]) -> bool {
    let mut pairs = lists.iter().flat_map(|cursors| cursors.iter().zip(&lists[0]));
    pairs.all(|(cursor, first)| {
        let whole = first.rounded_up();
        cursor.transactions().eq(whole.transactions())
    })
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;
    use crate::source::{COMMIT_STREAM, Point, Span};

    #[test]
    fn a_cut_needs_all_ranges_at_the_end_of_the_same_transaction() {
        let until = |stream: &str, end| Cursor::from_iter([Span::until(&stream.into(), end)]);
        let servers = |end| vec![until("log", Point(3, 0)), until("log", end)];
        assert!(!are_whole(&[servers(Point(7, 2)), servers(Point(7, 2))]));
        assert!(!are_whole(&[servers(Point(7, 0)), servers(Point(8, 0))]));

        let mut with_commit = servers(Point(7, 0));
        with_commit[1] = with_commit[1].union(&until(COMMIT_STREAM, Point(6, 9)));
        assert!(are_whole(&[servers(Point(7, 0)), with_commit]));
    }

    #[test]
    fn doubts_delay_cuts_only_for_a_limited_time() {
        let began = Clock::system().now();
        let mut schedule = CutSchedule::default();
        let due = [(0, true), (1, true), (2, true), (3, false), (4, true)].map(|(halves, has_doubts)| {
            let survey = TableSurvey { has_doubts, has_changed: true, ..TableSurvey::default() };
            schedule.decide(&survey, began + DOUBT_WAIT_MAX / 2 * halves) == CutDecision::Take
        });
        assert_eq!(due, [false, false, true, true, false]);
    }

    /// Tries all ways in which two tables of a view can be whole or not at six cuts, and both orders of their feeds.
    #[test]
    fn a_view_reads_only_cuts_at_which_all_its_tables_were_whole_and_catches_up_afterwards() {
        for pattern in 0..1_u64 << 12 {
            let is_whole =
                |table: usize, cut: u64| !(2..8).contains(&cut) || pattern >> (2 * (cut - 2) + table as u64) & 1 == 1;
            let table = |name: &str, other: &str| SurveyedTable {
                name: name.into(),
                partners: [other.into()].into(),
                ..SurveyedTable::default()
            };
            let mut survey = TableSurvey { tables: vec![table("a", "b"), table("b", "a")], ..TableSurvey::default() };

            for cut in 1..=11 {
                (0..2).for_each(|index| survey.tables[index].is_whole = is_whole(index, cut));
                let former = [0, 1].map(|index| survey.tables[index].cut);
                let advances = [0, 1].map(|index| survey.may_advance(&survey.tables[index], Timestamp(cut)));
                for (table, advances) in survey.tables.iter_mut().zip(advances) {
                    table.whole_since = table.whole_since_after(Timestamp(cut));
                    table.cut = if advances { Timestamp(cut) } else { table.cut };
                    table.stored_cut = table.cut;
                }

                let [a, b] = [0, 1].map(|index| survey.tables[index].cut);
                for Timestamp(read) in [a.min(b), a.min(former[1]), b.min(former[0])] {
                    assert!(is_whole(0, read) && is_whole(1, read), "{pattern:b}: cut {read} at {cut}");
                }
            }
            assert!(survey.tables.iter().all(|table| table.cut == Timestamp(11)), "{pattern:b}");
        }
    }
}
