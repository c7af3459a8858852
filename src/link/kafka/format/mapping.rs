//! Builds the key and the document of a row from the parts of a record.

use std::borrow::Cow;
use std::collections::BTreeMap;

use bytes::Bytes;
use trivet_base::types::{Link, Template};

use super::object::{Object, text};
use super::schema::{Encoding, TYPE_NAMES};
use super::values::{convert, is_unavailable, write_object};

/// An object of a record, with the encodings of its fields.
#[derive(Clone, Copy)]
pub struct Fields<'a> {
    /// The fields with their JSON.
    pub object: &'a Object<'a>,
    /// The encoding of the whole object, by its schema.
    pub encoding: &'a Encoding,
}

/// The forms that the key of a record can have, after its wrapper is removed.
pub enum RecordKey<'a> {
    /// The record has none.
    Absent,
    /// A key without named fields, such as a text or a number.
    Plain(Bytes),
    /// A key that is a JSON object.
    Fields(Fields<'a>),
}

/// The rules of one link.
#[derive(Clone)]
pub struct RecordMapping {
    /// The definition of the link, for its excluded fields and its format.
    pub link: Link,
    template: Option<Template>,
    declared: BTreeMap<String, Encoding>,
}

impl RecordMapping {
    /// Parses the template and the types of a link.
    pub fn new(link: &Link) -> Result<RecordMapping, String> {
        let types = &link.from.types;
        let declared = types.iter().filter_map(|(field, name)| Some((field.clone(), Encoding::declared(name)?)));
        let declared: BTreeMap<_, _> = declared.collect();

        let unknown: Vec<&str> = types.keys().filter(|it| !declared.contains_key(*it)).map(String::as_str).collect();
        if !unknown.is_empty() {
            return Err(format!("`from.types` has an unknown type for '{}': use {TYPE_NAMES}", unknown.join("', '")));
        }
        Ok(RecordMapping {
            link: link.clone(),
            template: link.to.key.as_deref().map(Template::parse).transpose()?,
            declared,
        })
    }

    /// The key that follows from the key of a record alone, as for a tombstone.
    pub fn key_of_record(&self, key: &RecordKey<'_>) -> Result<Bytes, String> {
        match (key, &self.template) {
            (RecordKey::Plain(bytes), Some(template)) if template.fields().min() == template.fields().max() => {
                let text = str::from_utf8(bytes).map_err(|_| "the key of the record is not UTF-8")?;
                template.key(|_| Ok(Cow::Borrowed(text)))
            }
            (RecordKey::Plain(bytes), _) => Ok(bytes.clone()),
            (RecordKey::Fields(fields), Some(template)) => template.key(|name| self.key_field(*fields, name)),
            (RecordKey::Fields(fields), None) => {
                let texts = fields.object.fields().map(|(name, json)| key_text(json, self.encoding(*fields, name)));
                let mut texts = texts.collect::<Option<Vec<_>>>().ok_or("a field of the record's key is unusable")?;
                if texts.len() > 1 {
                    texts.iter_mut().for_each(|text| *text = text.replace('%', "%25").replace('/', "%2F"));
                }
                let key = Some(texts.join("/")).filter(|key| !key.is_empty());
                Ok(key.ok_or("the key of the record is empty")?.into())
            }
            (RecordKey::Absent, _) => Err("the record has no key: give it one, or set `to.key`".into()),
        }
    }

    /// The key of a row. The fields of the record's key take precedence, because a deletion may have no others.
    pub fn key_of_row(&self, key: &RecordKey<'_>, row: Fields<'_>) -> Result<Bytes, String> {
        let Some(template) = &self.template else { return self.key_of_record(key) };
        template.key(|name| match key {
            RecordKey::Fields(fields) if fields.object.get(name).is_some() => self.key_field(*fields, name),
            _ => self.key_field(row, name),
        })
    }

    /// Whether `to.key` can give a row this key.
    pub fn may_give(&self, key: &[u8]) -> bool {
        let template = self.template.as_ref().filter(|template| template.is_reversible());
        template.is_none_or(|template| template.values(&String::from_utf8_lossy(key)).is_some())
    }

    /// The fields of `to.key` that only the row has.
    pub fn fields_outside<'a>(&'a self, key: &'a Object<'a>) -> impl Iterator<Item = &'a str> {
        self.template.iter().flat_map(Template::fields).filter(|name| key.get(name).is_none())
    }

    /// The text of a field in a key.
    pub fn key_field(&self, fields: Fields<'_>, name: &str) -> Result<Cow<'static, str>, String> {
        let json = fields.object.get(name).ok_or_else(|| format!("the record lacks the field '{name}' of `to.key`"))?;
        let text = key_text(json, self.encoding(fields, name));
        text.map(Cow::Owned).ok_or_else(|| format!("the field '{name}' of `to.key` is neither a text nor a number"))
    }

    /// The declared encoding of a field, or else that of its schema.
    pub fn encoding<'a>(&'a self, fields: Fields<'a>, name: &str) -> &'a Encoding {
        self.declared.get(name).unwrap_or_else(|| fields.encoding.field(name))
    }

    /// The fields that have Debezium's placeholder instead of a value.
    pub fn kept(&self, row: Fields<'_>) -> Vec<String> {
        let is_kept =
            |name: &str, json: &str| is_unavailable(json, self.encoding(row, name)) && !self.link.excludes(name);
        row.object.fields().filter(|(name, json)| is_kept(name, json)).map(|(name, _)| name.clone()).collect()
    }

    /// The document of a row with this JSON, and the fields that do not fit their types. The document has the same bytes,
    /// unless a field is excluded or converted.
    pub fn document<'a>(
        &'a self,
        json: &str,
        row: Fields<'a>,
        has_kept: bool,
    ) -> Result<(Bytes, Vec<&'a str>), String> {
        let stays = |name: &str| !self.link.excludes(name) && *self.encoding(row, name) == Encoding::Plain;
        if !has_kept && row.object.fields().all(|(name, _)| stays(name)) {
            return Ok((Bytes::copy_from_slice(json.as_bytes()), Vec::new()));
        }

        let fields = row.object.fields().filter(|(name, _)| !self.link.excludes(name)).map(|(name, json)| {
            let encoding = self.encoding(row, name);
            (name.as_str(), if has_kept && is_unavailable(json, encoding) { "null" } else { *json }, encoding)
        });
        let mut out = Vec::with_capacity(json.len());
        let unconverted =
            write_object(fields, &mut out).ok_or("the document is too large: exclude its largest fields")?;
        Ok((out.into(), unconverted))
    }
}

/// A value as a part of a key.
pub fn key_text(json: &str, encoding: &Encoding) -> Option<String> {
    let mut out = Vec::new();
    convert(json, encoding, &mut out).filter(|()| !is_unavailable(json, encoding))?;
    let json = String::from_utf8(out).ok()?;
    if json.starts_with(['"', '{', '[', 'n']) { text(&json) } else { Some(json) }
}
