//! Finds what is wrong with an imported document, and names the field.
//!
//! An import stores documents byte for byte, and views read them. So it refuses other types and units, and converts none.

use std::collections::BTreeMap;
use std::ops::Range;

use serde::de::DeserializeOwned;
use serde_json::value::RawValue;
use trivet_base::types::Result;
use trivet_wire::orders::{Amount, Order, Status};

/// The years 1980 to 2100, in milliseconds since 1970. A time in any other common unit lies outside.
pub const PLAUSIBLE_TIMES_MS: Range<u64> = 315_532_800_000..4_102_444_800_000;
/// A smaller number, such as 1, stands for an unknown time. It is no plausible time in any unit.
const PLACEHOLDERS_END: u64 = 10_000;

/// Checks the JSON of a field. The error says how to write it.
type FieldCheck = fn(&str) -> Result<(), String>;

const ORDER_FIELDS: &[(&str, FieldCheck)] = &[
    ("order_id", text),
    ("business_key", text),
    ("user_id", text),
    ("status", status),
    ("amount", amount),
    ("items", |json| list(json, ITEM_FIELDS)),
    ("created_ms", time),
    ("updated_ms", time),
    ("trace", |json| list(json, STEP_FIELDS)),
];
const ITEM_FIELDS: &[(&str, FieldCheck)] = &[
    ("product_id", text),
    ("quantity", |json| read::<u32>(json, "a whole number without quotes or a point, such as 2").map(drop)),
    ("price", |json| if json == "null" { Ok(()) } else { amount(json) }),
];
const STEP_FIELDS: &[(&str, FieldCheck)] = &[
    ("from", |json| if json == "null" { Ok(()) } else { status(json) }),
    ("to", status),
    ("at_ms", time),
    ("who", text),
    ("note", text),
    ("request_id", text),
];
const OPTIONAL_FIELDS: [&str; 4] = ["trace", "price", "from", "note"];

/// The first field of a document that is missing or has the wrong type, with the remedy.
pub(crate) fn wrong_field(document: &[u8]) -> Option<String> {
    let json: &RawValue = serde_json::from_slice(document).ok()?;
    object(json.get(), ORDER_FIELDS).err()
}

/// Refuses times that are plausible only in another unit than milliseconds.
pub(crate) fn check_units(order: &Order) -> Result<(), String> {
    let own = [("created_ms", order.created_ms), ("updated_ms", order.updated_ms)];
    let of_steps = order.trace.iter().map(|step| ("at_ms in the trace", step.at_ms));

    for (field, time) in own.into_iter().chain(of_steps) {
        let why = if PLAUSIBLE_TIMES_MS.contains(&time.saturating_mul(1_000)) {
            "is in 1970 and looks like seconds"
        } else if (PLACEHOLDERS_END..PLAUSIBLE_TIMES_MS.start).contains(&time) {
            "is before 1980 and may be a date such as 20261231, or the day number of a spreadsheet"
        } else if time >= PLAUSIBLE_TIMES_MS.end {
            "is far in the future and may be microseconds or nanoseconds"
        } else {
            continue;
        };
        return Err(format!("{field} is {time}, which {why}: write milliseconds since 1970"));
    }
    Ok(())
}

fn object(json: &str, checks: &[(&str, FieldCheck)]) -> Result<(), String> {
    let fields: BTreeMap<String, Box<RawValue>> = read(json, "a JSON object")?;
    checks.iter().try_for_each(|(name, check)| match fields.get(*name) {
        Some(value) => check(value.get()).map_err(|why| format!("{name}: {why}")),
        None if OPTIONAL_FIELDS.contains(name) => Ok(()),
        None => Err(format!("missing field `{name}`")),
    })
}

fn list(json: &str, checks: &[(&str, FieldCheck)]) -> Result<(), String> {
    let elements: Vec<Box<RawValue>> = read(json, "a list in brackets")?;
    for (element, number) in elements.iter().zip(1..) {
        object(element.get(), checks).map_err(|why| format!("element {number}: {why}"))?;
    }
    Ok(())
}

fn text(json: &str) -> Result<(), String> {
    read::<String>(json, "a text in quotes").map(drop)
}

fn time(json: &str) -> Result<(), String> {
    read::<u64>(json, "milliseconds since 1970 as a whole number without quotes").map(drop)
}

fn status(json: &str) -> Result<(), String> {
    let name: String = read(json, "a text in quotes")?;
    serde_json::from_value::<Status>(name.into()).map(drop).map_err(|error| error.to_string())
}

fn amount(json: &str) -> Result<(), String> {
    read::<f64>(json, "a number without quotes, such as 12.50")?;
    if json.contains(['e', 'E']) {
        return Err("write the number without an exponent, such as 1209.90".to_owned());
    }
    Amount::parse_stored(json).map(drop).map_err(|error| error.message)
}

fn read<T: DeserializeOwned>(json: &str, form: &str) -> Result<T, String> {
    serde_json::from_str(json).map_err(|_| format!("write {form}"))
}
