//! Raises the feature level of a released cluster, and checks that builds refuse data of a level that they do not know.

use std::path::PathBuf;

use trivet_base::types::Level;

use crate::binary::previous_binary;
use crate::dialogue::ask;
use crate::harness::{Cluster, Node, binary_path, eventually};
use crate::record::recording;

/// File in the data directory that names the storage format, which is one more than the feature level.
const MARK: &str = "store/FORMAT";
/// The text of the file [`MARK`] before the number.
const MARK_PREFIX: &str = "trivet storage ";

/// The feature level with which a node has marked its data directory.
pub fn marked_level(node: &Node) -> Level {
    let mark = std::fs::read_to_string(node.directory.join(MARK)).expect("a file");
    let format: u32 = mark.trim().strip_prefix(MARK_PREFIX).and_then(|it| it.parse().ok()).expect("a storage format");
    Level(format - 1)
}

/// Waits until the data directories of all nodes name this level.
async fn await_marks(cluster: &Cluster, level: Level) {
    eventually("all nodes have marked their data", || async {
        let marks = Vec::from_iter(cluster.ids().into_iter().map(|id| marked_level(cluster.node(id))));
        if marks.iter().all(|mark| *mark == level) { Ok(()) } else { Err(marks) }
    })
    .await;
}

/// The feature level of a cluster whose live nodes all run the binary under test.
pub fn level(cluster: &Cluster) -> Level {
    let offered = cluster.trivet(&["cluster", "upgrade", "--dry-run", "-o", "json"]).json();
    assert_eq!(offered["newest"], Level::NEWEST.0, "{offered}");
    serde_json::from_value(offered["level"].clone()).expect("a level")
}

/// Waits until the cluster serves, has upgraded its shop and rebuilt the views that need it, and is healthy.
pub async fn await_migration(cluster: &Cluster) {
    assert_eq!(ask(cluster, "await_views 2>&1"), "");
    if marked_level(cluster.node(1)) == Level::NEWEST {
        assert_eq!(ask(cluster, "{ await_shop && await_views; } 2>&1"), "");
    }
    cluster.healthy().await;
}

/// Raises the level of the previous release to the newest one, and waits for the rebuilds that follow. A second attempt
/// changes nothing.
pub async fn raise(cluster: &Cluster) {
    assert_eq!(level(cluster), Level::PREVIOUS);
    // The dry run has changed nothing.
    await_marks(cluster, Level::PREVIOUS).await;

    for _ in 0..2 {
        let said = cluster.trivet(&["cluster", "upgrade"]).ok();
        assert!(said.contains(&format!("the cluster is at {}", Level::NEWEST)), "{said}");
    }
    await_marks(cluster, Level::NEWEST).await;
    await_migration(cluster).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn builds_refuse_data_of_a_later_feature_level() {
    if recording().is_none() {
        assert_refuses(binary_path(), Level(Level::NEWEST.0 + 1)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice upgrades"]
async fn the_previous_release_refuses_the_data_of_a_new_cluster() {
    if let Some(released) = previous_binary() {
        assert_refuses(released, Level::NEWEST).await;
    }
}

/// The mark alone protects the data from a build that does not know its level.
async fn assert_refuses(program: PathBuf, level: Level) {
    let mut cluster = Cluster::of(1).await;
    assert_eq!(cluster.stop(1), 0);
    assert_eq!(marked_level(cluster.node(1)), Level::NEWEST);
    std::fs::write(cluster.node(1).directory.join(MARK), format!("{MARK_PREFIX}{}\n", level.0 + 1)).expect("written");

    cluster.node_mut(1).program = program;
    let refused = cluster.node(1).start_refused();
    assert!(refused.code != 0 && refused.err.contains("use the build that wrote it"), "{refused:?}");
    assert_eq!(marked_level(cluster.node(1)), level);
}
