//! The status and the errors of a cluster whose nodes are down, join or lag.

use std::collections::BTreeMap;
use std::time::Duration;

use trivet_base::catalog::{Directory, change};
use trivet_base::runtime::sleep;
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

#[test]
fn followers_that_keep_up_with_constant_writes_never_count_as_lagging() {
    let mut house = House::founded();
    house.create(1, "t", 1);
    house.settle(1);
    let shard = house.shards()[0].id;
    let leader = house.leader_of(shard);

    house.ask(leader, async |control| {
        let replica = control.node.replicas().get(shard).expect("it leads");
        let write = async {
            loop {
                replica.commit_empty(now() + TIMEOUT).await.expect("committed");
            }
        };
        let check = async {
            for _ in 0..20 {
                // The leader reports last, so the first reports of its followers are behind.
                let began = now();
                let mut reports: BTreeMap<_, _> = (1..=3).map(|id| (NodeId(id), house.node(id).report())).collect();
                sleep(Duration::from_millis(20)).await;
                reports.insert(NodeId(leader), control.node.report());
                let lagging =
                    crate::nodes::lag::find(&control.node, &control.node.directory(), &reports, began, |_| true).await;
                assert!(lagging.is_empty(), "{lagging:?}");
                assert_eq!(control.status().await.problems, [""; 0]);
            }
        };
        tokio::select! {
            biased;
            () = check => {}
            _ = write => {}
        }
        assert!(replica.group().applied() > 20, "the log grows during the checks");
    });
}

#[test]
fn a_cluster_stays_healthy_while_its_shards_join_a_carrier() {
    let mut house = House::new();
    house.gather_after = Some(Duration::from_secs(2));
    (1..=3).for_each(|id| house.start(id, NO_END));
    house.settle(1);
    house.create(1, "t", 3);
    house.settle(1);

    let deadline = now() + TIMEOUT;
    while house.shards().iter().any(|shard| shard.carrier.is_none()) {
        assert_eq!(house.ask(3, async |control| control.status().await).problems, [""; 0]);
        assert!(now() < deadline, "the shards do not gather");
    }
}

#[test]
fn a_voter_that_is_not_open_lags() {
    let mut house = House::founded();
    house.create(1, "t", 1);
    house.settle(1);
    let shard = house.shards()[0].id;
    let follower = house.leader_of(shard) % 3 + 1;

    // The reconciler of a stopping node opens no replica again.
    house.node(follower).member().life().begin_to_stop();
    house.node(follower).replicas().remove(shard);
    let status = house.ask(3, async |control| control.status().await);
    assert_eq!(status.problems, [format!("node {follower} has not caught up with shard {} of t", shard.0)]);
}
