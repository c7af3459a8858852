//! Moves the shards of a table group to one set of nodes, its *home*, where they can share a carrier.
//!
//! The planner chooses the home in each round. The candidates are the sets of nodes that shards of the group already
//! have, except sets with a lost or draining node. It takes the candidate whose nodes hold the most replicas of the
//! group, because that needs the fewest moves.
//!
//! When a node of the home is lost, the usual repair moves its replicas first, and the set of a repaired shard becomes
//! the new home. A move to the home never makes the zones of a shard less distinct.

use std::collections::BTreeSet;

use super::Why;
use super::model::{BalanceModel, ModelShard};

/// Plans the moves of all groups to their homes. Returns whether some of them have to wait.
pub fn move_home(model: &mut BalanceModel<'_>) -> bool {
    let groups: BTreeSet<usize> = model.tables.iter().filter_map(|table| table.group).collect();

    let mut waits = false;
    for group in groups {
        waits |= move_group_home(model, group);
    }
    waits
}

fn move_group_home(model: &mut BalanceModel<'_>, group: usize) -> bool {
    let Some(home) = home(model, group) else { return false };

    let mut waits = false;
    for shard in 0..model.shards.len() {
        if !can_join(model, group, &model.shards[shard]) || !model.is_steady(shard) {
            continue;
        }
        let Some((replica, to)) = next_move(model, shard, &home) else { continue };

        let from = model.shards[shard].replicas[replica].node;
        if model.is_full() || !model.allows_move(from, to) {
            waits = true;
        } else {
            model.relocate(shard, replica, to, Why::ReplicasUneven);
        }
    }

    model.held_back |= waits;
    waits
}

/// The nodes of the home, in their order.
pub fn home(model: &BalanceModel<'_>, group: usize) -> Option<Vec<usize>> {
    let held: Vec<u64> = (0..model.nodes.len()).map(|node| model.grouped_on(group, node)).collect();
    let sets = model.shards.iter().filter(|shard| can_join(model, group, shard)).map(|shard| {
        let mut nodes: Vec<usize> = shard.replicas.iter().map(|replica| replica.node).collect();
        nodes.sort_unstable();
        nodes
    });
    sets.max_by_key(|nodes| nodes.iter().map(|&node| held[node]).sum::<u64>())
}

/// Whether a shard belongs to the group, and no stronger need changes its replicas.
fn can_join(model: &BalanceModel<'_>, group: usize, shard: &ModelShard) -> bool {
    model.tables[shard.table].group == Some(group)
        && shard.replicas.len() == shard.desired
        && shard.replicas.iter().all(|replica| replica.voter && model.nodes[replica.node].stays())
}

/// A replica outside the home, and a node of the home that can take it without crowding a zone.
fn next_move(model: &BalanceModel<'_>, shard: usize, home: &[usize]) -> Option<(usize, usize)> {
    let replicas = model.shards[shard].replicas.iter().enumerate();
    replicas.filter(|(_, replica)| !home.contains(&replica.node)).find_map(|(at, replica)| {
        let crowd = |node: usize| model.crowd(shard, at, model.nodes[node].zone);
        let mut free = home.iter().copied().filter(|&to| model.nodes[to].is_evened() && !model.holds(shard, to));
        free.find(|&to| crowd(to) <= crowd(replica.node)).map(|to| (at, to))
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;
    use trivet_base::types::{NodeId, TableId};

    use super::super::NodeState;
    use super::super::simulation::Cluster;

    /// The sets of nodes of the tables 1 and 2.
    fn sets(cluster: &Cluster) -> BTreeSet<BTreeSet<NodeId>> {
        let shards = cluster.inventory.shards.iter().filter(|shard| shard.table.0 <= 2);
        shards.map(|shard| shard.replicas.iter().map(|replica| replica.node).collect()).collect()
    }

    #[test]
    fn the_shards_of_a_group_keep_their_leaders_while_they_wait_for_a_carrier() {
        let mut cluster = Cluster::default();
        (1..=3).for_each(|id| cluster.add_node(id, "z", 1, false));
        cluster.add_table(1, 6, 3).unwrap();
        cluster.inventory.shards.iter_mut().for_each(|shard| shard.leader = Some(NodeId(1)));

        cluster.groups = vec![[TableId(1)].into()];
        assert!(cluster.run().unwrap().transfers.is_empty());

        cluster.groups.clear();
        assert!(!cluster.run().unwrap().transfers.is_empty());
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 48, failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn a_group_gathers_follows_a_repair_and_spreads_when_it_ends(
            nodes in 5u64..10,
            zones in 1u64..5,
            shards in 6u64..14,
            lost in 0usize..3,
        ) {
            let mut cluster = Cluster::default();
            (1..=nodes).for_each(|id| cluster.add_node(id, &format!("z{}", id % zones), 1, false));
            (1..=4).for_each(|table| cluster.add_table(table, shards, 3).unwrap());
            cluster.run().unwrap();
            prop_assert!(sets(&cluster).len() > 1);

            cluster.groups = vec![[TableId(4)].into(), [TableId(1), TableId(2)].into()];
            cluster.run().unwrap();
            let homes = sets(&cluster);
            prop_assert_eq!(homes.len(), 1);

            let lost = *homes.first().unwrap().iter().nth(lost).unwrap();
            cluster.silence(lost.0, NodeState::Lost);
            cluster.run().unwrap();
            let repaired = sets(&cluster);
            prop_assert_eq!(repaired.len(), 1);
            prop_assert!(!repaired.first().unwrap().contains(&lost));

            cluster.groups.clear();
            cluster.run().unwrap();
            prop_assert!(sets(&cluster).len() > 1);
        }
    }
}
