//! Decides how long a leader waits for new entries before it sends a commit index by itself.
//!
//! Every append request carries the commit index. In a busy group, a request without entries only doubles the messages.
//! But a follower applies nothing before it knows the commit index, so the wait is short if followers have readers.
//!
//! The entries of a busy group without such readers even repeat an older commit index for a moment. Its followers then
//! apply several entries in one storage batch, and store the states of their shards once for all of them.
//!
//! Slow but steady writes get a longer wait, which follows their pace. It applies only after a *routine* proposal, for
//! which no task of a follower waits, and it ends as soon as a follower asks for a read index.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use tokio::sync::watch;
use trivet_base::runtime::{self, Instant};

use super::types::LogId;

/// This must stay well below the time for which a read at a follower waits for its version (`shard::reads`). Otherwise
/// all such reads would send a request to the leader.
const SHORT_DELAY: Duration = Duration::from_millis(1);
/// The delay of a busy group. It is longer than clients need for their next writes.
const LONG_DELAY: Duration = Duration::from_millis(20);
/// How long the entries of a busy group repeat a commit index. A longer batch would delay the follower's responses.
///
/// A read at a follower that does not get its version in time asks for a read index, which ends the repeats.
pub(super) const REPEAT_MAX: Duration = Duration::from_millis(10);
/// A group is busy after this many requests with entries, each within [`LONG_DELAY`] of the one before.
pub(super) const BUSY_REQUESTS: u32 = 32;
/// How long followers count as having readers after one has asked for a read index.
const READERS_EXPECTED: Duration = Duration::from_secs(10);

/// Writes are steady after [`BUSY_REQUESTS`] requests with entries, each within this time of the one before.
const STEADY_GAP_MAX: Duration = Duration::from_millis(500);
/// Longest delay under steady writes. A follower's first read at level `any` may lack the writes of this time.
const STEADY_DELAY_MAX: Duration = Duration::from_millis(200);
/// Like [`READERS_EXPECTED`], for steady writes. A request for changes can wait for a minute after its read index.
const READERS_POSSIBLE: Duration = Duration::from_secs(120);
/// The mean gap between requests follows about this many of them.
const GAPS_AVERAGED: u32 = 8;

/// Says how soon the followers of a group need the commit index.
#[derive(Debug, Default)]
pub struct FollowerNeeds {
    /// When a follower last asked for a read index.
    last_read: watch::Sender<Option<Instant>>,
    /// Whether the newest proposal is routine.
    is_routine: AtomicBool,
}

impl FollowerNeeds {
    /// Records a follower's request for a read index.
    pub fn note_read(&self, now: Instant) {
        self.last_read.send_replace(Some(now));
    }

    /// Records a proposal.
    pub fn note_proposal(&self, is_routine: bool) {
        self.is_routine.store(is_routine, Ordering::Relaxed);
    }
}

/// The recent requests with entries to one follower.
#[derive(Debug)]
pub struct CommitDelay {
    needs: Arc<FollowerNeeds>,
    last: Option<Instant>,
    busy_requests: u32,
    steady_requests: u32,
    mean_gap: Duration,
    /// The newest commit index that the follower was sent, and when.
    announced: Option<(LogId, Instant)>,
}

impl CommitDelay {
    /// The state of a new stream of requests.
    pub fn new(needs: Arc<FollowerNeeds>) -> CommitDelay {
        CommitDelay {
            needs,
            last: None,
            busy_requests: 0,
            steady_requests: 0,
            mean_gap: Duration::ZERO,
            announced: None,
        }
    }

    /// Records a request with entries.
    pub fn note_entries(&mut self, now: Instant) {
        let gap = self.last.replace(now).map_or(Duration::MAX, |last| now.saturating_duration_since(last));
        self.busy_requests = if gap < LONG_DELAY { self.busy_requests.saturating_add(1) } else { 1 };

        if gap < STEADY_GAP_MAX {
            self.steady_requests = self.steady_requests.saturating_add(1);
            self.mean_gap = (self.mean_gap * (GAPS_AVERAGED - 1) + gap) / GAPS_AVERAGED;
        } else {
            self.steady_requests = 1;
        }
    }

    /// The commit index that a request carries. `committed` is that of the leader.
    ///
    /// Only a request with uncommitted entries gets an older one, because their commit causes another request.
    pub fn announce(&mut self, committed: Option<LogId>, last_entry: Option<LogId>, now: Instant) -> Option<LogId> {
        if let Some((announced, at)) = self.announced
            && last_entry > committed
            && now < at + REPEAT_MAX
            && self.is_busy_without_readers()
        {
            return Some(announced).min(committed);
        }

        self.announced = committed.map(|committed| (committed, now));
        committed
    }

    /// Ends when a request without entries is due. `None` before the first entries, because openraft then uses such
    /// requests to find the end of the follower's log.
    pub fn timer(&self) -> Option<BoxFuture<'static, ()>> {
        // Subscribe first, so that each read either shortens the delay or ends it.
        let mut reads = self.needs.last_read.subscribe();
        let delay = self.duration()?;
        if delay == SHORT_DELAY {
            return Some(runtime::sleep(delay).boxed());
        }

        let until_read = async move {
            runtime::timeout(delay, reads.changed()).await;
        };
        Some(until_read.boxed())
    }

    fn duration(&self) -> Option<Duration> {
        self.last?;

        let is_routine = self.needs.is_routine.load(Ordering::Relaxed);
        if is_routine && self.steady_requests >= BUSY_REQUESTS && !self.was_read_within(READERS_POSSIBLE) {
            return Some((self.mean_gap * 2).clamp(LONG_DELAY, STEADY_DELAY_MAX));
        }
        Some(if self.is_busy_without_readers() { LONG_DELAY } else { SHORT_DELAY })
    }

    fn is_busy_without_readers(&self) -> bool {
        self.busy_requests >= BUSY_REQUESTS && !self.was_read_within(READERS_EXPECTED)
    }

    /// Whether a follower has asked for a read index within this time before the last request with entries, or after it.
    fn was_read_within(&self, time: Duration) -> bool {
        let last_read = *self.needs.last_read.borrow();
        last_read.zip(self.last).is_some_and(|(read, last)| last < read + time)
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    const SLOW_GAP: Duration = Duration::from_millis(150);

    /// The delay after further requests with this gap before each.
    fn after(delay: &mut CommitDelay, requests: u32, gap: Duration) -> Duration {
        for _ in 0..requests {
            let last = delay.last.unwrap_or_else(|| Clock::system().now());
            delay.note_entries(last + gap);
        }
        delay.duration().expect("entries were sent")
    }

    #[test]
    fn a_busy_group_without_readers_at_its_followers_delays_its_commit_index() {
        let mut delay = CommitDelay::new(Arc::default());
        assert_eq!(delay.duration(), None);
        assert_eq!(after(&mut delay, BUSY_REQUESTS - 1, Duration::ZERO), SHORT_DELAY);
        assert_eq!(after(&mut delay, 1, SHORT_DELAY), LONG_DELAY);
        assert_eq!(after(&mut delay, 1, LONG_DELAY), SHORT_DELAY, "a pause ends the busy time");

        delay.needs.note_read(delay.last.expect("entries were sent"));
        assert_eq!(after(&mut delay, BUSY_REQUESTS, Duration::ZERO), SHORT_DELAY);
        after(&mut delay, 1, READERS_EXPECTED);
        assert_eq!(after(&mut delay, BUSY_REQUESTS, Duration::ZERO), LONG_DELAY);
    }

    #[test]
    fn the_delay_follows_the_pace_of_steady_routine_writes() {
        let mut delay = CommitDelay::new(Arc::default());
        assert_eq!(after(&mut delay, BUSY_REQUESTS, SLOW_GAP), SHORT_DELAY);

        delay.needs.note_proposal(true);
        assert_eq!(after(&mut delay, 1, SLOW_GAP), STEADY_DELAY_MAX);
        assert_eq!(after(&mut delay, BUSY_REQUESTS, SHORT_DELAY), LONG_DELAY);
        assert_eq!(after(&mut delay, 1, STEADY_GAP_MAX), SHORT_DELAY);
    }

    #[tokio::test(start_paused = true)]
    async fn a_read_at_a_follower_ends_the_delay_of_steady_writes() {
        let mut delay = CommitDelay::new(Arc::default());
        delay.needs.note_proposal(true);
        after(&mut delay, BUSY_REQUESTS, SLOW_GAP);
        let mut timer = delay.timer().expect("entries were sent");
        assert!(timer.as_mut().now_or_never().is_none());

        delay.needs.note_read(delay.last.expect("entries were sent"));
        assert!(timer.now_or_never().is_some());
        assert_eq!(after(&mut delay, 400, SLOW_GAP), SHORT_DELAY, "a request for changes may still wait");
        assert_eq!(after(&mut delay, 400, SLOW_GAP), STEADY_DELAY_MAX);
    }
}
