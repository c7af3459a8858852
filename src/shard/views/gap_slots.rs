//! Tells most reads of a view that their partition is complete, without a read of the storage.

use trivet_base::types::Slot;

/// The slots in which a shard has ever had a gap (`projection::Gap`), each as one bit that it shares with others.
///
/// A bit is never cleared. So it also holds for reads of the past, and for both halves of a split.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct GapSlots(pub(crate) u64);

impl GapSlots {
    /// Whether the shard has never had a gap.
    pub fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// Whether a partition in this slot can have a gap.
    pub fn contains(self, slot: Slot) -> bool {
        self.0 & GapSlots::of(slot).0 != 0
    }

    pub(crate) fn of(slot: Slot) -> GapSlots {
        GapSlots(1 << (u32::from(slot.0) % u64::BITS))
    }

    pub(crate) fn and(self, other: GapSlots) -> GapSlots {
        GapSlots(self.0 | other.0)
    }
}
