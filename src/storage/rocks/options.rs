//! RocksDB's configuration: three families over one write-ahead log. Their memory is limited by the sizes of the block
//! cache and of the write buffer.

use std::path::PathBuf;
use std::sync::Arc;

use rocksdb::{
    BlockBasedIndexType, BlockBasedOptions, Cache, ColumnFamilyDescriptor, DBCompactionStyle, DBCompressionType,
    DBRecoveryMode, LogLevel, SliceTransform,
};
use trivet_base::keyspace::version::TIMESTAMP_BYTES;
use trivet_base::types::Level;

use super::super::filter::TrimFilterFactory;
use super::super::{Family, Horizons};
use super::background::PACER;

/// Settings of a store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Options {
    /// Directory of the store. It is created if it does not exist.
    pub directory: PathBuf,
    /// Memory for blocks, indexes and filters read from files, in bytes. It is allocated as needed.
    pub block_cache_bytes: usize,
    /// Memory for rows that were read lately, in bytes. It is allocated as needed.
    pub row_cache_bytes: usize,
    /// Memory for writes that are not in a file yet, over all families, in bytes. It is allocated as needed. Writers
    /// wait when it is full.
    pub write_buffer_bytes: usize,
    /// Threads for flushes and compactions. A store with a small block cache uses fewer.
    pub background_jobs: u16,
    /// Maximum number of table files kept open. Others are opened again when they are read.
    pub open_files_max: usize,
    /// The id of the node. Stores with consecutive ids compact at different times, although they get the same writes.
    pub node: u64,
}

impl Options {
    /// Settings for a small store in `directory`: an idle node stays far below 100 MB of memory, a busy one below 300
    /// MB.
    pub fn new(directory: impl Into<PathBuf>) -> Options {
        Options {
            directory: directory.into(),
            block_cache_bytes: 64 << 20,
            row_cache_bytes: 64 << 20,
            write_buffer_bytes: 48 << 20,
            background_jobs: jobs_for(std::thread::available_parallelism().map_or(1, usize::from)),
            open_files_max: OPEN_FILES_MAX,
            node: 1,
        }
    }

    /// The number of threads for flushes and compactions whose buffers fit into the memory.
    fn affordable_jobs(&self) -> usize {
        let fitting = (self.block_cache_bytes / CACHE_BYTES_PER_JOB).max(JOBS_MIN);
        usize::from(self.background_jobs).clamp(1, fitting)
    }

    /// The number of new files of family `Data` that starts a compaction: one less than usual, the usual one, or one more.
    fn data_files_before_compaction(&self) -> i32 {
        DATA_FILES_BEFORE_COMPACTION - 1 + (self.node % 3) as i32
    }

    /// The capacity that keeps the block cache near its size. RocksDB does not count the allocator's rounding, which
    /// can be a fifth of the memory of a block.
    pub(super) fn block_cache_capacity(&self) -> usize {
        self.block_cache_bytes - self.block_cache_bytes.saturating_sub(SMALL_CACHE_BYTES) / 5
    }

    /// Size of a memtable of family `Raft`.
    pub(super) fn raft_memtable_bytes(&self) -> usize {
        (self.write_buffer_bytes / RAFT_MEMTABLE_PART).min(RAFT_MEMTABLE_BYTES_MAX)
    }

    /// Size of a memtable of the families `Log` and `Data`. Log entries and versions hold the same bytes and are
    /// written at the same rate, so both get the same memory.
    pub(super) fn memtable_bytes(&self) -> usize {
        (self.write_buffer_bytes / MEMTABLES - self.raft_memtable_bytes()) / 2
    }
}

/// Flushes and compactions may use half of the cores.
fn jobs_for(cores: usize) -> u16 {
    (cores / 2).clamp(JOBS_MIN, JOBS_MAX) as u16
}

/// One flush and one compaction can always run together.
const JOBS_MIN: usize = 2;
/// Each running compaction needs free disk space, and competes with the log for the device.
const JOBS_MAX: usize = 8;
/// A store gets one background job for this much block cache. A compaction buffers each of its files, and a node's
/// reserve for that grows with its memory budget, as the block cache does.
const CACHE_BYTES_PER_JOB: usize = 32 << 20;
/// Up to this size of the block cache, the allocator's rounding is too small to need a reserve.
const SMALL_CACHE_BYTES: usize = 64 << 20;
/// Size of a block. With rows of about 300 bytes, a point read decompresses 25 rows. With blocks of 32 KiB, it would
/// decompress 100.
const BLOCK_BYTES: usize = 8 << 10;
/// Bits per key of the bloom filters. With ten, about one in a hundred reads of absent keys reads a block in vain.
const BLOOM_BITS: f64 = 10.0;
/// Size of the bloom filter for prefixes in a memtable of family `Data`, as a share of the memtable. Most reads of
/// absent keys need only this filter.
const MEMTABLE_BLOOM: f64 = 0.02;
/// Memtables per family: one is written to a file while the next one is filled. When both are full, writers wait.
const MEMTABLES: usize = 2;
/// Largest memtable of family `Raft`. It gets few writes, and a large memtable would keep old files of the write-ahead
/// log from being deleted.
const RAFT_MEMTABLE_BYTES_MAX: usize = 1 << 20;
/// The memtable of family `Raft` takes at most the size of the write buffer divided by this number.
const RAFT_MEMTABLE_PART: usize = 16;
/// Total size of the write-ahead log's files. Beyond it, RocksDB flushes the family that still needs the oldest file.
const LOG_FILES_BYTES_MAX: u64 = 96 << 20;
/// Number of old files of the write-ahead log that are kept for reuse. An fsync of a file that does not grow writes no
/// metadata, which can halve its time.
pub(super) const RECYCLED_LOG_FILES: usize = 2;
/// Number of new files of family `Log` that starts a compaction. By then most of their entries have been purged and
/// need not be rewritten. Entries are read by scans of one group, so a few more files cost little.
const LOG_FILES_BEFORE_COMPACTION: i32 = 8;
/// The usual number of new files of family `Data` that starts a compaction. RocksDB's default is four. With eight, a scan
/// looks into a few more files, but compaction rewrites data less often, which matters more: with four files, compaction
/// takes two fifths of the processor time under a write load. Reads of single keys skip files by their filters.
const DATA_FILES_BEFORE_COMPACTION: i32 = 8;
/// The level that receives the new files of family `Data` holds at most this many memtables. Each compaction of new
/// files rewrites all of it, so RocksDB's fixed size would make a store with small memtables write several times as much.
const BASE_LEVEL_MEMTABLES: usize = 2 * DATA_FILES_BEFORE_COMPACTION as usize;
/// Largest size of that level, which is RocksDB's default.
const BASE_LEVEL_BYTES_MAX: usize = 256 << 20;
/// The default of [`Options::open_files_max`].
const OPEN_FILES_MAX: usize = 512;
/// Table files are written to the disk in steps of this size, so that the log's fsync never waits for the whole output
/// of a flush.
const WRITEBACK_BYTES: u64 = 1 << 20;
/// Age at which a file is compacted in any case. A node compacts all files once a day, so a shorter time would rewrite
/// them twice.
const PERIODIC_COMPACTION_SECONDS: u64 = 3 * 24 * 60 * 60;
/// The effort of zstd. The lowest one keeps compactions cheap.
const ZSTD_EFFORT: i32 = 1;
/// The option that an open store gets with the mark [`Level::PREVIOUS`]. Some older builds cannot read such files.
pub(super) const ZSTD_ON_LAST_LEVEL: (&str, &str) = ("bottommost_compression", "kZSTD");

/// The name of a family on disk.
pub(super) fn name(family: Family) -> &'static str {
    match family {
        Family::Log => "log",
        Family::Raft => "raft",
        Family::Data => "data",
    }
}

/// Options for the whole database.
pub(super) fn database(options: &Options) -> rocksdb::Options {
    let mut db = rocksdb::Options::default();
    db.create_missing_column_families(true);

    // A torn tail is dropped. The mark (`mark.rs`) then shows whether synced records were lost with it.
    db.set_wal_recovery_mode(DBRecoveryMode::PointInTime);
    db.set_track_and_verify_wals_in_manifest(true);
    // Only the log writer decides when buffered bytes go to the file: one write and one fsync per batch.
    db.set_manual_wal_flush(true);
    db.set_recycle_log_file_num(RECYCLED_LOG_FILES);
    // All families change their memtables together. So the files of the write-ahead log have equal sizes and end one at
    // a time, and each is reused. Otherwise family `Raft` would keep many of them, and most would be deleted.
    db.set_atomic_flush(true);
    db.set_max_total_wal_size(LOG_FILES_BYTES_MAX);

    db.set_db_write_buffer_size(options.write_buffer_bytes);
    db.set_max_background_jobs(options.affordable_jobs() as i32);
    // The compaction filter must see all versions of a key in one pass, so a compaction must not be split.
    db.set_max_subcompactions(1);
    db.set_bytes_per_sync(WRITEBACK_BYTES);
    db.set_max_open_files(i32::try_from(options.open_files_max).unwrap_or(i32::MAX));
    db.set_max_file_opening_threads(2);

    // A node has few writers and few cores. A writer that spins while it waits for the write queue takes the core from
    // the writer that holds the queue.
    db.set_enable_write_thread_adaptive_yield(false);
    db.set_avoid_unnecessary_blocking_io(true);

    db.set_log_level(LogLevel::Warn);
    db.set_keep_log_file_num(2);
    db.set_max_log_file_size(1 << 20);
    db.set_stats_dump_period_sec(0);
    db.set_stats_persist_period_sec(0);
    db
}

/// The families with their options. They share one block cache.
pub(super) fn families(
    options: &Options,
    level: Level,
    cache: &Cache,
    horizons: &Arc<Horizons>,
) -> Vec<ColumnFamilyDescriptor> {
    let raft_memtable = options.raft_memtable_bytes();
    let memtable = options.memtable_bytes();

    let mut data = data_tables(cache);
    data.set_write_buffer_size(memtable);
    data.set_memtable_prefix_bloom_ratio(MEMTABLE_BLOOM);
    data.set_compaction_filter_factory(TrimFilterFactory::new(horizons.clone()));
    data.set_level_zero_file_num_compaction_trigger(options.data_files_before_compaction());
    data.set_max_bytes_for_level_base((memtable * BASE_LEVEL_MEMTABLES).min(BASE_LEVEL_BYTES_MAX) as u64);
    data.set_periodic_compaction_seconds(PERIODIC_COMPACTION_SECONDS);

    // The zeros are options of zlib, and the size of a dictionary.
    data.set_bottommost_compression_options(0, ZSTD_EFFORT, 0, 0, true);
    if level >= Level::PREVIOUS {
        data.set_bottommost_compression_type(DBCompressionType::Zstd);
    }

    // Entries live only until the next purge, mostly in memory, so compressing them is not worthwhile.
    let mut log = tables(cache, DBCompressionType::None, KeyFilter::Bloom);
    // No key has a prefix, so the filter stays empty. It exists because RocksDB then calls `has_no_prefix` for each
    // key.
    log.set_prefix_extractor(SliceTransform::create("trivet.none", |key| key, Some(has_no_prefix)));
    log.set_write_buffer_size(memtable);
    log.set_level_zero_file_num_compaction_trigger(LOG_FILES_BEFORE_COMPACTION);
    // This style merges files of similar size. So an entry that survives several purges is rewritten once or twice, not
    // with every new file.
    log.set_compaction_style(DBCompactionStyle::Universal);

    let mut raft = tables(cache, DBCompressionType::None, KeyFilter::None);
    raft.set_write_buffer_size(raft_memtable);

    let mut unused = rocksdb::Options::default();
    unused.set_write_buffer_size(64 << 10);
    vec![
        ColumnFamilyDescriptor::new(rocksdb::DEFAULT_COLUMN_FAMILY_NAME, unused),
        ColumnFamilyDescriptor::new(name(Family::Log), log),
        ColumnFamilyDescriptor::new(name(Family::Raft), raft),
        ColumnFamilyDescriptor::new(name(Family::Data), data),
    ]
}

/// Options for table files of family `Data`, both in the database and in files to be installed or sent.
pub(super) fn data_tables(cache: &Cache) -> rocksdb::Options {
    let mut data = tables(cache, DBCompressionType::Lz4, KeyFilter::Bloom);
    data.set_prefix_extractor(SliceTransform::create("trivet.key", without_timestamp, Some(has_timestamp)));
    data
}

/// The filter by which lookups skip table files.
#[derive(Clone, Copy, PartialEq, Eq)]
enum KeyFilter {
    None,
    Bloom,
}

fn tables(cache: &Cache, compression: DBCompressionType, filter: KeyFilter) -> rocksdb::Options {
    let mut table = BlockBasedOptions::default();
    table.set_block_cache(cache);
    table.set_block_size(BLOCK_BYTES);

    // Indexes and filters are kept in the block cache too, so that its size limits their memory. Those of the newest
    // files are pinned. All are partitioned, because a whole index takes several hundred kilobytes. One segment of the
    // cache could hold only a few whole indexes, so reads would decompress them over and over.
    table.set_index_type(BlockBasedIndexType::TwoLevelIndexSearch);
    table.set_partition_filters(filter == KeyFilter::Bloom);
    table.set_cache_index_and_filter_blocks(true);
    table.set_cache_index_and_filter_blocks_with_high_priority(true);
    table.set_pin_l0_filter_and_index_blocks_in_cache(true);

    if filter == KeyFilter::Bloom {
        table.set_bloom_filter(BLOOM_BITS, false);
        // The prefix filter is enough: it serves seeks for versions as well as point reads of absent keys.
        table.set_whole_key_filtering(false);
        table.set_optimize_filters_for_memory(true);
    }

    let mut options = rocksdb::Options::default();
    options.set_block_based_table_factory(&table);
    options.set_compression_type(compression);
    options.set_max_write_buffer_number(MEMTABLES as i32);
    options
}

fn without_timestamp(key: &[u8]) -> &[u8] {
    &key[..key.len() - TIMESTAMP_BYTES]
}

// The next two functions are the only code of ours that RocksDB calls during a flush, so its threads pause in them.

fn has_timestamp(key: &[u8]) -> bool {
    PACER.before_key();
    key.len() >= TIMESTAMP_BYTES
}

fn has_no_prefix(_: &[u8]) -> bool {
    PACER.before_key();
    false
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use rocksdb::WaitForCompactOptions;
    use trivet_base::keyspace::{Layout, version};
    use trivet_base::types::{Partitioning, TableId, Timestamp};

    use super::super::Rocks;
    use super::*;
    use crate::{Batch, Engine};

    #[test]
    fn a_store_with_small_memtables_does_not_merge_new_files_with_all_its_data() {
        const LAST_LEVEL: u64 = 6;
        const ROWS: u64 = 3_000;
        const ROWS_PER_FILE: u64 = 50;
        let directory = tempfile::tempdir().unwrap();
        let store = Rocks::open(&Options { write_buffer_bytes: 256 << 10, ..Options::new(directory.path()) }).unwrap();
        let layout = Layout { table: TableId(1), partitioning: Partitioning::Range { group_delimiter: None } };
        let scatter = |number: u64| number.wrapping_mul(0x9E37_79B9_7F4A_7C15).to_be_bytes();

        // Each compaction ends before the next file, so their number does not depend on the machine's speed.
        for row in 0..ROWS {
            let value: Bytes = (row * 100..row * 100 + 100).flat_map(scatter).collect();
            let mut batch = Batch::new();
            batch.put(Family::Data, version::key(&layout.encode(&scatter(row)), Timestamp(1)), value);
            store.write(batch).unwrap();
            if row % ROWS_PER_FILE == 0 {
                store.db().wait_for_compact(&WaitForCompactOptions::default()).unwrap();
            }
        }

        let base_level = store.property(Family::Data, "rocksdb.base-level");
        assert!((1..LAST_LEVEL).contains(&base_level), "new files go to level {base_level}");
    }

    #[test]
    fn three_nodes_with_the_same_writes_compact_after_different_flushes() {
        let first_compaction = |node| {
            let directory = tempfile::tempdir().unwrap();
            let store = Rocks::open(&Options { node, ..Options::new(directory.path()) }).unwrap();
            (1..20).find(|&flushes| {
                let mut batch = Batch::new();
                // Files that do not overlap would only be moved.
                for key in [b"\0\0\0\x01a", b"\0\0\0\x01z"] {
                    batch.put(Family::Data, version::key(key, Timestamp(flushes)), "value");
                }
                store.write(batch).unwrap();
                store.flush_for_test();
                store.property(Family::Data, "rocksdb.num-files-at-level0") == 0
            })
        };

        assert_eq!([1, 2, 3].map(first_compaction), [Some(8), Some(9), Some(7)]);
    }

    #[test]
    fn background_jobs_follow_the_cores_within_the_memory() {
        for (cores, cache_mb, jobs) in [(1, 1_024_usize, 2), (8, 1_024, 4), (64, 1_024, 8), (64, 128, 4), (64, 8, 2)] {
            let options =
                Options { background_jobs: jobs_for(cores), block_cache_bytes: cache_mb << 20, ..Options::new("") };
            assert_eq!(options.affordable_jobs(), jobs, "{cores} cores, {cache_mb} MiB");
        }
    }
}
