//! A read of a view fails while its partition lacks a document or a value. Other partitions serve.

use std::fmt::Debug;
use std::time::Duration;

use trivet_base::types::{Lookup, ReadLevel, Reason, Result, ScanBounds};
use trivet_client::Client;
use trivet_wire::admin::NewView;

use crate::harness::{Cluster, eventually};
use crate::load::connect;

const BY_USER: &str = "[[sources]]\ntable = 'sales'\npartition_by = 'user'";
const SUM: &str = "kind = 'aggregate'\naggregates.total = 'sum(amount)'";
const LIST: &str = "kind = 'rekeyed'";
const PAYMENT: &str = "join.payment = { table = 'payments', on = { sale = 'id' } }";
const NO_NUMBER: &str = "the document s-2 of sales: the field amount is not a number";

fn definition(name: &str, top: &str, source: &str) -> String {
    format!("name = '{name}'\nshards = 2\n{top}\n{BY_USER}\n{source}")
}

async fn create(client: &Client, name: &str, view: NewView) {
    client.admin().create_view(view).await.expect("created");
    client.admin().wait_for_view(name, Duration::from_secs(60)).await.expect("ready");
}

#[track_caller]
fn assert_incomplete<T: Debug>(read: Result<T>, name: &str, cause: &str) {
    let error = read.expect_err(name);
    let is_named = error.message.contains(&format!("the partition ana of {name} ")) && error.message.contains(cause);
    assert!(error.reason == Reason::ViewIncomplete && is_named, "{error}");
}

/// Asserts that each kind of read fails for the partition `ana`, and works for `bob`.
async fn assert_only_ana_fails(client: &Client, name: &str, level: ReadLevel, cause: &str) {
    let view = client.table(name).at(level);
    let ana = || ScanBounds::Tag("ana".into());
    assert_incomplete(view.get("{ana}").await, name, cause);
    assert_incomplete(view.lookup(Lookup::of(["ana"])).limit(1).collect().await, name, cause);
    assert_incomplete(view.scan(ana()).reverse().limit(1).collect().await, name, cause);
    assert_incomplete(view.count(ana()).await, name, cause);
    assert_incomplete(view.count(ScanBounds::All).await, name, cause);
    assert_incomplete(view.scan(ScanBounds::Prefix("{an".into())).limit(1).collect().await, name, cause);

    assert_eq!(view.lookup(Lookup::of(["bob"])).collect().await.expect(name).len(), 1, "{name}");
    assert_eq!(view.count(ScanBounds::Prefix("{b".into())).await, Ok(1), "{name}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn reads_of_a_partition_fail_until_its_document_is_corrected() {
    let cluster = Cluster::relaxed(3).await;
    cluster.create_hash_table("sales", 2).await;
    cluster.create_hash_table("payments", 1).await;
    let client = connect(&cluster).await;
    let (sales, payments) = (client.table("sales"), client.table("payments"));
    sales.put("s-1", r#"{"id":1,"user":"ana","amount":10}"#).await.expect("written");
    sales.put("s-3", r#"{"id":3,"user":"bob","amount":5}"#).await.expect("written");
    sales.put("guest", r#"{"id":4,"amount":"n/a"}"#).await.expect("written");
    payments.put("p-1", r#"{"sale":1}"#).await.expect("written");

    let doubled = "fields.twice = 'doc.amount * 2'\ninclude = ['id', 'twice']";
    let fetching = format!("{PAYMENT}\nfetch.same = {{ table = 'payments', key = '{{id}}', include = ['sale'] }}");
    let second_row = "the document s-2 of sales: s-1 belongs to the same merged document";
    let views = [
        ("sum_workers", format!("{SUM}\nwhole_transactions = false"), "", NO_NUMBER),
        ("sum_cuts", format!("{SUM}\nwhole_transactions = true"), "", NO_NUMBER),
        ("list_workers", format!("{LIST}\nwhole_transactions = false"), doubled, "s-2 of sales"),
        ("merged_workers", "kind = 'merged'\nwhole_transactions = false".to_owned(), "as = 'sale'", second_row),
        ("merged_cuts", "kind = 'merged'\nwhole_transactions = true".to_owned(), "as = 'sale'", second_row),
        ("grouped", SUM.to_owned(), "group_by = ['id']", NO_NUMBER),
        ("joined", LIST.to_owned(), &fetching[..], "the document s-1 of sales: join.payment has several matches"),
    ];
    let mut complete_at = Vec::new();
    for (name, top, source, _) in &views {
        create(&client, name, NewView::of(&definition(name, top, source))).await;
        assert_eq!(client.table(*name).count(ScanBounds::All).await, Ok(2), "the guest fails no read of {name}");
        complete_at.push(client.table(*name).get("{ana}").await.expect(name).header.as_of);
    }

    sales.put("s-2", r#"{"id":2,"user":"ana","amount":"n/a"}"#).await.expect("written");
    payments.put("p-2", r#"{"sale":1}"#).await.expect("written");
    for ((name, .., cause), at) in views.iter().zip(complete_at) {
        assert_only_ana_fails(&client, name, ReadLevel::Linearizable, cause).await;
        cluster.checksums_equal(name).await;
        assert_only_ana_fails(&client, name, ReadLevel::Any, cause).await;

        assert_eq!(client.table(*name).at(ReadLevel::AsOf(at)).count(ScanBounds::Tag("ana".into())).await, Ok(1));
        assert_eq!(cluster.trivet(&["view", "verify", name, "-o", "json"]).json()["equal"], true, "{name}");
        cluster.trivet(&["view", "describe", name]).ok();
    }

    let exported = cluster.trivet(&["export", "sum_cuts"]);
    assert!(exported.code == 1 && exported.said().contains("VIEW_INCOMPLETE"), "{exported:?}");
    cluster.trivet(&["backup", &cluster.root().join("backups").to_string_lossy()]).ok();

    // Both halves of a split know of the gap, and a rebuilt view finds it again.
    for shard in cluster.shards("sum_workers").await {
        cluster.trivet(&["shard", "split", &shard.id.to_string()]).ok();
    }
    cluster.trivet(&["view", "rebuild", "grouped", "--wait=60s"]).ok();
    for name in ["sum_workers", "grouped"] {
        assert_only_ana_fails(&client, name, ReadLevel::Linearizable, NO_NUMBER).await;
    }

    sales.delete("s-2").await.expect("deleted");
    payments.put("p-2", r#"{"sale":7}"#).await.expect("corrected");
    for (name, ..) in &views {
        assert_eq!(client.table(*name).count(ScanBounds::All).await, Ok(2), "{name}");
        client.table(*name).get("{ana}").await.expect(name);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_view_that_skips_serves_until_a_definition_without_the_setting_replaces_it() {
    let cluster = Cluster::of(1).await;
    cluster.create_hash_table("sales", 1).await;
    let client = connect(&cluster).await;
    client.table("sales").put("s-2", r#"{"user":"ana","amount":"n/a"}"#).await.expect("written");
    create(&client, "sums", NewView::of(&definition("sums", &format!("{SUM}\non_bad_document = 'skip'"), ""))).await;

    // A program that names no setting keeps starting.
    client.admin().ensure_view(NewView::of(&definition("sums", SUM, ""))).await.expect("accepted");
    assert_eq!(client.table("sums").count(ScanBounds::All).await, Ok(1));

    let file = cluster.root().join("views.toml");
    let sources = "sources = [{ table = 'sales', partition_by = 'user' }]";
    std::fs::write(&file, format!("[views.sums]\n{SUM}\n{sources}\n")).expect("written");
    cluster.trivet(&["apply", &file.to_string_lossy(), "--yes"]).ok();
    let refused = eventually("the replacement serves", || async {
        client.table("sums").get("{ana}").await.err().ok_or("the old view serves")
    });
    assert_incomplete::<()>(Err(refused.await), "sums", NO_NUMBER);
}
