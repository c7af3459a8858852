//! The steps of a single job. Each is one conditional batch. A caller may repeat a step whose outcome is unknown.

use std::time::Duration;

use futures::FutureExt;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::random_u64;
use trivet_base::types::{Error, Observed, Reason, Result, Versioned, Write};

use super::handle::Queue;
use super::head::Floor;
use super::job::{Job, NewJob, Receipt, Reschedule, State, check_name, check_priority, delay_ms, lease_ms};
use super::rows::{self, Lane};
use super::table::{CONFLICTS_MAX, contended};

/// Computes the next state of a job from the current one and the wall time. `None` leaves the job as it is.
type Decide<'a> = &'a (dyn Fn(&Job, u64) -> Result<Option<Job>> + Sync);

/// The result of a conditional batch.
enum JobWrite {
    /// The job has this new row.
    Applied(Versioned),
    /// The job had another row than expected.
    Found(Option<Versioned>),
}

impl Queue {
    /// Adds a job. Returns false and changes nothing if the queue already knows its key with the same body. A queue
    /// knows a key until a day after its job has ended.
    ///
    /// Errors: `KEY_TAKEN` if the queue knows the key with another body.
    pub async fn put(&self, new: NewJob) -> Result<bool> {
        let job = new.checked(self.now_ms())?;
        let written = self.rows.creating_for_job(|| self.write_new(None, &job).boxed()).await?;
        match written {
            JobWrite::Applied(_) => Ok(true),
            JobWrite::Found(Some(row)) if rows::has_other_body(&job.key, &row, &job.body)? => {
                let key = &job.key;
                let text =
                    format!("the queue knows the job {key:?} with another body: use a new key, or replace the job");
                Err(Error::new(Reason::KeyTaken, text))
            }
            JobWrite::Found(_) => Ok(false),
        }
    }

    /// Adds a job, also if the queue knows its key: the new job replaces a waiting, dead, cancelled or done one. So
    /// unlike [`Queue::put`], a repeat of this call can make a job run twice.
    ///
    /// Errors: `PRECONDITION_FAILED` if a worker has taken the job.
    pub async fn replace(&self, new: NewJob) -> Result<Job> {
        let job = new.checked(self.now_ms())?;
        let mut old: Option<Job> = None;
        for _ in 0..CONFLICTS_MAX {
            if old.as_ref().is_some_and(|old| old.state == State::Leased) {
                let text = "a worker has taken the job: wait for its end, or cancel it first";
                return Err(Error::new(Reason::PreconditionFailed, text));
            }

            let written = self.rows.creating_for_job(|| self.write_new(old.as_ref(), &job).boxed()).await?;
            match written {
                JobWrite::Applied(row) => return rows::decode(&job.key, row),
                JobWrite::Found(row) => old = row.map(|row| rows::decode(&job.key, row)).transpose()?,
            }
        }
        Err(contended())
    }

    /// Reads a job.
    ///
    /// Errors: `UNKNOWN_DOCUMENT` if the queue does not know the key.
    pub async fn get(&self, key: &str) -> Result<Job> {
        self.change(key, None, &|_, _| Ok(None)).await
    }

    /// Marks a job as done. This succeeds after the end of the lease too, until another worker takes the job. It
    /// also completes a dead letter whose last lease has expired.
    ///
    /// Errors: `PRECONDITION_FAILED` if the job was delivered again, cancelled or reported as failed.
    pub async fn ack(&self, receipt: &Receipt) -> Result<Job> {
        self.settle(receipt, &[State::Done], &|job, now_ms| Ok(Some(job.ended(State::Done, now_ms)))).await
    }

    /// Reports a failed attempt. The job is due again after `pause`, or becomes a dead letter if this was its last
    /// attempt. The default pause doubles with each attempt, from about a second to about an hour.
    ///
    /// Errors: `PRECONDITION_FAILED` if the job was delivered again, cancelled or acknowledged.
    pub async fn fail(&self, receipt: &Receipt, error: &str, pause: Option<Duration>) -> Result<Job> {
        let pause_ms = pause.map(delay_ms).transpose()?;
        self.settle(receipt, &[State::Waiting, State::Dead], &|job, now_ms| {
            Ok(Some(job.failed(error, now_ms, pause_ms.unwrap_or_else(|| job.pause_ms(random_u64())))))
        })
        .await
    }

    /// Makes a job due again without counting the attempt, because its work has not begun.
    pub(super) async fn release(&self, receipt: &Receipt) -> Result<Job> {
        self.settle(receipt, &[State::Waiting], &|job, now_ms| {
            Ok(Some(Job {
                state: State::Waiting,
                due_ms: now_ms,
                attempts: job.attempts.saturating_sub(1),
                ..job.clone()
            }))
        })
        .await
    }

    /// Lets the lease of a job end this long from now. The token stays the same.
    ///
    /// Errors: `PRECONDITION_FAILED` if the caller no longer holds the job.
    pub async fn renew(&self, receipt: &Receipt, lease: Duration) -> Result<Job> {
        let lease_ms = lease_ms(lease)?;
        self.settle(receipt, &[], &|job, now_ms| Ok(Some(Job { due_ms: now_ms + lease_ms, ..job.clone() }))).await
    }

    /// Removes a waiting, leased or dead job. A worker that has the job notices this at its next step.
    ///
    /// Errors: `PRECONDITION_FAILED` if the job is done; `UNKNOWN_DOCUMENT`.
    pub async fn cancel(&self, key: &str) -> Result<Job> {
        self.change(key, None, &|job, now_ms| match job.state {
            State::Done => Err(Error::new(Reason::PreconditionFailed, "the job is done, so it cannot be cancelled")),
            State::Cancelled => Ok(None),
            _ => Ok(Some(job.ended(State::Cancelled, now_ms))),
        })
        .await
    }

    /// Makes a dead letter due at once, with all its attempts.
    ///
    /// Errors: `PRECONDITION_FAILED` if the job is no dead letter; `UNKNOWN_DOCUMENT`.
    pub async fn revive(&self, key: &str) -> Result<Job> {
        self.change(key, None, &|job, now_ms| {
            if job.state != State::Dead {
                let text = format!("the job is {}, and only dead letters can be revived", job.state.as_str());
                return Err(Error::new(Reason::PreconditionFailed, text));
            }
            Ok(Some(Job { state: State::Waiting, due_ms: now_ms, attempts: 0, ..job.clone() }))
        })
        .await
    }

    /// Changes the due time or the priority of a waiting job. Its body and its attempts stay.
    ///
    /// Errors: `PRECONDITION_FAILED` if the job does not wait; `UNKNOWN_DOCUMENT`.
    pub async fn reschedule(&self, key: &str, change: &Reschedule) -> Result<Job> {
        if *change == Reschedule::default() {
            return Err(Error::invalid("nothing to change: give a due time or a priority"));
        }
        change.priority.map(check_priority).transpose()?;
        let due_ms = change.due.map(|due| due.checked(self.now_ms())).transpose()?;

        let decide = |job: &Job, _: u64| {
            let remedy = match job.state {
                State::Waiting => {
                    let due_ms = due_ms.unwrap_or(job.due_ms);
                    let priority = change.priority.unwrap_or(job.priority);
                    return Ok(Some(Job { due_ms, priority, ..job.clone() }).filter(|new| new != job));
                }
                State::Leased => "wait for the end of its attempt",
                State::Dead => "revive it first",
                State::Done | State::Cancelled => "put a new job",
            };
            let text = format!("the job is {}, and only waiting jobs can be rescheduled: {remedy}", job.state.as_str());
            Err(Error::new(Reason::PreconditionFailed, text))
        };

        let job = self.get(key).await?;
        // A refused call must not announce a priority, which makes all later takes of the queue slower.
        let Some(new) = decide(&job, 0)? else { return Ok(job) };
        self.announce(Lane::for_job(key), new.priority).await?;
        self.change(key, job.row, &decide).await
    }

    /// Makes a step that only the holder of a job may make. If the job already has one of the states `repeated`, the
    /// call is a repeat and changes nothing.
    async fn settle(&self, receipt: &Receipt, repeated: &[State], decide: Decide<'_>) -> Result<Job> {
        self.change(&receipt.key, receipt.row.clone(), &|job, now_ms| {
            let is_newest = (job.token == receipt.token && job.token != 0) || planted::is(Bug::OldTokenAccepted);
            match job.state {
                State::Leased if is_newest => decide(job, now_ms),
                // A result may arrive late, but a renewal may not: the job has left the schedule.
                _ if is_newest && job.has_expired() && !repeated.is_empty() => decide(job, now_ms),
                state if is_newest && repeated.contains(&state) => Ok(None),
                state => {
                    let text = format!("this token does not hold the job, which is {}: stop its work", state.as_str());
                    Err(Error::new(Reason::PreconditionFailed, text))
                }
            }
        })
        .await
    }

    /// Changes a job as `decide` says, and returns it. `known` is a row that the job has had.
    async fn change(&self, key: &str, known: Option<Versioned>, decide: Decide<'_>) -> Result<Job> {
        check_name("the key of a job", key)?;
        let mut row = match known {
            Some(row) => Some(row),
            None => self.rows.get(rows::job_key(key)).await?,
        };

        for _ in 0..CONFLICTS_MAX {
            let unknown = || Error::new(Reason::UnknownDocument, "the queue has no job with this key: check the key");
            let old = rows::decode(key, row.ok_or_else(unknown)?)?;
            let Some(new) = decide(&old, self.now_ms())? else { return Ok(old) };
            match self.write(Some(&old), &new).await? {
                JobWrite::Applied(row) => return rows::decode(key, row),
                JobWrite::Found(found) => row = found,
            }
        }
        Err(contended())
    }

    /// Like [`Queue::write`], for a job whose priority may be new to the queue.
    async fn write_new(&self, old: Option<&Job>, new: &Job) -> Result<JobWrite> {
        self.announce(Lane::for_job(&new.key), new.priority).await?;
        self.write(old, new).await
    }

    /// Replaces `old` with `new`, and keeps the due time at or after the lane's floor.
    async fn write(&self, old: Option<&Job>, new: &Job) -> Result<JobWrite> {
        let lane = Lane::for_job(&new.key);
        let mut floor = self.floor(lane);
        for _ in 0..CONFLICTS_MAX {
            let is_bound = new.state.is_scheduled() && !planted::is(Bug::JobBeforeHead);
            let due_ms = if is_bound { new.due_ms.max(floor.0) } else { new.due_ms };
            let mut write = Write::default();
            let value = rows::step(&mut write, old, &Job { due_ms, ..new.clone() });
            write.conditions.extend(is_bound.then(|| floor.holds(lane)));

            // Condition 0 tests the job's row. The other one tests the floor, and returns the current floor if it
            // fails.
            let outcome = self.rows.write(write).await?;
            match outcome.observed {
                None => {
                    return Ok(JobWrite::Applied(Versioned { timestamp: outcome.timestamp, value, expires_ms: None }));
                }
                Some(Observed { condition: 0, current }) => return Ok(JobWrite::Found(current)),
                Some(Observed { current, .. }) => floor = Floor::decode(lane, current.as_ref())?,
            }
            self.learn_floor(lane, floor);
        }
        Err(contended())
    }
}
