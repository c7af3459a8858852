//! Limits the share of a thread's time that a comparison of a view with its sources uses.
//!
//! - A requested comparison uses all of the thread's time, because its caller waits.
//! - An automatic comparison always uses a small share.
//! - The comparison of a view that was just built is in between: it should end soon, and clients of this node should
//!   not notice it. It uses a small share while the node gets many client requests, and all of the time otherwise. At
//!   the start it always runs at full speed for a short time ([`AT_FIRST`]), which is enough for a view with few rows
//!   or with sources that are still empty. After [`GENTLE_MAX`], it runs at full speed again, so that a large view does
//!   not stay unready for hours.
//!
//! A comparison pauses in proportion to the time that each page took, so a busy machine slows it down further.

use std::time::Duration;

use trivet_base::runtime::{Clock, Instant, sleep, yield_now};
use trivet_shard::Registry;

use super::meter::{Asked, Meter};

/// Rows read at once at full speed.
const PAGE_ROWS: usize = 1_000;
/// Rows read at once by a comparison that pauses between pages. Small pages compete with requests for the processor
/// only briefly.
const GENTLE_PAGE_ROWS: usize = 200;
/// Longest pause between two pages.
const REST_MAX: Duration = Duration::from_secs(5);
/// A node is busy if it gets more client requests per second than this. Pages that other nodes read here for their
/// comparisons are counted too, but there are fewer of them.
const BUSY_PER_SECOND: f64 = 200.0;
/// Share of a thread's time while the node is busy, in percent.
const BESIDE_CLIENTS: u32 = 10;
/// How long a comparison runs at full speed at the start. This is too short for clients to notice.
const AT_FIRST: Duration = Duration::from_millis(250);
/// How long client load may throttle the comparison of a new view.
const GENTLE_MAX: Duration = Duration::from_secs(300);

/// Limits the time of one comparison.
pub(super) struct TimeShare {
    clock: Clock,
    page_began: Instant,
    began: Instant,
    /// Percentage of the time in which the comparison works. It pauses for the rest of the time.
    percent: u32,
    beside: Option<Beside>,
}

/// How a comparison gives way to clients.
struct Beside {
    meter: Meter,
    /// Remaining time at full speed at the start.
    at_first: Duration,
    /// From this time on, the comparison runs at full speed.
    hurry_from: Instant,
}

impl TimeShare {
    /// Allows all of the thread's time, for a comparison whose caller waits.
    pub fn asked(clock: &Clock) -> TimeShare {
        let now = clock.now();
        TimeShare { clock: clock.clone(), page_began: now, began: now, percent: 100, beside: None }
    }

    /// Allows all of the thread's time, but only a small share while these replicas get many client requests.
    pub fn beside_clients(clock: &Clock, replicas: &Registry) -> TimeShare {
        let now = clock.now();
        let hurry_from = now + GENTLE_MAX;
        let beside = Beside { meter: Meter::new(now, Asked::of_all(replicas)), at_first: AT_FIRST, hurry_from };
        TimeShare { beside: Some(beside), ..TimeShare::asked(clock) }
    }

    /// Allows this percentage of the thread's time.
    pub fn background(clock: &Clock, percent: u32) -> TimeShare {
        TimeShare { percent: percent.clamp(1, 100), ..TimeShare::asked(clock) }
    }

    /// Maximum number of rows to read at once.
    pub fn page_rows(&self) -> usize {
        if self.percent < 100 { GENTLE_PAGE_ROWS } else { PAGE_ROWS }
    }

    /// The time since the comparison began.
    pub fn elapsed(&self) -> Duration {
        self.clock.now() - self.began
    }

    /// Pauses after a page.
    pub async fn rest(&mut self, replicas: &Registry) {
        let now = self.clock.now();
        let took = now - self.page_began;
        if let Some(beside) = &mut self.beside {
            self.percent = beside.percent(now, took, || Asked::of_all(replicas));
        }

        let rest = rest_after(took, self.percent);
        if rest.is_zero() {
            // Several pages may need no wait at all, so let other tasks run.
            yield_now().await;
        } else {
            sleep(rest).await;
        }

        self.page_began = self.clock.now();
    }
}

impl Beside {
    /// Returns the share for the next page, after a page that took this long.
    fn percent(&mut self, now: Instant, took: Duration, asked: impl FnOnce() -> Asked) -> u32 {
        if self.at_first > Duration::ZERO || now >= self.hurry_from {
            self.at_first = self.at_first.saturating_sub(took);
            return 100;
        }
        if self.meter.rates(now, asked).requests > BUSY_PER_SECOND { BESIDE_CLIENTS } else { 100 }
    }
}

/// The pause after a page that took this long.
fn rest_after(took: Duration, percent: u32) -> Duration {
    (took * (100 - percent) / percent).min(REST_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_view_comparison_pauses_in_proportion_to_the_time_of_each_page() {
        let ms = Duration::from_millis;
        assert_eq!(rest_after(ms(10), 100), Duration::ZERO);
        assert_eq!(rest_after(ms(10), 10), ms(90));
        assert_eq!(rest_after(ms(10), 5), ms(190));
        assert_eq!(rest_after(ms(1_000), 1), REST_MAX);
    }

    #[test]
    fn a_view_comparison_yields_to_clients_for_a_limited_time() {
        let began = Clock::system().now();
        let second = Duration::from_secs(1);
        let asked = |requests| move || Asked { requests, written: 0 };
        let mut beside =
            Beside { meter: Meter::new(began, asked(7)()), at_first: AT_FIRST, hurry_from: began + 10 * second };
        // The first pages run at full speed without counting requests.
        assert_eq!(beside.percent(began, AT_FIRST / 2, || unreachable!()), 100);
        assert_eq!(beside.percent(began, AT_FIRST / 2, || unreachable!()), 100);
        let page = Duration::from_millis(10);
        // 300 requests in one second, then 100, then 300 again.
        assert_eq!(beside.percent(began + second, page, asked(307)), BESIDE_CLIENTS);
        assert_eq!(beside.percent(began + 2 * second, page, asked(407)), 100);
        assert_eq!(beside.percent(began + 3 * second, page, asked(707)), BESIDE_CLIENTS);
        // A replica was removed, and its requests no longer count.
        assert_eq!(beside.percent(began + 4 * second, page, asked(0)), 100);
        assert_eq!(beside.percent(began + 10 * second, page, asked(1_000_000)), 100);
    }
}
