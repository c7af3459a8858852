//! Copies the rows and changes of tables into the files of a backup, and completes it.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures::channel::oneshot;
use futures::future::{FutureExt, join};
use indicatif::HumanBytes;
use parking_lot::Mutex;
use trivet_base::keyspace::{ChangesCursor, Layout};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Clock, Instant, sleep, timeout};
use trivet_base::text;
use trivet_base::types::{Change, Error, Reason, Row, ScanBounds, Timestamp};
use trivet_client::bulk::{TableReader, is_history_gone, is_table_replaced};
use trivet_client::{Client, ReadFrom};
use trivet_wire::admin::TableDetails;

use crate::cipher::PublicKey;
use crate::claim::PlaceClaim;
use crate::error::{BackupError, Cause, Result};
use crate::hold::{self, BackupHold};
use crate::manifest::{self, MANIFEST, Manifest};
use crate::meter::Meter;
use crate::place::Place;
use crate::progress::{BackupPart, BackupProgress, PartContent};
use crate::rows::{RowFileWriter, encode_file};
use crate::time;

/// Pause after each page, as a multiple of the time that the page took. So the backup is idle for most of the time, and a
/// typical call of a client does not meet it.
const PAUSE_FACTOR: u32 = 2;
/// No pause follows a page with fewer bytes of changes: its time was mostly spent waiting.
const PAUSE_BYTES_MIN: usize = 32 << 10;
/// Changes requested per page.
const PAGE_ROWS: usize = 4_096;
/// How long a page may take, retries included: long enough for several elections.
const PAGE_TIMEOUT: Duration = Duration::from_secs(60);
/// How long a shard waits for changes before it reports its position. Every backup of changes waits this long.
const WAIT_FIRST: Duration = Duration::from_millis(20);
/// A node gives up the search for a page when the wait is over. So the wait grows up to this while nothing advances.
const WAIT_MAX: Duration = Duration::from_millis(500);
/// The wait grows after this many waits without progress.
const IDLE_WAITS_MAX: u32 = 4;
/// Digits of the checksum in the name of a file without rows.
const NAME_DIGITS: usize = 16;
/// How often the progress is saved. An interrupted run repeats the work of this time, and its unfinished file.
const SAVE_EVERY: Duration = Duration::from_secs(5);

/// A backup that is being taken.
pub struct BackupRun<'a> {
    /// The client of the cluster.
    pub client: &'a Client,
    /// Where the backup is written.
    pub place: &'a Place,
    /// Keeps other processes from writing to the place. The run confirms it before it writes the manifest.
    pub claim: &'a PlaceClaim<'a>,
    /// Receives the notes and the current activity.
    pub meter: &'a Meter,
    /// Times the pauses, and dates the saved progress.
    pub clock: Clock,
    /// The folder of the backup.
    pub name: String,
    /// The version of the backup.
    pub version: Timestamp,
    /// The tables, in the order of the manifest.
    pub tables: &'a [TableDetails],
    /// The keys with which the files are encrypted.
    pub keys: &'a [PublicKey],
    /// The kind and the content of each file besides those of rows.
    pub extras: Vec<(&'static str, Vec<u8>)>,
    /// Keeps the history of the tables.
    pub hold: BackupHold<'a>,
    /// What is done, and what remains.
    pub progress: Mutex<BackupProgress>,
    /// The number of rows that this run has read.
    pub rows: AtomicU64,
}

/// Why a backup stopped.
pub enum RunFailure {
    /// A table cannot be read at the version of the backup: it was replaced or dropped, or its history is too short.
    Outdated(BackupError),
    /// The next run can continue the backup.
    Other(BackupError),
}

impl From<BackupError> for RunFailure {
    fn from(error: BackupError) -> RunFailure {
        RunFailure::Other(error)
    }
}

/// Runs `work`, and `task` at intervals until the work has ended. A `task` that has begun is completed, so that no
/// write of it arrives later.
pub async fn with_periodic_task<T, F: Future<Output = ()>>(
    work: impl Future<Output = T>,
    every: Duration,
    task: impl Fn() -> F,
) -> T {
    let (running, mut ended) = oneshot::channel::<()>();
    let work = async {
        let _running = running;
        work.await
    };

    let tasks = async {
        while timeout(every, &mut ended).await.is_none() {
            task().await;
        }
    };
    join(work, tasks).await.0
}

/// The failure of a backup whose read of a table has failed.
fn failure(error: Error, table: &str) -> RunFailure {
    let text = if is_history_gone(&error) {
        format!("the backup took longer than the history of {table} reaches back: give the table a longer --history")
    } else if is_table_replaced(&error) {
        format!("{table} was dropped, renamed or truncated during the backup: run the backup again")
    } else {
        return RunFailure::Other(BackupError::from(error).about(table));
    };
    RunFailure::Outdated(BackupError::new(Cause::Conflict, text))
}

impl BackupRun<'_> {
    /// Does all remaining work, and completes the backup.
    pub async fn complete(&self) -> Result<Manifest, RunFailure> {
        let needed = self.needed_from()?;
        assert!(needed <= self.version, "a backup continues only earlier versions");

        self.hold.begin(needed, self.meter).await;
        self.place.create_folder(&self.name).await?;
        self.save().await?;

        // A failure to save only makes the next run repeat more.
        let save = || self.save().map(drop);
        let work = with_periodic_task(Box::pin(self.copy_parts()), SAVE_EVERY, &save);
        if let Err(failure) = with_periodic_task(work, hold::RENEW_EVERY, || self.hold.renew(needed)).await {
            save().await;
            return Err(failure);
        }

        let BackupProgress { mut manifest, parts, .. } = self.progress.lock().clone();
        assert!(parts.iter().all(|part| part.done), "a backup is published only when all its parts are done");
        for (kind, plain) in &self.extras {
            let compressed =
                zstd::encode_all(&plain[..], zstd::DEFAULT_COMPRESSION_LEVEL).map_err(BackupError::from)?;
            let (content, mut file) = encode_file(String::new(), compressed, 0, self.keys)?;
            // With the checksum in its name, no other run can replace the file by a different one.
            file.name = format!("{kind}-{}.json.zst", &file.sha256[..NAME_DIGITS]);
            self.place.write(&format!("{}/{}", self.name, file.name), content).await?;
            manifest.extras.insert((*kind).to_owned(), file);
        }

        // The manifest commits the backup, so it is written after all other files.
        self.publish(&manifest).await?;

        self.meter.set("the backup is complete; waiting for the catalog to record it".to_owned());
        self.hold.finish(self.version).await;
        Ok(manifest)
    }

    /// Writes the manifest if all its files are there, and removes the files that it does not list.
    async fn publish(&self, manifest: &Manifest) -> Result<()> {
        self.claim.confirm().await?;

        let name = &self.name;
        let stored = self.place.files(&self.name).await?;
        let listed: BTreeSet<&str> = manifest.files().map(|file| file.name.as_str()).collect();
        if stored.contains_key(MANIFEST) || !listed.iter().all(|file| stored.contains_key(*file)) {
            let place = self.place.shown();
            return Err(BackupError::new(
                Cause::Busy,
                format!("another process has changed {name} in {place}: run the backup again"),
            ));
        }

        manifest::complete(self.place, name, manifest).await?;
        BackupProgress::remove(self.place, name).await;
        for file in stored.keys().filter(|file| file.ends_with(".zst") && !listed.contains(file.as_str())) {
            // Such a file only takes space.
            let _ = self.place.remove(&format!("{name}/{file}")).await;
        }
        Ok(())
    }

    /// The version from which the backup needs the history of its tables.
    fn needed_from(&self) -> Result<Timestamp> {
        let progress = self.progress.lock();
        let after = progress.parts.iter().filter(|part| !part.done).filter_map(|part| match &part.work {
            PartContent::Changes { after } => Some(time::parse_version(after)),
            PartContent::Rows { .. } => None,
        });
        let versions = after.collect::<Result<Vec<_>, _>>().map_err(BackupError::internal)?;
        Ok(versions.into_iter().min().unwrap_or(self.version))
    }

    async fn save(&self) -> Result<()> {
        let progress = self.progress.lock().clone();
        progress.save(self.place, &self.name, self.clock.wall_ms()).await
    }

    /// Does the parts one after the other. A part can add further ones.
    async fn copy_parts(&self) -> Result<(), RunFailure> {
        for part in 0.. {
            let next = self.progress.lock().parts.get(part).cloned();
            let Some(BackupPart { table, work, cursor, done, .. }) = next else { break };
            if done {
                continue;
            }

            let unhex = |hex: &str| text::unhex(hex).map_err(BackupError::internal);
            let details = &self.tables[table];
            let cursor = cursor.as_deref().map(unhex).transpose()?;
            self.count_rows(details, 0);
            match work {
                PartContent::Rows { start, end } => {
                    self.copy_rows(part, details, unhex(&start)?, &unhex(&end)?, cursor).await?
                }
                PartContent::Changes { after } => {
                    let after = time::parse_version(&after).map_err(BackupError::internal)?;
                    self.copy_changes(part, details, after, cursor).await?;
                }
            }
        }
        Ok(())
    }

    /// Replaces the part with the changes of a table by parts with all its rows.
    fn take_all_rows(&self, part: usize) {
        let mut progress = self.progress.lock();
        let at = progress.parts[part].table;
        progress.parts[part].done = true;
        progress.parts.extend(BackupPart::rows(at, &self.tables[at]));
        let table = &mut progress.manifest.tables[at];

        self.meter.note(&format!(
            "the history of {0} no longer reaches back to its last backup, so this backup contains all rows of {0}; back \
             up more often, or give a longer --hold",
            table.name
        ));
        table.continues = None;
        table.files = Vec::new();
    }

    /// Reads the rows in a range of encoded keys.
    async fn copy_rows(
        &self,
        part: usize,
        details: &TableDetails,
        start: Bytes,
        end: &[u8],
        cursor: Option<Bytes>,
    ) -> Result<(), RunFailure> {
        let layout = Layout::of(&details.table);
        let name = &details.table.name;
        let handle = self.client.table(name.as_str()).read_from(ReadFrom::LeastLoaded).within(PAGE_TIMEOUT);
        let reader = TableReader::as_of(handle, layout.clone(), self.version);

        let resumed = cursor.map(|cursor| reader.position_of(&cursor)).transpose();
        let mut position = resumed.map_err(|error| failure(error, name))?.unwrap_or(start);
        let mut file = RowFileWriter::new().map_err(BackupError::from)?;
        loop {
            let began = self.clock.now();
            let (mut rows, next) = reader.page(position).await.map_err(|error| failure(error, name))?;
            // After a merge, a page can contain rows beyond the end of the part. They belong to the next part.
            rows.truncate(rows.partition_point(|row| &layout.encode(&row.key)[..] < end));

            self.count_rows(details, rows.len());
            for row in rows {
                assert!(row.timestamp <= self.version, "a scan returns no row that is newer than its version");
                file.add(row).map_err(BackupError::from)?;
            }

            let Some(next) = next.filter(|next| &next[..] < end) else { break };
            self.pause_after_page(began).await;
            self.store_if_full(part, &mut file, &reader.cursor_at(next.clone())).await?;
            position = next;
        }
        Ok(self.store(part, file, None).await?)
    }

    /// Reads the changes after the last backup, up to the version of this one.
    async fn copy_changes(
        &self,
        part: usize,
        details: &TableDetails,
        after: Timestamp,
        cursor: Option<Bytes>,
    ) -> Result<(), RunFailure> {
        let layout = Layout::of(&details.table);
        let bounds = ScanBounds::All;
        let name = &details.table.name;
        let follow = |cursor: Option<Bytes>, wait: Duration| {
            let changes = self.client.table(name.as_str()).within(PAGE_TIMEOUT).changes(bounds.clone());
            let changes = changes.every(wait).page(PAGE_ROWS);
            cursor.map_or(changes.clone().after(after), |cursor| changes.resume(cursor)).follow()
        };

        let mut pace = ChangesPace::new(self.clock.now());
        let mut followed = follow(cursor, pace.wait);
        let mut file = RowFileWriter::new().map_err(BackupError::from)?;
        let mut behind = Vec::new();
        loop {
            let began = self.clock.now();
            let decoded = followed.next_page().await.and_then(|page| {
                let reached = ChangesCursor::decode(&page.body.cursor, &layout, &bounds)?;
                Ok((page.body, reached.parts))
            });
            let (mut page, mut ranges) = match decoded {
                // If the table itself is gone, the read of its rows reports that.
                Err(error) if is_history_gone(&error) || error.reason == Reason::InvalidCursor => {
                    self.take_all_rows(part);
                    return Ok(());
                }
                decoded => decoded.map_err(|error| failure(error, name))?,
            };

            page.changes.retain(|change| change.timestamp <= self.version);
            if planted::is(Bug::BackupWithoutDeletions) {
                page.changes.retain(|change| change.value.is_some());
            }
            self.count_rows(details, page.changes.len());
            let mut bytes = 0;
            for Change { key, timestamp, value, expires_ms, .. } in page.changes {
                bytes += key.len() + value.as_ref().map_or(0, Bytes::len);
                file.add(Row { key, timestamp, value, expires_ms }).map_err(BackupError::from)?;
            }

            // The part is complete once every range of the table has reached the version of the backup.
            ranges.retain(|range| !range.position.as_ref().is_some_and(|at| at.covers(self.version)));
            if ranges.is_empty() {
                break;
            }

            if bytes >= PAUSE_BYTES_MIN {
                self.pause_after_page(began).await;
            }
            self.store_if_full(part, &mut file, &page.cursor).await?;

            match pace.after_page(ranges != behind, self.clock.now()) {
                AfterPage::Continue => {}
                AfterPage::WaitLonger => followed = follow(Some(page.cursor), pace.wait),
                AfterPage::GiveUp => {
                    let message = format!(
                        "the changes of {name} have not advanced for {} s: check `trivet cluster status`, and run the \
                         backup again; if the cluster is healthy, add --full",
                        PAGE_TIMEOUT.as_secs()
                    );
                    return Err(BackupError::new(Cause::Stalled, message).into());
                }
            }
            behind = ranges;
        }
        Ok(self.store(part, file, None).await?)
    }

    /// Pauses after a page, so that clients of the cluster notice little of the backup.
    async fn pause_after_page(&self, began: Instant) {
        sleep((self.clock.now() - began) * PAUSE_FACTOR).await;
    }

    /// Counts rows that were read, and shows the progress.
    fn count_rows(&self, details: &TableDetails, rows: usize) {
        let rows = self.rows.fetch_add(rows as u64, Ordering::Relaxed) + rows as u64;
        self.meter.set(format!("backing up {}: {} so far", details.table.name, text::count(rows, "row")));
    }

    /// Stores a full file and begins the next one. An interrupted backup continues at `cursor`.
    async fn store_if_full(&self, part: usize, file: &mut RowFileWriter, cursor: &[u8]) -> Result<()> {
        if !file.is_full() {
            return Ok(());
        }
        self.store(part, std::mem::replace(file, RowFileWriter::new()?), Some(cursor)).await
    }

    /// Writes a file, and records it. Without a cursor, it is the last file of its part.
    async fn store(&self, part: usize, file: RowFileWriter, cursor: Option<&[u8]>) -> Result<()> {
        if !file.is_empty() {
            let name = self.progress.lock().next_file(part, self.claim.token());
            let (content, entry) = file.finish(name.clone(), self.keys)?;
            let rows = text::count(self.rows.load(Ordering::Relaxed), "row");
            self.meter.set(format!("writing a file of {}: {rows} so far", HumanBytes(entry.bytes)));
            self.place.write(&format!("{}/{name}", self.name), content).await?;
            self.progress.lock().add_file(part, entry, cursor);
        }
        self.progress.lock().parts[part].done = cursor.is_none();
        Ok(())
    }
}

/// Decides how long requests for changes wait, and when to give up.
struct ChangesPace {
    wait: Duration,
    /// When a position last advanced.
    advanced: Instant,
    /// When a position last advanced, or the wait last grew.
    changed: Instant,
}

/// What follows a page of changes.
#[derive(Debug, PartialEq, Eq)]
enum AfterPage {
    Continue,
    WaitLonger,
    GiveUp,
}

impl ChangesPace {
    fn new(now: Instant) -> ChangesPace {
        ChangesPace { wait: WAIT_FIRST, advanced: now, changed: now }
    }

    fn after_page(&mut self, has_advanced: bool, now: Instant) -> AfterPage {
        if has_advanced {
            self.advanced = now;
            self.changed = now;
        }

        if now - self.advanced >= PAGE_TIMEOUT {
            return AfterPage::GiveUp;
        }
        if self.wait < WAIT_MAX && now - self.changed >= self.wait * IDLE_WAITS_MAX {
            self.wait = (self.wait * 2).min(WAIT_MAX);
            self.changed = now;
            return AfterPage::WaitLonger;
        }
        AfterPage::Continue
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_wait_for_changes_grows_only_without_progress_and_then_ends() {
        let mut now = Clock::system().now();
        let mut pace = ChangesPace::new(now);
        for _ in 0..100 {
            now += PAGE_TIMEOUT;
            assert_eq!((pace.after_page(true, now), pace.wait), (AfterPage::Continue, WAIT_FIRST));
        }
        let stalled = now;
        while pace.after_page(false, now) != AfterPage::GiveUp {
            now += pace.wait;
        }
        assert_eq!(pace.wait, WAIT_MAX);
        assert!((PAGE_TIMEOUT..PAGE_TIMEOUT + WAIT_MAX).contains(&(now - stalled)));
    }
}
