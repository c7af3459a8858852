//! Throttles view maintenance under client load.
//!
//! Client requests have priority. A page is a burst of work for the nodes that hold the view's shards: it is projected,
//! proposed, written and applied as a whole, and client requests wait meanwhile. So a worker that lags behind a busy
//! source reads smaller pages, and pauses after each full one.
//!
//! - The pause grows with the request rate, but it is limited: the worker must apply changes faster than clients write
//!   them, or it would never catch up.
//! - The initial state of a source does not grow while it is copied. So pauses may be longer during the copy. The
//!   worker also pauses if its pages are slow because the machine is overloaded.
//! - A worker that has almost caught up keeps large pages. They cost less per change. With small pages, the worker
//!   could fall behind under many writes.
//! - On a busy machine every page takes some time, however small it is. So small pages can be too slow to catch up. In
//!   that case the pages grow until they are fast enough.
//!
//! A worker that has caught up also waits a short time between two pages, so that changes collect: a page with one
//! change costs the nodes as much as a page with twenty. The wait ends early if a reader waits for the changes. Under
//! many writes, a page has effects on every range of the view. So the wait then grows with the number of ranges.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::runtime::Instant;
use trivet_base::types::{Position, Timestamp};
use trivet_storage::budget::CHANGES;
use trivet_storage::changes::PageLimits;

use super::meter::{LoadCounts, LoadMeter, LoadRates};

/// The page limits before any reduction for client load or the memory budget.
const LARGE: PageLimits = PageLimits { changes_max: 2_000, bytes_max: 512 << 10 };
/// Page-size divisor for a worker that lags behind a busy source, as long as the worker can catch up with such small
/// pages.
const LAGGING_DIVISOR: usize = 8;
/// A page is fast if it takes less than this fraction of the time that [`APPLY_RATE_MIN`] allows. After a fast page,
/// the next pages become smaller again, because the worker can catch up with smaller ones.
const FAST_PAGE_PART: f64 = 0.25;
/// A worker lags if the newest version of the source is at least this much later than its position.
const BEHIND: Duration = Duration::from_millis(500);
/// A source shard is busy if it gets more client requests per second than this.
const BUSY_PER_SECOND: f64 = 50.0;
/// Sets the length of the pause after a full page of a busy source: the time that the page took, times the requests per
/// second, divided by this number.
const PAUSE_PER_SECOND: f64 = 8.0;
/// A pause is at most this many times as long as its page took.
const PAUSE_FACTOR_MAX: f64 = 60.0;
/// Longest pause.
const PAUSE_MAX: Duration = Duration::from_secs(2);
/// Pauses are limited, so that changes are applied at least this many times as fast as clients write keys.
const APPLY_RATE_MIN: f64 = 1.5;
/// Like [`APPLY_RATE_MIN`], for copying the initial state. But a pause may always be as long as its page took, even if
/// that makes the copy slower than this.
const COPY_RATE_MIN: f64 = 0.75;
/// Time between two pages of a worker that has caught up with a busy source, so that changes collect.
const BATCH_INTERVAL: Duration = Duration::from_millis(50);
/// A source shard is flooded if clients write more keys per second than this. Its worker then collects larger pages.
const FLOODED_PER_SECOND: f64 = 100.0;
/// Time between two pages of a flooded source, for each range of the view.
const FLOODED_RANGE_INTERVAL: Duration = Duration::from_millis(30);
/// Longest time between two pages of a flooded source. It is well below [`BEHIND`].
const FLOODED_INTERVAL_MAX: Duration = Duration::from_millis(250);

/// The memory budget does not shrink a page below this many bytes.
const PAGE_BYTES_MIN: usize = 16 << 10;
/// A page is in memory about this many times on its way: as changes or effects, and as a log entry.
const PAGE_COPIES: usize = 2;

/// The number of workers in this process.
static WORKERS: AtomicUsize = AtomicUsize::new(0);

/// The throttle of one worker.
pub(super) struct Throttle(Mutex<ThrottleState>);

/// The throttle's state between pages.
struct ThrottleState {
    meter: LoadMeter,
    /// Current page-size divisor for a lagging worker: 1 to [`LAGGING_DIVISOR`].
    smaller: usize,
}

/// What the throttle has decided for the next page, and the load on which the pause after it depends.
#[derive(Clone, Copy)]
pub(super) struct PageSettings {
    /// Size limits of the page.
    pub limits: PageLimits,
    /// The newest version of the source before the page.
    newest: Timestamp,
    /// The load of the source, if it is busy.
    busy: Option<LoadRates>,
    /// Whether the page belongs to the initial state of the source.
    whole: bool,
}

impl Drop for Throttle {
    fn drop(&mut self) {
        WORKERS.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Throttle {
    /// Starts to measure the load of the source. `load` is the load counted so far.
    pub fn new(now: Instant, load: LoadCounts) -> Throttle {
        WORKERS.fetch_add(1, Ordering::Relaxed);
        Throttle(Mutex::new(ThrottleState { meter: LoadMeter::new(now, load), smaller: LAGGING_DIVISOR }))
    }

    /// Returns the settings for the page after `position`. `load` is the load counted so far, `newest` the source's
    /// newest version.
    pub fn page_settings(
        &self,
        now: Instant,
        load: LoadCounts,
        position: &Position,
        newest: Timestamp,
    ) -> PageSettings {
        let mut pace = self.0.lock();
        let busy = Some(pace.meter.rates(now, || load)).filter(|rates| rates.requests > BUSY_PER_SECOND);
        let late = lags(position.after, newest);
        let whole = position.after == Timestamp::ZERO;

        let limits = match (busy.is_some() && late, whole) {
            (false, _) => LARGE,
            (true, true) => smaller(LAGGING_DIVISOR),
            (true, false) => smaller(pace.smaller),
        };
        let limits = within_budget(limits, CHANGES.limit(), WORKERS.load(Ordering::Relaxed));
        PageSettings { limits, newest, busy, whole }
    }

    /// Returns how long to pause after a full page with this many changes, which took this long. Also adapts the size
    /// of the next pages.
    pub fn pause(&self, page_settings: &PageSettings, changes: usize, took: Duration) -> Duration {
        let Some(LoadRates { requests, written }) = page_settings.busy else { return Duration::ZERO };

        let took = took.as_secs_f64();
        let pause = took * (requests / PAUSE_PER_SECOND).min(PAUSE_FACTOR_MAX);
        let times = if page_settings.whole { COPY_RATE_MIN } else { APPLY_RATE_MIN };
        // The time that the minimum rate allows for the page; infinite if clients write nothing.
        let in_time = changes as f64 / (times * written);

        if !page_settings.whole {
            let smaller = &mut self.0.lock().smaller;
            *smaller = match took {
                took if took > in_time => (*smaller / 2).max(1),
                took if took < in_time * FAST_PAGE_PART => (*smaller * 2).min(LAGGING_DIVISOR),
                _ => *smaller,
            };
        }

        let least = if page_settings.whole { took } else { 0.0 };
        Duration::from_secs_f64(pause.min((in_time - took).max(least)).min(PAUSE_MAX.as_secs_f64()))
    }
}

fn lags(position: Timestamp, newest: Timestamp) -> bool {
    Duration::from_millis(newest.millis().saturating_sub(position.millis())) >= BEHIND
}

/// The limits of a page with `1 / times` of the changes of the largest page. The limit in bytes is divided by only half
/// of `times`, because each change also contains the version that it replaced.
fn smaller(times: usize) -> PageLimits {
    assert!((1..=LAGGING_DIVISOR).contains(&times), "the page-size divisor {times} is not 1 to {LAGGING_DIVISOR}");
    PageLimits { changes_max: LARGE.changes_max / times, bytes_max: LARGE.bytes_max / times.div_ceil(2) }
}

/// Shrinks a page, so that one page of each worker fits into `memory` bytes.
fn within_budget(limits: PageLimits, memory: usize, workers: usize) -> PageLimits {
    let part = memory / PAGE_COPIES / workers.max(1);
    PageLimits { bytes_max: limits.bytes_max.min(part.max(PAGE_BYTES_MIN)), ..limits }
}

impl PageSettings {
    /// Whether the worker still lags after a page that ends with this version. It then takes its whole pause, even if a
    /// reader waits: the next one or two pages would not contain all the changes that the reader needs.
    ///
    /// The start of the page does not tell. It is also old if the source was only idle, or has stalled.
    pub fn lags_after(&self, page_end: Timestamp) -> bool {
        lags(page_end, self.newest)
    }

    /// Returns the time until which a worker that has caught up waits, so that changes collect. A waiting reader ends
    /// this wait early. `last` is the time at which the worker read its last page. The page goes to this many `ranges`
    /// of the view.
    pub fn gathers_until(&self, last: Instant, ranges: usize) -> Instant {
        match self.busy {
            None => last,
            Some(rates) if rates.written > FLOODED_PER_SECOND => {
                let interval = FLOODED_RANGE_INTERVAL.saturating_mul(u32::try_from(ranges).unwrap_or(u32::MAX));
                last + interval.clamp(BATCH_INTERVAL, FLOODED_INTERVAL_MAX)
            }
            Some(_) => last + BATCH_INTERVAL,
        }
    }

    /// Whether the page has reached a limit, so that more changes follow. A page ends before the document that would
    /// exceed the limit in bytes. So a page counts as full if it reaches half of that limit.
    pub fn is_full(&self, changes: usize, bytes: usize) -> bool {
        changes >= self.limits.changes_max || bytes >= self.limits.bytes_max / 2
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    const NEWEST: Timestamp = Timestamp(1 << 40);

    /// A throttle after one second with this load, and the settings for a worker with this lag. If `late_ms` is `None`,
    /// the worker is copying the initial state.
    fn pace_of(requests: u64, written: u64, late_ms: Option<u64>) -> (Throttle, PageSettings) {
        let began = Clock::system().now();
        let pace = Throttle::new(began, LoadCounts { requests: 7, written: 9 });
        let load = LoadCounts { requests: 7 + requests, written: 9 + written };
        let page_settings = pace.page_settings(began + Duration::from_secs(1), load, &position(late_ms), NEWEST);
        (pace, page_settings)
    }

    fn position(late_ms: Option<u64>) -> Position {
        let late = |late_ms| Position::after(Timestamp::from_millis(NEWEST.millis() - late_ms));
        late_ms.map_or(Position::BEGINNING, late)
    }

    /// The settings for a worker with this lag while clients only read.
    fn page_settings(requests: u64, late_ms: u64) -> PageSettings {
        pace_of(requests, 0, Some(late_ms)).1
    }

    /// The pause after a page, in milliseconds.
    fn pause((pace, page_settings): &(Throttle, PageSettings), changes: usize, took_ms: u64) -> u128 {
        pace.pause(page_settings, changes, Duration::from_millis(took_ms)).as_millis()
    }

    #[test]
    fn a_lagging_view_worker_reads_small_pages_and_pauses_under_client_load() {
        for late_ms in [Some(10_000), None] {
            let gentle = pace_of(80, 0, late_ms);
            assert_eq!(gentle.1.limits, smaller(LAGGING_DIVISOR));
            assert_eq!(pause(&gentle, 1_000_000, 10), 100);
            assert_eq!(pause(&gentle, 1_000_000, 60_000), PAUSE_MAX.as_millis());
        }
        // A pause is limited, however many requests there are.
        assert_eq!(pause(&pace_of(100_000, 0, Some(10_000)), 10_000_000, 10), 600);
        // A page is full when it reaches the limits of a small page.
        let gentle = page_settings(80, 10_000);
        let PageLimits { changes_max, bytes_max } = smaller(LAGGING_DIVISOR);
        assert!(changes_max < LARGE.changes_max && bytes_max < LARGE.bytes_max);
        assert!(gentle.is_full(changes_max, 0) && gentle.is_full(1, bytes_max));
        assert!(!gentle.is_full(changes_max - 1, 0));
    }

    #[test]
    fn a_burst_after_an_idle_time_is_no_lag() {
        let after_idle_time = page_settings(1_000, 10_000);
        assert!(!after_idle_time.lags_after(position(Some(499)).after));
        assert!(after_idle_time.lags_after(position(Some(500)).after));
    }

    #[test]
    fn a_throttled_view_worker_still_applies_changes_faster_than_clients_write() {
        for (written, changes, took_ms) in [(60, 20, 5), (1_000, 250, 10), (1_000, 250, 200), (20_000, 250, 10)] {
            let all = took_ms as u128 + pause(&pace_of(1_000, written, Some(10_000)), changes, took_ms);
            let meanwhile = all as f64 * written as f64 / 1_000.0;
            // Pages that are too slow leave no time for a pause.
            assert!(
                all == took_ms as u128 || changes as f64 >= 1.49 * meanwhile,
                "{written} {changes} {took_ms}: {all}"
            );
        }
        assert_eq!(pause(&pace_of(1_000, 1_000, Some(10_000)), 240, 10), 150);
        assert_eq!(pause(&pace_of(1_000, 20_000, Some(10_000)), 240, 10), 0);
        // Written keys count, even if few requests write them.
        assert_eq!(pause(&pace_of(100, 20_000, Some(10_000)), 240, 10), 0);
    }

    #[test]
    fn a_view_worker_reads_larger_pages_while_it_is_too_slow_to_catch_up() {
        let began = Clock::system().now();
        let (pace, mut page_settings) = pace_of(1_000, 1_000, Some(10_000));
        let mut sizes = Vec::new();
        // Each page takes 300 ms, whatever its size. Clients write 300 keys meanwhile, so a page must have 450 changes.
        for _ in 0..4 {
            sizes.push(page_settings.limits.changes_max);
            pace.pause(&page_settings, page_settings.limits.changes_max, Duration::from_millis(300));
            page_settings = pace.page_settings(began, LoadCounts::default(), &position(Some(10_000)), NEWEST);
        }
        assert_eq!(sizes, [8, 4, 4, 4].map(|smaller| LARGE.changes_max / smaller));
        // The machine is fast again.
        pace.pause(&page_settings, page_settings.limits.changes_max, Duration::from_millis(20));
        page_settings = pace.page_settings(began, LoadCounts::default(), &position(Some(10_000)), NEWEST);
        assert_eq!(page_settings.limits, smaller(LAGGING_DIVISOR));
    }

    #[test]
    fn a_view_worker_may_pause_longer_while_it_copies_the_initial_state() {
        // Three rows are copied for every four keys written.
        assert_eq!(pause(&pace_of(1_000, 1_000, None), 240, 20), 300);
        // Pauses take at most half of the time, however slow the pages are. The pages stay small.
        let slow = pace_of(1_000, 1_000, None);
        assert_eq!(pause(&slow, 240, 200), 200);
        assert_eq!(slow.0.0.lock().smaller, LAGGING_DIVISOR);
        assert_eq!(pause(&pace_of(1_000, 20_000, None), 240, 10), 10);
    }

    #[test]
    fn a_view_worker_collects_changes_in_batches_under_client_load() {
        let last = Clock::system().now();
        assert_eq!(page_settings(1_000, 10).gathers_until(last, 8), last + BATCH_INTERVAL);
        assert_eq!(page_settings(3, 10).gathers_until(last, 8), last);
    }

    #[test]
    fn a_view_worker_collects_changes_longer_for_many_ranges_under_many_writes() {
        let last = Clock::system().now();
        let waits = |written, ranges| pace_of(1_000, written, Some(10)).1.gathers_until(last, ranges) - last;
        assert_eq!([1, 4, 8, 512].map(|ranges| waits(1_000, ranges).as_millis()), [50, 120, 240, 250]);
        assert_eq!(waits(80, 8), BATCH_INTERVAL);
        assert_eq!(waits(150, 4).as_millis(), 120);
    }

    #[test]
    fn a_view_worker_with_a_small_lag_reads_large_pages() {
        let nearly = pace_of(1_000, 0, Some(499));
        assert_eq!(nearly.1.limits, LARGE);
        assert!(pause(&nearly, 2_000, 10) > 0);
    }

    #[test]
    fn view_maintenance_is_not_throttled_without_client_load() {
        let alone = pace_of(3, 0, Some(10_000));
        assert_eq!(alone.1.limits, LARGE);
        assert_eq!(pause(&alone, 2_000, 1_000), 0);
    }

    #[test]
    fn the_pages_of_many_workers_shrink_to_the_memory_budget() {
        let sizes = [8, 512, 100_000].map(|workers| within_budget(LARGE, 64 << 20, workers).bytes_max);
        assert_eq!(sizes, [LARGE.bytes_max, 64 << 10, PAGE_BYTES_MIN]);
    }
}
