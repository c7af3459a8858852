//! Short byte strings that share their allocations, for the keys and rows that one call or storage batch needs.
//!
//! Each thread cuts them from a chunk, and a chunk lives as long as any of its strings. So a cache that keeps such a
//! string must copy it, as it must copy a slice of a log entry.

use std::cell::Cell;

use bytes::{BufMut, Bytes, BytesMut};

const CHUNK_BYTES: usize = 4 << 10;
/// A longer string gets memory of its own. Storage can move such values to a file, which must free their memory.
pub const SHARED_BYTES_MAX: usize = 255;

thread_local! {
    /// The unused rest of the thread's chunk.
    static CHUNK: Cell<BytesMut> = Cell::default();
}

/// The bytes that `write` appends to an empty buffer. `expected` is their usual number.
pub fn build(expected: usize, write: impl FnOnce(&mut BytesMut)) -> Bytes {
    if expected > SHARED_BYTES_MAX {
        let mut own = BytesMut::with_capacity(expected);
        write(&mut own);
        return own.freeze();
    }

    // The chunk is taken out, because `write` may build further strings.
    let mut chunk = CHUNK.take();
    if chunk.capacity() < expected && !chunk.try_reclaim(CHUNK_BYTES) {
        chunk = BytesMut::with_capacity(CHUNK_BYTES);
    }
    write(&mut chunk);
    let built = chunk.split().freeze();
    CHUNK.set(chunk);
    built
}

/// The parts, one after the other.
pub fn concat(parts: &[&[u8]]) -> Bytes {
    build(parts.iter().map(|part| part.len()).sum(), |out| parts.iter().for_each(|part| out.put_slice(part)))
}

/// A copy of these bytes.
pub fn copy(bytes: &[u8]) -> Bytes {
    concat(&[bytes])
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn strings_keep_their_bytes_whatever_is_built_or_dropped_beside_them(
            wanted in vec((vec(any::<u8>(), 0..400), 0..400_usize, any::<bool>()), 0..80),
        ) {
            let mut kept = Vec::new();
            for (bytes, expected, is_kept) in &wanted {
                let (head, tail) = bytes.split_at(bytes.len() / 2);
                let built = build(*expected, |out| out.put(concat(&[head, tail])));
                kept.extend(is_kept.then(|| (built, copy(bytes), bytes)));
            }
            for (built, copied, bytes) in kept {
                prop_assert_eq!([&built[..], &copied[..]], [&bytes[..]; 2]);
            }
        }
    }

    #[test]
    fn only_short_strings_share_their_memory() {
        let [first, second, long] = [8, 8, SHARED_BYTES_MAX + 1].map(|length| copy(&vec![7; length]));
        assert_eq!(first.as_ptr_range().end, second.as_ptr());
        assert!(long.is_unique());
    }
}
