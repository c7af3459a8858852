//! Lookups in views, and rows that leave views when they expire.

use std::time::Duration;

use serde_json::{Value, json};
use trivet_base::types::{Lookup, ReadLevel, Reason, ScanBounds, ScanRequest, Token, ViewRow};
use trivet_client::Table;
use trivet_wire::proto::v1::{FieldTest, LookupRequest, field_test};

use crate::harness::{Cluster, eventually, refused};
use crate::load::connect;

const BY_USER: &str = "name = 'by_user'\nkind = 'rekeyed'\nshards = 2\n[[sources]]\ntable = 'sales'\n\
                       partition_by = 'user'\norder_by = ['status', '-at']\n";
const TOTALS: &str = "name = 'totals'\nkind = 'aggregate'\nshards = 1\n[[sources]]\ntable = 'sales'\n\
                      partition_by = 'user'\n[aggregates]\nsales = 'count'\nlast = 'max(at)'\n";

fn sale(user: &str, status: &str, at: u64) -> String {
    json!({"user": user, "status": status, "at": at}).to_string()
}

fn source_keys(rows: &[ViewRow]) -> Vec<String> {
    rows.iter().map(|row| String::from_utf8_lossy(&row.key.source_key).into_owned()).collect()
}

/// Waits until the user `ben` has this number of sales, and this latest one.
async fn totals_become(totals: &Table, sales: u64, last: u64) {
    eventually("the totals follow the sales", || async {
        let rows = totals.lookup(Lookup::of(["ben"])).collect_view_rows().await.map_err(|error| error.to_string())?;
        let rows: Vec<Value> = rows.iter().map(|row| serde_json::from_slice(&row.value).expect("JSON")).collect();
        if rows == [json!({"user": "ben", "sales": sales, "last": last})] { Ok(()) } else { Err(format!("{rows:?}")) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn views_are_read_by_value_and_lose_their_rows_when_these_expire() {
    let cluster = Cluster::relaxed(3).await;
    cluster.create_hash_table("sales", 1).await;
    let client = connect(&cluster).await;
    let (sales, view, totals) = (client.table("sales"), client.table("by_user"), client.table("totals"));
    let hour = Duration::from_secs(3_600);
    sales.put_ttl("b-1", sale("ben", "open", 1), hour).await.expect("written");
    for definition in [BY_USER, TOTALS] {
        let file = cluster.root().join("view.toml");
        std::fs::write(&file, definition).expect("a file is written");
        cluster.trivet(&["view", "create", &file.to_string_lossy(), "--wait"]).ok();
    }
    let file = cluster.root().join("product.toml");
    let product = TOTALS.replace("totals", "product").replace("max(at)", "sum(unit price * qty)");
    std::fs::write(&file, product).expect("a file is written");
    let planned = cluster.trivet(&["view", "create", &file.to_string_lossy(), "--dry-run"]);
    assert!(planned.code == 0 && planned.err.contains("computes nothing"), "{planned:?}");
    let mut token = None;
    for at in 1..=8 {
        let status = if at % 4 == 0 { "open" } else { "paid" };
        let written = sales.put(format!("s/{at}"), sale("ana b", status, at)).await.expect("written");
        token = Some(Token { timestamp: written.body.timestamp });
    }

    // The Rust client, at several levels, in both directions and in small pages.
    let paid = || Lookup::of(["ana b"]).equal("status", "paid");
    let some = || paid().at_least("at", 2).below("at", 7);
    for level in [ReadLevel::AtLeast(token.expect("a write")), ReadLevel::Linearizable] {
        let request = ScanRequest { bounds: some().into(), rows_max: 3, level, ..ScanRequest::default() };
        let rows = view.scan_with(request.clone()).collect_view_rows().await.expect("rows");
        assert_eq!(source_keys(&rows), ["s/6", "s/5", "s/3", "s/2"]);
        assert_eq!(rows[0].key.order_by, r#"{"status":"paid","at":6}"#);
        let rows = view.scan_with(request).reverse().collect_view_rows().await.expect("rows");
        assert_eq!(source_keys(&rows), ["s/2", "s/3", "s/5", "s/6"]);
    }
    assert_eq!(view.count(paid().into()).await, Ok(6));
    assert_eq!(view.count(paid().above("at", 5).below("at", 2).into()).await, Ok(0));
    let error = view.lookup(paid().above("amount", 1)).collect().await.expect_err("no such order");
    assert!(error.reason == Reason::InvalidRequest && error.message.contains("ordered by status, at"), "{error}");

    // gRPC on every node, so that some calls are forwarded.
    let open = FieldTest { path: "status".into(), test: Some(field_test::Test::Less(r#""paid""#.into())) };
    let request = LookupRequest {
        table: "by_user".into(),
        partition: vec!["ana b".into()],
        conditions: vec![open],
        ..LookupRequest::default()
    };
    for node in cluster.ids() {
        let rows = cluster.kv(node).lookup(request.clone()).await.expect("a page").into_inner().rows;
        assert_eq!(rows.iter().map(|row| &row.source_key[..]).collect::<Vec<_>>(), [b"s/8", b"s/4"]);
    }
    refused(cluster.kv(1).lookup(LookupRequest { table: "sales".into(), ..request }).await, "INVALID_REQUEST");

    let command = ["lookup", "by_user", "ana b", "--where", "status=open", "--where", "at>4", "-o", "json"];
    let printed = cluster.trivet(&command).json();
    assert_eq!((&printed["order_by"], &printed["source_key"]), (&json!({"status": "open", "at": 8}), &json!("s/8")));
    let command =
        ["lookup", "by_user", "ana b", "--where", "status=paid", "--where", "at<7", "--limit", "1", "-o", "json"];
    let first = cluster.trivet(&command).json();
    let second = cluster.trivet(&[&command[..], &["--page", first["next_page"].as_str().expect("a token")]].concat());
    assert_eq!((&first["source_key"], &second.json()["source_key"]), (&json!("s/6"), &json!("s/5")));
    for form in ["--count", "-ojson"] {
        let none = cluster.trivet(&[
            "lookup",
            "by_user",
            "ana b",
            "--where",
            "status=paid",
            "--where",
            "at>=2026-03-02",
            form,
        ]);
        assert!(none.code == 1 && none.err.contains("at holds numbers in this partition"), "{none:?}");
    }

    // A row that expires while the views are paused and the source changes its leader.
    let short = Duration::from_millis(300);
    sales.put_ttl("b-2", sale("ben", "open", 2), hour).await.expect("written");
    sales.put_ttl("b-3", sale("ben", "open", 3), hour).await.expect("written");
    totals_become(&totals, 3, 3).await;
    cluster.trivet(&["view", "pause", "totals"]).ok();
    sales.put_ttl("b-3", sale("ben", "open", 3), short).await.expect("written");
    let (leader, _) = cluster.leader("sales", "b-3").await;
    cluster.transfer("sales", "b-3", leader % 3 + 1).await;
    eventually("the expired row leaves the view", || async {
        let rows = view.lookup(Lookup::of(["ben"])).collect_view_rows().await.map_err(|error| error.to_string())?;
        if source_keys(&rows) == ["b-2", "b-1"] { Ok(()) } else { Err(format!("{rows:?}")) }
    })
    .await;
    cluster.trivet(&["view", "resume", "totals"]).ok();
    totals_become(&totals, 2, 2).await;

    // A row that expires under the new leader.
    sales.put_ttl("b-2", sale("ben", "open", 2), short).await.expect("written");
    totals_become(&totals, 1, 1).await;
    assert_eq!(sales.count(ScanBounds::Stored).await, Ok(9));
    for name in ["by_user", "totals"] {
        cluster.trivet(&["view", "verify", name]).ok();
    }
}
