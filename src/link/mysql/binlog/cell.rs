//! Decodes one value of a logged row to the form that a prepared statement returns.

use std::net::IpAddr;

use chrono::{DateTime, Datelike, Timelike};
use mysql_async::Value;

use super::input::Input;
use super::{json, packed};
use crate::mysql::gtid::uuid;
use crate::mysql::value::MysqlType;

/// How a row stores a value.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Storage {
    /// In this many bytes.
    Fixed(usize),
    /// The same, for an integer with a sign.
    Signed(usize),
    /// In one byte, as the years since 1900.
    Year,
    /// After a count that has this many bytes.
    Counted(usize),
    /// BINARY of this length: after a count, and without the zeros at its end.
    Padded(usize),
    /// MariaDB's COMPRESSED: after a count that has this many bytes, and with a header.
    Compressed(usize),
}

/// The format of the values of a column.
#[derive(Clone)]
pub struct Cell {
    /// The SQL type, which decides how the bytes are decoded.
    pub kind: MysqlType,
    /// How many bytes of a row a value takes.
    pub storage: Storage,
    /// The labels of an ENUM or a SET, in its character set.
    pub labels: Vec<Vec<u8>>,
}

impl Cell {
    /// Takes the bytes of one value.
    pub fn take<'a>(&self, row: &mut Input<'a>) -> Option<&'a [u8]> {
        match self.storage {
            Storage::Fixed(bytes) | Storage::Signed(bytes) => row.take(bytes),
            Storage::Year => row.take(1),
            Storage::Counted(bytes) | Storage::Compressed(bytes) => row.counted(bytes),
            Storage::Padded(_) => row.counted(1),
        }
    }

    /// Decodes the bytes of one value. `None` if they do not fit the type.
    pub fn decode(&self, bytes: &[u8]) -> Option<Value> {
        let little = || Input(bytes).little(bytes.len());
        let big = || Input(bytes).big(bytes.len());
        Some(match (self.kind, self.storage) {
            (_, Storage::Signed(size)) => Value::Int(Input(bytes).signed(size)?),
            (_, Storage::Year) => Value::UInt(little().map(|year| if year == 0 { 0 } else { 1900 + year })?),
            (_, Storage::Padded(length)) => self.padded(bytes, length)?,
            (_, Storage::Compressed(_)) => Input(bytes).inflate_column()?.into(),
            (MysqlType::Integer, _) => Value::UInt(little()?),
            (MysqlType::Float, _) => Value::Float(f32::from_bits(little()? as u32)),
            (MysqlType::Double | MysqlType::Rounded(_), _) => Value::Double(f64::from_bits(little()?)),
            (MysqlType::Decimal(precision, scale), _) => packed::decimal(bytes, precision, scale)?.into(),
            (MysqlType::Date, _) => packed::date(little()?),
            (MysqlType::Datetime(decimals), _) => {
                split(big()?, decimals).map(|(whole, micros)| packed::datetime(whole, micros))?
            }
            (MysqlType::Timestamp(decimals), _) => timestamp(split(big()?, decimals)?)?,
            (MysqlType::Time(decimals), _) => {
                // The time and its fraction form one number, and the middle of its range is zero.
                let number = big()?;
                let zero = 1 << (8 * bytes.len()).checked_sub(1)?;
                let (whole, micros) = split(number.abs_diff(zero), decimals)?;
                packed::time(number < zero, whole, micros)
            }
            (MysqlType::Enum(..), _) => match (little()? as usize).checked_sub(1) {
                Some(index) => self.labels.get(index)?.clone().into(),
                None => "".into(),
            },
            (MysqlType::Set(charset), _) => {
                let members = little()?;
                let labels = self.labels.iter().zip(0..64).filter(|(_, bit)| (members >> bit) & 1 == 1);
                // The server prints no comma after an empty first label.
                let labels: Vec<&[u8]> =
                    labels.map(|(label, _)| &label[..]).skip_while(|label| label.is_empty()).collect();
                labels.join(&charset.spellings(",").list.first()?[..]).into()
            }
            (MysqlType::Json, _) => json::text(bytes)?.into(),
            _ => bytes.into(),
        })
    }

    fn padded(&self, bytes: &[u8], length: usize) -> Option<Value> {
        let mut bytes = bytes.to_vec();
        bytes.resize(length, 0);
        Some(match self.kind {
            MysqlType::Uuid => uuid(bytes.try_into().ok()?).into(),
            MysqlType::Inet if length == 4 => IpAddr::from(<[u8; 4]>::try_from(bytes).ok()?).to_string().into(),
            MysqlType::Inet => IpAddr::from(<[u8; 16]>::try_from(bytes).ok()?).to_string().into(),
            _ => bytes.into(),
        })
    }
}

/// Separates the microseconds from a time, which ends with one byte for each two decimals.
fn split(number: u64, decimals: u8) -> Option<(u64, u32)> {
    let bytes = u32::from(decimals.div_ceil(2));
    let unit = 100u32.pow(3u32.checked_sub(bytes)?);
    Some((number >> (8 * bytes), (number as u32 & ((1 << (8 * bytes)) - 1)) * unit))
}

fn timestamp((seconds, micros): (u64, u32)) -> Option<Value> {
    if (seconds, micros) == (0, 0) {
        return Some(packed::date(0));
    }
    let at = DateTime::from_timestamp(seconds.try_into().ok()?, 0)?;
    let [month, day, hour, minute, second] =
        [at.month(), at.day(), at.hour(), at.minute(), at.second()].map(|it| it as u8);
    Some(Value::Date(at.year() as u16, month, day, hour, minute, second, micros))
}
