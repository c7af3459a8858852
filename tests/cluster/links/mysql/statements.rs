//! Transactions and statements that a reader of rows alone would get wrong.

use super::fixture::Fixture;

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
