//! The web console on the HTTP port (docs/operate/console.md).
//!
//! The pages about the cluster need no quorum: they read this node's catalog cache and the reports of the nodes that
//! respond. The console keeps a bounded history in memory, and releases the node when that begins to stop. For data and
//! actions, the browser calls gRPC methods with the rights of its user.
//!
//! - `observer`: decides when to ask the other nodes, and shares their answers among all browsers.
//! - `picture`: the cluster at one moment; `events`: sentences about the differences between two pictures.
//! - `history`: samples of this node's metrics; `copies`: those of the other nodes; `charts`: the series of all.
//! - `ages`: how old the views are; `queries`: the routes of slow calls and charts, which take parameters.
//! - `links`: the status of the links, which does need a quorum.
//! - `routes`: serves these as JSON, and the files of `web/`, which browsers run as they are.
//! - `calls`: the gRPC methods that the pages may call.
//!
//! Out of scope: TLS and login, which the HTTP port applies to all its routes.

mod ages;
mod calls;
mod charts;
mod copies;
mod events;
mod history;
mod links;
mod observer;
mod picture;
mod queries;
mod routes;
#[cfg(test)]
mod tests;

use std::sync::Arc;

pub use calls::CALLS;
pub use routes::ROUTES;

use trivet_control::Control;
use trivet_node::Node;

/// Starts the console of a node, and returns its routes. `metrics` renders the node's metrics as Prometheus text.
pub fn start(
    node: &Arc<Node>,
    control: &Arc<Control>,
    metrics: impl Fn() -> String + Send + Sync + 'static,
) -> axum::Router {
    routes::router(observer::Observer::start(node, control, Arc::new(metrics)))
}
