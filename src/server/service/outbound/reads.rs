//! The memory of the reads in progress.
//!
//! The size of an answer is unknown until it is read. So each read begins with a small [allowance](read_allowance),
//! which costs nothing. A read that outgrows it reserves memory and continues. If none is free, the read drops all that
//! it has, waits for its turn, and begins again. Only such reads wait, and none holds memory of the node meanwhile.
//!
//! A read keeps its reservation while it waits for another node. So each [`ReadOrigin`] has its own pool, and a read
//! waits only for the pool of a later origin. Nodes that forward to each other therefore cannot deadlock.
//!
//! The reservation ends with the read. Its answer is encoded in the same poll, and then counts for `budget`.

#[cfg(test)]
mod tests;

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::sync::{Semaphore, SemaphorePermit};
use trivet_base::read_allowance::{self, Shortage};
use trivet_base::runtime::{Clock, Instant, Wait, timeout_at, waiting};
use trivet_base::types::{Error, Reason, Result};

use crate::service::metrics::FAILURES;

/// The allowance of a read without a reservation.
const SMALL_BYTES_MAX: usize = 64 << 10;
/// The sizes of the pools, in the order of [`ReadOrigin`].
const POOL_BYTES: [usize; 3] = [64 << 20, 32 << 20, 32 << 20];
/// The most that the reads of one stream reserve together. They stand still while its client does not read.
const STREAM_BYTES_MAX: usize = 16 << 20;
/// A read reserves this many times what it needs: for its encoded copy, and so that it seldom has to ask again.
const RESERVE_FACTOR: usize = 2;
/// A read that has waited gets enough for a whole page, so that it seldom waits twice.
const TURN_BYTES_MIN: usize = 2 << 20;
/// Maximum number of reads that wait. Further large ones are refused at once.
const WAITING_MAX: usize = 4_096;
/// A wait leaves one of this many parts of the remaining time for the read.
const READ_TIME_PART: u32 = 4;
/// Pause before a client repeats a refused read.
const RETRY_AFTER: Duration = Duration::from_millis(100);

/// The sender of a read. A read that passes several nodes has its origins in this order.
#[derive(Clone, Copy, Debug, Default)]
pub enum ReadOrigin {
    /// A client.
    #[default]
    Client,
    /// A node of the previous release that serves orders or queues. The receiver may forward the read.
    Library,
    /// A node that has forwarded the read.
    Router,
}

/// The part of the pools that one stream may reserve. Clones refer to the same part.
#[derive(Clone)]
pub struct StreamShare(Arc<Pool>);

/// Where a read reserves its memory.
#[derive(Clone, Default)]
pub struct ReadAccount {
    pub origin: ReadOrigin,
    /// Set for a read that runs beside others on one stream.
    pub stream: Option<StreamShare>,
}

/// The pools of a node.
pub struct ReadMemory {
    pools: [Pool; 3],
    stream_bytes: usize,
    places: Semaphore,
    has_refused: AtomicBool,
}

/// A call that may read.
#[derive(Clone, Copy)]
pub struct MeteredRead<'a> {
    pub memory: &'a ReadMemory,
    /// `None` for a write, and for a part of another call, whose allowance applies.
    pub account: Option<&'a ReadAccount>,
    pub clock: &'a Clock,
    pub deadline: Instant,
}

/// Memory in KiB, which waiting reads get in the order of their arrival.
struct Pool {
    free: Semaphore,
    size: usize,
}

/// The allowance of a read, with the permits that cover it.
struct Reservation<'a> {
    bytes: usize,
    of_stream: Option<SemaphorePermit<'a>>,
    of_node: Option<SemaphorePermit<'a>>,
}

impl ReadMemory {
    /// Creates pools with this percentage of their full size.
    pub fn new(percent: usize) -> ReadMemory {
        ReadMemory {
            pools: POOL_BYTES.map(|bytes| Pool::new(bytes * percent / 100)),
            stream_bytes: STREAM_BYTES_MAX * percent / 100,
            places: Semaphore::new(WAITING_MAX),
            has_refused: AtomicBool::new(false),
        }
    }

    /// The share of a new stream.
    pub fn stream_share(&self) -> StreamShare {
        StreamShare(Arc::new(Pool::new(self.stream_bytes)))
    }

    /// Whether a read was refused since the last call.
    pub(super) fn take_refusal(&self) -> bool {
        self.has_refused.swap(false, Ordering::Relaxed)
    }

    fn refuse(&self) -> Error {
        self.has_refused.store(true, Ordering::Relaxed);
        ::metrics::counter!(FAILURES, "reason" => Reason::Overloaded.as_str()).increment(1);

        let text = "this node is serving too many large reads at once: retry, or request less at once";
        Error::new(Reason::Overloaded, text).with_retry_after(RETRY_AFTER)
    }
}

impl<'a> MeteredRead<'a> {
    /// Runs a read, and begins it again after each wait for memory.
    ///
    /// Errors: those of the read; `OVERLOADED` if its turn does not come in time.
    pub fn run<T, F: Future<Output = Result<T>>>(self, begin: impl Fn() -> F) -> impl Future<Output = Result<T>> {
        self.run_expecting(0, begin)
    }

    /// Like [`MeteredRead::run`], for a read that probably needs this many bytes. While memory is plentiful, it gets
    /// them at once, which saves reading its beginning twice.
    pub async fn run_expecting<T, F: Future<Output = Result<T>>>(
        self,
        expected: usize,
        begin: impl Fn() -> F,
    ) -> Result<T> {
        // The node that has sent the read may have set a limit.
        let ceiling = read_allowance::current().unwrap_or(usize::MAX);
        let mut reserved = Reservation::small();
        if expected.min(ceiling) > SMALL_BYTES_MAX && self.has_plenty() {
            self.try_grow(&mut reserved, expected.min(ceiling));
        }

        loop {
            let needed = {
                let mut read = pin!(begin());
                loop {
                    let allowed = self.account.map(|_| reserved.bytes.min(ceiling));
                    let needed = match read_allowance::within(allowed, read.as_mut()).await {
                        Ok(result) => return result,
                        Err(Shortage { bytes }) => bytes,
                    };
                    // Beyond the ceiling, the call ends here.
                    read_allowance::hold(needed).await;
                    if !self.try_grow(&mut reserved, needed) {
                        break needed;
                    }
                }
            };

            drop(reserved);
            reserved = Box::pin(self.await_turn(needed)).await?;
        }
    }

    fn node_pool(&self) -> &'a Pool {
        &self.memory.pools[self.account.map_or(ReadOrigin::Client, |account| account.origin) as usize]
    }

    fn stream_pool(&self) -> Option<&'a Pool> {
        self.account?.stream.as_ref().map(|share| &*share.0)
    }

    /// Whether a read may reserve memory that it might not need. Half remains for the reads that do need it.
    fn has_plenty(&self) -> bool {
        self.account.is_some() && self.node_pool().is_half_free() && self.stream_pool().is_none_or(Pool::is_half_free)
    }

    /// Raises an allowance without waiting. Fails if other reads wait.
    fn try_grow(&self, reserved: &mut Reservation<'a>, needed: usize) -> bool {
        let bytes = needed.saturating_mul(RESERVE_FACTOR);
        let has_grown = self.stream_pool().is_none_or(|pool| pool.try_grow(&mut reserved.of_stream, bytes))
            && self.node_pool().try_grow(&mut reserved.of_node, bytes);
        if has_grown {
            reserved.bytes = bytes;
        }
        has_grown
    }

    async fn await_turn(self, needed: usize) -> Result<Reservation<'a>> {
        let _place = self.memory.places.try_acquire().map_err(|_| self.memory.refuse())?;
        let bytes = needed.saturating_mul(RESERVE_FACTOR).max(TURN_BYTES_MIN);
        let until = self.deadline - self.deadline.saturating_duration_since(self.clock.now()) / READ_TIME_PART;

        // The stream comes first, so that only a few of its reads stand in the queue of the node.
        let turn = pin!(async {
            let of_stream = match self.stream_pool() {
                Some(pool) => Some(pool.acquire(bytes).await),
                None => None,
            };
            Reservation { bytes, of_stream, of_node: Some(self.node_pool().acquire(bytes).await) }
        });
        // A stream with a slow reader may poll the read long after its turn has come.
        let reserved = timeout_at(until, waiting(Wait::Queue, turn)).await;
        reserved.filter(|_| self.clock.now() < until).ok_or_else(|| self.memory.refuse())
    }
}

impl Reservation<'_> {
    fn small() -> Self {
        Reservation { bytes: SMALL_BYTES_MAX, of_stream: None, of_node: None }
    }
}

impl Pool {
    fn new(bytes: usize) -> Pool {
        let size = bytes >> 10;
        Pool { free: Semaphore::new(size), size }
    }

    fn is_half_free(&self) -> bool {
        self.free.available_permits() > self.size / 2
    }

    /// A read that exceeds the pool takes all of it, so that every valid read can run.
    fn permits(&self, bytes: usize) -> u32 {
        bytes.div_ceil(1 << 10).min(self.size) as u32
    }

    async fn acquire(&self, bytes: usize) -> SemaphorePermit<'_> {
        self.free.acquire_many(self.permits(bytes)).await.expect("a pool is never closed")
    }

    /// Adds permits to `held` until they cover `bytes`.
    fn try_grow<'a>(&'a self, held: &mut Option<SemaphorePermit<'a>>, bytes: usize) -> bool {
        let missing = self.permits(bytes).saturating_sub(held.as_ref().map_or(0, |held| held.num_permits() as u32));
        let Ok(more) = self.free.try_acquire_many(missing) else { return false };
        match held {
            Some(held) => held.merge(more),
            None => *held = Some(more),
        }
        true
    }
}
