//! Finds the *stale* keys of a topic after a sweep: the link has put them before the sweep, and the sweep lacks them.
//!
//! A first pass over the topic collects the keys whose last record is an older put. A second pass removes those that
//! have a newer record in another partition, because added partitions move keys. If the keys exceed their memory, the
//! search divides them by hash into *shares*, and reads the topic for each share.
//!
//! A reader ignores a frozen runner only in the partitions to which its successor has written. So the search also finds a
//! deleted key in each other partition. Its repeated tombstone is a *fence*, and changes nothing for any consumer.

use std::collections::BTreeMap;

use bytes::Bytes;
use trivet_base::types::Timestamp;

use super::message::{TopicMessage, TopicWriter};

/// The memory that a key needs besides its bytes.
const ENTRY_BYTES: usize = 64;

/// The keys whose hash has this remainder.
#[derive(Clone, Copy)]
struct Share {
    divisor: u64,
    remainder: u64,
}

impl Share {
    fn has(self, key: &[u8]) -> bool {
        u64::from(crc32fast::hash(key)) % self.divisor == self.remainder
    }
}

/// The state of a search, without I/O.
pub struct StaleKeySearch {
    writer: TopicWriter,
    sweep: Timestamp,
    bytes_max: usize,
    /// The remaining shares. The last one is the present one.
    shares: Vec<Share>,
    is_second_pass: bool,
    /// The newest writer of each partition.
    newest: BTreeMap<usize, TopicWriter>,
    /// The keys that may be stale, each with the version and the partition of its newest put.
    keys: BTreeMap<Box<[u8]>, (Timestamp, usize)>,
    bytes: usize,
    /// The key of the last own tombstone, for each partition that may need a fence.
    fences: BTreeMap<usize, Box<[u8]>>,
}

impl StaleKeySearch {
    /// The search of a writer after the sweep with this version.
    pub fn new(writer: TopicWriter, sweep: Timestamp, bytes_max: usize) -> StaleKeySearch {
        StaleKeySearch {
            writer,
            sweep,
            bytes_max,
            shares: vec![Share { divisor: 1, remainder: 0 }],
            is_second_pass: false,
            newest: BTreeMap::new(),
            keys: BTreeMap::new(),
            bytes: 0,
            fences: BTreeMap::new(),
        }
    }

    /// Whether the search needs no further pass.
    pub fn is_done(&self) -> bool {
        self.shares.is_empty()
    }

    /// Whether the present pass has met a record of the link in a partition.
    pub fn has_own_record(&self, partition: usize) -> bool {
        self.newest.contains_key(&partition)
    }

    /// Notes the next record of a pass.
    pub fn note(&mut self, message: &TopicMessage<'_>) {
        let own = message.stamp.filter(|(writer, _)| writer.link == self.writer.link);
        if let Some(writer) = own.and(message.direct_writer()) {
            let newest = self.newest.entry(message.partition).or_default();
            if newest.replaces(writer) {
                return;
            }
            *newest = writer.max(*newest);
        }

        let Some(key) = message.key.filter(|key| self.shares.last().is_some_and(|it| it.has(key))) else { return };
        let is_before_sweep = own.is_some_and(|(_, version)| version < self.sweep);
        if self.is_second_pass && !is_before_sweep {
            self.fences.retain(|_, fence| **fence != *key);
        } else if !self.is_second_pass && is_before_sweep && message.value.is_none() {
            self.fences.insert(message.partition, key.into());
        }

        // A record from the sweep or later clears its key. Only the first pass collects older puts.
        match own {
            Some((_, version)) if version >= self.sweep => self.remove(key),
            _ if self.is_second_pass => {}
            Some((_, version)) if message.value.is_some() => self.insert(key, (version, message.partition)),
            _ if self.keys.get(key).is_some_and(|put| put.1 == message.partition) => self.remove(key),
            _ => {}
        }
    }

    /// Ends a pass, and returns the keys that it has proven stale, and the fences.
    pub fn end_pass(&mut self) -> Vec<Bytes> {
        self.fences.retain(|partition, _| self.newest.get(partition) < Some(&self.writer));
        self.newest.clear();
        let has_found_keys = !self.keys.is_empty() || !self.fences.is_empty();
        self.is_second_pass = !self.is_second_pass && has_found_keys;
        if self.is_second_pass {
            return Vec::new();
        }

        self.shares.pop();
        self.bytes = 0;
        for (_, partition) in self.keys.values() {
            self.fences.remove(partition);
        }
        let fences = std::mem::take(&mut self.fences).into_values();
        std::mem::take(&mut self.keys).into_keys().chain(fences).map(Bytes::from).collect()
    }

    fn remove(&mut self, key: &[u8]) {
        if self.keys.remove(key).is_some() {
            self.bytes -= key.len() + ENTRY_BYTES;
        }
    }

    fn insert(&mut self, key: &[u8], put: (Timestamp, usize)) {
        if let Some(known) = self.keys.get_mut(key) {
            *known = put.max(*known);
            return;
        }

        self.keys.insert(key.into(), put);
        self.bytes += key.len() + ENTRY_BYTES;

        // If the keys exceed their memory, halve the present share, and leave the other half to later passes.
        while let Some(whole) = self.shares.pop_if(|it| self.bytes > self.bytes_max && it.divisor < 1 << u32::BITS) {
            let half = Share { divisor: 2 * whole.divisor, ..whole };
            self.shares.extend([Share { remainder: whole.remainder + whole.divisor, ..half }, half]);
            self.keys.retain(|key, _| half.has(key));
            self.fences.retain(|_, key| half.has(key));
            self.bytes = self.keys.keys().map(|key| key.len() + ENTRY_BYTES).sum();
        }
    }
}
