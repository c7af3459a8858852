//! Calls the gRPC order service of one node, and decodes only the fields that the benchmark checks.
//!
//! The generated messages would allocate about ten strings for each listed order, on cores that the servers may share.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use prost::Message;
use tonic::client::Grpc;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::metadata::{MetadataMap, MetadataValue};
use tonic::transport::Endpoint;
use tonic::{Extensions, Request, Status};
use tonic_prost::ProstCodec;
use trivet_base::types::{Result, percent_encoded};
use trivet_wire::channel::why_not;
use trivet_wire::proto::orders::v1::{
    CheckoutRequest, CreateOrderRequest, ListUserOrdersRequest, TransitionRequest, UserStatsRequest,
};
use trivet_wire::{CLASS_HEADER, Channel, USER_HEADER, error_of_status};

use crate::retry::retry_during_outage;
use trivet_cli::common::exit::{Ended, Exit, Stop};
use trivet_cli::common::global::Global;

const CREATE: &str = "/trivet.orders.v1.Orders/CreateOrder";
const CHECKOUT: &str = "/trivet.orders.v1.Orders/Checkout";
const TRANSITION: &str = "/trivet.orders.v1.Orders/Transition";
const LIST: &str = "/trivet.orders.v1.Orders/ListUserOrders";
const STATS: &str = "/trivet.orders.v1.Orders/UserStats";

/// A part of the message `Order`.
#[derive(Clone, PartialEq, Message)]
pub struct OrderSummary {
    /// As bytes, so that decoding allocates nothing.
    #[prost(bytes = "bytes", tag = "1")]
    pub order_id: Bytes,
    /// An `OrderStatus`.
    #[prost(int32, tag = "4")]
    pub status: i32,
    /// When the order was placed.
    #[prost(uint64, tag = "7")]
    pub created_ms: u64,
}

/// The common part of `CreateOrderResponse` and `CheckoutResponse`.
#[derive(Clone, PartialEq, Message)]
pub struct SubmittedOrder {
    /// Absent if a checkout was refused.
    #[prost(message, optional, tag = "2")]
    pub order: Option<OrderSummary>,
    /// Whether another request had created the order.
    #[prost(bool, tag = "4")]
    pub duplicate: bool,
}

/// A part of `ListUserOrdersResponse`.
#[derive(Clone, PartialEq, Message)]
struct SummaryPage {
    #[prost(message, repeated, tag = "2")]
    orders: Vec<ListedSummary>,
    #[prost(bytes = "bytes", optional, tag = "3")]
    page_token: Option<Bytes>,
}

/// A part of `ListedOrder`.
#[derive(Clone, PartialEq, Message)]
struct ListedSummary {
    #[prost(message, optional, tag = "1")]
    order: Option<OrderSummary>,
}

/// One connection to the order service. It repeats a failed call with the same request id, and counts the failure.
pub struct OrderConnection {
    channel: Channel,
    metadata: MetadataMap,
    deadline: Duration,
    failures: RefCell<BTreeMap<&'static str, u64>>,
}

impl OrderConnection {
    /// Connects to the node at `address`.
    pub async fn open(address: &str, global: &Global) -> Ended<OrderConnection> {
        let mut metadata = MetadataMap::new();
        if let Some(class) = global.class {
            metadata.insert(CLASS_HEADER, MetadataValue::from_static(class.as_str()));
        }
        if let Some(user) = &global.on_behalf_of {
            let user = percent_encoded(user.as_bytes()).parse();
            metadata.insert(USER_HEADER, user.map_err(|_| Stop::usage("--on-behalf-of does not fit into a header"))?);
        }

        let endpoint = Endpoint::from_shared(format!("http://{address}"))
            .map_err(|error| Stop::usage(format!("'{address}' is not an address: {error}")))?
            .connect_timeout(global.deadline)
            .tcp_nodelay(true);
        let channel = Channel::connect_as(&global.identity.credentials()?, address, &endpoint).await;
        let channel = channel.map_err(|error| Stop {
            exit: Exit::Unavailable,
            message: format!("{address} {}. Name only running nodes in --endpoints", why_not(&*error)),
        })?;

        Ok(OrderConnection { channel, metadata, deadline: global.deadline, failures: RefCell::default() })
    }

    /// Creates an order without touching the stock.
    pub async fn create(&self, order: CreateOrderRequest) -> Result<SubmittedOrder> {
        self.call(CREATE, order).await
    }

    /// Creates an order, and takes its items from the stock.
    pub async fn check_out(&self, order: CreateOrderRequest) -> Result<SubmittedOrder> {
        self.call(CHECKOUT, CheckoutRequest { order: Some(order), ..Default::default() }).await
    }

    /// Changes the status of an order.
    pub async fn transition(&self, request: TransitionRequest) -> Result<()> {
        self.call(TRANSITION, request).await
    }

    /// Reads the latest orders of a user, linearizably.
    pub async fn latest(&self, user: &str, count: usize) -> Result<Vec<OrderSummary>> {
        let mut orders = Vec::with_capacity(count);
        let mut next = Some(Bytes::new());
        while let Some(page_token) = next {
            let page_size = (count - orders.len()) as u32;
            let request =
                ListUserOrdersRequest { user_id: user.to_owned(), page_size, page_token, ..Default::default() };
            let page: SummaryPage = self.call(LIST, request).await?;

            orders.extend(page.orders.into_iter().filter_map(|listed| listed.order));
            next = page.page_token.filter(|_| orders.len() < count);
        }
        Ok(orders)
    }

    /// Reads the totals of a user linearizably, and discards them.
    pub async fn wait_for_stats(&self, user: &str) -> Result<()> {
        self.call(STATS, UserStatsRequest { user_id: user.to_owned(), ..Default::default() }).await
    }

    /// The number of failed calls, by reason.
    pub fn into_failures(self) -> BTreeMap<&'static str, u64> {
        self.failures.into_inner()
    }

    async fn call<Q, A>(&self, method: &'static str, message: Q) -> Result<A>
    where
        Q: Message + Clone + 'static,
        A: Message + Default + 'static,
    {
        let count_failure = |status: Status| {
            let error = error_of_status(&status, !matches!(method, LIST | STATS));
            *self.failures.borrow_mut().entry(error.reason.as_str()).or_default() += 1;
            error
        };
        retry_during_outage(|| async { self.attempt(method, message.clone()).await.map_err(count_failure) }).await
    }

    async fn attempt<Q, A>(&self, method: &'static str, message: Q) -> Result<A, Status>
    where
        Q: Message + 'static,
        A: Message + Default + 'static,
    {
        let mut request = Request::from_parts(self.metadata.clone(), Extensions::default(), message);
        request.set_timeout(self.deadline);

        let mut grpc = Grpc::new(self.channel.clone());
        grpc.ready().await.map_err(Status::from_error)?;
        let response = grpc.unary(request, PathAndQuery::from_static(method), ProstCodec::<Q, A>::default()).await?;
        Ok(response.into_inner())
    }
}
