//! Builds keys and documents from the columns of rows. The copy and the log of every database use this one conversion.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use trivet_base::types::{FieldKind, Template};

use super::{Scope, SourceKey, SourceRow};
use crate::context::Failure;

/// The last field of a document. It names the server and the table of the row.
pub const FROM_FIELD: &str = "_from";
/// The field that follows [`FROM_FIELD`] while further tables have a row with the same key.
pub const ALSO_FIELD: &str = "_also";
/// The name of a row without a key has at most this many characters of each field.
const SHOWN_CHARS_MAX: usize = 100;

/// Appends the JSON of the column with this index, or says why it has none.
type Values<'a> = &'a mut dyn FnMut(usize, &mut Vec<u8>) -> Result<(), String>;

/// The columns of one table, as a link maps them.
#[derive(Clone, Debug)]
pub struct Shape {
    origin: String,
    template: Template,
    columns: Vec<String>,
    /// The columns that the key needs.
    key_columns: Vec<usize>,
    /// The columns whose values are bytes in base64.
    binary_columns: Vec<usize>,
    /// The columns that are not excluded, each with the text before its value.
    fields: Vec<(usize, Vec<u8>)>,
    /// The end of each document.
    tail: Vec<u8>,
}

impl Shape {
    /// The shape of the rows of a table that have these columns. Fails if the definition does not fit them.
    pub fn new(scope: &Scope, table: usize, columns: Vec<String>) -> Result<Shape, Failure> {
        let link = scope.definition(table);
        let name = &scope.tables[table];
        let stop = |text: String| Failure::stop(scope.context.link.about_part(link, &text));

        let template = Template::parse(link.to.key.as_deref().unwrap_or_default()).map_err(stop)?;
        let find = |field: &str| {
            columns.iter().position(|column| column == field).ok_or_else(|| {
                stop(format!(
                    "{name} has no column '{field}', which `to.key` names: give the link another key with `trivet link \
                     alter`, or restore the column"
                ))
            })
        };
        let key_columns: Vec<usize> =
            template.fields().filter(|field| *field != FROM_FIELD).map(find).collect::<Result<_, _>>()?;

        let part = scope.part(table);
        let excluded = part.exclusions.lock().note(link, &columns, scope.appends_columns);
        let is_copied =
            |index: usize| key_columns.contains(&index) || !(excluded[index] || part.omits(&columns[index]));
        let mut fields = Vec::new();
        for (index, column) in columns.iter().enumerate().filter(|(index, _)| is_copied(*index)) {
            if column == FROM_FIELD || column == ALSO_FIELD {
                return Err(stop(format!(
                    "links reserve the name of the column '{column}' of {name}: add it to `to.exclude`"
                )));
            }
            fields.push((index, label(column)));
        }

        let origin = scope.origin(table);
        let mut tail = label(FROM_FIELD);
        write_text(&origin, &mut tail);
        tail.push(b'}');
        Ok(Shape { origin, template, columns, key_columns, binary_columns: Vec::new(), fields, tail })
    }

    /// Names the columns whose values are bytes in base64.
    pub fn with_binary_columns(self, binary_columns: impl IntoIterator<Item = usize>) -> Shape {
        Shape { binary_columns: binary_columns.into_iter().collect(), ..self }
    }

    /// The indexes of the columns that the key has.
    pub fn key_columns(&self) -> &[usize] {
        &self.key_columns
    }

    /// The indexes of the columns that documents have.
    pub fn document_columns(&self) -> impl Iterator<Item = usize> {
        self.fields.iter().map(|(column, _)| *column)
    }

    /// Builds a row. It requests no excluded column, and those of the key twice.
    pub fn row(&self, values: Values<'_>) -> SourceRow {
        let (key, value) = match self.build_key(values) {
            Ok(key) => (SourceKey::Valid(key), self.build_document(values)),
            Err(why) => (self.missing_key(values), Err(why)),
        };
        SourceRow { key, value, kept: Vec::new() }
    }

    /// Builds only the key of a row.
    pub fn key(&self, values: Values<'_>) -> SourceKey {
        self.build_key(values).map_or_else(|_| self.missing_key(values), SourceKey::Valid)
    }

    fn build_document(&self, values: Values<'_>) -> Result<Bytes, String> {
        let mut out = Vec::with_capacity(32 * self.fields.len() + self.tail.len());
        out.push(b'{');
        for (column, label) in &self.fields {
            out.extend_from_slice(label);
            values(*column, &mut out).map_err(|why| format!("column '{}': {why}", self.columns[*column]))?;
            out.push(b',');
        }
        out.extend_from_slice(&self.tail);
        Ok(out.into())
    }

    fn build_key(&self, values: Values<'_>) -> Result<Bytes, String> {
        let texts: Vec<(String, FieldKind)> =
            self.key_columns.iter().map(|&column| self.key_text(column, values)).collect::<Result<_, _>>()?;

        let mut columns = texts.iter().map(|(text, kind)| (text.as_str(), *kind));
        let value_of = |field: &str| match field {
            FROM_FIELD => (self.origin.as_str(), FieldKind::Constant),
            _ => columns.next().expect("each other field has a column"),
        };
        self.template.unique_key(&self.template.fields().map(value_of).collect::<Vec<_>>())
    }

    /// The text of a column in a key.
    fn key_text(&self, column: usize, values: Values<'_>) -> Result<(String, FieldKind), String> {
        let name = &self.columns[column];
        let mut json = Vec::new();
        values(column, &mut json).map_err(|why| format!("column '{name}': {why}"))?;
        let string_kind = if self.binary_columns.contains(&column) { FieldKind::Binary } else { FieldKind::Text };
        let text = match json.first() {
            Some(b'"') => serde_json::from_slice(&json).ok().map(|text| (text, string_kind)),
            Some(b'n') => return Err(format!("the column '{name}' of the key is NULL")),
            Some(b'{' | b'[') => None,
            _ => String::from_utf8(json).ok().map(|text| (text, FieldKind::Number)),
        };
        text.ok_or_else(|| format!("the column '{name}' of the key is neither a text nor a number"))
    }

    fn missing_key(&self, values: Values<'_>) -> SourceKey {
        let mut name = self.origin.clone();
        for &column in &self.key_columns {
            let text = self.key_text(column, values).map(|(text, _)| text).unwrap_or_default();
            name += &format!(" {}={text:.SHOWN_CHARS_MAX$}", self.columns[column]);
        }
        SourceKey::Missing(name)
    }
}

fn label(field: &str) -> Vec<u8> {
    let mut out = Vec::new();
    write_text(field, &mut out);
    out.push(b':');
    out
}

/// Appends a text as a JSON string.
pub fn write_text(text: &str, out: &mut Vec<u8>) {
    serde_json::to_writer(out, text).expect("writing text to memory cannot fail");
}

/// Appends bytes as a JSON string in base64.
pub fn write_base64(bytes: &[u8], out: &mut Vec<u8>) {
    write_text(&STANDARD.encode(bytes), out);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::context::Context;

    #[test]
    fn two_rows_never_share_a_key_because_of_a_separator_in_a_column() {
        let link = "from = { connections = ['db'], tables = 's.t' }\nto = { table = 't', key = '{_from}/{a}/{b}' }";
        let scopes = Scope::all(&Context::for_check("in", toml::from_str(link).unwrap()));
        let shape = Shape::new(&scopes[0], 0, vec!["a".into(), "b".into()]).unwrap();
        let key = |shape: &Shape, row: [&str; 2]| {
            shape.key(&mut |column, out| {
                out.extend(row[column].bytes());
                Ok(())
            })
        };
        let valid = |key: &'static [u8]| SourceKey::Valid(key.into());
        assert_eq!(key(&shape, [r#""x""#, r#""y/z""#]), valid(b"db/s.t/x/y/z"));
        assert_eq!(key(&shape, [r#""x/y""#, r#""z""#]), valid(b"db/s.t/x/y/z\xff3,1"));
        assert_eq!(key(&shape, [r#""x/y""#, "7"]), valid(b"db/s.t/x/y/7"));

        let binary = shape.with_binary_columns([0, 1]);
        assert_eq!(key(&binary, [r#""a+/=""#, r#""b/c=""#]), valid(b"db/s.t/a+_=/b/c="));
        assert_eq!(key(&binary, [r#""ab+=""#, r#""b/c=""#]), valid(b"db/s.t/ab+=/b/c="));
    }
}
