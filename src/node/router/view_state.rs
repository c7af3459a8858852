//! What the reads of one view share on this node: proofs, and the requests for them.

use std::collections::HashMap;
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;
use trivet_base::catalog::TableEntry;
use trivet_base::keyspace::SlotRange;
use trivet_base::runtime::Instant;
use trivet_base::types::ShardDescriptor;

use super::view_proofs::KeptProofs;
use super::view_recovery::RepairTime;
use super::view_spans::SpanCollector;
use crate::membership::feed_times::ReadSeries;

/// The proofs of one view over the same part of its sources.
#[derive(Default)]
pub(super) struct ViewProofs {
    /// The slots of the view's only source that the proofs cover. `None`: all keys of all sources.
    pub slots: Option<SlotRange>,
    pub kept: KeptProofs,
    pub spans: SpanCollector,
    /// Locked while a request to the sources is in flight.
    pub asking: tokio::sync::Mutex<()>,
    /// When the last proof was requested in the background. The proofs of readers do not count, because they may lack
    /// the spans of other ranges.
    pub measured: Mutex<Option<Instant>>,
}

/// The state of one view that this node has read.
#[derive(Default)]
pub(super) struct KnownView {
    /// The proofs over all sources.
    pub whole: Arc<ViewProofs>,
    /// For a local view: the proofs over single shards of its source.
    by_shard: Mutex<HashMap<SlotRange, Arc<ViewProofs>>>,
    /// The owner with which the view is local. A rename changes the definition, but not this path.
    pub owner_path: OnceLock<Option<String>>,
    pub reads: Mutex<ReadSeries>,
    pub repaired: RepairTime,
}

impl KnownView {
    /// The proofs over one shard of the source.
    pub fn proofs_of(&self, source: &TableEntry, shard: &ShardDescriptor) -> Arc<ViewProofs> {
        let slots = SlotRange::of_shard(shard);
        let mut by_shard = self.by_shard.lock();
        if let Some(proofs) = by_shard.get(&slots) {
            return proofs.clone();
        }

        // Drop the proofs of shards that were split or merged.
        by_shard
            .retain(|known, _| SlotRange::of_shard(source.shards.locate(&known.keys(&source.layout).start)) == *known);
        let proofs = Arc::new(ViewProofs { slots: Some(slots), ..ViewProofs::default() });
        by_shard.insert(slots, proofs.clone());
        proofs
    }
}
