//! Reads the cut of a mirror.
//!
//! The runner writes each cut to a row of the table of links. A node *confirms* its knowledge by reading that row and
//! the catalog linearizably. It must read the catalog too, because after a promotion the last cut is no longer the
//! newest state. Readers that arrive during a confirmation share the next one.
//!
//! A background task confirms the cut for the readers that accept an older one. Without a quorum, it reads the row from
//! any replica. It sleeps unless the cluster answers at a cut.

use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join;
use trivet_base::runtime::{Instant, timeout_at};
use trivet_base::types::{Error, LINKS_TABLE, MirrorCut, MirrorRow, Rank, Read, ReadLevel, Reason, Result, Timestamp};

use super::cuts::KnownCut;
use super::entry_point::Router;
use super::roles::role_changes;
use super::routing::Context;
use super::source_cuts::MirrorCutAsk;

/// Pause between two confirmations in the background.
pub(crate) const CUT_RENEWAL_INTERVAL: Duration = Duration::from_millis(100);
/// Timeout of a read in the background.
const RENEWAL_TIMEOUT: Duration = Duration::from_secs(1);

impl Router {
    /// The local version of the confirmed cut. `None` if there is no cut, or if it lacks a requested table.
    pub(crate) async fn answer_mirror_cut(
        &self,
        question: MirrorCutAsk,
        deadline: Instant,
    ) -> Result<Option<Timestamp>> {
        let directory = self.member.directory();
        let row = directory.mirror().filter(|row| row.link == question.link).ok_or_else(role_changes)?;
        let known = self.confirmed_cut(row, self.member.clock().now(), deadline).await?;
        let complete = known.cut.filter(|cut| question.tables.iter().all(|table| cut.tables.contains_key(table)));
        Ok(complete.map(|cut| cut.local))
    }

    /// One round of the background task. Returns false if the cluster does not answer at a cut.
    pub(crate) async fn renew_cut(&self) -> bool {
        let directory = self.member.directory();
        let clock = self.member.clock();
        let Some(row) = directory.mirror().filter(|row| row.role.reads_at_cut()) else {
            self.cuts.learn(KnownCut::default(), clock.now());
            return false;
        };

        if self.confirmed_cut(row, clock.now(), clock.now() + RENEWAL_TIMEOUT).await.is_err()
            && let Err(error) = self.any_cut(row, clock.now() + RENEWAL_TIMEOUT).await
        {
            tracing::debug!(%error, "the cut could not be read; trying again");
        }
        true
    }

    /// Returns a cut that was confirmed at `since` or later.
    ///
    /// Errors: `CONFLICT` if the role has changed.
    pub(super) async fn confirmed_cut(&self, row: &MirrorRow, since: Instant, deadline: Instant) -> Result<KnownCut> {
        let recent = || self.cuts.newest_for(row).filter(|known| known.confirmed >= Some(since));
        if let Some(known) = recent() {
            return Ok(known);
        }

        // The reader that holds the lock may confirm a cut that serves this one too.
        let _confirming = timeout_at(deadline, self.cuts.confirming.lock()).await.ok_or_else(|| {
            Error::new(
                Reason::DeadlineExceeded,
                "the mirror's cut could not be read in time: see `trivet cluster status`",
            )
        })?;
        if let Some(known) = recent() {
            return Ok(known);
        }

        let requested_at = self.member.clock().now();
        let read = self.read_cut(row, ReadLevel::Linearizable, deadline);
        let (cut, ()) = try_join(read, self.confirm_role(row, deadline)).await?;
        Ok(self.cuts.learn(KnownCut { link: row.link, cut, confirmed: Some(requested_at) }, self.member.clock().now()))
    }

    /// Reads the cut from any replica.
    pub(super) async fn any_cut(&self, row: &MirrorRow, deadline: Instant) -> Result<KnownCut> {
        let cut = self.read_cut(row, ReadLevel::Any, deadline).await?;
        Ok(self.cuts.learn(KnownCut { link: row.link, cut, confirmed: None }, self.member.clock().now()))
    }

    async fn read_cut(&self, row: &MirrorRow, level: ReadLevel, deadline: Instant) -> Result<Option<Arc<MirrorCut>>> {
        let read = Read { keys: vec![row.cut_key()], level, any_replica: true };
        let values = match self.table(LINKS_TABLE, deadline).await {
            Ok(entry) => self.read(&entry, &read, Context::new(deadline, Rank::TOP)).await,
            Err(error) if error.reason == Reason::UnknownTable => Ok(Vec::new()),
            Err(error) => Err(error),
        };
        // The original error may name a leader, which the caller would mistake for its own shard's leader.
        let mut values = values.map_err(|error| {
            Error::new(Reason::NoQuorum, format!("the mirror's cut cannot be read: {}", error.message))
        })?;
        self.check_role(row)?;

        let Some(found) = values.pop().and_then(|answer| answer.body) else { return Ok(row.cut.clone().map(Arc::new)) };
        let cut = serde_json::from_slice::<MirrorCut>(&found.value).map_err(|error| {
            Error::internal(format!("the cut in {LINKS_TABLE} cannot be decoded ({error}): see `trivet mirror status`"))
        })?;
        Ok(Some(Arc::new(cut)))
    }
}
