//! Leads a view to a stored goal, wave by wave, and stores the cut.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join_all;
use parking_lot::Mutex;
use tokio::sync::Semaphore;
use trivet_base::catalog::TableEntry;
use trivet_base::keyspace::Watermark;
use trivet_base::runtime::Instant;
use trivet_base::types::{Position, Result, ShardDescriptor, Timestamp, ViewCut};
use trivet_projection::{StepInput, StepKind, ViewPlan};
use trivet_shard::{RoundAction, RoundCommand};

use super::commands::{range_of, send};
use super::page::{AppliedPage, PageInput, RoundPageAsk};
use crate::membership::Member;
use crate::peers::ask::{ASK_TIMEOUT, HexBytes, Question, encode};
use crate::router::anchor_of;
use crate::views::time_share::TimeShare;

/// Maximum number of pages of one view that are in progress. Most key ranges need only one small page.
const PAGES_AT_ONCE: usize = 32;
/// The timeout of a page grows up to this, because a single document can take longer than an ordinary request.
const PAGE_TIMEOUT_MAX: Duration = Duration::from_secs(192);

/// The progress of a view towards a cut with the writes that its current cut lacks.
pub struct RoundProgress {
    /// When the driver first saw such a write, or failed.
    pub began: Instant,
    /// The work of the latest page, in the user's terms.
    pub activity: String,
    pub documents: usize,
    page_timeout: Duration,
}

impl RoundProgress {
    /// The progress before the first page.
    pub fn new(began: Instant) -> RoundProgress {
        RoundProgress { began, activity: "reading its tables".to_owned(), documents: 0, page_timeout: ASK_TIMEOUT }
    }
}

/// One attempt to finish a round. After a failure, the driver asks the shards what they have applied, and makes
/// another.
pub struct ViewRound<'a> {
    pub member: &'a Member,
    pub view: Arc<TableEntry>,
    pub plan: &'a ViewPlan,
    /// The cut from which the round begins; the default if it derives all rows.
    pub base: ViewCut,
    pub goal: ViewCut,
    /// The ranges of the view in ascending order, each with what it has applied in earlier attempts.
    pub sections: Vec<Watermark>,
    /// A version that covers the updates of those attempts.
    pub newest: Timestamp,
    pub progress: &'a Mutex<Option<RoundProgress>>,
}

/// The limits on the pages in progress.
struct PagePermits {
    all: Semaphore,
    /// For the key ranges that need many pages, so that they leave processor time to clients.
    further: Semaphore,
}

impl ViewRound<'_> {
    /// Returns the cut, once all shards have it.
    pub async fn finish(mut self) -> Result<ViewCut> {
        // A rebuild first stops the late updates of earlier rounds, and then deletes their rows.
        if self.goal.base == 0 && self.goal.number > 1 {
            send_to_each(self.member, &self.view, self.view.shards.iter().collect(), &self.goal, RoundAction::Fence)
                .await?;
            self.apply_wave(vec![PageInput::FormerRows]).await?;
        }
        for wave in self.plan.waves() {
            self.apply_wave(wave.into_iter().map(PageInput::Changes).collect()).await?;
        }

        // A view is empty as of its creation. So each cut must be later, even if the anchor's clock is behind.
        let created = self.member.directory().created(self.view.descriptor.id);
        let after = self.newest.max(self.goal.newest_version()).max(created.next());

        // Only the anchor chooses the version, so that two drivers publish the same cut.
        let anchor = anchor_of(&self.view);
        let action = RoundAction::Decide { after };
        let local =
            send(self.member, &self.view, RoundCommand { round: self.goal.clone(), view: range_of(anchor), action })
                .await?;

        let cut = ViewCut { local, ..self.goal };
        let others = self.view.shards.iter().filter(|shard| shard.id != anchor.id).collect();
        send_to_each(self.member, &self.view, others, &cut, RoundAction::Publish).await?;
        Ok(cut)
    }

    async fn apply_wave(&mut self, inputs: Vec<PageInput>) -> Result<()> {
        let nodes = self.member.directory().nodes().count();
        let permits = PagePermits { all: Semaphore::new(PAGES_AT_ONCE), further: Semaphore::new(nodes.max(2)) };

        let mut ranges = Vec::new();
        for input in inputs {
            for shard in input.table(self.member, &self.view)?.shards.iter() {
                for question in self.unapplied_ranges(input, shard) {
                    ranges.push(self.apply_range(shard.clone(), question, &permits));
                }
            }
        }

        let versions = try_join_all(ranges).await?;
        self.newest = versions.into_iter().fold(self.newest, Timestamp::max);
        Ok(())
    }

    /// Divides a shard of an input into key ranges that the same parts of the view lack.
    fn unapplied_ranges(&self, input: PageInput, shard: &ShardDescriptor) -> Vec<RoundPageAsk> {
        let first = input.recorded(&shard.start);
        let last = input.recorded(&shard.end);
        let parts = self.sections.iter().flat_map(|section| section.within(&first, &last));
        let bounds: BTreeSet<_> = parts.flat_map(|part| [part.start, part.end]).collect();

        let is_table = matches!(input, PageInput::Changes(StepInput::Table(_)));
        let after = if is_table { self.base.version_of(shard.table) } else { self.base.local };
        let ranges = bounds.iter().zip(bounds.iter().skip(1)).map(|(start, end)| {
            let lacking = self
                .sections
                .iter()
                .filter(|section| section.within(start, end)[0].position == Some(Position::BEGINNING));
            RoundPageAsk {
                view: self.view.descriptor.id,
                goal: self.goal.clone(),
                input,
                after,
                shard: shard.id,
                start: HexBytes(start.slice(1..)),
                end: HexBytes(end.slice(1..)),
                targets: lacking
                    .map(|section| (HexBytes(section.start.clone()), HexBytes(section.end.clone())))
                    .collect(),
            }
        });
        ranges.filter(|range| !range.targets.is_empty()).collect()
    }

    /// Applies all pages of a key range, and returns a version that covers their updates.
    async fn apply_range(
        &self,
        shard: Arc<ShardDescriptor>,
        mut question: RoundPageAsk,
        permits: &PagePermits,
    ) -> Result<Timestamp> {
        let mut page = self.apply_page(&shard, &question, permits).await?;
        let mut newest = page.newest;
        if page.next.is_none() {
            return Ok(newest);
        }

        // No reader waits for a view that is being built.
        let _further = permits.further.acquire().await;
        let clock = self.member.clock();
        let mut share = match self.goal.base {
            0 => TimeShare::beside_clients(clock, self.member.replicas()),
            _ => TimeShare::unlimited(clock),
        };

        while let Some(next) = page.next {
            share.pause(self.member.replicas()).await;
            self.note_activity(&shard, question.input);
            question.start = next;
            page = self.apply_page(&shard, &question, permits).await?;
            newest = newest.max(page.newest);
        }
        Ok(newest)
    }

    async fn apply_page(
        &self,
        shard: &ShardDescriptor,
        question: &RoundPageAsk,
        permits: &PagePermits,
    ) -> Result<AppliedPage> {
        let _permit = permits.all.acquire().await;
        let timeout = self.progress.lock().as_ref().map_or(ASK_TIMEOUT, |progress| progress.page_timeout);
        let began = self.member.clock().now();
        let page: Result<AppliedPage> =
            self.member.ask_shard_leader_for(shard, RoundPageAsk::KIND, encode(question), timeout).await;

        // While all nodes are alive, a timeout suggests that the page itself needs more time.
        let is_slow = || {
            self.member.clock().now() - began >= timeout
                && self.member.directory().nodes().all(|node| self.member.is_alive(node.id))
        };
        if let Some(progress) = &mut *self.progress.lock() {
            match &page {
                Ok(page) => progress.documents += page.documents,
                Err(_) if is_slow() => progress.page_timeout = (2 * timeout).min(PAGE_TIMEOUT_MAX),
                Err(_) => {}
            }
        }
        page
    }

    fn note_activity(&self, shard: &ShardDescriptor, input: PageInput) {
        let directory = self.member.directory();
        let activity = match input {
            PageInput::FormerRows => "deleting its former rows".to_owned(),
            PageInput::Changes(StepInput::Table(_)) => {
                format!("reading {}", directory.descriptor(shard.table).map_or("a table", |table| &table.name))
            }
            PageInput::Changes(StepInput::Step(number)) => match &self.plan.steps[number].kind {
                StepKind::Join { name, .. } | StepKind::Totals { name } => format!("applying join.{name}"),
                StepKind::DistinctValues => "counting distinct values".to_owned(),
                StepKind::Groups { .. } | StepKind::Visible => "sorting groups".to_owned(),
            },
        };

        if let Some(progress) = &mut *self.progress.lock() {
            progress.activity = activity;
        }
    }
}

/// Sends the same command to several shards of a view.
pub async fn send_to_each(
    member: &Member,
    view: &TableEntry,
    shards: Vec<&Arc<ShardDescriptor>>,
    round: &ViewCut,
    action: RoundAction,
) -> Result<()> {
    let mut sent = Vec::new();
    for shard in shards {
        sent.push(send(
            member,
            view,
            RoundCommand { round: round.clone(), view: range_of(shard), action: action.clone() },
        ));
    }
    try_join_all(sent).await.map(drop)
}
