//! The interface of a storage engine: three families of ordered keys, atomic batches, and one write-ahead log.

use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use trivet_base::keyspace::version;
use trivet_base::types::{Level, Timestamp};

use super::misses::Misses;
use super::mvcc::{self, CachedPage, PageLookup, ScanLimits, Version};
use super::{Horizons, Result};

/// Family of keys, called a column family in RocksDB.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Family {
    /// Raft log entries of all groups.
    Log,
    /// Votes and log positions of all groups, replica records, and the node's own records.
    Raft,
    /// Versions of the keys, outcomes of requests, and the applied states of the shards.
    Data,
}

/// A single write to one family.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Mutation {
    /// Set a key.
    Put(Family, Bytes, Bytes),
    /// Remove a key.
    Delete(Family, Bytes),
    /// Remove the keys from the first (inclusive) to the second (exclusive).
    ///
    /// In family `Data`, the range must cover either all versions of its keys, or one key's versions from any version
    /// to the oldest. Otherwise compaction could lose data, because the compaction filter still gets the deleted
    /// entries. The filter could take a deleted version for the newest one at the horizon, and drop the real newest
    /// version as replaced.
    DeleteRange(Family, Bytes, Bytes),
}

impl Mutation {
    /// The key, or the first key of the range.
    pub fn key(&self) -> &Bytes {
        match self {
            Mutation::Put(_, key, _) | Mutation::Delete(_, key) | Mutation::DeleteRange(_, key, _) => key,
        }
    }

    /// Total size of keys and values in bytes.
    pub fn bytes(&self) -> usize {
        match self {
            Mutation::Put(_, key, value) => key.len() + value.len(),
            Mutation::Delete(_, key) => key.len(),
            Mutation::DeleteRange(_, start, end) => start.len() + end.len(),
        }
    }
}

/// Changes that are applied atomically, in their order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Batch {
    /// If two changes concern the same key, the later one wins.
    pub changes: Vec<Mutation>,
}

impl Batch {
    /// An empty batch.
    pub fn new() -> Batch {
        Batch::default()
    }

    /// Sets a key.
    pub fn put(&mut self, family: Family, key: impl Into<Bytes>, value: impl Into<Bytes>) {
        self.changes.push(Mutation::Put(family, key.into(), value.into()));
    }

    /// Removes a key.
    pub fn delete(&mut self, family: Family, key: impl Into<Bytes>) {
        self.changes.push(Mutation::Delete(family, key.into()));
    }

    /// Removes the keys of `[start, end)`.
    pub fn delete_range(&mut self, family: Family, start: impl Into<Bytes>, end: impl Into<Bytes>) {
        self.changes.push(Mutation::DeleteRange(family, start.into(), end.into()));
    }

    /// Whether the batch holds no changes.
    pub fn is_empty(&self) -> bool {
        self.changes.is_empty()
    }
}

/// Where a read may look.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tier {
    /// Memtables and block cache only. Never waits for the disk, so an async thread may use it.
    Cache,
    /// Memory and disk. Use it only where blocking is allowed.
    Disk,
}

/// Result of a read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Lookup<T> {
    /// The key exists.
    Found(T),
    /// The key does not exist.
    Missing,
    /// Memory and cache cannot answer, or are unlikely to; read again with [`Tier::Disk`].
    NeedsDisk,
}

/// Reads the data of an engine or of a snapshot. On an engine, each call sees the newest state.
pub trait Reader: Send + Sync + 'static {
    /// The value of a key.
    fn get(&self, family: Family, key: &[u8], tier: Tier) -> Result<Lookup<Bytes>>;

    /// Finds the newest version of the encoded key `prefix` at a timestamp. Returns key and value of the first entry of
    /// family `Data` whose key is at or after `from` and consists of `prefix` plus eight bytes.
    ///
    /// `from` must begin with `prefix`. All stored keys that begin with `prefix` must be eight bytes longer. Encoded
    /// keys fulfil this, because none is a prefix of another. The read uses the prefix bloom filter.
    fn first_version(&self, prefix: &[u8], from: &[u8], tier: Tier) -> Result<Lookup<(Bytes, Bytes)>>;

    /// Returns a function like [`mvcc::newest`] on the disk, which is faster for many keys. Each
    /// call sees the writes that have returned before it. Drop the function soon, because it can keep old files.
    #[doc(hidden)]
    fn seeker(&self) -> Seeker<'_> {
        let mut seek = self.seeker_in(Tier::Disk);
        Box::new(move |key, at| mvcc::from_disk(seek(key, at)?))
    }

    /// Like [`Reader::seeker`], for any tier. The function returns what [`Reader::first_version`] does.
    #[doc(hidden)]
    fn seeker_in(&self, tier: Tier) -> TierSeeker<'_> {
        Box::new(move |key, at| self.first_version(key, &version::key(key, at), tier))
    }

    /// A cursor over the keys of `[start, end)` in total order, not positioned yet. It sees the state at its creation.
    fn cursor<'a>(&'a self, family: Family, start: &[u8], end: &[u8]) -> Box<dyn Cursor + 'a>;

    /// Like [`Reader::cursor`], for background work that reads much data once. It leaves the caches as they are.
    fn bulk_cursor<'a>(&'a self, family: Family, start: &[u8], end: &[u8]) -> Box<dyn Cursor + 'a> {
        self.cursor(family, start, end)
    }

    /// Like [`Reader::cursor`], but the cursor fails where it would read the disk. `None` if the reader has no such cursor.
    fn cached_cursor<'a>(&'a self, family: Family, start: &[u8], end: &[u8]) -> Option<Box<dyn Cursor + 'a>> {
        let _ = (family, start, end);
        None
    }

    /// Whether the recent scans of clients have found their blocks in memory.
    #[doc(hidden)]
    fn scan_probes(&self) -> Option<&crate::probes::Probes> {
        None
    }

    /// The index by which scans skip dead keys. It describes the newest state, so a snapshot has none.
    #[doc(hidden)]
    fn live_keys(&self) -> Option<&mvcc::LiveKeys> {
        None
    }

    /// Looks for the first page of an ascending scan in the row cache. `None` if the reader caches no page of this range.
    /// The cache describes the newest state, so a snapshot has none.
    fn cached_page(&self, range: (&[u8], &[u8]), at: Timestamp, limits: ScanLimits) -> Option<PageLookup> {
        let _ = (range, at, limits);
        None
    }

    /// Caches a page that was read after [`PageLookup::Miss`] with `writes`, unless its range may have changed since.
    fn cache_page(&self, page: CachedPage, writes: u64) {
        let _ = (page, writes);
    }

    /// The directory for the files of a [`Spill`](super::Spill). `None` keeps all values in memory.
    fn spill_directory(&self) -> Option<PathBuf> {
        None
    }
}

/// Finds the newest version of an encoded key at or before a timestamp.
pub type Seeker<'a> = Box<dyn FnMut(&[u8], Timestamp) -> Result<Option<Version>> + Send + 'a>;

/// Like [`Seeker`], in one tier. It finds the version's data key and stored value.
pub type TierSeeker<'a> = Box<dyn FnMut(&[u8], Timestamp) -> Result<Lookup<(Bytes, Bytes)>> + Send + 'a>;

/// Iterates over a range of keys. `entry` returns `None` outside of the range and after an error; `status` returns the
/// error.
pub trait Cursor: Send {
    /// Moves to the first key of the range.
    fn seek_first(&mut self);
    /// Moves to the last key of the range.
    fn seek_last(&mut self);
    /// Moves to the first key at or after `key`.
    fn seek(&mut self, key: &[u8]);
    /// Moves to the last key at or before `key`.
    fn seek_back(&mut self, key: &[u8]);
    /// Moves to the next key.
    fn next(&mut self);
    /// Moves to the previous key.
    fn previous(&mut self);
    /// Key and value at the cursor.
    fn entry(&self) -> Option<(&[u8], &[u8])>;
    /// The first read error, if there was one.
    fn status(&self) -> Result<()>;
}

/// Builds one sorted table file for [`Engine::install`].
pub trait TableWriter: Send {
    /// Adds an entry. Keys must be added in ascending order.
    fn add(&mut self, key: &[u8], value: &[u8]) -> Result<()>;
    /// Finishes and syncs the file; returns its size in bytes.
    fn finish(self: Box<Self>) -> Result<u64>;
}

/// Ranges `[start, end)` of family `Data`, ascending and without overlap.
pub type Ranges = Vec<(Bytes, Bytes)>;

/// A storage engine.
pub trait Engine: Reader {
    /// Applies a batch atomically and appends it to the write-ahead log, without making it durable.
    fn write(&self, batch: Batch) -> Result<()>;

    /// Like [`Engine::write`], and caches the rows of the encoded keys in `created`. These keys must have no stored
    /// version yet. If there are any, they and the batch must be sorted by key.
    #[doc(hidden)]
    fn write_and_cache(&self, batch: Batch, created: &[Bytes]) -> Result<()> {
        let _ = created;
        self.write(batch)
    }

    /// Makes everything written so far durable. After an error, all later writes and syncs fail too, so that the log
    /// writer ends the process.
    fn sync(&self) -> Result<()>;

    /// Fails if an earlier error has left the contents of the disk unknown. The call does not touch the disk.
    fn ensure_unbroken(&self) -> Result<()> {
        Ok(())
    }

    /// Durably writes a batch that removes the data of a replica, and deletes the files that hold nothing else. Until
    /// the call returns, no other caller may read or write in the ranges that the batch deletes. No stored key may be
    /// equal to the end of such a range, because RocksDB includes the end when it deletes files.
    fn erase(&self, batch: Batch) -> Result<()> {
        self.write(batch)?;
        self.sync()
    }

    /// Frees the disk space of deleted data: in the log, in the `unowned` ranges of family `Data`, and among the
    /// request outcomes of these ranges. An unowned range belongs to no replica. The call only removes data that is
    /// already deleted, so a replica that is created in such a range meanwhile loses nothing.
    ///
    /// Files are rewritten only if that frees enough space; with `urgent`, a smaller gain is enough. Returns false if
    /// the disk has too little free space for the rewrite, or if a snapshot still needs the data. This may take long.
    /// The default implementation suits an engine that keeps no deleted data.
    fn reclaim(&self, unowned: &Ranges, urgent: bool) -> Result<bool> {
        let _ = (unowned, urgent);
        Ok(true)
    }

    /// Removes purged entries from the files of family `Log`, and everything written so far from the files of the
    /// write-ahead log. Returns false if the disk has too little free space for that. Entries that an open snapshot
    /// sees stay. This may take long. The default implementation suits an engine that keeps no deleted data.
    fn rewrite_logs(&self) -> Result<bool> {
        Ok(true)
    }

    /// Reads the newest version of each encoded key at or before its timestamp, and caches the rows. Passes the results
    /// to `each` in order, until it breaks. Reads the disk.
    fn newest_versions(
        &self,
        wanted: &[(Bytes, Timestamp)],
        each: &mut dyn FnMut(Result<Option<Version>>) -> ControlFlow<()>,
    ) {
        let _ = wanted.iter().try_for_each(|(key, at)| {
            each(self.first_version(key, &version::key(key, *at), Tier::Disk).and_then(mvcc::from_disk))
        });
    }

    /// The reads that wait for the disk. An engine that never answers [`Lookup::NeedsDisk`] has none.
    fn misses(&self) -> Option<&Arc<Misses>> {
        None
    }

    /// A snapshot of the current state, kept for as long as the handle lives.
    fn snapshot(&self) -> Arc<dyn Reader>;

    /// A writer of a table file at `path` for family `Data`.
    fn table_writer(&self, path: &Path) -> Result<Box<dyn TableWriter>>;

    /// Replaces the contents of `ranges` in family `Data` by those of `files`, durably and atomically: readers see
    /// either the old or the new contents, also after a crash. Earlier writes are durable afterwards too.
    ///
    /// The files must be made by [`Engine::table_writer`], must not overlap and must lie inside the ranges. They are
    /// consumed. `name` (letters, digits, `-`) identifies the operation in the staging directory and in logs.
    fn install(&self, name: &str, ranges: &Ranges, files: &[PathBuf]) -> Result<()>;

    /// How far the compaction filter may trim each range.
    fn horizons(&self) -> &Horizons;

    /// Directory for files to be installed or sent, on the engine's own file system. It is emptied when the store
    /// opens.
    fn staging(&self) -> PathBuf;

    /// The feature level that a build must know to open the store.
    fn level(&self) -> Level {
        Level::PREVIOUS
    }

    /// Durably marks the store, so that only builds that know this feature level can open it. A store that is marked
    /// with a higher level keeps it. The default implementation suits an engine whose data no other build opens.
    fn raise_level(&self, level: Level) -> Result<()> {
        let _ = level;
        Ok(())
    }

    /// Compacts a range of family `Data` completely, which drops everything that the horizons allow, deletions
    /// included. This may take long.
    fn compact(&self, start: &[u8], end: &[u8]) -> Result<()>;

    /// Free disk space in bytes. Below [`Engine::reserve_bytes`], proposals should be refused.
    fn free_bytes(&self) -> Result<u64>;

    /// Disk space to be kept free, in bytes.
    fn reserve_bytes(&self) -> Result<u64> {
        Ok(super::RESERVE_BYTES)
    }

    /// Approximate size of `[start, end)` of family `Data` in bytes. Data that is not in a table file yet may be left
    /// out.
    fn bytes_in(&self, start: &[u8], end: &[u8]) -> Result<u64>;

    /// Reports that calls wait for the processor. The engine then slows down its background work for a second, as far
    /// as that makes no writer wait.
    fn yield_processor(&self) {}

    /// Names and values of the storage gauges (sizes, files, cache use).
    fn gauges(&self) -> Vec<(&'static str, f64)>;
}

/// Sorts ranges, and joins those that overlap or touch.
pub fn joined(mut ranges: Ranges) -> Ranges {
    ranges.sort();
    ranges.dedup_by(|(start, end), (_, before)| {
        let touches = start <= before;
        if touches && end > before {
            *before = end.clone();
        }
        touches
    });
    ranges
}
