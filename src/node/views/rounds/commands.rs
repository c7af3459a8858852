//! Sends the commands of a round to the shards of a view, and asks these shards how far the round has come.

use bytes::{Buf, Bytes};
use trivet_base::catalog::TableEntry;
use trivet_base::keyspace::{Watermark, Watermarks};
use trivet_base::runtime::Instant;
use trivet_base::types::{Error, Reason, Result, ShardDescriptor, ShardId, Timestamp, ViewCut};
use trivet_shard::{Command, RoundCommand};

use crate::membership::Member;
use crate::peers::ask::{HexBytes, Question};
use crate::replicas::Fitness;

/// The kind of request that applies a [`RoundCommand`]. The body is a shard's id and an encoded [`Command`].
pub const ROUND_COMMAND: &str = "round_command";

/// Sends a command to the shard that owns its range, and returns the shard's last timestamp.
///
/// Errors: `CONFLICT` if the shard has refused it, because it is further than the sender knew.
pub async fn send(member: &Member, view: &TableEntry, command: RoundCommand) -> Result<Timestamp> {
    let shard = view.shards.locate(&command.view.0);
    let encoded = Command { round: Some(Box::new(command)), ..Command::default() }.encode();
    let body = [&shard.id.0.to_be_bytes()[..], &encoded].concat();
    member.ask_shard_leader_encoded(shard, ROUND_COMMAND, body.into()).await
}

/// Answers a request of the kind [`ROUND_COMMAND`].
pub async fn apply(member: &Member, fitness: &Fitness, mut body: Bytes, deadline: Instant) -> Result<Timestamp> {
    let incomplete = || Error::invalid("a command of a view's round is incomplete");
    let shard = member.hosted(ShardId(body.try_get_u64().map_err(|_| incomplete())?))?;
    let command = Command::decode(body)?.round.ok_or_else(incomplete)?;
    fitness.refuse_view_update(&shard)?;

    let outcome = shard.apply_round(command, deadline).await?;
    if !outcome.applied {
        return Err(Error::new(Reason::Conflict, "a shard of the view is at another point of the round"));
    }
    Ok(outcome.timestamp)
}

/// The encoded keys that a shard owns.
pub fn range_of(shard: &ShardDescriptor) -> (Bytes, Bytes) {
    (Bytes::copy_from_slice(&shard.start), Bytes::copy_from_slice(&shard.end))
}

/// Asks the leader of a view's shard what it knows about the rounds.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct RoundStatusAsk {
    shard: ShardId,
    start: HexBytes,
    end: HexBytes,
}

impl Question for RoundStatusAsk {
    const KIND: &'static str = "round_status";
    type Answer = RoundStatus;
}

/// The answer to a [`RoundStatusAsk`]: see [`trivet_shard::RoundState`].
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct RoundStatus {
    pub(super) cut: ViewCut,
    pub(super) goal: Option<ViewCut>,
    pub(super) last_timestamp: Timestamp,
    /// Whether the watermarks of the whole shard show its cut.
    pub(super) is_uniform: bool,
    applied: HexBytes,
}

impl RoundStatusAsk {
    /// Reads the status once a quorum has confirmed that this node leads the shard.
    pub async fn answer(&self, member: &Member, deadline: Instant) -> Result<RoundStatus> {
        let shard = member.hosted(self.shard)?;
        shard.confirm(deadline).await?;
        let state = shard.state();
        if !state.owns_all(&self.start.0, &self.end.0) {
            return Err(Error::new(Reason::WrongEpoch, format!("the range of {} is changing", self.shard)));
        }

        Ok(RoundStatus {
            cut: state.rounds.cut.clone(),
            goal: state.rounds.goal.clone(),
            last_timestamp: state.last_timestamp,
            is_uniform: state.watermarks.sections(&state.start, &state.end).len() == 1,
            applied: HexBytes(state.rounds.applied.encode()),
        })
    }
}

impl RoundStatus {
    /// Requests the status of a shard.
    pub(super) async fn request(member: &Member, shard: &ShardDescriptor) -> Result<RoundStatus> {
        let (start, end) = range_of(shard);
        member
            .ask_shard_leader(shard, &RoundStatusAsk { shard: shard.id, start: HexBytes(start), end: HexBytes(end) })
            .await
    }

    /// The number of the newest round that the shard knows.
    pub(super) fn newest_round(&self) -> u64 {
        self.goal.as_ref().unwrap_or(&self.cut).number
    }

    /// The ranges of the shard, each with the parts of the inputs that it has applied for a goal.
    pub(super) fn sections(&self, shard: &ShardDescriptor, goal: &ViewCut) -> Result<Vec<Watermark>> {
        let applied = if self.goal.as_ref() == Some(goal) { self.applied.0.clone() } else { Bytes::new() };
        let applied =
            Watermarks::decode(applied).ok_or_else(|| Error::internal("the progress of a round cannot be decoded"))?;
        let (start, end) = range_of(shard);
        Ok(applied.sections(&start, &end))
    }
}
