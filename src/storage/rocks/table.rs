//! Writes a table file outside the database, for a snapshot.

use std::path::{Path, PathBuf};

use rocksdb::SstFileWriter;

use super::super::{Result, TableWriter};

/// A table file that is being written.
pub(super) struct TableFile {
    // Declared first, so that the writer is dropped before the options that it was made with.
    writer: SstFileWriter<'static>,
    path: PathBuf,
    _options: Box<rocksdb::Options>,
}

impl TableFile {
    pub(super) fn create(options: rocksdb::Options, path: &Path) -> Result<TableFile> {
        let options = Box::new(options);
        let writer = SstFileWriter::create(&options);
        // SAFETY: the writer borrows the boxed options. These do not move when the box does, and the order of the
        // fields drops them after the writer. The longer lifetime never leaves this struct.
        let writer = unsafe { std::mem::transmute::<SstFileWriter<'_>, SstFileWriter<'static>>(writer) };
        let table = TableFile { writer, path: path.to_owned(), _options: options };
        table.open()?;
        Ok(table)
    }

    fn open(&self) -> Result<()> {
        // SAFETY: `self` owns the writer, so the reference is valid during the call. `open` requires a borrow as long
        // as the writer's own lifetime parameter.
        let writer = unsafe { &*std::ptr::from_ref(&self.writer) };
        writer.open(&self.path).map_err(Into::into)
    }
}

impl TableWriter for TableFile {
    fn add(&mut self, key: &[u8], value: &[u8]) -> Result<()> {
        self.writer.put(key, value).map_err(Into::into)
    }

    fn finish(mut self: Box<Self>) -> Result<u64> {
        self.writer.finish()?;
        Ok(self.writer.file_size())
    }
}
