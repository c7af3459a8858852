//! Runs the file reads of state machines, and finds out whether they wait for the device.
//!
//! If the kernel has cached a file, waking a thread costs more than the read. Only the time of a read reveals that. The
//! estimate counts slow reads instead of averaging times, because one preempted thread would spoil an average.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use parking_lot::RwLock;
use tokio::sync::Semaphore;
use trivet_base::runtime::{Clock, spawn_blocking};

use super::probes::Probes;

/// A read from the kernel's cache takes less time than this.
const SLOW_READ: Duration = Duration::from_micros(250);
/// A slow read outweighs this many fast ones.
const SLOW_READ_SCORE: u32 = 4;
/// The device counts as slow from half of this score on.
const SCORE_MAX: u32 = 32;
/// Maximum number of threads that read for one caller.
const CALLER_THREADS_MAX: usize = 32;
/// Maximum number of threads that read beside the callers' own ones.
const EXTRA_THREADS_MAX: usize = 64;

/// The device that holds the files of one engine.
pub(crate) struct Device {
    /// Rises with slow reads and falls with fast ones. Concurrent reads may lose a sample, which does no harm.
    score: AtomicU32,
    threads: Arc<Semaphore>,
    clock: Clock,
    /// Whether the recent scans of state machines have found their blocks in memory.
    pub(crate) scan_probes: Probes,
}

impl Device {
    /// A device that counts as slow until reads show otherwise.
    pub(crate) fn new() -> Arc<Device> {
        let threads = Arc::new(Semaphore::new(EXTRA_THREADS_MAX));
        Arc::new(Device {
            score: AtomicU32::new(SCORE_MAX),
            threads,
            clock: Clock::system(),
            scan_probes: Probes::default(),
        })
    }

    /// Whether many recent reads have waited.
    pub(crate) fn is_slow(&self) -> bool {
        self.score.load(Ordering::Relaxed) >= SCORE_MAX / 2
    }

    /// Runs a read that the caches could not answer, and adds its time to the estimate.
    pub(crate) fn timed<T>(&self, read: impl FnOnce() -> T) -> T {
        let began = self.clock.now();
        let found = read();
        self.note(self.clock.now() - began);
        found
    }

    fn note(&self, took: Duration) {
        let old = self.score.load(Ordering::Relaxed);
        let new = if took >= SLOW_READ { old + SLOW_READ_SCORE } else { old.saturating_sub(1) };
        self.score.store(new.min(SCORE_MAX), Ordering::Relaxed);
    }

    /// Calls `work` on up to `threads` threads, this one included, and blocks until these calls have ended.
    ///
    /// The caller never waits for a thread to start, because the pool may be full. So one call must be able to do all
    /// the work.
    pub(crate) fn in_parallel(&self, threads: usize, work: impl Fn() + Send + Sync + 'static) {
        fn call(work: &RwLock<Option<impl Fn()>>) {
            let running = work.read();
            if let Some(work) = running.as_ref() {
                work();
            }
        }

        let work = Arc::new(RwLock::new(Some(work)));
        for _ in 1..threads.min(CALLER_THREADS_MAX) {
            let Ok(permit) = self.threads.clone().try_acquire_owned() else { break };
            let work = work.clone();
            spawn_blocking(move || {
                let _permit = permit;
                call(work.as_ref());
            });
        }

        call(work.as_ref());
        // The write lock waits for the running calls. A thread that starts later finds no work.
        *work.write() = None;
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Barrier;
    use std::sync::atomic::AtomicUsize;

    use super::*;

    #[test]
    fn a_device_is_slow_only_while_many_reads_are() {
        let device = Device::new();
        for (slow_one_in, is_slow) in [(10, false), (3, true), (100, false), (1, true)] {
            for _ in 0..20 {
                (1..slow_one_in).for_each(|_| device.note(SLOW_READ / 10));
                device.note(SLOW_READ * 100);
            }
            assert_eq!(device.is_slow(), is_slow, "one read in {slow_one_in} is slow");
        }
    }

    #[tokio::test]
    async fn a_caller_gets_the_free_threads_and_waits_for_all_of_them() {
        for (free, expected) in [(EXTRA_THREADS_MAX, CALLER_THREADS_MAX), (7, 8), (0, 1)] {
            let device = Device::new();
            device.threads.forget_permits(EXTRA_THREADS_MAX - free);
            let together = Barrier::new(expected);
            let ended = Arc::new(AtomicUsize::new(0));
            let counter = ended.clone();

            device.in_parallel(128, move || {
                together.wait();
                counter.fetch_add(1, Ordering::Relaxed);
            });
            assert_eq!(ended.load(Ordering::Relaxed), expected);
        }
    }
}
