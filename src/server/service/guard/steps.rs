//! Which requests need approval, and the step of a plan that each of them is.
//!
//! A step has the request decoded and encoded again, so equal requests are equal steps whatever library has sent them.
//! It has no password and no hash. `methods` assigns the summaries of this file to the methods.

use trivet_base::access::PlanStep;
use trivet_base::catalog::change::{name_of_next, unknown_table};
use trivet_base::catalog::{Directory, RowKey};
use trivet_base::types::{Error, LINKS_TABLE, LinkId, MirrorChange, Reason, Result};
use trivet_client::leftovers::is_staging;
use trivet_client::queue::{LEASES_TABLE, table_of_queue};
use trivet_projection::Definition;
use trivet_wire::access::AccessChange;
use trivet_wire::proto::v1;

use super::record::{ApprovalRule, decode};
use super::{methods, mirror};

/// The method that wraps a request of another method. It needs approval if that request does.
pub(super) const RUN_STEP: &str = "/trivet.v1.Apply/RunStep";
/// What a plan stores instead of a password or a hash.
const SECRET: &str = "(not stored: the proposer chooses it)";

/// What a request that needs approval does.
pub struct StepSummary {
    /// The effect in a few words. It can contain any text of the caller.
    pub title: String,
    objects: Vec<String>,
    reads: Vec<String>,
    /// A table that the request needs to exist (true) or to be absent (false).
    table_must_exist: Option<(String, bool)>,
}

/// The step that a request is. `None` if the request needs no approval.
pub fn step_of(method: &str, request: &[u8], now_ms: u64) -> Result<Option<(PlanStep, StepSummary)>> {
    let read_step = match methods::find(method).map(|record| record.approval) {
        Some(ApprovalRule::Required(read_step)) => read_step,
        Some(ApprovalRule::OfInnerRequest) => {
            let call = decode::<v1::RunStepRequest>(request)?.step.and_then(|step| step.call());
            return call.map_or(Ok(None), |(method, request)| step_of(method, &request, now_ms));
        }
        Some(ApprovalRule::Exempt) => return Ok(None),
        None if names_exempt_method(method) => return Ok(None),
        None => {
            return Err(Error::invalid("a plan cannot have this method: name a path such as /trivet.v1.Table/Drop"));
        }
    };

    let Some((request, summary)) = read_step(request, now_ms)? else { return Ok(None) };
    let objects = summary.objects.clone();
    let reads = summary.reads.clone();
    Ok(Some((PlanStep { method: method.to_owned(), request, objects, reads }, summary)))
}

/// A proposal may name a method that needs no approval with any number of leading slashes.
fn names_exempt_method(name: &str) -> bool {
    let path = format!("/{}", name.trim_start_matches('/'));
    methods::find(&path).is_some_and(|record| matches!(record.approval, ApprovalRule::Exempt))
}

/// The setup of orders. It creates only what is missing, so it depends on no table.
pub(super) fn set_up_orders() -> StepSummary {
    StepSummary::new("create the missing tables and views of orders", [])
}

impl StepSummary {
    /// A change of these rows of the catalog.
    pub(super) fn new(title: impl Into<String>, rows: impl IntoIterator<Item = RowKey>) -> StepSummary {
        let objects = rows.into_iter().map(|row| String::from_utf8_lossy(&row.encode()).into_owned()).collect();
        StepSummary { title: title.into(), objects, reads: Vec::new(), table_must_exist: None }
    }

    /// A change of tables. The first one must exist, or be absent.
    pub(super) fn of_tables(title: String, tables: &[&str], must_exist: bool) -> StepSummary {
        // The replacement of a view belongs to the state of that view.
        let replaced = tables.iter().filter_map(|table| table.strip_suffix(name_of_next("").as_str()));
        let objects =
            tables.iter().copied().chain(replaced).flat_map(|table| [format!("table/{table}"), id_of(table)]).collect();
        let table_must_exist = tables.first().map(|&table| (table.to_owned(), must_exist));
        StepSummary { title, objects, reads: Vec::new(), table_must_exist }
    }

    /// Ties the approval to the tables that have these names. The request does not replace them.
    fn tied_to(mut self, tables: impl IntoIterator<Item = impl AsRef<str>>) -> StepSummary {
        self.reads = tables.into_iter().map(|table| id_of(table.as_ref())).collect();
        self.objects.retain(|object| !self.reads.contains(object));
        self
    }

    /// Adds the table whose family the request joins, if any. That table changes too if it has no family yet.
    fn beside(mut self, table: &str) -> StepSummary {
        if !table.is_empty() {
            self.objects.push(format!("table/{table}"));
            self.reads.push(id_of(table));
        }
        self
    }

    /// Fails as the request would, if its table exists or is missing. Programs that create their tables at each start
    /// rely on this error.
    pub(super) fn check_table(&self, directory: &Directory) -> Result<()> {
        match &self.table_must_exist {
            Some((table, true)) if !directory.name_is_taken(table) => Err(unknown_table(table)),
            Some((table, false)) if directory.name_is_taken(table) => {
                Err(Error::new(Reason::TableExists, format!("there is a table {table} already")))
            }
            _ => Ok(()),
        }
    }
}

/// The object that says which table has a name.
fn id_of(table: &str) -> String {
    format!("table-id/{table}")
}

/// Queues, leases and link runners create their tables on first use, when no second user is present.
pub(super) fn create_table(request: &v1::CreateTableRequest) -> Option<StepSummary> {
    let name = request.name.as_str();
    // The plan of a restore renames its staging tables, so it would go stale unless it also creates them.
    let is_queue = name.starts_with(&table_of_queue("")) && !is_staging(name);
    let is_automatic = ([LEASES_TABLE, LINKS_TABLE].contains(&name) || is_queue) && request.beside().is_empty();
    (!request.dry_run && !is_automatic)
        .then(|| StepSummary::of_tables(format!("create table {name}"), &[name], false).beside(request.beside()))
}

pub(super) fn remove(verb: &str, name: &str, dry_run: bool) -> Option<StepSummary> {
    (!dry_run).then(|| StepSummary::of_tables(format!("{verb} {name}, which deletes all its rows"), &[name], true))
}

pub(super) fn drop_table(request: &v1::DropTableRequest) -> Option<StepSummary> {
    let verb = if request.accept_loss { "accept the loss of transactions in other tables, and drop" } else { "drop" };
    remove(verb, &request.name, request.dry_run)
}

pub(super) fn alter_table(request: &v1::AlterTableRequest) -> Option<StepSummary> {
    let name = request.name.as_str();
    let summary = match request.new_name.as_deref() {
        Some(new_name) => StepSummary::of_tables(format!("rename {name} to {new_name}"), &[name, new_name], true),
        None => StepSummary::of_tables(format!("alter {name}"), &[name], true).tied_to([name]),
    };
    (!request.dry_run).then(|| summary.beside(request.beside()))
}

/// A restore proposes its plan before its staging tables have ids. The objects of the step tie it to these tables.
pub(super) fn rename_tables(request: &mut v1::RenameTablesRequest) -> Option<StepSummary> {
    for staged in request.tables.iter_mut().filter(|table| is_staging(&table.name)) {
        staged.id = 0;
    }

    let names: Vec<&str> = request.tables.iter().flat_map(|one| [one.name.as_str(), one.new_name.as_str()]).collect();
    (!names.is_empty()).then(|| StepSummary::of_tables("rename tables".into(), &names, true))
}

pub(super) fn mark_sets(request: &v1::MarkSetsRequest) -> Option<StepSummary> {
    let names: Vec<&str> = request.marks.iter().map(|mark| mark.name.as_str()).collect();
    (!names.is_empty()).then(|| StepSummary::of_tables("mark the members of sets".into(), &names, true).tied_to(&names))
}

pub(super) fn create_view(request: &v1::CreateViewRequest) -> Result<Option<StepSummary>> {
    let definition = Definition::parse_without_expressions(&request.definition)?;
    let name = &definition.name;
    let title = format!("{} view {name}", if request.replace { "replace" } else { "create" });
    Ok((!request.dry_run)
        .then(|| StepSummary::of_tables(title, &[name.as_str()], request.replace).tied_to(definition.source_tables())))
}

/// A request that only turns rules on or off needs no approval.
pub(super) fn apply_rules(request: &v1::ApplyRulesRequest, now_ms: u64) -> Result<Option<StepSummary>> {
    let defined = trivet_node::rules::parse(&request.definitions, now_ms)?.into_keys();
    let names: Vec<String> = defined.chain(request.drop.iter().cloned()).collect();
    if request.dry_run || names.is_empty() {
        return Ok(None);
    }

    let title = format!("change rules: {}", names.join(", "));
    let switched = request.switches.iter().map(|switch| switch.name.clone());
    Ok(Some(StepSummary::new(title, names.into_iter().chain(switched).map(RowKey::Rule))))
}

/// A plan stores only a valid definition, because another one may contain a secret.
pub(super) fn create_link(request: &mut v1::CreateLinkRequest) -> Result<Option<StepSummary>> {
    if request.dry_run.is_some() {
        return Ok(None);
    }
    let link = request.link()?;
    *request = v1::CreateLinkRequest {
        alter: request.alter,
        restored: request.restored,
        ..v1::CreateLinkRequest::of(&request.name, &link)
    };

    let verb = if request.alter { "alter" } else { "create" };
    let summary = StepSummary::new(format!("{verb} link {}", request.name), [RowKey::Link(request.name.clone())]);
    Ok(Some(summary.tied_to(link.table_names())))
}

pub(super) fn change_link(request: &v1::ChangeLinkRequest) -> Option<StepSummary> {
    use v1::LinkAction::{Dismiss, Drop, Pause, Resume, Retry, Sweep, Unspecified, Verify};
    match request.action() {
        Drop => Some(StepSummary::new(format!("drop link {}", request.name), [RowKey::Link(request.name.clone())])),
        Unspecified | Pause | Resume | Sweep | Retry | Verify | Dismiss => None,
    }
}

/// The approval of a mirror covers its cluster, also if `mirror create` is repeated and draws another number.
pub(super) fn change_mirror(request: &mut v1::ChangeMirrorRequest) -> Result<Option<StepSummary>> {
    let mut change = request.decoded()?;
    if let MirrorChange::Accept { pair, .. } = &mut change {
        *pair = 0;
    }
    *request = v1::ChangeMirrorRequest::new(LinkId(request.link), &change);
    Ok(mirror::title(&change).map(|title| StepSummary::new(title, [RowKey::Mirror])))
}

pub(super) fn change_settings(request: &v1::ChangeSettingsRequest) -> Option<StepSummary> {
    let keys: Vec<String> = request.set.iter().map(|setting| &setting.key).chain(&request.reset).cloned().collect();
    let title = format!("change settings: {}", keys.join(", "));
    (!request.dry_run && !keys.is_empty()).then(|| StepSummary::new(title, keys.into_iter().map(RowKey::Setting)))
}

pub(super) fn change_access(request: &mut v1::AccessChange) -> Option<StepSummary> {
    if let Some(AccessChange::CreateUser(user) | AccessChange::AlterUser(user)) = &mut request.change {
        user.password = user.password.take().map(|_| SECRET.into());
    }

    Some(match request.change.as_ref()? {
        AccessChange::CreateRole(role) => of_access("create", "role", &role.name),
        AccessChange::Grant(role) => of_access("grant rights to", "role", &role.name),
        AccessChange::Revoke(role) => of_access("revoke rights from", "role", &role.name),
        AccessChange::DropRole(name) => of_access("drop", "role", name),
        AccessChange::CreateUser(user) => of_access("create", "user", &user.name),
        AccessChange::AlterUser(user) => of_access("alter", "user", &user.name),
        AccessChange::DropUser(name) => of_access("drop", "user", name),
        AccessChange::CreateToken(token) => of_access("create", "token", &token.name),
        AccessChange::RenewToken(token) => of_access("renew", "token", &token.name),
        AccessChange::RevokeToken(name) => of_access("revoke", "token", name),
        AccessChange::Audit(_) => {
            StepSummary { objects: vec!["audit".into()], ..StepSummary::new("set the audited tables", []) }
        }
        // While approvals are on, authentication is enforced, and the catalog refuses to relax it.
        AccessChange::Enforce(_) => return None,
    })
}

pub(super) fn import_access(request: &mut v1::ImportAccessRequest) -> Option<StepSummary> {
    use v1::import_access_request::Entry;
    Some(match request.entry.as_mut()? {
        Entry::User(user) => {
            user.password_hash = user.password_hash.take().map(|_| SECRET.into());
            of_access("import", "user", &user.name)
        }
        Entry::Token(token) => {
            token.hash = SECRET.into();
            of_access("import", "token", &token.name)
        }
    })
}

fn of_access(verb: &str, kind: &str, name: &str) -> StepSummary {
    StepSummary::new(format!("{verb} {kind} {name}"), [RowKey::Access(format!("{kind}/{name}"))])
}

#[cfg(test)]
mod tests {
    use prost::Message;

    use super::*;

    #[test]
    pub(super) fn a_step_has_no_secret_and_no_unknown_field() {
        let step = |password: Option<&str>, appended: &[u8]| {
            let user = v1::UserChange { name: "eve".into(), roles: Vec::new(), password: password.map(Into::into) };
            let request = v1::AccessChange { change: Some(AccessChange::AlterUser(user)) }.encode_to_vec();
            step_of("/trivet.v1.Auth/Change", &[&request[..], appended].concat(), 0).expect("valid").expect("a step").0
        };
        assert_eq!(step(Some("one"), b""), step(Some("another"), b"\xf8\x07\x01"));
        assert_ne!(step(Some("one"), b""), step(None, b""));
    }
}
