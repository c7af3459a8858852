//! Formats the problems that a view reports in its source documents: bad documents, which the definition cannot use,
//! and fields of the definition that no document has.

use serde_json::{Map, Value, json};
use trivet_wire::admin::{BadDocumentGroup, ViewDetails, ViewDocuments};

use crate::common::text;

/// Maximum number of reasons for bad documents that are shown for one view.
const REASONS_SHOWN: usize = 10;

/// The problems of the source documents, as lines in the description of the view. Empty if there are none, or if none
/// are known.
pub fn lines(view: &ViewDetails) -> String {
    let Some(found) = &view.documents else { return String::new() };
    let name = &view.table.table.name;
    let mut output = String::new();
    output.extend(omitted(found, name).map(|warning| format!("  WARNING: {warning}\n")));
    if !found.unfit.is_empty() {
        output.push_str(&format!("  {}\n{}", count(found), reasons(found, "    ")));
    }
    // Only the description of an existing view has lags. A new view comes with a sample.
    if !found.complete && found.omissions.is_none() && view.lags.is_some() {
        output.push_str(&format!(
            "  only a part of the sources was examined ({}); `trivet view verify {name}` finds all bad documents\n",
            text::count(found.documents, "document")
        ));
    }

    output.extend(found.mismatches().into_iter().map(|warning| format!("  WARNING: {warning}\n")));
    output
}

/// The findings about a sample of documents, for a view that does not exist yet.
pub fn sample(found: &ViewDocuments) -> String {
    let mut output = format!("{}; {} would be in the view\n{}", count(found), found.belonging, reasons(found, "  "));
    output.extend(found.mismatches().into_iter().map(|warning| format!("WARNING: {warning}\n")));
    output
}

/// The warning about all that a view leaves out, if it counts that.
fn omitted(found: &ViewDocuments, name: &str) -> Option<String> {
    found.omissions?.warning(name)
}

/// One line for each reason why documents are bad.
fn reasons(found: &ViewDocuments, indent: &str) -> String {
    let mut output = String::new();
    for BadDocumentGroup { table, why, documents, key } in found.unfit.iter().take(REASONS_SHOWN) {
        output.push_str(&format!("{indent}{documents} of {table}: {why} (for example {})\n", text::show(key)));
    }
    if found.unfit.len() > REASONS_SHOWN {
        output.push_str(&format!("{indent}and {} more reasons\n", found.unfit.len() - REASONS_SHOWN));
    }
    output
}

/// The problems of the source documents in one line, for the list of views. `None` if there are none, or if none are
/// known.
pub fn line(view: &ViewDetails) -> Option<String> {
    let found = view.documents.as_ref()?;
    let mut output =
        Vec::from_iter(omitted(found, &view.table.table.name).map(|warning| format!("WARNING: {warning}")));
    if !found.unfit.is_empty() {
        let reasons = found.unfit.iter().take(REASONS_SHOWN);
        let reasons: Vec<String> = reasons.map(|bad| format!("{} ({})", bad.why, bad.documents)).collect();
        output.push(format!("{}: {}", count(found), reasons.join(", ")));
    }

    output.extend(found.mismatches().into_iter().map(|warning| format!("WARNING: {warning}")));
    output.extend(found.remarks.iter().map(|remark| format!("WARNING: {}", text::show(remark.as_bytes()))));
    (!output.is_empty()).then(|| format!("{}: {}\n", view.table.table.name, output.join("; ")))
}

/// States how many documents are bad.
fn count(found: &ViewDocuments) -> String {
    let bad = found.bad_documents();
    let all = text::count(found.documents, "document");
    let are = if bad == 1 { "is" } else { "are" };
    let of = if found.complete { all } else { format!("the first {all}") };
    format!("{bad} of {of} {are} bad")
}

/// The report on the source documents as JSON.
pub fn json(found: &ViewDocuments) -> Value {
    let bad = found.unfit.iter().map(|bad| {
        let mut output = Map::new();
        output.insert("table".to_owned(), bad.table.clone().into());
        output.insert("why".to_owned(), bad.why.clone().into());
        output.insert("documents".to_owned(), bad.documents.into());
        text::insert(&mut output, "key", &bad.key);
        Value::from(output)
    });
    let lacking = found
        .lacking
        .iter()
        .map(|lacking| json!({"table": lacking.table, "field": lacking.field, "nearest": lacking.nearest}));

    json!({
        "looked_at": found.documents,
        "complete": found.complete,
        "belonging": found.belonging,
        "unfit": found.bad_documents(),
        "unfit_by_reason": bad.collect::<Vec<_>>(),
        "unfit_until_rebuilt": found.unfit_until_rebuilt,
        "changed_by_rebuild": found.changed_by_rebuild,
        "fields_missing": lacking.collect::<Vec<_>>(),
        "left_out": found.left_out,
        "remarks": found.remarks,
        "omissions": found.omissions.map(|omitted| json!({"documents": omitted.documents, "values": omitted.values})),
    })
}
