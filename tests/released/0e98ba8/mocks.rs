//! Mocks of all server traits of this release, compiled and never run. `tests/released/mocks` wrote them.
#![allow(unused, clippy::all, clippy::pedantic)]
use trivet::wire::proto::*;

struct Mock;

mock!(internal::peer_server::Peer {
    type FramesStream = internal::FrameBatch;
    fn r#ask(internal::AskRequest) -> internal::AskResponse;
    fn r#frames(tonic::Streaming<internal::FrameBatch>) -> Self::FramesStream;
    fn r#snapshot(tonic::Streaming<internal::SnapshotChunk>) -> internal::SnapshotDone;
});

mock!(orders::v1::orders_server::Orders {
    fn r#archive(orders::v1::ArchiveRequest) -> orders::v1::ArchiveResponse;
    fn r#checkout(orders::v1::CheckoutRequest) -> orders::v1::CheckoutResponse;
    fn r#create_order(orders::v1::CreateOrderRequest) -> orders::v1::CreateOrderResponse;
    fn r#get_order(orders::v1::GetOrderRequest) -> orders::v1::GetOrderResponse;
    fn r#get_product(orders::v1::GetProductRequest) -> orders::v1::GetProductResponse;
    fn r#get_steps(orders::v1::GetStepsRequest) -> orders::v1::StepsResponse;
    fn r#list_user_orders(orders::v1::ListUserOrdersRequest) -> orders::v1::ListUserOrdersResponse;
    fn r#set_steps(orders::v1::SetStepsRequest) -> orders::v1::StepsResponse;
    fn r#transition(orders::v1::TransitionRequest) -> orders::v1::TransitionResponse;
    fn r#update_order(orders::v1::UpdateOrderRequest) -> orders::v1::UpdateOrderResponse;
    fn r#user_stats(orders::v1::UserStatsRequest) -> orders::v1::UserStatsResponse;
});

mock!(queue::v1::leases_server::Leases {
    fn r#acquire(queue::v1::AcquireRequest) -> queue::v1::AcquireResponse;
    fn r#release(queue::v1::ReleaseRequest) -> queue::v1::ReleaseResponse;
    fn r#renew(queue::v1::RenewLeaseRequest) -> queue::v1::Lease;
});

mock!(queue::v1::queue_server::Queue {
    type ReceiveStream = queue::v1::ReceiveResponse;
    fn r#ack(queue::v1::AckRequest) -> queue::v1::Job;
    fn r#cancel(queue::v1::JobRequest) -> queue::v1::Job;
    fn r#count(queue::v1::CountRequest) -> queue::v1::CountResponse;
    fn r#fail(queue::v1::FailRequest) -> queue::v1::Job;
    fn r#get(queue::v1::JobRequest) -> queue::v1::Job;
    fn r#list(queue::v1::ListRequest) -> queue::v1::ListResponse;
    fn r#list_dead(queue::v1::ListDeadRequest) -> queue::v1::ListDeadResponse;
    fn r#put(queue::v1::PutRequest) -> queue::v1::PutResponse;
    fn r#put_in_transaction(queue::v1::PutInTransactionRequest) -> v1::WriteResponse;
    fn r#receive(tonic::Streaming<queue::v1::ReceiveRequest>) -> Self::ReceiveStream;
    fn r#renew(queue::v1::RenewRequest) -> queue::v1::Job;
    fn r#replace(queue::v1::PutRequest) -> queue::v1::Job;
    fn r#reschedule(queue::v1::RescheduleRequest) -> queue::v1::Job;
    fn r#revive(queue::v1::JobRequest) -> queue::v1::Job;
    fn r#take(queue::v1::TakeRequest) -> queue::v1::TakeResponse;
});

mock!(v1::apply_server::Apply {
    fn r#list_objects(v1::ListObjectsRequest) -> v1::ListObjectsResponse;
    fn r#run_step(v1::RunStepRequest) -> v1::RunStepResponse;
});

mock!(v1::approval_server::Approval {
    fn r#approve(v1::ApproveRequest) -> v1::PlanInfo;
    fn r#list_plans(v1::ListPlansRequest) -> v1::ListPlansResponse;
    fn r#propose(v1::ProposeRequest) -> v1::PlanInfo;
    fn r#set_approvals(v1::SetApprovalsRequest) -> v1::SetApprovalsResponse;
    fn r#withdraw(v1::WithdrawRequest) -> v1::WithdrawResponse;
});

mock!(v1::auth_server::Auth {
    fn r#callers(v1::CallersRequest) -> v1::CallersResponse;
    fn r#change(v1::AccessChange) -> v1::IssuedToken;
    fn r#list(v1::ListAccessRequest) -> v1::AccessList;
    fn r#login(v1::LoginRequest) -> v1::IssuedToken;
    fn r#logout(v1::LogoutRequest) -> v1::LogoutResponse;
    fn r#who_am_i(v1::WhoAmIRequest) -> v1::WhoAmIResponse;
});

mock!(v1::backup_server::Backup {
    fn r#export_access(v1::ExportAccessRequest) -> v1::AccessExport;
    fn r#import_access(v1::ImportAccessRequest) -> v1::ImportAccessResponse;
    fn r#limits(v1::LimitsRequest) -> v1::LimitsResponse;
    fn r#rename(v1::RenameTablesRequest) -> v1::RenameTablesResponse;
});

mock!(v1::cluster_server::Cluster {
    fn r#balance(v1::BalanceRequest) -> v1::BalanceResponse;
    fn r#capacity(v1::CapacityRequest) -> v1::CapacityResponse;
    fn r#checksum(v1::ChecksumRequest) -> v1::ChecksumResponse;
    fn r#decommission(v1::DecommissionRequest) -> v1::DecommissionResponse;
    fn r#describe_shard(v1::DescribeShardRequest) -> v1::ShardInfo;
    fn r#hold_history(v1::HoldHistoryRequest) -> v1::HoldHistoryResponse;
    fn r#merge_shards(v1::MergeShardsRequest) -> v1::MergeShardsResponse;
    fn r#move_shard(v1::MoveShardRequest) -> v1::MoveShardResponse;
    fn r#probe(v1::ProbeRequest) -> v1::ProbeResponse;
    fn r#set_balancing(v1::SetBalancingRequest) -> v1::SetBalancingResponse;
    fn r#set_standing(v1::SetStandingRequest) -> v1::BalanceResponse;
    fn r#slow_calls(v1::SlowCallsRequest) -> v1::SlowCallsResponse;
    fn r#split_shard(v1::SplitShardRequest) -> v1::SplitShardResponse;
    fn r#status(v1::StatusRequest) -> v1::StatusResponse;
    fn r#table_loads(v1::TableLoadsRequest) -> v1::TableLoadsResponse;
    fn r#topology(v1::TopologyRequest) -> v1::TopologyResponse;
    fn r#transfer_leader(v1::TransferLeaderRequest) -> v1::TransferLeaderResponse;
    fn r#upgrade(v1::UpgradeRequest) -> v1::UpgradeResponse;
});

mock!(v1::kv_server::Kv {
    type ChangesStream = v1::ChangesResponse;
    type PipelineStream = v1::PipelineResponse;
    type ScanStream = v1::ScanResponse;
    fn r#batch(v1::WriteRequest) -> v1::WriteResponse;
    fn r#batch_get(v1::BatchGetRequest) -> v1::BatchGetResponse;
    fn r#changes(v1::ChangesRequest) -> Self::ChangesStream;
    fn r#changes_page(v1::ChangesRequest) -> v1::ChangesResponse;
    fn r#claim(v1::ClaimRequest) -> v1::ClaimResponse;
    fn r#compare_and_swap(v1::CompareAndSwapRequest) -> v1::WriteResponse;
    fn r#delete(v1::DeleteRequest) -> v1::WriteResponse;
    fn r#feed(v1::FeedRequest) -> v1::FeedResponse;
    fn r#filtered_lookup(v1::FilteredLookupRequest) -> v1::LookupResponse;
    fn r#filtered_scan(v1::FilteredScanRequest) -> v1::ScanResponse;
    fn r#get(v1::GetRequest) -> v1::GetResponse;
    fn r#history(v1::HistoryRequest) -> v1::ScanResponse;
    fn r#increment(v1::IncrementRequest) -> v1::WriteResponse;
    fn r#increment_at_least(v1::IncrementAtLeastRequest) -> v1::WriteResponse;
    fn r#lookup(v1::LookupRequest) -> v1::LookupResponse;
    fn r#pipeline(tonic::Streaming<v1::PipelineRequest>) -> Self::PipelineStream;
    fn r#put(v1::PutRequest) -> v1::WriteResponse;
    fn r#rollback(v1::RollbackRequest) -> v1::WriteResponse;
    fn r#scan(v1::ScanRequest) -> Self::ScanStream;
    fn r#scan_page(v1::ScanRequest) -> v1::ScanResponse;
    fn r#snapshot(v1::SnapshotRequest) -> v1::SnapshotResponse;
    fn r#transact(v1::TransactRequest) -> v1::WriteResponse;
});

mock!(v1::link_server::Link {
    fn r#change_link(v1::ChangeLinkRequest) -> v1::ChangeLinkResponse;
    fn r#create_link(v1::CreateLinkRequest) -> v1::CreateLinkResponse;
    fn r#list_links(v1::ListLinksRequest) -> v1::ListLinksResponse;
});

mock!(v1::mirror_server::Mirror {
    fn r#change_mirror(v1::ChangeMirrorRequest) -> v1::ChangeMirrorResponse;
    fn r#get_mirror(v1::GetMirrorRequest) -> v1::GetMirrorResponse;
    fn r#get_mirror_schema(v1::GetMirrorSchemaRequest) -> v1::GetMirrorSchemaResponse;
});

mock!(v1::rule_server::Rule {
    fn r#apply(v1::ApplyRulesRequest) -> v1::ApplyRulesResponse;
    fn r#check(v1::CheckRequest) -> v1::CheckResponse;
    fn r#list(v1::ListRulesRequest) -> v1::RuleSet;
    fn r#switches(v1::SwitchesRequest) -> v1::SwitchesResponse;
});

mock!(v1::settings_server::Settings {
    fn r#change_settings(v1::ChangeSettingsRequest) -> v1::ChangeSettingsResponse;
    fn r#list_settings(v1::ListSettingsRequest) -> v1::ListSettingsResponse;
});

mock!(v1::table_server::Table {
    fn r#alter(v1::AlterTableRequest) -> v1::TableInfo;
    fn r#create(v1::CreateTableRequest) -> v1::TableInfo;
    fn r#describe(v1::DescribeTableRequest) -> v1::TableInfo;
    fn r#drop(v1::DropTableRequest) -> v1::DropTableResponse;
    fn r#list(v1::ListTablesRequest) -> v1::ListTablesResponse;
    fn r#truncate(v1::TruncateTableRequest) -> v1::TableInfo;
});

mock!(v1::view_server::View {
    fn r#create(v1::CreateViewRequest) -> v1::ViewInfo;
    fn r#describe(v1::DescribeViewRequest) -> v1::ViewInfo;
    fn r#list(v1::ListViewsRequest) -> v1::ListViewsResponse;
    fn r#pause(v1::PauseViewRequest) -> v1::ViewInfo;
    fn r#verify(v1::VerifyViewRequest) -> v1::VerifyViewResponse;
});

mock!(v1::zone_server::Zone {
    fn r#change_zones(v1::ChangeZonesRequest) -> v1::ZoneReport;
    fn r#list_zones(v1::ListZonesRequest) -> v1::ZoneReport;
});
