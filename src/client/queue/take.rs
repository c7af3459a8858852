//! Finds due jobs and leases them.
//!
//! A worker reads the head of a lane, scans the schedule from there, reads the due jobs, and moves them to the end of
//! their leases in one batch. So a job whose worker disappears simply becomes due again. If two workers choose the same
//! job, the batch of the second one fails its condition.

use std::time::Duration;

use futures::FutureExt;
use trivet_base::runtime::timeout_at;
use trivet_base::types::{Action, Error, Operation, Reason, Result, Row, ScanBounds, ScanRequest, Versioned, Write};

use super::handle::Queue;
use super::head::{Floor, Head, Scanned};
use super::job::{Job, LEASE_DEFAULT, LEASE_MAX, State, lease_ms};
use super::rows::{self, Lane, Position, Summary};
use super::table::{CONFLICTS_MAX, contended, is_temporary};
use super::waiting::RECHECK_MS;

/// Maximum number of jobs in one take.
pub const TAKE_MAX: usize = 64;
/// A take ends after the job with which the bodies reach this many bytes.
const TAKE_BYTES_MAX: usize = 1 << 20;

/// Options of [`Queue::take`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Take {
    /// Maximum number of jobs, at most [`TAKE_MAX`]. The default is 1.
    pub limit: usize,
    /// No other worker gets the jobs for this long.
    pub lease: Duration,
    /// How long to wait if no job is due, at most a day. The default is not to wait.
    pub wait: Duration,
}

impl Default for Take {
    fn default() -> Take {
        Take { limit: 1, lease: LEASE_DEFAULT, wait: Duration::ZERO }
    }
}

/// How much a worker takes from one lane.
#[derive(Clone, Copy)]
pub(super) struct Portion {
    jobs: usize,
    bytes: usize,
    lease_ms: u64,
}

impl Portion {
    pub(super) fn new(jobs: usize, lease: Duration) -> Result<Portion> {
        if !(1..=TAKE_MAX).contains(&jobs) {
            return Err(Error::invalid(format!("take 1 to {TAKE_MAX} jobs at a time")));
        }
        Ok(Portion { jobs, bytes: TAKE_BYTES_MAX, lease_ms: lease_ms(lease)? })
    }
}

/// The beginning of a lane's schedule.
struct Front {
    /// The due jobs that fit into the portion.
    due: Vec<Position>,
    /// The first position after them at which the schedule may have a job.
    rest: Position,
    /// The time of the shard's newest write.
    shard_ms: u64,
}

/// The result of one attempt to take jobs from a lane.
struct Visit {
    jobs: Vec<Job>,
    /// Whether the lane may have further due jobs.
    has_more: bool,
}

impl Queue {
    /// Leases due jobs, roughly the oldest first. Returns none only if no job is due at the end of the wait. Call
    /// [`Queue::ack`] or [`Queue::fail`] for each job, or let [`Queue::work`] do all this.
    pub async fn take(&self, take: &Take) -> Result<Vec<Job>> {
        let portion = Portion::new(take.limit, take.lease)?;
        let until = self.rows.clock().now() + take.wait.min(LEASE_MAX);
        while self.rows.clock().now() < until
            && let Some(lane) = timeout_at(until, self.timetable.next(&self.rows)).await
        {
            match self.take_from(lane, portion).await {
                Ok(jobs) if !jobs.is_empty() => return Ok(jobs),
                Err(error) if !is_temporary(&error) => return Err(error),
                _ => {}
            }
        }
        self.take_from_all(portion).await
    }

    async fn take_from_all(&self, mut portion: Portion) -> Result<Vec<Job>> {
        let mut jobs = Vec::new();
        for lane in self.timetable.rotation() {
            match self.take_from_existing(lane, portion).await {
                // All lanes of a missing queue are empty.
                Err(error) if error.reason == Reason::UnknownTable => break,
                Ok(more) => {
                    portion.jobs -= more.len();
                    portion.bytes = portion.bytes.saturating_sub(more.iter().map(|job| job.body.len()).sum());
                    jobs.extend(more);
                }
                Err(error) if jobs.is_empty() => return Err(error),
                // The caller must get the jobs that are leased already.
                Err(_) => break,
            }
            if portion.jobs == 0 || portion.bytes == 0 {
                break;
            }
        }
        Ok(jobs)
    }

    /// Takes due jobs from one lane. Returns none only if the lane has none.
    pub(super) async fn take_from(&self, lane: Lane, portion: Portion) -> Result<Vec<Job>> {
        match self.take_from_existing(lane, portion).await {
            Err(error) if error.reason == Reason::UnknownTable => Ok(Vec::new()),
            taken => taken,
        }
    }

    /// Like [`Queue::take_from`], but fails with `UNKNOWN_TABLE` if the queue is missing.
    async fn take_from_existing(&self, lane: Lane, portion: Portion) -> Result<Vec<Job>> {
        for _ in 0..CONFLICTS_MAX {
            let visit = || self.visit(lane, portion).boxed();
            let visited = if self.take_creates { self.rows.creating(visit).await } else { visit().await };
            let Visit { jobs, has_more } = visited?;
            if !jobs.is_empty() || !has_more {
                return Ok(jobs);
            }
        }
        Err(contended())
    }

    async fn visit(&self, lane: Lane, portion: Portion) -> Result<Visit> {
        let (head, floor) = self.head(lane).await?;
        let Front { due, rest, shard_ms } = self.front(lane, &head, portion).await?;
        let found = self.rows.get_all(due.iter().map(|position| rows::job_key(&position.key)).collect()).await?;

        let (now_ms, next_ms) = (self.now_ms(), rest.due_ms);
        let leased_from_ms = now_ms.max(floor.0);
        let (mut write, mut leased) = (Write::default(), Vec::new());
        for (position, row) in due.iter().zip(found) {
            let job = row.clone().map(|row| rows::decode(&position.key, row)).transpose()?;
            match job.filter(|job| job.state.is_scheduled() && job.due_ms == position.due_ms) {
                // The lease has expired in an outage. This worker is about to renew it or to report the result.
                Some(old) if self.held.lock().contains(&(old.key.clone(), old.token)) => {
                    return Ok(Visit { jobs: Vec::new(), has_more: false });
                }
                Some(old) => {
                    let new = old.taken(leased_from_ms, portion.lease_ms);
                    let value = rows::step(&mut write, Some(&old), &new);
                    leased.extend((new.state == State::Leased).then_some((new.key, value)));
                }
                // Another worker was faster, or an operator has deleted the job's row and left this one.
                None => {
                    write.conditions.push(rows::unchanged(rows::job_key(&position.key), row.as_ref()));
                    write.operations.push(Operation { key: lane.due(position), action: Action::Delete });
                }
            }
        }
        let (taken, leased_until_ms) = (due.len() as u32, leased_from_ms + portion.lease_ms);
        let (moved, raised) = head.after(floor, Scanned { rest, taken, leased_until_ms, now_ms, shard_ms });
        write.operations.extend((moved != head).then(|| moved.put(lane)));
        write.operations.extend((raised != floor).then(|| raised.put(lane)));
        write.conditions.push(floor.holds(lane));

        let mut jobs = Vec::new();
        if !write.operations.is_empty() {
            let outcome = self.rows.write(write).await?;
            if !outcome.applied {
                return Ok(Visit { jobs, has_more: true });
            }
            self.learn_floor(lane, raised);
            for (key, value) in leased {
                jobs.push(rows::decode(&key, Versioned { timestamp: outcome.timestamp, value, expires_ms: None })?);
            }
        }
        self.timetable.note(lane, next_ms);
        Ok(Visit { jobs, has_more: !due.is_empty() })
    }

    /// Reads where the schedule of a lane begins.
    pub(super) async fn head(&self, lane: Lane) -> Result<(Head, Floor)> {
        let found = self.rows.get_all(vec![lane.key("head", ""), lane.key("floor", "")]).await?;
        Ok((Head::decode(lane, found[0].as_ref())?, Floor::decode(lane, found[1].as_ref())?))
    }

    /// Scans the due jobs of a lane, and one job more to learn when to look again.
    async fn front(&self, lane: Lane, head: &Head, portion: Portion) -> Result<Front> {
        let now_ms = self.now_ms();
        let end = Position::at(now_ms + RECHECK_MS).max(head.from.clone());
        let bounds = ScanBounds::Range(Some(lane.due(&head.from)), Some(lane.due(&end)));
        let mut request = ScanRequest { bounds, rows_max: portion.jobs + 1, ..ScanRequest::default() };
        let (mut due, mut bytes) = (Vec::new(), 0);
        loop {
            let page = self.rows.page(request.clone()).await?;
            let shard_ms = page.header.as_of.millis();
            for row in &page.body.rows {
                let position = position_of(row)?;
                if position.due_ms > now_ms || due.len() == portion.jobs || bytes >= portion.bytes {
                    return Ok(Front { due, rest: position, shard_ms });
                }
                bytes += Summary::of(row)?.bytes as usize;
                due.push(position);
            }
            request.cursor = page.body.cursor;
            if request.cursor.is_none() {
                return Ok(Front { due, rest: end, shard_ms });
            }
        }
    }
}

fn position_of(row: &Row) -> Result<Position> {
    Position::parse(&row.key).map(|(_, position)| position).ok_or_else(|| rows::foreign(&row.key))
}
