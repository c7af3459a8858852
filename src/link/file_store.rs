//! The files of links and backups: in a directory, in a bucket, or in memory.
//!
//! A write is durable when it returns, and takes effect completely or not at all. A request that fails or is dropped may
//! still take effect. The callers word the errors, because a link must not reveal paths and addresses.

use std::path::{Path as FilePath, PathBuf};
use std::sync::Arc;

use futures::future::ready;
use futures::stream::BoxStream;
use futures::{StreamExt, TryStreamExt};
use object_store::local::LocalFileSystem;
use object_store::memory::InMemory;
use object_store::path::Path;
use object_store::{
    Error, GetResult, ListResult, ObjectMeta, ObjectStore, ObjectStoreExt, PutMode, PutPayload, Result,
};

use crate::bucket::Bucket;

/// The files below one path. Their names are relative to it, with `/` between folders. Clones share the files.
#[derive(Clone)]
pub struct FileStore {
    medium: Medium,
    root: Path,
}

#[derive(Clone)]
enum Medium {
    Directory(PathBuf, Arc<LocalFileSystem>),
    Bucket(Arc<Bucket>),
    Memory(Arc<InMemory>),
}

impl FileStore {
    /// The files below `root` in a directory. The directory must exist, and the check of that blocks.
    pub fn in_directory(directory: &FilePath, root: Path) -> Result<FileStore> {
        let store = LocalFileSystem::new_with_prefix(directory)?.with_fsync(true);
        Ok(FileStore { medium: Medium::Directory(directory.join(root.as_ref()), Arc::new(store)), root })
    }

    /// The files below `root` in a bucket.
    pub fn in_bucket(bucket: Arc<Bucket>, root: Path) -> FileStore {
        FileStore { medium: Medium::Bucket(bucket), root }
    }

    /// An empty store in memory. It uses no threads, so it suits a simulation.
    pub fn in_memory() -> FileStore {
        FileStore { medium: Medium::Memory(Arc::default()), root: Path::default() }
    }

    /// The directory of the files, if they are in one.
    pub fn directory(&self) -> Option<&FilePath> {
        match &self.medium {
            Medium::Directory(directory, _) => Some(directory),
            Medium::Bucket(_) | Medium::Memory(_) => None,
        }
    }

    /// Whether the files are in a bucket.
    pub fn is_bucket(&self) -> bool {
        matches!(self.medium, Medium::Bucket(_))
    }

    /// Writes a whole file. `mode` decides whether it may replace an existing one.
    pub async fn put(&self, name: &str, content: PutPayload, mode: PutMode) -> Result<()> {
        let path = join(&self.root, name);
        match &self.medium {
            Medium::Bucket(bucket) => bucket.put(&path, content, mode).await,
            Medium::Directory(..) | Medium::Memory(_) => {
                self.objects().put_opts(&path, content, mode.into()).await.map(drop)
            }
        }
    }

    /// Begins to read a file; `None` if there is none.
    pub async fn get(&self, name: &str) -> Result<Option<GetResult>> {
        match self.objects().get(&join(&self.root, name)).await {
            Err(Error::NotFound { .. }) => Ok(None),
            found => found.map(Some),
        }
    }

    /// Removes a file, if it exists.
    pub async fn remove(&self, name: &str) -> Result<()> {
        match self.objects().delete(&join(&self.root, name)).await {
            Err(Error::NotFound { .. }) => Ok(()),
            removed => removed,
        }
    }

    /// Lists the folders and files at the top level.
    pub async fn top(&self) -> Result<ListResult> {
        let root = Some(&self.root).filter(|root| !root.as_ref().is_empty());
        self.objects().list_with_delimiter(root).await
    }

    /// Lists the files below a folder in any order, each with its name within the folder. The listing may leave out the
    /// files up to `offset`, which is a name in the store.
    pub fn list(&self, folder: &str, offset: Option<&str>) -> BoxStream<'static, Result<(String, ObjectMeta)>> {
        let folder = join(&self.root, folder);
        let files = match offset {
            Some(offset) => self.objects().list_with_offset(Some(&folder), &join(&self.root, offset)),
            None => self.objects().list(Some(&folder)),
        };

        let start = format!("{folder}/");
        let named = move |file: ObjectMeta| Some((file.location.as_ref().strip_prefix(&start)?.to_owned(), file));
        files.try_filter_map(move |file| ready(Ok(named(file)))).boxed()
    }

    /// When a file was written, in milliseconds since 1970. Zero in memory, where the library reads the machine's clock
    /// even during a simulation.
    pub fn written_ms(&self, file: &ObjectMeta) -> u64 {
        match self.medium {
            Medium::Memory(_) => 0,
            Medium::Directory(..) | Medium::Bucket(_) => {
                u64::try_from(file.last_modified.timestamp_millis()).unwrap_or(0)
            }
        }
    }

    fn objects(&self) -> Arc<dyn ObjectStore> {
        match &self.medium {
            Medium::Directory(_, store) => store.clone(),
            Medium::Bucket(bucket) => bucket.store(),
            Medium::Memory(store) => store.clone(),
        }
    }
}

/// The path of a file or folder below `folder`.
pub(crate) fn join(folder: &Path, name: &str) -> Path {
    name.split('/').fold(folder.clone(), |path, part| path.join(part))
}
