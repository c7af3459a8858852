//! Decides how long a leader waits for new entries before it sends a commit index by itself.
//!
//! Every append request carries the commit index. In a busy group, a request without entries only doubles the messages.
//! But a follower applies nothing before it knows the commit index, so the wait is short if followers have readers.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::runtime::Instant;

/// This must stay well below the time for which a read at a follower waits for its version (`shard::reads`). Otherwise
/// all such reads would send a request to the leader.
const SHORT_DELAY: Duration = Duration::from_millis(1);
/// The delay of a busy group. It is longer than clients need for their next writes.
const LONG_DELAY: Duration = Duration::from_millis(20);
/// A group is busy after this many requests with entries, each within [`LONG_DELAY`] of the one before.
const BUSY_REQUESTS: u32 = 32;
/// How long followers count as having readers after one has asked for a read index.
const READERS_EXPECTED: Duration = Duration::from_secs(10);

/// When a follower of the group last asked for a read index. Clones share the value.
#[derive(Clone, Debug, Default)]
pub struct FollowerReads(Arc<Mutex<Option<Instant>>>);

impl FollowerReads {
    /// Records such a request.
    pub fn note(&self, now: Instant) {
        *self.0.lock() = Some(now);
    }
}

/// The recent requests with entries to one follower.
#[derive(Debug, Default)]
pub struct CommitDelay {
    last: Option<Instant>,
    in_a_row: u32,
}

impl CommitDelay {
    /// Records a request with entries.
    pub fn note_entries(&mut self, now: Instant) {
        let follows = self.last.replace(now).is_some_and(|last| now < last + LONG_DELAY);
        self.in_a_row = if follows { self.in_a_row.saturating_add(1) } else { 1 };
    }

    /// The delay of a request without entries. `None` before the first entries, because openraft then uses such requests
    /// to find the end of the follower's log.
    pub fn next(&self, reads: &FollowerReads) -> Option<Duration> {
        let last = self.last?;
        let has_readers = reads.0.lock().is_some_and(|asked| last < asked + READERS_EXPECTED);
        Some(if self.in_a_row >= BUSY_REQUESTS && !has_readers { LONG_DELAY } else { SHORT_DELAY })
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    #[test]
    fn only_a_busy_group_without_readers_at_its_followers_delays_its_commit_index_for_long() {
        let mut delay = CommitDelay::default();
        let reads = FollowerReads::default();
        let start = Clock::system().now();
        assert_eq!(delay.next(&reads), None);
        let mut after = |requests, since: Duration| {
            (0..requests).for_each(|_| delay.note_entries(start + since));
            delay.next(&reads)
        };
        assert_eq!(after(BUSY_REQUESTS - 1, Duration::ZERO), Some(SHORT_DELAY));
        assert_eq!(after(1, SHORT_DELAY), Some(LONG_DELAY));
        assert_eq!(after(1, 2 * LONG_DELAY), Some(SHORT_DELAY), "a pause ends the busy time");
        reads.note(start);
        assert_eq!(after(BUSY_REQUESTS, 2 * LONG_DELAY), Some(SHORT_DELAY));
        assert_eq!(after(BUSY_REQUESTS, READERS_EXPECTED), Some(LONG_DELAY));
    }
}
