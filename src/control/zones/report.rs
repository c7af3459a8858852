//! Describes the zones, for `trivet zone` and for the status of the cluster.

use std::collections::{BTreeMap, BTreeSet};

use trivet_base::catalog::{Directory, NodeRow, NodeState, change};
use trivet_base::runtime::Instant;
use trivet_base::types::{
    Evacuation, NodeId, Problem, ProblemCode, Severity, ShardId, Site, ZoneNode, ZoneReport, show_duration_ms,
};
use trivet_node::{Node, NodeReport, ReportAsk};
use trivet_wire::admin::BalanceReport;

use super::leaders::follows_priorities;
use crate::nodes::lag;
use crate::requests::{gather, led_by};
use crate::sharding::copies::{can_add_voters, has_majority, name_shards};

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

/// Like [`describe`], and also finds the shards that are at risk because their other voters lag or are still joining.
/// `began` is when the reports were requested.
pub async fn describe_with_lag(
    node: &Node,
    directory: &Directory,
    reports: &BTreeMap<NodeId, NodeReport>,
    began: Instant,
) -> ZoneReport {
    let now_ms = node.clock().wall_ms();
    let mut report = describe(directory, reports, now_ms);
    if report.evacuations.is_empty() {
        return report;
    }

    let stays = |id: NodeId| directory.evacuation_of(id, now_ms).is_none();
    let lagging = lag::find(node, directory, reports, began, stays).await;
    for group in lag::led_groups(directory, reports) {
        let shard = group.shard.id;
        let lags = |id: NodeId| lagging.get(&id).is_some_and(|shards| shards.binary_search(&shard).is_ok());
        let left = group.running.iter().filter(|(id, _)| stays(*id) && !lags(*id)).count();
        if group.running.iter().any(|(id, _)| !stays(*id)) && !group.is_majority(left) {
            report.at_risk.push(shard);
        }
    }

    report.at_risk.sort_unstable();
    report.at_risk.dedup();
    report
}

/// A warning for each zone whose loss would stop a shard.
pub fn critical(directory: &Directory) -> impl Iterator<Item = Problem> {
    directory.critical_zones().into_iter().map(move |(zone, shards)| {
        let nodes = match zone {
            "" => "the nodes without a zone".to_owned(),
            _ => Site::Zone(zone.to_owned()).to_string(),
        };
        let sentence =
            format!("the loss of {nodes} would leave {} without a majority", name_shards(directory, &shards));
        Problem::new(ProblemCode::ZoneCritical, sentence)
    })
}

/// A warning that keeps `cluster status --wait` waiting: the balancer is about to add voters or spread them over the
/// zones, or the `directory` is not known to be current.
pub fn pending_changes(
    directory: &Directory,
    reports: &BTreeMap<NodeId, NodeReport>,
    balance: Option<&BalanceReport>,
    is_current: bool,
) -> Option<Problem> {
    // Only the balancer knows which silent nodes are lost.
    if directory.balancing_is_paused() || directory.nodes().any(|row| !reports.contains_key(&row.id)) {
        return None;
    }

    let votes_change = matches!(change::assign_votes(directory, &BTreeSet::new(), |_| true), Ok(Some(_)));
    let has_critical_table = || directory.critical_zones().values().flatten().any(|&shard| shard != ShardId::SYSTEM);

    // The balancer plans nothing for a node that was silent a moment before these reports.
    let is_settled =
        |balance: &BalanceReport| balance.settled && balance.nodes.iter().all(|node| node.silent.is_none());
    let has_steps = !balance.is_some_and(is_settled);
    let sentence = if votes_change {
        "the voters of the catalog are about to change"
    } else if has_steps && can_add_voters(directory) {
        "replicas are about to be added"
    } else if has_steps && has_critical_table() {
        "replicas are about to move to other zones"
    } else if !is_current {
        "this node has not confirmed that it knows where all replicas lie"
    } else {
        return None;
    };

    let problem = Problem::new(ProblemCode::ReplicaJoining, sentence);
    let remedy = "Wait; `trivet cluster balance` shows the moves.".to_owned();
    Some(Problem { severity: Severity::Warning, remedy, ..problem })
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
