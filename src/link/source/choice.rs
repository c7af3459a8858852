//! Fixes the columns that a table without `include` gets, so that no later column reaches Trivet unasked.
//!
//! The link chooses them when it first sees a source table. The choice has the excluded columns too, so that an operator
//! can release them. A renamed column counts as a later one, as it does with `include`.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use trivet_base::types::{Link, LinkSource};

use super::secrets::is_secret_column;

/// What a link has decided about the columns of one of its tables. All names are in lower case.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ColumnChoice {
    /// The columns that it may copy. `None` until it has seen a source table, and with `include`.
    columns: Option<BTreeSet<String>>,
    /// The `from.tables` that these columns belong to.
    source: String,
    /// The names in `include` and `exclude` that have matched a column. A migration may remove these later.
    matched: BTreeSet<String>,
    /// Whether the table has been fed without a choice, so that readers may rely on each of its columns.
    is_inherited: bool,
}

impl ColumnChoice {
    /// The state of a table that a runner of 0.6.0 has fed.
    pub fn inherited() -> ColumnChoice {
        ColumnChoice { is_inherited: true, ..ColumnChoice::default() }
    }

    /// Continues with the present definition of the table. `names` are those in its `include` and `exclude`.
    pub fn follow(&mut self, link: &Link, has_include: bool, names: &BTreeSet<String>) {
        if self.is_inherited {
            self.matched.clone_from(names);
        }
        self.matched.retain(|name| names.contains(name));

        if has_include || (self.is_fixed() && !self.shares_table_with(link)) {
            self.columns = None;
            self.is_inherited = false;
        }
        self.source = link.from.tables.clone().unwrap_or_default();
    }

    fn shares_table_with(&self, link: &Link) -> bool {
        let from = LinkSource { tables: Some(self.source.clone()), ..link.from.clone() };
        let former = BTreeSet::from_iter(Link { from, ..link.clone() }.source_tables().unwrap_or_default());
        link.source_tables().unwrap_or_default().iter().any(|table| former.contains(table))
    }

    /// Whether the link has chosen the columns.
    pub fn is_fixed(&self) -> bool {
        self.columns.is_some()
    }

    /// Chooses among these columns of the source tables, unless the choice is fixed.
    pub fn fix<'a>(&mut self, columns: impl Iterator<Item = &'a String>) {
        let mut columns = columns.peekable();
        if !self.is_fixed() && columns.peek().is_some() {
            self.columns = Some(columns.filter(|name| self.has(name)).map(|name| name.to_lowercase()).collect());
            self.is_inherited = false;
        }
    }

    /// Whether the choice has a column, or would have it if it were fixed now.
    pub fn has(&self, column: &str) -> bool {
        if let Some(columns) = &self.columns {
            return columns.contains(&column.to_lowercase());
        }
        // The groups of a pattern follow the name that tells what the tables keep.
        let table = self.source.split('{').next().unwrap_or_default();
        self.is_inherited || !is_secret_column(table, column)
    }

    /// Whether a name in the definition has ever matched a column.
    pub fn has_matched(&self, name: &str) -> bool {
        self.matched.contains(name)
    }

    /// Notes that these names in the definition match columns.
    pub fn note_matches(&mut self, names: BTreeSet<String>) {
        self.matched = names;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn link(tables: &str) -> Link {
        toml::from_str(&format!("from = {{ connections = ['db'], tables = '{tables}' }}\nto.table = 't'")).unwrap()
    }

    /// Starts a link that finds these columns, and returns those that it may copy.
    fn start(choice: &mut ColumnChoice, tables: &str, columns: &str) -> String {
        let columns: Vec<String> = columns.split_whitespace().map(String::from).collect();
        *choice = serde_json::from_str(&serde_json::to_string(choice).unwrap()).unwrap();
        choice.follow(&link(tables), false, &BTreeSet::new());
        choice.fix(columns.iter());
        Vec::from_iter(columns.into_iter().filter(|name| choice.has(name))).join(" ")
    }

    #[test]
    fn a_table_keeps_its_first_columns_until_it_has_another_source() {
        let mut choice = ColumnChoice::default();
        assert_eq!(start(&mut choice, "s.users_{0..1}", ""), "");
        assert_eq!(start(&mut choice, "s.users_{0..1}", "id Name password"), "id Name");
        assert_eq!(start(&mut choice, "s.users_{1..2}", "id NAME password note"), "id NAME");
        assert_eq!(start(&mut choice, "s.people", "id note apiKey"), "id note");
        assert_eq!(start(&mut choice, "s.sessions_{0..1}", "user_id data"), "user_id");
    }

    #[test]
    fn an_inherited_table_keeps_all_its_columns_and_gets_no_later_one() {
        let mut choice = ColumnChoice::inherited();
        assert_eq!(start(&mut choice, "s.users", ""), "");
        assert_eq!(start(&mut choice, "s.users", "id password"), "id password");
        assert_eq!(start(&mut choice, "s.users", "id password note"), "id password");
    }
}
