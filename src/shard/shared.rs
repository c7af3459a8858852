//! The state that a replica's state machine shares with the replica's readers.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use arc_swap::ArcSwap;
use parking_lot::Mutex;
use tokio::sync::watch;
use trivet_base::catalog::SeenRequests;
use trivet_base::runtime::Instant;
use trivet_base::types::{Epoch, Timestamp};
use trivet_storage::Reader;
use trivet_storage::budget::{self, Budgeted};

use crate::changes::replaced::ReplacedVersions;
use crate::changes::tail::Tail;
use crate::owners::refusals::MissingPermits;
use crate::state::State;

/// A log position at which a checksum of the content is to be computed, with the state at that position.
pub struct ChecksumMark {
    /// Name chosen by the leader that requested the checksum.
    pub name: u64,
    /// Index of the last log entry that the checksum covers.
    pub index: u64,
    /// A storage snapshot, taken at this entry or soon after it. Versions written after the entry are recognized by
    /// their timestamps.
    pub reader: Arc<dyn Reader>,
    /// The applied state at this entry.
    pub state: State,
    /// When the mark was set. Old marks are dropped, because they keep compaction from trimming.
    pub noted: Instant,
}

/// The requests that were dated ahead of the shard's time when a replica applied them. Only memory has this summary.
#[derive(Debug, Default)]
pub struct ClientsAhead {
    /// The requests, by client.
    pub seen: SeenRequests,
    /// The term as the leader, and the epoch, for which `seen` also covers the requests that the replica has not applied
    /// itself. These come with a start, a snapshot, a split or a merge.
    pub complete_for: Option<(u64, Epoch)>,
}

/// State that a replica shares with its readers. The state machine updates it.
pub struct SharedState {
    /// The applied state. The state machine replaces it after each storage batch.
    pub state: ArcSwap<State>,
    /// The newest timestamp applied; readers that need a version wait for it here.
    pub applied: watch::Sender<Timestamp>,
    /// The newest checksum marks.
    pub marks: Mutex<Vec<Arc<ChecksumMark>>>,
    /// Number of checksum marks set so far. Receivers are notified of each new mark.
    pub marked: watch::Sender<u64>,
    /// Recent changes, for consumers that follow the shard. Locked while the applied state is replaced.
    pub tail: Budgeted<Tail>,
    /// Finds the versions that the changes in the tail have replaced.
    pub replaced: ReplacedVersions,
    /// The request ids that the shard had seen when this replica last applied a fence.
    pub before_fence: Mutex<SeenRequests>,
    /// The clients whose clocks are ahead.
    pub clients_ahead: Mutex<ClientsAhead>,
    /// The permits that foreign writes have lacked.
    pub missing_permits: MissingPermits,
    /// The index of an applied entry that has found only new keys, until a proposal names it (`applying::new_keys`).
    pub new_keys_at: AtomicU64,
    /// Whether the replica was stopped, or the guest has left its carrier. Set before the data may change or disappear.
    ended: AtomicBool,
    /// Whether the replica is known to differ from the majority.
    pub damaged: AtomicBool,
}

impl SharedState {
    /// Creates the shared state of a replica from its applied state.
    pub fn new(state: State) -> SharedState {
        SharedState {
            applied: watch::Sender::new(state.last_timestamp),
            state: ArcSwap::from_pointee(state),
            marks: Mutex::new(Vec::new()),
            marked: watch::Sender::new(0),
            tail: Budgeted::new(&budget::CHANGES, Tail::default()),
            replaced: ReplacedVersions::default(),
            before_fence: Mutex::default(),
            clients_ahead: Mutex::default(),
            missing_permits: MissingPermits::default(),
            new_keys_at: AtomicU64::new(0),
            ended: AtomicBool::new(false),
            damaged: AtomicBool::new(false),
        }
    }

    /// Makes all reads fail from now on, and wakes the readers that wait for changes or checksums.
    pub fn end(&self) {
        self.ended.store(true, Ordering::SeqCst);
        self.applied.send_modify(|_| {});
        self.marked.send_modify(|_| {});
    }

    /// Whether [`SharedState::end`] was called. Readers check this after reading.
    pub fn has_ended(&self) -> bool {
        self.ended.load(Ordering::SeqCst)
    }
}
