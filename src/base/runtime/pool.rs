//! Limits the number of threads that one kind of blocking work takes.

use tokio::sync::Semaphore;

use super::{simulation, spawn_blocking};

/// A share of the threads for blocking work, for the whole process.
///
/// Work that has started cannot be cancelled. Without a limit, callers that give up and try again would start ever more
/// threads.
#[derive(Debug)]
pub struct Pool(Semaphore);

impl Pool {
    /// A pool that runs at most `threads` pieces of work at a time.
    pub const fn new(threads: usize) -> Pool {
        assert!(threads > 0, "a pool without threads runs nothing");
        Pool(Semaphore::const_new(threads))
    }

    /// Runs the work when it is its turn. If the future is dropped before that, the work never runs. Returns `None` if
    /// the work panicked or the runtime is stopping.
    pub async fn run<T: Send + 'static>(&'static self, work: impl FnOnce() -> T + Send + 'static) -> Option<T> {
        // A simulation has no threads, and its nodes must not wait for those of another simulation.
        let permit = if simulation::active() { None } else { Some(self.0.acquire().await.ok()?) };
        let running = spawn_blocking(move || {
            let _permit = permit;
            work()
        });
        running.await.ok()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use futures::FutureExt;

    use super::*;

    #[tokio::test]
    async fn abandoned_work_keeps_its_thread_until_it_ends() {
        static POOL: Pool = Pool::new(1);
        let (end, ends) = mpsc::channel::<()>();
        assert_eq!(POOL.run(move || ends.recv()).now_or_never(), None);
        assert_eq!(POOL.0.available_permits(), 0);
        assert_eq!(POOL.run(|| panic!("it has no thread")).now_or_never(), None::<Option<()>>);
        drop(end);
        assert_eq!(POOL.run(|| 7).await, Some(7));
    }
}
