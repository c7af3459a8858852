//! Finds the due jobs of one schedule and leases them.
//!
//! A worker reads the head of a lane, scans the schedule from there, reads the due jobs, and moves them to the end of
//! their leases in one batch. So a job whose worker disappears simply becomes due again. If two workers choose the same
//! job, the batch of the second one fails its condition.

use futures::FutureExt;
use trivet_base::types::{Action, Operation, Result, ScanBounds, ScanRequest, Versioned, Write};

use super::handle::Queue;
use super::head::{Floor, Head, Scanned};
use super::job::{Job, State};
use super::priority::Priorities;
use super::rows::{self, JobSummary, Lane, Schedule, SchedulePosition};
use super::table::{CONFLICTS_MAX, contended};
use super::take::{Portion, TAKE_MAX, Taking};
use super::waiting::RECHECK_MS;

/// Maximum number of visits of one take to one schedule. Each removes outdated rows, which the next take does not meet.
const VISITS_MAX: usize = 256;

/// The rows that a worker reads before it scans a lane.
pub(super) struct LaneStart {
    pub(super) head: Head,
    floor: Floor,
    pub(super) priorities: Priorities,
}

/// The beginning of a schedule.
struct ScheduleFront {
    /// The due jobs that fit into the portion.
    due: Vec<SchedulePosition>,
    /// The first position after them at which the schedule may have a job.
    rest: SchedulePosition,
    /// The time of the shard's newest write.
    shard_ms: u64,
}

/// The result of one attempt to take jobs from a schedule.
enum Visit {
    /// The worker has leased these jobs. No further job is due before `next_ms`.
    Made { jobs: Vec<Job>, next_ms: u64 },
    /// Another client has changed a job or the floor.
    Conflict,
    /// A lease of this worker has expired in an outage. The worker is about to renew it or to report the result.
    Held,
    /// A lease of this take has ended already. The take must return instead of using up the job's attempts.
    Overdue,
}

impl Queue {
    /// Reads where the schedules of a lane begin.
    pub(super) async fn start(&self, lane: Lane) -> Result<LaneStart> {
        let found = self.rows.get_all(["head", "floor", "priorities"].map(|kind| lane.key(kind, "")).into()).await?;
        Ok(LaneStart {
            head: Head::decode(lane, found[0].as_ref())?,
            floor: Floor::decode(lane, found[1].as_ref())?,
            priorities: Priorities::decode(lane, found[2].as_ref())?,
        })
    }

    /// Adds due jobs of a schedule to a take. Returns when the next job may be due, if that is known. `start` saves a read.
    pub(super) async fn fill_from(
        &self,
        taking: &mut Taking,
        schedule: Schedule,
        mut start: Option<LaneStart>,
    ) -> Result<Option<u64>> {
        let mut conflicts = 0;
        let mut rows_max = taking.left.jobs;
        for _ in 0..VISITS_MAX {
            match self.visit(schedule, start.take(), taking, rows_max).boxed().await? {
                Visit::Made { jobs, next_ms } => {
                    // The due jobs of a priority must be used up before a take continues with a lower one.
                    let is_enough = schedule.priority == 0 && !jobs.is_empty();
                    taking.add(jobs);
                    if is_enough || taking.is_full() || next_ms > self.now_ms() {
                        return Ok(Some(next_ms));
                    }
                    // A stored queue can have many outdated rows of a priority.
                    if schedule.priority > 0 {
                        rows_max = (2 * rows_max).min(TAKE_MAX);
                    }
                }
                Visit::Conflict if conflicts + 1 < CONFLICTS_MAX => conflicts += 1,
                Visit::Conflict => break,
                Visit::Held => return Ok(None),
                Visit::Overdue => {
                    taking.left.jobs = 0;
                    return Ok(None);
                }
            }
        }
        Err(contended())
    }

    /// Returns when the first job of a schedule may be due, if that is known. Moves the head, and takes no job.
    pub(super) async fn peek(&self, schedule: Schedule) -> Result<Option<u64>> {
        Ok(match self.visit(schedule, None, &Taking::default(), 0).boxed().await? {
            Visit::Made { next_ms, .. } => Some(next_ms),
            Visit::Conflict | Visit::Held | Visit::Overdue => None,
        })
    }

    /// Examines up to `rows_max` due rows of a schedule, and leases those of their jobs that fit into the take.
    async fn visit(
        &self,
        schedule: Schedule,
        start: Option<LaneStart>,
        taking: &Taking,
        rows_max: usize,
    ) -> Result<Visit> {
        // A node that takes jobs by a wrong clock would run them early, such as the timeouts of orders.
        self.rows.clock().check_uncontested()?;

        let Schedule { lane, priority } = schedule;
        let portion = taking.left;
        let LaneStart { head, floor, .. } = match start {
            Some(start) => start,
            None => self.start(lane).await?,
        };

        let examined = Portion { jobs: rows_max, ..portion };
        let ScheduleFront { due, mut rest, shard_ms } = self.front(schedule, head.start_of(priority), examined).await?;
        let found = self.rows.get_all(due.iter().map(|position| rows::job_key(&position.key)).collect()).await?;

        let now_ms = self.now_ms();
        let leased_from_ms = now_ms.max(floor.0);
        let mut write = Write::default();
        let mut leased = Vec::new();
        let mut taken = 0;
        for (position, row) in due.into_iter().zip(found) {
            if leased.len() == portion.jobs {
                rest = position;
                break;
            }
            taken += 1;

            let job = row.clone().map(|row| rows::decode(&position.key, row)).transpose()?;
            match job.filter(|job| schedule.has(job, &position)) {
                Some(old) if taking.has(&old.key) => return Ok(Visit::Overdue),
                Some(old) if self.held.lock().contains(&(old.key.clone(), old.token)) => return Ok(Visit::Held),
                Some(old) => {
                    let mut new = old.taken(leased_from_ms, portion.lease_ms);
                    if new.state == State::Leased {
                        new.token = old.next_token(shard_ms);
                    }
                    let value = rows::step(&mut write, Some(&old), &new);
                    leased.extend((new.state == State::Leased).then_some((new.key, value)));
                }
                // Another worker was faster, or an operator has deleted the job's row and left this one.
                None => {
                    write.conditions.push(rows::unchanged(rows::job_key(&position.key), row.as_ref()));
                    write.operations.push(Operation { key: schedule.key(&position), action: Action::Delete });
                }
            }
        }

        // The same batch moves the head past the examined rows. It applies only if no other worker has raised the
        // floor.
        let next_ms = rest.due_ms;
        let leased_until_ms = leased_from_ms + portion.lease_ms;
        let (moved, raised) = head.after(floor, Scanned { priority, rest, taken, leased_until_ms, now_ms, shard_ms });
        write.operations.extend((moved != head).then(|| moved.put(lane)));
        write.operations.extend((raised != floor).then(|| raised.put(lane)));
        write.conditions.push(floor.holds(lane));

        let mut jobs = Vec::new();
        if !write.operations.is_empty() {
            let outcome = self.rows.write(write).await?;
            if !outcome.applied {
                return Ok(Visit::Conflict);
            }

            self.learn_floor(lane, raised);
            for (key, value) in leased {
                jobs.push(rows::decode(&key, Versioned { timestamp: outcome.timestamp, value, expires_ms: None })?);
            }
        }
        Ok(Visit::Made { jobs, next_ms })
    }

    /// Scans the due jobs of a schedule, and one more job to learn when the next one is due.
    async fn front(&self, schedule: Schedule, from: SchedulePosition, portion: Portion) -> Result<ScheduleFront> {
        let now_ms = self.now_ms();
        let end = SchedulePosition::at(now_ms + RECHECK_MS).max(from.clone());
        let bounds = ScanBounds::Range(Some(schedule.key(&from)), Some(schedule.key(&end)));
        let mut request = ScanRequest { bounds, rows_max: portion.jobs + 1, ..ScanRequest::default() };

        let mut due = Vec::new();
        let mut bytes = 0;
        loop {
            let page = self.rows.page(request.clone()).await?;
            let shard_ms = page.header.as_of.millis();
            for row in &page.body.rows {
                let position = schedule.position(&row.key).ok_or_else(|| rows::foreign(&row.key))?;
                if position.due_ms > now_ms || due.len() == portion.jobs || bytes >= portion.bytes {
                    return Ok(ScheduleFront { due, rest: position, shard_ms });
                }
                bytes += JobSummary::from_index_row(row)?.bytes as usize;
                due.push(position);
            }

            request.cursor = page.body.cursor;
            if request.cursor.is_none() {
                return Ok(ScheduleFront { due, rest: end, shard_ms });
            }
        }
    }
}
