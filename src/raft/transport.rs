//! The interface for messages between replicas. Groups create opaque frames, and the node's transport carries them.

use bytes::Bytes;
use futures::future::BoxFuture;
use tokio::sync::oneshot;
use trivet_base::types::{NodeId, ReplicaId, ShardId};
use trivet_wire::proto::internal::{SnapshotHeader, Vote};

use super::machine::Cut;

/// Type of a frame. The numbers are part of the protocol between nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[repr(u32)]
pub enum Kind {
    /// Log entries, or a heartbeat.
    Append = 1,
    /// A candidate's vote request.
    Vote = 2,
    /// A pre-vote request: the sender asks whether it would get a vote if it campaigned.
    PreVote = 3,
    /// A leader's request to the receiver to become leader.
    Transfer = 4,
    /// A follower's request to the leader for a read index: a confirmed log index that a linearizable read must wait
    /// for. The leader's shard (`shard`) answers it, not its Raft group.
    ReadIndex = 5,
}

impl Kind {
    /// The number used on the wire.
    pub fn number(self) -> u32 {
        self as u32
    }

    /// Decodes the number used on the wire. `None` if this release does not know it.
    pub fn from_number(number: u32) -> Option<Kind> {
        let all = [Kind::Append, Kind::Vote, Kind::PreVote, Kind::Transfer, Kind::ReadIndex];
        all.into_iter().find(|kind| kind.number() == number)
    }
}

/// A frame to another replica of the group.
#[derive(Clone, Debug)]
pub struct Outgoing {
    /// The shard whose Raft group both replicas belong to.
    pub group: ShardId,
    /// The sending replica.
    pub from: ReplicaId,
    /// The receiving replica. A node that does not host it refuses the frame.
    pub to: ReplicaId,
    /// Type of the message.
    pub kind: Kind,
    /// The message as protobuf. `kind` determines its type.
    pub payload: Bytes,
}

/// Why a frame got no response.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TransportError {
    /// There is no connection, and an immediate retry would not help.
    #[error("unreachable: {0}")]
    Unreachable(String),
    /// The receiving node refused the frame: wrong cluster, unknown replica, or the replica has stopped.
    #[error("refused: {0}")]
    Refused(String),
    /// The connection closed before the response arrived. A new connection may already exist.
    #[error("the connection closed before the response arrived")]
    Closed,
}

/// Carries frames and snapshots between nodes.
pub trait Transport: Send + Sync + 'static {
    /// Queues a frame and never blocks. Frames from this node to one replica arrive in the order sent, except
    /// while that replica starts. The returned channel delivers the response or an error. A sender that is dropped
    /// without a result counts as [`TransportError::Closed`].
    fn send(&self, to: NodeId, frame: Outgoing) -> oneshot::Receiver<Result<Bytes, TransportError>>;

    /// Sends a snapshot on a separate connection: first the header (the transport fills in its `cluster`), then each
    /// file as soon as `cut` has written it. Returns the result of
    /// [`Group::receive_snapshot`](super::Group::receive_snapshot) on the receiving node. Dropping the future aborts
    /// the transfer. The implementation must return an error if the transfer makes no progress for a while, because the
    /// caller sets no deadline.
    fn send_snapshot(
        &self,
        to: NodeId,
        header: SnapshotHeader,
        cut: Box<dyn Cut>,
    ) -> BoxFuture<'static, Result<Vote, TransportError>>;
}
