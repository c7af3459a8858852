//! Changes five nodes one by one from the binary of the previous release to the one under test and back, while clients
//! write. Then changes them once more and raises the feature level, after which the release is refused.

use std::path::Path;

use serde_json::{Value, json};
use trivet_wire::proto::v1::{ShardInfo, TransferLeaderRequest};

use crate::binary::{attempt, previous_binary, say};
use crate::harness::{Cluster, binary_path, eventually};
use crate::levels::raise;
use crate::load::{Load, connect};
use crate::shoppers::OrderJob;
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

/// A view whose rows change when the level is raised: no order has a tip, and the sum of nothing becomes null.
const TIPS_VIEW: &str = r#"
name = "tips"
kind = "aggregate"
shards = 1
aggregates = { orders = "count", tips = "sum(tip)" }
sources = [{ table = "orders", where = "!key.startsWith('{')", partition_by = "user_id" }]
"#;
const TIPS_KEY: &str = "{buyer}";
const VIEWS: [&str; 4] = ["orders_by_user", "user_stats", "joined", "tips"];

/// The clients that run throughout the test. None of their calls may fail.
struct Clients {
    load: Load,
    job: OrderJob,
    workloads: Vec<Workload>,
}

impl Clients {
    async fn start(cluster: &Cluster, released: &Path) -> Clients {
        let workloads = vec![
            Workload::transactions(cluster).await,
            Workload::reads(cluster, "tips", TIPS_KEY).await,
            Workload::checkouts(cluster).await,
            Workload::command_line(cluster, released),
        ];
        Clients { load: Load::start(cluster, "t", 2).await, job: OrderJob::start(cluster, 1).await, workloads }
    }

    /// Waits until all clients have made further calls, so that each mix of builds serves some, however slow the
    /// machine is.
    async fn progress(&mut self) {
        self.load.progress().await;
        self.job.progress().await;
        for workload in &mut self.workloads {
            workload.progress().await;
        }
    }

    /// Stops the command line of the release, which cannot write orders at the new level.
    async fn stop_released(&mut self) {
        self.workloads.pop().expect("it is the last workload").finish().await;
    }

    async fn finish(self) {
        for workload in self.workloads {
            workload.finish().await;
        }
        self.job.finish().await;
        self.load.assert_flawless(300).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice rolling"]
async fn no_write_is_lost_during_a_rolling_upgrade_and_downgrade() {
    let Some(released) = previous_binary() else { return };
    let (released, current) = (released.as_path(), &binary_path());
    let mut cluster = started_with(released, 5).await;
    prepare(&cluster, released).await;
    let mut clients = Clients::start(&cluster, released).await;
    clients.progress().await;

    for (program, other) in [(current.as_path(), released), (released, current.as_path())] {
        for id in cluster.ids() {
            restart(&mut cluster, id, program).await;
            lead(&cluster, id).await;
            // Runs commands of both builds against nodes of both builds.
            rearrange(&cluster, other, program).await;
            clients.progress().await;
            // A difference lasts, so one comparison among mixed builds and one after the last node find it.
            if [3, 5].contains(&id) {
                equal(&cluster, program).await;
            }
            assert_eq!(tips(&cluster), Some(json!(0)), "views keep their results until the level is raised");
        }
    }

    for id in cluster.ids() {
        restart(&mut cluster, id, current).await;
        if id == 1 {
            assert_level_is_not_raised(&cluster, id).await;
        }
        clients.progress().await;
    }
    clients.stop_released().await;
    raise(&cluster).await;
    assert_eq!(tips(&cluster), Some(Value::Null), "the cluster rebuilds the view by itself");
    assert_shop_is_upgraded(&cluster, released).await;
    clients.progress().await;

    assert_release_refuses_data(&mut cluster, released).await;
    gather(&mut cluster, current).await;
    clients.finish().await;
    for program in [current.as_path(), released] {
        equal(&cluster, program).await;
    }
}

/// A healthy cluster of so many nodes with this binary.
pub async fn started_with(program: &Path, nodes: u64) -> Cluster {
    let mut cluster = Cluster::of_nodes(nodes, |node| node.program = program.to_owned());
    for id in cluster.ids() {
        cluster.start(id);
    }
    cluster.healthy().await;
    cluster
}

/// Creates the tables and views of the test with the release, and pauses the balancer.
async fn prepare(cluster: &Cluster, released: &Path) {
    let by_release = |arguments: &[&str]| say(cluster, released, arguments);
    cluster.create_hash_table("t", 4).await;
    by_release(&["table", "create", "single", "--hash", "--shards", "1", "--replication", "1"]);
    by_release(&["order", "setup", "--shards", "2", "--checkout"]);
    by_release(&["incr", "product_stock", "tea", "10"]);
    by_release(&["order", "checkout", "--user=dora", "--key=unpaid", "--amount=1", "--item=tea", "--pay-within=1s"]);
    by_release(&["order", "create", "--user", "buyer", "--key", "first", "--amount", "1"]);
    for view in [JOINED_VIEW, TIPS_VIEW] {
        let file = cluster.root().join("view.toml");
        std::fs::write(&file, view).expect("written");
        by_release(&["view", "create", file.to_str().expect("text"), "--wait=120s"]);
    }

    for table in ["t", "orders"] {
        carried(cluster, table).await;
    }
    // From here on, only the test moves replicas and leaders.
    by_release(&["cluster", "pause"]);
    // This shard joins no carrier, so each transaction spans several logs.
    cluster.create_hash_table("ledger", 1).await;

    let table = connect(cluster).await.table("t");
    for row in 0..ROWS {
        table.put(format!("row-{row}"), "x").await.expect("written");
    }
}

/// The sum of the tips of one user, from the view.
fn tips(cluster: &Cluster) -> Option<Value> {
    cluster.trivet(&["get", "tips", TIPS_KEY]).json().get("tips").cloned()
}

/// Checks that the nodes take over the shop: its tables get their protection, and its unpaid checkout waits for an operator.
async fn assert_shop_is_upgraded(cluster: &Cluster, released: &Path) {
    eventually("the nodes run the timeouts", || async {
        let shown = cluster.trivet(&["order", "expire", "--on-nodes", "show", "-o", "json"]).json();
        if shown["on_nodes"] == true { Ok(()) } else { Err(shown) }
    })
    .await;
    assert_eq!(cluster.trivet(&["scan", "orders", "--prefix", "{", "--count"]).ok().trim(), "0");

    let id = cluster.trivet(&["order", "get", "--key=unpaid", "-o", "json"]).json()["order"]["order_id"].take();
    let cancel = format!("queue cancel order_timeouts {}", id.as_str().expect("an id"));
    for line in ["order create --user=u --key=k --amount=1", &cancel] {
        let refused = attempt(&cluster.endpoints(), released, &Vec::from_iter(line.split(' ')));
        assert!(refused.code != 0 && refused.err.contains("upgrade"), "{line}: {refused:?}");
    }

    let stock = || cluster.trivet(&["get", "product_stock", "tea"]).ok().trim().to_owned();
    cluster.trivet(&["order", "expire", "--once"]).ok();
    assert_eq!(stock(), "9");
    cluster.trivet(&["order", "expire", "--release"]).ok();
    eventually("the stock returns", || async { Some(stock()).filter(|stock| stock == "10").ok_or(()) }).await;
    assert_eq!(cluster.trivet(&["order", "stats", "buyer", "-o", "json"]).json()["spent"], "1.00");
}

/// Checks that live nodes of the release prevent the raise, whichever build leads the catalog. Only node `id`, which has
/// just restarted, runs the new one.
async fn assert_level_is_not_raised(cluster: &Cluster, id: u64) {
    let under_old_leader = cluster.trivet(&["cluster", "upgrade"]);
    lead(cluster, id).await;
    for early in [under_old_leader, cluster.trivet(&["cluster", "upgrade"])] {
        assert!(early.code == 1 && early.err.contains("restart them with a newer build"), "{early:?}");
    }
}

/// Checks that the release does not open the data of a node whose level is raised.
async fn assert_release_refuses_data(cluster: &mut Cluster, released: &Path) {
    assert_eq!(cluster.stop(1), 0);
    cluster.node_mut(1).program = released.to_owned();
    let refused = cluster.node(1).start_refused();
    assert!(refused.code != 0 && refused.err.contains("use the build that wrote it"), "{refused:?}");

    cluster.node_mut(1).program = binary_path();
    cluster.start(1);
    cluster.healthy().await;
}

/// Resumes balancing, waits until the shards of the test table have their carriers, and restarts three nodes.
async fn gather(cluster: &mut Cluster, current: &Path) {
    cluster.trivet(&["cluster", "resume"]).ok();
    carried(cluster, "t").await;
    for id in 1..=3 {
        restart(cluster, id, current).await;
    }
}

/// Waits until each shard of a table has a carrier.
async fn carried(cluster: &Cluster, table: &str) {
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
async fn equal(cluster: &Cluster, program: &Path) {
    eventually("all replicas are equal", || async {
        let checked = attempt(&cluster.endpoints(), program, &["shard", "checksum", "--all"]);
        if checked.code == 0 { Ok(()) } else { Err(checked.said()) }
    })
    .await;
    for view in VIEWS {
        say(cluster, program, &["view", "verify", view]);
    }
}
