//! The horizons: how far compaction may trim each range.
//!
//! A shard sets its horizon after it has written its state, which includes the horizon. The horizon takes effect when
//! that write is durable, at the next `sync`. Otherwise a crash could restore an older state that still promises
//! history which compaction has already dropped.
//!
//! An open snapshot (sent to another replica, or read by a running checksum) still needs the history that existed when
//! it was taken, but the compaction filter ignores snapshots. So each snapshot pins the horizons that were in effect
//! when it was taken. Compaction uses the lowest of the current and all pinned horizons ([`Trimmable`]).

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use arc_swap::ArcSwap;
use bytes::Bytes;
use parking_lot::Mutex;
use trivet_base::types::Timestamp;

/// How far one range may be trimmed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Horizon {
    /// A version at or below this timestamp may be dropped if its key has a newer version that is also at or below this
    /// timestamp. A deletion or an expired value at or below this timestamp may be dropped together with all older
    /// versions of its key.
    pub history: Timestamp,
    /// Outcomes of requests issued before this time, in milliseconds since 1970, may be dropped.
    pub outcomes_before_ms: u64,
    /// If set, values that expire after this time count as not expired. They stay until a deletion replaces them.
    pub keeps_expired_after: Option<Timestamp>,
}

impl Horizon {
    /// A value at or below the horizon may be dropped if it had expired at this time.
    pub fn expired_at(&self) -> Timestamp {
        self.keeps_expired_after.map_or(self.history, |after| after.min(self.history))
    }
}

/// A range and its horizon.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Span {
    /// First encoded key.
    pub start: Bytes,
    /// First encoded key after the range.
    pub end: Bytes,
    /// How far the range may be trimmed.
    pub horizon: Horizon,
}

/// The horizons in effect: an immutable list in ascending order, without overlaps.
#[derive(Debug, Default)]
pub struct Spans(Vec<Span>);

impl Spans {
    /// The span that holds `encoded`. `hint` keeps the position of the last result between calls, so that lookups in
    /// key order cost one comparison per key.
    pub fn find(&self, encoded: &[u8], hint: &mut usize) -> Option<&Span> {
        let holds = |span: &Span| span.start <= encoded && encoded < span.end;
        if let Some(span) = self.0.get(*hint)
            && holds(span)
        {
            return Some(span);
        }

        let at = self.0.partition_point(|span| span.end <= encoded);
        *hint = at;
        self.0.get(at).filter(|span| holds(span))
    }

    /// All spans in order.
    pub fn iter(&self) -> impl Iterator<Item = &Span> {
        self.0.iter()
    }
}

/// The horizons of all ranges of one engine.
#[derive(Debug, Default)]
pub struct Horizons {
    /// The latest horizons that the shards have set, by start key. The shard states that include them may not be
    /// durable yet.
    latest: Mutex<RangeHorizons>,
    changed: AtomicBool,
    effective: ArcSwap<Spans>,
    /// The horizon lists pinned by snapshots, each with the number of its pins.
    pinned: Mutex<Vec<(Arc<Spans>, usize)>>,
}

/// Keeps compaction from trimming beyond the horizons that were in effect when the pin was made; see [`Horizons::pin`].
pub(super) struct HorizonPin {
    horizons: Arc<Horizons>,
    spans: Arc<Spans>,
}

impl Drop for HorizonPin {
    fn drop(&mut self) {
        let mut pinned = self.horizons.pinned.lock();
        let at = pinned.iter().position(|(spans, _)| Arc::ptr_eq(spans, &self.spans));
        let at = at.expect("the horizons of a snapshot stay pinned until it is dropped");
        pinned[at].1 -= 1;
        if pinned[at].1 == 0 {
            pinned.swap_remove(at);
        }
    }
}

/// The current horizons and all pinned ones. A key may be trimmed up to the lowest of its horizons in these lists.
pub(super) struct Trimmable(Vec<(Arc<Spans>, usize)>);

impl Trimmable {
    /// The horizon of a key. `None` if one of the lists has no horizon for it. Fastest when called in key order.
    pub(super) fn horizon(&mut self, encoded: &[u8]) -> Option<Horizon> {
        let mut least: Option<Horizon> = None;
        for (spans, hint) in &mut self.0 {
            let horizon = spans.find(encoded, hint)?.horizon;
            least = Some(least.map_or(horizon, |least| Horizon {
                history: least.history.min(horizon.history),
                outcomes_before_ms: least.outcomes_before_ms.min(horizon.outcomes_before_ms),
                keeps_expired_after: least.keeps_expired_after.into_iter().chain(horizon.keeps_expired_after).min(),
            }));
        }
        least
    }
}

type Ranges = BTreeMap<Bytes, (Bytes, Horizon)>;

#[derive(Debug, Default)]
struct RangeHorizons {
    ranges: Ranges,
    /// Every sync takes a numbered list of the horizons. This is the number of the last list taken. If two syncs
    /// overlap, this number and `in_effect` keep the older list from replacing the newer one.
    taken: u64,
    /// Number of the horizon list in effect.
    in_effect: u64,
}

/// The horizons that take effect when a sync succeeds.
pub(super) struct PendingHorizons {
    number: u64,
    spans: Spans,
}

impl Horizons {
    /// Creates an empty set of horizons: nothing may be trimmed yet.
    pub fn new() -> Horizons {
        Horizons::default()
    }

    /// Sets how far `[start, end)` (encoded keys) may be trimmed; see [`Horizon`] for the two limits. Call it after
    /// writing the state that includes the horizon. The horizon takes effect at the next sync. If an older range
    /// overlaps this one, the rest of the older range keeps its horizon.
    pub fn set(&self, start: &[u8], end: &[u8], history: Timestamp, outcomes_before_ms: u64) {
        self.set_horizon(start, end, Horizon { history, outcomes_before_ms, keeps_expired_after: None });
    }

    /// Like [`Horizons::set`], with all limits.
    pub fn set_horizon(&self, start: &[u8], end: &[u8], horizon: Horizon) {
        if start >= end {
            return;
        }

        let mut latest = self.latest.lock();
        if let Some((old_end, old)) = latest.ranges.get(start)
            && old_end == end
        {
            if *old == horizon {
                return;
            }
        } else {
            remove_range(&mut latest.ranges, start, end);
        }

        latest.ranges.insert(Bytes::copy_from_slice(start), (Bytes::copy_from_slice(end), horizon));
        self.changed.store(true, Ordering::Release);
    }

    /// Removes the horizon of `[start, end)` at once, so that nothing in this range may be trimmed any more. Call it
    /// when a replica leaves the node.
    pub fn clear(&self, start: &[u8], end: &[u8]) {
        if start >= end {
            return;
        }

        let mut latest = self.latest.lock();
        remove_range(&mut latest.ranges, start, end);

        // Start from the list in effect, because `latest` also holds horizons that must not take effect before the next
        // sync.
        let mut effective: Ranges =
            self.effective.load().iter().map(|span| (span.start.clone(), (span.end.clone(), span.horizon))).collect();
        remove_range(&mut effective, start, end);
        self.effective.store(Arc::new(to_spans(&effective)));
        self.changed.store(true, Ordering::Release);
    }

    /// The horizons in effect now.
    pub fn effective(&self) -> Arc<Spans> {
        self.effective.load_full()
    }

    /// Keeps compaction from trimming beyond the current horizons until the pin is dropped.
    pub(super) fn pin(self: &Arc<Horizons>) -> HorizonPin {
        let mut pinned = self.pinned.lock();
        // Load the list under the lock. So a concurrent `trimmable` sees either the pin, or a list no newer than the
        // pinned one.
        let spans = self.effective();
        match pinned.iter_mut().find(|(known, _)| Arc::ptr_eq(known, &spans)) {
            Some((_, holders)) => *holders += 1,
            None => pinned.push((spans.clone(), 1)),
        }
        drop(pinned);
        HorizonPin { horizons: self.clone(), spans }
    }

    /// The horizons that compaction may use now.
    pub(super) fn trimmable(&self) -> Trimmable {
        let pinned = self.pinned.lock();
        let current = self.effective();
        let older = pinned.iter().map(|(spans, _)| spans).filter(|spans| !Arc::ptr_eq(spans, &current));
        let mut lists: Vec<_> = older.map(|spans| (spans.clone(), 0)).collect();
        lists.push((current, 0));
        Trimmable(lists)
    }

    /// Called before a sync. Returns the horizons that the sync will bring into effect, if any changed.
    pub(super) fn before_sync(&self) -> Option<PendingHorizons> {
        if !self.changed.load(Ordering::Acquire) {
            return None;
        }

        let mut latest = self.latest.lock();
        self.changed.store(false, Ordering::Release);
        latest.taken += 1;
        Some(PendingHorizons { number: latest.taken, spans: to_spans(&latest.ranges) })
    }

    /// Called after the sync has succeeded, with the result of [`Horizons::before_sync`].
    pub(super) fn after_sync(&self, pending: Option<PendingHorizons>) {
        let Some(PendingHorizons { number, spans }) = pending else { return };
        let mut latest = self.latest.lock();
        assert!(
            number <= latest.taken && number != latest.in_effect,
            "horizon list {number} takes effect, but list {} is in effect and the last one taken is {}",
            latest.in_effect,
            latest.taken
        );
        if number < latest.in_effect {
            return;
        }

        latest.in_effect = number;
        // Skip ranges that were cleared or reassigned during the sync, so that their old horizons do not return.
        let unchanged =
            spans.0.into_iter().filter(|span| latest.ranges.get(&span.start).is_some_and(|(end, _)| *end == span.end));
        self.effective.store(Arc::new(Spans(unchanged.collect())));
    }
}

fn to_spans(ranges: &Ranges) -> Spans {
    let mut spans: Vec<Span> = Vec::with_capacity(ranges.len());
    for (start, (end, horizon)) in ranges {
        // With an overlap, compaction could trim a key by the horizon of another shard.
        assert!(
            start < end && spans.last().is_none_or(|last| last.end <= *start),
            "horizon range {} of {} is empty or overlaps the previous one",
            spans.len(),
            ranges.len()
        );
        spans.push(Span { start: start.clone(), end: end.clone(), horizon: *horizon });
    }
    Spans(spans)
}

/// Removes `[start, end)` from the ranges.
fn remove_range(ranges: &mut Ranges, start: &[u8], end: &[u8]) {
    let overlapping: Vec<Bytes> = ranges
        .range::<[u8], _>((std::ops::Bound::Unbounded, std::ops::Bound::Excluded(end)))
        .rev()
        .take_while(|(_, (old_end, _))| &old_end[..] > start)
        .map(|(old_start, _)| old_start.clone())
        .collect();

    for old_start in overlapping {
        let (old_end, horizon) = ranges.remove(&old_start).expect("it was found just now");
        if &old_end[..] > end {
            ranges.insert(Bytes::copy_from_slice(end), (old_end, horizon));
        }
        if &old_start[..] < start {
            ranges.insert(old_start, (Bytes::copy_from_slice(start), horizon));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clearing_an_inverted_range_changes_no_horizon() {
        let horizons = Horizons::new();
        horizons.set(b"a", b"z", Timestamp(7), 0);
        horizons.clear(b"n", b"f");
        horizons.after_sync(horizons.before_sync());
        let ranges: Vec<_> = horizons.effective().iter().map(|span| (span.start.clone(), span.end.clone())).collect();
        assert_eq!(ranges, [(Bytes::from("a"), Bytes::from("z"))]);
    }

    fn sync(horizons: &Horizons) {
        let pending = horizons.before_sync();
        horizons.after_sync(pending);
    }

    fn shown(horizons: &Horizons) -> String {
        horizons
            .effective()
            .iter()
            .map(|span| {
                format!(
                    "{}-{}:{}",
                    String::from_utf8_lossy(&span.start),
                    String::from_utf8_lossy(&span.end),
                    span.horizon.history.0
                )
            })
            .collect::<Vec<_>>()
            .join(" ")
    }

    #[test]
    fn a_new_trim_horizon_takes_effect_with_the_next_sync() {
        let horizons = Horizons::new();
        horizons.set(b"a", b"m", Timestamp(5), 0);
        assert_eq!(shown(&horizons), "");
        sync(&horizons);
        assert_eq!(shown(&horizons), "a-m:5");
        let pending = horizons.before_sync();
        assert!(pending.is_none(), "nothing changed");
        horizons.set(b"a", b"m", Timestamp(7), 0);
        let pending = horizons.before_sync();
        // The sync has already begun, so it does not cover this horizon.
        horizons.set(b"a", b"m", Timestamp(9), 0);
        horizons.after_sync(pending);
        assert_eq!(shown(&horizons), "a-m:7");
        sync(&horizons);
        assert_eq!(shown(&horizons), "a-m:9");
    }

    #[test]
    fn a_new_trim_horizon_replaces_older_ones_only_within_its_range() {
        let horizons = Horizons::new();
        horizons.set(b"a", b"z", Timestamp(1), 0);
        horizons.set(b"f", b"k", Timestamp(2), 0);
        sync(&horizons);
        assert_eq!(shown(&horizons), "a-f:1 f-k:2 k-z:1");
        horizons.set(b"e", b"g", Timestamp(3), 0);
        horizons.clear(b"h", b"p");
        assert_eq!(shown(&horizons), "a-f:1 f-h:2 p-z:1", "clearing takes effect at once, setting does not");
        sync(&horizons);
        assert_eq!(shown(&horizons), "a-e:1 e-g:3 g-h:2 p-z:1");
    }

    #[test]
    fn a_trim_horizon_that_is_cleared_during_a_sync_stays_cleared() {
        let horizons = Horizons::new();
        horizons.set(b"a", b"z", Timestamp(1), 0);
        let pending = horizons.before_sync();
        horizons.clear(b"a", b"z");
        horizons.after_sync(pending);
        assert_eq!(shown(&horizons), "");
    }

    #[test]
    fn compaction_does_not_trim_history_beyond_a_pinned_trim_horizon() {
        let horizons = Arc::new(Horizons::new());
        horizons.set(b"a", b"m", Timestamp(5), 50);
        sync(&horizons);
        let may = |key: &[u8]| {
            horizons.trimmable().horizon(key).map(|horizon| (horizon.history.0, horizon.outcomes_before_ms))
        };
        let pin = horizons.pin();
        let same = horizons.pin();
        horizons.set(b"a", b"m", Timestamp(7), 70);
        horizons.set(b"m", b"z", Timestamp(3), 30);
        sync(&horizons);
        assert_eq!((may(b"b"), may(b"n")), (Some((5, 50)), None));
        let later = horizons.pin();
        drop(pin);
        assert_eq!((may(b"b"), may(b"n")), (Some((5, 50)), None), "another holder");
        drop(same);
        assert_eq!((may(b"b"), may(b"n")), (Some((7, 70)), Some((3, 30))));
        drop(later);
        assert!(horizons.pinned.lock().is_empty());
    }

    #[test]
    fn trim_horizons_can_be_looked_up_for_keys_in_any_order() {
        let horizons = Horizons::new();
        horizons.set(b"b", b"d", Timestamp(1), 0);
        horizons.set(b"d", b"f", Timestamp(2), 0);
        horizons.set(b"x", b"z", Timestamp(3), 0);
        sync(&horizons);
        let spans = horizons.effective();
        let mut hint = 0;
        let mut found = |key: &[u8]| spans.find(key, &mut hint).map(|span| span.horizon.history.0);
        assert_eq!(found(b"a"), None);
        assert_eq!(found(b"b"), Some(1));
        assert_eq!(found(b"czz"), Some(1));
        assert_eq!(found(b"d"), Some(2));
        assert_eq!(found(b"f"), None);
        assert_eq!(found(b"xx"), Some(3));
        assert_eq!(found(b"z"), None);
        assert_eq!(found(b"c"), Some(1), "also backwards");
    }
}
