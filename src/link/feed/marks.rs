//! Proves the age of the sources, without a wall clock.
//!
//! The runner feeds all ranges, and then asks each source for the end of its log. Once these ends are applied, the table
//! has all changes that were committed before those feeds. Later feeds carry their versions as *marks*.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::time::Duration;

use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Instant, sleep_until};
use trivet_base::types::Timestamp;

use super::feeder::Feeder;
use super::ranges::Versions;
use crate::context::Failure;
use crate::source::Cursor;

/// How often all ranges get a feed.
const MARK_EVERY: Duration = Duration::from_millis(200);
/// Maximum number of marks that wait for their ends. Beyond that, every second one is dropped.
const WAITING_MAX: usize = 64;
/// The pause after reading the schemas is this many times as long as the read, up to the maximum.
const DESCRIBE_PAUSE_FACTOR: u32 = 50;
const DESCRIBE_PAUSE_MAX: Duration = Duration::from_secs(10);

/// Marks that wait for the ends of the logs.
struct Waiting {
    versions: Versions,
    asked: Instant,
    ends: Vec<Cursor>,
    /// The version of the feeds before the last read of the schemas. `link wait` also covers changes of columns.
    described: Timestamp,
}

/// Sends marks and the position to all ranges, and watches the schemas.
pub async fn keep_marking(feeder: &Feeder<'_>) -> Result<Infallible, Failure> {
    let (clock, mut waiting) = (&feeder.context.clock, VecDeque::<Waiting>::new());
    let (mut describe_at, mut described) = (clock.now(), Timestamp::ZERO);
    loop {
        let next = clock.now() + MARK_EVERY;
        let (versions, newest) = send(feeder, &mut waiting).await?;
        let asked = clock.now();
        let ends = feeder.servers.ends(|_| true).await?;
        let before = clock.now();
        if before >= describe_at {
            feeder.refresh_schemas().await?;
            describe_at = clock.now() + DESCRIBE_PAUSE_MAX.min((clock.now() - before) * DESCRIBE_PAUSE_FACTOR);
            described = newest;
        }
        if waiting.len() == WAITING_MAX {
            waiting = waiting.into_iter().step_by(2).collect();
        }
        waiting.push_back(Waiting { versions, asked, ends, described });
        sleep_until(next).await;
    }
}

/// Feeds all ranges with the newest marks that hold. Returns the versions of the feeds, and the greatest one.
async fn send(feeder: &Feeder<'_>, waiting: &mut VecDeque<Waiting>) -> Result<(Versions, Timestamp), Failure> {
    let mut writer = feeder.writer.lock().await;
    let last = waiting.iter().rposition(|it| feeder.has_applied(&it.ends) || planted::is(Bug::MarkBeforeEnd));
    let reached = last.and_then(|last| waiting.drain(..=last).next_back());
    let reached = reached.inspect(|_| feeder.note_progress()).filter(|_| writer.position.plan.is_complete());
    if let Some(reached) = &reached {
        writer.ranges.marks.clone_from(&reached.versions);
    }
    writer.flush_all().await?;
    feeder.servers.sources.iter().zip(&writer.position.cursors).for_each(|(source, stored)| source.confirm(stored));
    if let Some(reached) = reached {
        feeder.saver.progress.lock().note_mark(reached.described, reached.asked);
    }
    Ok((writer.ranges.versions.clone(), writer.ranges.newest))
}
