//! Warnings about a valid definition that probably does not say what its author means.

use std::collections::{BTreeSet, HashMap};

use bytes::Bytes;
use serde_json::{Value, json};
use trivet_base::text::show;
use trivet_base::types::Edition;

use super::census::Census;
use super::contribution::Contribution;
use super::definition::{BadDocuments, Definition};
use super::excerpt::clipped;
use super::expression::Expression;
use super::join_advice::JoinUses;
use super::related::our_fields;
use super::source_expressions::SourceExpressions;

/// The search for two rows of one source that belong to the same merged document.
#[derive(Default)]
pub struct SharedTagSearch {
    key_of_tag: HashMap<Bytes, Bytes>,
    /// Names the two rows and their tag.
    example: Option<String>,
}

impl SharedTagSearch {
    /// Maximum number of rows in a search. It also bounds the remembered tags.
    pub const ROWS_MAX: usize = 20_000;

    /// Adds the contributions of a row, and returns whether the search continues.
    pub fn add(&mut self, key: &[u8], parts: &[Contribution]) -> bool {
        // A copy, because the row's own key would keep its whole page in memory.
        let key = Bytes::copy_from_slice(key);
        for part in parts {
            if let Some(other) = self.key_of_tag.insert(part.tag.clone(), key.clone()) {
                self.example = Some(format!("{} and {} to {{{}}}", show(&other), show(&key), show(&part.tag)));
                return false;
            }
        }
        self.key_of_tag.len() < SharedTagSearch::ROWS_MAX
    }

    /// The warning, if the view hides a row of the table.
    pub fn warning(&self, table: &str, view: &Definition) -> Option<String> {
        let example = self.example.as_ref()?;
        let outcome = match view.on_bad_document {
            BadDocuments::FailReads => "a merged view takes one row of each source, so reads of that document fail",
            _ => "a merged view shows only the row with the smallest key, and hides the others",
        };
        Some(format!(
            "several rows of {table} belong to one document of {}, such as {example}; {outcome}. To get all of \
             them, create a view with kind = \"rekeyed\", and join the table with many = true",
            view.name
        ))
    }
}

impl Definition {
    /// The [remarks](Self::remarks) on a view of the newest edition, without a look at documents.
    pub fn warnings(&self) -> Vec<String> {
        self.remarks(&[], Edition::Current)
    }

    /// Warns of calculations that the view does not compute, of unused computed fields and joins, and of the values in
    /// documents. `found` holds the findings about the sources.
    /// This parses expressions.
    pub fn remarks(&self, found: &[&Census], edition: Edition) -> Vec<String> {
        let Ok(grouped) = self.without_formulas() else { return Vec::new() };
        let mut remarks = grouped.uncomputed_calculations(found);

        for source in &grouped.sources {
            let Ok(expressions) = SourceExpressions::compile(&grouped, source, edition) else { continue };
            let mut used: BTreeSet<String> = source.paths().into_iter().chain(grouped.aggregated_paths()).collect();
            used.extend(our_fields(&source.joins).cloned());
            used.extend(expressions.iter().flat_map(Expression::computed_fields).map(str::to_owned));

            for name in source.fields.keys().filter(|name| !used.contains(*name)) {
                remarks.push(format!(
                    "the computed field {name} of {} is unused: name it in include, order_by, partition_by or an \
                     aggregate",
                    source.table
                ));
            }
            remarks.extend(JoinUses::of(&grouped, source, &expressions).warnings());
        }

        remarks.extend(found.iter().flat_map(|census| &census.remarks).cloned());
        remarks
    }

    fn uncomputed_calculations(&self, found: &[&Census]) -> Vec<String> {
        let is_field = |path: &str| found.iter().any(|census| census.documents > 0 && !census.lacking.contains(path));
        let calculations = self.calculations();
        let mut remarks = Vec::new();

        // A name such as `km/h` only looks like a calculation. It needs no warning if documents have that field.
        for path in calculations.iter().filter(|path| !is_field(path)) {
            let Some(mistake) = self.mistake_in_calculation(path).filter(|_| !self.has_formulas()) else { continue };
            let cause = mistake.message;
            remarks.push(format!("an aggregate reads a field named '{path}' and computes nothing: {cause}"));
        }
        remarks
    }

    /// Names the first difference between this definition of an existing view and a `given` one. The name, the initial
    /// shards and the offsets of time zones do not count.
    pub fn difference(&self, given: &Definition) -> Option<String> {
        let compared = |it: &Definition| {
            let Definition {
                kind,
                on_bad_document,
                sources,
                aggregates,
                order_by,
                whole_transactions,
                name: _,
                shards: _,
                time_zones: _,
            } = it;
            // Only the stored form of a definition is sure to have the cuts that its formulas need.
            let whole_transactions = if it.has_formulas() { Some(true) } else { *whole_transactions };
            let on_bad_document = Some(on_bad_document).filter(|policy| !policy.is_default());
            json!({
                "kind": kind, "on_bad_document": on_bad_document, "sources": sources, "aggregates": aggregates,
                "order_by": order_by, "whole_transactions": whole_transactions,
            })
        };
        let difference = first_difference("", &compared(self), &compared(given))?;
        Some(format!(
            "the view {} exists with another definition, which stays in use: {difference}; replace the view to change it",
            self.name
        ))
    }
}

fn first_difference(path: &str, existing: &Value, given: &Value) -> Option<String> {
    let shown = |value: &Value| if value.is_null() { "absent".to_owned() } else { clipped(&value.to_string()) };
    match (existing, given) {
        _ if existing == given => None,
        (Value::Object(one), Value::Object(other)) => {
            let mut names = one.keys().chain(other.keys());
            names.find_map(|name| first_difference(&format!("{path}.{name}"), &existing[name], &given[name]))
        }
        (Value::Array(one), Value::Array(other)) if one.len() == other.len() => {
            (0..one.len()).find_map(|index| first_difference(&format!("{path}[{index}]"), &one[index], &other[index]))
        }
        _ => Some(format!("{} is {}, not {}", clipped(path.trim_start_matches('.')), shown(existing), shown(given))),
    }
}
