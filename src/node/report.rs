//! The report of a node about itself and its replicas.

use std::collections::BTreeSet;

use trivet_base::types::{
    Epoch, NodeId, Problem, ProblemCode, ReplicaId, ReplicaRole, ShardDescriptor, ShardId, TableId, Timestamp,
};

use super::node::Node;
use crate::peers::ask::Question;
use crate::transactions::CallCounts;

/// One replica's report.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct ShardReport {
    /// The shard or carrier that the replica belongs to.
    pub shard: ShardId,
    /// The replica that reports.
    pub replica: ReplicaId,
    /// `leader`, `follower`, `candidate`, `learner` or `stopped`.
    pub part: String,
    /// The node that leads the shard, as far as this replica knows.
    pub leader: Option<NodeId>,
    /// The highest term that the replica has seen.
    pub term: u64,
    /// Index of the last entry in the replica's log.
    pub last_log: u64,
    /// Index of the last log entry that the replica has applied.
    pub applied: u64,
    /// The voters in the replica's newest configuration.
    pub voters: Vec<ReplicaId>,
    /// The members of the group that have no vote.
    pub learners: Vec<ReplicaId>,
    /// Whether a membership change is in progress.
    #[serde(default)]
    pub joint: bool,
    /// Requests to this replica since it was started.
    #[serde(default)]
    pub requests: u64,
    /// Keys written by clients through this replica since it was started.
    #[serde(default)]
    pub written: u64,
    /// Approximate size of the shard in bytes; only the leader measures it.
    #[serde(default)]
    pub bytes: u64,
    /// The epoch in the replica's applied state.
    #[serde(default)]
    pub epoch: Epoch,
    /// Whether the replica has applied the log entry with its newest configuration.
    #[serde(default)]
    pub members_applied: bool,
    /// Milliseconds by which the replica's newest timestamp is ahead of the node's wall time.
    #[serde(default)]
    pub ahead_ms: u64,
    /// On the leader of a group: the nodes whose members lack entries that were removed from the log.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub needing_snapshots: Vec<NodeId>,
    /// Why the replica stopped, if it failed.
    pub failure: Option<String>,
}

impl ShardReport {
    /// Whether the replica considers itself the leader. A replica with a higher term may have replaced it.
    pub fn is_leader(&self) -> bool {
        self.part == "leader"
    }

    /// Whether this leader's group has exactly the members that the catalog asks for, and no split or merge is pending.
    pub fn is_settled(&self, wanted: &ShardDescriptor) -> bool {
        let of = |role: ReplicaRole| -> BTreeSet<ReplicaId> {
            wanted.replicas.iter().filter(|replica| replica.role == role).map(|replica| replica.id).collect()
        };
        let real = |members: &[ReplicaId]| members.iter().copied().collect::<BTreeSet<_>>();
        let as_wanted =
            real(&self.voters) == of(ReplicaRole::Voter) && real(&self.learners) == of(ReplicaRole::Learner);
        as_wanted && !self.joint && !wanted.is_changing()
    }
}

/// Requests a node's report.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct ReportAsk;

impl Question for ReportAsk {
    const KIND: &'static str = "report";
    type Answer = NodeReport;
}

/// The state of a node and of all its replicas, as the node itself sees it.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct NodeReport {
    /// The node that reports.
    pub node: NodeId,
    /// The revision of the node's catalog cache.
    pub revision: Timestamp,
    /// The nodes from which this node has received something recently, itself included.
    pub hears: Vec<NodeId>,
    /// A problem with the node's disk, if there is one.
    #[serde(default)]
    pub disk: Option<String>,
    /// A problem with the node's clock, or with another member's clock as seen by this node, if there is one.
    #[serde(default)]
    pub clock: Option<String>,
    /// Milliseconds by which the clock of the node's machine is ahead of the majority's; `None` without a majority.
    #[serde(default)]
    pub clock_off_ms: Option<i64>,
    /// The load of the node's processors, if it can be read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub processors: Option<ProcessorReport>,
    /// The node's problems other than `disk` and `clock`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<Problem>,
    /// The space on the node's disk.
    #[doc(hidden)]
    #[serde(default)]
    pub space: Option<SpaceReport>,
    /// The transactions and view reads of each table since the node's start.
    #[doc(hidden)]
    #[serde(default)]
    pub calls: Vec<(TableId, CallCounts<u64>)>,
    /// One entry for each replica on the node, including carriers and their guests.
    pub shards: Vec<ShardReport>,
}

impl NodeReport {
    /// Whether the problem of the node's disk is that it is nearly full. Released nodes describe it only by a sentence.
    pub fn disk_is_full(&self) -> bool {
        self.disk.as_deref().is_some_and(crate::replicas::is_about_free_space)
    }
}

/// The space on a node's disk, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct SpaceReport {
    /// The free space, including the reserve.
    pub free: u64,
    /// The free space below which the node refuses writes.
    pub reserve: u64,
}

/// The load of a node's processors.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct ProcessorReport {
    /// Number of threads that run the node. The node uses at most this many cores.
    pub threads: u32,
    /// The processor time used by these threads and by the machine.
    #[serde(flatten)]
    pub time: ProcessorTime,
}

/// Processor time in milliseconds since the machine or the process was started. The difference of two readings gives
/// the load in between. A node with a processor quota reports the quota as its machine.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct ProcessorTime {
    /// Cores of the machine.
    pub cores: u32,
    /// Time that the process used, summed over all cores.
    pub used_ms: u64,
    /// Time in which the cores were idle.
    pub idle_ms: u64,
    /// Total time of all cores.
    pub all_ms: u64,
}

impl Node {
    /// The load of this node's processors, if it can be read.
    pub fn processors(&self) -> Option<ProcessorReport> {
        let processors = self.options().processors?;
        Some(ProcessorReport { threads: processors.threads, time: (processors.read)()? })
    }

    /// This node's current report.
    pub fn report(&self) -> NodeReport {
        let directory = self.directory();
        // A change of the rules returns when all nodes report its revision, and the next call must meet the new rules.
        self.rules().catch_up();

        let replicas = self.replicas().all();
        let wall_ms = self.clock().wall_ms();
        let shards = replicas.iter().map(|shard| {
            let status = shard.group().status();
            ShardReport {
                shard: shard.id(),
                replica: shard.replica(),
                part: status.part.as_str().to_owned(),
                leader: status.leader.map(|(_, node)| node),
                term: status.term,
                last_log: status.last_log,
                applied: status.applied,
                voters: status.voters.keys().copied().collect(),
                learners: status.learners.keys().copied().collect(),
                joint: status.joint,
                requests: shard.load().requests(),
                written: shard.load().written(),
                bytes: shard.load().bytes(),
                epoch: shard.state().epoch,
                members_applied: !status.joint && status.members_at <= status.applied,
                ahead_ms: shard.state().last_timestamp.millis().saturating_sub(wall_ms),
                needing_snapshots: status.needing_snapshots().collect(),
                failure: status.failure,
            }
        });

        self.notices().set(ProblemCode::TransactionStuck, self.router().transactions().stuck());
        let mut problems = self.notices().problems(self.id());
        problems.extend(self.monitor().slow_disk());
        problems.extend(self.fitness().ailments());
        problems.extend(self.views().problems());
        problems.extend(self.checks().problems());

        let (free, reserve) = self.fitness().space().free_and_reserve();
        NodeReport {
            node: self.id(),
            revision: directory.revision(),
            hears: directory.nodes().map(|node| node.id).filter(|&node| self.member().is_alive(node)).collect(),
            processors: self.processors(),
            disk: self.fitness().check_disk().err().map(|error| error.message),
            clock: self.clocks().problem(),
            clock_off_ms: self.clocks().off_ms(),
            problems,
            space: Some(SpaceReport { free, reserve }),
            calls: self.router().transactions().call_counts(),
            shards: shards.collect(),
        }
    }
}
