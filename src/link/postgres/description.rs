//! What a source remembers about a table between two reads of the catalog.

use super::catalog::LinkedTable;
use super::conversion::UnloggedColumn;
use super::fingerprint;
use super::types::Types;
use crate::source::Schema;

/// A table, as the runner has last seen it.
#[derive(Default)]
pub struct Description {
    /// The part of the description that the runner gets.
    pub schema: Schema,
    /// The id of the table.
    pub oid: u32,
    /// Its quoted name with its schema.
    pub name: String,
    /// The files of its rows. The storage in `schema` ignores a rewrite that is known to have kept all values.
    pub files: String,
    /// The oldest transaction that was running during this description.
    pub oldest_running: u64,
    /// The ids of the table and of its partitions.
    pub parts: Vec<u32>,
    /// The name and the [`Types::format`] of each column of the log.
    pub columns: Vec<(String, u32)>,
    /// The columns of the log that the documents omit.
    pub excluded: Vec<String>,
    /// The generated columns that the definition names.
    pub unlogged: Vec<UnloggedColumn>,
    /// The number of rows in the server's statistics.
    pub rows_estimate: u64,
}

impl Description {
    /// Describes a table of a catalog with these types.
    pub fn new(linked: &LinkedTable, types: &Types) -> Description {
        let table = &linked.table;
        let estimates = table.parts.iter().filter(|part| part.has_rows).map(|part| part.rows_estimate);
        let schema = fingerprint::schema(linked, types);
        Description {
            files: schema.layout.storage.clone(),
            schema,
            oid: table.oid,
            name: table.name.clone(),
            oldest_running: table.oldest_running,
            parts: table.parts.iter().map(|part| part.oid).collect(),
            columns: table.logged_columns().map(|it| (it.name.clone(), types.format(it.type_oid))).collect(),
            excluded: table.logged_columns().filter(|it| !linked.uses(it)).map(|it| it.name.clone()).collect(),
            unlogged: linked.unlogged.clone(),
            rows_estimate: estimates.fold(0, u64::saturating_add),
        }
    }

    /// Makes the runner wait for the table, and copy it afterwards, because the log may lack its changes meanwhile.
    pub fn hold_up(&mut self, obstacle: String) {
        self.schema.obstacle = Some(obstacle);
        self.schema.fingerprint.clear();
        self.schema.earlier.clear();
        self.schema.layout.identity.clear();
    }
}
