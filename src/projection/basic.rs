//! Definitions with exactly the fields of release 0.4.0, and the functions that take them.
//!
//! Programs write these structs as literals, so they can gain no field. Each function converts them to the full types,
//! which `trivet::projection` offers as `FullDefinition` and `FullSource`. Their methods have the same names, and
//! describe the details.

use std::borrow::Cow;
use std::collections::BTreeMap;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use trivet_base::types::{Edition, Error, Level, Lookup, Result, ViewKey};

use super::census::{Census, Surveyor};
use super::definition::{Aggregate, BadDocuments, Definition as FullDefinition, Kind};
use super::lookup;
use super::preview::Preview;
use super::projector::Projector;
use super::recompute::Recompute;
use super::source::{OrderBy, PartitionValue, Source as FullSource, labels_of, partition_of};

/// The definition of a view without computed fields or stored time zones. [`FullDefinition`] can hold every view.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "FullDefinition", into = "FullDefinition")]
pub struct Definition {
    /// The name of the view.
    pub name: String,
    /// Whether rows are documents, groups or merged documents.
    pub kind: Kind,
    /// Number of shards that the view is created with.
    pub shards: u32,
    /// How view maintenance treats a bad document.
    pub on_bad_document: BadDocuments,
    /// The tables that the view is derived from.
    pub sources: Vec<Source>,
    /// The names and functions of the values in each group's row.
    pub aggregates: serde_json::Map<String, serde_json::Value>,
}

/// A source without computed fields. [`FullSource`] describes the fields in detail.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "FullSource", into = "FullSource")]
pub struct Source {
    /// The source table's name.
    pub table: String,
    /// Whether the table's values are counters.
    pub counter: bool,
    /// A CEL expression that is true for the documents of the view.
    pub filter: Option<String>,
    /// A list whose elements contribute to the view.
    pub for_each: Option<String>,
    /// Whether the elements of one document that have the same tag contribute together.
    pub distinct: bool,
    /// The field whose value is the tag of the rows.
    pub partition_by: String,
    /// The values of the tag, unless it is just one field.
    pub partition_values: Vec<PartitionValue>,
    /// The fields that order the rows of one tag.
    pub order_by: Vec<OrderBy>,
    /// The fields that rows contain; `None` means the whole document.
    pub include: Option<Vec<String>>,
    /// The name of the part that this source adds to a merged document.
    pub part: Option<String>,
}

impl From<Definition> for FullDefinition {
    fn from(Definition { name, kind, shards, on_bad_document, sources, aggregates }: Definition) -> FullDefinition {
        let sources = sources.into_iter().map(FullSource::from).collect();
        FullDefinition {
            name,
            kind,
            shards,
            on_bad_document,
            sources,
            aggregates,
            time_zones: BTreeMap::new(),
            order_by: Vec::new(),
            whole_transactions: false,
        }
    }
}

impl TryFrom<FullDefinition> for Definition {
    type Error = Error;

    fn try_from(full: FullDefinition) -> Result<Definition> {
        let FullDefinition { name, kind, shards, on_bad_document, sources, aggregates, .. } = full.clone();
        let sources = sources.into_iter().map(Source::try_from).collect::<Result<_>>()?;
        without_loss(Definition { name, kind, shards, on_bad_document, sources, aggregates }, &full)
    }
}

impl From<Source> for FullSource {
    fn from(source: Source) -> FullSource {
        FullSource {
            table: source.table,
            counter: source.counter,
            filter: source.filter,
            for_each: source.for_each,
            distinct: source.distinct,
            partition_by: source.partition_by,
            partition_values: source.partition_values,
            order_by: source.order_by,
            include: source.include,
            part: source.part,
            ..FullSource::default()
        }
    }
}

impl TryFrom<FullSource> for Source {
    type Error = Error;

    fn try_from(full: FullSource) -> Result<Source> {
        let copy = full.clone();
        let basic = Source {
            table: copy.table,
            counter: copy.counter,
            filter: copy.filter,
            for_each: copy.for_each,
            distinct: copy.distinct,
            partition_by: copy.partition_by,
            partition_values: copy.partition_values,
            order_by: copy.order_by,
            include: copy.include,
            part: copy.part,
        };
        without_loss(basic, &full)
    }
}

/// Accepts `basic` only if it converts back to `full`. So a new field of the full type needs no check here.
fn without_loss<Basic: Clone, Full: From<Basic> + PartialEq>(basic: Basic, full: &Full) -> Result<Basic> {
    if Full::from(basic.clone()) == *full {
        return Ok(basic);
    }
    Err(Error::invalid(
        "the definition has settings that this type cannot hold, such as fields or time_zones: use FullDefinition",
    ))
}

impl Definition {
    fn full(&self) -> FullDefinition {
        self.clone().into()
    }

    /// Parses and checks TOML or JSON. Unlike [`FullDefinition::parse`], it refuses settings that this type cannot
    /// hold.
    pub fn parse(text: &str) -> Result<Definition> {
        FullDefinition::parse(text)?.try_into()
    }

    /// Like [`Self::parse`], but leaves expressions unchecked.
    pub fn parse_without_expressions(text: &str) -> Result<Definition> {
        FullDefinition::parse_without_expressions(text)?.try_into()
    }

    /// Refuses expressions with functions that this edition lacks.
    pub fn check_functions(&self, edition: Edition) -> Result<()> {
        self.full().check_functions(edition)
    }

    /// Refuses patterns and other literals that would fail for every document.
    pub fn check_literals(&self, edition: Edition) -> Result<()> {
        self.full().check_literals(edition)
    }

    /// Checks that all nodes of a cluster at this feature level can maintain the view.
    pub fn check_level(&self, level: Level) -> Result<()> {
        self.full().check_level(level)
    }

    /// The canonical form, which the catalog stores: JSON on one line.
    pub fn to_json(&self) -> String {
        self.full().to_json()
    }

    /// The names of the source tables, in the order of the definition.
    pub fn source_tables(&self) -> Vec<&str> {
        self.sources.iter().map(|source| source.table.as_str()).collect()
    }

    /// The first of the [labels](Self::labels). Empty if all rows share one tag.
    pub fn label(&self) -> &str {
        self.labels().first().copied().unwrap_or_default()
    }

    /// The names under which the row of a group shows the values of its tag.
    pub fn labels(&self) -> Vec<&str> {
        self.sources.first().map(|first| labels_of(&first.partition_by, &first.partition_values)).unwrap_or_default()
    }

    /// The parsed `aggregates`, except `count_distinct`.
    pub fn functions(&self) -> Result<Vec<Aggregate>> {
        self.full().functions()
    }

    /// Warns of settings that are valid but probably unintended. This parses the expressions.
    pub fn warnings(&self) -> Vec<String> {
        self.full().warnings()
    }

    /// The fields that the definition names but no document has, in the form of [`FullDefinition::lacking`].
    pub fn lacking(&self, found: &[&Census]) -> Result<Vec<(usize, String, Option<String>)>> {
        self.full().lacking(found)
    }
}

impl Source {
    /// The values that make up the tag, in their order.
    pub fn partition(&self) -> Cow<'_, [PartitionValue]> {
        partition_of(&self.partition_by, &self.partition_values)
    }

    /// Whether a re-keyed view has a row for each element of the list in `for_each`.
    pub fn has_row_per_element(&self) -> bool {
        FullSource::from(self.clone()).has_row_per_element()
    }
}

impl Projector {
    /// Like [`Self::compile`], for a basic definition.
    pub fn new(definition: &Definition, edition: Edition) -> Result<Projector> {
        Projector::compile(&definition.full(), edition)
    }
}

impl Recompute {
    /// Like [`Self::compile`], for a basic definition.
    pub fn new(definition: &Definition, edition: Edition) -> Result<Recompute> {
        Recompute::compile(&definition.full(), edition)
    }
}

impl Preview {
    /// Like [`Self::compile`], for a basic definition.
    pub fn new(definition: &Definition, edition: Edition) -> Result<Preview> {
        Preview::compile(&definition.full(), edition)
    }
}

impl Surveyor {
    /// Like [`Self::compile`], for a basic definition.
    pub fn new(definition: &Definition, source: usize, projector: Projector, edition: Edition) -> Result<Surveyor> {
        Surveyor::compile(&definition.full(), source, projector, edition)
    }
}

impl Census {
    /// Like [`Self::is_all_filtered_by`], for a basic source.
    pub fn is_all_excluded_by(&self, source: &Source) -> bool {
        self.is_all_filtered_by(&source.clone().into())
    }
}

/// The parts of a definition that determine the keys of a view.
#[derive(Debug)]
pub struct KeyFormat(lookup::KeyFormat);

impl KeyFormat {
    /// The format of the keys of a view of the newest edition.
    pub fn of(definition: &Definition) -> KeyFormat {
        KeyFormat(lookup::KeyFormat::of(&definition.full()))
    }

    /// The format of the keys of a view of this edition.
    pub fn compile(definition: &FullDefinition, edition: Edition) -> KeyFormat {
        KeyFormat(lookup::KeyFormat::of(definition).in_edition(edition))
    }

    /// The range of keys that a lookup in the view `name` reads.
    pub fn range(&self, name: &str, lookup: &Lookup) -> Result<(Bytes, Bytes)> {
        self.0.range(name, lookup)
    }

    /// Decodes the keys of rows that a lookup has found.
    pub fn decode<'a>(&self, keys: impl ExactSizeIterator<Item = &'a Bytes>) -> Result<Vec<ViewKey>> {
        self.0.decode(keys)
    }
}
