//! Sends messages to the other nodes, and knows their addresses.
//!
//! - `connections`: the other nodes, with one connection to each. `frames` sends the messages of all Raft groups on it.
//! - `responses`: collects the responses to a peer's frames into flushes.
//! - `snapshots`: transfers of snapshots, on connections of their own, so that they delay no heartbeat.
//! - [`ask`]: infrequent requests, as unary calls; `calls` sends them.
//! - `addresses`: the addresses at which a node can be reached.
//!
//! A connection to a peer carries one gRPC stream. Requests are sent in batches: everything that has queued up goes
//! into one flush. Responses return on the same stream and are matched by correlation numbers. The other node sends its
//! own requests over its own connection.
//!
//! Order: the frames of one connection arrive in the order in which they were sent, and are passed to their groups in
//! that order. When a connection breaks, all requests in flight fail at once, and so do those made while it is down, so
//! that Raft backs off. A broken connection is also a [`Sign`] that the process of the peer may have ended.
//!
//! Every message names its cluster, and the node or replica that it is meant for. A node refuses messages that are not
//! meant for it. No frame or snapshot goes to a build that does not know the feature level in [`Peers::mark`].
//!
//! Out of scope: the receiving side, which needs the replicas of the node (`node::peer_service`).

mod addresses;
pub mod ask;
mod calls;
mod connections;
#[cfg(test)]
pub(crate) mod fake;
mod frames;
pub mod metrics;
mod responses;
mod snapshots;

pub use calls::To;
pub use connections::{MESSAGE_BYTES_MAX, PeerTransport, Peers, STEP_FRAME, Sign, endpoint};
pub(crate) use responses::PendingResponses;
pub use snapshots::{SNAPSHOT_BYTES_PER_SECOND, receive_header, stage};
