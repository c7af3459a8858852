//! Reads the rows of a table that linked tables depend on, and finds what its foreign keys may have changed.
//!
//! The table need not be linked or readable. If its rows cannot be decoded, all rows of its descendants count as changed.

use std::sync::Arc;

use super::cascades::Cascades;
use super::cell::Cell;
use super::decoder::Definitions;
use super::images::{Image, RowEventForm, for_each_row};
use super::input::Input;
use super::table_map::Columns;
use crate::mysql::foreign_keys::{Descent, Reach, Relation};
use crate::mysql::table::MysqlColumn;
use crate::mysql::value::MysqlType;
use crate::source::{ParentKey, Reference};

/// With system versioning, each current row has the latest `TIMESTAMP(6)` as its end time. That time is in 2038, or in
/// 2106 since MariaDB 11.5.
const OPEN_ENDS: [&[u8]; 2] = [b"\x7f\xff\xff\xff\x0f\x42\x3f", b"\xff\xff\xff\xff\x0f\x42\x3f"];

/// The logged columns of a parent table, with the keys that refer to it.
pub struct Parent {
    cells: Vec<Cell>,
    keys: Vec<Key>,
}

struct Key {
    /// The indexes of the referenced cells. `None` if the log lacks their names.
    referenced: Option<Vec<usize>>,
    children: Vec<Children>,
    /// The keys through which the deletion of these children continues.
    descents: Vec<Arc<ParentKey>>,
    reach: Reach,
}

/// A linked table whose rows refer to the parent.
struct Children {
    table: usize,
    columns: Arc<[String]>,
    /// The referenced cells, with the types of these columns.
    cells: Vec<Cell>,
    /// Whether the deletion of the parent deletes them.
    are_deleted: bool,
}

impl Parent {
    /// `hidden` has the effects of unknown keys, which are taken to refer to the primary key.
    pub fn new(logged: Columns, relations: &[Relation], hidden: &Reach, definitions: Definitions<'_>) -> Parent {
        let mut keys = Vec::new();
        for relation in relations {
            let find = |name: &String| logged.names.iter().position(|logged| logged.to_lowercase() == *name);
            let referenced = relation.key.referenced.iter().map(find).collect();
            let mut key = Key { referenced, children: Vec::new(), descents: Vec::new(), reach: relation.reach.clone() };
            match relation.descents.iter().map(|descent| parent_key(descent, definitions)).collect() {
                Some(descents) => key.descents = descents,
                None => key.reach.on_delete.extend(relation.descents.iter().map(|descent| descent.child)),
            }
            for &table in &relation.children {
                let found =
                    key.referenced.as_ref().and_then(|it| Children::new(table, relation, &logged, it, definitions));
                match found {
                    Some(children) => key.children.push(children),
                    None => _ = key.reach.on_delete.insert(table),
                }
            }
            keys.push(key);
        }

        let primary = Some(logged.primary).filter(|primary| !primary.is_empty());
        keys.push(Key { referenced: primary, children: Vec::new(), descents: Vec::new(), reach: hidden.clone() });
        Parent { cells: logged.cells, keys }
    }

    /// Adds the effects of the part of an event after its table id and its flags.
    pub fn add_effects(&self, form: RowEventForm, input: Input<'_>, cascades: &mut Cascades) {
        match (form.has_old, form.has_new) {
            (true, false) => self.add_deletions(form, input, cascades),
            (true, true) => {
                self.add_updates(form, input, cascades);
                if self.may_end_rows(form, input) {
                    self.add_all_descendants(cascades);
                }
            }
            (false, _) => {}
        }
    }

    fn add_deletions(&self, form: RowEventForm, input: Input<'_>, cascades: &mut Cascades) {
        for key in &self.keys {
            cascades.add_tables(&key.reach.on_delete);
            cascades.descents.extend(key.descents.iter().cloned());
        }

        let all = || self.keys.iter().flat_map(|key| key.children.iter().map(move |children| (key, children)));
        if all().next().is_none() {
            return;
        }

        let read = for_each_row(&self.cells, form, input, |old, _| {
            for (key, children) in all() {
                // No row refers to a NULL.
                let Some(values) = old.and_then(|old| key.values(old)) else { continue };
                match children.reference(&values) {
                    Some(parent) => cascades.add_children(children.table, parent),
                    None => cascades.add_tables([&children.table]),
                }
            }
        });
        if read.is_err() {
            cascades.add_tables(all().map(|(_, children)| &children.table));
        }
    }

    /// Whether an update may be a deletion. With system versioning, MariaDB logs a deletion as a change of the row's end.
    fn may_end_rows(&self, form: RowEventForm, input: Input<'_>) -> bool {
        let times = || (0..self.cells.len()).filter(|&cell| self.cells[cell].kind == MysqlType::Timestamp(6));
        if times().next().is_none() {
            return false;
        }

        let mut has_ended = false;
        let read = for_each_row(&self.cells, form, input, |old, new| {
            let Some((old, new)) = old.zip(new) else { return };
            let is_open = |time: Option<&[u8]>| time.is_some_and(|time| OPEN_ENDS.contains(&time));
            has_ended |= times().any(|cell| is_open(old[cell]) && !is_open(new[cell]));
        });
        has_ended || read.is_err()
    }

    /// Adds all rows that a deletion can reach. The log does not prove the deletion, so no child counts as deleted.
    fn add_all_descendants(&self, cascades: &mut Cascades) {
        for key in &self.keys {
            cascades.add_tables(&key.reach.on_delete);
            cascades.add_tables(key.children.iter().map(|children| &children.table));
            cascades.add_tables(key.descents.iter().map(|descent| &descent.child));
        }
    }

    fn add_updates(&self, form: RowEventForm, input: Input<'_>, cascades: &mut Cascades) {
        let mut unchanged: Vec<&Key> = self.keys.iter().filter(|key| !key.reach.on_update.is_empty()).collect();
        if unchanged.is_empty() {
            return;
        }

        let read = for_each_row(&self.cells, form, input, |old, new| {
            let Some((old, new)) = old.zip(new) else { return };
            for key in unchanged.extract_if(.., |key| key.may_differ(old, new)) {
                cascades.add_tables(&key.reach.on_update);
            }
        });
        if read.is_err() {
            unchanged.iter().for_each(|key| cascades.add_tables(&key.reach.on_update));
        }
    }
}

impl Key {
    fn values<'a>(&self, row: &Image<'a>) -> Option<Vec<&'a [u8]>> {
        self.referenced.as_ref()?.iter().map(|&cell| row[cell]).collect()
    }

    fn may_differ(&self, old: &Image<'_>, new: &Image<'_>) -> bool {
        self.referenced.as_ref().is_none_or(|cells| cells.iter().any(|&cell| old.get(cell) != new.get(cell)))
    }
}

impl Children {
    /// `None` if the JSON of the parent's values says nothing about that of the children.
    fn new(
        table: usize,
        relation: &Relation,
        logged: &Columns,
        referenced: &[usize],
        definitions: Definitions<'_>,
    ) -> Option<Children> {
        let definition = definitions(table)?;
        let mut columns = Vec::new();
        let mut cells = Vec::new();
        for (name, &index) in relation.key.columns.iter().zip(referenced) {
            let column = definition.column(name)?;
            let cell = logged.cell_as(index, column);
            columns.push(column.name.clone());
            cells.push(are_comparable(cell.kind, column.kind).then_some(cell)?);
        }
        Some(Children { table, columns: columns.into(), cells, are_deleted: relation.key.deletes_children() })
    }

    fn reference(&self, values: &[&[u8]]) -> Option<Reference> {
        let json = |(cell, bytes): (&Cell, &&[u8])| {
            let mut out = Vec::new();
            cell.kind.write(&cell.decode(bytes)?, &mut out).ok()?;
            String::from_utf8(out).ok()
        };
        let values = self.cells.iter().zip(values).map(json).collect::<Option<_>>()?;
        let is_exact = !self.cells.iter().any(|cell| matches!(cell.kind, MysqlType::Text(_)));
        Some(Reference { columns: self.columns.clone(), values, is_exact, deletes_children: self.are_deleted })
    }
}

/// Whether a child has the JSON of its parent's value, apart from the collation of a text.
fn are_comparable(parent: MysqlType, child: MysqlType) -> bool {
    match parent {
        // The server compares labels by their numbers, and has two zeros of a float.
        MysqlType::Enum(..) | MysqlType::Set(_) | MysqlType::Other => false,
        MysqlType::Float | MysqlType::Double | MysqlType::Rounded(_) => false,
        MysqlType::Text(_) => matches!(child, MysqlType::Text(_)),
        kind => kind == child,
    }
}

/// A foreign key with the names that its columns have in documents. `None` if these documents cannot be compared.
fn parent_key(descent: &Descent, definitions: Definitions<'_>) -> Option<Arc<ParentKey>> {
    let Descent { parent, child, key } = descent;
    let tables = [definitions(*parent)?, definitions(*child)?];
    let referenced: Vec<&MysqlColumn> =
        key.referenced.iter().map(|name| tables[0].column(name)).collect::<Option<_>>()?;
    let columns: Vec<&MysqlColumn> = key.columns.iter().map(|name| tables[1].column(name)).collect::<Option<_>>()?;
    if !referenced.iter().zip(&columns).all(|(parent, child)| are_comparable(parent.kind, child.kind)) {
        return None;
    }

    let names = |columns: &[&MysqlColumn]| Vec::from_iter(columns.iter().map(|column| column.name.clone()));
    Some(Arc::new(ParentKey {
        parent: *parent,
        referenced: names(&referenced),
        child: *child,
        columns: names(&columns).into(),
        is_exact: !columns.iter().any(|column| matches!(column.kind, MysqlType::Text(_))),
        deletes_children: key.deletes_children(),
    }))
}
