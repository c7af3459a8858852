//! Changes the desired state of the cluster, which the catalog holds.
//!
//! Every node runs a [`Control`]. The one on the leader of shard 0 makes the changes, and the others forward requests
//! to it. A change is computed from the current catalog and written by compare-and-swap, so two nodes that both believe
//! they lead cannot both succeed. A change that loses the race is computed again.
//!
//! The first argument of a function shows what the function can do: with a `Node` it reads and sends requests, and with
//! the `CatalogWriter` it also changes the catalog. A change has two halves in one file: `create_table` sends the
//! request from any node, and `create_here` runs on the leader. That file also has the method of [`Control`].
//!
//! The features:
//! - `schema`: tables and views; `sharding`: splits, merges and moves of single shards.
//! - `nodes`: membership, node states, the feature level and repairs; `zones`: evacuations and the preferred zone.
//! - `policies`: rights, approvals, rules and settings.
//! - `links`: connectors to other systems; `mirror`: the role of the cluster in a pair of clusters.
//! - `status`: the state of the cluster and its problems; `capacity`: whether the cluster survives a loss.
//! - `balancing`: carries out what [`placement`] decides; `duties`: the leader's other automatic work.
//! - [`recover`]: recovery from a lost quorum, on stopped nodes.
//!
//! They share `catalog_writes`, which changes the catalog, and `requests`, which calls other nodes. `answers` passes
//! each request of another node to its feature.
//!
//! Out of scope: carrying out the changes (the reconciler in `node::replicas`).

pub mod placement;
pub mod recover;

mod age;
mod answers;
mod balancing;
mod capacity;
mod catalog_writes;
mod duties;
mod handle;
mod links;
mod mirror;
mod nodes;
mod policies;
mod printable;
mod requests;
mod schema;
mod sharding;
mod status;
#[cfg(test)]
mod tests;
mod zones;

use std::sync::Arc;

use futures::future::BoxFuture;
use trivet_base::runtime::spawn;
use trivet_node::Node;

use answers::Dispatcher;
use balancing::balance::Balancer;
pub use balancing::hot_keys::without_key;
pub use capacity::{Capacity, DiskReading, ProcessorReading};
pub use catalog_writes::approved_step::{ApprovedStep, as_approved_step};
pub use catalog_writes::conditions::{Conditions, is_done as step_is_done};
pub use catalog_writes::issued::issued_at;
use catalog_writes::writer::CatalogWriter;
pub use handle::Control;
pub use nodes::lag::{OwnLag, own as own_lag};
pub use policies::access::LOGIN_LASTS;
pub use policies::approvals::change_plans;
pub use schema::view_details::described_view;

impl Control {
    /// Starts a node's `Control`, which handles requests of other nodes and runs the background tasks.
    pub fn start(node: Arc<Node>) -> Arc<Control> {
        let started = node.clock().now();
        let writer = Arc::new(CatalogWriter::new(node.clone()));
        let balancer = Arc::new(Balancer::new(writer.clone(), started));
        let capacity = Capacity::new(node.clone());
        let dispatcher = Box::new(Dispatcher { writer: writer.clone(), balancer: balancer.clone(), started });
        let control = Arc::new(Control { node, writer, dispatcher, capacity, duties: parking_lot::Mutex::default() });

        // The node and its `Control` now refer to each other, until `Node::stop` drops this reference.
        control.node.set_control(control.clone());
        *control.duties.lock() = vec![
            spawn(duties::run(control.writer.clone())),
            spawn(duties::check_new_views(control.writer.clone())),
            spawn(duties::lift_fences(control.writer.clone())),
            spawn(schema::migration::run(control.writer.clone(), started)),
            spawn(policies::switches::run(control.writer.clone())),
            spawn(balancer.run()),
            spawn(zones::run(control.writer.clone())),
        ];
        control
    }

    /// Waits until the background tasks have ended. They end when the node begins to stop.
    pub fn stop(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {
            let duties = std::mem::take(&mut *self.duties.lock());
            for duty in duties {
                let _ = duty.await;
            }
        })
    }
}
