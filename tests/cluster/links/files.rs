//! Reads the files of a link through their manifests, and checks their format and their order.

use std::collections::HashMap;
use std::path::{Path, PathBuf};

use ring::digest::{SHA256, digest};
use serde_json::Value;
use trivet_base::types::Timestamp;

use super::records::Record;

pub fn hex(bytes: impl AsRef<[u8]>) -> String {
    bytes.as_ref().iter().map(|byte| format!("{byte:02x}")).collect()
}

fn manifest_path(folder: &Path, first: usize) -> PathBuf {
    folder.join(format!("manifests/{first:020}.json"))
}

/// All records in the folder of a link. The link may still be writing.
pub fn read(folder: &Path) -> Vec<Record> {
    let entries = std::fs::read_dir(folder.join("manifests")).into_iter().flatten().flatten();
    let mut unread: Vec<PathBuf> = entries.map(|entry| entry.path()).collect();
    unread.retain(|path| path.extension().is_some_and(|extension| extension == "json"));
    let mut records = Vec::new();
    while let Ok(text) = std::fs::read(manifest_path(folder, records.len())) {
        let first = records.len();
        unread.retain(|path| *path != manifest_path(folder, first));
        let manifest: Value = serde_json::from_slice(&text).expect("a manifest is JSON");
        let file = folder.join(manifest["file"].as_str().expect("a manifest names a file"));
        let lines = std::fs::read_to_string(file).expect("the file of a manifest exists");
        for line in lines.lines() {
            let record = serde_json::from_str(line).ok().and_then(|json| Record::parse(&json));
            records.push(record.unwrap_or_else(|| panic!("not a record: {line}")));
        }
        assert!(records.len() > first, "a file without records: {manifest}");
        for (field, expected) in [("format", 1), ("first", first), ("next", records.len()), ("bytes", lines.len())] {
            assert_eq!(manifest[field], expected, "{field} in {manifest}");
        }
        assert_eq!(manifest["sha256"], hex(digest(&SHA256, lines.as_bytes())), "{manifest}");
    }
    assert!(unread.is_empty(), "these manifests continue no other: {unread:?}");
    assert_ordered(&records);
    records
}

/// The rows of a sweep have its version. The changes after it are newer, and no key repeats a version or goes back.
fn assert_ordered(records: &[Record]) {
    let (mut snapshot, mut is_sweeping, mut newest) = (Timestamp::ZERO, false, HashMap::new());
    for (number, record) in records.iter().enumerate() {
        match record {
            Record::SweepBegin(version) => {
                assert!(newest.drain().all(|(_, sent)| sent <= *version), "record {number}: the sweep goes back");
                (snapshot, is_sweeping) = (*version, true);
            }
            Record::SweepEnd(version) => {
                assert!(is_sweeping && *version == snapshot, "record {number} ends a sweep that has not begun");
                is_sweeping = false;
            }
            Record::Row(row) => {
                let fits = if is_sweeping { row.timestamp == snapshot } else { row.timestamp > snapshot };
                assert!(number > 0 && fits, "record {number} does not fit the sweep at {snapshot}: {row:?}");
                let before = newest.insert(&row.key, row.timestamp);
                assert!(before < Some(row.timestamp), "record {number} follows version {before:?}: {row:?}");
            }
        }
    }
}
