//! The type configuration of openraft, and plain names for its generic types.
//!
//! A log entry keeps its encoded bytes next to its decoded form. It is encoded once, where it is proposed, and the same
//! bytes are written to every log and sent to every replica.

use std::fmt;

use bytes::Bytes;
use openraft::entry::RaftEntry;
use openraft::impls::leader_id_adv;
use openraft::type_config::alias;
use trivet_base::types::{NodeId, Outcomes};

use super::apply::{Applier, SnapshotFiles};
use super::runtime::Runtime;

openraft::declare_raft_types!(
    /// openraft's `NodeId` is the id of a replica, and its `Node` is the node that hosts this replica.
    pub TypeConfig:
        D = Command,
        R = Outcomes,
        NodeId = u64,
        Node = NodeId,
        Term = u64,
        LeaderId = leader_id_adv::LeaderId<u64, u64>,
        Entry = LogEntry,
        AsyncRuntime = Runtime,
);

/// Term and replica id of a leader. A voter that has voted in a term may vote again in it, for a candidate with a
/// higher id. So an election cannot end in a tie, and a term can have several leaders, one after another.
pub type LeaderId = leader_id_adv::LeaderId<u64, u64>;
/// Term, leader and index of a log entry.
pub type LogId = alias::LogIdOf<TypeConfig>;
/// The candidate that a replica has voted for. It is *committed* once a majority has granted it.
pub type Vote = alias::VoteOf<TypeConfig>;
/// Voters and learners.
pub type Membership = openraft::Membership<u64, NodeId>;
/// Voters and learners, with the entry that set them.
pub type StoredMembership = alias::StoredMembershipOf<TypeConfig>;
/// Contents of a log entry.
pub type Payload = openraft::EntryPayload<Command, Membership>;
/// Log position and members of a snapshot.
pub type SnapshotMeta = alias::SnapshotMetaOf<TypeConfig>;
/// openraft's handle of one group.
pub type Raft = openraft::Raft<TypeConfig, Applier>;
/// openraft's metrics of one group.
pub type Metrics = openraft::RaftMetrics<TypeConfig>;
/// The part of the metrics that changes with leadership and members.
pub type ServerMetrics = openraft::metrics::RaftServerMetrics<TypeConfig>;
/// A snapshot with its data.
pub type Snapshot = openraft::Snapshot<LeaderId, Membership, SnapshotFiles>;
/// A leader's entries and commit index for one follower. A heartbeat has no entries.
pub type AppendRequest = openraft::raft::AppendEntriesRequest<TypeConfig>;
/// Response to an append request: the log id up to which the logs match, or the reason for the refusal.
pub type AppendResponse = openraft::raft::AppendResult<TypeConfig>;
/// A candidate's request for a vote or a pre-vote, with the end of its log.
pub type VoteRequest = openraft::raft::VoteRequest<TypeConfig>;
/// Response to a vote request.
pub type VoteResponse = openraft::raft::VoteResponse<TypeConfig>;
/// A leader's request to another replica to become leader.
pub type TransferRequest = openraft::raft::TransferLeaderRequest<TypeConfig>;

/// A proposal. Its bytes are opaque to Raft; the group's state machine decodes them.
#[derive(Clone, PartialEq, Eq)]
pub struct Command(pub Bytes);

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes", self.0.len())
    }
}

impl fmt::Debug for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// A log entry. Cloning it copies no payload.
#[derive(Clone)]
pub struct LogEntry {
    /// Term, leader and index.
    pub id: LogId,
    /// Contents of the entry.
    pub payload: Payload,
    /// The entry in encoded form. None until it is first written to a log.
    pub encoded: Option<Bytes>,
}

impl PartialEq for LogEntry {
    fn eq(&self, other: &LogEntry) -> bool {
        self.id == other.id && self.payload == other.payload
    }
}

impl fmt::Display for LogEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.id, self.payload)
    }
}

impl fmt::Debug for LogEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl RaftEntry for LogEntry {
    type CommittedLeaderId = LeaderId;
    type Payload = Payload;

    fn new(id: LogId, payload: Payload) -> LogEntry {
        LogEntry { id, payload, encoded: None }
    }

    fn log_id_parts(&self) -> (&LeaderId, u64) {
        (&self.id.leader_id, self.id.index)
    }

    fn get_membership(&self) -> Option<Membership> {
        match &self.payload {
            Payload::Membership(membership) => Some(membership.clone()),
            Payload::Blank | Payload::Normal(_) => None,
        }
    }
}
