//! The names of tables in databases, and patterns that stand for many of them.
//!
//! A pattern has groups in braces, as in a shell: `{0..63}`, `{00..63}` with leading zeros, and `{a,b}`. It stands for
//! all combinations, and the last group varies fastest.

use std::collections::BTreeSet;
use std::fmt;

use crate::types::{Error, Result};

/// Maximum number of names of a link, multiplied by the number of its connections.
const TABLES_MAX: usize = 8_192;
/// Maximum length of a pattern, in bytes.
const PATTERN_BYTES_MAX: usize = 2_048;
/// Maximum length of a name in MySQL, in characters. PostgreSQL allows less.
const NAME_CHARS_MAX: usize = 64;

/// A table of a database.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SourceTable {
    /// The schema, which MySQL calls a database.
    pub schema: String,
    /// The name within the schema.
    pub name: String,
}

impl fmt::Display for SourceTable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.schema, self.name)
    }
}

impl SourceTable {
    /// Parses `schema.name`. Both parts count as written, without quotes.
    ///
    /// Errors: `INVALID_REQUEST`.
    pub fn parse(text: &str) -> Result<SourceTable> {
        let is_part = |part: &str| is_sql_name(part) && !part.contains(['.', '{', '}']);
        match text.split_once('.') {
            Some((schema, name)) if is_part(schema) && is_part(name) => {
                Ok(SourceTable { schema: schema.to_owned(), name: name.to_owned() })
            }
            _ => Err(Error::invalid(format!(
                "write a table as SCHEMA.NAME, such as \"shop.orders\" or \"public.orders\"; each part has 1 to \
                 {NAME_CHARS_MAX} characters, and no dot or brace"
            ))),
        }
    }

    /// The tables that these patterns stand for, in a link with this many connections.
    pub(super) fn expand_all<'a>(
        patterns: impl Iterator<Item = &'a str>,
        connections: usize,
    ) -> Result<Vec<SourceTable>> {
        let mut tables = Vec::new();
        for pattern in patterns {
            let count_max = (TABLES_MAX / connections.max(1)).saturating_sub(tables.len());
            tables.extend(SourceTable::expand(pattern, count_max)?);
        }

        let mut seen = BTreeSet::new();
        if let Some(twice) = tables.iter().find(|table| !seen.insert(*table)) {
            return Err(Error::invalid(format!("the names give {twice} twice: name each table once")));
        }
        Ok(tables)
    }

    fn expand(pattern: &str, count_max: usize) -> Result<Vec<SourceTable>> {
        if pattern.len() > PATTERN_BYTES_MAX {
            return Err(Error::invalid(format!("use at most {PATTERN_BYTES_MAX} bytes")));
        }

        // Each group multiplies the names, so the limit for the next group shrinks.
        let mut names = vec![String::new()];
        let mut rest = pattern;
        while let Some((before, after)) = rest.split_once('{') {
            let (group, after) = after.split_once('}').ok_or_else(wrong_group)?;
            let choices = choices(group, count_max / names.len())?;
            names = names.iter().flat_map(|name| choices.iter().map(move |it| format!("{name}{before}{it}"))).collect();
            rest = after;
        }
        names.into_iter().map(|name| SourceTable::parse(&(name + rest))).collect()
    }
}

/// Whether a database can have an object with this name.
pub(super) fn is_sql_name(name: &str) -> bool {
    (1..=NAME_CHARS_MAX).contains(&name.chars().count()) && !name.contains(char::is_control)
}

/// The texts of a group: at least one, and at most `count_max`.
fn choices(group: &str, count_max: usize) -> Result<Vec<String>> {
    let texts: Vec<String> = match group.split_once("..") {
        Some((first, last)) => {
            let number = |text: &str| text.parse::<u64>().ok().filter(|_| !text.starts_with('+'));
            let (least, most) = number(first).zip(number(last)).filter(|(a, b)| a <= b).ok_or_else(wrong_group)?;
            let is_padded = [first, last].iter().any(|text| text.len() > 1 && text.starts_with('0'));
            let width = if is_padded { first.len().max(last.len()) } else { 0 };
            (least..=most).take(count_max + 1).map(|number| format!("{number:0width$}")).collect()
        }
        None if group.contains(',') && !group.contains('{') => group.split(',').map(|it| it.trim().into()).collect(),
        None => return Err(wrong_group()),
    };

    if texts.len() > count_max {
        return Err(Error::invalid(format!(
            "the number of names times the number of connections exceeds {TABLES_MAX}: name fewer tables"
        )));
    }
    Ok(texts)
}

fn wrong_group() -> Error {
    Error::invalid("write each group in braces like {0..63}, {00..63} or {a,b}, with the smaller number first")
}
