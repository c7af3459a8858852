//! Statements that change documents, although the log has no rows for them.

use std::time::Instant;

use super::{Fixture, HEALTHY_WITHIN, definition, on_each_version};

const PLAIN: &str = "CREATE TABLE @ (id int PRIMARY KEY, v text)";
/// The second partition has another order of columns.
const PARTITIONED: &str = "CREATE TABLE @ (id int PRIMARY KEY, v text) PARTITION BY RANGE (id);
    CREATE TABLE @a PARTITION OF @ FOR VALUES FROM (0) TO (3);
    CREATE TABLE @b (v text, id int NOT NULL); ALTER TABLE @ ATTACH PARTITION @b FOR VALUES FROM (3) TO (10)";
const WITH_ENUM: &str = "CREATE TYPE @e AS ENUM ('a', 'b'); CREATE TABLE @ (id int PRIMARY KEY, v @e)";

/// The definition of a table, and the statements that follow its copy. `@` is its name.
const CASES: &[(&str, &str)] = &[
    (PLAIN, "UPDATE @ SET v = 'b'; ALTER TABLE @ ADD w int DEFAULT 7"),
    (PLAIN, "ALTER TABLE @ DROP v; INSERT INTO @ VALUES (9)"),
    (PLAIN, "ALTER TABLE @ DROP v, ADD v text"),
    (PLAIN, "ALTER TABLE @ RENAME v TO w; UPDATE @ SET w = 'b'; ALTER TABLE @ RENAME w TO v"),
    (PLAIN, "ALTER TABLE @ ALTER v TYPE text USING upper(v)"),
    (PLAIN, "TRUNCATE @; INSERT INTO @ VALUES (9)"),
    (PLAIN, "ALTER TABLE @ RENAME TO @x; DELETE FROM @x WHERE id = 1; ALTER TABLE @x RENAME TO @"),
    (
        PLAIN,
        "CREATE TABLE @x (LIKE @ INCLUDING ALL); INSERT INTO @x VALUES (9); ALTER PUBLICATION trivet ADD TABLE @x;
        ALTER TABLE @ RENAME TO @y; ALTER TABLE @x RENAME TO @; INSERT INTO @y VALUES (8)",
    ),
    (PLAIN, "ALTER PUBLICATION trivet DROP TABLE @; UPDATE @ SET v = 'b'; ALTER PUBLICATION trivet ADD TABLE @"),
    (PLAIN, "ALTER TABLE @ REPLICA IDENTITY FULL; UPDATE @ SET v = 'b'; DELETE FROM @ WHERE id = 1"),
    (PLAIN, "ALTER TABLE @ ADD w int; UPDATE @ SET w = 1; ALTER TABLE @ DROP w"),
    (PLAIN, "ALTER TABLE @ ADD w tsvector DEFAULT 'a'; UPDATE @ SET w = 'b' WHERE id = 1"),
    (
        "CREATE TABLE @ (id int PRIMARY KEY, v text, u serial CONSTRAINT @u UNIQUE)",
        "ALTER TABLE @ REPLICA IDENTITY USING INDEX @u; UPDATE @ SET id = -id; ALTER TABLE @ REPLICA IDENTITY DEFAULT",
    ),
    (PLAIN, "SAVEPOINT s; DELETE FROM @; ROLLBACK TO s; SELECT pg_logical_emit_message(false, 'other', 'x')"),
    // The second update leaves a TOAST value unchanged.
    (
        PLAIN,
        "UPDATE @ SET v = (SELECT string_agg(md5(n::text), '') FROM generate_series(1, 400) n); UPDATE @ SET id = -id",
    ),
    (
        "CREATE TABLE @ (id text PRIMARY KEY, v text)",
        "UPDATE @ SET id = 'x' WHERE id = '1'; ALTER TABLE @ ALTER id TYPE int USING ascii(id)",
    ),
    (
        "CREATE TABLE @ (id int PRIMARY KEY, generated int GENERATED ALWAYS AS (id) STORED, v text)",
        "UPDATE @ SET v = 'b' WHERE id = 1",
    ),
    (WITH_ENUM, "ALTER TYPE @e RENAME VALUE 'a' TO 'c'"),
    (WITH_ENUM, "UPDATE @ SET v = 'b'; ALTER TABLE @ ALTER v TYPE text; DROP TYPE @e"),
    (PARTITIONED, "UPDATE @ SET id = 9 WHERE id = 1; UPDATE @ SET v = 'b' WHERE id = 3; DELETE FROM @ WHERE id = 4"),
    (PARTITIONED, "TRUNCATE @b"),
    (PARTITIONED, "ALTER TABLE @ DETACH PARTITION @b"),
    (PARTITIONED, "CREATE TABLE @c (LIKE @); INSERT INTO @c VALUES (20); ALTER TABLE @ ATTACH PARTITION @c DEFAULT"),
    (PARTITIONED, "CREATE TABLE @c PARTITION OF @ DEFAULT; INSERT INTO @ VALUES (20); DROP TABLE @c"),
    (PARTITIONED, "CREATE TABLE @c PARTITION OF @ DEFAULT; INSERT INTO @ VALUES (20); TRUNCATE @c"),
    (PARTITIONED, "ALTER TABLE @ REPLICA IDENTITY FULL; UPDATE @ SET v = 'b'; DELETE FROM @ WHERE id = 4"),
];

on_each_version!(tables_stay_equal_through_ddl);
async fn tables_stay_equal_through_ddl(version: Option<u32>) {
    let Some(it) = Fixture::on(version, &["t"]).await else { return };
    let tables: Vec<String> = (0..CASES.len()).map(|n| format!("t_{n}")).collect();
    let fill =
        "INSERT INTO @ (id, v) VALUES (1, 'a'), (2, 'a'), (3, 'a'), (4, NULL); ALTER PUBLICATION trivet ADD TABLE @";
    let both = |((create, change), table): (&(&str, &str), &String)| {
        (format!("{create}; {fill};").replace('@', table), change.replace('@', table) + ";")
    };
    let (creations, changes): (String, String) = CASES.iter().zip(&tables).map(both).unzip();
    it.new_publication("").await;
    it.server.sql(&creations).await;
    it.site.create(&definition("t", &format!("t_{{0..{}}}", CASES.len() - 1))).ok();
    it.assert_equal("t", &tables).await;
    it.server.sql(&format!("BEGIN; {changes} COMMIT")).await;
    it.assert_equal("t", &tables).await;
}

on_each_version!(the_log_follows_swapped_schemas_and_attached_partitions);
async fn the_log_follows_swapped_schemas_and_attached_partitions(version: Option<u32>) {
    let Some(it) = Fixture::on(version, &["t"]).await else { return };
    let create = "CREATE TABLE @.t_0 (id int PRIMARY KEY, v int); INSERT INTO @.t_0 VALUES (0, 0); \
                  CREATE TABLE @.t_1 (id int PRIMARY KEY, v int) PARTITION BY LIST (id);";
    let tables = ["shop", "other"].map(|schema| create.replace('@', schema)).concat();
    it.server.sql(&format!("CREATE SCHEMA other; GRANT pg_read_all_data TO trivet; {tables}")).await;
    it.new_publication("FOR TABLE shop.t_0, shop.t_1, other.t_0, other.t_1").await;
    it.site.create(&definition("t", "t_{0..1}")).ok();
    it.assert_equal("t", &["t_0", "t_1"]).await;

    let swap = "ALTER SCHEMA shop RENAME TO x; ALTER SCHEMA other RENAME TO shop; ALTER SCHEMA x RENAME TO other";
    for (round, is_paused) in [(1, false), (2, true)] {
        let write = "UPDATE shop.t_0 SET v = v + 1; UPDATE shop.t_1 SET v = v + 1; \
                     INSERT INTO other.t_0 VALUES (txid_current(), 0)";
        let attach = format!(
            "CREATE TABLE p{round} (LIKE t_1); INSERT INTO p{round} VALUES ({round}, 0);
             ALTER TABLE t_1 ATTACH PARTITION p{round} FOR VALUES IN ({round})"
        );
        for ddl in [swap, &attach] {
            if is_paused {
                it.pause().await;
            }
            it.server.sql(write).await;
            it.server.sql(ddl).await;
            if is_paused {
                it.site.run("link resume t").ok();
            }
            it.site.wait("t").ok();
            it.server.sql(write).await;
            it.assert_equal("t", &["t_0", "t_1"]).await;
        }
    }
}

on_each_version!(a_partition_that_is_dropped_at_once_leaves_no_rows);
async fn a_partition_that_is_dropped_at_once_leaves_no_rows(version: Option<u32>) {
    let Some(it) = Fixture::on(version, &["t"]).await else { return };
    let mut session = it.server.session().await;
    session.sql("CREATE TABLE t (id int PRIMARY KEY) PARTITION BY LIST (id)").await;
    it.site.create(&definition("t", "t")).ok();
    it.assert_equal("t", &["t"]).await;

    for id in 0..5 {
        session.sql("CREATE TABLE brief PARTITION OF t DEFAULT").await;
        session.sql(&format!("INSERT INTO t VALUES ({id})")).await;

        // A pause would give the link time to read the catalog.
        let inserted = Instant::now();
        while it.documents("t").await.is_empty() {
            assert!(inserted.elapsed() < HEALTHY_WITHIN, "the row arrives");
        }
        session.sql("DROP TABLE brief").await;
        it.assert_equal("t", &["t"]).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn an_excluded_column_stays_excluded_under_the_name_of_another() {
    let Some(it) = Fixture::on(None, &["t"]).await else { return };
    it.server.sql("CREATE TABLE t (id serial PRIMARY KEY, a text, b text, card text DEFAULT 'hidden')").await;
    it.site.create(&(definition("t", "t") + "to.exclude = ['card']\n")).ok();
    it.site.wait("t").ok();

    let insert = "INSERT INTO t VALUES (DEFAULT), (DEFAULT)";
    it.server.sql(&format!("ALTER TABLE t DROP b; ALTER TABLE t RENAME card TO b; {insert}")).await;
    it.site.wait("t").ok();
    it.pause().await;
    it.server.sql(&format!("ALTER TABLE t DROP a; ALTER TABLE t RENAME b TO a; {insert}")).await;
    it.site.run("link resume t").ok();
    it.site.wait("t").ok();

    for id in 1..=4 {
        let versions = it.site.run(&format!("history t db/shop.t/{id}")).ok();
        assert!(versions.contains("_from") && !versions.contains("hidden"), "{versions}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn a_pending_look_up_survives_another_type_of_key() {
    let Some(it) = Fixture::linked().await else { return };
    let large = "(SELECT string_agg(md5(n::text), '') FROM generate_series(1, 400) n)";
    it.server.sql(&format!("INSERT INTO t SELECT generate_series(2, 5), {large}")).await;
    it.site.wait("t").ok();

    it.pause().await;
    it.server.sql("UPDATE t SET id = id; ALTER TABLE t ALTER id TYPE text").await;
    it.site.run("link resume t").ok();
    it.assert_equal("t", &["t"]).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn unread_rows_reveal_no_excluded_column_under_its_former_name() {
    let Some(it) = Fixture::on(None, &["t"]).await else { return };
    it.server.sql("CREATE TABLE t (id int PRIMARY KEY, card text)").await;
    it.site.create(&(definition("t", "t") + "to.exclude = ['card']\n")).ok();
    it.site.wait("t").ok();

    it.pause().await;
    it.server.sql("INSERT INTO t VALUES (1, 'hidden'), (2, 'hidden'); ALTER TABLE t RENAME card TO secret").await;
    it.site.write("links.toml", &(definition("t", "t") + "to.exclude = ['secret']\n"));
    it.site.run("link alter --yes links.toml").ok();
    it.site.run("link resume t").ok();
    it.assert_equal("t", &["t"]).await;
    assert!(!it.site.run("history t db/shop.t/2").ok().contains("hidden"));
}
