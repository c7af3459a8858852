//! Calls from a client inside a node to that same node. They need no connection.

use std::sync::Arc;

use futures::future::BoxFuture;
use trivet_base::runtime::{Clock, Instant, timeout_at, yield_now};
use trivet_base::types::{Error, NodeId, Reason, Request, Response, Result, TableRef};
use trivet_wire::proto::v1;

use crate::channel::{CallOptions, SWEEP, encode_call, estimate_bytes};
use crate::{Caller, Client};

/// Executes a call as if it had arrived on a pipelined stream.
type Serve = dyn Fn(Box<v1::Call>) -> BoxFuture<'static, v1::Answer> + Send + Sync;

/// The node in whose process a client runs.
pub(crate) struct OwnNode {
    pub id: NodeId,
    serve: Arc<Serve>,
    clock: Clock,
}

impl OwnNode {
    /// Like [`Connection::call_with`](crate::Connection::call_with), in the caller's task.
    pub async fn call(
        &self,
        table: TableRef<'_>,
        request: &Request,
        deadline: Instant,
        caller: Caller<'_>,
        options: CallOptions,
    ) -> Result<Response> {
        // A local call can complete without waiting. Yield first, so that a loop of such calls cannot starve the runtime.
        yield_now().await;

        let late = || {
            Error::new(
                Reason::DeadlineExceeded,
                format!("{} did not answer in time: retry, or allow more time", self.id),
            )
        };
        let timeout = deadline.saturating_duration_since(self.clock.now());
        if timeout.is_zero() {
            return Err(late());
        }
        estimate_bytes(request)?;

        let serving = (self.serve)(Box::new(encode_call(table, request, timeout, caller, options)));
        // The node keeps to the deadline itself, and its error says more.
        match timeout_at(deadline + SWEEP, serving).await {
            Some(answer) => trivet_wire::decode_answer(answer, request.is_write()),
            None if request.is_write() => {
                let text = format!("{} did not finish the write in time: it may or may not have taken effect", self.id);
                Err(Error::new(Reason::ResultUndetermined, text))
            }
            None => Err(late()),
        }
    }
}

impl Client {
    /// Passes all further requests for rows that go to this node to `serve`. The client must have the node's clock,
    /// which knows the versions that it has seen.
    #[doc(hidden)]
    pub fn run_inside(&self, id: NodeId, serve: Arc<Serve>) {
        let is_first = self.core.own_node.set(OwnNode { id, serve, clock: self.core.clock.clone() }).is_ok();
        assert!(is_first, "a client runs inside only one node");
    }
}
