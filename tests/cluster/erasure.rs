//! After an erasure and the time that the manual states, the customer's address is in no answer, no record and no file,
//! although the tables get no further writes. The test moves the wall clocks of the running nodes.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::{Duration, Instant};

use trivet_base::limits::NEW_TIME_AFTER;
use trivet_storage::{Family, Options, Reader, Rocks, STORE};

use crate::harness::{Cluster, Finished, HEALTHY_WITHIN, Node, Shim, command_line, eventually, finish, now_ms};

/// The texts are random, so that compression leaves them whole in a table file.
const USER: &str = "uQ7xK2mZ9wLp4T";
const ADDRESS: &str = "aJ3vR8nY5cHd6W";
/// The address of another customer.
const OTHER_ADDRESS: &str = "bF1sG0tX7eMk2V";

/// The tables that name the customer. `order_keys` has only digests.
const TABLES: [&str; 5] = ["orders", "orders_archive", "orders_by_user", "user_stats", "by_address"];
/// A view of the shop, with the address in its keys.
const VIEW: &str = "name = 'by_address'\nkind = 'rekeyed'\n\n[[sources]]\ntable = 'orders'\n\
                    where = \"!has(doc.trivet_archived) && has(doc.address)\"\npartition_by = 'address'\n";
/// This read also returns versions from before the history window, as long as the files have them.
const ALL_STORED_VERSIONS: &str = "watch orders_archive --after 0 --limit 1 -o json";

const HOUR_MS: u64 = 3_600_000;
/// The time that the manual states for the default history: an hour and two days.
const STATED_HOURS: u64 = 49;
/// The nodes remove old log entries every six hours, in two steps.
const LOG_STEP_HOURS: [u64; 2] = [7, 14];

/// Runs the command line with the clock of the nodes.
fn run(cluster: &Cluster, line: &str) -> Finished {
    let mut command = command_line(&line.split(' ').collect::<Vec<_>>());
    command.env("TRIVET_ENDPOINTS", cluster.endpoints().join(","));
    finish(command.envs(cluster.node(1).environment.iter().cloned()))
}

fn has_customer(bytes: &[u8]) -> bool {
    contains(bytes, ADDRESS) || contains(bytes, USER)
}

fn contains(bytes: &[u8], text: &str) -> bool {
    bytes.windows(text.len()).any(|window| window == text.as_bytes())
}

/// Creates an updated order, a checkout and an archived order. Returns their ids.
fn place_orders(cluster: &Cluster) -> Vec<String> {
    let place = |command: &str, key: &str| {
        let fields = format!("--field address={ADDRESS} --item tea --amount 5 -o json");
        let created = run(cluster, &format!("order {command} --user {USER} --key {key} {fields}")).json();
        created["order"]["order_id"].as_str().unwrap_or_else(|| panic!("no order id in {created}")).to_owned()
    };
    run(cluster, "incr product_stock tea 5").ok();
    let [updated, bought, archived] = [place("create", "k-1"), place("checkout", "k-2"), place("create", "k-3")];

    run(cluster, &format!("order update {updated} --field address={ADDRESS}-2 --note from-{ADDRESS}")).ok();
    run(cluster, &format!("order transition {bought} paid --who {USER} --note to-{ADDRESS}")).ok();
    run(cluster, &format!("order transition {archived} cancelled --note {ADDRESS}")).ok();
    run(cluster, "order archive --older-than 1ms").ok();
    assert!(run(cluster, "scan orders_archive --full").ok().contains(&archived));

    // An erasure needs closed orders.
    for (id, status) in [(&updated, "cancelled"), (&bought, "shipped"), (&bought, "completed")] {
        run(cluster, &format!("order transition {id} {status}")).ok();
    }

    // The outcome of an unmet condition contains the row.
    let file = cluster.root().join("transaction.jsonl");
    let condition = format!(r#"{{"table":"orders","if":"{updated}","absent":true}}"#);
    std::fs::write(&file, condition + "\n" + r#"{"table":"product_stock","increment":"tea","by":1}"#).expect("written");
    assert_eq!(run(cluster, &format!("transact {}", file.display())).code, 3);
    run(cluster, &format!("order create --user other --key k-4 --amount 1 --field address={OTHER_ADDRESS}")).ok();
    vec![updated, bought, archived]
}

/// The commands that read the current state.
fn current_reads(order_ids: &[String]) -> Vec<String> {
    let mut reads = vec!["order export --with-archived".to_owned(), "order list -o json".to_owned()];
    reads.extend((1..=3).map(|number| format!("order get --key k-{number} -o json")));
    reads.extend(order_ids.iter().flat_map(|id| [format!("order get {id} -o json"), format!("order trace {id}")]));
    reads.extend(TABLES.iter().flat_map(|table| [format!("scan {table} -o json"), format!("export {table}")]));
    reads
}

/// The commands that read the state at the version `before`, or the changes since.
fn reads_of_history(order_ids: &[String], before: &str) -> Vec<String> {
    let mut reads = vec![
        format!("history orders {} -o json", order_ids[0]),
        format!("history orders {} -o json", order_ids[1]),
        format!("history orders_archive {} -o json", order_ids[2]),
        format!("get orders {} --as-of {before} -o json", order_ids[0]),
        format!("export orders --as-of {before}"),
        format!("watch orders --after {before} --previous --limit 1 -o json"),
    ];
    reads.extend(TABLES.map(|table| format!("scan {table} --as-of {before} -o json")));
    reads
}

/// The commands whose answers name the customer. A command may fail only because the history is gone.
fn revealing<'a>(cluster: &Cluster, reads: &'a [String]) -> Vec<&'a String> {
    let reveals = |line: &&String| {
        let answer = run(cluster, line);
        let is_trimmed = ["HISTORY_TRIMMED", "CURSOR_TRIMMED"].iter().any(|reason| answer.said().contains(reason));
        assert!(answer.code == 0 || is_trimmed, "{line}: {answer:?}");
        has_customer(answer.said().as_bytes())
    };
    reads.iter().filter(reveals).collect()
}

/// The families of a stopped node that have a matching key or value.
fn families_with(node: &Node, matches: impl Fn(&[u8]) -> bool) -> BTreeSet<Family> {
    let store = Rocks::open(&Options::new(node.directory.join(STORE))).expect("the store opens");
    let mut found = BTreeSet::new();
    for family in [Family::Log, Family::Raft, Family::Data] {
        let mut cursor = store.cursor(family, b"", &[0xFF; 32]);
        cursor.seek_first();
        while let Some((key, value)) = cursor.entry() {
            found.extend((matches(key) || matches(value)).then_some(family));
            cursor.next();
        }
        cursor.status().expect("the family is readable");
    }
    found
}

/// The files at or below a path whose bytes name the customer.
fn files_with_customer(path: &Path) -> Vec<String> {
    match std::fs::read_dir(path) {
        Ok(entries) => entries.flatten().flat_map(|entry| files_with_customer(&entry.path())).collect(),
        // A running node may have deleted the file.
        Err(_) if has_customer(&std::fs::read(path).unwrap_or_default()) => vec![path.display().to_string()],
        Err(_) => Vec::new(),
    }
}

/// Waits until a metric exceeds a value on each node. The nodes may first have to adopt a new time.
async fn wait_for_more(cluster: &Cluster, metric: &str, values: impl IntoIterator<Item = f64>) {
    let deadline = Instant::now() + NEW_TIME_AFTER + 2 * HEALTHY_WITHIN;
    for (id, value) in cluster.ids().into_iter().zip(values) {
        while cluster.metric(id, metric).await <= value {
            assert!(Instant::now() < deadline, "{metric} of node {id} stays at or below {value}");
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
    }
}

/// Sets the clocks to these hours after the erasure, and waits until each node has removed log entries.
async fn pass_time(cluster: &Cluster, shims: &[Shim], hours: u64) {
    const TRIMS: &str = "trivet_raft_log_trimmed_total";
    let mut trims = Vec::new();
    for id in cluster.ids() {
        trims.push(cluster.metric(id, TRIMS).await);
    }

    shims.iter().for_each(|shim| shim.shift_clock(hours as i64));
    wait_for_more(cluster, TRIMS, trims).await;
    cluster.healthy().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice partial"]
async fn an_erased_address_is_in_no_answer_record_or_file_after_the_stated_time() {
    let mut cluster = Cluster::of_nodes(3, Node::relax_timers);
    let shims: Option<Vec<Shim>> = cluster.ids().into_iter().map(|id| Shim::of_node(&mut cluster, id)).collect();
    let Some(shims) = shims else { return };
    for id in cluster.ids() {
        cluster.start(id);
    }
    cluster.healthy().await;

    let view = cluster.root().join("view.toml");
    std::fs::write(&view, VIEW).expect("written");
    run(&cluster, "order setup --checkout --shards 2 --keep vat").ok();
    run(&cluster, &format!("view create {}", view.display())).ok();
    eventually("the views are built", || async {
        let unready = TABLES.iter().find(|table| run(&cluster, &format!("scan {table}")).code != 0);
        unready.map_or(Ok(()), Err)
    })
    .await;
    let order_ids = place_orders(&cluster);
    let before = run(&cluster, "snapshot").ok().trim().to_owned();

    let current = current_reads(&order_ids);
    let history = reads_of_history(&order_ids, &before);
    assert_eq!(revealing(&cluster, &current), Vec::from_iter(&current));

    let erased = run(&cluster, &format!("order erase --user {USER} --yes -o json")).json();
    assert_eq!(erased["order_ids"].as_array().map(Vec::len), Some(3), "{erased}");
    assert_eq!(revealing(&cluster, &current), Vec::<&String>::new());

    // The history, the records and the files still have the address. Nodes 1 and 2 keep their memtables.
    let stored = [ALL_STORED_VERSIONS.to_owned()];
    assert_eq!(revealing(&cluster, &history), Vec::from_iter(&history));
    assert_eq!(revealing(&cluster, &stored), Vec::from_iter(&stored));
    assert!(!files_with_customer(&cluster.node(1).directory).is_empty());
    assert_eq!(cluster.stop(3), 0);
    assert_eq!(families_with(cluster.node(3), |bytes| contains(bytes, ADDRESS)), [Family::Log, Family::Data].into());
    cluster.start(3);
    cluster.healthy().await;

    for hours in LOG_STEP_HOURS {
        pass_time(&cluster, &shims, hours).await;
    }
    eventually("the history has forgotten the customer", || async {
        let reads = revealing(&cluster, &history);
        if reads.is_empty() { Ok(()) } else { Err(reads) }
    })
    .await;

    let stated_s = (now_ms() + STATED_HOURS * HOUR_MS) / 1_000;
    shims.iter().for_each(|shim| shim.shift_clock(STATED_HOURS as i64));
    wait_for_more(&cluster, "trivet_node_store_rewritten_timestamp_seconds", [stated_s as f64; 3]).await;
    cluster.healthy().await;
    assert_eq!(revealing(&cluster, &[&current[..], &history, &stored].concat()), Vec::<&String>::new());
    assert!(run(&cluster, "order list other -o json").ok().contains(OTHER_ADDRESS));
    cluster.checksums_equal("orders").await;

    // The files come first, because opening a store replaces its write-ahead log. They include the nodes' own logs.
    for id in cluster.ids() {
        cluster.kill(id);
    }
    assert_eq!(files_with_customer(cluster.root()), Vec::<String>::new());
    for id in cluster.ids() {
        assert_eq!(families_with(cluster.node(id), has_customer), BTreeSet::new(), "node {id}");
        assert!(families_with(cluster.node(id), |bytes| contains(bytes, OTHER_ADDRESS)).contains(&Family::Data));
    }

    // The nodes start again with their shortened logs, and accept orders.
    for id in cluster.ids() {
        cluster.start(id);
    }
    cluster.healthy().await;
    run(&cluster, "order create --user other --key k-5 --amount 1").ok();
}
