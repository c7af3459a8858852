//! The packed forms of decimals and times, which rows and binary JSON share.

use std::fmt::Write;
use std::iter::repeat_n;

use mysql_async::Value;

use super::input::Input;

/// The bytes for a group of up to nine digits.
const GROUP_BYTES: [usize; 10] = [0, 1, 1, 2, 2, 3, 3, 4, 4, 4];

/// The numbers of digits in the groups of one side of a decimal, beginning at its point.
fn groups(digits: u8) -> impl DoubleEndedIterator<Item = usize> {
    repeat_n(9, usize::from(digits / 9)).chain(Some(usize::from(digits % 9)).filter(|rest| *rest > 0))
}

/// How many bytes a row needs for a decimal. `None` if the scale exceeds the precision.
pub fn decimal_bytes(precision: u8, scale: u8) -> Option<usize> {
    Some(groups(precision.checked_sub(scale)?).chain(groups(scale)).map(|digits| GROUP_BYTES[digits]).sum())
}

/// The text of a decimal, with leading zeros. A negative one has a first bit of zero, and all other bits inverted.
pub fn decimal(bytes: &[u8], precision: u8, scale: u8) -> Option<String> {
    let is_negative = bytes.first()? & 0x80 == 0;
    let mut bytes: Vec<u8> = bytes.iter().map(|byte| if is_negative { !byte } else { *byte }).collect();
    bytes[0] ^= 0x80;

    let mut input = Input(&bytes);
    let mut text = String::from(if is_negative { "-0" } else { "0" });
    for digits in groups(precision.checked_sub(scale)?).rev().chain(groups(scale)) {
        let group = input.big(GROUP_BYTES[digits]).filter(|group| *group < 10u64.pow(digits as u32))?;
        write!(text, "{group:0digits$}").ok()?;
    }

    if scale > 0 {
        text.insert(text.len() - usize::from(scale), '.');
    }
    Some(text)
}

fn bits(number: u64, lowest: u32, count: u32) -> u8 {
    ((number >> lowest) & ((1 << count) - 1)) as u8
}

/// Unpacks a DATE: five bits for the day, four for the month, and then the year.
pub fn date(packed: u64) -> Value {
    Value::Date((packed >> 9) as u16, bits(packed, 5, 4), bits(packed, 0, 5), 0, 0, 0, 0)
}

/// A DATETIME. A year has thirteen months, because the month may be zero.
pub fn datetime(whole: u64, micros: u32) -> Value {
    let months = (whole >> 22) & 0x1_ffff;
    let year = (months / 13) as u16;
    let month = (months % 13) as u8;
    Value::Date(year, month, bits(whole, 17, 5), bits(whole, 12, 5), bits(whole, 6, 6), bits(whole, 0, 6), micros)
}

/// Unpacks a TIME, whose hours can exceed a day.
pub fn time(is_negative: bool, whole: u64, micros: u32) -> Value {
    let hours = (whole >> 12) as u32 & 0x3ff;
    Value::Time(is_negative, hours / 24, (hours % 24) as u8, bits(whole, 6, 6), bits(whole, 0, 6), micros)
}
