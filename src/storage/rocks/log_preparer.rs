//! Prepares the current file of the write-ahead log ahead of its records, so that a small sync only writes its own pages.
//!
//! **A file that grows gets a filler.** A sync of such a file also stores its length and blocks, which can double the time.
//! RocksDB avoids that by reusing old files, but has long ones only after 150 MB of writes. Each start and each daily
//! rewrite shortens them again, so a store with a few writers would never gain.
//!
//! The filler is a run of 0xFF bytes at the end of the file, which the next records overwrite. Three rules keep it safe:
//!
//! - The filler is appended, so the kernel never puts it over a record.
//! - It is no valid record, so recovery ends there. Recovery would skip zeros, and could continue after a torn write.
//! - Only the current file gets it. RocksDB truncates the file when it changes to the next one, and may refuse a store
//!   whose earlier files have other bytes after their records.
//!
//! **A reused file is read ahead.** The kernel must read a page before it changes a part of it. If the old file has left
//! its cache, each small sync would first wait for such a read.

use std::fs::{self, File};
use std::io::{self, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::RwLock;

/// The length that a file gains at once.
pub(crate) const FILLER_BYTES: u64 = 1 << 20;
/// The filler is written in such pieces. Larger ones get larger pages in the kernel's cache, which each sync searches.
static PIECE: [u8; 16 << 10] = [0xFF; 16 << 10];

/// A sync checks the file only if this many bytes were written since the last check.
pub(crate) const CHECK_BYTES: u64 = 16 << 10;
/// Syncs count as small while the mean number of bytes between two checks is at most this. Larger syncs get no filler:
/// it doubles the written bytes, which costs them more than their metadata.
const MEAN_BYTES_MAX: u64 = 2 * CHECK_BYTES;
/// That mean is a moving average over about this many checks.
const CHECKS_AVERAGED: u64 = 8;
/// How far a file is read ahead of its last record. That record's position is an estimate, so this has a wide margin.
const AHEAD_BYTES: u64 = 512 << 10;
/// The size of one read. The kernel's default settings allow no larger one.
const READ_BYTES: u64 = 128 << 10;
/// The bytes that RocksDB writes before each batch.
const RECORD_HEADER_BYTES: u64 = 11;

/// Prepares the write-ahead log of one store.
pub(super) struct LogPreparer {
    /// RocksDB's directory.
    directory: PathBuf,
    /// The size of all records since the store was opened.
    written: AtomicU64,
    /// Only the preparer takes the lock for writing, and it never waits for it.
    last_check: RwLock<Check>,
}

/// The result of the last check.
#[derive(Default)]
struct Check {
    /// The value of [`LogPreparer::written`] at that time.
    written: u64,
    /// The average size of the records between two checks.
    mean_bytes: u64,
    file: Option<LogFile>,
}

/// A file of the write-ahead log. It is not kept open, because RocksDB may delete it.
struct LogFile {
    path: PathBuf,
    bytes: u64,
    /// The value of [`LogPreparer::written`] when the preparer first saw the file.
    began_at: u64,
    /// The length up to which the file was read ahead or filled.
    prepared: u64,
}

impl LogPreparer {
    /// Creates a preparer for the log files in RocksDB's directory.
    pub fn new(directory: PathBuf) -> LogPreparer {
        LogPreparer { directory, written: AtomicU64::new(0), last_check: RwLock::default() }
    }

    /// Adds no filler during `call`. Use it for each call that can make RocksDB change to another file: a write, a flush,
    /// a compaction or an ingestion.
    pub fn paused<T>(&self, call: impl FnOnce() -> T) -> T {
        let _no_filler = self.last_check.read();
        call()
    }

    /// Counts a write batch of RocksDB with this size.
    pub fn note_batch(&self, bytes: usize) {
        self.written.fetch_add(RECORD_HEADER_BYTES + bytes as u64, Ordering::Relaxed);
    }

    /// Prepares the file for the next syncs, if they are probably small.
    pub fn after_sync(&self) {
        let Some(mut check) = self.last_check.try_write() else { return };
        let written = self.written.load(Ordering::Relaxed);
        let new_bytes = written - check.written;
        if new_bytes < CHECK_BYTES {
            return;
        }

        check.written = written;
        check.mean_bytes = (check.mean_bytes * (CHECKS_AVERAGED - 1) + new_bytes) / CHECKS_AVERAGED;
        if check.mean_bytes <= MEAN_BYTES_MAX {
            // After an error, syncs are only slower. RocksDB reports a full or broken disk itself.
            check.file = self.prepare(check.file.take(), written).ok();
        }
    }

    /// Prepares the current file, and returns it. `known` is the file of the last check.
    fn prepare(&self, known: Option<LogFile>, written: u64) -> io::Result<LogFile> {
        // A file that keeps its length is still current, because RocksDB truncates the file that it leaves.
        let mut file = match known {
            Some(known) if fs::metadata(&known.path).is_ok_and(|found| found.len() == known.bytes) => known,
            known => {
                let path = self.current_file()?;
                let bytes = fs::metadata(&path)?.len();
                match known.filter(|known| known.path == path) {
                    Some(grown) => LogFile { bytes, ..grown }.filled()?,
                    None => LogFile { path, bytes, began_at: written, prepared: 0 },
                }
            }
        };

        while let Some(range) = file.next_read(written) {
            read_ahead(&file.path, range)?;
        }
        Ok(file)
    }

    /// The file of the write-ahead log with the highest number.
    fn current_file(&self) -> io::Result<PathBuf> {
        let mut newest = None;
        for entry in fs::read_dir(&self.directory)? {
            let path = entry?.path();
            newest = newest.max(log_number(&path).map(|number| (number, path)));
        }
        newest.map(|(_, path)| path).ok_or_else(|| io::ErrorKind::NotFound.into())
    }
}

impl LogFile {
    /// Appends the filler.
    fn filled(self) -> io::Result<LogFile> {
        let mut file = File::options().append(true).open(&self.path)?;
        for _ in 0..FILLER_BYTES / PIECE.len() as u64 {
            file.write_all(&PIECE)?;
        }

        let bytes = self.bytes + FILLER_BYTES;
        Ok(LogFile { bytes, prepared: bytes, ..self })
    }

    /// Takes the next range to read ahead, if one is due.
    fn next_read(&mut self, written: u64) -> Option<Range<u64>> {
        let records_end = written - self.began_at;
        let start = self.prepared.max(records_end);
        if start >= self.bytes.min(records_end + AHEAD_BYTES) {
            return None;
        }

        self.prepared = start + READ_BYTES;
        Some(start..self.prepared)
    }
}

/// Asks the kernel to read a range into its cache, and does not wait for that.
#[cfg(target_os = "linux")]
fn read_ahead(path: &Path, range: Range<u64>) -> io::Result<()> {
    let bytes = std::num::NonZero::new(range.end - range.start);
    Ok(rustix::fs::fadvise(File::open(path)?, range.start, bytes, rustix::fs::Advice::WillNeed)?)
}

/// Only Linux takes this advice.
#[cfg(not(target_os = "linux"))]
fn read_ahead(_: &Path, _: Range<u64>) -> io::Result<()> {
    Ok(())
}

/// The number in a name such as `000013.log`. `None` for other files.
fn log_number(path: &Path) -> Option<u64> {
    path.file_name()?.to_str()?.strip_suffix(".log")?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_gets_no_filler_while_rocksdb_may_leave_it_or_afterwards() {
        let directory = tempfile::tempdir().unwrap();
        let preparer = LogPreparer::new(directory.path().to_owned());
        let file = File::create(directory.path().join("999999.log")).unwrap();
        let filler_after_growth = || {
            let grown = file.metadata().unwrap().len() + CHECK_BYTES;
            file.set_len(grown).unwrap();
            preparer.note_batch(CHECK_BYTES as usize);
            preparer.after_sync();
            file.metadata().unwrap().len() - grown
        };

        assert_eq!(filler_after_growth(), 0, "the first check cannot tell whether the file grows");
        assert_eq!(preparer.paused(filler_after_growth), 0);
        assert_eq!(filler_after_growth(), FILLER_BYTES);
        File::create(directory.path().join("1000000.log")).unwrap();
        assert_eq!(filler_after_growth(), 0);
    }

    #[test]
    fn each_byte_of_a_reused_file_is_read_once_and_shortly_before_its_record() {
        const FILE_BYTES: u64 = 20 * READ_BYTES;
        const BEGAN_AT: u64 = 7_000_000;
        let mut file = LogFile { path: PathBuf::new(), bytes: FILE_BYTES, began_at: BEGAN_AT, prepared: 0 };

        let mut read = 0;
        for records_end in (0..2 * FILE_BYTES).step_by(30_000) {
            while let Some(range) = file.next_read(BEGAN_AT + records_end) {
                assert_eq!(range.start, read);
                read = range.end;
            }
            let wanted = FILE_BYTES.min(records_end + AHEAD_BYTES);
            assert!((wanted..wanted + READ_BYTES).contains(&read), "{read} bytes are read at {records_end}");
        }
    }
}
