//! Definitions of views as their creators write them, in TOML or JSON. Parsing checks everything that can be checked
//! without the sources.

use std::collections::{BTreeMap, BTreeSet};
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use trivet_base::types::{Edition, Error, Level, Result, SHARDS_MAX, check_table_name};

use super::elements::path_inside;
use super::excerpt::{clipped, place, shortened};
use super::filter::{self, Filter, Usage};
use super::source::{PartitionValue, Source, each_name_once, labels_of};

/// Longest definition, in bytes.
pub const DEFINITION_BYTES_MAX: usize = 64 << 10;
/// Maximum number of sources.
pub const SOURCES_MAX: usize = 8;
/// Maximum number of fields in `order_by`.
const ORDER_MAX: usize = 8;
/// Maximum number of fields in `include`.
const INCLUDE_MAX: usize = 64;
/// Maximum number of computed fields of a source.
const COMPUTED_FIELDS_MAX: usize = 32;
/// Maximum number of aggregates.
pub const AGGREGATES_MAX: usize = 16;
/// Longest path of a field, in bytes.
pub const PATH_BYTES_MAX: usize = 256;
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
            return Err(Error::invalid("write count without brackets: it counts the documents of a group"));
        }
        let path = path.trim().to_owned();
        check_path("an aggregate", &path)?;
        match name.trim() {
            "sum" => Ok(Function::Sum(path)),
            "avg" => Ok(Function::Avg(path)),
            "min" => Ok(Function::Min(path)),
            "max" => Ok(Function::Max(path)),
            other => Err(Error::invalid(format!(
                "'{}' is not an aggregate function; use count, sum, avg, min or max",
                shortened(other)
            ))),
        }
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
        let definition: Definition = if text.trim_start().starts_with('{') {
            serde_json::from_str(text).map_err(|error| {
                let lines = text.split_inclusive('\n').take(error.line().saturating_sub(1));
                let offset = lines.map(str::len).sum::<usize>() + error.column().saturating_sub(1);
                let cause = error.to_string();
                refused(Some(offset), cause.rsplit_once(" at line ").map_or(cause.as_str(), |(cause, _)| cause))
            })?
        } else {
            toml::from_str(text).map_err(|error| refused(error.span().map(|span| span.start), error.message()))?
        };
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

    fn expressions(&self) -> impl Iterator<Item = (&str, Usage)> {
        self.sources.iter().flat_map(Source::expressions)
    }

    /// Checks that all nodes of a cluster at this feature level can maintain the view.
    pub fn check_level(&self, level: Level) -> Result<()> {
        let any = |has: fn(&Source) -> bool| self.sources.iter().any(has);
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

    /// The names of the source tables, in the order of the definition.
    pub fn source_tables(&self) -> Vec<&str> {
        self.sources.iter().map(|source| source.table.as_str()).collect()
    }

    /// The name of the grouping field in the rows of groups: the last component of the first source's `partition_by`.
    pub fn label(&self) -> &str {
        self.labels().first().copied().unwrap_or_default()
    }

    /// The names of all values of the tag in the rows of groups, taken from the first source.
    pub fn labels(&self) -> Vec<&str> {
        self.sources.first().map(|first| labels_of(&first.partition_by, &first.partition_values)).unwrap_or_default()
    }

    /// The aggregate functions, each with the name of its value in a group's row.
    pub fn functions(&self) -> Result<Vec<Aggregate>> {
        let read = |(name, function): (&String, &Value)| {
            let function = function.as_str().ok_or_else(|| {
                Error::invalid(format!(
                    "the aggregate {} is not text; use count, sum(FIELD), avg(FIELD), min(FIELD) or max(FIELD)",
                    shortened(name)
                ))
            })?;
            Ok(Aggregate { name: name.clone(), function: function.parse()? })
        };
        self.aggregates.iter().map(read).collect()
    }

    /// The arguments of the aggregates.
    pub(crate) fn aggregated_paths(&self) -> BTreeSet<String> {
        let functions = self.functions().unwrap_or_default();
        functions.iter().filter_map(|aggregate| aggregate.function.path()).map(str::to_owned).collect()
    }

    fn check(&self) -> Result<()> {
        check_table_name(&self.name)?;
        if self.shards == 0 || self.shards > SHARDS_MAX {
            return Err(Error::invalid(format!("a view begins with 1 to {SHARDS_MAX} shards, not {}", self.shards)));
        }
        if self.sources.is_empty() || self.sources.len() > SOURCES_MAX {
            return Err(Error::invalid(format!("a view has 1 to {SOURCES_MAX} sources, not {}", self.sources.len())));
        }
        let functions = self.functions()?;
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
        let labels = self.labels();
        let repeated = labels.iter().enumerate().find(|&(place, label)| labels[..place].contains(label));
        if let (Kind::Aggregate, Some((_, label))) = (self.kind, repeated) {
            return Err(Error::invalid(format!(
                "the rows would hold two values of partition_by as {}: name one of them, as in \
                 {{ shop = \"doc.shop.id\" }}",
                shortened(label)
            )));
        }
        for Aggregate { name, .. } in &functions {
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
                "order_by belongs to a view of kind = \"rekeyed\": others have one row for each tag",
            ));
        }
        if source.order_by.len() > ORDER_MAX {
            return Err(Error::invalid(format!(
                "order_by names more fields than allowed: use at most {ORDER_MAX} fields"
            )));
        }
        source.order_by.iter().try_for_each(|order| check_path("order_by", &order.path))?;
        if let Some(include) = &source.include {
            if self.kind == Kind::Aggregate {
                return Err(Error::invalid(
                    "include does not belong to an aggregate view, whose rows hold the aggregates",
                ));
            }
            if include.is_empty() || include.len() > INCLUDE_MAX {
                let text = format!("include names 1 to {INCLUDE_MAX} fields; leave it out for the whole document");
                return Err(Error::invalid(text));
            }
            for (number, path) in include.iter().enumerate() {
                check_path("include", path)?;
                let twice = |other: &String| path_inside(other, path).or(path_inside(path, other)).is_some();
                if include[..number].iter().any(twice) {
                    return Err(Error::invalid(format!(
                        "include names {path} twice, or together with a field that contains it or lies in it"
                    )));
                }
            }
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
        let is_word = name.chars().all(|sign| sign.is_alphanumeric() || sign == '_');
        if !is_word || !(1..=PATH_BYTES_MAX).contains(&name.len()) {
            return Err(Error::invalid(format!(
                "a name in fields has 1 to {PATH_BYTES_MAX} bytes of letters, digits and _, unlike '{}'",
                shortened(name)
            )));
        }
        if source.for_each.as_ref().is_some_and(|list| path_inside(name, list).is_some()) {
            return Err(Error::invalid(format!("fields.{name} would hide the list of for_each: give it another name")));
        }
    }
    Ok(())
}

fn check_path(of: &str, path: &str) -> Result<()> {
    if path.is_empty() || path.len() > PATH_BYTES_MAX || path.split('.').any(str::is_empty) {
        let text =
            format!("{of} names a field like user.id, of 1 to {PATH_BYTES_MAX} bytes, not '{}'", shortened(path));
        return Err(Error::invalid(text));
    }
    Ok(())
}
