//! The upgrades that this build refuses. A refused node changes nothing, and its message names the next step.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use trivet_base::types::Level;

use crate::binary::{older_binary, previous_binary, say};
use crate::harness::{Cluster, Node, binary_path, eventually};
use crate::levels::{await_migration, level, marked_level, raise};
use crate::rolling::{restart, started_with};

const VIEW: &str = r#"
name = "totals"
kind = "aggregate"
shards = 1
sources = [{ table = "t", partition_by = "shop" }]
aggregates = { sum = "sum(amount)" }
"#;

/// Three nodes of a release, with one row in the table `t`.
async fn cluster_of(released: &Path) -> Cluster {
    let cluster = started_with(released, 3).await;
    say(&cluster, released, &["table", "create", "t", "--hash", "--shards", "1"]);
    say(&cluster, released, &["put", "t", "first", r#"{"shop":"eu","amount":1}"#]);
    cluster
}

/// The mark of a stopped node's store, and the files of its database with their content.
fn store_of(node: &Node) -> (Level, BTreeMap<PathBuf, Vec<u8>>) {
    let entries = std::fs::read_dir(node.directory.join("store/db")).expect("the files of the store");
    let paths = entries.map(|entry| entry.expect("an entry").path());
    let files = paths.map(|path| (path.clone(), std::fs::read(path).expect("a file")));
    (marked_level(node), files.collect())
}

/// Checks that node 1 ends with this advice if it alone gets the new build, and that its release opens its data again.
async fn assert_cannot_roll(cluster: &mut Cluster, advice: &str) {
    let released = cluster.node(1).program.clone();
    assert_eq!(cluster.stop(1), 0);
    let store = store_of(cluster.node(1));

    cluster.node_mut(1).program = binary_path();
    let refused = cluster.node(1).start_refused();
    assert!(refused.code > 0 && refused.err.to_lowercase().contains(advice), "{refused:?}");
    assert!(store_of(cluster.node(1)) == store, "the refused node has changed its store");
    say(cluster, &released, &["incr", "t", "refusals"]);

    cluster.node_mut(1).program = released;
    cluster.start(1);
    cluster.healthy().await;
    cluster.checksums_equal("t").await;
}

/// Stops all nodes, and starts them with this binary.
fn replace_all(cluster: &mut Cluster, program: &Path) {
    for id in cluster.ids() {
        assert_eq!(cluster.stop(id), 0, "node {id} must stop cleanly");
    }
    for id in cluster.ids() {
        cluster.node_mut(id).program = program.to_owned();
        cluster.start(id);
    }
}

/// Checks that a node ends by itself if it runs this binary.
#[track_caller]
fn assert_too_old(cluster: &mut Cluster, id: u64, released: PathBuf) {
    cluster.node_mut(id).program = released;
    let refused = cluster.node(id).start_refused();
    assert!(refused.code > 0 && refused.said().contains("build"), "{refused:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice upgrades"]
async fn nodes_of_earlier_releases_cannot_join_a_new_cluster() {
    let Some((older, previous)) = older_binary().zip(previous_binary()) else { return };
    let mut cluster = Cluster::with_table(1).await;
    for (id, released) in [(2, older), (3, previous)] {
        cluster.newcomer(id);
        assert_too_old(&mut cluster, id, released);
    }

    cluster.healthy().await;
    let status = cluster.trivet(&["cluster", "status", "-o", "json"]).json();
    assert_eq!(status["nodes"].as_array().map(Vec::len), Some(1), "{status}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice upgrades"]
async fn a_rolling_upgrade_from_an_older_release_is_refused_with_the_store_untouched() {
    let Some(older) = older_binary() else { return };
    let mut cluster = cluster_of(&older).await;
    assert_cannot_roll(&mut cluster, "stop all nodes").await;

    replace_all(&mut cluster, &binary_path());
    await_migration(&cluster).await;
    assert_eq!(level(&cluster), Level::NEWEST);
    assert_eq!(cluster.trivet(&["get", "t", "refusals"]).ok().trim(), "1");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice upgrades"]
async fn a_rolling_upgrade_asks_for_the_rebuild_of_a_view_that_an_older_release_has_created() {
    let Some((older, previous)) = older_binary().zip(previous_binary()) else { return };
    let mut cluster = cluster_of(&older).await;
    let file = cluster.root().join("totals.toml");
    std::fs::write(&file, VIEW).expect("written");
    say(&cluster, &older, &["view", "create", file.to_str().expect("text"), "--wait=120s"]);

    // The nodes run the previous release, but the cluster is still at the level of the older one.
    replace_all(&mut cluster, &previous);
    cluster.healthy().await;
    assert_cannot_roll(&mut cluster, "stop all nodes").await;

    say(&cluster, &previous, &["cluster", "upgrade"]);
    assert_cannot_roll(&mut cluster, "trivet view rebuild").await;

    say(&cluster, &previous, &["view", "rebuild", "totals", "--wait=120s"]);
    for id in cluster.ids() {
        restart(&mut cluster, id, &binary_path()).await;
    }
    cluster.trivet(&["put", "t", "second", r#"{"shop":"eu","amount":10}"#]).ok();
    assert_eq!(cluster.trivet(&["get", "totals", "{eu}"]).json()["sum"], 11);
    raise(&cluster).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice upgrades"]
async fn a_dead_node_does_not_prevent_raising_the_level_and_returns_only_with_the_new_build() {
    let Some(previous) = previous_binary() else { return };
    let mut cluster = cluster_of(&previous).await;
    for id in [1, 2] {
        restart(&mut cluster, id, &binary_path()).await;
    }

    cluster.kill(3);
    eventually("the level is raised without the dead node", || async {
        let raised = cluster.trivet(&["cluster", "upgrade"]);
        if raised.code == 0 { Ok(()) } else { Err(raised) }
    })
    .await;
    assert_eq!(level(&cluster), Level::NEWEST);
    cluster.trivet(&["put", "t", "second", "written without node 3"]).ok();

    assert_too_old(&mut cluster, 3, previous);
    cluster.node_mut(3).program = binary_path();
    cluster.start(3);
    await_migration(&cluster).await;
    assert_eq!(marked_level(cluster.node(3)), Level::NEWEST);
    cluster.checksums_equal("t").await;
}
