//! `trivet.v1.Table`, `trivet.v1.View` and `trivet.v1.Cluster`: the administration of the cluster.
//!
//! Every call goes to `control`, which finds the node that can answer it. The topology and the list of tables come from
//! this node's catalog cache, so every node answers these requests without asking another one.
//!
//! If a change is not confirmed in time, it may or may not have been made. Unlike data writes, these calls have no
//! request id. So the caller must check whether the change was made before it repeats the call.

use std::time::Duration;

use prost::Message;
use tonic::metadata::{MetadataMap, MetadataValue};
use tonic::{Request, Response, Status};
use trivet_base::catalog::NodeState;
use trivet_base::runtime::timeout_at;
use trivet_base::types::{Error, LINKS_TABLE, Limits, NodeId, Reason, Result, ShardId, Timestamp};
use trivet_client::queue::{LEASES_TABLE, table_of_queue};
use trivet_control::{Control, described_view, issued_at};
use trivet_projection::Definition;
use trivet_wire::REVISION_HEADER;
use trivet_wire::admin::{NewTable, NewView, SlowFilter, SlowReport, SplitPoint};
use trivet_wire::proto::v1::{self, cluster_server, table_server, view_server};
use trivet_wire::to_status;

use super::deadline::{self, Effect};
use super::edge::Edge;
use super::guard::visible::Visible;
use super::metrics::Method;
use super::parts::{SizeLimit, distinct, first_items};

/// Timeout of calls without a deadline. It is longer than for data calls, because creating a table takes until all its
/// shards have leaders.
const DEADLINE_DEFAULT: Duration = Duration::from_secs(30);
/// Default and maximum timeout for comparing a view with its sources, which reads whole tables.
const VERIFY_DEADLINE_MAX: Duration = Duration::from_secs(600);

/// The implementation behind `TableServer`.
pub struct Table {
    edge: Edge,
}

/// The implementation behind `ViewServer`.
pub struct View {
    edge: Edge,
}

/// The implementation behind `ClusterServer`.
pub struct Cluster {
    edge: Edge,
}

impl Table {
    /// Creates the service. `edge` gives access to the node.
    pub fn new(edge: Edge) -> Table {
        Table { edge }
    }
}

impl View {
    /// Creates the service. `edge` gives access to the node.
    pub fn new(edge: Edge) -> View {
        View { edge }
    }
}

impl Cluster {
    /// Creates the service. `edge` gives access to the node.
    pub fn new(edge: Edge) -> Cluster {
        Cluster { edge }
    }
}

/// Message for a call that only reads and was not answered in time.
const UNANSWERED: &str = "the cluster did not respond in time: retry the call";
/// Message for a call that may have changed something.
const UNCONFIRMED: &str = "the change was not confirmed in time: check whether it was made before you repeat the call";

/// Advice for callers if a list is longer than they accept.
const LIST_IN_PARTS: &str =
    "set `partial`, and request the next part with the last id as `after` as long as the response has `more`";
/// Advice for callers if a topology or status is longer than they accept. Most of its length comes from the tables.
const LIST_TABLES: &str = "trivet.v1.Table/List returns the same tables in parts";

/// Returns the response, or an error if it is longer than the caller accepts.
fn within_limit<A: Message>(answer: A, size_limit: SizeLimit) -> Result<A> {
    size_limit.check(answer.encoded_len(), LIST_TABLES).map(|()| answer)
}

/// Spells out the ids in the error of a call about a shard or a node. The caller has named the shard by its number, and
/// may have no right to see its table.
fn with_ids_in_words<A>(result: Result<A>) -> Result<A> {
    result.map_err(|error| error.with_ids_in_words(|shard| format!("shard {}", shard.0)))
}

/// The revision of the catalog at which the caller has issued a change, if it states one.
fn stated_revision(metadata: &MetadataMap) -> Result<Option<Timestamp>> {
    let Some(value) = metadata.get(REVISION_HEADER) else { return Ok(None) };
    match value.to_str().map(str::parse) {
        Ok(Ok(revision)) => Ok(Some(Timestamp(revision))),
        _ => Err(Error::invalid(format!("{REVISION_HEADER} is no number: send the `revision` of a topology"))),
    }
}

impl Edge {
    /// Executes one administrative call. Refuses it if too many calls are in progress, limits its time and counts it.
    pub(super) async fn administer<T, A>(
        &self,
        metadata: &MetadataMap,
        effect: Effect,
        work: impl AsyncFnOnce(&Control) -> Result<A>,
    ) -> Result<Response<T>, Status>
    where
        T: From<A>,
    {
        let requested = deadline::requested(metadata).unwrap_or(DEADLINE_DEFAULT);
        let revision = stated_revision(metadata).map_err(|error| to_status(&error))?;
        issued_at(revision, self.administer_for(deadline::granted(Some(requested)), effect, work)).await
    }

    /// Like [`Edge::administer`], but with this timeout instead of the one that the caller requested.
    async fn administer_for<T, A>(
        &self,
        timeout: Duration,
        effect: Effect,
        work: impl AsyncFnOnce(&Control) -> Result<A>,
    ) -> Result<Response<T>, Status>
    where
        T: From<A>,
    {
        let started = self.clock().now();
        let by = started + timeout;

        let result = async {
            let _slot = self.admit_administration()?;
            let Some((_, control)) = self.entry_point().node() else {
                return Err(Error::new(Reason::NotReady, "there is no node behind this port"));
            };
            let too_late = || Err(control.explain_timeout(effect.too_late(UNANSWERED, UNCONFIRMED)));
            timeout_at(by, work(control)).await.unwrap_or_else(too_late)
        }
        .await;

        self.answered(Method::Administration, started);
        result.map(|answer| Response::new(answer.into())).map_err(|error| {
            self.meters().failed(&error);
            to_status(&error)
        })
    }
}

/// Returns the requested default time to live, unless the table holds a queue, the leases or the state of links. Their
/// rows depend on each other, so none may expire by itself.
fn default_ttl(table: &str, ttl_ms: Option<u64>) -> Result<Option<u64>> {
    let must_last = [LEASES_TABLE, LINKS_TABLE].contains(&table) || table.starts_with(&table_of_queue(""));
    if must_last && ttl_ms.is_some_and(|ttl_ms| ttl_ms > 0) {
        let text = format!("{table} holds jobs or leases, which a default time to live would damage: leave it out");
        return Err(Error::invalid(text));
    }
    Ok(ttl_ms)
}

#[tonic::async_trait]
impl table_server::Table for Table {
    async fn create(&self, request: Request<v1::CreateTableRequest>) -> Result<Response<v1::TableInfo>, Status> {
        let (metadata, _, message) = request.into_parts();
        let edge = &self.edge;
        edge.administer(&metadata, Effect::Change, async |control| {
            message.read_replica_zone.as_deref().map_or(Ok(()), Limits::check_zone)?;
            let ttl_ms = default_ttl(&message.name, message.default_ttl_ms)?;
            control.create_table_with_ttl(NewTable::decode(message, edge.limits())?, ttl_ms).await
        })
        .await
    }

    async fn drop(&self, request: Request<v1::DropTableRequest>) -> Result<Response<v1::DropTableResponse>, Status> {
        let (metadata, _, message) = request.into_parts();
        self.edge
            .administer(&metadata, Effect::Change, async |control| {
                let id = control.drop_requested(message).await?;
                Ok(v1::DropTableResponse { id: id.0 })
            })
            .await
    }

    async fn alter(&self, request: Request<v1::AlterTableRequest>) -> Result<Response<v1::TableInfo>, Status> {
        let (metadata, _, message) = request.into_parts();
        self.edge
            .administer(&metadata, Effect::Change, async |control| {
                message.read_replica_zone.as_deref().map_or(Ok(()), Limits::check_zone)?;
                let ttl_ms = default_ttl(message.new_name.as_ref().unwrap_or(&message.name), message.default_ttl_ms)?;
                control.alter_table_with_ttl(message.into(), ttl_ms).await
            })
            .await
    }

    async fn truncate(&self, request: Request<v1::TruncateTableRequest>) -> Result<Response<v1::TableInfo>, Status> {
        let (metadata, _, message) = request.into_parts();
        self.edge
            .administer(&metadata, Effect::Change, async |control| {
                control.truncate_table(&message.name, message.dry_run).await
            })
            .await
    }

    async fn describe(&self, request: Request<v1::DescribeTableRequest>) -> Result<Response<v1::TableInfo>, Status> {
        let (metadata, _, question) = request.into_parts();
        self.edge
            .administer(&metadata, Effect::None, async |control| control.describe_table(&question.name).await)
            .await
    }

    async fn list(&self, request: Request<v1::ListTablesRequest>) -> Result<Response<v1::ListTablesResponse>, Status> {
        let (metadata, extensions, message) = request.into_parts();
        let size_limit = SizeLimit::for_call(&extensions, message.partial, self.edge.limits());
        let visible = Visible::to(&extensions);
        self.edge
            .administer(&metadata, Effect::None, async |control| {
                control.prepare_list().await?;
                let tables = control.tables(false).into_iter().filter(|table| table.table.id.0 > message.after);
                let tables = tables.filter(|table| visible.table(&table.table.name));
                let (tables, more) = first_items(tables.map(Into::into).collect(), size_limit, LIST_IN_PARTS)?;
                Ok(v1::ListTablesResponse { tables, more })
            })
            .await
    }
}

#[tonic::async_trait]
impl view_server::View for View {
    async fn create(&self, request: Request<v1::CreateViewRequest>) -> Result<Response<v1::ViewInfo>, Status> {
        let (metadata, _, message) = request.into_parts();
        let timeout =
            deadline::requested(&metadata).map_or(DEADLINE_DEFAULT, |requested| requested.min(DEADLINE_DEFAULT));
        self.edge
            .administer(&metadata, Effect::Change, async |control| {
                control.create_sampled_view(NewView::decode(message)?, timeout).await
            })
            .await
    }

    async fn describe(&self, request: Request<v1::DescribeViewRequest>) -> Result<Response<v1::ViewInfo>, Status> {
        let (metadata, extensions, question) = request.into_parts();
        let visible = Visible::to(&extensions);
        self.edge
            .administer(&metadata, Effect::None, async |control| {
                let (name, given) = described_view(&question)?;
                let view = control.describe_view(&name).await?;

                let mut difference = None;
                if let Some(given) = given {
                    let existing = Definition::parse_without_expressions(&view.definition)?;
                    difference = Some(existing.difference(&given).unwrap_or_default());
                }
                Ok(v1::ViewInfo { difference, ..visible.view(view) })
            })
            .await
    }

    async fn list(&self, request: Request<v1::ListViewsRequest>) -> Result<Response<v1::ListViewsResponse>, Status> {
        let (metadata, extensions, message) = request.into_parts();
        let size_limit = SizeLimit::for_call(&extensions, message.partial, self.edge.limits());
        let visible = Visible::to(&extensions);
        self.edge
            .administer(&metadata, Effect::None, async |control| {
                control.prepare_list().await?;
                let views = control.views().await.into_iter().filter(|view| view.table.table.id.0 > message.after);
                let views = views.filter(|view| visible.table(&view.table.table.name)).map(|view| visible.view(view));
                let (views, more) = first_items(views.collect(), size_limit, LIST_IN_PARTS)?;
                Ok(v1::ListViewsResponse { views, more })
            })
            .await
    }

    async fn pause(&self, request: Request<v1::PauseViewRequest>) -> Result<Response<v1::ViewInfo>, Status> {
        let (metadata, _, message) = request.into_parts();
        self.edge
            .administer(&metadata, Effect::Change, async |control| {
                control.pause_view(&message.name, message.paused).await
            })
            .await
    }

    async fn verify(
        &self,
        request: Request<v1::VerifyViewRequest>,
    ) -> Result<Response<v1::VerifyViewResponse>, Status> {
        let (metadata, _, message) = request.into_parts();
        let requested = deadline::requested(&metadata).unwrap_or(VERIFY_DEADLINE_MAX);
        let timeout = deadline::granted_within(requested, VERIFY_DEADLINE_MAX);
        let effect = if message.repair { Effect::Change } else { Effect::None };
        self.edge
            .administer_for(timeout, effect, async |control| {
                control.verify_view(&message.name, message.shard.map(ShardId), message.repair).await
            })
            .await
    }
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
