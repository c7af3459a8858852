//! Views follow their sources on real nodes, under load and under faults. The tests compare them with a naive
//! evaluation of the sources.
//!
//! [`Orders`] writes continuously: it creates orders, changes their status and their user, and deletes some.
//! [`expected`] derives what each view must hold from the final orders, without any of Trivet's code for views.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use serde_json::Value;
use tokio::task::JoinHandle;
use trivet_base::keyspace::version;
use trivet_base::types::{Action, Operation, ReadLevel, Reason, ScanBounds, Timestamp, Token, Write};
use trivet_client::{Client, Table};
use trivet_storage::{Batch, Engine, Family, Options, Rocks, mvcc};
use trivet_wire::proto::v1::DropTableRequest;

use crate::harness::{Cluster, HEALTHY_WITHIN, count_reaches, eventually, put, refused, rounds};
use crate::load::connect;

const BY_USER: &str = r#"
name = "orders_by_user"
kind = "rekeyed"
shards = 3
whole_transactions = false

[[sources]]
table = "orders"
where = "doc.status != 'test'"
partition_by = "user_id"
order_by = ["-created_ms"]
"#;

const STATS: &str = r#"
name = "user_stats"
kind = "aggregate"
shards = 2

[[sources]]
table = "orders"
where = "doc.status != 'test'"
partition_by = "user_id"

[aggregates]
orders = "count"
spent = "sum(amount)"
first = "min(created_ms)"
last = "max(created_ms)"
"#;

const USERS: u64 = 12;
const STATES: [&str; 4] = ["awaiting_payment", "paid", "shipped", "test"];

/// Clients that write orders continuously.
struct Orders {
    stopping: Arc<AtomicBool>,
    /// Number of calls that all workers have completed.
    completed: Arc<AtomicU64>,
    /// Each returns its failures.
    workers: Vec<JoinHandle<Vec<String>>>,
}

fn order(user: u64, created: u64, amount: u64, status: &str) -> String {
    format!(
        r#"{{"user_id":{user},"created_ms":{created},"amount":{}.{:02},"status":"{status}"}}"#,
        amount / 100,
        amount % 100
    )
}

impl Orders {
    fn start(client: &Client, workers: u64) -> Orders {
        let stopping = Arc::new(AtomicBool::new(false));
        let completed = Arc::new(AtomicU64::new(0));
        let workers = (0..workers).map(|number| {
            let completed = completed.clone();
            let (table, stopping) = (client.table("orders"), stopping.clone());
            tokio::spawn(async move {
                let (mut calls, mut failures) = (0, Vec::new());
                while !stopping.load(Ordering::Relaxed) {
                    // Each worker has its own orders and changes them repeatedly.
                    let id = format!("o{number}-{}", calls * 7 % 40);
                    let user = (calls * 31 + number) % USERS;
                    let result = if calls % 11 == 10 {
                        table.delete(id).await
                    } else {
                        let state = STATES[(calls % 9 % 4) as usize];
                        table.put(id, order(user, 1_000 + calls % 50, calls * 13 % 5_000, state)).await
                    };
                    if let Err(error) = result {
                        failures.push(error.to_string());
                    }
                    calls += 1;
                    completed.fetch_add(1, Ordering::Relaxed);
                }
                failures
            })
        });
        let workers = workers.collect();
        Orders { stopping, completed, workers }
    }

    /// Waits until the workers have completed this many further calls.
    async fn progress(&self, calls: u64) {
        count_reaches(&self.completed, self.completed.load(Ordering::Relaxed) + calls).await;
    }

    /// Runs until the workers have made `calls_min` calls in all, and asserts that none failed.
    async fn finish(self, calls_min: u64) {
        count_reaches(&self.completed, calls_min).await;
        self.stopping.store(true, Ordering::Relaxed);

        let failures = futures::future::try_join_all(self.workers).await.expect("a worker does not panic").concat();
        assert!(failures.is_empty(), "{} calls failed, first: {:?}", failures.len(), failures.first());
    }
}

/// The expected rows of both views, derived from the orders alone.
fn expected(orders: &BTreeMap<String, Value>) -> (BTreeMap<String, Vec<Value>>, BTreeMap<String, Value>) {
    let mut by_user: BTreeMap<String, Vec<(i64, String, Value)>> = BTreeMap::new();
    for (id, order) in orders.iter().filter(|(_, order)| order["status"] != "test") {
        let user = order["user_id"].to_string();
        let created = order["created_ms"].as_i64().expect("a time");
        by_user.entry(user).or_default().push((-created, id.clone(), order.clone()));
    }
    let mut stats = BTreeMap::new();
    for (user, orders) in &mut by_user {
        orders.sort_by(|one, other| (one.0, &one.1).cmp(&(other.0, &other.1)));
        let cents: i64 = orders
            .iter()
            .map(|(_, _, order)| (order["amount"].as_f64().expect("an amount") * 100.0).round() as i64)
            .sum();
        let times = orders.iter().map(|(created, _, _)| -created);
        let row = serde_json::json!({
            "user_id": user, "orders": orders.len(), "spent": cents,
            "first": times.clone().min(), "last": times.max(),
        });
        stats.insert(user.clone(), row);
    }
    let by_user =
        by_user.into_iter().map(|(user, orders)| (user, orders.into_iter().map(|(_, _, order)| order).collect()));
    (by_user.collect(), stats)
}

/// Reads a whole table, with retries.
async fn all_of(table: &Table) -> BTreeMap<String, Value> {
    let rows = eventually("the table can be read", || table.scan(ScanBounds::All).collect()).await;
    let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).expect("a text");
    let value = |value: Option<bytes::Bytes>| serde_json::from_slice(&value.expect("a value")).expect("a document");
    rows.into_iter().map(|row| (text(&row.key), value(row.value))).collect()
}

/// Compares both views with the orders. All reads are linearizable, and no client writes meanwhile.
async fn assert_views_match(client: &Client) {
    let (by_user, stats) = expected(&all_of(&client.table("orders")).await);
    let view = client.table("orders_by_user");
    let mut seen: BTreeMap<String, Vec<Value>> = BTreeMap::new();
    for user in 0..USERS {
        let rows = view.scan(ScanBounds::Tag(user.to_string().into())).collect().await.expect("the view can be read");
        let orders: Vec<Value> = rows
            .iter()
            .map(|row| serde_json::from_slice(row.value.as_ref().expect("a value")).expect("JSON"))
            .collect();
        if !orders.is_empty() {
            seen.insert(user.to_string(), orders);
        }
    }
    assert_eq!(seen, by_user, "orders by user");
    let view = client.table("user_stats");
    let mut seen = BTreeMap::new();
    for (key, mut row) in all_of(&view).await {
        row["spent"] = Value::from((row["spent"].as_f64().expect("a sum") * 100.0).round() as i64);
        seen.insert(key.trim_matches(['{', '}']).to_owned(), row);
    }
    assert_eq!(seen, stats, "statistics of users");
}

/// Creates a view from a file with the command line. With `wait`, also waits until it is ready.
fn create(cluster: &Cluster, definition: &str, wait: bool) {
    let file: PathBuf = cluster.root().join(format!("view-{}.toml", definition.len()));
    std::fs::write(&file, definition).expect("a file is written");
    let file = file.to_string_lossy();
    let mut arguments = vec!["view", "create", &file];
    if wait {
        arguments.push("--wait");
    }
    let said = cluster.trivet(&arguments).ok();
    assert!(said.contains("view"), "{said}");
}

async fn ready(cluster: &Cluster, name: &str) {
    eventually("the view is ready", || async {
        let described = cluster.trivet(&["view", "describe", name, "-o", "json"]).json();
        if described["state"] == "READY" { Ok(()) } else { Err(described.to_string()) }
    })
    .await;
}

async fn fill(client: &Client, orders: u64) {
    let table = client.table("orders");
    let puts = (0..orders).map(|number| {
        let order = order(number % USERS, number, number * 7 % 3_000, STATES[(number % 4) as usize]);
        table.put(format!("f{number}"), order)
    });
    let mut puts = puts.collect::<Vec<_>>();
    while !puts.is_empty() {
        let some: Vec<_> = puts.drain(..puts.len().min(100)).collect();
        for written in futures::future::join_all(some).await {
            written.expect("written");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn views_created_before_and_during_writes_match_their_sources() {
    let cluster = Cluster::of(3).await;
    cluster.create_hash_table("orders", 4).await;
    let client = connect(&cluster).await;
    fill(&client, 700).await;
    create(&cluster, BY_USER, true);
    let orders = Orders::start(&client, 6);
    create(&cluster, STATS, false);
    orders.progress(200).await;
    ready(&cluster, "user_stats").await;

    // A client that has written an order sees it in the view, whichever node answers.
    let (table, mut longest) = (client.table("orders"), Duration::ZERO);
    for number in 0..60 {
        let id = format!("mine-{number}");
        let token = table.put(id.clone(), order(3, 5_000 + number, 100, "paid")).await.expect("written").body.timestamp;
        let level = ReadLevel::AtLeast(Token { timestamp: token });
        let began = Instant::now();
        let view = client.table("orders_by_user").at(level);
        let rows = view.scan(ScanBounds::Tag("3".into())).collect().await.expect("the view can be read");
        longest = longest.max(began.elapsed());
        let mine = rows.iter().any(|row| row.key.ends_with(format!("/{id}").as_bytes()));
        assert!(mine, "{id} is not among the {} orders of its user", rows.len());
    }
    println!("  the longest wait until a client saw its own order was {longest:?}");
    orders.finish(500).await;
    assert_views_match(&client).await;

    // The answer states a proven age. A count leaves out the view's internal rows, as a scan does.
    let began = Instant::now();
    let answer =
        client.table("user_stats").at(ReadLevel::MaxAge(Duration::from_secs(5))).get("{3}").await.expect("read");
    let age_max = Duration::from_secs(5) + began.elapsed();
    assert!(answer.body.is_some() && answer.header.age.is_some_and(|age| age <= age_max), "{answer:?}");
    let count = client.table("user_stats").count(ScanBounds::All).await.expect("counted");
    assert_eq!(count, all_of(&client.table("user_stats")).await.len() as u64);
    for name in ["orders_by_user", "user_stats"] {
        let said = cluster.trivet(&["view", "verify", name]);
        assert_eq!(said.code, 0, "{}", said.said());
    }

    // Views refuse writes, and a table cannot be dropped while views are derived from it.
    refused(cluster.kv(1).put(put("user_stats", "{3}", "x")).await, "READ_ONLY_TABLE");
    let drop = DropTableRequest { name: "orders".into(), ..Default::default() };
    refused(cluster.tables(1).drop(drop).await, "TABLE_IN_USE");
    let said = cluster.trivet(&["view", "drop", "orders"]);
    assert_ne!(said.code, 0, "a table must not be dropped as a view: {}", said.said());

    // A paused view applies no changes, and refuses reads that need newer data. After it was resumed, it catches up.
    cluster.trivet(&["view", "pause", "user_stats"]).ok();
    eventually("the nodes follow the pause, and the view lags", || async {
        fill(&client, 30).await;
        table.put("late", order(3, 1, 1, "paid")).await.expect("written");
        match client.table("user_stats").within(Duration::from_secs(1)).get("{3}").await {
            Err(late) if late.reason == Reason::ViewBehind && late.message.contains("view resume user_stats") => Ok(()),
            Ok(answer) => {
                let row = answer.body.expect("the user has orders");
                let stats: Value = serde_json::from_slice(&row.value).expect("JSON");
                assert_eq!(stats["first"], 1, "a read that succeeds must show the late order");
                Err("the view still applies changes".to_owned())
            }
            Err(other) => Err(other.to_string()),
        }
    })
    .await;
    cluster.trivet(&["view", "resume", "user_stats"]).ok();
    assert_views_match(&client).await;
    cluster.trivet(&["view", "drop", "user_stats"]).ok();
    cluster.trivet(&["view", "drop", "orders_by_user"]).ok();
    cluster.trivet(&["table", "drop", "orders", "--yes"]).ok();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn views_match_their_sources_after_kills_splits_and_merges() {
    let mut cluster = Cluster::of(3).await;
    cluster.create_hash_table("orders", 2).await;
    let client = connect(&cluster).await;
    create(&cluster, BY_USER, true);
    create(&cluster, STATS, true);
    fill(&client, 300).await;
    let orders = Orders::start(&client, 6);
    for round in 0..u64::from(rounds(2)) {
        for table in ["orders", "orders_by_user", "user_stats"] {
            let shards = cluster.shards(table).await;
            let oldest = shards.iter().min_by_key(|shard| (shard.epoch, shard.id)).expect("a table has shards").id;
            // A shard of a view may not have enough rows for a split yet.
            eventually("a shard is split", || async {
                let said = cluster.trivet(&["shard", "split", &oldest.to_string()]);
                if said.code == 0 { Ok(()) } else { Err(said.said()) }
            })
            .await;
        }
        let victim = 1 + round % 3;
        cluster.kill(victim);
        orders.progress(200).await;
        cluster.start(victim);
        cluster.healthy().await;
        for (table, key) in [("orders", "o1-1"), ("orders_by_user", "{3}"), ("user_stats", "{3}")] {
            cluster.transfer(table, key, 1 + (round + 1) % 3).await;
        }
        for table in ["orders_by_user", "orders"] {
            let shards = cluster.shards(table).await;
            let (left, right) = (shards[0].id.to_string(), shards[1].id.to_string());
            cluster.trivet(&["shard", "merge", &left, &right, "--wait", "60s"]).ok();
        }
        cluster.pause(victim);
        orders.progress(200).await;
        cluster.resume(victim);
        cluster.healthy().await;
    }
    orders.finish(300).await;
    assert_views_match(&client).await;
    for name in ["orders_by_user", "user_stats"] {
        let said = cluster.trivet(&["view", "verify", name]);
        assert_eq!(said.code, 0, "{}", said.said());
        cluster.checksums_equal(name).await;
    }
}

/// Writes a version of a view's row into the storage of a stopped node. This alters, deletes or invents the row.
fn harm(
    cluster: &Cluster,
    id: u64,
    key: &str,
    value: Option<&str>,
    timestamp: Timestamp,
    layout: &trivet_base::keyspace::Layout,
) {
    let directory = cluster.node(id).directory.join("store");
    let store = Rocks::open(&Options::new(&directory)).expect("a stopped node's storage opens");
    let encoded = layout.encode(key.as_bytes());
    let version = mvcc::Version {
        timestamp,
        value: value.map(|value| bytes::Bytes::copy_from_slice(value.as_bytes())),
        expires_ms: None,
    };
    let mut batch = Batch::new();
    batch.put(Family::Data, version::key(&encoded, timestamp), version.encode());
    store.write(batch).expect("written");
    store.sync().expect("durable");
}

/// Stops all nodes and damages the views in the storage of each node: alters one row of `orders_by_user`, deletes
/// another and adds an invented one, and alters one row of `user_stats`. Then restarts the nodes with these settings.
async fn damage_rows(cluster: &mut Cluster, client: &Client, settings: &[&str]) {
    let table = client.table("orders_by_user");
    let rows = eventually("the view can be read", || table.scan(ScanBounds::All).collect()).await;
    let details = client.admin().table("orders_by_user").await.expect("described");
    let by_user = trivet_base::keyspace::Layout::of(&details.table);
    let stats = trivet_base::keyspace::Layout::of(&client.admin().table("user_stats").await.expect("described").table);
    let table = client.table("user_stats");
    let stat = eventually("the view can be read", || table.get("{5}")).await.body.expect("a row");
    let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).expect("a text");
    for id in cluster.ids() {
        assert_eq!(cluster.stop(id), 0);
    }
    // The invented row gets the oldest timestamp, because a version that is newer than its shard would not be read. Its
    // key is new each time: an earlier repair has deleted the previous invented row, and that deletion would hide a row
    // with the same key.
    let oldest = rows.iter().map(|row| row.timestamp).min().expect("there are rows");
    let newest = rows.iter().map(|row| row.timestamp).max().expect("there are rows");
    let invented = format!("{{4}}:00/invented-{}", newest.0);
    for id in cluster.ids() {
        let at = |row: usize| Timestamp(rows[row].timestamp.0);
        harm(cluster, id, &text(&rows[3].key), Some("{\"altered\":true}"), at(3), &by_user);
        harm(cluster, id, &text(&rows[8].key), None, at(8), &by_user);
        harm(cluster, id, &invented, Some("{}"), oldest, &by_user);
        harm(cluster, id, "{5}", Some("{\"orders\":1}"), stat.timestamp, &stats);
    }
    for id in cluster.ids() {
        cluster.node_mut(id).settings = settings.iter().map(|&setting| setting.to_owned()).collect();
        cluster.start(id);
    }
    cluster.healthy().await;
}

/// The writes leave the shards of the view at different versions of the source.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn each_leader_scans_the_sources_once_for_a_comparison_during_writes() {
    const QUIET_ORDERS: u64 = 600;
    const CHANGING_ORDERS: u64 = 80;
    const SCANNED: &str = "trivet_view_source_rows_scanned_total";

    let mut cluster = Cluster::of_nodes(3, |node| node.settings.push("views.scrub_percent=0".into()));
    cluster.ids().into_iter().for_each(|id| cluster.start(id));
    cluster.healthy().await;
    cluster.trivet(&["cluster", "pause"]).ok();
    cluster.create_hash_table("orders", 2).await;
    let client = connect(&cluster).await;
    fill(&client, QUIET_ORDERS).await;
    create(&cluster, &STATS.replace("shards = 2", "shards = 9"), true);

    let scanned = || futures::future::join_all(cluster.ids().into_iter().map(|id| cluster.metric(id, SCANNED)));
    let orders = Orders::start(&client, 2);
    for _ in 0..8 {
        orders.progress(20).await;
        let before = scanned().await;
        let found = cluster.trivet(&["view", "verify", "user_stats", "-o", "json"]).json();
        assert_eq!(found["shards"].as_array().map(Vec::len), Some(9), "{found}");

        let most = scanned().await.iter().zip(before).map(|(after, before)| (after - before) as u64).max();
        assert!(most.is_some_and(|rows| (QUIET_ORDERS..=QUIET_ORDERS + CHANGING_ORDERS).contains(&rows)), "{most:?}");
    }
    orders.finish(0).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn altered_missing_and_extra_rows_of_a_view_are_found_and_repaired() {
    let mut cluster = Cluster::of(3).await;
    cluster.create_hash_table("orders", 2).await;
    let client = connect(&cluster).await;
    fill(&client, 120).await;
    create(&cluster, BY_USER, true);
    create(&cluster, STATS, true);
    assert_views_match(&client).await;
    damage_rows(&mut cluster, &client, &["views.scrub_percent=0"]).await;
    for (name, wrong) in [("orders_by_user", 3), ("user_stats", 1)] {
        let found = cluster.trivet(&["view", "verify", name, "-o", "json"]);
        assert_eq!(found.code, 6, "{}", found.said());
        let found = found.json_whatever();
        let count = |what: &str| found[what].as_u64().unwrap_or_else(|| panic!("no {what} in {found}"));
        assert_eq!(count("missing") + count("invented") + count("other"), wrong, "{found}");
        let repaired = cluster.trivet(&["view", "verify", name, "--repair"]);
        assert_eq!(repaired.code, 0, "{}", repaired.said());
        let again = cluster.trivet(&["view", "verify", name]);
        assert_eq!(again.code, 0, "{}", again.said());
    }
    assert_views_match(&client).await;
    // View maintenance continues correctly on the repaired rows.
    let orders = Orders::start(&client, 4);
    orders.finish(300).await;
    assert_views_match(&client).await;

    // The rows are damaged again, but now only the automatic comparisons can find the damage.
    damage_rows(&mut cluster, &client, &["views.scrub_percent=50", "views.scrub_every_ms=1000"]).await;
    let total = async |name: &str| {
        let mut total = 0.0;
        for id in cluster.ids() {
            total += cluster.metric(id, name).await;
        }
        total
    };
    eventually("the damage is repaired automatically", || async {
        let repaired = total("trivet_view_repairs_total").await;
        if repaired >= 4.0 { Ok(()) } else { Err(format!("{repaired} rows were repaired")) }
    })
    .await;
    assert_eq!(total("trivet_view_mismatches_total").await, 4.0, "each wrong row must be counted once");
    for name in ["orders_by_user", "user_stats"] {
        let again = cluster.trivet(&["view", "verify", name]);
        assert_eq!(again.code, 0, "{}", again.said());
    }
    assert_views_match(&client).await;
    // Under load, continuous comparisons find no difference.
    let (before, orders) = (total("trivet_view_scrubs_total").await, Orders::start(&client, 4));
    eventually("views are compared while orders are written", || async {
        let made = total("trivet_view_scrubs_total").await - before;
        if made >= 6.0 { Ok(()) } else { Err(format!("{made} comparisons")) }
    })
    .await;
    orders.finish(50).await;
    assert_eq!(total("trivet_view_mismatches_total").await, 4.0);
    assert_views_match(&client).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_new_definition_of_a_view_replaces_the_old_one_atomically() {
    const NEW_READS_MIN: u64 = 30;
    let cluster = Cluster::of(3).await;
    cluster.create_hash_table("orders", 2).await;
    let client = connect(&cluster).await;
    fill(&client, 600).await;
    create(&cluster, BY_USER, true);
    let former = client.admin().view("orders_by_user").await.expect("described").table.table.id;
    let orders = Orders::start(&client, 3);

    // A reader runs all the time. Each scan must succeed and show rows of one form only, and no scan may show the old
    // form after another scan has shown the new form.
    let done = Arc::new(AtomicBool::new(false));
    let reads = Arc::new(AtomicU64::new(0));
    let reader = {
        let reads = reads.clone();
        let (table, done) = (client.table("orders_by_user"), done.clone());
        tokio::spawn(async move {
            let mut new_reads = 0;
            while !done.load(Ordering::Relaxed) || new_reads < NEW_READS_MIN {
                let rows = table.scan(ScanBounds::Tag("5".into())).collect().await.expect("the view can be read");
                let of_next = |value: &Value| value.get("created_ms").is_none();
                let forms: Vec<bool> = rows
                    .iter()
                    .map(|row| of_next(&serde_json::from_slice(row.value.as_ref().expect("a value")).expect("JSON")))
                    .collect();
                assert!(!forms.is_empty() && forms.iter().all(|form| *form == forms[0]), "{forms:?}");
                assert!(forms[0] || new_reads == 0, "an old row after a new one");
                new_reads += u64::from(forms[0]);
                reads.fetch_add(1, Ordering::Relaxed);
            }
            new_reads
        })
    };
    count_reaches(&reads, 1).await;
    let next = format!("{BY_USER}include = [\"amount\", \"status\"]\n").replace("shards = 3", "shards = 2");
    let file = cluster.root().join("next.toml");
    std::fs::write(&file, &next).expect("a file is written");
    let file = file.to_string_lossy().into_owned();
    let said = cluster.trivet(&["view", "create", &file]);
    assert!(said.code != 0 && said.said().contains("TABLE_EXISTS"), "{}", said.said());
    cluster.trivet(&["view", "create", &file, "--replace", "--wait=120s", "--history", "2h"]).ok();
    eventually("the new form has replaced the old one", || async {
        let view = client.admin().view("orders_by_user").await.map_err(|error| error.to_string())?;
        if view.table.table.id == former { Err("it is still the old view".to_owned()) } else { Ok(()) }
    })
    .await;
    done.store(true, Ordering::Relaxed);
    let ended = tokio::time::timeout(HEALTHY_WITHIN, reader).await.expect("the reader sees the new form");
    let new_reads = ended.expect("the reader does not panic");
    let reads = reads.load(Ordering::Relaxed);
    println!("  {reads} reads, {new_reads} of them of the new form");
    assert!(new_reads > 0 && reads > new_reads, "{reads} reads, {new_reads} of the new form");
    orders.finish(200).await;

    let views = client.admin().views().await.expect("listed");
    let names: Vec<&str> = views.iter().map(|view| view.table.table.name.as_str()).collect();
    assert_eq!(names, ["orders_by_user"]);
    assert_eq!((views[0].state, views[0].table.shards.len()), (trivet_wire::admin::ViewState::Ready, 2));
    let verified = cluster.trivet(&["view", "verify", "orders_by_user"]);
    assert_eq!(verified.code, 0, "{}", verified.said());

    // A rebuild derives all rows again with the same definition. They must match the sources.
    assert_eq!(views[0].table.table.history_ms, 7_200_000, "the history window must differ from the default");
    let (before, definition) = (views[0].table.table.clone(), views[0].definition.clone());
    let moment = cluster.trivet(&["snapshot", "orders"]).ok();
    cluster.trivet(&["view", "rebuild", "orders_by_user", "--dry-run"]).ok();
    cluster.trivet(&["view", "rebuild", "orders_by_user", "--wait=120s"]).ok();
    eventually("the rebuilt view has replaced the old one", || async {
        let view = client.admin().view("orders_by_user").await.map_err(|error| error.to_string())?;
        if view.table.table.id == before.id { Err("it is still the old view".to_owned()) } else { Ok(view) }
    })
    .await;
    let after = client.admin().view("orders_by_user").await.expect("described");
    assert_eq!((after.definition, after.table.table.history_ms), (definition, before.history_ms));
    cluster.trivet(&["view", "verify", "orders_by_user"]).ok();
    // A node serves the old view until its catalog shows the new one.
    eventually("the rebuilt view refuses a moment before its rebuild", || async {
        let past = cluster.trivet(&["scan", "orders_by_user", "--as-of", moment.trim()]);
        if past.err.contains("HISTORY_TRIMMED") && past.err.contains("or rebuild gave the name") {
            Ok(())
        } else {
            Err(past)
        }
    })
    .await;
    // A replacement with another definition also keeps the history window and the replication, unless the request
    // changes them.
    let request =
        trivet_wire::admin::NewView { replace: true, dry_run: true, ..trivet_wire::admin::NewView::of(&next) };
    let would = client.admin().create_view(request).await.expect("possible").table.table;
    assert_eq!((would.history_ms, would.replication), (before.history_ms, before.replication));
    let said = cluster.trivet(&["view", "rebuild", "orders"]);
    assert!(said.code != 0 && said.said().contains("is a table, not a view"), "{}", said.said());

    // `--replace` needs an existing view. Dropping a replacement that is being built aborts it.
    let none = STATS.replace("user_stats", "nothing");
    std::fs::write(&file, &none).expect("a file is written");
    let said = cluster.trivet(&["view", "create", &file, "--replace"]);
    assert!(said.code != 0 && said.said().contains("UNKNOWN_TABLE"), "{}", said.said());
    let slow = BY_USER.replace("status != 'test'", "status != 'no'");
    std::fs::write(&file, &slow).expect("a file is written");
    cluster.trivet(&["view", "create", &file, "--replace", "--dry-run"]).ok();
    cluster.trivet(&["view", "create", &file, "--replace"]).ok();
    let dropped = cluster.trivet(&["view", "drop", "orders_by_user.next"]);
    // If the replacement was finished already, there is nothing to drop.
    let gone = dropped.code == 0 || dropped.said().contains("UNKNOWN_TABLE") || dropped.said().contains("no view");
    assert!(gone, "{}", dropped.said());
}

/// Time limit for the history to be trimmed, longer than the interval at which shards trim it.
const TRIMMED_WITHIN: Duration = Duration::from_secs(120);

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_view_is_rebuilt_if_changes_that_it_still_needs_are_no_longer_stored() {
    let mut cluster = Cluster::of(3).await;
    let request = trivet_wire::proto::v1::CreateTableRequest {
        name: "orders".into(),
        partitioning: trivet_wire::proto::v1::Partitioning::Hash.into(),
        shards: 4,
        history_ms: Some(1_000),
        ..Default::default()
    };
    cluster.tables(1).create(request).await.expect("a table with a short history");
    let client = connect(&cluster).await;
    // Writes more rows than one step of a view's reset can remove.
    fill(&client, 9_000).await;
    create(&cluster, &BY_USER.replace("shards = 3", "shards = 1"), true);
    create(&cluster, &format!("whole_transactions = false{STATS}"), true);
    for name in ["orders_by_user", "user_stats"] {
        cluster.trivet(&["view", "pause", name]).ok();
    }
    // Deletes some orders and assigns others to new users. The history window of their old versions ends soon.
    let table = client.table("orders");
    for number in 0..40 {
        table.delete(format!("f{number}")).await.expect("deleted");
        table.put(format!("f{}", number + 50), order(number % 3, 9, 77, "paid")).await.expect("written");
    }
    let began = Instant::now();
    let cursor_gone = || async {
        // Writes to the shard of `f0`, because the history of an idle shard is not trimmed. The other shards keep their
        // history.
        table.put("{f0}again", order(1, 2, 3, "test")).await.map_err(|error| error.to_string())?;
        let history = table.history("f0", None, 10).await.map_err(|error| error.to_string())?.body.rows;
        if history.is_empty() { Ok(()) } else { Err(format!("{} versions", history.len())) }
    };
    while let Err(left) = cursor_gone().await {
        assert!(began.elapsed() < TRIMMED_WITHIN, "the history is never trimmed: {left}");
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    for name in ["orders_by_user", "user_stats"] {
        cluster.trivet(&["view", "resume", name]).ok();
    }
    eventually("a view is rebuilt", || async {
        let mut fell = 0.0;
        for id in cluster.ids() {
            fell += cluster.metric(id, "trivet_view_fell_behind_total").await;
        }
        if fell > 0.0 { Ok(()) } else { Err("no view was reset") }
    })
    .await;
    // By now the leader has removed some of the rows. After the kill, another leader must continue to remove them.
    let killed = cluster.shards("orders_by_user").await[0].leader.unwrap_or(1);
    cluster.kill(killed);
    cluster.start(killed);
    // The view was reset because of one source shard. The workers of the other source shards are not notified and must
    // notice the reset themselves.
    for name in ["orders_by_user", "user_stats"] {
        ready(&cluster, name).await;
    }
    assert_views_match(&client).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_view_does_not_show_an_expired_row_that_its_table_has_reported_as_absent() {
    let cluster = Cluster::of(1).await;
    cluster.create_hash_table("orders", 1).await;
    create(&cluster, STATS, true);
    let client = connect(&cluster).await;
    let (orders, stats) = (client.table("orders"), client.table("user_stats"));
    for user in 0..USERS {
        let key = user.to_string();
        orders.put_ttl(key.clone(), order(user, 1, 100, "paid"), Duration::from_millis(1)).await.unwrap();
        eventually("the row expires", || async {
            // This write moves the shard's time, so that a read needs no entry of its own to see the expiry.
            orders.delete("other").await.unwrap();
            let rows = match user % 3 {
                0 => orders.get(key.clone()).await.unwrap().body.iter().len(),
                1 => orders.scan(ScanBounds::All).collect().await.unwrap().len(),
                _ => orders.count(ScanBounds::All).await.unwrap() as usize,
            };
            if rows == 0 { Ok(()) } else { Err(rows) }
        })
        .await;
        assert_eq!(stats.get(format!("{{{user}}}")).await.unwrap().body, None, "user {user}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn concurrent_scans_leave_a_mass_expiry_to_the_leader() {
    const APPLIED: &str = "trivet_shard_commands_applied_total";
    let cluster = Cluster::of(1).await;
    cluster.create_hash_table("orders", 1).await;
    create(&cluster, STATS, true);
    cluster.trivet(&["view", "pause", "user_stats"]).ok();
    let client = connect(&cluster).await;
    let orders = client.table("orders");
    let before = cluster.metric(1, APPLIED).await;

    let write = |part: usize| {
        let put = |row: usize| Operation {
            key: format!("{{a}}{part}-{row}").into(),
            action: Action::Put { value: "{}".into(), ttl_ms: Some(1) },
        };
        Write { operations: (0..1_000).map(put).collect(), ..Write::default() }
    };
    futures::future::try_join_all((0..4).map(|part| orders.batch(write(part)))).await.unwrap();
    futures::future::try_join_all((0..32).map(|_| orders.count(ScanBounds::All))).await.unwrap();

    // The leader's own task needs up to 63 commands for these rows, and each scan would need 16.
    let commands = cluster.metric(1, APPLIED).await - before;
    assert!(commands < 250.0, "{commands} commands");
}
