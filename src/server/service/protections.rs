//! Refuses a call from the HTTP port whose idempotency key or condition would not protect it.
//!
//! Every call of a service passes [`check`]. The HTTP port passes these headers on, unless a row route has put the
//! condition into its message. So a new method or route refuses them until it supports them.
//!
//! In gRPC, these names have no meaning, and a service ignores metadata that it does not know. Released programs may send
//! them beside a request id, for example from a proxy.

use tonic::codegen::http::request::Parts;
use tonic::codegen::http::{HeaderName, header};
use trivet_base::types::{Error, Result};

use super::guard::methods;
use super::idempotency::IdSource;

/// The headers that make a write conditional.
pub const CONDITION_HEADERS: [HeaderName; 3] = [header::IF_MATCH, header::IF_NONE_MATCH, header::IF_UNMODIFIED_SINCE];

/// Whether the method with this path accepts an `Idempotency-Key` over HTTP.
pub fn takes_key(path: &str) -> bool {
    methods::find(path).is_some_and(|record| record.takes_idempotency_key)
}

/// Checks that the service will honour the key and the conditions of a call.
///
/// Errors: `INVALID_REQUEST`.
pub(super) fn check(request: &Parts) -> Result<()> {
    if request.extensions.get::<IdSource>().is_none() {
        return Ok(());
    }

    if CONDITION_HEADERS.iter().any(|name| request.headers.contains_key(name)) {
        let text = "a method takes no If-Match, If-None-Match or If-Unmodified-Since: put the condition into the \
                    message, or use /v1/tables/TABLE/rows/KEY";
        return Err(Error::invalid(text));
    }

    let path = request.uri.path();
    if IdSource::key_of(&request.extensions).is_some() && !takes_key(path) {
        return Err(Error::invalid(format!("{path} takes no Idempotency-Key: leave the header out")));
    }
    Ok(())
}
