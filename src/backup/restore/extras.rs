//! Restores rules and switches, and roles, users and tokens. A restore never removes one that the backup lacks.

use trivet_base::access::{Policy, PolicyChange};
use trivet_base::runtime::Clock;
use trivet_base::text;
use trivet_base::types::{Error, Reason, Rule};
use trivet_client::Client;
use trivet_wire::access::{AccessChange, AuditedTables, RoleInfo};
use trivet_wire::admin::{AccessEntry, RuleSwitch, RulesChange};

use super::rules::{as_decided, switches};
use super::{Restore, RestoreRequest};
use crate::error::{BackupError, Cause, Result};
use crate::extras::{self, Access, RULES, Rules, USERS};
use crate::manifest::Backup;

/// The rules, roles, users and tokens that a restore creates.
#[derive(Default)]
pub struct PlannedExtras {
    /// The rules that the cluster lacks or that are replaced.
    pub rules: Rules,
    /// Turns restored rules on or off where an emergency plan of the cluster would keep them in another state.
    switches: Vec<RuleSwitch>,
    /// The roles, users, tokens and audited tables that the cluster lacks, each with its kind and name.
    access: Vec<(&'static str, String, AccessCreation)>,
}

/// The call that creates a part of the policy.
#[derive(Clone)]
pub enum AccessCreation {
    /// Creates a role, or audits tables.
    Change(AccessChange),
    /// Creates a user or a token.
    Import(AccessEntry),
}

impl PlannedExtras {
    /// Compares the backup with the cluster, and checks that the cluster accepts the difference.
    pub async fn plan(
        job: &Restore<'_>,
        backup: &Backup,
        request: &RestoreRequest,
        notes: &mut Vec<String>,
    ) -> Result<PlannedExtras> {
        let mut planned = PlannedExtras::default();
        let is_whole = request.tables.is_empty();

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

        if request.users {
            let message = "this backup has no users: only `trivet backup --users` includes them".to_owned();
            let stored =
                extras::read(job.reader, backup, USERS).await?.ok_or(BackupError::new(Cause::NotFound, message))?;
            let policy =
                job.client.admin().export_access().await.map_err(|error| BackupError::from(error).about("--users"))?;
            planned.plan_access(stored, policy, notes).map_err(|error| BackupError::from(error).about("--users"))?;
        } else if is_whole && backup.manifest.extras.contains_key(USERS) {
            notes.push("roles, users and tokens are left out; --users restores them".to_owned());
        } else if is_whole && job.client.admin().who_am_i().await.is_ok_and(|caller| caller.enforced) {
            notes.push("this backup has no roles, users and tokens; `trivet backup --users` includes them".to_owned());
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

    /// The calls that restore the roles, users and tokens.
    pub(super) fn creations(&self) -> impl Iterator<Item = AccessCreation> {
        self.access.iter().map(|(_, _, creation)| creation.clone())
    }

    /// Creates the rules, roles, users and tokens.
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
