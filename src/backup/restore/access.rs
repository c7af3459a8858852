//! Checks the rights and approvals of a restore before its first change, and proposes all its changes as one plan.

use prost::Message;
use trivet_base::access::{Keys, Need, Right};
use trivet_base::types::{Error, Reason, TableId};
use trivet_client::CallerRights;
use trivet_wire::admin::NewTable;
use trivet_wire::proto::v1::step::Request;
use trivet_wire::proto::v1::{self, ProposedStep};

use super::Restore;
use super::extras::AccessCreation;
use super::plan::{PlannedTable, RestorePlan, is_internal_table};
use super::rows::ChainReader;
use crate::error::{BackupError, Result};

impl Restore<'_> {
    /// Leaves out those of the cluster's own tables that the caller may not create.
    pub(super) async fn omit_forbidden_tables(&self, plan: &mut RestorePlan<'_>) {
        for table in std::mem::take(&mut plan.tables) {
            let name = &table.names.name;
            let trial = NewTable { dry_run: true, ..NewTable::hash(name, 1) };
            if is_internal_table(name)
                && let Err(Error { reason: Reason::PermissionDenied, message, .. }) =
                    self.client.admin().create_table(trial).await
            {
                plan.notes.push(format!("{name} is left out: {message}"));
            } else {
                plan.tables.push(table);
            }
        }
    }

    /// Checks the right to write the rows. Every other change has a dry run, which checks its rights.
    pub(super) async fn check_right_to_write(&self, table: &PlannedTable<'_>, rights: &CallerRights) -> Result<()> {
        let name = &table.names.staging;
        if rights.require(Need::Table(Right::Write, name, Keys::ALL)).is_ok() {
            return Ok(());
        }

        // Grants for prefixes may cover all keys of the backup.
        let mut rows = ChainReader::read_changes(self, table).await?;
        while let Some(file) = rows.next_file("checking the rights for").await? {
            for row in file.iter().filter(|row| !rows.has_expired(row)) {
                rights.require(Need::Table(Right::Write, name, Keys::Under(&row.key)))?;
            }
        }
        Ok(())
    }

    /// Finds out whether a change of the plan lacks an approval.
    pub(super) async fn check_approvals(&self, plan: &mut RestorePlan<'_>) -> Result<()> {
        match self.client.admin().check_approved(steps_of(plan)?).await {
            Err(error) if error.reason == Reason::ApprovalRequired => {
                plan.lacks_approval = true;
                plan.notes.push("this restore needs approval; without --dry-run, it proposes one plan".to_owned());
                Ok(())
            }
            // The cluster has no TLS, or no plan can hold so many changes. The nodes still check each call.
            Err(error) if matches!(error.reason, Reason::InvalidRequest | Reason::BatchTooLarge) => Ok(()),
            checked => Ok(checked?),
        }
    }

    /// Proposes the changes of a plan that lacks approval, and then fails. A repeated proposal gets the same id.
    pub(super) async fn require_approval(&self, plan: &RestorePlan<'_>) -> Result<()> {
        if !plan.lacks_approval {
            return Ok(());
        }

        let proposed = self.client.admin().propose(steps_of(plan)?).await?;
        let others = match proposed.approvals_missing {
            0 => return Ok(()),
            1 => "another user",
            _ => "two users",
        };
        let text = format!(
            "nothing is restored: ask {others} to run `trivet approve {}`, then repeat the command",
            proposed.id
        );
        Err(BackupError::from(Error::new(Reason::ApprovalRequired, text)))
    }
}

/// The changes of the catalog that the restore makes, in their order.
fn steps_of(plan: &RestorePlan<'_>) -> Result<Vec<ProposedStep>> {
    let mut steps = Vec::new();
    for table in &plan.tables {
        if table.names.begun.is_none() {
            steps.push(step(Request::CreateTable(table.creation())));
        }
        steps.extend(table.family_change().map(Request::AlterTable).map(step));
        if let Some(ttl) = table.pending_ttl() {
            let default_ttl_ms = u64::try_from(ttl.as_millis()).ok();
            let request = v1::AlterTableRequest { default_ttl_ms, ..table.alteration().into() };
            steps.push(step(Request::AlterTable(request)));
        }
    }
    for view in plan.views.iter().filter(|view| view.names.begun.is_none()) {
        steps.push(step(Request::CreateView(plan.new_view(view).encode())));
    }
    steps.extend(plan.tables.iter().filter_map(PlannedTable::owner_change).map(Request::AlterTable).map(step));

    steps.extend(plan.extras.rules_change()?.map(|change| step(Request::ApplyRules(change.into()))));
    steps.extend(plan.extras.creations().map(|creation| match creation {
        AccessCreation::Change(change) => step(Request::ChangeAccess(v1::AccessChange { change: Some(change) })),
        AccessCreation::Import(entry) => {
            let request = v1::ImportAccessRequest { entry: Some(entry) }.encode_to_vec().into();
            ProposedStep { method: "/trivet.v1.Backup/ImportAccess".to_owned(), request }
        }
    }));
    steps.extend(plan.extras.settings_change().map(|change| step(Request::ChangeSettings(change.into()))));

    let marks = plan.marks_in_place().into_iter().map(|(name, member)| (name.to_owned(), Some(member)));
    let marks = v1::MarkSetsRequest::from_iter(marks);
    if !marks.marks.is_empty() {
        steps.push(step(Request::MarkSets(marks)));
    }

    // A plan ignores the ids of staging tables.
    let renamings = plan.renamings(|names| names.begun.unwrap_or(TableId(0)));
    let tables = renamings.into_iter().map(Into::into).collect();
    steps.push(step(Request::RenameTables(v1::RenameTablesRequest { tables })));

    let links =
        plan.extras.links.iter().map(|(name, saved)| v1::CreateLinkRequest::restoring(name, &saved.link, saved.kind));
    steps.extend(links.map(Request::CreateLink).map(step));
    Ok(steps)
}

fn step(request: Request) -> ProposedStep {
    let step = v1::Step { expected: Vec::new(), request: Some(request) };
    let (method, request) = step.call().expect("the step has a request");
    ProposedStep { method: method.to_owned(), request }
}
