//! The metrics of requests for data.

use metrics::Counter;
use trivet_base::types::Request;

/// Requests forwarded to another node.
pub const FORWARDED: &str = "trivet_door_forwarded_total";
/// Gets that were answered in a batch.
pub const BATCHED_GETS: &str = "trivet_door_batched_gets_total";
/// Requests, by kind.
pub const REQUESTS: &str = "trivet_door_requests_total";

/// Registers the descriptions of the metrics, and initial values for some.
pub fn describe() {
    metrics::describe_counter!(FORWARDED, "Requests forwarded to the node that can answer them");
    metrics::describe_counter!(REQUESTS, "Requests for data by kind");
    metrics::describe_counter!(BATCHED_GETS, "Linearizable gets that were answered from memory, in batches");
    RequestCounters::look_up();
}

/// The handles of [`REQUESTS`]. Looking one up for each request would take about 2 % of the time of a read.
pub(super) struct RequestCounters {
    pub(super) write: Counter,
    pub(super) read: Counter,
    pub(super) scan: Counter,
    pub(super) history: Counter,
    pub(super) changes: Counter,
    /// The handle of [`BATCHED_GETS`].
    pub(super) batched: Counter,
}

impl RequestCounters {
    /// The counter for this kind of request.
    pub(super) fn counter_for(&self, request: &Request) -> &Counter {
        match request {
            Request::Write(_) | Request::Transact(_) | Request::Claim(_) | Request::Feed(_) => &self.write,
            Request::Read(_) => &self.read,
            Request::Scan(_) => &self.scan,
            Request::History { .. } => &self.history,
            Request::Changes(_) => &self.changes,
        }
    }

    /// Registers the counters with the installed recorder.
    pub(super) fn look_up() -> RequestCounters {
        let of = |kind: &'static str| metrics::counter!(REQUESTS, "kind" => kind);
        RequestCounters {
            write: of("write"),
            read: of("read"),
            scan: of("scan"),
            history: of("history"),
            changes: of("changes"),
            batched: metrics::counter!(BATCHED_GETS),
        }
    }
}
