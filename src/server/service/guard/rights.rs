//! The checks of rights that depend on the message of a call. `methods` assigns them to the methods.

use std::collections::BTreeSet;
use std::fmt::Debug;

use trivet_base::access::Right::{self, Cluster, Read, Schema, Users, Write};
use trivet_base::access::{Keys, Need, Principal};
use trivet_base::catalog::Directory;
use trivet_base::types::{Error, Result, percent_encoded};
use trivet_client::queue::{LEASES_TABLE, table_of_queue};
use trivet_orders::{erasure_needs, set_up_names, set_up_needs};
use trivet_projection::Definition;
use trivet_wire::access::AccessChange;
use trivet_wire::orders::SetUp;
use trivet_wire::orders::tables::{ARCHIVE_BY_USER, CHECKOUT_TABLES, PRODUCT_STOCK, TIMEOUTS_TABLE, USER_BALANCES};
use trivet_wire::orders::tables::{ORDER_KEYS, ORDERS, ORDERS_ARCHIVE, ORDERS_BY_USER, USER_STATS};
use trivet_wire::proto::orders::v1 as orders;
use trivet_wire::proto::queue::v1 as queue;
use trivet_wire::proto::v1;

use super::record::Access;
use super::{methods, mirror};

/// Maximum number of characters of a request in the audit log.
pub(super) const RECORDED_MAX: usize = 16 << 10;

/// The result of a check. An allowed call has a description if the audit log must record it.
pub(super) type Checked = Result<Option<String>>;

/// The caller whose rights are checked, and the catalog that resolves the names in its request.
pub(super) struct RightsScope<'a> {
    pub(super) caller: &'a Principal<'a>,
    pub(super) directory: &'a Directory,
}

impl RightsScope<'_> {
    /// Requires a right for a call that the audit log does not record.
    pub(super) fn requires(&self, need: Need<'_>) -> Checked {
        self.caller.require(need).map(|()| None)
    }

    /// Requires that the caller may know of this table.
    pub(super) fn sees(&self, table: &str) -> Checked {
        self.requires(Need::See(self.directory.granted_name(table)))
    }

    /// Requires a right on the cluster, and has the audit log record the request.
    pub(super) fn changes(&self, right: Right, request: &dyn Debug) -> Checked {
        self.caller.require(Need::Cluster(right)).map(|()| Some(format!("{request:?}")))
    }

    /// Requires the right `schema` on a table, and has the audit log record the request.
    pub(super) fn defines(&self, table: &str, request: &dyn Debug) -> Checked {
        self.caller
            .require(Need::Table(Schema, self.directory.granted_name(table), Keys::ALL))
            .map(|()| Some(format!("{request:?}")))
    }

    pub(super) fn reads(&self, tables: &[&str]) -> Checked {
        tables
            .iter()
            .try_fold(None, |_, table| self.requires(Need::Table(Read, self.directory.granted_name(table), Keys::ALL)))
    }

    /// Requires the right to read the rows that a view has for one value of its `partition_by`.
    pub(super) fn reads_tag(&self, view: &str, value: &str) -> Checked {
        let prefix = format!("{{{}}}", percent_encoded(value.as_bytes()));
        self.requires(Need::Table(Read, self.directory.granted_name(view), Keys::Under(prefix.as_bytes())))
    }

    /// Requires the rights to read and write. If a table is audited, the record names `subject`, never a value.
    pub(super) fn writes(&self, tables: &[&str], keys: Keys<'_>, subject: &str) -> Checked {
        for table in tables {
            self.caller.require(Need::Table(Write, table, keys))?;
            self.caller.require(Need::Table(Read, table, keys))?;
        }
        Ok(tables.iter().find(|table| self.directory.policy().audits(table)).map(|table| format!("{table} {subject}")))
    }

    pub(super) fn queues(&self, queue: &str, job: &str) -> Checked {
        self.writes(&[&table_of_queue(queue)], Keys::ALL, job)
    }

    pub(super) fn reads_queue(&self, queue: &str) -> Checked {
        self.reads(&[&table_of_queue(queue)])
    }

    pub(super) fn leases(&self, name: &str) -> Checked {
        self.writes(&[LEASES_TABLE], Keys::Under(name.as_bytes()), name)
    }
}

/// The check of most administrative changes: it requires the right `cluster`.
pub(super) fn operate(scope: &RightsScope<'_>, request: impl Debug) -> Checked {
    scope.changes(Cluster, &request)
}

/// An operator decides that a job runs again, so the audit log records it even if the queue is not audited.
pub(super) fn revive(scope: &RightsScope<'_>, job: queue::JobRequest) -> Checked {
    scope.queues(&job.queue, &job.key).map(|_| Some(format!("{} {}", table_of_queue(&job.queue), job.key)))
}

/// The role `backup` reads the hashes, but the right `backup` is not enough: mirrors have it too.
pub(super) fn export_access(scope: &RightsScope<'_>, request: v1::ExportAccessRequest) -> Checked {
    scope.changes(if scope.caller.takes_backups() { Right::Backup } else { Users }, &request)
}

/// A backup needs the values that the cluster stores, and nothing about the nodes.
pub(super) fn list_settings(scope: &RightsScope<'_>, request: v1::ListSettingsRequest) -> Checked {
    let is_backup = request.stored_only && scope.caller.meets(Need::Cluster(Right::Backup));
    if is_backup { Ok(None) } else { scope.requires(Need::Cluster(Right::Monitor)) }
}

/// A snapshot of all tables reveals only a version, so it needs no right.
pub(super) fn snapshot(scope: &RightsScope<'_>, request: v1::SnapshotRequest) -> Checked {
    request.tables.iter().try_fold(None, |_, table| scope.sees(table))
}

/// A new member changes how the tables of a family split and move, so the caller must be able to alter the other table.
fn joins(scope: &RightsScope<'_>, beside: &str) -> Checked {
    if beside.is_empty() { Ok(None) } else { scope.defines(beside, &()) }
}

/// A new member is placed, restored and rolled back with its set, so the caller must be able to alter the set's tables.
fn joins_sets<'m>(scope: &RightsScope<'_>, members: impl IntoIterator<Item = &'m v1::SetMember>) -> Checked {
    let sets: BTreeSet<&str> = members.into_iter().map(|member| member.set.as_str()).collect();
    let tables = scope.directory.tables().map(|entry| &entry.descriptor).filter(|table| table.view.is_none());
    let mut present = tables.filter(|table| table.set.as_ref().is_some_and(|it| sets.contains(it.set.as_str())));
    present.try_fold(None, |_, table| scope.defines(&table.name, &()))
}

pub(super) fn mark_sets(scope: &RightsScope<'_>, request: v1::MarkSetsRequest) -> Checked {
    request.marks.iter().try_fold(None, |_, mark| scope.defines(&mark.name, &()))?;
    joins_sets(scope, request.marks.iter().filter_map(|mark| mark.set.as_ref()))?;
    Ok(Some(format!("{request:?}")))
}

pub(super) fn create_table(scope: &RightsScope<'_>, request: v1::CreateTableRequest) -> Checked {
    joins_sets(scope, &request.set)?;
    joins(scope, request.beside())?;
    scope.defines(&request.name, &request)
}

/// Grants follow names. So a caller may rename only a table that it can already read and write, and only to such a
/// name.
pub(super) fn alter_table(scope: &RightsScope<'_>, request: v1::AlterTableRequest) -> Checked {
    joins(scope, request.beside())?;
    if let Some(new_name) = &request.new_name {
        scope.defines(new_name, &request)?;
        scope.writes(&[&request.name, new_name], Keys::ALL, "")?;
    }
    scope.defines(&request.name, &request)
}

/// Each new name needs the same rights as in [`alter_table`].
pub(super) fn rename_tables(scope: &RightsScope<'_>, request: v1::RenameTablesRequest) -> Checked {
    for v1::TableRenaming { name, new_name, .. } in request.tables.iter().cloned() {
        alter_table(scope, v1::AlterTableRequest { name, new_name: Some(new_name), ..Default::default() })?;
    }
    joins_sets(scope, request.tables.iter().filter_map(|table| table.set.as_ref()))?;
    Ok(Some(format!("{request:?}")))
}

/// The record of an import has no hash.
pub(super) fn import_access(scope: &RightsScope<'_>, mut request: v1::ImportAccessRequest) -> Checked {
    use v1::import_access_request::Entry;
    match &mut request.entry {
        Some(Entry::User(user)) => user.password_hash = user.password_hash.take().map(|_| "(hidden)".into()),
        Some(Entry::Token(token)) => token.hash = "(hidden)".into(),
        None => {}
    }
    scope.changes(Users, &request)
}

/// A step needs the rights of its request. Its outcome also reveals the definitions of the objects that it expects.
pub(super) fn run_step(scope: &RightsScope<'_>, request: v1::RunStepRequest) -> Checked {
    let step = request.step.unwrap_or_default();
    let call = step.call().and_then(|(method, message)| Some((methods::find(method)?.access, message)));
    let Some((Access::Message(check), message)) = call else {
        return Err(Error::invalid("the step has no request that this node knows"));
    };

    let record = check(scope, message)?;
    if request.mirror.is_some() {
        mirror::check_step(scope.caller, &step)?;
    }

    for object in &step.expected {
        match object.kind() {
            v1::ObjectKind::Table | v1::ObjectKind::View => scope.sees(&object.name),
            v1::ObjectKind::Role => scope.requires(Need::Cluster(Users)),
            _ => scope.requires(Need::Cluster(Cluster)),
        }?;
    }
    Ok(record)
}

pub(super) fn get_mirror(scope: &RightsScope<'_>, request: v1::GetMirrorRequest) -> Checked {
    request.decoded()?.map_or(Ok(()), |change| mirror::require_rights(scope.caller, &change)).map(|()| None)
}

pub(super) fn change_mirror(scope: &RightsScope<'_>, request: v1::ChangeMirrorRequest) -> Checked {
    let change = request.decoded()?;
    mirror::require_rights(scope.caller, &change).map(|()| Some(format!("{change:?}")))
}

/// A view copies its sources.
pub(super) fn create_view(scope: &RightsScope<'_>, request: v1::CreateViewRequest) -> Checked {
    let definition = Definition::parse_without_expressions(&request.definition)?;
    scope.reads(&definition.source_tables())?;
    scope.defines(&definition.name, &request)
}

/// A link reads or writes its table. The audit log records only valid definitions, because others may contain a secret.
pub(super) fn create_link(scope: &RightsScope<'_>, request: v1::CreateLinkRequest) -> Checked {
    scope.requires(Need::Cluster(Cluster))?;
    let link = request.link()?;
    let right = if link.is_source() { Write } else { Read };
    for table in link.table_names() {
        scope.requires(Need::Table(right, scope.directory.granted_name(table), Keys::ALL))?;
    }
    Ok(request.dry_run.is_none().then(|| format!("{} {link:?}", request.name)))
}

/// The result shows rows of the view and keys of its sources.
pub(super) fn verify_view(scope: &RightsScope<'_>, request: v1::VerifyViewRequest) -> Checked {
    scope.reads(&[&request.name])?;
    let view = trivet_base::catalog::change::view_named(scope.directory, &request.name)?.descriptor.view.iter();
    for source in view.flat_map(|view| &view.sources).filter_map(|&source| scope.directory.descriptor(source)) {
        scope.reads(&[&source.name])?;
    }
    if request.repair { scope.defines(&request.name, &request) } else { Ok(None) }
}

pub(super) fn change_access(scope: &RightsScope<'_>, request: v1::AccessChange) -> Checked {
    let Some(mut change) = request.change else { return scope.requires(Need::Cluster(Users)) };
    if let AccessChange::CreateUser(user) | AccessChange::AlterUser(user) = &mut change {
        user.password = user.password.take().map(|_| "(hidden)".into());
    }

    match scope.changes(Users, &change)? {
        // Otherwise harmless grants could push a harmful one out of the record.
        Some(record) if record.len() > RECORDED_MAX => {
            Err(Error::invalid("the change is too long for the audit log: make it in several steps"))
        }
        record => Ok(record),
    }
}

pub(super) fn create_order(scope: &RightsScope<'_>, request: orders::CreateOrderRequest) -> Checked {
    let recorded = scope.writes(&[ORDERS, ORDER_KEYS], Keys::ALL, &request.business_key)?;
    scope.reads(&[ORDERS_ARCHIVE]).map(|_| recorded)
}

pub(super) fn checkout(scope: &RightsScope<'_>, request: orders::CheckoutRequest) -> Checked {
    let queues: Vec<String> = request.jobs.iter().map(|job| table_of_queue(&job.queue)).collect();
    let tables = [ORDERS, ORDER_KEYS].into_iter().chain(CHECKOUT_TABLES).chain(queues.iter().map(String::as_str));
    let recorded =
        scope.writes(&tables.collect::<Vec<_>>(), Keys::ALL, &request.order.unwrap_or_default().business_key)?;
    scope.reads(&[ORDERS_ARCHIVE]).map(|_| recorded)
}

pub(super) fn set_up_orders(scope: &RightsScope<'_>, request: orders::SetUpRequest) -> Checked {
    let options = SetUp::from(request.clone());
    let mut missing = set_up_names(&options, scope.directory.level().level);
    missing.iter().filter(|name| !trivet_orders::is_view(name)).try_for_each(|name| scope.sees(name).map(drop))?;
    missing.retain(|name| !scope.directory.name_is_taken(name));
    if options.dry_run || (missing.is_empty() && options.keep.is_none()) {
        return Ok(None);
    }

    if options.keep.is_some() {
        scope.caller.require(Need::Table(Right::Schema, ORDERS, Keys::ALL))?;
    }
    set_up_needs(&missing).into_iter().try_for_each(|need| scope.caller.require(need))?;
    Ok(Some(format!("{request:?}")))
}

pub(super) fn get_order(scope: &RightsScope<'_>, request: orders::GetOrderRequest) -> Checked {
    if !request.business_key.is_empty() {
        scope.reads(&[ORDER_KEYS])?;
    }
    scope.reads(&[ORDERS, ORDERS_ARCHIVE])
}

/// The views that these calls read show nothing that the table lacks.
pub(super) fn select_orders(scope: &RightsScope<'_>, selection: Option<orders::OrderSelection>) -> Checked {
    let with_archived =
        selection.is_some_and(|it| it.with_archived || (it.changed_since_ms.is_some() && !it.live_only));
    scope.reads(if with_archived { &[ORDERS, ORDERS_ARCHIVE] } else { &[ORDERS] })
}

/// The audit log records who has erased a user, but not which one.
pub(super) fn erase_user(scope: &RightsScope<'_>, request: orders::EraseUserRequest) -> Checked {
    // Each restore and each rollback of the orders ends with this, and has this right.
    if request.again {
        scope.caller.require(Need::Table(Right::Schema, ORDERS, Keys::ALL))?;
        return Ok((!request.dry_run).then(|| ORDERS.to_owned()));
    }
    erasure_needs(request.dry_run).into_iter().try_for_each(|need| scope.caller.require(need))?;
    Ok((!request.dry_run).then(|| ORDERS.to_owned()))
}

/// The lists of a user show nothing less than the totals.
pub(super) fn user_stats(scope: &RightsScope<'_>, request: orders::UserStatsRequest) -> Checked {
    let of_totals = scope.reads_tag(USER_STATS, &request.user_id);
    let of_lists =
        || [ORDERS_BY_USER, ARCHIVE_BY_USER].iter().try_fold(None, |_, view| scope.reads_tag(view, &request.user_id));
    of_totals.or_else(|refusal| of_lists().map_err(|_| refusal))
}

/// A count or an export has the archived orders by default.
pub(super) fn scan_orders(scope: &RightsScope<'_>, selection: Option<orders::OrderSelection>) -> Checked {
    let live_only = selection.is_some_and(|selection| selection.live_only);
    scope.reads(if live_only { &[ORDERS] } else { &[ORDERS, ORDERS_ARCHIVE] })
}

pub(super) fn import_orders(scope: &RightsScope<'_>, (): ()) -> Checked {
    let recorded = scope.writes(&[ORDERS, ORDER_KEYS], Keys::ALL, "")?;
    scope.reads(&[ORDERS_ARCHIVE]).map(|_| recorded)
}

/// A replay takes stock and money, and puts jobs. A dry run only reads these tables.
pub(super) fn replay_orders(scope: &RightsScope<'_>, request: orders::ReplayOrdersRequest) -> Checked {
    let jobs = request.orders.iter().flat_map(|order| &order.jobs);
    let queues: std::collections::BTreeSet<String> = jobs.map(|job| table_of_queue(&job.queue)).collect();
    let mut tables = vec![ORDERS, ORDER_KEYS];
    tables.extend(CHECKOUT_TABLES.into_iter().filter(|name| scope.directory.name_is_taken(name)));

    scope.reads(&[ORDERS_ARCHIVE])?;
    if request.dry_run {
        return scope.reads(&tables);
    }
    tables.extend(queues.iter().map(String::as_str));
    scope.writes(&tables, Keys::ALL, "")
}

pub(super) fn expire_orders(scope: &RightsScope<'_>, (): ()) -> Checked {
    scope.reads(&[ORDERS_ARCHIVE])?;
    scope.writes(&[ORDERS, PRODUCT_STOCK, USER_BALANCES, TIMEOUTS_TABLE], Keys::ALL, "")
}

pub(super) fn expire_on_nodes(scope: &RightsScope<'_>, request: orders::ExpireOnNodesRequest) -> Checked {
    if request.on.is_some() { scope.writes(&[ORDERS], Keys::ALL, "") } else { scope.reads(&[ORDERS]) }
}

/// A cluster without the queue has no timeouts, so the call does nothing there.
pub(super) fn hold_timeouts(scope: &RightsScope<'_>, (): ()) -> Checked {
    if scope.directory.name_is_taken(TIMEOUTS_TABLE) {
        scope.writes(&[TIMEOUTS_TABLE], Keys::ALL, "")
    } else {
        scope.reads(&[ORDERS])
    }
}

pub(super) fn release_timeouts(scope: &RightsScope<'_>, request: orders::ReleaseTimeoutsRequest) -> Checked {
    scope.reads(&[ORDERS, TIMEOUTS_TABLE])?;
    if request.dry_run { Ok(None) } else { scope.writes(&[TIMEOUTS_TABLE], Keys::ALL, "") }
}

pub(super) fn transition(scope: &RightsScope<'_>, request: orders::TransitionRequest) -> Checked {
    change_order(scope, &request.order_id, request.to() == orders::OrderStatus::Cancelled, &[])
}

pub(super) fn update_order(scope: &RightsScope<'_>, request: orders::UpdateOrderRequest) -> Checked {
    let cancels = request.to() == trivet_wire::orders::Status::Cancelled.as_str();
    let queues: Vec<String> = request.jobs.iter().map(|job| table_of_queue(&job.queue)).collect();
    change_order(scope, &request.order_id, cancels, &queues)
}

/// The request does not say whether a checkout has made the order. So every cancellation needs the rights to return stock
/// and money, if the cluster has these tables. A named step that returns stock needs none: the shop has decided that.
fn change_order(scope: &RightsScope<'_>, order_id: &str, cancels: bool, queues: &[String]) -> Checked {
    let mut tables = vec![ORDERS];
    tables.extend(queues.iter().map(String::as_str));
    if cancels {
        tables.extend([PRODUCT_STOCK, USER_BALANCES].into_iter().filter(|name| scope.directory.name_is_taken(name)));
    }
    let recorded = scope.writes(&tables, Keys::ALL, order_id)?;
    scope.reads(&[ORDERS_ARCHIVE]).map(|_| recorded)
}
