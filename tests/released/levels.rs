//! Raises the feature level of a released cluster, and checks that builds refuse data of a level that they do not know.

use std::path::PathBuf;

use trivet_base::types::Level;

use crate::binary::previous_binary;
use crate::harness::{Cluster, binary_path};

/// File in the data directory that names the feature level.
const MARK: &str = "store/FORMAT";

/// Text of the file [`MARK`] at a level.
fn mark(level: Level) -> String {
    format!("trivet storage {}\n", level.0 + 1)
}

/// Checks that the data directories of all nodes name this level.
#[track_caller]
fn assert_marked(cluster: &Cluster, level: Level) {
    for id in cluster.ids() {
        let found = std::fs::read_to_string(cluster.node(id).directory.join(MARK)).expect("a file");
        assert_eq!(found, mark(level), "node {id}");
    }
}

/// The feature level of a cluster whose nodes all run the binary under test.
fn level(cluster: &Cluster) -> Level {
    let offered = cluster.trivet(&["cluster", "upgrade", "--dry-run", "-o", "json"]).json();
    assert_eq!(offered["newest"], Level::NEWEST.0, "{offered}");
    serde_json::from_value(offered["level"].clone()).expect("a level")
}

/// Raises the feature level from `from` to the newest one, which may be the same. A second attempt changes nothing.
pub fn raise(cluster: &Cluster, from: Level) {
    assert_eq!(level(cluster), from);
    // The dry run has changed nothing.
    assert_marked(cluster, from);
    for _ in 0..2 {
        let said = cluster.trivet(&["cluster", "upgrade"]).ok();
        assert!(said.contains(&format!("the cluster is at {}", Level::NEWEST)), "{said}");
    }
    assert_marked(cluster, Level::NEWEST);
}

#[tokio::test(flavor = "multi_thread")]
async fn builds_refuse_data_of_a_later_feature_level() {
    assert_refuses_a_later_level(binary_path()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice released"]
async fn the_previous_release_refuses_data_of_a_later_feature_level() {
    if let Some(released) = previous_binary() {
        assert_refuses_a_later_level(released).await;
    }
}

/// The mark alone protects the data from an older build. The test writes the mark that the next level will have.
async fn assert_refuses_a_later_level(program: PathBuf) {
    let mut cluster = Cluster::of(1).await;
    assert_eq!(cluster.stop(1), 0);
    assert_marked(&cluster, Level::NEWEST);
    let later = Level(Level::NEWEST.0 + 1);
    std::fs::write(cluster.node(1).directory.join(MARK), mark(later)).expect("written");

    cluster.node_mut(1).program = program;
    let refused = cluster.node(1).start_refused();
    assert!(refused.code != 0 && refused.err.contains("use the build that wrote it"), "{refused:?}");
    assert_marked(&cluster, later);
}
