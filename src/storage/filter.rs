//! The compaction filter. It decides which entries of family `Data` compaction drops.
//!
//! A [`Trimmer`] gets the entries of one compaction pass in key order, and the versions of a key newest first. It keeps
//! all versions above the range's horizon. For other entries, these rules apply:
//!
//! - A version is dropped if the same pass has already seen a newer version of its key at or below the horizon. The
//!   newer version is also in a table file, so no crash can lose it after the older one was dropped.
//! - A deletion or an expired value that is the key's newest version at or below the horizon is dropped only if the
//!   pass covers all files. Otherwise an older version in another file would become visible again. Memtables hold no
//!   older version, because the versions of a key are written in ascending order of time.
//! - The outcome of a request is dropped if the request was issued before the range's time limit for outcomes. The
//!   state machine refuses a repeat of such an old request anyway.
//!
//! The first two rules need all versions of a key in one pass. So the engine never divides a compaction into
//! subcompactions.
//!
//! The filter also gets entries that a range deletion covers, and treats them as if they still existed. That is safe: a
//! version written into the range after the deletion is either newer than all deleted entries, or comes from a later
//! snapshot of the same shard. Such a snapshot also contains all newer versions of the key, even those that were
//! deleted here, because the timestamps of a shard only grow.
//!
//! Entries that cannot be decoded are kept: detecting corruption is not the task of compaction.

use std::ffi::CStr;
use std::sync::Arc;

use rocksdb::CompactionDecision;
use rocksdb::compaction_filter::CompactionFilter;
use rocksdb::compaction_filter_factory::{CompactionFilterContext, CompactionFilterFactory};
use trivet_base::keyspace::{side, version};
use trivet_base::types::TableId;

use super::horizons::{Horizons, Trimmable};
use super::mvcc;

/// Whether compaction keeps or drops an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TrimDecision {
    Keep,
    Drop,
}

/// Decides which entries one compaction pass drops.
pub(super) struct Trimmer {
    trimmable: Trimmable,
    /// Whether the pass covers all files.
    whole: bool,
    /// The last key for which a version at or below the horizon was seen. All its older versions are dropped.
    settled: Vec<u8>,
    any_settled: bool,
}

impl Trimmer {
    pub(super) fn new(trimmable: Trimmable, whole: bool) -> Trimmer {
        Trimmer { trimmable, whole, settled: Vec::new(), any_settled: false }
    }

    pub(super) fn judge(&mut self, key: &[u8], value: &[u8]) -> TrimDecision {
        match self.drops(key, value) {
            Some(true) => TrimDecision::Drop,
            _ => TrimDecision::Keep,
        }
    }

    /// Whether to drop the entry. `None`, which keeps the entry, if it cannot be decoded, has no horizon or is newer
    /// than its horizon.
    fn drops(&mut self, key: &[u8], value: &[u8]) -> Option<bool> {
        let table = u32::from_be_bytes(*key.first_chunk::<4>()?);
        if table >= TableId::RESERVED {
            if table != side::OUTCOMES {
                return None;
            }
            let (anchor, request) = side::outcome_split(key)?;
            let horizon = self.trimmable.horizon(anchor)?;
            return Some(request.issued_ms < horizon.outcomes_before_ms);
        }

        let (encoded, timestamp) = version::split(key)?;
        let horizon = self.trimmable.horizon(encoded)?;
        if timestamp > horizon.history {
            return None;
        }
        if self.any_settled && self.settled == encoded {
            return Some(true);
        }

        // This is the key's newest version at or below the horizon.
        self.any_settled = true;
        self.settled.clear();
        self.settled.extend_from_slice(encoded);
        Some(self.whole && !mvcc::lives_at(value, horizon.expired_at())?)
    }
}

/// Creates one filter per compaction, with the horizons in effect when the compaction starts.
pub(super) struct TrimFilterFactory {
    horizons: Arc<Horizons>,
}

impl TrimFilterFactory {
    pub(super) fn new(horizons: Arc<Horizons>) -> TrimFilterFactory {
        TrimFilterFactory { horizons }
    }
}

impl CompactionFilterFactory for TrimFilterFactory {
    type Filter = TrimFilter;

    fn create(&mut self, context: CompactionFilterContext) -> TrimFilter {
        TrimFilter(Trimmer::new(self.horizons.trimmable(), context.is_full_compaction))
    }

    fn name(&self) -> &CStr {
        c"trivet.trimmer"
    }
}

/// Adapts [`Trimmer`] to RocksDB's filter interface.
pub(super) struct TrimFilter(Trimmer);

impl CompactionFilter for TrimFilter {
    fn filter(&mut self, _level: u32, key: &[u8], value: &[u8]) -> CompactionDecision {
        match self.0.judge(key, value) {
            TrimDecision::Keep => CompactionDecision::Keep,
            TrimDecision::Drop => CompactionDecision::Remove,
        }
    }

    fn name(&self) -> &CStr {
        c"trivet.trimmer"
    }
}
