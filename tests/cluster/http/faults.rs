//! Streams of events and writes with keys, while shards split and a leader dies.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};

use serde_json::Value;

use super::client::{Connection, JSON, ask, try_to_ask};
use super::rows::uuid;
use crate::harness::{Cluster, HEALTHY_WITHIN, eventually, now_ms};
use crate::splits::split_one;

const INCREMENTS: u64 = 1_000;
const WORKERS: u64 = 20;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn events_resume_after_a_split_and_repeated_increments_count_once_when_the_leader_dies() {
    let mut cluster = super::open_cluster(3).await;
    cluster.create_hash_table("t", 1).await;
    events_resume_on_another_node(&cluster).await;

    let ports: Vec<u16> = cluster.ids().into_iter().map(|id| cluster.node(id).http).collect();
    let (ports, done) = (&ports, &AtomicU64::new(0));
    let workers = (0..WORKERS).map(|worker| async move {
        let mut sums = Vec::new();
        for number in (worker..INCREMENTS).step_by(WORKERS as usize) {
            let key = if worker % 2 == 0 { uuid(now_ms(), number) } else { format!("click-{number}") };
            let (one, other) = tokio::join!(increment(ports, number, &key), increment(ports, number + 1, &key));
            assert_eq!(one, other, "both attempts get the same outcome");
            sums.push(one["value"].as_str().and_then(|sum| sum.parse::<u64>().ok()).expect("a sum"));
            done.fetch_add(1, Ordering::Relaxed);
        }
        sums
    });
    let fault = async {
        eventually("the increments have begun", || async move {
            if done.load(Ordering::Relaxed) >= WORKERS { Ok(()) } else { Err("too few") }
        })
        .await;
        let (leader, _) = cluster.leader("t", "counter").await;
        cluster.kill(leader);
    };
    let (sums, ()) = tokio::join!(futures::future::join_all(workers), fault);
    assert_eq!(BTreeSet::from_iter(sums.concat()), BTreeSet::from_iter(1..=INCREMENTS));
    let port = cluster.node(cluster.some_node()).http;
    assert_eq!(ask(port, "GET /v1/tables/t/rows/counter", &[], b"").await.text(), INCREMENTS.to_string());
}

/// Sends an increment to one node after the other, until one confirms it.
async fn increment(ports: &[u16], mut turn: u64, key: &str) -> Value {
    let header = &format!("idempotency-key: {key}");
    eventually("a node confirms the increment", || {
        turn += 1;
        let port = ports[turn as usize % ports.len()];
        async move {
            let request = "POST /v1/tables/t/rows/counter/increment";
            match try_to_ask(port, request, &[JSON, header.as_str()], br#"{"by": 1}"#).await {
                Ok(reply) if reply.status == 200 => Ok(reply.json()),
                Ok(reply) if ![429, 503, 504].contains(&reply.status) => panic!("{reply:?}"),
                failed => Err(failed),
            }
        }
    })
    .await
}

async fn events_resume_on_another_node(cluster: &Cluster) {
    let write = async |from: usize, to: usize| {
        for number in from..to {
            let request = format!("PUT /v1/tables/t/rows/k{number:03}");
            assert_eq!(ask(cluster.node(3).http, &request, &[], b"line\n\ndata: x").await.status, 204);
        }
    };
    let path = "/v1/tables/t/changes";
    // The first stream ends before any change, so only its start position protects the first rows.
    let start = Connection::follow(cluster.node(1).http, path, "").await.event().await.expect("a position");
    write(0, 30).await;
    let mut keys = Vec::new();
    let mut stream = Connection::follow(cluster.node(1).http, path, &start["id"]).await;
    let id = receive(&mut stream, &mut keys, 30).await;
    drop(stream);

    write(30, 60).await;
    split_one(cluster, "t").await;
    write(60, 90).await;
    let mut stream = Connection::follow(cluster.node(2).http, path, &id).await;
    split_one(cluster, "t").await;
    write(90, 120).await;
    receive(&mut stream, &mut keys, 120).await;
    keys.sort();
    assert_eq!(keys, (0..120).map(|number| format!("k{number:03}")).collect::<Vec<_>>());
}

/// Collects the keys of changes until there are `count` and a page has ended. Returns the id of that page.
async fn receive(stream: &mut Connection, keys: &mut Vec<String>, count: usize) -> String {
    let received = tokio::time::timeout(HEALTHY_WITHIN, async {
        loop {
            let mut event = stream.event().await.expect("the stream stays open");
            if let Some(data) = event.get("data") {
                let change: Value = serde_json::from_str(data).expect("JSON");
                assert_eq!(change["value"], "line\n\ndata: x", "{event:?}");
                keys.push(change["key"].as_str().expect("a key").to_owned());
            }
            if let Some(id) = event.remove("id").filter(|_| keys.len() >= count) {
                return id;
            }
        }
    })
    .await;
    received.unwrap_or_else(|_| panic!("changes are missing: {keys:?}"))
}
