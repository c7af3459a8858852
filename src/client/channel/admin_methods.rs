//! The administrative methods that programs can call on one node. A new method needs none: `Admin` sends its request.

use trivet_base::runtime::Instant;
use trivet_base::types::{Error, NodeId, Result, RuleSet, ShardId};
use trivet_wire::access::{AccessChange, AccessList, CallersResponse, IssuedToken, WhoAmIResponse};
use trivet_wire::admin::{
    BalanceReport, ChecksumReport, ClusterStatus, HistoryHold, LevelReport, NewTable, NewView, ProbeReport,
    RulesChange, RulesReport, ShardDetails, SlowCalls, SlowFilter, SlowReport, SplitPoint, SplitReport, TableChange,
    TableDetails, TableLoads, Topology, ViewDetails, ViewVerification,
};
use trivet_wire::proto::v1;

use super::Connection;
use super::unary::CallKind;

impl Connection {
    /// Returns the topology by which clients route requests, as this node knows it.
    pub async fn topology(&self, deadline: Instant) -> Result<Topology> {
        let mut answer = self.send(v1::TopologyRequest {}, CallKind::Read, deadline).await?;
        if let Some(rules) = answer.rules.take() {
            self.transport().rules.learn(rules.into());
        }
        answer.try_into()
    }

    /// Returns the state of the cluster as this node sees it.
    pub async fn status(&self, deadline: Instant) -> Result<ClusterStatus> {
        self.send(v1::StatusRequest {}, CallKind::Read, deadline).await?.try_into()
    }

    /// Returns the latest slow calls of all nodes: see [`Admin::slow_calls`](crate::Admin::slow_calls).
    pub async fn slow_calls(&self, last: std::time::Duration, limit: u32, deadline: Instant) -> Result<SlowCalls> {
        let last_ms = u64::try_from(last.as_millis()).unwrap_or(u64::MAX);
        let request = v1::SlowCallsRequest { last_ms, limit, ..Default::default() };
        self.send(request, CallKind::Read, deadline).await.map(Into::into)
    }

    /// Returns the slow calls that match a filter: see [`Admin::slow_report`](crate::Admin::slow_report).
    pub async fn slow_report(&self, filter: &SlowFilter, deadline: Instant) -> Result<SlowReport> {
        let request = v1::SlowCallsRequest::from(filter.clone());
        self.send(request, CallKind::Read, deadline).await.map(Into::into)
    }

    /// Returns the capacity of the cluster.
    pub async fn capacity(&self, deadline: Instant) -> Result<v1::CapacityResponse> {
        self.send(v1::CapacityRequest {}, CallKind::Read, deadline).await
    }

    /// Returns the load of every table and view.
    pub async fn table_loads(&self, deadline: Instant) -> Result<TableLoads> {
        self.send(v1::TableLoadsRequest {}, CallKind::Read, deadline).await.map(Into::into)
    }

    /// Sends canaries to a page of Raft groups, from `first` on.
    pub async fn probe(&self, first: ShardId, deadline: Instant) -> Result<ProbeReport> {
        self.send(v1::ProbeRequest { first_group: first.0 }, CallKind::Read, deadline).await.map(Into::into)
    }

    /// Returns a shard as its leader sees it.
    pub async fn describe_shard(&self, shard: ShardId, deadline: Instant) -> Result<ShardDetails> {
        let request = v1::DescribeShardRequest { shard: shard.0 };
        Ok(self.send(request, CallKind::Read, deadline).await?.into())
    }

    /// Returns the checksums of a shard's replicas.
    pub async fn checksum(&self, shard: ShardId, deadline: Instant) -> Result<ChecksumReport> {
        let request = v1::ChecksumRequest { shard: shard.0 };
        Ok(self.send(request, CallKind::Read, deadline).await?.into())
    }

    /// Like [`Admin::split_shard`](crate::Admin::split_shard), in one attempt at this node.
    pub async fn split_shard(
        &self,
        shard: ShardId,
        at: SplitPoint,
        dry_run: bool,
        deadline: Instant,
    ) -> Result<SplitReport> {
        let request = v1::SplitShardRequest { shard: shard.0, at: at.encode(), dry_run };
        self.send(request, CallKind::Write, deadline).await?.try_into()
    }

    /// Requests that shard `left` absorbs the adjacent shard `right`.
    pub async fn merge_shards(
        &self,
        left: ShardId,
        right: ShardId,
        dry_run: bool,
        deadline: Instant,
    ) -> Result<ShardDetails> {
        let request = v1::MergeShardsRequest { left: left.0, right: right.0, dry_run };
        let answer = self.send(request, CallKind::Write, deadline).await?;
        answer.shard.map(Into::into).ok_or_else(missing_shard)
    }

    /// Requests that a replica of a shard moves to another node.
    pub async fn move_shard(
        &self,
        shard: ShardId,
        from: NodeId,
        to: NodeId,
        dry_run: bool,
        deadline: Instant,
    ) -> Result<ShardDetails> {
        let request = v1::MoveShardRequest { shard: shard.0, from_node: from.0, to_node: to.0, dry_run };
        let answer = self.send(request, CallKind::Write, deadline).await?;
        answer.shard.map(Into::into).ok_or_else(missing_shard)
    }

    /// Returns how evenly data and load are distributed, which shards are moving, and what the balancer will move next.
    pub async fn balance(&self, deadline: Instant) -> Result<BalanceReport> {
        Ok(self.send(v1::BalanceRequest {}, CallKind::Read, deadline).await?.into())
    }

    /// Pauses or resumes automatic balancing.
    pub async fn set_balancing(&self, paused: bool, deadline: Instant) -> Result<()> {
        let request = v1::SetBalancingRequest { paused };
        self.send(request, CallKind::Write, deadline).await.map(drop)
    }

    /// Sets the desired state of a node: `serving`, `spare` or `draining`.
    pub async fn set_node_state(
        &self,
        node: NodeId,
        state: &str,
        dry_run: bool,
        deadline: Instant,
    ) -> Result<BalanceReport> {
        let request = v1::SetStandingRequest { node: node.0, standing: state.to_owned(), dry_run };
        Ok(self.send(request, CallKind::Write, deadline).await?.into())
    }

    /// Removes a node from the cluster. The node must hold no replica except that of the catalog.
    pub async fn decommission(&self, node: NodeId, dry_run: bool, deadline: Instant) -> Result<()> {
        let request = v1::DecommissionRequest { node: node.0, dry_run };
        self.send(request, CallKind::Write, deadline).await.map(drop)
    }

    /// Raises the feature level of the cluster.
    pub async fn upgrade(&self, dry_run: bool, deadline: Instant) -> Result<LevelReport> {
        Ok(self.send(v1::UpgradeRequest { dry_run }, CallKind::Write, deadline).await?.into())
    }

    /// Keeps the history of tables for a backup.
    pub async fn hold_history(&self, hold: HistoryHold, deadline: Instant) -> Result<()> {
        self.send(v1::HoldHistoryRequest::from(hold), CallKind::Write, deadline).await.map(drop)
    }

    /// Changes the rules, or observes what new ones would do.
    pub async fn apply_rules(&self, change: RulesChange, deadline: Instant) -> Result<RulesReport> {
        let kind = if change.dry_run { CallKind::Read } else { CallKind::Write };
        Ok(self.send(v1::ApplyRulesRequest::from(change), kind, deadline).await?.into())
    }

    /// Returns the rules that this node follows.
    pub async fn list_rules(&self, deadline: Instant) -> Result<RuleSet> {
        Ok(self.send(v1::ListRulesRequest {}, CallKind::Read, deadline).await?.into())
    }

    /// Transfers the leadership of a shard to its voter on node `to`.
    pub async fn transfer_leader(&self, shard: ShardId, to: NodeId, deadline: Instant) -> Result<()> {
        let request = v1::TransferLeaderRequest { shard: shard.0, to_node: to.0 };
        self.send(request, CallKind::Write, deadline).await.map(drop)
    }

    /// Like [`Admin::create_table`](crate::Admin::create_table), in one attempt at this node.
    pub async fn create_table(&self, table: NewTable, deadline: Instant) -> Result<TableDetails> {
        self.send_create_table(table.encode(), deadline).await
    }

    pub(crate) async fn send_create_table(
        &self,
        request: v1::CreateTableRequest,
        deadline: Instant,
    ) -> Result<TableDetails> {
        self.send(request, CallKind::Write, deadline).await?.try_into()
    }

    /// Like [`Admin::drop_table`](crate::Admin::drop_table), in one attempt at this node.
    pub async fn drop_table(&self, name: &str, dry_run: bool, deadline: Instant) -> Result<()> {
        self.send_drop_table(v1::DropTableRequest { name: name.to_owned(), dry_run, accept_loss: false }, deadline)
            .await
    }

    pub(crate) async fn send_drop_table(&self, request: v1::DropTableRequest, deadline: Instant) -> Result<()> {
        self.send_change_of_name(request, deadline).await.map(drop)
    }

    /// Like [`Admin::alter_table`](crate::Admin::alter_table), in one attempt at this node.
    pub async fn alter_table(&self, change: TableChange, deadline: Instant) -> Result<TableDetails> {
        self.send_alter_table(change.into(), deadline).await
    }

    pub(crate) async fn send_alter_table(
        &self,
        request: v1::AlterTableRequest,
        deadline: Instant,
    ) -> Result<TableDetails> {
        self.send_change_of_name(request, deadline).await?.try_into()
    }

    /// Empties a table.
    pub async fn truncate_table(&self, name: &str, dry_run: bool, deadline: Instant) -> Result<TableDetails> {
        let request = v1::TruncateTableRequest { name: name.to_owned(), dry_run };
        self.send_change_of_name(request, deadline).await?.try_into()
    }

    /// Returns a table with its shards.
    pub async fn describe_table(&self, name: &str, deadline: Instant) -> Result<TableDetails> {
        let request = v1::DescribeTableRequest { name: name.to_owned() };
        self.send(request, CallKind::Read, deadline).await?.try_into()
    }

    /// Returns all tables.
    pub async fn list_tables(&self, deadline: Instant) -> Result<Vec<TableDetails>> {
        let answer = self.send(v1::ListTablesRequest::default(), CallKind::Read, deadline).await?;
        answer.tables.into_iter().map(TryInto::try_into).collect()
    }

    /// Like [`Admin::create_view`](crate::Admin::create_view), in one attempt at this node.
    pub async fn create_view(&self, view: NewView, deadline: Instant) -> Result<ViewDetails> {
        self.send(view.encode(), CallKind::Write, deadline).await?.try_into()
    }

    /// Returns a view and the sources that it lags behind.
    pub async fn describe_view(&self, name: &str, deadline: Instant) -> Result<ViewDetails> {
        let request = v1::DescribeViewRequest { name: name.to_owned(), ..Default::default() };
        self.send(request, CallKind::Read, deadline).await?.try_into()
    }

    /// Returns a view, and how it differs from a definition; see `Admin::view_difference`.
    pub async fn compare_view(
        &self,
        name: &str,
        definition: &str,
        deadline: Instant,
    ) -> Result<(ViewDetails, Option<String>)> {
        let request = v1::DescribeViewRequest { name: name.to_owned(), compare_with: definition.to_owned() };
        let answer = self.send(request, CallKind::Read, deadline).await?;
        let difference = answer.difference.clone().filter(|difference| !difference.is_empty());
        Ok((answer.try_into()?, difference))
    }

    /// Returns all views.
    pub async fn list_views(&self, deadline: Instant) -> Result<Vec<ViewDetails>> {
        let answer = self.send(v1::ListViewsRequest::default(), CallKind::Read, deadline).await?;
        answer.views.into_iter().map(TryInto::try_into).collect()
    }

    /// Pauses or resumes the maintenance of a view.
    pub async fn pause_view(&self, name: &str, paused: bool, deadline: Instant) -> Result<ViewDetails> {
        let request = v1::PauseViewRequest { name: name.to_owned(), paused };
        self.send(request, CallKind::Write, deadline).await?.try_into()
    }

    /// Compares a view, or one of its shards, with the sources, and corrects differing rows if `repair` is true.
    pub async fn verify_view(
        &self,
        name: &str,
        shard: Option<ShardId>,
        repair: bool,
        deadline: Instant,
    ) -> Result<ViewVerification> {
        let request = v1::VerifyViewRequest { name: name.to_owned(), shard: shard.map(|shard| shard.0), repair };
        let kind = if repair { CallKind::Write } else { CallKind::Read };
        self.send(request, kind, deadline).await?.try_into()
    }

    /// Returns the identity that the node sees.
    pub async fn who_am_i(&self, deadline: Instant) -> Result<WhoAmIResponse> {
        self.send(v1::WhoAmIRequest {}, CallKind::Read, deadline).await
    }

    /// Returns all roles, users and tokens.
    pub async fn list_access(&self, deadline: Instant) -> Result<AccessList> {
        self.send(v1::ListAccessRequest {}, CallKind::Read, deadline).await
    }

    /// Changes a role, a user, a token or a setting.
    pub async fn change_access(&self, change: AccessChange, deadline: Instant) -> Result<IssuedToken> {
        self.send(v1::AccessChange { change: Some(change) }, CallKind::Write, deadline).await
    }

    /// Returns the callers without an identity.
    pub async fn callers(&self, deadline: Instant) -> Result<CallersResponse> {
        self.send(v1::CallersRequest {}, CallKind::Read, deadline).await
    }

    /// Revokes the token of this connection if a login has issued it.
    pub async fn logout(&self, deadline: Instant) -> Result<()> {
        self.send(v1::LogoutRequest {}, CallKind::Write, deadline).await.map(drop)
    }
}

fn missing_shard() -> Error {
    Error::internal("the response has no shard; check that client and server versions are compatible")
}
