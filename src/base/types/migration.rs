//! The state of a view's migration: its rebuild in the [`Edition`] of the cluster's feature level.

use serde::{Deserialize, Serialize};

use super::Edition;

/// What the catalog stores about the migration of a view. A node of 0.6.0 ignores it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Migration {
    /// The view is a replacement that the cluster has begun by itself.
    Automatic,
    /// The view needs an operator. The cluster tries again only for another edition.
    Stopped {
        /// The edition that the view could not get.
        edition: Edition,
        /// Why it could not.
        obstacle: MigrationObstacle,
    },
    /// The view has replaced one of an older edition.
    Done(ChangedRows),
}

/// Why the migration of a view has stopped.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MigrationObstacle {
    /// The definition does not compile, with this message.
    Invalid(String),
    /// The replacement has lost too many rows, and was dropped.
    LostRows(ChangedRows),
}

/// How the visible rows of a replacement differ from those of the view that it replaces.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangedRows {
    /// Number of rows of the former view.
    pub before: u64,
    /// Number of rows of the replacement.
    pub after: u64,
    /// Number of keys that only the replacement has.
    pub added: u64,
    /// Number of keys that only the former view has.
    pub removed: u64,
    /// Number of keys that have another value.
    pub altered: u64,
    /// Number of keys that were written too often to be compared.
    pub busy: u64,
}

impl ChangedRows {
    /// Number of keys that are known to differ.
    pub fn total(&self) -> u64 {
        self.added + self.removed + self.altered
    }
}
