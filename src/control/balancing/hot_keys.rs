//! The note about a hot key, and its form for callers who may not see the key.
//!
//! Released reports carry their notes as plain texts, also between nodes. So this file alone writes a key into a note,
//! and takes it out again.

use trivet_base::types::ShardId;

/// The marks around the key. Leaders of all releases write these.
const KEY_BEGINS: &str = " '";
const KEY_ENDS: char = '\'';

/// A key that gets so many of its shard's requests that no split can help.
pub struct HotKey<'a> {
    pub shard: ShardId,
    /// The shard's requests a second.
    pub load: u64,
    /// The key's share of them.
    pub percent: u64,
    pub key: &'a [u8],
}

impl HotKey<'_> {
    /// The note for the operator.
    pub fn note(&self) -> String {
        let HotKey { shard: ShardId(shard), load, percent, key } = self;
        format!(
            "shard {shard} serves {load} requests a second, {percent} % of them for{KEY_BEGINS}{}{KEY_ENDS} and the keys \
             with the same tag or group, which a split cannot separate: read these keys from replicas, or spread their \
             data over several keys, tags or groups",
            key.escape_ascii()
        )
    }
}

/// Removes the quoted part of a note: the note about a hot key quotes that key.
pub fn without_key(note: &str) -> String {
    let Some((before, rest)) = note.split_once(KEY_BEGINS) else { return note.to_owned() };
    let Some((_key, after)) = rest.rsplit_once(KEY_ENDS) else { return note.to_owned() };
    format!("{before} one key{after}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hidden_note_is_the_same_for_every_key() {
        let hidden = |key: &[u8]| without_key(&HotKey { shard: ShardId(7), load: 900, percent: 80, key }.note());
        let expected = hidden(b"");
        assert!(expected.contains("80 % of them for one key and the keys with"), "{expected}");

        for key in [&b"ada"[..], b"o'hara", b"' and ' the", b"\\'\n\xff", expected.as_bytes()] {
            assert_eq!(hidden(key), expected);
        }
    }
}
