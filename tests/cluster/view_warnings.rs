//! The node's answers contain the warnings about a view, so that every client gets them.

use trivet::types::Edition;
use trivet::wire::admin::{NewView, ViewDetails};
use trivet::wire::proto::v1::ViewInfo;

use crate::harness::{Cluster, eventually};
use crate::load::connect;

fn totals(partition: &str, aggregate: &str) -> String {
    format!(
        "name = 'v'\nkind = 'aggregate'\nshards = 1\n[[sources]]\ntable = 't'\npartition_by = '{partition}'\n\
         [aggregates]\nresult = '{aggregate}'\n"
    )
}

#[track_caller]
fn assert_warns(view: ViewDetails, expected: &[&str]) {
    let warnings = ViewInfo::from(view).warnings;
    assert_eq!(warnings.len(), expected.len(), "{warnings:?}");
    assert!(warnings.iter().zip(expected).all(|(warning, words)| warning.contains(words)), "{warnings:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn the_node_warns_of_a_view_and_compares_its_definition() {
    let cluster = Cluster::of(1).await;
    cluster.create_hash_table("t", 2).await;
    let client = connect(&cluster).await;
    let admin = client.admin();
    client.table("t").put("a", r#"{"user":17850.0,"total":"9.90"}"#).await.expect("written");

    let definition = totals("user", "max(total)");
    let forms = ["numbers as texts", "whole numbers with a point"];
    assert_warns(admin.create_view(NewView::of(&definition)).await.expect("created"), &forms);
    assert_warns(admin.view("v").await.expect("described"), &forms);
    eventually("a lookup suggests the other spelling", || async {
        let said = cluster.trivet(&["lookup", "v", "17850"]);
        if said.err.contains("did you mean 17850.0?") { Ok(()) } else { Err(said) }
    })
    .await;

    let misspelt = totals("usr", "max(total)");
    let planned = admin.create_view(NewView { dry_run: true, replace: true, ..NewView::of(&misspelt) }).await;
    assert_warns(planned.expect("valid"), &["1 bad document", "did you mean user?", "loses rows"]);

    assert_eq!(admin.view_difference("v", &definition.replace("shards = 1", "")).await, Ok(None));
    let difference = admin.view_difference("", &misspelt).await.expect("compared").expect("a difference");
    assert!(difference.contains(r#"sources[0].partition_by is "user", not "usr""#), "{difference}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn an_older_view_warns_of_its_calculation_until_it_is_rebuilt() {
    let cluster = Cluster::of(1).await;
    cluster.create_hash_table("t", 1).await;
    let client = connect(&cluster).await;
    let admin = client.admin();
    client.table("t").put("a", r#"{"user":"ana","price":2.55,"n":6}"#).await.expect("written");

    admin.restore_view("v", NewView::of(&totals("user", "sum(price * n)")), Edition::Fourth).await.expect("created");
    eventually("the view has the rows of its release", || async {
        let said = cluster.trivet(&["get", "v", "{ana}"]);
        if said.out.contains(r#""result":0}"#) { Ok(()) } else { Err(said) }
    })
    .await;
    assert_warns(admin.view("v").await.expect("described"), &["older rules", "no document", "computes nothing"]);

    cluster.trivet(&["view", "rebuild", "v", "--wait"]).ok();
    assert!(cluster.trivet(&["get", "v", "{ana}"]).ok().contains(r#""result":15.3}"#));
    assert_warns(admin.view("v").await.expect("described"), &[]);
}
