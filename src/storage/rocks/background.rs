//! Slows down flushes and compactions while calls wait for the processor.
//!
//! A flush takes a whole core until it is done, and the replicas of a shard flush at the same time, because they
//! receive the same writes. An overloaded node with few cores would then miss the deadlines of its critical calls.
//! Thread priorities do not help, because all threads of a container share one quota.
//!
//! So RocksDB's threads pause between keys, and get one part in [`PARTS`] of the process's processor time. The pauses
//! must never make a writer wait. They end when the node stops asking for them, when the memtables have received a
//! given number of bytes, and while a caller waits for a flush or compaction ([`Pacer::hurry`]).

use std::cell::Cell;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use parking_lot::{Condvar, Mutex};
use rustix::time::{ClockId, clock_gettime};

/// Flushes and compactions together get one of this many parts of the processor time.
const PARTS: u32 = 6;
/// How long one request to slow down lasts.
const REQUEST_LASTS: Duration = Duration::from_secs(1);
/// Number of keys between two readings of the thread's processor time.
const KEYS_PER_READING: u32 = 16;
/// Processor time that a thread uses between two pauses.
const SLICE: Duration = Duration::from_millis(1);
/// Most processor time that counts for one pause. A thread may have run for long before the pauses began.
const SLICE_MAX: Duration = Duration::from_millis(10);
/// How often a pausing thread checks whether it may continue.
const CHECK_EVERY: Duration = Duration::from_millis(4);

/// The pacer of this process. All stores of a process share RocksDB's threads.
pub(super) static PACER: Pacer = Pacer::new();

thread_local! {
    static IS_BACKGROUND: bool = rustix::thread::name().is_ok_and(|name| name.as_bytes().starts_with(b"rocksdb:"));
    static KEYS: Cell<u32> = const { Cell::new(0) };
    /// The thread's processor time at its last pause.
    static PAUSED_AT: Cell<Duration> = const { Cell::new(Duration::ZERO) };
}

/// Decides when RocksDB's threads pause.
pub(super) struct Pacer {
    /// Bytes that may still be written before the pauses end. 0 while threads do not pause.
    spare_bytes: AtomicUsize,
    state: Mutex<PacerState>,
    ended: Condvar,
}

struct PacerState {
    /// Monotonic time at which the pauses end.
    until: Duration,
    /// Processor time of the process at which the threads may continue.
    resume_at: Duration,
    /// Number of callers that wait for a flush or compaction.
    hurrying: usize,
}

/// Prevents pauses until it is dropped.
pub(super) struct Hurry<'a>(&'a Pacer);

impl Drop for Hurry<'_> {
    fn drop(&mut self) {
        self.0.state.lock().hurrying -= 1;
    }
}

impl Pacer {
    const fn new() -> Pacer {
        let state = PacerState { until: Duration::ZERO, resume_at: Duration::ZERO, hurrying: 0 };
        Pacer { spare_bytes: AtomicUsize::new(0), state: Mutex::new(state), ended: Condvar::new() }
    }

    /// Makes the threads pause for [`REQUEST_LASTS`], or until `spare_bytes` have been written.
    pub(super) fn slow_down(&self, spare_bytes: usize) {
        let mut state = self.state.lock();
        if state.hurrying == 0 {
            state.until = read(ClockId::Monotonic) + REQUEST_LASTS;
            self.spare_bytes.store(spare_bytes, Ordering::Relaxed);
        }
    }

    /// Counts bytes that were written to the memtables.
    pub(super) fn written(&self, bytes: usize) {
        let less = |spare: usize| (spare > 0).then(|| spare.saturating_sub(bytes));
        let _ = self.spare_bytes.try_update(Ordering::Relaxed, Ordering::Relaxed, less);
    }

    /// Ends the pauses, because the caller is about to wait for RocksDB's threads.
    pub(super) fn hurry(&self) -> Hurry<'_> {
        self.state.lock().hurrying += 1;
        self.spare_bytes.store(0, Ordering::Relaxed);
        self.ended.notify_all();
        Hurry(self)
    }

    /// Pauses the calling thread if it is one of RocksDB's and has used its share. Called for each key of a new file.
    #[inline]
    pub(super) fn before_key(&self) {
        if self.is_on() && IS_BACKGROUND.with(|is| *is) {
            self.pause_if_due();
        }
    }

    fn is_on(&self) -> bool {
        self.spare_bytes.load(Ordering::Relaxed) > 0
    }

    #[cold]
    fn pause_if_due(&self) {
        if !KEYS.replace(KEYS.get().wrapping_add(1)).is_multiple_of(KEYS_PER_READING) {
            return;
        }
        let used = read(ClockId::ThreadCPUTime).saturating_sub(PAUSED_AT.get()).min(SLICE_MAX);
        if used < SLICE {
            return;
        }

        let mut state = self.state.lock();
        let resume_at = state.charge(used, read(ClockId::ProcessCPUTime));
        while self.is_on() && read(ClockId::ProcessCPUTime) < resume_at {
            if read(ClockId::Monotonic) >= state.until {
                self.spare_bytes.store(0, Ordering::Relaxed);
                break;
            }
            self.ended.wait_for(&mut state, CHECK_EVERY);
        }
        drop(state);

        ::metrics::counter!(crate::metrics::BACKGROUND_PAUSES).increment(1);
        PAUSED_AT.set(read(ClockId::ThreadCPUTime));
    }
}

impl PacerState {
    /// Counts processor time that a thread has used, and returns the process's time at which the thread may continue.
    fn charge(&mut self, used: Duration, process: Duration) -> Duration {
        // A thread that woke up late keeps its claim to one slice. Debts from pauses that ended early are limited.
        let base = self.resume_at.clamp(process.saturating_sub(used + SLICE * PARTS), process + SLICE_MAX * PARTS);
        self.resume_at = base + used * PARTS;
        self.resume_at
    }
}

/// Reads a clock of the kernel. `runtime::Clock` has no processor times, and RocksDB's threads are never simulated.
fn read(clock: ClockId) -> Duration {
    Duration::try_from(clock_gettime(clock)).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Batch, Engine, Family, Options, Rocks};

    #[test]
    fn a_flush_of_log_or_data_pauses_and_still_ends() {
        let directory = tempfile::tempdir().expect("a directory");
        let rocks = Rocks::open(&Options::new(directory.path().join("store"))).expect("it opens");
        for family in [Family::Log, Family::Data] {
            // The stores of other tests may end the pauses, so one flush is not enough.
            let paused = (0..50).any(|_| {
                let mut batch = Batch::new();
                (0..20_000).for_each(|number| batch.put(family, format!("{number:020}"), "value"));
                rocks.write(batch).expect("written");
                let before = PACER.state.lock().resume_at;
                rocks.yield_processor();
                rocks.db().flush_cf(rocks.database.family(family)).expect("flushed");
                PACER.state.lock().resume_at != before
            });
            assert!(paused, "{family:?}");
        }
    }

    #[test]
    fn background_work_gets_its_part_of_the_processor_time() {
        let pacer = Pacer::new();
        let begin = Duration::from_secs(100);
        let mut process = begin;
        for _ in 0..1_000 {
            process += SLICE;
            process = process.max(pacer.state.lock().charge(SLICE, process));
        }
        assert_eq!(process - begin, SLICE * 999 * PARTS);
    }

    #[test]
    fn pauses_end_when_the_spare_bytes_are_written_or_a_caller_waits() {
        let pacer = Pacer::new();
        pacer.slow_down(100);
        pacer.written(99);
        assert!(pacer.is_on());
        pacer.written(2);
        assert!(!pacer.is_on());

        pacer.slow_down(100);
        let hurry = pacer.hurry();
        pacer.slow_down(100);
        assert!(!pacer.is_on());
        drop(hurry);
        pacer.slow_down(100);
        assert!(pacer.is_on());
    }
}
