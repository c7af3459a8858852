//! A cluster of 0.5.0 with the demo orders changes to this build and gets its owner, while clients of three builds order.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde_json::Value;
use trivet::types::{Level, ScanBounds};

use crate::binary::{RELEASE_0_3, RELEASE_0_5, released_binary};
use crate::harness::{Cluster, binary_path, eventually, finish, root, rounds, run};
use crate::levels::raise;
use crate::load::connect;
use crate::rolling::{attempt, restart, say};
use crate::shoppers::{ORDER_VIEWS, OrderJob, await_local_views, counted};
use crate::workloads::Workload;

/// The binaries of releases are not optimised, so the test imports only so many orders. `TRIVET_ROUNDS=35` imports all.
const DEMO_ORDERS: u32 = 2_000;
/// Each command line orders for so many users of the demo, in turn.
const USERS: u64 = 100;

/// Imports the first orders of the demo with this binary, and returns their number.
fn import_demo(cluster: &Cluster, program: &Path) -> u64 {
    let all = finish(run(Path::new("gzip")).arg("-dc").arg(root().join("cluster/demo/orders.jsonl.gz"))).ok();
    let lines: Vec<&str> = all.lines().take(rounds(DEMO_ORDERS) as usize).collect();
    let file = cluster.root().join("orders.jsonl");
    std::fs::write(&file, lines.join("\n")).expect("written");
    say(cluster, program, &["order", "import", &file.to_string_lossy()]);
    lines.len() as u64
}

/// A command line that creates, pays and lists orders. Those of releases choose ids in any slot.
fn till(cluster: &Cluster, name: &'static str, program: PathBuf, first_user: u64) -> Workload {
    let endpoints = cluster.endpoints();
    let orders_of = Arc::new(move |line: String| -> Vec<Value> {
        let arguments: Vec<&str> = line.split(' ').chain(["-o", "json"]).collect();
        let printed = attempt(&endpoints, &program, &arguments).ok();
        printed.lines().map(|line| serde_json::from_str::<Value>(line).expect("JSON")["order"].take()).collect()
    });

    Workload::repeat(name, move |step| {
        let orders_of = Arc::clone(&orders_of);
        async move {
            let user = format!("user-{:05}", first_user + step % USERS);
            let created = orders_of(format!("order create --user {user} --key {user}-{step} --amount 1.50"));
            let id = created[0]["order_id"].as_str().expect("an id");
            orders_of(format!("order transition {id} paid"));

            let listed = orders_of(format!("order list {user}"));
            assert!(listed[0]["order_id"] == id && listed[0]["status"] == "paid", "{id} is paid: {listed:?}");
            assert!(listed.len() > 1, "{user} also has orders of the demo: {listed:?}");
            Ok(())
        }
    })
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice level-4"]
async fn orders_of_feature_level_4_get_their_owner_under_load_of_released_command_lines() {
    let Some((released, oldest)) = released_binary(RELEASE_0_5).zip(released_binary(RELEASE_0_3)) else { return };
    let mut cluster = Cluster::of_nodes(3, |node| {
        node.program.clone_from(&released);
        node.relax_timers();
    });
    cluster.ids().into_iter().for_each(|id| cluster.start(id));
    cluster.healthy().await;
    say(&cluster, &released, &["order", "setup", "--shards", "2"]);
    let mut orders = import_demo(&cluster, &released);

    let job = OrderJob::start(&cluster, 1).await;
    let mut tills =
        [till(&cluster, "orders of 0.3.0", oldest, 1), till(&cluster, "orders of 0.5.0", released.clone(), 1 + USERS)];
    let mut progress = async || {
        job.progress().await;
        for till in &mut tills {
            till.progress().await;
        }
    };

    let set_owner = ["table", "alter", "orders", "--owner", "user_id"];
    for id in cluster.ids() {
        progress().await;
        restart(&mut cluster, id, &binary_path()).await;
        let early = cluster.trivet(&set_owner);
        assert!(early.code == 1 && early.err.contains("trivet cluster upgrade"), "{early:?}");
    }
    raise(&cluster, Level::FENCES);
    progress().await;
    let described = cluster.trivet(&["table", "describe", "orders", "-o", "json"]).json();
    assert_eq!(described["owner"], Value::Null, "only the operator adds the dependency on the owner's group");

    cluster.trivet(&set_owner).ok();
    // A released set-up must leave the owner alone.
    say(&cluster, &released, &["order", "setup"]);
    await_local_views(&cluster, "orders", &ORDER_VIEWS).await;
    for counter in ["trivet_view_local_reads_total", "trivet_owner_notices_total"] {
        eventually(counter, || async { (counted(&cluster, counter).await > 0).then_some(()).ok_or("it is 0") }).await;
    }
    progress().await;

    cluster.trivet(&["table", "alter", "orders", "--no-owner"]).ok();
    await_local_views(&cluster, "orders", &[]).await;
    progress().await;

    orders += job.finish().await;
    for till in tills {
        orders += till.finish().await;
    }
    assert_eq!(connect(&cluster).await.table("orders").count(ScanBounds::All).await, Ok(orders));
    cluster.checksums_equal("orders").await;
    for view in ORDER_VIEWS {
        say(&cluster, &released, &["view", "verify", view]);
    }
}
