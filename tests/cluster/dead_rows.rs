//! On every replica, a scan visits few entries, however many rows were deleted before it.

use trivet_wire::proto::v1::{ScanRequest, scan_request};

use crate::harness::{Cluster, batch, delete, eventually, get_any, put, set};

const ORDERS: u64 = 2_000;
/// One order of this many stays.
const OPEN_EVERY: u64 = 50;
const PAGE_ROWS: u64 = 20;

/// The rows that a node's scans have returned, and the entries that they have visited.
async fn scanned(cluster: &Cluster, node: u64) -> (f64, f64) {
    let rows = cluster.metric(node, "trivet_storage_scan_rows_total").await;
    (rows, cluster.metric(node, "trivet_storage_scan_entries_total").await)
}

/// Reads a page twice from the replica of a node. The second read must be cheap.
async fn assert_cheap(cluster: &Cluster, node: u64, reverse: bool) {
    let request = ScanRequest {
        table: "t".into(),
        bounds: Some(scan_request::Bounds::Prefix("{depot}order".into())),
        level: get_any("t", "").level,
        limit: PAGE_ROWS,
        reverse,
        ..ScanRequest::default()
    };
    let first = cluster.kv(node).scan_page(request.clone()).await.expect("a page").into_inner();

    let before = scanned(cluster, node).await;
    let second = cluster.kv(node).scan_page(request).await.expect("a page").into_inner();
    let after = scanned(cluster, node).await;
    assert_eq!((second.rows.len(), &second.rows), (PAGE_ROWS as usize, &first.rows));

    let rows = after.0 - before.0;
    let entries = after.1 - before.1;
    assert!(rows >= PAGE_ROWS as f64, "node {node} has read {rows} rows itself");
    assert!((rows..=3.0 * rows + 16.0).contains(&entries), "node {node}: {entries} entries for {rows} rows");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice costs"]
async fn scans_skip_deleted_rows_on_all_replicas_and_after_a_restart() {
    let mut cluster = Cluster::relaxed(3).await;
    cluster.create_hash_table("t", 1).await;
    let key = |number: u64| format!("{{depot}}order{number:05}");
    for first in (0..ORDERS).step_by(OPEN_EVERY as usize) {
        let paid = (first..first + OPEN_EVERY).map(|number| set(key(number), "paid")).collect();
        let shipped = (first + 1..first + OPEN_EVERY).map(|number| delete(key(number))).collect();
        for operations in [paid, shipped] {
            cluster.kv(1).batch(batch("t", Vec::new(), operations)).await.expect("written");
        }
    }
    cluster.kv(1).put(put("t", "last", "")).await.expect("written");

    for is_restarted in [false, true] {
        if is_restarted {
            cluster.kill(3);
            cluster.start(3);
            cluster.healthy().await;
        }

        for node in cluster.ids() {
            eventually("the replica has all writes", || async {
                let found = cluster.kv(node).get(get_any("t", "last")).await.map_err(|error| error.to_string())?;
                found.into_inner().found.ok_or_else(|| "the last row is missing".to_owned())
            })
            .await;
            assert_cheap(&cluster, node, false).await;
            assert_cheap(&cluster, node, true).await;
        }
    }
}
