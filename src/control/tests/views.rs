//! View maintenance in cases where the result depends on which worker learns of which change.

use std::collections::BTreeSet;

use bytes::Bytes;
use trivet_node::router::newest_of_shards;
use trivet_node::views::ChangeViewAsk;
use trivet_shard::{PageRequest, Reset, Shard, ViewCommand};
use trivet_wire::admin::NewView;

use super::*;

const DEFINITION: &str = r#"{"name": "v", "kind": "rekeyed", "shards": 1, "whole_transactions": false,
    "sources": [{"table": "t", "partition_by": "user"}]}"#;
const DOCUMENTS: u64 = 40;
const SETTLED_AFTER: Duration = Duration::from_secs(2);
/// Interval at which maintenance applies changes under client load.
const GATHER: Duration = Duration::from_millis(50);
/// Maximum number of other entries in the log of the view's shard: entries that are not view updates, and updates that
/// were sent before maintenance noticed the client load.
const OTHER_ENTRIES: u64 = 60;

/// The node that leads the view's only shard, and its replica there; `None` until the view is ready.
fn view_shard(house: &House) -> Option<(u64, Arc<Shard>)> {
    let directory = house.node(3).directory();
    let entry = directory.table_by_name("v")?;
    let shard = entry.descriptor.view.as_ref().filter(|view| view.ready).and(entry.shards.iter().next())?.id;
    let leader = house.leader_now(shard)?;
    Some((leader, house.node(leader).replicas().get(shard)?))
}

/// The number of rows in a shard.
fn rows(house: &House, leader: u64, shard: &Shard) -> Result<usize> {
    let state = shard.state();
    let start = state.start.clone();
    let end = state.end.clone();
    let page = PageRequest {
        start,
        end,
        reverse: false,
        count_only: false,
        rows_max: 1_000,
        bytes_max: 1 << 20,
        level: ReadLevel::Any,
    };
    let deadline = house.node(leader).clock().now() + TIMEOUT;
    let process = &house.life(leader).expect("it runs").process;
    Ok(process.block_on(shard.scan(state.epoch, page, deadline))?.body.rows.len())
}

pub(super) fn eventually<T>(what: &str, mut attempt: impl FnMut() -> Option<T>) -> T {
    let deadline = now() + TIMEOUT;
    loop {
        if let Some(value) = attempt() {
            return value;
        }
        assert!(now() < deadline, "never: {what}");
        pass(LOOK_EVERY);
    }
}

/// A cluster with a table of documents and a ready view of one shard that holds them all. Also returns the node that
/// leads the view's shard, its replica, and the number of rows.
fn house_with_a_view() -> (House, u64, Arc<Shard>, usize) {
    let mut house = House::founded();
    house.create(3, "t", 4);
    for number in 0..DOCUMENTS {
        let value = Bytes::from(format!(r#"{{"user": "u{}"}}"#, number % 5));
        let key = format!("k{number}").leak();
        let put = Operation { key: (&*key).into(), action: Action::Put { value, ttl_ms: None } };
        let issued_ms = house.node(3).clock().wall_ms();
        let request = RequestId { client: number + 1, sequence: 1, issued_ms };
        let write = Write { request: Some(request), operations: vec![put], ..Write::default() };
        house.ask_leader(key, &Request::Write(write)).expect("written");
    }
    house.ask(3, async |control| control.create_view(NewView::of(DEFINITION)).await).expect("created");
    let (leader, shard) = eventually("the view is ready", || view_shard(&house));
    let before = eventually("it holds everything", || whole(&house, leader, &shard));
    (house, leader, shard, before)
}

/// The number of rows; `None` until the view holds a row for each document.
fn whole(house: &House, leader: u64, shard: &Shard) -> Option<usize> {
    rows(house, leader, shard).ok().filter(|rows| *rows as u64 >= DOCUMENTS)
}

/// A command that resets a shard of a view, unless the shard's watermark changes before the command is applied.
fn clear(shard: &Shard) -> ViewCommand {
    let state = shard.state();
    let section = state.watermarks.sections(&state.start, &state.end).remove(0);
    let part = section.parts[0].clone();
    let expected = part.position.expect("it has taken everything in");
    ViewCommand::Reset(Reset { view: (section.start, section.end), source: (part.start, part.end), expected })
}

/// Applies a command to a shard of a view. For a reset, returns whether it is complete.
fn keep_up(house: &House, leader: u64, shard: &Shard, command: &ViewCommand) -> bool {
    let deadline = house.node(leader).clock().now() + TIMEOUT;
    let process = &house.life(leader).expect("it runs").process;
    let kept_up = process.block_on(shard.apply_to_view(shard.state().epoch, command.clone(), deadline));
    kept_up.expect("it is done").applied
}

/// If changes that a worker still needs were trimmed, the worker resets the view's shards. The workers of the other
/// source shards are not notified. They would notice the reset when a view update is refused, but they send no updates
/// while nothing is written to their sources.
#[test]
fn view_maintenance_workers_of_idle_sources_refill_a_view_shard_after_its_reset() {
    let (house, leader, shard, before) = house_with_a_view();
    // In this time, the workers learn that the view is ready, look up its watermarks, and begin to wait for changes.
    // None of this can be observed from outside.
    pass(SETTLED_AFTER);
    // Each command removes some rows. The last one finds none and resets the watermark.
    let clear = clear(&shard);
    while !keep_up(&house, leader, &shard, &clear) {}
    let after = eventually("all that the table holds is there again", || whole(&house, leader, &shard));
    assert_eq!(after, before);
}

/// The worker that resets a shard may die between two of its commands. By then, rows are missing, but no change wakes
/// the workers that wait for changes of idle sources.
#[test]
fn an_interrupted_reset_of_a_view_shard_is_completed_and_the_shard_is_refilled() {
    let (house, leader, shard, before) = house_with_a_view();
    pass(SETTLED_AFTER);
    assert!(!keep_up(&house, leader, &shard, &clear(&shard)), "rows were removed, and the watermark is there yet");
    let after = eventually("all that the table holds is there again", || whole(&house, leader, &shard));
    assert_eq!(after, before);
}

/// A view with an unreachable source cannot be built. It must not affect other views.
#[test]
fn a_view_with_an_unreachable_source_does_not_block_other_views() {
    let mut house = House::founded();
    house.create(3, "t", 1);
    // A table with one replica, on a node that the test can stop.
    let (table, lost) = (0..)
        .find_map(|number| {
            let name = format!("lone{number}");
            let new = NewTable { replication: Some(1), ..NewTable::hash(name.clone(), 1) };
            let created = house.ask(3, async |control| control.create_table(new).await).expect("created");
            let node = created.shards[0].replicas[0].node.0;
            (node != 3).then_some((name, node))
        })
        .expect("some node other than 3");
    house.crash(lost);
    let definition = DEFINITION.replace("\"v\"", "\"first\"").replace("\"t\"", &format!("\"{table}\""));
    let create = |definition: &str| house.ask(3, async |control| control.create_view(NewView::of(definition)).await);
    eventually("the first is created", || create(&definition).ok());
    eventually("the second is created", || create(DEFINITION).ok());
    eventually("the second is ready", || view_shard(&house));
    let directory = house.node(3).directory();
    let first = directory.table_by_name("first").expect("it was created").descriptor.view.clone();
    assert!(first.is_some_and(|view| !view.ready), "nobody knows what it should hold");
}

/// The leaders of all shards of the source.
fn sources(house: &House) -> Vec<Arc<Shard>> {
    let leader = |shard: &Arc<ShardDescriptor>| house.node(house.leader_of(shard.id)).replicas().get(shard.id);
    house.shards().iter().map(|shard| leader(shard).expect("it leads")).collect()
}

/// A batch with one change costs the nodes of a view as much work as a batch with many. So maintenance collects changes
/// while clients write a lot.
#[test]
fn view_maintenance_batches_changes_under_load() {
    let (house, _, shard, _) = house_with_a_view();
    let sources = sources(&house);
    let before = shard.group().applied();
    let began = now();
    for number in 0..300 {
        // Simulates many clients.
        sources.iter().for_each(|source| (0..100).for_each(|_| source.load().count(&source.state().start)));
        house.put("k0", format!(r#"{{"user": "u{}"}}"#, number % 7), None);
    }
    let newest = house.put("k0", r#"{"user": "last"}"#.to_owned(), None).body.timestamp;
    let entries = shard.group().applied() - before;
    let gathered = u64::try_from(began.elapsed().as_millis() / GATHER.as_millis()).expect("not that long");
    assert!(entries <= gathered + OTHER_ENTRIES, "{entries} entries in {:?}", began.elapsed());
    eventually("all of them are there", || {
        let state = shard.state();
        let sections = state.watermarks.sections(&state.start, &state.end);
        let last = sections.iter().flat_map(|section| &section.parts).filter_map(|part| part.position.clone());
        last.into_iter().any(|position| position.covers(newest)).then_some(())
    });
}

/// The request for the newest versions tells the workers that a reader waits.
#[test]
fn view_maintenance_is_notified_of_awaited_requests_from_any_node() {
    let (house, ..) = house_with_a_view();
    for (id, awaited) in [(1, false), (1, true), (2, true), (3, true), (3, false)] {
        pass(LOOK_EVERY * 3);
        let began = now();
        let process = &house.life(id).expect("it runs").process;
        process.block_on(newest_of_shards(house.node(id).member(), house.shards().iter(), awaited)).expect("answered");

        for source in sources(&house) {
            assert_eq!(process.block_on(source.awaited().since(began, began)), awaited, "node {id}");
        }
    }
}

/// Creates a view with eight shards that counts the documents of each user.
fn create_counting_view(house: &House, name: &str) {
    let definition = format!(
        r#"{{"name": "{name}", "kind": "aggregate", "shards": 8, "aggregates": {{"n": "count"}},
            "whole_transactions": false,
            "sources": [{{"table": "t", "partition_by": "user"}}]}}"#
    );
    house.ask(3, async |control| control.create_view(NewView::of(&definition)).await).expect("created");
    eventually("the view is ready", || {
        house.node(3).directory().table_by_name(name)?.descriptor.view.as_ref()?.ready.then_some(())
    });
    pass(SETTLED_AFTER);
}

/// Whether a linearizable read on this node finds the user in the view `counts`.
fn is_counted(house: &House, id: u64, user: &str) -> Result<bool> {
    let node = house.node(id);
    let context = Context { forwarded: true, ..Context::new(node.clock().now() + TIMEOUT, Rank::TOP) };
    let read = Read { keys: vec![format!("{{{user}}}").into()], level: ReadLevel::Linearizable, any_replica: true };
    let process = &house.life(id).expect("it runs").process;
    match process.block_on(node.router().execute("counts", Request::Read(read), context))? {
        Response::Values(values) => Ok(values[0].body.is_some()),
        other => panic!("a read is answered with {other:?}"),
    }
}

/// The newest version of each shard of a view, on node 3. Every update changes it.
fn versions_of(house: &House, view: &str) -> Vec<(ShardId, u64)> {
    let node = house.node(3);
    let directory = node.directory();
    let shards = directory.table_by_name(view).expect("it exists").shards.iter();
    shards.map(|shard| (shard.id, node.replicas().get(shard.id).expect("hosted").state().last_timestamp.0)).collect()
}

#[test]
fn a_change_updates_only_its_shards_of_the_view_that_is_read() {
    const ROUNDS: usize = 100;
    let (house, ..) = house_with_a_view();
    create_counting_view(&house, "counts");
    let sources = sources(&house);

    let mut updates = BTreeSet::new();
    let mut unread_updates = BTreeSet::new();
    for round in 0..ROUNDS {
        // Simulates many clients, so that the workers collect changes unless a reader waits.
        sources.iter().for_each(|source| (0..100).for_each(|_| source.load().count(&source.state().start)));
        house.put("k0", format!(r#"{{"user": "new{round}"}}"#), None);

        let node = 1 + round as u64 % 3;
        assert_eq!(is_counted(&house, node, &format!("absent{round}")), Ok(false));
        assert_eq!(is_counted(&house, node, &format!("new{round}")), Ok(true));
        assert_eq!(is_counted(&house, node, &format!("new{}", round.wrapping_sub(1))), Ok(false));
        updates.extend(versions_of(&house, "counts"));
        unread_updates.extend(versions_of(&house, "v"));
    }

    // Each change has effects on two users. Updates of all shards would be eight.
    assert!(updates.len() <= 3 * ROUNDS, "{} updates", updates.len());
    assert!(unread_updates.len() <= ROUNDS * 3 / 4, "{} updates of the view that nobody reads", unread_updates.len());
}

#[test]
fn all_shards_of_a_view_that_is_paused_after_its_last_change_stay_readable() {
    let (house, ..) = house_with_a_view();
    create_counting_view(&house, "counts");
    for user in ["first", "second"] {
        house.put("k0", format!(r#"{{"user": "{user}"}}"#), None);
        assert_eq!(is_counted(&house, 1, user), Ok(true));
    }

    let pause = ChangeViewAsk { paused: Some(true), ..ChangeViewAsk::of("counts") };
    let process = &house.life(3).expect("it runs").process;
    process.block_on(house.node(3).member().ask_system_leader(&pause)).expect("paused");
    pass(SETTLED_AFTER);

    for user in 0..32 {
        assert_eq!(is_counted(&house, 2, &format!("absent{user}")), Ok(false));
    }
}
