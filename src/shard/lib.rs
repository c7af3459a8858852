//! One shard, as a replicated key-value state machine.
//!
//! A shard owns one contiguous range of encoded keys. A command is an atomic batch of conditions and operations. Every
//! effect is a new version. The outcome of a request id is stored in the same batch as the request's effect, so a
//! repeated request gets the first outcome and has no second effect.
//!
//! The path of a write: [`Shard::write`] queues the command. The leader puts a timestamp on the queued commands and
//! proposes them as one log entry (`proposing`). When the entry is committed, every replica evaluates its commands in
//! order, and writes versions, outcomes and the applied log position as one storage batch (`applying`). Then the
//! outcomes return to the callers.
//!
//! The path of a read (`reads`): any replica can serve a read, but only with data as fresh as the read requires. The
//! applied state or the replica's last proof of age may show that the data is fresh enough. Otherwise the read waits at
//! the gate, where one confirmation of the leadership serves all waiting reads. Then the replica reads the versions,
//! from the block cache if possible, otherwise from the disk.
//!
//! Each further folder has one feature:
//! - `transactions` applies batches over several shards, and keeps their locks.
//! - `changes` returns the changes after a position to consumers, and trims the history.
//! - `views` applies the commands of view maintenance.
//! - `attached` writes the rows of local views with the writes of their sources.
//! - `owners` refuses foreign writes without a permit, and keeps the notices that local views need.
//! - `feeds` applies the claims and feeds of links, and keeps their positions.
//! - `resizing` splits and merges shards by entries of their own logs, and measures their load.
//! - `carrier` lets many shards share one log.
//! - `replicas` starts, finds, copies, checks and recovers the replicas of a node.
//!
//! All folders build on three files. `handle` defines [`Shard`], to which each feature adds its methods. `state` has
//! the applied state, with the `pauses` between writes, and `shared` passes it from the state machine to the readers.
//!
//! Invariants
//! - Timestamps within a shard only grow: a command gets the timestamp `max(stamped, last + 1)`. Only the locks of
//!   a transaction become versions at an earlier timestamp.
//! - The evaluation of a command is deterministic: it depends only on the log and on the state that the log has
//!   produced. It uses neither clocks nor the order of a hash map. It ignores versions that compaction may drop,
//!   because only some replicas still have them.
//! - A command that the state machine refuses (`WRONG_EPOCH`, `REQUEST_EXPIRED`) has no effect and writes no version.
//! - The applied log position is stored in the same batch as the effects. So after a crash, the stored state is that of
//!   exactly one log position.
//!
//! Out of scope: which shards exist and where (`base::catalog`, `control`), how a request finds its shard
//! (`node::router`), and how entries are replicated (`raft`).

mod applying;
mod attached;
mod carrier;
mod changes;
mod faults;
mod feeds;
#[doc(hidden)]
pub mod fuzz;
mod handle;
pub mod metrics;
mod owners;
mod pauses;
mod proposing;
mod reads;
mod replicas;
mod resizing;
mod shared;
mod state;
#[cfg(test)]
mod tests;
pub mod transactions;
mod views;

pub use applying::fence::name_changes;
pub use attached::{AttachedEffects, AttachedView, Attachment, attach_effects};
pub use carrier::Departure;
pub use changes::marks::{DeliveryMarks, MarkCommand};
pub use changes::page::{ALL_STORED_VERSIONS, FollowRequest, ShardChanges};
pub use feeds::{FeedCommand, Feeds};
pub use handle::{Served, Shard, SourceProof};
pub use owners::state::{LocalViews, NOTICES_MAX, Notice, OwnerCommand, Ownership};
pub use proposing::command::{Command, WriteSettings};
pub use proposing::proposal::{Abandon, Absorb, ChildReplica, Exchange, Leaver, Seal, Split};
pub use reads::{PageRequest, ShardPage, ShardSnapshots};
pub use replicas::checksum::{Checksum, PieceBounds, PieceSum};
pub use replicas::owners::{other_owner, unowned};
pub use replicas::record::Record;
pub use replicas::registry::Registry;
pub use replicas::snapshot::Summary;
pub use replicas::start::ShardOptions;
pub use replicas::survivor::Survivor;
#[doc(hidden)]
pub use replicas::survivor::testing;
pub use resizing::load::Load;
pub use resizing::merging::survivors;
pub use resizing::sample::{KeySample, SAMPLE_MAX};
pub use resizing::splitting::{CreatedReplica, EVENTS_MAX, Home, ReplicaEvent};
pub use state::{REQUEST_RETENTION_MS, State, request_expired, requests_from};
pub use views::{GapSlots, Repair, Reset, RoundAction, RoundCommand, RoundState, ViewCommand, ViewUpdate, decode_cut};
