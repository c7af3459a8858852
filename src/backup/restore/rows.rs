//! Reads the rows of a table from a chain of backups, writes them, and compares them.
//!
//! A chain has one backup with all rows, and later ones with changes. The first pass reads only the changes, and notes
//! the newest version of each changed key. The second pass returns every row that no later version has replaced. So
//! each key is written once, and the order of the writes does not matter.

use std::collections::HashMap;
use std::time::Duration;

use bytes::Bytes;
use futures::{StreamExt, stream};
use trivet_base::runtime::Clock;
use trivet_base::text;
use trivet_base::types::{Row, ScanBounds, Timestamp};
use trivet_client::bulk::{EXPIRY_ERROR_MS_MAX, RowWriter};

use super::check::KEY_SHOWN_MAX;
use super::plan::PlannedTable;
use super::{Restore, Restored, timeouts};
use crate::error::{BackupError, Cause, Result};
use crate::manifest::{Backup, FileEntry};

/// Maximum number of writes in flight. Writes that wait together share log entries, so a smaller number makes a restore
/// slower.
const WRITES_MAX: usize = 512;
/// How long a call may take, retries included: long enough for several elections.
const CALL_TIMEOUT: Duration = Duration::from_secs(60);
/// Number of rows that a comparison reads with one call, and after which the progress is updated.
const BATCH_ROWS: usize = 1_024;

/// The rows of a table at the restored moment, file by file.
pub struct ChainReader<'a> {
    job: &'a Restore<'a>,
    table: &'a PlannedTable<'a>,
    files: Vec<(&'a Backup, &'a FileEntry)>,
    /// Number of files that were returned.
    done: usize,
    /// The newest version of each key that was changed after the first backup. `None` once it was returned.
    changed: HashMap<Bytes, Option<Timestamp>>,
    clock: Clock,
}

impl<'a> ChainReader<'a> {
    /// Makes the first pass. It keeps every changed key in memory, with its newest version.
    pub async fn read_changes(job: &'a Restore<'a>, table: &'a PlannedTable<'a>) -> Result<ChainReader<'a>> {
        let is_whole = table.chain.first().is_some_and(|(_, first)| first.continues.is_none());
        assert!(is_whole, "a chain begins with all rows");

        let mut changed: HashMap<Bytes, Option<Timestamp>> = HashMap::new();
        let mut files = Vec::new();
        for (at, &(backup, entry)) in table.chain.iter().enumerate() {
            files.extend(entry.files.iter().map(|file| (backup, file)));
            for file in entry.files.iter().filter(|_| at > 0) {
                job.meter.set(format!(
                    "reading the changes of {}: backup {at} of {}",
                    entry.name,
                    table.chain.len() - 1
                ));
                for row in job.reader.rows(backup, file).await?.into_iter().filter(|row| row.timestamp <= table.upto) {
                    // The key is copied, because it would keep the content of its whole file in memory.
                    let newest = changed.entry(Bytes::copy_from_slice(&row.key)).or_default();
                    *newest = Some(row.timestamp).max(*newest);
                }
            }
        }
        Ok(ChainReader { job, table, files, done: 0, changed, clock: Clock::system() })
    }

    /// The current rows in the next file, also those that have expired since. `doing` is the verb for the progress.
    pub async fn next_file(&mut self, doing: &str) -> Result<Option<Vec<Row>>> {
        let Some(&(backup, file)) = self.files.get(self.done) else { return Ok(None) };
        self.done += 1;
        self.job.meter.set(format!("{doing} {}: file {} of {}", self.table.names.name, self.done, self.files.len()));

        let mut rows = self.job.reader.rows(backup, file).await?;
        rows.retain(|row| {
            let is_newest = match self.changed.get_mut(&row.key) {
                Some(newest) => newest.take_if(|newest| *newest == row.timestamp).is_some(),
                None => row.timestamp <= self.table.upto,
            };
            is_newest && row.value.is_some()
        });
        if timeouts::has_timeouts(self.table) {
            rows.iter_mut().for_each(timeouts::hold);
        }
        Ok(Some(rows))
    }

    /// Whether the time to live of a row has ended.
    pub fn has_expired(&self, row: &Row) -> bool {
        row.expires_ms.is_some_and(|end| end <= self.clock.wall_ms())
    }
}

impl Restore<'_> {
    /// Writes the rows of a table into its staging table, and counts them in `restored`. `total` is for the progress.
    pub(super) async fn write(&self, table: &PlannedTable<'_>, restored: &mut Restored, total: u64) -> Result<()> {
        // A service may find a table that is filled under its own name, and protect it meanwhile. A staging queue has the
        // mark of its set from the start.
        let may_be_reserved = table.names.staging == table.names.name || table.names.set.is_some();
        let client = if may_be_reserved { self.client.overriding_protection() } else { self.client.clone() };
        let target = client.table(table.names.staging.as_str()).within(CALL_TIMEOUT);
        let writer = RowWriter::new(self.client, target.clone(), Clock::system());

        let mut rows = ChainReader::read_changes(self, table).await?;
        while let Some(mut file) = rows.next_file("restoring").await? {
            let all = file.len();
            if file.iter().any(|row| row.expires_ms.is_some()) {
                let now_ms = writer.now_ms().await;
                file.retain(|row| row.expires_ms.is_none_or(|end| end > now_ms));
            }
            restored.expired += (all - file.len()) as u64;

            // The row that lives longest is written after all others of its file. So it shows that the file is done.
            let Some(last) = (0..file.len()).max_by_key(|&at| file[at].expires_ms.unwrap_or(u64::MAX)) else {
                continue;
            };
            // Rows of two files can hold the same timeout, so such a row shows nothing.
            let may_be_done = table.names.begun.is_some() && !timeouts::has_timeouts(table);
            if may_be_done && target.get(file[last].key.clone()).await?.body.is_some() {
                restored.rows += file.len() as u64;
                continue;
            }

            let last = file.swap_remove(last);
            for rows in [file, vec![last]] {
                let put = |row: Row| writer.put(row.key, row.value.unwrap_or_default(), row.expires_ms);
                let mut writes = stream::iter(rows).map(put).buffer_unordered(WRITES_MAX);
                while let Some(shard) = writes.next().await {
                    match shard? {
                        Some(_) => restored.rows += 1,
                        None => restored.expired += 1,
                    }
                    if restored.rows.is_multiple_of(BATCH_ROWS as u64) {
                        self.meter.set(format!("restoring {}: {} of {total} rows", table.names.name, restored.rows));
                    }
                }
            }
        }
        Ok(())
    }

    /// Compares a restored table with the backup: keys, values and expiry times. `current` is its name now.
    pub(super) async fn compare(&self, table: &PlannedTable<'_>, current: &str) -> Result<()> {
        let name = table.names.name.as_str();
        let differs =
            |how: String| BackupError::new(Cause::Damaged, format!("{name} differs after the restore: {how}"));
        let target = self.client.table(current).within(CALL_TIMEOUT);
        let clock = Clock::system();

        let mut rows = ChainReader::read_changes(self, table).await?;
        let mut present = 0;
        while let Some(file) = rows.next_file("comparing").await? {
            for batch in file.chunks(BATCH_ROWS) {
                let keys: Vec<Bytes> = batch.iter().map(|row| row.key.clone()).collect();
                for (row, found) in batch.iter().zip(target.batch_get(&keys).await?) {
                    present += u64::from(found.body.is_some());
                    let how = match found.body {
                        None if row.expires_ms.is_some_and(|end| end <= clock.wall_ms() + EXPIRY_ERROR_MS_MAX) => {
                            continue;
                        }
                        None => "is missing",
                        Some(found) if Some(&found.value) != row.value.as_ref() => "has another value",
                        Some(found) if is_same_expiry(found.expires_ms, row.expires_ms) => continue,
                        Some(_) => "has another expiry time",
                    };
                    return Err(differs(format!("the row {} {how}", text::show_within(&row.key, Some(KEY_SHOWN_MAX)))));
                }
            }
        }

        // Rows may have expired meanwhile, so the count may be lower.
        match target.count(ScanBounds::All).await?.saturating_sub(present) {
            0 => Ok(()),
            more => Err(differs(format!("it has {} that the backup lacks", text::count(more, "row")))),
        }
    }
}

/// Whether two expiry times differ by no more than a write can take.
fn is_same_expiry(one: Option<u64>, other: Option<u64>) -> bool {
    one.zip(other).map_or(one == other, |(one, other)| Duration::from_millis(one.abs_diff(other)) <= CALL_TIMEOUT)
}

#[cfg(test)]
mod tests {
    use trivet_server::testing::Cluster;
    use trivet_wire::admin::NewTable;

    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_row_keeps_its_expiry_time_although_the_clock_of_the_command_is_wrong() {
        let cluster = Cluster::start().await.expect("a cluster");
        let client = crate::tests::patient_client(&cluster).await;
        client.admin().create_table(NewTable::hash("t", 1)).await.expect("created");
        let table = client.table("t").within(CALL_TIMEOUT);
        let now = Clock::system().wall_ms();
        const HOUR: i64 = 3_600_000;
        for (skew_ms, left_ms) in [(HOUR, 2 * HOUR), (HOUR, HOUR / 2), (-HOUR, 2 * HOUR), (-HOUR, -HOUR / 2)] {
            let clock = Clock::manual(now.saturating_add_signed(skew_ms)).0;
            let end = now.saturating_add_signed(left_ms);
            table.delete("k").await.expect("deleted");
            let written = RowWriter::new(&client, table.clone(), clock).put("k".into(), "v".into(), Some(end)).await;
            assert_eq!(written.expect("written").is_some(), left_ms > 0);
            let found = table.get("k").await.expect("read").body.and_then(|found| found.expires_ms);
            assert!(is_same_expiry(found, (left_ms > 0).then_some(end)), "{found:?}, not {end}");
        }
        drop((table, client));
        cluster.stop().await;
    }
}
