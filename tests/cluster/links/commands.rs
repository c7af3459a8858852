//! What commands, problems and metrics conclude from a status. The test plays the runner, so it controls each status.

use serde_json::{Value, json};
use trivet_base::types::{LINKS_TABLE, LinkId};

use super::first_copies::end_first_copy;
use super::site::Site;
use crate::harness::{Cluster, Finished, eventually};
use crate::load::connect;

/// Creates the link `in` from two PostgreSQL connections that no real runner has, and ends its first copy.
pub async fn create_source(cluster: &Cluster, trivet: impl Fn(&str) -> Finished) -> LinkId {
    let offer = json!({"kind": "postgres", "tables": ["fed"]});
    cluster.create_hash_table("fed", 1).await;
    trivet(&format!("put trivet.links {{runners}}/test {}", json!({"connections": {"db0": offer, "db1": offer}}))).ok();
    let from = json!({"connections": ["db0", "db1"], "tables": "shop.t{0..3}"});
    let link = serde_json::from_value(json!({"from": from, "to": {"table": "fed", "key": "{id}"}})).expect("a link");
    let client = connect(cluster).await;
    client.admin().create_link("in", &link).await.expect("created");
    let id = client.admin().links().await.expect("links")[0].row.id;
    end_first_copy(&client, "fed", id).await;
    id
}

/// A status with every kind of finding.
pub fn troubled() -> Value {
    json!({
        "state": "following", "mismatches": 3, "collisions": 2, "retained": {"bytes": 5 << 20, "bytes_max": 8 << 20},
        "verification": {"rows": 9, "missing": 1}, "error": "refused:\nCHECKPOINT;",
    })
}

/// Runs commands while the link has the status that `status` derives from its requests.
async fn playing(
    site: &Site,
    status: impl Fn(&Value) -> Value + Send + Sync + 'static,
    commands: impl Future<Output = ()>,
) {
    let client = connect(&site.cluster).await;
    let (written, mut has_written) = tokio::sync::watch::channel(());
    let runner = tokio::spawn(async move {
        while !written.is_closed() {
            let row = client.admin().links().await.expect("links").remove(0).row;
            let mut status = status(&json!(row.requests));
            status["handled"] = json!(row.requests);
            client.table(LINKS_TABLE).put(row.id.status_key(), status.to_string()).await.expect("written");
            written.send_replace(());
            tokio::time::sleep(std::time::Duration::from_millis(50)).await;
        }
    });
    has_written.changed().await.expect("a status");
    commands.await;
    drop(has_written);
    runner.await.expect("the runner ends");
}

fn verified(request: &Value, missing: u64, bad_rows: u64) -> Value {
    let examples = vec!["missing: k\x1b"; usize::from(missing > 0)];
    let found = json!({"request": request, "rows": 9, "missing": missing, "examples": examples});
    json!({"state": "following", "keep_from": u64::MAX, "bad_rows": bad_rows, "verification": found})
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn verify_succeeds_only_on_a_new_clean_result_and_other_commands_show_all_findings() {
    let site = Site::with(Cluster::of(1).await, "").await;
    let id = create_source(&site.cluster, |line| site.run(line)).await;
    let repairable = |asked: &Value| verified(&asked["verifies"], u64::from(asked["retries"] == 0), 0);
    let commands = async {
        site.fails("link verify in", 6, "9 rows, 1 missing, 0 extra, 0 different\n  missing: k\\u{1b}");
        let link = site.run("link verify in --repair -o json").json();
        assert!(link["before_repair"]["missing"] == 1 && link["verification"]["missing"] == 0, "{link}");
    };
    playing(&site, repairable, commands).await;

    let stopped = json!({"state": "stopped", "error": "purged", "verification": {"request": 99}});
    for (status, option, code, words) in [
        (verified(&json!(3), 0, 0), "--timeout=500ms", 4, "has not compared its rows"),
        (verified(&json!(99), 0, 1), "--repair", 6, "1 dead letter"),
        (verified(&json!(99), 2, 0), "--repair", 6, "2 differences: check what else writes"),
        (stopped, "--repair", 1, "has stopped: purged"),
    ] {
        let command = async { site.fails(&format!("link verify in {option}"), code, words) };
        playing(&site, move |_| status.clone(), command).await;
    }

    playing(&site, |_| troubled(), shows_findings(&site)).await;
    let dropped = site.run("link drop in --yes").ok();
    assert!(dropped.contains(&format!("pg_drop_replication_slot('trivet_{id}_1');  -- on db1")), "{dropped}");
}

async fn shows_findings(site: &Site) {
    let described = site.run("link describe in").ok();
    for words in ["db0,db1/shop.t{0..3}", "5 MiB of at most 8 MiB", "1 missing", "  CHECKPOINT;\n"] {
        assert!(described.contains(words), "{words}: {described}");
    }
    let created = site.create(&described[described.find("[links").expect("a definition")..]);
    assert!(created.code == 0 && created.err.contains("keeps trying: refused"), "{created:?}");
    site.has_problems(&["LINK_RETAINS_LOG"]).await;
    eventually("a waiting command and the metrics show the findings", || async {
        let shown = site.run("link wait in --timeout 4s").err + &site.cluster.metrics(1).await;
        let expected = [
            "still waiting for link in: refused",
            "trivet_link_mismatches_total{link=\"in\"} 3",
            "trivet_link_collisions_total{link=\"in\"} 2",
            "trivet_link_retained_bytes{link=\"in\"} 5242880",
        ];
        expected.into_iter().find(|words| !shown.contains(words)).map_or(Ok(()), Err)
    })
    .await;
}
