//! Decides when a shard is split automatically, and when two are merged: by their bytes and by their load.
//!
//! Promise: a shard is split for its load only if that helps. The load must have been too high for a while, and there
//! must be a split key that leaves neither side with nearly all of it. There is none if most of the load goes to one
//! key, or to keys that a split never separates (those of one tag or group). Such a shard is not split for its load,
//! and the hot key is reported instead.
//!
//! A [`KeySample`] shows where the load is. It holds a bounded number of requested keys, and every request has the same
//! chance to be in it. With 128 keys, it shows to within a few percentage points how much of the load is on each side
//! of a split key.
//!
//! Splits and merges do not undo each other: two adjacent shards are merged only when both together have long been
//! below a quarter of the limits for splitting.
//!
//! Out of scope: collecting and storing the observations (the caller does that), where a shard is split for its bytes
//! (its leader finds the middle), and whether a split or merge is possible now.

use std::time::Duration;

use bytes::Bytes;
use trivet_base::keyspace::Layout;

use super::balance::{WORTH_SPLITTING, Work};
pub use trivet_node::Sizes;
pub use trivet_shard::{KeySample, SAMPLE_MAX};

/// A sample of fewer requests is too small to decide on a split.
pub const SAMPLE_MIN: u64 = 32;

/// A split does not help if one side keeps more than this percentage of the load.
pub const SIDE_PERCENT_MAX: u64 = 80;

/// Divisor of the limits for splitting. Two shards are merged only if both together are below the result.
const MERGE_PART: u64 = 4;

/// How long a shard has had too much load, as a number of observations. Each shard has one counter.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HotFor(u32);

impl HotFor {
    /// Adds one observation: the requests per second, and the leader's work for them. The counter restarts if the load
    /// falls below three quarters of the limit and the work is not too much. So load that varies around the limit does
    /// not restart it.
    pub fn observe(&mut self, load: u64, work: Work, sizes: &Sizes) {
        if sizes.are_exceeded(load, work) {
            self.0 = self.0.saturating_add(1);
        } else if load < sizes.split_load / 4 * 3 {
            self.0 = 0;
        }
    }

    /// Whether the shard has had too much load for long enough to be split.
    pub fn is_due(&self, sizes: &Sizes) -> bool {
        self.0 >= sizes.split_observations
    }

    /// Restarts the counter, after a split.
    pub fn reset(&mut self) {
        self.0 = 0;
    }
}

/// A shard as observed by its leader.
#[derive(Clone, Copy, Debug)]
pub struct Observed<'a> {
    /// First encoded key of the shard.
    pub start: &'a [u8],
    /// First encoded key after the shard's range.
    pub end: &'a [u8],
    /// Bytes that the shard holds.
    pub bytes: u64,
    /// How long the shard has had too much load.
    pub hot_for: HotFor,
    /// Keys requested since the last observation, in order, each with its count.
    pub sample: &'a [(Bytes, u64)],
}

/// Whether and why a shard should be split.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Split {
    /// The shard should not be split.
    Keep,
    /// The shard is too large: split it into two halves of about equal size.
    ForBytes,
    /// The shard has too much load: split it at this key.
    ForLoad {
        /// The first encoded key of the right part.
        at: Bytes,
        /// The percentage of the shard's load that the left part keeps.
        left_percent: u64,
    },
    /// The shard has too much load, but no split would help, because most of the load goes to one key, or to the tag or
    /// group of that key.
    OneHotKey {
        /// The encoded key with the most requests.
        key: Bytes,
        /// The percentage of the shard's load that goes to the key together with its tag or group.
        percent: u64,
    },
}

/// Decides whether a shard should be split.
pub fn split_wanted(shard: &Observed<'_>, layout: &Layout, sizes: &Sizes) -> Split {
    if shard.bytes > sizes.split_bytes {
        return Split::ForBytes;
    }

    let total: u64 = shard.sample.iter().map(|(_, count)| count).sum();
    if !shard.hot_for.is_due(sizes) || total < SAMPLE_MIN {
        return Split::Keep;
    }
    if let Some((at, left_percent)) = even_split_key(shard.start, shard.end, shard.sample, layout) {
        return Split::ForLoad { at, left_percent };
    }

    // If there is no split key near the middle, one atom gets most of the load. An atom is what a split never divides:
    // a slot, a group or a single key.
    match hottest(shard.sample, layout) {
        Some((key, count)) => Split::OneHotKey { key, percent: count * 100 / total },
        None => Split::Keep,
    }
}

/// The split key that divides the sampled requests of a range most evenly, and the percentage of them on its left side.
/// `None` if every split key leaves more than [`SIDE_PERCENT_MAX`] on one side.
pub(crate) fn even_split_key(
    start: &[u8],
    end: &[u8],
    sample: &[(Bytes, u64)],
    layout: &Layout,
) -> Option<(Bytes, u64)> {
    let total: u64 = sample.iter().map(|(_, count)| count).sum();
    let mut best: Option<(Bytes, u64)> = None;
    let mut left = 0u64;
    let mut before: Option<Bytes> = None;
    for (encoded, count) in sample {
        // A shard can be split only between atoms (slots, groups or single keys). So only the first sampled key of each
        // atom gives a new split key, just before the atom.
        if let Ok(cut) = atom_start(layout, encoded)
            && before.as_ref() != Some(&cut)
        {
            before = Some(cut.clone());
            let nearer =
                best.as_ref().is_none_or(|(_, best)| left.abs_diff(total - left) < best.abs_diff(total - best));
            if left > 0 && nearer && layout.check_cut(start, end, &cut).is_ok() {
                best = Some((cut, left));
            }
        }
        left += count;
    }

    let (at, left) = best?;
    (left.max(total - left) * 100 / total <= SIDE_PERCENT_MAX).then_some((at, left * 100 / total))
}

/// The slot, group or single key that gets the most requests: its most requested key, and its number of requests.
fn hottest(sample: &[(Bytes, u64)], layout: &Layout) -> Option<(Bytes, u64)> {
    let same = |one: &(Bytes, u64), two: &(Bytes, u64)| {
        let starts = (atom_start(layout, &one.0), atom_start(layout, &two.0));
        matches!(starts, (Ok(one), Ok(two)) if one == two)
    };
    let atom = sample.chunk_by(same).max_by_key(|atom| atom.iter().map(|(_, count)| count).sum::<u64>())?;
    let (key, _) = atom.iter().max_by_key(|(_, count)| count)?;
    Some((key.clone(), atom.iter().map(|(_, count)| count).sum()))
}

/// The beginning of the atom that an encoded key belongs to: the slot, group or single key that a split never divides.
fn atom_start(layout: &Layout, encoded: &[u8]) -> trivet_base::types::Result<Bytes> {
    Ok(layout.cut_before(&layout.decode(encoded)?))
}

/// Two adjacent shards of one table.
#[derive(Clone, Copy, Debug)]
pub struct Neighbours {
    /// Bytes of both shards together.
    pub bytes: u64,
    /// Requests per second of both shards together.
    pub load: u64,
    /// The processor work that both shards cause on their leaders' nodes: the sum of their [`Work::weight`].
    pub weight: u64,
    /// How long [`are_small`](Neighbours::are_small) has been true without a break, but at most the age of the younger
    /// shard.
    pub small_for: Duration,
    /// Whether an automatic split created the right shard. Only then may the two be merged: a split that an operator
    /// requested is kept.
    pub unasked: bool,
}

impl Neighbours {
    /// Whether both shards together are far below the limits for splitting, by bytes and by load.
    pub fn are_small(&self, sizes: &Sizes) -> bool {
        let little_work = !sizes.split_for_work || self.weight < WORTH_SPLITTING / MERGE_PART;
        self.bytes < sizes.split_bytes / MERGE_PART && self.load < sizes.split_load / MERGE_PART && little_work
    }
}

/// Decides whether two adjacent shards should be merged.
pub fn merge_wanted(pair: &Neighbours, sizes: &Sizes) -> bool {
    pair.unasked && pair.small_for >= sizes.merge_after && pair.are_small(sizes)
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;
    use trivet_base::types::{Partitioning, TableDescriptor, TableId, TableState};

    use super::*;

    fn layout(partitioning: Partitioning) -> Layout {
        Layout::of(&TableDescriptor {
            id: TableId(7),
            name: "t".to_owned(),
            partitioning,
            replication: 3,
            desired_replication: None,
            read_replicas: 0,
            read_replica_zone: None,
            history_ms: 0,
            default_ttl_ms: None,
            state: TableState::Ready,
            view: None,
            set: None,
        })
    }

    fn range(delimiter: Option<&str>) -> Layout {
        layout(Partitioning::Range { group_delimiter: delimiter.map(str::to_owned) })
    }

    fn sample(layout: &Layout, keys: &[(&str, u64)]) -> Vec<(Bytes, u64)> {
        let mut sample: Vec<(Bytes, u64)> =
            keys.iter().map(|&(key, count)| (layout.encode(key.as_bytes()), count)).collect();
        sample.sort();
        sample
    }

    fn hot(sizes: &Sizes) -> HotFor {
        let mut hot = HotFor::default();
        for _ in 0..sizes.split_observations {
            hot.observe(sizes.split_load + 1, Work::default(), sizes);
        }
        hot
    }

    /// The decision for a shard that owns the whole table and has had too much load for long.
    fn decide(layout: &Layout, keys: &[(&str, u64)]) -> Split {
        let sizes = Sizes::default();
        let (start, end) = layout.table_range();
        let sample = sample(layout, keys);
        let shard = Observed { start: &start, end: &end, bytes: 0, hot_for: hot(&sizes), sample: &sample };
        split_wanted(&shard, layout, &sizes)
    }

    #[test]
    fn a_hot_shard_is_split_near_the_middle_of_its_load_unless_one_key_dominates() {
        let layout = range(None);
        let split = decide(&layout, &[("a", 10), ("b", 30), ("c", 20), ("d", 40)]);
        assert_eq!(split, Split::ForLoad { at: layout.encode(b"c"), left_percent: 40 });
        // So much of the load goes to one key, at the edge or between others, that no split would help.
        for keys in
            [[("a", 90), ("b", 5), ("c", 5)], [("a", 5), ("b", 90), ("c", 5)], [("a", 15), ("b", 70), ("c", 15)]]
        {
            let (key, percent) = keys.into_iter().max_by_key(|&(_, count)| count).expect("three keys");
            let expected = Split::OneHotKey { key: layout.encode(key.as_bytes()), percent };
            assert_eq!(decide(&layout, &keys), expected);
        }
        // The other keys have enough load to make a split useful.
        let split = decide(&layout, &[("a", 30), ("b", 70)]);
        assert_eq!(split, Split::ForLoad { at: layout.encode(b"b"), left_percent: 30 });
    }

    #[test]
    fn a_split_never_separates_keys_with_the_same_tag_or_group() {
        let keys = [("a/1", 25), ("a/2", 25), ("a/3", 26), ("b/1", 12), ("c/1", 12)];
        assert_eq!(decide(&range(None), &keys), Split::ForLoad { at: range(None).encode(b"a/3"), left_percent: 50 });
        let groups = range(Some("/"));
        assert_eq!(decide(&groups, &keys), Split::ForLoad { at: groups.encode(b"b/"), left_percent: 76 });
        let more = [("a/1", 30), ("a/2", 31), ("a/3", 30), ("b/1", 9)];
        assert_eq!(decide(&groups, &more), Split::OneHotKey { key: groups.encode(b"a/2"), percent: 91 });
        let hash = layout(Partitioning::Hash);
        let tagged = [("{u1}x", 40), ("{u1}y", 50), ("{u2}z", 10)];
        assert_eq!(decide(&hash, &tagged), Split::OneHotKey { key: hash.encode(b"{u1}y"), percent: 90 });
        let Split::ForLoad { at, left_percent } = decide(&hash, &[("{u1}x", 40), ("{u2}y", 60)]) else {
            panic!("two slots can be divided")
        };
        let (start, end) = hash.table_range();
        hash.check_cut(&start, &end, &at).expect("a cut between slots");
        assert!(left_percent == 40 || left_percent == 60);
    }

    #[test]
    fn a_split_for_load_requires_sustained_load_but_a_split_for_size_is_immediate() {
        let sizes = Sizes::default();
        let layout = range(None);
        let (start, end) = layout.table_range();
        let sample = sample(&layout, &[("a", 50), ("b", 50)]);
        let decide = |bytes, hot_for, sample| {
            split_wanted(&Observed { start: &start, end: &end, bytes, hot_for, sample }, &layout, &sizes)
        };
        let mut hot_for = HotFor::default();
        for _ in 1..sizes.split_observations {
            hot_for.observe(sizes.split_load + 1, Work::default(), &sizes);
            assert_eq!(decide(sizes.split_bytes, hot_for, &sample), Split::Keep);
        }
        // A small dip delays the split but does not restart the counter.
        hot_for.observe(sizes.split_load - 1, Work::default(), &sizes);
        assert_eq!(decide(0, hot_for, &sample), Split::Keep);
        let mut cooled = hot_for;
        hot_for.observe(sizes.split_load + 1, Work::default(), &sizes);
        assert!(matches!(decide(0, hot_for, &sample), Split::ForLoad { .. }));
        assert_eq!(decide(0, hot_for, &sample[..0]), Split::Keep, "without a sample there is no cut");
        cooled.observe(sizes.split_load / 2, Work::default(), &sizes);
        cooled.observe(sizes.split_load + 1, Work::default(), &sizes);
        assert_eq!(decide(0, cooled, &sample), Split::Keep);
        assert_eq!(decide(sizes.split_bytes + 1, HotFor::default(), &[]), Split::ForBytes);
    }

    #[test]
    fn sustained_cpu_load_triggers_a_split_at_any_request_rate_unless_disabled() {
        let work = Work { weight: 1_000, is_too_much: true };
        for split_for_work in [true, false] {
            let sizes = Sizes { split_for_work, ..Sizes::default() };
            let mut hot_for = HotFor::default();
            (0..sizes.split_observations).for_each(|_| hot_for.observe(100, work, &sizes));
            assert_eq!(hot_for.is_due(&sizes), split_for_work);
            hot_for.observe(100, Work::default(), &sizes);
            assert!(!hot_for.is_due(&sizes), "one ordinary observation restarts the counter");
        }
    }

    #[test]
    fn adjacent_shards_are_merged_when_they_have_long_been_small_and_cold() {
        let sizes = Sizes::default();
        let pair = Neighbours {
            bytes: sizes.split_bytes / 4 - 1,
            load: sizes.split_load / 4 - 1,
            weight: 249,
            small_for: sizes.merge_after,
            unasked: true,
        };
        assert!(merge_wanted(&pair, &sizes));
        assert!(!merge_wanted(&Neighbours { bytes: pair.bytes + 1, ..pair }, &sizes));
        assert!(!merge_wanted(&Neighbours { load: pair.load + 1, ..pair }, &sizes));
        assert!(!merge_wanted(&Neighbours { weight: pair.weight + 1, ..pair }, &sizes));
        assert!(!merge_wanted(&Neighbours { small_for: pair.small_for / 2, ..pair }, &sizes));
        assert!(!merge_wanted(&Neighbours { unasked: false, ..pair }, &sizes));
    }

    proptest! {
        #[test]
        fn a_split_for_load_divides_the_load_as_evenly_as_possible(
            keys in vec(("[a-d]{0,2}/?[a-c]{0,2}", 1u64..200), 1..40), kind in 0usize..3,
        ) {
            let layout = match kind {
                0 => layout(Partitioning::Hash),
                1 => range(None),
                _ => range(Some("/")),
            };
            let keys: std::collections::BTreeMap<String, u64> = keys.into_iter().collect();
            let keys: Vec<(&str, u64)> = keys.iter().map(|(key, &count)| (key.as_str(), count)).collect();
            let total: u64 = keys.iter().map(|(_, count)| count).sum();
            let (start, end) = layout.table_range();
            let sample = sample(&layout, &keys);
            let left_of = |at: &[u8]| -> u64 {
                sample.iter().filter(|(key, _)| &key[..] < at).map(|(_, count)| count).sum()
            };
            let larger = |at: &[u8]| left_of(at).max(total - left_of(at));
            let cuts = || keys.iter().map(|(key, _)| layout.cut_before(key.as_bytes()));
            let allowed = |cut: &Bytes| layout.check_cut(&start, &end, cut).is_ok();
            match decide(&layout, &keys) {
                Split::ForLoad { at, left_percent } => {
                    prop_assert!(allowed(&at));
                    prop_assert_eq!(left_percent, left_of(&at) * 100 / total);
                    prop_assert!(larger(&at) * 100 / total <= SIDE_PERCENT_MAX);
                    prop_assert!(cuts().filter(allowed).all(|cut| larger(&cut) >= larger(&at)));
                }
                Split::OneHotKey { key, percent } => {
                    prop_assert!(percent > 60, "{percent} percent of the load would not prevent a split");
                    prop_assert!(sample.iter().any(|(known, _)| *known == key));
                    prop_assert!(cuts().filter(allowed).all(|cut| larger(&cut) * 100 / total > SIDE_PERCENT_MAX));
                }
                Split::Keep => prop_assert!(total < SAMPLE_MIN),
                Split::ForBytes => prop_assert!(false, "it holds no bytes"),
            }
        }
    }
}
