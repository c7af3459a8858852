//! Turns the messages of the log into events, without I/O.
//!
//! The number of a transaction is the position of its commit. Its rows are all changes that the publication has,
//! including those of other tables. The server applies the publication as it was then, so each reading counts alike.

use std::collections::HashMap;
use std::sync::Arc;

use super::catalog::is_mapped;
use super::errors::Error;
use super::pgoutput::{Change, Datum, Message, Relation};
use super::timelines::Timelines;
use super::values::{self, Kind};
use super::visibility::Visibility;
use crate::source::{Event, EventKind, Point, Scope, Shape};

/// A linked table with the columns that the log has announced.
struct Mapping {
    table: usize,
    kinds: Vec<Option<Kind>>,
    /// `None` if the link cannot convert these columns.
    shape: Option<Shape>,
}

/// The state of one reading of the log.
pub struct Decoder {
    scope: Scope,
    timelines: Timelines,
    visibility: Arc<Visibility>,
    mappings: HashMap<u32, Mapping>,
    /// The point after the last received row of the open transaction, and its id.
    transaction: Option<(Point, u32)>,
    /// The end of the last event.
    passed: Point,
}

impl Decoder {
    /// A decoder that omits the events before `from`.
    pub fn new(scope: Scope, timelines: Timelines, visibility: Arc<Visibility>, from: Point) -> Decoder {
        Decoder { scope, timelines, visibility, mappings: HashMap::new(), transaction: None, passed: from }
    }

    /// The index of a relation among the linked tables.
    pub fn table(&self, relation: &Relation) -> Option<usize> {
        self.scope.tables.iter().position(|table| table.name == relation.name && table.schema == relation.schema)
    }

    /// Appends the events of a message. `kind_of` must know the types of a linked relation.
    pub fn decode(
        &mut self,
        message: Message<'_>,
        kind_of: &dyn Fn(u32) -> Option<Kind>,
        events: &mut Vec<Event>,
    ) -> Result<(), Error> {
        match (message, self.transaction) {
            (Message::Begin(commit, xid), None) => self.transaction = Some((Point(commit, 0), xid)),
            (Message::Commit(end), Some(_)) | (Message::Keepalive(end), None) => {
                self.transaction = None;
                self.emit(Point(end, 0), EventKind::Passed, events);
            }
            (Message::Relation(relation), _) => self.map(relation, kind_of),
            (message @ (Message::Change(_) | Message::Truncate(_)), Some((Point(commit, rows), xid))) => {
                let point = Point(commit, rows + 1);
                self.transaction = Some((point, xid));
                if point > self.passed
                    && let Some(kind) = self.effect(&message)
                {
                    self.visibility.decoded(commit, xid);
                    self.emit(point, kind, events);
                }
            }
            (Message::Keepalive(_) | Message::Other, _) => {}
            _ => return Err(Error::malformed()),
        }
        Ok(())
    }

    fn map(&mut self, relation: Relation, kind_of: &dyn Fn(u32) -> Option<Kind>) {
        self.mappings.remove(&relation.oid);
        let Some(table) = self.table(&relation) else { return };
        let kinds: Vec<_> = relation.types.into_iter().map(kind_of).collect();
        let converts =
            relation.columns.iter().zip(&kinds).all(|(name, kind)| kind.is_some() || !is_mapped(&self.scope, name));
        let shape = Shape::new(&self.scope, table, relation.columns).ok().filter(|_| converts);
        self.mappings.insert(relation.oid, Mapping { table, kinds, shape });
    }

    /// A sweep replaces a change that the log describes too poorly. If the cause remains, the checks stop that sweep.
    fn effect(&self, message: &Message<'_>) -> Option<EventKind> {
        match message {
            Message::Change(change) => {
                let mapping = self.mappings.get(&change.oid)?;
                Some(mapping.convert(change).unwrap_or_else(|| EventKind::Altered(vec![mapping.table])))
            }
            Message::Truncate(oids) => {
                let tables: Vec<_> = oids.iter().filter_map(|oid| Some(self.mappings.get(oid)?.table)).collect();
                (!tables.is_empty()).then_some(EventKind::Altered(tables))
            }
            _ => None,
        }
    }

    fn emit(&mut self, point: Point, kind: EventKind, events: &mut Vec<Event>) {
        if point <= self.passed {
            return;
        }
        let span = self.timelines.until(point);
        events.pop_if(|last| last.kind == EventKind::Passed && last.span.stream == span.stream);
        let left = self.timelines.left(self.passed, point);
        events.extend(left.map(|span| Event { span: span.clone(), kind: EventKind::Passed }));
        events.push(Event { span, kind });
        self.passed = point;
    }
}

impl Mapping {
    fn convert(&self, change: &Change<'_>) -> Option<EventKind> {
        let shape = self.shape.as_ref().filter(|_| !change.is_partial)?;
        let mut is_complete = true;
        let mut write = |row: &[Datum<'_>], column: usize, out: &mut Vec<u8>| match (
            row.get(column),
            change.old.as_ref().and_then(|old| old.get(column)),
        ) {
            (Some(Datum::Value(value)), _) | (Some(Datum::Unchanged), Some(Datum::Value(value @ Some(_)))) => {
                values::write(self.kinds[column].as_ref(), *value, out)
            }
            _ => {
                is_complete = false;
                Err(String::new())
            }
        };
        let old = change.old.as_ref().map(|row| shape.key(&mut |column, out| write(row, column, out)));
        let new = change.new.as_ref().map(|row| shape.row(&mut |column, out| write(row, column, out)));
        is_complete.then_some(EventKind::Changed { table: self.table, old, new })
    }
}
