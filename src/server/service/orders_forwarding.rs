//! Forwards a change of an order to the node that leads the order's shard.
//!
//! A change reads the order and then writes it, which costs two round trips from any other node, and one if it is
//! forwarded whole. A submission, a checkout or a read is usually one request for rows. That already reaches the leader in
//! one round trip, on a stream that it shares with other calls. Forwarding it whole would only add work to the leader.
//!
//! If the leader cannot serve the call, this node does. Both may then run it, and its request id lets only one take effect.

use tonic::{Request, Response, Status};
use trivet_base::types::{Answer, Attempts, Error, Reason, Result};
use trivet_client::orders::schema::ORDERS;
use trivet_wire::proto::orders::v1::{self, orders_client::OrdersClient};
use trivet_wire::{Channel, RESPONSE_BYTES_MAX, decode_header, proto};

use super::deadline;
use super::forwarded::ForwardedCall;
use super::library::AdmittedCall;
use super::metrics::ORDERS_FORWARDED;

/// This node serves a call after the leader only if this fraction of its time is left. A hopeless attempt would replace
/// the leader's error by a timeout.
const RESERVE_DIVISOR: u32 = 4;

/// The request of one of the [`FORWARDED_METHODS`](super::forwarded::FORWARDED_METHODS).
pub trait OrderChange: Clone + Send + Sync {
    /// The message that the method returns.
    type Reply: Send;

    /// The order to change.
    fn order_id(&self) -> &str;

    /// The replica that has answered.
    fn header(reply: &Self::Reply) -> Option<proto::v1::Header>;

    /// Calls the method.
    fn send(
        client: OrdersClient<Channel>,
        request: Request<Self>,
    ) -> impl Future<Output = Result<Response<Self::Reply>, Status>> + Send;
}

impl OrderChange for v1::TransitionRequest {
    type Reply = v1::TransitionResponse;

    fn order_id(&self) -> &str {
        &self.order_id
    }

    fn header(reply: &Self::Reply) -> Option<proto::v1::Header> {
        reply.header
    }

    async fn send(mut client: OrdersClient<Channel>, request: Request<Self>) -> Result<Response<Self::Reply>, Status> {
        client.transition(request).await
    }
}

impl OrderChange for v1::UpdateOrderRequest {
    type Reply = v1::UpdateOrderResponse;

    fn order_id(&self) -> &str {
        &self.order_id
    }

    fn header(reply: &Self::Reply) -> Option<proto::v1::Header> {
        reply.header
    }

    async fn send(mut client: OrdersClient<Channel>, request: Request<Self>) -> Result<Response<Self::Reply>, Status> {
        client.update_order(request).await
    }
}

/// Returns the leader's answer, or `None` if this node must serve the call. It then records a failed attempt in
/// `attempts`, and shortens the timeout of `call` to the time that is left.
pub async fn forward<Q: OrderChange>(
    call: &mut AdmittedCall,
    change: &Q,
    id_owner: Option<&str>,
    attempts: &mut Attempts,
) -> Result<Option<Q::Reply>> {
    let Some(result) = ask_leader(call, change, id_owner).await else { return Ok(None) };
    let left = call.time_left();
    match result {
        Err(error) if concerns_the_node(&error) && left >= call.timeout / RESERVE_DIVISOR => {
            attempts.note(&error);
            call.timeout = left;
            Ok(None)
        }
        answered => answered.map(Some),
    }
}

/// `None` if nothing was sent.
async fn ask_leader<Q: OrderChange>(
    call: &AdmittedCall,
    change: &Q,
    id_owner: Option<&str>,
) -> Option<Result<Q::Reply>> {
    call.edge().entry_point().node()?;
    let address = call.address?;

    let send = |channel| async move {
        let mut request = Request::new(change.clone());
        *request.metadata_mut() = call.onward_metadata();
        ForwardedCall { address, id_owner: id_owner.map(str::to_owned) }.write(request.metadata_mut());
        request.set_timeout(deadline::granted(Some(call.time_left())));

        ::metrics::counter!(ORDERS_FORWARDED).increment(1);
        let reply = Q::send(OrdersClient::new(channel).max_decoding_message_size(RESPONSE_BYTES_MAX), request).await?;
        Ok(reply.map(|body| decode_header(Q::header(&body)).map(|header| Answer { header, body })))
    };
    call.client().await.ok()?.call_leader(ORDERS, change.order_id().as_bytes(), call.deadline, send).await
}

/// Whether an error may come from the leader's node or the connection to it, so that this node could still succeed.
fn concerns_the_node(error: &Error) -> bool {
    use Reason::*;
    matches!(
        error.reason,
        NotReady | Overloaded | ResultUndetermined | WrongCluster | Unauthenticated | PermissionDenied
    )
}
