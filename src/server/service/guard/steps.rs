//! Which requests need approval, and the step of a plan that each of them is.
//!
//! A step has the request decoded and encoded again, so equal requests are equal steps whatever library has sent them.
//! It has no password and no hash. A method that is in neither list cannot make a change while approvals are on.

use prost::Message;
use trivet_base::access::PlanStep;
use trivet_base::catalog::change::{name_of_next, unknown_table};
use trivet_base::catalog::{Directory, RowKey};
use trivet_base::types::{Error, LINKS_TABLE, LinkId, MirrorChange, Reason, Result};
use trivet_client::leftovers::is_staging;
use trivet_client::queue::{LEASES_TABLE, table_of_queue};
use trivet_projection::Definition;
use trivet_wire::access::AccessChange;
use trivet_wire::proto::v1;

use super::mirror;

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

/// Reads a request at a time in milliseconds since 1970. Returns it without secrets, unless it needs no approval.
type Reader = fn(&[u8], u64) -> Result<Option<(Vec<u8>, StepSummary)>>;

/// A reader from a function of the decoded request.
macro_rules! read {
    ($message:ty, $summarize:expr) => {
        |bytes, now_ms| {
            let summarize: fn(&mut $message, u64) -> Result<Option<StepSummary>> = $summarize;
            let mut request = decode::<$message>(bytes)?;
            Ok(summarize(&mut request, now_ms)?.map(|summary| (request.encode_to_vec(), summary)))
        }
    };
}

/// The methods with requests that need approval.
const GUARDED: &[(&str, Reader)] = &[
    ("/trivet.v1.Table/Create", read!(v1::CreateTableRequest, |request, _| Ok(create_table(request)))),
    ("/trivet.v1.Table/Drop", read!(v1::DropTableRequest, |request, _| Ok(drop_table(request)))),
    (
        "/trivet.v1.Table/Truncate",
        read!(v1::TruncateTableRequest, |request, _| Ok(remove("truncate", &request.name, request.dry_run))),
    ),
    ("/trivet.v1.Table/Alter", read!(v1::AlterTableRequest, |request, _| Ok(alter_table(request)))),
    ("/trivet.v1.View/Create", read!(v1::CreateViewRequest, |request, _| create_view(request))),
    ("/trivet.v1.Rule/Apply", read!(v1::ApplyRulesRequest, |request, now_ms| apply_rules(request, now_ms))),
    ("/trivet.v1.Link/CreateLink", read!(v1::CreateLinkRequest, |request, _| create_link(request))),
    ("/trivet.v1.Link/ChangeLink", read!(v1::ChangeLinkRequest, |request, _| Ok(change_link(request)))),
    (mirror::CHANGE_MIRROR, read!(v1::ChangeMirrorRequest, |request, _| change_mirror(request))),
    ("/trivet.v1.Settings/ChangeSettings", read!(v1::ChangeSettingsRequest, |request, _| Ok(change_settings(request)))),
    ("/trivet.v1.Auth/Change", read!(v1::AccessChange, |request, _| Ok(change_access(request)))),
    ("/trivet.v1.Backup/Rename", read!(v1::RenameTablesRequest, |request, _| Ok(rename_tables(request)))),
    ("/trivet.v1.Backup/ImportAccess", read!(v1::ImportAccessRequest, |request, _| Ok(import_access(request)))),
    (
        "/trivet.v1.Approval/SetApprovals",
        read!(v1::SetApprovalsRequest, |request, _| Ok(
            (!request.on).then(|| StepSummary::new("turn approvals off", []))
        )),
    ),
];

/// The methods that never need approval, by service: reads, writes of rows, and what an operator does in an incident.
const EXEMPT: &[(&str, &str)] = &[
    ("trivet.v1.Kv", "Get Put BatchGet Batch Transact Delete Increment IncrementAtLeast CompareAndSwap Scan ScanPage"),
    ("trivet.v1.Kv", "Lookup History Rollback Changes ChangesPage Claim Feed Pipeline Snapshot"),
    ("trivet.v1.Kv", "FilteredScan FilteredLookup"),
    ("trivet.internal.Peer", "Frames Snapshot Ask"),
    ("trivet.v1.Table", "Describe List"),
    ("trivet.v1.View", "Describe List Pause Verify"),
    ("trivet.v1.Cluster", "Topology TableLoads Status SlowCalls DescribeShard Balance Checksum TransferLeader"),
    ("trivet.v1.Cluster", "SplitShard MergeShards MoveShard SetBalancing SetStanding Decommission Upgrade HoldHistory"),
    ("trivet.v1.Cluster", "Capacity Probe"),
    ("trivet.v1.Zone", "ListZones ChangeZones"),
    ("trivet.v1.Rule", "List Switches Check"),
    ("trivet.v1.Auth", "Login Logout WhoAmI List Callers"),
    ("trivet.v1.Approval", "Propose ListPlans Approve Withdraw"),
    ("trivet.v1.Apply", "ListObjects"),
    ("trivet.v1.Settings", "ListSettings"),
    ("trivet.v1.Backup", "Limits ExportAccess"),
    ("trivet.v1.Link", "ListLinks"),
    ("trivet.v1.Mirror", "GetMirror GetMirrorSchema"),
    ("trivet.orders.v1.Orders", "CreateOrder Checkout Transition GetOrder ListUserOrders UserStats GetProduct Archive"),
    ("trivet.orders.v1.Orders", "UpdateOrder GetSteps SetSteps"),
    ("trivet.queue.v1.Queue", "Put Replace PutInTransaction Take Ack Fail Renew Cancel Revive Reschedule Receive"),
    ("trivet.queue.v1.Queue", "List Get Count ListDead"),
    ("trivet.queue.v1.Leases", "Acquire Renew Release"),
    ("grpc.health.v1.Health", "Check Watch"),
    ("grpc.reflection.v1.ServerReflection", "ServerReflectionInfo"),
    ("grpc.reflection.v1alpha.ServerReflection", "ServerReflectionInfo"),
];

/// The step that a request is. `None` if the request needs no approval.
pub fn step_of(method: &str, request: &[u8], now_ms: u64) -> Result<Option<(PlanStep, StepSummary)>> {
    if method == RUN_STEP {
        let call = decode::<v1::RunStepRequest>(request)?.step.and_then(|step| step.call());
        return call.map_or(Ok(None), |(method, request)| step_of(method, &request, now_ms));
    }
    match GUARDED.iter().find(|(guarded, _)| *guarded == method) {
        Some((_, read)) => Ok(read(request, now_ms)?.map(|(request, summary)| {
            let objects = summary.objects.clone();
            let reads = summary.reads.clone();
            (PlanStep { method: method.to_owned(), request, objects, reads }, summary)
        })),
        None if is_exempt(method) => Ok(None),
        None => Err(Error::invalid("a plan cannot have this method: name a path such as /trivet.v1.Table/Drop")),
    }
}

fn is_exempt(path: &str) -> bool {
    let (service, method) = path.trim_start_matches('/').split_once('/').unwrap_or_default();
    EXEMPT.iter().any(|(own, methods)| *own == service && methods.split(' ').any(|own| own == method))
}

pub(super) fn decode<M: Message + Default>(bytes: &[u8]) -> Result<M> {
    M::decode(bytes).map_err(|error| Error::invalid(format!("the message cannot be read: {error}")))
}

impl StepSummary {
    fn new(title: impl Into<String>, rows: impl IntoIterator<Item = RowKey>) -> StepSummary {
        let objects = rows.into_iter().map(|row| String::from_utf8_lossy(&row.encode()).into_owned()).collect();
        StepSummary { title: title.into(), objects, reads: Vec::new(), table_must_exist: None }
    }

    /// A change of tables. The first one must exist, or be absent.
    fn of_tables(title: String, tables: &[&str], must_exist: bool) -> StepSummary {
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
fn create_table(request: &v1::CreateTableRequest) -> Option<StepSummary> {
    let name = request.name.as_str();
    // The plan of a restore renames its staging tables, so it would go stale unless it also creates them.
    let is_queue = name.starts_with(&table_of_queue("")) && !is_staging(name);
    let is_automatic = [LEASES_TABLE, LINKS_TABLE].contains(&name) || is_queue;
    (!request.dry_run && !is_automatic).then(|| StepSummary::of_tables(format!("create table {name}"), &[name], false))
}

fn remove(verb: &str, name: &str, dry_run: bool) -> Option<StepSummary> {
    (!dry_run).then(|| StepSummary::of_tables(format!("{verb} {name}, which deletes all its rows"), &[name], true))
}

fn drop_table(request: &v1::DropTableRequest) -> Option<StepSummary> {
    let verb = if request.accept_loss { "accept the loss of transactions in other tables, and drop" } else { "drop" };
    remove(verb, &request.name, request.dry_run)
}

fn alter_table(request: &v1::AlterTableRequest) -> Option<StepSummary> {
    let name = request.name.as_str();
    (!request.dry_run).then(|| match request.new_name.as_deref() {
        Some(new_name) => StepSummary::of_tables(format!("rename {name} to {new_name}"), &[name, new_name], true),
        None => StepSummary::of_tables(format!("alter {name}"), &[name], true).tied_to([name]),
    })
}

/// A restore proposes its plan before its staging tables have ids. The objects of the step tie it to these tables.
fn rename_tables(request: &mut v1::RenameTablesRequest) -> Option<StepSummary> {
    for staged in request.tables.iter_mut().filter(|table| is_staging(&table.name)) {
        staged.id = 0;
    }

    let names: Vec<&str> = request.tables.iter().flat_map(|one| [one.name.as_str(), one.new_name.as_str()]).collect();
    (!names.is_empty()).then(|| StepSummary::of_tables("rename tables".into(), &names, true))
}

fn create_view(request: &v1::CreateViewRequest) -> Result<Option<StepSummary>> {
    let definition = Definition::parse_without_expressions(&request.definition)?;
    let name = &definition.name;
    let title = format!("{} view {name}", if request.replace { "replace" } else { "create" });
    Ok((!request.dry_run)
        .then(|| StepSummary::of_tables(title, &[name.as_str()], request.replace).tied_to(definition.source_tables())))
}

/// A request that only turns rules on or off needs no approval.
fn apply_rules(request: &v1::ApplyRulesRequest, now_ms: u64) -> Result<Option<StepSummary>> {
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
fn create_link(request: &mut v1::CreateLinkRequest) -> Result<Option<StepSummary>> {
    if request.dry_run.is_some() {
        return Ok(None);
    }
    let link = request.link()?;
    *request = v1::CreateLinkRequest { alter: request.alter, ..v1::CreateLinkRequest::of(&request.name, &link) };

    let verb = if request.alter { "alter" } else { "create" };
    let summary = StepSummary::new(format!("{verb} link {}", request.name), [RowKey::Link(request.name.clone())]);
    Ok(Some(summary.tied_to(link.table_names())))
}

fn change_link(request: &v1::ChangeLinkRequest) -> Option<StepSummary> {
    use v1::LinkAction::{Dismiss, Drop, Pause, Resume, Retry, Sweep, Unspecified, Verify};
    match request.action() {
        Drop => Some(StepSummary::new(format!("drop link {}", request.name), [RowKey::Link(request.name.clone())])),
        Unspecified | Pause | Resume | Sweep | Retry | Verify | Dismiss => None,
    }
}

/// The approval of a mirror covers its cluster, also if `mirror create` is repeated and draws another number.
fn change_mirror(request: &mut v1::ChangeMirrorRequest) -> Result<Option<StepSummary>> {
    let mut change = request.decoded()?;
    if let MirrorChange::Accept { pair, .. } = &mut change {
        *pair = 0;
    }
    *request = v1::ChangeMirrorRequest::new(LinkId(request.link), &change);
    Ok(mirror::title(&change).map(|title| StepSummary::new(title, [RowKey::Mirror])))
}

fn change_settings(request: &v1::ChangeSettingsRequest) -> Option<StepSummary> {
    let keys: Vec<String> = request.set.iter().map(|setting| &setting.key).chain(&request.reset).cloned().collect();
    let title = format!("change settings: {}", keys.join(", "));
    (!request.dry_run && !keys.is_empty()).then(|| StepSummary::new(title, keys.into_iter().map(RowKey::Setting)))
}

fn change_access(request: &mut v1::AccessChange) -> Option<StepSummary> {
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
        AccessChange::RevokeToken(name) => of_access("revoke", "token", name),
        AccessChange::Audit(_) => {
            StepSummary { objects: vec!["audit".into()], ..StepSummary::new("set the audited tables", []) }
        }
        // While approvals are on, authentication is enforced, and the catalog refuses to relax it.
        AccessChange::Enforce(_) => return None,
    })
}

fn import_access(request: &mut v1::ImportAccessRequest) -> Option<StepSummary> {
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
    use super::super::methods::METHODS;
    use super::*;

    #[test]
    fn every_method_has_one_decision_on_approval() {
        for (method, _) in METHODS {
            let is_guarded = *method == RUN_STEP || GUARDED.iter().any(|(guarded, _)| guarded == method);
            assert_ne!(is_guarded, is_exempt(method), "add {method} to either GUARDED or EXEMPT");
        }
        let exempt: usize = EXEMPT.iter().map(|(_, methods)| methods.split(' ').count()).sum();
        assert_eq!(exempt + GUARDED.len() + 1, METHODS.len(), "a list names an unknown method");
    }

    #[test]
    fn a_step_has_no_secret_and_no_unknown_field() {
        let step = |password: Option<&str>, appended: &[u8]| {
            let user = v1::UserChange { name: "eve".into(), roles: Vec::new(), password: password.map(Into::into) };
            let request = v1::AccessChange { change: Some(AccessChange::AlterUser(user)) }.encode_to_vec();
            step_of("/trivet.v1.Auth/Change", &[&request[..], appended].concat(), 0).expect("valid").expect("a step").0
        };
        assert_eq!(step(Some("one"), b""), step(Some("another"), b"\xf8\x07\x01"));
        assert_ne!(step(Some("one"), b""), step(None, b""));
    }
}
