//! Tests of the parts that need no server.

use std::sync::Arc;

use trivet_base::runtime::Clock;
use trivet_base::types::LinkId;

use super::catalog::{LinkedTable, PostgresTable};
use super::decoder::PgoutputDecoder;
use super::description::Description;
use super::errors::Error;
use super::pgoutput::PgoutputMessage;
use super::session::refusal;
use super::timelines::{Timelines, last_point};
use super::types::Types;
use super::values::{self, Kind};
use super::visibility::{PENDING_MAX, Snapshot, Visibility};
use crate::context::{Context, Failure};
use crate::source::{Cursor, Event, EventKind, Point, Scope};

/// All prefixes of some bytes, and all variants in which one byte has a special value.
fn mutations(bytes: &[u8]) -> impl Iterator<Item = Vec<u8>> {
    let replaced =
        move |at| b"\0\x01\x7f\xff\"\\{},nuKDT".map(|byte| [&bytes[..at], &[byte], &bytes[at + 1..]].concat());
    (0..bytes.len()).flat_map(move |at| replaced(at).into_iter().chain([bytes[..at].to_vec()]))
}

fn json(kind: &Kind, text: &[u8]) -> Result<String, String> {
    let mut out = Vec::new();
    values::write(kind, Some(text), &mut out).map(|()| String::from_utf8(out).unwrap())
}

#[test]
fn texts_become_json_and_damaged_ones_become_other_json() {
    let array = |kind| Kind::Array(Box::new(kind));
    for (kind, text, expected) in [
        (Kind::Number, "-1.50e+300", "-1.50e+300"),
        (Kind::Money(0), "-$1,234.56", "-123456"),
        (Kind::Money(3), "$0.05", "0.005"),
        (Kind::Timestamp, "0044-03-15 12:00:00.5+00 BC", r#""0044-03-15T12:00:00.5Z BC""#),
        (Kind::Json, "{ \"a \\\" \\\\\" :\n[1.0, 2] }", r#"{"a \" \\":[1.0,2]}"#),
        (array(Kind::Bytes), r#"{"\\x00ff",NULL}"#, r#"["AP8=",null]"#),
        (array(Kind::Text), r#"[0:1][1:2]={{"NULL",é},{"","\"}=,"}}"#, r#"[["NULL","é"],["","\"}=,"]]"#),
        (array(array(Kind::Bool)), r#"{"{t,f}","{}"}"#, "[[true,false],[]]"),
    ] {
        assert_eq!(json(&kind, text.as_bytes()).as_deref(), Ok(expected));
        for found in mutations(text.as_bytes()).map(|text| json(&kind, &text).unwrap()) {
            assert!(serde_json::from_str::<serde::de::IgnoredAny>(&found).is_ok(), "{found}");
        }
    }
    assert!(json(&array(Kind::Text), &[b'{'; 100_000]).unwrap().starts_with('"'));
    assert_eq!(json(&Kind::Text, b"a\xe9").unwrap(), "\"a\u{fffd}\"");
}

#[test]
fn keys_return_to_the_texts_of_the_server() {
    for (kind, text) in
        [(Kind::Money(0), "-12.34"), (Kind::Bytes, "\\x00ff"), (Kind::Number, "NaN"), (Kind::Text, "\"")]
    {
        assert_eq!(kind.input(&json(&kind, text.as_bytes()).unwrap()).as_deref(), Some(text));
    }
    assert_eq!([Kind::Text.input("1"), Kind::Bytes.input("\"!\""), Kind::Money(2).input("true")], [None, None, None]);
}

/// The history of a server that was promoted at position 250.
fn promoted() -> Timelines {
    Timelines::parse("7", 2, "1\t0/FA\tno recovery target specified\n\n").unwrap()
}

/// Two transactions. Table 1 is linked until it is renamed, and table 2 is not.
fn log() -> Vec<Vec<u8>> {
    let data = |parts: &[&[u8]]| [&b"w"[..], &[0; 24], &parts.concat()].concat();
    let keepalive = |position: u64| [&b"k"[..], &position.to_be_bytes(), &[0; 9]].concat();
    let begin = |position: u64| data(&[b"B", &position.to_be_bytes(), &[0; 12]]);
    let commit = |position: u64| data(&[b"C", &[0; 9], &position.to_be_bytes(), &[0; 8]]);
    let relation = |name: &[u8], identity: u8| {
        data(&[b"R\0\0\0\x01shop\0", name, b"\0d\0\x02", &[identity], b"id\0", &[0; 8], b"\0v\0", &[0; 8]])
    };
    // A row is the tag of its image, its id, and its value or the tag of a missing one.
    let change = |tag: u8, table: u8, rows: &[&[u8; 3]]| {
        let datum = |byte| if matches!(byte, b'n' | b'u') { vec![byte] } else { vec![b't', 0, 0, 0, 1, byte] };
        let rows = rows.iter().flat_map(|row| [vec![row[0], 0, 2], datum(row[1]), datum(row[2])].concat());
        data(&[&[tag, 0, 0, 0, table], &rows.collect::<Vec<u8>>()])
    };
    vec![
        begin(100),
        relation(b"t", 1),
        change(b'I', 1, &[b"N17"]),
        change(b'I', 2, &[b"N17"]),
        keepalive(110),
        change(b'U', 1, &[b"O17", b"N2u"]),
        change(b'D', 1, &[b"O27"]),
        commit(110),
        keepalive(50),
        begin(300),
        change(b'U', 1, &[b"N1u"]),
        change(b'U', 1, &[b"K1n", b"Nu8"]),
        change(b'U', 1, &[b"Nu8"]),
        data(&[b"T\0\0\0\x02\0\0\0\0\x02\0\0\0\x01"]),
        relation(b"t", 0),
        change(b'U', 1, &[b"N18"]),
        relation(b"renamed", 1),
        change(b'I', 1, &[b"N17"]),
        commit(310),
        keepalive(400),
    ]
}

fn scope() -> Scope {
    let link = toml::from_str("from = { connections = ['db'], tables = 'shop.t' }\nto = { table = 't', key = '{id}' }");
    let link = link.unwrap();
    let clock = Clock::system();
    let error = Default::default();
    Scope::all(&Context { name: "in".into(), id: LinkId(1), link, token: 1, clock, error, notes: Default::default() })
        .remove(0)
}

/// The table of [`log`], with these partitions. Each has its id, and says whether it began empty.
fn description(partitions: &[(u32, bool)]) -> Description {
    let column = |name, number| {
        serde_json::json!({
            "name": name, "number": number, "type_oid": 0, "is_logged": true, "is_stored": false, "is_readable": true,
            "released_version": "70", "is_referring": false, "has_loose_collation": false,
        })
    };
    let part = |&(oid, began_empty): &(u32, bool)| {
        serde_json::json!({
            "oid": oid, "name": "", "has_rows": true, "rows_estimate": 0, "is_logged": true, "identity": "d",
            "identity_columns": [], "has_column_list": false, "began_empty": began_empty,
            "version": oid.to_string(), "released_version": format!("{oid} 70 "),
        })
    };
    let table = serde_json::json!({
        "oid": 1, "name": "shop.t", "kind": "p", "hides_rows": false, "primary": ["id"], "is_deferrable": false,
        "oldest_running": 700,
        "operator_schemas": "", "version": "1", "released_version": "60 5 6 61",
        "columns": [column("id", 1), column("v", 2)],
        "parts": Vec::from_iter([(1, false)].iter().chain(partitions).map(part)),
        "entries": [{ "is_listed": true, "is_filtered": false, "version": "1 7", "released_version": "1 7" }],
    });
    let table: PostgresTable = serde_json::from_value(table).unwrap();
    let types = Types::default();
    Description::new(&LinkedTable::new(&scope(), 0, table, &types).unwrap(), &types)
}

#[test]
fn a_table_continues_the_released_fingerprint_and_those_without_its_newest_empty_partitions() {
    assert_eq!(description(&[]).schema.earlier, ["8BtvDJ2eiZEXCR4D"]);

    let former = description(&[(2, true)]).schema.fingerprint;
    let continues = |partitions| description(partitions).schema.earlier.contains(&former);
    assert!(continues(&[(2, true), (3, true)]) && continues(&[(2, false), (3, true), (4, true)]));
    assert!(!continues(&[(2, true), (3, false), (4, true)]), "a partition was attached with its rows");
    assert!(!continues(&[(3, true)]) && !continues(&[]), "a partition is gone");
}

fn decode(scope: &Scope, log: &[Vec<u8>], from: Point) -> Result<Vec<Event>, Error> {
    let mut decoder = PgoutputDecoder::new(scope.clone(), promoted(), Arc::default(), from);
    let mut events = Vec::new();
    let described = [Some(description(&[]))];
    for data in log {
        match PgoutputMessage::parse(data, &Default::default())? {
            PgoutputMessage::Relation(relation) => _ = decoder.announce(&relation, &Types::default(), &described),
            message => decoder.decode(&message, &mut events)?,
        }
    }
    Ok(events)
}

#[test]
fn a_reading_from_any_point_gives_the_remaining_events() {
    let events = decode(&scope(), &log(), Point(1, 0)).unwrap();
    let shown = events.iter().map(|Event { span, kind }| {
        let kind = match kind {
            EventKind::Changed { old, new, .. } => {
                let old = old.as_ref().map_or(&b""[..], |key| key.as_bytes());
                let kept =
                    new.iter().flat_map(|row| &row.kept).map(|name| format!(" keeps {name}")).collect::<String>();
                let new = new.clone().map(|row| row.value.unwrap()).unwrap_or_default();
                String::from_utf8([old, b">", &new].concat()).unwrap() + &kept
            }
            other => format!("{other:?}"),
        };
        format!("{} {}.{} {kind}", span.stream, span.end.0, span.end.1)
    });
    let expected = [
        r#"7/1/0 100.1 >{"id":"1","v":"7","_from":"db/shop.t"}"#,
        r#"7/1/0 100.3 1>{"id":"2","v":"7","_from":"db/shop.t"}"#,
        "7/1/0 100.4 2>",
        "7/1/0 110.0 Passed",
        "7/1/0 250.0 Passed",
        r#"7/2/FA 300.1 >{"id":"1","v":null,"_from":"db/shop.t"} keeps v"#,
        r#"7/2/FA 300.2 1>{"id":"1","v":"8","_from":"db/shop.t"}"#,
        "7/2/FA 300.3 Altered([0])",
        "7/2/FA 300.4 Altered([0])",
        "7/2/FA 300.5 Altered([0])",
        "7/2/FA 300.6 Altered([0])",
        "7/2/FA 400.0 Passed",
    ];
    assert_eq!(shown.collect::<Vec<_>>(), expected);
    let cursor = |events: &[Event]| Cursor::from_iter(events.iter().map(|event| event.span.clone()));
    let changes = |events: &[Event]| Vec::from_iter(events.iter().filter(|it| it.kind != EventKind::Passed).cloned());
    for (applied, rest) in (0..=events.len()).map(|count| events.split_at(count)) {
        let again = decode(&scope(), &log(), last_point(&cursor(applied))).unwrap();
        assert_eq!(changes(&again), changes(rest));
        assert_eq!(cursor(applied).union(&cursor(&again)), cursor(&events));
    }
}

#[test]
fn a_damaged_log_gives_an_error_or_ordered_events() {
    let scope = scope();
    let whole = log();
    let mut errors = 0;
    for (index, data) in whole.iter().enumerate() {
        let mut log = whole.clone();
        for damaged in mutations(data) {
            log[index] = damaged;
            match decode(&scope, &log, Point(1, 0)) {
                Ok(events) => assert!(events.is_sorted_by_key(|event| event.span.end)),
                Err(_) => errors += 1,
            }
        }
    }
    assert!(errors > 1_000, "{errors}");
}

#[test]
fn a_history_includes_only_its_own_past() {
    let includes = |system, timeline, history, position| {
        promoted().includes(&Timelines::parse(system, timeline, history).unwrap().cursor(position), 400)
    };
    assert!(includes("7", 1, "", 250) && includes("7", 2, "1 0/FA", 400));
    assert!(!includes("7", 1, "", 251), "the former primary has written more");
    assert!(!includes("7", 2, "1 0/FA", 401), "the server was restored");
    assert!(!includes("7", 2, "1 0/F0", 300), "another standby was promoted");
    assert!(!includes("8", 1, "", 100), "another system");
    assert_eq!(&*Timelines::parse("7", 2, "1 A/B").unwrap().until(Point(u64::MAX, 0)).stream, "7/2/A0000000B");
}

#[test]
fn visibility_follows_the_full_ids_across_a_wraparound() {
    let ids = || (3 << 32) - 4..(3u64 << 32) + 4;
    for (xid, xmax, running) in ids().flat_map(|a| ids().flat_map(move |b| ids().map(move |c| (a, b, c)))) {
        let visibility = Visibility::default();
        visibility.decoded(100, xid as u32);
        visibility.observe(&Snapshot { xmax, running: vec![running], durable_end: None });
        assert!(visibility.is_visible(&(0..1), Point(100, 0)));
        assert_eq!(visibility.is_visible(&(0..1), Point(100, 1)), xid < xmax && xid != running);
    }
}

#[test]
fn too_many_transactions_are_reported_once() {
    let visibility = Visibility::default();
    (0..PENDING_MAX as u32).for_each(|xid| visibility.decoded(1, xid));
    assert!(!visibility.take_overflow());
    visibility.decoded(2, 0);
    assert_eq!([visibility.take_overflow(), visibility.take_overflow()], [true, false]);
}

#[test]
fn errors_repeat_no_value_or_address() {
    for code in ["22P02", "22P05", "23505", "28000", "28P01", "P0001", "", "aé"] {
        let failure = Failure::from(refusal(format!("SERROR\0C{code}\0Mhidden\0Dhidden\0\0").as_bytes()));
        assert!(!format!("{failure:?}").contains("hidden"), "{code}");
    }
}
