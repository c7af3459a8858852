//! Converts values to JSON. The log decodes each value to the form that a prepared statement returns, so both use this.

use std::fmt::Arguments;
use std::io::Write;
use std::net::IpAddr;

use mysql_async::Value;
use serde::Serialize;
use serde::de::IgnoredAny;

use super::charset::Charset;
use crate::source::{write_base64, write_text};

/// Why a value has no JSON.
pub const INVALID: &str = "its value is not valid for its type or its character set";

/// The type of a column, as far as JSON and the order of keys depend on it. Times have their number of decimals.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MysqlType {
    /// The integers, and YEAR.
    Integer,
    /// FLOAT, as the shortest number that gives the same 32 bits.
    Float,
    /// DOUBLE without a declared number of decimals.
    Double,
    /// DOUBLE with a number of decimals. The server stores 4.56 as a neighbour, and rounds it again for `SELECT`.
    Rounded(u8),
    /// DECIMAL, with its precision and its scale.
    Decimal(u8, u8),
    /// BIT, as an unsigned number.
    Bit,
    /// DATE, as a text such as `2024-01-31`.
    Date,
    /// DATETIME, as a text without a zone.
    Datetime(u8),
    /// TIMESTAMP, as a text in UTC.
    Timestamp(u8),
    /// TIME, which can be negative or longer than a day.
    Time(u8),
    /// CHAR, VARCHAR and TEXT.
    Text(Charset),
    /// ENUM, with its number of labels.
    Enum(Charset, usize),
    /// SET, as its labels with commas between them.
    Set(Charset),
    /// BINARY, VARBINARY, BLOB, geometry and VECTOR.
    Bytes,
    /// MySQL's JSON, which the document embeds without white space.
    Json,
    /// MariaDB's JSON: a text with the constraint `json_valid`.
    JsonText(Charset),
    /// MariaDB's UUID, in its usual text form.
    Uuid,
    /// MariaDB's INET4 and INET6.
    Inet,
    /// Any other type. The server converts its values to text.
    Other,
}

impl MysqlType {
    /// Appends the JSON of a value.
    pub fn write(self, value: &Value, out: &mut Vec<u8>) -> Result<(), String> {
        self.try_write(value, out).ok_or_else(|| INVALID.to_owned())
    }

    /// The same for a column outside the key. An invalid text gets replacement characters, and any other value is null.
    pub fn write_or_replace(self, value: &Value, out: &mut Vec<u8>) {
        let start = out.len();
        if self.try_write(value, out).is_some() {
            return;
        }

        out.truncate(start);
        match (self.charset(), value) {
            (Some(charset), Value::Bytes(bytes)) => write_text(&charset.decode_or_replace(bytes).0, out),
            (None, Value::Bytes(bytes)) => write_text(&String::from_utf8_lossy(bytes), out),
            _ => out.extend_from_slice(b"null"),
        }
    }

    /// The character set, if the values are texts.
    pub fn charset(self) -> Option<Charset> {
        match self {
            MysqlType::Text(set) | MysqlType::JsonText(set) | MysqlType::Enum(set, _) | MysqlType::Set(set) => {
                Some(set)
            }
            _ => None,
        }
    }

    fn try_write(self, value: &Value, out: &mut Vec<u8>) -> Option<()> {
        match (self, value) {
            (_, Value::NULL) => out.extend_from_slice(b"null"),
            (MysqlType::Integer, Value::Int(number)) => serde_json::to_writer(out, number).ok()?,
            (MysqlType::Integer, Value::UInt(number)) => serde_json::to_writer(out, number).ok()?,
            (MysqlType::Float, Value::Float(number)) => write_float(*number, out)?,
            (MysqlType::Double, Value::Double(number)) => write_float(*number, out)?,
            (MysqlType::Rounded(decimals), Value::Double(number)) => {
                write_float(format!("{number:.*}", usize::from(decimals)).parse::<f64>().ok()?, out)?
            }
            (_, Value::Bytes(bytes)) => self.write_bytes(bytes, out)?,
            (MysqlType::Date, Value::Date(year, month, day, ..)) => {
                write!(out, "\"{year:04}-{month:02}-{day:02}\"").ok()?
            }
            (
                MysqlType::Datetime(decimals) | MysqlType::Timestamp(decimals),
                &Value::Date(year, month, day, h, m, s, micros),
            ) => {
                let (separator, zone) = match self {
                    _ if month == 0 || day == 0 => (' ', ""),
                    MysqlType::Timestamp(_) => ('T', "Z"),
                    _ => ('T', ""),
                };
                let whole = format_args!("{year:04}-{month:02}-{day:02}{separator}{h:02}:{m:02}:{s:02}");
                write_time(whole, micros, decimals, zone, out)?;
            }
            (MysqlType::Time(decimals), &Value::Time(is_negative, days, h, m, s, micros)) => {
                let sign = if is_negative { "-" } else { "" };
                let hours = u64::from(days) * 24 + u64::from(h);
                write_time(format_args!("{sign}{hours:02}:{m:02}:{s:02}"), micros, decimals, "", out)?;
            }
            _ => return None,
        }
        Some(())
    }

    fn write_bytes(self, bytes: &[u8], out: &mut Vec<u8>) -> Option<()> {
        let text = || str::from_utf8(bytes).ok();
        match self {
            MysqlType::Text(charset) | MysqlType::Enum(charset, _) | MysqlType::Set(charset) => {
                write_text(&charset.decode(bytes)?, out)
            }
            MysqlType::Bytes => write_base64(bytes, out),
            MysqlType::Decimal(..) => write_decimal(text()?, out)?,
            MysqlType::Bit => serde_json::to_writer(out, &big_endian(bytes)?).ok()?,
            MysqlType::Json => write_compact(text()?, out),
            MysqlType::JsonText(charset) => {
                let text = charset.decode(bytes)?;
                // `ADD COLUMN` gives the existing rows an empty text, and a session can turn the constraint off.
                match serde_json::from_str::<IgnoredAny>(&text) {
                    Ok(_) => write_compact(&text, out),
                    Err(_) => write_text(&text, out),
                }
            }
            MysqlType::Uuid | MysqlType::Other => write_text(text()?, out),
            MysqlType::Inet => write!(out, "\"{}\"", text()?.parse::<IpAddr>().ok()?).ok()?,
            _ => return None,
        }
        Some(())
    }
}

/// The number in up to eight bytes.
pub fn big_endian(bytes: &[u8]) -> Option<u64> {
    (bytes.len() <= 8).then(|| bytes.iter().fold(0, |number, byte| (number << 8) | u64::from(*byte)))
}

fn write_float<T: Copy + Into<f64> + Serialize>(number: T, out: &mut Vec<u8>) -> Option<()> {
    match number.into() {
        f64::INFINITY => write_text("Infinity", out),
        f64::NEG_INFINITY => write_text("-Infinity", out),
        other if other.is_nan() => write_text("NaN", out),
        _ => serde_json::to_writer(out, &number).ok()?,
    }
    Some(())
}

/// Appends a decimal without the leading zeros of ZEROFILL, which JSON forbids.
pub fn write_decimal(text: &str, out: &mut Vec<u8>) -> Option<()> {
    let (sign, digits) = text.strip_prefix('-').map_or(("", text), |digits| ("-", digits));
    if digits.splitn(2, '.').any(|part| part.is_empty() || !part.bytes().all(|byte| byte.is_ascii_digit())) {
        return None;
    }
    let digits = digits.trim_start_matches('0');
    let zero = if digits.is_empty() || digits.starts_with('.') { "0" } else { "" };
    [sign, zero, digits].iter().for_each(|part| out.extend_from_slice(part.as_bytes()));
    Some(())
}

fn write_time(whole: Arguments<'_>, micros: u32, decimals: u8, zone: &str, out: &mut Vec<u8>) -> Option<()> {
    let fraction = micros / 10u32.pow(6u32.checked_sub(decimals.into())?);
    let width = usize::from(decimals);
    if width == 0 { write!(out, "\"{whole}{zone}\"") } else { write!(out, "\"{whole}.{fraction:0width$}{zone}\"") }.ok()
}

/// Appends JSON without its white space. Numbers keep their digits.
fn write_compact(json: &str, out: &mut Vec<u8>) {
    let mut is_in_text = false;
    let mut is_escaped = false;
    for byte in json.bytes() {
        match byte {
            ..=b' ' if !is_in_text => {}
            b'\n' => out.extend_from_slice(br"\n"),
            _ => out.push(byte),
        }
        is_in_text ^= byte == b'"' && !is_escaped;
        is_escaped = byte == b'\\' && !is_escaped;
    }
}
