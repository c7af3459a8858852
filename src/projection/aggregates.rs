//! The aggregate functions of a definition.

use std::str::FromStr;

use trivet_base::types::{Edition, Error, Result};

use super::excerpt::shortened;
use super::expression::{split_arguments, token_length};
use super::paths::check_path;

/// The names of the aggregate functions.
pub(crate) const NAMES: [&str; 6] = ["count", "count_distinct", "sum", "avg", "min", "max"];
/// The field with the sum of an order's credit. The order service leaves it out if it is 0, and its clients take a null
/// in `user_stats` for an unknown sum.
const CREDIT_FIELD: &str = "trivet_credit";

/// A value in the row of a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Aggregate {
    /// The value's name in the row.
    pub name: String,
    /// The function that computes the value.
    pub function: Function,
}

/// A function of the documents of a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Function {
    /// The number of documents.
    Count,
    /// The sum of a field.
    Sum(String),
    /// The least value of a field.
    Min(String),
    /// The greatest value of a field.
    Max(String),
    /// The average of a field.
    Avg(String),
}

impl Function {
    /// Whether the function needs the number of its values beside their sum, because it is null without any.
    pub(crate) fn counts_values(&self, edition: Edition) -> bool {
        match self {
            Function::Sum(path) => edition.gives_sql_results() && path != CREDIT_FIELD,
            other => matches!(other, Function::Avg(_)),
        }
    }

    /// The field that the function reads.
    pub(crate) fn path(&self) -> Option<&str> {
        match self {
            Function::Count => None,
            Function::Sum(path) | Function::Min(path) | Function::Max(path) | Function::Avg(path) => Some(path),
        }
    }
}

impl FromStr for Function {
    type Err = Error;

    fn from_str(text: &str) -> Result<Function> {
        let text = text.trim();
        if text == "count" {
            return Ok(Function::Count);
        }

        let inside = text.strip_suffix(')').and_then(|text| text.split_once('('));
        let Some((name, path)) = inside else {
            let text = format!(
                "'{}' is not an aggregate function; use count, sum(FIELD), avg(FIELD), min(FIELD) or max(FIELD)",
                shortened(text)
            );
            return Err(Error::invalid(text));
        };
        if name.trim() == "count" {
            return Err(Error::invalid(
                "write count without brackets: it counts the documents of a group; count_distinct(FIELD) counts values",
            ));
        }

        let path = path.trim().to_owned();
        check_path("an aggregate", &path)?;
        match name.trim() {
            "sum" => Ok(Function::Sum(path)),
            "avg" => Ok(Function::Avg(path)),
            "min" => Ok(Function::Min(path)),
            "max" => Ok(Function::Max(path)),
            other => Err(Error::invalid(format!(
                "'{}' is not an aggregate function; use count, sum, avg, min or max, or count_distinct",
                shortened(other)
            ))),
        }
    }
}

/// Any entry of `[aggregates]`.
pub(crate) enum Measure {
    Function(Function),
    /// The number of different values of this field.
    CountDistinct(String),
    /// The number of values of this field that are not null.
    CountValues(String),
    /// A value that is computed from other aggregates (see `formulas`).
    Formula,
}

impl Measure {
    /// The field that the aggregate reads. `None` for `count`.
    pub fn path(&self) -> Option<&str> {
        match self {
            Measure::Function(function) => function.path(),
            Measure::CountDistinct(path) | Measure::CountValues(path) => Some(path),
            Measure::Formula => None,
        }
    }
}

impl FromStr for Measure {
    type Err = Error;

    fn from_str(text: &str) -> Result<Measure> {
        let call = text.trim().strip_suffix(')').and_then(|text| text.split_once('('));
        let checked = |path: &str| check_path("an aggregate", path.trim()).map(|()| path.trim().to_owned());

        let measure = match call.map(|(name, argument)| (name.trim(), argument.trim())) {
            Some(("count_distinct", path)) => checked(path).map(Measure::CountDistinct),
            Some(("count", _)) if is_formula(text) => Ok(Measure::Formula),
            Some(("count", "" | "*")) => Ok(Measure::Function(Function::Count)),
            Some(("count", path)) => match path.split_once(' ') {
                Some(("distinct" | "DISTINCT", path)) => checked(path).map(Measure::CountDistinct),
                _ => checked(path).map(Measure::CountValues),
            },
            _ => text.parse().map(Measure::Function),
        };
        // `sum(a) / sum(b)` passes as the sum of a field named `a) / sum(b`, because stored definitions can have that
        // meaning. `Definition::has_formulas` finds all formulas.
        measure.or_else(|error| if is_formula(text) { Ok(Measure::Formula) } else { Err(error) })
    }
}

/// Whether the text of an aggregate is anything else than one call of an aggregate function.
pub(crate) fn is_formula(text: &str) -> bool {
    let text = text.trim();
    let (name, rest) = text.split_at(token_length(text));
    // The name of a field can have an unpaired quote or bracket.
    let is_call = || rest.trim_start().starts_with('(') && argument_length(rest).is_none_or(|it| it == rest.len());
    text != "count" && (!(NAMES.contains(&name) && is_call()) || compares_values(name, rest))
}

/// Whether a call is the `min` or `max` of several values, as in `max(sum(a), 0)`. `rest` begins with its brackets. A
/// field can have a name such as `price, net`.
pub(crate) fn compares_values(name: &str, rest: &str) -> bool {
    let inside = argument_length(rest).and_then(|length| rest[..length - 1].trim_start().strip_prefix('('));
    let arguments = split_arguments(inside.unwrap_or_default());
    let is_no_name = |argument: &&str| argument.contains('(') || argument.trim().parse::<f64>().is_ok();
    ["min", "max"].contains(&name) && arguments.len() > 1 && arguments.iter().any(is_no_name)
}

/// The bytes up to the end of the first pair of brackets. `None` if it does not end.
pub(crate) fn argument_length(text: &str) -> Option<usize> {
    let mut length = 0;
    let mut depth = 0;
    while length < text.len() {
        let token = &text[length..length + token_length(&text[length..])];
        length += token.len();
        depth += i32::from(token == "(") - i32::from(token == ")");
        if token == ")" && depth == 0 {
            return Some(length);
        }
    }
    None
}
