//! Collects durations, and reduces them to percentiles.

use std::time::Duration;

use hdrhistogram::Histogram;

/// A distribution of durations.
#[derive(Clone, Copy, Debug, Default, PartialEq, serde::Serialize)]
pub struct Percentiles {
    /// Number of samples.
    pub samples: u64,
    /// Median in microseconds.
    pub p50_us: u64,
    /// 99th percentile in microseconds.
    pub p99_us: u64,
    /// Maximum in microseconds.
    pub max_us: u64,
}

impl Percentiles {
    /// The distribution of these times in microseconds.
    pub(super) fn from_histogram(times: &Histogram<u64>) -> Percentiles {
        Percentiles {
            samples: times.len(),
            p50_us: times.value_at_quantile(0.5),
            p99_us: times.value_at_quantile(0.99),
            max_us: times.max(),
        }
    }
}

/// An empty histogram of times in microseconds.
pub(super) fn histogram() -> Histogram<u64> {
    Histogram::new_with_bounds(1, super::record::LATENCY_US_MAX, 3).expect("the bounds are valid")
}

/// A time as a value of such a histogram.
pub(super) fn micros(time: Duration) -> u64 {
    u64::try_from(time.as_micros()).unwrap_or(u64::MAX)
}
