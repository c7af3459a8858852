//! The gRPC methods that the pages of the console may call.
//!
//! [`Caller`] refuses requests from other sites, and all requests while the node's data routes are off. It then passes
//! the call to the gRPC services with the user's identity, so rights, rules and the audit log apply as to any client.

use axum::Router;
use axum::body::Bytes;
use axum::extract::DefaultBodyLimit;
use axum::routing::post;

use crate::rest::Caller;

/// Maximum size of a request. The longest ones have a key and a cursor, both in base64.
const REQUEST_BYTES_MAX: usize = 256 << 10;

macro_rules! calls {
    ($($method:literal,)*) => { &[$((concat!("/api/v1/call", $method), $method),)*] };
}

/// The routes of the console that accept POST, each with the gRPC method that it calls. Bodies are ProtoJSON.
pub const CALLS: &[(&str, &str)] = calls![
    "/trivet.v1.Kv/Get",
    "/trivet.v1.Kv/History",
    "/trivet.v1.Kv/Lookup",
    "/trivet.v1.Kv/ScanPage",
    "/trivet.v1.Kv/FilteredLookup",
    "/trivet.v1.Kv/FilteredScan",
    "/trivet.v1.Table/Describe",
    "/trivet.v1.View/Describe",
    "/trivet.v1.View/List",
    "/trivet.v1.Rule/List",
    "/trivet.queue.v1.Queue/Count",
    "/trivet.queue.v1.Queue/Get",
    "/trivet.queue.v1.Queue/List",
    "/trivet.queue.v1.Queue/ListDead",
    // The actions. The audit log must record each of them.
    "/trivet.v1.Cluster/SetStanding",
    "/trivet.v1.Rule/Apply",
    "/trivet.v1.View/Pause",
    "/trivet.queue.v1.Queue/Revive",
];

pub(super) fn router<S: Clone + Send + Sync + 'static>() -> Router<S> {
    let routes = CALLS.iter().fold(Router::new(), |routes, &(path, method)| {
        routes
            .route(path, post(move |caller: Caller, json: Bytes| async move { caller.call_json(method, &json).await }))
    });
    routes.layer(DefaultBodyLimit::max(REQUEST_BYTES_MAX))
}
