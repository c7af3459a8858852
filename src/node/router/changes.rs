//! Serves one page of a table's changes: requests them from all shards in parallel, and advances the position in each.
//!
//! A cursor is a list of ranges, each with the position that the client has reached there ([`ChangesCursor`]). For a
//! page, each range is split at the shard boundaries into pieces, so that each piece lies in one shard. All pieces are
//! requested at the same time: from the local replica if it keeps up with its leader, otherwise from the node that
//! leads the shard. The first piece with changes ends the wait. The page also contains the changes of other pieces that
//! have arrived by that time; the next page requests the remaining pieces again. An unreachable shard delays only its
//! own piece. That piece keeps its position, and the age of the page is greater or unknown.
//!
//! The first page fixes a position for every piece, so a client that continues from its cursor receives every later
//! change.
//!
//! A request with `until` has an end. Its page waits for all pieces, and requests each again until it has reached that
//! version or the page is full. Only leaders answer it, so that successive requests find their changes in the same
//! tail.
//!
//! If a piece no longer lies in one shard when it is requested (`WRONG_EPOCH`), it is split again. A position is valid
//! for whichever shard owns the range, so splits, merges, moves and failovers need no other handling.
//!
//! Out of scope: following changes page by page (`client::following`). The client sends a separate request for each
//! piece, so that changes in one piece do not interrupt the wait for the others.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt;
use futures::future::{BoxFuture, FutureExt};
use futures::stream::FuturesUnordered;
use trivet_base::catalog::TableEntry;
use trivet_base::keyspace::{ChangesCursor, Filter, Part};
use trivet_base::read_allowance;
use trivet_base::runtime::{Instant, timeout_at};
use trivet_base::types::{
    Answer, Change, ChangeKind, ChangesPage, ChangesRequest, Error, Header, Kind, Position, Reason, Request, Response,
    Result, ShardDescriptor, TableState, Timestamp, Versioned,
};
use trivet_projection as projection;
use trivet_shard::{ALL_STORED_VERSIONS, FollowRequest, Served, Shard};
use trivet_storage as storage;

use super::entry_point::{Router, mismatched};
use super::names::AtFence;
use super::routing::{Context, RoutePolicy, Routed};

/// A page is answered this long before the caller's deadline, so that the response arrives in time.
pub(super) const HEADROOM: Duration = Duration::from_millis(50);
/// How long a request forwarded to another node waits there for changes. Shorter than the timeout of an attempt.
const WAIT_ELSEWHERE_MAX: Duration = Duration::from_secs(1);
/// A local replica whose newest proof of age is older than this counts as lagging; the leader is asked instead.
const REPLICA_AGE_MAX: Duration = Duration::from_secs(3);
/// Approximate limit of the bytes that one shard adds to a page.
const PIECE_BYTES_MAX: usize = 256 << 10;

/// A shard's response for one piece.
struct PieceResponse {
    changes: Vec<Change>,
    /// Whether the shard returned changes, even if the filter removed all of them.
    has_advanced: bool,
    /// The piece with its new position; several pieces if another node has split it.
    parts: Vec<Part>,
    header: Header,
    /// All changes acknowledged before this time have been returned.
    proven: Option<Instant>,
}

/// A part of the requested ranges that lies in one shard.
struct ChangesPiece {
    part: Part,
    /// See [`PieceResponse::proven`].
    proven: Option<Instant>,
}

/// The parameters that all pieces of a page share.
struct ChangesPageBuilder<'a> {
    router: &'a Router,
    request: &'a ChangesRequest,
    filter: Option<Filter>,
    context: Context,
    /// Wait for changes until this time.
    until: Instant,
    /// The page must be answered by this time.
    latest: Instant,
}

impl Router {
    /// Returns the next page of changes. Pieces whose shard cannot be reached keep their position.
    ///
    /// Errors: `CURSOR_TRIMMED`, `INVALID_CURSOR`, `UNKNOWN_TABLE` if the table was dropped, and internal errors.
    pub(super) async fn changes(
        &self,
        entry: &Arc<TableEntry>,
        request: ChangesRequest,
        context: Context,
    ) -> Result<Answer<ChangesPage>> {
        let layout = &entry.layout;
        let cursor = match &request.cursor {
            Some(bytes) => ChangesCursor::decode(bytes, layout, &request.bounds)?,
            None => {
                let after = request.after.map(|after| match after {
                    Timestamp::ZERO if request.until.is_none() => ALL_STORED_VERSIONS,
                    // A shard without versions has not reached the version of its creation, and could prove no age
                    // there.
                    _ if after == self.created(entry.descriptor.id) => Timestamp::ZERO,
                    _ => after,
                });
                ChangesCursor::begin(layout, &request.bounds, after)?
            }
        };
        for position in cursor.parts.iter().filter_map(|part| part.position.as_ref()) {
            self.check_position(entry, position.after)?;
        }

        let filter = layout.scan_range(&request.bounds)?.filter;
        let now = self.member.clock().now();
        let latest = context.deadline.checked_sub(HEADROOM).map_or(now, |latest| latest.max(now));
        let until = (now + request.wait).min(latest);
        ChangesPageBuilder { router: self, request: &request, filter, context, until, latest }.fill(entry, cursor).await
    }

    /// Whether this node has a replica of the shard that is known to keep up with its leader.
    fn replica_keeps_up(&self, entry: &TableEntry, anchor: &[u8]) -> bool {
        let shard = self.member.replicas().get(entry.shards.locate(anchor).id);
        shard.is_some_and(|shard| shard.keeps_up(REPLICA_AGE_MAX))
    }
}

impl ChangesPageBuilder<'_> {
    /// Requests all pieces, and collects their responses until the page is due.
    async fn fill(&self, entry: &Arc<TableEntry>, cursor: ChangesCursor) -> Result<Answer<ChangesPage>> {
        let mut entry = entry.clone();
        let mut pieces: Vec<Option<ChangesPiece>> = Vec::new();
        let mut in_flight = FuturesUnordered::new();
        for part in cursor.parts {
            self.ask(&entry, part, None, &mut pieces, &mut in_flight);
        }

        let mut changes = Vec::new();
        let mut bytes = 0;
        let mut header = None;
        let is_bounded = self.request.until.is_some();
        loop {
            let lacks_position = pieces.iter().flatten().any(|piece| piece.part.position.is_none());
            let next = if lacks_position {
                // The first cursor must contain a position for every piece, so wait for all of them.
                timeout_at(self.latest, in_flight.next()).await.flatten()
            } else if changes.is_empty() || is_bounded && self.has_space(&changes, bytes) {
                // This timeout is for pieces whose shard cannot be reached or still searches. The next page gets the
                // result of such a search.
                timeout_at(self.until + HEADROOM / 2, in_flight.next()).await.flatten()
            } else if self.has_space(&changes, bytes) {
                in_flight.next().now_or_never().flatten()
            } else {
                None
            };
            let Some((number, result)) = next else { break };
            assert!(pieces[number].is_some(), "piece {number} of a page of changes was answered twice");

            let late = self.router.member.clock().now() >= self.until;
            match result {
                Ok(received) => {
                    pieces[number] = None;
                    let quiet = received.changes.is_empty();
                    bytes += received.changes.iter().map(size).sum::<usize>();
                    changes.extend(received.changes);
                    header = Some(received.header);
                    read_allowance::hold(bytes).await;

                    // After the wait has ended, only an empty page continues, and only past filtered changes.
                    let wants_more =
                        if late { quiet && received.has_advanced && changes.is_empty() } else { quiet || is_bounded };
                    for part in received.parts {
                        if wants_more && !self.context.forwarded {
                            self.ask(&entry, part, received.proven, &mut pieces, &mut in_flight);
                        } else {
                            pieces.push(Some(ChangesPiece { part, proven: received.proven }));
                        }
                    }
                }
                Err(error) if self.context.forwarded => return Err(error),
                Err(error) => {
                    entry = self.current_entry(&entry)?;
                    let Some(ChangesPiece { part, proven }) = pieces[number].take() else { continue };
                    match error.kind() {
                        Kind::Refresh if !late => self.ask(&entry, part, proven, &mut pieces, &mut in_flight),
                        // The attempts have lasted until the deadline. This piece has no proof, so the page reports no
                        // age.
                        Kind::Redirect | Kind::Refresh | Kind::Unavailable | Kind::Undetermined => {
                            pieces.push(Some(ChangesPiece { part, proven: None }));
                        }
                        _ => return Err(error),
                    }
                }
            }
        }

        let pieces: Vec<ChangesPiece> = pieces.into_iter().flatten().collect();
        if pieces.iter().any(|piece| piece.part.position.is_none()) {
            let why = "a shard cannot be reached, so its first position is unknown: try again in a moment";
            return Err(Error::new(Reason::NoQuorum, why));
        }
        Ok(self.answer(&entry, changes, pieces, header))
    }

    fn has_space(&self, changes: &[Change], bytes: usize) -> bool {
        bytes < self.router.limits.page_bytes_max && changes.len() < self.request.changes_max
    }

    /// Splits a range of the cursor at the shard boundaries, and requests each piece that has not reached its end.
    fn ask<'s>(
        &'s self,
        entry: &Arc<TableEntry>,
        part: Part,
        proven: Option<Instant>,
        pieces: &mut Vec<Option<ChangesPiece>>,
        in_flight: &mut FuturesUnordered<BoxFuture<'s, (usize, Result<PieceResponse>)>>,
    ) {
        for part in split_at_shards(entry, part) {
            let shards = entry.shards.overlapping(&part.start, &part.end).len();
            assert!(shards <= 1, "a piece of a page of changes lies in {shards} shards of {}", entry.descriptor.name);

            let entry = entry.clone();
            let number = pieces.len();
            let this = part.clone();
            pieces.push(Some(ChangesPiece { part, proven }));
            if this.position.as_ref().zip(self.request.until).is_none_or(|(position, last)| !position.covers(last)) {
                in_flight.push(async move { (number, self.piece(&entry, this).await) }.boxed());
            }
        }
    }

    /// Builds the page from the changes received and the positions of all pieces.
    fn answer(
        &self,
        entry: &TableEntry,
        changes: Vec<Change>,
        mut pieces: Vec<ChangesPiece>,
        header: Option<Header>,
    ) -> Answer<ChangesPage> {
        let mut header = header.unwrap_or_else(|| self.router.idle_header(entry));
        // The page is as old as its oldest piece. If a piece has no proof, the age is unknown.
        let oldest = pieces.iter().map(|piece| piece.proven).min().flatten();
        header.age = oldest.map(|oldest| self.router.member.clock().now().saturating_duration_since(oldest));
        header.source_age = None;

        pieces.sort_by(|one, other| one.part.start.cmp(&other.part.start));
        let cursor = ChangesCursor { parts: pieces.into_iter().map(|piece| piece.part).collect() };
        let cursor = cursor.encode(&entry.layout, &self.request.bounds);
        Answer { header, body: ChangesPage { changes, cursor } }
    }

    /// The current entry of the table, if the table is still in service.
    fn current_entry(&self, entry: &TableEntry) -> Result<Arc<TableEntry>> {
        let TableEntry { descriptor, .. } = entry;
        let directory = self.router.member.directory();
        let name = &descriptor.name;

        let now = directory.table(descriptor.id).cloned();
        now.filter(|now| now.descriptor.state == TableState::Ready).ok_or_else(|| {
            if directory.table_by_name(name).is_none_or(|other| other.descriptor.id == descriptor.id) {
                return Error::new(Reason::UnknownTable, format!("table '{name}' was dropped and has no more changes"));
            }
            let text = format!(
                "table '{name}' was emptied, restored or replaced: discard the cursor or its checkpoint, and follow \
                 after version 0, which returns all rows of the new table"
            );
            Error::new(Reason::InvalidCursor, text)
        })
    }

    /// The changes that the client has requested and may see, with their user keys.
    fn select_changes(&self, entry: &TableEntry, stored: Vec<storage::changes::ChangedVersion>) -> Result<Vec<Change>> {
        let mut changes = Vec::with_capacity(stored.len());
        for change in stored {
            let key = entry.layout.decode(&change.key)?;
            let wanted = match self.request.only {
                None => true,
                Some(ChangeKind::Put) => change.version.value.is_some(),
                Some(ChangeKind::Delete) => change.version.value.is_none(),
            };
            let hidden = entry.descriptor.view.is_some() && projection::hides(&key);
            if wanted && !hidden && self.filter.as_ref().is_none_or(|filter| filter.matches(&key)) {
                changes.push(client_change(key, change));
            }
        }
        Ok(changes)
    }

    /// Requests one piece from the shard that owns it.
    async fn piece(&self, entry: &Arc<TableEntry>, part: Part) -> Result<PieceResponse> {
        let router = self.router;
        let request = self.request;
        let context = self.context;
        let until = self.until;
        let layout = &entry.layout;
        let sent = router.member.clock().now();

        let local = |shard: Arc<Shard>, descriptor: Arc<ShardDescriptor>| {
            // A piece without a position begins at the current state of this replica. If the replica lags, the client
            // receives some older changes too, but misses none.
            let last = request.until.unwrap_or(Timestamp::MAX);
            let now = || Position::after(shard.state().resolved_within(&part.start, &part.end).min(last));
            let follow = FollowRequest {
                start: part.start.clone(),
                end: part.end.clone(),
                position: part.position.clone().unwrap_or_else(now),
                with_replaced: request.with_previous,
                limits: storage::changes::PageLimits {
                    changes_max: request.changes_max.max(1),
                    bytes_max: PIECE_BYTES_MAX,
                },
                until: request.until,
                with_progress: request.until.is_some(),
            };

            async move {
                // A mirror returns only after it has read all other shards. Without the hold, each round with long
                // searches would cause the same searches in the next round.
                if request.until.is_some() {
                    shard.hold_recent_changes(follow.position.after);
                }
                // An idle shard would never reach the last version.
                if request.until.is_some() && last.millis() <= router.member.clock().wall_ms() {
                    shard.pass(last, context.deadline).await?;
                }

                let served = shard.changes(descriptor.epoch, follow, until).await?;
                router.check_claim(descriptor.table, &shard, context.beyond_cut)?;
                // The replica's proof also covers the changes after the last version.
                Ok(Served { age: served.age.filter(|_| request.until.is_none()), ..served })
            }
        };

        let remote = || {
            let alone = ChangesCursor { parts: vec![part.clone()] };
            let wait = until.saturating_duration_since(router.member.clock().now()).min(WAIT_ELSEWHERE_MAX);
            let cursor = Some(alone.encode(layout, &request.bounds));
            Request::Changes(ChangesRequest { cursor, after: None, wait, ..request.clone() })
        };

        let any_replica = context.forwarded || request.until.is_none() && router.replica_keeps_up(entry, &part.start);
        let policy = RoutePolicy { any_replica, repeatable: true, only_anchor: false, at_fence: AtFence::DropAge };
        let routed = router.routing.route_with(entry, &part.start, policy, context, local, remote).await?;
        match routed {
            Routed::Here(served, descriptor) => {
                let header = router.header(&served, &descriptor);
                let proven = served.age.and_then(|age| router.member.clock().now().checked_sub(age));
                let has_advanced = !served.body.changes.is_empty();

                let changes = self.select_changes(entry, served.body.changes)?;
                let position = visible_position(entry, &part, served.body.position);
                let parts = vec![part.at(position)];
                Ok(PieceResponse { changes, has_advanced, parts, header, proven })
            }
            Routed::There(Response::Changes(Answer { header, body })) => {
                let cursor = ChangesCursor::decode(&body.cursor, layout, &request.bounds)?;
                if !covers(&cursor.parts, &part) {
                    return Err(mismatched());
                }
                // The other node measured the age after `sent`, so `sent` minus the age is a safe lower bound.
                let proven = header.age.and_then(|age| sent.checked_sub(age));
                Ok(PieceResponse { changes: body.changes, has_advanced: false, parts: cursor.parts, header, proven })
            }
            Routed::There(_) => Err(mismatched()),
        }
    }
}

/// Moves a position in `part` out of the hidden keys of a view, because the client can read its cursor.
fn visible_position(entry: &TableEntry, part: &Part, mut position: Position) -> Position {
    if let Some(step) = position.step.as_mut().filter(|_| entry.descriptor.has_cuts())
        && let Some((start, _)) = projection::hidden_range_around(&step.before)
    {
        step.before = start;
        if step.before <= part.start {
            return Position::after(step.upto);
        }
    }
    position
}

/// Splits a part at the shard boundaries.
fn split_at_shards(entry: &TableEntry, part: Part) -> Vec<Part> {
    let starts: Vec<Bytes> = (entry.shards.overlapping(&part.start, &part.end))
        .map(|shard| Bytes::copy_from_slice(&shard.start))
        .filter(|start| *start > part.start)
        .collect();

    let mut pieces = Vec::with_capacity(starts.len() + 1);
    let mut rest = part;
    for start in starts {
        let (left, right) = rest.cut(&start);
        pieces.push(left);
        rest = right;
    }
    pieces.push(rest);
    pieces
}

/// Whether these parts together are exactly `part`.
fn covers(parts: &[Part], part: &Part) -> bool {
    let mut reached = &part.start;
    for next in parts {
        if next.start != *reached {
            return false;
        }
        reached = &next.end;
    }
    *reached == part.end
}

fn size(change: &Change) -> usize {
    let value = change.value.as_ref().map_or(0, Bytes::len);
    change.key.len() + value + change.previous.as_ref().map_or(0, |previous| previous.value.len())
}

fn client_change(key: Bytes, change: storage::changes::ChangedVersion) -> Change {
    let storage::changes::ChangedVersion { version, replaced, .. } = change;
    let previous = replaced.and_then(|replaced| {
        let timestamp: Timestamp = replaced.timestamp;
        let expires_ms = replaced.expires_ms;
        replaced.value.map(|value| Versioned { timestamp, value, expires_ms })
    });
    Change { key, timestamp: version.timestamp, value: version.value, expires_ms: version.expires_ms, previous }
}
