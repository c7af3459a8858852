//! Finds the *stale* keys of a topic after a sweep: the link has put them before the sweep, and the sweep lacks them.
//!
//! A first pass over the topic collects the keys whose last record is an older put. A second pass removes those that
//! have a newer record in another partition, because added partitions move keys. If the keys exceed their memory, the
//! search divides them by hash into *shares*, and reads the topic for each share.

use std::collections::BTreeMap;

use bytes::Bytes;
use trivet_base::types::{LinkId, Timestamp};

use super::message::{Message, Origin, Writer};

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
pub struct Search {
    link: LinkId,
    sweep: Timestamp,
    bytes_max: usize,
    /// The remaining shares. The last one is the present one.
    shares: Vec<Share>,
    is_second_pass: bool,
    /// The newest writer of each partition.
    newest: BTreeMap<usize, Writer>,
    /// The keys that may be stale, each with the version and the partition of its newest put.
    keys: BTreeMap<Box<[u8]>, (Timestamp, usize)>,
    bytes: usize,
}

impl Search {
    /// A search after the sweep with this version.
    pub fn new(link: LinkId, sweep: Timestamp, bytes_max: usize) -> Search {
        let (shares, newest, keys) = (vec![Share { divisor: 1, remainder: 0 }], BTreeMap::new(), BTreeMap::new());
        Search { link, sweep, bytes_max, shares, is_second_pass: false, newest, keys, bytes: 0 }
    }

    /// Whether the search needs no further pass.
    pub fn is_done(&self) -> bool {
        self.shares.is_empty()
    }

    /// Notes the next record of a pass.
    pub fn note(&mut self, message: &Message<'_>) {
        let own = message.stamp.filter(|(writer, _)| writer.link == self.link);
        if let Some(writer) = own.and(message.direct_writer()) {
            let newest = self.newest.entry(message.partition).or_default();
            // A source may apply a late put that has no origin.
            let is_old_put = message.value.is_some() && own.is_some_and(|(_, version)| version < self.sweep);
            if newest.replaces(writer) && !(is_old_put && message.origin == Origin::Unknown) {
                return;
            }
            *newest = writer.max(*newest);
        }
        let Some(key) = message.key.filter(|key| self.shares.last().is_some_and(|it| it.has(key))) else { return };
        match own {
            Some((_, version)) if version >= self.sweep => self.remove(key),
            _ if self.is_second_pass => {}
            Some((_, version)) if message.value.is_some() => self.insert(key, (version, message.partition)),
            _ if self.keys.get(key).is_some_and(|put| put.1 == message.partition) => self.remove(key),
            _ => {}
        }
    }

    /// Ends a pass, and returns the keys that it has proven stale.
    pub fn end_pass(&mut self) -> Vec<Bytes> {
        self.newest.clear();
        self.is_second_pass = !self.is_second_pass && !self.keys.is_empty();
        if self.is_second_pass {
            return Vec::new();
        }
        self.shares.pop();
        self.bytes = 0;
        std::mem::take(&mut self.keys).into_keys().map(Bytes::from).collect()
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
        while let Some(whole) = self.shares.pop_if(|it| self.bytes > self.bytes_max && it.divisor < 1 << u32::BITS) {
            let half = Share { divisor: 2 * whole.divisor, ..whole };
            self.shares.extend([Share { remainder: whole.remainder + whole.divisor, ..half }, half]);
            self.keys.retain(|key, _| half.has(key));
            self.bytes = self.keys.keys().map(|key| key.len() + ENTRY_BYTES).sum();
        }
    }
}
