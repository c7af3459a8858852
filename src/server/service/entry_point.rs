//! Connects the gRPC service with its node.

use std::sync::Arc;
use std::time::Duration;

use trivet_base::catalog::change::SYSTEM_TABLE;
use trivet_base::catalog::hide_secrets;
use trivet_base::limits::Window;
use trivet_base::types::{Request, Response, Result};
use trivet_control::Control;
use trivet_node::Node;
use trivet_node::router::Context;

#[cfg(test)]
type Fake = dyn Fn(Request, Context) -> futures::future::BoxFuture<'static, Result<Response>> + Send + Sync;

/// The component that executes the requests of the gRPC service.
#[derive(Clone)]
pub enum EntryPoint {
    /// A node, and the control module of its cluster.
    Node(Arc<Node>, Arc<Control>),
    /// A function that answers the requests in tests.
    #[cfg(test)]
    Fake(Arc<Fake>),
}

impl EntryPoint {
    /// Notes the shortest time that calls have waited for the processor lately. A busy node defers work of its storage.
    pub(super) fn note_wait(&self, shortest: Duration) {
        if let Some((node, _)) = self.node().filter(|_| Window::is_busy(shortest)) {
            node.member().engine().yield_processor();
        }
    }

    /// The node and its control module. `None` in tests without a node.
    pub fn node(&self) -> Option<(&Arc<Node>, &Arc<Control>)> {
        match self {
            EntryPoint::Node(node, control) => Some((node, control)),
            #[cfg(test)]
            EntryPoint::Fake(_) => None,
        }
    }

    /// Executes a request for the data of a table, on this node or another one. The deadline is in `context`.
    pub async fn execute(&self, table: &str, request: Request, context: Context) -> Result<Response> {
        self.execute_borrowed(table, &request, context).await
    }

    /// Like [`EntryPoint::execute`], for a caller that may repeat the request.
    pub(super) async fn execute_borrowed(&self, table: &str, request: &Request, context: Context) -> Result<Response> {
        match self {
            EntryPoint::Node(node, _) if table == SYSTEM_TABLE => {
                Box::pin(without_secrets(node, request, context)).await
            }
            EntryPoint::Node(node, _) => node.router().execute_borrowed(table, request, context).await,
            #[cfg(test)]
            EntryPoint::Fake(answer) => answer(request.clone(), context).await,
        }
    }
}

/// Executes a request for the system table, and removes the hashes of passwords and tokens from the response.
async fn without_secrets(node: &Node, request: &Request, context: Context) -> Result<Response> {
    let keys = if let Request::Read(read) = request { read.keys.clone() } else { Vec::new() };
    let mut response = node.router().execute_borrowed(SYSTEM_TABLE, request, context).await?;
    hide_secrets(&keys, &mut response);
    Ok(response)
}
