//! Moves of replicas that operators request: checks the request and writes the desired state; the nodes carry it out.

use futures::future::BoxFuture;
use trivet_base::catalog::{Directory, change};
use trivet_base::types::{Error, NodeId, Reason, Result, ShardId, Timestamp, Write};
use trivet_node::Node;
use trivet_node::peers::ask::Question;
use trivet_wire::admin::ShardDetails;

use crate::catalog_writes::revisions::wait_for_revision;
use crate::catalog_writes::writer::CatalogWriter;
use crate::handle::Control;
use crate::requests::{ask_leader, report_of};
use crate::sharding::guests::{is_due_to_carrier, outside_carriers};
use crate::sharding::shards::{descriptor_of, details_of, leader_of};

/// A request between nodes to move a replica.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct MoveAsk {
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
    pub fn move_shard(
        &self,
        shard: ShardId,
        from: NodeId,
        to: NodeId,
        dry_run: bool,
    ) -> BoxFuture<'_, Result<ShardDetails>> {
        Box::pin(move_shard(&self.node, shard, from, to, dry_run))
    }
}

/// Requests that the replica of a shard on `from` moves to `to`.
pub async fn move_shard(node: &Node, shard: ShardId, from: NodeId, to: NodeId, dry_run: bool) -> Result<ShardDetails> {
    let descriptor = descriptor_of(node, shard)?;
    // Refuses shards without a leader: such a group cannot change its members, and one that never had a leader must
    // first be bootstrapped by its initial members.
    leader_of(node, &descriptor).await?;

    let request = MoveAsk { shard, from, to };
    if dry_run {
        let would_move = check_move(node, request).await?;
        let mut details = details_of(node, &descriptor);
        if would_move {
            details.replicas.iter_mut().filter(|replica| replica.node == from).for_each(|replica| replica.node = to);
        }
        return Ok(details);
    }

    let revision = ask_leader(node, &request).await?;
    wait_for_revision(node, revision).await?;
    Ok(details_of(node, &*descriptor_of(node, shard)?))
}

/// Writes the desired state, on the leader of shard 0. Returns a revision of the catalog that contains it.
pub async fn move_here(writer: &CatalogWriter, request: MoveAsk) -> Result<Timestamp> {
    check_move(writer.node(), request).await?;
    let begin = || writer.write_if_due(|directory| move_write(directory, request));
    if outside_carriers(writer, &[request.shard], begin).await? {
        tracing::info!(shard = %request.shard, from = %request.from, to = %request.to, "moving a replica");
    }
    Ok(writer.revision())
}

/// Checks that a replica can move. Returns false if the catalog lists it on the target node already.
async fn check_move(node: &Node, request: MoveAsk) -> Result<bool> {
    let moves = match move_write(&node.directory(), request) {
        Err(error) if is_due_to_carrier(node, &[request.shard], &error) => true,
        write => write?.is_some(),
    };
    if moves {
        check_move_target(node, request.shard, request.to).await?;
    }
    Ok(moves)
}

/// Checks that a node can take a replica of a shard: the node must respond, and must not hold a replica of this
/// shard. A replica that is moving away counts too: it stays until its replacement has caught up.
pub async fn check_move_target(node: &Node, shard: ShardId, to: NodeId) -> Result<()> {
    let report = report_of(node, to).await.ok_or_else(|| {
        Error::new(
            Reason::NoQuorum,
            format!("{to} does not respond, so nothing is moved to it: start it, or choose another node"),
        )
    })?;

    if report.shards.iter().any(|reported| reported.shard == shard) {
        let why = format!("{to} still has a replica of {shard} that is moving away; try again when it has gone");
        return Err(Error::new(Reason::Conflict, why));
    }
    Ok(())
}

/// The write that moves the replica; `None` if the catalog lists it on the target node already.
fn move_write(directory: &Directory, request: MoveAsk) -> Result<Option<Write>> {
    let shard = directory
        .shard(request.shard)
        .ok_or_else(|| Error::new(Reason::UnknownShard, format!("there is no shard {}", request.shard)))?;

    let Some(replica) = shard.replica_on(request.from) else {
        if shard.replica_on(request.to).is_some() {
            return Ok(None);
        }
        return Err(Error::invalid(format!(
            "{} has no replica on {}; `trivet shard describe {}` shows the nodes of its replicas",
            request.shard, request.from, request.shard.0
        )));
    };
    if request.from == request.to {
        return Ok(None);
    }

    change::move_replica(directory, request.shard, replica.id, request.to).map(|(_, write)| Some(write))
}
