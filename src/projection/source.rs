//! The sources in a definition, and the forms in which `partition_by` can be written.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

use super::excerpt::shortened;
use super::expression::{ExpressionPlace, ExpressionUsage};
use super::join_order::{joins_beside_elements, sort_joins};
pub use super::paths::OrderBy;
use super::paths::one_or_more;
use super::related::{Fetch, Join, by_name};

/// The beginning of the name of the computed field that holds a named expression of `group_by`. So the name hides no
/// stored field.
pub(crate) const GROUP_FIELD_PREFIX: &str = "group_by.";
/// Maximum number of values in `partition_by`.
pub const PARTITION_VALUES_MAX: usize = 8;

/// A table that a view is derived from.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "WrittenSource", into = "WrittenSource")]
#[non_exhaustive]
pub struct Source {
    /// The source table's name.
    pub table: String,
    /// Whether the table's values are counters. The view reads a counter as the document `{"value": NUMBER}`.
    pub counter: bool,
    /// Whether the view reads each document with the field `trivet_changed_ms`: the time of its version.
    pub with_changed_ms: bool,
    /// A CEL expression that is true for the documents of the view.
    pub filter: Option<String>,
    /// A list in the document. Each of its elements contributes to the view, and paths through it lead to the element.
    pub for_each: Option<String>,
    /// Whether the elements of one document that have the same tag contribute together, as one document.
    pub distinct: bool,
    /// The computed fields: names that paths can use, each with its CEL expression.
    pub fields: BTreeMap<String, String>,
    /// The field whose value is the tag of the rows. Rows with the same tag are in the same shard. If there are
    /// `partition_values`, this is the path or the name of the first one. It is empty if all rows share one tag.
    pub partition_by: String,
    /// The values of the tag, unless it is just one field. [`Source::partition`] covers both cases.
    pub partition_values: Vec<PartitionValue>,
    /// The fields that order the rows of one tag; a leading `-` means descending. Only for re-keyed views.
    pub order_by: Vec<OrderBy>,
    /// The fields that rows contain; `None` means the whole document.
    pub include: Option<Vec<String>>,
    /// The name of the part that this source adds to a merged document.
    pub part: Option<String>,
    /// The fields that divide a partition into groups, each with a row of its own. Only for aggregate views.
    pub group_by: Vec<String>,
    /// The joins in the order of their evaluation, each with the name of its field.
    pub joins: Vec<(String, Join)>,
    /// The fetches of the view's rows, each with the name of its field.
    pub fetches: Vec<(String, Fetch)>,
    /// Whether the documents are the groups of an aggregate, and the computed fields its formulas.
    pub(crate) has_formulas: bool,
}

/// One of the values that make up a tag.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PartitionValue {
    /// The field at this path.
    Field(String),
    /// The result of an expression.
    Computed {
        /// The value's name in the rows of groups.
        name: String,
        /// A CEL expression that gives a text, a number, true or false.
        expression: String,
    },
}

impl Source {
    /// The values that make up the tag, in their order.
    pub fn partition(&self) -> Cow<'_, [PartitionValue]> {
        partition_of(&self.partition_by, &self.partition_values)
    }

    /// Whether a re-keyed view has a row for each element of a list. Its key ends with the element's index.
    pub fn has_row_per_element(&self) -> bool {
        self.for_each.is_some() && !self.distinct
    }

    /// Whether the tag of the visible rows is one field of the whole document.
    pub(crate) fn has_plain_tag(&self) -> bool {
        let is_computed = self.fields.contains_key(&self.partition_by);
        let is_one_value = !self.partition_by.is_empty() && self.partition_values.is_empty();
        !self.counter && !is_computed && self.for_each.is_none() && is_one_value
    }

    /// The names of the joins that have a match for each element of `for_each`.
    pub(crate) fn joins_beside_elements(&self) -> Vec<String> {
        joins_beside_elements(&self.joins, &self.fields, self.for_each.as_deref())
    }

    /// The name and the expression of this path of `group_by`, if it was written as a named expression.
    pub(crate) fn group_expression(&self, path: &str) -> Option<PartitionValue> {
        let name = path.strip_prefix(GROUP_FIELD_PREFIX).filter(|_| self.group_by.iter().any(|known| known == path))?;
        Some(PartitionValue::Computed { name: name.to_owned(), expression: self.fields.get(path)?.clone() })
    }

    /// Puts the joins into the order in which they need each other.
    pub(crate) fn sort_joins(&mut self) {
        sort_joins(&mut self.joins, &self.fields);
    }

    /// How this source uses an expression at this place.
    pub(crate) fn usage(&self, place: ExpressionPlace) -> ExpressionUsage {
        ExpressionUsage { place, has_item: self.for_each.is_some() }
    }

    /// The paths in `partition_by`.
    pub(crate) fn partition_paths(&self) -> Vec<String> {
        let values = self.partition();
        let fields = values.iter().filter(|value| matches!(value, PartitionValue::Field(_)));
        fields.map(|field| field.name().to_owned()).collect()
    }

    /// The paths in `partition_by`, `group_by`, `order_by` and `include`.
    pub(crate) fn paths(&self) -> Vec<String> {
        let mut paths = self.partition_paths();
        paths.extend(self.group_by.iter().cloned());
        paths.extend(self.order_by.iter().map(|order| order.path.clone()));
        paths.extend(self.include.iter().flatten().cloned());
        paths
    }
}

impl PartitionValue {
    /// The path of the field, or the name of the expression.
    pub fn name(&self) -> &str {
        match self {
            PartitionValue::Field(name) | PartitionValue::Computed { name, .. } => name,
        }
    }

    /// The value's name in the rows of groups.
    pub fn label(&self) -> &str {
        match self {
            PartitionValue::Field(path) => last_step(path),
            PartitionValue::Computed { name, .. } => name,
        }
    }

    fn read(written: Value) -> Option<PartitionValue> {
        match written {
            Value::String(path) => Some(PartitionValue::Field(path)),
            Value::Object(named) if named.len() == 1 => {
                let (name, expression) = named.into_iter().next()?;
                Some(PartitionValue::Computed { name, expression: expression.as_str()?.to_owned() })
            }
            _ => None,
        }
    }

    fn written(&self) -> Value {
        match self {
            PartitionValue::Field(path) => Value::String(path.clone()),
            PartitionValue::Computed { name, expression } => {
                Value::Object([(name.clone(), Value::String(expression.clone()))].into_iter().collect())
            }
        }
    }
}

/// The values of a tag: `values`, or else the one field.
pub fn partition_of<'a>(field: &str, values: &'a [PartitionValue]) -> Cow<'a, [PartitionValue]> {
    if values.is_empty() && !field.is_empty() {
        Cow::Owned(vec![PartitionValue::Field(field.to_owned())])
    } else {
        Cow::Borrowed(values)
    }
}

/// The names of the values of [`partition_of`] in the rows of groups.
pub fn labels_of<'a>(field: &'a str, values: &'a [PartitionValue]) -> Vec<&'a str> {
    if values.is_empty() && !field.is_empty() {
        vec![last_step(field)]
    } else {
        values.iter().map(PartitionValue::label).collect()
    }
}

/// The name of the innermost field of a path.
pub fn last_step(path: &str) -> &str {
    path.rsplit('.').next().unwrap_or(path)
}

/// Reads `aggregates` or `fields`, and refuses a name that occurs twice.
pub fn each_name_once<'de, D: Deserializer<'de>>(from: D) -> Result<serde_json::Map<String, Value>, D::Error> {
    by_name::deserialize(from).map(serde_json::Map::from_iter)
}

/// A source as a definition contains it. Unused fields are left out, so that a definition has one canonical form.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a source")]
struct WrittenSource {
    table: String,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    counter: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    with_changed_ms: bool,
    #[serde(default, rename = "where", skip_serializing_if = "Option::is_none")]
    filter: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    for_each: Option<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    distinct: bool,
    #[serde(default, skip_serializing_if = "serde_json::Map::is_empty", deserialize_with = "each_name_once")]
    fields: serde_json::Map<String, Value>,
    partition_by: Value,
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_more")]
    order_by: Vec<OrderBy>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    include: Option<Vec<String>>,
    #[serde(default, rename = "as", skip_serializing_if = "Option::is_none")]
    part: Option<String>,
    #[serde(default, skip_serializing_if = "Value::is_null")]
    group_by: Value,
    #[serde(default, with = "by_name", skip_serializing_if = "Vec::is_empty")]
    join: Vec<(String, Join)>,
    #[serde(default, with = "by_name", skip_serializing_if = "Vec::is_empty")]
    fetch: Vec<(String, Fetch)>,
}

impl TryFrom<WrittenSource> for Source {
    type Error = String;

    fn try_from(written: WrittenSource) -> Result<Source, String> {
        let WrittenSource {
            table,
            counter,
            filter,
            for_each,
            distinct,
            fields,
            partition_by,
            order_by,
            include,
            part,
            ..
        } = written;
        let fields = fields.into_iter().map(|(name, expression)| match expression {
            Value::String(expression) => Ok((name, expression)),
            _ => Err(format!("fields.{} takes an expression in quotes, like \"doc.price * 2\"", shortened(&name))),
        });
        let mut fields = fields.collect::<Result<_, String>>()?;
        let group_by = read_group_by(written.group_by, &mut fields)?;

        let values = read_values(partition_by).filter(|values| values.len() <= PARTITION_VALUES_MAX);
        let mut partition_values = values.ok_or_else(|| {
            format!(
                "partition_by takes a field like \"user.id\", a named expression like {{ id = \"key\" }}, or a list \
                 of up to {PARTITION_VALUES_MAX} of these"
            )
        })?;

        // A tag of one plain field has no `partition_values`, however the definition writes it.
        let partition_by = partition_values.first().map(PartitionValue::name).unwrap_or_default().to_owned();
        if matches!(partition_values[..], [PartitionValue::Field(_)]) && !partition_by.is_empty() {
            partition_values.clear();
        }

        Ok(Source {
            table,
            with_changed_ms: written.with_changed_ms,
            counter,
            filter,
            for_each,
            distinct,
            fields,
            partition_by,
            partition_values,
            order_by,
            include,
            part,
            group_by,
            joins: written.join,
            fetches: written.fetch,
            has_formulas: false,
        })
    }
}

/// Reads a path, a named expression, or a list of these.
fn read_values(written: Value) -> Option<Vec<PartitionValue>> {
    match written {
        Value::Array(listed) => listed.into_iter().map(PartitionValue::read).collect(),
        one => PartitionValue::read(one).map(|value| vec![value]),
    }
}

/// Reads the paths of `group_by`. A named expression becomes one of the computed `fields`.
fn read_group_by(written: Value, fields: &mut BTreeMap<String, String>) -> Result<Vec<String>, String> {
    let values = if written.is_null() { Some(Vec::new()) } else { read_values(written) };
    let values =
        values.ok_or("group_by takes a field, a named expression like { day = \"date(doc.at)\" }, or a list")?;

    let path_of = |value: PartitionValue| match value {
        PartitionValue::Field(path) => path,
        PartitionValue::Computed { name, expression } => {
            let path = format!("{GROUP_FIELD_PREFIX}{name}");
            fields.insert(path.clone(), expression);
            path
        }
    };
    Ok(values.into_iter().map(path_of).collect())
}

impl From<Source> for WrittenSource {
    fn from(mut source: Source) -> WrittenSource {
        let written =
            |path: &String| source.group_expression(path).map_or(path.as_str().into(), |value| value.written());
        let group_by: Vec<Value> = source.group_by.iter().map(written).collect();
        source.fields.retain(|name, _| !name.starts_with(GROUP_FIELD_PREFIX) || !source.group_by.contains(name));

        let partition_by = match &source.partition()[..] {
            [one] => one.written(),
            several => Value::Array(several.iter().map(PartitionValue::written).collect()),
        };
        let Source { table, counter, filter, for_each, distinct, order_by, include, part, .. } = source;
        let fields = source.fields.into_iter().map(|(name, expression)| (name, Value::String(expression))).collect();

        WrittenSource {
            table,
            counter,
            with_changed_ms: source.with_changed_ms,
            filter,
            for_each,
            distinct,
            fields,
            partition_by,
            order_by,
            include,
            part,
            group_by: if group_by.is_empty() { Value::Null } else { group_by.into() },
            join: source.joins,
            fetch: source.fetches,
        }
    }
}
