//! One replicated log per shard.
//!
//! A [`Group`] is one replica of one Raft group. It appends proposals, which are opaque bytes, to a log that a quorum
//! has on disk. Every replica of the group applies this log to its own state machine ([`Machine`]), in the same order.
//! openraft implements the protocol, and no code outside this module uses openraft. The adapters `log`, `apply` and
//! `network` implement openraft's interfaces, and `types` gives openraft's generic types plain names.
//!
//! Path of a proposal
//! 1. [`Group::propose`] passes the proposal to openraft's core.
//! 2. The core appends it to the log (`log`). The log encodes the entry once, caches it, and queues it at the node's
//!    log writer.
//! 3. `network` sends the entry to each follower, over the node's [`Transport`]. Followers that a busy group does not
//!    need for its majority get it a little later, with further entries.
//! 4. The follower receives entries in the order sent, through [`Group::receive`].
//! 5. Once a quorum has the entry on disk, it is committed and applied (`apply`). All entries that are ready are
//!    applied in one call of the state machine, and so in one storage batch.
//! 6. Only then does the proposer get its response.
//!
//! Guarantees, and the rules that keep them
//! - All log changes of a group (votes, appends, truncations and purges) go through one queue. They complete in
//!   openraft's order, and none of them is lost or reports a failure, because a failed write ends the process.
//! - After a crash, the applied state is never ahead of the log. An entry is applied only after this node has written
//!   it to the write-ahead log that log and state share (`log::LogStore::written`). A snapshot is installed only after
//!   all log changes that were queued before it are durable.
//! - A leader that restarts must win an election like any other replica, because it may have lost entries that its
//!   followers committed.
//! - Only [`ProposeError::NotLeader`] means that a proposal certainly has no effect.
//! - Linearizable reads confirm the leadership with a quorum each time (`confirm`). There are no read leases, so there
//!   is no assumption about clocks.
//! - The commit position is not stored. A restarted replica learns it from its leader.
//! - A replica id is never reused. A replica refuses to start on another replica's log.
//!
//! Snapshots: openraft "builds" a snapshot before it trims a log. Here, that copies no data. It only makes the applied
//! state durable, so that the log before it may be trimmed. The data is read when a follower needs it. All of it is
//! read from one storage snapshot, so that the log position matches the content. The files are sent one by one, on a
//! separate connection.
//!
//! Background tasks: `keeper` trims the log when it has grown. `pulse` sends a leader's heartbeats.
//!
//! A group is created in one of two ways. The first members of a new shard bootstrap an empty group ([`Group::found`]).
//! When a shard is split, the new shard's group starts with members and a state ([`InitialState`]).
//!
//! A group that has lost its quorum for good can continue from one of its replicas. While this replica is stopped, it
//! is made the only member ([`StoppedReplica`]).
//!
//! Out of scope: the meaning of proposals (`shard`), the placement of replicas (`catalog`, `control`), and the
//! connections between nodes (`peers`).

mod apply;
mod cache;
mod codec;
mod commit_delay;
mod confirm;
mod error;
mod first_entry;
mod follower_needs;
#[doc(hidden)]
pub mod fuzz;
mod group;
mod initial_state;
mod keeper;
mod log;
mod machine;
mod members;
pub mod metrics;
mod network;
mod options;
mod promises;
mod pulse;
mod receive;
mod recovery;
mod runtime;
mod staged;
mod status;
mod transport;
mod types;

#[cfg(test)]
mod tests;
#[doc(hidden)]
pub use recovery::testing;

pub use error::{ChangeError, GroupError, LeaderHint, ProposeError, ReadError, SnapshotError, TransferError};
pub use first_entry::write_first_entry;
pub use group::Group;
pub use initial_state::InitialState;
pub use machine::{Cut, Cutter, Entry, Machine};
pub use options::{LogBounds, Options, Timers};
pub use receive::carries_entries;
pub use recovery::{Position, StoppedReplica};
pub use staged::Staged;
pub use status::{GroupRole, Status};
pub use transport::{Kind, Outgoing, Transport, TransportError};
