//! Reports the bad documents at which view maintenance has stopped.
//!
//! A bad document is a document of a source that the definition of the view cannot use. A view can be defined to stop
//! at bad documents. It then applies no more changes of the source shard until the document is corrected or deleted.
//!
//! Only the newest version of a document counts. Otherwise the view would stop at a bad version forever, even after the
//! document was corrected. So a worker that finds a bad version checks whether it is still the newest one of its key.
//! If not, the worker ignores the version. If it is, the worker stops, tries again periodically, and reports the
//! document each time ([`Stops`]).
//!
//! Views that skip bad documents do not stop. Comparisons count their bad documents exactly (`verify`).

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use parking_lot::Mutex;
use trivet_base::catalog::TableEntry;
use trivet_base::runtime::Instant;
use trivet_base::types::{Error, Reason, Result, ShardId, TableId};
use trivet_projection::stops_at_bad_documents;

use crate::membership::Member;
use crate::peers::ask::Question;

/// Pause of a stopped worker before it tries again.
pub(super) const STOPPED_WAIT: Duration = Duration::from_secs(1);
/// A stop that was not reported again for this long is over. Longer than [`STOPPED_WAIT`], because finding the document
/// again takes time.
const REPORT_VALID_FOR: Duration = Duration::from_secs(5);
/// Maximum number of documents returned for one source.
const REPORTED_MAX: usize = 20;

/// A document of a source that the definition of a view cannot use.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct BadDocument {
    /// The source that contains it.
    pub source: TableId,
    /// The document's key.
    pub key: Vec<u8>,
    /// Why it is bad. Names fields and contains no values.
    pub why: String,
}

/// Requests the bad document at which a view has stopped in a source shard, from the shard's leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct StopsAsk {
    view: TableId,
    /// The source shard.
    shard: ShardId,
}

impl Question for StopsAsk {
    const KIND: &'static str = "view_stops";
    type Answer = Option<BadDocument>;
}

/// The documents at which workers of this node have stopped, by view and source shard.
#[derive(Default)]
struct LocalStops(Mutex<HashMap<(TableId, ShardId), (Instant, BadDocument)>>);

impl LocalStops {
    /// Records that a worker has stopped at a document. Returns whether this is a new stop.
    fn note(&self, view: TableId, shard: ShardId, now: Instant, bad: BadDocument) -> bool {
        let mut stops = self.0.lock();
        stops.retain(|_, (found, _)| now.saturating_duration_since(*found) <= REPORT_VALID_FOR);
        let before = stops.insert((view, shard), (now, bad.clone()));
        before.is_none_or(|(_, before)| before != bad)
    }

    /// The document at which the worker of a source shard has stopped.
    fn stopped_at(&self, view: TableId, shard: ShardId, now: Instant) -> Option<BadDocument> {
        let stops = self.0.lock();
        let (found, bad) = stops.get(&(view, shard))?;
        (now.saturating_duration_since(*found) <= REPORT_VALID_FOR).then(|| bad.clone())
    }
}

/// The bad documents at which views have stopped.
pub struct Stops {
    member: Arc<Member>,
    here: LocalStops,
}

impl Stops {
    /// Creates a `Stops` without recorded stops.
    pub fn new(member: Arc<Member>) -> Stops {
        Stops { member, here: LocalStops::default() }
    }

    /// Records that a worker has stopped at a document. Returns whether this is a new stop.
    pub(super) fn note(&self, view: TableId, shard: ShardId, bad: BadDocument) -> bool {
        self.here.note(view, shard, self.member.clock().now(), bad)
    }

    /// Whether the worker of this view and source shard has stopped.
    pub(super) fn has_stopped(&self, view: TableId, shard: ShardId) -> bool {
        self.here.stopped_at(view, shard, self.member.clock().now()).is_some()
    }

    /// Returns the bad document that blocks the view in this source shard. Only the leader answers.
    pub fn answer(&self, question: StopsAsk) -> Result<Option<BadDocument>> {
        let replica = self.member.hosted(question.shard)?;
        if !replica.is_leader() {
            return Err(replica.not_leader());
        }
        Ok(self.here.stopped_at(question.view, question.shard, self.member.clock().now()))
    }

    /// Requests the documents of a source at which a view has stopped, from the leaders of the source's shards.
    ///
    /// Errors: `UNKNOWN_TABLE` if the source was dropped.
    pub async fn of_source(&self, entry: &TableEntry, source: TableId) -> Result<Vec<BadDocument>> {
        if !entry.descriptor.view.as_ref().is_some_and(|view| stops_at_bad_documents(&view.definition)) {
            return Ok(Vec::new());
        }

        let directory = self.member.directory();
        let source = directory.table(source).ok_or_else(|| {
            Error::new(Reason::UnknownTable, format!("a source of {} was dropped", entry.descriptor.name))
        })?;

        let asked = source.shards.iter().map(|shard| async move {
            let question = StopsAsk { view: entry.descriptor.id, shard: shard.id };
            self.member.ask_shard_leader(shard, &question).await
        });
        // If a leader does not answer, return what the others have reported.
        let reported = join_all(asked).await.into_iter().filter_map(|answer| answer.ok().flatten());
        Ok(reported.take(REPORTED_MAX).collect())
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    #[test]
    fn a_bad_document_that_stops_a_view_is_logged_once_and_forgotten_after_a_while() {
        let stops = LocalStops::default();
        let began = Clock::system().now();
        let bad = |key: &str| BadDocument { source: TableId(3), key: key.into(), why: "no field".to_owned() };
        let view = TableId(7);
        let shard = ShardId(40);
        assert_eq!(stops.stopped_at(view, shard, began), None);
        assert!(stops.note(view, shard, began, bad("a")));
        assert!(!stops.note(view, shard, began + STOPPED_WAIT, bad("a")), "the same document again");
        assert!(stops.note(view, shard, began + STOPPED_WAIT, bad("b")));
        assert!(stops.note(view, ShardId(41), began + STOPPED_WAIT, bad("b")), "another shard");
        let latest = began + STOPPED_WAIT + REPORT_VALID_FOR;
        assert_eq!(stops.stopped_at(view, shard, latest), Some(bad("b")));
        assert_eq!(stops.stopped_at(TableId(8), shard, latest), None);
        assert_eq!(stops.stopped_at(view, shard, latest + Duration::from_millis(1)), None);
        // Stops that are over use no memory.
        stops.note(TableId(8), shard, latest + Duration::from_millis(1), bad("c"));
        assert_eq!(stops.0.lock().len(), 1);
    }
}
