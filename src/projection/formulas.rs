//! Aggregates that are computed from other aggregates, such as `sum(amount) / count_distinct(order_id)`.
//!
//! A view with such a *formula* is planned as two views. The first has each aggregate function as a hidden value of its
//! groups. The second reads the rows of these groups, and has the formulas as computed fields.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde_json::{Map, Value};
use trivet_base::types::{Error, Result};

use super::aggregates::{Measure, NAMES, argument_length, compares_values, is_formula};
use super::definition::{AGGREGATES_MAX, Definition, Kind};
use super::excerpt::shortened;
use super::expression::{calculation_with_names, token_length};
use super::source::{PartitionValue, Source};

/// The aggregates of a definition, divided into functions and formulas.
struct SplitAggregates {
    /// The aggregate functions by name. The name of a hidden one begins with `#`.
    functions: Map<String, Value>,
    /// The expression of each formula.
    fields: BTreeMap<String, String>,
}

impl Definition {
    /// The names and texts of the aggregates that are no single function.
    fn formulas(&self) -> impl Iterator<Item = (&String, &str)> {
        let texts = self.aggregates.iter().filter_map(|(name, text)| Some((name, text.as_str()?)));
        texts.filter(|(_, text)| is_formula(text))
    }

    /// Whether an aggregate is computed from others.
    pub(crate) fn has_formulas(&self) -> bool {
        self.formulas().next().is_some()
    }

    /// The definition of the view's groups, whose aggregates are all single functions.
    pub(crate) fn without_formulas(&self) -> Result<Cow<'_, Definition>> {
        if !self.has_formulas() {
            return Ok(Cow::Borrowed(self));
        }
        Ok(Cow::Owned(Definition { aggregates: self.split_aggregates()?.functions, ..self.clone() }))
    }

    /// The view whose documents are the rows of the groups, if these need sorting or have formulas. It has the visible
    /// rows.
    pub(crate) fn after_groups(&self) -> Result<Option<Definition>> {
        let sorted = self.sorted_groups().filter(|_| !self.groups_in_one_step());
        if !self.has_formulas() {
            return Ok(sorted);
        }

        let fields = self.split_aggregates()?.fields;
        if let Some(mut sorted) = sorted {
            sorted.sources[0].fields = fields;
            sorted.sources[0].has_formulas = true;
            sorted.sources[0].include = Some(self.row_names().into_iter().map(str::to_owned).collect());
            return Ok(Some(sorted));
        }

        // Without `group_by`, the key of the row is its tag alone, as in an aggregate. The minimum of the one document
        // in each group passes a value through.
        let source = Source {
            table: self.sources[0].table.clone(),
            partition_by: self.label().to_owned(),
            partition_values: self.labels().into_iter().map(|label| PartitionValue::Field(label.to_owned())).collect(),
            fields,
            has_formulas: true,
            ..Source::default()
        };
        let aggregates = self.aggregates.keys().map(|name| (name.clone(), format!("min({name})").into())).collect();
        Ok(Some(Definition { kind: Kind::Aggregate, sources: vec![source], aggregates, ..self.clone() }))
    }

    /// Refuses a formula that names no aggregate, or anything else than the values of the row.
    pub(crate) fn check_formulas(&self) -> Result<()> {
        self.split_aggregates().map(drop)
    }

    fn split_aggregates(&self) -> Result<SplitAggregates> {
        let is_unusual = |name: &str| name.trim() != name || name.contains(['.', '#', '(', ')', '\'', '"']);
        if let Some(name) = self.row_names().into_iter().find(|name| is_unusual(name)) {
            let text = format!("with a formula, the name {} cannot contain ., #, quotes or brackets", shortened(name));
            return Err(Error::invalid(text));
        }

        let computed: Vec<String> = self.formulas().map(|(name, _)| name.clone()).collect();
        let mut functions = self.aggregates.clone();
        functions.retain(|name, _| !computed.contains(name));

        let mut fields = BTreeMap::new();
        for (name, formula) in self.formulas() {
            let calculation = self.name_functions(name, formula, &mut functions)?;
            fields.insert(name.clone(), calculation_with_names(&calculation, None, &computed));
        }
        if functions.is_empty() || functions.len() > AGGREGATES_MAX {
            let text = format!("the aggregates and their formulas need 1 to {AGGREGATES_MAX} different functions");
            return Err(Error::invalid(text));
        }
        Ok(SplitAggregates { functions, fields })
    }

    /// Replaces each function in a formula by the name of its value, and adds the missing ones to `functions`.
    fn name_functions(&self, own: &str, formula: &str, functions: &mut Map<String, Value>) -> Result<String> {
        let mut calculation = String::new();
        let mut reads_row = false;
        let mut rest = formula.trim();
        while !rest.is_empty() {
            let (word, after) = rest.split_at(token_length(rest));
            let is_call = after.trim_start().starts_with('(');
            let first_name = word.split('.').next().unwrap_or(word);
            let is_in_row = !is_call && first_name != own && self.row_names().contains(&first_name);

            let function_length = match word {
                _ if is_call && NAMES.contains(&word) && !compares_values(word, after) => {
                    argument_length(after).map(|length| word.len() + length)
                }
                "count" if !is_in_row => Some(word.len()),
                _ => None,
            };
            if let Some((function, after)) = function_length.map(|length| rest.split_at(length)) {
                function.parse::<Measure>()?;
                let known = functions.iter().find(|(_, known)| *known == function).map(|(name, _)| name.clone());
                let name = known.unwrap_or_else(|| format!("#{}", functions.len()));
                calculation.push_str(&format!("doc['{}']", name.replace('\\', r"\\")));
                functions.insert(name, function.into());
                reads_row = true;
                rest = after;
                continue;
            }

            let is_name = word.starts_with(|sign: char| sign.is_alphabetic() || sign == '_');
            if is_name && !is_call && !is_in_row && !["null", "true", "false", "in"].contains(&word) {
                return Err(not_an_aggregate(formula));
            }
            calculation.push_str(word);
            reads_row |= is_name;
            rest = after;
        }
        if reads_row { Ok(calculation) } else { Err(not_an_aggregate(formula)) }
    }
}

fn not_an_aggregate(text: &str) -> Error {
    Error::invalid(format!(
        "'{}' is not an aggregate function; use count, sum, avg, min or max, or count_distinct, as in sum(FIELD). A \
         formula can use these, and the names of other aggregates",
        shortened(text)
    ))
}
