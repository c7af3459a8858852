//! Calls the gRPC order service, and decodes only the fields that the benchmark checks.
//!
//! The generated messages would allocate about ten strings for each listed order, on cores that the servers may share.
//!
//! Like the libraries, it sends each call to the leader of its slot if that is one of the endpoints.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::try_join_all;
use prost::Message;
use tonic::client::Grpc;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::metadata::{MetadataMap, MetadataValue};
use tonic::transport::Endpoint;
use tonic::{Extensions, Request, Status};
use trivet_base::keyspace::Layout;
use trivet_base::runtime::{Clock, Instant};
use trivet_base::types::{NodeId, Result, percent_encoded};
use trivet_client::Admin;
use trivet_client::orders::Orders;
use trivet_client::orders::schema::{ORDERS, ORDERS_BY_USER, PRODUCT_STOCK, USER_STATS};
use trivet_wire::admin::{ShardDetails, Topology};
use trivet_wire::channel::why_not;
use trivet_wire::proto::orders::v1::{
    CheckoutRequest, CreateOrderRequest, ListUserOrdersRequest, TransitionRequest, UserStatsRequest,
};
use trivet_wire::proto::v1::{Header, Role};
use trivet_wire::{CLASS_HEADER, Channel, USER_HEADER, error_of_status};

use super::codec::BytesCodec;
use super::library;
use crate::retry::retry_during_outage;
use trivet_cli::common::exit::{Ended, Exit, Stop};
use trivet_cli::common::global::Global;

const CREATE: &str = "/trivet.orders.v1.Orders/CreateOrder";
const CHECKOUT: &str = "/trivet.orders.v1.Orders/Checkout";
const TRANSITION: &str = "/trivet.orders.v1.Orders/Transition";
const LIST: &str = "/trivet.orders.v1.Orders/ListUserOrders";
const STATS: &str = "/trivet.orders.v1.Orders/UserStats";
/// Shortest time between two fetches of an outdated topology.
const TOPOLOGY_EVERY: Duration = Duration::from_secs(1);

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
    /// Names the replica that has answered.
    #[prost(message, optional, tag = "1")]
    pub header: Option<Header>,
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
    #[prost(message, optional, tag = "1")]
    header: Option<Header>,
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

/// The part that all responses have.
#[derive(Clone, PartialEq, Message)]
struct HeaderOnly {
    #[prost(message, optional, tag = "1")]
    header: Option<Header>,
}

/// A key whose leader should serve a call.
struct CallPlace {
    table: &'static str,
    key: String,
}

impl CallPlace {
    fn beside_user(table: &'static str, user: &str) -> CallPlace {
        CallPlace { table, key: percent_encoded(user.as_bytes()) }
    }

    fn shard<'a>(&self, topology: &'a mut Topology) -> Option<&'a mut ShardDetails> {
        let details = topology.tables.iter_mut().find(|details| details.table.name == self.table)?;
        let encoded = Layout::of(&details.table).encode(self.key.as_bytes());
        details.shards.iter_mut().find(|shard| shard.start <= encoded && encoded < shard.end)
    }
}

/// The channels to all endpoints, and the leaders as the latest answers have named them.
struct LeaderRoutes {
    channels: BTreeMap<String, Channel>,
    admin: Admin,
    topology: RefCell<Topology>,
    clock: Clock,
    next_fetch: Cell<Instant>,
}

impl LeaderRoutes {
    fn channel(&self, place: &CallPlace) -> Option<&Channel> {
        let mut topology = self.topology.borrow_mut();
        let leader = place.shard(&mut topology)?.leader?;
        self.channels.get(&topology.nodes.iter().find(|node| node.id == leader)?.address)
    }

    /// Notes the leader that has answered, or forgets it after a failure. Returns false if the topology is outdated.
    fn note(&self, place: &CallPlace, header: Option<Header>) -> bool {
        let mut topology = self.topology.borrow_mut();
        let Some(shard) = place.shard(&mut topology) else { return false };
        if header.is_some_and(|header| header.shard != shard.id.0) {
            return false;
        }

        shard.leader = header.filter(|header| header.role() == Role::Leader).map(|header| NodeId(header.node));
        true
    }

    async fn learn(&self, place: &CallPlace, header: Option<Header>) {
        if self.note(place, header) || self.clock.now() < self.next_fetch.get() {
            return;
        }

        self.next_fetch.set(self.clock.now() + TOPOLOGY_EVERY);
        // An outdated topology costs only speed.
        if let Ok(topology) = Box::pin(self.admin.topology()).await {
            self.topology.replace(topology);
        }
    }
}

/// One connection to the order service. It repeats a failed call with the same request id, and counts the failure.
pub struct OrderConnection {
    /// For the calls whose leader is unknown or no endpoint.
    channel: Channel,
    /// `None` with a single endpoint.
    routes: Option<Rc<LeaderRoutes>>,
    /// If set, the calls of the job go through this library instead.
    pub library: Option<Orders>,
    metadata: MetadataMap,
    deadline: Duration,
    failures: RefCell<BTreeMap<&'static str, u64>>,
}

impl OrderConnection {
    /// Connects to each of these nodes. The connections pass calls to each other.
    pub async fn open_all(addresses: Vec<&String>, global: &Global) -> Ended<Vec<OrderConnection>> {
        let mut connections =
            try_join_all(addresses.iter().map(|address| OrderConnection::open(address, global))).await?;
        let channels = connections.iter().map(|connection| connection.channel.clone());
        let channels: BTreeMap<_, _> = addresses.into_iter().cloned().zip(channels).collect();
        if channels.len() <= 1 {
            return Ok(connections);
        }

        let admin = global.connect().await?.admin().within(global.deadline);
        let topology = RefCell::new(admin.topology().await?);
        let clock = Clock::system();
        let routes = Rc::new(LeaderRoutes { channels, admin, topology, next_fetch: Cell::new(clock.now()), clock });
        for connection in &mut connections {
            connection.routes = Some(routes.clone());
        }
        Ok(connections)
    }

    async fn open(address: &str, global: &Global) -> Ended<OrderConnection> {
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

        Ok(OrderConnection {
            channel,
            routes: None,
            library: None,
            metadata,
            deadline: global.deadline,
            failures: RefCell::default(),
        })
    }

    /// Creates an order without touching the stock.
    pub async fn create(&self, order: CreateOrderRequest) -> Result<SubmittedOrder> {
        if let Some(orders) = &self.library {
            return library::create(orders, order).await;
        }
        let place = || CallPlace::beside_user(ORDERS, &order.user_id);
        self.call(CREATE, place, &order, |answer: &SubmittedOrder| answer.header).await
    }

    /// Creates an order, and takes its items from the stock.
    pub async fn check_out(&self, order: CreateOrderRequest) -> Result<SubmittedOrder> {
        let first = order.items.iter().map(|item| &item.product_id).min();
        let place = CallPlace { table: PRODUCT_STOCK, key: first.cloned().unwrap_or_default() };
        let request = CheckoutRequest { order: Some(order), ..Default::default() };
        if let Some(orders) = &self.library {
            return library::check_out(orders, request).await;
        }
        self.call(CHECKOUT, || place, &request, |answer: &SubmittedOrder| answer.header).await
    }

    /// Pays an order.
    pub async fn pay(&self, request: TransitionRequest) -> Result<()> {
        if let Some(orders) = &self.library {
            return library::pay(orders, request).await;
        }
        let place = || CallPlace { table: ORDERS, key: request.order_id.clone() };
        self.call(TRANSITION, place, &request, |answer: &HeaderOnly| answer.header).await.map(drop)
    }

    /// Reads the latest orders of a user, linearizably.
    pub async fn latest(&self, user: &str, count: usize) -> Result<Vec<OrderSummary>> {
        if let Some(orders) = &self.library {
            return library::latest(orders, user, count).await;
        }

        let mut orders = Vec::with_capacity(count);
        let mut next = Some(Bytes::new());
        while let Some(page_token) = next {
            let page_size = (count - orders.len()) as u32;
            let request =
                ListUserOrdersRequest { user_id: user.to_owned(), page_size, page_token, ..Default::default() };
            let place = || CallPlace::beside_user(ORDERS_BY_USER, user);
            let page = self.call(LIST, place, &request, |page: &SummaryPage| page.header).await?;

            orders.extend(page.orders.into_iter().filter_map(|listed| listed.order));
            next = page.page_token.filter(|_| orders.len() < count);
        }
        Ok(orders)
    }

    /// Reads the totals of a user linearizably, and discards them.
    pub async fn wait_for_stats(&self, user: &str) -> Result<()> {
        let request = UserStatsRequest { user_id: user.to_owned(), ..Default::default() };
        let place = || CallPlace::beside_user(USER_STATS, user);
        self.call(STATS, place, &request, |answer: &HeaderOnly| answer.header).await.map(drop)
    }

    /// Removes and returns the number of failed calls, by reason.
    pub fn take_failures(&self) -> BTreeMap<&'static str, u64> {
        self.failures.take()
    }

    async fn call<A: Message + Default>(
        &self,
        method: &'static str,
        place: impl FnOnce() -> CallPlace,
        message: &impl Message,
        header: fn(&A) -> Option<Header>,
    ) -> Result<A> {
        let message = Bytes::from(message.encode_to_vec());
        let route = self.routes.as_ref().map(|routes| (routes, place()));

        let count_failure = |status: Status| {
            let error = error_of_status(&status, !matches!(method, LIST | STATS));
            *self.failures.borrow_mut().entry(error.reason.as_str()).or_default() += 1;
            error
        };
        let attempt = || async {
            let channel = route.as_ref().and_then(|(routes, place)| routes.channel(place)).unwrap_or(&self.channel);
            // Without the box, each caller above would copy this large future as a part of its own.
            let answer = Box::pin(self.attempt(channel, method, message.clone())).await;
            let result = answer.and_then(|bytes| A::decode(bytes).map_err(|error| Status::internal(error.to_string())));
            if let Some((routes, place)) = &route {
                routes.learn(place, result.as_ref().ok().and_then(header)).await;
            }
            result.map_err(count_failure)
        };
        retry_during_outage(attempt).await
    }

    async fn attempt(&self, channel: &Channel, method: &'static str, message: Bytes) -> Result<Bytes, Status> {
        let mut request = Request::from_parts(self.metadata.clone(), Extensions::default(), message);
        request.set_timeout(self.deadline);

        let mut grpc = Grpc::new(channel.clone());
        grpc.ready().await.map_err(Status::from_error)?;
        let response = grpc.unary(request, PathAndQuery::from_static(method), BytesCodec).await?;
        Ok(response.into_inner())
    }
}
