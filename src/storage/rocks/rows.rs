//! The row cache: the newest versions of keys that were read, and short pages of scans.
//!
//! For each lookup, RocksDB searches two memtables, several indexes and a block. That takes several microseconds, even
//! if all of it is in memory. This cache answers with one access to a hash table.
//!
//! Guarantee: a read that begins after a write has returned finds that write.
//! - A reader that does not find its key in the cache notes the key's write counter. Then it reads RocksDB.
//! - A writer first writes to RocksDB. Then it raises the counter. A reader that finds the counter raised does not store
//!   its result, which may be older than the write.
//! - If the key is cached, the writer stores the new row. It also stores the rows that its caller names as *created*:
//!   their keys had no version, so RocksDB has no newer one. Other rows are not cached when they are written, because
//!   many are never read, and most are read on only one of their replicas.
//!
//! A page follows the same rules. It is cached if its range lies in one *bucket*: the keys with the same first bytes, which
//! are one slot of a hash table. The bucket has the write counter, and a writer finds the pages of a key through it.
//!
//! If the newest version of a key is a deletion or has expired, compaction can remove it from RocksDB while it stays in
//! this cache. That changes no response, because readers treat such a version like a missing key.

use std::hash::BuildHasher;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use quick_cache::DefaultHashBuilder;
use trivet_base::keyspace::version::{self, TIMESTAMP_BYTES};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::spawn_blocking;
use trivet_base::types::Timestamp;

use super::super::mvcc::{CachedPage, PageLookup, ScanLimits};
use super::super::{Batch, Family, Lookup, Mutation, Result, Tier};
use super::segment::{COUNTERS, Segment};

/// Smallest size of a segment, unless the whole cache is smaller.
const SEGMENT_BYTES_MIN: usize = 1 << 20;
/// Maximum number of segments. Each has a lock and a hash table, and its readers wait while this table grows.
const SEGMENTS_MAX: usize = 256;
/// The keys of a bucket share this many bytes: the id of their table, and two more.
const BUCKET_BYTES: usize = 6;

/// A stored version: its data key (the encoded key and the timestamp) and its value.
type Row = (Bytes, Bytes);

/// The key under which the pages of a bucket are cached. No encoded key has its last byte.
type BucketKey = [u8; BUCKET_BYTES + 1];

fn bucket_of(key: &[u8]) -> Option<BucketKey> {
    let mut bucket = [0xFF; BUCKET_BYTES + 1];
    bucket[..BUCKET_BYTES].copy_from_slice(key.get(..BUCKET_BYTES)?);
    Some(bucket)
}

/// What the cache knew of a key when a lookup began.
pub(super) enum Cached {
    /// The newest version.
    Hit(Row),
    /// The key was not cached, and its write counter had this value.
    Miss(u64),
}

/// The row cache. It finds a row by its encoded key.
pub(super) struct RowCache {
    segments: Box<[Mutex<Segment>]>,
    hasher: DefaultHashBuilder,
    /// The number of the last write of any key.
    writes: AtomicU64,
    /// The tables that may have cached pages. Writes to other tables skip the search for pages.
    has_pages: TableFlags,
    /// The tables of which a row was cached. Writes to other tables skip the search for their row. A flag is set and read
    /// under the lock of the row's segment.
    has_rows: TableFlags,
}

/// A flag for each table. Tables whose ids end with the same byte share one.
struct TableFlags([AtomicBool; 256]);

impl TableFlags {
    fn new() -> TableFlags {
        TableFlags([const { AtomicBool::new(false) }; 256])
    }

    fn flag(&self, key: &[u8]) -> &AtomicBool {
        &self.0[key.get(size_of::<u32>() - 1).copied().map_or(0, usize::from)]
    }

    /// Whether the flag of this key's table is set.
    fn is_set(&self, key: &[u8]) -> bool {
        self.flag(key).load(Ordering::SeqCst)
    }

    /// Sets the flag of this key's table. It writes only once, so that all cores keep the flags in their caches.
    fn set(&self, key: &[u8]) {
        if !self.is_set(key) {
            self.flag(key).store(true, Ordering::SeqCst);
        }
    }
}

impl RowCache {
    /// Creates a cache that uses at most `bytes` bytes of memory. With 0 it stores nothing.
    pub(super) fn new(bytes: usize) -> RowCache {
        let count = (bytes / SEGMENT_BYTES_MIN).clamp(1, SEGMENTS_MAX);
        let segments = (0..count).map(|_| Mutex::new(Segment::new(bytes / count))).collect();
        RowCache {
            segments,
            hasher: DefaultHashBuilder::default(),
            writes: AtomicU64::new(0),
            has_pages: TableFlags::new(),
            has_rows: TableFlags::new(),
        }
    }

    /// Locks the segment of an encoded key. Also returns the index of the key's write counter.
    fn lock(&self, prefix: &[u8]) -> (MutexGuard<'_, Segment>, usize) {
        let hash = self.hasher.hash_one(prefix) as usize;
        (self.segments[hash / COUNTERS % self.segments.len()].lock(), hash % COUNTERS)
    }

    /// Finds the first data key at or after `from` that belongs to the encoded key `prefix`. If the cache cannot
    /// answer, `read` looks it up in RocksDB.
    ///
    /// Reads of clients ([`Tier::Cache`]) add rows to the cache. So do lookups of the newest version, by which every
    /// replica evaluates conditions. Other lookups look for history, which is rarely read again.
    pub(super) fn first_version(
        &self,
        prefix: &[u8],
        from: &[u8],
        tier: Tier,
        mut read: impl FnMut(&[u8]) -> Result<Lookup<Row>>,
    ) -> Result<Lookup<Row>> {
        let wants_history = || version::split(from).is_none_or(|(_, at)| at != Timestamp::MAX);
        match self.begin(prefix) {
            Cached::Miss(_) if tier == Tier::Disk && wants_history() => read(from),
            cached => self.finish(cached, prefix, from, read),
        }
    }

    /// Begins the lookup of an encoded key.
    pub(super) fn begin(&self, prefix: &[u8]) -> Cached {
        let (segment, counter) = self.lock(prefix);
        match segment.get(prefix).cloned() {
            Some(mut row) => Cached::Hit((row.split_to(prefix.len() + TIMESTAMP_BYTES), row)),
            None => Cached::Miss(segment.writes[counter]),
        }
    }

    /// Finishes a lookup, and caches the newest version. `read` must see a state of RocksDB from after [`RowCache::begin`].
    pub(super) fn finish(
        &self,
        cached: Cached,
        prefix: &[u8],
        from: &[u8],
        mut read: impl FnMut(&[u8]) -> Result<Lookup<Row>>,
    ) -> Result<Lookup<Row>> {
        let newest = match cached {
            Cached::Hit(row) => row,
            Cached::Miss(writes) => {
                let wants_newest = version::split(from) == Some((prefix, Timestamp::MAX));
                let found = if wants_newest { read(from)? } else { read(&version::key(prefix, Timestamp::MAX))? };
                let Lookup::Found(row) = found else { return Ok(found) };

                // After a concurrent write, the row may be outdated and must not be cached.
                let (mut segment, counter) = self.lock(prefix);
                if segment.writes[counter] == writes {
                    self.has_rows.set(prefix);
                    segment.put(prefix, &row.0, &row.1);
                }
                row
            }
        };

        // The newest version is the answer, unless it is newer than the reader's timestamp.
        if newest.0 >= from { Ok(Lookup::Found(newest)) } else { read(from) }
    }

    /// Looks up the cached page of a range. `None` if the range spans several buckets, because such pages are not cached.
    pub(super) fn find_page(&self, range: (&[u8], &[u8]), at: Timestamp, limits: ScanLimits) -> Option<PageLookup> {
        let bucket = bucket_of(range.0).filter(|bucket| range.1.starts_with(&bucket[..BUCKET_BYTES]))?;

        // A writer that has not seen this flag has already written to RocksDB, so the scan finds its rows there.
        self.has_pages.set(&bucket);

        let (mut segment, counter) = self.lock(&bucket);
        let found = segment.read_page(&bucket, range, |page| page.read(at, limits));
        Some(found.map_or(PageLookup::Miss(segment.writes[counter]), PageLookup::Hit))
    }

    /// Caches the page of a scan that has read RocksDB after [`RowCache::find_page`].
    pub(super) fn put_page(&self, page: CachedPage, writes: u64) {
        let Some(bucket) = bucket_of(page.range().0) else { return };
        let (mut segment, counter) = self.lock(&bucket);
        if segment.writes[counter] == writes || planted::is(Bug::CachedPageMissesWrite) {
            segment.put_page(&bucket, page);
        }
    }

    /// Updates the pages that cover a data key. `stored` is its new value, or `None` if it was removed.
    fn write_to_pages(&self, key: &[u8], stored: Option<&Bytes>) {
        let Some((prefix, timestamp)) = version::split(key) else { return };
        let Some(bucket) = bucket_of(prefix).filter(|bucket| self.has_pages.is_set(bucket)) else { return };
        self.lock_for_write(&bucket).update_pages(&bucket, |page| {
            !page.covers(prefix) || stored.is_some_and(|stored| page.write(prefix, timestamp, stored))
        });
    }

    /// Updates the cache after RocksDB has written this batch. The write may return only after this call.
    /// `created` has the encoded keys whose rows enter the cache, in the order of the batch.
    pub(super) fn written(&self, batch: &Batch, created: &[Bytes]) {
        // Orders the write to RocksDB before the loads of `has_pages`.
        std::sync::atomic::fence(Ordering::SeqCst);

        // Only the first change of a created key adds its row. Further changes treat it like any cached row.
        let mut created = created.iter().peekable();
        for change in &batch.changes {
            match change {
                Mutation::Put(Family::Data, key, stored) => {
                    let is_created = created.next_if(|encoded| encoded[..] == *version::prefix(key)).is_some();
                    self.put_version(key, stored, is_created);
                    self.write_to_pages(key, Some(stored));
                }
                Mutation::Delete(Family::Data, key) => {
                    let prefix = version::prefix(key);
                    self.lock_for_write(prefix).remove(prefix);
                    self.write_to_pages(key, None);
                }
                Mutation::DeleteRange(Family::Data, ..) => self.clear(),
                Mutation::Put(..) | Mutation::Delete(..) | Mutation::DeleteRange(..) => {}
            }
        }
    }

    /// Gives a write its number. The caller holds the lock of the segment, so the segment's counters only grow.
    fn count_write(&self) -> u64 {
        self.writes.fetch_add(1, Ordering::SeqCst) + 1
    }

    /// The number of the last write. An iterator that is created afterwards sees all writes up to this one.
    pub(super) fn last_write(&self) -> u64 {
        self.writes.load(Ordering::SeqCst)
    }

    /// Whether an encoded key may have changed after the write with this number.
    pub(super) fn may_have_changed(&self, prefix: &[u8], since: u64) -> bool {
        self.last_write() > since && {
            let (segment, counter) = self.lock(prefix);
            segment.writes[counter] > since
        }
    }

    /// Locks the segment of an encoded key, and counts a write of this key.
    fn lock_for_write(&self, prefix: &[u8]) -> MutexGuard<'_, Segment> {
        let (mut segment, counter) = self.lock(prefix);
        segment.writes[counter] = self.count_write();
        segment
    }

    /// Registers that the version with this data key was stored.
    fn put_version(&self, key: &[u8], stored: &[u8], is_created: bool) {
        let Some((prefix, _)) = version::split(key) else { return };
        let mut segment = self.lock_for_write(prefix);
        if is_created {
            self.has_rows.set(prefix);
        } else if !self.has_rows.is_set(prefix) {
            return;
        }

        // The lower data key belongs to the newer version, because keys contain inverted timestamps.
        if is_created || segment.get(prefix).is_some_and(|old| *key <= old[..key.len()]) {
            segment.put(prefix, key, stored);
        }
    }

    /// Removes all rows. Call it after a change of a whole range, which is rare. Freeing millions of rows takes long, so
    /// it happens outside the locks, and on another thread if the caller belongs to a runtime.
    pub(super) fn clear(&self) {
        let taken = self.segments.iter().map(|segment| segment.lock().take(self.count_write()));
        let old: Vec<Segment> = taken.filter(|segment| segment.bytes() > 0).collect();
        if !old.is_empty() && tokio::runtime::Handle::try_current().is_ok() {
            spawn_blocking(move || drop(old));
        }
    }

    /// Memory in use, in bytes.
    pub(super) fn bytes(&self) -> u64 {
        self.segments.iter().map(|segment| segment.lock().bytes()).sum()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: &[u8] = b"key";

    fn row(age: u64, stored: &'static str) -> Row {
        let key = [KEY, &age.to_be_bytes()].concat();
        (Bytes::from(key), Bytes::from(stored))
    }

    fn put(row: &Row) -> Batch {
        let mut batch = Batch::new();
        batch.put(Family::Data, row.0.clone(), row.1.clone());
        batch
    }

    fn none(_: &[u8]) -> Result<Lookup<Row>> {
        panic!("RocksDB is not asked")
    }

    #[test]
    fn a_cached_row_is_read_from_storage_once_and_updated_by_writes() {
        let rows = RowCache::new(1 << 20);
        let old = row(9, "old");
        let new = row(8, "new");
        let from = [KEY, &[0; 8]].concat();
        rows.written(&put(&old), &[]);
        assert_eq!(rows.bytes(), 0, "a key that nobody reads is not kept");
        let read = |answer: &Row| rows.first_version(KEY, &from, Tier::Cache, |_| Ok(Lookup::Found(answer.clone())));
        let cached = |tier| rows.first_version(KEY, &from, tier, none).unwrap();
        assert_eq!(read(&old).unwrap(), Lookup::Found(old.clone()));
        assert_eq!(cached(Tier::Cache), Lookup::Found(old.clone()));
        assert_eq!(cached(Tier::Disk), Lookup::Found(old.clone()));
        for written in [&new, &old] {
            rows.written(&put(written), &[]);
            assert_eq!(cached(Tier::Cache), Lookup::Found(new.clone()));
        }
        let mut removal = Batch::new();
        removal.delete(Family::Data, new.0);
        rows.written(&removal, &[]);
        assert_eq!(read(&old).unwrap(), Lookup::Found(old));
    }

    #[test]
    fn a_row_that_is_written_during_its_lookup_is_not_cached() {
        let old = row(9, "old");
        let new = row(8, "new");
        let from = [KEY, &[0; 8]].concat();
        let changes: [&dyn Fn(&RowCache); 2] = [&|rows| rows.written(&put(&new), &[]), &RowCache::clear];
        for change in changes {
            let rows = RowCache::new(1 << 20);
            let stale = rows.first_version(KEY, &from, Tier::Cache, |_| {
                change(&rows);
                Ok(Lookup::Found(old.clone()))
            });
            assert_eq!(stale.unwrap(), Lookup::Found(old.clone()), "the read began before the write ended");
            let read = |_: &[u8]| Ok(Lookup::Found(new.clone()));
            assert_eq!(rows.first_version(KEY, &from, Tier::Cache, read).unwrap(), Lookup::Found(new.clone()));
        }
    }

    #[test]
    fn a_read_at_an_older_timestamp_does_not_return_the_cached_newest_version() {
        let rows = RowCache::new(1 << 20);
        let old = row(9, "old");
        let new = row(8, "new");
        let read = |from: &[u8]| Ok(Lookup::Found(if new.0 >= from { new.clone() } else { old.clone() }));
        for _ in 0..2 {
            assert_eq!(rows.first_version(KEY, &old.0, Tier::Cache, read).unwrap(), Lookup::Found(old.clone()));
        }
        assert_eq!(rows.first_version(KEY, &new.0, Tier::Cache, none).unwrap(), Lookup::Found(new.clone()));
    }

    /// Reads rows with encoded keys of 32 bytes. Returns the number of misses.
    fn read_all(rows: &RowCache, numbers: std::ops::Range<u64>, stored_bytes: usize) -> usize {
        let stored = Bytes::from(vec![7; stored_bytes]);
        let mut misses = 0;
        for key in numbers.map(|number| format!("{number:032}")) {
            let read = |from: &[u8]| {
                misses += 1;
                Ok(Lookup::Found((Bytes::copy_from_slice(from), stored.clone())))
            };
            rows.first_version(key.as_bytes(), key.as_bytes(), Tier::Cache, read).unwrap();
        }
        misses
    }

    #[test]
    fn rows_and_index_stay_within_the_memory_limit_when_the_size_of_rows_changes() {
        let rows = RowCache::new(1 << 20);
        for (numbers, stored_bytes) in [(0..10_000, 1), (10_000..20_000, 4_100)] {
            read_all(&rows, numbers, stored_bytes);
            assert!((900 << 10..=1 << 20).contains(&rows.bytes()), "{} bytes", rows.bytes());
        }
    }

    #[tokio::test]
    async fn a_mebibyte_holds_1500_usual_rows_until_the_cache_is_cleared() {
        let rows = RowCache::new(8 << 20);
        // A value of 256 bytes with its origin.
        let misses = || read_all(&rows, 0..12_000, 285);
        assert_eq!([misses(), misses()], [12_000, 0]);
        assert!((550..650).contains(&(rows.bytes() / 12_000)), "{} bytes", rows.bytes());
        rows.clear();
        assert_eq!((rows.bytes(), misses()), (0, 12_000));
    }

    #[test]
    fn a_write_that_is_too_large_for_the_cache_removes_the_cached_row() {
        let rows = RowCache::new(1 << 20);
        rows.first_version(KEY, KEY, Tier::Cache, |_| Ok(Lookup::Found(row(9, "old")))).unwrap();
        rows.written(&put(&(row(8, "").0, vec![0; 20_000].into())), &[]);
        assert!(matches!(rows.begin(KEY), Cached::Miss(_)));
    }

    #[test]
    fn a_created_key_is_cached_with_the_newest_version_of_its_batch_or_not_at_all() {
        for (stored_bytes, is_cached) in [(1, true), (20_000, false)] {
            let rows = RowCache::new(1 << 20);
            let newest: Row = (row(8, "").0, vec![0; stored_bytes].into());
            let mut batch = put(&newest);
            batch.changes.extend(put(&row(9, "old")).changes);
            rows.written(&batch, &[Bytes::from_static(KEY)]);

            let found = rows.first_version(KEY, KEY, Tier::Cache, |_| Ok(Lookup::NeedsDisk)).unwrap();
            assert_eq!(found, if is_cached { Lookup::Found(newest) } else { Lookup::NeedsDisk });
        }
    }

    #[test]
    fn the_lookup_of_a_condition_caches_its_row_but_a_lookup_of_history_does_not() {
        let rows = RowCache::new(1 << 20);
        for (from, is_cached) in [(row(9, "").0, false), (version::key(KEY, Timestamp::MAX), true)] {
            rows.first_version(KEY, &from, Tier::Disk, |_| Ok(Lookup::Found(row(9, "old")))).unwrap();
            assert_eq!(matches!(rows.begin(KEY), Cached::Hit(_)), is_cached);
        }
    }

    #[test]
    fn a_row_cache_of_size_zero_stores_nothing() {
        let rows = RowCache::new(0);
        let old = row(9, "old");
        let new = row(8, "new");
        let from = [KEY, &[0; 8]].concat();
        for answer in [&old, &new] {
            let found = rows.first_version(KEY, &from, Tier::Cache, |_| Ok(Lookup::Found(answer.clone())));
            assert_eq!(found.unwrap(), Lookup::Found(answer.clone()));
        }
        assert_eq!(rows.bytes(), 0);
    }
}
