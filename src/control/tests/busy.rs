//! A node that has no processor time left, while the others are idle: its load must spread.

use std::collections::BTreeSet;
use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::runtime::Instant;
use trivet_base::types::{NodeId, Read, ReadLevel, Request};
use trivet_node::{ProcessorTime, Processors};

use super::world::now;
use super::{House, Machine, NO_END, TIMEOUT};

/// Number of keys that the tests read.
const KEYS: usize = 500;

/// For each test: the nodes that were busy, one after the other, and since when. Until the first, the nodes report nothing.
static BUSY: [Mutex<Vec<(u64, Instant)>>; 2] = [const { Mutex::new(Vec::new()) }; 2];

fn read<const TEST: usize, const NODE: u64>() -> Option<ProcessorTime> {
    let (busy, now) = (BUSY[TEST].lock(), now());
    let all_ms = (now - busy.first()?.1).as_millis() as u64;
    let ends = busy.iter().skip(1).map(|&(_, since)| since).chain([now]);
    let used = busy.iter().zip(ends).map(|(&(node, since), end)| (end - since) / if node == NODE { 1 } else { 10 });
    let used_ms = used.sum::<Duration>().as_millis() as u64;
    Some(ProcessorTime { cores: 1, used_ms, idle_ms: all_ms - used_ms, all_ms })
}

/// Returns the number of nodes that lead shards. A node that leads all of them becomes the busy one, because an election
/// moves the work.
fn leaders_under_load<const TEST: usize>(house: &House) -> usize {
    let leaders = leaders(house);
    let mut busy = BUSY[TEST].lock();
    if let (1, Some(&leader)) = (leaders.len(), leaders.first())
        && busy.last().is_none_or(|&(node, _)| node != leader)
    {
        busy.push((leader, now()));
    }
    leaders.len()
}

/// A cluster with a table `t`, whose nodes report their processor time as `BUSY[TEST]` says.
fn house<const TEST: usize>(nodes: u64, shards: u32) -> House {
    let mut house = House::new();
    house.gather_after = Some(Duration::from_millis(1));
    let reads: [fn() -> Option<ProcessorTime>; 4] =
        [read::<TEST, 1>, read::<TEST, 2>, read::<TEST, 3>, read::<TEST, 4>];
    house.processors = (1..).zip(reads).map(|(id, read)| (id, Processors { threads: 1, read })).collect();
    for id in 1..=nodes {
        house.machines.entry(NodeId(id)).or_insert_with(Machine::new);
        house.start(id, NO_END);
    }
    house.settle(1);
    house.create(1, "t", shards);
    house
}

/// Reads keys from their leaders until a condition holds.
fn read_until(house: &House, what: &str, holds: impl Fn() -> bool) {
    let deadline = now() + TIMEOUT;
    while !holds() {
        assert!(now() < deadline, "not in time: {what}: {:?}", house.shards());
        for key in (0..KEYS).map(|number| format!("key {number}")) {
            let Some(leader) = house.leader_now(house.shard_of(&key).id) else { continue };
            let read = Read { keys: vec![key.into()], level: ReadLevel::Any, any_replica: false };
            // A read fails while its shard changes. It only has to cause load.
            let _ = house.execute(leader, Request::Read(read));
        }
    }
}

fn leaders(house: &House) -> BTreeSet<u64> {
    house.shards().iter().filter_map(|shard| house.leader_now(shard.id)).collect()
}

#[test]
fn the_guests_of_a_hot_carrier_spread_over_all_nodes() {
    let house = house::<0>(3, 6);
    let are_guests = || house.shards().iter().all(|shard| shard.carrier.is_some());
    read_until(&house, "one node leads all shards", || are_guests() && leaders(&house).len() == 1);
    read_until(&house, "all nodes lead", || leaders_under_load::<0>(&house) == 3);
}

#[test]
#[ignore = "slice models"]
fn a_table_of_one_shard_spreads_over_all_nodes_when_its_leader_is_busy() {
    let house = house::<1>(4, 1);
    read_until(&house, "all nodes lead", || leaders_under_load::<1>(&house) == 4 && house.shards().len() >= 8);
}
