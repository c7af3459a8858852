//! The engine of a running node: RocksDB.
//!
//! A write is one RocksDB batch over all families. The call only appends it to the buffer of the write-ahead log and
//! inserts it into the memtables. [`Rocks::sync`] writes the buffer to the file and makes it durable, for all earlier
//! writers at once. Reads of single keys and versions use prefix filters; cursors iterate in total order between
//! bounds.
//!
//! This module adds to RocksDB:
//!
//! - the mark: a stored position that reveals when the log has lost durable records (`mark.rs`);
//! - the preparation of the log's file ahead of its records, which makes small syncs faster (`log_preparer.rs`);
//! - the store's directory, with a precise error when it cannot be opened (`directory.rs`);
//! - lasting failures: after a failed sync, all writes and syncs fail, so the log writer ends the process;
//! - the trimming of history (`../filter.rs`);
//! - a cache of rows, which answers most reads of single keys and of short pages (`rows.rs`);
//! - pauses of flushes and compactions while the node is overloaded (`background.rs`);
//! - large batches that need little memory (`large_batch.rs`);
//! - atomic installs. The files of a snapshot are ingested together with small files that each hold only a range
//!   deletion. RocksDB gives the deletions lower sequence numbers than the snapshot's files, and adds all files by one
//!   record of its manifest. So no reader ever finds a range that is empty or partly old, not even after a crash.

mod background;
mod directory;
mod large_batch;
pub(crate) mod log_preparer;
mod mark;
mod options;
mod reader;
mod rows;
mod segment;
mod space;
mod table;

use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use parking_lot::Mutex;
use rocksdb::{
    BottommostLevelCompaction, Cache, ColumnFamily, CompactOptions, DB, IngestExternalFileOptions, SstFileWriter,
    WriteBatch, WriteOptions,
};

use self::background::PACER;
use self::directory::StoreDirectory;
pub use self::options::Options;
use trivet_base::keyspace::{side, version};
use trivet_base::types::{Level, Timestamp};

use self::large_batch::{LARGE_BATCH_BYTES, LargeBatch};
use self::log_preparer::LogPreparer;
use self::reader::{BlockCaching, PointReads, RocksSnapshot};
use self::rows::RowCache;
use self::table::TableFile;
use super::misses::Misses;
use super::mvcc::{self, CachedPage, PageLookup, ScanLimits, Version};
use super::probes::Probes;
use super::{
    Batch, Cursor, Engine, Error, Family, Horizons, Lookup, Mutation, RESERVE_BYTES, RESERVE_PART, Ranges, Reader,
    Result, TableWriter, Tier, metrics, sweep,
};

/// Bytes that a change needs in a RocksDB write batch besides its key and value.
const CHANGE_OVERHEAD_BYTES: usize = 12;
/// Flushes stop pausing when the next memtable is this full, in percent. Writers wait when it is completely full.
const MEMTABLE_URGENT_PERCENT: usize = 75;
/// Compactions stop pausing when a family has this many files on level 0. RocksDB delays writers at 20.
const NEW_FILES_URGENT: u64 = 12;

/// The open database, with everything that must live at least as long. Snapshots may keep it open after the engine is
/// dropped.
struct Database {
    // Declared first, so that the database closes before the directory's lock is released.
    db: DB,
    directory: Mutex<StoreDirectory>,
    cache: Cache,
    horizons: Arc<Horizons>,
}

impl Database {
    fn family(&self, family: Family) -> &ColumnFamily {
        self.db.cf_handle(options::name(family)).expect("all families are opened with the database")
    }
}

/// What a store is opened for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Access {
    Read,
    Write,
}

/// The storage engine on disk.
pub struct Rocks {
    reads: PointReads,
    writes: WriteOptions,
    preparer: LogPreparer,
    rows: RowCache,
    live_keys: mvcc::LiveKeys,
    probes: Probes,
    scan_probes: Probes,
    misses: Arc<Misses>,
    database: Arc<Database>,
    /// The newest sequence number that a finished sync covered.
    synced: AtomicU64,
    /// Sequence number of the last removal of a replica's data; 0 if there was none since the start. Snapshots older
    /// than this still need the removed data.
    erased: AtomicU64,
    path: PathBuf,
    options: Options,
    /// Held by an install, by the removal of a replica's data, and by a sweep, so that only one of them runs at a time.
    replacing: Mutex<()>,
    /// The first error that left the contents of the disk unknown, in any thread. RocksDB forgets some such errors, and
    /// reports others only to the next writer.
    broken: OnceLock<Error>,
    access: Access,
}

impl Rocks {
    /// Opens the store in a directory, or creates it there.
    ///
    /// Returns [`Error::Locked`] if the directory is in use, [`Error::Foreign`] if it is not a Trivet store,
    /// [`Error::LogShrank`] if the log lost durable records, and [`Error::Corruption`] if files are missing or damaged.
    pub fn open(options: &Options) -> Result<Arc<Rocks>> {
        Rocks::open_for(Access::Write, options)
    }

    /// Opens a store that an earlier release could still open, and leaves its files as they are. All writes fail.
    /// `None` if the directory has no such store. The errors are those of [`Rocks::open`].
    pub fn inspect_earlier(options: &Options) -> Result<Option<Arc<Rocks>>> {
        match directory::read_format(&options.directory)? {
            Some(level) if level < Level::NEWEST => Rocks::open_for(Access::Read, options).map(Some),
            _ => Ok(None),
        }
    }

    fn open_for(access: Access, options: &Options) -> Result<Arc<Rocks>> {
        let path = options.directory.clone();
        let mut directory = StoreDirectory::open(&path)?;

        let horizons = Arc::new(Horizons::new());
        let cache = Cache::new_lru_cache(options.block_cache_capacity());
        let mut database_options = options::database(options);
        database_options.create_if_missing(directory.is_new);
        let families = options::families(options, directory.level, &cache, &horizons);
        let db = match access {
            Access::Read => {
                DB::open_cf_descriptors_read_only(&database_options, directory.database(), families, false)?
            }
            Access::Write => {
                directory.empty_staging()?;
                DB::open_cf_descriptors(&database_options, directory.database(), families)?
            }
        };

        // RocksDB drops everything after a damaged record without an error. Only the mark reveals such a loss.
        let recovered = db.latest_sequence_number();
        let synced = directory.mark.sequence();
        if recovered < synced {
            return Err(Error::LogShrank { directory: path, synced, recovered });
        }
        directory.finish_creation()?;

        let mut writes = WriteOptions::default();
        writes.set_sync(false);
        Ok(Arc::new(Rocks {
            reads: PointReads::new(None),
            writes,
            preparer: LogPreparer::new(directory.database()),
            rows: RowCache::new(options.row_cache_bytes),
            live_keys: mvcc::LiveKeys::new(mvcc::IndexThresholds::USUAL),
            probes: Probes::default(),
            scan_probes: Probes::default(),
            misses: Misses::new(),
            database: Arc::new(Database { db, directory: Mutex::new(directory), cache, horizons }),
            synced: AtomicU64::new(synced),
            erased: AtomicU64::new(0),
            path,
            options: options.clone(),
            replacing: Mutex::new(()),
            broken: OnceLock::new(),
            access,
        }))
    }

    fn db(&self) -> &DB {
        &self.database.db
    }

    /// Makes all later writes and syncs fail with this error. The log writer then ends the process, also if the error
    /// occurred in another thread.
    fn break_with(&self, error: &Error) {
        self.broken.get_or_init(|| error.clone());
    }

    /// Like [`Rocks::break_with`], for work that is safe to repeat after a full disk or a damaged input file. Only an
    /// input/output error breaks the store, because a sync may have failed.
    fn break_if_io(&self, error: &Error) {
        if matches!(error, Error::Io(_)) {
            self.break_with(error);
        }
    }

    /// Size and free space of the device.
    fn device(&self) -> Result<rustix::fs::StatVfs> {
        rustix::fs::statvfs(&self.path)
            .map_err(|error| Error::io("cannot read the free space of", &self.path, error.into()))
    }

    fn table_options(&self) -> rocksdb::Options {
        options::data_tables(&self.database.cache)
    }

    /// An integer property of a family in RocksDB; 0 if RocksDB does not know it.
    fn property(&self, family: Family, name: &str) -> u64 {
        self.db().property_int_value_cf(self.database.family(family), name).ok().flatten().unwrap_or(0)
    }

    /// Writes the memtables of a family to a file.
    fn flush(&self, family: Family) -> Result<()> {
        Ok(self.preparer.paused(|| self.db().flush_cf(self.database.family(family)))?)
    }

    /// Compacts a range of a family, or all of it.
    fn compact_range(&self, family: Family, range: Option<(&[u8], &[u8])>) -> Result<()> {
        let mut options = CompactOptions::default();
        options.set_exclusive_manual_compaction(false);
        options.set_bottommost_level_compaction(BottommostLevelCompaction::ForceOptimized);

        // RocksDB's C interface does not return the result of a compaction, but its count of background errors reveals
        // a failure.
        let failures = || self.db().property_int_value("rocksdb.background-errors").ok().flatten();
        let before = failures();
        let (start, end) = range.unzip();
        self.preparer.paused(|| self.db().compact_range_cf_opt(self.database.family(family), start, end, &options));

        if failures() == before {
            return Ok(());
        }
        Err(Error::Io(format!(
            "a compaction of family {} failed; the file store/db/LOG in the data directory names the cause",
            options::name(family)
        )))
    }

    /// Writes the memtables to files and waits for the compactions that follow.
    #[cfg(test)]
    pub(super) fn flush_for_test(&self) {
        self.sync().expect("a sync in a test");
        self.flush(Family::Data).expect("a flush in a test");
        self.db().wait_for_compact(&rocksdb::WaitForCompactOptions::default()).expect("compactions in a test");
    }

    /// Runs `work` while no compaction runs and no file is deleted.
    #[cfg(test)]
    pub(super) fn while_still_for_test<T>(&self, work: impl FnOnce() -> T) -> T {
        self.db().wait_for_compact(&rocksdb::WaitForCompactOptions::default()).expect("compactions in a test");
        self.db().disable_file_deletions().expect("no deletions for a moment");
        let result = work();
        self.db().enable_file_deletions().expect("deletions again");
        result
    }

    /// For each range, writes a table file that contains only the deletion of this range. An install ingests these
    /// files.
    fn write_deletions(&self, name: &str, ranges: &Ranges) -> Result<Vec<PathBuf>> {
        let options = self.table_options();
        let staging = self.staging();
        let mut paths = Vec::with_capacity(ranges.len());
        for (number, (start, end)) in ranges.iter().enumerate() {
            if start >= end {
                continue;
            }

            let path = staging.join(format!("{name}.deletion-{number}.sst"));
            let mut writer = SstFileWriter::create(&options);
            writer.open(&path)?;
            writer.delete_range(start, end)?;
            writer.finish()?;
            paths.push(path);
        }
        Ok(paths)
    }
}

impl Drop for Rocks {
    /// Closes the store cleanly: all writes and the mark become durable.
    fn drop(&mut self) {
        if self.access == Access::Read {
            return;
        }

        let _hurry = PACER.hurry();
        let closed = self.sync().and_then(|()| self.database.directory.lock().mark.sync());
        if let Err(error) = closed {
            tracing::error!(%error, "storage was not closed cleanly; no acknowledged write is lost");
        }
    }
}

impl Reader for Rocks {
    fn get(&self, family: Family, key: &[u8], tier: Tier) -> Result<Lookup<Bytes>> {
        self.reads.get(self.db(), self.database.family(family), key, tier)
    }

    fn first_version(&self, prefix: &[u8], from: &[u8], tier: Tier) -> Result<Lookup<(Bytes, Bytes)>> {
        self.rows.first_version(prefix, from, tier, |from| {
            let read =
                || reader::first_version(self.db(), self.database.family(Family::Data), None, prefix, from, tier);
            if tier == Tier::Cache { self.probes.run(read) } else { read() }
        })
    }

    fn seeker_in(&self, tier: Tier) -> crate::TierSeeker<'_> {
        // Creating an iterator costs as much as a seek. So it is kept until it may lack a write of the wanted key.
        let mut iterator = None;
        let mut created_after = 0;
        Box::new(move |key, at| {
            // Only the iterator gets the tier. With `Tier::Cache`, lookups of history would fill the row cache.
            let found = self.rows.first_version(key, &version::transient_key(key, at), Tier::Disk, |from| {
                iterator.take_if(|_| self.rows.may_have_changed(key, created_after));
                let iterator = iterator.get_or_insert_with(|| {
                    created_after = self.rows.last_write();
                    reader::versions(self.db(), self.database.family(Family::Data), None, tier)
                });
                reader::seek_version(iterator, key, from)
            });
            iterator.take_if(|_| matches!(found, Err(_) | Ok(Lookup::NeedsDisk)));
            found
        })
    }

    fn cursor<'a>(&'a self, family: Family, start: &[u8], end: &[u8]) -> Box<dyn Cursor + 'a> {
        reader::cursor(self.db(), self.database.family(family), None, start, end, BlockCaching::Keep)
    }

    fn bulk_cursor<'a>(&'a self, family: Family, start: &[u8], end: &[u8]) -> Box<dyn Cursor + 'a> {
        reader::cursor(self.db(), self.database.family(family), None, start, end, BlockCaching::Discard)
    }

    fn cached_cursor<'a>(&'a self, family: Family, start: &[u8], end: &[u8]) -> Option<Box<dyn Cursor + 'a>> {
        Some(reader::cursor(self.db(), self.database.family(family), None, start, end, BlockCaching::OnlyCached))
    }

    fn scan_probes(&self) -> Option<&Probes> {
        Some(&self.scan_probes)
    }

    fn live_keys(&self) -> Option<&mvcc::LiveKeys> {
        Some(&self.live_keys)
    }

    fn cached_page(&self, range: (&[u8], &[u8]), at: Timestamp, limits: ScanLimits) -> Option<PageLookup> {
        self.rows.find_page(range, at, limits)
    }

    fn cache_page(&self, page: CachedPage, writes: u64) {
        self.rows.put_page(page, writes);
    }

    fn spill_directory(&self) -> Option<PathBuf> {
        Some(self.staging())
    }
}

impl Engine for Rocks {
    fn write(&self, batch: Batch) -> Result<()> {
        self.write_and_cache(batch, &[])
    }

    fn write_and_cache(&self, batch: Batch, created: &[Bytes]) -> Result<()> {
        if batch.is_empty() {
            return Ok(());
        }
        self.ensure_unbroken()?;

        let families = [Family::Log, Family::Raft, Family::Data].map(|family| self.database.family(family));
        let bytes: usize = batch.changes.iter().map(|change| change.bytes() + CHANGE_OVERHEAD_BYTES).sum();
        if bytes > LARGE_BATCH_BYTES
            && let Some(large) = LargeBatch::if_large(&batch)
        {
            return large.install(self, &self.table_options());
        }

        let mut writes = WriteBatch::with_capacity_bytes(bytes);
        for change in &batch.changes {
            match change {
                Mutation::Put(family, key, value) => writes.put_cf(families[*family as usize], key, value),
                Mutation::Delete(family, key) => writes.delete_cf(families[*family as usize], key),
                Mutation::DeleteRange(family, start, end) if start < end => {
                    writes.delete_range_cf(families[*family as usize], start, end);
                }
                Mutation::DeleteRange(..) => {}
            }
        }

        self.preparer.note_batch(writes.size_in_bytes());
        let written = self.preparer.paused(|| self.db().write_opt(writes, &self.writes));
        PACER.written(bytes);
        self.rows.written(&batch, created);
        match written {
            Ok(()) => self.live_keys.written(&batch),
            Err(_) => self.live_keys.clear(),
        }
        // After a failed flush RocksDB fails all writes. If that stops all replicas, the log writer writes no more.
        written.map_err(Error::from).inspect_err(|error| self.break_if_io(error))
    }

    fn sync(&self) -> Result<()> {
        self.ensure_unbroken()?;

        // Get the number before the sync. Every write up to it is already in the log's buffer, so the sync covers it.
        let sequence = self.db().latest_sequence_number();
        let pending = self.database.horizons.before_sync();
        if sequence > self.synced.load(Ordering::Acquire) {
            let flushed = self.db().flush_wal(true).map_err(Error::from);
            let marked = flushed.and_then(|()| self.database.directory.lock().mark.raise(sequence));
            marked.inspect_err(|error| self.break_with(error))?;
            self.synced.fetch_max(sequence, Ordering::AcqRel);
            self.preparer.after_sync();
        }

        self.database.horizons.after_sync(pending);
        Ok(())
    }

    fn ensure_unbroken(&self) -> Result<()> {
        self.broken.get().cloned().map_or(Ok(()), Err)
    }

    fn newest_versions(
        &self,
        wanted: &[(Bytes, Timestamp)],
        each: &mut dyn FnMut(Result<Option<Version>>) -> ControlFlow<()>,
    ) {
        // All lookups begin before the iterator exists. Otherwise its state could put a replaced row into the cache.
        let begun: Vec<_> = wanted.iter().map(|(key, _)| self.rows.begin(key)).collect();
        let create = || reader::versions(self.db(), self.database.family(Family::Data), None, Tier::Disk);
        let mut iterator = None;

        let _ = wanted.iter().zip(begun).try_for_each(|((key, at), cached)| {
            let read = |from: &[u8]| reader::seek_version(iterator.get_or_insert_with(create), key, from);
            let found = self.rows.finish(cached, key, &version::transient_key(key, *at), read);
            // A damaged block must not fail the keys of other readers.
            iterator.take_if(|_| found.is_err());
            each(found.and_then(mvcc::from_disk))
        });
    }

    fn misses(&self) -> Option<&Arc<Misses>> {
        Some(&self.misses)
    }

    fn snapshot(&self) -> Arc<dyn Reader> {
        Arc::new(RocksSnapshot::new(self.database.clone()))
    }

    fn table_writer(&self, path: &Path) -> Result<Box<dyn TableWriter>> {
        Ok(Box::new(TableFile::create(self.table_options(), path)?))
    }

    fn install(&self, name: &str, ranges: &Ranges, files: &[PathBuf]) -> Result<()> {
        let _hurry = PACER.hurry();
        let _one_at_a_time = self.replacing.lock();

        // The ingested files are durable at once, so earlier writes must become durable first.
        self.sync()?;
        let mut paths = self.write_deletions(name, ranges).inspect_err(|error| self.break_if_io(error))?;
        paths.extend_from_slice(files);
        if paths.is_empty() {
            return Ok(());
        }

        let mut options = IngestExternalFileOptions::default();
        options.set_move_files(true);
        options.set_snapshot_consistency(true);
        options.set_allow_global_seqno(true);
        options.set_allow_blocking_flush(true);
        let data = self.database.family(Family::Data);
        let ingested = self.preparer.paused(|| self.db().ingest_external_file_cf_opts(data, &options, paths.clone()));
        // The files bypass `write`, so any cached row may be outdated.
        self.rows.clear();
        self.live_keys.clear();
        ingested.map_err(Error::from).inspect_err(|error| self.break_if_io(error))?;

        for path in &paths {
            match std::fs::remove_file(path) {
                Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                    return Err(Error::io("cannot remove", path, error));
                }
                _ => {}
            }
        }

        self.sync()?;
        tracing::info!(name, files = files.len(), "installed the files of a snapshot");
        Ok(())
    }

    fn horizons(&self) -> &Horizons {
        &self.database.horizons
    }

    fn staging(&self) -> PathBuf {
        self.database.directory.lock().staging()
    }

    fn level(&self) -> Level {
        self.database.directory.lock().level
    }

    fn raise_level(&self, level: Level) -> Result<()> {
        let mut directory = self.database.directory.lock();
        let gains_zstd = directory.level < Level::PREVIOUS && level >= Level::PREVIOUS;
        directory.raise_level(level).inspect_err(|error| self.break_if_io(error))?;
        drop(directory);

        if gains_zstd {
            let changed = self.db().set_options_cf(self.database.family(Family::Data), &[options::ZSTD_ON_LAST_LEVEL]);
            changed.map_err(Error::from).inspect_err(|error| self.break_if_io(error))?;
        }
        Ok(())
    }

    fn compact(&self, start: &[u8], end: &[u8]) -> Result<()> {
        let _hurry = PACER.hurry();
        self.sync()?;
        {
            let _not_while_replacing = self.replacing.lock();
            sweep::sweep(self, self.horizons(), start, end)?;
        }

        self.compact_range(Family::Data, Some((start, end)))?;
        let beside = [side::outcome_range(start, end), side::pending_range(start, end)];
        beside.iter().try_for_each(|(start, end)| self.compact_range(Family::Data, Some((&start[..], &end[..]))))
    }

    fn erase(&self, batch: Batch) -> Result<()> {
        // Wait for a running sweep. Otherwise it could still delete keys of this range after a new replica has written
        // there.
        let _one_at_a_time = self.replacing.lock();
        self.write(batch.clone())?;
        self.erased.store(self.db().latest_sequence_number(), Ordering::Release);
        self.sync()?;
        self.remove_files(&batch)
    }

    fn reclaim(&self, unowned: &Ranges, urgent: bool) -> Result<bool> {
        let _hurry = PACER.hurry();
        self.rewrite_deleted(unowned, urgent)
    }

    fn rewrite_logs(&self) -> Result<bool> {
        let _hurry = PACER.hurry();
        Ok(self.clear_write_ahead_log()? && self.compact_log()?)
    }

    fn free_bytes(&self) -> Result<u64> {
        let space = self.device()?;
        Ok(space.f_bavail.saturating_mul(space.f_frsize))
    }

    fn reserve_bytes(&self) -> Result<u64> {
        let space = self.device()?;
        Ok(RESERVE_BYTES.min(space.f_blocks.saturating_mul(space.f_frsize) / RESERVE_PART))
    }

    fn bytes_in(&self, start: &[u8], end: &[u8]) -> Result<u64> {
        Ok(self.file_bytes(Family::Data, &[(start, end)]))
    }

    fn yield_processor(&self) {
        let spare = |family, memtable_bytes: usize| {
            if self.property(family, "rocksdb.num-files-at-level0") >= NEW_FILES_URGENT {
                return 0;
            }
            let flushing = self.property(family, "rocksdb.num-immutable-mem-table") > 0;
            let filled = if flushing { self.property(family, "rocksdb.cur-size-active-mem-table") } else { 0 };
            (memtable_bytes / 100 * MEMTABLE_URGENT_PERCENT).saturating_sub(filled as usize)
        };

        let memtable = self.options.memtable_bytes();
        // Family `Raft` gets few of the bytes, but its flush waits behind those of the other families.
        let urgent = spare(Family::Raft, self.options.raft_memtable_bytes()) == 0;
        PACER.slow_down(if urgent { 0 } else { spare(Family::Log, memtable).min(spare(Family::Data, memtable)) });
    }

    fn gauges(&self) -> Vec<(&'static str, f64)> {
        let property = |family, name: &str| self.property(family, name) as f64;
        let sum =
            |name: &str| [Family::Log, Family::Raft, Family::Data].map(|family| property(family, name)).iter().sum();

        vec![
            (metrics::MEMTABLE_BYTES, sum("rocksdb.cur-size-all-mem-tables")),
            (metrics::LOG_TABLE_BYTES, property(Family::Log, "rocksdb.total-sst-files-size")),
            (metrics::DATA_TABLE_BYTES, property(Family::Data, "rocksdb.total-sst-files-size")),
            (metrics::DATA_KEYS, property(Family::Data, "rocksdb.estimate-num-keys")),
            (metrics::COMPACTION_PENDING_BYTES, sum("rocksdb.estimate-pending-compaction-bytes")),
            (metrics::WRITES_STOPPED, property(Family::Data, "rocksdb.is-write-stopped")),
            (metrics::SNAPSHOTS, property(Family::Data, "rocksdb.num-snapshots")),
            (metrics::BLOCK_CACHE_BYTES, self.database.cache.get_usage() as f64),
            (metrics::ROW_CACHE_BYTES, self.rows.bytes() as f64),
            (metrics::FREE_BYTES, self.free_bytes().map_or(f64::NAN, |free| free as f64)),
        ]
    }
}
