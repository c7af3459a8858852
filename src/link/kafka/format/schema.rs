//! The encodings of fields, from a schema of Kafka Connect or from `from.types`.

use std::collections::{BTreeMap, BTreeSet};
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
    /// A date or a timestamp as text, which needs no conversion unless it is infinite.
    TimeText,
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
            "IsoDate" | "IsoTimestamp" => Encoding::TimeText,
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

/// What a schema of Kafka Connect says about a key or a value.
#[derive(Default)]
pub struct Schema {
    /// Its encoding.
    pub encoding: Encoding,
    /// For an event of Debezium: the defaults of the columns.
    pub defaults: BTreeMap<String, Value>,
    /// For an event of Debezium: the arrays whose types have no placeholder for an unchanged large value.
    pub arrays_without_placeholder: BTreeSet<String>,
}

impl Schema {
    fn parse(json: &str) -> Schema {
        let Ok(value) = serde_json::from_str::<Value>(json) else {
            return Schema { encoding: Encoding::Invalid, ..Schema::default() };
        };

        let mut schema = Schema { encoding: Encoding::of_schema(&value), ..Schema::default() };
        for column in fields_of(&value).filter(|it| it["field"] == "after").flat_map(fields_of) {
            let name = column["field"].as_str().unwrap_or_default();
            if let Some(default) = column.get("default") {
                schema.defaults.insert(name.to_owned(), default.clone());
            }
            if column["type"] == "array" && !has_placeholder(&column["items"]) {
                schema.arrays_without_placeholder.insert(name.to_owned());
            }
        }
        schema
    }
}

fn fields_of(schema: &Value) -> impl Iterator<Item = &Value> {
    schema["fields"].as_array().into_iter().flatten()
}

/// Whether Debezium has a placeholder for an array of these items.
fn has_placeholder(items: &Value) -> bool {
    matches!(items["type"].as_str(), Some("string" | "int32" | "int64"))
        && matches!(Encoding::of_schema(items), Encoding::Plain | Encoding::Json | Encoding::Date)
}

/// The last schema. Each record repeats it, and it is much larger than the row.
#[derive(Clone, Default)]
pub struct LastSchema(String, Arc<Schema>);

impl LastSchema {
    /// The schema with this JSON.
    pub fn parse(&mut self, json: &str) -> Arc<Schema> {
        if self.0 != json {
            *self = LastSchema(json.to_owned(), Arc::new(Schema::parse(json)));
        }
        self.1.clone()
    }
}
