//! `trivet.v1.Cluster`: reports on the cluster, and changes of its nodes and shards. `guard` has checked the caller.
//!
//! The topology comes from this node's catalog cache, so every node answers without asking another one.

use prost::Message;
use tonic::metadata::MetadataValue;
use tonic::{Request, Response, Status};
use trivet_base::catalog::NodeState;
use trivet_base::types::{NodeId, Result, ShardId};
use trivet_control::Control;
use trivet_wire::admin::{SlowFilter, SlowReport, SplitPoint};
use trivet_wire::proto::v1::{self, cluster_server};

use super::deadline::Effect;
use super::edge::Edge;
use super::guard::visible::Visible;
use super::parts::{SizeLimit, distinct};

/// Advice for callers if a topology or status is longer than they accept. Most of its length comes from the tables.
const LIST_TABLES: &str = "trivet.v1.Table/List returns the same tables in parts";

/// Passes the calls about nodes and shards to `control`.
pub struct Cluster {
    edge: Edge,
}

impl Cluster {
    /// Creates the service. `edge` gives access to the node.
    pub fn new(edge: Edge) -> Cluster {
        Cluster { edge }
    }
}

/// Returns the response, or an error if it is longer than the caller accepts.
fn within_limit<A: Message>(answer: A, size_limit: SizeLimit) -> Result<A> {
    size_limit.check(answer.encoded_len(), LIST_TABLES).map(|()| answer)
}

/// Spells out the ids in the error of a call about a shard or a node. The caller has named the shard by its number, and
/// may have no right to see its table.
fn with_ids_in_words<A>(result: Result<A>) -> Result<A> {
    result.map_err(|error| error.with_ids_in_words(|shard| format!("shard {}", shard.0)))
}

#[tonic::async_trait]
impl cluster_server::Cluster for Cluster {
    async fn topology(&self, request: Request<v1::TopologyRequest>) -> Result<Response<v1::TopologyResponse>, Status> {
        let size_limit = SizeLimit::for_call(request.extensions(), false, self.edge.limits());
        let answer = async |control: &Control| {
            let rules = Some((&control.rules()).into());
            let mut topology = v1::TopologyResponse { rules, ..control.topology().into() };
            let visible = Visible::to(request.extensions());
            topology.tables.retain(|table| visible.table(&table.name));
            within_limit(topology, size_limit)
        };
        let mut response = self.edge.administer(request.metadata(), Effect::None, answer).await?;

        // `trivet bench` reads this. It is metadata, because programs build the messages with struct literals.
        if cfg!(debug_assertions) {
            response.metadata_mut().insert(trivet_wire::UNOPTIMISED_HEADER, MetadataValue::from_static("true"));
        }
        Ok(response)
    }

    async fn status(&self, request: Request<v1::StatusRequest>) -> Result<Response<v1::StatusResponse>, Status> {
        let size_limit = SizeLimit::for_call(request.extensions(), false, self.edge.limits());
        let answer = async |control: &Control| {
            let mut status = control.status().await;
            Visible::to(request.extensions()).notes(&mut status.notes);
            within_limit(v1::StatusResponse::from(status), size_limit)
        };
        self.edge.administer(request.metadata(), Effect::None, answer).await
    }

    async fn slow_calls(
        &self,
        request: Request<v1::SlowCallsRequest>,
    ) -> Result<Response<v1::SlowCallsResponse>, Status> {
        let filter = SlowFilter::from(request.get_ref().clone());
        let visible = Visible::to(request.extensions());
        let answer = async |control: &Control| {
            filter.check()?;
            let (mut entries, missing) = control.slow_entries(filter.last).await;
            visible.slow_calls(&mut entries);
            Ok(SlowReport::of(entries, missing, &filter))
        };
        self.edge.administer(request.metadata(), Effect::None, answer).await
    }

    async fn capacity(&self, request: Request<v1::CapacityRequest>) -> Result<Response<v1::CapacityResponse>, Status> {
        self.edge.administer(request.metadata(), Effect::None, async |control| control.capacity().report().await).await
    }

    async fn table_loads(
        &self,
        request: Request<v1::TableLoadsRequest>,
    ) -> Result<Response<v1::TableLoadsResponse>, Status> {
        let visible = Visible::to(request.extensions());
        let answer = async |control: &Control| {
            let mut loads = control.table_loads().await;
            loads.tables.retain(|table| visible.table(&table.name));
            Ok(loads)
        };
        self.edge.administer(request.metadata(), Effect::None, answer).await
    }

    async fn probe(&self, request: Request<v1::ProbeRequest>) -> Result<Response<v1::ProbeResponse>, Status> {
        let first = ShardId(request.get_ref().first_group);
        let answer = async |control: &Control| Ok(control.probe(first).await);
        self.edge.administer(request.metadata(), Effect::None, answer).await
    }

    async fn describe_shard(
        &self,
        request: Request<v1::DescribeShardRequest>,
    ) -> Result<Response<v1::ShardInfo>, Status> {
        let (metadata, _, question) = request.into_parts();
        let shard = ShardId(question.shard);
        self.edge
            .administer(&metadata, Effect::None, async |control| with_ids_in_words(control.describe_shard(shard).await))
            .await
    }

    async fn checksum(&self, request: Request<v1::ChecksumRequest>) -> Result<Response<v1::ChecksumResponse>, Status> {
        let (metadata, _, question) = request.into_parts();
        let shard = ShardId(question.shard);
        self.edge
            .administer(&metadata, Effect::None, async |control| with_ids_in_words(control.checksum(shard).await))
            .await
    }

    async fn transfer_leader(
        &self,
        request: Request<v1::TransferLeaderRequest>,
    ) -> Result<Response<v1::TransferLeaderResponse>, Status> {
        let (metadata, _, message) = request.into_parts();
        let shard = ShardId(message.shard);
        let to = NodeId(message.to_node);
        self.edge
            .administer(&metadata, Effect::Change, async |control| {
                with_ids_in_words(control.transfer_leader(shard, to).await).map(|()| v1::TransferLeaderResponse {})
            })
            .await
    }

    async fn split_shard(
        &self,
        request: Request<v1::SplitShardRequest>,
    ) -> Result<Response<v1::SplitShardResponse>, Status> {
        let (metadata, _, message) = request.into_parts();
        self.edge
            .administer(&metadata, Effect::Change, async |control| {
                with_ids_in_words(
                    control.split_shard(ShardId(message.shard), SplitPoint::decode(message.at)?, message.dry_run).await,
                )
            })
            .await
    }

    async fn merge_shards(
        &self,
        request: Request<v1::MergeShardsRequest>,
    ) -> Result<Response<v1::MergeShardsResponse>, Status> {
        let (metadata, _, message) = request.into_parts();
        self.edge
            .administer(&metadata, Effect::Change, async |control| {
                let shard = with_ids_in_words(
                    control.merge_shards(ShardId(message.left), ShardId(message.right), message.dry_run).await,
                )?;
                Ok(v1::MergeShardsResponse { shard: Some(shard.into()) })
            })
            .await
    }

    async fn balance(&self, request: Request<v1::BalanceRequest>) -> Result<Response<v1::BalanceResponse>, Status> {
        let visible = Visible::to(request.extensions());
        self.edge
            .administer(request.metadata(), Effect::None, async |control| {
                Ok(visible.balance(control.balance(None).await?))
            })
            .await
    }

    async fn set_balancing(
        &self,
        request: Request<v1::SetBalancingRequest>,
    ) -> Result<Response<v1::SetBalancingResponse>, Status> {
        let (metadata, _, message) = request.into_parts();
        self.edge
            .administer(&metadata, Effect::Change, async |control| {
                control.set_balancing(message.paused).await.map(|()| v1::SetBalancingResponse {})
            })
            .await
    }

    async fn set_standing(
        &self,
        request: Request<v1::SetStandingRequest>,
    ) -> Result<Response<v1::BalanceResponse>, Status> {
        let (metadata, extensions, message) = request.into_parts();
        let node = NodeId(message.node);
        self.edge
            .administer(&metadata, Effect::Change, async |control| {
                let state = NodeState::named(&message.standing)?;
                with_ids_in_words(control.set_node_state(node, state, message.dry_run).await)?;
                Ok(Visible::to(&extensions).balance(control.balance(Some((node, state))).await?))
            })
            .await
    }

    async fn decommission(
        &self,
        request: Request<v1::DecommissionRequest>,
    ) -> Result<Response<v1::DecommissionResponse>, Status> {
        let (metadata, _, message) = request.into_parts();
        self.edge
            .administer(&metadata, Effect::Change, async |control| {
                with_ids_in_words(control.decommission(NodeId(message.node), message.dry_run).await)
                    .map(|()| v1::DecommissionResponse {})
            })
            .await
    }

    async fn upgrade(&self, request: Request<v1::UpgradeRequest>) -> Result<Response<v1::UpgradeResponse>, Status> {
        let (metadata, _, message) = request.into_parts();
        self.edge.administer(&metadata, Effect::Change, async |control| control.upgrade(message.dry_run).await).await
    }

    async fn hold_history(
        &self,
        request: Request<v1::HoldHistoryRequest>,
    ) -> Result<Response<v1::HoldHistoryResponse>, Status> {
        let (metadata, _, mut message) = request.into_parts();
        message.tables = distinct(message.tables);
        self.edge
            .administer(&metadata, Effect::Change, async |control| {
                control.hold_history(message.into()).await.map(|()| v1::HoldHistoryResponse {})
            })
            .await
    }

    async fn move_shard(
        &self,
        request: Request<v1::MoveShardRequest>,
    ) -> Result<Response<v1::MoveShardResponse>, Status> {
        let (metadata, _, message) = request.into_parts();
        let shard = ShardId(message.shard);
        let from = NodeId(message.from_node);
        let to = NodeId(message.to_node);
        self.edge
            .administer(&metadata, Effect::Change, async |control| {
                let shard = with_ids_in_words(control.move_shard(shard, from, to, message.dry_run).await)?;
                Ok(v1::MoveShardResponse { shard: Some(shard.into()) })
            })
            .await
    }
}
