//! What the user wants to see of a schema.

use std::collections::{BTreeMap, BTreeSet};

/// The tables and columns for [`derive_file`](super::derive_file). The default selects the whole schema.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Selection {
    pub(super) tables: BTreeMap<String, TableSelection>,
}

/// What the user wants to see of one table.
#[derive(Clone, Debug, Default)]
pub(super) struct TableSelection {
    /// The columns that a view names.
    pub columns: BTreeSet<String>,
    /// Whether the link also copies all other columns that do not look like secrets.
    pub is_whole: bool,
    /// The templates by which views fetch its rows.
    pub fetch_keys: BTreeSet<String>,
}

impl Selection {
    /// Selects a table with all columns that do not look like secrets.
    pub fn add_table(&mut self, table: &str) {
        self.entry(table).is_whole = true;
    }

    /// Selects a table with these columns, whatever their names look like.
    pub fn add_columns(&mut self, table: &str, columns: impl IntoIterator<Item = String>) {
        self.entry(table).columns.extend(columns);
    }

    /// Selects a table whose rows a view fetches by this template, such as `{product_id}`.
    pub fn add_fetch(&mut self, table: &str, key: &str) {
        self.entry(table).fetch_keys.insert(key.to_owned());
    }

    /// The names of the selected tables. Empty for the whole schema.
    pub(super) fn names(&self) -> Vec<&str> {
        self.tables.keys().map(String::as_str).collect()
    }

    fn entry(&mut self, table: &str) -> &mut TableSelection {
        self.tables.entry(table.to_owned()).or_default()
    }
}
