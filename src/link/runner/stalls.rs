//! Decides when a runner lets another one try a link that keeps failing.
//!
//! A runner cannot know whether the other system is down, or only unreachable from its own machine. So the runners take
//! turns. Each turn of a runner lasts twice as long as its last one, so a slow start of the link succeeds in the end.

use std::time::Duration;

use trivet_base::runtime::Instant;
use trivet_base::types::{LinkState, LinkStatus};

/// How long a link may fail without progress in a runner's first turn, and in its longest one.
const TURN_FIRST: Duration = Duration::from_secs(20);
const TURN_LONGEST: Duration = Duration::from_secs(600);

/// Measures for how long a link has failed in this runner.
pub struct StallTimer {
    turn: Duration,
    /// When the link began to fail, and its number of rows then.
    failing: Option<(Instant, u64)>,
    working_since: Option<Instant>,
}

impl Default for StallTimer {
    fn default() -> StallTimer {
        StallTimer { turn: TURN_FIRST, failing: None, working_since: None }
    }
}

impl StallTimer {
    /// Records a status. Returns true each time that the link has failed for a whole turn.
    pub fn has_expired(&mut self, status: &LinkStatus, now: Instant) -> bool {
        // A stopped link waits for an operator, and a table for its database, on any runner.
        let is_of_table = status.copies.iter().any(|copy| copy.error == status.error);
        if status.error.is_none() || status.state == LinkState::Stopped || is_of_table {
            self.failing = None;
            if now >= *self.working_since.get_or_insert(now) + self.turn {
                self.turn = TURN_FIRST;
            }
            return false;
        }

        self.working_since = None;
        self.failing.take_if(|(_, rows)| *rows != status.rows);
        self.failing.get_or_insert((now, status.rows));
        self.failing.take_if(|(since, _)| now >= *since + self.turn).is_some()
    }

    /// Records that the runner gives the link up.
    pub fn end_turn(&mut self) {
        self.turn = TURN_LONGEST.min(self.turn * 2);
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    #[test]
    fn only_failures_without_progress_end_a_turn_and_turns_grow_until_the_link_works() {
        let mut timer = StallTimer::default();
        let mut now = Clock::system().now();
        let mut turn = |status: &dyn Fn(u64) -> LinkStatus| {
            let seconds = (0..1_000).find(|&second| {
                now += Duration::from_secs(1);
                timer.has_expired(&status(second), now)
            });
            seconds.inspect(|_| timer.end_turn())
        };
        let failing = |rows| LinkStatus {
            state: LinkState::Following,
            error: Some("refused".into()),
            rows,
            ..LinkStatus::default()
        };

        assert_eq!(turn(&failing), None, "rows arrive between the errors");
        assert_eq!(turn(&|_| LinkStatus { state: LinkState::Stopped, ..failing(0) }), None);
        assert_eq!([(); 7].map(|()| turn(&|_| failing(0))), [20, 40, 80, 160, 320, 600, 600].map(Some));
        assert_eq!(turn(&|_| LinkStatus::default()), None);
        assert_eq!(turn(&|_| failing(0)), Some(20));
    }
}
