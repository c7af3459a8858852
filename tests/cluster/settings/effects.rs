//! Each setting changes what a running node does. `long` has the keys whose effects take many seconds.

use std::time::Duration;

use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use tokio::net::TcpListener;
use tokio::task::JoinSet;
use trivet_wire::proto::v1::rule_client::RuleClient;
use trivet_wire::proto::v1::settings_client::SettingsClient;
use trivet_wire::proto::v1::{ChangeSettingsRequest, SwitchesRequest};

use super::{change, configured, logged};
use crate::harness::{Cluster, eventually, get, http, put};
use crate::load::connect;
use crate::monitoring::collector::Collector;

const VIEW: &str = "name = 'v'\nkind = 'aggregate'\nshards = 1\n[[sources]]\ntable = 't'\npartition_by = 'user'\n\
                    [aggregates]\nrows = 'count'\n";

/// Writes this many MiB that cannot be compressed.
pub async fn fill(cluster: &Cluster, table: &str, mib: u32) {
    let mut random = SmallRng::seed_from_u64(1);
    for key in 0..mib * 32 {
        let value: Vec<u8> = (0..4_096).flat_map(|_| random.random::<u64>().to_le_bytes()).collect();
        let request = put(table, key.to_string(), value);
        eventually("the row is written", || async { cluster.kv(1).put(request.clone()).await }).await;
    }
}

/// Waits until a metric of node 1 has reached a value.
pub async fn reaches(cluster: &Cluster, metric: &str, least: f64) {
    eventually(metric, || async {
        let value = cluster.metric(1, metric).await;
        (value >= least).then_some(()).ok_or(value)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn the_log_the_slow_log_traces_and_the_stop_delay_follow_their_settings() {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("bound");
    let collector = Collector::on(listener);
    let flags = format!("log.level=warn log.slow_ms=0 trace.sample_one_in=0 trace.endpoint={address}");
    let cluster = configured(1, &flags).await;
    cluster.create_hash_table("t", 1).await;

    change(&cluster, "set log.level=info split.mb=701").await;
    logged(&cluster, "key=split.mb value=701").await;
    change(&cluster, "reset log.level").await;
    change(&cluster, "set split.mb=702").await;
    assert!(!cluster.node(1).log_tail(10_000).contains("value=702"));

    // Writes that wait for each other take more than a millisecond on any disk.
    let observe = async || {
        let write = async |key: u8| cluster.kv(1).put(put("t", [key], vec![key; 512 << 10])).await;
        futures::future::join_all((1..=8).map(write)).await;
        let is_traced = collector.spans().iter().any(|span| span.name == "put t");
        (cluster.metric(1, "trivet_slow_calls_total").await > 0.0, is_traced)
    };
    assert_eq!(observe().await, (false, false));
    change(&cluster, "set log.slow_ms=1 trace.sample_one_in=1").await;
    eventually("calls are slow and traced", || async {
        let seen = observe().await;
        (seen == (true, true)).then_some(()).ok_or(seen)
    })
    .await;

    change(&cluster, "set log.level=info timers.stop_delay_ms=123456").await;
    for _ in 0..2 {
        let probe = || async { (http(cluster.node(1).http, "/readyz").await.0 == 200).then_some(()).ok_or("unready") };
        eventually("a probe passes", probe).await;
    }
    cluster.node(1).terminate();
    logged(&cluster, "serving for 123456 ms more").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn splits_carriers_and_background_checks_follow_their_settings() {
    let off = "carriers.gather_after_ms=0 views.scrub_percent=0 checks.replicas_percent=0 checks.canary_every_ms=0";
    // Only files count for the size of a shard, so the rows must exceed the write buffer by more than `split.mb`.
    let cluster = configured(1, &format!("{off} write_buffer_mb=4")).await;
    cluster.create_hash_table("t", 2).await;
    cluster.create_hash_table("large", 1).await;
    let file = cluster.root().join("view.toml");
    std::fs::write(&file, VIEW).expect("written");
    cluster.trivet(&["view", "create", &file.to_string_lossy()]).ok();
    fill(&cluster, "large", 6).await;
    assert_eq!(cluster.shards("large").await.len(), 1);

    let rounds = ["trivet_view_scrubs_total", "trivet_checks_store_passes_total", "trivet_canaries_total"];
    for metric in rounds {
        assert_eq!(cluster.metric(1, metric).await, 0.0, "{metric}");
    }
    change(&cluster, "set checks.replicas_percent=50 checks.replicas_every_ms=1000 checks.canary_every_ms=100").await;
    change(&cluster, "set split.mb=1 carriers.gather_after_ms=1 views.scrub_percent=50 views.scrub_every_ms=1000")
        .await;
    for metric in rounds {
        reaches(&cluster, metric, 2.0).await;
    }
    cluster.gathered("t").await;
    let is_split = || async { (cluster.shards("large").await.len() > 1).then_some(()).ok_or("one shard") };
    eventually("the large shard is split", is_split).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_node_at_its_limit_of_calls_still_accepts_the_reset() {
    let cluster = configured(1, "").await;
    cluster.create_hash_table("t", 1).await;
    change(&cluster, "set overload.calls_max=1024").await;
    let mut waiting = JoinSet::new();
    for channel in [cluster.bare(1), cluster.bare(1)].iter().cycle().take(1_024) {
        let mut rules = RuleClient::new(channel.clone());
        let request = SwitchesRequest { after_revision: u64::MAX, wait_ms: 30_000, ..SwitchesRequest::default() };
        waiting.spawn(async move {
            loop {
                if rules.switches(request.clone()).await.is_err() {
                    tokio::time::sleep(Duration::from_millis(100)).await;
                }
            }
        });
    }
    let read = || async { cluster.kv(1).get(get("t", "k")).await };
    eventually("a read is refused", || async {
        read().await.err().filter(|status| status.message().contains("1024 calls are in progress")).ok_or("admitted")
    })
    .await;
    let mut settings = SettingsClient::new(cluster.bare(1));
    let reset = ChangeSettingsRequest { reset: vec!["overload.calls_max".into()], ..Default::default() };
    settings.change_settings(reset).await.expect("the first attempt is admitted");
    eventually("a read is admitted", read).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn moves_and_the_wait_for_a_lost_node_follow_their_settings() {
    let mut cluster = configured(3, "carriers.gather_after_ms=0").await;
    let admin = connect(&cluster).await.admin();
    eventually("balancing is paused", || admin.set_balancing(true)).await;
    cluster.create_hash_table("t", 8).await;
    cluster.newcomer(4).start();
    let plans = async |moves: usize| {
        eventually("the plan has this many moves", || async {
            let steps = admin.balance().await.map_err(|error| vec![error.message])?.steps;
            (steps.iter().filter(|step| step.starts_with("move")).count() == moves).then_some(()).ok_or(steps)
        })
        .await;
    };
    plans(2).await;
    change(&cluster, "set balance.moves_max=1 timers.replace_lost_ms=86400000").await;
    plans(1).await;

    cluster.kill(4);
    eventually("the balancer waits for a day", || async {
        let nodes = admin.balance().await.map(|report| report.nodes).unwrap_or_default();
        let waits = nodes.iter().any(|node| node.replaced_in > Some(Duration::from_secs(80_000)));
        waits.then_some(()).ok_or(nodes)
    })
    .await;
}
