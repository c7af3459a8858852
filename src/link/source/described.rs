//! The tables of a schema, as a database describes them.

use super::ListedTable;

/// The most names of tables that a listing reads. A selection can name tables of a schema up to this size.
pub const NAMES_MAX: usize = 100_000;

/// The base tables of a schema.
#[derive(Default)]
pub struct Listing {
    /// The names of all tables, up to [`NAMES_MAX`].
    pub names: Vec<String>,
    /// The selected tables. Without a selection, all tables of a schema that is small enough for one file.
    pub tables: Vec<DescribedTable>,
    /// Whether each link needs a publication.
    pub has_publications: bool,
}

/// A table with its columns.
pub struct DescribedTable {
    /// Its name and its keys.
    pub listed: ListedTable,
    /// The names of its columns, in their order.
    pub columns: Vec<String>,
    /// The generated columns that the log lacks.
    pub unlogged: Vec<String>,
    /// Its foreign keys whose effects the log omits.
    pub cascades: Vec<Cascade>,
    /// The database's estimate of its rows. Zero if the listing has none.
    pub rows_estimate: u64,
    /// Why `link check` would refuse the table, and the next step.
    pub refusal: Option<&'static str>,
}

/// A foreign key with `CASCADE` or `SET NULL`. All names are in lower case.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Cascade {
    /// Its columns in the child.
    pub columns: Vec<String>,
    /// The parent table, unless it is in another schema.
    pub parent: Option<String>,
    /// Its columns in the parent.
    pub referenced: Vec<String>,
    /// Whether the deletion of a parent deletes its children.
    pub deletes: bool,
}

impl DescribedTable {
    /// A table without foreign keys that a link can copy completely.
    pub fn new(name: String, primary: Vec<String>, columns: Vec<String>) -> DescribedTable {
        let listed = ListedTable { name, primary, parent_column: None };
        DescribedTable { listed, columns, unlogged: Vec::new(), cascades: Vec::new(), rows_estimate: 0, refusal: None }
    }

    /// Its name within the schema.
    pub fn name(&self) -> &str {
        &self.listed.name
    }

    /// The template of its primary key, such as `{shop}/{code}`.
    pub fn key(&self) -> String {
        format!("{{{}}}", self.listed.primary.join("}/{"))
    }
}
