//! HTTP with JSON on real clusters. `security` checks the rights of its routes, and compares its answers with gRPC.

mod bad_input;
mod caches;
pub mod client;
mod downloads;
mod examples;
mod faults;
mod fuzz;
mod plain;
mod protections;
mod rows;
mod speed;
mod uploads;
mod verdicts;

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use self::client::{Connection, ask};
use crate::harness::{Cluster, http};

/// A healthy cluster that also serves data to proxies and to HTTP/1.0. The tables `pri*` are public.
async fn open_cluster(count: u64) -> Cluster {
    let settings = ["http_data=on", "http_public_tables=pri*"].map(String::from);
    let mut cluster = Cluster::of_nodes(count, |node| node.settings.extend(settings.clone()));
    for id in cluster.ids() {
        cluster.start(id);
    }
    cluster.healthy().await;
    cluster
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn probes_answer_beside_4096_busy_connections() {
    let descriptors = getrlimit(Resource::Nofile).maximum;
    setrlimit(Resource::Nofile, Rlimit { current: descriptors, maximum: descriptors }).expect("the soft limit rises");
    // A node gives its HTTP port at most a quarter of its file descriptors as connections.
    let places = (descriptors.unwrap_or(u64::MAX) / 4).min(4_352) * 4_096 / 4_352;
    let cluster = Cluster::of(1).await;
    cluster.create_hash_table("t", 1).await;
    let port = cluster.node(1).http;

    let mut busy = Vec::new();
    for _ in 0..places {
        let mut connection = Connection::open(port).await.expect("connected");
        let head =
            "PUT /v1/tables/t/rows/k HTTP/1.1\r\nhost: localhost\r\nexpect: 100-continue\r\ncontent-length: 1\r\n\r\n";
        connection.write(head.as_bytes()).await.expect("written");
        assert_eq!(connection.head().await.expect("the node asks for the body").status, 100);
        busy.push(connection);
    }
    let mut idle = Vec::new();
    for _ in 0..300 {
        let mut connection = Connection::open(port).await.expect("connected");
        assert_eq!(connection.send("GET /livez", &[], b"").await.expect("an answer").status, 200);
        idle.push(connection);
    }
    for path in ["/livez", "/readyz", "/metrics"] {
        assert_eq!(http(port, path).await.0, 200, "{path}");
    }
    let refused = ask(port, "GET /v1/tables/t/rows/k", &[], b"").await;
    refused.fails(429, "OVERLOADED");
    assert_eq!(refused.header("retry-after"), "1");

    assert!(idle[0].send("GET /livez", &[], b"").await.is_err(), "the oldest idle connection has made way");
    busy[0].write(b"v").await.expect("written");
    assert_eq!(busy[0].head().await.expect("the oldest busy connection is still open").status, 204);
    assert_eq!(ask(port, "GET /v1/tables/t/rows/k", &[], b"").await.text(), "v");
}
