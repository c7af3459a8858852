//! Names of release 0.3.0 that have changed since. Programs that use them keep compiling.

use trivet_base::types::NodeId;

use super::member::Member;

impl Member {
    /// The former name of [`Member::is_alive`].
    #[deprecated(note = "use `is_alive`")]
    pub fn hears(&self, node: NodeId) -> bool {
        self.is_alive(node)
    }
}
