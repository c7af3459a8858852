//! Reads from every replica at every level. A node either answers a forwarded read itself or refuses it.

use std::time::Duration;

use trivet_base::catalog::{HistoryRow, RowKey, encode_row};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{
    Action, Answer, Epoch, Operation, Outcome, Read, ReadLevel, Reason, Request, RequestId, Response, Result, Role,
    ScanBounds, ScanRequest, ShardId, Slot, TableId, Timestamp, Token, Versioned, Write,
};
use trivet_shard::Seal;
use trivet_wire::admin::SplitPoint;

use super::world::{now, pass};
use super::{FOUNDERS, House, LOOK_EVERY, TIMEOUT};

const ROUNDS: u64 = 10;

impl House {
    pub(super) fn put(&self, key: &'static str, value: String, ttl_ms: Option<u64>) -> Answer<Outcome> {
        let leader = self.leader_of(self.shard_of(key).id);
        let issued_ms = self.node(leader).clock().wall_ms();
        let request = RequestId { client: trivet_base::runtime::random_u64(), sequence: 1, issued_ms };
        let operations = vec![Operation { key: key.into(), action: Action::Put { value: value.into(), ttl_ms } }];
        let write = Write { request: Some(request), conditions: vec![], operations };
        match self.execute(leader, Request::Write(write)).expect("written") {
            Response::Written(answer) => answer,
            other => panic!("a write is answered with {other:?}"),
        }
    }

    /// Moves the creation of a table into the future, as a leader with a slow clock sees it. Returns that version.
    pub(super) fn date_ahead(&self, table: TableId, ahead: Duration) -> Timestamp {
        let created = Timestamp::from_millis(self.node(3).clock().wall_ms() + ahead.as_millis() as u64);
        let action = Action::Put { value: encode_row(&HistoryRow { created, replaces: false }), ttl_ms: None };
        let operations = vec![Operation { key: RowKey::History(table).encode(), action }];
        let write = Write { operations, ..Write::default() };

        let leader = self.leader_of(ShardId::SYSTEM);
        self.ask(leader, async |control| control.writer.write(write, now() + TIMEOUT).await).expect("dated");
        super::views::eventually("all nodes know the date", || {
            FOUNDERS.into_iter().all(|id| self.node(id).directory().created(table) == created).then_some(created)
        })
    }

    /// Reads from one node.
    fn read(&self, id: u64, key: &'static str, level: ReadLevel) -> Result<Answer<Option<Versioned>>> {
        let read = Read { keys: vec![key.into()], level, any_replica: true };
        match self.execute(id, Request::Read(read))? {
            Response::Values(mut values) => Ok(values.remove(0)),
            other => panic!("a read is answered with {other:?}"),
        }
    }

    /// A cluster with a table `t` of one shard, the node that leads the shard, and the nodes that follow it.
    pub(super) fn with_one_shard() -> (House, u64, Vec<u64>) {
        let mut house = House::founded();
        house.create(1, "t", 1);
        house.settle(1);
        let leader = house.leader_of(house.shard_of("k").id);
        let followers = (1..=3).filter(|id| *id != leader).collect();
        (house, leader, followers)
    }
}

#[test]
fn every_replica_answers_reads_whose_required_freshness_it_can_prove() {
    let (house, leader, followers) = House::with_one_shard();
    for round in 0..ROUNDS {
        let version = house.put("k", format!("v{round}"), None).body.timestamp;
        for id in 1..=3 {
            for level in [
                ReadLevel::Linearizable,
                ReadLevel::MaxAge(Duration::ZERO),
                ReadLevel::AtLeast(Token { timestamp: version }),
                ReadLevel::AsOf(version),
                ReadLevel::Any,
            ] {
                let answer = house.read(id, "k", level).expect("each can prove it");
                let found = answer.body.expect("it is there");
                assert_eq!(found.timestamp, version, "node {id} at {level:?}");
                assert_eq!(answer.header.role == Role::Leader, id == leader);
                assert!(answer.header.as_of >= version);
                assert!(answer.header.age.is_some(), "node {id} at {level:?}: proven by the reads before");
            }
        }
    }
    // Only the leader can answer for a timestamp that the log has not reached yet.
    let next = Timestamp(house.put("k", "last".to_owned(), None).body.timestamp.0 + 1);
    let refused = house.read(followers[0], "k", ReadLevel::AsOf(next)).expect_err("it may still be written");
    assert_eq!((refused.reason, refused.leader.map(|node| node.0)), (Reason::NotLeader, Some(leader)));
    house.read(leader, "k", ReadLevel::AsOf(next)).expect("the leader makes sure");
    let token = ReadLevel::AtLeast(Token { timestamp: next });
    house.read(followers[0], "k", token).expect("the log has reached this timestamp, and every replica applies it");
    house
        .read(followers[0], "k", ReadLevel::AsOf(next))
        .expect("the follower has applied the log up to this timestamp");
}

#[test]
fn an_up_to_date_follower_serves_a_read_whose_token_comes_from_another_shard() {
    let (house, _, followers) = House::with_one_shard();
    let version = house.put("k", "v".to_owned(), None).body.timestamp;
    // A session's token from another shard. Its timestamp is newer than every version of this shard.
    let elsewhere = Token { timestamp: Timestamp::from_millis(version.millis() + 3_600_000) };
    let answer = house
        .read(followers[0], "k", ReadLevel::AtLeast(elsewhere))
        .expect("the follower has applied every write of the shard");
    assert_eq!(answer.body.map(|found| found.timestamp), Some(version));
    assert!(answer.header.age.is_some());
}

#[test]
fn a_follower_reports_a_value_as_expired_only_after_its_log_confirms_the_time() {
    let (house, leader, followers) = House::with_one_shard();
    let put_ms = house.put("k", "v".to_owned(), Some(1)).body.timestamp.millis();
    while house.node(leader).clock().wall_ms() <= put_ms + 1 {
        pass(Duration::from_millis(1));
    }
    let refused = house.read(followers[0], "k", ReadLevel::Linearizable).expect_err("the log does not say so yet");
    assert_eq!((refused.reason, refused.leader.map(|node| node.0)), (Reason::NotLeader, Some(leader)));
    let gone = house.read(leader, "k", ReadLevel::Linearizable).expect("the leader writes the time to its log");
    assert_eq!(gone.body, None);
    assert!(gone.header.as_of.millis() > put_ms, "a session with this token does not see the value again");
    let gone = house.read(followers[0], "k", ReadLevel::AtLeast(Token { timestamp: gone.header.as_of }));
    assert_eq!(gone.expect("the log says so").body, None);
}

#[test]
fn after_a_split_a_replica_must_prove_again_how_recent_its_data_is() {
    let (house, _, followers) = House::with_one_shard();
    house.put("k", "v".to_owned(), None);
    let follower = followers[0];
    house.read(follower, "k", ReadLevel::Linearizable).expect("proven");
    assert!(house.read(follower, "k", ReadLevel::Any).expect("answered").header.age.is_some());
    let parent = house.shard_of("k").id;
    let half = SplitPoint::Slot(Slot(0x8000));
    house.ask(3, async |control| control.split_shard(parent, half, false).await).expect("split");
    // The loop must not read the key, because a read would make the replica request a proof of how recent its data is.
    let deadline = now() + TIMEOUT;
    let part = loop {
        let node = house.node(follower);
        let directory = node.directory();
        let table = directory.table_by_name("t").expect("the table");
        let part = table.shards.locate(&table.layout.encode(b"k")).clone();
        let hosted = node.replicas().get(part.id);
        if part.epoch.0 == 2 && hosted.is_some_and(|hosted| hosted.state().epoch == part.epoch) {
            break part.id;
        }
        assert!(now() < deadline, "the split does not arrive");
        pass(LOOK_EVERY);
    };
    let any = || house.read(follower, "k", ReadLevel::Any).expect("answered").header;
    let first = any();
    assert!((first.shard, first.epoch.0, first.age) == (part, 2, None), "{first:?}");
    while house.read(follower, "k", ReadLevel::Linearizable).is_err() {
        assert!(now() < deadline, "the part has no leader");
        pass(LOOK_EVERY);
    }
    assert!(any().age.is_some());
}

/// The data of a stopped replica may be removed at any time. A missing value would then look like a deleted one.
#[test]
fn a_stopped_replica_refuses_reads() {
    let (house, _, followers) = House::with_one_shard();
    let version = house.put("k", "v".to_owned(), None).body.timestamp;
    let asked = followers[0];
    house.read(asked, "k", ReadLevel::AtLeast(Token { timestamp: version })).expect("it has it");
    let shard = house.node(asked).replicas().get(house.shard_of("k").id).expect("a replica");
    house.life(asked).expect("it runs").process.block_on(shard.stop());
    for level in [ReadLevel::Any, ReadLevel::AtLeast(Token { timestamp: version })] {
        assert_eq!(house.read(asked, "k", level).expect_err("it has gone").reason, Reason::ShardNotHere);
    }
}

#[test]
fn a_sealed_replica_answers_only_reads_that_accept_any_age() {
    let (house, leader, followers) = House::with_one_shard();
    house.put("k", "v".to_owned(), None);
    let shard = house.shard_of("k");
    let replica = |id: u64| house.node(id).replicas().get(shard.id).expect("a replica");
    let members_at = replica(leader).group().status().members_at;
    let seal = Seal { epoch: shard.epoch, sealed: Epoch(shard.epoch.0 + 1), into: ShardId(99), members_at };
    let until = house.node(leader).clock().now() + TIMEOUT;
    house.ask(leader, async |_| replica(leader).seal(seal, until).await).expect("sealed");
    let deadline = now() + TIMEOUT;
    while !replica(followers[0]).is_sealed() {
        assert!(now() < deadline, "the follower applies the seal");
        pass(LOOK_EVERY);
    }
    for id in [leader, followers[0]] {
        let answer = house.read(id, "k", ReadLevel::Any).expect("answered");
        assert_eq!((answer.body.map(|found| found.value), answer.header.age), (Some("v".into()), None));
        let scan = ScanRequest {
            bounds: ScanBounds::All,
            reverse: false,
            rows_max: 10,
            cursor: None,
            count_only: false,
            level: ReadLevel::Any,
            any_replica: true,
        };
        let page = house.execute(id, Request::Scan(scan));
        assert!(matches!(&page, Ok(Response::Page(page)) if page.body.rows.len() == 1), "{page:?}");
        for level in [ReadLevel::Linearizable, ReadLevel::MaxAge(TIMEOUT)] {
            assert_eq!(house.read(id, "k", level).expect_err("sealed").reason, Reason::WrongEpoch);
        }
    }
}

#[test]
fn a_table_is_empty_as_of_its_creation_although_its_leader_has_a_slow_clock() {
    const AHEAD: Duration = Duration::from_secs(5);
    let (house, leader, _) = House::with_one_shard();
    let created = house.date_ahead(house.shard_of("k").table, AHEAD);
    house.put("k", "v".to_owned(), None);
    pass(AHEAD);

    let level = ReadLevel::AsOf(created);
    assert_eq!(house.read(leader, "k", level).expect("read").body, None);

    let scan = house.execute(leader, Request::Scan(ScanRequest { level, rows_max: 10, ..ScanRequest::default() }));
    assert!(matches!(&scan, Ok(Response::Page(page)) if page.body.rows.is_empty()), "{scan:?}");
    assert!(house.read(leader, "k", ReadLevel::Linearizable).expect("read").body.is_some());
}

#[test]
fn a_rollback_to_the_creation_deletes_the_rows_of_a_leader_with_a_slow_clock() {
    let (house, leader, _) = House::with_one_shard();
    let created = house.date_ahead(house.shard_of("k").table, Duration::from_secs(30));
    // The reconciler passes the new date on to the replica.
    pass(Duration::from_secs(2));
    assert!(house.put("k", "v".to_owned(), None).body.timestamp > created);

    let operations = vec![Operation { key: "k".into(), action: Action::Rollback { to: created } }];
    house.execute(leader, Request::Write(Write { operations, ..Write::default() })).expect("rolled back");
    assert_eq!(house.read(leader, "k", ReadLevel::Linearizable).expect("read").body, None);
}

#[test]
fn an_idle_shard_passes_no_expiry_of_a_live_row() {
    const TTL_MS: u64 = 600_000;
    let (house, leader, _) = House::with_one_shard();
    // The write has no request id, whose outcome would hold the horizon back.
    let action = Action::Put { value: "v".into(), ttl_ms: Some(TTL_MS) };
    let write = Write { operations: vec![Operation { key: "k".into(), action }], ..Write::default() };
    house.execute(leader, Request::Write(write)).expect("written");

    let shard = house.node(leader).replicas().get(house.shard_of("k").id).expect("it leads");
    let process = &house.life(leader).expect("it runs").process;
    let deadline = house.node(leader).clock().now() + TIMEOUT;
    super::views::eventually("the horizon reaches the write", || {
        shard.set_history_ms(0);
        process.block_on(shard.maintain(None, deadline));
        let state = shard.state();
        (state.horizon >= state.last_timestamp).then_some(())
    });

    let row = || house.read(leader, "k", ReadLevel::Linearizable).expect("answered").body;
    let expiry_ms = row().expect("the row lives").expires_ms.expect("it expires");
    process.block_on(shard.pass_expiry(expiry_ms, deadline));
    assert!(row().is_some(), "the row has expired before its time");
}

#[test]
fn an_expiry_that_is_passed_early_is_found() {
    planted::assert_found(Bug::ExpiryPassedEarly, an_idle_shard_passes_no_expiry_of_a_live_row);
}
