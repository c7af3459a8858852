//! The backups of a mirror have the time of their rows, and restore only states that the primary had.

use std::collections::BTreeMap;
use std::path::Path;

use serde_json::Value;
use trivet_backup::{Backups, Credentials, Place};
use trivet_base::types::Timestamp;
use trivet_wire::admin::{NewTable, NewView};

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

    // A program sends a time as the first version of its millisecond.
    let between = Timestamp::from_millis(copied.millis() - 1);
    west.fails(&format!("get t k --as-of {between}"), 1, "this cluster is a mirror");
    west.fails(&format!("scan t --as-of {copied}"), 1, "this cluster is a mirror");

    west.switch().await;
    for read in ["get t k --as-of", "export t --as-of", "rollback t --all --dry-run --to"] {
        west.fails(&format!("{read} {time}"), 1, "this cluster was a mirror");
        west.fails(&format!("{read} {between}"), 1, "this cluster was a mirror");
    }
    assert!(west.run(&format!("export t --as-of {snapshot}")).ok().contains("paid"));
    assert!(
        east.run(&format!("get t k --as-of {time}")).ok().contains("paid"),
        "the former primary knows its own past"
    );
}

/// Turns the manifests of a place into those that version 0.4.0 writes.
fn remove_roles(place: &Path) {
    for folder in std::fs::read_dir(place).expect("a place") {
        let path = folder.expect("a folder").path().join("manifest.json");
        let Ok(content) = std::fs::read(&path) else { continue };
        let mut manifest: serde_json::Map<String, Value> = serde_json::from_slice(&content).expect("JSON");
        let removed = ["of_mirror", "mirror_since_ms", "history_from", "mirrored_by", "checksum"];
        manifest.retain(|field, _| !removed.contains(&field.as_str()));
        manifest["trivet"] = "0.4.0".into();

        let json = serde_json::to_string_pretty(&manifest).expect("JSON");
        let fields = json.strip_suffix("\n}").expect("an object");
        let digest = ring::digest::digest(&ring::digest::SHA256, fields.as_bytes());
        let checksum: String = digest.as_ref().iter().map(|byte| format!("{byte:02x}")).collect();
        std::fs::write(&path, format!("{fields},\n  \"checksum\": \"{checksum}\"\n}}")).expect("written");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn backups_of_version_0_4_restore_no_moment_of_a_mirror_silently() {
    let Pair { east, west } = &Pair::mirrored(1).await;
    put_and_copy(east, west, "first").await;
    west.run("backup place").ok();
    let copied = put_and_copy(east, west, "second").await;
    west.switch().await;
    let own = put(west, "own").await;
    put(west, "last").await;
    west.run("backup place").ok();

    let place = west.cluster.root().join("place");
    remove_roles(&place);
    let restore =
        |name: &str, moment| format!("restore {} --table t={name} --shards 1 --as-of {moment}", place.display());
    west.fails(&restore("torn", copied), 1, "was a mirror");

    east.switch().await;
    east.fails(&restore("elsewhere", copied), 0, "do not record whether they come from a mirror");

    // A later period as a mirror does not concern the cluster's own earlier moments.
    west.switch().await;
    west.run(&restore("own", own)).ok();
    assert_eq!(west.rows("own").await["k"], "own");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_later_backup_shows_that_those_of_version_0_4_come_from_a_mirror() {
    let Pair { east, west } = &Pair::mirrored(1).await;
    put_and_copy(east, west, "first").await;
    east.run("backup place").ok();
    let own = put(east, "own").await;
    put(east, "last").await;
    east.run("backup place").ok();
    west.switch().await;
    let copied = put_and_copy(west, east, "second").await;
    put_and_copy(west, east, "third").await;
    east.run("backup place").ok();

    let place = east.cluster.root().join("place");
    remove_roles(&place);
    put_and_copy(west, east, "fourth").await;
    east.run("backup place").ok();

    let restore =
        |name: &str, moment| format!("restore {} --table t={name} --shards 1 --as-of {moment}", place.display());
    west.fails(&restore("torn", copied), 1, "was a mirror");
    west.run(&restore("own", own)).ok();
    assert_eq!(west.rows("own").await["k"], "own");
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

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_backup_of_a_mirror_omits_the_views_of_tables_that_its_cut_lacks() {
    let Pair { east: _east, mut west } = Pair::mirrored(1).await;
    west.catch_up();
    west.stop_runner();

    // Simulate a runner that has created a table and its view, but has not stored the next cut yet.
    let link = west.client.admin().mirror().await.expect("a report").expect("a row").row.link;
    let runner = west.client.admin().mirrored(link);
    runner.create_table(NewTable::hash("new", 1), None).await.expect("created");
    for table in ["t", "new"] {
        let source = format!("[[sources]]\ntable = '{table}'\npartition_by = 'user'\n");
        let definition = format!("name = 'of_{table}'\nkind = 'rekeyed'\nshards = 1\n{source}");
        runner.copy_view(NewView::of(&definition), None).await.expect("created");
    }

    west.run("backup place").ok();
    let place = Place::open(&west.cluster.root().join("place").to_string_lossy(), Credentials::Env).expect("a place");
    let backups = Backups::load(&place).await.expect("loaded");
    let views: Vec<_> =
        backups.iter().flat_map(|backup| &backup.manifest.views).map(|view| view.name.as_str()).collect();
    assert_eq!(views, ["of_t"]);
}
