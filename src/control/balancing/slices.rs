//! Splits and merges the members of a family at the same slots.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::join_all;
use trivet_base::catalog::Directory;
use trivet_base::keyspace::SlotRange;
use trivet_base::types::{Partitioning, ShardDescriptor, ShardId, Slot};

use crate::balancing::families::slots_of;
use crate::catalog_writes::writer::CatalogWriter;
use crate::placement::families::slot_at;
use crate::placement::homes::Arrangement;
use crate::sharding::guests::leave_carriers;
use crate::sharding::splits::begin_split;

/// Maximum number of cuts that begin in one round. Each pauses its shard briefly.
const CUTS_MAX: usize = 32;
/// How long a round waits until the shards have left their carriers.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(5);

/// Two adjacent shards of one table, the left one first.
pub type ShardPair = (ShardId, ShardId);

/// Begins to cut shards before these slots. Returns whether any cut has begun.
pub async fn begin_cuts(writer: &CatalogWriter, cuts: &[(ShardId, Slot)]) -> bool {
    let directory = writer.node().directory();
    let possible = cuts.iter().filter_map(|&(shard, slot)| {
        let row = directory.shard(shard).filter(|row| !row.is_changing())?;
        Some((shard, directory.table(row.table)?.layout.cut_before_slot(slot).ok()?))
    });
    let cuts: Vec<_> = possible.take(CUTS_MAX).collect();

    // The guests leave in one change of their carrier, instead of one after the other.
    let shards: Vec<ShardId> = cuts.iter().map(|(shard, _)| *shard).collect();
    if let Err(error) = leave_carriers(writer, &shards, LEAVE_TIMEOUT).await {
        tracing::debug!(%error, "the shards of a slice cannot leave their carrier now");
        return false;
    }

    let begun = join_all(cuts.iter().map(|(shard, at)| async move {
        let begun = begin_split(writer, *shard, at, true).await;
        begun.inspect_err(|error| tracing::debug!(%shard, %error, "a shard of a slice cannot be cut now")).is_ok()
    }));
    begun.await.contains(&true)
}

/// The cuts that split the slice of a shard near the split point `middle`. Empty if the shard is in no slice.
pub fn cuts_of_slice(
    directory: &Directory,
    arrangement: &Arrangement,
    shard: &ShardDescriptor,
    middle: &[u8],
) -> Vec<(ShardId, Slot)> {
    let home = arrangement.homes().find(|home| home.shards.contains(&shard.id));
    let Some(home) = hashed(directory, shard.id).and(home) else { return Vec::new() };
    let members = || home.shards.iter().filter_map(|&id| Some((id, slots_of(hashed(directory, id)?))));

    // A cut that another member has nearby aligns the two, and leaves that member without a sliver.
    let middle = u32::from(SlotRange::slot_of(middle).0);
    let own = slots_of(shard);
    let reach = (middle - own.start).min(own.end - middle) / 2;
    let near = members().map(|(_, slots)| slots.start).filter(|start| start.abs_diff(middle) <= reach);
    let at = near.min_by_key(|start| start.abs_diff(middle)).unwrap_or(middle);
    members().filter(|(_, slots)| slots.start < at && at < slots.end).map(|(id, _)| (id, slot_at(at))).collect()
}

/// Groups the merges that are `due` into those that begin together. The members of a family merge only inside a home,
/// and only when all that were automatically cut at that slot are due.
pub fn joint_merges(directory: &Directory, arrangement: &Arrangement, due: Vec<ShardPair>) -> Vec<Vec<ShardPair>> {
    let (bound, free): (Vec<_>, Vec<_>) = due.into_iter().partition(|(left, _)| arrangement.bound.contains(left));
    let mut merges: Vec<Vec<ShardPair>> = free.into_iter().map(|pair| vec![pair]).collect();
    let left_of: BTreeMap<ShardId, ShardId> = bound.into_iter().map(|(left, right)| (right, left)).collect();

    for home in arrangement.homes().filter(|home| home.shards.iter().any(|shard| left_of.contains_key(shard))) {
        let shards: BTreeSet<ShardId> = home.shards.iter().copied().collect();
        let pair = |right: ShardId| left_of.get(&right).filter(|left| shards.contains(left)).map(|&left| (left, right));

        let mut cuts: BTreeMap<u32, Vec<ShardId>> = BTreeMap::new();
        for &right in &home.shards {
            match hashed(directory, right) {
                Some(row) if row.unasked => cuts.entry(slots_of(row).start).or_default().push(right),
                Some(_) => {}
                None => merges.extend(pair(right).map(|pair| vec![pair])),
            }
        }
        merges.extend(cuts.into_values().filter_map(|rights| rights.into_iter().map(pair).collect::<Option<Vec<_>>>()));
    }
    merges
}

/// The row of a shard, if its table has slots.
fn hashed(directory: &Directory, shard: ShardId) -> Option<&ShardDescriptor> {
    let row = directory.shard(shard)?;
    (directory.descriptor(row.table)?.partitioning == Partitioning::Hash).then_some(&**row)
}
