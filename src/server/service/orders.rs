//! `trivet.orders.v1.Orders`: converts the messages of the service and calls the module `orders`.
//!
//! If a call is not completed in time, it may be half done. Repeating it with the same request id completes it.

use tonic::{Request, Response, Status};
use trivet_base::types::{Answer, Error, Result};
use trivet_client::orders::{
    self, ArchiveParams, Checkout, ListParams, NewOrder, OwnFields, ReadParams, TransitionParams,
};
use trivet_wire::proto::orders::v1::{self, orders_server};

use super::deadline::Effect;
use super::library::{Call, Library};
use super::metrics::Method;

/// The implementation behind `OrdersServer`.
pub struct Orders(pub Library);

impl Orders {
    async fn call<Q, W, B, A, F>(
        &self,
        method: Method,
        effect: Effect,
        request: Request<Q>,
        work: impl FnOnce(orders::Orders, W) -> F,
    ) -> Result<Response<A>, Status>
    where
        W: TryFrom<Q, Error = Error>,
        F: Future<Output = Result<Answer<B>>>,
        A: From<Answer<B>>,
    {
        let (metadata, _, params) = request.into_parts();
        let answer = |call: Call| async move {
            let params = W::try_from(params)?;
            work(call.orders().await?, params).await.map(A::from)
        };
        self.0.call(method, effect, metadata, answer).await
    }
}

#[tonic::async_trait]
impl orders_server::Orders for Orders {
    async fn create_order(
        &self,
        request: Request<v1::CreateOrderRequest>,
    ) -> Result<Response<v1::CreateOrderResponse>, Status> {
        let fields = OwnFields::try_from(request.get_ref());
        let work = |orders: orders::Orders, new: NewOrder| async move { orders.create_with(&new, &fields?).await };
        self.call(Method::CreateOrder, Effect::Change, request, work).await
    }

    async fn checkout(&self, request: Request<v1::CheckoutRequest>) -> Result<Response<v1::CheckoutResponse>, Status> {
        let work = async |orders: orders::Orders, checkout: Checkout| orders.checkout(&checkout).await;
        self.call(Method::Checkout, Effect::Change, request, work).await
    }

    async fn transition(
        &self,
        request: Request<v1::TransitionRequest>,
    ) -> Result<Response<v1::TransitionResponse>, Status> {
        let work = async |orders: orders::Orders, params: TransitionParams| orders.transition(&params).await;
        self.call(Method::Transition, Effect::Change, request, work).await
    }

    async fn get_order(&self, request: Request<v1::GetOrderRequest>) -> Result<Response<v1::GetOrderResponse>, Status> {
        let work = async |orders: orders::Orders, params: ReadParams| orders.get(&params.id, params.level).await;
        self.call(Method::GetOrder, Effect::None, request, work).await
    }

    async fn list_user_orders(
        &self,
        request: Request<v1::ListUserOrdersRequest>,
    ) -> Result<Response<v1::ListUserOrdersResponse>, Status> {
        let work = async |orders: orders::Orders, params: ListParams| orders.list(&params).await;
        self.call(Method::ListUserOrders, Effect::None, request, work).await
    }

    async fn user_stats(
        &self,
        request: Request<v1::UserStatsRequest>,
    ) -> Result<Response<v1::UserStatsResponse>, Status> {
        let with_archived = request.get_ref().with_archived;
        let work = move |orders: orders::Orders, ReadParams { id, level }: ReadParams| async move {
            match with_archived {
                true => orders.user_stats_with_archived(&id, level).await,
                false => orders.user_stats(&id, level).await,
            }
        };
        self.call(Method::UserStats, Effect::None, request, work).await
    }

    async fn archive(&self, request: Request<v1::ArchiveRequest>) -> Result<Response<v1::ArchiveResponse>, Status> {
        let work = async |orders: orders::Orders, params: ArchiveParams| orders.archive(&params).await;
        self.call(Method::Archive, Effect::Change, request, work).await
    }

    async fn get_product(
        &self,
        request: Request<v1::GetProductRequest>,
    ) -> Result<Response<v1::GetProductResponse>, Status> {
        let work = async |orders: orders::Orders, params: ReadParams| orders.product(&params.id, params.level).await;
        self.call(Method::GetProduct, Effect::None, request, work).await
    }
}
