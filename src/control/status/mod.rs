//! The cluster's status: the reports of all nodes, combined, and the problems found in them.

pub mod activity;
pub mod clocks;
mod notes;
mod owners;
pub mod probes;
pub mod problems;
mod reports;
mod shards;

use std::collections::BTreeSet;
use std::time::Duration;

use futures::future::BoxFuture;
use trivet_base::catalog::Directory;
use trivet_base::runtime::timeout;
use trivet_base::types::{NodeId, Problem, ProblemCode, Severity, ShardId, TableId};
use trivet_node::{Node, ShardReport};
use trivet_wire::admin::{ClusterStatus, NodeDetails, ShardDetails, TableDetails, Topology};

use crate::balancing::balance::balance;
use crate::handle::Control;
use crate::nodes::{lag, levels, recovery};
use crate::schema::tables::tables;
use crate::schema::{holds, migration};
use crate::sharding::copies;
use crate::status::problems::problems_in_catalog;
use crate::{links, mirror, zones};
use reports::Reports;
use shards::ShardProblems;

/// Timeout of the requests to the leader of shard 0, for its revision and for the balance.
const NOTES_TIMEOUT: Duration = Duration::from_secs(1);

impl Control {
    /// Everything a client needs for routing, from this node's catalog cache.
    pub fn topology(&self) -> Topology {
        topology(&self.node)
    }

    /// The current status, as the nodes report it. The cluster is healthy if every node responds, and every shard has a
    /// leader and all the members that the catalog lists.
    pub fn status(&self) -> BoxFuture<'_, ClusterStatus> {
        Box::pin(status(&self.node))
    }
}

/// Everything a client needs for routing, from this node's catalog cache.
pub fn topology(node: &Node) -> Topology {
    let directory = node.directory();
    Topology {
        cluster: node.member().identity().map(|identity| identity.cluster).unwrap_or_default(),
        revision: directory.revision().0,
        nodes: nodes(node, |id| node.member().is_alive(id)),
        tables: tables(node, true),
        level: directory.level().level,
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
    // A node that has just returned may not know the tables that were placed while its zone was down.
    let has_zones = node.directory().nodes().any(|row| !row.zone.is_empty());
    let deadline = node.clock().now() + NOTES_TIMEOUT;
    let catch_up = timeout(NOTES_TIMEOUT, node.member().catch_up_with_catalog(deadline));
    let is_current = !has_zones || catch_up.await.is_some_and(|done| done.is_ok());

    let survey = async {
        let began = node.clock().now();
        let (directory, reports) = reports::collect(node).await;
        // A full or stalled disk is an error already, and explains the lag.
        let lagging = lag::find(node, &directory, &reports, began, |id| reports[&id].disk.is_none()).await;
        (directory, reports, lagging)
    };

    // Without a leader of the catalog there is no balance report. The problems are reported all the same.
    let ((directory, reports, lagging), balance, of_links, (of_mirror, role), suggestions) = futures::join!(
        survey,
        timeout(NOTES_TIMEOUT, balance(node, None)),
        links::problems(node),
        mirror::findings(node),
        owners::suggestions(node)
    );
    let balance = balance.and_then(Result::ok);

    let mut findings = problems_in_catalog(node, &directory);
    for id in directory.nodes().map(|row| row.id) {
        match reports.get(&id) {
            Some(report) => findings.extend(problems::of_node(report)),
            None if recovery::is_given_up(&directory, id) => findings.push(problems::node_given_up(id)),
            None if reports.values().any(|report| has_broken_link(report, id)) => {}
            None => findings.push(problems::node_down(id)),
        }
    }

    let mut of_shards = ShardProblems::default();
    let (system, tables) = describe_shards(&directory, &reports, &mut of_shards);

    // A node that a majority needs cannot be decommissioned, which the usual remedy suggests.
    let can_return = |node: NodeId| !recovery::is_given_up(&directory, node);
    let is_down =
        |problem: &Problem| problem.code == ProblemCode::NodeDown.as_str() && problem.node.is_some_and(can_return);
    if of_shards.lack_a_majority() {
        for problem in findings.iter_mut().filter(|problem| is_down(problem)) {
            problem.remedy = "Start the node or repair its network.".to_owned();
        }
    }

    findings.extend(of_shards.into_problems(&directory));
    findings.extend(lagging.iter().map(|(id, shards)| lag::problem(&directory, *id, shards)));
    findings.extend(zones::pending_changes(&directory, &reports, balance.as_ref(), is_current));
    findings.extend(of_links);
    findings.extend(of_mirror);

    let nodes = nodes_with_counts(node, &directory, &reports);

    let mut notes = balance.as_ref().map(|report| notes::of_balance(&directory, report, &reports)).unwrap_or_default();
    let now_ms = node.clock().wall_ms();
    notes.extend(role);
    notes.extend(copies::note(node, &directory));
    notes.extend(notes::of_views(&directory));
    notes.extend(migration::findings::notes(&directory));
    notes.extend(suggestions);
    notes.extend(recovery::notes(&directory, now_ms));
    notes.extend(levels::note(&directory));
    notes.extend(zones::note(&directory));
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

/// Whether a report says that its node cannot reach `other`, although a third node can.
fn has_broken_link(report: &trivet_node::NodeReport, other: NodeId) -> bool {
    report.problems.iter().any(|problem| problem.code == ProblemCode::NodeDown.as_str() && problem.node == Some(other))
}

/// Describes shard 0, and the other shards by table. Records their problems in `of_shards`.
fn describe_shards(
    directory: &Directory,
    reports: &Reports,
    of_shards: &mut ShardProblems,
) -> (Option<ShardDetails>, Vec<TableDetails>) {
    let mut tables = Vec::new();
    let mut system = None;
    for shard in directory.shards() {
        let details = of_shards.describe(shard, reports);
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
    (system, tables)
}

/// All nodes, with the numbers of replicas and leaderships that they report.
fn nodes_with_counts(node: &Node, directory: &Directory, reports: &Reports) -> Vec<NodeDetails> {
    let mut nodes = nodes(node, |id| reports.contains_key(&id));
    let used: BTreeSet<ShardId> = directory.shards().filter_map(|shard| shard.carrier).collect();
    for details in &mut nodes {
        let report = reports.get(&details.id);
        let count = |led: bool| {
            // A carrier is counted by its guests. One without guests is about to be removed, and keeps its nodes
            // from being empty until then.
            let counts = |shard: &&ShardReport| !used.contains(&shard.shard) && (!led || shard.is_leader());
            report.map(|report| report.shards.iter().filter(counts).count() as u32)
        };
        details.replicas = count(false);
        details.leaders = count(true);
    }
    nodes
}

/// A number with its noun: `1 shard`, `2 shards`.
fn count(number: usize, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}
