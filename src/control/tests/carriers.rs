//! Shards join and leave carriers while nodes crash or lose their disks.

use std::time::Duration;

use trivet_base::types::{NodeId, ShardId};
use trivet_shard::{Departure, unowned};

use super::world::{now, pass};
use super::{House, LOOK_EVERY, NO_END, TIMEOUT};

const KEYS: [&str; 8] = ["a", "b", "c", "d", "e", "f", "g", "h"];

/// Three nodes whose table `t` has three shards in one carrier.
fn gathered() -> House {
    let mut house = House::new();
    house.gather_after = Some(Duration::from_millis(1));
    for id in 1..=3 {
        house.start(id, NO_END);
    }
    house.settle(1);
    house.create(1, "t", 3);
    house.serves(&KEYS);
    until(&mut house, 1, "all shards are guests", all_are_guests);
    house
}

fn all_are_guests(house: &House) -> bool {
    house.shards().iter().all(|shard| shard.carrier.is_some())
}

/// Waits for a condition, and restarts the victim whenever its disk fails.
fn until(house: &mut House, victim: u64, what: &str, holds: impl Fn(&House) -> bool) {
    let deadline = now() + TIMEOUT;
    while !holds(house) {
        assert!(now() < deadline, "not in time: {what}");
        house.restart_if_failed(victim);
        pass(LOOK_EVERY);
    }
}

#[test]
#[ignore = "slice models"]
fn a_guest_leaves_and_joins_again_after_a_crash_at_any_step() {
    let mut house = gathered();
    let shard = house.shards()[0].id;
    // Together, these limits on writes make a disk fail at each step of both changes. Node 3 observes.
    for (round, writes) in [0, 2, 3, 4, 5, 6, 8, 11, 15, 19, 22, 25, 28, 32].into_iter().enumerate() {
        let victim = 1 + round as u64 % 2;
        let generation = house.shards()[0].generation;
        house.limit(victim, writes);
        until(&mut house, victim, "the guest leaves", |house| {
            let _ = house.ask(3, async |control| crate::sharding::guests::leave(&control.node, shard).await);
            house.shards()[0].generation > generation
        });
        until(&mut house, victim, "the shard joins again", all_are_guests);
        house.limit(victim, NO_END);
        house.settle(victim);
        house.serves(&KEYS);
        house.assert_equal();
    }
    house.restart_changes_nothing(1);
}

#[test]
fn a_node_with_an_empty_disk_receives_all_guests() {
    let mut house = gathered();
    house.wipe(2);
    house.start(2, NO_END);
    house.settle(2);
    house.assert_equal();
    let hosted = house.node(2).replicas().of_tables();
    assert_eq!(hosted.iter().filter(|shard| shard.carrier().is_some()).count(), 3);
}

#[test]
fn a_node_that_was_down_removes_the_guests_of_a_dropped_table_and_their_carrier() {
    let mut house = gathered();
    house.crash(2);
    house.drop_table("t");
    until(&mut house, 1, "the carrier is removed", |house| house.node(3).directory().carriers().next().is_none());
    house.start(2, NO_END);
    until(&mut house, 2, "only the catalog is left on every node", |house| {
        (1..=3).all(|id| {
            let memory = &*house.machines[&NodeId(id)].memory;
            let hosted: Vec<ShardId> = house.node(id).replicas().all().iter().map(|shard| shard.id()).collect();
            // The ranges before and after the catalog.
            let is_free = unowned(memory).expect("it reads").len() == 2;
            hosted == [ShardId::SYSTEM] && is_free && Departure::load_all(memory).expect("it reads").is_empty()
        })
    });
}
