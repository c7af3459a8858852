//! The loop of a worker: takes jobs, renews their leases while a handler runs, and reports the results.

use std::fmt::Display;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{BoxFuture, join_all};
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use trivet_base::runtime::{Attempts, Instant, sleep};
use trivet_base::types::{Error, Result};

use super::expiry::{self, Expiry};
use super::handle::Queue;
use super::job::{Job, LEASE_DEFAULT, LEASE_MAX, Receipt, delay_ms};
use super::table::{RETRY_AFTER, is_temporary};
use super::take::{Portion, TAKE_MAX};

/// Maximum number of jobs that one worker handles at the same time.
pub const CONCURRENCY_MAX: usize = 4_096;
/// A worker starts one fetch loop per this many concurrent jobs, and at most [`TAKES_MAX`] loops.
const JOBS_PER_TAKE: usize = 64;
const TAKES_MAX: usize = 8;
/// A lease is renewed this many times within its length, so that one renewal may fail.
const RENEWALS: u32 = 3;
/// How long a worker repeats the report of a result during an outage.
const REPORT_TIMEOUT: Duration = LEASE_MAX;
/// Number of failed reports of a result after which a stopping worker gives up.
const REPORTS_WHILE_STOPPING_MAX: usize = 4;

type Handler<'a, 'b> = &'a (dyn Fn(Job, Expiry) -> BoxFuture<'b, Handled> + Sync);

/// The result of a handler of [`Queue::work_with_expiry`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Handled {
    /// The job is done.
    Done,
    /// The attempt has failed for this reason.
    Failed(String),
    /// The work has not begun. The job is due again at once, and the attempt does not count.
    NotStarted,
}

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
    /// failed attempt, as does a panic. The worker drops the future of a handler when it finds that it has lost the job,
    /// and before a lease ends that it could not renew. All handlers run on the caller's task, so they must not block.
    ///
    /// The worker waits for the end of an outage, and then reports the results that it has. It returns an error only if
    /// no retry can help.
    pub async fn work<F, E>(&self, work: &Work, handler: impl Fn(Job) -> F + Sync) -> Result<()>
    where
        F: Future<Output = Result<(), E>> + Send,
        E: Display,
    {
        let handler = &handler;
        self.work_with_expiry(work, |job, expiry| attempt(async move { handler(job).await }, expiry)).await
    }

    /// Like [`Queue::work`], for a handler that stops by itself when the lease cannot be renewed in time, or that may
    /// return a job without an attempt.
    pub async fn work_with_expiry<F>(&self, work: &Work, handler: impl Fn(Job, Expiry) -> F + Sync) -> Result<()>
    where
        F: Future<Output = Handled> + Send,
    {
        let mut worker = self.clone();
        worker.held = Arc::default();
        worker.work_boxed(work, &|job, expiry| handler(job, expiry).boxed()).await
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
        let mut running = FuturesUnordered::new();
        let mut result = Ok(());
        while !work.stop.is_cancelled() {
            if running.len() == places {
                running.next().await;
            }

            let lane = work.stop.run_until_cancelled(self.timetable.next(&self.rows));
            let Some(lane) = while_running(&mut running, lane).await else { break };
            let portion = Portion::new((places - running.len()).min(TAKE_MAX), work.lease)?;
            match while_running(&mut running, self.take_from(lane, portion)).await {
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

        // A stopping worker finishes the jobs that it has taken.
        while running.next().await.is_some() {}
        result
    }

    async fn handle(&self, job: Job, work: &Work, handler: Handler<'_, '_>) {
        let delivery = (job.key.clone(), job.token);
        let mut receipt = job.receipt();
        let due_ms = job.due_ms;
        self.held.lock().insert(delivery.clone());

        let (renewals, receiver) = watch::channel(self.limit(due_ms, work.lease));
        let handled = tokio::select! {
            biased;
            handled = handler(job, Expiry(receiver)) => Ok(handled),
            error = self.keep(&mut receipt, due_ms, work.lease, &renewals) => Err(error),
        };

        match handled {
            Ok(handled) => self.report(&receipt, &handled, work).await,
            Err(error) => tracing::warn!(%error, "a worker has lost a job"),
        }
        self.held.lock().remove(&delivery);
    }

    /// Reports a result, and repeats that during an outage.
    async fn report(&self, receipt: &Receipt, handled: &Handled, work: &Work) {
        let mut attempts = Attempts::within(self.rows.clock(), REPORT_TIMEOUT, RETRY_AFTER);
        let mut left = REPORTS_WHILE_STOPPING_MAX;

        loop {
            let reported = match handled {
                Handled::Done => self.ack(receipt).await,
                Handled::Failed(error) => self.fail(receipt, error, work.retry_after).await,
                Handled::NotStarted => self.release(receipt).await,
            };
            let Err(error) = reported else { return };

            left -= usize::from(work.stop.is_cancelled());
            if !is_temporary(&error) || left == 0 || !attempts.wait_for_next().await {
                return tracing::warn!(%error, "a worker cannot report a result; the job may run again");
            }
        }
    }

    /// Renews a lease that ends at `due_ms`, until the job is lost.
    async fn keep(
        &self,
        receipt: &mut Receipt,
        mut due_ms: u64,
        lease: Duration,
        renewals: &watch::Sender<Instant>,
    ) -> Error {
        loop {
            sleep(self.left(due_ms, lease).saturating_sub(lease - lease / RENEWALS)).await;
            match self.renew(receipt, lease).await {
                Ok(job) => {
                    *receipt = job.receipt();
                    due_ms = job.due_ms;
                    renewals.send_replace(self.limit(due_ms, lease));
                }
                Err(error) if is_temporary(&error) => sleep(RETRY_AFTER.min(lease / RENEWALS)).await,
                Err(error) => return error,
            }
        }
    }

    /// The time that is left of a lease that ends at `due_ms`.
    fn left(&self, due_ms: u64, lease: Duration) -> Duration {
        Duration::from_millis(due_ms.saturating_sub(self.now_ms())).min(lease)
    }

    /// The time limit for work under a lease that ends at `due_ms`.
    fn limit(&self, due_ms: u64, lease: Duration) -> Instant {
        expiry::limit(self.rows.clock().now(), self.left(due_ms, lease), lease)
    }
}

/// Runs a handler until it ends or its lease may end.
async fn attempt<E: Display>(handler: impl Future<Output = Result<(), E>>, expiry: Expiry) -> Handled {
    let ended = AssertUnwindSafe(handler).catch_unwind().map(|ended| match ended {
        Ok(Ok(())) => Handled::Done,
        Ok(Err(error)) => Handled::Failed(error.to_string()),
        Err(_) => Handled::Failed("the handler has panicked".to_owned()),
    });

    tokio::select! {
        biased;
        () = expiry.passed() => {
            let why = "the handler was cancelled, because its lease was not renewed in time";
            tracing::warn!("{why}");
            Handled::Failed(why.to_owned())
        }
        handled = ended => handled,
    }
}

/// Waits for `future` while the jobs in `running` make progress.
async fn while_running<T>(
    running: &mut FuturesUnordered<impl Future<Output = ()>>,
    future: impl Future<Output = T>,
) -> T {
    let mut future = std::pin::pin!(future);
    loop {
        tokio::select! {
            biased;
            Some(()) = running.next() => {}
            output = &mut future => return output,
        }
    }
}
