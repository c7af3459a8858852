//! Prints MySQL's binary JSON as the server does, because the copy gets the server's text.

use std::io::Write;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use super::input::Input;
use super::packed;
use crate::mysql::value::{MysqlType, write_decimal};
use crate::source::write_text;

/// The server's limit for nested arrays and objects.
const DEPTH_MAX: usize = 100;
/// The text is at most this many times as long as its input, unless damaged offsets share their values.
const GROWTH_MAX: usize = 8;
/// The server breaks base64 into lines of 76 characters.
const BASE64_LINE_BYTES: usize = 57;

struct Printer {
    out: Vec<u8>,
    bytes_max: usize,
}

/// The text of a value, without white space. The server reads an empty value as null.
pub fn text(bytes: &[u8]) -> Option<Vec<u8>> {
    let Some((kind, value)) = bytes.split_first() else { return Some(b"null".into()) };
    let mut printer = Printer { out: Vec::new(), bytes_max: GROWTH_MAX * bytes.len() };
    printer.value(*kind, value, 0).map(|()| printer.out)
}

impl Printer {
    fn value(&mut self, kind: u8, bytes: &[u8], depth: usize) -> Option<()> {
        let mut input = Input(bytes);
        let out = &mut self.out;
        match kind {
            _ if depth > DEPTH_MAX || out.len() > self.bytes_max => None,
            0..=3 => self.container(kind < 2, if kind & 1 == 0 { 2 } else { 4 }, bytes, depth),
            4 => write!(out, "{}", ["null", "true", "false"].get(usize::from(input.byte()?))?).ok(),
            5 | 7 | 9 => write!(out, "{}", input.signed(2 << ((kind - 5) / 2))?).ok(),
            6 | 8 | 10 => write!(out, "{}", input.little(2 << ((kind - 6) / 2))?).ok(),
            11 => double(f64::from_bits(input.little(8)?), out),
            12 => string(sized(input)?, out),
            15 => opaque(input.byte()?, sized(input)?, out),
            _ => None,
        }
    }

    /// An object or an array whose counts and offsets have `width` bytes.
    fn container(&mut self, is_object: bool, width: usize, bytes: &[u8], depth: usize) -> Option<()> {
        let mut entries = Input(bytes);
        let count = entries.little(width)?;
        let _size = entries.little(width)?;
        let mut keys = Input(entries.take(if is_object { count * (width as u64 + 2) } else { 0 })?);
        let at = |offset: u64| bytes.get(offset as usize..);

        self.out.push(if is_object { b'{' } else { b'[' });
        for index in 0..count {
            if index > 0 {
                self.out.push(b',');
            }
            if is_object {
                let mut key = Input(at(keys.little(width)?)?);
                let key_bytes = keys.little(2)?;
                string(key.take(key_bytes)?, &mut self.out)?;
                self.out.push(b':');
            }

            let kind = entries.byte()?;
            // A value that fits replaces its offset: literals (4), 16-bit integers (5, 6) and 32-bit integers (7, 8).
            let is_inline = matches!((kind, width), (4..=6, _) | (7 | 8, 4));
            let value = if is_inline { entries.take(width)? } else { at(entries.little(width)?)? };
            self.value(kind, value, depth + 1)?;
        }
        self.out.push(if is_object { b'}' } else { b']' });
        Some(())
    }
}

/// Bytes after their count, of which each byte has seven bits.
fn sized(mut input: Input<'_>) -> Option<&[u8]> {
    let mut count = 0;
    for shift in [0, 7, 14, 21, 28] {
        let byte = input.byte()?;
        count |= u64::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return input.take(count);
        }
    }
    None
}

fn string(bytes: &[u8], out: &mut Vec<u8>) -> Option<()> {
    write_text(str::from_utf8(bytes).ok()?, out);
    Some(())
}

/// Writes a double with the fewest digits. Uses an exponent if they lie more than 15 places from the decimal point.
fn double(number: f64, out: &mut Vec<u8>) -> Option<()> {
    // Like the server and unlike `Display`, serde_json rounds a tie to the even digit.
    let shortest = serde_json::Number::from_f64(number.abs())?.to_string();
    let (mantissa, exponent) = shortest.split_once('e').unwrap_or((&shortest, "0"));
    let all = mantissa.replace('.', "");
    let digits = all.trim_matches('0');
    let zeros = all.len() - all.trim_start_matches('0').len();
    let point =
        mantissa.find('.').unwrap_or(mantissa.len()) as isize - zeros as isize + exponent.parse::<isize>().ok()?;

    let sign = if number.is_sign_negative() { "-" } else { "" };
    let places = point.unsigned_abs();
    match point {
        _ if digits.is_empty() => write!(out, "{sign}0.0"),
        -14..=0 => write!(out, "{sign}0.{}{digits}", "0".repeat(places)),
        1.. if places < digits.len() => write!(out, "{sign}{}.{}", &digits[..places], &digits[places..]),
        1..=15 => write!(out, "{sign}{digits:0<places$}.0"),
        _ if digits.len() == 1 => write!(out, "{sign}{digits}e{}", point - 1),
        _ => write!(out, "{sign}{}.{}e{}", &digits[..1], &digits[1..], point - 1),
    }
    .ok()
}

/// A value of SQL, with the number of its column type.
fn opaque(kind: u8, bytes: &[u8], out: &mut Vec<u8>) -> Option<()> {
    match (kind, bytes) {
        (246, [precision, scale, digits @ ..]) => write_decimal(&packed::decimal(digits, *precision, *scale)?, out),
        (7 | 10..=12, _) => {
            let number = Input(bytes).signed(8)?;
            let start = out.len();
            let whole = number.unsigned_abs() >> 24;
            let micros = number.unsigned_abs() as u32 & 0xff_ffff;
            let written = match kind {
                10 => MysqlType::Date.write(&packed::datetime(whole, 0), out),
                11 => MysqlType::Time(6).write(&packed::time(number < 0, whole, micros), out),
                _ => MysqlType::Datetime(6).write(&packed::datetime(whole, micros), out),
            };
            out[start..].iter_mut().filter(|byte| **byte == b'T').for_each(|byte| *byte = b' ');
            written.ok()
        }
        (253, _) => string(bytes, out),
        _ => {
            let lines: Vec<String> = bytes.chunks(BASE64_LINE_BYTES).map(|line| STANDARD.encode(line)).collect();
            string(format!("base64:type{kind}:{}", lines.join("\n")).as_bytes(), out)
        }
    }
}
