//! Collects the quiet spans of a view from the leaders of its sources, so that a reader waits only for the updates of
//! its own range.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use parking_lot::Mutex;
use trivet_base::catalog::TableEntry;
use trivet_base::keyspace::{KeyRange, Watermark};
use trivet_base::runtime::{Instant, sleep, timeout};
use trivet_base::types::{NodeId, ReplicaRole, ShardDescriptor, TableId, Timestamp};

use super::source_age::SourceAge;
use super::view_proofs::{Proof, ProofPurpose, SpansBySource};
use crate::membership::Member;
use crate::membership::quiet_spans::{PROJECTION_WAIT, QuietSpans, QuietSpansAsk};

/// After this time, a request counts as lost. Its shards may have a new leader by then.
const REQUEST_TIMEOUT: Duration = PROJECTION_WAIT.saturating_mul(2);
/// Pause of all waiting readers of a view after a request that has left spans missing.
const RETRY_WAIT: Duration = Duration::from_millis(50);
/// How long a reader waits for an update that the spans have announced, before it requests them again.
pub(super) const UPDATE_WAIT: Duration = Duration::from_millis(150);
/// Measurements request the spans of an idle source again after this time.
const MEASURED_SPANS_AGE_MAX: Duration = Duration::from_secs(1);

/// A source shard, and the version that its spans should reach.
type MissingSpans = (Arc<ShardDescriptor>, Timestamp);

/// Whether the workers of this view may publish quiet spans in place of updates.
pub(crate) fn has_quiet_spans(view: &TableEntry) -> bool {
    view.descriptor.view.as_ref().is_some_and(|view| view.ready && !view.paused && !view.has_cuts())
}

/// Those of these versions of a source whose effects the sections of a view may lack.
pub(crate) async fn lagging_sources(
    member: &Member,
    view: &TableEntry,
    versions: Vec<(KeyRange, Timestamp)>,
    sections: &[Watermark],
) -> Vec<(KeyRange, Timestamp)> {
    assert!(!sections.is_empty(), "{} is compared with its source in no range", view.descriptor.name);
    let proof = Proof::new(member.clock().now(), versions, SourceAge::Unmarked);
    SpanCollector::default().measure(member, view, &proof).await;

    let lags = |(source, at): &&(KeyRange, Timestamp)| !sections.iter().all(|it| proof.shows(it, source, *at));
    proof.newest.iter().filter(lags).cloned().collect()
}

/// The newest quiet spans that this node knows of one view.
#[derive(Default)]
pub(super) struct SpanCollector {
    newest: Mutex<Arc<SpansBySource>>,
    /// Locked while a request for waiting readers is in flight.
    for_readers: tokio::sync::Mutex<()>,
    /// The same for measurements. Their requests wait while the workers collect changes, and must not delay readers.
    for_measurements: tokio::sync::Mutex<()>,
    /// When the spans of all sources were last requested. Locked while that request is in flight.
    renewed: tokio::sync::Mutex<Option<Instant>>,
}

impl SpanCollector {
    /// Gives a proof the spans that reach its versions. Returns false if some are still missing.
    pub async fn complete(&self, member: &Member, view: &TableEntry, proof: &Proof, purpose: ProofPurpose) -> bool {
        if self.share_with(proof) {
            return true;
        }

        // The request of the lock's holder may bring the missing spans.
        let _asking = match purpose {
            ProofPurpose::WaitingReader => self.for_readers.lock().await,
            ProofPurpose::Measurement => self.for_measurements.lock().await,
        };
        if self.share_with(proof) {
            return true;
        }

        let awaited = purpose == ProofPurpose::WaitingReader;
        let missing = Vec::from_iter(proof.without_spans());
        self.collect(member, view, proof, missing, awaited).await;

        let is_complete = self.share_with(proof);
        if awaited && !is_complete {
            sleep(RETRY_WAIT).await;
        }
        is_complete
    }

    /// Makes one attempt to give a proof its spans. Without them, it shows a greater age than the real one.
    pub async fn measure(&self, member: &Member, view: &TableEntry, proof: &Proof) {
        if !has_quiet_spans(view) {
            return;
        }

        let has_older_spans = !self.newest.lock().is_empty();
        self.complete(member, view, proof, ProofPurpose::Measurement).await;
        if has_older_spans {
            self.renew(member, view, proof, ProofPurpose::Measurement).await;
        }
    }

    /// Requests the spans of all sources of a proof again, unless that was done lately. A range may have got its span
    /// after the others, or from the next worker.
    pub async fn renew(&self, member: &Member, view: &TableEntry, proof: &Proof, purpose: ProofPurpose) {
        let awaited = purpose == ProofPurpose::WaitingReader;
        let age_max = if awaited { UPDATE_WAIT } else { MEASURED_SPANS_AGE_MAX };

        let mut renewed = self.renewed.lock().await;
        if renewed.is_none_or(|at| at + age_max <= member.clock().now()) {
            let versions = Vec::from_iter(proof.newest.iter().map(|(source, at)| (&source.start, *at)));
            self.collect(member, view, proof, versions, awaited).await;
            *renewed = Some(member.clock().now());
        }
        proof.offer_later_spans(self.newest.lock().clone());
    }

    /// Requests spans for a proof. Each of the `versions` names a source shard by its first key.
    async fn collect(
        &self,
        member: &Member,
        view: &TableEntry,
        proof: &Proof,
        versions: Vec<(&Bytes, Timestamp)>,
        awaited: bool,
    ) {
        let requests = by_leader(member, view, versions).into_iter().map(|(leader, shards)| async move {
            let answer = timeout(REQUEST_TIMEOUT, request(member, leader, view.descriptor.id, shards, awaited)).await;
            self.keep(answer.unwrap_or_default(), proof);
        });
        join_all(requests).await;
    }

    /// Gives a proof the spans that are known already. Returns whether it has all that it needs.
    pub fn share_with(&self, proof: &Proof) -> bool {
        let newest = self.newest.lock().clone();
        proof.offer_spans(newest)
    }

    /// Adds spans, and drops those of shards that have been merged.
    fn keep(&self, received: Vec<QuietSpans>, proof: &Proof) {
        let mut newest = self.newest.lock();
        let kept = proof
            .newest
            .iter()
            .filter_map(|(source, _)| Some((source.start.clone(), newest.get(&source.start)?.clone())));
        let mut kept: SpansBySource = kept.collect();

        for spans in received {
            if kept.get(&spans.source.start).is_none_or(|known| known.upto <= spans.upto) {
                kept.insert(spans.source.start.clone(), Arc::new(spans));
            }
        }
        *newest = Arc::new(kept);
    }
}

/// The source shards with these first keys, by their likely leaders.
fn by_leader(
    member: &Member,
    view: &TableEntry,
    versions: Vec<(&Bytes, Timestamp)>,
) -> BTreeMap<NodeId, Vec<MissingSpans>> {
    let directory = member.directory();
    let shard_at = |key: &Bytes| {
        let sources = view.descriptor.view.iter().flat_map(|view| &view.sources);
        let source = sources.filter_map(|source| directory.table(*source)).find(|source| {
            let (start, end) = source.layout.table_range();
            (start..end).contains(key)
        });
        source.map(|source| source.shards.locate(key).clone())
    };

    let mut by_leader: BTreeMap<NodeId, Vec<MissingSpans>> = BTreeMap::new();
    for (start, version) in versions {
        let Some(shard) = shard_at(start) else { continue };
        let known = member.likely_leader(&shard);
        let preferred = shard.replicas.iter().find(|replica| replica.role == ReplicaRole::Voter);
        if let Some(leader) = known.or(preferred.map(|replica| replica.node)) {
            by_leader.entry(leader).or_default().push((shard, version));
        }
    }
    by_leader
}

/// Requests the spans of several shards from one node. If that fails, asks the current leader of each shard.
async fn request(
    member: &Member,
    leader: NodeId,
    view: TableId,
    shards: Vec<MissingSpans>,
    awaited: bool,
) -> Vec<QuietSpans> {
    let versions = shards.iter().map(|(shard, version)| (shard.id, *version)).collect();
    let question = QuietSpansAsk { view, shards: versions, awaited };
    let answer = match leader {
        _ if leader == member.id() => member.quiet_spans(&question).await.ok(),
        _ if member.is_alive(leader) => Box::pin(member.peers().ask(leader, &question)).await.ok(),
        _ => None,
    };
    if let Some(spans) = answer {
        return spans;
    }

    let separate = shards.into_iter().map(|(shard, version)| async move {
        let question = QuietSpansAsk { view, shards: vec![(shard.id, version)], awaited };
        member.ask_shard_leader(&shard, &question).await.unwrap_or_default()
    });
    join_all(separate).await.concat()
}
