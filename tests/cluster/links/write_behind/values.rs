//! Types, names and keys.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{Engine, Shop, definition, plain};

/// Each line has the type of a column, a field, and what a session in the zone +08:00 reads. `!` is a dead letter.
const COMMON: &str = r#"
BIGINT | -9223372036854775808 | -9223372036854775808
BIGINT | 9223372036854775807 | 9223372036854775807
BIGINT | 9223372036854775808 | !
BIGINT | 1.2e3 | 1200
BIGINT | "12" | 12
BIGINT | 1.5 | !
BIGINT | "12 monkeys" | !
BIGINT | null | NULL
DECIMAL(40,2) | 12345678901234567890123456789012345678.91 | 12345678901234567890123456789012345678.91
DECIMAL(40,2) | -15e-1 | -1.50
DECIMAL(40,2) | 1.005 | !
DECIMAL(40,2) | 1e38 | !
DECIMAL(40,2) | 1e-2000000000 | !
DOUBLE PRECISION | 0.30000000000000004 | 0.30000000000000004
DOUBLE PRECISION | 1e400 | !
FLOAT4 | 0.1 | 0.1
FLOAT4 | 1e-60 | !
VARCHAR(3) | "ä😀'" | ä😀'
VARCHAR(3) | "abcd" | !
VARCHAR(3) | "abc " | !
VARCHAR(3) | "\ud800" | !
TEXT | {"a": 1.10} | {"a": 1.10}
TEXT | "\\'); DROP TABLE types; --" | \'); DROP TABLE types; --
DATE | "9999-12-31" | 9999-12-31
DATE | "2030-02-30" | !
DATE | "2030-01-31T12:00:00" | !
DATE | "today" | !
TIME(1) | "12:00:00.50" | 12:00:00.5
TIME(1) | "12:00:00.55" | !
JSON | "x" | "x"
JSON | {"a": [1, "é"]} | {"a": [1, "é"]}"#;
const MYSQL_AND_MARIADB: &str = r#"
BIGINT UNSIGNED | 18446744073709551615 | 18446744073709551615
BIGINT UNSIGNED | -1 | !
BOOLEAN | true | 1
BIT(8) | 65 | A
YEAR | 0 | 0000
YEAR | 30 | !
FLOAT4 | 3.4028235e38 | 3.40282e38
FLOAT4 | "NaN" | !
DOUBLE(10,2) | 1.14 | 1.14
DOUBLE(10,2) | 4.5600000000000005 | 4.56
DOUBLE(10,2) | 1.145 | !
FLOAT(10,2) | 1.14 | 1.14
FLOAT(10,2) | 1.145 | !
CHAR(3) | "a " | a
VARCHAR(3) CHARSET latin1 | "é" | é
VARCHAR(3) CHARSET latin1 | "😀" | !
BLOB | "Yf9i" | a�b
BLOB | "no base64" | !
BINARY(3) | "YQ==" | !
ENUM('a','b') | "b" | b
ENUM('a','b') | "c" | !
ENUM('a','b') | 1 | !
SET('a','b') | "a,b" | a,b
DATE | "0000-00-00" | 0000-00-00
TIME(1) | "-838:59:58.5" | -838:59:58.5
DATETIME(3) | "2030-01-31T12:00:00.5" | 2030-01-31 12:00:00.500
DATETIME(3) | "2030-01-31T12:00:00Z" | !
TIMESTAMP(1) NULL | "2030-01-31T12:00:00Z" | 2030-01-31 20:00:00.0
TIMESTAMP(1) NULL | "2030-01-31T12:00:00.5-01:00" | 2030-01-31 21:00:00.5
TIMESTAMP(1) NULL | "0000-00-00 00:00:00" | 0000-00-00 00:00:00.0
TIMESTAMP(1) NULL | "2030-01-31T12:00:00" | !"#;
const MYSQL: &str = r#"
JSON | {"b":1e2,"a":"x"} | {"a": "x", "b": 100.0}
JSON | [124.93809999999999] | [124.9381]
JSON | [0.12345678901234567890123] | !"#;
const POSTGRES: &str = r#"
BOOLEAN | true | t
BOOLEAN | "yes" | !
NUMERIC | 1.500 | 1.500
NUMERIC | "NaN" | NaN
MONEY | -1234.5 | -$1,234.50
FLOAT4 | "-Infinity" | -Infinity
FLOAT4 | 3.4028235e38 | 3.4028235e+38
TEXT | "a\u0000" | !
BYTEA | "Yf9i" | \x61ff62
UUID | "A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11" | a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11
INET | "192.0.2.1" | 192.0.2.1
INTERVAL | "P1DT2H" | 1 day 02:00:00
TSVECTOR | "'open" | !
information_schema.cardinal_number | 1e1 | 10
information_schema.cardinal_number | -1 | !
JSONB | {"b":0.12345678901234567890123,"a":1e2} | {"a": 100, "b": 0.12345678901234567890123}
TIMESTAMP | "2030-01-31T12:00:00.50" | 2030-01-31 12:00:00.5
TIMESTAMP | "2030-01-31T12:00:00+01:00" | !
TIMESTAMPTZ | "2030-01-31T12:00:00.5-01:00" | 2030-01-31 21:00:00.5+08
TIMESTAMPTZ | "infinity" | infinity
TIMESTAMPTZ | "2030-01-31T12:00:00" | !
INT[] | [[1,null],[3,4]] | {{1,NULL},{3,4}}
INT[] | [] | {}
INT[] | [[1],[2,3]] | !
TEXT[] | ["NULL",null,"","a","\"},\\"] | {"NULL",NULL,"",a,"\"},\\"}
BYTEA[] | ["/w=="] | {"\\xff"}
JSONB[] | [[1,2]] | {"[1, 2]"}
TIMESTAMPTZ[] | ["2030-01-31T12:00:00Z"] | {"2030-01-31 20:00:00+08"}
NUMERIC(3,1)[] | [1.25] | !"#;

pub async fn are_stored_exactly_or_refused(shop: Arc<Shop>) {
    let only_mysql = if shop.server.engine == Engine::Mysql { MYSQL } else { "" };
    let lines = [COMMON, shop.either(MYSQL_AND_MARIADB, POSTGRES), only_mysql].concat();
    let cases: Vec<Vec<&str>> = lines.trim().lines().map(|line| line.split(" | ").collect()).collect();
    let columns: Vec<String> = cases.iter().enumerate().map(|(id, case)| format!("c{id} {}", case[0])).collect();
    shop.server.sql(&format!("CREATE TABLE types (id INT PRIMARY KEY, {})", columns.join(", "))).await;
    for (id, case) in cases.iter().enumerate() {
        shop.put("types", &id.to_string(), &format!(r#"{{"c{id}": {}}}"#, case[1])).await;
    }
    shop.site.create(&plain("types")).ok();
    let (letters, rows) = (shop.settle("types").await, shop.server.query("SELECT * FROM types").await);
    let wrong = cases.iter().enumerate().filter_map(|(id, case)| {
        let letter = letters.iter().find(|letter| letter.0 == id.to_string());
        let stored = rows.iter().find(|row| row[0] == id.to_string()).map_or("!", |row| &row[id + 1]);
        (stored != case[2] || letter.is_some() != (stored == "!")).then(|| format!("{case:?}: {stored} {letter:?}"))
    });
    assert_eq!(wrong.collect::<Vec<_>>(), [""; 0], "{:?}", shop.server.engine);
    assert_eq!(shop.verify("types"), [letters.len() as u64, 0, 0]);
}

pub async fn names_and_keys_may_contain_sql(shop: Arc<Shop>) {
    let (table, column) = shop.either(("`order`", r#"`a``"' ?:b $1\`"#), (r#""order""#, r#""a`""' ?:b $1\""#));
    let (bytes, text) = (shop.either("VARBINARY(4)", "BYTEA"), shop.exact_text());
    shop.server.sql(&format!("CREATE TABLE {table} ({column} INT, t {text}, b {bytes}, PRIMARY KEY (b, t))")).await;
    let names = ["a", "A", "a ", "ä", "' OR ''='", "%", "\\"];
    for name in names {
        shop.put("odd", &format!("{{{name}}}:/w=="), r#"{"a`\"' ?:b $1\\": 1}"#).await;
    }
    shop.site.create(&definition("odd", "table = 'shop.order', key = '{{{t}}}:{b}'")).ok();
    shop.assert_letters("odd", &[]).await;
    for name in ["a", "' OR ''='", "%", "\0"] {
        shop.put("odd", &format!("{{{name}}}:/w=="), "{}").await;
        shop.table("odd").delete(format!("{{{name}}}:/w==")).await.expect("deleted");
    }
    shop.assert_letters("odd", &[]).await;
    let left = shop.server.query(&format!("SELECT t FROM {table} WHERE {column} = 1")).await.concat();
    assert_eq!(BTreeSet::from_iter(left), ["A", "a ", "ä", "\\"].map(String::from).into());
    // No key maps to an empty text.
    shop.server.sql(&format!("INSERT INTO {table} VALUES (1, '', 'x')")).await;
    assert_eq!(shop.verify("odd"), [0, 1, 0]);
}

pub async fn binary_keys_have_the_spelling_of_sources(shop: Arc<Shop>) {
    let bytes = shop.either("VARBINARY(3)", "BYTEA");
    let cases = [
        ("pairs", bytes, ["YWJj/Y/9i", "Y_9i/Y/9i", "/w==/YWJj", "____/////"], ["Y/9i/YWJj", "YWJj/Y_9i", "_w==/YWJj"]),
        ("numbered", "INT", ["YWJj/1", "Y/9i/1", "/w==/1", "/////1"], ["Y_9i/1", "Y/9i/01", "Y/9/1"]),
    ];
    for (table, second, good, bad) in cases {
        shop.server.sql(&format!("CREATE TABLE {table} (a {bytes}, b {second}, PRIMARY KEY (a, b))")).await;
        for key in good.iter().chain(&bad) {
            shop.put(table, key, "{}").await;
        }
        shop.put(table, good[1], r#"{"a": "Y/9i"}"#).await;
        shop.site.create(&definition(table, &format!("table = 'shop.{table}', key = '{{a}}/{{b}}'"))).ok();
        shop.assert_letters(table, &bad.map(|key| (key, "key column"))).await;

        for key in bad.iter().chain([&good[1]]) {
            shop.table(table).delete(*key).await.expect("deleted");
        }
        shop.assert_letters(table, &[]).await;
        assert_eq!(shop.server.value(&format!("SELECT count(*) FROM {table}")).await, "3");
        assert_eq!(shop.verify(table), [0; 3]);
    }
}

pub async fn two_keys_never_share_a_row(shop: Arc<Shop>) {
    let columns = "a BIGINT, b DECIMAL(30,1), c TIMESTAMP(2) DEFAULT '2030-01-01', n INT, PRIMARY KEY (a, b, c)";
    shop.server.sql(&format!("CREATE TABLE spelled ({columns})")).await;
    let time = shop.either("2030-01-01T00:00:00.50Z", "2030-01-01T00:00:00.5");
    let good = [
        "7/1.5",
        "9007199254740992/9007199254740992.0",
        "9007199254740992/9007199254740992.1",
        "9007199254740993/9007199254740992.0",
    ];
    let bad = ["07/1.5", "+7/1.5", "7.0/1.5", "7 /1.5", "7/1.50", "7/1.51", "7/1e40", "7", "99999999999999999999/1.5"];
    let mut keys: Vec<String> = good.iter().chain(&bad).map(|key| format!("{key}/{time}")).collect();
    keys.extend(
        [&time.replace("-0", "-"), &time.replace(".5", ".50"), "neverZ", "never"].map(|time| format!("7/1.5/{time}")),
    );
    for (number, key) in keys.iter().enumerate() {
        shop.put("spelled", key, &format!(r#"{{"n": {number}}}"#)).await;
    }
    shop.site.create(&definition("spelled", "table = 'shop.spelled', key = '{a}/{b}/{c}'")).ok();
    shop.assert_letters("spelled", &Vec::from_iter(keys[good.len()..].iter().map(|key| (key.as_str(), "")))).await;
    for key in keys[good.len()..].iter().chain([&keys[1]]) {
        shop.table("spelled").delete(key.clone()).await.expect("deleted");
    }
    shop.assert_letters("spelled", &[]).await;
    assert_eq!(shop.shown("SELECT n FROM spelled ORDER BY n").await, "0 2 3");
    assert_eq!(shop.verify("spelled"), [0; 3]);
}
