//! The settings of the cluster: commands and refusals here, the effect of each key in `effects` and `long`, and seeded
//! sequences with restarts in `model`.

mod effects;
mod long;
mod model;

use serde_json::json;

use crate::harness::{Cluster, Finished, eventually};

/// Runs `trivet cluster settings` with these arguments.
fn run(cluster: &Cluster, arguments: &str) -> Finished {
    cluster.trivet(&["cluster", "settings"].into_iter().chain(arguments.split_whitespace()).collect::<Vec<_>>())
}

/// Repeats a change until all nodes have confirmed it.
async fn change(cluster: &Cluster, arguments: &str) {
    eventually(arguments, || async {
        let finished = run(cluster, arguments);
        if finished.code == 0 && !finished.out.contains("not confirmed") { Ok(()) } else { Err(finished) }
    })
    .await;
}

/// A healthy cluster whose nodes have these `--set` flags.
async fn configured(nodes: u64, flags: &str) -> Cluster {
    let mut cluster = Cluster::of_nodes(nodes, |node| node.settings.extend(flags.split_whitespace().map(String::from)));
    for id in cluster.ids() {
        cluster.start(id);
    }
    cluster.healthy().await;
    cluster
}

async fn logged(cluster: &Cluster, text: &str) {
    eventually(text, || async { cluster.node(1).log_tail(10_000).contains(text).then_some(()).ok_or("no such line") })
        .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn commands_report_changes_in_normal_form_and_refuse_bad_input_whole() {
    let cluster = configured(1, "split.mb=100").await;
    for (arguments, expected) in [
        ("set log.slow_ms=5 split.mb=0", "split.mb: is 0, must be from 1"),
        ("set split.mb=99999999999999999999", "is not a whole number"),
        ("set split.mb=1 split.mb=2", "split.mb: is named twice"),
        ("reset split.mb split.mb", "split.mb: is named twice"),
        ("set split.mb", "write KEY=VALUE"),
        ("set zone=a", "zone: belongs to one node"),
        ("set timers.heartbeat_ms=100", "restart one node at a time"),
        ("reset split.gb", "split.gb: there is no such setting"),
        ("set log.level=\u{1b}", "printable text"),
        (&format!("set log.level={}info", "info,".repeat(300)), "at most 1024 bytes"),
        ("list splat", "no setting begins with"),
    ] {
        let refused = run(&cluster, arguments);
        assert!(refused.code != 0 && refused.err.contains(expected), "{arguments}: {refused:?}");
    }
    let changes = |arguments: &str| run(&cluster, &format!("{arguments} -o json")).json()["changes"].take();
    assert_eq!(changes("reset log.slow_ms"), json!([{"key": "log.slow_ms", "before": null, "after": null}]));
    for arguments in ["set split.mb=+0512 --dry-run", "set split.mb=512"] {
        assert_eq!(changes(arguments), json!([{"key": "split.mb", "before": null, "after": "512"}]));
    }
    assert!(run(&cluster, "set split.mb=0512").ok().starts_with("split.mb: 512 (unchanged)\n"));
    eventually("the list shows the three values", || async {
        let list = run(&cluster, "").ok();
        let shown = list.lines().any(|line| line.split_whitespace().eq(["split.mb", "512", "512", "100"]));
        shown.then_some(()).ok_or(list)
    })
    .await;
    assert!(run(&cluster, "reset split.mb").ok().starts_with("split.mb: 512 -> not set\n"));
}
