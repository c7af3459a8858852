//! Ranges of encoded keys, and ranges of the slots of hash tables.

use bytes::Bytes;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::Layout;
use crate::types::{ShardDescriptor, Slot};

/// The encoded keys from `start` on and before `end`.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct KeyRange {
    /// The first key of the range.
    pub start: Bytes,
    /// The first key after the range.
    pub end: Bytes,
}

impl KeyRange {
    /// The range `[start, end)`.
    pub fn new(start: impl Into<Bytes>, end: impl Into<Bytes>) -> KeyRange {
        KeyRange { start: start.into(), end: end.into() }
    }

    /// The range that the catalog gives a shard.
    pub fn of_shard(shard: &ShardDescriptor) -> KeyRange {
        KeyRange::new(shard.start.clone(), shard.end.clone())
    }

    /// Whether an encoded key lies in the range.
    pub fn contains(&self, key: &[u8]) -> bool {
        self.start <= key && key < self.end
    }

    /// The keys that both ranges have. `None` if there are none.
    pub fn intersection(&self, other: &KeyRange) -> Option<KeyRange> {
        let start = (&self.start).max(&other.start);
        let end = (&self.end).min(&other.end);
        (start < end).then(|| KeyRange::new(start.clone(), end.clone()))
    }

    /// The start and the end, as commands name a range.
    pub fn bounds(&self) -> (Bytes, Bytes) {
        (self.start.clone(), self.end.clone())
    }
}

impl From<(Bytes, Bytes)> for KeyRange {
    fn from((start, end): (Bytes, Bytes)) -> KeyRange {
        KeyRange { start, end }
    }
}

// Nodes of all releases exchange a range as two lists of bytes.
impl Serialize for KeyRange {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (&self.start[..], &self.end[..]).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for KeyRange {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<KeyRange, D::Error> {
        <(Vec<u8>, Vec<u8>)>::deserialize(deserializer).map(|(start, end)| KeyRange::new(start, end))
    }
}

/// The slots from a first to a last one. It names the same tags in every hash table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(from = "u32", into = "u32")]
pub struct SlotRange {
    first: u16,
    last: u16,
}

impl SlotRange {
    /// All slots.
    pub const ALL: SlotRange = SlotRange { first: 0, last: u16::MAX };

    /// One slot.
    pub fn single(slot: Slot) -> SlotRange {
        SlotRange { first: slot.0, last: slot.0 }
    }

    /// The slot of an encoded key of a hash table. The table's own start lies in slot 0.
    pub fn slot_of(encoded: &[u8]) -> Slot {
        Slot(encoded.get(4..6).map_or(0, |two| u16::from_be_bytes([two[0], two[1]])))
    }

    /// The slots in which a hash table has the encoded keys `[start, end)`.
    pub fn of_keys(start: &[u8], end: &[u8]) -> SlotRange {
        let first = SlotRange::slot_of(start).0;
        let last = match end.len() {
            // The table's own end has no slot.
            ..6 => u16::MAX,
            6 => SlotRange::slot_of(end).0.saturating_sub(1),
            _ => SlotRange::slot_of(end).0,
        };
        SlotRange { first, last: last.max(first) }
    }

    /// The slots of a shard of a hash table.
    pub fn of_shard(shard: &ShardDescriptor) -> SlotRange {
        SlotRange::of_keys(&shard.start, &shard.end)
    }

    /// The encoded keys of a hash table in these slots, with the bounds that its shards would have.
    pub fn keys(self, layout: &Layout) -> KeyRange {
        let start = if self.first == 0 { layout.table_range().0 } else { layout.slot_start(Slot(self.first)) };
        let end = self.last.checked_add(1).map_or_else(|| layout.table_range().1, |next| layout.slot_start(Slot(next)));
        KeyRange { start, end }
    }

    /// The slot, if the range has only one.
    pub fn only(self) -> Option<Slot> {
        (self.first == self.last).then_some(Slot(self.first))
    }

    /// Whether a slot lies in the range.
    pub fn contains(self, slot: Slot) -> bool {
        (self.first..=self.last).contains(&slot.0)
    }

    /// Whether all slots of `other` lie in the range.
    pub fn covers(self, other: SlotRange) -> bool {
        self.first <= other.first && other.last <= self.last
    }

    /// The slots that both ranges have. `None` if there are none.
    pub fn intersection(self, other: SlotRange) -> Option<SlotRange> {
        let common = SlotRange { first: self.first.max(other.first), last: self.last.min(other.last) };
        (common.first <= common.last).then_some(common)
    }

    /// The slots that `other` lacks, in up to two ranges.
    pub fn without(self, other: SlotRange) -> impl Iterator<Item = SlotRange> {
        let before = other.first.checked_sub(1).map(|last| SlotRange { first: 0, last });
        let after = other.last.checked_add(1).map(|first| SlotRange { first, last: u16::MAX });
        before.into_iter().chain(after).filter_map(move |outside| self.intersection(outside))
    }

    /// Whether each slot lies in one of these ranges.
    pub fn is_covered_by(self, ranges: impl IntoIterator<Item = SlotRange>) -> bool {
        let subtract = |left: Vec<SlotRange>, range| left.into_iter().flat_map(|part| part.without(range)).collect();
        ranges.into_iter().fold(vec![self], subtract).is_empty()
    }
}

/// The stored form has the first slot in the upper half, and the last one in the lower half.
impl From<SlotRange> for u32 {
    fn from(range: SlotRange) -> u32 {
        u32::from(range.first) << 16 | u32::from(range.last)
    }
}

impl From<u32> for SlotRange {
    fn from(stored: u32) -> SlotRange {
        let first = (stored >> 16) as u16;
        SlotRange { first, last: first.max(stored as u16) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::{Partitioning, TableId};

    #[test]
    fn the_slots_of_a_shard_give_its_keys_again() {
        let layout = Layout { table: TableId(255), partitioning: Partitioning::Hash };
        for shards in [1, 3, 256] {
            let ranges = layout.initial_ranges(shards, &[]).unwrap();
            let slots: Vec<_> = ranges.iter().map(|(start, end)| SlotRange::of_keys(start, end)).collect();

            assert_eq!(Vec::from_iter(slots.iter().map(|slots| slots.keys(&layout).bounds())), ranges);
            assert!(SlotRange::ALL.is_covered_by(slots.iter().copied()));
            assert!(!SlotRange::ALL.is_covered_by(slots.iter().copied().skip(1)));
        }

        for (start, end) in [layout.prefix_range(b"{ana}"), layout.tag_range(b"ana")] {
            assert_eq!(SlotRange::of_keys(&start, &end).only(), Some(crate::keyspace::slot(b"ana")));
        }
    }

    #[test]
    fn ranges_of_slots_behave_like_sets() {
        const EDGES: [u16; 6] = [0, 1, 2, 3, u16::MAX - 1, u16::MAX];
        let ranges = EDGES.into_iter().flat_map(|first| EDGES.map(|last| SlotRange { first, last: last.max(first) }));

        for one in ranges.clone() {
            assert_eq!(SlotRange::from(u32::from(one)), one);
            for (other, slot) in ranges.clone().flat_map(|other| EDGES.map(|slot| (other, Slot(slot)))) {
                let is_common = one.intersection(other).is_some_and(|common| common.contains(slot));
                assert_eq!(is_common, one.contains(slot) && other.contains(slot));
                assert_eq!(one.without(other).any(|rest| rest.contains(slot)), one.contains(slot) && !is_common);
            }
        }
    }
}
