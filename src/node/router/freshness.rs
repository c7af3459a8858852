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
//!
//! Reads share requests. While a request is in flight, newly arriving reads wait for the next one, and then all use its
//! result.
//!
//! If links feed the sources, a proof also shows the source age of the replicas that have reached it (`source_age`).

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use futures::FutureExt;
use parking_lot::Mutex;
use trivet_base::catalog::{Directory, TableEntry};
use trivet_base::keyspace::Watermark;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Instant, sleep, spawn, timeout_at};
use trivet_base::types::{Error, ReadLevel, Reason, Result, TableId, Timestamp, ViewDescriptor};
use trivet_projection::stops_at_bad_documents;
use trivet_shard::Shard;

use super::anchor::{WantedCut, wake_driver};
use super::source_age::is_fed;
use super::source_versions::SourceVersions;
use super::view_proofs::{KeptProofs, Proof, ProofPurpose, has_reached, sections};
use super::view_recovery::{RepairTime, predates_recovery};
use super::view_spans::{SpanCollector, has_quiet_spans};
use crate::membership::Member;
use crate::membership::feed_times::ReadSeries;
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
/// Maximum number of source ranges named in an error.
const NAMED_MAX: usize = 5;

/// The proofs and requests that all reads of one view share on this node.
#[derive(Default)]
struct ViewProofs {
    proofs: KeptProofs,
    spans: SpanCollector,
    /// Locked while a request to the sources is in flight.
    asking: tokio::sync::Mutex<()>,
    /// When the last proof was requested in the background. The proofs of readers do not count, because they may lack
    /// the spans of other ranges.
    measured: Mutex<Option<Instant>>,
    reads: Mutex<ReadSeries>,
    repaired: RepairTime,
}

/// The proofs of all views that this node has read.
pub struct Freshness {
    member: Arc<Member>,
    views: Mutex<HashMap<TableId, Arc<ViewProofs>>>,
}

/// A source that a view lags behind.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SourceLag {
    /// The id of the source table.
    pub table: TableId,
    /// Whether the view is still copying the initial state of the source.
    pub building: bool,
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
        Freshness { member, views: Mutex::default() }
    }

    /// Waits until a replica of a view can answer a read at this level.
    ///
    /// Errors: `VIEW_BEHIND`, which names the sources that the view lags behind; `TOO_STALE`, which names the leader,
    /// if a follower does not catch up in time.
    pub async fn reach_view(
        self: &Arc<Self>,
        entry: &TableEntry,
        view: &ViewDescriptor,
        shard: &Shard,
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

        let known = self.proofs_of(entry.descriptor.id);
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

        let proven = self.reach_level(entry, &known, shard, level, deadline).await?;
        let source_time = proven.filter(|_| is_fed).and_then(|proven| known.proofs.source_time(proven));
        Ok(ReachedLevel { level: ReadLevel::Any, proven, source_time })
    }

    /// Keeps the proofs recent, also if the reads allow a great age. An old proof would overstate the source age.
    async fn renew_source_age(
        self: &Arc<Self>,
        entry: &TableEntry,
        known: &Arc<ViewProofs>,
        shard: &Shard,
        deadline: Instant,
    ) {
        let now = self.member.clock().now();
        let Some(until) = known.reads.lock().wait_until(now, deadline) else {
            return self.prove_in_background(entry, known, ANY_AGE_PROVEN);
        };

        let since = now.checked_sub(ANY_AGE_PROVEN).unwrap_or(now);
        if known.proofs.newest_within(shard).is_some_and(|requested_at| requested_at >= since) {
            return;
        }

        if let Some(Ok(proof)) =
            timeout_at(until, self.sources_since(entry, known, since, ProofPurpose::WaitingReader)).await
        {
            timeout_at(until, self.reach_proof(entry, known, &proof, shard, Timestamp::MAX)).await;
        }
    }

    /// Waits until the replica is as fresh as the level requires, and returns [`ReachedLevel::proven`].
    async fn reach_level(
        self: &Arc<Self>,
        entry: &TableEntry,
        known: &Arc<ViewProofs>,
        shard: &Shard,
        level: ReadLevel,
        deadline: Instant,
    ) -> Result<Option<Instant>> {
        let now = self.member.clock().now();
        let deadline = deadline.checked_sub(HEADROOM).map_or(now, |latest| latest.max(now));
        // A follower may be cut off from its leader, so do not wait long for it. The leader has the newest rows of the
        // view.
        let leads = shard.is_leader();
        let deadline = if leads { deadline } else { deadline.min(now + FOLLOWER_WAIT) };

        // Most reads end here, because an existing proof suffices.
        let age_max = match level {
            ReadLevel::AsOf(_) => return Ok(None),
            ReadLevel::Any => {
                self.prove_in_background(entry, known, ANY_AGE_PROVEN);
                return Ok(known.proofs.newest_within(shard));
            }
            ReadLevel::MaxAge(age) => {
                // Request the next proof when half of the allowed age has passed, so that later reads need not wait.
                self.prove_in_background(entry, known, age / 2);
                let proven = known.proofs.newest_within(shard);
                if proven.is_some_and(|requested_at| now.saturating_duration_since(requested_at) <= age) {
                    return Ok(proven);
                }
                age
            }
            ReadLevel::AtLeast(token)
                if (self.ranges_of_sources(entry))
                    .is_some_and(|ranges| has_applied(shard, &ranges, token.timestamp)) =>
            {
                return Ok(known.proofs.newest_within(shard));
            }
            ReadLevel::AtLeast(_) | ReadLevel::Linearizable => Duration::ZERO,
        };

        // A proof that another read has requested since this time is new enough.
        let since = now.checked_sub(age_max).unwrap_or(now);
        let behind = |proof: Option<&Proof>| {
            if shard.has_ended() {
                let text = format!("this replica of {} has ended: repeat the request", entry.descriptor.name);
                return Error::new(Reason::ShardNotHere, text);
            }
            if leads {
                return self.behind(entry, shard, proof);
            }
            let text =
                format!("this replica of {} did not catch up in time: read from its leader", entry.descriptor.name);
            Error::new(Reason::TooStale, text).with_leader(shard.leader().map(|(_, node)| node))
        };

        let Some(proof) =
            timeout_at(deadline, self.sources_since(entry, known, since, ProofPurpose::WaitingReader)).await
        else {
            return Err(behind(None));
        };
        let proof = proof?;

        let upto = match level {
            ReadLevel::AtLeast(token) => token.timestamp,
            _ => Timestamp::MAX,
        };
        if timeout_at(deadline, self.reach_proof(entry, known, &proof, shard, upto)).await != Some(true) {
            return Err(behind(Some(&proof)));
        }

        // If the replica has applied only some of the versions of this proof, this proof does not show the age of the
        // replica, but an older one may.
        Ok((upto == Timestamp::MAX).then_some(proof.requested_at).or_else(|| known.proofs.newest_within(shard)))
    }

    /// Waits until the replica has [reached](Proof::is_reached_by) the proof. False if the replica ends before.
    async fn reach_proof(
        &self,
        entry: &TableEntry,
        known: &ViewProofs,
        proof: &Proof,
        shard: &Shard,
        upto: Timestamp,
    ) -> bool {
        let mut applied = shard.applied();
        let mut lacks_spans = !known.spans.share_with(proof) && has_quiet_spans(&self.member.directory(), entry);
        let mut collecting = None;

        loop {
            applied.borrow_and_update();
            if proof.is_reached_by(&sections(&shard.state()), upto) {
                return true;
            }
            if shard.has_ended() {
                return false;
            }

            // Many readers share a proof, and one request to the driver serves them all.
            if entry.descriptor.has_cuts() && !proof.has_woken_driver.swap(true, Ordering::Relaxed) {
                self.request_round(entry, proof);
            }

            let collect = || Box::pin(known.spans.complete(&self.member, entry, proof, ProofPurpose::WaitingReader));
            tokio::select! {
                biased;
                is_complete = async { collecting.get_or_insert_with(collect).await }, if lacks_spans => {
                    lacks_spans = !is_complete;
                    collecting = None;
                }
                changed = applied.changed() => if changed.is_err() {
                    return false;
                }
            }
        }
    }

    /// Asks the driver of a view with cuts not to wait for further writes. If that fails, the round only begins later.
    fn request_round(&self, entry: &TableEntry, proof: &Proof) {
        let Some(view) = self.member.directory().table(entry.descriptor.id).cloned() else { return };
        let tables = proof.newest.iter().map(|(_, _, at)| *at).max().unwrap_or_default();
        let member = self.member.clone();
        spawn(async move { wake_driver(&member, &view, WantedCut { tables, ..WantedCut::default() }).await });
    }

    /// Requests a new proof with its quiet spans, without hurrying view maintenance.
    #[doc(hidden)]
    pub async fn measure(&self, entry: &TableEntry) -> Result<Proof> {
        let proof = self.newest_of_sources(entry, ProofPurpose::Measurement).boxed().await?;
        self.measure_spans(entry, &SpanCollector::default(), &proof).await;
        Ok(proof)
    }

    /// Makes one attempt to give a proof its quiet spans. Without them, it shows a greater age than the real one.
    async fn measure_spans(&self, entry: &TableEntry, collector: &SpanCollector, proof: &Proof) {
        if has_quiet_spans(&self.member.directory(), entry) {
            collector.complete(&self.member, entry, proof, ProofPurpose::Measurement).await;
        }
    }

    /// The key ranges of all sources of a view. `None` while this node's catalog cache is too old to contain all
    /// of them.
    fn ranges_of_sources(&self, entry: &TableEntry) -> Option<Vec<(Bytes, Bytes)>> {
        let view = entry.descriptor.view.as_ref()?;
        let directory = self.member.directory();
        view.sources.iter().map(|source| Some(directory.table(*source)?.layout.table_range())).collect()
    }

    /// Returns a proof requested at or after `since`.
    async fn sources_since(
        &self,
        entry: &TableEntry,
        known: &ViewProofs,
        since: Instant,
        purpose: ProofPurpose,
    ) -> Result<Arc<Proof>> {
        let newest = || known.proofs.newest().filter(|proof| proof.requested_at >= since);
        loop {
            // A read that has waited for the lock usually finds the proof of the read before it.
            let _asking = known.asking.lock().await;
            if let Some(proof) = newest() {
                return Ok(proof);
            }
            match self.newest_of_sources(entry, purpose).boxed().await {
                Ok(proof) => {
                    let proof = Arc::new(proof);
                    known.proofs.keep(proof.clone());
                    return Ok(proof);
                }
                Err(error) if error.reason == Reason::UnknownTable => return Err(error),
                Err(error) => {
                    tracing::debug!(view = entry.descriptor.name, %error, "a source did not report its newest version");
                    sleep(RETRY_WAIT).await;
                }
            }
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
                    freshness.measure_spans(&entry, &known.spans, &proof).await;
                }
            }));
        }
    }

    /// Requests the newest versions of all shards of all sources, each confirmed by a quorum.
    async fn newest_of_sources(&self, entry: &TableEntry, purpose: ProofPurpose) -> Result<Proof> {
        let requested_at = self.member.clock().now();
        let directory = self.member.directory();
        let hurries_workers = purpose == ProofPurpose::WaitingReader && !entry.descriptor.has_cuts();
        if hurries_workers {
            // The workers of this node can send their updates while the sources are confirmed.
            let sources = entry.descriptor.view.iter().flat_map(|view| &view.sources);
            for source in sources.filter_map(|source| directory.table(*source)) {
                source.shards.iter().for_each(|shard| self.member.hurry_worker(entry.descriptor.id, shard.id));
            }
        }

        // This flag hurries all views of a source. A request for quiet spans hurries only its own.
        let awaited = hurries_workers && !has_quiet_spans(&directory, entry);
        let mut versions = SourceVersions::request(&self.member, entry, awaited).await?;

        let source_age = versions.source_age;
        let beyond_cuts = std::mem::take(&mut versions.beyond_cuts);
        let mut proof = Proof::new(requested_at, versions.into_ranges(), source_age);
        proof.beyond_cuts = beyond_cuts;
        Ok(proof)
    }

    /// The error for a read that has waited too long. It names the sources that the view lags behind.
    fn behind(&self, entry: &TableEntry, shard: &Shard, proof: Option<&Proof>) -> Error {
        let name = &entry.descriptor.name;
        if entry.descriptor.view.as_ref().is_some_and(|view| view.paused) {
            return paused(name).with_retry_after(RETRY_WAIT);
        }
        let Some(proof) = proof else {
            return Error::new(
                Reason::ViewBehind,
                format!("the sources of {name} did not report their newest versions in time; try again"),
            );
        };

        let directory = self.member.directory();
        let mut lagging: Vec<String> = Vec::new();
        for (start, end, _) in proof.lags(&sections(&shard.state())) {
            if let Some(source) = table_containing(&directory, start, end) {
                let range = source.layout.describe(start, end);
                lagging.push(format!("{} ({range})", source.descriptor.name));
            }
        }

        if lagging.is_empty() && !proof.beyond_cuts.is_empty() {
            let text =
                format!("{name} waits for the next cut of a link: see `trivet link list`, or read without a token");
            return Error::new(Reason::ViewBehind, text).with_retry_after(RETRY_WAIT);
        }
        if lagging.is_empty() {
            let text = format!("{name} was not as fresh as the read requires, but has caught up since; try again");
            return Error::new(Reason::ViewBehind, text).with_retry_after(RETRY_WAIT);
        }

        let more = lagging.len().saturating_sub(NAMED_MAX);
        lagging.truncate(NAMED_MAX);
        let mut text = format!("{name} is not as fresh as the read requires: it lags behind {}", lagging.join(", "));
        if more > 0 {
            text.push_str(&format!(" and {more} more"));
        }
        if entry.descriptor.view.as_ref().is_some_and(|view| stops_at_bad_documents(&view.definition)) {
            text.push_str(&format!("; `trivet view describe {name}` shows whether it has stopped at a bad document"));
        }
        Error::new(Reason::ViewBehind, text).with_retry_after(RETRY_WAIT)
    }

    /// Returns the sources that these sections of a view lag behind. A section is a range of the view with its own
    /// positions in the sources. Queries all shards of the sources.
    pub async fn view_is_behind(&self, entry: &TableEntry, sections: &[Watermark]) -> Result<Vec<SourceLag>> {
        let proof = self.measure(entry).await?;

        let directory = self.member.directory();
        let mut lags: Vec<SourceLag> = Vec::new();
        for (start, end, position) in proof.lags(sections) {
            let building = position == Timestamp::ZERO;
            let Some(table) = table_containing(&directory, start, end).map(|table| table.descriptor.id) else {
                continue;
            };
            match lags.iter_mut().find(|lag| lag.table == table) {
                Some(lag) => lag.building |= building,
                None => lags.push(SourceLag { table, building }),
            }
        }
        Ok(lags)
    }

    fn proofs_of(&self, view: TableId) -> Arc<ViewProofs> {
        let mut views = self.views.lock();
        if !views.contains_key(&view) {
            let directory = self.member.directory();
            views.retain(|known, _| directory.table(*known).is_some());
        }
        views.entry(view).or_default().clone()
    }
}

/// The table that owns a range of encoded keys.
fn table_containing<'a>(directory: &'a Directory, start: &Bytes, end: &Bytes) -> Option<&'a Arc<TableEntry>> {
    directory.tables().find(|table| {
        let (from, to) = table.layout.table_range();
        from <= *start && *end <= to
    })
}

/// Whether this replica has applied everything up to a version, in all of these ranges of the sources.
fn has_applied(shard: &Shard, sources: &[(Bytes, Bytes)], upto: Timestamp) -> bool {
    if planted::is(Bug::TokenOfTheView) {
        return shard.state().last_timestamp >= upto;
    }

    let state = shard.state();
    let sections = sections(&state);
    sources.iter().all(|(start, end)| sections.iter().all(|section| has_reached(section, start, end, upto)))
}

/// The error for a read that a paused view cannot serve.
fn paused(name: &str) -> Error {
    Error::new(Reason::ViewBehind, format!("the view {name} is paused: `trivet view resume {name}` lets it catch up"))
}
