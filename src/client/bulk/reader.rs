//! Reads the rows of one table, page by page.
//!
//! Calls name a table, but a rename can give that name to another table at any time. A cursor is valid only for the id of
//! its table. So the first page decides which table a [`PageReader`] reads, and a [`TableReader`] sends a cursor with
//! every request.

use bytes::Bytes;
use trivet_base::keyspace::{CursorCut, Layout, ScanCursor};
use trivet_base::types::{Error, ReadLevel, Reason, Result, Row, ScanBounds, ScanRequest, TableId, Timestamp};

use crate::Table;

/// The number of rows that a page may have, unless the caller sets another.
const PAGE_ROWS_MAX: usize = 4_096;
/// How often the map of the cluster is fetched to find a table. A node that lags may answer a fetch.
const FETCHES_MAX: usize = 5;

/// Whether a read of rows or changes has failed because its table no longer has the history.
pub fn is_history_gone(error: &Error) -> bool {
    matches!(error.reason, Reason::CursorTrimmed | Reason::HistoryTrimmed)
}

/// Whether a read with a cursor has failed because its table was dropped, renamed or truncated.
pub fn is_table_replaced(error: &Error) -> bool {
    matches!(error.reason, Reason::InvalidCursor | Reason::UnknownTable)
}

/// Reads a table from its start, or from a cursor that the caller has stored. Its cursors never expire, because each
/// page is read at the level of the handle, without a snapshot.
#[derive(Clone)]
pub struct PageReader {
    handle: Table,
    bounds: ScanBounds,
    rows_max: usize,
}

impl PageReader {
    /// Reads all rows. The handle decides about the read level, timeouts and replicas.
    pub fn new(handle: Table) -> PageReader {
        PageReader { handle, bounds: ScanBounds::All, rows_max: PAGE_ROWS_MAX }
    }

    /// Reads only the keys within these bounds.
    pub fn within(self, bounds: ScanBounds) -> PageReader {
        PageReader { bounds, ..self }
    }

    /// Limits the number of rows in a page.
    pub fn rows_max(self, rows_max: usize) -> PageReader {
        PageReader { rows_max, ..self }
    }

    /// Returns the rows at a cursor, or else the first ones, and the cursor of the next page unless this one is the last.
    ///
    /// Errors: see [`is_history_gone`] and [`is_table_replaced`].
    pub async fn page(&self, cursor: Option<Bytes>) -> Result<(Vec<Row>, Option<Bytes>)> {
        let request =
            ScanRequest { bounds: self.bounds.clone(), cursor, rows_max: self.rows_max, ..ScanRequest::default() };
        let page = self.handle.scan_with(request).next_page().await?.expect("a new scan has a page").body;
        Ok((page.rows, page.cursor.map(CursorCut::remove_from)))
    }
}

/// A table with a fixed id. Its positions are encoded keys, so a caller can divide the table and resume anywhere.
#[derive(Clone)]
pub struct TableReader {
    pages: PageReader,
    pub(super) layout: Layout,
}

impl TableReader {
    /// Reads the table with this layout as of a version. The handle decides about timeouts and replicas.
    pub fn as_of(handle: Table, layout: Layout, version: Timestamp) -> TableReader {
        TableReader::newest(handle.at(ReadLevel::AsOf(version)), layout)
    }

    /// Reads each page at the level of the handle, so the pages may show different moments.
    pub(crate) fn newest(handle: Table, layout: Layout) -> TableReader {
        TableReader { pages: PageReader::new(handle), layout }
    }

    /// Reads only the keys within these bounds.
    pub(crate) fn within(self, bounds: ScanBounds) -> TableReader {
        TableReader { pages: self.pages.within(bounds), ..self }
    }

    /// Returns rows from a position on, and the position of the next page unless this one is the last.
    ///
    /// Errors: see [`is_history_gone`] and [`is_table_replaced`].
    pub async fn page(&self, position: Bytes) -> Result<(Vec<Row>, Option<Bytes>)> {
        self.pages.handle.await_id(self.layout.table).await?;

        let (rows, cursor) = self.pages.page(Some(self.cursor_at(position))).await?;
        let next = cursor.map(|cursor| self.position_of(&cursor)).transpose()?;
        Ok((rows, next))
    }

    /// The cursor of a scan that continues at this position.
    pub fn cursor_at(&self, position: Bytes) -> Bytes {
        ScanCursor { next: position }.encode(&self.layout, &self.pages.bounds, false)
    }

    /// The inverse of [`TableReader::cursor_at`]. Fails for a cursor of another table or of other bounds.
    pub fn position_of(&self, cursor: &[u8]) -> Result<Bytes> {
        Ok(ScanCursor::decode(cursor, &self.layout, &self.pages.bounds, false)?.next)
    }
}

impl Table {
    /// Waits until the client's map of the cluster has this id under the table's name.
    pub(crate) async fn await_id(&self, id: TableId) -> Result<()> {
        let topologies = &self.core.topologies;
        let until = self.core.clock.now() + self.timeout;

        let mut fetches = 0;
        while self.core.table_id(&self.name) != Some(id) {
            if fetches == FETCHES_MAX {
                return Err(Error::new(
                    Reason::UnknownTable,
                    format!("{} was renamed or dropped: try again", self.name),
                ));
            }
            fetches += 1;
            topologies.newer(topologies.ended(), until).await;
        }
        Ok(())
    }
}
