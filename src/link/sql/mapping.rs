//! Maps documents to the rows of a table.
//!
//! A row depends only on its key and its newest document: the key gives the primary key, and an absent field is NULL.

use trivet_base::types::{Link, Row, SourceTable, Template};

use super::kind::ColumnKind;
use super::numbers::Fields;
use super::schema::{TargetColumn, TargetSchema};
use super::session::{Cells, Value};
use crate::source::{ALSO_FIELD, FROM_FIELD};

/// A reason shows at most this many characters of the name of a field.
const NAME_CHARS_MAX: usize = 64;

/// How a link fills a table.
pub struct TableMapping {
    /// The table in the database that gets the rows.
    pub table: SourceTable,
    /// The columns that the link writes, beginning with the primary key. The values of a row have this order.
    pub columns: Vec<TargetColumn>,
    /// The number of columns of the primary key.
    pub key_length: usize,
    /// The template of `to.key`.
    pub template: Template,
    generated: Vec<String>,
    link: Link,
}

impl TableMapping {
    /// Fits a definition to a table, or returns all problems.
    pub fn new(link: &Link, table: &SourceTable, schema: &TargetSchema) -> Result<TableMapping, Vec<String>> {
        let template = Template::parse(link.to.key.as_deref().unwrap_or_default()).map_err(|why| vec![why])?;
        let mut problems = Vec::new();
        let mut columns = Vec::new();
        let mut generated = Vec::new();
        let place = |name: &str| schema.key.iter().position(|key| key == name);

        if schema.columns.is_empty() {
            problems
                .push(format!("the user sees no table {table}: create it, and grant SELECT, INSERT, UPDATE, DELETE"));
        } else if schema.key.is_empty() {
            problems.push(format!("{table} has no primary key: add one with the columns of `to.key`"));
        } else if template.fields().any(|field| place(field).is_none())
            || !schema.key.iter().all(|key| template.fields().any(|field| field == key))
        {
            let example = schema.key.join("}/{");
            problems.push(format!("`to.key` must name exactly the primary key of {table}, as in \"{{{example}}}\""));
        }

        for column in &schema.columns {
            let name = &column.name;
            let is_key = place(&column.name).is_some();
            if column.is_generated && is_key {
                problems.push(format!("the key column '{name}' of {table} is generated: make it a plain column"));
            } else if column.is_generated {
                generated.push(name.clone());
            } else if is_key || !link.excludes(name) {
                columns.push(column.clone());
            } else if !column.is_nullable && !column.has_default {
                problems.push(format!("the excluded column '{name}' of {table} is NOT NULL: give it a default"));
            }
        }

        // The primary key comes first, so a prefix of a row's values identifies the row.
        columns.sort_by_key(|column| place(&column.name).unwrap_or(usize::MAX));
        let key_length = columns.iter().filter(|column| place(&column.name).is_some()).count();
        if problems.is_empty() && key_length != schema.key.len() {
            problems.push(format!("the user does not see the whole primary key of {table}: grant SELECT on the table"));
        }
        if !problems.is_empty() {
            return Err(problems);
        }
        Ok(TableMapping { table: table.clone(), columns, key_length, template, generated, link: link.clone() })
    }

    /// The columns of the primary key.
    pub fn key_columns(&self) -> &[TargetColumn] {
        &self.columns[..self.key_length]
    }

    /// The values of all columns, or why the table cannot hold this row.
    pub fn values(&self, row: &Row) -> Result<Vec<Value>, String> {
        let mut values = self.primary_key(&row.key)?;
        if row.expires_ms.is_some() {
            return Err("the row has a time to live, but rows in SQL do not expire".into());
        }

        let document = row.value.as_deref().unwrap_or_default();
        let mut fields: Fields<'_> = serde_json::from_slice(document).map_err(|_| "the value is not a JSON object")?;
        for (index, TargetColumn { name, kind, is_nullable, has_default, .. }) in self.columns.iter().enumerate() {
            let field = fields.remove(name).map(|json| kind.encode(json.get())).transpose();
            match (field.map_err(|need| format!("the column '{name}' needs {need}"))?, values.get(index)) {
                (Some(Value::Text(field)), Some(Value::Text(key))) if kind.same(key, &field) => {}
                (Some(field), Some(key)) if field != *key => {
                    return Err(format!("the field '{name}' differs from the key"));
                }
                (_, Some(_)) => {}
                (Some(Value::Null), None) if !is_nullable && *kind == ColumnKind::Json => {
                    values.push(Value::Text("null".into()))
                }
                (None | Some(Value::Null), None) if !is_nullable => {
                    let advice =
                        if *has_default { "; if the database is to fill it, name it in `to.exclude`" } else { "" };
                    return Err(format!("the column '{name}' is NOT NULL, but its field is absent or null{advice}"));
                }
                (field, None) => values.push(field.unwrap_or(Value::Null)),
            }
        }

        // The remaining fields have no column, so the row would lose them.
        let is_ignored = |name: &String| {
            name == FROM_FIELD || name == ALSO_FIELD || self.link.excludes(name) || self.generated.contains(name)
        };
        match fields.into_keys().find(|name| !is_ignored(name)) {
            Some(name) => Err(format!(
                "the field '{:.NAME_CHARS_MAX$}' has no column: add the column, or name the field in `to.exclude`",
                name.escape_debug().to_string()
            )),
            None => Ok(values),
        }
    }

    /// The first column in which a stored row differs from these values.
    pub fn difference(&self, stored: &Cells, values: &[Value]) -> Option<&TargetColumn> {
        let mut columns = self.columns.iter().zip(stored).zip(values);
        columns
            .find(|((column, cell), value)| !column.kind.holds(cell.as_deref(), value, column.rounding))
            .map(|((column, _), _)| column)
    }
}
