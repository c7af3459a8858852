//! Compares the catalog's voters with a search over all sets of nodes, in seeded sequences of joins and faults.

use std::collections::BTreeSet;

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::{Model, node};
use crate::catalog::change::{
    assign_votes, bootstrap_cluster, join_node, remove_node, replace_incarnation, set_node_state,
};
use crate::catalog::{Directory, NodeRow, NodeState};
use crate::types::{ClusterId, NodeId, ShardId, Write};

const SEEDS: u64 = 84;
const STEPS: u64 = 40;
const NODES_MAX: u64 = 8;
/// The votes must stop changing within this many rounds.
const ROUNDS_MAX: usize = 3;

type Nodes = BTreeSet<NodeId>;

fn voters(directory: &Directory) -> Nodes {
    directory.shard(ShardId::SYSTEM).expect("the catalog").voter_nodes().collect()
}

/// How many more voters may fail. Negative without a majority.
fn margin(voters: &Nodes, down: &Nodes) -> isize {
    voters.difference(down).count() as isize - (voters.len() / 2 + 1) as isize
}

fn survives_each_zone(directory: &Directory, voters: &Nodes, down: &Nodes) -> bool {
    directory.nodes().all(|failing| {
        let zone = directory.nodes().filter(|row| row.zone == failing.zone).map(|row| row.id);
        margin(voters, &zone.chain(down.iter().copied()).collect()) >= 0
    })
}

/// The best that any five or fewer voters achieve: first against the loss of a zone, then against that of nodes.
fn best(directory: &Directory, down: &Nodes) -> (bool, isize) {
    let live: Vec<NodeId> = directory.nodes().map(|row| row.id).filter(|id| !down.contains(id)).collect();
    let scores = (1_u32..1 << live.len()).filter(|set| set.count_ones() <= 5).map(|set| {
        let voters: Nodes = (0..live.len()).filter(|at| set & (1 << at) != 0).map(|at| live[at]).collect();
        (survives_each_zone(directory, &voters, down), margin(&voters, down))
    });
    scores.max().expect("a node runs")
}

/// Makes one random change of the members or of their health.
fn draw(random: &mut StdRng, row: NodeRow, directory: &Directory, down: &mut Nodes, lost: &mut Nodes) -> Option<Write> {
    let id = row.id;
    let Some(known) = directory.node(id) else { return join_node(directory, &row).expect("it joins") };
    let may_fail = margin(&voters(directory), down) > 0;
    match random.random_range(0..8) {
        0 if may_fail || down.contains(&id) => {
            down.remove(&id);
            lost.remove(&id);
            return remove_node(directory, id, 0, |other| !down.contains(&other)).expect("it leaves");
        }
        1 => return Some(replace_incarnation(directory, &row).expect("it is replaced")),
        2 => return join_node(directory, &NodeRow { zone: row.zone, ..known.clone() }).expect("it moves"),
        3 => return set_node_state(directory, id, row.standing).expect("it is a member"),
        4 | 5 if may_fail => down.extend([id]),
        6 => lost.clone_from(down),
        _ => {
            down.remove(&id);
            lost.remove(&id);
        }
    }
    None
}

#[test]
fn the_voters_of_the_catalog_survive_as_much_as_any_choice_of_voters() {
    let mut repaired = 0;
    for seed in 0..SEEDS {
        let mut random = StdRng::seed_from_u64(seed);
        let zones = [1, 2, 3, 3, 3, 4, 6][seed as usize % 7];
        let row = |random: &mut StdRng, id: u64, incarnation: u64| NodeRow {
            zone: "z".repeat(random.random_range(0..zones)),
            standing: [NodeState::Serving, NodeState::Spare, NodeState::Draining][random.random_range(0..3)],
            ..node(id, incarnation)
        };

        // The first five founders vote whatever their zones, as in a cluster of an older build.
        let founders: Vec<NodeRow> = (1..=1 + seed % 6).map(|id| row(&mut random, id, 0)).collect();
        let mut model = Model::default();
        model.write(&bootstrap_cluster(ClusterId(1), 0, &founders).expect("valid")).expect("applied");
        let mut down = Nodes::new();
        let mut lost = Nodes::new();

        for step in 1..=STEPS {
            let before = model.directory();
            let id = random.random_range(1..=NODES_MAX);
            let drawn = row(&mut random, id, step);
            if let Some(write) = draw(&mut random, drawn, &before, &mut down, &mut lost) {
                model.write(&write).expect("applied");
            }

            let mut directory = model.directory();
            let is_safe = |directory: &Directory| survives_each_zone(directory, &voters(directory), &Nodes::new());
            if before.node(NodeId(id)).is_none() && is_safe(&before) {
                assert!(is_safe(&directory), "seed {seed}, step {step}: a join does harm");
            }
            if voters(&directory).len() >= 3 {
                let is_avoidable = !is_safe(&directory) && best(&directory, &Nodes::new()).0;
                assert_eq!(!directory.critical_zones().is_empty(), is_avoidable, "seed {seed}, step {step}");
                repaired += u64::from(is_avoidable && down.is_empty());
            }

            for round in 0.. {
                let present = voters(&directory);
                assert!(margin(&present, &down) >= 0 && round <= ROUNDS_MAX, "seed {seed}, step {step}");
                let Some(write) = assign_votes(&directory, &lost, |id| !down.contains(&id)).expect("valid") else {
                    break;
                };
                model.write(&write).expect("applied");
                directory = model.directory();
                assert!((&voters(&directory) - &present).is_disjoint(&down), "seed {seed}, step {step}");
            }

            if down == lost {
                let chosen = voters(&directory);
                let achieved = (survives_each_zone(&directory, &chosen, &down), margin(&chosen, &down));
                assert_eq!(achieved, best(&directory, &down), "seed {seed}, step {step}: {chosen:?}");
            }
        }
    }
    assert!(repaired > SEEDS / 4, "only {repaired} clusters needed a repair");
}

#[test]
fn a_node_leaves_only_if_the_catalog_keeps_its_majority() {
    for (size, failed) in [(2, 0), (3, 0), (3, 1), (4, 1), (5, 1), (5, 2)] {
        let founders: Vec<NodeRow> = (1..=size).map(|id| NodeRow { zone: String::new(), ..node(id, 0) }).collect();
        let mut model = Model::default();
        model.write(&bootstrap_cluster(ClusterId(1), 0, &founders).expect("valid")).expect("applied");
        let directory = model.directory();
        let down: Nodes = (1..=failed).map(NodeId).collect();

        for leaving in voters(&directory) {
            let staying = &voters(&directory) - &Nodes::from([leaving]);
            let removal = remove_node(&directory, leaving, 0, |id| !down.contains(&id));
            assert_eq!(removal.is_ok(), margin(&staying, &down) >= 0, "{leaving} of {size}, with {failed} down");
        }
    }
}
