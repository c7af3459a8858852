//! Statements that change documents, although the log has no rows for them.

use super::{Fixture, Options, definition};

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
    (PLAIN, "ALTER TABLE @ REPLICA IDENTITY DEFAULT; UPDATE @ SET v = 'b'; DELETE FROM @ WHERE id = 1"),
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
];

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn tables_stay_equal_through_ddl() {
    let Some(it) = Fixture::start(&["t"], Options::default()).await else { return };
    let tables: Vec<String> = (0..CASES.len()).map(|n| format!("t_{n}")).collect();
    let fill =
        "INSERT INTO @ (id, v) VALUES (1, 'a'), (2, 'a'), (3, 'a'), (4, NULL); ALTER PUBLICATION trivet ADD TABLE @";
    let both = |((create, change), table): (&(&str, &str), &String)| {
        (format!("{create}; {fill};").replace('@', table), change.replace('@', table) + ";")
    };
    let (creations, changes): (String, String) = CASES.iter().zip(&tables).map(both).unzip();
    it.define(&format!(
        "DROP PUBLICATION trivet; CREATE PUBLICATION trivet WITH (publish_via_partition_root); {creations}"
    ))
    .await;
    if it.version().await >= 18 {
        it.correct(&definition("t", "t_13"), &["publish_generated_columns"]).await;
    }
    it.site.create(&definition("t", &format!("t_{{0..{}}}", CASES.len() - 1))).ok();
    it.assert_equal("t", &tables).await;
    it.server.sql(&format!("BEGIN; {changes} {}; COMMIT", super::FULL)).await;
    it.assert_equal("t", &tables).await;

    // A new partition does not inherit the replica identity.
    it.server
        .sql("CREATE TABLE late PARTITION OF t_16 DEFAULT; INSERT INTO late VALUES (20); UPDATE late SET v = 'b'")
        .await;
    let statement = "ALTER TABLE shop.late REPLICA IDENTITY FULL;";
    assert_eq!(it.reports("t", statement).await, "stopped");
    it.server.sql(statement).await;
    it.site.run("link resume t").ok();
    it.assert_equal("t", &tables).await;
}
