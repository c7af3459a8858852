//! The generated protobuf types.
#![allow(missing_docs, clippy::all)]

/// The public interface, `trivet.v1`.
pub mod v1 {
    tonic::include_proto!("trivet.v1");
}

/// The orders service, `trivet.orders`.
pub mod orders {
    /// Version 1. It uses messages of `trivet.v1`.
    pub mod v1 {
        tonic::include_proto!("trivet.orders.v1");
    }
}

/// The services for queues and leases, `trivet.queue`.
pub mod queue {
    /// Version 1.
    pub mod v1 {
        tonic::include_proto!("trivet.queue.v1");
    }
}

/// Messages that nodes store or send to each other, `trivet.internal`.
pub mod internal {
    tonic::include_proto!("trivet.internal");
}

/// The file descriptors of all public services, for server reflection.
pub const DESCRIPTORS: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/trivet_v1.bin"));

/// The file descriptors of the public and the internal messages, for tests that call every method.
#[doc(hidden)]
pub const ALL_DESCRIPTORS: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/trivet_all.bin"));
