//! Proves the age of the sources, without a wall clock.
//!
//! The runner feeds all ranges, and then asks each source for the end of its log. Once these ends are applied, and their
//! doubts are resolved, a table has all changes that were committed before those feeds. Later feeds carry their versions
//! as *marks*. Each table has its own marks, so the copy of one does not age the others.
//!
//! If a table gets cuts, a mark also waits for a cut with its changes, because views read the table at that cut.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join_all;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Instant, sleep_until};
use trivet_base::types::Timestamp;

use super::cuts::PreparedCut;
use super::feeder::{Feeder, StartedLink};
use super::ranges::{TableCut, Versions};
use super::writer::FeedWriter;
use crate::context::Failure;
use crate::source::Cursor;

/// How often all ranges get a feed.
const MARK_EVERY: Duration = Duration::from_millis(200);
/// Maximum number of marks that wait for their ends. Beyond that, every second one is dropped.
const WAITING_MAX: usize = 64;
/// A table loses its marks if its first cut takes longer. A new view would otherwise soon stop waiting for that cut.
const UNCUT_MAX: Duration = Duration::from_secs(2);
/// The pause after reading the schemas is this many times as long as the read, up to the maximum.
const DESCRIBE_PAUSE_FACTOR: u32 = 50;
/// The same factor if the logs omit changes of schemas. Each mark then needs a read of the schemas.
const UNLOGGED_PAUSE_FACTOR: u32 = 5;
const DESCRIBE_PAUSE_MAX: Duration = Duration::from_secs(10);
/// If each mark of a table needs a comparison, the pause after it is this many times as long, up to the maximum.
const COMPARE_PAUSE_FACTOR: u32 = 9;
const COMPARE_PAUSE_MAX: Duration = Duration::from_secs(3_600);

/// A mark that waits until the ends of the logs are applied.
struct PendingMark {
    versions: Versions,
    requested_at: Instant,
    ends: Arc<[Cursor]>,
    /// The newest of its versions.
    newest: Timestamp,
    /// The number of doubts that must be resolved before this mark holds. `None` until the ends are applied.
    doubts: Option<u64>,
    /// The number of batches that have all changes of this mark. `None` until it holds.
    batches: Option<u64>,
    /// The [`TableCut::renewals`] when it began to hold.
    renewals: u64,
}

/// The marks that one table cannot send yet, and the schedule of its comparisons.
#[derive(Default)]
struct TableMarks {
    waiting: VecDeque<PendingMark>,
    /// The version of its last feeds.
    fed: Timestamp,
    /// The version of its feeds before the last read of the schemas. `link wait` also covers changes of columns.
    described: Timestamp,
    /// Since when the table has waited for its first cut.
    uncut_since: Option<Instant>,
    /// The start of the running comparison of tables with unlogged changes.
    comparing_since: Option<Instant>,
    /// The earliest start of the next one.
    compare_at: Option<Instant>,
}

impl TableMarks {
    /// Whether the table may get another mark. If the logs omit some of its changes, this starts a comparison for it.
    async fn admit_mark(&mut self, feeder: &Feeder<'_>) -> bool {
        let unlogged = feeder.sources.unlogged_tables();
        if unlogged.is_empty() {
            self.comparing_since = None;
            return true;
        }

        let mut writer = feeder.writer.lock().await;
        if !writer.position.plan.is_complete() {
            self.comparing_since = None;
            return false;
        }

        // A waiting mark means that the last comparison has not been completed.
        if !self.waiting.is_empty() {
            return false;
        }

        let now = feeder.context.clock.now();
        if let Some(since) = self.comparing_since.take() {
            self.compare_at = Some(now + COMPARE_PAUSE_MAX.min((now - since) * COMPARE_PAUSE_FACTOR));
        }
        if self.compare_at.is_some_and(|due| now < due) {
            return false;
        }

        self.comparing_since = Some(now);
        unlogged.into_iter().for_each(|table| writer.doubts.raise_table(table));
        true
    }
}

/// The feeds that all ranges of a table have got.
struct SentFeeds {
    versions: Versions,
    newest: Timestamp,
    cursors: Vec<Cursor>,
    gets_cuts: bool,
}

/// Sends marks and the position to all ranges, and watches the schemas.
pub async fn keep_marking(link: &StartedLink<'_>) -> Result<Infallible, Failure> {
    let clock = &link.context.clock;
    let mut tables: Vec<TableMarks> = link.feeders.iter().map(|_| TableMarks::default()).collect();
    let mut describe_at = clock.now();
    let are_schemas_logged = link.servers.log_schema_changes();
    let pause_factor = if are_schemas_logged { DESCRIBE_PAUSE_FACTOR } else { UNLOGGED_PAUSE_FACTOR };
    loop {
        let next = clock.now() + MARK_EVERY;
        let reads_schemas = clock.now() >= describe_at;
        let may_cut = (reads_schemas || are_schemas_logged) && !planted::is(Bug::MarkBeforeCut);
        let cut = if may_cut { prepare_cut(link, &mut tables).await? } else { None };

        if reads_schemas {
            let before = clock.now();
            link.refresh_schemas().await?;
            link.save_columns().await?;
            describe_at = clock.now() + DESCRIBE_PAUSE_MAX.min((clock.now() - before) * pause_factor);
            tables.iter_mut().for_each(|marks| marks.described = marks.fed);
        }
        if let Some(cut) = cut {
            link.cutter.give(cut, &link.feeders).await;
        }

        let calls = link.feeders.iter().zip(&mut tables).map(|(feeder, marks)| send(link, feeder, marks));
        let sent = try_join_all(calls.collect::<Vec<_>>()).await?;
        confirm(link, &sent);
        link.cutter.set_active(sent.iter().any(|sent| sent.gets_cuts));
        if planted::is(Bug::MarkBeforeCut)
            && let Some(cut) = prepare_cut(link, &mut tables).await?
        {
            link.cutter.give(cut, &link.feeders).await;
        }

        // Ask for the ends only after the feeds, so that the ends cover all changes before these feeds.
        let requested_at = clock.now();
        let ends: Arc<[Cursor]> = link.servers.ends(|_| true).await?.into();

        for ((marks, feeder), SentFeeds { versions, newest, .. }) in tables.iter_mut().zip(&link.feeders).zip(sent) {
            marks.fed = newest;
            if !marks.admit_mark(feeder).await {
                continue;
            }

            let waiting = &mut marks.waiting;
            if waiting.len() == WAITING_MAX {
                *waiting = waiting.drain(..).step_by(2).collect();
            }
            waiting.push_back(PendingMark {
                versions,
                requested_at,
                ends: ends.clone(),
                newest,
                doubts: None,
                batches: None,
                renewals: 0,
            });
        }
        sleep_until(next).await;
    }
}

/// Tells each source which part of its log all tables have stored.
fn confirm(link: &StartedLink<'_>, sent: &[SentFeeds]) {
    for (server, source) in link.servers.sources.iter().enumerate() {
        let cursors = sent.iter().map(|sent| sent.cursors[server].clone());
        source.confirm(&cursors.reduce(|one, other| one.intersection(&other)).expect("a link has a table"));
    }
}

/// Prepares a cut for the marks that hold, so that both travel in the same feeds.
async fn prepare_cut(link: &StartedLink<'_>, tables: &mut [TableMarks]) -> Result<Option<PreparedCut>, Failure> {
    if !link.cutter.is_active() {
        return Ok(None);
    }
    for (feeder, marks) in link.feeders.iter().zip(tables) {
        note_holding(link, feeder, &*feeder.writer.lock().await, &mut marks.waiting);
    }
    link.cutter.prepare(&link.feeders).await
}

/// Notes which marks hold. Drops them during a copy.
fn note_holding(
    link: &StartedLink<'_>,
    feeder: &Feeder<'_>,
    writer: &FeedWriter<'_>,
    waiting: &mut VecDeque<PendingMark>,
) {
    for mark in waiting.iter_mut().filter(|mark| mark.batches.is_none()) {
        if mark.doubts.is_none() && (feeder.has_applied(&mark.ends) || planted::is(Bug::MarkBeforeEnd)) {
            mark.doubts = Some(writer.doubts.raised());
            link.note_progress();
        }
        if mark.doubts.is_some_and(|count| writer.doubts.have_resolved(count)) {
            mark.batches = Some(writer.ranges.batches);
            mark.renewals = writer.ranges.cut.unwrap_or_default().renewals;
        }
    }

    if !writer.is_whole() {
        waiting.retain(|mark| mark.batches.is_none());
    }
}

/// Feeds all ranges of a table with its cut, and with the newest marks that hold.
async fn send(link: &StartedLink<'_>, feeder: &Feeder<'_>, marks: &mut TableMarks) -> Result<SentFeeds, Failure> {
    let TableMarks { waiting, described, uncut_since, .. } = marks;
    let mut writer = feeder.writer.lock().await;
    note_holding(link, feeder, &writer, waiting);

    let gets_cuts = writer.ranges.needs_cuts && link.servers.have_tables();
    writer.ranges.cut = gets_cuts.then_some(writer.ranges.cut.unwrap_or_default());
    let cut = writer.ranges.cut.filter(|_| !planted::is(Bug::MarkBeforeCut));

    if !gets_cuts {
        writer.position.plan.cut = Timestamp::ZERO;
        writer.position.plan.whole_since = Timestamp::ZERO;
    }

    let now = link.context.clock.now();
    let lacks_cut = gets_cuts && writer.position.plan.cut == Timestamp::ZERO;
    *uncut_since = lacks_cut.then(|| uncut_since.unwrap_or(now));
    writer.batch.removes_marks |= uncut_since.is_some_and(|since| now >= since + UNCUT_MAX);

    let is_in = |mark: &PendingMark, cut: TableCut| mark.batches <= cut.batches && mark.renewals < cut.renewals;
    let is_described = |mark: &PendingMark| link.servers.log_schema_changes() || mark.newest <= *described;
    let is_due =
        |mark: &PendingMark| mark.batches.is_some() && is_described(mark) && cut.is_none_or(|cut| is_in(mark, cut));
    let last = waiting.iter().rposition(is_due);
    let reached = last.and_then(|last| waiting.drain(..=last).next_back());
    if let Some(reached) = &reached {
        writer.ranges.marks.clone_from(&reached.versions);
    }

    writer.flush_all().await?;
    writer.ranges.stored_cut = writer.position.plan.cut;
    if let Some(reached) = reached {
        let version = (!writer.position.plan.is_updating()).then_some(reached.newest.min(*described));
        feeder.saver.progress.lock().note_mark(feeder.sources.index, version, reached.requested_at);
    }

    let ranges = &writer.ranges;
    Ok(SentFeeds {
        versions: ranges.versions.clone(),
        newest: ranges.newest,
        cursors: writer.position.cursors.clone(),
        gets_cuts: ranges.cut.is_some(),
    })
}
