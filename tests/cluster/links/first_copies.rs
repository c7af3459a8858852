//! A table and its views answer only after the first copy of their link. The test plays the runner.

use std::fmt::Debug;

use bytes::Bytes;
use serde_json::json;
use trivet_base::types::{
    FedRange, Feed, LinkAction, LinkId, Lookup, ReadLevel, Reason, Result, ScanBounds, Timestamp,
};
use trivet_client::{Client, Table};
use trivet_wire::admin::{NewView, SplitPoint};

use crate::harness::{Cluster, HEALTHY_WITHIN, eventually};
use crate::load::connect;

const TOTALS: &str = "name = 'totals'\nkind = 'aggregate'\nshards = 1\n[[sources]]\ntable = 't'\n\
                      partition_by = 'user'\n[aggregates]\nrows = 'count'\n";
const ROW: Option<Bytes> = Some(Bytes::from_static(br#"{"user":"ana"}"#));

/// Gives each range of a table this feed, under the token 0. Returns the version of the last one.
async fn feed_all(table: &Table, link: LinkId, feed: impl Fn(Timestamp) -> Feed) -> Timestamp {
    let attempt = || async {
        let mut version = Timestamp::ZERO;
        for FedRange { start, end, position } in table.claim(link, 0).await.map_err(|it| it.message)?.ranges {
            let empty = Feed { link, start, end, from: position.clone(), to: position, ..Feed::default() };
            let earlier = table.feed(empty.clone()).await.map_err(|it| it.message)?.version;

            let Feed { rows, to, mark, .. } = feed(earlier);
            let fed = table.feed(Feed { rows, to, mark, ..empty }).await.map_err(|it| it.message)?;
            version = fed.applied.then_some(fed.version).ok_or("refused")?;
        }
        Ok::<_, String>(version)
    };
    eventually("the shards accept the feeds", attempt).await
}

/// Ends the first copy of a table, and leaves it without a position and a mark, as at the start of a later copy.
pub async fn end_first_copy(client: &Client, table: &str, link: LinkId) {
    let table = client.table(table).within(HEALTHY_WITHIN);
    feed_all(&table, link, |version| Feed { to: "copied".into(), mark: Some(version), ..Feed::default() }).await;
    eventually("the table answers", || table.get("any")).await;
    feed_all(&table, link, |_| Feed { mark: Some(Timestamp::ZERO), ..Feed::default() }).await;
}

#[track_caller]
fn refused(result: Result<impl Debug>, words: &str) {
    let error = result.expect_err(words);
    assert!(error.reason == Reason::SourceBehind && error.message.contains(words), "{error}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_table_and_its_views_answer_only_after_the_first_copy() {
    let mut cluster = Cluster::of(1).await;
    for name in ["trivet.links", "t", "added"] {
        cluster.create_hash_table(name, 1).await;
    }
    let client = connect(&cluster).await;
    let admin = client.admin().within(HEALTHY_WITHIN);
    let [table, view, added] = ["t", "totals", "added"].map(|name| client.table(name).within(HEALTHY_WITHIN));
    let totals = || view.lookup(Lookup::of(["ana"])).collect_view_rows();
    admin.create_view(NewView::of(TOTALS)).await.expect("created");
    eventually("the view serves", totals).await;

    let offer = json!({"connections": {"db": {"kind": "mysql", "tables": ["t", "added"]}}});
    client.table("trivet.links").put("{runners}/test", offer.to_string()).await.expect("offered");
    let mut definition = json!({"from": {"connections": ["db"]}, "tables": {"t": {"from": "s.t", "key": "{id}"}}});
    admin.create_link("in", &serde_json::from_value(definition.clone()).expect("a link")).await.expect("created");
    let link = admin.links().await.expect("listed")[0].row.id;
    refused(table.get("a").await, "`trivet link wait in`");

    // The link has copied one of two rows.
    let row = |key: &'static str| move |_| Feed { rows: vec![(key.into(), ROW)], to: key.into(), ..Feed::default() };
    let halfway = feed_all(&table, link, row("a")).await;
    feed_all(&table, link, row("a")).await;
    for level in [ReadLevel::Linearizable, ReadLevel::Any, ReadLevel::AsOf(halfway)] {
        refused(table.get_with("b", level).await, "the link in has not finished its first copy of t");
    }
    refused(table.count(ScanBounds::All).await, "t may lack rows");
    refused(table.history("b", None, 1).await, "t may lack rows");
    refused(totals().await, "totals may lack rows");
    assert!(client.beyond_cut().table("t").get("a").await.expect("a runner reads").body.is_some());
    client.snapshot(&[]).await.expect("the other tables have snapshots");

    let status = json!({"state": "following"}).to_string();
    client.table("trivet.links").put(link.status_key(), status).await.expect("written");
    assert_eq!(cluster.trivet(&["link", "describe", "in", "-o", "json"]).json()["state"], "sweeping");
    admin.change_link("in", LinkAction::Pause).await.expect("paused");
    refused(table.get("a").await, "`trivet link resume in`");

    feed_all(&table, link, row("b")).await;
    end_first_copy(&client, "t", link).await;
    assert_eq!(
        serde_json::from_slice(&totals().await.expect("read")[0].value).ok(),
        Some(json!({"user": "ana", "rows": 2}))
    );
    refused(table.get_with("b", ReadLevel::AsOf(halfway)).await, "had not finished its first copy");

    // Only the table that joins the link waits. The other one serves without a mark, in new shards and after a restart.
    definition["tables"]["added"] = json!({"from": "s.added", "key": "{id}"});
    admin.alter_link("in", &serde_json::from_value(definition).expect("a link")).await.expect("altered");
    let shard = admin.table("t").await.expect("described").shards[0].id;
    admin.split_shard(shard, SplitPoint::Key("a".into()), false).await.expect("split");
    cluster.stop(1);
    cluster.start(1);
    cluster.healthy().await;
    assert_eq!(table.count(ScanBounds::All).await, Ok(2));
    refused(added.get("a").await, "first copy of added");

    admin.change_link("in", LinkAction::Drop).await.expect("dropped");
    added.get("a").await.expect("no link feeds the table");
}
