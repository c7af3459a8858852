//! Under the order job, a cluster grows from three to nine nodes, spreads its orders, and shrinks again.

use std::collections::BTreeSet;

use trivet_base::types::ScanBounds;

use super::{LOCAL_READS, NOTICES, order_groups};
use crate::harness::{Cluster, HEALTHY_WITHIN, eventually};
use crate::load::connect;
use crate::shoppers::{ORDER_VIEWS, OrderJob, await_local_views, counted};

const CALLERS: usize = 8;
/// Time limit for all moves of one step. It is generous, because the machine may be busy.
const MOVED_WITHIN: &str = "240s";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice owners"]
async fn orders_spread_from_three_to_nine_nodes_and_return_under_load() {
    let mut cluster = Cluster::of(3).await;
    cluster.trivet(&["order", "setup"]).ok();
    await_local_views(&cluster, "orders", &ORDER_VIEWS).await;
    let job = OrderJob::start(&cluster, CALLERS).await;
    job.progress().await;

    for id in 4..=9 {
        cluster.newcomer(id).start();
    }
    cluster.healthy().await;

    // The nodes share their processors, so only the number of requests can show that a group is busy.
    cluster.trivet(&["cluster", "settings", "set", "split.requests_per_second=10"]).ok();
    eventually("the orders begin to spread", || async {
        let shards = cluster.shards("orders").await.len();
        if shards >= 3 { Ok(()) } else { Err(shards) }
    })
    .await;
    cluster.trivet(&["cluster", "balance", "--wait", MOVED_WITHIN]).ok();
    eventually("the orders use all nodes", || async {
        let nodes: BTreeSet<u64> = order_groups(&cluster).await?.into_iter().flatten().collect();
        if nodes.len() == 9 { Ok(()) } else { Err(format!("{nodes:?}")) }
    })
    .await;

    let local_reads = counted(&cluster, LOCAL_READS).await;
    let notices = counted(&cluster, NOTICES).await;
    job.progress().await;
    assert!(counted(&cluster, LOCAL_READS).await > local_reads, "the views stay local");
    assert!(counted(&cluster, NOTICES).await > notices, "the job has foreign orders");

    // All leaving nodes drain first, so no replica moves twice. Two of them are initial members.
    let leaving = [2, 3, 5, 6, 8, 9];
    for id in leaving {
        cluster.trivet(&["node", "drain", &id.to_string()]).ok();
    }
    for id in leaving {
        cluster.trivet(&["node", "decommission", &id.to_string(), "--wait", MOVED_WITHIN]).ok();
        cluster.node_mut(id).ended(HEALTHY_WITHIN).expect("its process ends by itself");
    }
    cluster.healthy().await;
    eventually("the orders share one carrier again", || async {
        let groups = order_groups(&cluster).await?;
        if groups == [BTreeSet::from([1, 4, 7])] { Ok(()) } else { Err(format!("{groups:?}")) }
    })
    .await;
    await_local_views(&cluster, "orders", &ORDER_VIEWS).await;
    job.progress().await;

    let orders = job.finish().await;
    assert_eq!(connect(&cluster).await.table("orders").count(ScanBounds::All).await, Ok(orders));
    cluster.checksums_equal("orders").await;
    for view in ORDER_VIEWS {
        cluster.trivet(&["view", "verify", view]).ok();
    }
}
