//! Claims the ranges of a table, and sends each its part of a batch.
//!
//! After a split, a merge or a lost answer, the runner claims again. The positions show which ranges have the batch.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use futures::{StreamExt, stream};
use trivet_base::keyspace::Layout;
use trivet_base::runtime::{Backoff, sleep};
use trivet_base::types::{FEED_POSITION_BYTES_MAX, FedRange, Feed, Timestamp};
use trivet_client::{Claimed, Table};

use super::position::FeedPosition;
use crate::context::{Context, Failure};
use crate::progress::to_json;

/// Maximum number of feeds in flight.
const FEEDS_MAX: usize = 64;
/// How often a batch is sent before the link starts again.
const ATTEMPTS_MAX: usize = 10;
/// First and longest pause before a batch is sent again.
const PAUSE_FIRST: Duration = Duration::from_millis(10);
const PAUSE_LONGEST: Duration = Duration::from_secs(1);

/// Rows that take effect together in each range.
#[derive(Default)]
pub struct FeedBatch {
    /// The last value of each key.
    pub rows: BTreeMap<Bytes, Option<Bytes>>,
    /// An upper bound of the size of the rows.
    pub bytes: usize,
    /// As [`Feed::seen`].
    pub seen: Option<Timestamp>,
    /// Whether ranges without rows get a feed too.
    pub is_for_all: bool,
    /// For each source table, the keys of `rows` to look up before the write, each with a document that has the primary
    /// key. `bytes` includes these documents, as an estimate of the rows.
    pub orphans: BTreeMap<usize, BTreeMap<Bytes, Bytes>>,
    /// Whether the batch deletes rows that the sources still have.
    pub removes_marks: bool,
}

/// The version of an acknowledged feed of each range, by the bounds of the range.
pub type Versions = BTreeMap<(Bytes, Bytes), Timestamp>;

/// The cut that the feeds of a table carry. The default keeps the cut of an earlier runner.
#[derive(Clone, Copy, Default)]
pub struct TableCut {
    /// The timestamp of the snapshot.
    pub version: Timestamp,
    /// How many of the table's batches with rows the snapshot contains. `None` unless the table has the link's last cut.
    pub batches: Option<u64>,
    /// How often the table has got a cut, or its cut was found to have all changes of the link.
    pub renewals: u64,
}

/// The claimed ranges of a table.
pub struct ClaimedRanges {
    table: Table,
    context: Context,
    /// How the table orders its keys.
    pub layout: Layout,
    ranges: Vec<(FedRange, FeedPosition)>,
    /// The last feed of each range.
    pub versions: Versions,
    /// The marks that the next feeds carry.
    pub marks: Versions,
    /// The cut that the next feeds carry. `None` if the table gets no cuts.
    pub cut: Option<TableCut>,
    /// The last cut that all ranges are known to have.
    pub stored_cut: Timestamp,
    /// Whether a view with cuts reads the table, by the answers to the last batch without rows.
    pub needs_cuts: bool,
    /// The number of batches with rows so far.
    pub batches: u64,
    /// The greatest version of a feed.
    pub newest: Timestamp,
    /// The longest key that the cluster accepts.
    pub key_bytes_max: usize,
    /// The longest value that the cluster accepts.
    pub value_bytes_max: usize,
}

impl ClaimedRanges {
    /// Claims all ranges. Afterwards, no feed of an earlier start takes effect.
    pub async fn claim(table: &Table, context: &Context) -> Result<ClaimedRanges, Failure> {
        let Claimed { layout, ranges, key_bytes_max, value_bytes_max } = table.claim(context.id, context.token).await?;
        let decode = |range: FedRange| match &range.position[..] {
            [] => Ok((range, FeedPosition::default())),
            json => serde_json::from_slice(json).map(|position| (range, position)),
        };
        let ranges = ranges.into_iter().map(decode).collect::<Result<Vec<_>, _>>();
        let ranges = ranges.map_err(|_| Failure::restart("this runner cannot read the position: upgrade it".into()))?;
        assert!(!ranges.is_empty(), "the ranges of a claim cover the table");

        Ok(ClaimedRanges {
            table: table.clone(),
            context: context.clone(),
            layout,
            ranges,
            versions: Versions::new(),
            marks: Versions::new(),
            cut: context.link.topic().is_none().then(TableCut::default),
            stored_cut: Timestamp::ZERO,
            needs_cuts: false,
            batches: 0,
            newest: Timestamp::ZERO,
            key_bytes_max,
            value_bytes_max,
        })
    }

    /// The position of each range.
    pub fn positions(&self) -> impl Iterator<Item = &FeedPosition> {
        self.ranges.iter().map(|(_, position)| position)
    }

    /// The position of the range that has this key.
    pub fn position_of(&self, key: &[u8]) -> &FeedPosition {
        &self.ranges[self.index_of(&self.layout.encode(key))].1
    }

    fn index_of(&self, encoded: &[u8]) -> usize {
        self.ranges.partition_point(|(range, _)| range.end <= encoded)
    }

    /// Writes a batch that leads to `to`. Returns false if a shard may have skipped a row.
    pub async fn write(&mut self, batch: &FeedBatch, to: &FeedPosition) -> Result<bool, Failure> {
        if batch.removes_marks {
            self.marks.clear();
        }
        self.batches += u64::from(!batch.rows.is_empty());

        let mut pauses = Backoff::new(PAUSE_FIRST, PAUSE_LONGEST);
        let mut attempts = 1;
        loop {
            match self.attempt(batch, to).await {
                Ok(skipped) => return Ok(skipped == 0 && attempts == 1),
                Err(failure) if !failure.stops && attempts < ATTEMPTS_MAX => attempts += 1,
                Err(failure) => return Err(failure),
            }

            // A new claim shows the present ranges, and which of them have the batch.
            sleep(pauses.next()).await;
            let claimed = ClaimedRanges::claim(&self.table, &self.context).await?;

            // A position goes back only if its shard has lost acknowledged writes.
            let order = |ranges: &ClaimedRanges, key: &[u8]| ranges.ranges[ranges.index_of(key)].1.plan.order();
            let mut starts = self.ranges.iter().chain(&claimed.ranges).map(|(range, _)| &range.start);
            if starts.any(|start| order(&claimed, start) < order(self, start)) {
                return Err(Failure::restart(format!("a shard of {} has lost writes", self.table.name())));
            }
            self.ranges = claimed.ranges;
            self.versions = Versions::new();
        }
    }

    /// Feeds the ranges that lack their parts of the batch. Returns the number of skipped rows.
    async fn attempt(&mut self, batch: &FeedBatch, to: &FeedPosition) -> Result<u32, Failure> {
        let mut parts = vec![Vec::new(); self.ranges.len()];
        for (key, value) in &batch.rows {
            parts[self.index_of(&self.layout.encode(key))].push((key.clone(), value.clone()));
        }

        let table = &self.table;
        let mut calls = Vec::new();
        for (index, mut rows) in parts.into_iter().enumerate() {
            if self.ranges[index].1.plan.order() >= to.plan.order() {
                // The range has its part. After a lost answer, only another feed brings a version.
                rows.clear();
            }
            if batch.is_for_all || !rows.is_empty() {
                let (feed, position) = self.empty_feed(index, to)?;
                let mark = if batch.removes_marks { Some(Timestamp::ZERO) } else { feed.mark };
                let feed = Feed { rows, mark, seen: batch.seen, ..feed };
                calls.push(async move { (index, position, feed.to.clone(), table.feed(feed).await) });
            }
        }
        let answers: Vec<_> = stream::iter(calls).buffer_unordered(FEEDS_MAX).collect().await;
        if batch.rows.is_empty() {
            self.needs_cuts = answers.iter().any(|(.., answer)| answer.as_ref().is_ok_and(|fed| fed.needs_cuts));
        }

        let mut result = Ok(0);
        for (index, position, stored, answer) in answers {
            match answer {
                Ok(fed) if fed.applied => {
                    let (range, known) = &mut self.ranges[index];
                    range.position = stored;
                    *known = position;
                    self.versions.insert((range.start.clone(), range.end.clone()), fed.version);
                    self.newest = self.newest.max(fed.version);
                    result = result.map(|skipped| skipped + fed.skipped);
                }
                Ok(_) => result = Err(Failure::restart(format!("a shard of {} has refused a feed", table.name()))),
                Err(error) => result = Err(error.into()),
            }
        }
        result
    }

    /// The feed that moves a range to `to`, and its position afterwards. A range that is ahead stays ahead.
    fn empty_feed(&self, index: usize, to: &FeedPosition) -> Result<(Feed, FeedPosition), Failure> {
        let (FedRange { start, end, position: from }, known) = self.ranges[index].clone();
        let mut position = to.clone();
        let mut mark = Some(Timestamp::ZERO);
        if known.plan.generation == to.plan.generation {
            position.cursors = to.cursors.iter().zip(&known.cursors).map(|(to, known)| to.union(known)).collect();
            mark = self.marks.get(&(start.clone(), end.clone())).copied();
        }

        let link = self.context.id;
        let token = self.context.token;
        let to = to_json(&position);
        if to.len() > FEED_POSITION_BYTES_MAX {
            return Err(Failure::stop(format!(
                "the position of the link exceeds {} KiB: link fewer servers or partitions to one table",
                FEED_POSITION_BYTES_MAX >> 10
            )));
        }

        let cut = self.cut.map(|cut| cut.version);
        Ok((Feed { link, token, start, end, from, to, mark, cut, ..Feed::default() }, position))
    }
}
