//! Templates that build a key from the fields of a row, such as `{user_id}/{date}/{order_id}`.
//!
//! `{name}` stands for a field. `{{` and `}}` are literal braces, so `{{{user_id}}}:cart` gives a key with a tag.

use std::borrow::Cow;

use bytes::{BufMut, Bytes, BytesMut};

/// Stands for a value that contains no separator.
const NEUTRAL: &str = "\0";

/// A parsed template.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Template {
    parts: Vec<Segment>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Segment {
    Text(String),
    Field(String),
}

/// The type of a field's value. [`Template::unique_key`] escapes each type differently.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum FieldKind {
    /// A JSON string.
    Text,
    /// A JSON string with bytes in base64.
    Binary,
    /// A number or a truth value.
    Number,
    /// A text that is the same in all rows.
    Constant,
}

impl Template {
    /// Parses a template. It must contain at least one field; otherwise all rows would get the same key.
    pub fn parse(text: &str) -> Result<Template, String> {
        let mut parts = Vec::new();
        let mut literal = String::new();
        let mut chars = text.chars().peekable();
        while let Some(c) = chars.next() {
            match c {
                // A doubled brace is the escape for a literal one.
                '{' | '}' if chars.peek() == Some(&c) => {
                    chars.next();
                    literal.push(c);
                }
                '{' => {
                    let mut name = String::new();
                    loop {
                        match chars.next() {
                            Some('}') => break,
                            Some(inside) if inside != '{' => name.push(inside),
                            _ => return Err(format!("the field '{{{name}' of the template '{text}' is not closed")),
                        }
                    }
                    if name.is_empty() {
                        return Err(format!("the template '{text}' has a field without a name"));
                    }

                    if !literal.is_empty() {
                        parts.push(Segment::Text(std::mem::take(&mut literal)));
                    }
                    parts.push(Segment::Field(name));
                }
                '}' => {
                    return Err(format!(
                        "the template '{text}' has a '}}' that closes nothing; write '}}}}' for a brace"
                    ));
                }
                _ => literal.push(c),
            }
        }
        if !literal.is_empty() {
            parts.push(Segment::Text(literal));
        }

        let template = Template { parts };
        if template.fields().next().is_none() {
            return Err(format!("the template '{text}' has no field; write one in braces, such as '{{order_id}}'"));
        }
        Ok(template)
    }

    /// The names of the fields, in order.
    pub fn fields(&self) -> impl Iterator<Item = &str> {
        self.parts.iter().filter_map(|part| match part {
            Segment::Field(name) => Some(name.as_str()),
            Segment::Text(_) => None,
        })
    }

    /// Builds the key of a row. `field` looks up a field; a missing or empty field is an error.
    pub fn key<'a>(&self, field: impl Fn(&str) -> Result<Cow<'a, str>, String>) -> Result<Bytes, String> {
        let mut key = BytesMut::new();
        for part in &self.parts {
            match part {
                Segment::Text(text) => key.put_slice(text.as_bytes()),
                Segment::Field(name) => {
                    let value = field(name)?;
                    if value.is_empty() {
                        return Err(format!("the field '{name}' of the key is empty"));
                    }
                    key.put_slice(value.as_bytes());
                }
            }
        }
        Ok(key.freeze())
    }

    /// Builds a key that no row with other values has, even if values contain a separator. `values` has an entry for each
    /// of [`Template::fields`].
    ///
    /// The rows `("a/b", "c")` and `("a", "b/c")` would share the key `a/b/c`, so the first one gets another key. Links
    /// have stored these keys, so they must never change.
    pub fn unique_key(&self, values: &[(&str, FieldKind)]) -> Result<Bytes, String> {
        assert_eq!(values.len(), self.fields().count(), "each field needs a value");
        let mut texts: Vec<Cow<'_, str>> = values.iter().map(|&(text, _)| text.into()).collect();
        let strings = values.iter().filter(|(_, kind)| matches!(kind, FieldKind::Text | FieldKind::Binary)).count();
        let is_constant = |index: usize| values[index].1 == FieldKind::Constant;
        if strings <= 1 || self.can_split(&texts, is_constant)? {
            return self.join(&texts);
        }

        // Base64 has no '_', so that character can stand for a '/' that would end the field too early.
        for index in (0..texts.len()).filter(|&index| values[index].1 == FieldKind::Binary) {
            if !self.can_split(&texts, |other| other != index)? {
                texts[index] = texts[index].replace('/', "_").into();
            }
        }
        let key = self.join(&texts)?;
        if self.can_split(&texts, is_constant)? {
            return Ok(key);
        }

        // No text has the byte 0xFF, so no plain key ends like this.
        let varying = (0..texts.len()).filter(|&index| !is_constant(index));
        let lengths: Vec<String> = varying.map(|index| texts[index].len().to_string()).collect();
        Ok([&key[..], b"\xff", lengths.join(",").as_bytes()].concat().into())
    }

    /// The position of the first field with this name.
    fn position(&self, name: &str) -> usize {
        self.fields().position(|field| field == name).expect("the template has the field")
    }

    fn join(&self, texts: &[Cow<'_, str>]) -> Result<Bytes, String> {
        self.key(|field| Ok(Cow::Borrowed(&*texts[self.position(field)])))
    }

    /// Whether the key of these texts shows where each of them ends.
    fn can_split(&self, texts: &[Cow<'_, str>], is_ignored: impl Fn(usize) -> bool) -> Result<bool, String> {
        let text_of = |field: &str| {
            let index = self.position(field);
            if is_ignored(index) { NEUTRAL } else { &*texts[index] }
        };
        let key = self.key(|field| Ok(text_of(field).into()))?;
        Ok(self.values(&String::from_utf8_lossy(&key)) == Some(self.fields().map(text_of).collect()))
    }

    /// Whether text separates all fields, so that [`Template::values`] can split keys.
    pub fn is_reversible(&self) -> bool {
        !self.parts.windows(2).any(|pair| matches!(pair, [Segment::Field(_), Segment::Field(_)]))
    }

    /// Splits a key into the values of [`Template::fields`], or returns `None` if it does not fit the template.
    ///
    /// Each field but the last takes as few characters as possible. The values build the same key again, so two keys
    /// never have the same values.
    pub fn values<'a>(&self, key: &'a str) -> Option<Vec<&'a str>> {
        let mut rest = key;
        let mut values = Vec::new();
        for (index, part) in self.parts.iter().enumerate() {
            let length = match (part, &self.parts[index + 1..]) {
                (Segment::Text(text), _) => {
                    rest = rest.strip_prefix(text)?;
                    continue;
                }
                (_, []) => rest.len(),
                (_, [Segment::Text(last)]) => rest.strip_suffix(last)?.len(),
                (_, [Segment::Text(next), ..]) => {
                    let first = rest.chars().next()?.len_utf8();
                    first + rest[first..].find(next)?
                }
                (_, [Segment::Field(_), ..]) => return None,
            };
            values.push(Some(&rest[..length]).filter(|value| !value.is_empty())?);
            rest = &rest[length..];
        }

        // A field that occurs twice must have the same value in both places.
        let named = || self.fields().zip(&values);
        let repeats_agree = named().all(|one| named().all(|other| one.0 != other.0 || one.1 == other.1));
        repeats_agree.then_some(values)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(template: &str) -> Result<String, String> {
        let row = [("user", "42"), ("order", "o7"), ("none", "")];
        let bytes = Template::parse(template)?.key(|name| {
            let found = row.iter().find(|(field, _)| *field == name);
            found.map(|(_, value)| (*value).into()).ok_or(format!("no field '{name}'"))
        })?;
        Ok(String::from_utf8(bytes.to_vec()).expect("text in, text out"))
    }

    #[test]
    fn a_key_template_combines_fixed_text_and_field_values() {
        assert_eq!(key("{order}").as_deref(), Ok("o7"));
        assert_eq!(key("u/{user}/{order}!").as_deref(), Ok("u/42/o7!"));
        assert_eq!(key("{{{user}}}:cart").as_deref(), Ok("{42}:cart"));
        assert_eq!(key("{{{user}}}:{order}").as_deref(), Ok("{42}:o7"));
    }

    #[test]
    fn a_key_splits_into_the_values_that_build_it() {
        for (template, key, expected) in [
            ("{a}", "x/y", Some(vec!["x/y"])),
            ("u/{a}/{b}!", "u/é/2/3!!", Some(vec!["é", "2/3!"])),
            ("{a}-{b}", "-1--2", Some(vec!["-1", "-2"])),
            ("{{{a}}}:{a}", "{7}:7", Some(vec!["7", "7"])),
            ("{{{a}}}:{a}", "{7}:8", None),
            ("u/{a}", "v/1", None),
            ("{a}!", "1", None),
            ("{a}/{b}", "1/", None),
            ("{a}/{b}", "", None),
            ("{a}{b}", "12", None),
        ] {
            let parsed = Template::parse(template).unwrap();
            assert_eq!(parsed.values(key), expected, "{template} {key}");
            assert_eq!(parsed.is_reversible(), template != "{a}{b}");
        }
    }

    #[test]
    fn invalid_key_templates_are_refused() {
        for wrong in ["", "orders", "{", "{user", "{}", "user}", "{a{b}}", "{{user}}"] {
            assert!(Template::parse(wrong).is_err(), "{wrong}");
        }
        assert_eq!(key("{absent}"), Err("no field 'absent'".to_owned()));
        assert_eq!(key("{none}"), Err("the field 'none' of the key is empty".to_owned()));
    }
}
