//! Node states that operators request (serving, spare, draining), decommissioning, and the switch for automatic
//! balancing.

use trivet_base::catalog::{NodeState, change};
use trivet_base::types::{Error, NodeId, Reason, Result, ShardId, Timestamp};
use trivet_node::Node;
use trivet_node::peers::ask::Question;

use crate::requests::{ask_leader, report_of};
use crate::revisions::wait_for_revision;
use crate::writer::CatalogWriter;

/// A request between nodes to change a node's state.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct NodeStateAsk {
    node: NodeId,
    standing: NodeState,
}

impl Question for NodeStateAsk {
    const KIND: &'static str = "standing";
    type Answer = Timestamp;
}

/// A request between nodes to remove a node from the cluster.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct DecommissionAsk(NodeId);

impl Question for DecommissionAsk {
    const KIND: &'static str = "decommission";
    type Answer = Timestamp;
}

/// A request between nodes to pause or resume automatic balancing.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct BalancingAsk(bool);

impl Question for BalancingAsk {
    const KIND: &'static str = "balancing";
    type Answer = Timestamp;
}

/// Changes the desired state of a node.
pub async fn set_node_state(node: &Node, id: NodeId, state: NodeState, dry_run: bool) -> Result<()> {
    if dry_run {
        return change::set_node_state(&node.directory(), id, state).map(|_| ());
    }
    let request = NodeStateAsk { node: id, standing: state };
    let revision = ask_leader(node, &request).await?;
    wait_for_revision(node, revision).await
}

/// Writes the new state, on the leader of shard 0.
pub async fn set_node_state_here(writer: &CatalogWriter, request: NodeStateAsk) -> Result<Timestamp> {
    let NodeStateAsk { node: id, standing: state } = request;
    if writer.write_if_due(|directory| change::set_node_state(directory, id, state)).await? {
        tracing::info!(node = %id, standing = state.as_str(), "changed the desired state of a node");
    }
    Ok(writer.revision())
}

/// Removes a node that holds nothing but its replica of the catalog.
pub async fn decommission(node: &Node, id: NodeId, dry_run: bool) -> Result<()> {
    if dry_run {
        return check_removal(node, id).await;
    }
    let revision = ask_leader(node, &DecommissionAsk(id)).await?;
    wait_for_revision(node, revision).await
}

/// Writes the removal, on the leader of shard 0.
pub async fn decommission_here(writer: &CatalogWriter, DecommissionAsk(id): DecommissionAsk) -> Result<Timestamp> {
    let node = writer.node();
    check_removal(node, id).await?;
    let now_ms = node.clock().wall_ms();
    let is_alive = |other| node.member().is_alive(other);
    if writer.write_if_due(|directory| change::remove_node(directory, id, now_ms, is_alive)).await? {
        tracing::info!(node = %id, "a node was decommissioned");
    }
    Ok(writer.revision())
}

/// Checks that a node can be removed from the cluster.
async fn check_removal(node: &Node, id: NodeId) -> Result<()> {
    let is_alive = |other| node.member().is_alive(other);
    if change::remove_node(&node.directory(), id, 0, is_alive)?.is_some() && still_holds(node, id).await {
        return Err(Error::new(
            Reason::Conflict,
            format!("{id} is still deleting replicas that have moved to other nodes; try again in a moment"),
        ));
    }
    Ok(())
}

/// Whether a node responds and still stores replicas of shards other than shard 0.
async fn still_holds(node: &Node, id: NodeId) -> bool {
    let report = report_of(node, id).await;
    report.is_some_and(|report| report.shards.iter().any(|shard| shard.shard != ShardId::SYSTEM))
}

/// Pauses or resumes automatic balancing.
pub async fn set_balancing(node: &Node, paused: bool) -> Result<()> {
    let revision = ask_leader(node, &BalancingAsk(paused)).await?;
    wait_for_revision(node, revision).await
}

/// Writes whether balancing is paused, on the leader of shard 0.
pub async fn set_balancing_here(writer: &CatalogWriter, BalancingAsk(paused): BalancingAsk) -> Result<Timestamp> {
    if writer.write_if_due(|directory| change::set_balancing(directory, paused)).await? {
        tracing::info!(paused, "automatic balancing was paused or resumed");
    }
    Ok(writer.revision())
}
