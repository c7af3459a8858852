//! Routes the methods of `trivet.orders.v1.Orders`. Lists have their own codec, and the generated server serves the rest.

use std::convert::Infallible;
use std::sync::Arc;
use std::task::{Context, Poll};

use tonic::codegen::{Body, BoxFuture, Service, StdError, http};
use tonic::server::{Grpc, NamedService, UnaryService};
use tonic::{Request, Response, Status};
use trivet_base::types::Answer;
use trivet_wire::orders::encoded_page::{EncodedOrderPage, OrderPageCodec};
use trivet_wire::proto::orders::v1::ListUserOrdersRequest;
use trivet_wire::proto::orders::v1::orders_server::{OrdersServer, SERVICE_NAME};

use super::Orders;

const LIST_PATH: &str = "/trivet.orders.v1.Orders/ListUserOrders";

/// The gRPC server of orders. It has the same settings as a generated one.
#[derive(Clone)]
pub struct OrdersRoutes {
    orders: Arc<Orders>,
    generated: OrdersServer<Orders>,
    request_bytes_max: Option<usize>,
    response_bytes_max: Option<usize>,
}

impl OrdersRoutes {
    /// A server with tonic's default limits.
    pub fn new(orders: Orders) -> OrdersRoutes {
        let orders = Arc::new(orders);
        let generated = OrdersServer::from_arc(orders.clone());
        OrdersRoutes { orders, generated, request_bytes_max: None, response_bytes_max: None }
    }

    /// Limits the size of a request.
    pub fn max_decoding_message_size(mut self, bytes: usize) -> OrdersRoutes {
        self.generated = self.generated.max_decoding_message_size(bytes);
        self.request_bytes_max = Some(bytes);
        self
    }

    /// Limits the size of a response.
    pub fn max_encoding_message_size(mut self, bytes: usize) -> OrdersRoutes {
        self.generated = self.generated.max_encoding_message_size(bytes);
        self.response_bytes_max = Some(bytes);
        self
    }
}

impl NamedService for OrdersRoutes {
    const NAME: &'static str = SERVICE_NAME;
}

impl<B> Service<http::Request<B>> for OrdersRoutes
where
    B: Body + Send + 'static,
    B::Error: Into<StdError> + Send + 'static,
{
    type Response = http::Response<tonic::body::Body>;
    type Error = Infallible;
    type Future = BoxFuture<http::Response<tonic::body::Body>, Infallible>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: http::Request<B>) -> Self::Future {
        if request.uri().path() != LIST_PATH {
            return Service::call(&mut self.generated, request);
        }

        let method = ListMethod(self.orders.clone());
        let mut grpc = Grpc::new(OrderPageCodec::default())
            .apply_max_message_size_config(self.request_bytes_max, self.response_bytes_max);
        Box::pin(async move { Ok(grpc.unary(method, request).await) })
    }
}

struct ListMethod(Arc<Orders>);

impl UnaryService<ListUserOrdersRequest> for ListMethod {
    type Response = Answer<EncodedOrderPage>;
    type Future = BoxFuture<Response<Answer<EncodedOrderPage>>, Status>;

    fn call(&mut self, request: Request<ListUserOrdersRequest>) -> Self::Future {
        let orders = self.0.clone();
        Box::pin(async move { orders.unary(request).await })
    }
}
