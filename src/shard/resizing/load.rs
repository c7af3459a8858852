//! Measures the load of a shard, and which keys cause it. The balancer uses this to decide which nodes should host the
//! shard, and whether to split it.
//!
//! Counting costs one atomic addition per request. One request in [`SAMPLE_EVERY`] may add its key to a sample of
//! bounded size ([`KeySample`]). The sample is enough to find the key that divides the load in half, or to see that one
//! key causes all of it.

use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use parking_lot::Mutex;
use trivet_base::runtime::random_u64;

use crate::resizing::sample::KeySample;

/// One of this many requests is sampled.
const SAMPLE_EVERY: u64 = 16;

/// The load of one replica since it was started.
#[derive(Default)]
pub struct Load {
    requests: AtomicU64,
    written: AtomicU64,
    /// Stored bytes of the shard at the last measurement.
    bytes: AtomicU64,
    sample: Mutex<KeySample>,
}

impl Load {
    /// Counts a client's request for a key.
    pub fn count(&self, encoded: &Bytes) {
        if self.requests.fetch_add(1, Ordering::Relaxed).is_multiple_of(SAMPLE_EVERY)
            // Skipping a request while the sample is locked does not bias the sample.
            && let Some(mut sample) = self.sample.try_lock()
        {
            sample.record(encoded, random_u64());
        }
    }

    /// Counts the keys of a client's write.
    pub(crate) fn count_written(&self, keys: usize) {
        self.written.fetch_add(keys as u64, Ordering::Relaxed);
    }

    pub(crate) fn set_bytes(&self, bytes: u64) {
        self.bytes.store(bytes, Ordering::Relaxed);
    }

    /// Requests since the start, including refused ones.
    pub fn requests(&self) -> u64 {
        self.requests.load(Ordering::Relaxed)
    }

    /// Keys in the writes of clients since the start, including refused writes.
    pub fn written(&self) -> u64 {
        self.written.load(Ordering::Relaxed)
    }

    /// Approximate stored bytes of the shard. Only the leader measures them.
    pub fn bytes(&self) -> u64 {
        self.bytes.load(Ordering::Relaxed)
    }

    /// Returns the sample of requested keys since the last call: encoded keys in order, each with the number of times
    /// it was sampled.
    pub fn take_sample(&self) -> Vec<(Bytes, u64)> {
        self.sample.lock().take()
    }
}

#[cfg(test)]
mod tests {
    use crate::resizing::sample::SAMPLE_MAX;

    use super::*;

    #[test]
    fn a_shard_counts_its_requests_and_keeps_a_bounded_sample_of_their_keys() {
        let load = Load::default();
        let rounds = (SAMPLE_MAX as u64 + 10) * SAMPLE_EVERY;
        for number in 0..rounds {
            load.count(&Bytes::from(format!("{number:08}")));
        }
        assert_eq!((load.requests(), load.written()), (rounds, 0));
        load.count_written(3);
        assert_eq!((load.requests(), load.written()), (rounds, 3));
        let sample = load.take_sample();
        assert_eq!(sample.iter().map(|(_, count)| count).sum::<u64>(), SAMPLE_MAX as u64);
        assert!(sample.is_sorted());
        assert!(load.take_sample().is_empty());
    }
}
