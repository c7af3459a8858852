//! Applies a transaction whose shards are all guests of one carrier, as one command of the carrier's log.
//!
//! The effect on each guest then depends on all of them. So every replica must have the same guests at each log
//! position, and the guests of a dropped table end by an entry too (`carrier`).

use std::collections::BTreeMap;

use smallvec::SmallVec;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{ShardId, TableId, Timestamp};
use trivet_storage as storage;

use super::steps::check_clocks;
use crate::applying::evaluate::evaluate;
use crate::applying::ledger::{ApplyBatch, Ledger};
use crate::applying::outcomes::{OutcomeRecord, Verdict, carried_origin};
use crate::proposing::command::Command;
use crate::proposing::proposal::Proposal;

/// Maximum number of tables that [`Joints`] tells apart.
const TABLES_MAX: usize = 4_096;

/// One value for each guest of a transaction.
type ByGuest<T> = SmallVec<T, 4>;

/// For each table: the last log index at which a joint transaction has concerned it, or a later one.
#[derive(Debug, Default)]
pub(crate) struct Joints {
    by_table: BTreeMap<TableId, u64>,
    /// The index for all other tables.
    floor: u64,
    /// The greatest of all indexes.
    pub last: u64,
}

impl Joints {
    /// What a replica knows if the last joint transaction of any table was at this index.
    pub fn since(last: u64) -> Joints {
        Joints { by_table: BTreeMap::new(), floor: last, last }
    }

    /// A log index after which no joint transaction has involved the table.
    pub fn last_of(&self, table: TableId) -> u64 {
        self.by_table.get(&table).copied().unwrap_or(self.floor)
    }

    /// Records that the entry at this index has involved a guest of the table, and another guest.
    pub fn note(&mut self, table: TableId, index: u64) {
        if self.by_table.len() >= TABLES_MAX {
            *self = Joints::since(self.last);
        }
        self.by_table.insert(table, index);
        self.last = index;
    }
}

/// The other guests of the carrier, while one guest applies its piece.
pub(crate) struct Neighbours<'a> {
    pub ledgers: &'a mut BTreeMap<ShardId, Ledger>,
    /// The guests that the entries concern.
    pub touched: &'a mut Vec<ShardId>,
    pub joints: &'a mut Joints,
    /// The log index of the entry.
    pub index: u64,
}

impl Ledger {
    /// Applies a joint transaction whose first key belongs to this guest. The caller has admitted the command.
    pub(crate) fn apply_joint(
        &mut self,
        command: &Command,
        (others, now): (&[ShardId], Timestamp),
        proposal: &Proposal,
        neighbours: &mut Neighbours<'_>,
        work: &mut ApplyBatch<'_>,
    ) -> storage::Result<Verdict> {
        let write = &command.write;
        let fingerprint = command.fingerprint();
        let Some(anchor) = write.keys().next() else { return Ok(Err(self.wrong_epoch())) };
        if let Some(first) = self.first_outcome(anchor, write.request, fingerprint, work)? {
            return Ok(first);
        }

        // Each named guest must still be in the carrier, and each key must belong to one of them.
        let mut all: ByGuest<&mut Ledger> = SmallVec::from([&mut *self]);
        if let (Some(first), Some(last)) = (others.iter().min(), others.iter().max()) {
            let near = neighbours.ledgers.range_mut(first..=last);
            all.extend(near.filter(|(id, _)| others.contains(id)).map(|(_, ledger)| ledger));
        }
        let owner = |all: &[&mut Ledger], key: &[u8]| all.iter().position(|ledger| ledger.state.owns(key));
        if all.len() != others.len() + 1 || write.keys().any(|key| owner(&all, key).is_none()) {
            return Ok(Err(all[0].wrong_epoch()));
        }

        let times = || all.iter().map(|ledger| ledger.state.last_timestamp);
        let oldest = times().min().unwrap_or_default();
        let newest = times().max().unwrap_or_default();
        let unlocked = all.iter().try_for_each(|ledger| ledger.state.pending.check_unlocked(write));
        if let Err(refusal) = unlocked.and_then(|()| check_clocks(newest, oldest, now)) {
            return Ok(Err(refusal));
        }
        if let Err(refusal) = all.iter().try_for_each(|ledger| ledger.state.check_write(&command.settings)) {
            return Ok(Err(refusal));
        }

        // The version lies after the last timestamp of every guest, so all of them can take the same one.
        let version = proposal.stamped.max(newest.next());
        let horizon = |key: &[u8]| owner(&all, key).map_or(Timestamp::ZERO, |at| all[at].state.horizon);
        let evaluated = evaluate(write, &command.settings, version, &horizon, &mut work.scratch)?;
        let mut own = evaluated.versions;
        let mut shares: ByGuest<_> = all.iter().map(|_| Vec::new()).collect();
        for (key, written) in own.extract_if(.., |(key, _)| !all[0].state.owns(key)) {
            let at = owner(&all, &key).expect("each key of the write has an owner");
            shares[at].push((key, written));
        }
        shares[0] = own;

        // Check every guest, so that one repeat requests all missing permits.
        let mut permitted = Ok(());
        for (ledger, versions) in all.iter().zip(&shares) {
            permitted = permitted.and(ledger.check_permits(versions, &mut work.scratch)?);
        }
        if let Err(refusal) = permitted {
            return Ok(Err(refusal));
        }

        // The owner of the first key stores the outcome, as the coordinator of two phases does.
        let record = OutcomeRecord { fingerprint, decided: version, verdict: evaluated.verdict.clone() };
        let origin =
            carried_origin(command, proposal, &record, &shares[0]).filter(|_| command.settings.carries_outcome);

        let mut attached = SmallVec::new();
        for (number, (ledger, mut versions)) in all.iter_mut().zip(shares).enumerate() {
            neighbours.touched.extend(ledger.open().then_some(ledger.shard));
            neighbours.joints.note(ledger.state.table, neighbours.index);
            ledger.state.feeds.release(&command.settings);
            ledger.check_attached(command, &versions, &mut work.scratch, &mut attached)?;
            let is_torn = number > 0 && planted::is(Bug::TornJoint);
            let at = ledger.advance(if is_torn { Timestamp::from_millis(version.millis() + 50) } else { version });
            versions.iter_mut().for_each(|(_, written)| written.timestamp = at);
            ledger.store_versions(at, versions, origin.as_ref().filter(|_| number == 0), work)?;
        }
        work.created.extend(evaluated.created_key);

        drop(all);
        self.store_outcome(anchor, write.request, record, origin.is_some(), work)?;
        self.apply_attached((write, &attached), version, neighbours, work)?;
        Ok(evaluated.verdict)
    }
}
