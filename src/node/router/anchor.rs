//! The anchor of a view with cuts: the shard that stores its goals and cuts, and whose leader drives its rounds.

use std::sync::Arc;

use trivet_base::catalog::TableEntry;
use trivet_base::types::{Result, ShardDescriptor, TableId, Timestamp};
use trivet_projection::CUT_KEY;

use crate::membership::Member;
use crate::peers::ask::Question;

/// The shard of a view that owns the key under which its cut is stored.
pub(crate) fn anchor_of(view: &TableEntry) -> &Arc<ShardDescriptor> {
    view.shards.locate(&view.layout.encode(CUT_KEY))
}

/// The versions that callers need in the next cut.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub(crate) struct WantedCut {
    /// A version of the tables, for which a reader waits.
    pub tables: Timestamp,
    /// A version of the view's own rows, which a repair has written.
    pub local: Timestamp,
}

/// Asks the driver of a view to begin a round at once, unless the cut has the `wanted` versions.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub(crate) struct WakeDriverAsk {
    pub view: TableId,
    pub wanted: WantedCut,
}

impl Question for WakeDriverAsk {
    const KIND: &'static str = "wake_view_driver";
    /// What the driver is doing, if its round takes long.
    type Answer = Option<String>;
}

/// Sends a [`WakeDriverAsk`].
pub(crate) async fn wake_driver(member: &Member, view: &TableEntry, wanted: WantedCut) -> Result<Option<String>> {
    member.ask_shard_leader(anchor_of(view), &WakeDriverAsk { view: view.descriptor.id, wanted }).await
}
