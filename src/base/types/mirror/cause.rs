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

impl MirrorCause {
    /// Recognises the texts of version 0.4.0, whose runners and nodes report no cause.
    pub(super) fn of_released_wording(wording: &str) -> MirrorCause {
        let phrases = [
            ("trivet mirror resume --drop ", MirrorCause::TablesDropped),
            ("the primary has dropped this mirror: ", MirrorCause::PeerLeft),
            (" is not paired with this one: ", MirrorCause::PeerLeft),
            ("the primary was recovered from a lost quorum ", MirrorCause::WritesLost),
            ("trivet approve", MirrorCause::ApprovalRequired),
        ];
        phrases.into_iter().find(|(phrase, _)| wording.contains(phrase)).map_or(MirrorCause::Other, |(_, cause)| cause)
    }
}
