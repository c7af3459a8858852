//! Reads of data that is only in table files, and what they leave in the caches.

use std::sync::Arc;

use bytes::Bytes;
use tempfile::TempDir;
use trivet_base::keyspace::version;
use trivet_base::types::Timestamp;

use super::open;
use crate::mvcc::Version;
use crate::{Batch, Engine, Family, Survey, metrics};

const KEYS: u64 = 200;
/// Each value fills a block.
const VALUE_BYTES: usize = 8 << 10;

fn key(number: u64) -> Bytes {
    Bytes::copy_from_slice(&number.to_be_bytes())
}

fn stored(number: u64, at: u64) -> Version {
    Version { timestamp: Timestamp(at), value: Some(vec![number as u8; VALUE_BYTES].into()), expires_ms: None }
}

fn put(store: &dyn Engine, number: u64, at: u64) {
    let mut batch = Batch::new();
    batch.put(Family::Data, version::key(&key(number), Timestamp(at)), stored(number, at).encode());
    store.write(batch).unwrap();
}

/// A store with empty caches, in which each key has a version at time 5.
fn cold() -> (TempDir, Arc<dyn Engine>) {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path()).unwrap();
    (0..KEYS).for_each(|number| put(&*store, number, 5));
    store.flush_for_test();
    (directory, store)
}

fn gauge(store: &dyn Engine, name: &str) -> usize {
    store.gauges().into_iter().find(|gauge| gauge.0 == name).unwrap().1 as usize
}

#[test]
fn background_work_does_not_fill_the_block_cache() {
    let (_directory, store) = cold();
    let before = gauge(&*store, metrics::BLOCK_CACHE_BYTES);
    for reader in [&*store, &*store.snapshot()] as [&dyn crate::Reader; 2] {
        let survey = Survey::of(reader, &key(0), &key(KEYS), Timestamp::ZERO, usize::MAX).unwrap();
        assert!(survey.bytes > KEYS * VALUE_BYTES as u64);
    }
    assert!(gauge(&*store, metrics::BLOCK_CACHE_BYTES) < before + VALUE_BYTES);
}
