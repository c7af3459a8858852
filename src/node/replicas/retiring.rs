//! Ends the guests of dropped tables, without changing the result of any transaction.
//!
//! A transaction over several guests has the same effect on all replicas only if they have the same guests. So the
//! leader of the carrier ends them by an entry. A node with a full disk accepts no entries, and needs the space most.
//! It asks the leader whether such a transaction lies ahead of it in the log. If not, it removes the guests by itself.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::future::join_all;
use trivet_base::catalog::Directory;
use trivet_base::types::{Result, ShardId, TableId};
use trivet_shard::Shard;

use super::hosting::Host;
use crate::peers::ask::Question;

/// How long one round waits for its entries, and for each answer.
const ROUND_TIMEOUT: Duration = Duration::from_millis(500);

/// Asks the leader of a carrier which of `guests` a lagging replica may remove. The guests belong to dropped tables.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct RemovableAsk {
    carrier: ShardId,
    /// The last log index that the replica has applied.
    applied: u64,
    guests: Vec<(ShardId, TableId)>,
}

impl Question for RemovableAsk {
    const KIND: &'static str = "removable_guests";
    type Answer = Vec<ShardId>;
}

impl Host {
    /// Answers a [`RemovableAsk`].
    pub fn removable(&self, RemovableAsk { carrier, applied, guests }: RemovableAsk) -> Result<Vec<ShardId>> {
        let carrier = self.member.hosted(carrier)?;
        let directory = self.member.directory();
        if !carrier.is_leader() || carrier.group().applied() < applied {
            return Err(carrier.not_leader());
        }

        let is_free = |&(guest, table): &(ShardId, TableId)| {
            directory.is_dropped(table) && carrier.last_joint(guest, table).is_some_and(|index| index <= applied)
        };
        Ok(guests.into_iter().filter(is_free).map(|(guest, _)| guest).collect())
    }
}

/// Takes the next step to end these guests, whose tables were dropped. `guests::settle` then removes their data.
pub async fn end(host: &Host, dropped: &[Arc<Shard>]) -> Result<()> {
    let deadline = host.member.clock().now() + ROUND_TIMEOUT;
    // After a failure, the next round tries again.
    join_all(dropped.iter().filter(|guest| guest.is_leader()).map(|guest| guest.retire(deadline))).await;

    // A replica that refuses log entries never applies the one that ends its guests, so it asks the leader.
    let mut questions = BTreeMap::new();
    for guest in dropped {
        let carrier = guest.group().shard();
        if let Some((_, leader)) = guest.leader().filter(|_| host.fitness.space().takes_no_more_of(carrier)) {
            let first = || (leader, RemovableAsk { carrier, applied: guest.group().applied(), guests: Vec::new() });
            questions.entry(carrier).or_insert_with(first).1.guests.push((guest.id(), guest.state().table));
        }
    }

    for (leader, question) in questions.values() {
        if let Ok(guests) = host.member.peers().ask_for(*leader, question, ROUND_TIMEOUT).await {
            remove(host, &guests)?;
        }
    }
    Ok(())
}

/// Ends guests without an entry. Does nothing while a snapshot is being installed.
fn remove(host: &Host, dropped: &[ShardId]) -> Result<()> {
    let Ok(_alone) = host.ranges.try_write() else { return Ok(()) };
    host.guests_changed.store(true, Ordering::Relaxed);
    host.replicas().groups().iter().try_for_each(|carrier| carrier.remove_guests(|guest| dropped.contains(&guest)))
}

/// Whether a shard of this group belongs to a dropped table, and has yet to tell other shards of a commit.
pub fn owes_decisions(host: &Host, directory: &Directory, group: &Shard) -> bool {
    let owes = |shard: &Shard| directory.is_dropped(shard.state().table) && shard.owes_decisions();
    if !group.is_carrier() {
        return owes(group);
    }
    host.replicas().all().iter().any(|guest| guest.carrier() == Some(group.id()) && owes(guest))
}
