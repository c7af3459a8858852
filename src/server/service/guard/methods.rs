//! One record for each gRPC method: its effect, the right and the approval that it needs, and its use by the console.
//!
//! A new method needs a record here and a handler in its service. A node with TLS refuses a method without a record.
//! `tests/cluster/security/model.rs` states the rights a second time on purpose, so that a mistake here fails a test.

use prost::Message;
use trivet_base::access::Right::{Backup, Cluster, Monitor, Users};
use trivet_base::access::{Keys, Need};
use trivet_base::types::Result;
use trivet_control::described_view;
use trivet_wire::orders::tables::{ORDERS, ORDERS_ARCHIVE, ORDERS_BY_USER, PRODUCTS};
use trivet_wire::proto::orders::v1 as orders;
use trivet_wire::proto::queue::v1 as queue;
use trivet_wire::proto::v1;

use super::record::Access::{Identity, Nodes, Open, Rows};
use super::record::ApprovalRule::{Exempt, OfInnerRequest};
use super::record::{Access, ApprovalRule, MethodRecord, decode, unreadable};
use super::rights::{Checked, RightsScope, operate};
use super::steps::StepSummary;
use super::{effects, mirror, rights, steps};
use crate::service::outbound::CallKind::{Change, Pages, Pipeline, Read, Topology, Write};

/// A record from a path, a `CallKind`, an [`Access`] and an [`ApprovalRule`]. With `console` as the last argument, the
/// pages of the console may call the method. The audit log must record every change that they can make.
macro_rules! method {
    ($path:expr, $kind:expr, $access:expr, $approval:expr) => {
        MethodRecord::new($path, $kind, $access, $approval)
    };
    ($path:expr, $kind:expr, $access:expr, $approval:expr, console) => {
        MethodRecord {
            console_route: Some(concat!("/api/v1/call", $path)),
            ..method!($path, $kind, $access, $approval)
        }
    };
}

/// Access by a check of the decoded request. The type `()` ignores all fields.
macro_rules! by {
    ($message:ty, $check:expr) => {
        Access::Message(|scope, bytes| {
            let check: fn(&RightsScope<'_>, $message) -> Checked = $check;
            check(scope, <$message>::decode(bytes).map_err(unreadable)?)
        })
    };
}

/// Requires approval for each request that the function summarizes. The function also gets the time in milliseconds
/// since 1970. It must remove all secrets from the request, because the plan stores it.
macro_rules! step {
    ($message:ty, $summarize:expr) => {
        ApprovalRule::Required(|bytes, now_ms| {
            let summarize: fn(&mut $message, u64) -> Result<Option<StepSummary>> = $summarize;
            let mut request = decode::<$message>(bytes)?;
            Ok(summarize(&mut request, now_ms)?.map(|summary| (request.encode_to_vec(), summary)))
        })
    };
}

/// Access for callers with the right `monitor`.
const MONITOR: Access = by!((), |scope, ()| scope.requires(Need::Cluster(Monitor)));

/// All methods of the gRPC port. The most frequent ones come first, because [`find`] searches from the front.
pub const METHODS: &[MethodRecord] = &[
    method!("/trivet.v1.Kv/Get", Read, Rows, Exempt, console).with_idempotency_key(),
    method!("/trivet.v1.Kv/Put", Write, Rows, Exempt).with_idempotency_key(),
    method!("/trivet.v1.Kv/BatchGet", Read, Rows, Exempt).with_idempotency_key(),
    method!("/trivet.v1.Kv/Batch", Write, Rows, Exempt).with_idempotency_key(),
    method!("/trivet.v1.Kv/Transact", Write, Rows, Exempt).with_idempotency_key(),
    method!("/trivet.v1.Kv/Delete", Write, Rows, Exempt).with_idempotency_key(),
    method!("/trivet.v1.Kv/Increment", Write, Rows, Exempt).with_idempotency_key(),
    method!("/trivet.v1.Kv/IncrementAtLeast", Write, Rows, Exempt).with_idempotency_key(),
    method!("/trivet.v1.Kv/CompareAndSwap", Write, Rows, Exempt).with_idempotency_key(),
    method!("/trivet.v1.Kv/Scan", Pages, Rows, Exempt).with_idempotency_key(),
    method!("/trivet.v1.Kv/ScanPage", Read, Rows, Exempt, console).with_idempotency_key(),
    method!("/trivet.v1.Kv/Lookup", Read, Rows, Exempt, console).with_idempotency_key(),
    method!("/trivet.v1.Kv/FilteredScan", Read, Rows, Exempt, console).with_idempotency_key(),
    method!("/trivet.v1.Kv/FilteredLookup", Read, Rows, Exempt, console).with_idempotency_key(),
    method!("/trivet.v1.Kv/History", Read, Rows, Exempt, console).with_idempotency_key(),
    method!("/trivet.v1.Kv/Rollback", Write, Rows, Exempt).with_idempotency_key(),
    method!("/trivet.v1.Kv/Changes", Pages, Rows, Exempt).with_idempotency_key(),
    method!("/trivet.v1.Kv/ChangesPage", Read, Rows, Exempt).with_idempotency_key(),
    method!("/trivet.v1.Kv/Claim", Write, Rows, Exempt).with_idempotency_key(),
    method!("/trivet.v1.Kv/Feed", Write, Rows, Exempt).with_idempotency_key(),
    method!("/trivet.v1.Kv/Pipeline", Pipeline, Rows, Exempt).with_idempotency_key(),
    method!("/trivet.v1.Kv/Snapshot", Read, by!(v1::SnapshotRequest, rights::snapshot), Exempt).with_idempotency_key(),
    // The budget of answers does not apply to the traffic between nodes, nor to health and reflection.
    method!("/trivet.internal.Peer/Frames", Change, Nodes, Exempt),
    method!("/trivet.internal.Peer/Snapshot", Change, Nodes, Exempt),
    method!("/trivet.internal.Peer/Ask", Change, Nodes, Exempt),
    method!(
        "/trivet.v1.Table/Create",
        Change,
        by!(v1::CreateTableRequest, rights::create_table),
        step!(v1::CreateTableRequest, |request, _| Ok(steps::create_table(request)))
    ),
    method!(
        "/trivet.v1.Table/Drop",
        Write,
        by!(v1::DropTableRequest, |scope, request| scope.defines(&request.name, &request)),
        step!(v1::DropTableRequest, |request, _| Ok(steps::drop_table(request)))
    ),
    method!(
        "/trivet.v1.Table/Truncate",
        Change,
        by!(v1::TruncateTableRequest, |scope, request| scope.defines(&request.name, &request)),
        step!(v1::TruncateTableRequest, |request, _| Ok(steps::remove("truncate", &request.name, request.dry_run)))
    ),
    method!(
        "/trivet.v1.Table/Alter",
        Change,
        by!(v1::AlterTableRequest, rights::alter_table),
        step!(v1::AlterTableRequest, |request, _| Ok(steps::alter_table(request)))
    )
    .with_step_effects(effects::alter_table),
    method!(
        "/trivet.v1.Table/Mark",
        Change,
        by!(v1::MarkSetsRequest, rights::mark_sets),
        step!(v1::MarkSetsRequest, |request, _| Ok(steps::mark_sets(request)))
    ),
    method!(
        "/trivet.v1.Table/Describe",
        Read,
        by!(v1::DescribeTableRequest, |scope, request| scope.sees(&request.name)),
        Exempt,
        console
    ),
    method!(
        "/trivet.v1.Table/DescribeLocality",
        Read,
        by!(v1::DescribeLocalityRequest, |scope, request| scope.sees(&request.name)),
        Exempt
    ),
    method!("/trivet.v1.Table/List", Read, Identity, Exempt),
    method!(
        "/trivet.v1.View/Create",
        Change,
        by!(v1::CreateViewRequest, rights::create_view),
        step!(v1::CreateViewRequest, |request, _| steps::create_view(request))
    ),
    method!(
        "/trivet.v1.View/Describe",
        Read,
        by!(v1::DescribeViewRequest, |scope, request| scope.sees(&described_view(&request)?.0)),
        Exempt,
        console
    ),
    method!("/trivet.v1.View/List", Read, Identity, Exempt, console),
    method!(
        "/trivet.v1.View/Pause",
        Change,
        by!(v1::PauseViewRequest, |scope, request| scope.defines(&request.name, &request)),
        Exempt,
        console
    ),
    method!("/trivet.v1.View/Verify", Change, by!(v1::VerifyViewRequest, rights::verify_view), Exempt),
    method!("/trivet.v1.Cluster/Topology", Topology, Identity, Exempt),
    method!("/trivet.v1.Cluster/TableLoads", Read, Identity, Exempt),
    method!("/trivet.v1.Cluster/Status", Read, MONITOR, Exempt),
    method!("/trivet.v1.Cluster/SlowCalls", Read, MONITOR, Exempt),
    method!("/trivet.v1.Cluster/DescribeShard", Read, MONITOR, Exempt),
    method!("/trivet.v1.Cluster/Balance", Read, MONITOR, Exempt),
    method!("/trivet.v1.Cluster/Capacity", Read, MONITOR, Exempt),
    method!("/trivet.v1.Cluster/Checksum", Read, by!((), |scope, ()| scope.requires(Need::Cluster(Cluster))), Exempt),
    method!("/trivet.v1.Cluster/Probe", Write, by!((), |scope, ()| scope.requires(Need::Cluster(Cluster))), Exempt),
    method!("/trivet.v1.Cluster/TransferLeader", Change, by!(v1::TransferLeaderRequest, operate), Exempt),
    method!("/trivet.v1.Cluster/SplitShard", Change, by!(v1::SplitShardRequest, operate), Exempt),
    method!("/trivet.v1.Cluster/MergeShards", Change, by!(v1::MergeShardsRequest, operate), Exempt),
    method!("/trivet.v1.Cluster/MoveShard", Change, by!(v1::MoveShardRequest, operate), Exempt),
    method!("/trivet.v1.Cluster/SetBalancing", Change, by!(v1::SetBalancingRequest, operate), Exempt),
    method!("/trivet.v1.Cluster/SetStanding", Change, by!(v1::SetStandingRequest, operate), Exempt, console),
    method!("/trivet.v1.Cluster/Decommission", Change, by!(v1::DecommissionRequest, operate), Exempt),
    method!("/trivet.v1.Cluster/Upgrade", Change, by!(v1::UpgradeRequest, operate), Exempt),
    method!(
        "/trivet.v1.Cluster/HoldHistory",
        Write,
        by!(v1::HoldHistoryRequest, |scope, request| scope.changes(Backup, &request)),
        Exempt
    ),
    method!(
        "/trivet.v1.Rule/Apply",
        Change,
        by!(v1::ApplyRulesRequest, operate),
        step!(v1::ApplyRulesRequest, |request, now_ms| steps::apply_rules(request, now_ms)),
        console
    )
    .with_step_effects(effects::apply_rules),
    // Every client receives the rules anyway, to read its switches.
    method!("/trivet.v1.Rule/List", Read, Identity, Exempt, console),
    method!("/trivet.v1.Rule/Switches", Read, Identity, Exempt),
    // As in every call, the end user is a claim of the caller.
    method!("/trivet.v1.Rule/Check", Write, Identity, Exempt),
    method!("/trivet.v1.Auth/Login", Write, Open, Exempt),
    method!("/trivet.v1.Auth/Logout", Write, Identity, Exempt),
    method!("/trivet.v1.Auth/WhoAmI", Read, Identity, Exempt),
    method!("/trivet.v1.Auth/List", Read, by!((), |scope, ()| scope.requires(Need::Cluster(Users))), Exempt),
    method!(
        "/trivet.v1.Auth/Change",
        Write,
        by!(v1::AccessChange, rights::change_access),
        step!(v1::AccessChange, |request, _| Ok(steps::change_access(request)))
    ),
    method!("/trivet.v1.Auth/Callers", Read, MONITOR, Exempt),
    method!(
        "/trivet.v1.Approval/SetApprovals",
        Change,
        by!(v1::SetApprovalsRequest, |scope, request| scope.changes(Users, &request)),
        step!(v1::SetApprovalsRequest, |request, _| Ok(
            (!request.on).then(|| StepSummary::new("turn approvals off", []))
        ))
    ),
    // The service checks the rights for the steps of a plan, and writes the audit log.
    method!("/trivet.v1.Approval/Propose", Change, by!((), |_, ()| Ok(None)), Exempt),
    method!("/trivet.v1.Approval/ListPlans", Read, Identity, Exempt),
    method!("/trivet.v1.Approval/Approve", Change, Identity, Exempt),
    method!("/trivet.v1.Approval/Withdraw", Change, Identity, Exempt),
    method!("/trivet.v1.Backup/Limits", Read, Identity, Exempt),
    method!(
        "/trivet.v1.Backup/Rename",
        Change,
        by!(v1::RenameTablesRequest, rights::rename_tables),
        step!(v1::RenameTablesRequest, |request, _| Ok(steps::rename_tables(request)))
    ),
    // The export changes nothing, but it reveals hashes, so the audit log records it.
    method!("/trivet.v1.Backup/ExportAccess", Read, by!(v1::ExportAccessRequest, rights::export_access), Exempt),
    method!(
        "/trivet.v1.Backup/ImportAccess",
        Change,
        by!(v1::ImportAccessRequest, rights::import_access),
        step!(v1::ImportAccessRequest, |request, _| Ok(steps::import_access(request)))
    ),
    method!("/trivet.v1.Apply/ListObjects", Read, Identity, Exempt),
    method!("/trivet.v1.Apply/RunStep", Write, by!(v1::RunStepRequest, rights::run_step), OfInnerRequest),
    method!("/trivet.v1.Zone/ListZones", Read, MONITOR, Exempt),
    method!("/trivet.v1.Zone/ChangeZones", Change, by!(v1::ChangeZonesRequest, operate), Exempt),
    method!("/trivet.v1.Link/ListLinks", Read, Identity, Exempt),
    method!("/trivet.v1.Link/ListLinkedViews", Read, Identity, Exempt),
    method!(
        "/trivet.v1.Link/CreateLink",
        Change,
        by!(v1::CreateLinkRequest, rights::create_link),
        step!(v1::CreateLinkRequest, |request, _| steps::create_link(request))
    ),
    method!(
        "/trivet.v1.Link/ChangeLink",
        Change,
        by!(v1::ChangeLinkRequest, operate),
        step!(v1::ChangeLinkRequest, |request, _| Ok(steps::change_link(request)))
    ),
    // Every link runner asks for the role.
    method!("/trivet.v1.Mirror/GetMirror", Read, by!(v1::GetMirrorRequest, rights::get_mirror), Exempt),
    method!("/trivet.v1.Mirror/GetMirrorSchema", Read, Identity, Exempt),
    method!(
        mirror::CHANGE_MIRROR,
        Change,
        by!(v1::ChangeMirrorRequest, rights::change_mirror),
        step!(v1::ChangeMirrorRequest, |request, _| steps::change_mirror(request))
    )
    .with_step_effects(effects::change_mirror),
    method!("/trivet.v1.Settings/ListSettings", Read, by!(v1::ListSettingsRequest, rights::list_settings), Exempt),
    method!(
        "/trivet.v1.Settings/ChangeSettings",
        Change,
        by!(v1::ChangeSettingsRequest, operate),
        step!(v1::ChangeSettingsRequest, |request, _| Ok(steps::change_settings(request)))
    ),
    // The next three services reach their tables with all rights, so the guard checks these tables.
    method!(
        "/trivet.orders.v1.Orders/CreateOrder",
        Change,
        by!(orders::CreateOrderRequest, rights::create_order),
        Exempt
    )
    .with_idempotency_key(),
    method!("/trivet.orders.v1.Orders/Checkout", Change, by!(orders::CheckoutRequest, rights::checkout), Exempt)
        .with_idempotency_key(),
    method!("/trivet.orders.v1.Orders/Transition", Change, by!(orders::TransitionRequest, rights::transition), Exempt)
        .with_idempotency_key(),
    method!(
        "/trivet.orders.v1.Orders/UpdateOrder",
        Change,
        by!(orders::UpdateOrderRequest, rights::update_order),
        Exempt
    )
    .with_idempotency_key(),
    method!("/trivet.orders.v1.Orders/GetSteps", Read, by!((), |scope, ()| scope.reads(&[ORDERS])), Exempt),
    method!(
        "/trivet.orders.v1.Orders/SetSteps",
        Change,
        by!((), |scope, ()| scope.writes(&[ORDERS], Keys::ALL, "")),
        Exempt
    ),
    method!(
        "/trivet.orders.v1.Orders/GetOrder",
        Read,
        by!(orders::GetOrderRequest, rights::get_order),
        Exempt,
        console
    ),
    method!(
        "/trivet.orders.v1.Orders/ListUserOrders",
        Read,
        by!(orders::ListUserOrdersRequest, |scope, request| scope.reads_tag(ORDERS_BY_USER, &request.user_id)),
        Exempt
    ),
    method!(
        "/trivet.orders.v1.Orders/ListOrders",
        Read,
        by!(orders::ListOrdersRequest, |scope, request| rights::select_orders(scope, request.selection)),
        Exempt,
        console
    ),
    method!(
        "/trivet.orders.v1.Orders/CountOrders",
        Read,
        by!(orders::CountOrdersRequest, |scope, request| rights::scan_orders(scope, request.selection)),
        Exempt,
        console
    ),
    method!(
        "/trivet.orders.v1.Orders/ExportOrders",
        Read,
        by!(orders::ExportOrdersRequest, |scope, request| rights::scan_orders(scope, request.selection)),
        Exempt
    ),
    method!("/trivet.orders.v1.Orders/EraseUser", Change, by!(orders::EraseUserRequest, rights::erase_user), Exempt),
    method!(
        "/trivet.orders.v1.Orders/SetUp",
        Change,
        by!(orders::SetUpRequest, rights::set_up_orders),
        step!(orders::SetUpRequest, |_, _| Ok(Some(steps::set_up_orders())))
    ),
    method!("/trivet.orders.v1.Orders/ImportOrders", Change, by!((), rights::import_orders), Exempt),
    method!(
        "/trivet.orders.v1.Orders/ReplayOrders",
        Change,
        by!(orders::ReplayOrdersRequest, rights::replay_orders),
        Exempt
    ),
    method!("/trivet.orders.v1.Orders/ExpireOrders", Change, by!((), rights::expire_orders), Exempt),
    method!(
        "/trivet.orders.v1.Orders/ExpireOnNodes",
        Change,
        by!(orders::ExpireOnNodesRequest, rights::expire_on_nodes),
        Exempt
    ),
    method!("/trivet.orders.v1.Orders/HoldTimeouts", Change, by!((), rights::hold_timeouts), Exempt),
    method!(
        "/trivet.orders.v1.Orders/ReleaseTimeouts",
        Change,
        by!(orders::ReleaseTimeoutsRequest, rights::release_timeouts),
        Exempt
    ),
    method!("/trivet.orders.v1.Orders/UserStats", Read, by!(orders::UserStatsRequest, rights::user_stats), Exempt),
    method!(
        "/trivet.orders.v1.Orders/GetProduct",
        Read,
        by!(orders::GetProductRequest, |scope, request| scope.reads_tag(PRODUCTS, &request.product_id)),
        Exempt
    ),
    method!(
        "/trivet.orders.v1.Orders/Archive",
        Change,
        by!((), |scope, ()| scope.writes(&[ORDERS, ORDERS_ARCHIVE], Keys::ALL, "")),
        Exempt
    ),
    method!(
        "/trivet.queue.v1.Queue/Put",
        Write,
        by!(queue::PutRequest, |scope, job| scope.queues(&job.queue, &job.key)),
        Exempt
    ),
    method!(
        "/trivet.queue.v1.Queue/Replace",
        Change,
        by!(queue::PutRequest, |scope, job| scope.queues(&job.queue, &job.key)),
        Exempt
    ),
    method!("/trivet.queue.v1.Queue/PutInTransaction", Write, Rows, Exempt),
    method!(
        "/trivet.queue.v1.Queue/Take",
        Change,
        by!(queue::TakeRequest, |scope, request| scope.queues(&request.queue, "")),
        Exempt
    ),
    method!(
        "/trivet.queue.v1.Queue/Ack",
        Change,
        by!(queue::AckRequest, |scope, job| scope.queues(&job.queue, &job.key)),
        Exempt
    ),
    method!(
        "/trivet.queue.v1.Queue/Fail",
        Change,
        by!(queue::FailRequest, |scope, job| scope.queues(&job.queue, &job.key)),
        Exempt
    ),
    method!(
        "/trivet.queue.v1.Queue/Renew",
        Change,
        by!(queue::RenewRequest, |scope, job| scope.queues(&job.queue, &job.key)),
        Exempt
    ),
    method!(
        "/trivet.queue.v1.Queue/Cancel",
        Change,
        by!(queue::JobRequest, |scope, job| scope.queues(&job.queue, &job.key)),
        Exempt
    ),
    method!("/trivet.queue.v1.Queue/Revive", Change, by!(queue::JobRequest, rights::revive), Exempt, console),
    method!(
        "/trivet.queue.v1.Queue/Reschedule",
        Change,
        by!(queue::RescheduleRequest, |scope, job| scope.queues(&job.queue, &job.key)),
        Exempt
    ),
    method!("/trivet.queue.v1.Queue/Receive", Change, Rows, Exempt),
    method!("/trivet.queue.v1.Queue/List", Read, Identity, Exempt, console),
    method!(
        "/trivet.queue.v1.Queue/Get",
        Read,
        by!(queue::JobRequest, |scope, job| scope.reads_queue(&job.queue)),
        Exempt,
        console
    ),
    method!(
        "/trivet.queue.v1.Queue/Count",
        Read,
        by!(queue::CountRequest, |scope, request| scope.reads_queue(&request.queue)),
        Exempt,
        console
    ),
    method!(
        "/trivet.queue.v1.Queue/ListDead",
        Read,
        by!(queue::ListDeadRequest, |scope, request| scope.reads_queue(&request.queue)),
        Exempt,
        console
    ),
    method!(
        "/trivet.queue.v1.Leases/Acquire",
        Write,
        by!(queue::AcquireRequest, |scope, request| scope.leases(&request.name)),
        Exempt
    ),
    method!(
        "/trivet.queue.v1.Leases/Renew",
        Write,
        by!(queue::RenewLeaseRequest, |scope, request| scope.leases(&request.name)),
        Exempt
    ),
    method!(
        "/trivet.queue.v1.Leases/Release",
        Write,
        by!(queue::ReleaseRequest, |scope, request| scope.leases(&request.name)),
        Exempt
    ),
    method!("/grpc.health.v1.Health/Check", Write, Open, Exempt),
    method!("/grpc.health.v1.Health/Watch", Change, Open, Exempt),
    method!("/grpc.reflection.v1.ServerReflection/ServerReflectionInfo", Change, Identity, Exempt),
    method!("/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", Change, Identity, Exempt),
];

/// Looks a path up. `None` for a method that this node does not know.
pub fn find(path: &str) -> Option<&'static MethodRecord> {
    METHODS.iter().find(|record| record.path == path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_public_method_has_exactly_one_record() {
        let pool = prost_reflect::DescriptorPool::decode(trivet_wire::proto::DESCRIPTORS).expect("valid");
        for service in pool.services() {
            for method in service.methods() {
                let path = format!("/{}/{}", service.full_name(), method.name());
                assert_eq!(METHODS.iter().filter(|record| record.path == path).count(), 1, "records of {path}");
            }
        }
    }

    #[test]
    fn a_method_that_needs_approval_has_an_effect_and_a_check_of_its_message() {
        for record in METHODS.iter().filter(|record| !matches!(record.approval, Exempt)) {
            assert!(matches!(record.kind, Write | Change), "{}", record.path);
            assert!(matches!(record.access, Access::Message(_)), "{}", record.path);
        }
    }
}
