//! The commands that lose rows, views or rules name the loss, and need `--yes`.

use std::fs;

use crate::harness::Cluster;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_command_with_a_loss_changes_nothing_until_it_is_confirmed() {
    let cluster = Cluster::with_table(1).await;
    // Two blanks in a row give an empty argument.
    let run = |line: &str| cluster.trivet(&line.split(' ').collect::<Vec<_>>());
    let file = |name: &str, text: &str| {
        let path = cluster.root().join(name);
        fs::write(&path, text).expect("written");
        path.display().to_string()
    };
    let state = || (run("scan t").ok(), run("table describe t").ok().lines().next().map(str::to_owned));
    let refuses = |line: &str, loss: &str| {
        let before = state();
        let refused = run(line);
        assert!(refused.code == 2 && refused.err.contains(loss) && refused.err.contains("--yes"), "{refused:?}");
        assert_eq!(state(), before, "{line}");
    };

    run("put t user:1/a 1").ok();
    refuses("del t  --prefix", "deletes 1 key of t");
    run("put t user:2/a 1").ok();
    refuses("del t user: --prefix", "deletes 2 keys of t");
    refuses("rollback t --all --to 0", "deletes 2 keys of t");
    refuses("rollback t --prefix  --to 0", "deletes 2 keys of t");

    let rows: String = (0..101).map(|id| format!("{{\"id\":{id}}}\n")).collect();
    run(&format!("import t {} --key {{{{many}}}}{{id}}", file("rows.jsonl", &rows))).ok();
    refuses("del t {many} --prefix", "deletes 101 keys of t");
    refuses("rollback t --tag many --to 0", "deletes 101 keys of t");
    assert_eq!(run("del t user:1/ --prefix").ok(), "deleted 1 key\n");
    assert_eq!(run("del t {many} --prefix --yes").ok(), "deleted 101 keys\n");

    refuses("table alter t --history 1m", "older versions are deleted");
    refuses("table alter t --ttl 1h", "expire sooner");
    run("table alter t --history 30d").ok();

    run(&format!("rule apply {}", file("rules.toml", "[block]\nmatch = { table = 't', user = 'eve' }\nrefuse = true")))
        .ok();
    refuses("table rename t old", "stop applying to the renamed table: block");
    run("rule drop block").ok();
    run("rollback t --all --to 0 --yes").ok();
    let view = "name = 'v'\nkind = 'rekeyed'\n[[sources]]\ntable = 't'\npartition_by = 'user'";
    run(&format!("view create {} --wait", file("view.toml", view))).ok();
    run(&format!("rule apply {}", file("scans.toml", "[scans]\nmatch = { verb = 'scan' }\nrefuse = true"))).ok();
    let unchecked = run(&format!("view create {} --replace", file("other.toml", &view.replace("'user'", "'usr'"))));
    assert!(unchecked.code == 2 && unchecked.err.contains("cannot check whether the view v"), "{unchecked:?}");
    run("rule drop scans").ok();
    refuses("table rename t old", "ignore any new table t: v");
    run("table rename t old --yes").ok();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_csv_stream_fails_instead_of_dropping_a_time_to_live() {
    let cluster = Cluster::of(1).await;
    let [rows, copy] = ["rows.jsonl", "copy.csv"].map(|name| cluster.root().join(name).display().to_string());
    fs::write(&rows, String::from_iter((0..3_000).map(|id| format!("{{\"id\":{id}}}\n")))).expect("written");
    cluster.trivet(&["table", "create", "t", "--range"]).ok();
    cluster.trivet(&["import", "t", &rows, "--key", "{id}"]).ok();
    cluster.trivet(&["put", "t", "last", "1", "--ttl", "1h"]).ok();

    let streamed = cluster.trivet(&["export", "t", "--format", "csv"]);
    assert!(streamed.code == 1 && streamed.err.contains("has a time to live"), "{}", streamed.err);
    cluster.trivet(&["export", "t", &copy]).ok();
    assert!(fs::read_to_string(&copy).expect("a file").starts_with("key,value,expires\n"));
}
