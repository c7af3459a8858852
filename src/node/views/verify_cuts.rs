//! Chooses the cut at which a view with cuts is compared. Each step is compared with its own inputs at that cut.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::try_join_all;
use trivet_base::catalog::TableEntry;
use trivet_base::keyspace::{Part, Watermark};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::timeout;
use trivet_base::types::{Error, Position, Reason, Result, TableId, Timestamp, ViewCut};
use trivet_shard::{Shard, State};

use super::verify::{Comparison, ShardMoment};
use crate::peers::ask::ASK_TIMEOUT;
use crate::router::{SourceVersions, WantedCut, wake_driver};

/// Retry delay for a comparison of a view whose rows are being derived.
const BUILT_RETRY: Duration = Duration::from_millis(200);

impl Comparison {
    /// These shards at the oldest of their cuts, which all of them can show.
    pub(super) async fn moments_at_cut(&self, view: &TableEntry, shards: &[Arc<Shard>]) -> Result<Vec<ShardMoment>> {
        self.await_cut(view, shards).await;
        let deadline = self.member.clock().now() + ASK_TIMEOUT;
        try_join_all(shards.iter().map(|shard| shard.confirm(deadline))).await?;

        let states: Vec<_> = shards.iter().map(|shard| shard.state()).collect();
        let cut = states.iter().map(|state| &state.rounds.cut).min_by_key(|cut| cut.number);
        let Some(cut) = cut.filter(|_| !states.iter().any(|state| is_being_built(state))) else {
            let text = format!("{} is being built; try again in a moment", view.descriptor.name);
            return Err(Error::new(Reason::ViewBehind, text).with_retry_after(BUILT_RETRY));
        };

        // The steps read the view itself, so it counts as one more table.
        let mut versions = cut.tables.clone();
        versions.insert(view.descriptor.id, cut.local);
        let parts = versions.into_iter().map(|(table, at)| self.whole_table(table, at)).collect::<Result<Vec<_>>>()?;

        let moments = shards.iter().zip(&states).map(|(shard, state)| {
            let start: Bytes = state.start.clone();
            let end: Bytes = state.end.clone();
            let section = Watermark { start: start.clone(), end: end.clone(), parts: parts.clone() };
            ShardMoment { shard: shard.clone(), start, end, at: cut.local, sections: vec![section] }
        });
        Ok(moments.collect())
    }

    fn whole_table(&self, table: TableId, at: Timestamp) -> Result<Part> {
        let (start, end) = self.source(table)?.layout.table_range();
        Ok(Part { start, end, position: Some(Position::after(at)) })
    }

    /// Waits briefly for a cut with the acknowledged writes, and with the repairs of these shards. Only a round shows a
    /// repair to readers, and carries it to the later steps.
    pub(super) async fn await_cut(&self, view: &TableEntry, shards: &[Arc<Shard>]) {
        let is_running = view.descriptor.view.as_ref().is_some_and(|view| view.has_cuts() && !view.paused);
        if !is_running || shards.iter().any(|shard| is_being_built(&shard.state())) {
            return;
        }
        let written = shards.iter().map(|shard| shard.state().written.last()).max();
        let local = written.filter(|_| !planted::is(Bug::NoRoundAfterRepair)).unwrap_or_default();

        let reached = async {
            wake_driver(&self.member, view, WantedCut { local, ..WantedCut::default() }).await.ok()?;
            let versions = SourceVersions::request(&self.member, view, false).await.ok()?;
            let suffices = |cut: &ViewCut| cut.local >= local && versions.are_in(cut);
            for shard in shards {
                shard.applied().wait_for(|_| suffices(&shard.state().rounds.cut)).await.ok()?;
            }
            Some(())
        };
        // An older cut can be compared too, and the next comparison finds a repair that has not become visible.
        timeout(ASK_TIMEOUT, Box::pin(reached)).await;
    }
}

fn is_being_built(state: &State) -> bool {
    state.rounds.cut.number == 0 || state.rounds.goal.as_ref().is_some_and(|goal| goal.base == 0)
}
