//! Three nodes of each release that were killed during writes: their logs replay without the loss of a write.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread::JoinHandle;

use serde_json::{Value, json};

use crate::archive::Stored;
use crate::binary::attempt;
use crate::harness::{Cluster, binary_path, count_reaches};
use crate::levels::await_migration;
use crate::record::{name, newest, read, recording, releases};

/// Data directories of the three killed nodes.
const ARCHIVE: &str = "killed.tar.gz";
/// The acknowledged writes, one on each line: its kind, its key, and its value or result.
const ACKNOWLEDGED: &str = "acknowledged.txt";
/// Writers of each kind. Each may have one further write in the data, whose answer it did not receive.
const WRITERS: usize = 3;
/// Steps of each writer before the first node is killed, and before the other two are.
const STEPS: [u64; 2] = [20, 30];
/// The user of all orders.
const BUYER: &str = "buyer";
/// The tables in which a transaction raises the same counter. They lie in different logs.
const LEDGERS: [&str; 2] = ["counters", "ledger"];

/// A command line that repeats one kind of write until a call fails.
struct Writer {
    endpoints: Vec<String>,
    /// Begins each key of this writer.
    name: String,
    /// A file for the lines of its transactions.
    file: String,
    acknowledged: Vec<String>,
}

/// One step of a writer, with its number. `None` if a call has failed.
type Step = fn(&mut Writer, u64) -> Option<()>;

impl Writer {
    /// Output of a command that has succeeded.
    fn call(&self, line: &str) -> Option<String> {
        let finished = attempt(&self.endpoints, &binary_path(), &Vec::from_iter(line.split(' ')));
        (finished.code == 0).then(|| finished.out.trim().to_owned())
    }

    fn put(&mut self, step: u64) -> Option<()> {
        let key = format!("{}-{step}", self.name);
        let value = json!({ "shop": format!("shop-{}", step % 4), "amount": step });
        self.call(&format!("put rows {key} {value}"))?;
        self.acknowledged.push(format!("put {key} {value}"));
        Some(())
    }

    fn increment(&mut self, step: u64) -> Option<()> {
        self.call(&format!("incr counters {}", self.name))?;
        self.acknowledged.push(format!("increment {} {}", self.name, step + 1));
        Some(())
    }

    fn order(&mut self, step: u64) -> Option<()> {
        let key = format!("{}-{step}", self.name);
        let created = self.call(&format!("order create --user {BUYER} --key {key} --amount 1 -o json"))?;
        let created: Value = serde_json::from_str(&created).expect("JSON");
        let id = created["order"]["order_id"].as_str().expect("an id");
        self.acknowledged.push(format!("order {key} {id}"));

        self.call(&format!("order transition {id} paid"))?;
        self.acknowledged.push(format!("payment {key} {id}"));
        Some(())
    }

    fn transact(&mut self, step: u64) -> Option<()> {
        let lines = LEDGERS.map(|table| json!({ "table": table, "increment": self.name, "by": 1 }).to_string());
        std::fs::write(&self.file, lines.join("\n")).expect("written");
        self.call(&format!("transact {}", self.file))?;
        self.acknowledged.push(format!("transaction {} {}", self.name, step + 1));
        Some(())
    }

    /// Starts a writer. Returns the number of its completed steps, and its thread, which returns the acknowledged writes.
    fn start(cluster: &Cluster, name: String, step: Step) -> (Arc<AtomicU64>, JoinHandle<Vec<String>>) {
        let file = cluster.root().join(&name).display().to_string();
        let mut writer = Writer { endpoints: cluster.endpoints(), name, file, acknowledged: Vec::new() };
        let completed = Arc::new(AtomicU64::new(0));
        let counter = Arc::clone(&completed);
        let thread = std::thread::spawn(move || {
            while step(&mut writer, counter.load(Ordering::Relaxed)).is_some() {
                counter.fetch_add(1, Ordering::Relaxed);
            }
            writer.acknowledged
        });
        (completed, thread)
    }
}

/// Kills nodes of the binary under test during writes, and stores them in the record of a release.
async fn store(release: &Path) {
    let mut stored = Stored::empty(3).await;
    for id in stored.cluster.ids() {
        // Early releases refuse the setting for quick stops.
        stored.cluster.node_mut(id).settings.clear();
    }
    stored.start();
    stored.cluster.healthy().await;
    stored.run_script("fill-killed", "");

    let mut kinds: Vec<(&str, Step)> =
        vec![("put", Writer::put), ("increment", Writer::increment), ("order", Writer::order)];
    if stored.cluster.trivet(&["transact", "--help"]).code == 0 {
        kinds.push(("transaction", Writer::transact));
    }
    let mut writers = Vec::new();
    for (kind, step) in kinds {
        writers.extend((0..WRITERS).map(|number| Writer::start(&stored.cluster, format!("{kind}-{number}"), step)));
    }

    // Node 3 dies first, so the logs of the nodes differ.
    for (steps, victims) in STEPS.into_iter().zip([&[3][..], &[1, 2]]) {
        for (completed, _) in &writers {
            count_reaches(completed, steps).await;
        }
        victims.iter().for_each(|&id| stored.cluster.pause(id));
        victims.iter().for_each(|&id| stored.cluster.kill(id));
    }

    let lines = writers.into_iter().flat_map(|(_, thread)| thread.join().expect("a writer does not panic"));
    let text: String = lines.map(|line| line + "\n").collect();
    std::fs::write(release.join(ACKNOWLEDGED), text).expect("a record can be written");
    stored.pack(&["node1", "node2", "node3"], &release.join(ARCHIVE));
}

/// The killed nodes of a release, not started yet.
pub async fn unpack(release: &Path) -> Stored {
    let mut stored = Stored::unpack(3, &release.join(ARCHIVE)).await;
    stored.slow_down_timers();
    stored
}

/// The output of a command, which has one JSON document on each line.
fn documents(cluster: &Cluster, line: &str) -> Vec<Value> {
    let printed = cluster.trivet(&Vec::from_iter(line.split(' ').chain(["-o", "json"]))).ok();
    printed.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect()
}

/// The rows of a table or view whose values are JSON, by key.
fn rows(cluster: &Cluster, table: &str) -> BTreeMap<String, Value> {
    let parse = |row: Value| {
        let value = serde_json::from_str(row["value"].as_str().expect("a value")).expect("JSON");
        (row["key"].as_str().expect("a key").to_owned(), value)
    };
    documents(cluster, &format!("scan {table}")).into_iter().map(parse).collect()
}

/// Checks that the cluster has every acknowledged write of the release once, and that its views are right.
fn assert_whole(cluster: &Cluster, release: &Path) {
    let [puts, counters, ledger, mut orders] = ["rows", LEDGERS[0], LEDGERS[1], "orders"].map(|it| rows(cluster, it));
    orders.retain(|key, _| !key.starts_with('{'));

    let acknowledged = read(release, ACKNOWLEDGED);
    let mut last_results = BTreeMap::new();
    let (mut put_count, mut order_count) = (0, 0);
    for line in acknowledged.lines() {
        let [kind, key, value] = Vec::from_iter(line.split(' '))[..] else { panic!("no write: {line}") };
        let is_present = match kind {
            "put" => {
                put_count += 1;
                puts.get(key) == Some(&serde_json::from_str(value).expect("JSON"))
            }
            "order" => {
                order_count += 1;
                orders.get(value).is_some_and(|order| order["business_key"] == key)
            }
            "payment" => orders.get(value).is_some_and(|order| order["status"] == "paid"),
            "increment" | "transaction" => {
                last_results.insert(key, value.parse::<u64>().expect("a number"));
                counters.contains_key(key)
            }
            _ => panic!("no write: {line}"),
        };
        assert!(is_present, "release {} has acknowledged a write that is missing: {line}", name(release));
    }

    // Only the last write of each writer may be there without an acknowledgement.
    assert!(put_count > 0 && puts.len() <= put_count + WRITERS, "{} rows after {put_count} puts", puts.len());
    assert!(order_count > 0 && orders.len() <= order_count + WRITERS, "{} of {order_count} orders", orders.len());
    for (key, last) in last_results {
        let found = counters[key].as_u64().expect("a number");
        assert!((last..=last + 1).contains(&found), "{key} is {found} after {last} acknowledged increments");
        assert!(!key.starts_with("transaction") || ledger[key] == found, "{key} is torn: {found} and {ledger:?}");
    }

    assert_right_views(cluster, &puts, &orders);
}

/// Compares the views with what this test computes from the rows of their tables.
fn assert_right_views(cluster: &Cluster, puts: &BTreeMap<String, Value>, orders: &BTreeMap<String, Value>) {
    let mut totals: BTreeMap<&str, (u64, u64)> = BTreeMap::new();
    for row in puts.values() {
        let (count, sum) = totals.entry(row["shop"].as_str().expect("a shop")).or_default();
        *count += 1;
        *sum += row["amount"].as_u64().expect("an amount");
    }
    let expected = totals.into_iter().map(|(shop, (count, sum))| json!({ "shop": shop, "rows": count, "sum": sum }));
    let mut found = Vec::from_iter(rows(cluster, "totals").into_values());
    found.sort_by_key(|row| row["shop"].to_string());
    assert_eq!(found, Vec::from_iter(expected));

    let summary = |order: &Value| format!("{} {}", order["order_id"], order["status"]);
    let listed = documents(cluster, &format!("order list {BUYER} --limit 1000"));
    let mut listed = Vec::from_iter(listed.iter().map(|row| summary(&row["order"])));
    listed.sort();
    assert_eq!(listed, Vec::from_iter(orders.values().map(summary)));
    assert_eq!(documents(cluster, &format!("order stats {BUYER}"))[0]["orders"], orders.len());

    for view in ["totals", "orders_by_user", "user_stats"] {
        cluster.trivet(&["view", "verify", view]).ok();
    }
}

/// Checks the data of the killed nodes, continues the work that the kill has interrupted, and compares the replicas.
pub async fn assert_recovered(cluster: &Cluster, release: &Path) {
    await_migration(cluster).await;
    assert_whole(cluster, release);

    // The release may have stored a part of the next order of each writer. Its repeat must yield exactly one order.
    let acknowledged = read(release, ACKNOWLEDGED);
    for number in 0..WRITERS {
        let prefix = format!("order order-{number}-");
        let key = format!("order-{number}-{}", acknowledged.lines().filter(|line| line.starts_with(&prefix)).count());
        documents(cluster, &format!("order create --user {BUYER} --key {key} --amount 1"));
        let stored = rows(cluster, "orders").into_values();
        assert_eq!(stored.filter(|order| order["order_id"].is_string() && order["business_key"] == key).count(), 1);
    }
    for table in ["rows", "orders", "totals", LEDGERS[0], LEDGERS[1]] {
        cluster.checksums_equal(table).await;
    }
}

async fn open(release: &Path) {
    println!("  release {}", name(release));
    let mut stored = unpack(release).await;
    stored.start();
    assert_recovered(&stored.cluster, release).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn killed_nodes_of_the_previous_release_lose_no_acknowledged_write() {
    // The next test writes the record.
    if recording().is_none() {
        open(&newest()).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice released"]
async fn killed_nodes_of_every_release_lose_no_acknowledged_write() {
    if let Some(release) = recording() {
        return store(&release).await;
    }
    for release in releases() {
        open(&release).await;
    }
}
