//! The tables of a set spread, split, merge and leave full disks slice by slice, on running nodes.

use std::collections::BTreeSet;
use std::time::Duration;

use trivet_base::runtime::random_u64;
use trivet_base::types::{Action, NodeId, Rank, Reason, Request, RequestId, SetMember, ShardId, Transaction};
use trivet_node::router::Context;
use trivet_wire::admin::NewTable;

use super::world::{now, pass};
use super::{House, LOOK_EVERY, Machine, NO_END, TIMEOUT};
use crate::balancing::families::{hashed_shards, members_of, slots_of};
use crate::placement::sizing::Sizes;

const GATHER_AFTER: Option<Duration> = Some(Duration::from_millis(1));

/// A cluster whose tables `orders` and `order_keys` share one carrier.
fn shop(nodes: u64, shards: u32) -> House {
    let mut house = House::new();
    house.gather_after = GATHER_AFTER;
    for id in 1..=nodes {
        house.machines.entry(NodeId(id)).or_insert_with(Machine::new);
        house.start(id, NO_END);
    }
    house.settle(1);

    create_member(&house, "orders", shards);
    create_member(&house, "order_keys", 1);
    until("the tables share a carrier", || carriers(&house).len() == 1);
    house
}

/// Creates a table in the family of the shop's set.
fn create_member(house: &House, name: &str, shards: u32) {
    until("the table exists", || {
        let created = house.ask(3, async |control| {
            let member = Some(SetMember::of("shop").in_family());
            control.create_table_with_locality(NewTable::hash(name, shards), None, Default::default(), member).await
        });
        created.err().is_none_or(|error| error.reason == Reason::TableExists)
    });
}

fn set_sizes(house: &House, sizes: Sizes) {
    let sizes = Sizes { gather_after: GATHER_AFTER, split_for_work: false, split_observations: 2, ..sizes };
    house.machines.keys().for_each(|id| house.node(id.0).tuning().sizes.set(sizes));
}

fn until(what: &str, holds: impl Fn() -> bool) {
    let deadline = now() + 2 * TIMEOUT;
    while !holds() {
        assert!(now() < deadline, "not in time: {what}");
        pass(LOOK_EVERY);
    }
}

/// The carriers of the family. Empty unless each slot has one carrier in all members.
fn carriers(house: &House) -> BTreeSet<ShardId> {
    let directory = house.node(3).directory();
    let orders = directory.table_by_name("orders").expect("the table").descriptor.id;
    let shards = hashed_shards(&directory, &members_of(&directory, orders));

    let carriers = shards.iter().map(|(shard, slots)| {
        let mut beside = shards.iter().filter(|(_, other)| other.contains(&slots.start));
        shard.carrier.filter(|_| beside.all(|(other, _)| other.carrier == shard.carrier))
    });
    carriers.collect::<Option<_>>().unwrap_or_default()
}

/// The first slot and the nodes of each shard.
fn slices(house: &House, table: &str) -> Vec<(u32, BTreeSet<NodeId>)> {
    let directory = house.node(3).directory();
    let shards = directory.table_by_name(table).expect("the table").shards.iter();
    shards.map(|shard| (slots_of(shard).start, shard.voter_nodes().collect())).collect()
}

/// Tries once to write an order of a new user, and a key beside it or else the `shared` one. Returns whether it did.
fn order(house: &House, shared: Option<&str>) -> bool {
    let user = format!("user {}", random_u64());
    let directory = house.node(3).directory();
    let orders = directory.table_by_name("orders").expect("the table");
    let Some(leader) = house.leader_now(orders.shards.locate(&orders.layout.encode(user.as_bytes())).id) else {
        return false;
    };

    let node = house.node(leader);
    let request = Some(RequestId { client: random_u64(), sequence: 1, issued_ms: node.clock().wall_ms() });
    let transaction = Transaction { request, ..Transaction::default() }
        .then("orders", user.clone(), Action::Put { value: vec![0; 1_000].into(), ttl_ms: None })
        .then("order_keys", shared.map_or(user, str::to_owned), Action::Increment { delta: 1 });
    let context = Context { forwarded: true, ..Context::new(now() + Duration::from_secs(1), Rank::TOP) };
    house.ask(leader, async |_| node.router().execute("orders", Request::Transact(transaction), context).await.is_ok())
}

#[test]
#[ignore = "slice models"]
fn transactions_inside_slots_spread_a_family_but_those_with_one_shared_key_do_not() {
    let house = shop(6, 1);
    set_sizes(&house, Sizes { split_load: 10, ..Sizes::default() });
    for _ in 0..300 {
        assert!(order(&house, Some("tea")));
        pass(LOOK_EVERY);
    }
    assert_eq!(slices(&house, "orders").len(), 1);

    let leaders = || carriers(&house).into_iter().filter_map(|id| house.leader_now(id)).collect::<BTreeSet<_>>();
    until("each node leads a home", || order(&house, None) && leaders().len() == 6);
    assert_eq!(slices(&house, "orders").into_iter().map(|(_, nodes)| nodes).collect::<BTreeSet<_>>().len(), 2);

    create_member(&house, "product_stock", 0);
    assert_eq!(slices(&house, "product_stock"), slices(&house, "orders"), "a new member begins in the slices");

    set_sizes(&house, Sizes { merge_after: Duration::from_secs(2), ..Sizes::default() });
    let is_merged = |table: &&str| slices(&house, table).len() == 1;
    until("the slices merge", || {
        carriers(&house).len() == 1 && ["orders", "order_keys", "product_stock"].iter().all(is_merged)
    });
}

#[test]
fn a_large_shard_splits_its_whole_slice_and_the_small_member_does_not_merge_alone() {
    let house = shop(3, 1);
    (0..30).for_each(|_| until("an order is written", || order(&house, None)));
    set_sizes(&house, Sizes { split_bytes: 25_000, merge_after: Duration::from_secs(1), ..Sizes::default() });

    until("both tables are split", || slices(&house, "order_keys").len() > 1 && carriers(&house).len() == 1);
    pass(Duration::from_secs(15));
    assert_eq!(slices(&house, "order_keys"), slices(&house, "orders"));
}

#[test]
fn orders_continue_on_other_nodes_when_all_their_disks_are_nearly_full() {
    let house = shop(6, 2);
    let full = slices(&house, "orders").remove(0).1;
    full.iter().for_each(|node| house.machines[node].memory.set_free_bytes(trivet_storage::RESERVE_BYTES / 5 * 4));

    until("the family has moved", || carriers(&house).len() == 1 && slices(&house, "orders")[0].1.is_disjoint(&full));
    until("an order is written", || order(&house, None));
}
