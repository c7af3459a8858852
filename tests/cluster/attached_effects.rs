//! The rows of local views are written with their source, and workers deliver whatever cannot be.

use futures::future::join_all;
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;
use trivet_base::types::{Action, FieldChange, FieldEdit, ReadLevel, Reason, ScanBounds, Test, Transaction};
use trivet_client::Client;
use trivet_client::orders::{
    Amount, ListParams, Move, NewOrder, Orders, SetUp, Status, Submission, TransitionParams, new_request_id,
};

use crate::harness::{Cluster, eventually, metric_in};
use crate::load::connect;

const ATTACHED: &str = "trivet_shard_attached_view_updates_total";
const WORKER_UPDATES: &str = "trivet_view_intakes_total";
const SCANNED: &str = "trivet_storage_scan_entries_total";
const JOBS: u32 = 40;

/// Creates an order, pays it, and finds it in the user's list.
async fn job(orders: &Orders, user: &str, cart: String) {
    let amount = Amount::parse("2").expect("an amount");
    let request_id = new_request_id(&cart);
    let submission = Submission { business_key: cart, user_id: user.into(), amount, items: vec![], created_ms: None };
    let created = orders.create(&NewOrder { request_id, submission }).await.expect("created");

    let order_id = created.body.found.order.order_id;
    let step = Move { to: Status::Paid, who: "till".into(), note: String::new(), request_id: "pay".into() };
    orders.transition(&TransitionParams { order_id: order_id.clone(), step, if_version: None }).await.expect("paid");

    let listed = orders.list(&ListParams { user_id: user.into(), ..ListParams::default() }).await.expect("listed");
    let own = listed.body.orders.iter().find(|listed| listed.order.order_id == order_id);
    assert_eq!(own.map(|listed| listed.order.status), Some(Status::Paid), "{order_id}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_job_takes_two_log_entries_and_two_syncs_and_its_list_waits_for_none() {
    let cluster = Cluster::relaxed(1).await;
    let orders = Orders::new(connect(&cluster).await);
    orders.set_up(&SetUp::default()).await.expect("set up");
    cluster.gathered("orders").await;

    let numbers = std::cell::Cell::new(0);
    let next_job = || job(&orders, "ana", format!("cart-{}", numbers.replace(numbers.get() + 1)));
    let counts = async |names: [&str; 3]| {
        let text = cluster.metrics(1).await;
        names.map(|name| metric_in(&text, name))
    };

    // Repeat until the views have become local. A list then uses its cached page instead of scanning 20 orders.
    eventually("a round of jobs needs no worker and no scan", || async {
        let names = [SCANNED, ATTACHED, WORKER_UPDATES];
        let before = counts(names).await;
        for _ in 0..JOBS {
            next_job().await;
        }
        let after = counts(names).await;

        let [scanned, attached, by_workers] = [0, 1, 2].map(|at| (after[at] - before[at]) / f64::from(JOBS));
        if scanned < 2.0 && (attached, by_workers) == (4.0, 0.0) {
            Ok(())
        } else {
            Err([scanned, attached, by_workers])
        }
    })
    .await;

    // Background work can only raise these counts, so the lowest count is the cost of the job itself.
    let names = ["trivet_raft_entries_appended_total", "trivet_storage_sync_seconds_count", "trivet_allocations_total"];
    let mut of_reading = f64::INFINITY;
    let mut of_job = [f64::INFINITY; 3];
    let mut last = counts(names).await;
    for _ in 0..JOBS {
        let before = counts(names).await;
        next_job().await;
        let after = counts(names).await;

        of_reading = of_reading.min(before[2] - last[2]);
        of_job = [0, 1, 2].map(|at| of_job[at].min(after[at] - before[at]));
        last = after;
    }

    // Reading the metrics allocates too.
    let [entries, syncs, allocations] = [of_job[0], of_job[1], of_job[2] - of_reading];
    println!("a job: {entries} entries, {syncs} syncs, {allocations} allocations");
    assert!((entries, syncs) == (2.0, 2.0) && allocations < 750.0, "{entries}, {syncs}, {allocations}");
}

/// Three nodes with the table `t`, whose documents the local view `v` adds up by user.
async fn cluster_with_view() -> (Cluster, Client) {
    let cluster = Cluster::relaxed(3).await;
    let file = cluster.root().join("v.toml");
    let definition = "name = 'v'\nkind = 'aggregate'\nshards = 2\naggregates = { rows = 'count', sum = 'sum(n)' }\n\
                      sources = [{ table = 't', partition_by = 'user' }]\n";
    std::fs::write(&file, definition).expect("written");
    cluster.trivet(&["table", "create", "t", "--hash", "--shards", "2", "--owner", "user"]).ok();
    cluster.trivet(&["view", "create", file.to_str().expect("text"), "--wait"]).ok();
    cluster.gathered("t").await;
    let client = connect(&cluster).await;
    (cluster, client)
}

async fn totals(client: &Client, user: &str) -> Value {
    let row = client.table("v").get_with(format!("{{{user}}}"), ReadLevel::Linearizable).await.expect("read").body;
    let row: Value = serde_json::from_slice(&row.expect("a row").value).expect("JSON");
    json!([row["rows"], row["sum"]])
}

/// Adds documents of a user until `stop`. Each read must have all earlier ones.
async fn keep_writing(client: Client, user: &str, stop: CancellationToken) {
    let document = json!({"user": user, "n": 2}).to_string();
    for rows in (1..).take_while(|_| !stop.is_cancelled()) {
        client.table("t").put(format!("{{{user}}}{rows}"), document.clone()).await.expect("written");
        if rows % 8 == 0 {
            assert_eq!(totals(&client, user).await, json!([rows, 2 * rows]), "{user}");
        }
    }
}

/// Waits until many writes in a row have needed no worker on any of these nodes.
async fn await_in_step(cluster: &Cluster, nodes: &[u64]) {
    let sum = async |name| join_all(nodes.iter().map(|&node| cluster.metric(node, name))).await.iter().sum::<f64>();
    let since = std::cell::Cell::new((f64::NAN, 0.0));
    eventually("the writes carry their effects", || async {
        let (by_workers, attached) = (sum(WORKER_UPDATES).await, sum(ATTACHED).await);
        if by_workers != since.get().0 {
            since.set((by_workers, attached));
        }
        if attached >= since.get().1 + 150.0 { Ok(()) } else { Err((by_workers, attached)) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice owners"]
async fn a_busy_view_gets_in_step_again_after_a_patch_a_bad_document_and_a_killed_leader() {
    let (mut cluster, client) = cluster_with_view().await;
    let stop = CancellationToken::new();
    let users = ["ana", "ben", "cem", "dora"];
    let writers = users.map(|user| tokio::spawn(keep_writing(client.clone(), user, stop.clone())));
    await_in_step(&cluster, &[1, 2, 3]).await;

    // Only the replicas know the result of a patch.
    let table = client.table("t");
    table.put("{eve}1", r#"{"user":"eve","n":1}"#).await.expect("written");
    table
        .patch("{eve}1", vec![FieldChange { path: "n".into(), edit: FieldEdit::Add("4".into()) }], vec![])
        .await
        .expect("patched");
    assert_eq!(totals(&client, "eve").await, json!([1, 5]));
    await_in_step(&cluster, &[1, 2, 3]).await;

    table.put("{eve}2", r#"{"user":"eve","n":"many"}"#).await.expect("a bad document stops no write");
    let incomplete = client.table("v").scan(ScanBounds::Tag("eve".into())).collect().await;
    assert_eq!(incomplete.map_err(|error| error.reason).err(), Some(Reason::ViewIncomplete));
    table.delete("{eve}2").await.expect("deleted");
    assert_eq!(totals(&client, "eve").await, json!([1, 5]));
    await_in_step(&cluster, &[1, 2, 3]).await;

    let (leader, _) = cluster.leader("t", "{eve}1").await;
    cluster.kill(leader);
    await_in_step(&cluster, &Vec::from_iter((1..=3).filter(|&node| node != leader))).await;

    stop.cancel();
    for writer in writers {
        writer.await.expect("each read has had all earlier writes");
    }
    assert_eq!(client.admin().verify_view("v", None, false).await.expect("compared").differing(), 0);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice owners"]
async fn the_coordinator_of_two_phases_writes_the_rows_of_its_views_only_if_it_commits() {
    let (cluster, client) = cluster_with_view().await;
    cluster.trivet(&["table", "create", "keys", "--hash", "--replication", "1"]).ok();
    let create = async |order: u32, key: u32| {
        let put = |value: &'static str| Action::Put { value: value.into(), ttl_ms: None };
        let transaction = Transaction::default()
            .then("t", format!("{{ana}}{order}"), put(r#"{"user":"ana","n":2}"#))
            .when("keys", key.to_string(), Test::Absent)
            .then("keys", key.to_string(), put("taken"));
        client.commit(transaction).await.expect("an outcome").body.applied
    };

    let writing = async {
        for rows in 1.. {
            assert!(create(2 * rows, rows).await);
            assert!(!create(2 * rows + 1, rows).await);
            assert_eq!(totals(&client, "ana").await, json!([rows, 2 * rows]));
        }
    };
    tokio::select! {
        () = writing => unreachable!("the writes have no end"),
        () = await_in_step(&cluster, &[1, 2, 3]) => {}
    }
    assert_eq!(client.admin().verify_view("v", None, false).await.expect("compared").differing(), 0);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice owners"]
async fn a_small_write_with_large_view_rows_leaves_them_to_the_worker() {
    let cluster = Cluster::relaxed(1).await;
    let file = cluster.root().join("v.toml");
    let copies = Vec::from_iter((0..20).map(|number| format!("copy{number}")));
    let fields = Vec::from_iter(copies.iter().map(|name| format!("fields.{name} = 'doc.text'"))).join("\n");
    let definition = format!(
        "name = 'v'\nkind = 'rekeyed'\nshards = 1\n[[sources]]\ntable = 't'\npartition_by = 'user'\ninclude = {copies:?}\n{fields}\n"
    );
    std::fs::write(&file, definition).expect("written");
    cluster.trivet(&["table", "create", "t", "--hash", "--shards", "1", "--owner", "user"]).ok();
    cluster.trivet(&["view", "create", file.to_str().expect("text"), "--wait"]).ok();
    cluster.gathered("t").await;

    let client = connect(&cluster).await;
    let is_attached = async |text: &str| {
        let before = cluster.metric(1, ATTACHED).await;
        client.table("t").put("{ana}1", json!({"user": "ana", "text": text}).to_string()).await.expect("written");
        cluster.metric(1, ATTACHED).await > before
    };
    eventually("the view is in step", || async { is_attached("short").await.then_some(()).ok_or("not yet") }).await;

    let text = "x".repeat(10_000);
    assert!(!is_attached(&text).await);
    let rows = client.table("v").scan(ScanBounds::Tag("ana".into())).collect().await.expect("read");
    let row: Value = serde_json::from_slice(rows[0].value.as_ref().expect("a value")).expect("JSON");
    assert_eq!(row["copy19"], text);
}
