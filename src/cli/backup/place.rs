//! The place that holds backups: a directory or an S3 bucket. Each file is written completely or not at all.

use std::path::Path as FilePath;
use std::sync::Arc;

use bytes::Bytes;
use clap::ValueEnum;
use futures::TryStreamExt;
use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey};
use object_store::local::LocalFileSystem;
use object_store::path::Path;
use object_store::{ObjectStore, ObjectStoreExt, PutPayload};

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
    store: Arc<dyn ObjectStore>,
    /// The path of all files within the store.
    root: Path,
    shown: Arc<str>,
}

impl Place {
    /// Opens a place for new backups. Creates its directory if it is missing.
    pub fn create(name: &str, credentials: Credentials) -> Ended<Place> {
        if !name.contains("://") {
            std::fs::create_dir_all(FilePath::new(name))
                .map_err(|error| Stop::error(format!("cannot create {name}: {error}")))?;
        }
        Place::open(name, credentials)
    }

    /// Opens a place by the name that the user gives.
    pub fn open(name: &str, credentials: Credentials) -> Ended<Place> {
        let cannot = |error: String| Stop::error(format!("cannot use {name} for backups: {error}"));
        let (store, root): (Arc<dyn ObjectStore>, Path) = match name.strip_prefix(S3) {
            Some(rest) => {
                let (bucket, prefix) = rest.split_once('/').unwrap_or((rest, ""));
                let root = Path::parse(prefix.trim_end_matches('/')).map_err(|error| cannot(error.to_string()))?;
                (Arc::new(bucket_of(bucket, credentials).map_err(cannot)?), root)
            }
            None if name.contains("://") => {
                return Err(Stop::usage(format!(
                    "'{name}' is not a place for backups: use a directory or {S3}BUCKET/PREFIX"
                )));
            }
            None if !FilePath::new(name).is_dir() => {
                return Err(Stop { exit: Exit::NotFound, message: format!("there is no directory {name}") });
            }
            None => {
                let directory = LocalFileSystem::new_with_prefix(name).map_err(|error| cannot(error.to_string()))?;
                (Arc::new(directory.with_fsync(true)), Path::default())
            }
        };
        Ok(Place { store, root, shown: name.into() })
    }

    /// The name that the user gave.
    pub fn shown(&self) -> &str {
        &self.shown
    }

    fn path(&self, name: &str) -> Path {
        name.split('/').fold(self.root.clone(), |path, part| path.join(part))
    }

    fn error(&self, verb: &str, name: &str, error: object_store::Error) -> Stop {
        Stop::error(format!("cannot {verb} {name} in {}: {error}", self.shown))
    }

    /// Writes a file, and replaces an existing one.
    pub async fn write(&self, name: &str, content: Vec<u8>) -> Ended<()> {
        let written = self.store.put(&self.path(name), PutPayload::from(content)).await;
        written.map(|_| ()).map_err(|error| self.error("write", name, error))
    }

    /// Reads a file; `None` if there is none.
    pub async fn read(&self, name: &str) -> Ended<Option<Bytes>> {
        let read = async { self.store.get(&self.path(name)).await?.bytes().await };
        match read.await {
            Ok(content) => Ok(Some(content)),
            Err(object_store::Error::NotFound { .. }) => Ok(None),
            Err(error) => Err(self.error("read", name, error)),
        }
    }

    /// The names of the folders in this place, in ascending order.
    pub async fn folders(&self) -> Ended<Vec<String>> {
        let root = Some(&self.root).filter(|root| !root.as_ref().is_empty());
        let listed =
            self.store.list_with_delimiter(root).await.map_err(|error| self.error("list", "the backups", error))?;
        let mut names: Vec<String> =
            listed.common_prefixes.iter().filter_map(|path| path.filename().map(str::to_owned)).collect();
        names.sort_unstable();
        Ok(names)
    }

    /// Removes a file.
    pub async fn remove(&self, name: &str) -> Ended<()> {
        match self.store.delete(&self.path(name)).await {
            Ok(()) | Err(object_store::Error::NotFound { .. }) => Ok(()),
            Err(error) => Err(self.error("remove", name, error)),
        }
    }

    /// Removes a folder with all its files.
    pub async fn remove_folder(&self, name: &str) -> Ended<()> {
        let files: Result<Vec<_>, _> = self.store.list(Some(&self.path(name))).try_collect().await;
        for file in files.map_err(|error| self.error("list", name, error))? {
            self.store.delete(&file.location).await.map_err(|error| self.error("remove", name, error))?;
        }
        Ok(())
    }
}

/// Opens a bucket. Without credentials, the library would ask the metadata service of a cloud machine for them, so that
/// needs a choice by the user.
fn bucket_of(bucket: &str, credentials: Credentials) -> Result<impl ObjectStore, String> {
    let builder = AmazonS3Builder::from_env().with_bucket_name(bucket);
    let is_set = |key| builder.get_config_value(&key).is_some_and(|value| !value.is_empty());
    let keys = is_set(AmazonS3ConfigKey::AccessKeyId) && is_set(AmazonS3ConfigKey::SecretAccessKey);
    if credentials == Credentials::Env && !keys {
        return Err("set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use the role of a cloud machine with \
                    --credentials instance"
            .to_owned());
    }
    let provider = trivet_base::runtime::cryptography();
    // An error means that a provider is installed already.
    let _ = provider.install_default();
    builder.build().map_err(|error| error.to_string())
}
