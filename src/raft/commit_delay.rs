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
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use trivet_base::runtime::{self, Instant};

use super::follower_needs::{BATCH_BYTES_MAX, FollowerNeeds};
use super::types::LogId;

/// This must stay well below the time for which a read at a follower waits for its version (`shard::reads`). Otherwise
/// all such reads would send a request to the leader.
const SHORT_DELAY: Duration = Duration::from_millis(1);
/// The delay of a busy group. It is longer than clients need for their next writes.
const LONG_DELAY: Duration = Duration::from_millis(20);
/// How long the entries of a busy group repeat a commit index, unless they reach [`BATCH_BYTES_MAX`] earlier.
///
/// A read at a follower that does not get its version in time asks for a read index, which ends the repeats.
pub(super) const REPEAT_MAX: Duration = Duration::from_millis(50);
/// A group is busy after this many requests with entries, each within [`LONG_DELAY`] of the one before or of its
/// acknowledgement. So a group whose entries take long counts as busy too, if they follow each other without a rest.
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

/// The recent requests with entries to one follower.
#[derive(Debug)]
pub struct CommitDelay {
    needs: Arc<FollowerNeeds>,
    last: Option<Instant>,
    /// When the follower last acknowledged entries.
    acknowledged: Option<Instant>,
    busy_requests: u32,
    steady_requests: u32,
    mean_gap: Duration,
    /// The newest commit index that the follower was sent, and when.
    announced: Option<(LogId, Instant)>,
    /// The size of the requests since then.
    repeated_bytes: usize,
}

impl CommitDelay {
    /// The state of a new stream of requests.
    pub fn new(needs: Arc<FollowerNeeds>) -> CommitDelay {
        CommitDelay {
            needs,
            last: None,
            acknowledged: None,
            busy_requests: 0,
            steady_requests: 0,
            mean_gap: Duration::ZERO,
            announced: None,
            repeated_bytes: 0,
        }
    }

    /// Records a request with entries.
    pub fn note_entries(&mut self, now: Instant) {
        let since = |time: Option<Instant>| time.map_or(Duration::MAX, |time| now.saturating_duration_since(time));
        let gap = since(self.last.replace(now));
        let rest = gap.min(since(self.acknowledged));
        self.busy_requests = if rest < LONG_DELAY { self.busy_requests.saturating_add(1) } else { 1 };

        if gap < STEADY_GAP_MAX {
            self.steady_requests = self.steady_requests.saturating_add(1);
            self.mean_gap = (self.mean_gap * (GAPS_AVERAGED - 1) + gap) / GAPS_AVERAGED;
        } else {
            self.steady_requests = 1;
        }
    }

    /// Records that the follower has acknowledged entries.
    pub fn note_acknowledged(&mut self, now: Instant) {
        self.acknowledged = Some(now);
    }

    /// Records that the leader has paused its requests until now. That time is no gap between writes.
    pub fn note_pause(&mut self, now: Instant) {
        self.last = Some(now);
    }

    /// Records the size of a request.
    pub fn note_bytes(&mut self, bytes: usize) {
        self.repeated_bytes += bytes;
    }

    /// The commit index that a request carries. `committed` is that of the leader.
    ///
    /// Only a request with uncommitted entries gets an older one, because their commit causes another request.
    pub fn announce(&mut self, committed: Option<LogId>, last_entry: Option<LogId>, now: Instant) -> Option<LogId> {
        if let Some((announced, at)) = self.announced
            && last_entry > committed
            && now < at + REPEAT_MAX
            && self.repeated_bytes < BATCH_BYTES_MAX
            && self.is_busy_without_readers()
        {
            return Some(announced).min(committed);
        }

        self.announced = committed.map(|committed| (committed, now));
        self.repeated_bytes = 0;
        committed
    }

    /// Ends when a request without entries is due. `None` before the first entries, because openraft then uses such
    /// requests to find the end of the follower's log.
    pub fn timer(&self) -> Option<BoxFuture<'static, ()>> {
        // Subscribe first, so that each read either shortens the delay or ends it.
        let mut reads = self.needs.reads();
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

        if self.needs.is_routine() && self.steady_requests >= BUSY_REQUESTS && !self.was_read_within(READERS_POSSIBLE) {
            return Some((self.mean_gap * 2).clamp(LONG_DELAY, STEADY_DELAY_MAX));
        }
        Some(if self.is_busy_without_readers() { LONG_DELAY } else { SHORT_DELAY })
    }

    /// Whether the group is busy, and no follower has asked for a read index lately.
    pub fn is_busy_without_readers(&self) -> bool {
        self.busy_requests >= BUSY_REQUESTS && !self.was_read_within(READERS_EXPECTED)
    }

    /// Whether a follower has asked for a read index within this time before the last request with entries, or after it.
    fn was_read_within(&self, time: Duration) -> bool {
        self.needs.last_read().zip(self.last).is_some_and(|(read, last)| last < read + time)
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
    fn slow_entries_that_follow_each_other_without_a_rest_make_a_group_busy() {
        for (rest, expected) in [(SHORT_DELAY, LONG_DELAY), (LONG_DELAY, SHORT_DELAY)] {
            let mut delay = CommitDelay::new(Arc::default());
            let mut now = Clock::system().now();
            for _ in 0..BUSY_REQUESTS {
                delay.note_entries(now);
                delay.note_acknowledged(now + SLOW_GAP);
                now += SLOW_GAP + rest;
            }
            assert_eq!(delay.duration(), Some(expected));
        }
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

    #[test]
    fn a_commit_index_is_repeated_for_a_limited_time_and_size() {
        let id = |index| Some(LogId::new(openraft::impls::leader_id_adv::LeaderId { term: 1, node_id: 1 }, index));
        let mut delay = CommitDelay::new(Arc::default());
        after(&mut delay, BUSY_REQUESTS, Duration::ZERO);
        let now = delay.last.expect("entries were sent");

        assert_eq!(delay.announce(id(1), id(2), now), id(1));
        assert_eq!(delay.announce(id(2), id(3), now), id(1));
        delay.note_bytes(BATCH_BYTES_MAX);
        assert_eq!(delay.announce(id(3), id(4), now), id(3));
        assert_eq!(delay.announce(id(4), id(5), now), id(3));
        assert_eq!(delay.announce(id(5), id(6), now + REPEAT_MAX), id(5));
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
