//! Reads the replicas of a stopped node, and lets one of them continue a group that has lost its quorum.
//!
//! One surviving replica of such a group, the *successor*, becomes the only member of the group, under a new id. This
//! module adds the necessary changes to a batch. Recovery writes one batch for all replicas of a node, so a crash
//! leaves the node either unchanged or completely recovered.
//!
//! Invariants
//! - Everything in the successor's log takes effect, as on any leader. The log may contain splits and merge steps (a
//!   seal or an absorb) that are not applied yet. So recovery uses the range and epoch at the end of the log
//!   ([`Survivor::end`]), not those of the applied state.
//! - The epoch stays the same. Only the members change, as when a replica is moved. So splits and merges continue or
//!   are aborted by their own rules.
//! - A shard that was sealed for a merge stays sealed, unless the left shard of that merge has no replica left. The
//!   left shard may have absorbed the sealed one, and only the left shard's log shows whether it has.
//!
//! Out of scope: choosing the successor (`recover`), and everything that happens once the node runs again.

use std::collections::BTreeSet;

use trivet_base::keyspace::side;
use trivet_base::types::{Epoch, NodeId, ReplicaId, Result, ShardId, Timestamp, Write};
use trivet_raft::{Entry, StoppedReplica};
use trivet_storage::{Batch, Reader};

use crate::carrier;
use crate::proposing::proposal::{Abandon, Proposal};
use crate::replicas::owners;
use crate::replicas::record::Record;
use crate::resizing::{merging, splitting};
use crate::state::State;

/// A replica on a stopped node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Survivor {
    /// The record of the replica.
    pub record: Record,
    /// The applied state, if the replica has applied anything.
    pub state: Option<State>,
    /// The range, epoch and seal that the shard has when everything in the log is applied.
    pub end: State,
    /// For a carrier: the newest timestamp that one of its guests has applied.
    newest_of_guests: Timestamp,
    /// The replica's log and Raft state.
    pub log: StoppedReplica,
    /// Only for shard 0: the writes in the log that are not applied yet, in order. Each has the timestamp that it gets
    /// if it takes effect.
    pub writes: Vec<(Timestamp, Write)>,
}

impl Survivor {
    /// All replicas in a store, except those that have ended. A replica whose shard was absorbed has ended, even if a
    /// crash has interrupted its removal.
    pub fn load_all(reader: &dyn Reader) -> Result<Vec<Survivor>> {
        let mut all = Vec::new();
        for record in Record::load_all(reader)?.into_iter().filter(|record| !record.tombstone) {
            let state = State::load(reader, record.shard)?;
            let mark = state.as_ref().and_then(|state| state.mark.clone());

            // Replay the entries that are not applied yet, to find the range and the epoch at the end of the log.
            let begun = || State::fresh(record.table, record.start.clone(), record.end.clone(), record.epoch);
            let mut end = state.clone().unwrap_or_else(begun);
            let mut writes = Vec::new();
            let mut broken = None;
            let log = StoppedReplica::read(reader, record.shard, mark, |entry| {
                match replay_entry(record.shard, &mut end, entry) {
                    Ok(new) if record.shard == ShardId::SYSTEM => writes.extend(new),
                    Ok(_) => {}
                    Err(error) => broken = broken.take().or(Some(error)),
                }
            })?;
            if let Some(error) = broken {
                return Err(error);
            }

            let guests = owners::guests(reader, side::guests_of(record.shard))?;
            let newest_of_guests = guests.iter().map(|(_, guest)| guest.last_timestamp).max().unwrap_or_default();
            all.push(Survivor { record, state, end, newest_of_guests, log, writes });
        }

        let ended: BTreeSet<ShardId> =
            all.iter().filter_map(|one| one.state.as_ref()).flat_map(|state| state.absorbed.iter().copied()).collect();
        all.retain(|one| !ended.contains(&one.record.shard));
        Ok(all)
    }

    /// The newest timestamp that the replica has applied.
    pub fn newest(&self) -> Timestamp {
        self.state.as_ref().map_or(Timestamp::ZERO, |state| state.last_timestamp).max(self.newest_of_guests)
    }

    /// Adds to a batch the changes that make this replica the only member of its group, with the id `new_id` on
    /// `node`.
    ///
    /// All later versions get timestamps after `now`, which must be at or after every version that the lost replicas
    /// acknowledged. If the shard is sealed, this holds only with `release`, which aborts the merge, so that the shard
    /// continues on its own. Set `release` only if the left shard of the merge has no replica left.
    pub fn take_over(&self, new_id: ReplicaId, node: NodeId, now: Timestamp, release: bool, batch: &mut Batch) {
        let abandon = (release && self.end.sealed_for.is_some())
            .then(|| Abandon { epoch: self.end.epoch, next: Epoch(self.end.epoch.0 + 1) });
        let payloads = first_proposals(now, abandon).iter().map(Proposal::encode).collect();
        self.log.take_over(self.record.shard, new_id, node, payloads, batch);
        Record { replica: new_id, ..self.record.clone() }.put(batch);
    }

    /// Adds to a batch the changes that replace this replica with an empty one, with the id `new_id`. The new replica
    /// gets all data from its leader.
    pub fn reset(&self, new_id: ReplicaId, batch: &mut Batch) {
        let (start, end) = match &self.state {
            Some(state) => (&state.start, &state.end),
            None => (&self.record.start, &self.record.end),
        };
        self.record.erase(start, end, batch);
        Record { replica: new_id, ..self.record.clone() }.put(batch);
    }
}

/// The log entries with which a recovered replica continues. A sealed shard ignores everything except the entry that
/// aborts its merge, so the abort comes first, in an entry of its own.
pub(crate) fn first_proposals(now: Timestamp, abandon: Option<Abandon>) -> Vec<Proposal> {
    let stamped = Proposal { stamped: now, ..Proposal::default() };
    let abort = abandon.map(|abandon| Proposal { abandon: Some(abandon), ..stamped.clone() });
    abort.into_iter().chain([Proposal { passed: Some(now), ..stamped.clone() }]).collect()
}

/// Applies an entry's changes of range, epoch, seal and timestamps to a state. Returns the entry's writes.
fn replay_entry(shard: ShardId, state: &mut State, entry: Entry) -> Result<Vec<(Timestamp, Write)>> {
    let Some(payload) = entry.payload else { return Ok(Vec::new()) };
    let mut proposal = Proposal::decode(payload)?;

    let mut writes = Vec::with_capacity(proposal.commands.len());
    for command in std::mem::take(&mut proposal.commands) {
        state.last_timestamp = proposal.stamped.max(state.last_timestamp.next());
        writes.push((state.last_timestamp, command.write));
    }
    state.last_timestamp = state.last_timestamp.max(proposal.passed.unwrap_or_default());

    // A refused change has no effect, so ignore refusals.
    if let Some(abandon) = &proposal.abandon {
        let _ = merging::abandon(shard, state, abandon, entry.index);
        return Ok(writes);
    }
    if let Some(split) = &proposal.split {
        let _ = splitting::divide(shard, state, split, entry.index, entry.members_at);
    }
    if let Some(seal) = &proposal.seal {
        let _ = merging::seal(shard, state, seal, entry.members_at);
    }
    if let Some(exchange) = &proposal.exchange {
        let _ = carrier::advance(shard, state, exchange, entry.members_at);
    }
    if let Some(absorb) = &proposal.absorb
        && merging::check_absorb(shard, state, absorb, entry.members_at).is_ok()
    {
        // No need to check the right shard of the merge: it was durably sealed on the node of every member before the
        // entry was proposed.
        state.end = absorb.end.clone();
        state.epoch = Epoch(absorb.sealed.0 + 1);
    }
    Ok(writes)
}

/// Makes log entries for tests of code that reads the storage of stopped nodes.
pub mod testing {
    use super::*;
    use crate::proposing::command::Command;

    /// The payload of an entry with one write, for a shard with epoch 1.
    pub fn proposal(write: Write) -> bytes::Bytes {
        Proposal { commands: vec![Command { epoch: Epoch(1), write, ..Command::default() }], ..Proposal::default() }
            .encode()
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::types::{Incarnation, TableId};

    use super::*;
    use crate::proposing::command::Command;
    use crate::proposing::proposal::{Absorb, ChildReplica, Seal, Split};

    const SHARD: ShardId = ShardId(7);
    const OTHER: ShardId = ShardId(9);
    const MEMBERS_AT: u64 = 3;

    /// The range, epoch and seal after these proposals, for a shard with epoch 2 that owns "a" to "z".
    fn after(proposals: &[Proposal]) -> (State, String) {
        let mut state = State::fresh(TableId(1), "a".into(), "z".into(), Epoch(2));
        for (index, proposal) in (10..).zip(proposals) {
            let entry = Entry { index, payload: Some(proposal.encode()), members_at: MEMBERS_AT };
            assert_eq!(replay_entry(SHARD, &mut state, entry), Ok(Vec::new()));
        }
        assert_eq!(replay_entry(SHARD, &mut state, Entry { index: 99, payload: None, members_at: 99 }), Ok(Vec::new()));
        let shown = format!("{} {}", state.end.escape_ascii(), state.epoch);
        (state, shown)
    }

    fn split(members_at: u64) -> Proposal {
        let node = NodeId(1);
        let incarnation = Incarnation(1);
        let replicas = vec![ChildReplica { replica: ReplicaId(5), node, incarnation, voter: true }];
        let split = Split { epoch: Epoch(2), at: "m".into(), child: OTHER, members_at, replicas };
        Proposal { split: Some(split), ..Proposal::default() }
    }

    #[test]
    fn recovery_takes_unapplied_splits_and_merges_into_account() {
        let seal = Seal { epoch: Epoch(2), sealed: Epoch(6), into: OTHER, members_at: MEMBERS_AT };
        let seal = Proposal { seal: Some(seal), ..Proposal::default() };
        let absorb =
            Absorb { epoch: Epoch(2), right: OTHER, sealed: Epoch(6), end: "zz".into(), members_at: MEMBERS_AT };
        let absorb = Proposal { absorb: Some(absorb), ..Proposal::default() };
        let abandon = |epoch: u64, next: u64| {
            let abandon = Abandon { epoch: Epoch(epoch), next: Epoch(next) };
            Proposal { abandon: Some(abandon), ..Proposal::default() }
        };
        let shown = |proposals: &[Proposal]| after(proposals).1;
        assert_eq!(shown(&[Proposal::default()]), "z e2");
        assert_eq!(shown(&[split(MEMBERS_AT)]), "m e3");
        assert_eq!(shown(&[split(MEMBERS_AT - 1)]), "z e2", "the members had changed");
        assert_eq!(shown(std::slice::from_ref(&absorb)), "zz e7");
        assert_eq!(shown(&[abandon(2, 6), absorb.clone()]), "z e6", "an aborted merge has no effect");
        assert_eq!(shown(&[absorb, split(MEMBERS_AT)]), "zz e7", "nor has a split for an old epoch");
        let (sealed, text) = after(std::slice::from_ref(&seal));
        assert_eq!((sealed.sealed_for, text.as_str()), (Some(OTHER), "z e6"));
        let (released, text) = after(&[seal, abandon(6, 7)]);
        assert_eq!((released.sealed_for, text.as_str()), (None, "z e7"));
    }

    #[test]
    fn recovery_lists_unapplied_writes_with_the_timestamps_that_they_will_get() {
        let mut state = State::fresh(TableId(1), "a".into(), "z".into(), Epoch(2));
        state.last_timestamp = Timestamp(50);
        let command = || Command { epoch: Epoch(2), write: Write::default(), ..Command::default() };
        let mut stamps = |stamped: u64, passed: Option<u64>, commands: usize| {
            let commands = std::iter::repeat_with(command).take(commands).collect();
            let passed = passed.map(Timestamp);
            let payload = Proposal { stamped: Timestamp(stamped), passed, commands, ..Proposal::default() }.encode();
            let entry = Entry { index: 9, payload: Some(payload), members_at: MEMBERS_AT };
            let writes = replay_entry(SHARD, &mut state, entry).expect("a proposal");
            writes.into_iter().map(|(at, _)| at).collect::<Vec<_>>()
        };
        let next = Timestamp(50).next();
        assert_eq!(stamps(7, None, 2), [next, next.next()], "a leader's clock may be behind");
        assert_eq!(stamps(90, Some(95), 1), [Timestamp(90)]);
        assert_eq!(stamps(90, None, 1), [Timestamp(95).next()]);
    }
}
