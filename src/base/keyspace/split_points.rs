//! Finds the points at which a shard may be split: between slots, between groups or between keys.

use bytes::Bytes;

use super::Layout;
use crate::types::{Error, Partitioning, Result, Slot};

impl Layout {
    /// The last point at or before a user key where a shard may be split. Slots and groups are never split, so this is
    /// the start of the key's slot or group. If the key has neither, it is the key itself.
    pub fn cut_before(&self, key: &[u8]) -> Bytes {
        match self.partitioning {
            Partitioning::Hash => self.slot_start(super::slot(key)),
            Partitioning::Range { .. } => self.encode(self.atom(key)),
        }
    }

    /// The split point before a slot. `INVALID_REQUEST` if the table has no slots.
    pub fn cut_before_slot(&self, slot: Slot) -> Result<Bytes> {
        match self.partitioning {
            Partitioning::Hash => Ok(self.slot_start(slot)),
            Partitioning::Range { .. } => {
                Err(Error::invalid("a range table has no slots: name the key at which to split it"))
            }
        }
    }

    /// The split point of `[start, end)` nearest to an encoded key inside it. Usually this is the start of the key's
    /// slot or group. If the range has no keys before that start, it is the end of the key's slot. `INVALID_REQUEST` if
    /// neither splits the range, because slots and groups cannot be split.
    pub fn cut_near(&self, start: &[u8], end: &[u8], encoded: &[u8]) -> Result<Bytes> {
        let before = self.cut_before(&self.decode(encoded)?);
        let behind = match (&self.partitioning, slot_of(encoded)) {
            (Partitioning::Hash, Some(slot)) => slot.checked_add(1).map(|next| self.slot_start(Slot(next))),
            _ => None,
        };

        if let Some(cut) =
            [Some(before), behind].into_iter().flatten().find(|at| self.check_cut(start, end, at).is_ok())
        {
            return Ok(cut);
        }
        Err(Error::invalid("most of the shard is one slot or one group of keys, which cannot be split"))
    }

    /// Checks that `[start, end)` can be split at `at`. Refuses if one side would have no keys, or if the split would
    /// separate keys that belong together.
    pub fn check_cut(&self, start: &[u8], end: &[u8], at: &[u8]) -> Result<()> {
        // No keys lie before slot 0, although the table's range begins before it.
        let before_all = self.partitioning == Partitioning::Hash && slot_of(at) == Some(0);
        if at <= start || at >= end || before_all {
            return Err(Error::invalid(format!(
                "the shard owns {}: choose a split point inside this range, not at its edge",
                self.describe(start, end)
            )));
        }

        let fits = match self.partitioning {
            Partitioning::Hash => slot_of(at).is_some_and(|slot| self.slot_start(Slot(slot)) == at),
            Partitioning::Range { .. } => self.decode(at).is_ok_and(|key| self.atom(&key) == &key[..]),
        };
        if fits {
            Ok(())
        } else {
            Err(Error::invalid(
                "the split point is inside a slot, a group or a key: choose a split point between two of them",
            ))
        }
    }
}

/// The slot in an encoded key of a hash table.
fn slot_of(encoded: &[u8]) -> Option<u16> {
    encoded.get(4..6).map(|two| u16::from_be_bytes([two[0], two[1]]))
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;
    use crate::types::{Reason, TableId};

    fn hash() -> Layout {
        Layout { table: TableId(3), partitioning: Partitioning::Hash }
    }

    fn range(delimiter: Option<&str>) -> Layout {
        let group_delimiter = delimiter.map(str::to_owned);
        Layout { table: TableId(3), partitioning: Partitioning::Range { group_delimiter } }
    }

    #[test]
    fn split_points_never_lie_inside_a_slot_or_a_group() {
        let layout = hash();
        let (start, end) = layout.table_range();
        let slot = layout.cut_before_slot(Slot(9)).expect("a hash table");
        assert_eq!(&slot[..], b"\0\0\0\x03\0\x09");
        assert_eq!(layout.check_cut(&start, &end, &slot), Ok(()));
        assert!(layout.check_cut(&start, &end, &layout.encode(b"k")).is_err(), "inside a slot");
        assert_eq!(layout.cut_before(b"{t}x"), layout.cut_before(b"y{t}"));

        let layout = range(Some("/"));
        assert_eq!(layout.cut_before(b"u1/x"), layout.encode(b"u1/"));
        assert!(layout.check_cut(&start, &end, &layout.encode(b"u1/x")).is_err(), "inside a group");
        assert_eq!(layout.check_cut(&start, &end, &layout.encode(b"u1/")), Ok(()));
        assert_eq!(layout.cut_before_slot(Slot(1)).expect_err("no slots").reason, Reason::InvalidRequest);
    }

    #[test]
    fn a_shard_cannot_be_split_at_either_end_of_its_range() {
        for layout in [hash(), range(None)] {
            let (start, end) = layout.table_range();
            for at in [&start, &end, &Bytes::new(), &Bytes::from_static(b"\xFF")] {
                let error = layout.check_cut(&start, &end, at).expect_err("an edge or beyond");
                assert!(error.message.contains("inside"), "{error}");
            }
        }
    }

    #[test]
    fn a_hash_table_cannot_be_split_before_slot_0() {
        let layout = hash();
        let (start, end) = layout.table_range();
        let at = layout.cut_before_slot(Slot(0)).expect("a hash table");
        assert!(start < at);
        assert!(layout.check_cut(&start, &end, &at).is_err());
        assert_eq!(layout.cut_near(&start, &end, &layout.encode(&key_of_slot(0))), layout.cut_before_slot(Slot(1)));
    }

    fn key_of_slot(slot: u16) -> Vec<u8> {
        (0_u32..)
            .map(|number| number.to_string().into_bytes())
            .find(|key| crate::keyspace::slot(key).0 == slot)
            .expect("some")
    }

    #[test]
    fn a_single_slot_or_group_cannot_be_split() {
        let layout = hash();
        let key = layout.encode(b"{t}x");
        let slot = super::slot_of(&key).expect("a slot");
        let start = layout.slot_start(Slot(slot));
        let end = layout.slot_start(Slot(slot + 1));
        assert!(layout.cut_near(&start, &end, &key).is_err());
        // If another slot follows, the split point is between the two slots.
        assert_eq!(layout.cut_near(&start, &layout.slot_start(Slot(slot + 2)), &key), Ok(end));
        let layout = range(Some("/"));
        let start = layout.encode(b"u1/");
        assert!(layout.cut_near(&start, &layout.table_range().1, &layout.encode(b"u1/x")).is_err());
    }

    proptest! {
        #[test]
        fn splits_keep_all_keys_of_a_tag_or_a_group_in_one_shard(
            kind in 0..3, keys in vec(vec(proptest::sample::select(b"ab/{}\0".to_vec()), 1..6), 2..20), pick: usize,
        ) {
            let layout = [hash(), range(None), range(Some("/"))][kind as usize].clone();
            let (start, end) = layout.table_range();
            let near = layout.encode(&keys[pick % keys.len()]);
            if let Ok(at) = layout.cut_near(&start, &end, &near) {
                prop_assert_eq!(layout.check_cut(&start, &end, &at), Ok(()));
                for one in &keys {
                    for two in keys.iter().filter(|two| layout.atom(two) == layout.atom(one)) {
                        prop_assert_eq!(layout.encode(one) < at, layout.encode(two) < at);
                    }
                }
            }
        }
    }
}
