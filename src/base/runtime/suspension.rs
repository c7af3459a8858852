//! Measures for how long the machine was suspended since this process first read the time.
//!
//! The monotonic clock of Linux stops during a suspension, while the other nodes continue to acknowledge writes. An age
//! by that clock would be too small. So [`Clock::now`](super::Clock::now) adds the suspended time, which is the growth
//! of the difference between the boot-time clock and the monotonic clock. Timers subtract it again.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use rustix::time::{ClockId, clock_gettime};

use super::simulation;

/// The clocks are compared again once the boot-time clock has advanced this far. Every suspension takes longer.
const COMPARE_EVERY_US: i64 = 1_000;

#[cfg(target_os = "linux")]
const BOOT_TIME: ClockId = ClockId::Boottime;
#[cfg(not(target_os = "linux"))]
const BOOT_TIME: ClockId = ClockId::Monotonic;

/// The time for which the machine was suspended. It only grows.
pub(super) fn suspended() -> Duration {
    // The order of the readings here and below ensures that a delay between them never counts as a suspension.
    static MACHINE: LazyLock<Suspensions> =
        LazyLock::new(|| Suspensions::new(read_us(ClockId::Monotonic), read_us(BOOT_TIME)));
    if simulation::active() {
        return Duration::ZERO;
    }
    MACHINE.total(read_us(BOOT_TIME), || read_us(ClockId::Monotonic))
}

fn read_us(clock: ClockId) -> i64 {
    let now = clock_gettime(clock);
    now.tv_sec.saturating_mul(1_000_000).saturating_add(now.tv_nsec / 1_000)
}

struct Suspensions {
    /// The difference between the clocks at the start.
    initial_us: i64,
    /// The boot time of the last comparison.
    compared_us: AtomicI64,
    total_us: AtomicI64,
}

impl Suspensions {
    fn new(monotonic_us: i64, boot_us: i64) -> Suspensions {
        Suspensions { initial_us: boot_us - monotonic_us, compared_us: boot_us.into(), total_us: 0.into() }
    }

    fn total(&self, boot_us: i64, monotonic_us: impl FnOnce() -> i64) -> Duration {
        if boot_us - self.compared_us.load(Ordering::Acquire) >= COMPARE_EVERY_US {
            self.total_us.fetch_max(boot_us - monotonic_us() - self.initial_us, Ordering::Relaxed);
            self.compared_us.store(boot_us, Ordering::Release);
        }
        // Whole milliseconds hide the rounding of the readings.
        Duration::from_millis(self.total_us.load(Ordering::Relaxed).unsigned_abs() / 1_000)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_reading_after_a_suspension_includes_it_and_a_delay_is_none() {
        const SECOND: i64 = 1_000_000;
        let suspensions = Suspensions::new(10 * SECOND, 500 * SECOND);
        for (monotonic, boot, expected) in [(20, 510, 0), (31, 520, 0), (31, 581, 60), (45, 590, 60), (50, 607, 67)] {
            assert_eq!(suspensions.total(boot * SECOND, || monotonic * SECOND), Duration::from_secs(expected));
        }
    }
}
