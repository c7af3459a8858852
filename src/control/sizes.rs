//! Automatic splits of shards that hold too many bytes or have too much load, and automatic merges of shards that have
//! long been small. `placement::sizing` decides, from what the leaders of the shards report.
//!
//! One split or merge begins at a time, and none while balancing is paused. Automatic merges keep the boundaries that
//! an operator requested, either by the number of shards of a new table or by a split.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use trivet_base::catalog::Directory;
use trivet_base::runtime::Instant;
use trivet_base::types::{NodeId, Result, ShardDescriptor, ShardId};
use trivet_node::{KeysAsk, MiddleAsk};

use crate::merges::{MergeAsk, merge_here};
use crate::placement::balance::{self, Inventory, ShardEntry, Work};
use crate::placement::sizing::{self, HotFor, Neighbours, Observed, Split};
use crate::requests::VERB_TIMEOUT;
use crate::splits::begin_split;
use crate::writer::CatalogWriter;

/// The observations of shards that are kept between checks.
#[derive(Default)]
pub struct SizeHistory {
    /// How long each shard has had too much load.
    hot: HashMap<ShardId, HotFor>,
    /// The time since which a shard and its right neighbour have both been small and had little load.
    small: HashMap<(ShardId, ShardId), Instant>,
    /// Notes for the operator: one for each overloaded shard that a split cannot help, because one key, tag or group
    /// gets most of its requests.
    hot_keys: BTreeMap<ShardId, String>,
}

impl SizeHistory {
    /// Notes for the operator, one sentence each.
    pub fn notes(&self) -> impl Iterator<Item = &String> {
        self.hot_keys.values()
    }
}

/// Checks the sizes of all shards and begins a split or a merge if one is due. Returns true while a shard has too
/// much load, so that the next check comes soon.
pub async fn plan_sizes(
    writer: &CatalogWriter,
    history: &Mutex<SizeHistory>,
    directory: &Directory,
    picture: &Inventory,
) -> Result<bool> {
    let sizes = writer.node().options().sizes;
    let work = balance::work(picture);
    let work = |shard: ShardId| work.get(&shard).copied().unwrap_or_default();
    let serves_too_much = |shard: &ShardEntry| sizes.are_exceeded(shard.load, work(shard.shard));
    let watched = picture.shards.iter().any(serves_too_much);
    let due: Vec<ShardEntry> = {
        let memory = &mut *history.lock();
        memory.hot.retain(|shard, _| directory.shard(*shard).is_some());
        memory.hot_keys.retain(|shard, _| directory.shard(*shard).is_some());
        let free = picture.shards.iter().filter(|shard| !shard.is_busy());
        free.filter(|shard| {
            let hot_for = memory.hot.entry(shard.shard).or_default();
            hot_for.observe(shard.load, work(shard.shard), &sizes);
            if !serves_too_much(shard) {
                memory.hot_keys.remove(&shard.shard);
            }
            shard.bytes > sizes.split_bytes || hot_for.is_due(&sizes)
        })
        .cloned()
        .collect()
    };
    for shard in due {
        let (Some(leader), Some(descriptor)) = (shard.leader, directory.shard(shard.shard)) else { continue };
        match plan_split(writer, history, directory, &shard, leader, descriptor).await {
            Ok(true) => return Ok(true),
            Ok(false) => {}
            // The other shards must not wait for this one.
            Err(error) => tracing::debug!(shard = %shard.shard, %error, "a shard cannot be split now"),
        }
    }
    plan_merge(writer, history, directory, picture, &work).await?;
    Ok(watched)
}

/// Begins to merge two adjacent shards that have long been small, if there are any.
async fn plan_merge(
    writer: &CatalogWriter,
    history: &Mutex<SizeHistory>,
    directory: &Directory,
    picture: &Inventory,
    work: &impl Fn(ShardId) -> Work,
) -> Result<()> {
    let node = writer.node();
    let sizes = node.options().sizes;
    let now = node.clock().now();
    let free = |shard: ShardId| {
        let known = picture.shards.iter().find(|known| known.shard == shard)?;
        (!known.is_busy() && known.leader.is_some()).then_some(known)
    };
    let due: Vec<(ShardId, ShardId)> = {
        let mut memory = history.lock();
        let mut small = HashMap::new();
        let mut due = Vec::new();
        for table in directory.tables() {
            for pair in table.shards.iter().as_slice().windows(2) {
                let [left, right] = pair else { continue };
                let (Some(one), Some(other)) = (free(left.id), free(right.id)) else { continue };
                let since = memory.small.get(&(left.id, right.id)).copied().unwrap_or(now);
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
        memory.small = small;
        due
    };
    for (left, right) in due {
        match merge_here(writer, MergeAsk { left, right }).await {
            Ok(_) => return Ok(()),
            Err(error) => tracing::debug!(%left, %right, %error, "small adjacent shards cannot be merged now"),
        }
    }
    Ok(())
}

/// Begins to split one shard if that helps. Returns whether a split has begun.
async fn plan_split(
    writer: &CatalogWriter,
    history: &Mutex<SizeHistory>,
    directory: &Directory,
    shard: &ShardEntry,
    leader: NodeId,
    descriptor: &Arc<ShardDescriptor>,
) -> Result<bool> {
    let node = writer.node();
    let Some(table) = directory.table(descriptor.table) else { return Ok(false) };
    let peers = node.member().peers();
    let sample = peers.ask(leader, &KeysAsk::of(shard.shard)).await?;
    let sample: Vec<(Bytes, u64)> = sample.into_iter().map(|(key, count)| (key.into(), count)).collect();
    let hot_for = history.lock().hot.get(&shard.shard).copied().unwrap_or_default();
    let observed =
        Observed { start: &descriptor.start, end: &descriptor.end, bytes: shard.bytes, hot_for, sample: &sample };
    let at = match sizing::split_wanted(&observed, &table.layout, &node.options().sizes) {
        Split::Keep => return Ok(false),
        Split::ForLoad { at, left_percent } => {
            tracing::info!(shard = %shard.shard, load = shard.load, left_percent, "a shard has too much load");
            at
        }
        Split::ForBytes => {
            let middle = peers.ask_for(leader, &MiddleAsk::of(shard.shard), VERB_TIMEOUT).await?;
            let Some(middle) = middle else { return Ok(false) };
            // One key, or one tag or group, may hold all the bytes. Then there is no place to cut.
            let Ok(at) = table.layout.cut_near(&descriptor.start, &descriptor.end, &middle) else {
                return Ok(false);
            };
            tracing::info!(shard = %shard.shard, bytes = shard.bytes, "a shard is too large");
            at
        }
        Split::OneHotKey { key, percent } => {
            let key = table.layout.decode(&key).map(|key| key.escape_ascii().to_string()).unwrap_or_default();
            let note = format!(
                "shard {} serves {} requests a second, {percent} % of them for '{key}' and the keys with the same tag \
                 or group, which a split cannot separate: read these keys from replicas, or spread their data over \
                 several keys, tags or groups",
                shard.shard.0, shard.load
            );
            history.lock().hot_keys.insert(shard.shard, note);
            return Ok(false);
        }
    };
    let begun = begin_split(writer, shard.shard, &at, true).await?;
    history.lock().hot.remove(&shard.shard);
    Ok(begun.is_some())
}

/// Removes the quoted part of a note: the note about a hot key quotes that key.
pub fn without_key(note: &str) -> String {
    let around = note.split_once(" '").and_then(|(before, rest)| Some((before, rest.rsplit_once('\'')?.1)));
    around.map_or_else(|| note.to_owned(), |(before, after)| format!("{before} one key{after}"))
}
