//! A Bloom filter of the keys that a link has written since its table was empty.
//!
//! A key that is not in it has no version. So the first copy writes it at once, and neither the runner nor the replicas
//! look it up. The fuller the filter, the more keys are compared as in any other sweep.

use std::hash::{DefaultHasher, Hasher};
use std::sync::Arc;

use parking_lot::Mutex;

/// The size of the filter. With ten million keys, it mistakes one key in fifty for a written one.
const FILTER_BYTES: usize = 16 << 20;

/// The written keys of one table. The tables of a link share the filter.
pub struct WrittenKeys {
    filter: Arc<Mutex<Vec<u8>>>,
    table: usize,
}

impl WrittenKeys {
    /// The filter of an empty table.
    pub fn none() -> WrittenKeys {
        WrittenKeys { filter: Arc::new(Mutex::new(vec![0; FILTER_BYTES])), table: 0 }
    }

    /// The same filter, for the keys of the table with this index.
    pub fn for_table(&self, table: usize) -> WrittenKeys {
        WrittenKeys { filter: self.filter.clone(), table }
    }

    /// Notes that a key may have a version from now on.
    pub fn add(&mut self, key: &[u8]) {
        let mut filter = self.filter.lock();
        self.bits(key).into_iter().for_each(|(byte, bit)| filter[byte] |= bit);
    }

    /// Whether the key was certainly never added.
    pub fn lacks(&self, key: &[u8]) -> bool {
        let filter = self.filter.lock();
        self.bits(key).into_iter().any(|(byte, bit)| filter[byte] & bit == 0)
    }

    fn bits(&self, key: &[u8]) -> [(usize, u8); 2] {
        let mut hasher = DefaultHasher::new();
        hasher.write_usize(self.table);
        hasher.write(key);
        let hash = hasher.finish();
        [hash, hash >> 32].map(|half| ((half / 8) as usize % FILTER_BYTES, 1 << (half % 8)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_filter_has_every_added_key_and_few_others() {
        let mut written = WrittenKeys::none();
        (0..10_000_u32).for_each(|key| written.add(&key.to_be_bytes()));
        let lacking = |keys: std::ops::Range<u32>| keys.filter(|key| written.lacks(&key.to_be_bytes())).count();
        assert_eq!(lacking(0..10_000), 0);
        assert!(lacking(10_000..20_000) > 9_990);
    }
}
