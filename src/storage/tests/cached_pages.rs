//! Scans that the row cache answers agree with scans of the stored versions.

use bytes::Bytes;
use proptest::prelude::*;
use trivet_base::keyspace::{Layout, prefix_end, version};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{Partitioning, TableId, Timestamp};

use super::{cases, open};
use crate::mvcc::{self, CachedPage, IndexedScan, PageLookup, ScanLimits, ScanPosition, ScanResult, Version};
use crate::{Batch, Cursor, Engine, Family, Lookup, Options, Reader, Result, Rocks, Tier, metrics};

const TAGS: u8 = 2;
const NOW_MS: u64 = 1_000;

#[derive(Clone, Copy, Debug)]
enum Value {
    OfBytes(usize),
    ExpiringAt(u64),
    Deletion,
}

#[derive(Clone, Debug)]
enum Step {
    /// One batch. Each of its versions has a tag, a row and a value.
    Write(Vec<(u8, u8, Value)>),
    /// Removes the newest version of a row.
    Remove(u8, u8),
    RemoveAll(u8),
    /// Reads so many rows, so many versions before the newest one.
    Scan(u8, usize, u64),
}

fn step() -> impl Strategy<Value = Step> {
    let value = prop_oneof![
        40 => (0..40_usize).prop_map(Value::OfBytes),
        1 => Just(Value::OfBytes(20_000)),
        1 => (NOW_MS..NOW_MS + 2).prop_map(Value::ExpiringAt),
        2 => Just(Value::Deletion),
    ];
    prop_oneof![
        20 => prop::collection::vec((0..TAGS, 0..8_u8, value), 1..4).prop_map(Step::Write),
        1 => (0..TAGS, 0..8_u8).prop_map(|(tag, row)| Step::Remove(tag, row)),
        1 => (0..TAGS).prop_map(Step::RemoveAll),
        30 => (0..TAGS, prop_oneof![4 => Just(3), 1 => 1..10_usize], prop_oneof![4 => Just(0), 1 => 0..4_u64])
            .prop_map(|(tag, rows, earlier)| Step::Scan(tag, rows, earlier)),
    ]
}

/// One table of a store, with the last timestamp that it has given a version.
struct Table<'a> {
    store: &'a Rocks,
    layout: Layout,
    last: u64,
}

impl Table<'_> {
    fn new(store: &Rocks, id: u32) -> Table<'_> {
        Table { store, layout: Layout { table: TableId(id), partitioning: Partitioning::Hash }, last: 0 }
    }

    fn key(&self, tag: u8, row: u8) -> Bytes {
        self.layout.encode(format!("{{{tag}}}{row}").as_bytes())
    }

    fn range(&self, tag: u8) -> (Bytes, Bytes) {
        let key = self.key(tag, 0);
        let start = key.slice(..key.len() - 3);
        (start.clone(), prefix_end(&start).unwrap())
    }

    fn batch(&mut self, versions: &[(u8, u8, Value)]) -> Batch {
        let mut batch = Batch::new();
        for &(tag, row, value) in versions {
            self.last += 1;
            let timestamp = Timestamp(self.last);
            let (value, expires_ms) = match value {
                Value::OfBytes(bytes) => (Some(vec![self.last as u8; bytes].into()), None),
                Value::ExpiringAt(ms) => (Some("expiring".into()), Some(ms)),
                Value::Deletion => (None, None),
            };
            let stored = Version { timestamp, value, expires_ms }.encode();
            batch.put(Family::Data, version::key(&self.key(tag, row), timestamp), stored);
        }
        batch.changes.sort_by(|one, other| one.key().cmp(other.key()));
        batch
    }

    fn write(&mut self, versions: &[(u8, u8, Value)]) {
        self.store.write(self.batch(versions)).unwrap();
    }

    fn scan(&self, rows_max: usize, earlier: u64) -> IndexedScan {
        let at = Timestamp(self.last.saturating_sub(earlier));
        let limits = ScanLimits { rows_max, bytes_max: 1 << 20, count_only: false };
        IndexedScan { position: ScanPosition { scope: Default::default(), at, now_ms: NOW_MS }, reverse: false, limits }
    }

    fn cached(&self, tag: u8, rows_max: usize) -> Option<ScanResult> {
        let (start, end) = self.range(tag);
        let IndexedScan { position, limits, .. } = self.scan(rows_max, 0);
        match self.store.cached_page((&start, &end), position.at, limits)? {
            PageLookup::Hit(result) => Some(result),
            PageLookup::Miss(_) => None,
        }
    }

    /// Asserts that a client's scan equals one that uses no cache.
    fn check(&self, tag: u8, rows_max: usize, earlier: u64) {
        let (start, end) = self.range(tag);
        let scan = self.scan(rows_max, earlier);
        let found =
            scan.read_cached(self.store, &start, &end).unwrap_or_else(|| scan.read(self.store, &start, &end).unwrap());
        let expected = mvcc::scan_ascending(self.store, &start, &end, scan.position.at, NOW_MS, scan.limits).unwrap();
        assert_eq!(found.rows, expected.rows);

        // Both may continue at different keys without a row.
        let rest = |next: &Option<Bytes>| {
            let limits = ScanLimits { rows_max: 100, ..scan.limits };
            let next = next.as_ref().unwrap_or(&end);
            mvcc::scan_ascending(self.store, next, &end, scan.position.at, NOW_MS, limits).unwrap().rows
        };
        assert_eq!(rest(&found.next), rest(&expected.next));
    }

    fn run(&mut self, step: &Step) {
        let mut batch = Batch::new();
        match *step {
            Step::Write(ref versions) => return self.write(versions),
            Step::Scan(tag, rows_max, earlier) => return self.check(tag, rows_max, earlier),
            Step::Remove(tag, row) => {
                let key = self.key(tag, row);
                if let Lookup::Found(newest) = mvcc::newest(self.store, &key, Timestamp::MAX, Tier::Disk).unwrap() {
                    batch.delete(Family::Data, version::key(&key, newest.timestamp));
                }
            }
            Step::RemoveAll(tag) => {
                let (start, end) = self.range(tag);
                batch.delete_range(Family::Data, start, end);
            }
        }
        self.store.write(batch).unwrap();
    }
}

fn check_random_steps() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path()).unwrap();
    let tables = std::cell::Cell::new(0);
    proptest!(cases(256), |(steps in prop::collection::vec(step(), 1..60))| {
        let mut table = Table::new(&store, tables.replace(tables.get() + 1) + 1);
        steps.iter().for_each(|step| table.run(step));
    });
}

#[test]
fn a_cached_page_shows_no_version_after_the_timestamp_of_its_reader() {
    planted::assert_found(Bug::CachedPageTooNew, check_random_steps);
}

#[test]
fn a_cached_page_shows_no_deleted_or_expired_row() {
    planted::assert_found(Bug::CachedPageKeepsDeletedRow, check_random_steps);
}

#[test]
fn a_page_stays_cached_through_new_and_changed_rows_while_it_is_read() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path()).unwrap();
    let mut table = Table::new(&store, 1);
    table.check(0, 3, 0);

    for (written, row) in (0..8).rev().enumerate() {
        table.write(&[(0, row, Value::OfBytes(5)), (0, row, Value::OfBytes(9))]);
        let page = table.cached(0, 3).unwrap();
        assert_eq!((page.rows.len(), page.next.is_some()), (3.min(written + 1), written >= 3));
        table.check(0, 3, 0);
    }

    (0..20).for_each(|_| table.write(&[(0, 0, Value::OfBytes(5))]));
    assert_eq!(table.cached(0, 3), None);
}

#[test]
fn pages_that_grow_by_writes_stay_within_the_size_of_the_cache() {
    const CACHE_BYTES: usize = 256 << 10;
    let directory = tempfile::tempdir().unwrap();
    let store = Rocks::open(&Options { row_cache_bytes: CACHE_BYTES, ..Options::new(directory.path()) }).unwrap();
    let mut table = Table::new(&store, 1);
    (0..100).for_each(|tag| table.check(tag, 3, 0));
    (0..100).for_each(|tag| table.write(&[(tag, 0, Value::OfBytes(20_000))]));

    let (_, bytes) = store.gauges().into_iter().find(|gauge| gauge.0 == metrics::ROW_CACHE_BYTES).unwrap();
    assert!((CACHE_BYTES / 2..=CACHE_BYTES).contains(&(bytes as usize)), "{bytes}");
    (0..100).for_each(|tag| table.check(tag, 3, 0));
}

/// A store that gets a batch just after a scan has created its cursor.
struct WrittenDuringScan(std::sync::Arc<Rocks>, Batch);

impl Reader for WrittenDuringScan {
    fn get(&self, family: Family, key: &[u8], tier: Tier) -> Result<Lookup<Bytes>> {
        self.0.get(family, key, tier)
    }

    fn first_version(&self, prefix: &[u8], from: &[u8], tier: Tier) -> Result<Lookup<(Bytes, Bytes)>> {
        self.0.first_version(prefix, from, tier)
    }

    fn cursor<'a>(&'a self, family: Family, start: &[u8], end: &[u8]) -> Box<dyn Cursor + 'a> {
        let mut cursor = self.0.cursor(family, start, end);
        cursor.seek_first();
        self.0.write(self.1.clone()).unwrap();
        cursor
    }

    fn cached_page(&self, range: (&[u8], &[u8]), at: Timestamp, limits: ScanLimits) -> Option<PageLookup> {
        self.0.cached_page(range, at, limits)
    }

    fn cache_page(&self, page: CachedPage, writes: u64) {
        self.0.cache_page(page, writes);
    }
}

#[test]
fn a_page_whose_range_is_written_during_the_scan_is_not_cached() {
    planted::assert_found(Bug::CachedPageMissesWrite, || {
        let directory = tempfile::tempdir().unwrap();
        let store = open(directory.path()).unwrap();
        let mut table = Table::new(&store, 1);
        table.write(&[(0, 5, Value::OfBytes(5))]);

        let (start, end) = table.range(0);
        let scan = table.scan(3, 0);
        let racing = WrittenDuringScan(store.clone(), table.batch(&[(0, 4, Value::OfBytes(5))]));
        assert_eq!(scan.read(&racing, &start, &end).unwrap().count, 1);
        table.check(0, 3, 0);
    });
}
