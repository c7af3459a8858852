//! Data keys: an encoded key followed by the timestamp of one of its versions. The newest version of a key sorts first.

use bytes::{BufMut, Bytes};

use crate::transient;
use crate::types::Timestamp;

/// Length of the timestamp at the end of a data key.
pub const TIMESTAMP_BYTES: usize = 8;

/// The data key of one version.
pub fn key(encoded: &[u8], timestamp: Timestamp) -> Bytes {
    let mut out = Vec::with_capacity(encoded.len() + TIMESTAMP_BYTES);
    put_key(&mut out, encoded, timestamp);
    Bytes::from(out)
}

/// Like [`key`], as a [`transient`] string.
pub fn transient_key(encoded: &[u8], timestamp: Timestamp) -> Bytes {
    transient::build(encoded.len() + TIMESTAMP_BYTES, |out| put_key(out, encoded, timestamp))
}

fn put_key(out: &mut impl BufMut, encoded: &[u8], timestamp: Timestamp) {
    out.put_slice(encoded);
    out.put_u64(!timestamp.0);
}

/// Splits a data key into encoded key and timestamp. `None` if it is too short.
pub fn split(data_key: &[u8]) -> Option<(&[u8], Timestamp)> {
    let (encoded, inverted) = data_key.split_last_chunk::<TIMESTAMP_BYTES>()?;
    Some((encoded, Timestamp(!u64::from_be_bytes(*inverted))))
}

/// The encoded key of a data key: the prefix that the data keys of all its versions share, and that no other data key
/// has. Empty if the input is shorter than [`TIMESTAMP_BYTES`].
pub fn prefix(data_key: &[u8]) -> &[u8] {
    &data_key[..data_key.len().saturating_sub(TIMESTAMP_BYTES)]
}

/// The smallest data key that a version of `encoded` can have. It belongs to the newest possible version. To find the
/// newest version at or before `at`, seek [`key`]`(encoded, at)` and stop at [`upper`].
pub fn lower(encoded: &[u8]) -> Bytes {
    key(encoded, Timestamp::MAX)
}

/// A bound after every version of `encoded`, and at or before every version of the next encoded key.
pub fn upper(encoded: &[u8]) -> Bytes {
    // Every encoded key ends in 00 01, never in 00 02. So adding one to the last byte gives a bound before the next
    // encoded key.
    super::prefix_end(encoded).unwrap_or_else(|| {
        let mut out = key(encoded, Timestamp::ZERO).to_vec();
        out.push(0);
        Bytes::from(out)
    })
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;
    use crate::keyspace::Layout;
    use crate::types::{Partitioning, TableId};

    #[test]
    fn the_encoding_of_a_key_with_its_timestamp_is_stable() {
        let at = Timestamp::from_millis(1);
        assert_eq!(&key(b"k", at)[..], [b'k', 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFE, 0xFF, 0xFF]);
        assert_eq!(split(&key(b"k", at)), Some((&b"k"[..], at)));
        assert_eq!(split(b"seven b"), None);
        assert_eq!(prefix(b"seven b"), b"");
    }

    proptest! {
        #[test]
        fn the_versions_of_a_key_are_adjacent_and_sorted_newest_first(
            one in vec(any::<u8>(), 0..6), two in vec(any::<u8>(), 0..6), early: u64, late: u64,
        ) {
            let layout = Layout { table: TableId(7), partitioning: Partitioning::Range { group_delimiter: None } };
            let mut both = [layout.encode(&one), layout.encode(&two)];
            both.sort();
            let [one, two] = both;
            let (early, late) = (Timestamp(early.min(late)), Timestamp(early.max(late)));
            prop_assert_eq!(key(&one, late).cmp(&key(&one, early)), early.cmp(&late));
            let version = key(&one, late);
            prop_assert_eq!(split(&version), Some((&one[..], late)));
            prop_assert_eq!(prefix(&version), &one[..]);
            prop_assert!(lower(&one) <= key(&one, late));
            prop_assert!(key(&one, early) < upper(&one));
            if one != two {
                prop_assert!(upper(&one) <= lower(&two));
            }
        }
    }
}
