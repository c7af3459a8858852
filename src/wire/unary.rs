//! Sends any administrative request. Its type determines the method, so a new method needs no code here.

use futures::future::BoxFuture;
use tonic::client::Grpc;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::{Request, Response, Status};
use tonic_prost::ProstCodec;

use crate::proto::v1;
use crate::{Channel, RESPONSE_BYTES_MAX};

/// The request of a method in `trivet.v1`, outside the service `Kv`. `build.rs` implements it for all of them.
pub trait AdminRequest: prost::Message + Clone + 'static {
    /// The message that the method returns.
    type Response: prost::Message + Default + 'static;
    /// The path of the method, such as `/trivet.v1.Zone/ListZones`.
    const PATH: &'static str;
}

include!(concat!(env!("OUT_DIR"), "/admin_requests.rs"));

/// Calls the method of a request. The future is boxed, which keeps those of its callers small.
pub fn call_method<R: AdminRequest>(
    channel: Channel,
    request: Request<R>,
) -> BoxFuture<'static, Result<Response<R::Response>, Status>> {
    Box::pin(async move {
        let mut grpc = Grpc::new(channel).max_decoding_message_size(RESPONSE_BYTES_MAX);
        grpc.ready().await.map_err(|error| Status::unknown(format!("the connection is not ready: {error}")))?;

        grpc.unary(request, PathAndQuery::from_static(R::PATH), ProstCodec::default()).await
    })
}
