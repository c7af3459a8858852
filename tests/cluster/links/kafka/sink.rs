//! The rules for a topic as a target.

use rdkafka::Message;
use rdkafka::message::{Header, OwnedHeaders};
use rdkafka::types::RDKafkaApiKey::Produce;
use rdkafka::types::RDKafkaRespErr::*;

use super::case::{Case, run_all, sink, source};
use super::mock::Mock;
use super::topic::{Topic, header, shown};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice kafka"]
async fn a_table_feeds_a_topic_by_each_rule() {
    run_all(&[
        ("records", records_have_headers_and_the_partitions_of_java),
        ("retried", retries_keep_the_order_and_repeat_nothing),
        ("large", only_a_record_that_is_refused_alone_is_a_dead_letter),
        ("swept", a_sweep_deletes_the_keys_that_it_lacks),
        ("fenced", a_source_ignores_the_late_records_of_a_replaced_runner),
        ("quiet", a_sweep_without_rows_fences_a_replaced_runner),
        ("empty", a_late_row_in_an_empty_partition_is_deleted_again),
        ("released", a_source_ignores_late_records_without_an_origin),
        ("merged", a_source_applies_all_records_that_were_copied_with_their_headers),
    ])
    .await;
}

fn start(case: &Case<'_>, mock: &Mock, partitions: i32) -> Topic {
    let topic = mock.create(partitions);
    case.site.create(&sink(case.name)).ok();
    case.settles(&[]);
    topic
}

fn log(topic: &Topic) -> String {
    topic.read(1).iter().map(shown).collect::<Vec<_>>().join(" ")
}

/// Runs the commands between the semicolons.
fn run(case: &Case<'_>, lines: &str) {
    lines.split("; ").for_each(|line| drop(case.run(line)));
}

fn records_have_headers_and_the_partitions_of_java(case: &Case<'_>, mock: &Mock) {
    let topic = start(case, mock, 13);
    // The hashes are those of Java's murmur2.
    let expected = [
        ("put records 21 v --ttl 1h", "21=v", -973_932_308),
        ("put records foobar ", "foobar=", -790_332_482),
        ("put records abc 1", "abc=1", 479_470_107),
        ("del records abc", "-abc", 479_470_107),
    ]
    .map(|(line, text, hash)| (case.site.run(&format!("{line} -o json")).json(), text, (hash & i32::MAX) % 13));
    case.settles(&[]);
    let records = topic.read(13);
    assert_eq!(records.len(), expected.len());
    for (answer, text, partition) in expected {
        let record = records.iter().find(|record| shown(record) == text).expect(text);
        let version = header(record, "trivet-version").expect("a version");
        assert_eq!((record.partition(), Some(&*version)), (partition, answer["version"].as_str()), "{text}");
        assert_eq!(header(record, "trivet-origin"), Some(format!("t/{partition}")));
        let expiry = trivet_base::types::Timestamp(version.parse().expect("a number")).millis() + 3_600_000;
        assert_eq!(header(record, "trivet-expires-ms"), (text == "21=v").then(|| expiry.to_string()));
    }
}

fn retries_keep_the_order_and_repeat_nothing(case: &Case<'_>, mock: &Mock) {
    let topic = start(case, mock, 1);
    mock.fail(Produce, &[RD_KAFKA_RESP_ERR_NOT_ENOUGH_REPLICAS; 1_000]);
    run(case, "put @ a 1; put @ a 2; del @ a");
    case.reports("enough replicas", false);
    mock.fail(Produce, &[]);
    case.settles(&[]);
    assert_eq!(log(&topic), "a=1 a=2 -a");
}

fn only_a_record_that_is_refused_alone_is_a_dead_letter(case: &Case<'_>, mock: &Mock) {
    let topic = mock.create(1);
    run(case, "put @ a 1; put @ b 2");
    // The mock has no limit on sizes.
    let refuse_next_batch = || mock.fail(Produce, &[RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE]);
    refuse_next_batch();
    case.site.create(&sink(case.name)).ok();
    case.settles(&[]);
    refuse_next_batch();
    case.run("put @ c 3");
    case.settles(&["c"]);
    assert!(case.run("link bad @").contains("max.message.bytes"));
    case.run("link retry @");
    case.settles(&[]);
    assert_eq!(log(&topic).replace("b=2 a=1", "a=1 b=2"), "a=1 b=2 c=3");
}

fn a_sweep_deletes_the_keys_that_it_lacks(case: &Case<'_>, mock: &Mock) {
    let topic = start(case, mock, 1);
    topic.send(&[(0, "foreign", Some("0"))]);
    run(case, "put @ a 1; put @ b 2; put @ c 3; del @ c");
    case.settles(&[]);
    run(case, "link pause @; del @ a");
    mock.fail_topic(RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART);
    case.stops_after_resume("does not exist");
    mock.fail_topic(RD_KAFKA_RESP_ERR_NO_ERROR);
    case.run("link sweep @");
    case.settles(&[]);
    assert_eq!(log(&topic), "foreign=0 a=1 b=2 c=3 -c b=2 -a");
}

fn a_source_ignores_the_late_records_of_a_replaced_runner(case: &Case<'_>, mock: &Mock) {
    let topic = start(case, mock, 1);
    let copy = Case { site: case.site, name: "fenced_copy", runtime: case.runtime.clone() };
    copy.run("table create @ --hash --shards 1");
    case.site.create(&source(case.name, copy.name)).ok();
    run(case, "put @ a {}; link wait @; link pause @; del @ a; link resume @; link wait @");
    copy.has("");
    copy.run("link pause @");
    let producer = topic.producer(&[]);
    topic.send_by(&producer, &[(0, "a", Some("{}"))], topic.read(1)[0].headers());
    topic.send_by(&producer, &[(0, "b", Some("{}"))], None);
    copy.run("link resume @");
    copy.has("b={}");
}

fn a_source_applies_all_records_that_were_copied_with_their_headers(case: &Case<'_>, mock: &Mock) {
    let topic = start(case, mock, 13);
    run(case, "put @ abc {}; link wait @; link pause @; link resume @; put @ foobar {}; link wait @");

    let merged = mock.create_named("merged", 1);
    let mut records = topic.read(13);
    records.sort_by_key(|record| std::cmp::Reverse(header(record, "trivet-token")));
    for record in &records {
        let key = str::from_utf8(record.key().expect("a key")).expect("text");
        merged.send_by(&merged.producer(&[]), &[(0, key, Some("{}"))], record.headers());
    }

    let copy = Case { site: case.site, name: "merged_copy", runtime: case.runtime.clone() };
    copy.run("table create @ --hash --shards 1");
    case.site.create(&source(case.name, copy.name).replace("'t'", "'merged'")).ok();
    copy.has("abc={} foobar={}");
}

fn a_sweep_without_rows_fences_a_replaced_runner(case: &Case<'_>, mock: &Mock) {
    let topic = start(case, mock, 1);
    run(case, "put @ a {}; del @ a; link wait @; link sweep @; link wait @");
    topic.send_by(&topic.producer(&[]), &[(0, "late", Some("{}"))], topic.read(1)[0].headers());

    let copy = Case { site: case.site, name: "quiet_copy", runtime: case.runtime.clone() };
    copy.run("table create @ --hash --shards 1");
    case.site.create(&source(case.name, copy.name)).ok();
    copy.has("");
}

fn a_late_row_in_an_empty_partition_is_deleted_again(case: &Case<'_>, mock: &Mock) {
    let topic = start(case, mock, 1);
    run(case, "link pause @; link resume @; link wait @");

    let id = case.site.describe(case.name)["id"].as_str().expect("an id").to_owned();
    let mut headers = OwnedHeaders::new();
    for (name, text) in [("trivet-version", "1"), ("trivet-token", "1"), ("trivet-link", &id)] {
        headers = headers.insert(Header { key: name, value: Some(text) });
    }
    topic.send_by(&topic.producer(&[]), &[(0, "late", Some("{}"))], Some(&headers));

    case.runtime.block_on(crate::harness::eventually("a tombstone follows", || async {
        let records = topic.read(1);
        let is_deleted = records.len() == 2 && records[1].key() == Some(b"late") && records[1].payload().is_none();
        if is_deleted { Ok(()) } else { Err(records) }
    }));
}

/// Runners of 0.4.0 write no origin.
fn a_source_ignores_late_records_without_an_origin(case: &Case<'_>, mock: &Mock) {
    let topic = mock.create(1);
    let send = |key, token| {
        let mut headers = OwnedHeaders::new();
        for (name, text) in [("trivet-version", token), ("trivet-token", token), ("trivet-link", "1")] {
            headers = headers.insert(Header { key: name, value: Some(text) });
        }
        topic.send_by(&topic.producer(&[]), &[(0, key, Some("{}"))], Some(&headers));
    };
    send("new", "7");
    send("swept", "5");
    case.follow("");
    case.has("new={}");

    run(case, "link pause @; link resume @");
    send("later", "5");
    case.has("new={}");
    assert!(case.run("link describe @").contains("replaced runner"));
}
