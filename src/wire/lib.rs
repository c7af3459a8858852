//! Conversion between protobuf messages and plain values.
//!
//! Promise: modules that use this one work with plain values instead of protobuf types, and every message from outside
//! is checked before it is used. The trait [`Question`] converts each request message to a table name and a
//! [`Request`](trivet_base::types::Request). A message that is incomplete, contradicts itself or exceeds
//! [`Limits`](trivet_base::types::Limits) is refused with an error that says why. Responses are converted in the opposite
//! direction. Errors are sent as `google.rpc.Status` with `ErrorInfo` for unary calls ([`to_status`]), or as a
//! `Failure` in a pipelined answer ([`to_failure`]). The table in [`errors`] lists the status codes.
//!
//! How a request is processed: the service, or [`call`] on a pipelined stream, decodes it with [`Question::decode`],
//! which converts it and then runs [`check`]. The node returns a [`Response`](trivet_base::types::Response), which [`answer`]
//! or one of the `TryFrom` conversions encodes. The client uses [`encode_call`] and [`decode_answer`].
//!
//! [`admin`] defines the plain forms of administrative data, such as topology, tables, shards and checksums.
//!
//! Messages between nodes are not converted here. The modules `raft`, `shard` and `node` define their content.

pub mod access;
pub mod admin;
pub mod errors;
pub mod proto;

mod answers;
pub mod channel;
mod check;
mod feed;
mod filter;
mod lookup;
mod names;
pub mod orders;
pub mod pem;
mod pipeline;
mod questions;
pub mod tls;
pub mod unary;
pub mod version;
mod writes;

pub use answers::{decode_header, encode_header};
pub use channel::Channel;
pub use check::{check, checked};
pub use errors::{error_of_failure, error_of_status, explain, to_failure, to_status};
/// Metadata of a unary call: its class, `critical`, `normal` or `bulk`.
pub const CLASS_HEADER: &str = "trivet-class";
/// Metadata of a unary call: the end user on whose behalf it is made.
pub const USER_HEADER: &str = "trivet-user";
/// The metadata with the revision of the catalog at which a change was issued. The change takes no name from a table that
/// has got it later.
pub const REVISION_HEADER: &str = "trivet-revision";
/// Metadata of the answer to `Cluster.Topology`: present if the node that answers is an unoptimised build.
pub const UNOPTIMISED_HEADER: &str = "trivet-unoptimised";

pub use pipeline::{IncomingCall, answer, call, decode_answer, encode_call, encode_timeout, waits_for_changes};
pub use questions::{Question, encode_level, max_source_age, read_level};
pub use tls::{AccessToken, Credentials, Tls};
pub use writes::{encode_field_test, name_failed_operation};

/// Maximum number of bytes of one message to a server. A large batch (at most 4 MiB by default) is sent alone, and
/// small calls share messages of at most 256 KiB. So this is enough even if an operator triples the maximum size of a
/// batch.
pub const REQUEST_BYTES_MAX: usize = 16 << 20;

/// Maximum number of bytes of one message to a client. Only the response to a BatchGet of large values comes near it.
/// Pages end after 1 MiB, and small answers share messages of about that size.
pub const RESPONSE_BYTES_MAX: usize = 64 << 20;
