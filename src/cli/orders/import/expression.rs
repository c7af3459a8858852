//! Recognizes, compiles and evaluates the expressions in `--map` and `--where`.
//!
//! Each is the only computed field of a view that is never created, so it means exactly what it means in a view.

use std::collections::BTreeSet;

use serde::Deserialize;
use serde_json::json;
use serde_json::value::RawValue;
use trivet_base::types::Edition;
use trivet_projection::{Definition, Projector, RowChange};

/// The name of the computed field. Errors refer to the expression by it.
const RESULT_FIELD: &str = "your_expression";

/// A compiled expression.
pub struct Expression {
    /// Tells the expressions of a mapping apart.
    pub number: usize,
    /// The outermost fields that it names.
    pub columns: BTreeSet<String>,
    /// Whether it may read other fields too, as `doc[doc.kind]` does.
    pub reads_all: bool,
    projector: Projector,
}

#[derive(Deserialize)]
struct ResultRow<'a> {
    #[serde(borrow)]
    your_expression: Option<&'a RawValue>,
}

impl Expression {
    /// Compiles an expression. `header` is `None` for a JSON file. The error is a whole sentence.
    pub fn compile(text: &str, number: usize, header: Option<&[String]>) -> Result<Expression, String> {
        // With `stop`, a failed calculation is an error instead of a null.
        let source =
            json!({"table": "t", "partition_by": [], "fields": {RESULT_FIELD: text}, "include": [RESULT_FIELD]});
        let view = json!({"name": "v", "kind": "rekeyed", "on_bad_document": "stop", "sources": [source]});
        let projector = Definition::parse(&view.to_string()).and_then(|definition| {
            definition.check_expressions(Edition::Current)?;
            Projector::compile(&definition.with_time_zones(Edition::Current)?, Edition::Current)
        });
        let projector = projector.map_err(|error| error.message)?;

        let unquoted = unquoted_bytes(text).unwrap_or_default();
        let uses: Vec<_> = unquoted.into_iter().filter_map(|(at, _)| after_doc(text, at)).map(field_name).collect();
        let reads_all = uses.is_empty() || uses.contains(&None);
        let columns: BTreeSet<String> = uses.into_iter().flatten().map(str::to_owned).collect();

        // The reader reports the other missing columns, with the whole header.
        let header = header.unwrap_or_default();
        for name in columns.iter().filter(|name| !header.contains(name)) {
            if let Some(column) = header.iter().find(|column| column.to_lowercase() == name.to_lowercase()) {
                return Err(format!("the file has no column '{name}': write '{column}'"));
            }
        }
        Ok(Expression { number, columns, reads_all, projector })
    }

    /// The result for a JSON object, as JSON. The error is a whole sentence.
    pub fn evaluate(&self, document: &str) -> Result<String, String> {
        let projected = self.projector.effects(0, b"k", None, Some(document.as_bytes()));
        if let Some(why) = projected.bad {
            return Err(why.to_string());
        }

        let row = projected.effects.iter().find_map(|effect| match &effect.change {
            RowChange::Put { value, .. } => serde_json::from_slice::<ResultRow<'_>>(value).ok(),
            _ => None,
        });
        let row = row.ok_or("the expression gives no result: map a column instead")?;
        Ok(row.your_expression.map_or("null", RawValue::get).to_owned())
    }
}

/// Whether the text reads a field of `doc`, as every expression in `--map` does.
pub fn reads_doc(text: &str) -> bool {
    let selects =
        |rest: &str| rest.starts_with('[') || rest.strip_prefix('.').is_some_and(|name| name.starts_with(is_in_name));
    text.match_indices("doc").filter_map(|(at, _)| after_doc(text, at)).any(selects)
}

/// Whether the text is only a path such as `doc.id`, which a JSON document with a field `doc` can have.
pub fn is_path(text: &str) -> bool {
    !text.contains(|sign| "()[]?'\"+*/%<>=!&|".contains(sign)) && !text.contains(" - ") && !text.contains("-doc.")
}

/// Splits a list at its commas, except at those within an expression.
pub fn split_list(list: &str) -> Vec<&str> {
    let Some(unquoted) = unquoted_bytes(list).filter(|_| reads_doc(list)) else { return list.split(',').collect() };

    let mut parts = Vec::new();
    let mut start = 0;
    let mut depth = 0_usize;
    for (at, byte) in unquoted {
        match byte {
            b'(' | b'[' | b'{' => depth += 1,
            b')' | b']' | b'}' => depth = depth.saturating_sub(1),
            b',' if depth == 0 => parts.push(&list[std::mem::replace(&mut start, at + 1)..at]),
            _ => {}
        }
    }
    parts.push(&list[start..]);
    parts
}

/// The ASCII bytes outside of quotes, with their positions; `None` if a quote stays open.
fn unquoted_bytes(text: &str) -> Option<Vec<(usize, u8)>> {
    let mut unquoted = Vec::new();
    let mut bytes = text.bytes().enumerate();
    while let Some((at, byte)) = bytes.next() {
        if !matches!(byte, b'"' | b'\'') {
            unquoted.extend(byte.is_ascii().then_some((at, byte)));
            continue;
        }

        let is_raw = text[..at].ends_with(['r', 'R']);
        loop {
            match bytes.next()?.1 {
                b'\\' if !is_raw => drop(bytes.next()),
                inner if inner == byte => break,
                _ => {}
            }
        }
    }
    Some(unquoted)
}

/// The text after the variable `doc`, if that begins at this position.
fn after_doc(text: &str, at: usize) -> Option<&str> {
    let rest = text[at..].strip_prefix("doc")?;
    let is_whole_word = !text[..at].ends_with(|sign| is_in_name(sign) || sign == '.') && !rest.starts_with(is_in_name);
    is_whole_word.then_some(rest)
}

/// The name in `.NAME` or `['NAME']` at the start of a text.
fn field_name(rest: &str) -> Option<&str> {
    if let Some(rest) = rest.strip_prefix('.') {
        let (name, after) = rest.split_at(rest.find(|sign| !is_in_name(sign)).unwrap_or(rest.len()));
        return (!name.is_empty() && !after.starts_with('(')).then_some(name);
    }

    let rest = rest.strip_prefix('[')?.trim_start();
    let quote = rest.chars().next().filter(|sign| matches!(sign, '"' | '\''))?;
    let (name, after) = rest[1..].split_once(quote)?;
    (after.trim_start().starts_with(']') && !name.contains('\\')).then_some(name)
}

fn is_in_name(sign: char) -> bool {
    sign.is_alphanumeric() || sign == '_'
}
