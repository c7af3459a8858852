//! Tests of definitions, offers and reports.

use std::time::Duration;

use serde_json::{Value, json};

use super::*;
use crate::types::{TableId, Timestamp};

fn link() -> Link {
    let to = LinkTarget { connection: "search".into(), ..LinkTarget::default() };
    Link { from: LinkSource { table: "orders".into(), ..LinkSource::default() }, to, ..Link::default() }
}

#[test]
fn a_path_stays_below_the_directory_of_the_connection() {
    let check = |path: &str| Link { to: LinkTarget { path: Some(path.into()), ..link().to }, ..link() }.check("out");
    assert_eq!(check("shop/orders.v2"), Ok(()));
    for path in ["", "/etc", "..", "a/../b", "a//b", "a/", ".", "a\\b", "%2e%2e", "a\n", &"a/".repeat(200)] {
        assert!(check(path).unwrap_err().message.contains("`to.path`"), "{path:?}");
    }
    assert!(link().check("..").is_err(), "the name is the default path");
}

#[test]
fn an_error_does_not_repeat_a_url_in_place_of_a_connection() {
    let mut link = link();
    link.to.connection = "https://shop:hunter2@example.org".into();
    assert!(!link.check("out").unwrap_err().message.contains("hunter2"));
}

#[test]
fn durations_have_bounds_and_the_default_lag_allows_for_the_interval() {
    let mut link = link();
    assert_eq!(link.max_lag(), Duration::from_secs(300));
    link.to.interval = Some("1h".into());
    assert_eq!((link.check("out"), link.max_lag()), (Ok(()), Duration::from_secs(7_200)));
    for interval in ["0s", "2h", "5", ""] {
        link.to.interval = Some(interval.into());
        assert!(link.check("out").unwrap_err().message.contains("`to.interval`"), "{interval}");
    }
}

#[test]
fn a_runner_permits_only_the_listed_tables_on_its_own_connections() {
    let offer = |name: &str, table: &str| {
        let connection = ConnectionOffer { kind: ConnectionKind::Webhook, tables: vec![table.into()] };
        RunnerOffer { connections: [(name.into(), connection)].into(), ..RunnerOffer::default() }
    };
    assert_eq!(offer("search", "orders").permits(&link()), Ok(()));
    assert!(offer("search", "orders2").permits(&link()).is_err());
    assert!(offer("other", "orders").permits(&link()).is_err());
    let with_path = Link { to: LinkTarget { path: Some("admin".into()), ..link().to }, ..link() };
    assert!(offer("search", "orders").permits(&with_path).is_err());
}

#[test]
fn a_key_names_its_link() {
    assert_eq!(LinkId(171).status_key(), "{00000000000000ab}/status");
    assert_eq!(LinkId::of_key(&LinkId(u64::MAX).key("bad/1")), Some(LinkId(u64::MAX)));
    assert_eq!(LinkId::of_key(b"{runners}/ab"), None);
    assert_eq!(LinkId::of_key(b"lease.00000000000000ab"), None);
}

#[test]
fn an_old_status_adds_to_the_lag_and_means_that_no_runner_works() {
    let id = LinkId(1);
    let table = TableId(1);
    let requests = LinkRequests::default();
    let keep_from = Timestamp::ZERO;
    let first_copies = Default::default();
    let row = LinkRow {
        id,
        link: link(),
        kind: None,
        table,
        created_ms: 0,
        paused: false,
        requests,
        keep_from,
        first_copies,
    };
    let status = LinkStatus { state: LinkState::Following, lag_ms: 500, ..LinkStatus::default() };
    let mut report = LinkReport { name: "out".into(), row, status, status_age_ms: 1_500 };
    assert_eq!((report.state(), report.lag()), (LinkState::Following, Duration::from_secs(2)));
    report.status_age_ms = 11_000;
    assert_eq!(report.state(), LinkState::NotRunning);
    report.row.paused = true;
    assert_eq!(report.state(), LinkState::Paused);
}

/// The smallest link of each sort: from a database, from a topic, to a database, to a topic, and to anything else.
fn smallest() -> [Value; 5] {
    [
        json!({"from": {"connections": ["c"], "tables": "s.t"}, "to": {"table": "t", "key": "{id}"}}),
        json!({"from": {"connections": ["c"], "topic": "t"}, "to": {"table": "t"}}),
        json!({"from": {"table": "t"}, "to": {"connection": "c", "table": "s.t", "key": "{id}"}}),
        json!({"from": {"table": "t"}, "to": {"connection": "c", "topic": "t"}}),
        json!({"from": {"table": "t"}, "to": {"connection": "c"}}),
    ]
}

fn with(sort: usize, field: &str, value: impl Into<Value>) -> Link {
    let mut link = smallest()[sort].take();
    let (end, field) = field.split_once('.').unwrap();
    link[end][field] = value.into();
    serde_json::from_value(link).unwrap()
}

fn offer_of(kinds: &[ConnectionKind]) -> RunnerOffer {
    let offers = kinds.iter().map(|&kind| ConnectionOffer { kind, tables: vec!["t".into()] });
    RunnerOffer { connections: ["c".into(), "d".into()].into_iter().zip(offers).collect(), ..RunnerOffer::default() }
}

#[test]
fn each_field_fits_only_its_direction_and_its_kinds_of_connections() {
    use ConnectionKind::*;
    for (field, value, expected) in [
        ("to.exclude", json!([]), "0Mysql 0Postgres 1Kafka 2Mysql 2Postgres 3Kafka 4Webhook 4Files 4S3"),
        ("to.exclude", json!(["card"]), "0Mysql 0Postgres 1Kafka 2Mysql 2Postgres"),
        ("to.key", json!("{a}/{b}"), "0Mysql 0Postgres 1Kafka 2Mysql 2Postgres"),
        ("to.key", json!("{_from}/{b}"), "0Mysql 0Postgres 2Mysql 2Postgres"),
        ("to.key", Value::Null, "1Kafka 3Kafka 4Webhook 4Files 4S3"),
        ("to.connection", json!("c"), "2Mysql 2Postgres 3Kafka 4Webhook 4Files 4S3"),
        ("to.topic", json!("t"), "3Kafka 4Kafka"),
        ("to.path", json!("x"), "4Files 4S3"),
        ("to.interval", json!("1s"), "4Files 4S3"),
        ("from.connections", json!(["c", "d"]), "0Mysql 0Postgres 1Kafka"),
        ("from.tables", json!("a.b"), "0Mysql 0Postgres"),
        ("from.sweep_every", json!("30d"), "0Mysql 0Postgres"),
        ("from.cascades", json!("sweep"), "0Mysql"),
        ("from.publication", json!("p"), "0Postgres"),
        ("from.topic", json!("t"), "1Kafka"),
        ("from.types", json!({"price": "decimal(2)"}), "1Kafka"),
        ("from.format", json!("debezium"), "1Kafka"),
    ] {
        let mut accepted = Vec::new();
        for sort in 0..smallest().len() {
            let link = with(sort, field, value.clone());
            assert_eq!(serde_json::from_value::<Link>(json!(link)).unwrap(), link);
            for kind in [Webhook, Files, S3, Mysql, Postgres, Kafka] {
                if link.check("l").and_then(|()| offer_of(&[kind, kind]).permits(&link)).is_ok() {
                    accepted.push(format!("{sort}{kind:?}"));
                }
            }
        }
        assert_eq!(accepted.join(" "), expected, "{field} = {value}");
    }
    let two = with(0, "from.connections", json!(["c", "d"]));
    assert!(offer_of(&[Mysql]).permits(&two).unwrap_err().message.contains("no connection 'd'"));
    assert!(offer_of(&[Mysql, Postgres]).permits(&two).unwrap_err().message.contains("one kind"));
}

#[test]
fn wrong_values_are_refused_with_the_next_step() {
    for (link, words) in [
        (with(0, "from.connections", json!(["c", "c"])), "twice"),
        (with(0, "from.connections", (0..17).map(|n| format!("c{n}")).collect::<Value>()), "at most 16"),
        (with(0, "from.connections", json!([])), "or `from.connections`"),
        (with(0, "from.table", "s.t"), "in `from.tables`"),
        (with(0, "from.sweep_every", "999ms"), "between 1s and 30d"),
        (with(0, "from.publication", ""), "one publication"),
        (with(0, "to.key", "id"), "has no field"),
        (with(0, "to.key", "{a}{b}"), "between the fields"),
        (with(0, "to.exclude", json!(["ID"])), "from `to.exclude`"),
        (with(1, "from.topic", "^orders.*"), "one topic"),
        (with(2, "to.table", "s.t_{0..3}"), "SCHEMA.NAME"),
    ] {
        let error = link.check("l").expect_err(words);
        assert!(error.message.contains(words), "{error}");
    }
}

#[test]
fn a_pattern_expands_to_all_combinations_of_its_groups() {
    for (pattern, expected) in [
        ("shop.größe `x`", "shop.größe `x`"),
        ("s.t{9..11}", "s.t9 s.t10 s.t11"),
        ("s.t{09..10}", "s.t09 s.t10"),
        ("s{0..1}.t{,_old}x", "s0.tx s0.t_oldx s1.tx s1.t_oldx"),
        ("{a.x, b.y}", "a.x b.y"),
    ] {
        let tables = with(0, "from.tables", pattern).source_tables().unwrap();
        assert_eq!(tables.iter().map(ToString::to_string).collect::<Vec<_>>().join(" "), expected);
    }
    for wrong in "|t|.t|a.b.c|s.\n|s.{|s.t}|s.t{}|s.{a}|s.{3..1}|s.{+1..2}|s.{a,{b,c}}|s.{1,11}{1,11}".split('|') {
        assert!(with(0, "from.tables", wrong).check("l").unwrap_err().message.contains("`from.tables`"), "{wrong}");
    }
    assert_eq!(SourceTable::expand_all(["s{0..63}.t{0..63}"].into_iter(), 2).unwrap().len(), 4_096);
    for large in ["s{0..63}.t{0..64}", "s.t{0..18446744073709551615}", &"{a,b}".repeat(100)] {
        assert!(SourceTable::expand_all([large].into_iter(), 2).unwrap_err().message.contains("8192"), "{large}");
    }
}

#[test]
fn a_verification_counts_all_differences_and_keeps_few_short_examples() {
    let mut found = Verification::default();
    found.note(Difference::Missing, b"\xc3\xa4\xff");
    found.note(Difference::Extra, &[b'k'; 5_000]);
    (0..20).for_each(|_| found.note(Difference::Different, b"k"));
    assert_eq!((found.missing, found.extra, found.differences(), found.examples.len()), (1, 1, 22, 10));
    assert_eq!(found.examples[..2], [r"missing: ä\xff".to_owned(), format!("extra: {}…", "k".repeat(100))]);
}

#[test]
fn each_error_of_a_status_has_a_cause_whichever_release_has_written_it() {
    let cause = |json: &str| serde_json::from_str::<LinkStatus>(json).expect("a status").cause();
    assert_eq!(cause(r#"{"error": "why", "cause": "position_lost"}"#), Some(LinkCause::PositionLost));
    assert_eq!(cause(r#"{"error": "why", "cause": "of_a_later_release"}"#), Some(LinkCause::Other));
    assert_eq!(cause(r#"{"error": "why"}"#), Some(LinkCause::Other));
    assert_eq!(cause("{}"), None);
}
