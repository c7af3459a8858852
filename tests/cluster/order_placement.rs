//! The tables of the order service, and others that share transactions, stay on one set of nodes in a larger cluster.

use std::collections::BTreeSet;

use futures::StreamExt;
use trivet_base::types::{Action, Transaction};
use trivet_client::orders::{Amount, CheckedOut, Checkout, Item, NewOrder, Orders, Submission};

use crate::harness::{Cluster, eventually};
use crate::load::connect;

const TABLES: [&str; 6] =
    ["orders", "order_keys", "product_stock", "queue.order_timeouts", "orders_by_user", "user_stats"];
const CHECKOUTS: u32 = 20;

/// Waits until all shards have the same carrier on nodes other than `avoided`, and returns one of these nodes.
async fn node_of_the_carrier(cluster: &Cluster, tables: &[&str], avoided: Option<u64>) -> u64 {
    cluster.trivet(&["cluster", "balance", "--wait", "200s"]).ok();
    eventually("the tables share a carrier", || async {
        let mut carriers = BTreeSet::new();
        let mut nodes = BTreeSet::new();
        for table in tables {
            let shards = cluster.shards(table).await;
            carriers.extend(shards.iter().map(|shard| shard.carrier));
            nodes.extend(shards.iter().flat_map(|shard| &shard.replicas).map(|replica| replica.node));
        }

        let is_shared = carriers.len() == 1 && !carriers.contains(&None);
        let first = nodes.first().copied().filter(|_| is_shared && avoided.is_none_or(|node| !nodes.contains(&node)));
        first.ok_or((carriers, nodes))
    })
    .await
}

async fn in_two_phases(cluster: &Cluster) -> u64 {
    let mut sum = 0;
    for id in cluster.ids() {
        sum += cluster.metric(id, "trivet_transactions_total{path=\"phases\"}").await as u64;
    }
    sum
}

async fn check_out(orders: &Orders, round: &str) {
    for number in 0..CHECKOUTS {
        let submission = Submission {
            business_key: format!("{round}-{number}"),
            user_id: format!("u-{number}"),
            amount: Amount::default(),
            items: vec![Item { product_id: "tea".into(), quantity: 1, price: None }],
            created_ms: None,
        };
        let checkout = Checkout::of(NewOrder { request_id: submission.business_key.clone(), submission });
        assert!(matches!(orders.checkout(&checkout).await.expect("checked out").body, CheckedOut::Ordered(_)));
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn checkouts_on_five_nodes_take_one_phase_also_after_a_drain() {
    let mut cluster = Cluster::of_nodes(5, |node| node.settings.push("carriers.gather_after_ms=200".into()));
    cluster.ids().into_iter().for_each(|id| cluster.start(id));
    cluster.healthy().await;
    cluster.trivet(&["order", "setup", "--shards", "2", "--checkout"]).ok();

    let client = connect(&cluster).await;
    let stock = client.table("product_stock");
    stock.put("tea", (4 * CHECKOUTS).to_string()).await.expect("stored");
    let orders = Orders::new(client.clone());
    check_out(&orders, "gathering").await;

    let drained = node_of_the_carrier(&cluster, &TABLES, None).await;
    let before = in_two_phases(&cluster).await;
    check_out(&orders, "gathered").await;
    assert_eq!(in_two_phases(&cluster).await, before);

    cluster.trivet(&["node", "drain", &drained.to_string()]).ok();
    check_out(&orders, "draining").await;

    node_of_the_carrier(&cluster, &TABLES, Some(drained)).await;
    let before = in_two_phases(&cluster).await;
    check_out(&orders, "drained").await;
    assert_eq!(in_two_phases(&cluster).await, before);
    assert_eq!(stock.get("tea").await.expect("read").body.expect("a counter").value, "0");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn own_tables_that_share_transactions_gather_on_five_nodes() {
    const TRANSFERS: u32 = 400;
    let mut cluster = Cluster::of_nodes(5, |node| node.settings.push("carriers.gather_after_ms=200".into()));
    cluster.ids().into_iter().for_each(|id| cluster.start(id));
    cluster.healthy().await;
    for table in ["accounts", "ledger"] {
        cluster.create_hash_table(table, 3).await;
    }

    let client = &connect(&cluster).await;
    let transfer = |number: u32| async move {
        let debit = Transaction::default().then("accounts", "ana", Action::Increment { delta: 1 });
        let both = debit.then("ledger", number.to_string(), Action::Increment { delta: 1 });
        assert!(client.commit(both).await.expect("committed").body.applied);
    };
    futures::stream::iter(0..TRANSFERS).for_each_concurrent(8, transfer).await;

    // The balancer counts the load of these transactions for some seconds more.
    eventually("the tables begin to gather", || async {
        let mut sets = BTreeSet::new();
        for shard in cluster.shards("ledger").await {
            sets.insert(shard.replicas.iter().map(|replica| replica.node).collect::<BTreeSet<_>>());
        }
        (sets.len() == 1).then_some(()).ok_or(sets)
    })
    .await;
    node_of_the_carrier(&cluster, &["accounts", "ledger"], None).await;

    let before = in_two_phases(&cluster).await;
    futures::stream::iter(0..TRANSFERS).for_each_concurrent(8, transfer).await;
    assert_eq!(in_two_phases(&cluster).await, before);
    let total = client.table("accounts").get("ana").await.expect("read").body.expect("a counter");
    assert_eq!(total.value, (2 * TRANSFERS).to_string());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn restored_orders_begin_on_one_set_of_nodes_and_every_node_names_their_leaders() {
    let cluster = Cluster::of(5).await;
    cluster.trivet(&["order", "setup", "--shards", "2", "--checkout"]).ok();
    node_of_the_carrier(&cluster, &TABLES, None).await;
    cluster.trivet(&["cluster", "pause"]).ok();

    let directory = tempfile::tempdir().expect("a directory");
    let place = directory.path().join("backup").display().to_string();
    cluster.trivet(&["backup", &place]).ok();
    cluster.trivet(&["restore", &place, "--replace"]).ok();

    let mut nodes = BTreeSet::new();
    for table in TABLES {
        nodes.extend(cluster.shards(table).await.iter().flat_map(|shard| &shard.replicas).map(|replica| replica.node));
    }
    assert_eq!(nodes.len(), 3, "{nodes:?}");

    // Each command asks any of the five nodes.
    for _ in 0..10 {
        let listed = cluster.trivet(&["shard", "list", "orders", "-o", "json"]).json();
        assert!(listed[0]["leader"].is_u64(), "{listed}");
    }
}
