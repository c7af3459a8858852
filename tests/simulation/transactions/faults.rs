//! Faults that concern the tables of transactions.

use std::sync::Arc;
use std::time::Duration;

use trivet_base::runtime::lead_of;
use trivet_node::Node;
use trivet_shard::transactions::{Attempt, TransactionStep};
use trivet_shard::{Command, Shard};

use super::{COUNTERS, TABLES};
use crate::cluster::{Cluster, Member};
use crate::cuts::LINES;

/// How far [`hurry`] puts a node's time ahead. Other nodes follow versions that are less than a second ahead.
const AHEAD_MS: i64 = 3_000;

/// The shards of these tables that a node leads.
fn led(node: &Node, tables: &[&str]) -> Vec<Arc<Shard>> {
    let directory = node.directory();
    let is_wanted = |shard: &Shard| {
        directory.descriptor(shard.state().table).is_some_and(|table| tables.contains(&table.name.as_str()))
    };
    node.replicas().all().into_iter().filter(|shard| shard.is_leader() && is_wanted(shard)).collect()
}

/// Resolves an unknown attempt that has just begun, in each shard that a node leads. The running attempts of these
/// coordinators become void. The same happens after a crash of a former leader whose clock was ahead.
pub fn void_attempts(member: &Member) {
    let Some(node) = member.node() else { return };
    for shard in led(&node, &TABLES) {
        let clock = node.member().clock().clone();
        member.scope().spawn(async move {
            let attempt = Attempt { anchor: shard.state().start.clone(), begun: clock.stamp(), nonce: 0 };
            let resolve = Command::of_step(TransactionStep::Resolve(attempt));
            let _ = shard.transact(resolve, clock.now() + Duration::from_secs(1)).await;
        });
    }
}

/// Puts the time of a node that leads the counters or the lines ahead, until its next comparison of the clocks. The
/// same happens when all clocks are set forward and this node notices it first. Returns the error of its time, in
/// milliseconds.
pub fn hurry(cluster: &Cluster) -> Option<i64> {
    let mut running = cluster.members.iter().filter_map(|member| Some((member, member.node()?)));
    let (member, node) = running.find(|(_, node)| !led(node, &[COUNTERS, LINES]).is_empty())?;
    member.scope().spawn(async move {
        let clock = node.member().clock();
        clock.keeper().expect("a node has a timekeeper").set_lead(lead_of(clock.machine_ms()) + AHEAD_MS);
    });
    Some(member.skew_ms + AHEAD_MS)
}
