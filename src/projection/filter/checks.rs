//! Checks the expression of a new view for parts that fail for every document: unknown functions, and invalid patterns,
//! durations and other literals. It also refuses time zones by name outside `date`: the crate `cel` would take
//! their rules from the build, so two builds could give different results.
//!
//! An existing view with such a part is still maintained. Documents for which the part is needed are bad documents.

use cel::common::ast::{CallExpr, Expr, IdedExpr};
use cel::{Context, Value};
use trivet_base::types::{Edition, Error, Result};

use super::patterns::{self, Patterns};
use super::syntax::{literal_text, parse, parts};
use super::{ENVIRONMENT, ExpressionUsage, exact, time_texts, times};
use crate::excerpt::shortened;

/// Functions that are called without an object, such as `size(doc.tags)`. `has` is not listed, because the parser
/// replaces it.
pub const FUNCTIONS: &[&str] =
    &["bool", "bytes", "double", "dyn", "int", "matches", "size", "string", "type", "uint", "duration", "timestamp"];
/// Functions that are called on a value, such as `doc.status.startsWith('p')`. `exists` and similar macros are not
/// listed, because the parser replaces them.
pub const METHODS: &[&str] = &["contains", "endsWith", "matches", "size", "startsWith"];
/// Functions that are called on a timestamp, with a time zone if desired.
pub const METHODS_OF_TIMES: &[&str] = &[
    "getDate",
    "getDayOfMonth",
    "getDayOfWeek",
    "getDayOfYear",
    "getFullYear",
    "getHours",
    "getMilliseconds",
    "getMinutes",
    "getMonth",
    "getSeconds",
];
/// The [`FUNCTIONS`] that return timestamps and durations. The first edition does not have them.
pub const TIMES: &[&str] = &["duration", "timestamp"];

/// Refuses functions that do not exist in this edition, and time zones given by name.
pub fn check_functions(expression: &str, usage: &ExpressionUsage, edition: Edition) -> Result<()> {
    parts(&mut parse(expression)?, &mut |part| {
        usage.adapt(part, expression)?;
        let Expr::Call(call) = part else { return Ok(()) };
        let name = call.func_name.as_str();
        // Operators are calls too, with names like `_+_`.
        if !name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_') {
            return Ok(());
        }

        if edition.is_first() && TIMES.contains(&name) {
            let text = format!(
                "calls {name}, which nodes of version 0.1.0 do not know: upgrade all nodes of the cluster first"
            );
            return Err(Error::invalid(text));
        }
        if exact::NAMES.contains(&name) {
            return Err(Error::invalid(format!(
                "calls {name}, which only `fields` and aggregates have: name a computed field in partition_by, or \
                 convert a text with double(TEXT) in where"
            )));
        }

        let of_a_time = call.target.is_some() && METHODS_OF_TIMES.contains(&name);
        let known = if call.target.is_some() { METHODS } else { FUNCTIONS };
        if !of_a_time && !known.contains(&name) {
            let name = shortened(name);
            let text = format!(
                "calls {name}, which does not exist. There are has(FIELD), {}; on a value .exists(NAME, \
                 CONDITION), .exists_one and .all in the same way, .{}; and on a timestamp .{}. `fields` also \
                 have decimal, round, date, .split and .substring",
                FUNCTIONS.join(", "),
                METHODS.join(", ."),
                METHODS_OF_TIMES.join(", .")
            );
            return Err(Error::invalid(text));
        }

        let arguments = match (name, call.target.is_some()) {
            _ if of_a_time => 0..=1,
            ("matches", false) => 2..=2,
            ("size", true) => 0..=0,
            _ => 1..=1,
        };
        if !arguments.contains(&call.args.len()) {
            let given = call.args.len();
            let taken = arguments.end();
            return Err(Error::invalid(format!("calls {name} with {given} arguments, but it takes {taken}")));
        }

        let is_fixed = |zone: &IdedExpr| literal_text(zone).is_some_and(|zone| zone == "UTC" || zone.contains(':'));
        if of_a_time && !call.args.iter().all(is_fixed) {
            let text = format!(
                "calls {name} with a time zone by name, whose rules change: give its offset from UTC, as in \
                 {name}('+02:00'); for days that follow summer time, use date(TIME, ZONE) in fields or partition_by"
            );
            return Err(Error::invalid(text));
        }
        Ok(())
    })
}

/// Refuses literals that their function cannot use, in this edition or in the newest one.
pub fn check_literals(expression: &str, edition: Edition) -> Result<()> {
    // A rebuild can move the view to the newest edition, so its patterns must be valid there too.
    let mut compiled = vec![Patterns::new(Edition::NEWEST)];
    compiled.extend((edition != Edition::NEWEST).then(|| Patterns::new(edition)));

    parts(&mut parse(expression)?, &mut |part| {
        let Expr::Call(call) = part else { return Ok(()) };
        let Some(text) = call.args.last().and_then(literal_text) else { return Ok(()) };
        let name = call.func_name.as_str();
        let cause = match name {
            _ if patterns::is_match_call(call) => compiled.iter_mut().find_map(|patterns| patterns.add(text).err()),
            "duration" if times::nanoseconds(text).is_none() => {
                Some("write numbers with the units h, m, s, ms, us or ns and no blanks, as in '1h30m'".to_owned())
            }
            "timestamp" if fails(call, edition) => {
                Some("write a time in RFC 3339, as in '2026-01-31T12:00:00Z'".to_owned())
            }
            "decimal" if exact::parse_decimal(text).is_none() => Some("write a number, as in '24.90'".to_owned()),
            "bool" | "double" | "int" | "uint" if fails(call, edition) => Some(format!("the text is no {name}")),
            _ if METHODS_OF_TIMES.contains(&name) && !times::is_zone(text) => {
                Some("give an offset from UTC between '-23:59' and '+23:59'".to_owned())
            }
            _ => None,
        };

        let Some(cause) = cause else { return Ok(()) };
        Err(Error::invalid(format!("calls {name} with '{}', which is invalid: {cause}", shortened(text))))
    })
}

/// Whether a call of one literal fails.
fn fails(call: &CallExpr, edition: Edition) -> bool {
    let is_constant = call.target.is_none() && call.args.len() == 1;
    let mut call = call.clone();
    if edition.reads_time_texts() {
        time_texts::replace(&mut call);
    }

    let constant = IdedExpr { id: 0, expr: Expr::Call(call) };
    is_constant && Value::resolve(&constant, &Context::with_env(ENVIRONMENT.clone())).is_err()
}
