//! Transactions, patches and lookups in plain JSON.

use serde_json::json;

use super::client::{JSON, ask};
use crate::harness::Cluster;

const VIEW: &str =
    "name = 'v'\nkind = 'rekeyed'\nshards = 1\n[[sources]]\ntable = 't'\npartition_by = 'user'\norder_by = ['total']";

#[tokio::test(flavor = "multi_thread")]
async fn plain_json_needs_no_base64_and_keeps_digits() {
    let cluster = Cluster::with_table(1).await;
    let port = cluster.node(1).http;
    let call = async |method: &str, body: &str| {
        ask(port, &format!("POST /trivet.v1.Kv/{method}?plain=true"), &[JSON], body.as_bytes()).await
    };
    let stored = async |key: &str| ask(port, &format!("GET /v1/tables/t/rows/{key}"), &[], b"").await;
    let file = cluster.root().join("view.toml");
    std::fs::write(&file, VIEW).expect("written");
    cluster.trivet(&["view", "create", &file.to_string_lossy(), "--wait"]).ok();

    let transaction = r#"{"operations": [
        {"table": "t", "operation": {"key": 1, "put": {"value": {"user":42,"total":19.90,"state":"new"}}}},
        {"table": "t", "operation": {"key": "é", "put": {"value": {"user":42,"total":12345678901234567890.10}}}}]}"#;
    assert_eq!(call("Transact", transaction).await.json()["applied"], true);

    let patch = r#"{"table": "t", "conditions": [{"key": "1", "ifField": {"path": "state", "equal": "new"}}],
        "operations": [{"key": "1", "patch": {"changes": [{"path": "state", "set": null}, {"path": "total", "add": 0.25}]}}]}"#;
    assert_eq!(call("Batch", patch).await.json()["applied"], true);
    let patched = json!({"user": 42, "total": 20.15, "state": null});
    assert_eq!(stored("1").await.json(), patched);
    assert_eq!(call("Batch", patch).await.json()["observed"]["current"]["value"], patched);

    let mut lookup =
        json!({"table": "v", "partition": [42], "conditions": [{"path": "total", "greater": 5}], "limit": 1});
    let first = call("Lookup", &lookup.to_string()).await.json();
    assert_eq!(first["rows"][0]["orderBy"], json!({"total": 20.15}));
    lookup["cursor"] = first["cursor"].clone();
    let second = call("Lookup", &lookup.to_string()).await;
    assert_eq!(second.json()["rows"][0]["sourceKey"], "é");
    assert!(second.text().contains(r#""total":12345678901234567890.10"#), "{second:?}");

    for (field, value, bytes) in
        [("value", "{torn", &b"{torn"[..]), ("value", "", b""), ("value", "7", b"7"), ("valueBase64", "/w==", b"\xff")]
    {
        call("Put", &json!({"table": "t", "key": "k", field: value}).to_string()).await;
        assert_eq!(stored("k").await.body, bytes);
        assert_eq!(call("Get", r#"{"table": "t", "key": "k"}"#).await.json()["found"][field], value);
    }

    for wrong in [r#""value": null"#, r#""value": 1, "valueBase64": "MQ==""#, r#""ttlMsBase64": 5"#] {
        call("Put", &format!(r#"{{"table": "t", "key": "bad", {wrong}}}"#)).await.fails(400, "INVALID_REQUEST");
    }
    assert_eq!(stored("bad").await.status, 404);
    assert!(ask(port, "GET /v1/tables/v/rows/42", &[], b"").await.text().contains("a tag in braces"));
}
