//! Proves that a home may remove notices, and that a view may become local there.
//!
//! Both need the same proof: a source can make no further write without a new notice, and the view has applied the
//! writes so far. A notice needs it for its source, and a new view for all shards.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join_all;
use trivet_base::catalog::TableEntry;
use trivet_base::keyspace::{KeyRange, SlotRange, Watermark};
use trivet_base::runtime::Attempts;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{Result, ShardDescriptor, TableId};
use trivet_shard::{LocalViews, Notice, OwnerCommand, State};

use super::questions::{RevokeAsk, RevokedSource, ask_leaders};
use crate::membership::Member;
use crate::router::lagging_sources;
use crate::views::ViewShards;

/// How long a settlement waits for a view. The next one continues with the rest.
const VIEW_WAIT: Duration = Duration::from_secs(1);
/// Pause between two looks at the positions of a view.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// What a home wants to change.
pub(super) struct Settlement<'a> {
    pub member: &'a Member,
    pub views: &'a ViewShards,
    pub table: &'a TableEntry,
    /// The state of the home. It was read before any request.
    pub state: &'a State,
    /// The notices to remove.
    pub notices: Vec<Notice>,
    /// The local views that stay.
    pub kept: LocalViews,
    /// The views that should become local.
    pub added: LocalViews,
}

impl Settlement<'_> {
    /// The command for the part of the change that is proven. `None` if it would change nothing.
    pub async fn prove(self) -> Option<OwnerCommand> {
        let sources = self.revoke_permits().await;

        let mut lagging = BTreeSet::new();
        if !planted::is(Bug::NoticeRemovedEarly) {
            for &view in self.kept.keys() {
                lagging.extend(self.await_view(view, &sources).await);
            }
        }

        let mut views = self.kept.clone();
        if self.do_all_check_owner(&sources) {
            for (&view, &version) in &self.added {
                if planted::is(Bug::LocalBeforeFullProof) || self.await_view(view, &sources).await.is_empty() {
                    views.insert(view, version);
                }
            }
        }

        let ownership = &self.state.ownership;
        let is_noticed = |slots| ownership.notices.iter().any(|notice| notice.source.intersection(slots).is_some());
        let delivered = sources.iter().map(|source| (source.ownership.slots, source.ownership.generation));
        let delivered: Vec<_> = delivered.filter(|(slots, _)| is_noticed(*slots) && !lagging.contains(slots)).collect();

        let changes_state = !delivered.is_empty() || views != ownership.views;
        changes_state.then_some(OwnerCommand::Settle { seen: ownership.changes, delivered, views })
    }

    /// Asks the shards that the change concerns. Leaves out those that do not answer.
    async fn revoke_permits(&self) -> Vec<RevokedSource> {
        // A recovery from a lost quorum may have lost the notices of permits. Its time in milliseconds is greater than
        // every earlier generation, so revoking that number ends these permits once.
        let recovery = Some(self.member.last_recovery_ms()).filter(|&time_ms| time_ms > 0);

        let question = |shard: &Arc<ShardDescriptor>| {
            let slots = SlotRange::of_shard(shard);
            let naming = self.notices.iter().filter(|notice| notice.source.intersection(slots).is_some());
            let noticed = naming.map(|notice| notice.generation).max();
            let question = RevokeAsk { shard: shard.id, generation: noticed.max(recovery) };
            (noticed.is_some() || !self.added.is_empty()).then(|| (shard.clone(), question))
        };

        let questions = self.table.shards.iter().filter_map(question).collect();
        ask_leaders(self.member, questions).await.into_iter().flatten().collect()
    }

    fn do_all_check_owner(&self, sources: &[RevokedSource]) -> bool {
        let Some(path) = self.state.ownership.active_path() else { return false };
        sources.iter().all(|source| source.ownership.is_active(path.as_str()))
            && SlotRange::ALL.is_covered_by(sources.iter().map(|source| source.ownership.slots))
    }

    /// Waits until a view has applied the writes of these sources for the owners of the home. Returns the sources for
    /// which that is not proven.
    async fn await_view(&self, view: TableId, sources: &[RevokedSource]) -> Vec<SlotRange> {
        let mut lagging: Vec<_> =
            sources.iter().map(|source| (source.ownership.slots.keys(&self.table.layout), source.written)).collect();

        let mut attempts = Attempts::within(self.member.clock(), VIEW_WAIT, POLL_INTERVAL);
        while !lagging.is_empty() {
            let Some(view) = self.member.directory().table(view).cloned() else { break };
            if let Ok(sections) = self.sections_of(&view).await {
                lagging = lagging_sources(self.member, &view, lagging, &sections).await;
            }
            if !lagging.is_empty() && !attempts.wait_for_next().await {
                break;
            }
        }
        lagging.iter().map(|(keys, _)| SlotRange::of_keys(&keys.start, &keys.end)).collect()
    }

    /// The committed positions of a view in the slots of the home. Keys that a shard has given up in a split count as
    /// empty, so they lag.
    async fn sections_of(&self, view: &TableEntry) -> Result<Vec<Watermark>> {
        let keys = self.state.slots().keys(&view.layout);

        let mut requests = Vec::new();
        for shard in view.shards.overlapping(&keys.start, &keys.end) {
            let part = KeyRange::of_shard(shard).intersection(&keys).expect("the shard overlaps the keys");
            requests.push(async move {
                let answer = self.member.unless_down(shard, self.views.watermarks(view, &part.start)).await?;
                answer.sections(&part.start, &part.end)
            });
        }
        Ok(try_join_all(requests).await?.concat())
    }
}
