//! The directory of a store: its files, and the checks that this process may open it.
//!
//! ```text
//! LOCK      locked for as long as the store is open
//! FORMAT    "trivet storage 1", or a higher number after the feature level was raised: written last when a store is
//!           created; if it is missing, creation did not finish
//! SYNCED    the mark: the position up to which the log is known to have been durable (`mark.rs`)
//! db/       RocksDB's files
//! staging/  files to be installed or sent; emptied when the store opens
//! ```

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use trivet_base::runtime::files::{Survives, replace_file};
use trivet_base::types::Level;

use super::super::{Error, Result};
use super::mark::SyncMark;

/// Content of the file `FORMAT` for a feature level. A build refuses a store whose number it does not know.
fn format_of(level: Level) -> String {
    format!("trivet storage {}\n", level.0 + 1)
}

/// The feature level in a file `FORMAT`, if this build knows it.
fn level_of(format: &str) -> Option<Level> {
    (0..=Level::NEWEST.0).map(Level).find(|&level| format == format_of(level))
}

/// A store's directory, locked for this process.
pub(super) struct StoreDirectory {
    path: PathBuf,
    _lock: Lock,
    /// Whether the store is being created.
    pub(super) is_new: bool,
    /// The feature level that a build must know to open the store.
    pub(super) level: Level,
    pub(super) mark: SyncMark,
}

impl StoreDirectory {
    /// Locks and checks the directory. The error says exactly why the directory cannot be used.
    pub(super) fn open(path: &Path) -> Result<StoreDirectory> {
        fs::create_dir_all(path).map_err(|error| Error::io("cannot create", path, error))?;
        let lock = lock(path)?;

        let level = read_format(path)?;
        let is_new = level.is_none();
        let mark = if is_new { create_mark(path)? } else { open_mark(path)? };

        let level = level.unwrap_or(Level::FIRST);
        Ok(StoreDirectory { path: path.to_owned(), _lock: lock, is_new, level, mark })
    }

    /// Directory of RocksDB's files.
    pub(super) fn database(&self) -> PathBuf {
        self.path.join("db")
    }

    /// Directory for files to be installed or sent.
    pub(super) fn staging(&self) -> PathBuf {
        self.path.join("staging")
    }

    /// Makes the path to a new store durable and marks the store as complete. Later opens then require all of its
    /// files.
    pub(super) fn finish_creation(&mut self) -> Result<()> {
        if !self.is_new {
            return Ok(());
        }
        sync_above(&self.path).map_err(|error| Error::io("cannot sync the directories above", &self.path, error))?;
        self.write_format(Level::FIRST)?;
        self.is_new = false;
        Ok(())
    }

    /// Durably marks the store, so that only builds that know this feature level can open it.
    pub(super) fn raise_level(&mut self, level: Level) -> Result<()> {
        if self.level < level {
            self.write_format(level)?;
            self.level = level;
        }
        Ok(())
    }

    fn write_format(&self, level: Level) -> Result<()> {
        let path = self.path.join("FORMAT");
        replace_file(&path, format_of(level).as_bytes(), Survives::PowerLoss)
            .map_err(|error| Error::io("cannot write", &path, error))
    }

    /// Removes the files that the last process has staged.
    pub(super) fn empty_staging(&self) -> Result<()> {
        let path = self.staging();
        let empty = || -> io::Result<()> {
            match fs::remove_dir_all(&path) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
                _ => fs::create_dir(&path),
            }
        };
        empty().map_err(|error| Error::io("cannot empty", &path, error))
    }
}

/// Reads the feature level of the store in a directory. `None` if no store was completely created there.
pub(super) fn read_format(path: &Path) -> Result<Option<Level>> {
    let format = path.join("FORMAT");
    let text = match fs::read_to_string(&format) {
        Ok(text) => text,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) if error.kind() == io::ErrorKind::InvalidData => {
            let why = "its FORMAT file is not text, so it is damaged or not from Trivet; use an empty directory";
            return Err(foreign(path, why));
        }
        Err(error) => return Err(Error::io("cannot read", &format, error)),
    };

    level_of(&text).map(Some).ok_or_else(|| {
        let found = text.lines().next().unwrap_or_default().chars().take(40).collect::<String>();
        let why = format!(
            "its format is {found:?}, this build knows {:?} and older ones; use the build that wrote it",
            format_of(Level::NEWEST).trim_end()
        );
        foreign(path, &why)
    })
}

/// Creates the mark of a new store, unless the directory holds data that the store would overwrite.
fn create_mark(path: &Path) -> Result<SyncMark> {
    if SyncMark::exists(path) && SyncMark::open(path)?.sequence() > 0 {
        return Err(Error::Corruption(format!("{} was written to but has lost its FORMAT file", path.display())));
    }
    // `db` and `staging` may be overwritten and emptied only if a Trivet store created them.
    if !SyncMark::exists(path) && (path.join("db").exists() || path.join("staging").exists()) {
        return Err(foreign(path, "it holds files that are not part of a Trivet store; use an empty directory"));
    }
    SyncMark::create(path)
}

/// Opens the mark of an existing store, unless the store has lost files.
fn open_mark(path: &Path) -> Result<SyncMark> {
    if !SyncMark::exists(path) {
        return Err(Error::Corruption(format!("{} has lost its SYNCED file", path.display())));
    }
    if !path.join("db").join("CURRENT").exists() {
        return Err(Error::Corruption(format!("{} has lost its database", path.display())));
    }
    SyncMark::open(path)
}

fn foreign(path: &Path, why: &str) -> Error {
    Error::Foreign { directory: path.to_owned(), why: why.to_owned() }
}

/// Makes the file names in a directory durable.
fn sync_directory(path: &Path) -> io::Result<()> {
    #[cfg(test)]
    tests::SYNCED.with_borrow_mut(|synced| synced.push(path.to_owned()));
    File::open(path)?.sync_all()
}

/// Makes the path to a new directory durable. It syncs all directories above, because another program may have created
/// some of them just now. It stops at a mount point: the directories beyond it existed when this device was mounted.
fn sync_above(path: &Path) -> io::Result<()> {
    let path = path.canonicalize()?;
    let device = path.metadata()?.dev();
    for above in path.ancestors().skip(1) {
        if above.metadata()?.dev() != device {
            break;
        }
        match sync_directory(above) {
            // A directory that this user may not open needs no sync, because this user has not created anything in it.
            Err(error) if error.kind() == io::ErrorKind::PermissionDenied => break,
            synced => synced?,
        }
    }
    Ok(())
}

/// The locked file of a directory.
struct Lock(File);

impl Drop for Lock {
    /// Unlocks the file. Closing it is not enough: a child process shares the lock between its fork and its exec.
    fn drop(&mut self) {
        let _ = rustix::fs::flock(&self.0, rustix::fs::FlockOperation::Unlock);
    }
}

fn lock(directory: &Path) -> Result<Lock> {
    let path = directory.join("LOCK");
    let file = File::options()
        .create(true)
        .write(true)
        .truncate(false)
        .open(&path)
        .map_err(|error| Error::io("cannot open", &path, error))?;
    match rustix::fs::flock(&file, rustix::fs::FlockOperation::NonBlockingLockExclusive) {
        Ok(()) => Ok(Lock(file)),
        Err(rustix::io::Errno::WOULDBLOCK) => Err(Error::Locked(directory.to_owned())),
        Err(error) => Err(Error::io("cannot lock", &path, error.into())),
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use super::*;

    thread_local! {
        /// Directories synced by this thread.
        pub(super) static SYNCED: RefCell<Vec<PathBuf>> = const { RefCell::new(Vec::new()) };
    }

    #[test]
    fn a_copy_of_the_descriptor_does_not_keep_a_closed_store_locked() {
        let root = tempfile::tempdir().unwrap();
        let first = lock(root.path()).unwrap();
        let _inherited = first.0.try_clone().unwrap();
        assert!(matches!(lock(root.path()), Err(Error::Locked(_))));
        drop(first);
        assert!(lock(root.path()).is_ok());
    }

    #[test]
    fn creating_a_store_syncs_every_directory_above_it() {
        let root = tempfile::tempdir().unwrap();
        let root = root.path().canonicalize().unwrap();
        let store = root.join("data/store");
        let create = || {
            let mut directory = StoreDirectory::open(&store).unwrap();
            fs::create_dir_all(directory.database()).unwrap();
            fs::write(directory.database().join("CURRENT"), "").unwrap();
            directory.finish_creation().unwrap();
        };
        create();
        let synced = SYNCED.take();
        for needed in [root.join("data"), root] {
            assert!(synced.contains(&needed), "{} is missing in {synced:?}", needed.display());
        }
        create();
        assert_eq!(SYNCED.take(), [] as [PathBuf; 0], "the second start has nothing to create");
    }
}
