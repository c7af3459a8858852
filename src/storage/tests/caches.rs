//! Reads of data that is only in table files, and what they leave in the caches.

use std::ops::ControlFlow;
use std::sync::Arc;

use bytes::Bytes;
use rocksdb::perf::{PerfContext, PerfMetric, PerfStatsLevel, set_perf_stats};
use tempfile::TempDir;
use trivet_base::keyspace::version;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::spawn;
use trivet_base::types::Timestamp;

use super::open;
use crate::mvcc::{self, Version};
use crate::prefetch::{BatchReader, PlannedRead};
use crate::{Batch, Engine, Family, Lookup, Survey, Tier, metrics, misses};

const KEYS: u64 = 200;
/// Each value fills a block.
const VALUE_BYTES: usize = 8 << 10;

fn key(number: u64) -> Bytes {
    Bytes::copy_from_slice(&number.to_be_bytes())
}

fn stored(number: u64, at: u64) -> Version {
    Version { timestamp: Timestamp(at), value: Some(vec![number as u8; VALUE_BYTES].into()), expires_ms: None }
}

fn put(store: &dyn Engine, number: u64, at: u64) {
    let mut batch = Batch::new();
    batch.put(Family::Data, version::key(&key(number), Timestamp(at)), stored(number, at).encode());
    store.write(batch).unwrap();
}

/// A store with empty caches, in which each key has a version at time 5.
fn cold() -> (TempDir, Arc<dyn Engine>) {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path()).unwrap();
    (0..KEYS).for_each(|number| put(&*store, number, 5));
    store.flush_for_test();
    (directory, store)
}

fn gauge(store: &dyn Engine, name: &str) -> usize {
    store.gauges().into_iter().find(|gauge| gauge.0 == name).unwrap().1 as usize
}

#[test]
fn background_work_does_not_fill_the_block_cache() {
    let (_directory, store) = cold();
    let before = gauge(&*store, metrics::BLOCK_CACHE_BYTES);
    for reader in [&*store, &*store.snapshot()] as [&dyn crate::Reader; 2] {
        let survey = Survey::of(reader, &key(0), &key(KEYS), Timestamp::ZERO, usize::MAX).unwrap();
        assert!(survey.bytes > KEYS * VALUE_BYTES as u64);
    }
    assert!(gauge(&*store, metrics::BLOCK_CACHE_BYTES) < before + VALUE_BYTES);
}

#[tokio::test]
async fn concurrent_misses_get_their_own_versions_and_fill_the_row_cache() {
    let (_directory, store) = cold();
    assert_eq!(mvcc::newest(&*store, &key(0), Timestamp::MAX, Tier::Cache), Ok(Lookup::NeedsDisk));
    (0..KEYS).for_each(|number| put(&*store, number, 6));
    let read = |step: u64| {
        let store = store.clone();
        let number = step * 37 % (2 * KEYS);
        let at = 4 + step % 3;
        spawn(async move {
            let expected = (number < KEYS && at > 4).then(|| stored(number, at));
            assert_eq!(misses::read(&store, &[key(number)], Timestamp(at)).await, Some(vec![Ok(expected)]));
        })
    };
    for reader in (0..2 * KEYS).map(read).collect::<Vec<_>>() {
        reader.await.unwrap();
    }
    assert!(gauge(&*store, metrics::ROW_CACHE_BYTES) > KEYS as usize * VALUE_BYTES);
}

#[tokio::test]
async fn a_read_of_many_keys_ends_when_its_values_are_large() {
    let (_directory, store) = cold();
    let keys: Vec<_> = (0..KEYS).map(key).collect();
    let expected = (0..32).map(|number| Ok(Some(stored(number, 5)))).collect();
    assert_eq!(misses::read(&store, &keys, Timestamp::MAX).await, Some(expected));
}

#[test]
fn a_batch_does_not_cache_a_row_that_was_replaced_while_it_read_another() {
    let (_directory, store) = cold();
    let mut write = Some(|| put(&*store, 1, 6));
    store.newest_versions(&[0, 1].map(|number| (key(number), Timestamp::MAX)), &mut |_| {
        write.take().inspect(|write| write());
        ControlFlow::Continue(())
    });
    assert_eq!(mvcc::newest(&*store, &key(1), Timestamp::MAX, Tier::Disk), Ok(Lookup::Found(stored(1, 6))));
}

#[test]
fn a_seeker_finds_the_writes_that_follow_its_first_lookup() {
    let (_directory, store) = cold();
    let mut seek = store.seeker();
    assert_eq!(seek(&key(KEYS), Timestamp::MAX).unwrap(), None);

    for number in [KEYS, 3, 100] {
        put(&*store, number, 7);
        assert_eq!(seek(&key(number), Timestamp::MAX).unwrap(), Some(stored(number, 7)));

        // The row cache now has the newest version, but not the one before it.
        put(&*store, number, 8);
        put(&*store, number, 9);
        assert_eq!(seek(&key(number), Timestamp(8)).unwrap(), Some(stored(number, 8)));
    }
    assert_eq!(seek(&key(4), Timestamp::MAX).unwrap(), Some(stored(4, 5)));

    let mut batch = Batch::new();
    batch.delete_range(Family::Data, key(0), key(KEYS));
    store.write(batch).unwrap();
    assert_eq!(seek(&key(5), Timestamp::MAX).unwrap(), None);
}

#[tokio::test(flavor = "multi_thread")]
async fn one_miss_fetches_the_planned_reads_and_warm_reads_need_no_plan() {
    let (_directory, store) = cold();
    let limits = mvcc::ScanLimits { rows_max: 10, bytes_max: usize::MAX, count_only: false };
    let planner = |_: &[u8]| -> Vec<PlannedRead> {
        let versions = (0..128).map(|number| PlannedRead::Version(key(number), Timestamp::MAX));
        versions.chain([PlannedRead::Page(key(150), key(155), limits)]).collect()
    };
    let mut reader = BatchReader::prefetching(&store, &planner);
    assert_eq!(reader.newest(&key(190), Timestamp::MAX), Ok(Some(stored(190, 5))), "a key outside the plan");

    let cached_bytes = gauge(&*store, metrics::BLOCK_CACHE_BYTES);
    let unused = |_: &[u8]| -> Vec<PlannedRead> { panic!("a warm read asks for a plan") };
    let mut warm = BatchReader::prefetching(&store, &unused);
    for number in 0..128 {
        assert_eq!(warm.newest(&key(number), Timestamp::MAX), Ok(Some(stored(number, 5))));
    }
    assert_eq!(warm.page(&key(150), &key(155), false, limits).unwrap().count, 5);
    assert_eq!(gauge(&*store, metrics::BLOCK_CACHE_BYTES), cached_bytes);

    // Only some rows of these pages are cached.
    for (first, end, reverse) in [(125, 140, false), (140, 153, true)] {
        let page = reader.page(&key(first), &key(end), reverse, limits);
        assert_eq!(page, mvcc::scan(&*store, &key(first), &key(end), Timestamp::MAX, 0, reverse, limits));
    }
}

#[test]
fn a_cold_key_that_counts_as_absent_is_found() {
    planted::assert_found(Bug::ColdKeyAbsent, one_miss_fetches_the_planned_reads_and_warm_reads_need_no_plan);
}

#[test]
fn a_page_that_ends_with_its_cached_rows_is_found() {
    planted::assert_found(Bug::PartlyCachedPage, one_miss_fetches_the_planned_reads_and_warm_reads_need_no_plan);
}

/// The paused clock makes every read fast.
#[tokio::test(start_paused = true)]
async fn a_batch_scans_most_cold_pages_of_a_fast_device_once() {
    let limits = mvcc::ScanLimits { rows_max: 10, bytes_max: usize::MAX, count_only: false };
    let seeks_of = |mut reader: BatchReader<'_>| {
        set_perf_stats(PerfStatsLevel::EnableCount);
        let mut perf = PerfContext::default();
        perf.reset();
        for number in 0..KEYS {
            let page = reader.page(&key(number), &key(number + 1), false, limits).unwrap();
            assert_eq!(page.rows, [(key(number), stored(number, 5))]);
        }
        perf.metric(PerfMetric::SeekChildSeekCount)
    };

    let (_directory, store) = cold();
    let single_scans = seeks_of(BatchReader::new(&*store));
    assert!(single_scans >= KEYS);

    let (_directory, store) = cold();
    let device = &store.misses().unwrap().device;
    while device.is_slow() {
        device.timed(|| ());
    }
    let seeks = seeks_of(BatchReader::prefetching(&store, &|_| panic!("a fast device needs no plan")));
    assert!(seeks < single_scans * 5 / 4, "{seeks} seeks, against {single_scans} for one scan of each page");
}
