//! Converts the logged rows of a linked table.

use mysql_async::Value;

use super::cell::Cell;
use super::fault::BinlogFault;
use super::images::{Image, RowEventForm, Unreadable, for_each_row};
use super::input::Input;
use super::table_map::Columns;
use crate::mysql::table::{MysqlTable, key_fields, shape_of};
use crate::mysql::value::{INVALID, MysqlType};
use crate::source::{EventKind, Scope, Shape, SourceRow};

/// The beginnings of the names of the columns that the servers add for long unique keys and for indexes on expressions.
const HIDDEN: [&str; 2] = ["DB_ROW_HASH_", "!hidden!"];

/// The logged columns of a linked table.
pub struct RowLayout {
    table: usize,
    cells: Vec<Cell>,
    /// For each column of the shape, its cell and whether the key needs it.
    visible: Vec<(usize, bool)>,
    /// `None` if the definition of the link does not fit these columns.
    shape: Option<Shape>,
    has_virtual_fields: bool,
    /// Whether the key needs a virtual column.
    pub has_virtual_key: bool,
}

impl RowLayout {
    /// Combines the logged columns with the present definition. If the definition is newer than the rows, its statement
    /// follows in the log and starts a sweep.
    pub fn new(
        scope: &Scope,
        table: usize,
        logged: &Columns,
        present: Option<&MysqlTable>,
    ) -> Result<RowLayout, BinlogFault> {
        if logged.names.is_empty() {
            return Err(BinlogFault::NoNames(table));
        }

        let declared = || present.iter().flat_map(|table| &table.columns);
        let key = key_fields(scope, table);
        let mut cells = Vec::new();
        let mut visible = Vec::new();
        let mut columns = Vec::new();
        for (index, name) in logged.names.iter().enumerate() {
            let column = declared().find(|column| column.name == *name);
            let cell = column.map_or_else(|| logged.cells[index].clone(), |column| logged.cell_as(index, column));
            if column.is_some() || !HIDDEN.iter().any(|start| name.starts_with(start)) {
                visible.push((index, key.contains(name)));
                columns.push((name.clone(), cell.kind));
            }
            cells.push(cell);
        }

        // `to.exclude` may have only the name that a logged column has got later.
        let has_former_name = columns.iter().any(|(name, _)| declared().all(|column| column.name != *name));
        let lacks_excluded = declared().any(|it| !it.is_needed && !logged.names.contains(&it.name));
        let may_reveal = has_former_name && lacks_excluded && scope.part(table).included.is_empty();
        let shape = if may_reveal { None } else { shape_of(scope, table, columns).ok() };

        Ok(RowLayout {
            table,
            cells,
            visible,
            shape,
            has_virtual_fields: declared().any(|column| column.is_virtual && column.is_needed),
            has_virtual_key: declared().any(|column| column.is_virtual && column.is_key),
        })
    }

    /// False if the rows give no documents, as those from before a change of the key. The table then needs a copy, which
    /// waits until the present columns fit.
    pub fn fits_definition(&self) -> bool {
        self.shape.is_some()
    }

    /// The changes in the part of an event after its table id and its flags. `is_replicated` says that they come from
    /// another server.
    pub fn changes(
        &self,
        form: RowEventForm,
        input: Input<'_>,
        is_replicated: bool,
    ) -> Result<Vec<EventKind>, BinlogFault> {
        let mut changes = Vec::new();
        let read = for_each_row(&self.cells, form, input, |old, new| {
            // The later rows of the transaction must keep their numbers.
            let Some(shape) = &self.shape else { return changes.push(EventKind::Passed) };
            let old = old.map(|old| shape.key(&mut |column, out| self.write(old, column, out).map(drop)));
            let new = new.map(|new| self.row(shape, new, is_replicated));
            changes.push(EventKind::Changed { table: self.table, old, new });
        });
        match read {
            Ok(()) => Ok(changes),
            Err(Unreadable::Partial) => Err(BinlogFault::PartialRow(self.table)),
            Err(Unreadable::Damaged) => Err(BinlogFault::Damaged),
        }
    }

    fn row(&self, shape: &Shape, image: &Image<'_>, is_replicated: bool) -> SourceRow {
        // If the primary logs partial rows, a replica logs wrong values for virtual columns.
        let mut is_complete = !(is_replicated && self.has_virtual_fields);
        let row = shape.row(&mut |column, out| self.write(image, column, out).map(|it| is_complete &= it));
        if is_complete { row } else { row.to_be_looked_up() }
    }

    /// Appends the JSON of a column. Returns false for a placeholder, if only the server can convert the value.
    fn write(&self, image: &Image<'_>, column: usize, out: &mut Vec<u8>) -> Result<bool, String> {
        let (index, is_key) = self.visible[column];
        let cell = &self.cells[index];
        let value = match image[index] {
            None => Some(Value::NULL),
            Some(_) if cell.kind == MysqlType::Other => None,
            Some(bytes) => cell.decode(bytes),
        };

        match &value {
            _ if is_key => cell.kind.write(value.as_ref().ok_or(INVALID)?, out)?,
            Some(value) => cell.kind.write_or_replace(value, out),
            None => out.extend_from_slice(b"null"),
        }
        Ok(value.is_some())
    }
}
