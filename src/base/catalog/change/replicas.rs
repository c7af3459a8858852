//! Changes the desired replicas of shards.

use std::collections::BTreeSet;

use super::votes::{role_of_newcomer, spread_votes};
use super::{Draft, Write, refuse_carrier, refuse_guest, unknown_shard};
use crate::catalog::directory::Directory;
use crate::catalog::rows::{Counter, NodeRow, RowKey};
use crate::types::{
    Error, NodeId, Reason, ReplicaDescriptor, ReplicaId, ReplicaRole, Result, ShardDescriptor, ShardId, TableState,
    nodes_are_down,
};

/// Maximum number of shards whose replicas are replaced by one write. Each shard takes a condition and an operation, so
/// half of [`CHANGE_MAX`](super::CHANGE_MAX) is left for other rows.
pub const REPLACEMENTS_MAX: usize = super::CHANGE_MAX / 4;

/// Adds a replica of shard 0 on a known node: a voter while there are fewer than
/// [`SYSTEM_VOTERS_MAX`](super::SYSTEM_VOTERS_MAX) and the zones allow it, else a learner. `None` if the node has a
/// replica of shard 0 already.
pub fn add_system_replica(directory: &Directory, node: NodeId) -> Result<Option<Write>> {
    let row = existing_node(directory, node)?;
    let mut draft = Draft::new(directory);
    add_system_replica_into(&mut draft, row)?;
    if draft.is_empty() {
        return Ok(None);
    }
    draft.rely_on(&RowKey::Node(node));
    draft.finish().map(Some)
}

/// Replaces the stale replicas of a node, which are placed on a former data directory, by new ones on the present
/// directory. One write covers at most [`REPLACEMENTS_MAX`] shards, shard 0 first. `None` if there is nothing to
/// replace.
pub fn replace_stale_replicas(directory: &Directory, node: NodeId) -> Result<Option<Write>> {
    let row = existing_node(directory, node)?;
    let mut draft = Draft::new(directory);
    replace_stale_into(&mut draft, row);
    if draft.is_empty() {
        return Ok(None);
    }
    draft.rely_on(&RowKey::Node(node));
    draft.finish().map(Some)
}

/// Requests a new replica on `to` in place of `replica`, with the same role and the same position in the list. Returns
/// the new replica's id and the write. Call it only for a shard whose group has been seen running, because the write
/// marks the group as bootstrapped.
///
/// Errors: `UNKNOWN_SHARD`, `UNKNOWN_NODE`; `UNKNOWN_TABLE` if the table is being dropped; `CONFLICT` if the shard is
/// being merged into its left neighbour; `INVALID_REQUEST` if the shard is shard 0, has no such replica, or has one on
/// `to` already.
pub fn move_replica(
    directory: &Directory,
    shard: ShardId,
    replica: ReplicaId,
    to: NodeId,
) -> Result<(ReplicaId, Write)> {
    let node = existing_node(directory, to)?;
    let known = directory.shard(shard).ok_or_else(|| unknown_shard(shard))?;
    refuse_carrier(known)?;
    if shard == ShardId::SYSTEM {
        return Err(Error::invalid("the system table has a replica on every node, so none of them can move"));
    }
    if directory.descriptor(known.table).is_none_or(|table| table.state == TableState::Dropping) {
        return Err(Error::new(Reason::UnknownTable, format!("the table of {shard} is being dropped")));
    }
    if let Some(left) = known.merging_into {
        let why = format!("{shard} is being merged into {left} and moves with it; try again when the merge is done");
        return Err(Error::new(Reason::Conflict, why));
    }

    let mut changed = ShardDescriptor::clone(known);
    changed.founded = true;
    if let Some(there) = changed.replica_on(to).filter(|there| there.id != replica) {
        return Err(Error::invalid(format!("{shard} has a replica on {to} already ({})", there.id)));
    }
    let Some(old) = changed.replicas.iter_mut().find(|member| member.id == replica) else {
        return Err(Error::invalid(format!("{shard} has no replica {replica}")));
    };
    refuse_guest(known)?;

    let mut draft = Draft::new(directory);
    let id = ReplicaId(draft.take(Counter::Replica));
    let from = old.node;
    *old = ReplicaDescriptor { id, node: to, incarnation: node.incarnation, role: old.role };

    // The child of a split is created on the nodes of the parent's members, so the child's replica moves too.
    if let Some(child) =
        changed.split.as_mut().and_then(|split| split.replicas.iter_mut().find(|child| child.node == from))
    {
        let id = ReplicaId(draft.take(Counter::Replica));
        *child = ReplicaDescriptor { id, node: to, incarnation: node.incarnation, role: child.role };
    }

    // The replica of the merge's right shard on the same node moves too, because the moved replica will absorb it.
    if let Some(right) = changed.merge.and_then(|intent| directory.shard(intent.right)) {
        let mut right = ShardDescriptor::clone(right);
        if let Some(beside) = right.replicas.iter_mut().find(|beside| beside.node == from) {
            let id = ReplicaId(draft.take(Counter::Replica));
            *beside = ReplicaDescriptor { id, node: to, incarnation: node.incarnation, role: beside.role };
        }
        draft.put_shard(&right);
    }

    draft.rely_on(&RowKey::Node(to));
    draft.put_shard(&changed);
    Ok((id, draft.finish()?))
}

/// Extends `draft` so that it replaces a node's stale replicas, which are placed on a former data directory, by new
/// ones. It covers at most [`REPLACEMENTS_MAX`] shards. `row` is the node's row as it will be after the write.
pub(super) fn replace_stale_into(draft: &mut Draft<'_>, row: &NodeRow) {
    let directory = draft.directory;
    let is_stale = |replica: &ReplicaDescriptor| replica.node == row.id && replica.incarnation != row.incarnation;
    let is_dropping = |shard: &ShardDescriptor| {
        directory.descriptor(shard.table).is_some_and(|table| table.state == TableState::Dropping)
    };

    let affected = directory.groups().filter(|shard| shard.replicas.iter().any(is_stale) && !is_dropping(shard));
    for shard in affected.take(REPLACEMENTS_MAX) {
        let mut changed = ShardDescriptor::clone(shard);
        for replica in changed.replicas.iter_mut().filter(|replica| is_stale(replica)) {
            let id = ReplicaId(draft.take(Counter::Replica));
            *replica = ReplicaDescriptor { id, incarnation: row.incarnation, ..*replica };
        }
        draft.put_shard(&changed);
    }
}

/// Extends `draft` so that it adds a replica of shard 0 on a node. Does nothing if the catalog lists one on the node
/// already, even on a former data directory.
pub(super) fn add_system_replica_into(draft: &mut Draft<'_>, row: &NodeRow) -> Result<()> {
    let Some(system) = draft.directory.shard(ShardId::SYSTEM) else {
        return Err(Error::new(Reason::NotReady, "the cluster is still being bootstrapped; try again in a moment"));
    };
    if system.replica_on(row.id).is_some() {
        return Ok(());
    }

    let role = role_of_newcomer(draft.directory, system, row);
    let id = ReplicaId(draft.take(Counter::Replica));
    let mut changed = ShardDescriptor::clone(system);
    changed.replicas.push(ReplicaDescriptor { id, node: row.id, incarnation: row.incarnation, role });
    draft.put_shard(&changed);
    Ok(())
}

/// Extends `draft` so that it removes a node's replica of shard 0, and gives the votes to the other nodes.
pub(super) fn remove_system_replica_into(
    draft: &mut Draft<'_>,
    node: NodeId,
    is_alive: impl Fn(NodeId) -> bool,
) -> Result<()> {
    let Some(system) = draft.directory.shard(ShardId::SYSTEM) else {
        return Err(Error::new(Reason::NotReady, "the cluster is still being bootstrapped; try again in a moment"));
    };

    let mut changed = ShardDescriptor::clone(system);
    changed.founded = true;
    changed.replicas.retain(|replica| replica.node != node);
    spread_votes(draft.directory, &mut changed, &BTreeSet::new(), &is_alive);

    let alive = |replica: &ReplicaDescriptor| replica.role == ReplicaRole::Voter && is_alive(replica.node);
    if !changed.replicas.iter().any(alive) {
        return Err(Error::invalid(format!(
            "no other voter of the catalog can be reached, so {node} must stay: start another node first"
        )));
    }

    // The removal of a silent node costs no vote, and a recovery removes its lost nodes one by one.
    let silent: Vec<NodeId> = changed.voter_nodes().filter(|&voter| !is_alive(voter)).collect();
    if is_alive(node) && 2 * silent.len() >= changed.voter_nodes().count() {
        return Err(Error::invalid(format!(
            "the catalog would have no majority without node {}, because {}: first start or decommission the nodes that \
             are down, or add a node",
            node.0,
            nodes_are_down(&silent)
        )));
    }

    draft.put_shard(&changed);
    Ok(())
}

pub(super) fn existing_node(directory: &Directory, node: NodeId) -> Result<&NodeRow> {
    directory.node(node).ok_or_else(|| {
        Error::new(Reason::UnknownNode, format!("there is no node {node}; `trivet node list` shows them"))
    })
}
