//! The routes through which the pages of the console call gRPC methods. The record of a method says whether it has one.
//!
//! [`Caller`] refuses requests from other sites, and all requests while the node's data routes are off. It then passes
//! the call to the gRPC services with the user's identity, so rights, rules and the audit log apply as to any client.

use axum::Router;
use axum::body::Bytes;
use axum::extract::DefaultBodyLimit;
use axum::routing::post;

use crate::rest::Caller;
use crate::service::METHODS;

/// Maximum size of a request. The longest ones have a key and a cursor, both in base64.
const REQUEST_BYTES_MAX: usize = 256 << 10;

/// The routes of the console that accept POST, each with the gRPC method that it calls. Bodies are ProtoJSON.
pub const CALLS: &[(&str, &str)] = PADDED_CALLS.0.split_at(PADDED_CALLS.1).0;

/// An array that begins with [`CALLS`], and their number. A constant can use neither an iterator nor a `Vec`.
const PADDED_CALLS: ([(&str, &str); METHODS.len()], usize) = {
    let mut calls = [("", ""); METHODS.len()];
    let mut count = 0;

    let mut records = METHODS;
    while let [record, rest @ ..] = records {
        if let Some(route) = record.console_route {
            calls[count] = (route, record.path);
            count += 1;
        }
        records = rest;
    }
    (calls, count)
};

pub(super) fn router<S: Clone + Send + Sync + 'static>() -> Router<S> {
    let routes = CALLS.iter().fold(Router::new(), |routes, &(path, method)| {
        routes
            .route(path, post(move |caller: Caller, json: Bytes| async move { caller.call_json(method, &json).await }))
    });
    routes.layer(DefaultBodyLimit::max(REQUEST_BYTES_MAX))
}
