//! The locks of a transaction end although its driver has given up, or the table of its coordinator was dropped.

use std::sync::Arc;

use bytes::Bytes;
use trivet_base::types::{Action, Operation, Outcome, Reason, Result, Timestamp, Write};
use trivet_shard::transactions::{Attempt, Coordinating, Decide, Decided, Places, TransactionStep, Vote};
use trivet_shard::{Command, Shard};
use trivet_storage::{Lookup, Tier, mvcc};
use trivet_wire::admin::NewTable;
use trivet_wire::proto::v1::DropTableRequest;

use super::world::{now, pass};
use super::{House, LOOK_EVERY, NO_END, TIMEOUT};

/// An encoded key in a shard with one replica, and the node of that replica.
struct Place {
    key: Bytes,
    node: u64,
}

impl Place {
    /// Creates a table, and finds a key that is stored on this node.
    fn in_new_table(house: &House, table: &str, node: u64) -> Place {
        let request = NewTable { replication: Some(1), ..NewTable::hash(table, 3) };
        house.ask(node, async |control| control.create_table(request).await).expect("created");

        let directory = house.node(node).directory();
        let entry = directory.table_by_name(table).expect("the table");
        let mut keys = (0..=u8::MAX).map(|byte| entry.layout.encode(&[byte]));
        let key = keys.find(|key| entry.shards.locate(key).replicas[0].node.0 == node).expect("a shard on each node");
        Place { key, node }
    }

    /// The replica that owns the key, once its node has started it.
    fn replica(&self, house: &House) -> Option<Arc<Shard>> {
        house.node(self.node).replicas().of_tables().into_iter().find(|shard| shard.state().owns(&self.key))
    }

    /// Commits a step that writes the key.
    fn commit(&self, house: &House, step: TransactionStep) -> Outcome {
        self.try_commit(house, step).expect("committed")
    }

    fn try_commit(&self, house: &House, step: TransactionStep) -> Result<Outcome> {
        let put = Operation { key: self.key.clone(), action: Action::Put { value: "v".into(), ttl_ms: None } };
        let command = Command { write: Write { operations: vec![put], ..Write::default() }, ..Command::of_step(step) };

        let shard = self.replica(house).expect("it runs");
        let deadline = house.node(self.node).clock().now() + TIMEOUT;
        house.ask(self.node, async |_| shard.transact(command, deadline).await)
    }

    /// Waits until the shard has no lock, and returns the version of the key.
    fn version_when_unlocked(&self, house: &House) -> Option<Timestamp> {
        let deadline = now() + TIMEOUT;
        while !self.replica(house).is_some_and(|shard| shard.is_leader() && shard.state().pending.is_empty()) {
            assert!(now() < deadline, "the lock stays");
            pass(LOOK_EVERY);
        }

        let engine = house.node(self.node).member().engine();
        match mvcc::newest(&**engine, &self.key, Timestamp::MAX, Tier::Disk).expect("storage works") {
            Lookup::Found(version) => Some(version.timestamp),
            _ => None,
        }
    }
}

/// A transaction that has committed in the table `first`, and still has its lock in the table `second`.
struct Undelivered {
    coordinator: Place,
    participant: Place,
    version: Timestamp,
    /// While a driver has the attempt, the coordinator's node does not deliver the decision.
    _driver: Coordinating,
}

impl Undelivered {
    fn new(house: &House) -> Undelivered {
        let coordinator = Place::in_new_table(house, "first", 1);
        let participant = Place::in_new_table(house, "second", 2);
        let places = |index| Places { indexes: vec![index], conditions: 0, operations: 2 };

        let shard = coordinator.replica(house).expect("it runs");
        let driver = house.ask(coordinator.node, async |_| shard.coordinate(coordinator.key.clone())).expect("begun");
        let attempt = driver.attempt.clone();
        let since = attempt.begun;

        let prepared = participant.commit(house, TransactionStep::Prepare { attempt: attempt.clone(), since });
        let ballot = Vote::of(Ok(prepared), &places(1)).expect("a vote");
        let locked = vec![participant.key.clone()];
        let decide = Decide { attempt, since, fingerprint: 0, places: places(0), ballot, locked, forget: Vec::new() };
        let decided = Decided::of(coordinator.commit(house, TransactionStep::Decide(decide)));

        assert!(decided.is_committed);
        assert_eq!(participant.replica(house).expect("it runs").state().pending.locks().count(), 1);
        Undelivered { coordinator, participant, version: decided.outcome.timestamp, _driver: driver }
    }
}

/// Drops the table `first` through the node that neither shard needs.
fn drop_accepting_loss(house: &House) {
    let request = DropTableRequest { name: "first".into(), dry_run: false, accept_loss: true };
    let deadline = now() + TIMEOUT;
    while let Err(error) = house.ask(3, async |control| control.drop_requested(request.clone()).await) {
        assert!(now() < deadline, "the table stays: {error}");
    }
}

#[test]
fn a_lock_becomes_a_version_if_a_node_still_has_the_commit_record_of_a_dropped_table() {
    let mut house = House::founded();
    let transaction = Undelivered::new(&house);

    house.crash(transaction.participant.node);
    drop_accepting_loss(&house);
    house.start(transaction.participant.node, NO_END);

    assert_eq!(transaction.participant.version_when_unlocked(&house), Some(transaction.version));
}

#[test]
fn a_prepare_that_its_abort_has_overtaken_locks_nothing() {
    let house = House::founded();
    let place = Place::in_new_table(&house, "stock", 1);
    let attempt = Attempt { anchor: place.key.clone(), nonce: 7, ..Attempt::default() };
    place.commit(&house, TransactionStep::Finish { attempt: attempt.clone(), version: None, keys: Vec::new() });

    let prepared = place.try_commit(&house, TransactionStep::Prepare { attempt, since: Timestamp::ZERO });

    assert_eq!(prepared.map_err(|error| error.reason), Err(Reason::KeyLocked));
    assert!(place.replica(&house).expect("it runs").state().pending.is_empty());
}

#[test]
fn a_lock_ends_without_a_version_if_the_commit_record_of_a_dropped_table_is_lost() {
    let mut house = House::founded();
    let transaction = Undelivered::new(&house);

    house.crash(transaction.coordinator.node);
    drop_accepting_loss(&house);

    assert_eq!(transaction.participant.version_when_unlocked(&house), None);
}
