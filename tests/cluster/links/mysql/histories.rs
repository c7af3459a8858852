//! Servers whose GTIDs do not identify their history, and links that read a replica.

use super::fixture::{Fixture, definition};
use super::statements::{REMOVE_UNLOGGED, UNLOGGED};
use crate::harness::eventually;
use crate::links::servers::Engine;

pub async fn switchover() {
    let Some(mut fixture) = Fixture::linked(Engine::Mariadb).await else { return };
    let replica = fixture.spare().await;
    replica.replicate(&fixture.server).await;
    fixture.follows("INSERT INTO t (id, v) VALUES (2, 'both')").await;
    replica.catch_up(&fixture.server).await;

    // The replica takes a write before it has caught up.
    replica.sql("STOP REPLICA").await;
    fixture.follows("INSERT INTO t (id, v) VALUES (3, 'late'); INSERT INTO t (id, v) VALUES (4, 'late')").await;
    replica.sql("INSERT INTO t (id, v) VALUES (5, 'early'); START REPLICA").await;
    replica.catch_up(&fixture.server).await;
    fixture.pause().await;
    let primary = fixture.switch_to(replica).await;
    fixture.resume();
    fixture.assert_equal().await;

    // Local statements give the replica higher numbers than those of its last transaction.
    fixture.server.sql(&format!("CREATE USER a; CREATE USER b; CREATE USER c; {UNLOGGED}")).await;
    primary.sql("UPDATE t SET v = 'replicated' WHERE id = 1").await;
    eventually("the replica has the update", || async {
        let value = fixture.server.value("SELECT v FROM t WHERE id = 1").await;
        if value == "replicated" { Ok(()) } else { Err(value) }
    })
    .await;
    fixture.assert_equal().await;
    fixture.pause().await;
    fixture.purge().await;
    fixture.resume();
    fixture.assert_equal().await;

    // The primary lacks the row that only the replica has.
    for _ in 0..5 {
        primary.sql("UPDATE t SET v = CONCAT(v, '.') WHERE id = 1").await;
    }
    fixture.server.catch_up(&primary).await;
    fixture.assert_equal().await;
    fixture.pause().await;
    let _replica = fixture.switch_to(primary).await;
    fixture.resume();
    fixture.assert_equal().await;
}

pub async fn loss_of_power() {
    let Some(mut fixture) = Fixture::linked(Engine::Mariadb).await else { return };
    for (round, is_overtaken) in [(10, true), (20, false)] {
        let insert = |ids: &[u32]| -> String {
            ids.iter().map(|id| format!("INSERT INTO t (id, v) VALUES ({round} + {id}, 'x');")).collect()
        };
        fixture.follows(&insert(&[0])).await;
        let synced = fixture.server.query("SHOW MASTER STATUS").await.remove(0);
        fixture.follows(&(insert(&[1, 2]) + "FLUSH LOCAL ENGINE LOGS")).await;
        fixture.pause().await;

        fixture.server.kill();
        let file = std::fs::File::options().write(true).open(fixture.server.directory().join("data").join(&synced[0]));
        file.and_then(|file| file.set_len(synced[1].parse().expect("an offset"))).expect("the log is cut");
        fixture.server.restart().await;

        if is_overtaken {
            fixture.server.sql(&insert(&[3, 4, 5])).await;
            fixture.resume();
        } else {
            fixture.site.run("link resume t");
            fixture.waits("lacks transactions").await;
            fixture.server.sql(&insert(&[3, 4])).await;
        }
        fixture.assert_equal().await;
    }
}

pub async fn many_former_servers() {
    let Some(fixture) = Fixture::start(Engine::Mysql, &["t"], &[], false).await else { return };
    let former: Vec<_> = (1..=400).map(|n| format!("{n:08}-1111-4111-8111-111111111111:1-123456")).collect();
    fixture.server.sql(&format!("SET GLOBAL gtid_purged = '+{}'", former.join(","))).await;
    Fixture::create_tables(&fixture.server).await;
    fixture.site.create(&(definition("t", "shop.t", "{id}") + "to.exclude = ['hidden']")).ok();
    fixture.follows("INSERT INTO t (id, v) VALUES (2, 'new')").await;

    fixture.pause().await;
    fixture.purge().await;
    fixture.server.sql(UNLOGGED).await;
    fixture.resume();
    fixture.follows("UPDATE t SET v = 'resumed' WHERE id > 0").await;

    // The link misses these transactions, so the purged ones are no longer those that its cursor omits.
    fixture.pause().await;
    fixture.server.sql(&format!("{REMOVE_UNLOGGED}; UPDATE t SET v = 'purged'")).await;
    fixture.purge().await;
    fixture.resume();
    fixture.assert_equal().await;
}

pub async fn virtual_columns_of_a_replica(engine: Engine) {
    let Some(fixture) = Fixture::start(engine, &["t"], &["log_slave_updates=ON"], false).await else { return };
    let Fixture { site, server } = &fixture;
    let primary = fixture.spare().await;
    let table = "DROP TABLE IF EXISTS t; CREATE TABLE t (id INT PRIMARY KEY, n INT, m INT, v INT AS (n * m) VIRTUAL)";
    primary.sql(&format!("{table}; INSERT INTO t (id, n, m) VALUES (1, 2, 3)")).await;
    server.replicate(&primary).await;
    server.catch_up(&primary).await;
    site.create(&definition("t", "shop.t", "{id}")).ok();
    site.wait("t").ok();

    primary.sql("SET binlog_row_image = MINIMAL; UPDATE t SET n = 7; INSERT INTO t (id, n, m) VALUES (2, 5, 5)").await;
    server.catch_up(&primary).await;
    site.wait("t").ok();
    let documents = fixture.documents("t").await;
    assert!(documents["1"].contains(r#""v":21"#) && documents["2"].contains(r#""v":25"#), "{documents:?}");

    let check = || site.check(&definition("t", "shop.t", "{id}")).said();
    assert!(check().contains("virtual column 'v'") && !check().contains("replication is stopped"), "{}", check());
    server.sql("STOP REPLICA").await;
    assert!(check().contains("replication is stopped"), "{}", check());
    site.described("t", "the status warns", |it| it.to_string().contains("replication is stopped")).await;
}
