//! Nodes that join, report new addresses, or return with an empty data directory.

use std::time::Duration;

use trivet_base::catalog::{NodeRow, change};
use trivet_base::types::{ClusterId, Error, Incarnation, NodeId, Reason, Result, ShardId};
use trivet_node::Node;
use trivet_node::membership::recovery;
use trivet_node::peers::ask::{IdentityAnswer, JoinAnswer, JoinAsk};

use crate::catalog_writes::writer::{CatalogWriter, STEP_TIMEOUT};
use crate::requests::ask_leader;

/// Timeout of the request to the process that has a node id according to the catalog. If it does not respond, another
/// process may use the id.
const FORMER_TIMEOUT: Duration = Duration::from_secs(2);

/// Admits a node to the cluster, on the leader of shard 0. A new node may send its request to any node, which
/// forwards it to the leader. Two kinds of requests are answered by the leader alone and rejected by other nodes:
/// those that were forwarded already, and those of existing members, which know the leader.
pub async fn admit(writer: &CatalogWriter, mut question: JoinAsk) -> Result<JoinAnswer> {
    let node = writer.node();
    if question.cluster.is_some() || question.passed_on {
        writer.must_lead()?;
    }

    if node.member().leads_system() {
        return join(writer, question).await;
    }
    question.passed_on = true;
    ask_leader(node, &question).await
}

/// Makes a node a member, or stores its new addresses. Runs on the leader of shard 0.
///
/// Errors: `WRONG_CLUSTER`; `NODE_ID_TAKEN` if another running process has the id, or if the node's data directory
/// was replaced by a newer one, or if its build does not know the feature level of the cluster.
pub async fn join(writer: &CatalogWriter, question: JoinAsk) -> Result<JoinAnswer> {
    let node = writer.node();
    let identity = *node.member().identity().expect("who leads shard 0 is a member");
    if question.cluster.is_some_and(|cluster| cluster != identity.cluster) {
        return Err(wrong_cluster(identity.cluster));
    }

    let row = question.row;
    let level = question.level;
    // A wrong refusal would end the joining process. So this node, which may be a new leader, first applies all
    // acknowledged writes to the catalog.
    let directory = writer.fresh_directory(node.clock().now() + STEP_TIMEOUT).await?;
    if directory.cluster().is_none() {
        return Err(Error::new(Reason::NotReady, "the cluster is being formed; try again in a moment"));
    }

    // A node learns the id of its replica of shard 0 only from this answer, and a recovery replaces all these ids.
    let member = node.member();
    if let Some(own) = member.replicas().get(ShardId::SYSTEM)
        && recovery::awaits_adoption(member.recovery(), directory.recovery(), ShardId::SYSTEM, own.replica())
    {
        return Err(Error::new(Reason::NotReady, "the catalog is being recovered; try again in a moment"));
    }

    let gone = match directory.node(row.id) {
        Some(known) => refuse_taken(node, known, &row, question.cluster.is_some()).await?,
        None => None,
    };
    writer
        .write_if_due(|directory| {
            change::check_level(directory, level)?;
            change::admit_node(directory, &row, gone)
        })
        .await?;

    let directory = node.directory();
    let system = directory
        .shard(ShardId::SYSTEM)
        .ok_or_else(|| Error::new(Reason::NotReady, "the cluster is being formed; try again in a moment"))?;
    Ok(JoinAnswer::Member {
        cluster: identity.cluster,
        system: Box::new(trivet_base::types::ShardDescriptor::clone(system)),
        nodes: directory.nodes().cloned().collect(),
        level: directory.level().required(),
    })
}

/// Refuses a node id that another running process has. Returns the incarnation (data directory) that the joining
/// node replaces.
async fn refuse_taken(node: &Node, known: &NodeRow, row: &NodeRow, member: bool) -> Result<Option<Incarnation>> {
    if known.incarnation == row.incarnation && known.address == row.address {
        return Ok(None);
    }

    if known.incarnation != row.incarnation && member {
        return Err(Error::new(
            Reason::NodeIdTaken,
            format!(
                "the data directory of node {} was replaced by a newer one and must not come back: start the \
                 node with an empty directory",
                row.id.0
            ),
        ));
    }

    let holder = holder_at(node, row.id, &known.address).await;
    // The joining process itself may respond here, if it still can be reached at its former address.
    let asks = |holder: &IdentityAnswer| holder.incarnation == row.incarnation && holder.address == row.address;
    if holder.is_some_and(|holder| holder.incarnation == known.incarnation && !asks(&holder)) {
        return Err(Error::new(
            Reason::NodeIdTaken,
            format!(
                "node {} is running at {}; give this node another id, or stop that one first",
                row.id.0, known.address
            ),
        ));
    }
    Ok(Some(known.incarnation))
}

/// The process that responds at an address under this node id, if there is one.
async fn holder_at(node: &Node, id: NodeId, address: &str) -> Option<IdentityAnswer> {
    if id == node.id() {
        return Some(node.introduction());
    }
    let answer = node.member().peers().who_is_at(address, FORMER_TIMEOUT).await.ok()?;
    (answer.node == id).then_some(answer)
}

fn wrong_cluster(here: ClusterId) -> Error {
    Error::new(
        Reason::WrongCluster,
        format!("this is cluster {here}; the node belongs to another one: use an empty directory to join this one"),
    )
}
