//! Why a link has stopped or is retrying, as a value on which scripts decide.

use serde::{Deserialize, Serialize};

use crate::types::{Error, Kind, Reason};

/// The cause of the error in a [`LinkStatus`](super::LinkStatus).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum LinkCause {
    /// The link cannot continue at its position: the history or log is gone or unusable, or the target has lost rows.
    PositionLost,
    /// The link has met a bad row, and its definition says to stop at one.
    BadRow,
    /// The link has the maximum number of dead letters.
    TooManyBadRows,
    /// A rule or a missing right refuses the runner's calls to the cluster.
    ClusterRefuses,
    /// The cluster cannot answer the runner's calls at present.
    ClusterUnavailable,
    /// A copy or repair would delete most rows of a table, although the source still has them.
    WouldDeleteRows,
    /// Any other cause, such as a failure of the other system, or one that only a later release knows.
    #[serde(other)]
    Other,
}

impl LinkCause {
    /// The cause behind an error of the cluster.
    pub fn of(error: &Error) -> LinkCause {
        match error.reason {
            Reason::RefusedByRule | Reason::RateLimited | Reason::PermissionDenied | Reason::Unauthenticated => {
                LinkCause::ClusterRefuses
            }
            _ if error.is_outage() || error.kind() == Kind::Undetermined => LinkCause::ClusterUnavailable,
            _ => LinkCause::Other,
        }
    }
}
