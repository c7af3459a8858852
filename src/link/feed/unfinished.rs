//! Holds back the first events of a transaction until its last one has arrived.
//!
//! A cut needs a moment at which the tables are between two transactions of every server. Busy logs would leave none,
//! because their messages end anywhere.

use crate::source::{CHUNK_BYTES_MAX, Event, EventKind, Point, Span, has_transactions};

/// Maximum size of the events that one server holds back. The tables apply a larger transaction in parts.
const HELD_BYTES_MAX: usize = CHUNK_BYTES_MAX;

/// The events of the transaction that one server is sending.
#[derive(Default)]
pub struct UnfinishedTransaction {
    events: Vec<Event>,
    bytes: usize,
    /// The number of the transaction, once one of its rows has arrived.
    number: Option<u64>,
}

impl UnfinishedTransaction {
    /// Adds the next events of the log, and returns those of finished transactions.
    pub fn add(&mut self, events: Vec<Event>) -> Vec<Event> {
        let mut finished = Vec::with_capacity(events.len());
        for event in events {
            let Span { stream, start, end } = &event.span;
            let is_finished = if start >= end || !has_transactions(stream) {
                // A cascade belongs to the next event that has a span. Outside a transaction, that event ends it.
                !event.kind.is_cascade() && (self.events.is_empty() || (start < end && self.number.is_none()))
            } else {
                let Point(number, rows) = *end;
                if rows > 0 && self.number.is_some_and(|former| former != number) {
                    // PostgreSQL's source omits the event of a commit if the span of the next row covers it.
                    let span = Span { end: Point(number, 0), ..event.span.clone() };
                    finished.extend(self.release());
                    finished.push(Event { span, kind: EventKind::Passed });
                }
                self.number = (rows > 0).then_some(number);
                rows == 0
            };

            self.bytes += event.queued_bytes();
            self.events.push(event);
            if is_finished {
                finished.extend(self.release());
            }
        }
        finished
    }

    /// Whether the tables must apply the held events now.
    pub fn is_too_large(&self) -> bool {
        self.bytes > HELD_BYTES_MAX
    }

    /// Removes the held events.
    pub fn release(&mut self) -> impl Iterator<Item = Event> {
        self.bytes = 0;
        self.events.drain(..)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::source::{CHUNK_ROWS_MAX, COMMIT_STREAM};

    fn events(stream: &str, ends: &[(u64, u64)]) -> Vec<Event> {
        let spans = ends.iter().map(|&(number, rows)| Span::until(&stream.into(), Point(number, rows)));
        spans.map(|span| Event { span, kind: EventKind::Passed }).collect()
    }

    #[test]
    fn rows_wait_for_their_commit_or_for_a_row_of_the_next_transaction() {
        let mut held = UnfinishedTransaction::default();
        assert_eq!(held.add(events(COMMIT_STREAM, &[(1, 5)])).len(), 1);
        assert_eq!(held.add(events("log", &[(1, 1), (2, 0), (2, 1)])), events("log", &[(1, 1), (2, 0)]));
        assert_eq!(held.add(events("log", &[(2, 2), (9, 1)])), events("log", &[(2, 1), (2, 2), (9, 0)]));
        assert_eq!(held.add(events(COMMIT_STREAM, &[(9, 0)])), []);
    }

    #[test]
    fn a_change_outside_the_log_waits_for_no_commit() {
        let span = Span::until(&"@findings".into(), Point::default());
        let mut finding = vec![Event { span, kind: EventKind::Cascaded { table: 0, parent: None } }];
        finding.extend(events("@findings", &[(1, 1)]));
        assert_eq!(UnfinishedTransaction::default().add(finding.clone()), finding);
    }

    #[test]
    fn a_large_transaction_leaves_in_parts_and_still_gets_its_end() {
        let mut held = UnfinishedTransaction::default();
        let rows: Vec<_> = (1..=2 * CHUNK_ROWS_MAX as u64).map(|row| (1, row)).collect();
        assert!(held.add(events("log", &rows)).is_empty() && held.is_too_large());
        assert_eq!(held.release().count(), rows.len());

        assert_eq!(held.add(events("log", &[(5, 1)])), events("log", &[(5, 0)]));
        assert!(!held.is_too_large());
    }
}
