//! Routine work on the server needs no operator, and copies only the tables whose rows it may change.

use super::{Fixture, definition, eventually, on_each_version};

const TABLES: &str = "CREATE TABLE t_0 (id int PRIMARY KEY, v varchar(5), secret int);
    CREATE TABLE t_1 (id int PRIMARY KEY, v text DEFAULT 'a') PARTITION BY RANGE (id);
    CREATE TABLE p0 PARTITION OF t_1 FOR VALUES FROM (0) TO (10);
    INSERT INTO t_0 VALUES (0); INSERT INTO t_1 VALUES (0)";
const BOTH: &[&str] = &["t_0", "t_1"];

/// Links both tables.
async fn linked(version: Option<u32>) -> Option<Fixture> {
    let it = Fixture::on(version, &["t"]).await?;
    it.server.sql(TABLES).await;
    it.new_publication("FOR TABLE t_0, t_1").await;
    it.site.create(&(definition("t", "t_{0..1}") + "to.exclude = ['secret']\n")).ok();
    it.assert_equal("t", BOTH).await;
    Some(it)
}

on_each_version!(harmless_statements_copy_nothing);
async fn harmless_statements_copy_nothing(version: Option<u32>) {
    let Some(it) = linked(version).await else { return };
    let statements = [
        "CREATE INDEX ON t_1 (v)",
        "CREATE INDEX CONCURRENTLY ON t_0 (v)",
        "REINDEX TABLE CONCURRENTLY t_0",
        "VACUUM ANALYZE",
        "GRANT USAGE ON SCHEMA shop TO PUBLIC; GRANT SELECT (v) ON t_0 TO PUBLIC; ALTER TABLE t_0 OWNER TO writer",
        "ALTER TABLE t_0 ALTER v SET DEFAULT 'b', ADD CHECK (id >= 0), SET (fillfactor = 80), ALTER v TYPE text",
        "ALTER TABLE t_0 ADD FOREIGN KEY (id) REFERENCES t_0; ALTER TABLE t_1 ALTER v SET NOT NULL",
        "ALTER TABLE t_0 REPLICA IDENTITY FULL; UPDATE t_0 SET v = 'c'; ALTER TABLE t_0 REPLICA IDENTITY DEFAULT",
        "CREATE TABLE other (id int PRIMARY KEY); ALTER PUBLICATION trivet ADD TABLE other",
        "CREATE TABLE p1 PARTITION OF t_1 FOR VALUES FROM (10) TO (20)",
        "INSERT INTO t_1 VALUES (10), (11); UPDATE t_1 SET v = 'd'; DELETE FROM t_1 WHERE id = 11",
    ];
    let mut session = it.server.session().await;
    for statement in statements {
        session.sql(statement).await;
    }
    it.assert_equal("t", BOTH).await;

    it.pause().await;
    session.sql("CREATE TABLE p2 PARTITION OF t_1 FOR VALUES FROM (20) TO (30)").await;
    session.sql("CREATE TABLE p3 PARTITION OF t_1 DEFAULT").await;
    session.sql("INSERT INTO t_1 VALUES (20); UPDATE t_1 SET id = 30 WHERE id = 10").await;
    it.site.run("link resume t").ok();
    it.assert_equal("t", BOTH).await;
    assert_eq!(it.copies(), 1);

    it.pause().await;
    session.sql("DROP TABLE p3; ALTER TABLE t_0 ADD w int DEFAULT 1").await;
    it.site.run("link resume t").ok();
    it.assert_equal("t", BOTH).await;
}

on_each_version!(a_link_continues_after_the_restore_of_a_dump);
async fn a_link_continues_after_the_restore_of_a_dump(version: Option<u32>) {
    let Some(it) = linked(version).await else { return };
    it.server.sql("DROP TABLE t_0").await;
    assert_ne!(it.reports("t", "is missing").await, "stopped");
    it.server.sql("CREATE TABLE t_0 (id int NOT NULL, v text, secret int); INSERT INTO t_0 VALUES (1)").await;
    assert_ne!(it.reports("t", "has no primary key").await, "stopped");
    it.server.sql("ALTER TABLE t_0 ADD PRIMARY KEY (id)").await;
    assert_ne!(it.reports("t", "ADD TABLE shop.t_0").await, "stopped");
    it.server.sql("ALTER PUBLICATION trivet ADD TABLE t_0").await;
    it.assert_equal("t", BOTH).await;

    // A dump of the whole database creates the publication after the rows.
    it.server.sql("DROP PUBLICATION trivet; DROP TABLE t_0, t_1").await;
    it.server.sql(&format!("{TABLES}; INSERT INTO t_1 VALUES (2)")).await;
    it.new_publication("FOR TABLE t_0, t_1").await;
    it.assert_equal("t", BOTH).await;
    it.server.sql("DELETE FROM t_0; INSERT INTO t_1 VALUES (3)").await;
    it.assert_equal("t", BOTH).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn a_table_joins_a_link_on_its_slot() {
    let Some(it) = Fixture::on(None, &["t", "u"]).await else { return };
    it.server.sql(TABLES).await;
    it.new_publication("FOR TABLE t_0").await;
    let first = "[links.t]\nfrom.connections = ['db']\n\
                 tables.t = { from = 'shop.t_0', key = '{_from}/{id}', exclude = ['secret'] }\n";
    it.site.create(first).ok();
    it.assert_equal("t", &["t_0"]).await;

    let both = format!("{first}tables.u = {{ from = 'shop.t_1', key = '{{_from}}/{{id}}' }}\n");
    it.site.write("links.toml", &both);
    it.site.run("link alter links.toml").ok();
    it.server.sql("INSERT INTO t_0 VALUES (1); INSERT INTO t_1 VALUES (1)").await;
    it.reports("t", "ADD TABLE shop.t_1").await;
    it.correct(&both, &["lacks tables"]).await;
    it.site.wait("t").ok();

    it.server.sql("DELETE FROM t_0 WHERE id = 0; UPDATE t_1 SET v = 'b'").await;
    it.assert_equal("t", &["t_0"]).await;
    it.assert_has("u", &["t_1"]).await;
    assert_eq!(it.copies(), 2, "the first table keeps its position");
}

on_each_version!(a_table_that_fails_a_check_ages_only_itself);
async fn a_table_that_fails_a_check_ages_only_itself(version: Option<u32>) {
    let Some(it) = Fixture::on(version, &["t", "u"]).await else { return };
    it.server.sql("CREATE TABLE t (id serial PRIMARY KEY); CREATE TABLE u_0 (id int PRIMARY KEY)").await;
    it.server.sql("INSERT INTO u_0 VALUES (0)").await;
    it.new_publication("FOR TABLE t, u_0").await;
    let link = "[links.t]\nfrom.connections = ['db']\ntables.t = { from = 'shop.t', key = '{id}' }\n\
                tables.u = { from = 'shop.u_{0..1}', key = '{_from}/{id}' }\n";
    it.site.create(link).ok();
    it.site.wait("t").ok();

    let only_t_advances = async |words: &str| {
        it.reports("t", words).await;
        let id = it.server.value("INSERT INTO t DEFAULT VALUES RETURNING id").await;
        eventually("only the table t is fresh", || async {
            let fresh = it.site.run(&format!("get t {id} --max-source-age 2s"));
            let aged = it.site.run("scan u --max-source-age 3s");
            (fresh.code == 0 && aged.code != 0).then_some(()).ok_or((fresh, aged))
        })
        .await;
        assert_eq!(it.documents("u").await.len(), 1);
    };

    it.server.sql("DROP TABLE u_0; CREATE TABLE u_0 (id int); INSERT INTO u_0 VALUES (1)").await;
    only_t_advances("has no primary key").await;
    it.pause().await;
    it.server.sql("ALTER TABLE u_0 ADD PRIMARY KEY (id)").await;
    it.site.run("link resume t").ok();
    only_t_advances("ADD TABLE shop.u_0").await;
    it.correct(link, &["lacks tables"]).await;
    it.site.wait("t").ok();

    it.server.sql("CREATE TABLE u_1 (id int PRIMARY KEY); INSERT INTO u_1 VALUES (2)").await;
    only_t_advances("ADD TABLE shop.u_1").await;
    it.correct(link, &["lacks tables"]).await;
    it.site.wait("t").ok();
    it.server.sql("UPDATE u_0 SET id = 3; UPDATE u_1 SET id = 4").await;
    it.site.wait("t").ok();
    it.assert_has("u", &["u_0", "u_1"]).await;
}
