//! The query parameters of the row routes.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use trivet_base::types::{Error, Reason, Result, parse_duration, percent_decoded};
use trivet_wire::encode_field_test;
use trivet_wire::proto::v1::{FieldTest, ScanRange};

/// The type of a parameter's value.
#[derive(Clone, Copy)]
pub(super) enum ParameterType {
    Text,
    /// A text that may occur several times.
    Texts,
    Duration,
    Number,
    Flag,
}

/// A query parameter, with its description for OpenAPI.
pub(super) struct Parameter {
    pub(super) name: &'static str,
    pub(super) form: ParameterType,
    pub(super) about: &'static str,
}

const fn parameter(name: &'static str, form: ParameterType, about: &'static str) -> Parameter {
    Parameter { name, form, about }
}

pub(super) const KEY: &[Parameter] =
    &[parameter("key", ParameterType::Text, "The key of one row. Unlike a path, this can be `..`, or contain `/`.")];
pub(super) const TTL: &[Parameter] =
    &[parameter("ttl", ParameterType::Duration, "The time to live. An increment sets it only if it creates the row.")];
pub(super) const LEVEL: &[Parameter] = &[
    parameter(
        "max_age",
        ParameterType::Duration,
        "Accept a state of this age, and let caches keep it for the remaining time.",
    ),
    parameter("at_least", ParameterType::Number, "Accept any state that contains this version."),
    parameter("as_of", ParameterType::Number, "Read the state at this version."),
    parameter(
        "or_older",
        ParameterType::Duration,
        "During an outage, accept a state of this age. It is marked as degraded.",
    ),
    parameter(
        "max_source_age",
        ParameterType::Duration,
        "Fail if the state may be further behind the source of its link.",
    ),
];
pub(super) const BOUNDS: &[Parameter] = &[
    parameter(
        "tag",
        ParameterType::Text,
        "Only keys with this tag, or in this group. For a view: a value of `partition_by`.",
    ),
    parameter("prefix", ParameterType::Text, "Only keys that begin with these bytes."),
    parameter("from", ParameterType::Text, "The first key of a range."),
    parameter("to", ParameterType::Text, "The first key after a range."),
    parameter("cursor", ParameterType::Text, "Continue after the page or event that had this cursor."),
];
pub(super) const PAGE: &[Parameter] = &[
    parameter("limit", ParameterType::Number, "The maximum of rows in the page."),
    parameter("reverse", ParameterType::Flag, "Return the keys in descending order."),
    parameter(
        "filter",
        ParameterType::Texts,
        "Only documents that pass all these tests, such as `total>100` or `note absent`.",
    ),
];
pub(super) const DIALECT: &[Parameter] = &[parameter(
    "plain",
    ParameterType::Flag,
    "Write keys as texts, and values and operands as JSON, in the request and the response. The schemas show ProtoJSON.",
)];
pub(super) const CHANGES: &[Parameter] = &[
    parameter("after", ParameterType::Number, "Without a cursor: start after this version instead of now."),
    parameter("with_previous", ParameterType::Flag, "Also send the value that each change has replaced."),
];

/// The keys that a scan or a stream of changes selects.
pub(super) enum Bounds {
    Tag(Bytes),
    Prefix(Bytes),
    Range(ScanRange),
}

/// The decoded parameters of a request.
pub(super) struct Parameters(Vec<(&'static str, Bytes)>);

impl Parameters {
    /// Parses a query. Refuses unknown and repeated parameters, because a misspelt `ttl` must not store a row forever.
    pub(super) fn parse(query: Option<&str>, known: &[&'static [Parameter]]) -> Result<Parameters> {
        let all = || known.iter().copied().flatten();
        let mut given = Parameters(Vec::new());
        for pair in query.unwrap_or_default().split('&').filter(|pair| !pair.is_empty()) {
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            let Some(&Parameter { name, form, .. }) = all().find(|known| known.name == name) else {
                let known = all().map(|known| known.name).collect::<Vec<_>>().join(", ");
                let known = if known.is_empty() { "none" } else { &known };
                return Err(Error::invalid(format!("unknown parameter `{name}`: this route takes {known}")));
            };
            if !matches!(form, ParameterType::Texts) && given.bytes(name).is_some() {
                return Err(Error::invalid(format!("the parameter `{name}` occurs twice: send it once")));
            }

            given.0.push((name, decode(name, &value.replace('+', " "))?));
        }
        Ok(given)
    }

    pub(super) fn bytes(&self, name: &str) -> Option<Bytes> {
        self.0.iter().find(|(given, _)| *given == name).map(|(_, value)| value.clone())
    }

    /// Whether any parameter of this group is given.
    pub(super) fn has_any(&self, group: &[Parameter]) -> bool {
        group.iter().any(|parameter| self.bytes(parameter.name).is_some())
    }

    fn parsed<T>(&self, name: &str, parse: impl FnOnce(&str) -> Result<T, String>) -> Result<Option<T>> {
        let parsed = self.bytes(name).map(|value| parse(&String::from_utf8_lossy(&value)));
        parsed.transpose().map_err(|why| Error::invalid(format!("the parameter `{name}`: {why}")))
    }

    pub(super) fn millis(&self, name: &str) -> Result<Option<u64>> {
        let millis = |duration: Duration| u64::try_from(duration.as_millis()).unwrap_or(u64::MAX);
        Ok(self.parsed(name, parse_duration)?.map(millis))
    }

    pub(super) fn number(&self, name: &str) -> Result<Option<u64>> {
        self.parsed(name, |text| text.parse().map_err(|_| format!("'{text}' is not a whole number from 0 to 2^64 - 1")))
    }

    pub(super) fn flag(&self, name: &str) -> Result<bool> {
        let flag = self.parsed(name, |text| match text {
            "true" | "1" => Ok(true),
            "false" | "0" => Ok(false),
            _ => Err(format!("'{text}' is no flag: send true, false, 1 or 0")),
        });
        Ok(flag?.unwrap_or_default())
    }

    /// The parameter `cursor`. Empty if it is absent.
    pub(super) fn cursor(&self) -> Result<Bytes> {
        parse_cursor(&self.bytes("cursor").unwrap_or_default())
    }

    /// The tests of all parameters `filter`.
    pub(super) fn filter(&self) -> Result<Vec<FieldTest>> {
        let mut tests = Vec::new();
        for (_, value) in self.0.iter().filter(|(name, _)| *name == "filter") {
            let text = str::from_utf8(value).map_err(|_| Error::invalid("`filter` is no text: send it in UTF-8"))?;
            tests.push(encode_field_test(&text.parse()?));
        }
        Ok(tests)
    }

    pub(super) fn bounds(&self) -> Result<Option<Bounds>> {
        match ["tag", "prefix", "from", "to"].map(|name| self.bytes(name)) {
            [None, None, None, None] => Ok(None),
            [Some(tag), None, None, None] => Ok(Some(Bounds::Tag(tag))),
            [None, Some(prefix), None, None] => Ok(Some(Bounds::Prefix(prefix))),
            [None, None, from, to] => Ok(Some(Bounds::Range(ScanRange { from, to }))),
            _ => Err(Error::invalid("`tag`, `prefix` and a range (`from`, `to`) exclude each other: send only one")),
        }
    }
}

/// Percent-decodes a part of a URL, once.
pub(crate) fn decode(name: &str, text: &str) -> Result<Bytes> {
    let invalid = || Error::invalid(format!("`{name}` has a % without two hex digits: write a percent sign as %25"));
    percent_decoded(text.as_bytes()).map(Bytes::from).ok_or_else(invalid)
}

/// A cursor as text that needs no escaping in a URL, in a header or in JSON.
pub(super) fn show_cursor(cursor: &[u8]) -> String {
    URL_SAFE_NO_PAD.encode(cursor)
}

pub(super) fn parse_cursor(text: &[u8]) -> Result<Bytes> {
    let invalid = |_| Error::new(Reason::InvalidCursor, "the cursor is damaged: send it exactly as it was received");
    URL_SAFE_NO_PAD.decode(text).map(Bytes::from).map_err(invalid)
}
