//! Unary calls. They are used for the Table, View and Cluster services, and for the data calls of clients without
//! pipelining.

use std::error::Error as _;

use tonic::{ConnectError, Request as Message, Response as Reply, Status};
use trivet_base::runtime::Instant;
use trivet_base::types::{
    Allowance, Check, Class, Error, NodeId, Reason, Request, Response, Result, RuleSet, ShardId, Timestamp,
    TraceParent, percent_encoded,
};
use trivet_wire::admin::{
    BalanceReport, ChecksumReport, ClusterStatus, HistoryHold, LevelReport, NewTable, NewView, ProbeReport,
    RulesChange, RulesPreview, RulesReport, ShardDetails, SlowCalls, SlowEntry, SlowFilter, SlowReport, SplitPoint,
    SplitReport, TableChange, TableDetails, TableLoads, Topology, ViewDetails, ViewVerification,
};
use trivet_wire::proto::v1::{
    self, call::Call, cluster_client::ClusterClient, kv_client::KvClient, rule_client::RuleClient,
    table_client::TableClient, view_client::ViewClient,
};
use trivet_wire::{
    CLASS_HEADER, Channel, RESPONSE_BYTES_MAX, REVISION_HEADER, USER_HEADER, encode_call, error_of_status,
};

use super::link::sized;
use super::{Connection, late, weigh};
use crate::metrics;
use crate::origin::Origin;

/// Whether a call may change something. This decides the error for a call that gets no response.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum CallKind {
    /// The call can be repeated without a second effect.
    Read,
    /// Without a response, the call fails with `RESULT_UNDETERMINED`.
    Write,
}

impl Connection {
    /// Sends `request` for `table` as a unary call. The errors are those of [`Connection::call`]. A write without a
    /// response fails with `RESULT_UNDETERMINED`, unless there was no connection.
    pub async fn call_unary(&self, table: &str, request: &Request, deadline: Instant) -> Result<Response> {
        self.call_unary_for(&Origin::default(), table, request, deadline).await
    }

    /// Like [`Connection::call_unary`], and says why the call is made.
    pub(crate) async fn call_unary_for(
        &self,
        origin: &Origin,
        table: &str,
        request: &Request,
        deadline: Instant,
    ) -> Result<Response> {
        weigh(request)?;
        let (channel, timeout) = self.channel(deadline).await?;
        let kind = if request.is_write() { CallKind::Write } else { CallKind::Read };
        let call = encode_call(0, table, request, timeout, false).call;
        let mut kv = sized(KvClient::new(channel));
        ::metrics::counter!(metrics::CALLS).increment(1);
        match call {
            Some(Call::Get(mut question)) => {
                question.unless_version = origin.unless_version.map(|version| version.0);
                plain(kv.get(data(question, timeout, origin)?).await, kind)?.try_into()
            }
            Some(Call::BatchGet(question)) => {
                plain(kv.batch_get(data(question, timeout, origin)?).await, kind)?.try_into()
            }
            Some(Call::Write(question)) => {
                let reply = kv.batch(self.with_seen(data(question, timeout, origin)?)).await;
                plain(reply, kind).map_err(|error| trivet_wire::explain_old_node(error, request))?.try_into()
            }
            Some(Call::Transact(question)) => {
                plain(kv.transact(self.with_seen(data(question, timeout, origin)?)).await, kind)?.try_into()
            }
            Some(Call::Claim(question)) => plain(kv.claim(data(question, timeout, origin)?).await, kind)?.try_into(),
            Some(Call::Feed(question)) => {
                plain(kv.feed(self.with_seen(data(*question, timeout, origin)?)).await, kind)?.try_into()
            }
            Some(Call::ScanPage(question)) => {
                plain(kv.scan_page(data(question, timeout, origin)?).await, kind)?.try_into()
            }
            Some(Call::Lookup(question)) => plain(kv.lookup(data(question, timeout, origin)?).await, kind)?.try_into(),
            Some(Call::FilteredScan(question)) => {
                plain(kv.filtered_scan(data(*question, timeout, origin)?).await, kind)?.try_into()
            }
            Some(Call::FilteredLookup(question)) => {
                plain(kv.filtered_lookup(data(*question, timeout, origin)?).await, kind)?.try_into()
            }
            Some(Call::History(question)) => {
                plain(kv.history(data(question, timeout, origin)?).await, kind)?.try_into()
            }
            Some(Call::Changes(question)) => {
                plain(kv.changes_page(data(question, timeout, origin)?).await, kind)?.try_into()
            }
            None => Err(Error::internal("the request was not encoded as a call")),
        }
    }

    /// Adds the newest version that this client has seen to a write, which then gets a later one.
    fn with_seen<T>(&self, mut message: Message<T>) -> Message<T> {
        message.metadata_mut().insert(Timestamp::SEEN_HEADER, self.link().clock.newest_seen().0.into());
        message
    }

    /// Has the node choose a snapshot of these tables. `None` if the node's build does not know this call.
    pub(crate) async fn snapshot(
        &self,
        tables: &[String],
        beyond_cut: bool,
        deadline: Instant,
    ) -> Result<Option<Timestamp>> {
        let (channel, timeout) = self.channel(deadline).await?;
        let question = timed(v1::SnapshotRequest { tables: tables.to_vec(), beyond_cut }, timeout);
        match KvClient::new(channel).snapshot(question).await {
            Err(status) if status.code() == tonic::Code::Unimplemented => Ok(None),
            reply => Ok(Some(Timestamp(plain(reply, CallKind::Read)?.version))),
        }
    }

    /// Returns the topology by which clients route requests, as this node knows it.
    pub async fn topology(&self, deadline: Instant) -> Result<Topology> {
        let (channel, timeout) = self.channel(deadline).await?;
        let mut cluster = cluster(channel);
        let mut answer = plain(cluster.topology(timed(v1::TopologyRequest {}, timeout)).await, CallKind::Read)?;
        if let Some(rules) = answer.rules.take() {
            self.link().rules.learn(rules.into());
        }
        answer.try_into()
    }

    /// Returns the state of the cluster as this node sees it.
    pub async fn status(&self, deadline: Instant) -> Result<ClusterStatus> {
        let (channel, timeout) = self.channel(deadline).await?;
        let mut cluster = cluster(channel);
        plain(cluster.status(timed(v1::StatusRequest {}, timeout)).await, CallKind::Read)?.try_into()
    }

    /// Returns the latest slow calls of all nodes: see [`Admin::slow_calls`](crate::Admin::slow_calls).
    pub async fn slow_calls(&self, last: std::time::Duration, limit: u32, deadline: Instant) -> Result<SlowCalls> {
        let (channel, timeout) = self.channel(deadline).await?;
        let last_ms = u64::try_from(last.as_millis()).unwrap_or(u64::MAX);
        let question = v1::SlowCallsRequest { last_ms, limit, ..Default::default() };
        of_newer_build(cluster(channel).slow_calls(timed(question, timeout)).await).map(Into::into)
    }

    /// Returns the slow calls that match a filter: see [`Admin::slow_report`](crate::Admin::slow_report).
    pub async fn slow_report(&self, filter: &SlowFilter, deadline: Instant) -> Result<SlowReport> {
        let (channel, timeout) = self.channel(deadline).await?;
        let question = v1::SlowCallsRequest::from(filter.clone());
        let response = of_newer_build(cluster(channel).slow_calls(timed(question, timeout)).await)?;
        if response.matching.is_some() {
            return Ok(response.into());
        }
        // A node of release 0.3.0 neither filters nor groups.
        let SlowCalls { calls, missing } = self.slow_calls(filter.last, 0, deadline).await?;
        let entries = calls.into_iter().map(|call| SlowEntry::new(call, Default::default()));
        Ok(SlowReport::of(entries.collect(), missing, filter))
    }

    /// Returns the capacity of the cluster.
    pub async fn capacity(&self, deadline: Instant) -> Result<v1::CapacityResponse> {
        let (channel, timeout) = self.channel(deadline).await?;
        of_newer_build(cluster(channel).capacity(timed(v1::CapacityRequest {}, timeout)).await)
    }

    /// Returns the load of every table and view.
    pub async fn table_loads(&self, deadline: Instant) -> Result<TableLoads> {
        let (channel, timeout) = self.channel(deadline).await?;
        of_newer_build(cluster(channel).table_loads(timed(v1::TableLoadsRequest {}, timeout)).await).map(Into::into)
    }

    /// Sends canaries to a page of Raft groups, from `first` on.
    pub async fn probe(&self, first: ShardId, deadline: Instant) -> Result<ProbeReport> {
        let (channel, timeout) = self.channel(deadline).await?;
        let request = timed(v1::ProbeRequest { first_group: first.0 }, timeout);
        of_newer_build(cluster(channel).probe(request).await).map(Into::into)
    }

    /// Returns a shard as its leader sees it.
    pub async fn describe_shard(&self, shard: ShardId, deadline: Instant) -> Result<ShardDetails> {
        let (channel, timeout) = self.channel(deadline).await?;
        let mut cluster = cluster(channel);
        let question = v1::DescribeShardRequest { shard: shard.0 };
        Ok(plain(cluster.describe_shard(timed(question, timeout)).await, CallKind::Read)?.into())
    }

    /// Returns the checksums of a shard's replicas.
    pub async fn checksum(&self, shard: ShardId, deadline: Instant) -> Result<ChecksumReport> {
        let (channel, timeout) = self.channel(deadline).await?;
        let mut cluster = cluster(channel);
        let question = v1::ChecksumRequest { shard: shard.0 };
        Ok(plain(cluster.checksum(timed(question, timeout)).await, CallKind::Read)?.into())
    }

    /// Splits a shard.
    pub async fn split_shard(
        &self,
        shard: ShardId,
        at: SplitPoint,
        dry_run: bool,
        deadline: Instant,
    ) -> Result<SplitReport> {
        let (channel, timeout) = self.channel(deadline).await?;
        let mut cluster = cluster(channel);
        let question = v1::SplitShardRequest { shard: shard.0, at: at.encode(), dry_run };
        plain(cluster.split_shard(timed(question, timeout)).await, CallKind::Write)?.try_into()
    }

    /// Requests that shard `left` absorbs the adjacent shard `right`.
    pub async fn merge_shards(
        &self,
        left: ShardId,
        right: ShardId,
        dry_run: bool,
        deadline: Instant,
    ) -> Result<ShardDetails> {
        let (channel, timeout) = self.channel(deadline).await?;
        let mut cluster = cluster(channel);
        let question = v1::MergeShardsRequest { left: left.0, right: right.0, dry_run };
        let answer = plain(cluster.merge_shards(timed(question, timeout)).await, CallKind::Write)?;
        answer.shard.map(Into::into).ok_or_else(|| {
            Error::internal("the response has no shard; check that client and server versions are compatible")
        })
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
        let (channel, timeout) = self.channel(deadline).await?;
        let mut cluster = cluster(channel);
        let question = v1::MoveShardRequest { shard: shard.0, from_node: from.0, to_node: to.0, dry_run };
        let answer = plain(cluster.move_shard(timed(question, timeout)).await, CallKind::Write)?;
        answer.shard.map(Into::into).ok_or_else(|| {
            Error::internal("the response has no shard; check that client and server versions are compatible")
        })
    }

    /// Returns how evenly data and load are distributed, which shards are moving, and what the balancer will move next.
    pub async fn balance(&self, deadline: Instant) -> Result<BalanceReport> {
        let (channel, timeout) = self.channel(deadline).await?;
        let mut cluster = cluster(channel);
        Ok(plain(cluster.balance(timed(v1::BalanceRequest {}, timeout)).await, CallKind::Read)?.into())
    }

    /// Pauses or resumes automatic balancing.
    pub async fn set_balancing(&self, paused: bool, deadline: Instant) -> Result<()> {
        let (channel, timeout) = self.channel(deadline).await?;
        let mut cluster = cluster(channel);
        let request = v1::SetBalancingRequest { paused };
        plain(cluster.set_balancing(timed(request, timeout)).await, CallKind::Write).map(|_| ())
    }

    /// Sets the desired state of a node: `serving`, `spare` or `draining`.
    pub async fn set_node_state(
        &self,
        node: NodeId,
        state: &str,
        dry_run: bool,
        deadline: Instant,
    ) -> Result<BalanceReport> {
        let (channel, timeout) = self.channel(deadline).await?;
        let mut cluster = cluster(channel);
        let request = v1::SetStandingRequest { node: node.0, standing: state.to_owned(), dry_run };
        Ok(plain(cluster.set_standing(timed(request, timeout)).await, CallKind::Write)?.into())
    }

    /// Removes a node from the cluster. The node must hold no replica except that of the catalog.
    pub async fn decommission(&self, node: NodeId, dry_run: bool, deadline: Instant) -> Result<()> {
        let (channel, timeout) = self.channel(deadline).await?;
        let mut cluster = cluster(channel);
        let request = v1::DecommissionRequest { node: node.0, dry_run };
        plain(cluster.decommission(timed(request, timeout)).await, CallKind::Write).map(|_| ())
    }

    /// Raises the feature level of the cluster.
    pub async fn upgrade(&self, dry_run: bool, deadline: Instant) -> Result<LevelReport> {
        let (channel, timeout) = self.channel(deadline).await?;
        let mut cluster = cluster(channel);
        Ok(plain(cluster.upgrade(timed(v1::UpgradeRequest { dry_run }, timeout)).await, CallKind::Write)?.into())
    }

    /// Keeps the history of tables for a backup.
    pub async fn hold_history(&self, hold: HistoryHold, deadline: Instant) -> Result<()> {
        let (channel, timeout) = self.channel(deadline).await?;
        let mut cluster = cluster(channel);
        plain(cluster.hold_history(timed(hold.into(), timeout)).await, CallKind::Write).map(|_| ())
    }

    /// Changes the rules, or observes what new ones would do.
    pub async fn apply_rules(&self, change: RulesChange, deadline: Instant) -> Result<RulesReport> {
        let (channel, timeout) = self.channel(deadline).await?;
        let kind = if change.dry_run { CallKind::Read } else { CallKind::Write };
        Ok(plain(rules(channel).apply(timed(change.into(), timeout)).await, kind)?.into())
    }

    /// Finds out what a change of the rules would do.
    pub(crate) async fn preview_rules(&self, change: RulesChange, deadline: Instant) -> Result<RulesPreview> {
        let (channel, timeout) = self.channel(deadline).await?;
        let change = RulesChange { dry_run: true, ..change };
        Ok(plain(rules(channel).apply(timed(change.into(), timeout)).await, CallKind::Read)?.into())
    }

    /// Asks whether the user of `origin` may do an action now. A repeat may count twice, but never allows too much.
    pub(crate) async fn check(&self, origin: &Origin, check: Check, deadline: Instant) -> Result<Allowance> {
        let (channel, timeout) = self.channel(deadline).await?;
        let question = data(v1::CheckRequest::from(check), timeout, origin)?;
        Ok(of_newer_build(rules(channel).check(question).await)?.into())
    }

    /// Returns the rules that this node follows.
    pub async fn list_rules(&self, deadline: Instant) -> Result<RuleSet> {
        let (channel, timeout) = self.channel(deadline).await?;
        Ok(plain(rules(channel).list(timed(v1::ListRulesRequest {}, timeout)).await, CallKind::Read)?.into())
    }

    /// Transfers the leadership of a shard to its voter on node `to`.
    pub async fn transfer_leader(&self, shard: ShardId, to: NodeId, deadline: Instant) -> Result<()> {
        let (channel, timeout) = self.channel(deadline).await?;
        let mut cluster = cluster(channel);
        let question = v1::TransferLeaderRequest { shard: shard.0, to_node: to.0 };
        plain(cluster.transfer_leader(timed(question, timeout)).await, CallKind::Write).map(|_| ())
    }

    /// Creates a table.
    pub async fn create_table(&self, table: NewTable, deadline: Instant) -> Result<TableDetails> {
        self.send_create_table(table.encode(), deadline).await
    }

    pub(crate) async fn send_create_table(
        &self,
        request: v1::CreateTableRequest,
        deadline: Instant,
    ) -> Result<TableDetails> {
        let (channel, timeout) = self.channel(deadline).await?;
        let mut tables = tables(channel);
        plain(tables.create(timed(request, timeout)).await, CallKind::Write)?.try_into()
    }

    /// Drops a table.
    pub async fn drop_table(&self, name: &str, dry_run: bool, deadline: Instant) -> Result<()> {
        self.send_drop_table(v1::DropTableRequest { name: name.to_owned(), dry_run, accept_loss: false }, deadline)
            .await
    }

    pub(crate) async fn send_drop_table(&self, question: v1::DropTableRequest, deadline: Instant) -> Result<()> {
        let (channel, message) = self.change_of_name(question, deadline).await?;
        plain(tables(channel).drop(message).await, CallKind::Write).map(|_| ())
    }

    /// Changes a table.
    pub async fn alter_table(&self, change: TableChange, deadline: Instant) -> Result<TableDetails> {
        self.send_alter_table(change.into(), deadline).await
    }

    pub(crate) async fn send_alter_table(
        &self,
        request: v1::AlterTableRequest,
        deadline: Instant,
    ) -> Result<TableDetails> {
        let (channel, message) = self.change_of_name(request, deadline).await?;
        plain(tables(channel).alter(message).await, CallKind::Write)?.try_into()
    }

    /// Empties a table.
    pub async fn truncate_table(&self, name: &str, dry_run: bool, deadline: Instant) -> Result<TableDetails> {
        let question = v1::TruncateTableRequest { name: name.to_owned(), dry_run };
        let (channel, message) = self.change_of_name(question, deadline).await?;
        plain(tables(channel).truncate(message).await, CallKind::Write)?.try_into()
    }

    /// Prepares a request that may take a name from a table. It states the node's revision of the catalog, so however late
    /// it arrives, it spares the next table of that name.
    pub(super) async fn change_of_name<Q>(&self, request: Q, deadline: Instant) -> Result<(Channel, Message<Q>)> {
        let revision = match self.topology(deadline).await {
            Ok(topology) => Some(topology.revision),
            Err(error) if error.is_outage() => return Err(error),
            // For example, a mock has no topology.
            Err(_) => None,
        };

        let (channel, timeout) = self.channel(deadline).await?;
        let mut message = timed(request, timeout);
        if let Some(revision) = revision {
            message.metadata_mut().insert(REVISION_HEADER, revision.into());
        }
        Ok((channel, message))
    }

    /// Returns a table with its shards.
    pub async fn describe_table(&self, name: &str, deadline: Instant) -> Result<TableDetails> {
        let (channel, timeout) = self.channel(deadline).await?;
        let mut tables = tables(channel);
        let question = v1::DescribeTableRequest { name: name.to_owned() };
        plain(tables.describe(timed(question, timeout)).await, CallKind::Read)?.try_into()
    }

    /// Returns all tables.
    pub async fn list_tables(&self, deadline: Instant) -> Result<Vec<TableDetails>> {
        let (channel, timeout) = self.channel(deadline).await?;
        let mut tables = tables(channel);
        let answer = plain(tables.list(timed(v1::ListTablesRequest::default(), timeout)).await, CallKind::Read)?;
        answer.tables.into_iter().map(TryInto::try_into).collect()
    }

    /// Creates a view.
    pub async fn create_view(&self, view: NewView, deadline: Instant) -> Result<ViewDetails> {
        let (channel, timeout) = self.channel(deadline).await?;
        let mut views = views(channel);
        plain(views.create(timed(view.encode(), timeout)).await, CallKind::Write)?.try_into()
    }

    /// Returns a view and the sources that it lags behind.
    pub async fn describe_view(&self, name: &str, deadline: Instant) -> Result<ViewDetails> {
        let (channel, timeout) = self.channel(deadline).await?;
        let mut views = views(channel);
        let question = v1::DescribeViewRequest { name: name.to_owned(), ..Default::default() };
        plain(views.describe(timed(question, timeout)).await, CallKind::Read)?.try_into()
    }

    /// Compares a view with a definition; see `Admin::view_difference`.
    pub async fn view_difference(&self, name: &str, definition: &str, deadline: Instant) -> Result<Option<String>> {
        let (channel, timeout) = self.channel(deadline).await?;
        let mut views = views(channel);
        let question = v1::DescribeViewRequest { name: name.to_owned(), compare_with: definition.to_owned() };
        let answer = plain(views.describe(timed(question, timeout)).await, CallKind::Read)?;
        Ok(answer.difference.filter(|difference| !difference.is_empty()))
    }

    /// Returns all views.
    pub async fn list_views(&self, deadline: Instant) -> Result<Vec<ViewDetails>> {
        let (channel, timeout) = self.channel(deadline).await?;
        let mut views = views(channel);
        let answer = plain(views.list(timed(v1::ListViewsRequest::default(), timeout)).await, CallKind::Read)?;
        answer.views.into_iter().map(TryInto::try_into).collect()
    }

    /// Pauses or resumes the maintenance of a view.
    pub async fn pause_view(&self, name: &str, paused: bool, deadline: Instant) -> Result<ViewDetails> {
        let (channel, timeout) = self.channel(deadline).await?;
        let mut views = views(channel);
        let request = v1::PauseViewRequest { name: name.to_owned(), paused };
        plain(views.pause(timed(request, timeout)).await, CallKind::Write)?.try_into()
    }

    /// Compares a view, or one of its shards, with the sources, and corrects differing rows if `repair` is true.
    pub async fn verify_view(
        &self,
        name: &str,
        shard: Option<ShardId>,
        repair: bool,
        deadline: Instant,
    ) -> Result<ViewVerification> {
        let (channel, timeout) = self.channel(deadline).await?;
        let mut views = views(channel);
        let request = v1::VerifyViewRequest { name: name.to_owned(), shard: shard.map(|shard| shard.0), repair };
        let kind = if repair { CallKind::Write } else { CallKind::Read };
        plain(views.verify(timed(request, timeout)).await, kind)?.try_into()
    }

    /// Waits for the channel. Returns it with the time that remains until the deadline.
    pub(super) async fn channel(&self, deadline: Instant) -> Result<(Channel, std::time::Duration)> {
        let link = self.started();
        let channel = link.channel(deadline).await?;
        let timeout = deadline.saturating_duration_since(link.clock.now());
        if timeout.is_zero() { Err(late(link)) } else { Ok((channel, timeout)) }
    }
}

fn cluster(channel: Channel) -> ClusterClient<Channel> {
    ClusterClient::new(channel).max_decoding_message_size(RESPONSE_BYTES_MAX)
}

fn tables(channel: Channel) -> TableClient<Channel> {
    TableClient::new(channel).max_decoding_message_size(RESPONSE_BYTES_MAX)
}

fn rules(channel: Channel) -> RuleClient<Channel> {
    RuleClient::new(channel).max_decoding_message_size(RESPONSE_BYTES_MAX)
}

fn views(channel: Channel) -> ViewClient<Channel> {
    ViewClient::new(channel).max_decoding_message_size(RESPONSE_BYTES_MAX)
}

/// A data call, with its timeout and the reason why it is made.
fn data<Q>(question: Q, timeout: std::time::Duration, origin: &Origin) -> Result<Message<Q>> {
    let mut message = timed(question, timeout);
    let class = origin.class.map(Class::as_str);
    for (name, value) in [(CLASS_HEADER, class), (USER_HEADER, origin.user.as_deref())] {
        if let Some(value) = value {
            let invalid = |_| Error::internal(format!("the metadata {name} cannot be sent"));
            let value = percent_encoded(value.as_bytes()).parse().map_err(invalid)?;
            message.metadata_mut().insert(name, value);
        }
    }
    if let Some(value) = origin.trace.and_then(|trace| trace.to_string().parse().ok()) {
        message.metadata_mut().insert(TraceParent::HEADER, value);
    }
    Ok(message)
}

pub(super) fn timed<Q>(question: Q, timeout: std::time::Duration) -> Message<Q> {
    let mut message = Message::new(question);
    message.set_timeout(timeout);
    message
}

pub(super) fn plain<T>(reply: Result<Reply<T>, Status>, kind: CallKind) -> Result<T> {
    reply.map(Reply::into_inner).map_err(|status| {
        // Without a connection, nothing was sent.
        error_of_status(&status, kind == CallKind::Write && !never_connected(&status))
    })
}

/// Like [`plain`], for a read that released nodes do not know. Their refusal makes the client ask another node.
pub(super) fn of_newer_build<T>(reply: Result<Reply<T>, Status>) -> Result<T> {
    if reply.as_ref().is_err_and(|status| status.code() == tonic::Code::Unimplemented) {
        return Err(Error::new(Reason::NotReady, "the node's build does not know this call: upgrade the node"));
    }
    plain(reply, CallKind::Read)
}

fn never_connected(status: &Status) -> bool {
    let mut cause = status.source();
    while let Some(error) = cause {
        if error.is::<ConnectError>() {
            return true;
        }
        cause = error.source();
    }
    false
}
