//! Computes one page of a round on the leader of an input's shard, and sends its effects to the view.

use std::sync::Arc;

use bytes::Bytes;
use futures::future::try_join_all;
use trivet_base::catalog::TableEntry;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Instant, random_u64, simulation};
use trivet_base::types::{Result, RowPair, ShardId, TableId, Timestamp, ViewCut};
use trivet_projection::{Effect, InputReader, StepInput, ViewPlan};
use trivet_shard::{RoundAction, RoundCommand, Shard, ShardSnapshots};
use trivet_storage::changes::Interval;

use super::commands::send;
use super::documents::{PAGE_TIME, entry_of, table_of};
use crate::membership::Member;
use crate::peers::ask::{HexBytes, Question};
use crate::views::metrics;
use crate::views::projector::CompiledView;

/// A page ends after this many changed documents, or this many bytes of effects. Its updates share log entries with the
/// writes of clients, which wait for them.
const PAGE_DOCUMENTS: usize = 512;
const PAGE_BYTES: usize = 512 << 10;

/// What a page reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub enum PageInput {
    /// The changed documents of an input.
    Changes(StepInput),
    /// All rows of the view, to delete them before they are derived again.
    FormerRows,
}

impl PageInput {
    /// The key under which shards record this encoded key of the input. All steps have the same range of keys.
    pub(super) fn recorded(self, key: &[u8]) -> Bytes {
        let input = match self {
            PageInput::Changes(StepInput::Table(_)) => 0,
            PageInput::Changes(StepInput::Step(number)) => 1 + number as u8,
            PageInput::FormerRows => u8::MAX,
        };
        [&[input], key].concat().into()
    }

    /// The current entry of the table that stores the input.
    pub(super) fn table(self, member: &Member, view: &TableEntry) -> Result<Arc<TableEntry>> {
        match self {
            PageInput::Changes(input) => table_of(member, view, input),
            PageInput::FormerRows => entry_of(member, view.descriptor.id),
        }
    }
}

/// Asks the leader of an input's shard to apply the first page of a key range to the view.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct RoundPageAsk {
    pub(super) view: TableId,
    pub(super) goal: ViewCut,
    pub(super) input: PageInput,
    /// The version of the input at the cut from which the round begins.
    pub(super) after: Timestamp,
    pub(super) shard: ShardId,
    pub(super) start: HexBytes,
    pub(super) end: HexBytes,
    /// The ranges of the view that lack this key range, in ascending order.
    pub(super) targets: Vec<(HexBytes, HexBytes)>,
}

impl Question for RoundPageAsk {
    const KIND: &'static str = "round_page";
    type Answer = AppliedPage;
}

/// The answer to a [`RoundPageAsk`].
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct AppliedPage {
    /// The key at which the range continues; `None` at its end.
    pub(super) next: Option<HexBytes>,
    /// The latest version that the page has read or written.
    pub(super) newest: Timestamp,
    pub(super) documents: usize,
}

/// A page while it is computed.
struct PageWork {
    reader: InputReader<ShardSnapshots>,
    effects: Vec<Effect>,
    bytes: usize,
    documents: usize,
    bad_documents: u64,
}

impl PageWork {
    fn add(&mut self, plan: &ViewPlan, input: PageInput, document: &RowPair) {
        let effects = match input {
            PageInput::Changes(input) => {
                let projected = plan.effects(input, document);
                self.bad_documents += u64::from(projected.bad.is_some());
                projected.effects
            }
            PageInput::FormerRows => Vec::from_iter(ViewPlan::deletion_of(&document.key)),
        };
        self.documents += 1;
        self.bytes += effects.iter().map(Effect::bytes).sum::<usize>();
        self.effects.extend(effects);
    }
}

impl RoundPageAsk {
    /// Computes the page, and waits until its targets have applied it.
    ///
    /// Errors: `HISTORY_TRIMMED` if the round cannot reach its goal any more.
    pub(super) async fn answer(
        &self,
        member: &Member,
        view: &TableEntry,
        compiled: &CompiledView,
        deadline: Instant,
    ) -> Result<AppliedPage> {
        let shard = member.hosted(self.shard)?;
        let plan = compiled.plan()?;
        let upto = self.reach_goal(&shard, deadline).await?;

        let unchanged = AppliedPage { next: None, newest: upto, documents: 0 };
        if matches!(self.input, PageInput::Changes(input) if !plan.reads(input)) {
            return Ok(unchanged);
        }

        shard.hold_recent_changes(if self.goal.base == 0 { upto } else { self.after });
        let range = (self.start.0.clone(), self.end.0.clone());
        let snapshots = shard.snapshots(&range, Interval { after: self.after, upto }, deadline).await?;
        // A range that begins inside the shard may continue the fan-out of a changed match before it.
        if snapshots.are_equal() && range.0 == shard.state().start {
            return shard.check_history(&range.0, &range.1, Timestamp::ZERO).map(|()| unchanged);
        }

        let layout = self.input.table(member, view)?.layout.clone();
        let reader = match self.input {
            PageInput::Changes(input) => InputReader::new(plan, input, layout, range, snapshots),
            PageInput::FormerRows => InputReader::of_rows(layout, range, snapshots),
        };
        let work = self.compute(member, compiled, reader).await?;

        // If the shard has trimmed either version meanwhile, the effects may be wrong and must not be sent.
        shard.check_history(&self.start.0, &self.end.0, self.after)?;
        shard.check_history(&self.start.0, &self.end.0, upto)?;

        let next = work.reader.position().cloned();
        let written = self.deliver(member, view, work.effects, next.as_ref()).await?;
        if work.bad_documents > 0 {
            ::metrics::counter!(metrics::VIEW_BAD_DOCUMENTS, "view" => view.descriptor.name.clone())
                .increment(work.bad_documents);
        }
        Ok(AppliedPage { next: next.map(HexBytes), newest: written.max(upto), documents: work.documents })
    }

    /// Returns the version at which the shard has the input's rows for the goal.
    async fn reach_goal(&self, shard: &Shard, deadline: Instant) -> Result<Timestamp> {
        if !shard.is_leader() {
            return Err(shard.not_leader());
        }

        if !matches!(self.input, PageInput::Changes(StepInput::Table(_))) {
            // The earlier waves have completed the step, and nothing changes it until the next round.
            shard.confirm(deadline).await?;
            return Ok(shard.state().last_timestamp);
        }

        shard.keep_expired(deadline).await?;
        let goal = self.goal.version_of(shard.state().table);
        if planted::is(Bug::IdleShardNotRaised) {
            return Ok(goal.min(shard.state().last_timestamp));
        }
        shard.pass(goal, deadline).await?;
        Ok(if planted::is(Bug::RoundPassesGoal) { shard.state().last_timestamp } else { goal })
    }

    async fn compute(
        &self,
        member: &Member,
        compiled: &CompiledView,
        reader: InputReader<ShardSnapshots>,
    ) -> Result<PageWork> {
        let plan = compiled.plan()?.clone();
        let input = self.input;
        let clock = member.clock().clone();
        let until = clock.now() + PAGE_TIME;
        // The small tables of a simulation need several pages too.
        let documents_max = if simulation::active() { 1 << (random_u64() % 6) } else { PAGE_DOCUMENTS };

        let step = move |work: &mut PageWork| {
            for document in work.reader.advance()? {
                work.add(&plan, input, &document);
            }
            let has_space = work.documents < documents_max && work.bytes < PAGE_BYTES && clock.now() < until;
            let has_more = has_space && work.reader.position().is_some();
            if !has_more {
                work.effects = ViewPlan::fold(std::mem::take(&mut work.effects));
            }
            Ok(has_more)
        };
        let work = PageWork { reader, effects: Vec::new(), bytes: 0, documents: 0, bad_documents: 0 };
        compiled.repeat(member.clock(), work, step).await
    }

    /// Sends each target its effects, and returns the latest version that they have got.
    async fn deliver(
        &self,
        member: &Member,
        view: &TableEntry,
        effects: Vec<Effect>,
        next: Option<&Bytes>,
    ) -> Result<Timestamp> {
        let mut by_target = vec![Vec::new(); self.targets.len()];
        for effect in effects {
            let key = view.layout.encode(&[b"{", &effect.tag[..], b"}"].concat());
            let place = self.targets.partition_point(|(_, end)| end.0 <= key);
            if self.targets.get(place).is_some_and(|(start, _)| start.0 <= key) {
                by_target[place].push(effect.encode());
            }
        }

        // The next driver repeats a page for the targets that have not recorded it. That is cheap for a last page, but
        // a repeated deletion of former rows would delete new ones.
        let all_record = next.is_some() || self.input == PageInput::FormerRows;
        let input = (self.input.recorded(&self.start.0), self.input.recorded(next.unwrap_or(&self.end.0)));
        let keeps_new_rows = matches!(self.input, PageInput::Changes(StepInput::Step(_)));
        let mut updates = Vec::new();
        for ((start, end), effects) in self.targets.iter().zip(by_target) {
            if all_record || !effects.is_empty() {
                let action = RoundAction::Update { input: input.clone(), effects, keeps_new_rows };
                let command = RoundCommand { round: self.goal.clone(), view: (start.0.clone(), end.0.clone()), action };
                updates.push(send(member, view, command));
            }
        }

        let versions = try_join_all(updates)
            .await
            .inspect_err(|_| ::metrics::counter!(metrics::VIEW_INTAKES_REFUSED).increment(1))?;
        ::metrics::counter!(metrics::VIEW_INTAKES).increment(versions.len() as u64);
        Ok(versions.into_iter().max().unwrap_or_default())
    }
}
