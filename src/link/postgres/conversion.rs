//! Turns the values of a row into its key and its document, for the copy and for the log.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::charset::Charset;
use super::pgoutput::Datum;
use super::values::{self, Kind};
use crate::context::Failure;
use crate::source::{Scope, Shape, SourceKey, SourceRow};

/// A generated column that the log lacks. The shape must know it if it is excluded, or would take it for renamed.
#[derive(Clone)]
pub struct UnloggedColumn {
    /// Its index among all columns of the table.
    pub place: usize,
    /// The name, without quotes.
    pub name: String,
}

/// A column of the shape.
struct Field {
    name: String,
    kind: Kind,
    /// Its index among the values of a row. `None` if rows lack it.
    value: Option<usize>,
    is_key: bool,
    is_primary: bool,
}

/// The conversion for one list of columns.
pub struct Conversion {
    shape: Shape,
    charset: Arc<Charset>,
    fields: Vec<Field>,
    /// The columns that documents have.
    used: BTreeSet<String>,
}

/// The values of a row, by their index.
pub type Datums<'a, 'value> = &'a dyn Fn(usize) -> Option<Datum<'value>>;

impl Conversion {
    /// The conversion of rows of a table that have these columns.
    pub fn new(
        scope: &Scope,
        table: usize,
        columns: Vec<(String, Kind)>,
        unlogged: &[UnloggedColumn],
        charset: Arc<Charset>,
    ) -> Result<Conversion, Failure> {
        let field = |(index, (name, kind))| Field { name, kind, value: Some(index), is_key: false, is_primary: false };
        let mut fields: Vec<Field> = columns.into_iter().enumerate().map(field).collect();
        for UnloggedColumn { place, name } in unlogged {
            if fields.iter().all(|field| field.name != *name) {
                let field =
                    Field { name: name.clone(), kind: Kind::Text, value: None, is_key: false, is_primary: false };
                fields.insert(fields.len().min(*place), field);
            }
        }

        let binary = (0..fields.len()).filter(|&index| fields[index].kind == Kind::Bytes);
        let shape = Shape::new(scope, table, fields.iter().map(|field| field.name.clone()).collect())?;
        let shape = shape.with_binary_columns(binary);

        shape.key_columns().iter().for_each(|&index| fields[index].is_key = true);
        let used = shape.document_columns().map(|index| fields[index].name.clone()).collect();
        Ok(Conversion { shape, charset, fields, used })
    }

    /// Names the columns of the primary key, by which sweeps look rows up.
    pub fn with_primary_key(mut self, names: &[String]) -> Conversion {
        self.fields.iter_mut().for_each(|field| field.is_primary = names.contains(&field.name));
        self
    }

    /// Whether documents have a column.
    pub fn uses(&self, column: &str) -> bool {
        self.used.contains(column)
    }

    /// The columns that `to.key` names, in the order of the table.
    pub fn key_columns(&self) -> impl Iterator<Item = &String> {
        self.fields.iter().filter(|field| field.is_key).map(|field| &field.name)
    }

    /// Builds the key of a row. `None` if the row lacks one of its values.
    pub fn key(&self, datums: Datums<'_, '_>) -> Option<SourceKey> {
        self.has_key(datums).then(|| self.shape.key(&mut |column, out| self.write(column, datums, out)))
    }

    /// Builds a row that keeps the stored values of its unchanged columns. `None` if it lacks a value of the key.
    pub fn row(&self, datums: Datums<'_, '_>) -> Option<SourceRow> {
        let mut kept = Vec::new();
        let mut write = |column: usize, out: &mut Vec<u8>| {
            let field = &self.fields[column];
            if field.value.and_then(datums) == Some(Datum::Unchanged) {
                kept.push(field.name.clone());
            }
            self.write(column, datums, out)
        };
        let row = self.has_key(datums).then(|| self.shape.row(&mut write))?;
        Some(SourceRow { kept, ..row })
    }

    fn has_key(&self, datums: Datums<'_, '_>) -> bool {
        let has_value = |&column: &usize| matches!(self.fields[column].value.and_then(datums), Some(Datum::Value(_)));
        self.shape.key_columns().iter().all(has_value)
    }

    fn write(&self, column: usize, datums: Datums<'_, '_>, out: &mut Vec<u8>) -> Result<(), String> {
        let field = &self.fields[column];
        let stored = match field.value.and_then(datums).ok_or("the server sent no value")? {
            Datum::Value(value) => value,
            Datum::Unchanged => None,
        };
        let text = stored.map(|text| self.charset.decode(text));

        // With replaced characters, two rows could share a key.
        if field.is_key && text.as_ref().is_some_and(|text| str::from_utf8(text).is_err()) {
            return Err("the text has no form in UTF-8: correct it in the database".into());
        }
        if field.is_primary && stored.is_some_and(|text| !self.charset.converts_back(text)) {
            return Err(
                "the text has a character with two codes, and a search in UTF-8 finds only the other one: write \
                        the key again from a session in UTF-8"
                    .into(),
            );
        }
        values::write(&field.kind, text.as_deref(), out)
    }
}
