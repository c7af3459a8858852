//! Definitions of views as their creators write them, in TOML or JSON. Parsing checks everything that can be checked
//! without the sources (`validation`).

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::Value;
use trivet_base::types::{Edition, Error, Result};

use super::aggregates::Measure;
pub use super::aggregates::{Aggregate, Function};
use super::excerpt::{clipped, place, shortened};
pub use super::paths::PATH_BYTES_MAX;
use super::paths::{OrderBy, one_or_more};
use super::related::{RELATED_MAX, Related};
use super::source::{Source, each_name_once, labels_of};

/// Longest definition, in bytes.
pub const DEFINITION_BYTES_MAX: usize = 64 << 10;
/// Maximum number of sources.
pub const SOURCES_MAX: usize = 8;
/// Maximum number of aggregates.
pub const AGGREGATES_MAX: usize = 16;
/// Default number of shards.
const SHARDS_DEFAULT: u32 = 4;

/// The definition of a view.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Definition {
    /// The name of the view.
    pub name: String,
    /// Whether rows are documents, groups or merged documents.
    pub kind: Kind,
    /// Number of shards that the view is created with.
    #[serde(default = "shards_default")]
    pub shards: u32,
    /// How the view treats a bad document. The previous release has stored its own default, `skip`.
    #[serde(default, skip_serializing_if = "BadDocuments::is_default")]
    pub on_bad_document: BadDocuments,
    /// The tables that the view is derived from.
    pub sources: Vec<Source>,
    /// The values in each group's row: their names and functions, in the order of the row. Only for aggregate views.
    #[serde(default, skip_serializing_if = "serde_json::Map::is_empty", deserialize_with = "each_name_once")]
    pub aggregates: serde_json::Map<String, Value>,
    /// The offsets of the time zones that the expressions name. The node that creates the view adds missing ones.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub time_zones: BTreeMap<String, String>,
    /// The order of the groups within a partition, by values of their rows. Only with `group_by`.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_more")]
    pub order_by: Vec<OrderBy>,
    /// Whether the view advances from snapshot to snapshot. Parsing sets it for each view that needs it. `None` leaves
    /// the choice to the cluster.
    // `ViewDescriptor::has_cuts` relies on this being the last field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub whole_transactions: Option<bool>,
}

/// Kinds of view rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    /// The documents of the sources under other keys.
    Rekeyed,
    /// One row for each group of documents, with counts, sums, averages, minima or maxima.
    Aggregate,
    /// One document for each tag, with a part from each source.
    Merged,
}

/// How a view treats a bad document.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BadDocuments {
    /// Skip the document and count it.
    Skip,
    /// Stop until the document is replaced or deleted.
    Stop,
    /// Fail the reads of the partitions that lack the document, or one of its values. It has no name in a definition.
    #[default]
    #[serde(skip_deserializing)]
    FailReads,
}

impl BadDocuments {
    /// Whether a definition without the setting has this one.
    pub fn is_default(&self) -> bool {
        *self == BadDocuments::default()
    }

    /// What a view of this edition does. The previous release cannot fail reads, and skips instead.
    pub fn in_edition(self, edition: Edition) -> BadDocuments {
        if self.is_default() && !edition.gives_sql_results() { BadDocuments::Skip } else { self }
    }

    /// What a definition with this setting asks of an `existing` view. Without the setting, it accepts `skip`.
    pub fn beside(self, existing: BadDocuments) -> BadDocuments {
        if self.is_default() && existing == BadDocuments::Skip { existing } else { self }
    }
}

fn shards_default() -> u32 {
    SHARDS_DEFAULT
}

/// Whether the view with this definition stops at bad documents.
pub fn stops_at_bad_documents(definition: &str) -> bool {
    Definition::parse_without_expressions(definition).is_ok_and(|read| read.on_bad_document == BadDocuments::Stop)
}

impl Definition {
    /// Parses and checks a definition, TOML or JSON. `INVALID_REQUEST` says what is wrong with it.
    pub fn parse(text: &str) -> Result<Definition> {
        let definition = Definition::parse_without_expressions(text)?;
        definition.compile_expressions(Edition::Previous)?;
        Ok(definition)
    }

    /// Like [`Self::parse`], but leaves expressions unchecked. Parsing expressions can take long, so a thread that
    /// serves calls may use only this function.
    pub fn parse_without_expressions(text: &str) -> Result<Definition> {
        if text.len() > DEFINITION_BYTES_MAX {
            let text = format!("the definition has {} bytes; at most {DEFINITION_BYTES_MAX} are allowed", text.len());
            return Err(Error::invalid(text));
        }

        let text = text.strip_prefix('\u{feff}').unwrap_or(text);
        let refused = |offset: Option<usize>, cause: &str| {
            let place = offset.map(|offset| format!("{}: ", place(text, offset))).unwrap_or_default();
            Error::invalid(format!("the definition of the view cannot be read: {place}{}", clipped(cause)))
        };

        let mut definition: Definition = if text.trim_start().starts_with('{') {
            serde_json::from_str(text).map_err(|error| {
                let lines = text.split_inclusive('\n').take(error.line().saturating_sub(1));
                let offset = lines.map(str::len).sum::<usize>() + error.column().saturating_sub(1);
                let cause = error.to_string();
                refused(Some(offset), cause.rsplit_once(" at line ").map_or(cause.as_str(), |(cause, _)| cause))
            })?
        } else {
            toml::from_str(text).map_err(|error| refused(error.span().map(|span| span.start), error.message()))?
        };

        if definition.related().joins.len() <= RELATED_MAX {
            definition.sources.iter_mut().for_each(Source::sort_joins);
        }
        // Set this before the checks, because a view with cuts has further rules.
        if definition.has_steps() || definition.has_fetches() {
            definition.whole_transactions = Some(true);
        }
        definition.check()?;
        Ok(definition)
    }

    /// Whether the view has cuts, whatever the cluster would choose.
    pub fn demands_cuts(&self) -> bool {
        self.whole_transactions == Some(true)
    }

    /// The canonical form, which the catalog stores: JSON on one line.
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("a definition is plain data")
    }

    /// The names of all tables that the view reads, each once: the sources, then the joined and the fetched tables.
    pub fn source_tables(&self) -> Vec<&str> {
        let mut tables: Vec<&str> = self.sources.iter().map(|source| source.table.as_str()).collect();
        let Related { joins, fetches } = self.related();
        for table in joins.iter().map(|join| &join.table).chain(fetches.iter().map(|fetch| &fetch.table)) {
            if !tables.contains(&table.as_str()) {
                tables.push(table);
            }
        }
        tables
    }

    pub(crate) fn related(&self) -> Related<'_> {
        let mut related = Related::default();
        self.sources.iter().for_each(|source| related.add(&source.joins, &source.fetches));
        related
    }

    /// Whether a view of this edition records gaps, and fails the reads that meet one.
    pub(crate) fn records_gaps(&self, edition: Edition) -> bool {
        self.on_bad_document.in_edition(edition) == BadDocuments::FailReads
    }

    /// Whether a source has a join.
    pub fn has_joins(&self) -> bool {
        !self.related().joins.is_empty()
    }

    /// Whether answers have fields that the view does not store.
    pub fn has_fetches(&self) -> bool {
        !self.related().fetches.is_empty()
    }

    /// Whether the visible rows are derived from hidden ones.
    pub fn has_steps(&self) -> bool {
        let needs_step = |measure: &Measure| matches!(measure, Measure::CountDistinct(_) | Measure::Formula);
        let has_aggregate_step = self.measures().unwrap_or_default().iter().any(|(_, measure)| needs_step(measure));
        let may_skip_sorting =
            || self.whole_transactions == Some(false) && self.order_by.is_empty() && !self.has_formulas();
        self.has_joins() || has_aggregate_step || (!self.group_labels().is_empty() && !may_skip_sorting())
    }

    pub(crate) fn counts_distinct(&self) -> bool {
        self.measures().unwrap_or_default().iter().any(|(_, measure)| matches!(measure, Measure::CountDistinct(_)))
    }

    /// The name of the grouping field in the rows of groups: the last component of the first source's `partition_by`.
    pub fn label(&self) -> &str {
        self.labels().first().copied().unwrap_or_default()
    }

    /// The names of all values of the tag in the rows of groups, taken from the first source.
    pub fn labels(&self) -> Vec<&str> {
        self.sources.first().map(|first| labels_of(&first.partition_by, &first.partition_values)).unwrap_or_default()
    }

    /// The aggregates that are a [`Function`], each with the name of its value in a group's row.
    pub fn functions(&self) -> Result<Vec<Aggregate>> {
        let functions = self.measures()?.into_iter().filter_map(|(name, measure)| match measure {
            Measure::Function(function) => Some(Aggregate { name, function }),
            Measure::CountDistinct(_) | Measure::CountValues(_) | Measure::Formula => None,
        });
        Ok(functions.collect())
    }

    /// All aggregates with their names.
    pub(crate) fn measures(&self) -> Result<Vec<(String, Measure)>> {
        let read = |(name, function): (&String, &Value)| {
            let function = function.as_str().ok_or_else(|| {
                Error::invalid(format!(
                    "the aggregate {} is not text; use count, sum(FIELD), avg(FIELD), min(FIELD) or max(FIELD)",
                    shortened(name)
                ))
            })?;
            Ok((name.clone(), function.parse()?))
        };
        self.aggregates.iter().map(read).collect()
    }

    /// The arguments of the aggregates.
    pub(crate) fn aggregated_paths(&self) -> BTreeSet<String> {
        let measures = self.measures().unwrap_or_default();
        measures.iter().filter_map(|(_, measure)| measure.path()).map(str::to_owned).collect()
    }
}
