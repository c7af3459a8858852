//! Makes shards keep the history that a view, its comparison or a scan still reads.

use std::time::Duration;

use futures::future::join_all;
use trivet_base::types::{ShardId, Timestamp};

use crate::membership::Member;
use crate::peers::ask::Question;

/// Interval at which pins are renewed. They last several times as long.
pub(crate) const PIN_INTERVAL: Duration = Duration::from_secs(10);

/// Asks a node to keep the history of each listed shard from the paired version on, for a short time.
#[derive(Clone, Debug, Default, serde::Serialize, serde::Deserialize)]
pub(crate) struct PinAsk(pub(crate) Vec<(ShardId, Timestamp)>);

impl Question for PinAsk {
    const KIND: &'static str = "pin_history";
    type Answer = ();
}

impl PinAsk {
    /// Sends the request to all nodes, because followers may become leaders.
    pub(crate) async fn send_to_all(&self, member: &Member) {
        // The shards of a node that does not answer keep only their usual history.
        join_all(member.directory().nodes().map(|row| member.peers().ask(row.id, self))).await;
    }

    /// Pins the versions in the local replicas, and ignores the other shards.
    pub(crate) fn answer(self, member: &Member) {
        for (shard, from) in self.0 {
            if let Some(shard) = member.replicas().get(shard) {
                shard.pin_version(from);
            }
        }
    }
}
