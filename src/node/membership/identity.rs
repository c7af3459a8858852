//! The identity of a data directory: its cluster, node and incarnation. It is written once and checked at every start.

use trivet_base::types::{ClusterId, Error, Incarnation, NodeId, Reason, Result};
use trivet_storage::{Batch, Reader};

use super::records;

/// The name under which the node stores its identity.
const NAME: &str = "identity";

/// The cluster and the node that a data directory belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Identity {
    /// The cluster that the node is a member of.
    pub cluster: ClusterId,
    /// The node that the directory belongs to.
    pub node: NodeId,
    /// Random id of the data directory. A wiped node gets a new one.
    pub incarnation: Incarnation,
}

impl Identity {
    /// Loads the identity; `None` if the data directory has none yet.
    pub fn load(reader: &dyn Reader) -> Result<Option<Identity>> {
        records::load(reader, NAME)
    }

    /// Adds the identity to a batch.
    pub fn put(&self, batch: &mut Batch) {
        records::put(batch, NAME, self);
    }

    /// Fails if the data directory belongs to a node other than the configured one.
    pub fn check(&self, configured: NodeId) -> Result<()> {
        if self.node == configured {
            return Ok(());
        }
        Err(Error::new(
            Reason::NodeIdTaken,
            format!(
                "the data directory belongs to node {} of cluster {}, not to node {}: point --data at this node's own \
                 directory, or at an empty one",
                self.node.0, self.cluster, configured.0
            ),
        ))
    }
}
