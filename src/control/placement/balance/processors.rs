//! Finds shards that need more work than their leader's node can do while other nodes have processor time left.
//! Splitting such a shard helps, because the leaderships are spread afterwards.
//!
//! The processor time that a node has left is limited by its own threads and by the idle part of its machine, which
//! other processes use too. So if all nodes share one busy machine, they have equally little time left, and no shard is
//! split. A node with a processor quota reports the quota as its machine.

use std::collections::HashMap;

use super::load::{FOLLOWING, LEADING};
use super::{Inventory, NodeEntry, NodeState};
use trivet_base::types::{NodeId, ShardId};
pub use trivet_node::Work;

/// A node is short of processor time if it has less than this left, in thousandths of what it can use.
const SHORT: u64 = 200;
/// If a node has too little time left, a split helps only if another node has at least this much more. Spreading the
/// work makes the difference smaller, so splitting ends.
const MORE: u64 = 200;
/// A shard is worth a split if it uses a quarter of what its leader's node can use, or a whole core. One log keeps only
/// about one core busy, however many cores there are.
const WORTH_PART: u64 = 4;
const CORE: u64 = 1_000;
/// If a shard's log keeps a whole core busy, a split helps only if some node, even the leader's own, has this much time
/// left, in thousandths of what it can use.
const IDLE: u64 = 500;
/// The load is divided into about this many parts for each node. With fewer, the parts cannot be spread evenly.
const PARTS_PER_NODE: f64 = 2.0;
/// One decision divides a shard into at most 2 to the power of this number of parts.
const HALVINGS_MAX: u32 = 5;

/// The [`Work::weight`] from which a shard is worth a split.
pub const WORTH_SPLITTING: u64 = 1_000;

/// The recent processor use of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Processors {
    /// Processor time available to the node's process, in thousandths of a core.
    pub usable: u64,
    /// Processor time used by the node's process, in thousandths of a core.
    pub used: u64,
    /// The idle part of the node's machine, in thousandths of the machine.
    pub idle: u64,
}

impl Processors {
    /// The processor time that the node has left, in thousandths of what it can use.
    fn left(&self) -> u64 {
        self.idle.min(1_000u64.saturating_sub(self.used * 1_000 / self.usable.max(1)))
    }

    /// The processor time from which a shard is worth a split.
    fn worth(&self) -> u64 {
        (self.usable / WORTH_PART).clamp(1, CORE)
    }
}

/// The work for each shard whose leader's node reports its processor use.
pub fn work(inventory: &Inventory) -> HashMap<ShardId, Work> {
    let mut loads: HashMap<NodeId, u64> = HashMap::new();
    for shard in &inventory.shards {
        for replica in &shard.replicas {
            let part = if shard.leader == Some(replica.node) { LEADING } else { FOLLOWING };
            *loads.entry(replica.node).or_default() += part * shard.load;
        }
    }

    // A shard uses the same part of its leader's processor time as it has of that node's load.
    let of = |node: NodeId| inventory.nodes.iter().find(|known| known.node == node)?.processors;
    let work = |leader: NodeId, load: u64| {
        let processors = of(leader)?;
        let whole = loads.get(&leader).copied().filter(|&whole| whole > 0)?;
        let cores = processors.used * LEADING * load / whole;

        let mut left_anywhere = serving(inventory).filter_map(|node| Some(node.processors?.left()));
        let left = processors.left();
        let helps = |there: u64| (left < SHORT && there >= left + MORE) || (cores >= CORE && there >= IDLE);
        let weight = cores * WORTH_SPLITTING / processors.worth();
        Some(Work { weight, is_too_much: weight >= WORTH_SPLITTING && left_anywhere.any(helps) })
    };

    let known = inventory.shards.iter().filter_map(|shard| Some((shard.shard, work(shard.leader?, shard.load)?)));
    known.collect()
}

/// How often a shard with this load and too much work is halved, so that all nodes can get an even part of it. Halving
/// it only once for each measurement would take minutes, and would stop too early: a small part is never worth a split.
pub fn halvings(inventory: &Inventory, load: u64) -> u32 {
    let all: f64 = inventory.shards.iter().map(|shard| shard.load as f64).sum();
    let parts = PARTS_PER_NODE * serving(inventory).count() as f64 * load as f64 / all.max(1.0);
    (parts.max(1.0).log2().round() as u32).clamp(1, HALVINGS_MAX)
}

fn serving(inventory: &Inventory) -> impl Iterator<Item = &NodeEntry> {
    inventory.nodes.iter().filter(|node| node.reachable && node.standing == NodeState::Serving && !node.spare)
}

#[cfg(test)]
mod tests {
    use super::super::simulation::Cluster;
    use super::*;

    /// Whether a shard led by node 1 is too much work. `processors` holds `usable`, `used` and `idle` of three nodes.
    fn is_too_much(processors: [(u64, u64, u64); 3]) -> bool {
        let mut cluster = Cluster::default();
        for id in 1..=3 {
            cluster.add_node(id, "z", 1, false);
        }
        cluster.add_table(1, 1, 3).expect("enough nodes");
        let shard = cluster.shard(ShardId(1));
        shard.leader = Some(NodeId(1));
        shard.load = 3_000;
        for (node, (usable, used, idle)) in cluster.inventory.nodes.iter_mut().zip(processors) {
            node.processors = Some(Processors { usable, used, idle });
        }
        work(&cluster.inventory)[&ShardId(1)].is_too_much
    }

    #[test]
    fn a_shard_on_a_busy_node_needs_a_split_only_if_another_node_has_spare_cpu_time() {
        assert!(is_too_much([(1_000, 950, 500), (1_000, 400, 800), (1_000, 400, 800)]));
        assert!(!is_too_much([(1_000, 700, 600), (1_000, 300, 800), (1_000, 300, 800)]), "the busy node has time left");
        assert!(!is_too_much([(1_000, 950, 500), (1_000, 850, 500), (1_000, 850, 500)]), "no other node has time left");
        assert!(
            !is_too_much([(1_000, 100, 0), (1_000, 100, 900), (1_000, 100, 900)]),
            "other processes keep its machine busy"
        );
    }

    #[test]
    fn a_shard_needs_no_split_if_all_nodes_share_one_busy_machine() {
        assert!(!is_too_much([(1_000, 950, 0), (1_000, 400, 0), (1_000, 400, 0)]));
        assert!(!is_too_much([(1_000, 950, 150), (1_000, 300, 150), (1_000, 300, 150)]));
    }

    #[test]
    fn a_shard_whose_log_saturates_one_core_needs_a_split_even_on_a_large_machine() {
        assert!(is_too_much([(16_000, 1_400, 900), (16_000, 600, 950), (16_000, 600, 950)]));
        assert!(
            !is_too_much([(16_000, 700, 950), (16_000, 300, 950), (16_000, 300, 950)]),
            "the log is not busy either"
        );
    }

    #[test]
    fn the_cpu_load_of_a_shard_is_unknown_if_its_node_reports_no_cpu_usage() {
        let mut cluster = Cluster::default();
        cluster.add_node(1, "z", 1, false);
        cluster.add_table(1, 1, 1).expect("a node");
        cluster.shard(ShardId(1)).load = 1_000_000;
        assert!(work(&cluster.inventory).is_empty());
    }
}
