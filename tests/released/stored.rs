//! Data stored by each release: the nodes open it, show the same rows, and accept writes.

use std::path::Path;

use crate::archive::Stored;
use crate::dialogue::{assert_same, converse};
use crate::harness::Cluster;
use crate::record::{newest, recording, releases_with};
use crate::runner::Runner;

/// Data directories of three stopped nodes, the backups of their tables, and the files of their links.
pub const ARCHIVE: &str = "data.tar.gz";
/// The dialogue that reads the files of the links. Records that have it also have zones.
const LINKS: &str = "links.txt";
/// With the default timers, unoptimised nodes on a busy machine cannot keep the leaders of dozens of Raft groups.
const SLOW_TIMERS: [&str; 3] =
    ["timers.heartbeat_ms=1000", "timers.election_min_ms=2000", "timers.election_max_ms=4000"];

fn assign_zones(stored: &mut Stored) {
    for id in stored.cluster.ids() {
        stored.cluster.node_mut(id).settings.push(format!("zone=zone-{id}"));
    }
}

/// Fills a cluster with the binary under test and stores it in the record of a release.
async fn store(release: &Path) {
    let mut stored = Stored::empty(3).await;
    assign_zones(&mut stored);
    stored.start();
    stored.cluster.healthy().await;

    let runner = Runner::start(&stored.cluster, 1).await;
    stored.run_script("fill-links", "sent");
    runner.stop();
    stored.run_script("fill-links", "unsent");

    stored.run_script("fill", "");
    stored.stop();
    stored.pack(&["node1", "node2", "node3", "backups", "lake"], &release.join(ARCHIVE));
}

/// Starts the stored cluster of a release with these further settings.
async fn open(release: &Path, settings: &[&str]) -> Stored {
    let mut stored = Stored::unpack(3, &release.join(ARCHIVE)).await;
    if has_links(release) {
        assign_zones(&mut stored);
    }
    for id in stored.cluster.ids() {
        stored.cluster.node_mut(id).settings.extend(settings.iter().map(ToString::to_string));
    }
    stored.start();
    stored.cluster.healthy().await;
    stored
}

fn has_links(release: &Path) -> bool {
    releases_with(LINKS).iter().any(|other| other == release)
}

/// Compares the stored data with the record, and continues the release's links.
async fn assert_same_data(cluster: &Cluster, release: &Path) {
    let mut differences = converse(cluster, release, "data.txt");
    if has_links(release) {
        let _runner = Runner::start(cluster, 1).await;
        differences.extend(converse(cluster, release, LINKS));
    }
    assert_same(release, &differences);
}

/// Unoptimised nodes need up to a minute for each record, so only the next test opens those of all releases.
#[tokio::test(flavor = "multi_thread")]
async fn data_backups_and_links_of_the_first_and_the_newest_release_keep_their_values() {
    // The next test writes the record.
    if recording().is_some() {
        return;
    }
    for release in [&releases_with(ARCHIVE)[0], &newest()] {
        let stored = open(release, &SLOW_TIMERS).await;
        assert_same_data(&stored.cluster, release).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice released"]
async fn data_backups_and_links_of_every_release_keep_their_values() {
    if let Some(release) = recording() {
        store(&release).await;
    }
    for release in &releases_with(ARCHIVE) {
        let stored = open(release, &[]).await;
        assert_same_data(&stored.cluster, release).await;
    }
}
