//! The applied state of a replica: everything that it knows about its shard besides the data. Each storage batch with
//! the effects of log entries also contains the new applied state.

use std::sync::Arc;

use bytes::Bytes;
use prost::Message;
use trivet_base::keyspace::{KeyRange, SlotRange, Watermarks, side};
use trivet_base::types::{Epoch, Error, Reason, Result, ShardId, TableId, Timestamp};
use trivet_storage::{self as storage, Family, Lookup, Reader, Tier};
use trivet_wire::proto::internal as log;

use crate::changes::marks::DeliveryMarks;
use crate::feeds::Feeds;
use crate::owners::state::Ownership;
use crate::pauses::{Pause, Pauses};
use crate::transactions::{KeySpan, Pending};
use crate::views::{GapSlots, RoundState};

/// How long a shard accepts repeats of a request and keeps the request's outcome, in milliseconds. This is long enough
/// for any client's retries and for clocks that differ by minutes, and short enough that outcomes are a small part of
/// the data.
pub const REQUEST_RETENTION_MS: u64 = 15 * 60 * 1_000;

/// Maximum number of absorbed shards that a shard remembers. An absorbed shard must be remembered until its last
/// replica is removed, and a node that is down may still host one. This number is enough, because a node that is down
/// for long is replaced.
pub const ABSORBED_MAX: usize = 64;

/// The oldest `issued_ms` that a shard still accepts at `now`.
pub fn requests_from(now: Timestamp) -> u64 {
    now.millis().saturating_sub(REQUEST_RETENTION_MS)
}

/// The error for a request id that is older than the stored outcomes.
pub fn request_expired() -> Error {
    let text = format!(
        "the request was issued more than {} minutes ago, or its client's clock is that far behind; the shard no longer \
         knows whether it took effect: read the key to find out",
        REQUEST_RETENTION_MS / 60_000
    );
    Error::new(Reason::RequestExpired, text)
}

/// The error for a request id whose time of issue is too far in the future.
pub fn dated_in_future() -> Error {
    Error::invalid("the date in the request id is far in the future; correct the client's clock")
}

/// The applied state of a replica. Equal on all replicas at the same applied position, except for the pauses in
/// `written`, on which no log entry depends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct State {
    /// The table the shard belongs to.
    pub table: TableId,
    /// First encoded key owned.
    pub start: Bytes,
    /// First encoded key after the range.
    pub end: Bytes,
    /// Raised whenever the range changes, and when the shard is sealed or its merge is aborted.
    pub epoch: Epoch,
    /// The newest timestamp assigned.
    pub last_timestamp: Timestamp,
    /// Versions that were replaced at or before this timestamp may have been trimmed.
    pub horizon: Timestamp,
    /// Requests issued before this are refused as expired.
    pub requests_from_ms: u64,
    /// The newest `issued_ms` of any request seen.
    pub issued_max_ms: u64,
    /// The newest version that carries the outcome of its request (`applying::outcomes`). The horizon does not pass
    /// such a version while its request may still be repeated.
    pub carried_until: Timestamp,
    /// Index of the last log entry that split this shard, absorbed another shard or aborted a merge; 0 if there is
    /// none. The log up to this entry is removed, because only replicas that started with the previous range could
    /// apply it. A replica created later starts from a snapshot.
    pub divided_at: u64,
    /// If the shard is sealed, the adjacent shard on the left that will absorb it. While the shard is sealed, nothing
    /// in this state changes except `mark`.
    pub sealed_for: Option<ShardId>,
    /// The last `ABSORBED_MAX` shards that were absorbed by this shard, or by a shard whose range it inherited.
    /// Replicas of these shards that still run somewhere must end.
    pub absorbed: Vec<ShardId>,
    /// When versions were written. This shows which of them may be trimmed when the horizon advances.
    pub written: Written,
    /// Which changes may have been trimmed, for each part of the range.
    pub trimmed: Trimmed,
    /// If set, values that expire after this timestamp stay until they are deleted, because views contain them.
    pub keeps_expired_after: Option<Timestamp>,
    /// For a shard of a view: how far it has applied the changes of its sources.
    pub watermarks: Watermarks,
    /// For a source of views: how far all ranges of each view have applied its changes.
    #[doc(hidden)]
    pub delivery_marks: Arc<DeliveryMarks>,
    /// For a table with an owner: permits, notices and local views.
    #[doc(hidden)]
    pub ownership: Arc<Ownership>,
    /// For a shard of a view with cuts: its cut, and the round in progress.
    pub rounds: RoundState,
    /// For a shard of a view: where its partitions may be incomplete.
    pub gap_slots: GapSlots,
    /// For a table that a link feeds: the claim and the positions of the link.
    pub feeds: Feeds,
    /// The shard refuses the requests of nodes whose catalog cache is older than this revision (`applying::fence`). It
    /// only grows.
    pub fence: Timestamp,
    /// The transactions that have not ended.
    pub pending: Pending,
    /// For a carrier: index of the last entry that has applied a transaction over its guests.
    pub joint_at: u64,
    /// Raft's applied position and membership, opaque to the shard.
    pub mark: Option<Bytes>,
}

/// If no version was written for this many milliseconds, the next version begins a new period of writing.
const PERIOD_GAP_MS: u64 = 30_000;

/// A summary of when versions were written to a shard. When the horizon advances, the summary shows which version is
/// the last that may be trimmed. A consumer of changes that has received this version can continue, even if its
/// position is before the horizon.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Written {
    /// Timestamp of the last version.
    last: Timestamp,
    /// Timestamp of the first version in the last period of writing.
    since: Timestamp,
    /// Timestamp of the last version before the last period of writing.
    before: Timestamp,
    /// The longest pauses between earlier periods.
    earlier: Pauses,
}

impl Written {
    /// The timestamp of the last version; zero if none is recorded.
    pub fn last(&self) -> Timestamp {
        self.last
    }

    /// Records a new version.
    pub fn note(&mut self, timestamp: Timestamp) {
        if timestamp.millis() > self.last.millis().saturating_add(PERIOD_GAP_MS) {
            self.earlier.add(self.last_pause());
            self.before = self.last;
            self.since = timestamp;
        } else if timestamp < self.since {
            // A transaction has finished late.
            self.before = self.before.max(timestamp);
            self.earlier.interrupt(timestamp);
        }
        self.last = self.last.max(timestamp);
    }

    /// Whether the shard's first write came after `moment`. False if no write is recorded.
    pub fn began_after(&self, moment: Timestamp) -> bool {
        self.before == Timestamp::ZERO && moment < self.since
    }

    /// Whether a version may have been written after `after` and at or before `upto`.
    pub fn any_between(&self, after: Timestamp, upto: Timestamp) -> bool {
        self.until(upto) > after
    }

    /// An upper bound for the timestamp of the last version written at or before `moment`.
    fn until(&self, moment: Timestamp) -> Timestamp {
        if moment >= self.last {
            self.last
        } else if moment < self.since {
            self.before.min(moment)
        } else {
            moment
        }
    }

    fn last_pause(&self) -> Pause {
        Pause { from: self.before, to: self.since }
    }

    /// All known pauses, including the one since the last version.
    fn pauses(&self) -> impl Iterator<Item = Pause> {
        self.earlier.iter().chain([self.last_pause(), Pause { from: self.last, to: Timestamp::MAX }])
    }

    /// Combines the summaries of two shards that are merged.
    fn and(&self, other: &Written) -> Written {
        if self.last == Timestamp::ZERO || other.last == Timestamp::ZERO {
            // One of the shards was never written to.
            return if self.last == Timestamp::ZERO { *other } else { *self };
        }

        let shared = self.pauses().flat_map(|own| other.pauses().map(move |pause| pause.overlap(own)));
        Written {
            earlier: shared.filter(|pause| pause.to < Timestamp::MAX).collect(),
            last: self.last.max(other.last),
            since: self.since.min(other.since),
            before: self.before.max(other.before),
        }
    }
}

/// Which changes may have been trimmed. The shard's range is divided into parts. Each part is stored with its first key
/// and the last version that may have been trimmed in it; the part ends where the next one begins. If there are no
/// parts, nothing has been trimmed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Trimmed {
    parts: Vec<(Bytes, Timestamp)>,
}

impl Trimmed {
    /// The last version that may have been trimmed anywhere in `[start, end)`.
    pub fn within(&self, start: &[u8], end: &[u8]) -> Timestamp {
        let ends = self.parts.iter().skip(1).map(|(start, _)| Some(start)).chain([None]);
        let overlapping = self
            .parts
            .iter()
            .zip(ends)
            .filter(|((from, _), to)| &from[..] < end && to.is_none_or(|to| start < &to[..]));
        overlapping.map(|((_, upto), _)| *upto).max().unwrap_or_default()
    }

    fn raise(&mut self, start: &Bytes, upto: Timestamp) {
        if self.parts.is_empty() {
            self.parts.push((start.clone(), Timestamp::ZERO));
        }
        self.parts.iter_mut().for_each(|(_, known)| *known = upto.max(*known));
        self.parts.dedup_by(|next, part| next.1 == part.1);
    }

    fn split_off(&mut self, at: &Bytes) -> Trimmed {
        let first = self.parts.partition_point(|(start, _)| start < at);
        let mut right = self.parts.split_off(first);
        if let Some((_, upto)) = self.parts.last()
            && right.first().is_none_or(|(start, _)| start > at)
        {
            right.insert(0, (at.clone(), *upto));
        }
        Trimmed { parts: right }
    }
}

impl State {
    /// The applied state stored for a shard.
    pub fn load(reader: &dyn Reader, shard: ShardId) -> storage::Result<Option<State>> {
        match reader.get(Family::Data, &side::applied(shard), Tier::Disk)? {
            Lookup::Found(bytes) => State::decode(bytes).map(Some).map_err(storage::Error::from),
            Lookup::Missing => Ok(None),
            Lookup::NeedsDisk => unreachable!("a read of the disk tier always finds the answer"),
        }
    }

    /// The state of a shard that has applied nothing.
    pub fn fresh(table: TableId, start: Bytes, end: Bytes, epoch: Epoch) -> State {
        State {
            table,
            start,
            end,
            epoch,
            last_timestamp: Timestamp::ZERO,
            horizon: Timestamp::ZERO,
            keeps_expired_after: None,
            requests_from_ms: 0,
            issued_max_ms: 0,
            carried_until: Timestamp::ZERO,
            divided_at: 0,
            sealed_for: None,
            absorbed: Vec::new(),
            written: Written::default(),
            trimmed: Trimmed::default(),
            watermarks: Watermarks::default(),
            delivery_marks: Arc::default(),
            ownership: Arc::default(),
            rounds: RoundState::default(),
            gap_slots: GapSlots::default(),
            feeds: Feeds::default(),
            fence: Timestamp::ZERO,
            pending: Pending::default(),
            joint_at: 0,
            mark: None,
        }
    }

    /// The encoded keys of the shard.
    #[doc(hidden)]
    pub fn range(&self) -> KeyRange {
        KeyRange::new(self.start.clone(), self.end.clone())
    }

    /// The slots of a shard of a hash table.
    #[doc(hidden)]
    pub fn slots(&self) -> SlotRange {
        SlotRange::of_keys(&self.start, &self.end)
    }

    /// Whether the shard owns `encoded` and may serve it.
    pub fn owns(&self, encoded: &[u8]) -> bool {
        self.sealed_for.is_none() && self.start <= encoded && encoded < self.end
    }

    /// Whether the shard owns all of `[start, end)` and may serve it.
    pub fn owns_all(&self, start: &[u8], end: &[u8]) -> bool {
        self.sealed_for.is_none() && self.start <= start && end <= &self.end[..]
    }

    /// The timestamp up to which the shard gets no further versions. It is the last one, unless a transaction has locked
    /// a key in order to write it. In a view with cuts, it stays before the versions of an unfinished round.
    pub fn resolved(&self) -> Timestamp {
        self.resolved_within(&self.start, &self.end)
    }

    /// Like [`State::resolved`], for the encoded keys `[start, end)`.
    pub fn resolved_within(&self, start: &Bytes, end: &Bytes) -> Timestamp {
        let cut = self.rounds.visible_until();
        if self.written.last > cut { cut } else { KeySpan::Range(start, end).resolved(self) }
    }

    /// The horizon must not pass this timestamp.
    pub(super) fn horizon_max(&self) -> Timestamp {
        self.resolved().min(self.rounds.visible_until())
    }

    /// Notes the version of a transaction that has finished. A merge may have raised the horizon beyond its locks. Then
    /// the version may be trimmed before a follower of changes has received it.
    pub(super) fn note_late_version(&mut self, at: Timestamp) {
        if at <= self.horizon {
            self.trimmed.raise(&self.start, at);
        }
    }

    /// Reads the locks and commit records, which a decoded state lacks.
    pub fn with_pending(mut self, reader: &dyn Reader) -> storage::Result<State> {
        self.pending.load(reader, &self.start, &self.end)?;
        Ok(self)
    }

    /// How far compaction may trim the shard.
    pub(super) fn trimmable(&self) -> trivet_storage::Horizon {
        trivet_storage::Horizon {
            history: self.horizon,
            outcomes_before_ms: self.requests_from_ms,
            keeps_expired_after: self.keeps_expired_after,
        }
    }

    /// Raises the horizon. Versions that were replaced at or before it may be trimmed from now on.
    pub fn raise_horizon(&mut self, horizon: Timestamp) {
        if horizon > self.horizon {
            self.horizon = horizon;
            self.trimmed.raise(&self.start, self.written.until(horizon));
            self.written.earlier.trim(horizon);
        }
    }

    /// Whether the shard still has the rows of `[start, end)` as they were at a version, which may lie before the
    /// horizon.
    pub(crate) fn has_rows_at(&self, start: &[u8], end: &[u8], at: Timestamp) -> bool {
        at >= self.trimmed.within(start, end)
            || self.written.earlier.iter().any(|pause| pause.from <= at && self.horizon < pause.to)
    }

    /// Adds the history of the right shard, which this shard absorbs: trimmed changes, times of writing, watermarks,
    /// delivery marks, notices, feeds, the fence and transactions.
    pub fn take_past(&mut self, mut right: State) {
        if self.keeps_expired_after.or(right.keeps_expired_after).is_some() {
            // Each half may have lost the values that expired before its own limit.
            let limit = |state: &State| state.keeps_expired_after.unwrap_or(state.horizon);
            self.keeps_expired_after = Some(limit(self).max(limit(&right)));
        }

        let horizon = self.horizon.max(right.horizon);
        self.raise_horizon(horizon);
        right.raise_horizon(horizon);
        if self.trimmed != right.trimmed {
            // Give each of the two shards at least one part. Otherwise the last part of this shard would also cover the
            // range of the right one.
            self.trimmed.raise(&self.start, Timestamp::ZERO);
            right.trimmed.raise(&right.start, Timestamp::ZERO);
        }
        self.trimmed.parts.append(&mut right.trimmed.parts);

        self.written = self.written.and(&right.written);
        self.watermarks.append(right.watermarks);
        Arc::make_mut(&mut self.delivery_marks).append(&right.delivery_marks);
        let slots = SlotRange::of_keys(&self.start, &right.end);
        self.ownership = Arc::new(self.ownership.merged(&right.ownership, slots));
        self.rounds.append(right.rounds);
        self.gap_slots = self.gap_slots.and(right.gap_slots);
        self.feeds.append(right.feeds, [&self.start, &right.start, &right.end]);
        self.fence = self.fence.max(right.fence);
        self.pending.append(right.pending);
    }

    /// Removes and returns the trimmed changes and watermarks of the right part of the range, for the child of a split.
    pub fn split_past(&mut self, at: &Bytes) -> (Trimmed, Watermarks) {
        (self.trimmed.split_off(at), self.watermarks.split_off(at))
    }

    /// Narrows the delivery marks and the notices to this half of a split. `other` are the slots of the other half.
    pub(crate) fn narrow_beside(&mut self, other: SlotRange) {
        self.delivery_marks = Arc::new(self.delivery_marks.within(&self.range()));
        self.ownership = Arc::new(self.ownership.half(self.slots(), other));
    }

    /// Encodes the state for storage.
    pub fn encode(&self) -> Bytes {
        let record = log::AppliedState {
            mark: self.mark.clone().unwrap_or_default(),
            last_timestamp: self.last_timestamp.0,
            horizon: self.horizon.0,
            keeps_expired_after: self.keeps_expired_after.map(|after| after.0),
            epoch: self.epoch.0,
            start: self.start.clone(),
            end: self.end.clone(),
            table: self.table.0,
            requests_from_ms: self.requests_from_ms,
            issued_max_ms: self.issued_max_ms,
            carried_until: self.carried_until.0,
            divided_at: self.divided_at,
            sealed_for: self.sealed_for.map_or(0, |left| left.0),
            absorbed: self.absorbed.iter().map(|shard| shard.0).collect(),
            written_last: self.written.last.0,
            written_since: self.written.since.0,
            written_before: self.written.before.0,
            written_pauses: self.written.earlier.to_log(),
            trimmed: (self.trimmed.parts.iter())
                .map(|(start, upto)| log::Trimmed { start: start.clone(), upto: upto.0 })
                .collect(),
            watermarks: self.watermarks.encode(),
            delivery_marks: self.delivery_marks.to_log(),
            ownership: self.ownership.to_log(),
            rounds: self.rounds.to_log(),
            gap_slots: self.gap_slots.0,
            feeds: self.feeds.to_log(),
            fence: self.fence.0,
            voided: self.pending.voided.0,
            has_pending: !self.pending.is_empty(),
            joint_at: self.joint_at,
        };
        record.encode_to_vec().into()
    }

    /// Decodes a stored state.
    pub fn decode(bytes: Bytes) -> Result<State> {
        let record = log::AppliedState::decode(bytes)
            .map_err(|error| Error::new(Reason::Corruption, format!("an applied state cannot be decoded: {error}")))?;
        Ok(State {
            table: TableId(record.table),
            start: record.start,
            end: record.end,
            epoch: Epoch(record.epoch),
            last_timestamp: Timestamp(record.last_timestamp),
            horizon: Timestamp(record.horizon),
            keeps_expired_after: record.keeps_expired_after.map(Timestamp),
            requests_from_ms: record.requests_from_ms,
            issued_max_ms: record.issued_max_ms,
            carried_until: Timestamp(record.carried_until),
            divided_at: record.divided_at,
            sealed_for: (record.sealed_for != 0).then_some(ShardId(record.sealed_for)),
            absorbed: record.absorbed.into_iter().map(ShardId).collect(),
            written: Written {
                last: Timestamp(record.written_last),
                since: Timestamp(record.written_since),
                before: Timestamp(record.written_before),
                earlier: Pauses::from_log(&record.written_pauses),
            },
            trimmed: Trimmed {
                parts: record.trimmed.into_iter().map(|part| (part.start, Timestamp(part.upto))).collect(),
            },
            watermarks: Watermarks::decode(record.watermarks)
                .ok_or_else(|| Error::new(Reason::Corruption, "the watermarks of a view's shard cannot be decoded"))?,
            delivery_marks: Arc::new(DeliveryMarks::from_log(record.delivery_marks)),
            ownership: Arc::new(record.ownership.map(Ownership::from_log).unwrap_or_default()),
            feeds: record.feeds.map(Feeds::from_log).unwrap_or_default(),
            fence: Timestamp(record.fence),
            rounds: RoundState::from_log(record.rounds)?,
            gap_slots: GapSlots(record.gap_slots),
            pending: Pending::stored(Timestamp(record.voided), record.has_pending),
            joint_at: record.joint_at,
            mark: (!record.mark.is_empty()).then_some(record.mark),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_applied_state_of_a_shard_survives_encoding_and_decoding() {
        let mut state = State::fresh(TableId(4), "a".into(), "b".into(), Epoch(2));
        assert_eq!(State::decode(state.encode()).unwrap(), state);
        state.mark = Some("m".into());
        state.last_timestamp = Timestamp(9);
        state.horizon = Timestamp(8);
        state.keeps_expired_after = Some(Timestamp::ZERO);
        state.requests_from_ms = 7;
        state.issued_max_ms = 6;
        state.carried_until = Timestamp(5);
        state.divided_at = 4;
        state.fence = Timestamp(3);
        state.gap_slots = GapSlots(2);
        assert_eq!(State::decode(state.encode()).unwrap(), state);
        assert!(state.owns(b"a") && state.owns(b"az") && !state.owns(b"b"));
        assert!(state.owns_all(b"a", b"b") && !state.owns_all(b"a", b"ba"));
        state.sealed_for = Some(ShardId(3));
        state.absorbed = vec![ShardId(9), ShardId(2)];
        assert_eq!(State::decode(state.encode()).unwrap(), state);
        assert!(!state.owns(b"a") && !state.owns_all(b"a", b"b"), "a sealed shard serves nothing");
    }

    #[test]
    fn moving_the_trim_horizon_within_a_period_without_writes_trims_no_changes() {
        let hour = 3_600_000;
        let at = Timestamp::from_millis;
        let mut state = State::fresh(TableId(4), "a".into(), "z".into(), Epoch(1));
        let gone = |state: &State| state.trimmed.within(b"a", b"z");
        state.raise_horizon(at(10 * hour));
        assert_eq!(gone(&state), Timestamp::ZERO, "nothing was ever written");
        assert!(!state.written.began_after(state.horizon));
        state.written.note(at(11 * hour));
        assert_eq!([10, 11].map(|hours| state.written.began_after(at(hours * hour))), [true, false]);
        state.raise_horizon(at(12 * hour));
        assert_eq!(gone(&state), at(11 * hour), "this version may be trimmed, and none came since");
        // The shard is written to again after a long pause. A horizon within the pause trims no further changes.
        state.written.note(at(20 * hour));
        state.written.note(at(20 * hour + 1_000));
        state.raise_horizon(at(19 * hour));
        assert!(!state.written.began_after(state.horizon));
        assert_eq!(gone(&state), at(11 * hour));
        state.raise_horizon(at(20 * hour + 500));
        assert_eq!(gone(&state), at(20 * hour + 500));
        assert_eq!(State::decode(state.encode()).unwrap(), state);
    }

    #[test]
    fn merges_and_splits_preserve_the_trim_position_of_each_range() {
        let at = Timestamp::from_millis;
        let mut left = State::fresh(TableId(4), "a".into(), "m".into(), Epoch(1));
        left.written.note(at(1));
        left.raise_horizon(at(2));
        let mut right = State::fresh(TableId(4), "m".into(), "z".into(), Epoch(1));
        right.written.note(at(900_000));
        right.written.note(at(900_001));
        right.raise_horizon(at(900_000));
        let mut both = State { end: "z".into(), ..left.clone() };
        right.gap_slots = GapSlots(4);
        both.take_past(right);
        assert_eq!(both.gap_slots, GapSlots(4));
        assert_eq!(both.horizon, at(900_000));
        assert_eq!((both.trimmed.within(b"a", b"m"), both.trimmed.within(b"m", b"z")), (at(1), at(900_000)));
        assert_eq!(both.trimmed.within(b"l", b"n"), at(900_000));
        for (cut, first, second) in
            [("c", at(1), at(900_000)), ("m", at(1), at(900_000)), ("p", at(900_000), at(900_000))]
        {
            let mut one = both.clone();
            let (other, _) = one.split_past(&Bytes::copy_from_slice(cut.as_bytes()));
            assert_eq!((one.trimmed.within(b"a", cut.as_bytes()), other.within(cut.as_bytes(), b"z")), (first, second));
        }
        let mut none = State::fresh(TableId(4), "a".into(), "m".into(), Epoch(1));
        none.take_past(State::fresh(TableId(4), "m".into(), "z".into(), Epoch(1)));
        assert_eq!(none.trimmed.within(b"a", b"z"), Timestamp::ZERO);
    }

    #[test]
    fn requests_expire_after_the_retention_time() {
        let now = Timestamp::from_millis(REQUEST_RETENTION_MS + 5);
        assert_eq!(requests_from(now), 5);
        assert_eq!(requests_from(Timestamp::ZERO), 0);
    }
}
