//! Evacuations, drains and the preferred zone, on three nodes in the zones `z1`, `z2` and `z3`.

mod faults;
mod lag;
mod long;
mod service;

use trivet_client::Client;

use crate::harness::{Cluster, eventually, http};
use crate::link_nodes::run;

/// Nodes whose shards join a carrier after this time; with 0, they never do.
fn unstarted(gather_after_ms: u32) -> Cluster {
    Cluster::of_nodes(3, |node| {
        node.settings = vec![format!("zone=z{}", node.id), format!("carriers.gather_after_ms={gather_after_ms}")];
    })
}

async fn started(mut cluster: Cluster) -> Cluster {
    cluster.ids().into_iter().for_each(|id| cluster.start(id));
    cluster.healthy().await;
    cluster
}

/// Repeats a command until it ends with this code and says these words. On a busy machine, a node may seem down.
async fn says(cluster: &Cluster, line: &str, code: i32, words: &str) {
    eventually(line, || async {
        let ended = run(cluster, line);
        if ended.code == code && ended.said().contains(words) { Ok(()) } else { Err(ended) }
    })
    .await;
}

/// Waits until every shard has a leader, and the numbers of leaderships of the three nodes pass a test.
async fn leaders(client: &Client, what: &str, test: impl Fn([u32; 3]) -> bool) {
    eventually(what, || async {
        match client.admin().zones().await {
            Ok(report) if report.electing == 0 && test([0, 1, 2].map(|at| report.nodes[at].leaders)) => Ok(()),
            other => Err(other),
        }
    })
    .await;
}

/// Waits until `/readyz` of a node gives this answer.
async fn readiness(cluster: &Cluster, node: u64, status: u16, words: &str) {
    eventually(words, || async {
        let answer = http(cluster.node(node).http, "/readyz").await;
        if answer.0 == status && answer.1.contains(words) { Ok(()) } else { Err(answer) }
    })
    .await;
}
