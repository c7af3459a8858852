//! Applies proposals to the keys of one shard, and publishes the results to the shard's readers.
//!
//! The state machine of a group has one [`Ledger`] for its own shard, and that of a carrier one more for each guest.
//! All ledgers of a state machine add their effects to the same [`ApplyBatch`], which becomes one storage batch.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use smallvec::SmallVec;
use trivet_base::keyspace::{side, version};
use trivet_base::runtime::Instant;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{Error, Outcome, Outcomes, Reason, RequestId, ShardId, Timestamp};
use trivet_storage::mvcc::{Origin, Version};
use trivet_storage::{self as storage, Batch, Engine, Family};

use crate::applying::clients_ahead;
use crate::applying::evaluate::{Evaluated, evaluate};
use crate::applying::outcomes::{self, CachedOutcome, OutcomeKey, OutcomeRecord, RecentOutcomes, Verdict};
use crate::applying::scratch::{Scratch, run_step};
use crate::applying::work_limits::{ENTRY_READ_BYTES_MAX, deferral};
use crate::changes::marks::MarkCommand;
use crate::changes::tail::AppliedChanges;
use crate::proposing::command::Command;
use crate::proposing::proposal::{Absorb, Proposal, Split};
use crate::resizing::merging;
use crate::resizing::splitting::{self, Home, ReplicaEvent};
use crate::shared::{ChecksumMark, SharedState};
use crate::state::{REQUEST_RETENTION_MS, State, dated_in_future, request_expired, requests_from};
use crate::transactions::{Neighbours, TransactionStep};
use crate::{metrics, views};

/// Maximum number of checksum marks per replica: the newest one, and the previous one for late requests. Each mark
/// keeps a storage snapshot open.
const CHECKSUM_MARKS_MAX: usize = 2;

/// Compaction drops the outcome records of requests issued before a limit. The replica passes a new limit to compaction
/// only if the limit has advanced by at least this much, or if the horizon has changed.
const REQUESTS_PUBLISHED_EVERY_MS: u64 = 10_000;

/// The effects of the entries that are applied together.
pub(crate) struct ApplyBatch<'a> {
    pub engine: &'a dyn Engine,
    pub home: &'a Home,
    pub recent: &'a mut RecentOutcomes,
    pub scratch: Scratch<'a>,
    pub batch: Batch,
    /// The encoded keys without stored versions whose rows in `batch` enter the row cache.
    pub created: Vec<Bytes>,
    /// Changes to the set of replicas on this node.
    pub events: Vec<ReplicaEvent>,
    /// Changes that belong in `batch`. Only planted faults use this field, to write them in a second batch.
    pub late: Batch,
    /// The number of applied commands, for a metric.
    pub commands: usize,
    /// The number of times that a view has taken attached effects, for a metric.
    pub attached: usize,
}

impl ApplyBatch<'_> {
    /// Adds a record to the batch, within the bound on memory.
    fn put(&mut self, key: Bytes, stored: Bytes) -> storage::Result<()> {
        self.batch.put(Family::Data, key, self.scratch.spill.hold(stored)?);
        Ok(())
    }

    /// Bounds the memory of the value that an unmet condition reports. Returns its size.
    fn hold_observed(&mut self, verdict: &mut Verdict) -> storage::Result<usize> {
        let Some(value) = outcomes::observed_value(verdict) else { return Ok(0) };
        *value = self.scratch.spill.hold(std::mem::take(value))?;
        Ok(value.len())
    }
}

/// The applied state of one shard on this node.
pub(crate) struct Ledger {
    pub shard: ShardId,
    pub shared: Arc<SharedState>,
    pub state: State,
    /// The limits that compaction uses now: the horizon for versions, and the oldest accepted request time for outcome
    /// records. `None` if they must be passed to compaction again.
    published: Option<(Timestamp, u64)>,
    /// Whether entries were applied since the state was published.
    open: bool,
    /// The changes that the unpublished entries have made, for the tail. `None` if no consumer follows the shard, or if
    /// the state has also changed by other means.
    followed: Option<Vec<AppliedChanges>>,
    /// The versions that the unpublished entries have removed: the encoded keys, by timestamp.
    removed: BTreeMap<Timestamp, BTreeSet<Bytes>>,
    /// The checksum marks among the unpublished entries: name, log index and state.
    marks: Vec<(u64, u64, State)>,
    /// The cached groups, if the shard belongs to an aggregate.
    pub groups: views::Groups,
}

impl Ledger {
    /// Creates the ledger. Readers see `state` at once, so it must be stored before they get `shared`.
    pub fn new(shard: ShardId, state: State) -> Ledger {
        let shared = Arc::new(SharedState::new(state.clone()));
        let groups = views::Groups::default();
        Ledger {
            shard,
            shared,
            state,
            published: None,
            open: false,
            followed: None,
            removed: BTreeMap::new(),
            marks: Vec::new(),
            groups,
        }
    }

    /// Prepares for entries. Returns false if the ledger is open already; [`Ledger::publish`] closes it.
    pub fn open(&mut self) -> bool {
        if self.open {
            return false;
        }
        self.followed = self.shared.tail.lock().is_kept().then(Vec::new);
        self.open = true;
        true
    }

    /// Publishes the state to readers and consumers. Call it when the state is stored.
    pub fn publish(&mut self, engine: &dyn Engine, now: Instant) {
        self.open = false;

        // The tail stays locked until the state is published, so a consumer sees both at the same log position.
        let mut tail = self.shared.tail.lock();
        match self.followed.take() {
            Some(applied) => tail.push(applied, now),
            None if planted::is(Bug::TailAcrossAGap) => {}
            None => tail.restart(self.state.last_timestamp),
        }
        for (timestamp, keys) in std::mem::take(&mut self.removed) {
            tail.remove(timestamp, &keys);
        }
        self.shared.state.store(Arc::new(self.state.clone()));
        drop(tail);
        self.shared.applied.send_replace(self.state.last_timestamp);

        // An earlier mark may have delayed the horizon, and an idle shard gets no other entries than marks.
        if self.marks.first().is_some_and(|(_, _, state)| state.trimmable() == self.state.trimmable()) {
            self.publish_horizon(engine);
        }

        for (name, index, state) in self.marks.drain(..) {
            let mark = ChecksumMark { name, index, reader: engine.snapshot(), state, noted: now };
            let mut kept = self.shared.marks.lock();
            kept.push(Arc::new(mark));
            if kept.len() > CHECKSUM_MARKS_MAX {
                kept.remove(0);
            }
            drop(kept);
            self.shared.marked.send_modify(|count| *count += 1);
        }

        // Do this only after the marks are set: compaction must not drop versions that their checksums include.
        self.publish_horizon(engine);
    }

    /// Publishes the state of an installed snapshot.
    pub fn replace(&mut self, state: State, engine: &dyn Engine, now: Instant) {
        self.state = state;
        self.published = None;
        self.groups.invalidate();
        self.publish(engine, now);
    }

    /// The outcome record of a request, from memory or from storage. `None` if the request is new.
    fn find_record(&self, place: &OutcomeKey, work: &ApplyBatch<'_>) -> storage::Result<Option<OutcomeRecord>> {
        match work.recent.find(place) {
            CachedOutcome::Seen(record) => Ok(Some(record.clone())),
            CachedOutcome::Unseen => Ok(None),
            CachedOutcome::Unknown if work.recent.carrying.may_contain(&place.1) => {
                outcomes::stored(work.engine, place, self.state.carried_until)
            }
            CachedOutcome::Unknown => outcomes::recorded(work.engine, place),
        }
    }

    /// The answer to a request that this shard has seen before. `None` if the request is new, or has no id.
    pub fn first_outcome(
        &self,
        anchor: &Bytes,
        request: Option<RequestId>,
        fingerprint: u32,
        work: &ApplyBatch<'_>,
    ) -> storage::Result<Option<Verdict>> {
        let Some(request) = request else { return Ok(None) };
        let record = self.find_record(&(anchor.clone(), request), work)?;
        Ok(record.map(|record| {
            ::metrics::counter!(metrics::REPEATS).increment(1);
            record.answer(fingerprint)
        }))
    }

    /// Stores the outcome of a request, unless its version carries it.
    pub fn store_outcome(
        &mut self,
        anchor: &Bytes,
        request: Option<RequestId>,
        mut record: OutcomeRecord,
        is_carried: bool,
        work: &mut ApplyBatch<'_>,
    ) -> storage::Result<()> {
        let Some(request) = request else { return Ok(()) };
        if is_carried {
            self.state.carried_until = record.decided;
            work.recent.carrying.insert(&request);
        } else {
            work.put(side::outcome(anchor, &request), record.encode())?;
            work.hold_observed(&mut record.verdict)?;
        }

        self.state.issued_max_ms = self.state.issued_max_ms.max(request.issued_ms);
        if clients_ahead::is_ahead(&request, self.state.last_timestamp) {
            self.shared.clients_ahead.lock().seen.insert_client(&request);
        }

        // Insert the record before the batch is stored, because the same batch may contain a repeat.
        work.recent.insert((anchor.clone(), request), record);
        Ok(())
    }

    /// Takes the next timestamp for a write, `earliest` or a later one.
    pub fn advance(&mut self, earliest: Timestamp) -> Timestamp {
        let timestamp = earliest.max(self.state.last_timestamp.next());
        self.state.last_timestamp = timestamp;
        self.state.requests_from_ms = self.state.requests_from_ms.max(requests_from(timestamp));
        timestamp
    }

    /// Evaluates the write of a command, all of whose keys this shard owns.
    pub fn evaluate(&self, command: &Command, at: Timestamp, work: &mut ApplyBatch<'_>) -> storage::Result<Evaluated> {
        evaluate(&command.write, &command.settings, at, &|_| self.state.horizon, &mut work.scratch)
    }

    /// Applies the commands of a proposal until they have read too much, and defers the others.
    fn apply_commands(
        &mut self,
        proposal: &Proposal,
        mut neighbours: Option<&mut Neighbours<'_>>,
        work: &mut ApplyBatch<'_>,
        outcomes: &mut Outcomes,
    ) -> storage::Result<()> {
        let read_before = work.scratch.read_bytes;
        outcomes.reserve(proposal.commands.len());
        for (done, command) in proposal.commands.iter().enumerate() {
            if command.settings.limits_work && work.scratch.read_bytes - read_before >= ENTRY_READ_BYTES_MAX {
                outcomes.extend(std::iter::repeat_n(Err(deferral()), proposal.commands.len() - done));
                break;
            }

            let is_full = work.scratch.is_full();
            let mut verdict =
                run_step(is_full, || self.apply_command(command, proposal, neighbours.as_deref_mut(), work))?;
            // A repeat is not evaluated, but it reads the value in its stored outcome.
            work.scratch.read_bytes += work.hold_observed(&mut verdict)?;
            work.commands += 1;
            outcomes.push(verdict);
        }
        Ok(())
    }

    /// Evaluates one command of a proposal and adds its effects to the batch.
    fn apply_command(
        &mut self,
        command: &Command,
        proposal: &Proposal,
        neighbours: Option<&mut Neighbours<'_>>,
        work: &mut ApplyBatch<'_>,
    ) -> storage::Result<Verdict> {
        let stamped = proposal.stamped;
        if let Err(refusal) = self.admit(command, stamped) {
            return Ok(Err(refusal));
        }

        // Only writes need request ids. Positions, revisions and generations make a repeat of the others harmless.
        if let Some(view) = &command.view {
            let timestamp = stamped.max(self.state.last_timestamp.next());
            let (verdict, versions) =
                views::decide(view, timestamp, &mut self.state, &mut self.groups, &mut work.scratch)?;
            self.store_versions(timestamp, versions, None, work)?;
            return Ok(verdict);
        }
        if let Some(round) = &command.round {
            return self.apply_round(round, stamped, work);
        }
        if let Some(feed) = &command.feed {
            return self.apply_link(feed, stamped, work);
        }
        if let Some(owner) = &command.owner {
            return Ok(self.apply_ownership(owner, stamped));
        }
        if let Some(mark) = &command.delivered {
            return Ok(self.apply_delivery_mark(mark));
        }
        if command.fence != Timestamp::ZERO {
            return Ok(self.apply_fence(command.fence, work));
        }
        match (command.step.as_deref(), neighbours) {
            (Some(TransactionStep::Joint { others, now }), Some(neighbours)) => {
                self.apply_joint(command, (others, *now), proposal, neighbours, work)
            }
            (Some(step), neighbours) => self.apply_step(command, step, stamped, neighbours, work),
            (None, neighbours) => self.apply_write(command, proposal, neighbours, work),
        }
    }

    /// Applies a client's write whose keys all lie in this shard. The caller has admitted the command.
    fn apply_write(
        &mut self,
        command: &Command,
        proposal: &Proposal,
        neighbours: Option<&mut Neighbours<'_>>,
        work: &mut ApplyBatch<'_>,
    ) -> storage::Result<Verdict> {
        let write = &command.write;
        let Some(anchor) = write.keys().next() else {
            return Ok(Err(Error::new(Reason::BatchTooLarge, "a batch needs at least one operation or condition")));
        };

        // A repeat gets its first outcome, even if a fence, a claim or a lock would refuse the write now.
        let fingerprint = command.fingerprint();
        if let Some(first) = self.first_outcome(anchor, write.request, fingerprint, work)? {
            return Ok(first);
        }

        if let Err(refusal) = self.state.admit_write(&command.settings) {
            return Ok(Err(refusal));
        }
        if let Err(refusal) = self.state.pending.check_unlocked(write)
            && !planted::is(Bug::WriteIgnoresLock)
        {
            return Ok(Err(refusal));
        }

        let timestamp = self.advance(proposal.stamped);
        let Evaluated { verdict, versions, created_key, .. } = self.evaluate(command, timestamp, work)?;
        if let Err(refusal) = self.check_permits(&versions, &mut work.scratch)? {
            return Ok(Err(refusal));
        }

        // From here on, the outcome is final: it is stored in the same batch as the versions.
        if let Some(neighbours) = neighbours {
            let mut attached = SmallVec::new();
            self.check_attached(command, &versions, &mut work.scratch, &mut attached)?;
            self.apply_attached((write, &attached), timestamp, neighbours, work)?;
        }

        let record = OutcomeRecord { fingerprint, decided: timestamp, verdict: verdict.clone() };
        let origin = outcomes::carried_origin(command, proposal, &record, &versions);
        self.store_versions(timestamp, versions, origin.as_ref(), work)?;
        work.created.extend(created_key);
        self.store_outcome(anchor, write.request, record, origin.is_some(), work)?;
        Ok(verdict)
    }

    /// Stores a delivery mark. It takes no timestamp, because the view would then lag again.
    fn apply_delivery_mark(&mut self, command: &MarkCommand) -> Verdict {
        if self.state.sealed_for.is_some() {
            return Err(self.wrong_epoch());
        }

        let range = self.state.range();
        Arc::make_mut(&mut self.state.delivery_marks).apply(command, range);
        Ok(self.done())
    }

    /// Applies a command of a view with cuts. A round leaves one version of each visible row.
    fn apply_round(
        &mut self,
        command: &views::RoundCommand,
        stamped: Timestamp,
        work: &mut ApplyBatch<'_>,
    ) -> storage::Result<Verdict> {
        let (verdict, versions) = command.decide(stamped, &mut self.state, &mut self.groups, &mut work.scratch)?;

        for (timestamp, key) in views::interim_versions(&versions, &self.state, &mut work.scratch)? {
            work.batch.delete(Family::Data, version::key(&key, timestamp));
            self.removed.entry(timestamp).or_default().insert(key);
        }
        self.store_versions(self.state.last_timestamp, versions, None, work)?;
        Ok(verdict)
    }

    /// Adds the versions of one command to the storage batch, to the state that the next commands see, and to the
    /// recent changes. The first version gets the `origin`.
    pub fn store_versions(
        &mut self,
        timestamp: Timestamp,
        versions: Vec<(Bytes, Version)>,
        mut origin: Option<&Origin>,
        work: &mut ApplyBatch<'_>,
    ) -> storage::Result<()> {
        if versions.is_empty() {
            return Ok(());
        }

        for (key, value) in &versions {
            work.put(version::transient_key(key, value.timestamp), value.encode_from(origin.take()))?;
        }
        self.state.written.note(timestamp);

        if work.scratch.spill.is_overflowing() {
            // The tail would copy all values before it drops them. Consumers search the stored versions instead.
            self.followed = None;
        }
        if let Some(followed) = self.followed.as_mut() {
            followed.push(AppliedChanges { timestamp, versions: versions.clone() });
        }
        work.scratch.write(versions);
        Ok(())
    }

    /// Checks whether the shard accepts this command. A refusal has no effect and is not stored as an outcome.
    fn admit(&self, command: &Command, stamped: Timestamp) -> Result<(), Error> {
        let write = &command.write;
        // The other keys of a joint transaction belong to other guests.
        let is_joint = matches!(command.step.as_deref(), Some(TransactionStep::Joint { .. }));
        let mut keys = write.keys().take(if is_joint { 1 } else { usize::MAX });
        let within = command.view.as_ref().is_none_or(|view| view.lies_within(&self.state))
            && command.round.as_ref().is_none_or(|round| round.lies_within(&self.state));
        let routed_well = command.epoch == self.state.epoch && keys.all(|key| self.state.owns(key)) && within;
        if !routed_well && !planted::is(Bug::WrongEpochAccepted) {
            return Err(self.wrong_epoch());
        }

        if let Some(request) = &write.request {
            if request.issued_ms < self.state.requests_from_ms {
                return Err(request_expired());
            }
            if request.issued_ms > stamped.millis().saturating_add(REQUEST_RETENTION_MS) {
                return Err(dated_in_future());
            }
        }
        Ok(())
    }

    /// The refusal of a command for keys that the shard does not own.
    pub fn wrong_epoch(&self) -> Error {
        Error::new(Reason::WrongEpoch, format!("the range of {} has changed; fetch the topology again", self.shard))
    }

    /// Sets how far compaction may trim old versions and outcome records, if this has changed enough. Does nothing
    /// while checksum marks exist, because compaction must keep the versions that their checksums cover.
    pub fn publish_horizon(&mut self, engine: &dyn Engine) {
        let state = &self.state;
        let due = match self.published {
            None => true,
            Some((horizon, requests_from_ms)) => {
                horizon != state.horizon || requests_from_ms + REQUESTS_PUBLISHED_EVERY_MS <= state.requests_from_ms
            }
        };

        if due && self.shared.marks.lock().is_empty() {
            engine.horizons().set_horizon(&state.start, &state.end, state.trimmable());
            self.published = Some((state.horizon, state.requests_from_ms));
        }
    }

    /// Applies a proposal at this log index, under the members that the entry `members_at` has set. Adds one outcome for
    /// each command, and for each step of a split or merge. A guest needs its `neighbours` for joint transactions and attached effects.
    pub fn apply(
        &mut self,
        proposal: &Proposal,
        (index, members_at): (u64, u64),
        neighbours: Option<&mut Neighbours<'_>>,
        work: &mut ApplyBatch<'_>,
        outcomes: &mut Outcomes,
    ) -> storage::Result<()> {
        if let Some(name) = proposal.checksum {
            self.marks.push((name, index, self.state.clone()));
        }
        self.apply_commands(proposal, neighbours, work, outcomes)?;

        if let Some(abandon) = &proposal.abandon {
            outcomes.push(merging::abandon(self.shard, &mut self.state, abandon, index).map(|()| self.done()));
            return Ok(());
        }
        if self.state.sealed_for.is_some() {
            // A sealed shard must not change, so that all replicas of the shard that absorbs it find the same state.
            let late = || Error::new(Reason::WrongEpoch, format!("{} is sealed for a merge", self.shard));
            let requested = [proposal.split.is_some(), proposal.seal.is_some(), proposal.absorb.is_some()];
            outcomes.extend(requested.into_iter().filter(|&is_requested| is_requested).map(|_| Err(late())));
            return Ok(());
        }

        if let Some(passed) = proposal.passed {
            self.state.last_timestamp = self.state.last_timestamp.max(passed);
        }
        if proposal.keep_expired {
            self.state.keeps_expired_after.get_or_insert(self.state.last_timestamp.max(self.state.horizon));
        }
        if let Some(horizon) = proposal.horizon {
            self.apply_horizon(horizon, proposal.stamped);
        }

        if let Some(split) = &proposal.split {
            outcomes.push(self.apply_split(split, (index, members_at), work)?);
        }
        if let Some(seal) = &proposal.seal {
            outcomes.push(merging::seal(self.shard, &mut self.state, seal, members_at).map(|()| self.done()));
        }
        if let Some(absorb) = &proposal.absorb {
            outcomes.push(self.apply_absorb(absorb, (index, members_at), work)?);
        }
        Ok(())
    }

    /// Lets old requests expire, and raises the horizon as far towards `horizon` as the shard allows.
    fn apply_horizon(&mut self, horizon: Timestamp, stamped: Timestamp) {
        self.state.requests_from_ms = self.state.requests_from_ms.max(requests_from(stamped));

        // Keep versions that carry outcomes until their requests can no longer be repeated, even if the table's
        // history window is shorter.
        let carried_from = outcomes::carried_from(self.state.requests_from_ms);
        let limit = if self.state.carried_until < carried_from { Timestamp::MAX } else { carried_from.previous() };
        self.state.raise_horizon(horizon.min(self.state.horizon_max()).min(limit));
    }

    /// Narrows the range, and creates this node's replica of the child in the same batch.
    fn apply_split(
        &mut self,
        split: &Split,
        (index, members_at): (u64, u64),
        work: &mut ApplyBatch<'_>,
    ) -> storage::Result<Verdict> {
        let child = match splitting::divide(self.shard, &mut self.state, split, index, members_at) {
            Ok(child) => child,
            Err(refusal) => return Ok(Err(refusal)),
        };

        // Pass the horizon to compaction again, for the narrower range. The right part keeps its horizon until the
        // child passes its own.
        self.published = None;

        let batch = if planted::is(Bug::TornSplit) { &mut work.late } else { &mut work.batch };
        let created = work.home.create_child_replica(work.engine, self.shard, split, child, batch)?;
        work.events.extend(created.map(ReplicaEvent::Born));
        Ok(Ok(self.done()))
    }

    /// Widens the range by that of the sealed shard on the right.
    fn apply_absorb(
        &mut self,
        absorb: &Absorb,
        position: (u64, u64),
        work: &mut ApplyBatch<'_>,
    ) -> storage::Result<Verdict> {
        let absorbed = merging::absorb(work.engine, self.shard, &mut self.state, absorb, position, &mut work.batch)?;
        if let Err(refusal) = absorbed {
            return Ok(Err(refusal));
        }

        // Compaction, the cache of outcomes and the tail know only the former range.
        self.published = None;
        work.recent.forget_until(self.state.issued_max_ms);
        if !planted::is(Bug::TailAcrossAGap) {
            self.followed = None;
        }

        work.events.push(ReplicaEvent::Absorbed(absorb.right));
        Ok(Ok(self.done()))
    }

    /// The outcome of an entry without commands that took effect.
    pub fn done(&self) -> Outcome {
        Outcome { applied: true, timestamp: self.state.last_timestamp, ..Outcome::default() }
    }
}
