//! JSON values whose numbers keep their digits. The values of `toml` and `serde_json` round them to floating point.

use std::collections::BTreeMap;

use serde::{Serialize, Serializer};
use serde_json::Value;
use serde_json::value::RawValue;
use toml::de::DeValue;
use trivet_base::document;
use trivet_base::types::{Comparison, FieldTest};

/// A JSON value. Equality ignores the order of fields, and compares numbers by their exact value.
#[derive(Clone, Debug)]
pub enum ExactJson {
    Number(Box<RawValue>),
    /// A string, a boolean or null.
    Plain(Value),
    List(Vec<ExactJson>),
    Object(Vec<(String, ExactJson)>),
}

impl ExactJson {
    /// Converts a value of a file. A time becomes a string. `None` if JSON cannot express one of its numbers.
    pub fn from_toml(value: &DeValue<'_>) -> Option<ExactJson> {
        let number = |digits: &str| RawValue::from_string(digits.trim_start_matches('+').to_owned()).ok();
        Some(match value {
            DeValue::String(text) => ExactJson::Plain(text.to_string().into()),
            DeValue::Boolean(flag) => ExactJson::Plain((*flag).into()),
            DeValue::Datetime(time) => ExactJson::Plain(time.to_string().into()),
            DeValue::Float(float) => ExactJson::Number(number(float.as_str())?),
            DeValue::Integer(integer) => {
                let whole = i128::from_str_radix(integer.as_str(), integer.radix()).ok()?;
                ExactJson::Number(number(&whole.to_string())?)
            }
            DeValue::Array(values) => {
                ExactJson::List(values.iter().map(|it| ExactJson::from_toml(it.get_ref())).collect::<Option<_>>()?)
            }
            DeValue::Table(table) => {
                let mut fields = Vec::new();
                for (name, value) in table {
                    fields.push((name.get_ref().to_string(), ExactJson::from_toml(value.get_ref())?));
                }
                ExactJson::Object(fields)
            }
        })
    }

    /// Reads a stored value. `None` if it is no JSON.
    pub fn parse(json: &[u8]) -> Option<ExactJson> {
        // The rounded value has the order of the fields, and its parser limits the depth.
        let rounded = serde_json::from_slice(json).ok()?;
        ExactJson::with_digits(rounded, serde_json::from_slice(json).ok()?)
    }

    fn with_digits(rounded: Value, written: &RawValue) -> Option<ExactJson> {
        Some(match rounded {
            Value::Number(_) => ExactJson::Number(written.to_owned()),
            Value::Array(values) => {
                let written: Vec<&RawValue> = serde_json::from_str(written.get()).ok()?;
                let exact = values.into_iter().zip(written).map(|(value, text)| ExactJson::with_digits(value, text));
                ExactJson::List(exact.collect::<Option<_>>()?)
            }
            Value::Object(object) => {
                let written: BTreeMap<String, &RawValue> = serde_json::from_str(written.get()).ok()?;
                let mut fields = Vec::new();
                for (name, value) in object {
                    let exact = ExactJson::with_digits(value, written.get(&name)?)?;
                    fields.push((name, exact));
                }
                ExactJson::Object(fields)
            }
            plain => ExactJson::Plain(plain),
        })
    }

    /// The text, if the value is a string.
    pub fn as_str(&self) -> Option<&str> {
        if let ExactJson::Plain(plain) = self { plain.as_str() } else { None }
    }

    /// The fields of an object. Other values have none.
    pub fn fields(&self) -> &[(String, ExactJson)] {
        if let ExactJson::Object(fields) = self { fields } else { &[] }
    }

    /// The value as JSON without spaces.
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("the names of fields are strings")
    }

    /// The value as TOML on one line. Strings keep the escapes of JSON, which TOML shares, so that the escaping of
    /// control characters in the output keeps their meaning.
    pub fn to_toml(&self) -> String {
        match self {
            ExactJson::List(values) => {
                format!("[{}]", values.iter().map(ExactJson::to_toml).collect::<Vec<_>>().join(", "))
            }
            ExactJson::Object(fields) => {
                let present = fields.iter().filter(|(_, value)| !matches!(value, ExactJson::Plain(Value::Null)));
                let written = present.map(|(name, value)| format!("{} = {}", toml_key(name), value.to_toml()));
                format!("{{ {} }}", written.collect::<Vec<_>>().join(", "))
            }
            ExactJson::Number(_) | ExactJson::Plain(_) => self.to_json(),
        }
    }
}

/// A name as a key of TOML.
pub fn toml_key(name: &str) -> String {
    let is_bare = !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte));
    if is_bare { name.to_owned() } else { Value::from(name).to_string() }
}

impl From<Value> for ExactJson {
    fn from(value: Value) -> ExactJson {
        ExactJson::parse(value.to_string().as_bytes()).unwrap_or(ExactJson::Plain(value))
    }
}

impl PartialEq for ExactJson {
    fn eq(&self, other: &ExactJson) -> bool {
        fn by_name(object: &ExactJson) -> BTreeMap<&String, &ExactJson> {
            object.fields().iter().map(|(name, value)| (name, value)).collect()
        }

        match (self, other) {
            (ExactJson::Number(own), ExactJson::Number(other)) => are_equal_numbers(own.get(), other.get()),
            (ExactJson::Plain(own), ExactJson::Plain(other)) => own == other,
            (ExactJson::List(own), ExactJson::List(other)) => own == other,
            (ExactJson::Object(_), ExactJson::Object(_)) => by_name(self) == by_name(other),
            _ => false,
        }
    }
}

/// Compares as a condition on a field does. But `1` differs from `1.0`, which is no counter.
fn are_equal_numbers(own: &str, other: &str) -> bool {
    let is_whole = |number: &str| !number.contains(['.', 'e', 'E']);
    let test = FieldTest { path: "n".into(), comparison: Comparison::Equal, operand: own.to_owned().into() };
    is_whole(own) == is_whole(other) && document::holds(&test, format!(r#"{{"n":{other}}}"#).as_bytes())
}

impl Serialize for ExactJson {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            ExactJson::Number(digits) => digits.serialize(serializer),
            ExactJson::Plain(plain) => plain.serialize(serializer),
            ExactJson::List(values) => values.serialize(serializer),
            ExactJson::Object(fields) => serializer.collect_map(fields.iter().map(|(name, value)| (name, value))),
        }
    }
}
