//! Changes of tables, `apply`, backups and links in a cluster that is not the primary.

use std::time::Duration;

use trivet_base::types::{LinkId, Reason};

use super::pair::{Pair, Region};
use crate::harness::{Cluster, eventually};
use crate::links::servers::{Engine, Server};

const FILE: &str = "[tables.t]\npartitioning = 'hash'\n\
    [views.v]\nkind = 'rekeyed'\nshards = 1\nsources = [{ table = 't', partition_by = 'user' }]\n\
    [rules.closed]\nmatch.table = 'x'\nrefuse = true\n\
    [links.out]\nfrom.table = 't'\nto = { connection = 'lake', interval = '100ms' }\n\
    [[rows]]\ntable = 't'\nkey = 'a'\nvalue = '{\"user\":\"ana\"}'\n";

/// A connection to the directory of a cluster.
fn lake(region: &Region) -> String {
    format!("[lake]\nurl = 'file://{}'\ntables = ['t']\n", region.cluster.root().display())
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_mirror_takes_its_tables_from_the_primary_and_keeps_its_own_settings() {
    let (mut pair, third) = tokio::join!(Pair::idle(Cluster::unstarted(1), Cluster::unstarted(1)), Cluster::of(1));
    for region in [&mut pair.east, &mut pair.west] {
        region.write("connections.toml", &(region.read("connections.toml") + &lake(region)));
        region.write("shop.toml", FILE);
        region.start_runner().await;
    }
    pair.east.run("table create t --hash").ok();
    pair.mirror();
    let Pair { east, west } = pair;
    west.fails("apply shop.toml", 1, "cannot create view v: this cluster is a mirror");
    assert!(!west.run("rule list").ok().contains("closed"));
    east.run("apply shop.toml").ok();
    west.catch_up();
    assert!(west.run("apply shop.toml").ok().ends_with("2 steps done\n"));
    west.run("apply shop.toml --check").ok();
    west.fails("link resume out", 1, "its links do not run");

    east.run("table create u --hash").ok();
    west.catch_up();
    west.fails("lease run nightly -- true", 7, "this cluster is a mirror");
    west.run("backup copy").ok();
    for line in [
        "table create w --hash",
        "table create w --hash --dry-run",
        "table drop u --yes",
        "table drop u --dry-run",
        "table truncate u --yes",
        "table rename u w --yes",
        "table alter u --history 2h",
        "table alter u --ttl 2h --yes",
        "view drop v",
        "restore copy --table u=w",
    ] {
        west.fails(line, 7, "READ_ONLY_TABLE: this cluster is a mirror");
    }
    west.fails("table drop trivet.links --yes", 1, "TABLE_IN_USE");
    for line in ["table alter u --replication 1", "view pause v", "view resume v"] {
        west.run(line).ok();
    }

    third.trivet(&["restore", &west.cluster.root().join("copy").to_string_lossy()]).ok();
    assert!(third.trivet(&["get", "t", "a"]).ok().contains("ana"));
    assert_eq!(third.trivet(&["mirror", "status"]).code, 3);

    let admin = west.client.admin();
    let link = async || admin.mirror().await.expect("a report").expect("a row").row.link;
    let drop_as = async |link| admin.mirrored(link).drop_table("u").await.map_err(|error| error.reason);
    let of_mirror = link().await;
    assert_eq!(drop_as(LinkId(!of_mirror.0)).await, Err(Reason::PreconditionFailed));
    west.run("mirror promote --accept-loss").ok();
    for link in [of_mirror, link().await] {
        assert_eq!(drop_as(link).await, Err(Reason::PreconditionFailed));
    }
    west.run("table drop u --yes").ok();
    let out = admin.links().await.expect("links").remove(0).row;
    assert!(out.paused && out.requests.sweeps == 1 && !west.cluster.root().join("out").exists(), "{out:?}");
    east.shows("the old primary is fenced", |status| status["role"] == "fenced").await;
    east.fails("table drop u --yes", 7, "this cluster is fenced");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rule_that_refuses_all_clients_stops_neither_the_mirror_nor_a_takeover() {
    let pair = Pair::mirrored(1).await;
    let Pair { east, west } = &pair;
    for region in [east, west] {
        region.write("closed.toml", "[closed]\nmatch.table = '*'\nexcept.user = 'shop'\nrefuse = true\n");
        region.run("rule apply closed.toml").ok();
        eventually("the rule acts", || async {
            Some(region.run("get t a")).filter(|got| !got.said().contains("REFUSED_BY_RULE")).map_or(Ok(()), Err)
        })
        .await;
    }
    east.run("table create u --hash --shards 1").ok();
    east.run("put u a 1 --on-behalf-of shop").ok();
    west.catch_up();
    west.run("mirror verify").ok();
    west.switch().await;
    west.run("put u a 2 --on-behalf-of shop").ok();
    east.catch_up();
    east.run("mirror promote --accept-loss").ok();
    west.shows("the old primary is fenced", |status| status["role"] == "fenced").await;
    west.run("mirror rejoin --save lost.jsonl").ok();
    west.catch_up();
    assert_eq!(west.run("get u a --on-behalf-of shop").ok().trim(), "2");
    west.fails("get u a", 7, "REFUSED_BY_RULE");
}

/// Waits until the runner reports that it has paused the links.
async fn pauses_links(region: &Region) {
    eventually("the links are paused", || async {
        let links = region.run("link list -o json").json();
        (links[0]["state"] == "paused" && links[1]["state"] == "paused").then_some(()).ok_or(links)
    })
    .await;
}

/// A link feeds `t` from a database, and another one writes `t` to files.
async fn links_follow_the_primary(engine: Engine) {
    let (server, pair) = tokio::join!(Server::start(engine), Pair::mirrored(1));
    let (Some(server), Pair { east, west }) = (server, &pair) else { return };
    server.sql("CREATE TABLE goods (id BIGINT PRIMARY KEY); INSERT INTO goods VALUES (0)").await;
    let mut links = "[links.out]\nfrom.table = 't'\nto = { connection = 'lake', interval = '100ms' }\n\
        [links.in]\nto = { table = 't', key = 'item-{id}' }\nfrom.connections = ['db']\nfrom.tables = 'shop.goods'\n"
        .to_owned();
    if engine == Engine::Postgres {
        server.sql("ALTER TABLE goods REPLICA IDENTITY FULL; CREATE PUBLICATION goods FOR TABLE goods").await;
        links += "from.publication = 'goods'\n";
    }
    for region in [east, west] {
        region.write(
            "connections.toml",
            &(region.read("connections.toml") + &lake(region) + &server.connection("db", &["t"])),
        );
        region.write("links.toml", &links);
        eventually("the runner has the connections", || async {
            Some(region.run("apply links.toml")).filter(|applied| applied.code != 0).map_or(Ok(()), Err)
        })
        .await;
    }
    east.run("link wait in").ok();

    // The mirror's own lag stays small, but its source age includes that of the link.
    let age = async |region: &Region| region.client.table("t").get("item-0").await.expect("read").header.source_age;
    let is_old = |age: &Duration| *age > Duration::from_secs(5);
    east.run("link pause in").ok();
    let (behind, mirrored) = eventually("the link lags, and the mirror knows its age", || async {
        // A paused link proves no age again, for example after its shard has joined a carrier.
        if age(east).await.is_none() {
            east.run("link resume in").ok();
            eventually("the link has proven an age", || async { age(east).await.ok_or(()) }).await;
            east.run("link pause in").ok();
        }
        let behind = age(east).await.filter(is_old).ok_or("the primary")?;
        west.catch_up();
        age(west).await.map(|mirrored| (behind, mirrored)).ok_or("the mirror")
    })
    .await;
    assert!(mirrored >= behind);
    east.run("link resume in").ok();

    for (id, old, new) in [(1, east, west), (2, west, east)] {
        new.catch_up();
        new.switch().await;
        tokio::join!(pauses_links(old), pauses_links(new));
        server.sql(&format!("UPDATE goods SET id = {id}")).await;
        for line in ["link resume in", "link resume out", "link wait in", "link wait out"] {
            new.run(line).ok();
        }
        old.catch_up();
        assert_eq!(Vec::from_iter(old.rows("t").await.into_keys()), [format!("item-{id}")]);
        assert!(new.cluster.root().join("out/manifests").exists());
    }
}

mod long {
    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn a_link_from_postgres_survives_a_switch_there_and_back() {
        super::links_follow_the_primary(super::Engine::Postgres).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn a_link_from_mariadb_survives_a_switch_there_and_back() {
        super::links_follow_the_primary(super::Engine::Mariadb).await;
    }
}
