//! Takes the samples of this node's most important metrics.
//!
//! The source is the text of `/metrics`, so the charts show the same numbers as Prometheus, and calls pay nothing more.

use std::time::Duration;

use serde::Serialize;
use trivet_base::runtime::Instant;
use trivet_node::monitor::{Bucket, Rates, SAMPLE_EVERY_MS, Sample};
use trivet_node::{replicas, views};
use trivet_storage as storage;

use super::charts::quantile;

/// The shortest interval that gives a useful rate.
const INTERVAL_MIN: Duration = Duration::from_secs(1);
/// How long before its time a sample may be taken. Timers and the wall clock do not agree exactly.
const EARLY_MAX_MS: u64 = 500;

/// A sample as `/api/v1/history` shows it. A percentile is `None` if nothing was measured.
#[derive(Clone, Debug, Serialize)]
pub(super) struct HistoryPoint {
    at_ms: u64,
    calls_per_second: Option<f32>,
    failures_per_second: Option<f32>,
    call_p99_ms: Option<f32>,
    sync_p99_ms: Option<f32>,
    view_lag_ms: Option<f32>,
    leaders: Option<f32>,
    cores: Option<f32>,
    memory_bytes: Option<f32>,
    free_bytes: Option<f32>,
}

impl From<Sample> for HistoryPoint {
    fn from(sample: Sample) -> HistoryPoint {
        HistoryPoint {
            at_ms: sample.at_ms,
            calls_per_second: sample.calls_per_second,
            failures_per_second: sample.failures_per_second,
            call_p99_ms: quantile(0.99, &sample.call_times),
            sync_p99_ms: quantile(0.99, &sample.sync_times),
            view_lag_ms: sample.view_lag_ms,
            leaders: sample.leaders,
            cores: sample.cores,
            memory_bytes: sample.memory_bytes,
            free_bytes: sample.free_bytes,
        }
    }
}

/// Turns the readings of one process into samples. No counter is ever compared across a restart.
#[derive(Default)]
pub(super) struct Sampler {
    last: Option<(Instant, MetricsReading)>,
}

impl Sampler {
    /// The time until the next sample is due on all nodes.
    pub fn pause(wall_ms: u64) -> Duration {
        Duration::from_millis(SAMPLE_EVERY_MS - wall_ms % SAMPLE_EVERY_MS)
    }

    /// The sample for the time since the last reading. Unlike the metric of calls, `rates` omits forwarded calls.
    pub fn take(&mut self, now: Instant, wall_ms: u64, reading: MetricsReading, rates: Rates) -> Option<Sample> {
        if self.last.as_ref().is_some_and(|(then, _)| now - *then < INTERVAL_MIN) {
            return None;
        }

        let sample = self.last.as_ref().map(|(then, last)| {
            let seconds = (now - *then).as_secs_f64();
            let rate = |of: fn(&MetricsReading) -> Option<f64>| Some(((of(&reading)? - of(last)?) / seconds) as f32);
            Sample {
                at_ms: (wall_ms + EARLY_MAX_MS) / SAMPLE_EVERY_MS * SAMPLE_EVERY_MS,
                calls_per_second: rate(|reading| reading.calls),
                reads_per_second: Some(rates.reads as f32),
                writes_per_second: Some(rates.writes as f32),
                failures_per_second: rate(|reading| reading.failures),
                call_times: reading.call_times.since(&last.call_times),
                sync_times: reading.sync_times.since(&last.sync_times),
                view_lag_ms: Some((1_000.0 * reading.view_lag) as f32),
                leaders: reading.leaders.map(|leaders| leaders as f32),
                cores: rate(|reading| reading.processor_seconds),
                memory_bytes: reading.memory_bytes.map(|bytes| bytes as f32),
                free_bytes: reading.free_bytes.map(|bytes| bytes as f32),
            }
        });

        self.last = Some((now, reading));
        sample
    }
}

/// The metrics at one moment, each over all its labels.
#[derive(Default)]
pub(super) struct MetricsReading {
    calls: Option<f64>,
    failures: Option<f64>,
    call_times: CumulativeBuckets,
    sync_times: CumulativeBuckets,
    view_lag: f64,
    leaders: Option<f64>,
    processor_seconds: Option<f64>,
    memory_bytes: Option<f64>,
    free_bytes: Option<f64>,
}

impl MetricsReading {
    /// Parses Prometheus text.
    pub fn parse(text: &str) -> MetricsReading {
        let mut reading = MetricsReading::default();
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
struct CumulativeBuckets(Vec<(f64, f64)>);

impl CumulativeBuckets {
    fn add(&mut self, labels: &str, samples: f64) {
        let Some(bound) = label(labels, "le=\"").and_then(|bound| bound.parse().ok()) else { return };
        match self.0.binary_search_by(|(known, _)| known.total_cmp(&bound)) {
            Ok(at) => self.0[at].1 += samples,
            Err(at) => self.0.insert(at, (bound, samples)),
        }
    }

    /// The buckets with the samples that `last` lacks.
    fn since(&self, last: &CumulativeBuckets) -> Vec<Bucket> {
        let mut buckets = Vec::new();
        let mut lower = 0.0;
        let mut below = 0.0;

        // Prometheus counts each sample in all buckets above it too, so the lower buckets are subtracted.
        for ((bound, now), (_, then)) in self.0.iter().zip(&last.0) {
            let upper = if bound.is_finite() { (1_000.0 * bound) as f32 } else { lower };
            let samples = now - then;
            if samples > below {
                buckets.push((lower, upper, (samples - below) as u32));
            }
            lower = upper;
            below = samples;
        }
        buckets
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    /// The points for readings at these wall times.
    fn history_of(readings: impl IntoIterator<Item = (u64, String)>) -> Vec<HistoryPoint> {
        let mut sampler = Sampler::default();
        let start = Clock::system().now();
        let take = |(ms, text): (u64, String)| {
            sampler.take(start + Duration::from_millis(ms), ms, MetricsReading::parse(&text), Rates::default())
        };
        readings.into_iter().filter_map(take).map(HistoryPoint::from).collect()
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
        let points = history_of((0..).step_by(5_000).zip([
            text([0, 0, 500], [0, 0, 0], [0, 0, 0]),
            text([98, 98, 598], [0, 2, 2], [0, 0, 50]),
            text([98, 98, 598], [0, 2, 2], [0, 0, 50]),
            text([98, 98, 603], [0, 2, 2], [0, 0, 50]),
        ]));
        let seen: Vec<_> = points.iter().map(|point| (point.calls_per_second, point.call_p99_ms)).collect();
        assert_eq!(seen, [(Some(30.0), Some(150.0)), (Some(0.0), None), (Some(1.0), Some(200.0))]);
    }

    #[test]
    fn samples_have_the_same_times_on_all_nodes() {
        assert_eq!(Sampler::pause(1_234), Duration::from_millis(3_766));
        let points = history_of([1_234, 4_999, 5_000, 10_300, 27_000].map(|ms| (ms, String::new())));
        assert_eq!(points.iter().map(|point| point.at_ms).collect::<Vec<_>>(), [5_000, 10_000, 25_000]);
    }
}
