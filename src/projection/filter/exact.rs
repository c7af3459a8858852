//! The operators and functions of computed fields. No number passes through floating point.
//!
//! `7 / 2` is 3.5, unlike in `where`: a result must not depend on whether a document writes 7 or 7.0. As in SQL, a
//! calculation with null gives null, and null is neither less nor greater than a value.

use std::cmp::Ordering;

use std::collections::HashMap;

use cel::Env;
use cel::common::ast::{CallExpr, Expr, IdedExpr, LiteralValue, operators};
use cel::common::types::{CelDouble, CelInt, CelMap, CelMapKey, CelNull, CelString};
use cel::common::value::{CowVal, Val};
use trivet_base::types::{Error, Result};

use super::evaluation::{Evaluated, Function, declare_function};
use super::exact_values::{number_of, value_of_number};
use super::syntax::{literal_text, parts, wrap};
use super::tags::{self, refused, text_of};
use super::{cost, numbers, time_texts};
use crate::decimal::DIGITS;
use crate::exact_number::{ExactNumber, SIDE_DIGITS_MAX};
use crate::excerpt::shortened;

/// The functions that only computed fields have.
pub const NAMES: [&str; 2] = ["decimal", "round"];

const DECIMAL: &str = "exact decimal";
const ROUND: &str = "exact round";
const ADD_NUMBERS: &str = "exact + of numbers";
const HAS_VALUE: &str = "has a value";
const NULL_AS_OBJECT: &str = "null as an object";
const TRUNCATED: &str = "without its fraction";
const AS_TEXT: &str = "exact number as a text";
const AS_DOUBLE: &str = "exact number as a type";

/// The failure of a calculation with a value that is no number.
const NO_NUMBER: &str = "no number";
/// The failure of a calculation without a result.
const NO_RESULT: &str = "no result";

/// For each replaced function: its name, the name of its replacement, the number of arguments, and the replacement.
const REPLACEMENTS: [(&str, &str, usize, Function); 16] = [
    (operators::LESS, "exact <", 2, |values| compare(values, Ordering::is_lt)),
    (operators::LESS_EQUALS, "exact <=", 2, |values| compare(values, Ordering::is_le)),
    (operators::GREATER, "exact >", 2, |values| compare(values, Ordering::is_gt)),
    (operators::GREATER_EQUALS, "exact >=", 2, |values| compare(values, Ordering::is_ge)),
    (operators::ADD, "exact +", 2, |values| calculate(values, ExactNumber::plus, numbers::strict_add)),
    (operators::SUBSTRACT, "exact -", 2, |values| calculate(values, ExactNumber::minus, numbers::subtract)),
    (operators::MULTIPLY, "exact *", 2, |values| calculate(values, ExactNumber::times, no_number)),
    (operators::DIVIDE, "exact /", 2, |values| calculate(values, ExactNumber::divided_by, no_number)),
    (operators::MODULO, "exact %", 2, |values| calculate(values, ExactNumber::remainder, no_number)),
    (operators::NEGATE, "exact -1", 1, |values| unless_null(values, negate)),
    ("decimal", DECIMAL, 1, |values| unless_null(values, decimal)),
    ("round", ROUND, 2, |values| unless_null(values, round)),
    (tags::DATE, "date or null", 1, |values| unless_null(values, time_texts::date)),
    (tags::DATE_AT, "date at an offset or null", 2, |values| unless_null(values, time_texts::date)),
    (tags::DATE_IN, "date in a zone or null", 3, |values| unless_null(values, time_texts::date)),
    (tags::SUBSTRING, "part of a text or null", 3, |values| unless_null(values, tags::substring)),
];

/// Declares the functions, under names that no expression can contain.
pub fn declare(env: &mut Env) {
    for (_, name, arguments, function) in REPLACEMENTS {
        declare_function(env, name, arguments, function);
    }
    declare_function(env, ADD_NUMBERS, 2, |values| calculate(values, ExactNumber::plus, no_number));
    declare_function(env, HAS_VALUE, 2, has_value);
    declare_function(env, NULL_AS_OBJECT, 2, null_as_object);
    declare_function(env, TRUNCATED, 1, |values| convert(values, |number| result(number.truncated())));
    declare_function(env, AS_TEXT, 1, |values| convert(values, |it| CowVal::owned(CelString::from(it.to_string()))));
    declare_function(env, AS_DOUBLE, 1, |values| convert(values, |_| CowVal::owned(CelDouble::from(0.0))));
}

/// Makes a call exact. Fails if the arguments of `decimal` or `round` do not fit.
pub fn replace(call: &mut CallExpr) -> Result<()> {
    let are_places = |places: &IdedExpr| match &places.expr {
        Expr::Literal(LiteralValue::Int(places)) => (0..=DIGITS as i64).contains(places.inner()),
        other => !matches!(other, Expr::Literal(_)),
    };
    match (call.func_name.as_str(), call.target.is_some(), &mut call.args[..]) {
        ("int" | "uint" | "timestamp", false, [argument]) => wrap(argument, TRUNCATED, []),
        ("string", false, [argument]) => wrap(argument, AS_TEXT, []),
        ("type", false, [argument]) => wrap(argument, AS_DOUBLE, []),
        ("decimal" | "double", false, [argument]) => {
            parts(argument, &mut |part| {
                add_only_numbers(part);
                Ok(())
            })?;
            DECIMAL.clone_into(&mut call.func_name);
        }
        ("round", false, [_]) => call.args.push(literal(LiteralValue::Int(CelInt::from(0_i64)))),
        ("round", false, [_, places]) if are_places(places) => {}
        (name, ..) if NAMES.contains(&name) => {
            return Err(Error::invalid(format!(
                "calls {name} with other arguments than it takes: write decimal(VALUE), round(NUMBER), or \
                 round(NUMBER, PLACES) with 0 to {DIGITS} places"
            )));
        }
        _ => {}
    }

    if let Some(&(_, name, ..)) = REPLACEMENTS.iter().find(|(replaced, ..)| *replaced == call.func_name) {
        name.clone_into(&mut call.func_name);
    }
    Ok(())
}

/// Makes a `+` refuse texts, where a number is expected: `"10" + "2.50"` would pass for 102.5.
pub fn add_only_numbers(part: &mut Expr) {
    if let Expr::Call(call) = part
        && call.func_name == operators::ADD
    {
        ADD_NUMBERS.clone_into(&mut call.func_name);
    }
}

/// Makes `has(FIELD)` false for null, which imports and links store for an empty cell. A default then covers both.
pub fn replace_has(part: &mut Expr) {
    if let Expr::Select(select) = part
        && select.test
    {
        let name = literal(LiteralValue::String(CelString::from(select.field.clone())));
        let args = vec![std::mem::take(&mut *select.operand), name];
        *part = Expr::Call(CallExpr { func_name: HAS_VALUE.to_owned(), target: None, args });
    }
}

/// Makes each field of null be null, as in a join without a match.
pub fn select_through_null(part: &mut Expr) {
    let (object, name) = match part {
        Expr::Select(select) => (&mut *select.operand, select.field.clone()),
        Expr::Call(call) if call.func_name == operators::INDEX => {
            let Some(name) = call.args.get(1).map(cost::written_index).and_then(literal_text).map(str::to_owned) else {
                return;
            };
            (&mut call.args[0], name)
        }
        _ => return,
    };

    if !matches!(object.expr, Expr::Ident(_)) {
        wrap(object, NULL_AS_OBJECT, [Expr::Literal(LiteralValue::String(CelString::from(name)))]);
    }
}

/// Makes a literal such as `1.19` exact. Fails if the parser has rounded it; `written` is the whole expression.
pub fn replace_literal(part: &mut Expr, written: &str) -> Result<()> {
    let Expr::Literal(LiteralValue::Double(number)) = part else { return Ok(()) };
    let number: f64 = *number.inner();

    let kept = ExactNumber::parse(&number.abs().to_string());
    let is_rounded =
        |word: &&str| word.parse::<f64>() == Ok(number.abs()) && ExactNumber::parse(&format!("0{word}")) != kept;
    let mut words = written.split(|sign: char| !sign.is_ascii_alphanumeric() && !matches!(sign, '.' | '\'' | '"'));
    if let Some(word) = words.find(is_rounded).map(shortened) {
        return Err(Error::invalid(format!("has a number with too many digits: write decimal('{word}')")));
    }

    let text = literal(LiteralValue::String(CelString::from(format!("{number:e}"))));
    *part = Expr::Call(CallExpr { func_name: DECIMAL.to_owned(), target: None, args: vec![text] });
    Ok(())
}

/// Why a document is bad, if one of these functions has failed under this name. The sentence lacks its subject.
pub fn cause_of(failure: &str) -> Option<String> {
    Some(match failure {
        NO_NUMBER => "calculates with a value that is not a number; convert each text with decimal(FIELD)".to_owned(),
        NO_RESULT => format!("divides by zero, or needs over {SIDE_DIGITS_MAX} digits before or after the point"),
        DECIMAL => "converts a value that is neither a number nor a text such as \"24.90\"".to_owned(),
        ROUND => format!("calls round with other places than 0 to {DIGITS}"),
        _ => return None,
    })
}

/// Parses the text that `decimal` converts.
pub fn parse_decimal(text: &str) -> Option<ExactNumber> {
    let text = text.trim_ascii();
    ExactNumber::parse(text.strip_prefix('+').filter(|rest| !rest.starts_with('-')).unwrap_or(text))
}

fn literal(value: LiteralValue) -> IdedExpr {
    IdedExpr { id: 0, expr: Expr::Literal(value) }
}

fn result<'b, 'v>(number: ExactNumber) -> CowVal<'b, 'v> {
    CowVal::Owned(value_of_number(number))
}

fn has_null(values: &[CowVal<'_, '_>]) -> bool {
    values.iter().any(|value| value.downcast_ref::<CelNull>().is_some())
}

fn compare<'b, 'v>(values: Vec<CowVal<'b, 'v>>, holds: fn(Ordering) -> bool) -> Evaluated<'b, 'v> {
    if has_null(&values) { Ok(numbers::boolean(false)) } else { time_texts::compare(values, holds) }
}

fn unless_null<'b, 'v>(values: Vec<CowVal<'b, 'v>>, function: Function) -> Evaluated<'b, 'v> {
    if has_null(&values) { Ok(CowVal::owned(CelNull)) } else { function(values) }
}

/// Applies `operation` to two numbers, and `otherwise` to other values.
fn calculate<'b, 'v>(
    values: Vec<CowVal<'b, 'v>>,
    operation: fn(&ExactNumber, &ExactNumber) -> Option<ExactNumber>,
    otherwise: Function,
) -> Evaluated<'b, 'v> {
    match (number_of(values[0].as_ref()), number_of(values[1].as_ref())) {
        (Some(one), Some(other)) => operation(&one, &other).map(result).ok_or_else(|| refused(NO_RESULT)),
        _ => unless_null(values, otherwise).map_err(|_| refused(NO_NUMBER)),
    }
}

fn null_as_object<'b, 'v>(mut values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    if !has_null(&values) {
        return Ok(values.swap_remove(0));
    }
    let name = CelMapKey::from(text_of(&values[1]).unwrap_or_default().to_owned());
    let null: Box<dyn Val + 'v> = Box::new(CelNull);
    Ok(CowVal::owned(CelMap::from(HashMap::from([(name, null)]))))
}

fn has_value<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    let name = CelMapKey::from(text_of(&values[1]).unwrap_or_default().to_owned());
    let field = values[0].downcast_ref::<CelMap>().and_then(|object| object.inner().get(&name));
    Ok(numbers::boolean(field.is_some_and(|field| field.downcast_ref::<CelNull>().is_none())))
}

fn no_number<'b, 'v>(_: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    Err(refused(NO_NUMBER))
}

fn negate<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    number_of(values[0].as_ref()).map(|number| result(number.negated())).ok_or_else(|| refused(NO_NUMBER))
}

fn decimal<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    let number = text_of(&values[0]).map_or_else(|| number_of(values[0].as_ref()), parse_decimal);
    number.map(result).ok_or_else(|| refused(DECIMAL))
}

fn round<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    let number = number_of(values[0].as_ref()).ok_or_else(|| refused(NO_NUMBER))?;
    let places = values[1].downcast_ref::<CelInt>().and_then(|places| u32::try_from(*places.inner()).ok());
    let places = places.filter(|places| *places as usize <= DIGITS).ok_or_else(|| refused(ROUND))?;
    number.rounded(places).map(result).ok_or_else(|| refused(NO_RESULT))
}

/// Converts an [`ExactNumber`] for one of CEL's own functions. Other values stay as they are.
fn convert<'b, 'v>(
    mut values: Vec<CowVal<'b, 'v>>,
    conversion: impl FnOnce(&ExactNumber) -> CowVal<'b, 'v>,
) -> Evaluated<'b, 'v> {
    let value = values.swap_remove(0);
    let converted = value.downcast_ref::<ExactNumber>().map(conversion);
    Ok(converted.unwrap_or(value))
}
