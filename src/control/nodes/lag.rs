//! Finds the voters that run, but could not help to commit a write if another voter stopped now.
//!
//! A number of missing entries says little: a busy follower always lacks some, and a few can hold gigabytes. So a voter
//! *lags* if it does not reach, within about a second, the position that its leader had applied when the check began.
//! That target does not move, so a voter that keeps up passes under any load. The check needs only the reports of
//! the nodes.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::join_all;
use trivet_base::catalog::Directory;
use trivet_base::catalog::change::REPLICATION_DEFAULT;
use trivet_base::runtime::{Instant, sleep, timeout_at};
use trivet_base::types::{NodeId, Problem, ProblemCode, ReplicaId, Result, ShardDescriptor, ShardId};
use trivet_node::{Node, NodeReport, ReportAsk, ShardReport};

use crate::requests::{GATHER_TIMEOUT, gather, led_by, report_of};
use crate::sharding::copies::name_shards;

/// First and longest pause before a node that is behind reports again.
const PAUSE_FIRST: Duration = Duration::from_millis(10);
const PAUSE_LONGEST: Duration = Duration::from_millis(200);
/// The time for another report if a silent node has used up [`GATHER_TIMEOUT`].
const RECHECK_MIN: Duration = Duration::from_millis(300);

/// A shard with the voters that it has now. The catalog lists only the desired ones.
pub struct LedGroup<'a> {
    /// The shard's row in the catalog, with the desired replicas.
    pub shard: &'a ShardDescriptor,
    /// The voters on nodes that respond, without those that have failed.
    pub running: Vec<(NodeId, ReplicaId)>,
    leader: &'a ShardReport,
}

impl LedGroup<'_> {
    /// Whether this many voters can commit a write.
    pub fn is_majority(&self, voters: usize) -> bool {
        2 * voters > self.leader.voters.len()
    }

    /// Whether the group lacks a copy, and is sending it to this node.
    fn is_rebuilding_on(&self, node: NodeId) -> bool {
        let is_desired = self.shard.voter_nodes().any(|voter| voter == node);
        let votes = self.shard.replica_on(node).is_some_and(|own| self.leader.voters.contains(&own.id));
        let enough = self.shard.voter_nodes().count().min(REPLICATION_DEFAULT as usize);
        is_desired && !votes && self.running.len() < enough && self.is_majority(self.running.len())
    }
}

/// The shards that have a leader, by id.
pub fn led_groups<'a>(directory: &'a Directory, reports: &'a BTreeMap<NodeId, NodeReport>) -> Vec<LedGroup<'a>> {
    let mut groups = Vec::new();
    for shard in directory.shards().filter(|shard| !directory.is_dropped(shard.table)) {
        let Some((_, leader)) = led_by(shard.id, reports) else { continue };
        // A shard that joins or leaves a carrier gets new replica ids a moment before the catalog lists them.
        let is_listed = shard.replicas.iter().any(|replica| leader.voters.contains(&replica.id));

        let voter_on = |report: &NodeReport| {
            let hosted = replica_in(report, shard.id);
            let listed = shard.replica_on(report.node).map(|replica| replica.id);
            let mut ids = hosted.map(|hosted| hosted.replica).into_iter().chain(listed);
            let voter = ids.find(|id| leader.voters.contains(id))?;
            hosted.is_none_or(|hosted| hosted.failure.is_none()).then_some((report.node, voter))
        };
        let running: Vec<_> = reports.values().filter_map(voter_on).collect();
        if is_listed || running.len() == leader.voters.len() {
            groups.push(LedGroup { shard, running, leader });
        }
    }
    groups
}

fn replica_in(report: &NodeReport, shard: ShardId) -> Option<&ShardReport> {
    let at = report.shards.binary_search_by_key(&shard, |replica| replica.shard).ok()?;
    Some(&report.shards[at])
}

/// The position that one voter has to reach.
struct LogTarget {
    shard: ShardId,
    replica: ReplicaId,
    term: u64,
    index: u64,
    needs_snapshot: bool,
}

impl LogTarget {
    /// Whether the node has reached the position, or no longer has to.
    fn is_reached(&self, report: &NodeReport, directory: &Directory) -> bool {
        let row = directory.shard(self.shard).filter(|row| !directory.is_dropped(row.table));
        let Some(row) = row else { return true };

        match (replica_in(report, self.shard), row.replica_on(report.node)) {
            (Some(hosted), _) if hosted.replica == self.replica => {
                // The log already ends at a snapshot while the replica installs it.
                let position = if self.needs_snapshot { hosted.applied } else { hosted.last_log };
                hosted.term >= self.term && position >= self.index
            }
            // The shard has joined or left a carrier meanwhile, so the position belongs to another log.
            (Some(hosted), Some(listed)) => hosted.replica == listed.id && hosted.applied > 0,
            (None, Some(_)) => false,
            (_, None) => true,
        }
    }
}

/// The nodes that lag, among those for which `matters` is true, each with its shards by id. `began` is when the reports
/// were requested. Sends no request if they show that all voters have caught up.
pub async fn find(
    node: &Node,
    directory: &Directory,
    reports: &BTreeMap<NodeId, NodeReport>,
    began: Instant,
    matters: impl Fn(NodeId) -> bool,
) -> BTreeMap<NodeId, Vec<ShardId>> {
    let mut behind: BTreeMap<NodeId, Vec<LogTarget>> = BTreeMap::new();
    for LedGroup { shard, running, leader } in led_groups(directory, reports) {
        for (id, replica) in running {
            let needs_snapshot = leader.needing_snapshots.contains(&id);
            let target =
                LogTarget { shard: shard.id, replica, term: leader.term, index: leader.applied, needs_snapshot };
            if matters(id) && !target.is_reached(&reports[&id], directory) {
                behind.entry(id).or_default().push(target);
            }
        }
    }

    let deadline = (began + GATHER_TIMEOUT).max(node.clock().now() + RECHECK_MIN);
    let waits: Vec<_> = behind.iter_mut().map(|(&id, targets)| remove_reached(node, id, targets)).collect();
    timeout_at(deadline, join_all(waits)).await;

    behind.retain(|_, targets| !targets.is_empty());
    behind.into_iter().map(|(id, targets)| (id, targets.iter().map(|target| target.shard).collect())).collect()
}

/// Removes each target when the node reaches it. Has no timeout.
async fn remove_reached(node: &Node, id: NodeId, targets: &mut Vec<LogTarget>) {
    let mut pause = PAUSE_FIRST;
    while !targets.is_empty() {
        sleep(pause).await;
        pause = PAUSE_LONGEST.min(pause * 2);
        if let Some(report) = report_of(node, id).await {
            let directory = node.directory();
            targets.retain(|target| !target.is_reached(&report, &directory));
        }
    }
}

/// The problem of a node that lags.
pub fn problem(directory: &Directory, node: NodeId, shards: &[ShardId]) -> Problem {
    let sentence = format!("node {} has not caught up with {}", node.0, name_shards(directory, shards));
    Problem::new(ProblemCode::ReplicaLags, sentence).on(node)
}

/// How the replicas of one node compare with their leaders.
pub enum OwnLag {
    /// All have caught up.
    CaughtUp,
    /// Voters lag, or the node is still receiving copies that their shards lack.
    Behind(Problem),
    /// None is known to lag, but a shard has no leader with a majority, as during an election.
    Undecided,
}

/// Compares the replicas of this node with their leaders.
pub async fn own(node: &Node) -> Result<OwnLag> {
    node.member().catch_up_with_catalog(node.clock().now() + GATHER_TIMEOUT).await?;

    let own = node.id();
    let began = node.clock().now();
    let directory = node.directory();
    let (reports, _) = gather(node, &ReportAsk).await;
    let reports: BTreeMap<_, _> = reports.into_iter().map(|report| (report.node, report)).collect();

    let mut shards = find(node, &directory, &reports, began, |id| id == own).await.remove(&own).unwrap_or_default();
    let groups = led_groups(&directory, &reports);
    let rebuilt = groups.iter().filter(|group| group.is_rebuilding_on(own));
    // This node has just read the whole catalog.
    shards.extend(rebuilt.map(|group| group.shard.id).filter(|&shard| shard != ShardId::SYSTEM));
    if !shards.is_empty() {
        return Ok(OwnLag::Behind(problem(&directory, own, &shards)));
    }

    let is_own = |shard: &ShardDescriptor| shard.voter_nodes().any(|voter| voter == own);
    let compared = groups.iter().filter(|group| is_own(group.shard) && group.is_majority(group.running.len()));
    let all = directory.shards().filter(|shard| is_own(shard) && !directory.is_dropped(shard.table));
    Ok(if compared.count() == all.count() { OwnLag::CaughtUp } else { OwnLag::Undecided })
}
