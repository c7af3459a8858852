//! Requests about single shards: leaders, descriptions and checksums.

use std::time::Duration;

use futures::future::{BoxFuture, join_all};
use trivet_base::runtime::{Attempts, random_u64, timeout};
use trivet_base::types::{Error, NodeId, Reason, ReplicaRole, Result, ShardDescriptor, ShardId, Timestamp};
use trivet_node::peers::ask::ASK_TIMEOUT;
use trivet_node::replicas::TransferAsk;
use trivet_node::{ChecksumAsk, Node, NoteChecksumAsk};
use trivet_wire::admin::{ChecksumReport, Content, ReplicaChecksum, ShardDetails};

use crate::handle::Control;
use crate::requests::report_of;
use crate::sharding::guests::{carrier_of, leave};

/// Wait between two attempts to transfer the leadership of a new group.
const RETRY_WAIT: Duration = Duration::from_millis(20);

impl Control {
    /// A shard with its leader, if this node knows the leader.
    pub fn details_of(&self, shard: &ShardDescriptor) -> ShardDetails {
        details_of(&self.node, shard)
    }

    /// Describes a shard, with the log positions that its leader reports.
    pub fn describe_shard(&self, shard: ShardId) -> BoxFuture<'_, Result<ShardDetails>> {
        Box::pin(describe_shard(&self.node, shard))
    }

    /// The checksum of a shard's content at one position of its log, on every replica that the catalog lists.
    pub fn checksum(&self, shard: ShardId) -> BoxFuture<'_, Result<ChecksumReport>> {
        Box::pin(checksum(&self.node, shard))
    }

    /// Transfers the leadership of a shard to its voter on `to`. A guest first leaves its carrier, so that the other
    /// guests keep their leader.
    pub fn transfer_leader(&self, shard: ShardId, to: NodeId) -> BoxFuture<'_, Result<()>> {
        Box::pin(transfer_leader(&self.node, shard, to))
    }
}

/// A shard with its leader, if this node knows the leader.
pub fn details_of(node: &Node, shard: &ShardDescriptor) -> ShardDetails {
    let mut details = ShardDetails::of(shard);
    if let Some(hosted) = node.replicas().get(shard.id) {
        details.leader = hosted.leader().map(|(_, node)| node);
    }
    details
}

/// The row of a shard in this node's catalog cache.
pub fn descriptor_of(node: &Node, shard: ShardId) -> Result<std::sync::Arc<ShardDescriptor>> {
    let directory = node.directory();
    directory.shard(shard).cloned().ok_or_else(|| {
        Error::new(Reason::UnknownShard, format!("there is no shard {shard}; `trivet shard list` shows them"))
    })
}

/// The node that leads a shard, as this node knows it or as a node with a replica reports it.
pub async fn leader_of(node: &Node, shard: &ShardDescriptor) -> Result<NodeId> {
    if let Some((_, leader)) = node.member().current_replica(shard).and_then(|replica| replica.leader()) {
        return Ok(leader);
    }

    let reports = join_all(shard.replicas.iter().map(|replica| report_of(node, replica.node))).await;
    let leader = reports.iter().flatten().find_map(|report| {
        report.shards.iter().find(|reported| reported.shard == shard.id).and_then(|reported| reported.leader)
    });
    let asked: Vec<NodeId> = shard.replicas.iter().map(|replica| replica.node).collect();
    leader.ok_or_else(|| node.member().explain_outage(node.member().no_leader(shard), shard, &asked))
}

/// Describes a shard, with the log positions that its leader reports.
pub async fn describe_shard(node: &Node, shard: ShardId) -> Result<ShardDetails> {
    let descriptor = descriptor_of(node, shard)?;
    let mut details = ShardDetails::of(&descriptor);
    let leader = leader_of(node, &descriptor).await?;
    details.leader = Some(leader);

    if let Some(report) = report_of(node, leader).await
        && let Some(reported) = report.shards.iter().find(|reported| reported.shard == shard)
    {
        details.term = Some(reported.term);
        details.last_log = Some(reported.last_log);
        details.applied = Some(reported.applied);
        details.settled = Some(reported.is_leader() && reported.is_settled(&descriptor));
    }
    Ok(details)
}

/// The checksum of a shard's content at one position of its log, on every replica that the catalog lists.
pub async fn checksum(node: &Node, shard: ShardId) -> Result<ChecksumReport> {
    let before = descriptor_of(node, shard)?;
    let report = checksum_of(node, &before).await;
    if report.as_ref().is_ok_and(|report| report.equal) {
        return report;
    }

    // A shard that joins or leaves a carrier gets other replicas, which do not know the marked position.
    let mut changes = node.member().directory_changes();
    let is_at_rest = |_: &Timestamp| {
        let directory = node.directory();
        let carrier = carrier_of(&directory, shard).and_then(|carrier| directory.shard(carrier));
        carrier.is_none_or(|carrier| carrier.exchange.is_none())
    };
    timeout(ASK_TIMEOUT, changes.wait_for(is_at_rest)).await;

    match descriptor_of(node, shard)? {
        now if now.epoch == before.epoch => report,
        now => checksum_of(node, &now).await,
    }
}

async fn checksum_of(node: &Node, descriptor: &ShardDescriptor) -> Result<ChecksumReport> {
    let shard = descriptor.id;
    let leader = leader_of(node, descriptor).await?;

    // The leader marks one position in the log, so that all replicas compute their checksums of the same state.
    let peers = node.member().peers();
    let name = random_u64();
    peers.ask(leader, &NoteChecksumAsk { shard, name }).await?;
    let sums = descriptor.replicas.iter().map(|replica| async {
        let answer = peers.ask_for(replica.node, &ChecksumAsk { shard, name }, 3 * ASK_TIMEOUT).await;
        let content = answer.map(|answer| Content {
            applied: answer.index,
            checksum: answer.checksum,
            versions: answer.versions,
        });
        ReplicaChecksum { replica: replica.id, node: replica.node, content }
    });
    let replicas: Vec<ReplicaChecksum> = join_all(sums).await;

    let first = replicas.first().and_then(|replica| replica.content.clone().ok());
    let equal = first.is_some() && replicas.iter().all(|replica| replica.content.as_ref().ok() == first.as_ref());
    Ok(ChecksumReport { shard, equal, replicas })
}

/// Transfers the leadership of a shard to its voter on `to`.
pub async fn transfer_leader(node: &Node, shard: ShardId, to: NodeId) -> Result<()> {
    let descriptor = descriptor_of(node, shard)?;
    if node.directory().node(to).is_none() {
        return Err(Error::new(
            Reason::UnknownNode,
            format!("there is no node {}; `trivet node list` shows them", to.0),
        ));
    }

    let transfer = || async move {
        let leader = leader_of(node, &*descriptor_of(node, shard)?).await?;
        node.member().peers().ask(leader, &TransferAsk { shard, to }).await
    };
    let votes = descriptor.replica_on(to).is_some_and(|replica| replica.role == ReplicaRole::Voter);
    let is_guest = carrier_of(&node.directory(), shard).is_some();
    if !is_guest || !votes {
        return transfer().await;
    }

    // Leave the carrier only if the transfer is needed and allowed.
    match leader_of(node, &descriptor).await? {
        leader if leader == to => return transfer().await,
        leader => node.handover().check_priority(leader, to)?,
    }

    leave(node, shard).await?;
    // The new group needs a moment to elect its leader and to reach its members.
    Attempts::within(node.clock(), ASK_TIMEOUT, RETRY_WAIT).poll(transfer, Result::is_ok).await
}
