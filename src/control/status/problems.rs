//! Finds the problems of the cluster, in the catalog and in the reports of nodes.
//!
//! The status uses the reports of all nodes. The metrics of a node use only what this node knows, so they cost no
//! request and need no quorum. Only the problems of links and mirrors need a read, which ends after a second.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use trivet_base::catalog::Directory;
use trivet_base::runtime::{sleep, spawn};
use trivet_base::types::{NodeId, Problem, ProblemCode, ReplicaRole, ShardDescriptor, ShardId};
use trivet_node::membership::Bootstrap;
use trivet_node::monitor::metrics::{show_last_backup, show_problems};
use trivet_node::{Node, NodeReport, ShardReport};

use crate::handle::Control;
use crate::nodes::lag;
use crate::schema::{holds, migration};
use crate::sharding::copies;
use crate::{links, mirror, zones};

/// Interval at which the gauges of problems are updated.
const SHOW_EVERY: Duration = Duration::from_secs(2);

impl Control {
    /// Keeps the gauges of problems up to date until the node stops.
    pub fn show_problems(self: &Arc<Self>) {
        self.duties.lock().push(spawn(run(self.node.clone())));
    }

    /// The problems that this node sees without asking another one.
    pub fn problems_seen_here(&self) -> Vec<Problem> {
        problems_seen_here(&self.node)
    }
}

/// Keeps the gauges of problems up to date until the node begins to stop.
pub async fn run(node: Arc<Node>) {
    let show = async {
        loop {
            sleep(SHOW_EVERY).await;
            let (of_links, (of_mirror, _)) = futures::join!(links::problems(&node), mirror::findings(&node));
            show_problems(&[problems_seen_here(&node), of_links, of_mirror].concat());
            show_last_backup(holds::last_backup_ms(&node.directory()));
        }
    };
    node.member().life().run_until_stopping(show).await;
}

/// The problems that this node sees without asking another one.
pub fn problems_seen_here(node: &Node) -> Vec<Problem> {
    let member = node.member();
    let directory = node.directory();
    let report = node.report();
    let mut problems = problems_in_catalog(node, &directory);
    problems.extend(of_node(&report));

    // Two followers may have no reason to exchange messages. Only the leader of the catalog expects some from every
    // node, and so do the candidates for that role.
    let expects_all = member.leads_system() || node.reach().check_catalog().is_err();
    let is_down = |node: &NodeId| expects_all && !report.hears.contains(node);
    problems.extend(directory.nodes().map(|row| row.id).filter(is_down).map(node_down));

    let hosted: BTreeMap<ShardId, &ShardReport> = report.shards.iter().map(|shard| (shard.shard, shard)).collect();
    for shard in directory.shards() {
        let reported = hosted.get(&shard.id);
        let failure = reported.and_then(|reported| failed(report.node, reported));
        let unled = match member.replicas().get(shard.id) {
            Some(replica) if failure.is_none() => !replica.group().is_led(),
            // A node with a working replica reports the shard, if one is left.
            _ => shard.replicas.iter().all(|replica| replica.node == report.node || is_down(&replica.node)),
        };

        problems.extend(failure);
        if unled {
            problems.push(no_leader(shard.id));
        } else if let Some(leader) = reported.filter(|reported| reported.is_leader()) {
            problems.extend(joining(shard, leader));
            let lags = |voter: &NodeId| leader.needing_snapshots.contains(voter) && report.hears.contains(voter);
            let lagging =
                shard.voter_nodes().filter(lags).filter(|voter| joining_nodes(shard, leader).all(|new| new != *voter));
            problems.extend(lagging.map(|voter| lag::problem(&directory, voter, &[shard.id])));
        }
    }
    problems
}

/// The problems that the catalog shows.
pub fn problems_in_catalog(node: &Node, directory: &Directory) -> Vec<Problem> {
    let mut problems = Vec::new();
    if directory.cluster().is_none() {
        let step = node.reach().missing().unwrap_or_else(|| "start a majority of its initial members".to_owned());
        let sentence = format!("the cluster is not bootstrapped yet: {step}");
        problems.push(Problem::new(ProblemCode::NotBootstrapped, sentence));
    }

    if let Bootstrap::Found { peers } = &node.options().bootstrap {
        // An initial member that was decommissioned is not missing.
        for &id in peers.keys().filter(|&&id| directory.node(id).is_none() && directory.left(id).is_none()) {
            let step = if id == node.id() { "it waits for the others" } else { "start it" };
            let sentence = format!("node {} is one of the initial members and has not joined yet: {step}", id.0);
            problems.push(Problem::new(ProblemCode::NodeNotJoined, sentence).on(id));
        }
    }

    problems.extend(copies::note(node, directory).map(|note| Problem::new(ProblemCode::ReplicasMissing, note)));
    problems.extend(zones::problems(directory, node.clock().wall_ms()));
    problems.extend(zones::critical(directory));
    let overdue = holds::notes(directory, node.clock().wall_ms());
    problems.extend(overdue.into_iter().map(|note| Problem::new(ProblemCode::BackupOverdue, note)));
    let in_force = directory.rules().filter(|(_, rule)| rule.is_on(node.clock().wall_ms()));
    problems.extend(in_force.filter_map(|(name, rule)| rule.quota_problem(name)));

    problems.extend(migration::findings::problems(directory));
    for table in directory.tables().map(|entry| &entry.descriptor) {
        if table.view.as_ref().is_some_and(|view| view.rebuilding) {
            problems
                .push(Problem::new(ProblemCode::ViewRebuilding, format!("the view {} is being rebuilt", table.name)));
        }
    }
    problems
}

/// The problems that a node reports about itself.
pub fn of_node(report: &NodeReport) -> impl Iterator<Item = Problem> {
    let disk = if report.disk_is_full() { ProblemCode::DiskFull } else { ProblemCode::DiskStalled };
    [(disk, &report.disk), (ProblemCode::ClockWrong, &report.clock)]
        .into_iter()
        .filter_map(|(code, sentence)| Some(Problem::of_node(code, report.node, sentence.as_ref()?)))
        .chain(report.problems.iter().cloned())
}

/// The problem of a node that does not respond.
pub fn node_down(node: NodeId) -> Problem {
    let sentence = format!("node {} does not respond: check that it runs and that this node can reach it", node.0);
    Problem::new(ProblemCode::NodeDown, sentence).on(node)
}

/// The problem of a node that a recovery has given up.
pub fn node_given_up(node: NodeId) -> Problem {
    const REMEDY: &str = "Add new nodes with `trivet serve --join`. They get the missing copies, and the lost nodes \
                          are then removed automatically.";
    let sentence = format!("node {} was given up in a recovery, and its replicas are not replaced yet", node.0);
    Problem { remedy: REMEDY.to_owned(), ..Problem::new(ProblemCode::NodeDown, sentence).on(node) }
}

/// The problem of a shard without a leader.
fn no_leader(shard: ShardId) -> Problem {
    Problem::new(
        ProblemCode::NoLeader,
        format!("shard {} has no leader: start the nodes that hold its replicas", shard.0),
    )
}

/// The problem of a replica that has failed.
pub fn failed(node: NodeId, replica: &ShardReport) -> Option<Problem> {
    let failure = replica.failure.as_ref()?;
    let sentence = format!("shard {}: the replica on node {} has failed: {failure}", replica.shard.0, node.0);
    Some(Problem::new(ProblemCode::ReplicaFailed, sentence).on(node))
}

/// The nodes whose replicas of a shard do not have their desired roles yet.
pub fn joining_nodes(shard: &ShardDescriptor, leader: &ShardReport) -> impl Iterator<Item = NodeId> {
    let lacking = shard.replicas.iter().filter(|desired| match desired.role {
        ReplicaRole::Voter => !leader.voters.contains(&desired.id),
        ReplicaRole::Learner => !leader.learners.contains(&desired.id),
    });
    lacking.map(|desired| desired.node)
}

/// A problem for each replica that does not have its desired role yet.
fn joining(shard: &ShardDescriptor, leader: &ShardReport) -> impl Iterator<Item = Problem> {
    joining_nodes(shard, leader).map(|node| {
        let sentence = format!("shard {}: the replica on node {} is not a full member yet", shard.id.0, node.0);
        Problem::new(ProblemCode::ReplicaJoining, sentence).on(node)
    })
}
