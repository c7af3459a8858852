//! Serves one page of a scan: selects the next shard, requests its part of the range, and computes the cursor.
//!
//! A scan is a list of ranges of encoded keys ([`UnreadRanges`]), read from the front. Each page comes from a single
//! shard, and `snapshots` keeps all of them at one version. The cursor names the first key that has not been read yet, and stays
//! valid when shards split, merge or move. A read that leaves no rows to show is skipped. When the [`PageSelection`]
//! has used up its budget, the client receives an empty page with a cursor.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::Either::{Left, Right};
use trivet_base::catalog::TableEntry;
use trivet_base::keyspace::{CursorCut, KeyRange, ScanCursor, SlotRange, scanned_in_view};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Wait, waiting};
use trivet_base::types::{
    Answer, Header, Page, ReadLevel, Reason, Request, Response, Result, ScanBounds, ScanRequest, ShardDescriptor,
    ShardId,
};
use trivet_shard::{PageRequest, Served, Shard, ShardPage};

use super::entry_point::{Router, mismatched, serves_sealed};
use super::names::AtFence;
use super::routing::{Context, RoutePolicy, Routed, copies_may_answer};
use super::selection::PageSelection;
use super::snapshots::ScanSnapshot;
use super::source_age::learn_source_age;

/// The lag that the router expects of a replica on a slow disk. Reads with a smaller maximum age go to the leader.
const SLOW_REPLICA_LAG: Duration = Duration::from_secs(2);

impl Router {
    /// Like [`copies_may_answer`]. But a replica on a slow disk lags, so the leader gets the reads that would wait for it.
    pub(super) fn copies_may_answer(&self, level: ReadLevel, any_replica: bool) -> bool {
        let would_wait = match level {
            ReadLevel::Linearizable | ReadLevel::AtLeast(_) => true,
            ReadLevel::MaxAge(age) => age < SLOW_REPLICA_LAG,
            ReadLevel::Any | ReadLevel::AsOf(_) => false,
        };
        copies_may_answer(level, any_replica) && !(would_wait && self.fitness.disk_is_slow())
    }

    /// Reads the next page of a scan.
    pub(super) async fn scan(
        &self,
        entry: &Arc<TableEntry>,
        scan: ScanRequest,
        context: Context,
    ) -> Result<Answer<Page>> {
        let (mut unread, mut selection) = self.begin_page(entry, &scan)?;

        let mut page = Page::default();
        let mut header: Option<Header> = None;
        let has_cuts = entry.descriptor.has_cuts();
        let mut entry = entry.clone();

        let began = self.member.clock().now();
        let mut snapshot = match unread.span() {
            Some(span) => self.scan_snapshot(&entry, &scan, span, context).await?,
            None => ScanSnapshot::None,
        };

        while selection.has_budget() {
            let Some((shard, start, end)) = unread.next_in_one_shard(&entry) else { break };
            // A page shows a single point in time only if it comes from a single read.
            assert!(page.count == 0, "a page with {} rows is continued in {shard}", page.count);

            // A view with cuts stays at the cut of the first read.
            let level = header.as_ref().filter(|_| has_cuts).map_or(scan.level, |first| ReadLevel::AsOf(first.as_of));
            let cut = snapshot.cut();
            let level = cut.map_or(level, |cut| ReadLevel::AsOf(cut.version));
            let request = PageRequest {
                start: start.clone(),
                end: end.clone(),
                reverse: scan.reverse,
                count_only: selection.shard_counts(),
                rows_max: selection.rows_to_read(),
                bytes_max: self.limits.page_bytes_max,
                level,
            };

            let local = |shard: Arc<Shard>, descriptor: Arc<ShardDescriptor>| {
                self.scan_replica(entry.clone(), shard, descriptor, request.clone(), (&scan.bounds, cut), context)
            };
            let (first, last) = if scan.reverse { (&end, &start) } else { (&start, &end) };
            let remote = || {
                let cursor = selection.cursor_at(first.clone());
                let cursor = cut.map(|cut| cut.add_to(&cursor)).unwrap_or(cursor);
                Request::Scan(ScanRequest { cursor: Some(cursor), level, ..scan.clone() })
            };

            let policy = RoutePolicy {
                any_replica: self.copies_may_answer(level, scan.any_replica),
                repeatable: true,
                only_anchor: false,
                at_fence: AtFence::for_level(scan.level),
            };
            let routed = match self.routing.route_with(&entry, &start, policy, context, local, remote).await {
                // The range of the shard has changed during the request, so select the shard again.
                Err(error) if error.reason == Reason::WrongEpoch && !context.forwarded => {
                    entry = self.newer(entry, error, context)?;
                    if planted::is(Bug::ScanSkipsAtSplit) {
                        unread.advance_to(last.clone());
                    }
                    if let ScanSnapshot::Open(keys) = &snapshot
                        && entry.descriptor.view.is_none()
                    {
                        snapshot = Box::pin(self.choose_snapshot(&entry, keys.clone(), context)).await?;
                    }
                    continue;
                }
                routed => routed.map_err(|error| snapshot.explain(&entry, error))?,
            };

            let (read, rows) = match routed {
                Routed::Here(served, shard) => {
                    if let Some(learning) = learn_source_age(&self.member, &served, shard.id, context.deadline) {
                        learning.await;
                    }
                    (self.header(&served, &shard), Left(served.body))
                }
                Routed::There(Response::Page(answer)) => (answer.header, Right(answer.body)),
                Routed::There(_) => return Err(mismatched()),
            };

            if let ScanSnapshot::Open(keys) = &snapshot {
                // After a split that the catalog cache lacks, another shard can have newer writes to the scanned keys.
                let is_as_planned = (read.shard, read.epoch) == (shard, entry.shards.locate(&start).epoch);
                if !is_as_planned && !context.forwarded && entry.descriptor.view.is_none() {
                    snapshot = Box::pin(self.choose_snapshot(&entry, keys.clone(), context)).await?;
                    continue;
                }
                snapshot = self.snapshot_of_read(&read, began);
            }
            let skipped = header.take();
            let read = header.insert(after_empty_pages(read, skipped, has_cuts || cut.is_some()));

            let served = match rows {
                Left(served) => served,
                // The other node has built a complete page, including the cursor.
                Right(mut body) => {
                    self.finish_page(&entry, &snapshot, (read, &mut body), context);
                    return Ok(Answer { header: read.clone(), body });
                }
            };

            let next = selection.select(served, &mut page)?;
            // A forwarded request covers only the requested shard, because the next one may be led by another node.
            let is_complete = page.count > 0 || context.forwarded && next.as_ref().is_none_or(|next| next == last);
            unread.advance_to(next.unwrap_or_else(|| last.clone()));
            if is_complete {
                break;
            }
        }

        page.cursor = unread.position().map(|next| selection.cursor_at(next));
        selection.finish(&mut page)?;
        if page.count == 0 && planted::is(Bug::EmptyPageEndsScan) {
            page.cursor = None;
        }
        let mut header = header.unwrap_or_else(|| self.idle_header(&entry));
        self.finish_page(&entry, &snapshot, (&mut header, &mut page), context);
        Ok(Answer { header, body: page })
    }

    /// Checks a scan, and returns the ranges after its cursor and the selection of its rows.
    fn begin_page<'a>(
        &self,
        entry: &'a TableEntry,
        scan: &'a ScanRequest,
    ) -> Result<(UnreadRanges, PageSelection<'a>)> {
        let layout = &entry.layout;
        let is_view = entry.descriptor.view.is_some();
        let scanned = if is_view {
            // Grants on a prefix rely on this: no cursor may reveal a key with another tag.
            layout.scan_range(&scanned_in_view(&scan.bounds))?
        } else {
            layout.scan_range(scan.bounds.unfiltered())?
        };

        self.check_order(entry, scan, &scanned.ranges)?;
        let begun = match &scan.cursor {
            Some(bytes) => Some(ScanCursor::decode(bytes, layout, &scan.bounds, scan.reverse)?.next),
            None => None,
        };
        let filter = self.page_filter(entry, scan)?;
        let selection = PageSelection::new(scan, layout, scanned.filter, filter, is_view, &self.limits);
        Ok((UnreadRanges::new(scanned.ranges, scan.reverse, begun), selection))
    }

    /// Reads a page from a local replica. `bounds` and `snapshot` are those of the whole scan.
    async fn scan_replica(
        &self,
        entry: Arc<TableEntry>,
        shard: Arc<Shard>,
        descriptor: Arc<ShardDescriptor>,
        mut request: PageRequest,
        (bounds, snapshot): (&ScanBounds, Option<CursorCut>),
        context: Context,
    ) -> Result<Served<ShardPage>> {
        shard.load().count(&request.start);
        let checked = |served| self.check_claim(descriptor.table, &shard, context.beyond_cut).and(served);

        // The cursor names its table by the id, and the first page has proven that a view is fresh.
        if let Some(CursorCut { version, began_ms: Some(began_ms), .. }) = snapshot {
            let read = shard.scan_snapshot(descriptor.epoch, request, (version, began_ms), context.deadline);
            let served = checked(Box::pin(read).await)?;
            let level = ReadLevel::AsOf(version);
            return self.without_gaps((&entry, &shard), served, (bounds, level), context.deadline).await;
        }

        request.level = self.check_level(&entry, &shard, request.level)?;
        let level = request.level;
        if serves_sealed(&entry, &shard, level) {
            let served = checked(Box::pin(shard.scan_sealed(request)).await)?;
            return self.without_gaps((&entry, &shard), served, (bounds, level), context.deadline).await;
        }
        let Some(view) = &entry.descriptor.view else {
            if *bounds.unfiltered() == ScanBounds::Stored {
                return checked(Box::pin(shard.scan_stored(descriptor.epoch, request, context.deadline)).await);
            }
            return checked(shard.scan(descriptor.epoch, request, context.deadline).await);
        };

        self.transactions().count_view_read(entry.descriptor.id, request.level);
        // The sources of a view prove its freshness, not the leader of its own shard.
        let slot = SlotRange::of_keys(&request.start, &request.end).only();
        let reach = Box::pin(self.freshness.reach_rows(&entry, view, &shard, slot, request.level, context.deadline));
        let reached = waiting(Wait::View, reach).await?;

        let request = PageRequest { level: reached.level, ..request };
        let served = if view.has_cuts() {
            Box::pin(self.scan_view_cut(&entry, &shard, request, bounds, context.deadline)).await?
        } else {
            let served = shard.scan(descriptor.epoch, request, context.deadline).await?;
            self.without_gaps((&entry, &shard), served, (bounds, level), context.deadline).await?
        };
        Ok(self.aged(served, reached))
    }
}

/// The header of a page that follows skipped reads. Such a read may be empty only because its shard is behind, so the
/// page gets the greater age.
fn after_empty_pages(mut header: Header, skipped: Option<Header>, is_same_cut: bool) -> Header {
    let Some(skipped) = skipped else { return header };
    if is_same_cut {
        return Header { age: skipped.age, source_age: skipped.source_age, ..header };
    }
    header.age = header.age.zip(skipped.age).map(|(own, skipped)| own.max(skipped));
    header.include_source_age(skipped.source_age);
    header
}

/// The ranges that a scan has not read yet.
struct UnreadRanges {
    /// Ranges of encoded keys, in the order in which they are read.
    ranges: VecDeque<(Bytes, Bytes)>,
    /// Whether each range is read from its end to its start.
    reverse: bool,
}

impl UnreadRanges {
    /// Creates the list from ranges in key order. Earlier pages have read up to the key `begun`, so the list omits that
    /// part.
    fn new(ranges: Vec<(Bytes, Bytes)>, reverse: bool, begun: Option<Bytes>) -> UnreadRanges {
        let mut unread = UnreadRanges { ranges: ranges.into(), reverse };
        if reverse {
            unread.ranges.make_contiguous().reverse();
        }

        if let Some(next) = begun {
            unread.ranges.retain(|(start, end)| if reverse { *start < next } else { next < *end });
            match unread.ranges.front_mut() {
                Some((_, end)) if reverse && next < *end => *end = next,
                Some((start, _)) if !reverse && *start < next => *start = next,
                _ => {}
            }
        }
        unread
    }

    /// The keys from the first range to the last, and the number of ranges. `None` if everything has been read.
    fn span(&self) -> Option<(KeyRange, usize)> {
        let start = self.ranges.iter().map(|(start, _)| start).min()?;
        let end = self.ranges.iter().map(|(_, end)| end).max()?;
        Some(((start.clone(), end.clone()).into(), self.ranges.len()))
    }

    /// The shard to read next, with the part of the first range that it owns. Drops the ranges that no shard owns.
    fn next_in_one_shard(&mut self, entry: &TableEntry) -> Option<(ShardId, Bytes, Bytes)> {
        loop {
            let (start, end) = self.next_range().cloned()?;
            let mut shards = entry.shards.overlapping(&start, &end);
            let descriptor = if self.reverse { shards.next_back() } else { shards.next() };
            let Some(descriptor) = descriptor else {
                self.skip_range();
                continue;
            };

            let start =
                if start[..] < descriptor.start[..] { Bytes::copy_from_slice(&descriptor.start) } else { start };
            let end = if end[..] > descriptor.end[..] { Bytes::copy_from_slice(&descriptor.end) } else { end };
            assert!(start < end, "a scan selected {}, which owns no part of its range", descriptor.id);
            return Some((descriptor.id, start, end));
        }
    }

    fn next_range(&self) -> Option<&(Bytes, Bytes)> {
        self.ranges.front()
    }

    fn skip_range(&mut self) {
        self.ranges.pop_front();
    }

    /// Marks the first range as read up to this key; in a reverse scan, down to this key.
    fn advance_to(&mut self, next: Bytes) {
        let Some((start, end)) = self.ranges.front_mut() else { return };
        *(if self.reverse { &mut *end } else { &mut *start }) = next;
        if start >= end {
            self.skip_range();
        }
    }

    /// The key at which the next page starts; `None` if everything has been read.
    fn position(&self) -> Option<Bytes> {
        self.ranges.front().map(|(start, end)| if self.reverse { end.clone() } else { start.clone() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn unread(reverse: bool, begun: Option<&'static str>) -> UnreadRanges {
        let ranges = [("b", "d"), ("f", "h"), ("k", "m")];
        UnreadRanges::new(ranges.map(|(start, end)| (start.into(), end.into())).into(), reverse, begun.map(Bytes::from))
    }

    /// Reads everything that is left, one letter at a time.
    fn letters(mut unread: UnreadRanges) -> String {
        let mut read = String::new();
        while let Some((start, end)) = unread.next_range().cloned() {
            assert!(start < end, "no range is empty");
            let letter = if unread.reverse { end[0] - 1 } else { start[0] };
            read.push(letter as char);
            let next = if unread.reverse { letter } else { letter + 1 };
            unread.advance_to(Bytes::copy_from_slice(&[next]));
        }
        assert_eq!(unread.position(), None);
        read
    }

    #[test]
    fn a_scan_reads_every_key_once_in_either_direction() {
        assert_eq!(letters(unread(false, None)), "bcfgkl");
        assert_eq!(letters(unread(true, None)), "lkgfcb");
    }

    #[test]
    fn a_scan_continues_at_its_cursor() {
        // Wherever a page ends, whether inside a range, at its edge or between two ranges, no key is lost or read
        // twice.
        for at in "abcdefghijklmno".chars() {
            let begun: &'static str = Box::leak(at.to_string().into_boxed_str());
            let left: String = "bcfgkl".chars().filter(|&letter| letter >= at).collect();
            assert_eq!(letters(unread(false, Some(begun))), left, "from {at}");
            let left: String = "lkgfcb".chars().filter(|&letter| letter < at).collect();
            assert_eq!(letters(unread(true, Some(begun))), left, "back from {at}");
        }
        assert_eq!(unread(false, Some("c")).position(), Some("c".into()));
        assert_eq!(unread(false, Some("e")).position(), Some("f".into()));
        assert_eq!(unread(true, Some("g")).position(), Some("g".into()));
        assert_eq!(unread(true, Some("j")).position(), Some("h".into()));
    }

    #[test]
    fn a_scan_continues_at_the_next_range_after_skipping_one() {
        let mut unread = unread(false, None);
        unread.skip_range();
        assert_eq!(unread.position(), Some("f".into()));
    }
}
