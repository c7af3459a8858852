//! The cluster's status: the reports of all nodes, combined, and the problems found in them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use trivet_base::runtime::timeout;
use trivet_base::types::{NodeId, Problem, Severity, ShardDescriptor, ShardId, TableId};
use trivet_node::{Node, NodeReport, ReportAsk, ShardReport};
use trivet_wire::admin::{BalanceReport, ClusterStatus, NodeDetails, ShardDetails, ShardLoad, TableDetails, Topology};

use crate::balance::balance;
use crate::problems::{self, problems_in_catalog};
use crate::requests::gather;
use crate::tables::tables;
use crate::{clocks, copies, holds, levels, recovery};

/// Timeout of the request for the balance, which the leader of shard 0 reports.
const NOTES_TIMEOUT: Duration = Duration::from_secs(1);

/// Everything a client needs for routing, from this node's catalog cache.
pub fn topology(node: &Node) -> Topology {
    let directory = node.directory();
    Topology {
        cluster: node.member().identity().map(|identity| identity.cluster).unwrap_or_default(),
        revision: directory.revision().0,
        nodes: nodes(node, |id| node.member().is_alive(id)),
        tables: tables(node, true),
    }
}

fn nodes(node: &Node, alive: impl Fn(NodeId) -> bool) -> Vec<NodeDetails> {
    let directory = node.directory();
    let details = directory.nodes().map(|row| NodeDetails {
        standing: row.standing.as_str().to_owned(),
        replicas: None,
        leaders: None,
        id: row.id,
        address: row.address.clone(),
        http_address: row.http_address.clone(),
        zone: row.zone.clone(),
        incarnation: row.incarnation,
        alive: alive(row.id),
        version: row.version.clone(),
    });
    details.collect()
}

/// The current status, as the nodes report it.
pub async fn status(node: &Node) -> ClusterStatus {
    let directory = node.directory();
    let ids: Vec<NodeId> = directory.nodes().map(|row| row.id).collect();
    // Without a leader of the catalog there is no balance report. The problems are reported all the same.
    let ((reports, _), balance) = futures::join!(gather(node, &ReportAsk), timeout(NOTES_TIMEOUT, balance(node, None)));
    let balance = balance.and_then(Result::ok);
    let reports: BTreeMap<NodeId, NodeReport> = reports.into_iter().map(|report| (report.node, report)).collect();
    let mut findings = problems_in_catalog(node, &directory);
    for id in &ids {
        match reports.get(id) {
            Some(report) => findings.extend(problems::of_node(report)),
            None => findings.push(problems::node_down(*id)),
        }
    }
    let mut tables = Vec::new();
    let mut system = None;
    for shard in directory.shards() {
        let details = shard_status(shard, &reports, &mut findings);
        if shard.id == ShardId::SYSTEM {
            system = Some(details);
            continue;
        }
        let Some(entry) = directory.table(shard.table) else { continue };
        match tables.iter_mut().find(|table: &&mut TableDetails| table.table.id == shard.table) {
            Some(table) => table.shards.push(details),
            None => tables.push(TableDetails { table: entry.descriptor.clone(), shards: vec![details] }),
        }
    }
    tables.retain(|table| table.table.id != TableId::SYSTEM);
    let tables = tables.into_iter().map(|table| copies::details(&table.table, table.shards)).collect();
    let mut nodes = nodes(node, |id| reports.contains_key(&id));
    let used: BTreeSet<ShardId> = directory.shards().filter_map(|shard| shard.carrier).collect();
    for details in &mut nodes {
        let report = reports.get(&details.id);
        let count = |led: bool| {
            // A carrier is counted by its guests. One without guests is about to be removed, and keeps its nodes
            // from being empty until then.
            let counts = |shard: &&ShardReport| !used.contains(&shard.shard) && (!led || shard.part == "leader");
            report.map(|report| report.shards.iter().filter(counts).count() as u32)
        };
        (details.replicas, details.leaders) = (count(false), count(true));
    }
    let mut notes = balance.as_ref().map(|report| notes(report, &reports)).unwrap_or_default();
    let now_ms = node.clock().wall_ms();
    notes.extend(copies::note(&directory));
    notes.extend(recovery::notes(&directory, now_ms));
    notes.extend(levels::note(&directory));
    notes.extend(holds::notes(&directory, now_ms));
    notes.extend(clocks::notes(&reports));
    // Several nodes may report the same view.
    let mut seen = BTreeSet::new();
    findings.retain(|problem| seen.insert(problem.sentence.clone()));
    findings.sort_by_key(|problem| problem.severity);
    let errors = findings.iter().filter(|problem| problem.severity == Severity::Error);
    let problems: Vec<String> = errors.map(|problem| problem.sentence.clone()).collect();
    ClusterStatus {
        findings,
        notes,
        cluster: node.member().identity().map(|identity| identity.cluster).unwrap_or_default(),
        node: node.id(),
        healthy: problems.is_empty(),
        problems,
        nodes,
        tables,
        system,
    }
}

/// The operations in progress in the cluster, one sentence each.
fn notes(balance: &BalanceReport, reports: &BTreeMap<NodeId, NodeReport>) -> Vec<String> {
    let mut notes = Vec::new();
    let seconds = |duration: Option<Duration>| duration.unwrap_or_default().as_secs();
    for share in &balance.nodes {
        let node = share.node.0;
        // Use the number of replicas that the node reports. The node may still be deleting some that the catalog no
        // longer lists.
        let held = reports.get(&share.node).map_or(0, |report| report.shards.len().saturating_sub(1));
        if share.lost && share.replicas == 0 {
            notes.push(format!(
                "node {node} is lost, and all its replicas were replaced on other nodes: if it will not come back, \
                 `trivet node decommission {node}`"
            ));
        } else if share.lost {
            notes.push(format!(
                "node {node} is lost: its {} replicas are being replaced on other nodes",
                share.replicas
            ));
        } else if share.silent.is_some() && share.replicas > 0 {
            notes.push(format!(
                "node {node} has been silent for {} s; if it stays silent, its {} replicas will be replaced on \
                 other nodes in {} s",
                seconds(share.silent),
                share.replicas,
                seconds(share.replaced_in)
            ));
        } else if share.standing == "draining" && share.replicas as usize + held == 0 {
            notes.push(format!("node {node} has drained and can be stopped, or decommissioned"));
        } else if share.standing == "draining" {
            notes.push(format!("node {node} drains: {} replicas are still to move", held.max(share.replicas as usize)));
        } else if share.standing == "spare" && share.replicas == 0 {
            notes.push(format!("node {node} is a spare without replicas"));
        }
    }
    if !balance.moving.is_empty() {
        notes.push(format!("the members of {} shards are changing", balance.moving.len()));
    }
    if balance.paused {
        notes.push("balancing is paused; `trivet cluster resume` resumes it".to_owned());
    }
    notes.extend(balance.stuck.iter().cloned());
    notes
}

/// Describes a shard as its leader reports it, and adds a problem to `findings` for each difference from the desired
/// state.
fn shard_status(
    shard: &ShardDescriptor,
    reports: &BTreeMap<NodeId, NodeReport>,
    findings: &mut Vec<Problem>,
) -> ShardDetails {
    let mut details = ShardDetails::of(shard);
    let of_shard = |report: &NodeReport| report.shards.iter().find(|reported| reported.shard == shard.id).cloned();
    // If several replicas claim to lead, the newest term wins: an older leader may not know yet that it was replaced.
    let leader = (reports.values())
        .filter_map(|report| Some((report.node, of_shard(report)?)))
        .filter(|(_, reported)| reported.part == "leader")
        .max_by_key(|(_, reported)| reported.term);
    for report in reports.values() {
        findings.extend(of_shard(report).and_then(|reported| problems::failed(report.node, &reported)));
    }
    let Some((node, reported)) = leader else {
        findings.push(problems::no_leader(shard.id));
        return details;
    };
    details.leader = Some(node);
    details.term = Some(reported.term);
    details.last_log = Some(reported.last_log);
    details.applied = Some(reported.applied);
    details.settled = Some(reported.is_settled(shard));
    let replicas = reports.values().filter_map(of_shard);
    let (requests, written) =
        replicas.fold((0, 0), |(requests, written), one| (requests + one.requests, written + one.written));
    details.load = Some(ShardLoad { bytes: reported.bytes, requests, written });
    findings.extend(problems::joining(shard, &reported));
    details
}
