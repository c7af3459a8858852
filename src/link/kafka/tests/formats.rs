//! Tests of the formats.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::json;
use serde_json::value::RawValue;

use super::{EventKind, Failure, RecordDecoder, context, decoder, shown};
use crate::kafka::format::document_without_excluded;
use crate::kafka::message::TopicMessage;

const DEBEZIUM: &str = "from.format = 'debezium'\nfrom.types.id = 'plain'\n";

/// `-` stands for a missing key or value.
fn decode(decoder: &mut RecordDecoder, key: &str, value: &str) -> String {
    let [key, value] = [key, value].map(|text| (text != "-").then_some(text.as_bytes()));
    let decoded = decoder.decode(&TopicMessage { key, value, ..TopicMessage::default() });
    decoded.map_or_else(
        |failure| format!("{}: {}", if failure.stops { "stop" } else { "restart" }, failure.text),
        |kind| shown(&kind),
    )
}

/// Each line has a key, a value and the result, which may end with `…`. Returns the warnings.
#[track_caller]
fn check(link: &str, lines: &str) -> String {
    let context = context("t", link);
    let mut decoder = RecordDecoder::new(&context).unwrap();
    for line in lines.lines() {
        let cells: Vec<&str> = line.split('|').map(str::trim).collect();
        let found = decode(&mut decoder, cells[0], cells[1]);
        assert!(cells[2].strip_suffix('…').map_or(found == cells[2], |it| found.starts_with(it)), "{line}\n{found}");
    }
    context.notes.all().join("\n")
}

/// An insertion with its schema, which has one field of this type.
fn wrapped(name: &str, scale: i32, value: &str) -> String {
    let field = json!({"field": "v", "name": name, "parameters": {"scale": scale.to_string()}});
    let schema = json!({"type": "struct", "fields": [{"field": "after", "type": "struct", "fields": [field]}]});
    format!(r#"{{"schema":{schema},"payload":{{"op":"c","after":{{"v":{value}}}}}}}"#)
}

#[test]
fn a_json_object_is_the_document_and_null_deletes() {
    check(
        "to.exclude = ['card']",
        r#"k | {"n": 1.10, "m": 1e999} | k={"n": 1.10, "m": 1e999}
        k | {"Card":1,"n":123456789012345678901234567890,"c\u0061rd":2} | k={"n":123456789012345678901234567890}
        {"id":1} | {} | {"id":1}={}
        k | {"schema":"v1","payload":1} | k={"schema":"v1","payload":1}
        {"schema":{"type":"string"},"payload":"k"} | {"schema":{"type":"struct"},"payload":{"card":1}} | k={}
        k | - | -k
        k | null | -k
        k | {"schema":null,"payload":null} | -k
        k | | k! the value is not a JSON object…
        k | [1] | k! the value is not…
        k | {} {} | k! the value is not…
        - | {} | partition 0 offset 0! the record has no key…
        | - | partition 0 offset 0! the record has no key…"#,
    );
}

#[test]
fn a_whole_event_is_noticed_and_has_no_excluded_field() {
    let debezium = r#"k | {"op":"u","before":{"card":1},"after":{"Card":2,"n":1.10}} | k={"op":"u","before":{},"after":{"n":1.10}}
        k | {"op":"c","after":"{\"card\":1,\"n\":2}"} | k={"op":"c","after":"{\"n\":2}"}
        k | {"op":"c","after":{},"source":{"query":"card=1"}} | k={"op":"c","after":{},"source":{}}
        k | {"op":"c", "after":{}, "source":{"query":null}} | k={"op":"c", "after":{}, "source":{"query":null}}"#;
    assert!(check("to.exclude = ['card']", debezium).contains("events of Debezium"));
    assert_eq!(check("to.exclude = ['card']\nfrom.format = 'json'", debezium), "");

    let head = r#""database":"d","table":"t","type":"UPDATE","ts":1"#;
    let canal = format!(
        r#"k | {{{head},"sql":"card=1","data":[{{"card":1}},{{"n":2}}],"old":[{{"card":3}}]}} | k={{{head},"data":[{{}},{{"n":2}}],"old":[{{}}]}}"#
    );
    assert!(check("to.exclude = ['card']", &canal).contains("events of Canal"));
    assert_eq!(
        check("to.exclude = ['card']", r#"k | {"op":"x","after":{"card":1}} | k={"op":"x","after":{"card":1}}"#),
        ""
    );
}

#[test]
fn a_stored_document_loses_the_same_fields_as_a_record() {
    let link = context("t", "to.exclude = ['card']").link;
    for (stored, expected) in [
        (r#"{"card":1,"n":{"card":1.10}}"#, Some(r#"{"n":{"card":1.10}}"#)),
        (r#"{"op":"c","after":{"card":1}}"#, Some(r#"{"op":"c","after":{}}"#)),
        (r#"{"n": 1}"#, None),
        ("card", None),
    ] {
        assert_eq!(document_without_excluded(stored, &link).as_deref(), expected);
    }
}

#[test]
fn a_row_that_a_link_has_written_keeps_its_bytes() {
    let value = r#" {"schema":null, "payload":"__debezium_unavailable_value"}"#;
    let stamp = Some(Default::default());
    let message = TopicMessage { key: Some(b"k"), value: Some(value.as_bytes()), stamp, ..TopicMessage::default() };
    assert_eq!(shown(&decoder("").unwrap().decode(&message).unwrap()), format!("k={value}"));
}

#[test]
fn tombstones_follow_the_template_unless_the_keys_of_the_topic_mean_something_else() {
    check(
        "to.key = 'o/{id}'",
        r#"7 | {"id":7} | o/7={"id":7}
        - | {"id":"x"} | o/x={"id":"x"}
        7 | - | -o/7
        "7" | - | -o/7
        7 | {"id":null} | o/7! the field 'id'…
        - | {} | partition 0 offset 0! the record lacks the field 'id'…
        42 | {"id":7} | o/7={"id":7}
        42 | - | partition 0 offset 0! the keys of this topic differ…
        42 | broken | partition 0 offset 0! the value is not…
        {"id":7} | - | -o/7"#,
    );
    check(
        "to.key = '{user}/{id}'",
        r#"4/7 | {"id":7,"user":4} | 4/7={"id":7,"user":4}
        4/7 | - | -4/7
        {"id":7,"user":4} | - | -4/7
        {"id":7} | - | partition 0 offset 0! the record lacks the field 'user'…"#,
    );
}

#[test]
fn each_operation_of_debezium_has_its_effect() {
    check(
        DEBEZIUM,
        r#"{"id":1} | {"op":"c","before":null,"after":{"id":1}} | 1={"id":1}
        {"a":"x/%","b":2} | {"op":"r","after":{}} | x%2F%25/2={}
        {"id":1} | {"op":"u","before":null,"after":{"n":2}} | 1={"n":2}
        {"id":1} | {"op":"d","before":{"id":1},"after":null} | -1
        {"id":1} | - | -1
        - | - | passed
        - | {"op":"m"} | passed
        {"id":1} | {"id":1} | 1! the value has no known `op`…
        - | {"data":[],"database":"d","table":"t","ts":1,"type":"INSERT"} | partition 0 offset 0! links cannot apply…
        {"id":1} | {"op":"u","after":null} | 1! the field `after`…
        - | {"op":"t"} | stop: the source table was truncated…"#,
    );
    check(
        &format!("{DEBEZIUM}to.key = '{{u}}/{{id}}'"),
        r#"{"id":1} | {"op":"u","before":{"u":4},"after":{"u":5}} | -4/1 5/1={"u":5}
        {"id":1} | {"op":"u","before":{"u":null},"after":{"u":5}} | 5/1={"u":5}
        {"id":1} | {"op":"u","before":null,"after":{"u":5}} | 5/1! the old key is unknown…
        - | {"op":"d","before":{"id":1,"u":5}} | -5/1
        {"id":1} | {"op":"d","before":{"id":1,"u":null}} | partition 0 offset 0! the old key is unknown…
        {"id":1} | - | passed
        {"id":1} | - | -{"id": "1"}?
        {"id":1} | {"op":"d","before":{"u":5}} | -5/1
        {"id":1} | {"op":"c","after":{"u":6}} | 6/1={"u":6}
        {"id":1} | - | -{"id": "1"}?"#,
    );
    check(
        &format!("{DEBEZIUM}to.key = '{{id}}'"),
        r#"42 | {"op":"d","before":{"id":7}} | -7
        42 | - | passed"#,
    );
    check(
        "from.format = 'debezium'",
        r#"k | {"op":"c","after":{}} | stop: the record at partition 0 offset 0 has no…"#,
    );
    let refused = decoder("from.types = { a = 'money', b = 'date', c = 'time(4)' }");
    assert!(matches!(refused, Err(Failure { stops: true, text, .. }) if text.contains("'a', 'c'")));
}

#[test]
fn a_lone_tombstone_names_the_stored_fields_of_its_key_or_warns() {
    let link = format!("{DEBEZIUM}to.key = '{{u}}/{{id}}'\nto.exclude = ['card']");
    let named = r#"1 | {"op":"c","after":{"id":1,"u":5}} | 5/1=…
        2 | - | -{"id": "2"}?
        {"id":3,"card":4,"__dbz__physicalTableIdentifier":"a"} | - | -{"id": "3"}?"#;
    assert_eq!(check(&link, named), "");
    check(&format!("{DEBEZIUM}to.key = '{{u}}{{id}}'"), "51 | - | -51");

    for unnamed in ["1 | - | passed", r#"{"card":4} | - | passed"#] {
        assert!(check(&link, unnamed).contains("its row may remain"), "{unnamed}");
    }
}

#[test]
fn a_schema_and_a_declared_type_give_the_same_value() {
    let mut by_schema = decoder("from.format = 'debezium'").unwrap();
    let lines = r#"data.VariableScaleDecimal decimal {"scale":3,"value":"/w=="} -0.001
        data.VariableScaleDecimal decimal {"scale":-2,"value":"AIA="} 12800
        data.VariableScaleDecimal decimal "1.10" 1.10
        data.VariableScaleDecimal decimal "NAN" "NaN"
        data.VariableScaleDecimal decimal "1,2" !
        data.VariableScaleDecimal decimal {"scale":2000000000,"value":"AQ=="} !
        time.Date date -719162 "0001-01-01"
        time.Date date 19782 "2024-02-29"
        time.Date date null null
        time.Date date 2147483647 !
        time.Time time(3) 86400000 "24:00:00"
        time.MicroTime time(6) -3020398500000 "-838:59:58.5"
        time.NanoTime time(9) 1 "00:00:00.000000001"
        time.NanoTime time(9) -9223372036854775808 !
        time.Timestamp timestamp(3) -1 "1969-12-31T23:59:59.999"
        time.Timestamp timestamp(3) 9223372036854775807 !
        time.MicroTimestamp timestamp(6) 253402300799999999 "9999-12-31T23:59:59.999999"
        time.MicroTimestamp timestamp(6) -9223372036832400000 "-infinity"
        time.NanoTimestamp timestamp(9) 10000000000 "1970-01-01T00:00:10"
        time.ZonedTimestamp instant "2024-01-01T03:04:05.500+08:00" "2023-12-31T19:04:05.5Z"
        time.ZonedTimestamp instant "infinity" "infinity"
        data.Json json "{\"a\":0.10}" {"a":0.10}
        data.Json json "1,\"admin\":true" !
        data.Bits bits "AQI=" 513
        data.Uuid plain "AQI=" "AQI=""#;
    for line in lines.lines() {
        let [name, declared, value, expected] = line.split_whitespace().collect::<Vec<_>>()[..] else {
            panic!("{line}")
        };
        let found = decode(&mut by_schema, "k", &wrapped(&format!("io.debezium.{name}"), 0, value));
        assert_eq!(found, format!(r#"k={{"v":{}}}"#, if expected == "!" { value } else { expected }), "{line}");
        let link = format!("{DEBEZIUM}from.types.v = '{declared}'");
        let warnings = check(&link, &format!(r#"k | {{"op":"c","after":{{"v":{value}}}}} | {found}"#));
        assert_eq!(warnings.contains(r#""v" at partition 0 offset 0 does not fit"#), expected == "!", "{line}");
    }
    check(
        "from.format = 'debezium'\nfrom.types = { id = 'decimal(1)', v = 'date[]' }",
        r#"{"id":"Dw=="} | {"op":"c","after":{"id":1.5,"v":[0,null]}} | 1.5={"id":1.5,"v":["1970-01-01",null]}"#,
    );
}

#[test]
fn decimals_keep_their_sign_and_all_digits() {
    let mut decoder = decoder(DEBEZIUM).unwrap();
    let mut read = |bytes: &[u8], scale| {
        let value = format!("{:?}", STANDARD.encode(bytes));
        decode(&mut decoder, "k", &wrapped("org.apache.kafka.connect.data.Decimal", scale, &value))
    };
    let powers = (0..127).map(|n| 1_i128 << n).chain((0..39).map(|n| 10_i128.pow(n)));
    for number in powers.flat_map(|power| [power, power - 1, -power, -power - 1]).chain([i128::MIN]) {
        let sign = if number < 0 { "-" } else { "" };
        let size = number.unsigned_abs();
        let spare = (number.leading_zeros().max(number.leading_ones()) as usize - 1) / 8;
        let bytes = &number.to_be_bytes()[spare..];
        assert_eq!(read(bytes, 0), format!(r#"k={{"v":{number}}}"#));
        assert_eq!(read(bytes, 4), format!(r#"k={{"v":{sign}{}.{:04}}}"#, size / 10_000, size % 10_000));
    }
    let large = [&[1][..], &[0; 20]].concat();
    assert_eq!(read(&large, 2), r#"k={"v":14615016373309029182036848327162830196559325429.76}"#);
    assert_eq!([read(&[], 2), read(&[1], 1 << 20)], [r#"k={"v":""}"#, r#"k={"v":"AQ=="}"#]);
}

#[test]
fn each_form_of_the_placeholder_keeps_the_stored_field() {
    let word = "__debezium_unavailable_value";
    for (declared, value) in [
        ("json", json!(word)),
        ("plain", json!(STANDARD.encode(word))),
        ("plain", json!([word])),
        ("json", json!(json!({word: word}).to_string())),
        ("date[]", json!(word.as_bytes())),
        ("plain", word.bytes().map(f64::from).collect()),
        ("decimal(0)[]", word.bytes().map(|letter| STANDARD.encode([letter])).collect()),
    ] {
        let line = format!(r#"k | {{"op":"u","after":{{"v":{value},"x":"{word}"}}}} | k={{"v":null}} keeps v"#);
        check(&format!("{DEBEZIUM}from.types.v = '{declared}'\nto.exclude = ['x']"), &line);
    }
}

#[test]
fn a_damaged_record_never_gives_an_invalid_document() {
    let mut decoder = decoder(DEBEZIUM).unwrap();
    let whole = wrapped("io.debezium.data.VariableScaleDecimal", 0, r#"{"scale":12,"value":"/wAB"}"#).into_bytes();
    let damage = |at: usize| b"\0\xff\"9-{[,\\".map(|byte| [&whole[..at], &[byte], &whole[at + 1..]].concat());
    let deep = wrapped("", 0, &("[".repeat(100_000) + &"]".repeat(100_000))).into_bytes();
    let mut documents = 0;
    for value in (0..whole.len()).flat_map(damage).chain([deep]) {
        let decoded = decoder.decode(&TopicMessage { key: Some(b"k"), value: Some(&value), ..TopicMessage::default() });
        let Ok(EventKind::Changed { new: Some(row), .. }) = decoded else { panic!("{decoded:?}") };
        if let Ok(document) = row.value {
            serde_json::from_slice::<&RawValue>(&document).unwrap();
            documents += 1;
        }
    }
    assert!(documents > 100, "{documents}");
}
