//! No method or route ignores an idempotency key or a condition.

use bytes::Bytes;
use http_body_util::Full;
use serde_json::json;
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::http;
use tower::ServiceExt;
use trivet::server::rest::routes;

use super::client::{JSON, ask};
use crate::harness::{Cluster, now_ms, put};

const KEY: &str = "idempotency-key: once";
/// Conditions that do not hold for an existing row.
const CONDITIONS: [(&str, &str); 3] =
    [("if-match", "\"1\""), ("if-none-match", "*"), ("if-unmodified-since", "Thu, 01 Jan 1970 00:00:00 GMT")];
/// The unary methods of `Kv` that a repeat cannot harm.
const HARMLESS: [&str; 8] = ["Get", "BatchGet", "ScanPage", "Lookup", "History", "ChangesPage", "Snapshot", "Claim"];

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
        (_, "CreateOrder" | "Transition") => return json!({ "requestId": "own" }),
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
async fn every_grpc_method_refuses_a_condition_and_every_change_a_key_in_its_metadata() {
    let cluster = Cluster::of(1).await;
    let unary = routes().into_iter().map(|(_, path)| path).filter(|path| path.starts_with("/trivet."));
    let streams =
        ["/trivet.v1.Kv/Scan", "/trivet.v1.Kv/Changes", "/trivet.v1.Kv/Pipeline", "/trivet.queue.v1.Queue/Receive"];
    let is_refused = async |path: &'static str, name: &'static str, value: &str| {
        let request = http::Request::post(path).header("content-type", "application/grpc").header(name, value);
        let empty_message = Body::new(Full::new(Bytes::from_static(&[0; 5])));
        let response = cluster.bare(1).oneshot(request.body(empty_message).expect("valid")).await.expect("a response");
        Status::from_header_map(response.headers()).is_some_and(|status| status.message().to_lowercase().contains(name))
    };

    let reads = "Get BatchGet Scan Lookup History Changes Snapshot List Describe Topology Status SlowCalls TableLoads \
                 Checksum Balance Capacity Switches Limits ExportAccess WhoAmI Callers UserStats Count";
    for path in unary.chain(streams) {
        for (name, value) in CONDITIONS {
            assert!(is_refused(path, name, value).await, "{path} ignores {name}");
        }
        let only_reads = reads.split_whitespace().any(|name| path.contains(&format!("/{name}")));
        assert_eq!(is_refused(path, "idempotency-key", "once").await, !only_reads, "{path}");
    }
}
