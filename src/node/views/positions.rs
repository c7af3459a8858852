//! Finds out where a worker continues for each range of its view, and resets the ranges that cannot continue.

use std::time::Duration;

use futures::future::{BoxFuture, FutureExt, join_all};
use trivet_base::keyspace::KeyRange;
use trivet_base::runtime::{random_u64, sleep};
use trivet_base::types::{Error, Position, Reason, Result, Step, Timestamp};
use trivet_shard::{Reset, ViewCommand};

use super::ChangeViewAsk;
use super::feed::{LostRange, ViewFeed};
use super::worker::{ViewWorker, WorkerEvent};

/// Interval at which the worker of a busy source checks the position of one skipped range.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

impl ViewWorker {
    /// After a pause, asks the view's shards which source positions these ranges have reached.
    pub(super) fn request_positions(
        &self,
        lost: Vec<LostRange>,
        pause: Duration,
    ) -> BoxFuture<'_, Result<WorkerEvent>> {
        async move {
            sleep(pause).await;

            let mut ranges = Vec::new();
            for LostRange { view, source } in &lost {
                for shard in self.entry.shards.overlapping(&view.start, &view.end) {
                    let view = KeyRange::of_shard(shard).intersection(view).expect("the shard overlaps the range");
                    ranges.push(LostRange { view, source: source.clone() });
                }
            }
            let answers = join_all(ranges.iter().map(|range| self.feeds_of(range))).await;

            let mut event = WorkerEvent::default();
            for (range, answer) in ranges.into_iter().zip(answers) {
                match answer {
                    Ok(feeds) => event.ready.extend(feeds),
                    Err(error) => {
                        let view = &self.entry.descriptor.name;
                        tracing::debug!(view, %error, "the position of a view's shard could not be read; trying again");
                        event.lost.push(range);
                    }
                }
            }
            Ok(event)
        }
        .boxed()
    }

    /// Returns once a skipped range has a position at which no quiet span begins.
    ///
    /// A late update of a former worker can leave a range in the middle of a search. This worker would notice that only
    /// at its next update of the range, which may never come, or once the source is idle.
    pub(super) async fn await_disturbed_range(&self) {
        // Check the ranges in turn, from a random one.
        let mut turn = random_u64() as usize;
        loop {
            let before = self.board.published().upto;
            sleep(CHECK_INTERVAL).await;

            let spans = self.board.published();
            if spans.upto == before || spans.ranges.is_empty() || !self.relies_on_marks() {
                continue;
            }

            turn = turn.wrapping_add(1);
            let quiet = &spans.ranges[turn % spans.ranges.len()];
            let feeds = self.feeds_of(&LostRange { view: quiet.view.clone(), source: self.range.clone() }).await;

            let is_plain = |feed: &ViewFeed| {
                feed.source == self.range && feed.position.step.is_none() && feed.position.after >= quiet.since
            };
            if feeds.is_ok_and(|feeds| !feeds.iter().all(is_plain)) && self.board.published().ranges.contains(quiet) {
                return;
            }
        }
    }

    /// The feeds of a range within one shard of the view. Each has one range, at its stored position or at the mark.
    async fn feeds_of(&self, LostRange { view, source }: &LostRange) -> Result<Vec<ViewFeed>> {
        // Read the marks first. A later mark could include an update that the answer lacks.
        let member = &self.maintenance.member;
        let marks = self.shard.state().delivery_marks.clone();

        let request = self.maintenance.shards.watermarks(&self.entry, &view.start);
        let answer = member.unless_down(self.entry.shards.locate(&view.start), request).await?;
        if view.start < answer.start || answer.end < view.end {
            return Err(Error::new(Reason::WrongEpoch, "the shard was split, which the catalog cache will soon show"));
        }

        let mut feeds = Vec::new();
        for section in answer.sections(&view.start, &view.end)? {
            let stored = section.within(&source.start, &source.end).into_iter();
            let marked =
                stored.flat_map(|part| marks.ahead_of(self.entry.descriptor.id, member.last_recovery_ms(), part));
            for (part, mark) in marked {
                let views = vec![KeyRange::new(section.start.clone(), section.end.clone())];
                let feed = ViewFeed::at(KeyRange::new(part.start, part.end), part.position.unwrap_or_default(), views);
                feeds.push(match mark {
                    Some(mark) => feed.quiet_until(mark),
                    None => feed,
                });
            }
        }
        Ok(feeds)
    }

    /// Marks the view as rebuilding, then resets the ranges that need trimmed changes.
    pub(super) async fn reset_trimmed_ranges(&self) -> Result<()> {
        let name = &self.entry.descriptor.name;
        let request = ChangeViewAsk { ready: Some(false), rebuilding: Some(true), ..ChangeViewAsk::of(name) };
        self.maintenance.member.ask_system_leader(&request).await?;

        for shard in self.entry.shards.iter() {
            let range = LostRange { view: KeyRange::of_shard(shard), source: self.shard.state().range() };
            let mut feeds = self.feeds_of(&range).await?;
            feeds.retain(|feed| self.is_trimmed(feed));

            for feed in feeds {
                let view = &feed.views[0];
                let expected = feed.stored(view);
                tracing::info!(view = name, shard = %shard.id, ?expected, "a range of a view is being reset");

                // Each command removes some rows. The last one finds no rows left, or finds that another worker has
                // finished the removal.
                let clear = ViewCommand::Reset(Reset { view: view.bounds(), source: feed.source.bounds(), expected });
                while !self.maintenance.shards.send(&self.entry, &view.start, &clear).await? {}
            }
        }
        Ok(())
    }

    /// Whether the source has trimmed versions that a feed needs.
    fn is_trimmed(&self, feed: &ViewFeed) -> bool {
        let source = self.shard.state();
        match feed.position {
            Position { step: Some(Step { upto, whole: true, .. }), .. } => upto < source.horizon,
            Position { after, .. } => {
                after > Timestamp::ZERO && after < source.trimmed.within(&feed.source.start, &feed.source.end)
            }
        }
    }

    /// Continues to remove the rows of ranges that are being reset. The worker that started the removal may have
    /// failed, but it had already marked the view as rebuilding.
    pub(super) async fn continue_reset(&self, feed: &ViewFeed) -> Vec<LostRange> {
        let cleared = feed.views.iter().map(|view| {
            let reset = Reset { view: view.bounds(), source: feed.source.bounds(), expected: feed.position.clone() };
            let clear = ViewCommand::Reset(reset);
            async move { self.maintenance.shards.send(&self.entry, &view.start, &clear).await }
        });

        for (view, cleared) in feed.views.iter().zip(join_all(cleared).await) {
            tracing::debug!(view = self.entry.descriptor.name, range = ?view, ?cleared, "removing rows of a view");
        }
        feed.views.iter().map(|view| LostRange { view: view.clone(), source: feed.source.clone() }).collect()
    }
}
