//! Compares the changes found among versions with a simple model.

use std::collections::BTreeMap;

use bytes::Bytes;
use proptest::collection::vec;
use proptest::prelude::*;
use rocksdb::perf::{PerfContext, PerfMetric, PerfStatsLevel, set_perf_stats};
use trivet_base::keyspace::version;
use trivet_base::types::{RowPair, Timestamp};

use super::{Family, cases, encoded, open};
use crate::changes::{self, ChangedVersion, Interval, PageLimits};
use crate::mvcc::{SCAN_STEPS_MAX, Version};
use crate::pairs::{self, PairQuery};
use crate::{Batch, Engine, Memory};

/// For each key, its versions by time.
type Model = BTreeMap<u8, BTreeMap<u64, Version>>;

fn stored_version() -> impl Strategy<Value = (u8, u64, Version)> {
    // Many versions fall on few keys, so that some keys have a long history and the cursor must seek.
    (0..5u8, 1..60u64, prop::option::weighted(0.8, 0..200u8)).prop_map(|(key, at, value)| {
        let value = value.map(|length| Bytes::from(vec![length; usize::from(length)]));
        (key, at, Version { timestamp: Timestamp(at), value, expires_ms: None })
    })
}

fn expected(model: &Model, (from, to): (u8, u8), interval: Interval, with_replaced: bool) -> Vec<ChangedVersion> {
    let mut all = Vec::new();
    for (&key, versions) in model.range(from..to).rev() {
        for (&at, version) in versions.range(..=interval.upto.0).filter(|&(&at, _)| at > interval.after.0) {
            let before = versions.range(..at).next_back().map(|(_, version)| version.clone());
            let replaced = before.filter(|_| with_replaced);
            all.push(ChangedVersion { key: encoded(&[key]), version: version.clone(), replaced });
        }
    }
    all
}

/// All changes of a step, page by page.
fn step(
    engine: &dyn Engine,
    (from, to): (u8, u8),
    interval: Interval,
    with_replaced: bool,
    limits: PageLimits,
) -> Vec<ChangedVersion> {
    let start = encoded(&[from]);
    let mut before = encoded(&[to]);
    let mut all = Vec::new();
    loop {
        let page = changes::page(engine, (&start, &before), interval, with_replaced, limits).unwrap();
        assert!(page.next.is_none() || !page.changes.is_empty(), "every page makes progress");
        assert!(page.changes.len() <= limits.changes_max);
        all.extend(page.changes);
        match page.next {
            Some(next) => {
                assert!(start < next && next < before);
                before = next;
            }
            None => return all,
        }
    }
}

fn check_pairs(engine: &dyn Engine, model: &Model, (from, to): (u8, u8), interval: Interval, limits: PageLimits) {
    for only_written in [false, true] {
        let mut expected = Vec::new();
        for (&key, versions) in model.range(from..to) {
            let [old, new] = [interval.after, interval.upto].map(|at| versions.range(..=at.0).next_back());
            let is_wanted = !only_written || old != new;
            let [old, new] = [old, new].map(|found| found.and_then(|(_, version)| version.value.clone()));
            if is_wanted && (old.is_some() || new.is_some()) {
                expected.push(RowPair { key: encoded(&[key]), old, new });
            }
        }

        let query =
            PairQuery { interval, expired_ms: 0, is_wanted: &|_, is_written| is_written || !only_written, limits };
        let mut found = Vec::new();
        let mut next = Some(encoded(&[from]));
        while let Some(start) = next {
            let page = pairs::page(engine, &start, &encoded(&[to]), &query).unwrap();
            found.extend(page.rows);
            next = page.next;
        }
        assert_eq!(found, expected, "{interval:?}");
    }
}

fn check(engine: &dyn Engine, model: &Model, range: (u8, u8), interval: Interval, limits: PageLimits) {
    check_pairs(engine, model, range, interval, limits);
    for with_replaced in [false, true] {
        let found = step(engine, range, interval, with_replaced, limits);
        assert_eq!(found, expected(model, range, interval, with_replaced), "{interval:?}");
    }
}

proptest! {
    #![proptest_config(cases(24))]

    #[test]
    fn a_search_for_changes_returns_each_version_in_its_time_interval_once(
        versions in vec(stored_version(), 0..150),
        range in (0..5u8, 1..6u8),
        times in (0..60u64, 0..61u64),
        limits in (1..20usize, 1..2_000usize),
    ) {
        let directory = tempfile::tempdir().unwrap();
        let engines: [std::sync::Arc<dyn Engine>; 2] = [Memory::new().unwrap(), open(&directory.path().join("s")).unwrap()];
        let mut model = Model::new();
        for (key, at, version) in versions {
            let mut batch = Batch::new();
            batch.put(Family::Data, version::key(&encoded(&[key]), version.timestamp), version.encode());
            for engine in &engines {
                engine.write(batch.clone()).unwrap();
            }
            model.entry(key).or_default().insert(at, version);
        }
        let range = (range.0.min(range.1 - 1), range.1);
        let interval = Interval { after: Timestamp(times.0.min(times.1)), upto: Timestamp(times.0.max(times.1)) };
        let limits = PageLimits { changes_max: limits.0, bytes_max: limits.1 };
        for engine in &engines {
            check(&**engine, &model, range, interval, limits);
        }
    }
}

/// A page over unchanged keys must end after a bounded number of entries and return a position at which to continue.
#[test]
fn a_search_for_changes_ends_its_page_after_a_limited_number_of_unchanged_keys() {
    let memory = Memory::new().unwrap();
    let mut batch = Batch::new();
    for number in 0..SCAN_STEPS_MAX + 100 {
        let version = Version { timestamp: Timestamp(1), value: Some("v".into()), expires_ms: None };
        batch.put(Family::Data, version::key(&encoded(&number.to_be_bytes()), Timestamp(1)), version.encode());
    }
    memory.write(batch).unwrap();
    let limits = PageLimits { changes_max: 10, bytes_max: 1_000 };
    let interval = Interval { after: Timestamp(1), upto: Timestamp(9) };
    let start = encoded(b"");
    let end = encoded(b"\xff");
    let first = changes::page(&*memory, (&start, &end), interval, false, limits).unwrap();
    assert!(first.changes.is_empty());
    let next = first.next.expect("there is more");
    let (left, _) = version::split(&next[..next.len() - 1]).expect("a version");
    assert_eq!(left, &encoded(&99_u64.to_be_bytes())[..]);
    let second = changes::page(&*memory, (&start, &next), interval, false, limits).unwrap();
    assert_eq!((second.changes.len(), second.next), (0, None));
}

/// The versions of one key may need several pages, and must be returned in ascending order of time.
#[test]
fn the_changes_of_one_key_may_be_spread_over_several_pages() {
    let memory = Memory::new().unwrap();
    let mut batch = Batch::new();
    for at in 1..=1_000 {
        let version = Version { timestamp: Timestamp(at), value: Some(vec![0; 100].into()), expires_ms: None };
        batch.put(Family::Data, version::key(&encoded(b"hot"), Timestamp(at)), version.encode());
    }
    memory.write(batch).unwrap();
    let limits = PageLimits { changes_max: 64, bytes_max: 2_000 };
    let start = encoded(b"");
    let mut before = encoded(b"\xff");
    let interval = Interval { after: Timestamp(300), upto: Timestamp(900) };
    let mut received = Vec::new();
    loop {
        let page = changes::page(&*memory, (&start, &before), interval, true, limits).unwrap();
        assert!(page.changes.len() <= 10, "two versions of a hundred bytes and a key each");
        received.extend(page.changes);
        let Some(next) = page.next else { break };
        before = next;
    }
    let times: Vec<u64> = received.iter().map(|change| change.version.timestamp.0).collect();
    assert_eq!(times, (301..=900).collect::<Vec<u64>>());
    for change in &received {
        let replaced = change.replaced.as_ref().expect("the history has it");
        assert_eq!(replaced.timestamp, change.version.timestamp.previous());
    }
}

#[test]
fn a_search_for_changes_steps_over_unchanged_rows_and_ends_its_page_among_large_values() {
    const VALUE_BYTES: usize = 16 << 10;
    let directory = tempfile::tempdir().unwrap();
    let store = open(&directory.path().join("s")).unwrap();
    let rows = changes::VISITED_BYTES_MAX / VALUE_BYTES + 100;
    let mut batch = Batch::new();
    for number in 0..rows {
        let version = Version { timestamp: Timestamp(1), value: Some(vec![1; VALUE_BYTES].into()), expires_ms: None };
        batch.put(Family::Data, version::key(&encoded(&number.to_be_bytes()), Timestamp(1)), version.encode());
    }
    store.write(batch).unwrap();
    let start = encoded(b"");
    let end = encoded(b"\xff");
    store.compact(&start, &end).unwrap();
    let limits = PageLimits { changes_max: 10, bytes_max: 1_000 };
    let interval = Interval { after: Timestamp(1), upto: Timestamp(9) };
    set_perf_stats(PerfStatsLevel::EnableCount);
    let mut perf = PerfContext::default();
    perf.reset();
    let first = changes::page(&*store, (&start, &end), interval, false, limits).unwrap();
    let seeks = perf.metric(PerfMetric::SeekChildSeekCount);
    set_perf_stats(PerfStatsLevel::Disable);
    assert!((1..10).contains(&seeks), "{seeks} seeks");
    let next = first.next.expect("there is more");
    assert_eq!(changes::page(&*store, (&start, &next), interval, false, limits).unwrap(), changes::Page::default());
}
