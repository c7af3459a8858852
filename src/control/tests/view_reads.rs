//! Reads of a view before its first cut, and after a recovery.

use trivet_base::catalog::{NextIds, RecoveryRow, TableEntry};
use trivet_base::types::{Answer, Versioned};
use trivet_shard::{Repair, ViewCommand};
use trivet_wire::admin::NewView;

use super::views::eventually;
use super::*;
use crate::nodes::recovery::suspend_views;
use crate::schema::views::pause_view;

/// A cluster whose table has one document of the user `ada`.
fn house_with_a_document() -> House {
    let mut house = House::founded();
    house.create(3, "t", 1);
    house.put("k", r#"{"user": "ada"}"#.to_owned(), None);
    house
}

/// The view `v`, which counts the documents of each user in one shard.
fn counting_view(whole_transactions: bool) -> NewView {
    NewView::of(&format!(
        r#"{{"name": "v", "kind": "aggregate", "shards": 1, "aggregates": {{"n": "count"}},
            "sources": [{{"table": "t", "partition_by": "user"}}], "whole_transactions": {whole_transactions}}}"#
    ))
}

/// Waits until a node knows the newest catalog, and the view is ready in it.
fn ready_view(house: &House, id: u64) -> Arc<TableEntry> {
    eventually("the view is ready", || {
        let newest = house.ask(id, async |control| control.node.member().newest_revision().await).ok()?;
        let directory = house.node(id).directory();
        let entry = directory.table_by_name("v")?;
        (directory.revision() >= newest && entry.descriptor.view.as_ref()?.ready).then(|| entry.clone())
    })
}

/// Reads a row of the view from the replica on one node.
fn read(house: &House, id: u64, key: &'static str, level: ReadLevel) -> Result<Answer<Option<Versioned>>> {
    let context = Context { forwarded: true, ..Context::new(now() + Duration::from_secs(3), Rank::TOP) };
    let request = Request::Read(Read { keys: vec![key.into()], level, any_replica: true });
    match house.ask(id, async |control| control.node.router().execute("v", request, context).await)? {
        Response::Values(mut values) => Ok(values.remove(0)),
        other => panic!("a read is answered with {other:?}"),
    }
}

/// Creates the view, and pauses it as soon as the catalog has it.
fn create_paused(house: &House, view: NewView) -> TableId {
    house.ask(house.leader_of(ShardId::SYSTEM), async |control| {
        let pause = async {
            while pause_view(&control.node, "v", true).await.is_err() {
                trivet_base::runtime::sleep(Duration::from_millis(1)).await;
            }
        };
        futures::join!(control.create_view(view), pause).0.expect("created").table.table.id
    })
}

#[test]
fn a_view_with_cuts_is_empty_as_of_its_creation_although_its_clock_is_behind() {
    let house = house_with_a_document();
    let view = create_paused(&house, counting_view(true));

    let created = house.date_ahead(view, Duration::from_secs(30));
    let leader = house.leader_of(ShardId::SYSTEM);
    assert_eq!(read(&house, leader, "{ada}", ReadLevel::AsOf(created)).expect("read").body, None);

    house.ask(3, async |control| pause_view(&control.node, "v", false).await).expect("resumed");
    ready_view(&house, 3);
    let first = read(&house, 3, "{ada}", ReadLevel::Linearizable).expect("read");
    assert!(first.body.is_some() && first.header.as_of > created, "{first:?}");
    assert_eq!(read(&house, 3, "{ada}", ReadLevel::AsOf(created)).expect("read").body, None);
}

/// Changes the catalog as its leader does after a recovery.
fn record_recovery(house: &House) {
    let recovery = RecoveryRow {
        id: 1,
        made_ms: house.node(3).clock().wall_ms(),
        lost: Vec::new(),
        shards: Vec::new(),
        gone: Vec::new(),
        next_ids: NextIds::default(),
    };
    house.ask(house.leader_of(ShardId::SYSTEM), async |control| {
        suspend_views(&control.writer).await.expect("suspended");
        control.writer.write_if_due(|directory| change::note_recovery(directory, &recovery)).await.expect("recorded");
    });
}

#[test]
fn a_follower_shows_no_lost_write_while_it_lacks_the_repair_after_a_recovery() {
    let mut house = house_with_a_document();
    house.ask(3, async |control| control.create_view(counting_view(false)).await).expect("created");
    let view = ready_view(&house, 3);
    let group = view.shards.iter().next().expect("a shard").id;
    let leader = house.leader_of(group);
    let follower = leader % 3 + 1;

    // Simulate a lost write: add a row to the view without a document in the table.
    let row = read(&house, leader, "{ada}", ReadLevel::Linearizable).expect("read").body.expect("counted");
    let shard = house.node(leader).replicas().get(group).expect("hosted");
    let rows = vec![(view.layout.encode(b"{lost}"), Some(row.value))];
    let damage = ViewCommand::Repair(Repair { seen: shard.state().last_timestamp, rows });
    house.ask(leader, async |_| shard.apply_to_view(shard.epoch(), damage, now() + TIMEOUT).await).expect("written");
    eventually("the follower has the row", || read(&house, follower, "{lost}", ReadLevel::Any).ok()?.body);

    // Only this replica lags. Its node still follows the catalog and the table.
    let lagging = house.node(follower).replicas().get(group).expect("hosted");
    house.ask(follower, async move |_| lagging.group().stop().await);
    record_recovery(&house);
    ready_view(&house, follower);
    for level in [ReadLevel::Linearizable, ReadLevel::MaxAge(TIMEOUT)] {
        let answer = read(&house, follower, "{lost}", level);
        assert_eq!(answer.map(|answer| answer.body).map_err(|error| error.reason), Err(Reason::NotReady));
    }
    assert_eq!(read(&house, follower, "{lost}", ReadLevel::Any).expect("read").header.age, None);

    house.crash(follower);
    house.start(follower, NO_END);
    ready_view(&house, follower);
    let answer = eventually("the follower answers", || read(&house, follower, "{lost}", ReadLevel::Linearizable).ok());
    assert_eq!(answer.body, None);
}

#[test]
fn a_view_that_was_being_built_at_a_recovery_needs_the_comparison_of_a_rebuild() {
    let house = house_with_a_document();
    let view = create_paused(&house, counting_view(false));
    record_recovery(&house);

    let directory = house.node(house.leader_of(ShardId::SYSTEM)).directory();
    let view = directory.descriptor(view).and_then(|table| table.view.as_ref()).expect("a view");
    assert!(view.rebuilding && !view.ready, "{view:?}");
}
