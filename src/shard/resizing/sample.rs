//! A sample of the keys that a shard's requests name. It shows where the load of the shard is.

use bytes::Bytes;

/// Maximum number of requests that a sample keeps, which also limits its memory.
pub const SAMPLE_MAX: usize = 128;

/// A bounded sample of the requested keys. It is a reservoir sample, so every request has the same chance to be in it.
#[derive(Clone, Debug, Default)]
pub struct KeySample {
    kept: Vec<Bytes>,
    seen: u64,
}

impl KeySample {
    /// Adds one request for an encoded key. `random` must be a new random number.
    pub fn record(&mut self, encoded: &[u8], random: u64) {
        self.seen += 1;
        if self.kept.len() < SAMPLE_MAX {
            // Copy the key, because the caller's bytes may be part of a large buffer, which would stay in memory.
            self.kept.push(Bytes::copy_from_slice(encoded));
        } else if let Some(kept) = usize::try_from(random % self.seen).ok().and_then(|at| self.kept.get_mut(at)) {
            *kept = Bytes::copy_from_slice(encoded);
        }
    }

    /// Returns the keys in order, each with its count, and begins a new sample.
    pub fn take(&mut self) -> Vec<(Bytes, u64)> {
        self.seen = 0;
        let mut keys = std::mem::take(&mut self.kept);
        keys.sort_unstable();

        let mut counts: Vec<(Bytes, u64)> = Vec::new();
        for key in keys {
            match counts.last_mut() {
                Some((last, count)) if *last == key => *count += 1,
                _ => counts.push((key, 1)),
            }
        }
        counts
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_key_sample_is_bounded_sorted_and_proportional_to_key_frequency(
            rare in 1u64..2_000, often in 1u64..2_000, seed: u64,
        ) {
            let mut taken = KeySample::default();
            let mut random = seed;
            let mut next = || {
                // The SplitMix64 generator of random numbers.
                random = random.wrapping_add(0x9E37_79B9_7F4A_7C15);
                let mixed = (random ^ (random >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
                let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
                mixed ^ (mixed >> 31)
            };
            for at in 0..rare + often {
                taken.record(if at < rare { b"rare" } else { b"often" }, next());
            }
            let counts = taken.take();
            let kept: u64 = counts.iter().map(|(_, count)| count).sum();
            prop_assert_eq!(kept, (rare + often).min(SAMPLE_MAX as u64));
            prop_assert!(counts.windows(2).all(|pair| pair[0].0 < pair[1].0));
            // Allow six standard deviations around the expected count.
            let expected = kept as f64 * rare as f64 / (rare + often) as f64;
            let seen = counts.iter().find(|(key, _)| key.as_ref() == b"rare").map_or(0, |&(_, count)| count);
            let far = 6.0 * (SAMPLE_MAX as f64).sqrt() / 2.0;
            prop_assert!((seen as f64 - expected).abs() <= far, "{seen}, not {expected}");
            prop_assert!(taken.take().is_empty());
        }
    }
}
