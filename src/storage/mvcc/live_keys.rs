//! The index of live keys, by which scans skip the keys that were deleted or have expired.
//!
//! Dead keys stay among the live ones for the history window. A scan that has stepped over many of them lists the live
//! keys of its range in memory, as a [`Stretch`]. Writes keep the stretch current, and later scans seek from one listed
//! key to the next. Rows always come from the store. The index may drop any stretch, which costs one slow scan.
//!
//! Guarantee: a scan that begins after a write has returned finds that write.
//! - The engine first changes the store, and then reports the change to the index.
//! - A scan first claims a range, and then creates the cursor with which it reads the keys. So the cursor sees a write,
//!   or the claim collects it.
//! - The newest version of a key decides, so the order of these reports does not matter.
//! - Any other change drops the stretches and claims that it may concern: an install, or the removal of a range or of a
//!   key's newest version. Compaction needs no report, because it makes no row visible.

use std::collections::BTreeMap;
use std::ops::Bound::{Excluded, Included, Unbounded};

use bytes::Bytes;
use trivet_base::keyspace::version;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::TableId;

use super::lifetime;
use super::stretch::{KeptDeaths, Lifetime, NewestVersion, ScanPosition, ScanScope, SkippedKeys, Stretch};
use crate::budget::{Budgeted, Evict, LIVE_KEYS, Share};
use crate::metrics::ScanMetrics;
use crate::{Batch, Family, Mutation};

/// When the index learns and forgets.
#[derive(Clone, Copy)]
pub(crate) struct IndexThresholds {
    /// A page is indexed if its dead keys have more entries than this, plus `dead_entries_per_row` for each row.
    pub dead_entries: u64,
    pub dead_entries_per_row: u64,
    /// The dead keys that a scan leaves listed, for concurrent scans at slightly earlier versions.
    pub kept_by_scans: KeptDeaths,
    /// The dead keys that writes leave listed. Scans at the cut of a view or mirror lag behind the writes by a round.
    pub kept_by_writes: KeptDeaths,
    /// Writes drop a stretch with more keys. This ends their extra work in a range that fills up again.
    pub listed_max: usize,
}

impl IndexThresholds {
    /// For a running node.
    pub const USUAL: IndexThresholds = IndexThresholds {
        dead_entries: 16,
        dead_entries_per_row: 1,
        kept_by_scans: KeptDeaths { keys: 64, for_ms: 1_000 },
        kept_by_writes: KeptDeaths { keys: 1_024, for_ms: u64::MAX },
        listed_max: 16_384,
    };
    /// For the in-memory engine, so that tests with a few keys use all of the index.
    pub const EAGER: IndexThresholds = IndexThresholds {
        dead_entries: 0,
        dead_entries_per_row: 0,
        kept_by_scans: KeptDeaths { keys: 1, for_ms: 1_000 },
        kept_by_writes: KeptDeaths { keys: 4, for_ms: u64::MAX },
        listed_max: 64,
    };
}

/// What a scan should do at a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum IndexAdvice {
    /// Read the key, which lies in no stretch.
    Unindexed,
    /// Read the key.
    Visit,
    /// Seek to the target.
    Seek,
    /// The rest of the scan's range has no row.
    End,
}

/// The index of live keys of one engine.
pub struct LiveKeys {
    stretches: Budgeted<Stretches>,
    pub(super) thresholds: IndexThresholds,
    pub(super) metrics: ScanMetrics,
}

impl LiveKeys {
    /// An empty index that counts against the memory budget.
    pub(crate) fn new(thresholds: IndexThresholds) -> LiveKeys {
        LiveKeys::within(&LIVE_KEYS, thresholds)
    }

    /// An empty index that counts against this share.
    pub(crate) fn within(share: &'static Share, thresholds: IndexThresholds) -> LiveKeys {
        LiveKeys { stretches: Budgeted::new(share, Stretches::default()), thresholds, metrics: ScanMetrics::new() }
    }

    /// Updates the index after the store has written this batch. The write may return only after this call.
    pub(crate) fn written(&self, batch: &Batch) {
        let changes = || batch.changes.iter().filter(|change| changes_versions(change));
        if changes().next().is_none() {
            return;
        }
        let mut stretches = self.stretches.lock();
        if stretches.by_start.is_empty() {
            return;
        }

        for change in changes() {
            if let Mutation::Put(_, key, stored) = change {
                stretches.note_version(key, stored, &self.thresholds);
            }
        }

        // Removals come second, because a round of a view removes a version in the batch that replaces it.
        for change in changes() {
            match change {
                Mutation::Put(..) => {}
                Mutation::Delete(_, key) => stretches.note_removal(key),
                Mutation::DeleteRange(_, start, end) => stretches.remove_overlapping(start, end),
            }
        }
    }

    /// Drops everything. Call it after a change of the store that no batch describes.
    pub(crate) fn clear(&self) {
        let mut stretches = self.stretches.lock();
        let dropped = std::mem::take(&mut stretches.by_start);
        stretches.bytes = 0;

        // Writers need not wait while the memory is freed.
        drop(stretches);
        drop(dropped);
    }

    /// Advises a scan that has reached the key `encoded`, and goes on towards `bound`. For [`IndexAdvice::Seek`], it
    /// sets `target` to a position between the versions of two keys.
    pub(super) fn advise(
        &self,
        (encoded, bound): (&[u8], &[u8]),
        reverse: bool,
        position: &ScanPosition,
        skipped: &mut SkippedKeys,
        target: &mut Vec<u8>,
    ) -> IndexAdvice {
        let mut stretches = self.stretches.lock();
        let now = stretches.tick();
        let Some(stretch) = stretches.containing(encoded) else { return IndexAdvice::Unindexed };
        if stretch.scope != position.scope {
            stretches.take(encoded);
            return IndexAdvice::Unindexed;
        }
        if !stretch.serves(position) {
            return IndexAdvice::Visit;
        }
        stretch.used_at = now;

        let next = stretch.next_to_visit((encoded, bound), reverse, position, skipped);
        target.clear();
        match next {
            Some(next) if next == encoded => return IndexAdvice::Visit,
            Some(next) if reverse => target.extend(next.iter().chain(&[u8::MAX; version::TIMESTAMP_BYTES + 1])),
            Some(next) => target.extend_from_slice(next),
            None => target.extend_from_slice(if reverse { &stretch.start } else { &stretch.end }),
        }

        let kept = self.thresholds.kept_by_scans;
        let should_forget = skipped.needless > 2 * kept.keys;
        if should_forget || next.is_none() {
            skipped.needless = 0;
        }
        if should_forget && let Some(mut stretch) = stretches.take(encoded) {
            stretch.forget(position, kept);
            stretches.insert_joined(stretch, &self.thresholds);
        }

        let is_beyond = if reverse { target[..] <= *bound } else { target[..] >= *bound };
        if is_beyond { IndexAdvice::End } else { IndexAdvice::Seek }
    }

    /// Claims the first part of `[start, end)` that lies in no stretch. The caller lists the stored keys in the result,
    /// and passes it to [`LiveKeys::finish`].
    pub(super) fn claim(&self, start: &[u8], end: &[u8], scope: ScanScope) -> Option<Stretch> {
        let mut stretches = self.stretches.lock();
        let mut start = Bytes::copy_from_slice(start);
        while start[..] < *end
            && let Some(stretch) = stretches.containing(&start)
        {
            start = stretch.end.clone();
        }
        if start[..] >= *end {
            return None;
        }

        let now = stretches.tick();
        let following = stretches.by_start.range::<[u8], _>((Included(&start[..]), Excluded(end))).next();
        let claimed = Stretch::new(&start, following.map_or(end, |(start, _)| &start[..]), scope, now);
        stretches.insert(Stretch::new(&claimed.start, &claimed.end, scope, now));
        Some(claimed)
    }

    /// Ends a claim. Its stretch joins the index if it is complete, and if nothing has dropped the claim meanwhile.
    pub(super) fn finish(&self, mut stretch: Stretch) {
        let mut stretches = self.stretches.lock();
        let is_claimed = stretches.containing(&stretch.start).is_some_and(|claim| claim.used_at == stretch.used_at);
        if is_claimed
            && let Some(collected) = stretches.take(&stretch.start)
            && stretch.is_complete
        {
            stretch.absorb(collected);
            stretches.insert_joined(stretch, &self.thresholds);
        }
    }
}

/// Whether a change concerns the rows of tables, as opposed to logs, outcomes and the states of shards.
fn changes_versions(change: &Mutation) -> bool {
    let (Mutation::Put(family, key, _) | Mutation::Delete(family, key) | Mutation::DeleteRange(family, key, _)) =
        change;
    *family == Family::Data && key.first_chunk().is_none_or(|table| u32::from_be_bytes(*table) < TableId::RESERVED)
}

/// Stretches that do not overlap.
#[derive(Default)]
struct Stretches {
    by_start: BTreeMap<Bytes, Stretch>,
    bytes: usize,
    /// Orders the uses of stretches, and identifies claims.
    counter: u64,
}

impl Stretches {
    fn tick(&mut self) -> u64 {
        self.counter += 1;
        self.counter
    }

    fn containing(&mut self, key: &[u8]) -> Option<&mut Stretch> {
        let (_, stretch) = self.by_start.range_mut::<[u8], _>((Unbounded, Included(key))).next_back()?;
        (*key < stretch.end[..]).then_some(stretch)
    }

    fn last_before(&self, key: &[u8]) -> Option<&Stretch> {
        self.by_start.range::<[u8], _>((Unbounded, Excluded(key))).next_back().map(|(_, stretch)| stretch)
    }

    /// Removes the stretch that contains a key.
    fn take(&mut self, key: &[u8]) -> Option<Stretch> {
        let start = self.containing(key)?.start.clone();
        self.by_start.remove(&start).inspect(|stretch| self.bytes -= stretch.memory())
    }

    fn insert(&mut self, stretch: Stretch) {
        let is_free = self.last_before(&stretch.end).is_none_or(|before| before.end <= stretch.start);
        assert!(is_free, "two stretches of the index of live keys overlap");
        self.bytes += stretch.memory();
        self.by_start.insert(stretch.start.clone(), stretch);
    }

    /// Inserts a complete stretch, and joins it with its neighbours, so that one seek passes all of them.
    fn insert_joined(&mut self, mut stretch: Stretch, thresholds: &IndexThresholds) {
        let before = self.last_before(&stretch.start).filter(|before| before.end == stretch.start);
        let starts = before.map(|before| before.start.clone()).into_iter().chain([stretch.end.clone()]);

        for start in starts {
            let fits = self.by_start.get(&start).is_some_and(|other| {
                let is_small = other.listed() + stretch.listed() <= thresholds.listed_max / 2;
                other.is_complete && other.scope == stretch.scope && is_small
            });
            if fits && let Some(mut other) = self.take(&start) {
                if other.listed() > stretch.listed() {
                    std::mem::swap(&mut stretch, &mut other);
                }
                stretch.absorb(other);
            }
        }
        self.insert(stretch);
    }

    fn note_version(&mut self, key: &[u8], stored: &[u8], thresholds: &IndexThresholds) {
        let Some((encoded, timestamp)) = version::split(key) else { return };
        let Some(stretch) = self.containing(encoded) else { return };
        let lifetime = lifetime(stored);
        if planted::is(Bug::RevivedKeySkipped) && lifetime != Lifetime::Deleted {
            return;
        }

        let before = stretch.memory();
        stretch.list(encoded, NewestVersion { timestamp, lifetime });
        if stretch.is_complete && stretch.added >= thresholds.kept_by_writes.keys {
            let position = ScanPosition { scope: stretch.scope, at: timestamp, now_ms: timestamp.millis() };
            stretch.forget(&position, thresholds.kept_by_writes);
        }
        let after = stretch.memory();
        let is_too_large = stretch.listed() > thresholds.listed_max;

        self.bytes = self.bytes + after - before;
        if is_too_large {
            self.take(encoded);
        }
    }

    /// The removal of a key's newest version can uncover an older value.
    fn note_removal(&mut self, key: &[u8]) {
        if let Some((encoded, timestamp)) = version::split(key)
            && self.containing(encoded).is_some_and(|stretch| !stretch.lists_after(encoded, timestamp))
        {
            self.take(encoded);
        }
    }

    fn remove_overlapping(&mut self, start: &[u8], end: &[u8]) {
        while let Some(last) = self.last_before(end).filter(|last| last.end[..] > *start) {
            let key = last.start.clone();
            self.take(&key);
        }
    }
}

impl Evict for Stretches {
    fn memory(&self) -> usize {
        self.bytes
    }

    fn evict_to(&mut self, bytes_max: usize) {
        let mut by_use: Vec<(u64, Bytes)> =
            self.by_start.values().map(|stretch| (stretch.used_at, stretch.start.clone())).collect();
        by_use.sort_unstable();

        for (_, start) in by_use {
            if self.bytes <= bytes_max {
                break;
            }
            self.take(&start);
        }
    }
}
