//! What a newcomer with curl meets: tables that go away under a follower, mistakes in requests, and restored rules.

use std::io::{BufRead, BufReader, Read};
use std::process::{Child, Command, Stdio};

use serde_json::{Value, json};

use crate::harness::Cluster;
use crate::http::client as http;
use crate::rules::{apply, client};

/// Starts curl. The node gets more time than curl, so a request that lasts until its deadline gets no response.
fn curl(cluster: &Cluster, path: &str, body: Option<&str>) -> Child {
    let mut command = Command::new("curl");
    command.args(["-sN", "--noproxy", "*", "--max-time", "40", "-H", "trivet-timeout: 60s"]);
    if let Some(body) = body {
        command.args(["-H", "content-type: application/json", "--data-binary", body]);
    }
    let url = format!("http://127.0.0.1:{}{path}", cluster.node(1).http);
    command.arg(url).stdout(Stdio::piped()).spawn().expect("curl starts")
}

fn answer(curl: Child) -> Value {
    let output = curl.wait_with_output().expect("curl ends");
    serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {output:?}"))
}

fn ask(cluster: &Cluster, path: &str, body: Option<&str>) -> Value {
    answer(curl(cluster, path, body))
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn a_follower_learns_at_once_that_its_table_was_truncated_or_dropped() {
    let cluster = Cluster::of(1).await;
    cluster.create_hash_table("z", 4).await;
    for (command, reason) in [("truncate", "INVALID_CURSOR"), ("drop", "UNKNOWN_TABLE")] {
        let start = ask(&cluster, "/trivet.v1.Kv/ChangesPage", Some(r#"{"table": "z"}"#));
        let request = json!({ "table": "z", "cursor": start["cursor"], "waitMs": 55_000 }).to_string();
        let page = curl(&cluster, "/trivet.v1.Kv/ChangesPage", Some(&request));
        let mut stream = curl(&cluster, "/v1/tables/z/changes", None);
        let (mut events, mut text) = (BufReader::new(stream.stdout.take().expect("piped")), String::new());
        // After the second id, the stream waits at the shards.
        while text.matches("id: ").count() < 2 {
            assert!(events.read_line(&mut text).expect("a line") > 0, "{text}");
        }
        cluster.trivet(&["table", command, "z", "--yes"]).ok();
        events.read_to_string(&mut text).expect("events");
        stream.wait().expect("curl ends");
        assert!(text.contains("event: failure") && text.contains(reason), "{command}: {text}");
        assert_eq!(answer(page)["reason"], reason, "{command}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn common_forms_are_accepted_and_errors_name_the_next_step() {
    let cluster = Cluster::of(1).await;
    cluster.trivet(&["table", "create", "r", "--range"]).ok();
    cluster.trivet(&["order", "setup"]).ok();
    let increment = |key: &str, body| ask(&cluster, &format!("/v1/tables/r/rows/{key}/increment"), Some(body));
    assert_eq!(increment("a", r#"{"by": "2", "at_least": "-1"}"#)["value"], "2");
    assert_eq!(increment("b", "\u{feff}{\"by\": 3}")["value"], "3");
    assert_eq!(increment("b", r#"{"by": "many"}"#)["reason"], "INVALID_REQUEST");
    let found = ask(&cluster, "/trivet.v1.Kv/Get", Some("\u{feff}{\"table\": \"r\", \"key\": \"Yg==\"}"));
    assert_eq!(found["found"]["value"], "Mw==");
    for (flag, first) in [("1", "b"), ("0", "a")] {
        assert_eq!(ask(&cluster, &format!("/v1/tables/r/rows?reverse={flag}"), None)["rows"][0]["key"], first);
    }

    let order = r#"{"businessKey": "cart-1", "userId": "42", "amount": "12.50"}"#;
    let checkout = r#"{"order": {"businessKey": "c", "userId": "42", "amount": "1", "items": [{"productId": "p", "quantity": 1, "price": "1"}]}}"#;
    for (path, body, said) in [
        ("/v1/tables/r/changes?after=18446744073709551615", None, "lies in the future"),
        ("/trivet.orders.v1.Orders/CreateOrder", Some(order), "Idempotency-Key, or `requestId`"),
        ("/trivet.orders.v1.Orders/Checkout", Some(checkout), "Idempotency-Key, or `order.requestId`"),
        ("/trivet.v1.Kv/Get", Some(r#"{"table": 5}"#), "the field `table`"),
        ("/trivet.v1.Kv/Batch", Some(r#"{"operations": [{}, {"put": {"value": "?"}}]}"#), "`operations[1].put.value`"),
        ("/trivet.v1.Kv/Get", Some(r#"{"key": 5}"#), "base64"),
        ("/trivet.queue.v1.Queue/Receive", Some("{}"), "Queue/Take"),
    ] {
        let error = ask(&cluster, path, body);
        let message = error["message"].as_str().unwrap_or_default();
        assert!(error["reason"] == "INVALID_REQUEST" && message.contains(said), "{path}: {error}");
        assert!(!message.contains("base64") || !said.contains("table"), "{path}: {error}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_check_waits_for_the_new_table_of_counters() {
    let cluster = Cluster::of(1).await;
    apply(&client(&cluster).await, "[exports]\nmatch = { action = 'export' }\nlimit = '20/day per user'").await;
    for command in ["drop", "truncate"] {
        cluster.trivet(&["table", command, "trivet.quotas", "--yes"]).ok();
        let check = br#"{"action": "export", "user": "u"}"#;
        let headers = [http::JSON, "trivet-timeout: 60s"];
        let checked = http::ask(cluster.node(1).http, "POST /trivet.v1.Rule/Check", &headers, check).await.json();
        assert_eq!((&checked["allowed"], &checked["remaining"]), (&json!(true), &json!(19)), "{command}: {checked}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restore_gives_rules_the_state_that_operators_had_decided() {
    let cluster = Cluster::of(1).await;
    cluster.create_hash_table("t", 1).await;
    let client = client(&cluster).await;
    let tripped = r#""on": false, "tripped": {"reason": "slow", "since_ms": 1, "pause_ms": 600000}"#;
    let recs = format!(r#"{{"recs": {{{tripped}, "auto_off": {{"table": "t", "latency_ms": 9000}}}}}}"#);
    apply(&client, &recs).await;
    apply(&client, "[a]\n[b]\n[sale]\nplan = { off = ['a'] }\n[night]\nplan = { off = ['b'] }").await;
    let rule = |arguments: &[&str]| cluster.trivet(&[&["rule"], arguments].concat()).ok();
    rule(&["on", "night"]);
    rule(&["on", "b"]);
    let place = cluster.root().join("backups").to_string_lossy().into_owned();
    cluster.trivet(&["backup", &place]).ok();

    rule(&["on", "sale"]);
    rule(&["on", "night"]);
    rule(&["on", "recs"]);
    apply(&client, "[recs]\nauto_off = { table = 't', latency = '8s' }").await;
    cluster.trivet(&["restore", &place, "--rules", "--replace"]).ok();
    let rules = client.admin().rules().await.expect("listed").rules;
    let states = ["sale", "a", "night", "b", "recs"].map(|name| rules[name].on);
    assert_eq!(states, [false, true, true, true, true], "{rules:?}");
    assert_eq!(rules["recs"].tripped, None);
}
