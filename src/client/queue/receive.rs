//! Delivers jobs as they become due, with credit-based flow control.
//!
//! Each job uses one credit, and a receiver without credit leases nothing. So a worker that stops granting credit, because
//! it is slow or dead, holds no more jobs than it has asked for.

use std::time::Duration;

use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use trivet_base::runtime::{sleep, timeout_at};
use trivet_base::types::{Error, Result};

use super::handle::Queue;
use super::job::{Job, LEASE_MAX, lease_ms};
use super::table::is_temporary;
use super::take::{Portion, TAKE_MAX};
use super::work::CONCURRENCY_MAX;

/// How often a paused receiver asks whether it may continue.
const PAUSE: Duration = Duration::from_millis(200);

/// A stream of leased jobs. The caller acknowledges, fails and renews them as after [`Queue::take`].
pub struct Receiver {
    queue: Queue,
    lease: Duration,
    credit: Credit,
}

/// Controls how many jobs a [`Receiver`] leases. Clones control the same receiver.
#[derive(Clone, Debug)]
pub struct Credit {
    unused: watch::Sender<usize>,
    closed: CancellationToken,
}

impl Credit {
    /// Lets the receiver lease this many further jobs.
    ///
    /// Errors: `INVALID_REQUEST` if more than [`CONCURRENCY_MAX`] credits would be unused.
    pub fn grant(&self, jobs: usize) -> Result<()> {
        let is_granted = self.unused.send_if_modified(|unused| {
            let fits = jobs <= CONCURRENCY_MAX - *unused;
            if fits {
                *unused += jobs;
            }
            fits
        });

        if !is_granted {
            let text = format!("at most {CONCURRENCY_MAX} credits may be unused: grant one for each finished job");
            return Err(Error::invalid(text));
        }
        Ok(())
    }

    /// The number of further jobs that the receiver may lease.
    pub fn unused(&self) -> usize {
        *self.unused.borrow()
    }

    /// Ends the stream. The receiver still returns the jobs that it is leasing at this moment.
    pub fn close(&self) {
        self.closed.cancel();
    }

    fn spend(&self, jobs: &[Job]) {
        self.unused.send_modify(|unused| *unused -= jobs.len());
    }
}

impl Queue {
    /// Opens a stream of jobs with leases of this length. It begins without credit, and does not create the queue.
    ///
    /// Errors: `INVALID_REQUEST` for an invalid length.
    pub fn receive(&self, lease: Duration) -> Result<Receiver> {
        lease_ms(lease)?;
        let credit = Credit { unused: watch::Sender::new(0), closed: CancellationToken::new() };
        Ok(Receiver { queue: self.existing(), lease, credit })
    }
}

impl Receiver {
    /// Returns the handle that grants credit and closes the stream.
    pub fn credit(&self) -> Credit {
        self.credit.clone()
    }

    /// Leases jobs that are due now, as far as there is credit. Unlike [`Receiver::next`], it reports every error.
    pub async fn due(&mut self) -> Result<Vec<Job>> {
        if self.credit.unused() == 0 || self.credit.closed.is_cancelled() {
            return Ok(Vec::new());
        }
        let jobs = self.queue.take_from_all(self.portion()?).await?;
        self.credit.spend(&jobs);
        Ok(jobs)
    }

    /// Waits for credit and due jobs, also through outages and rules. Returns no job after `wait`, which is at most a day,
    /// and `None` once the stream is closed.
    ///
    /// To stop, call [`Credit::close`]. If the caller drops this future, it may leave jobs leased until their leases end.
    pub async fn next(&mut self, wait: Duration) -> Result<Option<Vec<Job>>> {
        self.next_unless(wait, || false).await
    }

    /// Like [`Receiver::next`], but leases nothing while `is_paused` returns true. It is asked right before each lease.
    pub async fn next_unless(&mut self, wait: Duration, is_paused: impl Fn() -> bool) -> Result<Option<Vec<Job>>> {
        let queue = &self.queue;
        let Credit { unused, closed } = &self.credit;
        let until = queue.rows.clock().now() + wait.min(LEASE_MAX);

        while !closed.is_cancelled() && queue.rows.clock().now() < until {
            // Only a receiver with credit may claim a lane, because the other workers of the handle then skip it.
            let lane = async {
                drop(unused.subscribe().wait_for(|unused| *unused > 0).await);
                while is_paused() {
                    sleep(PAUSE).await;
                }
                queue.timetable.next(&queue.rows).await
            };
            let Some(Some(lane)) = closed.run_until_cancelled(timeout_at(until, lane)).await else { break };
            if is_paused() {
                // Returns the lane to the other workers.
                queue.timetable.note(lane, 0);
                continue;
            }

            match queue.take_from(lane, self.portion()?).await {
                Ok(jobs) if !jobs.is_empty() => {
                    self.credit.spend(&jobs);
                    return Ok(Some(jobs));
                }
                Err(error) if !is_temporary(&error) => return Err(error),
                // The timetable names this lane again after a pause.
                _ => {}
            }
        }
        Ok((!closed.is_cancelled()).then(Vec::new))
    }

    fn portion(&self) -> Result<Portion> {
        Portion::new(self.credit.unused().min(TAKE_MAX), self.lease)
    }
}
