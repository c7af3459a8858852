//! Tells a reader that a view is current, by the delivery mark of the source beside it.

use trivet_base::keyspace::KeyRange;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::Timestamp;

use crate::handle::Shard;

impl Shard {
    /// Whether this replica of a view has the changes of a range up to a version, by the mark of its replica of `source`.
    ///
    /// Both must be guests of one replica. The log has the mark after the effects, so the view has them here too.
    pub fn has_changes_beside(&self, source: &Shard, range: &KeyRange, upto: Timestamp, recovery_ms: u64) -> bool {
        // The state machine publishes a view before its source, so read the source first.
        let marked = source.shared.state.load();
        let view = self.shared.state.load();

        let is_delivered = marked.delivered_to(view.table, recovery_ms) >= Some(upto);
        let is_beside = self.shares_group_with(source) && marked.owns_all(&range.start, &range.end);
        (is_delivered || planted::is(Bug::BesideWithoutMark))
            && is_beside
            && view.position_in(range).is_some()
            && !self.has_ended()
    }
}
