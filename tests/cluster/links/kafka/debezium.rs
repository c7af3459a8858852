//! The recorded events of Debezium, from a topic to a table. `tests/debezium/postgres.sql` has their statements.

use std::ops::Range;

use super::case::{Case, run_all};
use super::mock::Mock;
use super::topic::Topic;

/// Three insertions, an update, two deletions with their tombstones, a truncation and an insertion.
const ORDERS: &str = include_str!("../../../debezium/events/bare.shop.orders.tsv");
const ORDERS_FULL: &str = include_str!("../../../debezium/events/bare.shop.orders_full.tsv");
const LINK: &str = "from.format = 'debezium'\nfrom.types.id = 'plain'\nto.exclude = ['shop', 'note', 'card']\n";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice kafka"]
async fn recorded_events_of_debezium_feed_a_table() {
    run_all(&[
        ("compacted", a_tombstone_deletes_without_its_event),
        ("emptied", a_truncation_deletes_the_earlier_rows_in_all_shards),
        ("missed", a_deletion_that_misses_its_row_is_a_dead_letter),
        ("whole", whole_old_rows_move_and_delete_keys),
    ])
    .await;
}

fn send(topic: &Topic, events: &str, lines: Range<usize>) {
    let entry = |line| {
        let (key, value) = str::split_once(line, '\t').expect("two fields");
        (0, key, Some(value).filter(|value| *value != "-"))
    };
    topic.send(&events.lines().map(entry).collect::<Vec<_>>()[lines]);
}

fn a_tombstone_deletes_without_its_event(case: &Case<'_>, mock: &Mock) {
    let topic = mock.create(1);
    send(&topic, ORDERS, 0..2);
    case.follow(LINK);
    case.has(r#"1={"id":1,"user_id":7} 2={"id":2,"user_id":7}"#);
    send(&topic, ORDERS, 5..6);
    case.has(r#"1={"id":1,"user_id":7}"#);
}

fn a_truncation_deletes_the_earlier_rows_in_all_shards(case: &Case<'_>, mock: &Mock) {
    case.run("table drop @ --yes");
    case.run("table create @ --hash --shards 3");
    let topic = mock.create_named("bare.shop.orders", 1);
    send(&topic, ORDERS, 0..2);
    topic.send(&[(0, "bad", Some("[]"))]);
    case.follow_topic(&topic.name, LINK);
    case.settles(&["bad"]);

    case.run("link pause @");
    send(&topic, ORDERS, 2..3);
    send(&topic, ORDERS, 8..10);
    case.run("link resume @");
    case.has(r#"4={"id":4,"user_id":9}"#);
    case.run("link sweep @");
    case.has(r#"4={"id":4,"user_id":9}"#);
}

fn a_deletion_that_misses_its_row_is_a_dead_letter(case: &Case<'_>, mock: &Mock) {
    let topic = mock.create(1);
    send(&topic, ORDERS, 0..3);
    send(&topic, ORDERS, 4..8);
    case.follow(&format!("{LINK}to.key = '{{user_id}}/{{id}}'"));
    case.settles(&["partition 0 offset 3"]);
    assert!(case.run("link bad @").contains("REPLICA IDENTITY FULL"));
    assert_eq!(case.table(), r#"7/1={"id":1,"user_id":7} 7/2={"id":2,"user_id":7}"#);
}

fn whole_old_rows_move_and_delete_keys(case: &Case<'_>, mock: &Mock) {
    send(&mock.create(1), ORDERS_FULL, 0..8);
    case.follow(&format!("{LINK}to.key = '{{user_id}}/{{id}}'"));
    case.has(r#"8/1={"id":1,"user_id":8}"#);
}
