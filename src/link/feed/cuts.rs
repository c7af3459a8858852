//! Takes the cuts of a link: snapshots of its tables that have only whole transactions of each server.
//!
//! The answers to feeds say which tables a view with cuts reads. Only these tables get cuts, so other links take no
//! snapshots. The next feeds carry the cut to the shards, and the views advance to it.
//!
//! A copy writes rows in the order of their keys, so a cut during a copy can lack rows of any transaction.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::sync::{Mutex, MutexGuard};
use trivet_base::runtime::Instant;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::Timestamp;

use super::feeder::Feeder;
use crate::context::Failure;
use crate::source::Cursor;

/// How long cuts wait for a moment without doubts. A steady flow of cascades may leave none.
const DOUBT_WAIT_MAX: Duration = Duration::from_secs(2);
/// How often unchanged tables get a new cut. Their shards keep all history since the last one.
const IDLE_CUT_EVERY: Duration = Duration::from_secs(30);

/// The cut that the feeds of a table carry. The default keeps the cut of an earlier runner.
#[derive(Clone, Copy, Default)]
pub struct TableCut {
    /// The timestamp of the snapshot.
    pub version: Timestamp,
    /// How many of the table's batches with rows the snapshot contains. `None` before the first cut.
    pub batches: Option<u64>,
}

/// The times that decide whether a cut is due.
#[derive(Default)]
pub struct CutSchedule {
    last_cut: Option<Instant>,
    doubted_since: Option<Instant>,
}

/// Takes the cuts of one link.
#[derive(Default)]
pub struct Cutter {
    is_active: AtomicBool,
    /// Locked during a cut, and while the tables apply events. Lock it before a writer.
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

    /// Takes a cut if the tables have changed, and have the same whole transactions.
    pub async fn cut_if_due(&self, feeders: &[Feeder<'_>]) -> Result<(), Failure> {
        let mut schedule = self.schedule.lock().await;
        let survey = TableSurvey::collect(feeders).await;
        let Some((first, _)) = survey.tables.first() else { return Ok(()) };
        let now = first.context.clock.now();
        if !schedule.is_due(&survey, now) {
            return Ok(());
        }

        let names: Vec<&str> = survey.tables.iter().map(|(feeder, _)| feeder.context.link.table()).collect();
        let version = first.client.snapshot(&names).await?;
        for (feeder, batches) in &survey.tables {
            if let Some(cut) = &mut feeder.writer.lock().await.ranges.cut {
                *cut = TableCut { version, batches: Some(*batches) };
            }
        }
        schedule.last_cut = Some(now);
        Ok(())
    }
}

impl CutSchedule {
    fn is_due(&mut self, survey: &TableSurvey<'_, '_>, now: Instant) -> bool {
        self.doubted_since = survey.has_doubts.then(|| self.doubted_since.unwrap_or(now));
        let awaits_inquiry = self.doubted_since.is_some_and(|since| now < since + DOUBT_WAIT_MAX);
        let is_outdated = survey.has_changed || self.last_cut.is_none_or(|last| now >= last + IDLE_CUT_EVERY);
        is_outdated && !awaits_inquiry && (are_whole(&survey.cursors) || planted::is(Bug::CutInsideTransaction))
    }
}

/// The state of the tables that get cuts.
#[derive(Default)]
struct TableSurvey<'a, 'link> {
    /// Each table, with the number of its batches with rows.
    tables: Vec<(&'a Feeder<'link>, u64)>,
    /// For each table, the cursors that all ranges have, and those that some range has. They differ after a restart.
    cursors: Vec<Vec<Cursor>>,
    has_changed: bool,
    has_doubts: bool,
}

impl<'a, 'link> TableSurvey<'a, 'link> {
    async fn collect(feeders: &'a [Feeder<'link>]) -> TableSurvey<'a, 'link> {
        let mut survey = TableSurvey::default();
        for feeder in feeders {
            let writer = feeder.writer.lock().await;
            let Some(cut) = writer.ranges.cut else { continue };
            let position = &writer.position;

            survey.tables.push((feeder, writer.ranges.batches));
            survey.cursors.push(position.cursors.clone());
            let in_some_range = position.cursors.iter().zip(&writer.ahead).map(|(all, some)| all.union(some));
            survey.cursors.push(in_some_range.collect());
            survey.has_changed |= cut.batches != Some(writer.ranges.batches);
            survey.has_doubts |= position.plan.is_complete() && !position.plan.doubted.is_empty();
        }
        survey
    }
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
        let due = [(0, true), (1, true), (2, true), (3, false), (4, true)].map(|(seconds, has_doubts)| {
            let survey = TableSurvey { has_doubts, has_changed: true, ..TableSurvey::default() };
            schedule.is_due(&survey, began + Duration::from_secs(seconds))
        });
        assert_eq!(due, [false, false, true, true, false]);
    }
}
