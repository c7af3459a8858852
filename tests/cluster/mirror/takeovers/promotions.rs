//! Promotions of a mirror whose runner has ended within a round or a switch.

use bytes::Bytes;
use trivet_base::types::{FedRange, Feed, LINKS_TABLE, LinkId, MirrorChange, MirrorRole, MirrorRow, Reason};
use trivet_wire::admin::{NewTable, Renaming, TableChange};

use super::{change, copy_all, decide_switch, hand_over, promote, rejoin, report, run_all, saved, wait_for_row};
use crate::harness::{Cluster, Shim, eventually};
use crate::mirror::cuts::content;
use crate::mirror::pair::{Pair, Region};

const VIEW: &str = "name = 'v'\nkind = 'rekeyed'\n[[sources]]\ntable = 't'\npartition_by = 'group'";
const LATE: Option<&str> = Some(r#"{"group":"late"}"#);

/// Claims a table, and returns a feed of one row.
async fn prepare_feed(
    mirror: &Region,
    link: LinkId,
    table: &str,
    key: &'static str,
    value: Option<&'static str>,
) -> Feed {
    let claimed = mirror.client.table(table).claim(link, u64::MAX).await.expect("claimed");
    let encoded = claimed.layout.encode(key.as_bytes());
    let FedRange { start, end, position } = claimed.ranges.into_iter().find(|it| encoded < it.end).expect("a range");
    let rows = vec![(key.into(), value.map(Bytes::from))];
    Feed { link, token: u64::MAX, start, end, from: position, to: key.into(), rows, ..Feed::default() }
}

/// Does all that a round can do before it stores its cut.
async fn half_a_round(mirror: &Region, link: LinkId) {
    let schema = mirror.client.admin().mirrored(link);
    schema.create_table(NewTable::hash("new", 1), None).await.expect("created");
    for (table, key, value) in [("t", "a", LATE), ("t", "b", None), ("t", "c", LATE), ("new", "a", LATE)] {
        eventually("the feed is applied", || async {
            let fed = mirror.client.table(table).feed(prepare_feed(mirror, link, table, key, value).await).await;
            if fed.as_ref().is_ok_and(|fed| fed.applied) { Ok(()) } else { Err(fed) }
        })
        .await;
    }
    let longer = TableChange { table: "u".into(), history_ms: Some(7_200_000), ..TableChange::default() };
    schema.alter_table(longer, Some(1)).await.expect("altered");
    rename(mirror, link, [("u", "renamed"), ("new", "u")]).await;
}

async fn rename(mirror: &Region, link: LinkId, names: [(&str, &str); 2]) {
    let (admin, mut renamings) = (mirror.client.admin(), Vec::new());
    for (name, new_name) in names {
        let id = admin.table(name).await.expect("described").table.id;
        renamings.push(Renaming {
            name: name.into(),
            id,
            new_name: new_name.into(),
            restart_history: false,
            set: None,
        });
    }
    admin.mirrored(link).rename_tables(renamings).await.expect("renamed");
}

async fn assert_equal(one: &Region, other: &Region) {
    let mut schemas = Vec::new();
    for region in [one, other] {
        let tables = region.client.admin().mirror_schema(None).await.expect("read").tables.expect("tables");
        let settings = tables.into_iter().map(|it| (it.table.name, it.table.history_ms, it.table.default_ttl_ms));
        schemas.push(settings.collect::<std::collections::BTreeSet<_>>());
    }
    assert_eq!(schemas[0], schemas[1]);
    for table in ["t", "u"] {
        assert_eq!(content(one, table, None).await, content(other, table, None).await, "{table}");
    }
    eventually("the views are equal", || async {
        let view = |region: &Region| region.client.table("v").scan(trivet_base::types::ScanBounds::All).collect();
        let keys = |rows: Vec<trivet_base::types::Row>| rows.into_iter().map(|row| row.key).collect::<Vec<_>>();
        let (one, other) = (view(one).await.map(keys), view(other).await.map(keys));
        if one.is_ok() && one == other { Ok(()) } else { Err((one, other)) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn two_promotions_at_once_leave_exactly_the_cut_after_each_step() {
    let Pair { east: mut primary, west: mut mirror } = Pair::mirrored(1).await;
    primary.stop_runner();
    primary.write("view.toml", VIEW);
    run_all(&primary, &[r#"put t a {"group":"a"} --ttl 1h"#, r#"put t b {"group":"b"}"#, "view create view.toml"]);
    run_all(&primary, &["table create u --hash --shards 1", "put u a 1"]);
    for steps in 0..4 {
        copy_all(&primary, &mut mirror).await;
        let before = report(&mirror).await.row;
        half_a_round(&mirror, before.link).await;
        let late = prepare_feed(&mirror, before.link, "t", "d", LATE).await;
        let mut link = before.link;
        if steps == 0 {
            rename(&mirror, link, [("u", "new"), ("v", "u")]).await;
        } else {
            link = change(&mirror, MirrorChange::Promote).await.link;
        }
        if steps >= 2 {
            let (links, owner) = (mirror.client.table(LINKS_TABLE), before.rows_id().key("owner"));
            links.put(owner, u64::MAX.to_string()).await.expect("frozen");
        }
        if steps >= 3 {
            mirror.client.table("t").claim(link, 1).await.expect("claimed");
            mirror.client.admin().mirrored(link).drop_table("v").await.expect("dropped");
        }
        for promoted in <[_; 2]>::from(tokio::join!(promote(&mirror), promote(&mirror))) {
            assert_eq!((promoted.term, promoted.peer_fenced, promoted.warnings), (before.term + 1, false, vec![]));
        }
        assert!(!mirror.client.table("t").feed(late).await.is_ok_and(|fed| fed.applied), "a frozen runner writes");
        let dropped = mirror.client.admin().mirrored(link).drop_table("u").await;
        assert_eq!(dropped.expect_err("the role has ended").reason, Reason::PreconditionFailed);
        assert_equal(&mirror, &primary).await;

        let file = format!("lost-{steps}");
        assert!(rejoin(&primary, &mirror, &file).await.expect("rejoined").has_cut);
        assert_eq!(saved(&primary, &file), [""; 0]);
        std::mem::swap(&mut primary, &mut mirror);
    }
}

/// A search reads all keys of a shard, so the time of a promotion would grow with the tables.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_promotion_finds_the_changes_after_the_cut_in_memory() {
    // A shard that joins a carrier begins its recent changes anew.
    let cluster = || Cluster::of_nodes(1, |node| node.settings.push("carriers.gather_after_ms=0".into()));
    let mut pair = Pair::on(cluster(), cluster()).await;
    pair.east.cluster.create_hash_table("t", 1).await;
    pair.mirror();
    let Pair { east, west } = &mut pair;
    eventually("the mirror keeps its recent changes", || async {
        east.client.table("t").put("a", "copied").await.expect("written");
        let bytes = west.cluster.metric(1, "trivet_shard_recent_changes_bytes").await;
        if bytes > 0.0 { Ok(()) } else { Err(bytes) }
    })
    .await;
    copy_all(east, west).await;
    let link = report(west).await.row.link;
    eventually("the feed is applied", || async {
        let fed = west.client.table("t").feed(prepare_feed(west, link, "t", "a", LATE).await).await;
        if fed.as_ref().is_ok_and(|fed| fed.applied) { Ok(()) } else { Err(fed) }
    })
    .await;

    let searches = || west.cluster.metric(1, "trivet_shard_change_searches_total");
    let before = searches().await;
    // The promotion fences the primary, which then refuses this read.
    let at_cut = east.rows("t").await;
    assert_eq!(promote(west).await.undone.rows, 1);
    assert_eq!(searches().await, before);
    assert_eq!(west.rows("t").await, at_cut);
}

#[tokio::test(flavor = "multi_thread")]
async fn promotions_within_a_switch_end_with_one_primary() {
    let Pair { mut east, mut west } = Pair::mirrored(1).await;
    east.stop_runner();
    west.stop_runner();
    east.run("put t a 1").ok();
    hand_over(&east, &west).await;
    promote(&west).await;
    east.start_runner().await;
    wait_for_row(&east, "the old primary fences itself", |row| row.superseded).await;
    east.stop_runner();
    rejoin(&east, &west, "first").await.expect("rejoined");
    assert_eq!(saved(&east, "first"), ["put t a 1"]);

    // Between the last two steps of a switch, both clusters are mirrors and can be promoted.
    decide_switch(&west, &east).await;
    assert_eq!((promote(&east).await.term, promote(&west).await.term), (3, 4));
    east.run("put t b east").ok();
    west.run("put t b west").ok();
    west.start_runner().await;
    wait_for_row(&west, "the later primary fences the other", |row| !row.peer_may_write).await;
    assert_eq!(report(&east).await.row.role, MirrorRole::Fenced);
    rejoin(&east, &west, "second").await.expect("rejoined");
    assert_eq!(saved(&east, "second"), ["put t b east"]);
    copy_all(&west, &mut east).await;
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice mirror"]
    async fn a_runner_completes_a_promotion_without_the_primary_and_one_node() {
        let pair = Pair::on(Cluster::unstarted(1), Cluster::unstarted(3)).await;
        run_all(&pair.east, &["table create t --hash", "table create u --hash", "put t a 1", "put t b 2"]);
        pair.mirror();
        let Pair { mut east, mut west } = pair;
        let rows = east.rows("t").await;
        west.stop_runner();
        east.kill();
        half_a_round(&west, report(&west).await.row.link).await;
        west.cluster.kill(1);
        change(&west, MirrorChange::Promote).await;
        west.start_runner().await;
        assert!(wait_for_row(&west, "the promotion ends", MirrorRow::is_primary).await.peer_may_write);
        assert_eq!((west.rows("t").await, west.rows("u").await.len()), (rows, 0));
    }

    /// The duration of a round reduces the difference that the switch measures between the clocks.
    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice timing"]
    async fn a_mirror_with_a_slow_clock_refuses_a_switch_and_has_later_versions_after_a_promotion() {
        let mut ahead = Cluster::unstarted(1);
        let Some(shim) = Shim::of_node(&mut ahead, 1) else { return };
        shim.shift_clock_ms(6_000);
        let pair = Pair::on(ahead, Cluster::unstarted(1)).await;
        pair.east.cluster.create_hash_table("t", 2).await;
        pair.mirror();
        pair.west.fails("mirror switch", 1, "correct the clocks");
        let source = promote(&pair.west).await.source;
        assert!(pair.west.client.table("t").put("a", "1").await.expect("written").body.timestamp > source);
    }
}
