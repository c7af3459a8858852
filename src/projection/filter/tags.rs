//! The functions that `partition_by` and computed fields have: `date`, and `split` and `substring` on a text.

use cel::common::ast::{CallExpr, IdedExpr};
use cel::common::types::{CelDouble, CelInt, CelList, CelString, CelTimestamp};
use cel::common::value::{CowVal, Val};
use cel::{Env, ExecutionError};
use chrono::{DateTime, Datelike, FixedOffset, Utc};
use trivet_base::types::{Error, Result};

use super::evaluation::{Evaluated, Evaluation, declare_function};
use super::syntax::{literal_text, wrap};

/// The names by which expressions call the functions, and by which errors name them.
pub const NAMES: [&str; 3] = ["date", "split", "substring"];
/// The steps of `split` for each byte of its text. Each byte can become an item of the list.
const SPLIT_STEPS: u64 = 8;
/// The greatest floating-point number in a tag: 2^53. Above it, neighbouring whole numbers are rounded to one value.
const EXACT_MAX: f64 = 9_007_199_254_740_992.0;
/// The number of significant digits that every floating-point number keeps.
const EXACT_DIGITS_MAX: usize = 15;

/// The function that fails for a number that may have been rounded, and returns other values unchanged.
pub const EXACT: &str = "exact number";
/// The function behind `date(TIME)`.
pub const DATE: &str = "date in UTC";
/// The function behind `date(TIME, OFFSET)`.
pub const DATE_AT: &str = "date at an offset";
/// The function behind `date(TIME, NAME OF A ZONE)`.
pub const DATE_IN: &str = "date in a zone";
const SPLIT: &str = "split a text";
/// The function behind `TEXT.substring(START, END)`.
pub const SUBSTRING: &str = "part of a text";

/// Declares the functions, under names that no expression can contain.
pub fn declare(env: &mut Env) {
    declare_function(env, EXACT, 1, exact);
    declare_function(env, DATE, 1, date);
    declare_function(env, DATE_AT, 2, date);
    declare_function(env, SPLIT, 3, split);
    declare_function(env, SUBSTRING, 3, substring);
}

/// If this call names one of the functions, makes it call the declared one. Fails if its arguments do not fit.
pub fn replace(call: &mut CallExpr) -> Result<()> {
    let has_offset = || call.args.get(1).and_then(literal_text).and_then(offset_of).is_some();
    let name = match (call.func_name.as_str(), call.target.is_some(), call.args.len()) {
        ("date", false, 1) => DATE,
        ("date", false, 2) if has_offset() => DATE_AT,
        ("date", false, 2) if zone_named_in(call).is_some() => DATE_IN,
        ("split", true, 1) => SPLIT,
        ("substring", true, 2) => SUBSTRING,
        (name, ..) if NAMES.contains(&name) => {
            return Err(Error::invalid(format!(
                "calls {name} with other arguments than it takes: write date(TIME), \
                 date(TIME, '+02:00'), date(TIME, 'Europe/Berlin'), TEXT.split(SEPARATOR) or TEXT.substring(START, END)"
            )));
        }
        _ => return Ok(()),
    };

    // The declared functions are no methods, so the target becomes their first argument.
    name.clone_into(&mut call.func_name);
    if let Some(target) = call.target.take() {
        call.args.insert(0, *target);
    }
    if matches!(name, SPLIT | DATE_IN) {
        call.args.push(IdedExpr { id: 0, expr: Evaluation::argument() });
    }
    Ok(())
}

/// The name of the time zone, if this is a call such as `date(TIME, 'Europe/Berlin')`.
pub fn zone_named_in(call: &CallExpr) -> Option<&str> {
    let zone = call.args.get(1).filter(|_| call.func_name == "date").and_then(literal_text)?;
    (zone.starts_with(|sign: char| sign.is_ascii_alphabetic()) && offset_of(zone).is_none()).then_some(zone)
}

/// Rewrites a call of `string(x)` so that it fails if `x` is a number that may have been rounded.
pub fn require_exact(call: &mut CallExpr) {
    if let ("string", [argument]) = (call.func_name.as_str(), &mut call.args[..]) {
        wrap(argument, EXACT, []);
    }
}

/// Whether a floating-point number is small and short enough for a tag.
pub fn is_exact(number: f64) -> bool {
    let digits = format!("{number:e}").bytes().take_while(|sign| *sign != b'e').filter(u8::is_ascii_digit).count();
    number.abs() <= EXACT_MAX && digits <= EXACT_DIGITS_MAX
}

/// Why a document is bad if [`is_exact`] is false for one of its numbers.
pub fn inexact_reason() -> String {
    format!(
        "an expression in `partition_by` cannot hold a number exactly: it is too large, or has more than \
         {EXACT_DIGITS_MAX} significant digits; use the plain path of the field, which keeps all digits"
    )
}

fn exact<'b, 'v>(mut values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    let value = values.swap_remove(0);
    let is_rounded = value.downcast_ref::<CelDouble>().is_some_and(|number| !is_exact(*number.inner()));
    if is_rounded { Err(refused(EXACT)) } else { Ok(value) }
}

/// Parses `UTC`, or an offset from it such as `+02:00`.
fn offset_of(zone: &str) -> Option<FixedOffset> {
    let offset = if zone == "UTC" { "+00:00" } else { zone };
    DateTime::parse_from_rfc3339(&format!("2000-01-01T00:00:00{offset}")).ok().map(|time| *time.offset())
}

/// The text in a value of this type.
pub fn text_of<'a>(value: &'a CowVal<'_, '_>) -> Option<&'a str> {
    value.downcast_ref::<CelString>().map(|text| text.inner())
}

/// A timestamp, a text in RFC 3339, or milliseconds since 1970.
pub fn time_of(value: &CowVal<'_, '_>) -> Option<DateTime<Utc>> {
    if let Some(millis) = value.downcast_ref::<CelInt>() {
        return DateTime::from_timestamp_millis(*millis.inner());
    }
    if let Some(millis) = value.downcast_ref::<CelDouble>() {
        let millis: f64 = *millis.inner();
        return DateTime::from_timestamp_millis(millis as i64).filter(|_| millis.fract() == 0.0);
    }
    if let Some(text) = text_of(value) {
        return DateTime::parse_from_rfc3339(text).ok().map(|time| time.to_utc());
    }
    value.downcast_ref::<CelTimestamp>().map(|time| time.inner().to_utc())
}

/// Parses a date without a time, such as `2026-03-02`, as midnight UTC.
fn day_of(value: &CowVal<'_, '_>) -> Option<DateTime<Utc>> {
    let day = text_of(value).filter(|text| text.len() == "YYYY-MM-DD".len())?;
    DateTime::parse_from_rfc3339(&format!("{day}T00:00:00Z")).ok().map(|time| time.to_utc())
}

fn date<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    let day = day_of(&values[0]);
    // A plain day has no time, so an offset does not move it.
    let zone = if day.is_none() { &values[1..] } else { &[] };
    let time = day.or_else(|| time_of(&values[0])).filter(|time| (1..9999).contains(&time.year()));
    let day = time.and_then(|time| day_in_zone(time, zone)).ok_or_else(|| refused("date"))?;
    Ok(CowVal::owned(CelString::from(day)))
}

/// The day of a time in a zone, which the further arguments of `date` give.
pub fn day_in_zone(time: DateTime<Utc>, zone: &[CowVal<'_, '_>]) -> Option<String> {
    let offset = match zone {
        [] => FixedOffset::east_opt(0)?,
        [offset] => offset_of(text_of(offset)?)?,
        [name, ..] => Evaluation::from_arguments(zone).zones().get(text_of(name)?)?.at(time.timestamp()),
    };
    let local = time.with_timezone(&offset);
    Some(format!("{:04}-{:02}-{:02}", local.year(), local.month(), local.day()))
}

fn split<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    let separator = text_of(&values[1]).filter(|separator| !separator.is_empty());
    let (Some(text), Some(separator)) = (text_of(&values[0]), separator) else { return Err(refused("split")) };
    Evaluation::from_arguments(&values).spend(|| SPLIT_STEPS * text.len() as u64)?;
    let boxed = |piece: &str| Box::new(CelString::from(piece.to_owned())) as Box<dyn Val + 'v>;
    Ok(CowVal::owned(CelList::from(text.split(separator).map(boxed).collect::<Vec<_>>())))
}

/// The characters from a start position up to, but without, an end position.
pub fn substring<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    let slice = || {
        let text = text_of(&values[0])?;
        let offset = |argument: usize| {
            let position = usize::try_from(*values[argument].downcast_ref::<CelInt>()?.inner()).ok()?;
            text.char_indices().map(|(offset, _)| offset).chain([text.len()]).nth(position)
        };
        text.get(offset(1)?..offset(2)?).map(str::to_owned)
    };
    let part = slice().ok_or_else(|| refused("substring"))?;
    Ok(CowVal::owned(CelString::from(part)))
}

/// The error of a function for an argument that it cannot use.
pub fn refused(function: &str) -> ExecutionError {
    ExecutionError::function_error(function, "an argument does not fit")
}
