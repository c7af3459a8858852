//! Writes a large batch as a table file.
//!
//! RocksDB holds a normal batch in memory twice: as the batch, and in a memtable. A table file is written value by
//! value, and its installation is just as atomic.

use std::collections::BTreeMap;

use bytes::Bytes;
use rocksdb::SstFileWriter;
use trivet_base::runtime::random_u64;

use crate::spill::PageRelease;
use crate::{Batch, Engine, Family, Mutation, Ranges, Result};

/// A batch is large if its values have more bytes than this.
pub(super) const LARGE_BATCH_BYTES: usize = 40 << 20;

/// The last change of each key in a large batch: a value, or `None` for a deletion.
pub(super) struct LargeBatch<'a>(BTreeMap<&'a Bytes, Option<&'a Bytes>>);

impl<'a> LargeBatch<'a> {
    /// `None` unless the batch is large and changes only single keys of family `Data`.
    pub fn if_large(batch: &'a Batch) -> Option<LargeBatch<'a>> {
        let changes = batch.changes.iter().map(|change| match change {
            Mutation::Put(Family::Data, key, value) => Some((key, Some(value))),
            Mutation::Delete(Family::Data, key) => Some((key, None)),
            _ => None,
        });

        let mut last = BTreeMap::new();
        let mut bytes = 0;
        for change in changes {
            let (key, value) = change?;
            bytes += value.map_or(0, Bytes::len);
            last.insert(key, value);
        }
        (bytes > LARGE_BATCH_BYTES).then_some(LargeBatch(last))
    }

    /// Stores the changes durably, after all earlier writes.
    pub fn install(self, engine: &dyn Engine, options: &rocksdb::Options) -> Result<()> {
        let name = format!("batch-{:016x}", random_u64());
        let path = engine.staging().join(format!("{name}.sst"));
        let written = self.write(&path, options);
        let installed = written.and_then(|()| engine.install(&name, &Ranges::new(), std::slice::from_ref(&path)));
        if installed.is_err() {
            let _ = std::fs::remove_file(&path);
        }
        installed
    }

    fn write(self, path: &std::path::Path, options: &rocksdb::Options) -> Result<()> {
        let mut writer = SstFileWriter::create(options);
        writer.open(path)?;

        let mut pages = PageRelease::default();
        for (key, value) in self.0 {
            match value {
                Some(value) => writer.put(key, value)?,
                None => writer.delete(key)?,
            }
            pages.note_copied(value.map_or(0, Bytes::len));
        }
        Ok(writer.finish()?)
    }
}
