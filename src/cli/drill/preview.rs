//! Decides whether a drill may begin: the cluster is healthy, whole, and would survive the real loss of the target.

use std::time::Duration;

use trivet_base::runtime::{Clock, sleep};
use trivet_base::types::ZoneNode;
use trivet_client::Admin;

use super::phases::{Plan, unhealthy};
use crate::common::exit::Ended;
use crate::common::text::count;

/// Pause between two requests for the status.
const WAIT_STEP: Duration = Duration::from_millis(200);

/// Returns the nodes of the target, or the refusal. Waits up to `timeout` for a healthy cluster, because an election or
/// a split makes it unhealthy for a moment.
pub async fn check(admin: &Admin, plan: &Plan, timeout: Duration) -> Ended<Vec<ZoneNode>> {
    let clock = Clock::system();
    let began = clock.now();
    while let Some(problem) = admin.status().await?.problems.first() {
        if clock.now() - began >= timeout {
            return Err(unhealthy(format!("a drill needs a healthy cluster: {problem}; see `trivet cluster status`")));
        }
        sleep(WAIT_STEP).await;
    }
    let zones = admin.zones().await?;
    if let Some(other) = zones.evacuations.first() {
        let advice = if other.drill.is_some() { "wait for that drill" } else { "run `trivet zone serve` first" };
        return Err(unhealthy(format!("{} is already out of service: {advice}", other.site)));
    }
    let at_risk = admin.change_zones(&plan.evacuation(), true).await?.at_risk;
    if let Some(first) = at_risk.first() {
        return Err(unhealthy(format!(
            "the loss of {} would leave {} without a quorum, such as shard {}: keep three replicas of each table, in \
             three zones",
            plan.site,
            count(at_risk.len(), "shard"),
            first.0
        )));
    }
    Ok(zones.nodes_of(&plan.site).cloned().collect())
}
