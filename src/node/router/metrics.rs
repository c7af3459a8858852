//! The metrics of requests for data.

use metrics::Counter;
use trivet_base::types::Request;

/// Requests forwarded to another node.
pub const FORWARDED: &str = "trivet_door_forwarded_total";
/// Gets that were answered in a batch.
pub const BATCHED_GETS: &str = "trivet_door_batched_gets_total";
/// Requests, by kind.
pub const REQUESTS: &str = "trivet_door_requests_total";
/// Reads of views that have waited only for their owner's home and its notices.
pub const LOCAL_READS: &str = "trivet_view_local_reads_total";
/// Proofs of freshness that readers of views have waited for.
pub const PROOFS: &str = "trivet_view_proofs_total";
/// Source shards asked for these proofs.
pub const PROOF_SHARDS: &str = "trivet_view_proof_shards_total";

/// Registers the descriptions of the metrics, and initial values for some.
pub fn describe() {
    metrics::describe_counter!(FORWARDED, "Requests forwarded to the node that can answer them");
    metrics::describe_counter!(REQUESTS, "Requests for data by kind");
    metrics::describe_counter!(BATCHED_GETS, "Linearizable gets that were answered from memory, in batches");
    metrics::describe_counter!(LOCAL_READS, "Fresh reads of views that asked only the shards with rows of their owner");
    metrics::describe_counter!(PROOFS, "Proofs of freshness that readers of views have waited for; readers share them");
    metrics::describe_counter!(PROOF_SHARDS, "Source shards that were asked for these proofs of freshness");
    RequestCounters::look_up();
    ProofCounters::look_up();
}

/// The handles of the counters that reads of views change.
pub(super) struct ProofCounters {
    pub(super) local_reads: Counter,
    pub(super) proofs: Counter,
    pub(super) shards: Counter,
}

impl ProofCounters {
    /// Registers the counters with the installed recorder.
    pub(super) fn look_up() -> ProofCounters {
        ProofCounters {
            local_reads: metrics::counter!(LOCAL_READS),
            proofs: metrics::counter!(PROOFS),
            shards: metrics::counter!(PROOF_SHARDS),
        }
    }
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
