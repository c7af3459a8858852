//! Tags and slots. Keys with the same tag are in the same slot, and stay in one shard.

use crate::types::Slot;

/// The part of a key that decides its slot: the text between the first `{` and the first `}` after it, if not empty,
/// else the whole key. This is the rule of Redis Cluster, so keys with the same tag there have the same tag here.
pub fn tag(key: &[u8]) -> &[u8] {
    explicit_tag(key).unwrap_or(key)
}

/// The tag in braces, if the key has one. Text after the closing brace does not change it.
pub(super) fn explicit_tag(key: &[u8]) -> Option<&[u8]> {
    let open = key.iter().position(|&byte| byte == b'{')?;
    let inside = &key[open + 1..];
    match inside.iter().position(|&byte| byte == b'}') {
        None | Some(0) => None,
        Some(length) => Some(&inside[..length]),
    }
}

/// The slot of a key: the high 16 bits of the CRC-32 of its tag.
pub fn slot(key: &[u8]) -> Slot {
    slot_of_tag(tag(key))
}

/// The slot of all keys with this tag.
pub(super) fn slot_of_tag(tag: &[u8]) -> Slot {
    // Use the high half, so that each range of slots is one contiguous range of CRC values.
    Slot((crc32fast::hash(tag) >> 16) as u16)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn the_tag_of_a_key_follows_the_hash_tag_rule_of_redis_cluster() {
        for (key, expected) in [
            ("user1000", "user1000"),
            ("{user1000}.following", "user1000"),
            ("x{user1000}y{z}", "user1000"),
            ("foo{}{bar}", "foo{}{bar}"),
            ("foo{{bar}}zap", "{bar"),
            ("foo{bar", "foo{bar"),
            ("foo}bar{", "foo}bar{"),
            ("a}b{c}", "c"),
            ("", ""),
        ] {
            assert_eq!(tag(key.as_bytes()), expected.as_bytes(), "{key}");
        }
    }

    /// These numbers are on disk in every hash table: if they change, no key is found any more.
    #[test]
    fn the_slots_of_keys_are_stable() {
        // CRC-32 of "123456789" is CBF43926, the check value of the algorithm.
        assert_eq!(slot(b"123456789"), Slot(0xCBF4));
        assert_eq!(slot(b"x{123456789}y"), Slot(0xCBF4));
        assert_eq!(slot(b""), Slot(0));
        assert_eq!(slot(b"user1000"), slot(b"{user1000}.followers"));
    }

    #[test]
    fn keys_are_spread_evenly_over_the_slots() {
        let mut counts = [0u32; 8];
        for n in 0..80_000 {
            counts[usize::from(slot(format!("key-{n}").as_bytes()).0 >> 13)] += 1;
        }
        for count in counts {
            assert!((9_500..10_500).contains(&count), "{counts:?}");
        }
    }

    proptest! {
        #[test]
        fn keys_with_the_same_tag_share_a_slot(tag in "[^{}]{1,12}", before in "[^{}]{0,6}", after in ".{0,12}", other in ".{0,12}") {
            let one = format!("{before}{{{tag}}}{after}");
            let two = format!("{{{tag}}}{other}");
            prop_assert_eq!(super::tag(one.as_bytes()), tag.as_bytes());
            prop_assert_eq!(slot(one.as_bytes()), slot(two.as_bytes()));
            prop_assert_eq!(slot(one.as_bytes()), slot_of_tag(tag.as_bytes()));
        }
    }
}
