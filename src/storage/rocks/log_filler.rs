//! Lengthens the current file of the write-ahead log ahead of its records, so that most syncs write no metadata.
//!
//! A sync of a file that has grown also stores the file's length and blocks, which can double its time. RocksDB avoids
//! that by reusing old files, but has long ones only after 150 MB of writes. Each start and each daily rewrite shortens
//! them again, so a store with a few writers would never gain.
//!
//! RocksDB writes over the filler as it does over the old records of a reused file. Three rules keep that safe:
//!
//! - The filler is appended, so the kernel never puts it over a record.
//! - It is no valid record, so recovery ends there. Recovery would skip zeros, and could continue after a torn write.
//! - Only the current file gets it. RocksDB truncates the file when it changes to the next one, and may refuse a store
//!   whose earlier files have other bytes after their records.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use parking_lot::RwLock;

/// The length that a file gains at once.
pub(crate) const FILLER_BYTES: u64 = 1 << 20;
/// The filler is written in such pieces. Larger ones get larger pages in the kernel's cache, which each sync searches.
static PIECE: [u8; 16 << 10] = [0xFF; 16 << 10];
/// A sync of more bytes adds no filler, because only a few syncs would gain from it.
const SYNC_BYTES_MAX: u64 = FILLER_BYTES / 8;
/// After this many syncs, the filler looks whether RocksDB has changed to another file.
pub(crate) const SYNCS_PER_LISTING: u32 = 128;

/// Adds the filler to the write-ahead log of one store.
pub(super) struct LogFiller {
    /// RocksDB's directory.
    directory: PathBuf,
    /// Only the filler takes the lock for writing, and it never waits for it.
    watched: RwLock<WatchedFile>,
}

/// The file that was current at the last listing. It is not kept open, because RocksDB may delete it.
#[derive(Default)]
struct WatchedFile {
    path: Option<PathBuf>,
    /// Its length after the last sync.
    bytes: u64,
    /// The number of syncs since the listing.
    syncs: u32,
}

impl LogFiller {
    /// The filler of the database in this directory.
    pub fn new(directory: PathBuf) -> LogFiller {
        LogFiller { directory, watched: RwLock::default() }
    }

    /// Adds no filler during `call`. Use it for each call that can make RocksDB change to another file: a write, a flush,
    /// a compaction or an ingestion.
    pub fn paused<T>(&self, call: impl FnOnce() -> T) -> T {
        let _no_filler = self.watched.read();
        call()
    }

    /// Lengthens the current file if the last sync has made it grow.
    pub fn after_sync(&self) {
        let Some(mut watched) = self.watched.try_write() else { return };

        // Without the filler, syncs are only slower. RocksDB reports a full or broken disk itself.
        if self.fill(&mut watched).is_err() {
            *watched = WatchedFile::default();
        }
    }

    fn fill(&self, watched: &mut WatchedFile) -> io::Result<()> {
        watched.syncs += 1;
        if watched.syncs == SYNCS_PER_LISTING {
            let path = self.current_file()?;
            let bytes = fs::metadata(&path)?.len();
            *watched = WatchedFile { path: Some(path), bytes, syncs: 0 };
            return Ok(());
        }

        let Some(path) = &watched.path else { return Ok(()) };
        let before = std::mem::replace(&mut watched.bytes, fs::metadata(path)?.len());
        let growth = watched.bytes.saturating_sub(before);
        if growth == 0 || growth > SYNC_BYTES_MAX || *path != self.current_file()? {
            return Ok(());
        }

        let mut file = File::options().append(true).open(path)?;
        for _ in 0..FILLER_BYTES / PIECE.len() as u64 {
            file.write_all(&PIECE)?;
        }
        watched.bytes += FILLER_BYTES;
        Ok(())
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
        let filler = LogFiller::new(directory.path().to_owned());
        let file = File::create(directory.path().join("999999.log")).unwrap();
        (0..SYNCS_PER_LISTING).for_each(|_| filler.after_sync());
        let filler_after_growth = || {
            let grown = file.metadata().unwrap().len() + 100;
            file.set_len(grown).unwrap();
            filler.after_sync();
            file.metadata().unwrap().len() - grown
        };

        assert_eq!(filler.paused(filler_after_growth), 0);
        assert_eq!(filler_after_growth(), FILLER_BYTES);
        File::create(directory.path().join("1000000.log")).unwrap();
        assert_eq!(filler_after_growth(), 0);
    }
}
