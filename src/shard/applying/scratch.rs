//! The state that the commands of one storage batch see: their own versions on top of the stored ones.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use bytes::Bytes;
use smallvec::SmallVec;
use trivet_base::runtime::block_in_place;
use trivet_base::types::Timestamp;
use trivet_storage::mvcc::Version;
use trivet_storage::prefetch::{BatchReader, ReadPlanner};
use trivet_storage::{self as storage, Engine, Reader, Spill, mvcc};

use crate::applying::new_keys::NewKeys;
use crate::applying::work_limits::BATCH_WORK_BYTES_MAX;

/// Number of lookups whose results a batch keeps.
const LOOKED_UP_MAX: usize = 4;

/// The state as the commands of one batch see it: versions written by earlier commands of the batch, on top of the
/// stored ones.
pub struct Scratch<'a> {
    reader: BatchReader<'a>,
    /// Versions that the batch has written and that are not in `found` yet. The most common writes are unconditional
    /// and need no lookup, so most batches never fill `found`.
    written: Vec<(Bytes, Version)>,
    /// The versions that the batch has written to each key, oldest first. All of them are kept, because a rollback may
    /// restore a version that a later command has replaced.
    found: BTreeMap<Bytes, SmallVec<Version, 1>>,
    /// The stored versions that the last lookups have found. One command often needs a key several times.
    looked_up: VecDeque<(Bytes, Option<Version>)>,
    /// Holds every value that stays in use until the batch is stored.
    pub spill: Spill<'a>,
    /// The size of the values that writes have read or reported. Each command adds the same amount on all replicas, so
    /// reads that depend on a cache must not count.
    pub read_bytes: usize,
    /// What is known about the keys that the current entry tests for absence.
    pub new_keys: NewKeys,
}

/// Runs a step of a batch. The steps of a [full](Scratch::is_full) batch let the node's other tasks continue.
pub fn run_step<T>(is_full: bool, step: impl FnOnce() -> T) -> T {
    if is_full { block_in_place(step) } else { step() }
}

/// Whether compaction may have dropped this version, the newest one of its key. Compaction drops deletions and expired
/// values at or before the horizon. Some replicas may still have the version and others not, so all replicas must treat
/// it as absent.
pub fn is_settled(version: &Version, horizon: Timestamp) -> bool {
    version.timestamp <= horizon && !version.lives_at(horizon.millis())
}

impl<'a> Scratch<'a> {
    /// Creates a `Scratch` for a new batch. It contains only the stored versions.
    pub fn new(reader: &'a dyn Reader) -> Scratch<'a> {
        Scratch {
            reader: BatchReader::new(reader),
            written: Vec::new(),
            found: BTreeMap::new(),
            looked_up: VecDeque::new(),
            spill: Spill::new(reader),
            read_bytes: 0,
            new_keys: NewKeys::default(),
        }
    }

    /// Like [`Scratch::new`]. If a read must wait for the disk, the batch's other reads are fetched in parallel.
    pub fn prefetching(engine: &'a Arc<dyn Engine>, planner: ReadPlanner<'a>) -> Scratch<'a> {
        Scratch { reader: BatchReader::prefetching(engine, planner), ..Scratch::new(&**engine) }
    }

    /// Whether the batch has done so much work that it must take no further entry.
    pub fn is_full(&self) -> bool {
        self.read_bytes + self.spill.held_bytes() >= BATCH_WORK_BYTES_MAX
    }

    /// Makes versions visible to the commands that follow.
    pub fn write(&mut self, versions: Vec<(Bytes, Version)>) {
        self.written.extend(versions);
    }

    /// Moves all versions of the batch into `found`.
    fn index(&mut self) {
        for (key, version) in self.written.drain(..) {
            self.found.entry(key).or_default().push(version);
        }
    }

    /// The newest version of a key at or before `at`. It may be a deletion, but not one that compaction may have
    /// dropped ([`is_settled`]).
    pub(crate) fn newest(
        &mut self,
        key: &Bytes,
        at: Timestamp,
        horizon: Timestamp,
    ) -> storage::Result<Option<Version>> {
        Ok(self.newest_with_settled(key, at)?.filter(|version| !is_settled(version, horizon)))
    }

    /// Like [`Scratch::newest`], but also finds settled versions. Replicas differ in these, so only caches may use them.
    pub(crate) fn newest_with_settled(&mut self, key: &Bytes, at: Timestamp) -> storage::Result<Option<Version>> {
        self.index();
        if let Some(versions) = self.found.get(key)
            && let Some(version) = versions.iter().rfind(|version| version.timestamp <= at)
        {
            return Ok(Some(version.clone()));
        }

        if at != Timestamp::MAX {
            return self.reader.newest(key, at);
        }

        if let Some((_, stored)) = self.looked_up.iter().rfind(|(known, _)| known == key) {
            return Ok(stored.clone());
        }
        let stored = self.reader.newest(key, at)?;
        self.remember(key, stored.clone());
        Ok(stored)
    }

    /// The newest version of a key that a condition tests for absence, even a settled one. Returns `None` without a lookup
    /// if the leader has found all such keys of this entry to be new. Otherwise it records the result in `new_keys`.
    pub(crate) fn newest_unless_new(&mut self, key: &Bytes) -> storage::Result<Option<Version>> {
        if self.new_keys == NewKeys::AllOnLeader {
            self.remember(key, None);
            return Ok(None);
        }

        let found = self.newest_with_settled(key, Timestamp::MAX)?;
        self.new_keys = match self.new_keys {
            NewKeys::Untested | NewKeys::AllSoFar if found.is_none() => NewKeys::AllSoFar,
            _ => NewKeys::NotAll,
        };
        Ok(found)
    }

    fn remember(&mut self, key: &Bytes, stored: Option<Version>) {
        if self.looked_up.len() == LOOKED_UP_MAX {
            self.looked_up.pop_front();
        }
        self.looked_up.push_back((key.clone(), stored));
    }
}

/// Rows read per page when looking for the first or last row of a range. The first page has only one row, because this
/// row is nearly always the result.
const EDGE_ROWS: usize = 8;
/// Bytes read per page when collecting keys. The values of all these rows can have gigabytes.
const KEYS_PAGE_BYTES: usize = 1 << 20;

impl Scratch<'_> {
    /// The keys of `[start, end)` that the batch has changed, in order, with their newest values. Call `index` first.
    fn changed(&self, start: &Bytes, end: &Bytes) -> impl DoubleEndedIterator<Item = (&Bytes, Option<&Bytes>)> {
        let changed = self.found.range(start.clone()..end.max(start).clone());
        changed.map(|(key, versions)| (key, versions.last().and_then(|version| version.value.as_ref())))
    }

    /// All rows of `[start, end)`, or `None` if one page with these limits does not hold them.
    pub(crate) fn rows(
        &mut self,
        start: &Bytes,
        end: &Bytes,
        limits: mvcc::ScanLimits,
    ) -> storage::Result<Option<BTreeMap<Bytes, Bytes>>> {
        self.index();
        if self.changed(start, end).nth(limits.rows_max).is_some() {
            return Ok(None);
        }

        let reverse = false;
        let page = self.reader.page(start, end, reverse, limits)?;
        if page.next.is_some() {
            return Ok(None);
        }

        let mut rows: BTreeMap<Bytes, Bytes> =
            page.rows.into_iter().filter_map(|(key, version)| Some((key, version.value?))).collect();
        for (key, value) in self.changed(start, end) {
            match value {
                Some(value) => rows.insert(key.clone(), value.clone()),
                None => rows.remove(key),
            };
        }
        Ok(Some(rows))
    }

    /// The keys of up to `rows_max` rows of `[start, end)`.
    pub(crate) fn first_keys(&mut self, start: &Bytes, end: &Bytes, rows_max: usize) -> storage::Result<Vec<Bytes>> {
        self.index();
        let above = self.changed(start, end).filter(|(_, value)| value.is_some());
        let mut keys: Vec<Bytes> = above.map(|(key, _)| key.clone()).take(rows_max).collect();

        let mut from = Some(start.clone());
        while let Some(start) = from.filter(|_| keys.len() < rows_max) {
            let limits = mvcc::ScanLimits { rows_max, bytes_max: KEYS_PAGE_BYTES, count_only: false };
            let reverse = false;
            let page = self.reader.page(&start, end, reverse, limits)?;
            let known = page.rows.into_iter().map(|(key, _)| key).filter(|key| !self.found.contains_key(key));
            keys.extend(known.take(rows_max - keys.len()));
            from = page.next;
        }
        Ok(keys)
    }

    /// The first row of `[start, end)`, or the last one if `last` is set.
    pub(crate) fn edge(&mut self, start: &Bytes, end: &Bytes, last: bool) -> storage::Result<Option<(Bytes, Bytes)>> {
        self.index();
        let above = {
            let mut rows = self.changed(start, end).filter_map(|(key, value)| Some((key.clone(), value?.clone())));
            if last { rows.next_back() } else { rows.next() }
        };

        let mut limits = mvcc::ScanLimits { rows_max: 1, bytes_max: usize::MAX, count_only: false };
        let mut start = start.clone();
        let mut end = end.clone();
        let stored = loop {
            let page = self.reader.page(&start, &end, last, limits)?;
            // Skip the keys that the batch has changed, because `above` was chosen from their new versions.
            let found = page.rows.into_iter().find(|(key, _)| !self.found.contains_key(key));
            if let Some((key, version)) = found {
                break version.value.map(|value| (key, value));
            }

            limits.rows_max = EDGE_ROWS;
            match page.next {
                Some(next) if last => end = next,
                Some(next) => start = next,
                None => break None,
            }
        };

        Ok(match (above, stored) {
            (Some(one), Some(other)) => Some(if (one.0 < other.0) != last { one } else { other }),
            (one, other) => one.or(other),
        })
    }
}
