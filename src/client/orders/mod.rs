//! The calls of the service of orders. The nodes run it, so every program follows the same rules.
//!
//! Each call can be repeated after a crash of the caller or of a node. The effect is the same as if it had succeeded once.
//!
//! | file | calls |
//! |---|---|
//! | `writes` | submissions, checkouts, changes and named steps |
//! | `reads` | one order, a user's orders and totals, and a product |
//! | `merchant` | pages, counts, exports, archiving, erasures and imports |
//! | `timeouts` | the timeouts of checkouts |

mod merchant;
mod reads;
mod timeouts;
mod writes;

use std::time::Duration;

use prost::Message;
use trivet_base::types::{Answer, Class, Error, Level, ReadLevel, Result};
use trivet_wire::decode_header;
pub use trivet_wire::orders::*;
use trivet_wire::proto::orders::v1;

use crate::Client;
use crate::channel::unary::CallKind;
use crate::routing::service_calls::{ServiceMethod, ServicePlace};

/// Creates the tables and views of orders.
pub mod schema {
    use trivet_base::types::Result;
    pub use trivet_wire::orders::tables::*;
    pub use trivet_wire::orders::{Made, SetUp};

    /// Like [`Orders::set_up`](super::Orders::set_up).
    pub async fn set_up(client: &crate::Client, options: &SetUp) -> Result<Vec<(String, Made)>> {
        super::Orders::new(client.clone()).set_up(options).await
    }
}

/// The orders of one cluster.
#[derive(Clone)]
pub struct Orders {
    client: Client,
    max_source_age: Option<Duration>,
}

/// The request of a method of the service.
trait OrderRequest: Message + Clone + 'static {
    type Response: Message + Default + 'static;
    const METHOD: ServiceMethod;

    fn header(_: &Self::Response) -> Option<trivet_wire::proto::v1::Header> {
        None
    }
}

macro_rules! methods {
    ($($name:literal: $request:ident -> $response:ident, $kind:ident, $is_pipelined:literal $(, $header:ident)?;)*) => {$(
        impl OrderRequest for v1::$request {
            type Response = v1::$response;
            const METHOD: ServiceMethod = ServiceMethod {
                path: concat!("/trivet.orders.v1.Orders/", $name),
                kind: CallKind::$kind,
                is_pipelined: $is_pipelined,
            };

            $(fn header(response: &v1::$response) -> Option<trivet_wire::proto::v1::Header> {
                response.$header
            })?
        }
    )*};
}

// The request, the response, the effect, whether the stream takes the call, and the header if there is one.
methods! {
    "CreateOrder": CreateOrderRequest -> CreateOrderResponse, Write, true, header;
    "Checkout": CheckoutRequest -> CheckoutResponse, Write, true, header;
    "Transition": TransitionRequest -> TransitionResponse, Write, true, header;
    "UpdateOrder": UpdateOrderRequest -> UpdateOrderResponse, Write, true, header;
    "GetOrder": GetOrderRequest -> GetOrderResponse, Read, true, header;
    "ListUserOrders": ListUserOrdersRequest -> ListUserOrdersResponse, Read, true, header;
    "UserStats": UserStatsRequest -> UserStatsResponse, Read, true, header;
    "SetUp": SetUpRequest -> SetUpResponse, Write, false;
    "GetSteps": GetStepsRequest -> StepsResponse, Read, false, header;
    "SetSteps": SetStepsRequest -> StepsResponse, Write, false, header;
    "GetProduct": GetProductRequest -> GetProductResponse, Read, false, header;
    "ListOrders": ListOrdersRequest -> ListOrdersResponse, Read, false, header;
    "CountOrders": CountOrdersRequest -> CountOrdersResponse, Read, false, header;
    "ExportOrders": ExportOrdersRequest -> ExportOrdersResponse, Read, false, header;
    "EraseUser": EraseUserRequest -> EraseUserResponse, Write, false, header;
    "Archive": ArchiveRequest -> ArchiveResponse, Write, false, header;
    "ImportOrders": ImportOrdersRequest -> ImportOrdersResponse, Write, false;
    "ReplayOrders": ReplayOrdersRequest -> ReplayOrdersResponse, Write, false;
    "ExpireOrders": ExpireOrdersRequest -> ExpireOrdersResponse, Write, false;
    "ExpireOnNodes": ExpireOnNodesRequest -> ExpireOnNodesResponse, Write, false;
    "HoldTimeouts": HoldTimeoutsRequest -> HoldTimeoutsResponse, Write, false;
    "ReleaseTimeouts": ReleaseTimeoutsRequest -> ReleaseTimeoutsResponse, Write, false;
}

impl Orders {
    /// The orders of the cluster that this client is connected to.
    pub fn new(client: Client) -> Orders {
        Orders { client, max_source_age: None }
    }

    /// Creates the missing tables and views, and says what has happened to each. After an interruption, call it again.
    ///
    /// Errors: `TABLE_EXISTS` if a table or view of your own has one of the names; those of creating a table or view.
    pub async fn set_up(&self, options: &SetUp) -> Result<Vec<(String, Made)>> {
        if options.keep.is_some() {
            self.require(Level::ORDER_BOOKS, "kept fields").await?;
        }
        let patient = self.within(self.client.admin_deadline());
        let response = patient.call(v1::SetUpRequest::from(options), None).await?;
        if !options.dry_run {
            self.client.finds_level_above(self.client.level()).await;
        }

        let made = |state: &str| [Made::Created, Made::Missing].into_iter().find(|made| made.as_str() == state);
        Ok(response.objects.into_iter().map(|it| (it.name, made(&it.state).unwrap_or(Made::Present))).collect())
    }

    /// Returns a copy of this handle with this timeout for each request. A count, an erasure or an export may need
    /// several requests.
    pub fn within(&self, timeout: Duration) -> Orders {
        Orders { client: self.client.within(timeout), ..*self }
    }

    /// Returns a copy of this handle whose reads have this bound, or none: see
    /// [`Table::max_source_age`](crate::Table::max_source_age). It does not apply to the archive, which no link feeds.
    pub fn max_source_age(&self, age: impl Into<Option<Duration>>) -> Orders {
        Orders { max_source_age: age.into(), ..self.clone() }
    }

    /// Returns a copy of this handle whose calls have this class and this end user, where given: see
    /// [`Table::class`](crate::Table::class) and [`Table::on_behalf_of`](crate::Table::on_behalf_of).
    pub fn called_by(&self, class: Option<Class>, user: Option<&str>) -> Orders {
        Orders { client: self.client.called_by(class, user), ..*self }
    }

    async fn call<Q: OrderRequest>(&self, request: Q, place: Option<ServicePlace<'_>>) -> Result<Q::Response> {
        let header = |response: &Q::Response| decode_header(Q::header(response)).ok();
        self.client.call_service(Q::METHOD, place, request, header).await
    }

    /// Like [`Orders::call`], for a response with a header.
    async fn ask<Q: OrderRequest, T>(&self, request: Q, place: Option<ServicePlace<'_>>) -> Result<Answer<T>>
    where
        Answer<T>: TryFrom<Q::Response, Error = Error>,
    {
        self.call(request, place).await?.try_into()
    }

    /// Refuses a feature unless the cluster has this level. The map may have missed an upgrade.
    async fn require(&self, needed: Level, feature: &str) -> Result<()> {
        if self.client.level() < needed {
            self.client.finds_level_above(self.client.level()).await;
        }
        self.client.level().require(needed, feature)
    }

    /// The level of a read, with the bound of this handle.
    fn level(&self, level: ReadLevel) -> Option<trivet_wire::proto::v1::ReadLevel> {
        let mut message = trivet_wire::encode_level(level, false);
        if let Some(age) = self.max_source_age {
            message.get_or_insert_default().max_source_age_ms =
                Some(u64::try_from(age.as_millis()).unwrap_or(u64::MAX));
        }
        message
    }
}

fn leader_of<'a>(table: &'a str, key: &'a [u8]) -> Option<ServicePlace<'a>> {
    Some(ServicePlace { table, key, level: ReadLevel::Linearizable })
}
