//! The requests between the replicas of a shard that is being compared, and their answers.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use trivet_base::runtime::Instant;
use trivet_base::types::{Epoch, Error, Reason, ReplicaId, Result, ShardId};
use trivet_shard::PieceBounds;

use super::pace::PIECE_WEIGHT_MAX;
use super::{Checks, metrics};
use crate::peers::ask::Question;

/// Requests the checksum of a piece at a marked log position. The answer is `None` if the node's checks are off.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct PieceAsk {
    pub shard: ShardId,
    /// The name of the mark.
    pub name: u64,
    pub from: Vec<u8>,
    /// `None` for the end of the shard.
    pub until: Option<Vec<u8>>,
}

impl Question for PieceAsk {
    const KIND: &'static str = "check_piece";
    type Answer = Option<PieceAnswer>;
}

/// One replica's checksum of a piece.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct PieceAnswer {
    pub replica: ReplicaId,
    /// The log index of the mark.
    pub index: u64,
    /// The checksum and the number of versions. `None` if the replica is known to be damaged.
    pub sum: Option<(u32, u64)>,
    /// The key before which the replica has stopped, if the requested piece was too large.
    pub stopped_at: Option<Vec<u8>>,
    /// How long the leader must wait before its next piece.
    pub pause: Duration,
}

/// Notifies a node that its replica differs from the majority.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct DiffersAsk {
    pub shard: ShardId,
    pub replica: ReplicaId,
    pub epoch: Epoch,
}

impl Question for DiffersAsk {
    const KIND: &'static str = "check_differs";
    type Answer = ();
}

/// Asks a leader whether the undamaged voters have recently agreed on the whole shard. If not, it compares them soon.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct AgreedAsk(pub ShardId);

impl Question for AgreedAsk {
    const KIND: &'static str = "check_agreed";
    type Answer = bool;
}

impl Checks {
    /// Answers the [`PieceAsk`] of another node.
    pub(crate) async fn answer_piece(&self, ask: PieceAsk, deadline: Instant) -> Result<Option<PieceAnswer>> {
        let shard = self.member.hosted(ask.shard)?;
        if self.options().percent == 0 {
            return shard.skip_checksum(ask.name, deadline).await.map(|()| None);
        }

        let now = self.member.clock().now();
        self.schedule.lock().progress_of(ask.shard, now).follow(shard.epoch(), ask.until.clone(), now);
        // This replica may have more versions than the leader, because each node compacts at its own time.
        self.read_piece(ask, 2 * PIECE_WEIGHT_MAX, deadline).await.map(Some)
    }

    /// Computes the checksum of a piece, and accounts for the work.
    pub(super) async fn read_piece(&self, ask: PieceAsk, weight_max: usize, deadline: Instant) -> Result<PieceAnswer> {
        let shard = self.member.hosted(ask.shard)?;
        let bounds = PieceBounds { from: ask.from, until: ask.until, weight_max };
        let (piece, took) = shard.piece_checksum(ask.name, bounds, deadline).await?;

        let is_damaged = shard.is_damaged() || self.member.damage().of_store().is_some();
        Ok(PieceAnswer {
            replica: shard.replica(),
            index: piece.sum.index,
            sum: (!is_damaged).then_some((piece.sum.checksum, piece.sum.versions)),
            stopped_at: piece.stopped_at,
            pause: self.charge(took),
        })
    }

    /// Answers a [`DiffersAsk`]: records the damage. The replica stops serving at once.
    pub(crate) fn note_difference(&self, ask: DiffersAsk) -> Result<()> {
        let shard = self.member.hosted(ask.shard)?;
        let damage = self.member.damage();
        let state = shard.state();
        if (shard.replica(), state.epoch) != (ask.replica, ask.epoch) {
            return Err(Error::new(Reason::WrongEpoch, "the replica has changed; compare it again"));
        }

        if damage.is_checked() && !shard.is_damaged() {
            tracing::error!(shard = %ask.shard, replica = %ask.replica, "this replica differs from the majority and stops serving; check the disk and the memory of this machine");
            damage.note(&state.start, &state.end)?;
            damage.flag(&shard);
            ::metrics::counter!(metrics::DAMAGE_FOUND).increment(1);
        }
        Ok(())
    }

    /// Whether the replicas have recently agreed. If not, a comparison follows soon. Fails unless this node leads.
    pub(crate) fn answer_agreed(&self, AgreedAsk(id): AgreedAsk) -> Result<bool> {
        let shard = self.member.hosted(id)?;
        let now = self.member.clock().now();
        if !shard.is_leader() {
            return Err(shard.not_leader());
        }
        Ok(self.schedule.lock().progress_of(id, now).request_agreement(shard.epoch(), now))
    }
}
