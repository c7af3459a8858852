//! Evacuations among nodes that run in this process.

use trivet_base::types::{LeaderPriority, NodeId, Site, ZoneChange};

use super::House;
use super::elastic::until;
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
