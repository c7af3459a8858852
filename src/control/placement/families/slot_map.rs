//! Divides the slots among the homes of a family.
//!
//! Hashing spreads rows and calls evenly over the slots, so the homes get equal numbers of them. When homes come or go,
//! only the slots that make the difference change their home.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use trivet_base::types::Slot;

/// The number of slots of a hash table.
pub const SLOTS: u32 = 1 << u16::BITS;
/// A home may lack its share divided by this number, and exceed it by twice as much. That saves cuts.
const TOLERANCE_DIVISOR: u32 = 32;

/// A range of slots. It ends at [`SLOTS`] at the latest.
pub type Slots = Range<u32>;

/// The slot with this number, which must be below [`SLOTS`].
pub fn slot_at(number: u32) -> Slot {
    Slot(u16::try_from(number).expect("only the end of a range is no slot"))
}

/// The first slot of each range, with the position of its home. Adjacent ranges have different homes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SlotMap(BTreeMap<u32, usize>);

impl SlotMap {
    /// A map of ranges that begin at these slots.
    pub fn new(mut starts: BTreeMap<u32, usize>) -> SlotMap {
        assert!(starts.contains_key(&0), "every slot has a home");
        let mut before = None;
        starts.retain(|_, home| before.replace(*home) != Some(*home));
        SlotMap(starts)
    }

    /// The home of a slot.
    pub fn home_at(&self, slot: u32) -> usize {
        *self.0.range(..=slot).next_back().expect("a range begins at slot 0").1
    }

    /// The middle one of the places where the home changes inside these slots. Both parts can then be cut at once.
    pub fn cut_within(&self, slots: &Slots) -> Option<u32> {
        let mut inner = self.0.range(slots.start + 1..slots.end).map(|(&start, _)| start);
        inner.nth(inner.clone().count() / 2)
    }

    fn ranges(&self) -> impl Iterator<Item = (Slots, usize)> {
        let ends = self.0.keys().skip(1).copied().chain([SLOTS]);
        self.0.iter().zip(ends).map(|((&start, &home), end)| (start..end, home))
    }

    /// Exchanges the positions of two homes.
    pub fn swap(&mut self, one: usize, other: usize) {
        for home in self.0.values_mut().filter(|home| [one, other].contains(home)) {
            *home = one + other - *home;
        }
    }

    /// Gives the first `width` homes equal shares, and the others none. Prefers existing `cuts`, and hands slots over
    /// between homes of great `closeness`.
    pub fn even_out(&mut self, width: usize, cuts: &BTreeSet<u32>, closeness: impl Fn(usize, usize) -> usize) {
        let share = SLOTS.div_ceil(width as u32);
        let tolerance = share / TOLERANCE_DIVISOR;

        // The loop ends, because each turn lowers the sum of the differences from the shares.
        loop {
            let mut counts: BTreeMap<usize, u32> = (0..width).map(|home| (home, 0)).collect();
            self.ranges().for_each(|(slots, home)| *counts.entry(home).or_default() += slots.end - slots.start);

            let surplus = |home: usize| if home < width { counts[&home].saturating_sub(share) } else { counts[&home] };
            let must_give = |home: usize| home >= width || surplus(home) > 2 * tolerance;
            let taker = (0..width).min_by_key(|home| counts[home]).expect("a family has a home");
            let deficit = share - counts[&taker];
            let givers = counts.keys().copied().filter(|&home| surplus(home) > 0);
            let giver = givers.max_by_key(|&home| (must_give(home), closeness(home, taker), surplus(home)));
            let Some(giver) = giver.filter(|&giver| must_give(giver) || deficit > tolerance) else { return };

            // Giving the shortest range keeps the number of ranges low.
            let ranges = self.ranges().filter(|(_, home)| *home == giver).map(|(slots, _)| slots);
            let range = ranges.min_by_key(Slots::len).expect("a home with a surplus has slots");
            let amount = deficit.min(surplus(giver)).min(range.end - range.start);
            assert!(amount > 0, "a surplus of one home is a deficit of another");

            let exact = range.end - amount;
            let is_near = |cut: &u32| cut.abs_diff(exact) <= tolerance.min(amount / 4);
            let existing = cuts.range(range.clone()).copied().filter(is_near).min_by_key(|cut| cut.abs_diff(exact));
            self.0.insert(Some(range.start).filter(is_near).or(existing).unwrap_or(exact), taker);
            *self = SlotMap::new(std::mem::take(&mut self.0));
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::collection::{btree_set, vec};
    use proptest::prelude::*;

    use super::*;

    fn home_of_each_slot(map: &SlotMap) -> Vec<usize> {
        map.ranges().flat_map(|(slots, home)| slots.map(move |_| home)).collect()
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 12, failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn homes_get_equal_shares_and_few_more_slots_move_than_necessary(
            widths in vec(1usize..40, 1..5),
            cuts in btree_set(1..SLOTS, 0..200),
        ) {
            let mut map = SlotMap::new([(0, 0)].into());
            let mut former = 1;
            for width in widths {
                let before = home_of_each_slot(&map);
                map.even_out(width, &cuts, |_, _| 0);
                let after = home_of_each_slot(&map);

                let mut counts = vec![0usize; width];
                after.iter().for_each(|&home| counts[home] += 1);
                let share = after.len() / width;
                prop_assert!(counts.iter().all(|count| count.abs_diff(share) <= share / 15), "{counts:?}");

                let moved = before.iter().zip(&after).filter(|(one, other)| one != other).count();
                let necessary = after.len() * width.abs_diff(former) / width.max(former);
                prop_assert!(moved <= necessary + after.len() / 15, "{moved} instead of {necessary}");
                former = width;

                let even = map.clone();
                map.even_out(width, &cuts, |_, _| 0);
                prop_assert_eq!(&map, &even);
            }
        }
    }
}
