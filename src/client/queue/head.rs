//! Where the schedule of a lane begins.
//!
//! Each step of a job deletes a row of the schedule. Deleted rows stay for the table's history window, and a scan has to
//! step over them. So workers store a *head*, and scan from there. Invariant: no job is scheduled before the head.
//!
//! A delayed write, or a writer with a slow clock, could break this. The *floor* prevents that:
//!
//! 1. A batch schedules jobs only at or after the floor, on the condition that the floor is unchanged.
//! 2. A worker reads the floor and then scans. It moves the head to the first job that remains, but not beyond the floor.
//!
//! The schedules of a lane's priorities share its floor, and each has its own head.
//!
//! The floor only rises, so a head that was right once stays right, and the head needs no condition. Each rise makes
//! each writer repeat one batch. Therefore workers raise the floor only when that saves work.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use trivet_base::types::{Condition, Operation, Result, Test, Versioned};

use super::rows::{self, Lane, SchedulePosition};

/// A lane is busy if workers have taken this many jobs from beyond the floor.
const BUSY_JOBS: u32 = 64;
/// Time between two rises of the floor of a busy lane, and of any other lane.
const BUSY_EVERY_MS: u64 = 1_000;
const QUIET_EVERY_MS: u64 = 300_000;

/// The earliest time at which a batch may schedule a job, in milliseconds since 1970. A new lane has 0 and no row.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Floor(pub(super) u64);

impl Floor {
    pub(super) fn decode(lane: Lane, row: Option<&Versioned>) -> Result<Floor> {
        row.map_or(Ok(0), |row| rows::from_json(&lane.key("floor", ""), &row.value)).map(Floor)
    }

    /// The condition that the lane has this floor.
    pub(super) fn holds(self, lane: Lane) -> Condition {
        let test = if self.0 == 0 { Test::Absent } else { Test::Value(rows::to_json(&self.0)) };
        Condition { key: lane.key("floor", ""), test }
    }

    pub(super) fn put(self, lane: Lane) -> Operation {
        rows::put(lane.key("floor", ""), rows::to_json(&self.0))
    }
}

/// The keys of the heads in the table of a queue. Deleting them is safe: workers then scan the whole schedules once.
pub fn head_keys() -> Vec<Bytes> {
    Lane::all_from(0).map(|lane| lane.key("head", "")).collect()
}

/// The row `head` of a lane.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Head {
    /// Scans of all jobs begin here.
    pub(super) from: SchedulePosition,
    /// Scans of one priority begin here. A stored row may lack this field, which only makes the next scan longer.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    from_by_priority: BTreeMap<u32, SchedulePosition>,
    /// About how many jobs workers have taken since the floor rose.
    taken: u32,
    /// Until this time, the schedule has many deleted rows: each acknowledged job leaves one at the end of its lease.
    busy_until_ms: u64,
}

/// The result of a worker's scan.
pub(super) struct Scanned {
    /// The priority of the schedule.
    pub(super) priority: u32,
    /// The first position at which a job may remain.
    pub(super) rest: SchedulePosition,
    /// Number of jobs that the worker takes.
    pub(super) taken: u32,
    /// When their leases end.
    pub(super) leased_until_ms: u64,
    /// The worker's wall time.
    pub(super) now_ms: u64,
    /// The time of the shard's newest write. The floor stays below it, so a worker with a fast clock cannot postpone
    /// the jobs of other clients.
    pub(super) shard_ms: u64,
}

impl Head {
    pub(super) fn decode(lane: Lane, row: Option<&Versioned>) -> Result<Head> {
        row.map_or(Ok(Head::default()), |row| rows::from_json(&lane.key("head", ""), &row.value))
    }

    pub(super) fn put(&self, lane: Lane) -> Operation {
        rows::put(lane.key("head", ""), rows::to_json(self))
    }

    /// Where the schedule of this priority begins.
    pub(super) fn start_of(&self, priority: u32) -> SchedulePosition {
        if priority == 0 {
            self.from.clone()
        } else {
            self.from_by_priority.get(&priority).cloned().unwrap_or_default()
        }
    }

    /// The head and the floor after a scan. `floor` must have been read before the scan.
    pub(super) fn after(&self, floor: Floor, scanned: Scanned) -> (Head, Floor) {
        let is_held_back = scanned.rest.due_ms >= floor.0;
        let mut head = Head { taken: self.taken.saturating_add(scanned.taken), ..self.clone() };
        let from = match scanned.priority {
            0 => &mut head.from,
            priority => head.from_by_priority.entry(priority).or_default(),
        };
        *from = scanned.rest.min(SchedulePosition::at(floor.0));

        if scanned.taken > 0 && head.taken >= BUSY_JOBS {
            head.busy_until_ms = head.busy_until_ms.max(scanned.leased_until_ms);
        }

        // The floor rises only if it holds the head back, and at most once in each interval.
        let every_ms = if floor.0 < head.busy_until_ms { BUSY_EVERY_MS } else { QUIET_EVERY_MS };
        let raised = scanned.now_ms.min(scanned.shard_ms);
        if is_held_back && scanned.now_ms >= floor.0.saturating_add(every_ms) && raised > floor.0 {
            return (Head { taken: 0, ..head }, Floor(raised));
        }
        (head, floor)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FLOOR: Floor = Floor(1_000_000);

    fn scanned(rest_ms: u64, taken: u32, now_ms: u64) -> Scanned {
        Scanned {
            priority: 0,
            rest: SchedulePosition::at(rest_ms),
            taken,
            leased_until_ms: now_ms + 30_000,
            now_ms,
            shard_ms: now_ms,
        }
    }

    #[test]
    fn the_head_passes_neither_a_job_nor_the_floor_that_was_read() {
        let (head, floor) = Head::default().after(FLOOR, scanned(500, 100, 2_000_000));
        assert_eq!((head.from, floor), (SchedulePosition::at(500), FLOOR), "a backlog does not disturb the writers");
        let (head, floor) = Head::default().after(FLOOR, scanned(2_000_000, 100, 2_000_000));
        assert_eq!((head.from, floor), (SchedulePosition::at(FLOOR.0), Floor(2_000_000)));
    }

    #[test]
    fn the_floor_rises_often_only_until_the_leases_of_a_busy_lane_have_ended() {
        let idle = |head: &Head, floor, now_ms| head.after(floor, scanned(now_ms, 0, now_ms)).1;
        let (quiet, floor) = Head::default().after(FLOOR, scanned(1_002_000, 1, 1_002_000));
        assert_eq!(
            (floor, idle(&quiet, floor, 1_299_999), idle(&quiet, floor, 1_300_000)),
            (FLOOR, FLOOR, Floor(1_300_000))
        );
        let (busy, floor) = quiet.after(FLOOR, scanned(1_002_000, BUSY_JOBS, 1_002_000));
        assert_eq!((floor, idle(&busy, floor, 1_003_000)), (Floor(1_002_000), Floor(1_003_000)));
        assert_eq!(idle(&busy, Floor(1_032_000), 1_040_000), Floor(1_032_000));
    }

    #[test]
    fn a_scan_moves_only_the_head_of_its_priority() {
        let (head, _) = Head::default().after(FLOOR, Scanned { priority: 3, ..scanned(500, 1, 2_000_000) });
        let (head, _) = head.after(FLOOR, scanned(400, 1, 2_000_000));
        let stored: Head = rows::from_json(b"head", &rows::to_json(&head)).expect("a head");
        assert_eq!([0, 3, 4].map(|priority| stored.start_of(priority).due_ms), [400, 500, 0]);
    }

    #[test]
    fn a_fast_clock_does_not_raise_the_floor_into_the_future() {
        let fast = Scanned { shard_ms: 1_000_500, ..scanned(9_000_000, 0, 9_000_000) };
        assert_eq!(Head::default().after(FLOOR, fast).1, Floor(1_000_500));
    }
}
