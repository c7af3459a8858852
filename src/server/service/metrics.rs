//! Metrics of the gRPC service: calls, their duration and failures, connections, and how many answers share one message
//! on pipelined streams.
//!
//! The handles of the metrics that change with every call are looked up once, when the service is created. So the
//! metrics recorder must be installed before the service is created.

use std::time::Duration;

use metrics::{
    Counter, Gauge, Histogram, Unit, counter, describe_counter, describe_gauge, describe_histogram, gauge, histogram,
};
use trivet_base::types::{Class, Error, Reason, Request};
use trivet_shard::metrics::{ABANDONED, QUEUE_WAIT};

/// Calls answered, by method.
pub const CALLS: &str = "trivet_calls_total";
/// Calls that failed, by reason.
pub const FAILURES: &str = "trivet_call_failures_total";
/// Time from a call's arrival to its response, by method.
pub const SECONDS: &str = "trivet_call_seconds";
/// Calls in progress.
pub const IN_FLIGHT: &str = "trivet_calls_in_flight";
/// Open pipelined streams.
pub const PIPELINES: &str = "trivet_pipelines";
/// Number of responses in one message of a pipelined stream.
pub const FLUSH_ANSWERS: &str = "trivet_pipeline_flush_answers";
/// Open connections to the gRPC port.
pub const CONNECTIONS: &str = "trivet_connections";
/// Connections to the gRPC port that were refused, by the protocol that they spoke.
pub const CONNECTIONS_REFUSED: &str = "trivet_connections_turned_away_total";

/// Calls that were refused because of overload, by class.
pub const REFUSED: &str = "trivet_refused_total";
/// Jobs, by queue and state.
pub const QUEUE_JOBS: &str = "trivet_queue_jobs";
/// How long the oldest ready job has been due, by queue.
pub const QUEUE_OLDEST: &str = "trivet_queue_oldest_seconds";

/// The protocols of refused connections, as values of the label `spoke`. `grpc` means that the port was full.
pub const PROTOCOLS: [&str; 5] = ["nothing", "tls", "http1", "grpc", "other"];

/// Registers the metrics of this module with their descriptions and labels.
pub fn describe() {
    describe_counter!(CALLS, Unit::Count, "Calls answered, by method, pipelined ones included.");
    describe_counter!(FAILURES, Unit::Count, "Calls that failed, by reason.");
    describe_histogram!(SECONDS, Unit::Seconds, "Time from a call's arrival to its response, by method.");
    describe_gauge!(IN_FLIGHT, Unit::Count, "Calls in progress.");
    describe_gauge!(PIPELINES, Unit::Count, "Open pipelined streams.");
    describe_histogram!(FLUSH_ANSWERS, Unit::Count, "Answers in one message of a pipelined stream.");
    describe_gauge!(CONNECTIONS, Unit::Count, "Open connections to the gRPC port.");
    describe_counter!(
        CONNECTIONS_REFUSED,
        Unit::Count,
        "Connections to the gRPC port that were refused, by the protocol that they spoke."
    );
    describe_counter!(REFUSED, Unit::Count, "Unary calls refused because of overload, by class.");
    describe_gauge!(QUEUE_JOBS, Unit::Count, "Jobs by state, of the queues whose first shard this node leads.");
    describe_gauge!(QUEUE_OLDEST, Unit::Seconds, "How long the oldest ready job of a queue has been due.");

    // Each known value of a label starts at zero, so that an alert sees its first increase.
    for class in Class::ALL {
        counter!(REFUSED, "class" => class.as_str()).increment(0);
    }
    for method in Method::ALL {
        let _ = method.handles();
    }
    for reason in Reason::ALL {
        counter!(FAILURES, "reason" => reason.as_str()).increment(0);
    }
    for spoken in PROTOCOLS {
        counter!(CONNECTIONS_REFUSED, "spoke" => spoken).increment(0);
    }
}

macro_rules! methods {
    ($($name:ident = $label:literal,)*) => {
        /// The method of a call.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Method {
            $(#[doc = concat!("`", $label, "`")] $name,)*
        }

        impl Method {
            /// All methods, in the order of their discriminants.
            pub const ALL: &'static [Method] = &[$(Method::$name,)*];

            /// The value of the label `method`.
            pub fn label(self) -> &'static str {
                match self { $(Method::$name => $label,)* }
            }
        }
    };
}

methods! {
    Get = "get",
    BatchGet = "batch_get",
    Put = "put",
    Delete = "delete",
    Increment = "increment",
    CompareAndSwap = "compare_and_swap",
    Batch = "batch",
    Transact = "transact",
    Scan = "scan",
    ScanPage = "scan_page",
    History = "history",
    Changes = "changes",
    ChangesPage = "changes_page",
    Rollback = "rollback",
    Snapshot = "snapshot",
    Administration = "administration",
    Check = "check",
    CreateOrder = "create_order",
    Checkout = "checkout",
    Transition = "transition",
    UpdateOrder = "update_order",
    GetSteps = "get_steps",
    SetSteps = "set_steps",
    GetOrder = "get_order",
    ListUserOrders = "list_user_orders",
    ListOrders = "list_orders",
    CountOrders = "count_orders",
    ExportOrders = "export_orders",
    EraseUser = "erase_user",
    SetUpOrders = "set_up_orders",
    UserStats = "user_stats",
    Archive = "archive",
    GetProduct = "get_product",
    ImportOrders = "import_orders",
    OrderTimeouts = "order_timeouts",
    QueuePut = "queue_put",
    QueueTake = "queue_take",
    QueueStep = "queue_step",
    QueueRead = "queue_read",
    Lease = "lease",
    Feed = "feed",
}

impl Method {
    fn handles(&self) -> (Counter, Histogram) {
        let label = self.label();
        (counter!(CALLS, "method" => label), histogram!(SECONDS, "method" => label))
    }

    /// The method of a pipelined call. On a pipelined stream, every write is a batch.
    pub fn of(request: &Request) -> Method {
        match request {
            Request::Read(read) if read.keys.len() == 1 => Method::Get,
            Request::Read(_) => Method::BatchGet,
            Request::Write(_) => Method::Batch,
            Request::Transact(_) => Method::Transact,
            Request::Claim(_) | Request::Feed(_) => Method::Feed,
            Request::Scan(_) => Method::ScanPage,
            Request::History { .. } => Method::History,
            Request::Changes(_) => Method::ChangesPage,
        }
    }
}

/// The handles of the metrics.
pub struct Meters {
    methods: Vec<(Counter, Histogram)>,
    /// See [`IN_FLIGHT`].
    pub in_flight: Gauge,
    /// See [`PIPELINES`].
    pub pipelines: Gauge,
    /// See [`FLUSH_ANSWERS`].
    pub flush_answers: Histogram,
    /// See [`QUEUE_WAIT`]: how long pipelined calls that could continue wait for their turn.
    pub turn_wait: Histogram,
    /// See [`ABANDONED`]: calls that waited for the processor.
    pub abandoned: Counter,
}

impl Meters {
    /// Looks the handles up in the installed recorder.
    pub fn look_up() -> Meters {
        Meters {
            methods: Method::ALL.iter().map(Method::handles).collect(),
            in_flight: gauge!(IN_FLIGHT),
            pipelines: gauge!(PIPELINES),
            flush_answers: histogram!(FLUSH_ANSWERS),
            turn_wait: histogram!(QUEUE_WAIT, "queue" => "call"),
            abandoned: counter!(ABANDONED, "where" => "call"),
        }
    }

    /// Counts a call that has been answered.
    pub fn answered(&self, method: Method, took: Duration) {
        let (calls, seconds) = &self.methods[method as usize];
        calls.increment(1);
        seconds.record(took);
    }

    /// Counts a call of this class that was refused because of overload.
    pub fn refused(&self, class: Class) {
        counter!(REFUSED, "class" => class.as_str()).increment(1);
    }

    /// Counts a failure. If the server caused it and not the caller, also logs it. The log line reveals no user data,
    /// because error messages never contain values.
    pub fn failed(&self, error: &Error) {
        counter!(FAILURES, "reason" => error.reason.as_str()).increment(1);
        if matches!(error.reason, Reason::Internal | Reason::Corruption) {
            tracing::error!(reason = error.reason.as_str(), "{}", error.message);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_number_of_a_grpc_method_is_its_index_in_the_method_list() {
        for (at, method) in Method::ALL.iter().enumerate() {
            assert_eq!(*method as usize, at);
        }
    }
}
