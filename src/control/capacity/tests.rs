//! Tests the model on chosen clusters, and on seeded ones beside a naive model that charges each step to its node.

use trivet_base::catalog::NodeState;
use trivet_base::types::{LeaderPriority, NodeId};

use super::inventory::{CapacityInventory, Disk, Forecast, Host, MeasuredGroup, MeasuredReplica, Processor, Traffic};
use super::loss::PredictedLoss;
use super::report::assess;
use super::work::prices;

const GIB: u64 = 1 << 30;
const SEEDS: u64 = 400;

fn host(at: usize, used: f64) -> Host {
    let id = at as u64 + 1;
    Host {
        id: NodeId(id),
        zone: String::new(),
        state: NodeState::Serving,
        alive: true,
        priority: LeaderPriority::Normal,
        processor: Some(Processor { machine: id, used, limit: 1.0, idle: 64.0 }),
        disk: Some(Disk { device: id, left: 100 * GIB, forecast: Forecast::Unknown }),
    }
}

/// A group whose first node leads and answers many reads.
fn group(hosts: &[usize]) -> MeasuredGroup {
    let calls = |host: usize| if host == hosts[0] { 1e6 } else { 0.0 };
    MeasuredGroup {
        name: "shard 1".to_owned(),
        is_catalog: false,
        replicas: hosts
            .iter()
            .map(|&host| MeasuredReplica { host, voter: true, works: true, calls: calls(host) })
            .collect(),
        leader: Some(0),
        copies: hosts.len(),
        bytes: GIB,
        traffic: Traffic::default(),
    }
}

/// Each node leads one group, which the next two nodes follow.
fn ring(nodes: usize, used: f64) -> CapacityInventory {
    CapacityInventory {
        hosts: (0..nodes).map(|at| host(at, used)).collect(),
        groups: (0..nodes).map(|at| group(&[at, (at + 1) % nodes, (at + 2) % nodes])).collect(),
    }
}

fn kill(cluster: &mut CapacityInventory, at: usize) {
    cluster.hosts[at] = Host { alive: false, processor: None, disk: None, ..cluster.hosts[at].clone() };
    for group in &mut cluster.groups {
        group.replicas.iter_mut().filter(|replica| replica.host == at).for_each(|replica| replica.works = false);
        if group.leader.is_some_and(|leader| !group.replicas[leader].works) {
            group.leader = group.replicas.iter().position(|replica| replica.works && replica.voter);
        }
    }
}

fn summary(cluster: &CapacityInventory) -> (Option<bool>, Option<u32>) {
    let report = assess(cluster);
    (report.survives, report.nodes_needed)
}

#[test]
fn reads_move_with_the_leadership_but_the_writes_of_a_follower_do_not() {
    let mut cluster = ring(3, 0.6);
    let reading = assess(&cluster);
    assert_eq!(reading.losses[0].reasons, ["node 2 needs over 80 % of its processor time"]);
    assert_eq!((reading.nodes_needed, reading.needed_for.as_deref()), (Some(4), Some("processor")));
    cluster.groups.iter_mut().for_each(|group| group.traffic = Traffic { keys: 1e6, entries: 1e5, confirmations: 0.0 });
    assert_eq!(summary(&cluster), (Some(true), Some(3)));
}

#[test]
fn an_evacuated_or_draining_node_gets_no_leadership() {
    for priority in [LeaderPriority::Evacuated, LeaderPriority::Draining] {
        let mut cluster = ring(3, 0.3);
        cluster.hosts[1].priority = priority;
        assert_eq!(assess(&cluster).losses[0].peak_node, Some(3));
    }
}

#[test]
fn nodes_on_one_machine_share_its_idle_time() {
    for (idle, survives) in [(1.9, true), (0.0, false)] {
        let mut cluster = ring(3, 0.01);
        let processor = Some(Processor { machine: 7, used: 0.01, limit: 1.0, idle });
        cluster.hosts.iter_mut().for_each(|host| host.processor = processor);
        let report = assess(&cluster);
        let available: f64 = report.nodes.iter().filter_map(|node| node.cores_available).sum();
        assert!((available - idle - 0.03).abs() < 1e-9, "{report:?}");
        assert_eq!((report.survives, report.notes.len()), (Some(survives), if survives { 1 } else { 2 }));
    }
}

#[test]
fn a_busy_machine_needs_more_nodes_only_if_the_nodes_keep_it_busy() {
    for (nodes, used, needed) in [(3, 0.03, 3), (5, 0.03, 5), (3, 0.66, 5)] {
        let mut cluster = ring(nodes, used);
        let processor = Some(Processor { machine: 7, used, limit: 2.0, idle: 0.0 });
        cluster.hosts.iter_mut().for_each(|host| host.processor = processor);
        assert_eq!(summary(&cluster), (Some(false), Some(needed)), "{nodes} nodes use {used} cores each");
    }
}

#[test]
fn copies_need_space_and_a_shared_disk_counts_once() {
    let mut cluster = ring(4, 0.01);
    cluster.hosts.iter_mut().flat_map(|host| &mut host.disk).for_each(|disk| disk.left = GIB);
    assert_eq!((summary(&cluster), assess(&cluster).losses[0].copy_bytes), ((Some(true), Some(5)), Some(3 * GIB)));
    cluster.hosts.iter_mut().flat_map(|host| &mut host.disk).for_each(|disk| disk.device = 1);
    assert_eq!(assess(&cluster).losses[0].reasons, ["the disks lack 2048 MiB"]);
}

#[test]
fn a_node_without_measurements_leaves_only_the_quorum_known() {
    let mut cluster = ring(3, 0.1);
    cluster.hosts[0].processor = None;
    assert_eq!(summary(&cluster), (None, None));
    kill(&mut cluster, 1);
    assert_eq!(summary(&cluster), (Some(false), None));
}

#[test]
fn the_size_follows_the_load_but_not_one_hot_node_or_an_outage() {
    assert_eq!([0.01, 0.22, 0.5, 0.9].map(|used| summary(&ring(9, used)).1), [3, 6, 9, 12].map(Some));
    let mut hot = ring(9, 0.01);
    let mut degraded = ring(9, 0.01);
    let mut zoned = ring(9, 0.85);
    hot.hosts[0] = host(0, 1.0);
    kill(&mut degraded, 0);
    zoned.hosts.iter_mut().for_each(|host| host.zone = (host.id.0 % 3).to_string());
    assert_eq!([&hot, &degraded, &zoned].map(|cluster| summary(cluster).1), [9, 9, 15].map(Some));
}

/// A cluster with zones, read replicas, shared machines, small disks, and nodes in all states.
fn seeded(seed: u64) -> CapacityInventory {
    let mut state = seed;
    let mut below = |bound: usize| {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (state >> 33) as usize % bound
    };
    let nodes = 3 + below(6);
    let zones = [1, 1, 3, 8][below(4)];
    let rate = 10 + below(1_500);
    let mut cluster = CapacityInventory::default();
    for at in 0..nodes {
        let (state, priority) = match below(12) {
            0 => (NodeState::Draining, LeaderPriority::Draining),
            1 => (NodeState::Serving, LeaderPriority::Evacuated),
            2 => (NodeState::Serving, LeaderPriority::Preferred),
            _ => (NodeState::Serving, LeaderPriority::Normal),
        };
        let disk = Some(Disk { device: at as u64, left: below(40) as u64 * GIB / 2, forecast: Forecast::Steady });
        cluster.hosts.push(Host { zone: format!("z{}", at % zones), state, priority, disk, ..host(at, 0.0) });
    }
    for _ in 0..1 + below(10) {
        let mut free: Vec<usize> = (0..nodes).collect();
        let hosts: Vec<usize> = (0..nodes.min(3 + below(3))).map(|_| free.swap_remove(below(free.len()))).collect();
        let [keys, entries, confirmations] = [4, 1, 2].map(|times| below(times * rate) as f64);
        let mut group = MeasuredGroup {
            leader: Some(below(3)),
            traffic: Traffic { keys, entries, confirmations },
            ..group(&hosts)
        };
        for (at, replica) in group.replicas.iter_mut().enumerate() {
            (replica.voter, replica.calls) = (at < 3 || below(2) == 0, below(4 * rate) as f64);
        }
        cluster.groups.push(group);
    }
    if below(5) == 0 {
        kill(&mut cluster, below(nodes));
    }
    let cores = naive_cores(&cluster, &vec![false; nodes]);
    for (host, used) in cluster.hosts.iter_mut().zip(cores).filter(|(host, _)| host.alive) {
        let machine = below(20) as u64;
        host.processor = Some(Processor { machine, used: used.max(1e-12), limit: 1.0, idle: machine as f64 / 2.0 });
    }
    cluster
}

fn naive_quorum(group: &MeasuredGroup, lost: &[bool]) -> bool {
    let votes =
        group.replicas.iter().filter(|one| one.voter).map(|one| if one.works && !lost[one.host] { 1 } else { -1 });
    votes.sum::<i32>() > 0
}

/// Runs one second of the cluster without the lost nodes, with costs in microseconds.
fn naive_cores(cluster: &CapacityInventory, lost: &[bool]) -> Vec<f64> {
    let call = 15.0;
    let key = 46.0 / 3.0;
    let message = 26.5;
    let entry = 584.0 / 3.0;
    let mut time = vec![0.0; cluster.hosts.len()];
    for group in &cluster.groups {
        let running: Vec<&MeasuredReplica> = group.replicas.iter().filter(|one| one.works && !lost[one.host]).collect();
        let voters: Vec<usize> = running.iter().filter(|one| one.voter).map(|one| one.host).collect();
        let former = group.replicas[group.leader.expect("a leader")].host;
        let mut leader = former;
        for &voter in voters.iter().filter(|_| lost[former]) {
            if lost[leader] || cluster.hosts[voter].priority > cluster.hosts[leader].priority {
                leader = voter;
            }
        }
        let Traffic { keys, entries, confirmations } = group.traffic;
        let asked = (group.replicas.iter().filter(|one| one.voter).count() / 2) as f64 / (voters.len() - 1) as f64;
        for replica in &running {
            time[replica.host] += message + keys * key + entries * entry;
            if replica.host != leader {
                let requests = entries + if replica.voter { confirmations * asked } else { 0.0 };
                time[leader] += requests * message;
                time[replica.host] += requests * message;
            }
        }
        for replica in group.replicas.iter().filter(|one| one.works) {
            let servers = match replica.host {
                host if !lost[host] => vec![host],
                host if host == former => vec![leader],
                _ => running.iter().map(|one| one.host).collect(),
            };
            servers.iter().for_each(|&host| time[host] += replica.calls * call / servers.len() as f64);
        }
    }
    time.into_iter().map(|time| time / 1e6).collect()
}

fn naive_copies(cluster: &CapacityInventory, lost: &[bool]) -> u64 {
    let stays = |at: &usize| !lost[*at] && cluster.hosts[*at].alive && cluster.hosts[*at].state != NodeState::Draining;
    let of_group = |group: &MeasuredGroup| {
        let possible = (0..lost.len()).filter(stays).count().min(group.replicas.len());
        (possible - group.replicas.iter().filter(|one| stays(&one.host)).count()) as u64 * group.bytes
    };
    cluster.groups.iter().map(of_group).sum()
}

#[test]
fn seeded_losses_agree_with_the_naive_model() {
    let mut compared = 0;
    let mut stopped = 0;
    for (seed, cluster) in (0..SEEDS).map(|seed| (seed, seeded(seed))) {
        for reported in assess(&cluster).losses {
            let is_lost = |host: &Host| reported.node == Some(host.id.0) || reported.zone.as_ref() == Some(&host.zone);
            let lost: Vec<bool> = cluster.hosts.iter().map(is_lost).collect();
            assert_eq!(reported.quorum, cluster.groups.iter().all(|group| naive_quorum(group, &lost)), "seed {seed}");
            if !reported.quorum {
                stopped += 1;
                continue;
            }
            let loss = PredictedLoss::predict(&cluster, &prices(&cluster), &lost);
            let naive = naive_cores(&cluster, &lost);
            let agree = loss.cores.iter().zip(&naive).all(|(one, two)| (one - two).abs() < 1e-9);
            assert!(agree, "seed {seed}: {loss:?} instead of {naive:?}");
            assert_eq!(reported.copy_bytes, Some(naive_copies(&cluster, &lost)), "seed {seed}");
            assert_eq!(loss.copied > 0, loss.rebuilt_cores > loss.cores, "seed {seed}: copies bring work");
            compared += 1;
        }
    }
    assert!(compared > SEEDS && stopped > SEEDS / 4, "{compared} losses were compared, and {stopped} had no quorum");
}

#[test]
fn seeded_reports_never_contradict_themselves() {
    let mut survived = 0;
    for seed in 0..SEEDS {
        let report = assess(&seeded(seed));
        for loss in &report.losses {
            assert_eq!(loss.survives, Some(loss.reasons.is_empty()), "seed {seed}");
            assert_eq!(loss.processor, Some(loss.peak_share <= Some(0.8)), "seed {seed}");
            if let Some(needed) = report.nodes_needed.filter(|_| [loss.processor, loss.disk].contains(&Some(false))) {
                assert!(needed >= report.nodes_serving, "seed {seed}: {report:?}");
            }
        }
        if report.survives == Some(true) {
            survived += 1;
            for node in &report.nodes {
                let has_time = node.cores_used <= node.cores_available.map(|cores| 0.8 * cores);
                assert!(has_time && node.disk_left_bytes != Some(0), "seed {seed}: {report:?}");
            }
            let grows = report.nodes_needed > Some(report.nodes_serving);
            assert!(!grows || report.needed_for.as_deref() != Some("processor"), "seed {seed}: {report:?}");
        }
    }
    assert!((SEEDS / 10..SEEDS * 9 / 10).contains(&survived), "{survived} clusters survive");
}
