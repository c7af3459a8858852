//! A list of the order service needs few allocations, and at the level `any` no rows from another node.

use std::process::Command;

use futures::future::join_all;
use trivet_wire::proto::orders::v1::orders_client::OrdersClient;
use trivet_wire::proto::orders::v1::{CreateOrderRequest, Item, ListUserOrdersRequest};
use trivet_wire::proto::v1::ReadLevel;

use crate::harness::{Cluster, eventually, get_any, with_long_deadline};

const PAGE_SIZE: u32 = 20;
/// Concurrent lists share their proofs of freshness.
const CALLERS: u32 = 64;
const LISTS_OF_CALLER: u32 = 16;
/// The background work of the nodes only adds to the counts, so the cheapest round counts.
const ROUNDS: usize = 3;
const ALLOCATIONS_MAX: f64 = 120.0;
const PEER_BYTES_MAX: f64 = 100.0;

/// Starts three nodes with more than a page of orders. Node 1 leads the orders and their list.
async fn shop() -> Cluster {
    let cluster = Cluster::relaxed(3).await;
    cluster.trivet(&["order", "setup", "--shards", "1"]).ok();
    for table in ["orders", "orders_by_user"] {
        cluster.gathered(table).await;
    }
    cluster.trivet(&["cluster", "pause"]).ok();
    for table in ["orders", "orders_by_user"] {
        cluster.transfer(table, "{ana}", 1).await;
    }

    let mut orders = OrdersClient::with_interceptor(cluster.bare(1), with_long_deadline);
    let item = Item { product_id: "tea".into(), quantity: 1, price: "4.95".into(), ..Default::default() };
    for number in 0..=PAGE_SIZE {
        let new = CreateOrderRequest {
            request_id: format!("create-{number}"),
            business_key: format!("cart-{number}"),
            user_id: "ana".into(),
            amount: "9.90".into(),
            items: vec![item.clone(); 2],
            ..Default::default()
        };
        orders.create_order(new).await.expect("created");
    }
    cluster
}

/// Asks `node` for the first page many times. Returns the number of lists, if `replica` has served each in full.
async fn list_often(cluster: &Cluster, node: u64, level: Option<ReadLevel>, replica: u64) -> Result<f64, String> {
    let channel = cluster.bare(node);
    let callers = (0..CALLERS).map(|_| {
        let mut orders = OrdersClient::with_interceptor(channel.clone(), with_long_deadline);
        let request =
            ListUserOrdersRequest { user_id: "ana".into(), page_size: PAGE_SIZE, level, ..Default::default() };
        async move {
            for _ in 0..LISTS_OF_CALLER {
                let page =
                    orders.list_user_orders(request.clone()).await.map_err(|error| error.to_string())?.into_inner();
                let served_by = page.header.expect("a header").node;
                if served_by != replica || page.orders.len() != PAGE_SIZE as usize {
                    return Err(format!("node {served_by} has listed {} orders", page.orders.len()));
                }
            }
            Ok::<f64, String>(f64::from(LISTS_OF_CALLER))
        }
    });
    join_all(callers).await.into_iter().sum()
}

/// The bytes that the open connections to the gRPC ports of nodes 1 and 3 have carried, in both directions.
fn peer_bytes(cluster: &Cluster) -> f64 {
    let filter = format!("( src {} or src {} )", cluster.node(1).address(), cluster.node(3).address());
    let output = Command::new("ss").args(["-tin", filter.as_str()]).output().expect("`ss` of iproute2 is installed");
    assert!(output.status.success(), "{output:?}");

    let text = String::from_utf8_lossy(&output.stdout);
    let fields = text.split_whitespace().filter_map(|field| field.split_once(':'));
    let counts = fields.filter(|(name, _)| matches!(*name, "bytes_acked" | "bytes_received"));
    counts.map(|(_, bytes)| bytes.parse::<f64>().expect("a number")).sum()
}

/// The peer bytes of one list that node 2 receives and `replica` serves.
async fn peer_bytes_of_list(cluster: &Cluster, level: Option<ReadLevel>, replica: u64) -> f64 {
    eventually("the expected replica serves all lists", || async move {
        let before = peer_bytes(cluster);
        let lists = list_often(cluster, 2, level, replica).await?;
        let bytes = peer_bytes(cluster) - before;
        if bytes >= 0.0 { Ok(bytes / lists) } else { Err("a connection has closed".to_owned()) }
    })
    .await
}

/// The allocations of node 1 for one linearizable list.
async fn allocations_of_list(cluster: &Cluster) -> f64 {
    let allocations = move || cluster.metric(1, "trivet_allocations_total");
    eventually("the leader serves all lists", || async move {
        let first = allocations().await;
        let before = allocations().await;
        let of_scrape = before - first;

        let lists = list_often(cluster, 1, None, 1).await?;
        Ok::<f64, String>((allocations().await - before - of_scrape) / lists)
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice costs"]
async fn a_list_of_twenty_orders_needs_few_allocations() {
    let cluster = shop().await;
    let mut least = f64::MAX;
    for _ in 0..ROUNDS {
        least = least.min(allocations_of_list(&cluster).await);
    }
    assert!((1.0..=ALLOCATIONS_MAX).contains(&least), "{least} allocations for a list");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice costs"]
async fn a_list_at_any_fetches_no_rows_from_another_node() {
    let cluster = shop().await;
    let fetched = peer_bytes_of_list(&cluster, None, 1).await;
    assert!(fetched > 10.0 * PEER_BYTES_MAX, "only {fetched} peer bytes for a list from the leader");

    let mut least = f64::MAX;
    for _ in 0..ROUNDS {
        least = least.min(peer_bytes_of_list(&cluster, get_any("", "").level, 2).await);
    }
    assert!(least < PEER_BYTES_MAX, "{least} peer bytes for a list");
}
