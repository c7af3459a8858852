//! Tests the state machine of a carrier, on the in-memory engine unless a test needs files.

use std::sync::Arc;

use bytes::Bytes;
use trivet_base::keyspace::{Layout, side};
use trivet_base::runtime::Clock;
use trivet_base::types::{
    Action, Epoch, Incarnation, LinkId, NodeId, Operation, Outcomes, Partitioning, Reason, ReplicaId, RequestId,
    ShardId, TableId, Timestamp, Write,
};
use trivet_raft::{Entry, Machine};
use trivet_storage::{self as storage, Engine, Family, Lookup, Memory, Options, Rocks, Tier, mvcc};

use super::Departure;
use crate::applying::machine::ShardMachine;
use crate::feeds::FeedCommand;
use crate::proposing::command::Command;
use crate::proposing::proposal::{ChildReplica, Exchange, Leaver, Piece, Proposal, Seal};
use crate::tests::heap::measure;
use crate::transactions::TransactionStep;
use crate::{Home, Record, State, other_owner, survivors};

const CARRIER: ShardId = ShardId(9);
pub(crate) const NOW_MS: u64 = 1_700_000_000_000;
/// The epoch of the first guests, and of the carrier when they have joined.
pub(crate) const JOINED: Epoch = Epoch(3);

/// One node with a replica of the carrier. Shard n owns all of table n.
pub(crate) struct Node {
    pub engine: Arc<dyn Engine>,
    carrier: ShardMachine,
    index: u64,
}

fn home() -> Home {
    Home { node: NodeId(1), incarnation: Incarnation(1), news: tokio::sync::mpsc::channel(1).0 }
}

pub(crate) fn layout(shard: u32) -> Layout {
    Layout { table: TableId(shard), partitioning: Partitioning::Hash }
}

fn open(engine: &Arc<dyn Engine>, shard: ShardId, table: TableId, (start, end): (Bytes, Bytes)) -> ShardMachine {
    let replica = ReplicaId(shard.0);
    let epoch = Epoch(1);
    let fresh = State::fresh(table, start.clone(), end.clone(), epoch);
    if Record::load(&**engine, shard).unwrap().is_none() {
        Record { shard, replica, table, start, end, epoch, generation: 0, tombstone: false }.store(&**engine).unwrap();
    }
    ShardMachine::open(shard, engine.clone(), fresh, Clock::system(), home()).unwrap()
}

fn apply(machine: &mut ShardMachine, index: u64, proposal: &Proposal) -> storage::Result<Outcomes> {
    let entry = Entry { index, payload: Some(proposal.encode()), members_at: 0 };
    Ok(machine.apply(vec![entry], format!("mark {index}").into())?.remove(0))
}

/// A proposal that increments the counter of a shard once for each request.
fn increments(shard: u32, epoch: Epoch, requests: &[u64]) -> Proposal {
    let command = |&sequence: &u64| {
        let operation = Operation { key: layout(shard).encode(b"n"), action: Action::Increment { delta: 1 } };
        let request = Some(RequestId { client: 1, sequence, issued_ms: NOW_MS });
        Command {
            epoch,
            write: Write { request, operations: vec![operation], ..Write::default() },
            ..Command::default()
        }
    };
    let commands = requests.iter().map(command).collect();
    Proposal { stamped: Timestamp::from_millis(NOW_MS), commands, ..Proposal::default() }
}

fn pieces(parts: &[(u32, &[u64])]) -> Proposal {
    let piece = |&(shard, requests): &(u32, &[u64])| Piece {
        shard: ShardId(shard.into()),
        epoch: JOINED,
        proposal: increments(shard, JOINED, requests),
    };
    Proposal { pieces: parts.iter().map(piece).collect(), ..Proposal::default() }
}

fn exchange(epoch: Epoch, joining: &[u64], leaving: &[u64]) -> Proposal {
    let member = ChildReplica { replica: ReplicaId(70), node: NodeId(1), incarnation: Incarnation(1), voter: true };
    let exchange = Exchange {
        epoch,
        sealed: Epoch(epoch.0 + 1),
        members_at: 0,
        joining: joining.iter().copied().map(ShardId).collect(),
        leaving: leaving
            .iter()
            .map(|&id| Leaver { shard: ShardId(id), generation: 1, replicas: vec![member] })
            .collect(),
    };
    Proposal { exchange: Some(exchange), ..Proposal::default() }
}

fn sums(outcomes: &Outcomes) -> Vec<Result<i64, Reason>> {
    let sum = |outcome: &trivet_base::types::Outcome| outcome.integers[0].expect("an increment");
    outcomes.iter().map(|outcome| outcome.as_ref().map(sum).map_err(|error| error.reason)).collect()
}

impl Node {
    fn empty() -> Node {
        Node::on(Memory::new().unwrap())
    }

    fn on(engine: Arc<dyn Engine>) -> Node {
        let carrier = open(&engine, CARRIER, TableId::CARRIERS, side::carrier_range(CARRIER));
        Node { engine, carrier, index: 0 }
    }

    /// A node whose shards 1 and 2 have each applied request 1, and are sealed for the carrier.
    fn sealed() -> Node {
        Node::sealed_on(Memory::new().unwrap())
    }

    fn sealed_on(engine: Arc<dyn Engine>) -> Node {
        let node = Node::on(engine);
        for shard in [1, 2] {
            let mut own = open(&node.engine, ShardId(shard.into()), TableId(shard), layout(shard).table_range());
            apply(&mut own, 1, &increments(shard, Epoch(1), &[1])).unwrap();
            let seal = Seal { epoch: Epoch(1), sealed: Epoch(2), into: CARRIER, members_at: 0 };
            apply(&mut own, 2, &Proposal { seal: Some(seal), ..Proposal::default() }).unwrap();
        }
        node
    }

    pub(crate) fn with_guests() -> Node {
        Node::with_guests_on(Memory::new().unwrap())
    }

    fn with_guests_on(engine: Arc<dyn Engine>) -> Node {
        let mut node = Node::sealed_on(engine);
        assert!(node.apply(&exchange(Epoch(1), &[1, 2], &[]))[0].is_ok());
        node
    }

    pub(crate) fn apply(&mut self, proposal: &Proposal) -> Outcomes {
        self.index += 1;
        apply(&mut self.carrier, self.index, proposal).unwrap()
    }

    pub(crate) fn restart(&mut self) {
        self.carrier = open(&self.engine, CARRIER, TableId::CARRIERS, side::carrier_range(CARRIER));
    }

    pub(crate) fn state_of(&self, guest: ShardId) -> State {
        let (_, shared) = self.carrier.guests().unwrap().all().into_iter().find(|(id, _)| *id == guest).unwrap();
        State::clone(&shared.state.load())
    }

    fn counter(&self, shard: u32) -> Option<Bytes> {
        match mvcc::newest(&*self.engine, &layout(shard).encode(b"n"), Timestamp::MAX, Tier::Disk).unwrap() {
            Lookup::Found(version) => version.value,
            _ => None,
        }
    }

    fn guests(&self) -> Vec<u64> {
        self.carrier.guests().unwrap().all().iter().map(|(shard, _)| shard.0).collect()
    }

    /// Installs a snapshot of another node's carrier, or returns why this node refuses it.
    fn install(&mut self, from: &Node) -> Result<(), String> {
        let directory = tempfile::tempdir().unwrap();
        let mut cut = from.carrier.cutter().cut(directory.path()).unwrap();
        let files = std::iter::from_fn(|| cut.next_file().unwrap()).collect();
        self.carrier.cutter().may_install(&cut.summary()).unwrap()?;
        self.carrier.install("test", &cut.summary(), files).unwrap();
        Ok(())
    }
}

#[test]
fn one_entry_changes_several_guests_and_repeats_get_their_first_outcomes() {
    let mut node = Node::with_guests();
    assert_eq!(sums(&node.apply(&pieces(&[(2, &[2, 3]), (1, &[1, 2])]))), [Ok(2), Ok(3), Ok(1), Ok(2)]);
    node.restart();
    assert_eq!(sums(&node.apply(&pieces(&[(1, &[2, 4]), (2, &[1])]))), [Ok(2), Ok(3), Ok(1)]);
    let started: Vec<ShardId> = survivors(&*node.engine).unwrap().iter().map(|record| record.shard).collect();
    assert_eq!(started, [CARRIER], "the former replicas of the guests have ended");
}

#[test]
fn a_replica_of_a_carrier_stops_if_a_joining_shard_is_not_sealed_on_its_node() {
    let mut node = Node::empty();
    open(&node.engine, ShardId(1), TableId(1), layout(1).table_range());
    assert!(apply(&mut node.carrier, 1, &exchange(Epoch(1), &[1], &[])).is_err());
}

#[test]
fn an_exchange_for_another_epoch_or_other_members_has_no_effect() {
    let mut node = Node::sealed();
    assert_eq!(node.apply(&exchange(Epoch(2), &[1], &[]))[0].as_ref().unwrap_err().reason, Reason::WrongEpoch);
    let mut late = exchange(Epoch(1), &[1], &[]);
    late.exchange.as_mut().unwrap().members_at = 4;
    assert_eq!(node.apply(&late)[0].as_ref().unwrap_err().reason, Reason::Conflict);
    assert!(node.guests().is_empty());
}

#[test]
fn a_guest_that_has_left_keeps_its_outcomes_and_only_its_own_log_changes_it() {
    let mut node = Node::with_guests();
    node.apply(&pieces(&[(1, &[2])]));
    let readers = node.carrier.guests().unwrap().all().remove(0).1;
    node.apply(&exchange(JOINED, &[], &[1]));
    assert!(readers.has_ended());
    assert_eq!(sums(&node.apply(&pieces(&[(1, &[3]), (2, &[3])]))), [Err(Reason::WrongEpoch), Ok(2)]);

    let (start, end) = layout(1).table_range();
    assert_eq!(other_owner(&*node.engine, ShardId(1), &start, &end).unwrap(), Some(ShardId(1)), "the departure");
    let departure = Departure::load_all(&*node.engine).unwrap().remove(0);
    let elsewhere = Home { incarnation: Incarnation(2), ..home() };
    assert_eq!(departure.create_replica(&*node.engine, &elsewhere).unwrap(), None);
    let record = departure.create_replica(&*node.engine, &home()).unwrap().unwrap();
    assert_eq!((record.replica, record.generation, record.epoch), (ReplicaId(70), 1, Epoch(4)));
    assert!(Departure::load_all(&*node.engine).unwrap().is_empty());
    let mut own = open(&node.engine, ShardId(1), TableId(1), (start, end));
    assert_eq!(sums(&apply(&mut own, 1, &increments(1, Epoch(4), &[2, 3])).unwrap()), [Ok(2), Ok(3)]);
}

#[test]
fn a_snapshot_replaces_the_former_replicas_of_guests_and_removes_guests_that_have_left() {
    let mut leader = Node::with_guests();
    leader.apply(&pieces(&[(1, &[2]), (2, &[2, 3])]));
    let mut lagging = Node::sealed();
    lagging.install(&leader).unwrap();
    assert_eq!((lagging.counter(1), lagging.counter(2)), (Some("2".into()), Some("3".into())));
    assert!(Record::load(&*lagging.engine, ShardId(1)).unwrap().unwrap().tombstone);

    leader.apply(&exchange(JOINED, &[], &[1]));
    lagging.install(&leader).unwrap();
    assert_eq!((lagging.guests(), lagging.counter(1)), (vec![2], None));
    assert_eq!(sums(&lagging.apply(&pieces(&[(2, &[2, 4])]))), [Ok(2), Ok(4)]);
}

#[test]
fn a_node_refuses_a_snapshot_with_a_guest_that_has_left_since() {
    let stale = Node::with_guests();
    let mut node = Node::with_guests();
    node.apply(&exchange(JOINED, &[], &[1]));
    assert!(node.install(&stale).is_err(), "the departure owns the range");
    Departure::load_all(&*node.engine).unwrap()[0].create_replica(&*node.engine, &home()).unwrap();
    assert!(node.install(&stale).is_err(), "the new replica owns the range");
}

#[test]
fn a_removed_guest_loses_its_data_and_the_others_keep_theirs() {
    let mut node = Node::with_guests();
    node.carrier.guests().unwrap().remove(&*node.engine, |shard| shard == ShardId(1)).unwrap();
    assert_eq!(sums(&node.apply(&pieces(&[(1, &[2]), (2, &[2])]))), [Err(Reason::WrongEpoch), Ok(2)]);
    let departure = Departure::load_all(&*node.engine).unwrap().remove(0);
    assert_eq!(departure.create_replica(&*node.engine, &home()).unwrap(), None);
    departure.erase(&*node.engine).unwrap();
    assert_eq!((node.counter(1), node.counter(2)), (None, Some("2".into())));
}

#[test]
fn the_entry_of_a_recovery_raises_the_timestamps_of_all_guests() {
    let mut node = Node::with_guests();
    let later = Timestamp::from_millis(NOW_MS + 60_000);
    node.apply(&Proposal { passed: Some(later), ..Proposal::default() });
    let outcomes = node.apply(&pieces(&[(1, &[2]), (2, &[2])]));
    assert!(outcomes.iter().all(|outcome| outcome.as_ref().unwrap().timestamp > later));
}

#[test]
fn the_encoding_of_pieces_and_exchanges_is_stable() {
    let passed = Proposal { passed: Some(Timestamp(5)), ..Proposal::default() };
    let piece = Piece { shard: ShardId(7), epoch: JOINED, proposal: passed };
    let proposal = Proposal { pieces: vec![piece], ..exchange(JOINED, &[1], &[2]) };
    let hex: String = proposal.encode().iter().map(|byte| format!("{byte:02x}")).collect();
    assert_eq!(
        hex,
        "5a0f080710031a09290500000000000000621e080310042201012a15080210011a0f084610011801210100000000000000"
    );
    assert_eq!(Proposal::decode(proposal.encode()).unwrap(), proposal);
}

#[test]
fn a_claimed_guest_refuses_joint_transactions_until_its_link_is_dropped() {
    let piece = |shard, command| {
        let proposal = Proposal { commands: vec![command], ..increments(1, JOINED, &[]) };
        Proposal { pieces: vec![Piece { shard: ShardId(shard), epoch: JOINED, proposal }], ..Proposal::default() }
    };
    let claim = FeedCommand::Claim { link: LinkId(7), token: 1, revision: Timestamp(5) };
    let claim = piece(2, Command { epoch: JOINED, feed: Some(Box::new(claim)), ..Command::default() });
    let joint = |unfed_at| {
        let [mut command, other] = [1, 2].map(|shard| increments(shard, JOINED, &[2]).commands.remove(0));
        command.write.operations.extend(other.write.operations);
        command.settings.unfed_at = Some(Timestamp(unfed_at));
        let step = TransactionStep::Joint { others: vec![ShardId(2)], now: Timestamp::from_millis(NOW_MS) };
        piece(1, Command { step: Some(Box::new(step)), ..command })
    };
    let mut leader = Node::with_guests();
    let mut node = Node::sealed();
    assert!(leader.apply(&claim)[0].is_ok());
    node.install(&leader).unwrap();
    assert_eq!(sums(&node.apply(&joint(4))), [Err(Reason::WrongEpoch)]);
    assert_eq!(sums(&node.apply(&joint(6))), [Ok(2)]);
    node.restart();
    assert_eq!(sums(&node.apply(&claim)), [Err(Reason::PreconditionFailed)]);

    // So does a fenced guest, until the node knows the revision of the fence.
    assert!(leader.apply(&piece(2, Command { epoch: JOINED, fence: Timestamp(8), ..Command::default() }))[0].is_ok());
    assert_eq!(sums(&leader.apply(&joint(7))), [Err(Reason::WrongEpoch)]);
    assert_eq!(sums(&leader.apply(&joint(8))), [Ok(2)]);
}

/// The piece in which a guest applies one command without limits on its work.
fn piece_of(shard: u32, operations: Vec<Operation>, step: Option<TransactionStep>) -> Piece {
    let write = Write { operations, ..Write::default() };
    let command = Command { epoch: JOINED, write, step: step.map(Box::new), ..Command::default() };
    let proposal = Proposal { commands: vec![command], ..increments(shard, JOINED, &[]) };
    Piece { shard: ShardId(shard.into()), epoch: JOINED, proposal }
}

#[test]
fn a_version_carries_the_outcome_of_a_joint_transaction_only_if_its_command_allows_that() {
    for carries_outcome in [true, false] {
        let action = Action::Put { value: "1".into(), ttl_ms: None };
        let put = |shard| Operation { key: layout(shard).encode(b"n"), action: action.clone() };
        let step = TransactionStep::Joint { others: vec![ShardId(2)], now: Timestamp::from_millis(NOW_MS) };
        let mut piece = piece_of(1, vec![put(1), put(2)], Some(step));
        piece.proposal.versions_carry_outcomes = true;

        let request = RequestId { client: 2, sequence: 1, issued_ms: NOW_MS };
        let command = &mut piece.proposal.commands[0];
        command.write.request = Some(request);
        command.settings.carries_outcome = carries_outcome;
        let joint = Proposal { pieces: vec![piece], ..Proposal::default() };

        let mut node = Node::with_guests();
        let first = node.apply(&joint);
        let record = node.engine.get(Family::Data, &side::outcome(&put(1).key, &request), Tier::Disk).unwrap();
        assert_eq!(matches!(record, Lookup::Missing), carries_outcome);

        let versions = stored_versions(&node);
        node.restart();
        assert_eq!(node.apply(&joint), first);
        assert_eq!(stored_versions(&node), versions);
    }
}

/// The key and the checksum of each stored version of the guests 1 and 2.
fn stored_versions(node: &Node) -> Vec<(Vec<u8>, u32)> {
    let mut cursor = node.engine.cursor(Family::Data, &layout(1).table_range().0, &layout(2).table_range().1);
    cursor.seek_first();

    let mut versions = Vec::new();
    while let Some((key, value)) = cursor.entry() {
        versions.push((key.to_vec(), crc32fast::hash(value)));
        cursor.next();
    }
    versions
}

/// Each guest alone stays below the limit of a spill. The engine in memory never spills.
#[test]
fn an_oversized_entry_of_several_guests_needs_bounded_memory_and_has_the_same_result() {
    const KEYS: u8 = 44;
    const REREAD_KEYS: usize = 10;
    const VALUE_BYTES: usize = 1_000_000;
    const PEAK_BYTES_MAX: usize = 72 << 20;

    let directory = tempfile::tempdir().unwrap();
    let options = Options { row_cache_bytes: 0, ..Options::new(directory.path()) };
    let mut node = Node::with_guests_on(Rocks::open(&options).unwrap());
    let mut naive = Node::with_guests();
    let entry = |pieces: Vec<Piece>| Proposal { pieces, ..Proposal::default() };

    let mut filled = Timestamp::ZERO;
    for (shard, number) in [1, 2].into_iter().flat_map(|shard| (0..KEYS).map(move |number| (shard, number))) {
        let action = Action::Put { value: vec![shard as u8 * KEYS + number; VALUE_BYTES].into(), ttl_ms: None };
        let put = entry(vec![piece_of(shard, vec![Operation { key: layout(shard).encode(&[number]), action }], None)]);
        naive.apply(&put);
        filled = filled.max(node.apply(&put).remove(0).unwrap().timestamp);
    }

    let on_each = |shard: u32, action: &Action| -> Vec<Operation> {
        (0..KEYS).map(|number| Operation { key: layout(shard).encode(&[number]), action: action.clone() }).collect()
    };
    let rollback = |shard: u32| on_each(shard, &Action::Rollback { to: filled });
    let joint = TransactionStep::Joint { others: vec![ShardId(2)], now: Timestamp::from_millis(NOW_MS) };
    let both = piece_of(1, [rollback(1), rollback(2)].concat(), Some(joint));
    let mut expiries = on_each(2, &Action::Expire { ttl_ms: Some(60_000) });
    let rereading = piece_of(2, expiries.split_off(expiries.len() - REREAD_KEYS), None);

    for (name, proposal) in [
        ("a piece for each guest", entry(vec![piece_of(1, rollback(1), None), piece_of(2, rollback(2), None)])),
        ("a joint transaction, and a piece that reads its spilled values", entry(vec![both, rereading])),
    ] {
        for (_, guest) in node.carrier.guests().unwrap().all() {
            guest.tail.lock().hold(Timestamp::ZERO, Timestamp::ZERO, Clock::system().now());
        }
        let (outcomes, heap) = measure(|| node.apply(&proposal));
        assert!(heap.peak < PEAK_BYTES_MAX, "{name}: {heap:?}");
        assert!(outcomes.iter().all(|outcome| outcome.as_ref().is_ok_and(|outcome| outcome.applied)), "{outcomes:?}");
        assert_eq!(outcomes, naive.apply(&proposal), "{name}");
    }

    let versions = stored_versions(&node);
    assert_eq!(versions.len(), 2 + 6 * usize::from(KEYS) + REREAD_KEYS, "two counters, and all versions of the keys");
    assert!(versions == stored_versions(&naive));
    assert_eq!(std::fs::read_dir(node.engine.staging()).unwrap().count(), 0);
}
