//! The status and the errors of a cluster whose nodes are down or join.

use trivet_base::catalog::{Directory, change};
use trivet_base::types::{NodeId, Read, ReadLevel, Request, Severity, ShardId};

use super::elastic::until;
use super::world::{now, pass};
use super::{House, LOOK_EVERY, Machine, NO_END, TIMEOUT};

#[test]
fn the_status_and_the_errors_name_the_nodes_that_are_down_and_only_remedies_that_can_work() {
    let mut house = House::founded();
    house.create(1, "t", 8);
    house.settle(1);
    house.crash(1);
    let cannot_be_taken = "and no other node can take its replicas";
    until(&house, "no replacement is promised", async |control| {
        control.status().await.notes.iter().any(|note| note.starts_with("node 1 ") && note.contains(cannot_be_taken))
    });
    let refused = house.ask(3, async |control| control.decommission(NodeId(1), true).await).expect_err("not empty");
    assert_eq!(refused.message, format!("node 1 is down, {cannot_be_taken}: add a node with `trivet serve --join`"));

    house.crash(2);
    let status = house.ask(3, async |control| control.status().await);
    assert_eq!(status.problems.len(), 3, "{:?}", status.problems);
    assert_eq!(status.problems[2], "no majority is left for the catalog and 8 shards of t: nodes 1 and 2 are down");
    assert!(status.findings[2].remedy.contains("trivet debug recover"), "{:?}", status.findings);
    assert!(status.findings.iter().all(|problem| !problem.remedy.contains("decommission")), "{:?}", status.findings);
    assert_eq!(status.notes, [""; 0]);

    let read = Read { keys: vec!["k".into()], level: ReadLevel::Linearizable, any_replica: false };
    let deadline = now() + TIMEOUT;
    loop {
        let answer = house.execute(3, Request::Read(read.clone()));
        let outage = "table t has no majority: it has 3 copies, and nodes 1 and 2 are down";
        if answer.as_ref().is_err_and(|error| error.message.starts_with(outage)) {
            break;
        }
        assert!(now() < deadline, "{answer:?}");
        pass(LOOK_EVERY);
    }
}

#[test]
fn replicas_that_move_to_a_node_are_one_warning() {
    let mut house = House::founded();
    house.create(1, "t", 3);
    house.settle(1);
    house.ask(3, async |control| control.set_balancing(true).await).expect("paused");
    house.machines.insert(NodeId(4), Machine::new());
    house.start(4, NO_END);
    house.settle(1);
    // The moves cannot end while their target is down.
    house.crash(4);
    for shard in house.shards() {
        let moved = |directory: &Directory| {
            let replica = directory.shard(shard.id).expect("the shard").replica_on(NodeId(1));
            replica.map(|old| Ok(change::move_replica(directory, shard.id, old.id, NodeId(4))?.1)).transpose()
        };
        let deadline = now() + TIMEOUT;
        while let Err(error) =
            house.ask(house.leader_of(ShardId::SYSTEM), async |control| control.writer.write_if_due(moved).await)
        {
            assert!(now() < deadline, "{error}");
        }
    }
    until(&house, "the moves are a warning", async |control| {
        let status = control.status().await;
        let mut joining = status.findings.iter().filter(|problem| problem.code == "REPLICA_JOINING");
        let is_calm = joining.next().is_some_and(|problem| {
            problem.severity == Severity::Warning && problem.sentence == "node 4 is receiving its copy of 3 shards of t"
        });
        is_calm && joining.next().is_none() && status.problems.len() == 1
    });
}
