//! A page of a user's orders, from the view `orders_by_user`.

use bytes::Bytes;
use trivet_base::keyspace::CursorCut;
use trivet_base::types::{Answer, Comparison, Error, Header, Result, ScanBounds, ScanRequest};
use trivet_wire::orders::ListParams;
use trivet_wire::orders::checks::{ID_BYTES_MAX, check_text};
use trivet_wire::orders::encoded_page::EncodedOrderPage;
use trivet_wire::orders::tables::ORDERS_BY_USER;

use super::{LISTED_BYTES_MAX, encoding, field_test, lookup_by_time, older, page_size};
use crate::reads::page_token;
use crate::rows::{document, keys};
use crate::{Shop, setup_hint};

/// Maximum number of view pages read for one page of a list. Without this limit, a call with a status filter could read
/// any number of orders that do not match.
const SCANS_MAX: usize = 32;

impl Shop {
    /// Returns a page of a user's orders, newest first. A page can be short or even empty without being the last one:
    /// only a page without a token is the last.
    ///
    /// Errors: `INVALID_REQUEST`; `INVALID_CURSOR` if the page token is invalid or belongs to another request;
    /// `PRECONDITION_FAILED` if a row is not a valid order; the errors of a view that is not as fresh as requested.
    pub async fn list(&self, params: &ListParams) -> Result<Answer<EncodedOrderPage>> {
        check_text("the user id", &params.user_id, ID_BYTES_MAX)?;
        let fixed_params = fixed_params(params);
        let mut cursor =
            params.page_token.as_ref().map(|token| page_token::decode(&fixed_params, token)).transpose()?;
        let page_size = page_size(params.page_size);
        self.tables().check_view(ORDERS_BY_USER)?;

        let mut listed = EncodedOrderPage::default();
        let view = self.table(ORDERS_BY_USER);
        let mut first: Option<Header> = None;
        let mut count = 0;
        let mut bytes = 0;
        for _ in 0..SCANS_MAX {
            let request = ScanRequest {
                bounds: bounds(params),
                // Read no more rows than the page still lacks. So the page takes every row that is read, and
                // the next page can continue at the cursor of this scan.
                rows_max: page_size - count,
                cursor: cursor.take(),
                level: params.level,
                ..ScanRequest::default()
            };
            let Answer { header, body: page } = view.scan_page(request).await.map_err(setup_hint)?;
            // All rows of a user have the same tag, so all pages come from one shard. The list is as old as its oldest
            // page.
            first = Some(first.map_or(header.clone(), |first| older(first, header)));

            // Names and the trace are more than half of a usual row.
            let stored: usize = page.rows.iter().map(|row| row.value.as_ref().map_or(0, Bytes::len)).sum();
            listed.orders.reserve(stored / 2);
            for row in &page.rows {
                let added =
                    encoding::add_row(&mut listed.orders, row.value.as_deref().unwrap_or_default(), row.timestamp);
                added.ok_or_else(|| document::no_order(ORDERS_BY_USER, &row.key))?;
            }

            count += page.rows.len();
            bytes += stored;
            cursor = page.cursor;
            if cursor.is_none() || count >= page_size || bytes >= LISTED_BYTES_MAX {
                break;
            }
        }

        // The token of a list stays valid however long the user looks at the page.
        let cursor = cursor.map(CursorCut::remove_from);
        listed.page_token = cursor.map(|cursor| page_token::encode(&fixed_params, &cursor));
        let header = first.ok_or_else(|| Error::internal("a list was made without reading a page"))?;
        Ok(Answer { header, body: listed })
    }
}

/// The rows of the view to read. Without times and statuses, this is a plain scan.
fn bounds(params: &ListParams) -> ScanBounds {
    let ListParams { user_id, statuses, since_ms, until_ms, .. } = params;
    let bounds = match (since_ms, until_ms) {
        (None, None) => ScanBounds::Tag(keys::user_tag(user_id)),
        _ => lookup_by_time(user_id, "created_ms", *since_ms, *until_ms).into(),
    };
    if statuses.is_empty() {
        return bounds;
    }
    bounds.filter([field_test("status", Comparison::Equal, &statuses.iter().map(|status| status.as_str()).collect())])
}

/// The parameters that must be the same for all pages.
fn fixed_params(params: &ListParams) -> String {
    let mut statuses: Vec<&str> = params.statuses.iter().map(|status| status.as_str()).collect();
    statuses.sort_unstable();
    statuses.dedup();

    let times = match (params.since_ms, params.until_ms) {
        (None, None) => String::new(),
        (since_ms, until_ms) => format!("{}-{}", since_ms.unwrap_or(0), until_ms.unwrap_or(u64::MAX)),
    };
    ["list", &times, " ", &statuses.join(","), " ", &params.user_id].concat()
}
