//! The charts show the whole cluster, also after a node has failed or restarted.

use serde_json::{Value, json};

use super::browser::Browser;
use super::{is_positive, open};
use crate::harness::{Cluster, eventually, get, http};

async fn charts(cluster: &Cluster, node: u64) -> Result<Value, String> {
    let (_, body) = http(cluster.node(node).http, "/api/v1/charts?last=900").await;
    serde_json::from_str(&body).map_err(|_| body)
}

/// The reads per second of the cluster and of nodes 1 to 3 at this time, and the nodes that are missing then.
fn reads_at(charts: &Value, time: &Value) -> Value {
    let Some(step) = charts["times_ms"].as_array().and_then(|times| times.iter().position(|found| found == time))
    else {
        return Value::Null;
    };
    let all = [&charts["cluster"], &charts["nodes"]["1"], &charts["nodes"]["2"], &charts["nodes"]["3"]];
    json!([all.map(|series| &series["reads_per_second"][step]), charts["missing"][step]])
}

/// Reads through node 3 only, until a step of node 1's charts has these reads once, and all nodes. Returns its time.
async fn time_with_reads(cluster: &Cluster) -> Value {
    eventually("node 1 shows the reads of node 3", || async {
        cluster.kv(3).get(get("t", "k")).await.map_err(|status| status.to_string())?;
        let charts = charts(cluster, 1).await?;
        let time = charts["times_ms"].as_array().and_then(|times| times.last()).cloned().unwrap_or_default();
        let reads = reads_at(&charts, &time);
        let own = &reads[0][3];
        let counts_once = own.as_f64() > Some(0.0) && reads == json!([[own, 0.0, 0.0, own], []]);
        if counts_once { Ok(time) } else { Err(reads.to_string()) }
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn the_charts_keep_the_past_of_a_failed_node_and_show_a_gap_for_its_absence() {
    let mut cluster = Cluster::with_table(3).await;
    // Node 3 forwards its reads, and they must count once.
    cluster.trivet(&["cluster", "pause"]).ok();
    cluster.transfer("t", "k", 2).await;
    let time = time_with_reads(&cluster).await;
    let past = reads_at(&charts(&cluster, 1).await.expect("charts"), &time);
    let shows_past = async |cluster: &Cluster, node| {
        eventually("the node shows the same past", || async {
            let reads = reads_at(&charts(cluster, node).await?, &time);
            if reads == past { Ok(()) } else { Err(reads.to_string()) }
        })
        .await;
    };
    shows_past(&cluster, 2).await;

    cluster.kill(3);
    eventually("the newest step lacks node 3", || async {
        let charts = charts(&cluster, 1).await?;
        let reads = reads_at(&charts, &charts["times_ms"][179]);
        if reads == json!([[0.0, 0.0, 0.0, null], [3]]) { Ok(()) } else { Err(reads.to_string()) }
    })
    .await;
    shows_past(&cluster, 1).await;

    if let Some(browser) = Browser::start().await {
        open(&browser, &cluster, 1).await;
        browser.counts(".charts.few .chart", 3).await;
        browser.visit("history").await;
        browser.shows("[data-chart=reads_per_second] p", "without node 3").await;
        browser.shows("[data-chart=memory_bytes] .lines", "Node 3\n–").await;
        let labels =
            "[...document.querySelectorAll('[data-chart=memory_bytes] text')].map((label) => label.textContent).join()";
        let labels = browser.value(labels).await.to_string();
        assert!(labels.contains(" MiB,") && labels.contains(':'), "the axes have units and times: {labels}");

        // The keyboard moves the pointer of all charts back to the time with reads.
        let back = "(() => { const plot = document.querySelector('.plot'); plot.focus(); \
                    plot.dispatchEvent(new KeyboardEvent('keydown', { key: 'ArrowLeft' })); })()";
        eventually("the pointer reaches the reads", || async {
            browser.value(back).await;
            let figure = browser.texts("[data-chart=reads_per_second] strong").await.concat();
            if is_positive(&figure) { Ok(()) } else { Err(figure) }
        })
        .await;
        browser.counts(".plot .pointer", 12).await;
        browser.check("charts-node-down").await;
        browser.click(".choice option[value='3']").await;
        browser.shows("h1", "History of node 3").await;
        browser.counts(".plot path", 12).await;
        browser.check("charts-one-node").await;
    }

    // A node that has lost its memory gets its own past from another one.
    cluster.start(3);
    cluster.healthy().await;
    shows_past(&cluster, 3).await;
}
