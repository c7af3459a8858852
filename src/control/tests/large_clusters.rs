//! Measures the catalog, the reports and the plans of simulated clusters with up to 100 nodes and 10,000 shards, for
//! `docs/internals/large-clusters.md`.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::hint::black_box;

use trivet_base::catalog::{Directory, RowKey, encode_row};
use trivet_base::keyspace::Layout;
use trivet_base::runtime::Clock;
use trivet_base::types::{
    Epoch, Incarnation, NodeId, ReplicaDescriptor, ReplicaRole, ShardDescriptor, ShardId, TableId, Timestamp,
};
use trivet_node::peers::ask::{decode, encode};
use trivet_node::{NodeReport, ShardReport};

use crate::placement::balance::simulation::Cluster;
use crate::placement::balance::{Inventory, NodeState, ReplicaEntry, ShardEntry, plan};
use crate::requests::led_by;

const SHARDS_PER_NODE: u64 = 100;
const SHARDS_PER_TABLE: u64 = 1_000;
/// The value of each counter in a report.
const COUNTED: u64 = 1_000_000;

/// An even cluster in one zone. Placement is slow, so all tables copy the placement of the first
/// one, with the nodes shuffled.
fn cluster(nodes: u64) -> Cluster {
    let mut cluster = Cluster::default();
    (1..=nodes).for_each(|id| cluster.add_node(id, "z", 1, false));
    cluster.add_table(1, SHARDS_PER_TABLE, 3).expect("enough nodes");
    let first = cluster.inventory.shards.clone();
    for copy in 1..nodes * SHARDS_PER_NODE / SHARDS_PER_TABLE {
        let mut shuffled: Vec<NodeId> = (1..=nodes).map(NodeId).collect();
        shuffled.sort_by_cached_key(|node| BuildHasherDefault::<DefaultHasher>::new().hash_one((copy, node)));
        let moved = |node: NodeId| shuffled[node.0 as usize - 1];
        for model in &first {
            let replicas = model.replicas.iter().map(|one| cluster.replica(moved(one.node), true)).collect();
            let shard = ShardId(copy * SHARDS_PER_TABLE + model.shard.0);
            let table = TableId(copy as u32 + 1);
            let leader = model.leader.map(moved);
            cluster.inventory.shards.push(ShardEntry { shard, table, replicas, leader, ..model.clone() });
        }
    }
    cluster
}

fn timed<T>(what: &str, work: impl FnOnce() -> T) -> T {
    let clock = Clock::system();
    let began = clock.now();
    let result = black_box(work());
    println!("  {what}: {:.1?}", clock.now().saturating_duration_since(began));
    result
}

fn measure_catalog(inventory: &Inventory) {
    let (start, end) = Layout::system().table_range();
    let row = |entry: &ShardEntry| {
        let incarnation = Incarnation(u64::MAX);
        let role = ReplicaRole::Voter;
        let replica = |one: &ReplicaEntry| ReplicaDescriptor { id: one.replica, node: one.node, incarnation, role };
        let replicas = entry.replicas.iter().map(replica).collect();
        let mut row = ShardDescriptor::new(entry.shard, entry.table, (start.to_vec(), end.to_vec()), replicas);
        row.founders = entry.replicas.iter().map(|one| one.replica).collect();
        (RowKey::Shard(entry.table, entry.shard).encode(), Timestamp(1), encode_row(&row))
    };
    let rows: Vec<_> = inventory.shards.iter().map(row).collect();
    println!("  bytes of shard rows: {}", rows.iter().map(|(key, _, value)| key.len() + value.len()).sum::<usize>());
    let (key, _, value) = rows[0].clone();
    let directory = timed("decode all rows", || Directory::from_rows(Timestamp(1), rows)).expect("valid rows");
    timed("apply one row", || directory.apply([(key, Timestamp(2), Some(value))])).expect("a valid row");
}

fn reports(inventory: &Inventory) -> BTreeMap<NodeId, NodeReport> {
    let all: Vec<NodeId> = inventory.nodes.iter().map(|entry| entry.node).collect();
    let empty = |node| NodeReport {
        node,
        revision: Timestamp::MAX,
        hears: all.clone(),
        disk: None,
        clock: None,
        clock_off_ms: Some(0),
        processors: None,
        problems: Vec::new(),
        space: None,
        calls: Vec::new(),
        shards: Vec::new(),
    };
    let mut reports: BTreeMap<_, _> = all.iter().map(|&node| (node, empty(node))).collect();
    for entry in &inventory.shards {
        for one in &entry.replicas {
            reports.get_mut(&one.node).expect("a node").shards.push(ShardReport {
                shard: entry.shard,
                replica: one.replica,
                part: if entry.leader == Some(one.node) { "leader" } else { "follower" }.to_owned(),
                leader: entry.leader,
                term: 1,
                last_log: COUNTED,
                applied: COUNTED,
                voters: entry.replicas.iter().map(|one| one.replica).collect(),
                learners: Vec::new(),
                joint: false,
                requests: COUNTED,
                written: COUNTED,
                bytes: entry.bytes,
                epoch: Epoch(1),
                members_applied: true,
                ahead_ms: 0,
                needing_snapshots: Vec::new(),
                failure: None,
            });
        }
    }
    reports
}

fn measure_reports(inventory: &Inventory) {
    let reports = reports(inventory);
    let encoded: Vec<_> = reports.values().map(encode).collect();
    println!("  bytes of all reports: {}", encoded.iter().map(|report| report.len()).sum::<usize>());
    assert!(timed("decode all reports", || encoded.iter().all(|report| decode::<NodeReport>(report).is_ok())));
    let sample = &inventory.shards[..SHARDS_PER_TABLE as usize];
    let find = || sample.iter().all(|entry| led_by(entry.shard, &reports).is_some());
    assert!(timed("find the leaders of one table", find));
}

#[test]
#[ignore = "a measurement"]
fn large_clusters() {
    for nodes in [10, 100] {
        let mut cluster = cluster(nodes);
        println!("{nodes} nodes, {} shards", cluster.inventory.shards.len());
        let members = |entry: &ShardEntry| entry.replicas.iter().map(|one| one.node).collect::<BTreeSet<_>>();
        println!("  sets of members: {}", cluster.inventory.shards.iter().map(members).collect::<BTreeSet<_>>().len());
        measure_catalog(&cluster.inventory);
        measure_reports(&cluster.inventory);
        assert!(timed("plan at rest", || plan(&cluster.inventory, &cluster.bounds)).settled);
        cluster.silence(1, NodeState::Lost);
        timed("plan after the loss of a node", || plan(&cluster.inventory, &cluster.bounds));
        let run = cluster.run().expect("planning ends");
        println!("  repair: {} moves in {} rounds", run.moved(), run.rounds);
    }
}
