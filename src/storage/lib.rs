//! The bytes on this node's disk.
//!
//! # Guarantees
//!
//! The store has three families of ordered keys, which share one write-ahead log. A [`Batch`] over any of them is
//! atomic. When [`Engine::sync`] succeeds, everything written before the call survives any crash. A crash can lose only
//! the newest writes: if a write survives, all earlier writes in all families survive too. So an effect in `Data` is
//! never found without the log entry in `Log` that was written before it.
//!
//! Reads never return damaged bytes: they fail with [`Error::Corruption`]. A store whose log lost durable records
//! refuses to open ([`Error::LogShrank`]).
//!
//! # Layout of keys
//!
//! ```text
//! Log    group ‖ index                                   -> entry               (log_keys)
//! Raft   'v' ‖ group  'c' ‖ group  'p' ‖ group           -> vote, commit, purge (log_keys)
//!        'r' ‖ shard                                     -> replica record
//!        'n' ‖ name                                      -> the node's own records
//! Data   encoded key ‖ !timestamp                        -> version             (mvcc)
//!        0xFFFFFFF0 ‖ encoded key ‖ request id           -> request outcome     (keyspace::side)
//!        0xFFFFFFF1 ‖ shard                              -> applied state
//!
//!        one shard in Data, as three ranges:
//!
//!        ├─ versions ──────┤        ├─ outcomes ───────┤        ├ applied ┤
//!        start          end         F0‖start      F0‖end        F1‖shard
//!        k1@9 k1@5 k2@7 …           k1‖c4‖1  k2‖c4‖2 …
//! ```
//!
//! # Path of a write and a read
//!
//! Raft submits the entry to the [`LogWriter`], one thread that serves all groups. The thread takes everything queued,
//! writes it as one batch, publishes the written index ([`Written`]), syncs once and completes the operations. As soon
//! as the entry is *written*, even if it is not durable yet, the state machine may apply it. The state machine looks up
//! current versions through [`prefetch`], and writes the effects as one batch without a sync of its own.
//!
//! A read of one key is one seek, and bloom filters skip the files without the key. The async thread first looks only
//! in memory and in the block cache ([`Tier::Cache`]). If these cannot answer, the key joins a batch for a thread that
//! may wait for the disk ([`misses`]).
//!
//! # Trimming and removal
//!
//! Each shard sets a horizon in [`Horizons`]: the time up to which its history may be trimmed. Compaction drops
//! replaced versions, deletions and outcomes older than the horizon (`filter`, `sweep`), but never anything that a read
//! at or after the horizon could see. [`Survey`] measures where a compaction is worthwhile. [`Engine::erase`] removes
//! all data of a replica that leaves the node, and [`Engine::reclaim`] frees the disk space that the removed data still
//! takes.
//!
//! # Out of scope
//!
//! This module knows nothing of Raft, protobuf or the meaning of a value. It keeps no second copy and repairs nothing:
//! a replica with damaged bytes is replaced from its peers. Two engines fulfil the contract: [`Rocks`] on disk, and
//! [`Memory`], the reference implementation for tests, which can simulate a crash.

pub mod budget;
pub mod changes;
mod delays;
mod device;
mod engine;
mod error;
mod filter;
mod horizons;
pub mod log_keys;
mod log_queue;
mod log_writer;
mod memory;
pub mod metrics;
pub mod misses;
pub mod mvcc;
mod pace;
pub mod pairs;
pub mod prefetch;
mod probes;
mod reader_limit;
mod rocks;
mod spill;
mod survey;
mod sweep;
mod written;

#[cfg(test)]
mod tests;

/// Name of the store's directory inside a node's data directory. All other files there (logs, a pid file) belong to the
/// operator.
pub const STORE: &str = "store";

pub use engine::{
    Batch, Cursor, Engine, Family, Lookup, Mutation, Ranges, Reader, Seeker, TableWriter, Tier, TierSeeker, joined,
};
pub use error::{Error, FatalHook, Result, abort_on_fatal};
pub use horizons::{Horizon, Horizons, Span, Spans};
pub use log_queue::{Done, LogChange, LogOp};
pub use log_writer::LogWriter;
pub use memory::Memory;
pub use rocks::{Options, Rocks};
pub use spill::Spill;
pub use survey::{ExpiringBytes, Survey};
pub use written::Written;

/// Free disk space below which proposals should be refused with `DISK_FULL`. It is enough for the log, a flush and a
/// running compaction to finish, so that the node can still serve reads and move replicas away.
pub const RESERVE_BYTES: u64 = 256 << 20;
/// Upper limit of the reserve on small devices: the size of the device divided by this number.
const RESERVE_PART: u64 = 8;

/// Whether RocksDB computes checksums with SSE 4.2 and PCLMULQDQ on x86-64, as the build of `cluster/rocksdb` does.
pub const NEEDS_CHECKSUM_INSTRUCTIONS: bool = cfg!(shared_rocksdb);
