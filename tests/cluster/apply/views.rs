//! Replacements of views: those that lose rows, and those that do not take over.

use super::{apply, assert_ends, run, serves, view, write};
use crate::harness::{Cluster, eventually};

fn file(table: &str, field: &str) -> String {
    format!("[tables]\nt.shards = 1\nempty.shards = 1\n{}", view("v", table, field))
}

/// A cluster whose view `v` has three documents. Two of them have a city, and one has a note.
async fn shop() -> Cluster {
    let cluster = Cluster::of(1).await;
    apply(&cluster, &file("t", "user"), "").ok();
    for row in [r#"1 {"user":"a","city":"x","note":"n"}"#, r#"2 {"user":"b","city":"x"}"#, r#"3 {"user":"c"}"#] {
        run(&cluster, &format!("put t {row}")).ok();
    }
    serves(&cluster, &file("t", "user")).await;
    cluster
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_replacement_that_loses_the_rows_of_a_view_needs_confirmation() {
    let cluster = shop().await;
    let replace = |table: &str, field: &str, flags: &str| {
        let path = write(&cluster, &view("v", table, field).replace("[views.v]", "name = 'v'"));
        run(&cluster, &format!("view create {path} --replace {flags}"))
    };

    for (table, field, words) in [
        ("t", "usr", "3 of its 3 sampled documents of t would be bad"),
        ("t", "note", "2 of its 3"),
        ("t", "user', where = 'doc.user == \"A\"", "accepts 0 of 3"),
        ("empty", "user", "accepts 0 of 0"),
    ] {
        assert_ends(&apply(&cluster, &file(table, field), ""), 2, words);
        assert_ends(&apply(&cluster, &file(table, field), "--dry-run"), 0, words);
        assert_ends(&replace(table, field, ""), 2, words);
    }
    assert_ends(&replace("nowhere", "user", ""), 3, "UNKNOWN_TABLE");
    apply(&cluster, &file("t", "user"), "--check").ok();

    assert_ends(&replace("t", "city", "--wait"), 0, "1 of its 3");
    let narrower = file("t", "user', where = 'doc.user == \"a\"");
    apply(&cluster, &narrower, "").ok();
    serves(&cluster, &narrower).await;
    replace("t", "usr", "--yes --wait").ok();
    assert_eq!(run(&cluster, "scan v --count").ok().trim(), "0");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_check_fails_until_the_definitions_of_the_file_serve() {
    let cluster = shop().await;
    let stop = "on_bad_document = 'stop'\n";
    let strict = file("t", "city") + stop + &view("w", "t", "city") + stop;
    let applied = apply(&cluster, &strict, "");

    eventually("the check names the stop", || async {
        let checked = apply(&cluster, &strict, "--check");
        assert_ends(&checked, 6, "do not serve as in the file: v, w");
        if checked.err.contains("v.next has stopped") { Ok(()) } else { Err(checked.said()) }
    })
    .await;
    assert_ends(&applied, 0, "the replacement of the view v will stop");
    assert_eq!(apply(&cluster, &strict, "--json").json()["pending"], serde_json::json!(["v", "w"]));

    run(&cluster, "del t 3").ok();
    serves(&cluster, &strict).await;
    assert_eq!(run(&cluster, "scan v --tag x --count").ok().trim(), "2");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_file_leaves_the_views_of_orders_to_the_order_service() {
    let cluster = Cluster::of(1).await;
    run(&cluster, "order setup --shards 1").ok();
    let exported = run(&cluster, "apply --export").ok();
    serves(&cluster, &exported).await;

    // The totals had no credit notes, no refunds and no groups in the files that 0.4.0 exported.
    let (others, totals) = exported.split_once("[views.user_stats]").expect("the totals");
    let line_of = |field| totals.lines().find(|line| line.starts_with(field)).expect("a field");
    let (sources, aggregates) = (line_of("sources"), line_of("aggregates"));
    let credit =
        aggregates.split_once(", trivet_credit = ").expect("a sum of the credit notes").1.trim_end_matches(" }");

    let filter = "doc.status != 'cancelled' && doc.status != 'refunded'";
    let sums = r#"orders = "count", spent = "sum(amount)", first = "min(created_ms)", last = "max(created_ms)""#;
    let totals = totals
        .replace(
            sources,
            &format!(r#"sources = [{{ table = "orders", where = "{filter}", partition_by = "user_id" }}]"#),
        )
        .replace(aggregates, &format!("aggregates = {{ {sums} }}"));
    let earlier = format!("{others}[views.user_stats]{totals}");
    apply(&cluster, &earlier, "--check --prune").ok();

    let extended = earlier.replace(r#"orders = "count""#, r#"orders = "count", largest = "max(amount)""#);
    apply(&cluster, &extended, "").ok();
    serves(&cluster, &extended).await;
    let now = run(&cluster, "apply --export").ok();
    assert!(now.contains("largest") && now.contains(credit), "{now}");

    assert_ends(&apply(&cluster, &view("orders_by_user", "orders", "status"), "--yes"), 1, "orders read the view");
    apply(&cluster, &view("by_status", "orders", "status"), "").ok();
    assert_ends(&apply(&cluster, "", "--prune --yes"), 0, "drop view by_status");
    assert_eq!(run(&cluster, "apply --export").ok(), now);

    let fresh = Cluster::of(1).await;
    apply(&fresh, &earlier, "").ok();
    assert!(run(&fresh, "apply --export").ok().contains(credit));
}
