//! The last hour of this node's most important metrics.
//!
//! The source is the text of `/metrics`, so the charts show the same numbers as Prometheus, and calls pay nothing more.

use std::collections::VecDeque;
use std::time::Duration;

use serde::Serialize;
use trivet_base::runtime::Instant;
use trivet_node::{replicas, views};
use trivet_storage as storage;

/// Time between two points.
pub(super) const POINT_EVERY: Duration = Duration::from_secs(5);
/// The points of one hour.
const POINTS_MAX: usize = 720;

/// The node during one interval. A percentile is `None` if nothing was measured.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Point {
    at_ms: u64,
    calls_per_second: Option<f32>,
    failures_per_second: Option<f32>,
    call_p99_ms: Option<f32>,
    sync_p99_ms: Option<f32>,
    view_lag_ms: f32,
    leaders: Option<f64>,
    cores: Option<f32>,
    memory_bytes: Option<f64>,
    free_bytes: Option<f64>,
}

/// The points, oldest first.
#[derive(Default)]
pub(super) struct History {
    pub points: VecDeque<Point>,
    last: Option<(Instant, Reading)>,
}

impl History {
    /// Adds the point for the time since the last reading.
    pub fn add(&mut self, now: Instant, at_ms: u64, reading: Reading) {
        if let Some((then, last)) = &self.last {
            let seconds = (now - *then).as_secs_f64();
            let rate = |of: fn(&Reading) -> Option<f64>| Some(((of(&reading)? - of(last)?) / seconds) as f32);
            if self.points.len() == POINTS_MAX {
                self.points.pop_front();
            }
            self.points.push_back(Point {
                at_ms,
                calls_per_second: rate(|reading| reading.calls),
                failures_per_second: rate(|reading| reading.failures),
                call_p99_ms: reading.call_times.p99_ms_since(&last.call_times),
                sync_p99_ms: reading.sync_times.p99_ms_since(&last.sync_times),
                view_lag_ms: (1_000.0 * reading.view_lag) as f32,
                leaders: reading.leaders,
                cores: rate(|reading| reading.processor_seconds),
                memory_bytes: reading.memory_bytes,
                free_bytes: reading.free_bytes,
            });
        }
        self.last = Some((now, reading));
    }
}

/// The metrics at one moment, each over all its labels.
#[derive(Default)]
pub(super) struct Reading {
    calls: Option<f64>,
    failures: Option<f64>,
    call_times: Buckets,
    sync_times: Buckets,
    view_lag: f64,
    leaders: Option<f64>,
    processor_seconds: Option<f64>,
    memory_bytes: Option<f64>,
    free_bytes: Option<f64>,
}

impl Reading {
    /// Parses Prometheus text.
    pub fn parse(text: &str) -> Reading {
        let mut reading = Reading::default();
        for line in text.lines() {
            let Some((series, value)) = line.rsplit_once(' ') else { continue };
            let Some(value) = value.parse().ok().filter(|value: &f64| value.is_finite()) else { continue };
            let (name, labels) = series.split_once('{').unwrap_or((series, ""));
            match name {
                "trivet_calls_total" => *reading.calls.get_or_insert(0.0) += value,
                "trivet_call_failures_total" => *reading.failures.get_or_insert(0.0) += value,
                "trivet_call_seconds_bucket" if !waits_by_design(labels) => reading.call_times.add(labels, value),
                "trivet_storage_sync_seconds_bucket" => reading.sync_times.add(labels, value),
                "process_cpu_seconds_total" => reading.processor_seconds = Some(value),
                "process_resident_memory_bytes" => reading.memory_bytes = Some(value),
                views::metrics::VIEW_LAG => reading.view_lag = reading.view_lag.max(value),
                replicas::metrics::LEADERS => reading.leaders = Some(value),
                storage::metrics::FREE_BYTES => reading.free_bytes = Some(value),
                _ => {}
            }
        }
        reading
    }
}

/// The value of a label. `opening` is its name with `="`.
fn label<'a>(labels: &'a str, opening: &str) -> Option<&'a str> {
    labels.split_once(opening)?.1.split('"').next()
}

/// Whether calls of this method take long on a healthy node, so that they would hide the times of all others.
fn waits_by_design(labels: &str) -> bool {
    let method = label(labels, "method=\"");
    matches!(method, Some("administration" | "archive" | "changes" | "changes_page" | "lease" | "queue_take" | "scan"))
}

/// A histogram: ascending bounds in seconds, each with the number of samples up to it.
#[derive(Default)]
struct Buckets(Vec<(f64, f64)>);

impl Buckets {
    fn add(&mut self, labels: &str, samples: f64) {
        let Some(bound) = label(labels, "le=\"").and_then(|bound| bound.parse().ok()) else { return };
        match self.0.binary_search_by(|(known, _)| known.total_cmp(&bound)) {
            Ok(at) => self.0[at].1 += samples,
            Err(at) => self.0.insert(at, (bound, samples)),
        }
    }

    /// The 99th percentile of the samples that `last` lacks, interpolated within its bucket.
    fn p99_ms_since(&self, last: &Buckets) -> Option<f32> {
        let new = self.0.iter().zip(&last.0).map(|((bound, now), (_, then))| (*bound, now - then));
        let rank = 0.99 * new.clone().next_back()?.1;
        let (mut lower, mut below) = (0.0, 0.0);
        for (bound, samples) in new {
            if samples > rank {
                let width = if bound.is_finite() { bound - lower } else { 0.0 };
                return Some((1_000.0 * (lower + width * (rank - below) / (samples - below))) as f32);
            }
            (lower, below) = (bound, samples);
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    fn history_of(texts: impl IntoIterator<Item = String>) -> VecDeque<Point> {
        let (mut history, start) = (History::default(), Clock::system().now());
        for (number, text) in (0..).zip(texts) {
            history.add(start + number * POINT_EVERY, number.into(), Reading::parse(&text));
        }
        history.points
    }

    fn calls(method: &str, samples: [u32; 3]) -> String {
        let line = |(le, count)| format!("trivet_call_seconds_bucket{{method=\"{method}\",le=\"{le}\"}} {count}\n");
        let buckets: String = ["0.1", "0.2", "+Inf"].into_iter().zip(samples).map(line).collect();
        format!(
            "# TYPE trivet_calls_total counter\ntrivet_calls_total{{method=\"{method}\"}} {}\n{buckets}",
            samples[2]
        )
    }

    #[test]
    fn a_point_describes_only_its_own_interval() {
        let text = |get, put, changes| calls("get", get) + &calls("put", put) + &calls("changes", changes);
        let points = history_of([
            text([0, 0, 500], [0, 0, 0], [0, 0, 0]),
            text([98, 98, 598], [0, 2, 2], [0, 0, 50]),
            text([98, 98, 598], [0, 2, 2], [0, 0, 50]),
            text([98, 98, 603], [0, 2, 2], [0, 0, 50]),
        ]);
        let seen: Vec<_> = points.iter().map(|point| (point.calls_per_second, point.call_p99_ms)).collect();
        assert_eq!(seen, [(Some(30.0), Some(150.0)), (Some(0.0), None), (Some(1.0), Some(200.0))]);
    }

    #[test]
    fn only_the_last_hour_is_kept() {
        let points = history_of(vec![String::new(); 1_001]);
        assert_eq!(POINT_EVERY * points.len() as u32, Duration::from_secs(3_600));
        assert_eq!(points.back().map(|point| point.at_ms), Some(1_000));
    }
}
