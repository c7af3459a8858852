//! A primary that starts from old copies of its disks.

use std::process::Command;

use super::pair::{Pair, Region};

/// Kills the only node, and starts it again after this script has run on its directory.
async fn restart_after(region: &mut Region, script: &str) {
    region.cluster.kill(1);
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
