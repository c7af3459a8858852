//! Numbers the rows of transactions, and releases those that are committed.
//!
//! The log can contain rows that never commit:
//! - A transaction that has also changed a table without transactions is logged with its rollbacks. So rows wait for
//!   their commit. Only a large transaction releases them earlier, and a rollback of released rows stops the link.
//! - An XA transaction is logged when it is prepared, and its outcome has another GTID. Its rows wait in memory and count
//!   as rows of the commit. If they were too large, or were logged before the link started, the commit starts a sweep.

use std::collections::{BTreeSet, HashMap, VecDeque};

use super::cascades::Cascades;
use super::fault::BinlogFault;
use super::statement::Statement;
use crate::source::{Event, EventKind, Point, Span};

/// The size of the rows that one transaction holds back, and of those of all prepared transactions.
pub const HELD_BYTES_MAX: usize = 16 << 20;
/// The number of remembered savepoints of a transaction, and of prepared transactions.
const NAMES_MAX: usize = 65_536;

/// The effects of a transaction that have not been released.
#[derive(Default)]
struct HeldEffects {
    rows: VecDeque<Event>,
    bytes: usize,
    altered: BTreeSet<usize>,
    cascades: Cascades,
}

struct OpenTransaction {
    /// The span of the complete transaction.
    span: Span,
    /// Whether it ends with its first statement, like DDL.
    is_single: bool,
    /// The id of an XA transaction. It is empty before `XA END`.
    xa: Option<String>,
    held: HeldEffects,
    /// The number of the last row. Rollbacks do not lower it.
    rows: u64,
    /// The number of the last released row.
    released: u64,
    savepoints: HashMap<String, u64>,
}

/// The open transaction, and the prepared ones.
#[derive(Default)]
pub struct Transactions {
    /// The events for the runner.
    pub ready: VecDeque<Event>,
    tables: usize,
    open: Option<OpenTransaction>,
    prepared: HashMap<String, HeldEffects>,
    prepared_bytes: usize,
}

impl Transactions {
    /// For a link with this many tables.
    pub fn new(tables: usize) -> Transactions {
        Transactions { tables, ..Transactions::default() }
    }

    /// Whether a transaction has begun and not ended.
    pub fn is_open(&self) -> bool {
        self.open.is_some()
    }

    /// The span of the open transaction.
    pub fn span(&self) -> Result<&Span, BinlogFault> {
        Ok(&self.open.as_ref().ok_or(BinlogFault::NoGtid)?.span)
    }

    /// Whether the open transaction ends with its first statement.
    pub fn is_single(&self) -> bool {
        self.open.as_ref().is_some_and(|open| open.is_single)
    }

    /// Begins a transaction at its GTID.
    pub fn begin(&mut self, span: Span) -> Result<(), BinlogFault> {
        if self.is_open() {
            return Err(BinlogFault::Damaged);
        }
        self.open = Some(OpenTransaction {
            span,
            is_single: true,
            xa: None,
            held: HeldEffects::default(),
            rows: 0,
            released: 0,
            savepoints: HashMap::new(),
        });
        Ok(())
    }

    /// Forgets a transaction that a crash has cut off at the end of a file.
    pub fn abandon(&mut self) -> Result<(), BinlogFault> {
        self.open.take().map_or(Ok(()), |mut open| open.roll_back(0))
    }

    /// Adds a changed row.
    pub fn change(&mut self, change: EventKind) -> Result<(), BinlogFault> {
        let open = self.open.as_mut().ok_or(BinlogFault::NoGtid)?;
        open.hold(change);
        if open.xa.is_some() && open.held.bytes > HELD_BYTES_MAX {
            open.held.replace_by_sweeps();
        }

        // A large transaction releases its oldest rows before the commit, which bounds the memory.
        while open.held.bytes > HELD_BYTES_MAX
            && let Some(row) = open.held.rows.pop_front()
        {
            open.held.bytes -= memory(&row);
            open.released = row.span.end.1;
            self.ready.push_back(row);
        }
        Ok(())
    }

    /// Notes that a statement of the open transaction has changed these tables.
    pub fn alter(&mut self, tables: &[usize]) -> Result<(), BinlogFault> {
        self.open.as_mut().ok_or(BinlogFault::NoGtid)?.held.altered.extend(tables);
        Ok(())
    }

    /// The cascades of the open transaction. A rollback keeps them, because they only make the runner look rows up.
    pub fn cascades(&mut self) -> Result<&mut Cascades, BinlogFault> {
        Ok(&mut self.open.as_mut().ok_or(BinlogFault::NoGtid)?.held.cascades)
    }

    /// Applies a statement. Returns the span of the transaction if that ends it.
    pub fn statement(&mut self, statement: Statement) -> Result<Option<Span>, BinlogFault> {
        let open = self.open.as_mut().ok_or(BinlogFault::NoGtid)?;
        let ends = match statement {
            Statement::Commit | Statement::Rollback => true,
            Statement::XaPrepare | Statement::XaCommit(_) | Statement::XaRollback(_) => true,
            Statement::Other(_) => open.is_single,
            _ => false,
        };
        open.is_single = false;

        match statement {
            Statement::Begin | Statement::Commit | Statement::Other(_) => {}
            Statement::Savepoint(name) => {
                if open.savepoints.len() == NAMES_MAX {
                    open.savepoints.clear();
                }
                open.savepoints.insert(name, open.rows);
            }
            Statement::Rollback => open.roll_back(0)?,
            Statement::RollbackTo(name) => match open.savepoints.get(&name) {
                Some(&row) => open.roll_back(row)?,
                None if open.released == 0 => open.held.replace_by_sweeps(),
                None => return Err(BinlogFault::LateRollback),
            },
            Statement::XaStart => open.xa = Some(String::new()),
            Statement::XaEnd(id) => open.xa = Some(id),
            Statement::XaPrepare => {
                let id = open.xa.take().ok_or(BinlogFault::Damaged)?;
                let mut held = std::mem::take(&mut open.held);
                self.take_prepared(&id);
                if self.prepared_bytes + held.size() > HELD_BYTES_MAX {
                    held.replace_by_sweeps();
                }
                if self.prepared.len() < NAMES_MAX {
                    self.prepared_bytes += held.size();
                    self.prepared.insert(id, held);
                }
            }
            Statement::XaRollback(id) => _ = self.take_prepared(&id),
            Statement::XaCommit(id) => self.commit_prepared(&id)?,
        }

        Ok(self.open.take_if(|_| ends).map(|ended| self.release(ended)))
    }

    /// Makes the events of an ended transaction ready, and returns its span.
    fn release(&mut self, OpenTransaction { span, mut held, rows, released, .. }: OpenTransaction) -> Span {
        let begun = rows_until(&span, rows.max(1));
        let at_start = |kind| Event { span: Span { end: begun.start, ..begun.clone() }, kind };

        // A row can replace one that a cascade has deleted. The runner must know of the cascade before it applies the row.
        if released > 0 {
            held.cascades.forget_descents();
        }
        let descents = held.cascades.descents.iter().filter(|key| held.has_rows_of(key.parent));
        self.ready.extend(descents.cloned().map(EventKind::Descended).map(at_start));
        self.ready.extend(held.rows);

        let cascades = held.cascades.into_events(&held.altered);
        if !cascades.is_empty() {
            // The runner looks children up as soon as its cursor is visible. So that must have a part of this transaction.
            self.ready.push_back(Event { span: begun.clone(), kind: EventKind::Passed });
            self.ready.extend(cascades.into_iter().map(at_start));
        }

        let kind =
            if held.altered.is_empty() { EventKind::Passed } else { EventKind::Altered(Vec::from_iter(held.altered)) };
        self.ready.push_back(Event { span: span.clone(), kind });
        span
    }

    fn take_prepared(&mut self, id: &str) -> Option<HeldEffects> {
        self.prepared.remove(id).inspect(|held| self.prepared_bytes -= held.size())
    }

    fn commit_prepared(&mut self, id: &str) -> Result<(), BinlogFault> {
        let held = self
            .take_prepared(id)
            .unwrap_or_else(|| HeldEffects { altered: (0..self.tables).collect(), ..HeldEffects::default() });
        let open = self.open.as_mut().ok_or(BinlogFault::NoGtid)?;
        open.held.altered.extend(held.altered);
        open.held.cascades = held.cascades;
        held.rows.into_iter().for_each(|row| open.hold(row.kind));
        Ok(())
    }
}

impl OpenTransaction {
    fn hold(&mut self, kind: EventKind) {
        self.rows += 1;
        if matches!(&kind, EventKind::Changed { table, .. } if self.xa.is_some() && self.held.altered.contains(table)) {
            return;
        }
        let row = Event { span: rows_until(&self.span, self.rows), kind };
        self.held.bytes += memory(&row);
        self.held.rows.push_back(row);
    }

    /// Removes the rows after this one.
    fn roll_back(&mut self, row: u64) -> Result<(), BinlogFault> {
        let kept = self.held.rows.partition_point(|held| held.span.end.1 <= row);
        self.held.bytes -= self.held.rows.drain(kept..).map(|row| memory(&row)).sum::<usize>();
        if row < self.released { Err(BinlogFault::LateRollback) } else { Ok(()) }
    }
}

impl HeldEffects {
    fn size(&self) -> usize {
        self.bytes + self.cascades.bytes
    }

    fn has_rows_of(&self, wanted: usize) -> bool {
        self.rows.iter().any(|row| matches!(row.kind, EventKind::Changed { table, .. } if table == wanted))
    }

    fn replace_by_sweeps(&mut self) {
        self.cascades.forget_parents();
        for row in std::mem::take(&mut self.rows) {
            if let EventKind::Changed { table, .. } = row.kind {
                self.altered.insert(table);
            }
        }
        self.bytes = 0;
    }
}

/// The first rows of a transaction.
fn rows_until(transaction: &Span, rows: u64) -> Span {
    let number = transaction.end.0 - 1;
    Span { stream: transaction.stream.clone(), start: Point(number, 0), end: Point(number, rows) }
}

fn memory(row: &Event) -> usize {
    size_of::<Event>() + row.bytes()
}
