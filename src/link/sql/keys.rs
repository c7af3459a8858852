//! Maps keys to the primary keys of a table, and back.
//!
//! Each primary key has one spelling, so `7` has a row and `07` has none. It is the spelling of
//! [`Shape`](crate::source::Shape), also if a value contains the separator that follows it:
//!
//! | the key has | spelling |
//! |---|---|
//! | one text, and otherwise numbers or booleans | unchanged, because those show where the text ends |
//! | several texts, and the value is base64 | `_` for `/` |
//! | several texts otherwise | a suffix: [`ESCAPE`] and the lengths of all values |
//!
//! Only rare times have a second spelling, which `uniform` describes.

use bytes::Bytes;

use super::kind::ColumnKind;
use super::mapping::TableMapping;
use super::schema::TargetColumn;
use super::session::Value;

/// Stands for text that separates no fields.
const MASK: &str = "\0";
/// Begins the suffix of a key. No text has this byte.
const ESCAPE: u8 = 0xff;
const WRONG_FORM: &str = "the key does not have the form of `to.key`";

impl TableMapping {
    /// The primary key of a key's row, or why it has none.
    pub fn primary_key(&self, key: &[u8]) -> Result<Vec<Value>, String> {
        let parse = |parts: Option<Vec<&str>>| self.parse_parts(key, &parts.ok_or(WRONG_FORM)?);
        let Ok(text) = str::from_utf8(key) else { return parse(self.split_by_suffix(key)) };
        parse(self.template.values(text))
            .or_else(|why| parse(self.split_around_text(text)).map_err(|_| why))
            .or_else(|why| self.parse_uniform(key).ok_or(why))
    }

    /// The primary key of a stored row that begins with these cells.
    pub fn stored_key<'a>(&self, cells: impl IntoIterator<Item = &'a Vec<u8>>) -> Vec<Value> {
        self.key_columns().iter().zip(cells).map(|(column, cell)| column.kind.stored(cell)).collect()
    }

    /// The key whose row has this primary key, if there is one.
    pub fn key(&self, primary_key: &[Value]) -> Option<Bytes> {
        let key = self.key_of_texts(&self.spell(primary_key))?;
        self.primary_key(&key).is_ok_and(|again| again == primary_key).then_some(key)
    }

    /// Converts the parts of a key, one for each field of the template.
    fn parse_parts(&self, key: &[u8], parts: &[&str]) -> Result<Vec<Value>, String> {
        let part = |name: &str| parts[self.template.fields().position(|it| it == name).expect("checked by `new`")];
        let value = |TargetColumn { name, kind, .. }: &TargetColumn| {
            let part = part(name);
            let parsed =
                if *kind == ColumnKind::Bytes { kind.parse(&part.replace('_', "/")) } else { kind.parse(part) };
            parsed.map_err(|need| format!("the key column '{name}' needs {need}"))
        };
        let values: Vec<Value> = self.key_columns().iter().map(value).collect::<Result<_, _>>()?;

        let texts = self.spell(&values);
        if let Some((column, _)) = self.columns.iter().zip(&texts).find(|(column, text)| part(&column.name) != *text) {
            return Err(format!("the key column '{}' would change the spelling of the key", column.name));
        }
        if self.key_of_texts(&texts).as_deref() != Some(key) {
            return Err(WRONG_FORM.into());
        }
        Ok(values)
    }

    /// Splits a key by the lengths in its suffix.
    fn split_by_suffix<'a>(&self, key: &'a [u8]) -> Option<Vec<&'a str>> {
        let mut halves = key.splitn(2, |byte| *byte == ESCAPE).map(str::from_utf8);
        let mut rest = halves.next()?.ok()?;
        let mut lengths = halves.next()?.ok()?.split(',');

        let mut parts = Vec::new();
        for (literal, _) in self.literals()?.iter().zip(self.template.fields()) {
            let length = lengths.next()?.parse().ok()?;
            let (part, after) = rest.strip_prefix(literal.as_str())?.split_at_checked(length)?;
            parts.push(part);
            rest = after;
        }
        Some(parts)
    }

    /// Splits a key that has only one text. It takes the fields after that text from the end.
    fn split_around_text<'a>(&self, key: &'a str) -> Option<Vec<&'a str>> {
        let [place] = self.text_places().collect::<Vec<_>>()[..] else { return None };
        let literals = self.literals()?;
        let mut parts = self.template.values(key)?;

        let start = literals[..=place].concat().len() + parts[..place].concat().len();
        let mut rest = key.get(start..)?.strip_suffix(literals.last()?.as_str())?;
        for (part, literal) in parts.iter_mut().zip(&literals).skip(place + 1).rev() {
            (rest, *part) = rest.rsplit_once(literal.as_str())?;
        }
        parts[place] = rest;
        Some(parts)
    }

    /// The fixed texts of the template: one before each field, and one at the end.
    fn literals(&self) -> Option<Vec<String>> {
        let masked = self.join(&vec![MASK; self.key_length])?;
        Some(str::from_utf8(&masked).ok()?.split(MASK).map(String::from).collect())
    }

    /// The text of each column of a primary key.
    fn spell(&self, primary_key: &[Value]) -> Vec<String> {
        let text = |(index, (column, value)): (usize, (&TargetColumn, &Value))| {
            let text = column.kind.in_key(value, column.decimals);
            let ends_early = || {
                let mut alone = vec![MASK; self.key_length];
                alone[index] = &text;
                self.is_ambiguous(&alone)
            };
            if column.kind == ColumnKind::Bytes && ends_early() { text.replace('/', "_") } else { text.into_owned() }
        };
        self.key_columns().iter().zip(primary_key).enumerate().map(text).collect()
    }

    /// The key with these texts of the columns. `None` if one is empty.
    fn key_of_texts(&self, texts: &[String]) -> Option<Bytes> {
        let key = self.join(texts)?;
        if !self.is_ambiguous(texts) {
            return Some(key);
        }
        let length = |field| texts[self.column_of(field)].len().to_string();
        let lengths: Vec<String> = self.template.fields().map(length).collect();
        Some([&key[..], &[ESCAPE], lengths.join(",").as_bytes()].concat().into())
    }

    /// Whether the key of these texts does not show where each one ends.
    fn is_ambiguous(&self, texts: &[impl AsRef<str>]) -> bool {
        let parts = self.template.fields().map(|field| texts[self.column_of(field)].as_ref());
        let differs = |key: Bytes| self.template.values(&String::from_utf8_lossy(&key)) != Some(parts.collect());
        self.text_places().count() > 1 && self.join(texts).is_some_and(differs)
    }

    fn join(&self, texts: &[impl AsRef<str>]) -> Option<Bytes> {
        self.template.key(|field| Ok(texts[self.column_of(field)].as_ref().into())).ok()
    }

    fn column_of(&self, field: &str) -> usize {
        self.key_columns().iter().position(|column| column.name == field).expect("checked by `new`")
    }

    /// The places of the template's fields that are texts in JSON.
    fn text_places(&self) -> impl Iterator<Item = usize> {
        let kinds = self.template.fields().map(|field| &self.columns[self.column_of(field)].kind);
        let texts = kinds
            .enumerate()
            .filter(|(_, kind)| !matches!(kind, ColumnKind::Integer | ColumnKind::Decimal | ColumnKind::Boolean));
        texts.map(|(place, _)| place)
    }
}
