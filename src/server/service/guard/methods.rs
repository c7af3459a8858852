//! The rights that each gRPC method needs.

use std::fmt::Debug;

use bytes::Bytes;
use prost::Message;
use trivet_base::access::Right::{self, Backup, Cluster, Monitor, Read, Schema, Users, Write};
use trivet_base::access::{Keys, Need, Principal};
use trivet_base::catalog::Directory;
use trivet_base::types::{Edition, Error, Result, percent_encoded};
use trivet_client::orders::schema::{ARCHIVE_BY_USER, CHECKOUT_TABLES, PRODUCT_STOCK, USER_BALANCES};
use trivet_client::orders::schema::{ORDER_KEYS, ORDERS, ORDERS_ARCHIVE, ORDERS_BY_USER, PRODUCTS, USER_STATS};
use trivet_client::queue::{LEASES_TABLE, table_of_queue};
use trivet_control::described_view;
use trivet_projection::Definition;
use trivet_wire::access::AccessChange;
use trivet_wire::proto::orders::v1 as orders;
use trivet_wire::proto::queue::v1 as queue;
use trivet_wire::proto::v1;

use super::mirror;

/// Maximum number of characters of a request in the audit log.
pub(super) const RECORDED_MAX: usize = 16 << 10;

/// The result of a check. An allowed call has a description if the audit log must record it.
type Checked = Result<Option<String>>;

/// Which callers may call a method.
#[derive(Clone, Copy)]
pub(super) enum Access {
    /// All callers.
    Open,
    /// Only nodes.
    Nodes,
    /// All admitted callers.
    Identity,
    /// All admitted callers. The service then checks the keys of each request.
    Rows,
    /// The callers that pass this check of the request's message.
    Message(fn(&RightsScope<'_>, Bytes) -> Checked),
}

/// A decision by a check of the decoded message.
macro_rules! by {
    ($message:ty, $check:expr) => {
        Access::Message(|scope, bytes| {
            let check: fn(&RightsScope<'_>, $message) -> Checked = $check;
            let unreadable = |error| Error::invalid(format!("the message cannot be read: {error}"));
            check(scope, <$message>::decode(bytes).map_err(unreadable)?)
        })
    };
}

const MONITOR: Access = by!((), |scope, ()| scope.requires(Need::Cluster(Monitor)));

/// `steps` says which of these methods need approval.
pub(super) const METHODS: &[(&str, Access)] = &[
    ("/trivet.v1.Kv/Get", Access::Rows),
    ("/trivet.v1.Kv/Put", Access::Rows),
    ("/trivet.v1.Kv/BatchGet", Access::Rows),
    ("/trivet.v1.Kv/Batch", Access::Rows),
    ("/trivet.v1.Kv/Transact", Access::Rows),
    ("/trivet.v1.Kv/Delete", Access::Rows),
    ("/trivet.v1.Kv/Increment", Access::Rows),
    ("/trivet.v1.Kv/IncrementAtLeast", Access::Rows),
    ("/trivet.v1.Kv/CompareAndSwap", Access::Rows),
    ("/trivet.v1.Kv/Scan", Access::Rows),
    ("/trivet.v1.Kv/ScanPage", Access::Rows),
    ("/trivet.v1.Kv/Lookup", Access::Rows),
    ("/trivet.v1.Kv/FilteredScan", Access::Rows),
    ("/trivet.v1.Kv/FilteredLookup", Access::Rows),
    ("/trivet.v1.Kv/History", Access::Rows),
    ("/trivet.v1.Kv/Rollback", Access::Rows),
    ("/trivet.v1.Kv/Changes", Access::Rows),
    ("/trivet.v1.Kv/ChangesPage", Access::Rows),
    ("/trivet.v1.Kv/Claim", Access::Rows),
    ("/trivet.v1.Kv/Feed", Access::Rows),
    ("/trivet.v1.Kv/Pipeline", Access::Rows),
    ("/trivet.v1.Kv/Snapshot", by!(v1::SnapshotRequest, snapshot)),
    ("/trivet.internal.Peer/Frames", Access::Nodes),
    ("/trivet.internal.Peer/Snapshot", Access::Nodes),
    ("/trivet.internal.Peer/Ask", Access::Nodes),
    ("/trivet.v1.Table/Create", by!(v1::CreateTableRequest, |scope, request| scope.defines(&request.name, &request))),
    ("/trivet.v1.Table/Drop", by!(v1::DropTableRequest, |scope, request| scope.defines(&request.name, &request))),
    (
        "/trivet.v1.Table/Truncate",
        by!(v1::TruncateTableRequest, |scope, request| scope.defines(&request.name, &request)),
    ),
    ("/trivet.v1.Table/Alter", by!(v1::AlterTableRequest, alter_table)),
    ("/trivet.v1.Table/Describe", by!(v1::DescribeTableRequest, |scope, request| scope.sees(&request.name))),
    ("/trivet.v1.Table/List", Access::Identity),
    ("/trivet.v1.View/Create", by!(v1::CreateViewRequest, create_view)),
    (
        "/trivet.v1.View/Describe",
        by!(v1::DescribeViewRequest, |scope, request| scope.sees(&described_view(&request)?.0)),
    ),
    ("/trivet.v1.View/List", Access::Identity),
    ("/trivet.v1.View/Pause", by!(v1::PauseViewRequest, |scope, request| scope.defines(&request.name, &request))),
    ("/trivet.v1.View/Verify", by!(v1::VerifyViewRequest, verify_view)),
    ("/trivet.v1.Cluster/Topology", Access::Identity),
    ("/trivet.v1.Cluster/TableLoads", Access::Identity),
    ("/trivet.v1.Cluster/Status", MONITOR),
    ("/trivet.v1.Cluster/SlowCalls", MONITOR),
    ("/trivet.v1.Cluster/DescribeShard", MONITOR),
    ("/trivet.v1.Cluster/Balance", MONITOR),
    ("/trivet.v1.Cluster/Capacity", MONITOR),
    ("/trivet.v1.Cluster/Checksum", by!((), |scope, ()| scope.requires(Need::Cluster(Cluster)))),
    ("/trivet.v1.Cluster/Probe", by!((), |scope, ()| scope.requires(Need::Cluster(Cluster)))),
    ("/trivet.v1.Cluster/TransferLeader", by!(v1::TransferLeaderRequest, operate)),
    ("/trivet.v1.Cluster/SplitShard", by!(v1::SplitShardRequest, operate)),
    ("/trivet.v1.Cluster/MergeShards", by!(v1::MergeShardsRequest, operate)),
    ("/trivet.v1.Cluster/MoveShard", by!(v1::MoveShardRequest, operate)),
    ("/trivet.v1.Cluster/SetBalancing", by!(v1::SetBalancingRequest, operate)),
    ("/trivet.v1.Cluster/SetStanding", by!(v1::SetStandingRequest, operate)),
    ("/trivet.v1.Cluster/Decommission", by!(v1::DecommissionRequest, operate)),
    ("/trivet.v1.Cluster/Upgrade", by!(v1::UpgradeRequest, operate)),
    ("/trivet.v1.Cluster/HoldHistory", by!(v1::HoldHistoryRequest, |scope, request| scope.changes(Backup, &request))),
    ("/trivet.v1.Rule/Apply", by!(v1::ApplyRulesRequest, operate)),
    // Every client receives the rules anyway, to read its switches.
    ("/trivet.v1.Rule/List", Access::Identity),
    ("/trivet.v1.Rule/Switches", Access::Identity),
    // As in every call, the end user is a claim of the caller.
    ("/trivet.v1.Rule/Check", Access::Identity),
    ("/trivet.v1.Auth/Login", Access::Open),
    ("/trivet.v1.Auth/Logout", Access::Identity),
    ("/trivet.v1.Auth/WhoAmI", Access::Identity),
    ("/trivet.v1.Auth/List", by!((), |scope, ()| scope.requires(Need::Cluster(Users)))),
    ("/trivet.v1.Auth/Change", by!(v1::AccessChange, change_access)),
    ("/trivet.v1.Auth/Callers", MONITOR),
    ("/trivet.v1.Approval/SetApprovals", by!(v1::SetApprovalsRequest, |scope, request| scope.changes(Users, &request))),
    // The service checks the rights for the steps of a plan, and writes the audit log.
    ("/trivet.v1.Approval/Propose", by!((), |_, ()| Ok(None))),
    ("/trivet.v1.Approval/ListPlans", Access::Identity),
    ("/trivet.v1.Approval/Approve", Access::Identity),
    ("/trivet.v1.Approval/Withdraw", Access::Identity),
    ("/trivet.v1.Backup/Limits", Access::Identity),
    ("/trivet.v1.Backup/Rename", by!(v1::RenameTablesRequest, rename_tables)),
    // The export changes nothing, but it reveals hashes, so the audit log records it.
    ("/trivet.v1.Backup/ExportAccess", by!(v1::ExportAccessRequest, |scope, request| scope.changes(Users, &request))),
    ("/trivet.v1.Backup/ImportAccess", by!(v1::ImportAccessRequest, import_access)),
    ("/trivet.v1.Apply/ListObjects", Access::Identity),
    ("/trivet.v1.Apply/RunStep", by!(v1::RunStepRequest, run_step)),
    ("/trivet.v1.Zone/ListZones", MONITOR),
    ("/trivet.v1.Zone/ChangeZones", by!(v1::ChangeZonesRequest, operate)),
    ("/trivet.v1.Link/ListLinks", Access::Identity),
    ("/trivet.v1.Link/CreateLink", by!(v1::CreateLinkRequest, create_link)),
    ("/trivet.v1.Link/ChangeLink", by!(v1::ChangeLinkRequest, operate)),
    // Every link runner asks for the role.
    ("/trivet.v1.Mirror/GetMirror", by!(v1::GetMirrorRequest, get_mirror)),
    ("/trivet.v1.Mirror/GetMirrorSchema", Access::Identity),
    (mirror::CHANGE_MIRROR, by!(v1::ChangeMirrorRequest, change_mirror)),
    ("/trivet.v1.Settings/ListSettings", MONITOR),
    ("/trivet.v1.Settings/ChangeSettings", by!(v1::ChangeSettingsRequest, operate)),
    // The next three services reach their tables with the node's certificate, so the guard checks these tables.
    ("/trivet.orders.v1.Orders/CreateOrder", by!(orders::CreateOrderRequest, create_order)),
    ("/trivet.orders.v1.Orders/Checkout", by!(orders::CheckoutRequest, checkout)),
    ("/trivet.orders.v1.Orders/Transition", by!(orders::TransitionRequest, transition)),
    ("/trivet.orders.v1.Orders/UpdateOrder", by!(orders::UpdateOrderRequest, update_order)),
    ("/trivet.orders.v1.Orders/GetSteps", by!((), |scope, ()| scope.reads(&[ORDERS]))),
    ("/trivet.orders.v1.Orders/SetSteps", by!((), |scope, ()| scope.writes(&[ORDERS], Keys::ALL, ""))),
    ("/trivet.orders.v1.Orders/GetOrder", by!((), |scope, ()| scope.reads(&[ORDERS, ORDERS_ARCHIVE]))),
    (
        "/trivet.orders.v1.Orders/ListUserOrders",
        by!(orders::ListUserOrdersRequest, |scope, request| scope.reads_tag(ORDERS_BY_USER, &request.user_id)),
    ),
    ("/trivet.orders.v1.Orders/UserStats", by!(orders::UserStatsRequest, user_stats)),
    (
        "/trivet.orders.v1.Orders/GetProduct",
        by!(orders::GetProductRequest, |scope, request| scope.reads_tag(PRODUCTS, &request.product_id)),
    ),
    ("/trivet.orders.v1.Orders/Archive", by!((), |scope, ()| scope.writes(&[ORDERS, ORDERS_ARCHIVE], Keys::ALL, ""))),
    ("/trivet.queue.v1.Queue/Put", by!(queue::PutRequest, |scope, job| scope.queues(&job.queue, &job.key))),
    ("/trivet.queue.v1.Queue/Replace", by!(queue::PutRequest, |scope, job| scope.queues(&job.queue, &job.key))),
    ("/trivet.queue.v1.Queue/PutInTransaction", Access::Rows),
    ("/trivet.queue.v1.Queue/Take", by!(queue::TakeRequest, |scope, request| scope.queues(&request.queue, ""))),
    ("/trivet.queue.v1.Queue/Ack", by!(queue::AckRequest, |scope, job| scope.queues(&job.queue, &job.key))),
    ("/trivet.queue.v1.Queue/Fail", by!(queue::FailRequest, |scope, job| scope.queues(&job.queue, &job.key))),
    ("/trivet.queue.v1.Queue/Renew", by!(queue::RenewRequest, |scope, job| scope.queues(&job.queue, &job.key))),
    ("/trivet.queue.v1.Queue/Cancel", by!(queue::JobRequest, |scope, job| scope.queues(&job.queue, &job.key))),
    ("/trivet.queue.v1.Queue/Revive", by!(queue::JobRequest, revive)),
    (
        "/trivet.queue.v1.Queue/Reschedule",
        by!(queue::RescheduleRequest, |scope, job| scope.queues(&job.queue, &job.key)),
    ),
    ("/trivet.queue.v1.Queue/Receive", Access::Rows),
    ("/trivet.queue.v1.Queue/List", Access::Identity),
    ("/trivet.queue.v1.Queue/Get", by!(queue::JobRequest, |scope, job| scope.reads_queue(&job.queue))),
    ("/trivet.queue.v1.Queue/Count", by!(queue::CountRequest, |scope, request| scope.reads_queue(&request.queue))),
    (
        "/trivet.queue.v1.Queue/ListDead",
        by!(queue::ListDeadRequest, |scope, request| scope.reads_queue(&request.queue)),
    ),
    ("/trivet.queue.v1.Leases/Acquire", by!(queue::AcquireRequest, |scope, request| scope.leases(&request.name))),
    ("/trivet.queue.v1.Leases/Renew", by!(queue::RenewLeaseRequest, |scope, request| scope.leases(&request.name))),
    ("/trivet.queue.v1.Leases/Release", by!(queue::ReleaseRequest, |scope, request| scope.leases(&request.name))),
    ("/grpc.health.v1.Health/Check", Access::Open),
    ("/grpc.health.v1.Health/Watch", Access::Open),
    ("/grpc.reflection.v1.ServerReflection/ServerReflectionInfo", Access::Identity),
    ("/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", Access::Identity),
];

/// The name and the decision of a method. `None` for a method without a decision.
pub(super) fn decision(path: &str) -> Option<(&'static str, Access)> {
    METHODS.iter().find(|(method, _)| *method == path).copied()
}

/// The input of a check.
pub(super) struct RightsScope<'a> {
    pub(super) caller: &'a Principal<'a>,
    pub(super) directory: &'a Directory,
}

impl RightsScope<'_> {
    fn requires(&self, need: Need<'_>) -> Checked {
        self.caller.require(need).map(|()| None)
    }

    fn sees(&self, table: &str) -> Checked {
        self.requires(Need::See(self.directory.granted_name(table)))
    }

    fn changes(&self, right: Right, request: &dyn Debug) -> Checked {
        self.caller.require(Need::Cluster(right)).map(|()| Some(format!("{request:?}")))
    }

    fn defines(&self, table: &str, request: &dyn Debug) -> Checked {
        self.caller
            .require(Need::Table(Schema, self.directory.granted_name(table), Keys::ALL))
            .map(|()| Some(format!("{request:?}")))
    }

    fn reads(&self, tables: &[&str]) -> Checked {
        tables
            .iter()
            .try_fold(None, |_, table| self.requires(Need::Table(Read, self.directory.granted_name(table), Keys::ALL)))
    }

    /// Requires the right to read the rows that a view has for one value of its `partition_by`.
    fn reads_tag(&self, view: &str, value: &str) -> Checked {
        let prefix = format!("{{{}}}", percent_encoded(value.as_bytes()));
        self.requires(Need::Table(Read, self.directory.granted_name(view), Keys::Under(prefix.as_bytes())))
    }

    /// Requires the rights to read and write. If a table is audited, the record names `subject`, never a value.
    fn writes(&self, tables: &[&str], keys: Keys<'_>, subject: &str) -> Checked {
        for table in tables {
            self.caller.require(Need::Table(Write, table, keys))?;
            self.caller.require(Need::Table(Read, table, keys))?;
        }
        Ok(tables.iter().find(|table| self.directory.policy().audits(table)).map(|table| format!("{table} {subject}")))
    }

    fn queues(&self, queue: &str, job: &str) -> Checked {
        self.writes(&[&table_of_queue(queue)], Keys::ALL, job)
    }

    fn reads_queue(&self, queue: &str) -> Checked {
        self.reads(&[&table_of_queue(queue)])
    }

    fn leases(&self, name: &str) -> Checked {
        self.writes(&[LEASES_TABLE], Keys::Under(name.as_bytes()), name)
    }
}

fn operate(scope: &RightsScope<'_>, request: impl Debug) -> Checked {
    scope.changes(Cluster, &request)
}

/// An operator decides that a job runs again, so the audit log records it even if the queue is not audited.
fn revive(scope: &RightsScope<'_>, job: queue::JobRequest) -> Checked {
    scope.queues(&job.queue, &job.key).map(|_| Some(format!("{} {}", table_of_queue(&job.queue), job.key)))
}

/// A snapshot of all tables reveals only a version, so it needs no right.
fn snapshot(scope: &RightsScope<'_>, request: v1::SnapshotRequest) -> Checked {
    request.tables.iter().try_fold(None, |_, table| scope.sees(table))
}

/// Grants follow names. So a caller may rename only a table that it can already read and write, and only to such a
/// name.
fn alter_table(scope: &RightsScope<'_>, request: v1::AlterTableRequest) -> Checked {
    if let Some(new_name) = &request.new_name {
        scope.defines(new_name, &request)?;
        scope.writes(&[&request.name, new_name], Keys::ALL, "")?;
    }
    scope.defines(&request.name, &request)
}

/// Each new name needs the same rights as in [`alter_table`].
fn rename_tables(scope: &RightsScope<'_>, request: v1::RenameTablesRequest) -> Checked {
    for v1::TableRenaming { name, new_name, .. } in request.tables.iter().cloned() {
        alter_table(scope, v1::AlterTableRequest { name, new_name: Some(new_name), ..Default::default() })?;
    }
    Ok(Some(format!("{request:?}")))
}

/// The record of an import has no hash.
fn import_access(scope: &RightsScope<'_>, mut request: v1::ImportAccessRequest) -> Checked {
    use v1::import_access_request::Entry;
    match &mut request.entry {
        Some(Entry::User(user)) => user.password_hash = user.password_hash.take().map(|_| "(hidden)".into()),
        Some(Entry::Token(token)) => token.hash = "(hidden)".into(),
        None => {}
    }
    scope.changes(Users, &request)
}

/// A step needs the rights of its request. Its outcome also reveals the definitions of the objects that it expects.
fn run_step(scope: &RightsScope<'_>, request: v1::RunStepRequest) -> Checked {
    let step = request.step.unwrap_or_default();
    let call = step.call().and_then(|(method, message)| Some((decision(method)?.1, message)));
    let Some((Access::Message(check), message)) = call else {
        return Err(Error::invalid("the step has no request that this node knows"));
    };

    let record = check(scope, message)?;
    if request.mirror.is_some() {
        mirror::check_step(scope.caller, &step)?;
    } else if request.view_edition.is_some_and(|edition| Edition::from(edition) < Edition::Fourth) {
        // Older editions do not limit the cost of an expression.
        scope.caller.require(Need::Table(Schema, "*", Keys::ALL))?;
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

fn get_mirror(scope: &RightsScope<'_>, request: v1::GetMirrorRequest) -> Checked {
    request.decoded()?.map_or(Ok(()), |change| mirror::require_rights(scope.caller, &change)).map(|()| None)
}

fn change_mirror(scope: &RightsScope<'_>, request: v1::ChangeMirrorRequest) -> Checked {
    let change = request.decoded()?;
    mirror::require_rights(scope.caller, &change).map(|()| Some(format!("{change:?}")))
}

/// A view copies its sources.
fn create_view(scope: &RightsScope<'_>, request: v1::CreateViewRequest) -> Checked {
    let definition = Definition::parse_without_expressions(&request.definition)?;
    scope.reads(&definition.source_tables())?;
    scope.defines(&definition.name, &request)
}

/// A link reads or writes its table. The audit log records only valid definitions, because others may contain a secret.
fn create_link(scope: &RightsScope<'_>, request: v1::CreateLinkRequest) -> Checked {
    scope.requires(Need::Cluster(Cluster))?;
    let link = request.link()?;
    let right = if link.is_source() { Write } else { Read };
    for table in link.table_names() {
        scope.requires(Need::Table(right, scope.directory.granted_name(table), Keys::ALL))?;
    }
    Ok(request.dry_run.is_none().then(|| format!("{} {link:?}", request.name)))
}

/// The result shows rows of the view and keys of its sources.
fn verify_view(scope: &RightsScope<'_>, request: v1::VerifyViewRequest) -> Checked {
    scope.reads(&[&request.name])?;
    let view = trivet_base::catalog::change::view_named(scope.directory, &request.name)?.descriptor.view.iter();
    for source in view.flat_map(|view| &view.sources).filter_map(|&source| scope.directory.descriptor(source)) {
        scope.reads(&[&source.name])?;
    }
    if request.repair { scope.defines(&request.name, &request) } else { Ok(None) }
}

fn change_access(scope: &RightsScope<'_>, request: v1::AccessChange) -> Checked {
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

fn create_order(scope: &RightsScope<'_>, request: orders::CreateOrderRequest) -> Checked {
    let recorded = scope.writes(&[ORDERS, ORDER_KEYS], Keys::ALL, &request.business_key)?;
    scope.reads(&[ORDERS_ARCHIVE]).map(|_| recorded)
}

fn checkout(scope: &RightsScope<'_>, request: orders::CheckoutRequest) -> Checked {
    let queues: Vec<String> = request.jobs.iter().map(|job| table_of_queue(&job.queue)).collect();
    let tables = [ORDERS, ORDER_KEYS].into_iter().chain(CHECKOUT_TABLES).chain(queues.iter().map(String::as_str));
    let recorded =
        scope.writes(&tables.collect::<Vec<_>>(), Keys::ALL, &request.order.unwrap_or_default().business_key)?;
    scope.reads(&[ORDERS_ARCHIVE]).map(|_| recorded)
}

fn user_stats(scope: &RightsScope<'_>, request: orders::UserStatsRequest) -> Checked {
    let views: &[&str] = if request.with_archived { &[ORDERS_BY_USER, ARCHIVE_BY_USER] } else { &[USER_STATS] };
    views.iter().try_fold(None, |_, view| scope.reads_tag(view, &request.user_id))
}

fn transition(scope: &RightsScope<'_>, request: orders::TransitionRequest) -> Checked {
    change_order(scope, &request.order_id, request.to() == orders::OrderStatus::Cancelled)
}

fn update_order(scope: &RightsScope<'_>, request: orders::UpdateOrderRequest) -> Checked {
    change_order(scope, &request.order_id, request.to() == trivet_client::orders::Status::Cancelled.as_str())
}

/// The request does not say whether a checkout has made the order. So every cancellation needs the rights to return stock
/// and money, if the cluster has these tables.
fn change_order(scope: &RightsScope<'_>, order_id: &str, cancels: bool) -> Checked {
    let mut tables = vec![ORDERS];
    if cancels {
        tables.extend([PRODUCT_STOCK, USER_BALANCES].into_iter().filter(|name| scope.directory.name_is_taken(name)));
    }
    let recorded = scope.writes(&tables, Keys::ALL, order_id)?;
    scope.reads(&[ORDERS_ARCHIVE]).map(|_| recorded)
}
