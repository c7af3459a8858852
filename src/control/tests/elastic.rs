//! Replicas that move, and nodes that drain, leave, are lost and return.

use std::sync::Arc;

use trivet_base::catalog::NodeState;
use trivet_base::types::{NodeId, Reason, ShardDescriptor, ShardId};
use trivet_wire::admin::{NewTable, SplitPoint};

use super::world::{now, pass};
use super::{House, LOOK_EVERY, Machine, NO_END, TIMEOUT};
use crate::Control;

/// Requests a move through the node `asked` until it is accepted, and restarts the victim whenever its disk fails.
fn want_move(house: &mut House, victim: u64, asked: u64, shard: ShardId, from: u64, to: u64) {
    let deadline = now() + TIMEOUT;
    while let Err(error) =
        house.ask(asked, async |control| control.move_shard(shard, NodeId(from), NodeId(to), false).await)
    {
        assert!(now() < deadline, "not wanted: {error}");
        house.restart_if_failed(victim);
    }
}

/// Waits until exactly these nodes store a replica of the shard.
fn until_on(house: &mut House, victim: u64, shard: ShardId, nodes: &[u64]) {
    let deadline = now() + TIMEOUT;
    loop {
        house.restart_if_failed(victim);
        let on = |id: &NodeId| {
            let memory = &house.machines[id].memory;
            let record = trivet_shard::Record::load(&**memory, shard).expect("it reads");
            record.is_some_and(|record| !record.tombstone)
        };
        let there: Vec<u64> = house.machines.keys().filter(|id| on(id)).map(|id| id.0).collect();
        if there == nodes {
            return;
        }
        assert!(now() < deadline, "on {there:?}, not {nodes:?}");
        pass(LOOK_EVERY);
    }
}

#[test]
fn a_replica_move_completes_after_a_crash_at_any_step() {
    let mut house = House::of(4);
    house.create(1, "t", 1);
    house.settle(1);
    let shard = house.shards()[0].id;
    // Together, these limits on writes make a disk fail at each step of the move. The disk belongs in turn to the
    // source, the target, the leader and a follower.
    for (round, writes) in [0, 1, 2, 3, 4, 5, 7, 9, 12, 16, 0, 1, 2, 3, 5, 8].into_iter().enumerate() {
        let key = ["a", "b", "c", "d"][round % 4];
        house.write_and_read(key).expect("it serves");
        let leader = house.leader_of(shard);
        let on: Vec<u64> = house.shards()[0].replicas.iter().map(|replica| replica.node.0).collect();
        let to = (1..=4).find(|id| !on.contains(id)).expect("one of four has none");
        let follower = on.iter().copied().find(|&id| id != leader).expect("three have one");
        let from = if round % 2 == 0 { leader } else { follower };
        let victim = [from, to, leader, follower][round / 2 % 4];
        let asked = (1..=4).find(|&id| id != victim && id != from).expect("four nodes");
        house.limit(victim, writes);
        want_move(&mut house, victim, asked, shard, from, to);
        let there: Vec<u64> = (1..=4).filter(|&id| id != from).collect();
        until_on(&mut house, victim, shard, &there);
        house.limit(victim, NO_END);
        house.settle(victim);
        house.write_and_read(key).expect("it serves");
        house.assert_equal();
    }
}

#[test]
fn when_the_only_replica_of_a_shard_moves_its_leadership_moves_too() {
    let mut house = House::founded();
    let request = NewTable { replication: Some(1), ..NewTable::hash("t", 1) };
    house.ask(3, async |control| control.create_table(request).await.map(|_| ())).expect("a table");
    house.settle(1);
    let shard = house.shards()[0].id;
    for _ in 0..3 {
        house.write_and_read("a").expect("it serves");
        let from = house.leader_of(shard);
        let to = from % 3 + 1;
        want_move(&mut house, to, from, shard, from, to);
        until_on(&mut house, to, shard, &[to]);
        house.settle(to);
        assert_eq!(house.leader_of(shard), to);
    }
    house.write_and_read("a").expect("it serves");
}

#[test]
fn create_table_returns_the_leader_of_every_shard() {
    let house = House::of(5);
    let request = NewTable { replication: Some(1), ..NewTable::hash("t", 5) };
    let made = house.ask(4, async |control| control.create_table(request).await).expect("a table");
    let led: Vec<_> = made.shards.iter().filter_map(|shard| shard.leader).collect();
    assert_eq!(led.len(), 5, "each of its shards has a leader, and on five nodes: {led:?}");
}

#[test]
fn a_split_requested_during_a_replica_move_succeeds() {
    let mut house = House::of(4);
    house.create(1, "t", 1);
    house.settle(1);
    let parent = house.shards()[0].id;
    house.serves(&["a", "b", "c", "d"]);
    let from = house.leader_of(parent);
    let on: Vec<u64> = house.shards()[0].replicas.iter().map(|replica| replica.node.0).collect();
    let to = (1..=4).find(|id| !on.contains(id)).expect("one of four has none");
    want_move(&mut house, from, to, parent, from, to);
    let report = house.ask(to, async |control| control.split_shard(parent, SplitPoint::Middle, false).await);
    let child = report.expect("it is split when its members are settled").right.id;
    let there: Vec<u64> = (1..=4).filter(|&id| id != from).collect();
    for shard in [parent, child] {
        until_on(&mut house, from, shard, &there);
    }
    house.settle(from);
    house.write_and_read("e").expect("both parts serve");
    house.assert_equal();
}

#[test]
fn an_invalid_replica_move_is_refused_and_changes_nothing() {
    let mut house = House::of(4);
    house.create(1, "t", 1);
    house.settle(1);
    let shards = house.shards();
    let shard = shards[0].id;
    let on: Vec<u64> = shards[0].replicas.iter().map(|replica| replica.node.0).collect();
    let off = (1..=4).find(|id| !on.contains(id)).expect("one of four has none");
    let refused = |shard: ShardId, from: u64, to: u64, dry_run: bool| {
        let moved = house.ask(2, async |control| control.move_shard(shard, NodeId(from), NodeId(to), dry_run).await);
        moved.expect_err("refused").reason
    };
    for dry_run in [true, false] {
        assert_eq!(refused(ShardId(99), on[0], off, dry_run), Reason::UnknownShard);
        assert_eq!(refused(shard, on[0], 9, dry_run), Reason::UnknownNode);
        assert_eq!(refused(shard, on[0], on[1], dry_run), Reason::InvalidRequest, "it has one there");
        assert_eq!(refused(shard, 9, 9, dry_run), Reason::InvalidRequest, "it has none there");
        assert_eq!(refused(ShardId::SYSTEM, 1, 2, dry_run), Reason::InvalidRequest);
    }
    let from = NodeId(on[0]);
    let to = NodeId(off);
    let shown = house.ask(2, async |control| control.move_shard(shard, from, to, true).await).expect("possible");
    assert!(shown.replicas.iter().any(|replica| replica.node == to));
    // A dry run also finds out that the target node does not respond.
    house.crash(off);
    for dry_run in [true, false] {
        let moved = house.ask(on[1], async |control| control.move_shard(shard, from, to, dry_run).await);
        assert_eq!(moved.expect_err("the node is down").reason, Reason::NoQuorum, "dry run: {dry_run}");
    }
    assert_eq!(house.shards(), shards);
}

/// Waits until `so` returns true for the `Control` of node 3.
pub fn until(house: &House, what: &str, so: impl AsyncFn(&Control) -> bool) {
    let deadline = now() + TIMEOUT;
    while !house.ask(3, async |control| so(control).await) {
        assert!(now() < deadline, "{what}");
        pass(LOOK_EVERY);
    }
}

#[test]
fn a_drained_node_leaves_and_its_data_directory_cannot_rejoin() {
    let mut house = House::of(4);
    house.create(1, "t", 8);
    house.settle(1);
    house.serves(&["a", "b", "c", "d", "e", "f", "g", "h"]);
    // Drains node 1, which was the first member and therefore most likely leads the catalog.
    let drained = NodeId(1);
    let refused = house.ask(3, async |control| control.decommission(drained, false).await).expect_err("not empty");
    assert_eq!(refused.reason, Reason::InvalidRequest, "{refused}");
    // Pauses balancing. Otherwise replicas might move to the new node 4 while the test checks that a dry run changes
    // nothing.
    house.ask(3, async |control| control.set_balancing(true).await).expect("paused");
    until(&house, "what was begun is done", async |control| {
        control.balance(None).await.is_ok_and(|report| report.moving.is_empty())
    });
    let before = house.shards();
    house.ask(3, async |control| control.set_node_state(drained, NodeState::Draining, true).await).expect("possible");
    let report = house.ask(3, async |control| control.balance(Some((drained, NodeState::Draining))).await);
    let steps = report.expect("a plan").steps;
    assert!(steps.iter().any(|step| step.contains("its node drains")), "{steps:?}");
    assert!(steps.iter().all(|step| step.contains(" of t") && step.contains("node ")), "{steps:?}");
    assert_eq!(house.shards(), before, "nothing was done");
    house.ask(3, async |control| control.set_balancing(false).await).expect("it goes on");

    house.ask(3, async |control| control.set_node_state(drained, NodeState::Draining, false).await).expect("wanted");
    until(&house, "it is empty", async |control| {
        let report = control.balance(None).await;
        report.is_ok_and(|report| report.nodes.iter().any(|share| share.node == drained && share.replicas == 0))
    });
    until(&house, "another node leads the catalog", async |control| {
        control.node.member().system_leader().is_some_and(|leader| leader != drained)
    });
    let deadline = now() + TIMEOUT;
    while house.node(1).replicas().all().len() > 1 {
        assert!(now() < deadline, "it removes what has moved");
        pass(LOOK_EVERY);
    }
    house.settle(1);
    house.serves(&["a", "b", "c", "d", "e", "f", "g", "h"]);
    house.assert_equal();
    // New tables are placed on the other nodes.
    house.ask(3, async |control| control.create_table(NewTable::hash("u", 2)).await.map(|_| ())).expect("a table");
    let holds = |shard: &Arc<ShardDescriptor>| shard.replica_on(drained).is_some() && shard.id != ShardId::SYSTEM;
    assert!(!house.node(3).directory().shards().any(holds));

    house.ask(3, async |control| control.decommission(drained, false).await).expect("it may go");
    let fatal = house.node(1).fatal();
    let deadline = now() + TIMEOUT;
    while fatal.borrow().is_none() {
        assert!(now() < deadline, "it ends by itself");
        pass(LOOK_EVERY);
    }
    house.crash(1);
    let directory = house.node(3).directory();
    assert!(directory.node(drained).is_none());
    // The drained node's data directory cannot join again …
    house.start(1, NO_END);
    let fatal = house.node(1).fatal();
    let deadline = now() + TIMEOUT;
    while fatal.borrow().is_none() {
        assert!(now() < deadline, "it is refused");
        pass(LOOK_EVERY);
    }
    assert_eq!(fatal.borrow().as_ref().map(|error| error.reason), Some(Reason::NodeIdTaken));
    // … but an empty one can.
    house.wipe(1);
    house.start(1, NO_END);
    house.settle(1);
    house.write_and_read("a").expect("it serves");
}

#[test]
fn replicas_of_a_lost_node_are_replaced_on_other_nodes() {
    let mut house = House::of(4);
    house.create(1, "t", 4);
    house.settle(1);
    house.serves(&["a", "b", "c", "d"]);
    house.crash(2);
    let lost = NodeId(2);
    until(&house, "its replicas are replaced", async |control| {
        let report = control.balance(None).await;
        report.is_ok_and(|report| {
            report.moving.is_empty() && report.nodes.iter().any(|share| share.lost && share.replicas == 0)
        })
    });
    let status = house.ask(3, async |control| control.status().await);
    assert!(status.notes.iter().any(|note| note.contains("all its replicas were replaced")), "{status:?}");
    assert_eq!(status.problems, ["node 2 does not respond: check that it runs and that this node can reach it"]);
    house.serves(&["a", "b", "c", "d"]);
    house.assert_equal();
    // The node returns after all: its old replicas are removed, and it gets its share again.
    house.start(2, NO_END);
    house.settle(2);
    until(&house, "it gets its share", async |control| {
        let report = control.balance(None).await;
        report.is_ok_and(|report| {
            report.settled && report.nodes.iter().any(|share| share.node == lost && share.replicas > 0)
        })
    });
    house.assert_equal();
}

#[test]
fn a_node_that_joins_as_a_spare_stays_empty_until_it_is_needed_and_serves_from_then_on() {
    let mut house = House::founded();
    house.create(1, "t", 4);
    house.spare = Some(4);
    house.machines.insert(NodeId(4), Machine::new());
    house.start(4, NO_END);
    house.settle(1);
    until(&house, "the spare stays empty", async |control| {
        let report = control.balance(None).await;
        report
            .is_ok_and(|report| report.settled && report.nodes[3].standing == "spare" && report.nodes[3].replicas == 0)
    });
    house.ask(3, async |control| control.set_node_state(NodeId(2), NodeState::Draining, false).await).expect("wanted");
    until(&house, "the spare serves", async |control| {
        let report = control.balance(None).await;
        report.is_ok_and(|report| report.nodes[3].standing == "serving" && report.nodes[3].replicas > 0)
    });
    house.create(1, "new", 1);
    let directory = house.node(3).directory();
    let shard = directory.table_by_name("new").expect("the table").shards.iter().next().expect("a shard");
    assert!(shard.replicas.len() == 3 && shard.replica_on(NodeId(4)).is_some(), "{shard:?}");
}

#[test]
fn nothing_is_moved_while_balancing_is_paused() {
    let mut house = House::founded();
    house.create(1, "t", 6);
    house.settle(1);
    house.ask(3, async |control| control.set_balancing(true).await).expect("paused");
    house.machines.insert(NodeId(4), Machine::new());
    house.start(4, NO_END);
    house.settle(1);
    let before = house.shards();
    until(&house, "it has a plan", async |control| {
        control.balance(None).await.is_ok_and(|report| report.paused && !report.steps.is_empty())
    });
    assert_eq!(house.shards(), before);
    house.ask(3, async |control| control.set_balancing(false).await).expect("resumed");
    until(&house, "the newcomer gets its share", async |control| {
        control.balance(None).await.is_ok_and(|report| report.settled && report.nodes[3].replicas >= 4)
    });
    house.settle(1);
    house.assert_equal();
}
