//! Names of release 0.3.0 that have changed since. Programs that use them keep compiling.

pub use crate::resizing::splitting::{CreatedReplica as Born, ReplicaEvent as News};

use trivet_base::types::ReplicaId;
use trivet_storage::Batch;

use crate::replicas::survivor::Survivor;
use crate::resizing::splitting::EVENTS_MAX;

/// The former name of [`EVENTS_MAX`].
#[deprecated(note = "use `EVENTS_MAX`")]
pub const NEWS_MAX: usize = EVENTS_MAX;

impl Survivor {
    /// The former name of [`Survivor::reset`].
    #[deprecated(note = "use `reset`")]
    pub fn begin_anew(&self, new_id: ReplicaId, batch: &mut Batch) {
        self.reset(new_id, batch)
    }
}
