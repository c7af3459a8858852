//! Merges two adjacent shards in two steps. First, an entry in the right shard's log seals it: the shard serves no more
//! requests. Then an entry in the left shard's log makes the left shard absorb the right shard's range.
//!
//! Promise: no data is moved or copied. Between the two entries, no shard owns the right shard's range, so the range
//! can be neither written nor read. Clients notice this pause. The left shard inherits everything that belongs to its
//! new keys, like the child of a split: timestamps, the horizon, and the outcomes of requests. When a node applies the
//! second entry, the same storage batch replaces the record of the right shard's replica with a tombstone. So after a
//! crash, the node has either both replicas (with the right one sealed) or one merged replica.
//!
//! Invariants
//! - The log alone decides whether an entry takes effect. An entry that seals or absorbs a shard names the expected
//!   epoch and members of its shard, and has no effect if they differ. An entry that aborts a merge names only the
//!   expected epoch.
//! - The state of a sealed shard does not change, except for [`State::mark`]. So all replicas of the left shard absorb
//!   the same state, whenever they apply the second entry. Until the merge is aborted, later entries in the sealed
//!   shard's log have no effect. A sealed replica also refuses snapshots that do not have a later epoch, as long as the
//!   left shard's replica on its node may still absorb it.
//! - The left shard's leader proposes the second entry only when the right shard is durably sealed on the node of every
//!   member of the left shard. If the left shard's members change before the entry is applied, the entry has no effect.
//!   So every replica of the left shard finds a sealed replica on its node. A replica that finds none stops with an
//!   error.
//! - If one of these nodes is down for too long, the merge is aborted ([`abandon`]). First, an abort entry in the left
//!   shard's log raises the left shard's epoch, so the left shard can no longer absorb the right one. Only then does an
//!   abort entry in the right shard's log let the right shard serve requests again.
//! - While a node installs a snapshot that ends other replicas, it installs no other snapshot. So two snapshots never
//!   write the same range at the same time.
//! - A sealed replica is destroyed only when the left shard's replica on its node can no longer need it.
//! - The state of a shard lists the shards that it has absorbed ([`State::absorbed`]). When a node installs a snapshot
//!   of the shard, the node's replicas of the listed shards end, even if they are not sealed. The listed shards no
//!   longer exist. Their data is in this snapshot, or belongs to a shard that was split off since.
//! - The left shard's log up to the second entry is removed, as after a split ([`State::divided_at`]).

use std::collections::BTreeSet;

use trivet_base::keyspace::side;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{Epoch, Error, Reason, Result, ShardId};
use trivet_storage::{self as storage, Batch, Engine, Reader};

use crate::applying::outcomes;
use crate::proposing::proposal::{Abandon, Absorb, Seal};
use crate::replicas::owners;
use crate::replicas::record::Record;
use crate::state::{ABSORBED_MAX, State};

/// Seals a shard, or returns the reason why not. A refusal has no effect.
pub(crate) fn seal(shard: ShardId, state: &mut State, seal: &Seal, members_at: u64) -> Result<()> {
    if seal.epoch != state.epoch || seal.sealed <= state.epoch || state.sealed_for.is_some() {
        let why = format!("{shard} has changed since the merge was planned");
        return Err(Error::new(Reason::WrongEpoch, why));
    }
    if seal.members_at != members_at {
        let why = format!("the members of {shard} have changed since the merge was planned");
        return Err(Error::new(Reason::Conflict, why));
    }

    if planted::is(Bug::UnsealedMerge) {
        return Ok(());
    }
    state.epoch = seal.sealed;
    state.sealed_for = Some(seal.into);
    Ok(())
}

/// Makes this node's replica of `shard` absorb the sealed replica of the right shard, or returns the reason why not. A
/// refusal has no effect. A storage error stops the replica.
pub(crate) fn absorb(
    engine: &dyn Engine,
    shard: ShardId,
    state: &mut State,
    absorb: &Absorb,
    (index, members_at): (u64, u64),
    batch: &mut Batch,
) -> storage::Result<Result<()>> {
    if let Err(refusal) = check_absorb(shard, state, absorb, members_at) {
        return Ok(Err(refusal));
    }

    // The log has decided the merge. A node without the sealed replica must stop, not refuse the entry.
    let right = absorb.right;
    let stranded = |why: &str| {
        let text = format!(
            "the log of {shard} says that it absorbs {right}, but on this node {why}: move the replica to another node \
             (`trivet shard move`)"
        );
        storage::Error::corruption(text)
    };
    let record = Record::load(engine, right).map_err(storage::Error::from)?;
    let record = record.filter(|record| !record.tombstone).ok_or_else(|| stranded("that shard has no replica"))?;
    let taken = State::load(engine, right)?.ok_or_else(|| stranded("that shard's replica is empty"))?;
    let taken = taken.with_pending(engine)?;
    let sealed = taken.sealed_for == Some(shard) && taken.epoch == absorb.sealed;
    if !sealed && !planted::is(Bug::UnsealedMerge) {
        return Err(stranded("that shard is not sealed"));
    }
    if taken.start != state.end || taken.end != absorb.end {
        return Err(stranded("that shard has a different range"));
    }

    state.end = taken.end.clone();
    state.epoch = Epoch(absorb.sealed.0 + 1);
    state.last_timestamp = state.last_timestamp.max(taken.last_timestamp);
    state.take_past(taken.clone());
    state.requests_from_ms = state.requests_from_ms.max(taken.requests_from_ms);
    state.issued_max_ms = state.issued_max_ms.max(taken.issued_max_ms);
    state.carried_until = state.carried_until.max(taken.carried_until);

    // The merged shard gets the later of the two horizons. So versions of the shard with the earlier horizon may now be
    // trimmed, even if they carry outcomes. The requests with these outcomes must expire now.
    state.requests_from_ms = state.requests_from_ms.max(outcomes::answerable_from(
        state.horizon,
        state.carried_until,
        state.requests_from_ms,
    ));

    state.divided_at = index;
    state.absorbed.extend(taken.absorbed);
    state.absorbed.push(right);
    let surplus = state.absorbed.len().saturating_sub(ABSORBED_MAX);
    state.absorbed.drain(..surplus);

    // The tombstone is in the same batch as the wider range, so the range never has two owners.
    record.entomb(batch);
    Ok(Ok(()))
}

/// Checks whether the epoch and the members of `shard` allow it to absorb the right shard now.
pub(crate) fn check_absorb(shard: ShardId, state: &State, absorb: &Absorb, members_at: u64) -> Result<()> {
    if absorb.epoch != state.epoch || absorb.sealed <= state.epoch || state.sealed_for.is_some() {
        let why = format!("{shard} has changed since the merge was planned");
        return Err(Error::new(Reason::WrongEpoch, why));
    }
    if absorb.members_at != members_at {
        let why = format!("the members of {shard} have changed since the merge was planned");
        return Err(Error::new(Reason::Conflict, why));
    }
    Ok(())
}

/// Aborts a merge, or returns the reason why not. A refusal has no effect.
pub(crate) fn abandon(shard: ShardId, state: &mut State, abandon: &Abandon, index: u64) -> Result<()> {
    if abandon.epoch != state.epoch || abandon.next <= state.epoch {
        let why = format!("{shard} has changed since the abort of its merge was planned");
        return Err(Error::new(Reason::WrongEpoch, why));
    }

    state.epoch = abandon.next;
    state.sealed_for = None;
    // The range is unchanged, but the log up to this entry must still be removed. A replica that is created under a
    // later epoch waits for a snapshot, and the leader sends one only if that part of the log has been removed.
    state.divided_at = index;
    Ok(())
}

/// The replicas on this node that must end when a snapshot with the state `incoming` is installed, because the
/// snapshot's shard has absorbed their shards. Each is returned with its state.
pub(crate) fn superseded(engine: &dyn Reader, incoming: &State) -> storage::Result<Vec<(Record, State)>> {
    incoming.absorbed.iter().filter_map(|&shard| live_replica(engine, shard).transpose()).collect()
}

/// The replica of a shard on this node with its state, unless it has ended.
pub(crate) fn live_replica(engine: &dyn Reader, shard: ShardId) -> storage::Result<Option<(Record, State)>> {
    let Some(record) = Record::load(engine, shard)?.filter(|record| !record.tombstone) else { return Ok(None) };
    let fresh = || State::fresh(record.table, record.start.clone(), record.end.clone(), record.epoch);
    let state = State::load(engine, shard)?.unwrap_or_else(fresh);
    Ok(Some((record, state)))
}

/// Whether a snapshot with the state `incoming` may replace the replica with the state `ours`. A sealed replica must
/// refuse the snapshot as long as the left shard's replica on this node may still absorb it. The refusal does no harm:
/// either the replica is absorbed, or the merge is aborted, and the replica accepts snapshots again.
pub(crate) fn may_replace(engine: &dyn Reader, ours: &State, incoming: &State) -> storage::Result<bool> {
    let Some(left) = ours.sealed_for.filter(|_| incoming.epoch <= ours.epoch) else { return Ok(true) };
    let record = Record::load(engine, left).map_err(storage::Error::from)?;
    if record.is_none_or(|record| record.tombstone) {
        return Ok(true);
    }
    Ok(State::load(engine, left)?.is_some_and(|left| left.epoch >= ours.epoch))
}

/// The replicas on this node, in the order in which a starting node must start them.
///
/// Sealed replicas come first: they may be absorbed as soon as the left shard's replica runs, and must have started by
/// then. Replicas of absorbed shards and of guests are left out. If a crash has left such a replica without a
/// tombstone, this function writes the tombstone.
pub fn survivors(engine: &dyn Engine) -> storage::Result<Vec<Record>> {
    let mut survivors = Vec::new();
    let mut sealed: BTreeSet<ShardId> = BTreeSet::new();
    let mut ended: BTreeSet<ShardId> = BTreeSet::new();

    for record in Record::load_all(engine).map_err(storage::Error::from)? {
        if record.tombstone {
            // The node may have crashed after the replica ended, but before the replica's log was removed.
            record.remove_traces(engine)?;
            continue;
        }
        if let Some(state) = State::load(engine, record.shard)? {
            sealed.extend(state.sealed_for.map(|_| record.shard));
            ended.extend(state.absorbed);
        }
        survivors.push(record);
    }

    for (guest, state) in owners::guests(engine, side::all_guests())? {
        ended.insert(guest);
        ended.extend(state.absorbed);
    }
    for record in survivors.iter().filter(|record| ended.contains(&record.shard)) {
        write_tombstone(engine, record)?;
    }

    survivors.retain(|record| !ended.contains(&record.shard));
    survivors.sort_by_key(|record| !sealed.contains(&record.shard));
    Ok(survivors)
}

/// Durably replaces the record of a replica with a tombstone. Its data stays, because the range belongs to another
/// replica on this node.
pub(crate) fn write_tombstone(engine: &dyn Engine, record: &Record) -> storage::Result<()> {
    let mut batch = Batch::new();
    record.entomb(&mut batch);
    engine.write(batch)?;
    engine.sync()
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use trivet_base::types::{ReplicaId, TableId, Timestamp};
    use trivet_raft::{Entry, Machine};

    use super::*;
    use crate::applying::machine::ShardMachine;
    use crate::proposing::proposal::Proposal;
    use crate::replicas::survivor::first_proposals;
    use crate::resizing::splitting::ReplicaEvent;
    use crate::resizing::splitting::tests::{Machines, NOW_MS, encoded, state};

    const LEFT: ShardId = ShardId(7);
    const RIGHT: ShardId = ShardId(9);
    const EPOCHS: (Epoch, Epoch) = (Epoch(2), Epoch(5));

    fn record(shard: ShardId, start: &str, end: &str, epoch: Epoch) -> Record {
        let start = encoded(start);
        let end = encoded(end);
        Record {
            shard,
            replica: ReplicaId(shard.0 + 50),
            table: TableId(1),
            start,
            end,
            epoch,
            generation: 0,
            tombstone: false,
        }
    }

    /// Adjacent shards that meet at "m", with their initial records stored.
    fn neighbours(machines: &Machines) -> (ShardMachine, ShardMachine) {
        let one = |record: Record| {
            if Record::load(&*machines.memory, record.shard).expect("reads").is_none() {
                record.store(&*machines.memory).expect("stored");
            }
            let fresh = State::fresh(record.table, record.start.clone(), record.end.clone(), record.epoch);
            machines.open(record.shard, fresh)
        };
        (one(record(LEFT, "a", "m", EPOCHS.0)), one(record(RIGHT, "m", "z", EPOCHS.1)))
    }

    fn proposal() -> Proposal {
        Proposal { stamped: Timestamp::from_millis(NOW_MS), ..Proposal::default() }
    }

    fn sealing(epoch: Epoch, sealed: u64, members_at: u64) -> Proposal {
        Proposal { seal: Some(Seal { epoch, sealed: Epoch(sealed), into: LEFT, members_at }), ..proposal() }
    }

    fn absorbing(epoch: Epoch, sealed: u64, end: &str, members_at: u64) -> Proposal {
        let absorb = Absorb { epoch, right: RIGHT, sealed: Epoch(sealed), end: encoded(end), members_at };
        Proposal { absorb: Some(absorb), ..proposal() }
    }

    fn seal_and_absorb(machines: &mut Machines, left: &mut ShardMachine, right: &mut ShardMachine) {
        assert!(machines.apply(right, 5, &sealing(EPOCHS.1, 6, 5)).expect("sealed").applied);
        assert!(machines.apply(left, 5, &absorbing(EPOCHS.0, 6, "z", 5)).expect("absorbed").applied);
    }

    fn lives(machines: &Machines, shard: ShardId) -> bool {
        Record::load(&*machines.memory, shard).expect("reads").is_some_and(|record| !record.tombstone)
    }

    #[test]
    fn a_merged_shard_has_the_ranges_and_request_outcomes_of_both_shards() {
        let mut machines = Machines::new();
        let (mut left, mut right) = neighbours(&machines);
        let first = machines.put(&mut left, 2, "b", 1).expect("taken");
        let second = machines.put(&mut right, 5, "x", 2).expect("taken");
        let before = (state(&left), state(&right));
        seal_and_absorb(&mut machines, &mut left, &mut right);

        let now = state(&left);
        assert_eq!((&now.start, &now.end, now.epoch), (&encoded("a"), &encoded("z"), Epoch(7)));
        assert_eq!(now.last_timestamp, before.0.last_timestamp.max(before.1.last_timestamp));
        assert_eq!((now.divided_at, now.sealed_for), (machines.index, None));
        assert!(matches!(machines.events.try_recv(), Ok(ReplicaEvent::Absorbed(RIGHT))));
        assert!(lives(&machines, LEFT) && !lives(&machines, RIGHT));
        assert!(State::load(&*machines.memory, RIGHT).expect("reads").is_none());

        // Commands that were routed by the old ranges are refused, and nothing is written.
        for (epoch, key) in [(2, "c"), (5, "y"), (6, "y")] {
            assert_eq!(machines.put(&mut left, epoch, key, 3).expect_err("old").reason, Reason::WrongEpoch);
            assert_eq!(machines.put(&mut right, epoch, key, 3).expect_err("ended").reason, Reason::WrongEpoch);
            assert!(!machines.get(key));
        }
        machines.put(&mut left, 7, "c", 4).expect("the left part");
        machines.put(&mut left, 7, "y", 5).expect("the right part");
        // A repeated request gets its first outcome, whichever of the two shards it was sent to.
        assert_eq!(machines.put(&mut left, 7, "b", 1), Ok(first));
        assert_eq!(machines.put(&mut left, 7, "x", 2), Ok(second));
        // A replica that has ended accepts no snapshots.
        let late = State::fresh(TableId(1), encoded("m"), encoded("z"), Epoch(9));
        assert!(right.cutter().may_install(&late.encode()).expect("reads").is_err());
    }

    /// A node may try to destroy the right shard's replica after the left shard has absorbed the right one. That must
    /// not remove data that the left shard owns now.
    #[test]
    #[should_panic(expected = "belongs to another shard")]
    fn removing_an_absorbed_replica_cannot_delete_data_of_the_merged_shard() {
        let mut machines = Machines::new();
        let (mut left, mut right) = neighbours(&machines);
        seal_and_absorb(&mut machines, &mut left, &mut right);
        let old = record(RIGHT, "m", "z", EPOCHS.1);
        let _ = old.destroy(&*machines.memory, &old.start, &old.end);
    }

    #[test]
    fn a_restarted_node_first_starts_the_replicas_that_are_sealed_for_a_merge() {
        let mut machines = Machines::new();
        let (mut left, mut right) = neighbours(&machines);
        let order = |machines: &Machines| {
            survivors(&*machines.memory).expect("reads").iter().map(|record| record.shard).collect::<Vec<_>>()
        };
        assert_eq!(order(&machines), [LEFT, RIGHT]);
        machines.apply(&mut right, 5, &sealing(EPOCHS.1, 6, 5)).expect("sealed");
        assert_eq!(order(&machines), [RIGHT, LEFT]);
        machines.apply(&mut left, 5, &absorbing(EPOCHS.0, 6, "z", 5)).expect("absorbed");
        assert_eq!(order(&machines), [LEFT]);
    }

    #[test]
    fn a_sealed_shard_accepts_writes_again_after_its_recovery() {
        let mut machines = Machines::new();
        let (_left, mut right) = neighbours(&machines);
        machines.apply(&mut right, 5, &sealing(EPOCHS.1, 6, 5)).expect("sealed");
        let recovered = Timestamp::from_millis(NOW_MS + 1_000_000);
        for proposal in first_proposals(recovered, Some(Abandon { epoch: Epoch(6), next: Epoch(7) })) {
            machines.index += 1;
            let entry = Entry { index: machines.index, payload: Some(proposal.encode()), members_at: 5 };
            right.apply(vec![entry], bytes::Bytes::from_static(b"mark")).expect("storage works");
        }
        let written = machines.put(&mut right, 7, "x", 1).expect("the shard accepts writes again");
        assert!(written.timestamp > recovered);
    }

    #[test]
    fn a_shard_that_is_sealed_for_a_merge_does_not_change() {
        let mut machines = Machines::new();
        let (_left, mut right) = neighbours(&machines);
        machines.put(&mut right, 5, "x", 1).expect("taken");
        machines.apply(&mut right, 5, &sealing(EPOCHS.1, 6, 5)).expect("sealed");
        let sealed = state(&right);
        let later = Timestamp::from_millis(NOW_MS + 1_000_000);
        for refused in [
            Proposal { passed: Some(later), ..proposal() },
            Proposal { stamped: later, horizon: Some(later), ..proposal() },
        ] {
            let entry =
                trivet_raft::Entry { index: machines.index + 1, payload: Some(refused.encode()), members_at: 5 };
            machines.index += 1;
            right.apply(vec![entry], "mark".into()).expect("storage works");
            assert_eq!(State { mark: sealed.mark.clone(), ..state(&right) }, sealed);
        }
        for refused in [sealing(Epoch(6), 8, 5), sealing(EPOCHS.1, 6, 5), absorbing(Epoch(6), 8, "z", 5)] {
            assert_eq!(machines.apply(&mut right, 5, &refused).expect_err("too late").reason, Reason::WrongEpoch);
        }
        assert_eq!(machines.put(&mut right, 6, "y", 2).expect_err("no owner").reason, Reason::WrongEpoch);
        assert!(right.cutter().may_install(&State { sealed_for: None, ..sealed }.encode()).expect("reads").is_err());
    }

    #[test]
    fn a_merge_proposal_with_an_old_epoch_or_membership_is_refused() {
        let mut machines = Machines::new();
        let (mut left, mut right) = neighbours(&machines);
        for (members_at, refused, reason) in [
            (5, sealing(Epoch(4), 6, 5), Reason::WrongEpoch),
            (5, sealing(EPOCHS.1, 5, 5), Reason::WrongEpoch),
            (6, sealing(EPOCHS.1, 6, 5), Reason::Conflict),
        ] {
            assert_eq!(machines.apply(&mut right, members_at, &refused).expect_err("refused").reason, reason);
            assert_eq!(state(&right).sealed_for, None);
        }
        machines.apply(&mut right, 5, &sealing(EPOCHS.1, 6, 5)).expect("sealed");
        for (members_at, refused, reason) in [
            (5, absorbing(Epoch(1), 6, "z", 5), Reason::WrongEpoch),
            (6, absorbing(EPOCHS.0, 6, "z", 5), Reason::Conflict),
        ] {
            assert_eq!(machines.apply(&mut left, members_at, &refused).expect_err("refused").reason, reason);
            assert_eq!(state(&left).end, encoded("m"));
            assert!(lives(&machines, RIGHT));
        }
        machines.apply(&mut left, 5, &absorbing(EPOCHS.0, 6, "z", 5)).expect("absorbed");
        let again = machines.apply(&mut left, 5, &absorbing(EPOCHS.0, 6, "z", 5)).expect_err("a second leader's");
        assert_eq!(again.reason, Reason::WrongEpoch);
    }

    #[test]
    fn a_replica_stops_if_the_shard_to_absorb_is_missing() {
        for sealed in [false, true] {
            let mut machines = Machines::new();
            let (mut left, mut right) = neighbours(&machines);
            if sealed {
                machines.apply(&mut right, 5, &sealing(EPOCHS.1, 6, 5)).expect("sealed");
                let record = record(RIGHT, "m", "z", EPOCHS.1);
                record.destroy(&*machines.memory, &record.start, &record.end).expect("destroyed");
            }
            let payload = Some(absorbing(EPOCHS.0, 6, "z", 5).encode());
            let entry = trivet_raft::Entry { index: 1, payload, members_at: 5 };
            let error = left.apply(vec![entry], "mark".into()).expect_err("it must not guess");
            assert!(error.to_string().contains("`trivet shard move`"), "{error}");
        }
    }

    #[test]
    fn a_crash_during_a_merge_leaves_either_both_shards_or_the_merged_one() {
        for synced in [false, true] {
            let mut machines = Machines::new();
            let (mut left, mut right) = neighbours(&machines);
            machines.put(&mut left, 2, "b", 1).expect("taken");
            machines.put(&mut right, 5, "x", 2).expect("taken");
            machines.apply(&mut right, 5, &sealing(EPOCHS.1, 6, 5)).expect("sealed");
            machines.memory.sync().expect("memory syncs");
            machines.apply(&mut left, 5, &absorbing(EPOCHS.0, 6, "z", 5)).expect("absorbed");
            if synced {
                machines.memory.sync().expect("memory syncs");
            }
            machines.memory.crash();
            let survivors = survivors(&*machines.memory).expect("reads");
            assert_eq!(survivors.len(), if synced { 1 } else { 2 });
            let mut left = machines.open(LEFT, state(&left));
            assert_eq!(state(&left).epoch == Epoch(7), synced);
            if !synced {
                // After the crash, the entry is applied again and finds the right shard's replica unchanged.
                machines.apply(&mut left, 5, &absorbing(EPOCHS.0, 6, "z", 5)).expect("absorbed");
            }
            assert_eq!(state(&left).end, encoded("z"));
            assert!(machines.get("b") && machines.get("x"));
        }
    }

    #[test]
    fn a_retry_is_refused_if_a_merge_may_have_trimmed_the_first_outcome() {
        let mut machines = Machines::new();
        let (mut left, mut right) = neighbours(&machines);
        let late = Timestamp::from_millis(NOW_MS + 60_000);
        let trimmed = Proposal { stamped: late, passed: Some(late), horizon: Some(late), ..Proposal::default() };
        let entry = trivet_raft::Entry { index: 100, payload: Some(trimmed.encode()), members_at: 5 };
        left.apply(vec![entry], "mark".into()).expect("storage works");
        assert_eq!(state(&left).horizon, late);
        machines.put_carrying(&mut right, 5, "x", 2).expect("taken");
        seal_and_absorb(&mut machines, &mut left, &mut right);
        // The version that carries the outcome may be trimmed from now on. So the request expires, instead of being
        // taken for a new one.
        assert_eq!(state(&left).horizon, late);
        assert_eq!(machines.put(&mut left, 7, "x", 2).expect_err("expired").reason, Reason::RequestExpired);
    }

    #[test]
    fn installing_a_snapshot_of_a_merged_shard_removes_the_absorbed_replica() {
        // The snapshot covers the whole merged range up to "z", or, after a later split, only the keys before "s" or
        // "k". No key before "k" belonged to the right shard. In all cases, the snapshot ends the right shard's
        // replica, even if that replica has not applied the seal.
        for (end, sealed) in [("z", true), ("s", true), ("k", true), ("z", false), ("s", false)] {
            let mut sender = Machines::new();
            let absorbed = vec![RIGHT];
            let fresh = State { absorbed, ..State::fresh(TableId(1), encoded("a"), encoded(end), Epoch(7)) };
            let mut sent = sender.open(LEFT, fresh);
            sender.put(&mut sent, 7, "c", 1).expect("taken");
            let directory = tempfile::tempdir().expect("a directory");
            let mut cut = sent.cutter().cut(directory.path()).expect("a cut");

            let mut machines = Machines::new();
            let (mut left, mut right) = neighbours(&machines);
            machines.put(&mut left, 2, "b", 1).expect("taken");
            machines.put(&mut right, 5, "x", 2).expect("taken");
            if sealed {
                machines.apply(&mut right, 5, &sealing(EPOCHS.1, 6, 5)).expect("sealed");
            }
            let asked = |summary: &bytes::Bytes| left.cutter().may_install(summary).expect("reads");
            assert_eq!(asked(&cut.summary()), Ok(()));
            let early = State::fresh(TableId(1), encoded("a"), encoded("z"), Epoch(7));
            assert!(asked(&early.encode()).is_err(), "a snapshot that has not absorbed the right shard");

            let files: Vec<PathBuf> = std::iter::from_fn(|| cut.next_file().expect("it is written")).collect();
            left.install("test", &cut.summary(), files).expect("installed");
            assert_eq!(state(&left), state(&sent));
            assert!(!lives(&machines, RIGHT));
            assert!(machines.get("c") && !machines.get("b") && !machines.get("x"), "{end}: the old data is removed");
            assert_eq!(survivors(&*machines.memory).expect("reads").len(), 1);
        }
    }

    #[test]
    fn an_aborted_merge_cannot_be_completed_later() {
        let mut machines = Machines::new();
        let (mut left, mut right) = neighbours(&machines);
        machines.put(&mut right, 5, "x", 1).expect("taken");
        machines.apply(&mut right, 5, &sealing(EPOCHS.1, 6, 5)).expect("sealed");
        let sealed = state(&right);
        let off = |epoch: u64, next: u64| Proposal {
            abandon: Some(Abandon { epoch: Epoch(epoch), next: Epoch(next) }),
            ..proposal()
        };
        assert_eq!(machines.apply(&mut left, 5, &off(1, 6)).expect_err("old").reason, Reason::WrongEpoch);
        assert_eq!(machines.apply(&mut left, 5, &off(2, 2)).expect_err("no later").reason, Reason::WrongEpoch);
        machines.apply(&mut left, 5, &off(2, 6)).expect("aborted");
        assert_eq!(state(&left).divided_at, machines.index, "a new replica waits for a snapshot");
        let late = machines.apply(&mut left, 5, &absorbing(EPOCHS.0, 6, "z", 5)).expect_err("too late");
        assert_eq!(late.reason, Reason::WrongEpoch);
        machines.apply(&mut right, 5, &off(6, 7)).expect("it continues");
        machines.put(&mut left, 6, "c", 2).expect("the left part");
        machines.put(&mut right, 7, "y", 3).expect("the right part");
        // A seal that was proposed before the abort and is delayed until now has no effect.
        let late = machines.apply(&mut right, 5, &sealing(EPOCHS.1, 6, 5)).expect_err("too late");
        assert_eq!(late.reason, Reason::WrongEpoch);
        // A replica that is still sealed accepts a snapshot from after the abort.
        let mut slept = Machines::new();
        let (mut beside, mut behind) = neighbours(&slept);
        slept.apply(&mut behind, 5, &sealing(EPOCHS.1, 6, 5)).expect("sealed");
        let may = |machine: &ShardMachine, state: &State| machine.cutter().may_install(&state.encode()).expect("reads");
        assert_eq!(may(&behind, &state(&right)), Ok(()));
        // The sealed replica also accepts a snapshot from the time of the seal, once the left shard's replica on its
        // node can no longer absorb it.
        assert!(may(&behind, &sealed).is_err());
        slept.apply(&mut beside, 5, &off(2, 6)).expect("aborted");
        assert_eq!(may(&behind, &sealed), Ok(()));
        // The two shards can be merged later.
        machines.apply(&mut right, 5, &sealing(Epoch(7), 8, 5)).expect("sealed");
        machines.apply(&mut left, 5, &absorbing(Epoch(6), 8, "z", 5)).expect("absorbed");
        assert_eq!((state(&left).epoch, state(&left).absorbed), (Epoch(9), vec![RIGHT]));
    }

    #[test]
    fn startup_removes_an_absorbed_replica_left_by_an_interrupted_snapshot_install() {
        let mut machines = Machines::new();
        let (mut left, mut right) = neighbours(&machines);
        machines.apply(&mut right, 5, &sealing(EPOCHS.1, 6, 5)).expect("sealed");
        let alive = Record::load(&*machines.memory, RIGHT).expect("reads").expect("there");
        let sealed = state(&right);
        machines.apply(&mut left, 5, &absorbing(EPOCHS.0, 6, "z", 5)).expect("absorbed");
        // Restore the right shard's record and state, as if the node had crashed after it installed the snapshot's
        // files, but before it replaced the record with a tombstone.
        let mut batch = Batch::new();
        alive.put(&mut batch);
        batch.put(storage::Family::Data, trivet_base::keyspace::side::applied(RIGHT), sealed.encode());
        machines.memory.write(batch).expect("written");
        let survivors = survivors(&*machines.memory).expect("reads");
        assert_eq!(survivors.iter().map(|record| record.shard).collect::<Vec<_>>(), [LEFT]);
        assert!(!lives(&machines, RIGHT));
    }
}
