//! The application can write after each statement that `link check` prints, and after a later migration.

use super::{Fixture, definition, on_each_version};

/// A table, with `@` for its name and `#` for its usual columns. It needs this version, and has this key.
struct Case {
    since: u32,
    key: &'static str,
    create: &'static str,
    /// The versions from which on the check must refuse the table.
    refused_since: u32,
}

const NEVER: u32 = u32::MAX;
const PRIMARY: &str = "{_from}/{id}";
const WIDER: &str = "{_from}/{owner}/{id}";
const COLUMNS: &str = "id int PRIMARY KEY, owner int NOT NULL, v int";

const fn case(since: u32, key: &'static str, create: &'static str, refused_since: u32) -> Case {
    Case { since, key, create, refused_since }
}

const CASES: &[Case] = &[
    case(14, PRIMARY, "CREATE TABLE @ (#)", NEVER),
    case(14, PRIMARY, "CREATE TABLE @ (#, generated int GENERATED ALWAYS AS (v) STORED)", NEVER),
    case(14, PRIMARY, "CREATE UNLOGGED TABLE @ (#); ALTER TABLE @ REPLICA IDENTITY NOTHING", NEVER),
    case(14, PRIMARY, "CREATE TABLE @ (#) PARTITION BY LIST (id); CREATE TABLE @p PARTITION OF @ DEFAULT", NEVER),
    case(14, PRIMARY, "CREATE TABLE @ (id int, owner int, v int)", 14),
    case(14, PRIMARY, "CREATE TABLE @ (id int PRIMARY KEY DEFERRABLE, owner int, v int)", 14),
    case(14, PRIMARY, "CREATE TABLE @ (#); CREATE TABLE @c () INHERITS (@); INSERT INTO @c VALUES (0, 0)", 14),
    case(
        14,
        PRIMARY,
        "CREATE TABLE @ (#, CONSTRAINT @u UNIQUE (owner)); ALTER TABLE @ REPLICA IDENTITY USING INDEX @u",
        18,
    ),
    case(14, WIDER, "CREATE TABLE @ (#)", 18),
    case(14, WIDER, "CREATE TABLE @ (#) PARTITION BY LIST (id); CREATE TABLE @p PARTITION OF @ DEFAULT", 18),
    case(
        14,
        WIDER,
        "CREATE TABLE @ (#, CONSTRAINT @u UNIQUE (owner, id)); ALTER TABLE @ REPLICA IDENTITY USING INDEX @u",
        NEVER,
    ),
    case(15, PRIMARY, "CREATE TABLE @ (#); CREATE PUBLICATION @ FOR TABLE @ (id, v)", NEVER),
    case(15, WIDER, "CREATE TABLE @ (#); CREATE PUBLICATION @ FOR TABLE @ (id, v)", 15),
    case(18, PRIMARY, "CREATE TABLE @ (#, virtual int GENERATED ALWAYS AS (v))", NEVER),
    case(
        18,
        PRIMARY,
        "CREATE TABLE @ (#, virtual int GENERATED ALWAYS AS (v)); ALTER TABLE @ REPLICA IDENTITY FULL",
        NEVER,
    ),
    case(18, WIDER, "CREATE TABLE @ (#, virtual int GENERATED ALWAYS AS (v)); ALTER TABLE @ REPLICA IDENTITY FULL", 18),
    case(
        18,
        PRIMARY,
        "CREATE TABLE @ (id int PRIMARY KEY GENERATED ALWAYS AS (owner) STORED, owner int, v int)",
        NEVER,
    ),
];

/// A link with one part for each key, and with the tables of these cases.
fn link(cases: &[(String, &Case)]) -> String {
    let part = |(target, key): (&str, &str)| {
        let names = Vec::from_iter(cases.iter().filter(|(_, case)| case.key == key).map(|(name, _)| name.as_str()));
        let from = if let [name] = names[..] { name.to_owned() } else { format!("{{{}}}", names.join(",")) };
        format!("tables.{target} = {{ from = 'shop.{from}', key = '{key}' }}\n")
    };
    format!("[links.t]\nfrom.connections = ['db']\n{}", [("t", PRIMARY), ("wide", WIDER)].map(part).concat())
}

/// Inserts two rows, changes their keys, and deletes one.
fn writes(table: &str, number: usize) -> String {
    let id = if table == format!("t_{}", CASES.len() - 1) { "DEFAULT" } else { "@" };
    let row = |offset: usize| format!("({id}, @, 0)").replace('@', &(10 * number + offset).to_string());
    format!(
        "INSERT INTO {table} (id, owner, v) VALUES {}, {}; UPDATE {table} SET owner = -owner - 1, v = v + 1;
         UPDATE {table} SET owner = -owner - 1; DELETE FROM {table} WHERE owner = {};",
        row(1),
        row(2),
        10 * number + 1
    )
}

on_each_version!(no_printed_statement_blocks_a_write);
async fn no_printed_statement_blocks_a_write(version: Option<u32>) {
    let Some(it) = Fixture::on(version, &["t", "wide"]).await else { return };
    let (version, mut session) = (it.version().await, it.server.session().await);
    let named = CASES.iter().enumerate().map(|(number, case)| (format!("t_{number}"), case));
    let mut cases: Vec<_> = named.filter(|(_, case)| case.since <= version).collect();
    session.sql("DROP PUBLICATION trivet").await;
    for (name, case) in &cases {
        session.sql(&case.create.replace('@', name).replace('#', COLUMNS)).await;
    }

    let all: Vec<String> = cases.iter().map(|(name, _)| name.clone()).collect();
    let mut rounds = (1..).map(|number| all.iter().map(|table| writes(table, number)).collect::<String>());
    let said = it.refuses(&link(&cases), &["the publication is missing"]);
    for statement in said.lines().filter(|line| line.ends_with(';')) {
        session.sql(statement).await;
        session.sql(&rounds.next().expect("no end")).await;
    }

    let said = it.refuses(&link(&cases), &[]);
    for (name, case) in &cases {
        let is_refused = said.split([' ', ',', ':']).any(|word| word.trim_end_matches('p') == format!("shop.{name}"));
        assert_eq!(is_refused, version >= case.refused_since, "{name}: {said}");
    }
    cases.retain(|(_, case)| version < case.refused_since);
    it.site.create(&link(&cases)).ok();
    it.site.wait("t").ok();

    let kinds = if version < 18 { &["STORED"][..] } else { &["STORED", "VIRTUAL"] };
    for table in &all {
        for kind in kinds {
            session.sql(&format!("ALTER TABLE {table} ADD later int GENERATED ALWAYS AS (v) {kind}")).await;
            session.sql(&format!("UPDATE {table} SET v = v + 1")).await;
            session.sql(&format!("ALTER TABLE {table} DROP later")).await;
        }
    }
    it.site.wait("t").ok();
    session.sql(&rounds.next().expect("no end")).await;
    session.sql("UPDATE t_10 SET owner = owner + 5; UPDATE t_9 SET owner = owner + 5").await;

    let tables = |key| Vec::from_iter(cases.iter().filter(|(_, case)| case.key == key).map(|(name, _)| name));
    it.assert_equal("t", &tables(PRIMARY)).await;
    let keys =
        tables(WIDER).into_iter().map(|name| format!("SELECT format('db/shop.{name}/%s/%s', owner, id) FROM {name};"));
    let mut keys = session.query(&keys.collect::<String>()).await.concat();
    keys.sort();
    assert_eq!(Vec::from_iter(it.documents("wide").await.into_keys()), keys);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn a_publication_with_further_tables_gets_no_further_operations() {
    let Some(it) = Fixture::on(None, &["t"]).await else { return };
    it.server
        .sql("ALTER PUBLICATION trivet SET (publish = 'insert'); CREATE TABLE t (id int PRIMARY KEY); CREATE TABLE log (v int)")
        .await;
    assert!(!it.refuses(&definition("t", "t"), &["omits operations", "`from.publication`"]).contains("ALTER"));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn the_printed_file_of_a_large_schema_needs_one_round_of_statements() {
    let Some(it) = Fixture::on(None, &["t"]).await else { return };
    let names: Vec<String> = (0..70).map(|number| format!("t_{number}")).collect();
    let creations: String = names.iter().map(|name| format!("CREATE TABLE {name} (id int PRIMARY KEY);")).collect();
    let refused = "CREATE TABLE late (id int PRIMARY KEY DEFERRABLE); CREATE TABLE list (id int[] PRIMARY KEY);
        CREATE TABLE parent (id int PRIMARY KEY); ALTER TABLE t_0 INHERIT parent";
    it.server.sql(&format!("DROP PUBLICATION trivet; {creations} {refused}")).await;
    it.site.write("connections.toml", &it.server.connection("db", &Vec::from_iter(names.iter().map(String::as_str))));

    let file = it.site.run("link check --connections connections.toml --schema db/shop").ok();
    assert_eq!(file.matches("is not linked").count(), 3, "{file}");
    it.correct(&file, &["the publication is missing"]).await;
    it.site.check(&file).ok();
}
