//! Receives the messages of clients within a bound on memory.
//!
//! Promise: the node reserves the memory of a request before it reads the request, and that of its lists before it decodes
//! them. Both come from one budget for gRPC, pipelines and HTTP, and return to it when the call is answered.
//!
//! - `budget`: the bytes of all requests in flight.
//! - `lists`: the limits on the lists of a request. `shape` checks them in protobuf, without decoding it.
//! - `reader`: reads the messages of a gRPC body. `calls` reads a pipelined stream, call by call.
//! - `metered`: puts all this in front of a service.
//!
//! Out of scope: the traffic of Raft, and the buffers of connections, which flow control limits.

mod budget;
mod calls;
mod lists;
mod metered;
mod reader;
mod shape;

pub use budget::{RequestBudget, Reservation, request_bytes_max};
pub use calls::{Arrivals, PipelineBody};
pub use lists::{ElementCount, ListLimit};
pub use metered::{SHORT_MESSAGE_BYTES_MAX, metered};
pub use reader::{BodyReader, PREFIX_BYTES};
pub use shape::MessageShape;
