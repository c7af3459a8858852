//! Describes the shards from the reports of the nodes, and finds their problems. Shards with the same problem share one
//! sentence, so the status stays short however many shards there are.

use std::collections::{BTreeMap, BTreeSet};

use trivet_base::catalog::Directory;
use trivet_base::catalog::change::REPLICATION_DEFAULT;
use trivet_base::types::{
    NodeId, Problem, ProblemCode, ReplicaId, ReplicaRole, Severity, ShardDescriptor, ShardId, nodes_are_down,
};
use trivet_node::{NodeReport, ShardReport};
use trivet_wire::admin::{ShardDetails, ShardLoad};

use super::Reports;
use crate::nodes::recovery::is_given_up;
use crate::sharding::copies::{has_majority, name_shards};
use crate::status::problems;

/// The remedy for shards without a majority.
const LOST_MAJORITY: &str = "Start these nodes; nothing can be replaced without a majority. If their data is lost for \
                             good, stop all nodes and use `trivet debug recover`.";

/// The problems of the shards that have been described.
#[derive(Default)]
pub struct ShardProblems {
    failed: Vec<Problem>,
    without_majority: Vec<ShardId>,
    /// The nodes that the shards without a majority wait for.
    down: BTreeSet<NodeId>,
    electing: Vec<ShardId>,
    /// These shards have their new members, but still need a majority of the former ones.
    changing_members: Vec<ShardId>,
    /// The shards with a new replica on each node.
    joining: BTreeMap<(Severity, NodeId), Vec<ShardId>>,
}

impl ShardProblems {
    /// Describes a shard as its leader reports it, and records how it differs from the desired state.
    pub fn describe(&mut self, shard: &ShardDescriptor, reports: &Reports) -> ShardDetails {
        let mut details = ShardDetails::of(shard);
        let replicas: Vec<(NodeId, &ShardReport)> =
            reports.values().filter_map(|report| Some((report.node, of_shard(report, shard.id)?))).collect();
        self.failed.extend(replicas.iter().filter_map(|(node, replica)| problems::failed(*node, replica)));

        // If several replicas claim to lead, the newest term wins: an older leader may not know yet that it was replaced.
        let leader = replicas.iter().filter(|(_, one)| one.is_leader()).max_by_key(|(_, one)| one.term);
        let responds = |node: NodeId| reports.contains_key(&node);
        let runs = |voter: &&ReplicaId| replicas.iter().any(|(_, one)| one.replica == **voter && one.failure.is_none());
        let running = leader.map_or(0, |(_, led)| led.voters.iter().filter(runs).count());
        // A leader keeps its role when its followers are gone.
        let is_stuck = !has_majority(shard, responds) && leader.is_none_or(|(_, led)| 2 * running <= led.voters.len());
        if is_stuck {
            self.without_majority.push(shard.id);
            let voters = shard.replicas.iter().filter(|replica| replica.role == ReplicaRole::Voter);
            self.down.extend(voters.map(|replica| replica.node).filter(|&node| !responds(node)));
        } else if leader.is_none() {
            self.electing.push(shard.id);
        }

        let Some(&(node, led)) = leader else { return details };
        details.leader = Some(node);
        details.term = Some(led.term);
        details.last_log = Some(led.last_log);
        details.applied = Some(led.applied);
        details.settled = Some(led.is_settled(shard));
        let sum = |of: fn(&ShardReport) -> u64| replicas.iter().map(|(_, one)| of(one)).sum::<u64>();
        details.load =
            Some(ShardLoad { bytes: led.bytes, requests: sum(|one| one.requests), written: sum(|one| one.written) });

        // A replica that moves, or adds to enough others, puts nothing at risk. One that replaces a lost copy does.
        let desired = shard.replicas.iter().filter(|replica| replica.role == ReplicaRole::Voter).count();
        let is_safe = running == led.voters.len() && running >= desired.min(REPLICATION_DEFAULT as usize);
        let severity = if is_safe { Severity::Warning } else { Severity::Error };
        for node in problems::joining_nodes(shard, led).filter(|_| !is_stuck) {
            self.joining.entry((severity, node)).or_default().push(shard.id);
        }
        if !led.members_applied && !is_stuck && problems::joining_nodes(shard, led).next().is_none() {
            self.changing_members.push(shard.id);
        }
        details
    }

    /// Whether some shard has lost its majority.
    pub fn lack_a_majority(&self) -> bool {
        !self.without_majority.is_empty()
    }

    /// One problem for each kind, and for each node with new replicas.
    pub fn into_problems(self, directory: &Directory) -> Vec<Problem> {
        let mut problems = self.failed;
        if !self.without_majority.is_empty() {
            let shards = name_shards(directory, &self.without_majority);
            let down = Vec::from_iter(self.down);
            let sentence = format!("no majority is left for {shards}: {}", nodes_are_down(&down));
            problems
                .push(Problem { remedy: LOST_MAJORITY.to_owned(), ..Problem::new(ProblemCode::NoLeader, sentence) });
        }

        if !self.electing.is_empty() {
            let sentence = format!("there is no leader for {}", name_shards(directory, &self.electing));
            problems.push(Problem::new(ProblemCode::NoLeader, sentence));
        }

        if !self.changing_members.is_empty() {
            let sentence = format!("the members of {} are changing", name_shards(directory, &self.changing_members));
            let problem = Problem::new(ProblemCode::ReplicaJoining, sentence);
            problems.push(Problem { severity: Severity::Warning, ..problem });
        }

        for ((severity, node), shards) in self.joining {
            // The replicas on such a node only mark the places for those of new nodes.
            if is_given_up(directory, node) {
                continue;
            }
            let sentence = format!("node {} is receiving its copy of {}", node.0, name_shards(directory, &shards));
            problems.push(Problem { severity, ..Problem::new(ProblemCode::ReplicaJoining, sentence).on(node) });
        }
        problems
    }
}

fn of_shard(report: &NodeReport, shard: ShardId) -> Option<&ShardReport> {
    report.shards.iter().find(|reported| reported.shard == shard)
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};
    use trivet_base::types::{Incarnation, ReplicaDescriptor, TableId};

    use super::*;

    /// The problems of a shard whose leader lists the desired voters.
    fn problems_with(members_applied: bool) -> Vec<Problem> {
        let role = ReplicaRole::Voter;
        let replica = ReplicaDescriptor { id: ReplicaId(1), node: NodeId(1), incarnation: Incarnation(1), role };
        let row = ShardDescriptor::new(ShardId(7), TableId(1), (vec![1], vec![2]), vec![replica]);
        let shard = json!({
            "shard": 7, "replica": 1, "part": "leader", "term": 4, "last_log": 9, "applied": 8, "voters": [1],
            "learners": [], "members_applied": members_applied,
        });
        let report = from_value(json!({"node": 1, "revision": 1, "hears": [], "shards": [shard]})).unwrap();

        let mut problems = ShardProblems::default();
        problems.describe(&row, &[(NodeId(1), report)].into());
        problems.into_problems(&Directory::empty())
    }

    #[test]
    fn a_shard_is_incomplete_until_its_new_members_are_committed() {
        assert!(problems_with(true).is_empty());

        let problems = problems_with(false);
        assert_eq!(problems.len(), 1);
        assert_eq!(problems[0].code, ProblemCode::ReplicaJoining.as_str());
        assert_eq!(problems[0].severity, Severity::Warning);
    }
}
