//! Takes a guest out of its carrier, as it must be before it is split, merged, moved or given another leader.

use std::collections::BTreeSet;
use std::time::Duration;

use trivet_base::catalog::{Directory, change};
use trivet_base::runtime::timeout_at;
use trivet_base::types::{Error, Reason, Result, ShardId, Timestamp};
use trivet_node::Node;
use trivet_node::peers::ask::Question;

use crate::catalog_writes::revisions::wait_for_revision;
use crate::catalog_writes::writer::CatalogWriter;
use crate::requests::ask_leader;

/// How long an operator's request waits until its shards have left their carriers.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum number of times that one request has its shards leave. They may join again before they are changed.
const LEAVE_TRIES: usize = 3;

/// A request between nodes to have a guest leave its carrier.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct LeaveAsk(pub ShardId);

impl Question for LeaveAsk {
    const KIND: &'static str = "leave";
    type Answer = Timestamp;
}

/// The carrier whose guest a shard is, or which it is joining.
pub fn carrier_of(directory: &Directory, shard: ShardId) -> Option<ShardId> {
    let row = directory.shard(shard)?;
    row.carrier.or(row.merging_into.filter(|&into| directory.shard(into).is_some_and(|into| into.is_carrier())))
}

/// Requests that the guests among these shards leave their carriers, and waits until the catalog shows that.
///
/// Errors: `NO_QUORUM` if that takes longer than `timeout`.
pub async fn leave_carriers(writer: &CatalogWriter, shards: &[ShardId], timeout: Duration) -> Result<()> {
    let node = writer.node();
    let deadline = node.clock().now() + timeout;
    let mut changes = node.member().directory_changes();
    loop {
        // Mark the revision as seen before reading the catalog, so that the wait below misses no change.
        changes.borrow_and_update();
        let directory = node.directory();
        let serving = shards.iter().filter(|&&shard| directory.serving(shard).is_some());
        let carriers: BTreeSet<ShardId> = serving.filter_map(|&shard| carrier_of(&directory, shard)).collect();
        let Some(&first) = carriers.first() else { return Ok(()) };

        for carrier in carriers {
            match writer.write_if_due(|directory| change::begin_leaving(directory, carrier, shards)).await {
                // Another change of this carrier has to end first.
                Err(error) if error.reason == Reason::Conflict => {}
                begun => drop(begun?),
            }
        }

        if node.clock().now() >= deadline || timeout_at(deadline, changes.changed()).await.is_none() {
            let why = format!("a shard has not left its carrier {first} yet: check that the carrier has a leader");
            return Err(Error::new(Reason::NoQuorum, why));
        }
    }
}

/// Answers a [`LeaveAsk`]. Returns a revision of the catalog in which the shard has a group of its own.
pub async fn leave_here(writer: &CatalogWriter, LeaveAsk(shard): LeaveAsk) -> Result<Timestamp> {
    leave_carriers(writer, &[shard], LEAVE_TIMEOUT).await?;
    Ok(writer.revision())
}

/// Has a guest leave its carrier, on any node. Returns when this node's catalog cache shows that.
pub async fn leave(node: &Node, shard: ShardId) -> Result<()> {
    let revision = ask_leader(node, &LeaveAsk(shard)).await?;
    wait_for_revision(node, revision).await
}

/// Runs a change that guests cannot make. If it is refused because of their carriers, the shards leave them, and
/// the change runs again.
pub async fn outside_carriers<T, F>(writer: &CatalogWriter, shards: &[ShardId], attempt: impl Fn() -> F) -> Result<T>
where
    F: Future<Output = Result<T>>,
{
    for _ in 0..LEAVE_TRIES {
        match attempt().await {
            Err(error) if is_due_to_carrier(writer.node(), shards, &error) => {
                leave_carriers(writer, shards, LEAVE_TIMEOUT).await?
            }
            done => return done,
        }
    }
    attempt().await
}

/// Whether a change of these shards was refused only because one of them has to leave its carrier first.
pub fn is_due_to_carrier(node: &Node, shards: &[ShardId], error: &Error) -> bool {
    let directory = node.directory();
    error.reason == Reason::Conflict && shards.iter().any(|&shard| carrier_of(&directory, shard).is_some())
}
