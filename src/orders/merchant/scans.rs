//! A series of scans that is too long for one call. A page token carries its progress to the next call, on any node.

use bytes::Bytes;
use serde::Serialize;
use serde::de::DeserializeOwned;
use trivet_base::keyspace::CursorCut;
use trivet_base::types::{Answer, Error, Header, Page, Reason, Result, ScanRequest};

use crate::reads::page_token;
use crate::rows::document;
use crate::{Shop, setup_hint};

/// Maximum number of full pages that one call reads. A node examines at most 10,000 rows for each.
const PAGES_MAX: usize = 16;

/// One scan of a series.
pub(crate) struct TableScan {
    pub(crate) table: &'static str,
    pub(crate) request: ScanRequest,
}

/// How far a series has come, and what its call must remember.
pub(crate) struct ScanProgress<T> {
    pub(crate) state: T,
    /// The index of the current scan.
    scan: usize,
    cursor: Option<Bytes>,
    /// The number of full pages that this call has read.
    pages: usize,
    /// The header of the last page.
    header: Option<Header>,
}

impl<T: Serialize + DeserializeOwned> ScanProgress<T> {
    /// The progress before the first page.
    pub(crate) fn new(state: T) -> ScanProgress<T> {
        ScanProgress { state, scan: 0, cursor: None, pages: 0, header: None }
    }

    /// The progress in a token of [`ScanProgress::finish`].
    pub(crate) fn decode(fixed_params: &str, token: &[u8]) -> Result<ScanProgress<T>> {
        let bytes = page_token::decode(fixed_params, token)?;
        let mut json = serde_json::Deserializer::from_slice(&bytes).into_iter::<(usize, T)>();
        let (scan, state) = json.next().and_then(|parsed| parsed.ok()).ok_or_else(altered)?;

        let cursor = Some(bytes.slice(json.byte_offset()..)).filter(|cursor| !cursor.is_empty());
        Ok(ScanProgress { scan, cursor, ..ScanProgress::new(state) })
    }

    /// Reads the next page, and names its table. `None` if the series or the share of this call has ended.
    pub(crate) async fn next_page(
        &mut self,
        orders: &Shop,
        scans: &[TableScan],
    ) -> Result<Option<(&'static str, Page)>> {
        let Some(TableScan { table, request }) = scans.get(self.scan).filter(|_| self.pages < PAGES_MAX) else {
            return Ok(None);
        };

        let request = ScanRequest { cursor: self.cursor.clone(), ..request.clone() };
        let Answer { header, body: page } =
            Box::pin(orders.table(table).scan_page(request)).await.map_err(setup_hint)?;

        // The last page of a list is usually short.
        self.pages += usize::from(page.cursor.is_some());
        self.header = Some(header);
        // An erasure needs the newest rows, and the other scans name their version.
        self.cursor = page.cursor.clone().map(CursorCut::remove_from);
        self.scan += usize::from(page.cursor.is_none());
        Ok(Some((*table, page)))
    }

    /// Notes the header of a read beside the series.
    pub(crate) fn note(&mut self, header: Header) {
        self.header = Some(header);
    }

    pub(crate) fn has_ended(&self, scans: &[TableScan]) -> bool {
        self.scan == scans.len()
    }

    /// Ends a call. Returns the token for the next one, unless the series has ended.
    pub(crate) fn finish(&self, fixed_params: &str, scans: &[TableScan]) -> Result<Answer<Option<Bytes>>> {
        let header = self.header.clone().ok_or_else(altered)?;
        if self.has_ended(scans) {
            return Ok(Answer { header, body: None });
        }
        self.pause(fixed_params)
    }

    /// Ends a call, and returns the token for the next one.
    pub(crate) fn pause(&self, fixed_params: &str) -> Result<Answer<Option<Bytes>>> {
        let header = self.header.clone().ok_or_else(altered)?;
        let json = document::encode(&(self.scan, &self.state))?;
        let bytes = [&json[..], self.cursor.as_deref().unwrap_or_default()].concat();
        Ok(Answer { header, body: Some(page_token::encode(fixed_params, &bytes)) })
    }
}

fn altered() -> Error {
    Error::new(Reason::InvalidCursor, "the page token was altered: start again without it")
}
