//! Finds the key at which a split would halve a shard.

use bytes::Bytes;
use trivet_base::keyspace::version;
use trivet_base::types::{Error, Result};
use trivet_storage::{self as storage, Family, Reader};

use crate::handle::{Shard, WHOLE_SHARDS};

/// Maximum number of keys sampled while reading through a shard. With this many samples, the result is accurate to
/// about a thousandth of the shard.
const SAMPLES_MAX: usize = 2_048;

impl Shard {
    /// The encoded key that has about the same number of bytes before and after it, counting all versions. `None` if
    /// the shard is empty. This reads the whole shard.
    pub async fn middle(&self) -> Result<Option<Bytes>> {
        let state = self.state();
        let engine = self.engine.clone();
        let found = WHOLE_SHARDS.run(move || middle(&*engine, &state.start, &state.end)).await;
        Ok(found.ok_or_else(|| {
            Error::internal(
                "the search for the middle of a shard did not finish: the node is stopping or has failed; see its log",
            )
        })??)
    }
}

fn middle(reader: &dyn Reader, start: &Bytes, end: &Bytes) -> storage::Result<Option<Bytes>> {
    let mut samples: Vec<(Bytes, u64)> = Vec::new();
    let mut bytes = 0_u64;
    let mut seen = 0_u64;
    let mut every = 1_u64;

    let mut cursor = reader.cursor(Family::Data, start, end);
    cursor.seek_first();
    while let Some((key, value)) = cursor.entry() {
        if seen.is_multiple_of(every) {
            if let Some((encoded, _)) = version::split(key) {
                samples.push((Bytes::copy_from_slice(encoded), bytes));
            }

            // The number of versions is unknown. So drop every second sample, and continue at half the rate.
            if samples.len() >= SAMPLES_MAX {
                let mut at = 0;
                samples.retain(|_| {
                    at += 1;
                    at % 2 == 1
                });
                every *= 2;
            }
        }
        seen += 1;
        bytes += (key.len() + value.len()) as u64;
        cursor.next();
    }
    cursor.status()?;

    let half = bytes / 2;
    let before_half = samples.partition_point(|(_, before)| *before < half);
    Ok(samples.get(before_half.min(samples.len().saturating_sub(1))).map(|(key, _)| key.clone()))
}

#[cfg(test)]
mod tests {
    use trivet_base::types::Timestamp;
    use trivet_storage::{Batch, Engine, Memory};

    use super::*;

    #[test]
    fn the_middle_key_splits_the_bytes_of_a_range_in_half() {
        let engine = Memory::new().expect("a directory");
        let start = Bytes::from_static(b"k");
        let end = Bytes::from_static(b"l");
        assert_eq!(middle(&*engine, &start, &end).expect("reads"), None);
        let mut batch = Batch::new();
        for number in 0..10_000_u32 {
            // The keys from 7,500 on have about as many bytes as all keys before them.
            let length = if number < 7_500 { 100 } else { 340 };
            let key = version::key(format!("k{number:06}").as_bytes(), Timestamp(1));
            batch.put(Family::Data, key, vec![7; length]);
        }
        engine.write(batch).expect("writes");
        let found = middle(&*engine, &start, &end).expect("reads").expect("it is not empty");
        let number: u32 = std::str::from_utf8(&found[1..]).expect("text").parse().expect("a number");
        assert!((7_480..7_540).contains(&number), "{number}");
    }
}
