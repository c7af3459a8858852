//! Measures the load that clients put on replicas of this node.

use std::time::Duration;

use trivet_base::runtime::Instant;
use trivet_shard::{Registry, Shard};

/// Minimum time over which the load is counted. Until it has passed, the last measured rates are returned.
const COUNTED_OVER: Duration = Duration::from_millis(100);

/// Client load, counted since the replicas were started.
#[derive(Clone, Copy, Debug, Default)]
pub struct LoadCounts {
    /// Number of requests.
    pub requests: u64,
    /// Number of keys written.
    pub written: u64,
}

impl LoadCounts {
    /// The totals since the replica was started.
    pub fn of_replica(shard: &Shard) -> LoadCounts {
        LoadCounts { requests: shard.load().requests(), written: shard.load().written() }
    }

    /// The load of all replicas together.
    pub fn of_all(replicas: &Registry) -> LoadCounts {
        let each = replicas.all();
        each.iter().map(|shard| LoadCounts::of_replica(shard)).fold(LoadCounts::default(), |sum, load| LoadCounts {
            requests: sum.requests + load.requests,
            written: sum.written + load.written,
        })
    }
}

/// Client load per second.
#[derive(Clone, Copy, Debug, Default)]
pub struct LoadRates {
    /// Requests per second.
    pub requests: f64,
    /// Written keys per second.
    pub written: f64,
}

/// Computes the load per second from the load counted so far.
pub struct LoadMeter {
    at: Instant,
    load: LoadCounts,
    rates: LoadRates,
}

impl LoadMeter {
    /// Starts to measure. `load` is the load counted so far. The rates are 0 until the first measurement.
    pub fn new(now: Instant, load: LoadCounts) -> LoadMeter {
        LoadMeter { at: now, load, rates: LoadRates::default() }
    }

    /// The current rates. `load` returns the load counted so far; it is called only for a new measurement.
    pub fn rates(&mut self, now: Instant, load: impl FnOnce() -> LoadCounts) -> LoadRates {
        let over = now.saturating_duration_since(self.at);
        if over >= COUNTED_OVER {
            let load = load();
            // A count shrinks when a replica is removed.
            let rate = |now: u64, before: u64| now.saturating_sub(before) as f64 / over.as_secs_f64();
            self.rates = LoadRates {
                requests: rate(load.requests, self.load.requests),
                written: rate(load.written, self.load.written),
            };

            self.at = now;
            self.load = load;
        }
        self.rates
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    #[test]
    fn the_client_load_is_measured_at_most_once_per_interval() {
        let began = Clock::system().now();
        let mut meter = LoadMeter::new(began, LoadCounts { requests: 100, written: 7 });
        let load = |requests| move || LoadCounts { requests, written: 7 };
        let requests = |rates: LoadRates| rates.requests.round() as u64;
        assert_eq!(requests(meter.rates(began + COUNTED_OVER / 2, || unreachable!())), 0);
        assert_eq!(requests(meter.rates(began + COUNTED_OVER, load(200))), 1_000);
        assert_eq!(requests(meter.rates(began + COUNTED_OVER * 3 / 2, || unreachable!())), 1_000);
        assert_eq!(requests(meter.rates(began + COUNTED_OVER * 2, load(200))), 0);
        assert_eq!(requests(meter.rates(began + COUNTED_OVER * 3, load(0))), 0, "a replica was removed");
    }
}
