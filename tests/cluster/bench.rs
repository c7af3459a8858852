//! `trivet bench` against a real node.

use crate::harness::Cluster;

#[tokio::test(flavor = "multi_thread")]
async fn a_benchmark_at_a_rate_that_it_cannot_reach_ends_and_reports_the_rest_as_failed() {
    let cluster = Cluster::with_table(1).await;
    // One worker would need hours for the 100 million reads that are due.
    let load =
        "bench --table t --mix read --concurrency 1 --rate 100000000 --warm-up 0s --time 1s --deadline 1s -o json";
    let report = cluster.trivet(&load.split(' ').collect::<Vec<_>>()).json_whatever();
    let not_started = report["errors"]["NOT_STARTED"].as_u64().unwrap_or_default();
    assert!((99_000_000..100_000_000).contains(&not_started), "{report}");
}
