//! Parses a *table map*, the event that describes the columns of the rows after it.
//!
//! It has a type for each column, then parameters such as lengths, and then optional lists. Each list has entries only
//! for certain types, so one wrong assumption shifts all later columns.

use std::iter::from_fn;

use super::cell::{Cell, Storage};
use super::input::Input;
use super::packed::decimal_bytes;
use crate::mysql::charset::Charsets;
use crate::mysql::gtid::Flavor;
use crate::mysql::table::MysqlColumn;
use crate::mysql::value::MysqlType;

const BINARY_COLLATION: u64 = 63;

// The types of columns.
const TINY: u8 = 1;
const SHORT: u8 = 2;
const LONG: u8 = 3;
const FLOAT: u8 = 4;
const DOUBLE: u8 = 5;
const LONGLONG: u8 = 8;
const INT24: u8 = 9;
const DATE: u8 = 10;
const YEAR: u8 = 13;
const VARCHAR: u8 = 15;
const BIT: u8 = 16;
const TIMESTAMP: u8 = 17;
const DATETIME: u8 = 18;
const TIME: u8 = 19;
const COMPRESSED_BLOB: u8 = 140;
const COMPRESSED_VARCHAR: u8 = 141;
const VECTOR: u8 = 242;
const JSON: u8 = 245;
const DECIMAL: u8 = 246;
const ENUM: u8 = 247;
const SET: u8 = 248;
const BLOB: u8 = 252;
const STRING: u8 = 254;
const GEOMETRY: u8 = 255;

/// The columns of a table.
#[derive(Default)]
pub struct Columns {
    /// Their names. Both lists are empty if the event does not name the columns.
    pub names: Vec<String>,
    /// How a row stores the value of each column.
    pub cells: Vec<Cell>,
    /// The indexes of those in the primary key.
    pub primary: Vec<usize>,
    /// Whether a YEAR may have shifted the signs of the later numbers.
    has_uncertain_signs: bool,
}

impl Columns {
    /// The format of a column, with what only a definition knows: MariaDB logs JSON as text, and UUID and INET as BINARY.
    pub fn cell_as(&self, index: usize, declared: &MysqlColumn) -> Cell {
        let mut cell = self.cells[index].clone();
        cell.kind = match (declared.kind, cell.kind, cell.storage) {
            (MysqlType::JsonText(_), MysqlType::Text(charset), _) => MysqlType::JsonText(charset),
            (MysqlType::Uuid, _, Storage::Padded(16)) | (MysqlType::Inet, _, Storage::Padded(4 | 16)) => declared.kind,
            (MysqlType::Rounded(_), MysqlType::Double, _) | (MysqlType::Other, ..) => declared.kind,
            (_, logged, _) => logged,
        };

        if let (MysqlType::Integer, Storage::Fixed(bytes) | Storage::Signed(bytes)) = (cell.kind, cell.storage)
            && self.has_uncertain_signs
        {
            cell.storage =
                if declared.declared.contains("unsigned") { Storage::Fixed(bytes) } else { Storage::Signed(bytes) };
        }
        cell
    }
}

/// The collations of some columns: either one for each, or a default with pairs of an index and an exception.
#[derive(Default)]
struct Collations<'a> {
    default: Option<u64>,
    list: Input<'a>,
    index: u64,
}

impl Collations<'_> {
    fn take(&mut self) -> Option<u64> {
        let mut rest = self.list;
        let index = self.index;
        self.index += 1;
        if self.default.is_some() && rest.number() != Some(index) {
            return self.default;
        }
        self.list = rest;
        self.list.number()
    }
}

/// The entries for the remaining columns.
#[derive(Default)]
struct Lists<'a> {
    parameters: Input<'a>,
    unsigned: &'a [u8],
    numbers: usize,
    years_have_signs: bool,
    names: Input<'a>,
    of_texts: Collations<'a>,
    of_labels: Collations<'a>,
    sets: Input<'a>,
    enums: Input<'a>,
}

/// Takes the id, the database and the name of the table.
pub fn table<'a>(input: &mut Input<'a>) -> Option<(u64, &'a str, &'a str)> {
    let id = input.little(6)?;
    let _flags = input.take(2)?;
    let mut name = || str::from_utf8(input.counted(1).filter(|_| input.byte() == Some(0))?).ok();
    Some((id, name()?, name()?))
}

/// The columns in the rest of the event. `years_have_signs` says that the list of signs certainly has an entry for YEAR.
pub fn columns(mut input: Input<'_>, flavor: Flavor, years_have_signs: bool, charsets: &Charsets) -> Option<Columns> {
    let types = input.string()?;
    let mut lists = Lists { parameters: Input(input.string()?), years_have_signs, ..Lists::default() };
    let mut columns = Columns { has_uncertain_signs: !years_have_signs && types.contains(&YEAR), ..Columns::default() };
    let _nullable = input.take(types.len().div_ceil(8))?;

    while let Some(field) = input.byte() {
        let mut list = Input(input.string()?);
        match field {
            1 => lists.unsigned = list.0,
            2 => lists.of_texts = Collations { default: list.number(), list, index: 0 },
            3 => lists.of_texts.list = list,
            4 => lists.names = list,
            5 => lists.sets = list,
            6 => lists.enums = list,
            8 => columns.primary = from_fn(|| list.number()).map(|index| index as usize).collect(),
            // Each index precedes the length of a prefix.
            9 => columns.primary = from_fn(|| list.number()).step_by(2).map(|index| index as usize).collect(),
            10 => lists.of_labels = Collations { default: list.number(), list, index: 0 },
            11 => lists.of_labels.list = list,
            _ => {}
        }
    }
    if lists.names.0.is_empty() {
        return Some(Columns::default());
    }

    for code in types {
        columns.names.push(str::from_utf8(lists.names.string()?).ok()?.into());
        columns.cells.push(lists.cell(*code, flavor, charsets)?);
    }
    Some(columns)
}

impl Lists<'_> {
    fn cell(&mut self, code: u8, flavor: Flavor, charsets: &Charsets) -> Option<Cell> {
        let [first, second] = match code {
            TINY | SHORT | INT24 | LONG | LONGLONG | YEAR | DATE => [0, 0],
            VARCHAR | COMPRESSED_VARCHAR | STRING | DECIMAL | BIT => [self.parameters.byte()?, self.parameters.byte()?],
            _ => [self.parameters.byte()?, 0],
        };

        let is_number =
            matches!(code, TINY..=DOUBLE | LONGLONG | INT24 | DECIMAL) || (code == YEAR && self.years_have_signs);
        let integer = if is_number && self.is_unsigned()? { Storage::Fixed } else { Storage::Signed };
        let time = |bytes| Storage::Fixed(bytes + usize::from(first.div_ceil(2)));
        let blob = Storage::Counted(first.into());
        let varchar_bytes = if second == 0 { 1 } else { 2 };

        let (kind, storage) = match code {
            TINY => (MysqlType::Integer, integer(1)),
            SHORT => (MysqlType::Integer, integer(2)),
            INT24 => (MysqlType::Integer, integer(3)),
            LONG => (MysqlType::Integer, integer(4)),
            LONGLONG => (MysqlType::Integer, integer(8)),
            YEAR => (MysqlType::Integer, Storage::Year),
            FLOAT => (MysqlType::Float, Storage::Fixed(4)),
            DOUBLE => (MysqlType::Double, Storage::Fixed(8)),
            DECIMAL => (MysqlType::Decimal(first, second), Storage::Fixed(decimal_bytes(first, second)?)),
            BIT => (MysqlType::Bit, Storage::Fixed(usize::from(second) + usize::from(first > 0))),
            DATE => (MysqlType::Date, Storage::Fixed(3)),
            TIME => (MysqlType::Time(first), time(3)),
            TIMESTAMP => (MysqlType::Timestamp(first), time(4)),
            DATETIME => (MysqlType::Datetime(first), time(5)),
            JSON => (MysqlType::Json, blob),
            BLOB => (self.text(charsets)?, blob),
            VARCHAR => (self.text(charsets)?, Storage::Counted(varchar_bytes)),
            STRING if first == ENUM || first == SET => return self.labelled(first, second, charsets),
            STRING => match self.text(charsets)? {
                MysqlType::Bytes => (MysqlType::Bytes, Storage::Padded(second.into())),
                // A length above 255 changes bits of the first parameter.
                kind => (kind, Storage::Counted(if first == STRING { 1 } else { 2 })),
            },
            GEOMETRY if flavor == Flavor::Mysql => (MysqlType::Bytes, blob),
            GEOMETRY | VECTOR => self.of_texts.take().map(|_| (MysqlType::Bytes, blob))?,
            COMPRESSED_BLOB => (self.text(charsets)?, Storage::Compressed(first.into())),
            COMPRESSED_VARCHAR => (self.text(charsets)?, Storage::Compressed(varchar_bytes)),
            _ => return None,
        };
        Some(Cell { kind, storage, labels: Vec::new() })
    }

    fn is_unsigned(&mut self) -> Option<bool> {
        let bit = self.unsigned.get(self.numbers / 8)? & (0x80 >> (self.numbers % 8));
        self.numbers += 1;
        Some(bit != 0)
    }

    fn text(&mut self, charsets: &Charsets) -> Option<MysqlType> {
        Some(match self.of_texts.take()? {
            BINARY_COLLATION => MysqlType::Bytes,
            collation => charsets.get(collation).map_or(MysqlType::Other, MysqlType::Text),
        })
    }

    fn labelled(&mut self, code: u8, bytes: u8, charsets: &Charsets) -> Option<Cell> {
        let list = if code == ENUM { &mut self.enums } else { &mut self.sets };
        let labels = (0..list.number()?).map(|_| list.string().map(Vec::from)).collect::<Option<Vec<_>>>()?;
        let kind = match charsets.get(self.of_labels.take()?) {
            Some(charset) if code == ENUM => MysqlType::Enum(charset, labels.len()),
            Some(charset) => MysqlType::Set(charset),
            None => MysqlType::Other,
        };
        Some(Cell { kind, storage: Storage::Fixed(bytes.into()), labels })
    }
}
