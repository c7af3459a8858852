//! Reads and writes the JSON of rows.
//!
//! An order is one document in one row, which contains its trace. So a step and the status that it leads to are written
//! together. A document may have further fields, also within its items and steps. A change keeps them as they are written.

use std::borrow::Cow;
use std::fmt;

use bytes::{BufMut, Bytes};
use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::value::RawValue;
use trivet_base::transient;
use trivet_base::types::{Action, Error, Reason, Result};
use trivet_wire::orders::tables::ORDERS;
use trivet_wire::orders::{Amount, Order, Status, Step};

/// The memory that is reserved for a new row. It holds an order with a few items.
const ROW_BYTES_USUAL: usize = 512;
/// Number of fields for which a document reserves memory at once.
const FIELDS_USUAL: usize = 16;

/// The fields of a JSON object in their order, with their values as text. So numbers keep all their digits.
struct RawFields<'a>(Vec<(FieldName<'a>, FieldValue<'a>)>);

/// The value of a field: its stored text, or what a change puts in its place.
#[derive(Serialize)]
#[serde(untagged)]
enum FieldValue<'a> {
    Raw(&'a RawValue),
    Text(&'a str),
    Time(u64),
    Status(Status),
    Amount(Amount),
    Trace(&'a [TraceStep<'a>]),
}

#[derive(Serialize)]
#[serde(untagged)]
enum TraceStep<'a> {
    Raw(&'a RawValue),
    Added(StoredStep<'a>),
}

/// The name of a field. It is copied only if it contains an escape sequence.
#[derive(Serialize, Deserialize)]
#[serde(transparent)]
struct FieldName<'a>(#[serde(borrow)] Cow<'a, str>);

impl<'a> RawFields<'a> {
    /// The stored text of a field.
    fn get(&self, name: &str) -> Option<&'a RawValue> {
        match self.0.iter().find(|(field, _)| field.0 == name)? {
            (_, FieldValue::Raw(value)) => Some(value),
            _ => None,
        }
    }

    fn set(&mut self, name: &'static str, value: FieldValue<'a>) {
        match self.0.iter_mut().find(|(field, _)| field.0 == name) {
            Some((_, old)) => *old = value,
            None => self.0.push((FieldName(Cow::Borrowed(name)), value)),
        }
    }
}

impl Serialize for RawFields<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|(name, value)| (name, value)))
    }
}

impl<'de> Deserialize<'de> for RawFields<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<RawFields<'de>, D::Error> {
        deserializer.deserialize_map(RawFields(Vec::with_capacity(FIELDS_USUAL)))
    }
}

impl<'de> Visitor<'de> for RawFields<'de> {
    type Value = RawFields<'de>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON object")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut entries: A) -> Result<RawFields<'de>, A::Error> {
        while let Some((name, value)) = entries.next_entry::<FieldName<'de>, &'de RawValue>()? {
            self.0.push((name, FieldValue::Raw(value)));
        }
        Ok(self)
    }
}

/// A step as the trace stores it.
#[derive(Serialize)]
struct StoredStep<'a> {
    #[serde(flatten)]
    step: &'a Step,
    #[serde(skip_serializing_if = "Option::is_none")]
    request_owner: Option<&'a str>,
}

/// For each step of a live order's document: the caller that its request id belongs to, if any.
pub(crate) fn request_owners(stored: &[u8]) -> Result<Vec<Option<String>>> {
    let fields: RawFields = decode(ORDERS, stored)?;
    let trace: Vec<RawFields> = decode(ORDERS, fields.get("trace").map_or("[]", RawValue::get).as_bytes())?;
    Ok(trace.iter().map(|step| serde_json::from_str(step.get("request_owner")?.get()).ok()).collect())
}

/// The stored document of the order `before`, changed into that of `after`. All else stays as it is written.
pub(crate) fn rewritten(stored: &[u8], before: &Order, after: &Order, request_owner: Option<&str>) -> Result<Bytes> {
    let trace: Vec<TraceStep<'_>>;
    let mut fields: RawFields = decode(ORDERS, stored)?;

    if let Some(step) = after.trace.get(before.trace.len()) {
        let steps: Vec<&RawValue> = decode(ORDERS, fields.get("trace").map_or("[]", RawValue::get).as_bytes())?;
        let added = TraceStep::Added(StoredStep { step, request_owner });
        trace = steps.into_iter().map(TraceStep::Raw).chain([added]).collect();

        fields.set("status", FieldValue::Status(step.to));
        fields.set("updated_ms", FieldValue::Time(step.at_ms));
        fields.set("trace", FieldValue::Trace(&trace));
    }
    if after.user_id != before.user_id {
        fields.set("user_id", FieldValue::Text(&after.user_id));
    }
    if after.amount != before.amount {
        fields.set("amount", FieldValue::Amount(after.amount));
    }

    let is_changed = |name: &str| before.fields.get(name) != after.fields.get(name);
    fields.0.retain(|(name, _)| !is_changed(&name.0));
    for (name, value) in after.fields.iter().filter(|(name, _)| is_changed(name)) {
        let value: &RawValue = decode(ORDERS, value.as_bytes())?;
        fields.0.push((FieldName(Cow::Borrowed(name)), FieldValue::Raw(value)));
    }
    encode(&fields)
}

/// Encodes a row as JSON.
pub fn encode(row: &impl Serialize) -> Result<Bytes> {
    let mut text: Vec<u8> = Vec::with_capacity(ROW_BYTES_USUAL);
    serde_json::to_writer(&mut text, row).map_err(|_| not_encoded())?;
    Ok(text.into())
}

/// Like [`encode`], as a [`transient`] string for a row of about a hundred bytes.
pub fn encode_short(row: &impl Serialize) -> Result<Bytes> {
    let mut written = Ok(());
    let text = transient::build(transient::SHARED_BYTES_MAX, |out| written = serde_json::to_writer(out.writer(), row));
    written.map(|()| text).map_err(|_| not_encoded())
}

fn not_encoded() -> Error {
    Error::internal("a document cannot be encoded as JSON")
}

/// The error of a list or an export that would have to leave out the row with this key.
pub(crate) fn no_order(table: &str, key: &[u8]) -> Error {
    let key = trivet_base::text::show(key);
    let text =
        format!("the row {key} of {table} is not a valid order: replace it with `trivet order import`, and read again");
    Error::new(Reason::PreconditionFailed, text)
}

/// Decodes a row of `table` from JSON. Earlier releases let users write to the table, so a row may be anything. The error gives the
/// position of the problem but none of the content.
pub fn decode<'a, T: Deserialize<'a>>(table: &str, text: &'a [u8]) -> Result<T> {
    // One check of the whole row is faster than one for each of its texts. Only the parser reports a position.
    let decoded: serde_json::Result<T> = match std::str::from_utf8(text) {
        Ok(checked) => serde_json::from_str(checked),
        Err(_) => serde_json::from_slice(text),
    };

    decoded.map_err(|error| {
        let text = format!(
            "a row of table {table} is not a valid document (line {}, column {}): import its order again, or restore a backup",
            error.line(),
            error.column()
        );
        Error::new(Reason::PreconditionFailed, text)
    })
}

/// The action that stores a row for ever.
pub fn put(value: Bytes) -> Action {
    Action::Put { value, ttl_ms: None }
}
