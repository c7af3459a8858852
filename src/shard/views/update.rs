//! Applies a view update: moves the watermark, and writes the rows that the effects change.
//!
//! A group needs its totals, and a member for each minimum and maximum. Every seek in the storage costs as much as many
//! steps, and most groups are small. So one scan reads all hidden rows of a group. Only those of a large group are read
//! one by one. Both ways give the same rows, so the effect of a log entry does not depend on the way.
//!
//! The group cache (`groups`) answers most of these reads. If it lacks only a member, one seek finds that member.

use std::cell::{Cell, Ref, RefCell};
use std::collections::BTreeMap;

use bytes::Bytes;
use trivet_base::keyspace::{Layout, Watermarks, prefix_end, slot};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{Error, Reason, Result, ScanBounds, Timestamp};
use trivet_projection::{self as projection, Effect, Members, RowChange};
use trivet_storage as storage;
use trivet_storage::mvcc::ScanLimits;
use trivet_storage::prefetch::PlannedRead;

use super::{GapSlots, Groups, ViewCommandResult, ViewUpdate, layout, outcome, version};
use crate::applying::scratch::Scratch;
use crate::faults;
use crate::state::State;

/// Limits on the hidden rows of a group that are read together. For a larger group, this scan is wasted.
const HIDDEN_MAX: ScanLimits = ScanLimits { rows_max: 24, bytes_max: 64 << 10, count_only: false };

impl ViewUpdate {
    pub(super) fn decide(
        &self,
        timestamp: Timestamp,
        state: &mut State,
        groups: &Groups,
        scratch: &mut Scratch<'_>,
    ) -> ViewCommandResult {
        let Some(moved) = self.advance(&state.watermarks) else {
            return Ok((outcome(false, timestamp), Vec::new()));
        };
        let effects: Result<Vec<Effect>> = self.effects.iter().cloned().map(Effect::decode).collect();
        let effects = match effects {
            Ok(effects) => effects,
            Err(error) => return Ok((Err(error), Vec::new())),
        };

        // The watermarks move only together with the rows.
        let (verdict, versions) = write_effects(&effects, &self.view, timestamp, state, groups, scratch)?;
        if verdict.is_ok() {
            state.watermarks = moved;
        }
        Ok((verdict, versions))
    }

    /// The watermarks after the update. `None` if the view is not at the position that the update expects.
    fn advance(&self, watermarks: &Watermarks) -> Option<Watermarks> {
        let view = &self.view;
        let source = &self.source;
        if source.0 >= source.1 {
            return None;
        }

        let mut moved = watermarks.clone();
        let mut advance = |from| moved.advance((&view.0, &view.1), (&source.0, &source.1), from, &self.to);
        let mut taken = advance(&self.from);
        if planted::is(Bug::IntakeTwice) {
            taken |= advance(&self.to);
        }
        if planted::is(Bug::WatermarkFallsBack) && !taken {
            faults::advance_from_anywhere(self, watermarks, &mut moved);
            taken = true;
        }
        taken.then_some(moved)
    }
}

/// Computes the versions that effects write in a range of the view.
pub(crate) fn write_effects(
    effects: &[Effect],
    view: &(Bytes, Bytes),
    timestamp: Timestamp,
    state: &mut State,
    groups: &Groups,
    scratch: &mut Scratch<'_>,
) -> ViewCommandResult {
    let rows = StoredViewRows::new(state, scratch, effects);
    let cached = groups.over(&rows);
    let changed = projection::apply(effects, &cached);
    if let Some(error) = rows.failed.take() {
        return Err(error);
    }
    let changed = match changed {
        Ok(changed) => changed,
        Err(error) => return Ok((Err(error), Vec::new())),
    };

    let mut versions = Vec::with_capacity(changed.len());
    for (key, value) in &changed {
        let key = rows.layout.encode_transient(key);
        if key < view.0 || view.1 <= key {
            let text = "an effect of a view update is outside of the update's range";
            return Ok((Err(Error::new(Reason::InvalidRequest, text)), Vec::new()));
        }
        versions.push((key, version(timestamp, value.clone())));
    }

    // The cache learns the new rows last, when nothing can refuse the update any more.
    cached.commit(&changed);
    state.gap_slots = state.gap_slots.and(rows.gap_slots.get());
    Ok((outcome(true, timestamp), versions))
}

/// The first read that an effect needs if the group cache lacks its group. A small group needs no other.
pub(crate) fn first_read(layout: &Layout, effect: &Effect) -> Option<PlannedRead> {
    if effect.reads_members() {
        let totals = effect.totals_key();
        let (start, end) = prefix_range(layout, projection::hidden_prefix(&totals)?).ok()?;
        return Some(PlannedRead::Page(start, end, HIDDEN_MAX));
    }

    let has_totals = matches!(effect.change, RowChange::Group { .. });
    has_totals.then(|| PlannedRead::Version(layout.encode(&effect.totals_key()), Timestamp::MAX))
}

/// The range of the encoded keys of the rows whose keys begin with `prefix`.
fn prefix_range(layout: &Layout, prefix: &[u8]) -> Result<(Bytes, Bytes)> {
    let plan = layout.scan_range(&ScanBounds::Prefix(Bytes::copy_from_slice(prefix)))?;
    let [(start, end)] = plan.ranges.as_slice() else {
        return Err(Error::internal("the rows of a group are not in one range"));
    };
    Ok((start.clone(), end.clone()))
}

/// The view's rows as the update sees them: the stored rows, with the changes of earlier commands in the same batch.
struct StoredViewRows<'a, 'b> {
    layout: Layout,
    horizon: Timestamp,
    scratch: RefCell<&'a mut Scratch<'b>>,
    failed: RefCell<Option<storage::Error>>,
    /// Whether to read the hidden rows of a group together. The totals alone cost less with a lookup of their key.
    together: bool,
    /// Whether the update merges documents. These have no totals, so the search for a member starts the scan.
    merges: bool,
    hidden: RefCell<HiddenRows>,
    /// The slots in which the update leaves a gap.
    gap_slots: Cell<GapSlots>,
}

/// The hidden rows of the group that was read last.
#[derive(Default)]
struct HiddenRows {
    prefix: Vec<u8>,
    /// The values by encoded key; `None` if they exceed [`HIDDEN_MAX`].
    rows: Option<BTreeMap<Bytes, Bytes>>,
}

impl<'a, 'b> StoredViewRows<'a, 'b> {
    fn new(state: &State, scratch: &'a mut Scratch<'b>, effects: &[Effect]) -> StoredViewRows<'a, 'b> {
        StoredViewRows {
            layout: layout(state.table),
            horizon: state.horizon,
            scratch: RefCell::new(scratch),
            failed: RefCell::default(),
            together: effects.iter().any(Effect::reads_members),
            merges: effects.iter().any(|effect| matches!(effect.change, RowChange::Merge { .. })),
            hidden: RefCell::default(),
            gap_slots: Cell::default(),
        }
    }

    /// Saves a storage error for the caller, because a storage error must stop the replica, not only fail the command.
    fn found<T>(&self, found: storage::Result<T>) -> Result<T> {
        found.map_err(|error| {
            let reported = Error::internal("a row of the view cannot be read");
            *self.failed.borrow_mut() = Some(error);
            reported
        })
    }

    /// All hidden rows in the group of this key, by encoded key. `None` if they must be read one by one, or if
    /// they are not read yet and `may_scan` is false.
    fn hidden_beside(&self, key: &[u8], may_scan: bool) -> Result<Option<Ref<'_, BTreeMap<Bytes, Bytes>>>> {
        let Some(prefix) = projection::hidden_prefix(key) else { return Ok(None) };
        if self.hidden.borrow().prefix != prefix {
            if !may_scan {
                return Ok(None);
            }
            let (start, end) = prefix_range(&self.layout, prefix)?;
            let rows = self.found(self.scratch.borrow_mut().rows(&start, &end, HIDDEN_MAX))?;
            *self.hidden.borrow_mut() = HiddenRows { prefix: prefix.to_vec(), rows };
        }
        Ok(Ref::filter_map(self.hidden.borrow(), |hidden| hidden.rows.as_ref()).ok())
    }

    fn edge(&self, prefix: &[u8], last: bool, beyond: Option<&[u8]>) -> Result<Option<(Bytes, Bytes)>> {
        let (mut start, mut end) = prefix_range(&self.layout, prefix)?;
        match beyond.map(|key| self.layout.encode(key)) {
            Some(key) if last => end = key,
            // Start after all versions of `key`. No other encoded key begins with `key`.
            Some(key) => start = prefix_end(&key).unwrap_or(end.clone()),
            None => {}
        }

        let found = match self.hidden_beside(prefix, self.merges)? {
            Some(rows) => {
                let mut within = rows.iter().filter(|(key, _)| start <= **key && **key < end);
                let found = if last { within.next_back() } else { within.next() };
                found.map(|(key, value)| (key.clone(), value.clone()))
            }
            None => self.found(self.scratch.borrow_mut().edge(&start, &end, last))?,
        };
        found.map(|(key, value)| Ok((self.layout.decode(&key)?, value))).transpose()
    }
}

impl Members for StoredViewRows<'_, '_> {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>> {
        let encoded = self.layout.encode_transient(key);
        if let Some(rows) = self.hidden_beside(key, self.together)? {
            return Ok(rows.get(&encoded).cloned());
        }
        let found = self.found(self.scratch.borrow_mut().newest(&encoded, Timestamp::MAX, self.horizon))?;
        Ok(found.and_then(|version| version.value))
    }

    fn first(&self, prefix: &[u8], beyond: Option<&[u8]>) -> Result<Option<(Bytes, Bytes)>> {
        self.edge(prefix, false, beyond)
    }

    fn last(&self, prefix: &[u8], before: Option<&[u8]>) -> Result<Option<(Bytes, Bytes)>> {
        self.edge(prefix, true, before)
    }

    fn hold(&self, row: Bytes) -> Result<Bytes> {
        self.found(self.scratch.borrow_mut().spill.hold(row))
    }

    fn note_gap(&self, tag: &[u8]) {
        self.gap_slots.set(self.gap_slots.get().and(GapSlots::of(slot(tag))));
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use proptest::prelude::*;
    use trivet_base::keyspace;
    use trivet_base::types::{Edition, Epoch, Position, TableId};
    use trivet_projection::{Definition, Projector, Recompute, coalesce};
    use trivet_storage::mvcc::Version;
    use trivet_storage::{Batch, Cursor, Engine, Family, Lookup, Memory, Reader, Tier};

    use super::*;

    const TABLE: TableId = TableId(7);
    const STATS: &str = r#"{"name":"stats","kind":"aggregate","sources":[{"table":"t","partition_by":"u"}],
        "aggregates":{"n":"count","least":"min(a)","most":"max(a)"}}"#;
    const GROUPS: &str = r#"{"name":"stats","kind":"aggregate","whole_transactions":false,
        "sources":[{"table":"t","partition_by":[],"group_by":["u"]}],
        "aggregates":{"n":"count","least":"min(a)","most":"max(a)"}}"#;

    /// Counts the reads of an engine.
    struct Counting(Arc<dyn Engine>, AtomicUsize);

    impl Counting {
        fn new() -> Counting {
            Counting(Memory::new().expect("a temporary directory"), AtomicUsize::new(0))
        }

        fn read(&self) -> &dyn Engine {
            self.1.fetch_add(1, Ordering::Relaxed);
            &*self.0
        }

        fn store(&self, versions: &[(Bytes, Version)]) {
            let mut batch = Batch::new();
            for (key, version) in versions {
                batch.put(Family::Data, keyspace::version::key(key, version.timestamp), version.encode());
            }
            self.0.write(batch).expect("storage works");
        }
    }

    impl Reader for Counting {
        fn get(&self, family: Family, key: &[u8], tier: Tier) -> storage::Result<Lookup<Bytes>> {
            self.read().get(family, key, tier)
        }

        fn first_version(&self, prefix: &[u8], from: &[u8], tier: Tier) -> storage::Result<Lookup<(Bytes, Bytes)>> {
            self.read().first_version(prefix, from, tier)
        }

        fn cursor<'a>(&'a self, family: Family, start: &[u8], end: &[u8]) -> Box<dyn Cursor + 'a> {
            self.read().cursor(family, start, end)
        }
    }

    /// Applies effects, and returns the versions that they write at this timestamp.
    fn apply(scratch: &mut Scratch<'_>, groups: &Groups, effects: Vec<Effect>, at: u64) -> Vec<(Bytes, Version)> {
        let (start, end) = layout(TABLE).table_range();
        let update = ViewUpdate {
            view: (start.clone(), end.clone()),
            source: ("a".into(), "z".into()),
            from: Position::BEGINNING,
            to: Position::after(Timestamp(1)),
            effects: coalesce(effects).iter().map(Effect::encode).collect(),
        };
        let mut state = State::fresh(TABLE, start, end, Epoch(1));
        let (verdict, versions) = update.decide(Timestamp(at), &mut state, groups, scratch).expect("storage works");
        assert!(verdict.expect("a valid update").applied);
        versions
    }

    fn definition() -> Definition {
        Definition::parse(STATS).expect("a definition")
    }

    #[test]
    fn a_view_update_reads_the_storage_once_for_a_small_group() {
        let projector = Projector::compile(&definition(), Edition::Current).expect("a definition");
        let storage = Counting::new();
        let reads: Vec<usize> = (1..=30_u8)
            .map(|number| {
                let effects = projector.effects(0, &[number], None, Some(br#"{"u":1,"a":2}"#)).effects;
                storage.store(&apply(&mut Scratch::new(&storage), &Groups::default(), effects, number.into()));
                storage.1.swap(0, Ordering::Relaxed)
            })
            .collect();
        // A large group takes the scan, and one read each for the totals, the minimum and the maximum.
        assert_eq!((reads[0], reads[5], reads[29]), (1, 1, 4));
    }

    #[test]
    fn a_small_group_costs_one_read_beside_a_large_group_of_its_tag() {
        let definition = Definition::parse(GROUPS).expect("a definition");
        let projector = Projector::compile(&definition, Edition::Current).expect("a definition");
        let storage = Counting::new();
        let groups = Groups::default();
        let reads = |number: u8, group: u8| {
            let document = format!(r#"{{"u":{group},"a":2}}"#);
            let effects = projector.effects(0, &[number], None, Some(document.as_bytes())).effects;
            storage.store(&apply(&mut Scratch::new(&storage), &groups, effects, number.into()));
            storage.1.swap(0, Ordering::Relaxed)
        };
        assert_eq!((1..=30).map(|number| reads(number, 1)).sum::<usize>(), 1);
        assert_eq!([reads(31, 10), reads(32, 1), reads(33, 10)], [1, 0, 0]);
    }

    #[test]
    fn a_cached_group_reads_the_storage_only_when_it_has_lost_its_outermost_members() {
        let projector = Projector::compile(&definition(), Edition::Current).expect("a definition");
        let storage = Counting::new();
        let groups = Groups::default();
        let mut at = 0;
        let mut reads = |number: u8, is_added: bool| {
            let document = format!(r#"{{"u":1,"a":{number}}}"#);
            let before = (!is_added).then_some(document.as_bytes());
            let after = is_added.then_some(document.as_bytes());
            at += 1;
            let effects = projector.effects(0, &[number], before, after).effects;
            storage.store(&apply(&mut Scratch::new(&storage), &groups, effects, at));
            storage.1.swap(0, Ordering::Relaxed)
        };
        assert_eq!((1..=30).map(|number| reads(number, true)).sum::<usize>(), 1);
        assert_eq!([15, 1, 2, 30, 29, 16].map(|number| reads(number, false)), [0, 0, 1, 0, 1, 0]);
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 50, failure_persistence: None, ..ProptestConfig::default() })]

        /// The groups grow beyond [`HIDDEN_MAX`]. Their rows are partly stored and partly in the same batch.
        #[test]
        fn small_and_large_groups_match_a_full_recomputation(
            changes in prop::collection::vec((0..40_u8, prop::option::weighted(0.8, (0..2_u8, 0..9_u8)), 0..6_u8), 1..120),
        ) {
            let projector = Projector::compile(&definition(), Edition::Current).expect("a definition");
            let storage = Counting::new();
            let mut scratch = Scratch::new(&storage);
            let (mut source, mut effects, mut unstored) = (BTreeMap::new(), Vec::new(), Vec::new());
            let mut view = BTreeMap::new();
            for (at, &(key, document, then)) in changes.iter().enumerate() {
                let after = document.map(|(user, amount)| format!(r#"{{"u":{user},"a":{amount}}}"#).into_bytes());
                let before = source.insert(key, after.clone()).flatten();
                effects.extend(projector.effects(0, &[key], before.as_deref(), after.as_deref()).effects);
                if then < 3 || at + 1 == changes.len() {
                    let versions = apply(&mut scratch, &Groups::default(), std::mem::take(&mut effects), at as u64 + 1);
                    view.extend(versions.iter().map(|(key, version)| (key.clone(), version.value.clone())));
                    unstored.extend(versions.clone());
                    scratch.write(versions);
                }
                if then == 0 {
                    storage.store(&std::mem::take(&mut unstored));
                    scratch = Scratch::new(&storage);
                }
            }
            let mut computed = Recompute::compile(&definition(), Edition::Current).expect("a definition");
            for (key, value) in source.iter().filter_map(|(key, value)| Some((*key, value.as_ref()?))) {
                computed.add(0, &[key], value).expect("memory");
            }
            let computed = computed.rows().expect("memory").into_iter();
            let computed: BTreeMap<_, _> = computed.map(|(key, value)| (layout(TABLE).encode(&key), Some(value))).collect();
            view.retain(|_, value| value.is_some());
            prop_assert_eq!(view, computed);
        }
    }
}
