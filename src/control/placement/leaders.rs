//! Chooses the preferred leader of each shard. Leaders are spread evenly first within each table, then over all tables.
//! Evenness within a table matters more, because the shards of one table tend to be busy at the same time.

use std::collections::VecDeque;

use super::Candidate;

/// Moves the preferred leader to the front of each list. The other replicas keep their order.
///
/// Each list holds the replicas of one shard, as positions in `nodes`. All shards are of one table. At first, the
/// leader of each shard is the replica on the node that leads the fewest shards for its capacity. Then leaderships are
/// passed on along chains: one node gives a leadership to a second node, which gives another leadership to a third.
/// This continues as long as a chain brings the loads of its first and its last node closer together. When no such
/// chain is left, the result cannot be more even.
pub fn first(nodes: &[Candidate], mut lists: Vec<Vec<usize>>) -> Vec<Vec<usize>> {
    let mut leads: Vec<u64> = nodes.iter().map(|node| node.leaders.into()).collect();
    // One leadership of this table weighs more than all existing ones together. So evenness within this table comes
    // first.
    let weight = leads.iter().sum::<u64>() + 1;
    // Whether node `to`, with one more leadership, would still have a lower load than node `from` has now.
    let evener = |leads: &[u64], to: usize, from: usize| {
        (leads[to] + weight) * u64::from(nodes[from].capacity) < leads[from] * u64::from(nodes[to].capacity)
    };

    for list in &mut lists {
        let least = |&a: &usize, &b: &usize| {
            let a = list[a];
            let b = list[b];
            let load = |at: usize, other: usize| (leads[at] + weight) * u64::from(nodes[other].capacity);
            load(a, b).cmp(&load(b, a))
        };
        if let Some(leader) = (0..list.len()).min_by(least) {
            leads[list[leader]] += weight;
            list[..=leader].rotate_right(1);
        }
    }

    // The loop ends, because each chain lowers the load of its first node, and the load of its last node stays below
    // the first node's former load. So the list of loads, sorted from the highest, only decreases.
    while let Some(path) = chain(&lists, &leads, evener) {
        for &(shard, place) in &path {
            let list = &mut lists[shard];
            leads[list[0]] -= weight;
            leads[list[place]] += weight;
            list[..=place].rotate_right(1);
        }
    }
    lists
}

/// Finds a chain of transfers that relieves an overloaded node. The leadership of each shard in the chain goes to the
/// node that leads the next shard. The leadership of the last shard goes to a node with less load. Each step of the
/// result names the shard and the new leader's position in the shard's list.
fn chain(
    lists: &[Vec<usize>],
    leads: &[u64],
    evener: impl Fn(&[u64], usize, usize) -> bool,
) -> Option<Vec<(usize, usize)>> {
    for start in 0..leads.len() {
        // Breadth-first search over nodes. `reached` stores the step that led to each node.
        let mut reached: Vec<Option<(usize, usize)>> = vec![None; leads.len()];
        let mut queue = VecDeque::from([start]);
        while let Some(from) = queue.pop_front() {
            if evener(leads, from, start) {
                let mut path = Vec::new();
                let mut at = from;
                while at != start {
                    let (shard, place) = reached[at].expect("every node in the queue but the first was reached");
                    path.push((shard, place));
                    at = lists[shard][0];
                }
                path.reverse();
                return Some(path);
            }

            for (shard, list) in lists.iter().enumerate().filter(|(_, list)| list[0] == from) {
                for (place, &to) in list.iter().enumerate().skip(1) {
                    if to != start && reached[to].is_none() {
                        reached[to] = Some((shard, place));
                        queue.push_back(to);
                    }
                }
            }
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use trivet_base::types::NodeId;

    use super::*;

    fn nodes(leaders: &[u32]) -> Vec<Candidate> {
        let node = |(at, &leaders): (usize, &u32)| Candidate {
            node: NodeId(at as u64),
            zone: String::new(),
            capacity: 1,
            load: 0,
            leaders,
        };
        leaders.iter().enumerate().map(node).collect()
    }

    #[test]
    fn leaders_are_spread_evenly_over_nodes_and_followers_keep_their_order() {
        let lists = vec![vec![0, 1, 2]; 7];
        let led = first(&nodes(&[0, 0, 0]), lists);
        let counts = [0, 1, 2].map(|node| led.iter().filter(|list| list[0] == node).count());
        assert_eq!(counts, [3, 2, 2]);
        assert_eq!(led[1], [1, 0, 2]);
        assert_eq!(led[2], [2, 0, 1]);
    }

    #[test]
    fn leaders_of_a_new_table_are_spread_evenly_regardless_of_existing_leaders() {
        for before in [[5, 0, 5], [2, 0, 0], [1, 1, 0], [0, 900, 0]] {
            let led = first(&nodes(&before), vec![vec![0, 1, 2]; 3]);
            let counts = [0, 1, 2].map(|node| led.iter().filter(|list| list[0] == node).count());
            assert_eq!(counts, [1, 1, 1], "before: {before:?}");
        }
    }

    #[test]
    fn if_leaders_cannot_be_spread_evenly_the_nodes_that_lead_least_get_more() {
        let counts = |before: &[u32], shards: usize| {
            let led = first(&nodes(before), vec![vec![0, 1, 2]; shards]);
            [0, 1, 2].map(|node| led.iter().filter(|list| list[0] == node).count())
        };
        assert_eq!(counts(&[5, 0, 5], 4), [1, 2, 1]);
        assert_eq!(counts(&[5, 0, 5], 1), [0, 1, 0]);
        assert_eq!(counts(&[0, 7, 3], 5), [2, 1, 2]);
    }

    #[test]
    fn leaders_are_reassigned_if_a_later_shard_can_be_led_by_only_one_node() {
        // Node 0 would lead all three shards if it did not pass on the leadership of the first one.
        let led = first(&nodes(&[0, 0]), vec![vec![0, 1], vec![0], vec![0]]);
        assert_eq!(led[0], [1, 0]);
        // Node 2 can shed a leadership only to node 1, which must then pass one on to node 0.
        let led = first(&nodes(&[0, 0, 0]), vec![vec![2], vec![2, 1], vec![2, 1], vec![1, 0], vec![1, 0], vec![1]]);
        let counts = [0, 1, 2].map(|node| led.iter().filter(|list| list[0] == node).count());
        assert_eq!(counts, [2, 2, 2]);
    }
}
