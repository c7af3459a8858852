//! What the client and the server share, without network or disk: plain values ([`types`]), roles ([`access`]), encoded
//! keys and shard maps ([`keyspace`]), limits as arithmetic ([`limits`]), patches of JSON ([`document`]), time,
//! randomness and tasks ([`runtime`]), the memory of a read ([`read_allowance`]), short-lived bytes ([`transient`]), and
//! the rows that describe the cluster ([`catalog`]).
//!
//! Every other crate depends on this one, so a change here compiles everything again. Code that only the server needs
//! belongs in a higher crate.

pub mod access;
pub mod catalog;
pub mod compact_json;
pub mod document;
pub mod fingerprint;
pub mod keyspace;
pub mod limits;
pub mod read_allowance;
pub mod runtime;
pub mod text;
pub mod transient;
pub mod types;
