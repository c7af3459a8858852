//! The aggregate functions of a definition.

use std::str::FromStr;

use trivet_base::types::{Error, Result};

use super::excerpt::shortened;
use super::paths::check_path;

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

/// Any entry of `[aggregates]`. Programs match [`Function`] exhaustively, so that enum can gain no variant.
pub(crate) enum Measure {
    Function(Function),
    /// The number of different values of this field.
    CountDistinct(String),
}

impl Measure {
    /// The field that the aggregate reads. `None` for `count`.
    pub fn path(&self) -> Option<&str> {
        match self {
            Measure::Function(function) => function.path(),
            Measure::CountDistinct(path) => Some(path),
        }
    }
}

impl FromStr for Measure {
    type Err = Error;

    fn from_str(text: &str) -> Result<Measure> {
        match text.trim().strip_suffix(')').and_then(|text| text.split_once('(')) {
            Some((name, path)) if name.trim() == "count_distinct" => {
                check_path("an aggregate", path.trim())?;
                Ok(Measure::CountDistinct(path.trim().to_owned()))
            }
            _ => text.parse().map(Measure::Function),
        }
    }
}
