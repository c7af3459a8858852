//! The audit log: a file of JSON lines.
//!
//! One task writes the waiting records as one batch, with one sync. It opens the file for each batch, so another
//! program may move the file away at any time.

use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use serde_json::Value;
use tokio::sync::{mpsc, oneshot};
use trivet_base::runtime::{spawn, spawn_blocking, timeout};
use trivet_base::types::{Error, Reason, Result};

use super::metrics::AUDIT_DROPPED;

/// Maximum number of records that wait for the writer.
const WAITING_MAX: usize = 4_096;
/// How long a call waits for its record.
const WRITE_TIMEOUT: Duration = Duration::from_secs(5);
/// Size at which the file is renamed to `FILE.1`, and that one to `FILE.2`, and so on.
const FILE_BYTES_MAX: u64 = 64 << 20;
/// Number of renamed files that are kept.
const OLD_FILES_MAX: u32 = 7;
/// Maximum number of recorded denials per minute, so that a stranger cannot quickly push other records out of the log.
const DENIALS_PER_MINUTE_MAX: u32 = 600;

/// A line, and the channel that reports whether it is durable.
type AuditRecord = (String, Option<oneshot::Sender<Result<(), String>>>);

/// The audit log of a node.
pub(super) struct Audit {
    records: mpsc::Sender<AuditRecord>,
    /// Why the last batch was not written.
    failure: Arc<Mutex<Option<String>>>,
    /// The current minute since 1970, and the denials in it.
    denials: Mutex<(u64, u32)>,
}

impl Audit {
    /// Starts the writer. It ends when this value is dropped.
    pub(super) fn start(path: PathBuf) -> Audit {
        let (records, waiting) = mpsc::channel(WAITING_MAX);
        let failure = Arc::default();
        spawn(write_batches(path, waiting, Arc::clone(&failure)));
        Audit { records, failure, denials: Mutex::default() }
    }

    /// Writes a record and waits until it is durable.
    ///
    /// Errors: `NOT_READY`.
    pub(super) async fn write(&self, record: Value) -> Result<()> {
        let (done, written) = oneshot::channel();
        let written = timeout(WRITE_TIMEOUT, async {
            // If the writer has ended, `done` is dropped.
            let _ = self.records.send((format!("{record}\n"), Some(done))).await;
            written.await.unwrap_or_else(|_| Err("the node is stopping".into()))
        });

        let hangs = || {
            *self.failure.lock() = Some("a write to the audit log hangs".into());
            Err("the write hangs".into())
        };
        written.await.unwrap_or_else(hangs).map_err(|why| {
            let text = format!("the audit log cannot be written ({why}), and this call must be recorded");
            Error::new(Reason::NotReady, text)
        })
    }

    /// Writes a record without waiting.
    pub(super) fn note(&self, record: &Value) {
        if self.records.try_send((format!("{record}\n"), None)).is_err() {
            ::metrics::counter!(AUDIT_DROPPED).increment(1);
        }
    }

    /// Writes the record of a denial, unless there were too many in this minute.
    pub(super) fn note_denial(&self, now_ms: u64, record: impl FnOnce() -> Value) {
        let minute = now_ms / 60_000;
        let mut denials = self.denials.lock();
        let (last_minute, earlier) = *denials;
        let count = if last_minute == minute { earlier.saturating_add(1) } else { 1 };
        *denials = (minute, count);

        if count <= DENIALS_PER_MINUTE_MAX {
            self.note(&record())
        } else {
            ::metrics::counter!(AUDIT_DROPPED).increment(1)
        }
    }

    /// Why the log cannot be written.
    pub(super) fn failure(&self) -> Option<String> {
        self.failure.lock().clone()
    }
}

async fn write_batches(path: PathBuf, mut waiting: mpsc::Receiver<AuditRecord>, failure: Arc<Mutex<Option<String>>>) {
    let file = path.clone();
    // A failure shows when the first batch is written.
    let _ = spawn_blocking(move || truncate_partial_line(&file)).await;

    let mut batch = Vec::new();
    while waiting.recv_many(&mut batch, WAITING_MAX).await > 0 {
        let file = path.clone();
        let lines = batch.iter().map(|(line, _)| line.as_str()).collect::<String>();
        let written = spawn_blocking(move || append(&file, &lines, FILE_BYTES_MAX)).await;
        let written = written.unwrap_or_else(|error| Err(io::Error::other(error))).map_err(|error| error.to_string());

        // Only the first of a series of failures is logged.
        let why =
            written.as_ref().err().map(|why| format!("the audit log {} cannot be written: {why}", path.display()));
        let known = std::mem::replace(&mut *failure.lock(), why.clone());
        if let Some(why) = why {
            ::metrics::counter!(AUDIT_DROPPED).increment(batch.len() as u64);
            if known.is_none() {
                tracing::error!("{why}");
            }
        }

        for done in batch.drain(..).filter_map(|(_, done)| done) {
            let _ = done.send(written.clone());
        }
    }
}

/// Removes the incomplete line that a crash has left at the end of the file. Its call has not run, because a call waits
/// for its record. Returns whether such a line stays, as in a file that allows only appends.
fn truncate_partial_line(path: &Path) -> io::Result<bool> {
    if !fs::symlink_metadata(path).is_ok_and(|file| file.is_file()) {
        return Ok(false);
    }

    // Search backwards for the end of the last complete line.
    let file = fs::File::open(path)?;
    let length = file.metadata()?.len();
    let mut end = length;
    let mut block = [0; 4_096];
    while end > 0 {
        let start = end.saturating_sub(block.len() as u64);
        let block = &mut block[..(end - start) as usize];
        file.read_exact_at(block, start)?;
        if let Some(at) = block.iter().rposition(|byte| *byte == b'\n') {
            end = start + at as u64 + 1;
            break;
        }
        end = start;
    }

    Ok(end < length && OpenOptions::new().write(true).open(path).and_then(|file| file.set_len(end)).is_err())
}

fn append(path: &Path, lines: &str, bytes_max: u64) -> io::Result<()> {
    // The node may have the right to write the file, but not to read it.
    if truncate_partial_line(path).unwrap_or(false) {
        OpenOptions::new().append(true).open(path)?.write_all(b"\n")?;
    }

    if fs::symlink_metadata(path).is_ok_and(|file| file.is_file() && file.len() >= bytes_max) {
        let old = |number: u32| PathBuf::from(format!("{}.{number}", path.display()));
        for number in (1..OLD_FILES_MAX).rev().filter(|&number| old(number).exists()) {
            fs::rename(old(number), old(number + 1))?;
        }
        fs::rename(path, old(1))?;
    }

    let mut file = OpenOptions::new().create(true).append(true).mode(0o600).open(path)?;
    let before = file.metadata()?;
    // Half a line would also spoil the next record.
    file.write_all(lines.as_bytes()).inspect_err(|_| drop(file.set_len(before.len())))?;
    // A pipe, such as /dev/stdout, cannot be synced.
    if before.is_file() { file.sync_data() } else { Ok(()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn full_files_are_renamed_and_the_oldest_is_removed() {
        let directory = tempfile::tempdir().expect("a directory");
        for number in 10..30 {
            append(&directory.path().join("log"), &format!("{number}\n"), 6).expect("written");
        }
        let read = |name| fs::read_to_string(directory.path().join(name)).unwrap_or_default();
        assert_eq!(["log", "log.1", "log.7", "log.8"].map(read), ["28\n29\n", "26\n27\n", "14\n15\n", ""]);
    }

    #[test]
    fn half_a_line_from_a_crash_does_not_spoil_the_next_record() {
        let directory = tempfile::tempdir().expect("a directory");
        let path = directory.path().join("log");
        for whole in ["", "1\n", "1\n2\n"] {
            for rest in [0, 1, 4_095, 4_096, 4_097, 20_000].map(|bytes| "\0".repeat(bytes)) {
                fs::write(&path, format!("{whole}{rest}")).expect("written");
                append(&path, "3\n", FILE_BYTES_MAX).expect("written");
                assert_eq!(fs::read_to_string(&path).expect("a log"), format!("{whole}3\n"), "{}", rest.len());
            }
        }
    }

    #[tokio::test]
    async fn a_flood_of_denials_is_cut_off_until_the_next_minute() {
        let directory = tempfile::tempdir().expect("a directory");
        let audit = Audit::start(directory.path().join("log"));
        (0..2_000).chain([60_000]).for_each(|now_ms| audit.note_denial(now_ms, || now_ms.into()));
        audit.write("change".into()).await.expect("written");
        let text = fs::read_to_string(directory.path().join("log")).expect("a log");
        assert!(text.ends_with("\n599\n60000\n\"change\"\n"), "{text}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_write_that_hangs_fails_and_is_reported() {
        let (records, _never_read) = mpsc::channel(1);
        let audit = Audit { records, failure: Arc::default(), denials: Mutex::default() };
        assert_eq!(audit.write("change".into()).await.map_err(|error| error.reason), Err(Reason::NotReady));
        assert!(audit.failure().is_some());
    }
}
