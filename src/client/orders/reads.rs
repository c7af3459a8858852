//! Reads an order, the orders and totals of a user, and a product.

use trivet_base::types::{Answer, ReadLevel, Result};
use trivet_wire::orders::tables::{ORDER_KEYS, ORDERS, ORDERS_BY_USER, USER_STATS};
use trivet_wire::orders::*;
use trivet_wire::proto::orders::v1;

use super::Orders;
use crate::routing::service_calls::ServicePlace;

impl Orders {
    /// Returns an order with its trace, live or archived.
    ///
    /// Errors: `INVALID_REQUEST`, `UNKNOWN_DOCUMENT`.
    pub async fn get(&self, order_id: &str, level: ReadLevel) -> Result<Answer<Found>> {
        let request =
            v1::GetOrderRequest { order_id: order_id.to_owned(), level: self.level(level), ..Default::default() };
        self.ask(request, Some(ServicePlace { table: ORDERS, key: order_id.as_bytes(), level })).await
    }

    /// Like [`Orders::get`], for the order with this business key.
    pub async fn get_by_key(&self, business_key: &str, level: ReadLevel) -> Result<Answer<Found>> {
        checks::check_text("the business key", business_key, checks::ID_BYTES_MAX)?;
        let request = v1::GetOrderRequest {
            business_key: business_key.to_owned(),
            level: self.level(level),
            ..Default::default()
        };
        self.ask(request, Some(ServicePlace { table: ORDER_KEYS, key: &ids::reservation(business_key), level })).await
    }

    /// Returns a page of a user's orders, newest first. A page can be short or even empty without being the last one:
    /// only a page without a token is the last.
    ///
    /// Errors: `INVALID_REQUEST`; `INVALID_CURSOR` if the page token is invalid or belongs to another request;
    /// `PRECONDITION_FAILED` if a row is not a valid order; the errors of a view that is not as fresh as requested.
    pub async fn list(&self, params: &ListParams) -> Result<Answer<Listed>> {
        let request = v1::ListUserOrdersRequest { level: self.level(params.level), ..params.into() };
        let place = ServicePlace { table: ORDERS_BY_USER, key: &ids::view_row(&params.user_id), level: params.level };
        self.ask(request, Some(place)).await
    }

    /// Returns the number and the total amount of a user's orders, without cancelled and refunded ones, but with the
    /// archived ones. An unknown user has 0 orders.
    ///
    /// If the orders name several currencies, the amount covers one of them: see [`Orders::totals`].
    pub async fn user_stats(&self, user_id: &str, level: ReadLevel) -> Result<Answer<UserStats>> {
        self.totals(user_id, level).await.map(stats)
    }

    /// Like [`Orders::user_stats`], with the sum of the credit notes, and with the totals in each currency.
    pub async fn totals(&self, user_id: &str, level: ReadLevel) -> Result<Answer<Totals>> {
        self.totals_by(&TotalsParams::of(user_id, level)).await
    }

    /// Like [`Orders::totals`], for a request that can leave out the archived orders.
    pub async fn totals_by(&self, params: &TotalsParams) -> Result<Answer<Totals>> {
        let request = v1::UserStatsRequest { level: self.level(params.level), ..params.into() };
        let place = ServicePlace { table: USER_STATS, key: &ids::view_row(&params.user_id), level: params.level };
        self.ask(request, Some(place)).await
    }

    /// Returns all parts of a product.
    ///
    /// Errors: `INVALID_REQUEST`, `UNKNOWN_DOCUMENT` if the product has no parts.
    pub async fn product(&self, product_id: &str, level: ReadLevel) -> Result<Answer<Product>> {
        self.ask(v1::GetProductRequest { product_id: product_id.to_owned(), level: self.level(level) }, None).await
    }
}

fn stats(Answer { header, body }: Answer<Totals>) -> Answer<UserStats> {
    Answer { header, body: body.stats }
}
