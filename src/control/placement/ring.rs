//! The consistent-hash ring: each shard's own order of nodes.

use std::collections::HashMap;

use consistent_hash::{DefaultHash, Node, StaticHashRing};
use trivet_base::types::{NodeId, ShardId};

use super::Candidate;

/// Number of points on the ring per unit of a node's capacity. With 100, nodes of equal capacity own parts of the ring
/// whose sizes differ by about ten percent. The bounds on loads (`share`) even this out.
pub const VIRTUAL_NODES: usize = 100;

/// For each shard, all nodes in the shard's own order, as positions in `nodes`.
pub fn orders(nodes: &[Candidate], shards: &[ShardId]) -> Vec<Vec<usize>> {
    let positions: HashMap<NodeId, usize> = nodes.iter().enumerate().map(|(at, node)| (node.node, at)).collect();
    let points = nodes.iter().map(|node| Node::new(node.node.0).quantity(node.capacity as usize * VIRTUAL_NODES));
    let ring = StaticHashRing::new(DefaultHash, points);
    let order = |shard: &ShardId| {
        ring.calc_candidates(&shard.0).map(|node: &Node<u64, ()>| positions[&NodeId(node.key)]).collect()
    };
    shards.iter().map(order).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nodes(ids: &[u64], capacity: u32) -> Vec<Candidate> {
        let node = |&id: &u64| Candidate { node: NodeId(id), zone: String::new(), capacity, load: 0, leaders: 0 };
        ids.iter().map(node).collect()
    }

    #[test]
    fn the_hash_ring_lists_each_node_once_for_every_shard() {
        let shards: Vec<ShardId> = (1..50).map(ShardId).collect();
        for mut order in orders(&nodes(&[3, 5, 8, 9], 1), &shards) {
            order.sort_unstable();
            assert_eq!(order, [0, 1, 2, 3]);
        }
    }

    #[test]
    fn removing_a_node_from_the_hash_ring_keeps_the_order_of_the_others() {
        let shards: Vec<ShardId> = (1..50).map(ShardId).collect();
        let all = nodes(&[1, 2, 3, 4, 5], 1);
        let fewer = nodes(&[1, 2, 4, 5], 1);
        for (with, without) in orders(&all, &shards).into_iter().zip(orders(&fewer, &shards)) {
            let names = |order: &[usize], nodes: &[Candidate]| -> Vec<u64> {
                order.iter().map(|&at| nodes[at].node.0).filter(|&id| id != 3).collect()
            };
            assert_eq!(names(&with, &all), names(&without, &fewer));
        }
    }

    #[test]
    fn a_node_with_more_capacity_is_first_on_the_hash_ring_for_more_shards() {
        let mut two = nodes(&[1, 2], 1);
        two[1].capacity = 3;
        let shards: Vec<ShardId> = (1..2_001).map(ShardId).collect();
        let first = orders(&two, &shards).iter().filter(|order| order[0] == 1).count();
        assert!((1_300..1_700).contains(&first), "about three quarters, not {first} of 2000");
    }
}
