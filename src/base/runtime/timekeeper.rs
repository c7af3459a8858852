//! Wall time that continues steadily when the machine's wall clock is set to another time.
//!
//! Versions are stamped with wall time. A timestamp that is hours ahead cannot be undone, because the timestamps of a
//! shard never go back. So a node does not trust every time that its machine shows. *The node's time*, which it stamps
//! versions with, continues from the last trusted time with a steady clock that cannot be set. The node uses the
//! machine's wall clock only while this clock differs from the node's time by at most [`FOLLOWED_MS`]. This module
//! cannot know which time is right after a jump; `membership::clocks` asks the other members and calls
//! [`Timekeeper::set_lead`].

use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU8, Ordering};

use super::planted::{self, Bug};
use super::simulation;
use crate::types::TimeTrust;

/// The node uses the machine's wall clock while this clock differs from the node's time by at most this many
/// milliseconds. Differences this small are normal clock corrections.
const FOLLOWED_MS: u64 = 500;

/// The time of one node. The *lead* of a wall clock is the number of milliseconds by which it is ahead of the machine's
/// steady clock. For a correct clock, this number is constant.
#[derive(Debug)]
pub struct Timekeeper {
    lead: AtomicI64,
    disputed: AtomicBool,
    trust: AtomicU8,
}

impl Timekeeper {
    /// Starts with the time of the machine's wall clock.
    pub(super) fn new(machine_ms: u64) -> Timekeeper {
        let trust = AtomicU8::new(TimeTrust::Trusted as u8);
        Timekeeper { lead: AtomicI64::new(lead_of(machine_ms)), disputed: AtomicBool::new(false), trust }
    }

    /// The node's time now. `machine_ms` is the time of the machine's wall clock.
    pub(super) fn wall_ms(&self, machine_ms: u64) -> u64 {
        let kept = steady_ms().saturating_add(self.lead()).max(0).unsigned_abs();
        let follows = machine_ms.abs_diff(kept) <= FOLLOWED_MS || planted::is(Bug::ClockFollowedAnywhere);
        if follows { machine_ms } else { kept }
    }

    /// The number of milliseconds by which the node's time is ahead of the steady clock.
    pub fn lead(&self) -> i64 {
        self.lead.load(Ordering::Relaxed)
    }

    /// Sets the node's time, given in milliseconds ahead of the steady clock.
    pub fn set_lead(&self, lead: i64) {
        self.lead.store(lead, Ordering::Relaxed);
    }

    /// Whether the machine clocks of most members agree on a time that differs from this node's time, and the node has
    /// not adopted that time yet.
    pub fn is_disputed(&self) -> bool {
        self.disputed.load(Ordering::Relaxed)
    }

    /// Sets the value of [`Timekeeper::is_disputed`].
    pub fn set_disputed(&self, disputed: bool) {
        self.disputed.store(disputed, Ordering::Relaxed);
    }

    /// How far the node may rely on its time. A time that is read after this call is not older than the verdict.
    pub(super) fn trust(&self) -> TimeTrust {
        [TimeTrust::Trusted, TimeTrust::Unchecked, TimeTrust::Contested]
            [usize::from(self.trust.load(Ordering::Acquire))]
    }

    /// Records how far the node may rely on its time. Call [`Timekeeper::set_lead`] first.
    #[doc(hidden)]
    pub fn set_trust(&self, trust: TimeTrust) {
        self.trust.store(trust as u8, Ordering::Release);
    }
}

/// The number of milliseconds by which a clock that shows `wall_ms` now is ahead of the steady clock.
pub fn lead_of(wall_ms: u64) -> i64 {
    i64::try_from(wall_ms).unwrap_or(i64::MAX).saturating_sub(steady_ms())
}

/// The time of a clock that cannot be set, in milliseconds. This clock also advances while the machine is suspended,
/// like the wall clock. So after a suspension, the wall clock does not seem to have jumped.
fn steady_ms() -> i64 {
    if simulation::active() {
        return simulation::steady_ms();
    }
    machine_steady_ms()
}

#[cfg(target_os = "linux")]
fn machine_steady_ms() -> i64 {
    let now = rustix::time::clock_gettime(rustix::time::ClockId::Boottime);
    now.tv_sec.saturating_mul(1_000).saturating_add(now.tv_nsec / 1_000_000)
}

#[cfg(not(target_os = "linux"))]
#[allow(clippy::disallowed_methods)]
fn machine_steady_ms() -> i64 {
    static BEGAN: std::sync::OnceLock<std::time::Instant> = std::sync::OnceLock::new();
    i64::try_from(BEGAN.get_or_init(std::time::Instant::now).elapsed().as_millis()).unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use crate::runtime::simulation::{Scope, Settings, enter};
    use crate::runtime::{Clock, sleep};

    const HOURS: i64 = 8 * 3_600_000;

    #[tokio::test(start_paused = true)]
    async fn wall_time_stays_steady_when_the_machine_clock_jumps() {
        let _entered = enter(Settings { seed: 1, wall_ms: 1_000_000_000, put_off_per_mille: 0 });
        let scope = Scope::start();
        let steady = scope.spawn(async { Clock::steady() }).await.expect("it runs");
        let said = async |steady: &Clock| {
            let clock = steady.clone();
            scope.spawn(async move { (clock.wall_ms(), clock.machine_ms()) }).await.expect("it runs")
        };
        for hours in [HOURS, -HOURS] {
            let (before, _) = said(&steady).await;
            scope.set_skew_ms(hours);
            sleep(Duration::from_secs(10)).await;
            let (kept, machine) = said(&steady).await;
            assert_eq!(kept, before + 10_000);
            assert_eq!(machine, kept.saturating_add_signed(hours));
            scope.set_skew_ms(0);
        }
        // The node's time follows small corrections of the machine's clock.
        scope.set_skew_ms(-300);
        let (kept, machine) = said(&steady).await;
        assert_eq!(kept, machine);
        // The node's time follows a jump only after `membership::clocks` has confirmed the new time with the other
        // members.
        scope.set_skew_ms(HOURS);
        let keeper = steady.keeper().expect("a steady clock has one");
        keeper.set_lead(keeper.lead() + HOURS);
        let (kept, machine) = said(&steady).await;
        assert_eq!(kept, machine);
    }
}
