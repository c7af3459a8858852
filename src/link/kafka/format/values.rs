//! Converts the values of Debezium and Kafka Connect to the JSON that links from databases write.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use chrono::{DateTime, NaiveDateTime, Timelike};
use serde_json::value::RawValue;

use super::object::{Object, text};
use super::schema::Encoding;
use crate::source::write_text;

/// Maximum size of an integer. PostgreSQL's largest `numeric` needs 60 KiB.
const INTEGER_BYTES_MAX: usize = 64 << 10;
/// A conversion fails beyond this size, because a scale can turn a few bytes into many digits.
const DOCUMENT_BYTES_MAX: usize = 32 << 20;

/// Debezium's values for PostgreSQL's `infinity` and `-infinity`. A date has one pair in a snapshot, and one in the log.
/// The timestamps are in milliseconds, microseconds and nanoseconds.
const INFINITE_DATES: &[[&str; 2]] = &[["-622191234", "-625821272"], ["-2147472692", "-2147472691"]];
const INFINITE_MILLIS: [&str; 2] = ["9223372036825200", "-9223372036832400"];
const INFINITE_MICROS: [&str; 2] = ["9223372036825200000", "-9223372036832400000"];
const INFINITE_NANOS: [&str; 2] = ["9223372036854775807", "-9223372036854775808"];
const INFINITE_TEXTS: &[[&str; 2]] = &[
    [r#""+292278994-08-16Z""#, r#""+292269055-12-02Z""#],
    [r#""-5877611-06-21Z""#, r#""-5877611-06-22Z""#],
    [r#""+294247-01-10T04:00:25.2Z""#, r#""-290308-12-21T19:59:27.6Z""#],
];

/// Debezium's placeholder for an unchanged large value, in the forms of text, bytes, hstore and UUID.
const UNAVAILABLE: [&str; 6] = [
    r#""__debezium_unavailable_value""#,
    r#""X19kZWJleml1bV91bmF2YWlsYWJsZV92YWx1ZQ==""#,
    r#""5f5f646562657a69756d5f756e617661696c61626c655f76616c7565""#,
    r#"{"__debezium_unavailable_value":"__debezium_unavailable_value"}"#,
    r#""{\"__debezium_unavailable_value\":\"__debezium_unavailable_value\"}""#,
    r#""b68a35a7-17ad-35b3-af2a-ae46edb4545a""#,
];

/// Whether a value is the placeholder. An array has it as its only item, or has one number for each of its letters.
pub fn is_unavailable(json: &str, encoding: &Encoding) -> bool {
    let Some(items) = json.strip_prefix('[').and_then(|it| it.strip_suffix(']')) else {
        return UNAVAILABLE.contains(&json);
    };

    let letters = UNAVAILABLE[0].trim_matches('"').bytes().map(f64::from);
    let is_spelled = |json: &[u8]| serde_json::from_slice::<Vec<f64>>(json).is_ok_and(|it| letters.clone().eq(it));
    let may_be_spelled = items.split(',').count().is_multiple_of(letters.len());
    let mut converted = Vec::new();
    UNAVAILABLE.contains(&items)
        || may_be_spelled
            && (is_spelled(json.as_bytes())
                || convert(json, encoding, &mut converted).is_some_and(|()| is_spelled(&converted)))
}

/// The name of the infinity that a value stands for.
fn infinity(json: &str, encoding: &Encoding) -> Option<&'static str> {
    let pairs: &[[&str; 2]] = match encoding {
        Encoding::Date => INFINITE_DATES,
        Encoding::Timestamp(3) => &[INFINITE_MILLIS, INFINITE_MICROS],
        Encoding::Timestamp(6) => &[INFINITE_MICROS],
        Encoding::Timestamp(_) => &[INFINITE_NANOS, INFINITE_MICROS],
        Encoding::Instant => &[[r#""infinity""#, r#""-infinity""#]],
        Encoding::TimeText => INFINITE_TEXTS,
        _ => &[],
    };
    pairs.iter().find_map(|pair| pair.iter().position(|it| *it == json)).map(|sign| ["infinity", "-infinity"][sign])
}

/// Appends the converted value. `None` if it does not fit its encoding.
pub fn convert(json: &str, encoding: &Encoding, out: &mut Vec<u8>) -> Option<()> {
    if let Some(name) = infinity(json, encoding) {
        write_text(name, out);
        return Some(());
    }

    match encoding {
        // Array elements pass through here too, so an oversized array fails before it is fully converted.
        _ if out.len() > DOCUMENT_BYTES_MAX => return None,
        _ if json == "null" => out.extend(json.as_bytes()),
        Encoding::Plain | Encoding::TimeText => out.extend(json.as_bytes()),
        Encoding::Decimal(_) | Encoding::AnyDecimal if is_number(json) => out.extend(json.as_bytes()),
        Encoding::Decimal(scale) => out.extend(decimal(bytes(json)?, *scale)?.as_bytes()),
        Encoding::AnyDecimal => out.extend(any_decimal(json)?.as_bytes()),
        Encoding::Date => {
            let midnight = DateTime::from_timestamp(i64::from(json.parse::<i32>().ok()?) * 86_400, 0)?;
            write_text(&midnight.date_naive().to_string(), out);
        }
        Encoding::Time(digits) => {
            let units: i64 = json.parse().ok()?;
            let (seconds, nanos) = split(units.checked_abs()?, *digits);
            write_text(&format!("{}{}", if units < 0 { "-" } else { "" }, clock(seconds, nanos)), out);
        }
        Encoding::Timestamp(digits) => {
            let (seconds, nanos) = split(json.parse().ok()?, *digits);
            write_text(&date_and_time(DateTime::from_timestamp(seconds, nanos)?.naive_utc()), out);
        }
        Encoding::Instant => {
            let instant = text(json)?.parse::<DateTime<chrono::Utc>>().ok()?;
            write_text(&(date_and_time(instant.naive_utc()) + "Z"), out);
        }
        Encoding::Json => out.extend(serde_json::from_str::<&RawValue>(&text(json)?).ok()?.get().as_bytes()),
        Encoding::Bits => out.extend(digits(&bytes(json)?.into_iter().rev().collect::<Vec<_>>()).as_bytes()),
        Encoding::Array(encoding) => {
            out.push(b'[');
            for (index, item) in serde_json::from_str::<Vec<&RawValue>>(json).ok()?.into_iter().enumerate() {
                out.extend((index > 0).then_some(b','));
                convert(item.get(), encoding, out)?;
            }
            out.push(b']');
        }
        Encoding::Struct(_) => {
            let object = Object::parse(json)?;
            let fields = object.fields().map(|(name, json)| (&**name, *json, encoding.field(name)));
            write_object(fields, out)?.is_empty().then_some(())?;
        }
        Encoding::Invalid => return None,
    }
    Some(())
}

/// Appends an object of converted fields. A value that does not fit its encoding stays as it is, and the result has the
/// name of its field. `None` if the object is too large.
pub fn write_object<'a>(
    fields: impl Iterator<Item = (&'a str, &'a str, &'a Encoding)>,
    out: &mut Vec<u8>,
) -> Option<Vec<&'a str>> {
    let mut unconverted = Vec::new();
    out.push(b'{');
    for (index, (name, json, encoding)) in fields.enumerate() {
        out.extend((index > 0).then_some(b','));
        write_text(name, out);
        out.push(b':');

        let start = out.len();
        if convert(json, encoding, out).is_none() {
            if out.len() > DOCUMENT_BYTES_MAX {
                return None;
            }
            out.truncate(start);
            out.extend(json.as_bytes());
            unconverted.push(name);
        }
    }
    out.push(b'}');
    Some(unconverted)
}

fn is_number(json: &str) -> bool {
    json.starts_with(|c: char| c == '-' || c.is_ascii_digit()) && serde_json::from_str::<&RawValue>(json).is_ok()
}

fn bytes(json: &str) -> Option<Vec<u8>> {
    STANDARD.decode(text(json)?).ok().filter(|bytes| bytes.len() <= INTEGER_BYTES_MAX)
}

fn any_decimal(json: &str) -> Option<String> {
    if let Some(object) = Object::parse(json) {
        return decimal(bytes(object.get("value")?)?, object.get("scale")?.parse().ok()?);
    }
    match text(json)?.as_str() {
        "NAN" | "NaN" => Some("\"NaN\"".into()),
        "POSITIVE_INFINITY" | "Infinity" => Some("\"Infinity\"".into()),
        "NEGATIVE_INFINITY" | "-Infinity" => Some("\"-Infinity\"".into()),
        number => is_number(number).then(|| number.to_owned()),
    }
}

/// The number of an integer in two's complement, with its highest byte first.
fn decimal(mut integer: Vec<u8>, scale: i16) -> Option<String> {
    let is_negative = *integer.first()? >= 0x80;
    if is_negative {
        let mut carry = true;
        for byte in integer.iter_mut().rev() {
            (*byte, carry) = (!*byte).overflowing_add(carry.into());
        }
    }

    let mut number = digits(&integer);
    let places = usize::from(scale.unsigned_abs());
    if scale > 0 {
        number.insert_str(0, &"0".repeat((places + 1).saturating_sub(number.len())));
        number.insert(number.len() - places, '.');
    } else if number != "0" {
        number += &"0".repeat(places);
    }
    Some(if is_negative { format!("-{number}") } else { number })
}

/// The digits of an unsigned integer, with its highest byte first.
fn digits(integer: &[u8]) -> String {
    const BASE: u64 = 10_u64.pow(16);
    let mut groups: Vec<u64> = Vec::new();
    for byte in integer {
        let mut carry = u64::from(*byte);
        for group in &mut groups {
            let sum = *group * 256 + carry;
            *group = sum % BASE;
            carry = sum / BASE;
        }
        groups.extend((carry > 0).then_some(carry));
    }

    let first = groups.pop().unwrap_or(0).to_string();
    groups.iter().rev().fold(first, |all, group| all + &format!("{group:016}"))
}

/// The seconds and the nanoseconds of a time in a unit with this many digits of a second.
fn split(units: i64, digits: u32) -> (i64, u32) {
    let second = 10_i64.pow(digits);
    (units.div_euclid(second), units.rem_euclid(second) as u32 * 10_u32.pow(9 - digits))
}

fn clock(seconds: i64, nanos: u32) -> String {
    let all = format!("{:02}:{:02}:{:02}.{nanos:09}", seconds / 3_600, seconds / 60 % 60, seconds % 60);
    all.trim_end_matches('0').trim_end_matches('.').to_owned()
}

fn date_and_time(time: NaiveDateTime) -> String {
    // A leap second has more nanoseconds than a second.
    format!("{}T{}", time.date(), clock(time.num_seconds_from_midnight().into(), time.nanosecond().min(999_999_999)))
}
