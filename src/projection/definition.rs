//! Definitions of views as their creators write them, in TOML or JSON. Parsing checks everything that can be checked
//! without the sources.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::Value;
use trivet_base::types::{Edition, Error, Level, Result, SHARDS_MAX, check_table_name};

use super::aggregates::Measure;
pub use super::aggregates::{Aggregate, Function};
use super::elements::path_inside;
use super::excerpt::{clipped, place, shortened};
use super::filter::{self, ExpressionUsage, Filter};
pub use super::paths::PATH_BYTES_MAX;
use super::paths::{OrderBy, check_include, check_name, check_order_by, check_path};
use super::related::{Related, check_path_in_joins, check_related, our_fields};
use super::source::{PartitionValue, Source, each_name_once, labels_of};

/// Longest definition, in bytes.
pub const DEFINITION_BYTES_MAX: usize = 64 << 10;
/// Maximum number of sources.
pub const SOURCES_MAX: usize = 8;
/// Maximum number of joins, and of fetches, in all sources together.
const RELATED_MAX: usize = 8;
/// Maximum number of computed fields of a source.
const COMPUTED_FIELDS_MAX: usize = 32;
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
    /// How view maintenance treats a bad document.
    #[serde(default)]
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
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub order_by: Vec<OrderBy>,
    /// Whether the view advances from snapshot to snapshot. Parsing sets it for each view that needs it.
    // `ViewDescriptor::has_cuts` relies on this being the last field.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub whole_transactions: bool,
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

/// How view maintenance treats a bad document.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BadDocuments {
    /// Skip the document and count it.
    #[default]
    Skip,
    /// Stop until the document is replaced or deleted.
    Stop,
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
        definition.expressions().try_for_each(|(text, usage)| Filter::check_syntax(text, &usage))?;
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

        // Set this before the checks, because a view with cuts has further rules.
        definition.whole_transactions |= definition.has_steps() || definition.has_fetches();
        definition.check()?;
        Ok(definition)
    }

    /// Refuses functions in expressions that do not exist in this edition: no document that needs them could belong to the
    /// view. Existing views with such functions are still maintained.
    pub fn check_functions(&self, edition: Edition) -> Result<()> {
        self.expressions().try_for_each(|(text, usage)| {
            Filter::check_syntax(text, &usage)?;
            filter::check_functions(text, &usage, edition).map_err(|error| usage.locate(error))
        })
    }

    /// Refuses invalid or oversized patterns in expressions, and other literals that fail for every document. Existing
    /// views with such literals are still maintained.
    pub fn check_literals(&self, edition: Edition) -> Result<()> {
        self.expressions()
            .try_for_each(|(text, usage)| filter::check_literals(text, edition).map_err(|error| usage.locate(error)))
    }

    fn expressions(&self) -> impl Iterator<Item = (&str, ExpressionUsage)> {
        let conditions = self.related().joins.into_iter().filter_map(|join| join.filter.as_deref());
        self.sources
            .iter()
            .flat_map(Source::expressions)
            .chain(conditions.map(|text| (text, ExpressionUsage::default())))
    }

    /// Checks that all nodes of a cluster at this feature level can maintain the view.
    pub fn check_level(&self, level: Level) -> Result<()> {
        let any = |has: fn(&Source) -> bool| self.sources.iter().any(has);
        if self.whole_transactions || self.labels().is_empty() {
            let feature = "views with join, fetch, group_by, count_distinct, whole_transactions or partition_by = []";
            return level.require(Level::VIEW_CUTS, feature);
        }
        if any(|source| !source.fields.is_empty()) || !self.time_zones.is_empty() {
            return level.require(Level::COMPUTED_FIELDS, "views with fields or the name of a time zone");
        }

        let feature = if any(|source| source.for_each.is_some()) {
            "views with for_each"
        } else if any(|source| source.counter) {
            "views of counters"
        } else if any(|source| !source.partition_values.is_empty()) {
            "views with several values or an expression in partition_by"
        } else if self.functions()?.iter().any(|aggregate| matches!(aggregate.function, Function::Avg(_))) {
            "views with avg"
        } else {
            return Ok(());
        };
        level.require(Level::TRANSACTIONS, feature)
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

    fn related(&self) -> Related<'_> {
        let mut related = Related::default();
        self.sources.iter().for_each(|source| related.add(&source.joins, &source.fetches));
        related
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
        self.has_joins() || self.counts_distinct() || !self.group_labels().is_empty()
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

    /// The aggregate functions except `count_distinct`, each with the name of its value in a group's row.
    pub fn functions(&self) -> Result<Vec<Aggregate>> {
        let functions = self.measures()?.into_iter().filter_map(|(name, measure)| match measure {
            Measure::Function(function) => Some(Aggregate { name, function }),
            Measure::CountDistinct(_) => None,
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

    fn check(&self) -> Result<()> {
        check_table_name(&self.name)?;
        if self.shards == 0 || self.shards > SHARDS_MAX {
            return Err(Error::invalid(format!("a view begins with 1 to {SHARDS_MAX} shards, not {}", self.shards)));
        }
        if self.sources.is_empty() || self.sources.len() > SOURCES_MAX {
            return Err(Error::invalid(format!("a view has 1 to {SOURCES_MAX} sources, not {}", self.sources.len())));
        }

        let functions = self.measures()?;
        match self.kind {
            Kind::Aggregate if functions.is_empty() || functions.len() > AGGREGATES_MAX => {
                let text = format!("an aggregate view needs 1 to {AGGREGATES_MAX} aggregates, under [aggregates]");
                return Err(Error::invalid(text));
            }
            Kind::Rekeyed | Kind::Merged if !functions.is_empty() => {
                return Err(Error::invalid("[aggregates] belong to a view of kind = \"aggregate\""));
            }
            _ => {}
        }

        // The values of the tag and the aggregates share one row, so their names must differ.
        let labels = self.labels();
        let repeated = labels.iter().enumerate().find(|&(place, label)| labels[..place].contains(label));
        if let (Kind::Aggregate, Some((_, label))) = (self.kind, repeated) {
            return Err(Error::invalid(format!(
                "the rows would hold two values of partition_by as {}: name one of them, as in \
                 {{ shop = \"doc.shop.id\" }}",
                shortened(label)
            )));
        }
        for (name, _) in &functions {
            if name.is_empty() || name.len() > PATH_BYTES_MAX {
                return Err(Error::invalid(format!("the name of an aggregate must have 1 to {PATH_BYTES_MAX} bytes")));
            }
            if labels.contains(&name.as_str()) {
                let text =
                    format!("the rows hold the value of partition_by as {name}: give the aggregate another name");
                return Err(Error::invalid(text));
            }
        }

        for (number, source) in self.sources.iter().enumerate() {
            if self.sources[..number].iter().any(|other| other.table == source.table) {
                return Err(Error::invalid(format!("{} is named twice among the sources", source.table)));
            }
            self.check_source(number, source)?;
        }
        self.check_groups()?;
        self.check_cuts()
    }

    fn check_cuts(&self) -> Result<()> {
        if self.whole_transactions && self.on_bad_document == BadDocuments::Stop {
            return Err(Error::invalid(
                "this view shows whole transactions, so the correction of a bad document would wait behind it: remove \
                 on_bad_document = \"stop\"",
            ));
        }
        let related = self.related();
        if related.joins.len().max(related.fetches.len()) > RELATED_MAX {
            return Err(Error::invalid(format!("a view has at most {RELATED_MAX} joins and {RELATED_MAX} fetches")));
        }

        for source in &self.sources {
            check_related(&source.joins, &source.fetches)?;
            let has_bare_rows = self.kind != Kind::Aggregate && source.include.is_none();
            if source.counter && (!source.joins.is_empty() || has_bare_rows && !source.fetches.is_empty()) {
                return Err(Error::invalid(
                    "a counter has no fields to join or fetch by: remove join, fetch or counter",
                ));
            }
            if let Some(name) = our_fields(&source.joins).find(|path| source.fields.contains_key(*path)) {
                return Err(Error::invalid(format!(
                    "joins come before fields, so on cannot use {name}: name a stored field"
                )));
            }

            let is_in_element =
                |path: &&String| source.for_each.as_ref().is_some_and(|list| path_inside(list, path).is_some());
            if let Some(path) = our_fields(&source.joins).find(is_in_element) {
                return Err(Error::invalid(format!(
                    "joins come before for_each, so on cannot use {path}: use fetch, or store the elements in a table"
                )));
            }
            our_fields(&source.joins).try_for_each(|path| check_path_in_joins(path, &source.joins, None))?;
            let mut paths = source.paths().into_iter().chain(self.aggregated_paths()).chain(source.for_each.clone());
            paths.try_for_each(|path| check_path_in_joins(&path, &source.joins, source.for_each.as_deref()))?;
        }
        Ok(())
    }

    fn check_partition(&self, source: &Source) -> Result<()> {
        let values = source.partition();
        for value in values.iter() {
            match value {
                PartitionValue::Field(path) => check_path("partition_by", path)?,
                PartitionValue::Computed { name, .. } if name.is_empty() || name.len() > PATH_BYTES_MAX => {
                    let text =
                        format!("the name of an expression in partition_by must have 1 to {PATH_BYTES_MAX} bytes");
                    return Err(Error::invalid(text));
                }
                PartitionValue::Computed { .. } => {}
            }
        }

        if values.len() != self.labels().len() {
            return Err(Error::invalid(format!(
                "partition_by has another number of values for {} than for the first source: all sources need the same",
                source.table
            )));
        }
        Ok(())
    }

    fn check_source(&self, number: usize, source: &Source) -> Result<()> {
        let of = &source.table;
        check_table_name(of)?;
        self.check_partition(source)?;
        check_for_each(source)?;
        check_computed_names(source)?;

        if !source.order_by.is_empty() && self.kind != Kind::Rekeyed {
            return Err(Error::invalid(
                "order_by belongs to a view of kind = \"rekeyed\": to sort groups, use group_by and an order_by at the top",
            ));
        }
        check_order_by(&source.order_by)?;
        if let Some(include) = &source.include {
            if self.kind == Kind::Aggregate {
                return Err(Error::invalid(
                    "include does not belong to an aggregate view, whose rows hold the aggregates",
                ));
            }
            check_include(include)?;
        }

        match (&source.part, self.kind) {
            (None, Kind::Merged) => {
                Err(Error::invalid(format!("the source {of} of a merged view needs a name for its part: as = \"…\"")))
            }
            (Some(_), Kind::Rekeyed | Kind::Aggregate) => {
                Err(Error::invalid("`as` belongs to the sources of a view of kind = \"merged\""))
            }
            (Some(part), Kind::Merged) if part.is_empty() || part.len() > PATH_BYTES_MAX => {
                Err(Error::invalid(format!("the source {of}: `as` must have 1 to {PATH_BYTES_MAX} bytes")))
            }
            (Some(part), Kind::Merged)
                if self.sources[..number].iter().any(|other| other.part.as_ref() == Some(part)) =>
            {
                Err(Error::invalid(format!("two sources have the part name {part}")))
            }
            _ => Ok(()),
        }
    }
}

fn check_for_each(source: &Source) -> Result<()> {
    let Some(list) = &source.for_each else {
        if source.distinct {
            return Err(Error::invalid(
                "distinct belongs to a source with for_each: other documents count once anyway",
            ));
        }
        return Ok(());
    };
    check_path("for_each", list)?;
    if source.counter {
        return Err(Error::invalid("a counter has no list: remove for_each or counter"));
    }

    match source.order_by.iter().find(|order| source.distinct && path_inside(list, &order.path).is_some()) {
        Some(order) => Err(Error::invalid(format!(
            "with distinct, a row holds several elements, so order_by cannot name {}: use a field outside {}",
            shortened(&order.path),
            shortened(list)
        ))),
        None => Ok(()),
    }
}

fn check_computed_names(source: &Source) -> Result<()> {
    if source.fields.len() > COMPUTED_FIELDS_MAX {
        let text = format!("a source has at most {COMPUTED_FIELDS_MAX} fields, not {}", source.fields.len());
        return Err(Error::invalid(text));
    }

    for name in source.fields.keys() {
        check_name("fields", name)?;
        if source.for_each.as_ref().is_some_and(|list| path_inside(name, list).is_some()) {
            return Err(Error::invalid(format!("fields.{name} would hide the list of for_each: give it another name")));
        }
    }
    Ok(())
}
