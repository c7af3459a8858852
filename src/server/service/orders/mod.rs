//! `trivet.orders.v1.Orders`: passes unary and pipelined calls to the crate `orders`.
//!
//! If a call is not completed in time, it may be half done. Repeating it with the same request id completes it.
//!
//! | file | job |
//! |---|---|
//! | `methods`, `parts` | what each method does |
//! | `routes` | the codec of lists |
//! | `pipelined` | calls on the pipelined stream |
//! | `background` | timeouts and upgrades, which need no call |

mod background;
mod methods;
mod parts;
mod pipelined;
mod routes;

use tonic::{Request, Response, Status};
use trivet_base::types::{Error, Level, Result};
use trivet_wire::orders::{refusal_of_checkout, status_of_refusal};
use trivet_wire::proto::orders::v1::{self, orders_server};
use trivet_wire::{error_of_status, to_status};

pub use self::background::run_in_background;
use self::methods::OrderMethod;
pub use self::pipelined::StreamServices;
pub use self::routes::OrdersRoutes;
use super::forwarded::ForwardedCall;
use super::idempotency::{IdSource, key_beside_id, owner_of_key};
use super::library::Library;

/// Serves the unary calls.
pub struct Orders(pub Library);

impl Orders {
    async fn unary<Q: OrderMethod>(&self, request: Request<Q>) -> Result<Response<Q::Reply>, Status> {
        let is_over_http = is_over_http(&request);
        let (metadata, extensions, request) = request.into_parts();
        let owner = match extensions.get::<ForwardedCall>() {
            Some(forwarded) => Ok(forwarded.id_owner.clone()),
            None => owner_of_key(&extensions),
        };

        let effect = request.effect();
        let work = async |call| methods::serve(call, request, owner?.as_deref(), is_over_http).await;
        self.0.call(Q::METHOD, effect, metadata, extensions, work).await
    }

    /// Like [`Orders::unary`], for a change of an order. Another node may have forwarded it.
    async fn change<Q: OrderMethod>(&self, mut request: Request<Q>) -> Result<Response<Q::Reply>, Status> {
        if let Some(forwarded) =
            ForwardedCall::read(request.metadata(), request.extensions()).map_err(|error| to_status(&error))?
        {
            request.extensions_mut().insert(forwarded);
        }

        // The HTTP port puts the order of a refusal into its body.
        let is_over_grpc = !is_over_http(&request);
        self.unary(request).await.map_err(|status| {
            is_over_grpc.then(|| status_of_refusal(error_of_status(&status, true))).flatten().unwrap_or(status)
        })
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
    async fn create_order(
        &self,
        mut request: Request<v1::CreateOrderRequest>,
    ) -> Result<Response<v1::CreateOrderResponse>, Status> {
        self.identify(&mut request, "requestId", |message| Some(&mut message.request_id))?;
        self.unary(request).await
    }

    async fn checkout(
        &self,
        mut request: Request<v1::CheckoutRequest>,
    ) -> Result<Response<v1::CheckoutResponse>, Status> {
        self.identify(&mut request, "order.requestId", |message| Some(&mut message.order.as_mut()?.request_id))?;
        let is_over_grpc = !is_over_http(&request);

        let response = self.unary(request).await?;
        match refusal_of_checkout(response.get_ref()) {
            Some(status) if is_over_grpc && self.has_level(Level::CHECKOUT_ERRORS) => Err(status),
            _ => Ok(response),
        }
    }

    async fn transition(
        &self,
        mut request: Request<v1::TransitionRequest>,
    ) -> Result<Response<v1::TransitionResponse>, Status> {
        self.identify(&mut request, "requestId", |message| Some(&mut message.request_id))?;
        self.change(request).await
    }

    async fn update_order(
        &self,
        mut request: Request<v1::UpdateOrderRequest>,
    ) -> Result<Response<v1::UpdateOrderResponse>, Status> {
        self.identify(&mut request, "requestId", |message| Some(&mut message.request_id))?;
        self.change(request).await
    }

    async fn set_up(&self, request: Request<v1::SetUpRequest>) -> Result<Response<v1::SetUpResponse>, Status> {
        self.unary(request).await
    }

    async fn get_steps(&self, request: Request<v1::GetStepsRequest>) -> Result<Response<v1::StepsResponse>, Status> {
        self.unary(request).await
    }

    async fn set_steps(&self, request: Request<v1::SetStepsRequest>) -> Result<Response<v1::StepsResponse>, Status> {
        self.unary(request).await
    }

    async fn get_order(&self, request: Request<v1::GetOrderRequest>) -> Result<Response<v1::GetOrderResponse>, Status> {
        self.unary(request).await
    }

    async fn list_orders(
        &self,
        request: Request<v1::ListOrdersRequest>,
    ) -> Result<Response<v1::ListOrdersResponse>, Status> {
        self.unary(request).await
    }

    async fn count_orders(
        &self,
        request: Request<v1::CountOrdersRequest>,
    ) -> Result<Response<v1::CountOrdersResponse>, Status> {
        self.unary(request).await
    }

    async fn export_orders(
        &self,
        request: Request<v1::ExportOrdersRequest>,
    ) -> Result<Response<v1::ExportOrdersResponse>, Status> {
        self.unary(request).await
    }

    async fn erase_user(
        &self,
        request: Request<v1::EraseUserRequest>,
    ) -> Result<Response<v1::EraseUserResponse>, Status> {
        self.unary(request).await
    }

    async fn user_stats(
        &self,
        request: Request<v1::UserStatsRequest>,
    ) -> Result<Response<v1::UserStatsResponse>, Status> {
        self.unary(request).await
    }

    async fn archive(&self, request: Request<v1::ArchiveRequest>) -> Result<Response<v1::ArchiveResponse>, Status> {
        self.unary(request).await
    }

    async fn get_product(
        &self,
        request: Request<v1::GetProductRequest>,
    ) -> Result<Response<v1::GetProductResponse>, Status> {
        self.unary(request).await
    }

    async fn import_orders(
        &self,
        request: Request<v1::ImportOrdersRequest>,
    ) -> Result<Response<v1::ImportOrdersResponse>, Status> {
        self.unary(request).await
    }

    async fn replay_orders(
        &self,
        request: Request<v1::ReplayOrdersRequest>,
    ) -> Result<Response<v1::ReplayOrdersResponse>, Status> {
        self.unary(request).await
    }

    async fn expire_orders(
        &self,
        request: Request<v1::ExpireOrdersRequest>,
    ) -> Result<Response<v1::ExpireOrdersResponse>, Status> {
        self.unary(request).await
    }

    async fn expire_on_nodes(
        &self,
        request: Request<v1::ExpireOnNodesRequest>,
    ) -> Result<Response<v1::ExpireOnNodesResponse>, Status> {
        self.unary(request).await
    }

    async fn hold_timeouts(
        &self,
        request: Request<v1::HoldTimeoutsRequest>,
    ) -> Result<Response<v1::HoldTimeoutsResponse>, Status> {
        self.unary(request).await
    }

    async fn release_timeouts(
        &self,
        request: Request<v1::ReleaseTimeoutsRequest>,
    ) -> Result<Response<v1::ReleaseTimeoutsResponse>, Status> {
        self.unary(request).await
    }
}
