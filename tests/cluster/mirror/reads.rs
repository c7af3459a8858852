//! What the nodes answer in each role. The tests feed the shards themselves, so they decide what lies beyond the cut.

pub(super) mod by_hand;
mod whole_views;

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::types::{
    Action, LINKS_TABLE, Lookup, MirrorChange, MirrorCut, ReadLevel, Reason, RequestId, ScanBounds, ScanRequest,
    Timestamp, Token, Transaction,
};
use trivet_client::{Followed, Table};
use trivet_wire::admin::{NewTable, NewView};
use trivet_wire::proto::v1;

use self::by_hand::{ByHand, KEYS, document, fails};
use crate::harness::{Cluster, eventually, fresh_id, get, increment, now_ms, put, refused};
use crate::http::client::ask;

const HOUR: Duration = Duration::from_secs(3_600);
const HOUR_MS: u64 = 3_600_000;
const VIEW: &str = "name = 'totals'\nkind = 'aggregate'\nshards = 1\n[[sources]]\ntable = 't'\npartition_by = 'user'\n\
                    [aggregates]\nrows = 'count'\n";

async fn value(table: &Table, key: &'static str) -> Option<Bytes> {
    table.get(key).await.expect("read").body.map(|found| found.value)
}

/// The values of the changes up to the first page that reaches a cut.
async fn changes_to(followed: &mut Followed, cut: Timestamp) -> Vec<Bytes> {
    let mut values = Vec::new();
    for _ in 0..3_000 {
        let page = followed.next_page().await.expect("a page");
        let reached = page.body.complete_until();
        values.extend(page.body.changes.into_iter().filter_map(|change| change.value));
        if reached >= Some(cut) {
            assert_eq!(reached, Some(cut));
            return values;
        }
    }
    panic!("the follower does not reach the cut");
}

#[tokio::test(flavor = "multi_thread")]
async fn every_kind_of_read_shows_the_cut_and_its_lag() {
    let mut mirror = ByHand::mirror(Cluster::of(1).await).await;
    let client = mirror.client.clone();
    let (table, stored) = (client.table("t"), client.beyond_cut().table("t"));
    client.admin().mirrored(mirror.row.link).copy_view(NewView::of(VIEW), None).await.expect("a view");
    fails(table.get_with("a", ReadLevel::Any).await, Reason::SourceBehind, "first copy");
    fails(client.snapshot(&[]).await, Reason::SourceBehind, "first copy");
    fails(table.put("a", "{}").await, Reason::ReadOnlyTable, "is a mirror");
    let transaction = Transaction::default().then(LINKS_TABLE, "k", Action::Delete).then("t", "a", Action::Delete);
    fails(client.commit(transaction).await, Reason::ReadOnlyTable, "trivet mirror switch");

    let first = mirror.advance(1, HOUR_MS).await;
    mirror.feed("a", 2, None).await;
    mirror.feed("b", 2, None).await;
    mirror.create("late").await;
    assert_eq!(value(&stored, "a").await, Some(document(2)));
    assert_eq!(client.snapshot(&["t"]).await, Ok(first));
    let second = ScanBounds::All.filter(["number = 2".parse().expect("a test")]);
    assert_eq!((table.count(second.clone()).await, stored.count(second).await), (Ok(0), Ok(2)));
    fails(client.table("late").get("a").await, Reason::SourceBehind, "copying late");
    fails(client.snapshot(&["t", "late"]).await, Reason::SourceBehind, "copying late");
    fails(table.get_with("a", ReadLevel::AsOf(first.next())).await, Reason::InvalidRequest, "later than");

    let session = ReadLevel::AtLeast(Token { timestamp: first });
    let levels = [ReadLevel::Linearizable, session, ReadLevel::MaxAge(HOUR), ReadLevel::Any];
    // The second round reaches the near cache.
    for level in [&levels[..], &levels, &[ReadLevel::AsOf(first)]].concat() {
        let table = table.at(level).max_source_age(2 * HOUR);
        let answer = table.get("a").await.expect("read");
        assert_eq!((answer.body.expect("found").value, answer.header.as_of), (document(1), first), "{level:?}");
        assert_eq!(table.count(ScanBounds::All).await, Ok(2), "{level:?}");
        fails(table.max_source_age(HOUR).get("a").await, Reason::SourceBehind, "behind its source");
    }
    for level in levels {
        let view = client.table("totals").at(level).max_source_age(2 * HOUR);
        let lookup = || async { view.lookup(Lookup::of(["ana"])).next_page().await };
        let page = eventually("the view has a source age", lookup).await.expect("a page");
        assert!(page.header.source_age > Some(HOUR), "{level:?}");
    }
    let history = table.history("a", None, 0).await.expect("a history");
    assert!(history.body.count == 1 && history.header.source_age > Some(HOUR), "{history:?}");
    let unary = mirror.cluster.kv(1).get(get("t", "b")).await.expect("read").into_inner();
    assert!(unary.found.is_none() && unary.header.expect("a header").source_age_us > Some(HOUR_MS * 1_000));
    let reply = ask(mirror.cluster.node(1).http, "GET /v1/tables/t/rows?prefix=a", &[], b"").await;
    assert!(reply.header("trivet-source-age-us").parse::<u64>().is_ok_and(|age| age > HOUR_MS * 1_000), "{reply:?}");

    let changes = table.changes(ScanBounds::All).every(Duration::from_millis(20));
    let (mut all, mut new) = (changes.clone().after(Timestamp::ZERO).follow(), changes.follow());
    assert_eq!(changes_to(&mut all, first).await, [1, 1].map(document));
    assert!(changes_to(&mut new, first).await.is_empty());
    assert!(new.next_page().await.expect("a page").header.source_age > Some(HOUR));
    let second = mirror.write_cut(0).await;
    mirror.feed("a", 3, None).await;
    for followed in [&mut all, &mut new] {
        assert_eq!(changes_to(followed, second).await, [2, 2].map(document));
    }
    assert_eq!(value(&table.max_source_age(HOUR), "a").await, Some(document(2)));
    assert_eq!(value(&client.table("late"), "a").await, None);
    let earlier = table.get_with("a", ReadLevel::AsOf(first)).await.expect("read");
    assert!(earlier.header.source_age > Some(HOUR) && earlier.body.expect("found").value == document(1));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn rows_keep_their_expiry_times_and_expire_with_the_cut() {
    let mut mirror = ByHand::mirror(Cluster::of(1).await).await;
    let (table, stored) = (mirror.client.table("t"), mirror.client.beyond_cut().table("t"));
    let late = Some(now_ms() + HOUR_MS);
    mirror.feed("late", 1, late).await;
    mirror.feed("past", 1, None).await;
    mirror.feed("past", 2, Some(0)).await;
    let soon = now_ms() + 700;
    mirror.feed("soon", 1, Some(soon)).await;
    let cut = mirror.write_cut(0).await;
    assert_eq!(table.get("late").await.expect("read").body.expect("found").expires_ms, late);
    assert_eq!(value(&table, "past").await, None);
    eventually("the row expires", || async { value(&stored, "soon").await.map_or(Ok(()), Err) }).await;
    assert_eq!(value(&table, "soon").await.is_some(), cut.millis() < soon);
    mirror.write_cut(0).await;
    assert_eq!(value(&table, "soon").await, None);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_fenced_cluster_deletes_no_expired_rows_for_its_views() {
    let mut site = ByHand::primary(Cluster::of(1).await).await;
    site.client.admin().create_view(NewView::of(VIEW)).await.expect("a view");
    site.client.table("totals").count(ScanBounds::All).await.expect("the view is built");
    site.change(MirrorChange::Fence).await;
    let (stored, expiry) = (site.client.beyond_cut().table("t"), now_ms() + 200);
    site.feed("a", 1, Some(expiry)).await;
    site.feed("b", 1, Some(expiry + 500)).await;
    eventually("the second row expires", || async { value(&stored, "b").await.map_or(Ok(()), Err) }).await;
    let versions = || async { stored.history("a", None, 0).await.expect("a history").body.rows };
    assert_eq!(versions().await.len(), 1);
    site.change(MirrorChange::Unfence).await;
    eventually("the primary deletes the row", || async { versions().await.remove(0).value.map_or(Ok(()), Err) }).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn all_nodes_agree_on_the_cut_although_one_has_missed_a_change_of_the_role() {
    let mut site = ByHand::primary(Cluster::of(3).await).await;
    for key in KEYS {
        site.client.table("t").put(key, document(0)).await.expect("written");
    }
    site.hand_over().await;
    let local = site.client.snapshot(&[]).await.expect("a snapshot");
    site.cluster.stop(3);
    site.change(MirrorChange::Yield(MirrorCut { local, source: local, ..site.cut.clone() })).await;
    // The naive model: the number that both keys have at each cut.
    let mut cuts = BTreeMap::from([(local, 0)]);
    for number in 1..=6 {
        site.feed(KEYS[number as usize % 2], number, None).await;
        if number == 1 {
            site.cluster.start(3);
        }
        let newest = *cuts.keys().last().expect("a cut");
        let strong = [
            ReadLevel::AtLeast(Token { timestamp: newest }),
            ReadLevel::Linearizable,
            ReadLevel::MaxAge(Duration::ZERO),
        ];
        for node in [3, 2, 1] {
            for (value, header) in site.read(node, strong[(node + number) as usize % 3]).await {
                assert_eq!((value, header.as_of), (Some(document(number - 1)), newest), "node {node}");
                assert!(header.source_age.is_some(), "node {node}");
            }
        }
        cuts.insert(site.advance(number, 0).await, number);
    }
    site.feed("a", 7, None).await;
    // A shard that is joining a carrier serves no reads of a version.
    site.cluster.gathered("t").await;
    site.cluster.checksums_equal("t").await;
    site.read(1, ReadLevel::Linearizable).await;
    site.cluster.kill(2);
    site.cluster.kill(3);
    eventually("the age grows without a quorum", || async {
        let (value, header) = site.read(1, ReadLevel::Any).await.remove(0);
        assert_eq!(value, Some(document(cuts[&header.as_of])));
        if header.age > Some(Duration::from_millis(300)) { Ok(()) } else { Err(header) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_takeover_ends_request_ids_and_cursors_but_a_cancelled_switch_does_not() {
    let (east, west) = tokio::join!(Cluster::of(1), Cluster::of(1));
    let (mut east, mut west) = tokio::join!(ByHand::primary(east), ByHand::mirror(west));
    let (old, new) = (east.client.table("t"), west.client.table("t"));
    let counting = increment("t", "a", 1, fresh_id());
    east.cluster.kv(1).increment(counting.clone()).await.expect("counted");
    let scan_cursor = old.scan_page(ScanRequest::default()).await.expect("a page").body.cursor;
    let from_start = v1::ChangesRequest { table: "t".into(), after: Some(0), ..Default::default() };
    let cursor = east.cluster.kv(1).changes_page(from_start.clone()).await.expect("a page").into_inner().cursor;

    east.hand_over().await;
    fails(old.put("a", "5").await, Reason::ReadOnlyTable, "handing over");
    assert_eq!(value(&old, "a").await, Some("1".into()));
    let cancelled = east.row.link;
    east.change(MirrorChange::Cancel).await;
    fails(old.claim(cancelled, 2).await, Reason::PreconditionFailed, "the primary");
    east.cluster.kv(1).increment(counting.clone()).await.expect("repeated");
    assert_eq!(old.increment("a", 1).await.expect("counted").body, 2);

    east.change(MirrorChange::Fence).await;
    fails(old.put("a", "5").await, Reason::ReadOnlyTable, "fenced");
    fails(old.get("a").await, Reason::SourceBehind, "fenced");
    fails(old.get_with("a", ReadLevel::MaxAge(HOUR)).await, Reason::SourceBehind, "fenced");
    fails(old.changes(ScanBounds::All).follow().next_page().await, Reason::SourceBehind, "fenced");
    fails(east.client.snapshot(&["t"]).await, Reason::SourceBehind, "fenced");
    let present = east.client.beyond_cut().snapshot(&[]).await.expect("a snapshot");
    for level in [ReadLevel::Any, ReadLevel::AsOf(present)] {
        let answer = old.get_with("a", level).await.expect("read");
        assert_eq!((answer.body.expect("found").value, answer.header.age), ("2".into(), None));
    }

    west.advance(1, 0).await;
    west.feed("z", 2, None).await;
    west.change(MirrorChange::Promote).await;
    assert_eq!(value(&new, "z").await, Some(document(1)));
    fails(new.put("a", "5").await, Reason::ReadOnlyTable, "being promoted");
    west.change(MirrorChange::FinishPromotion(west.cut.clone())).await;
    refused(west.cluster.kv(1).increment(counting).await, "REQUEST_EXPIRED");
    let request = Some(RequestId { client: 1, sequence: 1, issued_ms: west.row.since_ms - 1 });
    let transaction = Transaction { request, ..Transaction::default() }.then("t", "a", Action::Delete);
    fails(west.client.commit(transaction).await, Reason::RequestExpired, "became the primary");
    let request = Some(v1::RequestId { issued_ms: west.row.since_ms, ..fresh_id() });
    west.cluster.kv(1).put(v1::PutRequest { request, ..put("t", "a", "5") }).await.expect("written");
    let answer = new.get("a").await.expect("read");
    assert_eq!((answer.body.expect("found").value, answer.header.source_age), ("5".into(), None));
    fails(
        new.scan_page(ScanRequest { cursor: scan_cursor, ..ScanRequest::default() }).await,
        Reason::InvalidCursor,
        "another",
    );
    refused(
        west.cluster.kv(1).changes_page(v1::ChangesRequest { cursor, after: None, ..from_start }).await,
        "INVALID_CURSOR",
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn the_changes_between_two_versions_equal_the_writes_between_them() {
    let ByHand { cluster, client, .. } = ByHand::primary(Cluster::of(1).await).await;
    client.admin().create_table(NewTable::hash("many", 8)).await.expect("created");
    let (table, mut writes) = (client.table("many"), Vec::new());
    for number in 0..60_usize {
        // Some values are so large that a shard needs several answers.
        let (key, value) = (Bytes::from(format!("k{}", number * number % 11)), vec![0; number % 3 * 60_000]);
        writes.push((key.clone(), table.put(key, value).await.expect("written").body.timestamp));
        let (after, until) = (writes[number / 2].1.previous(), writes[number - number % 4].1);
        if number % 7 != 3 {
            continue;
        }
        let (mut between, mut found) = (table.changes_between(after, until), Vec::new());
        while let Some(changes) = between.next_page().await.expect("a page") {
            found.extend(changes.into_iter().map(|change| (change.key, change.timestamp)));
        }
        let mut expected: Vec<_> = writes.iter().filter(|(_, at)| after < *at && *at <= until).cloned().collect();
        expected.sort();
        found.sort_by(|one, other| one.0.cmp(&other.0));
        assert_eq!(found, expected, "after {number} writes");
    }

    let after = Some(client.snapshot(&["many"]).await.expect("a snapshot").0);
    for number in 0..16 {
        table.put(format!("k{number}"), "v").await.expect("written");
    }
    let until = client.snapshot(&["many"]).await.expect("a snapshot").0;
    table.put("later", "v").await.expect("written");
    let request =
        v1::ChangesRequest { table: "many".into(), after, until: Some(until), wait_ms: 60_000, ..Default::default() };
    let page = cluster.kv(1).changes_page(request.clone()).await.expect("a page").into_inner();
    assert_eq!((page.changes.len(), page.complete_until), (16, until), "one page covers all shards");
    refused(cluster.kv(1).changes(request).await, "INVALID_REQUEST");
}

mod long {
    use super::*;
    use crate::harness::Shim;

    /// Restarts the node a month later, and waits until it has trimmed the history of a local table.
    async fn skip_a_month(site: &mut ByHand, shim: &Shim, version: Timestamp) {
        site.cluster.stop(1);
        shim.shift_clock(30 * 24);
        site.cluster.start(1);
        // The horizon passes only the versions that a shard has reached.
        site.client.beyond_cut().snapshot(&[]).await.expect("a snapshot");
        let local = site.client.table(LINKS_TABLE).at(ReadLevel::AsOf(version));
        eventually("the history of the local table is trimmed", || async {
            local.get("k").await.err().filter(|error| error.reason == Reason::HistoryTrimmed).ok_or("readable")
        })
        .await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice mirror"]
    async fn a_mirror_and_a_fenced_cluster_keep_their_history_for_a_month() {
        let keeps = async |is_mirror| {
            let mut cluster = Cluster::unstarted(1);
            let Some(shim) = Shim::of_node(&mut cluster, 1) else { return };
            cluster.start(1);
            cluster.healthy().await;
            let mut site = if is_mirror { ByHand::mirror(cluster).await } else { ByHand::primary(cluster).await };
            if !is_mirror {
                site.change(MirrorChange::Fence).await;
            }
            let cut = site.advance(1, 0).await;
            site.feed("a", 2, None).await;
            skip_a_month(&mut site, &shim, cut).await;
            assert_eq!(value(&site.client.table("t").at(ReadLevel::AsOf(cut)), "a").await, Some(document(1)));
        };
        tokio::join!(keeps(true), keeps(false));
    }
}
