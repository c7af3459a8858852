//! Describes the zones, for `trivet zone` and for the status of the cluster.

use std::collections::BTreeMap;

use trivet_base::catalog::{Directory, NodeRow, NodeState};
use trivet_base::types::{Evacuation, NodeId, Problem, ProblemCode, Site, ZoneNode, ZoneReport, show_duration_ms};
use trivet_node::{Node, NodeReport, ReportAsk};

use super::leaders::follows_priorities;
use crate::copies::has_majority;
use crate::requests::{gather, led_by};

/// The reports of the nodes that respond.
pub async fn collect(node: &Node) -> BTreeMap<NodeId, NodeReport> {
    gather(node, &ReportAsk).await.0.into_iter().map(|report| (report.node, report)).collect()
}

/// Combines the catalog with the reports of the nodes.
pub fn describe(directory: &Directory, reports: &BTreeMap<NodeId, NodeReport>, now_ms: u64) -> ZoneReport {
    let is_alive = |node: NodeId| reports.contains_key(&node);
    let priority = |node: NodeId| directory.leader_priority(node, now_ms);
    let loads = directory.loads();
    let entry = |row: &NodeRow| ZoneNode {
        id: row.id,
        zone: row.zone.clone(),
        alive: is_alive(row.id),
        evacuated: directory.evacuation_of(row.id, now_ms).is_some(),
        draining: row.standing == NodeState::Draining,
        replicas: loads.get(&row.id).map_or(0, |load| load.replicas),
        leaders: 0,
        misplaced: 0,
    };
    let mut nodes: BTreeMap<NodeId, ZoneNode> = directory.nodes().map(|row| (row.id, entry(row))).collect();
    let mut electing = 0;
    for shard in directory.shards().filter(|shard| !directory.is_dropped(shard.table)) {
        let has_quorum = has_majority(shard, is_alive);
        let Some(leader) = led_by(shard.id, reports).and_then(|(leader, _)| nodes.get_mut(&leader)) else {
            electing += u32::from(has_quorum);
            continue;
        };
        let has_better = shard.voter_nodes().any(|voter| is_alive(voter) && priority(voter) > priority(leader.id));
        leader.leaders += 1;
        leader.misplaced += u32::from(has_quorum && has_better && follows_priorities(directory, leader.id));
    }
    ZoneReport {
        nodes: nodes.into_values().collect(),
        evacuations: directory.zones().active(now_ms).cloned().collect(),
        preferred: directory.zones().preferred.clone(),
        now_ms,
        changed: false,
        at_risk: directory.shards_at_risk(now_ms, is_alive),
        electing,
    }
}

/// A warning for each evacuation.
pub fn problems(directory: &Directory, now_ms: u64) -> impl Iterator<Item = Problem> {
    directory.zones().active(now_ms).map(move |Evacuation { site, until_ms, drill, .. }| {
        let by = if drill.is_some() { " by a drill" } else { "" };
        let left = until_ms.map(|until_ms| show_duration_ms((until_ms - now_ms).next_multiple_of(1_000)));
        let end = left.map(|left| format!(" for another {left}")).unwrap_or_default();
        let problem = Problem::new(ProblemCode::Evacuated, format!("{site} is evacuated{by}{end}"));
        match site {
            Site::Node(node) => problem.on(*node),
            Site::Zone(_) => problem,
        }
    })
}

/// A note about the preferred zone.
pub fn note(directory: &Directory) -> Option<String> {
    let zone = Site::Zone(directory.zones().preferred.clone()?);
    Some(format!("{zone} is preferred for leaders; `trivet zone prefer --none` ends that"))
}
