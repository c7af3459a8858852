//! The loop of a worker: takes jobs, renews their leases while a handler runs, and reports the results.

use std::fmt::Display;
use std::time::Duration;

use futures::future::{BoxFuture, join_all};
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use tokio_util::sync::CancellationToken;
use trivet_base::runtime::sleep;
use trivet_base::types::{Error, Result};

use super::handle::Queue;
use super::job::{Job, LEASE_DEFAULT, Receipt, delay_ms};
use super::table::is_temporary;
use super::take::{Portion, TAKE_MAX};

/// Maximum number of jobs that one worker handles at the same time.
pub const CONCURRENCY_MAX: usize = 4_096;
/// A worker starts one fetch loop per this many concurrent jobs, and at most [`TAKES_MAX`] loops.
const JOBS_PER_TAKE: usize = 64;
const TAKES_MAX: usize = 8;
/// A lease is renewed this many times within its length, so that one renewal may fail.
const RENEWALS: u32 = 3;
/// Pause before a worker reports a result again, and the number of such reports.
const REPORT_AGAIN_AFTER: Duration = Duration::from_millis(200);
const REPORTS_MAX: usize = 4;

type Handler<'a, 'b> = &'a (dyn Fn(Job) -> BoxFuture<'b, Result<(), String>> + Sync);

/// Options of [`Queue::work`].
#[derive(Clone, Debug)]
pub struct Work {
    /// How many jobs the worker handles at the same time. The default is 16.
    pub concurrency: usize,
    /// If the worker's process ends, other workers get its jobs after at most this time.
    pub lease: Duration,
    /// The pause after a failed attempt. With `None`, it doubles with each attempt, from a second to an hour.
    pub retry_after: Option<Duration>,
    /// When this fires, the worker takes no further jobs, finishes those that it has, and returns.
    pub stop: CancellationToken,
}

impl Default for Work {
    fn default() -> Work {
        Work { concurrency: 16, lease: LEASE_DEFAULT, retry_after: None, stop: CancellationToken::new() }
    }
}

impl Queue {
    /// Calls `handler` for each due job, until [`Work::stop`] fires. `Ok` acknowledges the job, and `Err` reports a
    /// failed attempt. If the worker finds that it has lost a job, it drops the future of the handler. All handlers run
    /// on the caller's task, so they must not block.
    ///
    /// The worker waits for the end of an outage. It returns an error only if no retry can help.
    pub async fn work<F, E>(&self, work: &Work, handler: impl Fn(Job) -> F + Sync) -> Result<()>
    where
        F: Future<Output = Result<(), E>> + Send,
        E: Display,
    {
        self.work_boxed(work, &|job| handler(job).map(|result| result.map_err(|error| error.to_string())).boxed()).await
    }

    fn work_boxed<'a>(&'a self, work: &'a Work, handler: Handler<'a, '_>) -> BoxFuture<'a, Result<()>> {
        Box::pin(async move {
            if !(1..=CONCURRENCY_MAX).contains(&work.concurrency) {
                return Err(Error::invalid(format!("a worker handles 1 to {CONCURRENCY_MAX} jobs at a time")));
            }
            work.retry_after.map(delay_ms).transpose()?;
            // An error stops the other loops of this worker, but not the caller's token.
            let work = &Work { stop: work.stop.child_token(), ..work.clone() };
            let loops = work.concurrency.div_ceil(JOBS_PER_TAKE).min(TAKES_MAX);
            let mut all = Vec::new();
            for number in 0..loops {
                all.push(self.run(work, (work.concurrency + number) / loops, handler));
            }
            join_all(all).await.into_iter().collect()
        })
    }

    /// Runs one fetch loop: it fetches one batch at a time, and handles up to `places` jobs concurrently.
    async fn run(&self, work: &Work, places: usize, handler: Handler<'_, '_>) -> Result<()> {
        let (mut running, mut result) = (FuturesUnordered::new(), Ok(()));
        while !work.stop.is_cancelled() {
            if running.len() == places {
                running.next().await;
            }
            let lane = work.stop.run_until_cancelled(self.timetable.next(&self.rows));
            let Some(lane) = beside(&mut running, lane).await else { break };
            let portion = Portion::new((places - running.len()).min(TAKE_MAX), work.lease)?;
            match beside(&mut running, self.take_from(lane, portion)).await {
                Ok(jobs) => running.extend(jobs.into_iter().map(|job| self.handle(job, work, handler))),
                // The timetable names this lane again after a pause.
                Err(error) if is_temporary(&error) => {
                    tracing::warn!(%error, "a worker cannot take jobs and will retry")
                }
                Err(error) => {
                    work.stop.cancel();
                    result = Err(error);
                }
            }
        }
        while running.next().await.is_some() {}
        result
    }

    async fn handle(&self, job: Job, work: &Work, handler: Handler<'_, '_>) {
        let mut receipt = job.receipt();
        let handled = tokio::select! {
            biased;
            handled = handler(job) => handled,
            error = self.keep(&mut receipt, work.lease) => return tracing::warn!(%error, "a worker has lost a job"),
        };
        for reports in 1.. {
            let reported = match &handled {
                Ok(()) => self.ack(&receipt).await,
                Err(error) => self.fail(&receipt, error, work.retry_after).await,
            };
            match reported {
                Ok(_) => return,
                Err(error) if is_temporary(&error) && reports < REPORTS_MAX => sleep(REPORT_AGAIN_AFTER).await,
                Err(error) => return tracing::warn!(%error, "a worker cannot report a result; the job may run again"),
            }
        }
    }

    /// Renews a lease until the job is lost.
    async fn keep(&self, receipt: &mut Receipt, lease: Duration) -> Error {
        loop {
            sleep(lease / RENEWALS).await;
            match self.renew(receipt, lease).await {
                Ok(job) => *receipt = job.receipt(),
                Err(error) if is_temporary(&error) => {}
                Err(error) => return error,
            }
        }
    }
}

/// Waits for `future` while the jobs in `running` make progress.
async fn beside<T>(running: &mut FuturesUnordered<impl Future<Output = ()>>, future: impl Future<Output = T>) -> T {
    let mut future = std::pin::pin!(future);
    loop {
        tokio::select! {
            biased;
            Some(()) = running.next() => {}
            output = &mut future => return output,
        }
    }
}
