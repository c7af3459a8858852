//! Restores the families and owners of tables.
//!
//! A table gets the family and the owner that the backup records. It also stays in the family of the table that it
//! replaces, and keeps that table's owner if the backup has none: an old backup should not make all lists slow.

use std::collections::BTreeSet;

use trivet_base::access::{Keys, Need, Right};
use trivet_base::catalog::change::FAMILY_TABLES_MAX;
use trivet_base::types::{DeclaredLocalities, Partitioning};
use trivet_client::CallerRights;
use trivet_client::leftovers::is_leftover;
use trivet_wire::proto::v1::AlterTableRequest;

use super::Restore;
use super::plan::{PlannedTable, RestorePlan};
use crate::error::{BackupError, Result};

impl PlannedTable<'_> {
    /// The request that puts the staging table into its family.
    pub(super) fn family_change(&self) -> Option<AlterTableRequest> {
        let beside = Some(self.pending_beside.clone()?);
        Some(AlterTableRequest { beside, copies_locality: true, ..self.alteration().into() })
    }

    /// The request that gives the staging table its owner.
    pub(super) fn owner_change(&self) -> Option<AlterTableRequest> {
        let owner = Some(self.pending_owner.clone()?);
        Some(AlterTableRequest { owner, copies_locality: true, ..self.alteration().into() })
    }

    fn is_hashed(&self) -> bool {
        self.settings.partitioning == Partitioning::Hash
    }
}

impl Restore<'_> {
    /// Decides which families and owners the staging tables still need. Their names must be final.
    pub(super) async fn plan_localities(&self, plan: &mut RestorePlan<'_>, rights: &CallerRights) -> Result<()> {
        let present = self.client.admin().declared_localities().await?;
        let staying = self.joinable_tables(plan, rights).await?;
        let families: Vec<_> = plan.tables.iter().map(|table| wanted_family(plan, table, &present)).collect();

        for (at, family) in families.iter().enumerate() {
            // The replaced tables stay in their family until they are dropped, so it can be full.
            let joining = plan.tables.iter().filter(|table| family.contains(&table.names.name));
            let joining: BTreeSet<String> = joining.map(|table| table.names.staging.clone()).collect();
            let has_space = |name: &&String| {
                present.get(*name).is_none_or(|it| it.family.union(&joining).count() <= FAMILY_TABLES_MAX)
            };
            let existing = family.intersection(&staying).next();
            if let Some(full) = existing.filter(|name| !has_space(name)) {
                plan.notes
                    .push(format!("{} does not join the family of {full}, which is full", plan.tables[at].names.name));
            }

            let earlier =
                plan.tables[..at].iter().find(|table| table.is_hashed() && family.contains(&table.names.name));
            let beside = existing.filter(has_space).or(earlier.map(|table| &table.names.staging)).cloned();

            // An approval covers each change only once, so a continued restore omits those that it has made.
            let table = &mut plan.tables[at];
            if table.is_hashed() {
                let staged = present.get(&table.names.staging).cloned().unwrap_or_default();
                let owner = table.locality.owner.clone().or_else(|| present.get(&table.names.name)?.owner.clone());
                table.pending_owner = owner.filter(|owner| staged.owner.as_ref() != Some(owner));
                table.pending_beside = beside.filter(|beside| !staged.family.contains(beside));
            }
        }
        Ok(())
    }

    /// The hash tables of the cluster that stay in use, and whose families the caller may join.
    async fn joinable_tables(&self, plan: &RestorePlan<'_>, rights: &CallerRights) -> Result<BTreeSet<String>> {
        let tables = self.client.admin().tables().await?.into_iter().map(|details| details.table);
        let hashed = tables.filter(|table| table.partitioning == Partitioning::Hash && table.view.is_none());
        let stays = |name: &String| !is_leftover(name) && plan.names().all(|names| names.name != *name);
        let may_join = |name: &String| rights.require(Need::Table(Right::Schema, name, Keys::ALL)).is_ok();
        Ok(hashed.map(|table| table.name).filter(stays).filter(may_join).collect())
    }

    /// Sends a change of a staging table's locality, if there is one.
    pub(super) async fn change_locality(
        &self,
        table: &PlannedTable<'_>,
        change: Option<AlterTableRequest>,
    ) -> Result<()> {
        let Some(change) = change else { return Ok(()) };
        let altered = self.client.admin().alter_table_from(&change).await;
        altered.map(drop).map_err(|error| BackupError::from(error).about(&table.names.name))
    }
}

/// The members of a table's family, by the names that they have after the restore.
fn wanted_family(plan: &RestorePlan<'_>, table: &PlannedTable<'_>, present: &DeclaredLocalities) -> BTreeSet<String> {
    let of_replaced = present.get(&table.names.name).into_iter().flat_map(|replaced| &replaced.family);

    // A copy under another name joins only other restored tables, so that it does not disturb those in use.
    let keeps_name = table.names.name == table.names.original;
    let recorded = table.locality.family.iter().filter_map(|member| {
        let restored = plan.tables.iter().find(|other| other.names.original == *member);
        restored.map(|other| &other.names.name).or(keeps_name.then_some(member))
    });
    recorded.chain(of_replaced).cloned().collect()
}
