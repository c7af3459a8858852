//! The encodings of fields, from a schema of Kafka Connect or from `from.types`.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::Value;

/// PostgreSQL never moves a number with fewer digits out of its row, because a pointer to it is no smaller.
const NUMBER_DIGITS_MIN: usize = 36;
/// The same for a string of bits.
const BITS_MIN: usize = 128;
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
    /// An array whose items have this encoding.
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
    fn from_schema(schema: &Value) -> Encoding {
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
            _ if schema["type"] == "array" => Encoding::Array(Box::new(Encoding::from_schema(&schema["items"]))),
            _ => schema["fields"].as_array().map_or(Encoding::Plain, |fields| {
                let field = |it: &Value| Some((it["field"].as_str()?.to_owned(), Encoding::from_schema(it)));
                Encoding::Struct(fields.iter().filter_map(field).filter(|it| it.1 != Encoding::Plain).collect())
            }),
        }
    }

    /// Like [`DebeziumColumn::may_lack_placeholder`], for a field of an event without a schema.
    pub fn may_lack_placeholder(&self) -> bool {
        match self {
            Encoding::Plain | Encoding::Decimal(_) | Encoding::AnyDecimal | Encoding::Bits => true,
            Encoding::Array(item) => !matches!(**item, Encoding::Json | Encoding::Date),
            _ => false,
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
pub struct ConnectSchema {
    /// The encoding of the whole key or value.
    pub encoding: Encoding,
    /// For an event of Debezium: the columns of its table.
    pub columns: BTreeMap<String, DebeziumColumn>,
}

/// A column in an event of Debezium.
pub struct DebeziumColumn {
    /// The default value, which Debezium can send in place of an unknown old value.
    pub default: Option<Value>,
    /// Whether it may be NULL.
    pub is_nullable: bool,
    /// Whether Debezium may send null for an unchanged large value.
    pub may_lack_placeholder: bool,
}

impl ConnectSchema {
    fn parse(json: &str) -> ConnectSchema {
        let Ok(value) = serde_json::from_str::<Value>(json) else {
            return ConnectSchema { encoding: Encoding::Invalid, ..ConnectSchema::default() };
        };

        let column = |schema: &Value| {
            let column = DebeziumColumn {
                default: schema.get("default").cloned(),
                is_nullable: schema["optional"] == true,
                may_lack_placeholder: may_lack_placeholder(schema),
            };
            (schema["field"].as_str().unwrap_or_default().to_owned(), column)
        };
        let columns = fields_of(&value).filter(|it| it["field"] == "after").flat_map(fields_of).map(column).collect();
        ConnectSchema { encoding: Encoding::from_schema(&value), columns }
    }
}

fn fields_of(schema: &Value) -> impl Iterator<Item = &Value> {
    schema["fields"].as_array().into_iter().flatten()
}

/// A schema does not show the exact type. For example, `text[]` has a placeholder, and `inet[]` has none.
fn may_lack_placeholder(column: &Value) -> bool {
    let is_below = |parameter: &str, limit: usize| {
        column["parameters"][parameter].as_str().is_some_and(|text| text.parse().is_ok_and(|it: usize| it < limit))
    };
    let items = &column["items"];
    let has_known_items = items["name"] == "io.debezium.data.Uuid"
        || (items["name"].is_null() && matches!(items["type"].as_str(), Some("int32" | "bytes")));

    match Encoding::from_schema(column) {
        Encoding::Plain => false,
        Encoding::Decimal(_) => !is_below("connect.decimal.precision", NUMBER_DIGITS_MIN),
        Encoding::Bits => !is_below("length", BITS_MIN),
        other => !has_known_items && other.may_lack_placeholder(),
    }
}

/// The last schema. Each record repeats it, and it is much larger than the row.
#[derive(Clone, Default)]
pub struct LastSchema(String, Arc<ConnectSchema>);

impl LastSchema {
    /// Parses a schema, unless its JSON equals that of the last call.
    pub fn parse(&mut self, json: &str) -> Arc<ConnectSchema> {
        if self.0 != json {
            *self = LastSchema(json.to_owned(), Arc::new(ConnectSchema::parse(json)));
        }
        self.1.clone()
    }
}
