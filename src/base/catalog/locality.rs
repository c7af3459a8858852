//! Reads the families and owners that operators have declared.

use super::directory::Directory;
use crate::types::{DeclaredLocalities, DeclaredLocality, TableDescriptor, TableId};

impl Directory {
    /// The owner and the family of a table. The family has only the members that `includes` accepts.
    #[doc(hidden)]
    pub fn declared_locality(&self, table: TableId, includes: impl Fn(&str) -> bool) -> DeclaredLocality {
        let row = self.locality(table).cloned().unwrap_or_default();
        let members = row.family.into_iter().flat_map(|family| self.tables_of_family(family));
        DeclaredLocality::new(row.owner, members.map(|member| member.name.clone()).filter(|name| includes(name)))
    }

    /// The owners and families of the tables that `includes` accepts.
    pub(super) fn declared_localities(&self, includes: impl Fn(&str) -> bool) -> DeclaredLocalities {
        let tables = self.tables().map(|entry| &entry.descriptor).filter(|table| includes(&table.name));
        let all = tables.map(|table| (table.name.clone(), self.declared_locality(table.id, &includes)));
        all.filter(|(_, locality)| !locality.is_empty()).collect()
    }

    /// The members of a family, without those that are being dropped.
    pub(super) fn tables_of_family(&self, family: TableId) -> impl Iterator<Item = &TableDescriptor> {
        let tables = self.tables().map(|entry| &entry.descriptor);
        tables.filter(move |table| self.locality(table.id).is_some_and(|row| row.family == Some(family)))
    }
}
