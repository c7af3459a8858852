//! Computes which rows the shards of a view should have at their current positions in the sources.
//!
//! Each range of a view's shard has applied the changes of each source up to some version. The rows that the source had
//! at that version are read page by page, from whichever shards own them, and the view is computed from them
//! (`projection::Window`). Ranges at the same position share one reading of the source. Usually, all ranges are at
//! the same position.
//!
//! Every pass reads all documents, even if it covers one shard or few of its rows. If the tag is one field, it reads
//! this field first. It projects the document only if it needs the rows of this tag, or if it has to count the document
//! as bad ([`Totals::bad`]).

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::catalog::TableEntry;
use trivet_base::keyspace::{Layout, ScanCursor};
use trivet_base::runtime::{Instant, sleep};
use trivet_base::types::{
    Error, Rank, ReadLevel, Reason, Request, Response, Result, ScanBounds, ScanRequest, ShardDescriptor, Timestamp,
};
use trivet_projection::{ViewSum, Window};
use trivet_shard::Shard;
use trivet_storage::mvcc::Version;

use super::bad_documents::BadDocument;
use super::page::{document, expiring_in_scan};
use super::projector::Compiled;
use super::time_share::TimeShare;
use super::verify::{Comparison, Moment, PAGE_TIMEOUT, Pass, SAMPLES_MAX, page_request};
use crate::router::{AtFence, Context, RoutePolicy, Routed, mismatched};

/// A range of a view's shard.
#[derive(Clone)]
struct Section {
    moment: usize,
    start: Bytes,
    end: Bytes,
}

/// The result of reading the sources in one pass.
pub(super) struct Expected {
    /// The rows that the shards should contain, as many as one pass holds.
    pub window: Window,
    /// The totals of each shard. Only the first pass computes them.
    pub totals: Vec<Totals>,
}

/// Findings about all documents of a view's shard, also those whose rows lie outside the window.
#[derive(Default)]
pub(super) struct Totals {
    /// The checksum of the rows that the documents imply.
    pub sum: ViewSum,
    /// Number of bad documents. The tag of a bad document may be unknown, so the document's key is used as its tag. The
    /// shard that owns this tag counts the document, so each one counts exactly once in the whole view.
    pub bad: u64,
    /// The first bad documents.
    pub bad_samples: Vec<BadDocument>,
}

/// A part of a source to read: the source's number in the definition, the range of encoded keys, and the version.
type Reading = (usize, Bytes, Bytes, Timestamp);

impl Totals {
    fn add_bad(&mut self, bad: BadDocument) {
        self.bad += 1;
        if self.bad_samples.len() < SAMPLES_MAX {
            self.bad_samples.push(bad);
        }
    }
}

impl Comparison {
    /// Computes the expected rows and the bad documents of each shard, as of its [`Moment`].
    ///
    /// Errors: `VIEW_BEHIND` if a range is between two versions of a source, because it is copying the source's initial
    /// state or searching for changes (`Position::step`); `HISTORY_TRIMMED`.
    pub(super) async fn expected(
        &self,
        (entry, compiled): (&TableEntry, &Compiled),
        moments: &[Moment],
        pass: &Pass,
        share: &mut TimeShare,
    ) -> Result<Expected> {
        let directory = self.member.directory();
        let expiring_after = expiring_in_scan(compiled.edition);
        let bounds = if compiled.edition.has_expiring_rows() { ScanBounds::Stored } else { ScanBounds::All };
        let mut sources = Vec::new();
        for source in entry.descriptor.view.iter().flat_map(|view| &view.sources) {
            let source = directory.table(*source).cloned().ok_or_else(|| {
                Error::new(Reason::UnknownTable, format!("a source of {} was dropped", entry.descriptor.name))
            })?;
            sources.push(source);
        }
        let mut readings: BTreeMap<Reading, Vec<Section>> = BTreeMap::new();
        for (number, moment) in moments.iter().enumerate() {
            for section in &moment.sections {
                for (source, table) in sources.iter().enumerate() {
                    let (start, end) = table.layout.table_range();
                    for part in section.within(&start, &end) {
                        let position = part.position.unwrap_or_default();
                        if position.step.is_some() {
                            let text = format!("{} is catching up; try again in a moment", entry.descriptor.name);
                            let behind = Error::new(Reason::ViewBehind, text);
                            return Err(behind.with_retry_after(Duration::from_millis(200)));
                        }
                        if position.after > Timestamp::ZERO {
                            let reading = (source, part.start, part.end, position.after);
                            let (start, end) = (section.start.clone(), section.end.clone());
                            readings.entry(reading).or_default().push(Section { moment: number, start, end });
                        }
                    }
                }
            }
        }
        let (projector, layout) = (compiled.projector.clone(), entry.layout.clone());
        let window = Window::new(projector, layout, pass.start.clone(), pass.only_groups, pass.bytes_max);
        let mut expected = Expected { window, totals: moments.iter().map(|_| Totals::default()).collect() };
        for ((number, start, end, at), readers) in readings {
            let mut from = Some(start);
            while let Some(start) = from {
                let page =
                    self.source_page((&sources[number], &bounds), start, end.clone(), at, share.page_rows()).await?;
                from = page.1;
                let (projector, layout, readers) = (compiled.projector.clone(), entry.layout.clone(), readers.clone());
                let (mut rows, source, is_first) = (page.0.into_iter(), sources[number].descriptor.id, pass.is_first());
                let step = move |Expected { window, totals }: &mut Expected| {
                    let Some((key, version)) = rows.next() else { return Ok(false) };
                    let Some(value) = document(Some(&version), expiring_after) else { return Ok(true) };
                    let owner = |tag: &[u8]| {
                        let encoded = layout.encode(&[b"{", tag, b"}"].concat());
                        let owns = |section: &&Section| section.start <= encoded && encoded < section.end;
                        readers.iter().find(owns).map(|section| section.moment)
                    };
                    let counted_by = if is_first { owner(&key) } else { None };
                    let is_wanted = |tag: &[u8]| (is_first || window.covers(tag)) && owner(tag).is_some();
                    if counted_by.is_none() && !projector.may_have_tag(number, value, is_wanted) {
                        return Ok(true);
                    }
                    match (projector.contributions(number, &key, value), counted_by) {
                        (Ok(parts), _) => {
                            // The tags of one document can lie in ranges that are at different positions.
                            for (part, moment) in parts.iter().filter_map(|part| Some((part, owner(&part.tag)?))) {
                                if is_first {
                                    totals[moment].sum.add(projector.kind(), part);
                                }
                                if window.covers(&part.tag) {
                                    window.add(part, None);
                                }
                            }
                        }
                        (Err(why), Some(moment)) => {
                            totals[moment].add_bad(BadDocument { source, key: key.to_vec(), why });
                        }
                        (Err(_), None) => {}
                    }
                    Ok(true)
                };
                expected = compiled.repeat(self.member.clock(), expected, step).await?;
                share.rest(self.member.replicas()).await?;
            }
        }
        Ok(expected)
    }

    /// Reads a page of a source as it was at a version. Returns rows with their user keys, and where the next page
    /// begins.
    async fn source_page(
        &self,
        (source, bounds): (&Arc<TableEntry>, &ScanBounds),
        start: Bytes,
        end: Bytes,
        at: Timestamp,
        rows_max: usize,
    ) -> Result<(Vec<(Bytes, Version)>, Option<Bytes>)> {
        let mut source = source.clone();
        let deadline = self.member.clock().now() + PAGE_TIMEOUT;
        loop {
            match self.source_page_by((&source, bounds), &start, &end, (at, rows_max), deadline).await {
                Err(error) if error.reason == Reason::WrongEpoch && self.member.clock().now() < deadline => {
                    sleep(Duration::from_millis(50)).await;
                    source = self.member.directory().table(source.descriptor.id).cloned().ok_or(error)?;
                }
                page => return page,
            }
        }
    }

    async fn source_page_by(
        &self,
        (source, bounds): (&Arc<TableEntry>, &ScanBounds),
        start: &Bytes,
        end: &Bytes,
        (at, rows_max): (Timestamp, usize),
        deadline: Instant,
    ) -> Result<(Vec<(Bytes, Version)>, Option<Bytes>)> {
        let layout: &Layout = &source.layout;
        let shard_end = Bytes::copy_from_slice(&source.shards.locate(start).end).min(end.clone());
        let context = Context { beyond_cut: true, ..Context::new(deadline, Rank::TOP) };
        let request = page_request(start.clone(), shard_end.clone(), at, rows_max);
        let local = |shard: Arc<Shard>, descriptor: Arc<ShardDescriptor>| {
            let request = request.clone();
            async move {
                match bounds {
                    ScanBounds::Stored => shard.scan_stored(descriptor.epoch, request, deadline).await,
                    _ => shard.scan(descriptor.epoch, request, deadline).await,
                }
            }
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
}
