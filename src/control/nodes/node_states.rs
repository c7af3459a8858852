//! Node states that operators request (serving, spare, draining), decommissioning, and the switch for automatic
//! balancing.

use std::time::Duration;

use futures::StreamExt;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use trivet_base::catalog::{Directory, NodeState, change};
use trivet_base::runtime::{sleep, timeout};
use trivet_base::types::{Error, NodeId, Reason, ReplicaId, Result, ShardId, Timestamp, Write};
use trivet_node::peers::ask::Question;
use trivet_node::{Node, ReportAsk};

use crate::catalog_writes::revisions::wait_for_revision;
use crate::catalog_writes::writer::CatalogWriter;
use crate::handle::Control;
use crate::requests::{CHANGE_TIMEOUT, ask_leader, gather, report_of};
use crate::sharding::copies::{ADD_A_NODE, DrainProspects};

/// Interval between checks whether the catalog's group has removed a node.
const REMOVAL_CHECK_EVERY: Duration = Duration::from_millis(100);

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

impl Control {
    /// Changes the desired state of a node. Returns when this node's catalog cache shows the new state, before any
    /// replica or leadership has moved because of it.
    ///
    /// Errors: `UNKNOWN_NODE`.
    pub fn set_node_state(&self, node: NodeId, state: NodeState, dry_run: bool) -> BoxFuture<'_, Result<()>> {
        Box::pin(set_node_state(&self.node, node, state, dry_run))
    }

    /// Removes a node that holds nothing but its replica of the catalog. Its data directory can never join again.
    ///
    /// Errors: `UNKNOWN_NODE`; `INVALID_REQUEST` while replicas are still placed on the node, and for the last node;
    /// `CONFLICT` while the node is still deleting replicas that have moved; `RESULT_UNDETERMINED` if the catalog may
    /// still need its vote.
    pub fn decommission(&self, node: NodeId, dry_run: bool) -> BoxFuture<'_, Result<()>> {
        Box::pin(decommission(&self.node, node, dry_run))
    }

    /// Pauses or resumes automatic balancing.
    pub fn set_balancing(&self, paused: bool) -> BoxFuture<'_, Result<()>> {
        Box::pin(set_balancing(&self.node, paused))
    }
}

/// Changes the desired state of a node.
pub async fn set_node_state(node: &Node, id: NodeId, state: NodeState, dry_run: bool) -> Result<()> {
    if dry_run {
        return state_change(node, &node.directory(), id, state).map(|_| ());
    }

    let request = NodeStateAsk { node: id, standing: state };
    let revision = ask_leader(node, &request).await?;
    wait_for_revision(node, revision).await
}

/// Writes the new state, on the leader of shard 0.
pub async fn set_node_state_here(writer: &CatalogWriter, request: NodeStateAsk) -> Result<Timestamp> {
    let NodeStateAsk { node: id, standing: state } = request;
    if writer.write_if_due(|directory| state_change(writer.node(), directory, id, state)).await? {
        tracing::info!(node = %id, standing = state.as_str(), "changed the desired state of a node");
    }
    Ok(writer.revision())
}

fn state_change(node: &Node, directory: &Directory, id: NodeId, state: NodeState) -> Result<Option<Write>> {
    if state == NodeState::Draining {
        change::check_drain(directory, id, node.clock().wall_ms())?;
    }
    change::set_node_state(directory, id, state)
}

/// Makes a spare an ordinary node, because it is about to get a replica. Does nothing to other nodes.
pub async fn put_spare_into_service(writer: &CatalogWriter, id: NodeId) -> Result<()> {
    let is_spare = |directory: &Directory| directory.node(id).is_some_and(|row| row.standing == NodeState::Spare);
    let serve = |directory: &Directory| match is_spare(directory) {
        true => change::set_node_state(directory, id, NodeState::Serving),
        false => Ok(None),
    };

    if is_spare(&writer.node().directory()) && writer.write_if_due(serve).await? {
        tracing::info!(node = %id, "a spare is needed, and serves from now on");
    }
    Ok(())
}

/// Removes a node that holds nothing but its replica of the catalog. After a success, the node may be killed.
pub async fn decommission(node: &Node, id: NodeId, dry_run: bool) -> Result<()> {
    if dry_run {
        return check_removal(node, id, &silent_nodes(node).await).await;
    }

    let revision = ask_leader(node, &DecommissionAsk(id)).await?;
    wait_for_revision(node, revision).await?;

    // The leader may change, and a silent node must not delay the answer.
    let staying: Vec<NodeId> = node.directory().nodes().map(|row| row.id).collect();
    let mut confirmations: FuturesUnordered<_> =
        staying.into_iter().map(|other| wait_for_removal(node, other, revision)).collect();
    timeout(CHANGE_TIMEOUT, confirmations.next()).await.flatten().ok_or_else(|| {
        let text = format!(
            "node {} is leaving, but the catalog may still need its vote: keep it running, start the nodes that are \
             down, and repeat the command",
            id.0
        );
        Error::new(Reason::ResultUndetermined, text)
    })
}

/// Waits until `other` leads the catalog's group at this revision or later, and has committed a configuration without
/// the replicas that the catalog no longer lists.
async fn wait_for_removal(node: &Node, other: NodeId, revision: Timestamp) {
    let is_listed = |member: &ReplicaId| {
        let directory = node.directory();
        directory.shard(ShardId::SYSTEM).is_some_and(|row| row.replicas.iter().any(|replica| replica.id == *member))
    };

    loop {
        if let Some(report) = report_of(node, other).await
            && report.revision >= revision
            && let Some(group) = report.shards.iter().find(|shard| shard.shard == ShardId::SYSTEM)
            && group.is_leader()
            && group.members_applied
            && group.voters.iter().chain(&group.learners).all(is_listed)
        {
            return;
        }
        sleep(REMOVAL_CHECK_EVERY).await;
    }
}

/// Writes the removal, on the leader of shard 0.
pub async fn decommission_here(writer: &CatalogWriter, DecommissionAsk(id): DecommissionAsk) -> Result<Timestamp> {
    let node = writer.node();
    let silent = silent_nodes(node).await;
    check_removal(node, id, &silent).await?;

    let now_ms = node.clock().wall_ms();
    let is_alive = |other: NodeId| !silent.contains(&other);
    if writer.write_if_due(|directory| change::remove_node(directory, id, now_ms, is_alive)).await? {
        tracing::info!(node = %id, "a node was decommissioned");
    }
    Ok(writer.revision())
}

/// The nodes that do not answer now. Recent messages do not show that: followers send each other none.
async fn silent_nodes(node: &Node) -> Vec<NodeId> {
    gather(node, &ReportAsk).await.1
}

/// Checks that a node can be removed from the cluster.
async fn check_removal(node: &Node, id: NodeId, silent: &[NodeId]) -> Result<()> {
    let is_alive = |other: NodeId| !silent.contains(&other);
    let is_member = match change::remove_node(&node.directory(), id, 0, is_alive) {
        Err(error) if error.reason == Reason::InvalidRequest => {
            return Err(why_it_cannot_drain(node, id, silent).map_or(error, Error::invalid));
        }
        removal => removal?.is_some(),
    };

    if is_member && still_holds(node, id).await {
        return Err(Error::new(
            Reason::Conflict,
            format!("{id} is still deleting replicas that have moved to other nodes; try again in a moment"),
        ));
    }
    Ok(())
}

/// Why a drain would not empty a node, and the remedy. `None` if it would.
fn why_it_cannot_drain(node: &Node, id: NodeId, silent: &[NodeId]) -> Option<String> {
    if crate::nodes::recovery::is_given_up(&node.directory(), id) {
        return Some(format!(
            "node {} was given up in a recovery, and is removed automatically once its replicas are replaced: \
             {ADD_A_NODE}",
            id.0
        ));
    }

    let prospects = DrainProspects::for_node(&node.directory(), id, |other| !silent.contains(&other));
    let state = format!("node {} {}", id.0, if silent.contains(&id) { "is down" } else { "is not empty" });
    if prospects.without_majority > 0 {
        Some(format!(
            "{state}, and its shards have no majority: start the nodes that are down, or, if their data is lost for \
             good, use `trivet debug recover`"
        ))
    } else {
        (prospects.without_target > prospects.dispensable)
            .then(|| format!("{state}, and no other node can take its replicas: {ADD_A_NODE}"))
    }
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
