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

use super::meter::{LoadCounts, LoadMeter};

/// Rows read at once at full speed.
const PAGE_ROWS: usize = 1_000;
/// Rows read at once by a comparison that pauses between pages. Small pages compete with requests for the processor
/// only briefly.
const GENTLE_PAGE_ROWS: usize = 200;
/// Longest pause between two pages.
const PAUSE_MAX: Duration = Duration::from_secs(5);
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
    client_priority: Option<ClientPriority>,
}

/// How a comparison gives way to clients.
struct ClientPriority {
    meter: LoadMeter,
    /// Remaining time at full speed at the start.
    at_first: Duration,
    /// From this time on, the comparison runs at full speed.
    hurry_from: Instant,
}

impl TimeShare {
    /// Allows all of the thread's time, for a comparison whose caller waits.
    pub fn unlimited(clock: &Clock) -> TimeShare {
        let now = clock.now();
        TimeShare { clock: clock.clone(), page_began: now, began: now, percent: 100, client_priority: None }
    }

    /// Allows all of the thread's time, but only a small share while these replicas get many client requests.
    pub fn beside_clients(clock: &Clock, replicas: &Registry) -> TimeShare {
        let now = clock.now();
        let hurry_from = now + GENTLE_MAX;
        let client_priority =
            ClientPriority { meter: LoadMeter::new(now, LoadCounts::of_all(replicas)), at_first: AT_FIRST, hurry_from };
        TimeShare { client_priority: Some(client_priority), ..TimeShare::unlimited(clock) }
    }

    /// Allows this percentage of the thread's time.
    pub fn background(clock: &Clock, percent: u32) -> TimeShare {
        TimeShare { percent: percent.clamp(1, 100), ..TimeShare::unlimited(clock) }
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
    pub async fn pause(&mut self, replicas: &Registry) {
        let now = self.clock.now();
        let took = now - self.page_began;
        if let Some(client_priority) = &mut self.client_priority {
            self.percent = client_priority.percent(now, took, || LoadCounts::of_all(replicas));
        }

        let pause = pause_after(took, self.percent);
        if pause.is_zero() {
            // Several pages may need no wait at all, so let other tasks run.
            yield_now().await;
        } else {
            sleep(pause).await;
        }

        self.page_began = self.clock.now();
    }
}

impl ClientPriority {
    /// Returns the share for the next page, after a page that took this long.
    fn percent(&mut self, now: Instant, took: Duration, load: impl FnOnce() -> LoadCounts) -> u32 {
        if self.at_first > Duration::ZERO || now >= self.hurry_from {
            self.at_first = self.at_first.saturating_sub(took);
            return 100;
        }
        if self.meter.rates(now, load).requests > BUSY_PER_SECOND { BESIDE_CLIENTS } else { 100 }
    }
}

/// The pause after a page that took this long.
fn pause_after(took: Duration, percent: u32) -> Duration {
    (took * (100 - percent) / percent).min(PAUSE_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_view_comparison_pauses_in_proportion_to_the_time_of_each_page() {
        let ms = Duration::from_millis;
        assert_eq!(pause_after(ms(10), 100), Duration::ZERO);
        assert_eq!(pause_after(ms(10), 10), ms(90));
        assert_eq!(pause_after(ms(10), 5), ms(190));
        assert_eq!(pause_after(ms(1_000), 1), PAUSE_MAX);
    }

    #[test]
    fn a_view_comparison_yields_to_clients_for_a_limited_time() {
        let began = Clock::system().now();
        let second = Duration::from_secs(1);
        let load = |requests| move || LoadCounts { requests, written: 0 };
        let mut client_priority = ClientPriority {
            meter: LoadMeter::new(began, load(7)()),
            at_first: AT_FIRST,
            hurry_from: began + 10 * second,
        };
        // The first pages run at full speed without counting requests.
        assert_eq!(client_priority.percent(began, AT_FIRST / 2, || unreachable!()), 100);
        assert_eq!(client_priority.percent(began, AT_FIRST / 2, || unreachable!()), 100);
        let page = Duration::from_millis(10);
        // 300 requests in one second, then 100, then 300 again.
        assert_eq!(client_priority.percent(began + second, page, load(307)), BESIDE_CLIENTS);
        assert_eq!(client_priority.percent(began + 2 * second, page, load(407)), 100);
        assert_eq!(client_priority.percent(began + 3 * second, page, load(707)), BESIDE_CLIENTS);
        // A replica was removed, and its requests no longer count.
        assert_eq!(client_priority.percent(began + 4 * second, page, load(0)), 100);
        assert_eq!(client_priority.percent(began + 10 * second, page, load(1_000_000)), 100);
    }
}
