//! Primary keys of each type, with neighbours that a double or another collation cannot distinguish.

use super::fixture::{Fixture, definition};

/// A type, and its value for the numbers `n` from 0 to 11.
const KEYS: [(&str, &str); 15] = [
    ("BIGINT UNSIGNED", "18446744073709551615 - n"),
    ("BIGINT", "-9223372036854775807 + n"),
    ("DECIMAL(40,20)", "10000000000000000000 + n * 0.00000000000000000001"),
    ("FLOAT", "n / 10"),
    ("BIT(64)", "18446744073709551615 - n"),
    ("YEAR", "n"),
    ("DATE", "IF(n < 6, CONCAT('0000-00-', n), CONCAT('2023-02-', 20 + n))"),
    ("TIMESTAMP(6)", "IF(n = 0, '0000-00-00', CONCAT('2024-01-01 00:00:00.0000', 10 + n))"),
    ("TIME(2)", "SEC_TO_TIME((n - 9) / 100)"),
    ("VARCHAR(9) COLLATE latin1_german2_ci", "CONCAT(ELT(1 + n % 4, 'ä', 'B', 'c', ''''), n)"),
    ("CHAR(9) COLLATE utf8mb4_bin", "CONCAT(ELT(1 + n % 4, 'a', 'A', '😀', '😁'), n DIV 4)"),
    ("BINARY(3)", "CHAR(n * 23)"),
    ("ENUM('z','y','x','3','2','1','a','b','c','f','e','d')", "n + 1"),
    ("SET('z','y','a','b')", "n + 1"),
    ("UUID", "CONCAT(HEX(n), '0000000-0000-1000-8000-00000000000', HEX(15 - n))"),
];

pub async fn chunks_and_lookups_find_each_row_once(fixture: &Fixture) {
    let Fixture { site, server } = fixture;
    let keys = &KEYS[..KEYS.len() - fixture.choose(0, 1)];
    let mut session = server.session().await;
    let numbers: Vec<_> = (0..12).map(|n| format!("({n})")).collect();
    session
        .sql(&format!(
            "SET sql_mode = 'ALLOW_INVALID_DATES'; CREATE TABLE numbers (n INT); INSERT INTO numbers VALUES {}",
            numbers.join(",")
        ))
        .await;
    for (table, (kind, value)) in keys.iter().enumerate() {
        // Eleven rows fill a chunk.
        let primary = ["a", "b DESC, a", "a DESC, b"][table % 3];
        let statements = format!(
            "CREATE TABLE k{table} (a {kind} NOT NULL, b INT, filler LONGTEXT, PRIMARY KEY ({primary}));
             INSERT INTO k{table} SELECT {value}, n % 2, REPEAT('x', 200000) FROM numbers"
        );
        session.sql(&statements).await;
    }
    let tables = format!("shop.k{{0..{}}}", keys.len() - 1);
    session.sql("SET GLOBAL log_output = 'TABLE', GLOBAL long_query_time = 0, GLOBAL slow_query_log = ON").await;
    site.create(&definition("keys", &tables, "{_from} {a} {b}")).ok();
    site.wait("keys").ok();
    assert_eq!(site.run("link verify keys -o json").json()["verification"]["rows"], 12 * keys.len());
    assert_eq!(fixture.documents("keys").await.len(), 12 * keys.len());
    // Only a SET makes the server read the rows before a chunk.
    let scans = "SELECT DISTINCT REGEXP_SUBSTR(CONVERT(sql_text USING utf8mb4), 'k[0-9]+') FROM mysql.slow_log
        WHERE sql_text LIKE '%FORCE INDEX%LIMIT%' AND rows_examined > rows_sent + 1";
    assert_eq!(session.query(scans).await, [["k13"]]);

    for table in 0..keys.len() {
        session.sql(&format!("SET sql_log_bin = 1; DELETE FROM k{table} WHERE b = 0; SET sql_log_bin = 0; DELETE FROM k{table} LIMIT 1")).await;
    }
    let found = site.run("link verify keys -o json").json_whatever()["verification"].clone();
    assert!(found["extra"] == keys.len() && found["missing"] == 0 && found["different"] == 0, "{found}");
}
