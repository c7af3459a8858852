//! The public names of `trivet-wire`.

/// The messages that clients exchange with nodes.
pub mod wire {
    /// The definitions and descriptions of tables and views.
    pub mod admin {
        pub use trivet_wire::admin::{
            NewTable, NewView, ShardDetails, TableChange, TableDetails, ViewDetails, ViewDocuments, ViewLag,
            ViewRebuild, ViewState,
        };
    }

    /// The generated types of the gRPC interface (docs/reference/grpc.md).
    pub mod proto {
        // These follow the public protobuf files, in which every name is public.
        pub use trivet_wire::proto::{orders, queue, v1};
    }
}
