//! Connects the calls of the gRPC service with the node's monitor.

use tonic::metadata::MetadataMap;
use trivet_base::runtime::Instant;
use trivet_base::types::TraceParent;
use trivet_node::monitor::{Arrival, Measured, Usage};

use super::edge::Edge;
use super::metrics::Method;

/// The trace context in the metadata of a call. A malformed one is ignored, as the W3C standard requires.
pub fn trace_of(metadata: &MetadataMap) -> Option<TraceParent> {
    TraceParent::parse(metadata.get(TraceParent::HEADER)?.to_str().ok()?)
}

/// The sender of a call.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum SentBy {
    /// A client.
    Client,
    /// Another node, which has forwarded the call and counts it for its table.
    Node,
}

impl Edge {
    /// Measures the work for a call that arrived `at` this time.
    pub fn measure<F>(
        &self,
        method: Method,
        at: Instant,
        sent_by: SentBy,
        parent: Option<TraceParent>,
        work: F,
    ) -> Measured<'_, F> {
        let usage = match method {
            Method::Get | Method::BatchGet | Method::Scan | Method::ScanPage | Method::History => Usage::Read,
            Method::GetOrder | Method::ListUserOrders | Method::UserStats | Method::GetProduct | Method::QueueRead => {
                Usage::Read
            }
            Method::Changes | Method::ChangesPage | Method::QueueTake | Method::Lease => Usage::Poll,
            _ => Usage::Write,
        };
        let forwarded = sent_by == SentBy::Node;
        let monitor = self.entry_point().node().map(|(node, _)| node.monitor());
        Measured::new(monitor, Arrival { at, method: method.label(), usage, forwarded, parent }, work)
    }
}
