//! Restores each set whole or not at all, and gives the restored members their marks.
//!
//! A name belongs to a set if the cluster or the backup marks it. So the rule also holds for a backup without marks. A copy
//! under another name belongs to no set.

use std::collections::{BTreeMap, BTreeSet};

use trivet_base::catalog::tables_of_view;
use trivet_base::types::SetMember;
use trivet_client::leftovers::is_staging;

use super::RestoreRequest;
use super::plan::{ExistingTables, Names, RestorePlan};
use super::state::StateAtMoment;
use crate::error::{BackupError, Cause, Result};

/// The members of sets that a backup and a cluster know.
pub(super) struct KnownSets<'k> {
    state: &'k StateAtMoment<'k>,
    existing: &'k ExistingTables,
    /// The marks of tables, by name. That of the cluster takes precedence.
    tables: BTreeMap<&'k str, &'k SetMember>,
    /// The same for views.
    views: BTreeMap<&'k str, &'k SetMember>,
}

impl<'k> KnownSets<'k> {
    pub(super) fn of(state: &'k StateAtMoment<'k>, existing: &'k ExistingTables) -> KnownSets<'k> {
        let tables = state.tables.iter().map(|table| (&table.name, &table.settings.set, false));
        let views = state.views.iter().map(|view| (&view.name, &view.set, true));
        let present = existing.values().map(|table| (&table.name, &table.set, table.view.is_some()));

        let mut known = KnownSets { state, existing, tables: BTreeMap::new(), views: BTreeMap::new() };
        for (name, member, is_view) in tables.chain(views).chain(present) {
            let marks = if is_view { &mut known.views } else { &mut known.tables };
            marks.extend(member.as_ref().filter(|_| !is_staging(name)).map(|member| (name.as_str(), member)));
        }
        known
    }

    /// Adds the other members of each set whose protected table the request restores under its own name. A table that
    /// any client may write brings no others, because its user hardly means to replace them.
    pub(super) fn complete(&self, request: &RestoreRequest, notes: &mut Vec<String>) -> RestoreRequest {
        let own_names = request.tables.iter().filter(|(name, new)| name == new);
        let named = own_names.filter_map(|(name, _)| self.tables.get(name.as_str()));
        let sets: BTreeSet<&str> = named.filter(|member| member.protected).map(|member| member.set.as_str()).collect();

        let mut completed = request.clone();
        for set in sets {
            let has_table = |name: &str| self.tables_of(set).contains(name) && self.state.table(name).is_some();
            let tables = self.tables_of(set).into_iter().filter(|name| has_table(name));

            // A view that the cluster has is built again with its present definition.
            let views = self.state.views.iter().filter(|view| {
                let is_member = view.set.as_ref().is_some_and(|member| member.set == set);
                is_member && !self.existing.contains_key(&view.name) && tables_of_view(&view.definition).all(has_table)
            });

            let is_named = |name: &str| request.tables.iter().any(|(own, new)| own == name || new == name);
            let added: Vec<&str> =
                tables.chain(views.map(|view| view.name.as_str())).filter(|name| !is_named(name)).collect();
            if !added.is_empty() {
                notes.push(format!("the restore takes the set {set} whole, so it also has {}", added.join(", ")));
            }
            completed.tables.extend(added.into_iter().map(|name| (name.to_owned(), name.to_owned())));
        }
        completed
    }

    /// Refuses a plan that has only a part of a set. A table that the backup lacks is a gap, unless it is protected and
    /// would stay.
    pub(super) fn check_whole(&self, plan: &mut RestorePlan<'_>, request: &RestoreRequest) -> Result<()> {
        for (set, restored) in self.restored_sets(plan) {
            let tables = self.tables_of(set);
            let is_planned = |name: &str| plan.tables.iter().any(|table| table.names.name == name);
            let (left_out, lacking): (Vec<&str>, Vec<&str>) = tables
                .iter()
                .copied()
                .filter(|name| !is_planned(name))
                .partition(|name| self.state.table(name).is_some());

            let refusal = |cause: String, remedy: String| {
                let message = format!(
                    "{restored} belongs to the set {set}, which is only restored whole, but {cause}: {remedy}, or \
                     restore a copy with --table {restored}=NEW_NAME"
                );
                Err(BackupError::new(Cause::Refused, message))
            };
            let stays = |name: &&str| self.existing.get(*name).is_some_and(|table| table.is_protected());
            if lacking.iter().any(stays) {
                return refusal(format!("the backup lacks {}", lacking.join(", ")), "use another backup".to_owned());
            }
            if !left_out.is_empty() {
                let options: Vec<String> = left_out.iter().map(|name| format!("--table {name}")).collect();
                let remedy = match request.tables.is_empty() {
                    true => "name all of its tables or none after --without".to_owned(),
                    false => format!("add {}", options.join(" ")),
                };
                return refusal(format!("the command leaves out {}", left_out.join(", ")), remedy);
            }
            if !lacking.is_empty() {
                let lacking = lacking.join(", ");
                plan.gaps
                    .push(format!("the tables of the set {set} may not match, because the backup lacks {lacking}"));
            }
        }
        Ok(())
    }

    /// Gives the members of the restored sets their marks.
    pub(super) fn mark(&self, plan: &mut RestorePlan<'_>) {
        let sets = self.restored_sets(plan);
        for table in &mut plan.tables {
            table.names.set = self.mark_of(&self.tables, &table.names).cloned();
            table.default_ttl = table.default_ttl.filter(|_| !table.names.is_protected());
        }
        for view in &mut plan.views {
            let member = self.mark_of(&self.views, &view.names);
            view.names.set = member.filter(|member| sets.contains_key(member.set.as_str())).cloned();
        }
    }

    /// The sets of which the plan has a table, each with the name of one such table.
    fn restored_sets(&self, plan: &RestorePlan<'_>) -> BTreeMap<&'k str, String> {
        let names = plan.tables.iter().rev().map(|table| &table.names);
        names.filter_map(|names| Some((self.mark_of(&self.tables, names)?.set.as_str(), names.name.clone()))).collect()
    }

    /// The mark that goes with the name of a restored table or view.
    fn mark_of(&self, marks: &BTreeMap<&'k str, &'k SetMember>, names: &Names) -> Option<&'k SetMember> {
        let replaces_member = self.existing.get(&names.name).is_some_and(|former| former.set.is_some());
        marks.get(names.name.as_str()).copied().filter(|_| replaces_member || names.name == names.original)
    }

    /// The names of all tables of a set, including dropped ones.
    fn tables_of(&self, set: &str) -> BTreeSet<&'k str> {
        let mut names = BTreeSet::new();
        for (&name, &member) in self.tables.iter().filter(|(_, member)| member.set == set) {
            names.insert(name);
            names.extend(member.protected_tables.iter().map(String::as_str));
        }
        names
    }
}
