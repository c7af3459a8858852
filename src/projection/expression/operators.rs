//! Arithmetic, equality and order of values that are not null.

use std::cmp::Ordering;

use trivet_base::document::{Number, UnorderedText};

use super::failure::{Failure, StepCount};
use super::times;
use super::tree::{Arithmetic, Dialect};
use super::value::Value;
use crate::exact_number::ExactNumber;
use crate::time_order::sort_text_of;

/// Applies an operator. A division by zero gives null, as in SQL.
pub fn calculate<'a>(
    operator: Arithmetic,
    left: &Value<'a>,
    right: &Value<'a>,
    dialect: Dialect,
    steps: &StepCount,
) -> Result<Value<'a>, Failure> {
    let are_texts = left.text().is_some() && right.text().is_some();
    let joins_texts = operator == Arithmetic::Add && are_texts && !are_amounts(left, right, dialect);
    if dialect == Dialect::Sql && !joins_texts && (left.text().is_some() || right.text().is_some()) {
        let numbers = [left.numeric(dialect), right.numeric(dialect)];
        if numbers.iter().all(|number| number.is_number()) {
            steps.read(text_bytes(left) + text_bytes(right))?;
            return calculate(operator, &numbers[0], &numbers[1], dialect, steps);
        }
    }

    let divides = matches!(operator, Arithmetic::Divide | Arithmetic::Remainder);
    if let (Value::Int(one), Value::Int(other)) = (left, right)
        && let Some(result) = calculate_integers(operator, *one, *other, dialect)
    {
        return Ok(Value::Int(result));
    }

    match (left.number().zip(right.number()), left, right) {
        (Some(_), ..) if divides && right.integer() == Some(0) => Ok(Value::Unknown),
        (Some((one, other)), ..) => {
            steps.spend(one.weight() + other.weight())?;
            calculate_decimals(operator, &one, &other).map(Value::Decimal).ok_or(Failure::TooManyDigits)
        }
        (_, Value::Text(one), Value::Text(other)) if operator == Arithmetic::Add => {
            steps.copy_text(one.len() + other.len())?;
            Ok(Value::computed_text(&[&**one, &**other].concat()))
        }
        (_, Value::Bytes(one), Value::Bytes(other)) if operator == Arithmetic::Add => {
            steps.copy_text(one.len() + other.len())?;
            Ok(Value::Bytes([&**one, &**other].concat().into()))
        }
        (_, Value::List(one), Value::List(other)) if operator == Arithmetic::Add => {
            steps.copy_values(one.len() + other.len())?;
            Ok(Value::List(one.iter().chain(other.iter()).cloned().collect()))
        }
        _ => {
            steps.read(text_bytes(left) + text_bytes(right))?;
            let unordered = || unordered_text(left, dialect).or(unordered_text(right, dialect));
            times::calculate(operator, left, right).ok_or_else(|| unordered().unwrap_or(Failure::NoNumber))
        }
    }
}

/// Whether two texts, such as `"9.50"` and `"10"`, are added and ordered as numbers.
fn are_amounts(left: &Value<'_>, right: &Value<'_>, dialect: Dialect) -> bool {
    let (Value::Text(one), Value::Text(other)) = (left, right) else { return false };
    dialect == Dialect::Sql && Number::in_amounts(one.as_bytes(), other.as_bytes()).is_some()
}

/// `None` if the result needs decimals, or does not exist.
fn calculate_integers(operator: Arithmetic, one: i128, other: i128, dialect: Dialect) -> Option<i128> {
    match operator {
        Arithmetic::Add | Arithmetic::AddNumbers => one.checked_add(other),
        Arithmetic::Subtract => one.checked_sub(other),
        Arithmetic::Multiply => one.checked_mul(other),
        Arithmetic::Divide => one.checked_div(other).filter(|_| dialect == Dialect::Condition),
        Arithmetic::Remainder => one.checked_rem(other),
    }
}

fn calculate_decimals(operator: Arithmetic, one: &ExactNumber, other: &ExactNumber) -> Option<ExactNumber> {
    match operator {
        Arithmetic::Add | Arithmetic::AddNumbers => one.plus(other),
        Arithmetic::Subtract => one.minus(other),
        Arithmetic::Multiply => one.times(other),
        Arithmetic::Divide => one.divided_by(other),
        Arithmetic::Remainder => one.remainder(other),
    }
}

/// The length of a text or of bytes, and zero for other values.
pub fn text_bytes(value: &Value<'_>) -> usize {
    match value {
        Value::Text(text) => text.len(),
        Value::Bytes(bytes) => bytes.len(),
        _ => 0,
    }
}

/// Whether two values are equal. `None` if their types do not compare.
pub fn equals(
    left: &Value<'_>,
    right: &Value<'_>,
    dialect: Dialect,
    steps: &StepCount,
) -> Result<Option<bool>, Failure> {
    let is_same = |one, other| Ok::<_, Failure>(equals(one, other, dialect, steps)? == Some(true));
    steps.spend(1)?;

    Ok(match (left, right) {
        (Value::Unreadable, _) | (_, Value::Unreadable) => return Err(Failure::TooManyDigits),
        (Value::Int(one), Value::Int(other)) => Some(one == other),
        _ if left.is_null() || right.is_null() => Some(left.is_null() && right.is_null()),
        (Value::Type(one), Value::Type(other)) => Some(one == other),
        (Value::Text(one), Value::Text(other)) => {
            steps.read(one.len().min(other.len()))?;
            Some(one == other || (dialect == Dialect::Sql && order_of_texts(one, other, dialect).is_eq()))
        }
        (Value::List(one), Value::List(other)) => {
            let mut pairs = one.iter().zip(other.iter());
            let fits = one.len() == other.len();
            Some(pairs.try_fold(fits, |is_equal, (one, other)| Ok(is_equal && is_same(one, other)?))?)
        }
        (Value::Object(one), Value::Object(other)) => {
            steps.read(one.keys().map(|name| name.len()).sum())?;
            let mut pairs = one.values().zip(other.values());
            let fits = one.keys().eq(other.keys());
            Some(pairs.try_fold(fits, |is_equal, (one, other)| Ok(is_equal && is_same(one, other)?))?)
        }
        _ => order(left, right, dialect, steps)?.map(Ordering::is_eq),
    })
}

/// The order of two values. `None` if they have none. Texts that are times compare by time, like the keys of a view.
pub fn order(
    left: &Value<'_>,
    right: &Value<'_>,
    dialect: Dialect,
    steps: &StepCount,
) -> Result<Option<Ordering>, Failure> {
    steps.read(text_bytes(left) + text_bytes(right))?;

    Ok(match (left, right) {
        (Value::Int(one), Value::Int(other)) => Some(one.cmp(other)),
        (Value::Bool(one), Value::Bool(other)) => Some(one.cmp(other)),
        (Value::Bytes(one), Value::Bytes(other)) => Some(one.cmp(other)),
        (Value::Text(one), Value::Text(other)) if !are_amounts(left, right, dialect) => {
            Some(order_of_texts(one, other, dialect))
        }
        (Value::Time(_), _) | (_, Value::Time(_)) => {
            times::time_of(left).zip(times::time_of(right)).map(|(one, other)| one.cmp(&other))
        }
        (Value::Duration(_), _) | (_, Value::Duration(_)) => {
            times::duration_of(left).zip(times::duration_of(right)).map(|(one, other)| one.cmp(&other))
        }
        _ => {
            let (left, right) = (left.numeric(dialect), right.numeric(dialect));
            left.number().zip(right.number()).map(|(one, other)| one.compare(&other))
        }
    })
}

/// The failure for a text whose characters do not sort like its value.
pub fn unordered_text(value: &Value<'_>, dialect: Dialect) -> Option<Failure> {
    let text = value.text().filter(|_| dialect == Dialect::Sql)?;
    UnorderedText::of(text.as_bytes()).map(Failure::UnorderedText)
}

/// Like [`order`], but fails where the values have no order, or only that of their characters.
pub fn sure_order(
    left: &Value<'_>,
    right: &Value<'_>,
    dialect: Dialect,
    steps: &StepCount,
) -> Result<Ordering, Failure> {
    let is_value = |value: &Value<'_>| value.text().is_none_or(|it| UnorderedText::can_be_compared_with(it.as_bytes()));
    if let Some(failure) = unordered_text(left, dialect).or(unordered_text(right, dialect))
        && is_value(left)
        && is_value(right)
    {
        return Err(failure);
    }
    order(left, right, dialect, steps)?.ok_or(Failure::NoOrder)
}

fn order_of_texts(one: &str, other: &str, dialect: Dialect) -> Ordering {
    let sorted = [one, other].map(|text| sort_text_of(text, dialect == Dialect::Sql));
    sorted[0].as_deref().unwrap_or(one).cmp(sorted[1].as_deref().unwrap_or(other))
}

/// The order for `min` and `max`. As in the aggregates, decimal texts are numbers, and come before all other texts.
pub fn rank(left: &Value<'_>, right: &Value<'_>, dialect: Dialect, steps: &StepCount) -> Result<Ordering, Failure> {
    let (one, other) = (left.numeric(dialect), right.numeric(dialect));
    if let Some(failure) = unordered_text(left, dialect).or(unordered_text(right, dialect)) {
        return Err(failure);
    }
    if one.is_number() != other.is_number() && left.text().is_some() && right.text().is_some() {
        return Ok(other.is_number().cmp(&one.is_number()));
    }
    order(&one, &other, dialect, steps)?.ok_or(Failure::NoOrder)
}
