//! Runs the planners of families, replicas and carriers together, through fixed and seeded sequences of events.

mod world;

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::time::Duration;

use trivet_base::types::NodeId;

use super::{CallMix, SLOTS};
use crate::placement::balance::NodeState;
use world::{GIB, HOT, World};

/// The numbers of shards that `order setup` of 0.5.0 gives its two tables and two views.
const ORDERS: [u32; 4] = [1, 1, 8, 1];
const HOUR: Duration = Duration::from_secs(3_600);

const PLAIN: CallMix = CallMix { coupled: 0.0, crossing: 0.0, further_slots: 0.0, contended: 0.0, global_reads: 0.0 };
/// A job has four calls: it creates an order, reads and writes it to pay, and lists.
const JOB_WITH_USER_KEYS: CallMix = CallMix { coupled: 0.5, ..PLAIN };
const JOB: CallMix = CallMix { crossing: 0.25, further_slots: 0.5, ..JOB_WITH_USER_KEYS };
const JOB_WITHOUT_OWNER: CallMix = CallMix { global_reads: 0.25, ..JOB };
const CHECKOUTS: CallMix = CallMix { coupled: 1.0, crossing: 1.0, further_slots: 3.0, contended: 0.06, ..PLAIN };
const ONE_PRODUCT: CallMix = CallMix { contended: 1.0, ..CHECKOUTS };

fn calm(nodes: u64, zones: u64) -> World {
    let mut world = World::new(nodes, zones, &ORDERS);
    world.settle();
    assert_eq!(world.spread(), (1, 1, 1));
    world.moved_slots = 0;
    world
}

fn overload(world: &mut World, mix: CallMix) -> (usize, usize, usize) {
    world.family.mix = mix;
    world.load = 100 * HOT;
    world.settle();
    world.spread()
}

#[test]
fn a_busy_family_grows_from_three_nodes_to_nine_and_drains_back_without_needless_copies() {
    for zones in [1, 3] {
        let mut world = calm(3, zones);
        assert_eq!(overload(&mut world, JOB), (1, 1, 1));
        assert_eq!(world.members().count(), 11, "one home needs no cut");

        world.add_nodes(6);
        let rounds = world.settle();
        assert!(rounds <= 60, "{rounds} rounds");
        assert_eq!(world.spread(), (9, 3, 9));
        let copies = |world: &World| world.moved_slots as f64 / f64::from(SLOTS) / ORDERS.len() as f64;
        assert!(copies(&world) < 2.1, "two thirds of three copies must move, not {}", copies(&world));

        world.change_planner();
        assert_eq!(world.settle(), 0, "a new planner keeps the homes");

        (4..=9).for_each(|id| world.cluster.node(id).standing = NodeState::Draining);
        world.settle();
        assert_eq!(world.spread(), (1, 1, 1));
        assert!(copies(&world) < 4.2, "{}", copies(&world));
    }
}

#[test]
fn a_new_planner_takes_no_slice_back_that_has_almost_reached_its_home() {
    let mut world = calm(9, 1);
    world.family.mix = JOB;
    world.load = 2 * HOT;
    world.settle();
    assert_eq!(world.spread(), (3, 3, 3));

    // One slice has no carrier yet, and one of its replicas is still in another home.
    let shards = &mut world.cluster.inventory.shards;
    let mut members: Vec<_> = shards.iter_mut().filter(|shard| world.family.tables.contains(&shard.table)).collect();
    let carrier = members[0].carrier;
    let elsewhere = members.iter().find(|shard| shard.carrier != carrier).unwrap().replicas[0].node;
    members.iter_mut().filter(|shard| shard.carrier == carrier).for_each(|shard| shard.carrier = None);
    let leader = members[0].leader;
    members[0].replicas.iter_mut().find(|replica| Some(replica.node) != leader).unwrap().node = elsewhere;

    world.change_planner();
    world.moved_slots = 0;
    world.settle();
    assert_eq!(world.spread(), (3, 3, 3));
    assert!(world.moved_slots < SLOTS as usize / 2, "only that replica must move, not {} slots", world.moved_slots);
}

#[test]
fn a_load_spreads_only_where_that_is_faster() {
    let cases = [
        (PLAIN, 3, 1),
        (PLAIN, 4, 4),
        (JOB_WITH_USER_KEYS, 5, 1),
        (JOB, 6, 6),
        (JOB, 7, 7),
        (JOB_WITHOUT_OWNER, 9, 1),
        (CHECKOUTS, 9, 1),
        (CHECKOUTS, 15, 15),
        (ONE_PRODUCT, 15, 1),
    ];
    for (mix, nodes, homes) in cases {
        let (carriers, _, leaders) = overload(&mut calm(nodes, 1), mix);
        assert_eq!((carriers, leaders), (homes, homes), "{mix:?} on {nodes} nodes");
    }
}

#[test]
fn a_hot_key_does_not_spread_a_family() {
    let mut world = World::new(9, 1, &[1]);
    world.hot_keys = world.members().map(|shard| shard.shard).collect();
    world.load = 100 * HOT;
    (0..30).for_each(|_| _ = world.round());
    assert_eq!(world.members().count(), 1);
}

#[test]
fn a_family_spreads_as_far_as_it_is_hot_and_gathers_after_a_calm_hour() {
    let mut world = calm(9, 3);
    world.load = 2 * HOT;
    world.settle();
    assert_eq!(world.spread(), (3, 3, 3));

    for (load, pause, homes) in [(HOT * 3 / 4, HOUR, 3), (0, HOUR / 2, 3), (0, HOUR / 2, 1)] {
        world.load = load;
        world.round();
        world.now += pause;
        world.settle();
        assert_eq!(world.spread().0, homes, "{load} requests a second");
    }
}

#[test]
fn a_sale_of_one_product_gathers_a_family_and_delays_its_next_spreading() {
    let mut world = calm(6, 1);
    assert_eq!(overload(&mut world, JOB).0, 6);
    assert_eq!(overload(&mut world, ONE_PRODUCT).0, 1);
    assert_eq!(overload(&mut world, JOB).0, 1);

    world.now += HOUR / 6;
    assert_eq!(overload(&mut world, JOB).0, 6);
}

#[test]
fn a_preferred_zone_limits_the_homes_to_the_nodes_that_may_lead() {
    let mut world = World::new(9, 3, &ORDERS);
    world.not_leading = (1..=9).filter(|id| id % 3 != 0).map(NodeId).collect();
    world.settle();
    assert_eq!(overload(&mut world, JOB), (3, 3, 3));
}

#[test]
fn a_growing_family_gets_one_home_after_the_other_and_gathers_only_well_below_that_size() {
    let mut world = calm(9, 3);
    for (gib, homes) in [(15, 1), (17, 2), (40, 3), (30, 3), (13, 2), (11, 1)] {
        world.bytes = gib * GIB;
        world.now += HOUR;
        world.settle();
        assert_eq!(world.spread(), (homes, homes, homes), "{gib} GiB");
    }
}

#[test]
fn new_nodes_relieve_filling_disks_even_if_none_can_take_the_whole_family() {
    for (added, size) in [(3, 100 * GIB), (3, 10 * GIB), (2, 10 * GIB)] {
        let mut world = calm(3, 1);
        world.bytes = 9 * GIB;
        world.disks.extend((1..=3).map(|id| (NodeId(id), 10 * GIB)));
        assert_eq!(world.settle(), 0, "no node has space");

        world.add_nodes(added);
        world.disks.extend((4..4 + added).map(|id| (NodeId(id), size)));
        for _ in 0..2 {
            world.settle();
            for (&node, &size) in &world.disks {
                assert!(world.bytes_on(node) < size / 10 * 8, "{node} of {}: {}", 3 + added, world.bytes_on(node));
            }
            world.now += HOUR;
        }
    }
}

#[test]
fn all_tables_leave_a_disk_that_other_files_fill() {
    let mut world = calm(4, 1);
    for id in 1..=4 {
        world.disks = (1..=4).map(|other| (NodeId(other), if other == id { GIB / 3 } else { 100 * GIB })).collect();
        world.settle();
        assert_eq!((world.bytes_on(NodeId(id)), world.spread().0), (0, 1));
    }
}

#[test]
fn a_spare_gets_a_family_only_in_place_of_a_lost_node() {
    let mut world = calm(3, 1);
    world.cluster.add_node(4, "z0", 1, true);
    overload(&mut world, PLAIN);
    assert_eq!(world.bytes_on(NodeId(4)), 0);

    world.cluster.silence(1, NodeState::Lost);
    world.settle();
    assert!(world.bytes_on(NodeId(4)) >= world.bytes);
}

#[test]
fn range_tables_share_the_only_home_and_spread_by_themselves_under_load() {
    let mut world = World::new(6, 1, &[4, 4]);
    world.family.slots.clear();
    world.settle();
    assert_eq!(world.spread(), (1, 1, 1));

    world.cluster.inventory.shards.iter_mut().for_each(|shard| shard.load = HOT / 2);
    world.settle();
    assert!(world.spread().1 > 1);
}

/// Lets random events happen, some of them amid the moves of the one before.
fn run_seed(seed: u64) {
    let mut draws = 0u64;
    let mut below = |bound: u64| {
        draws += 1;
        BuildHasherDefault::<DefaultHasher>::new().hash_one((seed, draws)) % bound
    };

    let mut world = World::new(3 + below(6), 1 + below(4), &[1 + below(3) as u32, 1 + below(8) as u32]);
    for _ in 0..8 {
        let serving = world.serving();
        let node = serving[below(serving.len() as u64) as usize];
        let event = below(11);
        println!("seed {seed}: event {event} with {node} of {serving:?}");
        match event {
            0 => world.add_nodes(1 + below(3)),
            1 if serving.len() > 3 => world.cluster.node(node.0).standing = NodeState::Draining,
            2 if serving.len() > 3 => {
                // A second loss during the repair would cost a majority.
                world.cluster.silence(node.0, NodeState::Lost);
                world.settle();
            }
            3 => world.change_planner(),
            4 => world.add_member(1 + below(5) as u32),
            5 => world.bytes = below(60) * GIB,
            6 => world.disks = serving.iter().map(|&node| (node, (1 + below(60)) * GIB)).collect(),
            7 => world.now += HOUR,
            8 => {
                let desired = 3 + 2 * below(2) as usize;
                world.cluster.inventory.shards.iter_mut().for_each(|shard| shard.desired = desired);
            }
            _ => {
                world.load = [0, 2 * HOT, 100 * HOT][below(3) as usize];
                world.family.mix = [PLAIN, JOB, JOB_WITH_USER_KEYS, ONE_PRODUCT][below(4) as usize];
            }
        }

        // The members of a family always have equally many voters.
        let desired = world.cluster.inventory.shards[0].desired;
        world.cluster.inventory.shards.iter_mut().for_each(|shard| shard.desired = desired);
        world.cluster.inventory.nodes.iter_mut().for_each(|node| node.leaves = node.standing != NodeState::Serving);
        match below(2) {
            0 => (0..below(12)).for_each(|_| _ = world.round()),
            _ => _ = world.settle(),
        }
    }

    // Once all waits have passed, neither time nor another planner moves anything.
    for _ in 0..3 {
        world.settle();
        world.now += HOUR;
    }
    let before = (world.moved_slots, world.spread().0);
    world.settle();
    world.change_planner();
    world.settle();
    assert_eq!((world.moved_slots, world.spread().0), before, "seed {seed}");
}

#[test]
fn seeded_events_end_with_whole_slices_in_distinct_zones_and_nothing_moves_afterwards() {
    (0..6).for_each(run_seed);
}

#[test]
#[ignore = "slice models"]
fn many_seeded_events_end_with_whole_slices() {
    let failed: Vec<u64> = (6..300).filter(|&seed| std::panic::catch_unwind(|| run_seed(seed)).is_err()).collect();
    assert!(failed.is_empty(), "seeds {failed:?}");
}
