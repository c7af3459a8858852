//! One node continues alone after the other two were lost in the middle of a merge.

use trivet_base::catalog::{LostNode, NextIds, NodeRow, RecoveredReplica, RecoveredShard, RecoveryRow};
use trivet_base::keyspace::side;
use trivet_base::types::{Epoch, Level, NodeId, ReplicaId, ShardId, Timestamp};
use trivet_node::membership::{Identity, recovery};
use trivet_node::peers::ask::JoinAsk;
use trivet_shard::{Record, Survivor};
use trivet_storage::{Batch, Engine, Family};

use super::world::{now, pass};
use super::{House, LOOK_EVERY, Machine, NO_END, TIMEOUT};

const KEYS: [&str; 8] = ["a", "b", "c", "d", "e", "f", "g", "h"];
/// The surviving node.
const LEFT_OVER: u64 = 3;

/// The state of the two shards on the surviving node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Found {
    /// Neither shard has changed since the merge was requested.
    Open,
    /// The right shard is sealed, but the left one has not absorbed it yet.
    Sealed,
    /// The left shard has aborted the merge, but the right one is still sealed.
    Abandoned,
    /// The left shard has aborted the merge, and no replica of the right one is left.
    RightGone,
}

/// Two shards with a requested merge, in a cluster that lost two of three nodes before the merge happened.
fn merging() -> (House, ShardId, ShardId) {
    let mut house = House::founded();
    house.create(1, "t", 2);
    house.settle(1);
    house.serves(&KEYS);
    house.assert_equal();
    let left = house.shards()[0].id;
    let right = house.shards()[1].id;
    // With a member down, the merge is requested but does not begin.
    house.crash(1);
    let deadline = now() + TIMEOUT;
    while let Err(error) = house.ask(LEFT_OVER, async |control| control.merge_shards(left, right, false).await) {
        assert!(now() < deadline, "not wanted: {error}");
        pass(LOOK_EVERY);
    }
    house.crash(2);
    house.crash(LEFT_OVER);
    (house, left, right)
}

/// Brings the shards into the state `found`, and lets them continue from the surviving node, as the module `recover`
/// does.
fn recover(house: &House, left: ShardId, right: ShardId, found: Found) {
    let memory = &house.machines[&NodeId(LEFT_OVER)].memory;
    let identity = Identity::load(&**memory).expect("reads").expect("it is a member");
    let all = Survivor::load_all(&**memory).expect("they can be read");
    let sealed = all.iter().map(|survivor| survivor.end.epoch.0).max().expect("some") + 1;
    let mut batch = Batch::new();
    for survivor in &all {
        let shard = survivor.record.shard;
        let mut state = survivor.state.clone().expect("it has applied something");
        let has_begun = shard == right && found != Found::Open;
        let is_over = shard == left && [Found::Abandoned, Found::RightGone].contains(&found);
        if has_begun || is_over {
            state.epoch = Epoch(sealed);
            state.sealed_for = (shard == right).then_some(left);
            batch.put(Family::Data, side::applied(shard), state.encode());
        }
    }
    let goes = |survivor: &Survivor| found == Found::RightGone && survivor.record.shard == right;
    let mut row = RecoveryRow {
        id: 1,
        made_ms: 4_000_000_000_000,
        lost: Vec::new(),
        shards: Vec::new(),
        gone: all.iter().filter(|survivor| goes(survivor)).map(|survivor| survivor.record.shard).collect(),
        next_ids: NextIds { replica: 2_000, ..NextIds::default() },
    };
    for id in [1, 2] {
        let machine = &house.machines[&NodeId(id)];
        let lost = Identity::load(&*machine.memory).expect("reads").expect("it was a member");
        let address = machine.address.clone();
        row.lost.push(LostNode { node: NodeId(id), incarnation: lost.incarnation, address });
    }
    for (id, survivor) in (1_000..).zip(&all) {
        if goes(survivor) {
            Record { tombstone: true, ..survivor.record.clone() }.put(&mut batch);
            continue;
        }
        let node = identity.node;
        let incarnation = identity.incarnation;
        let recovered_replica = RecoveredReplica { id: ReplicaId(id), node, incarnation };
        survivor.take_over(recovered_replica.id, node, Timestamp::from_millis(1), false, &mut batch);
        row.shards.push(RecoveredShard {
            shard: survivor.record.shard,
            heir: recovered_replica,
            others: Vec::new(),
            released: false,
        });
    }
    recovery::put(&row, &mut batch);
    memory.write(batch).expect("written");
    memory.sync().expect("synced");
}

fn until(what: &str, house: &House, holds: impl Fn(&House) -> bool) {
    let deadline = now() + TIMEOUT;
    while !holds(house) {
        if now() >= deadline {
            let node = house.node(LEFT_OVER);
            let shards: Vec<_> = node.directory().shards().cloned().collect();
            panic!("{what}: {shards:?}\n{:?}\n{:?}", node.directory().recovery(), node.report());
        }
        pass(LOOK_EVERY);
    }
}

#[test]
fn no_node_joins_until_the_catalog_names_its_surviving_replica() {
    let (mut house, left, right) = merging();
    recover(&house, left, right, Found::Open);
    // The record names a lost node as the place of the survivors, so the recovery waits at its second step.
    let memory = house.machines[&NodeId(LEFT_OVER)].memory.clone();
    let mut row = recovery::load(&*memory).expect("reads").expect("a record");
    let mut batch = Batch::new();
    row.shards.iter_mut().for_each(|recovered| recovered.heir.node = NodeId(1));
    recovery::put(&row, &mut batch);
    memory.write(batch).expect("written");
    house.machines.retain(|id, _| id.0 == LEFT_OVER);
    house.start(LEFT_OVER, NO_END);
    until("the catalog has the record", &house, |house| house.node(LEFT_OVER).directory().recovery().is_some());

    let row = NodeRow { id: NodeId(4), address: "127.0.0.1:1".to_owned(), ..house.node(LEFT_OVER).member().row() };
    let question = JoinAsk { cluster: None, row, passed_on: false, level: Level::NEWEST };
    let Err(refusal) =
        house.ask(LEFT_OVER, async |control| crate::nodes::members::join(&control.writer, question).await)
    else {
        panic!("the node has joined with a replica id that the recovery will replace");
    };
    assert!(refusal.message.contains("the catalog is being recovered"), "{refusal}");
}

#[test]
fn recovery_from_a_single_surviving_replica_aborts_an_unfinished_merge() {
    for found in [Found::Open, Found::Sealed, Found::Abandoned, Found::RightGone] {
        println!("{found:?}");
        let (mut house, left, right) = merging();
        recover(&house, left, right, found);
        house.machines.retain(|id, _| id.0 == LEFT_OVER);
        house.start(LEFT_OVER, NO_END);
        until("the shards' rows name the surviving replicas", &house, |house| {
            let directory = house.node(LEFT_OVER).directory();
            directory.recovery().is_some_and(|row| row.shards.is_empty())
        });
        let directory = house.node(LEFT_OVER).directory();
        let rows = [left, right].map(|shard| directory.shard(shard).expect("it has a row"));
        assert!(rows.iter().all(|row| row.merge.is_none() && row.merging_into.is_none()), "{rows:?}");
        assert_eq!(rows[0].end, rows[1].start);
        let is_served = |key: &&&str| found != Found::RightGone || house.shard_of(key).id == left;
        for key in KEYS.iter().filter(is_served) {
            house.write_and_read(key).expect("it serves");
        }
        // New nodes join, and the cluster is complete again.
        if found == Found::Sealed {
            for id in [4, 5] {
                house.machines.insert(NodeId(id), Machine::new());
                house.start(id, NO_END);
            }
            house.settle(4);
            house.serves(&KEYS);
            house.assert_equal();
            house.restart_changes_nothing(LEFT_OVER);
        }
    }
}
