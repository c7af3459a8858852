//! Lookups: reads of a view by the values of its fields, as plain values.

use std::sync::Arc;

use bytes::Bytes;

use super::{Comparison, FieldTest, Page, ScanBounds, Timestamp, percent_encoded};

/// Selects rows of one partition of a view by the fields that order them.
///
/// The conditions give a value for each of the first `order_by` fields, and may then bound the next field from one or
/// both sides. A bound selects only values of its own type, so `amount < 5` selects no row that lacks an amount.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Lookup {
    /// One value for each part of `partition_by`: a text without quotes, or a number in its shortest form.
    pub partition: Vec<String>,
    /// Conditions on `order_by` fields, in any order. An aggregate without them is ordered by `group_by`.
    pub conditions: Vec<FieldTest>,
}

impl Lookup {
    /// Selects all rows of a partition, such as `["ana"]` or `["acme", "2026-03-01"]`.
    pub fn of(partition: impl IntoIterator<Item = impl Into<String>>) -> Lookup {
        Lookup { partition: partition.into_iter().map(Into::into).collect(), conditions: Vec::new() }
    }

    /// Selects all rows of a view with `partition_by = []`.
    pub fn all() -> Lookup {
        Lookup::default()
    }

    /// Selects the rows in which the field has this value. Null also selects the rows that lack the field.
    pub fn equal(self, field: &str, value: impl Into<serde_json::Value>) -> Lookup {
        self.with(field, Comparison::Equal, &value.into())
    }

    /// Selects the rows in which the field has this value or a greater one.
    pub fn at_least(self, field: &str, value: impl Into<serde_json::Value>) -> Lookup {
        self.with(field, Comparison::GreaterOrEqual, &value.into())
    }

    /// Selects the rows in which the field is greater than this value.
    pub fn above(self, field: &str, value: impl Into<serde_json::Value>) -> Lookup {
        self.with(field, Comparison::Greater, &value.into())
    }

    /// Selects the rows in which the field has this value or a smaller one.
    pub fn at_most(self, field: &str, value: impl Into<serde_json::Value>) -> Lookup {
        self.with(field, Comparison::LessOrEqual, &value.into())
    }

    /// Selects the rows in which the field is less than this value.
    pub fn below(self, field: &str, value: impl Into<serde_json::Value>) -> Lookup {
        self.with(field, Comparison::Less, &value.into())
    }

    fn with(mut self, field: &str, comparison: Comparison, value: &serde_json::Value) -> Lookup {
        self.conditions.push(FieldTest { path: field.to_owned(), comparison, operand: value.to_string().into() });
        self
    }

    /// The tag of the partition, as the view stores it. A view with `partition_by = []` has only the tag `all`.
    pub fn tag(&self) -> String {
        if self.partition.is_empty() {
            return "all".to_owned();
        }
        if let [value] = &self.partition[..] {
            return percent_encoded(value.as_bytes());
        }

        let escaped = self.partition.iter().map(|value| value.replace('\\', r"\\").replace(',', r"\,"));
        percent_encoded(escaped.collect::<Vec<_>>().join(",").as_bytes())
    }

    /// The number of bytes of all values and field names.
    pub fn bytes(&self) -> usize {
        let conditions = self.conditions.iter().map(FieldTest::bytes);
        self.partition.iter().map(String::len).chain(conditions).sum()
    }
}

impl From<Lookup> for ScanBounds {
    fn from(lookup: Lookup) -> ScanBounds {
        ScanBounds::Lookup(Arc::new(lookup))
    }
}

/// The key of a row of a view, decoded.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ViewKey {
    /// A JSON object with the row's `order_by` fields, such as `{"created_ms":1772442000000}`. A field that the
    /// document lacks is null. Numbers have their exact value, but may be written differently: `40.00` is `40`.
    pub order_by: Bytes,
    /// The place of the row's source in the definition, from 0.
    pub source: u32,
    /// The key of the source's row. Empty in an aggregate or a merged view, whose rows have many source rows.
    pub source_key: Bytes,
    /// The place of the row's element in the list of `for_each`, from 0.
    pub element: Option<u32>,
}

/// A row that a lookup has found.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ViewRow {
    /// The row's `order_by` fields and its source, decoded from the stored key.
    pub key: ViewKey,
    /// The version of the row in the view.
    pub timestamp: Timestamp,
    /// The row's content as the view defines it.
    pub value: Bytes,
}

impl Page {
    /// The rows of a page of a lookup, with their decoded keys. Pages of other scans have none.
    pub fn into_view_rows(self) -> impl Iterator<Item = ViewRow> {
        let rows = self.rows.into_iter().zip(self.view_keys.unwrap_or_default());
        rows.map(|(row, key)| ViewRow { key, timestamp: row.timestamp, value: row.value.unwrap_or_default() })
    }
}
