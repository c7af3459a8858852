//! Sends the effects of a page to the ranges of the view that they change.
//!
//! An update is a logged command, also if it only moves a watermark. So a worker skips the ranges without effects, and
//! publishes quiet spans for their readers (`membership::quiet_spans`). The next update of such a range begins at its
//! stored position. The next leader continues at the delivery mark (`marks`). Without current marks, all ranges get an
//! update every few seconds instead.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use trivet_base::keyspace::KeyRange;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{Position, Result, TableId, Timestamp};
use trivet_shard::{ViewCommand, ViewUpdate};

use super::feed::{LostRange, ViewFeed};
use super::worker::{Maintenance, ViewWorker};
use super::{faults, metrics};
use crate::membership::quiet_spans::{QuietRange, QuietSpans};
use crate::router::has_quiet_spans;

/// Time between two updates of all ranges, for each range of the view.
const QUIET_TIME_PER_RANGE: Duration = Duration::from_millis(125);
/// Shortest and longest time between two updates of all ranges.
const QUIET_TIME_MIN: Duration = Duration::from_secs(1);
const QUIET_TIME_MAX: Duration = Duration::from_secs(5);
/// A source with a shorter history window could trim the changes after a skipped watermark during a failover.
const HISTORY_MS_MIN: u64 = 30_000;

impl ViewWorker {
    /// Moves a feed to the position `to`. `effects` has an entry for each of its ranges, and `is_foremost` says that no
    /// other feed is further. Returns the feed with the ranges that have arrived, and the other ranges.
    pub(super) async fn deliver(
        &self,
        feed: ViewFeed,
        to: Position,
        effects: Vec<Vec<Bytes>>,
        is_foremost: bool,
    ) -> (ViewFeed, Vec<LostRange>) {
        assert!(
            effects.len() == feed.views.len(),
            "{} ranges have {} lists of effects",
            feed.views.len(),
            effects.len()
        );

        // Without marks, a range may be skipped only once its span is published, because readers may not ask again.
        let now = self.maintenance.member.clock().now();
        let has_marks = self.relies_on_marks();
        let may_skip = self.may_skip(&feed, &to) && (has_marks || feed.skips_until.is_some_and(|until| now < until));
        let is_published =
            may_skip && is_foremost && self.board.publish(self.spans(&to, quiet_ranges(&feed, &effects)));
        let skips = may_skip && (has_marks || is_published);

        let mut views = Vec::with_capacity(feed.views.len());
        let mut quiet = BTreeMap::new();
        let mut sent = Vec::new();
        for (view, effects) in feed.views.iter().zip(effects) {
            let from = feed.stored(view);
            if effects.is_empty() && from == to {
                views.push(view.clone());
            } else if effects.is_empty() && skips && self.is_whole_shard(view) {
                views.push(view.clone());
                quiet.insert(view.start.clone(), from.after);
            } else {
                let update =
                    ViewUpdate { view: view.bounds(), source: feed.source.bounds(), from, to: to.clone(), effects };
                sent.push(async move { (view, self.send(update).await) });
            }
        }

        let updates = sent.len();
        let mut lost = Vec::new();
        for (view, applied) in join_all(sent).await {
            if let Err(error) = &applied {
                tracing::debug!(view = self.entry.descriptor.name, %error, "a shard of a view did not apply an update");
            }
            match applied {
                Ok(true) => views.push(view.clone()),
                _ => lost.push(LostRange { view: view.clone(), source: feed.source.clone() }),
            }
        }
        ::metrics::counter!(metrics::VIEW_INTAKES).increment((updates - lost.len()) as u64);
        ::metrics::counter!(metrics::VIEW_INTAKES_REFUSED).increment(lost.len() as u64);

        self.join_halves(&mut views);
        let skips_until = if skips { feed.skips_until } else { Some(now + quiet_time(views.len())) };
        (ViewFeed { position: to, views, quiet, skips_until, ..feed }, lost)
    }

    /// Publishes the spans that a feed has so far. After a restart, they come from the delivery mark.
    pub(super) fn publish(&self, feed: &ViewFeed) {
        let quiet = |view: &KeyRange| Some(QuietRange { view: view.clone(), since: *feed.quiet.get(&view.start)? });
        // A span speaks of the whole shard, and after a merge a feed reads only one half.
        let ranges = feed.views.iter().filter_map(quiet).filter(|_| feed.source == self.range).collect();
        self.board.extend(self.spans(&feed.position, ranges));
    }

    fn spans(&self, upto: &Position, ranges: Vec<QuietRange>) -> QuietSpans {
        QuietSpans { source: self.range.clone(), upto: upto.after, ranges }
    }

    /// Whether skipped ranges of a feed need an update even if the source stays idle.
    pub(super) fn owes_updates(&self, feed: &ViewFeed) -> bool {
        let may_stay = self.relies_on_marks() && self.may_skip(feed, &feed.position);
        let mut skipped = feed.views.iter().filter(|view| feed.quiet.contains_key(&view.start));
        skipped.any(|view| !may_stay || !self.is_whole_shard(view))
    }

    /// False for a half of a merged shard. The shard stores the positions of both halves until they are equal.
    fn is_whole_shard(&self, view: &KeyRange) -> bool {
        let shard = self.entry.shards.locate(&view.start);
        view.start == shard.start && view.end == shard.end
    }

    /// Joins the adjacent ranges of each shard. Such ranges are never skipped, so they have stored the same position.
    fn join_halves(&self, views: &mut Vec<KeyRange>) {
        views.sort();
        views.dedup_by(|right, left| {
            let joins = left.end == right.start && right.start != self.entry.shards.locate(&right.start).start;
            if joins {
                left.end = right.end.clone();
            }
            joins
        });
    }

    /// Whether a page that leads to this position may skip ranges.
    pub(super) fn may_skip(&self, feed: &ViewFeed, to: &Position) -> bool {
        let directory = self.maintenance.member.directory();
        let keeps_history = directory.descriptor(self.table).is_some_and(|source| source.history_ms >= HISTORY_MS_MIN);
        // A reset range is at version zero, so no span may begin there.
        let is_between_versions =
            feed.position.after > Timestamp::ZERO && feed.position.step.is_none() && to.step.is_none();

        has_quiet_spans(&self.entry) && keeps_history && is_between_versions && feed.source == self.range
    }

    /// Sends one update, and returns whether it was applied.
    async fn send(&self, mut update: ViewUpdate) -> Result<bool> {
        let shards = &self.maintenance.shards;
        if planted::is(Bug::CursorBeforeRows)
            && !Box::pin(faults::advance_first(shards, &self.entry, &mut update)).await?
        {
            return Ok(false);
        }

        let anchor = update.view.0.clone();
        let command = ViewCommand::Update(update);
        let shard = self.entry.shards.locate(&anchor);
        self.maintenance.member.unless_down(shard, shards.send(&self.entry, &anchor, &command)).await
    }
}

/// The ranges of a feed that have no effects.
fn quiet_ranges(feed: &ViewFeed, effects: &[Vec<Bytes>]) -> Vec<QuietRange> {
    let ranges = feed.views.iter().zip(effects);
    let quiet = ranges.filter(|(_, effects)| effects.is_empty() || planted::is(Bug::EffectCountedAsEmpty));
    quiet.map(|(view, _)| QuietRange { view: view.clone(), since: feed.stored(view).after }).collect()
}

/// How long a feed with this many ranges may skip some of them.
fn quiet_time(ranges: usize) -> Duration {
    let time = QUIET_TIME_PER_RANGE.saturating_mul(u32::try_from(ranges).unwrap_or(u32::MAX));
    time.clamp(QUIET_TIME_MIN, QUIET_TIME_MAX)
}

/// Moves the watermarks over the last spans of a worker that has stopped. So a paused view shows how far it has come.
/// A range that has moved meanwhile refuses its update.
pub(super) async fn store_watermarks(maintenance: Arc<Maintenance>, view: TableId, spans: Arc<QuietSpans>) {
    let directory = maintenance.member.directory();
    let Some(entry) = directory.table(view).cloned() else { return };

    // The next worker of a running view continues at the mark.
    if has_quiet_spans(&entry) {
        return;
    }

    let sent = spans.ranges.iter().map(|range| {
        let update = ViewCommand::Update(ViewUpdate {
            view: range.view.bounds(),
            source: spans.source.bounds(),
            from: Position::after(range.since),
            to: Position::after(spans.upto),
            effects: Vec::new(),
        });
        let shards = &maintenance.shards;
        let entry = &entry;
        async move { shards.send(entry, &range.view.start, &update).await }
    });

    // After a failure, the next worker reads these changes again.
    join_all(sent).await;
}
