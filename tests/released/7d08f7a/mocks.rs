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
    fn r#create_order(orders::v1::CreateOrderRequest) -> orders::v1::CreateOrderResponse;
    fn r#get_order(orders::v1::GetOrderRequest) -> orders::v1::GetOrderResponse;
    fn r#get_product(orders::v1::GetProductRequest) -> orders::v1::GetProductResponse;
    fn r#list_user_orders(orders::v1::ListUserOrdersRequest) -> orders::v1::ListUserOrdersResponse;
    fn r#transition(orders::v1::TransitionRequest) -> orders::v1::TransitionResponse;
    fn r#user_stats(orders::v1::UserStatsRequest) -> orders::v1::UserStatsResponse;
});

mock!(queue::v1::leases_server::Leases {
    fn r#acquire(queue::v1::AcquireRequest) -> queue::v1::AcquireResponse;
    fn r#release(queue::v1::ReleaseRequest) -> queue::v1::ReleaseResponse;
    fn r#renew(queue::v1::RenewLeaseRequest) -> queue::v1::Lease;
});

mock!(queue::v1::queue_server::Queue {
    // This release lacks the type. Its mocks must add it (docs/operate/upgrade.md).
    type ReceiveStream = queue::v1::ReceiveResponse;
    fn r#ack(queue::v1::AckRequest) -> queue::v1::Job;
    fn r#cancel(queue::v1::JobRequest) -> queue::v1::Job;
    fn r#count(queue::v1::CountRequest) -> queue::v1::CountResponse;
    fn r#fail(queue::v1::FailRequest) -> queue::v1::Job;
    fn r#get(queue::v1::JobRequest) -> queue::v1::Job;
    fn r#list_dead(queue::v1::ListDeadRequest) -> queue::v1::ListDeadResponse;
    fn r#put(queue::v1::PutRequest) -> queue::v1::PutResponse;
    fn r#renew(queue::v1::RenewRequest) -> queue::v1::Job;
    fn r#revive(queue::v1::JobRequest) -> queue::v1::Job;
    fn r#take(queue::v1::TakeRequest) -> queue::v1::TakeResponse;
});

mock!(v1::auth_server::Auth {
    fn r#callers(v1::CallersRequest) -> v1::CallersResponse;
    fn r#change(v1::AccessChange) -> v1::IssuedToken;
    fn r#list(v1::ListAccessRequest) -> v1::AccessList;
    fn r#login(v1::LoginRequest) -> v1::IssuedToken;
    fn r#logout(v1::LogoutRequest) -> v1::LogoutResponse;
    fn r#who_am_i(v1::WhoAmIRequest) -> v1::WhoAmIResponse;
});

mock!(v1::cluster_server::Cluster {
    fn r#balance(v1::BalanceRequest) -> v1::BalanceResponse;
    fn r#checksum(v1::ChecksumRequest) -> v1::ChecksumResponse;
    fn r#decommission(v1::DecommissionRequest) -> v1::DecommissionResponse;
    fn r#describe_shard(v1::DescribeShardRequest) -> v1::ShardInfo;
    fn r#hold_history(v1::HoldHistoryRequest) -> v1::HoldHistoryResponse;
    fn r#merge_shards(v1::MergeShardsRequest) -> v1::MergeShardsResponse;
    fn r#move_shard(v1::MoveShardRequest) -> v1::MoveShardResponse;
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
    fn r#compare_and_swap(v1::CompareAndSwapRequest) -> v1::WriteResponse;
    fn r#delete(v1::DeleteRequest) -> v1::WriteResponse;
    fn r#get(v1::GetRequest) -> v1::GetResponse;
    fn r#history(v1::HistoryRequest) -> v1::ScanResponse;
    fn r#increment(v1::IncrementRequest) -> v1::WriteResponse;
    fn r#increment_at_least(v1::IncrementAtLeastRequest) -> v1::WriteResponse;
    fn r#pipeline(tonic::Streaming<v1::PipelineRequest>) -> Self::PipelineStream;
    fn r#put(v1::PutRequest) -> v1::WriteResponse;
    fn r#rollback(v1::RollbackRequest) -> v1::WriteResponse;
    fn r#scan(v1::ScanRequest) -> Self::ScanStream;
    fn r#scan_page(v1::ScanRequest) -> v1::ScanResponse;
    fn r#snapshot(v1::SnapshotRequest) -> v1::SnapshotResponse;
});

mock!(v1::rule_server::Rule {
    fn r#apply(v1::ApplyRulesRequest) -> v1::ApplyRulesResponse;
    fn r#list(v1::ListRulesRequest) -> v1::RuleSet;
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
