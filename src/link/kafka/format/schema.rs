//! The encodings of fields, from a schema of Kafka Connect or from `from.types`.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::Value;

/// The names that `from.types` accepts.
pub const TYPE_NAMES: &str =
    "decimal(SCALE), decimal, date, time(3|6|9), timestamp(3|6|9), instant, json, bits or plain, with [] for an array";

/// How a record encodes a field.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Encoding {
    /// The JSON needs no conversion.
    #[default]
    Plain,
    /// A signed integer in base64, with this scale.
    Decimal(i16),
    /// An object with such an integer and its scale, or a number as text.
    AnyDecimal,
    /// Days since 1970.
    Date,
    /// The time since midnight, in a unit with this many digits of a second.
    Time(u32),
    /// The time since 1970 in such a unit, without a zone.
    Timestamp(u32),
    /// A text in ISO 8601 with a zone.
    Instant,
    /// A text that contains JSON.
    Json,
    /// An unsigned integer in base64, with its lowest byte first.
    Bits,
    /// An array.
    Array(Box<Encoding>),
    /// An object, with the fields that are not plain.
    Struct(BTreeMap<String, Encoding>),
    /// The schema lacks a part of the type, so no value can be read.
    Invalid,
}

impl Encoding {
    /// Parses a value of `from.types`.
    pub fn declared(name: &str) -> Option<Encoding> {
        let item = name.strip_suffix("[]");
        let name = item.unwrap_or(name);
        let encoding = match name.strip_suffix(')').and_then(|it| it.split_once('(')).unwrap_or((name, "")) {
            ("decimal", "") => Encoding::AnyDecimal,
            ("decimal", scale) => Encoding::Decimal(scale.parse().ok()?),
            ("date", "") => Encoding::Date,
            ("time", digits @ ("3" | "6" | "9")) => Encoding::Time(digits.parse().ok()?),
            ("timestamp", digits @ ("3" | "6" | "9")) => Encoding::Timestamp(digits.parse().ok()?),
            ("instant", "") => Encoding::Instant,
            ("json", "") => Encoding::Json,
            ("bits", "") => Encoding::Bits,
            ("plain", "") => Encoding::Plain,
            _ => return None,
        };
        Some(if item.is_some() { Encoding::Array(Box::new(encoding)) } else { encoding })
    }

    /// The parser of `Value` bounds the depth of this recursion.
    fn of_schema(schema: &Value) -> Encoding {
        let name = schema["name"].as_str().unwrap_or_default();
        let packages = ["org.apache.kafka.connect.data.", "io.debezium.time.", "io.debezium.data."];
        match packages.iter().find_map(|package| name.strip_prefix(package)).unwrap_or_default() {
            "Decimal" => {
                let scale = schema["parameters"]["scale"].to_string();
                scale.trim_matches('"').parse().map_or(Encoding::Invalid, Encoding::Decimal)
            }
            "VariableScaleDecimal" => Encoding::AnyDecimal,
            "Date" => Encoding::Date,
            "Time" => Encoding::Time(3),
            "MicroTime" => Encoding::Time(6),
            "NanoTime" => Encoding::Time(9),
            "Timestamp" => Encoding::Timestamp(3),
            "MicroTimestamp" => Encoding::Timestamp(6),
            "NanoTimestamp" => Encoding::Timestamp(9),
            "ZonedTimestamp" => Encoding::Instant,
            "Json" => Encoding::Json,
            "Bits" => Encoding::Bits,
            _ if schema["type"] == "array" => Encoding::Array(Box::new(Encoding::of_schema(&schema["items"]))),
            _ => schema["fields"].as_array().map_or(Encoding::Plain, |fields| {
                let field = |it: &Value| Some((it["field"].as_str()?.to_owned(), Encoding::of_schema(it)));
                Encoding::Struct(fields.iter().filter_map(field).filter(|it| it.1 != Encoding::Plain).collect())
            }),
        }
    }

    /// The encoding of a field of this object.
    pub fn field(&self, name: &str) -> &Encoding {
        let found = match self {
            Encoding::Struct(fields) => fields.get(name),
            Encoding::Invalid => Some(self),
            _ => None,
        };
        found.unwrap_or(&Encoding::Plain)
    }
}

/// The last schema. Each record repeats it, and it is much larger than the row.
#[derive(Clone, Default)]
pub struct LastSchema(String, Arc<Encoding>);

impl LastSchema {
    /// The encoding that a schema describes.
    pub fn parse(&mut self, json: &str) -> Arc<Encoding> {
        if self.0 != json {
            let encoding = serde_json::from_str(json).map_or(Encoding::Invalid, |it| Encoding::of_schema(&it));
            *self = LastSchema(json.to_owned(), Arc::new(encoding));
        }
        self.1.clone()
    }
}
