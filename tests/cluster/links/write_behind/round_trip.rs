//! From a database to Trivet and back: write-behind takes the keys and values that sources write.

use std::collections::BTreeSet;

use super::{Engine, Shop, definition};

/// A table of the database, which the links copy to `NAME_copy`.
struct Original {
    name: &'static str,
    key: &'static str,
    /// Those of the primary key are `a`, `b` and `n`.
    columns: String,
    rows: &'static str,
}

fn originals(shop: &Shop) -> [Original; 4] {
    let text = shop.exact_text();
    [
        Original {
            name: "texts",
            key: "{{{b}}}/{a}/{n}",
            columns: format!("a {text}, b {text}"),
            rows: "(1, 'x', 'y'), (1, 'x}/é', 'y'), (1, 'é', 'y}/x'), (2, 'x/1', 'y'), (2, '/', '}/')",
        },
        Original {
            name: "one_text",
            key: "k{b}-{a}-{n}!",
            columns: format!("a {text}, b INT"),
            rows: "(1, 'x', -1), (1, 'x-1', -1), (2, '2030-01-31', 7), (2, '-é-y', 7)",
        },
        Original {
            name: "bytes",
            key: "{a}/{b}/{n}",
            columns: format!("a {}, b {text}", shop.either("VARBINARY(6)", "BYTEA")),
            rows: "(1, '???abc', 'x'), (1, '???abc', 'x/y'), (2, 'abc', 'x/y'), (2, '???', 'x')",
        },
        Original {
            name: "rare",
            key: "{a}/{b}/{n}",
            columns: shop
                .either("a TIMESTAMP(2) DEFAULT 0, b DATETIME, v POINT", "a TIMESTAMPTZ, b DATE, v BOX[]")
                .into(),
            rows: shop.either(
                "(1, 0, '2030-01-00 12:00:00', NULL), (2, '2030-01-31 12:00:00.5', '2030-01-31', POINT(1, 2))",
                "(1, 'infinity', '-infinity', NULL), (1, '0044-03-15 12:00:00.5 BC', '0044-03-15 BC', NULL),
                 (2, '2030-01-31', '2030-01-31', '{(1,1),(0,0);(2,2),(0,0)}')",
            ),
        },
    ]
}

/// Waits for both links, and returns the dead letters of the second one if the copy differs.
async fn difference(shop: &Shop, name: &str) -> Option<String> {
    shop.assert_letters("in", &[]).await;
    let letters = shop.settle(name).await;

    let original = BTreeSet::from_iter(shop.server.query(&format!("SELECT * FROM {name}")).await);
    let copy = BTreeSet::from_iter(shop.server.query(&format!("SELECT * FROM {name}_copy")).await);
    (original != copy || shop.verify(name) != [0; 3]).then(|| format!("{name}: {letters:?}"))
}

async fn run(engine: Engine) {
    let Some(shop) = Shop::start(engine, &["checked", "texts", "one_text", "bytes", "rare"]).await else { return };
    let originals = originals(&shop);
    let lenient = shop.either("SET sql_mode = '';", "");

    let mut source = "[links.in]\nfrom.connections = ['reader']\n".to_owned();
    for Original { name, key, columns, rows } in &originals {
        let columns = format!("(n INT, {columns}, PRIMARY KEY (a, n, b))");
        let tables = format!("CREATE TABLE {name} {columns}; CREATE TABLE {name}_copy {columns}");
        shop.server.sql(&format!("{lenient} {tables}; INSERT INTO {name} VALUES {rows}")).await;
        shop.site.create(&definition(name, &format!("table = 'shop.{name}_copy', key = '{key}'"))).ok();
        source += &format!("tables.{name} = {{ from = 'shop.{name}', key = '{key}' }}\n");
    }
    shop.site.create(&source).ok();

    let mut differences = Vec::new();
    for Original { name, .. } in &originals {
        differences.extend(difference(&shop, name).await);
        shop.server.sql(&format!("DELETE FROM {name} WHERE n = 1")).await;
        differences.extend(difference(&shop, name).await);
    }
    assert_eq!(differences, [""; 0]);

    // A needless or misspelled suffix must not give a row a second key.
    shop.site.run("link drop in --yes").ok();
    let keys: [&'static [u8]; 5] =
        [b"YWJj/x/2\xff4,1,1", b"YWJj/x/y/2\xff4,03,1", b"YWJj/x/y/2\xff4,3,1,1", b"YWJj/x/y/2\xff4,99,1", b"\xff"];
    for key in keys {
        shop.table("bytes").put(key, "{}").await.expect("written");
    }
    assert_eq!(shop.settle("bytes").await.len(), keys.len());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn rows_return_to_mariadb() {
    run(Engine::Mariadb).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn rows_return_to_postgres() {
    run(Engine::Postgres).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice versions"]
async fn rows_return_to_mysql() {
    run(Engine::Mysql).await;
}
