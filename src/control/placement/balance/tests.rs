//! Tests of the planner: properties, single cases, and runs of whole clusters that are compared with golden files.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use goldenscript::{Command, Context};
use proptest::collection::vec;
use proptest::prelude::*;
use trivet_base::types::TableId;

use super::simulation::{Cluster, Run};
use super::*;

/// A cluster with one table, and with equal nodes 1, 2, … that are assigned to the zones in turn.
fn cluster(nodes: u64, zones: &[&str], shards: u64, replication: usize) -> Cluster {
    let mut cluster = Cluster::default();
    for node in 0..nodes {
        cluster.add_node(node + 1, zones[node as usize % zones.len()], 1, false);
    }
    cluster.add_table(1, shards, replication).expect("enough nodes");
    cluster
}

fn settled(cluster: &mut Cluster) -> Run {
    cluster.run().unwrap_or_else(|fault| panic!("{fault}"))
}

fn steps_of(cluster: &Cluster) -> Vec<String> {
    plan(&cluster.inventory, &cluster.bounds).steps.iter().map(Step::to_string).collect()
}

#[test]
fn a_newly_placed_table_needs_no_balancing() {
    for (nodes, zones, shards) in [(3, vec!["a", "b", "c"], 8), (5, vec!["a", "b", "c"], 40), (7, vec!["z"], 100)] {
        let cluster = cluster(nodes, &zones, shards, 3);
        let plan = plan(&cluster.inventory, &cluster.bounds);
        assert!(plan.settled && plan.steps.is_empty(), "{nodes} nodes: {:?}", plan.steps);
    }
}

#[test]
fn replicas_on_an_unreachable_node_are_not_replaced_while_it_counts_as_serving() {
    let mut cluster = cluster(4, &["z"], 12, 3);
    cluster.silence(2, NodeState::Serving);
    let steps = plan(&cluster.inventory, &cluster.bounds).steps;
    assert!(steps.iter().all(|step| matches!(step, Step::Transfer { .. })), "{steps:?}");
    settled(&mut cluster);
    let held = cluster.inventory.shards.iter().filter(|shard| shard.replicas.iter().any(|at| at.node == NodeId(2)));
    assert_eq!(held.count(), 9);
    // A new node gets only what other nodes have too much of: nothing from the silent node, and no replica of a shard
    // that has a voter on the silent node.
    cluster.add_node(5, "z", 1, false);
    for step in plan(&cluster.inventory, &cluster.bounds).steps {
        let shard = cluster.shard(step.shard()).clone();
        assert!(shard.replicas.iter().all(|replica| replica.node != NodeId(2)), "{step}");
    }
}

#[test]
fn a_shard_without_a_quorum_is_reported_and_not_moved() {
    let mut cluster = cluster(5, &["z"], 1, 3);
    let nodes: Vec<u64> = cluster.inventory.shards[0].replicas.iter().map(|replica| replica.node.0).collect();
    cluster.silence(nodes[0], NodeState::Lost);
    cluster.silence(nodes[1], NodeState::Lost);
    let plan = plan(&cluster.inventory, &cluster.bounds);
    assert_eq!(plan.steps, []);
    assert!(plan.settled);
    let mut names = [nodes[0], nodes[1]];
    names.sort_unstable();
    assert_eq!(
        plan.stuck,
        [format!(
            "shard 1 has no quorum without node {} and node {}, so no replica can be replaced: bring one of these nodes back",
            names[0], names[1]
        )]
    );
}

#[test]
fn shards_closest_to_losing_their_quorum_are_repaired_first() {
    let mut cluster = cluster(6, &["z"], 6, 5);
    cluster.add_table(2, 12, 3).expect("enough nodes");
    cluster.bounds.moves_max = 2;
    cluster.silence(1, NodeState::Lost);
    let threes: BTreeSet<ShardId> =
        cluster.inventory.shards.iter().filter(|shard| shard.replicas.len() == 3).map(|shard| shard.shard).collect();
    let moves: Vec<ShardId> = plan(&cluster.inventory, &cluster.bounds)
        .steps
        .iter()
        .filter(|step| matches!(step, Step::Move { .. }))
        .map(Step::shard)
        .collect();
    assert_eq!(moves.len(), 2);
    assert!(moves.iter().all(|shard| threes.contains(shard)), "{moves:?}");
}

#[test]
fn replica_moves_in_progress_count_towards_the_limits_on_concurrent_moves() {
    let mut cluster = cluster(3, &["z"], 30, 3);
    cluster.add_node(4, "z", 1, false);
    cluster.bounds.moves_max = 3;
    cluster.bounds.moves_per_node_max = 2;
    cluster.bounds.transfers_max = 0;
    let first = cluster.inventory.shards[0].replicas[2];
    cluster.inventory.shards[0].moving = Some(Moving { replica: first.replica, to: NodeId(4) });
    // The inventory lists the new replica too, because it is still catching up.
    let newcomer = cluster.replica(NodeId(4), false);
    cluster.inventory.shards[0].replicas.push(newcomer);
    assert_eq!(steps_of(&cluster).len(), 1, "node 4 may take part in two moves");
    cluster.inventory.shards[1].busy = true;
    assert_eq!(steps_of(&cluster).len(), 1, "three shards may move");
    cluster.inventory.shards[2].busy = true;
    let plan = plan(&cluster.inventory, &cluster.bounds);
    assert_eq!(plan.steps, [], "three shards are moving");
    assert!(!plan.settled);
    assert_eq!(plan.nodes[3].replicas.count, 1);
}

#[test]
fn an_unbalanced_cluster_is_not_reported_as_balanced_if_moves_are_disabled() {
    let mut cluster = cluster(3, &["z"], 30, 3);
    cluster.bounds.moves_max = 0;
    assert!(plan(&cluster.inventory, &cluster.bounds).settled);
    cluster.add_node(4, "z", 1, false);
    let plan = plan(&cluster.inventory, &cluster.bounds);
    assert_eq!((plan.steps.len(), plan.settled), (0, false));
}

#[test]
fn a_node_with_a_fault_gets_no_leaderships_and_one_with_a_full_disk_no_replicas() {
    let mut cluster = cluster(3, &["z"], 12, 3);
    cluster.inventory.shards.iter_mut().for_each(|shard| shard.leader = Some(NodeId(1)));
    cluster.add_node(4, "z", 1, false);
    let targets = |faults: Faults| {
        let mut leaders = BTreeSet::new();
        let mut replicas = BTreeSet::new();
        for step in plan_around(&faults, &Arrangement::default(), &cluster.inventory, &cluster.bounds).steps {
            match step {
                Step::Transfer { to, .. } => leaders.insert(to.0),
                Step::Move { to, .. } => replicas.insert(to.0),
                other => panic!("{other}"),
            };
        }
        (Vec::from_iter(leaders), Vec::from_iter(replicas))
    };
    let nodes = || BTreeSet::from([NodeId(3), NodeId(4)]);
    assert_eq!(targets(Faults::default()), (vec![2, 3], vec![4]));
    assert_eq!(targets(Faults { not_leading: nodes(), ..Faults::default() }), (vec![2], vec![4]));
    assert_eq!(targets(Faults { full: nodes(), ..Faults::default() }), (vec![2], vec![]));
}

#[test]
fn an_overloaded_node_stays_leader_of_its_hottest_shard_and_transfers_another() {
    let mut cluster = cluster(2, &["z"], 2, 2);
    for (shard, load) in cluster.inventory.shards.iter_mut().zip([700, 500]) {
        shard.leader = Some(NodeId(1));
        shard.load = load;
    }
    // Node 1 serves 450 requests a second above its share. It would lose 525 with the first shard's leadership, and 375
    // with the second one's.
    cluster.bounds.load_min = 0;
    assert_eq!(steps_of(&cluster), ["let n2 lead s2: its node serves too many requests"]);
    settled(&mut cluster);
    assert_eq!(cluster.shard(ShardId(1)).leader, Some(NodeId(1)));
}

#[test]
fn read_replicas_are_added_in_the_preferred_zone_after_all_voters_and_removed_if_there_are_too_many() {
    let mut cluster = cluster(3, &["a"], 1, 3);
    for (id, zone) in [(4, "b"), (5, "c"), (6, "b")] {
        cluster.add_node(id, zone, 1, id == 6);
    }
    let shard = &mut cluster.inventory.shards[0];
    (shard.desired, shard.desired_readers, shard.reader_zone) = (4, 1, Some("b".to_owned()));
    let steps = steps_of(&cluster);
    assert!(matches!(&steps[..], [step] if step.starts_with("add a replica of s1")), "{steps:?}");
    cluster.inventory.shards[0].desired = 3;
    assert_eq!(steps_of(&cluster)[0], "add a read replica of s1 on n4: it has fewer read replicas than desired");
    settled(&mut cluster);
    let readers = |cluster: &Cluster| {
        let replicas = cluster.inventory.shards[0].replicas.iter().filter(|replica| !replica.voter);
        replicas.map(|replica| replica.node.0).collect::<Vec<_>>()
    };
    assert_eq!(readers(&cluster).len(), 1);
    cluster.inventory.shards[0].desired_readers = 0;
    let from = readers(&cluster)[0];
    cluster.silence(from, NodeState::Lost);
    settled(&mut cluster);
    assert_eq!((readers(&cluster).len(), cluster.inventory.shards[0].replicas.len()), (0, 3));
}

#[test]
fn a_voter_is_removed_without_replacement_only_while_all_other_voters_respond() {
    let mut cluster = cluster(3, &["z"], 1, 3);
    let shard = &mut cluster.inventory.shards[0];
    shard.least = 1;
    shard.leader = Some(NodeId(1));
    cluster.node(3).standing = NodeState::Draining;
    let third = cluster.inventory.shards[0].replicas.iter().find(|replica| replica.node == NodeId(3)).expect("on all");
    let step = format!("remove {} of s1: its node drains", third.replica);
    assert_eq!(steps_of(&cluster), [step]);
    cluster.node(2).reachable = false;
    assert_eq!(
        steps_of(&cluster),
        <[String; 0]>::default(),
        "both remaining voters would be needed, and one is silent"
    );
}

#[test]
fn balancing_ignores_the_system_shard() {
    let mut cluster = cluster(3, &["z"], 3, 3);
    let mut system = cluster.inventory.shards[0].clone();
    system.shard = ShardId::SYSTEM;
    system.table = TableId::SYSTEM;
    system.leader = Some(NodeId(1));
    cluster.inventory.shards.push(system);
    cluster.node(1).standing = NodeState::Draining;
    cluster.add_node(4, "z", 1, false);
    let run = settled(&mut cluster);
    assert!(run.moves[&Why::NodeDrains] == 3, "{:?}", run.moves);
    assert!(cluster.shard(ShardId::SYSTEM).replicas.iter().any(|replica| replica.node == NodeId(1)));
}

#[test]
fn read_replicas_are_moved_off_lost_and_draining_nodes_and_never_become_leaders() {
    let mut cluster = cluster(5, &["z"], 10, 2);
    for at in 0..10 {
        let shard = cluster.inventory.shards[at].clone();
        let free = (1..=5).map(NodeId).find(|&node| shard.replicas.iter().all(|replica| replica.node != node));
        let learner = cluster.replica(free.expect("five nodes"), false);
        cluster.inventory.shards[at].replicas.push(learner);
        cluster.inventory.shards[at].desired_readers = 1;
    }
    cluster.silence(1, NodeState::Lost);
    cluster.node(3).standing = NodeState::Draining;
    settled(&mut cluster);
    for shard in &cluster.inventory.shards {
        let nodes: BTreeSet<NodeId> = shard.replicas.iter().map(|replica| replica.node).collect();
        assert_eq!(nodes.len(), 3, "{shard:?}");
        let leader = shard.replicas.iter().find(|replica| Some(replica.node) == shard.leader);
        if shard.replicas.iter().filter(|replica| replica.voter).all(|replica| replica.node != NodeId(1)) {
            assert!(nodes.is_disjoint(&BTreeSet::from([NodeId(1), NodeId(3)])), "{shard:?}");
            assert!(leader.is_some_and(|leader| leader.voter), "{shard:?}");
        }
    }
}

#[test]
fn many_small_tables_are_spread_over_nodes_of_unequal_capacity() {
    let mut cluster = Cluster::default();
    for node in 1..=3 {
        cluster.add_node(node, "z", if node == 3 { 2 } else { 1 }, false);
    }
    for table in 1..=40 {
        cluster.add_table(table, 1, 1).expect("enough nodes");
        // The only replica of each table is on node 3.
        let shard = cluster.inventory.shards.last_mut().expect("just added");
        shard.replicas[0].node = NodeId(3);
        shard.leader = Some(NodeId(3));
    }
    settled(&mut cluster);
    let held = |node: usize| plan(&cluster.inventory, &cluster.bounds).nodes[node].replicas.count;
    assert!((9..=11).contains(&held(0)) && (9..=11).contains(&held(1)), "{} {} {}", held(0), held(1), held(2));
}

/// A cluster in any state: uneven, with lost or draining nodes, hot shards and read replicas.
fn clusters() -> impl Strategy<Value = Cluster> {
    let node = (0usize..4, 1u32..4, 0u32..14, any::<bool>());
    let shard = (1u32..4, vec(any::<prop::sample::Index>(), 1..6), any::<bool>(), 0u64..6, 0u64..40, 0usize..4);
    (vec(node, 1..10), vec(shard, 0..40), 1usize..6, 1usize..4, 1usize..9).prop_map(
        |(nodes, shards, moves_max, moves_per_node_max, transfers_max)| {
            let mut cluster = Cluster::default();
            cluster.bounds = Bounds { moves_max, moves_per_node_max, transfers_max, load_min: 10, ..Bounds::default() };
            for (id, (zone, capacity, _, spare)) in (1..).zip(&nodes) {
                cluster.add_node(id, &format!("z{zone}"), *capacity, *spare && nodes.len() > 4);
            }
            for (id, (table, places, learner, heat, bytes, missing)) in (1..).zip(shards) {
                let mut on: Vec<u64> = places.iter().map(|place| place.index(nodes.len()) as u64 + 1).collect();
                let mut seen = BTreeSet::new();
                on.retain(|&node| seen.insert(node));
                let voters = if learner { on.len().div_ceil(2) } else { on.len() };
                let readers = on.len() - voters;
                let replicas: Vec<ReplicaEntry> =
                    (on.iter().enumerate()).map(|(at, &node)| cluster.replica(NodeId(node), at < voters)).collect();
                cluster.inventory.shards.push(ShardEntry {
                    carrier: None,
                    shard: ShardId(id),
                    table: TableId(table),
                    leader: Some(replicas[0].node),
                    replicas,
                    desired: voters + missing,
                    desired_readers: readers,
                    reader_zone: None,
                    // Some shards have more voters than at their creation.
                    least: if missing == 3 { 1 } else { voters },
                    bytes: bytes << 20,
                    load: if heat == 5 { 300 } else { heat * 7 },
                    busy: false,
                    moving: None,
                });
            }
            for (id, (_, _, fate, _)) in (1..).zip(&nodes) {
                match fate {
                    0 => cluster.silence(id, NodeState::Lost),
                    1 => cluster.node(id).standing = NodeState::Draining,
                    2 => cluster.node(id).capacity = 0,
                    _ => {}
                }
            }
            cluster
        },
    )
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 400, ..ProptestConfig::default() })]

    #[test]
    #[ignore = "slice models"]
    fn every_balancing_plan_makes_progress_until_no_moves_are_left(mut cluster in clusters()) {
        let run = cluster.run();
        prop_assert!(run.is_ok(), "{}", run.err().unwrap_or_default());
        let again = plan(&cluster.inventory, &cluster.bounds);
        prop_assert!(again.settled && again.steps.is_empty());
        for shard in &cluster.inventory.shards {
            let nodes: BTreeSet<NodeId> = shard.replicas.iter().map(|replica| replica.node).collect();
            prop_assert_eq!(nodes.len(), shard.replicas.len());
            let Some(leader) = shard.leader else { continue };
            prop_assert!(shard.replicas.iter().any(|replica| replica.node == leader && replica.voter));
        }
    }

    #[test]
    #[ignore = "slice models"]
    fn balancing_moves_every_movable_replica_off_lost_and_draining_nodes(mut cluster in clusters()) {
        let run = cluster.run().map_err(TestCaseError::fail)?;
        let takers: Vec<NodeId> = (cluster.inventory.nodes.iter())
            .filter(|node| node.standing == NodeState::Serving && node.capacity > 0)
            .map(|node| node.node)
            .collect();
        let state = |id: NodeId| {
            let node = cluster.inventory.nodes.iter().find(|node| node.node == id).expect("a known node");
            if node.capacity == 0 && node.standing == NodeState::Serving { NodeState::Draining } else { node.standing }
        };
        for shard in &cluster.inventory.shards {
            let voters: Vec<NodeId> =
                shard.replicas.iter().filter(|replica| replica.voter).map(|replica| replica.node).collect();
            let alive = voters.iter().filter(|&&node| state(node) != NodeState::Lost).count();
            let goes = shard.replicas.iter().any(|replica| state(replica.node) != NodeState::Serving);
            let has_taker = takers.iter().any(|&node| shard.replicas.iter().all(|replica| replica.node != node));
            if goes {
                prop_assert!(alive <= voters.len() / 2 || !has_taker, "{shard:?}");
                prop_assert!(!run.stuck.is_empty(), "no problem reported for {shard:?}");
            }
        }
    }

    #[test]
    #[ignore = "slice models"]
    fn balancing_spreads_the_voters_of_a_shard_over_as_many_zones_as_possible(mut cluster in clusters()) {
        for shard in &mut cluster.inventory.shards {
            for replica in &mut shard.replicas {
                (replica.voter, replica.reader) = (true, false);
            }
            shard.desired_readers = 0;
        }
        cluster.run().map_err(TestCaseError::fail)?;
        let zones: BTreeSet<&str> = (cluster.inventory.nodes.iter())
            .filter(|node| node.standing == NodeState::Serving && node.capacity > 0 && !node.spare)
            .map(|node| node.zone.as_str())
            .collect();
        for shard in &cluster.inventory.shards {
            let stays = |node: &NodeEntry| node.standing == NodeState::Serving && node.capacity > 0;
            let serving = |id: NodeId| cluster.inventory.nodes.iter().any(|node| node.node == id && stays(node));
            if shard.leader.is_some() && shard.replicas.iter().all(|replica| serving(replica.node)) {
                let (distinct, voters) = cluster.zones_of(shard);
                prop_assert!(distinct >= voters.min(zones.len()), "{distinct} zones for {shard:?}");
            }
        }
    }

    #[test]
    fn balancing_plans_do_not_depend_on_the_order_of_nodes_and_shards(cluster in clusters(), turn in 0usize..50) {
        let mut turned = cluster.inventory.clone();
        let (nodes, shards) = (turned.nodes.len(), turned.shards.len());
        turned.nodes.rotate_left(turn % nodes);
        turned.shards.rotate_left(turn % shards.max(1));
        prop_assert_eq!(plan(&cluster.inventory, &cluster.bounds), plan(&turned, &cluster.bounds));
    }

    #[test]
    #[ignore = "slice models"]
    fn balancing_gives_a_new_node_its_share_and_moves_few_other_replicas(
        nodes in 3u64..12, apart: bool, tables in vec((1u64..60, 1usize..4), 1..4), capacity in 1u32..3,
    ) {
        let mut cluster = Cluster::default();
        for node in 1..=nodes {
            cluster.add_node(node, &if apart { node.to_string() } else { "z".to_owned() }, 1, false);
        }
        for (table, &(shards, replication)) in (1..).zip(&tables) {
            cluster.add_table(table, shards, replication).expect("enough nodes");
        }
        cluster.run().map_err(TestCaseError::fail)?;
        cluster.add_node(nodes + 1, if apart { "new" } else { "z" }, capacity, false);
        let run = cluster.run().map_err(TestCaseError::fail)?;
        prop_assert_eq!(run.returned, 0);
        // The new node's share of each table. Rounding may cost one more move per table.
        let capacity = u64::from(capacity);
        let share = |&(shards, replication): &(u64, usize)| shards * replication as u64 * capacity;
        let least: u64 = tables.iter().map(|table| share(table).div_ceil(nodes + capacity)).sum();
        let most = 1.2 * least as f64 + tables.len() as f64;
        prop_assert!(run.moved() as f64 <= most, "{} moves, {least} needed", run.moved());
        for part in plan(&cluster.inventory, &cluster.bounds).nodes {
            let ShareOf { count, fair } = part.replicas;
            let off = (count as f64 - fair).abs();
            prop_assert!(off <= (0.1 * fair).max(1.0) + 1e-6, "{count} of {fair} on {}", part.node);
        }
    }

    #[test]
    fn leaders_are_balanced_when_every_node_has_every_shard(nodes in 2u64..6, tables in vec(1u64..20, 1..5)) {
        let mut cluster = Cluster::default();
        for node in 1..=nodes {
            cluster.add_node(node, "z", 1, false);
        }
        for (table, &shards) in (1..).zip(&tables) {
            cluster.add_table(table, shards, nodes as usize).expect("enough nodes");
        }
        for shard in &mut cluster.inventory.shards {
            shard.leader = Some(NodeId(1));
        }
        let run = cluster.run().map_err(TestCaseError::fail)?;
        prop_assert_eq!(run.moved(), 0);
        let spread = |of: &dyn Fn(&ShardEntry) -> bool| {
            let led = |node| {
                let leads = |shard: &&ShardEntry| of(shard) && shard.leader == Some(NodeId(node));
                cluster.inventory.shards.iter().filter(leads).count()
            };
            let counts: Vec<usize> = (1..=nodes).map(led).collect();
            counts.iter().max().unwrap_or(&0) - counts.iter().min().unwrap_or(&0)
        };
        for (table, _) in (1..).zip(&tables) {
            prop_assert!(spread(&|shard| shard.table == TableId(table)) <= 1);
        }
        prop_assert!(spread(&|_| true) <= 1);
    }
}

/// Runs the test scripts. Their commands:
/// - `add node N zone=Z [capacity=C] [spare=true]` · `add nodes A..B zones=Z,Z,…`
/// - `add table T shards=N replication=R [desired=D]`
/// - `lose|drain|silence|wake|remove node N` · `remove table T` · `heat shard|table|leader N load=L`
/// - `bounds [moves=N] [per_node=N] [transfers=N]`
/// - `plan` prints the next steps, `show` prints the distribution, and `run` carries out plans until the cluster is
///   settled
#[derive(Default)]
struct Script {
    cluster: Cluster,
}

impl Script {
    fn add(
        &mut self,
        kind: &str,
        args: &mut goldenscript::ArgumentConsumer<'_>,
    ) -> Result<(), Box<dyn std::error::Error>> {
        let which = args.next_pos().ok_or("which?")?.to_owned();
        match kind {
            "node" => {
                let capacity = args.take_key("capacity").unwrap_or("1").parse()?;
                let spare = args.take_key("spare").unwrap_or("false").parse()?;
                self.cluster.add_node(which.parse()?, args.take_key("zone").unwrap_or("z"), capacity, spare);
            }
            "nodes" => {
                let (first, last) = which.split_once("..").ok_or("from which to which?")?;
                let zones: Vec<&str> = args.take_key("zones").unwrap_or("z").split(',').collect();
                for (at, id) in (first.parse()?..=last.parse()?).enumerate() {
                    self.cluster.add_node(id, zones[at % zones.len()], 1, false);
                }
            }
            "table" => {
                let shards = args.take_key("shards").ok_or("shards?")?.parse()?;
                let replication = args.take_key("replication").unwrap_or("3").parse()?;
                let desired = args.take_key("desired").map_or(Ok(replication), str::parse)?;
                let table = TableId(which.parse()?);
                self.cluster.add_table(table.0, shards, replication)?;
                let of_table = |shard: &&mut ShardEntry| shard.table == table;
                for shard in self.cluster.inventory.shards.iter_mut().filter(of_table) {
                    (shard.desired, shard.least) = (desired, shard.least.min(desired));
                }
            }
            other => return Err(format!("a {other} cannot be added").into()),
        }
        Ok(())
    }

    fn heat(
        &mut self,
        kind: &str,
        args: &mut goldenscript::ArgumentConsumer<'_>,
    ) -> Result<(), Box<dyn std::error::Error>> {
        let which = args.next_pos().ok_or("which?")?.parse()?;
        let load = args.take_key("load").ok_or("load?")?.parse()?;
        match kind {
            "shard" => self.cluster.shard(ShardId(which)).load = load,
            "table" | "leader" => {
                for shard in &mut self.cluster.inventory.shards {
                    let led = shard.leader == Some(NodeId(which));
                    if if kind == "leader" { led } else { u64::from(shard.table.0) == which } {
                        shard.load = load;
                    }
                }
            }
            other => return Err(format!("a {other} has no load").into()),
        }
        Ok(())
    }
}

impl goldenscript::Runner for Script {
    type Command = Command;

    fn run(&mut self, command: &Command, _: &Context) -> Result<String, Box<dyn std::error::Error>> {
        let mut args = command.consume_args();
        let mut out = String::new();
        match command.name.as_str() {
            "plan" => {
                let plan = plan(&self.cluster.inventory, &self.cluster.bounds);
                for step in &plan.steps {
                    writeln!(out, "{step}")?;
                }
                for stuck in &plan.stuck {
                    writeln!(out, "stuck: {stuck}")?;
                }
                if plan.settled {
                    writeln!(out, "settled")?;
                }
            }
            "show" => out = self.cluster.describe(None),
            "run" => {
                let run = self.cluster.run()?;
                if run.returned > 0 {
                    return Err(format!("{} replicas returned to a former node", run.returned).into());
                }
                out = self.cluster.describe(Some(&run));
            }
            "bounds" => {
                let bounds = &mut self.cluster.bounds;
                for (key, bound) in [
                    ("moves", &mut bounds.moves_max),
                    ("per_node", &mut bounds.moves_per_node_max),
                    ("transfers", &mut bounds.transfers_max),
                ] {
                    if let Some(value) = args.take_key(key) {
                        *bound = value.parse()?;
                    }
                }
            }
            verb => {
                let kind = args.next_pos().ok_or("what?")?.to_owned();
                match verb {
                    "add" => self.add(&kind, &mut args)?,
                    "heat" => self.heat(&kind, &mut args)?,
                    _ => {
                        let which: u64 = args.next_pos().ok_or("which?")?.parse()?;
                        match verb {
                            "lose" => self.cluster.silence(which, NodeState::Lost),
                            "silence" => self.cluster.silence(which, NodeState::Serving),
                            "drain" => self.cluster.node(which).standing = NodeState::Draining,
                            "wake" => {
                                let node = self.cluster.node(which);
                                node.standing = NodeState::Serving;
                                node.reachable = true;
                            }
                            "remove" if kind == "table" => {
                                self.cluster.inventory.shards.retain(|shard| u64::from(shard.table.0) != which);
                            }
                            "remove" => self.cluster.inventory.nodes.retain(|node| node.node != NodeId(which)),
                            other => return Err(format!("{other}?").into()),
                        }
                    }
                }
            }
        }
        args.reject_next()?;
        Ok(out)
    }
}

fn run_script(script: &str) {
    let path = format!("{}/placement/testscripts/{script}", env!("CARGO_MANIFEST_DIR"));
    goldenscript::run(&mut Script::default(), path).expect(script);
}

#[test]
fn balancing_runs_match_the_golden_files() {
    for script in ["grow", "copies", "fewer", "lose", "drain", "zones", "heat", "spare"] {
        run_script(script);
    }
}

#[test]
#[ignore = "slice models"]
fn the_balancing_of_a_large_cluster_matches_its_golden_file() {
    run_script("large");
}
