//! Names of release 0.3.0 that have changed since. Programs that use them keep compiling.

use trivet_base::catalog::NodeState;
use trivet_base::types::{NodeId, Result};

use crate::handle::Control;

impl Control {
    /// The former name of [`Control::set_node_state`].
    #[deprecated(note = "use `set_node_state`")]
    pub async fn set_standing(&self, node: NodeId, state: NodeState, dry_run: bool) -> Result<()> {
        self.set_node_state(node, state, dry_run).await
    }
}
