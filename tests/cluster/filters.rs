//! Scans and lookups with filters, and how readers and caches see views with joins, fetches and groups.

use std::time::Duration;

use bytes::Bytes;
use futures::future::try_join_all;
use serde_json::{Value, json};
use trivet_base::types::{
    Action, FieldTest, Lookup, Operation, ReadLevel, Reason, Row, ScanBounds, ScanRequest, Write,
};
use trivet_client::{Client, Options, Refreshed};
use trivet_wire::admin::NewView;

use crate::harness::{Cluster, client_options, eventually};
use crate::http::client::{JSON, ask, encoded};
use crate::load::connect;

/// The tests of a filter, and their meaning.
type FilterModel = (&'static [&'static str], fn(&Value) -> bool);

const FILTERS: [FilterModel; 7] = [
    (&["total > 100"], |row| total(row) > Some(100.0)),
    (&["total = 37.0"], |row| total(row) == Some(37.0)),
    (&["total >= 20", "to.city != Bonn"], |row| {
        total(row) >= Some(20.0) && row["to"]["city"].as_str().is_some_and(|city| city != "Bonn")
    }),
    (&["to.city < C"], |row| row["to"]["city"].as_str().is_some_and(|city| city < "C")),
    (&["to absent"], |row| row.is_object() && row.get("to").is_none()),
    (&["to.city in Bonn,Köln"], |row| row["to"]["city"] == "Bonn" || row["to"]["city"] == "Köln"),
    (&["total < 0"], |_| false),
];

const PAGES: &str = "name = 'pages'\nkind = 'rekeyed'\nshards = 2\n[[sources]]\ntable = 'orders'\npartition_by = 'user'\n\
    order_by = ['id']\njoin.lines = { table = 'lines', on = { order = 'id' }, many = true }\n\
    fetch.customer = { table = 'users', key = '{user}', include = ['name'] }";
const DAYS: &str = "name = 'days'\nkind = 'aggregate'\nshards = 1\n[[sources]]\ntable = 'orders'\npartition_by = []\n\
    group_by = ['day']\n[aggregates]\norders = 'count'";

fn tests(texts: &[&str]) -> Vec<FieldTest> {
    texts.iter().map(|text| text.parse().expect("a test")).collect()
}

fn document(row: &Row) -> Value {
    serde_json::from_slice(row.value.as_deref().expect("a value")).unwrap_or_default()
}

/// The total of a row, which can be a decimal text.
fn total(row: &Value) -> Option<f64> {
    row["total"].as_f64().or_else(|| row["total"].as_str()?.parse().ok())
}

fn sample(number: usize) -> String {
    let total = number * 37 % 120;
    let city = ["Bonn", "Aachen", "Köln"][number % 3];
    match number % 11 {
        0 => "no document".to_owned(),
        5 => json!({"total": total.to_string()}).to_string(),
        _ => json!({"total": total, "to": {"city": city}}).to_string(),
    }
}

/// The keys on each page of a scan of `t`. The nodes take turns, so most pages are forwarded.
async fn pages_by_http(cluster: &Cluster, query: &str) -> Vec<Vec<Bytes>> {
    let mut pages = Vec::new();
    let mut cursor = String::new();
    for node in (1..=3).cycle().take(1_000) {
        let request = format!("GET /v1/tables/t/rows?{query}&cursor={cursor}");
        let page = ask(cluster.node(node).http, &request, &[], b"").await.json();
        let rows = page["rows"].as_array().unwrap_or_else(|| panic!("{request}: {page}"));
        pages.push(rows.iter().map(|row| row["key"].as_str().expect("a key").to_owned().into()).collect());

        let Some(next) = page["cursor"].as_str() else { return pages };
        next.clone_into(&mut cursor);
    }
    panic!("the scan {query} does not end");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_filtered_scan_equals_the_whole_scan_without_the_other_rows() {
    let cluster = Cluster::relaxed(3).await;
    cluster.create_hash_table("t", 3).await;
    let table = connect(&cluster).await.table("t");
    let puts = (0..70).map(|number| table.put(format!("{{{}}}{number}", number % 13), sample(number)));
    try_join_all(puts).await.expect("written");

    let selections = [
        (ScanBounds::All, ""),
        (ScanBounds::Tag("1".into()), "tag=1"),
        (ScanBounds::Prefix("{1".into()), "prefix=%7B1"),
    ];
    for (bounds, query) in selections {
        // Only the keys of one tag have an order.
        for (reverse, rows_max) in [(false, 3), (matches!(bounds, ScanBounds::Tag(_)), 2)] {
            let request = ScanRequest { bounds: bounds.clone(), reverse, ..ScanRequest::default() };
            let all = table.scan_with(request.clone()).collect().await.expect("rows");

            for (texts, passes) in FILTERS {
                let filter: Vec<_> = texts.iter().map(|text| format!("filter={}", encoded(text.as_bytes()))).collect();
                let query = format!("{query}&reverse={reverse}&limit={rows_max}&{}", filter.join("&"));
                let expected: Vec<Row> = all.iter().filter(|row| passes(&document(row))).cloned().collect();

                let scan = || table.scan_with(ScanRequest { rows_max, ..request.clone() }).filter(tests(texts));
                assert_eq!(scan().collect().await.expect("rows"), expected, "{query}");
                assert_eq!(
                    scan().limit(3).collect().await.expect("rows"),
                    expected[..expected.len().min(3)],
                    "{query}"
                );
                assert_eq!(
                    table.count(bounds.clone().filter(tests(texts))).await,
                    Ok(expected.len() as u64),
                    "{query}"
                );

                let pages = pages_by_http(&cluster, &query).await;
                assert!(pages.iter().all(|page| page.len() <= rows_max), "{query}");
                assert_eq!(pages.concat(), expected.into_iter().map(|row| row.key).collect::<Vec<_>>(), "{query}");
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_filtered_scan_continues_after_empty_pages_and_obeys_refusals() {
    let cluster = Cluster::with_table(1).await;
    let client = connect(&cluster).await;
    let table = client.table("t");
    for thousand in 0..11 {
        let operations = (thousand * 1_000..(thousand + 1) * 1_000).map(|number| Operation {
            key: format!("{{a}}{number:05}").into(),
            action: Action::Put { value: json!({"n": number}).to_string().into(), ttl_ms: None },
        });
        table.batch(Write { operations: operations.collect(), ..Write::default() }).await.expect("written");
    }

    for (test, counts) in [("n = 9999", &[1][..]), ("n = 10000", &[0, 1])] {
        let mut scan = table.scan(ScanBounds::All).filter(tests(&[test])).limit(1);
        let mut found = Vec::new();
        while let Some(page) = scan.next_page().await.expect("a page") {
            found.push(page.body.count);
        }
        assert_eq!(found, counts, "a page examines 10,000 rows");
    }

    let scan = |more: &[&str]| cluster.trivet(&[&["scan", "t", "--filter", "n > 10990"], more].concat());
    assert_eq!(scan(&["--count"]).ok().trim(), "9");
    let first = scan(&["--limit", "2"]);
    let token = first.err.split_whitespace().last().expect("a token");
    assert_eq!(scan(&["--limit", "1", "--page", token, "-ojson"]).json()["key"], "{a}10993");
    for wrong in ["n", "n < true", "a[0] = 1", "n > 1 and n < 5"] {
        assert_eq!(scan(&["--filter", wrong]).code, 2, "{wrong}");
    }
    ask(cluster.node(1).http, "GET /v1/tables/t/rows?filter=n", &[], b"").await.fails(400, "INVALID_REQUEST");

    for (key, at) in [("{b}later", "2030-01-01T12:00:00.5Z"), ("{b}earlier", "2030-01-01T13:00:00+02:00")] {
        table.put(key, json!({"at": at}).to_string()).await.expect("written");
    }
    let later = cluster.trivet(&["scan", "t", "--tag", "b", "--filter", "at > 2030-01-01T12:00:00Z", "-ojson"]);
    assert_eq!(later.json()["key"], "{b}later");

    let filtered = ScanBounds::All.filter(tests(&["hash > a"]));
    let error = client.table("system").count(filtered.clone()).await.expect_err("it would reveal hashes");
    assert_eq!(error.reason, Reason::InvalidRequest);

    let file = cluster.root().join("rules.toml");
    std::fs::write(&file, "[no-scans]\nmatch = { table = 't', verb = 'scan' }\nrefuse = true").expect("written");
    cluster.trivet(&["rule", "apply", &file.to_string_lossy()]).ok();
    eventually("the rule refuses the scan", || async {
        match table.count(filtered.clone()).await {
            Err(error) if error.message.contains("no-scans") => Ok(()),
            other => Err(format!("{other:?}")),
        }
    })
    .await;
}

/// The warnings of all pages of a scan of `t`. The nodes take turns, so the evidence travels between them.
async fn warnings_by_http(cluster: &Cluster, query: &str) -> Vec<String> {
    let mut warnings = Vec::new();
    let mut cursor = String::new();
    for node in (1..=3).cycle().take(1_000) {
        let request = format!("GET /v1/tables/t/rows?{query}&cursor={cursor}");
        let page = ask(cluster.node(node).http, &request, &[], b"").await.json();
        assert!(page["rows"].is_array(), "{request}: {page}");
        warnings.extend(page["warnings"].as_array().into_iter().flatten().map(Value::to_string));

        let Some(next) = page["cursor"].as_str() else { return warnings };
        next.clone_into(&mut cursor);
    }
    panic!("the scan {query} does not end");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_filter_is_judged_by_the_rows_of_all_pages_and_shards() {
    let cluster = Cluster::relaxed(3).await;
    cluster.create_hash_table("t", 4).await;
    let table = connect(&cluster).await.table("t");
    let order = |number: usize| match number {
        17 => json!({"at": "soon", "coupon": "x", "items": [{"id": "cup"}, {"id": "tea"}]}),
        _ => json!({"at": number, "total": "5.00", "items": []}),
    };
    try_join_all((0..40).map(|number| table.put(format!("{number}"), order(number).to_string())))
        .await
        .expect("written");

    for (test, count, warning) in [
        ("coupon absent", 39, None),
        ("coupon != y", 1, None),
        ("at != later", 40, None),
        ("total > 1", 39, None),
        ("items.id = tea", 1, None),
        ("cupon absent", 40, Some("no examined row has the field cupon")),
        ("items.name = tea", 0, Some("no examined row has the field items.name")),
        ("at = 30", 1, None),
    ] {
        let check = |warnings: &[String]| {
            assert_eq!(warnings.len(), usize::from(warning.is_some()), "{test}: {warnings:?}");
            assert!(warning.is_none_or(|warning| warnings[0].contains(warning)), "{test}: {warnings:?}");
        };
        let mut scan = table.scan_with(ScanRequest { rows_max: 1, ..ScanRequest::default() }).filter(tests(&[test]));
        let mut found = 0;
        while let Some(page) = scan.next_page().await.expect("a page") {
            found += page.body.count;
        }
        assert_eq!(found, count, "{test}");
        check(scan.warnings());
        check(&warnings_by_http(&cluster, &format!("limit=2&filter={}", encoded(test.as_bytes()))).await);

        let printed = cluster.trivet(&["scan", "t", "--filter", test, "--count", "-ojson"]);
        check(&printed.err.lines().map(str::to_owned).collect::<Vec<_>>());
        assert_eq!(printed.json()["count"], count, "{test}");
    }

    let stopped = cluster.trivet(&["scan", "t", "--filter", "cupon absent", "--limit", "1"]);
    assert_eq!(stopped.err.matches("warning: no examined row").count(), 1, "{stopped:?}");
    // The only row with a coupon lies beyond the bounds.
    assert_eq!(warnings_by_http(&cluster, "prefix=2&filter=coupon%3Dx").await.len(), 1);

    assert_refused(&cluster, &["scan", "t", "--filter", "at > 30", "--count"], "at holds texts in");
    let others = cluster.trivet(&["scan", "t", "--filter", "at > 30", "--filter", "at != soon", "--count", "-ojson"]);
    assert_eq!(others.json()["count"], 9);

    let cause = "total holds texts in the examined rows, but is compared with a boolean";
    let error = table.scan(ScanBounds::All).filter(tests(&["total = true"])).limit(1).collect().await.expect_err(cause);
    assert!(error.reason == Reason::InvalidRequest && error.message.contains(cause), "{error}");
    assert_refused(&cluster, &["scan", "t", "--filter", "total = true", "--count"], cause);
}

#[track_caller]
fn assert_refused(cluster: &Cluster, command: &[&str], cause: &str) {
    let printed = cluster.trivet(command);
    assert!(printed.code != 0 && printed.out.is_empty() && printed.err.contains(cause), "{command:?}: {printed:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn only_sorted_keys_have_last_rows() {
    let cluster = Cluster::of(1).await;
    let client = shop(&cluster, "pages", PAGES).await;
    client.admin().create_view(NewView::of(DAYS)).await.expect("created");
    client.admin().wait_for_view("days", Duration::from_secs(60)).await.expect("ready");

    assert_refused(&cluster, &["scan", "orders", "--reverse", "--limit", "3"], "sorted only within a tag");
    assert_refused(&cluster, &["scan", "orders", "--reverse", "--from", "2"], "sorted only within a tag");
    assert_refused(&cluster, &["scan", "pages", "--reverse"], "sorted only within a partition");
    for (table, bounds, field, last) in
        [("pages", ScanBounds::Tag("1".into()), "id", 6), ("days", ScanBounds::All, "day", 3)]
    {
        let rows = client.table(table).scan(bounds).reverse().limit(1).collect().await.expect("rows");
        assert_eq!(document(&rows[0])[field], last);
    }

    // A cursor still leads back to the page before it.
    let orders = client.table("orders");
    let request = ScanRequest { rows_max: 2, ..ScanRequest::default() };
    let mut first = orders.scan_page(request.clone()).await.expect("a page").body;
    let back = orders.scan_page(ScanRequest { reverse: true, cursor: first.cursor, ..request }).await.expect("a page");
    first.rows.reverse();
    assert_eq!(back.body.rows, first.rows);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_lookup_with_a_number_is_refused_if_it_would_leave_out_a_decimal_text() {
    let cluster = Cluster::of(1).await;
    let definition = "name = 'priced'\nkind = 'rekeyed'\nshards = 1\non_bad_document = 'skip'\n[[sources]]\n\
        table = 'orders'\npartition_by = 'user'\norder_by = ['price']";
    let orders = shop(&cluster, "priced", definition).await.table("orders");
    for (user, prices) in
        [("texts", json!(["9.50", "20.00"])), ("mixed", json!([30, "20.00"])), ("odd", json!([30, "n/a", "9.50"]))]
    {
        for (place, price) in prices.as_array().expect("a list").iter().enumerate() {
            let order = json!({"user": user, "price": price});
            orders.put(format!("{user}{place}"), order.to_string()).await.expect("written");
        }
    }

    for (user, condition) in
        [("texts", "price > 10"), ("texts", r#"price > "10.00""#), ("mixed", "price > 10"), ("mixed", "price = 20")]
    {
        assert_refused(&cluster, &["lookup", "priced", user, "--where", condition], "decimal(doc.price)");
    }
    for (user, condition, count) in [("mixed", "price > 25", 1), ("odd", "price > 10", 1), ("1", "price > 10", 0)] {
        let printed = cluster.trivet(&["lookup", "priced", user, "--where", condition, "--count", "-ojson"]);
        assert_eq!(printed.json()["count"], count, "{user}: {condition}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_view_refuses_filters_conditions_and_exports_that_cannot_work_and_a_missing_match_is_absent() {
    let cluster = Cluster::of(1).await;
    let definition = "name = 'mine'\nkind = 'rekeyed'\nshards = 1\n[[sources]]\ntable = 'orders'\n\
        partition_by = 'user'\norder_by = ['day', 'rank']\ninclude = ['id', 'line', 'note']\n\
        join.line = { table = 'lines', on = { order = 'id' } }";
    let client = shop(&cluster, "mine", definition).await;
    let ranked = json!({"id": 7, "user": 1, "day": 3, "rank": "a", "note": null});
    client.table("orders").put("7", ranked.to_string()).await.expect("written");

    for (arguments, count, warning) in [
        (&["1", "--filter", "line absent"][..], 6, ""),
        (&["1", "--filter", "line = null"], 6, ""),
        (&["1", "--filter", "line present"], 1, ""),
        (&["1", "--filter", "note present"], 0, ""),
        (&["1", "--filter", "line.sum > 1"], 0, "no examined row has the field line.sum"),
        (&["1", "--where", "day > 3"], 0, ""),
        (&["nobody", "--where", "day > a"], 0, ""),
        (&["1", "--where", "day = 3", "--where", "rank > a"], 0, ""),
        (&["1", "--where", "day = 2", "--where", "rank = 1"], 0, ""),
    ] {
        let printed = cluster.trivet(&[&["lookup", "mine", "--count", "-ojson"], arguments].concat());
        assert_eq!(printed.err.lines().count(), usize::from(!warning.is_empty()), "{arguments:?}: {printed:?}");
        assert!(printed.err.contains(warning), "{arguments:?}: {printed:?}");
        assert_eq!(printed.json()["count"], count, "{arguments:?}");
    }

    for (arguments, cause) in [
        (&["1", "--filter", "day != 1"][..], "the rows of mine have no field day, only id, line, note:"),
        (&["nobody", "--filter", "day = 1"], "no field day"),
        (&["1", "--filter", "id > soon"], "id holds numbers in the examined rows"),
        (&["1", "--where", "day > 2026-03-01"], "day holds numbers in this partition, but is compared with a text"),
        (&["1", "--where", "day = 3", "--where", "rank = 1"], "rank holds texts in this partition"),
    ] {
        assert_refused(&cluster, &[&["lookup", "mine"], arguments].concat(), cause);
    }

    assert_refused(&cluster, &["export", "mine", "--format", "csv", "--fields", "id,day"], "no field day");
    let exported = cluster.trivet(&["export", "mine", "--format", "csv", "--fields", "id,note,line.order"]).ok();
    assert!(exported.contains(",4,,4\n"), "{exported}");
    let misspelt = cluster.trivet(&["export", "orders", "-", "--format", "csv", "--fields", "id,Day"]);
    assert!(misspelt.out.starts_with("key,id,Day") && misspelt.err.contains("has the field Day"), "{misspelt:?}");
}

/// Six orders of the user 1, on three days. Only the fourth has a line.
async fn shop(cluster: &Cluster, name: &str, definition: &str) -> Client {
    for table in ["orders", "lines", "users"] {
        cluster.create_hash_table(table, 1).await;
    }
    let options = Options { near_cache_bytes: 1 << 20, ..client_options() };
    let client = Client::connect(&cluster.endpoints(), options).await.expect("connected");

    client.table("users").put("1", r#"{"name":"Ana"}"#).await.expect("written");
    client.table("lines").put("1", r#"{"order":4}"#).await.expect("written");
    for (id, day) in (1..).zip([1, 1, 2, 3, 3, 3]) {
        let order = json!({"id": id, "user": 1, "day": day});
        client.table("orders").put(format!("{id}"), order.to_string()).await.expect("written");
    }

    client.admin().create_view(NewView::of(definition)).await.expect("created");
    client.admin().wait_for_view(name, Duration::from_secs(60)).await.expect("ready");
    assert_eq!(client.admin().ensure_view(NewView::of(definition)).await, Ok(Vec::new()));
    client
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn groups_are_looked_up_without_a_partition_with_conditions_and_filters() {
    let cluster = Cluster::of(1).await;
    let days = shop(&cluster, "days", DAYS).await.table("days");

    let rows = days.lookup(Lookup::all().at_least("day", 2)).collect().await.expect("rows");
    let rows: Vec<Value> = rows.iter().map(document).collect();
    assert_eq!(rows, [json!({"day": 2, "orders": 1}), json!({"day": 3, "orders": 3})]);
    assert_eq!(days.count(ScanBounds::All.filter(tests(&["orders > 1"]))).await, Ok(2));
    assert_eq!(days.count(Lookup::of(["1"]).into()).await.expect_err("no values").reason, Reason::InvalidRequest);

    let printed = cluster.trivet(&["lookup", "days", "--where", "day < 3", "--filter", "orders > 1", "-ojson"]).json();
    assert_eq!(printed["order_by"], json!({"day": 1}));

    let body = br#"{"lookup": {"table": "days", "countOnly": true}, "filter": [{"path": "orders", "less": 3}]}"#;
    let counted = ask(cluster.node(1).http, "POST /trivet.v1.Kv/FilteredLookup?plain=true", &[JSON], body).await;
    assert_eq!(counted.json()["count"], "2");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn filters_and_caches_follow_fetched_fields() {
    let cluster = Cluster::relaxed(3).await;
    let client = shop(&cluster, "pages", PAGES).await;
    let view = client.table("pages");
    let of_ana = ScanBounds::from(Lookup::of(["1"])).filter(tests(&["customer.name = Ana", "lines.0 present"]));
    let rows = view.scan(of_ana.clone()).collect().await.expect("rows");
    let [row] = &rows[..] else { panic!("one order has a line: {rows:?}") };
    assert_eq!(document(row)["id"], 4);
    let one_by_one = view.scan_with(ScanRequest { rows_max: 1, ..ScanRequest::default() });
    assert_eq!(one_by_one.collect().await.expect("rows").len(), 6);

    let age = Duration::from_millis(200);
    let cached = view.at(ReadLevel::MaxAge(age));
    let request = format!("GET /v1/tables/pages/rows?key={}&max_age=200ms", encoded(&row.key));
    for (node, name) in (1..).zip(["Bea", "Cem", "Dan"]) {
        let port = cluster.node(node).http;
        let known = cached.get(row.key.clone()).await.expect("read").body.expect("a row").timestamp;
        let condition = format!("if-none-match: {}", ask(port, &request, &[], b"").await.header("etag"));
        client.table("users").put("1", json!({"name": name}).to_string()).await.expect("written");
        // From now on, an answer without the write is too old.
        tokio::time::sleep(age).await;

        assert_eq!(ask(port, &request, &[&condition], b"").await.json()["customer"]["name"], name);
        let found = cached.get(row.key.clone()).await.expect("read").body.expect("a row");
        assert!(String::from_utf8_lossy(&found.value).contains(name), "{found:?}");
        let refreshed = view.get_unless(row.key.clone(), known).await.expect("read").body;
        assert!(matches!(refreshed, Refreshed::Changed(_)));
    }
    assert_eq!(view.count(of_ana).await, Ok(0));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn large_fetched_fields_shorten_pages_and_cursors_reveal_no_joined_key() {
    let cluster = Cluster::of(1).await;
    let client = shop(&cluster, "pages", PAGES).await;
    client.table("users").put("1", json!({"name": "x".repeat(900_000)}).to_string()).await.expect("written");
    for order in 0..40 {
        client
            .table("lines")
            .put(format!("secret{order}"), json!({"order": order}).to_string())
            .await
            .expect("written");
    }
    let view = client.table("pages").at(ReadLevel::Linearizable);
    let is_revealing = |cursor: &Bytes| String::from_utf8_lossy(cursor).contains("secret");

    for (mut scan, expected) in [
        (view.scan(ScanBounds::All), [1, 2, 3, 4, 5, 6]),
        (view.scan(ScanBounds::Tag("1".into())).reverse(), [6, 5, 4, 3, 2, 1]),
    ] {
        let mut ids = Vec::new();
        while let Some(page) = scan.next_page().await.expect("a page") {
            assert!(page.body.rows.len() <= 3 && !page.body.cursor.iter().any(is_revealing));
            ids.extend(page.body.rows.iter().map(|row| document(row)["id"].clone()));
        }
        assert_eq!(ids, expected);
    }

    let mut changes = view.changes(ScanBounds::All).after(trivet_base::types::Timestamp::ZERO).page(1).follow();
    let mut whole_orders = 0;
    for _ in 0..200 {
        let page = changes.next_page().await.expect("a page").body;
        assert!(!is_revealing(&page.cursor));
        let values = page
            .changes
            .iter()
            .flat_map(|change| &change.value)
            .map(|value| serde_json::from_slice::<Value>(value).expect("JSON"));
        whole_orders += values
            .filter(|order| order["lines"].as_array().map(Vec::len) == Some(1 + usize::from(order["id"] == 4)))
            .count();
        if whole_orders == 6 {
            return;
        }
    }
    panic!("the changes have only {whole_orders} of the orders with their new lines");
}
