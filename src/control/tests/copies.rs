//! Tables that are created when there are fewer nodes than desired replicas.

use std::collections::BTreeMap;

use trivet_base::catalog::NodeState;
use trivet_base::types::{NodeId, ShardId};
use trivet_wire::admin::{NewTable, TableDetails};

use super::elastic::until;
use super::{House, Machine, NO_END};

/// The number of voters of each shard of a table.
fn nodes(table: &TableDetails) -> Vec<usize> {
    table.shards.iter().map(|shard| shard.replicas.iter().filter(|replica| replica.voter).count()).collect()
}

/// Waits until both shards of `t` have this many working voters.
fn until_copied(house: &House, voters: usize) {
    until(house, "its voters are as many as there are to be", async |control| {
        let status = control.status().await;
        let table = status.tables.iter().find(|table| table.table.name == "t").expect("it is there");
        status.healthy && nodes(table) == [voters; 2] && table.table.replication as usize == voters
    });
}

#[test]
fn voters_are_added_when_nodes_join_and_removed_when_too_few_nodes_remain() {
    // Node 3 bootstraps the cluster alone; the others join it.
    let mut house = House::new();
    house.machines = BTreeMap::from([(NodeId(3), Machine::new())]);
    house.start(3, NO_END);
    house.settle(3);
    house.create(3, "t", 2);
    let one = NewTable { replication: Some(1), ..NewTable::hash("one", 1) };
    let missing = |house: &House| {
        let status = house.ask(3, async |control| control.status().await);
        status.notes.into_iter().find(|note| note.contains("replicas are missing"))
    };
    let said = missing(&house).expect("it says so");
    assert_eq!(said, "replicas are missing (the catalog has 1 of 3, t has 1 of 3): add 2 nodes");
    house.serves(&["a", "b", "c"]);

    for id in [4, 5] {
        house.machines.insert(NodeId(id), Machine::new());
        house.start(id, NO_END);
        until_copied(&house, id as usize - 2);
    }
    assert_eq!(missing(&house), None);
    house.serves(&["a", "b", "c"]);
    house.assert_equal();
    // A table that was requested with one replica keeps one, even with three nodes.
    house.ask(3, async |control| control.create_table(one).await.map(|_| ())).expect("a table");
    until(&house, "nothing is left to do", async |control| {
        control.balance(None).await.is_ok_and(|report| report.settled)
    });
    let made = house.ask(3, async |control| control.describe_table("one").await).expect("it is there");
    assert_eq!((nodes(&made), made.table.desired_replication), (vec![1], Some(1)));

    // Table `t` was created with one voter per shard. So voters on draining nodes are removed until one is left, and
    // the nodes can leave.
    for (id, voters) in [(5, 2), (4, 1)] {
        house
            .ask(3, async |control| control.set_node_state(NodeId(id), NodeState::Draining, false).await)
            .expect("wanted");
        until_copied(&house, voters);
        until(&house, "it may leave", async |control| control.decommission(NodeId(id), false).await.is_ok());
        house.crash(id);
        house.machines.remove(&NodeId(id));
    }
    assert!(house.node(3).directory().shard(ShardId::SYSTEM).is_some_and(|system| system.replicas.len() == 1));
    house.serves(&["a", "b", "c"]);
}
