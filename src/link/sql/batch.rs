//! Applies or compares many rows inside a transaction.

use std::collections::BTreeMap;

use bytes::Bytes;
use trivet_base::types::{Difference, Row};

use super::fault::Rejection;
use super::isolation::{IndexedRow, RowOperation};
use super::session::Value;
use super::statements::TargetTable;
use crate::context::Failure;
use crate::record::Record;
use crate::sink::Refused;

const SECOND_SPELLING: &str = "another key spells the same time differently, and has the row: delete one of the keys";

impl TargetTable {
    /// Applies the last record of each key. A refused record leaves its row as it was.
    pub async fn apply(&mut self, records: &[Record]) -> Result<Vec<Refused>, Failure> {
        let mut newest = BTreeMap::new();
        for (index, record) in records.iter().enumerate() {
            if let Record::Row(row) = record {
                newest.insert(&row.key[..], (index, row));
            }
        }

        let yields_to_twin = |key: &[u8]| {
            let twin = self.mapping.twin(key).and_then(|twin| newest.get(&twin[..]).copied());
            twin.is_some_and(|(_, row)| row.value.is_some()) && self.mapping.parse_uniform(key).is_none()
        };

        let mut puts = Vec::new();
        let mut deletions = Vec::new();
        let mut refused = Vec::new();
        for &(index, row) in newest.values() {
            match row.value.as_ref().map(|_| self.mapping.values(row)) {
                Some(_) if yields_to_twin(&row.key) => refused.push(Refused::bad_row(index, SECOND_SPELLING.into())),
                Some(Ok(values)) => puts.push((index, values)),
                Some(Err(reason)) => refused.push(Refused::bad_row(index, reason)),
                // A key that the table cannot hold has no row to delete, unless the table was altered.
                None => match self.mapping.primary_key(&row.key) {
                    Ok(key) => deletions.push((index, key)),
                    Err(_) => self.has_refused = true,
                },
            }
        }
        self.has_refused |= !refused.is_empty();

        // The database may consider two keys equal, such as 1.5 and 1.50. Only the stored spelling deletes the row.
        let found = self.isolate(RowOperation::Read(self.mapping.key_length), &deletions).await?;
        deletions.retain(|(index, _)| found.stored.contains_key(index));
        // After any other refusal, the row may exist.
        let unread = found.refused.into_iter().filter(|(_, rejection)| !rejection.is_invalid_value);

        let undeleted = self.isolate(RowOperation::Delete, &deletions).await?.refused;
        let unwritten = self.isolate(RowOperation::Put, &puts).await?.refused;
        refused.extend(unread.chain(undeleted).chain(unwritten).map(refusal));
        Ok(refused)
    }

    /// Deletes the rows with these stored primary keys, and returns those that stay.
    pub async fn remove(&mut self, keys: Vec<Vec<Value>>) -> Result<Vec<Refused>, Failure> {
        let keys: Vec<IndexedRow> = keys.into_iter().enumerate().collect();
        let refused = self.isolate(RowOperation::Delete, &keys).await?.refused;
        Ok(refused.into_iter().map(refusal).collect())
    }

    /// Returns the keys of the rows that the table lacks, or has with other values.
    pub async fn compare(&mut self, rows: &[Row]) -> Result<Vec<(Bytes, Difference)>, Failure> {
        let key = |index: usize| Some((index, self.mapping.primary_key(&rows[index].key).ok()?));
        let keys: Vec<IndexedRow> = (0..rows.len()).filter_map(key).collect();
        let found = self.isolate(RowOperation::Read(self.mapping.columns.len()), &keys).await?;

        let is_unread = |index| found.refused.get(&index).is_some_and(|rejection| !rejection.is_invalid_value);
        let difference = |(index, row): (usize, &Row)| match (found.stored.get(&index), self.mapping.values(row)) {
            (None, _) if !is_unread(index) => Some((row.key.clone(), Difference::Missing)),
            (Some(cells), Ok(values)) if self.mapping.difference(cells, &values).is_none() => None,
            _ => Some((row.key.clone(), Difference::Different)),
        };
        Ok(rows.iter().enumerate().filter_map(difference).collect())
    }
}

fn refusal((index, Rejection { reason, is_retried, .. }): (usize, Rejection)) -> Refused {
    Refused { index, reason, is_retried }
}
