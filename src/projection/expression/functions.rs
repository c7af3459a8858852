//! Applies a function to arguments that are not null.

use std::cmp::Ordering;

use super::failure::{Failure, StepCount};
use super::literals::parse_decimal;
use super::operators::{calculate, order, rank, text_bytes, unordered_text};
use super::times;
use super::tree::{Arithmetic, Dialect, Function, Reduction};
use super::value::Value;
use crate::decimal::DIGITS;
use crate::exact_number::ExactNumber;
use crate::time_zone::TimeZones;

/// What functions need besides their arguments.
pub struct CallContext<'a> {
    pub dialect: Dialect,
    pub zones: &'a TimeZones,
    pub steps: StepCount,
}

/// Applies a function. The compiler has checked the number of its arguments.
pub fn call<'a>(function: Function, arguments: &[Value<'a>], context: &CallContext<'_>) -> Result<Value<'a>, Failure> {
    let CallContext { dialect, zones, steps } = context;
    let first = &arguments[0];
    let second = arguments.get(1);
    let refused = || Failure::Argument(function.name());
    let no_number = || unordered_text(first, *dialect).unwrap_or_else(refused);
    let no_time = || unordered_text(first, *dialect).unwrap_or(Failure::NoTime(function.name()));
    if !matches!(function, Function::Arithmetic(_) | Function::Type | Function::Dyn) {
        steps.read(arguments.iter().map(text_bytes).sum())?;
    }

    match function {
        Function::Arithmetic(operator) => calculate(operator, first, &arguments[1], *dialect, steps),
        Function::Negate => negated(&first.numeric(*dialect)),
        Function::Not => match first {
            Value::Bool(value) => Ok(Value::Bool(!value)),
            _ => Err(Failure::NoBoolean),
        },
        Function::Index => element_of(first, &arguments[1]),
        Function::Reduce(reduction) => reduce(reduction, first, *dialect, steps),
        Function::Abs => match order(first, &Value::Int(0), *dialect, steps)?.ok_or(Failure::NoNumber)? {
            Ordering::Less => negated(&first.numeric(*dialect)),
            _ => Ok(first.numeric(*dialect).into_owned()),
        },
        Function::Round => round(&first.numeric(*dialect), second.map(|places| places.numeric(*dialect)).as_deref()),
        Function::Size => size_of_value(first).map(|size| Value::Int(size as i128)).ok_or_else(refused),
        Function::Type => Ok(Value::Type(type_of(first, *dialect))),
        Function::Dyn => Ok(first.clone()),

        Function::Timestamp => times::timestamp(first).map(Value::Time).ok_or_else(no_time),
        Function::Duration => times::duration_of(first).map(Value::Duration).ok_or_else(refused),
        Function::Date => {
            let millis = first.number().filter(|_| *dialect == Dialect::Sql);
            let millis = millis.map(|millis| times::recent_millis(&millis)).transpose()?;
            let day = times::date(millis.as_ref().unwrap_or(first), second, zones);
            day.map(|day| Value::computed_text(&day)).ok_or_else(no_time)
        }
        Function::TimePart(part) => {
            times::part_of(part, first, second, zones).map(|number| Value::Int(number.into())).ok_or_else(no_time)
        }

        Function::Int | Function::Uint => {
            steps.copy_text(text_bytes(first))?;
            convert(function, &first.numeric(*dialect)).ok_or_else(no_number)
        }
        Function::Decimal => {
            steps.copy_text(text_bytes(first))?;
            convert(function, first).ok_or_else(no_number)
        }
        Function::Bool | Function::Bytes | Function::String => {
            steps.copy_text(text_bytes(first))?;
            convert(function, first).ok_or_else(refused)
        }
        _ => of_text(function, first.text().ok_or_else(refused)?, &arguments[1..], steps),
    }
}

fn negated<'a>(value: &Value<'_>) -> Result<Value<'a>, Failure> {
    match value {
        Value::Int(number) => number.checked_neg().map(Value::Int).ok_or(Failure::TooManyDigits),
        Value::Decimal(number) => Ok(Value::Decimal(number.negated())),
        Value::Duration(length) => Ok(Value::Duration(-*length)),
        _ => Err(Failure::NoNumber),
    }
}

fn round<'a>(value: &Value<'_>, places: Option<&Value<'_>>) -> Result<Value<'a>, Failure> {
    let number = value.number().ok_or(Failure::NoNumber)?;
    let places = places.map_or(Some(0), Value::integer).filter(|places| (0..=DIGITS as i128).contains(places));
    let places = places.ok_or(Failure::Argument("round"))?;
    number.rounded(places as u32).map(Value::Decimal).ok_or(Failure::TooManyDigits)
}

/// An element of a list, or a field of an object. A missing one is null.
fn element_of<'a>(container: &Value<'a>, index: &Value<'a>) -> Result<Value<'a>, Failure> {
    let found = match container {
        Value::List(elements) => {
            let index = index.integer().ok_or(Failure::FieldOfList)?;
            usize::try_from(index).ok().and_then(|index| elements.get(index))
        }
        Value::Object(fields) => index.field_name().and_then(|name| fields.get(&*name)),
        _ => return Err(Failure::NoObject),
    };
    Ok(found.cloned().unwrap_or_default())
}

fn size_of_value(value: &Value<'_>) -> Option<usize> {
    match value {
        Value::Text(text) => Some(text.chars().count()),
        Value::Bytes(bytes) => Some(bytes.len()),
        Value::List(elements) => Some(elements.len()),
        Value::Object(fields) => Some(fields.len()),
        _ => None,
    }
}

fn type_of(value: &Value<'_>, dialect: Dialect) -> &'static str {
    match value {
        Value::Unknown | Value::Null => "null_type",
        Value::Bool(_) => "bool",
        Value::Decimal(_) if dialect == Dialect::Condition => "double",
        Value::Int(_) | Value::Decimal(_) | Value::Unreadable => match value.integer() {
            Some(number) if i64::try_from(number).is_ok() => "int",
            Some(number) if u64::try_from(number).is_ok() => "uint",
            _ => "double",
        },
        Value::Text(_) => "string",
        Value::Bytes(_) => "bytes",
        Value::Time(_) => "timestamp",
        Value::Duration(_) => "duration",
        Value::Type(_) => "type",
        Value::List(_) => "list",
        Value::Object(_) => "map",
    }
}

fn convert<'a>(function: Function, value: &Value<'a>) -> Option<Value<'a>> {
    match (function, value) {
        (Function::Bool, Value::Bool(_)) | (Function::Bytes, Value::Bytes(_)) | (Function::String, Value::Text(_)) => {
            Some(value.clone())
        }
        (Function::Bool, _) => match value.text()? {
            "1" | "t" | "true" | "TRUE" | "True" => Some(Value::Bool(true)),
            "0" | "f" | "false" | "FALSE" | "False" => Some(Value::Bool(false)),
            _ => None,
        },
        (Function::Bytes, _) => Some(Value::Bytes(value.text()?.as_bytes().into())),
        (Function::String, Value::Bytes(bytes)) => Some(Value::computed_text(std::str::from_utf8(bytes).ok()?)),
        (Function::String, _) => Some(Value::computed_text(&value.formatted()?)),
        (Function::Decimal, Value::Text(text)) => parse_decimal(text).map(Value::Decimal),
        (Function::Decimal, _) => Some(Value::Decimal(value.number()?.into_owned())),
        _ => integer_of(value).filter(|number| function == Function::Int || *number >= 0).map(Value::Int),
    }
}

fn integer_of(value: &Value<'_>) -> Option<i128> {
    match value {
        Value::Bool(value) => Some((*value).into()),
        Value::Text(text) => text.parse().ok(),
        Value::Time(time) => Some(time.timestamp().into()),
        _ => value.number()?.truncated().to_integer(),
    }
}

/// Applies a function whose first argument is this text.
fn of_text<'a>(function: Function, text: &str, more: &[Value<'a>], steps: &StepCount) -> Result<Value<'a>, Failure> {
    let refused = || Failure::Argument(function.name());
    let part = || more.first().and_then(Value::text).ok_or_else(refused);
    let copied = |result: &str| steps.copy_text(result.len()).map(|()| Value::computed_text(result));

    match function {
        Function::Contains => Ok(Value::Bool(text.contains(part()?))),
        Function::StartsWith => Ok(Value::Bool(text.starts_with(part()?))),
        Function::EndsWith => Ok(Value::Bool(text.ends_with(part()?))),
        Function::Lower => copied(&in_case(text, char::to_lowercase)),
        Function::Upper => copied(&in_case(text, char::to_uppercase)),
        Function::LowerAscii => copied(&text.to_ascii_lowercase()),
        Function::Trim => copied(text.trim_ascii()),
        Function::Substring => copied(substring(text, more).ok_or_else(refused)?),
        Function::Replace => {
            let old = Some(part()?).filter(|old| !old.is_empty()).ok_or_else(refused)?;
            let new = more[1].text().ok_or_else(refused)?;
            steps.copy_text(text.len().saturating_add(text.matches(old).count().saturating_mul(new.len())))?;
            Ok(Value::computed_text(&text.replace(old, new)))
        }
        Function::Split => {
            let separator = Some(part()?).filter(|separator| !separator.is_empty()).ok_or_else(refused)?;
            steps.copy_values(text.len())?;
            Ok(Value::List(text.split(separator).map(Value::computed_text).collect()))
        }
        _ => Err(Failure::InvalidCall),
    }
}

/// Changes the case of Latin, Greek and Cyrillic letters. New versions of Unicode add pairs in other scripts, and all
/// builds must agree. A letter whose other case has several characters stays, such as `ß`.
fn in_case<Letters: ExactSizeIterator<Item = char>>(text: &str, change: fn(char) -> Letters) -> String {
    let has_stable_case = |sign: char| {
        matches!(sign, '\0'..='\u{17f}' | '\u{1a0}'..='\u{1b0}' | '\u{218}'..='\u{21b}' | '\u{386}'..='\u{3ce}')
            || matches!(sign, '\u{400}'..='\u{4ff}' | '\u{1e00}'..='\u{1eff}')
    };
    let changed = |sign: char| {
        let mut letters = change(sign);
        if has_stable_case(sign) && letters.len() == 1 { letters.next().unwrap_or(sign) } else { sign }
    };
    text.chars().map(changed).collect()
}

/// The characters from a start up to, but without, an end. A shorter text gives those that it has.
fn substring<'t>(text: &'t str, positions: &[Value<'_>]) -> Option<&'t str> {
    let offset = |position: &Value<'_>| {
        let position = usize::try_from(position.integer()?).ok()?;
        Some(text.char_indices().nth(position).map_or(text.len(), |(offset, _)| offset))
    };
    let end = positions.get(1).map_or(Some(text.len()), offset)?;
    text.get(offset(&positions[0])?..end)
}

/// Reduces the values of a list. A missing list is empty, and a single value is a list of one.
fn reduce<'a>(
    reduction: Reduction,
    list: &Value<'a>,
    dialect: Dialect,
    steps: &StepCount,
) -> Result<Value<'a>, Failure> {
    let elements = if let Value::List(elements) = list { &elements[..] } else { std::slice::from_ref(list) };
    steps.spend(elements.len() as u64)?;
    let mut values = elements.iter().filter(|value| !value.is_null());
    let count = values.clone().count() as i128;

    let add = |sum: Value<'a>, value| calculate(Arithmetic::AddNumbers, &sum, value, dialect, steps);
    let wanted = if reduction == Reduction::Min { Ordering::Less } else { Ordering::Greater };
    let choose = |best: &Value<'a>, value: &Value<'a>| {
        let is_better = rank(value, best, dialect, steps)? == wanted;
        Ok(if is_better { value } else { best }.clone())
    };

    match reduction {
        Reduction::Count => Ok(Value::Int(count)),
        Reduction::Sum if count == 0 => Ok(Value::default()),
        Reduction::Sum => values.try_fold(Value::Int(0), add),
        Reduction::Avg => {
            let divisor = Value::Decimal(ExactNumber::from(count));
            calculate(Arithmetic::Divide, &values.try_fold(Value::Int(0), add)?, &divisor, dialect, steps)
        }
        Reduction::Min | Reduction::Max => {
            let first = values.next().cloned().unwrap_or_default();
            values.try_fold(first, |best, value| choose(&best, value))
        }
    }
}
