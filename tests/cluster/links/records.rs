//! Reads the records of a link, and applies them as the manual requires of a receiver.

use std::collections::BTreeMap;
use std::fmt::Debug;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use serde_json::Value;
use trivet_base::types::{Row, Timestamp};

use crate::harness::now_ms;

/// A row that expires within this time may be missing in any read. All other rows outlast the test.
const SOON_MS: u64 = 60_000;

/// The value and the expiry of each key.
pub type Content = BTreeMap<Bytes, (Bytes, Option<u64>)>;

#[derive(Clone, Debug, PartialEq)]
pub enum Record {
    Row(Row),
    SweepBegin(Timestamp),
    SweepEnd(Timestamp),
}

impl Record {
    /// `None` unless this is a valid record of the table `t`.
    pub fn parse(json: &Value) -> Option<Record> {
        let bytes = |name: &str| match json[name].as_str() {
            Some(text) => Some(Bytes::from(text.to_owned())),
            None => STANDARD.decode(json[format!("{name}_base64")].as_str()?).ok().map(Bytes::from),
        };
        let timestamp = Timestamp(json["version"].as_str()?.parse().ok()?);
        match (json["table"].as_str()?, json["type"].as_str()?, bytes("value")) {
            ("t", "sweep_begin", None) => Some(Record::SweepBegin(timestamp)),
            ("t", "sweep_end", None) => Some(Record::SweepEnd(timestamp)),
            ("t", "put", value @ Some(_)) | ("t", "delete", value @ None) => {
                Some(Record::Row(Row { key: bytes("key")?, timestamp, value, expires_ms: json["expires_ms"].as_u64() }))
            }
            _ => None,
        }
    }

    pub fn row(&self) -> Option<&Row> {
        if let Record::Row(row) = self { Some(row) } else { None }
    }
}

/// The versions of the sweeps that have ended, sorted and without repetitions.
pub fn sweeps(records: &[Record]) -> Vec<Timestamp> {
    let end = |record: &Record| if let Record::SweepEnd(version) = record { Some(*version) } else { None };
    let mut versions: Vec<Timestamp> = records.iter().filter_map(end).collect();
    versions.sort();
    versions.dedup();
    versions
}

/// The newest version of each key, without deletions and without rows that expire soon.
pub fn content<'a>(rows: impl IntoIterator<Item = &'a Row>) -> Content {
    let mut newest: BTreeMap<&Bytes, &Row> = BTreeMap::new();
    for row in rows {
        if newest.get(&row.key).is_none_or(|known| known.timestamp < row.timestamp) {
            newest.insert(&row.key, row);
        }
    }
    let lasting = newest.into_values().filter(|row| row.expires_ms.is_none_or(|ms| ms > now_ms() + SOON_MS));
    lasting.filter_map(|row| Some((row.key.clone(), (row.value.clone()?, row.expires_ms)))).collect()
}

/// The content of a receiver after these records. It removes or ignores all that is older than the last sweep.
pub fn replay(records: &[Record]) -> Content {
    let swept = sweeps(records).pop().unwrap_or(Timestamp::ZERO);
    content(records.iter().filter_map(Record::row).filter(|row| row.timestamp >= swept))
}

/// Like `assert_eq!`, but prints only the first key that differs.
#[track_caller]
pub fn assert_same<V: Debug + PartialEq>(found: &BTreeMap<Bytes, V>, expected: &BTreeMap<Bytes, V>, what: &str) {
    for key in found.keys().chain(expected.keys()) {
        assert_eq!(found.get(key), expected.get(key), "{what}, key {key:?}");
    }
}
