//! Chooses the piece that this node compares next.
//!
//! A *pass* compares all pieces of a shard in key order. The shard that has waited longest comes first, but shards
//! that wait for a repair get every second turn. Followers track the position too, so a new leader continues the pass.

use std::collections::BTreeMap;
use std::time::Duration;

use trivet_base::runtime::Instant;
use trivet_base::types::{Epoch, ShardId};

use super::verdict::PieceVerdict;

/// Time between two passes over a shard that waits for a repair.
const URGENT_EVERY: Duration = Duration::from_secs(5);
/// How long a pass in which the replicas agreed permits a repair.
const AGREEMENT_LASTS: Duration = Duration::from_secs(60);

/// The progress of one shard.
#[derive(Debug)]
pub(super) struct PassProgress {
    /// The first storage key of the next piece. Empty at the start of a pass.
    pub from: Vec<u8>,
    /// When the last pass has ended or was interrupted.
    waits_since: Instant,
    /// The epoch in which this node has compared all pieces of the pass so far, if the replicas agreed on each.
    agreeing: Option<Epoch>,
    /// The epoch and the end of the last pass, if the replicas have agreed from its start until now.
    agreed: Option<(Epoch, Instant)>,
    is_urgent: bool,
    is_disputed: bool,
}

impl PassProgress {
    /// Records the verdict on a piece. `next` begins the next piece, or is `None` after the last one.
    pub fn advance(&mut self, verdict: &PieceVerdict, epoch: Epoch, next: Option<Vec<u8>>, now: Instant) {
        let agrees = *verdict == PieceVerdict::Agreed && (self.from.is_empty() || self.agreeing == Some(epoch));
        self.agreeing = agrees.then_some(epoch);
        self.agreed.take_if(|_| !agrees);
        self.is_disputed |= *verdict == PieceVerdict::Disputed;

        if next.is_none() {
            self.waits_since = now;
            self.is_urgent = false;
            if agrees {
                self.agreed = Some((epoch, now));
                self.is_disputed = false;
                ::metrics::counter!(super::metrics::SHARD_PASSES).increment(1);
            }
        }
        self.from = next.unwrap_or_default();
    }

    /// Records that another node compares a piece. That node also reports disputes from now on.
    pub fn follow(&mut self, epoch: Epoch, next: Option<Vec<u8>>, now: Instant) {
        self.advance(&PieceVerdict::Incomplete, epoch, next, now);
        self.is_disputed = false;
    }

    /// Lets other shards go first, after a comparison has failed.
    pub fn postpone(&mut self, now: Instant) {
        self.waits_since = now;
    }

    /// Whether the replicas have recently agreed on the whole shard. If not, a pass follows soon.
    pub fn request_agreement(&mut self, epoch: Epoch, now: Instant) -> bool {
        self.is_urgent = !self.agreed.is_some_and(|(then, at)| then == epoch && now < at + AGREEMENT_LASTS);
        !self.is_urgent
    }
}

/// The progress of the shards on this node.
#[derive(Debug, Default)]
pub(super) struct CheckSchedule {
    shards: BTreeMap<ShardId, PassProgress>,
    prefers_urgent: bool,
}

impl CheckSchedule {
    /// The progress of a shard. An unknown shard begins to wait for its first pass.
    pub fn progress_of(&mut self, shard: ShardId, now: Instant) -> &mut PassProgress {
        self.shards.entry(shard).or_insert(PassProgress {
            from: Vec::new(),
            waits_since: now,
            agreeing: None,
            agreed: None,
            is_urgent: false,
            is_disputed: false,
        })
    }

    /// The shard whose turn it is. `hosted` has all shards on this node, each with whether the node can compare it now.
    pub fn next(&mut self, hosted: &BTreeMap<ShardId, bool>, every: Duration, now: Instant) -> Option<ShardId> {
        self.shards.retain(|shard, _| hosted.contains_key(shard));
        self.prefers_urgent = !self.prefers_urgent;
        let prefers_urgent = self.prefers_urgent;

        let due = hosted.iter().filter_map(|(&shard, &can)| {
            let PassProgress { waits_since, is_urgent, .. } = *self.progress_of(shard, now);
            let wait = if is_urgent { every.min(URGENT_EVERY) } else { every };
            (can && waits_since + wait <= now).then_some((is_urgent != prefers_urgent, waits_since, shard))
        });
        due.min().map(|(.., shard)| shard)
    }

    /// The shards whose replicas differ without a majority.
    pub fn disputed(&self) -> Vec<ShardId> {
        self.shards.iter().filter(|(_, progress)| progress.is_disputed).map(|(&shard, _)| shard).collect()
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    #[test]
    fn a_shard_waits_between_passes_unless_a_repair_needs_one() {
        let mut schedule = CheckSchedule::default();
        let start = Clock::system().now();
        let every = Duration::from_secs(600);
        let led = ShardId(2);
        let now = start + every;
        let hosted = BTreeMap::from([(ShardId(1), false), (led, true)]);
        assert_eq!(schedule.next(&hosted, every, start), None);
        for next in [Some(vec![5]), None] {
            assert_eq!(schedule.next(&hosted, every, now), Some(led));
            schedule.progress_of(led, now).advance(&PieceVerdict::Incomplete, Epoch(1), next, now);
        }
        assert_eq!(schedule.next(&hosted, every, now + URGENT_EVERY), None);
        assert!(!schedule.progress_of(led, now).request_agreement(Epoch(1), now));
        assert_eq!(schedule.next(&hosted, every, now + URGENT_EVERY), Some(led));
    }

    #[test]
    fn a_repair_needs_a_recent_agreement_on_every_piece_in_one_epoch() {
        let now = Clock::system().now();
        let permits = |first: PieceVerdict, first_epoch: u64, later: Duration| {
            let mut schedule = CheckSchedule::default();
            let progress = schedule.progress_of(ShardId(1), now);
            progress.advance(&first, Epoch(first_epoch), Some(vec![5]), now);
            progress.advance(&PieceVerdict::Agreed, Epoch(2), None, now);
            progress.request_agreement(Epoch(2), now + later)
        };
        assert!(permits(PieceVerdict::Agreed, 2, Duration::ZERO));
        assert!(!permits(PieceVerdict::Agreed, 2, AGREEMENT_LASTS));
        assert!(!permits(PieceVerdict::Agreed, 1, Duration::ZERO));
        assert!(!permits(PieceVerdict::Incomplete, 2, Duration::ZERO));
        assert!(!permits(PieceVerdict::Disputed, 2, Duration::ZERO));
    }
}
