//! Decides how many writes an import has in flight.
//!
//! Writes that wait together share log entries, so more of them make an import faster. But each write then waits
//! longer, and the client repeats a write that takes a second. So the limit is the number of writes that the cluster
//! has lately acknowledged within [`WAIT`]. By Little's law, a write then takes about this long.

use std::time::Duration;

use trivet_base::runtime::Instant;

/// The smallest and the largest automatic limit.
const WRITES_MIN: usize = 256;
const WRITES_MAX: usize = 2_048;
/// How long a write may take before the limit shrinks. The client refuses calls that keep waiting for 300 ms.
const WAIT: Duration = Duration::from_millis(200);

/// The limit on the writes in flight.
pub struct InFlightLimit {
    /// The limit that the user has chosen.
    fixed: Option<usize>,
    automatic: usize,
    /// Number of writes that were acknowledged after `since`.
    acknowledged: u32,
    since: Instant,
}

impl InFlightLimit {
    /// Starts with the smallest limit, unless the limit is `fixed`.
    pub fn new(fixed: Option<usize>, now: Instant) -> InFlightLimit {
        InFlightLimit { fixed, automatic: WRITES_MIN, acknowledged: 0, since: now }
    }

    /// Maximum number of writes in flight.
    pub fn limit(&self) -> usize {
        self.fixed.unwrap_or(self.automatic)
    }

    /// Counts an acknowledged write.
    pub fn note_answer(&mut self, now: Instant) {
        self.acknowledged += 1;
        let passed = now.saturating_duration_since(self.since);
        if passed >= WAIT {
            let in_time = f64::from(self.acknowledged) * WAIT.div_duration_f64(passed);
            self.automatic = (in_time as usize).clamp(WRITES_MIN, WRITES_MAX);
            self.acknowledged = 0;
            self.since = now;
        }
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    /// The limit after each second, in which the cluster acknowledges this many writes.
    fn limits(fixed: Option<usize>, rates: [u32; 4]) -> [usize; 4] {
        let mut now = Clock::system().now();
        let mut flight = InFlightLimit::new(fixed, now);
        rates.map(|rate| {
            for _ in 0..rate {
                now += Duration::from_secs(1) / rate;
                flight.note_answer(now);
            }
            flight.limit()
        })
    }

    #[test]
    fn an_import_has_more_writes_in_flight_while_the_cluster_is_fast() {
        let rates = [500, 5_000, 50_000, 100];
        assert_eq!(limits(None, rates), [WRITES_MIN, 1_000, WRITES_MAX, WRITES_MIN]);
        assert_eq!(limits(Some(7), rates), [7; 4]);
    }
}
