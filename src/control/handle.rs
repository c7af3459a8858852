//! The type [`Control`]. Each feature adds its own methods to it.

use std::sync::Arc;

use bytes::Bytes;
use futures::future::BoxFuture;
use trivet_base::runtime::Task;
use trivet_base::types::{Error, Result};
use trivet_node::Node;
use trivet_node::peers::ask::{Answers, Question, decode, reply};

use crate::capacity::{Capacity, UsageAsk};
use crate::catalog_writes::writer::CatalogWriter;

/// Changes the desired state of the cluster. Every node has one `Control`.
///
/// The methods return boxed futures, because the body of an `async fn` is compiled again in each crate that awaits it.
/// No future does anything before it is polled.
pub struct Control {
    pub(crate) node: Arc<Node>,
    pub(crate) writer: Arc<CatalogWriter>,
    /// A trait object, so that the features can use `Control` without depending on one another.
    pub(crate) dispatcher: Box<dyn Answers>,
    pub(crate) capacity: Capacity,
    pub(crate) duties: parking_lot::Mutex<Vec<Task<()>>>,
}

trivet_base::thread_safe!(Control: node, writer, dispatcher, capacity, duties);

impl Answers for Control {
    fn answer<'a>(&'a self, kind: &'a str, body: Bytes) -> BoxFuture<'a, Result<Bytes>> {
        if kind == UsageAsk::KIND {
            return Box::pin(async move { reply::<UsageAsk>(decode(&body).map(|ask| self.capacity.answer(ask))) });
        }
        self.dispatcher.answer(kind, body)
    }
}

impl Control {
    /// Names the nodes that are down in the error of a call that ran out of time, if the catalog has no majority.
    pub fn explain_timeout(&self, error: Error) -> Error {
        self.node.member().explain_catalog_outage(error)
    }

    /// The part that measures this node and reports the capacity of the cluster.
    pub fn capacity(&self) -> &Capacity {
        &self.capacity
    }
}
