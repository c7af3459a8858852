//! Splits a shard: one entry of its log gives the right part of its range to a child shard.
//!
//! Promise: no data is moved or copied. The parent's range shrinks and its epoch rises. The child's group starts with a
//! log of its own, at a fixed position ([`InitialState`]). The child inherits everything that belongs to its keys:
//! timestamps, the horizon, and the outcomes of requests, whose records are stored by key. The batch that applies the
//! entry also contains the record of the child's replica and its empty log. So a crash leaves either one shard or two.
//!
//! Invariants
//! - The log alone decides whether an entry splits the shard. The entry names the expected epoch and members of the
//!   parent, and has no effect if they differ. It also names the child's members, one on the node of each member of the
//!   parent. If the parent's members have changed since the proposal, the split is proposed again.
//! - Two replicas on one node never own overlapping ranges. If the node's replica of the parent covers the child's
//!   range, the split itself creates the child's replica. Any other node creates an empty replica of the child, which
//!   then installs a snapshot. A node that hosts the child refuses a snapshot of the parent from before the split
//!   (`replicas::owners`).
//! - A child's replica is created at most once: never on a node that has a record or tombstone of it, and only in the
//!   data directory that the entry names. In a former data directory of the node, the replica may have existed and
//!   voted.
//! - Only a replica that started with the range from before the split can apply the log from before the split. So that
//!   log is removed as soon as the split is applied ([`State::divided_at`]), and a replica created later accepts no
//!   entries until it has installed a snapshot.

use tokio::sync::mpsc;
use trivet_base::keyspace::side;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{Epoch, Error, Incarnation, NodeId, Reason, Result, ShardId};
use trivet_raft::InitialState;
use trivet_storage::{self as storage, Batch, Engine, Family};

use crate::proposing::proposal::{ChildReplica, Split};
use crate::replicas::record::Record;
use crate::state::State;

/// Maximum number of queued notifications ([`ReplicaEvent`]) per node. If the queue is full, the node finds the change
/// at its next check of its replicas: a created replica by its record, an absorbed one by its tombstone, and changed
/// guests at its next maintenance.
pub const EVENTS_MAX: usize = 1_024;

/// A change to the set of replicas on this node, caused by a log entry or by the installation of a snapshot.
#[derive(Clone, Debug)]
pub enum ReplicaEvent {
    /// A split has created a replica.
    Born(CreatedReplica),
    /// The replica of this shard has ended, because the adjacent shard on the left has absorbed the shard.
    Absorbed(ShardId),
    /// The guests of a carrier have changed.
    Guests,
}

/// A replica that a split has just created. A replica of the parent is on the same node.
#[derive(Clone, Debug)]
pub struct CreatedReplica {
    /// The shard that was split.
    pub parent: ShardId,
    /// The record of the new replica.
    pub record: Record,
}

/// The node that hosts a replica, and a channel to notify this node when a split creates another replica or a merge
/// ends one.
#[derive(Clone, Debug)]
pub struct Home {
    /// The node that hosts the replica.
    pub node: NodeId,
    /// The random id of the node's data directory.
    pub incarnation: Incarnation,
    /// The channel for the notifications to the node.
    pub news: mpsc::Sender<ReplicaEvent>,
}

impl Home {
    /// Adds the child's replica on this node to the batch that splits the parent. Returns `None` if no replica may be
    /// created here.
    pub(crate) fn create_child_replica(
        &self,
        engine: &dyn Engine,
        parent: ShardId,
        split: &Split,
        child: SplitChild,
        batch: &mut Batch,
    ) -> storage::Result<Option<CreatedReplica>> {
        let here = |replica: &&ChildReplica| replica.node == self.node && replica.incarnation == self.incarnation;
        // If the split creates no replica here, the data of the right part stays on this node without an owner. If the
        // node gets a replica for this range later, that replica first removes the old data.
        let Some(mine) = split.replicas.iter().find(here) else { return Ok(None) };
        if Record::load(engine, split.child).map_err(storage::Error::from)?.is_some() {
            return Ok(None);
        }

        let record = Record {
            shard: split.child,
            replica: mine.replica,
            table: child.state.table,
            start: child.state.start.clone(),
            end: child.state.end.clone(),
            epoch: child.state.epoch,
            generation: 0,
            tombstone: false,
        };
        record.put(batch);
        child.initial.put(batch);
        batch.put(Family::Data, side::applied(split.child), child.state.encode());
        Ok(Some(CreatedReplica { parent, record }))
    }

    /// Notifies the node of replicas that were created or absorbed. Call this after the changes are written.
    pub(crate) fn notify(&self, events: Vec<ReplicaEvent>) {
        for one in events {
            // If the queue is full, the node finds the change at its next check of the replicas it should host.
            let _ = self.news.try_send(one);
        }
    }
}

/// The right part of a shard that is being split.
pub(crate) struct SplitChild {
    state: State,
    initial: InitialState,
}

/// Splits the state of `shard`, or returns the reason why not. A refusal has no effect.
pub(crate) fn divide(
    shard: ShardId,
    state: &mut State,
    split: &Split,
    index: u64,
    members_at: u64,
) -> Result<SplitChild> {
    let inside = state.start < split.at && split.at < state.end && state.sealed_for.is_none();
    if split.epoch != state.epoch || !inside {
        let why = format!("{shard} has changed since the split was planned");
        return Err(Error::new(Reason::WrongEpoch, why));
    }
    if split.members_at != members_at {
        let why = format!("the members of {shard} have changed since the split was planned");
        return Err(Error::new(Reason::Conflict, why));
    }
    let initial = initial_state(split.child, &split.replicas)?;

    // Nothing can fail from here on, so a refusal leaves the state unchanged.
    let epoch = Epoch(state.epoch.0 + 1);
    let (trimmed, watermarks) = state.split_past(&split.at);
    let feeds = state.feeds.split_off(&split.at);
    let mut pending = state.pending.split_off(&split.at);
    if planted::is(Bug::LocksLostInSplit) {
        pending = Default::default();
    }
    let mut child = State {
        start: split.at.clone(),
        epoch,
        divided_at: 0,
        mark: Some(initial.mark()),
        trimmed,
        watermarks,
        rounds: state.rounds.split_off(&split.at),
        feeds,
        pending,
        ..state.clone()
    };

    state.end = split.at.clone();
    state.epoch = epoch;
    state.divided_at = index;

    child.narrow_beside(state.slots());
    state.narrow_beside(child.slots());
    Ok(SplitChild { state: child, initial })
}

/// The start of a group with these members, or the reason why they are invalid.
pub(crate) fn initial_state(shard: ShardId, replicas: &[ChildReplica]) -> Result<InitialState> {
    let members = replicas.iter().map(|child| (child.replica, child.node)).collect();
    let voters = replicas.iter().filter(|child| child.voter).map(|child| child.replica).collect();
    InitialState::new(shard, &voters, &members).map_err(Error::invalid)
}

#[cfg(test)]
pub(crate) mod tests {
    use std::path::PathBuf;
    use std::sync::Arc;

    use bytes::Bytes;
    use trivet_base::keyspace::Layout;
    use trivet_base::runtime::Clock;
    use trivet_base::types::{
        Action, Operation, Outcome, Partitioning, ReplicaId, RequestId, TableId, Timestamp, Write,
    };
    use trivet_raft::{Entry, Machine};
    use trivet_storage::mvcc;
    use trivet_storage::{Lookup, Memory, Reader, Tier, log_keys};

    use super::*;
    use crate::applying::machine::ShardMachine;
    use crate::proposing::command::Command;
    use crate::proposing::proposal::Proposal;

    pub const PARENT: ShardId = ShardId(7);
    pub const CHILD: ShardId = ShardId(8);
    pub const NOW_MS: u64 = 1_700_000_000_000;

    pub fn encoded(key: &str) -> Bytes {
        Layout { table: TableId(1), partitioning: Partitioning::Range { group_delimiter: None } }.encode(key.as_bytes())
    }

    /// The replicas of one node. Tests apply log entries to them directly.
    pub struct Machines {
        pub memory: Arc<Memory>,
        pub events: mpsc::Receiver<ReplicaEvent>,
        pub home: Home,
        pub index: u64,
    }

    impl Machines {
        pub fn new() -> Machines {
            let (sender, events) = mpsc::channel(4);
            let home = Home { node: NodeId(1), incarnation: Incarnation(11), news: sender };
            let memory = Memory::new().expect("a directory");
            Machines { memory, events, home, index: 0 }
        }

        pub fn open(&self, shard: ShardId, fresh: State) -> ShardMachine {
            ShardMachine::open(shard, self.memory.clone(), fresh, Clock::system(), self.home.clone()).expect("it opens")
        }

        fn parent(&self) -> ShardMachine {
            self.open(PARENT, State::fresh(TableId(1), encoded("a"), encoded("z"), Epoch(1)))
        }

        pub fn apply(&mut self, machine: &mut ShardMachine, members_at: u64, proposal: &Proposal) -> Result<Outcome> {
            self.index += 1;
            let entry = Entry { index: self.index, payload: Some(proposal.encode()), members_at };
            machine
                .apply(vec![entry], format!("mark {}", self.index).into())
                .expect("storage works")
                .remove(0)
                .remove(0)
        }

        pub fn put(&mut self, machine: &mut ShardMachine, epoch: u64, key: &str, sequence: u64) -> Result<Outcome> {
            let commands = vec![self.command(epoch, key, sequence)];
            let stamped = Timestamp::from_millis(NOW_MS);
            self.apply(machine, 5, &Proposal { stamped, commands, ..Proposal::default() })
        }

        /// Like `put`, but in a table whose versions carry outcomes.
        pub fn put_carrying(
            &mut self,
            machine: &mut ShardMachine,
            epoch: u64,
            key: &str,
            sequence: u64,
        ) -> Result<Outcome> {
            let commands = vec![self.command(epoch, key, sequence)];
            let stamped = Timestamp::from_millis(NOW_MS);
            let proposal = Proposal { stamped, commands, versions_carry_outcomes: true, ..Proposal::default() };
            self.apply(machine, 5, &proposal)
        }

        fn command(&self, epoch: u64, key: &str, sequence: u64) -> Command {
            let request = Some(RequestId { client: 3, sequence, issued_ms: NOW_MS });
            let action = Action::Put { value: key.to_owned().into(), ttl_ms: None };
            let operations = vec![Operation { key: encoded(key), action }];
            Command {
                epoch: Epoch(epoch),
                write: Write { request, conditions: vec![], operations },
                ..Command::default()
            }
        }

        pub fn get(&self, key: &str) -> bool {
            let found = mvcc::newest(&*self.memory, &encoded(key), Timestamp::MAX, Tier::Disk).expect("storage works");
            matches!(found, Lookup::Found(_))
        }
    }

    fn split(epoch: u64, at: &str) -> Proposal {
        let replica = |id: u64| ChildReplica {
            replica: ReplicaId(80 + id),
            node: NodeId(id),
            incarnation: Incarnation(10 + id),
            voter: true,
        };
        let split = Split {
            epoch: Epoch(epoch),
            at: encoded(at),
            child: CHILD,
            members_at: 5,
            replicas: [1, 2, 3].map(replica).into(),
        };
        Proposal { stamped: Timestamp::from_millis(NOW_MS), split: Some(split), ..Proposal::default() }
    }

    pub fn state(machine: &ShardMachine) -> State {
        State::clone(&machine.shared().state.load())
    }

    /// Whether the replica accepts a snapshot of this range.
    fn may_install(machine: &ShardMachine, start: &str, end: &str) -> bool {
        let state = State::fresh(TableId(1), encoded(start), encoded(end), Epoch(1));
        machine.cutter().may_install(&state.encode()).expect("storage works").is_ok()
    }

    #[test]
    fn a_split_divides_the_range_and_keeps_request_outcomes() {
        let mut machines = Machines::new();
        let mut parent = machines.parent();
        machines.put(&mut parent, 1, "b", 1).expect("taken");
        let first = machines.put(&mut parent, 1, "x", 2).expect("taken");
        assert!(machines.apply(&mut parent, 5, &split(1, "m")).expect("divided").applied);

        let before = state(&parent);
        assert_eq!((&before.start, &before.end, before.epoch), (&encoded("a"), &encoded("m"), Epoch(2)));
        let Ok(ReplicaEvent::Born(created)) = machines.events.try_recv() else { panic!("a new child") };
        assert_eq!((created.parent, created.record.shard, created.record.replica), (PARENT, CHILD, ReplicaId(81)));
        assert_eq!(Record::load(&*machines.memory, CHILD).expect("reads"), Some(created.record.clone()));
        let purged = machines.memory.get(Family::Raft, &log_keys::purged(CHILD), Tier::Disk).expect("reads");
        assert!(matches!(purged, Lookup::Found(_)), "it starts with a log");

        let mut child = machines.open(CHILD, State::fresh(TableId(1), encoded("a"), encoded("a"), Epoch(0)));
        let inherited = state(&child);
        assert_eq!((&inherited.start, &inherited.end, inherited.epoch), (&encoded("m"), &encoded("z"), Epoch(2)));
        assert_eq!(inherited.last_timestamp, before.last_timestamp);

        // Both shards refuse commands that were routed by the old range, and nothing is written.
        for key in ["c", "y"] {
            assert_eq!(machines.put(&mut parent, 1, key, 3).expect_err("old").reason, Reason::WrongEpoch);
            assert_eq!(machines.put(&mut child, 1, key, 3).expect_err("old").reason, Reason::WrongEpoch);
            assert!(!machines.get(key));
        }
        assert_eq!(machines.put(&mut parent, 2, "y", 4).expect_err("not its own").reason, Reason::WrongEpoch);
        assert_eq!(machines.put(&mut child, 2, "c", 4).expect_err("not its own").reason, Reason::WrongEpoch);
        machines.put(&mut parent, 2, "c", 5).expect("the left part");
        machines.put(&mut child, 2, "y", 6).expect("the right part");
        // A repeated request gets its first outcome from the shard that owns its key now.
        assert_eq!(machines.put(&mut child, 2, "x", 2), Ok(first));
    }

    #[test]
    fn a_split_proposal_with_an_old_epoch_or_membership_is_refused() {
        let mut machines = Machines::new();
        let mut parent = machines.parent();
        let before = state(&parent);
        for (members_at, proposal, reason) in [
            (5, split(2, "m"), Reason::WrongEpoch),
            (6, split(1, "m"), Reason::Conflict),
            (5, split(1, "a"), Reason::WrongEpoch),
            (5, split(1, "zz"), Reason::WrongEpoch),
        ] {
            let refused = machines.apply(&mut parent, members_at, &proposal).expect_err("refused");
            assert_eq!(refused.reason, reason);
            let now = State { mark: before.mark.clone(), ..state(&parent) };
            assert_eq!(now, before);
            assert_eq!(Record::load(&*machines.memory, CHILD).expect("reads"), None);
        }
        assert!(machines.events.try_recv().is_err());
        machines.apply(&mut parent, 5, &split(1, "m")).expect("divided");
        let again = machines.apply(&mut parent, 5, &split(1, "c")).expect_err("a second leader's proposal");
        assert_eq!(again.reason, Reason::WrongEpoch);
    }

    #[test]
    fn a_split_creates_each_replica_of_the_child_shard_at_most_once() {
        // The node has a new data directory. The child's replica may have existed and voted in the former one.
        let mut machines = Machines::new();
        machines.home.incarnation = Incarnation(12);
        let mut parent = machines.parent();
        machines.put(&mut parent, 1, "x", 1).expect("taken");
        machines.apply(&mut parent, 5, &split(1, "m")).expect("divided");
        assert!(machines.events.try_recv().is_err());
        assert_eq!(Record::load(&*machines.memory, CHILD).expect("reads"), None);
        assert_eq!(state(&parent).end, encoded("m"), "the parent is split on every node");
        assert_eq!(state(&parent).divided_at, machines.index);

        // A replica that was destroyed is not created again.
        let mut machines = Machines::new();
        let mut parent = machines.parent();
        let record = Record {
            shard: CHILD,
            replica: ReplicaId(81),
            table: TableId(1),
            start: encoded("m"),
            end: encoded("z"),
            epoch: Epoch(2),
            tombstone: true,
            generation: 0,
        };
        record.store(&*machines.memory).expect("stored");
        machines.apply(&mut parent, 5, &split(1, "m")).expect("divided");
        assert!(machines.events.try_recv().is_err());
        assert_eq!(Record::load(&*machines.memory, CHILD).expect("reads"), Some(record));
    }

    #[test]
    fn a_crash_during_a_split_leaves_either_the_whole_shard_or_both_parts() {
        for synced in [false, true] {
            let mut machines = Machines::new();
            let mut parent = machines.parent();
            machines.put(&mut parent, 1, "x", 1).expect("taken");
            machines.memory.sync().expect("memory syncs");
            machines.apply(&mut parent, 5, &split(1, "m")).expect("divided");
            if synced {
                machines.memory.sync().expect("memory syncs");
            }
            machines.memory.crash();
            let mut parent = machines.parent();
            let record = Record::load(&*machines.memory, CHILD).expect("reads");
            let there = State::load(&*machines.memory, CHILD).expect("reads").is_some();
            assert_eq!((record.is_some(), there, state(&parent).epoch == Epoch(2)), (synced, synced, synced));
            if !synced {
                // After the crash, the entry is applied again and creates the child.
                machines.apply(&mut parent, 5, &split(1, "m")).expect("divided");
            }
            assert!(machines.get("x"));
        }
    }

    #[test]
    fn a_snapshot_taken_before_a_split_never_overwrites_the_child_shard() {
        let mut machines = Machines::new();
        let mut parent = machines.parent();
        assert!(may_install(&parent, "a", "z"));
        machines.apply(&mut parent, 5, &split(1, "m")).expect("divided");
        assert!(may_install(&parent, "a", "m"));
        assert!(!may_install(&parent, "a", "z"), "the child owns a part of it");
        for nonsense in ["nonsense", ""] {
            let said = parent.cutter().may_install(&nonsense.into()).expect("storage works");
            assert!(said.is_err(), "{nonsense}");
        }
    }

    #[test]
    fn a_replica_accepts_a_snapshot_with_a_smaller_or_larger_range_than_its_own() {
        for (ours, theirs) in [(("a", "z"), ("a", "m")), (("a", "m"), ("a", "z"))] {
            let mut sender = Machines::new();
            let mut machine =
                sender.open(PARENT, State::fresh(TableId(1), encoded(theirs.0), encoded(theirs.1), Epoch(2)));
            sender.put(&mut machine, 2, "b", 1).expect("taken");
            let mut machines = Machines::new();
            let mut replica =
                machines.open(PARENT, State::fresh(TableId(1), encoded(ours.0), encoded(ours.1), Epoch(1)));
            let old = if ours.1 == "z" { "x" } else { "c" };
            machines.put(&mut replica, 1, old, 1).expect("taken");

            let directory = tempfile::tempdir().expect("a directory");
            let mut cut = machine.cutter().cut(directory.path()).expect("a cut");
            let files: Vec<PathBuf> = std::iter::from_fn(|| cut.next_file().expect("it is written")).collect();
            replica.install("test", &cut.summary(), files).expect("installed");
            assert_eq!(state(&replica), state(&machine));
            assert!(machines.get("b"));
            assert!(!machines.get(old), "the old data is removed, whatever the new range");
        }
    }
}
