//! Measures the load that clients put on replicas of this node.

use std::time::Duration;

use trivet_base::runtime::Instant;
use trivet_shard::{Registry, Shard};

/// Minimum time over which the load is counted. Until it has passed, the last measured rates are returned.
const COUNTED_OVER: Duration = Duration::from_millis(100);

/// Client load, counted since the replicas were started.
#[derive(Clone, Copy, Debug, Default)]
pub struct Asked {
    /// Number of requests.
    pub requests: u64,
    /// Number of keys written.
    pub written: u64,
}

impl Asked {
    /// The load of one replica.
    pub fn of(shard: &Shard) -> Asked {
        Asked { requests: shard.load().requests(), written: shard.load().written() }
    }

    /// The load of all replicas together.
    pub fn of_all(replicas: &Registry) -> Asked {
        let each = replicas.all();
        each.iter().map(|shard| Asked::of(shard)).fold(Asked::default(), |sum, asked| Asked {
            requests: sum.requests + asked.requests,
            written: sum.written + asked.written,
        })
    }
}

/// Client load per second.
#[derive(Clone, Copy, Debug, Default)]
pub struct Rates {
    /// Requests per second.
    pub requests: f64,
    /// Written keys per second.
    pub written: f64,
}

/// Computes the load per second from the load counted so far.
pub struct Meter {
    at: Instant,
    asked: Asked,
    rates: Rates,
}

impl Meter {
    /// Starts to measure. `asked` is the load counted so far. The rates are 0 until the first measurement.
    pub fn new(now: Instant, asked: Asked) -> Meter {
        Meter { at: now, asked, rates: Rates::default() }
    }

    /// The current rates. `asked` returns the load counted so far; it is called only for a new measurement.
    pub fn rates(&mut self, now: Instant, asked: impl FnOnce() -> Asked) -> Rates {
        let over = now.saturating_duration_since(self.at);
        if over >= COUNTED_OVER {
            let asked = asked();
            // A count shrinks when a replica is removed.
            let rate = |now: u64, before: u64| now.saturating_sub(before) as f64 / over.as_secs_f64();
            self.rates = Rates {
                requests: rate(asked.requests, self.asked.requests),
                written: rate(asked.written, self.asked.written),
            };

            self.at = now;
            self.asked = asked;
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
        let mut meter = Meter::new(began, Asked { requests: 100, written: 7 });
        let asked = |requests| move || Asked { requests, written: 7 };
        let requests = |rates: Rates| rates.requests.round() as u64;
        assert_eq!(requests(meter.rates(began + COUNTED_OVER / 2, || unreachable!())), 0);
        assert_eq!(requests(meter.rates(began + COUNTED_OVER, asked(200))), 1_000);
        assert_eq!(requests(meter.rates(began + COUNTED_OVER * 3 / 2, || unreachable!())), 1_000);
        assert_eq!(requests(meter.rates(began + COUNTED_OVER * 2, asked(200))), 0);
        assert_eq!(requests(meter.rates(began + COUNTED_OVER * 3, asked(0))), 0, "a replica was removed");
    }
}
