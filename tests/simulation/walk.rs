//! Scans of the whole table with few rows per page, while shards are split, move and change leaders.
//!
//! Such a scan only follows cursors. It requests each page through the routing client or from any single node, and the
//! topology that it uses may be older than the previous page. So it often passes from one shard to the next while their
//! ranges change.
//!
//! [`judge`] compares the result with the histories of all keys. The rows must be in order, so no key appears twice.
//! Each row must be a state that a read of the key could have found when the page was made. A key that existed from
//! before the first request until after the last response must be included, whatever was written to it meanwhile. A
//! scan of the past must return exactly the rows of the requested moment, in all shards.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::keyspace::{CursorCut, Layout, ScanCursor};
use trivet_base::runtime::{Clock, sleep};
use trivet_base::types::{
    Answer, Error, Page, Partitioning, ReadLevel, Request, Response, Result, ScanBounds, ScanRequest, ShardId, TableId,
    Timestamp, Versioned,
};
use trivet_client::Table;

use super::oracle::{self, Clocks, Found, MadeAt, Versions};
use super::plan::Plan;
use super::workload::{self, Done, Fate, History, Reading, TABLE, Worker};

/// Maximum number of rows per page.
const PAGE_ROWS_MAX: u64 = 4;
/// Attempts to get a page before the scan is aborted.
const PAGE_TRIES: usize = 4;

/// One page of a scan.
#[derive(Clone, Debug)]
pub struct Leaf {
    /// When the page was requested, or the first page of its snapshot.
    pub from: u64,
    /// The page's rows.
    pub found: Done<Vec<(Bytes, Versioned)>>,
}

/// A completed scan of the whole table.
#[derive(Clone, Debug)]
pub struct Walking {
    /// Whether the order is descending.
    pub reverse: bool,
    /// The requested freshness: linearizable, or at a moment of the past.
    pub level: ReadLevel,
    /// The scan's pages.
    pub pages: Vec<Leaf>,
}

impl Worker {
    /// Scans the whole table, page by page.
    pub(super) async fn walk(&mut self, table: &Table) {
        let past = self.seen.values().copied().max().filter(|_| self.random.per_mille(250));
        let level = past.map_or(ReadLevel::Linearizable, |newest| {
            ReadLevel::AsOf(Timestamp::from_millis(newest.millis().saturating_sub(self.random.below(1_000))))
        });
        let mut walking = Walking { reverse: self.random.per_mille(400), level, pages: Vec::new() };
        let splits = self.report.counted("splits");
        // A hash table has no last rows, so a scan can go backwards only from a cursor.
        let mut cursor = None;
        if walking.reverse {
            let Ok(details) = self.client.admin().table(table.name()).await else { return };
            let layout = Layout { table: details.table.id, partitioning: Partitioning::Hash };
            cursor = Some(ScanCursor { next: layout.table_range().1 }.encode(&layout, &ScanBounds::All, true));
        }
        loop {
            let request = ScanRequest {
                bounds: ScanBounds::All,
                reverse: walking.reverse,
                rows_max: usize::try_from(self.random.within(1, PAGE_ROWS_MAX)).expect("small"),
                cursor: cursor.clone(),
                level,
                ..ScanRequest::default()
            };
            let has_snapshot = cursor.as_deref().and_then(CursorCut::in_cursor).is_some();
            let earlier = walking.pages.last().filter(|_| has_snapshot);
            let from = earlier.map_or(self.report.micros(), |page| page.from);
            let Some(page) = self.page(table, request).await else {
                return self.report.count("failed scans of the whole table");
            };
            if page.body.cursor.is_some() && page.body.cursor == cursor {
                return self.report.violation(format!("a scan does not advance: {page:?}"));
            }
            let rows = page.body.rows.into_iter().map(|row| {
                let Some(value) = row.value else { unreachable!("a scan has no rows without a value") };
                (row.key, Versioned { timestamp: row.timestamp, value, expires_ms: row.expires_ms })
            });
            let found = Done {
                at: self.report.micros(),
                shard: page.header.shard,
                epoch: page.header.epoch,
                as_of: page.header.as_of,
                body: rows.collect(),
            };
            self.report.event(format_args!("page {level:?} of {} by {}: {found:?}", found.shard, page.header.node));
            walking.pages.push(Leaf { from, found });
            cursor = page.body.cursor;
            if cursor.is_none() {
                break;
            }
            // Some scans pause between pages, so that more changes happen meanwhile.
            if self.random.per_mille(300) {
                let pause = self.random.span(Duration::ZERO, Duration::from_millis(60));
                sleep(pause).await;
            }
        }
        self.report.count("scans of the whole table");
        if past.is_some() {
            self.report.count("scans of the whole table in the past");
        }
        if self.report.counted("splits") > splits {
            self.report.count("scans of the whole table during which a shard was split");
        }
        self.history.lock().walks.push(walking);
    }

    /// Requests one page through the routing client or from any node. `None` if all attempts fail or the worker must
    /// stop.
    async fn page(&mut self, table: &Table, request: ScanRequest) -> Option<Answer<Page>> {
        for _ in 0..PAGE_TRIES {
            if self.stop.load(Ordering::Relaxed) {
                return None;
            }
            let page = match self.random.below(2) {
                0 => table.scan_page(request.clone()).await,
                _ => self.page_of_one_node(request.clone()).await,
            };
            if let Ok(page) = page {
                return Some(page);
            }
        }
        None
    }

    /// Requests a page from one node. In some requests, chosen at random, the node must answer itself or refuse; in the
    /// others it may forward the request.
    async fn page_of_one_node(&mut self, request: ScanRequest) -> Result<Answer<Page>> {
        let connection = self.random.pick(&self.connections).clone();
        let timeout = self.random.span(Duration::from_millis(200), Duration::from_secs(2));
        let deadline = Clock::system().now() + timeout;
        let (alone, any_replica) = (self.random.per_mille(300), self.random.per_mille(500));
        let request = Request::Scan(ScanRequest { any_replica, ..request });
        match connection.call(TABLE, &request, deadline, alone).await? {
            Response::Page(page) => Ok(page),
            other => Err(Error::internal(format!("a scan got the response {other:?}"))),
        }
    }
}

/// Checks a scan of the whole table against the final history of all keys.
pub fn judge(
    plan: &Plan,
    walking: &Walking,
    versions: &Versions,
    made_at: &MadeAt,
    history: &History,
    clocks: Clocks,
) -> std::result::Result<(), String> {
    let rows = walking.pages.iter().flat_map(|page| page.found.body.iter());
    let found: BTreeMap<&Bytes, &Versioned> = rows.clone().map(|(key, version)| (key, version)).collect();
    let layout = Layout { table: TableId(1), partitioning: Partitioning::Hash };
    let places: Vec<Bytes> = rows.map(|(key, _)| layout.encode(key)).collect();
    if !places.is_sorted_by(|one, next| if walking.reverse { one > next } else { one < next }) {
        return Err("the rows of a scan are out of order or repeated".to_owned());
    }
    let keys = workload::all_keys(plan);
    if let Some(stranger) = found.keys().find(|key| !keys.contains(key)) {
        return Err(format!("a scan found the key {stranger:?}, which no client wrote"));
    }
    if let ReadLevel::AsOf(moment) = walking.level {
        for key in &keys {
            oracle::judge_past(moment, found.get(key).copied(), versions.get(key))
                .map_err(|why| format!("{why} for {key:?}"))?;
        }
        return Ok(());
    }
    for Leaf { from, found: Done { at, shard, epoch, as_of, body } } in &walking.pages {
        for (key, version) in body {
            let found = Done { at: *at, shard: *shard, epoch: *epoch, as_of: *as_of, body: Some(version.clone()) };
            let (level, least, age) = (walking.level, Timestamp::ZERO, None);
            // A scan may show a value after its expiry if a write has replaced it in time. Dating the read back to the
            // start of the run leaves only the check that the value was live at the snapshot.
            let from = if was_replaced_before_expiry(key, version, versions) { 0 } else { *from };
            let reading = Reading { from, key: key.clone(), level, least, age, found };
            oracle::judge_read(&reading, versions, made_at, history, clocks)
                .map_err(|why| format!("{why}: {reading:?}"))?;
        }
    }
    let (Some(first), Some(last)) = (walking.pages.first(), walking.pages.last()) else {
        return Err("a completed scan has no pages".to_owned());
    };
    for key in keys.iter().filter(|key| !found.contains_key(key)) {
        let Some(known) = newest_answered(key, first.from, versions, made_at, history) else { continue };
        let states = oracle::candidates(key, (known, last.found.at), versions, made_at, history);
        // A key with a time to live may have expired. The check of single reads detects keys that expire too early.
        let lasts = |found: &Found| found.value.is_some() && found.expires_ms.is_none();
        if states.iter().all(|state| state.is_some_and(|(_, found)| lasts(found))) {
            return Err(format!("a scan of the whole table lacks {key:?}, which existed all the time: {states:?}"));
        }
    }
    Ok(())
}

/// Whether the key was written again before `version` expired.
fn was_replaced_before_expiry(key: &Bytes, version: &Versioned, versions: &Versions) -> bool {
    let next = versions.get(key).and_then(|all| all.range(version.timestamp.next()..).next());
    next.zip(version.expires_ms).is_some_and(|((written, _), expires_ms)| written.millis() < expires_ms)
}

/// The newest version of a key that was acknowledged before a given time.
fn newest_answered(
    key: &Bytes,
    before: u64,
    versions: &Versions,
    made_at: &MadeAt,
    history: &History,
) -> Option<Timestamp> {
    let answered = |timestamp: &Timestamp| {
        let id = made_at[&(key.clone(), *timestamp)];
        let writing = &history.writes[usize::try_from(id - 1).expect("an index")];
        matches!(&writing.fate, Fate::Acked(done) if done.at < before)
    };
    versions.get(key)?.keys().copied().filter(answered).max()
}

/// For each page of a linearizable scan of the whole table: when it was requested, its shard, and the newest version
/// that the responding replica had applied.
pub fn pages_of_now(history: &History) -> impl Iterator<Item = (u64, ShardId, Timestamp)> {
    let now = history.walks.iter().filter(|walk| walk.level == ReadLevel::Linearizable);
    now.flat_map(|walk| &walk.pages).map(|page| (page.from, page.found.shard, page.found.as_of))
}
