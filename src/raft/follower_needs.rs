//! Tracks how urgently the followers of a group need entries and the commit index.
//!
//! The streams to all followers share this state. Each uses it to decide what it may delay (`commit_delay`, `deferral`).

use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;
use tokio::sync::watch;
use trivet_base::runtime::Instant;

use super::types::LogId;

/// Deferred followers get a batch after this many entries.
pub const BATCH_ENTRIES_MAX: usize = 8;
/// The size at which a follower gets a batch to store or to apply, even if it has few entries.
///
/// A batch of this size is still in the leader's log cache, and does not keep the follower busy for long.
pub const BATCH_BYTES_MAX: usize = 256 << 10;

/// Says how soon the followers of a group need entries and the commit index.
#[derive(Debug, Default)]
pub struct FollowerNeeds {
    /// When a follower last asked for a read index.
    last_read: watch::Sender<Option<Instant>>,
    /// Whether the newest proposal is routine.
    is_routine: AtomicBool,
    batch: Mutex<DeferredBatch>,
    batch_due: watch::Sender<()>,
}

/// The next batch for the deferred followers: the entries that only the others have received.
#[derive(Debug, Default)]
struct DeferredBatch {
    last: Option<LogId>,
    entries: usize,
    bytes: usize,
}

impl FollowerNeeds {
    /// Records a follower's request for a read index.
    pub fn note_read(&self, now: Instant) {
        self.last_read.send_replace(Some(now));
        self.end_pauses();
    }

    /// Records a proposal.
    pub fn note_proposal(&self, is_routine: bool) {
        self.is_routine.store(is_routine, Ordering::Relaxed);
    }

    /// Records a request with this number of entries and bytes, which ends with the entry `last`.
    pub fn note_sent(&self, last: LogId, entries: usize, bytes: usize) {
        let mut batch = self.batch.lock();
        if Some(last) <= batch.last {
            return;
        }

        *batch = DeferredBatch { last: Some(last), entries: batch.entries + entries, bytes: batch.bytes + bytes };
        if batch.entries >= BATCH_ENTRIES_MAX || batch.bytes >= BATCH_BYTES_MAX {
            *batch = DeferredBatch { last: Some(last), ..DeferredBatch::default() };
            self.end_pauses();
        }
    }

    /// Sends the deferred followers the entries that they lack.
    pub fn end_pauses(&self) {
        self.batch_due.send_replace(());
    }

    /// Changes when the deferred followers should get their next batch.
    pub fn batch_due(&self) -> watch::Receiver<()> {
        self.batch_due.subscribe()
    }

    /// Changes when a follower asks for a read index.
    pub fn reads(&self) -> watch::Receiver<Option<Instant>> {
        self.last_read.subscribe()
    }

    /// When a follower last asked for a read index.
    pub fn last_read(&self) -> Option<Instant> {
        *self.last_read.borrow()
    }

    /// Whether no task of a follower waits for the newest proposal.
    pub fn is_routine(&self) -> bool {
        self.is_routine.load(Ordering::Relaxed)
    }
}
