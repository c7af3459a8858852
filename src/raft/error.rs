//! Errors of a group. Their types show whether the request may have taken effect, and what the caller should do next.

use trivet_base::types::{NodeId, ReplicaId};

/// The leader and its node, as far as this replica knows.
pub type LeaderHint = Option<(ReplicaId, NodeId)>;

/// The replica could not start, or it stopped during a request.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum GroupError {
    /// The stored state does not allow this replica to start.
    #[error("the replica cannot start: {0}")]
    Start(String),
    /// The replica has stopped.
    #[error("the replica has stopped")]
    Stopped,
}

/// Why a proposal returned no outcomes, and whether it may still take effect.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ProposeError {
    /// The proposal is in no log and will never be. Propose it to the leader.
    #[error("this replica does not lead; nothing was proposed")]
    NotLeader {
        /// The current leader, if this replica knows it.
        leader: LeaderHint,
    },
    /// This replica appended the proposal to its log and then lost the leadership. The proposal may or may not be
    /// committed.
    #[error("leadership changed while the proposal was in flight; it may or may not take effect")]
    Undetermined,
    /// The replica stopped. The proposal may or may not be committed.
    #[error("the replica stopped while the proposal was in flight; it may or may not take effect")]
    Stopped,
}

/// Why a read could not be confirmed. A failed read has no effect.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    /// Send the read to the leader.
    #[error("this replica does not lead")]
    NotLeader {
        /// The current leader, if this replica knows it.
        leader: LeaderHint,
    },
    /// No quorum responded in time.
    #[error("no quorum of the group responded in time")]
    NoQuorum,
    /// The replica has stopped.
    #[error("the replica has stopped")]
    Stopped,
}

/// Why a change of members failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ChangeError {
    /// Send the request to the leader. Nothing has changed.
    #[error("this replica does not lead; no member was changed")]
    NotLeader {
        /// The current leader, if this replica knows it.
        leader: LeaderHint,
    },
    /// Another change is in progress, or was made since the caller read the members. This call has changed nothing.
    /// Read the members again, then retry.
    #[error("another change of members is in progress or came first: {0}")]
    Conflict(String),
    /// The requested change is impossible (no voters, or a voter that is not a member). Nothing has changed.
    #[error("the requested change of members is impossible: {0}")]
    Invalid(String),
    /// The change may have happened, not happened, or stopped halfway (the group then has a joint configuration). Read
    /// the members, then retry.
    #[error("the change may or may not have happened; read the members, then retry")]
    Undetermined,
    /// The replica has stopped. The change may or may not have happened.
    #[error("the replica has stopped; the change may or may not have happened")]
    Stopped,
}

/// Why a leadership transfer failed. This replica continues to lead, except after [`TransferError::NotTaken`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TransferError {
    /// Send the request to the leader.
    #[error("this replica does not lead")]
    NotLeader {
        /// The current leader, if this replica knows it.
        leader: LeaderHint,
    },
    /// Only a voter can lead.
    #[error("the target replica has no vote, so it cannot lead; choose a voter of the shard")]
    NotAVoter,
    /// The target's log is behind the leader's. Wait until it has caught up, then retry.
    #[error("the target lags by {behind} entries; wait until it has caught up")]
    Lagging {
        /// Number of entries missing.
        behind: u64,
    },
    /// The target has not responded to the leader recently.
    #[error("the target replica has not responded to the leader recently; choose another one, or try again later")]
    Silent,
    /// Another transfer is in progress.
    #[error("another leadership transfer is in progress; try again in a few seconds")]
    Busy,
    /// The target did not become leader in time. The group elects a leader automatically.
    #[error("the target did not become leader in time; the group will elect a leader")]
    NotTaken,
    /// The replica has stopped.
    #[error("the replica has stopped")]
    Stopped,
}

/// Why a snapshot was not installed. The state is unchanged.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SnapshotError {
    /// The snapshot is for another replica, or it cannot be decoded.
    #[error("the snapshot is refused: {0}")]
    Refused(String),
    /// The replica has stopped.
    #[error("the replica has stopped")]
    Stopped,
}
