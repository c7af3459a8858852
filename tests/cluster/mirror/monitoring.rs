//! The problems and metrics of a pair, in both clusters.

use serde_json::json;
use trivet_base::types::{MirrorChange, MirrorRow};

use super::pair::{Pair, Region};
use crate::harness::eventually;

/// Waits until the cluster is healthy and has a problem with this code, or none about the mirror. Returns its sentence.
async fn warns(region: &Region, code: Option<&str>) -> String {
    eventually(code.unwrap_or("no problem"), || async {
        let status = region.client.admin().status().await.expect("a status");
        let found = status.findings.iter().find(|problem| problem.code.starts_with(code.unwrap_or("MIRROR_")));
        let sentence = found.map(|problem| problem.sentence.clone());
        let is_shown = status.healthy && sentence.is_some() == code.is_some();
        is_shown.then(|| sentence.unwrap_or_default()).ok_or(status.findings)
    })
    .await
}

/// Waits until a line of the metrics begins with this text.
async fn measures(region: &Region, start: &str) {
    eventually(start, || async {
        region.cluster.metrics(1).await.lines().any(|line| line.starts_with(start)).then_some(()).ok_or(region.name)
    })
    .await;
}

async fn row(region: &Region) -> MirrorRow {
    region.client.admin().mirror().await.expect("a report").expect("a row").row
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn both_clusters_show_their_role_and_each_problem_of_the_pair() {
    let Pair { mut east, mut west } = Pair::mirrored(1).await;
    east.run("put t a 1").ok();
    west.catch_up();
    let dropped = east.run("table drop t --yes");
    assert!(dropped.code == 0 && dropped.err.contains("`trivet mirror resume --drop t`"), "{dropped:?}");
    for (region, role, words) in [(&east, "primary", "the primary"), (&west, "mirror", "a mirror")] {
        assert!(warns(region, Some("MIRROR_STOPPED")).await.contains("--drop t"));
        measures(region, r#"trivet_problems{code="MIRROR_STOPPED",severity="warning"} 1"#).await;
        measures(region, &format!("trivet_mirror_role{{role=\"{role}\"}} 1")).await;
        measures(region, "trivet_mirror_lag_seconds ").await;
        region.fails("cluster status", 0, &format!("this cluster is {words}; the mirror is "));
    }
    west.run("mirror resume --drop t").ok();
    tokio::join!(warns(&east, None), warns(&west, None));

    east.stop_runner();
    west.stop_runner();
    let (links, key) = (east.client.table("trivet.links"), row(&east).await.status_key());
    eventually("the primary shows a reported lag", || async {
        links.put(key.clone(), json!({"state": "following", "lag_ms": 90_000}).to_string()).await.expect("written");
        let status = east.run("cluster status").said();
        status.contains("MIRROR_LAGS").then_some(()).ok_or(status)
    })
    .await;

    west.client.admin().change_mirror(&row(&west).await, MirrorChange::Promote).await.expect("promoting");
    warns(&west, Some("MIRROR_SWITCHING")).await;
    west.run("mirror promote --accept-loss").ok();
    warns(&west, Some("MIRROR_PEER_NOT_FENCED")).await;
    west.start_runner().await;
    warns(&east, Some("MIRROR_FENCED")).await;
    west.shows("the fence is known", |status| status["peer_may_write"] == false).await;
    assert!(!west.run("cluster status").ok().contains("MIRROR_PEER_NOT_FENCED"));
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice mirror"]
    async fn both_clusters_warn_while_the_mirror_has_no_runner() {
        let Pair { east, mut west } = Pair::mirrored(1).await;
        west.kill_runner();
        tokio::join!(warns(&east, Some("MIRROR_NOT_RUNNING")), warns(&west, Some("MIRROR_NOT_RUNNING")));
        west.start_runner().await;
        tokio::join!(warns(&east, None), warns(&west, None));
    }
}
