//! The replicated state machine: applies the entries of the group's log in order, in the same way on every replica.
//!
//! One call applies many entries in one storage batch, which contains versions, outcome records and the applied states
//! of the shard and its guests. So after a crash, the state is that of exactly one log position. If the storage cannot
//! be read, or a log entry cannot be decoded, the replica stops with an error. Otherwise its state could differ from
//! that of the other replicas.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use trivet_base::keyspace::side;
use trivet_base::runtime::Clock;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{Outcomes, ShardId, TableId};
use trivet_raft::{Cutter, Entry, Machine};
use trivet_storage::budget::{self, Budgeted};
use trivet_storage::{self as storage, Batch, Engine, Family, Mutation};

use crate::applying::ledger::{ApplyBatch, Ledger};
use crate::applying::new_keys::NewKeys;
use crate::applying::outcomes::{RECENT_OUTCOMES_MAX, RecentOutcomes};
use crate::applying::read_plan::planned_reads;
use crate::applying::scratch::{Scratch, run_step};
use crate::carrier::Guests;
use crate::metrics;
use crate::proposing::proposal::Proposal;
use crate::replicas::snapshot::{SnapshotMaker, Summary};
use crate::resizing::merging;
use crate::resizing::splitting::{Home, ReplicaEvent};
use crate::shared::SharedState;
use crate::state::State;

/// The state machine of one replica.
pub struct ShardMachine {
    engine: Arc<dyn Engine>,
    own: Ledger,
    /// The guests, if the shard is a carrier.
    guests: Option<Arc<Guests>>,
    recent: Budgeted<RecentOutcomes>,
    clock: Clock,
    home: Home,
    commands_applied: ::metrics::Counter,
    attached_updates: ::metrics::Counter,
}

/// When a storage batch ends.
#[derive(Clone, Copy, PartialEq, Eq)]
enum BatchEnd {
    AfterAllEntries,
    WhenFull,
}

impl ShardMachine {
    /// Recovers the applied state, or starts with `fresh`.
    pub fn open(
        shard: ShardId,
        engine: Arc<dyn Engine>,
        fresh: State,
        clock: Clock,
        home: Home,
    ) -> storage::Result<ShardMachine> {
        let mut own = Ledger::new(shard, State::load(&*engine, shard)?.unwrap_or(fresh).with_pending(&*engine)?);
        own.publish_horizon(&*engine);

        let is_carrier = own.state.table == TableId::CARRIERS;
        let guests = if is_carrier { Some(Arc::new(Guests::load(&*engine, shard, own.state.joint_at)?)) } else { None };
        let recent = Budgeted::new(&budget::OUTCOMES, empty_cache(&own, guests.as_deref()));
        let commands_applied = ::metrics::counter!(metrics::COMMANDS_APPLIED);
        let attached_updates = ::metrics::counter!(metrics::ATTACHED_UPDATES);
        Ok(ShardMachine { engine, own, guests, recent, clock, home, commands_applied, attached_updates })
    }

    /// The state shared with readers.
    pub fn shared(&self) -> Arc<SharedState> {
        self.own.shared.clone()
    }

    /// The guests, if the shard is a carrier.
    pub fn guests(&self) -> Option<Arc<Guests>> {
        self.guests.clone()
    }

    /// Applies entries, and stores their effects as one batch. Returns the outcomes of each applied entry. `mark_after`
    /// gives Raft's position after that many entries.
    fn apply_batch(
        &mut self,
        (entries, following): (&[Entry], Option<&Bytes>),
        mark_after: &dyn Fn(usize) -> Bytes,
        end: BatchEnd,
    ) -> storage::Result<Vec<Outcomes>> {
        let engine = &*self.engine;
        let planner = |missed: &[u8]| planned_reads(entries, following, missed);
        // The lock keeps the memory budget from evicting an outcome before it is stored.
        let mut recent = self.recent.lock();
        let mut work = ApplyBatch {
            engine,
            home: &self.home,
            recent: &mut recent,
            scratch: Scratch::prefetching(&self.engine, &planner),
            batch: Batch::new(),
            created: Vec::new(),
            events: Vec::new(),
            late: Batch::new(),
            commands: 0,
            attached: 0,
        };
        let mut guests = self.guests.as_deref().map(Guests::begin);

        let mut all = Vec::with_capacity(entries.len());
        self.own.open();
        let mut new_keys_at = 0;
        for (number, entry) in entries.iter().enumerate() {
            let mut outcomes = Outcomes::new();
            let changes_before = work.batch.changes.len();
            if let Some(payload) = entry.payload.clone() {
                let proposal = Proposal::decode(payload)?;
                let position = (entry.index, entry.members_at);
                work.scratch.new_keys = NewKeys::of_first(&entries[number..], following);
                self.own.apply(&proposal, position, None, &mut work, &mut outcomes)?;
                if let Some(guests) = &mut guests {
                    guests.apply(&mut self.own, &proposal, position, &mut work, &mut outcomes)?;
                }

                if work.scratch.new_keys == NewKeys::AllSoFar {
                    new_keys_at = entry.index;
                }
            }
            all.push(outcomes);

            // The next entry may be large, and storage bounds the memory only for a batch of single data keys.
            let has_only_data = work.batch.changes[changes_before..].iter().all(is_data_key);
            if end == BatchEnd::WhenFull && (work.scratch.is_full() || !has_only_data) {
                break;
            }
        }

        let ApplyBatch { mut batch, mut created, events, mut late, commands, attached, scratch, recent, .. } = work;
        let is_full = scratch.is_full();
        drop(scratch);

        // The log position is in the same batch as the effects, so a crash cannot separate them.
        self.own.state.mark = Some(mark_after(all.len()));
        if planted::is(Bug::TornBatch) {
            engine.write(std::mem::take(&mut batch))?;
        }
        batch.put(Family::Data, side::applied(self.own.shard), self.own.state.encode());
        if let Some(guests) = &guests {
            guests.put_states(if planted::is(Bug::TornGuests) { &mut late } else { &mut batch });
        }

        // Sorted keys are inserted into RocksDB's memtable in fewer steps, and `write_and_cache` requires them.
        batch.changes.sort_by(|a, b| a.key().cmp(b.key()));
        created.sort_unstable();
        run_step(is_full, || engine.write_and_cache(batch, &created))?;
        if !late.is_empty() {
            engine.write(late)?;
        }

        // Publish the guests first: a proof of the carrier's position must hold for their readers too.
        let now = self.clock.now();
        if let Some(guests) = guests {
            guests.publish(engine, now);
        }
        self.own.publish(engine, now);
        self.own.shared.new_keys_at.store(new_keys_at, Ordering::Relaxed);
        self.home.notify(events);
        recent.trim();
        self.commands_applied.increment(commands as u64);
        self.attached_updates.increment(attached as u64);
        Ok(all)
    }
}

fn is_data_key(change: &Mutation) -> bool {
    matches!(change, Mutation::Put(Family::Data, ..) | Mutation::Delete(Family::Data, _))
}

/// A cache of outcomes that knows none of the stored requests.
fn empty_cache(own: &Ledger, guests: Option<&Guests>) -> RecentOutcomes {
    RecentOutcomes::new(guests.map_or(own.state.issued_max_ms, Guests::issued_max_ms), RECENT_OUTCOMES_MAX)
}

impl Machine for ShardMachine {
    fn mark(&self) -> Option<Bytes> {
        self.own.state.mark.clone()
    }

    fn apply(&mut self, entries: Vec<Entry>, mark: Bytes) -> storage::Result<Vec<Outcomes>> {
        self.apply_batch((&entries, None), &|_| mark.clone(), BatchEnd::AfterAllEntries)
    }

    fn apply_some(
        &mut self,
        entries: &[Entry],
        following: Option<&Bytes>,
        mark_after: &dyn Fn(usize) -> Bytes,
    ) -> storage::Result<Vec<Outcomes>> {
        self.apply_batch((entries, following), mark_after, BatchEnd::WhenFull)
    }

    fn cutter(&self) -> Arc<dyn Cutter> {
        Arc::new(SnapshotMaker::new(self.engine.clone(), self.own.shard))
    }

    fn install(&mut self, name: &str, summary: &Bytes, files: Vec<PathBuf>) -> storage::Result<()> {
        let engine = &*self.engine;
        let shard = self.own.shard;
        let incoming = Summary::decode(summary.clone())?;
        if !merging::may_replace(engine, &self.own.state, &incoming.state)? {
            // The shard was sealed after this replica had accepted the snapshot. The left shard of the merge may absorb
            // the replica's range at any time.
            return Err(storage::Error::Io(format!("a snapshot of {shard} arrived after the shard was sealed")));
        }

        let ended = incoming.superseded(engine)?;
        // The snapshot needs empty ranges, so remove the old data of the replica's ranges and of the snapshot's ranges.
        // The two may differ, because the shard may have been split or merged in between, or may have other guests.
        let start = incoming.state.start.clone().min(self.own.state.start.clone());
        let end = incoming.state.end.clone().max(self.own.state.end.clone());
        let mut replaced = incoming.ranges(shard);
        replaced.extend(side::stored(&start, &end));
        for (record, state) in &ended {
            replaced.extend(Summary::without_guests(state.clone()).ranges(record.shard));
            engine.horizons().clear(&state.start, &state.end);
        }
        for state in self.guests.iter().flat_map(|guests| guests.end_all_except(&incoming.guests)) {
            replaced.extend(side::stored(&state.start, &state.end));
            engine.horizons().clear(&state.start, &state.end);
        }

        engine.install(name, &storage::joined(replaced), &files)?;
        let installed = Summary::load(engine, shard)?
            .ok_or_else(|| storage::Error::corruption("an installed snapshot lacks its applied state"))?;
        assert!(installed == incoming, "the files of a snapshot of {shard} differ from its summary");

        // The data of the superseded replicas was removed with the ranges. Now replace their records with tombstones.
        // If the node crashes before that, it writes the tombstones at its next start ([`merging::survivors`]).
        for (record, _) in &ended {
            merging::write_tombstone(engine, record)?;
        }
        let mut events: Vec<ReplicaEvent> =
            ended.into_iter().map(|(record, _)| ReplicaEvent::Absorbed(record.shard)).collect();

        let now = self.clock.now();
        if let Some(guests) = &self.guests {
            guests.replace(installed.guests, installed.state.joint_at, engine, now)?;
            events.push(ReplicaEvent::Guests);
        }
        self.own.replace(installed.state.with_pending(engine)?, engine, now);
        *self.recent.lock() = empty_cache(&self.own, self.guests.as_deref());
        self.home.notify(events);
        Ok(())
    }
}
