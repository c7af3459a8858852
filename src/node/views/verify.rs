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
//! Memory: a large view is compared in several passes, each of which holds about [`PASS_BYTES`] of rows. A pass covers
//! the tags whose hashes have the same remainder ([`Pass`]). Each pass compares the shards at the version that they
//! have when the pass begins. It reads the sources only once, for all shards that are at the same position in them.
//!
//! The caller of [`VerifyAsk`] waits for the result, so the comparison runs at full speed; with `gently`, it is slower
//! while clients send many requests. `scrub` compares automatically and slowly.
//!
//! While a range is still copying the initial state of a source, there is no version to compare at. The comparison then
//! fails with `VIEW_BEHIND`.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::try_join_all;
use trivet_base::catalog::TableEntry;
use trivet_base::keyspace::{Watermark, tag};
use trivet_base::runtime::{spawn_blocking, timeout};
use trivet_base::types::{Error, ReadLevel, Reason, Result, ShardId, TableId, Timestamp};
use trivet_shard::{PageRequest, Repair, Shard, ViewCommand};

use super::bad_documents::BadDocument;
use super::metrics;
use super::shards::ViewShards;
use super::time_share::TimeShare;
use crate::membership::Member;
use crate::peers::ask::{ASK_TIMEOUT, Question};
use crate::router::Routing;

/// Timeout of a comparison.
pub const VERIFY_TIMEOUT: Duration = Duration::from_secs(600);
/// Approximate size of the rows held in one pass, in bytes.
const PASS_BYTES: u64 = 64 << 20;
/// Bytes read at once.
const PAGE_BYTES: usize = 1 << 20;
/// Timeout for reading a page.
pub(super) const PAGE_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum number of differences, and of bad documents, listed in a result.
pub(super) const SAMPLES_MAX: usize = 20;
/// Maximum number of rows that one command repairs.
const REPAIR_ROWS: usize = 200;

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

/// The rows compared in one pass: those whose tag has a hash with the remainder `number` when divided by `of`, the
/// number of passes.
#[derive(Clone, Copy, Debug)]
pub(super) struct Pass {
    number: u32,
    of: u32,
}

impl Pass {
    /// Whether a row of the view belongs to this pass. All rows of a tag belong to the same pass.
    pub fn has(self, key: &[u8]) -> bool {
        // Use the remainder: the high bits of the hash choose the shard, so they would give passes of unequal size.
        self.of == 1 || crc32fast::hash(tag(key)) % self.of == self.number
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
}

impl Comparison {
    /// Creates a `Comparison` that reads the sources through `routing`, whichever nodes host them.
    pub fn new(member: Arc<Member>, routing: Arc<Routing>, shards: Arc<ViewShards>) -> Comparison {
        Comparison { member, routing, shards }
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
        let mut bytes = 0;
        for shard in shards {
            let state = shard.state();
            bytes += self.member.engine().bytes_in(&state.start, &state.end)?;
        }
        let of = u32::try_from(1 + bytes / PASS_BYTES).unwrap_or(u32::MAX);
        let mut all = ViewCheck::default();
        for number in 0..of {
            all.add(self.compare(entry, shards, Pass { number, of }, on_difference, &mut share).await?);
        }
        Ok(all)
    }

    /// Compares the shards in one pass.
    async fn compare(
        &self,
        entry: &TableEntry,
        shards: &[Arc<Shard>],
        pass: Pass,
        on_difference: OnDifference,
        share: &mut TimeShare,
    ) -> Result<ViewCheck> {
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
        let moments: Vec<Moment> = moments.collect();
        let expected = self.expected(entry, &moments, pass, share).await?;
        let mut all = ViewCheck::default();
        assert!(
            expected.len() == moments.len(),
            "rows were computed for {} of {} shards",
            expected.len(),
            moments.len()
        );
        for (moment, expected) in moments.iter().zip(&expected) {
            let (mut check, wrong) = self.differences(entry, moment, &expected.rows, pass, share).await?;
            check.unfit = expected.bad;
            check.unfit_samples.clone_from(&expected.bad_samples);
            if on_difference == OnDifference::Repair {
                check.repaired = self.repair_rows(entry, moment, wrong).await?;
            }
            note(entry, moment, &check);
            all.add(check);
        }
        // Free the many small allocations on another thread, because this one also serves requests.
        let _ = spawn_blocking(move || drop(expected)).await;
        Ok(all)
    }

    /// Compares the rows of a shard with the expected ones in one pass. Returns the result, and for each row that
    /// differs the encoded key and the correct value. The value is `None` if the row must not exist.
    async fn differences(
        &self,
        entry: &TableEntry,
        moment: &Moment,
        expected: &BTreeMap<Bytes, (Bytes, Bytes)>,
        pass: Pass,
        share: &mut TimeShare,
    ) -> Result<(ViewCheck, Vec<(Bytes, Option<Bytes>)>)> {
        let mut check = ViewCheck { rows: expected.len() as u64, at: moment.at, ..ViewCheck::default() };
        let mut wrong: Vec<(Bytes, Option<Bytes>)> = Vec::new();
        let mut note = |key: &Bytes, difference: Difference, value: Option<Bytes>| {
            match difference {
                Difference::Missing => check.missing += 1,
                Difference::Invented => check.invented += 1,
                Difference::Other => check.other += 1,
            }
            if check.samples.len() < SAMPLES_MAX {
                check.samples.push((key.to_vec(), difference));
            }
            wrong.push((entry.layout.encode(key), value));
        };
        // Stored and expected rows are both in ascending order of encoded keys.
        let mut ahead: Bound<Bytes> = Bound::Unbounded;
        let mut from = Some(moment.start.clone());
        while let Some(start) = from {
            let request = page_request(start, moment.end.clone(), moment.at, share.page_rows());
            let began = self.member.clock().now();
            let epoch = moment.shard.state().epoch;
            let page = moment.shard.scan(epoch, request, began + PAGE_TIMEOUT).await?.body;
            from = page.next;
            for (encoded, version) in page.rows {
                let key = entry.layout.decode(&encoded)?;
                if !pass.has(&key) {
                    continue;
                }
                let missing = expected.range::<Bytes, _>((ahead.as_ref(), Bound::Excluded(&encoded)));
                missing.for_each(|(_, (key, value))| note(key, Difference::Missing, Some(value.clone())));
                match expected.get(&encoded) {
                    Some((_, value)) if version.value.as_ref() == Some(value) => {}
                    Some((_, value)) => note(&key, Difference::Other, Some(value.clone())),
                    None => note(&key, Difference::Invented, None),
                }
                ahead = Bound::Excluded(encoded);
            }
            share.rest(self.member.replicas()).await?;
        }
        let missing = expected.range::<Bytes, _>((ahead.as_ref(), Bound::Unbounded));
        missing.for_each(|(_, (key, value))| note(key, Difference::Missing, Some(value.clone())));
        let (differing, listed) = (check.differing(), wrong.len() as u64);
        assert!(differing == listed, "{differing} rows of a view differ, but {listed} are listed for repair");
        Ok((check, wrong))
    }

    /// Repairs rows in groups, with one command for each group. Returns the number of rows in the groups that were
    /// repaired completely.
    async fn repair_rows(
        &self,
        entry: &TableEntry,
        moment: &Moment,
        wrong: Vec<(Bytes, Option<Bytes>)>,
    ) -> Result<u64> {
        let mut repaired = 0;
        for rows in wrong.chunks(REPAIR_ROWS) {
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
