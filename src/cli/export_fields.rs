//! The columns of `export --fields`. A field that cannot fill its column is refused, and a missing one gives an empty cell.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde_json::Value;
use serde_json::value::RawValue;
use trivet_base::catalog::change::SYSTEM_TABLE;
use trivet_base::document::DEPTH_MAX;
use trivet_base::types::{Comparison, Error, FieldTest, Reason, Row, ScanBounds, ScanRequest};
use trivet_client::Table;

use crate::common::exit::{Ended, Stop};
use crate::common::text;

/// The fields of a JSON object.
type Fields<'a> = BTreeMap<String, &'a RawValue>;

/// A path names a field that the elements of a list have, but no element.
struct InElements;

/// Number of rows in which an export looks for its fields before it begins.
const SAMPLE_ROWS: usize = 1_000;

/// Refuses a field that the definition of a view rules out, and warns of one that may be misspelt.
pub async fn check(table: &Table, prefix: Option<&str>, fields: &[String]) -> Ended<()> {
    if table.name() == SYSTEM_TABLE || fields.is_empty() {
        return Ok(());
    }

    for field in fields {
        // A dot can also be a part of a name.
        let name = field.replace('\\', r"\\").replace('.', r"\.");
        if let Some(error) = refusal(table, prefix, field).await
            && refusal(table, prefix, &name).await.is_some()
        {
            return Err(error.into());
        }
    }

    let bounds = prefix.map_or(ScanBounds::All, |prefix| ScanBounds::Prefix(prefix.to_owned().into()));
    let sample =
        table.scan_with(ScanRequest { bounds, rows_max: SAMPLE_ROWS, ..ScanRequest::default() }).next_page().await;
    let rows = sample.ok().flatten().map(|page| page.body.rows).unwrap_or_default();
    for field in fields.iter().filter(|field| !rows.is_empty() && rows.iter().all(|row| lacks(row, field))) {
        eprintln!("warning: no examined row has the field {field}: check its name in --fields");
    }
    Ok(())
}

fn lacks(row: &Row, path: &str) -> bool {
    let fields = serde_json::from_slice::<Fields<'_>>(row.value.as_deref().unwrap_or_default());
    fields.is_ok_and(|fields| matches!(in_object(&fields, path, DEPTH_MAX), Ok(None)))
}

/// The error with which the nodes refuse a filter on this path. The export itself reports all other failures.
async fn refusal(table: &Table, prefix: Option<&str>, path: &str) -> Option<Error> {
    // The range is empty, so the nodes read no row.
    let key = Bytes::from(format!("{}0", prefix.unwrap_or_default()));
    let test = FieldTest::compare(path, Comparison::Equal, Value::Null);
    let bounds = ScanBounds::Range(Some(key.clone()), Some(key)).filter([test]);
    let page = table.scan_page(ScanRequest { bounds, ..ScanRequest::default() }).await;
    page.err().filter(|error| error.reason == Reason::InvalidRequest)
}

/// The chosen fields of the document in a row. Numbers keep the digits that they have in the document.
pub fn cells(paths: &[String], key: &[u8], value: &[u8]) -> Ended<Vec<String>> {
    cells_with(paths, key, value, |text| text)
}

/// Like [`cells`]. `of_text` makes the cell of a field that is a JSON string.
pub fn cells_with(paths: &[String], key: &[u8], value: &[u8], of_text: fn(String) -> String) -> Ended<Vec<String>> {
    let no_document = |_| {
        Stop::error(format!("the value of key {} is not a JSON document: export without --fields", text::show(key)))
    };
    let document: &RawValue = serde_json::from_slice(value).map_err(no_document)?;
    let is_object = document.get().starts_with('{');
    let fields = if is_object { serde_json::from_str(document.get()).map_err(no_document)? } else { Fields::new() };

    let cell = |path: &String| match in_object(&fields, path, DEPTH_MAX).map(|found| found.map(RawValue::get)) {
        Ok(None | Some("null")) => Ok(String::new()),
        Ok(Some(text)) if text.starts_with('"') => serde_json::from_str(text).map(of_text).map_err(no_document),
        Ok(Some(other)) => Ok(text::compact_json(other)),
        Err(InElements) => Err(Stop::error(format!(
            "{path} lies in the elements of a list in key {}, but a cell has one value: name an element as in \
             items.0.price, or export a view with for_each",
            text::show(key)
        ))),
    };
    paths.iter().map(cell).collect()
}

/// The field of this name, or else at this path into inner values, through at most `depth` levels.
fn in_object<'a>(fields: &Fields<'a>, path: &str, depth: usize) -> Result<Option<&'a RawValue>, InElements> {
    if let Some(value) = fields.get(path) {
        return Ok(Some(*value));
    }
    let inner = path.split_once('.').and_then(|(outer, rest)| Some((*fields.get(outer)?, rest)));
    inner.map_or(Ok(None), |(value, rest)| in_value(value, rest, depth))
}

/// Like [`in_object`], for any value. In a list, the first step is an index.
fn in_value<'a>(value: &'a RawValue, path: &str, depth: usize) -> Result<Option<&'a RawValue>, InElements> {
    let Some(depth) = depth.checked_sub(1) else { return Ok(None) };
    if !value.get().starts_with('[') {
        return serde_json::from_str(value.get()).map_or(Ok(None), |fields| in_object(&fields, path, depth));
    }

    let elements: Vec<&RawValue> = serde_json::from_str(value.get()).unwrap_or_default();
    let (step, rest) = path.split_once('.').map_or((path, None), |(step, rest)| (step, Some(rest)));
    let Ok(index) = step.parse::<usize>() else {
        let is_missing = elements.iter().all(|element| matches!(in_value(element, path, depth), Ok(None)));
        return if is_missing { Ok(None) } else { Err(InElements) };
    };
    match (elements.get(index).copied(), rest) {
        (Some(element), Some(rest)) => in_value(element, rest, depth),
        (element, _) => Ok(element),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_field_in_a_list_needs_an_index() {
        let row = br#"{"items": [{"sku": "tea"}, {"sku": "cup", "n": 2}], "tags": ["a"], "none": []}"#;
        let cell = |path: &str| cells(&[path.to_owned()], b"k", row).map(|cells| cells.concat());
        for (path, expected) in
            [("items.1.sku", "cup"), ("tags.0", "a"), ("items.2.sku", ""), ("items.other", ""), ("none.sku", "")]
        {
            assert_eq!(cell(path).ok().as_deref(), Some(expected), "{path}");
        }
        assert!(cell("items.n").is_err_and(|stop| stop.message.contains("for_each")));
    }
}
