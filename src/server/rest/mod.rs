//! Data and administration as HTTP with JSON, on the HTTP port (docs/build/http.md).
//!
//! Promise: every request becomes a call of this node's gRPC services, with the caller's address and identity. So roles,
//! rules, admission and the audit log exist once, for both transports. A web page of another site can neither read nor
//! write through these routes.
//!
//! - `routes`: the table of all routes, from which `dispatch` and `openapi` work.
//! - `gateway`: the settings, and access to the gRPC services. `caller`: checks where a request comes from, and makes
//!   its calls; the console uses it too.
//! - `methods`: every unary gRPC method with ProtoJSON, from the embedded descriptors. `proto_json` parses its requests,
//!   and `plain_json` is the form without base64.
//! - `reads`, `writes` and `events`: rows with raw values, and their changes as server-sent events. They use no
//!   reflection. `parameters`, `conditions` and `body` parse their requests, and `rows` writes their JSON.
//! - `caching`: how long caches may keep a response. `refusal`: errors as responses. `verdicts`: the status of a gRPC
//!   response that reports work as not done.
//!
//! Out of scope: connections, TLS and the check of the host name, which `ops` applies to the whole port.

mod body;
mod caching;
mod caller;
mod conditions;
mod dispatch;
mod events;
mod gateway;
mod methods;
mod openapi;
mod parameters;
mod plain_json;
mod proto_json;
mod reads;
mod refusal;
mod routes;
mod rows;
mod verdicts;
mod writes;

pub use caller::Caller;
pub(crate) use caller::HttpArrival;
pub(crate) use dispatch::{is_data_path, serve};
pub(crate) use gateway::Gateway;
pub use gateway::HttpData;
pub(crate) use parameters::decode;
pub use refusal::Refusal;
pub use routes::routes;
