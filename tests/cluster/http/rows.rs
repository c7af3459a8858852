//! The row routes on one node: a naive model of reads and writes, and the headers of caches, keys and rules.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::client::{Connection, JSON, ask, encoded};
use super::fuzz::Dice;
use crate::harness::{Cluster, eventually, now_ms, rounds};
use crate::splits::create_range_table;

const KEYS: [&[u8]; 8] = [b"a", b"a/b", b"..", b"%41", b"a+b c", b"increment", b"{t}?#&=", b"\xff\x00"];
const VALUES: [&[u8]; 5] = [b"", b"1", b"7", b"<script>\n\n", b"\xfe"];

/// A UUID of version 7 with this time and number.
pub fn uuid(ms: u64, number: u64) -> String {
    format!("{:08x}-{:04x}-7000-8000-{number:012x}", ms >> 16, ms & 0xffff)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_row_routes_agree_with_a_model_and_send_the_documented_headers() {
    let mut cluster = super::open_cluster(1).await;
    create_range_table(&cluster, "r").await;
    cluster.create_hash_table("t", 1).await;
    let port = cluster.node(1).http;
    for seed in 0..rounds(1) {
        agree_with_a_model(port, Dice(seed.into())).await;
    }
    reads_state_their_freshness(port).await;
    the_description_declares_headers_and_required_fields(port).await;
    keys_protect_writes(port).await;
    rules_apply(&cluster).await;

    let mut stream = Connection::follow(port, "/v1/tables/t/changes", "").await;
    assert!(stream.event().await.expect("the start position").contains_key("id"));
    assert_eq!(tokio::task::block_in_place(|| cluster.stop(1)), 0);
    let mut last = Default::default();
    while let Ok(event) = stream.event().await {
        last = event;
    }
    assert!(last["event"] == "failure" && last["data"].contains("NOT_READY"), "{last:?}");
}

async fn agree_with_a_model(port: u16, mut dice: Dice) {
    // The value and the entity tag of each row.
    let mut model: BTreeMap<&[u8], (Vec<u8>, String)> = BTreeMap::new();
    for key in KEYS {
        ask(port, &format!("DELETE /v1/tables/r/rows?key={}", encoded(key)), &[], b"").await;
    }
    for step in 0..400 {
        let (key, value) = (dice.pick(&KEYS), dice.pick(&VALUES));
        let (row, increment) = match (encoded(key), dice.pick(&[true, false])) {
            (key, true) => (format!("rows/{key}"), format!("rows/{key}/increment")),
            (key, false) => (format!("rows?key={}", key.replace("%20", "+")), format!("increment?key={key}")),
        };
        let current = model.get(key).cloned();
        let tag = current.as_ref().map_or("\"1\"", |(_, tag)| tag.as_str());
        let (condition, holds) = dice.pick(&[
            ("accept: */*".to_owned(), true),
            ("accept: */*".to_owned(), true),
            (format!("if-match: {tag}"), current.is_some()),
            ("if-match: \"2\"".to_owned(), false),
            (format!("if-match: \"2\", {tag}"), current.is_some()),
            ("if-match: \"2\"\r\nif-match: \"3\"".to_owned(), false),
            (format!("if-match: {tag}\r\nif-unmodified-since: Sat, 01 Jan 2000 00:00:00 GMT"), current.is_some()),
            ("if-match: *".to_owned(), current.is_some()),
            ("if-none-match: *".to_owned(), current.is_none()),
        ]);
        let verb = dice.pick(&["GET", "PUT", "PUT", "DELETE", "POST"]);
        let (path, body) =
            if verb == "POST" { (increment, &br#"{"by": -1, "at_least": 0}"#[..]) } else { (row, value) };
        let body = if matches!(verb, "GET" | "DELETE") { &[][..] } else { body };
        let reply = ask(port, &format!("{verb} /v1/tables/r/{path}"), &[condition.as_str(), JSON], body).await;
        let number = current.as_ref().map_or(Some(0), |(value, _)| String::from_utf8_lossy(value).parse::<i64>().ok());
        let etag = reply.header("etag").to_owned();
        let status = match (verb, &current) {
            ("GET", None) => 404,
            ("GET", Some(_)) if !holds && condition.starts_with("if-none-match") => 304,
            _ if !holds => 412,
            ("GET", Some((value, tag))) => {
                assert_eq!((&reply.body[..], &etag), (&value[..], tag), "step {step}");
                assert_eq!(reply.header("content-type"), "application/octet-stream");
                200
            }
            ("PUT", _) => {
                model.insert(key, (value.to_vec(), etag));
                204
            }
            ("DELETE", _) => {
                model.remove(key);
                204
            }
            _ => match number.filter(|number| *number > 0).map(|number| (number - 1).to_string()) {
                Some(sum) => {
                    assert_eq!(reply.json(), json!({ "value": sum, "version": etag.trim_matches('"') }));
                    model.insert(key, (sum.into_bytes(), etag));
                    200
                }
                None => 409,
            },
        };
        assert_eq!(reply.status, status, "step {step}: {verb} {path} with {condition}: {reply:?}");
    }

    let (mut found, mut cursor) = (Vec::new(), Some(String::new()));
    while let Some(after) = cursor {
        let page = ask(port, &format!("GET /v1/tables/r/rows?limit=2&cursor={after}"), &[], b"").await.json();
        found.extend(page["rows"].as_array().expect("rows").iter().cloned());
        cursor = page["cursor"].as_str().map(str::to_owned);
    }
    let shown = |(key, (value, tag)): (&&[u8], &(Vec<u8>, String))| {
        let mut row = json!({ "version": tag.trim_matches('"') });
        for (name, bytes, base64) in [("key", *key, "/wA="), ("value", &value[..], "/g==")] {
            match std::str::from_utf8(bytes) {
                Ok(text) => row[name] = text.into(),
                Err(_) => row[format!("{name}_base64")] = base64.into(),
            }
        }
        row
    };
    assert_eq!(found, model.iter().map(shown).collect::<Vec<Value>>());
}

async fn reads_state_their_freshness(port: u16) {
    let get =
        async |query: &str, header: &str| ask(port, &format!("GET /v1/tables/t/rows/{query}"), &[header], b"").await;
    let first = ask(port, "PUT /v1/tables/t/rows/k", &[], b"old").await;
    let second = ask(port, "PUT /v1/tables/t/rows/k?ttl=1h", &[], b"new").await;
    assert_eq!(get("k", JSON).await.header("cache-control"), "no-store");
    let past = get(&format!("k?as_of={}", first.header("etag").trim_matches('"')), JSON).await;
    assert_eq!((past.text().as_str(), past.header("cache-control")), ("old", "no-store"));

    let unchanged = get("k?max_age=1m", &format!("if-none-match: \"1\", W/{}", second.header("etag"))).await;
    assert_eq!((unchanged.status, unchanged.header("cache-control")), (304, "private, max-age=60"));
    assert!(unchanged.header("age").parse::<u64>().is_ok_and(|age| age >= 1), "{unchanged:?}");
    assert_eq!(get("absent?max_age=1m", JSON).await.header("cache-control"), "private, max-age=60");
    for path in ["/k?max_age=7d", "?max_age=7d"] {
        let reply = ask(port, &format!("GET /v1/tables/t/rows{path}"), &[], b"").await;
        let seconds = |text: &str| text.trim_start_matches("private, max-age=").parse::<u64>().expect("seconds");
        let left = seconds(reply.header("cache-control")) - seconds(reply.header("age"));
        assert!((3_000..=3_600).contains(&left), "the expiry limits the lifetime: {reply:?}");
    }
}

async fn the_description_declares_headers_and_required_fields(port: u16) {
    let document = ask(port, "GET /openapi.json", &[], b"").await.json();
    let read = &document["paths"]["/v1/tables/{table}/rows/{key}"]["get"];
    let reply = ask(port, "GET /v1/tables/t/rows/k?max_age=1m", &[], b"").await;
    for name in ["ETag", "Age", "Cache-Control", "Trivet-As-Of", "Trivet-Expires-Ms"] {
        assert!(read["responses"]["200"]["headers"][name].is_object(), "{name}");
        assert_ne!(reply.header(&name.to_lowercase()), "", "{name}");
    }
    assert!(read["parameters"].as_array().expect("a list").iter().any(|one| one["name"] == "Trivet-Timeout"));

    let required = |name: &str| &document["components"]["schemas"][name]["required"];
    assert_eq!(*required("trivet.v1.WriteResponse"), json!(["applied", "version", "integers"]));
    assert!(required("trivet.v1.Operation").is_null(), "a request may leave out any field");
}

async fn keys_protect_writes(port: u16) {
    let post = async |path: &str, key: &str, body: &str| {
        ask(port, &format!("POST {path}"), &[JSON, &format!("idempotency-key: {key}")], body.as_bytes()).await
    };
    let (path, by_one) = ("/v1/tables/t/rows/n/increment", r#"{"by": 1}"#);
    for (key, sum) in [(uuid(now_ms(), 1), "1"), ("order-17".to_owned(), "2")] {
        for _ in 0..2 {
            assert_eq!(post(path, &key, by_one).await.json()["value"], sum);
        }
        post(path, &key, r#"{"by": 2}"#).await.fails(422, "REQUEST_MISMATCH");
    }
    post("/v1/tables/t/rows/other/increment", "order-17", by_one).await.fails(422, "REQUEST_MISMATCH");
    post(path, &uuid(now_ms() - 3_600_000, 2), by_one).await.fails(410, "REQUEST_EXPIRED");

    let transaction = r#"{"operations": [{"table": "t", "operation": {"key": "bg==", "increment": "1"}}]}"#;
    for _ in 0..2 {
        assert_eq!(post("/trivet.v1.Kv/Transact", "order-18", transaction).await.json()["integers"][0]["value"], "3");
    }
    let listed = format!("if-match: \"2\", {}", ask(port, "GET /v1/tables/t/rows/n", &[], b"").await.header("etag"));
    for _ in 0..2 {
        let reply =
            ask(port, &format!("POST {path}"), &[JSON, &listed, "idempotency-key: list"], by_one.as_bytes()).await;
        assert_eq!(reply.json()["value"], "4");
    }
    let with_id = format!(r#"{{"table": "t", "key": "bg==", "request": {{"issuedMs": {}}}}}"#, now_ms());
    post("/trivet.v1.Kv/Increment", "order-19", &with_id).await.fails(400, "INVALID_REQUEST");
    post("/trivet.v1.Table/List", "order-19", "{}").await.fails(400, "INVALID_REQUEST");
}

async fn rules_apply(cluster: &Cluster) {
    let port = cluster.node(1).http;
    cluster.trivet(&["order", "setup"]).ok();
    let order = br#"{"businessKey": "cart-1", "userId": "42", "amount": "12.50"}"#;
    let create = "POST /trivet.orders.v1.Orders/CreateOrder";
    let created = ask(port, create, &[JSON, "idempotency-key: click-1"], order).await;
    assert!(created.status == 200 && created.text().contains(r#""requestId":"click-1""#), "{created:?}");

    let rules = "[bots]\nmatch = { user = \"bot\" }\nrefuse = true\n\
                 [rare]\nmatch = { address = \"127.0.0.1\", user = \"crawler\" }\nlimit = \"1/h per user\"\n";
    let change = json!({ "definitions": rules }).to_string();
    let applied = ask(port, "POST /trivet.v1.Rule/Apply", &[JSON], change.as_bytes()).await;
    assert_eq!(applied.status, 200, "{applied:?}");
    let limited = eventually("the limit is reached", || async move {
        let reply = ask(port, "GET /v1/tables/t/rows/k", &["trivet-user: crawler"], b"").await;
        if reply.status == 429 { Ok(reply) } else { Err(reply) }
    })
    .await;
    assert!(limited.header("retry-after").parse::<u64>().is_ok_and(|seconds| seconds > 1), "{limited:?}");

    let stored = async || ask(port, "GET /v1/tables/trivet.idempotency/rows", &[], b"").await.json()["rows"].clone();
    let before = stored().await;
    let refused = ask(port, "PUT /v1/tables/t/rows/k", &["trivet-user: bot", "idempotency-key: spam"], b"x").await;
    refused.fails(403, "REFUSED_BY_RULE");
    assert_eq!(stored().await, before, "a refused write stores no key");
}
