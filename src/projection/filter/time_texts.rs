//! Makes comparisons, `timestamp` and `date` read the times of SQL databases, from the fifth edition on.
//!
//! `<`, `<=`, `>` and `>=` order texts like the keys of a view. `==` still compares texts as they are written.

use std::cmp::Ordering;

use cel::Env;
use cel::common::ast::{CallExpr, operators};
use cel::common::types::CelString;
use cel::common::value::CowVal;
use chrono::{DateTime, Datelike};

use super::evaluation::{Evaluated, Function, declare_function};
use super::numbers::{boolean, order};
use super::syntax::wrap;
use super::tags::{self, day_in_zone, refused, text_of, time_of};
use crate::time_order::sort_text;
use crate::time_text::{INFINITY, MINUS_INFINITY, TimeText};

/// The function that replaces `date(TIME)`. All forms of `date` fail under this name.
pub const DATE: &str = "date of any time in UTC";
const IN_RFC_3339: &str = "in RFC 3339";
const FIRST_TIMESTAMP: &str = "0001-01-01T00:00:00Z";
const LAST_TIMESTAMP: &str = "9999-12-31T23:59:59.999999999Z";

/// For each replaced function: its name, the name of its replacement, the number of arguments, and the replacement.
const REPLACEMENTS: [(&str, &str, usize, Function); 7] = [
    (operators::LESS, "< by time", 2, |values| compare(values, Ordering::is_lt)),
    (operators::LESS_EQUALS, "<= by time", 2, |values| compare(values, Ordering::is_le)),
    (operators::GREATER, "> by time", 2, |values| compare(values, Ordering::is_gt)),
    (operators::GREATER_EQUALS, ">= by time", 2, |values| compare(values, Ordering::is_ge)),
    (tags::DATE, DATE, 1, date),
    (tags::DATE_AT, "date of any time at an offset", 2, date),
    (tags::DATE_IN, "date of any time in a zone", 3, date),
];

/// Declares the replacement functions.
pub fn declare(env: &mut Env) {
    for (_, name, arguments, function) in REPLACEMENTS {
        declare_function(env, name, arguments, function);
    }
    declare_function(env, IN_RFC_3339, 1, in_rfc_3339);
}

/// If this call compares values or reads a time, makes it accept the times of databases.
pub fn replace(call: &mut CallExpr) {
    if let Some(&(_, name, ..)) = REPLACEMENTS.iter().find(|(replaced, ..)| *replaced == call.func_name) {
        name.clone_into(&mut call.func_name);
    } else if let ("timestamp", [argument]) = (call.func_name.as_str(), &mut call.args[..]) {
        wrap(argument, IN_RFC_3339, []);
    }
}

/// Whether the order of two values `holds`.
pub fn compare<'b, 'v>(mut values: Vec<CowVal<'b, 'v>>, holds: fn(Ordering) -> bool) -> Evaluated<'b, 'v> {
    for value in &mut values {
        if let Some(sorted) = text_of(value).and_then(sort_text) {
            *value = CowVal::owned(CelString::from(sorted));
        }
    }
    order(values).map(|order| boolean(holds(order)))
}

/// Rewrites a time so that CEL's `timestamp` accepts it. Other values stay as they are.
fn in_rfc_3339<'b, 'v>(mut values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    let value = values.swap_remove(0);
    let rewritten = text_of(&value).and_then(|text| match text {
        INFINITY => Some(LAST_TIMESTAMP.to_owned()),
        MINUS_INFINITY => Some(FIRST_TIMESTAMP.to_owned()),
        _ if DateTime::parse_from_rfc3339(text).is_ok() => None,
        _ => Some(TimeText::parse(text)?.instant()?.to_rfc3339()),
    });
    Ok(rewritten.map_or(value, |text| CowVal::owned(CelString::from(text))))
}

/// All forms of `date`.
pub fn date<'b, 'v>(values: Vec<CowVal<'b, 'v>>) -> Evaluated<'b, 'v> {
    let day = day_of(&values[0], &values[1..]).ok_or_else(|| refused(DATE))?;
    Ok(CowVal::owned(CelString::from(day)))
}

fn day_of(value: &CowVal<'_, '_>, zone: &[CowVal<'_, '_>]) -> Option<String> {
    let text = text_of(value);
    if let Some(infinity @ (INFINITY | MINUS_INFINITY)) = text {
        return Some(infinity.to_owned());
    }

    let written = text.and_then(TimeText::parse);
    // MySQL writes zeros for an unknown month or day.
    if let Some(TimeText { year: year @ 0..=9_999, month, day, rest: "", .. }) = written
        && (month == 0 || day == 0)
    {
        return Some(format!("{year:04}-{month:02}-{day:02}"));
    }

    let time = time_of(value).or_else(|| written?.instant()).filter(|time| (1..=9_999).contains(&time.year()))?;
    // A plain day has no time, so an offset does not move it.
    let has_clock = written.is_none_or(|written| written.clock.is_some());
    day_in_zone(time, if has_clock { zone } else { &[] })
}
