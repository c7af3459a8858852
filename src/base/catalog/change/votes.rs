//! Chooses which replicas of the catalog vote. Every node has a replica, so a change of the votes moves no data.
//!
//! Rules, strongest first:
//! 1. No change costs the majority: only a node that responds gets a vote, and it loses none while a voter is silent.
//! 2. With three or more zones, no zone has half of the votes. Nodes without a zone count as one zone.
//! 3. As many nodes as possible vote, up to [`SYSTEM_VOTERS_MAX`], spread evenly over the zones.
//! 4. Draining nodes vote last. Otherwise votes stay where they are, also on a silent node until it is lost.

use std::collections::BTreeSet;

use super::{Draft, Write};
use crate::catalog::directory::Directory;
use crate::catalog::rows::{NodeRow, NodeState};
use crate::catalog::zones::{are_enough_zones, critical_zone};
use crate::types::{NodeId, ReplicaRole, Result, ShardDescriptor, ShardId};

/// Maximum number of voters of shard 0. Five voters survive two failures; more would only make each change wait for
/// more disks.
pub const SYSTEM_VOTERS_MAX: usize = 5;

/// Gives the catalog's votes to the nodes that should have them now. `None` if nothing changes.
pub fn assign_votes(
    directory: &Directory,
    lost: &BTreeSet<NodeId>,
    is_alive: impl Fn(NodeId) -> bool,
) -> Result<Option<Write>> {
    let Some(system) = directory.shard(ShardId::SYSTEM) else { return Ok(None) };
    let mut changed = ShardDescriptor::clone(system);
    spread_votes(directory, &mut changed, lost, &is_alive);
    if changed == **system {
        return Ok(None);
    }

    let mut draft = Draft::new(directory);
    draft.put_shard(&changed);
    draft.finish().map(Some)
}

/// The role of a joining node's replica. A join changes no other vote, because it does not know which nodes respond.
pub(super) fn role_of_newcomer(directory: &Directory, system: &ShardDescriptor, newcomer: &NodeRow) -> ReplicaRole {
    let nodes = directory.nodes().chain([newcomer]);
    let voters = system.voter_nodes().filter_map(|node| directory.node(node)).chain([newcomer]);
    let breaks_zones = are_enough_zones(nodes.map(|row| row.zone.as_str()))
        && critical_zone(voters.map(|row| row.zone.as_str())).is_some();

    let is_full = system.voter_nodes().count() >= SYSTEM_VOTERS_MAX;
    if is_full || breaks_zones { ReplicaRole::Learner } else { ReplicaRole::Voter }
}

/// Sets the roles of the catalog's replicas by the rules of this module.
pub(super) fn spread_votes(
    directory: &Directory,
    system: &mut ShardDescriptor,
    lost: &BTreeSet<NodeId>,
    is_alive: &impl Fn(NodeId) -> bool,
) {
    let present: BTreeSet<NodeId> = system.voter_nodes().collect();
    let members = system.replicas.iter().filter_map(|replica| directory.node(replica.node));
    let mut candidates: Vec<&NodeRow> =
        members.filter(|row| !lost.contains(&row.id) && (present.contains(&row.id) || is_alive(row.id))).collect();
    candidates.sort_by_key(|row| {
        (row.standing == NodeState::Draining, !present.contains(&row.id), !is_alive(row.id), row.id)
    });
    if candidates.is_empty() {
        return;
    }

    let mut voters = choose_by_zone(candidates);
    if voters.iter().any(|&node| !is_alive(node)) {
        voters.extend(present.iter().filter(|&&node| is_alive(node)));
    }
    // One more voter beside an even number does not raise the majority, and helps at once if its node returns.
    if voters.len().is_multiple_of(2) {
        voters.extend(present.intersection(lost).next());
    }

    for replica in &mut system.replicas {
        replica.role = if voters.contains(&replica.node) { ReplicaRole::Voter } else { ReplicaRole::Learner };
    }
}

/// Takes a node from each zone in turn. `candidates` has the preferred nodes first.
fn choose_by_zone(mut candidates: Vec<&NodeRow>) -> BTreeSet<NodeId> {
    let mut chosen: Vec<&NodeRow> = Vec::new();
    while chosen.len() < SYSTEM_VOTERS_MAX {
        let votes_in_zone = |at: &usize| chosen.iter().filter(|voter| voter.zone == candidates[*at].zone).count();
        let Some(next) = (0..candidates.len()).min_by_key(votes_in_zone) else { break };
        chosen.push(candidates.remove(next));
    }

    if are_enough_zones(chosen.iter().map(|row| row.zone.as_str())) {
        while critical_zone(chosen.iter().map(|row| row.zone.as_str())).is_some() {
            chosen.pop();
        }
        assert!(chosen.len() >= 3, "the first three voters are in distinct zones");
    }
    chosen.iter().map(|row| row.id).collect()
}
