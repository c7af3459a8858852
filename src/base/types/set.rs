//! Sets: tables and views whose rows are only right together, because one service keeps its state in them.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{Error, QUEUE_TABLE_PREFIX, Reason, Result, TableDescriptor};

/// The mark of a table or view that belongs to a set. Backups, restores and rollbacks take a set whole.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct SetMember {
    /// The name of the set, and of the service that it belongs to.
    pub set: String,
    /// Whether only the service writes the table.
    pub protected: bool,
    /// Whether the table is placed together with the other members that say so.
    pub family: bool,
    /// For a protected table: the names of all protected tables of its set, including dropped ones. The catalog
    /// completes this list.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub protected_tables: BTreeSet<String>,
}

impl SetMember {
    /// A member of this set that is neither protected nor in the family.
    pub fn of(set: impl Into<String>) -> SetMember {
        SetMember { set: set.into(), ..SetMember::default() }
    }

    /// The same member, which only its service writes.
    pub fn protected(self) -> SetMember {
        SetMember { protected: true, ..self }
    }

    /// The same member, which is placed with the family of its set.
    pub fn in_family(self) -> SetMember {
        SetMember { family: true, ..self }
    }

    /// The same member, which any client may write.
    pub fn unprotected(self) -> SetMember {
        SetMember { protected: false, protected_tables: BTreeSet::new(), ..self }
    }
}

impl TableDescriptor {
    /// Whether only the service of its set writes the table.
    pub fn is_protected(&self) -> bool {
        self.protection().is_some()
    }

    /// The mark of a protected table.
    #[doc(hidden)]
    pub fn protection(&self) -> Option<&SetMember> {
        self.set.as_ref().filter(|member| member.protected)
    }

    /// Whether the table or view belongs to the set with this name.
    pub fn is_in_set(&self, set: &str) -> bool {
        self.set.as_ref().is_some_and(|member| member.set == set)
    }

    /// Whether the table or view has this mark, apart from the list that the catalog completes.
    pub fn is_marked_as(&self, wanted: &SetMember) -> bool {
        let agrees = |member: &SetMember| (member.protected, member.family) == (wanted.protected, wanted.family);
        self.is_in_set(&wanted.set) && self.set.as_ref().is_some_and(agrees)
    }

    /// The mark of a table that clients may not write: a protected one, or a queue of a set. Any other worker would take the
    /// jobs of the service away. Unlike a protected table, such a queue can be dropped and created again.
    #[doc(hidden)]
    pub fn reserved_for(&self) -> Option<&SetMember> {
        self.set.as_ref().filter(|member| member.protected || self.name.starts_with(QUEUE_TABLE_PREFIX))
    }

    /// Refuses a client's write to a table that only its service writes.
    ///
    /// Errors: `READ_ONLY_TABLE`.
    pub fn check_unprotected(&self) -> Result<()> {
        let Some(SetMember { set, .. }) = self.reserved_for() else { return Ok(()) };

        // The libraries of 0.6.0 contain the services, and so write their tables directly.
        let text = format!(
            "the table {} belongs to the service {set}, which alone writes it: use the commands or calls of that \
             service; if this is such a call from version 0.6.0 or older, upgrade the program",
            self.name
        );
        Err(Error::new(Reason::ReadOnlyTable, text))
    }
}
