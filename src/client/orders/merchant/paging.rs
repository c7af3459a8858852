//! Pages of orders by their time of creation, in both directions.
//!
//! A page first finds [positions](super::index), and then reads their orders from the table. So it has whole orders with
//! their own versions. A token is a direction and a position between two orders. It stays valid whatever happens to
//! them, and also if the shop creates or drops its index.

use bytes::Bytes;
use trivet_base::types::{Answer, Error, ReadLevel, Reason, Result};

use super::index;
use super::positions::{Nearest, Search};
use super::selection::Selection;
use crate::orders::read::LISTED_BYTES_MAX;
use crate::orders::schema::ORDERS;
use crate::orders::{Found, Order, Orders, PAGE_SIZE_DEFAULT, PAGE_SIZE_MAX, document, keys, page_token, setup_hint};

/// Number of orders that a page reads at once. It bounds the memory for large orders that the page cannot hold.
const READ_AT_ONCE: usize = 64;

/// A request for a page of orders.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct PageParams {
    /// The orders to list.
    pub selection: Selection,
    /// Maximum number of orders in the page; 0 means [`PAGE_SIZE_DEFAULT`].
    pub page_size: u32,
    /// A token of a page with the same selection and order; `None` for the first page.
    pub page_token: Option<Bytes>,
    /// Begin with the oldest order instead of the newest.
    pub oldest_first: bool,
    /// How fresh the page must be.
    pub level: ReadLevel,
}

impl PageParams {
    /// The request for the newest selected orders.
    pub fn of(selection: Selection) -> PageParams {
        PageParams { selection, ..PageParams::default() }
    }

    /// The same request for the page that a token leads to.
    pub fn at(&self, token: Bytes) -> PageParams {
        PageParams { page_token: Some(token), ..self.clone() }
    }

    /// Whether the token is the `previous_token` of a page.
    #[doc(hidden)]
    pub fn goes_back(&self) -> bool {
        let start = self.page_token.as_ref().and_then(|token| PageStart::decode(&self.fixed_params(), token).ok());
        start.is_some_and(|start| start.descends == self.oldest_first)
    }

    fn fixed_params(&self) -> String {
        self.selection.fixed_params(if self.oldest_first { "oldest" } else { "newest" })
    }
}

/// A page of whole orders. It can be short or even empty without being the last one.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct OrderPage {
    /// The orders, with their traces.
    pub orders: Vec<Found>,
    /// The token for the next page; `None` at the end.
    pub page_token: Option<Bytes>,
    /// The token for the page before; `None` at the start, and in an export.
    pub previous_token: Option<Bytes>,
}

/// Where a page begins.
struct PageStart {
    /// Whether the page has the orders below `boundary`. Otherwise it has those from there on.
    descends: bool,
    boundary: String,
}

impl PageStart {
    fn encode(&self, fixed_params: &str) -> Bytes {
        page_token::encode(fixed_params, &[&[u8::from(self.descends)], self.boundary.as_bytes()].concat())
    }

    fn decode(fixed_params: &str, token: &[u8]) -> Result<PageStart> {
        let bytes = page_token::decode(fixed_params, token)?;
        let start = bytes.split_first().and_then(|(&descends, boundary)| {
            let boundary = std::str::from_utf8(boundary).ok().filter(|text| index::parts_of(text).is_some())?;
            Some(PageStart { descends: descends != 0, boundary: boundary.to_owned() })
        });
        start.ok_or_else(|| {
            Error::new(Reason::InvalidCursor, "the page token was altered: start again from the first page")
        })
    }

    /// The start of the page that follows the order at this position.
    fn after(position: &str, descends: bool) -> PageStart {
        PageStart { descends, boundary: if descends { position.to_owned() } else { index::successor(position) } }
    }
}

impl Orders {
    /// Returns a page of all live orders, or of those of one user. Without the [index](crate::orders::schema::SetUp::index),
    /// each page of all orders scans the table.
    ///
    /// Errors: `INVALID_REQUEST`; `INVALID_CURSOR` if the token belongs to another request; `PRECONDITION_FAILED` if the
    /// shop has too many orders for a scan, or if a selected row is not a valid order.
    pub async fn page(&self, params: &PageParams) -> Result<Answer<OrderPage>> {
        let PageParams { selection, oldest_first, level, .. } = params;
        selection.check()?;
        if selection.with_archived {
            return Err(Error::invalid("a list has only live orders: count or export the archived ones"));
        }

        let fixed_params = params.fixed_params();
        let start = params.page_token.as_ref().map(|token| PageStart::decode(&fixed_params, token)).transpose()?;
        let page_size = match params.page_size {
            0 => PAGE_SIZE_DEFAULT,
            size => size.min(PAGE_SIZE_MAX),
        } as usize;

        let mut range = index::range_of(selection);
        match &start {
            Some(PageStart { descends: true, boundary }) => range.end = range.end.min(boundary.clone()),
            Some(PageStart { descends: false, boundary }) => range.start = range.start.max(boundary.clone()),
            None => {}
        }

        // One more position shows whether a page follows.
        let descends = start.as_ref().map_or(!oldest_first, |start| start.descends);
        let search = Search { selection, range, descends, limit: page_size + 1, level: *level };
        let mut nearest = self.nearest(&search).await.map_err(setup_hint)?;
        let positions = nearest.take_positions(&search);

        let mut orders = Vec::new();
        let wanted = &positions[..page_size.min(positions.len())];
        let read = self.read_orders(wanted, &search, &mut orders, &mut nearest).await.map_err(setup_hint)?;
        let onward = (read < positions.len()).then(|| PageStart::after(&positions[read - 1], descends));
        let back = start.map(|start| PageStart { descends: !descends, ..start });

        let goes_back = params.goes_back();
        let (next, previous) = if goes_back { (back, onward) } else { (onward, back) };
        if goes_back {
            orders.reverse();
        }

        let page = OrderPage {
            orders,
            page_token: next.map(|start| start.encode(&fixed_params)),
            previous_token: previous.map(|start| start.encode(&fixed_params)),
        };
        let header = nearest.header.ok_or_else(|| Error::internal("a page was made without a read"))?;
        Ok(Answer { header, body: page })
    }

    /// Adds the orders at these positions that are still selected. Returns the number of positions that fit into a page.
    async fn read_orders(
        &self,
        positions: &[String],
        search: &Search<'_>,
        orders: &mut Vec<Found>,
        nearest: &mut Nearest,
    ) -> Result<usize> {
        let mut read = 0;
        let mut bytes = 0;
        for some in positions.chunks(READ_AT_ONCE) {
            let ids = some.iter().map(|position| index::parts_of(position).map_or("", |(_, order_id)| order_id));
            let keys: Vec<Bytes> = ids.map(keys::order).collect();

            let answers = Box::pin(self.table(ORDERS).at(search.level).batch_get(&keys)).await?;
            for (key, Answer { header, body }) in keys.iter().zip(answers) {
                if bytes >= LISTED_BYTES_MAX {
                    return Ok(read);
                }
                read += 1;
                nearest.add_header(header);

                let Some(row) = body else { continue };
                match document::decode::<Order>(ORDERS, &row.value) {
                    Ok(order) if search.selection.admits(&order) => {
                        bytes += row.value.len();
                        orders.push(Found { order, version: row.timestamp, archived: false });
                    }
                    Ok(_) => {}
                    Err(_) => return Err(document::no_order(ORDERS, key)),
                }
            }
        }
        Ok(read)
    }
}
