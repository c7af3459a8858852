//! Automatic splits of shards that hold too many bytes or have too much load, and automatic merges of shards that have
//! long been small. `placement::sizing` decides, from what the leaders of the shards report.
//!
//! A shard that keeps its leader's processor busy is halved several times in a row, so that all nodes can get a part.
//! Apart from these halvings, one split or merge begins at a time, and none while balancing is paused. Automatic merges
//! keep the boundaries that an operator requested, either by the number of shards of a new table or by a split.
//!
//! The members of a family split and merge together (`slices`), and `placement::families` alone divides their load.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use parking_lot::Mutex;
use trivet_base::catalog::Directory;
use trivet_base::runtime::Instant;
use trivet_base::types::{NodeId, Result, ShardDescriptor, ShardId};
use trivet_node::{KeysAsk, MiddleAsk};

use crate::balancing::hot_keys::HotKey;
use crate::balancing::slices::{begin_cuts, cuts_of_slice, joint_merges};
use crate::catalog_writes::writer::CatalogWriter;
use crate::placement::balance::{self, Inventory, ShardEntry, Work};
use crate::placement::homes::Arrangement;
use crate::placement::sizing::{self, HotFor, Neighbours, Observed, Split};
use crate::requests::CHANGE_TIMEOUT;
use crate::sharding::merges::{MergeAsk, merge_here};
use crate::sharding::splits::begin_split;

/// How long the parts of a busy shard have for their further halvings and for their moves. They join no carrier
/// meanwhile, because the balancer does not spread the leaderships of guests.
const SPREADING_LASTS: Duration = Duration::from_secs(120);
/// A part is halved again when this many of its requests have been sampled. The sample is larger than for a first
/// split, because the errors of successive halvings add up.
const PART_SAMPLE_MIN: u64 = 2 * sizing::SAMPLE_MIN;

/// A part of a shard that was divided because it kept its leader busy.
struct SpreadingPart {
    /// How many more times the part is halved.
    halvings: u32,
    /// The requested keys that have been sampled since the last split, with their counts.
    sample: BTreeMap<Bytes, u64>,
    until: Instant,
}

/// The observations of shards that are kept between checks.
#[derive(Default)]
pub struct SizeHistory {
    /// The homes of the families.
    arrangement: Arrangement,
    /// How long each shard has had too much load.
    hot: HashMap<ShardId, HotFor>,
    /// The time since which a shard and its right neighbour have both been small and had little load.
    small: HashMap<(ShardId, ShardId), Instant>,
    /// Notes for the operator: one for each overloaded shard that a split cannot help, because one key, tag or group
    /// gets most of its requests.
    hot_keys: BTreeMap<ShardId, String>,
    /// The parts that are being spread.
    parts: HashMap<ShardId, SpreadingPart>,
}

impl SizeHistory {
    /// Sets the homes of the families.
    pub fn arrange(&mut self, arrangement: Arrangement) {
        self.parts.retain(|shard, _| !arrangement.bound.contains(shard));
        self.arrangement = arrangement;
    }

    /// The overloaded shards that a split cannot help.
    pub fn with_hot_keys(&self) -> BTreeSet<ShardId> {
        self.hot_keys.keys().copied().collect()
    }

    /// Notes for the operator, one sentence each.
    pub fn notes(&self) -> impl Iterator<Item = &String> {
        self.hot_keys.values()
    }

    /// The shards that are being spread over the nodes.
    pub fn spreading(&self) -> BTreeSet<ShardId> {
        self.parts.keys().copied().collect()
    }

    /// Records a split for load, after which both halves are halved this many more times.
    fn note_halves(&mut self, halves: [ShardId; 2], halvings: u32, until: Instant) {
        self.parts.extend(halves.map(|half| (half, SpreadingPart { halvings, sample: BTreeMap::new(), until })));
    }
}

/// Checks the sizes of all shards and begins a split or a merge if one is due. Returns true while a shard has too
/// much load, so that the next check comes soon.
pub async fn plan_sizes(
    writer: &CatalogWriter,
    history: &Mutex<SizeHistory>,
    directory: &Directory,
    inventory: &Inventory,
) -> Result<bool> {
    let sizes = writer.node().tuning().sizes.get();
    let work = balance::work(inventory);
    let work = |shard: ShardId| work.get(&shard).copied().unwrap_or_default();
    let serves_too_much = |shard: &ShardEntry| sizes.are_exceeded(shard.load, work(shard.shard));
    let has_hot_shards = inventory.shards.iter().any(serves_too_much);

    let is_halving = halve_parts(writer, history, directory, inventory).await;
    let due: Vec<ShardEntry> = {
        let history = &mut *history.lock();
        history.hot.retain(|shard, _| directory.shard(*shard).is_some());
        history.hot_keys.retain(|shard, _| directory.shard(*shard).is_some());

        let free = inventory.shards.iter().filter(|shard| !shard.is_busy() && !is_halving.contains(&shard.shard));
        free.filter(|shard| {
            let hot_for = history.hot.entry(shard.shard).or_default();
            hot_for.observe(shard.load, work(shard.shard), &sizes);
            if !serves_too_much(shard) {
                history.hot_keys.remove(&shard.shard);
            }
            shard.bytes > sizes.split_bytes || hot_for.is_due(&sizes)
        })
        .cloned()
        .collect()
    };

    // At most one split begins in a round, and then no merge.
    for shard in due {
        let (Some(leader), Some(descriptor)) = (shard.leader, directory.shard(shard.shard)) else { continue };
        let is_busy = sizes.split_for_work && work(shard.shard).is_too_much;
        let halvings = is_busy.then(|| balance::halvings(inventory, shard.load));
        match plan_split(writer, history, directory, &shard, leader, descriptor, halvings).await {
            Ok(true) => return Ok(true),
            Ok(false) => {}
            // The other shards must not wait for this one.
            Err(error) => tracing::debug!(shard = %shard.shard, %error, "a shard cannot be split now"),
        }
    }

    plan_merge(writer, history, directory, inventory, &work).await?;
    Ok(has_hot_shards || !is_halving.is_empty())
}

/// Begins the further halvings of parts, all at the same time. Returns the parts that were still to be halved.
async fn halve_parts(
    writer: &CatalogWriter,
    history: &Mutex<SizeHistory>,
    directory: &Directory,
    inventory: &Inventory,
) -> BTreeSet<ShardId> {
    let now = writer.node().clock().now();
    let due: BTreeSet<ShardId> = {
        let parts = &mut history.lock().parts;
        parts.retain(|_, part| now < part.until);
        parts.iter().filter(|(_, part)| part.halvings > 0).map(|(&shard, _)| shard).collect()
    };

    let free = inventory.shards.iter().filter(|shard| due.contains(&shard.shard) && !shard.is_busy());
    join_all(free.map(|shard| async move {
        if let Err(error) = halve_part(writer, history, directory, shard).await {
            tracing::debug!(shard = %shard.shard, %error, "a part of a busy shard cannot be split now");
        }
    }))
    .await;
    due
}

async fn halve_part(
    writer: &CatalogWriter,
    history: &Mutex<SizeHistory>,
    directory: &Directory,
    shard: &ShardEntry,
) -> Result<()> {
    // The steps of this round may have changed the shard since the inventory was taken.
    let newest = writer.node().directory();
    let row = directory.shard(shard.shard).filter(|row| newest.shard(row.id) == Some(*row) && !row.is_changing());
    let (Some(row), Some(leader), Some(table)) = (row, shard.leader, directory.table(shard.table)) else {
        return Ok(());
    };

    let sampled = sample_of(writer, leader, row).await?;
    let (at, halvings, until) = {
        let mut history = history.lock();
        let Some(part) = history.parts.get_mut(&row.id) else { return Ok(()) };
        for (key, count) in sampled {
            *part.sample.entry(key).or_default() += count;
        }
        if part.sample.values().sum::<u64>() < PART_SAMPLE_MIN {
            return Ok(());
        }

        let sample = Vec::from_iter(std::mem::take(&mut part.sample));
        let Some((at, _)) = sizing::even_split_key(&row.start, &row.end, &sample, &table.layout) else {
            part.halvings = 0;
            return Ok(());
        };
        (at, part.halvings, part.until)
    };

    if let Some(intent) = begin_split(writer, row.id, &at, true).await? {
        history.lock().note_halves([row.id, intent.child], halvings - 1, until);
    }
    Ok(())
}

/// The keys that a shard's leader has sampled since it was last asked, in order. Keys that the shard has lost in a
/// split are left out.
async fn sample_of(writer: &CatalogWriter, leader: NodeId, shard: &ShardDescriptor) -> Result<Vec<(Bytes, u64)>> {
    let sample = writer.node().member().peers().ask(leader, &KeysAsk::of(shard.id)).await?;
    let owned = sample.into_iter().filter(|(key, _)| shard.start <= *key && *key < shard.end);
    Ok(owned.map(|(key, count)| (key.into(), count)).collect())
}

/// Begins to merge two adjacent shards that have long been small, if there are any.
async fn plan_merge(
    writer: &CatalogWriter,
    history: &Mutex<SizeHistory>,
    directory: &Directory,
    inventory: &Inventory,
    work: &impl Fn(ShardId) -> Work,
) -> Result<()> {
    let node = writer.node();
    let sizes = node.tuning().sizes.get();
    let now = node.clock().now();
    let free = inventory.shards.iter().filter(|known| !known.is_busy() && known.leader.is_some());
    let free: HashMap<ShardId, &ShardEntry> = free.map(|known| (known.shard, known)).collect();

    // A pair keeps its time only while both shards stay small and are not busy.
    let due = {
        let mut history = history.lock();
        let mut small = HashMap::new();
        let mut due = Vec::new();
        for table in directory.tables() {
            for pair in table.shards.iter().as_slice().windows(2) {
                let [left, right] = pair else { continue };
                let (Some(one), Some(other)) = (free.get(&left.id), free.get(&right.id)) else { continue };
                let since = history.small.get(&(left.id, right.id)).copied().unwrap_or(now);
                let neighbours = Neighbours {
                    bytes: one.bytes + other.bytes,
                    load: one.load + other.load,
                    weight: work(left.id).weight + work(right.id).weight,
                    small_for: now.saturating_duration_since(since),
                    unasked: right.unasked,
                };
                if neighbours.are_small(&sizes) {
                    small.insert((left.id, right.id), since);
                }
                if sizing::merge_wanted(&neighbours, &sizes) {
                    due.push((left.id, right.id));
                }
            }
        }
        history.small = small;
        joint_merges(directory, &history.arrangement, due)
    };

    for pairs in due {
        let mut has_begun = false;
        for (left, right) in pairs {
            match merge_here(writer, MergeAsk { left, right }).await {
                Ok(_) => has_begun = true,
                Err(error) => tracing::debug!(%left, %right, %error, "small adjacent shards cannot be merged now"),
            }
        }
        if has_begun {
            break;
        }
    }
    Ok(())
}

/// Begins to split one shard if that helps. `halvings` is given if the shard keeps its leader busy. Returns whether a
/// split has begun.
async fn plan_split(
    writer: &CatalogWriter,
    history: &Mutex<SizeHistory>,
    directory: &Directory,
    shard: &ShardEntry,
    leader: NodeId,
    descriptor: &Arc<ShardDescriptor>,
    halvings: Option<u32>,
) -> Result<bool> {
    let node = writer.node();
    let Some(table) = directory.table(descriptor.table) else { return Ok(false) };
    let peers = node.member().peers();
    let sample = sample_of(writer, leader, descriptor).await?;
    let hot_for = history.lock().hot.get(&shard.shard).copied().unwrap_or_default();
    let observed =
        Observed { start: &descriptor.start, end: &descriptor.end, bytes: shard.bytes, hot_for, sample: &sample };

    let at = match sizing::split_wanted(&observed, &table.layout, &node.tuning().sizes.get()) {
        Split::Keep => return Ok(false),
        // Both halves would return to the carrier of their home.
        Split::ForLoad { .. } if history.lock().arrangement.bound.contains(&shard.shard) => {
            history.lock().hot_keys.remove(&shard.shard);
            return Ok(false);
        }
        Split::ForLoad { at, left_percent } => {
            tracing::info!(shard = %shard.shard, load = shard.load, left_percent, "a shard has too much load");
            at
        }
        Split::ForBytes => {
            let middle = peers.ask_for(leader, &MiddleAsk::of(shard.shard), CHANGE_TIMEOUT).await?;
            let Some(middle) = middle else { return Ok(false) };
            // One key, or one tag or group, may hold all the bytes. Then there is no split key.
            let Ok(at) = table.layout.cut_near(&descriptor.start, &descriptor.end, &middle) else {
                return Ok(false);
            };
            tracing::info!(shard = %shard.shard, bytes = shard.bytes, "a shard is too large");

            let cuts = cuts_of_slice(directory, &history.lock().arrangement, descriptor, &at);
            if !cuts.is_empty() {
                return Ok(begin_cuts(writer, &cuts).await);
            }
            at
        }
        Split::OneHotKey { key, percent } => {
            let key = table.layout.decode(&key).unwrap_or_default();
            let note = HotKey { shard: shard.shard, load: shard.load, percent, key: &key }.note();
            history.lock().hot_keys.insert(shard.shard, note);
            return Ok(false);
        }
    };

    let begun = begin_split(writer, shard.shard, &at, true).await?;
    let mut history = history.lock();
    history.hot.remove(&shard.shard);
    if let (Some(intent), Some(halvings)) = (&begun, halvings) {
        history.note_halves([shard.shard, intent.child], halvings - 1, node.clock().now() + SPREADING_LASTS);
    }
    Ok(begun.is_some())
}
