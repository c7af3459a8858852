//! What the view workers of this node know beyond the stored watermarks.
//!
//! Most changes of a source affect few ranges of a view. A worker sends the other ranges nothing, so their watermarks
//! stay behind. It publishes a *quiet span* for each of them instead: "the changes after this watermark, up to that
//! version, have no effect on the range". A replica anywhere in a span therefore has the rows of its end.
//!
//! A span describes only committed changes, so a leader change cannot invalidate it. Readers use it without a quorum
//! check, and it never expires. If a node loses its spans, the next worker derives them again from the delivery
//! mark of its source (`views::marks`), or advances the watermarks.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use trivet_base::keyspace::KeyRange;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::timeout_at;
use trivet_base::types::{Result, ShardId, TableId, Timestamp};

use super::Member;
use crate::peers::ask::Question;

/// Longest wait for the workers, before a request gets the spans that they have published so far.
pub(crate) const PROJECTION_WAIT: Duration = Duration::from_millis(500);

/// A range of a view that has needed no update since its watermark.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct QuietRange {
    pub view: KeyRange,
    /// The stored position of the range.
    pub since: Timestamp,
}

/// The quiet spans of one view in one range of a source. All end at the same version.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct QuietSpans {
    pub source: KeyRange,
    /// The worker has computed the effects of all changes up to this version.
    pub upto: Timestamp,
    /// In ascending order. All other ranges of the view get an update, or a span later on.
    pub ranges: Vec<QuietRange>,
}

impl QuietSpans {
    /// Whether all of `[start, end)` of the view has a span that begins at or before this position.
    pub fn continue_from(&self, start: &Bytes, end: &Bytes, position: Timestamp) -> bool {
        let first = self.ranges.partition_point(|range| range.view.end <= *start);
        let mut covered = start;
        for range in &self.ranges[first..] {
            let is_inside = range.since <= position || planted::is(Bug::QuietSpanFromAnywhere);
            if covered >= end || range.view.start > *covered || !is_inside {
                break;
            }
            covered = &range.view.end;
        }
        covered >= end
    }
}

/// The state that one worker shares with the readers of its view.
#[derive(Default)]
pub(crate) struct WorkerBoard {
    published: watch::Sender<Arc<QuietSpans>>,
    /// The newest version of the source that a reader has waited for.
    awaited: watch::Sender<Timestamp>,
}

impl WorkerBoard {
    /// Publishes spans, and returns true. Returns false if the published ones reach as far: their readers already
    /// wait for an update of all other ranges.
    pub fn publish(&self, spans: QuietSpans) -> bool {
        assert!(
            spans.ranges.is_sorted_by_key(|range| &range.view.start),
            "the quiet ranges of a view are not in order"
        );
        self.published.send_if_modified(|published| {
            let is_newer = spans.upto > published.upto;
            if is_newer {
                *published = Arc::new(spans);
            }
            is_newer
        })
    }

    /// Like [`WorkerBoard::publish`], but spans with the same end are added to the published ones.
    pub fn extend(&self, mut spans: QuietSpans) {
        self.published.send_if_modified(|published| {
            if spans.upto < published.upto {
                return false;
            }

            if spans.upto == published.upto && spans.source == published.source {
                let is_known = |new: &QuietRange| published.continue_from(&new.view.start, &new.view.end, new.since);
                if spans.ranges.iter().all(is_known) {
                    return false;
                }

                let stays =
                    |old: &&QuietRange| spans.ranges.iter().all(|new| new.view.intersection(&old.view).is_none());
                let staying = Vec::from_iter(published.ranges.iter().filter(stays).cloned());
                spans.ranges.extend(staying);
            }
            spans.ranges.sort_by(|one, other| one.view.cmp(&other.view));
            *published = Arc::new(spans);
            true
        });
    }

    /// The newest spans.
    pub fn published(&self) -> Arc<QuietSpans> {
        self.published.borrow().clone()
    }

    /// Waits until a reader needs a change after this version.
    pub async fn await_reader(&self, after: Timestamp) {
        // The sender is a field of the board, so the channel stays open.
        let _ = self.awaited.subscribe().wait_for(|awaited| *awaited > after).await;
    }

    fn note_reader(&self, version: Timestamp) {
        self.awaited.send_if_modified(|awaited| std::mem::replace(awaited, version.max(*awaited)) < version);
    }

    async fn await_projection(&self, version: Timestamp) {
        let _ = self.published.subscribe().wait_for(|spans| spans.upto >= version).await;
    }
}

/// The boards of the running workers, by view and source shard.
#[derive(Default)]
pub(crate) struct WorkerBoards(Mutex<HashMap<(TableId, ShardId), Arc<WorkerBoard>>>);

impl WorkerBoards {
    /// Creates the board of a new worker.
    pub fn open(&self, view: TableId, source: ShardId) -> Arc<WorkerBoard> {
        let board = Arc::<WorkerBoard>::default();
        self.0.lock().insert((view, source), board.clone());
        board
    }

    fn get(&self, view: TableId, source: ShardId) -> Option<Arc<WorkerBoard>> {
        self.0.lock().get(&(view, source)).cloned()
    }

    /// Removes the board of a worker that has stopped.
    pub fn close(&self, view: TableId, source: ShardId) {
        self.0.lock().remove(&(view, source));
    }
}

/// Requests the quiet spans of a view from the node that leads some of its source shards.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct QuietSpansAsk {
    pub view: TableId,
    /// The source shards, each with the version that its spans should reach.
    pub shards: Vec<(ShardId, Timestamp)>,
    /// Whether a reader waits, so that the workers must stop collecting changes.
    pub awaited: bool,
}

impl Question for QuietSpansAsk {
    const KIND: &'static str = "quiet_spans";
    /// One entry for each of the shards that has a worker.
    type Answer = Vec<QuietSpans>;
}

impl Member {
    /// Tells the worker of a view, if it runs here, that a reader waits for all changes of its source shard so far.
    pub(crate) fn hurry_worker(&self, view: TableId, source: ShardId) {
        if let Some(board) = self.view_boards.get(view, source)
            && let Some(replica) = self.replicas().get(source)
        {
            let state = replica.state();
            if !state.is_in_step(view, self.last_recovery_ms()) {
                board.note_reader(state.last_timestamp);
            }
        }
    }

    /// Answers a [`QuietSpansAsk`].
    ///
    /// Errors: `NOT_LEADER` or `SHARD_NOT_HERE` unless this node leads all the shards.
    pub(crate) async fn quiet_spans(&self, question: &QuietSpansAsk) -> Result<Vec<QuietSpans>> {
        let mut boards = Vec::with_capacity(question.shards.len());
        for &(shard, version) in &question.shards {
            let replica = self.hosted(shard)?;
            if !replica.is_leader() {
                return Err(replica.not_leader());
            }
            boards.extend(self.view_boards.get(question.view, shard).map(|board| (board, version)));
        }

        // Hurry all workers before the wait for the first one, so that they work at the same time.
        if question.awaited {
            boards.iter().for_each(|(board, version)| board.note_reader(*version));
        }

        let deadline = self.clock().now() + PROJECTION_WAIT;
        let mut all = Vec::with_capacity(boards.len());
        for (board, version) in boards {
            if planted::is(Bug::AnswerBeforeProjection) {
                all.push(QuietSpans { upto: version, ..QuietSpans::clone(&board.published()) });
                continue;
            }
            timeout_at(deadline, board.await_projection(version)).await;
            all.push(QuietSpans::clone(&board.published()));
        }
        Ok(all)
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    fn key(number: u8) -> Bytes {
        Bytes::from(vec![number])
    }

    #[test]
    fn a_section_is_quiet_if_each_of_its_keys_has_a_span_from_its_position() {
        // Four ranges of two keys. Each has no span, or one since version 1 or 2.
        for layout in 0..3u64.pow(4) {
            let since_of = |range: u8| Timestamp(layout / 3u64.pow(range.into()) % 3);
            let ranges =
                (0..4).map(|at| QuietRange { view: KeyRange::new(key(2 * at), key(2 * at + 2)), since: since_of(at) });
            let ranges = ranges.filter(|range| range.since != Timestamp::ZERO).collect();
            let spans = QuietSpans { ranges, ..QuietSpans::default() };

            for (start, end) in (0..8).flat_map(|start| (start + 1..=8).map(move |end| (start, end))) {
                for position in [1, 2, 3].map(Timestamp) {
                    let expected = (start..end).all(|key| (Timestamp(1)..=position).contains(&since_of(key / 2)));
                    assert_eq!(
                        spans.continue_from(&key(start), &key(end), position),
                        expected,
                        "{start}..{end} {spans:?}"
                    );
                }
            }
        }
    }

    #[test]
    fn spans_with_the_same_end_add_up() {
        let board = WorkerBoard::default();
        for (upto, start, end) in [(5, 4, 6), (5, 0, 2), (4, 6, 8), (5, 1, 4)] {
            let ranges = vec![QuietRange { view: KeyRange::new(key(start), key(end)), since: Timestamp(1) }];
            board.extend(QuietSpans { upto: Timestamp(upto), ranges, ..QuietSpans::default() });
        }

        let is_quiet = |(start, end)| board.published().continue_from(&key(start), &key(end), Timestamp(1));
        assert_eq!([(1, 6), (6, 8)].map(is_quiet), [true, false]);
    }

    #[test]
    fn a_board_only_moves_forward() {
        let board = WorkerBoard::default();
        let publish = |upto| board.publish(QuietSpans { upto: Timestamp(upto), ..QuietSpans::default() });
        assert_eq!([5, 5, 4, 6].map(publish), [true, false, false, true]);

        board.note_reader(Timestamp(8));
        board.note_reader(Timestamp(7));
        assert!(board.await_reader(Timestamp(7)).now_or_never().is_some());
        assert!(board.await_reader(Timestamp(8)).now_or_never().is_none());
    }
}
