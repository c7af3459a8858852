//! Builds keys and documents from the columns of rows. The copy and the log of every database use this one conversion.

use std::borrow::Cow;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use trivet_base::types::Template;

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
    /// The columns that are not excluded, each with the text before its value.
    fields: Vec<(usize, Vec<u8>)>,
    /// The end of each document.
    tail: Vec<u8>,
}

impl Shape {
    /// The shape of the rows of a table that have these columns. Stops the link if its definition does not fit them.
    pub fn new(scope: &Scope, table: usize, columns: Vec<String>) -> Result<Shape, Failure> {
        let (link, name) = (&scope.context.link, &scope.tables[table]);
        let template = Template::parse(link.to.key.as_deref().unwrap_or_default()).map_err(Failure::stop)?;
        let find = |field: &str| {
            columns.iter().position(|column| column == field).ok_or_else(|| {
                Failure::stop(format!(
                    "{name} has no column '{field}', which `to.key` names: create the link with another key, or restore \
                     the column and run `trivet link sweep {}`",
                    scope.context.name
                ))
            })
        };
        let key_columns = template.fields().filter(|field| *field != FROM_FIELD).map(find).collect::<Result<_, _>>()?;
        let mut fields = Vec::new();
        for (index, column) in columns.iter().enumerate().filter(|(_, column)| !link.excludes(column)) {
            if column == FROM_FIELD || column == ALSO_FIELD {
                let text = format!("links reserve the name of the column '{column}' of {name}: add it to `to.exclude`");
                return Err(Failure::stop(text));
            }
            fields.push((index, label(column)));
        }
        let (origin, mut tail) = (scope.origin(table), label(FROM_FIELD));
        write_text(&origin, &mut tail);
        tail.push(b'}');
        Ok(Shape { origin, template, columns, key_columns, fields, tail })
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
        let (mut texts, mut strings) = (Vec::with_capacity(self.key_columns.len()), 0);
        for &column in &self.key_columns {
            let (text, is_string) = self.key_text(column, values)?;
            texts.push((self.columns[column].as_str(), text));
            strings += usize::from(is_string);
        }
        let find = |field: &str| texts.iter().find(|(name, _)| *name == field).map(|(_, text)| text.as_str());
        if strings > 1 {
            // Two rows such as ("a/b", "c") and ("a", "b/c") must not share a key. The origin is the same for both.
            let value = |field: &str| find(field).unwrap_or("\0");
            let key = self.template.key(|field| Ok(Cow::Borrowed(value(field))))?;
            if self.template.values(&String::from_utf8_lossy(&key)) != Some(self.template.fields().map(value).collect())
            {
                return Err("a column of the key contains the separator of `to.key`: choose another separator".into());
            }
        }
        self.template.key(|field| Ok(Cow::Borrowed(find(field).unwrap_or(&self.origin))))
    }

    /// The text of a column in a key, and whether its JSON is a string.
    fn key_text(&self, column: usize, values: Values<'_>) -> Result<(String, bool), String> {
        let (name, mut json) = (&self.columns[column], Vec::new());
        values(column, &mut json).map_err(|why| format!("column '{name}': {why}"))?;
        let text = match json.first() {
            Some(b'"') => serde_json::from_slice(&json).ok().map(|text| (text, true)),
            Some(b'n') => return Err(format!("the column '{name}' of the key is NULL")),
            Some(b'{' | b'[') => None,
            _ => String::from_utf8(json).ok().map(|text| (text, false)),
        };
        text.ok_or_else(|| format!("the column '{name}' of the key is neither a text nor a number"))
    }

    fn missing_key(&self, values: Values<'_>) -> SourceKey {
        let mut name = self.origin.clone();
        for &column in &self.key_columns {
            let (text, _) = self.key_text(column, values).unwrap_or_default();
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
    use trivet_base::runtime::Clock;
    use trivet_base::types::LinkId;

    use super::*;
    use crate::context::Context;

    #[test]
    fn two_rows_never_share_a_key_because_of_a_separator_in_a_column() {
        let link = "from = { connections = ['db'], tables = 's.t' }\nto = { table = 't', key = '{_from}/{a}/{b}' }";
        let (link, clock, error) = (toml::from_str(link).unwrap(), Clock::system(), Default::default());
        let scopes = Scope::all(&Context { name: "in".into(), id: LinkId(1), link, token: 1, clock, error });
        let shape = Shape::new(&scopes[0], 0, vec!["a".into(), "b".into()]).unwrap();
        let key = |row: [&str; 2]| {
            shape.key(&mut |column, out| {
                out.extend(row[column].bytes());
                Ok(())
            })
        };
        assert_eq!(key([r#""x""#, r#""y/z""#]), SourceKey::Valid("db/s.t/x/y/z".into()));
        assert_eq!(key([r#""x/y""#, r#""z""#]), SourceKey::Missing("db/s.t a=x/y b=z".into()));
        assert_eq!(key([r#""x/y""#, "7"]), SourceKey::Valid("db/s.t/x/y/7".into()));
    }
}
