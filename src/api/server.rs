//! The public names of `trivet-server`.

/// The web console on the HTTP port (docs/operate/console.md).
///
/// See [`trivet_server::console`] for the full description.
pub mod console {
    pub use trivet_server::console::{CALLS, ROUTES, start};
}

/// Metrics, health checks and logs for the operator, and the HTTP port that serves metrics and checks.
///
/// See [`trivet_server::ops`] for the full description.
pub mod ops {
    pub use trivet_server::ops::{
        Balancing, Checks, CountingAllocator, Endpoints, Finding, Http, Probes, ProcessorTime, Recorder, declare,
        processor_time,
    };

    /// The log: one line per event on standard error, as text for people or as JSON for programs.
    ///
    /// See [`trivet_server::ops::logs`] for the full description.
    pub mod logs {
        pub use trivet_server::ops::logs::{Format, check, install};
    }

    /// The metrics of this module.
    pub mod metrics {
        pub use trivet_server::ops::metrics::describe;
    }
}

/// The composition root, which starts a node from a configuration and stops it.
///
/// See [`trivet_server`] for the full description.
pub mod server {
    pub use trivet_server::{
        Audit, Config, ConfigError, Error, Flags, Links, Listeners, Log, Plaintext, Running, Timers, Tls,
        check_processor, load, print, run, serve, start, start_on,
    };

    pub use crate::{console, ops, service, testing};

    /// The metrics of all modules.
    pub mod metrics {
        pub use trivet_server::metrics::declare;
    }

    /// Data and administration as HTTP with JSON, on the HTTP port (docs/build/http.md).
    ///
    /// See [`trivet_server::rest`] for the full description.
    pub mod rest {
        pub use trivet_server::rest::{Caller, HttpData, Refusal, routes};
    }
}

/// The gRPC service of a node.
///
/// See [`trivet_server::service`] for the full description.
pub mod service {
    pub use trivet_server::service::{DEADLINE_DEFAULT, DEADLINE_MAX, EntryPoint, Grpc, GrpcOptions, Health, services};

    #[doc(hidden)]
    pub use trivet_server::service::Door;

    /// Metrics of the gRPC service: calls, their duration and failures, connections, and how many answers share one
    /// message on pipelined streams.
    ///
    /// See [`trivet_server::service::metrics`] for the full description.
    pub mod metrics {
        pub use trivet_server::service::metrics::{
            CALLS, CONNECTIONS, CONNECTIONS_REFUSED, FAILURES, FLUSH_ANSWERS, IN_FLIGHT, Meters, Method, PIPELINES,
            PROTOCOLS, QUEUE_JOBS, QUEUE_OLDEST, REFUSED, SECONDS, describe,
        };
    }
}

/// A cluster of one node, for the tests of programs that use Trivet.
///
/// See [`trivet_server::testing`] for the full description.
pub mod testing {
    pub use trivet_server::testing::Cluster;
}
