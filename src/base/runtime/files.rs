//! Replaces a file in one step, so that no reader sees a part of its new content.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::Path;

/// The crash that a replaced file must survive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Survives {
    /// Nothing is synced. This suits a file that is replaced many times a second.
    ProcessCrash,
    /// The file and its directory are synced.
    PowerLoss,
}

/// Replaces a file that has only one writer. The content passes through a file whose name has `.new` appended, so a
/// crash leaves at most one stray file.
pub fn replace_file(path: &Path, content: &[u8], survives: Survives) -> io::Result<()> {
    let mut temporary_path = path.as_os_str().to_owned();
    temporary_path.push(".new");

    let temporary = File::create(&temporary_path)?;
    replace_file_through(&temporary, temporary_path.as_ref(), path, content, survives)
}

/// Like [`replace_file`], through an empty file in the same directory, whose owner and mode the caller has chosen.
pub fn replace_file_through(
    mut temporary: &File,
    temporary_path: &Path,
    path: &Path,
    content: &[u8],
    survives: Survives,
) -> io::Result<()> {
    temporary.write_all(content)?;
    if survives == Survives::ProcessCrash {
        return fs::rename(temporary_path, path);
    }

    // The content must be durable before its name is.
    temporary.sync_all()?;
    fs::rename(temporary_path, path)?;

    let directory = path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
    match File::open(directory) {
        // A user may write to a directory without the right to read it, and then cannot sync it.
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => Ok(()),
        opened => {
            #[cfg(test)]
            tests::SYNCED_DIRECTORY.set(Some(directory.to_owned()));
            opened?.sync_all()
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::path::PathBuf;

    use super::*;

    thread_local! {
        pub(super) static SYNCED_DIRECTORY: Cell<Option<PathBuf>> = const { Cell::new(None) };
    }

    #[test]
    fn replacing_a_file_changes_its_content_and_leaves_no_temporary_file() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("state.json");
        fs::write(root.path().join("state.json.new"), "left by a crash").unwrap();

        for (content, survives) in [("one", Survives::PowerLoss), ("two", Survives::ProcessCrash)] {
            replace_file(&path, content.as_bytes(), survives).unwrap();
            assert_eq!(fs::read_to_string(&path).unwrap(), content);
            assert_eq!(fs::read_dir(root.path()).unwrap().count(), 1);
            assert_eq!(SYNCED_DIRECTORY.take().as_deref(), (survives == Survives::PowerLoss).then_some(root.path()));
        }
    }
}
