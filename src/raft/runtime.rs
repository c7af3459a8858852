//! The async runtime for openraft: tokio, but with the tasks and random numbers of `trivet_base::runtime`, so that a
//! simulation controls those too.
//!
//! [`with_clock_limit`] holds the clock back while openraft creates an append request. openraft stamps the request with
//! the current time, and takes a response as proof that the follower still followed the leader at that time. But it
//! counts a response for every request up to the log position in the response, even for an empty request that was
//! created after the follower had responded. For such a request, the response proves nothing. `network` knows which
//! requests are in flight, so it limits the time in the stamp.

use std::cell::Cell;
use std::convert::Infallible;
use std::future::Future;
use std::ops::{Add, AddAssign, Sub, SubAssign};
use std::time::Duration;

use openraft::{AsyncRuntime, OptionalSend};
use openraft_rt_tokio::TokioRuntime;
use rand::TryRng;
use trivet_base::runtime::{self, Clock, Task};

/// openraft's async runtime, based on tokio.
#[derive(Debug)]
pub struct Runtime(TokioRuntime);

/// Random numbers from `trivet_base::runtime`.
pub struct Random;

impl TryRng for Random {
    type Error = Infallible;

    fn try_next_u32(&mut self) -> Result<u32, Infallible> {
        // The cast keeps the low 32 bits. They are as random as the high ones.
        Ok(runtime::random_u64() as u32)
    }

    fn try_next_u64(&mut self) -> Result<u64, Infallible> {
        Ok(runtime::random_u64())
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), Infallible> {
        for chunk in bytes.chunks_mut(8) {
            chunk.copy_from_slice(&runtime::random_u64().to_ne_bytes()[..chunk.len()]);
        }
        Ok(())
    }
}

thread_local! {
    static CLOCK_LIMIT: Cell<Option<runtime::Instant>> = const { Cell::new(None) };
}

/// Runs `call`. Meanwhile, openraft's clock does not go beyond `moment`. With `None`, the clock runs normally.
pub fn with_clock_limit<T>(moment: Option<runtime::Instant>, call: impl FnOnce() -> T) -> T {
    /// Restores the previous limit, also after a panic.
    struct GoOn(Option<runtime::Instant>);
    impl Drop for GoOn {
        fn drop(&mut self) {
            CLOCK_LIMIT.set(self.0);
        }
    }
    let _go_on = GoOn(CLOCK_LIMIT.replace(moment));
    call()
}

/// A point in time, for openraft.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Moment(runtime::Instant);

impl openraft::Instant for Moment {
    fn now() -> Moment {
        let now = Clock::system().now();
        Moment(CLOCK_LIMIT.get().map_or(now, |moment| moment.min(now)))
    }
}

impl Add<Duration> for Moment {
    type Output = Moment;

    fn add(self, duration: Duration) -> Moment {
        Moment(self.0 + duration)
    }
}

impl AddAssign<Duration> for Moment {
    fn add_assign(&mut self, duration: Duration) {
        self.0 += duration;
    }
}

impl Sub<Duration> for Moment {
    type Output = Moment;

    fn sub(self, duration: Duration) -> Moment {
        Moment(self.0 - duration)
    }
}

impl Sub<Moment> for Moment {
    type Output = Duration;

    fn sub(self, earlier: Moment) -> Duration {
        self.0 - earlier.0
    }
}

impl SubAssign<Duration> for Moment {
    fn sub_assign(&mut self, duration: Duration) {
        self.0 -= duration;
    }
}

impl AsyncRuntime for Runtime {
    type JoinError = tokio::task::JoinError;
    type JoinHandle<T: OptionalSend + 'static> = Task<T>;
    type Sleep = <TokioRuntime as AsyncRuntime>::Sleep;
    type Instant = Moment;
    type TimeoutError = <TokioRuntime as AsyncRuntime>::TimeoutError;
    type Timeout<R, T: Future<Output = R> + OptionalSend> = <TokioRuntime as AsyncRuntime>::Timeout<R, T>;
    type ThreadLocalRng = Random;
    type Mpsc = <TokioRuntime as AsyncRuntime>::Mpsc;
    type Watch = <TokioRuntime as AsyncRuntime>::Watch;
    type Oneshot = <TokioRuntime as AsyncRuntime>::Oneshot;
    type Mutex<T: OptionalSend + 'static> = <TokioRuntime as AsyncRuntime>::Mutex<T>;

    fn spawn<T>(future: T) -> Task<T::Output>
    where
        T: Future + OptionalSend + 'static,
        T::Output: OptionalSend + 'static,
    {
        runtime::spawn(future)
    }

    fn sleep(duration: Duration) -> Self::Sleep {
        TokioRuntime::sleep(duration)
    }

    // `TokioRuntime` expects its own type of instant. So this function and `timeout_at` call tokio directly.
    #[allow(clippy::disallowed_methods)]
    fn sleep_until(deadline: Moment) -> Self::Sleep {
        tokio::time::sleep_until(deadline.0)
    }

    fn timeout<R, F: Future<Output = R> + OptionalSend>(duration: Duration, future: F) -> Self::Timeout<R, F> {
        TokioRuntime::timeout(duration, future)
    }

    #[allow(clippy::disallowed_methods)]
    fn timeout_at<R, F: Future<Output = R> + OptionalSend>(deadline: Moment, future: F) -> Self::Timeout<R, F> {
        tokio::time::timeout_at(deadline.0, future)
    }

    fn is_panic(error: &tokio::task::JoinError) -> bool {
        TokioRuntime::is_panic(error)
    }

    fn thread_rng() -> Random {
        Random
    }

    fn new(threads: usize) -> Runtime {
        Runtime(TokioRuntime::new(threads))
    }

    fn block_on<F, T>(&mut self, future: F) -> T
    where
        F: Future<Output = T>,
    {
        self.0.block_on(future)
    }
}
