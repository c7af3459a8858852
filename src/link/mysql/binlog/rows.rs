//! Converts the events that insert, update and delete rows.

use mysql_async::Value;

use super::cell::{Cell, Storage};
use super::fault::Fault;
use super::input::Input;
use crate::mysql::table::Table;
use crate::mysql::value::{INVALID, Kind};
use crate::source::{EventKind, Scope, Shape};

/// The beginnings of the names of the columns that the servers add for long unique keys and for indexes on expressions.
const HIDDEN: [&str; 2] = ["DB_ROW_HASH_", "!hidden!"];
/// MySQL's update that has only the differences of JSON values.
const PARTIAL_UPDATE: u8 = 39;

/// The form of an event with rows.
#[derive(Clone, Copy)]
pub struct Form {
    has_old: bool,
    has_new: bool,
    has_extra_header: bool,
    is_compressed: bool,
    is_partial: bool,
}

impl Form {
    /// The form of a type of event, if it has rows. The types come in threes: insertion, update and deletion.
    pub fn of(kind: u8) -> Option<Form> {
        let (operation, has_extra_header, is_compressed) = match kind {
            23..=25 => (kind - 23, false, false),
            30..=32 => (kind - 30, true, false),
            166..=168 => (kind - 166, false, true),
            169..=171 => (kind - 169, true, true),
            PARTIAL_UPDATE => (1, true, false),
            _ => return None,
        };
        let is_partial = kind == PARTIAL_UPDATE;
        Some(Form { has_old: operation > 0, has_new: operation < 2, has_extra_header, is_compressed, is_partial })
    }
}

/// The logged columns of a linked table.
pub struct Layout {
    table: usize,
    cells: Vec<Cell>,
    /// The cell of each column of the shape.
    visible: Vec<usize>,
    shape: Shape,
}

impl Layout {
    /// Combines the logged columns with the present definition, because MariaDB logs JSON as text, and UUID and INET as
    /// BINARY. If the definition is newer than the rows, its statement follows in the log and starts a sweep.
    pub fn new(
        scope: &Scope,
        table: usize,
        columns: Vec<(String, Cell)>,
        present: Option<&Table>,
    ) -> Result<Layout, Fault> {
        if columns.is_empty() {
            return Err(Fault::NoNames(table));
        }
        let (mut cells, mut visible, mut names) = (Vec::new(), Vec::new(), Vec::new());
        for (name, mut cell) in columns {
            let declared = present.and_then(|table| table.columns.iter().find(|column| column.name == name));
            cell.kind = match (declared.map(|column| column.kind), cell.kind, cell.storage) {
                (Some(Kind::JsonText(_)), Kind::Text(charset), _) => Kind::JsonText(charset),
                (Some(Kind::Uuid), _, Storage::Padded(16)) => Kind::Uuid,
                (Some(Kind::Inet), _, Storage::Padded(4 | 16)) => Kind::Inet,
                (_, logged, _) => logged,
            };
            if declared.is_some() || !HIDDEN.iter().any(|start| name.starts_with(start)) {
                visible.push(cells.len());
                names.push(name);
            }
            cells.push(cell);
        }
        Ok(Layout { table, cells, visible, shape: Shape::new(scope, table, names).map_err(Fault::Definition)? })
    }

    /// The changes in the part of an event after its table id and its flags.
    pub fn changes(&self, form: Form, mut input: Input<'_>) -> Result<Vec<EventKind>, Fault> {
        if form.is_partial || !self.has_all_columns(form, &mut input).ok_or(Fault::Damaged)? {
            return Err(Fault::PartialRow(self.table));
        }
        let changes = match form.is_compressed {
            true => input.inflate().and_then(|rows| self.convert(form, Input(&rows))),
            false => self.convert(form, input),
        };
        changes.ok_or(Fault::Damaged)
    }

    fn has_all_columns(&self, form: Form, input: &mut Input<'_>) -> Option<bool> {
        if form.has_extra_header {
            let length = input.little(2)?;
            input.take(length.checked_sub(2)?)?;
        }
        let count = self.cells.len();
        input.number().filter(|logged| *logged == count as u64)?;
        let bitmaps = input.take(count.div_ceil(8) * (usize::from(form.has_old) + usize::from(form.has_new)))?;
        Some(bitmaps.chunks(count.div_ceil(8)).all(|present| (0..count).all(|index| bit(present, index))))
    }

    fn convert(&self, form: Form, mut input: Input<'_>) -> Option<Vec<EventKind>> {
        let mut changes = Vec::new();
        while !input.0.is_empty() {
            let old = if form.has_old { Some(self.shape.key(&mut self.image(&mut input)?)) } else { None };
            let new = if form.has_new { Some(self.shape.row(&mut self.image(&mut input)?)) } else { None };
            changes.push(EventKind::Changed { table: self.table, old, new });
        }
        Some(changes)
    }

    /// Takes one row, and returns a function that writes the JSON of its columns.
    fn image<'a, 'b>(
        &'a self,
        input: &mut Input<'b>,
    ) -> Option<impl Fn(usize, &mut Vec<u8>) -> Result<(), String> + use<'a, 'b>> {
        let (nulls, mut values) = (input.take(self.cells.len().div_ceil(8))?, Vec::with_capacity(self.cells.len()));
        for (index, cell) in self.cells.iter().enumerate() {
            values.push((cell, if bit(nulls, index) { None } else { Some(cell.take(input)?) }));
        }
        Some(move |column: usize, out: &mut Vec<u8>| {
            let (cell, bytes) = values[self.visible[column]];
            cell.kind.write(&bytes.map_or(Some(Value::NULL), |bytes| cell.decode(bytes)).ok_or(INVALID)?, out)
        })
    }
}

fn bit(bitmap: &[u8], index: usize) -> bool {
    bitmap[index / 8] & (1 << (index % 8)) != 0
}
