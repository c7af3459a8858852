//! Compares shards of a view with the rows that its sources imply, and repairs the rows that differ.
//!
//! The node that leads a shard of the view compares it. It reads the rows of the shard at one version, and the
//! watermark that the shard had at exactly that version. The watermark says up to which version of each source the
//! shard had applied the changes. The sources still keep the history of that version. So the node reads their rows as
//! they were at that version (`as_of`), and computes the view from them with the same functions that maintain it
//! (`expected`). Then it compares the stored and the computed rows one by one, hidden rows included. Writes continue
//! during the comparison.
//!
//! A row that differs is repaired only if it has not changed since the compared version ([`Repair`]). If view
//! maintenance has changed it, the next comparison checks it.
//!
//! The first pass compares a checksum of all rows (`projection::ViewSum`), and only the first rows one by one. So a
//! correct view takes one pass, however large it is. If the checksum differs, further passes find the rows. Each holds
//! about [`PASS_BYTES`] of computed rows, and the next begins with the first row that did not fit ([`Pass`]). Each pass
//! compares the shards at the version that they have when the pass begins. It reads the sources only once, for all
//! shards that are at the same position in them.
//!
//! The caller of [`VerifyAsk`] waits for the result, so the comparison runs at full speed; with `gently`, it is slower
//! while clients send many requests. `scrub` compares automatically and slowly.
//!
//! While a range is still copying the initial state of a source, there is no version to compare at. The comparison then
//! fails with `VIEW_BEHIND`.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::try_join_all;
use tokio::sync::Semaphore;
use trivet_base::catalog::TableEntry;
use trivet_base::keyspace::Watermark;
use trivet_base::runtime::timeout;
use trivet_base::types::{Error, ReadLevel, Reason, Result, ShardId, TableId, Timestamp};
use trivet_projection::{StoredSum, Window};
use trivet_shard::{PageRequest, Repair, Shard, ViewCommand};

use super::bad_documents::BadDocument;
use super::differences::Differences;
use super::expected::Expected;
use super::metrics;
use super::projector::Compiled;
use super::shards::ViewShards;
use super::time_share::TimeShare;
use crate::membership::Member;
use crate::peers::ask::{ASK_TIMEOUT, Question};
use crate::router::Routing;

/// Timeout of a comparison.
pub const VERIFY_TIMEOUT: Duration = Duration::from_secs(600);
/// Approximate size of the rows held in the first pass, in bytes. A small view needs no second one for a repair.
const FIRST_PASS_BYTES: usize = 1 << 20;
/// Approximate size of the rows held in each further pass, in bytes.
const PASS_BYTES: usize = 64 << 20;
/// Maximum number of requested comparisons that run at a time. Others wait. `scrub` runs one more.
const COMPARISONS_MAX: usize = 4;
/// Bytes read at once.
const PAGE_BYTES: usize = 1 << 20;
/// Timeout for reading a page.
pub(super) const PAGE_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum number of differences, and of bad documents, listed in a result.
pub(super) const SAMPLES_MAX: usize = 20;
/// Maximum number of rows that one command repairs.
const REPAIR_ROWS: usize = 200;
/// A command takes no more rows to repair once their values have this many bytes.
const REPAIR_BYTES: usize = 1 << 20;

/// Asks a node to compare shards of a view with the sources. The node must lead these shards.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct VerifyAsk {
    /// The view.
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
        self.at = self.at.max(other.at);
    }
}

/// A shard of a view, as of the version at which it is compared.
pub(super) struct Moment {
    shard: Arc<Shard>,
    start: Bytes,
    end: Bytes,
    at: Timestamp,
    /// The positions of the shard's ranges in the sources.
    pub sections: Vec<Watermark>,
}

/// The rows compared in one pass.
pub(super) struct Pass {
    /// The encoded key at which the pass begins. Empty for the first pass.
    pub start: Bytes,
    /// Whether the pass leaves out the rows that depend on one document, because their checksum has agreed.
    pub only_groups: bool,
    /// The pass ends when its computed rows have this size.
    pub bytes_max: usize,
}

impl Pass {
    /// Whether this is the first pass, which also computes the totals of the shards.
    pub fn is_first(&self) -> bool {
        self.start.is_empty()
    }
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
    shards: Arc<ViewShards>,
    running: Semaphore,
}

impl Comparison {
    /// Creates a `Comparison` that reads the sources through `routing`, whichever nodes host them.
    pub fn new(member: Arc<Member>, routing: Arc<Routing>, shards: Arc<ViewShards>) -> Comparison {
        Comparison { member, routing, shards, running: Semaphore::new(COMPARISONS_MAX) }
    }

    /// Compares shards of a view that this node leads.
    ///
    /// Errors: `NOT_LEADER`; `VIEW_BEHIND` while the view is being built; `HISTORY_TRIMMED` if the sources have trimmed
    /// the versions that the view is at.
    pub async fn verify(&self, question: VerifyAsk) -> Result<ViewCheck> {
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
        let _running = timeout(VERIFY_TIMEOUT, self.running.acquire()).await.ok_or_else(|| {
            Error::new(Reason::DeadlineExceeded, "the node is busy with comparisons of views; try again later")
        })?;
        if question.gently {
            let share = TimeShare::beside_clients(self.member.clock(), self.member.replicas());
            match self.verify_shards(&entry, &shards, on_difference, share).await {
                // The sources trimmed their history before the slow comparison ended. Run it at full speed.
                Err(error) if error.reason == Reason::HistoryTrimmed => {}
                compared => return compared,
            }
        }
        self.verify_shards(&entry, &shards, on_difference, TimeShare::asked(self.member.clock())).await
    }

    /// Like [`Self::verify`], with a limit on the time that the comparison uses.
    pub(super) async fn verify_shards(
        &self,
        entry: &TableEntry,
        shards: &[Arc<Shard>],
        on_difference: OnDifference,
        mut share: TimeShare,
    ) -> Result<ViewCheck> {
        let compiled = Compiled::of(entry, &self.member.directory()).await?;
        let mut all = ViewCheck::default();
        let mut next = Some(Pass { start: Bytes::new(), only_groups: false, bytes_max: FIRST_PASS_BYTES });
        while let Some(pass) = next {
            let (check, after) = self.compare((entry, &compiled), shards, pass, on_difference, &mut share).await?;
            all.add(check);
            next = after;
        }
        Ok(all)
    }

    /// Compares the shards in one pass. Returns the result, and the next pass if one is needed.
    async fn compare(
        &self,
        (entry, compiled): (&TableEntry, &Compiled),
        shards: &[Arc<Shard>],
        pass: Pass,
        on_difference: OnDifference,
        share: &mut TimeShare,
    ) -> Result<(ViewCheck, Option<Pass>)> {
        let deadline = self.member.clock().now() + ASK_TIMEOUT;
        try_join_all(shards.iter().map(|shard| shard.confirm(deadline))).await?;
        // Read all states at once, so that most ranges are at the same position.
        let moments = shards.iter().map(|shard| {
            let state = shard.state();
            Moment {
                shard: shard.clone(),
                start: state.start.clone(),
                end: state.end.clone(),
                at: state.last_timestamp,
                sections: state.watermarks.sections(&state.start, &state.end),
            }
        });
        let mut moments: Vec<Moment> = moments.collect();
        // The window yields its rows in the order of their keys.
        moments.sort_by(|one, other| one.start.cmp(&other.start));
        moments.dedup_by(|one, other| one.start == other.start);
        let Expected { mut window, totals } = self.expected((entry, compiled), &moments, &pass, share).await?;
        let end = window.end().cloned();

        let mut checks = Vec::new();
        let mut singles_agree = true;
        let mut is_proven = true;
        for (moment, totals) in moments.iter().zip(totals) {
            let found = self.differences((entry, compiled), moment, window, &pass, on_difference, share).await?;
            window = found.window;

            let stored = found.stored.map(StoredSum::finish).transpose()?;
            let agrees = stored.is_some_and(|stored| stored.agree_with(&totals.sum));
            let has_all_rows = pass.is_first() && end.is_none();
            debug_assert!(!has_all_rows || agrees == (found.check.differing() == 0), "checksum and rows disagree");
            is_proven &= agrees;
            singles_agree &= stored.is_some_and(|stored| stored.sum.singles == totals.sum.singles);

            let check =
                ViewCheck { at: moment.at, unfit: totals.bad, unfit_samples: totals.bad_samples, ..found.check };
            checks.push((check, stored.unwrap_or_default(), found.group_rows));
        }

        let mut all = ViewCheck::default();
        for (moment, (mut check, stored, group_rows)) in moments.iter().zip(checks) {
            // No later pass counts the rows that a checksum has covered.
            if is_proven {
                check.rows = stored.count;
            } else if singles_agree {
                check.rows = stored.sum.singles.rows + group_rows;
            }
            note(entry, moment, &check);
            all.add(check);
        }

        let only_groups = pass.only_groups || singles_agree;
        Ok((all, end.filter(|_| !is_proven).map(|start| Pass { start, only_groups, bytes_max: PASS_BYTES })))
    }

    /// Compares the rows of a shard with those in the window, and repairs them page by page if requested.
    async fn differences(
        &self,
        (entry, compiled): (&TableEntry, &Compiled),
        moment: &Moment,
        window: Window,
        pass: &Pass,
        on_difference: OnDifference,
        share: &mut TimeShare,
    ) -> Result<Differences> {
        // The first pass reads the whole shard for its checksum.
        let end = window.end().filter(|_| !pass.is_first()).map_or(&moment.end, |end| end.min(&moment.end)).clone();
        let mut from = Some((&moment.start).max(&pass.start).clone()).filter(|start| *start < end);
        let mut found = Differences::new(&compiled.projector, entry.layout.clone(), window, pass);
        while let Some(start) = from {
            let request = page_request(start, end.clone(), moment.at, share.page_rows());
            let began = self.member.clock().now();
            let epoch = moment.shard.state().epoch;
            let page = moment.shard.scan(epoch, request, began + PAGE_TIMEOUT).await?.body;
            from = page.next;
            let (mut rows, last_before) = (page.rows.into_iter(), from.is_none().then(|| end.clone()));
            let step = move |found: &mut Differences| match (rows.next(), &last_before) {
                (Some((key, version)), _) => found.add_stored(key, version.value).map(|()| true),
                (None, Some(end)) => found.add_missing_before(end).map(|()| false),
                (None, None) => Ok(false),
            };
            found = compiled.repeat(self.member.clock(), found, step).await?;
            let wrong = std::mem::take(&mut found.wrong);
            if on_difference == OnDifference::Repair {
                found.check.repaired += self.repair_rows(entry, moment, wrong).await?;
            }
            share.rest(self.member.replicas()).await?;
        }
        Ok(found)
    }

    /// Repairs rows in groups, with one command for each group. Returns the number of rows in the groups that were
    /// repaired completely.
    async fn repair_rows(
        &self,
        entry: &TableEntry,
        moment: &Moment,
        wrong: Vec<(Bytes, Option<Bytes>)>,
    ) -> Result<u64> {
        let (mut repaired, mut left) = (0, &wrong[..]);
        while !left.is_empty() {
            let mut bytes = 0;
            let full = left.iter().take(REPAIR_ROWS).position(|(_, value)| {
                bytes += value.as_ref().map_or(0, Bytes::len);
                bytes >= REPAIR_BYTES
            });
            let rows;
            (rows, left) = left.split_at(full.map_or(left.len().min(REPAIR_ROWS), |last| last + 1));
            let command = ViewCommand::Repair(Repair { seen: moment.at, rows: rows.to_vec() });
            // Rows that have changed meanwhile stay as they are. The next comparison checks them.
            if self.shards.send(entry, &rows[0].0, &command).await? {
                repaired += rows.len() as u64;
            }
        }
        Ok(repaired)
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

/// Updates the metrics and logs the differences.
fn note(entry: &TableEntry, moment: &Moment, check: &ViewCheck) {
    ::metrics::counter!(metrics::VIEW_ROWS_VERIFIED).increment(check.rows);
    ::metrics::counter!(metrics::VIEW_MISMATCHES).increment(check.differing());
    ::metrics::counter!(metrics::VIEW_REPAIRS).increment(check.repaired);
    if check.differing() > 0 {
        let ViewCheck { missing, invented, other, repaired, .. } = check;
        tracing::error!(
            view = entry.descriptor.name, shard = %moment.shard.id(), missing, invented, other, repaired,
            "a view differs from its sources"
        );
    }
}
