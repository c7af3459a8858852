//! Takes due jobs: first those with a priority from all lanes (`priority`), then the others lane by lane (`visit`).

use std::cmp::Reverse;
use std::time::Duration;

use futures::FutureExt;
use trivet_base::runtime::timeout_at;
use trivet_base::types::{Error, Reason, Result};

use super::handle::Queue;
use super::job::{Job, LEASE_DEFAULT, LEASE_MAX, lease_ms};
use super::rows::{Lane, Schedule};
use super::table::is_temporary;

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

/// How much a worker takes.
#[derive(Clone, Copy, Default)]
pub(super) struct Portion {
    pub(super) jobs: usize,
    pub(super) bytes: usize,
    pub(super) lease_ms: u64,
}

impl Portion {
    pub(super) fn new(jobs: usize, lease: Duration) -> Result<Portion> {
        if !(1..=TAKE_MAX).contains(&jobs) {
            return Err(Error::invalid(format!("take 1 to {TAKE_MAX} jobs at a time")));
        }
        Ok(Portion { jobs, bytes: TAKE_BYTES_MAX, lease_ms: lease_ms(lease)? })
    }
}

/// Holds the state of one `take` call, including the jobs that it has leased so far.
#[derive(Default)]
pub(super) struct Taking {
    jobs: Vec<Job>,
    /// How many more jobs and bytes the take may lease.
    pub(super) left: Portion,
}

impl Taking {
    pub(super) fn add(&mut self, jobs: Vec<Job>) {
        self.left.jobs -= jobs.len();
        self.left.bytes = self.left.bytes.saturating_sub(jobs.iter().map(|job| job.body.len()).sum());
        self.jobs.extend(jobs);
    }

    pub(super) fn has(&self, key: &str) -> bool {
        self.jobs.iter().any(|job| job.key == key)
    }

    pub(super) fn is_full(&self) -> bool {
        self.left.jobs == 0 || self.left.bytes == 0
    }
}

impl Queue {
    /// Leases due jobs: the highest priority first, and within it roughly the oldest. Returns none only if no job is due
    /// at the end of the wait. Call [`Queue::ack`] or [`Queue::fail`] for each job, or let [`Queue::work`] do all this.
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

        // The timetable can be outdated, so only a scan of all lanes proves that no job is due.
        self.take_from_all(portion).await
    }

    /// Takes due jobs from all lanes. Returns none only if no lane has one.
    pub(super) async fn take_from_all(&self, portion: Portion) -> Result<Vec<Job>> {
        let lanes: Vec<Lane> = self.timetable.rotation().collect();
        self.take_from_lanes(&lanes, portion).await
    }

    /// Takes due jobs with a priority from any lane, and others from this lane. Returns none only if the lane has none.
    pub(super) async fn take_from(&self, lane: Lane, portion: Portion) -> Result<Vec<Job>> {
        self.take_from_lanes(&[lane], portion).await
    }

    async fn take_from_lanes(&self, lanes: &[Lane], portion: Portion) -> Result<Vec<Job>> {
        let mut taking = Taking { jobs: Vec::new(), left: portion };
        match self.fill(&mut taking, lanes).boxed().await {
            // A missing queue has no job. After any error, the caller must get the jobs that are leased already.
            Err(error) if error.reason != Reason::UnknownTable && taking.jobs.is_empty() => Err(error),
            _ => {
                // A job with a priority may have become due during the take.
                taking.jobs.sort_by_key(|job| Reverse(job.priority));
                Ok(taking.jobs)
            }
        }
    }

    async fn fill(&self, taking: &mut Taking, lanes: &[Lane]) -> Result<()> {
        let Some(&first) = lanes.first() else { return Ok(()) };
        let read = || self.start(first).boxed();
        let start = if self.take_creates { self.rows.creating(read).await } else { read().await }?;

        let mut start = if start.priorities.is_empty() {
            Some(start)
        } else {
            self.fill_by_priority(taking, &start.priorities).await?;
            None
        };
        if taking.is_full() {
            // The timetable has given this lane to the caller, which has not looked at it.
            self.timetable.note(first, 0);
        }

        for &lane in lanes {
            if taking.is_full() {
                break;
            }
            if let Some(next_ms) = self.fill_from(taking, Schedule { lane, priority: 0 }, start.take()).await? {
                self.timetable.note(lane, next_ms);
            }
        }
        Ok(())
    }
}
