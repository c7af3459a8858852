//! What each method of the service does with the shop. Unary and pipelined calls share this.

use std::time::Duration;

use trivet_base::runtime::Instant;
use trivet_base::types::{Answer, Error, Reason, Result};
use trivet_orders::Shop;
use trivet_wire::max_source_age;
use trivet_wire::orders::encoded_page::EncodedOrderPage;
use trivet_wire::orders::tables::{ORDERS, ORDERS_BY_USER, PRODUCTS, USER_STATS};
use trivet_wire::orders::{ListParams, OwnFields, PageParams, ReadParams, ScanParams, TotalsParams};
use trivet_wire::proto::orders::v1;

use super::parts::Parts;
use crate::service::deadline::Effect;
use crate::service::edge::Edge;
use crate::service::library::AdmittedCall;
use crate::service::metrics::Method;
use crate::service::outbound::MeteredRead;

/// A count or an erasure over HTTP begins further parts for this fraction of its timeout. The rest is left for the last
/// part, so that the caller gets a token to continue with instead of a timeout.
const PARTS_DIVISOR: u32 = 2;

/// The request of a method.
pub trait OrderMethod: Sized + Send {
    type Reply;
    const METHOD: Method;

    fn effect(&self) -> Effect {
        Effect::Change
    }

    /// The main table of the call and its key there, for the slow log.
    fn place(&self) -> (&'static str, Option<&str>) {
        (ORDERS, None)
    }

    fn serve(self, shop: Shop, call: &CallScope<'_>) -> impl Future<Output = Result<Self::Reply>> + Send;
}

/// What a method needs to know about its call.
pub struct CallScope<'a> {
    edge: &'a Edge,
    deadline: Instant,
    /// No further part of a long task begins from this time on. A client over gRPC continues it itself.
    parts_until: Instant,
}

impl CallScope<'_> {
    fn read(&self) -> MeteredRead<'_> {
        self.edge.metered_until(self.deadline)
    }

    fn parts(&self) -> Parts<'_> {
        Parts { clock: self.edge.clock(), until: self.parts_until }
    }
}

/// Serves an admitted call. `id_owner` is the caller that its request id belongs to, if any.
pub async fn serve<Q: OrderMethod>(
    call: AdmittedCall,
    request: Q,
    id_owner: Option<&str>,
    is_over_http: bool,
) -> Result<Q::Reply> {
    let (table, key) = request.place();
    call.subject.note_place(table, key);

    let reserve = if is_over_http { call.timeout / PARTS_DIVISOR } else { call.timeout };
    let scope = CallScope { edge: call.edge(), deadline: call.deadline, parts_until: call.deadline - reserve };
    request.serve(call.shop(id_owner), &scope).await
}

impl OrderMethod for v1::CreateOrderRequest {
    type Reply = v1::CreateOrderResponse;
    const METHOD: Method = Method::CreateOrder;

    fn place(&self) -> (&'static str, Option<&str>) {
        (ORDERS, Some(&self.business_key))
    }

    async fn serve(self, shop: Shop, _: &CallScope<'_>) -> Result<Self::Reply> {
        let fields = OwnFields::try_from(&self);
        let is_credit_note = !self.credit.is_empty();
        shop.create(self.try_into()?, fields?, is_credit_note).await.map(Into::into)
    }
}

impl OrderMethod for v1::CheckoutRequest {
    type Reply = v1::CheckoutResponse;
    const METHOD: Method = Method::Checkout;

    fn place(&self) -> (&'static str, Option<&str>) {
        (ORDERS, self.order.as_ref().map(|order| &*order.business_key))
    }

    async fn serve(self, shop: Shop, _: &CallScope<'_>) -> Result<Self::Reply> {
        shop.checkout(&self.try_into()?).await.map(Into::into)
    }
}

impl OrderMethod for v1::TransitionRequest {
    type Reply = v1::TransitionResponse;
    const METHOD: Method = Method::Transition;

    fn place(&self) -> (&'static str, Option<&str>) {
        (ORDERS, Some(&self.order_id))
    }

    async fn serve(self, shop: Shop, _: &CallScope<'_>) -> Result<Self::Reply> {
        shop.transition(&self.try_into()?).await.map(Into::into)
    }
}

impl OrderMethod for v1::UpdateOrderRequest {
    type Reply = v1::UpdateOrderResponse;
    const METHOD: Method = Method::UpdateOrder;

    fn place(&self) -> (&'static str, Option<&str>) {
        (ORDERS, Some(&self.order_id))
    }

    async fn serve(self, shop: Shop, _: &CallScope<'_>) -> Result<Self::Reply> {
        shop.update(&self.try_into()?).await.map(Into::into)
    }
}

impl OrderMethod for v1::GetOrderRequest {
    type Reply = v1::GetOrderResponse;
    const METHOD: Method = Method::GetOrder;

    fn effect(&self) -> Effect {
        Effect::None
    }

    fn place(&self) -> (&'static str, Option<&str>) {
        (ORDERS, Some(&self.order_id))
    }

    async fn serve(self, shop: Shop, call: &CallScope<'_>) -> Result<Self::Reply> {
        let shop = shop.max_source_age(max_source_age(self.level));
        let key = self.business_key.clone();
        let ReadParams { id, level } = self.try_into()?;

        let found = match (id.is_empty(), key.is_empty()) {
            (_, true) => call.read().run(|| shop.get(&id, level)).await,
            (true, false) => Box::pin(call.read().run(|| shop.get_by_key(&key, level))).await,
            (false, false) => Err(Error::invalid("the request has an order id and a business key: set only one")),
        };
        found.map(Into::into)
    }
}

impl OrderMethod for v1::ListUserOrdersRequest {
    type Reply = Answer<EncodedOrderPage>;
    const METHOD: Method = Method::ListUserOrders;

    fn effect(&self) -> Effect {
        Effect::None
    }

    fn place(&self) -> (&'static str, Option<&str>) {
        (ORDERS_BY_USER, Some(&self.user_id))
    }

    async fn serve(self, shop: Shop, call: &CallScope<'_>) -> Result<Self::Reply> {
        let shop = shop.max_source_age(max_source_age(self.level));
        let params = ListParams::try_from(self)?;
        call.read().run(|| shop.list(&params)).await
    }
}

impl OrderMethod for v1::UserStatsRequest {
    type Reply = v1::UserStatsResponse;
    const METHOD: Method = Method::UserStats;

    fn effect(&self) -> Effect {
        Effect::None
    }

    fn place(&self) -> (&'static str, Option<&str>) {
        (USER_STATS, Some(&self.user_id))
    }

    async fn serve(self, shop: Shop, call: &CallScope<'_>) -> Result<Self::Reply> {
        let shop = shop.max_source_age(max_source_age(self.level));
        let params = TotalsParams::try_from(self)?;
        call.read().run(|| shop.totals(&params)).await.map(Into::into)
    }
}

impl OrderMethod for v1::GetProductRequest {
    type Reply = v1::GetProductResponse;
    const METHOD: Method = Method::GetProduct;

    fn effect(&self) -> Effect {
        Effect::None
    }

    fn place(&self) -> (&'static str, Option<&str>) {
        (PRODUCTS, Some(&self.product_id))
    }

    async fn serve(self, shop: Shop, call: &CallScope<'_>) -> Result<Self::Reply> {
        let shop = shop.max_source_age(max_source_age(self.level));
        let params = ReadParams::try_from(self)?;
        call.read().run(|| shop.product(&params.id, params.level)).await.map(Into::into)
    }
}

impl OrderMethod for v1::ListOrdersRequest {
    type Reply = v1::ListOrdersResponse;
    const METHOD: Method = Method::ListOrders;

    fn effect(&self) -> Effect {
        Effect::None
    }

    async fn serve(self, shop: Shop, call: &CallScope<'_>) -> Result<Self::Reply> {
        let shop = shop.max_source_age(max_source_age(self.level));
        let params = PageParams::try_from(self)?;
        call.read().run(|| shop.page(&params)).await.map(Into::into)
    }
}

impl OrderMethod for v1::CountOrdersRequest {
    type Reply = v1::CountOrdersResponse;
    const METHOD: Method = Method::CountOrders;

    fn effect(&self) -> Effect {
        Effect::None
    }

    async fn serve(self, shop: Shop, call: &CallScope<'_>) -> Result<Self::Reply> {
        call.parts().count(&shop, self.try_into()?).await.map(Into::into)
    }
}

impl OrderMethod for v1::ExportOrdersRequest {
    type Reply = v1::ExportOrdersResponse;
    const METHOD: Method = Method::ExportOrders;

    fn effect(&self) -> Effect {
        Effect::None
    }

    async fn serve(self, shop: Shop, call: &CallScope<'_>) -> Result<Self::Reply> {
        let params = ScanParams::try_from(self)?;
        call.read().run(|| shop.export(&params)).await.map(Into::into)
    }
}

// The slow log must not keep the id of the user.
impl OrderMethod for v1::EraseUserRequest {
    type Reply = v1::EraseUserResponse;
    const METHOD: Method = Method::EraseUser;

    fn effect(&self) -> Effect {
        if self.dry_run { Effect::None } else { Effect::Change }
    }

    async fn serve(self, shop: Shop, call: &CallScope<'_>) -> Result<Self::Reply> {
        call.parts().erase(&shop, self.try_into()?).await.map(Into::into)
    }
}

impl OrderMethod for v1::ArchiveRequest {
    type Reply = v1::ArchiveResponse;
    const METHOD: Method = Method::Archive;

    async fn serve(self, shop: Shop, _: &CallScope<'_>) -> Result<Self::Reply> {
        shop.archive(&self.try_into()?).await.map(Into::into)
    }
}

impl OrderMethod for v1::GetStepsRequest {
    type Reply = v1::StepsResponse;
    const METHOD: Method = Method::GetSteps;

    fn effect(&self) -> Effect {
        Effect::None
    }

    async fn serve(self, shop: Shop, _: &CallScope<'_>) -> Result<Self::Reply> {
        shop.steps().await.map(Into::into)
    }
}

impl OrderMethod for v1::SetStepsRequest {
    type Reply = v1::StepsResponse;
    const METHOD: Method = Method::SetSteps;

    async fn serve(self, shop: Shop, _: &CallScope<'_>) -> Result<Self::Reply> {
        shop.set_steps(self.try_into()?).await.map(Into::into)
    }
}

impl OrderMethod for v1::SetUpRequest {
    type Reply = v1::SetUpResponse;
    const METHOD: Method = Method::SetUpOrders;

    async fn serve(self, shop: Shop, _: &CallScope<'_>) -> Result<Self::Reply> {
        let made = shop.set_up(&self.into()).await?;
        let objects =
            made.into_iter().map(|(name, made)| v1::SetUpObject { name: name.into(), state: made.as_str().into() });
        Ok(v1::SetUpResponse { objects: objects.collect() })
    }
}

impl OrderMethod for v1::ImportOrdersRequest {
    type Reply = v1::ImportOrdersResponse;
    const METHOD: Method = Method::ImportOrders;

    async fn serve(self, shop: Shop, _: &CallScope<'_>) -> Result<Self::Reply> {
        Ok(v1::ImportOrdersResponse {
            results: shop.import(self.documents).await?.into_iter().map(Into::into).collect(),
        })
    }
}

impl OrderMethod for v1::ReplayOrdersRequest {
    type Reply = v1::ReplayOrdersResponse;
    const METHOD: Method = Method::ImportOrders;

    async fn serve(self, shop: Shop, _: &CallScope<'_>) -> Result<Self::Reply> {
        shop.replay(self).await
    }
}

impl OrderMethod for v1::ExpireOrdersRequest {
    type Reply = v1::ExpireOrdersResponse;
    const METHOD: Method = Method::OrderTimeouts;

    async fn serve(self, shop: Shop, call: &CallScope<'_>) -> Result<Self::Reply> {
        let left = call.deadline.saturating_duration_since(call.edge.clock().now());
        let handled = shop.expire(Duration::from_millis(self.wait_ms).min(left * 3 / 4)).await?;
        Ok(v1::ExpireOrdersResponse { orders: handled.into_iter().map(Into::into).collect() })
    }
}

impl OrderMethod for v1::ExpireOnNodesRequest {
    type Reply = v1::ExpireOnNodesResponse;
    const METHOD: Method = Method::OrderTimeouts;

    fn effect(&self) -> Effect {
        if self.on.is_some() { Effect::Change } else { Effect::None }
    }

    async fn serve(self, shop: Shop, _: &CallScope<'_>) -> Result<Self::Reply> {
        if let Some(on) = self.on {
            shop.expire_on_nodes(on).await?;
        }
        Ok(v1::ExpireOnNodesResponse { on: shop.expires_on_nodes().await? })
    }
}

impl OrderMethod for v1::HoldTimeoutsRequest {
    type Reply = v1::HoldTimeoutsResponse;
    const METHOD: Method = Method::OrderTimeouts;

    async fn serve(self, shop: Shop, _: &CallScope<'_>) -> Result<Self::Reply> {
        let held = if self.only_missing { shop.add_missing_timeouts().await } else { shop.hold_timeouts().await };
        held.map(|()| v1::HoldTimeoutsResponse {}).map_err(unfinished)
    }
}

impl OrderMethod for v1::ReleaseTimeoutsRequest {
    type Reply = v1::ReleaseTimeoutsResponse;
    const METHOD: Method = Method::OrderTimeouts;

    fn effect(&self) -> Effect {
        if self.dry_run { Effect::None } else { Effect::Change }
    }

    async fn serve(self, shop: Shop, _: &CallScope<'_>) -> Result<Self::Reply> {
        if self.dry_run {
            return Ok(v1::ReleaseTimeoutsResponse { released: 0, unpaid_order_ids: shop.unpaid_while_held().await? });
        }
        let released = shop.release_timeouts().await.map_err(unfinished)?;
        Ok(v1::ReleaseTimeoutsResponse { released, unpaid_order_ids: Vec::new() })
    }
}

/// A call that goes through all timeouts has handled some of them when its time ends.
fn unfinished(error: Error) -> Error {
    match error.reason {
        Reason::DeadlineExceeded => Error { reason: Reason::ResultUndetermined, ..error },
        _ => error,
    }
}
