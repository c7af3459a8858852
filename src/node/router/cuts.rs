//! What a node of a mirror knows about the cut.
//!
//! The runner writes each cut to a row of the table of links. A node *confirms* its knowledge by reading that row and the
//! catalog linearizably. The catalog belongs to it, because after a promotion the last cut is no longer the newest state.
//! Readers that arrive during a confirmation share the next one.
//!
//! A background task confirms the cut for the readers that accept an older one. Without a quorum, it reads the row from
//! any replica. It sleeps unless the cluster answers at a cut.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join;
use parking_lot::Mutex;
use tokio::sync::watch;
use trivet_base::runtime::{Instant, timeout_at};
use trivet_base::types::{
    Error, LINKS_TABLE, LinkId, MirrorCut, MirrorRow, Rank, Read, ReadLevel, Reason, Result, Timestamp,
};

use super::entry_point::Router;
use super::routing::Context;

/// Pause between two confirmations in the background.
pub(crate) const CUT_RENEWAL_INTERVAL: Duration = Duration::from_millis(100);
/// Timeout of a read in the background.
const RENEWAL_TIMEOUT: Duration = Duration::from_secs(1);
/// Number of cuts whose times a node remembers: those of about ten minutes.
const TIMES_MAX: usize = 1_200;

/// The newest cut that a node knows.
#[derive(Clone, Default)]
pub(super) struct KnownCut {
    /// The [`MirrorRow::link`] of the role for which the cut was read.
    pub link: LinkId,
    /// `None` before the first cut.
    pub cut: Option<Arc<MirrorCut>>,
    /// At this time, the cluster still had that role and no newer cut.
    pub confirmed: Option<Instant>,
}

impl KnownCut {
    /// The local version of the cut.
    pub fn version(&self) -> Option<Timestamp> {
        self.cut.as_ref().map(|cut| cut.local)
    }
}

/// The times of one cut.
pub(super) struct CutTimes {
    /// When this node learned of it. All its feeds were acknowledged before.
    pub learned: Instant,
    pub local: Timestamp,
    requested_ms: u64,
}

/// The cuts that a node knows.
#[derive(Default)]
pub(super) struct Cuts {
    /// Notifies only of another cut or role, not of each confirmation.
    newest: watch::Sender<KnownCut>,
    /// The recent cuts of the same role, oldest first.
    times: Mutex<VecDeque<CutTimes>>,
    /// Locked during a confirmation.
    confirming: tokio::sync::Mutex<()>,
}

impl Cuts {
    /// The newest cut that is known for this role.
    pub fn of(&self, row: &MirrorRow) -> Option<KnownCut> {
        Some(self.newest.borrow().clone()).filter(|known| known.link == row.link)
    }

    /// The [`MirrorCut::requested_ms`] of the newest cut that an answer contains.
    pub fn requested_ms(&self, is_contained: impl Fn(&CutTimes) -> bool) -> Option<u64> {
        self.times.lock().iter().rfind(|times| is_contained(times)).map(|times| times.requested_ms)
    }

    /// Waits for another cut or role.
    pub async fn changed(&self, seen: &KnownCut) {
        // The wait cannot fail, because `self` owns the sender.
        let _ = self.newest.subscribe().wait_for(|now| now.link != seen.link || now.version() > seen.version()).await;
    }

    /// Adds the result of a read, and returns all that is known then. Within a role, the cut never goes back.
    fn learn(&self, mut read: KnownCut, now: Instant) -> KnownCut {
        self.newest.send_if_modified(|known| {
            let mut times = self.times.lock();
            if known.link == read.link {
                read.confirmed = read.confirmed.max(known.confirmed);
                if read.version() < known.version() {
                    read.cut.clone_from(&known.cut);
                }
            } else {
                times.clear();
            }
            let is_new = known.link != read.link || known.version() != read.version();
            if let Some(cut) = read.cut.as_ref().filter(|_| is_new) {
                if times.len() == TIMES_MAX {
                    times.pop_front();
                }
                times.push_back(CutTimes { learned: now, local: cut.local, requested_ms: cut.requested_ms });
            }
            known.clone_from(&read);
            is_new
        });
        read
    }
}

impl Router {
    /// One round of the background task. Returns false if the cluster does not answer at a cut.
    pub(crate) async fn renew_cut(&self) -> bool {
        let (directory, clock) = (self.member.directory(), self.member.clock());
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
        let recent = || self.cuts.of(row).filter(|known| known.confirmed >= Some(since));
        if let Some(known) = recent() {
            return Ok(known);
        }
        let _confirming = timeout_at(deadline, self.cuts.confirming.lock()).await.ok_or_else(|| {
            Error::new(
                Reason::DeadlineExceeded,
                "the mirror's cut could not be read in time: see `trivet cluster status`",
            )
        })?;
        if let Some(known) = recent() {
            return Ok(known);
        }
        let asked = self.member.clock().now();
        let read = self.read_cut(row, ReadLevel::Linearizable, deadline);
        let (cut, ()) = try_join(read, self.confirm_role(row, deadline)).await?;
        Ok(self.cuts.learn(KnownCut { link: row.link, cut, confirmed: Some(asked) }, self.member.clock().now()))
    }

    /// Reads the cut from any replica.
    pub(super) async fn any_cut(&self, row: &MirrorRow, deadline: Instant) -> Result<KnownCut> {
        let cut = self.read_cut(row, ReadLevel::Any, deadline).await?;
        Ok(self.cuts.learn(KnownCut { link: row.link, cut, confirmed: None }, self.member.clock().now()))
    }

    async fn read_cut(&self, row: &MirrorRow, level: ReadLevel, deadline: Instant) -> Result<Option<Arc<MirrorCut>>> {
        let read = Read { keys: vec![row.cut_key()], level, any_replica: true };
        let values = match self.table(LINKS_TABLE, deadline).await {
            Ok(entry) => self.read(&entry, read, Context::new(deadline, Rank::TOP)).await,
            Err(error) if error.reason == Reason::UnknownTable => Ok(Vec::new()),
            Err(error) => Err(error),
        };
        // The original error may name a leader, which the caller would take for that of its shard.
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
