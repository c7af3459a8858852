//! Bad documents, which do not fit the definition of a view. A view either skips and reports them, or stops at the
//! first one and reports it. A stopped view continues after the document is corrected or deleted.

use std::time::Duration;

use serde_json::Value;
use trivet_base::types::{ProblemCode, ReadLevel, ScanBounds};
use trivet_client::Client;
use trivet_wire::admin::NewView;
use trivet_wire::proto::v1::{CreateTableRequest, Partitioning};

use crate::harness::{Cluster, eventually};
use crate::load::connect;

fn definition(name: &str, on_bad_document: &str) -> String {
    format!(
        "name = \"{name}\"\nkind = \"rekeyed\"\nshards = 2\non_bad_document = \"{on_bad_document}\"\n\n[[sources]]\n\
         table = \"orders\"\nwhere = \"!has(doc.status) || doc.status != 'test'\"\npartition_by = \"user_id\"\n"
    )
}

/// Creates a view without waiting until it is ready.
fn create(cluster: &Cluster, name: &str, on_bad_document: &str) {
    let file = cluster.root().join(format!("{name}.toml"));
    std::fs::write(&file, definition(name, on_bad_document)).expect("a file is written");
    cluster.trivet(&["view", "create", &file.to_string_lossy()]).ok();
}

fn described(cluster: &Cluster, name: &str) -> Value {
    cluster.trivet(&["view", "describe", name, "-o", "json"]).json()
}

/// Waits until a view has stopped at this document, and only there.
async fn stops_at(cluster: &Cluster, name: &str, key: &str, why: &str) {
    eventually("the view reports where it has stopped", || async {
        let described = described(cluster, name);
        let lags = described["lags"].as_array().cloned().unwrap_or_default();
        let stops: Vec<Value> =
            lags.iter().flat_map(|lag| lag["stopped_at"].as_array().cloned().unwrap_or_default()).collect();
        let is_reported = stops.len() == 1
            && stops[0]["table"] == "orders"
            && stops[0]["key"] == key
            && stops[0]["why"].as_str().is_some_and(|said| said.contains(why));
        if is_reported { Ok(()) } else { Err(described["lags"].to_string()) }
    })
    .await;
}

/// Waits until a view is ready and holds exactly these keys.
async fn wait_until_complete(cluster: &Cluster, client: &Client, name: &str, keys: &[&str]) {
    eventually("the view is ready", || async {
        let described = described(cluster, name);
        if described["state"] == "READY" { Ok(()) } else { Err(described.to_string()) }
    })
    .await;
    eventually("the view holds all good documents", || async {
        let rows = client.table(name).scan(ScanBounds::All).collect().await.map_err(|error| error.to_string())?;
        let text = |key: &[u8]| String::from_utf8_lossy(key).rsplit('/').next().unwrap_or_default().to_owned();
        let mut seen: Vec<String> = rows.iter().map(|row| text(&row.key)).collect();
        seen.sort();
        if seen == keys { Ok(()) } else { Err(format!("{seen:?}")) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_view_that_must_not_skip_bad_documents_stops_until_they_are_corrected() {
    let mut cluster = Cluster::of(3).await;
    cluster.create_hash_table("orders", 3).await;
    let client = connect(&cluster).await;
    let orders = client.table("orders");
    for (key, document) in [
        ("a", r#"{"user_id": 1}"#),
        ("b", r#"{"user_id": null}"#),
        ("test", r#"{"status": "test"}"#),
        ("c", r#"{"user_id": 2}"#),
    ] {
        orders.put(key, document).await.expect("written");
    }

    // The view is still being built: it cannot become ready before all existing documents fit.
    create(&cluster, "strict", "stop");
    stops_at(&cluster, "strict", "b", "the field user_id is missing or empty").await;
    assert_eq!(described(&cluster, "strict")["state"], "BUILDING");
    let said = cluster.trivet(&["view", "describe", "strict"]).ok();
    assert!(said.contains("STOPPED at b of orders"), "{said}");
    crate::monitoring::reported(&cluster, ProblemCode::ViewStopped).await;
    orders.put("b", r#"{"user_id": 3}"#).await.expect("corrected");
    wait_until_complete(&cluster, &client, "strict", &["a", "b", "c"]).await;

    // Every version is sent to the view, but a bad document that was corrected before view maintenance reached it does
    // not stop the view.
    cluster.trivet(&["view", "pause", "strict"]).ok();
    orders.put("c", "no JSON").await.expect("written");
    orders.put("c", r#"{"user_id": 4}"#).await.expect("corrected");
    cluster.trivet(&["view", "resume", "strict"]).ok();
    wait_until_complete(&cluster, &client, "strict", &["a", "b", "c"]).await;

    // A bad document now stops a view that is already ready. Reads that need fresh data fail with an explanation, older
    // data stays readable and correct, and a new leader reports the same stop.
    orders.put("d", "no JSON").await.expect("written");
    stops_at(&cluster, "strict", "d", "no JSON object").await;
    let view = client.table("strict");
    eventually("the node's explanation arrives before the deadline", || async {
        let scanned = view.within(Duration::from_secs(2)).scan(ScanBounds::All).collect().await;
        let refused = scanned.expect_err("the view lags").to_string();
        let is_explained = refused.contains("VIEW_BEHIND") && refused.contains("trivet view describe strict");
        if is_explained { Ok(()) } else { Err(refused) }
    })
    .await;
    let rows = view.at(ReadLevel::Any).scan(ScanBounds::All).collect().await.expect("reads at any age work");
    assert_eq!(rows.len(), 3);
    let leads = cluster.shards("orders").await[0].leader.unwrap_or(1);
    cluster.kill(leads);
    cluster.start(leads);
    cluster.healthy().await;
    stops_at(&cluster, "strict", "d", "no JSON object").await;
    orders.delete("d").await.expect("deleted");
    wait_until_complete(&cluster, &client, "strict", &["a", "b", "c"]).await;
    eventually("the view has applied everything", || async {
        let lags = described(&cluster, "strict")["lags"].clone();
        if lags.as_array().is_some_and(Vec::is_empty) { Ok(()) } else { Err(lags.to_string()) }
    })
    .await;
    cluster.trivet(&["view", "verify", "strict"]).ok();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_view_that_skips_bad_documents_counts_and_lists_them() {
    let cluster = Cluster::of(3).await;
    // The source is a range table here: views can be derived from hash and from range tables.
    let request = CreateTableRequest {
        name: "orders".into(),
        partitioning: Partitioning::Range.into(),
        split_points: vec!["odd-07".into()],
        ..Default::default()
    };
    cluster.tables(1).create(request).await.expect("a range table");
    let client = connect(&cluster).await;
    let orders = client.table("orders");
    orders.put("a", r#"{"user_id": 1}"#).await.expect("written");
    orders.put("odd-before", "[]").await.expect("written");
    create(&cluster, "lenient", "skip");
    wait_until_complete(&cluster, &client, "lenient", &["a"]).await;
    for number in 0..30 {
        orders.put(format!("odd-{number:02}"), r#"{"user_id": {"id": 7}}"#).await.expect("written");
    }
    let last = cluster.shards("orders").await.last().expect("a table has shards").id.to_string();
    cluster.trivet(&["shard", "split", &last, "--at", "odd-20"]).ok();
    orders.put("odd-00", r#"{"user_id": 7}"#).await.expect("corrected");
    orders.delete("odd-01").await.expect("deleted");
    orders.put("test", r#"{"status": "test"}"#).await.expect("written; the definition excludes it, so it is not bad");
    wait_until_complete(&cluster, &client, "lenient", &["a", "odd-00"]).await;

    let verified = cluster.trivet(&["view", "verify", "lenient", "-o", "json"]).json();
    assert_eq!(verified["equal"], true, "skipped documents are no difference: {verified}");
    assert_eq!(verified["unfit"], 29, "each bad document that still exists, once: {verified}");
    let shards = verified["shards"].as_array().cloned().unwrap_or_default();
    let samples: Vec<Value> =
        shards.iter().flat_map(|shard| shard["unfit_samples"].as_array().cloned().unwrap_or_default()).collect();
    let mut keys: Vec<&str> = samples.iter().filter_map(|sample| sample["key"].as_str()).collect();
    keys.sort_unstable();
    keys.dedup();
    assert!(keys.len() == samples.len() && keys.len() >= 15, "{samples:?}");
    assert!(keys.iter().all(|key| key.starts_with("odd-") && !["odd-00", "odd-01"].contains(key)), "{keys:?}");
    let said = cluster.trivet(&["view", "verify", "lenient"]).ok();
    assert!(said.contains("29 documents in its sources are bad"), "{said}");
    let counted = async {
        let mut counted = 0.0;
        for id in cluster.ids() {
            counted += cluster.metric(id, "trivet_view_bad_documents_total").await;
        }
        counted
    };
    let counted = counted.await;
    assert!(counted >= 31.0, "only {counted} bad documents were counted");
    let described = described(&cluster, "lenient");
    assert_eq!(described["lags"], serde_json::json!([]), "the view has not stopped");
}

const REVENUE: &str = r#"
name = "revenue"
kind = "aggregate"
shards = 3
aggregates.total = "sum(amount)"
[[sources]]
table = "orders"
partition_by = "user_id"
"#;

/// Waits until the description and the gauges of a view have these omissions.
async fn omits(cluster: &Cluster, name: &str, documents: u32, values: u32) {
    eventually("the description and the gauges have the omissions", || async {
        let mut gauges = [0.0, 0.0];
        for id in cluster.ids() {
            let page = cluster.metrics(id).await;
            for (sum, kind) in gauges.iter_mut().zip(["documents", "values"]) {
                let series = format!("trivet_view_omitted_{kind}{{view=\"{name}\"}} ");
                *sum += page.lines().find_map(|line| line.strip_prefix(&series)?.parse::<f64>().ok()).unwrap_or(0.0);
            }
        }

        let omissions = described(cluster, name)["documents"]["omissions"].clone();
        let is_right = omissions == serde_json::json!({"documents": documents, "values": values})
            && gauges == [documents, values].map(f64::from);
        if is_right { Ok(()) } else { Err(format!("{omissions} {gauges:?}")) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn the_omissions_of_views_are_described_and_reported_until_they_are_corrected() {
    let cluster = Cluster::of(3).await;
    cluster.create_hash_table("orders", 3).await;
    let client = connect(&cluster).await;
    let orders = client.table("orders");
    let good = r#"{"user_id": 1, "shop": 1, "amount": 5}"#;
    let unusable = r#"{"user_id": 1, "shop": 1, "amount": "five"}"#;
    for (key, document) in [("a", good), ("b", "[]"), ("c", r#"{"user_id": null, "shop": 1}"#), ("d", unusable)] {
        orders.put(key, document).await.expect("written");
    }

    // A view with groups has cuts and several steps.
    let grouped = REVENUE.replace("revenue", "grouped") + "group_by = ['shop']";
    for (name, definition) in [("revenue", REVENUE), ("grouped", &grouped)] {
        client.admin().create_view(NewView::of(definition)).await.expect("created");
        omits(&cluster, name, 2, 1).await;
        let verified = cluster.trivet(&["view", "verify", name]).ok();
        let partial = verified.split_once("only in part:").expect(&verified).1;
        assert!(partial.contains("\nd ") && partial.contains("amount is not a number"), "{verified}");
    }

    crate::monitoring::reported(&cluster, ProblemCode::ViewOmits).await;
    cluster.healthy().await;
    let sentence = "the view revenue leaves out 2 bad documents, and uses 1 document only in part";
    for command in [&["view", "describe", "revenue"][..], &["view", "list"], &["cluster", "status"]] {
        eventually("the command warns and succeeds", || async {
            let finished = cluster.trivet(command);
            if finished.code == 0 && finished.out.contains(sentence) { Ok(()) } else { Err(finished.said()) }
        })
        .await;
    }

    orders.delete("b").await.expect("deleted");
    for key in ["c", "d"] {
        orders.put(key, good).await.expect("corrected");
    }
    for name in ["revenue", "grouped"] {
        omits(&cluster, name, 0, 0).await;
    }
    let status = cluster.trivet(&["cluster", "status"]).said();
    assert!(!status.contains("VIEW_OMITS"), "{status}");
}
