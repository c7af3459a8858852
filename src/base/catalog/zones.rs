//! The row of evacuations and of the preferred zone, and what follows from it for nodes and shards.
//!
//! One row holds all evacuations, so two of them cannot pass their checks at the same time. Every lookup takes the
//! time: an evacuation ends by each node's own clock, even while the catalog has no quorum.

use std::collections::{BTreeMap, BTreeSet};

use super::directory::Directory;
use super::rows::{NodeRow, NodeState};
use crate::types::{Evacuation, LeaderPriority, NodeId, ShardDescriptor, ShardId};

/// With fewer zones, one of them always has half of a group's voters.
const SAFE_ZONES_MIN: usize = 3;

/// Whether nodes in these zones allow a group to survive the loss of any zone.
pub(super) fn are_enough_zones<'a>(zones: impl Iterator<Item = &'a str>) -> bool {
    zones.collect::<BTreeSet<_>>().len() >= SAFE_ZONES_MIN
}

/// A zone without which a group has no majority, given the zone of each voter.
pub(super) fn critical_zone<'a>(zones: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let mut votes: BTreeMap<&str, usize> = BTreeMap::new();
    for zone in zones {
        *votes.entry(zone).or_default() += 1;
    }

    let all: usize = votes.values().sum();
    votes.into_iter().find(|(_, inside)| 2 * inside >= all).map(|(zone, _)| zone)
}

/// The evacuations and the preferred zone. The row exists only while it is not empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(default)]
pub struct ZonesRow {
    /// At most one evacuation for each site, ordered by site. Some may have ended.
    pub evacuations: Vec<Evacuation>,
    /// The zone whose nodes should lead.
    pub preferred: Option<String>,
}

impl ZonesRow {
    /// Whether the row has neither an evacuation nor a preference.
    pub fn is_empty(&self) -> bool {
        self.evacuations.is_empty() && self.preferred.is_none()
    }

    /// The evacuations that have not ended.
    pub fn active(&self, now_ms: u64) -> impl Iterator<Item = &Evacuation> {
        self.evacuations.iter().filter(move |evacuation| evacuation.is_active(now_ms))
    }
}

impl Directory {
    /// The evacuation of a node's zone, or else of the node itself.
    pub fn evacuation_of(&self, node: NodeId, now_ms: u64) -> Option<&Evacuation> {
        let row = self.node(node)?;
        self.zones().active(now_ms).find(|evacuation| evacuation.site.contains(node, &row.zone))
    }

    /// How much a node should lead.
    pub fn leader_priority(&self, node: NodeId, now_ms: u64) -> LeaderPriority {
        match self.node(node) {
            Some(_) if self.evacuation_of(node, now_ms).is_some() => LeaderPriority::Evacuated,
            Some(row) if row.standing == NodeState::Draining => LeaderPriority::Draining,
            Some(row) if self.zones().preferred.as_ref() == Some(&row.zone) => LeaderPriority::Preferred,
            _ => LeaderPriority::Normal,
        }
    }

    /// Whether a node is neither evacuated nor draining.
    pub fn is_in_service(&self, node: NodeId, now_ms: u64) -> bool {
        self.leader_priority(node, now_ms) >= LeaderPriority::Normal
    }

    /// Why load balancers should avoid a node, and the remedy. `None` for all nodes if none is in service.
    pub fn why_out_of_service(&self, node: NodeId, now_ms: u64) -> Option<String> {
        let serves = |row: &NodeRow| self.is_in_service(row.id, now_ms);
        if self.is_in_service(node, now_ms) || !self.nodes().any(serves) {
            return None;
        }
        Some(match self.evacuation_of(node, now_ms) {
            Some(Evacuation { site, .. }) => format!("{site} is evacuated; `{}` ends that", site.serve_command()),
            None => format!("this node drains; `trivet node serve {}` ends that", node.0),
        })
    }

    /// The zones whose loss would stop shards, each with these shards. It leaves out what no placement could save: a
    /// cluster with fewer than three zones, and shards with fewer than three voters.
    pub fn critical_zones(&self) -> BTreeMap<&str, Vec<ShardId>> {
        let mut critical: BTreeMap<&str, Vec<ShardId>> = BTreeMap::new();
        if !are_enough_zones(self.nodes().map(|row| row.zone.as_str())) {
            return critical;
        }

        let shards = self.shards().filter(|shard| !self.is_dropped(shard.table));
        for shard in shards.filter(|shard| shard.voter_nodes().count() >= SAFE_ZONES_MIN) {
            let voters = shard.voter_nodes().filter_map(|node| self.node(node));
            if let Some(zone) = critical_zone(voters.map(|row| row.zone.as_str())) {
                critical.entry(zone).or_default().push(shard.id);
            }
        }
        critical
    }

    /// The shards with an evacuated voter that would have no quorum if all evacuated nodes stopped.
    pub fn shards_at_risk(&self, now_ms: u64, is_alive: impl Fn(NodeId) -> bool) -> Vec<ShardId> {
        let is_evacuated = |node: NodeId| self.evacuation_of(node, now_ms).is_some();
        let is_at_risk = |shard: &ShardDescriptor| {
            let left = shard.voter_nodes().filter(|&node| is_alive(node) && !is_evacuated(node)).count();
            shard.voter_nodes().any(is_evacuated) && 2 * left <= shard.voter_nodes().count()
        };
        let shards = self.shards().filter(|shard| !self.is_dropped(shard.table) && is_at_risk(shard));
        shards.map(|shard| shard.id).collect()
    }
}
