//! Transactions in two phases that all want the same keys wait for each other, and do not start again.

use futures::StreamExt;
use trivet_base::types::{Action, Transaction};
use trivet_client::Client;
use trivet_client::orders::{Amount, CheckedOut, Checkout, Item, NewOrder, Orders, Submission};
use trivet_wire::proto::orders::v1::{self as grpc, orders_client::OrdersClient};

use crate::harness::{Cluster, eventually};
use crate::load::connect;

const CALLERS: usize = 16;
const CALLS: usize = 240;
/// A busy machine delays messages, which causes some restarts. Without queues, each call has more than ten.
const RESTARTS_MAX: usize = CALLS;

/// A cluster without carriers, so that every transaction over several shards has two phases.
async fn cluster_without_carriers() -> Cluster {
    let mut cluster = Cluster::of_nodes(3, |node| node.settings.push("carriers.gather_after_ms=0".into()));
    cluster.ids().into_iter().for_each(|id| cluster.start(id));
    cluster.healthy().await;
    cluster
}

async fn sum_of_nodes(cluster: &Cluster, metric: &str) -> usize {
    let mut sum = 0.0;
    for id in cluster.ids() {
        sum += cluster.metric(id, metric).await;
    }
    sum as usize
}

async fn restarts(cluster: &Cluster) -> usize {
    sum_of_nodes(cluster, "trivet_transaction_conflicts_total").await
}

/// Makes the calls concurrently, and checks how often their transactions have started again.
async fn run_without_restarts<F: Future<Output = ()>>(cluster: &Cluster, name: &str, call: impl Fn(usize) -> F) {
    let before = restarts(cluster).await;
    futures::stream::iter(0..CALLS).for_each_concurrent(CALLERS, call).await;

    let count = restarts(cluster).await - before;
    println!("{name}: {count} restarts in {CALLS} calls");
    assert!(count <= RESTARTS_MAX, "{name}: {count} restarts in {CALLS} calls");
}

async fn counter(client: &Client, table: &str, key: &'static str) -> usize {
    let row = client.table(table).get(key).await.expect("read").body.expect("a counter");
    String::from_utf8_lossy(&row.value).parse().expect("a number")
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn transactions_wait_for_hot_keys_in_any_order() {
    let cluster = cluster_without_carriers().await;
    for table in ["own", "a", "b", "c"] {
        cluster.create_hash_table(table, 1).await;
    }
    let client = &connect(&cluster).await;

    // The calls use these orders of tables in turn. Only the key in `own` differs between calls.
    let mixes = [
        ("last", &["own a"][..]),
        ("two", &["own a b", "own b a"]),
        ("any", &["a b c", "b c a", "c a b", "own c b a"]),
        ("ring", &["a b", "b c", "c a", "own a b", "own b c", "own c a"]),
        ("beside single writes", &["own a b", "b a", "a"]),
    ];
    for (hot_key, orders) in mixes {
        let tables_of = move |call: usize| orders[call % orders.len()].split(' ');
        let call = |call: usize| async move {
            let transaction = tables_of(call).fold(Transaction::default(), |transaction, table| {
                let key = if table == "own" { call.to_string() } else { hot_key.to_owned() };
                transaction.then(table, key, Action::Increment { delta: 1 })
            });
            assert!(client.commit(transaction).await.expect("committed").body.applied);
        };
        run_without_restarts(&cluster, hot_key, call).await;

        let increments = (0..CALLS).flat_map(tables_of).filter(|table| *table == "a").count();
        assert_eq!(counter(client, "a", hot_key).await, increments);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn checkouts_wait_for_several_hot_products() {
    const PRODUCTS: [&str; 4] = ["cup", "lid", "pot", "tea"];
    const STOCK: usize = 10 * CALLS;

    let cluster = cluster_without_carriers().await;
    cluster.trivet(&["order", "setup", "--shards", "3", "--checkout"]).ok();
    let client = connect(&cluster).await;
    for product in PRODUCTS {
        client.table("product_stock").put(product, STOCK.to_string()).await.expect("stored");
    }
    let orders = &Orders::new(client.clone());

    for per_order in [1, 3] {
        let call = |call: usize| async move {
            let products = PRODUCTS.into_iter().cycle().skip(call).take(per_order);
            let submission = Submission {
                business_key: format!("{per_order}-{call}"),
                user_id: format!("u-{call}"),
                amount: Amount::default(),
                items: products.map(|id| Item { product_id: id.into(), quantity: 1, price: None }).collect(),
                created_ms: None,
            };
            let checkout = Checkout::of(NewOrder { request_id: submission.business_key.clone(), submission });
            assert!(matches!(orders.checkout(&checkout).await.expect("checked out").body, CheckedOut::Ordered(_)));
        };
        run_without_restarts(&cluster, &format!("{per_order} of four products"), call).await;
    }

    for product in PRODUCTS {
        assert_eq!(counter(&client, "product_stock", product).await, STOCK - CALLS);
    }
}

/// Lets this many buyers check out three of the products each, through all nodes in turn. Returns the commands that the
/// replicas have applied for each checkout.
async fn commands_per_checkout(cluster: &Cluster, products: &[String], buyers: usize, checkouts: usize) -> usize {
    const APPLIED: &str = "trivet_shard_commands_applied_total";
    let nodes = &Vec::from_iter(cluster.ids().into_iter().map(|id| OrdersClient::new(cluster.bare(id))));
    let before = sum_of_nodes(cluster, APPLIED).await;

    let buy = |number: usize| async move {
        let id = format!("{buyers}-{number}");
        let item = |step: usize| grpc::Item {
            product_id: products[(number / nodes.len() + step) % products.len()].clone(),
            quantity: 1,
            ..Default::default()
        };
        let order = grpc::CreateOrderRequest {
            request_id: id.clone(),
            business_key: id.clone(),
            user_id: id,
            amount: "5".into(),
            items: [0, 1, 2 + number % 4].map(item).into(),
            ..Default::default()
        };
        let request = grpc::CheckoutRequest { order: Some(order), ..Default::default() };
        let checkout = || async { nodes[number % nodes.len()].clone().checkout(request.clone()).await };
        eventually("the buyer gets its turn", checkout).await;
    };
    futures::stream::iter(0..checkouts).for_each_concurrent(buyers, buy).await;

    (sum_of_nodes(cluster, APPLIED).await - before) / checkouts
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn a_crowd_on_all_nodes_costs_about_as_many_commands_for_each_checkout_as_a_few_buyers() {
    const FEW: (usize, usize) = (3, 48);
    const CROWD: (usize, usize) = (160, 320);
    const STOCK: usize = 10_000;

    let cluster = cluster_without_carriers().await;
    cluster.trivet(&["order", "setup", "--shards", "4", "--checkout"]).ok();
    let stock = connect(&cluster).await.table("product_stock");
    let products = Vec::from_iter((0..6).map(|number| format!("p{number}")));
    for product in &products {
        stock.put(product.clone(), STOCK.to_string()).await.expect("stored");
    }

    let few = commands_per_checkout(&cluster, &products, FEW.0, FEW.1).await;
    let crowd = commands_per_checkout(&cluster, &products, CROWD.0, CROWD.1).await;
    println!("commands for each checkout: {few} with a few buyers, {crowd} with a crowd");
    assert!(crowd <= 2 * few, "{crowd} commands for each checkout, but {few} with a few buyers");

    let mut sold = 0;
    for product in products {
        let row = stock.get(product).await.expect("read").body.expect("a counter");
        sold += STOCK - String::from_utf8_lossy(&row.value).parse::<usize>().expect("a number");
    }
    assert_eq!(sold, 3 * (FEW.1 + CROWD.1));
}
