//! The recorded events of Debezium, from a topic to a table. `tests/debezium/postgres.sql` has their statements.

use std::ops::Range;

use super::case::{Case, run_all, source};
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
        ("unread", deletions_of_rows_that_the_topic_lacks_are_no_dead_letters),
        ("lone", a_lone_tombstone_finds_its_row_after_a_sweep),
        ("nulls", a_null_in_place_of_a_large_value_is_stored_with_a_warning),
        ("divided", the_advice_for_a_truncation_in_several_partitions_works),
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

fn deletions_of_rows_that_the_topic_lacks_are_no_dead_letters(case: &Case<'_>, mock: &Mock) {
    // Compaction has left a tombstone of the row 2, and the insertion of the row 3 has expired.
    let topic = mock.create(1);
    send(&topic, ORDERS_FULL, 0..1);
    send(&topic, ORDERS_FULL, 5..8);
    case.follow(&format!("{LINK}to.key = '{{user_id}}/{{id}}'"));
    case.has(r#"7/1={"id":1,"user_id":7}"#);

    case.run("link pause @");
    send(&topic, ORDERS_FULL, 5..8);
    case.run("link resume @");
    case.has(r#"7/1={"id":1,"user_id":7}"#);
}

fn a_lone_tombstone_finds_its_row_after_a_sweep(case: &Case<'_>, mock: &Mock) {
    let topic = mock.create(1);
    send(&topic, ORDERS_FULL, 0..2);
    case.follow(&format!("{LINK}to.key = '{{user_id}}/{{id}}'"));
    case.settles(&[]);

    mock.expire(2);
    case.run("link sweep @");
    send(&topic, ORDERS_FULL, 5..6);
    case.has(r#"7/1={"id":1,"user_id":7}"#);

    // A row that is newer than the first search, and one in the batch of its tombstone.
    send(&topic, ORDERS_FULL, 2..3);
    case.settles(&[]);
    send(&topic, ORDERS_FULL, 7..8);
    case.has(r#"7/1={"id":1,"user_id":7}"#);
    case.run("link sweep @");
    case.has(r#"7/1={"id":1,"user_id":7}"#);

    let key = r#"{"id":1}"#;
    topic.send(&[(0, key, Some(r#"{"op":"c","after":{"id":1,"user_id":8}}"#)), (0, key, None)]);
    case.settles(&["partition 0 offset 6"]);
    assert_eq!(case.table(), r#"7/1={"id":1,"user_id":7} 8/1={"id":1,"user_id":8}"#);
}

fn a_null_in_place_of_a_large_value_is_stored_with_a_warning(case: &Case<'_>, mock: &Mock) {
    let large = format!(r#"{{"op":"c","after":{{"exact":{},"list":{:?}}}}}"#, "1".repeat(60), [0.5; 300]);
    let small = r#"{"op":"c","after":{"exact":1,"list":[0.5]}}"#;
    let topic = mock.create(1);
    topic.send(&[(0, "1", Some(&large)), (0, "2", Some(small)), (0, "3", Some(&large))]);
    case.follow(LINK);
    case.settles(&[]);

    let nulls = r#"{"exact":null,"list":null}"#;
    for (key, before) in [("1", "null"), ("1", "null"), ("2", "null"), ("3", "{}")] {
        topic.send(&[(0, key, Some(&format!(r#"{{"op":"u","before":{before},"after":{nulls}}}"#)))]);
    }
    case.has(&format!("1={nulls} 2={nulls} 3={nulls}"));
    assert!(case.run("link describe @").contains("has a null"));
    assert!(case.site.check(&(source(case.name, case.name) + LINK)).said().contains("has a null"));
}

fn the_advice_for_a_truncation_in_several_partitions_works(case: &Case<'_>, mock: &Mock) {
    let topic = mock.create(2);
    send(&topic, ORDERS, 0..3);
    case.follow(LINK);
    send(&topic, ORDERS, 8..10);
    case.reports("snapshot into a new or emptied topic", true);

    mock.expire(5);
    topic.send(&[(1, r#"{"id":4}"#, Some(r#"{"op":"r","after":{"id":4}}"#))]);
    case.run("link drop @ --yes");
    case.run("table truncate @ --yes");
    case.follow(LINK);
    case.has(r#"4={"id":4}"#);
}
