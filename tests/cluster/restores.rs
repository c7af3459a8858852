//! Restores with the command line: in the place of tables that are in use, and as a drill.

use crate::harness::{Cluster, eventually};
use crate::link_nodes;

#[tokio::test(flavor = "multi_thread")]
async fn a_replaced_table_brings_all_its_views_along() {
    let cluster = Cluster::of(1).await;
    let place = cluster.root().join("backups").display().to_string();
    let run = |line: &str| cluster.trivet(&line.split(' ').chain(["--deadline", "60s"]).collect::<Vec<_>>());
    run("order setup --shards 1 --products").ok();
    run("order create --user 42 --key a --amount 1").ok();
    run(&format!("backup {place}")).ok();
    run("order create --user 42 --key mistake --amount 10").ok();

    let note = run("table rename orders other --dry-run").err;
    assert!(note.contains("orders_by_user, user_stats"), "{note}");
    let refused = run(&format!("restore {place} --table orders"));
    assert!(refused.code == 1 && refused.err.contains("--replace"), "{refused:?}");
    // The view `products` has two more sources, which stay.
    let replace = format!("restore {place} --table orders --table order_keys --table product_price --replace");
    let planned = run(&format!("{replace} --dry-run -o json")).json();
    assert_eq!(
        planned["views"],
        serde_json::json!([
            "orders_by_user",
            "user_stats",
            "products",
            "orders_archive_by_user",
            "orders_archive_stats"
        ])
    );
    let before = run("snapshot orders").ok();
    let said = run(&replace).ok();
    assert!(said.contains("backups contain it until you remove it"), "{said}");
    let past = run(&format!("scan orders --as-of {}", before.trim()));
    assert!(past.err.contains("HISTORY_TRIMMED"), "{past:?}");

    run("order create --user 42 --key b --amount 100").ok();
    let former = planned["replaced"]["orders"].as_str().expect("a name");
    assert_eq!(run(&format!("scan {former} --count")).ok().trim(), "2");
    for command in said.lines().filter_map(|line| line.strip_prefix("  trivet ")) {
        run(command).ok();
    }
    let tables = run("table list").ok();
    assert!(!tables.contains(".replaced-") && !tables.contains(".restoring-"), "{tables}");
    let stats = run("scan user_stats --tag 42").ok();
    assert!(stats.contains("\"spent\":101"), "{stats}");
    assert_eq!(run("scan orders_by_user --count").ok().trim(), "2");
    run("view verify products").ok();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn the_drill_accepts_rows_beyond_the_default_limits_and_ends_at_a_stopped_view() {
    let mut cluster = Cluster::unstarted(1);
    cluster.node_mut(1).settings.push("limits.value_bytes_max=2000000".to_owned());
    cluster.start(1);
    cluster.healthy().await;
    cluster.create_hash_table("t", 1).await;
    let path = |name: &str| cluster.root().join(name).display().to_string();
    std::fs::write(path("value"), "v".repeat(1_500_000)).expect("written");
    let view = "name='v'\nkind='rekeyed'\nshards=1\non_bad_document='stop'\n[[sources]]\ntable='t'\npartition_by='a'";
    std::fs::write(path("view"), view).expect("written");
    cluster.trivet(&["put", "t", "large", "--file", &path("value")]).ok();
    cluster.trivet(&["put", "t", "session", "{}", "--ttl", "1h"]).ok();
    cluster.trivet(&["view", "create", &path("view")]).ok();
    cluster.trivet(&["backup", &path("backups")]).ok();

    let drill = cluster.trivet(&["backup", "verify", &path("backups"), "--restore"]);
    assert!(drill.out.contains("2 rows, all equal"), "{drill:?}");
    assert!(drill.code == 5 && drill.err.contains("the view v has stopped at the document"), "{drill:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restore_names_a_newer_folder_without_a_manifest_and_finds_a_free_name_for_the_replaced_table() {
    let cluster = Cluster::with_table(1).await;
    let place = cluster.root().join("place");
    let at = place.to_str().expect("a path of text");
    for value in ["old", "new"] {
        cluster.trivet(&["put", "t", "k", value]).ok();
        cluster.trivet(&["backup", at]).ok();
    }
    let newest = std::fs::read_dir(&place).unwrap().map(|entry| entry.unwrap().path()).max().unwrap();
    std::fs::remove_file(newest.join("manifest.json")).unwrap();
    let checked = cluster.trivet(&["backup", "verify", at]);
    let note = format!("{} has no manifest", newest.file_name().unwrap().to_string_lossy());
    assert!(checked.code == 0 && checked.err.contains(&note), "{checked:?}");
    cluster.create_hash_table("t.replaced-1", 1).await;
    cluster.create_hash_table("queue.late", 1).await;
    let restored = cluster.trivet(&["restore", at, "--replace"]);
    assert!(restored.err.contains("stay as they are: queue late\n"), "{restored:?}");
    assert!(restored.code == 0 && restored.err.contains("its manifest was lost"), "{restored:?}");
    assert_eq!(cluster.trivet(&["get", "t", "k"]).ok().trim(), "old");
    assert_eq!(cluster.trivet(&["get", "t.replaced-2", "k"]).ok().trim(), "new");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_drill_restores_the_newest_backup_beside_a_damaged_chain_and_names_the_folders_to_remove() {
    let cluster = Cluster::with_table(1).await;
    let place = cluster.root().join("place");
    let at = place.to_str().expect("a path of text");
    let back_up = |value: &str| {
        cluster.trivet(&["put", "t", "k", value]).ok();
        cluster.trivet(&["backup", at, "-o", "json"]).json()["name"].as_str().expect("a name").to_owned()
    };
    let folders = ["0", "1", "2"].map(back_up);
    for file in std::fs::read_dir(place.join(&folders[1]).join("table-1")).unwrap() {
        std::fs::write(file.unwrap().path(), "").unwrap();
    }
    let listed = format!("go with them: {} {}\n", folders[1], folders[2]);
    let broken = cluster.trivet(&["backup", "verify", at, "--restore"]);
    assert!(broken.code == 6 && broken.err.contains("--full") && broken.err.contains(&listed), "{broken:?}");
    assert!(broken.err.contains("cannot be restored") && !broken.err.contains("all equal"), "{broken:?}");

    back_up("3");
    let drill = cluster.trivet(&["backup", "verify", at, "--restore"]);
    assert!(drill.code == 6 && !drill.err.contains("--full") && drill.err.contains(&listed), "{drill:?}");
    assert!(drill.err.contains("1 row, all equal"), "{drill:?}");
    for folder in &folders[1..] {
        std::fs::remove_dir_all(place.join(folder)).unwrap();
    }
    cluster.trivet(&["backup", "verify", at]).ok();
}

#[tokio::test(flavor = "multi_thread")]
async fn links_come_back_paused_without_a_runner_and_run_when_they_are_resumed() {
    let mut old = Cluster::unstarted(1);
    link_nodes::prepare(&mut old, &[1]);
    old.start(1);
    old.healthy().await;
    link_nodes::create_link(&old, |line| link_nodes::run(&old, line)).await;
    link_nodes::assert_delivers(&old, |line| link_nodes::run(&old, line), "before");
    let place = old.root().join("place").display().to_string();
    old.trivet(&["backup", &place]).ok();

    let mut new = Cluster::of(1).await;
    assert!(new.trivet(&["restore", &place]).ok().contains("restored 1 link, paused"));
    eventually("the link is shown as paused", || async {
        let listed = new.trivet(&["link", "list"]).ok();
        if listed.contains("paused") { Ok(()) } else { Err(listed) }
    })
    .await;

    new.kill(1);
    link_nodes::prepare(&mut new, &[1]);
    new.start(1);
    new.healthy().await;
    eventually("the runner has offered its connection", || async {
        let resumed = link_nodes::run(&new, "link resume out");
        if resumed.code == 0 { Ok(()) } else { Err(resumed) }
    })
    .await;
    link_nodes::assert_delivers(&new, |line| link_nodes::run(&new, line), "after");
}
