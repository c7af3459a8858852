//! Clients that submit orders, run transactions or read views during an upgrade, and check each result.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use serde_json::Value;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use trivet_base::types::Result;
use trivet_client::Client;
use trivet_client::orders::schema::PRODUCT_STOCK;
use trivet_client::orders::{Amount, CheckedOut, Checkout, Item, NewOrder, Orders, Submission, Update};

use crate::binary::attempt;
use crate::harness::Cluster;
use crate::load::connect;

/// Steps that a workload completes in each state of the cluster. The first may have begun in the previous state.
const STEPS_PER_STATE: u64 = 4;
/// The pause between two steps. Without it, the clients would leave unoptimised nodes no time for the upgrade.
const PAUSE: Duration = Duration::from_millis(200);
/// The tables and keys of the counters that each transaction raises together.
const COUNTERS: [(&str, &str); 4] = [("t", "paid-a"), ("t", "paid-b"), ("t", "paid-c"), ("ledger", "paid")];
/// The product of the checkouts, and its stock before them.
const PRODUCT: &str = "coffee";
const FIRST_STOCK: u64 = 1_000_000;

/// A client that repeats a step. No step may fail.
pub struct Workload {
    name: &'static str,
    stopping: Arc<AtomicBool>,
    completed: watch::Receiver<u64>,
    task: JoinHandle<()>,
}

impl Workload {
    /// Runs transactions over the tables `t` and `ledger`, and checks that each has changed all its keys once.
    pub async fn transactions(cluster: &Cluster) -> Workload {
        let client = connect(cluster).await;
        Workload::repeat("transactions", move |completed| raise_counters(client.clone(), completed))
    }

    /// Reads a row of a view, which must serve also while it is rebuilt.
    pub async fn reads(cluster: &Cluster, view: &'static str, key: &'static str) -> Workload {
        let client = connect(cluster).await;
        Workload::repeat("reads of a view", move |_| {
            let client = client.clone();
            async move { client.table(view).get(key).await.map(drop) }
        })
    }

    /// Creates, pays and lists orders with the command line of a release.
    pub fn command_line(cluster: &Cluster, program: &Path) -> Workload {
        let (endpoints, program) = (cluster.endpoints(), program.to_owned());
        Workload::repeat("orders of the released command line", move |step| {
            let order_of = |line: String| {
                let printed = attempt(&endpoints, &program, &Vec::from_iter(line.split(' ').chain(["-o", "json"])));
                printed.json()["order"].take()
            };
            let created = order_of(format!("order create --user till-{step} --key till-{step} --amount 1.50"));
            let id = created["order_id"].as_str().expect("an id");
            order_of(format!("order transition {id} paid"));

            let listed: Value = order_of(format!("order list till-{step}"));
            assert!(listed["order_id"] == id && listed["status"] == "paid", "{id} is paid: {listed}");
            std::future::ready(Ok(()))
        })
    }

    /// Checks out two pieces in each step, and pays or cancels them in turn. The stock must match after each step.
    pub async fn checkouts(cluster: &Cluster) -> Workload {
        let client = connect(cluster).await;
        client.table(PRODUCT_STOCK).put(PRODUCT, FIRST_STOCK.to_string()).await.expect("written");
        Workload::repeat("checkouts", move |completed| check_out(client.clone(), completed))
    }

    /// Repeats `step`, which gets the number of completed steps.
    fn repeat<F>(name: &'static str, step: impl Fn(u64) -> F + Send + 'static) -> Workload
    where
        F: Future<Output = Result<()>> + Send,
    {
        let stopping = Arc::new(AtomicBool::new(false));
        let is_stopping = Arc::clone(&stopping);
        let (report, completed) = watch::channel(0);
        let task = tokio::spawn(async move {
            let mut steps = 0;
            while !is_stopping.load(Ordering::Relaxed) {
                let running = step(steps);
                running.await.unwrap_or_else(|error| panic!("a call failed after {steps} {name}: {error}"));
                steps += 1;
                report.send_replace(steps);
                tokio::time::sleep(PAUSE).await;
            }
        });
        Workload { name, stopping, completed, task }
    }

    /// Waits for [`STEPS_PER_STATE`] further steps. The deadlines of their calls bound the wait.
    pub async fn progress(&mut self) {
        let wanted = *self.completed.borrow() + STEPS_PER_STATE;
        let reached = self.completed.wait_for(|completed| *completed >= wanted).await;
        assert!(reached.is_ok(), "the {} have failed", self.name);
    }

    /// Stops the client after some further steps. Returns the number of all its steps.
    pub async fn finish(mut self) -> u64 {
        self.progress().await;
        self.stopping.store(true, Ordering::Relaxed);
        self.task.await.expect("no step fails");

        let steps = *self.completed.borrow();
        println!("  {steps} {}", self.name);
        steps
    }
}

async fn raise_counters(client: Client, committed: u64) -> Result<()> {
    let transaction = client.transact(|tx| async move {
        for (table, key) in COUNTERS {
            tx.increment(table, key, 1);
        }
        Ok(())
    });
    transaction.await?;

    let expected = (committed + 1).to_string();
    for (table, key) in COUNTERS {
        let found = client.table(table).get(key).await?.body.expect("the transaction has written the counter");
        assert_eq!(found.value, expected, "{key} of {table} must count every transaction once");
    }
    Ok(())
}

async fn check_out(client: Client, completed: u64) -> Result<()> {
    let orders = Orders::new(client.clone());
    let key = format!("checkout-{completed}");
    let submission = Submission {
        business_key: key.clone(),
        user_id: format!("drinker-{}", completed % 7),
        amount: Amount::parse("3").expect("an amount"),
        items: vec![Item { product_id: PRODUCT.into(), quantity: 2, price: None }],
        created_ms: None,
    };
    let checkout = Checkout::of(NewOrder { request_id: key, submission });
    let CheckedOut::Ordered(created) = orders.checkout(&checkout).await?.body else { panic!("the stock is short") };

    let status = if completed.is_multiple_of(2) { "paid" } else { "cancelled" };
    orders.update(&Update::new(&created.found.order.order_id, "settle", "till").moving_to(status)).await?;

    let stock = client.table(PRODUCT_STOCK).get(PRODUCT).await?.body.expect("a stock");
    let paid = completed / 2 + 1;
    assert_eq!(stock.value, (FIRST_STOCK - 2 * paid).to_string(), "after {completed} checkouts");
    Ok(())
}
