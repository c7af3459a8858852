//! Places read replicas near their readers, and never on a node that has a voter of the same shard.
//!
//! Here a zone is a preference, not a failure domain: the nodes of the requested zone come first, then all others.
//! Within each of these two groups, the node with the fewest replicas for its capacity comes first. The replicas just
//! placed are counted too. Equally full nodes stay in the order of the shard's ring.

use trivet_base::types::{Error, NodeId, Reason, Result, ShardId};

use super::{CAPACITY_MAX, Candidate, ring};

/// Chooses `count` nodes for the read replicas of each shard, all without a voter of that shard. Nodes of `zone` come
/// first.
///
/// `NOT_ENOUGH_NODES` if there are fewer than `count` such nodes for one of the shards.
pub fn place_readers(
    nodes: &[Candidate],
    shards: &[(ShardId, Vec<NodeId>)],
    count: usize,
    zone: Option<&str>,
) -> Result<Vec<Vec<NodeId>>> {
    let mut usable: Vec<Candidate> = nodes.iter().filter(|node| node.capacity > 0).cloned().collect();
    usable.sort_by_key(|node| node.node);
    for node in &mut usable {
        node.capacity = node.capacity.min(CAPACITY_MAX);
    }

    let ids: Vec<ShardId> = shards.iter().map(|(shard, _)| *shard).collect();
    let orders = if usable.is_empty() { vec![Vec::new(); ids.len()] } else { ring::orders(&usable, &ids) };

    // The voters of these shards are new too, so the candidates' loads do not include them yet.
    let mut load: Vec<u64> = usable.iter().map(|node| u64::from(node.load)).collect();
    for (_, voters) in shards {
        for (at, node) in usable.iter().enumerate() {
            load[at] += u64::from(voters.contains(&node.node));
        }
    }

    let mut placed = Vec::with_capacity(shards.len());
    for ((_, voters), order) in shards.iter().zip(orders) {
        let mut free: Vec<usize> = order.into_iter().filter(|&at| !voters.contains(&usable[at].node)).collect();
        if free.len() < count {
            let text = format!(
                "{count} read replicas need nodes without a voter of the shard; it has {} voters, and only {} nodes are \
                 left: add nodes or request fewer replicas",
                voters.len(),
                free.len()
            );
            return Err(Error::new(Reason::NotEnoughNodes, text));
        }

        // The sort is stable, so equal nodes stay in the order of the ring. Loads are compared as fractions of the
        // capacity.
        free.sort_by(|&a, &b| {
            let elsewhere = |at: usize| zone.is_some_and(|zone| usable[at].zone != zone);
            let share = |at: usize, of: usize| load[at] * u64::from(usable[of].capacity);
            elsewhere(a).cmp(&elsewhere(b)).then_with(|| share(a, b).cmp(&share(b, a)))
        });
        free.truncate(count);
        free.iter().for_each(|&at| load[at] += 1);
        placed.push(free.into_iter().map(|at| usable[at].node).collect());
    }
    Ok(placed)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nodes(zones: &[&str]) -> Vec<Candidate> {
        (1..).zip(zones).map(|(id, zone)| Candidate::idle(id, zone)).collect()
    }

    fn shards(count: u64, voters: &[u64]) -> Vec<(ShardId, Vec<NodeId>)> {
        (1..=count).map(|id| (ShardId(id), voters.iter().map(|&node| NodeId(node)).collect())).collect()
    }

    #[test]
    fn read_replicas_avoid_nodes_with_voters_and_prefer_the_requested_zone() {
        let nodes = nodes(&["a", "a", "a", "b", "b", "c"]);
        for list in place_readers(&nodes, &shards(6, &[1, 2, 4]), 1, Some("b")).expect("placed") {
            assert_eq!(list, [NodeId(5)], "the node of the zone that has no voter");
        }
        for list in place_readers(&nodes, &shards(6, &[1, 2, 4]), 3, Some("b")).expect("placed") {
            assert_eq!(list[0], NodeId(5));
            assert!(list.contains(&NodeId(3)) && list.contains(&NodeId(6)), "the zone is only preferred");
        }
    }

    #[test]
    fn read_replicas_go_to_the_emptiest_nodes() {
        let mut nodes = nodes(&["a"; 5]);
        nodes[4].load = 1_000;
        let placed = place_readers(&nodes, &shards(10, &[1, 2]), 1, None).expect("placed");
        let held = |node: u64| placed.iter().flatten().filter(|&&at| at == NodeId(node)).count();
        assert_eq!([held(1), held(2), held(3), held(4), held(5)], [0, 0, 5, 5, 0]);
        nodes[2].capacity = 4;
        let placed = place_readers(&nodes, &shards(10, &[1, 2]), 1, None).expect("placed");
        let held = |node: u64| placed.iter().flatten().filter(|&&at| at == NodeId(node)).count();
        assert_eq!((held(3), held(4)), (8, 2), "by capacity");
    }

    #[test]
    fn too_few_nodes_for_read_replicas_is_an_error() {
        let refused = |count, voters: &[u64]| {
            place_readers(&nodes(&["a"; 4]), &shards(1, voters), count, None).map_err(|error| error.reason)
        };
        assert!(refused(1, &[1, 2, 3]).is_ok());
        assert_eq!(refused(2, &[1, 2, 3]), Err(Reason::NotEnoughNodes));
        assert_eq!(place_readers(&[], &shards(1, &[]), 1, None).map_err(|e| e.reason), Err(Reason::NotEnoughNodes));
    }
}
