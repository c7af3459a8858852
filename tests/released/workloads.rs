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

use crate::binary::attempt;
use crate::harness::Cluster;
use crate::load::connect;

/// Steps that a workload completes in each state of the cluster. The first may have begun in the previous state.
const STEPS_PER_STATE: u64 = 4;
/// The pause between two steps. Without it, the clients would leave unoptimised nodes no time for the upgrade.
const PAUSE: Duration = Duration::from_millis(200);
/// The tables and keys of the counters that each transaction raises together.
const COUNTERS: [(&str, &str); 4] = [("t", "paid-a"), ("t", "paid-b"), ("t", "paid-c"), ("ledger", "paid")];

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
