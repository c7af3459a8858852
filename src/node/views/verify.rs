//! Compares shards of a view with the rows that its sources imply, and repairs the rows that differ.
//!
//! The node that leads a shard of the view compares it. It reads the rows of the shard at one version, and the
//! watermark that the shard had at exactly that version. The watermark says up to which version of each source the
//! shard had applied the changes. The sources still keep the history of that version. So the node reads their rows as
//! they were at that version (`as_of`), and computes the view from them with the same functions that maintain it
//! (`expected`). Writes continue during the comparison.
//!
//! One pass compares a checksum of all rows, hidden ones included (`projection::ViewSum`). It scans the sources once
//! for all shards (`readings`). If the checksum differs, `search` finds the rows and repairs them. A comparison may
//! take any time while it makes `progress`.
//!
//! The caller of [`VerifyAsk`] waits for the result, so the comparison runs at full speed; with `gently`, it is slower
//! while clients send many requests. `scrub` compares automatically and slowly.
//!
//! While a range is still copying the initial state of a source, there is no version to compare at. The comparison then
//! fails with `VIEW_BEHIND`.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::{join_all, try_join_all};
use tokio::sync::Semaphore;
use trivet_base::catalog::TableEntry;
use trivet_base::keyspace::Watermark;
use trivet_base::runtime::timeout;
use trivet_base::types::{Error, ReadLevel, Reason, Result, ShardId, TableId, Timestamp};
use trivet_projection::{StoredRows, StoredSum, Suspects, ViewSum};
use trivet_shard::{PageRequest, Shard, ShardPage};
use trivet_storage::budget::COMPARISONS;

use super::bad_documents::BadDocument;
use super::expected::ShardTotals;
use super::metrics;
use super::progress::ComparisonProgress;
use super::projector::CompiledView;
use super::readings::SourceReading;
use super::shards::ViewShards;
use super::time_share::TimeShare;
use crate::membership::Member;
use crate::peers::ask::{ASK_TIMEOUT, Question};
use crate::router::{Freshness, Routing, has_quiet_spans};

/// How long a comparison waits for the updates that are on their way to the view.
const UPDATES_WAIT: Duration = Duration::from_millis(500);
/// How long a caller waits for a comparison that shows no progress.
pub const VERIFY_TIMEOUT: Duration = Duration::from_secs(600);
/// Number of buckets in the checksums of all compared shards together.
const BUCKETS: usize = 1 << 16;
/// Memory of a bucket: two sums and two flags.
const BUCKET_BYTES: usize = 18;
/// Maximum size of the changes that a comparison holds, in bytes. Beyond it, each version needs a scan of its own.
const CHANGES_BYTES_MAX: usize = 16 << 20;
/// Approximate number of samples of each kind in the results of all shards of one answer.
const SHARD_SAMPLES_MAX: usize = 400;
/// Maximum number of requested comparisons that run at a time. Others wait. `scrub` runs one more.
const COMPARISONS_MAX: usize = 4;
/// Bytes read at once.
pub(super) const PAGE_BYTES: usize = 1 << 20;
/// Timeout for reading a page.
pub(super) const PAGE_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum number of differences, and of bad documents, listed in a result.
pub(super) const SAMPLES_MAX: usize = 20;

/// Asks a node to compare shards of a view with the sources. The node must lead these shards.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct VerifyAsk {
    /// The view that `shards` belong to.
    pub view: TableId,
    /// Shards of the view that the node leads.
    pub shards: Vec<ShardId>,
    /// Whether to repair the rows that differ.
    pub repair: bool,
    /// Whether to use only a small share of the time while clients send the node many requests.
    #[serde(default)]
    pub gently: bool,
}

impl Question for VerifyAsk {
    const KIND: &'static str = "verify_view";
    type Answer = ViewCheck;
}

/// How a row differs from the sources.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Difference {
    /// The view lacks a row that the sources imply.
    Missing,
    /// The view has a row that the sources do not imply.
    Invented,
    /// The row's content differs from what the sources imply.
    Other,
}

/// The result of a comparison.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct ViewCheck {
    /// Number of rows that the sources imply, hidden ones included.
    pub rows: u64,
    /// Rows that the view lacks.
    pub missing: u64,
    /// Rows of the view that the sources do not imply.
    pub invented: u64,
    /// Rows whose content differs from what the sources imply.
    pub other: u64,
    /// Number of differing rows that were repaired.
    pub repaired: u64,
    /// The first differing rows: their keys and how they differ.
    pub samples: Vec<(Vec<u8>, Difference)>,
    /// Number of bad documents, which the view skips.
    #[serde(default)]
    pub unfit: u64,
    /// The first bad documents.
    #[serde(default)]
    pub unfit_samples: Vec<BadDocument>,
    /// The first documents that the view uses only in part.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub partial_samples: Vec<BadDocument>,
    /// The version at which the shard was compared.
    pub at: Timestamp,
}

impl ViewCheck {
    /// Number of rows that differ.
    pub fn differing(&self) -> u64 {
        self.missing + self.invented + self.other
    }

    /// Adds the result of another shard or another pass.
    pub fn add(&mut self, other: ViewCheck) {
        self.rows += other.rows;
        self.missing += other.missing;
        self.invented += other.invented;
        self.other += other.other;
        self.repaired += other.repaired;
        self.samples.extend(other.samples);
        self.samples.truncate(SAMPLES_MAX);
        self.unfit += other.unfit;
        self.unfit_samples.extend(other.unfit_samples);
        self.unfit_samples.truncate(SAMPLES_MAX);
        self.partial_samples.extend(other.partial_samples);
        self.partial_samples.truncate(SAMPLES_MAX);
        self.at = self.at.max(other.at);
    }
}

/// The answer to a [`VerifyAsk`]. It can also be decoded as a [`ViewCheck`], and the other way round.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[non_exhaustive]
pub struct ShardChecks {
    /// The sum over all shards.
    #[serde(flatten)]
    pub all: ViewCheck,
    /// The result of each shard.
    #[serde(default)]
    pub shards: Vec<(ShardId, ViewCheck)>,
}

impl ShardChecks {
    /// Adds the results of other shards.
    pub fn add(&mut self, other: ShardChecks) {
        self.all.add(other.all);
        self.shards.extend(other.shards);

        let samples_max = SHARD_SAMPLES_MAX.div_ceil(self.shards.len().max(1));
        for (_, check) in &mut self.shards {
            check.samples.truncate(samples_max);
            check.unfit_samples.truncate(samples_max);
            check.partial_samples.truncate(samples_max);
        }
    }
}

/// A shard of a view, as of the version at which it is compared.
pub(super) struct ShardMoment {
    pub shard: Arc<Shard>,
    pub start: Bytes,
    pub end: Bytes,
    pub at: Timestamp,
    /// The positions of the shard's ranges in the sources.
    pub sections: Vec<Watermark>,
}

/// A shard whose checksum was compared.
pub(super) struct ComparedShard {
    pub moment: ShardMoment,
    pub suspects: Suspects,
    /// `rows` counts the stored rows.
    pub check: ViewCheck,
}

/// What a comparison does with the rows that differ.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum OnDifference {
    Report,
    Repair,
}

/// Compares views with their sources.
pub struct Comparison {
    pub(super) member: Arc<Member>,
    pub(super) routing: Arc<Routing>,
    pub(super) shards: Arc<ViewShards>,
    pub(super) progress: ComparisonProgress,
    running: Semaphore,
}

impl Comparison {
    /// Creates a `Comparison` that reads the sources through `routing`, whichever nodes host them.
    pub fn new(member: Arc<Member>, routing: Arc<Routing>, shards: Arc<ViewShards>) -> Comparison {
        Comparison {
            member,
            routing,
            shards,
            progress: ComparisonProgress::default(),
            running: Semaphore::new(COMPARISONS_MAX),
        }
    }

    /// Compares shards of a view that this node leads.
    ///
    /// Errors: `NOT_LEADER`; `VIEW_BEHIND` while the view is being built; `HISTORY_TRIMMED` if the sources have trimmed
    /// the versions that the view is at.
    pub async fn verify(&self, question: VerifyAsk) -> Result<ViewCheck> {
        Ok(self.verify_each(question).await?.all)
    }

    /// Like [`Self::verify`], with the result of each shard.
    pub(crate) async fn verify_each(&self, question: VerifyAsk) -> Result<ShardChecks> {
        let known = || self.member.directory().table(question.view).cloned();
        let entry = match known() {
            Some(entry) => entry,
            // This node may have just started, or its catalog cache may be older than the view.
            None => {
                let revision = self.member.newest_revision().await?;
                if timeout(ASK_TIMEOUT, self.member.wait_for_revision(revision)).await.is_none() {
                    return Err(Error::new(Reason::NotReady, "the catalog could not be read in time"));
                }
                known().ok_or_else(|| Error::new(Reason::UnknownTable, "the view was dropped"))?
            }
        };

        let shards = question.shards.into_iter().map(|shard| self.member.hosted(shard)).collect::<Result<Vec<_>>>()?;
        let on_difference = if question.repair { OnDifference::Repair } else { OnDifference::Report };

        let _requested = self.progress.register(question.view);
        let _running = self.running.acquire().await;
        let compared = async {
            if question.gently {
                let share = TimeShare::beside_clients(self.member.clock(), self.member.replicas());
                match self.verify_shards(&entry, &shards, on_difference, share).await {
                    // The sources trimmed their history before the slow comparison ended. Run it at full speed.
                    Err(error) if error.reason == Reason::HistoryTrimmed => {}
                    compared => return compared,
                }
            }
            self.verify_shards(&entry, &shards, on_difference, TimeShare::unlimited(self.member.clock())).await
        };

        // The comparison begins later, so it reads no versions older than the ones that are pinned here.
        let moments = self.moments(&shards).await?;
        let readings = self.readings(&entry, &moments)?;
        tokio::select! {
            biased;
            compared = Box::pin(compared) => compared,
            dropped = self.keep_history(question.view, &moments, &readings) => Err(dropped),
        }
    }

    /// Like [`Self::verify`], with a limit on the time that the comparison uses.
    pub(super) async fn verify_shards(
        &self,
        entry: &TableEntry,
        shards: &[Arc<Shard>],
        on_difference: OnDifference,
        mut share: TimeShare,
    ) -> Result<ShardChecks> {
        let compiled = CompiledView::for_view(entry).await?;
        let mut by_shard: BTreeMap<(Bytes, ShardId), ViewCheck> = BTreeMap::new();
        for step in compiled.steps() {
            let mut compared = self.compare_checksums((entry, &step), shards, &mut share).await?;
            self.search((entry, &step), &mut compared, on_difference, &mut share).await?;
            for ComparedShard { moment, check, .. } in compared {
                by_shard.entry((moment.start, moment.shard.id())).or_default().add(check);
            }
        }
        if by_shard.values().any(|check| check.repaired > 0) {
            self.await_cut(entry, shards).await;
        }

        // An alert can see the first increase of a counter only if the counter was exported with 0.
        ::metrics::counter!(metrics::VIEW_MISMATCHES).increment(0);
        ::metrics::counter!(metrics::VIEW_REPAIRS).increment(0);

        let mut checks = ShardChecks::default();
        for ((_, shard), mut check) in by_shard {
            check.rows = (check.rows + check.missing).saturating_sub(check.invented);
            ::metrics::counter!(metrics::VIEW_ROWS_VERIFIED).increment(check.rows);
            checks.add(ShardChecks { all: check.clone(), shards: vec![(shard, check)] });
        }
        Ok(checks)
    }

    /// Finds the buckets of each shard whose stored checksum differs from the one that the sources imply.
    async fn compare_checksums(
        &self,
        (entry, compiled): (&TableEntry, &CompiledView),
        shards: &[Arc<Shard>],
        share: &mut TimeShare,
    ) -> Result<Vec<ComparedShard>> {
        let moments = self.moments(shards).await?;

        // The changes come first, while the sources still have them in memory.
        let allowed = COMPARISONS.limit().saturating_sub(COMPARISONS.used()).clamp(PAGE_BYTES, CHANGES_BYTES_MAX);
        let mut bytes_left = allowed;
        let mut readings = Vec::new();
        for reading in self.readings(entry, &moments)? {
            match self.with_changes(reading.clone(), &mut bytes_left).await {
                Some(shared) => readings.push(shared),
                None => readings.extend(reading.by_version()),
            }
        }
        let held = allowed - bytes_left + BUCKETS * BUCKET_BYTES;
        let _memory = COMPARISONS.reserve(held, held);

        // The stored rows come next, so that the view's shards may split or move while the sources are read.
        let buckets = BUCKETS / moments.len().max(1);
        let mut stored = Vec::new();
        let mut totals = Vec::new();
        for moment in &moments {
            stored.push(self.stored_rows((entry, compiled), moment, buckets, share).await?);
            totals.push(ShardTotals {
                sum: ViewSum::new(compiled.projector.kind(), buckets),
                bad: 0,
                bad_samples: Vec::new(),
                partial_samples: Vec::new(),
            });
        }
        let totals = self.expected((entry, compiled), readings, totals, share).await?;

        let compared = moments.into_iter().zip(stored).zip(totals).map(|((moment, stored), totals)| {
            let ShardTotals { sum, bad, bad_samples, partial_samples } = totals;
            let check = ViewCheck {
                rows: stored.count,
                at: moment.at,
                unfit: bad,
                unfit_samples: bad_samples,
                partial_samples,
                ..ViewCheck::default()
            };
            ComparedShard { moment, suspects: stored.suspects(&sum), check }
        });
        Ok(compared.collect())
    }

    /// The current state of these shards, in the order of their keys.
    pub(super) async fn moments(&self, shards: &[Arc<Shard>]) -> Result<Vec<ShardMoment>> {
        let directory = self.member.directory();
        let view = shards.first().and_then(|shard| directory.table(shard.state().table));
        let mut moments = match view.filter(|view| view.descriptor.has_cuts()) {
            Some(view) => self.moments_at_cut(view, shards).await?,
            None => self.newest_moments(view, shards).await?,
        };

        moments.sort_by(|one, other| one.start.cmp(&other.start));
        moments.dedup_by(|one, other| one.start == other.start);
        Ok(moments)
    }

    async fn newest_moments(&self, view: Option<&Arc<TableEntry>>, shards: &[Arc<Shard>]) -> Result<Vec<ShardMoment>> {
        // A change without effects can still add or remove a bad document, so the comparison must include it.
        let freshness = Freshness::new(self.member.clone());
        let proof = match view.filter(|view| has_quiet_spans(view)) {
            Some(view) => timeout(ASK_TIMEOUT, Box::pin(freshness.measure(view))).await.and_then(Result::ok),
            None => None,
        };

        let deadline = self.member.clock().now() + ASK_TIMEOUT;
        try_join_all(shards.iter().map(|shard| shard.confirm(deadline))).await?;

        // A range that waits for an update has no span, and the source may have trimmed its old position.
        if let (Some(view), Some(proof)) = (view, &proof) {
            timeout(UPDATES_WAIT, join_all(shards.iter().map(|shard| freshness.reach_measured(view, proof, shard))))
                .await;
        }

        // Read all states at once, so that few changes lie between their positions.
        let moments = shards.iter().map(|shard| {
            let state = shard.state();
            ShardMoment {
                shard: shard.clone(),
                start: state.start.clone(),
                end: state.end.clone(),
                at: state.last_timestamp,
                sections: match &proof {
                    Some(proof) => proof.advanced_sections(&state),
                    None => state.watermarks.sections(&state.start, &state.end),
                },
            }
        });
        Ok(moments.collect())
    }

    /// The ranges of the sources from which these shards were derived.
    pub(super) fn readings(&self, entry: &TableEntry, moments: &[ShardMoment]) -> Result<Vec<SourceReading>> {
        let sources = entry.descriptor.view.iter().flat_map(|view| &view.sources);
        let steps = entry.descriptor.has_cuts().then_some(&entry.descriptor.id);
        let layouts =
            sources.chain(steps).map(|&id| Ok(self.source(id)?.layout.clone())).collect::<Result<Vec<_>>>()?;
        let sections: Vec<_> = moments.iter().map(|moment| &moment.sections[..]).collect();

        SourceReading::for_watermarks(&layouts, &sections).ok_or_else(|| {
            let text = format!("{} is catching up; try again in a moment", entry.descriptor.name);
            Error::new(Reason::ViewBehind, text).with_retry_after(Duration::from_millis(200))
        })
    }

    /// Computes the checksum of the rows that a shard stores.
    async fn stored_rows(
        &self,
        (entry, compiled): (&TableEntry, &CompiledView),
        moment: &ShardMoment,
        buckets: usize,
        share: &mut TimeShare,
    ) -> Result<StoredRows> {
        let mut sum = StoredSum::new(compiled.projector.clone(), buckets);
        let mut from = Some(moment.start.clone());
        while let Some(start) = from {
            let page = self.stored_page(moment, start, moment.end.clone(), share).await?;
            from = page.next;

            let layout = entry.layout.clone();
            let mut rows = page.rows.into_iter();
            let step = move |sum: &mut StoredSum| {
                let Some((key, version)) = rows.next() else { return Ok(false) };
                sum.add(&layout.decode(&key)?, version.value.unwrap_or_default()).map(|()| true)
            };
            sum = compiled.repeat(self.member.clock(), sum, step).await?;
            self.end_page(share).await;
        }
        sum.finish()
    }

    /// Reads the first rows of a range of a view's shard.
    pub(super) async fn stored_page(
        &self,
        moment: &ShardMoment,
        start: Bytes,
        end: Bytes,
        share: &TimeShare,
    ) -> Result<ShardPage> {
        let request = page_request(start, end, moment.at, share.page_rows());
        let deadline = self.member.clock().now() + PAGE_TIMEOUT;
        // A shard gets a new replica when it joins or leaves a carrier, and keeps its history.
        let shard = self.member.hosted(moment.shard.id())?;
        let epoch = shard.state().epoch;
        Ok(shard.scan(epoch, request, deadline).await?.body)
    }

    /// Counts a page as progress, and pauses.
    pub(super) async fn end_page(&self, share: &mut TimeShare) {
        self.progress.count_page();
        share.pause(self.member.replicas()).await;
    }
}

/// A request for a page of rows as they were at a version.
pub(super) fn page_request(start: Bytes, end: Bytes, at: Timestamp, rows_max: usize) -> PageRequest {
    PageRequest {
        start,
        end,
        reverse: false,
        count_only: false,
        rows_max,
        bytes_max: PAGE_BYTES,
        level: ReadLevel::AsOf(at),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::peers::ask::{decode, encode};

    #[test]
    fn nodes_with_and_without_results_of_shards_understand_each_other() {
        let samples = vec![(b"{a}".to_vec(), Difference::Other)];
        let all = ViewCheck { rows: 7, other: 1, samples, at: Timestamp::MAX, ..ViewCheck::default() };
        let checks = ShardChecks { all: all.clone(), shards: vec![(ShardId(3), all.clone())] };

        assert_eq!(decode(&encode(&checks)), Ok(checks.clone()));
        assert_eq!(decode(&encode(&checks)), Ok(all.clone()));
        assert_eq!(decode(&encode(&all)), Ok(ShardChecks { all, shards: Vec::new() }));
    }
}
