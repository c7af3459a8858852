//! Operators can see what goes wrong: in the status, the slow log, traces, metrics and alerts.

pub mod collector;
mod prometheus;

use std::time::Duration;

use collector::{Collector, attribute};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use serde_json::Value;
use tokio::net::{TcpListener, TcpSocket};
use trivet_base::runtime::Clock;
use trivet_base::types::{ProblemCode, TraceParent};
use trivet_client::{Client, Options};

use crate::harness::{Cluster, Shim, batch, client_options, delete, eventually, get, put, set};
use crate::load::connect;

/// Waits until `cluster status` and the metrics of some node show a problem. Returns the page of these metrics.
pub async fn reported(cluster: &Cluster, code: ProblemCode) -> String {
    eventually("the status and a gauge show the problem", || async {
        let status = cluster.trivet(&["cluster", "status", "-o", "json"]);
        let parsed: Value = serde_json::from_str(&status.out).map_err(|_| status.said())?;
        // The usual remedies need a majority.
        let is_stuck = status.out.contains("no majority is left");
        let remedy = if is_stuck { "Start the" } else { code.remedy() };
        let has_remedy = |found: &Value| found["remedy"].as_str().is_some_and(|text| text.starts_with(remedy));
        find(&parsed["findings"], |found| found["code"] == code.as_str() && has_remedy(found))?;
        let series = format!("trivet_problems{{code=\"{}\"", code.as_str());
        // A frozen node would never send its metrics.
        let alive = |id: &u64| find(&parsed["nodes"], |node| node["id"] == *id && node["alive"] == true).is_ok();
        for id in cluster.ids().into_iter().filter(alive) {
            let page = cluster.metrics(id).await;
            if page.lines().any(|line| line.starts_with(&series) && !line.ends_with(" 0")) {
                return Ok(page);
            }
        }
        Err(format!("{series} is 0"))
    })
    .await
}

fn find(list: &Value, wanted: impl Fn(&Value) -> bool) -> Result<Value, String> {
    list.as_array().expect("a list").iter().find(|item| wanted(item)).cloned().ok_or_else(|| list.to_string())
}

/// Nodes that export their spans to a collector. They are not started yet.
async fn with_collector(nodes: u64) -> (Cluster, Collector) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let setting = format!("trace.endpoint={}", listener.local_addr().expect("bound"));
    (Cluster::of_nodes(nodes, |node| node.settings.push(setting.clone())), Collector::on(listener))
}

async fn start_with_table(cluster: &mut Cluster) {
    for id in cluster.ids() {
        cluster.start(id);
    }
    cluster.healthy().await;
    cluster.create_hash_table("t", 1).await;
}

fn parent(number: u8) -> TraceParent {
    TraceParent { trace: [number; 16], span: [number; 8], sampled: true }
}

fn traced<T>(message: T, parent: impl ToString) -> tonic::Request<T> {
    let mut request = tonic::Request::new(message);
    request.metadata_mut().insert("traceparent", parent.to_string().parse().expect("ASCII"));
    for line in ["ot=th:c, nonsense", &format!("shop=1,long={}", "x".repeat(600))] {
        request.metadata_mut().append("tracestate", line.parse().expect("ASCII"));
    }
    request
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn a_slow_disk_shows_in_the_slow_log_a_trace_the_alert_and_the_status_with_one_code_and_remedy() {
    let (mut cluster, collector) = with_collector(1).await;
    let Some(shim) = Shim::of_node(&mut cluster, 1) else { return };
    start_with_table(&mut cluster).await;
    let (code, table) = (ProblemCode::DiskSlow, connect(&cluster).await.table("t"));
    let advice = format!("DISK_SLOW: {}", code.remedy());

    shim.delay_syncs(Duration::from_millis(350));
    let status = eventually("the status warns, and the cluster stays healthy", || async {
        table.put("secret-key", "secret-value").await.map_err(|error| error.to_string())?;
        let status = cluster.trivet(&["cluster", "status"]);
        let warns = status.code == 0 && status.out.contains("warning: node 1: the disk is slow");
        if warns { Ok(status.out) } else { Err(status.said()) }
    })
    .await;
    assert!(status.contains(&advice), "{status}");
    for _ in 0..5 {
        table.put("secret-key", "secret-value").await.expect("written");
    }
    prometheus::assert_alerts(&reported(&cluster, code).await, &[code]);

    let calls = cluster.trivet(&["slow", "-o", "json"]).json();
    let call = find(&calls, |call| call["problem"] == code.as_str()).expect("a call names the disk");
    assert!(call["table"] == "t" && call["remedy"] == code.remedy() && call["waits_us"]["disk"].is_u64(), "{call}");
    let text = cluster.trivet(&["slow"]).ok();
    assert!(text.contains(&advice), "{text}");
    assert_eq!(cluster.trivet(&["slow", "--limit", "2", "-o", "jsonl"]).ok().lines().count(), 2);

    let trace = call["trace"].as_str().expect("a slow call is traced");
    let id = u128::from_str_radix(trace, 16).expect("hexadecimal").to_be_bytes();
    let span = collector.span(|span| span.trace_id == id).await;
    assert_eq!(attribute(&span, "trivet.problem"), code.as_str());
    assert_eq!(attribute(&span, "trivet.remedy"), code.remedy());
    assert_eq!(attribute(&span, "trivet.wait.disk_us"), call["waits_us"]["disk"]);
    assert_eq!((span.end_time_unix_nano - span.start_time_unix_nano) / 1_000, call["took_us"]);

    let log = cluster.node(1).log_tail(1_000);
    assert!(log.lines().any(|line| ["slow call", "DISK_SLOW", trace].iter().all(|part| line.contains(part))), "{log}");
    assert!(call["key"] == "secret-key" && !calls.to_string().contains("secret-value"), "{calls}");
    let all = format!("{log} {:?}", collector.spans());
    assert!(!all.contains("secret"), "{all}");
}

#[tokio::test(flavor = "multi_thread")]
async fn spans_continue_the_trace_of_the_caller_across_nodes() {
    let (mut cluster, collector) = with_collector(3).await;
    start_with_table(&mut cluster).await;
    for id in cluster.ids() {
        let unsampled = TraceParent { sampled: false, ..parent(9) };
        cluster.kv(id).get(traced(get("t", "k"), unsampled)).await.expect("read");
        cluster.kv(id).get(traced(get("t", "k"), "00-nonsense")).await.expect("a malformed context is ignored");
        cluster.kv(id).get(traced(get("t", "k"), parent(1))).await.expect("read");
    }
    let forwarded =
        collector.span(|span| span.trace_id == parent(1).trace && span.parent_span_id != parent(1).span).await;
    let first = collector.span(|span| span.span_id == forwarded.parent_span_id).await;
    assert_eq!((&*first.name, &*first.parent_span_id), ("get t", &parent(1).span[..]));
    assert_eq!((&*first.trace_state, first.flags), ("ot=th:c,shop=1", 0x301));
    assert!(attribute(&first, "trivet.wait.forward_us").is_u64(), "{first:?}");
    // Each node exports in order, so a span of the first call would have arrived.
    assert!(collector.spans().iter().all(|span| span.trace_id != parent(9).trace));

    for (pipelined, parent) in [(true, parent(2)), (false, parent(3))] {
        let options = Options { pipelined, ..client_options() };
        let client = Client::connect_with(&cluster.endpoints(), options, Clock::system()).await.expect("connected");
        client.table("t").traced(parent).put("k", "v").await.expect("written");
        client.traced(parent).table("t").get("k").await.expect("read");
        for wait in ["trivet.wait.replication_us", "trivet.wait.quorum_us"] {
            collector.span(|span| span.trace_id == parent.trace && attribute(span, wait).is_u64()).await;
        }
    }

    cluster.kv(1).get(traced(get("unknown", "k"), parent(4))).await.expect_err("no such table");
    let failed = collector.span(|span| span.trace_id == parent(4).trace).await;
    assert_eq!(failed.status.expect("an error").message, "UNKNOWN_TABLE");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_dead_or_silent_collector_fails_no_call_and_gets_spans_when_it_returns() {
    // The port belongs to this test, and refuses connections until it listens.
    let socket = TcpSocket::new_v4().expect("a socket");
    socket.bind(([127, 0, 0, 1], 0).into()).expect("a port");
    let settings =
        [format!("trace.endpoint=http://{}", socket.local_addr().expect("bound")), "trace.sample_one_in=1".into()];
    let mut cluster = Cluster::of_nodes(1, |node| node.settings.extend(settings.clone()));
    start_with_table(&mut cluster).await;
    let one_more_is_dropped = async || {
        let before = cluster.metric(1, "trivet_spans_dropped_total").await;
        cluster.kv(1).put(put("t", "k", "v")).await.expect("written");
        eventually("the span is dropped", || async {
            (cluster.metric(1, "trivet_spans_dropped_total").await > before).then_some(()).ok_or("not yet")
        })
        .await;
    };
    for _ in 0..3 {
        one_more_is_dropped().await;
    }
    let log = cluster.node(1).log_tail(1_000);
    assert_eq!(log.matches("the trace collector accepts no spans").count(), 1, "{log}");

    let silent = socket.listen(8).expect("listening");
    one_more_is_dropped().await;

    let collector = Collector::on(silent);
    cluster.kv(1).get(get("t", "k")).await.expect("read");
    collector.span(|span| span.name == "get t").await;
    assert_eq!(cluster.stop(1), 0);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn problems_and_slow_calls_are_visible_without_a_quorum() {
    let mut cluster = Cluster::with_table(3).await;
    // A frozen node accepts connections, so only a timeout reveals it.
    cluster.pause(3);
    prometheus::assert_alerts(&reported(&cluster, ProblemCode::NodeDown).await, &[ProblemCode::NodeDown]);
    // A leader may keep its role when it loses its followers, so the survivor is restarted.
    cluster.kill(2);
    cluster.kill(3);
    cluster.crash(1);
    reported(&cluster, ProblemCode::NoLeader).await;
    reported(&cluster, ProblemCode::NodeDown).await;

    eventually("a call whose caller gave up is in the slow log", || async {
        let _ = tokio::time::timeout(Duration::from_secs(1), cluster.kv(1).get(get("t", "k"))).await;
        let slow = cluster.trivet(&["slow", "-o", "json"]);
        assert!(slow.err.contains("the calls of node 3 are missing"), "{slow:?}");
        find(&slow.json(), |call| call["failure"] == "CANCELLED" && call["problem"] == "NO_LEADER")
    })
    .await;

    cluster.start(2);
    cluster.start(3);
    for id in cluster.ids() {
        eventually("the gauges of errors return to 0", || async {
            let page = cluster.metrics(id).await;
            let raised = page.lines().find(|line| line.contains("severity=\"error\"") && !line.ends_with(" 0"));
            raised.map_or(Ok(()), |line| Err(line.to_owned()))
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_overdue_backup_and_missing_copies_are_warnings() {
    let cluster = Cluster::with_table(1).await;
    cluster.trivet(&["backup", &cluster.root().join("backups").to_string_lossy(), "--hold", "1s"]).ok();
    reported(&cluster, ProblemCode::BackupOverdue).await;
    reported(&cluster, ProblemCode::ReplicasMissing).await;
    cluster.healthy().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn tables_show_their_rows_and_count_each_call_once() {
    let cluster = Cluster::with_table(3).await;
    cluster.create_hash_table("empty", 1).await;
    for number in 0..30 {
        cluster.kv(number % 3 + 1).put(put("t", (number % 20).to_string(), "v")).await.expect("written");
    }
    cluster.kv(1).batch(batch("t", vec![], vec![delete("0")])).await.expect("deleted");
    eventually("the list shows rows and reads", || async {
        cluster.kv(2).get(get("t", "1")).await.expect("read");
        let list = cluster.trivet(&["table", "list", "--sort", "rows", "-o", "json"]).json();
        let busy = list[0]["name"] == "t" && list[0]["rows"] == 19 && list[0]["reads_per_second"] != 0;
        if busy && list[1]["rows"] == 0 && list[1]["reads_per_second"] == 0 { Ok(()) } else { Err(list.to_string()) }
    })
    .await;
    for (id, sent) in [(1, 11.0), (2, 10.0), (3, 10.0)] {
        eventually("the node counts the writes that it received from clients", || async {
            let counted = cluster.metric(id, r#"trivet_table_calls_total{table="t",kind="write"}"#).await;
            if counted == sent { Ok(()) } else { Err(counted) }
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn the_rows_of_a_large_shard_are_estimated() {
    let limits = ["limits.batch_operations_max=50000", "limits.batch_bytes_max=8000000"];
    let mut cluster = Cluster::of_nodes(1, |node| node.settings.extend(limits.map(String::from)));
    start_with_table(&mut cluster).await;

    // A node flushes its write buffer soon after its start, and the size of a shard with a sorted file omits the rows in
    // memory. No flush can divide a single batch.
    let mut random = SmallRng::seed_from_u64(1);
    let rows = (0..50_000).map(|row| set(format!("{{tag}}{row}"), random.random::<[u8; 100]>())).collect();
    cluster.kv(1).batch(batch("t", vec![], rows)).await.expect("written");
    eventually("rows in memory have a size", || async {
        let tables = cluster.trivet(&["table", "list", "--sort", "size", "-o", "json"]).json();
        find(&tables, |table| table["bytes"].as_u64() > Some(4_000_000))
    })
    .await;

    // The next write makes the applied rows durable, so the restart moves them into a sorted file.
    cluster.kv(1).put(put("t", "last", "v")).await.expect("written");
    cluster.crash(1);
    cluster.healthy().await;
    eventually("rows and size are about right", || async {
        find(&cluster.trivet(&["table", "list", "--sort", "size", "-o", "json"]).json(), |table| {
            table["bytes"].as_u64() > Some(4_000_000) && (45_000..55_000).contains(&table["rows"].as_u64().unwrap_or(0))
        })
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn the_rows_of_a_view_are_those_that_a_scan_shows() {
    let cluster = Cluster::of(1).await;
    cluster.trivet(&["order", "setup", "--shards", "1"]).ok();
    for key in ["a", "b", "c"] {
        cluster.trivet(&["order", "create", "--user", "42", "--key", key, "--amount", "1"]).ok();
    }
    eventually("the statistics of one user are one row", || async {
        let tables = cluster.trivet(&["table", "list", "--sort", "rows", "-o", "json"]).json();
        find(&tables, |table| table["name"] == "user_stats" && table["rows"] == 1)
    })
    .await;
}
