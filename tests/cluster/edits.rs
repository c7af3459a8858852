//! Patches, bounded counters, times to live, conditional reads, and rollbacks of many keys.

use std::time::Duration;

use bytes::Bytes;
use futures::future::try_join_all;
use serde_json::json;
use trivet_base::types::{FieldChange, FieldEdit, ReadLevel, Reason, ScanBounds, Test, Timestamp};
use trivet_client::{Client, Counter, Options, Refreshed, Table};
use trivet_wire::proto::v1::GetRequest;

use crate::harness::{Cluster, Finished, client_options, get};
use crate::load::connect;

const HOUR_MS: u64 = 3_600_000;

/// Runs a command whose arguments contain no blanks.
fn run(cluster: &Cluster, line: &str) -> Finished {
    cluster.trivet(&line.split(' ').collect::<Vec<_>>())
}

#[track_caller]
fn ends(cluster: &Cluster, line: &str, code: i32, text: &str) {
    let finished = run(cluster, line);
    assert!(finished.code == code && finished.said().contains(text), "{line}: {finished:?}");
}

/// The time between the version of a key and its expiry.
async fn ttl_ms(table: &Table, key: &'static str) -> Option<u64> {
    let found = table.get(key).await.expect("read").body.expect(key);
    found.expires_ms.map(|end| end - found.timestamp.millis())
}

async fn content(table: &Table) -> Vec<(Bytes, Option<Bytes>, Option<u64>)> {
    let rows = table.scan(ScanBounds::All).collect().await.expect("scanned");
    rows.into_iter().map(|row| (row.key, row.value, row.expires_ms)).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn patches_bounded_counters_and_conditional_reads_work_and_bad_input_changes_nothing() {
    let cluster = Cluster::with_table(1).await;
    let table = connect(&cluster).await.table("t");
    table.put_ttl("doc", r#"{"price": 19.90, "old":1,"n":1e2}"#, Duration::from_millis(HOUR_MS)).await.unwrap();
    table.put("list", "[1]").await.unwrap();
    let expires_ms = table.get("doc").await.unwrap().body.unwrap().expires_ms;
    ends(
        &cluster,
        r#"patch t doc --add price=0.10 --remove old --set a.b="x" --if n==100 --if-absent a"#,
        0,
        "patched",
    );
    let patched = table.get("doc").await.unwrap().body.unwrap();
    assert_eq!(patched.value, r#"{"price": 20.00,"n":1e2,"a":{"b":"x"}}"#);
    assert_eq!(patched.expires_ms, expires_ms);

    let before = content(&table).await;
    let too_many = format!("patch t doc{}", " --add n=1".repeat(129));
    for (line, code, text) in [
        ("patch t doc --add price=-21 --if price>=21", 3, "expected price >= 21"),
        ("patch t doc --remove n --expect-version 1", 3, "expected version 1"),
        ("patch t none --remove n --if-absent n", 3, "the key does not exist"),
        ("patch t none --set n=1", 3, "the key does not exist"),
        ("patch t doc --remove a[0]", 2, "items.0"),
        ("patch t doc --remove n --if-absent a.-1", 2, "items.0"),
        ("patch t list --set n=1", 1, "not a JSON object"),
        ("patch t doc --set n=1 --add a=1", 1, "not a number"),
        ("patch t doc --set n=open", 2, "a text needs quotes"),
        ("patch t doc --add n=1e999999", 2, "38 digits"),
        ("patch t doc --remove a..b", 1, "empty name"),
        (&too_many, 1, "too many changes, at most 128"),
        ("incr t doc --max 5", 1, "NOT_AN_INTEGER"),
        ("incr t n 6 --max 5", 3, "above 5"),
        ("incr t n --min 2 --max 1", 1, "greater than max"),
        ("expire t none 1h", 3, "does not exist"),
        ("expire t doc 0s", 2, "at least 1ms"),
    ] {
        ends(&cluster, line, code, text);
    }
    assert_eq!(content(&table).await, before);

    let seats = Counter { max: Some(10), ..Counter::default() };
    let taken = try_join_all((0..30).map(|_| table.increment_with("seats", 1, seats))).await.unwrap();
    assert_eq!(taken.iter().filter(|answer| answer.body.applied).count(), 10);
    ends(&cluster, "incr t seats -11 --min 0 --max 10", 3, "outside 0 to 10; the value is 10");
    assert_eq!(run(&cluster, "incr t seats -10 --min 0 --max 10").ok(), "0\n");

    let version = patched.timestamp;
    let request = GetRequest { unless_version: Some(version.0), ..get("t", "doc") };
    let answer = cluster.kv(1).get(request).await.unwrap().into_inner();
    assert!(answer.unchanged && answer.found.is_some_and(|found| found.value.is_empty() && found.version == version.0));
    for pipelined in [true, false] {
        let client = Client::connect(&cluster.endpoints(), Options { pipelined, ..client_options() }).await.unwrap();
        let table = client.table("t");
        assert_eq!(table.get_unless("doc", version).await.unwrap().body, Refreshed::Unchanged);
        assert_eq!(table.get_unless("doc", Timestamp(1)).await.unwrap().body, Refreshed::Changed(patched.clone()));
        assert_eq!(table.get_unless("none", version).await.unwrap().body, Refreshed::Absent);
    }
    ends(&cluster, &format!("get t doc --unless-version {version} -o json"), 3, r#""unchanged":true"#);
    ends(&cluster, "get t doc --unless-version 1", 0, "20.00");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_default_time_to_live_follows_its_table_and_spares_rows_that_had_none() {
    let cluster = Cluster::of(1).await;
    ends(&cluster, "table create t --hash --ttl 1h", 0, "default ttl 1h");
    let table = connect(&cluster).await.table("t");
    for line in ["put t plain 1", "put t own 1 --ttl 2h", "incr t count", "incr t rate --ttl 3h", "put t kept 1"] {
        run(&cluster, line).ok();
    }
    for (key, hours) in [("plain", 1), ("own", 2), ("count", 1), ("rate", 3)] {
        assert_eq!(ttl_ms(&table, key).await, Some(hours * HOUR_MS), "{key}");
    }
    let expiry = table.get("rate").await.unwrap().body.unwrap().expires_ms;
    assert_eq!(run(&cluster, "incr t rate --ttl 9h").ok(), "2\n");
    assert_eq!(table.get("rate").await.unwrap().body.unwrap().expires_ms, expiry);
    ends(&cluster, "expire t own 4h", 0, "expires in 4h");
    assert_eq!(ttl_ms(&table, "own").await, Some(4 * HOUR_MS));

    let lasting = table.expire("kept", None).await.unwrap().body.timestamp;
    table.put("kept", "2").await.unwrap();
    table.rollback("kept", lasting).await.unwrap();
    assert_eq!(ttl_ms(&table, "kept").await, None);

    let path = |name: &str| cluster.root().join(name).display().to_string();
    std::fs::write(path("rows.jsonl"), run(&cluster, "export t").ok()).unwrap();
    std::fs::write(path("new.jsonl"), r#"{"id":"new"}"#).unwrap();
    cluster.trivet(&["backup", &path("backups")]).ok();
    run(&cluster, "table truncate t --yes").ok();
    ends(&cluster, "table rename t u", 0, "default ttl 1h");
    cluster.trivet(&["import", "u", &path("rows.jsonl")]).ok();
    cluster.trivet(&["import", "u", &path("new.jsonl"), "--key", "{id}"]).ok();
    cluster.trivet(&["restore", &path("backups")]).ok();
    let client = connect(&cluster).await;
    for name in ["t", "u"] {
        assert_eq!(run(&cluster, &format!("table describe {name} -o json")).json()["default_ttl_ms"], HOUR_MS);
        assert_eq!(ttl_ms(&client.table(name), "kept").await, None, "{name}");
        assert!(ttl_ms(&client.table(name), "own").await > Some(3 * HOUR_MS), "{name}");
    }
    let table = client.table("u");
    assert_eq!(ttl_ms(&table, "new").await, Some(HOUR_MS));
    run(&cluster, "table alter u --ttl never").ok();
    table.put("later", "1").await.unwrap();
    assert_eq!((ttl_ms(&table, "later").await, ttl_ms(&table, "new").await), (None, Some(HOUR_MS)));

    run(&cluster, "table create docs --hash").ok();
    let view = r#"{"name":"v","kind":"rekeyed","sources":[{"table":"docs","partition_by":"user"}]}"#;
    client.admin().create_view(trivet_wire::admin::NewView::of(view)).await.unwrap();
    ends(&cluster, "table alter v --ttl 1h", 1, "a view has no time to live");
    ends(&cluster, "table create queue.mails --hash --ttl 1h", 1, "holds jobs or leases");
    ends(&cluster, "rollback v --all --to 1 --dry-run", 7, "is a view");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_table_or_a_tag_returns_to_a_moment_without_overwriting_later_writes() {
    let cluster = Cluster::with_table(1).await;
    let client = connect(&cluster).await;
    let table = client.table("t");
    let keys = || (0..60).map(|number| format!("k{number}")).chain((0..3).map(|number| format!("{{a}}{number}")));
    try_join_all(keys().map(|key| table.put(key, "old"))).await.unwrap();
    table.put_ttl("timed", "old", Duration::from_millis(HOUR_MS)).await.unwrap();
    let to = client.snapshot(&["t"]).await.unwrap();
    let then = content(&table.at(ReadLevel::AsOf(to))).await;

    try_join_all(keys().step_by(3).map(|key| table.put(key, "new"))).await.unwrap();
    try_join_all(keys().skip(1).step_by(3).map(|key| table.delete(key))).await.unwrap();
    try_join_all((0..600).map(|number| table.put(format!("{{big}}{number}"), "new"))).await.unwrap();
    table.put("{a}3", "new").await.unwrap();
    table.expire("timed", None).await.unwrap();
    let changed = content(&table).await;
    for (arguments, code, text) in [
        (format!("--tag a --to {to} --dry-run"), 0, "would restore 2 keys and delete 1 key, atomically"),
        (format!("--tag a --to {to} --dry-run"), 0, "restore  {a}1  old  (now absent)"),
        (format!("--tag big --to {to} --dry-run"), 0, "delete 600 keys, each on its own"),
        (format!("--all --to {to} --dry-run"), 0, "would restore 43 keys and delete 601 keys"),
        ("--all --to 2001-01-01T00:00:00Z".to_owned(), 1, "HISTORY_TRIMMED"),
        ("--all --to 2201-01-01T00:00:00Z".to_owned(), 1, "future"),
        (format!("timed --to {to} --dry-run"), 0, ") until 2"),
        (format!("--tag {{a}} --to {to}"), 1, "leave out the braces"),
        ("k0 --to 2026".to_owned(), 2, "2026-01-31T12:00:00Z"),
        (format!("--to {to}"), 2, "required"),
        (format!("k1 --all --to {to}"), 2, "cannot be used with"),
    ] {
        ends(&cluster, &format!("rollback t {arguments}"), code, text);
    }
    assert_eq!(content(&table).await, changed);

    // The first difference makes the rollback read its pages. So the write comes after the comparison of its key.
    let mut rollback = table.plan_rollback(ScanBounds::Tag("a".into()), to).await.unwrap();
    assert_eq!(rollback.next_difference().await.unwrap().unwrap().key, "{a}0");
    table.put("{a}3", "newer").await.unwrap();
    let report = rollback.apply().await.unwrap();
    assert_eq!((report.atomic, report.restored, report.conflict_keys), (true, 0, vec![Bytes::from("{a}3")]));
    assert_eq!(table.get("{a}1").await.unwrap().body, None);

    let report = run(&cluster, &format!("rollback t --tag a --to {to} -o json")).json();
    assert_eq!(report, json!({"restored": 2, "deleted": 1, "conflicts": 0, "atomic": true}));
    let tag = table.scan(ScanBounds::Tag("a".into())).collect().await.unwrap();
    assert_eq!(tag[0].timestamp, tag[1].timestamp);

    let mut rollback = table.plan_rollback(ScanBounds::Tag("big".into()), to).await.unwrap();
    rollback.next_difference().await.unwrap();
    table.put("{big}1", "newer").await.unwrap();
    let report = rollback.apply().await.unwrap();
    assert_eq!((report.atomic, report.deleted, report.conflicts), (false, 598, 1));
    assert_eq!(table.get("{big}1").await.unwrap().body.unwrap().value, "newer");

    ends(
        &cluster,
        &format!("rollback t --all --to {to} --yes"),
        0,
        "restored 41 keys and deleted 2 keys, each on its own",
    );
    assert_eq!(content(&table).await, then);
    ends(&cluster, &format!("rollback t --all --to {to}"), 0, "no key differs");
    ends(&cluster, "scan t --tag {a}", 0, "braces are not part of a tag");

    let to = table.put_ttl("{e}", "old", Duration::from_millis(1)).await.unwrap().body.timestamp;
    while table.put("{e}", "live").await.unwrap().body.timestamp.millis() <= to.millis() {}
    let preview = run(&cluster, &format!("rollback t {{e}} --to {to} --dry-run -o json")).json();
    assert_eq!((&preview["would_become"]["found"], &preview["expired"]), (&json!(false), &json!(true)));
    for (arguments, text) in [
        ("{e} --dry-run", "would become: absent, because the value of that moment has expired"),
        ("--tag e --dry-run", "delete   {e}  (now live; the value of that moment has expired)"),
        ("{e}", "the key is absent now"),
    ] {
        ends(&cluster, &format!("rollback t {arguments} --to {to}"), 0, text);
    }
    assert_eq!(table.get("{e}").await.unwrap().body, None);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_patch_that_makes_a_value_too_large_changes_nothing() {
    let cluster = Cluster::with_table(1).await;
    let table = connect(&cluster).await.table("t");
    table.put("doc", r#"{"price": 20.00,"n":1e2}"#).await.unwrap();
    let before = content(&table).await;

    let huge = FieldEdit::Set(format!("\"{}\"", "x".repeat((1 << 20) - 10)).into());
    let refusal = table.patch("doc", vec![FieldChange { path: "x".into(), edit: huge }], Vec::new()).await.unwrap_err();
    assert_eq!(refusal.reason.as_str(), "VALUE_TOO_LARGE");
    assert_eq!(content(&table).await, before);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_closure_writes_only_if_its_required_tests_pass() {
    let cluster = Cluster::with_table(1).await;
    let client = connect(&cluster).await.within(Duration::MAX);
    let count_if = |test: Test| {
        client.transact(move |tx| {
            tx.require("t", "open", test.clone());
            let counter = Counter { ttl: Some(Duration::from_millis(HOUR_MS)), ..Counter::default() };
            tx.increment_with("t", "visits", 1, counter);
            async move { tx.get("t", "other").await }
        })
    };

    assert_eq!(count_if(Test::Present).await.unwrap_err().reason, Reason::PreconditionFailed);
    count_if(Test::Absent).await.unwrap();

    let table = client.table("t");
    assert_eq!(ttl_ms(&table, "visits").await, Some(HOUR_MS));
    assert_eq!(table.update_ttl("visits", None, |old| Ok(old.unwrap())).await.unwrap().value, "1");
    assert_eq!(ttl_ms(&table, "visits").await, None);
    assert_eq!(client.queues().await, Ok(Vec::new()));
}
