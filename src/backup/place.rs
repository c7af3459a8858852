//! The place that holds backups: a directory or an S3 bucket. Each file is written completely or not at all.

use std::collections::BTreeMap;
use std::fs::DirBuilder;
use std::io::ErrorKind;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path as FilePath;
use std::sync::Arc;

use bytes::Bytes;
use futures::TryStreamExt;
use object_store::path::Path;
use object_store::{Error, ObjectMeta, PutMode};
use trivet_base::runtime::spawn_blocking;
use trivet_link::bucket::{Bucket, explain};
use trivet_link::file_store::FileStore;

use crate::error::{BackupError, Cause, Result};

/// Start of the name of an S3 place.
const S3: &str = "s3://";

/// Where credentials for S3 come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Credentials {
    /// The environment variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY
    Env,
    /// The role of this cloud machine
    Instance,
}

/// A directory or bucket with backups.
#[derive(Clone)]
pub struct Place {
    files: FileStore,
    shown: Arc<str>,
    canonical: Arc<str>,
}

/// A file that was read.
pub struct FileContent {
    /// The whole file, still compressed and encrypted.
    pub content: Bytes,
    /// When the file was written, in milliseconds since 1970.
    pub written_ms: u64,
}

/// The metadata of a file, which a listing returns without a download.
#[derive(Clone, Copy, Debug)]
pub struct ListedFile {
    /// The length of the file.
    pub bytes: u64,
    /// When the file was written, in milliseconds since 1970.
    pub written_ms: u64,
}

/// The top level of a place.
pub struct TopLevel {
    /// The names of the folders, in ascending order.
    pub folders: Vec<String>,
    /// The files, by name.
    pub files: BTreeMap<String, ListedFile>,
}

/// Creates a directory that only its owner can enter, unless it exists.
fn create_private(path: &FilePath) -> std::io::Result<()> {
    if path.is_dir() {
        return Ok(());
    }
    DirBuilder::new().recursive(true).mode(0o700).create(path)?;
    // Without this, a power failure could lose the directory with a complete backup in it.
    std::fs::File::open(path.join("..")).map_or(Ok(()), |parent| parent.sync_all())
}

/// Removes a directory with its content, if it exists.
fn remove_directory(path: &FilePath) -> std::io::Result<()> {
    match std::fs::remove_dir_all(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        removed => removed,
    }
}

impl Place {
    /// An empty place in memory. Its clones share the backups.
    pub fn in_memory() -> Place {
        Place { files: FileStore::in_memory(), shown: "memory".into(), canonical: "memory".into() }
    }

    /// Opens a place for new backups. Creates its directory if it is missing.
    pub fn create(name: &str, credentials: Credentials) -> Result<Place> {
        if !name.contains("://") && !name.is_empty() {
            create_private(FilePath::new(name))
                .map_err(|error| BackupError::new(Cause::Store, format!("cannot create {name}: {error}")))?;
        }
        Place::open(name, credentials)
    }

    /// Opens a place by the name that the user gives.
    pub fn open(name: &str, credentials: Credentials) -> Result<Place> {
        let variables = std::env::vars_os();
        let texts = variables.filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)));
        Place::open_with(name, credentials, &texts.collect::<Vec<_>>())
    }

    /// Opens a place with these environment variables.
    pub fn open_with(name: &str, credentials: Credentials, variables: &[(String, String)]) -> Result<Place> {
        let cannot = |error: String| BackupError::new(Cause::Store, format!("cannot use {name} for backups: {error}"));
        let (files, canonical) = match name.strip_prefix(S3) {
            Some(rest) => {
                let (bucket, prefix) = rest.split_once('/').unwrap_or((rest, ""));
                let root = Path::parse(prefix.trim_end_matches('/')).map_err(|error| cannot(error.to_string()))?;
                let canonical = format!("{S3}{bucket}/{root}").trim_end_matches('/').to_owned();
                let bucket = Bucket::open(bucket, credentials == Credentials::Instance, variables).map_err(cannot)?;
                (FileStore::in_bucket(Arc::new(bucket), root), canonical)
            }
            None if name.contains("://") || name.is_empty() => {
                return Err(BackupError::new(
                    Cause::InvalidOptions,
                    format!("'{name}' is not a place for backups: use a directory or {S3}BUCKET/PREFIX"),
                ));
            }
            None if !FilePath::new(name).is_dir() => {
                return Err(BackupError::new(Cause::NotFound, format!("there is no directory {name}")));
            }
            None => {
                let path = std::fs::canonicalize(name).map_err(|error| cannot(error.to_string()))?;
                let files = FileStore::in_directory(&path, Path::default()).map_err(|error| cannot(explain(&error)))?;
                let canonical = path.display().to_string();
                (files, canonical)
            }
        };

        Ok(Place { files, shown: name.into(), canonical: canonical.into() })
    }

    /// The name that the user gave.
    pub fn shown(&self) -> &str {
        &self.shown
    }

    /// The name of the place that does not depend on how the user wrote it.
    pub fn canonical(&self) -> &str {
        &self.canonical
    }

    /// Whether the place is a bucket.
    pub fn is_bucket(&self) -> bool {
        self.files.is_bucket()
    }

    fn entry(&self, file: &ObjectMeta) -> ListedFile {
        ListedFile { bytes: file.size, written_ms: self.files.written_ms(file) }
    }

    fn error(&self, verb: &str, name: &str, error: &dyn std::error::Error) -> BackupError {
        BackupError::new(Cause::Store, format!("cannot {verb} {name} in {}: {}", self.shown, explain(error)))
    }

    /// Creates the folder of a backup. Only its owner can enter it, even if the place is open to all.
    pub async fn create_folder(&self, name: &str) -> Result<()> {
        self.change_directory("create", name, create_private).await
    }

    /// Changes a folder of the file system, if the place is a directory.
    async fn change_directory(
        &self,
        verb: &str,
        name: &str,
        change: fn(&FilePath) -> std::io::Result<()>,
    ) -> Result<()> {
        let Some(directory) = self.files.directory() else { return Ok(()) };
        let path = directory.join(name);
        let changed = spawn_blocking(move || change(&path)).await.map_err(BackupError::internal)?;
        changed.map_err(|error| self.error(verb, name, &error))
    }

    /// Writes a file, and replaces an existing one.
    pub async fn write(&self, name: &str, content: Vec<u8>) -> Result<()> {
        let written = self.files.put(name, content.into(), PutMode::Overwrite).await;
        written.map_err(|error| self.error("write", name, &error))
    }

    /// Reads a file; `None` if there is none.
    ///
    /// The error is [`Cause::Damaged`] if the fault lies with this file: it is longer than `bytes_max`, or cannot be
    /// read although the place responds.
    pub async fn read(&self, name: &str, bytes_max: u64) -> Result<Option<FileContent>> {
        let failed = |error: Error| {
            let of_this_file = !self.is_bucket() || matches!(error, Error::PermissionDenied { .. });
            let mut failure = self.error("read", name, &error);
            if of_this_file {
                failure.cause = Cause::Damaged;
            }
            failure
        };
        let Some(found) = self.files.get(name).await.map_err(failed)? else { return Ok(None) };

        let ListedFile { bytes, written_ms } = self.entry(&found.meta);
        if bytes > bytes_max {
            let message =
                format!("{name} in {} is damaged (it has {bytes} bytes, not at most {bytes_max})", self.shown);
            return Err(BackupError::new(Cause::Damaged, message));
        }
        Ok(Some(FileContent { content: found.bytes().await.map_err(failed)?, written_ms }))
    }

    /// Lists the folders and files at the top level.
    pub async fn top(&self) -> Result<TopLevel> {
        let listed = self.files.top().await;
        let listed = listed.map_err(|error| self.error("list", "the backups", &error))?;

        let mut folders: Vec<String> =
            listed.common_prefixes.iter().filter_map(|path| path.filename().map(str::to_owned)).collect();
        folders.sort_unstable();
        let entry = |meta: &ObjectMeta| Some((meta.location.filename()?.to_owned(), self.entry(meta)));
        Ok(TopLevel { folders, files: listed.objects.iter().filter_map(entry).collect() })
    }

    /// Lists all files below a folder, by their names within it.
    pub async fn files(&self, folder: &str) -> Result<BTreeMap<String, ListedFile>> {
        let files = self.files.list(folder, None).map_ok(|(name, file)| (name, self.entry(&file)));
        files.try_collect().await.map_err(|error| self.error("list", folder, &error))
    }

    /// Removes a file.
    pub async fn remove(&self, name: &str) -> Result<()> {
        self.files.remove(name).await.map_err(|error| self.error("remove", name, &error))
    }

    /// Removes a folder with all its files. `name` must be the name of a backup.
    pub async fn remove_folder(&self, name: &str) -> Result<()> {
        assert!(name.starts_with(|c: char| c.is_ascii_digit()) && !name.contains('/'), "{name} is not a backup");
        if self.files.directory().is_some() {
            return self.change_directory("remove", name, remove_directory).await;
        }

        for file in self.files(name).await?.keys() {
            self.remove(&format!("{name}/{file}")).await?;
        }
        Ok(())
    }
}
