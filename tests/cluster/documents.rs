//! Views of documents as they occur in practice: fractions with many digits, fields that are missing or misspelt, and
//! names with spaces. Bad documents are reported when a view is created, described and listed.

use serde_json::json;
use trivet_base::types::{ReadLevel, ScanBounds};
use trivet_client::Client;
use trivet_wire::proto::v1::scan_request::Bounds;
use trivet_wire::proto::v1::{GetRequest, ScanRequest};

use crate::harness::{Cluster, eventually};
use crate::load::connect;

const TOTALS: &str = r#"
name = "totals"
kind = "aggregate"
shards = 2
[[sources]]
table = "sales"
partition_by = "user"
where = "!has(doc.gone) && doc.price * 1.1 > 10.0"
[aggregates]
n = "count"
sum = "sum(price)"
"#;

/// Creates a view, waits until it is ready, and returns the output.
fn create(cluster: &Cluster, definition: &str) -> String {
    let file = cluster.root().join("view.toml");
    std::fs::write(&file, definition).expect("a file is written");
    cluster.trivet(&["view", "create", &file.to_string_lossy(), "--wait"]).ok()
}

async fn sales(cluster: &Cluster, documents: &[(&str, &str)]) -> Client {
    cluster.create_hash_table("sales", 3).await;
    let client = connect(cluster).await;
    for (key, document) in documents {
        client.table("sales").put(key.to_string(), document.to_string()).await.expect("written");
    }
    client
}

/// The row of a user as stored text, because a floating-point number would lose digits.
async fn total(client: &Client, user: &str) -> String {
    let found = client.table("totals").get(format!("{{{user}}}")).await.expect("readable").body;
    found.map(|row| String::from_utf8_lossy(&row.value).into_owned()).unwrap_or_default()
}

#[tokio::test(flavor = "multi_thread")]
async fn sums_in_a_view_stay_exact_when_source_documents_change() {
    let cluster = Cluster::of(Cluster::affordable_size()).await;
    let client = sales(
        &cluster,
        &[
            ("a", r#"{"user":"spare parts","price":12}"#),
            ("b", r#"{"user":"spare parts","price":10.0033333333333333335}"#),
            ("c", r#"{"user":"spare parts","price":9.0000000000000000001}"#),
            ("d", r#"{"user":"spare parts","price":1e22}"#),
            ("e", r#"{"user":"spare parts","price":1}"#),
        ],
    )
    .await;
    let said = create(&cluster, TOTALS);
    assert!(!said.contains("are bad") && !said.contains("WARNING"), "{said}");
    let row = |n: u64, sum: &str| format!(r#"{{"user":"spare parts","n":{n},"sum":{sum}}}"#);
    assert_eq!(total(&client, "spare parts").await, row(3, "10000000000000000000022.003333333333333334"));
    // Changed and deleted documents are subtracted exactly as they were added.
    client.table("sales").put("b", r#"{"user":"spare parts","price":10.00000000000000000049}"#).await.expect("written");
    client.table("sales").delete("d").await.expect("deleted");
    assert_eq!(total(&client, "spare parts").await, row(2, "22"));
    cluster.trivet(&["view", "verify", "totals"]).ok();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_view_can_be_scanned_by_a_tag_with_or_without_percent_encoding() {
    let cluster = Cluster::of(3).await;
    let documents = [("a", r#"{"user":"Müller/ä {1}","price":12}"#), ("b", r#"{"user":"50%","price":12}"#)];
    let client = sales(&cluster, &documents).await;
    create(&cluster, TOTALS);
    for tag in ["Müller/ä {1}", "M%C3%BCller%2F%C3%A4%20%7B1%7D", "50%", "50%25"] {
        assert_eq!(cluster.trivet(&["scan", "totals", "--tag", tag, "--count"]).ok().trim(), "1", "{tag}");
        let bounds = ScanBounds::Tag(tag.to_owned().into());
        assert_eq!(client.table("totals").scan(bounds).collect().await.expect("readable").len(), 1, "{tag}");
        // Reads with bare gRPC find the row too, through every node.
        for node in cluster.ids() {
            let bounds = Some(Bounds::Tag(tag.to_owned().into()));
            let request = ScanRequest { table: "totals".into(), bounds, ..Default::default() };
            let mut pages = cluster.kv(node).scan(request).await.expect("taken").into_inner();
            let mut rows = 0;
            while let Some(page) = pages.message().await.expect("readable") {
                rows += page.rows.len();
            }
            assert_eq!(rows, 1, "{tag} at {node}");
        }
    }
    assert_eq!(total(&client, "50%").await, r#"{"user":"50%","n":1,"sum":12}"#);
    let key = "{50%}".to_owned().into();
    let answer = cluster.kv(1).get(GetRequest { table: "totals".into(), key, ..Default::default() }).await;
    assert!(answer.expect("readable").into_inner().found.is_some());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn bad_documents_are_reported_when_a_view_is_created_described_and_listed() {
    let cluster = Cluster::of(3).await;
    let client = sales(
        &cluster,
        &[
            ("a", r#"{"user":1,"price":12}"#),
            ("b", r#"{"user":null,"price":12}"#),
            ("c", r#"{"price":12}"#),
            ("d", r#"{"user":1,"price":"twelve"}"#),
            ("e", r#"{"user":1}"#),
        ],
    )
    .await;
    let created = create(&cluster, TOTALS);
    let described = cluster.trivet(&["view", "describe", "totals"]).ok();
    let listed = cluster.trivet(&["view", "list"]).ok();
    for said in [&created, &described, &listed] {
        // Without a price, `where` excludes a document, as in SQL.
        assert!(said.contains("3 of 5 documents are bad"), "{said}");
        assert!(said.contains("the field user is missing or empty"), "{said}");
        assert!(said.contains("`where` calculates with a value that is not a number"), "{said}");
        assert!(said.lines().all(|line| !line.contains("WARNING") || line.contains("leaves out 3 bad")), "{said}");
    }
    // A corrected document counts immediately.
    client.table("sales").put("b", r#"{"user":2,"price":12}"#).await.expect("written");
    let documents = cluster.trivet(&["view", "describe", "totals", "-o", "json"]).json()["documents"].clone();
    assert_eq!(
        (&documents["unfit"], &documents["belonging"], &documents["complete"]),
        (&json!(2), &json!(2), &json!(true))
    );

    // A view that is empty because of misspelt fields.
    let slips = TOTALS.replace("totals", "slips").replace("doc.price", "doc.prcie").replace("\"user\"", "\"User_\"");
    let created = create(&cluster, &slips);
    assert!(created.contains("WARNING: no document of sales has the field User_; did you mean user?"), "{created}");
    assert!(created.contains("WARNING: no document of sales has the field prcie; did you mean price?"), "{created}");
    let nothing = TOTALS.replace("totals", "nothing").replace("doc.price * 1.1 > 10.0", "1 > 2");
    assert!(create(&cluster, &nothing).contains("WARNING: `where` excludes every document of sales"));

    // A definition with an unknown function is refused.
    let file = cluster.root().join("view.toml");
    std::fs::write(&file, TOTALS.replace("doc.price * 1.1", "soundex(doc.price)")).expect("a file is written");
    let refused = cluster.trivet(&["view", "create", &file.to_string_lossy()]).said();
    assert!(refused.contains("calls soundex, which does not exist") && refused.contains("startsWith"), "{refused}");
}

/// Deleting a missing document must not delay reads of the view.
#[tokio::test(flavor = "multi_thread")]
async fn a_view_is_readable_after_a_write_that_changed_nothing() {
    let cluster = Cluster::of(1).await;
    let client = sales(&cluster, &[("a", r#"{"user":"x","price":12}"#)]).await;
    create(&cluster, TOTALS);
    for absent in 0..3 {
        client.table("sales").delete(format!("absent-{absent}")).await.expect("accepted");
        assert_eq!(total(&client, "x").await, r#"{"user":"x","n":1,"sum":12}"#);
    }
}

/// An empty source does not show which fields its documents will have, so nothing may be reported as misspelt.
#[tokio::test(flavor = "multi_thread")]
async fn creating_a_view_of_an_empty_table_gives_no_warning() {
    let cluster = Cluster::of(1).await;
    let client = sales(&cluster, &[]).await;
    let said = create(&cluster, TOTALS);
    assert!(!said.contains("WARNING") && !said.contains("are bad"), "{said}");
    client.table("sales").put("a", r#"{"user":"x","price":12}"#).await.expect("written");
    eventually("the view has the row", || async {
        let found = client.table("totals").at(ReadLevel::Any).get("{x}").await.map_err(|error| error.to_string())?;
        found.body.map(|_| ()).ok_or("not yet".to_owned())
    })
    .await;
}
