//! Reads the newest state of RocksDB, or a snapshot.

use std::sync::Arc;

use bytes::{BufMut, Bytes, BytesMut};
use rocksdb::{ColumnFamily, DB, DBRawIterator, ErrorKind, ReadOptions, ReadTier, Snapshot};
use trivet_base::keyspace::version::TIMESTAMP_BYTES;

use super::super::horizons::HorizonPin;
use super::super::{Cursor, Family, Lookup, Reader, Result, Tier};
use super::Database;

/// Read options for single keys, made once and reused.
pub(super) struct PointReads {
    cache: ReadOptions,
    disk: ReadOptions,
}

impl PointReads {
    pub(super) fn new(snapshot: Option<&Snapshot<'_>>) -> PointReads {
        let options = |tier| {
            let mut options = ReadOptions::default();
            options.set_read_tier(tier);
            if let Some(snapshot) = snapshot {
                options.set_snapshot(snapshot);
            }
            options
        };
        PointReads { cache: options(ReadTier::BlockCache), disk: options(ReadTier::All) }
    }

    pub(super) fn get(&self, db: &DB, family: &ColumnFamily, key: &[u8], tier: Tier) -> Result<Lookup<Bytes>> {
        let options = match tier {
            Tier::Cache => &self.cache,
            Tier::Disk => &self.disk,
        };
        match db.get_pinned_cf_opt(family, key, options) {
            Ok(Some(value)) => Ok(Lookup::Found(Bytes::copy_from_slice(&value))),
            Ok(None) => Ok(Lookup::Missing),
            Err(error) if error.kind() == ErrorKind::Incomplete => Ok(Lookup::NeedsDisk),
            Err(error) => Err(error.into()),
        }
    }
}

pub(super) fn first_version(
    db: &DB,
    data: &ColumnFamily,
    snapshot: Option<&Snapshot<'_>>,
    prefix: &[u8],
    from: &[u8],
    tier: Tier,
) -> Result<Lookup<(Bytes, Bytes)>> {
    seek_version(&mut versions(db, data, snapshot, tier), prefix, from)
}

/// An iterator for any number of calls of [`seek_version`]. Without a snapshot, it sees the state at its creation.
pub(super) fn versions<'a>(
    db: &'a DB,
    data: &ColumnFamily,
    snapshot: Option<&Snapshot<'_>>,
    tier: Tier,
) -> DBRawIterator<'a> {
    let mut options = ReadOptions::default();
    options.set_prefix_same_as_start(true);
    if tier == Tier::Cache {
        options.set_read_tier(ReadTier::BlockCache);
    }
    if let Some(snapshot) = snapshot {
        options.set_snapshot(snapshot);
    }
    db.raw_iterator_cf_opt(data, options)
}

/// Like [`Reader::first_version`], with an iterator from [`versions`].
pub(super) fn seek_version(
    iterator: &mut DBRawIterator<'_>,
    prefix: &[u8],
    from: &[u8],
) -> Result<Lookup<(Bytes, Bytes)>> {
    // RocksDB's filter checks the prefix of the key passed to `seek`, so that key must be as long as a version's key.
    let length = prefix.len() + TIMESTAMP_BYTES;
    let mut padded = BytesMut::new();
    let sought = if from.len() == length {
        from
    } else {
        padded.put_slice(&from[..from.len().min(length)]);
        padded.resize(length, 0);
        &padded
    };

    iterator.seek(sought);
    while let Some((key, value)) = iterator.item() {
        if !key.starts_with(prefix) {
            return Ok(Lookup::Missing);
        }
        if key.len() == length && key >= from {
            return Ok(Lookup::Found((Bytes::copy_from_slice(key), Bytes::copy_from_slice(value))));
        }
        iterator.next();
    }

    match iterator.status() {
        Ok(()) => Ok(Lookup::Missing),
        Err(error) if error.kind() == ErrorKind::Incomplete => Ok(Lookup::NeedsDisk),
        Err(error) => Err(error.into()),
    }
}

/// A cursor that must not block fails after this many removed entries in a row.
const CACHED_SKIPS_MAX: u64 = 64;

/// How a cursor uses the block cache.
#[derive(PartialEq, Eq)]
pub(super) enum BlockCaching {
    Keep,
    Discard,
    OnlyCached,
}

pub(super) fn cursor<'a>(
    db: &'a DB,
    family: &ColumnFamily,
    snapshot: Option<&Snapshot<'_>>,
    start: &[u8],
    end: &[u8],
    blocks: BlockCaching,
) -> Box<dyn Cursor + 'a> {
    let is_empty = start >= end;
    let mut options = ReadOptions::default();
    options.set_total_order_seek(true);
    options.fill_cache(blocks == BlockCaching::Keep);
    if blocks == BlockCaching::OnlyCached {
        options.set_read_tier(ReadTier::BlockCache);
        options.set_max_skippable_internal_keys(CACHED_SKIPS_MAX);
    }
    if !is_empty {
        options.set_iterate_lower_bound(start);
        options.set_iterate_upper_bound(end);
    }
    if let Some(snapshot) = snapshot {
        options.set_snapshot(snapshot);
    }

    Box::new(RocksCursor { iterator: db.raw_iterator_cf_opt(family, options), is_empty })
}

/// Iterates over a bounded range; RocksDB enforces the bounds.
struct RocksCursor<'a> {
    iterator: DBRawIterator<'a>,
    /// Whether the range is empty. RocksDB does not handle reversed bounds, so an empty range is never iterated.
    is_empty: bool,
}

impl Cursor for RocksCursor<'_> {
    fn seek_first(&mut self) {
        if !self.is_empty {
            self.iterator.seek_to_first();
        }
    }

    fn seek_last(&mut self) {
        if !self.is_empty {
            self.iterator.seek_to_last();
        }
    }

    fn seek(&mut self, key: &[u8]) {
        if !self.is_empty {
            self.iterator.seek(key);
        }
    }

    fn seek_back(&mut self, key: &[u8]) {
        if !self.is_empty {
            self.iterator.seek_for_prev(key);
        }
    }

    fn next(&mut self) {
        if self.iterator.valid() {
            self.iterator.next();
        }
    }

    fn previous(&mut self) {
        if self.iterator.valid() {
            self.iterator.prev();
        }
    }

    fn entry(&self) -> Option<(&[u8], &[u8])> {
        self.iterator.item()
    }

    fn status(&self) -> Result<()> {
        self.iterator.status().map_err(Into::into)
    }
}

/// A snapshot of the database.
pub(super) struct RocksSnapshot {
    // Declared first, so that options and snapshot are dropped before the database that they refer to.
    reads: PointReads,
    snapshot: Snapshot<'static>,
    /// Keeps compaction from trimming the history that the snapshot still needs.
    _pin: HorizonPin,
    database: Arc<Database>,
}

impl RocksSnapshot {
    pub(super) fn new(database: Arc<Database>) -> RocksSnapshot {
        // Pin the horizons first, so that no later horizon can trim the state that the snapshot sees.
        let pin = database.horizons.pin();
        let snapshot = database.db.snapshot();
        // SAFETY: the snapshot borrows `database.db`, which is behind an `Arc` held by this value. The order of the
        // fields drops the `Arc` after the snapshot. The longer lifetime never leaves this struct.
        let snapshot = unsafe { std::mem::transmute::<Snapshot<'_>, Snapshot<'static>>(snapshot) };
        RocksSnapshot { reads: PointReads::new(Some(&snapshot)), snapshot, _pin: pin, database }
    }
}

impl Reader for RocksSnapshot {
    fn get(&self, family: Family, key: &[u8], tier: Tier) -> Result<Lookup<Bytes>> {
        self.reads.get(&self.database.db, self.database.family(family), key, tier)
    }

    fn first_version(&self, prefix: &[u8], from: &[u8], tier: Tier) -> Result<Lookup<(Bytes, Bytes)>> {
        let data = self.database.family(Family::Data);
        first_version(&self.database.db, data, Some(&self.snapshot), prefix, from, tier)
    }

    fn cursor<'a>(&'a self, family: Family, start: &[u8], end: &[u8]) -> Box<dyn Cursor + 'a> {
        // Checksums and transfers read a whole shard once.
        cursor(&self.database.db, self.database.family(family), Some(&self.snapshot), start, end, BlockCaching::Discard)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use rocksdb::perf::{PerfContext, PerfMetric, PerfStatsLevel, set_perf_stats};
    use trivet_base::keyspace::{Layout, version};
    use trivet_base::types::{Partitioning, TableId, Timestamp};

    use crate::mvcc::{self, Version};
    use crate::{Batch, Engine, Family, Lookup, Options, Rocks, Tier};

    const KEYS: u64 = 12_000;
    /// A value is as large as a block, so that the file has one block and one index entry per key.
    const VALUE_BYTES: usize = 8 << 10;
    const LOOKUPS: u64 = 200;
    /// Limit for the bytes that one lookup reads: one block, and the parts of index and filter that locate it.
    const READ_MAX: u64 = 32 << 10;

    fn encoded(number: u64) -> bytes::Bytes {
        let layout = Layout { table: TableId(1), partitioning: Partitioning::Range { group_delimiter: None } };
        // Makes the index large. An index entry is a key that sorts between two neighbouring keys. The two keys of a
        // pair differ only at their end, so the entry between them is long.
        let parts = (1..=10).map(|part| (number / 2 + part * KEYS).wrapping_mul(0x9E37_79B9_7F4A_7C15));
        let pair: String = parts.map(|part| format!("{part:016x}")).collect();
        layout.encode(format!("{pair}{}", number % 2).as_bytes())
    }

    #[test]
    fn a_cached_scan_gives_the_page_of_the_disk_or_none() {
        let directory = tempfile::tempdir().unwrap();
        let store: Arc<dyn Engine> = Rocks::open(&Options::new(directory.path())).unwrap();
        let key = |number: u16| [&[0, 0, 0, 1][..], &number.to_be_bytes()].concat();
        let write = |numbers: std::ops::Range<u16>, timestamp: u64, bytes: Option<usize>| {
            let mut batch = Batch::new();
            for number in numbers {
                let value = bytes.map(|bytes| vec![number as u8; bytes].into());
                let written = Version { timestamp: Timestamp(timestamp), value, expires_ms: None };
                batch.put(Family::Data, version::key(&key(number), written.timestamp), written.encode());
            }
            store.write(batch).unwrap();
        };
        let is_cached = |first: u16, reverse: bool| {
            let start = key(first);
            let end = key(first + 1_000);
            let limits = mvcc::ScanLimits { rows_max: 20, bytes_max: 1 << 20, count_only: false };
            let position = mvcc::ScanPosition { scope: mvcc::ScanScope::default(), at: Timestamp(8), now_ms: 0 };
            let cached = mvcc::IndexedScan { position, reverse, limits }.read_cached(&*store, &start, &end);
            let right = mvcc::scan(&*store, &start, &end, Timestamp(8), 0, reverse, limits).unwrap();
            assert_eq!(right.count, 20);
            cached.inspect(|cached| assert_eq!(*cached, right)).is_some()
        };

        write(0..2_000, 7, Some(1_000));
        store.compact(b"", &[0xFF; 16]).unwrap();
        write(5..10, 8, None);
        write(0..2_000, 9, Some(1));
        for (first, reverse) in [(0, false), (15, false), (500, true), (485, true)] {
            assert!(!is_cached(first, reverse), "a part of the page at {first} is on the disk");
            assert!(is_cached(first, reverse));
        }

        write(3_000..3_900, 7, None);
        write(3_900..4_000, 7, Some(1));
        assert!(!is_cached(3_000, false), "the page has too many deletions");
        write(5_000..5_020, 7, Some(20_000));
        assert!(!is_cached(5_000, false), "the page has too many bytes");

        // While most attempts fail, only a sample of them runs.
        (0..100).for_each(|_| assert!(!is_cached(3_000, false)));
        let cached = (0..32).filter(|_| is_cached(500, true)).count();
        assert_eq!(cached, 2);
        assert!((0..1_000).any(|_| is_cached(500, true) && is_cached(500, true)), "successes end the pause");
    }

    /// A lookup of uncached data reads only a few blocks, even if the cache is too small for the index of a table file.
    #[test]
    fn a_lookup_reads_few_blocks_of_a_large_table_file() {
        let directory = tempfile::tempdir().unwrap();
        let options = Options { block_cache_bytes: 8 << 20, ..Options::new(directory.path()) };
        let store: Arc<dyn Engine> = Rocks::open(&options).unwrap();
        for first in (0..KEYS).step_by(1_000) {
            let mut batch = Batch::new();
            for number in first..first + 1_000 {
                let value = Some(bytes::Bytes::from(vec![number as u8; VALUE_BYTES]));
                let written = Version { timestamp: Timestamp(7), value, expires_ms: None };
                batch.put(Family::Data, version::key(&encoded(number), written.timestamp), written.encode());
            }
            store.write(batch).unwrap();
        }
        store.compact(b"", &[0xFF; 16]).unwrap();
        let lookup = |number: u64| {
            let key = encoded(number * 59 % KEYS);
            assert!(matches!(mvcc::newest(&*store, &key, Timestamp::MAX, Tier::Disk), Ok(Lookup::Found(_))));
        };
        (0..LOOKUPS).for_each(lookup);
        set_perf_stats(PerfStatsLevel::EnableCount);
        let mut perf = PerfContext::default();
        perf.reset();
        (LOOKUPS..2 * LOOKUPS).for_each(lookup);
        let read = perf.metric(PerfMetric::BlockReadByte) / LOOKUPS;
        set_perf_stats(PerfStatsLevel::Disable);
        assert!(read > 0, "something is read");
        assert!(read <= READ_MAX, "{read} bytes for each lookup");
    }
}
