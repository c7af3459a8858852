//! Checkpoint files: an import, an export or a watch saves its progress in such a file, so that it can continue after
//! an interruption.
//!
//! The file is written under a temporary name and then renamed, so it always holds one complete checkpoint. It also
//! contains a fingerprint that identifies the job. A different job cannot load the checkpoint.

use std::fs;
use std::io::{self, Read};
use std::os::unix::fs::OpenOptionsExt;
use std::path::PathBuf;

use serde::Serialize;
use serde::de::DeserializeOwned;
use trivet_base::runtime::files::{Survives, replace_file_through};

use crate::common::files::PRIVATE;

/// A longer file is not a checkpoint.
const FILE_BYTES_MAX: u64 = 64 << 20;

/// A checkpoint file.
#[derive(Clone, Debug)]
pub struct Checkpoint {
    path: PathBuf,
    fingerprint: String,
}

#[derive(serde::Serialize, serde::Deserialize)]
struct StoredCheckpoint<P> {
    fingerprint: String,
    position: P,
}

impl Checkpoint {
    /// The checkpoint file at `path` for the job that `fingerprint` identifies.
    pub fn new(path: PathBuf, fingerprint: String) -> Checkpoint {
        Checkpoint { path, fingerprint }
    }

    /// The position to continue from; `None` if there is no checkpoint. It is an error if the checkpoint is damaged or
    /// belongs to another job.
    pub fn load<P: DeserializeOwned>(&self) -> Result<Option<P>, String> {
        let advice = || format!("remove {} to start from the beginning", self.path.display());
        let text = match self.read() {
            Ok(text) => text,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(format!("cannot read the checkpoint {}: {error}", self.path.display())),
        };
        let stored: StoredCheckpoint<P> = serde_json::from_slice(&text)
            .map_err(|_| format!("the checkpoint {} is damaged; {}", self.path.display(), advice()))?;

        // Some released builds store a longer fingerprint for an import: the same text as this build, then a space and
        // more text. Their checkpoints are valid too.
        let rest = stored.fingerprint.strip_prefix(&self.fingerprint);
        if !rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(' ')) {
            return Err(format!(
                "the checkpoint {} belongs to another job (another table, or other options); {}",
                self.path.display(),
                advice()
            ));
        }
        Ok(Some(stored.position))
    }

    fn read(&self) -> io::Result<Vec<u8>> {
        let mut text = Vec::new();
        fs::File::open(&self.path)?.take(FILE_BYTES_MAX).read_to_end(&mut text).map(|_| text)
    }

    /// Replaces the checkpoint.
    pub fn save<P: Serialize>(&self, position: &P) -> Result<(), String> {
        let fail = |error: io::Error| {
            format!(
                "cannot write the checkpoint {}: {error}; check that its directory exists and is writable",
                self.path.display()
            )
        };

        let text = serde_json::to_vec(&StoredCheckpoint { fingerprint: self.fingerprint.clone(), position })
            .map_err(|error| fail(error.into()))?;

        // A position can contain a key, so the file is private.
        let mut draft_path = self.path.clone().into_os_string();
        draft_path.push(".new");
        let draft = fs::File::options().write(true).create(true).truncate(true).mode(PRIVATE).open(&draft_path);
        let draft = draft.map_err(fail)?;
        replace_file_through(&draft, draft_path.as_ref(), &self.path, &text, Survives::ProcessCrash).map_err(fail)
    }

    /// Deletes the checkpoint file, because the job is done.
    pub fn remove(&self) -> Result<(), String> {
        match fs::remove_file(&self.path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                Err(format!("cannot remove the checkpoint {}: {error}", self.path.display()))
            }
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_checkpoint_of_another_job_is_refused() {
        let directory = tempfile::tempdir().expect("a directory");
        let at = |fingerprint: &str| Checkpoint::new(directory.path().join("c"), fingerprint.to_owned());
        assert_eq!(at("a").load::<u64>(), Ok(None));
        at("a").save(&7u64).expect("saved");
        at("a").save(&8u64).expect("saved again");
        assert_eq!(at("a").load::<u64>(), Ok(Some(8)));
        for other in ["b", "a b", "aa", ""] {
            let found = at(other).load::<u64>();
            assert!(found.is_err_and(|error| error.contains("another job")), "{other}");
        }
        fs::write(directory.path().join("c"), b"{").expect("written");
        assert!(at("a").load::<u64>().is_err_and(|error| error.contains("damaged")));
        at("a").remove().expect("removed");
        at("a").remove().expect("removing nothing is fine");
        assert_eq!(fs::read_dir(directory.path()).expect("a directory").count(), 0);
    }
}
