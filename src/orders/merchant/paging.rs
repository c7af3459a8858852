//! Pages of orders by their time of creation, in both directions.
//!
//! A page first finds [positions](super::index), and then reads their orders from the table. So it has whole orders with
//! their own versions. A token is a direction and a position between two orders. It stays valid whatever happens to
//! them, and also if the shop creates or drops its index.

use bytes::Bytes;
use trivet_base::document::Evidence;
use trivet_base::types::{Answer, Error, ReadLevel, Reason, Result, Timestamp};
use trivet_wire::orders::{Found, OrderPage, PageParams};

use super::positions::{Nearest, Search};
use crate::merchant::{index, index_lists};
use crate::reads::page_token;
use crate::reads::{LISTED_BYTES_MAX, page_size};
use crate::{Shop, setup_hint};

/// Number of orders that a page reads at once. It bounds the memory for large orders that the page cannot hold.
const READ_AT_ONCE: usize = 64;
/// The number of orders that one search finds for a filter, and the maximum number of searches for one page.
const FILTERED_AT_ONCE: usize = 512;
const SEARCHES_MAX: usize = 16;

/// Where a page begins.
struct PageStart {
    /// Whether the page has the orders below `boundary`. Otherwise it has those from there on.
    descends: bool,
    boundary: String,
    /// The version at which all pages of a selection by the time of a change are read: see `changed`.
    snapshot: Option<Timestamp>,
}

impl PageStart {
    fn encode(&self, fixed_params: &str) -> Bytes {
        let snapshot = self.snapshot.map(|version| format!("{}@", version.0)).unwrap_or_default();
        let parts = [&[u8::from(self.descends)], snapshot.as_bytes(), self.boundary.as_bytes()];
        page_token::encode(fixed_params, &parts.concat())
    }

    fn decode(fixed_params: &str, token: &[u8]) -> Result<PageStart> {
        let bytes = page_token::decode(fixed_params, token)?;
        let start = bytes.split_first().and_then(|(&descends, boundary)| {
            let text = std::str::from_utf8(boundary).ok()?;
            let pinned =
                text.split_once('@').and_then(|(version, rest)| Some((Timestamp(version.parse().ok()?), rest)));
            let (snapshot, boundary) = pinned.map_or((None, text), |(version, rest)| (Some(version), rest));
            index::parts_of(boundary).map(|_| PageStart {
                descends: descends != 0,
                boundary: boundary.to_owned(),
                snapshot,
            })
        });
        start.ok_or_else(|| {
            Error::new(Reason::InvalidCursor, "the page token was altered: start again from the first page")
        })
    }

    /// The start of the page that follows the order at this position.
    fn after(position: &str, descends: bool) -> PageStart {
        PageStart {
            descends,
            boundary: if descends { position.to_owned() } else { index::successor(position) },
            snapshot: None,
        }
    }
}

fn fixed_params(params: &PageParams) -> String {
    super::query::fixed_params(if params.oldest_first { "oldest" } else { "newest" }, &params.selection)
}

/// Whether the token of a request is the `previous_token` of a page.
pub fn goes_back(params: &PageParams) -> bool {
    let start = params.page_token.as_ref().and_then(|token| PageStart::decode(&fixed_params(params), token).ok());
    start.is_some_and(|start| start.descends == params.oldest_first)
}

/// A page that is being filled.
#[derive(Default)]
struct Filling {
    orders: Vec<Found>,
    bytes: usize,
    /// Only its header is used.
    read: Nearest,
    evidence: Evidence,
}

impl Shop {
    /// Returns a page of the selected orders. Without the index, each page of all users scans the tables.
    ///
    /// Errors: `INVALID_REQUEST`; `INVALID_CURSOR` if the token belongs to another request; `PRECONDITION_FAILED` if the
    /// shop has too many orders for a scan, or if a selected row is not a valid order.
    pub async fn page(&self, params: &PageParams) -> Result<Answer<OrderPage>> {
        let query = &self.query(&params.selection, false).await?;
        let fixed_params = fixed_params(params);
        let start = params.page_token.as_ref().map(|token| PageStart::decode(&fixed_params, token)).transpose()?;

        let snapshot = match (&start, params.level) {
            _ if query.changed_since_ms.is_none() => None,
            (Some(start), _) => start.snapshot,
            (None, ReadLevel::AsOf(version)) => Some(version),
            (None, _) => Some(Box::pin(self.client.snapshot(query.tables())).await.map_err(setup_hint)?),
        };
        let level = snapshot.map_or(params.level, ReadLevel::AsOf);

        let descends = start.as_ref().map_or(!params.oldest_first, |start| start.descends);
        let mut search = Search { query, range: index_lists::range_of(query), descends, limit: 0, level };
        let mut filling = Filling::default();
        let onward = self
            .fill(&mut filling, &mut search, start.as_ref(), page_size(params.page_size))
            .await
            .map_err(setup_hint)?;
        if start.is_none() && onward.is_none() {
            query.check_types(&filling.evidence)?;
        }

        let back = start.map(|start| PageStart { descends: !descends, ..start });
        let (next, previous) = if goes_back(params) { (back, onward) } else { (onward, back) };
        if goes_back(params) {
            filling.orders.reverse();
        }

        let mut page = OrderPage::default();
        page.orders = filling.orders;
        page.page_token = next.map(|start| PageStart { snapshot, ..start }.encode(&fixed_params));
        page.previous_token = previous.map(|start| PageStart { snapshot, ..start }.encode(&fixed_params));
        let header = filling.read.header.ok_or_else(|| Error::internal("a page was made without a read"))?;
        Ok(Answer { header, body: page })
    }

    /// Fills a page, and returns the start of the one that follows. A filter can need several searches.
    async fn fill(
        &self,
        filling: &mut Filling,
        search: &mut Search<'_>,
        start: Option<&PageStart>,
        size: usize,
    ) -> Result<Option<PageStart>> {
        let mut onward: Option<PageStart> = None;
        for _ in 0..SEARCHES_MAX {
            match onward.as_ref().or(start) {
                Some(PageStart { descends: true, boundary, .. }) => {
                    search.range.end = boundary.min(&search.range.end).clone()
                }
                Some(PageStart { descends: false, boundary, .. }) => {
                    search.range.start = boundary.max(&search.range.start).clone()
                }
                None => {}
            }

            // One more position shows whether a page follows.
            let wanted = if search.query.needs_documents() { FILTERED_AT_ONCE } else { size - filling.orders.len() };
            search.limit = wanted + 1;
            let mut nearest = self.nearest(search).await?;
            let positions = nearest.take_positions(search);
            nearest.header.into_iter().for_each(|header| filling.read.add_header(header));

            let read = self.add_orders(filling, &positions[..wanted.min(positions.len())], search, size).await?;
            onward = (read < positions.len()).then(|| PageStart::after(&positions[read - 1], search.descends));
            if onward.is_none() || filling.is_full(size) {
                break;
            }
        }
        Ok(onward)
    }

    /// Adds the orders at these positions that are selected. Returns the number of positions that fit into the page.
    async fn add_orders(
        &self,
        filling: &mut Filling,
        positions: &[String],
        search: &Search<'_>,
        size: usize,
    ) -> Result<usize> {
        let mut read = 0;
        for some in positions.chunks(READ_AT_ONCE) {
            for Answer { header, body } in self.orders_at(some, search.query, search.level).await? {
                read += 1;
                filling.read.add_header(header);

                let Some((found, json)) = body else { continue };
                if search.query.admits(&found.order, &json, &mut filling.evidence)? {
                    filling.bytes += json.len();
                    filling.orders.push(search.query.answered(found));
                }
                if filling.is_full(size) {
                    return Ok(read);
                }
            }
        }
        Ok(read)
    }
}

impl Filling {
    fn is_full(&self, size: usize) -> bool {
        self.orders.len() == size || self.bytes >= LISTED_BYTES_MAX
    }
}
