//! Strange values, and character sets that differ from the WHATWG Encoding Standard.

use std::collections::BTreeMap;

use super::fixture::{Fixture, definition};

const SETS: [&str; 8] = ["big5", "eucjpms", "ujis", "cp932", "sjis", "koi8u", "dec8", "swe7"];

/// Each set has one row for each block of Unicode, with the characters that the server can convert.
pub async fn texts_and_keys_have_the_characters_of_select(fixture: &Fixture) {
    let Fixture { site, server } = fixture;
    let blocks = [0x20..0x500, 0x2000..0x2700, 0x3000..0x3400, 0x9a00..0x9e00, 0xf900..0xffef];
    let hex = |block: &std::ops::Range<u32>| block.clone().map(|code| format!("{code:04x}")).collect::<String>();
    let insert = |first: usize| -> String {
        let rows = SETS.iter().enumerate().flat_map(|set| blocks.iter().enumerate().map(move |block| (set, block)));
        rows.map(|((table, set), (row, block))| {
            let key = format!("CONVERT(CONCAT({first} + {row}, 'é鷗髙ⅰカ') USING {set})");
            format!("INSERT INTO c{table} VALUES ({key}, CONVERT(_ucs2 x'{}' USING {set}));", hex(block))
        })
        .collect()
    };
    for (table, set) in SETS.iter().enumerate() {
        server.sql(&format!("CREATE TABLE c{table} (k VARCHAR(9) PRIMARY KEY, v TEXT) CHARSET {set}")).await;
    }
    server.sql(&format!("SET sql_mode = ''; {}", insert(0))).await;
    site.create(&definition("texts", &format!("shop.c{{0..{}}}", SETS.len() - 1), "{_from} {k}")).ok();
    site.wait("texts").ok();
    server.sql(&format!("SET sql_mode = ''; {}", insert(blocks.len()))).await;
    site.run("link verify texts").ok();

    let mut expected = BTreeMap::new();
    for table in 0..SETS.len() {
        for row in server.query(&format!("SELECT k, v FROM c{table}")).await {
            expected.insert(format!("db/shop.c{table} {}", row[0]), row[1].clone());
        }
    }
    let documents = fixture.documents("texts").await;
    assert!(documents.keys().eq(expected.keys()), "{:?}", documents.keys());
    for (key, document) in documents {
        let document: serde_json::Value = serde_json::from_str(&document).expect("JSON");
        let difference =
            document["v"].as_str().expect("a text").chars().zip(expected[&key].chars()).find(|it| it.0 != it.1);
        assert!(document["v"] == expected[&key], "{key}: {difference:?}");
    }

    // Each of these characters has two codes, so a look-up cannot try all spellings of the keys.
    server
        .sql("INSERT INTO c3 VALUES ('髙髙髙髙髙髙髙', ''), (_cp932 x'fbfceee0fbfceee0fbfceee0fbfceee0fbfc', '')")
        .await;
    site.wait("texts").ok();
    site.run("link sweep texts").ok();
    site.described("texts", "one key is unknown", |it| it["state"] == "following" && it["bad_rows"] == 1).await;
    let documents = fixture.documents("texts").await;
    assert!([7, 9].iter().all(|count| documents.contains_key(&format!("db/shop.c3 {}", "髙".repeat(*count)))));
}

pub async fn a_strange_value_keeps_its_row(fixture: &Fixture) {
    let Fixture { site, server } = fixture;
    let (rare, year) = fixture.choose(("YEAR(2)", r#""24""#), ("YEAR", "2024"));
    let insert = |id: u8| {
        format!(
            "SET sql_mode = ''; INSERT INTO odd (id, part, text, rare) VALUES (x'ffff0{id}', x'ff', _cp1250 x'6181', 2024)"
        )
    };
    let create = format!(
        "CREATE TABLE odd (id BINARY(3), part BINARY(1), text TEXT CHARSET cp1250, bad TEXT CHARSET ujis DEFAULT NULL,
         rare {rare}, PRIMARY KEY (id, part))"
    );
    server.sql(&format!("{create}; {}; ALTER TABLE odd ADD extras INT", insert(1))).await;
    site.create(&definition("odd", "shop.odd", "{id}/{part}")).ok();
    site.wait("odd").ok();
    server.sql("ALTER TABLE odd DROP extras; ALTER TABLE odd ADD extras JSON NOT NULL").await;
    site.wait("odd").ok();
    let unchecked = fixture.choose("SET check_constraint_checks = 0;", "");
    server.sql(&format!("{unchecked} {}; UPDATE odd SET bad = _ujis x'61a2b0'", insert(2))).await;
    site.wait("odd").ok();

    let extras = fixture.choose(r#""""#, "null");
    let document = |id: &str| {
        let fields = format!(r#""text":"a{}","bad":"a?","rare":{year},"extras":{extras}"#, '\u{81}');
        (format!("__8{id}//w=="), format!(r#"{{"id":"//8{id}","part":"/w==",{fields},"_from":"db/shop.odd"}}"#))
    };
    assert_eq!(fixture.documents("odd").await, BTreeMap::from(["B", "C"].map(document)));
    site.run("link verify odd").ok();
}
