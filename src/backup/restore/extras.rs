//! Restores rules and switches, roles, users and tokens, and settings. A restore never removes one that the backup lacks.
//!
//! Revocations stay in force. A cluster that is in use knows its users better than any backup, and otherwise the newest
//! backup knows them best. Only `--users` takes them from the restored moment.

use trivet_base::access::{Policy, PolicyChange};
use trivet_base::runtime::Clock;
use trivet_base::text;
use trivet_base::types::{Error, Reason, Rule, TableId};
use trivet_client::Client;
use trivet_client::leftovers::is_staging;
use trivet_wire::access::{AccessChange, AuditedTables, RoleInfo};
use trivet_wire::admin::{AccessEntry, RuleSwitch, RulesChange, SettingsChange};

use super::plan::{RestorePlan, is_internal_table};
use super::rules::{as_decided, switches};
use super::state::StateAtMoment;
use super::{Restore, RestoreRequest, gaps};
use crate::error::{BackupError, Cause, Result};
use crate::extras::{self, Access, Links, RULES, Rules, SETTINGS, Settings, USERS, title};
use crate::listing::Backups;
use crate::manifest::Backup;

/// The rules, roles, users, tokens, settings and links that a restore creates.
#[derive(Default)]
pub struct PlannedExtras {
    /// The rules that the cluster lacks or that are replaced.
    pub rules: Rules,
    /// Turns restored rules on or off where an emergency plan of the cluster would keep them in another state.
    switches: Vec<RuleSwitch>,
    /// The roles, users, tokens and audited tables that the cluster lacks, each with its kind and name.
    access: Vec<(&'static str, String, AccessCreation)>,
    /// The settings that the cluster lacks or that are replaced.
    pub settings: Settings,
    /// The links of the restored tables.
    pub links: Links,
}

/// The call that creates a part of the policy.
#[derive(Clone)]
pub enum AccessCreation {
    /// Creates a role, or audits tables.
    Change(AccessChange),
    /// Creates a user or a token.
    Import(AccessEntry),
}

impl Restore<'_> {
    /// Compares the other parts of the backup with the cluster, and checks that the cluster accepts the difference.
    pub(super) async fn plan_extras(
        &self,
        plan: &mut RestorePlan<'_>,
        backups: &Backups,
        state: &StateAtMoment<'_>,
        request: &RestoreRequest,
    ) -> Result<()> {
        let base = state.base;
        plan.extras = PlannedExtras::with_rules(self, base, request, &mut plan.notes).await?;
        if request.users {
            self.plan_users_of_moment(plan, backups, base).await?;
        }
        if !request.is_whole() {
            return Ok(());
        }
        if base.is_of_selection() && !base.manifest.extras.contains_key(USERS) {
            return Ok(());
        }

        let newest = backups.newest().unwrap_or(base);
        if !base.is_of_selection() {
            plan.gaps.extend(gaps::of_backup(state, newest, request.users));
        }
        if !request.users {
            self.plan_newest_users(plan, backups, newest).await?;
        }
        self.plan_settings(plan, base, request.replace).await?;
        self.plan_links(plan, base).await
    }

    /// Plans the users for `--users`. Entries that may have been revoked since are a gap.
    async fn plan_users_of_moment(&self, plan: &mut RestorePlan<'_>, backups: &Backups, base: &Backup) -> Result<()> {
        let absent = || BackupError::new(Cause::NotFound, "this backup has no users: leave out --users");
        let stored = extras::read(self.reader, base, USERS).await?.ok_or_else(absent)?;
        let failed = |error: Error| BackupError::from(error).about("--users");
        let policy = self.client.admin().export_access().await.map_err(failed)?;
        plan.extras.plan_access(stored, policy, &mut plan.notes).map_err(failed)?;

        let is_newest = backups.newest() == Some(base) && backups.damaged_after(base).next().is_none();
        let names: Vec<String> = plan.extras.access_names().collect();
        if !(names.is_empty() || is_newest && self.is_new_cluster(backups).await?) {
            plan.gaps.push(format!("--users brings back what may have been revoked since: {}", names.join(", ")));
        }
        Ok(())
    }

    /// Plans the users of the newest backup, if the cluster cannot have revoked them.
    async fn plan_newest_users(&self, plan: &mut RestorePlan<'_>, backups: &Backups, newest: &Backup) -> Result<()> {
        let left_out = |why: &str| format!("{} are left out: {why}", title(USERS));
        let is_own = newest.manifest.cluster == self.client.cluster().to_string();
        let stored = match extras::read::<Access>(self.reader, newest, USERS).await {
            Ok(stored) => stored.unwrap_or_default(),
            Err(_) if is_own => return Ok(()),
            Err(error) => {
                plan.gaps.push(left_out(&error.to_string()));
                return Ok(());
            }
        };
        if stored == Access::default() {
            return Ok(());
        }

        let mut found = PlannedExtras::default();
        let mut notes = Vec::new();
        let policy = self.client.admin().export_access().await;
        match policy.and_then(|policy| found.plan_access(stored, policy, &mut notes)) {
            Ok(()) => {}
            Err(error) if error.is_outage() => return Err(error.into()),
            Err(_) if is_own => return Ok(()),
            Err(error) => {
                plan.gaps.push(left_out(&error.message));
                return Ok(());
            }
        }

        let names = found.access_names().collect::<Vec<_>>().join(", ");
        let kept_out = format!("these may have been revoked since the backup, and only --users restores them: {names}");
        if found.access.is_empty()
            || (backups.damaged_after(newest).next().is_none() && self.is_new_cluster(backups).await?)
        {
            plan.extras.access = found.access;
            plan.notes.append(&mut notes);
        } else if is_own {
            plan.notes.push(kept_out);
        } else {
            plan.gaps.push(kept_out);
        }
        Ok(())
    }

    /// Whether the cluster shows no sign of use: it has no tables of programs, and no backup in the place.
    async fn is_new_cluster(&self, backups: &Backups) -> Result<bool> {
        let cluster = self.client.cluster().to_string();
        let tables = self.client.admin().tables().await?;
        let is_empty = tables
            .iter()
            .map(|details| &details.table)
            .all(|table| table.id == TableId::SYSTEM || is_internal_table(&table.name) || is_staging(&table.name));
        Ok(is_empty && backups.iter().all(|backup| backup.manifest.cluster != cluster))
    }

    /// Plans the settings that the cluster lacks, and with `replace` those that differ.
    async fn plan_settings(&self, plan: &mut RestorePlan<'_>, backup: &Backup, replace: bool) -> Result<()> {
        let mut set: Settings = extras::read(self.reader, backup, SETTINGS).await?.unwrap_or_default();
        if set.is_empty() {
            return Ok(());
        }

        let admin = self.client.admin();
        let checked = async {
            let existing = admin.stored_settings().await?;
            set.retain(|key, value| existing.get(key) != Some(&*value));
            for key in existing.keys().filter(|_| !replace) {
                if set.remove(key).is_some() {
                    plan.notes
                        .push(format!("the setting {key} stays as it is in the cluster, although the backup differs"));
                }
            }
            if !set.is_empty() {
                admin.change_settings(&SettingsChange { set: set.clone(), reset: Vec::new(), dry_run: true }).await?;
            }
            Ok::<(), Error>(())
        };

        match checked.await {
            Ok(()) => plan.extras.settings = set,
            Err(error) if error.is_outage() => return Err(error.into()),
            Err(error) => plan.gaps.push(format!("{} are left out: {}", title(SETTINGS), error.message)),
        }
        Ok(())
    }
}

impl PlannedExtras {
    /// The extras of a plan with only its rules.
    async fn with_rules(
        job: &Restore<'_>,
        backup: &Backup,
        request: &RestoreRequest,
        notes: &mut Vec<String>,
    ) -> Result<PlannedExtras> {
        let mut planned = PlannedExtras::default();

        if request.has_rules() {
            // Without the key, the rows cannot be restored either.
            let lacks_key = job.reader.keys.is_empty() && !backup.manifest.keys.is_empty();
            let advice = if lacks_key { "" } else { "\nto restore without the rules, add --no-rules" };
            let rules = plan_rules(job, backup, request.replace, notes).await;
            (planned.rules, planned.switches) = rules.map_err(|error| error.advise(advice))?;
        } else if !request.no_rules {
            // The restore does not need the file, so it may be damaged.
            let stored = extras::read::<Rules>(job.reader, backup, RULES).await.unwrap_or_default().unwrap_or_default();
            let existing = extras::rules_of(job.client).await?;
            let lacking = stored.keys().filter(|name| !existing.contains_key(*name)).count();
            if lacking > 0 {
                let rules = text::count(lacking, "rule");
                notes.push(format!(
                    "the cluster lacks {rules} of the backup; with --table, only --rules restores rules"
                ));
            }
        }
        Ok(planned)
    }

    /// Applies each creation to a copy of the cluster's policy, which makes the same checks as the cluster.
    fn plan_access(&mut self, stored: Access, mut policy: Policy, notes: &mut Vec<String>) -> Result<(), Error> {
        let mut all = Vec::new();
        for (name, role) in stored.roles {
            let info = RoleInfo { name: name.clone(), grants: role.grants.iter().map(Into::into).collect() };
            let creation = AccessCreation::Change(AccessChange::CreateRole(info));
            all.push(("role", name.clone(), PolicyChange::CreateRole(name, role.grants), creation));
        }
        for (name, user) in stored.users {
            let creation = AccessCreation::Import(AccessEntry::User((name.clone(), user.clone()).into()));
            all.push(("user", name.clone(), PolicyChange::CreateUser(name, user), creation));
        }
        for (name, token) in stored.tokens {
            let creation = AccessCreation::Import(AccessEntry::Token((name.clone(), token.clone()).into()));
            all.push(("token", name.clone(), PolicyChange::CreateToken(name, token), creation));
        }

        // A change replaces the whole list of audited tables, so each one repeats the earlier patterns.
        let mut patterns = policy.settings.audited.clone();
        for pattern in stored.audited.into_iter().filter(|pattern| !policy.settings.audited.contains(pattern)) {
            patterns.push(pattern.clone());
            let creation = AccessCreation::Change(AccessChange::Audit(AuditedTables { patterns: patterns.clone() }));
            all.push(("audit pattern", pattern, PolicyChange::Audit(patterns.clone()), creation));
        }

        for (kind, name, change, creation) in all {
            // Only logins depend on the time.
            match policy.changed(change, 0) {
                Ok(next) if next == policy => {}
                Ok(next) => {
                    policy = next;
                    self.access.push((kind, name, creation));
                }
                Err(error) if error.reason == Reason::KeyTaken => {
                    notes.push(format!("the {kind} {name} stays as it is in the cluster, although the backup differs"));
                }
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// The roles, users and tokens, each as its kind and name.
    pub fn access_names(&self) -> impl Iterator<Item = String> {
        self.access.iter().map(|(kind, name, _)| format!("{kind} {name}"))
    }

    /// The number of roles, of users and of tokens, if there are any.
    pub fn access_summary(&self) -> Option<String> {
        let kinds = self.access.chunk_by(|one, other| one.0 == other.0).map(|all| text::count(all.len(), all[0].0));
        Some(kinds.collect::<Vec<_>>().join(", ")).filter(|summary| !summary.is_empty())
    }

    /// The request that restores the rules, if there are any.
    pub(super) fn rules_change(&self) -> Result<Option<RulesChange>> {
        if self.rules.is_empty() {
            return Ok(None);
        }
        let definitions = extras::encode(&self.rules)?;
        Ok(Some(RulesChange { definitions, switches: self.switches.clone(), ..RulesChange::default() }))
    }

    /// The request that restores the settings, if there are any.
    pub(super) fn settings_change(&self) -> Option<SettingsChange> {
        (!self.settings.is_empty()).then(|| SettingsChange {
            set: self.settings.clone(),
            reset: Vec::new(),
            dry_run: false,
        })
    }

    /// The calls that restore the roles, users and tokens.
    pub(super) fn creations(&self) -> impl Iterator<Item = AccessCreation> {
        self.access.iter().map(|(_, _, creation)| creation.clone())
    }

    /// Creates the rules, roles, users, tokens and settings.
    pub async fn apply(&self, client: &Client) -> Result<()> {
        let admin = client.admin();
        if let Some(change) = self.rules_change()? {
            admin.apply_rules(change).await.map_err(|error| BackupError::from(error).about("the rules"))?;
        }

        for (kind, name, creation) in &self.access {
            let created = match creation.clone() {
                AccessCreation::Change(change) => admin.change_access(change).await.map(drop),
                AccessCreation::Import(entry) => admin.import_access(entry).await,
            };
            created.map_err(|error| BackupError::from(error).about(format!("the {kind} {name}")))?;
        }

        if let Some(change) = self.settings_change() {
            admin.change_settings(&change).await.map_err(|error| BackupError::from(error).about(title(SETTINGS)))?;
        }
        Ok(())
    }
}

/// Returns the rules to restore and their switches, after a dry run in the cluster.
async fn plan_rules(
    job: &Restore<'_>,
    backup: &Backup,
    replace: bool,
    notes: &mut Vec<String>,
) -> Result<(Rules, Vec<RuleSwitch>)> {
    let Some(saved) = extras::read::<Rules>(job.reader, backup, RULES).await? else {
        notes.push("an older release took this backup, so it has no rules and switches: apply them again".to_owned());
        return Ok((Rules::new(), Vec::new()));
    };

    let now_ms = Clock::system().wall_ms();
    let saved = as_decided(saved, now_ms)?;
    let existing = as_decided(extras::rules_of(job.client).await?, now_ms)?;
    let stays_on = |(name, rule): &(&String, &Rule)| rule.plan.is_some() && rule.on && !saved.contains_key(*name);
    for (name, _) in existing.iter().filter(stays_on) {
        notes.push(format!("the plan {name} is not in the backup and stays on: `trivet rule off {name}` ends it"));
    }

    let mut rules = saved.clone();
    rules.retain(|name, rule| existing.get(name) != Some(&*rule));
    let differing: Vec<&str> = existing.keys().filter(|name| rules.contains_key(*name)).map(String::as_str).collect();
    if !replace && !differing.is_empty() {
        notes.push(format!("rules that differ from the backup, and stay as they are: {}", differing.join(", ")));
        rules.retain(|name, _| !existing.contains_key(name));
    }

    if !rules.is_empty() {
        rules.iter().try_for_each(|(name, rule)| rule.check(name))?;
        // A dry run of rules with effects takes ten seconds. Plain switches check the right and the number at once.
        let switches: Rules = rules.keys().map(|name| (name.clone(), Rule::default())).collect();
        let change = RulesChange { definitions: extras::encode(&switches)?, dry_run: true, ..RulesChange::default() };
        job.client.admin().apply_rules(change).await?;
    }

    let switches = switches(&rules, &saved, &existing, now_ms);
    Ok((rules, switches))
}
