//! The runner of a mirror: pairing, copies, changes of the schema, and primaries that are not what they were.

use std::collections::BTreeMap;
use std::time::Duration;

use rustix::process::Signal;
use trivet_base::types::{Action, MirrorReport, MirrorState, Operation, ScanBounds, Write};

use super::pair::{Pair, Region};
use crate::harness::{Cluster, eventually};

const VIEW: &str = "name = 'v'\nkind = 'rekeyed'\nshards = 1\n[[sources]]\ntable = 't'\npartition_by = 'a'\n";

#[track_caller]
fn run_all(region: &Region, lines: &[&str]) {
    for line in lines {
        region.run(line).ok();
    }
}

async fn report(region: &Region) -> MirrorReport {
    region.client.admin().mirror().await.expect("a report").expect("a mirror row")
}

/// Waits until the region shows that the mirror has stopped with these words.
async fn stopped(region: &Region, words: &str) -> MirrorReport {
    eventually(words, || async {
        let report = report(region).await;
        let has_words = report.status.error.as_ref().is_some_and(|error| error.contains(words));
        if has_words && report.state() == MirrorState::Stopped { Ok(report) } else { Err(report.status) }
    })
    .await
}

/// The settings of each table and view, with its rows or its definition.
async fn content(region: &Region) -> BTreeMap<String, String> {
    let mut content = BTreeMap::new();
    let all = region.client.admin().mirror_schema(None).await.expect("a schema").tables.expect("tables");
    for table in all.into_iter().map(|it| it.table) {
        let body = match table.view {
            Some(view) => view.definition,
            None => match region.client.table(&*table.name).scan(ScanBounds::All).collect().await {
                Ok(rows) => format!("{:?}", Vec::from_iter(rows.iter().map(|it| (&it.key, &it.value, it.expires_ms)))),
                Err(error) => format!("{}: {error}", region.name),
            },
        };
        content
            .insert(table.name, format!("{:?} {body}", (table.partitioning, table.history_ms, table.default_ttl_ms)));
    }
    content
}

async fn become_equal(east: &Region, west: &Region) {
    eventually("the mirror equals the primary", || async {
        let (wanted, found) = tokio::join!(content(east), content(west));
        if wanted == found {
            Ok(())
        } else {
            Err(format!("{:.2000}\n{:.2000}", format!("{wanted:?}"), format!("{found:?}")))
        }
    })
    .await;
}

async fn id_of(region: &Region, name: &str) -> u32 {
    region.client.admin().table(name).await.expect("a table").table.id.0
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn the_mirror_follows_views_swapped_names_and_a_restore() {
    let Pair { east, mut west } = Pair::mirrored(1).await;
    east.write("v.toml", VIEW);
    run_all(&east, &["table create r --range --split m --ttl 1h", "put r a 1", "put r z 2", "queue put jobs k"]);
    run_all(&east, &[r#"put t k {"a":"x","b":"y"}"#, "view create v.toml --wait", "backup place --table t --table v"]);
    become_equal(&east, &west).await;
    assert_eq!(west.cluster.shards("r").await.len(), 2);
    let ids = (id_of(&west, "t").await, id_of(&west, "r").await, id_of(&west, "v").await);

    // One round gets all these changes.
    west.stop_runner();
    run_all(
        &east,
        &[
            "table rename t x --yes",
            "table rename r t --yes",
            "table rename x r --yes",
            "table rename v w --yes",
            "put t b 3",
        ],
    );
    run_all(&east, &["table alter t --ttl never --history 2h", "table create v --hash --shards 1", "put v k 4"]);
    west.start_runner().await;
    become_equal(&east, &west).await;
    assert_eq!((id_of(&west, "r").await, id_of(&west, "t").await, id_of(&west, "w").await), ids, "nothing is copied");

    east.write("w.toml", &VIEW.replace("'v'", "'w'").replace("'t'", "'r'").replace("'a'", "'b'"));
    run_all(
        &east,
        &["view create w.toml --replace --wait", "table truncate v --yes", "table rename queue.jobs jobs --yes"],
    );
    become_equal(&east, &west).await;
    assert!(west.run("scan w --tag y").ok().contains("\"x\""));

    let former = id_of(&east, "t").await;
    run_all(&east, &["view drop w", "table rename v u --yes", "restore place --replace"]);
    become_equal(&east, &west).await;
    east.run(&format!("table drop t.replaced-{former} --yes")).ok();
    become_equal(&east, &west).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dropped_table_stays_even_if_its_name_returns() {
    let Pair { east, mut west } = Pair::mirrored(1).await;
    run_all(&east, &["table create u --hash --shards 1", "put t k old", "put u k old"]);
    west.catch_up();
    let before = content(&west).await;
    east.run("table drop t --yes").ok();
    stopped(&east, "resume --drop t").await;

    west.stop_runner();
    run_all(
        &east,
        &["table create t --hash --shards 1", "table drop u --yes", "table create u --range", "put u k new"],
    );
    west.start_runner().await;
    assert_eq!(stopped(&west, "--drop u").await.status.dropped, ["t", "u"]);
    assert_eq!(content(&west).await, before);
    west.run("mirror resume --drop t --drop u").ok();
    become_equal(&east, &west).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_first_copy_stops_at_a_smaller_limit_and_the_next_runner_continues_it() {
    const ROWS: u64 = 9_000;
    let small = Cluster::of_nodes(1, |node| node.settings.push("limits.value_bytes_max=100000".to_owned()));
    let Pair { east, mut west } = Pair::on(Cluster::unstarted(1), small).await;
    east.run("table create r --range --group-delimiter /").ok();
    let table = east.client.table("r");
    for group in 0..ROWS / 1_000 {
        let action = Action::Put { value: "v".into(), ttl_ms: None };
        let put = |n| Operation { key: format!("{group}/{n}").into(), action: action.clone() };
        let write = Write { request: None, conditions: Vec::new(), operations: (0..1_000).map(put).collect() };
        table.batch(write).await.expect("written");
    }
    table.put("last", vec![b'x'; 100_001]).await.expect("written");
    west.client.admin().create_mirror("east", 3_600_000).await.expect("created");
    let report_before = stopped(&west, "limits.value_bytes_max").await;
    assert!(report_before.cut.is_none() && report_before.status.rows > ROWS / 2, "{report_before:?}");
    assert_eq!(report_before.status.copying, ["r"]);

    west.stop_runner();
    run_all(&east, &["put r last small", "put r 0/1 changed", "del r 0/2", "del r 8/999"]);
    table.put_ttl("0/new", "v", Duration::from_secs(3_600)).await.expect("written");
    for (region, key) in [(&east, "3/"), (&west, "6/")] {
        region.run(&format!("shard split {} --at {key}", region.cluster.shards("r").await[0].id)).ok();
    }
    west.start_runner().await;
    west.shows("the copy ends", |status| status["state"] == "following").await;
    become_equal(&east, &west).await;
    let rows = report(&west).await.status.rows;
    assert!((ROWS..ROWS * 5 / 4).contains(&rows), "{rows} rows were read");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_limit_that_is_lowered_later_stops_the_mirror_with_its_name_until_it_is_raised() {
    let Pair { east, mut west } = Pair::mirrored(1).await;
    west.cluster.kill(1);
    west.cluster.node_mut(1).settings.push("limits.value_bytes_max=100000".to_owned());
    west.start().await;
    east.client.table("t").put("k", vec![b'x'; 100_001]).await.expect("written");
    stopped(&west, "limits.value_bytes_max").await;

    west.cluster.kill(1);
    west.cluster.node_mut(1).settings.pop();
    west.start().await;
    west.run("mirror resume").ok();
    become_equal(&east, &west).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_failed_round_keeps_its_finished_tables_and_a_fenced_primary_is_still_copied() {
    let small = Cluster::of_nodes(1, |node| node.settings.push("limits.value_bytes_max=100000".to_owned()));
    let pair = Pair::on(Cluster::unstarted(1), small).await;
    pair.east.run("table create t --hash --shards 1").ok();
    pair.mirror();
    let Pair { east, mut west } = pair;
    west.stop_runner();
    run_all(&east, &["put t k 1", "table create new --range"]);
    east.client.table("new").put("k", vec![b'x'; 100_001]).await.expect("written");
    west.start_runner().await;
    stopped(&west, "limits.value_bytes_max").await;
    let fed = west.client.beyond_cut().table("t").get("k").await.expect("read").body.expect("fed");

    west.stop_runner();
    run_all(&east, &["table truncate new --yes", "put t last 2", "mirror fence --yes"]);
    west.start_runner().await;
    west.shows("the mirror continues", |status| status["state"] == "following").await;
    run_all(&west, &["mirror wait", "mirror promote --accept-loss", "get t last"]);
    assert_eq!(west.client.table("t").get("k").await.expect("read").body, Some(fed), "the row is fed once");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn the_mirror_follows_neither_its_own_cluster_nor_a_new_one_at_the_same_address() {
    let mut pair = Pair::idle(Cluster::unstarted(1), Cluster::unstarted(1)).await;
    pair.west.write("connections.toml", &(pair.east.connection() + &pair.west.connection()));
    pair.west.start_runner().await;
    pair.west.fails("mirror create west", 1, "itself");
    run_all(&pair.east, &["table create t --hash", "put t k 1"]);
    pair.mirror();
    let Pair { mut east, west } = pair;
    east.shows("a primary without a runner gets the status", |status| status["state"] == "following").await;
    let before = content(&west).await;

    east.kill();
    std::fs::remove_dir_all(&east.cluster.node(1).directory).expect("removed");
    east.cluster.start(1);
    east.cluster.healthy().await;
    run_all(&east, &["table create t --hash", "put t k 2"]);
    stopped(&west, "leads to another cluster").await;
    assert_eq!(content(&west).await, before);
    assert!(!east.run("table list").ok().contains("trivet.links"), "the runner writes nothing there");
}

mod long {
    use std::process::Stdio;

    use trivet_base::types::Reason;

    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice mirror"]
    async fn a_runner_that_was_frozen_undoes_nothing() {
        let Pair { east, west } = Pair::mirrored(1).await;
        east.run("put t k 1").ok();
        west.signal_runner(Signal::STOP);
        let mut second = crate::harness::binary();
        second.args("link run --connections connections.toml --name second --until-stdin-closes".split(' '));
        second.env("TRIVET_ENDPOINTS", west.cluster.endpoints().join(",")).current_dir(west.cluster.root());
        let mut second = second.stdin(Stdio::piped()).stderr(Stdio::null()).spawn().expect("trivet starts");
        run_all(&east, &["put t k 2", "table rename t u --yes", "table create t --range", "put t k 3"]);
        become_equal(&east, &west).await;
        let wanted = content(&east).await;
        west.signal_runner(Signal::CONT);
        second.kill().and_then(|()| second.wait()).expect("killed");
        let last = report(&west).await.cut.expect("a cut").source;
        eventually("the first runner continues", || async {
            assert_eq!(content(&west).await, wanted);
            let MirrorReport { cut, status, .. } = report(&west).await;
            assert!(cut.expect("a cut").source >= last);
            if status.runner == "west" && status.source > last { Ok(()) } else { Err(status) }
        })
        .await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice mirror"]
    async fn tables_are_compared_if_the_primary_has_trimmed_their_changes() {
        let Pair { east, mut west } = Pair::of(1).await;
        run_all(&east, &["table create t --hash --history 2s", "put t same 1", "put t changed 1", "put t deleted 1"]);
        west.client.admin().create_mirror("east", 0).await.expect("created");
        become_equal(&east, &west).await;
        west.stop_runner();
        let (cut, same) = (report(&west).await.cut.expect("a cut"), west.client.table("t").get("same").await);
        east.run("del t deleted").ok();
        eventually("the history is trimmed", || async {
            let table = east.client.table("t");
            let now = table.put("changed", "2").await.expect("written").body.timestamp;
            let reason = table.changes_between(cut.source, now).next_page().await.err().map(|error| error.reason);
            if reason == Some(Reason::CursorTrimmed) { Ok(()) } else { Err(reason) }
        })
        .await;
        west.start_runner().await;
        become_equal(&east, &west).await;
        assert_eq!(west.client.table("t").get("same").await.expect("read").body, same.expect("read").body);
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice mirror"]
    async fn a_primary_that_has_lost_writes_in_a_recovery_stops_a_smaller_mirror_until_it_is_resumed() {
        let pair = Pair::on(Cluster::unstarted(3), Cluster::unstarted(1)).await;
        run_all(&pair.east, &["table create t --hash --replication 3", "put t kept 1"]);
        pair.mirror();
        let Pair { mut east, west } = pair;
        east.cluster.checksums_equal("t").await;
        east.cluster.kill(1);
        east.run("put t lost 1").ok();
        west.catch_up();
        east.recover();
        stopped(&west, "lost quorum").await;
        assert!(west.rows("t").await.contains_key("lost"));
        west.run("mirror resume").ok();
        assert_eq!(Vec::from_iter(west.rows("t").await.into_keys()), ["kept"]);
    }
}
