//! A table as a database lists it, for a printed definition.

/// The most tables of a listed schema. One connection permits no more.
pub const LISTED_TABLES_MAX: usize = 1_000;

/// A base table of a database.
pub struct ListedTable {
    /// Its name within the schema.
    pub name: String,
    /// The columns of its primary key. Empty if it has none.
    pub primary: Vec<String>,
    /// The column that refers to a parent row, if the log omits the deletions that the parent causes.
    pub parent_column: Option<String>,
}
