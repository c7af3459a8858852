//! Data stored by each release: the nodes open it, show the same rows, and accept writes.

use std::path::Path;

use trivet_base::types::Level;

use crate::archive::Stored;
use crate::dialogue::{assert_same, converse};
use crate::harness::{Cluster, binary_path};
use crate::levels::{await_migration, level, raise};
use crate::load::Load;
use crate::record::{name, newest, recording, releases_with};
use crate::rolling::restart;
use crate::runner::Runner;

/// Data directories of three stopped nodes, the backups of their tables, and the files of their links.
const ARCHIVE: &str = "data.tar.gz";
/// The dialogue that reads the files of the links. Records that have it also have zones.
const LINKS: &str = "links.txt";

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

/// Starts the stored cluster of a release. Older data gets the newest level, and that of the previous release keeps its
/// own.
async fn open(release: &Path) -> Stored {
    println!("  release {}", name(release));
    let mut stored = Stored::unpack(3, &release.join(ARCHIVE)).await;
    if has_links(release) {
        assign_zones(&mut stored);
    }
    stored.slow_down_timers();
    stored.start();
    await_migration(&stored.cluster).await;

    if recording().is_none() {
        assert_eq!(level(&stored.cluster), if *release == newest() { Level::PREVIOUS } else { Level::NEWEST });
    }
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
async fn data_backups_and_links_of_the_first_and_the_previous_release_keep_their_values() {
    // The next test writes the record.
    if recording().is_some() {
        return;
    }
    for release in [&releases_with(ARCHIVE)[0], &newest()] {
        let stored = open(release).await;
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
        let stored = open(release).await;
        assert_same_data(&stored.cluster, release).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice released"]
async fn views_of_the_previous_release_change_as_the_changelog_says_when_the_level_is_raised() {
    if recording().is_some() {
        return;
    }
    let stored = open(&newest()).await;
    raise(&stored.cluster).await;
    assert_same_data(&stored.cluster, &newest()).await;
}

/// The cluster of the first release has no carriers, and its balancing is paused.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice released"]
async fn shards_of_the_first_release_gather_under_load_after_the_migration() {
    if recording().is_some() {
        return;
    }
    let mut stored = open(&releases_with(ARCHIVE)[0]).await;
    let cluster = &mut stored.cluster;
    let rows = |cluster: &Cluster| cluster.trivet(&["scan", "ordered", "-o", "json"]).ok();
    let before = rows(cluster);

    let load = Load::start(cluster, "plain", 6).await;
    assert!(cluster.shards("plain").await.iter().all(|shard| shard.carrier.is_none()), "balancing is still paused");
    cluster.trivet(&["cluster", "resume"]).ok();
    for table in ["plain", "ordered"] {
        cluster.gathered(table).await;
    }
    for id in cluster.ids() {
        restart(cluster, id, &binary_path()).await;
    }
    load.assert_flawless(100).await;
    assert_eq!(rows(cluster), before);
    cluster.checksums_equal("plain").await;

    // The view of the release left out rows with a time to live.
    cluster.trivet(&["put", "plain", "expiring", r#"{"note":"ttl","amount":1}"#, "--ttl", "1h"]).ok();
    assert_eq!(cluster.trivet(&["get", "by_note", "{ttl}"]).json()["sum"], 1);
    for view in ["by_note", "orders_by_user", "user_stats"] {
        cluster.trivet(&["view", "verify", view]).ok();
    }
}
