//! Creates tables, views, rules, users, settings and links from backups.
//!
//! A restore first plans and checks, and changes nothing. Then it fills tables under staging names. At the end, one
//! change of the catalog gives all tables and views their names. So no program sees an incomplete table, and the same
//! command finds the staging tables after an interruption and continues.
//!
//! | file | job |
//! |---|---|
//! | `state` | which tables and views existed at a moment, and which backups contain them |
//! | `between` | refuses a moment whose rows are not known, and notes what else has changed between two backups |
//! | `plan` | selects from them, and chooses names |
//! | `sets` | restores each set whole, with its marks |
//! | `fingerprint` | the settings of a table as a part of its staging name |
//! | `check` | checks a plan against the files and the cluster |
//! | `locality` | restores families and owners |
//! | `access` | checks rights and approvals, and proposes the restore |
//! | `rows` | reads the rows of a table from a chain of backups, writes them, and compares them |
//! | `extras` | restores rules, users and settings |
//! | `links` | restores links, paused |
//! | `gaps` | finds the parts that a backup lacks |
//! | `rules` | decides in which state rules are restored |
//! | `timeouts` | holds the timeouts of checkouts |
//! | `apply` | executes a plan |

mod access;
mod apply;
mod between;
mod check;
mod erasures;
mod extras;
mod fingerprint;
mod gaps;
mod links;
mod locality;
mod plan;
mod rows;
mod rules;
mod sets;
mod state;
#[cfg(test)]
mod tests;
mod timeouts;

use futures::future::BoxFuture;
use trivet_base::runtime::Clock;
use trivet_base::types::{Class, Timestamp};
use trivet_client::Client;

pub use self::apply::Restored;
pub use self::plan::{Names, RestorePlan};
use super::damage::DamageSurvey;
use super::extras::{RULES, USERS};
use super::listing::Backups;
use super::manifest::Backup;
use super::meter::Meter;
use super::rows::BackupReader;
use crate::error::{BackupError, Cause, Result};

/// What to restore. The default is everything in the newest backup.
#[derive(Clone, Debug, Default)]
pub struct RestoreRequest {
    /// The tables and views, each with its name in the backup and its new name; none for all.
    pub tables: Vec<(String, String)>,
    /// The tables and views to leave out.
    pub without: Vec<String>,
    /// The moment to restore.
    pub as_of: Option<Timestamp>,
    /// Whether `as_of` is known to be a version. Otherwise the last version of a millisecond means that time.
    pub as_of_is_version: bool,
    /// The number of shards to start with. Range tables get at most as many as they had.
    pub shards: Option<u32>,
    /// Whether to replace existing tables, views, rules and settings.
    pub replace: bool,
    /// Whether to restore the rules even if `tables` is not empty.
    pub rules: bool,
    /// Whether to leave out the rules.
    pub no_rules: bool,
    /// Whether to restore the roles, users and tokens of the moment, even if they may have been revoked since.
    pub users: bool,
    /// Whether to leave out users, settings and links, as a drill does.
    pub data_only: bool,
    /// Whether the user accepts the [gaps](RestorePlan::gaps) of the plan.
    pub accepts_gaps: bool,
    /// The class of the client's calls, if it is not `bulk`. Rules can depend on it.
    pub call_class: Option<Class>,
    /// The end user of the client's calls. Rules can depend on it.
    pub end_user: Option<String>,
}

impl RestoreRequest {
    /// Whether the rules are restored.
    fn has_rules(&self) -> bool {
        self.rules || (self.tables.is_empty() && !self.no_rules)
    }

    /// Whether users, settings and links are restored.
    fn is_whole(&self) -> bool {
        self.tables.is_empty() && !self.data_only
    }
}

/// A restore from one place into one cluster.
pub struct Restore<'a> {
    /// The client of the cluster that receives the tables.
    pub client: &'a Client,
    /// Reads and decrypts the files of the backups.
    pub reader: &'a BackupReader,
    /// Receives the notes and the current activity.
    pub meter: &'a Meter,
}

impl Restore<'_> {
    /// Plans a restore and makes all checks. Changes nothing.
    pub fn prepare<'a, 'b: 'a>(
        &'a self,
        backups: &'b Backups,
        request: &'a RestoreRequest,
    ) -> BoxFuture<'a, Result<RestorePlan<'b>>> {
        Box::pin(async move {
            if request.as_of.is_none() {
                state::check_one_primary(backups)?;
            }
            self.plan_or_advise(backups, request).await
        })
    }

    /// Plans a restore. If the backup cannot be read, the error names the last one that can.
    async fn plan_or_advise<'b>(&self, backups: &'b Backups, request: &RestoreRequest) -> Result<RestorePlan<'b>> {
        match self.plan_and_check(backups, request).await {
            Err(error) if matches!(error.cause, Cause::Damaged | Cause::NewerFormat) => {
                let advice = match self.last_undamaged(backups, request).await {
                    Ok(Some(backup)) => {
                        format!("to restore the last undamaged backup, add --as-of {}", state::time_of(backup))
                    }
                    Ok(None) => "no earlier backup has all of this undamaged".to_owned(),
                    Err(_) => return Err(error),
                };
                Err(error.advise(format!("\n{advice}")))
            }
            prepared => prepared,
        }
    }

    /// The last backup up to the requested moment in which all that the request selects is undamaged.
    async fn last_undamaged<'b>(&self, backups: &'b Backups, request: &RestoreRequest) -> Result<Option<&'b Backup>> {
        let has_table = |name: &str| {
            let is_named = request.tables.is_empty() || request.tables.iter().any(|(named, _)| named == name);
            is_named && request.without.iter().all(|left_out| left_out != name)
        };
        let has_extra = |kind: &str| match kind {
            RULES => request.has_rules(),
            USERS => request.users,
            _ => request.is_whole(),
        };

        let mut survey = DamageSurvey::new(self.reader, backups, self.meter);
        for backup in backups.iter().rev() {
            let is_candidate = request.as_of.is_none_or(|moment| backup.version <= moment)
                && request.tables.iter().all(|(name, _)| backup.contains(name));
            if is_candidate && survey.is_restorable(backup, has_table, has_extra).await? {
                return Ok(Some(backup));
            }
        }
        Ok(None)
    }

    async fn plan_and_check<'b>(&self, backups: &'b Backups, request: &RestoreRequest) -> Result<RestorePlan<'b>> {
        self.meter.set("planning the restore".to_owned());
        let mut state = state::StateAtMoment::at(backups, &self.reader.place, request)?;
        request.tables.iter().for_each(|(name, _)| state.include_later_view(name));

        let mut plan = RestorePlan::new(self, backups, &state, request).await?;
        plan.accepts_gaps = request.accepts_gaps;
        self.plan_extras(&mut plan, backups, &state, request).await?;
        if request.has_rules() {
            plan.notes.extend(between::rules_note(self, &state).await);
        }

        self.check(&mut plan, request).await?;
        self.plan_timeouts(&mut plan, &state).await?;
        Ok(plan)
    }

    /// Reads the backups, plans the restore, and executes the plan.
    pub async fn run(&self, request: &RestoreRequest) -> Result<Restored> {
        let backups = Backups::load(&self.reader.place).await?;
        let plan = self.prepare(&backups, request).await?;
        self.apply(&plan).await
    }

    /// Restores the newest backup into an empty cluster, and compares all rows and rules with the backup.
    pub async fn drill(&self, backups: &Backups) -> Result<Restored> {
        let request = RestoreRequest { data_only: true, ..RestoreRequest::default() };
        let plan = Box::pin(self.plan_or_advise(backups, &request)).await?;
        let mut restored = Restored::of(&plan);
        let ids = Box::pin(self.fill(&plan, &mut restored)).await?;

        // The nodes write to some tables by themselves, but only under their real names.
        for table in &plan.tables {
            self.compare(table, &table.names.staging).await?;
        }
        self.publish(&plan, &ids).await?;
        restored.failed_views.extend(self.wait_for_views(&plan, |names| &names.name).await?);

        // A rule could refuse the calls above, so the rules come last.
        plan.extras.apply(self.client).await?;
        let found = super::extras::rules_of(self.client).await?;
        let now_ms = Clock::system().wall_ms();
        if rules::as_decided(found, now_ms)? != rules::as_decided(plan.extras.rules.clone(), now_ms)? {
            return Err(BackupError::new(Cause::Damaged, "the rules differ after the restore"));
        }
        Ok(restored)
    }
}
