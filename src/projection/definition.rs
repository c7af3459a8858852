//! Definitions of views as their creators write them, in TOML or JSON. Parsing checks everything that can be checked
//! without the sources.

use std::fmt;
use std::str::FromStr;

use serde::de::{Error as _, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;
use trivet_base::types::{Edition, Error, Result, SHARDS_MAX, check_table_name};

use super::filter::Filter;

/// Longest definition, in bytes.
pub const DEFINITION_BYTES_MAX: usize = 64 << 10;
/// Maximum number of sources.
pub const SOURCES_MAX: usize = 8;
/// Maximum number of fields in `order_by`.
const ORDER_MAX: usize = 8;
/// Maximum number of fields in `include`.
const INCLUDE_MAX: usize = 64;
/// Maximum number of aggregates.
pub const AGGREGATES_MAX: usize = 16;
/// Longest path of a field, in bytes.
pub const PATH_BYTES_MAX: usize = 256;
/// Default number of shards.
const SHARDS_DEFAULT: u32 = 4;

/// The definition of a view.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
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
}

/// Kinds of view rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    /// The documents of the sources under other keys.
    Rekeyed,
    /// One row for each group of documents, with counts, sums, minima or maxima.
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

/// A table that a view is derived from.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Source {
    /// The source table's name.
    pub table: String,
    /// A CEL expression that is true for the documents of the view.
    #[serde(default, rename = "where", skip_serializing_if = "Option::is_none")]
    pub filter: Option<String>,
    /// The field whose value is the tag of the rows. Rows with the same tag are in the same shard.
    pub partition_by: String,
    /// The fields that order the rows of one tag; a leading `-` means descending. Only for re-keyed views.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub order_by: Vec<OrderBy>,
    /// The fields that rows contain; `None` means the whole document.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub include: Option<Vec<String>>,
    /// The name of the part that this source adds to a merged document.
    #[serde(default, rename = "as", skip_serializing_if = "Option::is_none")]
    pub part: Option<String>,
}

/// A field that orders rows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", from = "String")]
pub struct OrderBy {
    /// The field.
    pub path: String,
    /// Whether the greatest value comes first.
    pub descending: bool,
}

impl From<String> for OrderBy {
    fn from(text: String) -> OrderBy {
        match text.strip_prefix('-') {
            Some(path) => OrderBy { path: path.to_owned(), descending: true },
            None => OrderBy { path: text, descending: false },
        }
    }
}

impl From<OrderBy> for String {
    fn from(order: OrderBy) -> String {
        format!("{}{}", if order.descending { "-" } else { "" }, order.path)
    }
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
            let text =
                format!("'{text}' is not an aggregate function; use count, sum(FIELD), min(FIELD) or max(FIELD)");
            return Err(Error::invalid(text));
        };
        let path = path.trim().to_owned();
        check_path("an aggregate", &path)?;
        match name.trim() {
            "sum" => Ok(Function::Sum(path)),
            "min" => Ok(Function::Min(path)),
            "max" => Ok(Function::Max(path)),
            other => Err(Error::invalid(format!("'{other}' is not an aggregate function; use count, sum, min or max"))),
        }
    }
}

/// Reads `aggregates` and refuses a name that occurs twice. The JSON parser would silently drop one of the two values.
fn each_name_once<'de, D: Deserializer<'de>>(from: D) -> std::result::Result<serde_json::Map<String, Value>, D::Error> {
    struct Named;

    impl<'de> Visitor<'de> for Named {
        type Value = serde_json::Map<String, Value>;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("a table of names and aggregates")
        }

        fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> std::result::Result<Self::Value, A::Error> {
            let mut read = serde_json::Map::new();
            while let Some((name, value)) = entries.next_entry::<String, Value>()? {
                if read.contains_key(&name) {
                    return Err(A::Error::custom(format!("the aggregate {} is named twice", shortened(&name))));
                }
                read.insert(name, value);
            }
            Ok(read)
        }
    }

    from.deserialize_map(Named)
}

fn shards_default() -> u32 {
    SHARDS_DEFAULT
}

/// Whether the view with this definition stops at bad documents.
pub fn stops_at_bad_documents(definition: &str) -> bool {
    matches!(Definition::parse(definition), Ok(Definition { on_bad_document: BadDocuments::Stop, .. }))
}

impl Definition {
    /// Parses and checks a definition, TOML or JSON. `INVALID_REQUEST` says what is wrong with it.
    pub fn parse(text: &str) -> Result<Definition> {
        if text.len() > DEFINITION_BYTES_MAX {
            let text = format!("the definition has {} bytes; at most {DEFINITION_BYTES_MAX} are allowed", text.len());
            return Err(Error::invalid(text));
        }
        let refused =
            |error: String| Error::invalid(format!("the definition of the view cannot be read: {}", error.trim()));
        let definition: Definition = if text.trim_start().starts_with('{') {
            serde_json::from_str(text).map_err(|error| refused(error.to_string()))?
        } else {
            toml::from_str(text).map_err(|error| refused(error.to_string()))?
        };
        definition.check()?;
        Ok(definition)
    }

    /// Refuses functions in `where` that do not exist in this edition: no document that needs them could belong to the
    /// view. Existing views with such functions are still maintained.
    pub fn check_functions(&self, edition: Edition) -> Result<()> {
        let mut filters = self.sources.iter().filter_map(|source| source.filter.as_deref());
        filters.try_for_each(|filter| Filter::check_functions(filter, edition))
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
        let path = self.sources.first().map_or("", |source| source.partition_by.as_str());
        path.rsplit('.').next().unwrap_or(path)
    }

    /// The aggregate functions, each with the name of its value in a group's row.
    pub fn functions(&self) -> Result<Vec<Aggregate>> {
        let read = |(name, function): (&String, &Value)| {
            let function = function.as_str().ok_or_else(|| {
                Error::invalid(format!(
                    "the aggregate {name} is not text; use count, sum(FIELD), min(FIELD) or max(FIELD)"
                ))
            })?;
            Ok(Aggregate { name: name.clone(), function: function.parse()? })
        };
        self.aggregates.iter().map(read).collect()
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
        for Aggregate { name, .. } in &functions {
            if name.is_empty() || name.len() > PATH_BYTES_MAX {
                return Err(Error::invalid(format!("the name of an aggregate must have 1 to {PATH_BYTES_MAX} bytes")));
            }
            if self.label() == name {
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

    fn check_source(&self, number: usize, source: &Source) -> Result<()> {
        let of = &source.table;
        check_table_name(of)?;
        check_path("partition_by", &source.partition_by)?;
        if let Some(filter) = &source.filter {
            Filter::compile(filter, Edition::NEWEST)?;
        }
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
            for (place, path) in include.iter().enumerate() {
                check_path("include", path)?;
                let twice = |other: &String| {
                    let inside =
                        |one: &str, other: &str| one.strip_prefix(other).is_some_and(|rest| rest.starts_with('.'));
                    other == path || inside(other, path) || inside(path, other)
                };
                if include[..place].iter().any(twice) {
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

fn check_path(of: &str, path: &str) -> Result<()> {
    if path.is_empty() || path.len() > PATH_BYTES_MAX || path.split('.').any(str::is_empty) {
        let text =
            format!("{of} names a field like user.id, of 1 to {PATH_BYTES_MAX} bytes, not '{}'", shortened(path));
        return Err(Error::invalid(text));
    }
    Ok(())
}

fn shortened(text: &str) -> String {
    text.chars().take(40).collect()
}
