//! Changes that the log omits, although the log or the settings show that there may be some.

use super::fixture::{Fixture, definition};
use super::statements::UNLOGGED;
use crate::harness::eventually;
use crate::links::servers::Engine;

pub async fn indirect_statements(engine: Engine) {
    let Some(fixture) = Fixture::linked(engine).await else { return };
    let objects = "CREATE VIEW seen AS SELECT * FROM t; CREATE TABLE clicks (n INT);
        CREATE TRIGGER clicked AFTER INSERT ON clicks FOR EACH ROW UPDATE t SET v = 'trigger';
        CREATE FUNCTION touch() RETURNS INT DETERMINISTIC BEGIN UPDATE t SET v = 'function'; RETURN 1; END";
    fixture.follows(objects).await;

    for statement in ["UPDATE seen SET v = 'view'", "INSERT INTO clicks VALUES (1)", "DO touch()"] {
        fixture.follows(&format!("SET binlog_format = STATEMENT; {statement}")).await;
    }
}

pub async fn filters(engine: Engine) {
    let Some(fixture) = Fixture::start(engine, &["t"], &["binlog_do_db=shop"], false).await else { return };
    let Fixture { site, server } = &fixture;
    Fixture::create_tables(server).await;
    let link = definition("t", "shop.t", "{id}");
    let said = site.check(&link).said();
    assert!(said.contains("omits TRUNCATE") && said.contains("works"), "{said}");
    site.create(&link).ok();
    site.wait("t").ok();

    let parent = "CREATE DATABASE other; CREATE TABLE other.up (id INT PRIMARY KEY); INSERT INTO other.up VALUES (1);
        ALTER TABLE t ADD FOREIGN KEY (id) REFERENCES other.up (id) ON DELETE CASCADE";
    server.sql(parent).await;
    fixture.stops("omits the database other").await;
    assert_ne!(site.check(&link).code, 0);
}

pub async fn crashes(engine: Engine) {
    let Some(mut fixture) = Fixture::linked(engine).await else { return };
    for (id, torn_bytes, is_purged) in [(2, 0, false), (3, 30, false), (4, 0, true)] {
        fixture.follows(&format!("UPDATE t SET v = 'before {id}'")).await;
        fixture.pause().await;
        if torn_bytes > 0 {
            fixture.server.sql("UPDATE t SET v = 'unread'").await;
        }
        let synced = fixture.server.query("SHOW BINARY LOGS").await.pop().expect("a file");
        let length: u64 = synced[1].parse().expect("a size");

        // MySQL would report the GTID of a lost commit as purged, and so stop the link.
        let setting = fixture.choose("", "SET sql_log_bin = 0;");
        fixture
            .server
            .sql(&format!("{setting} INSERT INTO t (id, v) VALUES ({id}, 'lost'); FLUSH LOCAL ENGINE LOGS"))
            .await;
        fixture.server.kill();
        let file = std::fs::File::options().write(true).open(fixture.server.directory().join("data").join(&synced[0]));
        file.and_then(|file| file.set_len(length + fixture.choose(torn_bytes, 0))).expect("the log is cut");
        fixture.server.restart().await;

        if is_purged {
            fixture.purge_closed_files().await;
        }
        fixture.resume();
        fixture.assert_equal().await;
    }

    // A shutdown starts no copy.
    fixture.server.sql(&format!("{UNLOGGED}; FLUSH LOCAL BINARY LOGS")).await;
    fixture.pause().await;
    fixture.server.sql("SHUTDOWN").await;
    let pid_file = fixture.server.directory().join("data/server.pid");
    eventually("the server ends", || async { if pid_file.exists() { Err("running") } else { Ok(()) } }).await;
    fixture.server.restart().await;
    fixture.resume();
    fixture.follows("DELETE FROM t WHERE id = 2").await;
}
