//! Connects the calls of the gRPC service with the node's monitor.

use tonic::metadata::MetadataMap;
use trivet_base::runtime::Instant;
use trivet_base::types::TraceParent;
use trivet_node::monitor::{Arrival, Measured, Usage};

use super::edge::Edge;
use super::metrics::Method;

/// Maximum length of a `tracestate`. The W3C standard lets a receiver drop the entries beyond it.
const TRACE_STATE_BYTES_MAX: usize = 512;

/// The trace context that a caller has sent.
#[derive(Clone)]
pub struct TraceContext {
    parent: Option<TraceParent>,
    state: Option<String>,
}

impl From<Option<TraceParent>> for TraceContext {
    fn from(parent: Option<TraceParent>) -> TraceContext {
        TraceContext { parent, state: None }
    }
}

/// The trace context in the metadata of a call. A malformed one is ignored, as the W3C standard requires.
pub fn trace_of(metadata: &MetadataMap) -> TraceContext {
    let parent = metadata.get(TraceParent::HEADER).and_then(|text| TraceParent::parse(text.to_str().ok()?));
    TraceContext { parent, state: parent.map(|_| trace_state(metadata)) }
}

/// The entries of all lines of `tracestate`, without those that do not fit.
fn trace_state(metadata: &MetadataMap) -> String {
    let lines = metadata.get_all("tracestate").into_iter().filter_map(|line| line.to_str().ok());
    let mut bytes = 0;
    let entries = lines.flat_map(|line| line.split(',')).map(str::trim).filter(|entry| entry.contains('='));
    let fitting = entries.take_while(|entry| {
        bytes += entry.len() + 1;
        bytes <= TRACE_STATE_BYTES_MAX + 1
    });
    fitting.collect::<Vec<_>>().join(",")
}

/// The sender of a call.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum SentBy {
    /// A client, so this node counts the call for its table.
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
        trace: impl Into<TraceContext>,
        work: F,
    ) -> Measured<'_, F> {
        let usage = match method {
            Method::Get | Method::BatchGet | Method::Scan | Method::ScanPage | Method::History => Usage::Read,
            Method::GetOrder
            | Method::GetSteps
            | Method::ListUserOrders
            | Method::ListOrders
            | Method::CountOrders
            | Method::ExportOrders
            | Method::UserStats
            | Method::GetProduct
            | Method::QueueRead => Usage::Read,
            Method::Changes | Method::ChangesPage | Method::QueueTake | Method::Lease => Usage::Poll,
            _ => Usage::Write,
        };

        let TraceContext { parent, state } = trace.into();
        let forwarded = sent_by == SentBy::Node;
        let monitor = self.entry_point().node().map(|(node, _)| node.monitor());
        Measured::new(monitor, Arrival { at, method: method.label(), usage, forwarded, parent }, work)
            .with_trace_state(state)
    }
}
