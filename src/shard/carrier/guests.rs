//! The guests of one replica of a carrier: applies their pieces, and lets shards join and leave.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use trivet_base::keyspace::side;
use trivet_base::runtime::Instant;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{Epoch, Error, Outcome, Outcomes, Reason, Result, ShardId, TableId};
use trivet_storage::{self as storage, Batch, Engine, Family};

use super::departure::Departure;
use crate::applying::ledger::{ApplyBatch, Ledger};
use crate::proposing::command::Command;
use crate::proposing::proposal::{Exchange, Piece, Proposal};
use crate::replicas::owners;
use crate::resizing::merging;
use crate::resizing::splitting::{ReplicaEvent, initial_state};
use crate::shared::SharedState;
use crate::state::State;
use crate::transactions::{Joints, Neighbours, TransactionStep};

/// The log of a carrier that has had guests is removed up to this index. So a new member begins with a snapshot, and
/// never applies the entry of a shard that joined before the member was added.
const PURGED_THROUGH: u64 = 1;

type Ledgers = BTreeMap<ShardId, Ledger>;

/// The guests of one replica of a carrier.
pub struct Guests {
    carrier: ShardId,
    /// The state machine holds the lock while it applies entries.
    ledgers: Mutex<Ledgers>,
    /// Locked after `ledgers`.
    joints: Mutex<Joints>,
}

impl Guests {
    /// Recovers the guests from storage.
    pub(crate) fn load(engine: &dyn Engine, carrier: ShardId, joint_at: u64) -> storage::Result<Guests> {
        let mut ledgers = Ledgers::new();
        for (shard, state) in owners::guests(engine, side::guests_of(carrier))? {
            ledgers.entry(shard).or_insert(Ledger::new(shard, state.with_pending(engine)?)).publish_horizon(engine);
        }
        Ok(Guests { carrier, ledgers: Mutex::new(ledgers), joints: Mutex::new(Joints::since(joint_at)) })
    }

    /// A log index after which no joint transaction concerns this shard of a dropped table. `None` while the shard is
    /// a guest.
    pub(crate) fn last_joint(&self, shard: ShardId, table: TableId) -> Option<u64> {
        let ledgers = self.ledgers.lock();
        (!ledgers.contains_key(&shard)).then(|| self.joints.lock().last_of(table))
    }

    /// The guests, each with the state that it shares with its readers.
    pub(crate) fn all(&self) -> Vec<(ShardId, Arc<SharedState>)> {
        self.ledgers.lock().values().map(|ledger| (ledger.shard, ledger.shared.clone())).collect()
    }

    /// The newest time of issue of any request that a guest has seen.
    pub(crate) fn issued_max_ms(&self) -> u64 {
        self.ledgers.lock().values().map(|ledger| ledger.state.issued_max_ms).max().unwrap_or(0)
    }

    /// Locks the guests for one storage batch.
    pub(crate) fn begin(&self) -> LockedGuests<'_> {
        LockedGuests {
            carrier: self.carrier,
            ledgers: self.ledgers.lock(),
            joints: self.joints.lock(),
            touched: Vec::new(),
        }
    }

    /// Turns the guests that `is_removed` accepts into departures whose data the node removes. No snapshot of the
    /// carrier may be installed meanwhile.
    pub fn remove(&self, engine: &dyn Engine, is_removed: impl Fn(ShardId) -> bool) -> storage::Result<()> {
        let mut ledgers = self.ledgers.lock();
        let mut batch = Batch::new();
        for ledger in ledgers.values().filter(|ledger| is_removed(ledger.shard)) {
            ledger.shared.end();
            let state = ledger.state.clone();
            Departure { shard: ledger.shard, carrier: self.carrier, state, leaver: None }.put(&mut batch);
        }

        engine.write(batch)?;
        ledgers.retain(|&shard, _| !is_removed(shard));
        Ok(())
    }

    /// Prepares for a snapshot with these guests: ends the guests that it lacks or has at another epoch, and returns
    /// their states.
    pub(crate) fn end_all_except(&self, incoming: &[(ShardId, State)]) -> Vec<State> {
        let epochs: BTreeMap<ShardId, Epoch> = incoming.iter().map(|(shard, state)| (*shard, state.epoch)).collect();
        let mut ended = Vec::new();
        self.ledgers.lock().retain(|shard, ledger| {
            let stays = epochs.get(shard) == Some(&ledger.state.epoch);
            if !stays {
                ledger.shared.end();
                ended.push(ledger.state.clone());
            }
            stays
        });
        ended
    }

    /// Publishes the guests of an installed snapshot.
    pub(crate) fn replace(
        &self,
        mut installed: Vec<(ShardId, State)>,
        joint_at: u64,
        engine: &dyn Engine,
        now: Instant,
    ) -> storage::Result<()> {
        let mut ledgers = self.ledgers.lock();
        *self.joints.lock() = Joints::since(joint_at);

        // Views come first, as in `LockedGuests::publish`.
        installed.sort_by_key(|(_, state)| state.watermarks.is_empty());
        for (shard, state) in installed {
            let state = state.with_pending(engine)?;
            ledgers.entry(shard).or_insert_with(|| Ledger::new(shard, state.clone())).replace(state, engine, now);
        }
        Ok(())
    }
}

/// The guests while the state machine applies entries.
pub(crate) struct LockedGuests<'a> {
    carrier: ShardId,
    ledgers: MutexGuard<'a, Ledgers>,
    joints: MutexGuard<'a, Joints>,
    /// The guests that the entries concern.
    touched: Vec<ShardId>,
}

impl LockedGuests<'_> {
    /// Applies the parts of an entry that concern guests. Adds one outcome for each command, for each piece without
    /// commands, and for an exchange.
    pub fn apply(
        &mut self,
        carrier: &mut Ledger,
        proposal: &Proposal,
        position: (u64, u64),
        work: &mut ApplyBatch<'_>,
        outcomes: &mut Outcomes,
    ) -> storage::Result<()> {
        outcomes.reserve(proposal.pieces.iter().map(|piece| piece.proposal.commands.len()).sum());
        for piece in &proposal.pieces {
            self.apply_piece(piece, position, work, outcomes)?;
        }
        carrier.state.joint_at = self.joints.last;

        if proposal.passed.is_some() {
            // A recovery from a lost quorum has written this entry, for all guests.
            let passed = Proposal { passed: proposal.passed, ..Proposal::default() };
            for ledger in self.ledgers.values_mut() {
                self.touched.extend(ledger.open().then_some(ledger.shard));
                ledger.apply(&passed, position, None, work, outcomes)?;
            }
        }

        if let Some(exchange) = &proposal.exchange {
            let (_, members_at) = position;
            let advanced = advance(self.carrier, &mut carrier.state, exchange, members_at);
            if advanced.is_ok() {
                self.exchange(exchange, work)?;
            }
            outcomes.push(advanced.map(|()| carrier.done()));
        }

        // An aborted exchange has set a later index. Removing so much of the log would cost lagging members a snapshot.
        carrier.state.divided_at = carrier.state.divided_at.min(PURGED_THROUGH);
        Ok(())
    }

    fn apply_piece(
        &mut self,
        piece: &Piece,
        position: (u64, u64),
        work: &mut ApplyBatch<'_>,
        outcomes: &mut Outcomes,
    ) -> storage::Result<()> {
        let Some(ledger) = self.ledgers.get_mut(&piece.shard).filter(|ledger| ledger.state.epoch == piece.epoch) else {
            if planted::is(Bug::GuestWrittenAfterLeaving) {
                let done = Outcome { applied: true, timestamp: piece.proposal.stamped, ..Outcome::default() };
                outcomes.extend(std::iter::repeat_n(Ok(done), piece.proposal.commands.len().max(1)));
                return Ok(());
            }
            let why = format!("{} has left its carrier; fetch the topology again", piece.shard);
            let refused =
                std::iter::repeat_n(Error::new(Reason::WrongEpoch, why), piece.proposal.commands.len().max(1));
            outcomes.extend(refused.map(Err));
            return Ok(());
        };

        self.touched.extend(ledger.open().then_some(piece.shard));
        let Piece { shard, proposal, .. } = piece;
        let is_joint = |command: &Command| matches!(command.step.as_deref(), Some(TransactionStep::Joint { .. }));
        if proposal.commands.iter().any(|command| is_joint(command) || command.attached.is_some()) {
            // Take the guest out of the map, so that its commands can change the other guests too.
            let mut own = self.ledgers.remove(shard).expect("the guest was found above");
            let ledgers = &mut *self.ledgers;
            let touched = &mut self.touched;
            let joints = &mut *self.joints;
            let mut neighbours = Neighbours { ledgers, touched, joints, index: position.0 };
            let applied = own.apply(proposal, position, Some(&mut neighbours), work, outcomes);
            self.ledgers.insert(*shard, own);
            return applied;
        }

        ledger.apply(proposal, position, None, work, outcomes)?;
        if proposal.commands.is_empty() {
            outcomes.push(Ok(ledger.done()));
        }

        // A guest with commit records must stay, because other shards may still ask for them.
        if proposal.retire && ledger.state.pending.decisions().next().is_none() {
            ledger.shared.end();
            let state = ledger.state.clone();
            Departure { shard: *shard, carrier: self.carrier, state, leaver: None }.put(&mut work.batch);
            self.ledgers.remove(shard);
            work.events.push(ReplicaEvent::Guests);
        }
        Ok(())
    }

    fn exchange(&mut self, exchange: &Exchange, work: &mut ApplyBatch<'_>) -> storage::Result<()> {
        let carrier = self.carrier;
        for &shard in &exchange.joining {
            let own = merging::live_replica(work.engine, shard)?;
            let sealed = own.filter(|(_, state)| {
                (state.sealed_for == Some(carrier) && state.epoch == exchange.sealed) || planted::is(Bug::UnsealedMerge)
            });
            let Some((record, state)) = sealed else {
                return Err(storage::Error::corruption(format!(
                    "the log of {carrier} says that {shard} joins it, but this node has no sealed replica of {shard}: \
                     start the node with an empty data directory"
                )));
            };

            record.entomb(&mut work.batch);
            work.recent.forget_until(state.issued_max_ms);
            let epoch = Epoch(exchange.sealed.0 + 1);
            let state = state.with_pending(work.engine)?;
            let mut ledger = Ledger::new(shard, State { epoch, sealed_for: None, divided_at: 0, mark: None, ..state });
            ledger.open();
            self.touched.push(shard);
            assert!(self.ledgers.insert(shard, ledger).is_none(), "{shard} joins {carrier} twice");
        }

        for leaver in &exchange.leaving {
            // The node has removed the guest already if its table was dropped.
            let Some(ledger) = self.ledgers.remove(&leaver.shard) else { continue };
            let departure =
                Departure { shard: leaver.shard, carrier, state: ledger.state.clone(), leaver: Some(leaver.clone()) };
            departure.put(&mut work.batch);
            if !planted::is(Bug::GuestReadAfterLeaving) {
                ledger.shared.end();
            }
        }

        work.events.push(ReplicaEvent::Guests);
        Ok(())
    }

    /// Adds the states of the guests that the entries concern to the batch.
    pub fn put_states(&self, batch: &mut Batch) {
        for ledger in self.touched.iter().filter_map(|shard| self.ledgers.get(shard)) {
            batch.put(Family::Data, side::guest(self.carrier, ledger.shard), ledger.state.encode());
        }
    }

    /// Publishes the states of the touched guests to their readers. Call it when the batch is written.
    pub fn publish(mut self, engine: &dyn Engine, now: Instant) {
        // Views come first, because the delivery mark of a source tells readers that the view beside it has the effects.
        self.touched.sort_by_key(|shard| self.ledgers.get(shard).is_none_or(|it| it.state.watermarks.is_empty()));
        for shard in &self.touched {
            if let Some(ledger) = self.ledgers.get_mut(shard) {
                ledger.publish(engine, now);
            }
        }
    }
}

/// Gives a carrier the epoch that follows an exchange, or returns the reason why the exchange has no effect.
pub(crate) fn advance(carrier: ShardId, state: &mut State, exchange: &Exchange, members_at: u64) -> Result<()> {
    if exchange.epoch != state.epoch || exchange.sealed <= state.epoch {
        return Err(Error::new(Reason::WrongEpoch, format!("the guests of {carrier} have changed meanwhile")));
    }
    if exchange.members_at != members_at {
        return Err(Error::new(Reason::Conflict, format!("the members of {carrier} have changed meanwhile")));
    }
    for leaver in &exchange.leaving {
        initial_state(leaver.shard, &leaver.replicas)?;
    }

    state.epoch = Epoch(exchange.sealed.0 + 1);
    state.divided_at = PURGED_THROUGH;
    Ok(())
}
