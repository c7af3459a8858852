//! `trivet mirror`: its refusals, previews and exit codes, and the comparison of both clusters.

use std::time::Duration;

use serde_json::json;
use trivet_base::types::{FedRange, Feed, MirrorChange};

use super::pair::{Pair, Region};
use crate::harness::{Cluster, eventually};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_refused_mirror_leaves_no_trace_and_a_drop_needs_a_choice() {
    let pair = Pair::of(1).await;
    let Pair { east, west } = &pair;
    west.write("connections.toml", &(east.connection() + &west.connection()));
    east.cluster.create_hash_table("t", 1).await;
    for command in ["status", "wait", "verify", "resume", "switch", "promote", "fence", "rejoin --save f"] {
        west.fails(&format!("mirror {command}"), 3, "trivet mirror create");
    }
    west.fails("mirror drop --yes", 3, "nothing to drop");
    east.fails("mirror create west", 1, "must be empty");
    prints(west, "mirror create west", 1, "no mirror was created").await;
    for region in [east, west] {
        region.fails("mirror status", 3, "has no mirror");
    }

    pair.mirror();
    assert_eq!(west.run("mirror create east -o json").json()["peer"], east.status()["cluster"], "it can be repeated");
    east.fails("mirror drop", 2, "--yes");
    east.fails("mirror drop --discard --yes", 1, "--endpoints of the mirror");
    west.fails("mirror drop --yes", 1, "--discard");
    west.fails("mirror drop --yes", 1, "first drop the pair on the primary");
    east.run("mirror drop --yes").ok();
    west.fails("mirror create east", 1, "the primary has dropped this mirror");
    for command in ["wait", "resume", "verify", "switch --dry-run"] {
        prints(west, &format!("mirror {command}"), 1, "the primary has dropped this mirror").await;
    }
    assert_eq!(west.run("mirror status --check").code, 5);
    west.fails("mirror drop --discard", 2, "are deleted");
    west.run("mirror drop --discard --yes").ok();
    assert_eq!(west.run("table describe t").code, 3);
    east.run("put t a 1").ok();

    east.freeze();
    west.fails("mirror create east --timeout 200ms", 4, "no mirror was created");
    west.fails("mirror status", 3, "has no mirror");
    west.client.admin().create_mirror("east", 0).await.expect("a mirror without a cut");
    for command in ["promote", "promote --accept-loss"] {
        let refused = west.run(&format!("mirror {command}"));
        assert!(refused.code == 1 && refused.err.contains("no cut yet"), "{refused:?}");
        assert!(!refused.err.contains("both clusters"), "{refused:?}");
    }
    east.thaw();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn previews_change_nothing_and_each_command_names_its_cluster() {
    let Pair { east, mut west } = Pair::mirrored(1).await;
    for command in ["verify", "resume", "switch", "switch --dry-run", "promote", "promote --accept-loss"] {
        east.fails(&format!("mirror {command}"), 1, "--endpoints of the mirror");
    }
    for command in ["fence --yes", "rejoin --save lost"] {
        west.fails(&format!("mirror {command}"), 1, "--endpoints of the old primary");
    }
    east.fails("mirror rejoin --save lost --connections connections.toml", 1, "was not promoted");
    east.fails("mirror fence", 2, "--yes");
    west.fails("mirror switch --cancel", 1, "no switch to cancel");
    west.fails("mirror resume --drop t", 1, "no drop of t");
    prints(&west, "mirror switch --dry-run", 0, "would pause the writes").await;
    prints(&west, "mirror promote", 2, "`trivet mirror switch` would lose nothing").await;
    for waiting in [&east, &west] {
        east.run(&format!("put t a {}", waiting.name)).ok();
        waiting.catch_up();
        assert_eq!(west.rows("t").await["a"], waiting.name);
        prints(waiting, "mirror status --check", 0, "term 1").await;
    }

    west.stop_runner();
    east.run("mirror fence --yes").ok();
    east.fails("mirror fence --undo", 2, "both clusters will accept writes");
    east.fails("put t a lost", 7, "fenced");
    east.run("mirror fence --undo --yes").ok();
    east.run("put t a lost").ok();
    for waiting in [&east, &west] {
        waiting.fails("mirror wait --timeout 100ms", 4, "has not caught up");
    }
    let preview = west.run("mirror promote --accept-loss --dry-run -o json").json();
    assert_eq!((&preview["primary_answers"], &preview["role"]), (&json!(false), &json!("mirror")));
    let promoted = west.run("mirror promote --accept-loss -o json");
    assert!(promoted.err.contains("both clusters may accept writes"), "{promoted:?}");
    assert_eq!(promoted.json()["took_over"], preview["cut"]);
    west.fails("mirror rejoin --save lost --connections connections.toml", 1, "old primary");
    let rejoined = east.run("mirror rejoin --save lost --connections connections.toml -o json").json();
    assert_eq!((&rejoined["saved"]["rows"], &rejoined["role"]), (&json!(1), &json!("mirror")));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn verify_finds_and_repairs_exactly_the_damaged_rows_while_writes_continue() {
    let mut pair = Pair::of(1).await;
    pair.east.cluster.create_hash_table("t", 1).await;
    pair.east.cluster.create_hash_table("busy", 2).await;
    for key in ["changed", "expiring", "gone", "kept"] {
        pair.east.client.table("t").put(key, "right").await.expect("written");
    }
    pair.mirror();
    let Pair { east, west } = &mut pair;
    west.stop_runner();
    damage(west).await;
    west.start_runner().await;

    let busy = east.client.table("busy");
    let load = tokio::spawn(async move {
        for n in 0..u64::MAX {
            // Some of these rows expire between the two versions of a cut.
            let ttl = Duration::from_millis(1 + n % 300);
            busy.put_ttl(format!("k{}", n % 997), n.to_string(), ttl).await.expect("written");
        }
    });
    let compared = west.run("mirror verify -o json");
    assert!(compared.code == 6 && compared.err.contains("--repair` deletes the rows"), "{compared:?}");
    let examples = compared.json_whatever()["verification"]["examples"].take();
    let mut examples: Vec<String> = serde_json::from_value(examples).expect("texts");
    examples.sort();
    let expected = [("different", "changed"), ("different", "expiring"), ("extra", "added"), ("missing", "gone")];
    assert_eq!(examples, expected.map(|(kind, key)| format!("{kind}: table t, key {key}")));

    let repaired = west.run("mirror verify --repair -o json").json();
    assert_eq!(repaired["before_repair"]["differences"], 4);
    assert_eq!(repaired["verification"]["differences"], 0);
    load.abort();
    assert!(load.await.is_err_and(|error| error.is_cancelled()), "no write has failed");
    assert_eq!(west.rows("t").await, east.rows("t").await);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_rejoin_is_refused_after_the_new_primary_has_left_the_pair() {
    let Pair { east, west } = Pair::mirrored(1).await;
    east.run("table create u --hash --shards 1").ok();
    east.run("put u a 1").ok();
    west.catch_up();
    east.run("table drop u --yes").ok();
    west.fails("mirror wait", 1, "has dropped u");
    west.fails("mirror resume --drop t", 1, "no drop of t");
    east.run("put t a lost").ok();
    west.run("mirror promote --accept-loss").ok();
    east.shows("the old primary is fenced", |status| status["superseded"] == true).await;
    east.fails("mirror drop --discard --yes", 1, "only copy");
    west.run("mirror drop --force --yes").ok();
    prints(&east, "mirror status", 0, "has left the pair").await;
    east.fails("mirror rejoin --save lost", 1, "has left the pair");
    east.run("mirror drop --force --yes").ok();
    assert_eq!(east.rows("t").await["a"], "lost");
    assert_eq!(east.run("view drop absent --yes").code, 3);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn the_status_shows_failing_rounds_and_dates_a_failed_switch() {
    let Pair { east, mut west } = Pair::mirrored(1).await;
    east.run("mirror fence --yes").ok();
    west.stop_runner();
    let admin = west.client.admin();
    let row = admin.mirror().await.expect("a report").expect("a mirror").row;
    eventually("the status shows the failure", || async {
        let status = json!({"state": "following", "error": "no answer"}).to_string();
        west.client.table("trivet.links").put(row.status_key(), status).await.expect("written");
        let status = west.status();
        if status["state"] == "retrying" { Ok(()) } else { Err(status) }
    })
    .await;
    admin.change_mirror(&row, MirrorChange::RequestSwitch(1)).await.expect("requested");
    west.start_runner().await;
    prints(&west, "mirror status", 0, "(requested at 2").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn an_import_of_lost_writes_keeps_their_expiry_and_refuses_mixed_tables() {
    let east = Region::new("east", Cluster::unstarted(1)).await;
    east.cluster.create_hash_table("t", 1).await;
    let later_ms = east.client.snapshot(&[]).await.expect("a snapshot").millis() + 3_600_000;
    let line = |table, key, ms: u64| {
        json!({"type": "put", "table": table, "version": "1", "key": key, "value": "v", "expires_ms": ms}).to_string()
    };
    east.write("lost.jsonl", &[line("t", "live", later_ms), line("u", "expired", 1)].join("\n"));
    let refused = east.run("import t lost.jsonl");
    assert!(refused.code == 1 && refused.err.contains("several tables"), "{refused:?}");

    east.write("lost.jsonl", &[line("t", "live", later_ms), line("t", "expired", 1)].join("\n"));
    assert_eq!(east.run("import t lost.jsonl -o json").json()["expired"], 1);
    let row = east.client.table("t").get("live").await.expect("read").body.expect("a row");
    assert!(row.expires_ms.is_some_and(|ms| ms.abs_diff(later_ms) < 60_000), "{row:?}");
}

/// Writes wrong rows to the only shard of `t`, as a faulty runner would.
async fn damage(mirror: &Region) {
    let link = mirror.client.admin().mirror().await.expect("a report").expect("a mirror").row.link;
    // Tokens are versions, so this one lies between those of the last runner and the next.
    let token = mirror.client.beyond_cut().snapshot(&[]).await.expect("a snapshot");
    let table = mirror.client.table("t");
    let FedRange { start, end, position } = table.claim(link, token.0).await.expect("claimed").ranges.remove(0);
    let mut feed = Feed { link, token: token.0, start, end, from: position, to: "damaged".into(), ..Feed::default() };
    feed.push("added".into(), Some("wrong".into()), None);
    feed.push("changed".into(), Some("wrong".into()), None);
    feed.push("expiring".into(), Some("right".into()), Some(token.millis() + 3_600_000));
    feed.push("gone".into(), None, None);
    assert!(table.feed(feed).await.expect("fed").applied);
}

/// Repeats a command whose result depends on a prompt runner, until it ends with this code and prints these words.
async fn prints(region: &Region, line: &str, code: i32, words: &str) {
    eventually(line, || async {
        let finished = region.run(line);
        if finished.code == code && finished.said().contains(words) { Ok(()) } else { Err(finished) }
    })
    .await;
}
