//! Decides whether a drill may begin: the cluster is healthy, has no evacuation, and would survive the loss of the
//! target.

use std::collections::BTreeSet;
use std::time::Duration;

use trivet_base::runtime::{Attempts, Clock};
use trivet_base::types::{ProblemCode, ShardId, Site, ZoneNode};
use trivet_client::Admin;

use super::phases::{DrillPlan, unhealthy};
use crate::common::exit::Ended;
use crate::common::text::count;

/// Pause between two requests for the status.
const POLL_EVERY: Duration = Duration::from_millis(200);
/// A majority survives the loss of a node or a zone only among this many.
const COPIES_MIN: usize = 3;

/// Returns the nodes of the target, or the refusal. Waits up to `timeout` for a healthy cluster, because an election or
/// a split makes it unhealthy for a moment.
pub async fn check(admin: &Admin, plan: &DrillPlan, timeout: Duration) -> Ended<Vec<ZoneNode>> {
    let mut attempts = Attempts::within(&Clock::system(), timeout, POLL_EVERY);
    while let Some(problem) = admin.status().await?.problems.first() {
        if !attempts.wait_for_next().await {
            return Err(unhealthy(format!("a drill needs a healthy cluster: {problem}; see `trivet cluster status`")));
        }
    }

    let zones = admin.zones().await?;
    if let Some(other) = zones.evacuations.first() {
        let advice = if other.drill.is_some() { "wait for that drill" } else { "run `trivet zone serve` first" };
        return Err(unhealthy(format!("{} is already out of service: {advice}", other.site)));
    }

    // Evacuated nodes still vote. This dry run shows what their real loss would do.
    let at_risk = admin.change_zones(&plan.evacuation(), true).await?.at_risk;
    if let Some(first) = at_risk.first() {
        let advice = advice(admin, &plan.site, &zones.nodes, *first).await?;
        return Err(unhealthy(format!(
            "the loss of {} would leave {} without a quorum, such as shard {}: {advice}",
            plan.site,
            count(at_risk.len(), "shard"),
            first.0
        )));
    }
    Ok(zones.nodes_of(&plan.site).cloned().collect())
}

/// The next step for a shard that would lose its quorum.
async fn advice(admin: &Admin, site: &Site, nodes: &[ZoneNode], shard: ShardId) -> Ended<&'static str> {
    let status = admin.status().await?;
    let zones: BTreeSet<&str> = nodes.iter().map(|node| node.zone.as_str()).collect();
    let table = status.tables.iter().find(|table| table.shards.iter().any(|one| one.id == shard));

    Ok(if matches!(site, Site::Zone(_)) && zones.len() < COPIES_MIN {
        "run nodes in three zones"
    } else if nodes.len() < COPIES_MIN {
        "run three nodes"
    } else if table.is_some_and(|table| (table.table.replication as usize) < COPIES_MIN) {
        "give its table three replicas with `trivet table alter`"
    } else if status.findings.iter().any(|problem| problem.code == ProblemCode::ZoneCritical.as_str()) {
        "one zone has too many of its voters; `trivet cluster status` names the remedy"
    } else {
        "wait for its replicas with `trivet cluster status --wait 10m`, and finish any upgrade"
    })
}
