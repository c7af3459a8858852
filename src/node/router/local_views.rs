//! Finds the shards that prove a read of one owner's rows: the owner's home, and the sources that its notices name.
//!
//! `shard::owners` explains why these suffice. The catalog only says where a local read is worth trying. The answer of
//! the home decides, so an outdated catalog cache costs time, but never freshness.

use std::collections::BTreeMap;
use std::sync::Arc;

use trivet_base::catalog::{Directory, RowKey, TableEntry};
use trivet_base::keyspace::{KeyRange, SlotRange};
use trivet_base::runtime::Instant;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{Slot, TableId, Timestamp, ViewDescriptor};
use trivet_projection::{Definition, OwnerPath};
use trivet_shard::Shard;

use super::view_proofs::{Proof, sections};
use super::view_state::{KnownView, ViewProofs};

/// The owner with which a view would be local, once it has no default cuts. `None` if no owner makes it local.
pub fn owner_path_of(view: &ViewDescriptor) -> Option<String> {
    let definition = Definition::parse_without_expressions(&view.definition).ok()?;
    OwnerPath::of_view(&definition).map(|path| path.as_str().to_owned())
}

/// The owner that the shards of a table should check. A link or a mirror leaves no notices, so its tables have none.
pub(crate) fn owner_in_force(directory: &Directory, table: TableId) -> Option<&str> {
    directory.locality(table)?.owner.as_deref().filter(|_| directory.fed_by(table).is_none())
}

/// A read of one slot of a view that may be local.
pub(super) struct OwnerRead<'a> {
    known: &'a KnownView,
    source: Arc<TableEntry>,
    view: TableId,
    /// The version of the view's row in the catalog.
    version: Timestamp,
    owner: Slot,
    /// The proofs over the owner's home.
    pub home: Arc<ViewProofs>,
}

impl<'a> OwnerRead<'a> {
    /// `None` unless the view is partitioned by the owner of its source.
    pub fn new(directory: &Directory, entry: &TableEntry, known: &'a KnownView, owner: Slot) -> Option<OwnerRead<'a>> {
        let descriptor = entry.descriptor.view.as_ref().filter(|view| !view.has_cuts())?;
        let source = directory.table(*descriptor.sources.first()?)?;
        let path = owner_in_force(directory, source.descriptor.id)?;
        if known.owner_path.get_or_init(|| owner_path_of(descriptor)).as_deref() != Some(path) {
            return None;
        }

        let view = entry.descriptor.id;
        let version = directory.version(&RowKey::Table(view))?;
        let home = known.proofs_of(source, source.shards.locate(&SlotRange::single(owner).keys(&source.layout).start));
        Some(OwnerRead { known, source: source.clone(), view, version, owner, home })
    }

    /// The proofs over the shards that the notices in a proof of the home name for this owner. `None` if the read needs
    /// a proof over all sources.
    pub fn noticed_sources(&self, proof: &Proof) -> Option<Vec<Arc<ViewProofs>>> {
        let home = &proof.home.as_ref()?.answer;
        if home.views.get(&self.view) != Some(&self.version) {
            return None;
        }

        let mut named = BTreeMap::new();
        for notice in home.notices.iter().filter(|notice| notice.owners.contains(self.owner)) {
            let KeyRange { start, end, .. } = notice.source.keys(&self.source.layout);
            named.extend(self.source.shards.overlapping(&start, &end).map(|shard| (shard.id, shard)));
        }

        // One proof over everything costs less than one over each shard.
        if named.len() > 1 && named.len() + 1 >= self.source.shards.len() {
            return None;
        }
        Some(named.into_values().map(|shard| self.known.proofs_of(&self.source, shard)).collect())
    }

    /// Whether a replica has the writes whose notices the home had removed before this proof.
    ///
    /// The view's group had committed these writes by then, but this replica may lag. So it must catch up with its
    /// leader once, after the node has learned of the removal.
    pub fn has_settled_writes(&self, proof: &Proof, replica: &Shard) -> bool {
        let has_caught_up = proof.home.as_ref().is_some_and(|home| replica.has_caught_up_since(home.known_since));
        has_caught_up || planted::is(Bug::ViewBeforeNotices)
    }

    /// Whether a replica has copied all of the source. After a reset it lacks rows that no notice names, and this
    /// node's catalog cache may not show the rebuild yet.
    pub fn is_filled(&self, replica: &Shard) -> bool {
        let (start, end) = self.source.layout.table_range();
        sections(&replica.state()).iter().all(|section| {
            let copied = section.parts.iter().try_fold(&start, |reached, part| {
                let has_position = part.position.as_ref().is_some_and(|position| position.after > Timestamp::ZERO);
                (part.start == *reached && has_position).then_some(&part.end)
            });
            copied == Some(&end)
        })
    }

    /// The latest time for which the kept proofs show that the replica has every earlier write for this owner.
    pub fn proven_time(&self, replica: &Shard) -> Option<Instant> {
        let proof = self.home.kept.newest_reached(replica, |proof| self.has_settled_writes(proof, replica))?;

        let mut proven = proof.requested_at;
        for source in self.noticed_sources(&proof)? {
            proven = proven.min(source.kept.newest_within(replica)?);
        }
        self.is_filled(replica).then_some(proven)
    }
}
