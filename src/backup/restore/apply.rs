//! Executes a checked plan: fills the staging tables, creates the views, and gives all of them their names.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::BoxFuture;
use trivet_base::runtime::{Attempts, Clock};
use trivet_base::text;
use trivet_base::types::{Reason, TableId};
use trivet_wire::admin::{NewView, Renaming, TableChange, ViewState};

use super::Restore;
use super::check::{KEY_SHOWN_MAX, fewer_replicas};
use super::plan::{Names, RestorePlan};
use crate::error::{BackupError, Cause, Result};

/// How long a restored view may take until it is ready.
const VIEW_TIMEOUT: Duration = Duration::from_secs(24 * 60 * 60);
/// How long the state of a view may be unknown: long enough for several elections.
const VIEW_SILENCE_MAX: Duration = Duration::from_secs(60);
/// Interval at which the state of a view is read.
const VIEW_POLL_INTERVAL: Duration = Duration::from_millis(200);

/// The ids of the restored tables and views, by their staging names.
type StagingIds<'a> = BTreeMap<&'a str, TableId>;

/// The result of a restore.
#[derive(Debug, Default)]
pub struct Restored {
    /// Number of restored rows.
    pub rows: u64,
    /// Number of rows that were left out because their time to live has ended.
    pub expired: u64,
    /// A sentence for each view that was not created, or cannot become ready by itself.
    pub failed_views: Vec<String>,
    /// A sentence for each link that was not created.
    pub failed_links: Vec<String>,
    /// The notes of the plan.
    pub notes: Vec<String>,
}

impl Restored {
    /// The result before the first row is written.
    pub(super) fn of(plan: &RestorePlan<'_>) -> Restored {
        Restored { failed_views: plan.failed_views.clone(), notes: plan.notes.clone(), ..Restored::default() }
    }
}

impl Restore<'_> {
    /// Executes a plan that [`Self::prepare`] has returned.
    pub fn apply<'a>(&'a self, plan: &'a RestorePlan<'_>) -> BoxFuture<'a, Result<Restored>> {
        Box::pin(self.fill_and_publish(plan))
    }

    async fn fill_and_publish(&self, plan: &RestorePlan<'_>) -> Result<Restored> {
        if !plan.gaps.is_empty() && !plan.accepts_gaps {
            let message = format!("{}\nnothing is restored; add --yes to restore anyway", plan.gaps.join("\n"));
            return Err(BackupError::new(Cause::InvalidOptions, message));
        }
        self.require_approval(plan).await?;

        let mut restored = Restored::of(plan);

        // Programs may be reading the former views, so those serve until the new ones are built. Without former views,
        // the tables need not wait.
        let replaces = plan.names().any(|names| names.former.is_some());
        let staged = async {
            let ids = self.fill(plan, &mut restored).await?;
            if replaces {
                restored.failed_views.extend(self.wait_for_views(plan, |names| &names.staging).await?);
            }

            // A view that the plan lacks would keep following a replaced table.
            if let Some(view) = plan.views_to_move(self).await?.first() {
                return Err(BackupError::new(
                    Cause::Conflict,
                    format!("the view {} was created meanwhile", view.table.table.name),
                ));
            }

            self.hold_present_timeouts(plan).await?;
            self.meter.set("restoring rules, users and settings".to_owned());
            plan.extras.apply(self.client).await?;
            self.publish(plan, &ids).await
        };

        staged.await.map_err(|error| {
            let advice = if plan.names().all(|names| names.staging != names.name) {
                "run the same command again: the restore continues where it stopped"
            } else {
                "the restored tables are incomplete: drop them, then restore again"
            };
            error.advise(format!("\n{advice}"))
        })?;
        restored.failed_links = self.create_links(&plan.extras.links).await;
        self.add_missing_timeouts(plan).await;
        restored.notes.extend(self.erase_again(plan).await?.inspect(|note| self.meter.note(note)));

        if !replaces {
            let waited = self.wait_for_views(plan, |names| &names.name).await;
            let stopped = waited.map_err(|error| error.about("the tables are restored, and the views exist"))?;
            restored.failed_views.extend(stopped);
        }
        Ok(restored)
    }

    /// Creates the tables with their rows, then the views, all under their staging names.
    pub(super) async fn fill<'p>(&self, plan: &'p RestorePlan<'_>, restored: &mut Restored) -> Result<StagingIds<'p>> {
        let admin = self.client.admin();
        let mut ids: StagingIds<'p> =
            plan.names().filter_map(|names| Some((names.staging.as_str(), names.begun?))).collect();
        if !ids.is_empty() {
            self.meter.milestone("continuing an interrupted restore");
        }

        for table in &plan.tables {
            let Names { name, staging, begun, .. } = &table.names;
            if begun.is_none() {
                self.meter.set(format!("creating {name}"));
                let created = admin.create_table_from(&table.creation()).await;
                ids.insert(staging, created.map_err(|error| BackupError::from(error).about(name))?.table.id);
            }
            // An empty table moves to its family at no cost.
            self.change_locality(table, table.family_change()).await?;
            self.write(table, restored, plan.rows()).await.map_err(|error| error.about(name))?;
            // Set after the rows are written, so that those without a time to live get none.
            if table.pending_ttl().is_some() {
                let altered = admin.alter_table_with_ttl(table.alteration(), table.default_ttl).await;
                altered.map_err(|error| BackupError::from(error).about(name))?;
            }
        }

        // The owners follow the rows, because the writes of foreign rows would need notices. They precede the views,
        // because they decide which of these get cuts.
        for table in &plan.tables {
            self.change_locality(table, table.owner_change()).await?;
        }

        for view in plan.views.iter().filter(|view| view.names.begun.is_none()) {
            let Names { name, staging, .. } = &view.names;
            let request = plan.new_view(view);
            self.meter.set(format!("creating {name}"));
            let created = match admin.create_view(request.clone()).await {
                Err(error) if error.reason == Reason::NotEnoughNodes && request.replication.is_some() => {
                    self.meter.note(&fewer_replicas(name));
                    admin.create_view(NewView { replication: None, ..request }).await
                }
                created => created,
            };
            ids.insert(staging, created.map_err(|error| BackupError::from(error).about(name))?.table.table.id);
        }
        Ok(ids)
    }

    /// Gives the staging tables and views their names, and the former ones other names.
    pub(super) async fn publish(&self, plan: &RestorePlan<'_>, ids: &StagingIds<'_>) -> Result<()> {
        assert!(plan.names().all(|names| ids.contains_key(names.staging.as_str())), "all tables and views exist");

        let admin = self.client.admin();
        let marks = plan.marks_in_place();
        if !marks.is_empty() {
            admin.mark_sets(&marks).await?;
        }

        let renamings = plan.renamings(|names| ids[names.staging.as_str()]);
        if renamings.is_empty() {
            return Ok(());
        }

        self.meter.set("renaming the restored tables".to_owned());
        match admin.rename_tables(&renamings).await {
            // One change of the catalog cannot hold so many tables.
            Err(error) if error.reason == Reason::InvalidRequest => {
                self.meter.note(&format!("the tables get their names one at a time: {}", error.message));
            }
            renamed => return Ok(renamed?),
        }

        let is_member = |name: &String| plan.names().any(|names| names.set.is_some() && names.name == *name);
        let (of_sets, others): (Vec<_>, Vec<_>) =
            renamings.into_iter().partition(|renaming| is_member(&renaming.name) || is_member(&renaming.new_name));

        // Views come first. So after an interruption, no view in use follows a table that has lost its name.
        for Renaming { name: table, new_name, .. } in others {
            admin.alter_table(TableChange { table, new_name: Some(new_name), ..TableChange::default() }).await?;
        }
        // The tables of a set change their names only together.
        if !of_sets.is_empty() {
            admin.rename_tables(&of_sets).await?;
        }
        Ok(())
    }

    /// Waits until each view is ready or has stopped. Returns a sentence for each one that has stopped.
    pub(super) async fn wait_for_views(
        &self,
        plan: &RestorePlan<'_>,
        current: impl Fn(&Names) -> &String,
    ) -> Result<Vec<String>> {
        let mut stopped = Vec::new();
        for (at, view) in plan.views.iter().enumerate() {
            self.meter.set(format!("building {}: view {} of {}", view.names.name, at + 1, plan.views.len()));
            stopped.extend(self.wait_for_view(plan, &view.names.name, current(&view.names)).await?);
        }
        Ok(stopped)
    }

    async fn wait_for_view(&self, plan: &RestorePlan<'_>, name: &str, current: &str) -> Result<Option<String>> {
        let clock = Clock::system();
        let mut attempts = Attempts::within(&clock, VIEW_TIMEOUT, VIEW_POLL_INTERVAL);
        let mut answered = clock.now();
        loop {
            match self.client.admin().view(current).await.map_err(BackupError::from) {
                Ok(view) => {
                    answered = clock.now();
                    if let Some(bad) = view.lags.iter().flatten().flat_map(|lag| &lag.stopped_at).next() {
                        let staged = plan.names().find(|names| names.staging == bad.table);
                        let table = staged.map_or(&bad.table, |names| &names.name);
                        let key = text::show_within(&bad.key, Some(KEY_SHOWN_MAX));
                        let why = &bad.why;
                        return Ok(Some(format!(
                            "the view {name} has stopped at the document {key} of {table} ({why}): correct or delete \
                             the document, and the view continues"
                        )));
                    }

                    match view.state {
                        ViewState::Ready => return Ok(None),
                        ViewState::Paused => {
                            return Ok(Some(format!("the view {name} was paused: run `trivet view resume {name}`")));
                        }
                        ViewState::Building | ViewState::Rebuilding => {}
                    }
                }
                Err(error) if error.is_outage() && clock.now() < answered + VIEW_SILENCE_MAX => {}
                Err(error) => return Err(error.about(name)),
            }

            if !attempts.wait_for_next().await {
                let message =
                    format!("the view {name} is still being built: `trivet view describe {current}` says why");
                return Err(BackupError::new(Cause::Stalled, message));
            }
        }
    }
}
