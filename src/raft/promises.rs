//! The vote and the commit index that a replica may have sent to others. [`confirm`](super::confirm) reads both without
//! waiting for openraft's core.
//!
//! Each value changes here *before* another replica or a client can learn of the change. The log reports a vote before
//! it writes the vote, and a commit index before the state machine applies it. The network reports a commit index before
//! it sends it.

use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use trivet_base::runtime::planted::{self, Bug};

use super::types::{LogId, Vote};

/// The vote and the commit index of one replica.
#[derive(Debug, Default)]
pub struct Promises {
    /// The newest vote. `None` if the replica has never voted, or has stopped.
    vote: Mutex<Option<Vote>>,
    committed: AtomicU64,
    revision: AtomicU64,
}

impl Promises {
    /// The promises of a replica that starts with this stored vote.
    pub fn new(vote: Option<Vote>) -> Promises {
        Promises { vote: Mutex::new(vote), ..Promises::default() }
    }

    /// Records a vote that is about to be written. `None` means that the replica has stopped.
    pub fn note_vote(&self, vote: Option<Vote>) {
        *self.vote.lock() = vote;
        self.revise();
    }

    /// The replica's newest vote.
    pub fn vote(&self) -> Option<Vote> {
        *self.vote.lock()
    }

    /// Whether this is the replica's newest vote. If so, it has voted for no later leader.
    pub fn has_vote(&self, vote: &Vote) -> bool {
        self.vote.lock().as_ref() == Some(vote) || planted::is(Bug::VoteIgnored)
    }

    /// Records a commit index that is about to be applied or sent.
    pub fn note_committed(&self, committed: Option<LogId>) {
        self.committed.fetch_max(committed.map_or(0, |id| id.index), Ordering::SeqCst);
    }

    /// The highest commit index that this replica has applied or sent since it started.
    pub fn committed(&self) -> u64 {
        self.committed.load(Ordering::SeqCst)
    }

    /// Records that the vote or the members change, or that the replica gives up its leadership.
    pub fn revise(&self) {
        self.revision.fetch_add(1, Ordering::SeqCst);
    }

    /// The number of calls of [`Promises::revise`].
    pub fn revision(&self) -> u64 {
        self.revision.load(Ordering::SeqCst)
    }
}
