//! No HTTP method or route ignores an idempotency key or a condition.

use serde_json::json;
use trivet_server::rest::routes;

use super::client::{JSON, ask};
use crate::harness::{Cluster, now_ms, put};

const KEY: &str = "idempotency-key: once";
/// Conditions that do not hold for an existing row.
const CONDITIONS: [(&str, &str); 3] =
    [("if-match", "\"1\""), ("if-none-match", "*"), ("if-unmodified-since", "Thu, 01 Jan 1970 00:00:00 GMT")];
/// The unary methods of `Kv` that a repeat cannot harm.
const HARMLESS: [&str; 10] = [
    "Get",
    "BatchGet",
    "ScanPage",
    "Lookup",
    "FilteredScan",
    "FilteredLookup",
    "History",
    "ChangesPage",
    "Snapshot",
    "Claim",
];

/// A message that a method refuses only if it looks at the key: it has an id of its own, or cannot be protected.
fn message_beside_key(path: &str) -> serde_json::Value {
    let mut message = match path.rsplit_once('/').expect("a method") {
        ("/trivet.v1.Kv", "Feed") => return json!({ "table": "t", "link": 1, "token": 1, "rows": [{ "key": "aw==" }] }),
        ("/trivet.v1.Kv", "Transact") => {
            json!({ "operations": [{ "table": "t", "operation": { "key": "aw==", "delete": true } }] })
        }
        ("/trivet.v1.Kv", "Batch") => json!({ "table": "t", "operations": [{ "key": "aw==", "delete": true }] }),
        ("/trivet.v1.Kv", "CompareAndSwap") => json!({ "table": "t", "key": "aw==", "absent": true }),
        ("/trivet.v1.Kv", "Rollback") => json!({ "table": "t", "key": "aw==", "to": 1 }),
        ("/trivet.v1.Kv", _) => json!({ "table": "t", "key": "aw==" }),
        (_, "CreateOrder" | "Transition" | "UpdateOrder") => return json!({ "requestId": "own" }),
        (_, "Checkout") => return json!({ "order": { "requestId": "own" } }),
        _ => return json!({}),
    };
    message["request"] = json!({ "issuedMs": now_ms() });
    message
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn every_http_route_honours_or_refuses_a_key_and_a_condition() {
    let cluster = Cluster::with_table(1).await;
    let port = cluster.node(1).http;

    for (number, (verb, path)) in routes().into_iter().enumerate() {
        let is_method = path.starts_with("/trivet.");
        let query = if verb == "GET" || is_method || path.contains("{key}") { "" } else { "?key=k" };
        let request = format!("{verb} {}{query}", path.replace("{table}", "t").replace("{key}", "k"));
        let body: &[u8] = if path.ends_with("/increment") { br#"{"by": 1}"# } else { b"{}" };
        cluster.kv(1).put(put("t", "k", "1")).await.expect("written");

        // A read may answer the other conditions with the whole response.
        for (name, value) in &CONDITIONS[..if verb == "GET" { 1 } else { CONDITIONS.len() }] {
            let reply = ask(port, &request, &[JSON, &format!("{name}: {value}")], body).await;
            let is_refused = reply.status == 400 && reply.text().to_lowercase().contains(name);
            assert!(reply.status == 412 || is_refused, "{request} ignores {name}: {reply:?}");
        }

        let is_harmless = path.strip_prefix("/trivet.v1.Kv/").is_some_and(|name| HARMLESS.contains(&name));
        if is_method && !is_harmless {
            let reply = ask(port, &request, &[JSON, KEY], message_beside_key(path).to_string().as_bytes()).await;
            assert!(reply.status == 400 && reply.text().contains("Idempotency-Key"), "{request}: {reply:?}");
        } else if !is_method && verb != "GET" {
            let headers = [JSON, &format!("{KEY}-{number}")];
            let first = ask(port, &request, &headers, body).await;
            let repeat = ask(port, &request, &headers, body).await;
            assert!(first.status < 300 && first.header("etag") == repeat.header("etag"), "{request}: {repeat:?}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn the_grpc_port_ignores_metadata_with_the_names_of_these_headers() {
    let cluster = Cluster::with_table(1).await;
    let mut request = tonic::Request::new(put("t", "k", "1"));
    for (name, value) in CONDITIONS.into_iter().chain([("idempotency-key", "once")]) {
        request.metadata_mut().insert(name, value.parse().expect("valid"));
    }
    assert!(cluster.kv(1).put(request).await.expect("written").into_inner().applied);
}
