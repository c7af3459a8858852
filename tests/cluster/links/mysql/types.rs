//! The extremes of each type. One table has them all, because the log's description of a column depends on the others.

use std::collections::BTreeMap;

use serde_json::value::RawValue;

use super::fixture::{Fixture, definition};

/// Each line has a type, and values as `SQL => JSON`, or as one text if both are alike.
const COMMON: &str = r#"
YEAR | 0 | 1901 | 2155
TINYINT | -128 | 127 | -1
TINYINT UNSIGNED | 255 | 0
BIT(1) | 0 | 1
SMALLINT | -32768 | 32767
SMALLINT UNSIGNED | 65535
MEDIUMINT | -8388608 | 8388607 | -1
MEDIUMINT UNSIGNED | 16777215
FLOAT | 1.2345678 | 16777217 => 16777216.0 | -3.402823e38 => -3.402823e+38 | 1e-45 | 0.0
FLOAT(7,2) UNSIGNED | 12345.67
DOUBLE(10,2) | 4.56 | 1.14 | -0.5 | 7.0
POINT | POINT(1, 2) => "AAAAAAEBAAAAAAAAAAAA8D8AAAAAAAAAQA=="
DOUBLE | 0.30000000000000004 | -1.7976931348623157e+308 | 5e-324
INT | -2147483648 | 2147483647
INT(12) ZEROFILL | 4294967295 | 7
DECIMAL(65,30) | -99999999999999999999999999999999999.999999999999999999999999999999 | 0.000000000000000000000000000001
DECIMAL(18,9) | 100000000.000000001 | -0.500000000
DECIMAL(10,0) | -1000000000 | 0
DECIMAL(2,2) | -0.01 | 0.00
DECIMAL(8,2) ZEROFILL | 1.50 | 0.00
BIGINT | -9223372036854775808 | 9223372036854775807
BIGINT UNSIGNED | 18446744073709551615
BOOL | TRUE => 1 | 2
BIT(9) | 257
BIT(64) | 18446744073709551615 | 1
DATE | "0000-00-00" | "0001-01-01" | "9999-12-31" | "2024-00-05" | "2023-02-31"
DATETIME | "0000-00-00 00:00:00" | "9999-12-31T23:59:59" | "1000-01-01T00:00:00"
DATETIME(1) | "2024-02-29T01:02:03.4" | "2024-02-00 01:02:03.0"
DATETIME(4) | "1969-12-31T23:59:59.0001"
DATETIME(6) | "9999-12-31T23:59:59.999999"
TIMESTAMP NULL | "0000-00-00 00:00:00" | '1970-01-01 08:00:01' => "1970-01-01T00:00:01Z"
TIMESTAMP(3) NULL | '2024-03-01 07:00:00.01' => "2024-02-29T23:00:00.010Z"
TIMESTAMP(6) NULL | '2038-01-19 11:14:07.999999' => "2038-01-19T03:14:07.999999Z"
TIME | "-838:59:59" | "838:59:59" | "00:00:00" | "-00:00:01"
TIME(1) | "-00:00:00.1" | "-01:00:59.9" | "-02:00:00.0"
TIME(2) | "-00:00:00.01" | "24:00:00.99"
TIME(3) | "-100:00:00.001"
TIME(5) | "-838:59:58.99999"
TIME(6) | "-00:00:00.000001" | "12:34:56.789012"
CHAR(5) | 'a  ' => "a" | "" | " 😀"
CHAR(255) | "long"
VARCHAR(63) | "a  " | '\0\n"\\' => "\u0000\n\"\\"
VARCHAR(64) | "订单😀"
TINYTEXT CHARSET latin1 | "€éÿ"
TEXT CHARSET gbk | "订单"
MEDIUMTEXT CHARSET utf8mb3 | "ß"
LONGTEXT | "{}"
CHAR(4) CHARSET ucs2 | 'Ġ ' => "Ġ"
CHAR(4) CHARSET utf32 | "😀"
VARCHAR(4) CHARSET utf16 | "😀"
VARCHAR(4) CHARSET utf16le | "a😀"
VARCHAR(4) CHARSET sjis | "表ｱ"
VARCHAR(4) CHARSET ujis | "注文"
VARCHAR(4) CHARSET big5 | "訂單"
VARCHAR(4) CHARSET euckr | "주문"
VARCHAR(4) CHARSET cp1251 | "Жё"
VARCHAR(4) CHARSET latin2 | "Łč"
BINARY(4) | x'01' => "AQAAAA==" | '' => "AAAAAA==" | x'00002020' => "AAAgIA=="
VARBINARY(300) | x'ff00' => "/wA=" | ""
LONGBLOB | x'00' => "AA=="
ENUM('a,b','it''s','😀','2') | "a,b" | "it's" | "😀" | "2" | 'other' => ""
ENUM('é','x') CHARSET latin1 | "é"
SET('a','b','c','d','e','f','g','h','ü') | "" | 'ü,a' => "a,ü"
SET('é','x') CHARSET utf16 | "é,x"
INT INVISIBLE | -5
JSON | '{"a": [1, true, null, "x \\" y\\\\"], "b": {}}' => {"a":[1,true,null,"x \" y\\"],"b":{}} | 'null' => null | '"é"' => "é"
JSON | '[-32769, 65535, 18446744073709551615, 0.1]' => [-32769,65535,18446744073709551615,0.1] | '[]' => []"#;

const MARIADB: &str = r#"
UUID | "123e4567-e89b-12d3-a456-426614174000" | "00000000-0000-0000-0000-000000000000" | "018f3c2e-7b1a-7c3d-9e4f-0123456789ab"
INET6 | "::" | "2001:db8::" | "::ffff:192.0.2.1" | "2001:db8:0:1:1:1:1:1"
TEXT COMPRESSED | "" | "é" | REPEAT('x', 120) => "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"
VARBINARY(255) COMPRESSED | x'ff' => "/w=="
INET4 | "192.0.2.0" | "0.0.0.0"
VARCHAR(4) COLLATE utf8mb4_uca1400_ai_ci | "é"
JSON | '{"z": 1.10,\n"a": 123456789012345678901234567890}' => {"z":1.10,"a":123456789012345678901234567890}"#;

const MYSQL: &str = r#"
VARCHAR(4) CHARSET gb18030 | "订😀ß"
JSON | JSON_ARRAY(1.10, -0.5, 1e0, 1e14, 1e15, 1e-15, 1e-16) => [1.10,-0.5,1.0,100000000000000.0,1e15,0.000000000000001,1e-16]
JSON | JSON_ARRAY(DATE '2024-01-02', TIME '-01:02:03.5', x'ff') => ["2024-01-02","-01:02:03.500000","base64:type15:/w=="]
JSON | JSON_OBJECT('bb', TIMESTAMP '2024-01-02 03:04:05', 'c', '\0') => {"c":"\u0000","bb":"2024-01-02 03:04:05.000000"}"#;

const ROWS: usize = 6;

pub async fn copy_and_log_give_the_expected_bytes(fixture: &Fixture) {
    let Fixture { site, server } = fixture;
    let labels = |count| (0..count).map(|n| format!("'l{n}'")).collect::<Vec<_>>().join(",");
    let (own, many, members) = (fixture.choose(MARIADB, MYSQL), labels(300), labels(64));
    let text = format!("ENUM({many}) | \"l299\"\nSET({members}) | \"l0,l63\"{COMMON}{own}");
    let columns: Vec<Vec<&str>> = text.lines().map(|line| line.split(" | ").collect()).collect();
    let case = |column: usize, row: usize| {
        let case = columns[column].get(1 + row % ROWS).copied().unwrap_or("null");
        case.split_once(" => ").unwrap_or((case, case))
    };
    let list = |part: &dyn Fn(usize) -> String| (0..columns.len()).map(part).collect::<Vec<_>>().join(",");
    let insert = |row: usize| {
        let (names, values) = (list(&|n| format!("c{n}")), list(&|n| case(n, row).0.to_owned()));
        format!(
            "SET sql_mode = 'ALLOW_INVALID_DATES'; INSERT INTO types (id, place, odd, {names}) VALUES ({row}, POINT(1, 2), 'x', {values});"
        )
    };
    // Each of these indexes adds a hidden column.
    let (odd, index) = fixture.choose(
        ("VARCHAR(255) COMPRESSED CHARSET latin1", "UNIQUE (`a``:b?`)"),
        ("TEXT CHARSET dec8", "INDEX ((id + 1))"),
    );
    let create = format!(
        "CREATE TABLE types (id INT PRIMARY KEY, place POINT, odd {odd}, `a``:b?` TEXT, twice INT AS (id * 2) VIRTUAL,
         thrice INT AS (id * 3) STORED, free JSON, {}, {index});",
        list(&|n| format!("c{n} {}", columns[n][0]))
    );
    server.sql(&(create + &(0..ROWS).map(insert).collect::<String>())).await;
    site.create(&(definition("types", "shop.types", "{id}") + "to.exclude = ['place', 'odd']")).ok();
    site.wait("types").ok();
    server.sql(&(ROWS..2 * ROWS).map(insert).collect::<String>()).await;
    fixture.compress().await;
    server.sql(&(3 * ROWS..4 * ROWS).map(insert).collect::<String>()).await;
    server
        .sql(&format!("SET sql_mode = 'ALLOW_INVALID_DATES'; UPDATE types SET id = id - {ROWS} WHERE id >= 3 * {ROWS}"))
        .await;
    // Doubles of all sizes in a large array, which the verification compares with the server's text.
    let doubles =
        (-1074..1024).flat_map(|power| [1.0, -1.1, 1.37, 1.5].map(|it| format!("{:e}", it * f64::from(power).exp2())));
    let doubles = doubles.collect::<Vec<_>>().join(",");
    let bytes = fixture.choose("0", "CAST(REPEAT('x', 200) AS BINARY)");
    server
        .sql(&format!(
            "UPDATE types SET free = JSON_OBJECT('a', JSON_ARRAY(-0e0, -70000, {bytes}, {doubles})) WHERE id = {ROWS}"
        ))
        .await;
    assert_eq!(site.wait("types").code, 0, "{}{}", site.run("link bad types").said(), site.describe("types"));

    let (documents, mut wrong) = (fixture.documents("types").await, Vec::new());
    assert_eq!(documents.len(), 3 * ROWS);
    for row in 0..3 * ROWS {
        let document = &documents[&row.to_string()];
        let start = format!(r#"{{"id":{row},"a`:b?":null,"twice":{},"thrice":{},"free":"#, row * 2, row * 3);
        assert!(document.starts_with(&start), "{document:.200}");
        let fields: BTreeMap<String, &RawValue> = serde_json::from_str(document).expect("JSON");
        assert_eq!(fields.len(), columns.len() + 6, "{:?}", fields.keys());
        for (n, column) in columns.iter().enumerate() {
            let (found, expected) = (fields[&format!("c{n}")].get(), case(n, row).1);
            wrong.extend(
                (found != expected).then(|| format!("row {row}, {:.40}: {found} is not {expected}", column[0])),
            );
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    site.run("link verify types").ok();
    site.run("link drop types --yes").ok();
}
