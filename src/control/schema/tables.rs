//! Creates and drops tables, and describes them.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use futures::future::{BoxFuture, join_all};
use trivet_base::catalog::change::{self, Creation, LocalityChange, REPLICATION_DEFAULT};
use trivet_base::catalog::{Directory, HistoryRow, NodeState, TableEntry};
use trivet_base::runtime::{Attempts, Instant};
use trivet_base::types::{
    Edition, Error, Migration, NodeId, Partitioning, Reason, Result, SetMember, ShardDescriptor, ShardId,
    TableDescriptor, TableId, Timestamp, ViewDescriptor,
};
use trivet_node::Node;
use trivet_node::peers::ask::Question;
use trivet_wire::admin::{HISTORY_MS_DEFAULT, NewTable, ShardDetails, TableDetails};
use trivet_wire::proto::v1::DropTableRequest;

use crate::balancing::new_members::{Relatives, loads_without_families};
use crate::catalog_writes::conditions::Conditions;
use crate::catalog_writes::fences::Unfenced;
use crate::catalog_writes::revisions::{wait_for_newest, wait_until_known};
use crate::catalog_writes::writer::CatalogWriter;
use crate::handle::Control;
use crate::nodes::arrivals::arrivals;
use crate::nodes::recovery::is_given_up;
use crate::placement::{self, Candidate};
use crate::requests::{CHANGE_TIMEOUT, ask_leader, report_within};
use crate::schema::default_cuts;
use crate::schema::locality::check_change;
use crate::schema::sets::require_sets;
use crate::sharding::copies;
use crate::sharding::copies::ADD_A_NODE;
use crate::sharding::shards::details_of;

/// Tolerated excess of a node over its fair share of the replicas, as a fraction. It is 0 because the balancer would
/// move replicas that are placed unevenly.
const IMBALANCE: f64 = 0.0;
/// How long the creation of a table waits until its shards have elected leaders.
const LEADERS_TIMEOUT: Duration = Duration::from_secs(10);
/// Interval between checks.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// A request between nodes to create a table.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct CreateAsk {
    name: String,
    partitioning: Partitioning,
    shards: u32,
    split_points: Vec<Vec<u8>>,
    replication: Option<u32>,
    #[serde(default)]
    read_replicas: u32,
    #[serde(default)]
    read_replica_zone: Option<String>,
    history_ms: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    default_ttl_ms: Option<u64>,
    dry_run: bool,
    /// For a view: its definition in canonical form.
    #[serde(default)]
    definition: Option<String>,
    /// For a view: its edition. A node of 0.6.0 omits that of the feature level.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    edition: Option<Edition>,
    /// For a view: the names of its sources.
    #[serde(default)]
    sources: Vec<String>,
    /// Whether this view replaces the view of the same name once it is ready.
    #[serde(default)]
    replaces: bool,
    /// Whether the new table takes the place of the one with the same name, which is dropped.
    #[serde(default)]
    empties: bool,
    /// The table whose family the new one joins.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    beside: Option<String>,
    /// The path of the owner.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    owner: Option<String>,
    /// The set that the new table joins.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    set: Option<SetMember>,
    /// The view that the new one migrates, as the leader has seen it. Such a request never leaves the leader.
    #[serde(skip)]
    migrates: Option<TableDescriptor>,
}

impl Question for CreateAsk {
    const KIND: &'static str = "create_table";
    type Answer = Created;
}

impl CreateAsk {
    pub fn from_request(request: NewTable) -> CreateAsk {
        CreateAsk {
            name: request.name,
            partitioning: request.partitioning,
            shards: request.shards,
            split_points: request.split_points.iter().map(|point| point.to_vec()).collect(),
            replication: request.replication,
            read_replicas: request.read_replicas,
            read_replica_zone: request.read_replica_zone,
            history_ms: Some(request.history_ms),
            default_ttl_ms: None,
            dry_run: request.dry_run,
            definition: None,
            edition: None,
            sources: Vec::new(),
            replaces: false,
            empties: false,
            beside: None,
            owner: None,
            set: None,
            migrates: None,
        }
    }

    /// The request that builds a view again in another edition, with its settings and as many shards. A replacement is
    /// built again under its own name; any other view gets an automatic one.
    pub fn migrating(view: &TableEntry, definition: String, edition: Edition) -> CreateAsk {
        let table = &view.descriptor;
        let settings = NewTable {
            replication: None,
            read_replicas: table.read_replicas,
            read_replica_zone: table.read_replica_zone.clone(),
            ..NewTable::hash(table.name.clone(), view.shards.len().min(change::SHARDS_MAX) as u32)
        };
        let replaces = table.view.as_ref().is_some_and(|view| view.replaces.is_none());
        let request = CreateAsk::from_request(settings).deriving(definition, Vec::new(), None, replaces);
        CreateAsk { migrates: Some(table.clone()), ..request.in_edition(edition) }
    }

    /// The same request, for a table that has only voters.
    pub fn without_read_replicas(self) -> CreateAsk {
        CreateAsk { read_replicas: 0, read_replica_zone: None, ..self }
    }

    /// Turns the request into one for an empty table that takes the place of the one with the same name. It gets as
    /// many voters as that table should have.
    pub fn emptying(self) -> CreateAsk {
        CreateAsk { empties: true, ..self }
    }

    /// Turns the request into one for a view with this definition over these tables. With `replaces`, the new view
    /// replaces the view of the same name. It then inherits that view's replication and history, unless the request
    /// sets them.
    pub fn deriving(
        self,
        definition: String,
        sources: Vec<String>,
        history_ms: Option<u64>,
        replaces: bool,
    ) -> CreateAsk {
        CreateAsk { definition: Some(definition), sources, history_ms, replaces, ..self }
    }

    /// Chooses the edition of a view.
    pub fn in_edition(self, edition: Edition) -> CreateAsk {
        CreateAsk { edition: Some(edition), ..self }
    }

    /// The name under which the table or view is created.
    fn new_name(&self) -> String {
        if self.replaces { change::name_of_next(&self.name) } else { self.name.clone() }
    }

    /// Whether the new view takes the name of a replacement that no operator waits for: an automatic or a retired one.
    fn supersedes(&self, directory: &Directory) -> bool {
        let Some(holder) = directory.table_by_name(&self.new_name()).map(|entry| &entry.descriptor) else {
            return false;
        };
        let is_replacement = holder.view.as_ref().is_some_and(|view| view.replaces.is_some());
        match &self.migrates {
            Some(migrated) => migrated.id == holder.id,
            None => self.replaces && is_replacement && (holder.is_automatic() || holder.is_retired()),
        }
    }

    /// The existing table or view that the new one replaces, if any.
    fn former<'a>(&self, directory: &'a Directory) -> Result<Option<&'a TableDescriptor>> {
        if let Some(seen) = &self.migrates {
            let changed = || Error::new(Reason::Conflict, format!("the view {} has changed meanwhile", seen.name));
            return directory.descriptor(seen.id).filter(|now| *now == seen).ok_or_else(changed).map(Some);
        }

        Ok(if self.replaces {
            Some(&change::view_named(directory, &self.name)?.descriptor)
        } else if self.empties {
            directory.table_by_name(&self.name).map(|entry| &entry.descriptor)
        } else {
            None
        })
    }

    /// Returns the number of voters per shard at creation, and the number once there are enough nodes. If the client
    /// requested a number, the table must have it from the start.
    fn voters(&self, directory: &Directory, former: Option<&TableDescriptor>, nodes: u32) -> (u32, u32) {
        match self.replication {
            Some(voters) => (voters, voters),
            None => {
                let beside = self.beside.as_ref().and_then(|name| directory.table_by_name(name));
                let model = former.or(beside.map(|entry| &entry.descriptor));
                let desired = model.map_or(REPLICATION_DEFAULT, TableDescriptor::desired_voters);
                (desired.min(nodes), desired)
            }
        }
    }

    /// The view's descriptor, with the ids that its sources have now. `None` for an ordinary table.
    fn view(&self, directory: &Directory, replaces: Option<TableId>) -> Result<Option<ViewDescriptor>> {
        let Some(definition) = self.definition.clone() else { return Ok(None) };
        let edition = self.edition.unwrap_or_else(|| Edition::of_level(directory.level().level));
        if let Some(old) = self.migrates.as_ref().and_then(|table| table.view.as_ref()) {
            let new = ViewDescriptor { definition, sources: old.sources.clone(), edition, ..ViewDescriptor::default() };
            return Ok(Some(match old.replaces {
                Some(_) => ViewDescriptor { replaces: old.replaces, paused: old.paused, ..new },
                None => ViewDescriptor { replaces, migration: Some(Migration::Automatic), ..new },
            }));
        }

        let mut sources = Vec::with_capacity(self.sources.len());
        for name in &self.sources {
            let source = directory.table_by_name(name).ok_or_else(|| {
                let text = format!("there is no table '{name}' to derive a view from; `trivet table list` shows them");
                Error::new(Reason::UnknownTable, text)
            })?;
            sources.push(source.descriptor.id);
        }

        // An operator who replaces a paused view wants the new one built. A step of a plan must not end a pause.
        let former = replaces.and_then(|former| directory.descriptor(former)?.view.as_ref());
        let paused = former.is_some_and(|former| former.paused) && Conditions::current().is_some();
        Ok(Some(ViewDescriptor { definition, sources, replaces, edition, paused, ..ViewDescriptor::default() }))
    }
}

/// The response to [`CreateAsk`].
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct Created {
    table: TableDescriptor,
    shards: Vec<ShardDescriptor>,
    revision: Timestamp,
}

/// A request between nodes to drop a table.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct DropAsk {
    name: String,
    dry_run: bool,
    #[serde(default)]
    accept_loss: bool,
}

impl Question for DropAsk {
    const KIND: &'static str = "drop_table";
    type Answer = (TableId, Timestamp);
}

impl Control {
    /// Creates a table. Returns when every shard has a leader and every node that responds knows the table. If
    /// elections take too long, it returns all the same and names the leaders elected so far.
    ///
    /// Errors: `TABLE_EXISTS`, `NOT_ENOUGH_NODES`, `INVALID_REQUEST`.
    pub fn create_table(&self, request: NewTable) -> BoxFuture<'_, Result<TableDetails>> {
        self.create_table_with_ttl(request, None)
    }

    /// Like [`Control::create_table`], with a default time to live in milliseconds.
    pub fn create_table_with_ttl(&self, request: NewTable, ttl_ms: Option<u64>) -> BoxFuture<'_, Result<TableDetails>> {
        self.create_table_with_locality(request, ttl_ms, LocalityChange::default(), None)
    }

    /// Like [`Control::create_table_with_ttl`], with a family, an owner and a set.
    #[doc(hidden)]
    pub fn create_table_with_locality(
        &self,
        request: NewTable,
        ttl_ms: Option<u64>,
        locality: LocalityChange,
        set: Option<SetMember>,
    ) -> BoxFuture<'_, Result<TableDetails>> {
        Box::pin(create_table(&self.node, request, ttl_ms, locality, set))
    }

    /// Drops a table and all its data. Returns the table's id, which is never used again.
    pub fn drop_table<'a>(&'a self, name: &'a str, dry_run: bool) -> BoxFuture<'a, Result<TableId>> {
        self.drop_requested(DropTableRequest { name: name.to_owned(), dry_run, accept_loss: false })
    }

    /// Like [`Control::drop_table`], with all options of the request.
    pub fn drop_requested(&self, request: DropTableRequest) -> BoxFuture<'_, Result<TableId>> {
        Box::pin(drop_table(&self.node, request))
    }

    /// The table that currently has the name, with its shards and the leaders that this node knows. The catalog cache
    /// is updated first, because the table that it shows may have been dropped and created again.
    ///
    /// Errors: `UNKNOWN_TABLE`, or the reason why the catalog could not be read.
    pub fn describe_table<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<TableDetails>> {
        Box::pin(describe_table(&self.node, name))
    }

    /// All tables that serve requests. Clients that route requests also need the system table.
    pub fn tables(&self, with_system: bool) -> Vec<TableDetails> {
        tables(&self.node, with_system)
    }
}

/// Like [`request_creation`], for a table with a default time to live, a locality and a set.
pub async fn create_table(
    node: &Node,
    request: NewTable,
    default_ttl_ms: Option<u64>,
    locality: LocalityChange,
    set: Option<SetMember>,
) -> Result<TableDetails> {
    check_change(node, &locality)?;
    if set.is_some() {
        require_sets(node).await?;
    }

    let LocalityChange { beside, owner, .. } = locality;
    request_creation(node, CreateAsk { default_ttl_ms, beside, owner, set, ..CreateAsk::from_request(request) }).await
}

/// Asks the leader of shard 0 to create a table or view, and waits until its shards have leaders.
pub async fn request_creation(node: &Node, question: CreateAsk) -> Result<TableDetails> {
    let dry_run = question.dry_run;
    let created = ask_leader(node, &question).await?;
    let mut details = copies::details(&created.table, created.shards.iter().map(ShardDetails::of).collect());
    if dry_run {
        return Ok(details);
    }
    wait_until_served(node, &created.shards, created.revision, &mut details).await;
    Ok(details)
}

/// Creates a table on the leader of shard 0, which has run since `started`.
pub async fn create_here(writer: &CatalogWriter, started: Instant, request: CreateAsk) -> Result<Created> {
    let node = writer.node();
    let copies = request.replication.unwrap_or(REPLICATION_DEFAULT).saturating_add(request.read_replicas);
    let reachable = arrivals(node, started, copies as usize).await;
    let is_alive = |id: NodeId| node.member().is_alive(id) || reachable.contains(&id);

    let locality = LocalityChange { beside: request.beside.clone(), owner: request.owner.clone(), is_copy: false };
    let build = |directory: &Directory| -> Result<Creation> {
        let serving = directory.nodes().filter(|row| row.standing.is_serving()).map(|row| row.id);
        let serving = serving.filter(|&node| !is_given_up(directory, node));
        let (living, silent): (Vec<NodeId>, Vec<NodeId>) = serving.partition(|&node| is_alive(node));
        let draining = directory.nodes().filter(|row| row.standing == NodeState::Draining).map(|row| row.id);
        let draining: Vec<NodeId> = draining.filter(|&node| is_alive(node)).collect();
        let serving = (living.len() + silent.len()).max(1) as u32;
        let members = serving + draining.len() as u32;

        let former = request.former(directory)?;
        let (replication, desired_replication) = request.voters(directory, former, members);
        let history_ms = request.history_ms.or(former.map(|former| former.history_ms));
        let hosts = Hosts::choose(living, draining, silent, replication, request.read_replicas)?;

        let view = request.view(directory, former.map(|former| former.id))?;
        let new = change::NewTable {
            name: request.new_name(),
            partitioning: request.partitioning.clone(),
            shards: match request.shards {
                0 if splits_busy_tables(node) => 1,
                0 => serving,
                asked => asked,
            },
            split_points: request.split_points.iter().map(|point| Bytes::copy_from_slice(point)).collect(),
            replication,
            desired_replication,
            read_replicas: request.read_replicas,
            read_replica_zone: request.read_replica_zone.clone(),
            history_ms: history_ms.unwrap_or(HISTORY_MS_DEFAULT),
            default_ttl_ms: request.default_ttl_ms.or(former.and_then(|former| former.default_ttl_ms)),
            view: view.map(|view| ViewDescriptor {
                default_cuts: default_cuts::desired(directory, &view, view.edition),
                ..view
            }),
            empties: request.empties || request.supersedes(directory),
            set: request.set.clone(),
        };

        let relatives = Relatives::of(node, directory, &new, request.beside.as_deref());
        let cuts = relatives.cuts().filter(|_| request.shards == 0);
        let new = change::NewTable { shards: if cuts.is_some() { 1 } else { new.shards }, ..new };
        let cuts = cuts.unwrap_or_default();
        let attract = |placed: &mut [Vec<NodeId>]| relatives.attract(placed, &cuts, &hosts.living);
        change::create_table_cut_at(directory, &new, &locality, &cuts, |shards| {
            place(node, directory, &hosts, shards, &new, attract)
        })
    };

    if request.dry_run {
        let directory = node.directory();
        let Creation { table, shards, write } = build(&directory)?;
        writer.rehearse(&directory, Some(write), Unfenced::Refuse).await?;
        return Ok(Created { table, shards, revision: Timestamp::ZERO });
    }

    // A clock that is ahead would date the table after its first versions, and reads of these would be refused.
    let is_time_known = node.clocks().confirm().await;
    let created = writer
        .change(|directory| {
            let created = if is_time_known { node.member().clock().stamp() } else { Timestamp::ZERO };
            // Behind a fence, the creation dates a truncation exactly. The row's version does not: the catalog's time
            // may be ahead.
            let history = HistoryRow { created, replaces: request.empties && !is_time_known };
            let Creation { table, shards, write } = build(directory)?.dated(history);
            Ok(Some(((table, shards), write)))
        })
        .await?;

    let (table, shards) = created.ok_or_else(|| Error::internal("a new table is always a change"))?;
    tracing::info!(table = %table.id, shards = shards.len(), "created a table");
    Ok(Created { table, shards, revision: writer.revision() })
}

/// Whether shards that keep their leaders busy are split automatically. If not, a new table needs a shard for each
/// node from the start.
fn splits_busy_tables(node: &Node) -> bool {
    node.tuning().sizes.get().split_for_work && node.processors().is_some()
}

async fn wait_until_served(node: &Node, shards: &[ShardDescriptor], revision: Timestamp, details: &mut TableDetails) {
    let mut attempts = Attempts::within(node.clock(), LEADERS_TIMEOUT, POLL_INTERVAL);
    node.member().wait_for_revision(revision).await;

    let mut missing: BTreeSet<ShardId> = shards.iter().map(|shard| shard.id).collect();
    loop {
        let nodes: Vec<NodeId> = node.directory().nodes().map(|row| row.id).collect();
        let reports = join_all(nodes.into_iter().map(|id| report_within(node, id))).await;
        for report in reports.iter().flatten() {
            for shard in report.shards.iter().filter(|shard| shard.is_leader()) {
                missing.remove(&shard.shard);
                if let Some(known) = details.shards.iter_mut().find(|known| known.id == shard.shard) {
                    known.leader = Some(report.node);
                }
            }
        }

        let all_know = reports.iter().flatten().all(|report| report.revision >= revision);
        if missing.is_empty() && all_know {
            return;
        }
        if !attempts.wait_for_next().await {
            // The table exists, so this is no error. After an error, the client would try again and get `TABLE_EXISTS`.
            tracing::warn!(?missing, "shards of a new table have not elected leaders yet");
            return;
        }
    }
}

/// Drops a table and all its data.
pub async fn drop_table(node: &Node, request: DropTableRequest) -> Result<TableId> {
    let DropTableRequest { name, dry_run, accept_loss } = request;
    let question = DropAsk { name, dry_run, accept_loss };
    let (id, revision) = ask_leader(node, &question).await?;
    if !dry_run {
        wait_until_known(node, revision).await;
    }
    Ok(id)
}

/// Drops a table on the leader of shard 0. The nodes delete the table's replicas when they learn of the drop. The
/// table's rows in the catalog are removed later.
pub async fn drop_here(writer: &CatalogWriter, request: DropAsk) -> Result<(TableId, Timestamp)> {
    let unfenced = if request.accept_loss { Unfenced::Accept } else { Unfenced::Refuse };
    if request.dry_run {
        let directory = writer.node().directory();
        let (id, write) = change::drop_table(&directory, &request.name)?;
        writer.rehearse(&directory, Some(write), unfenced).await?;
        return Ok((id, Timestamp::ZERO));
    }

    let mut dropped = None;
    let written = writer.write_fenced(unfenced, |directory| {
        let (id, write) = change::drop_table(directory, &request.name)?;
        dropped = Some(id);
        Ok(Some(write))
    });
    written.await?;

    let id = dropped.ok_or_else(|| Error::internal("dropping a table is always a change"))?;
    tracing::info!(table = %id, "dropping a table");
    Ok((id, writer.revision()))
}

/// The table that currently has the name, with its shards and the leaders that this node knows.
pub async fn describe_table(node: &Node, name: &str) -> Result<TableDetails> {
    wait_for_newest(node).await?;
    let entry = node.router().table(name, node.clock().now() + CHANGE_TIMEOUT).await?;
    Ok(table_details(node, &entry))
}

/// All tables that serve requests.
pub fn tables(node: &Node, with_system: bool) -> Vec<TableDetails> {
    let directory = node.directory();
    let wanted = |entry: &&std::sync::Arc<TableEntry>| with_system || entry.descriptor.id != TableId::SYSTEM;
    directory.tables().filter(wanted).map(|entry| table_details(node, entry)).collect()
}

/// A table with its shards and the leaders that this node knows.
pub fn table_details(node: &Node, entry: &TableEntry) -> TableDetails {
    copies::details(&entry.descriptor, entry.shards.iter().map(|shard| details_of(node, shard)).collect())
}

/// The nodes that may hold the replicas of a new table.
struct Hosts {
    /// Nodes that responded lately. Draining nodes are included only if there are too few others. They hold the new
    /// replicas, like their old ones, until other nodes can take them.
    living: Vec<NodeId>,
    /// Nodes that were silent lately and are needed all the same. If such a node returns, its replica starts there;
    /// otherwise the replica is replaced.
    silent: Vec<NodeId>,
}

impl Hosts {
    /// Chooses all living nodes. If these are too few, adds draining nodes and then silent ones. Fails if so many
    /// silent nodes are needed that a shard could lack a quorum.
    fn choose(
        mut living: Vec<NodeId>,
        draining: Vec<NodeId>,
        mut silent: Vec<NodeId>,
        replication: u32,
        read_replicas: u32,
    ) -> Result<Hosts> {
        let wanted = replication as usize + read_replicas as usize;
        let few = wanted.saturating_sub(living.len());
        living.extend(draining.into_iter().take(few));

        let absent = silent.iter().map(|node| node.0.to_string()).collect::<Vec<_>>().join(", ");
        silent.truncate(wanted.saturating_sub(living.len()));
        if silent.len() > (replication.saturating_sub(1) / 2) as usize {
            let text = format!(
                "each shard needs {wanted} nodes, and only {} can be reached now: start those that do not \
                 answer ({absent}), or {ADD_A_NODE}",
                living.len()
            );
            return Err(Error::new(Reason::NotEnoughNodes, text));
        }
        Ok(Hosts { living, silent })
    }

    fn contains(&self, node: NodeId) -> bool {
        self.living.contains(&node) || self.silent.contains(&node)
    }
}

/// Chooses the nodes for the replicas of new shards: first those of the voters, then those of the learners.
/// `attract` moves the voters to the table's family.
fn place(
    node: &Node,
    directory: &Directory,
    hosts: &Hosts,
    shards: &[ShardId],
    request: &change::NewTable,
    attract: impl Fn(&mut [Vec<NodeId>]),
) -> Result<Vec<Vec<NodeId>>> {
    let loads = loads_without_families(node, directory);
    let candidates: Vec<Candidate> = (directory.nodes())
        .filter(|row| hosts.contains(row.id))
        .map(|row| {
            let load = loads.get(&row.id).copied().unwrap_or_default();
            Candidate { node: row.id, zone: row.zone.clone(), capacity: 1, load: load.replicas, leaders: load.leaders }
        })
        .collect();

    let mut placed = placement::place(&candidates, shards, request.replication as usize, IMBALANCE)?;
    attract(&mut placed);
    for voters in &mut placed {
        // The first node in the list bootstraps the shard. Silent nodes come last, because the others would have to
        // wait for them.
        voters.sort_by_key(|node| hosts.silent.contains(node));
    }

    if request.read_replicas > 0 {
        let voters: Vec<_> = shards.iter().copied().zip(placed.iter().cloned()).collect();
        let zone = request.read_replica_zone.as_deref();
        let readers = placement::place_readers(&candidates, &voters, request.read_replicas as usize, zone)?;
        placed.iter_mut().zip(readers).for_each(|(nodes, readers)| nodes.extend(readers));
    }
    Ok(placed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replicas_are_placed_on_unresponsive_nodes_only_if_needed_and_a_quorum_responds() {
        let nodes = |ids: &[u64]| ids.iter().copied().map(NodeId).collect::<Vec<_>>();
        let choose = |living: &[u64], silent: &[u64], replication, read_replicas| {
            let chosen = Hosts::choose(nodes(living), vec![], nodes(silent), replication, read_replicas);
            chosen.map(|hosts| hosts.silent.iter().map(|node| node.0).collect::<Vec<_>>()).map_err(|error| error.reason)
        };
        assert_eq!(choose(&[1, 2, 3], &[4, 5], 3, 0), Ok(vec![]));
        assert_eq!(choose(&[1, 2], &[4, 5], 3, 0), Ok(vec![4]));
        assert_eq!(choose(&[1], &[4, 5], 3, 0), Err(Reason::NotEnoughNodes), "two of three would be silent");
        assert_eq!(choose(&[1, 2, 3], &[4, 5], 5, 0), Ok(vec![4, 5]));
        assert_eq!(choose(&[1, 2, 3], &[4, 5], 3, 1), Ok(vec![4]));
        assert_eq!(choose(&[1], &[2], 2, 0), Err(Reason::NotEnoughNodes), "both of two are a quorum");
        assert_eq!(choose(&[1, 2], &[], 3, 0), Ok(vec![]), "`place` reports that there are too few nodes");
    }

    #[test]
    fn new_replicas_are_placed_on_draining_nodes_only_if_too_few_others_exist() {
        let nodes = |ids: &[u64]| ids.iter().copied().map(NodeId).collect::<Vec<_>>();
        let choose = |living: &[u64], draining: &[u64], silent: &[u64]| {
            let hosts = Hosts::choose(nodes(living), nodes(draining), nodes(silent), 3, 0).expect("enough");
            (hosts.living, hosts.silent)
        };
        assert_eq!(choose(&[1, 2, 3], &[4], &[]), (nodes(&[1, 2, 3]), vec![]));
        assert_eq!(choose(&[1, 2], &[3, 4], &[]), (nodes(&[1, 2, 3]), vec![]));
        assert_eq!(
            choose(&[1, 2], &[3], &[4]),
            (nodes(&[1, 2, 3]), vec![]),
            "draining nodes that respond are chosen before silent ones"
        );
        assert_eq!(choose(&[1], &[3], &[4]), (nodes(&[1, 3]), nodes(&[4])));
    }
}
