//! The source age: how far an answer can be behind the databases and topics that links read.
//!
//! An answer from a fed table has the mark of its state, which `membership::feed_times` turns into a time. For a view,
//! each fed shard reports its source age together with its newest version. A replica that has applied all these
//! versions is at most as far behind as the oldest of these shards was then (`freshness`).

use std::time::Duration;

use trivet_base::catalog::{Directory, TableEntry};
use trivet_base::runtime::Instant;
use trivet_base::types::ShardId;
use trivet_shard::{Served, SourceProof, State};

use crate::membership::Member;
use crate::peers::ask::ASK_TIMEOUT;

/// The source age of a shard. The variants are ordered so that the maximum is the source age of several shards.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
pub enum SourceAge {
    /// An upper bound of the age.
    Known(Duration),
    /// The node does not know the time of the shard's mark. Earlier proofs still hold.
    Forgotten,
    /// The shard has no mark: no link feeds it, or the link copies. Earlier proofs no longer count.
    #[default]
    Unmarked,
}

impl SourceAge {
    /// The source age of a state of a local replica.
    pub(super) async fn measure(member: &Member, shard: ShardId, state: &State) -> SourceAge {
        let Some(mark) = state.feeds.mark().filter(|_| has_its_link(member, state)) else {
            return SourceAge::Unmarked;
        };

        let epoch = state.epoch;
        let began = member.clock().now();
        Box::pin(member.learn_time_of_mark(shard, epoch, mark, began + ASK_TIMEOUT)).await;
        let time = member.time_of_mark(shard, epoch, mark);
        time.map_or(SourceAge::Forgotten, |time| SourceAge::Known(began.saturating_duration_since(time)))
    }

    pub(super) fn is_unmarked(&self) -> bool {
        *self == SourceAge::Unmarked
    }
}

/// Whether a link or a mirror feeds this table, or a source of this view.
pub(super) fn is_fed(directory: &Directory, entry: &TableEntry) -> bool {
    let table = &entry.descriptor;
    let tables = table.view.as_ref().map_or(std::slice::from_ref(&table.id), |view| &view.sources);
    tables.iter().any(|table| directory.fed_by(*table).is_some())
}

/// Whether the link that has claimed a shard still feeds it. A shard keeps the mark of a dropped link.
pub(super) fn has_its_link(member: &Member, state: &State) -> bool {
    // The catalog cache may lack a shard that a split has just created, but it has the table.
    member.directory().feeding_link(state.table).is_some_and(|(_, row)| Some(row.id) == state.feeds.link())
}

/// Learns what [`source_age`] needs for this response. `None` if it needs nothing.
pub(super) fn learn_source_age<'a, T>(
    member: &'a Member,
    served: &Served<T>,
    shard: ShardId,
    deadline: Instant,
) -> Option<impl Future<Output = ()> + use<'a, T>> {
    let SourceProof::Mark(mark) = served.source else { return None };
    Some(Box::pin(member.learn_time_of_mark(shard, served.epoch, mark, deadline)))
}

/// The source age for the header of a response.
pub(super) fn source_age<T>(member: &Member, served: &Served<T>, shard: ShardId) -> Option<Duration> {
    let time = match served.source {
        SourceProof::None => return None,
        SourceProof::Time(time) => time,
        SourceProof::Mark(mark) => {
            member.replicas().get(shard).filter(|here| has_its_link(member, &here.state()))?;
            member.time_of_mark(shard, served.epoch, mark)?
        }
    };
    Some(member.clock().now().saturating_duration_since(time))
}
