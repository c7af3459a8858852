//! The damage that is known in this node's data.
//!
//! Rows that differ from those of the majority are recorded by their range of keys, and not by their replica. So the
//! record stays right when the shard splits, merges, or joins or leaves a carrier. It is durable, and ends when the
//! node removes its data in the range. Damage that only a new store repairs is recorded for the whole store.
//!
//! Out of scope: finding and repairing damage (`checks`).

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use trivet_base::types::{NodeId, Result, ShardId};
use trivet_shard::Shard;
use trivet_storage::{Batch, Engine};

use super::member::Member;
use super::records;
use crate::peers::ask::Question;

/// The name of the record with the damaged ranges.
const RECORD: &str = "damage";
/// Maximum number of damaged ranges. With more, the whole store counts as damaged.
const RANGES_MAX: usize = 1_024;
/// How long a transfer of a leadership waits to learn whether its target is damaged.
const TARGET_TIMEOUT: Duration = Duration::from_millis(250);

type Ranges = Vec<(Vec<u8>, Vec<u8>)>;

/// Asks a node for the damage that it knows in its data.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct DamageAsk;

impl Question for DamageAsk {
    const KIND: &'static str = "damage";
    type Answer = DamageReport;
}

/// The response to [`DamageAsk`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DamageReport {
    /// Whether the whole store is damaged.
    pub store: bool,
    /// The shards whose replicas are damaged, and their carriers.
    pub shards: BTreeSet<ShardId>,
}

impl DamageReport {
    /// Whether the node's replica of a shard or carrier is damaged.
    pub fn covers(&self, shard: ShardId) -> bool {
        self.store || self.shards.contains(&shard)
    }
}

/// The damage that is known in this node's data.
pub struct Damage {
    engine: Arc<dyn Engine>,
    ranges: Mutex<Ranges>,
    store: Mutex<Option<String>>,
    is_checked: AtomicBool,
}

impl Damage {
    pub(crate) fn load(engine: Arc<dyn Engine>) -> Result<Damage> {
        let ranges = Mutex::new(records::load(&*engine, RECORD)?.unwrap_or_default());
        Ok(Damage { engine, ranges, store: Mutex::default(), is_checked: AtomicBool::new(false) })
    }

    /// Whether the node checks its data.
    pub fn is_checked(&self) -> bool {
        self.is_checked.load(Ordering::Relaxed)
    }

    /// Sets whether the node checks its data. If it does not, it forgets all damage.
    pub(crate) fn set_checked(&self, is_checked: bool) -> Result<()> {
        self.is_checked.store(is_checked, Ordering::Relaxed);
        if is_checked {
            return Ok(());
        }
        *self.store.lock() = None;
        self.change(|_| Vec::new())
    }

    /// Why the whole store is damaged, if it is.
    pub fn of_store(&self) -> Option<String> {
        self.store.lock().clone()
    }

    /// Records that the whole store is damaged. The store itself cannot keep this record.
    pub fn note_store(&self, cause: String) {
        if self.is_checked() {
            self.store.lock().get_or_insert(cause);
        }
    }

    /// Records that the rows of a range of encoded keys are damaged.
    pub(crate) fn note(&self, start: &[u8], end: &[u8]) -> Result<()> {
        if self.ranges.lock().len() >= RANGES_MAX {
            self.note_store(format!("more than {RANGES_MAX} replicas differ from their majorities"));
            return Ok(());
        }
        self.change(|ranges| [without(ranges, start, end), vec![(start.to_vec(), end.to_vec())]].concat())
    }

    /// Records that the node has no rows in a range.
    pub(crate) fn clear(&self, start: &[u8], end: &[u8]) -> Result<()> {
        self.change(|ranges| without(ranges, start, end))
    }

    fn change(&self, change: impl FnOnce(&Ranges) -> Ranges) -> Result<()> {
        let mut ranges = self.ranges.lock();
        let changed = change(&ranges);
        if changed != *ranges {
            let mut batch = Batch::new();
            records::put(&mut batch, RECORD, &changed);
            self.engine.write(batch)?;
            *ranges = changed;
            drop(ranges);
            self.engine.sync()?;
        }
        Ok(())
    }

    /// Whether no damage is known.
    pub(crate) fn is_empty(&self) -> bool {
        self.ranges.lock().is_empty() && self.store.lock().is_none()
    }

    /// Whether a range of encoded keys may have wrong rows. A damaged file gives errors, and no wrong rows.
    pub(crate) fn overlaps(&self, start: &[u8], end: &[u8]) -> bool {
        self.ranges.lock().iter().any(|(from, to)| from[..] < *end && *start < to[..])
    }

    /// Lets a replica serve only if its range has no wrong rows.
    pub(crate) fn flag(&self, shard: &Shard) {
        let state = shard.state();
        shard.set_damaged(self.overlaps(&state.start, &state.end));
    }
}

/// The parts of the ranges that lie outside `[start, end)`.
fn without(ranges: &Ranges, start: &[u8], end: &[u8]) -> Ranges {
    let parts = ranges.iter().flat_map(|(from, to)| [(&from[..], start.min(&to[..])), (end.max(&from[..]), &to[..])]);
    parts.filter(|(from, to)| from < to).map(|(from, to)| (from.to_vec(), to.to_vec())).collect()
}

impl Member {
    /// Answers a [`DamageAsk`].
    pub fn damage_report(&self) -> DamageReport {
        let damaged = self.replicas().all().into_iter().filter(|shard| shard.is_damaged());
        let shards = damaged.flat_map(|shard| [shard.id(), shard.group().shard()]).collect();
        DamageReport { store: self.damage().of_store().is_some(), shards }
    }

    /// Asks another node for its damage. Returns `None` if it does not respond.
    pub async fn damage_on(&self, node: NodeId, timeout: Duration) -> Option<DamageReport> {
        self.peers().ask_often(node, &DamageAsk, timeout).await.ok()
    }

    /// Whether another node says that its replica of a shard or carrier is damaged.
    pub(crate) async fn is_damaged_on(&self, node: NodeId, shard: ShardId) -> bool {
        self.damage().is_checked()
            && self.damage_on(node, TARGET_TIMEOUT).await.is_some_and(|report| report.covers(shard))
    }
}

#[cfg(test)]
mod tests {
    use trivet_storage::Memory;

    use super::*;

    #[test]
    fn damaged_ranges_match_a_set_of_keys_through_changes_and_restarts() {
        for seed in 0..20_u32 {
            let engine = Memory::new().unwrap();
            let mut model = [false; 32];
            for step in 0..60_u32 {
                let [start, length, kind, _] = crc32fast::hash(&(seed * 7_919 + step).to_be_bytes()).to_be_bytes();
                let (start, end, is_damaged) = (start % 23, start % 23 + 1 + length % 7, kind % 3 == 0);
                let change = if is_damaged { Damage::note } else { Damage::clear };
                change(&Damage::load(engine.clone()).unwrap(), &[start], &[end]).unwrap();
                model[usize::from(start)..usize::from(end)].fill(is_damaged);
                let damage = Damage::load(engine.clone()).unwrap();
                let found: Vec<bool> = (0..32).map(|key| damage.overlaps(&[key], &[key + 1])).collect();
                assert_eq!(found, model, "seed {seed}, step {step}");
            }
        }
    }
}
