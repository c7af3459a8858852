//! Turns the mark of a fed shard into a time on this node's monotonic clock.
//!
//! A state with the [mark](trivet_base::types::Feed::mark) M has every change that the link's sources had committed
//! when the feed M was acknowledged. The leader notes the time before it proposes each feed. Versions grow in log
//! order, so the time of any feed up to M lies before that acknowledgement. The source age is the time since then.
//!
//! A follower that is read asks the leader how long ago the feeds were proposed, when it has a new mark. It subtracts
//! these durations from the time at which it asked. No wall clock is involved.
//!
//! The times are in memory only. They hold for the range of the shard and for each part of it, so they last through a
//! split and a change of the carrier, but not through a merge. Without them, the source age is unknown until the next
//! mark.

mod timeline;

use std::collections::HashMap;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::{Mutex, RwLock};
use tokio_util::sync::CancellationToken;
use trivet_base::runtime::{Instant, spawn, timeout_at};
use trivet_base::types::{Epoch, NodeId, ShardId, Timestamp};

use self::timeline::Timeline;
pub use self::timeline::densest;
use super::Member;
use crate::peers::ask::Question;

/// Reads renew the proofs of source ages in the background. After a longer pause between reads, the proof is outdated.
const PAUSE: Duration = Duration::from_millis(150);
/// How long the first reads after a pause wait for a new proof.
const RENEWAL_WAIT: Duration = Duration::from_millis(200);
/// Pause before a follower repeats a request that has not given it the time of its mark.
const ASK_AGAIN: Duration = Duration::from_secs(1);

/// Asks a node how long ago the feeds of a shard were proposed, from a mark on.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct FeedTimesAsk {
    shard: ShardId,
    epoch: Epoch,
    mark: Timestamp,
}

impl Question for FeedTimesAsk {
    const KIND: &'static str = "feed_times";
    type Answer = Vec<(Timestamp, Duration)>;
}

/// The current series of reads without a pause.
#[derive(Default)]
pub struct ReadSeries {
    /// The times of the first and the last read.
    span: Option<(Instant, Instant)>,
}

impl ReadSeries {
    /// Notes a read. If it is one of the first of its series, returns until when it may wait for a new proof. The read
    /// keeps at least half of its time.
    pub fn wait_until(&mut self, now: Instant, deadline: Instant) -> Option<Instant> {
        let first = self.span.filter(|&(_, last)| now <= last + PAUSE).map_or(now, |(first, _)| first);
        let until = (first + RENEWAL_WAIT).min(now + deadline.saturating_duration_since(now) / 2);
        // The wait itself is no pause. Otherwise each read of a lone caller would wait on a node that is cut off.
        self.span = Some((first, now.max(until)));
        (now < until).then_some(until)
    }
}

/// The times of the feeds of all shards on this node.
#[derive(Default)]
pub(super) struct FeedTimes(RwLock<FeedTimesByShard>);

type FeedTimesByShard = HashMap<(ShardId, Epoch), Arc<Mutex<ShardFeedTimes>>>;

#[derive(Default)]
struct ShardFeedTimes {
    /// The keys of the shard in this epoch, if this node has seen them.
    range: Option<Range<Bytes>>,
    timeline: Timeline,
    reads: ReadSeries,
    request: Option<TimesRequest>,
}

/// A follower's last request for times.
struct TimesRequest {
    mark: Timestamp,
    sent: Instant,
    ended: CancellationToken,
}

impl Member {
    /// Notes a feed that was proposed after `proposed`, and applied with this version.
    pub(crate) fn note_feed(&self, shard: ShardId, epoch: Epoch, version: Timestamp, proposed: Instant) {
        let mark = self.replicas().get(shard).and_then(|replica| replica.state().feeds.mark());
        self.feeds_of(shard, epoch).lock().timeline.add(version, proposed, mark);
    }

    /// Answers a [`FeedTimesAsk`].
    pub(crate) fn feed_ages(&self, FeedTimesAsk { shard, epoch, mark }: FeedTimesAsk) -> Vec<(Timestamp, Duration)> {
        let known = self.feeds_of(shard, epoch);
        let known = known.lock();
        let now = self.clock().now();
        known.timeline.since(mark).map(|(version, time)| (version, now.saturating_duration_since(time))).collect()
    }

    /// A state of the shard with this mark has every change that the sources had committed at the returned time.
    pub(crate) fn time_of_mark(&self, shard: ShardId, epoch: Epoch, mark: Timestamp) -> Option<Instant> {
        self.feeds_of(shard, epoch).lock().timeline.time_of(mark)
    }

    /// Lets a follower learn the time of a mark from its leader. Only the first reads after a pause wait for that.
    pub(crate) async fn learn_time_of_mark(&self, shard: ShardId, epoch: Epoch, mark: Timestamp, deadline: Instant) {
        let leader = self.replicas().get(shard).and_then(|replica| replica.leader());
        let Some((_, leader)) = leader.filter(|(_, leader)| *leader != self.id()) else { return };

        let shared = self.feeds_of(shard, epoch);
        let now = self.clock().now();
        let wait = {
            let mut known = shared.lock();
            let until = known.reads.wait_until(now, deadline);
            if known.timeline.reaches(mark) {
                return;
            }

            // Reads share one request. One that has ended is repeated only for a newer mark, or after a pause.
            known
                .request
                .take_if(|last| last.ended.is_cancelled() && (last.mark < mark || last.sent + ASK_AGAIN < now));
            let ask = || self.ask_for_times(leader, FeedTimesAsk { shard, epoch, mark }, shared.clone());
            let request = known.request.get_or_insert_with(ask);
            until.map(|until| (until, request.ended.clone()))
        };

        if let Some((until, ended)) = wait {
            timeout_at(until, ended.cancelled()).await;
        }
    }

    fn ask_for_times(&self, leader: NodeId, question: FeedTimesAsk, known: Arc<Mutex<ShardFeedTimes>>) -> TimesRequest {
        let peers = self.peers().clone();
        let sent = self.clock().now();
        let ended = CancellationToken::new();
        let ends = ended.clone().drop_guard();

        spawn(async move {
            let _ends = ends;
            // After a failure, the follower states the age of an earlier mark.
            let Some(Ok(ages)) = timeout_at(sent + ASK_AGAIN, peers.ask(leader, &question)).await else { return };
            let mut known = known.lock();
            for (version, age) in ages {
                if let Some(time) = sent.checked_sub(age) {
                    known.timeline.add(version, time, Some(question.mark));
                }
            }
        });
        TimesRequest { mark: question.mark, sent, ended }
    }

    fn feeds_of(&self, shard: ShardId, epoch: Epoch) -> Arc<Mutex<ShardFeedTimes>> {
        if let Some(known) = self.feed_times.0.read().get(&(shard, epoch)) {
            return known.clone();
        }

        let state = self.replicas().get(shard).map(|replica| replica.state());
        let range = state.filter(|state| state.epoch == epoch).map(|state| state.start.clone()..state.end.clone());
        let mut all = self.feed_times.0.write();
        let timeline = range.as_ref().map(|range| inherited_timeline(&all, range)).unwrap_or_default();

        // The child of a split may still need the previous epoch of its parent.
        let previous = all.keys().filter(|key| key.0 == shard && key.1 < epoch).map(|key| key.1).max();
        let directory = self.directory();
        let exists = |shard| directory.shard(shard).is_some() || self.replicas().get(shard).is_some();
        all.retain(|&(other, its_epoch), _| if other == shard { Some(its_epoch) >= previous } else { exists(other) });

        let known = ShardFeedTimes { range, timeline, ..ShardFeedTimes::default() };
        all.entry((shard, epoch)).or_insert_with(|| Arc::new(Mutex::new(known))).clone()
    }
}

/// The newest times of a shard that has had all these keys. All their feeds have one order with the feeds of that
/// shard.
fn inherited_timeline(all: &FeedTimesByShard, keys: &Range<Bytes>) -> Timeline {
    let covering = all.values().filter_map(|known| {
        let known = known.lock();
        let range = known.range.as_ref()?;
        (range.start <= keys.start && keys.end <= range.end).then(|| known.timeline.clone())
    });
    covering.max_by_key(Timeline::newest).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    #[test]
    fn only_the_first_reads_after_a_pause_wait_for_a_proof() {
        let mut series = ReadSeries::default();
        let began = Clock::system().now();
        let at = |ms| began + Duration::from_millis(ms);
        let waits = [0, 201, 300, 400, 1_000, 1_050].map(|ms| series.wait_until(at(ms), at(ms + 5_000)));
        assert_eq!(waits, [Some(at(200)), None, None, None, Some(at(1_200)), Some(at(1_200))]);
        assert_eq!(series.wait_until(at(9_000), at(9_020)), Some(at(9_010)));
    }
}
