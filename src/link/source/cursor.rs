//! The part of a log that has been read.
//!
//! A log has named *streams* of numbered transactions, and a transaction has numbered rows. A cursor is a set of rows,
//! so it can end inside a transaction, and two cursors can be compared and combined without their server.
//!
//! | source | stream | number of a transaction |
//! |---|---|---|
//! | MySQL, MariaDB | the origin in a GTID | the number in a GTID |
//! | PostgreSQL | the cluster | the position of the commit |
//! | Kafka | a partition | an offset |
//!
//! A stream whose name begins with `@` has no transactions. A source uses its end to remember a value that only grows.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

/// The stream whose end identifies the newest commit that a cursor of PostgreSQL has.
pub const COMMIT_STREAM: &str = "@commit";

/// Whether the points of a stream count transactions and their rows.
pub fn has_transactions(stream: &str) -> bool {
    !stream.starts_with('@')
}

/// A point in a stream: the number of a transaction, and how many of its rows precede the point.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Point(pub u64, pub u64);

/// The rows of a stream between two points.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Span {
    /// The name of the stream.
    pub stream: Arc<str>,
    /// The point before the first row.
    pub start: Point,
    /// The point after the last row. Transaction `n` ends at `Point(n + 1, 0)`.
    pub end: Point,
}

impl Span {
    /// All rows of a stream before a point.
    pub fn until(stream: &Arc<str>, end: Point) -> Span {
        Span { stream: stream.clone(), start: Point::default(), end }
    }
}

/// A set of rows of a log. The intervals of a stream are sorted and not empty, and do not touch.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cursor(BTreeMap<String, Vec<(Point, Point)>>);

impl Cursor {
    /// Adds the rows of a span.
    pub fn add(&mut self, span: &Span) {
        self.insert(&span.stream, span.start, span.end);
    }

    fn insert(&mut self, stream: &str, start: Point, end: Point) {
        if start >= end {
            return;
        }
        let Some(intervals) = self.0.get_mut(stream) else {
            self.0.insert(stream.to_owned(), vec![(start, end)]);
            return;
        };

        let first = intervals.partition_point(|it| it.1 < start);
        let touched = first..intervals.partition_point(|it| it.0 <= end);
        let joined = intervals[touched.clone()].iter().fold((start, end), |all, it| (all.0.min(it.0), all.1.max(it.1)));
        intervals.splice(touched, [joined]);
    }

    /// Whether the cursor has all rows of a span.
    pub fn contains(&self, span: &Span) -> bool {
        span.start >= span.end || self.has(&span.stream, span.start, span.end)
    }

    fn has(&self, stream: &str, start: Point, end: Point) -> bool {
        self.intervals_of(stream).iter().any(|it| it.0 <= start && end <= it.1)
    }

    /// Whether the cursor has all rows of another one.
    pub fn includes(&self, other: &Cursor) -> bool {
        other.intervals().all(|(stream, start, end)| self.has(stream, start, end))
    }

    /// The rows that one of the cursors has.
    pub fn union(&self, other: &Cursor) -> Cursor {
        let mut all = self.clone();
        other.intervals().for_each(|(stream, start, end)| all.insert(stream, start, end));
        all
    }

    /// The rows that both cursors have.
    pub fn intersection(&self, other: &Cursor) -> Cursor {
        let mut common = Cursor::default();
        for (stream, start, end) in self.intervals() {
            other.intervals_of(stream).iter().for_each(|it| common.insert(stream, start.max(it.0), end.min(it.1)));
        }
        common
    }

    /// The rows that another cursor lacks.
    pub fn difference(&self, other: &Cursor) -> Cursor {
        let mut rest = Cursor::default();
        for (stream, mut start, end) in self.intervals() {
            for removed in other.intervals_of(stream) {
                rest.insert(stream, start, end.min(removed.0));
                start = start.max(removed.1);
            }
            rest.insert(stream, start, end);
        }
        rest
    }

    /// The cursor with the rest of each transaction in which it ends.
    pub fn rounded_up(&self) -> Cursor {
        let mut whole = self.clone();
        for (stream, start, end) in self.transactions().filter(|(_, _, end)| end.1 > 0) {
            whole.insert(stream, start, Point(end.0.saturating_add(1), 0));
        }
        whole
    }

    /// The point after the last row of a stream. `None` if the cursor has none of its rows.
    pub fn end(&self, stream: &str) -> Option<Point> {
        self.intervals_of(stream).last().map(|it| it.1)
    }

    /// Removes a stream, and returns its end.
    pub fn remove(&mut self, stream: &str) -> Option<Point> {
        self.0.remove(stream)?.last().map(|it| it.1)
    }

    /// All intervals in order, each with its stream, its start and its end.
    pub fn intervals(&self) -> impl Iterator<Item = (&str, Point, Point)> {
        self.0.iter().flat_map(|(stream, all)| all.iter().map(move |it| (stream.as_str(), it.0, it.1)))
    }

    /// The intervals of the streams that have transactions.
    pub fn transactions(&self) -> impl Iterator<Item = (&str, Point, Point)> {
        self.intervals().filter(|(stream, ..)| has_transactions(stream))
    }

    fn intervals_of(&self, stream: &str) -> &[(Point, Point)] {
        self.0.get(stream).map_or(&[], Vec::as_slice)
    }
}

impl FromIterator<Span> for Cursor {
    fn from_iter<I: IntoIterator<Item = Span>>(spans: I) -> Cursor {
        let mut cursor = Cursor::default();
        spans.into_iter().for_each(|span| cursor.add(&span));
        cursor
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Five bits stand for the transactions of one stream, and two for those of another.
    fn cursor(bits: u64) -> Cursor {
        let span = |n: u64| Span { stream: (n / 5).to_string().into(), start: Point(n, 0), end: Point(n + 1, 0) };
        [2, 6, 0, 4, 1, 5, 3].into_iter().filter(|n| bits >> n & 1 == 1).map(span).collect()
    }

    #[test]
    fn cursors_behave_like_sets() {
        for (a, b) in (0..128).flat_map(|a| (0..128).map(move |b| (a, b))) {
            assert_eq!(cursor(a).union(&cursor(b)), cursor(a | b));
            assert_eq!(cursor(a).intersection(&cursor(b)), cursor(a & b));
            assert_eq!(cursor(a).difference(&cursor(b)), cursor(a & !b));
            assert_eq!(cursor(a).includes(&cursor(b)), a & b == b);
        }
        assert_eq!(serde_json::to_string(&cursor(0b11111)).unwrap(), r#"{"0":[[[0,0],[5,0]]]}"#);
    }

    #[test]
    fn a_cursor_can_end_inside_a_transaction() {
        let until = |transaction, rows| Span::until(&"log".into(), Point(transaction, rows));
        let cursor = Cursor::from_iter([until(7, 2)]);
        assert_eq!([until(7, 2), until(7, 3), until(8, 0)].map(|span| cursor.contains(&span)), [true, false, false]);
        assert_ne!(cursor.rounded_up(), cursor);
        let whole = Cursor::from_iter([until(7, 0), Span::until(&"@file".into(), Point(7, 2))]);
        assert_eq!(whole.rounded_up(), whole);
    }
}
