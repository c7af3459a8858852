//! What a shard stores for the owner of its table, and the commands that change it.

use std::collections::BTreeMap;

use trivet_base::keyspace::SlotRange;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{Slot, TableId, Timestamp};
use trivet_projection::OwnerPath;

/// Beyond this number, notices and permits name whole shards instead of single owners. Each applied entry stores them
/// all again. The effect of a log entry depends on this number, so it must never change.
pub const NOTICES_MAX: usize = 256;

/// Says that another shard may have writes for some owners of this shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Notice {
    /// The slots of the owners.
    pub owners: SlotRange,
    /// The slots of the rows that may be written.
    pub source: SlotRange,
    /// The notice covers the permits of the source up to this generation.
    pub generation: u64,
}

impl Notice {
    fn covers(&self, other: &Notice) -> bool {
        self.owners.covers(other.owners) && self.source.covers(other.source) && self.generation >= other.generation
    }
}

/// Views by id, each with the version of its row in the catalog. A rebuild or a recovery changes that version, and
/// the view must then be proven again.
pub type LocalViews = BTreeMap<TableId, Timestamp>;

/// The state of one shard, both as a source of foreign writes and as a home.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Ownership {
    /// The owner that the shard checks in each write.
    pub path: Option<OwnerPath>,
    /// Whether the shard has given up its local views. It still checks writes, because other homes may rely on that.
    pub is_retiring: bool,
    /// Grows whenever the path or the views change, and whenever notices are removed.
    pub changes: u64,
    /// Grows whenever the permits are revoked. It never falls for any slot.
    pub generation: u64,
    /// The owners in other shards for which writes are accepted.
    pub permits: Vec<SlotRange>,
    /// The notices for the owners of this shard. A shard keeps them even without a path, because it may get one later.
    pub notices: Vec<Notice>,
    /// The views that are local for the owners of this shard.
    pub views: LocalViews,
}

/// A change of [`Ownership`]. A command with `seen` has no effect unless that is the value of [`Ownership::changes`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum OwnerCommand {
    /// Begins to check this owner, unless the shard checks another one.
    Enforce(OwnerPath),
    /// Gives up the local views.
    Retire,
    /// Ends the checks. The sender has found all shards retired since it read `seen`.
    Release {
        /// The state on which the command relies.
        seen: u64,
    },
    /// Stores notices, if this shard is the home of all their owners.
    Notify {
        /// As in [`Notice`], for one notice each.
        owners: Vec<SlotRange>,
        /// As in [`Notice`].
        source: SlotRange,
        /// As in [`Notice`].
        generation: u64,
    },
    /// Stores permits, unless their generation was revoked.
    Permit {
        /// The owners whose home has stored a notice.
        owners: Vec<SlotRange>,
        /// The generation in that notice.
        generation: u64,
    },
    /// Ends the permits up to this generation, also those that are not logged yet.
    Revoke(u64),
    /// Removes notices and sets the local views. Both are one step, because each relies on the other.
    Settle {
        /// The state on which the command relies.
        seen: u64,
        /// Slots of sources, each with a generation. The views have applied all writes of earlier generations there.
        delivered: Vec<(SlotRange, u64)>,
        /// The local views from now on.
        views: LocalViews,
    },
}

impl Ownership {
    /// The path for which this shard may have local views.
    pub fn active_path(&self) -> Option<&OwnerPath> {
        self.path.as_ref().filter(|_| !self.is_retiring)
    }

    /// Whether the shard has a permit for an owner.
    pub fn permits(&self, owner: Slot) -> bool {
        self.permits.iter().any(|permit| permit.contains(owner))
    }

    /// Applies a command in a shard with the slots `own`. Returns whether it took effect.
    pub(super) fn apply(&mut self, command: &OwnerCommand, own: SlotRange) -> bool {
        match command {
            OwnerCommand::Enforce(path) if self.path.as_ref().is_none_or(|checked| checked == path) => {
                self.set_path(Some(path.clone()), false);
            }
            OwnerCommand::Retire if self.path.is_some() => self.set_path(self.path.clone(), true),
            OwnerCommand::Release { seen } if *seen == self.changes && self.is_retiring => self.set_path(None, false),
            &OwnerCommand::Notify { ref owners, source, generation } if owners.iter().all(|it| own.covers(*it)) => {
                owners.iter().for_each(|&owners| self.add_notice(Notice { owners, source, generation }, own));
            }
            OwnerCommand::Permit { owners, generation } if *generation == self.generation => {
                owners.iter().for_each(|&owners| self.add_permit(owners));
            }
            OwnerCommand::Revoke(generation) => self.revoke(*generation),
            OwnerCommand::Settle { seen, delivered, views }
                if *seen == self.changes && (views.is_empty() || self.active_path().is_some()) =>
            {
                delivered.iter().for_each(|&(source, generation)| self.remove_notices(source, generation));
                self.views.clone_from(views);
                self.changes += 1;
            }
            _ => return false,
        }
        true
    }

    fn set_path(&mut self, path: Option<OwnerPath>, is_retiring: bool) {
        self.is_retiring = is_retiring && path.is_some();
        self.path = path;
        if self.active_path().is_none() {
            self.views.clear();
        }
        self.changes += 1;
    }

    fn add_permit(&mut self, owners: SlotRange) {
        if !self.permits.iter().any(|known| known.covers(owners)) {
            self.permits.retain(|known| !owners.covers(*known));
            self.permits.push(owners);
        }
    }

    fn revoke(&mut self, generation: u64) {
        if self.generation <= generation {
            self.generation = generation.saturating_add(1);
            if !planted::is(Bug::PermitOutlivesNotice) {
                self.permits.clear();
            }
        }
    }

    fn add_notice(&mut self, notice: Notice, own: SlotRange) {
        if self.notices.iter().any(|known| known.covers(&notice)) {
            return;
        }

        self.replace_covered(notice);
        while self.notices.len() > NOTICES_MAX {
            let before = self.notices.len();
            self.replace_covered(self.summary_of_busiest_source(own));
            assert!(self.notices.len() < before, "a summary has replaced none of {before} notices");
        }
    }

    fn replace_covered(&mut self, notice: Notice) {
        self.notices.retain(|known| !notice.covers(known));
        self.notices.push(notice);
    }

    /// One notice that covers several. It names as few sources as possible, because all owners will depend on them.
    fn summary_of_busiest_source(&self, own: SlotRange) -> Notice {
        let mut counts: BTreeMap<SlotRange, usize> = BTreeMap::new();
        for notice in &self.notices {
            *counts.entry(notice.source).or_default() += 1;
        }
        let busiest = counts.into_iter().filter(|(_, count)| *count > 1).max_by_key(|(_, count)| *count);
        let source = busiest.map_or(SlotRange::ALL, |(source, _)| source);

        let covered = self.notices.iter().filter(|notice| source.covers(notice.source));
        let generation = covered.map(|notice| notice.generation).max().unwrap_or_default();
        Notice { owners: own, source, generation }
    }

    fn remove_notices(&mut self, source: SlotRange, before: u64) {
        for notice in std::mem::take(&mut self.notices) {
            if notice.generation < before {
                // The source may have split since the notice, and its other part may not have answered.
                self.notices.extend(notice.source.without(source).map(|source| Notice { source, ..notice }));
            } else {
                self.notices.push(notice);
            }
        }
    }

    /// The state of the half with the slots `own`, after a split from the half with the slots `other`.
    pub(crate) fn half(&self, own: SlotRange, other: SlotRange) -> Ownership {
        let within = |notice: &Notice| Some(Notice { owners: notice.owners.intersection(own)?, ..*notice });
        let mut half = Ownership { notices: self.notices.iter().filter_map(within).collect(), ..self.clone() };

        // Writes between the two halves have left no notices, and the views may still lack them.
        if !half.views.is_empty() {
            half.add_notice(Notice { owners: own, source: other, generation: self.generation }, own);
        }
        half
    }

    /// The state of a shard with the slots `own`, after it has absorbed a shard with the state `right`.
    pub(crate) fn merged(&self, right: &Ownership, own: SlotRange) -> Ownership {
        let mut merged = self.clone();
        // Replicas of older releases store nothing here, and must get the same state.
        if [self, right] == [&Ownership::default(); 2] {
            return merged;
        }

        // A permit's notice names only one half.
        merged.revoke(self.generation.max(right.generation));
        right.notices.iter().for_each(|&notice| merged.add_notice(notice, own));
        merged.views.retain(|view, version| right.views.get(view) == Some(version));

        // While two shards check different paths, no home has a local view. So the checks may end.
        merged.changes = self.changes.max(right.changes);
        merged.set_path(self.path.clone().filter(|_| self.path == right.path), self.is_retiring || right.is_retiring);
        merged
    }
}
