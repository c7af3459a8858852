//! Simulates clients that send as many requests as the cluster can answer. The tests check by how much the throughput
//! of a busy table grows when its shards are split and spread as planned.

use std::collections::{BTreeMap, BTreeSet};

use super::processors::{Processors, halvings, work};
use super::simulation::Cluster;
use super::*;

/// Requests per second that the leader of a shard answers with one core.
const PER_CORE: f64 = 10_000.0;
/// Maximum number of splits in a run. No run needs as many, unless splitting does not end.
const SPLITS_MAX: usize = 100;

/// The state of a table after the balancer has spread its shards.
#[derive(Clone, Copy, Debug)]
struct Stage {
    shards: usize,
    /// Number of nodes that lead a shard.
    leaders: usize,
    /// Requests per second.
    answered: f64,
}

/// The machines of the nodes, and the cost of requests.
#[derive(Clone, Copy)]
struct Machines {
    nodes: u64,
    /// Number of machines. Node n is on machine n modulo this number.
    machines: u64,
    /// Cores of each machine.
    cores: f64,
    /// Threads of each node.
    threads: f64,
    /// A follower's work for a request, as a fraction of the leader's.
    following: f64,
    /// Number of cores that one shard can keep busy on its leader's node. It is limited, because a shard has only one
    /// log.
    log: f64,
}

/// Three nodes that only serve reads, each on its own machine with two cores.
const READS: Machines = Machines { nodes: 3, machines: 3, cores: 2.0, threads: 1.0, following: 0.0, log: 1.5 };

impl Machines {
    /// Returns the highest rate of requests per second that the nodes can answer, and the cores that each node uses at
    /// that rate. `parts` holds each shard's fraction of the requests.
    fn saturate(&self, inventory: &Inventory, parts: &BTreeMap<ShardId, f64>) -> (f64, BTreeMap<NodeId, f64>) {
        let mut costs: BTreeMap<NodeId, f64> = (1..=self.nodes).map(|node| (NodeId(node), 0.0)).collect();
        let mut most = f64::INFINITY;
        for shard in &inventory.shards {
            let part = parts[&shard.shard];
            most = most.min(self.log / part);
            for replica in &shard.replicas {
                let cost = if shard.leader == Some(replica.node) { 1.0 } else { self.following };
                *costs.entry(replica.node).or_default() += cost * part;
            }
        }

        for machine in 0..self.machines {
            let here = costs.iter().filter(|(node, _)| node.0 % self.machines == machine);
            most = most.min(self.cores / here.map(|(_, cost)| cost).sum::<f64>());
        }

        let most = costs.values().fold(most, |most, cost| most.min(self.threads / cost));
        costs.values_mut().for_each(|cost| *cost *= most);
        (most * PER_CORE, costs)
    }

    fn processors(&self, used: &BTreeMap<NodeId, f64>, node: NodeId) -> Processors {
        let here = used.iter().filter(|(other, _)| other.0 % self.machines == node.0 % self.machines);
        let idle = 1.0 - here.map(|(_, used)| used).sum::<f64>() / self.cores;
        Processors {
            usable: (self.threads * 1_000.0) as u64,
            used: (used[&node] * 1_000.0) as u64,
            idle: (idle.max(0.0) * 1_000.0) as u64,
        }
    }

    /// Begins with a table of one shard. As long as a shard has too much work, divides the busiest of these shards and
    /// spreads the parts. Returns the state at the start and after each of these decisions.
    fn run(&self) -> Result<Vec<Stage>, String> {
        let mut cluster = Cluster::default();
        for node in 1..=self.nodes {
            cluster.add_node(node, "z", 1, false);
        }
        cluster.add_table(1, 1, self.nodes.min(3) as usize)?;

        let mut parts = BTreeMap::from([(ShardId(1), 1.0)]);
        let mut seen = Vec::new();
        for _ in 0..SPLITS_MAX {
            let mut answered = 0.0;
            // Run the balancer several times, because its plan depends on the answered load, and each move of a
            // leadership changes that load.
            for _ in 0..3 {
                let (now, used) = self.saturate(&cluster.inventory, &parts);
                answered = now;
                for node in &mut cluster.inventory.nodes {
                    node.processors = Some(self.processors(&used, node.node));
                }
                for shard in &mut cluster.inventory.shards {
                    shard.load = (answered * parts[&shard.shard]) as u64;
                }
                cluster.run()?;
            }

            let leaders: BTreeSet<_> = cluster.inventory.shards.iter().map(|shard| shard.leader).collect();
            seen.push(Stage { shards: parts.len(), leaders: leaders.len(), answered });
            let work = work(&cluster.inventory);
            let due = cluster.inventory.shards.iter().filter(|shard| work[&shard.shard].is_too_much);
            let Some(hottest) = due.max_by_key(|shard| (shard.load, shard.shard)).cloned() else { return Ok(seen) };

            let pieces = 1 << halvings(&cluster.inventory, hottest.load);
            let piece = parts[&hottest.shard] / f64::from(pieces);
            parts.insert(hottest.shard, piece);
            for _ in 1..pieces {
                let child = ShardId(parts.len() as u64 + 1);
                parts.insert(child, piece);
                let replicas = hottest.replicas.iter().map(|one| cluster.replica(one.node, one.voter)).collect();
                cluster.inventory.shards.push(ShardEntry { shard: child, replicas, ..hottest.clone() });
            }
        }
        Err(format!("splitting does not end: {seen:?}"))
    }
}

/// The final number of shards of a busy table, and how many times more requests they answer than one shard.
fn growth(place: Machines) -> (usize, f64) {
    let seen = place.run().unwrap_or_else(|fault| panic!("{fault}"));
    let first = seen[0];
    let last = seen[seen.len() - 1];
    (last.shards, last.answered / first.answered)
}

#[test]
fn load_splits_let_three_machines_serve_over_twice_as_many_reads_as_one() {
    assert_eq!(growth(Machines { nodes: 1, machines: 1, ..READS }), (1, 1.0));
    let (shards, times) = growth(READS);
    assert!(times > 2.4 && shards <= 12, "{shards} shards answer {times} times as much");
}

#[test]
fn load_splits_increase_write_throughput_although_followers_apply_the_writes_too() {
    // A node that leads a third of the shards does 0.6 times the work of one that leads all. So three nodes can answer
    // 1.67 times as much.
    let (shards, times) = growth(Machines { following: 0.4, ..READS });
    assert!(times > 1.4 && shards <= 12, "{shards} shards answer {times} times as much, 1.67 are possible");
}

#[test]
fn one_node_with_many_cores_gets_enough_shards_to_use_them() {
    let (shards, times) = growth(Machines { nodes: 1, machines: 1, cores: 8.0, threads: 8.0, ..READS });
    assert!(times > 2.0 && shards <= 12, "{shards} shards answer {times} times as much");
}

#[test]
fn no_shard_is_split_if_all_nodes_share_the_cores_of_one_machine() {
    let shared = Machines { machines: 1, threads: 2.0, ..READS };
    assert_eq!(growth(Machines { cores: 1.0, ..shared }), (1, 1.0));
    assert_eq!(growth(Machines { following: 0.4, ..shared }), (1, 1.0));
    assert_eq!(growth(Machines { following: 0.4, threads: 1.0, ..shared }), (1, 1.0));
    assert_eq!(growth(Machines { following: 0.4, cores: 4.0, threads: 4.0, ..shared }), (1, 1.0));
}

#[test]
fn one_decision_lets_all_nodes_lead_a_part_of_a_busy_table() {
    // A node with a quota reports it as a machine with one core.
    let quotas = |nodes: u64, following| Machines { nodes, machines: nodes, cores: 1.0, following, ..READS };
    for (nodes, following) in [3, 4, 5, 7, 9, 12, 16].into_iter().flat_map(|nodes| [(nodes, 0.0), (nodes, 0.25)]) {
        let seen = quotas(nodes, following).run().unwrap_or_else(|fault| panic!("{fault}"));
        assert_eq!(seen[1].leaders as u64, nodes, "{seen:?}");
        let times = seen[1].answered / seen[0].answered;
        let possible = nodes as f64 / (1.0 + 2.0 * following);
        assert!(times > 0.6 * possible, "{nodes} nodes, {possible} times are possible: {seen:?}");
        assert!(seen[seen.len() - 1].shards as u64 <= 5 * nodes, "{nodes} nodes: {seen:?}");
    }
    let seen = quotas(60, 0.0).run().unwrap_or_else(|fault| panic!("{fault}"));
    assert!(seen[1].leaders >= 16, "a large cluster spreads parts that exceed its fair shares: {seen:?}");
}
