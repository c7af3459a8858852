//! The tables of a link that one source serves, and how each of them maps to Trivet.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use trivet_base::types::{Link, SourceTable};

use super::{ColumnChoice, Exclusions, KnownLayout};
use crate::context::Context;

/// What one source serves of a link.
#[derive(Clone)]
pub struct Scope {
    /// The link. Use [`Scope::definition`] for the key and the excluded columns of a table.
    pub context: Context,
    /// The name of the connection.
    pub connection: String,
    /// The source tables of all parts. Calls and events name them by their index. A server may have only some of them.
    pub tables: Arc<[SourceTable]>,
    /// Whether the database adds new columns only at the end of a table.
    pub(crate) appends_columns: bool,
    /// One part for each table of Trivet. All scopes of a start share them.
    pub(crate) parts: Arc<[LinkPart]>,
}

/// One table of Trivet, with its sources.
pub struct LinkPart {
    /// The definition of a link that has only this table.
    pub link: Link,
    /// The indexes of its source tables in [`Scope::tables`].
    pub tables: Range<usize>,
    /// The only columns to copy besides those of the key, in lower case. Empty if the definition lists none.
    pub included: BTreeSet<String>,
    /// The columns to copy if the definition lists none.
    pub choice: Mutex<ColumnChoice>,
    /// What the link knows about their columns.
    pub exclusions: Mutex<Exclusions>,
    /// What it knows about the columns that it copies.
    pub columns: Mutex<KnownColumns>,
}

/// The copied columns of a part, as the link has last seen them. The next start compares with them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct KnownColumns {
    /// The fields that views use, and that the documents have had.
    pub viewed: BTreeSet<String>,
    /// The layout, if the part has a single source table.
    pub layout: Option<KnownLayout>,
    /// The checksums of the schemas with this layout. The layout describes only a position that has the same ones.
    pub schemas: Vec<u32>,
}

impl LinkPart {
    /// Whether the link keeps a column out of the documents. The key's columns are copied nevertheless.
    pub fn omits(&self, column: &str) -> bool {
        self.link.excludes(column) || !self.lists(column)
    }

    /// Whether `include` has a column, or else the link's own choice.
    pub fn lists(&self, column: &str) -> bool {
        if self.included.is_empty() {
            self.choice.lock().has(column)
        } else {
            self.included.contains(&column.to_lowercase())
        }
    }

    /// The names in `include` and `exclude`, in lower case.
    pub fn named_columns(&self) -> BTreeSet<String> {
        self.link.to.exclude.iter().map(|name| name.to_lowercase()).chain(self.included.iter().cloned()).collect()
    }

    /// Continues with a choice of columns that an earlier start has made.
    pub fn adopt_choice(&self, mut choice: ColumnChoice) {
        choice.follow(&self.link, !self.included.is_empty(), &self.named_columns());
        *self.choice.lock() = choice;
    }
}

impl Scope {
    /// The scope of each connection of `from.connections`. The definition must be valid.
    pub(crate) fn all(context: &Context) -> Vec<Scope> {
        let mut tables = Vec::new();
        let mut parts = Vec::new();
        for link in context.link.parts() {
            let first = tables.len();
            tables.extend(link.source_tables().expect("the runner has checked the definition"));
            let listed = context.link.tables.get(link.table()).map_or(&[][..], |entry| &entry.include);
            let included = listed.iter().map(|name| name.to_lowercase()).collect();
            parts.push(LinkPart {
                link,
                tables: first..tables.len(),
                included,
                choice: Mutex::default(),
                exclusions: Mutex::default(),
                columns: Mutex::default(),
            });
        }

        parts.iter().for_each(|part| part.adopt_choice(ColumnChoice::default()));

        let tables: Arc<[_]> = tables.into();
        let parts: Arc<[_]> = parts.into();
        let scope = |name: &String| Scope {
            context: context.clone(),
            connection: name.clone(),
            tables: tables.clone(),
            appends_columns: false,
            parts: parts.clone(),
        };
        context.link.from.connections.iter().map(scope).collect()
    }

    /// The definition for the rows of a table. It has the fields `to.table`, `to.key` and `to.exclude`.
    pub fn definition(&self, table: usize) -> &Link {
        &self.part(table).link
    }

    /// The part that a table belongs to.
    pub(crate) fn part(&self, table: usize) -> &LinkPart {
        &self.parts[self.part_of(table)]
    }

    /// The index of the part that a table belongs to. A topic has one part.
    pub(crate) fn part_of(&self, table: usize) -> usize {
        self.parts.partition_point(|part| part.tables.end <= table).min(self.parts.len() - 1)
    }

    /// The value of the field `_from` for the rows of a table, such as `db0/shop.orders_7`.
    pub fn origin(&self, table: usize) -> String {
        format!("{}/{}", self.connection, self.tables[table])
    }
}
