//! Reads the keys that the caches could not answer, in batches.
//!
//! If the kernel has cached the file, waking a thread costs more than reading a key. So the keys that wait at one time
//! share a blocking task. A batch holds as many keys as the device has lately read in a millisecond. On a slow device
//! that is one key, so all reads run in parallel. No read waits for a batch to fill.
//!
//! A batch is closed before its first key is read. So each reader sees the writes that returned before it asked.

use std::ops::ControlFlow;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot};
use trivet_base::runtime::{Clock, Pool, spawn, yield_now};
use trivet_base::types::Timestamp;

use super::device::Device;
use super::mvcc::Version;
use super::reader_limit::{ReaderLimit, ReaderPlace};
use super::{Engine, Result};

/// The threads that read keys. Their number is the longest queue that these reads form at the device.
static THREADS: Pool = Pool::new(128);
/// Limits the memory of those threads.
static READERS: ReaderLimit = ReaderLimit::new();
/// Maximum number of keys in all batches. Further readers wait for a place.
const WAITING_MAX: usize = 4_096;
/// Maximum number of keys in a batch.
const BATCH_KEYS_MAX: usize = 64;
/// A batch ends when its values reach this size, because they count against no limit until their readers get them.
const BATCH_BYTES_MAX: usize = 256 << 10;
/// The time that a batch should take.
const BATCH_TIME: Duration = Duration::from_millis(1);
/// A batch ends after this time. Its other keys join new batches, which are smaller.
const BATCH_TIME_MAX: Duration = Duration::from_millis(4);
/// The estimate of the time per key is a moving average over about this many keys.
const AVERAGED_KEYS: u64 = 32;

/// The newest version of a key, if it has one.
type ReadResult = Result<Option<Version>>;

/// The size of values that were discarded, because they exceeded the limit of their reader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Oversized(pub usize);

/// A result, unless it exceeds the limit of its reader.
pub type Limited<T> = std::result::Result<T, Oversized>;

/// A reader that waits for a key.
struct Miss {
    wanted: (Bytes, Timestamp),
    bytes_max: usize,
    /// Gets `None` if the batch has ended before this key.
    answer: oneshot::Sender<Option<Limited<ReadResult>>>,
    _place: OwnedSemaphorePermit,
}

/// The readers of a batch; `None` once it is closed.
type MissBatch = Mutex<Option<Vec<Miss>>>;

/// The reads that wait for the disk of one engine.
pub struct Misses {
    /// The newest batch. Its task owns it, so the readers get an error if the runtime drops that task.
    newest: Mutex<Weak<MissBatch>>,
    places: Arc<Semaphore>,
    /// Estimated time to read a key.
    key_ns: AtomicU64,
    clock: Clock,
    /// Runs the reads of the state machines.
    pub(crate) device: Arc<Device>,
}

/// Reads the newest versions at or before `at` of the first of these encoded keys, on a thread that may wait for the
/// disk. Returns at least one result if there is a key; ask again for the rest. Returns `None` if the read panicked or
/// the runtime is stopping.
pub async fn read(engine: &Arc<dyn Engine>, keys: &[Bytes], at: Timestamp) -> Option<Vec<Result<Option<Version>>>> {
    read_within(engine, keys, at, usize::MAX).await?.ok()
}

/// Like [`read`], but discards the values if they have more than `bytes_max` bytes. So they take no memory until the
/// reader is polled again.
pub async fn read_within(
    engine: &Arc<dyn Engine>,
    keys: &[Bytes],
    at: Timestamp,
    bytes_max: usize,
) -> Option<Limited<Vec<ReadResult>>> {
    if let ([key], Some(misses)) = (keys, engine.misses()) {
        return Some(misses.read(engine, key, at, bytes_max).await?.map(|answer| vec![answer]));
    }

    let wanted: Vec<_> = keys.iter().take(BATCH_KEYS_MAX).map(|key| (key.clone(), at)).collect();
    let engine = engine.clone();
    let reading = THREADS.run(move || {
        let answers = read_batch(&*engine, &wanted, READERS.enter(), || false);
        check_size(answers.iter().map(value_bytes).sum(), bytes_max).map(|()| answers)
    });
    reading.await
}

fn value_bytes(answer: &ReadResult) -> usize {
    if let Ok(Some(Version { value: Some(value), .. })) = answer { value.len() } else { 0 }
}

fn check_size(bytes: usize, bytes_max: usize) -> Limited<()> {
    if bytes > bytes_max { Err(Oversized(bytes)) } else { Ok(()) }
}

/// Reads keys until their values are too large, or until `is_late`, which is called after each key.
fn read_batch(
    engine: &dyn Engine,
    wanted: &[(Bytes, Timestamp)],
    mut place: ReaderPlace<'_>,
    mut is_late: impl FnMut() -> bool,
) -> Vec<ReadResult> {
    let mut answers = Vec::with_capacity(wanted.len());
    let mut bytes = 0;
    engine.newest_versions(wanted, &mut |answer| {
        place.note(value_bytes(&answer));
        bytes += value_bytes(&answer);
        answers.push(answer);
        if is_late() || bytes >= BATCH_BYTES_MAX { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    });
    answers
}

impl Misses {
    pub(crate) fn new() -> Arc<Misses> {
        let places = Arc::new(Semaphore::new(WAITING_MAX));
        Arc::new(Misses {
            newest: Mutex::default(),
            places,
            key_ns: AtomicU64::new(0),
            clock: Clock::system(),
            device: Device::new(),
        })
    }

    async fn read(
        self: &Arc<Self>,
        engine: &Arc<dyn Engine>,
        key: &Bytes,
        at: Timestamp,
        bytes_max: usize,
    ) -> Option<Limited<ReadResult>> {
        loop {
            let _place = self.places.clone().acquire_owned().await.ok()?;
            let (answer, answered) = oneshot::channel();
            if let Some(batch) = self.join(Miss { wanted: (key.clone(), at), bytes_max, answer, _place }) {
                spawn(self.clone().serve(engine.clone(), batch));
            }
            if let Some(answer) = answered.await.ok()? {
                return Some(answer);
            }
        }
    }

    /// Adds a reader to the newest batch, or returns a new batch for the caller to start.
    fn join(&self, miss: Miss) -> Option<Arc<MissBatch>> {
        let fitting = BATCH_TIME.as_nanos() as u64 / self.key_ns.load(Ordering::Relaxed).max(1);
        let mut newest = self.newest.lock();
        if let Some(batch) = newest.upgrade()
            && let Some(waiting) = &mut *batch.lock()
            && waiting.len() < BATCH_KEYS_MAX.min(fitting as usize)
        {
            waiting.push(miss);
            return None;
        }

        let batch = Arc::new(Mutex::new(Some(vec![miss])));
        *newest = Arc::downgrade(&batch);
        Some(batch)
    }

    /// Reads a batch. This task hands out the answers, so that the reading thread wakes the runtime only once.
    async fn serve(self: Arc<Self>, engine: Arc<dyn Engine>, batch: Arc<MissBatch>) {
        // One confirmation of leadership releases many readers. Let them all join.
        yield_now().await;

        let reading = THREADS.run(move || {
            let mut waiting = batch.lock().take().unwrap_or_default();
            waiting.retain(|miss| !miss.answer.is_closed());
            let wanted: Vec<_> = waiting.iter_mut().map(|miss| std::mem::take(&mut miss.wanted)).collect();

            // An oversized value is freed here, because the runtime may be slow to collect it.
            let answers = self.read_timed(&*engine, &wanted).into_iter().zip(&waiting);
            let limit = |(answer, miss): (_, &Miss)| check_size(value_bytes(&answer), miss.bytes_max).map(|()| answer);
            let answers: Vec<_> = answers.map(limit).collect();
            (waiting, answers)
        });
        let Some((waiting, answers)) = reading.await else { return };

        let mut answers = answers.into_iter();
        for miss in waiting {
            // An error means that the reader has given up.
            let _ = miss.answer.send(answers.next());
        }
    }

    fn read_timed(&self, engine: &dyn Engine, wanted: &[(Bytes, Timestamp)]) -> Vec<ReadResult> {
        let place = READERS.enter();
        let began = self.clock.now();
        let mut last = began;
        read_batch(engine, wanted, place, || {
            let now = self.clock.now();
            self.note(now - std::mem::replace(&mut last, now));
            now - began >= BATCH_TIME_MAX
        })
    }

    /// Adds the time of one key to the estimate. Concurrent calls may lose a sample, which does no harm.
    fn note(&self, took: Duration) {
        let old = self.key_ns.load(Ordering::Relaxed);
        let new = took.as_nanos() as u64;
        self.key_ns.store(old - old / AVERAGED_KEYS + new / AVERAGED_KEYS, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn miss(misses: &Misses) -> Miss {
        let _place = misses.places.clone().try_acquire_owned().unwrap();
        Miss { wanted: Default::default(), bytes_max: 0, answer: oneshot::channel().0, _place }
    }

    #[test]
    fn a_slower_device_gets_more_threads_for_the_same_keys() {
        let misses = Misses::new();
        for (key_us, threads) in [(5, 2), (95, 10), (5_000, 100), (5, 2)] {
            (0..400).for_each(|_| misses.note(Duration::from_micros(key_us)));
            let batches: Vec<_> = (0..100).filter_map(|_| misses.join(miss(&misses))).collect();
            assert_eq!(batches.len(), threads, "{key_us} µs for each key");
        }
        assert_eq!(misses.places.available_permits(), WAITING_MAX);
    }

    #[test]
    fn no_reader_joins_a_batch_that_is_being_read() {
        let misses = Misses::new();
        let batch = misses.join(miss(&misses)).expect("the first batch");
        batch.lock().take();
        assert!(misses.join(miss(&misses)).is_some());
    }
}
