//! Why a mirror does not follow, as a value on which commands decide.

use serde::{Deserialize, Serialize};

/// The cause of the error in a [`MirrorStatus`](super::MirrorStatus).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum MirrorCause {
    /// The other cluster answers, and is no longer part of the pair.
    PeerLeft,
    /// A step waits for an approval.
    ApprovalRequired,
    /// The primary has dropped tables whose copies have rows.
    TablesDropped,
    /// The primary may lack writes that the mirror has.
    WritesLost,
    /// Any other cause, such as an outage, or one that only a later release knows.
    #[serde(other)]
    Other,
}
