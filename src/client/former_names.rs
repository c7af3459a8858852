//! Names of release 0.3.0 that have changed since. Programs that use them keep compiling.

use trivet_base::runtime::Instant;
use trivet_base::types::{NodeId, Result};
use trivet_wire::admin::BalanceReport;

use crate::admin::Admin;
use crate::channel::Connection;

impl Admin {
    /// The former name of [`Admin::set_node_state`].
    #[deprecated(note = "use `set_node_state`")]
    pub async fn set_standing(&self, node: NodeId, state: &str, dry_run: bool) -> Result<BalanceReport> {
        self.set_node_state(node, state, dry_run).await
    }
}

impl Connection {
    /// The former name of [`Connection::set_node_state`].
    #[deprecated(note = "use `set_node_state`")]
    pub async fn set_standing(
        &self,
        node: NodeId,
        state: &str,
        dry_run: bool,
        deadline: Instant,
    ) -> Result<BalanceReport> {
        self.set_node_state(node, state, dry_run, deadline).await
    }
}
