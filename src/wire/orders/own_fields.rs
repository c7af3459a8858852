//! The fields that an application adds to an order or to its items, such as an address or a merchant.
//!
//! They stand beside the other fields of the order's document, so a view names them like any field. Their values are
//! kept as JSON text, so numbers keep all their digits.

use std::collections::BTreeMap;
use std::fmt;

use serde::ser::{Error as _, SerializeMap};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::value::RawValue;
use trivet_base::types::{Error, Result};

use super::checks::{NAME_BYTES_MAX, check_readable, check_text};

/// Maximum number of bytes of the names and values of a new order's own fields.
pub const OWN_FIELDS_BYTES_MAX: usize = 16 << 10;
/// The fields that every order has, apart from its trace.
#[doc(hidden)]
pub const FIXED: [&str; 8] =
    ["order_id", "business_key", "user_id", "status", "amount", "items", "created_ms", "updated_ms"];

/// Maximum number of bytes of the names and values of the own fields of all items of a new order.
pub const ITEM_FIELDS_BYTES_MAX: usize = 256 << 10;
/// The fields that the service reads in an item.
#[doc(hidden)]
pub const FIXED_IN_ITEM: [&str; 3] = ["product_id", "quantity", "price"];

/// The field of a document that has the amount of a credit note.
pub const CREDIT_FIELD: &str = "trivet_credit";
#[doc(hidden)]
pub const REFUNDED_FIELD: &str = "trivet_refunded";
#[doc(hidden)]
pub const STEPS_FIELD: &str = "trivet_steps";
#[doc(hidden)]
pub const CHANGES_FIELD: &str = "trivet_changes";
/// The field of a document that names its currency.
pub const CURRENCY_FIELD: &str = "trivet_currency";
#[doc(hidden)]
pub const STOCK_FIELD: &str = "trivet_stock";
#[doc(hidden)]
pub const ERASED_FIELD: &str = "trivet_erased";
#[doc(hidden)]
pub const RETURNED_FIELD: &str = "trivet_returned";
#[doc(hidden)]
pub const LATE_PAYMENT_FIELD: &str = "trivet_late_payment";
/// The field of an exported document that has its [`Money`](super::Money). An import leaves it out.
pub const MONEY_FIELD: &str = "trivet_money";
/// The field of an exported document that has its [`changed_ms`](super::Order::changed_ms). An import leaves it out.
pub const CHANGED_FIELD: &str = trivet_base::types::CHANGED_FIELD;
/// The fields that have a meaning for the service (see `order`). A caller can give only the currency.
#[doc(hidden)]
pub const SERVICE_FIELDS: [&str; 11] = [
    CREDIT_FIELD,
    REFUNDED_FIELD,
    STEPS_FIELD,
    CHANGES_FIELD,
    CURRENCY_FIELD,
    STOCK_FIELD,
    ERASED_FIELD,
    RETURNED_FIELD,
    LATE_PAYMENT_FIELD,
    MONEY_FIELD,
    CHANGED_FIELD,
];
/// The field of an item that has no stock. Its value is `true`.
#[doc(hidden)]
pub const NO_STOCK_FIELD: &str = "trivet_no_stock";

/// The own fields of an order, sorted by name. Each value is a JSON text.
///
/// It also carries the own fields of the order's items: see [`OwnFields::with_item`] and [`OwnFields::of_item`]. The
/// other methods and the JSON form concern only the order itself.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct OwnFields {
    named: BTreeMap<String, String>,
    /// By the index of the item. No entry is empty.
    items: BTreeMap<usize, OwnFields>,
    /// Programs build an `Order` field by field, so that type can get no further one.
    pub(super) unstored: UnstoredFacts,
}

/// What is known about an order besides its document. It does not make two orders differ.
#[derive(Clone, Copy, Debug, Default, Eq)]
pub(super) struct UnstoredFacts {
    /// The number of steps and changes that a list has left out.
    pub(super) omitted_records: usize,
    /// Whether it comes from the list of a user.
    pub(super) is_listed: bool,
    /// When its row was written; 0 if that is unknown.
    pub(super) changed_ms: u64,
}

impl PartialEq for UnstoredFacts {
    fn eq(&self, _: &UnstoredFacts) -> bool {
        true
    }
}

impl OwnFields {
    /// Parses a JSON object.
    ///
    /// Errors: `INVALID_REQUEST`.
    pub fn parse(object: &str) -> Result<OwnFields> {
        serde_json::from_str(object).map_err(|error| {
            let line = error.line();
            let column = error.column();
            Error::invalid(format!(
                r#"the own fields are not a JSON object (line {line}, column {column}): write {{"currency": "EUR"}}"#
            ))
        })
    }

    /// Sets a field to a text.
    pub fn with_text(mut self, name: &str, text: &str) -> OwnFields {
        self.named.insert(name.to_owned(), serde_json::Value::from(text).to_string());
        self
    }

    /// Names the currency of a new order: three capital letters, such as `EUR`.
    pub fn with_currency(self, currency: &str) -> OwnFields {
        self.with_text(CURRENCY_FIELD, currency)
    }

    /// Marks the item with this index as one without stock, such as shipping. Call it after [`OwnFields::with_item`].
    pub fn without_stock(mut self, index: usize) -> OwnFields {
        self.items.entry(index).or_default().named.insert(NO_STOCK_FIELD.to_owned(), true.to_string());
        self
    }

    /// Whether a checkout takes stock for the item with this index.
    pub fn has_stock(&self, index: usize) -> bool {
        self.of_item(index).get(NO_STOCK_FIELD) != Some("true")
    }

    /// Sets the own fields of the item with this index, which counts from 0.
    pub fn with_item(mut self, index: usize, fields: OwnFields) -> OwnFields {
        match fields.is_empty() {
            true => self.items.remove(&index),
            false => self.items.insert(index, OwnFields { items: BTreeMap::new(), ..fields }),
        };
        self
    }

    /// The own fields of the item with this index, which counts from 0.
    pub fn of_item(&self, index: usize) -> &OwnFields {
        static NONE: OwnFields = OwnFields {
            named: BTreeMap::new(),
            items: BTreeMap::new(),
            unstored: UnstoredFacts { omitted_records: 0, is_listed: false, changed_ms: 0 },
        };
        self.items.get(&index).unwrap_or(&NONE)
    }

    /// The value of a field, as JSON text.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.named.get(name).map(String::as_str)
    }

    /// All names, each with its value as JSON text.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.named.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    /// Whether there are no fields.
    pub fn is_empty(&self) -> bool {
        self.named.is_empty()
    }

    #[doc(hidden)]
    pub fn insert(&mut self, name: String, value: &RawValue) {
        self.named.insert(name, without_blanks(value.get()));
    }

    #[doc(hidden)]
    pub fn set(&mut self, name: &str, value: &impl Serialize) -> Result<()> {
        let json = serde_json::to_string(value).map_err(|_| Error::internal("a field cannot be encoded as JSON"))?;
        self.named.insert(name.to_owned(), json);
        Ok(())
    }

    #[doc(hidden)]
    pub fn remove(&mut self, name: &str) {
        self.named.remove(name);
    }

    /// Sets the fields of `changed`, and removes those that are null there.
    #[doc(hidden)]
    pub fn merge(&mut self, changed: &OwnFields) -> Result<()> {
        // An imported order may exceed the limit already.
        let bytes_max = self.bytes().max(OWN_FIELDS_BYTES_MAX);
        for (name, value) in changed.iter() {
            match value {
                "null" => self.named.remove(name),
                _ => self.named.insert(name.to_owned(), value.to_owned()),
            };
        }
        check_bytes("the own fields", self.bytes(), bytes_max)
    }

    /// Keeps only the fields that pass a test of their name and value: one test for the order, and one for its items.
    #[doc(hidden)]
    pub fn retain(&mut self, of_order: impl Fn(&str, &str) -> bool, of_item: impl Fn(&str, &str) -> bool) {
        self.named.retain(|name, json| of_order(name, json));
        self.items.retain(|_, fields| {
            fields.named.retain(|name, json| of_item(name, json));
            !fields.is_empty()
        });
    }

    /// Rejects a currency in another form than that of ISO 4217. Otherwise `eur` and `EUR` would have two totals.
    #[doc(hidden)]
    pub fn check_currency(&self) -> Result<()> {
        match self.get(CURRENCY_FIELD).is_none_or(is_currency) {
            true => Ok(()),
            false => Err(Error::invalid("the currency must be a text of three capital letters, such as EUR")),
        }
    }

    /// Whether both have the same names and values. The order of the fields in an object does not count.
    #[doc(hidden)]
    pub fn has_content(&self, other: &OwnFields) -> bool {
        let is_same_json = |(a, b): (&String, &String)| a == b || with_sorted_fields(a) == with_sorted_fields(b);
        self.named.keys().eq(other.named.keys())
            && self.items.keys().eq(other.items.keys())
            && self.items.values().zip(other.items.values()).all(|(a, b)| a.has_content(b))
            && self.named.values().zip(other.named.values()).all(is_same_json)
    }

    /// Rejects fields that a caller cannot give to an order with this many items.
    #[doc(hidden)]
    pub fn check(&self, item_count: usize) -> Result<()> {
        self.check_names("order", |name| name == "trace" || FIXED.contains(&name))?;
        self.check_currency()?;
        check_bytes("the own fields", self.bytes(), OWN_FIELDS_BYTES_MAX)?;

        self.check_items(item_count)?;
        for fields in self.items.values() {
            fields.check_names("item", |name| FIXED_IN_ITEM.contains(&name))?;
        }

        let bytes = self.items.values().map(OwnFields::bytes).sum();
        check_bytes("the own fields of all items", bytes, ITEM_FIELDS_BYTES_MAX)
    }

    /// Rejects the fields of an item that an order with this many items lacks.
    #[doc(hidden)]
    pub fn check_items(&self, item_count: usize) -> Result<()> {
        let Some((index, _)) = self.items.range(item_count..).next() else { return Ok(()) };
        Err(Error::invalid(format!(
            "there are own fields for the item with index {index}, but the call has no such item"
        )))
    }

    fn check_names(&self, holder: &str, is_fixed: fn(&str) -> bool) -> Result<()> {
        for (name, json) in self.iter() {
            check_text("the name of an own field", name, NAME_BYTES_MAX)?;
            check_readable(json).map_err(|why| Error::invalid(format!("the own field `{name}` {why}")))?;
            if is_fixed(name) {
                return Err(Error::invalid(format!(
                    "every {holder} has the field `{name}`: give your own another name"
                )));
            }
            if SERVICE_FIELDS.contains(&name) && name != CURRENCY_FIELD {
                return Err(Error::invalid(format!("only the service writes the field `{name}`: leave it out")));
            }
        }
        Ok(())
    }

    fn bytes(&self) -> usize {
        let own = self.iter().filter(|(name, _)| !SERVICE_FIELDS.contains(name));
        own.map(|(name, value)| name.len() + value.len()).sum()
    }
}

/// Whether a JSON text is a currency as ISO 4217 writes it.
pub fn is_currency(json: &str) -> bool {
    matches!(json.as_bytes(), [b'"', b'A'..=b'Z', b'A'..=b'Z', b'A'..=b'Z', b'"'])
}

fn check_bytes(what: &str, bytes: usize, bytes_max: usize) -> Result<()> {
    if bytes > bytes_max {
        return Err(Error::invalid(format!("{what} have {bytes} bytes; at most {bytes_max} are allowed")));
    }
    Ok(())
}

/// Removes the white space outside of strings. So the layout does not make a repeated submission differ.
fn without_blanks(json: &str) -> String {
    let mut in_string = false;
    let mut escaped = false;
    let is_kept = |character: &char| {
        in_string ^= *character == '"' && !escaped;
        escaped = *character == '\\' && !escaped;
        in_string || !character.is_ascii_whitespace()
    };
    json.chars().filter(is_kept).collect()
}

/// Sorts the fields of all objects in a JSON text without blanks. It does not recurse, because the depth has no limit.
#[doc(hidden)]
pub fn with_sorted_fields(json: &str) -> String {
    fn name_of(field: &str) -> Option<String> {
        serde_json::Deserializer::from_str(field).into_iter::<String>().next()?.ok()
    }

    // For each open object or list: the text up to its opening bracket, and its complete members.
    let mut open: Vec<(String, Vec<String>)> = Vec::new();
    let mut text = String::new();
    let mut in_string = false;
    let mut escaped = false;

    for character in json.chars() {
        in_string ^= character == '"' && !escaped;
        escaped = character == '\\' && !escaped;
        if !in_string && matches!(character, ',' | '}' | ']') {
            let Some((start, mut members)) = open.pop() else { return json.to_owned() };
            members.push(std::mem::take(&mut text));
            if character == ',' {
                open.push((start, members));
                continue;
            }

            if character == '}' {
                members.sort_by_cached_key(|field| name_of(field));
            }
            text = start;
            text.push_str(&members.join(","));
        }

        text.push(character);
        if !in_string && matches!(character, '{' | '[') {
            open.push((std::mem::take(&mut text), Vec::new()));
        }
    }
    text
}

/// Writes the fields as one JSON object.
impl fmt::Display for OwnFields {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&serde_json::to_string(self).map_err(|_| fmt::Error)?)
    }
}

impl Serialize for OwnFields {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut object = serializer.serialize_map(Some(self.named.len()))?;
        for (name, value) in self.iter() {
            object.serialize_entry(name, serde_json::from_str::<&RawValue>(value).map_err(S::Error::custom)?)?;
        }
        object.end()
    }
}

impl<'de> Deserialize<'de> for OwnFields {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<OwnFields, D::Error> {
        let raw = BTreeMap::<String, Box<RawValue>>::deserialize(deserializer)?;
        let named = raw.into_iter().map(|(name, value)| (name, without_blanks(value.get()))).collect();
        Ok(OwnFields { named, ..OwnFields::default() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn own_fields_keep_their_digits_and_texts_but_not_their_layout() {
        let parsed = OwnFields::parse("{\"z\": 1.50, \"a\": {\"b\\\\\" :\n[1e400, \"c \\\" d\"]}}").expect("an object");
        assert_eq!(parsed.to_string(), r#"{"a":{"b\\":[1e400,"c \" d"]},"z":1.50}"#);
        assert_eq!(parsed.with_text("z", "x\"").get("z"), Some(r#""x\"""#));
        for wrong in ["", "[]", "1", "{", "{\"a\":}"] {
            assert!(OwnFields::parse(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn the_order_of_fields_is_not_content_but_digits_and_the_order_of_lists_are() {
        let fields = |value: &str| OwnFields::parse(&format!(r#"{{"ad":{value}}}"#)).expect("an object");
        let first = fields(r#"{"a":1.0,"b":[{"c":"},\"[","d":{}},2]}"#);
        assert!(first.has_content(&fields(r#"{"b":[{"d":{},"c":"},\"["},2],"a":1.0}"#)));
        assert!(!first.has_content(&fields(r#"{"a":1.00,"b":[{"c":"},\"[","d":{}},2]}"#)));
        assert!(!first.has_content(&fields(r#"{"a":1.0,"b":[2,{"c":"},\"[","d":{}}]}"#)));
        assert!(!first.has_content(&first.clone().with_text("more", "")));
    }

    #[test]
    fn own_fields_cannot_replace_fixed_ones_or_exceed_their_limit() {
        let check = |name: &str, bytes: usize| OwnFields::default().with_text(name, &"x".repeat(bytes)).check(0);
        assert_eq!(check("a", OWN_FIELDS_BYTES_MAX - 3), Ok(()));
        for (name, bytes) in [("a", OWN_FIELDS_BYTES_MAX - 2), ("", 1), ("status", 1), ("trace", 1), (CREDIT_FIELD, 1)]
        {
            assert!(check(name, bytes).is_err(), "{name}");
        }
    }
}
