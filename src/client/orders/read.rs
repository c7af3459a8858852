//! Reads an order by its id or its business key, a user's orders, and a product.
//!
//! Every answer has the header of the replica that served it, including the answer's age. The caller chooses how fresh
//! the data must be. Read levels work on views as they do on tables: `at_least` with the token of a write waits until
//! the view has applied that write.
//!
//! A read looks for an order in `orders` first and in the archive second. Archiving never deletes an order before it
//! copies it. So if a linearizable read finds the order in neither table, the order did not exist when the read began.
//! The archive is always read with a linearizable read, because a lagging replica could miss an order that has just
//! left `orders`.

use std::time::Duration;

use bytes::Bytes;
use serde::Deserialize;
use serde_json::value::RawValue;
use trivet_base::keyspace::CursorCut;
use trivet_base::types::{
    Answer, Error, Header, Lookup, ReadLevel, Reason, Result, Row, ScanBounds, ScanRequest, Timestamp, Versioned,
};

use super::archive;
use super::create::{self, Reservation};
use super::document::{self, Order};
use super::keys::ID_BYTES_MAX;
use super::schema::{ORDER_KEYS, ORDERS, ORDERS_ARCHIVE, ORDERS_BY_USER, PRODUCTS};
use super::state::Status;
use super::transition::unknown_order;
use super::{Orders, keys, page_token, parsing, setup_hint};
use crate::Table;

/// Default number of orders in a page.
pub const PAGE_SIZE_DEFAULT: u32 = 50;
/// Maximum number of orders in a page.
pub const PAGE_SIZE_MAX: u32 = 500;
/// Maximum number of view pages read for one page of a list. Without this limit, a call with a status filter could read
/// any number of orders that do not match.
const SCANS_MAX: usize = 32;
/// A page of a list ends when its rows reach this many bytes. The last page read from the view can exceed the limit,
/// but the response stays smaller than the 4 MiB that gRPC clients accept.
pub(super) const LISTED_BYTES_MAX: usize = 1 << 20;

/// An order, its version, and where it was found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Found {
    /// The whole order, with its trace.
    pub order: Order,
    /// The version that the order's row in `orders` has, or had when the order was archived.
    pub version: Timestamp,
    /// Whether the order is in the archive.
    pub archived: bool,
}

/// A request for one order, for one product, or for the totals of one user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReadParams {
    /// The id of the order, product or user.
    pub id: String,
    /// How fresh the data must be.
    pub level: ReadLevel,
}

/// A request for a page of a user's orders.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct ListParams {
    /// The buyer whose orders are listed. An unknown one has an empty list.
    pub user_id: String,
    /// Return only orders in one of these statuses; if empty, all orders.
    pub statuses: Vec<Status>,
    /// Return only orders that were created at or after this time, in milliseconds since 1970.
    pub since_ms: Option<u64>,
    /// Return only orders that were created before this time, in milliseconds since 1970.
    pub until_ms: Option<u64>,
    /// Maximum number of orders in the page; 0 means [`PAGE_SIZE_DEFAULT`].
    pub page_size: u32,
    /// The token of the page before; `None` for the first page.
    pub page_token: Option<Bytes>,
    /// How fresh the view must be.
    pub level: ReadLevel,
}

/// An order in a list, without its trace.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedOrder {
    /// The order, without its trace and its changes.
    pub order: Order,
    /// The version of the order's row in the view. It does not work as `if_version`: use [`Order::revision`].
    pub version: Timestamp,
}

/// A page of a list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Listed {
    /// The orders, newest first.
    pub orders: Vec<ListedOrder>,
    /// The token for the next page; `None` at the end of the list.
    pub page_token: Option<Bytes>,
}

/// A form in which a page of a list collects its orders.
pub(super) trait ListPage {
    /// Reserves memory for the orders in these rows.
    fn reserve_for(&mut self, rows: &[Row]);

    /// Adds the order in a row if `params` selects it. Returns its status in either case, or `None` if the row is no order.
    fn add_row(&mut self, row: &[u8], version: Timestamp, params: &ListParams) -> Option<Status>;

    /// Completes the page after its last row.
    fn finish(&mut self, page_token: Option<Bytes>);
}

impl ListPage for Listed {
    fn reserve_for(&mut self, rows: &[Row]) {
        self.orders.reserve(rows.len());
    }

    fn add_row(&mut self, row: &[u8], version: Timestamp, params: &ListParams) -> Option<Status> {
        let order = parsing::listed_order(row)?;
        let status = order.status;
        if params.selects(status) {
            self.orders.push(ListedOrder { order, version });
        }
        Some(status)
    }

    fn finish(&mut self, page_token: Option<Bytes>) {
        self.page_token = page_token;
    }
}

/// The number and the total amount of a user's orders.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UserStats {
    /// The buyer, as the request has named them.
    pub user_id: String,
    /// Number of orders that are neither cancelled nor refunded.
    pub orders: u64,
    /// The total amount of the counted orders after partial refunds, as a decimal number. Credit notes add nothing.
    pub spent: String,
    /// When the first of the counted orders was created, in milliseconds since 1970.
    pub first_ms: Option<u64>,
    /// When the last of the counted orders was created, in milliseconds since 1970.
    pub last_ms: Option<u64>,
    /// The version of the row in the view; `None` for a user without orders, and if archived orders count.
    pub version: Option<Timestamp>,
}

/// The parts of a product, each a JSON document.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Product {
    /// The value of `product_id` in all its parts.
    pub product_id: String,
    /// The document in `product_base`, with data such as the name; `None` if there is none.
    pub base: Option<String>,
    /// The document in `product_spec`; `None` if there is none.
    pub spec: Option<String>,
    /// The document in `product_price`; `None` if there is none.
    pub price: Option<String>,
    /// The version of the row in the view.
    pub version: Timestamp,
}

/// The row of a product in the view `products`.
#[derive(Deserialize)]
struct ProductRow {
    #[serde(default)]
    base: Option<Box<RawValue>>,
    #[serde(default)]
    spec: Option<Box<RawValue>>,
    #[serde(default)]
    price: Option<Box<RawValue>>,
}

impl Orders {
    /// Returns an order with its trace, live or archived.
    ///
    /// Errors: `INVALID_REQUEST`, `UNKNOWN_DOCUMENT`.
    pub async fn get(&self, order_id: &str, level: ReadLevel) -> Result<Answer<Found>> {
        keys::check_order_id(order_id)?;
        self.existing(order_id, level).await.map_err(setup_hint)
    }

    /// Like [`Orders::get`], for the order with this business key.
    pub async fn get_by_key(&self, business_key: &str, level: ReadLevel) -> Result<Answer<Found>> {
        keys::check_text("the business key", business_key, ID_BYTES_MAX)?;
        let unknown = || Error::new(Reason::UnknownDocument, "there is no order with this business key: check the key");

        let read = self.table(ORDER_KEYS).get_with(keys::reservation(business_key), level).await;
        let row = read.map_err(setup_hint)?.body.ok_or_else(unknown)?;
        let reservation: Reservation = document::decode(ORDER_KEYS, &row.value)?;

        // A submission that was interrupted has only reserved its key.
        let found = self.find(&reservation.order_id, level).await.map_err(setup_hint)?;
        create::checked(found.ok_or_else(unknown)?, &reservation)
    }

    /// Like [`Orders::get`], for a caller that adds its own advice to errors.
    pub(super) async fn existing(&self, order_id: &str, level: ReadLevel) -> Result<Answer<Found>> {
        self.find(order_id, level).await?.ok_or_else(unknown_order)
    }

    /// Like [`Orders::get`], but returns `None` if there is no such order.
    pub(super) async fn find(&self, order_id: &str, level: ReadLevel) -> Result<Option<Answer<Found>>> {
        Ok(self.find_stored(order_id, level).await?.map(|(answer, _)| answer))
    }

    /// Like [`Orders::find`], but also returns the row of the order.
    pub(super) async fn find_stored(&self, order_id: &str, level: ReadLevel) -> Result<Option<(Answer<Found>, Bytes)>> {
        let key = keys::order(order_id);
        let Answer { header, body } = self.table(ORDERS).get_with(key.clone(), level).await?;
        if let Some(row) = body {
            let order = document::decode(ORDERS, &row.value)?;
            let found = Found { order, version: row.timestamp, archived: false };
            return Ok(Some((Answer { header, body: found }, row.value)));
        }

        // No link feeds the archive, so the answer keeps the source age of `orders`.
        let source_age = header.source_age;
        let Answer { header, body } = self.table(ORDERS_ARCHIVE).get_with(key, ReadLevel::Linearizable).await?;
        let Some(row) = body else { return Ok(None) };
        let (order, version) = archive::read(&row.value)?;
        Ok(Some((
            Answer { header: Header { source_age, ..header }, body: Found { order, version, archived: true } },
            row.value,
        )))
    }

    /// Returns a page of a user's orders, newest first. A page can be short or even empty without being the last one:
    /// only a page without a token is the last.
    ///
    /// Errors: `INVALID_REQUEST`; `INVALID_CURSOR` if the page token is invalid or belongs to another request;
    /// `PRECONDITION_FAILED` if a row is not a valid order; the errors of a view that is not as fresh as requested.
    pub async fn list(&self, params: &ListParams) -> Result<Answer<Listed>> {
        self.fill_page(params, Listed { orders: Vec::new(), page_token: None }).await
    }

    /// Like [`Orders::list`], for any form of page. `listed` must be empty.
    pub(super) async fn fill_page<P: ListPage>(&self, params: &ListParams, mut listed: P) -> Result<Answer<P>> {
        keys::check_text("the user id", &params.user_id, ID_BYTES_MAX)?;
        let fixed_params = params.fixed_params();
        let mut cursor =
            params.page_token.as_ref().map(|token| page_token::decode(&fixed_params, token)).transpose()?;
        let page_size = match params.page_size {
            0 => PAGE_SIZE_DEFAULT,
            size => size.min(PAGE_SIZE_MAX),
        } as usize;

        let view = self.table(ORDERS_BY_USER);
        let mut first: Option<Header> = None;
        let mut count = 0;
        let mut bytes = 0;
        for _ in 0..SCANS_MAX {
            let request = ScanRequest {
                bounds: params.bounds(),
                // Read no more rows than the page still lacks. So the page takes every matching row that is read, and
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

            listed.reserve_for(&page.rows);
            for row in &page.rows {
                let value: &[u8] = row.value.as_deref().unwrap_or_default();
                match listed.add_row(value, row.timestamp, params) {
                    Some(status) if params.selects(status) => {
                        count += 1;
                        bytes += value.len();
                    }
                    Some(_) => {}
                    None => return Err(document::no_order(ORDERS_BY_USER, &row.key)),
                }
            }

            cursor = page.cursor;
            if cursor.is_none() || count >= page_size || bytes >= LISTED_BYTES_MAX {
                break;
            }
        }

        // The token of a list stays valid however long the user looks at the page.
        let cursor = cursor.map(CursorCut::remove_from);
        listed.finish(cursor.map(|cursor| page_token::encode(&fixed_params, &cursor)));
        let header = first.ok_or_else(|| Error::internal("a list was made without reading a page"))?;
        Ok(Answer { header, body: listed })
    }

    /// Returns all parts of a product.
    ///
    /// Errors: `INVALID_REQUEST`, `UNKNOWN_DOCUMENT` if the product has no parts.
    pub async fn product(&self, product_id: &str, level: ReadLevel) -> Result<Answer<Product>> {
        keys::check_text("the product id", product_id, ID_BYTES_MAX)?;
        let Answer { header, body } = self.view_row(&self.table(PRODUCTS), product_id, level).await?;
        let row = body.ok_or_else(|| {
            let text =
                "there is no product with this id: no part of it was written, or the view has not applied it yet";
            Error::new(Reason::UnknownDocument, text)
        })?;

        let ProductRow { base, spec, price } = document::decode(PRODUCTS, &row.value)?;
        let text = |part: Option<Box<RawValue>>| part.map(|part| part.get().to_owned());
        let product = Product {
            product_id: product_id.to_owned(),
            base: text(base),
            spec: text(spec),
            price: text(price),
            version: row.timestamp,
        };
        Ok(Answer { header, body: product })
    }

    pub(super) async fn view_row(&self, view: &Table, id: &str, level: ReadLevel) -> Result<Answer<Option<Versioned>>> {
        view.get_with(keys::view_row(id), level).await.map_err(setup_hint)
    }
}

impl ListParams {
    /// Whether the list includes orders in this status.
    pub(super) fn selects(&self, status: Status) -> bool {
        self.statuses.is_empty() || self.statuses.contains(&status)
    }

    /// The rows of the view to read. Without times, this is a plain scan.
    fn bounds(&self) -> ScanBounds {
        if self.since_ms.is_none() && self.until_ms.is_none() {
            return ScanBounds::Tag(keys::view_tag(&self.user_id));
        }

        let mut lookup = Lookup::of([self.user_id.as_str()]);
        if let Some(since_ms) = self.since_ms {
            lookup = lookup.at_least("created_ms", since_ms);
        }
        if let Some(until_ms) = self.until_ms {
            lookup = lookup.below("created_ms", until_ms);
        }
        lookup.into()
    }

    /// The parameters that must be the same for all pages.
    fn fixed_params(&self) -> String {
        let mut statuses: Vec<&str> = self.statuses.iter().map(|status| status.as_str()).collect();
        statuses.sort_unstable();
        statuses.dedup();

        let times = match (self.since_ms, self.until_ms) {
            (None, None) => String::new(),
            (since_ms, until_ms) => format!("{}-{}", since_ms.unwrap_or(0), until_ms.unwrap_or(u64::MAX)),
        };
        ["list", &times, " ", &statuses.join(","), " ", &self.user_id].concat()
    }
}

/// Formats a sum with two decimal places, like an amount. The view omits zeros at the end of a sum.
pub(super) fn two_places(sum: &str) -> String {
    match sum.split_once('.') {
        None => format!("{sum}.00"),
        Some((_, places)) if places.len() < 2 => format!("{sum}0"),
        Some(_) => sum.to_owned(),
    }
}

/// Returns the header with the greater age, and gives it the greater source age. An unknown age counts as the greatest,
/// unless `other` is a later page of the same snapshot.
pub(super) fn older(one: Header, other: Header) -> Header {
    let age = |header: &Header| header.age.unwrap_or(Duration::MAX);
    let is_later_page = other.age.is_none() && other.as_of == one.as_of;
    let (mut older, newer) = if age(&other) > age(&one) && !is_later_page { (other, one) } else { (one, other) };
    older.include_source_age(newer.source_age);
    older
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sums_of_amounts_are_printed_with_two_decimal_places() {
        for (sum, written) in
            [("0", "0.00"), ("12.5", "12.50"), ("385.61", "385.61"), ("70000000000000", "70000000000000.00")]
        {
            assert_eq!(two_places(sum), written);
        }
    }
}
