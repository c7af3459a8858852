//! Malformed requests and requests of other sites are refused, and change nothing.

use super::client::{Connection, JSON, ask};
use crate::harness::Cluster;

const INVALID: &str = "INVALID_REQUEST";
const DENIED: &str = "PERMISSION_DENIED";
const PUT: &str = "PUT /v1/tables/t/rows/k";
const INCREMENT: &str = "POST /v1/tables/t/rows/k/increment";
const METHOD: &str = "POST /trivet.v1.Kv/Put";
const MESSAGE: &str = r#"{"table": "t", "key": "aw==", "value": "Mg=="}"#;

/// Requests with their headers and bodies, and the status and the reason that they get.
const CASES: &[(&str, &[&str], &str, u16, &str)] = &[
    (PUT, &["host: evil.example"], "2", 403, DENIED),
    (PUT, &["x-forwarded-for: 192.0.2.1"], "2", 403, DENIED),
    ("GET /v1/tables/t/rows/k", &["host: evil.example"], "", 403, DENIED),
    ("GET /metrics", &["host: evil.example"], "", 403, DENIED),
    ("GET /v1/tables/t/rows/k", &["sec-fetch-site: cross-site"], "", 403, DENIED),
    ("GET /v1/tables/t/changes", &["origin: http://localhost:3000"], "", 403, DENIED),
    ("OPTIONS /v1/tables/t/rows/k", &["origin: http://evil.example"], "", 403, DENIED),
    (METHOD, &[JSON, "sec-fetch-site: same-site"], MESSAGE, 403, DENIED),
    (METHOD, &[JSON, "origin: null"], MESSAGE, 403, DENIED),
    (METHOD, &[], MESSAGE, 415, INVALID),
    (METHOD, &["content-type: text/plain; application/json"], MESSAGE, 415, INVALID),
    (INCREMENT, &["content-type: application/x-www-form-urlencoded"], r#"{"by": 1}"#, 415, INVALID),
    (PUT, &["content-encoding: gzip"], "2", 415, INVALID),
    (PUT, &["transfer-encoding: gzip, chunked"], "1\r\n2\r\n0\r\n\r\n", 501, INVALID),
    (PUT, &["host: localhost", "host: localhost"], "2", 400, INVALID),
    (INCREMENT, &[JSON], r#"{"by": 1, "at_most": 0, "at_most": 9}"#, 400, INVALID),
    (PUT, &["content-length: 1048577"], "", 413, "VALUE_TOO_LARGE"),
    (METHOD, &[JSON, "content-length: 1000000000"], "", 413, "BATCH_TOO_LARGE"),
    (METHOD, &[JSON], r#"{"table": "t", "key": "aw==", "ttl": "1"}"#, 400, INVALID),
    (METHOD, &[JSON], r#"{"table": "t", "key": "not base64!"}"#, 400, INVALID),
    (METHOD, &[JSON], r#"{"table": "t", "key": "aw=="} {}"#, 400, INVALID),
    (METHOD, &[JSON], r#"{"table": "t", "key": "aw==", "ttlMs": 1, "ttl_ms": 9000}"#, 400, INVALID),
    ("POST /trivet.v1.Kv/Put?ttl=1s", &[JSON], MESSAGE, 400, INVALID),
    ("GET /trivet.v1.Kv/Put", &[], "", 405, INVALID),
    ("POST /trivet.v1.Kv/Changes", &[JSON], "{}", 404, INVALID),
    ("POST /trivet.internal.Peer/Ask", &[JSON], "{}", 404, INVALID),
    (INCREMENT, &[JSON], r#"{"by": 1, "atleast": 5}"#, 400, INVALID),
    (INCREMENT, &[JSON], r#"{"by": 1.5}"#, 400, INVALID),
    (INCREMENT, &[JSON], "[1, 0, 9]", 400, INVALID),
    ("PUT /v1/tables/t/rows/k?tll=1s", &[], "2", 400, INVALID),
    ("PUT /v1/tables/t/rows/k?ttl=5", &[], "2", 400, INVALID),
    ("PUT /v1/tables/t/rows/k?ttl=1s&ttl=2s", &[], "2", 400, INVALID),
    ("PUT /v1/tables/t/rows/k?key=other", &[], "2", 400, INVALID),
    ("PUT /v1/tables/t/rows/k%zz", &[], "2", 400, INVALID),
    ("PUT /v1/tables/t/rows/k/l", &[], "2", 404, INVALID),
    ("PATCH /v1/tables/t/rows/k", &[], "2", 405, INVALID),
    ("DELETE /v1/tables/t/rows", &[], "", 400, INVALID),
    ("DELETE /v1/tables/t/rows/", &[], "", 400, "EMPTY_KEY"),
    (METHOD, &[JSON, "if-match: \"17\""], MESSAGE, 400, INVALID),
    (METHOD, &[JSON, "if-none-match: *"], MESSAGE, 400, INVALID),
    (PUT, &["if-match: 17"], "2", 400, INVALID),
    (PUT, &["if-none-match: \"17\""], "2", 400, INVALID),
    (PUT, &["idempotency-key: a", "idempotency-key: b"], "2", 400, INVALID),
    (PUT, &["trivet-timeout: soon"], "2", 400, INVALID),
    (PUT, &["trivet-class: vip"], "2", 400, INVALID),
    ("GET /v1/tables/t/rows/k?max_age=1s&as_of=1", &[], "", 400, INVALID),
    ("GET /v1/tables/t/rows?tag=a&prefix=b", &[], "", 400, INVALID),
    ("GET /v1/tables/t/rows?key=k&limit=1", &[], "", 400, INVALID),
    ("GET /v1/tables/t/rows?cursor=!", &[], "", 400, "INVALID_CURSOR"),
    ("GET /v1/tables/t/changes", &["last-event-id: AAAA"], "", 400, "INVALID_CURSOR"),
    ("GET /v1/tables/missing/changes", &[], "", 404, "UNKNOWN_TABLE"),
];

#[tokio::test(flavor = "multi_thread")]
async fn bad_requests_and_other_sites_are_refused_and_the_setting_closes_the_routes() {
    let mut cluster = Cluster::of(1).await;
    cluster.create_hash_table("t", 1).await;
    let port = cluster.node(1).http;
    assert_eq!(ask(port, PUT, &["origin: http://localhost"], b"1").await.status, 204);
    let before = ask(port, "GET /v1/tables/t/rows", &[], b"").await.json();
    let mut wrong = Vec::new();
    for &(request, headers, body, status, reason) in CASES {
        let reply = ask(port, request, headers, body.as_bytes()).await;
        let is_closed =
            reply.header("cache-control") == "no-store" && reply.header("access-control-allow-origin").is_empty();
        if reply.status != status || reply.json()["reason"] != reason || !is_closed {
            wrong.push(format!("{request} {headers:?}: {reply:?}"));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
    assert_eq!(ask(port, "PATCH /v1/tables/t/rows/k", &[], b"").await.header("allow"), "GET, PUT, DELETE, HEAD");
    let mut nameless = Connection::open(port).await.expect("connected");
    nameless.write(b"DELETE /v1/tables/t/rows/k HTTP/1.1\r\n\r\n").await.expect("written");
    assert_eq!(nameless.head().await.expect("a response").status, 400);
    let chunks = format!("1001\r\n{}\r\n0\r\n\r\n", " ".repeat(0x1001));
    ask(port, INCREMENT, &[JSON, "transfer-encoding: chunked"], chunks.as_bytes()).await.fails(413, INVALID);
    assert_eq!(ask(port, "GET /v1/tables/t/rows", &[], b"").await.json(), before);

    cluster.node_mut(1).settings.push("http_data=off".into());
    cluster.crash(1);
    cluster.healthy().await;
    let closed = ask(port, METHOD, &[JSON], MESSAGE.as_bytes()).await;
    closed.fails(403, DENIED);
    assert!(closed.text().contains("http_data"), "{closed:?}");
    assert_eq!(ask(port, "GET /api/v1/session", &[], b"").await.json()["data"], false);
}
