//! Keeps a view from showing writes that its sources have lost with their quorum.
//!
//! A proof of age cannot notice such writes, because the view is ahead of its sources. After a recovery, a view with
//! cuts derives its rows again, and its cut says so. Any other view is not ready until a comparison has repaired it.
//! A repair moves no watermark, so each replica must then catch up with its leader once.

use parking_lot::Mutex;
use trivet_base::catalog::{Directory, TableEntry};
use trivet_base::runtime::Instant;
use trivet_base::types::ViewDescriptor;
use trivet_shard::Shard;

use crate::membership::Member;

/// Whether the view has not been repaired or rebuilt since the last recovery.
pub(super) fn predates_recovery(member: &Member, entry: &TableEntry, shard: &Shard) -> bool {
    let recovery_ms = member.last_recovery_ms();
    if recovery_ms == 0 {
        return false;
    }
    if entry.descriptor.has_cuts() {
        return shard.state().rounds.cut.recovery_ms < recovery_ms;
    }

    // The catalog records a recovery only after it has marked the views as not ready.
    let directory = member.directory();
    directory.recovery().is_none_or(|recorded| recorded.made_ms < recovery_ms)
        || current_view(&directory, entry).is_some_and(|view| view.rebuilding && !view.ready)
}

/// A time before which the repairs of one view were acknowledged.
#[derive(Default)]
pub(super) struct RepairTime(Mutex<Option<SeenReady>>);

/// When this node first saw the view ready after a recovery.
struct SeenReady {
    recovery_ms: u64,
    at: Instant,
}

impl RepairTime {
    /// Whether a replica of a ready view may lack repairs of the last recovery.
    pub fn may_be_ahead_of(&self, member: &Member, entry: &TableEntry, shard: &Shard) -> bool {
        let directory = member.directory();
        let Some(recovery) = directory.recovery() else { return false };
        if current_view(&directory, entry).is_none_or(|view| !view.ready || view.has_cuts()) {
            return false;
        }

        let mut seen = self.0.lock();
        seen.take_if(|seen| seen.recovery_ms < recovery.made_ms);
        let seen = seen.get_or_insert_with(|| SeenReady { recovery_ms: recovery.made_ms, at: member.clock().now() });
        !shard.has_caught_up_since(seen.at)
    }
}

/// The state of a view now. `entry` is from the start of a read, which may have waited for a leader since.
fn current_view<'a>(directory: &'a Directory, entry: &TableEntry) -> Option<&'a ViewDescriptor> {
    directory.table(entry.descriptor.id)?.descriptor.view.as_ref()
}
