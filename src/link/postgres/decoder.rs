//! Turns the messages of the log into events, without I/O.
//!
//! The number of a transaction is the position of its commit. Its rows are all changes that the publication has,
//! including those of other tables. The server applies the publication as it was then, so each reading counts alike.
//!
//! The log announces a table before its first change after DDL. If one of the announcement and the description only has
//! further columns, the rows stay usable. After any other difference, the next change becomes [`EventKind::Altered`]. One
//! such event is enough, because the copy first catches up with the log.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use super::conversion::Conversion;
use super::description::Description;
use super::errors::Error;
use super::pgoutput::{Datum, PgoutputMessage, Relation, TupleChange};
use super::timelines::Timelines;
use super::types::Types;
use super::visibility::Visibility;
use crate::source::{Event, EventKind, Point, Scope, Span};

/// A linked table with the columns that the log has announced.
struct RelationMapping {
    table: usize,
    /// `None` if the definition does not fit these columns, or if an excluded one may have another name in them.
    conversion: Option<Conversion>,
    /// Whether the documents have other fields than the description, and no event has said so yet.
    is_reshaped: bool,
}

/// The first change of a partition in a session, or after DDL.
pub struct PartitionChange {
    /// The linked table.
    pub table: usize,
    /// The id of the partition.
    pub partition: u32,
    /// The id of the transaction.
    pub xid: u32,
}

/// The state of one reading of the log.
pub struct PgoutputDecoder {
    scope: Scope,
    timelines: Timelines,
    visibility: Arc<Visibility>,
    mappings: HashMap<u32, RelationMapping>,
    /// For the id of a table, the linked tables that its next change makes stale.
    doubts: HashMap<u32, BTreeSet<usize>>,
    /// The id and the replica identity of the table or partition that has the next change, if it was just announced.
    announced: Option<(u32, Vec<String>)>,
    /// The point after the last received row of the open transaction, and its id.
    transaction: Option<(Point, u32)>,
    /// The end of the last event.
    passed: Point,
}

impl PgoutputDecoder {
    /// A decoder that omits the events before `from`.
    pub fn new(scope: Scope, timelines: Timelines, visibility: Arc<Visibility>, from: Point) -> PgoutputDecoder {
        PgoutputDecoder {
            scope,
            timelines,
            visibility,
            mappings: HashMap::new(),
            doubts: HashMap::new(),
            announced: None,
            transaction: None,
            passed: from,
        }
    }

    /// Prepares for a new session, and returns the position at which it must begin.
    pub fn restart(&mut self) -> u64 {
        self.mappings.clear();
        self.announced = None;
        self.transaction = None;
        self.passed.0
    }

    /// The index of a relation among the linked tables.
    pub fn table(&self, relation: &Relation) -> Option<usize> {
        self.scope.tables.iter().position(|table| table.name == relation.name && table.schema == relation.schema)
    }

    /// For a message between two transactions, the position before which all commits have arrived.
    pub fn boundary(&self, message: &PgoutputMessage<'_>) -> Option<u64> {
        match (message, self.transaction) {
            (PgoutputMessage::Begin { commit: position, .. } | PgoutputMessage::Keepalive(position), None) => {
                Some(*position)
            }
            _ => None,
        }
    }

    /// The partition that the log has just announced for a change of a linked table.
    pub fn partition(&self, change: &TupleChange<'_>) -> Option<PartitionChange> {
        let (partition, _) = self.announced.as_ref().filter(|(oid, _)| *oid != change.oid)?;
        let (_, xid) = self.transaction?;
        Some(PartitionChange { table: self.mappings.get(&change.oid)?.table, partition: *partition, xid })
    }

    /// Makes a linked table stale with the next change of the table `oid`.
    pub fn doubt(&mut self, oid: u32, table: usize) {
        self.doubts.entry(oid).or_default().insert(table);
    }

    /// Notes a relation. `types` must have those of a linked one. Returns false if a new session must announce it again.
    pub fn announce(&mut self, relation: &Relation, types: &Types, described: &[Option<Description>]) -> bool {
        let Relation { oid, columns, .. } = relation;
        let identity = columns.iter().filter(|column| column.is_identity).map(|column| column.name.clone());
        self.announced = Some((*oid, identity.collect()));
        self.mappings.remove(oid);

        let by_name = self.table(relation);
        let by_oid = described.iter().position(|table| table.as_ref().is_some_and(|table| table.oid == *oid));
        if by_name != by_oid {
            by_name.into_iter().chain(by_oid).for_each(|table| self.doubt(*oid, table));
        }

        let Some(table) = by_name else { return by_oid.is_none() };
        let description = described.get(table).and_then(Option::as_ref);
        // An excluded column that these rows lack may be among them under a former name, which the link copies.
        let part = self.scope.part(table);
        let is_excluded = |name: &String| part.link.excludes(name) || part.lists(name);
        let is_absent = |name: &String| is_excluded(name) && columns.iter().all(|column| column.name != *name);
        if part.included.is_empty() && description.is_some_and(|it| it.excluded.iter().any(is_absent)) {
            self.doubt(*oid, table);
            self.mappings.insert(*oid, RelationMapping { table, conversion: None, is_reshaped: false });
            return false;
        }

        let kinds = columns.iter().map(|column| (column.name.clone(), types.kind(column.type_oid))).collect();
        let unlogged = description.map_or(&[][..], |description| &description.unlogged);
        let conversion = Conversion::new(&self.scope, table, kinds, unlogged, types.charset.clone()).ok();
        let primary = description.map_or(&[][..], |description| &description.schema.primary);
        let conversion = conversion.map(|conversion| conversion.with_primary_key(primary));

        let formats: Vec<_> = columns.iter().map(|it| (it.name.clone(), types.format(it.type_oid))).collect();
        let is_copied = |(name, _): &&(String, u32)| conversion.as_ref().is_none_or(|it| it.uses(name));
        let has_same_fields = description.is_some_and(|description| {
            let copied = description.columns.iter().filter(|(name, _)| !description.excluded.contains(name));
            description.columns == formats || copied.eq(formats.iter().filter(is_copied))
        });
        let only_grows =
            description.is_some_and(|it| it.columns.starts_with(&formats) || formats.starts_with(&it.columns));
        if !has_same_fields && !only_grows {
            self.doubt(*oid, table);
        }

        self.mappings.insert(*oid, RelationMapping { table, conversion, is_reshaped: !has_same_fields && only_grows });
        by_name == by_oid
    }

    /// Appends the events of a message. A relation needs [`PgoutputDecoder::announce`] instead.
    pub fn decode(&mut self, message: &PgoutputMessage<'_>, events: &mut Vec<Event>) -> Result<(), Error> {
        match (message, self.transaction) {
            (PgoutputMessage::Begin { commit, xid, .. }, None) => self.transaction = Some((Point(*commit, 0), *xid)),
            (PgoutputMessage::Commit(end), Some(_)) | (PgoutputMessage::Keepalive(end), None) => {
                self.transaction = None;
                self.emit(Point(*end, 0), EventKind::Passed, events);
            }
            (PgoutputMessage::Change(_) | PgoutputMessage::Truncate(_), Some((Point(commit, rows), xid))) => {
                let point = Point(commit, rows + 1);
                self.transaction = Some((point, xid));
                self.check_identity(message);
                if point > self.passed
                    && let Some(kind) = self.effect(message)
                {
                    self.visibility.decoded(commit, xid);
                    events.extend(self.take_reshaping(message, point));
                    self.emit(point, kind, events);
                }
            }
            (PgoutputMessage::Keepalive(_) | PgoutputMessage::Relation(_) | PgoutputMessage::Other, _) => {}
            _ => return Err(Error::malformed()),
        }
        Ok(())
    }

    /// The event that precedes the first change with other fields than the description has.
    fn take_reshaping(&mut self, message: &PgoutputMessage<'_>, point: Point) -> Option<Event> {
        let PgoutputMessage::Change(change) = message else { return None };
        let mapping = self.mappings.get_mut(&change.oid)?;
        std::mem::take(&mut mapping.is_reshaped).then(|| {
            let span = Span { start: self.passed, end: self.passed, ..self.timelines.until(point) };
            Event { span, kind: EventKind::Reshaped(mapping.table) }
        })
    }

    /// Doubts a table if the log can omit a change of the key. Each partition has its own replica identity.
    fn check_identity(&mut self, message: &PgoutputMessage<'_>) {
        let (Some((_, identity)), PgoutputMessage::Change(change)) = (self.announced.take(), message) else { return };
        if let Some(RelationMapping { table, conversion: Some(conversion), .. }) = self.mappings.get(&change.oid)
            && !conversion.key_columns().all(|column| identity.contains(column))
        {
            self.doubts.entry(change.oid).or_default().insert(*table);
        }
    }

    /// A copy replaces a change that the log describes too poorly. If the cause remains, the checks hold that copy up.
    fn effect(&mut self, message: &PgoutputMessage<'_>) -> Option<EventKind> {
        let oids = match message {
            PgoutputMessage::Change(change) if self.doubts.contains_key(&change.oid) => {
                std::slice::from_ref(&change.oid)
            }
            PgoutputMessage::Change(change) => {
                let mapping = self.mappings.get(&change.oid)?;
                return Some(mapping.convert(change).unwrap_or_else(|| EventKind::Altered(vec![mapping.table])));
            }
            PgoutputMessage::Truncate(oids) => oids,
            _ => return None,
        };

        let mut tables = BTreeSet::new();
        for oid in oids {
            tables.extend(self.doubts.remove(oid).into_iter().flatten());
            tables.extend(self.mappings.get(oid).map(|mapping| mapping.table));
        }
        (!tables.is_empty()).then(|| EventKind::Altered(tables.into_iter().collect()))
    }

    /// Appends an event that ends at a point, unless an earlier one has passed that point.
    pub fn emit(&mut self, point: Point, kind: EventKind, events: &mut Vec<Event>) {
        if point <= self.passed {
            return;
        }

        // The new span covers a preceding event without an effect, so that event can go.
        let span = self.timelines.until(point);
        events.pop_if(|last| last.kind == EventKind::Passed && last.span.stream == span.stream);
        let left = self.timelines.left(self.passed, point);
        events.extend(left.map(|span| Event { span: span.clone(), kind: EventKind::Passed }));
        events.push(Event { span, kind });
        self.passed = point;
    }
}

impl RelationMapping {
    fn convert(&self, change: &TupleChange<'_>) -> Option<EventKind> {
        let conversion = self.conversion.as_ref()?;
        let old_datum = |index: usize| change.old.as_ref()?.get(index).copied();
        // The old row has NULL in the columns outside the replica identity.
        let new_datum = |index: usize| match (change.new.as_ref()?.get(index)?, old_datum(index)) {
            (Datum::Unchanged, old @ Some(Datum::Value(Some(_)))) => old,
            (new, _) => Some(*new),
        };

        let old = if change.old.is_some() { Some(conversion.key(&old_datum)?) } else { None };
        let new = if change.new.is_some() { Some(conversion.row(&new_datum)?) } else { None };
        Some(EventKind::Changed { table: self.table, old, new })
    }
}
