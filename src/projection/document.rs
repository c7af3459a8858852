//! Documents as views read them: fields by path, with the text of each value exactly as it was written.

use std::borrow::Cow;
use std::fmt;

use serde::Deserialize;
use serde::de::{Deserializer, MapAccess, Visitor};
use serde_json::value::RawValue;
use trivet_base::compact_json::CompactJson;

/// Number of fields for which a document reserves memory at once.
const FIELDS_USUAL: usize = 16;

/// A JSON document whose field values are not parsed yet.
#[derive(Clone, Default)]
pub struct Document<'a> {
    /// The fields in the order of the text. A view reads few of them, so searching costs less than hashing all names.
    fields: Vec<(Text<'a>, &'a str)>,
}

/// A JSON string, such as the name of a field. It is copied only if it contains an escape sequence.
#[derive(Clone, Deserialize)]
#[serde(transparent)]
pub struct Text<'a>(#[serde(borrow)] pub Cow<'a, str>);

impl<'de> Deserialize<'de> for Document<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Document<'de>, D::Error> {
        deserializer.deserialize_map(DocumentVisitor)
    }
}

struct DocumentVisitor;

impl<'de> Visitor<'de> for DocumentVisitor {
    type Value = Document<'de>;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Document<'de>, A::Error> {
        let mut fields = Vec::with_capacity(FIELDS_USUAL);
        while let Some((name, value)) = map.next_entry::<Text<'de>, &'de RawValue>()? {
            fields.push((name, value.get()));
        }
        Ok(Document { fields })
    }
}

/// A value that is neither a list nor an object.
#[derive(Clone, Debug, PartialEq)]
pub enum Scalar<'a> {
    /// JSON's `null`. Views treat an absent field in the same way.
    Nothing,
    /// `true` or `false`, without quotes.
    Bool(bool),
    /// A number, as written.
    Number(&'a str),
    /// A string without its quotes and escape sequences.
    Text(Cow<'a, str>),
}

impl<'a> Document<'a> {
    /// Parses a document; an error if it is not a JSON object.
    pub fn parse(value: &'a [u8]) -> Result<Document<'a>, String> {
        // One check of the whole text is faster than the parser's check of each name and value.
        let text = std::str::from_utf8(value).ok();
        let document = text.and_then(|text| Document::parse_compact(text).or_else(|| serde_json::from_str(text).ok()));
        document.ok_or_else(|| "it is no JSON object".to_owned())
    }

    fn parse_compact(text: &'a str) -> Option<Document<'a>> {
        let mut fields = Vec::with_capacity(FIELDS_USUAL);
        let mut json = CompactJson::new(text);
        json.object(|json, name| {
            let start = json.position();
            json.skip_value()?;
            fields.push((Text(Cow::Borrowed(name)), json.since(start)?));
            Some(())
        })?;
        json.rest().is_empty().then_some(Document { fields })
    }

    /// The text of a field's value. If several fields have this name, the last one counts.
    pub fn field(&self, name: &str) -> Option<&'a str> {
        self.fields.iter().rfind(|(known, _)| known.0 == name).map(|(_, value)| *value)
    }

    /// The name and the text of each field.
    pub fn entries(&self) -> impl Iterator<Item = (&str, &'a str)> {
        self.fields.iter().map(|(name, value)| (&*name.0, *value))
    }

    /// Like [`Self::entries`], with names that outlive the document.
    pub fn shared_entries(&self) -> impl Iterator<Item = (Cow<'a, str>, &'a str)> {
        self.fields.iter().map(|(name, value)| (name.0.clone(), *value))
    }

    /// The shortest beginning of a path at which there is a list, and the text of that list.
    pub fn first_list<'p>(&self, path: &'p str) -> Option<(&'p str, &'a str)> {
        let mut beginnings = path.match_indices('.').map(|(dot, _)| &path[..dot]).chain([path]);
        beginnings.find_map(|outer| Some((outer, self.raw(outer).filter(|raw| raw.starts_with('['))?)))
    }

    /// The text of the value at a path, as written; `None` if there is no such field.
    pub fn raw(&self, path: &str) -> Option<&'a str> {
        if !path.as_bytes().contains(&b'.') {
            return self.field(path);
        }

        let mut steps = path.split('.');
        let mut found = self.field(steps.next()?)?;
        for step in steps {
            let inner: Document<'a> = serde_json::from_str(found).ok()?;
            found = inner.field(step)?;
        }
        Some(found)
    }
}

/// Parses the JSON text of a scalar; `None` for a list or an object.
pub fn scalar_of(raw: &str) -> Option<Scalar<'_>> {
    Some(match raw.as_bytes().first()? {
        b'n' => Scalar::Nothing,
        b't' => Scalar::Bool(true),
        b'f' => Scalar::Bool(false),
        b'"' => Scalar::Text(text_of(raw)?),
        b'[' | b'{' => return None,
        _ => Scalar::Number(raw),
    })
}

fn text_of(raw: &str) -> Option<Cow<'_, str>> {
    let mut json = CompactJson::new(raw);
    match json.string().filter(|_| json.rest().is_empty()) {
        Some(plain) => Some(Cow::Borrowed(plain)),
        None => Some(serde_json::from_str::<Text<'_>>(raw).ok()?.0),
    }
}

/// A JSON object with these paths and JSON texts, in this order. A path such as `a.b` gives a nested object.
pub fn object_of<'a>(fields: impl Iterator<Item = (&'a str, &'a str)>) -> String {
    let split: Vec<(Vec<&str>, &str)> = fields.map(|(path, raw)| (path.split('.').collect(), raw)).collect();
    let mut out = String::new();
    nest(&split, 0, &mut out);
    out
}

fn nest(fields: &[(Vec<&str>, &str)], depth: usize, out: &mut String) {
    out.push('{');
    let mut done: Vec<&str> = Vec::new();
    for (path, raw) in fields {
        let name = path[depth];

        // The first path with this name has written all fields inside it.
        if done.contains(&name) {
            continue;
        }

        if !done.is_empty() {
            out.push(',');
        }
        done.push(name);
        push_text(out, name);
        out.push(':');

        if path.len() == depth + 1 {
            out.push_str(raw);
        } else {
            let inside: Vec<_> =
                fields.iter().filter(|(path, _)| path[depth] == name && path.len() > depth + 1).cloned().collect();
            nest(&inside, depth + 1, out);
        }
    }
    out.push('}');
}

/// Marks a document of a join as bad.
pub fn marked_bad(why: &str, document: &[u8]) -> Vec<u8> {
    [b"!", why.as_bytes(), b"\0", document].concat()
}

/// Splits a document of a join into the reason why it is bad, if it is, and its JSON.
pub fn without_mark(stored: &[u8]) -> (Option<String>, &[u8]) {
    match stored.strip_prefix(b"!").and_then(|_| stored.iter().rposition(|&byte| byte == 0)) {
        Some(end) => (Some(String::from_utf8_lossy(&stored[1..end]).into_owned()), &stored[end + 1..]),
        None => (None, stored),
    }
}

/// Marks a document of a join as the one with only this match. `name` tells the match from the document's others.
pub fn marked_piece(name: &str, document: &[u8]) -> Vec<u8> {
    [b"#", name.as_bytes(), b"\0", document].concat()
}

/// Splits a document of a join into the name of its only match, if it has such a mark, and the rest.
pub fn without_piece(stored: &[u8]) -> (Option<&str>, &[u8]) {
    match stored.strip_prefix(b"#").and_then(|_| stored.iter().position(|&byte| byte == 0)) {
        Some(end) => (std::str::from_utf8(&stored[1..end]).ok(), &stored[end + 1..]),
        None => (None, stored),
    }
}

/// The texts of the elements of a list; `None` for another value.
pub fn elements_of(raw: &str) -> Option<Vec<&str>> {
    let elements: Vec<&RawValue> = raw.starts_with('[').then(|| serde_json::from_str(raw).ok())??;
    Some(elements.into_iter().map(RawValue::get).collect())
}

/// Adds the texts of the values at a path that may lead through lists. A list at its end gives its elements.
pub fn collect_values<'a>(raw: &'a str, path: &str, values: &mut Vec<&'a str>) {
    let (name, rest) = path.split_once('.').unwrap_or((path, ""));
    for element in elements_of(raw).unwrap_or_else(|| vec![raw]) {
        if path.is_empty() {
            values.push(element);
        } else if let Some(field) = serde_json::from_str::<Document<'a>>(element).ok().and_then(|it| it.field(name)) {
            collect_values(field, rest, values);
        }
    }
}

/// Appends a text, encoded as JSON.
pub fn push_text(out: &mut impl for<'t> Extend<&'t str>, text: &str) {
    if text.bytes().any(|byte| matches!(byte, b'"' | b'\\' | 0..0x20)) {
        out.extend([serde_json::Value::from(text).to_string().as_str()]);
    } else {
        out.extend(["\"", text, "\""]);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn selected_document_fields_keep_their_original_json_text() {
        let document = Document::parse(br#"{"a":1.50,"b":{"c":"x\u0041","d":[1, 2]},"n":null}"#).expect("a document");
        assert_eq!(document.raw("a"), Some("1.50"));
        assert_eq!(document.raw("b.c").and_then(scalar_of), Some(Scalar::Text("xA".into())));
        assert_eq!(document.raw("n").and_then(scalar_of), Some(Scalar::Nothing));
        assert_eq!((document.raw("b.x"), document.raw("a.x")), (None, None));
        assert_eq!(["b", "b.d"].map(|path| document.raw(path).map(scalar_of)), [Some(None), Some(None)]);
        let fields = ["b.d", "a", "b.c", "z"].into_iter().filter_map(|path| Some((path, document.raw(path)?)));
        assert_eq!(object_of(fields), r#"{"b":{"d":[1, 2],"c":"x\u0041"},"a":1.50}"#);
        assert_eq!(object_of(std::iter::empty()), "{}");
        for bad in ["", "5", "[]", "{\"a\":", "{}x", "\u{1}"] {
            assert!(Document::parse(bad.as_bytes()).is_err(), "{bad}");
        }
        assert!(Document::parse(b"{\"a\":[\"\xff\"]}").is_err() && Document::parse(br#"{"\ud800":1}"#).is_err());
    }

    #[test]
    fn every_small_edit_of_a_compact_document_is_read_as_the_full_parser_reads_it() {
        const TEXT: &str = r#"{"a":"x y","":-0.50,"b":[10,{"c":null},[],{}],"a":true}"#;
        assert!(Document::parse_compact(TEXT).is_some());

        let entries = |document: Document<'_>| format!("{:?}", document.entries().collect::<Vec<_>>());
        for at in 0..=TEXT.len() {
            for inserted in "| |\n|0|-|.|e1|,|:|\"|\\|\\u0061|{|}|[|]|ü|null".split('|') {
                for end in [at, TEXT.len().min(at + 1)] {
                    let text = [&TEXT[..at], inserted, &TEXT[end..]].concat();
                    let expected = serde_json::from_str::<Document<'_>>(&text).ok().map(entries);
                    assert_eq!(Document::parse(text.as_bytes()).ok().map(entries), expected, "{text}");
                }
            }
        }
    }

    #[test]
    fn the_last_of_several_fields_with_one_name_counts() {
        let document = Document::parse(br#"{"a":1,"b":{"c":2,"c":3},"\u0061":4}"#).expect("a document");
        assert_eq!((document.raw("a"), document.raw("b.c")), (Some("4"), Some("3")));
    }

    #[test]
    fn texts_without_escape_sequences_are_not_copied() {
        let document = Document::parse(br#"{"a":"x"}"#).expect("a document");
        assert!(matches!(document.fields[0].0.0, Cow::Borrowed("a")));
        assert!(matches!(document.raw("a").and_then(scalar_of), Some(Scalar::Text(Cow::Borrowed("x")))));
    }

    #[test]
    fn texts_are_encoded_like_json_values() {
        for character in ('\0'..='\u{100}').chain(['\u{2028}']) {
            let text = format!("a{character}");
            let mut out = String::new();
            push_text(&mut out, &text);
            assert_eq!(out, serde_json::Value::from(text).to_string());
        }
    }
}
