//! `trivet.orders.v1.Orders`: converts the messages of the service and calls the module `orders`.
//!
//! If a call is not completed in time, it may be half done. Repeating it with the same request id completes it.

use tonic::{Request, Response, Status};
use trivet_base::types::{Answer, Attempts, Error, Level, Result};
use trivet_client::orders::schema::{ORDERS, ORDERS_BY_USER, PRODUCTS, USER_STATS};
use trivet_client::orders::{
    self, ArchiveParams, Checkout, EraseParams, ListParams, NewOrder, OwnFields, PageParams, ReadParams, ScanParams,
    Steps, Update,
};
use trivet_wire::order_page::EncodedOrderPage;
use trivet_wire::proto::orders::v1::{self, orders_server};
use trivet_wire::{max_source_age, to_status};

use super::deadline::{self, Effect};
use super::forwarded::ForwardedCall;
use super::idempotency::{IdSource, key_beside_id, owner_of_key};
use super::library::{AdmittedCall, Library};
use super::metrics::Method;
use super::orders_forwarding::{OrderChange, forward};
use super::orders_outcomes::{Parts, refusal};

/// A count or an erasure over HTTP begins further parts for this fraction of its timeout. The rest is left for the last
/// part, so that the caller gets a token to continue with instead of a timeout.
const PARTS_DIVISOR: u32 = 2;

/// Runs the library of orders for callers in other languages.
pub struct Orders(pub Library);

impl Orders {
    /// Serves `ListUserOrders`. The generated trait cannot return encoded orders, so `orders_routes` calls this instead.
    pub(super) async fn list(
        &self,
        request: Request<v1::ListUserOrdersRequest>,
    ) -> Result<Response<Answer<EncodedOrderPage>>, Status> {
        let max = max_source_age(request.get_ref().level);
        let read = self.0.edge().metered_library_read(request.metadata());
        let work = move |handle: orders::Orders, params: ListParams| async move {
            let handle = handle.max_source_age(max);
            read.run(|| orders::list_encoded(&handle, &params)).await
        };
        let place = (ORDERS_BY_USER, Some(request.get_ref().user_id.clone()));
        self.call(Method::ListUserOrders, Effect::None, place, request, work).await
    }

    /// `place` is the main table of the call and its key there, for the slow log.
    async fn call<Q, W, B, A, F>(
        &self,
        method: Method,
        effect: Effect,
        place: (&str, Option<String>),
        request: Request<Q>,
        work: impl FnOnce(orders::Orders, W) -> F,
    ) -> Result<Response<A>, Status>
    where
        W: TryFrom<Q, Error = Error>,
        F: Future<Output = Result<Answer<B>>>,
        A: From<Answer<B>>,
    {
        let (metadata, extensions, params) = request.into_parts();
        let owner = owner_of_key(&extensions);

        let answer = |call: AdmittedCall| async move {
            call.subject.note_place(place.0.to_owned(), place.1);
            let params = W::try_from(params)?;
            work(call.orders().await?.with_id_owner(owner?.as_deref()), params).await.map(A::from)
        };
        self.0.call(method, effect, metadata, extensions, answer).await
    }

    /// Like [`Orders::call`], for a call that the leader of its order serves if it can.
    async fn change<Q, W, B, F>(
        &self,
        method: Method,
        request: Request<Q>,
        work: impl FnOnce(orders::Orders, W) -> F,
    ) -> Result<Response<Q::Reply>, Status>
    where
        Q: OrderChange<Reply: From<Answer<B>>>,
        W: TryFrom<Q, Error = Error>,
        F: Future<Output = Result<Answer<B>>>,
    {
        let (metadata, mut extensions, change) = request.into_parts();
        let forwarded = ForwardedCall::read(&metadata, &extensions).map_err(|error| to_status(&error))?;
        let may_forward = forwarded.is_none();
        let owner = match forwarded {
            Some(forwarded) => Ok(extensions.get_or_insert(forwarded).id_owner.clone()),
            None => owner_of_key(&extensions),
        };

        let answer = |mut call: AdmittedCall| async move {
            call.subject.note_place(ORDERS.to_owned(), Some(change.order_id().to_owned()));
            let owner = owner?;
            let mut attempts = Attempts::default();
            if may_forward && let Some(reply) = forward(&mut call, &change, owner.as_deref(), &mut attempts).await? {
                return Ok(reply);
            }

            let params = W::try_from(change)?;
            let orders = call.orders().await.map_err(|error| attempts.last_word(error))?;
            let result = work(orders.with_id_owner(owner.as_deref()), params).await;
            result.map(Q::Reply::from).map_err(|error| attempts.last_word(error))
        };
        self.0.call(method, Effect::Change, metadata, extensions, answer).await
    }

    /// A call over gRPC runs one part of a long task, and its client continues it.
    fn parts<Q>(&self, request: &Request<Q>) -> Parts<'_> {
        let clock = self.0.edge().clock();
        let mut until = clock.now();
        if is_over_http(request) {
            until += deadline::granted(deadline::requested(request.metadata())) / PARTS_DIVISOR;
        }
        Parts { clock, until }
    }

    fn has_level(&self, level: Level) -> bool {
        self.0.edge().entry_point().node().is_some_and(|(node, _)| node.directory().level().level >= level)
    }

    /// Makes the `Idempotency-Key` of an HTTP call its request id. `name` is the path of that `field` in ProtoJSON.
    fn identify<Q>(
        &self,
        request: &mut Request<Q>,
        name: &str,
        field: fn(&mut Q) -> Option<&mut String>,
    ) -> Result<(), Status> {
        let key = IdSource::key_of(request.extensions()).map(str::to_owned);
        let Some(id) = field(request.get_mut()) else { return Ok(()) };

        let error = match (key, id.is_empty()) {
            (None, false) => return Ok(()),
            (Some(key), true) => {
                *id = key;
                return Ok(());
            }
            (Some(_), false) => key_beside_id(),
            (None, true) => Error::invalid(format!(
                "the request id is missing: over HTTP, send the header Idempotency-Key, or `{name}`"
            )),
        };
        self.0.edge().meters().failed(&error);
        Err(to_status(&error))
    }
}

/// Only the HTTP port gives its calls an [`IdSource`].
fn is_over_http<Q>(request: &Request<Q>) -> bool {
    request.extensions().get::<IdSource>().is_some()
}

#[tonic::async_trait]
impl orders_server::Orders for Orders {
    async fn set_up(&self, request: Request<v1::SetUpRequest>) -> Result<Response<v1::SetUpResponse>, Status> {
        let (metadata, extensions, options) = request.into_parts();
        let answer = |call: AdmittedCall| async move {
            let made = Box::pin(call.orders().await?.set_up(&options.into())).await?;
            let objects =
                made.into_iter().map(|(name, made)| v1::SetUpObject { name: name.into(), state: made.as_str().into() });
            Ok(v1::SetUpResponse { objects: objects.collect() })
        };
        self.0.call(Method::SetUpOrders, Effect::Change, metadata, extensions, answer).await
    }

    async fn create_order(
        &self,
        mut request: Request<v1::CreateOrderRequest>,
    ) -> Result<Response<v1::CreateOrderResponse>, Status> {
        self.identify(&mut request, "requestId", |message| Some(&mut message.request_id))?;

        let fields = OwnFields::try_from(request.get_ref());
        let is_credit_note = !request.get_ref().credit.is_empty();
        let work = move |orders: orders::Orders, new: NewOrder| async move {
            match is_credit_note {
                true => Box::pin(orders.create_credit_note(&new, &fields?)).await,
                false => orders.create_with(&new, &fields?).await,
            }
        };

        let place = (ORDERS, Some(request.get_ref().business_key.clone()));
        self.call(Method::CreateOrder, Effect::Change, place, request, work).await
    }

    async fn checkout(
        &self,
        mut request: Request<v1::CheckoutRequest>,
    ) -> Result<Response<v1::CheckoutResponse>, Status> {
        self.identify(&mut request, "order.requestId", |message| Some(&mut message.order.as_mut()?.request_id))?;
        let work =
            async |orders: orders::Orders, checkout: Checkout| orders.checkout(&checkout).await.map(Answer::from);
        let place = (ORDERS, request.get_ref().order.as_ref().map(|order| order.business_key.clone()));
        let is_over_grpc = !is_over_http(&request);

        let response = self.call(Method::Checkout, Effect::Change, place, request, work).await?;
        match refusal(Response::get_ref(&response)) {
            Some(status) if is_over_grpc && self.has_level(Level::CHECKOUT_ERRORS) => Err(status),
            _ => Ok(response),
        }
    }

    async fn transition(
        &self,
        mut request: Request<v1::TransitionRequest>,
    ) -> Result<Response<v1::TransitionResponse>, Status> {
        self.identify(&mut request, "requestId", |message| Some(&mut message.request_id))?;
        let work = async |orders: orders::Orders, update: Update| orders.transition_by(&update).await;
        self.change(Method::Transition, request, work).await
    }

    async fn update_order(
        &self,
        mut request: Request<v1::UpdateOrderRequest>,
    ) -> Result<Response<v1::UpdateOrderResponse>, Status> {
        self.identify(&mut request, "requestId", |message| Some(&mut message.request_id))?;
        let work = async |orders: orders::Orders, update: Update| orders.update(&update).await;
        self.change(Method::UpdateOrder, request, work).await
    }

    async fn get_steps(&self, request: Request<v1::GetStepsRequest>) -> Result<Response<v1::StepsResponse>, Status> {
        let (metadata, extensions, _) = request.into_parts();
        let answer = |call: AdmittedCall| async move {
            call.subject.note_place(ORDERS.to_owned(), None);
            call.orders().await?.steps().await.map(v1::StepsResponse::from)
        };
        self.0.call(Method::GetSteps, Effect::None, metadata, extensions, answer).await
    }

    async fn set_steps(&self, request: Request<v1::SetStepsRequest>) -> Result<Response<v1::StepsResponse>, Status> {
        let work = async |orders: orders::Orders, steps: Steps| orders.set_steps(&steps).await;
        self.call(Method::SetSteps, Effect::Change, (ORDERS, None), request, work).await
    }

    async fn get_order(&self, request: Request<v1::GetOrderRequest>) -> Result<Response<v1::GetOrderResponse>, Status> {
        let max = max_source_age(request.get_ref().level);
        let read = self.0.edge().metered_library_read(request.metadata());
        let key = request.get_ref().business_key.clone();
        let work = move |orders: orders::Orders, params: ReadParams| async move {
            let orders = orders.max_source_age(max);
            match (params.id.is_empty(), key.is_empty()) {
                (_, true) => read.run(|| orders.get(&params.id, params.level)).await,
                (true, false) => Box::pin(read.run(|| orders.get_by_key(&key, params.level))).await,
                (false, false) => Err(Error::invalid("the request has an order id and a business key: set only one")),
            }
        };
        let place = (ORDERS, Some(request.get_ref().order_id.clone()));
        self.call(Method::GetOrder, Effect::None, place, request, work).await
    }

    async fn list_orders(
        &self,
        request: Request<v1::ListOrdersRequest>,
    ) -> Result<Response<v1::ListOrdersResponse>, Status> {
        let max = max_source_age(request.get_ref().level);
        let read = self.0.edge().metered_library_read(request.metadata());
        let work = move |orders: orders::Orders, params: PageParams| async move {
            let orders = orders.max_source_age(max);
            read.run(|| orders.page(&params)).await
        };
        self.call(Method::ListOrders, Effect::None, (ORDERS, None), request, work).await
    }

    async fn count_orders(
        &self,
        request: Request<v1::CountOrdersRequest>,
    ) -> Result<Response<v1::CountOrdersResponse>, Status> {
        let parts = self.parts(&request);
        let work = move |orders: orders::Orders, params: ScanParams| async move { parts.count(&orders, params).await };
        self.call(Method::CountOrders, Effect::None, (ORDERS, None), request, work).await
    }

    async fn export_orders(
        &self,
        request: Request<v1::ExportOrdersRequest>,
    ) -> Result<Response<v1::ExportOrdersResponse>, Status> {
        let read = self.0.edge().metered_library_read(request.metadata());
        let work = move |orders: orders::Orders, params: ScanParams| async move {
            read.run(|| orders.export(&params.selection, params.page_token.as_ref())).await
        };
        self.call(Method::ExportOrders, Effect::None, (ORDERS, None), request, work).await
    }

    async fn erase_user(
        &self,
        request: Request<v1::EraseUserRequest>,
    ) -> Result<Response<v1::EraseUserResponse>, Status> {
        // The slow log must not keep the id of the user.
        let effect = if request.get_ref().dry_run { Effect::None } else { Effect::Change };
        let parts = self.parts(&request);
        let work = move |orders: orders::Orders, params: EraseParams| async move { parts.erase(&orders, params).await };
        self.call(Method::EraseUser, effect, (ORDERS, None), request, work).await
    }

    async fn user_stats(
        &self,
        request: Request<v1::UserStatsRequest>,
    ) -> Result<Response<v1::UserStatsResponse>, Status> {
        let max = max_source_age(request.get_ref().level);
        let with_archived = request.get_ref().with_archived;
        let read = self.0.edge().metered_library_read(request.metadata());

        let work = move |orders: orders::Orders, ReadParams { id, level }: ReadParams| async move {
            let orders = orders.max_source_age(max);
            match with_archived {
                true => read.run(|| orders.totals_with_archived(&id, level)).await,
                false => read.run(|| orders.totals(&id, level)).await,
            }
        };

        let place = (if with_archived { ORDERS_BY_USER } else { USER_STATS }, Some(request.get_ref().user_id.clone()));
        self.call(Method::UserStats, Effect::None, place, request, work).await
    }

    async fn archive(&self, request: Request<v1::ArchiveRequest>) -> Result<Response<v1::ArchiveResponse>, Status> {
        let work = async |orders: orders::Orders, params: ArchiveParams| orders.archive(&params).await;
        self.call(Method::Archive, Effect::Change, (ORDERS, None), request, work).await
    }

    async fn get_product(
        &self,
        request: Request<v1::GetProductRequest>,
    ) -> Result<Response<v1::GetProductResponse>, Status> {
        let max = max_source_age(request.get_ref().level);
        let read = self.0.edge().metered_library_read(request.metadata());
        let work = move |orders: orders::Orders, params: ReadParams| async move {
            let orders = orders.max_source_age(max);
            read.run(|| orders.product(&params.id, params.level)).await
        };
        let place = (PRODUCTS, Some(request.get_ref().product_id.clone()));
        self.call(Method::GetProduct, Effect::None, place, request, work).await
    }
}
