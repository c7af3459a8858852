//! The background checks find damaged rows and files, and have them replaced without a command.

mod files;
mod long;
mod rows;

use trivet_storage::{Batch, Engine, Family, Options, Reader, Rocks};
use trivet_wire::proto::v1::StatusRequest;

use crate::harness::{Cluster, eventually};

const DAMAGE_FOUND: &str = "trivet_checks_damage_found_total";
const REPAIRS: &str = "trivet_checks_repairs_total";
const SHARD_PASSES: &str = "trivet_checks_shard_passes_total";

/// Runs a command that must succeed.
#[track_caller]
fn run(cluster: &Cluster, line: &str) -> String {
    cluster.trivet(&line.split(' ').collect::<Vec<_>>()).ok()
}

/// Lets the checks run as often as they can. By default, they begin only after minutes.
fn check_often(cluster: &Cluster) {
    run(cluster, "cluster settings set checks.replicas_percent=50 checks.replicas_every_ms=1000");
}

/// Restarts a node. Meanwhile, flips the last bit of `text` in each stored row that contains it, under a valid checksum.
async fn flip_in_rows(cluster: &mut Cluster, id: u64, text: &str) {
    assert_eq!(cluster.stop(id), 0);
    {
        let store = Rocks::open(&Options::new(cluster.node(id).directory.join("store"))).expect("the store opens");
        let mut batch = Batch::new();
        let mut cursor = store.cursor(Family::Data, &[], &[0xFF]);
        cursor.seek_first();
        while let Some((key, value)) = cursor.entry() {
            if let Some(at) = value.windows(text.len()).take(1_000).position(|part| part == text.as_bytes()) {
                let mut value = value.to_vec();
                value[at + text.len() - 1] ^= 1;
                batch.put(Family::Data, key.to_vec(), value);
            }
            cursor.next();
        }
        assert!(!batch.is_empty(), "no row contains {text}");
        store.write(batch).expect("written");
    }
    cluster.start(id);
    cluster.healthy().await;
}

/// The sum of a metric over all nodes.
async fn total(cluster: &Cluster, name: &str) -> f64 {
    futures::future::join_all(cluster.ids().into_iter().map(|id| cluster.metric(id, name))).await.iter().sum()
}

/// Waits until the sum of a metric over all nodes has reached a value.
async fn reaches(cluster: &Cluster, name: &str, value: f64) {
    eventually(name, || async {
        let now = total(cluster, name).await;
        if now >= value { Ok(()) } else { Err(now) }
    })
    .await;
}

/// Waits until the status has a problem with this code and text.
async fn reports(cluster: &Cluster, code: &str, text: &str) {
    eventually(code, || async {
        let status = cluster.cluster(1).status(StatusRequest {}).await.map_err(|error| error.to_string())?;
        let findings = status.into_inner().findings;
        let found = findings.iter().any(|problem| problem.code == code && problem.sentence.contains(text));
        if found { Ok(()) } else { Err(format!("{findings:?}")) }
    })
    .await;
}

/// Waits until node 3 has set its store aside and has joined again.
async fn gets_a_new_store(cluster: &Cluster) {
    let aside = cluster.node(3).directory.join("store.damaged");
    let has_joined = || async { (aside.exists() && !aside.join("DAMAGED").exists()).then_some(()).ok_or("not yet") };
    eventually("the node has a new store", has_joined).await;
    cluster.healthy().await;
    assert!(aside.join("db/CURRENT").exists(), "the damaged store is kept");
    assert_eq!(cluster.metric(3, REPAIRS).await, 1.0);
}
