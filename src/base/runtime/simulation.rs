//! A deterministic simulation of the machine, for tests.
//!
//! After [`enter`], all sources of nondeterminism come from one seed: random numbers, wall clocks, disk latencies, and
//! the order in which ready tasks run. A [`Scope`] is one simulated process. Every task belongs to a scope, and the
//! tasks that it starts belong to the same scope. A scope has its own wall clock, can be paused as by SIGSTOP, and can
//! be ended as by kill -9. Monotonic time comes from tokio's paused clock, which advances only when no task is ready.
//! Blocking work and the log writer's thread run as tasks.
//!
//! A simulation belongs to one thread. A program that never calls [`enter`] only pays for checking a thread-local flag.

use std::cell::{Cell, RefCell};
use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use futures::future::BoxFuture;
use tokio::task::AbortHandle;
use tokio::time::Instant;

use super::tasks::{Task, sleep};

/// Number of tasks that a scope tracks before it drops the finished ones.
const TASKS_NOTED: usize = 256;

thread_local! {
    static ACTIVE: Cell<bool> = const { Cell::new(false) };
    static CURRENT: Cell<usize> = const { Cell::new(0) };
    static WORLD: RefCell<Option<World>> = const { RefCell::new(None) };
}

/// Settings of a simulation.
#[derive(Clone, Copy, Debug)]
pub struct Settings {
    /// Seed of all random numbers.
    pub seed: u64,
    /// Initial time of the wall clocks, in milliseconds since 1970.
    pub wall_ms: u64,
    /// Number of task polls per thousand that are postponed until other tasks have run.
    pub put_off_per_mille: u64,
}

/// Maximum latencies of a simulated disk. Each operation takes a random time up to the maximum.
#[derive(Clone, Copy, Debug, Default)]
pub struct DiskPace {
    /// Time to write a batch of the log.
    pub write: Duration,
    /// Time from the write of a batch of the log until the batch is durable.
    pub sync: Duration,
    /// Time for one piece of work on the blocking pool.
    pub work: Duration,
}

struct World {
    random: u64,
    settings: Settings,
    began: Instant,
    scopes: Vec<ScopeState>,
}

#[derive(Default)]
struct ScopeState {
    skew_ms: i64,
    paused: bool,
    ended: bool,
    parked: Vec<Waker>,
    tasks: Vec<AbortHandle>,
    noted: usize,
    pace: DiskPace,
}

/// Ends the simulation of this thread when dropped.
pub struct Entered(());

impl Drop for Entered {
    fn drop(&mut self) {
        ACTIVE.set(false);
        // Dropping the world may drop futures whose destructors access `WORLD`, so `WORLD` must not be borrowed
        // meanwhile.
        let world = WORLD.with(|world| world.borrow_mut().take());
        drop(world);
    }
}

/// Starts a simulation on this thread. Call it inside a current-thread runtime whose time is paused.
pub fn enter(settings: Settings) -> Entered {
    let world = World { random: settings.seed, settings, began: now(), scopes: vec![ScopeState::default()] };
    WORLD.with(|cell| {
        let before = cell.borrow_mut().replace(world);
        assert!(before.is_none(), "a thread runs one simulation at a time");
    });

    CURRENT.set(0);
    ACTIVE.set(true);
    Entered(())
}

#[allow(clippy::disallowed_methods)]
fn now() -> Instant {
    Instant::now()
}

/// Whether this thread runs a simulation.
#[inline]
pub fn active() -> bool {
    ACTIVE.get()
}

fn with<T>(access: impl FnOnce(&mut World) -> T) -> T {
    WORLD.with(|world| access(world.borrow_mut().as_mut().expect("a simulation runs on this thread")))
}

impl World {
    /// SplitMix64, which accepts any seed.
    fn random(&mut self) -> u64 {
        self.random = self.random.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mixed = (self.random ^ (self.random >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        mixed ^ (mixed >> 31)
    }

    fn up_to(&mut self, longest: Duration) -> Duration {
        match u64::try_from(longest.as_micros()) {
            Ok(0) | Err(_) => Duration::ZERO,
            Ok(micros) => Duration::from_micros(self.random() % (micros + 1)),
        }
    }
}

/// The next random number of the simulation.
pub(super) fn random_u64() -> u64 {
    with(World::random)
}

/// The wall clock of the current scope, in milliseconds since 1970.
pub(super) fn wall_ms() -> u64 {
    let now = now();
    with(|world| {
        let passed = i64::try_from(now.saturating_duration_since(world.began).as_millis()).unwrap_or(i64::MAX);
        let skew = world.scopes[CURRENT.get()].skew_ms;
        world.settings.wall_ms.saturating_add_signed(passed.saturating_add(skew))
    })
}

/// Milliseconds since the simulation began.
pub(super) fn steady_ms() -> i64 {
    let now = now();
    with(|world| i64::try_from(now.saturating_duration_since(world.began).as_millis()).unwrap_or(i64::MAX))
}

/// Waits as long as the simulated disk needs to write a batch of the log.
pub async fn disk_writes() {
    pause(|pace| pace.write).await;
}

/// Waits as long as the simulated disk needs to make a written batch durable.
pub async fn disk_syncs() {
    pause(|pace| pace.sync).await;
}

/// Waits as long as work on the blocking pool would take.
pub(super) async fn works() {
    pause(|pace| pace.work).await;
}

async fn pause(longest: impl FnOnce(&DiskPace) -> Duration) {
    let pause = with(|world| {
        let longest = longest(&world.scopes[CURRENT.get()].pace);
        world.up_to(longest)
    });
    if !pause.is_zero() {
        sleep(pause).await;
    }
}

/// A simulated process, with its own tasks, wall clock and disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Scope(usize);

impl Scope {
    /// Starts a new simulated process.
    pub fn start() -> Scope {
        with(|world| {
            world.scopes.push(ScopeState::default());
            Scope(world.scopes.len() - 1)
        })
    }

    /// The scope of the running task. Outside of all scoped tasks, the simulation's own scope.
    pub fn current() -> Scope {
        Scope(CURRENT.get())
    }

    /// Runs a future on a task of this scope. Tasks that it starts belong to the scope too.
    pub fn spawn<F>(self, future: F) -> Task<F::Output>
    where
        F: Future + Send + 'static,
        F::Output: Send + 'static,
    {
        self.start_task(Box::pin(future))
    }

    /// Like [`Scope::spawn`], for a boxed future.
    pub(super) fn start_task<T: Send + 'static>(self, future: BoxFuture<'static, T>) -> Task<T> {
        let ended = with(|world| world.scopes[self.0].ended);
        #[allow(clippy::disallowed_methods)]
        let task = tokio::spawn(Scoped { scope: self.0, future });
        if ended {
            task.abort();
        } else {
            with(|world| world.scopes[self.0].note(task.abort_handle()));
        }
        task
    }

    /// Calls `work` as a part of this scope. Tasks that it starts belong to the scope.
    pub fn within<T>(self, work: impl FnOnce() -> T) -> T {
        let outer = CURRENT.replace(self.0);
        let result = work();
        CURRENT.set(outer);
        result
    }

    /// Pauses all tasks of the scope, as SIGSTOP does. Time continues.
    pub fn pause(self) {
        with(|world| world.scopes[self.0].paused = true);
    }

    /// Resumes the tasks after [`Scope::pause`].
    pub fn resume(self) {
        let parked = with(|world| {
            let scope = &mut world.scopes[self.0];
            scope.paused = false;
            std::mem::take(&mut scope.parked)
        });
        parked.into_iter().for_each(Waker::wake);
    }

    /// Aborts all tasks of the scope, as kill -9 does. The scope starts no further tasks.
    pub fn end(self) {
        let tasks = with(|world| {
            let scope = &mut world.scopes[self.0];
            scope.ended = true;
            std::mem::take(&mut scope.tasks)
        });
        tasks.iter().for_each(AbortHandle::abort);
    }

    /// Sets how far the scope's wall clock is ahead of the true time, in milliseconds.
    pub fn set_skew_ms(self, skew_ms: i64) {
        with(|world| world.scopes[self.0].skew_ms = skew_ms);
    }

    /// Sets the latencies of the scope's disk.
    pub fn set_pace(self, pace: DiskPace) {
        with(|world| world.scopes[self.0].pace = pace);
    }
}

impl ScopeState {
    fn note(&mut self, task: AbortHandle) {
        if self.tasks.len() >= self.noted.max(TASKS_NOTED) {
            self.tasks.retain(|task| !task.is_finished());
            self.noted = 2 * self.tasks.len();
        }
        self.tasks.push(task);
    }
}

/// A future that runs as part of a scope.
struct Scoped<T> {
    scope: usize,
    future: BoxFuture<'static, T>,
}

impl<T> Future for Scoped<T> {
    type Output = T;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<T> {
        let scope = self.scope;
        let put_off = with(|world| {
            if world.scopes[scope].paused {
                world.scopes[scope].parked.push(context.waker().clone());
                return true;
            }

            let put_off = world.settings.put_off_per_mille;
            let put_off = put_off > 0 && world.random() % 1_000 < put_off;
            if put_off {
                context.waker().wake_by_ref();
            }
            put_off
        });

        if put_off {
            return Poll::Pending;
        }
        Scope(scope).within(|| self.future.as_mut().poll(context))
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicU64, Ordering};

    use super::*;
    use crate::runtime::{Clock, random_u64, spawn, spawn_blocking};

    const SETTINGS: Settings = Settings { seed: 7, wall_ms: 1_000, put_off_per_mille: 100 };

    #[tokio::test(start_paused = true)]
    async fn a_simulated_process_is_paused_resumed_and_ended_with_all_its_tasks() {
        let _entered = enter(SETTINGS);
        let scope = Scope::start();
        let ticks = Arc::new(AtomicU64::new(0));
        let counted = ticks.clone();
        scope.spawn(async move {
            // A task started by a task of the scope belongs to the scope too.
            spawn(async move {
                loop {
                    sleep(Duration::from_millis(10)).await;
                    counted.fetch_add(1, Ordering::Relaxed);
                }
            });
        });
        let after = |millis| {
            let ticks = ticks.clone();
            async move {
                sleep(Duration::from_millis(millis)).await;
                ticks.load(Ordering::Relaxed)
            }
        };
        let running = after(105).await;
        assert!((9..=10).contains(&running));
        scope.pause();
        let stopped = after(5).await;
        assert_eq!(after(100).await, stopped);
        scope.resume();
        assert!(after(50).await > stopped);
        scope.end();
        let ended = after(5).await;
        assert_eq!(after(100).await, ended);
        assert!(scope.spawn(async {}).await.is_err(), "an ended scope starts no tasks");
    }

    #[tokio::test(start_paused = true)]
    async fn each_simulated_process_has_its_own_clock_that_follows_simulated_time() {
        let _entered = enter(SETTINGS);
        let scope = Scope::start();
        scope.set_skew_ms(-300);
        sleep(Duration::from_millis(50)).await;
        assert_eq!(Clock::system().wall_ms(), 1_050);
        assert_eq!(scope.spawn(async { Clock::system().wall_ms() }).await.unwrap(), 750);
    }

    #[tokio::test(start_paused = true)]
    async fn equal_seeds_give_equal_random_sequences() {
        let draw = || (0..5).map(|_| random_u64()).collect::<Vec<_>>();
        let first = {
            let _entered = enter(SETTINGS);
            draw()
        };
        let again = enter(SETTINGS);
        assert_eq!(draw(), first);
        assert_eq!(spawn_blocking(|| 5).await.unwrap(), 5);
        drop(again);
        assert!(!active());
        assert_ne!(draw(), first);
    }
}
