//! How a node becomes, and stays, a member of its cluster.
//!
//! *Bootstrapping.* The initial members are all started with the same list of peers. Each asks the others for their
//! identity. If one of them is already a member of a cluster, the new node joins that cluster. Otherwise the node with
//! the lowest id waits until a majority of the list, itself included, responds and has empty data directories. Then it
//! bootstraps the cluster: it generates the cluster's id and starts shard 0 with itself as the only voter. All others
//! join it. So an initial member whose disk was wiped never bootstraps a second cluster while the first one is running.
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

use trivet_base::keyspace::Layout;
use trivet_base::runtime::{random_u64, sleep, spawn};
use trivet_base::types::{ClusterId, Epoch, Error, Level, NodeId, Reason, ReplicaId, Result, ShardId, TableId};
use trivet_shard::Record;
use trivet_storage::Batch;

use crate::membership::{self, Bootstrap, Identity, Member, MemberClocks, Reach, Who, lineage};
use crate::peers::To;
use crate::peers::ask::{self, JoinAnswer, JoinAsk, Question};
use crate::replicas::{self, Host};

/// Interval between attempts.
const ROUND_WAIT: Duration = Duration::from_millis(200);
/// Timeout of a join request. Longer than for other requests, because a join writes to the catalog and may have to
/// search for the previous node with the same id.
const JOIN_TIMEOUT: Duration = Duration::from_secs(10);

/// The first replica of shard 0, on the node that bootstrapped the cluster.
const FIRST_REPLICA: ReplicaId = ReplicaId(1);

/// The result of one attempt to become a member.
enum Round {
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
}

/// Starts the background task that makes the node a member of its cluster.
pub fn start(member: &Arc<Member>, clocks: &Arc<MemberClocks>, reach: &Arc<Reach>, host: &Arc<Host>) {
    let (member, clocks, reach, host) = (member.clone(), clocks.clone(), reach.clone(), host.clone());
    spawn(run(Newcomer { member, clocks, reach, host }));
}

/// Runs until the node is a member and the catalog lists its addresses.
async fn run(node: Newcomer) {
    let Newcomer { member, clocks, reach, host } = &node;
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
        while member.identity().is_none() {
            match become_member(&node).await {
                Ok(Round::Done) => break,
                Ok(Round::Again) => sleep(ROUND_WAIT).await,
                Err(error) => return member.life().fail(error),
            }
        }
        found_system(member).await;
        membership::keep_looking_for_others(member, reach);
        announce(member).await;
    };
    member.life().run_until_stopping(formed).await;
}

/// One attempt of a node without a cluster to become a member.
async fn become_member(node: &Newcomer) -> Result<Round> {
    let around = node.member.look_around().await;
    for (given, who) in &around.given {
        if matches!(who, Who::Member(_))
            && let Round::Done = try_join(node, &given.address).await?
        {
            return Ok(Round::Done);
        }
    }
    if let Bootstrap::Found { peers } = &node.member.options().bootstrap {
        let newcomers = around.given.iter().filter(|(_, who)| matches!(who, Who::Newcomer));
        let newcomers: BTreeSet<Option<NodeId>> = newcomers.map(|(given, _)| given.node).collect();
        let lowest = peers.keys().next().is_none_or(|&lowest| lowest == node.member.id());
        if lowest && newcomers.len() + 1 > peers.len() / 2 {
            found(node).await?;
            return Ok(Round::Done);
        }
    }
    Ok(Round::Again)
}

/// Asks a member to admit this node. An error is a permanent refusal.
async fn try_join(node: &Newcomer, address: &str) -> Result<Round> {
    let member = &node.member;
    let question = ask::encode(&JoinAsk { cluster: None, row: member.row(), passed_on: false, level: Level::NEWEST });
    let answered = member.peers().ask_at(address, To::Member, JoinAsk::KIND, question, JOIN_TIMEOUT).await;
    match answered.and_then(|body| ask::decode::<JoinAnswer>(&body)) {
        Err(error) if is_final(&error) => Err(error),
        Err(error) => {
            tracing::debug!(address, %error, "cannot join through this node yet");
            Ok(Round::Again)
        }
        Ok(JoinAnswer::Empty { .. }) => Ok(Round::Again),
        Ok(JoinAnswer::Member { cluster, system, nodes, level }) => {
            let mine = system.replica_on(member.id()).filter(|replica| replica.incarnation == member.incarnation());
            let Some(mine) = mine else { return Ok(Round::Again) };
            for row in &nodes {
                member.peers().set_address(row.id, &row.address);
            }
            tracing::info!(%cluster, node = %member.id(), "joined the cluster");
            join(node, cluster, &Record::of(&system, mine.id), level).await?;
            Ok(Round::Done)
        }
    }
}

fn is_final(error: &Error) -> bool {
    matches!(error.reason, Reason::NodeIdTaken | Reason::WrongCluster)
}

/// Bootstraps a cluster that consists of this node; the others join it.
async fn found(node: &Newcomer) -> Result<()> {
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
async fn found_system(member: &Member) {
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
