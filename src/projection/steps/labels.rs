//! Turns the hidden row of a group into a document, by adding the values in its tag to its aggregates.
//!
//! The row ends with the counts that decide whether a value is a number or a text (`group_keys`).

use bytes::Bytes;
use trivet_base::types::RowPair;

use crate::document::push_text;
use crate::group_keys::show_as_text;
use crate::key::values_of_tag;

/// Begins each count of numbers. These are the last fields of a row, and have no name.
const COUNT_START: &str = ",\"\":";

/// The values in the tag of a group, with their names.
pub(super) struct GroupLabels<'a> {
    names: &'a [String],
    /// The texts of `partition_by`, and then the JSON of `group_by`.
    values: Vec<String>,
    partition_values: usize,
    counts_numbers: bool,
}

impl<'a> GroupLabels<'a> {
    /// Takes the fields of `StepKind::Groups`.
    pub fn new(tag: &[u8], names: &'a [String], partition_values: usize, counts_numbers: bool) -> GroupLabels<'a> {
        GroupLabels { names, values: values_of_tag(tag, names.len()), partition_values, counts_numbers }
    }

    /// The change of the group's document. It is a deletion and a new document if a value has changed its type.
    pub fn documents_of(&self, row: RowPair) -> Vec<RowPair> {
        let [old, new] = [row.old, row.new].map(|aggregates| aggregates.map(|it| self.document(&it)));
        match (old, new) {
            (Some((old_key, old)), Some((key, new))) if old_key == key => {
                vec![RowPair { key, old: Some(old), new: Some(new) }]
            }
            (old, new) => {
                let removed = old.map(|(key, old)| RowPair { key, old: Some(old), new: None });
                let added = new.map(|(key, new)| RowPair { key, old: None, new: Some(new) });
                removed.into_iter().chain(added).collect()
            }
        }
    }

    /// The key of the document, which is the list of its `group_by` values, and the document.
    fn document(&self, row: &[u8]) -> (Bytes, Bytes) {
        let row = String::from_utf8_lossy(row);
        let mut aggregates = row.get(1..row.len().saturating_sub(1)).unwrap_or_default();
        let mut values = self.values.clone();

        for value in values.iter_mut().skip(self.partition_values).rev().filter(|_| self.counts_numbers) {
            let (others, numbers) = aggregates.rsplit_once(COUNT_START).unwrap_or((aggregates, ""));
            aggregates = others;
            if numbers == "0" {
                show_as_text(value);
            }
        }

        let mut document = String::from("{");
        for (place, (name, value)) in self.names.iter().zip(&values).enumerate() {
            push_text(&mut document, name);
            document.push(':');
            if place < self.partition_values {
                push_text(&mut document, value);
            } else {
                document.push_str(value);
            }
            document.push(',');
        }
        document.extend([aggregates, "}"]);

        let key = values.get(self.partition_values..).unwrap_or_default().join(",");
        (key.into(), document.into())
    }
}
