//! Limits the checks of a node to a share of one core.
//!
//! The node has one account for all pieces that it reads, also for other leaders. The task that has requested a piece
//! pauses until the account would be balanced. So the node exceeds its share by at most one piece for each such task.

use std::time::Duration;

use trivet_base::runtime::Instant;

/// A piece ends at this weight, which takes a few milliseconds to read.
pub(super) const PIECE_WEIGHT_MAX: usize = 4 << 20;
/// An upper estimate of what a piece costs besides the reading: a log entry, requests, and waking threads.
const PIECE_OVERHEAD: Duration = Duration::from_millis(2);
/// A reading counts as at most this long. A longer one was interrupted, for example by a pause of the process.
const READING_MAX: Duration = Duration::from_secs(1);

/// The account of one node.
#[derive(Debug, Default)]
pub(super) struct CheckPace {
    balanced_at: Option<Instant>,
}

impl CheckPace {
    /// Accounts for a piece whose reading took this long. Returns the time until the account is balanced.
    pub fn charge(&mut self, reading: Duration, percent: u32, now: Instant) -> Duration {
        ::metrics::counter!(super::metrics::PIECES).increment(1);
        let debt = self.balanced_at.map_or(Duration::ZERO, |at| at.saturating_duration_since(now));
        let debt = debt + (reading.min(READING_MAX) + PIECE_OVERHEAD) * 100 / percent.max(1);
        self.balanced_at = Some(now + debt);
        debt
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    #[test]
    fn any_number_of_leaders_together_use_the_share_of_a_node() {
        for (leaders, reading_ms, percent) in [(1, 0, 1), (9, 0, 1), (3, 20, 1), (30, 5, 10)] {
            let mut pace = CheckPace::default();
            let start = Clock::system().now();
            let reading = Duration::from_millis(reading_ms);
            let end = start + Duration::from_secs(1_000);
            let mut due = vec![start; leaders];
            let mut used = Duration::ZERO;
            while let Some(next) = due.iter_mut().min().filter(|next| **next < end) {
                *next += pace.charge(reading, percent, *next);
                used += reading + PIECE_OVERHEAD;
            }
            let share = used.as_secs_f64() / 10.0 / f64::from(percent);
            assert!((0.99..1.01).contains(&share), "{leaders} leaders use {share} of the share");
        }
    }
}
