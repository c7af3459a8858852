//! The node's answers contain the warnings about a view, so that every client gets them.

use trivet_base::types::{Error, Reason};
use trivet_wire::admin::{NewTable, NewView, ViewDetails};
use trivet_wire::proto::v1::ViewInfo;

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

    let by_text = "name = 'w'\nkind = 'rekeyed'\nshards = 1\non_bad_document = 'skip'\n\
                   sources = [{ table = 't', partition_by = 'user', order_by = ['total'] }]";
    assert_warns(admin.create_view(NewView::of(by_text)).await.expect("created"), &["numbers as texts"]);
    assert_warns(admin.view("w").await.expect("described"), &["numbers as texts"]);

    let definition = totals("user", "max(total)");
    assert_warns(admin.create_view(NewView::of(&definition)).await.expect("created"), &[]);
    eventually("a lookup is refused with the shortest form", || async {
        let said = cluster.trivet(&["lookup", "v", "17850.0"]);
        if said.code != 0 && said.err.contains("look up 17850 instead of 17850.0") { Ok(()) } else { Err(said) }
    })
    .await;
    assert_eq!(cluster.trivet(&["lookup", "v", "17851.0", "--count"]).ok().trim(), "0");

    let misspelt = totals("usr", "max(total)");
    let planned = admin.create_view(NewView { dry_run: true, replace: true, ..NewView::of(&misspelt) }).await;
    assert_warns(planned.expect("valid"), &["1 bad document", "did you mean user?", "loses rows"]);

    assert_eq!(admin.view_difference("v", &definition.replace("shards = 1", "")).await, Ok(None));
    let reason = |error: Error| error.reason;
    let exists = Err(Reason::TableExists);
    assert_eq!(admin.ensure_view(NewView::of(&definition)).await, Ok(Vec::new()));
    assert_eq!(admin.ensure_view(NewView::of(&misspelt)).await.map(drop).map_err(reason), exists);
    let longer = NewView { history_ms: Some(7_200_000), ..NewView::of(&definition) };
    assert_eq!(admin.ensure_view(longer).await.map(drop).map_err(reason), exists);
    assert_eq!(admin.ensure_table(NewTable::hash("v", 1), None).await.map_err(reason), exists);
    let difference = admin.view_difference("", &misspelt).await.expect("compared").expect("a difference");
    assert!(difference.contains(r#"sources[0].partition_by is "user", not "usr""#), "{difference}");
}
