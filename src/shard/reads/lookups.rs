//! Looks up the keys of one read: in the caches if possible, and otherwise several at a time on the disk.

use std::sync::Arc;

use bytes::Bytes;
use trivet_base::read_allowance;
use trivet_base::runtime::{Wait, waiting};
use trivet_base::types::{Error, Result, Timestamp};
use trivet_storage::misses::{self, Oversized};
use trivet_storage::mvcc::{self, Version};
use trivet_storage::{self as storage, Engine, Lookup, Tier};

use crate::metrics;

/// The newest versions of encoded keys at one position, in the order of the keys.
pub(super) struct Lookups<'a> {
    engine: &'a Arc<dyn Engine>,
    /// The keys that are not looked up yet.
    keys: &'a [Bytes],
    at: Timestamp,
    /// The remaining results of the last read from the disk.
    read: std::vec::IntoIter<storage::Result<Option<Version>>>,
    /// The size of the values so far.
    bytes: usize,
}

impl<'a> Lookups<'a> {
    /// Begins before the first key.
    pub fn new(engine: &'a Arc<dyn Engine>, keys: &'a [Bytes], at: Timestamp) -> Lookups<'a> {
        Lookups { engine, keys, at, read: Default::default(), bytes: 0 }
    }

    /// The version of the next key, if it has one. Returns `None` after the last key. The values count for the
    /// allowance of the read.
    pub async fn next(&mut self) -> Result<Option<Option<Version>>> {
        loop {
            read_allowance::hold(self.bytes).await;
            if let Some(version) = self.read.next() {
                return Ok(Some(self.count(version?)));
            }
            if self.keys.is_empty() {
                return Ok(None);
            }
            if let Some(version) = self.next_cached()? {
                return Ok(Some(self.count(version)));
            }
            waiting(Wait::Disk, Box::pin(self.read_from_disk())).await?;
        }
    }

    fn count(&mut self, version: Option<Version>) -> Option<Version> {
        self.bytes += version.as_ref().and_then(|version| version.value.as_ref()).map_or(0, Bytes::len);
        version
    }

    fn next_cached(&mut self) -> Result<Option<Option<Version>>> {
        let version = match mvcc::newest(&**self.engine, &self.keys[0], self.at, Tier::Cache)? {
            Lookup::Found(version) => Some(version),
            Lookup::Missing => None,
            Lookup::NeedsDisk => return Ok(None),
        };
        self.keys = &self.keys[1..];
        Ok(Some(version))
    }

    async fn read_from_disk(&mut self) -> Result<()> {
        let allowed = read_allowance::current().unwrap_or(usize::MAX);
        let read = misses::read_within(self.engine, self.keys, self.at, allowed).await.ok_or_else(|| {
            Error::internal("a disk read did not finish: the node is stopping or has failed; see its log")
        })?;
        let read = match read {
            Ok(read) => read,
            Err(Oversized(bytes)) => {
                read_allowance::hold(self.bytes + bytes).await;
                return Ok(());
            }
        };

        ::metrics::counter!(metrics::READS_FROM_DISK).increment(read.len() as u64);
        self.keys = &self.keys[read.len()..];
        self.read = read.into_iter();
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::keyspace::version;
    use trivet_storage::{Batch, Family, Options, Rocks};

    use super::*;

    #[tokio::test]
    async fn stored_and_absent_keys_keep_their_order_with_cold_and_warm_caches() {
        let directory = tempfile::tempdir().unwrap();
        let engine: Arc<dyn Engine> = Rocks::open(&Options::new(directory.path())).unwrap();
        let keys: Vec<Bytes> = (0..200_u8).rev().map(|number| vec![0, 0, 0, 1, number].into()).collect();
        let timestamp = Timestamp(5);
        let stored = |key: &Bytes| {
            (key[4] % 3 != 1).then(|| Version { timestamp, value: Some(key.repeat(500).into()), expires_ms: None })
        };
        let mut batch = Batch::new();
        for (key, version) in keys.iter().filter_map(|key| Some((key, stored(key)?))) {
            batch.put(Family::Data, version::key(key, timestamp), version.encode());
        }
        engine.write(batch).unwrap();
        engine.compact(&[0], &[1]).unwrap();
        assert_eq!(mvcc::newest(&*engine, &keys[1], timestamp, Tier::Cache), Ok(Lookup::NeedsDisk));
        for keys in [&keys[100..101], &keys, &keys] {
            let mut lookups = Lookups::new(&engine, keys, timestamp);
            for key in keys {
                assert_eq!(lookups.next().await, Ok(Some(stored(key))));
            }
            assert_eq!(lookups.next().await, Ok(None));
        }
    }
}
