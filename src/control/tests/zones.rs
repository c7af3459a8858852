//! Zones and evacuations among nodes that run in this process.

use trivet_base::runtime::timeout;
use trivet_base::types::{LeaderPriority, NodeId, ShardId, Site, ZoneChange};
use trivet_wire::admin::TableChange;

use super::elastic::until;
use super::{House, Machine, NO_END, TIMEOUT};
use crate::zones::priority_here;

#[test]
fn a_node_with_a_damaged_replica_takes_no_leadership_from_an_evacuated_node() {
    let mut house = House::founded();
    house.create(1, "t", 6);
    house.settle(1);
    let offered = || priority_here(house.node(2), house.node(2).clock().now());
    house.node(2).fitness().set_damaged(true);
    assert_eq!(offered(), None);

    let change = ZoneChange::Evacuate { site: Site::Node(NodeId(1)), for_ms: None, drill: None };
    until(&house, "node 1 is evacuated", async |control| control.change_zones(change.clone(), false).await.is_ok());
    until(&house, "node 1 leads nothing", async |control| {
        control.zones().await.is_ok_and(|report| report.moving() == 0 && report.nodes[0].leaders == 0)
    });
    house.node(2).fitness().set_damaged(false);
    until(&house, "node 2 takes leaderships", async |_| offered() == Some(LeaderPriority::Normal));
}

/// Waits until the catalog's group has exactly these voters, and all other nodes as learners.
fn until_voters(house: &House, expected: &[u64]) {
    until(house, &format!("the voters are {expected:?}"), async |control| {
        let group = control.node.member().system_shard().expect("a member").group().status();
        let mut voters: Vec<u64> = group.voters.values().map(|node| node.0).collect();
        voters.sort_unstable();
        voters == expected && voters.len() + group.learners.len() == control.node.directory().nodes().count()
    });
}

#[test]
fn the_catalog_moves_its_votes_so_that_it_survives_the_loss_of_a_zone() {
    let mut house = House::new();
    house.zones = [(1, "a"), (2, "a"), (3, "b"), (4, "c"), (5, "a")].into();
    house.spare = Some(5);
    (1..=3).for_each(|id| house.start(id, NO_END));
    house.settle(1);
    let is_critical = |house: &House| {
        let status = house.ask(3, async |control| control.status().await);
        status.findings.iter().any(|problem| problem.code == "ZONE_CRITICAL")
    };
    assert!(!is_critical(&house), "no placement helps with two zones");

    house.ask(3, async |control| control.set_balancing(true).await).expect("paused");
    for id in [4, 5] {
        house.machines.insert(NodeId(id), Machine::new());
        house.start(id, NO_END);
        house.settle(1);
    }
    assert!(is_critical(&house));

    // The leader itself has to give up its vote.
    let leader = house.leader_of(ShardId::SYSTEM);
    house.ask(leader, async |control| control.writer.hand_over(NodeId(2)).await).expect("transferred");
    until(&house, "balancing resumes", async |control| control.set_balancing(false).await.is_ok());
    house.settle(1);
    assert!(!is_critical(&house));
    until_voters(&house, &[1, 3, 4]);

    // The former voter still follows the catalog, and can vote again.
    house.crash(1);
    until_voters(&house, &[2, 3, 4]);
    until(&house, "node 2 leaves", async |control| control.decommission(NodeId(2), false).await.is_ok());
    until_voters(&house, &[3, 4, 5]);

    house.crash(2);
    house.crash(5);
    let change = ZoneChange::Evacuate { site: Site::Zone("a".into()), for_ms: None, drill: None };
    until(&house, "zone a is evacuated", async |control| control.change_zones(change.clone(), false).await.is_ok());

    // Node 1 returns without knowing that it has lost its vote.
    house.start(1, NO_END);
    until_voters(&house, &[1, 3, 4]);
}

#[test]
fn the_status_is_complete_only_once_each_table_survives_the_loss_of_a_zone() {
    let mut house = House::new();
    house.zones = [(1, "a"), (2, "a"), (3, "b"), (4, "c")].into();
    (1..=3).for_each(|id| house.start(id, NO_END));
    house.settle(1);
    house.create(1, "t", 12);

    house.machines.insert(NodeId(4), Machine::new());
    house.start(4, NO_END);
    house.settle(1);
    assert!(house.node(3).directory().critical_zones().is_empty());
}

#[test]
fn the_status_is_complete_only_once_each_table_has_the_voters_that_it_can_get() {
    let mut house = House::founded();
    house.create(1, "t", 12);
    house.machines.extend([4, 5].map(|id| (NodeId(id), Machine::new())));
    (4..=5).for_each(|id| house.start(id, NO_END));
    house.settle(1);

    let more = TableChange { table: "t".into(), replication: Some(5), ..TableChange::default() };
    house.ask(3, async |control| control.alter_table(more).await).expect("altered");
    house.settle(1);
    assert!(house.shards().iter().all(|shard| shard.voter_nodes().count() == 5));
}

/// Node 1 leads the catalog, voter 2 is down, and node 4 has no vote.
fn with_a_voter_down() -> House {
    let mut house = House::new();
    house.zones = [(1, "a"), (2, "b"), (3, "c"), (4, "a")].into();
    (1..=3).for_each(|id| house.start(id, NO_END));
    house.settle(1);
    house.machines.insert(NodeId(4), Machine::new());
    house.start(4, NO_END);
    house.settle(1);
    until_voters(&house, &[1, 2, 3]);

    house.ask(3, async |control| control.set_balancing(true).await).expect("paused");
    let leader = house.leader_of(ShardId::SYSTEM);
    house.ask(leader, async |control| control.writer.hand_over(NodeId(1)).await).expect("transferred");
    house.crash(2);
    house
}

#[test]
fn a_node_may_be_killed_as_soon_as_it_is_decommissioned() {
    let mut house = with_a_voter_down();
    house.ask(3, async |control| control.decommission(NodeId(1), false).await).expect("it leaves");
    house.crash(1);

    until_voters(&house, &[2, 3, 4]);
    until(&house, "the catalog accepts changes", async |control| control.set_balancing(false).await.is_ok());
}

#[test]
fn a_decommissioned_node_runs_until_the_catalog_no_longer_needs_its_vote() {
    let mut house = with_a_voter_down();
    house.ask(1, async |control| {
        control.decommission(NodeId(1), false).await.expect("nodes 3 and 4 are a majority");
        let mut fatal = control.node.fatal();
        let has_ended = timeout(TIMEOUT, fatal.wait_for(Option::is_some)).await.is_some();
        assert!(has_ended, "it ends by itself");
    });
    house.crash(1);
    until_voters(&house, &[2, 3, 4]);
    until(&house, "the catalog accepts changes", async |control| control.set_balancing(false).await.is_ok());
}
