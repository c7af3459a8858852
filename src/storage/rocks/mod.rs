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
mod engine;
mod large_batch;
pub(crate) mod log_preparer;
mod mark;
mod options;
mod reader;
mod rows;
mod segment;
mod space;
mod table;

use std::path::PathBuf;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;
use rocksdb::{BottommostLevelCompaction, Cache, ColumnFamily, CompactOptions, DB, WriteOptions};
use trivet_base::types::Level;

use self::background::PACER;
use self::directory::StoreDirectory;
use self::log_preparer::LogPreparer;
pub use self::options::Options;
use self::reader::PointReads;
use self::rows::RowCache;
use super::misses::Misses;
use super::probes::Probes;
use super::{Engine, Error, Family, Horizons, Result, mvcc};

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
