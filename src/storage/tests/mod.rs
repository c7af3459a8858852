//! Tests of both engines: equal behaviour, durability, installs, trimming and the log writer.

mod cached_pages;
mod caches;
mod changes;
mod dead_keys;
mod durability;
mod log_preparer;
mod log_writer;
mod space;
mod trimming;
mod twin;
mod versions;

use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use proptest::prelude::ProptestConfig;
use trivet_base::keyspace::Layout;
use trivet_base::types::{Partitioning, TableId};

use super::{Engine, Family, Lookup, Options, Reader, Rocks};

/// Number of cases per property: `default`, or the value of `PROPTEST_CASES`.
fn cases(default: u32) -> ProptestConfig {
    let cases = std::env::var("PROPTEST_CASES").ok().and_then(|count| count.parse().ok()).unwrap_or(default);
    ProptestConfig { cases, failure_persistence: None, ..ProptestConfig::default() }
}

/// Opens a store with the default settings.
fn open(directory: &Path) -> super::Result<Arc<Rocks>> {
    Rocks::open(&Options::new(directory))
}

/// Copies the files of an open store as a crash of the process would leave them. Data that RocksDB still holds in the
/// buffer of its log is missing. Call it while nothing is written.
fn crash_copy(store: &Rocks, directory: &Path) -> tempfile::TempDir {
    store.while_still_for_test(|| copy_of(directory))
}

/// Copies a directory whose files do not change meanwhile.
fn copy_of(from: &Path) -> tempfile::TempDir {
    fn copy(from: &Path, to: &Path) {
        std::fs::create_dir_all(to).unwrap();
        for entry in std::fs::read_dir(from).unwrap() {
            let entry = entry.unwrap();
            let target = to.join(entry.file_name());
            if entry.file_type().unwrap().is_dir() {
                copy(&entry.path(), &target);
            } else {
                match std::fs::copy(entry.path(), target) {
                    // Files that RocksDB released before deletions were paused may still disappear; no other file
                    // refers to them.
                    Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
                    copied => assert!(copied.is_ok(), "{copied:?}"),
                }
            }
        }
    }
    let to = tempfile::tempdir().unwrap();
    copy(from, to.path());
    to
}

/// The encoded form of a key of table 1, which is partitioned by range.
fn encoded(key: &[u8]) -> Bytes {
    Layout { table: TableId(1), partitioning: Partitioning::Range { group_delimiter: None } }.encode(key)
}

/// All entries between two keys.
fn dump(reader: &(impl Reader + ?Sized), family: Family, start: &[u8], end: &[u8]) -> Vec<(Bytes, Bytes)> {
    let mut cursor = reader.cursor(family, start, end);
    let mut entries = Vec::new();
    cursor.seek_first();
    while let Some((key, value)) = cursor.entry() {
        entries.push((Bytes::copy_from_slice(key), Bytes::copy_from_slice(value)));
        cursor.next();
    }
    cursor.status().unwrap();
    entries
}

/// All entries of a family.
fn dump_all(reader: &(impl Reader + ?Sized), family: Family) -> Vec<(Bytes, Bytes)> {
    dump(reader, family, b"", &[0xFF; 32])
}

fn found<T>(lookup: Lookup<T>) -> Option<T> {
    match lookup {
        Lookup::Found(value) => Some(value),
        Lookup::Missing => None,
        Lookup::NeedsDisk => panic!("the disk tier always knows"),
    }
}

/// Writes a table file with these entries into the engine's staging directory.
fn table(engine: &dyn Engine, name: &str, entries: &[(Bytes, Bytes)]) -> std::path::PathBuf {
    let path = engine.staging().join(name);
    let mut writer = engine.table_writer(&path).unwrap();
    for (key, value) in entries {
        writer.add(key, value).unwrap();
    }
    assert!(writer.finish().unwrap() > 0);
    path
}
