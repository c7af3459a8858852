//! Finds the due jobs with the highest priority in all lanes.
//!
//! A job with a priority above 0 is in two schedules of its lane: that of all jobs, and that of its priority. The first
//! alone serves counts and waiting workers. The second only lets a worker find the job earlier.
//!
//! Before the first job with a priority, its producer *announces* this priority in the row `priorities` of every lane. A
//! worker reads that row together with the head. So a queue without priorities needs no further request.
//!
//! Each batch that adds to the schedule of a priority also writes the lane's *stamp*. A worker reads all stamps, and
//! scans a schedule again only if its stamp has a new version or its first job has become due.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use futures::FutureExt;
use futures::future::try_join_all;
use trivet_base::types::{Request, Result, Timestamp, Versioned, Write};

use super::handle::Queue;
use super::job::PRIORITY_MAX;
use super::rows::{self, Lane, Schedule};
use super::table::{CONFLICTS_MAX, contended};
use super::take::Taking;

/// The priorities above 0 that were announced in a lane. The set only grows.
pub(super) struct Priorities(BTreeSet<u32>);

impl Priorities {
    pub(super) fn decode(lane: Lane, row: Option<&Versioned>) -> Result<Priorities> {
        row.map_or(Ok(BTreeSet::new()), |row| rows::from_json(&lane.key("priorities", ""), &row.value)).map(Priorities)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// What a handle has learned about the priorities of its queue. It has at most one entry for each priority and lane.
#[derive(Default)]
pub(super) struct KnownPriorities {
    /// The priorities that the handle has found in all lanes.
    announced: BTreeSet<u32>,
    seen: BTreeMap<Schedule, LastScan>,
    /// For each priority, the lane at which the next take begins.
    turns: BTreeMap<u32, usize>,
}

/// The result of the last scan of a schedule.
#[derive(Clone, Copy)]
enum LastScan {
    /// A job may be due.
    Due,
    /// No job is due before this time, while the lane's stamp has this version.
    Idle { stamp: Timestamp, until_ms: u64 },
}

/// Whether a request for the table of a queue only reads or writes the announcements of its priorities.
pub fn is_announcement(request: &Request) -> bool {
    let is_row = |key: &Bytes| {
        key.starts_with(b"priorities/") && Lane::all_from(0).any(|lane| *key == lane.key("priorities", ""))
    };
    match request {
        Request::Read(read) => read.keys.iter().all(is_row),
        Request::Write(write) => {
            write.operations.iter().all(|it| is_row(&it.key)) && write.conditions.iter().all(|it| is_row(&it.key))
        }
        _ => false,
    }
}

impl Queue {
    /// Makes a priority known in all lanes. `lane` is that of the job that gets this priority.
    pub(super) async fn announce(&self, lane: Lane, priority: u32) -> Result<()> {
        if priority == 0 {
            return Ok(());
        }

        // An operator may have dropped the queue since this handle announced the priority.
        let is_known = self.known_priorities.lock().announced.contains(&priority);
        if is_known {
            let row = self.rows.get(lane.key("priorities", "")).await?;
            if Priorities::decode(lane, row.as_ref())?.0.contains(&priority) {
                return Ok(());
            }
            self.known_priorities.lock().announced.clear();
        }
        self.announce_everywhere(priority).boxed().await
    }

    async fn announce_everywhere(&self, priority: u32) -> Result<()> {
        for _ in 0..CONFLICTS_MAX {
            let mut writes = Vec::new();
            for (lane, row) in Lane::all_from(0).zip(self.of_all_lanes("priorities").await?) {
                let Priorities(mut known) = Priorities::decode(lane, row.as_ref())?;
                if known.insert(priority) {
                    let key = lane.key("priorities", "");
                    let conditions = vec![rows::unchanged(key.clone(), row.as_ref())];
                    let operations = vec![rows::put(key, rows::to_json(&known))];
                    writes.push(self.rows.write(Write { request: None, conditions, operations }));
                }
            }

            if try_join_all(writes).await?.iter().all(|outcome| outcome.applied) {
                self.known_priorities.lock().announced.insert(priority);
                return Ok(());
            }
        }
        Err(contended())
    }

    /// Adds due jobs with these priorities to a take, the highest first, until it is full or none is left.
    pub(super) async fn fill_by_priority(&self, taking: &mut Taking, priorities: &Priorities) -> Result<()> {
        let stamps = self.of_all_lanes("stamp").await?;
        for priority in (1..=PRIORITY_MAX).rev() {
            if !priorities.0.contains(&priority) {
                continue;
            }

            let turn = self.known_priorities.lock().turns.get(&priority).copied();
            let mut schedules = Vec::new();
            for lane in Lane::all_from(turn.unwrap_or_else(|| self.timetable.turn())) {
                // A lane without a stamp has never had a job with a priority.
                schedules.extend(stamps[lane.0].as_ref().map(|stamp| (Schedule { lane, priority }, stamp.timestamp)));
            }

            // All lanes are checked concurrently, but their jobs are leased one lane after the other.
            let checks: Vec<_> = schedules.iter().map(|&(schedule, stamp)| self.may_be_due(schedule, stamp)).collect();
            let due = try_join_all(checks).await?;
            for ((schedule, stamp), is_due) in schedules.into_iter().zip(due) {
                if !is_due {
                    continue;
                }
                let next_ms = self.fill_from(taking, schedule, None).await?;
                self.remember(schedule, stamp, next_ms);
                if taking.is_full() {
                    self.known_priorities.lock().turns.insert(priority, schedule.lane.0 + 1);
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    /// Whether a schedule may have a due job. The caller has just read the version `stamp` of the lane's stamp.
    async fn may_be_due(&self, schedule: Schedule, stamp: Timestamp) -> Result<bool> {
        let seen = self.known_priorities.lock().seen.get(&schedule).copied();
        match seen {
            Some(LastScan::Due) => Ok(true),
            Some(LastScan::Idle { stamp: seen, until_ms }) if seen == stamp && self.now_ms() < until_ms => Ok(false),
            _ => Ok(matches!(self.remember(schedule, stamp, self.peek(schedule).await?), LastScan::Due)),
        }
    }

    /// Keeps the result of a scan. `stamp` must have been read before this scan.
    fn remember(&self, schedule: Schedule, stamp: Timestamp, next_ms: Option<u64>) -> LastScan {
        let later = next_ms.filter(|next_ms| *next_ms > self.now_ms());
        let seen = later.map_or(LastScan::Due, |until_ms| LastScan::Idle { stamp, until_ms });
        self.known_priorities.lock().seen.insert(schedule, seen);
        seen
    }

    /// Reads the row of this kind in each lane.
    async fn of_all_lanes(&self, kind: &str) -> Result<Vec<Option<Versioned>>> {
        self.rows.get_all(Lane::all_from(0).map(|lane| lane.key(kind, "")).collect()).await
    }
}
