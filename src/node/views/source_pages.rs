//! Reads the rows and the changes of a source for a comparison, from whichever shards own them.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::catalog::TableEntry;
use trivet_base::keyspace::{ChangesCursor, Layout, Part, ScanCursor};
use trivet_base::runtime::{Instant, sleep};
use trivet_base::types::{
    ChangesRequest, Error, Kind, Position, Rank, ReadLevel, Reason, Request, Response, Result, ScanBounds, ScanRequest,
    ShardDescriptor, TableId, Timestamp,
};
use trivet_projection::StepInput;
use trivet_shard::{FollowRequest, Shard};
use trivet_storage::changes::PageLimits;
use trivet_storage::mvcc::Version;

use super::readings::SourceReading;
use super::rounds::documents_at_cut;
use super::time_share::TimeShare;
use super::verify::{Comparison, PAGE_BYTES, PAGE_TIMEOUT, page_request};
use crate::router::{AtFence, Context, RoutePolicy, Routed, mismatched};

/// Pause before a page is requested again.
const RETRY_WAIT: Duration = Duration::from_millis(50);
/// Longest time for which one page is requested again and again.
const RETRY_MAX: Duration = Duration::from_secs(60);
/// How long a shard may work on one page of changes.
const CHANGES_WAIT: Duration = Duration::from_millis(50);
/// The size of a page of changes.
const CHANGES_PAGE: PageLimits = PageLimits { changes_max: 1_000, bytes_max: PAGE_BYTES };
/// Memory of a change besides its key and its value, in bytes.
const CHANGE_BYTES: usize = 256;

impl Comparison {
    /// The current entry of a source.
    pub(super) fn source(&self, id: TableId) -> Result<Arc<TableEntry>> {
        let entry = self.member.directory().table(id).cloned();
        entry.ok_or_else(|| Error::new(Reason::UnknownTable, "a source of the view was dropped"))
    }

    /// Reads a page of a reading. Returns rows with their user keys, and where the next page begins. For a view
    /// with cuts, `at_cut` names the view and the input whose documents these rows are.
    pub(super) async fn source_page(
        &self,
        reading: &SourceReading,
        at_cut: Option<(&TableEntry, StepInput)>,
        start: &Bytes,
        share: &TimeShare,
    ) -> Result<(Vec<(Bytes, Version)>, Option<Bytes>)> {
        let clock = self.member.clock();
        // A failure wastes the work so far, so a long comparison outlasts an election or a restart.
        let retry_until = clock.now() + share.elapsed().clamp(PAGE_TIMEOUT, RETRY_MAX);
        let is_temporary = |error: &Error| {
            error.reason == Reason::DeadlineExceeded
                || matches!(error.kind(), Kind::Redirect | Kind::Refresh | Kind::BackOff | Kind::Unavailable)
        };

        loop {
            let source = self.source(reading.table)?;
            let deadline = retry_until.min(clock.now() + PAGE_TIMEOUT);
            let at = reading.oldest();
            let rows_max = share.page_rows();
            let read = match at_cut {
                Some((view, input)) => {
                    let documents =
                        documents_at_cut(&self.member, view, input, (start, &reading.end), at, rows_max).await;
                    let row = |(key, value)| (key, Version { timestamp: at, value: Some(value), expires_ms: None });
                    documents.map(|(documents, next)| (documents.into_iter().map(row).collect(), next))
                }
                None => self.source_page_by(&source, start, &reading.end, (at, rows_max), deadline).await,
            };

            match read {
                Err(error) if is_temporary(&error) && clock.now() + RETRY_WAIT < retry_until => sleep(RETRY_WAIT).await,
                page => return page,
            }
        }
    }

    /// Makes one attempt to read a page, from the shard that owns `start` according to this entry of the source.
    async fn source_page_by(
        &self,
        source: &Arc<TableEntry>,
        start: &Bytes,
        end: &Bytes,
        (at, rows_max): (Timestamp, usize),
        deadline: Instant,
    ) -> Result<(Vec<(Bytes, Version)>, Option<Bytes>)> {
        let layout: &Layout = &source.layout;
        let shard_end = Bytes::copy_from_slice(&source.shards.locate(start).end).min(end.clone());
        let context = Context { beyond_cut: true, ..Context::new(deadline, Rank::TOP) };
        let bounds = &ScanBounds::Stored;
        let request = page_request(start.clone(), shard_end.clone(), at, rows_max);

        let local = |shard: Arc<Shard>, descriptor: Arc<ShardDescriptor>| {
            let request = request.clone();
            async move { shard.scan_stored(descriptor.epoch, request, deadline).await }
        };
        let remote = || {
            let cursor = ScanCursor { next: start.clone() }.encode(layout, bounds, false);
            Request::Scan(ScanRequest {
                bounds: bounds.clone(),
                cursor: Some(cursor),
                rows_max,
                level: ReadLevel::AsOf(at),
                ..ScanRequest::default()
            })
        };

        let after = |next: Bytes| (next < *end).then_some(next);
        let policy = RoutePolicy { any_replica: true, repeatable: true, only_anchor: false, at_fence: AtFence::Pass };
        match self.routing.route_with(source, start, policy, context, local, remote).await? {
            Routed::Here(served, _) => {
                let mut rows = Vec::with_capacity(served.body.rows.len());
                for (encoded, version) in served.body.rows {
                    rows.push((layout.decode(&encoded)?, version));
                }
                Ok((rows, after(served.body.next.unwrap_or(shard_end))))
            }
            Routed::There(Response::Page(answer)) => {
                let mut rows = Vec::with_capacity(answer.body.rows.len());
                for row in answer.body.rows {
                    // The other node's page may extend past `end`.
                    if layout.encode(&row.key) >= *end {
                        return Ok((rows, None));
                    }
                    let version = Version { timestamp: row.timestamp, value: row.value, expires_ms: row.expires_ms };
                    rows.push((row.key, version));
                }

                let next = match answer.body.cursor {
                    Some(cursor) => after(ScanCursor::decode(&cursor, layout, bounds, false)?.next),
                    None => None,
                };
                Ok((rows, next))
            }
            Routed::There(_) => Err(mismatched()),
        }
    }

    /// The reading with the changes from its oldest to its newest version. `None` if they need more than `bytes_left`,
    /// or cannot be read in time.
    pub(super) async fn with_changes(
        &self,
        mut reading: SourceReading,
        bytes_left: &mut usize,
    ) -> Option<SourceReading> {
        let source = self.source(reading.table).ok()?;
        let deadline = self.member.clock().now() + PAGE_TIMEOUT;
        let newest = reading.newest();

        let position = Some(Position::after(reading.oldest()));
        let mut parts = vec![Part { start: reading.start.clone(), end: reading.end.clone(), position }];
        while let Some(part) = parts.pop() {
            if part.position.as_ref()?.covers(newest) {
                continue;
            }

            // A page of changes comes from one shard, so a longer part is split first.
            let shard_end = Bytes::copy_from_slice(&source.shards.locate(&part.start).end);
            if shard_end < part.end {
                parts.extend(<[Part; 2]>::from(part.cut(&shard_end)));
                continue;
            }
            if self.member.clock().now() >= deadline {
                return None;
            }

            let (changes, rest) = self.changes_page(&source, &part, newest, deadline).await.ok()?;
            parts.extend(rest);
            for (key, version) in changes {
                let bytes = CHANGE_BYTES + key.len() + version.value.as_ref().map_or(0, Bytes::len);
                *bytes_left = bytes_left.checked_sub(bytes)?;
                reading.changes.entry(key).or_default().push(version);
            }
        }
        Some(reading)
    }

    /// Reads the next changes of a part of one shard, with their user keys. Also returns the positions after them.
    async fn changes_page(
        &self,
        source: &Arc<TableEntry>,
        part: &Part,
        until: Timestamp,
        deadline: Instant,
    ) -> Result<(Vec<(Bytes, Version)>, Vec<Part>)> {
        let layout = &source.layout;
        let local = |shard: Arc<Shard>, descriptor: Arc<ShardDescriptor>| {
            let request = FollowRequest {
                start: part.start.clone(),
                end: part.end.clone(),
                position: part.position.clone().unwrap_or_default(),
                with_replaced: false,
                limits: CHANGES_PAGE,
                until: Some(until),
                with_progress: true,
            };
            async move { shard.changes(descriptor.epoch, request, self.member.clock().now() + CHANGES_WAIT).await }
        };
        // With `until`, the other node would keep its recent changes for a next round. Later changes do no harm.
        let remote = || {
            Request::Changes(ChangesRequest {
                cursor: Some(ChangesCursor { parts: vec![part.clone()] }.encode(layout, &ScanBounds::All)),
                changes_max: CHANGES_PAGE.changes_max,
                wait: CHANGES_WAIT,
                ..ChangesRequest::default()
            })
        };

        // The leader has the recent changes in memory, because the view's worker follows them there.
        let policy = RoutePolicy { any_replica: false, repeatable: true, only_anchor: false, at_fence: AtFence::Pass };
        let context = Context { beyond_cut: true, ..Context::new(deadline, Rank::TOP) };
        match self.routing.route_with(source, &part.start, policy, context, local, remote).await? {
            Routed::Here(served, _) => {
                let changes =
                    served.body.changes.into_iter().map(|change| Ok((layout.decode(&change.key)?, change.version)));
                Ok((changes.collect::<Result<_>>()?, vec![part.clone().at(served.body.position)]))
            }
            Routed::There(Response::Changes(answer)) => {
                let cursor = ChangesCursor::decode(&answer.body.cursor, layout, &ScanBounds::All)?;
                let changes = answer.body.changes.into_iter().map(|change| {
                    (
                        change.key,
                        Version { timestamp: change.timestamp, value: change.value, expires_ms: change.expires_ms },
                    )
                });
                Ok((changes.collect(), cursor.parts))
            }
            Routed::There(_) => Err(mismatched()),
        }
    }
}
