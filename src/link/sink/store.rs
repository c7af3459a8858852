//! Single requests to the folder of a link, in a directory or a bucket.

use std::error::Error as StdError;
use std::fs::File;
use std::path::{Path as FilePath, PathBuf};

use futures::{FutureExt, TryStreamExt};
use object_store::aws::AmazonS3ConfigKey as Key;
use object_store::path::Path;
use object_store::{Error, PutMode, PutPayload};
use trivet_base::runtime::spawn_blocking;

use super::manifest::{MANIFEST_BYTES_MAX, MANIFESTS, Manifest};
use super::{cause, transport};
use crate::bucket::Bucket;
use crate::connections::{ReloadingClient, S3, Secrets};
use crate::file_store::{FileStore, join};

/// The library hashes an upload without yielding. From this size on, that must not delay the renewal of leases.
const OWN_THREAD_BYTES: usize = 1 << 20;

/// The files of a link. A request that fails or is dropped may still take effect.
pub trait Store: Send + Sync {
    /// Sets whether a missing folder is an error.
    fn expect_folder(&mut self, _is_expected: bool) {}

    /// Writes a file durably, and completely or not at all. `false`: it conflicts with another one of this name.
    fn put(&self, name: &str, content: PutPayload, mode: PutMode) -> impl Future<Output = Result<bool, String>> + Send;

    /// Reads a manifest, and ensures that it is durable. An oversized one is truncated.
    fn manifest(&self, first: u64) -> impl Future<Output = Result<Option<Vec<u8>>, String>> + Send;

    /// The greatest number among at most `limit` manifests whose number is at least `from`.
    fn newest(&self, from: u64, limit: usize) -> impl Future<Output = Result<Option<u64>, String>> + Send;

    /// Removes a file, if it exists.
    fn remove(&self, name: &str) -> impl Future<Output = Result<(), String>> + Send;
}

/// The folder of a link.
pub struct Folder {
    medium: Medium,
    /// Its path within the medium.
    path: Path,
    is_expected: bool,
}

enum Medium {
    Directory(PathBuf),
    Bucket(ReloadingClient<Bucket>),
}

impl Folder {
    /// A folder below a directory.
    pub fn in_directory(directory: &FilePath, path: &str) -> Folder {
        Folder { medium: Medium::Directory(directory.to_owned()), path: path.into(), is_expected: false }
    }

    /// The folder at `path` below the configured prefix of the bucket.
    pub fn in_bucket(s3: &S3, path: &str) -> Folder {
        let settings = s3.clone();
        let medium = Medium::Bucket(ReloadingClient::new(s3.files.clone(), move |secrets| bucket(&settings, secrets)));
        Folder { medium, path: join(&s3.prefix, path), is_expected: false }
    }

    /// This folder, or the nearest one above it that exists. A write to it creates no folder.
    pub async fn nearest_existing(self) -> Result<Folder, String> {
        let Medium::Directory(directory) = &self.medium else { return Ok(self) };
        let mut reached = directory.clone();
        let path = self.path.clone();
        let existing = blocking(move || {
            let parts = path.parts().take_while(|part| {
                reached.push(part.as_ref());
                reached.exists()
            });
            Ok(parts.collect())
        });
        Ok(Folder { path: existing.await?, ..self })
    }

    /// Opens the files for one request.
    async fn open(&self) -> Result<FileStore, String> {
        let directory = match &self.medium {
            Medium::Bucket(bucket) => return Ok(FileStore::in_bucket(bucket.get().await?, self.path.clone())),
            Medium::Directory(directory) => directory.clone(),
        };

        let root = self.path.clone();
        let expected = self.is_expected.then(|| self.path.to_string());
        // The library creates missing folders. After an unmount, it would write to the disk below the mount point.
        let local = blocking(move || {
            if !directory.is_dir() {
                return Err("the directory of `url` does not exist or is not accessible: create or mount it".into());
            }
            if let Some(path) = expected.filter(|path| !directory.join(path).is_dir()) {
                return Err(format!("the link's folder {path} has vanished: mount it, or run `trivet link sweep`"));
            }
            FileStore::in_directory(&directory, root).map_err(|error| cause::describe_directory_error(&error))
        });
        local.await
    }

    fn error(&self, verb: &str, error: &(dyn StdError + 'static)) -> String {
        let cause = match self.medium {
            Medium::Directory(_) => cause::describe_directory_error(error),
            Medium::Bucket(_) => cause::describe_bucket_error(error),
        };
        format!("cannot {verb} files: {cause}")
    }
}

impl Store for Folder {
    fn expect_folder(&mut self, is_expected: bool) {
        self.is_expected = is_expected;
    }

    async fn put(&self, name: &str, content: PutPayload, mode: PutMode) -> Result<bool, String> {
        let files = self.open().await?;
        let only_if_absent = mode == PutMode::Create;
        let is_large_upload = files.is_bucket() && content.content_length() >= OWN_THREAD_BYTES;

        let name = name.to_owned();
        let write = async move { files.put(&name, content, mode).await };
        let written = if is_large_upload { on_own_thread(write).await? } else { write.await };
        match written {
            Ok(()) => Ok(true),
            Err(Error::AlreadyExists { .. }) if only_if_absent => Ok(false),
            Err(error) => Err(self.error("write", &error)),
        }
    }

    async fn manifest(&self, first: u64) -> Result<Option<Vec<u8>>, String> {
        let failed = |error: Error| self.error("read", &error);
        let files = self.open().await?;
        let Some(file) = files.get(&Manifest::name(first)).await.map_err(failed)? else { return Ok(None) };

        let mut chunks = file.into_stream();
        let mut content = Vec::new();
        while content.len() <= MANIFEST_BYTES_MAX
            && let Some(chunk) = chunks.try_next().await.map_err(failed)?
        {
            content.extend_from_slice(&chunk);
        }

        if let Some(directory) = files.directory() {
            // The writer may have ended before it synced the folder.
            let folder = directory.join(MANIFESTS);
            let synced = blocking(move || Ok(File::open(folder).and_then(|folder| folder.sync_all()))).await?;
            synced.map_err(|error| self.error("sync", &error))?;
        }
        Ok(Some(content))
    }

    async fn newest(&self, from: u64, mut limit: usize) -> Result<Option<u64>, String> {
        let first = Manifest::name(from);
        let mut files = self.open().await?.list(MANIFESTS, Some(first.trim_end_matches(".json")));
        let mut newest = None;
        while limit > 0
            && let Some((name, _)) = files.try_next().await.map_err(|error| self.error("list", &error))?
        {
            // Some providers ignore the offset.
            let number = Manifest::number(&format!("{MANIFESTS}/{name}"));
            if number >= Some(from) {
                newest = newest.max(number);
                limit -= 1;
            }
        }
        Ok(newest)
    }

    async fn remove(&self, name: &str) -> Result<(), String> {
        self.open().await?.remove(name).await.map_err(|error| self.error("remove", &error))
    }
}

async fn blocking<T: Send + 'static>(work: impl FnOnce() -> Result<T, String> + Send + 'static) -> Result<T, String> {
    spawn_blocking(work).await.map_err(|_| "the access to the files was interrupted")?
}

/// Runs a request on another thread, until it ends or this future is dropped. The thread has its own runtime, because
/// a timer panics if the runner's runtime has ended.
async fn on_own_thread<T: Send + 'static>(request: impl Future<Output = T> + Send + 'static) -> Result<T, String> {
    let (request, answer) = request.remote_handle();
    let ran = blocking(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        runtime.map(|runtime| runtime.block_on(request)).map_err(|error| format!("cannot start an upload: {error}"))
    });
    ran.await?;
    Ok(answer.await)
}

fn bucket(s3: &S3, secrets: &Secrets) -> Result<Bucket, String> {
    let mut settings = s3.settings.clone();
    if let Some(secret) = secrets.secret.clone() {
        let key = String::from_utf8(secret).map_err(|_| "`secret_file` is not UTF-8: save it in that encoding")?;
        settings.push((Key::SecretAccessKey, key));
    }
    Bucket::with_http(&s3.bucket, settings, |builder| transport::client(builder, s3.uses_tls, secrets))
}
