//! Remembers which permits the refused writes have lacked.
//!
//! Only the state machine knows the owners of a patched or replaced value. It notes them here, and the repeat of the
//! write requests their permits. No guarantee rests on this memory: without it, the write is refused once more.

use std::collections::{BTreeSet, HashMap};

use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::{Notify, watch};
use trivet_base::types::Slot;

/// Maximum number of remembered owners. No repeat takes them from a follower, so it forgets all of them at this number.
const REMEMBERED_MAX: usize = 8_192;

/// The permits that the writes of one replica lack.
#[derive(Default)]
pub struct MissingPermits {
    refused: Mutex<RefusedWrites>,
    /// The owners for which a repeated write waits. The number of slots bounds them.
    requested: Mutex<BTreeSet<Slot>>,
    has_requests: Notify,
    /// The owners whose home was down at their last request. The number of slots bounds them.
    with_home_down: watch::Sender<BTreeSet<Slot>>,
}

#[derive(Default)]
struct RefusedWrites {
    /// By the checksum of one key of each write. The key itself would keep its whole log entry in memory.
    owners: HashMap<u32, Vec<Slot>>,
    count: usize,
}

impl MissingPermits {
    /// Notes that a write to this key was refused for these owners.
    pub(super) fn note(&self, key: &[u8], owners: Vec<Slot>) {
        let mut refused = self.refused.lock();
        if refused.count + owners.len() > REMEMBERED_MAX {
            *refused = RefusedWrites::default();
        }

        refused.count += owners.len();
        refused.owners.entry(crc32fast::hash(key)).or_default().extend(owners);
    }

    /// Whether a write to one of these keys was refused, and has not been repeated.
    pub(super) fn has_refused<'a>(&self, mut keys: impl Iterator<Item = &'a Bytes>) -> bool {
        let refused = self.refused.lock();
        keys.any(|key| refused.owners.contains_key(&crc32fast::hash(key)))
    }

    /// Removes and returns the owners for which writes to these keys were refused.
    pub(super) fn take<'a>(&self, keys: impl Iterator<Item = &'a Bytes>) -> Vec<Slot> {
        let mut refused = self.refused.lock();
        if refused.count == 0 {
            return Vec::new();
        }

        let owners: Vec<Slot> = keys.filter_map(|key| refused.owners.remove(&crc32fast::hash(key))).flatten().collect();
        refused.count -= owners.len();
        owners
    }

    /// Asks the node for permits.
    pub(super) fn request(&self, owners: &[Slot]) {
        self.requested.lock().extend(owners);
        self.has_requests.notify_one();
    }

    /// Waits for requests, and takes them.
    pub(super) async fn next_requests(&self) -> BTreeSet<Slot> {
        self.has_requests.notified().await;
        std::mem::take(&mut *self.requested.lock())
    }

    /// Records which of the requested owners have a home that is down.
    pub(super) fn note_homes_down(&self, requested: &BTreeSet<Slot>, down: Vec<Slot>) {
        self.with_home_down.send_modify(|known| {
            known.retain(|owner| !requested.contains(owner));
            known.extend(down);
        });
    }

    /// Ends when the node answers a later request, and the home of one of these owners is down.
    pub(super) fn until_home_is_down<'a>(&self, owners: &'a [Slot]) -> impl Future<Output = ()> + use<'a> {
        let mut reports = self.with_home_down.subscribe();
        async move {
            while reports.changed().await.is_ok() {
                if owners.iter().any(|owner| reports.borrow().contains(owner)) {
                    return;
                }
            }
        }
    }
}
