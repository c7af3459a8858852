//! Computes which rows the shards of a view should have at their current positions in the sources.
//!
//! Each range of a view's shard has applied the changes of each source up to some version. The rows that the source had
//! at that version are read page by page, from whichever shards own them, and the view is computed from them
//! (`projection::Recompute`). Ranges at the same position share one reading of the source. Usually, all ranges are at
//! the same position.
//!
//! Every comparison reads all documents, even if it covers one shard or is one of many passes. So it first reads only
//! the tag of a document. It projects the document only if it covers this tag, or if it has to count the document as
//! bad ([`Expected::bad`]).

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
use trivet_projection::Recompute;
use trivet_shard::Shard;
use trivet_storage::mvcc::Version;

use super::bad_documents::BadDocument;
use super::page::document;
use super::projector::projector_of;
use super::time_share::TimeShare;
use super::verify::{Comparison, Moment, PAGE_TIMEOUT, Pass, SAMPLES_MAX, page_request};
use crate::router::{Context, RoutePolicy, Routed, mismatched};

/// A range of a view's shard, with its computed rows.
struct Section {
    moment: usize,
    start: Bytes,
    end: Bytes,
    computed: Recompute,
}

/// The rows that a view's shard should contain, computed in one pass.
#[derive(Default)]
pub(super) struct Expected {
    /// The key and value of each row, by encoded key.
    pub rows: BTreeMap<Bytes, (Bytes, Bytes)>,
    /// Number of bad documents. The tag of a bad document may be unknown, so the document's key is used as its tag. The
    /// shard that owns this tag counts the document, so each one counts exactly once in the whole view.
    pub bad: u64,
    /// The first bad documents.
    pub bad_samples: Vec<BadDocument>,
}

/// A part of a source to read: the source's number in the definition, the range of encoded keys, and the version.
type Reading = (usize, Bytes, Bytes, Timestamp);

impl Expected {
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
        entry: &TableEntry,
        moments: &[Moment],
        pass: Pass,
        share: &mut TimeShare,
    ) -> Result<Vec<Expected>> {
        let directory = self.member.directory();
        let (definition, edition, projector) = projector_of(entry, &directory)?;
        let mut sources = Vec::new();
        for source in entry.descriptor.view.iter().flat_map(|view| &view.sources) {
            let source = directory.table(*source).cloned().ok_or_else(|| {
                Error::new(Reason::UnknownTable, format!("a source of {} was dropped", entry.descriptor.name))
            })?;
            sources.push(source);
        }
        let mut sections = Vec::new();
        let mut readings: BTreeMap<Reading, Vec<usize>> = BTreeMap::new();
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
                            readings.entry(reading).or_default().push(sections.len());
                        }
                    }
                }
                sections.push(Section {
                    moment: number,
                    start: section.start.clone(),
                    end: section.end.clone(),
                    computed: Recompute::new(&definition, edition)?,
                });
            }
        }
        let mut all: Vec<Expected> = moments.iter().map(|_| Expected::default()).collect();
        for ((number, start, end, at), readers) in readings {
            let mut from = Some(start);
            while let Some(start) = from {
                let page = self.source_page(&sources[number], start, end.clone(), at, share.page_rows()).await?;
                from = page.1;
                for (key, version) in page.0 {
                    let Some(value) = document(Some(&version)) else { continue };
                    let owner = |tag: &[u8]| {
                        let anchor = [b"{", tag, b"}"].concat();
                        let encoded = pass.has(&anchor).then(|| entry.layout.encode(&anchor))?;
                        let owns = |section: &Section| section.start <= encoded && encoded < section.end;
                        readers.iter().copied().find(|&reader| owns(&sections[reader]))
                    };
                    let by_tag = projector.possible_tag(number, value).and_then(|tag| owner(tag.as_bytes()));
                    if let Some(reader) = owner(&key)
                        && let Err(why) = projector.tag_of(number, &key, value)
                    {
                        let source = sources[number].descriptor.id;
                        all[sections[reader].moment].add_bad(BadDocument { source, key: key.to_vec(), why });
                    }
                    if let Some(reader) = by_tag {
                        // A document that is bad or that `where` excludes adds nothing.
                        sections[reader].computed.add(number, &key, value)?;
                    }
                }
                share.rest(self.member.replicas()).await?;
            }
        }
        for section in sections {
            let mut rows = section.computed.rows()?.into_iter().peekable();
            while rows.peek().is_some() {
                let some = rows.by_ref().take(share.page_rows());
                all[section.moment].rows.extend(some.map(|(key, value)| (entry.layout.encode(&key), (key, value))));
                share.rest(self.member.replicas()).await?;
            }
        }
        Ok(all)
    }

    /// Reads a page of a source as it was at a version. Returns rows with their user keys, and where the next page
    /// begins.
    async fn source_page(
        &self,
        source: &Arc<TableEntry>,
        start: Bytes,
        end: Bytes,
        at: Timestamp,
        rows_max: usize,
    ) -> Result<(Vec<(Bytes, Version)>, Option<Bytes>)> {
        let mut source = source.clone();
        let deadline = self.member.clock().now() + PAGE_TIMEOUT;
        loop {
            match self.source_page_by(&source, &start, &end, (at, rows_max), deadline).await {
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
        source: &Arc<TableEntry>,
        start: &Bytes,
        end: &Bytes,
        (at, rows_max): (Timestamp, usize),
        deadline: Instant,
    ) -> Result<(Vec<(Bytes, Version)>, Option<Bytes>)> {
        let layout: &Layout = &source.layout;
        let shard_end = Bytes::copy_from_slice(&source.shards.locate(start).end).min(end.clone());
        let context = Context::new(deadline, Rank::TOP);
        let request = page_request(start.clone(), shard_end.clone(), at, rows_max);
        let local = |shard: Arc<Shard>, descriptor: Arc<ShardDescriptor>| {
            let request = request.clone();
            async move { shard.scan(descriptor.epoch, request, deadline).await }
        };
        let remote = || {
            let cursor = ScanCursor { next: start.clone() }.encode(layout, &ScanBounds::All, false);
            Request::Scan(ScanRequest {
                cursor: Some(cursor),
                rows_max,
                level: ReadLevel::AsOf(at),
                ..ScanRequest::default()
            })
        };
        let after = |next: Bytes| (next < *end).then_some(next);
        let policy = RoutePolicy { any_replica: true, repeatable: true, only_anchor: false };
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
                    Some(cursor) => after(ScanCursor::decode(&cursor, layout, &ScanBounds::All, false)?.next),
                    None => None,
                };
                Ok((rows, next))
            }
            Routed::There(_) => Err(mismatched()),
        }
    }
}
