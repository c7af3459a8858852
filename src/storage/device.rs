//! Runs the file reads of state machines, and finds out whether they wait for the device.
//!
//! If the kernel has cached a file, waking a thread costs more than the read. A read is *slow* if it has taken long
//! and its thread has slept. The time alone would mislead: on a busy processor, a read that decompresses several blocks
//! takes as long. Further threads would then make the processor busier, and all reads slower.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use parking_lot::RwLock;
use tokio::sync::Semaphore;
use trivet_base::runtime::{Clock, spawn_blocking};

use super::probes::Probes;

/// A shorter read costs less than a hand-over to other threads, even if it waits.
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
        let sleeps = sleeps_of_thread();
        let found = read();
        self.note(self.clock.now() - began >= SLOW_READ && sleeps_of_thread() > sleeps);
        found
    }

    fn note(&self, was_slow: bool) {
        let old = self.score.load(Ordering::Relaxed);
        let new = if was_slow { old + SLOW_READ_SCORE } else { old.saturating_sub(1) };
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

/// How often the calling thread has waited for anything but the processor.
fn sleeps_of_thread() -> libc::c_long {
    // SAFETY: `rusage` has only integers, so zeros are valid. The kernel writes only into this value.
    unsafe {
        let mut usage: libc::rusage = std::mem::zeroed();
        libc::getrusage(libc::RUSAGE_THREAD, &raw mut usage);
        usage.ru_nvcsw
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
                (1..slow_one_in).for_each(|_| device.note(false));
                device.note(true);
            }
            assert_eq!(device.is_slow(), is_slow, "one read in {slow_one_in} is slow");
        }
    }

    #[test]
    #[expect(clippy::disallowed_methods, reason = "the thread itself must sleep")]
    fn a_read_that_only_computes_does_not_make_the_device_slow() {
        let device = Device::new();
        let compute = || {
            let until = device.clock.now() + 2 * SLOW_READ;
            while device.clock.now() < until {}
        };

        (0..2 * SCORE_MAX).for_each(|_| device.timed(compute));
        assert!(!device.is_slow());

        (0..SCORE_MAX).for_each(|_| device.timed(|| std::thread::sleep(2 * SLOW_READ)));
        assert!(device.is_slow());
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
