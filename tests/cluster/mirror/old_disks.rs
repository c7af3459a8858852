//! A primary that starts from old copies of its disks.

use std::process::Command;

use trivet_base::types::LINKS_TABLE;

use super::pair::{Pair, Region};
use crate::harness::Cluster;

/// Kills the nodes, and starts them again after this script has run on their directories.
async fn restart_after(region: &mut Region, script: &str) {
    for id in region.cluster.ids() {
        region.cluster.kill(id);
    }
    let status = Command::new("sh").args(["-c", script]).current_dir(region.cluster.root()).status();
    assert!(status.expect("the shell runs").success());
    region.start().await;
}

/// A pair whose mirror has the key `late`, which the directory `old` of the primary lacks.
async fn pair_with_old_copy() -> Pair {
    let mut pair = Pair::mirrored(1).await;
    restart_after(&mut pair.east, "cp -a node1 old").await;
    pair.east.run("put t late 1").ok();
    pair.west.catch_up();
    pair
}

#[tokio::test(flavor = "multi_thread")]
async fn a_primary_on_old_disks_stops_the_mirror_until_it_is_resumed() {
    let Pair { mut east, mut west } = pair_with_old_copy().await;
    restart_after(&mut east, "rm -r node1 && mv old node1").await;
    east.run("put t new 2").ok();
    for command in ["wait", "switch --dry-run", "verify --repair"] {
        west.fails(&format!("mirror {command}"), 1, "old copies of its disks");
    }
    west.fails("mirror drop --discard --yes", 1, "only copy");
    assert_eq!(Vec::from_iter(west.rows("t").await.into_keys()), ["late"]);
    west.run("mirror resume").ok();
    assert_eq!(Vec::from_iter(west.rows("t").await.into_keys()), ["new"]);

    west.stop_runner();
    let preview = west.run("mirror switch --dry-run --timeout 100ms");
    assert!(preview.code != 0 && preview.err.contains("trivet mirror promote"), "{preview:?}");
    west.run("mirror drop --discard --force --yes").ok();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_runner_notices_old_disks_and_a_rejoin_restores_their_rows() {
    let Pair { mut east, mut west } = pair_with_old_copy().await;
    west.stop_runner();
    restart_after(&mut east, "rm -r node1 && mv old node1").await;
    west.start_runner().await;
    west.fails("mirror wait", 1, "old copies of its disks");
    west.run("mirror promote --accept-loss").ok();
    east.run("mirror rejoin --save lost --connections connections.toml").ok();
    east.catch_up();
    assert_eq!(east.rows("t").await["late"], "1");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_resume_accepts_one_loss_and_each_further_loss_stops_the_mirror_again() {
    let pair = Pair::on(Cluster::unstarted(3), Cluster::unstarted(1)).await;
    pair.east.cluster.create_hash_table("t", 1).await;
    pair.mirror();
    let Pair { mut east, mut west } = pair;
    restart_after(&mut east, "mkdir old && cp -a node1 node2 node3 old").await;

    for key in ["first", "second"] {
        east.run(&format!("put t {key} 1")).ok();
        west.catch_up();
        restart_after(&mut east, "rm -r node1 node2 node3 && cp -a old/* .").await;
        west.fails("mirror wait", 1, "old copies of its disks");
        assert_eq!(Vec::from_iter(west.rows("t").await.into_keys()), [key]);
        west.run("mirror resume").ok();
        assert!(west.rows("t").await.is_empty());
    }

    // Node 1 has the newest witness, so only the catalog shows this recovery.
    west.stop_runner();
    east.stop_runner();
    east.cluster.checksums_equal(LINKS_TABLE).await;
    east.recover();
    west.start_runner().await;
    west.shows("the mirror stops", |status| status["state"] == "stopped").await;
    west.fails("mirror wait", 1, "lost quorum");
    west.run("mirror resume").ok();
}
