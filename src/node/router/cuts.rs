//! What a node of a mirror knows about the cut.
//!
//! The node keeps the newest cut that it has read (`confirming`). It also keeps the times of the earlier ones, which
//! give a source age to answers that do not contain the newest cut. A change of the role discards all of that.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::watch;
use trivet_base::runtime::Instant;
use trivet_base::types::{LinkId, MirrorCut, MirrorRow, TableId, Timestamp};

/// Number of cuts whose times a node remembers: those of about ten minutes.
const TIMES_MAX: usize = 1_200;

/// The newest cut that a node knows.
#[derive(Clone, Default)]
pub(super) struct KnownCut {
    /// The [`MirrorRow::link`] of the role for which the cut was read.
    pub link: LinkId,
    /// `None` before the first cut.
    pub cut: Option<Arc<MirrorCut>>,
    /// At this time, the cluster still had that role and no newer cut.
    pub confirmed: Option<Instant>,
}

impl KnownCut {
    /// The local version of the cut.
    pub fn version(&self) -> Option<Timestamp> {
        self.cut.as_ref().map(|cut| cut.local)
    }
}

/// What a node must remember of a cut to compute the source age of an answer that contains it.
pub(super) struct CutTimes {
    /// When this node learned of the cut. All feeds of the cut were acknowledged before.
    pub learned: Instant,
    pub local: Timestamp,
    requested_ms: u64,
    fed_until_ms: BTreeMap<TableId, Option<u64>>,
}

impl CutTimes {
    /// The time up to which these tables have the writes of the primary, and the changes of its links' sources.
    fn complete_until_ms(&self, tables: &[TableId]) -> Option<u64> {
        let mut fed = tables.iter().filter_map(|table| self.fed_until_ms.get(table));
        fed.try_fold(self.requested_ms, |until_ms, &fed_ms| Some(until_ms.min(fed_ms?)))
    }
}

/// The cuts that a node knows.
#[derive(Default)]
pub(super) struct KnownCuts {
    /// Notifies only of another cut or role, not of each confirmation.
    newest: watch::Sender<KnownCut>,
    /// The recent cuts of the same role, oldest first.
    times: Mutex<VecDeque<CutTimes>>,
    /// Locked during a confirmation.
    pub confirming: tokio::sync::Mutex<()>,
}

impl KnownCuts {
    /// The newest cut that is known for this role.
    pub fn newest_for(&self, row: &MirrorRow) -> Option<KnownCut> {
        Some(self.newest.borrow().clone()).filter(|known| known.link == row.link)
    }

    /// The time from which the source age of these tables counts, by the newest cut that an answer contains.
    pub fn complete_until_ms(&self, tables: &[TableId], is_contained: impl Fn(&CutTimes) -> bool) -> Option<u64> {
        self.times.lock().iter().rfind(|times| is_contained(times))?.complete_until_ms(tables)
    }

    /// Waits for another cut or role.
    pub async fn changed(&self, seen: &KnownCut) {
        // The wait cannot fail, because `self` owns the sender.
        let _ = self.newest.subscribe().wait_for(|now| now.link != seen.link || now.version() > seen.version()).await;
    }

    /// Adds the result of a read, and returns all that is known then. Within a role, the cut never goes back.
    pub fn learn(&self, mut read: KnownCut, now: Instant) -> KnownCut {
        self.newest.send_if_modified(|known| {
            let mut times = self.times.lock();
            if known.link == read.link {
                read.confirmed = read.confirmed.max(known.confirmed);
                if read.version() < known.version() {
                    read.cut.clone_from(&known.cut);
                }
            } else {
                times.clear();
            }

            let is_new = known.link != read.link || known.version() != read.version();
            if let Some(cut) = read.cut.as_ref().filter(|_| is_new) {
                if times.len() == TIMES_MAX {
                    times.pop_front();
                }
                times.push_back(CutTimes {
                    learned: now,
                    local: cut.local,
                    requested_ms: cut.requested_ms,
                    fed_until_ms: cut.fed_until_ms.clone(),
                });
            }

            known.clone_from(&read);
            is_new
        });
        read
    }
}
