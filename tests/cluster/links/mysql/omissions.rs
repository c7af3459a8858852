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

pub async fn indirect_bookkeeping(engine: Engine) {
    let Some(fixture) = Fixture::linked(engine).await else { return };
    let objects = "CREATE VIEW checksums AS SELECT * FROM t; CREATE TABLE heartbeat (n INT);
        CREATE FUNCTION touch() RETURNS INT DETERMINISTIC BEGIN UPDATE t SET v = 'function'; RETURN 1; END;
        GRANT TRIGGER ON shop.heartbeat TO trivet";
    fixture.follows(objects).await;

    for statements in [
        "UPDATE checksums SET v = 'view'",
        "INSERT INTO heartbeat VALUES (touch())",
        "CREATE TRIGGER beat AFTER UPDATE ON heartbeat FOR EACH ROW UPDATE t SET v = NEW.n",
        "UPDATE heartbeat SET n = 2",
    ] {
        fixture.follows(&format!("SET binlog_format = STATEMENT; {statements}")).await;
    }

    fixture.pause().await;
    fixture.server.sql("SET binlog_format = STATEMENT; UPDATE heartbeat SET n = 3; DROP TRIGGER beat").await;
    fixture.resume();
    fixture.assert_equal().await;
}

/// Links `t` after these statements, on a server that logs only its database.
async fn filtered(engine: Engine, statements: &str, warning: &str) -> Option<Fixture> {
    let fixture = Fixture::start(engine, &["t"], &["binlog_do_db=shop"], false).await?;
    Fixture::create_tables(&fixture.server).await;
    fixture.server.sql(&format!("CREATE DATABASE other; {statements}")).await;

    let link = definition("t", "shop.t", "{id}") + "to.exclude = ['hidden']";
    let said = fixture.site.check(&link).said();
    assert!(said.contains(warning) && said.contains("works"), "{said}");
    fixture.site.create(&link).ok();
    fixture.assert_equal().await;
    Some(fixture)
}

pub async fn filtered_statements(engine: Engine) {
    let tables = "ALTER TABLE t PARTITION BY HASH (id) PARTITIONS 2; CREATE TABLE twin LIKE t;
        INSERT INTO twin (id, v) VALUES (2, 'b'), (3, 'c')";
    let Some(fixture) = filtered(engine, tables, "omits TRUNCATE").await else { return };
    fixture.follows("USE other; TRUNCATE shop.t").await;

    for statement in
        ["RENAME TABLE shop.t TO shop.old, shop.twin TO shop.t", "ALTER TABLE shop.t TRUNCATE PARTITION p0"]
    {
        fixture.pause().await;
        fixture.server.sql(&format!("USE other; {statement}")).await;
        fixture.resume();
        fixture.assert_equal().await;
    }

    // The lock outlasts the time for which a counted statement is a sign by itself.
    let mut backup = fixture.server.session().await;
    backup.sql("FLUSH TABLES WITH READ LOCK").await;
    tokio::join!(fixture.server.sql("USE other; TRUNCATE shop.t"), backup.sql("DO SLEEP(4); UNLOCK TABLES"));
    fixture.assert_equal().await;
}

pub async fn filtered_parent(engine: Engine) {
    let parent = "CREATE TABLE other.up (id INT PRIMARY KEY); INSERT INTO other.up VALUES (1), (2);
        ALTER TABLE t ADD FOREIGN KEY (id) REFERENCES other.up (id) ON DELETE CASCADE ON UPDATE CASCADE";
    let Some(fixture) = filtered(engine, parent, "omits the database other").await else { return };
    fixture.follows("INSERT INTO t (id, v) VALUES (2, 'b'); DELETE FROM other.up WHERE id = 1").await;
    fixture.follows("UPDATE other.up SET id = 3").await;
}

pub async fn unlogged_dump(engine: Engine) {
    let Some(fixture) = Fixture::linked(engine).await else { return };
    // Each logged statement gives the table a new creation time, and starts no comparison.
    fixture.server.sql(UNLOGGED).await;
    for statement in ["CREATE INDEX by_v ON t (v(5))", "OPTIMIZE TABLE t"] {
        wait_until_table_is_old(&fixture).await;
        fixture.follows(statement).await;
    }

    let dump = |id: u32| {
        format!(
            "SET sql_log_bin = 0; DROP TABLE t; CREATE TABLE t (id INT PRIMARY KEY, v TEXT, hidden LONGBLOB);
             LOCK TABLES t WRITE; INSERT INTO t (id, v) VALUES ({id}, 'restored'); UNLOCK TABLES"
        )
    };
    wait_until_table_is_old(&fixture).await;
    fixture.follows(&dump(2)).await;

    wait_until_table_is_old(&fixture).await;
    fixture.pause().await;
    fixture.server.sql(&dump(3)).await;
    fixture.resume();
    fixture.assert_equal().await;
}

/// Waits until the link no longer takes the creation time of `t` as new.
async fn wait_until_table_is_old(fixture: &Fixture) {
    let query = "SELECT CREATE_TIME < NOW() - INTERVAL 2 SECOND FROM information_schema.TABLES WHERE TABLE_NAME = 't'";
    let is_old = || async { if fixture.server.value(query).await == "1" { Ok(()) } else { Err("new") } };
    eventually("the table is old", is_old).await;
    fixture.assert_equal().await;
}

pub async fn crashes(engine: Engine) {
    let Some(mut fixture) = Fixture::linked(engine).await else { return };
    // The settings after a crash say nothing about those before it.
    fixture.server.options.settings.extend(["sync_binlog=1".into(), "innodb_flush_log_at_trx_commit=1".into()]);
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
