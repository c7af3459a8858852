//! Conditions on the primary key that use its index, and compare exactly.
//!
//! The server compares a number with a text as two doubles, and two texts by the connection's collation. So each
//! parameter gets the type of its column. An *operand* is the text of such a parameter: texts and bytes are in
//! hexadecimal, so that a chunk can also end at a key that is not valid in its character set.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use mysql_async::Value;
use trivet_base::types::hex_bytes;

use super::charset::Spellings;
use super::connect::quoted;
use super::session::repeated;
use super::table::{MysqlColumn, MysqlTable};
use super::value::MysqlType;

/// SQL with its parameters.
pub type Condition = (String, Vec<Value>);

/// Whether the index orders the column by the numbers of its labels.
fn has_labels(column: &MysqlColumn) -> bool {
    matches!(column.kind, MysqlType::Enum(..) | MysqlType::Set(_))
}

/// The expressions that [`position`] needs after the columns of the table.
pub fn label_numbers(table: &MysqlTable) -> impl Iterator<Item = String> {
    table.key_columns().filter(|column| has_labels(column)).map(|it| format!("CAST({} AS UNSIGNED)", quoted(&it.name)))
}

/// The list for `ORDER BY`.
pub fn order(table: &MysqlTable) -> String {
    let part =
        |&(index, descends): &(usize, bool)| quoted(&table.columns[index].name) + if descends { " DESC" } else { "" };
    table.primary.iter().map(part).collect::<Vec<_>>().join(",")
}

fn order_checksum(table: &MysqlTable) -> u32 {
    crc32fast::hash((order(table) + &table.key_columns().map(MysqlColumn::fingerprint).collect::<String>()).as_bytes())
}

/// The position after a row.
pub fn position(table: &MysqlTable, row: &[Value]) -> Option<String> {
    let mut numbers = row.get(table.columns.len()..)?.iter();
    let operand = |&(index, _): &(usize, bool)| match (table.columns[index].kind, &row[index]) {
        (MysqlType::Enum(..) | MysqlType::Set(_), _) => text_of(MysqlType::Integer, numbers.next()?),
        (MysqlType::Text(_) | MysqlType::JsonText(_) | MysqlType::Bytes, Value::Bytes(bytes)) => {
            Some(hex_bytes::encode(bytes))
        }
        (kind, value) => text_of(kind, value),
    };
    let operands = table.primary.iter().map(operand).collect::<Option<Vec<_>>>()?;
    serde_json::to_string(&(order_checksum(table), operands)).ok()
}

/// Selects the rows after a position. `None` if the order of the table has changed since then.
pub fn after(table: &MysqlTable, position: &str) -> Option<Condition> {
    let (checksum, operands): (u32, Vec<String>) = serde_json::from_str(position).ok()?;
    if checksum != order_checksum(table) || operands.len() != table.primary.len() {
        return None;
    }

    // `(a, b) > (?, ?)` would read the index from its start.
    let mut cases = Vec::new();
    let mut parameters = Vec::new();
    let mut equalities = String::new();
    let mut equal_values: Vec<Value> = Vec::new();
    for (&(index, descends), operand) in table.primary.iter().zip(&operands) {
        let column = &table.columns[index];
        let name = quoted(&column.name);
        let sign = if descends { '<' } else { '>' };
        let kind = if has_labels(column) { MysqlType::Bit } else { column.kind };
        let place = placeholder(kind, &column.collation);
        let value = parameter(kind, operand)?;
        let name = if matches!(column.kind, MysqlType::Set(_)) { format!("CAST({name} AS UNSIGNED)") } else { name };

        parameters.extend(equal_values.iter().cloned());
        if let MysqlType::Enum(_, labels) = column.kind {
            // The index serves only equalities of an ENUM.
            let number: usize = operand.parse().ok()?;
            let later = (0..=labels).filter(|other| if descends { *other < number } else { *other > number });
            let later = later.map(|number| format!("{name} = {number} OR ")).collect::<Vec<_>>().concat();
            cases.push(format!("({equalities}({later}FALSE))"));
        } else {
            cases.push(format!("({equalities}{name} {sign} {place})"));
            parameters.push(value.clone());
        }

        // Each later case requires that this column equals the position.
        equalities += &format!("{name} = {place} AND ");
        equal_values.push(value);
    }
    Some((cases.join(" OR "), parameters))
}

/// The parameters of the rows that can have this key. A key that does not fit the types has none.
pub fn spellings(table: &MysqlTable, key: &[String]) -> Spellings<Value> {
    if key.len() != table.primary.len() {
        return Spellings::NONE;
    }

    let mut parts: Vec<Vec<Vec<Value>>> = Vec::new();
    let mut has_all_texts = true;
    for (column, text) in table.key_columns().zip(key) {
        let values: Vec<Value> = match (column.kind, column.kind.charset()) {
            (_, Some(charset)) => {
                let Spellings { list, is_complete } = charset.spellings(text);
                has_all_texts &= is_complete;
                list.iter().map(|bytes| hex_bytes::encode(bytes).into()).collect()
            }
            (MysqlType::Bytes, _) => {
                STANDARD.decode(text).iter().map(|bytes| hex_bytes::encode(bytes).into()).collect()
            }
            (kind, _) => parameter(kind, text).into_iter().collect(),
        };
        parts.push(values.into_iter().map(|value| vec![value]).collect());
    }

    let joined = Spellings::join(parts);
    Spellings { is_complete: joined.is_complete && has_all_texts, ..joined }
}

/// Selects the rows with these [`spellings`], and those that a collation or a cast makes equal.
pub fn among(table: &MysqlTable, keys: &[Vec<Value>]) -> Condition {
    let parts: Vec<_> = table.key_columns().map(|it| (quoted(&it.name), placeholder(it.kind, &it.collation))).collect();
    let condition = match &parts[..] {
        [(name, place)] => format!("{name} IN ({})", repeated(place, keys.len(), ",")),
        _ => {
            let equal: Vec<_> = parts.iter().map(|(name, place)| format!("{name} = {place}")).collect();
            repeated(&equal.join(" AND "), keys.len(), " OR ")
        }
    };
    (condition, keys.concat())
}

/// The content of a JSON string, or the JSON of anything else.
pub fn unquoted(json: &str) -> String {
    if json.starts_with('"') { serde_json::from_str(json).unwrap_or_default() } else { json.to_owned() }
}

/// The primary key of a row, as [`spellings`] takes it.
pub fn key_of(table: &MysqlTable, row: &[Value]) -> Option<Vec<String>> {
    table.primary.iter().map(|&(index, _)| text_of(table.columns[index].kind, row.get(index)?)).collect()
}

fn text_of(kind: MysqlType, value: &Value) -> Option<String> {
    let mut json = Vec::new();
    kind.write(value, &mut json).ok()?;
    str::from_utf8(&json).ok().map(unquoted)
}

fn placeholder(kind: MysqlType, collation: &str) -> String {
    match kind {
        MysqlType::Text(_) | MysqlType::JsonText(_) | MysqlType::Enum(..) | MysqlType::Set(_) => {
            let charset = collation.split('_').next().unwrap_or_default();
            format!("CONVERT(UNHEX(?) USING {}) COLLATE {}", quoted(charset), quoted(collation))
        }
        MysqlType::Bytes => "UNHEX(?)".into(),
        MysqlType::Bit => "CAST(? AS UNSIGNED)".into(),
        MysqlType::Decimal(precision, scale) => format!("CAST(? AS DECIMAL({precision},{scale}))"),
        // Without CONCAT, MySQL converts the parameter by other rules, and reads 00:00:00.02 as 02:00:00.
        MysqlType::Date => "CAST(CONCAT(?) AS DATE)".into(),
        MysqlType::Datetime(decimals) | MysqlType::Timestamp(decimals) => {
            format!("CAST(CONCAT(?) AS DATETIME({decimals}))")
        }
        MysqlType::Time(decimals) => format!("CAST(CONCAT(?) AS TIME({decimals}))"),
        _ => "?".into(),
    }
}

fn parameter(kind: MysqlType, operand: &str) -> Option<Value> {
    match kind {
        MysqlType::Integer | MysqlType::Bit => {
            operand.parse().map(Value::Int).or(operand.parse().map(Value::UInt)).ok()
        }
        MysqlType::Float => operand.parse::<f32>().ok().filter(|it| it.is_finite()).map(|it| Value::Double(it.into())),
        MysqlType::Double => operand.parse::<f64>().ok().filter(|it| it.is_finite()).map(Value::Double),
        MysqlType::Datetime(_) | MysqlType::Timestamp(_) => {
            Some(operand.trim_end_matches('Z').replace('T', " ").into())
        }
        _ => Some(operand.into()),
    }
}
