//! Maps keys to the primary keys of a table, and back.
//!
//! Each value has one spelling in keys, so `7` has a row and `07` has none. It is the spelling of sources. Bytes are in
//! base64, whose '/' may also separate the fields of a key. A source then writes '_' for it, unless all other fields are
//! numbers or booleans.

use bytes::Bytes;

use super::kind::Kind;
use super::mapping::Mapping;
use super::schema::Column;
use super::session::Value;

/// Stands for text that separates no fields.
const MASK: &str = "\0";
/// Maximum number of slashes among which the link searches for those of base64.
const SLASHES_MAX: usize = 32;
const WRONG_FORM: &str = "the key does not have the form of `to.key`";

impl Mapping {
    /// The primary key of a key's row, or why it has none.
    pub fn primary_key(&self, key: &[u8]) -> Result<Vec<Value>, String> {
        let key = std::str::from_utf8(key).map_err(|_| WRONG_FORM)?;
        let parts = self.template.values(key).ok_or_else(|| WRONG_FORM.to_owned());
        parts.and_then(|parts| self.parse_parts(&parts)).or_else(|why| self.parse_around_base64(key).ok_or(why))
    }

    /// The primary key of a stored row that begins with these cells.
    pub fn stored_key<'a>(&self, cells: impl IntoIterator<Item = &'a Vec<u8>>) -> Vec<Value> {
        self.key_columns().iter().zip(cells).map(|(column, cell)| column.kind.stored(cell)).collect()
    }

    /// The key whose row has this primary key, if there is one.
    pub fn key(&self, primary_key: &[Value]) -> Option<Bytes> {
        let key = self.template.key(|field| {
            let found = self.columns.iter().zip(primary_key).find(|(column, _)| column.name == field);
            Ok(found.map(|(column, value)| self.spelling(column, value)).unwrap_or_default().into())
        });
        key.ok().filter(|key| self.primary_key(key).is_ok_and(|again| again == primary_key))
    }

    /// Converts the texts of the template's fields.
    fn parse_parts(&self, parts: &[impl AsRef<str>]) -> Result<Vec<Value>, String> {
        let value = |column: &Column| {
            let Column { name, kind, .. } = column;
            let place = self.template.fields().position(|field| field == name).expect("checked by `new`");
            let part = parts[place].as_ref();

            let parsed = if *kind == Kind::Bytes { kind.parse(&part.replace('_', "/")) } else { kind.parse(part) };
            let value = parsed.map_err(|need| format!("the key column '{name}' needs {need}"))?;
            if self.spelling(column, &value) != part {
                return Err(format!("the key column '{name}' would change the spelling of the key"));
            }
            Ok(value)
        };
        self.key_columns().iter().map(value).collect()
    }

    /// Parses a key whose only text is base64 with slashes. It masks each run of slashes in turn, until the rest fits.
    fn parse_around_base64(&self, key: &str) -> Option<Vec<Value>> {
        let has_only_bytes = self.text_columns().map(|column| &column.kind).eq([&Kind::Bytes]);
        if !has_only_bytes || key.contains(MASK) {
            return None;
        }

        let slashes: Vec<usize> = key.match_indices('/').map(|(at, _)| at).take(SLASHES_MAX).collect();
        let parse = |first: usize, last: usize| {
            let masked = format!("{}{}{}", &key[..first], key[first..=last].replace('/', MASK), &key[last + 1..]);
            let parts: Vec<String> =
                self.template.values(&masked)?.iter().map(|part| part.replace(MASK, "/")).collect();
            self.parse_parts(&parts).ok()
        };
        (0..slashes.len()).find_map(|start| slashes[start..].iter().find_map(|&last| parse(slashes[start], last)))
    }

    /// The text of a value in a key.
    fn spelling(&self, column: &Column, value: &Value) -> String {
        let text = column.kind.in_key(value, column.decimals);
        let may_replace = column.kind == Kind::Bytes && text.contains('/') && self.text_columns().count() > 1;
        if may_replace && self.ends_early(column, &text) { text.replace('/', "_") } else { text.into_owned() }
    }

    /// Whether the template would split a key inside this text.
    fn ends_early(&self, column: &Column, text: &str) -> bool {
        let part = |field: &str| if field == column.name { text } else { MASK };
        let Ok(key) = self.template.key(|field| Ok(part(field).into())) else { return false };
        self.template.values(&String::from_utf8_lossy(&key)) != Some(self.template.fields().map(part).collect())
    }

    /// The columns of the primary key whose fields are texts in JSON.
    fn text_columns(&self) -> impl Iterator<Item = &Column> {
        self.key_columns().iter().filter(|column| !matches!(column.kind, Kind::Integer | Kind::Decimal | Kind::Boolean))
    }
}
