//! Moves of replicas that operators request: checks the request and writes the desired state; the nodes carry it out.

use trivet_base::catalog::{Directory, change};
use trivet_base::types::{Error, NodeId, Reason, Result, ShardId, Timestamp};
use trivet_node::peers::ask::Question;
use trivet_wire::admin::ShardDetails;

use super::{Control, VERB_TIMEOUT};

/// A request between nodes to move a replica.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub(super) struct MoveAsk {
    shard: ShardId,
    from: NodeId,
    to: NodeId,
}

impl Question for MoveAsk {
    const KIND: &'static str = "move";
    type Answer = Timestamp;
}

impl Control {
    /// Requests that the replica of a shard on `from` moves to `to`. Returns when this node's catalog cache shows the
    /// new desired state. If this move was requested already, the call succeeds again.
    ///
    /// Errors: `UNKNOWN_SHARD`, `UNKNOWN_NODE`; `INVALID_REQUEST` if the shard has no replica on `from`, or has one on
    /// `to`; `NO_QUORUM` if the shard has no leader or `to` does not respond; `CONFLICT` if `to` still holds a replica
    /// of the shard that is being removed.
    pub async fn move_shard(&self, shard: ShardId, from: NodeId, to: NodeId, dry_run: bool) -> Result<ShardDetails> {
        let descriptor = self.descriptor(shard)?;
        // Refuses shards without a leader: such a group cannot change its members, and one that never had a leader must
        // first be bootstrapped by its initial members.
        self.leader_of(&descriptor).await?;
        let wish = MoveAsk { shard, from, to };
        if dry_run {
            let wanted = self.check_move(wish).await?;
            let mut details = self.details_of(&descriptor);
            if wanted {
                details
                    .replicas
                    .iter_mut()
                    .filter(|replica| replica.node == from)
                    .for_each(|replica| replica.node = to);
            }
            return Ok(details);
        }
        let revision = self.node.member().ask_system_leader_for(&wish, VERB_TIMEOUT).await?;
        self.hear_of(revision).await?;
        Ok(self.details_of(&*self.descriptor(shard)?))
    }

    /// Writes the desired state, on the leader of shard 0. Returns a revision of the catalog that contains it.
    pub(super) async fn move_here(&self, wish: MoveAsk) -> Result<Timestamp> {
        self.check_move(wish).await?;
        let begin = || self.change(|directory| Ok(wanted(directory, wish)?.map(|write| ((), write))));
        let moved = self.apart(&[wish.shard], begin).await?;
        if moved.is_some() {
            tracing::info!(shard = %wish.shard, from = %wish.from, to = %wish.to, "moving a replica");
        }
        Ok(self.node.directory().revision())
    }

    /// Checks that a replica can move. Returns false if the catalog lists it on the target node already.
    async fn check_move(&self, wish: MoveAsk) -> Result<bool> {
        let moves = match wanted(&self.node.directory(), wish) {
            Err(error) if self.is_due_to_carrier(&[wish.shard], &error) => true,
            write => write?.is_some(),
        };
        if moves {
            self.is_free_for(wish.shard, wish.to).await?;
        }
        Ok(moves)
    }

    /// Checks that a node can take a replica of a shard: the node must respond, and must not hold a replica of this
    /// shard. A replica that is moving away counts too: it stays until its replacement has caught up.
    pub(super) async fn is_free_for(&self, shard: ShardId, node: NodeId) -> Result<()> {
        let report = self.report_of(node).await.ok_or_else(|| {
            Error::new(
                Reason::NoQuorum,
                format!("{node} does not respond, so nothing is moved to it: start it, or choose another node"),
            )
        })?;
        if report.shards.iter().any(|reported| reported.shard == shard) {
            let why = format!("{node} still has a replica of {shard} that is moving away; try again when it has gone");
            return Err(Error::new(Reason::Conflict, why));
        }
        Ok(())
    }
}

/// The write that moves the replica; `None` if the catalog lists it on the target node already.
fn wanted(directory: &Directory, wish: MoveAsk) -> Result<Option<trivet_base::types::Write>> {
    let shard = directory
        .shard(wish.shard)
        .ok_or_else(|| Error::new(Reason::UnknownShard, format!("there is no shard {}", wish.shard)))?;
    let Some(replica) = shard.replica_on(wish.from) else {
        if shard.replica_on(wish.to).is_some() {
            return Ok(None);
        }
        return Err(Error::invalid(format!(
            "{} has no replica on {}; `trivet shard describe {}` shows the nodes of its replicas",
            wish.shard, wish.from, wish.shard.0
        )));
    };
    if wish.from == wish.to {
        return Ok(None);
    }
    change::move_replica(directory, wish.shard, replica.id, wish.to).map(|(_, write)| Some(write))
}
