//! Administrative operations on the cluster. Any node accepts them. The client sends them to healthy nodes first. If an
//! operation fails and certainly had no effect, the client tries another node.
//!
//! This file has the handle, the operations on tables, views, shards, nodes and rules, and the loop over the nodes.
//! Each other file adds the operations of one feature.

pub mod access;
mod apply;
mod approvals;
mod backup;
mod links;
mod locality;
mod mirror;
pub mod mirrored_schema;
pub mod rights;
mod sets;
mod settings;
mod zones;

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use trivet_base::runtime::{self, Backoff, Instant};
use trivet_base::types::{Error, Kind, KnownOutage, NodeId, Reason, Result, RuleSet, ShardId};
use trivet_wire::admin::{
    BalanceReport, ChecksumReport, ClusterStatus, HistoryHold, LevelReport, NewTable, NewView, ProbeReport,
    RulesChange, RulesPreview, RulesReport, ShardDetails, SlowCalls, SlowFilter, SlowReport, SplitPoint, SplitReport,
    TableChange, TableDetails, TableLoads, Topology, ViewDetails, ViewVerification,
};
use trivet_wire::proto::v1;
use trivet_wire::unary::AdminRequest;

use crate::channel::unary::CallKind;
use crate::routing::core::Core;
use crate::{Connection, metrics};

/// First and longest pause before all nodes are tried again.
const PAUSE_FIRST: Duration = Duration::from_millis(50);
const PAUSE_LONGEST: Duration = Duration::from_millis(500);
/// How long a read-only request waits for one node. Then the client asks the next node.
pub(super) const READ_ATTEMPT_MAX: Duration = Duration::from_secs(2);
/// How long a probe waits for one node. A probe may take 6 s.
const PROBE_MAX: Duration = Duration::from_secs(8);
/// Longest wait until this client's own cluster map shows that a table was created or dropped.
const MAP_WAIT_MAX: Duration = Duration::from_secs(2);

/// A handle to the administrative operations of the cluster.
#[derive(Clone)]
pub struct Admin {
    pub(super) core: Arc<Core>,
    timeout: Duration,
}

/// Whether a cluster map contains a table.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Presence {
    Present,
    Absent,
}

/// A default time to live as a request states it.
fn default_ttl_ms(ttl: Option<Duration>) -> Result<Option<u64>> {
    match ttl.map(crate::table::edits::millis) {
        Some(0) => Err(Error::invalid("a default time to live is at least a millisecond: leave it out for none")),
        ttl_ms => Ok(ttl_ms),
    }
}

impl Admin {
    pub(super) fn new(core: Arc<Core>) -> Admin {
        let timeout = core.options.admin_deadline;
        Admin { core, timeout }
    }

    /// Returns a handle whose operations have this timeout.
    pub fn within(&self, timeout: Duration) -> Admin {
        Admin { timeout: timeout.min(crate::options::TIMEOUT_MAX), ..self.clone() }
    }

    /// Returns the topology by which clients route requests, as one of the nodes knows it.
    pub async fn topology(&self) -> Result<Topology> {
        self.ask(Some(READ_ATTEMPT_MAX), |node, until| async move { node.topology(until).await }).await
    }

    /// Returns the state of the cluster as one of the nodes sees it.
    pub async fn status(&self) -> Result<ClusterStatus> {
        self.ask(Some(READ_ATTEMPT_MAX), |node, until| async move { node.status(until).await }).await
    }

    /// Returns the newest slow calls of all nodes that ended within the `last` time: at most `limit`, and at most
    /// 1,000. Zero means no restriction, for both parameters.
    pub async fn slow_calls(&self, last: Duration, limit: u32) -> Result<SlowCalls> {
        self.ask(Some(READ_ATTEMPT_MAX), |node, until| async move { node.slow_calls(last, limit, until).await }).await
    }

    /// Returns the slow calls of all nodes that match a filter, and their groups. A call has its caller, end user and
    /// key if this client may read the whole table.
    ///
    /// Errors: `INVALID_REQUEST` for an unknown cause.
    pub async fn slow_report(&self, filter: &SlowFilter) -> Result<SlowReport> {
        filter.check()?;
        self.ask(Some(READ_ATTEMPT_MAX), |node, until| async move { node.slow_report(filter, until).await }).await
    }

    /// Returns what the nodes have left, and whether the cluster survives the loss of any node or zone.
    pub async fn capacity(&self) -> Result<v1::CapacityResponse> {
        self.ask(Some(READ_ATTEMPT_MAX), |node, until| async move { node.capacity(until).await }).await
    }

    /// Returns rows, size and calls per second of every table and view.
    pub async fn table_loads(&self) -> Result<TableLoads> {
        self.ask(Some(READ_ATTEMPT_MAX), |node, until| async move { node.table_loads(until).await }).await
    }

    /// Sends a canary read and write to up to 32 Raft groups, from `first` on. Returns the results, and the nodes' counts
    /// of client calls.
    pub async fn probe(&self, first: ShardId) -> Result<ProbeReport> {
        self.ask(Some(PROBE_MAX), |node, until| async move { node.probe(first, until).await }).await
    }

    /// Returns all tables with their shards.
    pub async fn tables(&self) -> Result<Vec<TableDetails>> {
        self.ask(Some(READ_ATTEMPT_MAX), |node, until| async move { node.list_tables(until).await }).await
    }

    /// Returns a table with its shards.
    pub async fn table(&self, name: &str) -> Result<TableDetails> {
        self.ask(Some(READ_ATTEMPT_MAX), |node, until| async move { node.describe_table(name, until).await }).await
    }

    /// Returns a shard as its leader sees it.
    pub async fn shard(&self, shard: ShardId) -> Result<ShardDetails> {
        self.ask(Some(READ_ATTEMPT_MAX), |node, until| async move { node.describe_shard(shard, until).await }).await
    }

    /// Returns the checksums of a shard's content on all its replicas, all at the same applied index.
    pub async fn checksum(&self, shard: ShardId) -> Result<ChecksumReport> {
        self.ask(None, |node, until| async move { node.checksum(shard, until).await }).await
    }

    /// Creates a table. Returns when every shard has a leader and this client knows the table.
    ///
    /// Errors: `TABLE_EXISTS`, `NOT_ENOUGH_NODES`, `INVALID_REQUEST`, and `RESULT_UNDETERMINED` if the node failed
    /// during the call. In that case, use [`Admin::table`] to see whether the table exists.
    pub async fn create_table(&self, table: NewTable) -> Result<TableDetails> {
        self.create_table_with_ttl(table, None).await
    }

    /// Like [`Admin::create_table`], with a default time to live for the puts and new counters that name none.
    pub async fn create_table_with_ttl(&self, table: NewTable, ttl: Option<Duration>) -> Result<TableDetails> {
        self.create_table_from(&v1::CreateTableRequest { default_ttl_ms: default_ttl_ms(ttl)?, ..table.encode() }).await
    }

    /// Like [`Admin::create_table`], with all fields of the request, such as `beside` and `owner`.
    /// [`NewTable::encode`] returns a request to start from.
    pub async fn create_table_from(&self, request: &v1::CreateTableRequest) -> Result<TableDetails> {
        let created =
            self.ask(None, |node, until| async move { node.send_create_table(request.clone(), until).await }).await?;

        if !request.dry_run {
            self.wait_for_map(&request.name, Presence::Present).await;
        }
        Ok(created)
    }

    /// Drops a table and all its data.
    ///
    /// Errors: `UNKNOWN_TABLE`, `TABLE_IN_USE`, and `NOT_ENOUGH_NODES` if a shard has no majority.
    pub async fn drop_table(&self, name: &str, dry_run: bool) -> Result<()> {
        self.send_drop(&v1::DropTableRequest { name: name.to_owned(), dry_run, accept_loss: false }).await
    }

    /// Like [`Admin::drop_table`], even if a shard has no majority. Nodes that are cut off may then still acknowledge
    /// writes to the table, and its last transactions may be lost in other tables.
    pub async fn drop_table_accepting_loss(&self, name: &str, dry_run: bool) -> Result<()> {
        self.send_drop(&v1::DropTableRequest { name: name.to_owned(), dry_run, accept_loss: true }).await
    }

    async fn send_drop(&self, request: &v1::DropTableRequest) -> Result<()> {
        self.ask(None, |node, until| async move { node.send_drop_table(request.clone(), until).await }).await?;
        if !request.dry_run {
            self.wait_for_map(&request.name, Presence::Absent).await;
        }
        Ok(())
    }

    /// Changes the name or the settings of a table or view. Replicas are added or removed afterwards;
    /// [`Admin::balance`] shows the steps.
    ///
    /// Errors: `UNKNOWN_TABLE`, `TABLE_EXISTS` if the new name is taken, `INVALID_REQUEST`, and `RESULT_UNDETERMINED`
    /// if the node failed during the call.
    pub async fn alter_table(&self, change: TableChange) -> Result<TableDetails> {
        self.alter_table_from(&change.into()).await
    }

    /// Like [`Admin::alter_table`], and sets the table's default time to live, or with `None` removes it. Stored rows
    /// keep their expiry. A view cannot have a default.
    pub async fn alter_table_with_ttl(&self, change: TableChange, ttl: Option<Duration>) -> Result<TableDetails> {
        let default_ttl_ms = Some(default_ttl_ms(ttl)?.unwrap_or(0));
        self.alter_table_from(&v1::AlterTableRequest { default_ttl_ms, ..change.into() }).await
    }

    /// Like [`Admin::alter_table`], with all fields of the request. They take effect together or not at all.
    pub async fn alter_table_from(&self, request: &v1::AlterTableRequest) -> Result<TableDetails> {
        let altered =
            self.ask(None, |node, until| async move { node.send_alter_table(request.clone(), until).await }).await?;

        if !request.dry_run {
            self.wait_for_map(&altered.table.name, Presence::Present).await;
        }
        Ok(altered)
    }

    /// Empties a table: an empty one with the same name and settings takes its place at once. The rows and their
    /// history are lost.
    ///
    /// Errors: `UNKNOWN_TABLE`, `TABLE_IN_USE` if views or links need the table, `INVALID_REQUEST` for a view, and
    /// `RESULT_UNDETERMINED` if the node failed during the call.
    pub async fn truncate_table(&self, name: &str, dry_run: bool) -> Result<TableDetails> {
        self.ask(None, |node, until| async move { node.truncate_table(name, dry_run, until).await }).await
    }

    /// Returns all views. Only [`Admin::view`] also returns the sources that a view lags behind.
    pub async fn views(&self) -> Result<Vec<ViewDetails>> {
        self.ask(Some(READ_ATTEMPT_MAX), |node, until| async move { node.list_views(until).await }).await
    }

    /// Returns a view and the sources that it lags behind. This queries all shards of the view and of its sources.
    pub async fn view(&self, name: &str) -> Result<ViewDetails> {
        self.ask(None, |node, until| async move { node.describe_view(name, until).await }).await
    }

    /// Says in a sentence how a view differs from a definition in TOML or JSON. The definition's name, its layout and
    /// `shards` do not count. `None` if they are the same.
    pub async fn view_difference(&self, name: &str, definition: &str) -> Result<Option<String>> {
        Ok(self.compare_view(name, definition).await?.1)
    }

    /// Like [`Admin::view_difference`], and also returns the view.
    pub(crate) async fn compare_view(&self, name: &str, definition: &str) -> Result<(ViewDetails, Option<String>)> {
        self.ask(None, |node, until| async move { node.compare_view(name, definition, until).await }).await
    }

    /// Creates a view. Returns when every shard has a leader and this client knows the view. The view then applies the
    /// existing content of its sources. Until it is ready, reads fail with `VIEW_BEHIND`, except those with the level
    /// `any` or `as_of`. [`Admin::view`] shows when it is ready. [`Admin::drop_table`] drops it.
    /// [`ViewDetails::warnings`] has the findings about a sample of the sources.
    ///
    /// With [`NewView::replace`], the definition of an existing view is changed. The new view is built as `NAME.next`
    /// and takes over the name when it is ready. Until then, reads get the existing view. To cancel the change, drop
    /// `NAME.next`.
    ///
    /// Errors: `INVALID_REQUEST` for an invalid definition, `TABLE_EXISTS` (also if the view is already being changed),
    /// `UNKNOWN_TABLE` for a missing source or a missing view to replace, `NOT_ENOUGH_NODES`, and `RESULT_UNDETERMINED`
    /// if the node failed during the call. In that case, use [`Admin::view`] to see whether the view exists.
    pub async fn create_view(&self, view: NewView) -> Result<ViewDetails> {
        let asked = &view;
        let created = self
            .ask(None, |node, until| {
                let view = asked.clone();
                async move { node.create_view(view, until).await }
            })
            .await?;

        if !view.dry_run {
            self.wait_for_map(&created.table.table.name, Presence::Present).await;
        }
        Ok(created)
    }

    /// Pauses or resumes the maintenance of a view.
    pub async fn pause_view(&self, name: &str, paused: bool) -> Result<ViewDetails> {
        self.ask(None, |node, until| async move { node.pause_view(name, paused, until).await }).await
    }

    /// Compares a view, or one of its shards, with the sources. With `repair`, corrects the rows that differ. The
    /// comparison reads whole tables: use [`Admin::within`] to allow several minutes. A node aborts it after ten
    /// minutes.
    ///
    /// Errors: `VIEW_BEHIND` while the view is being built, `UNKNOWN_SHARD`.
    pub async fn verify_view(&self, name: &str, shard: Option<ShardId>, repair: bool) -> Result<ViewVerification> {
        self.ask(None, |node, until| async move { node.verify_view(name, shard, repair, until).await }).await
    }

    /// Transfers the leadership of a shard to its voter on node `to`.
    pub async fn transfer_leader(&self, shard: ShardId, to: NodeId) -> Result<()> {
        self.ask(None, |node, until| async move { node.transfer_leader(shard, to, until).await }).await
    }

    /// Splits a shard in two. If `at` is a key or a slot, a repeated call only returns the result of the first one. If
    /// `at` is the middle, a repeated call splits the left part again.
    pub async fn split_shard(&self, shard: ShardId, at: SplitPoint, dry_run: bool) -> Result<SplitReport> {
        let asked = &at;
        self.ask(None, |node, until| {
            let at = asked.clone();
            async move { node.split_shard(shard, at, dry_run, until).await }
        })
        .await
    }

    /// Requests a merge: shard `left` absorbs the adjacent shard `right`. The merge is complete when [`Admin::shard`]
    /// no longer knows `right`.
    pub async fn merge_shards(&self, left: ShardId, right: ShardId, dry_run: bool) -> Result<ShardDetails> {
        self.ask(None, |node, until| async move { node.merge_shards(left, right, dry_run, until).await }).await
    }

    /// Requests that a shard's replica moves from node `from` to node `to`. [`Admin::shard`] shows when the move is
    /// complete.
    pub async fn move_shard(&self, shard: ShardId, from: NodeId, to: NodeId, dry_run: bool) -> Result<ShardDetails> {
        self.ask(None, |node, until| async move { node.move_shard(shard, from, to, dry_run, until).await }).await
    }

    /// Returns how evenly data and load are distributed, which shards are moving, and what the balancer will move next.
    pub async fn balance(&self) -> Result<BalanceReport> {
        self.ask(None, |node, until| async move { node.balance(until).await }).await
    }

    /// Pauses or resumes automatic balancing.
    pub async fn set_balancing(&self, paused: bool) -> Result<()> {
        self.ask(None, |node, until| async move { node.set_balancing(paused, until).await }).await
    }

    /// Sets the desired state of a node: `serving`, `spare` or `draining`. Returns the resulting balance report.
    pub async fn set_node_state(&self, node: NodeId, state: &str, dry_run: bool) -> Result<BalanceReport> {
        self.ask(None, |connection, until| async move { connection.set_node_state(node, state, dry_run, until).await })
            .await
    }

    /// Removes a node from the cluster. The node must hold no replica except that of the catalog.
    pub async fn decommission(&self, node: NodeId, dry_run: bool) -> Result<()> {
        self.ask(None, |connection, until| async move { connection.decommission(node, dry_run, until).await }).await
    }

    /// Raises the feature level of the cluster to the newest one that the builds of all nodes know. Afterwards, older
    /// builds refuse the data directories. With `dry_run`, only returns the levels.
    ///
    /// Errors: `INVALID_REQUEST` if a node does not respond, or if its build knows no higher level while those of other
    /// nodes do.
    pub async fn upgrade(&self, dry_run: bool) -> Result<LevelReport> {
        self.ask(None, |node, until| async move { node.upgrade(dry_run, until).await }).await
    }

    /// Keeps the history of tables for the backups in one place, beyond the history windows of the tables.
    ///
    /// Errors: `UNKNOWN_TABLE`; `INVALID_REQUEST` if there are too many holds.
    pub async fn hold_history(&self, hold: HistoryHold) -> Result<()> {
        self.write(v1::HoldHistoryRequest::from(hold)).await.map(drop)
    }

    /// A dry run of [`Admin::apply_rules`] that also returns the rules as they would be.
    pub async fn preview_rules(&self, change: RulesChange) -> Result<RulesPreview> {
        let request = v1::ApplyRulesRequest::from(RulesChange { dry_run: true, ..change });
        self.send_repeatable(request).await.map(Into::into)
    }

    /// Creates, replaces, switches and drops rules, all together or not at all. For a dry run, the nodes observe for
    /// ten seconds what the new rules would do.
    ///
    /// Errors: `INVALID_REQUEST` with the name of the rule and the reason.
    pub async fn apply_rules(&self, change: RulesChange) -> Result<RulesReport> {
        let asked = &change;
        self.ask(None, |node, until| {
            let change = asked.clone();
            async move { node.apply_rules(change, until).await }
        })
        .await
    }

    /// Returns the rules that one of the nodes follows.
    pub async fn rules(&self) -> Result<RuleSet> {
        self.ask(Some(READ_ATTEMPT_MAX), |node, until| async move { node.list_rules(until).await }).await
    }

    /// Sends a request that changes nothing and is answered quickly. A silent node is skipped.
    async fn read<R: AdminRequest>(&self, request: R) -> Result<R::Response> {
        self.send(request, CallKind::Read, Some(READ_ATTEMPT_MAX)).await
    }

    /// Sends a request that changes the cluster. Without a response, it fails with `RESULT_UNDETERMINED`.
    async fn write<R: AdminRequest>(&self, request: R) -> Result<R::Response> {
        self.send(request, CallKind::Write, None).await
    }

    /// Sends a request that may take long, and whose repeat is harmless. After a failure, another node gets it.
    async fn send_repeatable<R: AdminRequest>(&self, request: R) -> Result<R::Response> {
        self.send(request, CallKind::Read, None).await
    }

    async fn send<R: AdminRequest>(
        &self,
        request: R,
        kind: CallKind,
        attempt_max: Option<Duration>,
    ) -> Result<R::Response> {
        let request = &request;
        self.ask(attempt_max, |node, until| async move { node.send(request.clone(), kind, until).await }).await
    }

    /// Sends the request to one node after another until one succeeds or returns an error that any other node would
    /// return too. With `attempt_max`, a node that does not respond within that time is skipped. Set `attempt_max` only
    /// for requests that change nothing.
    pub(super) async fn ask<T, F, Fut>(&self, attempt_max: Option<Duration>, attempt: F) -> Result<T>
    where
        F: Fn(Connection, Instant) -> Fut,
        Fut: Future<Output = Result<T>>,
    {
        let deadline = self.core.clock.now() + self.timeout;
        let mut pauses = Backoff::new(PAUSE_FIRST, PAUSE_LONGEST);
        let mut last: Option<Error> = None;
        let mut outage = KnownOutage::default();

        loop {
            for node in self.core.topologies.connections() {
                let now = self.core.clock.now();
                if now >= deadline {
                    break;
                }

                let until = attempt_max.map_or(deadline, |max| deadline.min(now + max));
                match attempt(node.clone(), until).await {
                    Ok(answer) => return Ok(answer),
                    Err(error) => {
                        self.core.topologies.note_failure(&node, &error);
                        outage.note(&error);
                        let error = outage.explain(error);
                        match error.kind() {
                            _ if error.reason == Reason::SourceBehind => return Err(error),
                            Kind::Redirect | Kind::Refresh | Kind::BackOff | Kind::Unavailable => last = Some(error),
                            _ => return Err(error),
                        }
                    }
                }
                ::metrics::counter!(metrics::RETRIES).increment(1);
            }

            // All nodes have failed. The last error says more than a timeout would.
            let pause = pauses.next();
            if self.core.clock.now() + pause >= deadline {
                return Err(last.unwrap_or_else(|| {
                    Error::new(Reason::DeadlineExceeded, "the timeout ended before a node was asked: allow more time")
                }));
            }
            runtime::sleep(pause).await;
        }
    }

    /// Waits until the table is present in this client's own cluster map, or absent from it.
    pub(super) async fn wait_for_map(&self, name: &str, desired: Presence) {
        let present = desired == Presence::Present;
        let topologies = &self.core.topologies;
        let deadline = self.core.clock.now() + MAP_WAIT_MAX;
        if let Some(node) = &self.core.own_node {
            // The change is made. If the node cannot learn of it now, its next request for the table tries again.
            return node.catch_up(deadline).await.unwrap_or_default();
        }

        while self.core.clock.now() < deadline {
            if topologies.current().as_ref().is_some_and(|map| map.table(name).is_some() == present) {
                return;
            }
            let seen = topologies.ended();
            topologies.newer(seen, deadline).await;
        }
    }
}
