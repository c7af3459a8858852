//! Tests of the pure parts. The tests with real servers check the values of all types.

use std::io::Write;

use trivet_base::runtime::Clock;
use trivet_base::types::LinkId;

use super::cell::{Cell, Storage};
use super::decoder::BinlogDecoder;
use super::fault::BinlogFault;
use super::frames::Frames;
use super::statement::Statement;
use super::targets::{StatementTargets, TableEffect};
use super::trail::Trail;
use super::transactions::{HELD_BYTES_MAX, Transactions};
use crate::context::Context;
use crate::mysql::catalog::TableNameIndex;
use crate::mysql::charset::{Charset, Charsets};
use crate::mysql::foreign_keys::table_name;
use crate::mysql::gtid::Flavor;
use crate::mysql::value::MysqlType;
use crate::source::{Cursor, Event, EventKind, Point, Reference, Scope, SourceKey};

fn scope() -> Scope {
    let link =
        toml::from_str("from = { connections = ['db'], tables = 'shop.{t,U}' }\nto = { table = 't', key = '{i}' }");
    let link = link.unwrap();
    let clock = Clock::system();
    let error = Default::default();
    Scope::all(&Context { name: "in".into(), id: LinkId(1), link, token: 1, clock, error, notes: Default::default() })
        .remove(0)
}

fn random(state: &mut u64, bound: u64) -> u64 {
    *state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
    (*state >> 33) % bound
}

fn event(kind: u8, body: &[u8], has_checksum: bool) -> Vec<u8> {
    let size = 19 + body.len() as u32 + 4 * u32::from(has_checksum);
    let mut bytes = [&[1, 0, 0, 0, kind, 1, 0, 0, 0], &size.to_le_bytes()[..], &[0; 6], body].concat();
    bytes.extend(has_checksum.then_some(crc32fast::hash(&bytes).to_le_bytes()).into_iter().flatten());
    bytes
}

fn payload(events: &[u8], has_checksum: bool) -> Vec<u8> {
    event(40, &[&[2, 1, 0, 0], &zstd::encode_all(events, 1).unwrap()[..]].concat(), has_checksum)
}

const DOCUMENT: &str =
    r#"{"i":-1,"d":-1.50,"t":"-00:00:00.1","v":"é","e":"y","j":{"k":[true,0.5]},"_from":"db/shop.t"}"#;

/// Inserts [`DOCUMENT`] three times: plainly, with MySQL's compression, and with MariaDB's.
fn log(sums: bool) -> Vec<u8> {
    let map = b"\x07\0\0\0\0\0\0\0\x04shop\0\x01t\0\x06\x09\xf6\x13\x0f\xfe\xf5\x08\x04\x02\x01\x09\0\xf7\x01\x01\0\
        \x01\x01\0\x02\x01\x08\x04\x0c\x01i\x01d\x01t\x01v\x01e\x01j\x0a\x01\x08\x06\x05\x02\x01x\x01y";
    let row = b"\0\xff\xff\xff\x7e\xcd\x7f\xff\xff\xf6\x01\xe9\x02\x1f\
        \0\x01\0\x1e\0\x0b\0\x01\0\x02\x0c\0k\x02\0\x12\0\x04\x01\0\x0b\x0a\0\0\0\0\0\0\0\xe0\x3f";
    let rows = |kind, rows: &[u8], sums| {
        let rows = event(kind, &[b"\x07\0\0\0\0\0\0\0\x02\0\x06\x3f", rows].concat(), sums);
        [event(19, map, sums), rows, event(16, &[0; 8], sums)].concat()
    };
    let transaction = |sums| [event(2, &[&[0; 14][..], b"BEGIN"].concat(), sums), rows(30, row, sums)].concat();
    let mut zlib = flate2::write::ZlibEncoder::new(vec![0x81, row.len() as u8], Default::default());
    zlib.write_all(row).unwrap();
    [
        event(4, b"\x04\0\0\0\0\0\0\0binlog.000002", false),
        event(15, &[sums.into()], true),
        event(33, &[1; 25], sums),
        transaction(sums),
        event(42, &[&[2, 0, 0, 0, 0, 2][..], &[2; 16], b"\x04\x04\x06\x02x"].concat(), sums),
        payload(&transaction(false), sums),
        event(162, &[2; 13], sums),
        rows(169, &zlib.finish().unwrap(), sums),
    ]
    .concat()
}

fn documents(scope: &Scope, log: &[u8], piece_bytes: usize) -> Result<Vec<String>, BinlogFault> {
    let charsets = Charsets { names: [(8, "latin1".into())].into(), ..Charsets::default() };
    let names = TableNameIndex::new(&scope.tables, false);
    let mut decoder = BinlogDecoder::new(scope.clone(), Flavor::Mysql, charsets, names, Trail::default());
    let mut frames = Frames::default();
    for piece in log.chunks(piece_bytes) {
        frames.push(piece);
        while let Some((header, body)) = frames.pop()? {
            decoder.decode(header, &body, &|_| None)?;
        }
    }
    let document = |event: Event| match event.kind {
        EventKind::Changed { new, .. } => Some(String::from_utf8(new?.value.ok()?.into()).unwrap()),
        _ => None,
    };
    Ok(decoder.transactions.ready.into_iter().filter_map(document).collect())
}

#[test]
fn events_can_arrive_in_any_pieces() {
    let scope = scope();
    for log in [log(true), log(false)] {
        (1..log.len()).for_each(|piece| assert_eq!(documents(&scope, &log, piece).unwrap(), [DOCUMENT; 3], "{piece}"));
    }
}

#[test]
fn changed_bytes_give_no_panic_and_checksums_no_wrong_row() {
    let scope = scope();
    for sums in [true, false] {
        let log = log(sums);
        for (at, byte) in (0..log.len()).flat_map(|at| [0, 1, 9, 0x80, 0xfe, 0xff, log[at] ^ 1].map(|byte| (at, byte)))
        {
            let mut changed = log.clone();
            changed[at] = byte;
            for document in documents(&scope, &changed, log.len()).unwrap_or_default() {
                assert!(serde_json::from_str::<serde::de::IgnoredAny>(&document).is_ok(), "{document}");
                assert!(!sums || document == DOCUMENT, "{document}");
            }
        }
    }
}

#[test]
fn random_cells_give_valid_json_or_none() {
    use MysqlType::*;
    let state = &mut 1;
    let set = Charset::Standard(encoding_rs::UTF_8);
    for _ in 0..10_000 {
        let bytes: Vec<u8> =
            (0..random(state, 14)).map(|_| (random(state, 256) >> (4 * random(state, 3))) as u8).collect();
        let [a, b] = [20, 9].map(|bound| random(state, bound) as u8);
        let texts = [Text(Charset::Utf32), Enum(set, 1), Set(set), Json, JsonText(set), Inet];
        for kind in [Integer, Float, Double, Decimal(a, b), Bit, Date, Datetime(b), Timestamp(b), Time(b)]
            .into_iter()
            .chain(texts)
        {
            let cell = Cell { kind, storage: Storage::Counted(1), labels: vec![b"x".into()] };
            let mut json = Vec::new();
            if cell.decode(&bytes).is_some_and(|value| kind.write(&value, &mut json).is_ok()) {
                assert!(serde_json::from_slice::<serde::de::IgnoredAny>(&json).is_ok(), "{kind:?} {bytes:?}");
            }
        }
    }
}

#[test]
fn unknown_events_incidents_and_repeated_gtids_stop_the_link() {
    for (kind, fault) in [
        (99, BinlogFault::Unknown(99)),
        (26, BinlogFault::Incident),
        (34, BinlogFault::NoGtid),
        (33, BinlogFault::NoGtid),
    ] {
        assert_eq!(documents(&scope(), &[log(true), event(kind, &[1; 25], true)].concat(), 100), Err(fault));
    }
}

#[test]
fn a_compressed_transaction_gives_events_before_its_end_arrives() {
    let bytes = payload(&event(29, &[7; 8_000], false).repeat(1_000), false);
    let mut frames = Frames::default();
    let counts = <[_; 2]>::from(bytes.split_at(bytes.len() / 2)).map(|half| {
        frames.push(half);
        std::iter::from_fn(|| frames.pop().unwrap()).count()
    });
    assert!(counts[0] > 100 && counts[0] + counts[1] == 1_001, "{counts:?}");
}

fn targets(text: &str, mode: u64, schema: &str) -> StatementTargets {
    let Statement::Other(targets) = Statement::classify(text, mode, schema) else { panic!("{text}") };
    targets
}

#[test]
fn statements_name_their_tables() {
    for (text, mode, schema, expected) in [
        ("TRUNCATE T", 0, "shop", "t"),
        ("TRUNCATE t", 0, "other", ""),
        ("TRUNCATE other.t", 0, "shop", ""),
        ("TRUNCATE TABLE .t", 0, "shop", "t"),
        ("/* it's */ TRUNCATE `shop` /**/ . -- t\n `U` # t", 0, "", "u"),
        ("/*!40000 TRUNCATE shop*/./*M!100100t*/", 0, "", "t"),
        ("RENAME TABLE t TO _t_old, _u_new TO u", 0, "shop", "tu"),
        ("ALTER TABLE x EXCHANGE PARTITION p WITH TABLE shop.t", 0, "", "t"),
        (r#"ALTER TABLE `t``u` COMMENT 'é\' t ''u', COMMENT "t""#, 0, "shop", ""),
        (r#"ALTER TABLE "t" COMMENT '\', RENAME u"#, 0x10_0004, "shop", "tu"),
        ("ALTER TABLE x ADD t INT, ADD FOREIGN KEY (t) REFERENCES u (id)", 0, "shop", ""),
        ("DROP SCHEMA /*!32312 IF EXISTS*/ `shop`", 0, "", "tu"),
        ("CREATE OR REPLACE DATABASE shop", 0, "", "tu"),
        ("CREATE DATABASE IF NOT EXISTS shop", 0, "", ""),
        ("DROP DATABASE t", 0, "shop", ""),
        ("DROP TABLE IF EXISTS `t`,u", 0, "shop", "tu"),
        ("CREATE OR REPLACE TABLE shop.t (u INT)", 0, "shop", "t"),
        ("CREATE DEFINER=`a`@`%` TRIGGER x AFTER INSERT ON t FOR EACH ROW DELETE FROM u", 0, "shop", ""),
        ("ANALYZE TABLE t", 0, "shop", ""),
        ("ANALYZE DELETE FROM t", 0, "shop", "t"),
        ("REPLACE INTO percona.checksums SELECT COUNT(*) FROM t", 0, "shop", ""),
        ("INSERT IGNORE shop.t SELECT * FROM u", 0, "shop", "t"),
        ("UPDATE x SET t = (SELECT 1 FROM u)", 0, "shop", ""),
        ("UPDATE x JOIN y ON x.set = CAST(1 AS CHAR CHARACTER SET utf8), t SET v = 1", 0, "shop", "t"),
        ("DELETE t FROM (SELECT 1 FROM x WHERE 1) y, t WHERE id IN (SELECT id FROM u)", 0, "shop", "t"),
    ] {
        let found = targets(text, mode, schema);
        let is_changed = |name: &&str| {
            let table = table_name("shop", name);
            found.effect_on(&table).has(TableEffect::ROWS) || found.columns.iter().any(|(changed, _)| *changed == table)
        };
        assert_eq!(["t", "u"].into_iter().filter(is_changed).collect::<String>(), expected, "{text}");
        text.char_indices().for_each(|(at, _)| drop(targets(&text[..at], mode, schema)));
    }
}

#[test]
fn only_some_statements_change_rows_or_foreign_keys() {
    for (text, expected) in [
        ("CREATE UNIQUE INDEX i ON t (v)", ""),
        ("CREATE TABLE IF NOT EXISTS t (id INT PRIMARY KEY)", ""),
        ("ALTER TABLE t ADD INDEX (a, b), DROP KEY k, ALGORITHM = INPLACE, LOCK = NONE", ""),
        ("ALTER TABLE t ENGINE = InnoDB, COMMENT 'x', ALTER COLUMN v SET DEFAULT 1", ""),
        (
            "ALTER TABLE t REORGANIZE PARTITION p INTO (PARTITION a VALUES LESS THAN (9), PARTITION b VALUES LESS THAN (10))",
            "",
        ),
        ("ALTER TABLE t ADD CONSTRAINT c FOREIGN KEY (p) REFERENCES u (id)", ""),
        ("ALTER TABLE t ADD FOREIGN KEY (p) REFERENCES u (id) ON DELETE SET NULL", "keys"),
        ("ALTER TABLE t DROP FOREIGN KEY c", "constraint"),
        ("ALTER IGNORE TABLE t ADD UNIQUE (v)", "rows"),
        ("ALTER TABLE t ADD INDEX (v), DROP w", "column"),
        ("ALTER TABLE t ADD COLUMN w INT NOT NULL DEFAULT 1 AFTER id, ADD x ENUM('a')", ""),
        ("ALTER TABLE t MODIFY COLUMN `w` VARCHAR(9) NULL", "column"),
        ("ALTER TABLE t ADD w INT PRIMARY KEY", "rows"),
        ("ALTER TABLE t DROP PRIMARY KEY", "rows"),
        ("ALTER TABLE t DROP PARTITION p", "rows"),
        ("ALTER TABLE t ADD CHECK (json_valid(v))", "rows"),
        ("ALTER TABLE t COMMENT 'x' ENGINE = BLACKHOLE", "rows keys"),
        ("ALTER TABLE t RENAME COLUMN a TO b", "keys column column"),
        ("INSERT INTO t VALUES (1)", "rows"),
        ("INSERT INTO t VALUES (1) ON DUPLICATE KEY UPDATE id = 2", "rows cascades"),
        ("SET STATEMENT max_statement_time = 1 FOR DELETE FROM t", "rows cascades keys"),
    ] {
        let targets = targets(text, 0, "shop");
        let effect = targets.effect_on(&table_name("shop", "t"));
        let parts = [
            (TableEffect::ROWS, "rows"),
            (TableEffect::CASCADES, "cascades"),
            (TableEffect::KEYS, "keys"),
            (TableEffect::DROPS_CONSTRAINT, "constraint"),
        ];
        let mut found: Vec<&str> = parts.iter().filter(|(part, _)| effect.has(*part)).map(|(_, name)| *name).collect();
        found.extend(targets.columns.iter().map(|_| "column"));
        assert_eq!(found.join(" "), expected, "{text}");
    }
}

#[test]
fn early_mysql_logs_no_sign_for_a_year() {
    // YEAR, INT UNSIGNED and INT, with the signs of two columns or of three.
    for (signs, years_have_signs) in [(0x80, false), (0xc0, true)] {
        let map = [&b"\x03\x0d\x03\x03\0\0\x01\x01"[..], &[signs], b"\x04\x06\x01y\x01u\x01s"].concat();
        let columns =
            super::table_map::columns(super::input::Input(&map), Flavor::Mysql, years_have_signs, &Charsets::default());
        let storages: Vec<Storage> = columns.unwrap().cells.iter().map(|cell| cell.storage).collect();
        assert!(storages == [Storage::Year, Storage::Fixed(4), Storage::Signed(4)]);
    }
}

#[test]
fn cascades_follow_a_part_of_their_transaction_and_keep_the_numbers_of_its_rows() {
    let mut log = Transactions::new(2);
    let parent = Reference {
        columns: ["p".to_owned()].into(),
        values: vec!["1".into()],
        is_exact: true,
        deletes_children: true,
    };
    for (number, rows, expected) in [(1, 0, &[1][..]), (2, 2, &[1, 2, 2])] {
        begin(&mut log, number, Statement::Begin);
        log.cascades().unwrap().add_children(0, parent.clone());
        (0..rows).for_each(|_| log.change(row("k")).unwrap());
        log.statement(Statement::Commit).unwrap();

        assert_eq!(log.ready.pop_back().unwrap().span.end, Point(number + 1, 0));
        let Event { span, kind } = log.ready.pop_back().unwrap();
        assert!(span.start == span.end && kind == EventKind::Cascaded { table: 0, parent: Some(parent.clone()) });
        assert!(log.ready.drain(..).map(|event| event.span.end).eq(expected.iter().map(|row| Point(number, *row))));
    }
}

fn row(key: impl Into<bytes::Bytes>) -> EventKind {
    EventKind::Changed { table: 1, old: Some(SourceKey::Valid(key.into())), new: None }
}

fn begin(log: &mut Transactions, number: u64, first: Statement) {
    log.begin(Flavor::Mariadb.span("0-1".into(), number).unwrap()).unwrap();
    log.statement(first).unwrap();
}

#[test]
fn exactly_the_committed_rows_appear_with_new_spans() {
    let state = &mut 2;
    let mut log = Transactions::new(2);
    let mut prepared = Vec::new();
    let mut cursor = Cursor::default();
    for number in 1..2_000 {
        let kind = random(state, 3);
        let commits = random(state, 4) > 0;
        let mut rows = Vec::new();
        if kind == 0 && !prepared.is_empty() {
            let id;
            (id, rows) = prepared.swap_remove(random(state, prepared.len() as u64) as usize);
            begin(&mut log, number, if commits { Statement::XaCommit(id) } else { Statement::XaRollback(id) });
        } else {
            begin(&mut log, number, if kind == 1 { Statement::XaStart } else { Statement::Begin });
            let mut savepoints = Vec::new();
            for step in 0..random(state, 12) {
                let at = random(state, 6) as usize;
                if let Some(copy) = savepoints.get(at) {
                    rows.clone_from(copy);
                    savepoints.truncate(at + 1);
                    log.statement(Statement::RollbackTo(at.to_string())).unwrap();
                } else if at == savepoints.len() {
                    savepoints.push(rows.clone());
                    log.statement(Statement::Savepoint(at.to_string())).unwrap();
                } else {
                    rows.push(row(format!("{number} {step}")));
                    log.change(rows[rows.len() - 1].clone()).unwrap();
                }
            }
            if kind == 1 {
                prepared.push((number.to_string(), std::mem::take(&mut rows)));
                log.statement(Statement::XaEnd(number.to_string())).and(log.statement(Statement::XaPrepare)).unwrap();
            } else {
                log.statement(if commits { Statement::Commit } else { Statement::Rollback }).unwrap();
            }
        }
        for expected in rows.into_iter().filter(|_| commits).chain([EventKind::Passed]) {
            let event = log.ready.pop_front().unwrap();
            assert!(event.kind == expected && !cursor.contains(&event.span), "{number}: {event:?}");
            cursor.add(&event.span);
        }
    }
}

#[test]
fn large_transactions_hold_back_a_bounded_part() {
    let large = row(vec![0; HELD_BYTES_MAX / 4]);
    let mut log = Transactions::new(2);
    begin(&mut log, 1, Statement::XaStart);
    (0..256).for_each(|_| log.change(large.clone()).unwrap());
    log.statement(Statement::XaEnd("x".into())).and(log.statement(Statement::XaPrepare)).unwrap();
    begin(&mut log, 2, Statement::XaCommit("x".into()));
    begin(&mut log, 3, Statement::XaCommit("unknown".into()));
    let expected = [EventKind::Passed, EventKind::Altered(vec![1]), EventKind::Altered(vec![0, 1])];
    assert!(log.ready.drain(..).map(|event| event.kind).eq(expected));

    begin(&mut log, 4, Statement::Begin);
    (0..256).for_each(|_| log.change(large.clone()).unwrap());
    assert_eq!(log.ready.len(), 253);
    assert_eq!(log.statement(Statement::Rollback), Err(BinlogFault::LateRollback));
}
