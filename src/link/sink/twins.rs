//! Sends two keys of one SQL row together, so that neither overwrites or deletes the other unnoticed.

use std::collections::BTreeMap;

use bytes::Bytes;
use trivet_base::types::{Row, Timestamp};
use trivet_client::Table;

use super::interface::{Failure, TableSink};
use crate::record::Record;

/// Number of keys that are looked up together. Each value can have a megabyte.
const LOOKUP_KEYS_MAX: usize = 128;

/// Appends the current row of each [twin](TableSink::twin) of these records that the table has.
pub async fn add_twins(table: &Table, target: &mut dyn TableSink, records: &mut Vec<Record>) -> Result<(), Failure> {
    let twin = |record: &Record| match record {
        Record::Row(row) => Some((target.twin(&row.key)?, row.timestamp)),
        Record::SweepBegin(_) | Record::SweepEnd(_) => None,
    };
    let versions: BTreeMap<Bytes, Timestamp> = records.iter().filter_map(twin).collect();
    let keys: Vec<Bytes> = versions.keys().cloned().collect();

    for part in keys.chunks(LOOKUP_KEYS_MAX) {
        let answers = table.batch_get(part).await?;
        for (key, answer) in part.iter().cloned().zip(answers) {
            let Some(current) = answer.body else { continue };
            // The end of a sweep removes the dead letters with older versions.
            let timestamp = current.timestamp.max(versions[&key]);
            records.push(Record::Row(Row {
                key,
                timestamp,
                value: Some(current.value),
                expires_ms: current.expires_ms,
            }));
        }
    }
    Ok(())
}
