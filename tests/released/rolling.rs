//! Changes nodes one by one from the binary of a release to the one under test and back, while clients write.
//! Then changes them once more and finishes the upgrade. If that raises the feature level, the release is refused.

use std::path::Path;

use serde_json::Value;
use trivet::wire::proto::v1::{ShardInfo, TransferLeaderRequest};
use trivet_base::types::Level;

use crate::binary::previous_binary;
use crate::harness::{Cluster, DEADLINE, Finished, binary_path, eventually, finish, run};
use crate::levels::raise;
use crate::load::{Load, connect};
use crate::workloads::Workload;

/// Enough rows for every shard to have a middle at which it can be split.
const ROWS: u32 = 200;
/// A view with a join and groups, whose rows change with each order of the workload.
const JOINED_VIEW: &str = r#"
name = "joined"
kind = "aggregate"
shards = 2
aggregates = { amount = "sum(amount)", carts = "count_distinct(business_key)" }

[[sources]]
table = "orders"
where = "!key.startsWith('{')"
join.same = { table = "orders", on = { "$key" = "order_id" } }
partition_by = "user_id"
group_by = ["same.status"]
"#;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice released"]
async fn no_write_is_lost_during_a_rolling_upgrade_and_downgrade() {
    if let Some(released) = previous_binary() {
        roll(&released, 5).await;
    }
}

async fn roll(released: &Path, nodes: u64) {
    let current = binary_path();
    let mut cluster = Cluster::of_nodes(nodes, |node| node.program = released.to_owned());
    for id in cluster.ids() {
        cluster.start(id);
    }
    cluster.healthy().await;
    cluster.create_hash_table("t", 4).await;
    let by_release = |cluster: &Cluster, arguments: &[&str]| say(cluster, released, arguments);
    by_release(&cluster, &["table", "create", "single", "--hash", "--shards", "1", "--replication", "1"]);
    by_release(&cluster, &["order", "setup", "--shards", "2"]);
    let file = cluster.root().join("joined.toml");
    std::fs::write(&file, JOINED_VIEW).expect("written");
    by_release(&cluster, &["view", "create", file.to_str().expect("text"), "--wait=120s"]);
    let views = ["orders_by_user", "user_stats", "joined"];

    for table in ["t", "orders"] {
        carried(&cluster, table).await;
    }
    // Pause the balancer. From here on, only the test moves replicas and leaders.
    by_release(&cluster, &["cluster", "pause"]);
    // This shard joins no carrier, so each transaction spans several logs.
    cluster.create_hash_table("ledger", 1).await;

    let table = connect(&cluster).await.table("t");
    for row in 0..ROWS {
        table.put(format!("row-{row}"), "x").await.expect("written");
    }

    let load = Load::start(&cluster, "t", 6).await;
    let mut workloads = vec![Workload::orders(&cluster).await, Workload::transactions(&cluster).await];
    progress(&load, &mut workloads).await;

    for (program, other) in [(current.as_path(), released), (released, current.as_path())] {
        for id in cluster.ids() {
            restart(&mut cluster, id, program).await;
            lead(&cluster, id).await;
            // Runs commands of both builds against nodes of both builds.
            rearrange(&cluster, other, program).await;
            progress(&load, &mut workloads).await;
            equal(&cluster, program, &views).await;
        }
    }

    finish_upgrade(&mut cluster, released, &current, Level::PREVIOUS).await;
    gather(&mut cluster, &current).await;

    for workload in workloads {
        workload.finish().await;
    }
    load.assert_flawless(300).await;
    equal(&cluster, &current, &views).await;
    pay_and_cancel_checkouts(&cluster, released).await;
}

/// Waits until all clients have made further calls, so that each mix of builds serves some, however slow the machine is.
async fn progress(load: &Load, workloads: &mut [Workload]) {
    load.progress().await;
    for workload in workloads {
        workload.progress().await;
    }
}

/// The released client pays one checkout and cancels another. Their timeouts return only the stock of the second.
async fn pay_and_cancel_checkouts(cluster: &Cluster, released: &Path) {
    cluster.trivet(&["order", "setup", "--shards", "2", "--checkout"]).ok();
    cluster.trivet(&["incr", "product_stock", "tea", "10"]).ok();
    for (status, item) in [("paid", "tea:1"), ("cancelled", "tea:2")] {
        let checkout = ["order", "checkout", "--user", "dora", "--amount", "1", "--pay-within", "1s"];
        let created = cluster.trivet(&[&checkout[..], &["--key", status, "--item", item]].concat()).ok();
        let order = created.split(' ').nth(1).expect("an order id");
        say(cluster, released, &["order", "transition", order, status, "--who", "till"]);
    }
    eventually("the stock of the cancelled order returns", || async {
        cluster.trivet(&["order", "expire", "--once"]).ok();
        let stock = cluster.trivet(&["get", "product_stock", "tea"]).ok();
        if stock.trim() == "9" { Ok(()) } else { Err(stock) }
    })
    .await;
}

/// Changes all nodes to the current binary and raises the feature level from `level`, that of the release.
///
/// If this build knows a higher level, a node of the release prevents the raise. Afterwards, the release refuses the
/// data and cannot join. Otherwise the command changes nothing, and a node can still change back.
async fn finish_upgrade(cluster: &mut Cluster, released: &Path, current: &Path, level: Level) {
    let (is_raised, first) = (level < Level::NEWEST, cluster.ids()[0]);
    for id in cluster.ids() {
        restart(cluster, id, current).await;
        if id == first {
            // The restart has left the catalog to a node of the release.
            let under_old_leader = cluster.trivet(&["cluster", "upgrade"]);
            lead(cluster, id).await;
            let early = cluster.trivet(&["cluster", "upgrade"]);
            assert_eq!((under_old_leader.code, &under_old_leader.err), (early.code, &early.err));
            if is_raised {
                assert!(early.code == 1 && early.err.contains("restart them with a newer build first"), "{early:?}");
            } else {
                assert!(early.ok().contains(&format!("the cluster is at {level}")));
            }
        }
    }
    raise(cluster, level);
    if !is_raised {
        return restart(cluster, first, released).await;
    }
    assert_eq!(cluster.stop(first), 0);
    cluster.node_mut(first).program = released.to_owned();
    let refused = cluster.node(first).start_refused();
    assert!(refused.code != 0 && refused.err.contains("use the build that wrote it"), "{refused:?}");
    cluster.node_mut(first).program = current.to_owned();
    cluster.start(first);
    cluster.healthy().await;

    let newcomer = cluster.ids().len() as u64 + 1;
    cluster.newcomer(newcomer).program = released.to_owned();
    let refused = cluster.node(newcomer).start_refused();
    assert!(refused.code != 0 && refused.said().contains("start the node with a newer build"), "{refused:?}");
}

/// Resumes balancing, waits until the shards of the test table have their carriers, and restarts three nodes.
async fn gather(cluster: &mut Cluster, current: &Path) {
    cluster.trivet(&["cluster", "resume"]).ok();
    carried(cluster, "t").await;
    for id in 1..=3 {
        restart(cluster, id, current).await;
    }
}

/// Waits until each shard of a table has a carrier. On three nodes, they all share one.
async fn carried(cluster: &Cluster, table: &str) {
    if cluster.ids().len() == 3 {
        cluster.gathered(table).await;
    }
    eventually("each shard has a carrier", || async {
        let shards = cluster.shards(table).await;
        if shards.iter().all(|shard| shard.carrier.is_some()) { Ok(()) } else { Err(shards) }
    })
    .await;
}

/// Stops a node, starts it with this binary, and waits until the cluster is healthy.
pub async fn restart(cluster: &mut Cluster, id: u64, program: &Path) {
    println!("  node {id} restarts with {}", program.display());
    assert_eq!(cluster.stop(id), 0, "node {id} must stop cleanly:\n{}", cluster.node(id).log_tail(20));
    cluster.node_mut(id).program = program.to_owned();
    cluster.start(id);
    cluster.healthy().await;
}

/// Output of a command, run with the binary of either build. The command must succeed.
#[track_caller]
pub fn say(cluster: &Cluster, program: &Path, arguments: &[&str]) -> String {
    attempt(&cluster.endpoints(), program, arguments).ok()
}

/// Runs a command with the binary of either build, and with a long deadline.
pub fn attempt(endpoints: &[String], program: &Path, arguments: &[&str]) -> Finished {
    let deadline = format!("--deadline={}s", DEADLINE.as_secs());
    finish(run(program).arg(deadline).args(arguments).env("TRIVET_ENDPOINTS", endpoints.join(",")))
}

/// Makes a node the leader of the catalog, so that its build makes the cluster's decisions. Also makes it the leader of
/// every second shard of which it has a voter.
async fn lead(cluster: &Cluster, id: u64) {
    let listed = cluster.trivet(&["shard", "list", "-o", "json"]).json();
    let shards = listed.as_array().expect("a list").iter().map(|shard| shard["id"].as_u64().expect("an id"));
    for shard in std::iter::once(0).chain(shards.step_by(2)) {
        eventually("the leadership is transferred", || async {
            let answer = cluster.trivet(&["shard", "describe", &shard.to_string(), "-o", "json"]);
            if answer.code != 0 {
                return Err(tonic::Status::unavailable(answer.said()));
            }
            let described = answer.json();
            let voter = |replica: &Value| replica["node"] == id && replica["voter"] == true;
            if described["leader"] == id || !described["replicas"].as_array().is_some_and(|all| all.iter().any(voter)) {
                return Ok(());
            }
            cluster.cluster(id).transfer_leader(TransferLeaderRequest { shard, to_node: id }).await?;
            Err(tonic::Status::unavailable("the transfer is in progress"))
        })
        .await;
    }
}

/// Splits and merges shards, moves a replica and rebuilds a view: nodes of both builds must agree on all of it. They
/// must also store the same outcome of a refused write.
async fn rearrange(cluster: &Cluster, one: &Path, other: &Path) {
    for refused in [&["incr", "t", "row-0"][..], &["rollback", "t", "row-0", "--to", "18446744073709551614"]] {
        let said = attempt(&cluster.endpoints(), one, refused);
        assert_eq!(said.code, 1, "{refused:?}: {said:?}");
    }
    let of_t = shards(cluster, "t").await;
    let (left, right) = (of_t[0].id.to_string(), of_t[1].id.to_string());
    say(cluster, other, &["shard", "merge", &left, &right, "--wait", "60s"]);
    say(cluster, one, &["shard", "split", &left]);

    let single = &shards(cluster, "single").await[0];
    let from = single.replicas[0].node;
    let (shard, from, to) = (single.id.to_string(), from.to_string(), (from % 3 + 1).to_string());
    say(cluster, one, &["shard", "move", &shard, "--from", &from, "--to", &to, "--wait", "60s"]);
    say(cluster, other, &["view", "rebuild", "user_stats", "--wait=120s"]);
}

/// Shards of a table in key order.
async fn shards(cluster: &Cluster, table: &str) -> Vec<ShardInfo> {
    let mut shards = cluster.shards(table).await;
    shards.sort_by(|one, other| one.start.cmp(&other.start));
    shards
}

/// Checks that all replicas of each shard are equal, and that views match their sources.
async fn equal(cluster: &Cluster, program: &Path, views: &[&str]) {
    eventually("all replicas are equal", || async {
        let checked = attempt(&cluster.endpoints(), program, &["shard", "checksum", "--all"]);
        if checked.code == 0 { Ok(()) } else { Err(checked.said()) }
    })
    .await;
    for view in views {
        say(cluster, program, &["view", "verify", view]);
    }
}
