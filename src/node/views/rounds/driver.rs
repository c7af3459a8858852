//! Decides when the rounds of one view begin, and finishes those of earlier drivers.
//!
//! A driver stores nothing. After any failure it asks the shards where they are. The shards refuse what a former driver
//! sends late, so two drivers at a time only waste work.

use std::sync::Arc;
use std::time::Duration;

use futures::future::{join, try_join_all};
use parking_lot::Mutex;
use tokio::sync::watch;
use trivet_base::catalog::TableEntry;
use trivet_base::keyspace::Watermark;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Backoff, sleep, sleep_until};
use trivet_base::types::{Reason, Result, TableId, Timestamp, ViewCut};
use trivet_projection::ViewPlan;
use trivet_shard::{RoundAction, RoundCommand};

use super::commands::{RoundStatus, range_of, send};
use super::documents::entry_of;
use super::idle::await_write;
use super::round::{RoundProgress, ViewRound, send_to_each};
use crate::membership::Member;
use crate::router::{PIN_INTERVAL, PinAsk, SourceVersions, WantedCut, anchor_of};
use crate::views::projector::CompiledView;
use crate::views::{ChangeViewAsk, metrics};

/// Time between the beginnings of two rounds, unless a reader waits.
const ROUND_INTERVAL: Duration = Duration::from_millis(50);

/// The first and the longest pause after a failure. Each attempt asks all shards, which adds load to a troubled
/// cluster.
const RETRY_WAIT_MIN: Duration = Duration::from_millis(50);
const RETRY_WAIT_MAX: Duration = Duration::from_millis(500);

/// The driver of one view.
pub struct RoundDriver {
    member: Arc<Member>,
    view: TableId,
    pub wanted: watch::Sender<WantedCut>,
    /// `None` while the cut has all writes.
    pub progress: Mutex<Option<RoundProgress>>,
}

impl RoundDriver {
    /// A driver that does not run yet.
    pub fn new(member: Arc<Member>, view: TableId) -> RoundDriver {
        RoundDriver { member, view, wanted: watch::Sender::default(), progress: Mutex::default() }
    }

    /// Runs until its task is aborted. The driver of a paused view only keeps the history that the view needs.
    pub async fn run(self: Arc<Self>, is_paused: bool) {
        if is_paused {
            return self.keep_history().await;
        }
        join(self.keep_history(), self.drive_after_failures()).await;
    }

    async fn drive_after_failures(&self) {
        let mut backoff = Backoff::new(RETRY_WAIT_MIN, RETRY_WAIT_MAX);
        loop {
            let Err(error) = self.drive(&mut backoff).await;
            tracing::debug!(view = %self.view, %error, "a round of a view has failed; trying again");
            self.note_lag();
            if let Some(progress) = &mut *self.progress.lock() {
                progress.activity = format!("repeating a request that has failed ({})", error.message);
            }
            sleep(backoff.next()).await;
        }
    }

    /// Runs round after round until a request fails.
    async fn drive(&self, backoff: &mut Backoff) -> Result<std::convert::Infallible> {
        let member = &*self.member;
        let compiled = CompiledView::for_view(&*entry_of(member, self.view)?).await?;
        let plan = compiled.plan()?;
        let mut cut = self.recover(plan).await?;
        let mut wanted = self.wanted.subscribe();

        loop {
            if cut.number > 0 && cut.recovery_ms < member.last_recovery_ms() {
                cut = self.recover(plan).await?;
            }

            let began = member.clock().now();
            let view = entry_of(member, self.view)?;
            let repaired = wanted.borrow_and_update().local;
            let versions = SourceVersions::request(member, &view, false).await?;

            let needs_round = cut.number == 0 || repaired > cut.local || !versions.are_in(&cut);
            if needs_round {
                // The version of a table never goes back from one cut to the next.
                let snapshot = versions.into_snapshot()?;
                let tables = snapshot.into_iter().map(|(table, at)| (table, at.max(cut.version_of(table)))).collect();
                let recovery_ms = if cut.number == 0 { member.last_recovery_ms() } else { cut.recovery_ms };
                let goal =
                    ViewCut { number: cut.number + 1, base: cut.number, tables, local: Timestamp::ZERO, recovery_ms };

                self.begin(&view, &goal, cut.number, cut.number).await?;
                cut = ViewRound { newest: repaired, ..self.round(view, plan, &cut, goal) }.finish().await?;
            }

            *self.progress.lock() = None;
            backoff.reset();

            let has_writes = async {
                if !needs_round {
                    await_write(member, &cut).await;
                }
                sleep_until(began + ROUND_INTERVAL).await;
            };
            tokio::select! {
                biased;
                () = await_caller(&mut wanted, &cut) => {}
                () = has_writes => {}
            }
        }
    }

    /// Brings all shards to the same cut, and returns it.
    async fn recover(&self, plan: &ViewPlan) -> Result<ViewCut> {
        let member = &*self.member;
        let view = entry_of(member, self.view)?;

        // The anchor comes first. If another driver moves the other shards meanwhile, the anchor refuses this one.
        let anchor = RoundStatus::request(member, anchor_of(&view)).await?;
        let asked: Vec<_> = view.shards.iter().map(|shard| RoundStatus::request(member, shard)).collect();
        let statuses = try_join_all(asked).await?;
        let newest_round = statuses.iter().map(RoundStatus::newest_round).fold(anchor.newest_round(), u64::max);

        // A recovery can take acknowledged entries from any shard of the view or of its tables.
        if newest_round > 0 && anchor.goal.as_ref().unwrap_or(&anchor.cut).recovery_ms < member.last_recovery_ms() {
            return self.derive_again(view, plan, &anchor, newest_round).await;
        }

        let Some(goal) = anchor.goal.clone().filter(|_| !planted::is(Bug::SecondGoal)) else {
            let shards = view.shards.iter().zip(&statuses);
            let behind = shards
                .filter(|(_, status)| status.cut != anchor.cut || !status.is_uniform)
                .map(|(shard, _)| shard)
                .collect();
            send_to_each(member, &view, behind, &anchor.cut, RoundAction::Publish).await?;
            return Ok(anchor.cut);
        };

        // An earlier driver has stored this goal. Continue from what each shard has applied.
        let mut round = self.round(view.clone(), plan, &anchor.cut, goal);
        round.sections.clear();
        for (shard, status) in view.shards.iter().zip(&statuses) {
            round.sections.extend(status.sections(shard, &round.goal)?);
            round.newest = round.newest.max(status.last_timestamp);
        }

        match round.finish().await {
            Err(error) if error.reason == Reason::HistoryTrimmed => {
                self.derive_again(view, plan, &anchor, newest_round).await
            }
            finished => finished,
        }
    }

    /// Replaces the round by one that needs neither the history of the tables nor the rows of the view.
    async fn derive_again(
        &self,
        view: Arc<TableEntry>,
        plan: &ViewPlan,
        anchor: &RoundStatus,
        newest_round: u64,
    ) -> Result<ViewCut> {
        let tables = SourceVersions::request(&self.member, &view, false).await?.into_snapshot()?;
        let goal = ViewCut {
            number: newest_round + 1,
            base: 0,
            tables,
            local: Timestamp::ZERO,
            recovery_ms: self.member.last_recovery_ms(),
        };
        self.begin(&view, &goal, anchor.newest_round(), anchor.cut.number).await?;

        let name = &view.descriptor.name;
        ::metrics::counter!(metrics::VIEW_FELL_BEHIND).increment(1);
        tracing::warn!(
            view = name,
            "a view cannot continue from its cut, because history or a shard was lost; the view is being rebuilt"
        );
        let request = ChangeViewAsk { ready: Some(false), rebuilding: Some(true), ..ChangeViewAsk::of(name) };
        self.member.ask_system_leader(&request).await?;

        self.round(view, plan, &anchor.cut, goal).finish().await
    }

    /// Stores a goal in the anchor, unless the anchor has moved past the round and the cut that this driver has seen.
    async fn begin(&self, view: &TableEntry, goal: &ViewCut, seen_round: u64, seen_cut: u64) -> Result<()> {
        let action = RoundAction::Begin { seen_round, seen_cut };
        let command = RoundCommand { round: goal.clone(), view: range_of(anchor_of(view)), action };
        send(&self.member, view, command).await.map(drop)
    }

    /// A round of which no shard has applied anything.
    fn round<'a>(&'a self, view: Arc<TableEntry>, plan: &'a ViewPlan, cut: &ViewCut, goal: ViewCut) -> ViewRound<'a> {
        self.note_lag();
        let ranges = view.shards.iter().map(|shard| range_of(shard));
        let sections = ranges.map(|(start, end)| Watermark { start, end, parts: Vec::new() }).collect();
        let base = if goal.base == 0 { ViewCut::default() } else { cut.clone() };
        ViewRound {
            member: &self.member,
            view,
            plan,
            base,
            goal,
            sections,
            newest: Timestamp::ZERO,
            progress: &self.progress,
        }
    }

    fn note_lag(&self) {
        self.progress.lock().get_or_insert_with(|| RoundProgress::new(self.member.clock().now()));
    }

    /// Makes the tables keep the versions of the cut and of the goal.
    async fn keep_history(&self) {
        loop {
            let pins = self.pins().unwrap_or_default();
            if pins.0.is_empty() {
                sleep(ROUND_INTERVAL).await;
                continue;
            }
            join(pins.send_to_all(&self.member), sleep(PIN_INTERVAL)).await;
        }
    }

    fn pins(&self) -> Option<PinAsk> {
        let directory = self.member.directory();
        let state = self.member.replicas().get(anchor_of(directory.table(self.view)?).id)?.state();

        let mut pins = Vec::new();
        for (&table, &at) in state.rounds.goal.iter().chain([&state.rounds.cut]).flat_map(|cut| &cut.tables) {
            pins.extend(directory.table(table)?.shards.iter().map(|shard| (shard.id, at)));
        }
        Some(PinAsk(pins))
    }
}

/// Returns when another caller wants a version that the cut lacks.
async fn await_caller(wanted: &mut watch::Receiver<WantedCut>, cut: &ViewCut) {
    while wanted.changed().await.is_ok() {
        let WantedCut { tables, local } = *wanted.borrow_and_update();
        if tables > cut.newest_version() || local > cut.local {
            return;
        }
    }
}
