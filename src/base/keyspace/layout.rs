//! Defines how the keys of a table are encoded, and where its shards may begin.

use bytes::{BufMut, Bytes};

use super::tag::{slot_of_tag, tag};
use super::{escape, slot};
use crate::transient;
use crate::types::{Error, Partitioning, Reason, Result, Slot, TableDescriptor, TableId};

const SLOTS: u32 = 1 << 16;
/// Number of keys that [`Layout::some_key`] tries in a hash table. For a range of a single slot, 65,536 tries are needed
/// on average.
const KEY_TRIES_MAX: u32 = 1 << 21;

/// Encodes and decodes the keys of one table. Only this type distinguishes hash tables from range tables.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Layout {
    /// The id with which every encoded key begins.
    pub table: TableId,
    /// Hash or range partitioning.
    pub partitioning: Partitioning,
}

impl Layout {
    /// Derives the layout from the table's id and partitioning.
    pub fn of(table: &TableDescriptor) -> Layout {
        Layout { table: table.id, partitioning: table.partitioning.clone() }
    }

    /// The layout of the system table.
    pub fn system() -> Layout {
        Layout { table: TableId::SYSTEM, partitioning: Partitioning::Range { group_delimiter: None } }
    }

    /// Encodes a user's key.
    pub fn encode(&self, key: &[u8]) -> Bytes {
        let mut out = Vec::with_capacity(usual_length(key));
        self.put_key(&mut out, key);
        Bytes::from(out)
    }

    /// Like [`Layout::encode`], as a [`transient`] string.
    pub fn encode_transient(&self, key: &[u8]) -> Bytes {
        transient::build(usual_length(key), |out| self.put_key(out, key))
    }

    /// Decodes an encoded key to the user's key; `CORRUPTION` if it is not a key of this table.
    pub fn decode(&self, encoded: &[u8]) -> Result<Bytes> {
        self.decode_with(encoded, Bytes::copy_from_slice)
    }

    /// Like [`Layout::decode`], but the key may share the memory of `encoded`.
    pub fn decode_shared(&self, encoded: &Bytes) -> Result<Bytes> {
        self.decode_with(encoded, |key| encoded.slice_ref(key))
    }

    fn decode_with(&self, encoded: &[u8], own: impl FnOnce(&[u8]) -> Bytes) -> Result<Bytes> {
        let foreign = |what: &str| {
            Error::new(Reason::Corruption, format!("a stored key of table {} is corrupt: {what}", self.table))
        };

        let rest =
            encoded.strip_prefix(&self.table.0.to_be_bytes()).ok_or_else(|| foreign("it belongs to another table"))?;
        match self.partitioning {
            Partitioning::Range { .. } => escape::take_with(rest, own),
            Partitioning::Hash => {
                let (stored, rest) = rest.split_first_chunk::<2>().ok_or_else(|| foreign("it has no slot"))?;
                let key = escape::take_with(rest, own)?;
                if Slot(u16::from_be_bytes(*stored)) != slot(&key) {
                    return Err(foreign("it is stored under the wrong slot"));
                }
                Ok(key)
            }
        }
    }

    /// Finds a key whose encoded form is in `[start, end)`, the range of a shard. `None` if the range can hold no key.
    pub fn some_key(&self, start: &[u8], end: &[u8]) -> Option<Bytes> {
        let fits = |key: &Bytes| {
            let encoded = self.encode(key);
            start <= &encoded[..] && &encoded[..] < end
        };
        match self.partitioning {
            Partitioning::Hash => (0..KEY_TRIES_MAX).map(|number| Bytes::from(number.to_string())).find(fits),
            // The first shard begins before the least key, which is a single zero byte. All others begin with a key.
            Partitioning::Range { .. } => {
                Some(self.decode(start).unwrap_or_else(|_| Bytes::from_static(&[0]))).filter(fits)
            }
        }
    }

    /// The range `[start, end)` of all encoded keys the table can have.
    pub fn table_range(&self) -> (Bytes, Bytes) {
        // The ids of tables are below RESERVED, so there is always a next id.
        let next = self.table.0.saturating_add(1);
        (Bytes::copy_from_slice(&self.table.0.to_be_bytes()), Bytes::copy_from_slice(&next.to_be_bytes()))
    }

    /// The ranges of a new table's shards. A hash table gets `shards` equal ranges of slots. A range table gets one
    /// shard more than there are split points; `shards` must be that number, or 0 to derive it.
    ///
    /// In a range table with groups, a split point inside a group is moved to the start of the group. Split points must
    /// be ascending, distinct and not empty, even after such a move. Otherwise, the result is `INVALID_REQUEST`.
    pub fn initial_ranges(&self, shards: u32, split_points: &[Bytes]) -> Result<Vec<(Bytes, Bytes)>> {
        let inner: Vec<Bytes> = match self.partitioning {
            Partitioning::Hash => {
                if !split_points.is_empty() {
                    return Err(Error::invalid("a hash table has no split points: give the number of shards instead"));
                }
                if shards == 0 || shards > SLOTS {
                    return Err(Error::invalid(format!("a hash table has 1 to {SLOTS} shards, not {shards}")));
                }
                (1..shards).map(|shard| self.slot_start(first_slot_of_shard(shard, shards))).collect()
            }
            Partitioning::Range { .. } => {
                if shards != 0 && shards as usize != split_points.len() + 1 {
                    return Err(Error::invalid(format!(
                        "{} split points make {} shards, not {shards}: omit the number of shards, or change the split points",
                        split_points.len(),
                        split_points.len() + 1
                    )));
                }
                self.split_at(split_points)?
            }
        };

        let (start, end) = self.table_range();
        let starts = std::iter::once(start).chain(inner.iter().cloned());
        let ends = inner.iter().cloned().chain(std::iter::once(end));
        Ok(starts.zip(ends).collect())
    }

    /// The part of a key that decides which keys stay together: keys that share this part are always in one shard.
    /// - In a hash table, it is the tag.
    /// - In a range table with a group delimiter, it is the key up to and including the first delimiter.
    /// - In any other range table, it is the whole key.
    ///
    /// A batch whose keys do not share this part is refused with `CROSS_SHARD`.
    pub fn atom<'a>(&self, key: &'a [u8]) -> &'a [u8] {
        match &self.partitioning {
            Partitioning::Hash => tag(key),
            Partitioning::Range { group_delimiter: None } => key,
            Partitioning::Range { group_delimiter: Some(delimiter) } => match group_length(key, delimiter) {
                Some(length) => &key[..length],
                None => key,
            },
        }
    }

    /// Describes a shard's range for people: its slots, or its first key and the first key after it.
    pub fn describe(&self, start: &[u8], end: &[u8]) -> String {
        let (first, last) = self.table_range();
        match self.partitioning {
            Partitioning::Hash => {
                let slot_at = |bound: &[u8]| bound.get(4..6).map(|two| u32::from(u16::from_be_bytes([two[0], two[1]])));
                let from = slot_at(start).unwrap_or(0);
                let to = if end >= &last[..] { SLOTS } else { slot_at(end).unwrap_or(SLOTS) };
                format!("slots {from} to {}", to.saturating_sub(1))
            }
            Partitioning::Range { .. } => {
                let name = |bound: &[u8]| match self.decode(bound) {
                    Ok(key) => format!("\"{}\"", key.escape_ascii()),
                    Err(_) => format!("0x{}", bound.iter().map(|byte| format!("{byte:02x}")).collect::<String>()),
                };
                match (start <= &first[..], end >= &last[..]) {
                    (true, true) => "all keys".to_owned(),
                    (true, false) => format!("keys before {}", name(end)),
                    (false, true) => format!("keys from {}", name(start)),
                    (false, false) => format!("keys from {} before {}", name(start), name(end)),
                }
            }
        }
    }

    /// The start of a slot's range of encoded keys.
    pub(super) fn slot_start(&self, slot: Slot) -> Bytes {
        let mut out = Vec::with_capacity(6);
        out.put_u32(self.table.0);
        out.put_u16(slot.0);
        Bytes::from(out)
    }

    /// The range of encoded keys that contains all keys with this tag: the whole slot of the tag, which other tags may
    /// share. Only for hash tables.
    pub(super) fn tag_range(&self, tag: &[u8]) -> (Bytes, Bytes) {
        let slot = slot_of_tag(tag);
        let end = match slot.0.checked_add(1) {
            Some(next) => self.slot_start(Slot(next)),
            None => self.table_range().1,
        };
        (self.slot_start(slot), end)
    }

    /// The range of encoded keys for all user keys that begin with `prefix`. For a hash table, the prefix must contain
    /// a whole tag.
    pub(super) fn prefix_range(&self, prefix: &[u8]) -> (Bytes, Bytes) {
        let mut start = Vec::with_capacity(6 + prefix.len());
        self.put_head(&mut start, || slot(prefix));
        escape::put_prefix(&mut start, prefix);
        // The ids of tables are below RESERVED, so the first bytes are not all FF.
        let end = super::prefix_end(&start).unwrap_or_else(|| self.table_range().1);
        (Bytes::from(start), end)
    }

    fn put_key(&self, out: &mut impl BufMut, key: &[u8]) {
        self.put_head(out, || slot(key));
        escape::put(out, key);
    }

    fn put_head(&self, out: &mut impl BufMut, slot: impl FnOnce() -> Slot) {
        out.put_u32(self.table.0);
        if self.partitioning == Partitioning::Hash {
            out.put_u16(slot().0);
        }
    }

    fn split_at(&self, points: &[Bytes]) -> Result<Vec<Bytes>> {
        let mut bounds: Vec<Bytes> = Vec::with_capacity(points.len());
        for (number, point) in points.iter().enumerate() {
            let number = number + 1;
            if point.is_empty() {
                return Err(Error::invalid(format!("split point {number} is empty")));
            }

            let bound = self.encode(self.atom(point));
            if bounds.last().is_some_and(|before| *before >= bound) {
                return Err(Error::invalid(format!(
                    "split point {number} does not come after the one before it (a point inside a group counts as the group's beginning)"
                )));
            }
            bounds.push(bound);
        }
        Ok(bounds)
    }
}

/// The length of an encoded key. It ignores escaped zero bytes, because they are rare.
fn usual_length(key: &[u8]) -> usize {
    6 + key.len() + escape::END.len()
}

/// The first slot of shard number `shard` of `shards` when the slots are divided into equal parts.
fn first_slot_of_shard(shard: u32, shards: u32) -> Slot {
    let first = u64::from(shard) * u64::from(SLOTS) / u64::from(shards);
    Slot(u16::try_from(first).expect("a cut before the last shard is a slot"))
}

/// Length of the key's group, delimiter included. `None` if the key contains no delimiter.
fn group_length(key: &[u8], delimiter: &str) -> Option<usize> {
    let delimiter = delimiter.as_bytes();
    if delimiter.is_empty() {
        return None;
    }
    key.windows(delimiter.len()).position(|window| window == delimiter).map(|at| at + delimiter.len())
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    fn hash() -> Layout {
        Layout { table: TableId(0x0102_0304), partitioning: Partitioning::Hash }
    }

    fn range(delimiter: Option<&str>) -> Layout {
        let group_delimiter = delimiter.map(str::to_owned);
        Layout { table: TableId(5), partitioning: Partitioning::Range { group_delimiter } }
    }

    fn points(keys: &[&str]) -> Vec<Bytes> {
        keys.iter().map(|key| Bytes::copy_from_slice(key.as_bytes())).collect()
    }

    #[test]
    fn the_encoding_of_keys_is_stable() {
        assert_eq!(&hash().encode(b"123456789")[..], b"\x01\x02\x03\x04\xCB\xF4123456789\0\x01");
        assert_eq!(&range(None).encode(b"a\0b")[..], b"\0\0\0\x05a\0\xFFb\0\x01");
        assert_eq!(&Layout::system().encode(b"cluster")[..], b"\0\0\0\0cluster\0\x01");
    }

    #[test]
    fn decoding_refuses_corrupt_keys_and_keys_of_other_tables() {
        let mut moved = hash().encode(b"123456789").to_vec();
        moved[5] ^= 1;
        for bytes in [&moved[..], b"", b"\x01\x02\x03\x04", b"\x01\x02\x03\x04\xCB", &range(None).encode(b"x")] {
            assert_eq!(hash().decode(bytes).expect_err("not ours").reason, Reason::Corruption, "{bytes:?}");
        }
    }

    #[test]
    fn a_key_is_found_in_every_range_that_a_shard_can_have() {
        let found = |layout: &Layout, shards, points: &[Bytes]| {
            let ranges = layout.initial_ranges(shards, points).expect("ranges");
            ranges.iter().map(|(start, end)| layout.some_key(start, end)).collect::<Vec<_>>()
        };
        assert!(found(&hash(), 512, &[]).iter().all(Option::is_some));
        let one_slot = (hash().slot_start(Slot(65_535)), hash().table_range().1);
        assert!(hash().some_key(&one_slot.0, &one_slot.1).is_some());
        let keys = [&b"\0"[..], b"eu/", b"m"].map(|key| Some(Bytes::copy_from_slice(key)));
        assert_eq!(found(&range(Some("/")), 3, &points(&["eu/7", "m"])), keys);
        assert_eq!(found(&range(None), 2, &points(&["\0"]))[0], None, "no key comes before the split point");
    }

    #[test]
    fn the_initial_shard_ranges_of_hash_tables_are_stable() {
        let ranges = hash().initial_ranges(3, &[]).expect("three shards");
        let cuts: Vec<&[u8]> = ranges.iter().map(|(start, _)| &start[..]).collect();
        assert_eq!(cuts, [&b"\x01\x02\x03\x04"[..], b"\x01\x02\x03\x04\x55\x55", b"\x01\x02\x03\x04\xAA\xAA"]);
        assert_eq!(ranges[2].1, &b"\x01\x02\x03\x05"[..]);
        assert_eq!(hash().initial_ranges(SLOTS, &[]).expect("a shard per slot").len(), 65_536);
    }

    #[test]
    fn new_tables_with_invalid_shard_counts_or_split_points_are_refused() {
        for (layout, shards, keys) in [
            (hash(), 0, &[][..]),
            (hash(), SLOTS + 1, &[]),
            (hash(), 2, &["m"]),
            (range(None), 3, &["m"]),
            (range(None), 0, &["m", "m"]),
            (range(None), 0, &["m", "c"]),
            (range(None), 0, &["", "c"]),
            (range(Some("/")), 0, &["u1/a", "u1/b"]),
        ] {
            let error = layout.initial_ranges(shards, &points(keys)).expect_err("refused");
            assert_eq!(error.reason, Reason::InvalidRequest, "{shards} {keys:?}");
        }
    }

    #[test]
    fn split_points_inside_a_group_move_to_the_start_of_the_group() {
        let layout = range(Some("/"));
        let ranges = layout.initial_ranges(3, &points(&["u1/5", "u2"])).expect("three shards");
        assert_eq!(ranges[1], (layout.encode(b"u1/"), layout.encode(b"u2")));
    }

    #[test]
    fn the_tag_or_the_group_or_the_whole_key_decides_which_keys_stay_together() {
        assert_eq!(hash().atom(b"a{b}c"), b"b");
        assert_eq!(range(None).atom(b"a/b"), b"a/b");
        assert_eq!(range(Some("/")).atom(b"a/b/c"), b"a/");
        assert_eq!(range(Some("::")).atom(b"a:b::c"), b"a:b::");
        assert_eq!(range(Some("::")).atom(b"a:b"), b"a:b");
        assert_eq!(range(Some("")).atom(b"ab"), b"ab");
    }

    #[test]
    fn shard_ranges_are_described_by_their_slots_or_keys() {
        let table = hash();
        let ranges = table.initial_ranges(2, &[]).expect("two shards");
        assert_eq!(table.describe(&ranges[0].0, &ranges[0].1), "slots 0 to 32767");
        assert_eq!(table.describe(&ranges[1].0, &ranges[1].1), "slots 32768 to 65535");
        let table = range(None);
        let ranges = table.initial_ranges(3, &points(&["g", "p\n"])).expect("three shards");
        let words: Vec<String> = ranges.iter().map(|(start, end)| table.describe(start, end)).collect();
        assert_eq!(words, ["keys before \"g\"", "keys from \"g\" before \"p\\n\"", "keys from \"p\\n\""]);
        let (start, end) = table.table_range();
        assert_eq!(table.describe(&start, &end), "all keys");
    }

    fn layouts() -> impl Strategy<Value = Layout> {
        let partitioning = prop_oneof![
            Just(Partitioning::Hash),
            Just(Partitioning::Range { group_delimiter: None }),
            Just(Partitioning::Range { group_delimiter: Some("/".to_owned()) }),
            Just(Partitioning::Range { group_delimiter: Some("ab".to_owned()) }),
        ];
        (0..TableId::RESERVED, partitioning)
            .prop_map(|(table, partitioning)| Layout { table: TableId(table), partitioning })
    }

    fn keys() -> impl Strategy<Value = Vec<u8>> {
        let bytes = [0, 1, 0xFE, 0xFF, b'/', b'a', b'b', b'{', b'}'];
        vec(prop_oneof![proptest::sample::select(bytes.to_vec()), any::<u8>()], 0..10)
    }

    proptest! {
        #[test]
        fn encoded_keys_lie_in_the_table_range_and_decode_to_the_original(layout in layouts(), key in keys()) {
            let encoded = layout.encode(&key);
            let (start, end) = layout.table_range();
            prop_assert!(start <= encoded && encoded < end);
            prop_assert_eq!(layout.decode(&encoded)?, key);
        }

        #[test]
        fn encoding_keeps_the_order_of_keys_in_range_tables_and_within_a_slot(layout in layouts(), one in keys(), two in keys()) {
            if layout.partitioning != Partitioning::Hash || slot(&one) == slot(&two) {
                prop_assert_eq!(one.cmp(&two), layout.encode(&one).cmp(&layout.encode(&two)));
            }
        }

        #[test]
        fn encoding_keeps_the_order_of_keys_with_the_same_tag(tag in "[^{}]{1,6}", one in keys(), two in keys()) {
            let with_tag = |rest: &[u8]| [format!("{{{tag}}}").as_bytes(), rest].concat();
            let (one, two) = (with_tag(&one), with_tag(&two));
            prop_assert_eq!(one.cmp(&two), hash().encode(&one).cmp(&hash().encode(&two)));
        }

        #[test]
        fn every_key_belongs_to_exactly_one_initial_shard_range(layout in layouts(), mut cuts in vec(keys(), 0..5), key in keys(), shards in 1u32..100) {
            cuts.retain(|cut| !cut.is_empty());
            cuts.sort_by_key(|cut| layout.encode(layout.atom(cut)));
            cuts.dedup_by_key(|cut| layout.atom(cut).to_vec());
            let hashed = layout.partitioning == Partitioning::Hash;
            let cuts: Vec<Bytes> = if hashed { Vec::new() } else { cuts.into_iter().map(Bytes::from).collect() };
            let ranges = layout.initial_ranges(if hashed { shards } else { 0 }, &cuts)?;
            let encoded = layout.encode(&key);
            let owners = ranges.iter().filter(|(start, end)| *start <= encoded && encoded < *end).count();
            prop_assert_eq!(owners, 1);
            // The atom itself is a key too, and lies in the same range as all keys that share it.
            let atom = layout.encode(layout.atom(&key));
            for (start, end) in &ranges {
                prop_assert_eq!(*start <= encoded && encoded < *end, *start <= atom && atom < *end);
            }
        }

        #[test]
        fn all_versions_of_a_key_lie_on_the_same_side_of_every_range_bound(layout in layouts(), cut in keys(), key in keys(), at: u64) {
            let encoded = layout.encode(&key);
            let version = super::super::version::key(&encoded, crate::types::Timestamp(at));
            let (prefix_start, prefix_end) = layout.prefix_range(&cut);
            for bound in [layout.encode(&cut), layout.slot_start(slot(&cut)), prefix_start, prefix_end] {
                prop_assert_eq!(encoded < bound, version < bound);
            }
        }
    }
}
