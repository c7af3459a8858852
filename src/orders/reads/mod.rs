//! Reads an order by its id or its business key, and a product. `list` and `totals` read those of a user.
//!
//! Every answer has the header of the replica that served it, including the answer's age. The caller chooses how fresh
//! the data must be. Read levels work on views as they do on tables: `at_least` with the token of a write waits until
//! the view has applied that write.
//!
//! A read looks for an order in `orders` first and in the archive second. One transaction moves an order to the
//! archive. So if a linearizable read finds the order in neither table, the order did not exist when the read began.
//! The archive is always read with a linearizable read, because a lagging replica could miss an order that has just
//! left `orders`.

pub mod encoding;
mod list;
pub mod page_token;
mod totals;

use std::time::Duration;

use bytes::Bytes;
use serde::Deserialize;
use serde_json::Value;
use serde_json::value::RawValue;
use trivet_base::types::{Answer, Comparison, Error, FieldTest, Header, Lookup, ReadLevel, Reason, Result};
use trivet_wire::orders::checks::{ID_BYTES_MAX, check_order_id, check_text};
use trivet_wire::orders::tables::{ORDER_KEYS, ORDERS, ORDERS_ARCHIVE, PRODUCTS};
use trivet_wire::orders::{Found, Order, PAGE_SIZE_DEFAULT, PAGE_SIZE_MAX, Product, ids};

use crate::rows::reservation::{Reservation, erased_key};
use crate::rows::{document, keys};
use crate::{Shop, archive, setup_hint};

/// A page of a list ends when its rows reach this many bytes. The last page read from the view can exceed the limit,
/// but the response stays smaller than the 4 MiB that gRPC clients accept.
pub(crate) const LISTED_BYTES_MAX: usize = 1 << 20;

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

impl Shop {
    /// Returns an order with its trace, live or archived.
    ///
    /// Errors: `INVALID_REQUEST`, `UNKNOWN_DOCUMENT`.
    pub async fn get(&self, order_id: &str, level: ReadLevel) -> Result<Answer<Found>> {
        check_order_id(order_id)?;
        self.existing(order_id, level).await.map_err(setup_hint)
    }

    /// Like [`Shop::get`], for the order with this business key.
    pub async fn get_by_key(&self, business_key: &str, level: ReadLevel) -> Result<Answer<Found>> {
        check_text("the business key", business_key, ID_BYTES_MAX)?;
        let unknown = || Error::new(Reason::UnknownDocument, "there is no order with this business key: check the key");

        let read = self.table(ORDER_KEYS).get_with(keys::reservation(business_key), level).await;
        let row = match read.map_err(setup_hint)?.body {
            Some(row) => row,
            None => {
                let key = keys::reservation(&erased_key(business_key));
                Box::pin(self.table(ORDER_KEYS).get_with(key, level)).await?.body.ok_or_else(unknown)?
            }
        };
        let reservation = Reservation::decode(&row.value)?;

        // An interrupted submission of an earlier release has only reserved its key.
        let found = self.find(&reservation.order_id, level).await.map_err(setup_hint)?.ok_or_else(unknown)?;
        check_business_key(&found.body.order, business_key).map(|()| found)
    }

    /// Like [`Shop::get`], for a caller that adds its own advice to errors.
    pub(crate) async fn existing(&self, order_id: &str, level: ReadLevel) -> Result<Answer<Found>> {
        self.find(order_id, level).await?.ok_or_else(unknown_order)
    }

    /// Like [`Shop::get`], but returns `None` if there is no such order.
    pub(crate) async fn find(&self, order_id: &str, level: ReadLevel) -> Result<Option<Answer<Found>>> {
        Ok(self.find_stored(order_id, level).await?.map(|(answer, _)| answer))
    }

    /// Like [`Shop::find`], but also returns the row of the order.
    pub(crate) async fn find_stored(&self, order_id: &str, level: ReadLevel) -> Result<Option<(Answer<Found>, Bytes)>> {
        let key = keys::order(order_id);
        let Answer { header, body } = self.table(ORDERS).get_with(key.clone(), level).await?;
        if let Some(row) = body {
            let order = document::decode(ORDERS, &row.value)?;
            let found = Found::live(order, row.timestamp);
            return Ok(Some((Answer { header, body: found }, row.value)));
        }

        // No link feeds the archive, so the answer keeps the source age of `orders`.
        let source_age = header.source_age;
        let Answer { header, body } = self.table(ORDERS_ARCHIVE).get_with(key, ReadLevel::Linearizable).await?;
        let Some(row) = body else { return Ok(None) };
        let (found, _) = archive::found_in(ORDERS_ARCHIVE, &row.value, row.timestamp)?;
        Ok(Some((Answer { header: Header { source_age, ..header }, body: found }, row.value)))
    }

    /// Returns all parts of a product.
    ///
    /// Errors: `INVALID_REQUEST`, `UNKNOWN_DOCUMENT` if the product has no parts.
    pub async fn product(&self, product_id: &str, level: ReadLevel) -> Result<Answer<Product>> {
        check_text("the product id", product_id, ID_BYTES_MAX)?;
        self.tables().check_view(PRODUCTS)?;
        let read = self.table(PRODUCTS).get_with(ids::view_row(product_id), level).await;
        let Answer { header, body } =
            read.map_err(|error| crate::with_advice(error, "`trivet order setup --products`"))?;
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
}

/// Returns the header with the greater age, and gives it the greater source age. An unknown age counts as the greatest,
/// unless `other` is a later page of the same snapshot.
pub(crate) fn older(one: Header, other: Header) -> Header {
    let age = |header: &Header| header.age.unwrap_or(Duration::MAX);
    let is_later_page = other.age.is_none() && other.as_of == one.as_of;
    let (mut older, newer) = if age(&other) > age(&one) && !is_later_page { (other, one) } else { (one, other) };
    older.include_source_age(newer.source_age);
    older
}

/// The error for an id that no order has.
pub(crate) fn unknown_order() -> Error {
    Error::new(Reason::UnknownDocument, "there is no live or archived order with this id: check the id")
}

/// Rejects an order that a business key has led to, but that has another one. This happens only if two random ids are equal,
/// or if a user has edited the row under an earlier release.
pub(crate) fn check_business_key(order: &Order, business_key: &str) -> Result<()> {
    if order.business_key == business_key || order.business_key == erased_key(business_key) {
        return Ok(());
    }
    let text =
        format!("the business key belongs to order {}, which has another one: use a new business key", order.order_id);
    Err(Error::new(Reason::PreconditionFailed, text))
}

/// The number of orders in a page for which a caller has asked.
pub(crate) fn page_size(asked: u32) -> usize {
    if asked == 0 { PAGE_SIZE_DEFAULT } else { asked.min(PAGE_SIZE_MAX) }.try_into().expect("a page is small")
}

/// The rows of a user in a view that sorts them by the time at `path`, within the given times.
pub(crate) fn lookup_by_time(user_id: &str, path: &str, since_ms: Option<u64>, until_ms: Option<u64>) -> Lookup {
    let mut lookup = Lookup::of([user_id]);
    if let Some(since_ms) = since_ms {
        lookup = lookup.at_least(path, since_ms);
    }
    if let Some(until_ms) = until_ms {
        lookup = lookup.below(path, until_ms);
    }
    lookup
}

/// The test of a filter whose operand is this JSON value.
pub(crate) fn field_test(path: &str, comparison: Comparison, value: &Value) -> FieldTest {
    FieldTest { path: path.to_owned(), comparison, operand: value.to_string().into() }
}
