//! The status that a replica reports.

use std::collections::BTreeMap;

use trivet_base::types::{NodeId, ReplicaId};

/// Role of a replica in its group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum GroupRole {
    /// The leader: a quorum has accepted it for this term.
    Leader,
    /// A voter that follows the leader.
    Follower,
    /// A voter that campaigns.
    Candidate,
    /// A replica without a vote: a read replica, or one that does not know its group yet.
    Learner,
    /// Stopped, normally or after a failure.
    Stopped,
}

impl GroupRole {
    /// Name for logs and reports.
    pub fn as_str(self) -> &'static str {
        match self {
            GroupRole::Leader => "leader",
            GroupRole::Follower => "follower",
            GroupRole::Candidate => "candidate",
            GroupRole::Learner => "learner",
            GroupRole::Stopped => "stopped",
        }
    }
}

/// The status of one replica, and its view of the group. Log positions are indexes; 0 means either no entry or the
/// first one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    /// The id of the reporting replica, as in `voters` and `learners`.
    pub replica: ReplicaId,
    /// The highest term this replica has seen.
    pub term: u64,
    /// The leader and its node, as far as this replica knows.
    pub leader: Option<(ReplicaId, NodeId)>,
    /// The role of this replica.
    pub part: GroupRole,
    /// Index of the last log entry.
    pub last_log: u64,
    /// Index of the last entry known to be committed.
    pub committed: u64,
    /// Index of the last entry that the state machine has applied.
    pub applied: u64,
    /// Index up to which the applied state is known to be durable, so that the log may be trimmed. openraft calls this
    /// a snapshot.
    pub snapshot: Option<u64>,
    /// Index up to which the log was purged.
    pub purged: Option<u64>,
    /// The voters and their nodes, by the newest configuration that this replica knows. In a joint configuration, the
    /// voters of both halves.
    pub voters: BTreeMap<ReplicaId, NodeId>,
    /// The replicas without a vote, and their nodes.
    pub learners: BTreeMap<ReplicaId, NodeId>,
    /// Log index of the newest membership configuration that this replica knows; 0 for the initial members.
    pub members_at: u64,
    /// Whether the group is in a joint configuration, between two sets of voters. The leader that began the change
    /// completes it. A new leader completes it only on request ([`Group::finish_change`](super::Group::finish_change)).
    pub joint: bool,
    /// On the leader: index up to which each replica's log is known to match the leader's. Empty on other replicas.
    pub matched: BTreeMap<ReplicaId, Option<u64>>,
    /// Why the replica stopped, if it failed.
    pub failure: Option<String>,
}

impl Status {
    /// Whether this replica leads.
    pub fn is_leader(&self) -> bool {
        self.part == GroupRole::Leader
    }

    /// On the leader: the nodes of the members that lack removed entries, and so need a snapshot.
    pub fn needing_snapshots(&self) -> impl Iterator<Item = NodeId> {
        let lacking = self.matched.iter().filter(|&(_, &matched)| matched < self.purged);
        lacking.filter_map(|(&replica, _)| self.node_of(replica))
    }

    /// The node of a member, voter or learner.
    pub fn node_of(&self, replica: ReplicaId) -> Option<NodeId> {
        self.voters.get(&replica).or_else(|| self.learners.get(&replica)).copied()
    }
}
