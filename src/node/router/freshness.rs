//! Determines how old a replica of a view is, and waits until it is fresh enough for a read.
//!
//! A view is a copy of its sources, so the sources prove its age. The node notes the time and requests the newest
//! version of every shard of every source, confirmed by a quorum. The result is a [`Proof`]. When a replica of a shard
//! of the view has applied all these versions, it contains every write that was acknowledged before the request. The
//! age of the replica is then the time since the request. This holds for leaders and followers, so any replica can give
//! a linearizable answer if the proof was requested after the read arrived. No clock of another node is involved.
//!
//! A range of the view gets no update for changes that leave it as it is. A reader that finds its replica behind
//! therefore asks the view's workers which versions the replica really lacks (`view_spans`).
//! A replica that shares its log with the source reads the delivery mark there instead.
//!
//! A read of one owner's rows in a local view needs proofs over only a few shards, usually one (`local_views`).
//!
//! Reads share requests. While a request is in flight, newly arriving reads wait for the next one, and then all use its
//! result.
//!
//! If links feed the sources, a proof also shows the source age of the replicas that have reached it (`source_age`).

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::FutureExt;
use futures::future::try_join_all;
use parking_lot::Mutex;
use trivet_base::catalog::TableEntry;
use trivet_base::keyspace::{KeyRange, SlotRange, Watermark};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Instant, sleep, spawn, timeout_at};
use trivet_base::types::{Error, ReadLevel, Reason, Result, Slot, TableId, Timestamp, ViewDescriptor};
use trivet_shard::Shard;

use super::anchor::{WantedCut, wake_driver};
use super::local_views::OwnerRead;
use super::metrics::ProofCounters;
use super::source_age::is_fed;
use super::source_versions::{SourceVersions, keys_in};
use super::view_lags::{SourceLag, behind, lags_by_source, paused};
use super::view_proofs::{Proof, ProofPurpose, has_reached, sections};
use super::view_recovery::predates_recovery;
use super::view_spans::{SpanCollector, UPDATE_WAIT, has_quiet_spans};
use super::view_state::{KnownView, ViewProofs};
use crate::membership::Member;
use crate::peers::ask::ASK_TIMEOUT;

/// Maximum age of the newest proof while a view is read at level `any`. Such a read reports the age that a proof shows.
/// Without regular new proofs, the reported age would be much greater than the real one.
const ANY_AGE_PROVEN: Duration = Duration::from_millis(100);
/// Shortest time between two proofs in the background. With their timeout, it bounds the number of their tasks.
const MEASUREMENT_INTERVAL_MIN: Duration = Duration::from_millis(10);
/// Retry delay for clients that read a view while it is being built.
const BUILT_RETRY: Duration = Duration::from_secs(1);
/// How long a read waits for a follower to catch up.
const FOLLOWER_WAIT: Duration = Duration::from_millis(300);
/// Pause between two attempts to query the sources.
const RETRY_WAIT: Duration = Duration::from_millis(50);
/// A read is answered, or refused with the reason, this long before the caller's deadline.
const HEADROOM: Duration = Duration::from_millis(50);
/// After the answer of a home has called for a proof over all sources, reads skip the home for this long.
const HOME_SKIPPED: Duration = Duration::from_millis(250);

/// The proofs of all views that this node has read.
pub struct Freshness {
    member: Arc<Member>,
    views: Mutex<HashMap<TableId, Arc<KnownView>>>,
    counters: ProofCounters,
}

/// One read of a replica of a view.
struct ViewRead<'a> {
    entry: &'a TableEntry,
    shard: &'a Shard,
    /// The proofs over all sources.
    whole: &'a Arc<ViewProofs>,
    owner: Option<OwnerRead<'a>>,
}

impl ViewRead<'_> {
    /// The latest time for which the kept proofs show that the replica has every earlier write that the read concerns.
    fn proven_time(&self) -> Option<Instant> {
        let locally = self.owner.as_ref().and_then(|owner| owner.proven_time(self.shard));
        self.whole.kept.newest_within(self.shard).max(locally)
    }
}

/// The proof that a read waits for.
#[derive(Clone, Copy)]
struct NeededProof {
    /// A proof that another read has requested since this time is new enough.
    since: Instant,
    /// The replica needs the versions of the proof only up to this one.
    upto: Timestamp,
    /// Whether the replica led its shard when the read began.
    leads: bool,
    deadline: Instant,
}

/// How a replica can answer a read of a view.
#[derive(Clone, Copy, Debug)]
pub struct ReachedLevel {
    /// The level at which to read the replica.
    pub level: ReadLevel,
    /// The replica contains every write to the sources acknowledged before this time. `None` if no such time is known.
    pub proven: Option<Instant>,
    /// The replica contains every change that the sources of links had committed at this time.
    pub source_time: Option<Instant>,
}

impl Freshness {
    /// Creates a `Freshness` without proofs.
    pub fn new(member: Arc<Member>) -> Freshness {
        Freshness { member, views: Mutex::default(), counters: ProofCounters::look_up() }
    }

    /// Waits until a replica of a view can answer a read at this level. If the read names the `slot` of all its rows,
    /// only these need to be fresh.
    ///
    /// Errors: `VIEW_BEHIND`, which names the sources that the view lags behind; `TOO_STALE`, which names the leader,
    /// if a follower does not catch up in time.
    pub async fn reach_rows(
        self: &Arc<Self>,
        entry: &TableEntry,
        view: &ViewDescriptor,
        shard: &Shard,
        slot: Option<Slot>,
        level: ReadLevel,
        deadline: Instant,
    ) -> Result<ReachedLevel> {
        let predates_recovery = predates_recovery(&self.member, entry, shard);
        let ready = (view.ready && !predates_recovery) || matches!(level, ReadLevel::Any | ReadLevel::AsOf(_));
        if !ready && view.paused {
            return Err(paused(&entry.descriptor.name).with_retry_after(BUILT_RETRY));
        }
        if !ready {
            let text = format!("{} is being built; `trivet view describe` shows the progress", entry.descriptor.name);
            return Err(Error::new(Reason::ViewBehind, text).with_retry_after(BUILT_RETRY));
        }

        if matches!(level, ReadLevel::AsOf(_)) || predates_recovery {
            return Ok(ReachedLevel { level, proven: None, source_time: None });
        }

        let known = self.known_view(entry.descriptor.id);
        if known.repaired.may_be_ahead_of(&self.member, entry, shard) {
            if level == ReadLevel::Any {
                return Ok(ReachedLevel { level, proven: None, source_time: None });
            }
            Box::pin(shard.catch_up(deadline, false)).await?;
        }

        let is_fed = is_fed(&self.member.directory(), entry);
        if is_fed && level != ReadLevel::Linearizable && view.ready && !view.paused {
            Box::pin(self.renew_source_age(entry, &known, shard, deadline)).await;
        }

        let owner = slot.and_then(|slot| OwnerRead::new(&self.member.directory(), entry, &known, slot));
        let proven = self.reach_level(&ViewRead { entry, shard, whole: &known.whole, owner }, level, deadline).await?;
        let source_time = proven.filter(|_| is_fed).and_then(|proven| known.whole.kept.source_time(proven));
        Ok(ReachedLevel { level: ReadLevel::Any, proven, source_time })
    }

    /// Keeps the proofs recent, also if the reads allow a great age. An old proof would overstate the source age.
    async fn renew_source_age(
        self: &Arc<Self>,
        entry: &TableEntry,
        known: &KnownView,
        shard: &Shard,
        deadline: Instant,
    ) {
        let now = self.member.clock().now();
        let Some(until) = known.reads.lock().wait_until(now, deadline) else {
            return self.prove_in_background(entry, &known.whole, ANY_AGE_PROVEN);
        };

        let since = now.checked_sub(ANY_AGE_PROVEN).unwrap_or(now);
        if known.whole.kept.newest_within(shard).is_some_and(|requested_at| requested_at >= since) {
            return;
        }

        let requested = self.sources_since(entry, &known.whole, since, ProofPurpose::WaitingReader);
        if let Some(Ok(proof)) = timeout_at(until, requested).await {
            timeout_at(until, self.reach_proof(entry, &known.whole.spans, &proof, shard, Timestamp::MAX)).await;
        }
    }

    /// Waits until the replica is as fresh as the level requires, and returns [`ReachedLevel::proven`].
    async fn reach_level(
        self: &Arc<Self>,
        read: &ViewRead<'_>,
        level: ReadLevel,
        deadline: Instant,
    ) -> Result<Option<Instant>> {
        let now = self.member.clock().now();
        let deadline = deadline.checked_sub(HEADROOM).map_or(now, |latest| latest.max(now));
        // A follower may be cut off from its leader, so do not wait long for it. The leader has the newest rows of the
        // view.
        let leads = read.shard.is_leader();
        let deadline = if leads { deadline } else { deadline.min(now + FOLLOWER_WAIT) };

        // Most reads end here, because an existing proof suffices.
        let mut need = NeededProof { since: now, upto: Timestamp::MAX, leads, deadline };
        match level {
            ReadLevel::AsOf(_) => return Ok(None),
            ReadLevel::Any => {
                self.prove_for_later_reads(read, ANY_AGE_PROVEN);
                return Ok(read.proven_time());
            }
            ReadLevel::MaxAge(age) => {
                // Request the next proof when half of the allowed age has passed, so that later reads need not wait.
                self.prove_for_later_reads(read, age / 2);
                let proven = read.proven_time();
                if proven.is_some_and(|requested_at| now.saturating_duration_since(requested_at) <= age) {
                    return Ok(proven);
                }
                need.since = now.checked_sub(age).unwrap_or(now);
            }
            ReadLevel::AtLeast(token) => {
                let sources = self.ranges_of_sources(read.entry);
                if sources.is_some_and(|sources| has_applied(read.shard, &sources, token.timestamp)) {
                    return Ok(read.proven_time());
                }
                need.upto = token.timestamp;
            }
            ReadLevel::Linearizable => {}
        }

        let requested_at = match self.reach_locally(read, need).await? {
            Some(requested_at) => requested_at,
            None => self.reach_sources(read, read.whole, need).await?.requested_at,
        };

        // If the replica has applied only some of the versions of this proof, this proof does not show the age of the
        // replica, but an older one may.
        Ok((need.upto == Timestamp::MAX).then_some(requested_at).or_else(|| read.proven_time()))
    }

    /// Proves a read by its owner's home and the sources that the notices name. Returns when the oldest of these proofs
    /// was requested, or `None` if the read needs a proof over all sources.
    async fn reach_locally(&self, read: &ViewRead<'_>, need: NeededProof) -> Result<Option<Instant>> {
        let Some(owner) = &read.owner else { return Ok(None) };
        let is_recent = |proof: &Arc<Proof>| proof.requested_at + HOME_SKIPPED > self.member.clock().now();
        if owner.home.kept.newest().filter(is_recent).is_some_and(|proof| owner.noticed_sources(&proof).is_none()) {
            return Ok(None);
        }

        let home = self.reach_sources(read, &owner.home, need).await?;
        let Some(noticed) = owner.noticed_sources(&home) else { return Ok(None) };

        if !owner.has_settled_writes(&home, read.shard) {
            let caught_up = Box::pin(read.shard.catch_up(need.deadline, false)).await;
            caught_up.map_err(|error| if need.leads { error } else { self.too_late(read, need, None) })?;
        }
        let waits: Vec<_> = noticed.iter().map(|source| self.reach_sources(read, source, need)).collect();
        let others = try_join_all(waits).await?;
        if !owner.is_filled(read.shard) {
            return Ok(None);
        }

        self.counters.local_reads.increment(1);
        Ok(others.iter().chain([&home]).map(|proof| proof.requested_at).min())
    }

    /// Gets a proof over one part of the sources, and waits until the replica has reached it.
    async fn reach_sources(&self, read: &ViewRead<'_>, proofs: &ViewProofs, need: NeededProof) -> Result<Arc<Proof>> {
        let requested = self.sources_since(read.entry, proofs, need.since, ProofPurpose::WaitingReader);
        let proof = timeout_at(need.deadline, requested).await.ok_or_else(|| self.too_late(read, need, None))??;

        let reached = self.reach_proof(read.entry, &proofs.spans, &proof, read.shard, need.upto);
        if timeout_at(need.deadline, reached).await != Some(true) {
            return Err(self.too_late(read, need, Some(&proof)));
        }
        Ok(proof)
    }

    /// The error of a read whose replica has not become fresh enough.
    fn too_late(&self, read: &ViewRead<'_>, need: NeededProof, proof: Option<&Proof>) -> Error {
        let name = &read.entry.descriptor.name;
        if read.shard.has_ended() {
            return Error::new(Reason::ShardNotHere, format!("this replica of {name} has ended: repeat the request"));
        }
        if need.leads {
            return behind(&self.member.directory(), read.entry, read.shard, proof);
        }

        let text = format!("this replica of {name} did not catch up in time: read from its leader");
        Error::new(Reason::TooStale, text).with_leader(read.shard.leader().map(|(_, node)| node))
    }

    /// Waits until the replica has [reached](Proof::is_reached_by) the proof. False if the replica ends before.
    async fn reach_proof(
        &self,
        entry: &TableEntry,
        spans: &SpanCollector,
        proof: &Proof,
        shard: &Shard,
        upto: Timestamp,
    ) -> bool {
        let mut applied = shard.applied();
        let has_spans = has_quiet_spans(entry);
        let mut is_complete = spans.share_with(proof);
        let mut collecting = None;

        loop {
            applied.borrow_and_update();
            if proof.is_reached_by(&sections(&shard.state()), upto) || self.is_marked_beside(entry, proof, shard, upto)
            {
                return true;
            }
            if shard.has_ended() {
                return false;
            }

            // Many readers share a proof, and one request to the driver serves them all.
            if entry.descriptor.has_cuts() && !proof.has_woken_driver.swap(true, Ordering::Relaxed) {
                self.request_round(entry, proof);
            }

            let collect = move || self.collect_spans(entry, spans, proof, is_complete).boxed();
            tokio::select! {
                biased;
                has_all = async { collecting.get_or_insert_with(collect).await }, if has_spans => {
                    is_complete = has_all;
                    collecting = None;
                }
                changed = applied.changed() => if changed.is_err() {
                    return false;
                }
            }
        }
    }

    /// Whether the delivery marks of the sources beside a replica show that it has reached the proof. That needs no spans.
    fn is_marked_beside(&self, entry: &TableEntry, proof: &Proof, shard: &Shard, upto: Timestamp) -> bool {
        let directory = self.member.directory();
        let recovery_ms = self.member.last_recovery_ms();
        let sources = entry.descriptor.view.as_ref().filter(|view| !view.has_cuts()).map(|view| &view.sources[..]);
        let Some(source) = sources.and_then(|sources| directory.table(*sources.first()?)) else { return false };

        proof.newest.iter().all(|(range, at)| {
            let is_of_source = range.start.starts_with(&source.descriptor.id.0.to_be_bytes());
            let replica = is_of_source.then(|| self.member.replicas().get(source.shards.locate(&range.start).id));
            replica.flatten().is_some_and(|it| shard.has_changes_beside(&it, range, upto.min(*at), recovery_ms))
        })
    }

    /// Gets further spans for a waiting reader. Returns whether the proof has spans of all its sources.
    async fn collect_spans(&self, entry: &TableEntry, spans: &SpanCollector, proof: &Proof, is_complete: bool) -> bool {
        if !is_complete {
            return spans.complete(&self.member, entry, proof, ProofPurpose::WaitingReader).await;
        }

        // The spans announce an update for this replica. If their worker has ended, the next one may not send it.
        sleep(UPDATE_WAIT).await;
        spans.renew(&self.member, entry, proof, ProofPurpose::WaitingReader).await;
        true
    }

    /// Waits until a replica has reached a [measured](Freshness::measure) proof, or has ended.
    pub(crate) async fn reach_measured(&self, entry: &TableEntry, proof: &Proof, shard: &Shard) {
        self.reach_proof(entry, &self.known_view(entry.descriptor.id).whole.spans, proof, shard, Timestamp::MAX).await;
    }

    /// Asks the driver of a view with cuts not to wait for further writes. If that fails, the round only begins later.
    fn request_round(&self, entry: &TableEntry, proof: &Proof) {
        let Some(view) = self.member.directory().table(entry.descriptor.id).cloned() else { return };
        let tables = proof.newest.iter().map(|(_, at)| *at).max().unwrap_or_default();
        let member = self.member.clone();
        spawn(async move { wake_driver(&member, &view, WantedCut { tables, ..WantedCut::default() }).await });
    }

    /// Requests a new proof with its quiet spans, without hurrying view maintenance.
    #[doc(hidden)]
    pub async fn measure(&self, entry: &TableEntry) -> Result<Proof> {
        let proof = self.newest_of_sources(entry, None, ProofPurpose::Measurement).boxed().await?;
        SpanCollector::default().measure(&self.member, entry, &proof).await;
        Ok(proof)
    }

    /// The key ranges of all sources of a view. `None` while this node's catalog cache is too old to contain all
    /// of them.
    fn ranges_of_sources(&self, entry: &TableEntry) -> Option<Vec<KeyRange>> {
        let view = entry.descriptor.view.as_ref()?;
        let directory = self.member.directory();
        view.sources.iter().map(|source| Some(directory.table(*source)?.layout.table_range().into())).collect()
    }

    /// Returns a proof requested at or after `since`.
    async fn sources_since(
        &self,
        entry: &TableEntry,
        known: &ViewProofs,
        since: Instant,
        purpose: ProofPurpose,
    ) -> Result<Arc<Proof>> {
        let newest = || known.kept.newest().filter(|proof| proof.requested_at >= since);
        loop {
            // A read that has waited for the lock usually finds the proof of the read before it.
            let _asking = known.asking.lock().await;
            if let Some(proof) = newest() {
                return Ok(proof);
            }
            match self.newest_of_sources(entry, known.slots, purpose).boxed().await {
                Ok(proof) => return Ok(known.kept.keep(proof)),
                Err(error) if error.reason == Reason::UnknownTable => return Err(error),
                Err(error) => {
                    tracing::debug!(view = entry.descriptor.name, %error, "a source did not report its newest version");
                    sleep(RETRY_WAIT).await;
                }
            }
        }
    }

    /// Requests the proofs that later reads like this one need, unless they were requested within `age`.
    fn prove_for_later_reads(self: &Arc<Self>, read: &ViewRead<'_>, age: Duration) {
        let Some(owner) = &read.owner else { return self.prove_in_background(read.entry, read.whole, age) };
        self.prove_in_background(read.entry, &owner.home, age);

        let Some(home) = owner.home.kept.newest() else { return };
        let Some(noticed) = owner.noticed_sources(&home) else {
            return self.prove_in_background(read.entry, read.whole, age);
        };
        noticed.iter().for_each(|source| self.prove_in_background(read.entry, source, age));
        if !owner.has_settled_writes(&home, read.shard) {
            read.shard.prove_again_after(MEASUREMENT_INTERVAL_MIN);
        }
    }

    /// Requests a proof in the background if the last such proof is older than `age`.
    fn prove_in_background(self: &Arc<Self>, entry: &TableEntry, known: &Arc<ViewProofs>, age: Duration) {
        let now = self.member.clock().now();
        let mut measured = known.measured.lock();
        if measured.is_some_and(|last| now.saturating_duration_since(last) <= age.max(MEASUREMENT_INTERVAL_MIN)) {
            return;
        }
        *measured = Some(now);
        drop(measured);

        if let Some(entry) = self.member.directory().table(entry.descriptor.id).cloned() {
            let freshness = self.clone();
            let known = known.clone();
            spawn(timeout_at(now + ASK_TIMEOUT, async move {
                if let Ok(proof) = freshness.sources_since(&entry, &known, now, ProofPurpose::Measurement).await {
                    known.spans.measure(&freshness.member, &entry, &proof).await;
                }
            }));
        }
    }

    /// Requests the newest versions of the sources, each confirmed by a quorum. `slots` is as in [`ViewProofs`].
    async fn newest_of_sources(
        &self,
        entry: &TableEntry,
        slots: Option<SlotRange>,
        purpose: ProofPurpose,
    ) -> Result<Proof> {
        let requested_at = self.member.clock().now();
        let directory = self.member.directory();
        let hurries_workers = purpose == ProofPurpose::WaitingReader && !entry.descriptor.has_cuts();
        if hurries_workers {
            // The workers of this node can send their updates while the sources are confirmed.
            let sources = entry.descriptor.view.iter().flat_map(|view| &view.sources);
            for source in sources.filter_map(|source| directory.table(*source)) {
                let keys = keys_in(source, slots);
                for shard in source.shards.overlapping(&keys.start, &keys.end) {
                    self.member.hurry_worker(entry.descriptor.id, shard.id);
                }
            }
        }

        // This flag hurries all views of a source. A request for quiet spans hurries only its own.
        let awaited = hurries_workers && !has_quiet_spans(entry);
        let versions = SourceVersions::request_within(&self.member, entry, slots, awaited).await?;
        let proof = versions.into_proof(requested_at, self.member.clock().now());

        if purpose == ProofPurpose::WaitingReader {
            self.counters.proofs.increment(1);
            self.counters.shards.increment(proof.newest.len() as u64);
        }
        Ok(proof)
    }

    /// Returns the sources that these sections of a view lag behind. A section is a range of the view with its own
    /// positions in the sources. Queries all shards of the sources.
    pub async fn view_is_behind(&self, entry: &TableEntry, sections: &[Watermark]) -> Result<Vec<SourceLag>> {
        let proof = self.measure(entry).await?;
        Ok(lags_by_source(&self.member.directory(), &proof, sections))
    }

    fn known_view(&self, view: TableId) -> Arc<KnownView> {
        let mut views = self.views.lock();
        if !views.contains_key(&view) {
            let directory = self.member.directory();
            views.retain(|known, _| directory.table(*known).is_some());
        }
        views.entry(view).or_default().clone()
    }
}

/// Whether this replica has applied everything up to a version, in all of these ranges of the sources.
fn has_applied(shard: &Shard, sources: &[KeyRange], upto: Timestamp) -> bool {
    if planted::is(Bug::TokenOfTheView) {
        return shard.state().last_timestamp >= upto;
    }

    let state = shard.state();
    let sections = sections(&state);
    sources.iter().all(|source| sections.iter().all(|section| has_reached(section, source, upto)))
}
