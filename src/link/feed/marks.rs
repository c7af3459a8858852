//! Proves the age of the sources, without a wall clock.
//!
//! The runner feeds all ranges, and then asks each source for the end of its log. Once these ends are applied, and their
//! doubts are resolved, a table has all changes that were committed before those feeds. Later feeds carry their versions
//! as *marks*. Each table has its own marks, so the copy of one does not age the others.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join_all;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Instant, sleep_until};
use trivet_base::types::Timestamp;

use super::feeder::{Feeder, StartedLink};
use super::ranges::Versions;
use crate::context::Failure;
use crate::source::Cursor;

/// How often all ranges get a feed.
const MARK_EVERY: Duration = Duration::from_millis(200);
/// Maximum number of marks that wait for their ends. Beyond that, every second one is dropped.
const WAITING_MAX: usize = 64;
/// The pause after reading the schemas is this many times as long as the read, up to the maximum.
const DESCRIBE_PAUSE_FACTOR: u32 = 50;
/// The same factor if the logs omit changes of schemas. Each mark then needs a read of the schemas.
const UNLOGGED_PAUSE_FACTOR: u32 = 5;
const DESCRIBE_PAUSE_MAX: Duration = Duration::from_secs(10);
/// If each mark of a table needs a comparison, the pause after it is this many times as long, up to the maximum.
const COMPARE_PAUSE_FACTOR: u32 = 9;
const COMPARE_PAUSE_MAX: Duration = Duration::from_secs(3_600);

/// Marks that wait for the ends of the logs.
struct Waiting {
    versions: Versions,
    asked: Instant,
    ends: Arc<[Cursor]>,
    /// The version of the feeds before the last read of the schemas. `link wait` also covers changes of columns.
    described: Timestamp,
    /// The number of doubts that must be resolved before this mark holds. `None` until the ends are applied.
    doubts: Option<u64>,
}

/// The marks of one table.
#[derive(Default)]
struct TableMarks {
    waiting: VecDeque<Waiting>,
    described: Timestamp,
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
struct Sent {
    versions: Versions,
    newest: Timestamp,
    cursors: Vec<Cursor>,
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
        let calls = link.feeders.iter().zip(&mut tables).map(|(feeder, marks)| send(link, feeder, &mut marks.waiting));
        let sent = try_join_all(calls.collect::<Vec<_>>()).await?;
        confirm(link, &sent);

        let asked = clock.now();
        let ends: Arc<[Cursor]> = link.servers.ends(|_| true).await?.into();
        let before = clock.now();
        if before >= describe_at {
            link.refresh_schemas().await?;
            link.save_exclusions().await?;
            describe_at = clock.now() + DESCRIBE_PAUSE_MAX.min((clock.now() - before) * pause_factor);
            tables.iter_mut().zip(&sent).for_each(|(marks, sent)| marks.described = sent.newest);
        } else if !are_schemas_logged {
            sleep_until(next).await;
            continue;
        }

        for ((marks, feeder), Sent { versions, .. }) in tables.iter_mut().zip(&link.feeders).zip(sent) {
            if !marks.admit_mark(feeder).await {
                continue;
            }

            let TableMarks { waiting, described, .. } = marks;
            if waiting.len() == WAITING_MAX {
                *waiting = waiting.drain(..).step_by(2).collect();
            }
            waiting.push_back(Waiting { versions, asked, ends: ends.clone(), described: *described, doubts: None });
        }
        sleep_until(next).await;
    }
}

/// Tells each source which part of its log all tables have stored.
fn confirm(link: &StartedLink<'_>, sent: &[Sent]) {
    for (server, source) in link.servers.sources.iter().enumerate() {
        let cursors = sent.iter().map(|sent| sent.cursors[server].clone());
        source.confirm(&cursors.reduce(|one, other| one.intersection(&other)).expect("a link has a table"));
    }
}

/// Feeds all ranges of a table with the newest marks that hold.
async fn send(link: &StartedLink<'_>, feeder: &Feeder<'_>, waiting: &mut VecDeque<Waiting>) -> Result<Sent, Failure> {
    let mut writer = feeder.writer.lock().await;
    for mark in waiting.iter_mut().filter(|mark| mark.doubts.is_none()) {
        if feeder.has_applied(&mark.ends) || planted::is(Bug::MarkBeforeEnd) {
            mark.doubts = Some(writer.doubts.raised());
            link.note_progress();
        }
    }

    let last = waiting.iter().rposition(|mark| mark.doubts.is_some_and(|count| writer.doubts.have_resolved(count)));
    let reached = last.and_then(|last| waiting.drain(..=last).next_back());
    let reached = reached.filter(|_| writer.position.plan.is_complete());
    if let Some(reached) = &reached {
        writer.ranges.marks.clone_from(&reached.versions);
    }

    writer.flush_all().await?;
    if let Some(reached) = reached {
        feeder.saver.progress.lock().note_mark(feeder.sources.index, reached.described, reached.asked);
    }
    let ranges = &writer.ranges;
    Ok(Sent { versions: ranges.versions.clone(), newest: ranges.newest, cursors: writer.position.cursors.clone() })
}
