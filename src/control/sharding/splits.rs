//! Splits that operators request: finds the split key, writes the desired state, and waits until the shard is split.

use std::sync::Arc;

use bytes::Bytes;
use futures::future::BoxFuture;
use trivet_base::catalog::{Directory, TableEntry, change};
use trivet_base::runtime::timeout_at;
use trivet_base::types::{Epoch, Error, Reason, Result, ShardDescriptor, ShardId, SplitIntent, Timestamp};
use trivet_node::peers::ask::Question;
use trivet_node::replicas::SplitEvent;
use trivet_node::{MiddleAsk, Node};
use trivet_wire::admin::{ShardDetails, SplitPoint, SplitReport};

use crate::catalog_writes::revisions::wait_for_newest;
use crate::catalog_writes::writer::CatalogWriter;
use crate::handle::Control;
use crate::requests::{CHANGE_TIMEOUT, ask_leader};
use crate::sharding::guests::{is_due_to_carrier, outside_carriers};
use crate::sharding::shards::{descriptor_of, details_of, leader_of};

/// A request between nodes to split a shard.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct SplitAsk {
    shard: ShardId,
    /// Encoded key at which the right part begins.
    at: Vec<u8>,
}

/// The split that was written to the catalog, and a revision that contains it.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct Begun {
    intent: SplitIntent,
    revision: Timestamp,
}

impl Question for SplitAsk {
    const KIND: &'static str = "split";
    type Answer = Begun;
}

impl Control {
    /// Splits a shard and returns when this node's catalog cache shows both parts. If the shard was split at this place
    /// already, the call succeeds again.
    ///
    /// Errors: `UNKNOWN_SHARD`; `INVALID_REQUEST` if the shard cannot be cut there; `CONFLICT` if it is being split at
    /// another place; `RESULT_UNDETERMINED` after the timeout, in which case the split continues.
    pub fn split_shard(&self, shard: ShardId, at: SplitPoint, dry_run: bool) -> BoxFuture<'_, Result<SplitReport>> {
        Box::pin(split_shard(&self.node, shard, at, dry_run))
    }
}

/// Splits a shard and returns when this node's catalog cache shows both parts.
pub async fn split_shard(node: &Node, shard: ShardId, at: SplitPoint, dry_run: bool) -> Result<SplitReport> {
    let deadline = node.clock().now() + CHANGE_TIMEOUT;
    // Update the catalog cache first. An old one may still show a split at this place that a merge has undone since.
    wait_for_newest(node).await?;
    let descriptor = descriptor_of(node, shard)?;
    if descriptor.is_carrier() {
        return Err(Error::invalid(format!("{shard} is a carrier: split one of its guests instead")));
    }

    let directory = node.directory();
    let entry = directory
        .table(descriptor.table)
        .ok_or_else(|| Error::new(Reason::UnknownTable, format!("the table of {shard} is being dropped")))?;
    let at = split_key_for(node, entry, &descriptor, at).await?;
    if let Some(made) = parts(node, &directory, shard, &at) {
        return Ok(made);
    }

    if dry_run {
        // A dry run refuses what the real request would refuse.
        if let Err(error) = change::begin_split(&directory, shard, &at, false)
            && !is_due_to_carrier(node, &[shard], &error)
        {
            return Err(error);
        }

        let epoch = Epoch(descriptor.epoch.0 + 1);
        let left = ShardDescriptor { end: at.to_vec(), epoch, ..ShardDescriptor::clone(&descriptor) };
        let id = ShardId(0);
        let right = ShardDescriptor { id, start: at.to_vec(), epoch, ..ShardDescriptor::clone(&descriptor) };
        return Ok(SplitReport { left: details_of(node, &left), right: ShardDetails::of(&right) });
    }

    let request = SplitAsk { shard, at: at.to_vec() };
    let begun = ask_leader(node, &request).await?;

    // The split is in the catalog now, and continues even if this wait times out.
    let mut changes = node.member().directory_changes();
    loop {
        changes.borrow_and_update();
        let directory = node.directory();
        if directory.revision() >= begun.revision
            && let Some(made) = parts(node, &directory, shard, &at)
        {
            return Ok(made);
        }
        if timeout_at(deadline, changes.changed()).await.is_none_or(|changed| changed.is_err()) {
            return Err(Error::new(
                Reason::ResultUndetermined,
                format!(
                    "{shard} is not split yet. The split continues once all members of the shard are in place, and \
                     creates {}: `trivet shard list` shows it",
                    begun.intent.child
                ),
            ));
        }
    }
}

/// The encoded key at which the right part begins.
async fn split_key_for(node: &Node, entry: &Arc<TableEntry>, shard: &ShardDescriptor, at: SplitPoint) -> Result<Bytes> {
    match at {
        SplitPoint::Key(key) => Ok(entry.layout.cut_before(&key)),
        SplitPoint::Slot(slot) => entry.layout.cut_before_slot(slot),
        SplitPoint::Middle => {
            let leader = leader_of(node, shard).await?;
            let peers = node.member().peers();
            let middle = peers.ask_for(leader, &MiddleAsk::of(shard.id), CHANGE_TIMEOUT).await?;
            let middle = middle.ok_or_else(|| {
                Error::invalid(format!(
                    "{} is empty, so it has no middle: name the key or slot where to split it",
                    shard.id
                ))
            })?;
            entry.layout.cut_near(&shard.start, &shard.end, &middle)
        }
    }
}

/// Both parts of a shard that was split at `at`. `None` if the catalog shows no completed split there.
fn parts(node: &Node, directory: &Directory, shard: ShardId, at: &Bytes) -> Option<SplitReport> {
    let left = directory.shard(shard).filter(|shard| shard.end == at[..])?;
    let right = directory.shards_of(left.table).find(|shard| shard.start == at[..] && shard.founders.is_empty())?;
    Some(SplitReport { left: details_of(node, left), right: details_of(node, right) })
}

/// Writes the desired split, on the leader of shard 0.
pub async fn split_here(writer: &CatalogWriter, request: SplitAsk) -> Result<Begun> {
    let at = Bytes::from(request.at);
    let begun = begin_split(writer, request.shard, &at, false).await?;

    let directory = writer.node().directory();
    let intent = match begun {
        Some(intent) => {
            tracing::info!(shard = %request.shard, child = %intent.child, "splitting a shard");
            intent
        }
        None => {
            let wanted = directory.shard(request.shard).and_then(|shard| shard.split.clone());
            wanted.ok_or_else(|| {
                Error::new(Reason::Conflict, format!("{} was just split; fetch the topology and retry", request.shard))
            })?
        }
    };
    Ok(Begun { intent, revision: directory.revision() })
}

/// Writes the intent to split a shard. Returns it unless the same split is requested already.
pub async fn begin_split(
    writer: &CatalogWriter,
    shard: ShardId,
    at: &Bytes,
    automatic: bool,
) -> Result<Option<SplitIntent>> {
    let build = |directory: &Directory| {
        let (intent, write) = change::begin_split(directory, shard, at, automatic)?;
        Ok(write.map(|write| (intent, write)))
    };
    outside_carriers(writer, &[shard], || writer.change(&build)).await
}

/// Records in the catalog that a shard was split, on the leader of shard 0.
pub async fn note_split(writer: &CatalogWriter, event: SplitEvent) -> Result<()> {
    if writer.write_if_due(|directory| change::finish_split(directory, event.shard, event.epoch)).await? {
        tracing::info!(shard = %event.shard, "a shard was split");
    }
    Ok(())
}
