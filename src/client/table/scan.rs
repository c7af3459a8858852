//! Scans, page by page.
//!
//! Each page comes from one shard. Its cursor says where the next page starts, possibly in another shard. The cursor is
//! the only state of a scan. So another process can continue the scan, and splits or failovers between two pages do not
//! affect it. It also carries the snapshot at which all pages of a linearizable scan are read.

use futures::{Stream, TryStreamExt, stream};
use trivet_base::types::{Answer, Error, FieldTest, Page, ReadLevel, Reason, Result, Row, ScanRequest};

use crate::Table;

/// Maximum number of consecutive pages without a row, so that a scan that finds nothing ends at some point. Such pages
/// occur if nodes read many rows that the bounds or a filter exclude.
/// For example, a prefix that does not contain a whole tag requires a scan of the whole hash table.
const EMPTY_PAGES_MAX: u32 = 1_000_000;
/// Maximum number of warnings that a scan keeps and logs.
const WARNINGS_MAX: usize = 64;

/// A scan in progress. The rows of a range table are ordered by key. Those of a hash table are ordered by slot, and by
/// key within a slot.
pub struct Scan {
    table: Table,
    request: ScanRequest,
    /// Number of rows still to return. None if there is no limit.
    left: Option<u64>,
    done: bool,
    empty_pages: u32,
    warnings: Vec<String>,
}

impl Scan {
    pub(crate) fn new(table: Table, mut request: ScanRequest) -> Scan {
        if request.level == ReadLevel::default() {
            request.level = table.level_of_scan();
        }
        Scan { table, request, left: None, done: false, empty_pages: 0, warnings: Vec::new() }
    }

    /// Returns at most this many rows in total.
    pub fn limit(mut self, rows: u64) -> Scan {
        self.left = Some(rows);
        self
    }

    /// Returns only the rows that pass all these tests, such as `["total > 100".parse()?]`. A limit counts only them. See
    /// [`ScanBounds::filter`](trivet_base::types::ScanBounds::filter), which also serves [`Table::count`].
    pub fn filter(mut self, tests: impl IntoIterator<Item = FieldTest>) -> Scan {
        self.request.bounds = self.request.bounds.filter(tests);
        self
    }

    /// Scans in descending order. In a hash table or a view, the bounds must lie within one tag.
    pub fn reverse(mut self) -> Scan {
        self.request.reverse = true;
        self
    }

    /// Returns the next page, or `None` at the end. An empty page is not necessarily the last. After an error, calling
    /// this again requests the same page.
    pub async fn next_page(&mut self) -> Result<Option<Answer<Page>>> {
        if self.done || self.left == Some(0) {
            return Ok(None);
        }

        let mut request = self.request.clone();
        if let Some(left) = self.left.and_then(|left| usize::try_from(left).ok()) {
            request.rows_max = if request.rows_max == 0 { left } else { request.rows_max.min(left) };
        }
        let page = self.table.scan_page(request).await?;
        if page.body.cursor.is_some() && page.body.cursor == self.request.cursor && page.body.count == 0 {
            return Err(Error::internal("the scan does not advance: its cursor came back unchanged"));
        }

        // The cursor moves only after a page has arrived, so the caller can repeat a failed request.
        self.request.cursor = page.body.cursor.clone();
        self.done = page.body.cursor.is_none();

        let rows = page.body.count.max(page.body.rows.len() as u64);
        self.empty_pages = if rows == 0 { self.empty_pages + 1 } else { 0 };
        if self.empty_pages > EMPTY_PAGES_MAX {
            return Err(Error::new(Reason::Internal, "the scan read too many pages without a row: narrow its bounds"));
        }
        if let Some(left) = &mut self.left {
            *left = left.saturating_sub(rows);
        }
        self.note_warnings(&page.body);
        Ok(Some(page))
    }

    /// Why the filter may not mean what was intended, such as a field that no row has. The list is complete when the scan has
    /// reached its end or its limit. The scan also logs each warning once, with `tracing` at the level `WARN`.
    pub fn warnings(&self) -> &[String] {
        &self.warnings
    }

    fn note_warnings(&mut self, page: &Page) {
        let provisional = if self.left == Some(0) { &page.provisional_warnings[..] } else { &[] };
        for warning in page.warnings.iter().chain(provisional) {
            if self.warnings.len() < WARNINGS_MAX && !self.warnings.contains(warning) {
                tracing::warn!(table = self.table.name(), "{warning}");
                self.warnings.push(warning.clone());
            }
        }
    }

    /// The position at which the next page starts. None before the first page and after the last.
    pub fn cursor(&self) -> Option<&bytes::Bytes> {
        self.request.cursor.as_ref()
    }

    /// Streams the rows one by one. The stream ends after the first error.
    pub fn rows(self) -> impl Stream<Item = Result<Row>> + Send {
        let pages = stream::try_unfold(self, |mut scan| async move {
            Ok::<_, Error>(scan.next_page().await?.map(|page| (page.body.rows, scan)))
        });
        pages.map_ok(|rows| stream::iter(rows.into_iter().map(Ok))).try_flatten()
    }

    /// Collects all remaining rows in memory. Use [`Scan::limit`] to bound their number.
    pub async fn collect(mut self) -> Result<Vec<Row>> {
        let mut rows = Vec::new();
        while let Some(page) = self.next_page().await? {
            rows.extend(page.body.rows);
        }
        Ok(rows)
    }
}
