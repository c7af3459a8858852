//! Changes the desired state of the cluster, which the catalog holds.
//!
//! Every node runs a [`Control`]. The one on the leader of shard 0 makes the changes, and the others forward requests
//! to it. A change is computed from the current catalog and written by compare-and-swap, so two nodes that both believe
//! they lead cannot both succeed. A change that loses the race is computed again.
//!
//! The first argument of a function shows what the function can do: with a `Node` it reads and sends requests, and with
//! the `CatalogWriter` it also changes the catalog. A change has two halves in one file: `create_table` sends the
//! request from any node, and `create_here` runs on the leader.
//!
//! The features:
//! - `schema`: tables and views; `sharding`: splits, merges and moves of single shards.
//! - `nodes`: membership, node states, the feature level and repairs; `zones`: evacuations and the preferred zone.
//! - `policies`: rights, approvals, rules and settings.
//! - `links`: connectors to other systems; `mirror`: the role of the cluster in a pair of clusters.
//! - `status`: the state of the cluster and its problems; `capacity`: whether the cluster survives a loss.
//! - `balancing`: carries out what [`placement`] decides; `duties`: the leader's other automatic work.
//! - [`recover`]: recovery from a lost quorum, on stopped nodes.
//!
//! They share `catalog_writes`, which changes the catalog, and `requests`, which calls other nodes. `answers` passes
//! each request of another node to its feature.
//!
//! Out of scope: carrying out the changes (the reconciler in `node::replicas`).

pub mod placement;
pub mod recover;

mod age;
mod answers;
mod balancing;
mod capacity;
mod catalog_writes;
mod duties;
mod former_names;
mod links;
mod mirror;
mod nodes;
mod policies;
mod printable;
mod requests;
mod schema;
mod sharding;
mod status;
#[cfg(test)]
mod tests;
mod zones;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use trivet_base::access::Policy;
use trivet_base::catalog::NodeState;
use trivet_base::runtime::{Task, spawn};
use trivet_base::types::{
    Edition, Error, Link, LinkAction, LinkId, LinkReport, MirrorChange, MirrorReport, MirrorRow, MirrorSchema, NodeId,
    Problem, Result, RuleSet, ShardDescriptor, ShardId, ShardSurvey, TableId, ZoneChange, ZoneReport,
};
use trivet_node::Node;
use trivet_node::peers::ask::{Answers, Question, decode, reply};
use trivet_node::security::Permit;
use trivet_wire::access::{AccessChange, AccessList, CallersResponse, IssuedToken, LoginRequest};
use trivet_wire::admin::{
    AccessEntry, BalanceReport, ChecksumReport, ClusterStatus, HistoryHold, LevelReport, NewTable, NewView,
    ProbeReport, Renaming, RulesChange, RulesPreview, RulesReport, SettingsChange, SettingsOutcome, SettingsReport,
    ShardDetails, SlowCalls, SlowEntry, SplitPoint, SplitReport, TableChange, TableDetails, TableLoads, Topology,
    ViewDetails, ViewVerification,
};
use trivet_wire::proto::v1::{CatalogObject, DropTableRequest, ExpectedObject};

use answers::Dispatcher;
use balancing::balance::Balancer;
pub use balancing::hot_keys::without_key;
use capacity::UsageAsk;
pub use capacity::{Capacity, DiskReading, ProcessorReading};
pub use catalog_writes::approved_step::{ApprovedStep, as_approved_step};
pub use catalog_writes::conditions::{Conditions, is_done as step_is_done};
pub use catalog_writes::issued::issued_at;
use catalog_writes::writer::CatalogWriter;
pub use nodes::lag::{OwnLag, own as own_lag};
pub use policies::access::LOGIN_LASTS;
pub use policies::approvals::change_plans;
pub use schema::views::described_view;

/// Changes the desired state of the cluster. Every node has one `Control`.
///
/// The methods return boxed futures, because the body of an `async fn` is compiled again in each crate that awaits it.
/// No future does anything before it is polled.
pub struct Control {
    node: Arc<Node>,
    writer: Arc<CatalogWriter>,
    /// A trait object, so that the features can use `Control` without depending on one another.
    dispatcher: Box<dyn Answers>,
    capacity: Capacity,
    duties: parking_lot::Mutex<Vec<Task<()>>>,
}

trivet_base::thread_safe!(Control: node, writer, dispatcher, capacity, duties);

impl Answers for Control {
    fn answer<'a>(&'a self, kind: &'a str, body: Bytes) -> BoxFuture<'a, Result<Bytes>> {
        if kind == UsageAsk::KIND {
            return Box::pin(async move { reply::<UsageAsk>(decode(&body).map(|ask| self.capacity.answer(ask))) });
        }
        self.dispatcher.answer(kind, body)
    }
}

impl Control {
    /// Starts a node's `Control`, which handles requests of other nodes and runs the background tasks.
    pub fn start(node: Arc<Node>) -> Arc<Control> {
        let started = node.clock().now();
        let writer = Arc::new(CatalogWriter::new(node.clone()));
        let balancer = Arc::new(Balancer::new(writer.clone(), started));
        let capacity = Capacity::new(node.clone());
        let dispatcher = Box::new(Dispatcher { writer: writer.clone(), balancer: balancer.clone(), started });
        let control = Arc::new(Control { node, writer, dispatcher, capacity, duties: parking_lot::Mutex::default() });

        // The node and its `Control` now refer to each other, until `Node::stop` drops this reference.
        control.node.set_control(control.clone());
        *control.duties.lock() = vec![
            spawn(duties::run(control.writer.clone())),
            spawn(duties::look_after_views(control.writer.clone())),
            spawn(duties::lift_fences(control.writer.clone())),
            spawn(schema::editions::run(control.node.clone())),
            spawn(policies::switches::run(control.writer.clone())),
            spawn(balancer.run()),
            spawn(zones::run(control.writer.clone())),
        ];
        control
    }

    /// Keeps the gauges of problems up to date until the node stops.
    pub fn show_problems(self: &Arc<Self>) {
        self.duties.lock().push(spawn(status::problems::run(self.node.clone())));
    }

    /// Names the nodes that are down in the error of a call that ran out of time, if the catalog has no majority.
    pub fn explain_timeout(&self, error: Error) -> Error {
        self.node.member().explain_catalog_outage(error)
    }

    /// Waits until the background tasks have ended. They end when the node begins to stop.
    pub fn stop(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {
            let duties = std::mem::take(&mut *self.duties.lock());
            for duty in duties {
                let _ = duty.await;
            }
        })
    }

    /// Creates a table. Returns when every shard has a leader and every node that responds knows the table. If
    /// elections take too long, it returns all the same and names the leaders elected so far.
    ///
    /// Errors: `TABLE_EXISTS`, `NOT_ENOUGH_NODES`, `INVALID_REQUEST`.
    pub fn create_table(&self, request: NewTable) -> BoxFuture<'_, Result<TableDetails>> {
        self.create_table_with_ttl(request, None)
    }

    /// Like [`Control::create_table`], with a default time to live in milliseconds.
    pub fn create_table_with_ttl(&self, request: NewTable, ttl_ms: Option<u64>) -> BoxFuture<'_, Result<TableDetails>> {
        Box::pin(schema::tables::create_table(&self.node, request, ttl_ms))
    }

    /// Drops a table and all its data. Returns the table's id, which is never used again.
    pub fn drop_table<'a>(&'a self, name: &'a str, dry_run: bool) -> BoxFuture<'a, Result<TableId>> {
        self.drop_requested(DropTableRequest { name: name.to_owned(), dry_run, accept_loss: false })
    }

    /// Like [`Control::drop_table`], with all options of the request.
    pub fn drop_requested(&self, request: DropTableRequest) -> BoxFuture<'_, Result<TableId>> {
        Box::pin(schema::tables::drop_table(&self.node, request))
    }

    /// The table that currently has the name, with its shards and the leaders that this node knows. The catalog cache
    /// is updated first, because the table that it shows may have been dropped and created again.
    ///
    /// Errors: `UNKNOWN_TABLE`, or the reason why the catalog could not be read.
    pub fn describe_table<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<TableDetails>> {
        Box::pin(schema::tables::describe_table(&self.node, name))
    }

    /// All tables that serve requests. Clients that route requests also need the system table.
    pub fn tables(&self, with_system: bool) -> Vec<TableDetails> {
        schema::tables::tables(&self.node, with_system)
    }

    /// Changes a table or view. Returns when the nodes that respond know the change. The balancer then adds or removes
    /// voters.
    ///
    /// Errors: `UNKNOWN_TABLE`, `TABLE_EXISTS` if the new name is taken, `INVALID_REQUEST`.
    pub fn alter_table(&self, request: TableChange) -> BoxFuture<'_, Result<TableDetails>> {
        self.alter_table_with_ttl(request, None)
    }

    /// Like [`Control::alter_table`], and changes the default time to live. `None` keeps it, and 0 removes it.
    pub fn alter_table_with_ttl(
        &self,
        request: TableChange,
        ttl_ms: Option<u64>,
    ) -> BoxFuture<'_, Result<TableDetails>> {
        Box::pin(schema::alter::alter_table(&self.node, request, ttl_ms))
    }

    /// Renames tables and views, all together or not at all. Returns when the nodes that respond know the change.
    ///
    /// Errors: `UNKNOWN_TABLE`, `TABLE_EXISTS`, `TABLE_IN_USE`, `INVALID_REQUEST`.
    pub fn rename_tables(&self, tables: Vec<Renaming>) -> BoxFuture<'_, Result<()>> {
        Box::pin(schema::alter::rename_tables(&self.node, tables))
    }

    /// Empties a table: an empty one with the same settings and shards takes its place in one write, and the former one
    /// is dropped. Returns when every shard has a leader.
    ///
    /// Errors: `UNKNOWN_TABLE`, `TABLE_IN_USE` if views or links need the table, `INVALID_REQUEST` for a view.
    pub fn truncate_table<'a>(&'a self, name: &'a str, dry_run: bool) -> BoxFuture<'a, Result<TableDetails>> {
        Box::pin(schema::alter::truncate_table(&self.node, name, dry_run))
    }

    /// Prepares for a list of all tables or views: updates this node's catalog cache if the catalog can be read soon.
    /// During an outage, the list may be older.
    ///
    /// Errors: `NOT_READY` if this node has just started and has not read the catalog yet, because its list would be
    /// empty.
    pub fn prepare_list(&self) -> BoxFuture<'_, Result<()>> {
        Box::pin(catalog_writes::revisions::prepare_list(&self.node))
    }

    /// Creates a view. Returns when its shards have leaders; view maintenance then fills it from its sources. With
    /// `replace`, the new view is built as `NAME.next` and takes the place of the view called `NAME` when it is ready.
    ///
    /// Errors: `INVALID_REQUEST` for an invalid definition, `TABLE_EXISTS`, `UNKNOWN_TABLE` for a missing source or if
    /// there is no view to replace.
    pub fn create_view(&self, request: NewView) -> BoxFuture<'_, Result<ViewDetails>> {
        Box::pin(schema::views::create_view(&self.node, request, None, None))
    }

    /// Like [`Control::create_view`], with findings about a sample of the sources. They are left out if they would take
    /// most of the call's `timeout`, because a late answer makes the creation undetermined.
    pub fn create_sampled_view(&self, request: NewView, timeout: Duration) -> BoxFuture<'_, Result<ViewDetails>> {
        let sample_deadline = self.node.clock().now() + timeout * 3 / 4;
        Box::pin(schema::views::create_view(&self.node, request, None, Some(sample_deadline)))
    }

    /// Like [`Control::create_view`], for a mirrored or restored view of this edition.
    pub fn copy_view(&self, request: NewView, edition: Edition) -> BoxFuture<'_, Result<ViewDetails>> {
        Box::pin(schema::views::create_view(&self.node, request, Some(edition), None))
    }

    /// Describes a view: which of its sources it lags behind, and how many of their documents it uses or cannot use.
    pub fn describe_view<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<ViewDetails>> {
        Box::pin(schema::views::describe_view(&self.node, name))
    }

    /// All views, without their lags.
    pub fn views(&self) -> BoxFuture<'_, Vec<ViewDetails>> {
        Box::pin(schema::views::views(&self.node))
    }

    /// Pauses or resumes the maintenance of a view.
    pub fn pause_view<'a>(&'a self, name: &'a str, paused: bool) -> BoxFuture<'a, Result<ViewDetails>> {
        Box::pin(schema::views::pause_view(&self.node, name, paused))
    }

    /// Compares a view, or one shard of it, with its sources, and repairs the rows that differ if requested.
    ///
    /// Errors: `VIEW_BEHIND` while the view is being built, `UNKNOWN_SHARD`.
    pub fn verify_view<'a>(
        &'a self,
        name: &'a str,
        shard: Option<ShardId>,
        repair: bool,
    ) -> BoxFuture<'a, Result<ViewVerification>> {
        Box::pin(schema::views::verify_view(&self.node, name, shard, repair))
    }

    /// A shard with its leader, if this node knows the leader.
    pub fn details_of(&self, shard: &ShardDescriptor) -> ShardDetails {
        sharding::shards::details_of(&self.node, shard)
    }

    /// Describes a shard, with the log positions that its leader reports.
    pub fn describe_shard(&self, shard: ShardId) -> BoxFuture<'_, Result<ShardDetails>> {
        Box::pin(sharding::shards::describe_shard(&self.node, shard))
    }

    /// The checksum of a shard's content at one position of its log, on every replica that the catalog lists.
    pub fn checksum(&self, shard: ShardId) -> BoxFuture<'_, Result<ChecksumReport>> {
        Box::pin(sharding::shards::checksum(&self.node, shard))
    }

    /// Transfers the leadership of a shard to its voter on `to`. A guest first leaves its carrier, so that the other
    /// guests keep their leader.
    pub fn transfer_leader(&self, shard: ShardId, to: NodeId) -> BoxFuture<'_, Result<()>> {
        Box::pin(sharding::shards::transfer_leader(&self.node, shard, to))
    }

    /// Splits a shard and returns when this node's catalog cache shows both parts. If the shard was split at this place
    /// already, the call succeeds again.
    ///
    /// Errors: `UNKNOWN_SHARD`; `INVALID_REQUEST` if the shard cannot be cut there; `CONFLICT` if it is being split at
    /// another place; `RESULT_UNDETERMINED` after the timeout, in which case the split continues.
    pub fn split_shard(&self, shard: ShardId, at: SplitPoint, dry_run: bool) -> BoxFuture<'_, Result<SplitReport>> {
        Box::pin(sharding::splits::split_shard(&self.node, shard, at, dry_run))
    }

    /// Requests that a shard absorbs its right neighbour. Returns when this node's catalog cache shows the request.
    ///
    /// Both shards keep serving while the replicas of the right one move to the nodes of the left one. Shortly
    /// afterwards they become one shard. If a member fails at that point, the merge is aborted, both shards keep their
    /// ranges, and the client has to request the merge again. If this merge was requested already, the call succeeds
    /// again. With `dry_run` it returns what the left shard would become.
    ///
    /// Errors: `UNKNOWN_SHARD`; `INVALID_REQUEST` if the right shard does not follow the left one; `CONFLICT` if one of
    /// them is being split, or merged with another; `NO_QUORUM` if one of them has no leader.
    pub fn merge_shards(&self, left: ShardId, right: ShardId, dry_run: bool) -> BoxFuture<'_, Result<ShardDetails>> {
        Box::pin(sharding::merges::merge_shards(&self.node, left, right, dry_run))
    }

    /// Requests that the replica of a shard on `from` moves to `to`. Returns when this node's catalog cache shows the
    /// new desired state. If this move was requested already, the call succeeds again.
    ///
    /// Errors: `UNKNOWN_SHARD`, `UNKNOWN_NODE`; `INVALID_REQUEST` if the shard has no replica on `from`, or has one on
    /// `to`; `NO_QUORUM` if the shard has no leader or `to` does not respond; `CONFLICT` if `to` still holds a replica
    /// of the shard that is being removed.
    pub fn move_shard(
        &self,
        shard: ShardId,
        from: NodeId,
        to: NodeId,
        dry_run: bool,
    ) -> BoxFuture<'_, Result<ShardDetails>> {
        Box::pin(sharding::moves::move_shard(&self.node, shard, from, to, dry_run))
    }

    /// Changes the desired state of a node. Returns when this node's catalog cache shows the new state, before any
    /// replica or leadership has moved because of it.
    ///
    /// Errors: `UNKNOWN_NODE`.
    pub fn set_node_state(&self, node: NodeId, state: NodeState, dry_run: bool) -> BoxFuture<'_, Result<()>> {
        Box::pin(nodes::node_states::set_node_state(&self.node, node, state, dry_run))
    }

    /// Removes a node that holds nothing but its replica of the catalog. Its data directory can never join again.
    ///
    /// Errors: `UNKNOWN_NODE`; `INVALID_REQUEST` while replicas are still placed on the node, and for the last node;
    /// `CONFLICT` while the node is still deleting replicas that have moved; `RESULT_UNDETERMINED` if the catalog may
    /// still need its vote.
    pub fn decommission(&self, node: NodeId, dry_run: bool) -> BoxFuture<'_, Result<()>> {
        Box::pin(nodes::node_states::decommission(&self.node, node, dry_run))
    }

    /// The nodes with their zones and leaderships, the evacuations and the preferred zone.
    pub fn zones(&self) -> BoxFuture<'_, Result<ZoneReport>> {
        Box::pin(zones::zones(&self.node))
    }

    /// Begins or ends an evacuation, or sets the preferred zone. The leaderships move afterwards.
    ///
    /// Errors: `UNKNOWN_NODE`; `INVALID_REQUEST` for an unknown zone, or if a shard would have no live voter in service.
    pub fn change_zones(&self, change: ZoneChange, dry_run: bool) -> BoxFuture<'_, Result<ZoneReport>> {
        Box::pin(zones::change_zones(&self.node, change, dry_run))
    }

    /// Pauses or resumes automatic balancing.
    pub fn set_balancing(&self, paused: bool) -> BoxFuture<'_, Result<()>> {
        Box::pin(nodes::node_states::set_balancing(&self.node, paused))
    }

    /// Reports the balance of the cluster and the next steps, as the leader of shard 0 sees them. `what_if` asks for
    /// the plan that would follow if a node had another state.
    pub fn balance(&self, what_if: Option<(NodeId, NodeState)>) -> BoxFuture<'_, Result<BalanceReport>> {
        Box::pin(balancing::balance::balance(&self.node, what_if))
    }

    /// Raises the feature level to the newest one that the builds of all nodes know. Changes nothing if the cluster has
    /// this level already.
    ///
    /// Errors: `INVALID_REQUEST` if a node does not respond, or if its build knows no higher level while those of other
    /// nodes do.
    pub fn upgrade(&self, dry_run: bool) -> BoxFuture<'_, Result<LevelReport>> {
        Box::pin(nodes::levels::upgrade(&self.node, dry_run))
    }

    /// Keeps history for the backups in a place, or stops keeping it. Replaces the previous hold of the same place.
    ///
    /// Errors: `UNKNOWN_TABLE`; `INVALID_REQUEST` if the feature level of the cluster is too low, or if there are too
    /// many holds.
    pub fn hold_history(&self, hold: HistoryHold) -> BoxFuture<'_, Result<()>> {
        Box::pin(schema::holds::hold_history(&self.node, hold))
    }

    /// All links in this node's catalog cache, by name, each with its newest status.
    ///
    /// Errors: `NOT_READY` until this node has the catalog; the reason why the statuses could not be read in a second.
    pub fn links(&self) -> BoxFuture<'_, Result<Vec<LinkReport>>> {
        Box::pin(links::reports(&self.node))
    }

    /// Like [`Control::links`], with every change of a link that was acknowledged before the call. Runners need that,
    /// because they ask different nodes, and an older list would undo a pause. Fails while the catalog has no leader.
    pub fn newest_links(&self) -> BoxFuture<'_, Result<Vec<LinkReport>>> {
        Box::pin(async {
            catalog_writes::revisions::wait_for_newest(&self.node).await?;
            self.links().await
        })
    }

    /// Creates a link, and waits until the nodes that respond know it. Returns false if an equal link exists.
    ///
    /// Errors: `UNKNOWN_TABLE`; `INVALID_REQUEST`, also if no runner permits the link.
    pub fn create_link<'a>(&'a self, name: &'a str, link: Link) -> BoxFuture<'a, Result<bool>> {
        Box::pin(links::create_link(&self.node, name, link))
    }

    /// Gives a link another definition, and waits until the nodes that respond know it. Returns false if nothing changes.
    pub fn alter_link<'a>(&'a self, name: &'a str, link: Link) -> BoxFuture<'a, Result<bool>> {
        Box::pin(links::alter_link(&self.node, name, link))
    }

    /// Fails as [`Control::alter_link`] would after the earlier changes. Changes nothing.
    pub fn check_link_alteration<'a>(
        &'a self,
        name: &'a str,
        link: Link,
        earlier: trivet_wire::proto::v1::EarlierChanges,
    ) -> BoxFuture<'a, Result<()>> {
        Box::pin(links::dry_run::check(&self.node, name, link, true, earlier))
    }

    /// Requests that a link forgets its dead letters.
    pub fn dismiss_dead_letters<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<()>> {
        Box::pin(links::dismiss_dead_letters(&self.node, name))
    }

    /// Fails as [`Control::create_link`] would after the earlier changes. Changes nothing.
    pub fn check_link<'a>(
        &'a self,
        name: &'a str,
        link: Link,
        earlier: trivet_wire::proto::v1::EarlierChanges,
    ) -> BoxFuture<'a, Result<()>> {
        Box::pin(links::dry_run::check(&self.node, name, link, false, earlier))
    }

    /// Records an action for a link, and waits until the nodes that respond know it. The runner acts afterwards.
    ///
    /// Errors: `UNKNOWN_DOCUMENT`; `INVALID_REQUEST` for a sweep or retry of a paused link.
    pub fn change_link<'a>(&'a self, name: &'a str, action: LinkAction) -> BoxFuture<'a, Result<()>> {
        Box::pin(links::change_link(&self.node, name, action))
    }

    /// The report on the mirror row in this node's catalog cache. `None` if the cluster is not part of a pair.
    pub fn mirror(&self) -> BoxFuture<'_, Result<Option<MirrorReport>>> {
        Box::pin(mirror::report(&self.node))
    }

    /// Like [`Control::mirror`], with every change of the row that was acknowledged before the call.
    pub fn newest_mirror(&self) -> BoxFuture<'_, Result<Option<MirrorReport>>> {
        Box::pin(async {
            catalog_writes::revisions::wait_for_newest(&self.node).await?;
            self.mirror().await
        })
    }

    /// The newest mirror row, and the mirrored tables and views unless their fingerprint is `known`.
    pub fn mirror_schema(&self, known: Option<u64>) -> BoxFuture<'_, Result<MirrorSchema>> {
        Box::pin(async move {
            catalog_writes::revisions::wait_for_newest(&self.node).await?;
            Ok(self.node.directory().mirror_schema(known, self.node.clock().wall_ms()))
        })
    }

    /// The source ages and request ids of the mirrored tables that this node knows.
    pub fn mirror_survey(&self) -> BoxFuture<'_, Result<ShardSurvey>> {
        Box::pin(mirror::survey(&self.node))
    }

    /// Changes the mirror row that the caller has `seen` with this link. Returns the new row, unless it was removed.
    ///
    /// Errors: `PRECONDITION_FAILED`, `INVALID_REQUEST`, `UNKNOWN_DOCUMENT`, `TABLE_IN_USE`.
    pub fn change_mirror(&self, seen: LinkId, change: MirrorChange) -> BoxFuture<'_, Result<Option<MirrorRow>>> {
        Box::pin(mirror::change(&self.node, seen, change))
    }

    /// Changes the rules, all together or not at all. For a dry run, all nodes observe the new rules for ten seconds.
    ///
    /// Errors: `INVALID_REQUEST` with the name of the rule and the reason.
    pub fn apply_rules(&self, change: RulesChange) -> BoxFuture<'_, Result<RulesReport>> {
        Box::pin(policies::rules::apply_rules(&self.node, change))
    }

    /// A dry run of [`Control::apply_rules`] that also returns the rules as they would be.
    pub fn preview_rules(&self, change: RulesChange) -> BoxFuture<'_, Result<RulesPreview>> {
        Box::pin(policies::rules::preview_rules(&self.node, change))
    }

    /// The settings, tables, views, roles, links and rules of the newest catalog, by kind and name.
    pub fn objects(&self) -> BoxFuture<'_, Result<Vec<CatalogObject>>> {
        Box::pin(async {
            catalog_writes::revisions::wait_for_newest(&self.node).await?;
            Ok(catalog_writes::objects::all(&self.node.directory()))
        })
    }

    /// Whether the newest catalog shows the result of a step. If so, the nodes that respond know it too.
    pub fn step_is_done<'a>(&'a self, expected: &'a [ExpectedObject]) -> BoxFuture<'a, Result<bool>> {
        Box::pin(async {
            catalog_writes::revisions::wait_for_newest(&self.node).await?;
            let directory = self.node.directory();
            let is_done = catalog_writes::conditions::is_done(&directory, expected);
            if is_done {
                catalog_writes::revisions::wait_until_known(&self.node, directory.revision()).await;
            }
            Ok(is_done)
        })
    }

    /// All rules that this node follows.
    pub fn rules(&self) -> RuleSet {
        policies::rules::rules(&self.node)
    }

    /// The settings that can change without a restart, with the values of the nodes that respond. Needs no quorum.
    pub fn settings(&self) -> BoxFuture<'_, Result<SettingsReport>> {
        Box::pin(policies::settings::settings(&self.node))
    }

    /// The settings that the cluster stores, with every change that was acknowledged before the call.
    pub fn stored_settings(&self) -> BoxFuture<'_, Result<SettingsReport>> {
        Box::pin(policies::settings::stored_settings(&self.node))
    }

    /// Sets and resets settings, all together or not at all, and waits until the nodes that respond use them.
    ///
    /// Errors: `INVALID_REQUEST` with the key and the reason.
    pub fn change_settings(&self, change: SettingsChange) -> BoxFuture<'_, Result<SettingsOutcome>> {
        Box::pin(policies::settings::change_settings(&self.node, change))
    }

    /// All roles, users and tokens, without secrets.
    pub fn access(&self) -> BoxFuture<'_, Result<AccessList>> {
        Box::pin(policies::access::access(&self.node))
    }

    /// Changes a role, a user, a token or a setting, and waits until all nodes that respond know the change.
    pub fn change_access<'a>(&'a self, caller: &'a Permit, change: AccessChange) -> BoxFuture<'a, Result<IssuedToken>> {
        Box::pin(policies::access::change_access(&self.node, caller, change))
    }

    /// All roles, users and tokens, with the hashes of their secrets.
    pub fn export_access(&self) -> BoxFuture<'_, Result<Policy>> {
        Box::pin(policies::access::export_access(&self.node))
    }

    /// Creates a user or token whose secret is hashed already.
    pub fn import_access(&self, entry: AccessEntry) -> BoxFuture<'_, Result<()>> {
        Box::pin(policies::access::import_access(&self.node, entry))
    }

    /// Checks a password and issues a token.
    ///
    /// Errors: `UNAUTHENTICATED`; `RATE_LIMITED` after several failures.
    pub fn login<'a>(&'a self, caller: &'a Permit, request: LoginRequest) -> BoxFuture<'a, Result<IssuedToken>> {
        Box::pin(policies::access::login(&self.node, caller, request))
    }

    /// Revokes the caller's token if a login has issued it.
    pub fn logout<'a>(&'a self, caller: &'a Permit) -> BoxFuture<'a, Result<()>> {
        Box::pin(policies::access::logout(&self.node, caller))
    }

    /// The callers without an identity of all nodes, the most recent first.
    pub fn callers(&self) -> BoxFuture<'_, CallersResponse> {
        Box::pin(policies::access::callers(&self.node))
    }

    /// Everything a client needs for routing, from this node's catalog cache.
    pub fn topology(&self) -> Topology {
        status::topology(&self.node)
    }

    /// The current status, as the nodes report it. The cluster is healthy if every node responds, and every shard has a
    /// leader and all the members that the catalog lists.
    pub fn status(&self) -> BoxFuture<'_, ClusterStatus> {
        Box::pin(status::status(&self.node))
    }

    /// The problems that this node sees without asking another one.
    pub fn problems_seen_here(&self) -> Vec<Problem> {
        status::problems::problems_seen_here(&self.node)
    }

    /// The newest slow calls of all nodes that ended within the `last` time. Zero means no restriction, for both
    /// parameters; the result never has more than [`SLOW_CALLS_MAX`](trivet_node::monitor::SLOW_CALLS_MAX) calls.
    pub fn slow_calls(&self, last: Duration, limit: usize) -> BoxFuture<'_, SlowCalls> {
        Box::pin(status::activity::slow_calls(&self.node, last, limit))
    }

    /// The entries of all slow logs that ended within the `last` time, and the nodes that did not respond. Zero means
    /// no restriction. The entries contain keys, so check the reader's rights.
    pub fn slow_entries(&self, last: Duration) -> BoxFuture<'_, (Vec<SlowEntry>, Vec<NodeId>)> {
        Box::pin(status::activity::slow_entries(&self.node, last))
    }

    /// The part that measures this node and reports the capacity of the cluster.
    pub fn capacity(&self) -> &Capacity {
        &self.capacity
    }

    /// Rows, size and calls per second of every table and view.
    pub fn table_loads(&self) -> BoxFuture<'_, TableLoads> {
        Box::pin(status::activity::table_loads(&self.node))
    }

    /// Sends canaries to a page of Raft groups, from `first` on, and collects the nodes' counts of client calls.
    pub fn probe(&self, first: ShardId) -> BoxFuture<'_, ProbeReport> {
        Box::pin(status::probes::probe(&self.node, first))
    }
}
