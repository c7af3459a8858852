//! The backups of a mirror have the time of their rows, and restore only states that the primary had.

use std::collections::BTreeMap;

use trivet::types::Timestamp;
use trivet_backup::{Backups, Credentials, Place};

use super::pair::{Pair, Region};

async fn put(region: &Region, value: &'static str) -> Timestamp {
    region.client.table("t").put("k", value).await.expect("written").body.timestamp
}

/// Writes to the primary, and returns the version of the mirror's copy.
async fn put_and_copy(primary: &Region, mirror: &Region, value: &'static str) -> Timestamp {
    put(primary, value).await;
    mirror.catch_up();
    mirror.client.table("t").get("k").await.expect("read").body.expect("copied").timestamp
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_mirror_is_read_at_its_versions_and_never_at_a_time() {
    let Pair { east, west } = Pair::mirrored(1).await;
    let copied = put_and_copy(&east, &west, "paid").await;
    let snapshot = west.client.snapshot(&["t"]).await.expect("a snapshot");
    let time = east.run("backup place -o json").json()["time"].as_str().expect("a time").to_owned();
    west.catch_up();

    for read in ["get t k", "scan t", "export t"] {
        west.fails(&format!("{read} --as-of {time}"), 1, "this cluster is a mirror");
        assert!(east.run(&format!("{read} --as-of {time}")).ok().contains("paid"));
        assert!(west.run(&format!("{read} --as-of {snapshot}")).ok().contains("paid"));
    }
    assert!(west.run(&format!("get t k --as-of {copied}")).ok().contains("paid"));

    west.switch().await;
    for read in ["get t k --as-of", "export t --as-of", "rollback t --all --dry-run --to"] {
        west.fails(&format!("{read} {time}"), 1, "this cluster was a mirror");
    }
    assert!(west.run(&format!("export t --as-of {snapshot}")).ok().contains("paid"));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn the_backups_of_a_stalled_mirror_have_the_time_of_its_cut() {
    let mut pair = Pair::mirrored(1).await;
    let Pair { east, west } = &mut pair;
    let copied = put(east, "copied").await;
    west.catch_up();
    west.stop_runner();
    let lacking = put(east, "lacking").await;

    west.run("backup place").ok();
    west.shows("the runner is missing", |status| status["state"] == "not_running").await;
    west.fails("backup place --keep 1d", 0, "lacks the primary's writes");

    let place = Place::open(&west.cluster.root().join("place").to_string_lossy(), Credentials::Env).expect("a place");
    let backups = Backups::load(&place).await.expect("loaded");
    assert_eq!(backups.iter().count(), 2);
    for backup in backups.iter() {
        assert!((copied.millis()..lacking.millis()).contains(&backup.time_ms()), "{backup:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_chain_across_takeovers_restores_its_backups_and_only_the_moments_of_a_primary() {
    let pair = Pair::mirrored(1).await;
    let Pair { east, west } = &pair;
    let back_up = || west.run("backup place -o json").json()["time"].as_str().expect("a time").to_owned();
    let mut known = Vec::new();
    let mut refused = Vec::new();

    put_and_copy(east, west, "first").await;
    known.push((back_up(), "first"));
    refused.push(put_and_copy(east, west, "second").await);
    known.push((back_up(), "second"));

    refused.push(put_and_copy(east, west, "third").await);
    west.switch().await;
    known.push((put(west, "own").await.to_string(), "own"));
    put(west, "fourth").await;
    known.push((back_up(), "fourth"));

    // No backup falls into this time as a mirror, and the next one finds no pair.
    east.switch().await;
    refused.push(put_and_copy(east, west, "fifth").await);
    west.switch().await;
    west.run("mirror drop --yes").ok();
    known.push((back_up(), "fifth"));

    for moment in refused {
        west.fails(&format!("restore place --table t=torn --as-of {moment}"), 1, "was a mirror");
    }
    for (moment, value) in known {
        west.run(&format!("restore place --table t={value} --shards 1 --as-of {moment}")).ok();
        assert_eq!(west.rows(value).await, BTreeMap::from([("k".to_owned(), value.to_owned())]));
    }
}
