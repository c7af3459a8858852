//! Finds the aggregates `sum` that are 0 in a sampled row for lack of values. SQL gives null there.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;

use super::aggregates::Measure;
use super::definition::{Definition, Function};

/// Maximum number of sums that are followed, over all rows.
const SUMS_MAX: usize = 10_000;

/// The sums of the rows that the examined documents give.
pub(crate) struct EmptySums {
    arguments: BTreeSet<String>,
    /// By tag and argument: whether a document has had a value.
    has_value: BTreeMap<(Bytes, String), bool>,
}

impl EmptySums {
    /// Follows the plain sums of a definition. With several sources, another one can have the values.
    pub fn new(definition: &Definition) -> EmptySums {
        let measures = definition.measures().unwrap_or_default().into_iter().filter(|_| definition.sources.len() == 1);
        let arguments = measures.filter_map(|(_, measure)| match measure {
            // The order service writes its own fields only where an order needs them.
            Measure::Function(Function::Sum(argument)) if !argument.starts_with("trivet_") => Some(argument),
            _ => None,
        });
        EmptySums { arguments: arguments.collect(), has_value: BTreeMap::new() }
    }

    /// Notes whether a document has a value for a sum of the row with this tag.
    pub fn note(&mut self, tag: Bytes, argument: String, has_value: bool) {
        let sum = (tag, argument);
        if self.arguments.contains(&sum.1) && (self.has_value.len() < SUMS_MAX || self.has_value.contains_key(&sum)) {
            *self.has_value.entry(sum).or_default() |= has_value;
        }
    }

    /// The warnings, with repetitions. A field that no document has is `lacking`, and gets another warning.
    pub fn warnings(&self, lacking: &BTreeSet<String>) -> impl Iterator<Item = String> {
        let empty =
            self.has_value.iter().filter(|((_, argument), has_value)| !**has_value && !lacking.contains(argument));
        empty.map(|((_, x), _)| {
            format!(
                "sum({x}) is 0 for a row without any value, where SQL gives null; write sum(coalesce({x}, 0)) to confirm \
                 that, or count({x}) > 0 ? sum({x}) : null"
            )
        })
    }
}
