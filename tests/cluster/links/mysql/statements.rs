//! Transactions and statements that a reader of rows alone would get wrong.

use super::fixture::{Fixture, definition};
use crate::links::servers::Engine;

/// A sweep would copy this row, so its absence shows that the log alone gave the result.
pub const UNLOGGED: &str = "SET sql_log_bin = 0; INSERT INTO t (id) VALUES (-1)";
pub const REMOVE_UNLOGGED: &str = "DELETE FROM t WHERE id = -1";

async fn prepare(fixture: &Fixture, id: u32) {
    fixture
        .server
        .sql(&format!(
            "XA START 'x{id}'; INSERT INTO t (id, v) VALUES ({id}, 'xa'); XA END 'x{id}'; XA PREPARE 'x{id}'"
        ))
        .await;
}

pub async fn only_committed_rows_arrive(fixture: &Fixture) {
    let server = &fixture.server;
    server.sql(UNLOGGED).await;
    let savepoints = "BEGIN; INSERT INTO t (id, v) VALUES (2, 'kept'); SAVEPOINT `a b`; DELETE FROM t WHERE id = 1;
        INSERT INTO plain VALUES (1); ROLLBACK TO `A B`; INSERT INTO t (id, v) VALUES (3, 'kept'); COMMIT;
        BEGIN; DELETE FROM t WHERE id = 2; INSERT INTO plain VALUES (2); ROLLBACK;
        XA START 'one'; UPDATE t SET v = 'one phase' WHERE id = 3; XA END 'one'; XA COMMIT 'one' ONE PHASE";
    // With GTIDs, MySQL refuses a transaction that also writes to MyISAM.
    server.sql(fixture.choose(savepoints, &savepoints.replace("INSERT INTO plain VALUES", "DO"))).await;
    let logged = server.query("SHOW BINLOG EVENTS").await.concat();
    assert!(logged.iter().any(|text| text.starts_with(fixture.choose("ROLLBACK TO", "SAVEPOINT"))));
    for id in 4..7 {
        prepare(fixture, id).await;
    }
    fixture.follows("CREATE DATABASE other; CREATE TABLE other.t AS SELECT 1 AS id; TRUNCATE /* t */ other.t").await;
    fixture.follows("XA COMMIT 'x4'; XA ROLLBACK 'x5'").await;
    server.sql(REMOVE_UNLOGGED).await;
    // The next start of the link has not seen the rows of this transaction.
    fixture.pause().await;
    fixture.resume();
    fixture.follows("XA COMMIT 'x6'").await;

    // A sweep waits for a commit, but not for a later transaction with the same id.
    prepare(fixture, 7).await;
    server.sql("XA COMMIT 'x7'; XA START 'x7'; DELETE FROM t WHERE id = 7; XA END 'x7'; XA PREPARE 'x7'").await;
    fixture.site.run("link verify t").ok();
    fixture.follows("XA COMMIT 'x7'").await;
}

pub async fn harmless_statements_start_no_sweep(fixture: &Fixture) {
    fixture.server.sql(UNLOGGED).await;
    let statements = "CREATE INDEX by_v ON t (v(5)); ALTER TABLE t DROP INDEX by_v, ADD INDEX (v(3)), COMMENT 'new';
        CREATE TABLE counts (t INT); CREATE TABLE twin LIKE t; CREATE VIEW latest AS SELECT * FROM t;
        CREATE TRIGGER watch BEFORE INSERT ON t FOR EACH ROW SET @seen = 1; DROP TRIGGER watch; DROP VIEW latest;
        CREATE TABLE IF NOT EXISTS t (id INT PRIMARY KEY); ALTER TABLE t ENGINE = InnoDB;
        SET binlog_format = STATEMENT; REPLACE INTO counts SELECT COUNT(*) FROM t";
    fixture.follows(statements).await;
    fixture.server.sql(REMOVE_UNLOGGED).await;
}

pub async fn a_missing_table_only_delays_the_link(fixture: &Fixture) {
    fixture.server.sql("RENAME TABLE t TO away").await;
    fixture.waits("shop.t is missing").await;
    fixture.follows("UPDATE away SET v = 'away'; RENAME TABLE away TO t").await;
}

pub async fn monthly_tables_come_and_go(fixture: &Fixture) {
    let Fixture { site, server } = fixture;
    server.sql("CREATE TABLE m01 (id INT PRIMARY KEY); INSERT INTO m01 VALUES (1)").await;
    site.create(&definition("months", "shop.m{01..12}", "{id}")).ok();
    for (statements, expected) in
        [("CREATE TABLE m02 LIKE m01; INSERT INTO m02 VALUES (2)", &["1", "2"][..]), ("DROP TABLE m01", &["2"])]
    {
        server.sql(statements).await;
        site.wait("months").ok();
        assert_eq!(Vec::from_iter(fixture.documents("months").await.into_keys()), expected);
    }
}

pub async fn statements_start_sweeps(fixture: &Fixture) {
    fixture.follows("SET binlog_format = STATEMENT; UPDATE t SET v = CONCAT('it''s ', id)").await;
    fixture.compress().await;
    for statements in [
        "CREATE TABLE _t_gho (hidden JSON, id BIGINT PRIMARY KEY, v VARCHAR(99) CHARSET latin1) PARTITION BY HASH (id) PARTITIONS 2;
         INSERT INTO _t_gho (id, v) SELECT id + 1, 'é' FROM t; USE other;
         rename /* gh-ost */ table `shop`.`t` to `shop`.`_t_del`, `shop`.`_t_gho` to `shop`.`t`",
        "SET sql_mode = ANSI_QUOTES; /*!50100 ALTER TABLE \"t\" TRUNCATE PARTITION p0 */",
        "SET GLOBAL binlog_checksum = NONE; UPDATE t SET id = id + 101, hidden = JSON_ARRAY(REPEAT('x', 99), 1);
         SET GLOBAL binlog_checksum = CRC32; INSERT INTO t (id, v) VALUES (1, 'ü')",
    ] {
        fixture.follows(statements).await;
    }
}

/// The column has the same type before and after the repair, and the link sees none of the types between.
pub async fn a_repaired_encoding_arrives_after_a_pause(fixture: &Fixture) {
    let modify = |charset: &str| format!("ALTER TABLE t MODIFY v VARCHAR(99) CHARACTER SET {charset}");
    fixture.follows(&format!("{}; UPDATE t SET v = 'KÃ¶ln'", modify("utf8mb4"))).await;

    fixture.pause().await;
    fixture.server.sql(&["latin1", "binary", "utf8mb4"].map(modify).join("; ")).await;
    assert_eq!(fixture.server.value("SELECT MAX(v) FROM t").await, "Köln");
    fixture.resume();

    fixture.assert_equal().await;
}

pub async fn incomplete_rows_stop_the_link(fixture: &Fixture) {
    let server = &fixture.server;
    server.sql("SET binlog_row_image = MINIMAL; UPDATE t SET v = 'minimal'").await;
    fixture.stops_until_sweep("partial row of shop.t").await;
    server
        .sql("SET GLOBAL binlog_row_metadata = MINIMAL; UPDATE t SET v = 'x'; SET GLOBAL binlog_row_metadata = FULL")
        .await;
    fixture.stops_until_sweep("does not name the columns of shop.t").await;
    if fixture.is_mysql() {
        server
            .sql("SET binlog_row_value_options = PARTIAL_JSON; UPDATE t SET hidden = JSON_SET(hidden, '$[1]', 2)")
            .await;
        fixture.stops_until_sweep("partial row of shop.t").await;
    }
}

/// Above 30 futures, `try_join_all` reports a failure only when all earlier ones have ended.
pub async fn failed_sweep_among_many_tables() {
    let names: Vec<String> = (0..=30).map(|number| format!("t{number:02}")).collect();
    let tables: Vec<&str> = names.iter().map(String::as_str).collect();
    let Some(Fixture { site, server }) = &Fixture::start(Engine::Mariadb, &tables, &[], false).await else { return };

    let mut link = "[links.shop]\nfrom.connections = ['db']\n".to_owned();
    for table in tables {
        server.sql(&format!("CREATE TABLE {table} (id INT PRIMARY KEY)")).await;
        link += &format!("tables.{table} = {{ from = 'shop.{table}', key = '{{id}}' }}\n");
    }
    site.create(&link).ok();
    site.wait("shop").ok();

    // Only sweeps use this connection.
    let last = "SELECT MAX(ID) FROM information_schema.PROCESSLIST WHERE USER = 'trivet' AND COMMAND = 'Sleep'";
    server.sql(&format!("KILL {}; TRUNCATE t30", server.value(last).await)).await;
    site.wait("shop").ok();
}
