//! Forecasts when a disk will be full, from its free space during the last hours.
//!
//! Free space follows a saw-tooth: writes and running compactions take space, and finished compactions return it. So
//! the history is cut into [`PARTS`], and only the *peak* of each part counts. The growth is the median of the slopes
//! between neighbouring peaks, which ignores a single import or a dropped table. The disk is full when the *dips* reach
//! zero. The last hour gets a forecast of its own once its peaks lie below all older dips, so sudden growth shows
//! early.
//!
//! Out of scope: a cycle that is longer than one part looks like growth while the free space falls.

use std::collections::VecDeque;
use std::time::Duration;

use super::inventory::Forecast;

/// The readings of this time are combined into one span.
const SPAN: Duration = Duration::from_secs(60);
/// A forecast needs an hour of history.
const SPANS_MIN: usize = 60;
/// The history covers six hours.
const SPANS_MAX: usize = 360;
/// Six peaks give five slopes, of which two may be outliers.
const PARTS: usize = 6;

#[derive(Clone, Copy, Debug)]
struct FreeSpaceSpan {
    began: Duration,
    least: u64,
    most: u64,
}

/// The history of the space that a disk has left.
#[derive(Debug, Default)]
pub struct DiskGrowth {
    spans: VecDeque<FreeSpaceSpan>,
    left: Option<u64>,
}

impl DiskGrowth {
    /// Records the bytes that are left. `now` must not go back.
    pub fn record(&mut self, now: Duration, left: u64) {
        self.left = Some(left);
        match self.spans.back_mut().filter(|span| now < span.began + SPAN) {
            Some(span) => {
                span.least = span.least.min(left);
                span.most = span.most.max(left);
            }
            None => self.spans.push_back(FreeSpaceSpan { began: now, least: left, most: left }),
        }

        if self.spans.len() > SPANS_MAX {
            self.spans.pop_front();
        }
    }

    /// The forecast at the time of the last reading.
    pub fn forecast(&self) -> Forecast {
        let count = self.spans.len();
        if self.left == Some(0) {
            return Forecast::FullIn(0);
        } else if count < SPANS_MIN {
            return Forecast::Unknown;
        }

        let older_dip = self.spans.range(..count - SPANS_MIN).map(|span| span.least).min();
        let newest_peak = self.spans.range(count - SPANS_MIN / PARTS..).map(|span| span.most).max();
        let sudden = self.full_in(SPANS_MIN).filter(|_| newest_peak < older_dip);
        self.full_in(count).into_iter().chain(sudden).min().map_or(Forecast::Steady, Forecast::FullIn)
    }

    /// The seconds until the disk is full, if the newest `count` spans show growth.
    fn full_in(&self, count: usize) -> Option<u64> {
        let start = |number: usize| self.spans.len() - count + number * count / PARTS;
        let part = |number: usize| self.spans.range(start(number)..start(number + 1));
        let peaks: Vec<&FreeSpaceSpan> =
            (0..PARTS).filter_map(|number| part(number).max_by_key(|span| span.most)).collect();

        let seconds = |from: &FreeSpaceSpan, to: &FreeSpaceSpan| (to.began - from.began).as_secs_f64();
        let slope = |pair: &[&FreeSpaceSpan]| (pair[0].most as f64 - pair[1].most as f64) / seconds(pair[0], pair[1]);
        let mut slopes: Vec<f64> = peaks.windows(2).map(slope).collect();
        slopes.sort_by(f64::total_cmp);

        // Peaks of random height fall half of the time. So growth needs all slopes but one.
        if slopes[1] <= 0.0 {
            return None;
        }

        let growth = slopes[slopes.len() / 2];
        let last = self.spans.back()?;
        let times = part(PARTS - 1).map(|span| span.least as f64 / growth - seconds(span, last));
        Some(times.fold(f64::MAX, f64::min).max(1.0) as u64)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: u64 = 3_600;
    const DISK: u64 = 200_000_000_000;

    fn after(seconds: u64, left: impl Fn(u64) -> u64) -> Forecast {
        let mut growth = DiskGrowth::default();
        (0..=seconds).step_by(5).for_each(|second| growth.record(Duration::from_secs(second), left(second)));
        assert!(growth.spans.len() <= SPANS_MAX);
        growth.forecast()
    }

    #[test]
    fn a_short_history_gives_no_forecast_unless_the_disk_is_full() {
        assert_eq!(DiskGrowth::default().forecast(), Forecast::Unknown);
        assert_eq!(after(HOUR - 120, |second| DISK - second * 1_000_000), Forecast::Unknown);
        assert_eq!(after(10, |_| 0), Forecast::FullIn(0));
    }

    #[test]
    fn compactions_and_a_single_import_are_no_growth() {
        for period in [35, 300, 1_115, 3_000] {
            let left = |second: u64| DISK - second % period * 20_000_000;
            assert_eq!(after(7 * HOUR, left), Forecast::Steady, "{period}");
            assert_eq!(after(7 * HOUR, |at| left(at) - u64::from(at > 4 * HOUR) * DISK / 2), Forecast::Steady);
        }
    }

    #[test]
    fn sudden_growth_shows_after_an_hour() {
        let forecast = after(7 * HOUR, |second| DISK - second.saturating_sub(6 * HOUR) * (DISK / 3 / HOUR));
        assert!(matches!(forecast, Forecast::FullIn(seconds) if seconds.abs_diff(2 * HOUR) < 120), "{forecast:?}");
    }

    #[test]
    fn the_forecast_agrees_with_running_on_until_the_disk_is_full() {
        for (period, dropped) in [(35, 0), (300, DISK / 4), (1_115, 0), (3_000, 0), (3_000, DISK / 4)] {
            let left = |second: u64| {
                let size = DISK + u64::from(second > 4 * HOUR) * dropped;
                size.saturating_sub(second * 1_000_000 + second % period * 20_000_000)
            };
            let real = (0..100 * HOUR).find(|second| left(7 * HOUR + second) == 0).expect("it fills");
            let Forecast::FullIn(predicted) = after(7 * HOUR, left) else { panic!("no growth at {period}") };
            assert!(predicted.abs_diff(real) < real / 20, "{period}: {predicted} s instead of {real} s");
        }
    }
}
