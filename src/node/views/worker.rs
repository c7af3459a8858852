//! Updates one view from one shard of a source, on the node that leads that shard.
//!
//! The ranges of a view may be at different positions in the source, because some have applied more changes than
//! others. Ranges at the same position need the same changes next, and form a *feed* ([`ViewFeed`]). A worker first
//! asks all shards of the view for their positions, which usually gives a single feed. In each step of a feed, the
//! worker reads one page of changes, computes their effects once, and sends each range the effects on its rows
//! (`delivery`).
//!
//! - The ranges that have applied these effects stay together in the feed, at the new position.
//! - A range may fail to apply them, because its shard has no leader, was split, or has already received them from
//!   another worker. After a pause, the worker asks for the position of the range again. Until the range has caught up
//!   with the others, it is a feed of its own.
//! - If one feed lags behind the others by less than a page, the others wait, so that the next page is read and
//!   projected only once, for all of them. If the feed lags more, or fails, the others continue without it.
//!
//! A new or reset range starts with the state of the source at one moment. It gets this state page by page, from the
//! last key to the first. Then it gets the changes since that moment.
//!
//! A worker that lags is throttled while clients use the source ([`Throttle`]). A worker that has caught up with a busy
//! source waits a short time between two pages, so that changes collect. The wait ends early if a reader needs these
//! changes in the view.
//!
//! Memory: each feed holds one page. The number of feeds is limited by the number of the view's shards, times the
//! number of parts of the source's range that have different positions.
//!
//! If the source has trimmed changes that the view needs, the worker marks the view as rebuilding in the catalog. Then
//! it resets the affected ranges: it removes their rows, and the ranges copy the source again from the beginning. If
//! the worker fails meanwhile, any worker that finds such a range continues the removal. Reads with a freshness
//! guarantee fail until the view has been compared with its sources again.

use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::future::{BoxFuture, FutureExt};
use futures::stream::FuturesUnordered;
use parking_lot::Mutex;
use trivet_base::catalog::TableEntry;
use trivet_base::keyspace::{KeyRange, Layout};
use trivet_base::runtime::{Instant, random_u64, sleep, sleep_until, yield_now};
use trivet_base::types::{Epoch, Error, Position, Reason, Result, TableId, Timestamp};
use trivet_client::bulk::is_history_gone;
use trivet_projection::BadDocuments;
use trivet_shard::Shard;

use super::attaching::{Attaching, HoldSchedule, Stepping};
use super::bad_documents::{STOPPED_WAIT, Stops};
use super::feed::{LostRange, ViewFeed, join};
use super::lag::WorkerProgress;
use super::marks::MarkSchedule;
use super::meter::LoadCounts;
use super::metrics;
use super::page::{ChangedRow, PageEffects};
use super::projector::CompiledView;
use super::shards::ViewShards;
use super::throttle::Throttle;
use crate::membership::Member;
use crate::membership::quiet_spans::WorkerBoard;
use crate::peers::ask::ASK_TIMEOUT;

/// Longest time that a step waits for changes. After it, the worker checks whether shards have changed. It also asks
/// the view for positions again: the worker of another source shard may have reset a range, and no change in this
/// source shows that.
const CHANGES_WAIT: Duration = Duration::from_secs(5);
/// Like [`CHANGES_WAIT`], while the view is being built.
const BUILDING_WAIT: Duration = Duration::from_millis(500);
/// Number of ranges whose positions a feed requests again after [`CHANGES_WAIT`]. They are chosen at random, so that
/// none is left out for long. Requesting all positions takes one request for each pair of a source shard and a view
/// shard. So a feed does that only while the view is being built; a view with reset ranges counts as being built.
const RECHECKED_RANGES: usize = 4;
/// Pause of a lagging feed while this node's replica of the source has not applied the feed's next changes yet.
const BEHIND_WAIT: Duration = Duration::from_millis(10);
/// Time between two steps while the writes carry their effects. A step then only renews the quiet spans.
const IN_STEP_WAIT: Duration = Duration::from_millis(50);
/// Pause after a failure.
const RETRY_WAIT: Duration = Duration::from_millis(100);
/// Pause after shards have changed.
const RANGE_WAIT: Duration = Duration::from_millis(20);
/// Pause after a failed attempt to reset ranges whose changes were trimmed.
const RESET_RETRY_WAIT: Duration = Duration::from_secs(5);

/// State shared by all workers of a node.
pub(super) struct Maintenance {
    pub member: Arc<Member>,
    pub shards: Arc<ViewShards>,
    pub stops: Arc<Stops>,
}

/// The context of a worker's feeds. It is replaced whenever the view, its shards or the source shard change.
pub(super) struct ViewWorker {
    pub(super) maintenance: Arc<Maintenance>,
    pub(super) entry: Arc<TableEntry>,
    /// The number of the source in the definition, its id, and the layout of its keys.
    pub(super) source: usize,
    pub(super) table: TableId,
    pub(super) layout: Layout,
    pub(super) shard: Arc<Shard>,
    pub(super) compiled: Arc<CompiledView>,
    /// Whether the view stops at bad documents.
    pub(super) stops: bool,
    /// The view contains the values that expire after this time; none if it is [`Timestamp::MAX`].
    pub(super) expiring_after: Timestamp,
    /// The range of the source shard when the worker began.
    pub(super) range: KeyRange,
    pub(super) board: Arc<WorkerBoard>,
    pub(super) marks: Mutex<MarkSchedule>,
    pub(super) attaching: Mutex<Attaching>,
    /// The position of the slowest feed.
    progress: WorkerProgress,
    throttle: Throttle,
}

/// Runs until the task is aborted, the view or the source is dropped, or this node no longer leads the shard.
pub(super) async fn run(
    maintenance: Arc<Maintenance>,
    view: TableId,
    source: usize,
    shard: Arc<Shard>,
    progress: WorkerProgress,
    board: Arc<WorkerBoard>,
) {
    let member = maintenance.member.clone();
    // Keeps the definition compiled between two iterations.
    let mut _in_use = None;
    let mut holds = HoldSchedule::default();
    loop {
        let Some(entry) = member.directory().table(view).cloned() else { return };
        let Some(table) = entry.descriptor.view.as_ref().and_then(|view| view.sources.get(source)) else { return };
        let table = *table;
        let Some(layout) = member.directory().table(table).map(|table| table.layout.clone()) else { return };

        let compiled = match CompiledView::for_view(&entry).await {
            Ok(compiled) => compiled,
            Err(error) => {
                tracing::error!(view = entry.descriptor.name, %error, "this node cannot use the definition of a view: replace the view by one with a valid definition");
                // If the definition or the edition changes, `workers` replaces this worker.
                sleep(RESET_RETRY_WAIT).await;
                continue;
            }
        };
        _in_use = Some(compiled.clone());

        // A merge may change `expiring_after`. It then also changes the epoch, and the work begins again.
        let epoch = shard.state().epoch;
        let Ok(expiring_after) = shard.keep_expired(member.clock().now() + ASK_TIMEOUT).await else {
            sleep(RETRY_WAIT).await;
            continue;
        };

        if pass_creation(&member, &shard).await.is_err() {
            sleep(RETRY_WAIT).await;
            continue;
        }

        let throttle = Throttle::new(member.clock().now(), LoadCounts::of_replica(&shard));
        let state = shard.state();
        let worker = ViewWorker {
            maintenance: maintenance.clone(),
            entry,
            source,
            table,
            layout,
            shard: shard.clone(),
            stops: compiled.definition.on_bad_document == BadDocuments::Stop,
            compiled,
            expiring_after,
            range: state.range(),
            marks: Mutex::default(),
            attaching: Mutex::new(Attaching::new(holds)),
            board: board.clone(),
            progress: progress.clone(),
            throttle,
        };

        let ended = tokio::select! {
            biased;
            ended = worker.work(epoch) => ended,
            () = worker.await_disturbed_range() => Ok(()),
        };
        holds = worker.attaching.lock().detach(member.clock().now());
        if !shard.is_leader() {
            // The new leader of the shard starts a worker of its own.
            return;
        }
        let Err(error) = ended else {
            // Shards or positions have changed, so request the positions again.
            sleep(RANGE_WAIT).await;
            continue;
        };
        worker.recover_from(&error).await;
    }
}

/// Gives an empty shard the version of its table's creation, so that the view gets its first position while it is
/// built. Otherwise the shard's first write would update every range of the view.
async fn pass_creation(member: &Member, shard: &Shard) -> Result<()> {
    let directory = member.directory();
    let state = shard.state();
    if state.last_timestamp > Timestamp::ZERO {
        return Ok(());
    }
    shard.pass(directory.created(state.table), member.clock().now() + ASK_TIMEOUT).await
}

/// The result of one of the worker's futures.
#[derive(Default)]
pub(super) struct WorkerEvent {
    /// The number of the step that has ended, if this is the result of a step.
    stepped: Option<u64>,
    /// Feeds that can continue.
    pub ready: Vec<ViewFeed>,
    /// Ranges whose positions must be requested.
    pub lost: Vec<LostRange>,
}

impl ViewWorker {
    /// Runs the feeds. Returns when the view, its shards or the source shard have changed, or with an error that
    /// affects all feeds.
    async fn work(&self, epoch: Epoch) -> Result<()> {
        let source = self.range.clone();
        let mut running: FuturesUnordered<BoxFuture<'_, Result<WorkerEvent>>> = FuturesUnordered::new();
        let mut in_flight: Vec<(u64, ViewFeed)> = Vec::new();
        let mut ready: Vec<ViewFeed> = Vec::new();
        let mut steps = 0;
        running.push(self.request_positions(
            vec![LostRange { view: self.entry.layout.table_range().into(), source }],
            Duration::ZERO,
        ));

        loop {
            let same_view = self.maintenance.member.directory().table(self.entry.descriptor.id).is_some_and(|now| {
                now.shards == self.entry.shards && now.descriptor.view == self.entry.descriptor.view
            });
            if !same_view || self.shard.state().epoch != epoch || !self.shard.is_leader() {
                return Ok(());
            }

            let lost = Vec::from_iter(ready.iter_mut().flat_map(|feed| self.pass_attached(feed)));
            if !lost.is_empty() {
                ready.retain(|feed| !feed.views.is_empty());
                running.push(self.request_positions(lost, RANGE_WAIT));
            }

            join(&mut ready);
            if let ([feed], true) = (&ready[..], running.is_empty()) {
                self.keep_attached(epoch, feed);
            }

            // Start the lagging feeds first, because the others wait for them.
            ready.sort_by_key(|feed| feed.position.after);
            let mut waiting = Vec::new();
            let goals: Vec<Timestamp> = ready.iter().map(|feed| feed.position.after).collect();
            for feed in std::mem::take(&mut ready) {
                let after = feed.position.after;
                if in_flight.iter().any(|(_, other)| other.position.after < after && !other.is_far_behind) {
                    waiting.push(feed);
                    continue;
                }

                // A feed reads only up to the next feed's position, so that the two can be joined there.
                let others = in_flight.iter().map(|(_, other)| other.position.after).chain(goals.iter().copied());
                let until = others.filter(|&other| other > after).min();
                steps += 1;
                in_flight.push((steps, feed.clone()));
                running.push(self.step(steps, feed, until).boxed());
            }
            ready = waiting;

            // Every other running future looks for lost ranges.
            let has_lost_ranges = running.len() > in_flight.len();
            let all_feeds = in_flight.iter().map(|(_, feed)| feed).chain(&ready);
            self.mark_delivery(epoch, all_feeds.clone(), has_lost_ranges);

            let positions = all_feeds.map(|feed| &feed.position);
            self.progress.note(positions.clone());
            self.pin(positions);

            // Several steps may need no wait at all, so let other tasks run.
            yield_now().await;
            // A feed that waits for a step which does not run would never continue.
            let feeds = in_flight.len();
            let futures = running.len();
            assert!(feeds <= futures, "{feeds} feeds count as running, but only {futures} steps and requests run");

            let Some(event) = running.next().await else {
                return Err(Error::internal("a view worker has no running steps; it is restarted"));
            };
            let event = event?;

            let before = in_flight.len();
            in_flight.retain(|(number, _)| Some(*number) != event.stepped);
            let ended = before - in_flight.len();
            assert!(
                ended == usize::from(event.stepped.is_some()),
                "step {:?} has ended for {ended} feeds",
                event.stepped
            );

            ready.extend(event.ready);
            if !event.lost.is_empty() {
                running.push(self.request_positions(event.lost, RETRY_WAIT));
            }
        }
    }

    /// Prepares the next start after an error that has ended all feeds: resets the ranges that need it, or pauses.
    async fn recover_from(&self, error: &Error) {
        if !is_history_gone(error) {
            let has_stopped = error.reason == Reason::ViewBehind;
            return sleep(if has_stopped { STOPPED_WAIT } else { RETRY_WAIT }).await;
        }

        ::metrics::counter!(metrics::VIEW_FELL_BEHIND).increment(1);
        let view = &self.entry.descriptor.name;
        tracing::warn!(view, shard = %self.shard.id(), %error, "a view needs changes that its source has already trimmed; the view is being rebuilt");

        if let Err(error) = self.reset_trimmed_ranges().await {
            tracing::warn!(view, %error, "a view could not be rebuilt yet; trying again");
            sleep(RESET_RETRY_WAIT).await;
        }
    }

    /// Whether the view is being built. Meanwhile it refuses reads with a freshness guarantee.
    fn is_building(&self) -> bool {
        self.entry.descriptor.view.as_ref().is_none_or(|view| !view.ready)
    }

    /// How long a step waits for changes.
    pub(super) fn changes_wait(&self) -> Duration {
        if self.is_building() { BUILDING_WAIT } else { CHANGES_WAIT }
    }

    /// While the view is being built, makes the source keep the history that the view has yet to read.
    fn pin<'a>(&self, positions: impl Iterator<Item = &'a Position>) {
        if !self.is_building() {
            return;
        }

        let from = |position: &Position| match &position.step {
            Some(step) if step.whole => step.upto,
            _ => position.after,
        };
        if let Some(oldest) = positions.map(from).filter(|from| *from > Timestamp::ZERO).min() {
            self.shard.pin_history(self.entry.descriptor.id, oldest);
        }
    }

    /// Pauses until `latest`, or until a reader waits for changes after the last page. That page was read at the time
    /// `read`, and ends with the version `after`.
    async fn pause_unless_awaited(&self, after: Timestamp, read: Instant, latest: Instant) {
        tokio::select! {
            biased;
            () = self.board.await_reader(after) => {}
            _ = self.shard.awaited().since(read, latest) => {}
        }
    }

    /// Reads one page for a feed and sends its effects to the view.
    async fn step(&self, number: u64, feed: ViewFeed, until: Option<Timestamp>) -> Result<WorkerEvent> {
        assert!(!feed.views.is_empty(), "step {number} is for a feed without ranges of the view");
        let mut event = WorkerEvent { stepped: Some(number), ..WorkerEvent::default() };
        if feed.position.is_removing() {
            event.lost = self.continue_reset(&feed).await;
            return Ok(event);
        }
        self.publish(&feed);

        let newest = self.shard.state().last_timestamp;
        let now = self.maintenance.member.clock().now();
        let mut page_settings =
            self.throttle.page_settings(now, LoadCounts::of_replica(&self.shard), &feed.position, newest);
        if let (Some(last), None, false) = (feed.read, until, feed.is_far_behind) {
            // This feed has caught up. Let changes collect, unless a reader or a writer waits for them.
            let latest = match self.stepping() {
                Stepping::Detached | Stepping::Behind => page_settings.gathers_until(last, feed.views.len()),
                Stepping::Awaited => last,
                Stepping::InStep => last + IN_STEP_WAIT,
            };
            self.pause_unless_awaited(feed.position.after, last, latest).await;
        }

        // The view may have the next changes already, also those that end the wait for a page.
        let began = self.maintenance.member.clock().now();
        let page = match self.attached_until(&feed) {
            Some(_) => None,
            None => Some(self.page(&feed, page_settings.limits, until).await?),
        };
        let Some((mut changes, mut to)) = page.filter(|_| self.attached_until(&feed).is_none()) else {
            event.ready.push(ViewFeed { is_far_behind: false, read: Some(began), ..feed });
            return Ok(event);
        };

        if changes.is_empty() && to == feed.position && !self.owes_updates(&feed) {
            if until.is_some() {
                // The previous leader of the source shard has already sent these changes to other ranges, but this
                // replica has not applied them yet.
                sleep(BEHIND_WAIT).await;
                event.ready.push(feed);
                return Ok(event);
            }

            // The source is idle. Check whether another worker has reset some ranges meanwhile.
            let some = if self.is_building() { usize::MAX } else { RECHECKED_RANGES };
            let (asked, rest) = feed.take_ranges(random_u64(), some);
            let mut event = self.request_positions(asked, Duration::ZERO).await?;
            event.stepped = Some(number);
            event.ready.extend(rest);
            return Ok(event);
        }

        let (effects, bad, count, is_full) = loop {
            let count = changes.len();
            let is_full = page_settings.is_full(count, changes.iter().map(ChangedRow::bytes).sum());
            let PageEffects { effects, bad, fitting } = self.project(changes, feed.views.clone()).await?;
            let Some(fitting) = fitting else { break (effects, bad, count, is_full) };
            // Each round has fewer changes, and a single change always fits.
            page_settings.limits.changes_max = fitting;
            (changes, to) = self.page(&feed, page_settings.limits, until).await?;
        };
        self.stop_at(bad).await?;

        let after = to.after;
        let (feed, lost) = self.deliver(feed, to, effects, until.is_none()).await;
        event.lost = lost;
        if !feed.views.is_empty() {
            event.ready.push(ViewFeed { is_far_behind: is_full, read: Some(began), ..feed });
        }

        if is_full {
            // Many changes are left. Pause, so that client requests can use the processor and the disk first.
            let now = self.maintenance.member.clock().now();
            let rested = now + self.throttle.pause(&page_settings, count, now - began);
            if page_settings.lags_after(after) {
                sleep_until(rested).await;
            } else {
                self.pause_unless_awaited(after, began, rested).await;
            }
        }
        Ok(event)
    }
}
