//! The recent changes of a shard, in memory, for consumers that keep up.
//!
//! Changes can always be found among the stored versions (`storage::changes`), but that search reads every key. So
//! while a consumer follows the shard, the replica also keeps recently applied changes in memory, in the *tail*. The
//! tail contains all changes after a known position. A consumer that keeps up reads only the tail. A consumer with an
//! earlier position searches the versions, and returns to the tail when it has caught up.
//!
//! Invariants
//! - The tail has no gaps. The lock that protects the tail is also held while the applied state is published. So if a
//!   consumer sees a new position, the tail already contains all changes up to this position. If the state changes by
//!   other means than applying commands (a snapshot, or the absorption of another shard), the tail restarts.
//! - The tail costs nothing if no consumer follows the shard. Otherwise it holds at most [`TAIL_BYTES_MAX`], however
//!   slow the consumers are. A consumer that is too slow for the tail has to search the versions.
//! - A mirror *holds* the tails of all shards: they stay even without reads. To bound their memory, held tails drop the
//!   changes that their consumers have read.
//! - All tails share one part of the memory budget. An eviction drops the oldest changes of the largest tails.
//!
//! Out of scope: the versions that a change replaced (`replaced`).

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::runtime::Instant;
use trivet_base::types::Timestamp;
use trivet_storage::budget::{Evict, allocated};
use trivet_storage::mvcc::Version;

/// Maximum size of the keys and values in the tail of one shard, in bytes.
pub const TAIL_BYTES_MAX: usize = 8 << 20;
/// Approximate size of a change in a page, besides its key and value, in bytes.
const CHANGE_BYTES: usize = 96;
/// A tail that no consumer has read for this long is dropped.
const IDLE_MAX: Duration = Duration::from_secs(30);
/// How long [`Tail::hold`] lasts.
const HOLD_LASTS: Duration = Duration::from_secs(3_600);
/// Memory of a change besides its key and value, with that of its command, in bytes.
const CHANGE_MEMORY: usize = 192;

/// The changes with one timestamp.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AppliedChanges {
    /// The timestamp of all its versions.
    pub timestamp: Timestamp,
    /// The versions, with their encoded keys.
    pub versions: Vec<(Bytes, Version)>,
}

impl AppliedChanges {
    /// Copies the keys and values. They are slices of a log entry, which may hold far more writes of other shards.
    fn detach(&mut self) {
        for (key, version) in &mut self.versions {
            let mut copy = Bytes::from([&key[..], version.value.as_deref().unwrap_or_default()].concat());
            *key = copy.split_to(key.len());
            version.value = version.value.is_some().then_some(copy);
        }
    }

    fn bytes(&self) -> usize {
        let one =
            |(key, version): &(Bytes, Version)| CHANGE_BYTES + key.len() + version.value.as_ref().map_or(0, Bytes::len);
        self.versions.iter().map(one).sum()
    }

    fn memory(&self) -> usize {
        let length = |(key, version): &(Bytes, Version)| key.len() + version.value.as_ref().map_or(0, Bytes::len);
        self.versions.iter().map(|change| CHANGE_MEMORY + allocated(length(change))).sum()
    }
}

/// The tail of one replica.
#[derive(Debug, Default)]
pub struct Tail {
    kept: Option<TailBuffer>,
    held_until: Option<Instant>,
}

impl Evict for Tail {
    fn memory(&self) -> usize {
        self.kept.as_ref().map_or(0, |kept| kept.memory)
    }

    fn evict_to(&mut self, bytes_max: usize) {
        if let Some(kept) = &mut self.kept {
            kept.shrink_while(|kept, _| kept.memory > bytes_max);
            kept.commands.shrink_to(3 * kept.commands.len());
        }
    }
}

#[derive(Debug)]
struct TailBuffer {
    /// The tail holds all changes after this timestamp.
    from: Timestamp,
    commands: VecDeque<Arc<AppliedChanges>>,
    bytes: usize,
    memory: usize,
    last_read_at: Instant,
    /// The oldest position that any consumer has requested since `released_at`.
    needed: Timestamp,
    released_at: Instant,
}

impl TailBuffer {
    /// Drops the oldest command while it meets a condition.
    fn shrink_while(&mut self, condition: impl Fn(&TailBuffer, &AppliedChanges) -> bool) {
        while let Some(oldest) = self.commands.front().filter(|oldest| condition(self, oldest)) {
            self.bytes -= oldest.bytes();
            self.memory -= oldest.memory();
            self.from = oldest.timestamp;
            self.commands.pop_front();
        }
    }

    /// At most once in [`IDLE_MAX`], drops the changes that no consumer has needed since the last time. The changes
    /// after `position` count as needed in the next period.
    fn release(&mut self, position: Timestamp, now: Instant) {
        if now.saturating_duration_since(self.released_at) > IDLE_MAX {
            self.shrink_while(|kept, oldest| oldest.timestamp <= kept.needed);
            self.needed = position;
            self.released_at = now;
        }
    }
}

impl Tail {
    /// Whether the tail records changes. If so, all applied changes must be passed to [`Tail::push`].
    pub fn is_kept(&self) -> bool {
        self.kept.is_some()
    }

    /// Keeps the changes after `position`, also through a long time without reads. Releases the older ones that no
    /// consumer has needed lately. `now_at` is the timestamp of the applied state.
    pub fn hold(&mut self, position: Timestamp, now_at: Timestamp, now: Instant) {
        self.held_until = Some(now + HOLD_LASTS);
        self.buffer_for(position, now_at, now).release(position, now);
    }

    /// Releases the changes that no consumer has needed lately, unless the tail is held.
    pub fn release_unneeded(&mut self, now_at: Timestamp, now: Instant) {
        if let Some(kept) = self.kept.as_mut().filter(|_| self.held_until < Some(now)) {
            kept.release(now_at, now);
        }
    }

    /// Records the position of a consumer. The first call starts the tail.
    pub fn note_consumer(&mut self, position: Timestamp, now_at: Timestamp, now: Instant) {
        self.buffer_for(position, now_at, now);
    }

    fn buffer_for(&mut self, position: Timestamp, now_at: Timestamp, now: Instant) -> &mut TailBuffer {
        let kept = self.kept.get_or_insert_with(|| {
            let commands = VecDeque::new();
            TailBuffer {
                from: now_at,
                commands,
                bytes: 0,
                memory: 0,
                last_read_at: now,
                needed: position,
                released_at: now,
            }
        });
        kept.last_read_at = now;
        kept.needed = kept.needed.min(position);
        kept
    }

    /// Adds applied changes. No effect if no consumer follows the shard.
    pub fn push(&mut self, applied: Vec<AppliedChanges>, now: Instant) {
        let Some(kept) = &mut self.kept else { return };
        let is_held = self.held_until >= Some(now);
        if now.saturating_duration_since(kept.last_read_at) > IDLE_MAX && !is_held {
            self.kept = None;
            return;
        }

        for mut command in applied {
            if command.timestamp <= kept.from {
                continue;
            }
            command.detach();
            kept.bytes += command.bytes();
            kept.memory += command.memory();

            // A transaction finishes late, and may have the timestamp of another command.
            let later = kept.commands.iter().rev().take_while(|other| other.timestamp >= command.timestamp).count();
            let place = kept.commands.len() - later;
            match kept.commands.get_mut(place).filter(|other| other.timestamp == command.timestamp) {
                Some(other) => Arc::make_mut(other).versions.extend(command.versions),
                None => kept.commands.insert(place, Arc::new(command)),
            }
        }

        kept.shrink_while(|kept, _| kept.bytes > TAIL_BYTES_MAX);
    }

    /// Removes the versions of these keys at a timestamp that no consumer has reached.
    pub fn remove(&mut self, timestamp: Timestamp, keys: &BTreeSet<Bytes>) {
        let Some(kept) = &mut self.kept else { return };
        let Ok(place) = kept.commands.binary_search_by_key(&timestamp, |command| command.timestamp) else { return };
        let command = Arc::make_mut(&mut kept.commands[place]);

        let removed = AppliedChanges {
            timestamp,
            versions: command.versions.extract_if(.., |(key, _)| keys.contains(key)).collect(),
        };
        kept.bytes -= removed.bytes();
        kept.memory -= removed.memory();
        if command.versions.is_empty() {
            kept.commands.remove(place);
        }
    }

    /// Clears the tail and restarts it at the timestamp `now_at`. Call this after a change of the state that was not
    /// passed to [`Tail::push`].
    pub fn restart(&mut self, now_at: Timestamp) {
        if let Some(kept) = &mut self.kept {
            kept.shrink_while(|_, _| true);
            kept.from = now_at;
        }
    }

    /// Returns the commands after a position, up to about `bytes_max` bytes, and whether there are more. `None` if the
    /// tail does not reach back to the position. `now_at` is the timestamp of the applied state. If the tail does not
    /// record changes yet, it begins to do so now.
    pub fn after(
        &mut self,
        position: Timestamp,
        now_at: Timestamp,
        now: Instant,
        bytes_max: usize,
    ) -> Option<(Vec<Arc<AppliedChanges>>, bool)> {
        let kept = self.buffer_for(position, now_at, now);
        if position < kept.from {
            return None;
        }

        let first = kept.commands.partition_point(|command| command.timestamp <= position);
        let mut bytes = 0;
        let mut found = Vec::new();
        for command in kept.commands.range(first..) {
            if bytes >= bytes_max {
                return Some((found, true));
            }
            bytes += command.bytes();
            found.push(command.clone());
        }
        Some((found, false))
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;
    use trivet_storage::budget::{Budgeted, Share};

    use super::*;

    fn applied(at: u64, bytes: usize) -> AppliedChanges {
        let version = Version { timestamp: Timestamp(at), value: Some(vec![0; bytes].into()), expires_ms: None };
        AppliedChanges { timestamp: Timestamp(at), versions: vec![("k".into(), version)] }
    }

    const ALL: usize = usize::MAX;

    fn times(found: Option<(Vec<Arc<AppliedChanges>>, bool)>) -> Option<Vec<u64>> {
        found.map(|(commands, _)| commands.iter().map(|command| command.timestamp.0).collect())
    }

    #[test]
    fn recent_changes_are_kept_in_memory_once_a_consumer_reads_them() {
        let now = Clock::system().now();
        let mut tail = Tail::default();
        tail.push(vec![applied(3, 1)], now);
        assert!(!tail.is_kept());
        assert_eq!(times(tail.after(Timestamp(2), Timestamp(4), now, ALL)), None, "this consumer has to search");
        assert_eq!(times(tail.after(Timestamp(4), Timestamp(4), now, ALL)), Some(vec![]));
        tail.push(vec![applied(5, 1), applied(7, 1)], now);
        assert_eq!(times(tail.after(Timestamp(4), Timestamp(7), now, ALL)), Some(vec![5, 7]));
        assert_eq!(times(tail.after(Timestamp(5), Timestamp(7), now, ALL)), Some(vec![7]));
        assert_eq!(times(tail.after(Timestamp(3), Timestamp(7), now, ALL)), None);
        let (first, more) = tail.after(Timestamp(4), Timestamp(7), now, 1).expect("it is here");
        assert_eq!((first.len(), more), (1, true), "a page holds one command at least");
        tail.restart(Timestamp(20));
        assert_eq!(times(tail.after(Timestamp(7), Timestamp(20), now, ALL)), None, "the changes up to 20 are unknown");
        assert_eq!(times(tail.after(Timestamp(20), Timestamp(20), now, ALL)), Some(vec![]));
    }

    #[test]
    fn held_changes_outlast_a_long_search_and_are_freed_after_the_hold() {
        let now = Clock::system().now();
        let mut tail = Tail::default();
        tail.hold(Timestamp(1), Timestamp(4), now);
        assert_eq!(times(tail.after(Timestamp(1), Timestamp(4), now, ALL)), None);
        let searched = now + 10 * IDLE_MAX;
        tail.push(vec![applied(5, 1)], searched);
        assert_eq!(times(tail.after(Timestamp(4), Timestamp(5), searched, ALL)), Some(vec![5]));
        tail.push(vec![applied(6, 1)], searched + HOLD_LASTS);
        assert!(!tail.is_kept());
    }

    #[test]
    fn a_hold_releases_only_the_changes_that_all_consumers_have_passed() {
        let start = Clock::system().now();
        let mut tail = Tail::default();
        let later = |periods: u32| start + 2 * periods * IDLE_MAX;
        let kept = |tail: &Tail| tail.kept.as_ref().map(|kept| (kept.from.0, kept.commands.len()));
        tail.hold(Timestamp(0), Timestamp(0), start);
        tail.push((1..=9).map(|at| applied(at, 1)).collect(), start);
        tail.hold(Timestamp(6), Timestamp(9), later(1));
        assert_eq!(kept(&tail), Some((0, 9)), "a failed round may begin again at its first position");
        tail.after(Timestamp(3), Timestamp(9), later(1), ALL);
        tail.hold(Timestamp(8), Timestamp(9), later(2));
        assert_eq!(kept(&tail), Some((3, 6)), "a slower consumer keeps its changes");
        tail.hold(Timestamp(9), Timestamp(9), later(3));
        assert_eq!(times(tail.after(Timestamp(7), Timestamp(9), later(3), ALL)), None);
        assert_eq!(times(tail.after(Timestamp(8), Timestamp(9), later(3), ALL)), Some(vec![9]));
    }

    #[test]
    fn tails_share_a_budget_and_never_hide_an_evicted_change() {
        static SMALL: Share = Share::new("test", 100_000);
        let now = Clock::system().now();
        let tails: Vec<_> = (0..10).map(|_| Budgeted::new(&SMALL, Tail::default())).collect();
        let read = |tail: &Budgeted<Tail>, after| times(tail.lock().after(Timestamp(after), Timestamp(0), now, ALL));

        for (earlier, tail) in tails.iter().enumerate() {
            assert_eq!(read(tail, 0), Some(vec![]));
            for at in 1..=80 {
                tail.lock().push(vec![applied(at, 1_000)], now);
                assert!(SMALL.used() <= SMALL.limit());
            }
            assert_eq!(read(tail, 0).is_some(), earlier == 0, "only a single busy shard may use the whole budget");
        }
        for tail in &tails {
            assert_eq!([read(tail, 60), read(tail, 75)], [None, Some((76..=80).collect())]);
        }

        tails.iter().for_each(|tail| tail.lock().restart(Timestamp(200)));
        assert_eq!(SMALL.used(), 0);
    }

    #[test]
    fn changes_that_all_consumers_have_read_are_released_unless_the_tail_is_held() {
        for (is_held, expected) in [(false, 3), (true, 9)] {
            let start = Clock::system().now();
            let mut tail = Tail::default();
            tail.after(Timestamp(0), Timestamp(0), start, ALL);
            if is_held {
                tail.hold(Timestamp(0), Timestamp(0), start);
            }
            tail.push((1..=9).map(|at| applied(at, 1)).collect(), start);

            tail.release_unneeded(Timestamp(9), start + 2 * IDLE_MAX);
            tail.after(Timestamp(6), Timestamp(9), start + 3 * IDLE_MAX, ALL);
            tail.release_unneeded(Timestamp(9), start + 4 * IDLE_MAX);
            assert_eq!(tail.memory(), expected * applied(1, 1).memory());
        }
    }

    #[test]
    fn recent_changes_keep_no_log_entry_in_memory() {
        let now = Clock::system().now();
        let entry = Bytes::from(b"keyvalue".to_vec());
        let command = || {
            let change = |value| (entry.slice(..3), Version { timestamp: Timestamp(1), value, expires_ms: None });
            let values = [Some(entry.slice(3..)), Some(Bytes::new()), None];
            AppliedChanges { timestamp: Timestamp(1), versions: values.map(change).into() }
        };
        let mut tail = Tail::default();
        tail.after(Timestamp(0), Timestamp(0), now, ALL);
        tail.push(vec![command()], now);
        assert!(entry.is_unique());
        assert_eq!(tail.after(Timestamp(0), Timestamp(1), now, ALL), Some((vec![Arc::new(command())], false)));
    }

    #[test]
    fn the_memory_for_recent_changes_is_bounded_and_freed_without_consumers() {
        let now = Clock::system().now();
        let mut tail = Tail::default();
        assert_eq!(times(tail.after(Timestamp(0), Timestamp(0), now, ALL)), Some(vec![]));
        let part = TAIL_BYTES_MAX / 4;
        tail.push((1..=3).map(|at| applied(at, part)).collect(), now);
        assert_eq!(times(tail.after(Timestamp(0), Timestamp(3), now, ALL)), Some(vec![1, 2, 3]));
        tail.push(vec![applied(4, part)], now);
        assert_eq!(times(tail.after(Timestamp(0), Timestamp(4), now, ALL)), None);
        assert_eq!(times(tail.after(Timestamp(1), Timestamp(4), now, ALL)), Some(vec![2, 3, 4]));
        // A command that is larger than the whole tail leaves nothing in it.
        tail.push(vec![applied(5, 2 * TAIL_BYTES_MAX)], now);
        assert_eq!(times(tail.after(Timestamp(4), Timestamp(5), now, ALL)), None);
        assert_eq!(times(tail.after(Timestamp(5), Timestamp(5), now, ALL)), Some(vec![]));
        tail.push(vec![applied(6, 1)], now + 2 * IDLE_MAX);
        assert!(!tail.is_kept());
    }
}
