//! Gets the permits for the foreign writes of one shard: first the notice in the owner's home, then the permit here.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use trivet_base::keyspace::SlotRange;
use trivet_base::runtime::Attempts;
use trivet_base::types::{Error, Reason, Result, ShardDescriptor, ShardId, Slot};
use trivet_shard::{NOTICES_MAX, OwnerCommand, Shard};

use super::metrics;
use super::questions::NoticeAsk;
use crate::membership::Member;
use crate::peers::ask::ASK_TIMEOUT;

/// How long a notice is tried. A write that still waits requests it again after this time.
const NOTICE_TIMEOUT: Duration = Duration::from_secs(1);
/// Pause before a notice is sent again.
const RETRY_WAIT: Duration = Duration::from_millis(40);

/// Serves the requests for permits until the task is aborted. Each home has one request in flight, so the owners that
/// arrive meanwhile share the next one, and a home that is down delays no other.
pub(super) async fn run(member: Arc<Member>, shard: Arc<Shard>) {
    let mut waiting: BTreeMap<ShardId, BTreeSet<Slot>> = BTreeMap::new();
    let mut busy: BTreeSet<ShardId> = BTreeSet::new();
    let mut in_flight = FuturesUnordered::new();

    loop {
        tokio::select! {
            biased;
            Some(home) = in_flight.next() => { busy.remove(&home); }
            requested = shard.requested_permits() => {
                let mut down = Vec::new();
                for (home, owners) in by_home(&member, &shard, &requested).into_values() {
                    // The notice is still sent, because the home's leader may answer.
                    if member.seems_down(&home) {
                        down.extend(&owners);
                    }
                    waiting.entry(home.id).or_default().extend(owners);
                }
                shard.note_homes_down(&requested, down);
            }
        }

        for (home, owners) in std::mem::take(&mut waiting) {
            if busy.insert(home) {
                in_flight.push(get_permits(&member, &shard, home, owners));
            } else {
                waiting.insert(home, owners);
            }
        }
    }
}

/// The owners that still lack a permit, by their homes.
fn by_home(
    member: &Member,
    shard: &Shard,
    owners: &BTreeSet<Slot>,
) -> BTreeMap<ShardId, (Arc<ShardDescriptor>, Vec<Slot>)> {
    let state = shard.state();
    let mut homes = BTreeMap::new();
    let Some(table) = member.directory().table(state.table).cloned() else { return homes };

    for &owner in owners.iter().filter(|&&owner| !state.ownership.permits(owner)) {
        let home = table.shards.locate(&SlotRange::single(owner).keys(&table.layout).start);
        homes.entry(home.id).or_insert_with(|| (home.clone(), Vec::new())).1.push(owner);
    }
    homes
}

/// Tries to get the permits of these owners, and returns `home`.
async fn get_permits(member: &Member, shard: &Shard, home: ShardId, owners: BTreeSet<Slot>) -> ShardId {
    // Each attempt looks the homes up again, because they may have split.
    let attempt = || async {
        for (home, owners) in by_home(member, shard, &owners).into_values() {
            notify_and_permit(member, shard, &home, owners).await?;
        }
        Ok(())
    };

    let attempts = Attempts::within(member.clock(), NOTICE_TIMEOUT, RETRY_WAIT);
    if let Err(error) = attempts.retry(attempt, |_: &Error| shard.is_leader()).await {
        tracing::debug!(shard = %shard.id(), %home, %error, "a foreign write got no permit");
    }
    home
}

async fn notify_and_permit(member: &Member, shard: &Shard, home: &ShardDescriptor, owners: Vec<Slot>) -> Result<()> {
    let state = shard.state();
    let generation = state.ownership.generation;

    // A notice for the whole home serves all further writes, but makes all its readers depend on this shard. That
    // costs no availability if the two shards fail together.
    let is_full = state.ownership.permits.len() + owners.len() > NOTICES_MAX;
    let owners: Vec<SlotRange> = if is_full || has_same_voters(member, shard, home) {
        vec![SlotRange::of_shard(home)]
    } else {
        owners.into_iter().map(SlotRange::single).collect()
    };

    let notice = NoticeAsk { shard: home.id, owners: owners.clone(), source: state.slots(), generation };
    if !member.ask_shard_leader(home, &notice).await? {
        return Err(Error::new(Reason::WrongEpoch, "the range of the owner's shard has changed"));
    }
    ::metrics::counter!(metrics::NOTICES).increment(owners.len() as u64);

    // The epoch ensures that the shard still has the slots that the notice names.
    let permit = OwnerCommand::Permit { owners, generation };
    shard.change_ownership(state.epoch, permit, member.clock().now() + ASK_TIMEOUT).await.map(drop)
}

fn has_same_voters(member: &Member, shard: &Shard, home: &ShardDescriptor) -> bool {
    let voters = |shard: &ShardDescriptor| BTreeSet::from_iter(shard.voter_nodes());
    member.directory().shard(shard.id()).is_some_and(|own| voters(own) == voters(home))
}
