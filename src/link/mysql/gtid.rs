//! GTIDs as cursors.
//!
//! | server | stream | a complete transaction adds |
//! |---|---|---|
//! | MySQL | `UUID` or `UUID:TAG` | itself, because a set can have gaps that fill later |
//! | MariaDB | `DOMAIN-SERVER` | all numbers up to its own, because the servers of a domain share one sequence |
//!
//! Streams that begin with `@` describe the files and the history of the log, and have no transactions.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::BufMut;

use crate::source::{Cursor, Point, Span};

/// The kind of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flavor {
    /// MySQL 8.0 or later, whose GTIDs begin with a UUID.
    Mysql,
    /// MariaDB 10.5 or later, whose GTIDs begin with a domain.
    Mariadb,
}

impl Flavor {
    /// The span of a complete transaction.
    pub fn span(self, stream: Arc<str>, number: u64) -> Option<Span> {
        let start = Point(if self == Flavor::Mysql { number } else { 0 }, 0);
        Some(Span { stream, start, end: Point(number.checked_add(1)?, 0) })
    }

    /// The start of the statement that changes a setting. Only MySQL keeps the value after a restart.
    pub fn set_statement(self) -> &'static str {
        if self == Flavor::Mysql { "SET PERSIST" } else { "SET GLOBAL" }
    }

    /// Parses a list of GTIDs as the server prints it.
    pub fn parse(self, text: &str) -> Option<Cursor> {
        let mut cursor = Cursor::default();
        for item in text.split(',').map(str::trim).filter(|item| !item.is_empty()) {
            if self == Flavor::Mariadb {
                let (stream, number) = item.rsplit_once('-')?;
                origin(stream)?;
                cursor.add(&self.span(stream.into(), number.parse().ok()?)?);
                continue;
            }

            let (uuid, parts) = item.split_once(':')?;
            let mut stream: Arc<str> = uuid.into();
            for part in parts.split(':') {
                if part.starts_with(|c: char| c.is_ascii_digit()) {
                    let (first, last) = part.split_once('-').unwrap_or((part, part));
                    let last = self.span(stream.clone(), last.parse().ok()?)?;
                    cursor.add(&Span { start: Point(first.parse().ok()?, 0), ..last });
                } else {
                    stream = format!("{uuid}:{part}").into();
                }
            }
        }
        Some(cursor)
    }

    /// Whether a server with these transactions has each one of which `applied` has a part.
    pub fn has(self, server: &Cursor, applied: &Cursor) -> bool {
        let has = |(stream, start, end): Interval<'_>| server.contains(&Span { stream: stream.into(), start, end });
        match self {
            Flavor::Mysql => applied.transactions().all(has),
            // A replica that began with a backup does not know the former primaries of a domain.
            Flavor::Mariadb => newest(applied.transactions()).is_some_and(|newest| newest.into_iter().all(has)),
        }
    }
}

type Interval<'a> = (&'a str, Point, Point);

/// The part of a cursor in the streams that pass a test.
pub fn only(cursor: &Cursor, is_kept: impl Fn(&str) -> bool) -> Cursor {
    let kept = cursor.intervals().filter(|(stream, ..)| is_kept(stream));
    kept.map(|(stream, start, end)| Span { stream: stream.into(), start, end }).collect()
}

/// The domain and the server of a stream of MariaDB.
pub fn origin(stream: &str) -> Option<(u32, u32)> {
    let (domain, server) = stream.split_once('-')?;
    Some((domain.parse().ok()?, server.parse().ok()?))
}

/// The last interval of each domain.
fn newest<'a>(intervals: impl Iterator<Item = Interval<'a>>) -> Option<Vec<Interval<'a>>> {
    let mut domains = BTreeMap::new();
    for interval in intervals {
        let newest = domains.entry(origin(interval.0)?.0).or_insert(interval);
        *newest = std::cmp::max_by_key(*newest, interval, |it| it.2);
    }
    Some(domains.into_values().collect())
}

/// The last complete transaction of each domain. The text has only digits, hyphens and commas.
pub fn mariadb_position(cursor: &Cursor) -> Option<String> {
    let complete = cursor.transactions().filter(|(_, start, end)| *start == Point::default() && end.0 > 0);
    let gtid = |(stream, _, end): Interval<'_>| {
        let (domain, server) = origin(stream)?;
        Some(format!("{domain}-{server}-{}", end.0 - 1))
    };
    Some(newest(complete)?.into_iter().map(gtid).collect::<Option<Vec<_>>>()?.join(","))
}

/// The complete transactions in MySQL's binary form. Only servers that have tags know the form with tags.
pub fn mysql_set(cursor: &Cursor) -> Option<Vec<u8>> {
    let mut streams = BTreeMap::<_, Vec<_>>::new();
    for (stream, start, end) in cursor.transactions().filter(|(_, start, end)| start.0 < end.0) {
        streams.entry(stream.split_once(':').unwrap_or((stream, ""))).or_default().push([start.0, end.0]);
    }

    let has_tags = streams.keys().any(|(_, tag)| !tag.is_empty());
    let count = streams.len() as u64;
    let mut out = Vec::new();
    out.put_u64_le(if has_tags { (1 << 56) | (count << 8) | 1 } else { count });
    for ((uuid, tag), intervals) in streams {
        out.put_u128(u128::from_str_radix(&uuid.replace('-', ""), 16).ok()?);
        if has_tags {
            out.put_u8(u8::try_from(tag.len() * 2).ok()?);
            out.put_slice(tag.as_bytes());
        }
        out.put_u64_le(intervals.len() as u64);
        intervals.into_iter().flatten().for_each(|number| out.put_u64_le(number));
    }
    Some(out)
}

/// The usual text of a UUID.
pub fn uuid(bytes: [u8; 16]) -> String {
    let mut text = format!("{:032x}", u128::from_be_bytes(bytes));
    [20, 16, 12, 8].into_iter().for_each(|at| text.insert(at, '-'));
    text
}

/// The number in the name of a file of the log, such as `binlog.000007`.
pub fn file_number(name: &str) -> Option<u32> {
    name.rsplit_once('.')?.1.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::Flavor::{Mariadb, Mysql};
    use super::*;

    const A: &str = "00000000-0000-0000-0000-00000000000a";

    fn with_part(flavor: Flavor, text: &str, stream: &str, number: u64) -> Cursor {
        let mut cursor = flavor.parse(text).unwrap();
        cursor.add(&Span { stream: stream.into(), start: Point(number, 0), end: Point(number, 3) });
        cursor.add(&Span::until(&"@file".into(), Point(9, 9)));
        cursor
    }

    #[test]
    fn mariadb_resumes_before_an_incomplete_transaction() {
        for (complete, stream, number, expected) in [
            ("", "0-1", 1, ""),
            ("0-1-7", "0-1", 8, "0-1-7"),
            ("0-1-7", "0-1", 100, "0-1-7"),
            ("0-1-7", "0-2", 8, "0-1-7"),
            ("0-1-7,0-2-9,5-1-2", "0-1", 10, "0-2-9,5-1-2"),
        ] {
            assert_eq!(mariadb_position(&with_part(Mariadb, complete, stream, number)).unwrap(), expected);
        }
    }

    #[test]
    fn mysql_requests_gaps_and_incomplete_transactions() {
        let numbers = |all: &[u64]| all.iter().flat_map(|number| number.to_le_bytes()).collect::<Vec<_>>();
        let expected = [numbers(&[1]), 10u128.to_be_bytes().to_vec(), numbers(&[2, 1, 4, 7, 8])].concat();
        for number in [4, 5, 8] {
            assert_eq!(mysql_set(&with_part(Mysql, &format!("{A}:1-3:7"), A, number)).unwrap(), expected);
        }
        assert_eq!(mysql_set(&with_part(Mysql, "", A, 1)).unwrap(), [0; 8]);
        assert_eq!(Mysql.parse(&format!("{A}:1:x:2-3")), Mysql.parse(&format!("{A}:x:2:3,\n{A}:1")));
        assert_eq!(Mysql.parse(&format!("{A}:{}", u64::MAX)), None);
    }

    #[test]
    fn a_server_must_have_each_begun_transaction() {
        let applied = with_part(Mariadb, "0-1-7,0-2-9", "0-2", 10);
        let has = |server| Mariadb.has(&Mariadb.parse(server).unwrap(), &applied);
        assert_eq!(["0-2-10", "0-2-9,0-3-50", "1-2-10", ""].map(has), [true, false, false, false]);
        let applied = with_part(Mysql, &format!("{A}:1-3"), A, 5);
        let has = |server| Mysql.has(&Mysql.parse(&format!("{A}:{server}")).unwrap(), &applied);
        assert_eq!(["1-3:5", "1-4", "2-9", "x:1-9"].map(has), [true, false, false, false]);
        assert!(!Mariadb.has(&Mariadb.parse("0-1-9").unwrap(), &applied));
    }
}
