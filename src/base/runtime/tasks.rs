//! Tasks, timers and random numbers.

use std::future::Future;
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::time::Instant;

use super::simulation;
use super::suspension::suspended;

/// A running task; dropping it leaves the task running.
pub type Task<T> = tokio::task::JoinHandle<T>;

/// Runs a future on its own task.
///
/// The future is boxed, so that the compiler generates Tokio's task code once for each type of output and not for each of
/// the hundreds of futures. This saves a tenth of all generated code.
pub fn spawn<F>(future: F) -> Task<F::Output>
where
    F: Future + Send + 'static,
    F::Output: Send + 'static,
{
    start(Box::pin(future))
}

#[allow(clippy::disallowed_methods)]
fn start<T: Send + 'static>(future: BoxFuture<'static, T>) -> Task<T> {
    if simulation::active() {
        return simulation::Scope::current().start_task(future);
    }
    tokio::spawn(future)
}

/// Runs blocking work, mostly disk reads, on the blocking pool.
pub fn spawn_blocking<F, T>(work: F) -> Task<T>
where
    F: FnOnce() -> T + Send + 'static,
    T: Send + 'static,
{
    start_blocking(Box::new(work))
}

#[allow(clippy::disallowed_methods)]
fn start_blocking<T: Send + 'static>(work: Box<dyn FnOnce() -> T + Send>) -> Task<T> {
    if simulation::active() {
        return spawn(async move {
            simulation::works().await;
            work()
        });
    }
    tokio::task::spawn_blocking(work)
}

/// Runs long work that borrows from its task. Meanwhile, another thread runs the other tasks of this thread, unless the
/// runtime is single-threaded.
pub fn block_in_place<T>(work: impl FnOnce() -> T) -> T {
    let has_threads = Handle::try_current().is_ok_and(|handle| handle.runtime_flavor() == RuntimeFlavor::MultiThread);
    if has_threads { tokio::task::block_in_place(work) } else { work() }
}

/// Waits for this long.
#[allow(clippy::disallowed_methods)]
pub async fn sleep(duration: Duration) {
    tokio::time::sleep(duration).await;
}

/// Waits until this time.
#[allow(clippy::disallowed_methods)]
pub async fn sleep_until(deadline: Instant) {
    tokio::time::sleep_until(timer_time(deadline)).await;
}

/// Converts a time of [`Clock::now`](super::Clock::now) for Tokio's timers, which do not count suspensions.
fn timer_time(deadline: Instant) -> Instant {
    deadline.checked_sub(suspended()).unwrap_or(deadline)
}

/// Lets all other ready tasks run first, including those whose input has arrived at a socket.
pub async fn yield_now() {
    tokio::task::yield_now().await;
}

/// Lets other tasks run if this one has done many steps without waiting. Otherwise it costs no turn of the scheduler.
pub async fn yield_if_busy() {
    tokio::task::coop::consume_budget().await;
}

/// The future's output, or `None` if it takes longer than `duration`, counted from this call.
///
/// This is not an `async fn`, because the compiler would reserve memory for `future` twice.
#[allow(clippy::disallowed_methods)]
pub fn timeout<F: Future>(duration: Duration, future: F) -> impl Future<Output = Option<F::Output>> {
    tokio::time::timeout(duration, future).map(Result::ok)
}

/// The future's output, or `None` if it is not complete by the deadline.
#[allow(clippy::disallowed_methods)]
pub fn timeout_at<F: Future>(deadline: Instant, future: F) -> impl Future<Output = Option<F::Output>> {
    tokio::time::timeout_at(timer_time(deadline), future).map(Result::ok)
}

/// A random number, for example for ids of clients and data directories, or for jitter.
#[allow(clippy::disallowed_methods)]
pub fn random_u64() -> u64 {
    if simulation::active() {
        return simulation::random_u64();
    }
    rand::random()
}
