//! How a node becomes, and stays, a member of its cluster.
//!
//! *Bootstrapping.* The initial members are all started with the same list of peers. Each asks the others for their
//! identity. If one of them is already a member of a cluster, the new node joins that cluster. Otherwise the node with
//! the lowest id waits until a majority of the list, itself included, responds and has empty data directories. Then it
//! bootstraps the cluster: it generates the cluster's id and starts shard 0 with itself as the only voter. All others
//! join it. A node that has once received an answer from a member never bootstraps, even if that member cannot admit it. So
//! initial members whose disks were wiped create no second cluster, also while the survivor is stopped for a recovery.
//! No other node may take the place of the lowest one: nodes that cannot reach each other could then both count the
//! same third node towards their majorities. A node that waits says in its log and in `/readyz` what it waits for.
//!
//! *Joining.* The new node sends a join request to any member. `control`, on the leader of shard 0, writes the node's
//! row and gives the node a replica of shard 0. The response contains the cluster's id and the description of shard 0.
//! The new node stores its identity, creates its replica, and learns everything else from the catalog.
//!
//! *Staying.* At each start a member first proves to the others that its data directory is the newest one (`lineage`).
//! Next it starts its replicas, and updates its row in the catalog if its address has changed. It looks for the other
//! nodes at the addresses in its start options as well as at those in the catalog (`neighbours`). The process ends if
//! the other members refuse the node, because it belongs to another cluster or because another data directory uses its
//! id.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use trivet_base::catalog::{NodeRow, NodeState};
use trivet_base::keyspace::Layout;
use trivet_base::runtime::{random_u64, sleep, spawn};
use trivet_base::types::{
    ClusterId, Epoch, Error, Level, NodeId, Reason, ReplicaId, Result, ShardId, TableId, in_words,
};
use trivet_shard::Record;
use trivet_storage::Batch;

use crate::membership::{self, Around, Bootstrap, Identity, Member, MemberClocks, Reach, Who, lineage};
use crate::peers::To;
use crate::peers::ask::{self, JoinAnswer, JoinAsk, Question};
use crate::replicas::{self, Host};

/// Interval between attempts.
const ROUND_WAIT: Duration = Duration::from_millis(200);
/// A node that is not a member yet logs what it waits for after this time, and then at the interval
/// [`WAITING_LOGGED_EVERY`]. Nodes that start together need less time.
const WAITING_LOGGED_AFTER: Duration = Duration::from_secs(3);
const WAITING_LOGGED_EVERY: Duration = Duration::from_secs(30);
/// Timeout of a join request. Longer than for other requests, because a join writes to the catalog and may have to
/// search for the previous node with the same id.
const JOIN_TIMEOUT: Duration = Duration::from_secs(10);

/// The first replica of shard 0, on the node that bootstrapped the cluster.
const FIRST_REPLICA: ReplicaId = ReplicaId(1);

/// The result of one attempt to become a member.
enum JoinProgress {
    /// This node is a member now.
    Done,
    /// No node has admitted this node yet. Try again.
    Again,
}

/// The parts of a node that are needed to make it a member.
struct Newcomer {
    member: Arc<Member>,
    clocks: Arc<MemberClocks>,
    reach: Arc<Reach>,
    host: Arc<Host>,
    /// The state that the node gets if it is new to the cluster.
    join_as: NodeState,
}

/// Starts the background task that makes the node a member of its cluster.
pub fn start(
    member: &Arc<Member>,
    clocks: &Arc<MemberClocks>,
    reach: &Arc<Reach>,
    host: &Arc<Host>,
    join_as: NodeState,
) {
    let member = member.clone();
    let clocks = clocks.clone();
    let reach = reach.clone();
    let host = host.clone();
    spawn(run(Newcomer { member, clocks, reach, host, join_as }));
}

/// Runs until the node is a member and the catalog lists its addresses.
async fn run(node: Newcomer) {
    let Newcomer { member, clocks, reach, host, .. } = &node;
    let formed = async {
        if member.identity().is_some() {
            // Check the data directory before any replica takes part in its group. An old copy of the directory lacks
            // votes that this node has cast, so the node could vote twice in a term.
            if let Err(error) = lineage::enter(member).await {
                return member.life().fail(error);
            }
            // Check the clock before any replica can lead: a leader puts timestamps on writes, and a wrong clock would
            // give wrong ones.
            clocks.settle().await;
            if let Err(error) = replicas::recover(host).await {
                return member.life().fail(error);
            }
        }

        // Start the reconciler only when all stored replicas run. Before it creates a replica, it checks that no
        // running replica on this node has an overlapping range.
        replicas::keep_reconciling(host);

        let mut log_at = member.clock().now() + WAITING_LOGGED_AFTER;
        let mut known_member = None;
        while member.identity().is_none() {
            if let Some(missing) = reach.missing().filter(|_| member.clock().now() >= log_at) {
                tracing::warn!("this node is not a member of a cluster yet: {missing}");
                log_at = member.clock().now() + WAITING_LOGGED_EVERY;
            }
            match become_member(&node, &mut known_member).await {
                Ok(JoinProgress::Done) => break,
                Ok(JoinProgress::Again) => sleep(ROUND_WAIT).await,
                Err(error) => return member.life().fail(error),
            }
        }

        reach.set_missing(None);
        bootstrap_catalog_group(member).await;
        membership::keep_looking_for_others(member, reach);
        announce(member).await;
    };
    member.life().run_until_stopping(formed).await;
}

/// One attempt of a node without a cluster to become a member. `known_member` keeps the address at which a member of an
/// existing cluster has last answered.
async fn become_member(node: &Newcomer, known_member: &mut Option<String>) -> Result<JoinProgress> {
    let around = node.member.look_around().await;
    for (given, _) in around.given.iter().filter(|(_, who)| matches!(who, Who::Member(_))) {
        *known_member = Some(given.address.clone());
        if let JoinProgress::Done = try_join(node, &given.address).await? {
            return Ok(JoinProgress::Done);
        }
    }

    if let Some(address) = known_member {
        node.reach.set_missing(Some(describe_wait_for_admission(address)));
        return Ok(JoinProgress::Again);
    }

    // No member has answered. Only the lowest id may create a cluster, and only with a majority.
    if let Bootstrap::Found { peers } = &node.member.options().bootstrap {
        let newcomers = around.given.iter().filter(|(_, who)| matches!(who, Who::Newcomer));
        let newcomers: BTreeSet<Option<NodeId>> = newcomers.map(|(given, _)| given.node).collect();
        let lowest = peers.keys().next().is_none_or(|&lowest| lowest == node.member.id());
        if lowest && newcomers.len() + 1 > peers.len() / 2 {
            bootstrap_cluster(node).await?;
            return Ok(JoinProgress::Done);
        }
    }

    node.reach.set_missing(Some(describe_wait(node.member.id(), &node.member.options().bootstrap, &around)));
    Ok(JoinProgress::Again)
}

/// What a node waits for that knows a member at this address, and what the operator can do.
fn describe_wait_for_admission(address: &str) -> String {
    format!(
        "the node at {address} is a member, but cannot admit this node yet: check with `trivet cluster status` that a \
         majority of its cluster runs. If most of its disks are lost, follow docs/operate/recover.md"
    )
}

/// What a node waits for that has found no member, and what the operator can do.
fn describe_wait(me: NodeId, bootstrap: &Bootstrap, around: &Around) -> String {
    let peers = match bootstrap {
        Bootstrap::Found { peers } => peers,
        Bootstrap::Join { addresses } => {
            return format!("no member answers at {}: start the cluster, or correct --join", in_words(addresses));
        }
    };

    let answers = |node: NodeId| {
        node == me || around.given.iter().any(|(given, who)| given.node == Some(node) && matches!(who, Who::Newcomer))
    };
    let silent = peers.iter().filter(|(node, _)| !answers(**node));
    let silent: Vec<String> = silent.map(|(node, address)| format!("node {} at {address}", node.0)).collect();

    let (lowest, address) = peers.first_key_value().map_or((me, ""), |(node, address)| (*node, address.as_str()));
    if !answers(lowest) {
        format!(
            "node {0} has the lowest id in --found and must create the cluster, but does not answer at {address}: \
             start it, or restart the other nodes with a --found list without node {0} and add it later with --join",
            lowest.0
        )
    } else if 2 * silent.len() >= peers.len() {
        format!("a new cluster needs a majority of the nodes in --found: start {}", in_words(&silent))
    } else {
        format!("node {} has not created the cluster yet: check that all nodes have the same --found list", lowest.0)
    }
}

/// Asks a member to admit this node. An error is a permanent refusal.
async fn try_join(node: &Newcomer, address: &str) -> Result<JoinProgress> {
    let member = &node.member;
    let row = NodeRow { standing: node.join_as, ..member.row() };
    let question = ask::encode(&JoinAsk { cluster: None, row, passed_on: false, level: Level::NEWEST });
    let answered = member.peers().ask_at(address, To::Member, JoinAsk::KIND, question, JOIN_TIMEOUT).await;

    match answered.and_then(|body| ask::decode::<JoinAnswer>(&body)) {
        Err(error) if is_final(&error) => Err(error),
        Err(error) => {
            tracing::debug!(address, %error, "cannot join through this node yet");
            Ok(JoinProgress::Again)
        }
        Ok(JoinAnswer::Empty { .. }) => Ok(JoinProgress::Again),
        Ok(JoinAnswer::Member { cluster, system, nodes, level }) => {
            let mine = system.replica_on(member.id()).filter(|replica| replica.incarnation == member.incarnation());
            let Some(mine) = mine else { return Ok(JoinProgress::Again) };

            for row in &nodes {
                member.peers().set_address(row.id, &row.address);
            }
            tracing::info!(%cluster, node = %member.id(), "joined the cluster");
            join(node, cluster, &Record::of(&system, mine.id), level).await?;
            Ok(JoinProgress::Done)
        }
    }
}

fn is_final(error: &Error) -> bool {
    matches!(error.reason, Reason::NodeIdTaken | Reason::WrongCluster)
}

/// Bootstraps a cluster that consists of this node; the others join it.
async fn bootstrap_cluster(node: &Newcomer) -> Result<()> {
    let cluster = ClusterId(random_u64().max(1));
    let (start, end) = Layout::system().table_range();
    let record = Record {
        shard: ShardId::SYSTEM,
        replica: FIRST_REPLICA,
        table: TableId::SYSTEM,
        start,
        end,
        epoch: Epoch(1),
        generation: 0,
        tombstone: false,
    };

    tracing::info!(%cluster, node = %node.member.id(), "bootstrapping a cluster");
    join(node, cluster, &record, Level::NEWEST).await
}

/// Bootstraps the group of shard 0 with the first replica as its only member. Runs at every start, because a crash may
/// have interrupted the bootstrap after the identity was stored. An existing group is not changed.
async fn bootstrap_catalog_group(member: &Member) {
    let Ok(system) = member.system_shard() else { return };
    if system.replica() == FIRST_REPLICA
        && let Err(error) = system.group().found(BTreeMap::from([(FIRST_REPLICA, member.id())])).await
    {
        tracing::error!(%error, "cannot bootstrap the system table: restart this node to try again");
    }
}

/// Stores the identity and the record of the shard 0 replica, then starts the replica. First marks the data directory
/// with the cluster's feature level.
async fn join(node: &Newcomer, cluster: ClusterId, record: &Record, level: Level) -> Result<()> {
    let member = &node.member;
    member.engine().raise_level(level)?;
    member.peers().raise_mark(level);

    // The identity and the record go into one batch: a data directory with an identity also has its replica of shard 0,
    // and one without an identity has neither.
    let identity = Identity { cluster, node: member.id(), incarnation: member.incarnation() };
    let mut batch = Batch::new();
    identity.put(&mut batch);
    record.put(&mut batch);
    member.engine().write(batch)?;
    member.engine().sync()?;

    // The clock must be right before the first write. Call `settle` before `adopt`: after `adopt`, this node's requests
    // name the cluster, and the nodes that are not members yet would refuse them.
    node.clocks.settle().await;
    member.adopt(identity);
    node.host.start(record).await?;
    lineage::first(member)
}

/// Updates this node's addresses in the catalog. Stops the node if it may no longer be a member.
async fn announce(member: &Member) {
    let identity = *member.identity().expect("a member has an identity");
    loop {
        let question =
            JoinAsk { cluster: Some(identity.cluster), row: member.row(), passed_on: false, level: Level::NEWEST };
        let answered = member.ask_system_leader_for(&question, JOIN_TIMEOUT).await;
        match answered {
            Ok(_) => return,
            Err(error) if is_final(&error) => return member.life().fail(error),
            Err(error) => tracing::debug!(%error, "cannot update this node's row in the catalog yet"),
        }
        sleep(ROUND_WAIT).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::membership::Given;

    /// What node `me` of five initial members waits for if only these other nodes run.
    fn awaited_by(me: u64, running: &[u64]) -> String {
        let peers: BTreeMap<NodeId, String> = (1..=5).map(|node| (NodeId(node), format!("host{node}:1"))).collect();
        let given = peers.iter().filter(|(node, _)| node.0 != me).map(|(&node, address)| {
            let who = if running.contains(&node.0) { Who::Newcomer } else { Who::Nobody };
            (Given { address: address.clone(), node: Some(node) }, who)
        });
        let around = Around { given: given.collect(), ..Around::default() };
        describe_wait(NodeId(me), &Bootstrap::Found { peers }, &around)
    }

    #[test]
    fn a_node_that_cannot_become_a_member_names_the_nodes_that_it_waits_for() {
        let lowest = awaited_by(2, &[3, 4, 5]);
        assert!(lowest.contains("does not answer at host1:1") && lowest.contains("list without node 1"), "{lowest}");
        for (me, other) in [(1, 2), (2, 1)] {
            let few = awaited_by(me, &[other]);
            assert!(few.ends_with("start node 3 at host3:1, node 4 at host4:1 and node 5 at host5:1"), "{few}");
        }
        assert!(awaited_by(2, &[1, 3]).contains("the same --found list"));
        let joining = Bootstrap::Join { addresses: vec!["host1:1".to_owned()] };
        assert!(describe_wait(NodeId(6), &joining, &Around::default()).starts_with("no member answers at host1:1"));
    }
}
