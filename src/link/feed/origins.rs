//! Decides between source tables that have the same key.
//!
//! The logs of two servers have no common order. If a row moves from A to B, the runner can see the insertion into B,
//! then an earlier update in A, and then the deletion from A. So a document names the table that it comes from, and all
//! other tables that have its key. If the row of the first one disappears, the others are looked up.

use std::collections::HashMap;

use bytes::Bytes;
use serde::Deserialize;

use crate::source::{ALSO_FIELD, FROM_FIELD};

/// The text with which the last fields of a document begin. A string would contain it with escaped quotes.
const TAIL_START: &[u8] = b"\"_from\":";

/// The last fields of a document.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Tail {
    #[serde(rename = "_from")]
    from: String,
    #[serde(rename = "_also", default)]
    also: Vec<String>,
}

/// The names of the source tables of a link.
pub struct Origins {
    names: Vec<String>,
    numbers: HashMap<String, usize>,
    value_bytes_max: usize,
}

/// The new state of a key.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct KeyEdit {
    /// `None` deletes the key.
    pub value: Option<Bytes>,
    /// Whether a further table has the key now.
    pub is_collision: bool,
    /// The tables in which the key must be looked up, each with a document that has the primary key.
    pub orphans: Vec<(usize, Bytes)>,
}

/// Whether a link has written this value.
pub fn has_origin(value: &[u8]) -> bool {
    split(value).is_some()
}

/// Whether further tables had the key of this value.
pub fn has_several_origins(value: &[u8]) -> bool {
    split(value).is_some_and(|(_, tail)| !tail.also.is_empty())
}

fn split(document: &[u8]) -> Option<(&[u8], Tail)> {
    let tail_start = document.windows(TAIL_START.len()).rposition(|window| window == TAIL_START)?;
    let (columns, tail) = document.split_at(tail_start);
    Some((columns, serde_json::from_slice(&[b"{", tail].concat()).ok()?))
}

impl Origins {
    /// Takes the names in the order of the tables.
    pub fn new(names: Vec<String>, value_bytes_max: usize) -> Origins {
        Origins { numbers: names.iter().cloned().zip(0..).collect(), names, value_bytes_max }
    }

    /// The name of a table. `None` for a topic.
    pub fn name(&self, table: usize) -> Option<&str> {
        self.names.get(table).map(String::as_str)
    }

    /// The table with this name.
    pub fn number(&self, name: &str) -> Option<usize> {
        self.numbers.get(name).copied()
    }

    /// Whether the link has more than one table.
    pub fn are_several(&self) -> bool {
        self.names.len() > 1
    }

    /// The tables that have the key of a value, beginning with the value's origin. Empty if the link does not read that
    /// table.
    pub fn holders(&self, value: Option<&Bytes>) -> Vec<usize> {
        let tail = value.filter(|_| !self.names.is_empty()).and_then(|value| split(value));
        let Some((_, tail)) = tail.filter(|(_, tail)| self.number(&tail.from).is_some()) else { return Vec::new() };
        std::iter::once(&tail.from).chain(&tail.also).filter_map(|name| self.number(name)).collect()
    }

    /// Notes that a table has this document, or none. Only a change replaces the document of another table.
    pub fn edit(&self, stored: Option<&Bytes>, table: usize, document: Option<&Bytes>, is_change: bool) -> KeyEdit {
        let holders = if self.are_several() { self.holders(stored) } else { Vec::new() };
        let mut others: Vec<usize> = holders.iter().copied().filter(|holder| *holder != table).collect();
        let Some(stored) = stored.filter(|_| !others.is_empty()) else {
            return KeyEdit { value: document.cloned(), ..KeyEdit::default() };
        };

        let is_collision = document.is_some() && !holders.contains(&table);
        let value = match document {
            None if holders[0] == table => {
                let orphans = others.into_iter().map(|other| (other, stored.clone())).collect();
                return KeyEdit { orphans, ..KeyEdit::default() };
            }
            Some(document) if is_change || holders[0] == table => self.with_holders(document, table, others),
            _ => {
                others.extend(document.map(|_| table));
                self.with_holders(stored, others.remove(0), others)
            }
        };
        KeyEdit { value: Some(value), is_collision, orphans: Vec::new() }
    }

    /// Replaces the last fields of a document, unless it would become too large. A verification reports that case.
    fn with_holders(&self, document: &Bytes, from: usize, mut also: Vec<usize>) -> Bytes {
        let (columns, _) = split(document).expect("the document of a table names it");
        also.sort_unstable();
        let mut tail = serde_json::json!({ FROM_FIELD: self.names[from] });
        if !also.is_empty() {
            tail[ALSO_FIELD] = also.iter().map(|table| self.names[*table].as_str()).collect();
        }

        let joined = [columns, &tail.to_string().as_bytes()[1..]].concat();
        if joined.len() > self.value_bytes_max { document.clone() } else { joined.into() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn in_every_order_of_changes_a_key_has_the_current_row_of_a_table_and_names_all_others() {
        let origins = Origins::new(["t0", "t1", "t2"].map(String::from).into(), 1_000);
        for sequence in 0..6_usize.pow(5) {
            let mut tables = [const { None::<Bytes> }; 3];
            let mut stored = None;
            for step in 0..5 {
                let choice = sequence / 6_usize.pow(step) % 6;
                let table = choice % 3;
                tables[table] = (choice < 3).then(|| format!(r#"{{"step":{step},"_from":"t{table}"}}"#).into());
                let edit = origins.edit(stored.as_ref(), table, tables[table].as_ref(), true);
                stored = edit.value;
                for (orphan, _) in edit.orphans {
                    stored = origins.edit(stored.as_ref(), orphan, tables[orphan].as_ref(), false).value;
                }

                let mut holders = origins.holders(stored.as_ref());
                let columns = |value: &Option<Bytes>| value.as_ref().map(|value| split(value).unwrap().0.to_vec());
                assert_eq!(columns(&stored), holders.first().and_then(|table| columns(&tables[*table])));
                holders.sort_unstable();
                assert_eq!(holders, (0..3).filter(|table| tables[*table].is_some()).collect::<Vec<_>>());
                assert_eq!(origins.edit(stored.as_ref(), 1, tables[1].as_ref(), false).value, stored, "a sweep");
            }
        }
    }

    #[test]
    fn only_the_last_field_of_the_document_itself_is_its_origin() {
        assert!(has_origin(br#"{"a":{"_from":"x"},"_from":"db/s.\"_from\":"}"#));
        for other in [r#"{"a":{"_from":"x"}}"#, r#"{"_from":"x","a":1}"#, r#"{"_from":1}"#, "text", ""] {
            assert!(!has_origin(other.as_bytes()), "{other}");
        }
    }
}
