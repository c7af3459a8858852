//! Serves the calls of orders that arrive on a pipelined stream. They pass the same guard and admission as unary ones.

use std::time::Duration;

use bytes::Bytes;
use prost::Message;
use trivet_base::runtime::Instant;
use trivet_base::types::{Error, Result, TraceParent};
use trivet_wire::orders::encoded_page::encode_page;
use trivet_wire::proto::orders::v1 as orders;
use trivet_wire::proto::v1::{Answer, Call, ServiceCall, answer, call};
use trivet_wire::to_failure;

use super::methods::{self, OrderMethod};
use crate::service::deadline::{self, Effect};
use crate::service::guard;
use crate::service::importance::Importance;
use crate::service::inbound::MessageShape;
use crate::service::library::{Arrival, Library};
use crate::service::parts::Caller;

/// The services, for the calls of one stream.
pub struct StreamServices {
    pub library: Library,
    /// `None` in a simulation.
    pub caller: Option<Caller>,
}

impl StreamServices {
    /// Answers a call of a service that has arrived at this time.
    pub async fn serve(&self, call: Call, at: Instant) -> Answer {
        let Some(call::Call::Service(service)) = call.call else {
            unreachable!("the stream passes only calls of services")
        };
        let arrival = Arrival {
            at,
            timeout: deadline::granted((call.deadline_ms != 0).then(|| Duration::from_millis(call.deadline_ms.into()))),
            importance: Importance::of_pipelined(call.rank, call.user),
            trace: TraceParent::parse(&call.traceparent).into(),
            caller: self.caller.clone(),
            forwarded_for: None,
        };

        let answer = match self.dispatch(service, arrival).await {
            Ok(response) => answer::Answer::Service(response.into()),
            Err(error) => answer::Answer::Failure(to_failure(&error)),
        };
        Answer { id: call.id, answer: Some(answer) }
    }

    /// Each future is boxed, so that a call needs only the memory of its own method.
    async fn dispatch(&self, call: ServiceCall, arrival: Arrival) -> Result<Vec<u8>> {
        fn encoded(response: impl Message) -> Vec<u8> {
            response.encode_to_vec()
        }

        match call.method.strip_prefix("/trivet.orders.v1.Orders/").unwrap_or_default() {
            "CreateOrder" => Box::pin(self.run::<orders::CreateOrderRequest>(call, arrival, encoded)).await,
            "Checkout" => Box::pin(self.run::<orders::CheckoutRequest>(call, arrival, encoded)).await,
            "Transition" => Box::pin(self.run::<orders::TransitionRequest>(call, arrival, encoded)).await,
            "UpdateOrder" => Box::pin(self.run::<orders::UpdateOrderRequest>(call, arrival, encoded)).await,
            "GetOrder" => Box::pin(self.run::<orders::GetOrderRequest>(call, arrival, encoded)).await,
            "ListUserOrders" => Box::pin(self.run::<orders::ListUserOrdersRequest>(call, arrival, encode_page)).await,
            "UserStats" => Box::pin(self.run::<orders::UserStatsRequest>(call, arrival, encoded)).await,
            _ => Err(Error::invalid("the pipelined stream does not take this method: make a unary call")),
        }
    }

    async fn run<Q>(&self, call: ServiceCall, mut arrival: Arrival, encode: fn(Q::Reply) -> Vec<u8>) -> Result<Vec<u8>>
    where
        Q: OrderMethod + Message + Default,
    {
        let edge = self.library.edge();
        let mut memory = edge.budget().reservation();
        memory.grow(MessageShape::of_method(&call.method).weigh(&call.request, edge.limits())?)?;

        let audit = match arrival.caller.as_mut().and_then(|caller| caller.permit.as_mut()) {
            Some(permit) => Box::pin(guard::clear_pipelined(edge, permit, &call.method, call.request.clone())).await?,
            None => None,
        };

        let result = self.serve_request::<Q>(call.request, arrival, encode).await;
        if let Some(audit) = audit {
            audit.finish(result.as_ref().err());
        }
        result
    }

    async fn serve_request<Q>(
        &self,
        request: Bytes,
        arrival: Arrival,
        encode: fn(Q::Reply) -> Vec<u8>,
    ) -> Result<Vec<u8>>
    where
        Q: OrderMethod + Message + Default,
    {
        let request =
            Q::decode(request).map_err(|cause| Error::invalid(format!("the message cannot be read: {cause}")))?;
        let effect = request.effect();
        let work = async |call| {
            let response = encode(methods::serve(call, request, None, false).await?);
            // The answer to a change is sent in any case, because the change has had its effect.
            if effect == Effect::None {
                self.library.edge().answers().admit(|| response.len())?;
            }
            Ok(response)
        };
        self.library.run(Q::METHOD, effect, arrival, work).await
    }
}
