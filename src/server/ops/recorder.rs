//! Collects the metrics of all modules and renders them as Prometheus text.
//!
//! Modules declare and update metrics through the `metrics` facade and do not depend on Prometheus. One recorder per
//! process collects the metrics. It has no HTTP listener; `http.rs` serves its text.
//!
//! Histograms keep every sample until it is added to a bucket. That must happen regularly, even if no scraper reads the
//! metrics: see [`Recorder::fold_samples`].

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use metrics::{Unit, counter, describe_counter, describe_gauge, gauge};
use metrics_exporter_prometheus::{Matcher, PrometheusBuilder, PrometheusHandle};
use trivet_base::runtime;

/// Gauge that is always 1. Its label gives the version of the running build.
pub const BUILD_INFO: &str = "trivet_build_info";
/// Memory allocations of the process, without those of RocksDB.
pub const ALLOCATIONS: &str = "trivet_allocations_total";

/// How often samples are added to buckets. At 100,000 calls per second, less than a megabyte of samples accumulates
/// meanwhile.
const FOLD_INTERVAL: Duration = Duration::from_secs(1);

/// Upper bounds of the buckets for durations, in seconds. They range from a cached read, which takes tens of
/// microseconds, to the longest deadline of a call, 60 seconds.
const SECONDS_BUCKETS: [f64; 17] = [
    0.000_1, 0.000_25, 0.000_5, 0.001, 0.002, 0.004, 0.008, 0.016, 0.032, 0.064, 0.125, 0.25, 0.5, 1.0, 5.0, 30.0, 60.0,
];
/// Upper bounds of the buckets for all other histograms (entries, calls, bytes): powers of 4.
const COUNT_BUCKETS: [f64; 14] = [
    1.0,
    4.0,
    16.0,
    64.0,
    256.0,
    1_024.0,
    4_096.0,
    16_384.0,
    65_536.0,
    262_144.0,
    1_048_576.0,
    4_194_304.0,
    16_777_216.0,
    67_108_864.0,
];

static PROCESS: OnceLock<PrometheusHandle> = OnceLock::new();

type Appendix = Box<dyn Fn() -> String + Send + Sync>;

/// The metrics recorder of this process.
#[derive(Clone)]
pub struct Recorder {
    handle: PrometheusHandle,
    appendix: Arc<OnceLock<Appendix>>,
}

/// Describes the metrics of `ops`.
pub fn describe() {
    describe_counter!(ALLOCATIONS, "Memory allocations of the process, without those of RocksDB");
    describe_counter!(super::logs::LINES_DROPPED, "Log lines dropped because the reader of the log did not keep up");
    describe_gauge!(BUILD_INFO, Unit::Count, "Always 1; the label gives the version of the running build.");
    set_build_info();
    metrics_process::Collector::default().describe();
}

fn set_build_info() {
    gauge!(BUILD_INFO, "version" => env!("CARGO_PKG_VERSION")).set(1.0);
}

impl Recorder {
    /// Returns the recorder of this process. The first call creates it and connects it to the `metrics` facade.
    pub fn install() -> Recorder {
        let handle = PROCESS.get_or_init(|| {
            let recorder = builder().build_recorder();
            let handle = recorder.handle();
            if metrics::set_global_recorder(recorder).is_err() {
                tracing::warn!("another metrics recorder is already installed: /metrics will be empty");
            }
            handle
        });
        Recorder { handle: handle.clone(), appendix: Arc::default() }
    }

    /// Appends more Prometheus text to every page that this value or a clone renders. Call it once.
    pub fn append(&self, text: impl Fn() -> String + Send + Sync + 'static) {
        assert!(self.appendix.set(Box::new(text)).is_ok(), "a recorder has only one appendix");
    }

    /// Updates the metrics of the process, and renders all metrics as Prometheus text.
    pub fn render(&self) -> String {
        metrics_process::Collector::default().collect();
        counter!(ALLOCATIONS).absolute(super::allocations::total());
        set_build_info();
        self.handle.render() + &self.appendix.get().map(|text| text()).unwrap_or_default()
    }

    /// Adds samples to buckets at regular intervals, forever. Run it in a task of its own.
    pub async fn fold_samples(self) {
        loop {
            runtime::sleep(FOLD_INTERVAL).await;
            self.handle.run_upkeep();
        }
    }
}

fn builder() -> PrometheusBuilder {
    PrometheusBuilder::new()
        .set_buckets_for_metric(Matcher::Suffix("_seconds".into()), &SECONDS_BUCKETS)
        .and_then(|builder| builder.set_buckets(&COUNT_BUCKETS))
        .expect("the lists of buckets are not empty")
}

#[cfg(test)]
mod tests {
    use metrics::{describe_histogram, histogram};

    use super::*;

    #[test]
    fn prometheus_text_has_metric_names_descriptions_and_buckets() {
        let recorder = builder().build_recorder();
        let handle = recorder.handle();
        metrics::with_local_recorder(&recorder, || {
            describe();
            describe_histogram!("x_seconds", Unit::Seconds, "How long x took.");
            histogram!("x_seconds").record(0.003);
            histogram!("x_entries").record(5.0);
            counter!("x_total", "kind" => "a").increment(2);
            let text = Recorder { handle: handle.clone(), appendix: Arc::default() }.render();
            for line in [
                "# HELP x_seconds How long x took.",
                "# TYPE x_seconds histogram",
                "x_seconds_bucket{le=\"0.002\"} 0",
                "x_seconds_bucket{le=\"0.004\"} 1",
                "x_entries_bucket{le=\"4\"} 0",
                "x_entries_bucket{le=\"16\"} 1",
                "x_total{kind=\"a\"} 2",
                &format!("trivet_build_info{{version=\"{}\"}} 1", env!("CARGO_PKG_VERSION")),
            ] {
                assert!(text.lines().any(|found| found == line), "{line} is missing in\n{text}");
            }
            assert!(text.contains("counter\ntrivet_allocations_total "), "{text}");
            assert!(
                text.contains("# TYPE process_resident_memory_bytes gauge\nprocess_resident_memory_bytes "),
                "{text}"
            );
        });
    }
}
