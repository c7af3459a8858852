//! The outcomes of request ids: records stored with the data, and a cache of recent ones.
//!
//! Promise: a repeated request finds the first outcome, as long as the request is not older than the retention time.
//! Older requests are refused before their outcome is looked up (`requests_from_ms`), so a record may be dropped once
//! its request would be refused.
//!
//! Most requests succeed, return no sums, and give their first key a value. Their outcome follows from that version. So if
//! the table keeps history for longer than a request can be repeated, the version *carries the outcome*: the request's id is
//! stored in the version (`storage::mvcc::Origin`), and there is no record. For a put, that halves what storage has to write.
//! For a repeat, the replica searches the versions written around the request's time of issue. If the write was applied too
//! long before or after that time ([`carried_origin`]), the outcome is stored as a record.
//!
//! A record is stored in the column family `Data`, under the encoded key of the command's first key, so it moves with
//! its range. Therefore the first key is part of a request's identity. If an id is used again with the same first key
//! but a different payload, the request is refused. If the first key differs, the request counts as a new one. The time
//! of issue is part of the identity too, so a repeat must have the same time of issue.
//!
//! The cache can answer "never seen" without reading the disk, because it contains the records of *all* requests issued
//! at or after `covered_from_ms`. The cache evicts records by `issued_ms` alone, so this holds even if the clocks of
//! clients are wrong.

use std::collections::BTreeMap;

use bytes::Bytes;
use prost::Message;
use smallvec::SmallVec;
use trivet_base::catalog::SeenRequests;
use trivet_base::keyspace::side;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::transient;
use trivet_base::types::{Action, Error, Observed, Outcome, Reason, RequestId, Result, Timestamp, Versioned};
use trivet_storage::budget::{Evict, allocated};
use trivet_storage::mvcc::{self, Origin, Version};
use trivet_storage::{self as storage, Family, Lookup, Reader, Tier};
use trivet_wire::proto::internal as log;

use crate::applying::carrying_clients::CarryingClients;
use crate::proposing::command::Command;
use crate::proposing::proposal::Proposal;
use crate::state::{REQUEST_RETENTION_MS, State};

/// Maximum number of outcomes in memory per replica: several seconds of a busy shard's writes, about 2 MB.
pub const RECENT_OUTCOMES_MAX: usize = 8_192;
/// Maximum size of the values that the cached outcomes report for unmet conditions, in bytes.
const OBSERVED_BYTES_MAX: usize = 4 << 20;
/// The same limit while a storage batch is open. The cache does not copy further values, and drops their records when
/// the batch is stored.
const COPIED_BYTES_MAX: usize = 3 * OBSERVED_BYTES_MAX;
/// Maximum number of stored records that a summary reads. The calls to a fenced table wait meanwhile.
const SUMMARIZED_RECORDS_MAX: usize = 200_000;

/// Minimum history window of a table whose versions carry outcomes. Such a version must not be trimmed before its
/// request has expired. With a window this long, the request has normally expired by then. If it has not, the state
/// machine holds the horizon back.
pub const CARRYING_HISTORY_MS_MIN: u64 = 2 * REQUEST_RETENTION_MS;
/// A version can carry the outcome of its request only if its timestamp is at most this much earlier than the request's
/// time of issue. The tolerance allows for a difference between the clocks of client and leader.
pub const CARRIED_EARLY_MS: u64 = 500;
/// A version can carry the outcome of its request only if its timestamp is at most this much later than the request's
/// time of issue. This is enough for the first attempt on a busy shard. A longer interval would slow down repeated
/// requests: the shard searches all versions of the key in this interval for the outcome.
const CARRIED_LATE_MS: u64 = 2_000;

/// The outcome of a request, or a refusal that is the same on every replica.
pub type Verdict = Result<Outcome>;

/// The stored outcome of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OutcomeRecord {
    /// Fingerprint of the command (`Command::fingerprint`).
    pub fingerprint: u32,
    /// Timestamp at which the command was evaluated.
    pub decided: Timestamp,
    /// The answer that every repeat gets.
    pub verdict: Verdict,
}

impl OutcomeRecord {
    /// The response to a repeat: the same outcome, or `REQUEST_MISMATCH` if its payload differs.
    pub fn answer(&self, fingerprint: u32) -> Verdict {
        if self.fingerprint == fingerprint {
            self.verdict.clone()
        } else {
            Err(Error::new(
                Reason::RequestMismatch,
                "this request id was used for another write; give every write an id of its own",
            ))
        }
    }

    /// Encodes the record for storage, as a [`transient`] string.
    pub fn encode(&self) -> Bytes {
        let mut record =
            log::OutcomeRecord { fingerprint: self.fingerprint, timestamp: self.decided.0, ..Default::default() };
        match &self.verdict {
            Ok(outcome) => {
                record.applied = outcome.applied;
                record.tested = Some(outcome.timestamp.0).filter(|&tested| tested != self.decided.0);
                record.integers = outcome.integers.iter().map(|value| log::OptionalInteger { value: *value }).collect();
                if let Some(observed) = &outcome.observed {
                    record.failed_condition = Some(observed.condition);
                    record.observed = observed.current.as_ref().map(|current| log::ObservedValue {
                        timestamp: current.timestamp.0,
                        value: current.value.clone(),
                        expires_ms: current.expires_ms,
                    });
                }
            }
            Err(error) => {
                record.reason = Some(error.reason.as_str().to_owned());
                record.message = Some(error.message.clone());
            }
        }

        transient::build(record.encoded_len(), |out| record.encode(out).expect("the buffer grows"))
    }

    /// Decodes a stored record.
    pub fn decode(bytes: Bytes) -> Result<OutcomeRecord> {
        let record = log::OutcomeRecord::decode(bytes)
            .map_err(|error| Error::new(Reason::Corruption, format!("an outcome record cannot be decoded: {error}")))?;

        let verdict = match record.reason {
            Some(reason) => {
                Err(Error::new(Reason::parse(&reason).unwrap_or(Reason::Internal), record.message.unwrap_or_default()))
            }
            None => Ok(Outcome {
                applied: record.applied,
                timestamp: Timestamp(record.tested.unwrap_or(record.timestamp)),
                integers: record.integers.into_iter().map(|integer| integer.value).collect(),
                observed: record.failed_condition.map(|condition| Observed {
                    condition,
                    current: record.observed.map(|current| Versioned {
                        timestamp: Timestamp(current.timestamp),
                        value: current.value,
                        expires_ms: current.expires_ms,
                    }),
                }),
            }),
        };

        Ok(OutcomeRecord { fingerprint: record.fingerprint, decided: Timestamp(record.timestamp), verdict })
    }
}

/// The origin by which the first of a command's new `versions` carries its outcome. `None` if the outcome needs a record.
pub fn carried_origin(
    command: &Command,
    proposal: &Proposal,
    record: &OutcomeRecord,
    versions: &[(Bytes, Version)],
) -> Option<Origin> {
    let write = &command.write;
    let request = write.request.filter(|_| proposal.versions_carry_outcomes)?;
    let is_single_put = write.conditions.is_empty()
        && matches!(write.operations.as_slice(), [operation] if matches!(operation.action, Action::Put { .. }));
    if !is_single_put && !command.settings.carries_outcome {
        return None;
    }

    // A repeat searches only the values of the first key, and learns nothing but their version.
    let (key, version) = versions.first()?;
    let outcome = record.verdict.as_ref().ok().filter(|outcome| outcome.applied)?;
    let has_sums = !outcome.integers.is_empty() && !planted::is(Bug::CarriedOutcomeLosesSums);
    let is_found = Some(key) == write.keys().next() && version.value.is_some();

    let (from, to) = carried_within(request.issued_ms);
    let is_timely = (from..=to).contains(&record.decided);
    (is_found && is_timely && !has_sums).then_some(Origin { request, fingerprint: record.fingerprint })
}

/// The first and last timestamp of versions that may carry the outcome of a request issued at `issued_ms`.
fn carried_within(issued_ms: u64) -> (Timestamp, Timestamp) {
    let from = Timestamp::from_millis(issued_ms.saturating_sub(CARRIED_EARLY_MS));
    let beyond = Timestamp::from_millis(issued_ms.saturating_add(CARRIED_LATE_MS + 1));
    (from, beyond.previous())
}

/// The earliest timestamp of a version that may carry the outcome of a request that the shard still accepts. The shard
/// accepts requests issued at `requests_from_ms` or later.
pub fn carried_from(requests_from_ms: u64) -> Timestamp {
    carried_within(requests_from_ms).0
}

/// The oldest `issued_ms` of requests whose outcomes certainly still exist. Normally this is `requests_from_ms`. It is
/// later if versions that carry outcomes may have been trimmed: versions up to `carried_until` may carry outcomes, and
/// versions up to `horizon` may have been trimmed.
pub fn answerable_from(horizon: Timestamp, carried_until: Timestamp, requests_from_ms: u64) -> u64 {
    let carried_from = carried_from(requests_from_ms);
    if carried_until < carried_from || horizon < carried_from {
        return requests_from_ms;
    }
    horizon.millis().saturating_add(CARRIED_EARLY_MS + 1)
}

/// Finds the outcome of a request in its record or its version. Reads the disk.
pub fn stored(
    reader: &dyn Reader,
    place: &OutcomeKey,
    carried_until: Timestamp,
) -> storage::Result<Option<OutcomeRecord>> {
    match recorded(reader, place)? {
        None => carried(reader, place, carried_until),
        record => Ok(record),
    }
}

/// Finds the stored record of a request. Reads the disk.
pub fn recorded(reader: &dyn Reader, (anchor, request): &OutcomeKey) -> storage::Result<Option<OutcomeRecord>> {
    match reader.get(Family::Data, &side::outcome(anchor, request), Tier::Disk)? {
        Lookup::Found(bytes) => OutcomeRecord::decode(bytes).map(Some).map_err(storage::Error::from),
        Lookup::Missing => Ok(None),
        Lookup::NeedsDisk => unreachable!("a read of the disk tier always finds the answer"),
    }
}

/// Like [`RecentOutcomes::seen_by`], from the stored records. `None` if there are too many. Reads the disk.
pub fn seen_on_disk(reader: &dyn Reader, state: &State) -> storage::Result<Option<SeenRequests>> {
    // The outcome of an earlier request may be in a version, or trimmed.
    let carried_ms = state.carried_until.millis().saturating_add(CARRIED_EARLY_MS + 1);
    let mut seen = SeenRequests::all_before(carried_ms.max(state.requests_from_ms));

    let is_complete = visit_stored(reader, state, |request| seen.insert(request))?;
    Ok(is_complete.then_some(seen))
}

/// Calls `visit` for the request of each stored record. Returns false if there are too many. Reads the disk.
pub fn visit_stored(reader: &dyn Reader, state: &State, mut visit: impl FnMut(&RequestId)) -> storage::Result<bool> {
    let (start, end) = side::outcome_range(&state.start, &state.end);
    let mut cursor = reader.cursor(Family::Data, &start, &end);
    cursor.seek_first();

    for _ in 0..SUMMARIZED_RECORDS_MAX {
        let Some((key, _)) = cursor.entry() else { return cursor.status().map(|()| true) };
        let undecodable = || storage::Error::corruption("the key of an outcome record cannot be decoded");
        let (_, request) = side::outcome_split(key).ok_or_else(undecodable)?;
        visit(&request);
        cursor.next();
    }
    Ok(false)
}

/// Finds the version that carries the outcome of a request, and makes a record from it. Reads the disk.
pub fn carried(
    reader: &dyn Reader,
    (anchor, request): &OutcomeKey,
    carried_until: Timestamp,
) -> storage::Result<Option<OutcomeRecord>> {
    let (from, to) = carried_within(request.issued_ms);
    if carried_until < from {
        return Ok(None);
    }

    let found = mvcc::written_by(reader, anchor, request, from, to)?;
    Ok(found.map(|(timestamp, Origin { fingerprint, .. })| {
        let verdict = Ok(Outcome { applied: true, timestamp, ..Outcome::default() });
        OutcomeRecord { fingerprint, decided: timestamp, verdict }
    }))
}

/// Identifies a record: the encoded key of the command's first key, and the request id with its time of issue. Lookups
/// in the cache and on the disk must both compare all these fields. Otherwise they could disagree on whether a request
/// was seen.
pub type OutcomeKey = (Bytes, RequestId);

/// The key of a cached record: the request's time of issue, then the parts of its [`OutcomeKey`].
type ByAge = (u64, RequestId, SmallVec<u8, INLINE_KEY_BYTES>);

/// A cached record needs no allocation for a key of this length, such as an encoded order id.
const INLINE_KEY_BYTES: usize = 32;

/// The recent records of one replica.
#[derive(Debug)]
pub struct RecentOutcomes {
    /// Ordered by the time of issue first. So lookups and insertions of new requests touch only the last few nodes of
    /// the tree, which stay in the processor's cache.
    records: BTreeMap<ByAge, OutcomeRecord>,
    covered_from_ms: u64,
    /// The requests that `records` lacks, by client.
    evicted: SeenRequests,
    records_max: usize,
    /// The size of the values in `records`.
    observed_bytes: usize,
    /// The memory of `records`, with these values.
    memory: usize,
    /// Also covers the requests whose records were evicted.
    pub carrying: CarryingClients,
}

/// Result of a lookup in the cache.
#[derive(Debug, PartialEq, Eq)]
pub enum CachedOutcome<'a> {
    /// The request was seen and has this record.
    Seen(&'a OutcomeRecord),
    /// The request was never seen.
    Unseen,
    /// The request may be older than the cache covers: read the disk.
    Unknown,
}

impl RecentOutcomes {
    /// An empty cache. It covers only requests issued after `issued_max_ms`, the newest time of issue ever stored (0 if
    /// none).
    pub fn new(issued_max_ms: u64, records_max: usize) -> RecentOutcomes {
        assert!(records_max > 0, "the cache must hold at least one record");
        let covered_from_ms = if issued_max_ms == 0 { 0 } else { issued_max_ms.saturating_add(1) };
        RecentOutcomes {
            records: BTreeMap::new(),
            covered_from_ms,
            evicted: SeenRequests::all_before(covered_from_ms),
            records_max,
            observed_bytes: 0,
            memory: 0,
            carrying: CarryingClients::new(if planted::is(Bug::CarriedOutcomeSkipped) { 0 } else { covered_from_ms }),
        }
    }

    /// Stops the cache from answering "never seen" for requests issued up to `issued_max_ms`. Call this after the shard
    /// has absorbed another shard, because the cache lacks the requests of that shard. Records inserted since the last
    /// [`trim`](RecentOutcomes::trim) stay until the next one, because they may not be stored yet.
    pub fn forget_until(&mut self, issued_max_ms: u64) {
        self.covered_from_ms = self.covered_from_ms.max(issued_max_ms.saturating_add(1));
        self.evicted.merge(&SeenRequests::all_before(issued_max_ms.saturating_add(1)));
        self.carrying.forget_until(issued_max_ms);
    }

    /// Says whether the shard has seen a request, as far as the cache can tell.
    pub fn find(&self, (anchor, request): &OutcomeKey) -> CachedOutcome<'_> {
        match self.records.get(&(request.issued_ms, *request, anchor[..].into())) {
            Some(record) => CachedOutcome::Seen(record),
            None if request.issued_ms >= self.covered_from_ms => CachedOutcome::Unseen,
            None => CachedOutcome::Unknown,
        }
    }

    /// A summary of all requests that the shard with this state has seen, also of those that the cache lacks.
    pub fn seen_by(&self, state: &State) -> SeenRequests {
        if state.issued_max_ms == 0 {
            return SeenRequests::default();
        }

        // Clients whose requests have all expired need no space in the summary.
        let mut by_client = SeenRequests::all_before(state.requests_from_ms);
        by_client.merge(&self.evicted);

        let before_ms = self.covered_from_ms.min(state.issued_max_ms.saturating_add(1));
        let mut seen = SeenRequests::all_before(before_ms).narrowed(by_client);
        for (_, request, _) in self.records.keys().filter(|(_, _, anchor)| state.owns(anchor)) {
            seen.insert(request);
        }
        seen
    }

    /// Adds a record, which may not be stored yet. The cache holds the record at least until the next
    /// [`trim`](RecentOutcomes::trim), whatever its age.
    pub fn insert(&mut self, (anchor, request): OutcomeKey, mut record: OutcomeRecord) {
        // Key and value are copied, because a slice would keep its whole log entry in memory.
        if let Some(value) = observed_value(&mut record.verdict) {
            if self.observed_bytes <= COPIED_BYTES_MAX {
                *value = Bytes::copy_from_slice(value);
            } else {
                self.forget_until(request.issued_ms);
            }
            self.observed_bytes += value.len();
        }

        self.memory += memory_of(&anchor, &record);
        let key = (request.issued_ms, request, anchor[..].into());
        if let Some(replaced) = self.records.insert(key, record) {
            self.note_removed(&anchor, replaced);
        }
    }

    fn note_removed(&mut self, anchor: &[u8], mut record: OutcomeRecord) {
        self.memory -= memory_of(anchor, &record);
        self.observed_bytes -= observed_value(&mut record.verdict).map_or(0, |value| value.len());
    }

    /// Drops the oldest records until the cache is within its limits. Store all inserted records first, because the
    /// shard reads a dropped record from the disk.
    pub fn trim(&mut self) {
        self.evict_to(usize::MAX);
    }
}

impl Evict for RecentOutcomes {
    fn memory(&self) -> usize {
        self.memory + self.evicted.memory_of_clients()
    }

    fn evict_to(&mut self, bytes_max: usize) {
        while let Some((&(issued_ms, ..), _)) = self.records.first_key_value() {
            let is_full = self.records.len() > self.records_max || self.observed_bytes > OBSERVED_BYTES_MAX;
            if is_full || self.memory() > bytes_max {
                // The other records of this millisecond go too, because the cache no longer covers it.
                self.covered_from_ms = self.covered_from_ms.max(issued_ms.saturating_add(1));
            } else if issued_ms >= self.covered_from_ms {
                break;
            }

            if let Some(((_, request, anchor), oldest)) = self.records.pop_first() {
                self.evicted.insert_client(&request);
                self.note_removed(&anchor, oldest);
            }
        }

        if self.memory() > bytes_max {
            self.evicted = SeenRequests::all_before(self.covered_from_ms);
        }
    }
}

/// The memory of a cached record. Keys arrive in ascending order, which leaves the nodes of the tree half empty.
fn memory_of(anchor: &[u8], record: &OutcomeRecord) -> usize {
    let details = match &record.verdict {
        Ok(outcome) => {
            let current = outcome.observed.as_ref().and_then(|observed| observed.current.as_ref());
            size_of_val(outcome.integers.as_slice()) + current.map_or(0, |current| allocated(current.value.len()))
        }
        Err(error) => error.message.len(),
    };
    let key = if anchor.len() > INLINE_KEY_BYTES { allocated(anchor.len()) } else { 0 };
    2 * size_of::<(ByAge, OutcomeRecord)>() + key + details
}

/// The value that an outcome reports for an unmet condition.
pub fn observed_value(verdict: &mut Verdict) -> Option<&mut Bytes> {
    Some(&mut verdict.as_mut().ok()?.observed.as_mut()?.current.as_mut()?.value)
}

#[cfg(test)]
mod tests {
    use trivet_base::types::{Epoch, TableId};

    use super::*;

    fn at(sequence: u64, issued_ms: u64) -> OutcomeKey {
        (Bytes::from_static(b"anchor"), RequestId { client: 1, sequence, issued_ms })
    }

    fn record() -> OutcomeRecord {
        let verdict = Ok(Outcome { applied: true, ..Outcome::default() });
        OutcomeRecord { fingerprint: 1, decided: Timestamp::ZERO, verdict }
    }

    #[test]
    fn outcome_records_survive_encoding_and_decoding() {
        let outcomes = [
            Ok(Outcome { applied: true, timestamp: Timestamp(3), integers: vec![None, Some(-4)], observed: None }),
            Ok(Outcome {
                applied: false,
                timestamp: Timestamp(3),
                integers: vec![],
                observed: Some(Observed {
                    condition: 0,
                    current: Some(Versioned {
                        timestamp: Timestamp(2),
                        value: Bytes::from_static(b"v"),
                        expires_ms: Some(9),
                    }),
                }),
            }),
            Ok(Outcome {
                applied: false,
                timestamp: Timestamp(3),
                integers: vec![],
                observed: Some(Observed { condition: 2, current: None }),
            }),
            Err(Error::new(Reason::NotAnInteger, "no")),
        ];
        for verdict in outcomes {
            let record = OutcomeRecord { fingerprint: 6, decided: Timestamp(3), verdict };
            assert_eq!(OutcomeRecord::decode(record.encode()).unwrap(), record);
        }
    }

    #[test]
    fn recent_outcomes_keep_no_log_entry_and_few_large_values_in_memory() {
        let entry = Bytes::from(vec![7; OBSERVED_BYTES_MAX / 2]);
        let key = |number| (entry.slice(..4), at(number, number).1);
        let mut cache = RecentOutcomes::new(0, 100);
        for number in 1..=3 {
            let current = Some(Versioned { timestamp: Timestamp(2), value: entry.clone(), expires_ms: None });
            let unmet = Outcome { observed: Some(Observed { condition: 0, current }), ..Outcome::default() };
            cache.insert(key(number), OutcomeRecord { verdict: Ok(unmet), ..record() });
            cache.trim();
        }
        assert!(entry.is_unique());
        assert_eq!(cache.find(&key(1)), CachedOutcome::Unknown);
        assert!(matches!(cache.find(&key(2)), CachedOutcome::Seen(_)));
    }

    #[test]
    fn a_request_id_reused_with_a_different_payload_is_refused() {
        assert!(record().answer(1).is_ok());
        assert_eq!(record().answer(2).unwrap_err().reason, Reason::RequestMismatch);
    }

    #[test]
    fn a_new_outcome_cache_reports_older_requests_as_unknown() {
        let cache = RecentOutcomes::new(100, 10);
        assert_eq!(cache.find(&at(1, 100)), CachedOutcome::Unknown);
        assert_eq!(cache.find(&at(1, 101)), CachedOutcome::Unseen);
        assert_eq!(RecentOutcomes::new(0, 10).find(&at(1, 0)), CachedOutcome::Unseen);
    }

    #[test]
    fn the_outcome_cache_never_reports_an_evicted_request_as_unseen() {
        let mut cache = RecentOutcomes::new(0, 4);
        // The clocks of clients differ: times of issue arrive in any order, several in one millisecond.
        let issued = [50u64, 10, 50, 10, 60, 20, 50, 70, 10, 65];
        for (sequence, &when) in issued.iter().enumerate() {
            cache.insert(at(sequence as u64, when), record());
            assert!(matches!(cache.find(&at(sequence as u64, when)), CachedOutcome::Seen(_)));
            cache.trim();
            for (earlier, &when) in issued.iter().enumerate().take(sequence + 1) {
                assert_ne!(cache.find(&at(earlier as u64, when)), CachedOutcome::Unseen);
            }
            assert!(cache.records.len() <= 4);
        }
        assert_eq!(cache.find(&at(99, 71)), CachedOutcome::Unseen);
    }

    #[test]
    fn a_summary_knows_the_clients_of_evicted_requests() {
        let mut state = State::fresh(TableId(1), Bytes::new(), Bytes::from_static(b"z"), Epoch(1));
        state.issued_max_ms = 2_010;
        let mut cache = RecentOutcomes::new(0, 4);
        for number in 1..=10 {
            cache.insert(at(number, 2_000 + number), record());
            cache.trim();
        }

        let of_slow_client = RequestId { client: 2, sequence: 1, issued_ms: 1_000 };
        assert!(!cache.seen_by(&state).may_contain(&of_slow_client));
        for bytes_max in [usize::MAX, 0] {
            cache.evict_to(bytes_max);
            assert!((1..=10).all(|number| cache.seen_by(&state).may_contain(&at(number, 2_000 + number).1)));
        }
    }

    #[test]
    fn requests_that_the_memory_budget_evicts_are_looked_up_on_the_disk() {
        let mut cache = RecentOutcomes::new(0, 100);
        (1..=10).for_each(|number| cache.insert(at(number, number), record()));

        // Half of the records, and the entry of their client.
        cache.evict_to(cache.memory() / 2 + 100);
        assert_eq!(cache.find(&at(5, 5)), CachedOutcome::Unknown);
        assert_eq!(cache.find(&at(6, 6)), CachedOutcome::Seen(&record()));

        cache.evict_to(0);
        assert_eq!([cache.find(&at(10, 10)), cache.find(&at(11, 11))], [CachedOutcome::Unknown, CachedOutcome::Unseen]);
        assert_eq!(cache.memory(), 0);
    }
}
