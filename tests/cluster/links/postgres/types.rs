//! The extremes of each type, as values and as keys, and databases in other encodings.

use super::{Fixture, Options, definition};
use crate::links::site::in_parallel;

/// The definitions that the cases need, and settings that would change the texts of values.
const SETUP: &str = r#"
    CREATE EXTENSION citext SCHEMA public; CREATE TYPE mood AS ENUM ('sad', 'a "b"'); CREATE DOMAIN feeling AS mood;
    CREATE DOMAIN amount AS numeric(6, 2); CREATE DOMAIN price AS amount; CREATE DOMAIN pair AS int[];
    CREATE TYPE place AS (name text, m mood); CREATE EXTENSION ltree SCHEMA public;
    ALTER ROLE trivet SET DateStyle = 'German'; ALTER ROLE trivet SET extra_float_digits = -10;
    ALTER ROLE trivet SET IntervalStyle = sql_standard; ALTER ROLE trivet SET bytea_output = escape;
    ALTER ROLE trivet SET statement_timeout = 1; ALTER ROLE trivet SET client_encoding = LATIN1;
    ALTER ROLE trivet SET default_transaction_read_only = on"#;

/// A type, the text of a value, and its JSON. These types can be a part of a primary key.
const SCALARS: &[[&str; 3]] = &[
    ["bool", "yes", "true"],
    ["int2", "-32768", "-32768"],
    ["int4", "2147483647", "2147483647"],
    ["int8", "-9223372036854775808", "-9223372036854775808"],
    ["oid", "4294967295", "4294967295"],
    ["numeric", "-123456789012345678901234567890.1234567890", "-123456789012345678901234567890.1234567890"],
    ["numeric", "NaN", r#""NaN""#],
    ["numeric", "-inf", r#""-Infinity""#],
    ["float4", "3.4028235e38", "3.4028235e+38"],
    ["float4", "inf", r#""Infinity""#],
    ["float8", "0.30000000000000004", "0.30000000000000004"],
    ["float8", "5e-324", "5e-324"],
    ["float8", "-0", "-0"],
    ["money", "-92233720368547758.08", "-92233720368547758.08"],
    ["money", "0.05", "0.05"],
    ["price", "1.5", "1.50"],
    ["text", "'\"\\\n\u{1}订单😀", r#""'\"\\\n\u0001订单😀""#],
    ["varchar(4)", "NULL", r#""NULL""#],
    ["char(3)", "ab", r#""ab ""#],
    ["\"char\"", "x", r#""x""#],
    ["name", "n", r#""n""#],
    ["citext", "MiXed", r#""MiXed""#],
    ["feeling", "a \"b\"", r#""a \"b\"""#],
    ["bytea", "\\x00ff5c00", r#""AP9cAA==""#],
    ["uuid", "A0EEBC999C0B4EF8BB6D6BB9BD380A11", r#""a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11""#],
    ["date", "4713-01-01 BC", r#""4713-01-01 BC""#],
    ["date", "5874897-12-31", r#""5874897-12-31""#],
    ["time", "24:00", r#""24:00:00""#],
    ["timetz", "01:02:03.000004", r#""01:02:03.000004+08""#],
    ["timestamp", "2024-02-29 03:00:00.5", r#""2024-02-29T03:00:00.5""#],
    ["timestamp", "294276-12-31 23:59:59.999999", r#""294276-12-31T23:59:59.999999""#],
    ["timestamptz", "2024-03-01 03:00", r#""2024-02-29T19:00:00Z""#],
    ["timestamptz", "0044-03-15 12:00+00 BC", r#""0044-03-15T12:00:00Z BC""#],
    ["timestamptz", "-infinity", r#""-infinity""#],
    ["interval", "-178000000 years 3 days -0.000001 s", r#""P-178000000Y3DT-0.000001S""#],
    ["inet", "2001:db8::1", r#""2001:db8::1""#],
    ["cidr", "192.0.2/24", r#""192.0.2.0/24""#],
    ["macaddr", "08002B010203", r#""08:00:2b:01:02:03""#],
    ["macaddr8", "08002B0102030405", r#""08:00:2b:01:02:03:04:05""#],
    ["bit(3)", "010", r#""010""#],
    ["varbit", "00", r#""00""#],
    ["tsvector", "b a:1", r#""'a':1 'b'""#],
    ["int4range", "[1,2]", r#""[1,3)""#],
    ["ltree", "a.b", r#""a.b""#],
    ["place", "(\"a b\",sad)", r#""(\"a b\",sad)""#],
];

/// The same for the other types.
const OTHERS: &[[&str; 3]] = &[
    ["text", "", r#""""#],
    ["bytea", "", r#""""#],
    ["xml", "<a> </a>", r#""<a> </a>""#],
    ["json", "{ \"b\": 1e999,\n \"b\": \"\\u0000 \" }", r#"{"b":1e999,"b":"\u0000 "}"#],
    ["jsonb", r#"{"b": 12345678901234567890.10, "a": [null]}"#, r#"{"a":[null],"b":12345678901234567890.10}"#],
    ["point", "1, 2", r#""(1,2)""#],
    ["box[]", "{(1,1),(0,0);(2,2),(0,0)}", r#""{(1,1),(0,0);(2,2),(0,0)}""#],
    ["int[]", "{}", "[]"],
    ["int[]", "[-1:0][5:6]={{1,NULL},{3,4}}", "[[1,null],[3,4]]"],
    ["int[]", "{{{{{{1}}}}}}", "[[[[[[1]]]]]]"],
    ["pair[]", r#"{"{1,2}","{}"}"#, "[[1,2],[]]"],
    ["jsonb[]", r#"{"{\"a\": \"}\"}","null"}"#, r#"[{"a":"}"},null]"#],
];

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn the_copy_and_the_log_give_the_expected_bytes() {
    let Some(it) = Fixture::start(&["t", "keys"], Options::default()).await else { return };
    let single = |[name, text, json]: &[&str; 3]| (format!("{name} DEFAULT $${text}$$"), (*json).to_owned());
    let array = |[name, text, json]: &[&str; 3]| {
        (format!("{name}[] DEFAULT ARRAY[$${text}$$, NULL]::{name}[]"), format!("[{json},null]"))
    };
    let mut cases: Vec<_> = SCALARS.iter().chain(OTHERS).map(single).chain(SCALARS.iter().map(array)).collect();
    cases.push(("numeric DEFAULT 1e1000".into(), format!("1{}", "0".repeat(1_000))));
    let columns: String = cases.iter().enumerate().map(|(n, (column, _))| format!(", c{n} {column}")).collect();
    let insert =
        |id: u32| format!("INSERT INTO t VALUES ({id}); INSERT INTO t VALUES (-{id}{})", ", NULL".repeat(cases.len()));
    let (mut setup, mut insert_keys) =
        (format!("{SETUP}; CREATE TABLE t (id int PRIMARY KEY{columns}, p point)"), String::new());
    for (n, (column, _)) in SCALARS.iter().map(single).enumerate() {
        setup += &format!("; CREATE TABLE k_{n} (id {column} PRIMARY KEY)");
        insert_keys += &format!("INSERT INTO k_{n} DEFAULT VALUES;");
    }
    it.server.sql(&format!("{setup}; {}", insert(1))).await;
    let keys = definition("keys", &format!("k_{{0..{}}}", SCALARS.len() - 1));
    it.site.create(&format!("{}to.exclude = ['p']\n{keys}", definition("t", "t"))).ok();
    in_parallel(["t", "keys"], |link| drop(it.site.wait(link).ok()));
    it.server.sql(&format!("{insert_keys} {}", insert(2))).await;
    in_parallel(["t", "keys"], |link| drop(it.site.run(&format!("link verify {link}")).ok()));

    let found = it.documents("t").await;
    for id in [1, -1, 2, -2] {
        let field =
            |(n, (_, json)): (usize, &(String, String))| format!("\"c{n}\":{},", if id < 0 { "null" } else { json });
        let fields: String = cases.iter().enumerate().map(field).collect();
        assert_eq!(found[&format!("db/shop.t/{id}")], format!(r#"{{"id":{id},{fields}"_from":"db/shop.t"}}"#));
    }
    assert_eq!(it.documents("keys").await.len(), SCALARS.len());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn chunks_follow_the_index_of_a_composite_key() {
    let Some(it) = Fixture::start(&["t"], Options::default()).await else { return };
    // The rows are large, so the table has several chunks. Without its operators, citext sorts `B` before `a`.
    it.server.sql(&format!(
        r#"{SETUP}; CREATE TABLE t (id int, "A ""b" citext, m feeling, v text, PRIMARY KEY (m, "A ""b", id) INCLUDE (v));
        INSERT INTO t SELECT n, (ARRAY['a', 'B', 'c', 'D'])[n % 4 + 1], 'sad', repeat('x', 10000) FROM generate_series(1, 700) n"#
    ))
    .await;
    it.site.create(&definition("t", "t").replace("{id}", "{id}/{m}/{A \"b}")).ok();
    it.site.wait("t").ok();
    assert_eq!(it.site.run("link verify t -o json").json()["verification"]["rows"], 700);
    assert_eq!(it.documents("t").await.len(), 700);
    it.pause().await;
    it.until("SELECT count(*) = 0 FROM pg_stat_activity WHERE usename = 'trivet'").await;
    // Two sweeps have two passes each. If each chunk began at the first row, they would read each row seven times.
    let scans =
        "SELECT seq_tup_read = 0 AND idx_tup_fetch < 5 * 700, seq_tup_read, idx_tup_fetch FROM pg_stat_user_tables";
    let scans = it.server.query(scans).await;
    assert_eq!(scans[0][0], "t", "{scans:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn two_binary_columns_give_a_key_that_can_be_split() {
    let Some(it) = Fixture::start(&["t"], Options::default()).await else { return };
    let insert = |id: &str| format!(r"INSERT INTO t VALUES ('\xffffff', '{id}')");
    it.server.sql(&format!("CREATE TABLE t (a bytea, id bytea, PRIMARY KEY (a, id)); {}", insert("one"))).await;
    it.site.create(&definition("t", "t").replace("{_from}", "{a}")).ok();
    it.site.wait("t").ok();
    it.server.sql(&insert("two")).await;
    it.site.run("link verify t").ok();
    assert_eq!(Vec::from_iter(it.documents("t").await.into_keys()), ["____/b25l", "____/dHdv"]);
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn other_encodings_become_utf8() {
        let links = ["latin1", "sql_ascii"];
        let Some(it) = Fixture::start(&links, Options::default()).await else { return };
        let connections = links.map(|name| it.server.connection(name, &links).replace("/shop'", &format!("/{name}'")));
        it.site.write("connections.toml", &connections.concat());
        it.site.offers("first", "\"latin1\":").await;
        let insert = |id: u32| format!("INSERT INTO shop.t VALUES ({id}, E'\\xe9'), (-{id}, 'é')");
        for (name, single_byte) in [("latin1", 'é'), ("sql_ascii", char::REPLACEMENT_CHARACTER)] {
            it.server.sql(&format!("CREATE DATABASE {name} ENCODING {name} LOCALE 'C' TEMPLATE template0")).await;
            let mut session = it.server.admin().session_in(name).await.expect("a session");
            let setup = "CREATE SCHEMA shop; CREATE TABLE shop.t (id int PRIMARY KEY, \"ü\" text);
            CREATE PUBLICATION trivet FOR TABLE shop.t;
            GRANT pg_read_all_data TO trivet";
            session.sql(&format!("{setup}; {}", insert(1))).await;
            it.site.create(&definition(name, "t").replace("'db'", &format!("'{name}'"))).ok();
            it.site.wait(name).ok();
            session.sql(&insert(2)).await;
            it.site.wait(name).ok();
            let rows = [(-1, 'é'), (-2, 'é'), (1, single_byte), (2, single_byte)];
            let expected = rows.map(|(id, text)| format!(r#"{{"id":{id},"ü":"{text}","_from":"{name}/shop.t"}}"#));
            assert_eq!(Vec::from_iter(it.documents(name).await.into_values()), Vec::from_iter(expected));
        }
    }
}
