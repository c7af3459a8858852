//! Users of the order service who compare each fresh list with their acknowledged writes.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use serde_json::json;
use tokio::task::JoinHandle;
use trivet_base::types::{ReadLevel, Result};
use trivet_client::Client;
use trivet_client::orders::{Amount, ListParams, NewOrder, Orders, Status, Submission, Update};

use crate::harness::{Cluster, eventually, now_ms};
use crate::load::connect;

/// The views of `orders` that its owner makes local.
pub const ORDER_VIEWS: [&str; 2] = ["orders_by_user", "user_stats"];
/// A caller of an [`OrderJob`] continues as a new user after so many orders, so a list fits into one page.
const ORDERS_OF_USER: u64 = 8;

/// Waits until these views of a table are local in all shards, and no others.
pub async fn await_local_views(cluster: &Cluster, table: &str, views: &[&str]) {
    eventually("the table has the expected local views", || async {
        let described = cluster.trivet(&["table", "describe", table, "-o", "json"]);
        if described.code != 0 {
            return Err(described.said());
        }

        let local = described.json()["local_views"].as_array().cloned().unwrap_or_default();
        let is_expected = local.len() == views.len() && views.iter().all(|view| local.contains(&json!(view)));
        if is_expected { Ok(()) } else { Err(format!("{local:?}")) }
    })
    .await;
}

/// The sum of a counter over the running nodes.
pub async fn counted(cluster: &Cluster, name: &str) -> u64 {
    let mut sum = 0;
    for id in cluster.ids().into_iter().filter(|&id| cluster.node(id).is_running()) {
        sum += cluster.metric(id, name).await as u64;
    }
    sum
}

/// One user. Only this value changes the user's orders.
pub struct Shopper {
    pub user: String,
    /// The status of each order, by its id.
    pub acknowledged: BTreeMap<String, Status>,
    pub client: Client,
}

impl Shopper {
    pub fn new(client: &Client, user: String) -> Shopper {
        Shopper { user, acknowledged: BTreeMap::new(), client: client.clone() }
    }

    fn orders(&self) -> Orders {
        Orders::new(self.client.clone())
    }

    /// Submits an order, which lies in the user's slot. Returns its id.
    pub async fn create(&mut self) -> Result<String> {
        let cart = format!("{}-cart-{}", self.user, self.acknowledged.len());
        let submission = Submission {
            business_key: cart.clone(),
            user_id: self.user.clone(),
            amount: Amount::parse("1.50")?,
            items: Vec::new(),
            created_ms: None,
        };
        let order = self.orders().create(&NewOrder { request_id: cart, submission }).await?.body.found.order;
        self.acknowledged.insert(order.order_id.clone(), order.status);
        Ok(order.order_id)
    }

    /// Writes an unpaid order under a chosen id, which decides its shard.
    pub async fn store(&mut self, id: &str) -> Result<()> {
        let now = now_ms();
        let order = json!({
            "order_id": id, "business_key": id, "user_id": self.user, "status": "awaiting_payment",
            "amount": 1.5, "items": [], "created_ms": now, "updated_ms": now,
        });
        // Nodes of the previous release have no call for imports.
        self.client.overriding_protection().table("orders").put(id.to_owned(), order.to_string()).await?;
        self.acknowledged.insert(id.to_owned(), Status::AwaitingPayment);
        Ok(())
    }

    pub async fn pay(&mut self, id: &str) -> Result<()> {
        self.orders().update(&Update::new(id, "payment", "till").moving_to("paid")).await?;
        self.acknowledged.insert(id.to_owned(), Status::Paid);
        Ok(())
    }

    /// Reads a fresh list. Panics if it differs from the acknowledged writes.
    pub async fn check_list(&self) -> Result<()> {
        let params = ListParams { user_id: self.user.clone(), level: ReadLevel::Linearizable, ..ListParams::default() };
        let answer = self.orders().list(&params).await?;

        let mut listed: Vec<_> =
            answer.body.orders.iter().map(|row| (&row.order.order_id, &row.order.status)).collect();
        listed.sort_by_key(|(id, _)| *id);
        assert_eq!(listed, Vec::from_iter(&self.acknowledged), "the list of {}: {:?}", self.user, answer.header);
        Ok(())
    }

    /// Like [`Shopper::check_list`], for the number of orders in the user's totals.
    pub async fn check_totals(&self) -> Result<()> {
        let answer = self.orders().user_stats(&self.user, ReadLevel::Linearizable).await?;
        assert_eq!(answer.body.orders, self.acknowledged.len() as u64, "{answer:?}");
        Ok(())
    }
}

/// Callers that create, pay and list orders without a pause. No call may fail.
pub struct OrderJob {
    stopping: Arc<AtomicBool>,
    /// The task of each caller, and the number of its completed jobs.
    callers: Vec<(JoinHandle<()>, Arc<AtomicU64>)>,
}

impl OrderJob {
    pub async fn start(cluster: &Cluster, callers: usize) -> OrderJob {
        let client = connect(cluster).await;
        let stopping = Arc::new(AtomicBool::new(false));
        let start = |caller| {
            let completed = Arc::new(AtomicU64::new(0));
            let calling = call(client.clone(), caller, Arc::clone(&completed), Arc::clone(&stopping));
            (tokio::spawn(async move { calling.await.expect("no call of the order job fails") }), completed)
        };
        let callers = (0..callers).map(start).collect();
        OrderJob { stopping, callers }
    }

    /// Waits until each caller has completed so many further jobs that one of them had a foreign order.
    pub async fn progress(&self) {
        let counts: Vec<u64> = self.callers.iter().map(|(_, completed)| completed.load(Ordering::Relaxed)).collect();
        for ((task, completed), before) in self.callers.iter().zip(counts) {
            eventually("the caller completes further jobs", || async {
                assert!(!task.is_finished(), "a caller of the order job has failed");
                let further = completed.load(Ordering::Relaxed) - before;
                if further > ORDERS_OF_USER { Ok(()) } else { Err(further) }
            })
            .await;
        }
    }

    /// Stops the callers, and returns the number of their orders.
    pub async fn finish(self) -> u64 {
        self.stopping.store(true, Ordering::Relaxed);
        let mut orders = 0;
        for (task, completed) in self.callers {
            task.await.expect("no caller of the order job fails");
            orders += completed.load(Ordering::Relaxed);
        }
        println!("  {orders} orders");
        orders
    }
}

async fn call(client: Client, caller: usize, completed: Arc<AtomicU64>, stopping: Arc<AtomicBool>) -> Result<()> {
    while !stopping.load(Ordering::Relaxed) {
        let user = format!("user-{caller}-{}", completed.load(Ordering::Relaxed));
        let mut shopper = Shopper::new(&client, user);
        for number in 0..ORDERS_OF_USER {
            // The lists before this foreign order need no notice, and those after it may see the notice's removal.
            let id = if number == ORDERS_OF_USER / 2 {
                let id = format!("imported-{:x}", trivet_base::runtime::random_u64());
                shopper.store(&id).await?;
                shopper.check_totals().await?;
                id
            } else {
                shopper.create().await?
            };
            shopper.pay(&id).await?;
            shopper.check_list().await?;
            completed.fetch_add(1, Ordering::Relaxed);
        }
    }
    Ok(())
}
