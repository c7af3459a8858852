//! Claims and feeds, with the test in the place of a runner.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures::{StreamExt, TryStreamExt};
use serde_json::json;
use trivet_base::runtime::Clock;
use trivet_base::types::{
    Action, Claim, FEED_POSITION_BYTES_MAX, FEED_ROWS_MAX, FedRange, Feed, LinkAction, LinkId, Lookup, ReadLevel,
    Reason, Request, Response, Result, ScanBounds, Timestamp, Token, Transaction,
};
use trivet_client::{Client, Connection};
use trivet_wire::admin::{NewView, SplitPoint};

use super::commands::create_source;
use super::first_copies::end_first_copy;
use crate::harness::{Cluster, HEALTHY_WITHIN, eventually};
use crate::load::connect;
use crate::shoppers::await_local_views;
use crate::spread::{create_table_with_view, listed, name_in, row_of};

const TOTALS: &str = "name = 'totals'\nkind = 'aggregate'\nshards = 1\n[[sources]]\ntable = 't'\n\
                      partition_by = 'user'\n[aggregates]\nrows = 'count'\n";
const WHOLE_OF_FED: &str =
    "name = 'v'\nkind = 'rekeyed'\nwhole_transactions = true\n[[sources]]\ntable = 'fed'\npartition_by = 'user'";
const HOUR: Duration = Duration::from_secs(3_600);
const ROW: Option<Bytes> = Some(Bytes::from_static(br#"{"user":"ana"}"#));

#[track_caller]
fn fails(result: Result<impl Debug>, reason: Reason, words: &str) {
    let error = result.expect_err(words);
    assert!(error.reason == reason && error.message.contains(words), "{error}");
}

/// Creates the link `in`, which feeds `t`.
async fn create_link(client: &Client) -> LinkId {
    let offer = json!({"connections": {"bus": {"kind": "kafka", "tables": ["t"]}}});
    client.table("trivet.links").put("{runners}/test", offer.to_string()).await.expect("offered");
    let link = json!({"from": {"connections": ["bus"], "topic": "t"}, "to": {"table": "t"}});
    client.admin().create_link("in", &serde_json::from_value(link).expect("a link")).await.expect("created");
    eventually("the link is listed", || async { client.admin().links().await }).await[0].row.id
}

/// The same, and ends the first copy.
async fn create_copied_link(client: &Client) -> LinkId {
    let link = create_link(client).await;
    end_first_copy(client, "t", link).await;
    link
}

/// A feed without rows that leads to the position `to`.
fn feed_of(link: LinkId, token: u64, range: &FedRange, to: &'static str) -> Feed {
    let FedRange { start, end, position } = range.clone();
    Feed { link, token, start, end, from: position, to: to.into(), ..Feed::default() }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_feed_applies_once_and_its_mark_gives_reads_a_source_age() {
    // A shard may refuse feeds while it joins a carrier.
    let mut cluster = Cluster::of_nodes(1, |node| node.settings.push("carriers.gather_after_ms=0".into()));
    cluster.start(1);
    cluster.healthy().await;
    for name in ["trivet.links", "t"] {
        cluster.create_hash_table(name, 1).await;
    }
    let client = connect(&cluster).await;
    let link = create_copied_link(&client).await;
    let table = client.table("t").within(HEALTHY_WITHIN);
    let whole = table.claim(link, 1).await.expect("claimed").ranges.remove(0);
    fails(table.put("a", "{}").await, Reason::ReadOnlyTable, "the link in feeds t");

    let first = Feed { rows: vec![("a".into(), ROW)], ..feed_of(link, 1, &whole, "1") };
    assert!(table.feed(first.clone()).await.expect("answered").applied);
    let acknowledged = Instant::now();
    assert!(!table.feed(first).await.expect("answered").applied);
    let version = table.get("a").await.expect("read").body.expect("fed").timestamp;
    let bounded = table.max_source_age(HOUR);
    assert_eq!(bounded.get("a").await.expect_err("no mark").reason, Reason::SourceBehind);

    let marked = Feed { from: "1".into(), mark: Some(version), ..feed_of(link, 1, &whole, "2") };
    assert!(table.feed(marked).await.expect("answered").applied);
    let age_min = acknowledged.elapsed();
    let answer = eventually("the table has a source age", || bounded.get("a")).await;
    assert!(answer.header.source_age >= Some(age_min), "the mark is older than {age_min:?}: {answer:?}");
    assert_eq!(answer.body.map(|row| row.value), ROW);
    let strict = table.max_source_age(Duration::ZERO);
    assert_eq!(strict.get("a").await.expect_err("too old").reason, Reason::SourceBehind);

    // Both halves have a new epoch, as a shard has when it joins a carrier.
    let admin = client.admin().within(HEALTHY_WITHIN);
    let shard = admin.table("t").await.expect("described").shards[0].id;
    admin.split_shard(shard, SplitPoint::Key("a".into()), false).await.expect("split");
    let age_min = acknowledged.elapsed();
    assert!(bounded.get("a").await.expect("the age is still known").header.source_age >= Some(age_min));
    assert_eq!(bounded.scan(ScanBounds::All).collect().await.expect("both halves know it").len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn only_the_newest_runner_writes_to_a_table_until_its_link_is_dropped() {
    let mut cluster = Cluster::of(3).await;
    for name in ["trivet.links", "other", "t"] {
        cluster.create_hash_table(name, 1).await;
    }
    let file = cluster.root().join("view.toml");
    std::fs::write(&file, TOTALS).expect("written");
    cluster.trivet(&["view", "create", &file.to_string_lossy(), "--wait"]).ok();
    let client = connect(&cluster).await;
    let (table, admin) = (client.table("t").within(HEALTHY_WITHIN), client.admin().within(HEALTHY_WITHIN));
    let link = create_copied_link(&client).await;

    let transaction = || Transaction::default().then("other", "k", Action::Delete).then("t", "k", Action::Delete);
    fails(table.put("k", "{}").await, Reason::ReadOnlyTable, "trivet link drop in");
    let whole = table.claim(link, 5).await.expect("claimed").ranges.remove(0);
    fails(client.commit(transaction()).await, Reason::ReadOnlyTable, "the link in feeds t");
    fails(table.claim(link, 4).await, Reason::PreconditionFailed, "a later runner");
    fails(client.table("other").claim(link, 5).await, Reason::PreconditionFailed, "does not feed other");

    // Two of the nodes forward the calls.
    let empty = feed_of(link, 5, &whole, "");
    for address in cluster.endpoints() {
        let (node, deadline) = (Connection::new(address, Clock::system()), Clock::system().now() + HEALTHY_WITHIN);
        let claim = |start| Request::Claim(Claim { link, token: 5, start });
        let claimed = node.call_unary("t", &claim(Bytes::new()), deadline).await;
        assert!(matches!(&claimed, Ok(Response::Claimed(answer)) if answer.body.ranges[0] == whole), "{claimed:?}");
        let fed = node.call_unary("t", &Request::Feed(Box::new(empty.clone())), deadline).await;
        assert!(matches!(&fed, Ok(Response::Fed(answer)) if answer.body.applied), "{fed:?}");
        fails(node.call_unary("t", &claim(whole.end.clone()), deadline).await, Reason::InvalidRequest, "outside");
    }
    let with = |rows| Feed { rows, ..empty.clone() };
    for (feed, reason, words) in [
        (with(vec![("a".into(), ROW); 2]), Reason::InvalidRequest, "a key twice"),
        (with(vec![("".into(), ROW)]), Reason::EmptyKey, "one byte"),
        (with(vec![("a".into(), None); FEED_ROWS_MAX + 1]), Reason::BatchTooLarge, "rows"),
        (Feed { to: vec![0; FEED_POSITION_BYTES_MAX + 1].into(), ..empty.clone() }, Reason::BatchTooLarge, "position"),
        (Feed { start: Bytes::new(), ..empty.clone() }, Reason::InvalidRequest, "outside"),
    ] {
        fails(table.feed(feed).await, reason, words);
    }

    let rows = vec![("a".into(), ROW), ("b".into(), ROW), ("absent".into(), None)];
    let first = Feed { to: "1".into(), ..with(rows) };
    table.feed(first.clone()).await.expect("answered");
    assert!(!table.feed(first.clone()).await.expect("answered").applied);
    let row = table.get("a").await.expect("read").body.expect("fed");
    assert_eq!(row.expires_ms, None);
    assert_eq!(table.history("absent", None, 9).await.expect("read").body.rows.len(), 1);
    let totals = client.table("totals").lookup(Lookup::of(["ana"])).collect_view_rows().await.expect("read");
    assert_eq!(serde_json::from_slice(&totals[0].value).ok(), Some(json!({"user": "ana", "rows": 2})));
    let changes = table.changes(ScanBounds::All).after(row.timestamp.previous()).follow().each();
    let changes: Vec<_> = changes.take(3).try_collect().await.expect("followed");
    let changes: BTreeMap<_, _> = changes.into_iter().map(|change| (change.key, change.value)).collect();
    assert_eq!(changes, first.rows.iter().cloned().collect());

    let shard = admin.table("t").await.expect("described").shards[0].id;
    admin.split_shard(shard, SplitPoint::Key("a".into()), false).await.expect("split");
    fails(table.feed(first).await, Reason::WrongEpoch, "");
    let halves = table.claim(link, 6).await.expect("claimed").ranges;
    assert_eq!(halves.iter().map(|half| &half.position).collect::<Vec<_>>(), ["1", "1"]);
    for (token, applies) in [(5, false), (6, true)] {
        assert_eq!(table.feed(feed_of(link, token, &halves[1], "1")).await.expect("answered").applied, applies);
    }

    // One node misses the drop, and then leads a shard.
    cluster.stop(3);
    admin.change_link("in", LinkAction::Drop).await.expect("dropped");
    cluster.start(3);
    cluster.healthy().await;
    cluster.transfer("t", "a", 3).await;
    fails(table.feed(feed_of(link, 6, &halves[1], "2")).await, Reason::PreconditionFailed, "dropped");
    fails(table.claim(link, 7).await, Reason::PreconditionFailed, "dropped");
    assert!(client.commit(transaction()).await.expect("writable").body.applied);
    table.delete("a").await.expect("writable");

    let next = table.claim(create_link(&client).await, 1).await.expect("claimed");
    assert!(next.ranges.iter().all(|range| range.position.is_empty()), "{next:?}");
    cluster.checksums_equal("t").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_view_with_cuts_stays_at_the_cut_of_its_link() {
    let cluster = Cluster::of(1).await;
    for name in ["trivet.links", "t"] {
        cluster.create_hash_table(name, 1).await;
    }
    let client = connect(&cluster).await;
    let link = create_copied_link(&client).await;
    let table = client.table("t").within(HEALTHY_WITHIN);
    let range = table.claim(link, 1).await.expect("claimed").ranges.remove(0);
    let feed = async |key: Option<&'static str>, cut| {
        let feed = Feed { rows: Vec::from_iter(key.map(|key| (key.into(), ROW))), cut, ..feed_of(link, 1, &range, "") };
        eventually("the shard accepts the feed", || table.feed(feed.clone())).await
    };
    let snapshot = async || Some(client.snapshot(&["t"]).await.expect("a snapshot"));

    client.admin().create_view(NewView::of(&format!("whole_transactions = false\n{TOTALS}"))).await.expect("created");
    assert!(!feed(None, None).await.needs_cuts);
    let whole =
        "name = 'v'\nkind = 'rekeyed'\nwhole_transactions = true\n[[sources]]\ntable = 't'\npartition_by = 'user'";
    client.admin().create_view(NewView::of(whole)).await.expect("created");
    assert!(feed(None, None).await.needs_cuts);
    let count = |level| {
        let view = client.table("v").at(level).within(Duration::from_secs(2));
        async move { view.count(ScanBounds::Tag("ana".into())).await }
    };
    let rows = |level| eventually("the view answers", move || count(level));

    // The link of a topic takes no cuts.
    feed(Some("a"), None).await;
    assert_eq!(rows(ReadLevel::Linearizable).await, 1);

    feed(None, snapshot().await).await;
    let token = ReadLevel::AtLeast(Token { timestamp: feed(Some("b"), Some(Timestamp::ZERO)).await.version });
    assert_eq!(rows(ReadLevel::Linearizable).await, 1);
    eventually("the refusal arrives before the client's deadline", || async {
        let error = count(token).await.expect_err("the cut lacks the row of the token");
        if error.message.contains("the next cut of a link") { Ok(()) } else { Err(error) }
    })
    .await;

    feed(Some("c"), snapshot().await).await;
    assert_eq!(rows(token).await, 2);
    client.admin().change_link("in", LinkAction::Drop).await.expect("dropped");
    assert_eq!(rows(ReadLevel::Linearizable).await, 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_view_reads_a_table_without_a_cut_only_between_transactions() {
    let cluster = Cluster::of(1).await;
    cluster.create_hash_table("trivet.links", 1).await;
    let link = create_source(&cluster, |line| cluster.trivet(&Vec::from_iter(line.split(' ')))).await;
    cluster.gathered("fed").await;

    let client = connect(&cluster).await;
    let table = client.table("fed").within(HEALTHY_WITHIN);
    let range = table.claim(link, 1).await.expect("claimed").ranges.remove(0);
    let mut last = table.feed(feed_of(link, 1, &range, "fed")).await.expect("answered");
    let empty = Feed { from: "fed".into(), ..feed_of(link, 1, &range, "fed") };
    let mut feed = async |change: Feed| {
        let mark = change.rows.is_empty().then_some(last.version);
        last = table.feed(Feed { mark, ..change }).await.expect("answered");
        assert!(last.applied);
    };
    let row = |key: &'static str| Feed { rows: vec![(key.into(), ROW)], ..empty.clone() };
    let count = |within| {
        let view = client.table("v").within(within);
        async move { view.count(ScanBounds::Tag("ana".into())).await }
    };

    // The link writes a row after its last mark, and is then paused.
    feed(empty.clone()).await;
    feed(row("a")).await;
    client.admin().change_link("in", LinkAction::Pause).await.expect("paused");
    client.admin().create_view(NewView::of(WHOLE_OF_FED)).await.expect("created");
    let waits = async || {
        let view = cluster.trivet(&["view", "describe", "v"]).err;
        if view.contains("must run until it has taken its first cut") { Ok(()) } else { Err(view) }
    };
    eventually("the view waits for a cut", waits).await;

    feed(empty.clone()).await;
    assert_eq!(eventually("the view serves", || count(HEALTHY_WITHIN)).await, 1);

    // The view is ready now, and its link writes a row before its first cut.
    feed(row("b")).await;
    count(Duration::from_secs(1)).await.expect_err("the row may be a part of a transaction");

    feed(Feed { cut: Some(client.snapshot(&["fed"]).await.expect("a snapshot")), ..empty.clone() }).await;
    assert_eq!(eventually("the view advances", || count(HEALTHY_WITHIN)).await, 2);

    // A runner of version 0.4 takes no cuts, and the view follows it.
    let mut keys = (0..).map(|number| format!("c{number}"));
    let deadline = Instant::now() + HEALTHY_WITHIN;
    loop {
        feed(empty.clone()).await;
        feed(Feed { rows: Vec::from_iter(keys.next().map(|key| (key.into(), ROW))), ..empty.clone() }).await;
        match count(Duration::from_secs(1)).await {
            Ok(rows) => break assert!(rows > 2),
            Err(error) => assert!(Instant::now() < deadline, "{error}"),
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_ready_view_answers_with_its_last_rows_while_a_table_without_a_cut_is_copied() {
    let cluster = Cluster::of(1).await;
    cluster.create_hash_table("trivet.links", 1).await;
    let link = create_source(&cluster, |line| cluster.trivet(&Vec::from_iter(line.split(' ')))).await;
    cluster.gathered("fed").await;

    let client = connect(&cluster).await;
    let table = client.table("fed").within(HEALTHY_WITHIN);
    let range = table.claim(link, 1).await.expect("claimed").ranges.remove(0);
    let empty = Feed { from: "fed".into(), ..feed_of(link, 1, &range, "fed") };
    let feed = async |feed: Feed| assert!(table.feed(feed).await.expect("answered").applied);
    feed(feed_of(link, 1, &range, "fed")).await;

    // A view does not wait for a paused link that has written no row.
    client.admin().change_link("in", LinkAction::Pause).await.expect("paused");
    client.admin().create_view(NewView::of(WHOLE_OF_FED)).await.expect("created");
    let view = client.table("v").within(HEALTHY_WITHIN);
    let count = || view.count(ScanBounds::Tag("ana".into()));
    assert_eq!(eventually("the view serves", count).await, 0);

    feed(Feed { rows: vec![("a".into(), ROW)], ..empty.clone() }).await;
    assert_eq!(count().await, Ok(0));

    feed(Feed { cut: Some(client.snapshot(&["fed"]).await.expect("a snapshot")), ..empty }).await;
    assert_eq!(count().await, Ok(1));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice owners"]
async fn an_owner_rests_while_a_link_feeds_its_table() {
    const FED_ROWS: usize = 20;
    let cluster = Cluster::relaxed(1).await;
    cluster.create_hash_table("trivet.links", 1).await;
    create_table_with_view(&cluster, 2).await;
    cluster.trivet(&["table", "alter", "t", "--owner", "user"]).ok();
    await_local_views(&cluster, "t", &["by_user"]).await;
    cluster.gathered("t").await;

    // The first feed does not wait until the shards have noticed the link. All rows are foreign.
    let client = connect(&cluster).await;
    let table = client.table("t");
    let user = name_in("user", 0, 2);
    let link = create_link(&client).await;
    let range = table.claim(link, 1).await.expect("claimed").ranges.remove(1);
    for count in 1..=FED_ROWS {
        let row = (name_in(&format!("fed-{count}"), 1, 2).into(), Some(row_of(&user).into()));
        let feed = Feed { rows: vec![row], ..feed_of(link, 1, &range, "") };
        assert!(table.feed(feed).await.expect("answered").applied);
        assert_eq!(listed(&client.beyond_cut(), &user).await, Ok(count));
    }
    await_local_views(&cluster, "t", &[]).await;

    client.admin().change_link("in", LinkAction::Drop).await.expect("dropped");
    await_local_views(&cluster, "t", &["by_user"]).await;
    table.delete(name_in("fed-1", 1, 2)).await.expect("writable");
    assert_eq!(listed(&client, &user).await, Ok(FED_ROWS - 1));
    assert!(cluster.metric(1, "trivet_owner_notices_total").await > 0.0, "the deleted row was foreign");
}
