//! Nine nodes hold the orders in three groups, and one group loses its majority.

use std::collections::BTreeSet;
use std::time::Duration;

use trivet_base::types::{ReadLevel, Reason, ShardId};
use trivet_client::Client;
use trivet_client::orders::{Orders, Status, key_for};
use trivet_wire::proto::v1::kv_client::KvClient;
use trivet_wire::proto::v1::{self, GetRequest, read_level};

use super::{ASKED_SHARDS, create_view, name_in, order_groups, place};
use crate::harness::{Cluster, eventually, get, with_long_deadline};
use crate::load::connect;
use crate::shoppers::{ORDER_VIEWS, Shopper, await_local_views, counted};

const GROUPS: usize = 3;
/// The number of the group that loses its majority, and those of the others.
const LOST: usize = 0;
const HEALTHY: [usize; 2] = [1, 2];
/// Deadline of a call that needs the lost group.
const FUTILE_DEADLINE: Duration = Duration::from_secs(5);
/// How often the test tries to kill a group before a notice is removed, which takes about two seconds.
const KILLS_MAX: usize = 5;
/// The definitions of the [`ORDER_VIEWS`]. A set-up would also create the archive, which must come later.
const LIST: &str =
    "kind = 'rekeyed'\nsources = [{ table = 'orders', partition_by = 'user_id', order_by = ['-created_ms'] }]";
const TOTALS: &str = r#"
kind = "aggregate"
[aggregates]
orders = "sum(status in ['cancelled', 'refunded'] || coalesce(trivet_late_payment, 0) > 0 ? 0 : 1)"
spent = "sum(status in ['cancelled', 'refunded'] || coalesce(trivet_late_payment, 0) > 0 ? 0 : amount)"
first = "min(status in ['cancelled', 'refunded'] || coalesce(trivet_late_payment, 0) > 0 ? null : created_ms)"
last = "max(status in ['cancelled', 'refunded'] || coalesce(trivet_late_payment, 0) > 0 ? null : created_ms)"
trivet_credit = "sum(status in ['cancelled', 'refunded'] || coalesce(trivet_late_payment, 0) > 0 ? 0 : coalesce(trivet_credit, 0))"
total_refunded = "sum(status == 'refunded' ? coalesce(trivet_late_payment, amount + coalesce(trivet_refunded, 0)) : coalesce(trivet_refunded, 0))"
[[sources]]
table = "orders"
where = "doc.status != 'cancelled' || has(doc.trivet_refunded)"
partition_by = "user_id"
group_by = ["trivet_currency"]
"#;

/// Places the orders, and returns the nodes of each group. [`LOST`] has three of the catalog's five votes.
async fn spread_orders(cluster: &Cluster, client: &Client) -> [[u64; 3]; GROUPS] {
    let voters = eventually("the catalog has five voters", || async {
        let catalog = client.admin().shard(ShardId(0)).await.map_err(|error| error.to_string())?;
        let voters: Vec<u64> = catalog.replicas.iter().filter(|one| one.voter).map(|one| one.node.0).collect();
        if voters.len() == 5 { Ok(voters) } else { Err(format!("{catalog:?}")) }
    })
    .await;
    cluster.trivet(&["cluster", "pause"]).ok();
    let mut nodes = cluster.ids();
    nodes.sort_by_key(|node| !voters.contains(node));
    let groups = [0, 3, 6].map(|first| [nodes[first], nodes[first + 1], nodes[first + 2]]);

    for table in ["orders", "order_keys"] {
        cluster.create_hash_table(table, GROUPS as u32).await;
        place(cluster, table, &groups).await;
    }
    for (view, definition) in ORDER_VIEWS.into_iter().zip([LIST, TOTALS]) {
        create_view(cluster, &format!("name = '{view}'\nshards = {GROUPS}\nwhole_transactions = false\n{definition}"));
        place(cluster, view, &groups).await;
    }

    cluster.trivet(&["cluster", "resume"]).ok();
    let carriers = eventually("each group gets a carrier", || order_groups(cluster)).await;
    assert_eq!(carriers, groups.map(BTreeSet::from));
    cluster.trivet(&["cluster", "pause"]).ok();

    // No call of the job may need the archive.
    cluster.create_hash_table("orders_archive", 1).await;
    place(cluster, "orders_archive", &[groups[LOST]]).await;
    groups
}

/// Whether a write without its permit may end with this reason. The deadline can pass during the client's last repeat.
fn is_refusal(reason: Reason) -> bool {
    matches!(reason, Reason::KeyLocked | Reason::ResultUndetermined)
}

fn shopper_in(client: &Client, prefix: &str, group: usize) -> Shopper {
    Shopper::new(client, name_in(prefix, group, GROUPS))
}

/// Writes a further order of a user into this group, and returns its id.
async fn store_in(shopper: &mut Shopper, group: usize) -> String {
    let id = name_in(&format!("{}-order-{}", shopper.user, shopper.acknowledged.len()), group, GROUPS);
    shopper.store(&id).await.expect("the groups of the order and of its user are healthy");
    id
}

/// A user pays an order in each healthy group, and sees it at once. Then every running node reads the user's totals,
/// from its own replica if it has one.
async fn assert_served(cluster: &Cluster, shopper: &mut Shopper) {
    for group in HEALTHY {
        let id = store_in(shopper, group).await;
        shopper.pay(&id).await.expect("paid");
        shopper.check_list().await.expect("listed");
    }

    let fresh = Some(read_level::Level::Linearizable(true));
    let level = Some(v1::ReadLevel { level: fresh, any_replica: true, ..v1::ReadLevel::default() });
    let request = GetRequest { level, ..get("user_stats", format!("{{{}}}:10/null", shopper.user)) };
    for node in cluster.ids().into_iter().filter(|&node| cluster.node(node).is_running()) {
        // A bare call is not repeated during an election. Its first answer must be right.
        let kv = KvClient::with_interceptor(cluster.bare(node), with_long_deadline);
        let answer = eventually("the node reads the totals", || async { kv.clone().get(request.clone()).await }).await;
        let row = answer.into_inner().found.expect("the user has totals");
        let totals: serde_json::Value = serde_json::from_slice(&row.value).expect("JSON");
        assert_eq!(totals["orders"], shopper.acknowledged.len(), "{} at node {node}", shopper.user);
    }
}

/// Kills these nodes of [`LOST`] while `noticed` has a notice from there, so that the list of this user fails.
///
/// `stranded` is a user of [`LOST`] with new orders in the healthy groups. Their shards keep the permits, and so get
/// changes that their workers cannot deliver.
async fn kill_beside_notices(cluster: &mut Cluster, nodes: &[u64], noticed: &mut Shopper, stranded: &mut Shopper) {
    let client = noticed.client.clone();
    for _ in 0..KILLS_MAX {
        let mut unpaid = Vec::new();
        for group in HEALTHY {
            unpaid.push(store_in(stranded, group).await);
        }
        store_in(noticed, LOST).await;
        nodes.iter().for_each(|&node| cluster.kill(node));

        noticed.client = client.within(FUTILE_DEADLINE);
        let listed = noticed.check_list().await;
        noticed.client = client.clone();
        if let Err(error) = listed {
            assert!(matches!(error.reason, Reason::ViewBehind | Reason::DeadlineExceeded), "{error}");
            for id in unpaid {
                // The permit may have been revoked just before the kill.
                let paid = stranded.pay(&id).await;
                assert!(paid.as_ref().err().is_none_or(|error| is_refusal(error.reason)), "{paid:?}");
            }
            return;
        }

        nodes.iter().for_each(|&node| cluster.start(node));
        cluster.healthy().await;
    }
    panic!("a list has answered {KILLS_MAX} times without the group of the user's newest order");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice owners"]
async fn users_of_healthy_groups_list_and_pay_under_faults_of_another_group() {
    let mut cluster = Cluster::relaxed(9).await;
    let client = connect(&cluster).await;
    let groups = spread_orders(&cluster, &client).await;

    // An order from the time before the owner has no permit.
    let mut refused = shopper_in(&client, "refused", LOST);
    let unpaid = store_in(&mut refused, HEALTHY[0]).await;
    cluster.trivet(&["table", "alter", "orders", "--owner", "user_id"]).ok();
    await_local_views(&cluster, "orders", &ORDER_VIEWS).await;

    // An old foreign order needs its group only until the notice is removed. The last group serves no list yet.
    let mut served = HEALTHY.map(|group| shopper_in(&client, "served", group));
    store_in(&mut served[0], LOST).await;
    eventually("the notice is removed", || async {
        let before = counted(&cluster, ASKED_SHARDS).await;
        served[0].check_list().await.expect("listed");
        let asked = counted(&cluster, ASKED_SHARDS).await - before;
        if asked == 1 { Ok(()) } else { Err(asked) }
    })
    .await;

    println!("  one group loses its majority");
    let mut noticed = shopper_in(&client, "noticed", HEALTHY[0]);
    let mut stranded = shopper_in(&client, "stranded", LOST);
    kill_beside_notices(&mut cluster, &groups[LOST][..2], &mut noticed, &mut stranded).await;
    for shopper in &mut served {
        let key = key_for(&shopper.user, "cart");
        let create = ["order", "create", "--user", &shopper.user, "--key", &key, "--amount", "1", "-o", "json"];
        let created = cluster.trivet(&create).json();
        shopper.pay(created["order"]["order_id"].as_str().expect("an id")).await.expect("paid");
        assert_served(&cluster, shopper).await;
    }

    refused.client = client.within(FUTILE_DEADLINE);
    let error = refused.pay(&unpaid).await.expect_err("the group of the user is down");
    assert!(is_refusal(error.reason), "{error}");
    let found = Orders::new(client.clone()).get(&unpaid, ReadLevel::Linearizable).await.expect("its group is healthy");
    assert_eq!(found.body.order.status, Status::AwaitingPayment);
    refused.client = client.clone();

    println!("  the catalog loses its majority");
    cluster.kill(groups[LOST][2]);
    for shopper in &mut served {
        assert_served(&cluster, shopper).await;
    }

    println!("  the healthy groups lose their leaders");
    for shopper in &mut served {
        let (leader, _) = cluster.leader("orders", &shopper.user).await;
        cluster.kill(leader);
        assert_served(&cluster, shopper).await;
    }
    noticed.client = client.within(FUTILE_DEADLINE);
    noticed.check_list().await.expect_err("the new leader knows the notice");
    noticed.client = client.clone();

    println!("  all nodes return");
    let killed: Vec<u64> = cluster.ids().into_iter().filter(|&node| !cluster.node(node).is_running()).collect();
    killed.into_iter().for_each(|node| cluster.start(node));
    cluster.healthy().await;
    for shopper in served.iter().chain([&noticed, &stranded, &refused]) {
        shopper.check_list().await.expect("listed");
        shopper.check_totals().await.expect("read");
    }
    refused.pay(&unpaid).await.expect("paid");
    refused.check_list().await.expect("listed");
    for view in ORDER_VIEWS {
        cluster.trivet(&["view", "verify", view]).ok();
    }
}
