//! Checks a plan against the cluster and the files, before the restore changes anything.

use trivet_base::runtime::Clock;
use trivet_base::text;
use trivet_base::types::{Class, Error, Facts, Limits, Reason, Row, Verb};
use trivet_wire::admin::{NewTable, NewView, TableChange};

use super::plan::{PlannedTable, RestorePlan};
use super::rows::ChainReader;
use super::{Restore, RestoreRequest};
use crate::error::{BackupError, Cause, Result};
use crate::extras::rules_of;

/// Maximum number of characters of a key in a message.
pub const KEY_SHOWN_MAX: usize = 64;

impl Restore<'_> {
    /// Checks a plan, adapts it to the cluster, and counts its rows. The quick checks come first.
    pub(super) async fn check(&self, plan: &mut RestorePlan<'_>, request: &RestoreRequest) -> Result<()> {
        self.meter.set("checking names and settings".to_owned());
        if request.tables.is_empty() {
            self.omit_forbidden_tables(plan).await;
        }
        self.check_renaming(plan).await?;
        for table in plan.tables.iter_mut().filter(|table| table.names.begun.is_none()) {
            plan.notes.extend(self.check_settings(table).await?);
        }
        self.check_views(plan, request.tables.is_empty()).await?;

        let rights = self.client.admin().rights().await?;
        let limits = self.client.admin().limits().await?;
        for table in &mut plan.tables {
            self.check_right_to_write(table, &rights).await?;
            self.check_rows(table, &limits).await?;
        }

        self.plan_localities(plan, &rights).await?;
        self.check_writes(plan, request).await?;
        self.check_approvals(plan).await
    }

    /// Checks that no rule of the cluster refuses the writes to the staging tables.
    async fn check_writes(&self, plan: &mut RestorePlan<'_>, request: &RestoreRequest) -> Result<()> {
        // A caller may have the right to write without the right to list the rules.
        let rules = match rules_of(self.client).await {
            Err(error) if error.reason() == Some(Reason::PermissionDenied) => return Ok(()),
            rules => rules?,
        };

        let now_ms = Clock::system().wall_ms();
        let class = request.call_class.unwrap_or(Class::Bulk);
        let user = request.end_user.as_deref();
        for (name, rule) in rules.iter().filter(|(_, rule)| rule.refuse && !rule.observe) {
            // Only the nodes know the address from which they receive the writes.
            let anywhere = rule.clone().for_any_address();
            let is_refused = |table: &&PlannedTable<'_>| {
                let call = Facts { table: &table.names.staging, verb: Verb::Write, user, class, address: None };
                table.rows > 0 && anywhere.concerns(name, &call, now_ms)
            };
            let Some(PlannedTable { names, .. }) = plan.tables.iter().find(is_refused) else { continue };

            let staging = &names.staging;
            let advice = format!("`trivet rule off {name}` turns it off");
            // An interrupted restore may have written all rows, and then restored this rule.
            if anywhere == *rule && names.begun.is_none() {
                let message = format!("the rule {name} refuses the writes to {staging}: {advice}");
                return Err(Error::new(Reason::RefusedByRule, message).into());
            }
            plan.notes.push(format!("the rule {name} may refuse the writes to {staging}: {advice}"));
        }
        Ok(())
    }

    /// Checks that the tables can be renamed. If not, they are filled under their own names.
    async fn check_renaming(&self, plan: &mut RestorePlan<'_>) -> Result<()> {
        let replaces = plan.names().any(|names| names.former.is_some());
        let mut refusal = None;
        for names in Vec::from_iter(plan.names()) {
            // A protected table cannot be renamed alone, but the catalog checks that last.
            let needs_its_set = |error: &Error| error.reason == Reason::ReadOnlyTable && names.is_protected();
            if let Some(former) = names.aside()
                && let Err(error) = self.check_rename(&former.name, &former.new_name).await
                && !needs_its_set(&error)
            {
                return Err(BackupError::from(error).about("--replace"));
            }

            let Err(error) = self.check_rename(&names.staging, &names.name).await else { continue };
            match error.reason {
                Reason::UnknownTable | Reason::TableExists => {}
                _ if needs_its_set(&error) => {}
                // The caller's rights do not cover the staging name, or the cluster's release cannot rename tables.
                Reason::PermissionDenied | Reason::InvalidRequest if !replaces => refusal = Some(error),
                _ => return Err(BackupError::from(error).about(&names.name)),
            }
        }

        if let Some(Error { message, .. }) = refusal {
            plan.notes.push(format!("this restore cannot rename tables, so it cannot be continued either: {message}"));
            let views = plan.views.iter_mut().map(|view| &mut view.names);
            for names in views.chain(plan.tables.iter_mut().map(|table| &mut table.names)) {
                names.staging.clone_from(&names.name);
                names.begun = None;
            }
        }
        Ok(())
    }

    async fn check_rename(&self, name: &str, new_name: &str) -> Result<(), Error> {
        let new_name = Some(new_name.to_owned());
        let change = TableChange { table: name.to_owned(), new_name, dry_run: true, ..TableChange::default() };
        self.client.admin().alter_table(change).await.map(drop)
    }

    /// Checks that the table can be created. If the cluster has too few nodes for the replicas that the table had, the
    /// table gets the default number, which grows with the cluster.
    async fn check_settings(&self, table: &mut PlannedTable<'_>) -> Result<Option<String>> {
        let admin = self.client.admin();
        let name = &table.names.name;
        let request =
            |settings: &NewTable| NewTable { name: table.names.staging.clone(), dry_run: true, ..settings.clone() };
        let failed = |error: Error| BackupError::from(error).about(name);
        match admin.create_table_with_ttl(request(&table.settings), table.default_ttl).await {
            Err(error) if error.reason == Reason::NotEnoughNodes => {}
            checked => return checked.map(|_| None).map_err(failed),
        }

        let fewer = NewTable { replication: None, read_replicas: 0, read_replica_zone: None, ..table.settings.clone() };
        admin.create_table_with_ttl(request(&fewer), table.default_ttl).await.map_err(failed)?;
        table.settings = fewer;
        Ok(Some(fewer_replicas(name)))
    }

    /// Checks the definitions of the views. An older release may have accepted one that the cluster refuses. With
    /// `may_omit`, the restore continues without such a view, unless it has to replace an existing one.
    async fn check_views(&self, plan: &mut RestorePlan<'_>, may_omit: bool) -> Result<()> {
        for view in std::mem::take(&mut plan.views) {
            let request = NewView { dry_run: true, replication: None, ..plan.new_view(&view) };
            match self.client.admin().create_view(request).await.map(drop) {
                // The node checks the definition first. The staging tables do not exist yet.
                Ok(()) | Err(Error { reason: Reason::UnknownTable, .. }) => plan.views.push(view),
                Err(_) if view.names.begun.is_some() => plan.views.push(view),
                Err(Error { reason: Reason::InvalidRequest, message, .. })
                    if may_omit && view.names.former.is_none() =>
                {
                    let name = &view.names.name;
                    let advice = "manifest.json has its definition";
                    plan.failed_views.push(format!("the view {name} is left out ({advice}): {message}"));
                }
                Err(error) => return Err(BackupError::from(error).about(format!("the view {}", view.names.original))),
            }
        }
        Ok(())
    }

    /// Reads all files of a table, and checks its rows against the limits of the cluster.
    async fn check_rows(&self, table: &mut PlannedTable<'_>, limits: &Limits) -> Result<()> {
        let mut rows = ChainReader::read_changes(self, table).await?;
        let mut count = 0;
        let name = &table.names.original;

        while let Some(file) = rows.next_file("checking").await? {
            let file = file.into_iter().filter(|row| !rows.has_expired(row));
            for row in file {
                count += 1;
                let Some(excess) = excess(&row, limits) else { continue };

                let key = text::show_within(&row.key, Some(KEY_SHOWN_MAX));

                let advice = format!("raise this setting on all nodes, or leave {name} out");
                return Err(BackupError::new(
                    Cause::Refused,
                    format!("the row {key} of {name} is too large: {excess}; {advice}"),
                ));
            }
        }

        table.rows = count;
        Ok(())
    }
}

/// The note for a table or view that gets fewer replicas than it had.
pub fn fewer_replicas(name: &str) -> String {
    format!("this cluster has too few nodes for the replicas that {name} had, so it gets the default number")
}

/// Names the first setting that is too low for a row, and the value that it needs. `None` if the row fits.
fn excess(row: &Row, limits: &Limits) -> Option<String> {
    let key = row.key.len();
    let value = row.value.as_ref().map_or(0, |value| value.len());
    let sizes = [
        ("key_bytes_max", key, limits.key_bytes_max),
        ("value_bytes_max", value, limits.value_bytes_max),
        ("batch_bytes_max", key + value, limits.batch_bytes_max),
    ];
    let (setting, size, limit) = sizes.into_iter().find(|(_, size, limit)| size > limit)?;
    Some(format!("it needs limits.{setting} = {size}, not {limit}"))
}
