//! The family and the owner of a table by names, which stay valid in another cluster.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

/// The localities of those tables that have a family or an owner, by the name of the table.
pub type DeclaredLocalities = BTreeMap<String, DeclaredLocality>;

/// The family and the owner of a table, as backups and mirrors copy them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct DeclaredLocality {
    /// The path of the field that names the owner of a document.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub owner: Option<String>,
    /// The tables of the family, including this one. Empty if it has no family.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub family: BTreeSet<String>,
}

impl DeclaredLocality {
    /// A family with a single member counts as none.
    pub fn new(owner: Option<String>, members: impl IntoIterator<Item = String>) -> DeclaredLocality {
        let mut family = BTreeSet::from_iter(members);
        if family.len() == 1 {
            family.clear();
        }
        DeclaredLocality { owner, family }
    }

    /// Whether the table has neither a family nor an owner.
    pub fn is_empty(&self) -> bool {
        self.owner.is_none() && self.family.is_empty()
    }
}
