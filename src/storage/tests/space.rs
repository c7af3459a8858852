//! Tests that the disk space of deleted data is freed, that live data is kept, and that memtables stay within their
//! limit.

use std::os::unix::fs::MetadataExt;
use std::path::Path;

use bytes::Bytes;
use trivet_base::keyspace::{Layout, version};
use trivet_base::types::{Level, Partitioning, ShardId, TableId, Timestamp};

use super::{Engine, Family, Rocks, copy_of, crash_copy, dump_all, open};
use crate::{Batch, Error, Options, log_keys, metrics};

const VALUE_BYTES: usize = 64 << 10;
const MIB: u64 = 1 << 20;

/// Bytes that do not compress.
fn value(seed: u64) -> Bytes {
    let mut state = seed.wrapping_mul(0x9E37_79B9_7F4A_7C15) | 1;
    let mut next = || {
        state ^= state << 13;
        state ^= state >> 7;
        state ^= state << 17;
        state.to_le_bytes()
    };
    (0..VALUE_BYTES / 8).flat_map(|_| next()).collect()
}

fn data_key(table: u32, number: u64) -> Bytes {
    let layout = Layout { table: TableId(table), partitioning: Partitioning::Range { group_delimiter: None } };
    version::key(&layout.encode(&number.to_be_bytes()), Timestamp(1))
}

/// The key range of a whole table.
fn range(table: u32) -> (Bytes, Bytes) {
    let id = |table: u32| Bytes::copy_from_slice(&table.to_be_bytes());
    (id(table), id(table + 1))
}

/// Writes each value as a log entry and as a version, as a node does.
fn write(store: &Rocks, table: u32, numbers: std::ops::Range<u64>) {
    for number in numbers {
        let mut batch = Batch::new();
        let value = value(number);
        batch.put(Family::Log, log_keys::entry(ShardId(u64::from(table)), number + 1), value.clone());
        batch.put(Family::Data, data_key(table, number), value);
        store.write(batch).unwrap();
    }
}

/// The deletions that remove the replica of a table.
fn erasure(table: u32) -> Batch {
    let mut batch = Batch::new();
    let (start, end) = range(table);
    batch.delete_range(Family::Data, start, end);
    let (start, end) = log_keys::entries_range(ShardId(u64::from(table)), 0, u64::MAX);
    batch.delete_range(Family::Log, start, end);
    batch
}

/// Disk space of a directory.
fn size(directory: &Path) -> u64 {
    let mut bytes = 0;
    for entry in std::fs::read_dir(directory).unwrap() {
        // Files may be deleted during the count.
        let Ok(metadata) = entry.as_ref().unwrap().metadata() else { continue };
        bytes += if metadata.is_dir() { size(&entry.unwrap().path()) } else { metadata.blocks() * 512 };
    }
    bytes
}

/// Creates a table of 40 MiB between two small ones.
fn three_tables(directory: &Path) -> std::sync::Arc<Rocks> {
    let store = Rocks::open(&Options { write_buffer_bytes: 16 << 20, ..Options::new(directory) }).unwrap();
    for part in 0..10 {
        write(&store, 1, part * 4..part * 4 + 4);
        write(&store, 2, part * 64..part * 64 + 64);
        write(&store, 3, part * 4..part * 4 + 4);
    }
    store
}

fn neighbours(store: &Rocks) -> Vec<(Bytes, Bytes)> {
    let mut all = dump_all(store, Family::Data);
    all.retain(|(key, _)| !key.starts_with(&range(2).0));
    all
}

/// Writes a MiB of random digits, which only zstd can compress, and returns the size of their file after a compaction.
fn size_with_digits(store: &Rocks, directory: &Path) -> u64 {
    let mut batch = Batch::new();
    for number in 0..MIB / VALUE_BYTES as u64 {
        let digits: Bytes = value(number).iter().map(|byte| b'0' + byte % 16).collect();
        batch.put(Family::Data, data_key(1, number), digits);
    }
    store.write(batch).unwrap();

    let rows = dump_all(store, Family::Data);
    let (start, end) = range(1);
    store.compact(&start, &end).unwrap();
    assert!(dump_all(store, Family::Data) == rows);

    let files = std::fs::read_dir(directory.join("db")).unwrap().map(|entry| entry.unwrap().path());
    let newest = files.filter(|path| path.extension().is_some_and(|it| it == "sst")).max().unwrap();
    newest.metadata().unwrap().len()
}

#[test]
fn a_store_uses_zstd_only_after_it_has_shut_older_builds_out() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path()).unwrap();
    store.raise_level(Level(3)).unwrap();
    assert!(size_with_digits(&store, directory.path()) > MIB * 8 / 10);

    store.raise_level(Level::PREVIOUS).unwrap();
    assert!(size_with_digits(&store, directory.path()) < MIB * 6 / 10);

    drop(store);
    let store = open(directory.path()).unwrap();
    assert!(size_with_digits(&store, directory.path()) < MIB * 6 / 10);
}

#[test]
fn an_idle_store_frees_the_disk_space_of_a_removed_table() {
    let directory = tempfile::tempdir().unwrap();
    let store = three_tables(directory.path());
    let full = size(directory.path());
    let data = neighbours(&store);
    let log = dump_all(&*store, Family::Log);
    assert!(full > 80 * MIB, "{full}");

    store.erase(erasure(2)).unwrap();
    let erased = crash_copy(&store, directory.path());
    assert!(store.reclaim(&vec![range(2)], false).unwrap(), "there is room for all of it");
    let left = size(directory.path());
    // The two adjacent tables take 10 MiB, as versions and as log entries. The rest is the overhead of any store.
    assert!(left < 30 * MIB, "{} MiB are left of {}", left / MIB, full / MIB);

    let reclaimed = crash_copy(&store, directory.path());
    drop(store);
    for directory in [directory, erased, reclaimed] {
        let store = open(directory.path()).unwrap();
        assert_eq!(dump_all(&*store, Family::Data), data);
        let entries = dump_all(&*store, Family::Log);
        assert!(entries.iter().all(|entry| log.contains(entry)) && entries.len() == 80, "{}", entries.len());
    }
}

#[test]
fn reclaiming_disk_space_keeps_the_data_of_a_newly_created_replica() {
    let directory = tempfile::tempdir().unwrap();
    let store = three_tables(directory.path());
    store.erase(erasure(2)).unwrap();
    write(&store, 2, 5..15);
    let data = dump_all(&*store, Family::Data);
    let log = dump_all(&*store, Family::Log);
    // The list of unowned ranges may be older than the new replica, so it still contains the range of that replica.
    store.reclaim(&vec![range(2)], true).unwrap();
    assert_eq!((dump_all(&*store, Family::Data), dump_all(&*store, Family::Log)), (data.clone(), log.clone()));
    assert_eq!(data.len(), 90);
    drop(store);
    let store = open(directory.path()).unwrap();
    assert_eq!((dump_all(&*store, Family::Data), dump_all(&*store, Family::Log)), (data, log));
}

#[test]
fn disk_space_cannot_be_reclaimed_while_a_snapshot_needs_the_data() {
    let directory = tempfile::tempdir().unwrap();
    let store = three_tables(directory.path());
    let snapshot = store.snapshot();
    store.erase(erasure(2)).unwrap();
    assert!(!store.reclaim(&vec![range(2)], false).unwrap(), "the snapshot holds the data");
    drop(snapshot);
    assert!(store.reclaim(&vec![range(2)], false).unwrap());
    let left = size(directory.path());
    assert!(left < 30 * MIB, "{} MiB are left", left / MIB);
}

#[test]
fn a_compaction_that_finds_damaged_data_returns_an_error() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path()).unwrap();
    write(&store, 1, 0..40);
    store.flush_for_test();
    drop(store);
    let damaged = copy_of(directory.path());
    for entry in std::fs::read_dir(damaged.path().join("db")).unwrap() {
        let path = entry.unwrap().path();
        if path.extension().is_some_and(|extension| extension == "sst") {
            let mut bytes = std::fs::read(&path).unwrap();
            let middle = bytes.len() / 2;
            bytes[middle] ^= 0x10;
            std::fs::write(&path, bytes).unwrap();
        }
    }
    let store = open(damaged.path()).unwrap();
    let failed = store.compact(b"", &[0xFF; 8]);
    assert!(matches!(&failed, Err(Error::Io(why)) if why.contains("compaction")), "{failed:?}");
}

#[test]
fn memtables_stay_within_the_write_buffer_limit() {
    const BOUND: usize = 16 << 20;
    let directory = tempfile::tempdir().unwrap();
    let store = Rocks::open(&Options { write_buffer_bytes: BOUND, ..Options::new(directory.path()) }).unwrap();
    let mut most = 0.0_f64;
    for number in 0..800 {
        write(&store, 1, number..number + 1);
        let gauges = store.gauges();
        let (_, used) = gauges.iter().find(|(name, _)| *name == metrics::MEMTABLE_BYTES).expect("the gauge is there");
        most = most.max(*used);
    }
    assert!(most > BOUND as f64 / 4.0, "the memory is used: {most}");
    assert!(most <= BOUND as f64 * 1.1, "{most} bytes of {BOUND}");
}

#[test]
fn no_file_has_a_purged_entry_after_the_logs_are_rewritten() {
    const SECRET: &[u8] = b"an address that must disappear";
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path()).unwrap();
    let files_with_secret = || {
        let copy = crash_copy(&store, directory.path());
        let paths = std::fs::read_dir(copy.path().join("db")).unwrap().map(|file| file.unwrap().path());
        let has_secret = |bytes: Vec<u8>| bytes.windows(SECRET.len()).any(|window| window == SECRET);
        let found = paths.filter(|path| has_secret(std::fs::read(path).unwrap()));
        found.map(|path| path.extension().unwrap().to_str().unwrap().to_owned()).collect::<Vec<_>>()
    };

    // The entries reach table files, the current file of the write-ahead log, and the files that are kept for reuse.
    let group = ShardId(1);
    for index in 1..=4 {
        store.reclaim(&Vec::new(), false).unwrap();
        let mut batch = Batch::new();
        batch.put(Family::Log, log_keys::entry(group, index), [&value(index)[..1_000], SECRET].concat());
        store.write(batch).unwrap();
    }
    let mut batch = Batch::new();
    let (start, end) = log_keys::entries_range(group, 0, 5);
    batch.delete_range(Family::Log, start, end);
    batch.put(Family::Log, log_keys::entry(group, 5), "kept");
    store.write(batch).unwrap();
    store.sync().unwrap();

    let before = files_with_secret();
    assert!(["log", "sst"].iter().all(|kind| before.iter().any(|found| found == kind)), "{before:?}");
    assert!(store.rewrite_logs().unwrap());
    assert_eq!(files_with_secret(), Vec::<String>::new());
    assert_eq!(dump_all(&*store, Family::Log), [(log_keys::entry(group, 5), Bytes::from("kept"))]);
}
