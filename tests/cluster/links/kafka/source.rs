//! The rules for a topic as a source.

use rdkafka::producer::{FutureRecord, Producer};
use rdkafka::types::{RDKafkaApiKey, RDKafkaRespErr};
use serde_json::json;

use super::case::{Case, run_all};
use super::mock::Mock;
use super::topic::WITHIN;

const EMPTY: Option<&str> = Some("{}");

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice kafka"]
async fn a_topic_feeds_a_table_by_each_rule() {
    run_all(&[
        ("json", objects_put_tombstones_delete_and_other_values_are_dead_letters),
        ("debezium", envelopes_change_rows_until_a_truncation),
        ("untyped", envelopes_need_a_schema_or_declared_types),
        ("altered", a_changed_mapping_reads_the_topic_again),
        ("markers", the_link_reads_each_compression_and_passes_transaction_markers),
        ("expired", expired_offsets_stop_the_link_until_a_sweep),
        ("recreated", a_recreated_topic_stops_the_link_until_a_sweep),
        ("truncated", a_truncated_log_stops_the_link_even_if_it_has_grown_again),
        ("enlarged", new_partitions_start_at_their_beginning),
        ("outage", the_link_reports_an_outage_and_continues_after_it),
    ])
    .await;
}

/// This case has its own node, because it writes and deletes 10,000 letters in the shard that has the status of all links.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice kafka"]
async fn a_link_from_a_topic_continues_after_a_dismissal() {
    run_all(&[("dismissed", a_dismissal_forgets_dead_letters_and_passes_their_limit)]).await;
}

fn objects_put_tombstones_delete_and_other_values_are_dead_letters(case: &Case<'_>, mock: &Mock) {
    let topic = mock.create(2);
    topic.send(&[(0, "1", Some(r#"{"id":1,"sum":0.10,"card":4}"#)), (1, "2", Some(r#"{"id": 2}"#))]);
    case.follow("to.key = 'o/{id}'\nto.exclude = ['card']");
    case.has(r#"o/1={"id":1,"sum":0.10} o/2={"id": 2}"#);
    topic.send(&[(0, "1", None), (1, "2", Some("[2]")), (1, "", EMPTY)]);
    case.settles(&["o/2", "partition 1 offset 2"]);
    assert_eq!(case.table(), "");
    topic.send(&[(1, "2", Some(r#"{"id":2}"#))]);
    case.settles(&["partition 1 offset 2"]);
    assert!(case.run("get @ o/2 --max-source-age 1h -o json").contains("source_age_ms"));
    case.site.fails("link verify json", 1, "no database to compare");
}

fn envelopes_change_rows_until_a_truncation(case: &Case<'_>, mock: &Mock) {
    let topic = mock.create(1);
    let sum = json!({"field": "sum", "name": "org.apache.kafka.connect.data.Decimal", "parameters": {"scale": "2"}});
    let schema = json!({"type": "struct", "fields": [{"field": "after", "type": "struct", "fields": [sum]}]});
    let producer = topic.producer(&[]);
    let send = |id: u32, operation: &str, after| {
        let key = json!({"schema": {"type": "struct"}, "payload": {"id": id}}).to_string();
        let value = json!({"schema": schema, "payload": {"op": operation, "before": null, "after": after}});
        topic.send_by(&producer, &[(0, &key, Some(&value.to_string()))], None);
    };
    send(1, "r", json!({"sum": "ZA==", "note": "long"}));
    send(2, "c", json!({}));
    case.follow("from.format = 'debezium'");
    case.has(r#"1={"sum":1.00,"note":"long"} 2={}"#);
    send(2, "d", json!(null));
    for id in [1, 3] {
        send(id, "u", json!({"sum": "/2o=", "note": "__debezium_unavailable_value"}));
    }
    case.settles(&["3"]);
    send(0, "t", json!(null));
    send(4, "c", json!({}));
    case.reports("truncated at partition 0 offset 5", true);
    assert_eq!(case.table(), r#"1={"sum":-1.50,"note":"long"}"#);

    mock.expire(6);
    case.run("link drop @ --yes");
    case.run("table truncate @ --yes");
    case.follow("from.format = 'debezium'");
    case.has("4={}");
}

fn envelopes_need_a_schema_or_declared_types(case: &Case<'_>, mock: &Mock) {
    let topic = mock.create(1);
    case.follow("from.format = 'debezium'");
    topic.send(&[(0, r#"{"id":1}"#, Some(r#"{"op":"c","after":{"sum":"ZA==","day":1}}"#))]);
    case.reports("from.types", true);
    case.alter("from.format = 'debezium'\nfrom.types = { sum = 'decimal(2)', day = 'date' }");
    case.has(r#"1={"sum":1.00,"day":"1970-01-02"}"#);
}

fn a_changed_mapping_reads_the_topic_again(case: &Case<'_>, mock: &Mock) {
    let topic = mock.create(1);
    topic.send(&[(0, "1", Some(r#"{"op":"c","after":{"day":1,"card":4}}"#))]);
    case.follow("to.exclude = ['card']");
    case.has(r#"1={"op":"c","after":{"day":1}}"#);
    assert!(case.run("link describe @").contains("events of Debezium"));

    case.alter("from.format = 'debezium'\nfrom.types.day = 'plain'");
    case.has(r#"1={"day":1,"card":4}"#);
    assert!(!case.run("link describe @").contains("events of Debezium"));
    case.alter("from.format = 'debezium'\nfrom.types.day = 'date'");
    case.has(r#"1={"day":"1970-01-02","card":4}"#);

    // Only the stored document knows a row whose record has expired.
    topic.send(&[(0, "2", Some(r#"{"op":"c","after":{"day":2,"card":5}}"#))]);
    case.settles(&[]);
    mock.expire(1);
    case.alter("from.format = 'debezium'\nfrom.types.day = 'date'\nto.exclude = ['card']");
    case.has(r#"1={"day":"1970-01-02"} 2={"day":"1970-01-03"}"#);
}

fn a_dismissal_forgets_dead_letters_and_passes_their_limit(case: &Case<'_>, mock: &Mock) {
    let topic = mock.create(1);
    topic.send(&[(0, "", Some("stray")), (0, "a", EMPTY)]);
    case.follow("");
    case.site.fails("link wait dismissed --timeout 60s", 6, "--dismiss");
    assert!(case.run("link bad @ --dismiss").contains("partition 0 offset 0"));
    case.has("a={}");

    // Records without keys fill no batch, so only the stop stores the position among them.
    case.run("link pause @");
    let producer = topic.producer(&[]);
    for _ in 0..10_001 {
        producer.send_result(FutureRecord::<str, str>::to("t").payload("x")).expect("queued");
    }
    producer.flush(WITHIN).expect("delivered");
    topic.send(&[(0, "b", EMPTY)]);
    case.stops_after_resume("`trivet link bad dismissed --dismiss`");
    case.run("link bad @ --dismiss");
    case.settles(&["partition 0 offset 10002"]);
    assert_eq!(case.table(), "a={} b={}");
}

fn the_link_reads_each_compression_and_passes_transaction_markers(case: &Case<'_>, mock: &Mock) {
    let (topic, value) = (mock.create(2), format!("{{{:500}}}", ""));
    case.follow("");
    let rows = ["gzip", "lz4", "snappy", "zstd"].map(|codec| {
        topic.send_by(&topic.producer(&[("compression.type", codec)]), &[(0, codec, Some(&value))], None);
        format!("{codec}={value}")
    });
    mock.append_marker(0);
    topic.send(&[(0, "a", EMPTY), (1, "b", EMPTY)]);
    (0..2).for_each(|partition| mock.append_marker(partition));
    case.has(&format!("a={{}} b={{}} {}", rows.join(" ")));
    // The mock writes this marker with a wrong checksum.
    topic.begin(&[(0, "c", EMPTY)]).commit_transaction(WITHIN).expect("committed");
    case.reports("damaged data", false);
}

fn expired_offsets_stop_the_link_until_a_sweep(case: &Case<'_>, mock: &Mock) {
    let topic = mock.create(1);
    topic.send(&[(0, "gone", EMPTY), (0, "a", EMPTY)]);
    mock.expire(1);
    case.follow("");
    case.has("a={}");
    case.run("link pause @");
    topic.send(&[(0, "lost", EMPTY), (0, "b", EMPTY)]);
    mock.expire(3);
    case.stops_after_resume("expired before the link read them: run `trivet link sweep expired`");
    assert_eq!(case.table(), "a={}");
    case.run("link sweep @");
    case.has("a={} b={}");
    mock.fail(RDKafkaApiKey::Fetch, &[RDKafkaRespErr::RD_KAFKA_RESP_ERR_OFFSET_OUT_OF_RANGE]);
    case.reports("lacks the link's offset", true);
}

fn a_recreated_topic_stops_the_link_until_a_sweep(case: &Case<'_>, mock: &Mock) {
    let topic = mock.create(1);
    case.follow("");
    case.has("");
    mock.recreate(1);
    case.reports("created again", true);
    topic.send(&[(0, "a", EMPTY)]);
    case.run("link pause @");
    case.stops_after_resume("created again");
    assert_eq!(case.table(), "");
    case.run("link sweep @");
    case.has("a={}");
}

fn a_truncated_log_stops_the_link_even_if_it_has_grown_again(case: &Case<'_>, mock: &Mock) {
    mock.hide_ids();
    let topic = mock.create(1);
    topic.send(&[(0, "a", EMPTY), (0, "b", EMPTY)]);
    case.follow("");
    case.has("a={} b={}");
    for length in [1, 3] {
        case.run("link pause @");
        mock.recreate(1);
        topic.send(&vec![(0, "c", EMPTY); length]);
        case.stops_after_resume("partition 0 was truncated");
    }
    assert_eq!(case.table(), "a={} b={}");
}

fn new_partitions_start_at_their_beginning(case: &Case<'_>, mock: &Mock) {
    mock.hide_ids();
    let topic = mock.create(1);
    case.follow("");
    case.has("");
    mock.recreate(3);
    topic.send(&[(2, "a", EMPTY), (1, "b", EMPTY), (0, "c", EMPTY)]);
    case.has("a={} b={} c={}");
}

fn the_link_reports_an_outage_and_continues_after_it(case: &Case<'_>, mock: &Mock) {
    let topic = mock.create(1);
    topic.send(&[(0, "a", EMPTY)]);
    case.follow("");
    case.has("a={}");
    mock.set_running(false);
    case.reports("does not answer", false);
    mock.set_running(true);
    topic.send(&[(0, "b", EMPTY)]);
    case.has("a={} b={}");
    assert_eq!(case.run("history @ a -o jsonl").lines().count(), 1);
}
