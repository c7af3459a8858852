//! The clocks of a node, as a value that tests can replace.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use tokio::time::Instant;

use super::seen::{SeenVersion, is_near};
use super::simulation;
use super::suspension::suspended;
use super::timekeeper::Timekeeper;
use crate::types::{Error, Reason, Result, TimeTrust, Timestamp};

/// A source of monotonic and wall time. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct Clock {
    manual: Option<Arc<ManualClock>>,
    keeper: Option<Arc<Timekeeper>>,
    seen: Option<Arc<SeenVersion>>,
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
        (Clock { manual: Some(manual.clone()), ..Clock::default() }, manual)
    }

    /// Like [`Clock::system`], but the wall time continues steadily if the machine's wall clock is set to another time.
    /// All clones share the [`Timekeeper`].
    pub fn steady() -> Clock {
        let clock = Clock::system();
        let keeper = Timekeeper::new(clock.machine_ms());
        Clock { keeper: Some(Arc::new(keeper)), ..clock }.with_seen_versions()
    }

    /// The same clock, but it and its clones remember the newest version that they [observe](Clock::observe).
    pub fn with_seen_versions(self) -> Clock {
        Clock { seen: Some(self.seen.unwrap_or_default()), ..self }
    }

    /// Notes a version that the owner of this clock has seen.
    pub fn observe(&self, version: Timestamp) {
        let Some(seen) = self.seen.as_ref().filter(|seen| version > seen.newest()) else { return };
        // A client has no timekeeper, and its wall time may be wrong. So only nodes judge a version.
        if self.keeper.is_none() || self.is_near(version) {
            seen.note(version);
        }
    }

    /// The newest observed or stamped version; zero if there is none.
    pub fn newest_seen(&self) -> Timestamp {
        self.seen.as_ref().map_or(Timestamp::ZERO, |seen| seen.newest())
    }

    /// Whether a version is at most [`SEEN_AHEAD_MAX_MS`](super::SEEN_AHEAD_MAX_MS) ahead of the wall time.
    pub fn is_near(&self, version: Timestamp) -> bool {
        is_near(version, self.wall_ms())
    }

    /// The present as a version: not before the wall time, and later than [`Clock::newest_seen`].
    pub fn stamp(&self) -> Timestamp {
        let wall_ms = self.wall_ms();
        self.seen.as_ref().map_or(Timestamp::from_millis(wall_ms), |seen| seen.next(wall_ms))
    }

    /// The timekeeper of a [`steady`](Clock::steady) clock.
    pub fn keeper(&self) -> Option<&Arc<Timekeeper>> {
        self.keeper.as_ref()
    }

    /// How far the owner of this clock may rely on its wall time. Only a node can doubt it.
    #[doc(hidden)]
    pub fn trust(&self) -> TimeTrust {
        self.keeper.as_ref().map_or(TimeTrust::Trusted, |keeper| keeper.trust())
    }

    /// Refuses a step that depends on the wall time and cannot be undone, while that time is contested.
    #[doc(hidden)]
    pub fn check_uncontested(&self) -> Result<()> {
        if self.trust() != TimeTrust::Contested {
            return Ok(());
        }
        let text = "the clocks of the running nodes differ, and no majority says which is right, so nothing is written and \
                    nothing expires: correct the wrong clock, or start the other nodes";
        Err(Error::new(Reason::NotReady, text))
    }

    /// Monotonic time: for ages, deadlines and timers. It includes suspensions of the machine.
    #[allow(clippy::disallowed_methods)]
    pub fn now(&self) -> Instant {
        Instant::now() + suspended()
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
