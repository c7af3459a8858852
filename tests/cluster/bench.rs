//! `trivet bench` against a real node.

use std::path::Path;

use serde_json::Value;
use trivet_wire::proto::v1::TopologyRequest;

use crate::harness::{Cluster, DEADLINE, binary, binary_path, eventually, finish, run};
use crate::security::Secured;

/// This binary has the profile of this test, so the test knows whether it is optimised.
const BUILT_BY_CARGO: &str = env!("CARGO_BIN_EXE_trivet");
const IS_UNOPTIMISED: bool = cfg!(debug_assertions);

const ABOUT_THE_NODE: &str = "warning: node 1 runs an unoptimised build";
const ABOUT_ITSELF: &str = "warning: this `trivet bench` is an unoptimised build";
const SHORT_LOAD: &str = "--ops 5 --keys 5 --concurrency 1 --warm-up 0s";

#[tokio::test(flavor = "multi_thread")]
async fn a_benchmark_at_a_rate_that_it_cannot_reach_ends_and_reports_the_rest_as_failed() {
    let cluster = Cluster::with_table(1).await;
    // One worker would need hours for the 100 million reads that are due.
    let load =
        "bench --table t --mix read --concurrency 1 --rate 100000000 --warm-up 0s --time 1s --deadline 1s -o json";
    let report = cluster.trivet(&load.split(' ').collect::<Vec<_>>()).json_whatever();
    let not_started = report["errors"]["NOT_STARTED"].as_u64().unwrap_or_default();
    assert!((99_000_000..100_000_000).contains(&not_started), "{report}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_order_job_and_its_parts_leave_exactly_the_orders_that_they_report() {
    let cluster = Cluster::of(1).await;
    let trivet = |line: &str| {
        let mut command = run(Path::new(BUILT_BY_CARGO));
        command.current_dir(cluster.root()).env("TRIVET_ENDPOINTS", cluster.node(1).address());
        finish(command.args(line.split(' ')).arg(format!("--deadline={}s", DEADLINE.as_secs())))
    };
    let job = |options: &str| trivet(&format!("bench job -o json --users 1 --concurrency 4 {options}"));
    trivet("order setup --checkout").ok();

    assert_eq!(job("--only create --first 0 --ops 22 --ids ids").json()["ops"], 22);
    assert_eq!(job("--only pay --ids ids").json()["ops"], 22);
    assert_eq!(job("--only list --ops 3").json()["listed_orders"], 60);
    assert_eq!(job("--ops 5").json()["listed_orders"], 100);
    assert_eq!(job("--only checkout --first 22 --ops 6").json()["ops"], 6);

    let orders = trivet("order list bench-0 --limit 50").ok();
    assert_eq!(orders.matches(" paid ").count(), 27, "{orders}");
    assert_eq!(orders.matches(" awaiting_payment ").count(), 6, "{orders}");
    assert_eq!(trivet("get product_stock bench-hot").ok().trim(), "0");

    let repeated = job("--only create --first 0 --ops 1");
    assert!(repeated.code == 1 && repeated.err.contains("raise --first"), "{repeated:?}");
    assert_eq!(job("--only pay").code, 2);

    assert_eq!(job("--keys-beside-user --first 0 --ops 1").json()["listed_orders"], 20);
    let latest = trivet("order list bench-0 --limit 1 -o json").ok();
    assert!(latest.contains(&trivet_client::orders::key_for("bench-0", "bench-0")), "{latest}");

    // A period without a length ends with each job.
    let paced = job("--first 100 --ops 3 --rate 100 --report-every 0s").ok();
    let lines: Vec<serde_json::Value> = paced.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect();
    assert!(lines[..3].iter().all(|line| line["period"]["listed_orders"] == 20), "{paced}");
    assert_eq!(lines[3]["ops"], 3, "{paced}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_shop_load_accepts_whole_orders_and_reports_partial_ones() {
    let cluster = cluster_built_by_cargo(1).await;
    let trivet = |line: &str| {
        let mut command = run(Path::new(BUILT_BY_CARGO));
        command.current_dir(cluster.root()).env("TRIVET_ENDPOINTS", cluster.node(1).address());
        finish(command.args(line.split(' ')).arg(format!("--deadline={}s", DEADLINE.as_secs())))
    };
    trivet("table create shop_orders --hash").ok();
    trivet("table create shop_lines --hash").ok();
    for (view, first_line) in [("whole", 1), ("partial", 2)] {
        let definition = format!(
            "name = '{view}'\nkind = 'rekeyed'\nshards = 1\n\
             [[sources]]\ntable = 'shop_orders'\npartition_by = 'user_id'\norder_by = ['-created_ms']\n\
             [sources.join.lines]\ntable = 'shop_lines'\non = {{ order_id = 'id' }}\nmany = true\n\
             where = 'doc.position >= {first_line}'"
        );
        std::fs::write(cluster.root().join("view.toml"), definition).expect("a file");
        trivet("view create view.toml --wait").ok();
    }

    let report = trivet("bench shop whole -o json --users 1 --readers 1 --rate 20 --time 1s --own").json();
    assert_eq!(report["times"]["write"]["samples"], 20, "{report}");
    assert_eq!(report["errors"], serde_json::json!({}));

    let partial = trivet("bench shop partial --users 1 --readers 1");
    assert!(partial.code == 6 && partial.err.contains(" lines: check"), "{partial:?}");
}

/// Starts a cluster whose nodes run the binary that cargo has built.
async fn cluster_built_by_cargo(count: u64) -> Cluster {
    let mut cluster = Cluster::of_nodes(count, |node| node.program = BUILT_BY_CARGO.into());
    for id in cluster.ids() {
        cluster.start(id);
    }
    cluster.healthy().await;
    cluster
}

/// Runs `bench` of `program`, checks that its standard output is JSON, and returns its standard error.
fn bench(program: impl AsRef<Path>, cluster: &Cluster, arguments: &str) -> String {
    let mut command = run(program.as_ref());
    command.current_dir(cluster.root()).env("TRIVET_ENDPOINTS", cluster.node(1).address());
    command.args(["-o", "json", &format!("--deadline={}s", DEADLINE.as_secs()), "bench"]);

    let ended = finish(command.args(arguments.split(' ')));
    let documents: Result<Vec<Value>, _> = serde_json::Deserializer::from_str(&ended.out).into_iter().collect();
    assert!(ended.code == 0 && documents.is_ok_and(|all| !all.is_empty()), "{arguments}: {ended:?}");
    ended.err
}

#[tokio::test(flavor = "multi_thread")]
async fn every_kind_of_benchmark_warns_once_about_an_unoptimised_node_and_about_itself() {
    let cluster = cluster_built_by_cargo(1).await;
    cluster.trivet(&["order", "setup", "--shards", "1"]).ok();

    let expected = usize::from(IS_UNOPTIMISED);
    for kind in [
        SHORT_LOAD,
        &format!("{SHORT_LOAD} --unary"),
        &format!("{SHORT_LOAD} --spread"),
        &format!("{SHORT_LOAD} --table verified --verify journal"),
        "--switches 1",
        "job --ops 1",
        "orders --orders 1",
        "queue jobs --put 1",
        "stampede bench key --callers 1",
        "sale --buyers 2 --items 1 --time 100ms",
    ] {
        let said = bench(BUILT_BY_CARGO, &cluster, kind);
        assert_eq!(said.matches(ABOUT_THE_NODE).count(), expected, "{kind}: {said}");
        assert_eq!(said.matches(ABOUT_ITSELF).count(), expected, "{kind}: {said}");
        assert_eq!(said.matches("`cargo build --release`").count(), 2 * expected, "{kind}: {said}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_warning_also_names_nodes_that_are_not_among_the_endpoints() {
    let cluster = cluster_built_by_cargo(3).await;
    // The benchmark asks the nodes that the topology shows as alive. A node answers from its cache, which may lag.
    for id in cluster.ids() {
        eventually("the topology shows all nodes as alive", || async {
            let nodes = cluster.cluster(id).topology(TopologyRequest {}).await.expect("a topology").into_inner().nodes;
            if nodes.iter().filter(|node| node.alive).count() == 3 { Ok(()) } else { Err(nodes) }
        })
        .await;
    }

    let said = bench(BUILT_BY_CARGO, &cluster, SHORT_LOAD);
    assert_eq!(said.contains("warning: nodes 1, 2, 3 run an unoptimised build"), IS_UNOPTIMISED, "{said}");
}

/// With an optimised `TRIVET_BINARY`, the node and the benchmark differ in both directions.
#[tokio::test(flavor = "multi_thread")]
async fn the_build_of_the_node_decides_whichever_binary_runs_the_benchmark() {
    let said = bench(binary_path(), &cluster_built_by_cargo(1).await, SHORT_LOAD);
    // `TRIVET_BINARY` may be a release whose benchmark does not check the nodes.
    let checks_nodes = finish(binary().args(["bench", "--help"])).ok().contains("unoptimised");
    assert_eq!(said.contains(ABOUT_THE_NODE), IS_UNOPTIMISED && checks_nodes, "{said}");
    let tested_binary_is_unoptimised = said.contains(ABOUT_ITSELF);

    let said = bench(BUILT_BY_CARGO, &Cluster::of(1).await, SHORT_LOAD);
    assert_eq!(said.contains(ABOUT_THE_NODE), tested_binary_is_unoptimised, "{said}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_warning_needs_only_the_right_to_read_the_table() {
    let secured = Secured::prepare(Cluster::of_nodes(1, |node| node.program = BUILT_BY_CARGO.into())).start();
    secured.admin("table create bench --hash");
    secured.admin("role create reader --table bench --allow read");
    secured.token("token", "reader");

    let said = bench(BUILT_BY_CARGO, &secured.0, &format!("{SHORT_LOAD} --mix read --ca ca --token-file token"));
    assert_eq!(said.contains(ABOUT_THE_NODE), IS_UNOPTIMISED, "{said}");
}

#[tokio::test(flavor = "multi_thread")]
async fn benchmarks_add_no_orders_to_a_real_shop() {
    let cluster = Cluster::of(1).await;
    let trivet = |line: &str| cluster.trivet(&line.split(' ').collect::<Vec<_>>());
    trivet("order setup --checkout --shards 1").ok();
    trivet("order create --user ana --key cart-1 --amount 8").ok();

    for kind in ["job --ops 1", "job --only checkout --ops 1", "orders --orders 1", "sale --buyers 1 --items 1"] {
        let refused = trivet(&format!("bench {kind}"));
        assert!(refused.code == 2 && refused.err.contains("no benchmark has made"), "{kind}: {refused:?}");
    }
    assert_eq!(["orders", "product_stock"].map(|it| trivet(&format!("scan {it} --count")).ok()), ["1\n", "0\n"]);
}
