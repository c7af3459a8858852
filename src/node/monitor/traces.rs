//! Selects the calls that become spans, and queues their measurements for the exporter.

use std::sync::atomic::{AtomicU64, Ordering};

use tokio::sync::mpsc;
use trivet_base::runtime::{Clock, random_u64};
use trivet_base::types::TraceParent;
use trivet_wire::admin::SlowCall;

use super::metrics;

/// Number of spans that may wait for the exporter. Further ones are dropped, so a collector never delays a call.
const QUEUE_SPANS_MAX: usize = 4_096;

/// The position of a call in a trace.
#[derive(Clone, Copy, Debug)]
pub(super) struct Trace {
    /// The span of the call. Requests on its behalf name this one as their parent.
    pub own: TraceParent,
    /// The span of the caller.
    pub parent: Option<[u8; 8]>,
}

impl Trace {
    /// The first span of a new trace.
    pub(super) fn root() -> Trace {
        let trace = (u128::from(random_u64()) << 64 | u128::from(random_u64().max(1))).to_be_bytes();
        Trace { own: TraceParent { trace, span: span_id(), sampled: true }, parent: None }
    }

    /// The position of a call that gets no span on this node.
    pub(super) fn passed_on(parent: TraceParent) -> Trace {
        Trace { own: parent, parent: None }
    }
}

fn span_id() -> [u8; 8] {
    random_u64().max(1).to_be_bytes()
}

/// A call that has ended and waits for the exporter.
pub(super) struct EndedCall {
    pub trace: Trace,
    /// The caller's `tracestate`.
    pub state: String,
    pub call: SlowCall,
    /// The end of the call in microseconds since 1970.
    pub at_us: u64,
}

pub(super) struct Tracer {
    pub(super) sample_one_in: AtomicU64,
    calls: AtomicU64,
    queue: mpsc::Sender<EndedCall>,
}

impl Tracer {
    pub(super) fn new(sample_one_in: u64) -> (Tracer, mpsc::Receiver<EndedCall>) {
        let (queue, spans) = mpsc::channel(QUEUE_SPANS_MAX);
        (Tracer { sample_one_in: AtomicU64::new(sample_one_in), calls: AtomicU64::new(1), queue }, spans)
    }

    /// The trace of a new call. The caller's decision to sample counts; without one, the call `may_begin` a trace.
    pub(super) fn begin(&self, parent: Option<TraceParent>, may_begin: bool) -> Option<Trace> {
        let one_in = self.sample_one_in.load(Ordering::Relaxed);
        match parent {
            Some(parent) if parent.sampled => {
                Some(Trace { own: TraceParent { span: span_id(), ..parent }, parent: Some(parent.span) })
            }
            Some(parent) => Some(Trace::passed_on(parent)),
            None if !may_begin || one_in == 0 => None,
            None => self.calls.fetch_add(1, Ordering::Relaxed).is_multiple_of(one_in).then(Trace::root),
        }
    }

    pub(super) fn export(&self, trace: Trace, state: String, call: SlowCall, clock: &Clock) {
        if self.queue.try_send(EndedCall { trace, state, call, at_us: clock.machine_us() }).is_err() {
            ::metrics::counter!(metrics::SPANS_DROPPED).increment(1);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_call_in_the_configured_number_begins_a_trace() {
        let sampled = |one_in, may_begin| {
            let (tracer, _) = Tracer::new(one_in);
            (0..100).filter_map(|_| tracer.begin(None, may_begin)).count()
        };
        assert_eq!([sampled(0, true), sampled(1, true), sampled(20, true), sampled(1, false)], [0, 100, 5, 0]);
    }
}
