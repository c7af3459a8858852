//! A consumer of a shard's changes receives every version once, from any replica, even if the consumer lags far behind.

use std::time::Duration;

use bytes::Bytes;
use trivet_base::types::{Action, Operation, Reason, Request, Response, Result, Timestamp, Write};
use trivet_base::types::{ChangesRequest, Position, ReadLevel, Step};
use trivet_shard::FollowRequest;
use trivet_storage::changes::{ChangedVersion, PageLimits};
use trivet_storage::mvcc;

use super::world::{now, pass};
use super::{House, LOOK_EVERY, TIMEOUT};

const PAGE: PageLimits = PageLimits { changes_max: 7, bytes_max: 1 << 20 };

/// Reads the changes of the table's only shard from one node after the other.
struct Follower {
    position: Position,
    received: Vec<ChangedVersion>,
    with_replaced: bool,
}

impl Follower {
    fn from(after: Timestamp, with_replaced: bool) -> Follower {
        Follower { position: Position { after, step: None }, received: Vec::new(), with_replaced }
    }

    /// Reads one page from a node. Returns whether it contained changes.
    fn page(&mut self, house: &House, id: u64) -> Result<bool> {
        let node = house.node(id);
        let shard = node.replicas().get(house.shard_of("k").id).expect("each node has a replica");
        let state = shard.state();
        let request = FollowRequest {
            start: state.start.clone(),
            end: state.end.clone(),
            position: self.position.clone(),
            with_replaced: self.with_replaced,
            limits: PAGE,
            until: None,
            with_progress: false,
        };
        let deadline = node.clock().now() + Duration::from_millis(20);
        let life = house.life(id).expect("the node runs");
        let page = life.process.block_on(shard.changes(state.epoch, request, deadline))?.body;
        assert!(page.position.after >= self.position.after, "a position never falls back");
        let has_changes = !page.changes.is_empty();
        self.position = page.position;
        self.received.extend(page.changes);
        Ok(has_changes)
    }

    /// Asks one node after the other until all changes up to `newest` have been received.
    fn catch_up(&mut self, house: &House, newest: Timestamp) {
        let mut id = 0;
        while self.position.after < newest || self.position.step.is_some() {
            id = id % 3 + 1;
            self.page(house, id).expect("the history has it");
        }
    }

    /// Compares the received changes with the stored versions.
    fn assert_complete(&self, house: &House, keys: &[&'static str]) {
        let node = house.node(1);
        let layout = node.directory().table_by_name("t").expect("it is there").layout.clone();
        for key in keys {
            let encoded = layout.encode(key.as_bytes());
            let mut stored =
                mvcc::history(&**node.member().engine(), &encoded, Timestamp::MAX, 10_000, usize::MAX).expect("reads");
            stored.reverse();
            let received: Vec<_> = self.received.iter().filter(|change| change.key == encoded).collect();
            let versions: Vec<_> = received.iter().map(|change| change.version.clone()).collect();
            assert_eq!(versions, stored, "{key}");
            if self.with_replaced {
                let before = std::iter::once(None).chain(stored.iter().cloned().map(Some));
                for (change, before) in received.iter().zip(before) {
                    assert_eq!(change.replaced, before, "{key}");
                }
            }
        }
        let known: Vec<Bytes> = keys.iter().map(|key| layout.encode(key.as_bytes())).collect();
        assert!(self.received.iter().all(|change| known.contains(&change.key)), "nothing is invented");
    }
}

const KEYS: [&str; 5] = ["k", "l", "m", "n", "o"];

#[test]
fn a_change_consumer_gets_every_version_once_from_any_replica() {
    let (house, _, _) = House::with_one_shard();
    let begun = house.node(1).replicas().get(house.shard_of("k").id).expect("it is there").state().last_timestamp;
    let mut close = Follower::from(begun, false);
    let mut asking = Follower::from(begun, true);
    let mut newest = begun;
    for round in 0..12_u64 {
        for (at, key) in KEYS.iter().enumerate() {
            if round % (at as u64 + 1) == 0 {
                newest = house.put(key, format!("{round}"), None).body.timestamp;
            }
        }
        // `close` keeps up most of the time, and `asking` rarely requests changes.
        if round % 5 != 4 {
            close.catch_up(&house, newest);
        }
        if round % 4 == 3 {
            asking.catch_up(&house, newest);
        }
    }
    for follower in [&mut close, &mut asking] {
        follower.catch_up(&house, newest);
        follower.assert_complete(&house, &KEYS);
    }
    // A consumer that starts late receives the same changes.
    let mut late = Follower::from(begun, true);
    late.catch_up(&house, newest);
    late.assert_complete(&house, &KEYS);
    assert_eq!(late.received.len(), close.received.len());
    let mut middle = Follower::from(close.received[close.received.len() / 2].version.timestamp, false);
    middle.catch_up(&house, newest);
    assert!(
        middle
            .received
            .iter()
            .all(|change| change.version.timestamp > close.received[close.received.len() / 2].version.timestamp)
    );
}

/// A read of a view waits until the view has applied every command on its sources, even one that changed nothing. So a
/// change consumer must learn of such a command too.
#[test]
fn a_change_consumer_can_be_notified_of_commands_that_changed_nothing() {
    let (house, leader, _) = House::with_one_shard();
    let from = house.put("k", "1".to_owned(), None).body.timestamp;
    let operations = vec![Operation { key: "absent".into(), action: Action::Delete }];
    house.execute(leader, Request::Write(Write { operations, ..Write::default() })).expect("accepted");
    let node = house.node(leader);
    let shard = node.replicas().get(house.shard_of("k").id).expect("it leads");
    let state = shard.state();
    assert!(state.last_timestamp > from);
    let request = FollowRequest {
        start: state.start.clone(),
        end: state.end.clone(),
        position: Position::after(from),
        with_replaced: true,
        limits: PAGE,
        until: None,
        with_progress: true,
    };
    let deadline = node.clock().now() + TIMEOUT;
    let life = house.life(leader).expect("it runs");
    let page = life.process.block_on(shard.changes(state.epoch, request, deadline)).expect("answered").body;
    assert!(node.clock().now() < deadline, "the answer must not wait for a change");
    assert_eq!((page.changes, page.position), (Vec::new(), Position::after(state.last_timestamp)));
}

#[test]
fn a_change_cursor_older_than_the_history_is_refused() {
    let (house, leader, _) = House::with_one_shard();
    // The writes have no request ids, because a version that stores the outcome of a request is not trimmed soon enough
    // for this test.
    let put = |value: &'static str| {
        let action = Action::Put { value: value.into(), ttl_ms: None };
        let write = Write { operations: vec![Operation { key: "k".into(), action }], ..Write::default() };
        match house.execute(leader, Request::Write(write)).expect("written") {
            Response::Written(answer) => answer.body.timestamp,
            other => panic!("a write is answered with {other:?}"),
        }
    };
    let first = put("1");
    let second = put("2");
    let shard = house.node(leader).replicas().get(house.shard_of("k").id).expect("it leads");
    let state = shard.state();
    let beyond = Position { after: first, step: None };
    let request = |position: &Position| FollowRequest {
        start: state.start.clone(),
        end: state.end.clone(),
        position: position.clone(),
        with_replaced: false,
        limits: PAGE,
        until: None,
        with_progress: false,
    };
    let ask = |position: &Position| {
        let node = house.node(leader);
        let deadline = node.clock().now() + Duration::from_millis(20);
        let life = house.life(leader).expect("it runs");
        life.process.block_on(shard.changes(state.epoch, request(position), deadline))
    };
    assert_eq!(ask(&beyond).expect("it is all there").body.changes.len(), 1);
    // Wait until the shard's regular maintenance has set the beginning of the history. It does so even if it has
    // trimmed nothing yet.
    let deadline = now() + TIMEOUT;
    while shard.state().horizon == Timestamp::ZERO {
        assert!(now() < deadline, "the history has no beginning");
        pass(LOOK_EVERY);
    }
    // A position before the beginning of the history is valid if there were no changes between the two.
    let horizon = shard.state().horizon;
    assert!(horizon < first);
    let position = Position::after;
    assert_eq!(ask(&position(horizon.previous())).expect("nothing is gone").body.changes.len(), 2);
    assert_eq!(ask(&position(Timestamp::ZERO)).expect("nothing is gone").body.changes.len(), 2);

    let life = house.life(leader).expect("it runs");
    // One try may not suffice: the reconciler restores the table's window, and the clock must pass the last write.
    while shard.state().horizon < second {
        assert!(now() < deadline, "the history is not trimmed");
        pass(LOOK_EVERY);
        shard.set_history_ms(0);
        life.process.block_on(shard.maintain(None, house.node(leader).clock().now() + TIMEOUT));
    }
    assert_eq!(
        ask(&position(first)).expect_err("changes after this position may have been trimmed").reason,
        Reason::CursorTrimmed
    );
    assert_eq!(ask(&position(second)).expect("no change after this position was trimmed").body.changes.len(), 0);
    let step = Some(Step { upto: second, before: state.end.clone(), whole: false });
    let within = Position { after: first, step };
    assert_eq!(ask(&within).expect_err("it began before").reason, Reason::CursorTrimmed);
    let elsewhere = FollowRequest { end: Bytes::from_static(&[0xff; 8]), ..request(&beyond) };
    let node = house.node(leader);
    let asked = life.process.block_on(shard.changes(state.epoch, elsewhere, node.clock().now()));
    assert_eq!(asked.expect_err("the range reaches into another shard").reason, Reason::WrongEpoch);
}

#[test]
fn version_0_names_the_empty_table_also_after_history_is_trimmed() {
    let (house, leader, _) = House::with_one_shard();
    let write = |key: &'static str, action: Action| {
        let write = Write { operations: vec![Operation { key: key.into(), action }], ..Write::default() };
        house.execute(leader, Request::Write(write)).expect("written");
    };
    for value in ["old", "new"] {
        KEYS.iter().for_each(|key| write(key, Action::Put { value: value.into(), ttl_ms: None }));
    }
    write("k", Action::Delete);
    let shard = house.node(leader).replicas().get(house.shard_of("k").id).expect("it leads");
    let state = shard.state();
    let process = &house.life(leader).expect("it runs").process;
    let deadline = house.node(leader).clock().now() + TIMEOUT;
    while shard.state().horizon < state.last_timestamp {
        assert!(now() < deadline, "the history is not trimmed");
        pass(LOOK_EVERY);
        shard.set_history_ms(0);
        process.block_on(shard.maintain(None, deadline));
    }

    let page = |cursor: Option<Bytes>| {
        let request = ChangesRequest {
            cursor,
            after: Some(Timestamp::ZERO),
            changes_max: 1,
            wait: LOOK_EVERY,
            ..ChangesRequest::default()
        };
        house.execute(leader, Request::Changes(request)).map(|response| match response {
            Response::Changes(answer) => answer.body,
            other => panic!("changes are answered with {other:?}"),
        })
    };
    let mut within_deleted = None;
    for _ in ["before compaction", "after it"] {
        let mut rows = std::collections::BTreeMap::new();
        let mut cursor = None;
        for _ in 0..3 * KEYS.len() {
            let page = page(cursor).expect("version 0 is never trimmed");
            cursor = Some(page.cursor);
            for change in page.changes {
                within_deleted = within_deleted.or(cursor.clone().filter(|_| change.key == "k"));
                rows.insert(change.key, change.value);
            }
        }
        assert_eq!(rows.into_values().flatten().collect::<Vec<_>>(), ["new"; 4]);
        shard.engine().compact(&state.start, &state.end).expect("compacted");
    }
    assert_eq!(page(within_deleted).expect_err("the deletion is gone").reason, Reason::CursorTrimmed);
    let began_empty = Follower::from(Timestamp::ZERO, false).page(&house, leader);
    assert_eq!(began_empty.expect_err("it must not miss a version").reason, Reason::CursorTrimmed);

    let keys = [house.node(leader).directory().table_by_name("t").expect("it is there").layout.encode(b"l")];
    let read = |level| process.block_on(shard.read(state.epoch, &keys, level, deadline)).expect("read").body;
    assert_eq!(read(ReadLevel::AsOf(Timestamp::ZERO)), [None]);
    write("l", Action::Rollback { to: Timestamp::ZERO });
    assert_eq!(read(ReadLevel::Linearizable), [None]);
}
