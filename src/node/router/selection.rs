//! Selects the rows that a page of a scan shows, and bounds the work for those that it does not show.
//!
//! A page leaves out the keys beyond its bounds, the hidden rows of a view, and the rows that fail its filter. Each
//! read that leaves nothing makes the next one longer, so a small limit does not slow down a search.

use bytes::Bytes;
use trivet_base::keyspace::{Filter, Layout, ScanCursor};
use trivet_base::types::{Limits, Page, Result, Row, ScanRequest};
use trivet_projection as projection;
use trivet_shard::ShardPage;

use super::filtering::PageFilter;

/// Maximum number of reads for one page.
const READS_MAX: usize = 16;
/// Maximum number of rows that a node examines for one page, unless the limits allow longer pages.
const EXAMINED_ROWS_MAX: usize = 10_000;
/// No further read begins after this many bytes of keys and values.
const EXAMINED_BYTES_MAX: usize = 4 << 20;
/// A read is this many times as long as the one before. With a filter, the first is that much longer than the page.
const GROWTH: usize = 8;

/// The filters and the remaining budget of one page.
pub(super) struct PageSelection<'a> {
    scan: &'a ScanRequest,
    layout: &'a Layout,
    keys: Option<Filter>,
    filter: Option<Box<PageFilter<'a>>>,
    is_view: bool,
    /// Maximum number of rows in the page.
    shown_max: usize,
    /// Maximum number of rows in a read.
    read_rows_max: usize,
    /// The desired number of rows in the next read.
    read_rows: usize,
    reads_left: usize,
    rows_left: usize,
    bytes_left: usize,
}

impl<'a> PageSelection<'a> {
    /// `keys` is the test of keys from the plan of the scan.
    pub(super) fn new(
        scan: &'a ScanRequest,
        layout: &'a Layout,
        keys: Option<Filter>,
        filter: Option<Box<PageFilter<'a>>>,
        is_view: bool,
        limits: &Limits,
    ) -> PageSelection<'a> {
        let shown_max = scan.rows_max.clamp(1, limits.page_rows_max);
        PageSelection {
            scan,
            layout,
            keys,
            filter,
            is_view,
            shown_max,
            read_rows_max: limits.page_rows_max,
            read_rows: if scan.bounds.tests().is_empty() { shown_max } else { shown_max.saturating_mul(GROWTH) },
            reads_left: READS_MAX,
            rows_left: EXAMINED_ROWS_MAX.max(shown_max),
            bytes_left: EXAMINED_BYTES_MAX,
        }
    }

    /// Whether another read may begin.
    pub(super) fn has_budget(&self) -> bool {
        self.reads_left > 0 && self.rows_left > 0 && self.bytes_left > 0
    }

    /// Whether the shard only needs to count, because the client counts and every row is shown.
    pub(super) fn shard_counts(&self) -> bool {
        self.scan.count_only && self.keys.is_none() && !self.is_view && self.scan.bounds.tests().is_empty()
    }

    /// The limit of the next read.
    pub(super) fn rows_to_read(&self) -> usize {
        self.read_rows.min(self.read_rows_max).min(self.rows_left)
    }

    /// Adds the selected rows of a read to an empty page. Returns the encoded key at which the scan continues, or
    /// `None` at the end of the range.
    pub(super) fn select(&mut self, read: ShardPage, page: &mut Page) -> Result<Option<Bytes>> {
        self.charge(&read);
        if self.shard_counts() {
            page.count = read.count;
            return Ok(read.next);
        }

        page.rows.reserve(if self.scan.count_only { 0 } else { read.rows.len().min(self.shown_max) });
        let mut last_shown = None;
        for (encoded, version) in read.rows {
            let key = self.layout.decode_shared(&encoded)?;
            if !self.shows_key(&key) {
                continue;
            }
            // The filter comes second, because its refusals must reveal nothing about rows beyond the bounds.
            if self.filter.as_mut().is_some_and(|filter| !filter.passes(version.value.as_deref().unwrap_or_default())) {
                continue;
            }
            if page.count == self.shown_max as u64 {
                // The position of a reverse scan is an exclusive end.
                return Ok(if self.scan.reverse { last_shown } else { Some(encoded) });
            }

            page.count += 1;
            last_shown = Some(encoded);
            if !self.scan.count_only {
                page.rows.push(Row {
                    key,
                    timestamp: version.timestamp,
                    value: version.value,
                    expires_ms: version.expires_ms,
                });
            }
        }
        Ok(read.next)
    }

    /// The cursor at which the scan continues with this encoded key.
    pub(super) fn cursor_at(&self, next: Bytes) -> Bytes {
        let cursor = ScanCursor { next }.encode(self.layout, &self.scan.bounds, self.scan.reverse);
        match &self.filter {
            Some(filter) => filter.extend(cursor),
            None => cursor,
        }
    }

    /// See [`PageFilter::finish`].
    pub(super) fn finish(&self, page: &mut Page) -> Result<()> {
        self.filter.as_ref().map_or(Ok(()), |filter| filter.finish(page))
    }

    /// Subtracts a read from the budget, and sets the length of the next one.
    fn charge(&mut self, read: &ShardPage) {
        let sizes = read.rows.iter().map(|(key, version)| key.len() + version.value.as_ref().map_or(0, Bytes::len));
        self.bytes_left = self.bytes_left.saturating_sub(sizes.sum());
        // The count includes the hidden rows that a view with fetches has removed already.
        self.rows_left = self.rows_left.saturating_sub(read.count as usize);
        self.reads_left -= 1;

        // An empty shard says nothing about the share of the rows that are shown.
        if read.count > 0 {
            self.read_rows = self.read_rows.saturating_mul(GROWTH);
        }
    }

    fn shows_key(&self, key: &[u8]) -> bool {
        let is_hidden = self.is_view && projection::hides(key);
        !is_hidden && self.keys.as_ref().is_none_or(|keys| keys.matches(key))
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::types::{Partitioning, ScanBounds, TableId, Timestamp};
    use trivet_storage::mvcc::Version;

    use super::*;

    /// How many reads and rows a page with a limit of one examines, in a view that repeats one row without end.
    fn work(bounds: ScanBounds, key: &[u8], value: Bytes) -> (usize, usize) {
        let limits = Limits::default();
        let layout = Layout { table: TableId(1), partitioning: Partitioning::Hash };
        let rows_that_fit = limits.page_bytes_max / value.len();
        let row = (layout.encode(key), Version { timestamp: Timestamp(1), value: Some(value), expires_ms: None });
        let scan = ScanRequest { bounds, rows_max: 1, ..ScanRequest::default() };
        let filter = PageFilter::new(&scan, None).expect("a filter");
        let mut selection = PageSelection::new(&scan, &layout, None, Some(Box::new(filter)), true, &limits);

        let mut page = Page::default();
        let mut reads = Vec::new();
        while selection.has_budget() {
            let count = selection.rows_to_read().min(rows_that_fit);
            let read = ShardPage { rows: vec![row.clone(); count], count: count as u64, next: Some(row.0.clone()) };
            assert_eq!(selection.select(read, &mut page), Ok(Some(row.0.clone())));
            reads.push(count);
        }
        assert_eq!(page.count, 0);
        (reads.len(), reads.iter().sum())
    }

    #[test]
    fn a_page_skips_a_bounded_number_of_hidden_or_filtered_rows_in_few_reads() {
        let filtered = ScanBounds::All.filter(["a = 1".parse().expect("a test")]);
        assert_eq!(work(ScanBounds::All, b"{a}\x01t", "{}".into()), (7, EXAMINED_ROWS_MAX));
        assert_eq!(work(filtered.clone(), b"{a}", "{}".into()), (6, EXAMINED_ROWS_MAX));
        assert_eq!(work(filtered, b"{a}", vec![b'x'; 1 << 20].into()), (4, 4));
    }
}
