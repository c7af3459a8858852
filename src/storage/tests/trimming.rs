//! Tests which entries compaction drops and which it must keep.

use std::sync::Arc;

use bytes::Bytes;
use proptest::collection::vec;
use proptest::prelude::*;
use trivet_base::keyspace::{side, version};
use trivet_base::types::{RequestId, ShardId, Timestamp};

use super::{Engine, Family, Rocks, cases, crash_copy, dump_all, encoded, open};
use crate::mvcc::{self, ScanLimits, Version};
use crate::{Batch, Horizon, Memory};

const ALL: (&[u8], &[u8]) = (b"", &[0xFF; 16]);

fn put(engine: &dyn Engine, key: u8, version: &Version) {
    let mut batch = Batch::new();
    batch.put(Family::Data, version::key(&encoded(&[key]), version.timestamp), version.encode());
    engine.write(batch).unwrap();
}

fn value(millis: u64, text: &'static str) -> Version {
    Version { timestamp: Timestamp::from_millis(millis), value: Some(text.into()), expires_ms: None }
}

fn deletion(millis: u64) -> Version {
    Version { timestamp: Timestamp::from_millis(millis), value: None, expires_ms: None }
}

/// All versions that are still stored, as `key@millis`.
fn left(engine: &dyn Engine) -> Vec<String> {
    dump_all(engine, Family::Data)
        .iter()
        .map(|(key, _)| {
            let (encoded, timestamp) = version::split(key).unwrap();
            // An encoded key consists of the table id (4 bytes), one byte of user key (maybe escaped) and the
            // terminator.
            format!("{}@{}", encoded[4] as char, timestamp.millis())
        })
        .collect()
}

fn trim(engine: &dyn Engine, horizon_ms: u64) {
    engine.horizons().set(&encoded(b""), &encoded(&[0xFE]), Timestamp::from_millis(horizon_ms), horizon_ms);
    engine.compact(ALL.0, ALL.1).unwrap();
}

#[test]
fn compaction_keeps_the_expired_values_that_views_need_until_they_are_deleted() {
    let directory = tempfile::tempdir().unwrap();
    let engines: [Arc<dyn Engine>; 2] = [open(directory.path()).unwrap(), Memory::new().unwrap()];
    for engine in engines {
        for (key, expires_ms) in [(b'a', 4), (b'b', 5), (b'c', 5), (b'd', 5)] {
            put(&*engine, key, &Version { expires_ms: Some(expires_ms), ..value(2, "v") });
        }
        put(&*engine, b'c', &deletion(9));
        put(&*engine, b'd', &deletion(11));
        let history = Timestamp::from_millis(10);
        let keeps_expired_after = Some(Timestamp::from_millis(4));
        let horizon = Horizon { history, outcomes_before_ms: 0, keeps_expired_after };
        engine.horizons().set_horizon(&encoded(b""), &encoded(&[0xFE]), horizon);
        engine.compact(ALL.0, ALL.1).unwrap();
        assert_eq!(left(&*engine), ["b@2", "d@11", "d@2"]);
    }
}

#[test]
fn compaction_drops_the_versions_that_no_read_after_the_trim_horizon_needs() {
    let directory = tempfile::tempdir().unwrap();
    let engines: [Arc<dyn Engine>; 2] = [open(directory.path()).unwrap(), Memory::new().unwrap()];
    for engine in engines {
        for (key, version) in [
            (b'a', value(1, "a1")),
            (b'a', value(5, "a5")),
            (b'a', value(7, "a7")),
            (b'a', value(12, "a12")),
            (b'b', value(2, "b2")),
            (b'c', value(3, "c3")),
            (b'c', deletion(4)),
            (b'd', value(3, "d3")),
            (b'd', deletion(11)),
            (b'e', value(1, "e1")),
            (b'e', Version { expires_ms: Some(9), ..value(2, "e2") }),
            (b'f', Version { expires_ms: Some(11), ..value(2, "f2") }),
            (b'g', deletion(6)),
        ] {
            put(&*engine, key, &version);
        }
        let before = left(&*engine);
        engine.compact(ALL.0, ALL.1).unwrap();
        assert_eq!(left(&*engine), before, "without a horizon nothing goes");
        trim(&*engine, 10);
        assert_eq!(left(&*engine), ["a@12", "a@7", "b@2", "d@11", "d@3", "f@2"]);
        // The deleted and expired keys must not become visible again, not even to a reader at the horizon.
        for key in *b"ceg" {
            let newest = mvcc::history(&*engine, &encoded(&[key]), Timestamp::MAX, 9, usize::MAX).unwrap();
            assert!(newest.is_empty());
        }
        trim(&*engine, 20);
        assert_eq!(left(&*engine), ["a@12", "b@2"]);
    }
}

#[test]
fn a_trim_horizon_has_no_effect_until_the_store_has_synced_it() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path()).unwrap();
    put(&*store, b'a', &value(1, "x"));
    put(&*store, b'a', &value(2, "x"));
    store.horizons().set(&encoded(b""), &encoded(&[0xFE]), Timestamp::from_millis(10), 0);
    assert!(store.horizons().effective().iter().next().is_none());
    store.sync().unwrap();
    assert!(store.horizons().effective().iter().next().is_some());
}

#[test]
fn compaction_drops_the_outcomes_of_requests_that_were_issued_too_long_ago() {
    let directory = tempfile::tempdir().unwrap();
    let engines: [Arc<dyn Engine>; 2] = [open(directory.path()).unwrap(), Memory::new().unwrap()];
    for engine in engines {
        let mut batch = Batch::new();
        let issued = [0, 1, 127, 128, 999, 1000, 1_700_000_000_000];
        for (sequence, issued_ms) in issued.iter().enumerate() {
            let request = RequestId { client: 1, sequence: sequence as u64, issued_ms: *issued_ms };
            batch.put(Family::Data, side::outcome(&encoded(b"k"), &request), &b"an outcome"[..]);
        }
        let request = RequestId { client: 1, sequence: 1, issued_ms: 1 };
        batch.put(Family::Data, side::outcome(&encoded(b"\xFFoutside"), &request), &b"an outcome"[..]);
        batch.put(Family::Data, side::applied(ShardId(1)), &b"a state"[..]);
        engine.write(batch).unwrap();
        trim(&*engine, 1000);
        let left = dump_all(&*engine, Family::Data);
        let sequences: Vec<_> = left
            .iter()
            .filter_map(|(key, _)| side::outcome_split(key))
            .map(|(anchor, request)| (anchor == encoded(b"k"), request.sequence))
            .collect();
        assert_eq!(sequences, [(true, 5), (true, 6), (false, 1)]);
        assert_eq!(left.last().unwrap().0, side::applied(ShardId(1)));
    }
}

#[test]
fn a_partial_compaction_never_revives_deleted_versions() {
    // Older versions are in the deepest files, their deletions in newer ones. Compactions of the newer files alone must
    // keep the deletions.
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path()).unwrap();
    for key in 0..200 {
        put(&*store, key, &value(1, "old"));
    }
    store.compact(ALL.0, ALL.1).unwrap();
    store.horizons().set(&encoded(b""), &encoded(&[0xFE]), Timestamp::from_millis(10), 0);
    store.sync().unwrap();
    for round in 0..6 {
        for key in (round..200).step_by(6) {
            put(&*store, key, &deletion(2));
        }
        // Each round writes a new file. RocksDB then compacts files of its own choice, and trims them up to the
        // horizon.
        store.flush_for_test();
        for key in 0..=round {
            let newest = mvcc::newest(&*store, &encoded(&[key]), Timestamp::MAX, crate::Tier::Disk).unwrap();
            assert!(!matches!(newest, crate::Lookup::Found(version) if version.value.is_some()));
        }
    }
    let limits = ScanLimits { rows_max: 1000, bytes_max: usize::MAX, count_only: false };
    let page = mvcc::scan(&*store, &encoded(b""), &encoded(&[0xFE]), Timestamp::MAX, 100, false, limits).unwrap();
    assert_eq!(page.rows, []);
}

#[test]
fn history_that_is_visible_to_an_open_snapshot_is_not_trimmed() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path()).unwrap();
    for (key, version) in [(b'a', value(1, "a1")), (b'a', value(5, "a5")), (b'b', value(2, "b2")), (b'b', deletion(6))]
    {
        put(&*store, key, &version);
    }
    trim(&*store, 3);
    let snapshot = store.snapshot();
    let before = dump_all(&*snapshot, Family::Data);
    trim(&*store, 10);
    assert_eq!(dump_all(&*snapshot, Family::Data), before);
    assert_eq!(left(&*store), ["a@5", "a@1", "b@6", "b@2"]);
    drop(snapshot);
    trim(&*store, 11);
    assert_eq!(left(&*store), ["a@5"]);
}

#[derive(Clone, Debug)]
enum Step {
    Put(u8, u8),
    Delete(u8),
    Expiring(u8, u8),
    Flush,
    Horizon,
    Compact,
    Crash,
}

proptest! {
    #![proptest_config(cases(24))]

    /// A reader at or after the horizon sees the same as if nothing had ever been dropped, whatever is flushed,
    /// compacted or lost in crashes.
    #[test]
    fn compaction_never_changes_reads_at_or_after_the_trim_horizon(
        steps in vec(
            prop_oneof![
                6 => (0..5u8, any::<u8>()).prop_map(|(key, byte)| Step::Put(key, byte)),
                4 => (0..5u8).prop_map(Step::Delete),
                2 => (0..5u8, 0..9u8).prop_map(|(key, ttl)| Step::Expiring(key, ttl)),
                2 => Just(Step::Flush),
                2 => Just(Step::Horizon),
                1 => Just(Step::Compact),
                1 => Just(Step::Crash),
            ],
            1..60,
        ),
    ) {
        let mut directory = tempfile::tempdir().unwrap();
        let mut store: Arc<Rocks> = open(directory.path()).unwrap();
        let whole = Memory::new().unwrap();
        let mut now = 0;
        let mut horizon = 0;
        for step in &steps {
            now += 1;
            let at = Timestamp::from_millis(now);
            let written = match step {
                Step::Put(key, byte) => {
                    let value = Some(Bytes::copy_from_slice(&[*byte]));
                    Some((*key, Version { timestamp: at, value, expires_ms: None }))
                }
                Step::Delete(key) => Some((*key, Version { timestamp: at, value: None, expires_ms: None })),
                Step::Expiring(key, ttl) => {
                    let expires_ms = Some(now + u64::from(*ttl));
                    Some((*key, Version { timestamp: at, value: Some(Bytes::new()), expires_ms }))
                }
                Step::Flush => {
                    store.flush_for_test();
                    None
                }
                Step::Horizon => {
                    horizon = now;
                    store.horizons().set(&encoded(b""), &encoded(&[0xFE]), at, 0);
                    store.sync().unwrap();
                    None
                }
                Step::Compact => {
                    store.compact(ALL.0, ALL.1).unwrap();
                    None
                }
                Step::Crash => {
                    store.sync().unwrap();
                    let copy = crash_copy(&store, directory.path());
                    drop(store);
                    directory = copy;
                    store = open(directory.path()).unwrap();
                    store.horizons().set(&encoded(b""), &encoded(&[0xFE]), Timestamp::from_millis(horizon), 0);
                    None
                }
            };
            if let Some((key, version)) = written {
                put(&*store, key, &version);
                put(&*whole, key, &version);
            }
        }
        let (start, end) = (encoded(b""), encoded(&[0xFE]));
        let limits = ScanLimits { rows_max: 100, bytes_max: usize::MAX, count_only: false };
        for at in horizon..=now {
            let page = |engine: &dyn Engine| {
                let mut page = mvcc::scan(engine, &start, &end, Timestamp::from_millis(at), at, false, limits).unwrap();
                // Values that expired by the horizon may be dropped, and a scan does not report the expiry of a dropped
                // value. No reader needs that expiry, because the log already contains later timestamps.
                page.ran_out_ms = page.ran_out_ms.filter(|&ran_out_ms| ran_out_ms > horizon);
                page
            };
            prop_assert_eq!(page(&*store), page(&*whole), "at {} with the horizon {}", at, horizon);
        }
    }
}
