//! The gRPC service of a node.
//!
//! Promise: every request is checked before it reaches the node. Every call gets a response or an error by its
//! deadline. A call that this module refuses has no effect.
//!
//! How a call is processed:
//! - `listen` accepts connections that speak HTTP/2, and ends them. `authority` corrects the invalid authority that some clients send.
//!   `descriptors` derives the limit of connections from that of open files.
//! - On a node with TLS, `guard` identifies the caller and checks its rights. `guard::methods` has the record of
//!   each method, which nodes without TLS use too.
//! - `serving` refuses calls for another cluster, and all calls until the node has loaded the catalog.
//! - `inbound` reserves memory for the messages, and tonic decodes them.
//!   Before that, `protections` refuses an idempotency key or a condition that the method would ignore.
//! - `kv` and `pipeline` convert each message to a plain request, which `wire` checks. `deadline` determines its
//!   deadline, and `row_call` takes it through the next three steps.
//! - `clearance` checks the rights for its keys, and has `steering` apply the rules of operators. `attempts` lets a
//!   transaction with jobs count once for them.
//! - `edge` admits the request, up to a limit, and passes it through `entry_point` to the node. The node answers it
//!   from one of its own replicas, or forwards it to a node that has one.
//! - `measure` has the call measured, for the slow log, traces and metrics by table. `subjects` names its key.
//! - `snapshot` chooses a version at which several tables can be read together.
//! - `parts` shortens or refuses responses that are longer than the client accepts. `explain` adds a reason to the
//!   errors that tonic itself returns.
//! - `outbound` bounds the large answers that wait for their readers.
//! - `coalescing` sends the responses to many unary calls in one system call.
//!
//! Administrative calls (`admin`, `cluster` and others) are admitted in the same way and go to `control`. `orders`
//! and `queue` have the same port, but reach the tables through a client, as applications do (`library`). The port also
//! serves grpc.health.v1, reflection, and the traffic between nodes, which the module `node` handles.
//! `orders_forwarding` sends a change of an order whole to its leader, with the metadata of `forwarded`.
//! `orders_routes` lets a list return orders that are already encoded.
//!
//! The HTTP port calls the same services through `in_process`, and `idempotency` gives request ids to its writes.
//!
//! To stop the service, first call [`Grpc::stop_accepting`], which moves callers to other nodes without an error. Then
//! call [`Grpc::drain`], which refuses new calls and waits for those in flight, and [`Grpc::close`], which ends the
//! connections.
//!
//! All other routing and retries are done by the node and the client.

mod admin;
mod apply;
mod approval;
mod attempts;
mod auth;
mod authority;
mod backup;
mod clearance;
mod cluster;
mod coalescing;
mod deadline;
pub(crate) mod descriptors;
mod edge;
mod entry_point;
mod explain;
mod follow;
mod forwarded;
mod grpc;
mod guard;
mod idempotency;
mod importance;
mod in_process;
pub(crate) mod inbound;
mod kv;
mod library;
mod link;
mod listen;
mod measure;
pub mod metrics;
mod mirror;
mod orders;
mod outbound;
mod own_node;
mod parts;
mod pipeline;
mod processor;
pub(crate) mod protections;
mod queue;
mod queue_gauges;
mod queue_list;
mod queue_stream;
mod row_call;
mod rule;
mod serving;
mod settings;
mod snapshot;
mod steering;
mod subjects;
#[cfg(test)]
mod testing;
mod zone;

pub use deadline::{DEFAULT as DEADLINE_DEFAULT, MAX as DEADLINE_MAX};
pub use entry_point::EntryPoint;
pub use grpc::{Grpc, GrpcOptions, Health, services};
pub(crate) use guard::methods::METHODS;
pub(crate) use idempotency::IdempotencyKey;
pub(crate) use in_process::{CallOrigin, FramedRequest, InProcess, ResponseMessages};
pub(crate) use outbound::{AnswerBudget, Recipient, Watched, show_progress};
