//! `link check` on a server with wrong settings, rights and tables, over TLS.

use super::fixture::{Fixture, definition};
use crate::links::servers::Engine;

const TABLES: &str = "CREATE TABLE t (id INT PRIMARY KEY, v TEXT) ENGINE = MyISAM; INSERT INTO t VALUES (1, 'a'), (2, 'b');
    CREATE TABLE parent (id INT PRIMARY KEY, at TIMESTAMP NULL ON UPDATE NOW()) COMMENT 'ON DELETE CASCADE';
    CREATE TABLE child (id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES parent (id) ON DELETE SET NULL);
    CREATE TABLE keyless (id INT NOT NULL UNIQUE); CREATE VIEW seen AS SELECT 1 AS id;
    CREATE TABLE places (id INT PRIMARY KEY, place POINT, old TEXT CHARSET dec8);
    CREATE DATABASE ignored; CREATE TABLE ignored.t (id INT PRIMARY KEY); GRANT SELECT ON ignored.t TO trivet;
    REVOKE REPLICATION SLAVE ON *.* FROM trivet; REVOKE SELECT ON shop.* FROM trivet; GRANT SELECT (id) ON shop.t TO trivet;
    ALTER USER trivet REQUIRE SSL";

/// The application's writes on all tables.
const WRITES: &str =
    "BEGIN; INSERT INTO parent (id) VALUES (1), (2); INSERT INTO child VALUES (1, 1); UPDATE child SET p = 2;
    INSERT INTO t VALUES (3, 'c'); UPDATE t SET v = 'd' WHERE id = 3; DELETE FROM t WHERE id = 3;
    INSERT INTO keyless VALUES (1); UPDATE keyless SET id = 2; INSERT INTO places VALUES (1, POINT(1, 2), 'x');
    UPDATE places SET old = 'y'; INSERT INTO ignored.t VALUES (1); COMMIT;
    DELETE FROM parent; DELETE FROM child; DELETE FROM keyless; DELETE FROM places; DELETE FROM ignored.t";

fn statements(said: &str) -> String {
    said.lines().filter(|line| line.ends_with(';')).collect()
}

/// Runs a check that must fail with all these words, and returns the statements that it prints.
#[track_caller]
fn refuses(fixture: &Fixture, tables: &str, words: &[&str]) -> String {
    let finished = fixture.site.check(&definition("t", tables, "{id}"));
    let said = finished.said();
    assert!(finished.code != 0 && words.iter().all(|word| said.contains(word)), "{words:?}: {said}");
    assert!(!said.contains(&fixture.server.password()) && !said.contains("localhost"), "{said}");
    statements(&said)
}

pub async fn run(engine: Engine) {
    let mut settings = vec![
        "binlog_format=MIXED",
        "binlog_row_image=NOBLOB",
        "binlog_row_metadata=MINIMAL",
        "binlog_ignore_db=ignored",
        "binlog_expire_logs_seconds=600",
    ];
    // The link must not depend on these defaults.
    settings.extend(["sql_mode=ANSI,PAD_CHAR_TO_FULL_LENGTH", "transaction_isolation=READ-UNCOMMITTED"]);
    settings.extend(match engine {
        Engine::Mysql => {
            &["gtid_mode=OFF", "enforce_gtid_consistency=OFF", "binlog_row_value_options=PARTIAL_JSON"][..]
        }
        _ => &["lower_case_table_names=1"],
    });
    let Some(fixture) = Fixture::start(engine, &["t"], &settings, true).await else { return };
    let Fixture { site, server } = &fixture;
    server.sql(TABLES).await;
    let words = ["binlog_format", "binlog_row_image", "parameter group", "GRANT REPLICATION", "GRANT SELECT"];
    refuses(&fixture, "shop.t", &[fixture.choose("reconnect", "Ongoing_anonymous_transaction_count")]);
    server.sql(&refuses(&fixture, "shop.t", &words)).await;
    server.sql("REVOKE REPLICATION CLIENT ON *.* FROM trivet").await;
    server.sql(&refuses(&fixture, "shop.t", &["shop.t uses MyISAM", "GRANT REPLICATION"])).await;

    let said = site.check(&definition("t", "shop.{t,child,places}", "{id}")).said();
    assert!(said.contains("for only 600 s") && said.contains("sync_binlog") && said.contains("works"), "{said}");
    server.sql(&statements(&said)).await;
    let said = site.check(&definition("t", "shop.{t,child,places}", "{id}")).said();
    assert!(said.contains("works") && said.matches("note").count() == 1 && said.contains("omits TRUNCATE"), "{said}");
    server.sql(WRITES).await;

    refuses(&fixture, "shop.{keyless,seen}", &["shop.keyless has no primary key", "shop.seen is a view"]);
    let mixed_case = "CREATE TABLE line (id INT PRIMARY KEY, parentId INT NOT NULL,
        FOREIGN KEY (parentId) REFERENCES parent (id) ON DELETE CASCADE)";
    server.sql(mixed_case).await;
    let said = site.run("link check --schema db/shop --connections connections.toml").said();
    assert!(said.contains(r#"key = "{id}", include = ["id", "parentId"]"#), "{said}");

    refuses(&fixture, "ignored.t", &["omits the database ignored"]);
    site.check(&definition("t", fixture.choose("SHOP.Parent", "shop.parent"), "{id}")).ok();
    site.check(&(definition("t", "shop.child", "{id}") + "from.cascades = 'sweep'")).ok();
    if !fixture.is_mysql() {
        let tables =
            "CREATE TABLE past (id INT PRIMARY KEY) WITH SYSTEM VERSIONING; SET GLOBAL mysql56_temporal_format = OFF;
            CREATE TABLE old (id INT PRIMARY KEY, at DATETIME(3)); SET GLOBAL mysql56_temporal_format = ON";
        server.sql(tables).await;
        server.sql(&refuses(&fixture, "shop.{past,old}", &["system versioning", "old format"])).await;
        site.check(&definition("t", "shop.old", "{id}")).ok();
        server.sql("INSERT INTO old VALUES (1, NOW()); UPDATE old SET id = 2; DELETE FROM old").await;
    }

    let connection = server.connection("db", &["t"]);
    for (right, wrong, words) in [
        ("localhost", "127.0.0.1", "another name"),
        ("ca_file", "# ca_file", "set `ca_file`"),
        ("ca_file", "tls = false #", "refuses the login"),
        ("/password", "/server.json", "refuses the login"),
    ] {
        site.write("connections.toml", &connection.replace(right, wrong));
        refuses(&fixture, "shop.t", &[words]);
    }
    site.write("connections.toml", &(connection + &server.connection("corrected", &["t"])));
    site.offers("first", "corrected").await;

    let mut open = server.session().await;
    open.sql("BEGIN; UPDATE t SET v = 'uncommitted' WHERE id = 2").await;
    site.create(&definition("t", "shop.t", "{id}")).ok();
    site.wait("t").ok();
    open.sql("ROLLBACK").await;
    fixture.follows("UPDATE t SET v = 'over TLS' WHERE id = 1").await;
    server.sql("DROP DATABASE shop").await;
    fixture.waits("missing").await;
}
