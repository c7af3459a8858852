//! Bootstraps a cluster; adds, changes and removes nodes.

use super::replicas::{add_system_replica_into, existing_node, remove_system_replica_into, replace_stale_into};
use super::votes::SYSTEM_VOTERS_MAX;
use super::{Draft, Write};
use crate::catalog::directory::Directory;
use crate::catalog::rows::{BalancingRow, ClusterRow, Counter, LeftRow, LevelRow, NodeRow, NodeState, RowKey};
use crate::keyspace::Layout;
use crate::types::{
    ClusterId, Error, Incarnation, Level, NodeId, Partitioning, Reason, ReplicaDescriptor, ReplicaId, ReplicaRole,
    Result, ShardDescriptor, ShardId, TableDescriptor, TableId, TableState,
};

/// The name of the table that holds the catalog.
pub const SYSTEM_TABLE: &str = "system";

/// How long replaced versions of the catalog stay readable, in milliseconds. A week gives operators time to find out
/// what has changed.
pub const SYSTEM_HISTORY_MS: u64 = 7 * 24 * 3_600 * 1_000;

/// The first ids that the counters allocate. Table 0 and shard 0 are the catalog itself.
const FIRST_TABLE: u64 = 1;
const FIRST_SHARD: u64 = 1;
const FIRST_REPLICA: u64 = 1;

/// Shard 0 of a new cluster: all of table 0, with a replica on each initial member. The order of the members makes no
/// difference.
pub fn system_shard(founders: &[NodeRow]) -> ShardDescriptor {
    let mut founders: Vec<&NodeRow> = founders.iter().collect();
    founders.sort_by_key(|node| node.id);
    let replicas: Vec<ReplicaDescriptor> = (FIRST_REPLICA..)
        .zip(founders)
        .enumerate()
        .map(|(number, (id, node))| ReplicaDescriptor {
            id: ReplicaId(id),
            node: node.id,
            incarnation: node.incarnation,
            role: if number < SYSTEM_VOTERS_MAX { ReplicaRole::Voter } else { ReplicaRole::Learner },
        })
        .collect();

    let voters = replicas.iter().filter(|replica| replica.role == ReplicaRole::Voter);
    let founders = voters.map(|replica| replica.id).collect();
    let (start, end) = Layout::system().table_range();
    let range = (start.to_vec(), end.to_vec());
    ShardDescriptor { founders, ..ShardDescriptor::new(ShardId::SYSTEM, TableId::SYSTEM, range, replicas) }
}

/// The first write of a cluster: its id, its initial members, and shard 0. It takes effect only on an empty catalog.
pub fn bootstrap_cluster(cluster: ClusterId, created_ms: u64, founders: &[NodeRow]) -> Result<Write> {
    if founders.is_empty() {
        return Err(Error::invalid("a cluster needs at least one initial member"));
    }

    let empty = Directory::empty();
    let mut draft = Draft::new(&empty);
    draft.put(&RowKey::Cluster, &ClusterRow { id: cluster, created_ms });
    draft.put(&RowKey::Level, &LevelRow { level: Level::NEWEST, next: None });

    let mut nodes: Vec<&NodeRow> = founders.iter().collect();
    nodes.sort_by_key(|node| node.id);
    for pair in nodes.windows(2) {
        if pair[0].id == pair[1].id {
            return Err(Error::new(
                Reason::NodeIdTaken,
                format!("two initial members have the id {}: give each node an id of its own", pair[0].id),
            ));
        }
    }
    for node in nodes {
        draft.put(&RowKey::Node(node.id), node);
    }

    let shard = system_shard(founders);
    let table = TableDescriptor {
        id: TableId::SYSTEM,
        name: SYSTEM_TABLE.to_owned(),
        partitioning: Partitioning::Range { group_delimiter: None },
        replication: SYSTEM_VOTERS_MAX as u32,
        desired_replication: None,
        read_replicas: 0,
        read_replica_zone: None,
        history_ms: SYSTEM_HISTORY_MS,
        default_ttl_ms: None,
        state: TableState::Ready,
        view: None,
        set: None,
    };
    draft.put(&RowKey::Table(table.id), &table);
    draft.put(&RowKey::TableName(table.name.clone()), &table.id);
    draft.put_shard(&shard);

    draft.counters.insert(Counter::Table, FIRST_TABLE);
    draft.counters.insert(Counter::Shard, FIRST_SHARD);
    draft.counters.insert(Counter::Replica, FIRST_REPLICA + shard.replicas.len() as u64);
    draft.finish()
}

/// Admits a node. The catalog may list another data directory (incarnation) under the node's id. The caller must then
/// check that no process uses that directory, and pass its incarnation as `gone`, so that the node's own directory
/// replaces it. `None` if nothing has to be written.
///
/// Errors: `CONFLICT` if the catalog lists an incarnation that the caller has not checked. The caller must check that
/// one too: its process may be running, or it may belong to a previous start of the same node.
pub fn admit_node(directory: &Directory, row: &NodeRow, gone: Option<Incarnation>) -> Result<Option<Write>> {
    match directory.node(row.id) {
        Some(known) if known.incarnation == row.incarnation => join_node(directory, row),
        None => join_node(directory, row),
        Some(known) if Some(known.incarnation) == gone => replace_incarnation(directory, row).map(Some),
        Some(_) => Err(Error::new(
            Reason::Conflict,
            format!("another process has taken the id {} while this one was joining; try again", row.id),
        )),
    }
}

/// Adds a node, or updates its addresses, zone and version. A new node gets a replica of shard 0 in the same write.
/// `None` if nothing has to be written.
///
/// Errors: `NODE_ID_TAKEN` if the node's data directory was decommissioned, or if the id belongs to another directory.
/// [`replace_incarnation`] can replace that other directory.
pub fn join_node(directory: &Directory, row: &NodeRow) -> Result<Option<Write>> {
    let mut draft = Draft::new(directory);
    // The caller has checked that the node's build knows the feature level of the cluster. If the level is raised
    // meanwhile, this write fails.
    draft.rely_on(&RowKey::Level);

    let row = match directory.node(row.id) {
        None if directory.left(row.id).is_some_and(|left| left.incarnation == row.incarnation) => {
            return Err(Error::new(
                Reason::NodeIdTaken,
                format!(
                    "the data directory of {} was decommissioned, and its replicas have moved to other nodes: start \
                     the node with an empty directory to join again",
                    row.id
                ),
            ));
        }
        None => row.clone(),
        Some(known) if known.incarnation == row.incarnation => {
            NodeRow { joined_ms: known.joined_ms, standing: known.standing, ..row.clone() }
        }
        Some(_) => {
            return Err(Error::new(
                Reason::NodeIdTaken,
                format!("{} belongs to another data directory: give the node an id of its own", row.id),
            ));
        }
    };

    if directory.node(row.id) != Some(&row) {
        draft.put(&RowKey::Node(row.id), &row);
    }
    add_system_replica_into(&mut draft, &row)?;
    draft.finish_if_changed()
}

/// Lets a node return under its id after its data directory was wiped. The node's row gets the new incarnation, and new
/// replicas with the same roles replace those that were lost with the directory. The new replicas do not count as
/// initial members: they join as learners and are promoted once they have caught up.
///
/// This write replaces the replicas of at most [`REPLACEMENTS_MAX`](super::REPLACEMENTS_MAX) shards, shard 0 first.
/// [`replace_stale_replicas`](super::replace_stale_replicas) replaces the rest.
pub fn replace_incarnation(directory: &Directory, row: &NodeRow) -> Result<Write> {
    match directory.node(row.id) {
        None => {
            return Err(Error::new(
                Reason::UnknownNode,
                format!("{} is not a member of the cluster: it has to join first", row.id),
            ));
        }
        Some(known) if known.incarnation == row.incarnation => {
            return Err(Error::invalid(format!("{} still has the data directory that the catalog lists", row.id)));
        }
        Some(_) => {}
    }

    // The node keeps the state that the operator requested.
    let state = directory.node(row.id).map_or_else(NodeState::default, |known| known.standing);
    let row = &NodeRow { standing: state, ..row.clone() };

    let mut draft = Draft::new(directory);
    draft.rely_on(&RowKey::Level);
    draft.put(&RowKey::Node(row.id), row);
    replace_stale_into(&mut draft, row);
    add_system_replica_into(&mut draft, row)?;
    draft.finish()
}

/// Changes the desired state of a node. `None` if it has that state already.
pub fn set_node_state(directory: &Directory, node: NodeId, state: NodeState) -> Result<Option<Write>> {
    let known = existing_node(directory, node)?;
    if known.standing == state {
        return Ok(None);
    }
    let mut draft = Draft::new(directory);
    draft.put(&RowKey::Node(node), &NodeRow { standing: state, ..known.clone() });
    draft.finish().map(Some)
}

/// Removes a node that holds nothing but its replica of the catalog. The same write gives the catalog's votes to the
/// remaining nodes, and new votes only to those that `is_alive` reports as alive. `None` if the node was removed
/// already.
///
/// Errors: `INVALID_REQUEST` if the node still has other replicas, or if shard 0 needs it for a majority.
pub fn remove_node(
    directory: &Directory,
    node: NodeId,
    left_ms: u64,
    is_alive: impl Fn(NodeId) -> bool,
) -> Result<Option<Write>> {
    if directory.node(node).is_none() && directory.left(node).is_some() {
        return Ok(None);
    }
    let row = existing_node(directory, node)?;

    let has_replica_on_node = |shard: &ShardDescriptor| {
        let child = shard.split.as_ref().is_some_and(|split| split.replicas.iter().any(|child| child.node == node));
        shard.replica_on(node).is_some() || child
    };
    let held = directory.shards().filter(|shard| shard.id != ShardId::SYSTEM && has_replica_on_node(shard)).count();
    if held == 0 && directory.carriers().any(|carrier| has_replica_on_node(carrier)) {
        let why = format!("{node} still has the replica of a carrier that is being removed; try again in a moment");
        return Err(Error::new(Reason::Conflict, why));
    }
    if held > 0 {
        let replicas = if held == 1 { "replica" } else { "replicas" };
        return Err(Error::invalid(format!(
            "node {0} still has {held} {replicas}: drain it first (`trivet node drain {0}`)",
            node.0
        )));
    }

    let mut draft = Draft::new(directory);
    remove_system_replica_into(&mut draft, node, is_alive)?;
    draft.delete(&RowKey::Node(node));
    draft.put(&RowKey::Left(node), &LeftRow { incarnation: row.incarnation, left_ms });
    draft.finish().map(Some)
}

/// Pauses or resumes automatic balancing. `None` if nothing changes.
pub fn set_balancing(directory: &Directory, paused: bool) -> Result<Option<Write>> {
    if directory.balancing_is_paused() == paused {
        return Ok(None);
    }
    let mut draft = Draft::new(directory);
    draft.put(&RowKey::Balancing, &BalancingRow { paused });
    draft.finish().map(Some)
}
