//! Sums up the jobs of a run, or of one of its periods, and prints the figures.

use std::collections::BTreeMap;
use std::time::Duration;

use hdrhistogram::Histogram;

use crate::percentiles::{Percentiles, histogram, micros};
use trivet_cli::common::exit::Ended;
use trivet_cli::common::global::Global;

/// The jobs or calls that have ended.
pub struct JobTally {
    latencies: Histogram<u64>,
    listed_orders: usize,
    errors: BTreeMap<&'static str, u64>,
}

impl JobTally {
    /// A tally without jobs.
    pub fn empty() -> JobTally {
        JobTally { latencies: histogram(), listed_orders: 0, errors: BTreeMap::new() }
    }

    /// Counts a job whose list had this many orders.
    pub fn add(&mut self, latency: Duration, listed_orders: usize) {
        self.latencies.saturating_record(micros(latency));
        self.listed_orders += listed_orders;
    }

    /// Counts failed calls.
    pub fn add_failures(&mut self, reason: &'static str, count: u64) {
        *self.errors.entry(reason).or_default() += count;
    }

    /// The figures, if the jobs have taken this time.
    pub fn into_figures(self, time: Duration) -> JobFigures {
        JobFigures {
            ops: self.latencies.len(),
            seconds: time.as_secs_f64(),
            latency: Percentiles::from_histogram(&self.latencies),
            listed_orders: self.listed_orders,
            errors: self.errors,
        }
    }
}

/// The figures that both a period and a run have.
#[derive(serde::Serialize)]
pub struct JobFigures {
    ops: u64,
    seconds: f64,
    latency: Percentiles,
    /// Sum of the lengths of all lists.
    listed_orders: usize,
    /// Failed calls, by reason.
    errors: BTreeMap<&'static str, u64>,
}

impl JobFigures {
    /// Prints the figures as those of a period.
    pub fn print_period(&self, global: &Global) -> Ended<()> {
        if !global.json() {
            return self.print_text("  ");
        }
        say!("{}", serde_json::json!({ "period": self }));
        Ok(())
    }

    fn print_text(&self, indent: &str) -> Ended<()> {
        let rate = self.ops as f64 / self.seconds.max(f64::MIN_POSITIVE);
        let [p50, p99] = [self.latency.p50_us, self.latency.p99_us].map(|us| us as f64 / 1e3);
        say!("{indent}{} in {:.1} s: {rate:.0} a second, p50 {p50:.1} ms, p99 {p99:.1} ms", self.ops, self.seconds);
        for (reason, count) in &self.errors {
            say!("{indent}calls repeated after {reason}: {count}");
        }
        Ok(())
    }
}

/// The figures of a run.
#[derive(serde::Serialize)]
pub struct JobReport {
    /// Their time includes `catch_up_s`.
    #[serde(flatten)]
    pub figures: JobFigures,
    /// The wait for the views at the end.
    pub catch_up_s: f64,
    /// The processor time of this process.
    pub client_cpu_s: f64,
    /// The content for `--ids`.
    #[serde(skip)]
    pub created_ids: Vec<u8>,
}

impl JobReport {
    /// Prints the report in the chosen format.
    pub fn print(&self, global: &Global) -> Ended<()> {
        if !global.json() {
            return self.figures.print_text("");
        }
        say!("{}", serde_json::json!(self));
        Ok(())
    }
}
