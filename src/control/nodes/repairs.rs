//! Decides whether a node may give up damaged data: one replica, or its whole store.
//!
//! It may if all other voters of each affected group follow their leader, and those without known damage are a
//! majority. A node records its damage before it asks. So two damaged nodes never count on each other.

use std::collections::BTreeMap;

use futures::future::join_all;
use trivet_base::catalog::{Directory, change};
use trivet_base::types::{Error, NodeId, ProblemCode, Reason, Result, ShardDescriptor, ShardId};
use trivet_node::checks::{NewReplicaAsk, NewStoreAsk};
use trivet_node::membership::DamageReport;
use trivet_node::{Node, NodeReport};

use crate::catalog_writes::writer::{CatalogWriter, STEP_TIMEOUT};
use crate::requests::{GATHER_TIMEOUT, led_by, report_within};
use crate::sharding::guests::outside_carriers;
use crate::sharding::shards::descriptor_of;

/// A voter counts as a copy of its shard if it lacks at most this many of the entries that the leader has applied.
const LAG_MAX: u64 = 256;

/// Writes a new replica in place of a damaged one into the catalog, on the leader of shard 0.
pub async fn replace_here(writer: &CatalogWriter, NewReplicaAsk { shard, replica }: NewReplicaAsk) -> Result<()> {
    let before = descriptor_of(writer.node(), shard)?;
    let changing = || obstacle(format!("shard {} is changing", shard.0));
    let on = before.replicas.iter().find(|listed| listed.id == replica).ok_or_else(changing)?.node;
    PeerHealth::without(writer.node(), on).await.check(&before)?;

    let build = |directory: &Directory| {
        // A guest that leaves its carrier keeps its data, under new replica ids.
        let is_same = |row: &ShardDescriptor| match before.carrier {
            Some(_) if row.carrier.is_none() => {
                let nodes = |row: &ShardDescriptor| row.replicas.iter().map(|one| one.node).collect::<Vec<_>>();
                row.generation == before.generation + 1 && nodes(row) == nodes(&before)
            }
            _ => row.replicas == before.replicas,
        };
        let row = directory.shard(shard).filter(|row| is_same(row) && !row.is_changing());
        let damaged = row.and_then(|row| row.replica_on(on)).ok_or_else(changing)?;
        change::move_replica(directory, shard, damaged.id, on).map(|(_, write)| Some(write))
    };

    outside_carriers(writer, &[shard], || writer.write_if_due(build)).await.map(drop)
}

/// Checks that all shards can do without the store of a node.
pub async fn permit_new_store(node: &Node, NewStoreAsk(damaged): NewStoreAsk) -> Result<()> {
    node.member().catch_up_with_catalog(node.clock().now() + STEP_TIMEOUT).await?;
    let health = PeerHealth::without(node, damaged).await;
    let directory = node.directory();
    if directory.node(damaged).is_none() {
        return Err(obstacle(format!("node {} is not a member of the cluster", damaged.0)));
    }
    // A starting node cannot read the settings of the cluster itself.
    if directory.settings().any(|setting| setting == ("checks.replicas_percent", "0")) {
        return Err(obstacle("the setting checks.replicas_percent is 0".to_owned()));
    }

    health.check_undisputed()?;
    // Check all groups: a replica that is moving away from the node still votes, but the catalog does not list it.
    directory.groups().filter(|row| !directory.is_dropped(row.table)).try_for_each(|row| health.check(row))
}

fn obstacle(why: String) -> Error {
    Error::new(Reason::Conflict, why)
}

/// The reports of all nodes that respond, except the damaged one.
struct PeerHealth {
    damaged: NodeId,
    reports: BTreeMap<NodeId, NodeReport>,
    damage: BTreeMap<NodeId, DamageReport>,
}

impl PeerHealth {
    async fn without(node: &Node, damaged: NodeId) -> PeerHealth {
        let others: Vec<NodeId> = node.directory().nodes().map(|row| row.id).filter(|&id| id != damaged).collect();
        let ask = |id| async move {
            let report = report_within(node, id).await?;
            Some(((id, report), (id, node.member().damage_on(id, GATHER_TIMEOUT).await?)))
        };
        let (reports, damage) = join_all(others.into_iter().map(ask)).await.into_iter().flatten().unzip();
        PeerHealth { damaged, reports, damage }
    }

    /// Checks that no replicas differ without a majority. A new store could copy the wrong rows, and give them one.
    fn check_undisputed(&self) -> Result<()> {
        let mut problems = self.reports.values().flat_map(|report| &report.problems);
        if problems.any(|problem| problem.code == ProblemCode::ReplicasDiffer.as_str()) {
            return Err(obstacle("replicas on other nodes differ, and no majority agrees".to_owned()));
        }
        Ok(())
    }

    /// Checks that a shard keeps a quorum of undamaged voters without the damaged node.
    fn check(&self, row: &ShardDescriptor) -> Result<()> {
        let ShardId(number) = row.id;
        let (_, leader) = led_by(row.id, &self.reports)
            .ok_or_else(|| obstacle(format!("shard {number} has no leader on another node")))?;
        let voters: Vec<_> = row.replicas.iter().filter(|listed| leader.voters.contains(&listed.id)).collect();
        if leader.joint || !leader.members_applied || voters.len() != leader.voters.len() {
            return Err(obstacle(format!("the members of shard {number} are changing")));
        }
        if row.replica_on(self.damaged).is_none() {
            return Ok(());
        }

        // Every other voter must keep up, but only those without known damage count for the majority.
        let mut undamaged = 0;
        for voter in voters.iter().filter(|voter| voter.node != self.damaged) {
            let report = self.reports.get(&voter.node).filter(|report| report.disk.is_none());
            let own = report.and_then(|report| report.shards.iter().find(|own| own.shard == row.id));
            let follows = own.is_some_and(|own| {
                own.replica == voter.id
                    && own.term == leader.term
                    && own.failure.is_none()
                    && own.last_log + LAG_MAX >= leader.applied
            });
            if !follows || leader.needing_snapshots.contains(&voter.node) {
                return Err(obstacle(format!("the replica of shard {number} on node {} is not healthy", voter.node.0)));
            }
            undamaged += usize::from(self.damage.get(&voter.node).is_some_and(|damage| !damage.covers(row.id)));
        }

        if undamaged <= voters.len() / 2 {
            return Err(obstacle(format!("shard {number} has no majority of undamaged voters on other nodes")));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};
    use trivet_base::types::{Incarnation, Problem, ReplicaDescriptor, ReplicaId, ReplicaRole, TableId};

    use super::*;

    /// Whether node 1 may give up its replica. Node 2 leads, and replica `n` is on node `n`.
    fn permits(voters: u64, change: impl FnOnce(&mut PeerHealth)) -> bool {
        let incarnation = Incarnation(1);
        let role = ReplicaRole::Voter;
        let replica = |id| ReplicaDescriptor { id: ReplicaId(id), node: NodeId(id), incarnation, role };
        let row = ShardDescriptor::new(ShardId(7), TableId(1), (vec![1], vec![2]), (1..=voters).map(replica).collect());
        let mut health = PeerHealth { damaged: NodeId(1), reports: BTreeMap::new(), damage: BTreeMap::new() };
        for id in 2..=voters {
            let shard = json!({
                "shard": 7, "replica": id, "part": if id == 2 { "leader" } else { "follower" }, "term": 4,
                "last_log": 9, "applied": 9, "voters": Vec::from_iter(1..=voters), "learners": [],
                "members_applied": true,
            });
            let report = json!({"node": id, "revision": 1, "hears": [], "shards": [shard]});
            health.reports.insert(NodeId(id), from_value(report).unwrap());
            health.damage.insert(NodeId(id), DamageReport::default());
        }
        change(&mut health);
        health.check(&row).and(health.check_undisputed()).is_ok()
    }

    fn replica_on(health: &mut PeerHealth, node: u64) -> &mut trivet_node::ShardReport {
        &mut health.reports.get_mut(&NodeId(node)).unwrap().shards[0]
    }

    #[test]
    fn a_repair_needs_healthy_voters_and_an_undamaged_majority_on_other_nodes() {
        assert_eq!([1, 2, 3, 5].map(|voters| permits(voters, |_| {})), [false, false, true, true]);
        let damage = |shard| {
            move |health: &mut PeerHealth| {
                health.damage.insert(NodeId(3), DamageReport { store: false, shards: [ShardId(shard)].into() });
            }
        };
        assert_eq!([permits(3, damage(7)), permits(3, damage(8)), permits(5, damage(7))], [false, true, true]);
        assert!(!permits(5, |health| drop(health.reports.remove(&NodeId(3)))));
        assert!(!permits(3, |health| replica_on(health, 3).failure = Some("failed".into())));
        assert!(!permits(3, |health| replica_on(health, 3).term = 3));
        assert!(!permits(3, |health| replica_on(health, 2).applied += LAG_MAX + 1));
        let dispute = Problem::of_node(ProblemCode::ReplicasDiffer, NodeId(2), "the replicas differ");
        assert!(!permits(3, |health| health.reports.get_mut(&NodeId(2)).unwrap().problems.push(dispute)));
        assert!(!permits(3, |health| replica_on(health, 2).joint = true));
        assert!(!permits(3, |health| replica_on(health, 2).voters.push(ReplicaId(9))));
        assert!(!permits(3, |health| replica_on(health, 2).needing_snapshots.push(NodeId(3))));
    }
}
