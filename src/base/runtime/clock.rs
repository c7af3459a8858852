//! The clocks of a node, as a value that tests can replace.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use tokio::time::Instant;

use super::simulation;
use super::timekeeper::Timekeeper;

/// A source of monotonic and wall time. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct Clock {
    manual: Option<Arc<ManualClock>>,
    keeper: Option<Arc<Timekeeper>>,
}

/// A wall clock whose time a test sets. Monotonic time still comes from tokio, where tests can pause it.
#[derive(Debug, Default)]
pub struct ManualClock {
    wall_ms: AtomicU64,
}

impl ManualClock {
    /// Sets the wall clock, in milliseconds since 1970. It may go backwards, like any wall clock.
    pub fn set_wall_ms(&self, millis: u64) {
        self.wall_ms.store(millis, Ordering::Relaxed);
    }
}

impl Clock {
    /// The machine's clocks.
    pub fn system() -> Clock {
        Clock::default()
    }

    /// A clock whose wall time the test sets.
    pub fn manual(wall_ms: u64) -> (Clock, Arc<ManualClock>) {
        let manual = Arc::new(ManualClock::default());
        manual.set_wall_ms(wall_ms);
        (Clock { manual: Some(manual.clone()), keeper: None }, manual)
    }

    /// Like [`Clock::system`], but the wall time continues steadily if the machine's wall clock is set to another time.
    /// All clones share the [`Timekeeper`].
    pub fn steady() -> Clock {
        let clock = Clock::system();
        let keeper = Timekeeper::new(clock.machine_ms());
        Clock { keeper: Some(Arc::new(keeper)), ..clock }
    }

    /// The timekeeper of a [`steady`](Clock::steady) clock.
    pub fn keeper(&self) -> Option<&Arc<Timekeeper>> {
        self.keeper.as_ref()
    }

    /// Monotonic time: for ages, deadlines and timers.
    #[allow(clippy::disallowed_methods)]
    pub fn now(&self) -> Instant {
        Instant::now()
    }

    /// Wall time in milliseconds since 1970. Use it to stamp versions, but never rely on it for correctness.
    pub fn wall_ms(&self) -> u64 {
        let machine_ms = self.machine_ms();
        self.keeper.as_ref().map_or(machine_ms, |keeper| keeper.wall_ms(machine_ms))
    }

    /// The machine's wall clock, uncorrected. Use it only to check that clock, and [`Clock::wall_ms`] for everything
    /// else.
    pub fn machine_ms(&self) -> u64 {
        u64::try_from(self.machine_time().as_millis()).unwrap_or(u64::MAX)
    }

    /// The machine's wall clock in microseconds. Spans use it, because other programs stamp theirs with this clock.
    pub fn machine_us(&self) -> u64 {
        u64::try_from(self.machine_time().as_micros()).unwrap_or(u64::MAX)
    }

    #[allow(clippy::disallowed_methods)]
    fn machine_time(&self) -> Duration {
        match &self.manual {
            Some(manual) => Duration::from_millis(manual.wall_ms.load(Ordering::Relaxed)),
            None if simulation::active() => Duration::from_millis(simulation::wall_ms()),
            None => SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or(Duration::ZERO),
        }
    }
}
