//! The group cache: keeps the totals and the outermost members of groups in memory, so that most updates of an
//! aggregate read nothing from the storage.
//!
//! The cache holds copies of hidden rows, and answers a read exactly as the storage would. So a log entry writes the
//! same rows on every replica, whatever each has cached.
//!
//! - An update takes its groups out of the cache, and returns them with its changes. An update that fails returns none.
//! - A replica uses its groups only while the shard's epoch and last timestamp are those that its last update has left.
//!   Repairs, resets, splits, merges and snapshots change one of the two. The replica then begins a new *generation*,
//!   and the cache evicts the groups of the old one when it needs their space.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use parking_lot::Mutex;
use quick_cache::Weighter;
use quick_cache::unsync::Cache;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::transient;
use trivet_base::types::{Epoch, Result, Timestamp};
use trivet_projection::{Members, hidden_prefix};
use trivet_storage::budget::GROUPS;

use super::known_rows::{CachedGroup, MemberEnd};
use crate::state::State;

/// Larger groups are not cached. Each would evict many small ones.
const GROUP_BYTES_MAX: usize = 16 << 10;
/// Approximate overhead of a cache entry, in bytes.
const ENTRY_BYTES: usize = 224;

/// A generation, and the prefix of a group's hidden rows.
type GroupKey = (u64, Bytes);

static CACHE: LazyLock<Mutex<Cache<GroupKey, CachedGroup, BySize>>> =
    LazyLock::new(|| Mutex::new(Cache::with_weighter(GROUPS.limit() as u64, BySize)));
static NEXT_GENERATION: AtomicU64 = AtomicU64::new(0);

struct BySize;

impl Weighter<GroupKey, CachedGroup> for BySize {
    fn weight(&self, (_, prefix): &GroupKey, group: &CachedGroup) -> u64 {
        (ENTRY_BYTES + prefix.len() + group.bytes()) as u64
    }
}

/// The cached groups of one replica.
pub struct Groups {
    generation: u64,
    /// The shard's epoch and last timestamp after the last update.
    valid_at: Option<(Epoch, Timestamp)>,
}

impl Default for Groups {
    fn default() -> Groups {
        Groups { generation: NEXT_GENERATION.fetch_add(1, Ordering::Relaxed), valid_at: None }
    }
}

impl Groups {
    /// Stops using the groups that are cached now.
    pub fn invalidate(&mut self) {
        if !planted::is(Bug::StaleGroup) {
            *self = Groups::default();
        }
    }

    /// Prepares for an update at `timestamp`. `state` is the state before this update.
    pub(crate) fn advance(&mut self, state: &State, timestamp: Timestamp) {
        if self.valid_at != Some((state.epoch, state.last_timestamp)) {
            self.invalidate();
        }
        self.valid_at = Some((state.epoch, timestamp));
    }

    /// The rows for one update: from the cache if possible, otherwise from `stored`.
    pub(super) fn over<'a>(&self, stored: &'a dyn Members) -> CachedRows<'a> {
        CachedRows { generation: self.generation, stored, taken: RefCell::default() }
    }
}

/// The rows of a view as one update reads them.
pub(super) struct CachedRows<'a> {
    generation: u64,
    stored: &'a dyn Members,
    /// The groups whose totals the update has read, by the prefix of their hidden rows. Merged documents have no totals,
    /// so their large members stay out of the cache.
    taken: RefCell<BTreeMap<Bytes, CachedGroup>>,
}

impl CachedRows<'_> {
    /// Returns the groups to the cache, with the rows that the update writes.
    pub fn commit(self, changed: &BTreeMap<Bytes, Option<Bytes>>) {
        let mut taken = self.taken.into_inner();
        for (key, value) in changed {
            let Some(prefix) = hidden_prefix(key) else { continue };
            match taken.get_mut(prefix) {
                Some(group) => group.write(key, value.as_deref()),
                None => drop(CACHE.lock().remove(&(self.generation, key.slice_ref(prefix)))),
            }
        }

        for (prefix, mut group) in taken {
            group.trim();
            if group.bytes() <= GROUP_BYTES_MAX {
                let mut cache = CACHE.lock();
                cache.insert((self.generation, Bytes::copy_from_slice(&prefix)), group);
                GROUPS.set_used(cache.weight() as usize);
            }
        }
    }

    fn member(&self, prefix: &[u8], end: MemberEnd, after: Option<&[u8]>) -> Result<Option<(Bytes, Bytes)>> {
        let read = || match end {
            MemberEnd::First => self.stored.first(prefix, after),
            MemberEnd::Last => self.stored.last(prefix, after),
        };

        let mut taken = self.taken.borrow_mut();
        match hidden_prefix(prefix).and_then(|hidden| taken.get_mut(hidden)) {
            Some(group) => group.member(prefix, end, after, read),
            None => read(),
        }
    }
}

impl Members for CachedRows<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>> {
        let Some(prefix) = hidden_prefix(key) else { return self.stored.get(key) };
        let mut taken = self.taken.borrow_mut();
        let group = taken.entry(transient::copy(prefix)).or_insert_with_key(|prefix| {
            // An empty group stays behind, so that the cache remembers how often the entry is used.
            let mut cache = CACHE.lock();
            let cached = cache.get_mut(&(self.generation, prefix.clone()));
            cached.map(|mut group| std::mem::take(&mut *group)).unwrap_or_default()
        });
        group.totals(key, || self.stored.get(key))
    }

    fn first(&self, prefix: &[u8], beyond: Option<&[u8]>) -> Result<Option<(Bytes, Bytes)>> {
        self.member(prefix, MemberEnd::First, beyond)
    }

    fn last(&self, prefix: &[u8], before: Option<&[u8]>) -> Result<Option<(Bytes, Bytes)>> {
        self.member(prefix, MemberEnd::Last, before)
    }

    fn hold(&self, row: Bytes) -> Result<Bytes> {
        self.stored.hold(row)
    }

    fn note_gap(&self, tag: &[u8]) {
        self.stored.note_gap(tag);
    }
}
