//! Decodes the events that `tests/debezium/record` has recorded from Debezium 3.6.3. The expected values are those of the
//! SQL files beside that script.

use std::path::Path;

use super::{EventKind, RecordDecoder, context, shown};
use crate::kafka::message::TopicMessage;

const DEBEZIUM: &str = "from.format = 'debezium'\n";

/// The key and the value of each record of a topic. `-` stands for none.
fn records(topic: &str) -> Vec<[String; 2]> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../../tests/debezium/events/{topic}.tsv"));
    let text = std::fs::read_to_string(path).unwrap();
    let lines = text.lines().map(|line| line.split_once('\t').unwrap());
    let (schemas, records): (Vec<_>, Vec<_>) = lines.partition(|(first, _)| first.starts_with('#'));

    let with_schema = |json: &str| {
        schemas
            .iter()
            .fold(json.to_owned(), |json, (name, schema)| json.replace(&format!(":{name},"), &format!(":{schema},")))
    };
    records.into_iter().map(|(key, value)| [key, value].map(with_schema)).collect()
}

/// The effect of each record in a topic with one partition, and the warnings.
fn read(topic: &str, link: &str) -> (Vec<String>, String) {
    let context = context(topic, link);
    let mut decoder = RecordDecoder::new(&context).unwrap();
    decoder.partitions = 1;

    let mut effects = Vec::new();
    for record in records(topic) {
        let [key, value] = record.each_ref().map(|text| (text != "-").then_some(text.as_bytes()));
        effects.push(shown(&decoder.decode(&TopicMessage { key, value, ..TopicMessage::default() }).unwrap()));
    }
    (effects, context.notes.all().join("\n"))
}

/// The effects without their documents and reasons.
fn keys(effects: &[String]) -> String {
    let short = |effect: &String| effect.split_inclusive(['=', '!']).next().unwrap().to_owned();
    effects.iter().map(short).collect::<Vec<_>>().join(" ")
}

#[test]
fn the_types_of_postgres_have_their_values_in_the_snapshot_and_in_the_log() {
    // Debezium drops the zeros at the end of `exact`, which has no declared scale.
    let fields = concat!(
        r#""yes":true,"small":-32768,"big":9223372036854775807,"single":1.5,"double":0.1,"price":-1234567890.10,"#,
        r#""exact":123456789012345678901234567890.0001,"cash":12.34,"word":"a\"é\uD83D\uDE00","code":"ab ","#,
        r#""bytes":"AP8=","uuid":"00112233-4455-6677-8899-aabbccddeeff","tree":{"a": [1.10, null]},"mood":"wild","#,
        r#""flags":513,"clock":"23:59:59.5","net":"10.0.0.0/8","words":["a",null,"b c"],"prices":[-0.05,null],"#,
        r#""days":["2024-02-29"]"#
    );
    let (effects, warnings) = read("manual.shop.kinds", DEBEZIUM);
    assert_eq!(effects[..2], [1, 2].map(|id| format!(r#"{id}={{"id":{id},{fields}}}"#)));
    assert!(effects[2].contains(r#""single":"NaN","double":"-Infinity","price":null,"exact":null"#));
    assert_eq!(warnings, "");
}

#[test]
fn the_types_of_mysql_have_their_values_in_the_snapshot_and_in_the_log() {
    let fields = concat!(
        r#""tiny":-128,"big":9223372036854775807,"price":-1234567890.10,"twice":0.1,"word":"a\"é\uD83D\uDE00","#,
        r#""bytes":"AP8=","tree":{"a":[1,null]},"mood":"wild","tags":"a,b","flags":513,"year":2024,"day":"2024-02-29","#,
        r#""span":"-838:59:58.5","milli":"2024-02-29T12:00:00.5","micro":"9999-12-31T23:59:59.999999","#,
        r#""instant":"2024-02-29T12:00:00.5Z""#
    );
    let (effects, _) = read("mysql.shop.kinds", DEBEZIUM);
    let compact: Vec<String> = effects.iter().map(|effect| effect.replace(' ', "")).collect();
    assert_eq!(compact, [1, 2].map(|id| format!(r#"{id}={{"id":{id},{fields}}}"#)));
}

#[test]
fn times_and_infinities_arrive_in_each_mode() {
    let times = ["2024-02-29T12:00:00.5", "infinity", "-infinity", "9999-12-31T23:59:59", "0001-01-01T00:00:00"];
    for mode in ["manual", "connect", "microseconds", "nanoseconds", "isostring"] {
        let row = |(id, time): (usize, &str)| {
            let is_finite = !time.ends_with("infinity");
            let instant = if is_finite { format!("{time}Z") } else { time.to_owned() };
            let zone = if is_finite && mode == "isostring" { "Z" } else { "" };
            let day = time.split('T').next().unwrap();
            // Nanoseconds since 1970 cannot express these years, and Debezium sends null.
            let local = if mode == "nanoseconds" && id % 10 > 3 { "null".into() } else { format!("\"{time}{zone}\"") };
            format!(r#"{id}={{"id":{id},"day":"{day}{zone}","milli":{local},"micro":{local},"instant":"{instant}"}}"#)
        };
        let expected: Vec<String> = (1..).zip(times).chain((11..).zip(times)).map(row).collect();
        assert_eq!(read(&format!("{mode}.shop.times"), DEBEZIUM), (expected, String::new()), "{mode}");
    }
}

#[test]
fn unchanged_large_values_are_kept_or_reported() {
    let (whole, warnings) = read("manual.shop.large_full", DEBEZIUM);
    let updated = whole[0].replace(r#""n":1"#, r#""n":2"#);
    let moved = updated.replace(r#"1={"id":1"#, r#"2={"id":2"#);
    assert!(whole[0].contains(r#""prices":[0.50,0.50,0.50,0.50],"exacts":[0.5,0.5,0.5,0.5]"#));
    assert_eq!(whole[1..], [updated.as_str(), "-1", "-1", moved.as_str()]);
    assert_eq!(warnings, "");

    let (partial, warnings) = read("manual.shop.large", DEBEZIUM);
    assert!(partial[1].ends_with(" keeps word,tree,bytes,words,ints,bigs,uuids,trees,days"), "{}", partial[1]);
    assert!(warnings.contains("has a null"), "{warnings}");

    let (reselected, warnings) = read("reselect.shop.large", DEBEZIUM);
    let uuids = format!("[{0:?},{0:?}]", "00112233-4455-6677-8899-aabbccddeeff");
    assert_eq!(reselected[1], updated.replace(&uuids, "null") + " keeps uuids");
    assert_eq!(warnings, "");
}

/// Decodes a record that has a key and a value.
fn decode(decoder: &mut RecordDecoder, record: &[String; 2]) -> EventKind {
    let [key, value] = record.each_ref().map(|text| Some(text.as_bytes()));
    decoder.decode(&TopicMessage { key, value, ..TopicMessage::default() }).unwrap()
}

#[test]
fn a_null_in_an_insertion_is_doubtful_only_after_the_deletion_of_its_former_key() {
    let records = records("manual.shop.large");
    let context = context("t", DEBEZIUM);
    let mut decoder = RecordDecoder::new(&context).unwrap();
    let warnings = [4, 2, 4].map(|line| {
        decode(&mut decoder, &records[line]);
        context.notes.all().len()
    });
    assert_eq!(warnings, [0, 0, 1]);
}

#[test]
fn a_value_in_a_nullable_column_proves_that_a_zero_is_no_filler() {
    let deletion =
        records("manual.shop.orders_full").remove(4).map(|it| it.replace(r#""user_id":7"#, r#""user_id":0"#));
    let mut decoder = RecordDecoder::new(&context("t", &format!("{DEBEZIUM}to.key = '{{user_id}}/{{id}}'"))).unwrap();
    assert_eq!(shown(&decode(&mut decoder, &deletion)), "-0/2");
}

#[test]
fn only_the_settings_of_the_manual_deliver_null_and_truncate() {
    let (effects, _) = read("manual.shop.orders", DEBEZIUM);
    assert_eq!(effects[0], r#"1={"id":1,"user_id":7,"shop":"app","note":null,"card":"secret"}"#);
    assert_eq!(keys(&effects), "1= 2= 3= 1= -2 -2 -3 -3 emptied 4=");
    assert_eq!(read("mysql.shop.orders", DEBEZIUM).0, effects);
    assert_eq!(read("bare.shop.orders", &format!("{DEBEZIUM}from.types.id = 'plain'")).0, effects);

    let (effects, _) = read("defaults.shop.orders", DEBEZIUM);
    assert!(effects[0].contains(r#""note":"none""#));
    assert_eq!(keys(&effects), "1= 2= 3= 1= -2 -2 -3 -3 4=");
}

#[test]
fn a_truncation_stops_the_link_unless_it_covers_exactly_the_earlier_records() {
    let [_, event] = &records("manual.shop.orders")[8];
    for (topic, partitions, words) in [("manual.shop.orders", 2, "several partitions"), ("orders", 1, "other tables")] {
        let mut decoder = RecordDecoder::new(&context(topic, DEBEZIUM)).unwrap();
        decoder.partitions = partitions;
        let failure =
            decoder.decode(&TopicMessage { value: Some(event.as_bytes()), ..TopicMessage::default() }).unwrap_err();
        assert!(failure.stops && failure.text.contains(words), "{failure:?}");
    }
}

#[test]
fn a_deletion_whose_key_may_have_a_filler_must_find_its_row() {
    for (topic, field, expected) in [
        ("manual.shop.orders", "user_id", "-0/2? passed -0/3? passed"),
        ("manual.shop.orders", "shop", "-web/2? passed -web/3? passed"),
        ("bare.shop.orders", "shop", "-web/2? passed -web/3? passed"),
        ("manual.shop.orders_full", "user_id", "-7/2 passed -0/3? passed"),
        ("bare.shop.orders_full", "shop", "-app/2 passed -web/3 passed"),
        ("mysql.shop.orders", "shop", "-app/2 passed -web/3 passed"),
    ] {
        let (effects, _) = read(topic, &format!("{DEBEZIUM}from.types.id = 'plain'\nto.key = '{{{field}}}/{{id}}'"));
        assert_eq!(keys(&effects[4..8]), expected, "{topic} {field}");
    }
}

#[test]
fn a_link_without_a_format_notices_the_events_and_stores_no_excluded_field() {
    for topic in ["manual.shop.orders_full", "bare.shop.orders_full", "mysql.shop.orders"] {
        let (effects, warnings) = read(topic, "to.exclude = ['card']");
        assert!(effects[3].contains(r#""before":{"id":1,"user_id":7,"shop":"app","note":null}"#), "{}", effects[3]);
        assert!(!effects.concat().contains("secret") && warnings.contains("events of Debezium"), "{topic}");
    }
}
