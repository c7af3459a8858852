//! `trivet drill` takes its target out of service, reports the calls of clients, and always brings the target back.

use std::process::Child;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use trivet_wire::admin::NewView;

use crate::harness::{Cluster, Finished, HEALTHY_WITHIN, Node, eventually, get, http, put, wait};
use crate::load::{Load, connect};

/// Options with which a slow machine does not stop a drill.
const TOLERANT: &str = "--observe 200ms --max-latency 1m --deadline 60s --yes -o json";

/// Three nodes with a table `t`. Nodes 1 and 2 are in zone a, and node 3 is in zone b.
async fn start() -> Cluster {
    start_with(|_| {}).await
}

/// Like [`start`]; `set` changes each node.
async fn start_with(set: impl Fn(&mut Node)) -> Cluster {
    let mut cluster = Cluster::of_nodes(3, |node| {
        set(node);
        node.settings.push(format!("zone={}", if node.id == 3 { "b" } else { "a" }));
    });
    cluster.ids().into_iter().for_each(|id| cluster.start(id));
    cluster.healthy().await;
    cluster.create_hash_table("t", 3).await;
    cluster
}

fn run(cluster: &Cluster, line: &str) -> Finished {
    cluster.trivet(&Vec::from_iter(line.split(' ')))
}

/// The owners of the evacuations: the id of a drill, or `None` for an operator.
async fn owners(cluster: &Cluster) -> Vec<Option<u64>> {
    let zones = connect(cluster).await.admin().zones().await.expect("a report");
    zones.evacuations.iter().map(|evacuation| evacuation.drill).collect()
}

async fn await_readiness(cluster: &Cluster, ready: bool) {
    eventually("the readiness of node 3 changes", || async {
        let (code, text) = http(cluster.node(3).http, "/readyz").await;
        let has_changed = if ready { code == 200 } else { text.contains("evacuat") };
        if has_changed { Ok(()) } else { Err(text) }
    })
    .await;
}

/// Starts a long drill of node 3, and waits until the node is out of service.
async fn begin(cluster: &Cluster, options: &str) -> Child {
    await_readiness(cluster, true).await;
    let drill = cluster.spawn(&Vec::from_iter(format!("drill node 3 --for 10m {TOLERANT} {options}").split(' ')));
    await_readiness(cluster, false).await;
    drill
}

#[track_caller]
fn stops(drill: Child, code: i32, reason: &str) -> Value {
    let ended = wait(drill, HEALTHY_WITHIN);
    assert!(ended.code == code && ended.err.contains(reason), "{ended:?}");
    let report = ended.json_whatever();
    assert_eq!(report["passed"], false, "{report}");
    report
}

#[tokio::test(flavor = "multi_thread")]
async fn a_drill_needs_a_confirmation_and_a_safe_target() {
    let cluster = start_with(Node::relax_timers).await;
    for (line, code, text) in [
        ("node 3 --dry-run --yes", 0, "nothing changed"),
        ("node 3", 2, "add --yes"),
        ("node 3 --yes --for 0s", 2, "from 1ms to 1d"),
        ("node 3 --yes --max-errors NaN%", 2, "from 0% to 100%"),
        ("node 9 --yes", 3, "UNKNOWN_NODE"),
        ("zone x --yes", 1, "INVALID_REQUEST"),
        ("zone a --yes", 5, "without a quorum, such as shard 0: run nodes in three zones"),
    ] {
        let ended = run(&cluster, &format!("drill {line} --deadline 60s"));
        assert!(ended.code == code && ended.said().contains(text), "{line}: {ended:?}");
    }
    assert_eq!(owners(&cluster).await, []);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn clients_notice_no_error_during_a_drill() {
    let cluster = start().await;
    let load = Load::through(cluster.default_client().await, "t", 2).await;
    let report = run(&cluster, &format!("drill zone b --for 1s --max-errors 100% {TOLERANT}")).json();
    load.assert_flawless(1).await;
    assert!(report["passed"] == true && report["nodes"][0]["id"] == 3 && report["handover_ms"].is_u64(), "{report}");
    let phases = ["before", "during", "after"].map(|phase| &report[phase]);
    assert!(phases.iter().all(|phase| phase["probes"].as_u64() >= Some(4) && phase["failed_probes"] == 0), "{report}");
    assert!(phases.iter().any(|phase| phase["calls"].as_u64() > Some(0)), "{report}");
    assert_eq!(owners(&cluster).await, []);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn a_drill_ends_after_a_signal_or_a_kill_and_gives_way_to_an_operator() {
    let cluster = start().await;
    let drill = begin(&cluster, "--expiry 10s").await;
    let second = run(&cluster, "drill node 2 --yes --deadline 60s");
    assert!(second.code == 5 && second.err.contains("wait for that drill"), "{second:?}");
    let admin = connect(&cluster).await.admin();
    eventually("the drill renews its evacuation", || async {
        let all = admin.zones().await.expect("a report").evacuations;
        if all.iter().any(|own| own.until_ms > Some(own.since_ms + 10_000)) { Ok(()) } else { Err(all) }
    })
    .await;
    kill_process(Pid::from_child(&drill), Signal::INT).expect("the drill runs");
    stops(drill, 1, "interrupted; node 3 is back in service");

    // The next drill begins only when this one has expired.
    let drill = begin(&cluster, "--expiry 3s").await;
    kill_process(Pid::from_child(&drill), Signal::KILL).expect("the drill runs");
    wait(drill, HEALTHY_WITHIN);

    let drill = begin(&cluster, "--expiry 10m").await;
    run(&cluster, "zone serve --node 3").ok();
    stops(drill, 5, "an operator has ended the evacuation");

    let drill = begin(&cluster, "--expiry 10m").await;
    run(&cluster, "zone evacuate --node 3").ok();
    stops(drill, 5, "an operator has evacuated node 3; node 3 stays out");
    assert_eq!(owners(&cluster).await, [None]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn a_drill_stops_when_calls_fail_or_another_node_fails() {
    let mut cluster = start().await;
    let view = "name = 'v'\nkind = 'aggregate'\nshards = 1\n[[sources]]\ntable = 't'\npartition_by = 'team'\n\
                [aggregates]\nmost = 'max(n)'";
    connect(&cluster).await.admin().create_view(NewView::of(view)).await.expect("a view");
    eventually("the view is built", || async { cluster.kv(3).get(get("v", "a")).await }).await;
    run(&cluster, "view pause v").ok();
    let mut drill = begin(&cluster, "--expiry 10m --max-errors 0%").await;
    eventually("reads of the paused view fail and stop the drill", || {
        let (ended, mut kv) = (drill.try_wait().expect("a child"), cluster.kv(3));
        async move {
            // The view falls behind with this write.
            kv.put(put("t", "k", r#"{"team": "a", "n": 1}"#)).await.map_err(|status| status.to_string())?;
            let mut request = tonic::Request::new(get("v", "a"));
            request.set_timeout(Duration::from_millis(200));
            ended.ok_or(kv.get(request).await.err().map(|status| status.to_string()).unwrap_or_default())
        }
    })
    .await;
    let report = stops(drill, 5, "client calls failed");
    assert!(report["during"]["failed_calls"].as_u64() > Some(0), "{report}");
    assert_eq!(report["during"]["calls"], report["during"]["calls_to_target"]);

    let drill = begin(&cluster, "--expiry 10m --max-errors 100%").await;
    cluster.kill(2);
    stops(drill, 5, "node 2");
    await_readiness(&cluster, true).await;
    let refused = run(&cluster, "drill node 3 --yes --deadline 2s");
    assert!(refused.code == 5 && refused.err.contains("needs a healthy cluster"), "{refused:?}");
}
