//! The place that holds backups: a directory or an S3 bucket. Each file is written completely or not at all.

use std::collections::BTreeMap;
use std::fs::DirBuilder;
use std::io::ErrorKind;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path as FilePath, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use clap::ValueEnum;
use futures::TryStreamExt;
use object_store::local::LocalFileSystem;
use object_store::path::Path;
use object_store::{Error, ObjectMeta, ObjectStore, ObjectStoreExt, PutMode, PutPayload};
use trivet_link::bucket::{Bucket, explain};

use crate::common::exit::{Ended, Exit, Stop};

/// Start of the name of an S3 place.
const S3: &str = "s3://";

/// Where credentials for S3 come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Credentials {
    /// The environment variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY
    Env,
    /// The role of this cloud machine
    Instance,
}

/// A directory or bucket with backups.
#[derive(Clone)]
pub struct Place {
    medium: Medium,
    /// The path of all files within the store.
    root: Path,
    shown: Arc<str>,
    canonical: Arc<str>,
}

#[derive(Clone)]
enum Medium {
    Directory(PathBuf, Arc<LocalFileSystem>),
    Bucket(Arc<Bucket>),
}

/// A file that was read.
pub struct Stored {
    /// The content.
    pub content: Bytes,
    /// When the file was written, in milliseconds since 1970.
    pub written_ms: u64,
}

/// A file in a listing.
#[derive(Clone, Copy, Debug)]
pub struct Entry {
    /// The length of the file.
    pub bytes: u64,
    /// When the file was written, in milliseconds since 1970.
    pub written_ms: u64,
}

/// The top level of a place.
pub struct Top {
    /// The names of the folders, in ascending order.
    pub folders: Vec<String>,
    /// The files, by name.
    pub files: BTreeMap<String, Entry>,
}

impl Entry {
    fn of(meta: &ObjectMeta) -> Entry {
        Entry { bytes: meta.size, written_ms: u64::try_from(meta.last_modified.timestamp_millis()).unwrap_or(0) }
    }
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

impl Place {
    /// Opens a place for new backups. Creates its directory if it is missing.
    pub fn create(name: &str, credentials: Credentials) -> Ended<Place> {
        if !name.contains("://") && !name.is_empty() {
            create_private(FilePath::new(name))
                .map_err(|error| Stop::error(format!("cannot create {name}: {error}")))?;
        }
        Place::open(name, credentials)
    }

    /// Opens a place by the name that the user gives.
    pub fn open(name: &str, credentials: Credentials) -> Ended<Place> {
        let variables = std::env::vars_os();
        let texts = variables.filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)));
        Place::open_with(name, credentials, &texts.collect::<Vec<_>>())
    }

    /// Opens a place with these environment variables.
    pub fn open_with(name: &str, credentials: Credentials, variables: &[(String, String)]) -> Ended<Place> {
        let cannot = |error: String| Stop::error(format!("cannot use {name} for backups: {error}"));
        let (medium, root, canonical) = match name.strip_prefix(S3) {
            Some(rest) => {
                let (bucket, prefix) = rest.split_once('/').unwrap_or((rest, ""));
                let root = Path::parse(prefix.trim_end_matches('/')).map_err(|error| cannot(error.to_string()))?;
                let canonical = format!("{S3}{bucket}/{root}").trim_end_matches('/').to_owned();
                let bucket = Bucket::open(bucket, credentials == Credentials::Instance, variables).map_err(cannot)?;
                (Medium::Bucket(Arc::new(bucket)), root, canonical)
            }
            None if name.contains("://") || name.is_empty() => {
                return Err(Stop::usage(format!(
                    "'{name}' is not a place for backups: use a directory or {S3}BUCKET/PREFIX"
                )));
            }
            None if !FilePath::new(name).is_dir() => {
                return Err(Stop { exit: Exit::NotFound, message: format!("there is no directory {name}") });
            }
            None => {
                let path = std::fs::canonicalize(name).map_err(|error| cannot(error.to_string()))?;
                let store = LocalFileSystem::new_with_prefix(&path).map_err(|error| cannot(explain(&error)))?;
                let canonical = path.display().to_string();
                (Medium::Directory(path, Arc::new(store.with_fsync(true))), Path::default(), canonical)
            }
        };
        Ok(Place { medium, root, shown: name.into(), canonical: canonical.into() })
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
        matches!(self.medium, Medium::Bucket(_))
    }

    fn store(&self) -> Arc<dyn ObjectStore> {
        match &self.medium {
            Medium::Directory(_, store) => store.clone(),
            Medium::Bucket(bucket) => bucket.store(),
        }
    }

    fn path(&self, name: &str) -> Path {
        name.split('/').fold(self.root.clone(), |path, part| path.join(part))
    }

    fn error(&self, verb: &str, name: &str, error: &dyn std::error::Error) -> Stop {
        Stop::error(format!("cannot {verb} {name} in {}: {}", self.shown, explain(error)))
    }

    /// Creates the folder of a backup. Only its owner can enter it, even if the place is open to all.
    pub fn create_folder(&self, name: &str) -> Ended<()> {
        let Medium::Directory(path, _) = &self.medium else { return Ok(()) };
        create_private(&path.join(name)).map_err(|error| self.error("create", name, &error))
    }

    /// Writes a file, and replaces an existing one.
    pub async fn write(&self, name: &str, content: Vec<u8>) -> Ended<()> {
        let (path, content) = (self.path(name), PutPayload::from(content));
        let written = match &self.medium {
            Medium::Directory(_, store) => store.put(&path, content).await.map(|_| ()),
            Medium::Bucket(bucket) => bucket.put(&path, content, PutMode::Overwrite).await,
        };
        written.map_err(|error| self.error("write", name, &error))
    }

    /// Reads a file; `None` if there is none.
    ///
    /// The error is [`Exit::Mismatch`] if the fault lies with this file: it is longer than `bytes_max`, or cannot be
    /// read although the place responds.
    pub async fn read(&self, name: &str, bytes_max: u64) -> Ended<Option<Stored>> {
        let failed = |error: Error| {
            let of_this_file = !self.is_bucket() || matches!(error, Error::PermissionDenied { .. });
            Stop { exit: if of_this_file { Exit::Mismatch } else { Exit::Error }, ..self.error("read", name, &error) }
        };
        let found = match self.store().get(&self.path(name)).await {
            Err(Error::NotFound { .. }) => return Ok(None),
            found => found.map_err(failed)?,
        };
        let Entry { bytes, written_ms } = Entry::of(&found.meta);
        if bytes > bytes_max {
            let message =
                format!("{name} in {} is damaged (it has {bytes} bytes, not at most {bytes_max})", self.shown);
            return Err(Stop { exit: Exit::Mismatch, message });
        }
        Ok(Some(Stored { content: found.bytes().await.map_err(failed)?, written_ms }))
    }

    /// Lists the folders and files at the top level.
    pub async fn top(&self) -> Ended<Top> {
        let root = Some(&self.root).filter(|root| !root.as_ref().is_empty());
        let listed = self.store().list_with_delimiter(root).await;
        let listed = listed.map_err(|error| self.error("list", "the backups", &error))?;
        let mut folders: Vec<String> =
            listed.common_prefixes.iter().filter_map(|path| path.filename().map(str::to_owned)).collect();
        folders.sort_unstable();
        let entry = |meta: &ObjectMeta| Some((meta.location.filename()?.to_owned(), Entry::of(meta)));
        Ok(Top { folders, files: listed.objects.iter().filter_map(entry).collect() })
    }

    /// Lists all files below a folder, by their names within it.
    pub async fn files(&self, folder: &str) -> Ended<BTreeMap<String, Entry>> {
        let path = self.path(folder);
        let listed: Result<Vec<_>, _> = self.store().list(Some(&path)).try_collect().await;
        let start = format!("{path}/");
        let entry =
            |meta: &ObjectMeta| Some((meta.location.as_ref().strip_prefix(&start)?.to_owned(), Entry::of(meta)));
        Ok(listed.map_err(|error| self.error("list", folder, &error))?.iter().filter_map(entry).collect())
    }

    /// Removes a file.
    pub async fn remove(&self, name: &str) -> Ended<()> {
        match self.store().delete(&self.path(name)).await {
            Ok(()) | Err(Error::NotFound { .. }) => Ok(()),
            Err(error) => Err(self.error("remove", name, &error)),
        }
    }

    /// Removes a folder with all its files. `name` must be the name of a backup.
    pub async fn remove_folder(&self, name: &str) -> Ended<()> {
        assert!(name.starts_with(|c: char| c.is_ascii_digit()) && !name.contains('/'), "{name} is not a backup");
        if let Medium::Directory(path, _) = &self.medium {
            return match tokio::fs::remove_dir_all(path.join(name)).await {
                Err(error) if error.kind() != ErrorKind::NotFound => Err(self.error("remove", name, &error)),
                _ => Ok(()),
            };
        }
        for file in self.files(name).await?.keys() {
            self.remove(&format!("{name}/{file}")).await?;
        }
        Ok(())
    }
}
