//! The changes of a mirror row.
//!
//! ```text
//!                     on the primary                          on the mirror
//! create                                                      Create
//!                     Accept                                  Paired
//! switch                                                      RequestSwitch
//!                     HandOver, then Yield or Cancel          TakeOver or EndSwitch
//! promote                                                     Promote, FinishPromotion
//!                     Supersede                               ConfirmFence
//! rejoin              BeginRejoin, FinishRejoin
//! ```
//!
//! Nodes never call the other cluster. So a change that depends on it contains its row, which the caller has read.
//! Such a row may be of any age.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{MirrorCut, MirrorRow};
use crate::types::{ClusterId, TableId};

/// A change of a mirror row. Each can be repeated after a lost answer.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum MirrorChange {
    /// Makes a cluster without tables a mirror, whose peer is not known yet.
    Create {
        /// The connection to the primary.
        connection: String,
        /// See [`MirrorRow::hold_ms`].
        hold_ms: u64,
    },
    /// Makes a cluster the primary of a new mirror.
    Accept {
        /// The cluster that will copy this cluster's tables.
        mirror: ClusterId,
        /// The [`MirrorRow::pair`] of the mirror.
        pair: u64,
        /// The [`MirrorRow::hold_ms`] of the mirror.
        hold_ms: u64,
    },
    /// Records the cluster that has accepted this mirror.
    Paired(ClusterId),
    /// Records the connection that leads to the peer.
    Connect(String),
    /// Lets a stopped mirror continue.
    Resume {
        /// One more than [`MirrorRow::resumes`].
        number: u64,
        /// Further local tables that the runner may drop.
        drops: BTreeSet<TableId>,
    },
    /// Requests a comparison, whose number is one more than [`MirrorRow::verifies`].
    Verify(u64),
    /// Requests a repair of all tables, whose number is one more than [`MirrorRow::sweeps`].
    Sweep(u64),
    /// Requests a switch, whose number is one more than [`MirrorRow::switches`]. An open request stays as it is.
    RequestSwitch(u64),
    /// Ends the request for a switch that did not happen.
    EndSwitch {
        /// The number of the switch.
        number: u64,
        /// Why the switch did not happen. It becomes [`MirrorRow::switch_error`].
        error: String,
    },
    /// Stops the primary's writes for the switch that this row of the mirror requests, unless it was cancelled.
    HandOver(Box<MirrorRow>),
    /// Lets a cluster that is handing over accept writes again.
    Cancel,
    /// Makes a cluster that is handing over a mirror. Contains the last cut, as the peer has stored it.
    Yield(MirrorCut),
    /// Makes a mirror the primary. Contains the row of the peer after [`MirrorChange::Yield`].
    TakeOver(Box<MirrorRow>),
    /// Begins the promotion of a mirror that has a cut.
    Promote,
    /// Makes the cluster a primary. It has rolled back to this cut.
    FinishPromotion(MirrorCut),
    /// Stops the writes of a primary, without knowledge of a promotion.
    Fence,
    /// Undoes [`MirrorChange::Fence`], unless the cluster knows of a promotion by now.
    Unfence,
    /// Fences the cluster, and records the promotion that this row of the peer shows.
    Supersede(Box<MirrorRow>),
    /// Records that the old primary, whose row this is, accepts no more writes.
    ConfirmFence(Box<MirrorRow>),
    /// Records that a superseded cluster has saved its lost changes, and begins to roll them back.
    BeginRejoin,
    /// Makes a rejoining cluster a mirror with this cut. Without a cut, the runner compares all tables.
    FinishRejoin(Option<MirrorCut>),
    /// Removes the row of a cluster whose tables are consistent. The cluster then accepts writes.
    Drop {
        /// Whether the operator accepts that both clusters may accept writes.
        force: bool,
    },
    /// Drops all mirrored tables and views of a cluster that is no primary, and then removes the row.
    Discard,
}

impl MirrorChange {
    /// The name of the change, as in JSON.
    pub fn name(&self) -> &'static str {
        match self {
            MirrorChange::Create { .. } => "create",
            MirrorChange::Accept { .. } => "accept",
            MirrorChange::Paired(_) => "paired",
            MirrorChange::Connect(_) => "connect",
            MirrorChange::Resume { .. } => "resume",
            MirrorChange::Verify(_) => "verify",
            MirrorChange::Sweep(_) => "sweep",
            MirrorChange::RequestSwitch(_) => "request_switch",
            MirrorChange::EndSwitch { .. } => "end_switch",
            MirrorChange::HandOver(_) => "hand_over",
            MirrorChange::Cancel => "cancel",
            MirrorChange::Yield(_) => "yield",
            MirrorChange::TakeOver(_) => "take_over",
            MirrorChange::Promote => "promote",
            MirrorChange::FinishPromotion(_) => "finish_promotion",
            MirrorChange::Fence => "fence",
            MirrorChange::Unfence => "unfence",
            MirrorChange::Supersede(_) => "supersede",
            MirrorChange::ConfirmFence(_) => "confirm_fence",
            MirrorChange::BeginRejoin => "begin_rejoin",
            MirrorChange::FinishRejoin(_) => "finish_rejoin",
            MirrorChange::Drop { .. } => "drop",
            MirrorChange::Discard => "discard",
        }
    }
}
