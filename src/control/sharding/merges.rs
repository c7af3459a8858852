//! Merges of adjacent shards: checks the request and writes the desired state; the nodes carry it out.

use futures::future::BoxFuture;
use trivet_base::catalog::{Directory, change};
use trivet_base::types::{Error, NodeId, Reason, Result, ShardId, Timestamp, Write};
use trivet_node::Node;
use trivet_node::peers::ask::Question;
use trivet_node::replicas::MergeEvent;
use trivet_wire::admin::ShardDetails;

use crate::catalog_writes::revisions::{wait_for_newest, wait_for_revision};
use crate::catalog_writes::writer::CatalogWriter;
use crate::handle::Control;
use crate::requests::ask_leader;
use crate::sharding::guests::{is_due_to_carrier, outside_carriers};
use crate::sharding::moves::check_move_target;
use crate::sharding::shards::{descriptor_of, details_of, leader_of};

/// A request between nodes to merge two shards.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct MergeAsk {
    pub left: ShardId,
    pub right: ShardId,
}

impl Question for MergeAsk {
    const KIND: &'static str = "merge";
    type Answer = Timestamp;
}

impl Control {
    /// Requests that a shard absorbs its right neighbour. Returns when this node's catalog cache shows the request.
    ///
    /// Both shards keep serving while the replicas of the right one move to the nodes of the left one. Shortly
    /// afterwards they become one shard. If a member fails at that point, the merge is aborted, both shards keep their
    /// ranges, and the client has to request the merge again. If this merge was requested already, the call succeeds
    /// again. With `dry_run` it returns what the left shard would become.
    ///
    /// Errors: `UNKNOWN_SHARD`; `INVALID_REQUEST` if the right shard does not follow the left one; `CONFLICT` if one of
    /// them is being split, or merged with another; `NO_QUORUM` if one of them has no leader.
    pub fn merge_shards(&self, left: ShardId, right: ShardId, dry_run: bool) -> BoxFuture<'_, Result<ShardDetails>> {
        Box::pin(merge_shards(&self.node, left, right, dry_run))
    }
}

/// Requests that a shard absorbs its right neighbour.
pub async fn merge_shards(node: &Node, left: ShardId, right: ShardId, dry_run: bool) -> Result<ShardDetails> {
    let request = MergeAsk { left, right };
    // The shards may have been split or merged since this node's catalog cache was updated.
    wait_for_newest(node).await?;
    let one = descriptor_of(node, left)?;
    let other = descriptor_of(node, right)?;

    // Refuses shards without a leader: a group that never had one must first be bootstrapped by its initial members.
    leader_of(node, &one).await?;
    leader_of(node, &other).await?;

    if dry_run {
        check_merge(node, request).await?;
        let mut details = details_of(node, &one);
        details.end = other.end.clone().into();
        return Ok(details);
    }

    let revision = ask_leader(node, &request).await?;
    wait_for_revision(node, revision).await?;
    Ok(details_of(node, &*descriptor_of(node, left)?))
}

/// Writes the desired merge, on the leader of shard 0. Returns a revision of the catalog that contains it.
pub async fn merge_here(writer: &CatalogWriter, request: MergeAsk) -> Result<Timestamp> {
    check_merge(writer.node(), request).await?;
    let begin = || writer.write_if_due(|directory| merge_write(directory, request));
    if outside_carriers(writer, &[request.left, request.right], begin).await? {
        tracing::info!(shard = %request.left, right = %request.right, "merging two shards");
    }
    Ok(writer.revision())
}

/// Checks that two shards can be merged: each node that would get a replica of the right shard must be able to take it.
async fn check_merge(node: &Node, request: MergeAsk) -> Result<()> {
    let directory = node.directory();
    let begins = match merge_write(&directory, request) {
        Err(error) if is_due_to_carrier(node, &[request.left, request.right], &error) => true,
        write => write?.is_some(),
    };

    if begins {
        for to in newcomers(&directory, request) {
            check_move_target(node, request.right, to).await?;
        }
    }
    Ok(())
}

/// Records in the catalog, on the leader of shard 0, that two shards were merged or that their merge was aborted.
pub async fn note_merge(writer: &CatalogWriter, event: MergeEvent) -> Result<()> {
    let note = if event.merged { change::finish_merge } else { change::abandon_merge };
    if writer.write_if_due(|directory| note(directory, event.shard, event.epoch)).await? {
        tracing::info!(shard = %event.shard, merged = event.merged, "a merge has ended");
    }
    Ok(())
}

/// The write that requests the merge; `None` if it is requested already.
fn merge_write(directory: &Directory, request: MergeAsk) -> Result<Option<Write>> {
    let known = |shard: ShardId| {
        directory.shard(shard).ok_or_else(|| Error::new(Reason::UnknownShard, format!("there is no shard {shard}")))
    };
    let left = known(request.left)?;
    let right = known(request.right)?;

    if left.table != right.table || left.end != right.start {
        return Err(Error::invalid(format!(
            "{} does not begin where {} ends: only adjacent shards can be merged, the left one named first; `trivet \
             shard list` shows their order",
            right.id, left.id
        )));
    }

    change::begin_merge(directory, left.id).map(|(_, write)| write)
}

/// The nodes on which the right shard needs a new replica.
fn newcomers(directory: &Directory, request: MergeAsk) -> Vec<NodeId> {
    let (Some(left), Some(right)) = (directory.shard(request.left), directory.shard(request.right)) else {
        return Vec::new();
    };
    let nodes = left.replicas.iter().map(|replica| replica.node);
    nodes.filter(|&node| right.replica_on(node).is_none()).collect()
}
