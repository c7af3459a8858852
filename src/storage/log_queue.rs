//! The queue of the log writer: one FIFO for the operations of all groups.

use std::collections::{HashMap, HashSet, VecDeque};
use std::sync::Arc;

use bytes::Bytes;
use trivet_base::types::ShardId;

use super::Result;
use super::written::Written;

/// Size at which a batch is full, in bytes. Larger batches would save some syncs, but the remaining syncs would take so
/// much longer that the total cost rises.
pub(super) const BATCH_BYTES_MAX: usize = 4 << 20;

/// An operation on one group's log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LogChange {
    /// Adds entries with their indexes, ascending and without gaps. Completes when the entries are durable.
    Append(Vec<(u64, Bytes)>),
    /// Stores the group's vote. Completes when the vote is durable.
    Vote(Bytes),
    /// Drops the entries from this index on. Completes when the truncation is written. A crash may undo the truncation,
    /// but never mixes old and new entries.
    Truncate {
        /// First index dropped.
        from: u64,
    },
    /// Drops the entries up to this index and stores the state to continue from. Completes when the purge is written.
    Purge {
        /// Last index dropped.
        upto: u64,
        /// Opaque state from which the group continues.
        state: Bytes,
    },
    /// Changes nothing. Completes when everything submitted before it is durable.
    Barrier,
}

impl LogChange {
    pub(super) fn bytes(&self) -> usize {
        const FRAME: usize = 32;
        FRAME
            + match self {
                LogChange::Append(entries) => entries.iter().map(|(_, entry)| FRAME + entry.len()).sum(),
                LogChange::Vote(bytes) | LogChange::Purge { state: bytes, .. } => bytes.len(),
                LogChange::Truncate { .. } | LogChange::Barrier => 0,
            }
    }

    pub(super) fn needs_sync(&self) -> bool {
        matches!(self, LogChange::Append(_) | LogChange::Vote(_) | LogChange::Barrier)
    }

    /// Whether a batch with this operation must be written without waiting for other groups. Votes and barriers are
    /// rare, and a caller waits for each of them.
    pub(super) fn is_urgent(&self) -> bool {
        matches!(self, LogChange::Vote(_) | LogChange::Barrier)
    }
}

/// Called once with the result of an operation. It runs on the log writer's thread, so it must not block.
pub type Done = Box<dyn FnOnce(Result<()>) + Send>;

/// One operation on one group's log.
pub struct LogOp {
    /// The shard or carrier whose log changes.
    pub group: ShardId,
    /// The change, which also decides when the operation is complete.
    pub change: LogChange,
    /// Receives the result. `None` if no caller waits for it.
    pub done: Option<Done>,
}

/// An operation in the queue, with what the writer publishes once the operation is written.
pub(super) struct QueuedOp {
    pub(super) op: LogOp,
    pub(super) written: Arc<Written>,
    pub(super) generation: u64,
    /// Last index of the group's log once this operation is written.
    pub(super) reaches: u64,
    pub(super) bytes: usize,
}

/// The queue, protected by the log writer's lock.
#[derive(Default)]
pub(super) struct LogQueue {
    pub(super) ops: VecDeque<QueuedOp>,
    pub(super) groups: HashMap<ShardId, Arc<Written>>,
    /// Whether the thread sleeps and must be woken.
    pub(super) asleep: bool,
    /// Groups whose operations the thread waits for, up to a short timeout.
    pub(super) awaited: HashSet<ShardId>,
    pub(super) stopping: bool,
    /// Whether the writer rejects all further operations.
    pub(super) closed: bool,
}

impl LogQueue {
    /// Takes everything queued, up to [`BATCH_BYTES_MAX`].
    pub(super) fn take_batch(&mut self) -> Vec<QueuedOp> {
        let mut bytes = 0;
        let mut count = 0;
        while count < self.ops.len() && bytes < BATCH_BYTES_MAX {
            bytes += self.ops[count].bytes;
            count += 1;
        }
        self.ops.drain(..count).collect()
    }
}
