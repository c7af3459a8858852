//! Entry points of the fuzz targets (`tests/fuzz`).
//!
//! Most functions that decode untrusted bytes are public, so their fuzz targets call them directly. Some decoders of
//! `shard` and `raft` are private. For each of these two modules, this module has a function that passes any bytes to
//! the private decoders. It panics if a decoder breaks a rule, for example if a value changes when it is encoded and
//! decoded again.
//!
//! This module is not a public interface.

/// Decodes any bytes as a shard's log entries, outcome records and applied state.
pub fn commands(bytes: &[u8]) {
    trivet_shard::fuzz::check(bytes);
}

/// Decodes any bytes as Raft data from the disk or from another node.
pub fn raft(bytes: &[u8]) {
    trivet_raft::fuzz::check(bytes);
}
