//! The tests of `trivet apply` that take long: further seeds on three nodes, and a large plan.

use std::time::Instant;

use super::model::run_seed;
use super::view;
use crate::harness::rounds;
use crate::security::Secured;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice scale"]
async fn three_nodes_follow_random_files_with_more_seeds() {
    for seed in 1..=rounds(2) {
        run_seed(seed.into(), 3, 12).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice scale"]
async fn a_plan_has_a_thousand_objects() {
    let cluster = Secured::of(1);
    let section = |number: usize| match number {
        0..200 => format!("[tables.t{number}]\nshards = 1\n"),
        200..250 => view(&format!("v{number}"), &format!("t{}", number - 200), "user"),
        250..500 => format!("[rules.r{number}]\nmatch.table = 't0'\nlimit = '{number}/s'\n"),
        500..900 => format!("[roles.r{number}]\ngrants = [{{ tables = 't0', allow = ['read'] }}]\n"),
        _ => format!("[[rows]]\ntable = 't{}'\nkey = 'k'\nvalue.user = 'ana'\n", number - 900),
    };
    let sections: Vec<String> = (0..1_000).map(section).collect();
    cluster.write("all.toml", &sections.concat());
    let plan = |what: &str| {
        let started = Instant::now();
        let printed = cluster.admin("apply all.toml --dry-run --prune");
        println!("a plan of 1,000 {what} objects took {:.2?}", started.elapsed());
        printed
    };
    assert_eq!(plan("new").lines().filter(|line| line.starts_with("create ")).count(), 1_000);
    // The harness limits the time of one command.
    for part in sections.chunks(50) {
        cluster.write("part.toml", &part.concat());
        cluster.admin("apply part.toml --deadline 30s");
    }
    assert_eq!(plan("existing").trim(), "the cluster matches the file");
}
