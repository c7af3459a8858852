//! Tests that the filler of the write-ahead log spares syncs their metadata, and that no crash turns it into a loss.

use std::fs;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use bytes::Bytes;

use super::{Engine, Family, copy_of, crash_copy, dump_all, open};
use crate::rocks::log_preparer::{CHECK_BYTES, FILLER_BYTES};
use crate::{Batch, Rocks};

/// The first sync of [`fill`] finds the current file, and the second one appends the filler.
const SYNCS_UNTIL_FILLED: u32 = 2;
/// RocksDB reads its log in blocks of this size, and no record crosses their border.
const BLOCK_BYTES: u64 = 32 << 10;

fn write(store: &Rocks, family: Family, number: u32, bytes: usize) {
    let mut batch = Batch::new();
    batch.put(family, Bytes::from(format!("key number {number:08}")), Bytes::from(vec![7; bytes]));
    store.write(batch).unwrap();
}

fn write_and_sync(store: &Rocks, numbers: std::ops::Range<u32>, bytes: usize) {
    for number in numbers {
        write(store, Family::Log, number, bytes);
        store.sync().unwrap();
    }
}

fn fill(store: &Rocks) {
    write_and_sync(store, 0..SYNCS_UNTIL_FILLED, CHECK_BYTES as usize);
}

fn current_file(directory: &Path) -> PathBuf {
    let paths = fs::read_dir(directory.join("db")).unwrap().map(|entry| entry.unwrap().path());
    paths.filter(|path| path.extension().is_some_and(|extension| extension == "log")).max().unwrap()
}

/// The length of a file without its filler.
fn record_bytes(file: &Path) -> u64 {
    fs::read(file).unwrap().iter().rposition(|&byte| byte != 0xFF).map_or(0, |last| last as u64 + 1)
}

fn length(file: &Path) -> u64 {
    fs::metadata(file).unwrap().len()
}

fn keys_after_opening(directory: &Path) -> u32 {
    dump_all(&*open(directory).unwrap(), Family::Log).len() as u32
}

#[test]
fn few_small_syncs_change_the_length_of_the_write_ahead_log() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path()).unwrap();
    fill(&store);

    let file = current_file(directory.path());
    let mut lengths = Vec::new();
    for number in 0..300 {
        write_and_sync(&store, number..number + 1, 8 << 10);
        lengths.push(length(&file));
    }
    lengths.dedup();
    assert_eq!(lengths.len(), 3, "one length for each mebibyte");
}

#[test]
fn large_syncs_add_no_filler_even_if_small_ones_lie_between_them() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path()).unwrap();
    fill(&store);
    for _ in 0..16 {
        write_and_sync(&store, 0..1, 5 * CHECK_BYTES as usize);
        write_and_sync(&store, 0..1, CHECK_BYTES as usize);
    }

    let file = current_file(directory.path());
    assert_eq!(length(&file), record_bytes(&file));
}

#[test]
fn a_crash_before_the_filler_keeps_every_synced_write() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path()).unwrap();
    fill(&store);

    // The records end at many places of a block, and finally at the end of the first filler.
    let mut count = SYNCS_UNTIL_FILLED;
    for bytes in [0, 1, 500, 30_000, 32_750, 100_000, FILLER_BYTES as usize] {
        write_and_sync(&store, count..count + 1, bytes);
        count += 1;

        let copy = crash_copy(&store, directory.path());
        assert_eq!([keys_after_opening(copy.path()), keys_after_opening(copy.path())], [count; 2], "{bytes} bytes");
    }
}

/// A power loss can keep a later page of an unfinished sync, and lose an earlier one.
#[test]
fn recovery_takes_no_record_after_a_page_that_still_has_the_filler() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path()).unwrap();
    fill(&store);

    // Measure a record, so that the lost one can end exactly with its block.
    let file = current_file(directory.path());
    let start = record_bytes(&file);
    write_and_sync(&store, SYNCS_UNTIL_FILLED..SYNCS_UNTIL_FILLED + 1, 20_000);
    let synced = record_bytes(&file);
    let overhead = synced - start - 20_000;
    let block_end = synced.next_multiple_of(BLOCK_BYTES);
    let before = crash_copy(&store, directory.path());

    // The length of the shorter value takes one byte less.
    write(&store, Family::Log, 1_000, (block_end - synced - overhead + 1) as usize);
    write(&store, Family::Log, 1_001, 10);
    store.sync().unwrap();
    let later_block = &fs::read(&file).unwrap()[block_end as usize..];
    let torn = copy_of(before.path());
    let torn_file = fs::File::options().write(true).open(current_file(torn.path())).unwrap();
    torn_file.write_all_at(later_block, block_end).unwrap();

    // With zeros in place of the filler, recovery does take the later record.
    let zeroed = copy_of(torn.path());
    let zeroed_file = fs::File::options().write(true).open(current_file(zeroed.path())).unwrap();
    zeroed_file.write_all_at(&vec![0; (block_end - synced) as usize], synced).unwrap();

    assert_eq!(keys_after_opening(torn.path()), SYNCS_UNTIL_FILLED + 1);
    assert_eq!(keys_after_opening(zeroed.path()), SYNCS_UNTIL_FILLED + 2);
}

/// A flush of one family begins a new log file, but recovery still reads the earlier one. If that file kept its filler,
/// RocksDB would refuse to open the store.
#[test]
fn a_store_opens_after_a_crash_that_follows_the_flush_of_one_family() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path()).unwrap();
    write(&store, Family::Data, 0, 10);
    fill(&store);
    let earlier = current_file(directory.path());
    assert!(length(&earlier) > FILLER_BYTES);

    store.flush_for_test();
    assert_eq!(keys_after_opening(crash_copy(&store, directory.path()).path()), SYNCS_UNTIL_FILLED);

    fill(&store);
    assert_eq!(length(&earlier), record_bytes(&earlier));
    assert!(length(&current_file(directory.path())) > FILLER_BYTES);
}
