//! Writes rows to a table with many puts in flight, and saves the progress.
//!
//! Two writes of the same key are never in flight together, so the last change of a key wins.
//!
//! The checkpoint stores how many rows from the beginning of the file are acknowledged, and a checksum of these rows. A
//! resumed import reads these rows again. It skips them if the checksum still matches; otherwise the caller starts from
//! the beginning.
//!
//! Writes address the table by its name, which can pass to another table. The import checks the table's id when a shard
//! answers for the first time, and at its end.

use std::collections::{BTreeMap, HashSet};
use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use trivet_base::runtime::{Clock, Instant};
use trivet_base::types::TableId;
use trivet_client::Admin;
use trivet_client::bulk::RowWriter;

use super::ReadAhead;
use super::flight::InFlightLimit;
use super::rows::Row;
use crate::checkpoint::Checkpoint;
use crate::common::exit::{Ended, Stop};
use crate::common::text;

/// Time between two checkpoints. An interrupted import repeats all rows after the position of the last checkpoint.
const CHECKPOINT_EVERY: Duration = Duration::from_secs(1);

/// The progress of an import, as its checkpoint stores it.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct ImportPosition {
    /// The table contains all rows of the file up to this number, counted from 1.
    pub rows: u64,
    /// Checksum of the rows up to `rows`.
    pub digest: u32,
    /// Cluster id and table id.
    pub table: String,
}

/// The acknowledged rows of an import.
#[derive(Debug, Default)]
struct AcknowledgedRows {
    /// All rows up to this number are acknowledged.
    upto: u64,
    /// Checksum of the rows up to `upto`.
    digest: u32,
    /// Rows after `upto` that are already acknowledged, although a row before them is not. Maps each row number to the
    /// checksum of the file up to that row.
    beyond: BTreeMap<u64, u32>,
}

impl AcknowledgedRows {
    /// Records that row `number` (counted from 1) is acknowledged.
    fn add(&mut self, number: u64, digest: u32) {
        self.beyond.insert(number, digest);
        while let Some(digest) = self.beyond.remove(&(self.upto + 1)) {
            self.upto += 1;
            self.digest = digest;
        }
    }
}

/// Result of an import.
#[derive(Debug, PartialEq, Eq)]
pub enum LoadOutcome {
    /// All rows are in the table, except the expired ones.
    All {
        /// Rows in the file.
        rows: u64,
        /// Their checksum.
        digest: u32,
        /// Rows that had already expired and were not written.
        expired: u64,
    },
    /// The file has changed: it has other content in the rows that an interrupted import has written. This run has
    /// written nothing.
    Changed,
}

/// Writes the rows of an import to the table.
pub struct RowLoader<'a> {
    /// Writes to the target table.
    pub writer: RowWriter,
    /// The id of the table that had this name when the import began.
    pub id: TableId,
    /// Looks up which table has the name now.
    pub admin: Admin,
    /// Maximum number of writes in flight; `None` if it follows the speed of the cluster.
    pub in_flight_max: Option<usize>,
    /// Where the position is saved; `None` for a pipe without `--checkpoint`.
    pub checkpoint: Option<&'a Checkpoint>,
    /// Clock for checkpoints.
    pub clock: Clock,
}

impl RowLoader<'_> {
    /// Writes all rows after the position `from`.
    pub async fn run(&self, source: &mut ReadAhead, from: &ImportPosition) -> Ended<LoadOutcome> {
        let mut in_flight = FuturesUnordered::new();
        let mut keys: HashSet<Bytes> = HashSet::new();
        let mut done = AcknowledgedRows { upto: from.rows, digest: from.digest, beyond: BTreeMap::new() };
        let mut number = 0;
        let mut expired = 0;
        let mut digest = crc32fast::Hasher::new();
        let mut saved: Instant = self.clock.now();
        let mut flight = InFlightLimit::new(self.in_flight_max, saved);
        let mut failure: Option<Stop> = None;
        let mut waiting: Option<Row> = None;
        let mut at_end = false;
        let mut shards = HashSet::new();

        loop {
            // Start writes up to the limit. After a failure, only the writes in flight are finished.
            while failure.is_none() && !at_end && in_flight.len() < flight.limit() {
                let row = match waiting.take() {
                    Some(row) => row,
                    None => match source.next().await {
                        Ok(Some(row)) => {
                            number += 1;
                            add_row(&mut digest, &row);
                            if number == from.rows && digest.clone().finalize() != from.digest {
                                return Ok(LoadOutcome::Changed);
                            }
                            if number <= from.rows {
                                continue;
                            }
                            row
                        }
                        Ok(None) if number < from.rows => return Ok(LoadOutcome::Changed),
                        Ok(None) => {
                            at_end = true;
                            break;
                        }
                        Err(stop) => {
                            failure = Some(stop);
                            break;
                        }
                    },
                };

                // A row whose key is already being written must wait, so that the last row in the file wins.
                if !keys.insert(row.key.clone()) {
                    waiting = Some(row);
                    break;
                }
                let digest = digest.clone().finalize();
                in_flight.push(async move {
                    let Row { line, key, value, expires_ms } = row;
                    let result = self.writer.put(key.clone(), value, expires_ms).await;
                    (number, digest, line, key, result)
                });
            }

            let Some((number, digest, line, key, result)) = in_flight.next().await else { break };
            keys.remove(&key);
            let now = self.clock.now();
            match result {
                Ok(shard) => {
                    if let Some(shard) = shard {
                        if shards.insert(shard) {
                            self.check_table().await?;
                        }
                        flight.note_answer(now);
                    } else {
                        expired += 1;
                    }
                    done.add(number, digest);
                }
                Err(error) => {
                    failure.get_or_insert_with(|| Stop::from(error).about(format!("{}: line {line}", source.name)));
                }
            }

            if now - saved >= CHECKPOINT_EVERY {
                saved = now;
                self.save(&done, from)?;
                source.bar.set_message(text::count(done.upto, "row"));
            }
        }

        let Some(mut stop) = failure else {
            self.check_table().await?;
            return Ok(LoadOutcome::All { rows: number, digest: digest.finalize(), expired });
        };

        if done.upto > 0 {
            self.save(&done, from)?;
            let next = if self.checkpoint.is_some() { "; run the same command again to continue" } else { "" };
            stop.message = format!("{}\nimported so far: {}{next}", stop.message, text::count(done.upto, "row"));
        }
        Err(stop)
    }

    /// Fails if another table has the name now.
    async fn check_table(&self) -> Ended<()> {
        let name = self.writer.table_name();
        if self.admin.table(name).await?.table.id == self.id {
            return Ok(());
        }
        Err(Stop::error(format!(
            "{name} was renamed, truncated or restored during the import, so it lacks rows that went to the former \
             table: run the import again"
        )))
    }

    fn save(&self, done: &AcknowledgedRows, from: &ImportPosition) -> Ended<()> {
        let position = ImportPosition { rows: done.upto, digest: done.digest, table: from.table.clone() };
        self.checkpoint.map_or(Ok(()), |checkpoint| checkpoint.save(&position)).map_err(Stop::error)
    }
}

/// Adds a row to the checksum of its file.
pub fn add_row(digest: &mut crc32fast::Hasher, row: &Row) {
    digest.update(&(row.key.len() as u64).to_le_bytes());
    digest.update(&row.key);
    digest.update(&(row.value.len() as u64).to_le_bytes());
    digest.update(&row.value);
    digest.update(&row.expires_ms.unwrap_or_default().to_le_bytes());
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn import_progress_stops_before_the_first_row_that_is_not_yet_written() {
        let mut done = AcknowledgedRows { upto: 5, ..AcknowledgedRows::default() };
        for number in [7, 9, 6] {
            done.add(number, number as u32 * 10);
        }
        assert_eq!((done.upto, done.digest, done.beyond.len()), (7, 70, 1));
        done.add(8, 80);
        assert_eq!((done.upto, done.digest, done.beyond.len()), (9, 90, 0));
    }

    #[test]
    fn the_import_checksum_covers_key_value_and_expiry() {
        let row = Row { line: 1, key: "ab".into(), value: "c".into(), expires_ms: None };
        let of = |rows: &[&Row]| {
            let mut digest = crc32fast::Hasher::new();
            rows.iter().for_each(|row| add_row(&mut digest, row));
            digest.finalize()
        };
        let others = [
            Row { key: "a".into(), value: "bc".into(), ..row.clone() },
            Row { value: "d".into(), ..row.clone() },
            Row { expires_ms: Some(1), ..row.clone() },
        ];
        assert!(others.iter().all(|other| of(&[other]) != of(&[&row])));
        assert_eq!(of(&[&Row { line: 2, ..row.clone() }]), of(&[&row]), "where a row stands is no change");
        assert_ne!(of(&[&row, &others[0]]), of(&[&others[0], &row]));
    }
}
